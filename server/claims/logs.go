package main

import (
	"maps"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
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
			_, _ = w.Act(sim.NewAction(&sessionpb.RestartStore{StoreId: id}))
		}
	}
	ends.askRunning(w)
}

func (ends logEnds) logs(changes store.RuleChanges) (logs []storeLog) {
	for _, id := range slices.Sorted(maps.Keys(ends)) {
		for _, regionID := range slices.Sorted(maps.Keys(ends[id])) {
			logs = append(logs, storeLog{
				Store:           id,
				Region:          regionID,
				End:             ends[id][regionID],
				Supporters:      ends.supporters(id, regionID, changes),
				PaperSupporters: ends.supporters(id, regionID, 0),
			})
		}
	}
	return logs
}

func (ends logEnds) supporters(candidateID, regionID uint64, changes store.RuleChanges) (ids []uint64) {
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

// wouldVote sends a vote request to a new store whose log ends like the voter's. So the answer comes
// from the stores' own code, and the run is not disturbed.
func wouldVote(voterLog, candidateLog entryID, changes store.RuleChanges) bool {
	const clusterID, regionID, voterID, candidateID uint64 = 1, 1, 1, 2
	region := &metapb.Region{
		Id:          regionID,
		RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1},
		Peers: []*metapb.Peer{
			{Id: voterID, StoreId: voterID, Role: metapb.PeerRole_PEER_ROLE_VOTER},
			{Id: candidateID, StoreId: candidateID, Role: metapb.PeerRole_PEER_ROLE_VOTER},
		},
	}
	term := max(voterLog.Term, candidateLog.Term)
	entryTerms := slices.Repeat([]uint64{voterLog.Term}, int(voterLog.Index))
	disk := engine.NewMemory()
	must(disk.Write(store.BootstrapWithLog(voterID, clusterID, region, term, entryTerms)))
	voter := mustGet(openStore(voterID, disk))

	rules := store.ChangedRules{Changes: changes}
	must(rules.Step(voter, store.Message{
		RegionID: regionID, ConfVer: 1, Version: 1,
		FromStore: candidateID, FromPeer: candidateID,
		ToStore: voterID, ToPeer: voterID,
		Raft: &raftpb.Message{
			Type: raftpb.MsgVote.Enum(), From: new(candidateID), To: new(voterID), Term: new(term + 1),
			Index: new(candidateLog.Index), LogTerm: new(candidateLog.Term),
		},
	}))
	status, _ := voter.PeerStatus(regionID)
	return status.Vote == candidateID
}

func openStore(id uint64, disk engine.Reader) (*store.Store, error) {
	cfg := store.DefaultConfig()
	cfg.StoreID = id
	cfg.Engine = disk
	cfg.Now = func() int64 { return 0 }
	cfg.DrawElectionTicks = func(uint64) int { return cfg.ElectionTicksMin }
	cfg.NeverRan = true // so no lease holds back its vote
	return store.Open(cfg)
}

// ruleChanges relies on the schema and the store listing the changes in the same order.
func ruleChanges(cfg *sessionpb.Config) (changes store.RuleChanges) {
	for _, bug := range cfg.Bugs {
		if sim.IsRuleChange(bug) {
			changes |= 1 << slices.Index(changedRules, bug)
		}
	}
	return changes
}
