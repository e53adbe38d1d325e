package node

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/store"
)

// inboundMessage is a decoded message of another store, or the reason to refuse it.
type inboundMessage struct {
	message         store.Message
	id              uint64
	fromStore       uint64
	fromIncarnation uint64
	leaderCommit    uint64
	isWatched       bool
	refused         error
}

// envelopeBytes is about how much memory a message takes besides its content.
const envelopeBytes = 64

// Deliver accepts a message from another store. It never waits: if too many messages are waiting, it drops and counts this one.
// The envelope belongs to the node afterwards.
func (n *Node) Deliver(fromStore, fromIncarnation uint64, envelope *rpcpb.MessageEnvelope) {
	in := inboundMessage{id: envelope.GetId(), fromStore: fromStore, fromIncarnation: fromIncarnation, leaderCommit: envelope.GetLeaderCommit()}
	in.isWatched = envelope.GetIsWatched()
	m := envelope.GetMessage()
	bytes := envelopeBytes + len(m.GetMessage())
	if m.GetExtra() != nil {
		bytes = proto.Size(m)
	}
	if m == nil {
		in.refused = errors.New("the envelope is empty")
	} else {
		in.message, in.refused = store.Decode(m)
	}
	if in.refused == nil && in.message.FromStore != fromStore {
		in.refused = fmt.Errorf("S%d sent a message whose sender is S%d", fromStore, in.message.FromStore)
	}
	if n.messages.push(in, bytes) != accepted {
		n.stats.messagesDropped.Add(1)
		return
	}
	n.wake()
}

// step passes a message to the store.
func (l *loop) step(in *inboundMessage) {
	built := len(l.events.built)
	l.events.messageDelivered(in)
	delete(l.unreachable, in.fromStore)
	err := in.refused
	if l.n.isolated.Load() {
		err = errIsolated
	}
	if err == nil {
		l.journal.receiving(in)
		err = l.admitMessage(&in.message)
	}
	if err == nil {
		if l.stopping != nil && in.message.Raft.GetType() == raftpb.MsgTimeoutNow {
			l.stopping.transferringStores[in.fromStore] = true
		}
		l.leadership.markChanged(in.message.RegionID)
		err = l.store.Step(in.message)
	}
	if err == nil {
		l.n.stats.messagesDelivered.Add(1)
		l.lags.stepped(in)
		l.n.observePosition(&in.message)
		l.sender.Stepped(&in.message)
		return
	}
	l.n.stats.messagesRefused.Add(1)
	l.events.retract(built, in.message.RegionID)
	l.events.messageRefused(in, err)
	l.n.log.Debug("a message was refused", "from", in.fromStore, "region", in.message.RegionID, "reason", err)
}

// unreachableMax is how many unreachable stores are kept for the loop.
const unreachableMax = 64

// Unreachable reports that messages to a store are being lost. It is a hint.
func (n *Node) Unreachable(storeID uint64) {
	n.unreachable.Lock()
	if stores := n.unreachable.stores; len(stores) < unreachableMax && !slices.Contains(stores, storeID) {
		n.unreachable.stores = append(stores, storeID)
	}
	n.unreachable.Unlock()
	n.wake()
}

// reportUnreachable reports to the store which stores have become unreachable. They stay so until one of their messages arrives.
func (l *loop) reportUnreachable() {
	l.n.unreachable.Lock()
	stores := l.n.unreachable.stores
	l.n.unreachable.stores = nil
	l.n.unreachable.Unlock()
	for _, id := range stores {
		l.unreachable[id] = true
		l.leadership.allChanged = true
		l.store.ReportUnreachable(id)
	}
}

// link is the way to or from another store.
type link struct {
	storeID  uint64
	outgoing bool
}

// SnapshotTraffic reports that a part of a snapshot has reached another store, or has come from it. Such a transfer does not time out.
func (n *Node) SnapshotTraffic(storeID uint64, outgoing bool) {
	n.snapshotTraffic.Store(link{storeID, outgoing}, nil)
}

// reportSnapshotTraffic passes that on to the store, before each tick.
func (l *loop) reportSnapshotTraffic() {
	for key := range l.n.snapshotTraffic.Range {
		l.n.snapshotTraffic.Delete(key)
		l.store.ReportSnapshotTraffic(key.(link).storeID, key.(link).outgoing)
	}
}
