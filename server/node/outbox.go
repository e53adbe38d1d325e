package node

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/store"
)

// outbox saves messages between the store and the transport. Raft sends an append for each proposal, another one without entries for
// each commit, and a response to each of them. The outbox joins those of one Ready, and holds back those that a later one may replace.
//
// The result is always something that raft could have sent, or that a network could have made of it by delaying and dropping messages.
// Stores of all versions understand it. See docs/decisions/live-store.md.
type outbox struct {
	// appendBytesMax limits the entries of a joined append.
	appendBytesMax int
	// periodsToWait returns for how many periods a message may be held back.
	periodsToWait func(*store.Message) int
	transmit      func(*store.Message)

	joined []joinedMessage // the memory is reused
	held   map[recipient]heldMessage
	period int // counts the calls of release
}

type recipient struct{ regionID, peerID uint64 }

type joinedMessage struct {
	store.Message
	entryBytes int
	// copied: Raft is the outbox's own, and may be changed.
	copied bool
}

type heldMessage struct {
	message store.Message
	until   int // a period
}

// entryOverheadBytes is the most that the encoding adds to an entry's data.
const entryOverheadBytes = 40

// send passes on one list of messages of a Ready.
func (o *outbox) send(messages []store.Message) {
	for i := range messages {
		if m := &messages[i]; !o.join(m) {
			o.joined = append(o.joined, joinedMessage{Message: *m, entryBytes: entryBytes(m.Raft)})
		}
	}
	for i := range o.joined {
		o.sendOrHold(&o.joined[i].Message)
	}
	clear(o.joined)
	o.joined = o.joined[:0]
}

// join adds a message to the last one for the same peer, if one message can do for both.
func (o *outbox) join(m *store.Message) bool {
	// A Ready has the messages of a region next to each other.
	for i := len(o.joined) - 1; i >= 0 && o.joined[i].RegionID == m.RegionID && m.Raft != nil; i-- {
		if last := &o.joined[i]; last.ToPeer == m.ToPeer {
			alike := last.Raft != nil && last.Raft.GetType() == m.Raft.GetType() && last.Raft.GetTerm() == m.Raft.GetTerm()
			return alike && (last.joinAppend(m.Raft, o.appendBytesMax) || last.joinAcknowledgement(m.Raft))
		}
	}
	return false
}

// joinAppend takes an append that begins where j ends. Within a term, a leader's log only grows.
func (j *joinedMessage) joinAppend(next *raftpb.Message, bytesMax int) bool {
	first, bytes := j.Raft, j.entryBytes+entryBytes(next)
	if next.GetType() != raftpb.MsgApp || next.GetIndex() != first.GetIndex()+uint64(len(first.Entries)) || bytes > bytesMax {
		return false
	}
	if !j.copied {
		j.copied, j.Raft = true, &raftpb.Message{
			Type: first.Type, To: first.To, From: first.From, Term: first.Term, LogTerm: first.LogTerm, Index: first.Index,
			Entries: slices.Clip(first.Entries),
		}
	}
	j.Raft.Entries, j.Raft.Commit, j.entryBytes = append(j.Raft.Entries, next.Entries...), next.Commit, bytes
	return true
}

// joinAcknowledgement replaces an acknowledgement by one that includes it.
func (j *joinedMessage) joinAcknowledgement(next *raftpb.Message) bool {
	if next.GetType() != raftpb.MsgAppResp || next.GetReject() || j.Raft.GetReject() || next.GetIndex() < j.Raft.GetIndex() {
		return false
	}
	j.Raft = next
	return true
}

func entryBytes(m *raftpb.Message) int {
	bytes := 0
	for _, e := range m.GetEntries() {
		bytes += len(e.GetData()) + entryOverheadBytes
	}
	return bytes
}

// sendOrHold keeps the order of the messages to a peer: one that is held goes first, unless a later one of its type replaces it.
func (o *outbox) sendOrHold(m *store.Message) {
	to, periods := recipient{m.RegionID, m.ToPeer}, o.periodsToWait(m)
	until := o.period + periods
	if earlier, isHeld := o.held[to]; isHeld {
		delete(o.held, to)
		if m.Raft != nil && m.Raft.GetType() == earlier.message.Raft.GetType() {
			until = min(until, earlier.until)
		} else {
			o.transmitHeld(earlier)
		}
	}
	if periods > 0 {
		o.held[to] = heldMessage{*m, until}
	} else {
		o.transmit(m)
	}
}

// release is called once per period while messages are held. It sends those that have waited long enough, or all.
func (o *outbox) release(all bool) {
	o.period++
	for to, held := range o.held {
		if all || o.period >= held.until {
			delete(o.held, to)
			o.transmitHeld(held)
		}
	}
}

func (o *outbox) transmitHeld(held heldMessage) { o.transmit(&held.message) }
