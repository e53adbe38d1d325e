package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/node"
	"raftplay/server/internal/live/transport"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// delays make the incoming links and the disk of one embedded store slow. They outlive a crash of the store. While there are none, a
// message or a batch costs one atomic load.
type delays struct{ current atomic.Pointer[delaySettings] }

// delaySettings are replaced, never changed.
type delaySettings struct {
	// latencies are by the store that sends.
	latencies    map[uint64]time.Duration
	write, fsync time.Duration
	// replaced is closed when other settings apply.
	replaced chan struct{}
}

// set also applies to the messages and the batch that are waiting. Its callers take turns.
func (d *delays) set(settings *delaySettings) {
	settings.replaced = make(chan struct{})
	if before := d.current.Swap(settings); before != nil {
		close(before.replaced)
	}
}

// await returns when the delay that the current settings have has passed since start, or when ctx ends. There must be settings.
func (d *delays) await(ctx context.Context, start time.Time, delayOf func(*delaySettings) time.Duration) {
	for ctx.Err() == nil {
		settings := d.current.Load()
		left := delayOf(settings) - time.Since(start)
		if left <= 0 {
			return
		}
		select {
		case <-time.After(left):
		case <-settings.replaced:
		case <-ctx.Done():
		}
	}
}

// slowDisk is a disk whose batches take longer, until ctx ends.
type slowDisk struct {
	*disk.Engine
	ctx    context.Context
	delays *delays
}

func (d slowDisk) Commit(b *engine.Batch, sync bool) error {
	if d.delays.current.Load() != nil {
		d.delays.await(d.ctx, time.Now(), func(s *delaySettings) time.Duration {
			if sync {
				return s.write + s.fsync
			}
			return s.write
		})
	}
	return d.Engine.Commit(b, sync)
}

// A slow link drops what exceeds these, as the queue of a node does.
const (
	delayedMessagesMax = 16_384
	delayedBytesMax    = 64 << 20
)

// slowInbox passes messages on when the latency of their link has passed, until ctx ends. Those of one link keep their order.
type slowInbox struct {
	inbox  transport.Inbox
	ctx    context.Context
	delays *delays

	mu sync.Mutex
	// links has those on which messages are waiting, by the store that sends.
	links map[uint64]*slowLink
}

type slowLink struct {
	messages []delayedMessage
	bytes    int
}

type delayedMessage struct {
	incarnation uint64
	envelope    *rpcpb.MessageEnvelope
	bytes       int
	arrivedAt   time.Time
}

func (s *slowInbox) Deliver(fromStore, fromIncarnation uint64, envelope *rpcpb.MessageEnvelope) {
	if s.delays.current.Load() == nil || !s.hold(fromStore, fromIncarnation, envelope) {
		s.inbox.Deliver(fromStore, fromIncarnation, envelope)
	}
}

// hold takes a message that has to wait, and reports whether it did.
func (s *slowInbox) hold(fromStore, fromIncarnation uint64, envelope *rpcpb.MessageEnvelope) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[fromStore]
	if l == nil {
		if s.delays.current.Load().latencies[fromStore] == 0 {
			return false
		}
		l = &slowLink{}
		s.links[fromStore] = l
		go s.drain(fromStore)
	}
	if len(l.messages) < delayedMessagesMax && l.bytes < delayedBytesMax {
		m := delayedMessage{incarnation: fromIncarnation, envelope: envelope, bytes: proto.Size(envelope), arrivedAt: time.Now()}
		l.messages = append(l.messages, m)
		l.bytes += m.bytes
	}
	return true
}

// drain delivers the messages of a link until none is waiting.
func (s *slowInbox) drain(fromStore uint64) {
	for {
		m, found := s.take(fromStore)
		if !found {
			return
		}
		s.delays.await(s.ctx, m.arrivedAt, func(settings *delaySettings) time.Duration { return settings.latencies[fromStore] })
		s.inbox.Deliver(fromStore, m.incarnation, m.envelope)
	}
}

// take removes the first message of a link. If there is none, it removes the link.
func (s *slowInbox) take(fromStore uint64) (m delayedMessage, found bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[fromStore]
	if len(l.messages) == 0 {
		delete(s.links, fromStore)
		return m, false
	}
	m = l.messages[0]
	l.messages[0] = delayedMessage{}
	l.messages = l.messages[1:]
	l.bytes -= m.bytes
	return m, true
}

// nodeInbox returns where the messages of other stores go.
func (s *Store) nodeInbox() transport.Inbox {
	if s.cfg.delays == nil {
		return s.node
	}
	return &slowInbox{inbox: s.node, ctx: s.ctx, delays: s.cfg.delays, links: map[uint64]*slowLink{}}
}

// nodeDisk returns the disk that the node writes to.
func (s *Store) nodeDisk() node.Disk {
	if s.cfg.delays == nil {
		return s.disk
	}
	return slowDisk{Engine: s.disk, ctx: s.ctx, delays: s.cfg.delays}
}
