package main

import (
	"fmt"
	"io"
	"log"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
)

// decisions is what the stores' rafts have decided. None of it comes from events, which the page reads.
type decisions struct {
	// RaftLines are those since the last instant. The others cover the whole run.
	RaftLines []raftLine       `json:"raftLines"`
	Ballots   []ballot         `json:"ballots"`
	Commits   []committedEntry `json:"commits"`
}

// place says which peer has decided something, and when.
type place struct {
	Step   uint64 `json:"step"`
	Store  uint64 `json:"store"`
	Region uint64 `json:"region"`
}

// raftLine is a line that raft has logged. It says what raft has decided, and with which values, without any event in between.
type raftLine struct {
	place
	Text string `json:"text"`
}

// raftObserver collects the decisions of a run.
type raftObserver struct {
	decisions
	world *sim.World
	// keepsLines is set shortly before the viewer joins.
	keepsLines bool
	candidates map[campaign]candidate
	// latest has the logger of each peer's latest start, by region and peer.
	latest map[[2]uint64]*peerLogger
}

func newRaftObserver() *raftObserver {
	return &raftObserver{candidates: map[campaign]candidate{}, latest: map[[2]uint64]*peerLogger{}}
}

func (*raftObserver) Event(*sessionpb.Event) {}

func (r *raftObserver) LogRaft(storeID, regionID, peerID uint64) store.RaftLogger {
	peer := [2]uint64{regionID, peerID}
	r.latest[peer] = &peerLogger{
		Logger:        &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
		all:           r,
		storeID:       storeID,
		regionID:      regionID,
		peerID:        peerID,
		votes:         map[uint64][]uint64{},
		beforeRestart: r.latest[peer],
	}
	return r.latest[peer]
}

// take returns the decisions so far, and forgets the lines.
func (r *raftObserver) take() decisions {
	taken := r.decisions
	r.RaftLines = nil
	return taken
}

// peerLogger follows one peer's raft until its store stops. Raft logs all of its decisions with Debugf, Infof and Warningf.
type peerLogger struct {
	raft.Logger
	all                       *raftObserver
	storeID, regionID, peerID uint64

	received *raftpb.Message
	commit   uint64
	// votes has the stores that this peer has voted for, by term.
	votes map[uint64][]uint64
	// clearedTerm is the latest term in which a changed rule has cleared its vote.
	clearedTerm uint64
	// beforeRestart is set until raft has started.
	beforeRestart *peerLogger
}

func (l *peerLogger) Debugf(format string, v ...any)   { l.add(format, v) }
func (l *peerLogger) Infof(format string, v ...any)    { l.add(format, v) }
func (l *peerLogger) Warningf(format string, v ...any) { l.add(format, v) }
func (l *peerLogger) Receiving(m *raftpb.Message)      { l.received = m }

func (l *peerLogger) Stepped(node *raft.RawNode) {
	status := node.BasicStatus()
	l.followVote(status.GetTerm(), status.GetVote() != raft.None)
	l.noteCommits(status)
}

func (l *peerLogger) add(format string, values []any) {
	l.noteBallot(format, values)
	if l.all.keepsLines {
		l.all.RaftLines = append(l.all.RaftLines, raftLine{l.place(), fmt.Sprintf(format, values...)})
	}
}

func (l *peerLogger) place() place {
	return place{Step: l.all.world.Steps(), Store: l.storeID, Region: l.regionID}
}
