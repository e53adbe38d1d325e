package transport

import (
	"google.golang.org/protobuf/encoding/protowire"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// appendBacklog has the appends that wait for room on a link. Those of a region keep their order, and regions take turns, so that one
// whose follower is catching up does not hold up the others.
type appendBacklog struct {
	messagesMax, bytesMax int

	regions map[uint64]*regionBacklog
	// turns has the keys of regions. The first has sent turnBytes in its turn.
	turns           []uint64
	turnBytes       int
	messages, bytes int
}

type regionBacklog struct {
	appends []*rpcpb.MessageEnvelope
	// gap is set once an append was dropped. The follower will reject those after it, and a small one is enough for that.
	gap bool
}

const turnBytesMax = 128 << 10

// add reports whether there was room. Raft sends a dropped append again once the follower has all before it. If the store were reported
// as unreachable, raft would also repeat those that are still waiting.
func (b *appendBacklog) add(envelope *rpcpb.MessageEnvelope) bool {
	id, bytes := envelope.GetMessage().GetRegionId(), approximateBytes(envelope)
	r := b.regions[id]
	if b.messages >= b.messagesMax || bytes > fragmentBytesMin && (b.bytes >= b.bytesMax || r != nil && r.gap) {
		if r != nil {
			r.gap = true
		}
		return false
	}
	if r == nil {
		r = &regionBacklog{}
		b.regions[id], b.turns = r, append(b.turns, id)
	}
	r.appends, b.messages, b.bytes = append(r.appends, envelope), b.messages+1, b.bytes+bytes
	return true
}

// first returns the append whose turn it is, or nil. It stays the first until removeFirst.
func (b *appendBacklog) first() *rpcpb.MessageEnvelope {
	if len(b.turns) == 0 {
		return nil
	}
	return b.regions[b.turns[0]].appends[0]
}

func (b *appendBacklog) removeFirst() {
	id, bytes := b.turns[0], approximateBytes(b.first())
	r := b.regions[id]
	r.appends[0], r.appends = nil, r.appends[1:]
	b.messages, b.bytes, b.turnBytes = b.messages-1, b.bytes-bytes, b.turnBytes+bytes
	switch {
	case len(r.appends) == 0:
		delete(b.regions, id)
		b.turns, b.turnBytes = b.turns[1:], 0
	case b.turnBytes >= turnBytesMax:
		b.turns, b.turnBytes = append(b.turns[1:], id), 0
	}
}

// addressBytes is about what an envelope adds to a raft message.
const addressBytes = 32

// approximateBytes returns the size of a message that is no snapshot chunk.
func approximateBytes(envelope *rpcpb.MessageEnvelope) int {
	return addressBytes + len(envelope.GetMessage().GetMessage())
}

// isAppend reports whether a message is raft's MsgApp. Its type is the first field.
func isAppend(envelope *rpcpb.MessageEnvelope) bool {
	const typeField, msgApp = 1, 3
	m := envelope.GetMessage().GetMessage()
	return len(m) >= 2 && uint64(m[0]) == protowire.EncodeTag(typeField, protowire.VarintType) && m[1] == msgApp
}
