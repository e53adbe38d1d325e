package raftwatch

import (
	"io"
	"log"
	"math/rand/v2"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	"raftplay/internal/testing/skip"
)

// testNode is a RawNode that is watched. shown is what its watcher knows.
type testNode struct {
	raft    *raft.RawNode
	storage *raft.MemoryStorage
	watched *Watched
	watcher *watcher
	shown   event.Cluster
	state   *raftpb.ConfState
	// restored counts snapshots.
	restored int
}

func newTestNode(t *testing.T, id uint64, voters []uint64) *testNode {
	t.Helper()
	n := &testNode{storage: raft.NewMemoryStorage()}
	if len(voters) > 0 {
		snapshot := &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{Index: proto.Uint64(1), Term: proto.Uint64(1), ConfState: &raftpb.ConfState{Voters: voters}}}
		if err := n.storage.ApplySnapshot(snapshot); err != nil {
			t.Fatal(err)
		}
	}
	var err error
	n.raft, err = raft.NewRawNode(&raft.Config{
		ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: n.storage, MaxSizePerMsg: 1 << 10, MaxInflightMsgs: 16,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	if err != nil {
		t.Fatal(err)
	}
	n.watched, err = New(Config{
		ID: id, Addresses: map[uint64]string{id: "127.0.0.1:0"}, Status: n.raft.Status, Storage: n.storage, Describe: func(data []byte) string { return string(data) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.watched.Close)
	n.watch(t)
	return n
}

// watch replaces the watcher by a new one.
func (n *testNode) watch(t *testing.T) {
	t.Helper()
	n.leave()
	w, err := served{n.watched}.Watch(0)
	if err != nil {
		t.Fatal(err)
	}
	n.watcher, n.shown = w.(*watcher), event.Cluster{}
}

func (n *testNode) leave() {
	if n.watcher != nil {
		n.watcher.Close()
		n.watcher = nil
	}
}

// handle does what a program does with Ready, and returns the messages.
func (n *testNode) handle(t *testing.T) []*raftpb.Message {
	t.Helper()
	var messages []*raftpb.Message
	for n.raft.HasReady() {
		rd := n.raft.Ready()
		n.watched.Saving(rd)
		if !raft.IsEmptySnap(rd.Snapshot) {
			n.restored++
			if err := n.storage.ApplySnapshot(rd.Snapshot); err != nil {
				t.Fatal(err)
			}
		}
		if err := n.storage.Append(rd.Entries); err != nil {
			t.Fatal(err)
		}
		n.watched.Saved(rd)
		messages = append(messages, rd.Messages...)
		for _, e := range rd.CommittedEntries {
			if e.GetType() == raftpb.EntryConfChangeV2 {
				change := &raftpb.ConfChangeV2{}
				if err := proto.Unmarshal(e.GetData(), change); err != nil {
					t.Fatal(err)
				}
				n.state = n.raft.ApplyConfChange(change)
			}
		}
		n.raft.Advance(rd)
	}
	if n.watcher == nil {
		return messages
	}
	for r := n.watcher.take(); r != nil; r = n.watcher.take() {
		if _, err := proto.Marshal(r); err != nil {
			t.Fatal(err)
		}
		for _, o := range r.GetEvents() {
			n.shown.Apply(o.Event)
		}
	}
	return messages
}

// check compares what the watcher knows with what is true.
func (n *testNode) check(t *testing.T) {
	t.Helper()
	status := n.raft.Status()
	p := event.Peer(n.shown.Stores[0], regionID)
	first, _ := n.storage.FirstIndex()
	last, _ := n.storage.LastIndex()
	if p.Role != roles[status.RaftState] || p.Term != status.GetTerm() || p.Vote != status.GetVote() || p.Leader != status.Lead || p.Commit != status.GetCommit() ||
		p.Applied != status.Applied || p.FirstIndex > first || p.LastIndex != last || p.SyncedIndex != last || len(p.Region.GetPeers()) != len(regionOf(&status, nil).Peers) {
		t.Errorf("the watcher knows %v, but the log is from %d to %d, and the status is %v", p, first, last, status)
	}
	for _, e := range p.Entries {
		if e.GetIndex() < first {
			continue // The next Ready will tell that it was compacted.
		}
		if term, err := n.storage.Term(e.GetIndex()); err != nil || term != e.GetTerm() {
			t.Errorf("entry %d has term %d, not %d: %v", e.GetIndex(), term, e.GetTerm(), err)
		}
	}
	if n.shown.Unmatched > 0 {
		t.Errorf("%d events did not fit the state", n.shown.Unmatched)
	}
}

func TestAWatcherKnowsTheStateOfEachNode(t *testing.T) {
	skip.UnderRace(t)
	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 0))
		voters := []uint64{1, 2, 3}
		nodes := map[uint64]*testNode{4: newTestNode(t, 4, nil)} // joins as a learner, with a snapshot
		for _, id := range voters {
			nodes[id] = newTestNode(t, id, voters)
		}
		var flying []*raftpb.Message
		for step := 0; step < 3_000 || nodes[4].restored == 0; step++ {
			if step == 50_000 {
				t.Fatal("the learner receives no snapshot")
			}
			id := 1 + random.Uint64N(4)
			n := nodes[id]
			leads := n.raft.Status().RaftState == raft.StateLeader
			switch r := random.IntN(100); {
			case r < 30:
				n.raft.Tick()
			case r < 35 && leads:
				_ = n.raft.Propose([]byte("add 1")) // A leader may refuse while it transfers its leadership.
			case r == 36 && leads && step > 1_000:
				_ = n.raft.ProposeConfChange(&raftpb.ConfChangeV2{Changes: []*raftpb.ConfChangeSingle{{
					Type: raftpb.ConfChangeAddLearnerNode.Enum(), NodeId: proto.Uint64(4),
				}}})
			case r == 37 && n.state != nil:
				if status := n.raft.Status(); status.Applied > 10 {
					_, _ = n.storage.CreateSnapshot(status.Applied, n.state, nil) // It fails if there is a newer one.
					_ = n.storage.Compact(status.Applied - 2)
				}
			case r == 38 && n.watcher != nil:
				n.leave()
			case r == 39 && n.watcher == nil:
				n.watch(t)
			case len(flying) > 0:
				i := random.IntN(len(flying))
				m := flying[i]
				flying = append(flying[:i], flying[i+1:]...)
				outcome := raft.SnapshotFailure
				if random.IntN(20) > 0 { // else it is lost
					n, outcome = nodes[m.GetTo()], raft.SnapshotFinish
					n.watched.Received(m)
					_ = n.raft.Step(m)
				}
				if m.GetType() == raftpb.MsgSnap {
					nodes[m.GetFrom()].raft.ReportSnapshot(m.GetTo(), outcome)
				}
			}
			for _, m := range n.handle(t) {
				flying = append(flying, proto.CloneOf(m))
			}
		}
		for _, n := range nodes {
			if n.watcher == nil {
				n.watch(t)
			}
			if n.handle(t); len(n.shown.Stores[0].Peers) > 0 {
				n.check(t)
			}
		}
		if t.Failed() {
			t.Fatalf("with seed %d", seed)
		}
	}
}

func TestAnIdleNodeIsShownWithAnyBytesInItsLog(t *testing.T) {
	n := newTestNode(t, 1, []uint64{1})
	n.watched.cfg.Addresses[2] = "\xff:1"
	n.watch(t)
	if n.handle(t); len(n.shown.Stores) != 1 || !n.shown.Stores[0].GetUp() {
		t.Fatalf("before its first Ready, the node is shown as %v", n.shown.Stores)
	}
	n.leave()
	_ = n.raft.Campaign() // The checks below notice if these fail.
	n.handle(t)
	want := map[string]string{"京\xff\x00\n": `京\xff\x00\n`, strings.Repeat("京", 1_000): strings.Repeat("京", 85) + "…"}
	for data := range want {
		_ = n.raft.Propose([]byte(data))
	}
	n.handle(t)

	n.watch(t)
	n.handle(t)
	n.check(t)
	p := event.Peer(n.shown.Stores[0], regionID)
	if len(p.GetEntries()) != 3 {
		t.Fatalf("the idle node is shown as %v", p)
	}
	if text := p.GetEntries()[1].GetText(); text != "" {
		t.Errorf("Describe was called outside the loop: %q", text)
	}
	_ = n.raft.Propose([]byte("next"))
	n.handle(t)
	n.check(t)
	stored, _ := n.storage.Entries(3, 5, 1<<20)
	for i, e := range event.Peer(n.shown.Stores[0], regionID).Entries[1:3] {
		if e.GetText() != want[string(stored[i].GetData())] {
			t.Errorf("entry %d says %q", e.GetIndex(), e.GetText())
		}
	}
}
