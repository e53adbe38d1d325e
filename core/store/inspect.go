package store

import (
	"go.etcd.io/raft/v3"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// The methods in this file show viewers what waits inside a Store. They change nothing, and an Observer may call them.

// Awaited is what a callback waits for.
type Awaited uint8

const (
	// AwaitsEntry means that the entry with Index and Term must be applied. Index is 0 until a Ready has the entry, and Term is 0
	// until raft has the command.
	AwaitsEntry Awaited = iota + 1
	// AwaitsQuorum means that a quorum must confirm the leader, which determines the read index.
	AwaitsQuorum
	// AwaitsReadIndex means that Index must be applied.
	AwaitsReadIndex
	// AwaitsAdvance means that the Response is known.
	AwaitsAdvance
)

// WaitingCallback is a command whose callback has not been called. Read only.
type WaitingCallback struct {
	// Request may have been completed by the store. If the command named its region, the header is still the one that Propose got.
	Request     *raftcmdpb.RaftCommandRequest
	Awaits      Awaited
	Index, Term uint64
	Response    *raftcmdpb.RaftCommandResponse
}

// VisitCallbacks visits all callbacks that wait, region by region, and then those that have their response.
func (s *Store) VisitCallbacks(visit func(WaitingCallback)) {
	visitReads := func(reads []read) {
		for i := range reads {
			c := WaitingCallback{Request: reads[i].request, Awaits: AwaitsQuorum}
			if reads[i].confirmed {
				c.Awaits, c.Index = AwaitsReadIndex, reads[i].index
			}
			visit(c)
		}
	}
	for p := range s.peers.all {
		for _, w := range p.proposals.waiting {
			visit(WaitingCallback{Request: w.request, Awaits: AwaitsEntry, Index: w.index, Term: w.term})
		}
		for _, cmd := range p.confChanges.waiting() {
			visit(WaitingCallback{Request: cmd.request, Awaits: AwaitsEntry})
		}
		if w := p.reservation.split; w != nil {
			visit(WaitingCallback{Request: w.request, Awaits: AwaitsEntry})
		}
		visitReads(p.reads.pending)
		visitReads(p.reads.queued)
	}
	for _, c := range s.responses {
		visit(WaitingCallback{Request: c.request, Awaits: AwaitsAdvance, Response: c.response})
	}
}

// BuildingReady reports whether Ready is running.
func (s *Store) BuildingReady() bool { return s.loop.stage == buildingReady }

// AppliedInReady returns up to which index the outstanding Ready has applied a region's log, or 0 if it has applied nothing.
func (s *Store) AppliedInReady(regionID uint64) uint64 {
	if p := s.peers.get(regionID); p != nil && (len(p.ready.rd.CommittedEntries) > 0 || !raft.IsEmptySnap(p.ready.rd.Snapshot)) {
		return p.applied.index
	}
	return 0
}

// Hibernates reports whether a region's peer gets no ticks.
func (s *Store) Hibernates(regionID uint64) bool {
	p := s.peers.get(regionID)
	return p != nil && p.idle.isHibernating
}
