package store

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// newMixedCluster returns a cluster with peers in many different states: S1 leads term 1 with a pending write and a pending
// read, S2 follows, S3 is a candidate in term 2, S4 a pre-candidate, and S5 has missed an entry.
func newMixedCluster(t *testing.T) *cluster {
	t.Helper()
	c := newCluster(t, 5)
	c.elect(1)
	c.call(1, commandOf(put("a", "1")))
	c.drop = func(m Message) bool { return m.FromStore == 5 || m.ToStore == 5 }
	c.call(1, withSequence(commandOf(put("b", "2")), 10, 1))
	c.tick(3)
	c.drop = func(Message) bool { return true }
	c.start(1, commandOf(put("c", "3")))
	c.start(1, commandOf(get("a")))
	must(t, c.stores[3].Step(Message{RegionID: 1, FromStore: 1, ToStore: 3, FromPeer: 101, ToPeer: 103, ConfVer: 1, Version: 1, Raft: &raftpb.Message{
		Type: raftpb.MsgTimeoutNow.Enum(), Term: new(uint64(1)), From: new(uint64(101)), To: new(uint64(103))}}))
	must(t, c.stores[4].Campaign(1))
	c.settle()
	c.drop = func(Message) bool { return false }
	roles := ""
	for id := uint64(1); id <= 5; id++ {
		v, _ := c.stores[id].PeerStatus(1)
		roles += fmt.Sprintf("%s of term %d, log to %d; ", v.Role, v.Term, v.LastIndex)
	}
	wantEqual(t, "the mixed cluster", roles, "StateLeader of term 1, log to 4; StateFollower of term 1, log to 3; "+
		"StateCandidate of term 2, log to 3; StatePreCandidate of term 1, log to 3; StateFollower of term 1, log to 2; ")
	return c
}

// deliver passes a message to its store, as a transport does, and returns the error. A refused message must not have
// changed anything.
func (c *cluster) deliver(rm *raftserverpb.RaftMessage) error {
	c.t.Helper()
	m, err := Decode(rm)
	to := c.stores[rm.GetToPeer().GetStoreId()]
	if to == nil {
		to = c.stores[1]
	}
	before := c.state(to.cfg.StoreID)
	if err == nil {
		err = to.Step(m)
	}
	if err == nil {
		return nil
	}
	if text := err.Error(); text == "" || strings.ContainsAny(text, "\n\r") {
		c.t.Fatalf("the error is not one sentence: %q", text)
	}
	if after := c.state(to.cfg.StoreID); after != before {
		c.t.Fatalf("S%d refused a message (%v) but changed:\n%s\n%s", to.cfg.StoreID, err, before, after)
	}
	return err
}

func (c *cluster) must(rm *raftserverpb.RaftMessage) {
	c.t.Helper()
	must(c.t, c.deliver(rm))
}

// state formats everything on a store that a message could change.
func (c *cluster) state(id uint64) string {
	s := c.stores[id]
	out := ""
	for _, region := range s.RegionIDs() {
		p := s.peers.get(region)
		status, _ := s.PeerStatus(region)
		out += fmt.Sprintf("%+v ready %v reads %d %d %d proposals %d\n", status, p.raft.HasReady(), p.reads.lastRound, len(p.reads.pending), len(p.reads.queued), len(p.proposals.waiting))
		s.VisitProgress(region, func(progress PeerProgress) { out += fmt.Sprintf("progress %+v\n", progress) })
		log, err := s.Entries(region, status.FirstIndex, status.LastIndex+1)
		must(c.t, err)
		for _, e := range log {
			out += fmt.Sprintf("entry %d %d %d %x\n", e.GetIndex(), e.GetTerm(), e.GetType(), e.GetData())
		}
	}
	must(c.t, c.engines[id].Ascend(nil, nil, func(key, value []byte) bool {
		out += fmt.Sprintf("%x=%x\n", key, value)
		return true
	}))
	return out
}

// runTicks runs the cluster for some ticks. Stores may refuse messages that result from an invalid one, but after each tick
// the cluster must become idle.
func (c *cluster) runTicks(ticks int) {
	c.t.Helper()
	for range ticks {
		for id := uint64(1); id <= uint64(len(c.engines)); id++ {
			c.stores[id].Tick()
		}
		c.runUntilIdle()
	}
}

const messagesWithoutTickMax = 5_000

func (c *cluster) runUntilIdle() {
	c.t.Helper()
	delivered := 0
	for busy := true; busy; {
		busy = false
		for id := uint64(1); id <= uint64(len(c.engines)); id++ {
			for c.handleReady(id) {
				busy = true
			}
		}
		messages := c.inFlight
		c.inFlight = nil
		for _, m := range messages {
			busy = true
			if to := c.stores[m.ToStore]; to != nil { // an invalid message may come from a store that does not exist
				_ = to.Step(m) // may fail: see runTicks
			}
		}
		if delivered += len(messages); delivered > messagesWithoutTickMax {
			c.t.Fatalf("the cluster does not become idle: %d messages without a tick", delivered)
		}
	}
}

// wireMessage returns a raft message as it arrives from another process; a snapshot as a single chunk. Peers are named by
// their stores.
func wireMessage(from, to uint64, m *raftpb.Message) *raftserverpb.RaftMessage {
	m.From, m.To = new(100+from), new(100+to)
	out := Message{RegionID: 1, FromStore: from, ToStore: to, FromPeer: 100 + from, ToPeer: 100 + to, ConfVer: 1, Version: 1, Raft: m}
	if m.GetType() == raftpb.MsgSnap && !raft.IsEmptySnap(m.GetSnapshot()) {
		out.Raft, out.Extra = nil, forgedChunk(m)
	}
	rm, err := out.Encode()
	if err != nil {
		panic(err)
	}
	return rm
}

func entries(term uint64, indexes ...uint64) []*raftpb.Entry {
	var all []*raftpb.Entry
	for _, index := range indexes {
		all = append(all, &raftpb.Entry{Term: new(term), Index: new(index), Data: []byte{}})
	}
	return all
}

func confChange(typ raftpb.EntryType, index uint64) []*raftpb.Entry {
	return []*raftpb.Entry{{Term: new(uint64(1)), Index: new(index), Type: typ.Enum(), Data: []byte{0xff}}}
}

// invalidMessage is a message that must never reach raft, and a part of the resulting error.
type invalidMessage struct {
	name    string
	message *raftserverpb.RaftMessage
	refusal string
}

// invalidMessages are for the stores of newMixedCluster. Many of them made raft panic, or were accepted by it.
func invalidMessages() []invalidMessage {
	one, two := new(uint64(1)), new(uint64(2))
	typed := func(t raftpb.MessageType) *raftpb.Message { return &raftpb.Message{Type: t.Enum(), Term: one} }
	with := func(t raftpb.MessageType, change func(*raftpb.Message)) *raftpb.Message {
		m := typed(t)
		change(m)
		return m
	}
	fromNonMember := func(id uint64, m *raftpb.Message) *raftserverpb.RaftMessage {
		rm := wireMessage(id-100, 2, m)
		rm.FromPeer.StoreId = 9
		return rm
	}
	appends := func(es []*raftpb.Entry) *raftpb.Message {
		return with(raftpb.MsgApp, func(m *raftpb.Message) { m.Index, m.LogTerm, m.Entries = new(uint64(3)), one, es })
	}
	chunk := func(change func(*raftserverpb.SnapshotChunk)) *raftserverpb.RaftMessage {
		m := &raftpb.Message{Type: raftpb.MsgSnap.Enum(), Term: new(uint64(1)), Snapshot: forgedSnapshot(9, 1)}
		rm := wireMessage(1, 2, m)
		change(rm.GetSnapshotChunk())
		return rm
	}
	modified := func(rm *raftserverpb.RaftMessage, change func(*raftserverpb.RaftMessage)) *raftserverpb.RaftMessage {
		change(rm)
		return rm
	}
	all := []invalidMessage{
		{"a proposal without entries", wireMessage(2, 1, typed(raftpb.MsgProp)), "stores do not exchange messages of type"},
		{"a proposed conf change that does not parse", wireMessage(2, 1, with(raftpb.MsgProp, func(m *raftpb.Message) {
			m.Entries = confChange(raftpb.EntryConfChange, 5)
		})), "must not contain entries"},
		{"an appended conf change of the old format", wireMessage(1, 2, appends(confChange(raftpb.EntryConfChange, 4))), "has type EntryConfChange"},
		{"an appended conf change that does not parse", wireMessage(1, 2, appends(confChange(raftpb.EntryConfChangeV2, 4))), "cannot be parsed"},
		{"a read without entries", wireMessage(2, 1, typed(raftpb.MsgReadIndex)), "stores do not exchange messages of type"},
		{"the response to a read", wireMessage(1, 2, typed(raftpb.MsgReadIndexResp)), "stores do not exchange messages of type"},
		{"a heartbeat's response with a short context", wireMessage(2, 1, with(raftpb.MsgHeartbeatResp, func(m *raftpb.Message) {
			m.Context = []byte{1, 2, 3}
		})), "3 bytes, not 8"},
		{"a heartbeat's response with a long context", wireMessage(2, 1, with(raftpb.MsgHeartbeatResp, func(m *raftpb.Message) {
			m.Context = make([]byte, 9)
		})), "9 bytes, not 8"},
		{"the confirmation of a read that was never requested", wireMessage(2, 1, with(raftpb.MsgHeartbeatResp, func(m *raftpb.Message) {
			m.Context = []byte{9, 0, 0, 0, 0, 0, 0, 0}
		})), "the response confirms read 9, but the last read is 1"},
		{"a heartbeat that commits beyond the log", wireMessage(1, 2, with(raftpb.MsgHeartbeat, func(m *raftpb.Message) {
			m.Commit = new(uint64(4))
		})), "the heartbeat commits entry 4, but the log ends at entry 3"},
		{"a heartbeat of a new term that commits beyond the log", wireMessage(1, 5, with(raftpb.MsgHeartbeat, func(m *raftpb.Message) {
			m.Term, m.Commit = two, new(uint64(1<<63))
		})), "the log ends at entry 2"},
		{"entries with a gap", wireMessage(1, 2, appends(entries(1, 4, 6))), "the append contains entry 6 where entry 5 should be"},
		{"entries that do not follow", wireMessage(1, 2, appends(entries(1, 7))), "the append contains entry 7 where entry 4 should be"},
		{"entries out of order", wireMessage(1, 2, appends(entries(1, 5, 4))), "the append contains entry 5 where entry 4 should be"},
		{"entries without a term", wireMessage(1, 2, appends(entries(0, 4))), "entry 4 of term 0"},
		{"entries of a later term than the message", wireMessage(1, 2, appends(entries(2, 4))), "entry 4 of term 2"},
		{"entries whose terms decrease", wireMessage(1, 2, with(raftpb.MsgApp, func(m *raftpb.Message) {
			m.Term, m.Index, m.LogTerm, m.Entries = two, new(uint64(3)), two, entries(1, 4)
		})), "follows an entry of term 2"},
		{"entries whose indexes overflow", wireMessage(1, 2, with(raftpb.MsgApp, func(m *raftpb.Message) {
			m.Index, m.LogTerm, m.Entries = new(uint64(math.MaxUint64)), one, entries(1, 0)
		})), "overflow"},
		{"an append after an entry of term 0", wireMessage(1, 2, with(raftpb.MsgApp, func(m *raftpb.Message) { m.Index = two })), "the append follows entry 2 of term 0, which cannot exist"},
		{"an append after entry 0 of a term", wireMessage(1, 2, with(raftpb.MsgApp, func(m *raftpb.Message) { m.LogTerm = one })), "the append follows entry 0 of term 1, which cannot exist"},
		{"a log term past the term", wireMessage(3, 2, with(raftpb.MsgVote, func(m *raftpb.Message) { m.LogTerm = two })), "log term 2 is higher than its term 1"},
		{"an acknowledgement beyond the log", wireMessage(2, 1, with(raftpb.MsgAppResp, func(m *raftpb.Message) {
			m.Index = new(uint64(5))
		})), "the response acknowledges entry 5, but the leader's log ends at entry 4"},
		{"a hint past what it rejects", wireMessage(2, 1, with(raftpb.MsgAppResp, func(m *raftpb.Message) {
			m.Index, m.Reject, m.RejectHint = two, new(true), new(uint64(3))
		})), "the response rejects an append with hint 3, which is after the rejected entry 2"},
		{"a snapshot in one piece", wireMessage(1, 2, typed(raftpb.MsgSnap)), "must be sent in chunks"},
		{"a chunk whose raft message does not parse", chunk(func(c *raftserverpb.SnapshotChunk) { c.Message = []byte{0xff} }), "cannot be parsed"},
		{"a chunk whose raft message is no snapshot", chunk(func(c *raftserverpb.SnapshotChunk) {
			c.Message = encode(typed(raftpb.MsgHeartbeat))
		}), "must be a snapshot between the same peers"},
		{"a chunk with a store's own key", chunk(func(c *raftserverpb.SnapshotChunk) { c.Pairs[0].Key = identKey }), "outside the region"},
		{"a chunk with keys out of order", chunk(func(c *raftserverpb.SnapshotChunk) {
			c.Pairs[0], c.Pairs[1] = c.Pairs[1], c.Pairs[0]
		}), "out of order"},
		{"a chunk whose value has no revision", chunk(func(c *raftserverpb.SnapshotChunk) { c.Pairs[1].Value = nil }), "no revision"},
		{"a chunk with a client's record that does not parse", chunk(func(c *raftserverpb.SnapshotChunk) { c.Pairs[0].Value = []byte{0xff} }), "cannot be parsed"},
		{"a removal notice with an old epoch", modified(wireMessage(1, 2, typed(raftpb.MsgHeartbeat)), func(rm *raftserverpb.RaftMessage) {
			rm.Message, rm.Extra = nil, &raftserverpb.RaftMessage_PeerGone{PeerGone: &raftserverpb.PeerGone{}}
		}), "the removal notice has configuration version 1, but this peer already has version 1"},
		{"a store heartbeat with a raft message", &raftserverpb.RaftMessage{FromPeer: &metapb.Peer{StoreId: 3}, ToPeer: &metapb.Peer{StoreId: 2},
			Message: []byte{8, 8}, Extra: &raftserverpb.RaftMessage_StoreHeartbeat{StoreHeartbeat: &raftserverpb.StoreHeartbeat{}}}, "must come from another store"},
		{"an append with a snapshot", wireMessage(1, 2, with(raftpb.MsgApp, func(m *raftpb.Message) {
			m.Snapshot = &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Index: new(uint64(9)), Term: one}}
		})), "must not contain a snapshot"},
		{"an append without a term", wireMessage(1, 2, &raftpb.Message{Type: raftpb.MsgApp.Enum()}), "the message has no term"},
		{"a transfer request without a term", wireMessage(1, 2, &raftpb.Message{Type: raftpb.MsgTimeoutNow.Enum()}), "the message has no term"},
		{"a local message from the storage thread", fromNonMember(raft.LocalAppendThread, typed(raftpb.MsgHup)), "is not a member"},
		{"a vote from the storage thread", fromNonMember(raft.LocalApplyThread, typed(raftpb.MsgVoteResp)), "is not a member"},
		{"a local message from a member", wireMessage(1, 2, typed(raftpb.MsgHup)), "stores do not exchange messages of type"},
		{"a non-member that raises the term", fromNonMember(999, &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), Term: new(uint64(math.MaxUint64))}), "is not a member"},
		{"a non-member that requests a vote", fromNonMember(999, &raftpb.Message{Type: raftpb.MsgVote.Enum(), Term: new(uint64(math.MaxUint64))}), "is not a member"},
		{"a member that jumps to the last term", wireMessage(1, 2, &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), Term: new(uint64(math.MaxUint64))}), "too far ahead"},
		{"a pre-vote for the last term", wireMessage(4, 2, &raftpb.Message{Type: raftpb.MsgPreVote.Enum(), Term: new(uint64(math.MaxUint64))}), "too far ahead"},
		{"a type that does not exist", wireMessage(1, 2, typed(raftpb.MessageType(99))), "stores do not exchange messages of type"},
		{"a vote field of local messages", wireMessage(1, 2, with(raftpb.MsgHeartbeat, func(m *raftpb.Message) { m.Vote = two })), "local messages"},
		{"a responses field of local messages", wireMessage(1, 2, with(raftpb.MsgHeartbeat, func(m *raftpb.Message) {
			m.Responses = []*raftpb.Message{{}}
		})), "local messages"},
		{"a context that is too long", wireMessage(1, 2, with(raftpb.MsgHeartbeat, func(m *raftpb.Message) { m.Context = make([]byte, 65) })), "65 bytes"},
		{"a response for an unknown region", modified(wireMessage(1, 2, typed(raftpb.MsgAppResp)), func(rm *raftserverpb.RaftMessage) {
			rm.RegionId = 5
		}), "no peer of region 5"},
		{"a message for another peer", modified(wireMessage(1, 3, typed(raftpb.MsgHeartbeat)), func(rm *raftserverpb.RaftMessage) {
			rm.ToPeer.StoreId = 2
		}), "the message is for peer 103, but this is peer 102"},
		{"a member on another store", modified(wireMessage(1, 2, typed(raftpb.MsgHeartbeat)), func(rm *raftserverpb.RaftMessage) {
			rm.FromPeer.StoreId = 3
		}), "is not a member"},
		{"a message from its own receiver", wireMessage(2, 2, typed(raftpb.MsgHeartbeat)), "same peer as sender and receiver"},
		{"an envelope that contradicts its content", modified(wireMessage(1, 2, typed(raftpb.MsgHeartbeat)), func(rm *raftserverpb.RaftMessage) {
			rm.FromPeer.Id = 103
		}), "the message is from peer 103"},
		{"an envelope with invalid content", modified(wireMessage(1, 2, typed(raftpb.MsgHeartbeat)), func(rm *raftserverpb.RaftMessage) {
			rm.Message = []byte{0xff, 0xff}
		}), "cannot be parsed"},
		{"an empty envelope", &raftserverpb.RaftMessage{ToPeer: &metapb.Peer{StoreId: 2}}, "no peer of region 0"},
	}
	for _, local := range []raftpb.MessageType{
		raftpb.MsgBeat, raftpb.MsgUnreachable, raftpb.MsgSnapStatus, raftpb.MsgCheckQuorum, raftpb.MsgTransferLeader,
		raftpb.MsgForgetLeader, raftpb.MsgStorageAppend, raftpb.MsgStorageAppendResp, raftpb.MsgStorageApply,
		raftpb.MsgStorageApplyResp,
	} {
		all = append(all, invalidMessage{"a " + local.String() + " from outside", wireMessage(2, 1, typed(local)), "stores do not exchange messages of type"})
	}
	return all
}

func TestInvalidMessagesAreRefusedAndChangeNothing(t *testing.T) {
	c := newMixedCluster(t)
	for _, h := range invalidMessages() {
		t.Run(h.name, func(t *testing.T) {
			c.t = t
			refusal := c.deliver(h.message)
			if refusal == nil || !strings.Contains(refusal.Error(), h.refusal) {
				t.Fatalf("the error is %v, want one with %q", refusal, h.refusal)
			}
		})
	}
	c.t = t
	c.runTicks(60)
	for id := uint64(1); id <= 5; id++ {
		wantEqual(t, "data in the end", strings.HasPrefix(c.data(id), "a=1@2 b=2@3 "), true)
	}
}

// A conflicting append truncates the log in raft's memory at once, and on disk with the next Ready. In between, a heartbeat
// may commit only what both have.
func TestAHeartbeatCannotCommitEntriesThatAnAppendReplaced(t *testing.T) {
	c := newMixedCluster(t)
	c.must(wireMessage(1, 2, &raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: new(uint64(1)), Index: new(uint64(3)),
		LogTerm: new(uint64(1)), Entries: entries(1, 4, 5, 6)}))
	c.handleReady(2)
	c.must(wireMessage(3, 2, &raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: new(uint64(2)), Index: new(uint64(3)),
		LogTerm: new(uint64(1)), Entries: entries(2, 4)}))
	heartbeat := &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), Term: new(uint64(2)), Commit: new(uint64(6))}
	if err := c.deliver(wireMessage(3, 2, heartbeat)); err == nil || !strings.Contains(err.Error(), "the heartbeat commits entry 6, but the log ends at entry 4") {
		t.Fatalf("the error is %v", err)
	}
	heartbeat.Commit = new(uint64(4))
	c.must(wireMessage(3, 2, heartbeat))
	c.runTicks(60)
}

// A store that lost acknowledged entries, because its disk lost synced data, cannot recover; but it must not cause endless
// messages.
func TestAPeerThatLostAcknowledgedEntriesIsNotProbedForever(t *testing.T) {
	c := newMixedCluster(t)
	c.must(wireMessage(5, 1, &raftpb.Message{Type: raftpb.MsgAppResp.Enum(), Term: new(uint64(1)), Index: new(uint64(3))}))
	c.runUntilIdle()
	reject := &raftpb.Message{Type: raftpb.MsgAppResp.Enum(), Term: new(uint64(1)), Index: new(uint64(3)),
		LogTerm: new(uint64(1)), Reject: new(true), RejectHint: new(uint64(2))}
	if err := c.deliver(wireMessage(5, 1, reject)); err == nil || !strings.Contains(err.Error(), "the response rejects entry 3, which its sender has already acknowledged") {
		t.Fatalf("the error is %v", err)
	}
	c.runTicks(60)
	for id := uint64(1); id <= 4; id++ {
		wantEqual(t, "data in the end", strings.HasPrefix(c.data(id), "a=1@2 b=2@3 "), true)
	}
}

// A message that would create a peer names sender and receiver by ids that raft reserves.
func TestNoPeerIsCreatedWithAnIDReservedByRaft(t *testing.T) {
	c := newCluster(t, 3)
	for _, id := range []uint64{raft.None, raft.LocalAppendThread, raft.LocalApplyThread} {
		for _, kind := range []raftpb.MessageType{raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgVote, raftpb.MsgPreVote} {
			for _, ends := range [][2]uint64{{id, 5}, {5, id}} {
				m := Message{RegionID: 7, FromStore: 2, ToStore: 1, FromPeer: ends[0], ToPeer: ends[1], ConfVer: 1, Version: 1,
					Raft: &raftpb.Message{Type: kind.Enum(), From: new(ends[0]), To: new(ends[1]), Term: new(uint64(1))}}
				if err := c.stores[1].Step(m); err == nil {
					t.Errorf("a %s from peer %d to peer %d makes a peer", kind, ends[0], ends[1])
				}
			}
		}
	}
	wantEqual(t, "peers", len(c.stores[1].RegionIDs()), 1)
}
