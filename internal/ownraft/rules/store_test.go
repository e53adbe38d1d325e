package rules_test

import (
	"fmt"
	"slices"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

// storeFeed gives the messages of a simulation to a Checker for each region, until that region's members change.
type storeFeed struct {
	regions   map[uint64]*regionFeed
	messages  map[uint64]sentMessage
	violation *rules.Violation
	checked   int
}

type regionFeed struct {
	// checkers has one for the messages alone, and one for a lab.
	checkers [2]*rules.Checker
	stores   []uint64
	ended    bool
	// led is the last term in which each node has sent an append. The chunks of a snapshot have no term of their own.
	led map[int]int
}

type sentMessage struct {
	region *regionFeed
	*trace.Message
}

var storeKinds = map[sessionpb.MessageType]trace.Kind{
	sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE: trace.PreVote, sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE: trace.PreVoteReply,
	sessionpb.MessageType_MESSAGE_TYPE_VOTE: trace.Vote, sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE: trace.VoteReply,
	sessionpb.MessageType_MESSAGE_TYPE_APPEND: trace.Append, sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE: trace.AppendReply,
	sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT: trace.Append, sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE: trace.AppendReply,
	sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT: trace.Snapshot,
}

func storeRPC(m *sessionpb.Message) trace.RPC {
	kind, isRaft := storeKinds[m.Type]
	if !isRaft {
		return trace.NewRPC(trace.Other)
	}
	rpc := trace.NewRPC(kind)
	rpc.Term = int(m.Term)
	switch {
	case m.Type == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE:
	case m.Type == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT:
		rpc.Commit = int(m.Commit)
	case kind == trace.Snapshot:
		rpc.Log = trace.Position{Index: int(m.SnapshotIndex), Term: int(m.SnapshotTerm)}
	case kind == trace.Append, kind == trace.Vote, kind == trace.PreVote:
		rpc.Log, rpc.Commit = trace.Position{Index: int(m.Index), Term: int(m.LogTerm)}, int(m.Commit)
		for _, term := range m.EntryTerms {
			rpc.Entries = append(rpc.Entries, trace.Entry{Term: int(term)})
		}
	case m.Reject:
		rpc.Answer = trace.No
	default:
		rpc.Answer, rpc.Match = trace.Yes, int(m.Index)
	}
	return rpc
}

func (f *storeFeed) see(region *metapb.Region) {
	var stores []uint64
	joint := false
	for _, p := range region.GetPeers() {
		stores, joint = append(stores, p.StoreId), joint || p.Role != metapb.PeerRole_PEER_ROLE_VOTER
	}
	if r := f.regions[region.GetId()]; r == nil {
		lab := &trace.Trace{Nodes: names(len(stores)), Lab: true}
		f.regions[region.GetId()] = &regionFeed{[2]*rules.Checker{rules.New(lab.Nodes, 0), rules.NewFor(lab, 0)}, stores, joint, map[int]int{}}
	} else if joint || !slices.Equal(stores, r.stores) {
		r.ended = true
	}
}

func (f *storeFeed) check(r *regionFeed, e trace.Event) {
	for i, c := range r.checkers {
		if !r.ended && e.Node >= 0 && f.violation == nil && (i == 1 || e.Kind < trace.Proposed) {
			c.Event(e)
			f.violation, f.checked = c.Violation(), f.checked+1
		}
	}
}

func (f *storeFeed) Event(e *sessionpb.Event) {
	check := func(r *regionFeed, kind trace.EventKind, node int, m *trace.Message) {
		f.check(r, trace.Event{Seq: int(e.Seq), Kind: kind, Node: node, Message: m})
	}
	tell := func(region, store uint64, kind trace.EventKind, item trace.Item) {
		if r := f.regions[region]; r != nil {
			f.check(r, trace.Event{Seq: int(e.Seq), Kind: kind, Node: slices.Index(r.stores, store), Item: &item})
		}
	}
	restore := func(store uint64, p *sessionpb.PeerState) {
		tell(p.Region.GetId(), store, trace.Restored, trace.Item{Index: int(p.Applied)})
	}
	switch b := e.Body.(type) {
	case *sessionpb.Event_RunStarted:
		for _, s := range b.RunStarted.Stores {
			for _, p := range s.Peers {
				f.see(p.Region)
				restore(s.Id, p)
			}
		}
	case *sessionpb.Event_PeerCreated:
		if b.PeerCreated.ParentRegionId != 0 {
			f.see(b.PeerCreated.Peer.Region)
			restore(e.StoreId, b.PeerCreated.Peer)
		}
	case *sessionpb.Event_RegionChanged:
		f.see(b.RegionChanged.Region)
	case *sessionpb.Event_StoreStarted:
		applied := map[uint64]int{}
		for _, p := range b.StoreStarted.Store.Peers {
			applied[p.Region.GetId()] = int(p.Applied)
		}
		for region := range f.regions {
			tell(region, e.StoreId, trace.Restarted, trace.Item{Index: applied[region]})
		}
	case *sessionpb.Event_SnapshotRestored:
		restore(e.StoreId, b.SnapshotRestored.Peer)
	case *sessionpb.Event_LogCompacted:
		tell(b.LogCompacted.RegionId, e.StoreId, trace.Compacted, trace.Item{Index: int(b.LogCompacted.FirstIndex) - 1})
	case *sessionpb.Event_Applied:
		tell(b.Applied.RegionId, e.StoreId, trace.Applied, trace.Item{Index: int(b.Applied.Index), Command: fmt.Sprint(b.Applied.Digest)})
	case *sessionpb.Event_WriteStarted:
		for _, p := range b.WriteStarted.Peers {
			tell(p.RegionId, e.StoreId, trace.Saved, trace.Item{})
		}
	case *sessionpb.Event_MessageSent:
		m := b.MessageSent.Message
		if r := f.regions[m.RegionId]; m.CopyOf != 0 {
			f.messages[m.Id] = f.messages[m.CopyOf]
		} else if r != nil && slices.Contains(r.stores, m.FromStore) && slices.Contains(r.stores, m.ToStore) {
			sent := &trace.Message{Seq: int(e.Seq), From: slices.Index(r.stores, m.FromStore), To: slices.Index(r.stores, m.ToStore), RPC: storeRPC(m)}
			if sent.RPC.Kind == trace.Append {
				r.led[sent.From] = sent.RPC.Term
			} else if sent.RPC.Kind == trace.Snapshot {
				sent.RPC.Term = r.led[sent.From]
			}
			f.messages[m.Id] = sentMessage{r, sent}
			check(r, trace.Sent, sent.From, sent)
		}
	case *sessionpb.Event_MessageDelivered:
		if m := f.messages[b.MessageDelivered.Id]; m.Message != nil {
			check(m.region, trace.Delivered, m.To, m.Message)
		}
	}
}

func feedSwarmRun(t *testing.T, seed uint64, bugs ...sessionpb.Bug) *storeFeed {
	run := generate.Faults.Run(seed)
	run.Config.Bugs, run.Config.Raft.Live = bugs, seed%2 == 0
	f := &storeFeed{regions: map[uint64]*regionFeed{}, messages: map[uint64]sentMessage{}}
	player, err := sim.NewPlayer(run, f)
	for more := true; more && err == nil && f.violation == nil; {
		more, err = player.Next()
	}
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestOurOwnStoreIsNeverAccused(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	checked := 0
	for seed := *firstSeed; seed <= *firstSeed+(*runs-1)/50; seed++ {
		f := feedSwarmRun(t, seed)
		if checked += f.checked; f.violation != nil {
			t.Errorf("%s %v\nreplay: go test ./internal/ownraft/rules -run %s -seed %d -runs 1", f.violation.What, f.violation.Evidence, t.Name(), seed)
		}
	}
	if t.Logf("%d events were checked", checked); checked < 40*int(*runs) {
		t.Error("that is too few")
	}
}

func TestOurOwnStoreIsAccusedOfPlantedBugs(t *testing.T) {
	t.Parallel()
	for _, bug := range []sessionpb.Bug{sessionpb.Bug_BUG_WRONG_QUORUM, sessionpb.Bug_BUG_NO_FSYNC} {
		for seed := uint64(1); feedSwarmRun(t, seed, bug).violation == nil; seed++ {
			if seed == 100 {
				t.Fatalf("%v was not found", bug)
			}
		}
	}
}
