package store

import (
	"fmt"
	"math"
	"sync"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// checkRaftOnce tests each field in raft_internals.go, and what leases assume about raft beyond its API: the contexts of its messages,
// and when it withholds a vote. It plays short scenes on raft groups of its own, and compares with what raft's API shows.
var checkRaftOnce = sync.OnceValue(func() error { return checkRaft(newRaftNode) })

func checkRaft(open func(*raft.Config) (raftNode, error)) (err error) {
	// A failed assumption panics, and so may raft itself after a write to a field that has another meaning.
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("the store cannot use this version of go.etcd.io/raft/v3, and is made for v3.7: %v", cause)
		}
	}()
	for _, play := range []func(*raftScene){checkElection, checkLog, checkProgress, checkReadContexts} {
		play(newRaftScene(open))
	}
	return nil
}

// raftScene is peer 1 of a group of two, whose log begins after entry 1.
type raftScene struct {
	raftNode
	storage *raft.MemoryStorage
}

// A Ready of a scene has room for three committed entries of sceneEntryBytes, and not for four.
const sceneEntryBytes, sceneApplyBytes = 100, 350

func newRaftScene(open func(*raft.Config) (raftNode, error)) *raftScene {
	storage := raft.NewMemoryStorage()
	_ = storage.ApplySnapshot(sceneSnapshot(1)) // fails only for an older snapshot
	node, err := open(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: storage, Applied: 1, Logger: discardLogger{}, CheckQuorum: true,
		MaxSizePerMsg: math.MaxUint64, MaxInflightMsgs: 1, MaxCommittedSizePerReady: sceneApplyBytes,
	})
	if err != nil {
		panic(err)
	}
	return &raftScene{node, storage}
}

func sceneSnapshot(index uint64) *raftpb.Snapshot {
	return &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
		Index: new(index), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: []uint64{1, 2}},
	}}
}

// receive steps a message of peer 2, by default in term 1.
func (s *raftScene) receive(kind raftpb.MessageType, m *raftpb.Message) {
	m.Type, m.From, m.To, m.Term = kind.Enum(), new(uint64(2)), new(uint64(1)), new(max(m.GetTerm(), 1))
	assume(s.Step(m) == nil, kind.String())
}

// nextReady stores the entries of a Ready, and does not advance it.
func (s *raftScene) nextReady() raft.Ready {
	rd := s.Ready()
	_ = s.storage.Append(rd.Entries) // cannot fail
	return rd
}

// nextContext returns that of the last message in the next Ready.
func (s *raftScene) nextContext() []byte {
	rd := s.nextReady()
	s.Advance(rd)
	return rd.Messages[len(rd.Messages)-1].GetContext()
}

func assume(holds bool, subject string) {
	if !holds {
		panic(subject + " behaves differently")
	}
}

func checkElection(s *raftScene) {
	// Raft would draw a timeout of at least 10 ticks.
	s.setElectionTimeout(3)
	s.setElectionElapsed(1)
	s.Tick()
	assume(s.electionTimer().Elapsed == 2 && s.BasicStatus().RaftState == raft.StateFollower, "electionElapsed")
	s.Tick()
	assume(s.BasicStatus().RaftState == raft.StateCandidate, "randomizedElectionTimeout")
	assume(s.electionState() == electionState{term: 1, role: raft.StateCandidate, vote: 1}, "Term, Vote or state")

	s.receive(raftpb.MsgHeartbeat, &raftpb.Message{})
	assume(s.electionState().lead == 2, "lead")
	s.receive(raftpb.MsgVote, &raftpb.Message{Term: new(uint64(2)), Index: new(uint64(1)), LogTerm: new(uint64(1))})
	assume(s.BasicStatus().GetTerm() == 1, "a follower that has just heard its leader")
	s.forgetVote()
	s.forgetLead()
	assume(s.BasicStatus().GetVote() == raft.None && s.BasicStatus().Lead == raft.None, "Vote or lead")

	s.receive(raftpb.MsgTimeoutNow, &raftpb.Message{})
	assume(string(s.nextContext()) == transferContext, "the vote request of a transfer")
}

func checkLog(s *raftScene) {
	var entries []*raftpb.Entry
	for index := uint64(2); index <= 4; index++ {
		entries = append(entries, &raftpb.Entry{Index: new(index), Term: new(uint64(1)), Data: make([]byte, sceneEntryBytes)})
	}
	s.receive(raftpb.MsgApp, &raftpb.Message{Index: new(uint64(1)), LogTerm: new(uint64(1)), Entries: entries})
	assume(s.lastEntry() == entryID{4, 1}, "unstable.entries")

	s.commitTo(4)
	rd := s.nextReady()
	assume(len(rd.CommittedEntries) == 3 && s.BasicStatus().GetCommit() == 4, "committed")

	s.takeBackAfter(2)
	s.Advance(rd)
	assume(s.BasicStatus().Applied == 2, "applying or stepsOnAdvance")
	rd = s.nextReady()
	assume(len(rd.CommittedEntries) == 2, "applyingEntsSize")
	s.Advance(rd)

	s.receive(raftpb.MsgSnap, &raftpb.Message{Snapshot: sceneSnapshot(9)})
	assume(s.lastEntry() == entryID{9, 1}, "unstable.snapshot")
}

// lead makes peer 1 the leader of the next term, and commits its first entry.
func (s *raftScene) lead() {
	assume(s.Campaign() == nil, "Campaign")
	s.Advance(s.nextReady())
	term := s.BasicStatus().GetTerm()
	s.receive(raftpb.MsgVoteResp, &raftpb.Message{Term: new(term)})
	s.Advance(s.nextReady())
	last, _ := s.storage.LastIndex()
	s.receive(raftpb.MsgAppResp, &raftpb.Message{Term: new(term), Index: new(last)})
}

func checkProgress(s *raftScene) {
	s.lead()
	progress, _ := s.progress(2)
	assume(progress.Match == 2 && progress.State == tracker.StateReplicate && len(s.voters()[0]) == 2, "trk")
	s.forgetAcknowledgements(2, 3)
	progress = s.Status().Progress[2]
	assume(progress.Match == 0 && progress.Next == 3 && progress.State == tracker.StateProbe, "trk")
}

// checkReadContexts tests the counter that readQueue.lastContext mirrors.
func checkReadContexts(s *raftScene) {
	wantContext := func(want uint64) {
		s.ReadIndex([]byte("any"))
		context, _ := readContext(&raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), Context: s.nextContext()}, raftpb.MsgHeartbeat)
		assume(context == want, "the heartbeat of a read")
	}
	change := func(kind raftpb.ConfChangeType) {
		s.ApplyConfChange(&raftpb.ConfChange{Type: kind.Enum(), NodeId: new(uint64(2))})
	}
	s.lead()
	wantContext(1)

	// The read of a sole voter is not counted.
	change(raftpb.ConfChangeRemoveNode)
	s.ReadIndex([]byte("any"))
	change(raftpb.ConfChangeAddNode)
	wantContext(2)

	// Each leadership counts from the beginning.
	s.receive(raftpb.MsgHeartbeat, &raftpb.Message{Term: new(uint64(2))})
	s.lead()
	wantContext(1)
}
