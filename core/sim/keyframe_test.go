package sim_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestDurableStatesAreThoseFromWhichStoresRestartAfterACrash(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		player, err := sim.NewPlayer(generate.Regions.Run(seed))
		if err != nil {
			t.Fatal(err)
		}
		w := player.World
		for moves := 0; moves < 2_000 || !hasUnsyncedEntries(w); moves++ {
			if more, err := player.Next(); err != nil || !more {
				t.Fatalf("seed %d: no store has anything to lose, error %v", seed, err)
			}
		}
		durable := w.DurableStates()
		for id := uint64(1); id <= uint64(w.Stores()); id++ {
			if w.Store(id) == nil {
				continue
			}
			if _, err := w.Act(sim.NewAction(&sessionpb.CrashStore{StoreId: id})); err != nil {
				t.Fatal(err)
			}
		}
		for i, crashed := range w.Keyframe().Stores {
			got, want := &sessionpb.StoreState{Peers: durable[i].Peers}, &sessionpb.StoreState{Peers: crashed.Peers}
			if !proto.Equal(got, want) {
				t.Errorf("seed %d: S%d restarts from\n%v\nnot from\n%v", seed, crashed.Id, want, got)
			}
		}
	}
}

func hasUnsyncedEntries(w *sim.World) bool {
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		s := w.Store(id)
		if s == nil {
			continue
		}
		for _, regionID := range s.RegionIDs() {
			if peer, _ := s.PeerStatus(regionID); peer.SyncedIndex < peer.LastIndex {
				return true
			}
		}
	}
	return false
}
