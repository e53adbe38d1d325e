package sim_test

import (
	"fmt"
	"testing"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
	"raftplay/internal/generate"
)

// After a random run with splits, membership changes and crashes, each store in turn is the only one left.
func TestEveryStoreOfARandomRunCanContinueAlone(t *testing.T) {
	regions, unapplied := 0, 0
	for seed := uint64(1); seed <= 12; seed++ {
		w, err := sim.Play(generate.Regions.Run(seed))
		if err != nil {
			t.Fatal(err)
		}
		for id := uint64(1); id <= uint64(w.Stores()); id++ {
			t.Run(fmt.Sprintf("seed %d S%d", seed, id), func(t *testing.T) {
				left := w.Engine(id)
				left.Crash(0)
				if ident, err := store.Identity(left); err != nil || ident == nil {
					t.Skip("it has lost its disk")
				}
				before, pairs := openAlone(t, id, left, 1), map[uint64]string{}
				for _, region := range before.RegionIDs() {
					pairs[region] = pairsOf(t, before, region)
				}
				next := uint64(1_000_000)
				r, err := store.Recover(left, 99, func(store.IDKind) uint64 { next++; return next })
				if err != nil {
					t.Fatal(err)
				}
				if err := left.Write(r.Batch); err != nil {
					t.Fatal(err)
				}
				s := openAlone(t, id, left, 2)
				work := func() {
					for ready, ok := s.Ready(); ok; ready, ok = s.Ready() {
						if err := left.Write(ready.Batch); err != nil {
							t.Fatal(err)
						}
						s.Advance()
					}
				}
				for range 100 {
					s.Tick()
					work()
				}
				end := []byte{}
				for _, recovered := range r.Regions {
					regions++
					region := s.Region(recovered.Region.GetId())
					if string(region.GetStartKey()) != string(end) {
						t.Fatalf("region %d begins at %q, not at %q", region.GetId(), region.GetStartKey(), end)
					}
					end = region.GetEndKey()
					answered := false
					s.Propose(&raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{
						putRequest(string(region.GetStartKey())+"\x00", "still written")}}, func(response *raftcmdpb.RaftCommandResponse) {
						answered = response.GetHeader().GetError() == nil
					})
					work()
					if !answered {
						t.Errorf("region %d refuses a write", region.GetId())
					}
					if recovered.Applied < recovered.LastIndex {
						unapplied++
					} else if got, want := pairsOf(t, s, region.GetId()), pairs[region.GetId()]; got != want {
						t.Errorf("region %d has %s, and had %s", region.GetId(), got, want)
					}
				}
				if len(end) != 0 {
					t.Errorf("the last region ends at %q", end)
				}
			})
		}
	}
	if regions < 100 || unapplied < 5 {
		t.Errorf("only %d regions were recovered, %d of them with entries to apply", regions, unapplied)
	}
}

func openAlone(t *testing.T, id uint64, reader engine.Reader, incarnation uint64) *store.Store {
	t.Helper()
	cfg := store.DefaultConfig()
	cfg.StoreID, cfg.Engine, cfg.Incarnation, cfg.LeaseReads = id, reader, incarnation, false
	cfg.Now = func() int64 { return 0 }
	s, err := store.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func pairsOf(t *testing.T, s *store.Store, regionID uint64) string {
	t.Helper()
	text := ""
	if err := s.VisitPairs(regionID, func(key, value []byte, revision uint64) bool {
		if string(value) != "still written" {
			text += fmt.Sprintf("%q=%q@%d ", key, value, revision)
		}
		return true
	}); err != nil {
		t.Fatal(err)
	}
	return text
}

func TestASurvivorInASimulatedClusterServesAgainAndGrowsToThreeStores(t *testing.T) {
	var seen recording
	cfg := sim.DefaultConfig()
	cfg.Stores = 3
	w, err := sim.New(cfg, &seen)
	if err != nil {
		t.Fatal(err)
	}
	leader := elect(t, w)
	mustSucceed(t, w, &seen, put(0, "city", "Kyoto"))
	w.RunUntil(w.Now() + 2_000_000)
	for id := uint64(1); id <= 3; id++ {
		act(t, w, crash(id))
	}
	survivor := 1 + leader%3 // a follower
	r, err := store.Recover(w.Engine(survivor), 99, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Engine(survivor).Write(r.Batch); err != nil {
		t.Fatal(err)
	}
	act(t, w, restart(survivor))
	if elect(t, w) != survivor {
		t.Fatalf("S%d leads, not S%d", w.Leader(), survivor)
	}
	got := mustSucceed(t, w, &seen, propose(0, &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("city")}}}))
	if value := got.GetResponses()[0].GetGet().GetValue(); string(value) != "Kyoto" {
		t.Errorf("the survivor has %q", value)
	}
	for id := uint64(4); id <= 5; id++ {
		act(t, w, addStore())
		mustSucceed(t, w, &seen, changeOf(sim.FirstRegionID, addVoter(id)))
		w.RunUntil(w.Now() + 5_000_000)
	}
	act(t, w, crash(survivor))
	w.RunUntil(w.Now() + 5_000_000)
	if w.Leader() < 4 {
		t.Fatalf("S%d leads", w.Leader())
	}
	mustSucceed(t, w, &seen, put(0, "city", "Osaka"))
	got = mustSucceed(t, w, &seen, propose(0, &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("city")}}}))
	if value := got.GetResponses()[0].GetGet().GetValue(); string(value) != "Osaka" {
		t.Errorf("the new stores have %q", value)
	}
}
