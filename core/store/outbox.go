package store

import (
	"cmp"
	"slices"
	"sort"

	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

// Outbox reduces the number of messages that a store sends. Raft sends an append for each proposal, another one without entries for
// each commit, and a response to each of them. The outbox joins those of one Ready, and holds back those that a later one may replace.
//
// The result is always something that raft could have sent, or that a network could have made of it by delaying and dropping messages.
// See docs/decisions/live-store.md.
type Outbox struct {
	s        *Store
	transmit func(*Message)

	joined   []joinedMessage // the memory is reused
	held     map[recipient]heldMessage
	quickest quickestFollowers
	// period counts the periods that have ended. timing is set while one runs, and commands if one was in progress in it.
	period           int
	timing, commands bool
}

const (
	// OutboxPeriodMicros is the time from Outbox.StartPeriod to EndPeriod.
	OutboxPeriodMicros = 5_000
	// heldPeriodsMax is how long a message waits for the next one while clients keep the store busy.
	heldPeriodsMax = 10
)

// NewOutbox returns the outbox of a store. transmit must not keep its argument.
func NewOutbox(s *Store, transmit func(*Message)) *Outbox {
	return &Outbox{s: s, transmit: transmit, held: map[recipient]heldMessage{}, quickest: quickestFollowers{}}
}

// Proposed notes that the store has been given a command.
func (o *Outbox) Proposed() { o.commands = true }

// Stepped notes a message that the store has accepted.
func (o *Outbox) Stepped(m *Message) { o.quickest.observe(m) }

// Writing notes that the driver begins to write a batch.
func (o *Outbox) Writing() { clear(o.quickest) }

// StartPeriod is called when the driver has done its work. If it returns true, the driver calls EndPeriod after OutboxPeriodMicros.
func (o *Outbox) StartPeriod() bool {
	if o.timing || len(o.held)+len(o.quickest) == 0 {
		return false
	}
	o.timing, o.commands = true, slices.ContainsFunc(o.s.hibernation.awake, hasProposals)
	return true
}

func hasProposals(p *peer) bool { return len(p.proposals.waiting) > 0 }

// EndPeriod sends the messages that have waited long enough. After a period without a command it sends all, because then no other
// message is to be expected.
func (o *Outbox) EndPeriod() {
	o.timing = false
	o.period++
	clear(o.quickest)
	o.release(!o.commands)
}

// Flush sends all messages that are held.
func (o *Outbox) Flush() { o.release(true) }

type recipient struct{ regionID, peerID uint64 }

type joinedMessage struct {
	Message
	entryBytes int
	// copied: Raft is the outbox's own, and may be changed.
	copied bool
}

type heldMessage struct {
	message Message
	until   int // a period
}

// entryOverheadBytes is the most that the encoding adds to an entry's data.
const entryOverheadBytes = 40

// Send passes on one list of messages of a Ready.
func (o *Outbox) Send(messages []Message) {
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
func (o *Outbox) join(m *Message) bool {
	// A Ready has the messages of a region next to each other.
	for i := len(o.joined) - 1; i >= 0 && o.joined[i].RegionID == m.RegionID && m.Raft != nil; i-- {
		if last := &o.joined[i]; last.ToPeer == m.ToPeer {
			alike := last.Raft != nil && last.Raft.GetType() == m.Raft.GetType() && last.Raft.GetTerm() == m.Raft.GetTerm()
			return alike && (last.joinAppend(m.Raft, int(o.s.cfg.Limits.MessageBytesMax)) || last.joinAcknowledgement(m.Raft))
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
func (o *Outbox) sendOrHold(m *Message) {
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

// periodsToWait returns for how many periods a message may be held back.
func (o *Outbox) periodsToWait(m *Message) int {
	if context, asks := readContext(m.Raft, raftpb.MsgHeartbeat); asks {
		switch r := o.s.Region(m.RegionID); {
		case region.Peer(r, m.ToPeer).GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER:
			return heldPeriodsMax // it confirms no read, and its link may be busy with a snapshot
		case o.quickest.isSpare(m, context, r):
			return 1
		}
	}
	if m.Raft.GetType() != raftpb.MsgApp || len(m.Raft.GetEntries()) > 0 {
		return 0
	}
	// If the Ready has applied a split or a membership change, followers learn of it at once, because they must act on it.
	if now := o.s.Region(m.RegionID).GetRegionEpoch(); now.GetVersion() != m.Version || now.GetConfVer() != m.ConfVer {
		return 0
	}
	return heldPeriodsMax
}

// release sends the messages that have waited long enough, or all. They are sorted, so that a simulated run repeats.
func (o *Outbox) release(all bool) {
	var due []recipient
	for to, held := range o.held {
		if all || o.period >= held.until {
			due = append(due, to)
		}
	}
	sort.Slice(due, func(i, j int) bool { // slices.SortFunc would add a copy of the algorithm to the page's WebAssembly
		return cmp.Or(cmp.Compare(due[i].regionID, due[j].regionID), cmp.Compare(due[i].peerID, due[j].peerID)) < 0
	})
	for _, to := range due {
		o.transmitHeld(o.held[to])
		delete(o.held, to)
	}
}

func (o *Outbox) transmitHeld(held heldMessage) { o.transmit(&held.message) }
