package transport

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Transport sends messages to the other stores. Its methods may be called from any goroutine, and only Close blocks.
type Transport struct {
	cfg    Config
	ctx    context.Context
	cancel context.CancelFunc
	work   sync.WaitGroup

	mu      sync.RWMutex
	remotes map[uint64]*remoteStore
	cuts    map[uint64]bool // may include stores that are not known yet
	closed  bool
}

var errClosed = errors.New("the transport is closed")

// Open starts connecting to every store in cfg.Addresses. The caller closes the transport.
func Open(cfg Config) (*Transport, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	t := &Transport{cfg: cfg, ctx: ctx, cancel: cancel, remotes: map[uint64]*remoteStore{}, cuts: map[uint64]bool{}}
	for _, id := range slices.Sorted(maps.Keys(cfg.Addresses)) {
		t.addRemote(id, cfg.Addresses[id])
	}
	return t, nil
}

// addRemote starts connecting to a store. t.mu is held, except in Open.
func (t *Transport) addRemote(id uint64, address string) {
	r := newRemoteStore(t, id, address, t.cuts[id])
	t.remotes[id] = r
	t.work.Go(r.run)
	t.work.Go(r.reportUnreachable)
}

// Send queues a message for a store. An error says in one sentence why the message was not queued. A queued message may
// still be lost, which is reported to Config.Unreachable.
//
// Send takes ownership of the envelope. Another goroutine encodes it later: the caller may keep reading what it shares with
// the envelope, but nobody may modify it.
func (t *Transport) Send(toStore uint64, envelope *rpcpb.MessageEnvelope) error {
	t.mu.RLock()
	r, closed := t.remotes[toStore], t.closed
	t.mu.RUnlock()
	switch {
	case closed:
		return errClosed
	case r == nil:
		return fmt.Errorf("the address of S%d is unknown", toStore)
	}
	bytes := sizeBytes(envelope, t.cfg.Limits.MessageBytesMax)
	if bytes > t.cfg.Limits.MessageBytesMax {
		r.dropped.Add(1)
		return fmt.Errorf("the message has %d bytes; the limit is %d", bytes, t.cfg.Limits.MessageBytesMax)
	}
	return r.enqueue(envelope, bytes)
}

// SetAddress sets the address of a store that has joined, has moved, or has just connected to this one
// (ServerConfig.OnAddress). If a connection attempt is waiting for its backoff, it starts at once. When the store cannot be
// reached at the new address, its original address (see SetAlternative) is tried as well.
func (t *Transport) SetAddress(storeID uint64, address string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed || storeID == 0 || storeID == t.cfg.StoreID {
		return
	}
	r := t.remotes[storeID]
	err := CheckAddress(address)
	if r != nil && err == nil {
		r.setAddress(address)
		return
	}
	if err == nil && len(t.remotes) >= t.cfg.Limits.StoresMax {
		err = fmt.Errorf("the limit of %d stores is reached", len(t.remotes))
	}
	if err != nil {
		t.cfg.Logger.Debug("ignored the address of a store", "store", t.cfg.StoreID, "of", storeID, "address", address, "reason", err)
		return
	}
	t.addRemote(storeID, address)
}

// SetAlternative replaces the address at which a known store is tried when it cannot be reached at its latest one.
func (t *Transport) SetAlternative(storeID uint64, address string) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if r := t.remotes[storeID]; r != nil && CheckAddress(address) == nil {
		r.setAlternative(address)
	}
}

// Announce tells all connected stores what this one knows, because it has changed.
func (t *Transport) Announce() {
	t.mu.RLock()
	defer t.mu.RUnlock()
	for _, r := range t.remotes {
		r.announce.Notify()
	}
}

// Links returns the stores that are connected, in ascending order, and for how long each of the others has not been.
func (t *Transport) Links() (connected []uint64, lostFor map[uint64]time.Duration) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	lostFor = map[uint64]time.Duration{}
	for id, r := range t.remotes {
		r.mu.Lock()
		if r.connected {
			connected = append(connected, id)
		} else {
			lostFor[id] = time.Since(r.lostAt)
		}
		r.mu.Unlock()
	}
	slices.Sort(connected)
	return connected, lostFor
}

// LinkTimes says when a store was last connected to, and when its address first refused a connection after that. Each may be zero.
type LinkTimes struct{ ConnectedAt, RefusedAt time.Time }

// LinkTimes returns those of the link to a store.
func (t *Transport) LinkTimes(storeID uint64) LinkTimes {
	t.mu.RLock()
	defer t.mu.RUnlock()
	r := t.remotes[storeID]
	if r == nil {
		return LinkTimes{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.times
}

// Want keeps trying to connect to a store as often as if there were messages for it. Two followers have none for each other until they
// need the link for an election.
func (t *Transport) Want(storeID uint64) {
	t.mu.RLock()
	defer t.mu.RUnlock()
	if r := t.remotes[storeID]; r != nil {
		r.want()
	}
}

// Cut cuts the link to a store, or restores it. While it is cut, nothing is sent; what was sent before may still arrive.
// Messages from the other store are not affected. The link to a store that is not known yet may be cut in advance.
func (t *Transport) Cut(toStore uint64, cut bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !cut {
		delete(t.cuts, toStore)
	} else if len(t.cuts) < t.cfg.Limits.StoresMax {
		t.cuts[toStore] = true
	}
	if r := t.remotes[toStore]; r != nil {
		r.setCut(cut)
	}
}

// Close closes all connections. Queued messages are lost.
func (t *Transport) Close() {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.cancel()
	t.work.Wait()
}
