package main

import (
	"maps"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
)

type entryID struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
}

// storeLog is what the stores say about the log of one peer.
type storeLog struct {
	Store  uint64  `json:"store"`
	Region uint64  `json:"region"`
	End    entryID `json:"end"`
	// Supporters are the stores that would vote for this peer in a new term, by the rules of the run.
	Supporters []uint64 `json:"supporters"`
	// PaperSupporters would do so if no rule were changed.
	PaperSupporters []uint64 `json:"paperSupporters"`
}

// logEnds says where the logs end, by store and then by region.
type logEnds map[uint64]map[uint64]entryID

// askRunning adds the running stores that have not been asked yet.
func (ends logEnds) askRunning(w *sim.World) {
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		s := w.Store(id)
		if s == nil || ends[id] != nil {
			continue
		}
		ends[id] = map[uint64]entryID{}
		for _, regionID := range s.RegionIDs() {
			ends[id][regionID] = logEnd(s, regionID)
		}
	}
}

// askOthers restarts the stores that were down, so it needs a world that is not played any further.
func (ends logEnds) askOthers(w *sim.World) {
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		if w.Store(id) == nil {
			// A store that cannot start has no log on the page either.
			_ = w.Restart(id)
		}
	}
	ends.askRunning(w)
}

func (ends logEnds) logs(changes []sessionpb.Bug) (logs []storeLog) {
	for _, id := range slices.Sorted(maps.Keys(ends)) {
		for _, regionID := range slices.Sorted(maps.Keys(ends[id])) {
			logs = append(logs, storeLog{
				Store:           id,
				Region:          regionID,
				End:             ends[id][regionID],
				Supporters:      ends.supporters(id, regionID, changes),
				PaperSupporters: ends.supporters(id, regionID, nil),
			})
		}
	}
	return logs
}

func (ends logEnds) supporters(candidateID, regionID uint64, changes []sessionpb.Bug) (ids []uint64) {
	for _, id := range slices.Sorted(maps.Keys(ends)) {
		if id == candidateID || wouldVote(ends[id][regionID], ends[candidateID][regionID], changes) {
			ids = append(ids, id)
		}
	}
	return ids
}

func logEnd(s *store.Store, regionID uint64) entryID {
	index, term := s.LogEnd(regionID)
	return entryID{index, term}
}

// wouldVote holds an election in a small simulation whose first two logs end like the given ones.
// So the answer comes from the stores' own code, and the run is not disturbed.
func wouldVote(voterLog, candidateLog entryID, changes []sessionpb.Bug) bool {
	const voterID, candidateID = 1, 2
	cfg := sim.DefaultConfig()
	sim.FollowThePaper(cfg.Raft)
	cfg.Bugs = changes
	// Without a third store, not every pair of logs could arise.
	cfg.Stores = 3
	cfg.GivenLogs = []*sessionpb.GivenLog{shortLog(voterLog, candidateLog), shortLog(candidateLog, voterLog), {}}
	question := cfg.String()
	if answer, isKnown := knownVotes[question]; isKnown {
		return answer
	}

	w := mustGet(sim.New(cfg))
	voter := func() store.PeerStatus {
		status, _ := w.Store(voterID).PeerStatus(sim.FirstRegionID)
		return status
	}
	termBefore := voter().Term
	mustGet(w.Act(sim.NewAction(&sessionpb.TimeOutStore{StoreId: candidateID})))
	for voter().Term == termBefore {
		w.Step()
	}
	knownVotes[question] = voter().Vote != 0
	return knownVotes[question]
}

// knownVotes has the results of wouldVote, by the configuration of its simulation.
var knownVotes = map[string]bool{}

// shortLog stands for a log of any length, because given logs are limited. It keeps which of two
// logs is longer, and which has the later term.
func shortLog(own, other entryID) *sessionpb.GivenLog {
	if own.Index == 0 {
		return &sessionpb.GivenLog{}
	}
	term, length := uint32(1), 1
	if own.Term > other.Term {
		term++
	}
	if own.Index > other.Index {
		length++
	}
	return &sessionpb.GivenLog{Terms: slices.Repeat([]uint32{term}, length)}
}

func ruleChanges(cfg *sessionpb.Config) []sessionpb.Bug {
	return slices.DeleteFunc(slices.Clone(cfg.Bugs), func(bug sessionpb.Bug) bool { return !sim.IsRuleChange(bug) })
}
