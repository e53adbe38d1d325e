package sim_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"raftplay/core/sim"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestGetTellsAnEmptyValueFromAMissingKeyInEveryRegion(t *testing.T) {
	w := newWorld(t)
	succeed(t, w.Put("a", ""), w.Put("b", "1"), w.Split("m"), w.Put([]byte("z"), []byte("2")), w.Delete("b"))
	if regions := w.Store(w.Leader()).RegionIDs(); len(regions) != 2 {
		t.Errorf("the regions are %v", regions)
	}
	values := map[string]string{"a": "", "z": "2"}
	for _, key := range []string{"a", "b", "z"} {
		want, exists := values[key]
		if got, found, err := w.Get(key); got != want || found != exists || err != nil {
			t.Errorf("get %s returns %q, %v, %v", key, got, found, err)
		}
	}
}

func TestAFailedPutSaysWhetherItMayApply(t *testing.T) {
	w := newWorld(t)
	leader := elect(t, w)
	succeed(t, w.Pause(1), w.Pause(2), w.Pause(3), w.Pause(4), w.Pause(5), w.Resume(leader))
	if e, ok := errors.AsType[*sim.CommandError](w.Put("a", "1")); !ok || !e.MayApply {
		t.Errorf("a put to a leader without a majority returns %#v", e)
	}
	if e, ok := errors.AsType[*sim.CommandError](w.Put("b", "1")); !ok || e.MayApply {
		t.Errorf("a put without a leader returns %#v", e)
	}
	succeed(t, w.Heal(), w.Put("c", "1"))
}

func TestPartitionCutsOffOnlyTheGivenStores(t *testing.T) {
	w := newWorld(t)
	succeed(t, w.Put("a", "1"), w.Partition(1, 2, 3))
	w.RunFor(10 * time.Second)
	if w.Leader() == 0 || w.Leader() > 3 {
		t.Errorf("S%d leads", w.Leader())
	}
	succeed(t, w.Partition(1, 2), w.Crash(3), w.Restart(3))
	w.RunFor(10 * time.Second)
	if w.Leader() < 3 {
		t.Errorf("S%d leads", w.Leader())
	}
}

func TestAnAddedStoreCanLeadAndARemovedOneIsNoMember(t *testing.T) {
	w := newWorld(t)
	succeed(t, w.Add(6), w.Transfer(6), w.Remove(1))
	if w.Leader() != 6 {
		t.Fatalf("S%d leads", w.Leader())
	}
	if peers := w.Store(6).Region(sim.FirstRegionID).GetPeers(); len(peers) != 5 || peers[0].GetStoreId() != 2 {
		t.Errorf("the members are %v", peers)
	}
	if err := w.Add(8); err == nil || !strings.Contains(err.Error(), "there is no S8") {
		t.Errorf("adding S8 returns %v", err)
	}
}
