package transport

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/internal/files/oserr"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/dialer"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// remoteStore sends messages to one store. It keeps a connection open, and reconnects when it breaks.
type remoteStore struct {
	t         *Transport
	storeID   uint64
	messages  *queue
	snapshots *queue
	// losses is signalled when queued messages were lost or a queue was full.
	losses wait.Signal

	sent, dropped, connects atomic.Uint64
	// wanted is set when a message could not be queued, since the last attempt to connect, and demand is signalled.
	wanted atomic.Bool
	demand wait.Signal

	mu        sync.Mutex
	addresses addressList
	cut       bool
	changed   chan struct{} // closed when addresses or cut change
	retryNow  wait.Signal   // signalled when the store has connected to this one, so that it is running
	announce  wait.Signal   // signalled when this store has news for the other one
	connected bool
	lostAt    time.Time // when it was last connected, or became known
	times     LinkTimes
	lastError string
}

func newRemoteStore(t *Transport, storeID uint64, address string, cut bool) *remoteStore {
	limits := &t.cfg.Limits
	return &remoteStore{
		t: t, storeID: storeID, cut: cut, losses: wait.NewSignal(),
		addresses: addressList{addresses: []string{address}}, changed: make(chan struct{}), retryNow: wait.NewSignal(), announce: wait.NewSignal(),
		demand:    wait.NewSignal(),
		lostAt:    time.Now(),
		messages:  newQueue(limits.QueueMessagesMax, limits.QueueBytesMax),
		snapshots: newQueue(limits.SnapshotChunksMax, limits.QueueBytesMax),
	}
}

// enqueue queues a message, or returns why it cannot.
func (r *remoteStore) enqueue(envelope *rpcpb.MessageEnvelope, bytes int) error {
	q := r.messages
	if envelope.GetMessage().GetSnapshotChunk() != nil {
		q = r.snapshots
	}
	switch q.add(envelope, bytes) {
	case enqueued:
		return nil
	case queueFull:
		r.dropped.Add(1)
		r.losses.Notify()
		waiting, waitingBytes := q.size()
		return fmt.Errorf("the queue for S%d is full: %d messages, %d bytes", r.storeID, waiting, waitingBytes)
	}
	r.dropped.Add(1)
	r.want()
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.cut:
		return fmt.Errorf("the link to S%d is cut", r.storeID)
	case r.lastError == "":
		return fmt.Errorf("S%d is not connected yet", r.storeID)
	}
	return fmt.Errorf("S%d is not connected: %s", r.storeID, r.lastError)
}

// want keeps the attempts to connect from becoming rare.
func (r *remoteStore) want() {
	r.wanted.Store(true)
	r.demand.Notify()
}

// reportUnreachable calls Unreachable once for all losses within UnreachableInterval.
func (r *remoteStore) reportUnreachable() {
	for {
		select {
		case <-r.t.ctx.Done():
			return
		case <-r.losses:
		}
		r.t.cfg.Unreachable(r.storeID)
		wait.Sleep(r.t.ctx, r.t.cfg.Limits.UnreachableInterval)
	}
}

func (r *remoteStore) newBackoff() wait.Backoff {
	return wait.Backoff{Min: r.t.cfg.Limits.BackoffMin, Max: r.t.cfg.Limits.BackoffMax}
}

var (
	errCut   = errors.New("the link is cut")
	errMoved = errors.New("the store has moved to another address")
)

// unwantedAttemptsMax is how often a store is tried with the normal backoff while there are no messages for it.
const unwantedAttemptsMax = 10

// run keeps the store connected until the transport is closed.
func (r *remoteStore) run() {
	backoff := r.newBackoff()
	unwanted := 0 // failed attempts since a message for the store was last wanted
	for {
		address, cut, changed := r.target()
		if cut {
			select {
			case <-r.t.ctx.Done():
				return
			case <-changed:
				continue
			}
		}
		connectedFor, err := r.runConnection(address, changed)
		if r.t.ctx.Err() != nil {
			return
		}
		r.onDisconnect(address, connectedFor, err)
		if unwanted++; connectedFor > 0 || r.wanted.Swap(false) {
			unwanted = 0
		}
		if !r.pause(backoff.Next(connectedFor), changed, nil) && unwanted >= unwantedAttemptsMax {
			r.pause(r.t.cfg.Limits.IdleBackoff, changed, r.demand)
		}
		if _, _, now := r.target(); now != changed {
			backoff, unwanted = r.newBackoff(), 0
		}
	}
}

// pause waits for d, and reports whether it was interrupted.
func (r *remoteStore) pause(d time.Duration, changed, demand <-chan struct{}) bool {
	select {
	case <-r.t.ctx.Done():
	case <-changed:
	case <-r.retryNow:
	case <-demand:
	case <-time.After(d):
		return false
	}
	return true
}

func (r *remoteStore) target() (address string, cut bool, changed <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.addresses.current(), r.cut, r.changed
}

// setAddress sets where the store can be reached. The store has just announced it, so it is running: a pending reconnect
// does not wait any longer.
func (r *remoteStore) setAddress(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.addresses.prefer(address):
		r.signalChange()
	case !r.connected:
		r.retryNow.Notify()
	}
}

func (r *remoteStore) setAlternative(address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addresses.addresses = slices.Compact([]string{r.addresses.addresses[0], address})
	r.addresses.next = 0
}

// signalChange interrupts the connection or the wait for it. r.mu is held.
func (r *remoteStore) signalChange() {
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *remoteStore) setCut(cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cut == cut {
		return
	}
	r.cut = cut
	r.signalChange()
	if cut {
		r.closeQueues()
	}
}

// openQueues starts accepting messages, unless the link has been cut meanwhile.
func (r *remoteStore) openQueues() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cut {
		return errCut
	}
	r.connected = true
	r.times = LinkTimes{ConnectedAt: time.Now()}
	r.connects.Add(1)
	r.messages.setOpen(true)
	r.snapshots.setOpen(true)
	select {
	case <-r.retryNow:
	default:
	}
	return nil
}

// closeQueues stops accepting messages and drops the queued ones. r.mu is held.
func (r *remoteStore) closeQueues() {
	if r.connected {
		r.connected, r.lostAt = false, time.Now()
	}
	if waiting := r.messages.setOpen(false) + r.snapshots.setOpen(false); waiting > 0 {
		r.dropped.Add(uint64(waiting))
		r.losses.Notify()
	}
}

// onDisconnect records why the connection ended, and logs each new reason once.
func (r *remoteStore) onDisconnect(address string, connectedFor time.Duration, err error) {
	reason := describeError(err, r.storeID, r.t.cfg.TLS != nil)
	if _, refused := errors.AsType[*refusedError](err); connectedFor == 0 && !refused {
		reason += dialer.Advice(address)
	}
	r.mu.Lock()
	wasOpen, isNew := connectedFor > 0, connectedFor > 0 || r.lastError != reason
	r.lastError = reason
	if r.times.RefusedAt.IsZero() && oserr.IsRefusal(err) {
		r.times.RefusedAt = time.Now()
	}
	if !wasOpen {
		r.addresses.rotate()
	}
	r.mu.Unlock()
	if wasOpen {
		r.losses.Notify() // messages in flight
	}
	if isNew {
		r.t.cfg.Logger.Warn("a store is not connected", "store", r.t.cfg.StoreID, "to", r.storeID, "address", address, "reason", reason)
	}
}

// addressList holds the latest address of a store and its original or alternative one, so that a store that announces a wrong address stays
// reachable.
type addressList struct {
	addresses []string
	next      int // index of the address to try next
}

func (a *addressList) current() string { return a.addresses[a.next] }

// rotate switches to the other address.
func (a *addressList) rotate() { a.next = (a.next + 1) % len(a.addresses) }

// prefer makes address the first to try. It returns false if it already is.
func (a *addressList) prefer(address string) bool {
	if a.addresses[0] == address {
		return false
	}
	first := a.addresses[len(a.addresses)-1]
	a.addresses = slices.Compact([]string{address, first})
	a.next = 0
	return true
}

// CheckAddress returns why other stores cannot dial an address, or nil.
func CheckAddress(address string) error {
	if len(address) > addressBytesMax {
		return fmt.Errorf("its address is longer than %d bytes", addressBytesMax)
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || port == "" || port == "0" {
		return fmt.Errorf("%q is not host:port", address)
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		return fmt.Errorf("%s is a listen address, which other stores cannot dial", address)
	}
	return nil
}
