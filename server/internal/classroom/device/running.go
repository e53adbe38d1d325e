package device

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
	"raftplay/server/internal/live/ids"
	"raftplay/server/internal/live/node"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// ValueBytesMax bounds a value in a class's cluster, so that no message holds up the heartbeats on a slow connection.
	ValueBytesMax = 16 << 10
	chunkBytes    = 32 << 10
	// Everybody in the class sees the log, and a browser loads all of it when the store starts.
	logEntriesMax, logEntriesKept = 2_000, 500
)

// running is a start of the store.
type running struct {
	d       *Device
	welcome *rpcpb.DeviceWelcome
	node    *node.Node
	ids     [store.PeerID + 1]atomic.Uint64

	mu      sync.Mutex
	resume  func() // nil unless the store is paused
	watches map[uint64]*watch
}

type watch struct {
	watcher *node.Watcher
	cancel  context.CancelFunc
}

// is reports whether this is the start of a welcome. Both may be nil.
func (r *running) is(w *rpcpb.DeviceWelcome) bool {
	if r == nil || w == nil {
		return r == nil && w == nil
	}
	return r.welcome.GetClusterId() == w.GetClusterId() && r.welcome.GetStoreId() == w.GetStoreId() && r.welcome.GetStart() == w.GetStart()
}

const idsPerStart = 1 << 20

// allocateID returns an id that no other store and no other start uses.
func (r *running) allocateID(kind store.IDKind) uint64 {
	n := r.ids[kind].Add(1)
	if n >= idsPerStart {
		return 0
	}
	return ids.Nth((r.welcome.GetStart()-1)*idsPerStart+n, r.welcome.GetStoreId())
}

var errNotConnected = errors.New("the device is not connected, or sends too much")

// Send implements node.Transport.
func (r *running) Send(toStore uint64, envelope *rpcpb.MessageEnvelope) error {
	r.d.mu.Lock()
	conn := r.d.conn
	r.d.mu.Unlock()
	if conn == nil || !conn.offer(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Message{
		Message: &rpcpb.StoreMessage{StoreId: toStore, Envelope: envelope}}}) {
		return errNotConnected
	}
	return nil
}

// handle handles a frame for the store. Requests are answered on goroutines of their own.
func (r *running) handle(conn *connection, f *rpcpb.ServerFrame) {
	switch b := f.GetFrame().(type) {
	case *rpcpb.ServerFrame_Message:
		r.node.Deliver(b.Message.GetStoreId(), b.Message.GetIncarnation(), b.Message.GetEnvelope())
	case *rpcpb.ServerFrame_Unreachable:
		for _, id := range b.Unreachable.GetStoreIds() {
			r.node.Unreachable(id)
		}
	case *rpcpb.ServerFrame_Command:
		go r.execute(conn, b.Command)
	case *rpcpb.ServerFrame_Describe:
		if !r.isPaused() { // Otherwise it would answer without regions.
			go r.describe(conn, b.Describe)
		}
	case *rpcpb.ServerFrame_Watch:
		r.handleWatch(conn, b.Watch)
	}
}

func (r *running) execute(conn *connection, c *rpcpb.StreamRequest) {
	response := make(chan *raftcmdpb.RaftCommandResponse, 1)
	r.node.Propose(c.GetRequest(), func(answer *raftcmdpb.RaftCommandResponse) { response <- answer })
	conn.post(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Response{Response: &rpcpb.StreamResponse{Id: c.GetId(), Response: <-response}}})
}

func (r *running) describe(conn *connection, d *rpcpb.DeviceDescribe) {
	conn.post(&rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Description{Description: &rpcpb.DeviceDescription{
		Id: d.GetId(), Response: r.node.Describe(d.GetRequest().GetFromRegionId())}}})
}

// handleWatch opens, changes or closes a watch of the server.
func (r *running) handleWatch(conn *connection, of *rpcpb.DeviceWatch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	w := r.watches[of.GetId()]
	switch {
	case of.GetClose():
		if w != nil {
			w.cancel()
			delete(r.watches, of.GetId())
		}
		return
	case w == nil:
		watcher, err := r.node.Watch(of.GetRequest().GetEventsPerSecondMax())
		if err != nil {
			go conn.post(watched(of.GetId(), nil))
			return
		}
		ctx, cancel := context.WithCancel(context.Background())
		w = &watch{watcher, cancel}
		r.watches[of.GetId()] = w
		go func() {
			defer watcher.Close()
			for {
				response, err := watcher.Next(ctx)
				if !conn.post(watched(of.GetId(), response)) || err != nil {
					return
				}
			}
		}()
	}
	w.watcher.LimitRate(of.GetRequest().GetEventsPerSecondMax(), time.Duration(of.GetRequest().GetPauseMicros())*time.Microsecond)
	w.watcher.RequestState(of.GetRequest().GetStateRequestId())
}

// watched returns a response of a watch, or the frame that ends it.
func watched(id uint64, response *rpcpb.WatchResponse) *rpcpb.DeviceFrame {
	return &rpcpb.DeviceFrame{Frame: &rpcpb.DeviceFrame_Watched{Watched: &rpcpb.DeviceWatched{Id: id, Response: response, Ended: response == nil}}}
}

// closeWatches ends the watches of a connection.
func (r *running) closeWatches() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range r.watches {
		w.cancel()
	}
	clear(r.watches)
}

// showChanges tells the device's own page what its store sees.
func (r *running) showChanges(changed func(*rpcpb.WatchResponse), eventsPerSecondMax uint32) {
	w, err := r.node.Watch(eventsPerSecondMax)
	if err != nil {
		return // The store has just stopped.
	}
	defer w.Close()
	for {
		response, err := w.Next(context.Background())
		if err != nil {
			return
		}
		changed(response)
	}
}

func (r *running) isPaused() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.resume != nil
}

// setPaused reports whether something has changed.
func (r *running) setPaused(paused bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case paused == (r.resume != nil):
		return false
	case paused:
		r.resume = r.node.Pause()
	default:
		r.resume()
		r.resume = nil
	}
	return true
}

func (r *running) stop() {
	r.closeWatches()
	r.node.Kill()
}
