package health

import (
	"slices"
	"strings"
	"testing"
	"time"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const mebibyte, gibibyte = 1 << 20, 1 << 30

func TestWhetherADiskIsFullDependsOnItsBytesNotOnItsPercentage(t *testing.T) {
	for _, c := range []struct {
		name              string
		free, total, work uint64
		nearlyFull, full  bool
	}{
		{"a large disk at 99.5 %", 20 * gibibyte, 4000 * gibibyte, 600 * mebibyte, false, false},
		{"a large disk with a gigabyte", gibibyte, 4000 * gibibyte, 600 * mebibyte, true, false},
		{"a small disk at 99.5 %", mebibyte, 200 * mebibyte, 0, true, true},
		{"a small disk that is empty", 30 * mebibyte, 32 * mebibyte, mebibyte, false, false},
		{"half a disk that a compaction needs", 100 * mebibyte, 200 * mebibyte, 100 * mebibyte, true, true},
	} {
		space := NewDiskSpace(nil, c.free, c.total, c.work)
		if space.GetNearlyFull() != c.nearlyFull || space.GetFull() != c.full || (space.GetReplicaRoomBytes() == 0) != c.nearlyFull {
			t.Errorf("%s: %v", c.name, space)
		}
	}
}

func TestADiskAtTheLimitDoesNotComeAndGo(t *testing.T) {
	const total, limit = 100 * mebibyte, 10 * mebibyte
	var space *rpcpb.DiskSpace
	for i, step := range []struct {
		free uint64
		full bool
	}{{limit, false}, {limit - 1, true}, {limit + mebibyte, true}, {limit + limit/2, false}, {limit + mebibyte, false}} {
		if space = NewDiskSpace(space, step.free, total, 0); space.GetFull() != step.full {
			t.Errorf("step %d: %v", i, space)
		}
	}
}

func TestTheFactsOfAStoreDecideWhatItGetsAndWhetherTheOthersMayStop(t *testing.T) {
	const slow = "the disk is slow: it takes 240ms on average to sync a batch; check the disk, or use a faster one"
	disk := func(free uint64) *rpcpb.DiskSpace { return NewDiskSpace(nil, free, 100*mebibyte, 0) }
	for _, c := range []struct {
		name  string
		facts *rpcpb.StoreFacts // of S3
		state State
		// counts is false if the cause also keeps S3 from counting for a majority.
		noLeaders, noReplicas string
		counts                bool
	}{
		{"no facts", nil, Healthy, "", "", true},
		{"room", &rpcpb.StoreFacts{Space: disk(50 * mebibyte)}, Healthy, "", "", true},
		{"little room", &rpcpb.StoreFacts{Space: disk(15 * mebibyte)}, Degraded, "", "the disk of S3 is nearly full", true},
		{"no room", &rpcpb.StoreFacts{Space: disk(mebibyte)}, Degraded, "the disk of S3 is full", "the disk of S3 is full", false},
		{"a slow disk", &rpcpb.StoreFacts{DiskSlow: true, Problems: []string{slow}}, Degraded, "the disk of S3 is slow", "", true},
		{"a stop", &rpcpb.StoreFacts{Stopping: true}, Healthy, "S3 is stopping", "S3 is stopping", false},
	} {
		stores := storesExcept(3)
		stores[2].Facts = c.facts
		report := Check(stores, []Region{regionOn(1, "", "", 1, 2, 3)})
		want := Verdict{NoLeaders: c.noLeaders, NoReplicas: c.noReplicas}
		if report.State != c.state || report.Stores[3] != want || (report.Stores[1].Needed == "") != c.counts || report.RefusesWrites {
			t.Errorf("%s: %+v", c.name, report)
		}
	}
}

func TestAStoreThatHasNotAnsweredInTimeNeverCounts(t *testing.T) {
	stores := storesExcept(3, 3)
	stores[2].TimedOut = true
	report := Check(stores, []Region{regionOn(1, "", "", 1, 2, 3)})
	if report.Summary != "S3 did not answer before the timeout, so its state is unknown" ||
		report.Stores[1].Needed != "region 1 needs it for a majority, because S3 did not answer before the timeout" ||
		report.Risk != "one more failure could stop some keys: keep S1 and S2 running" {
		t.Errorf("%+v", report)
	}
}

// storesWithCuts returns three stores that have run for long, and reach each other except over some links.
func storesWithCuts(cuts []link) []Store {
	stores := storesExcept(3)
	for i := range stores {
		facts := &rpcpb.StoreFacts{UptimeMicros: time.Hour.Microseconds()}
		for _, other := range stores {
			if slices.Contains(cuts, link{stores[i].ID, other.ID}) {
				facts.UnreachedStores = append(facts.UnreachedStores, other.ID)
			} else if other.ID != stores[i].ID {
				facts.ReachedStores = append(facts.ReachedStores, other.ID)
			}
		}
		stores[i].Facts = facts
	}
	return stores
}

func TestEachCutTakesOneSentenceWithTheReplicaThatItCosts(t *testing.T) {
	whole := regionOn(1, "", "", 1, 2, 3)
	for _, c := range []struct {
		cuts   []link
		region Region
		want   []string // up to the advice
	}{
		{[]link{{2, 3}}, whole, []string{"S2 cannot reach S3"}},
		{[]link{{2, 3}, {3, 2}}, whole, []string{"S2 and S3 cannot reach each other"}},
		{[]link{{2, 3}}, whole.down(2), []string{"S2 cannot reach S3, so region 1 lacks a replica"}},
		{[]link{{3, 2}}, whole.down(2), []string{"S3 cannot reach S2, so region 1 lacks a replica"}},
		{[]link{{2, 3}, {3, 2}}, whole.down(3), []string{"S2 and S3 cannot reach each other, so region 1 lacks a replica"}},
		{[]link{{2, 3}, {3, 1}}, whole.down(2), []string{"S2 cannot reach S3, so region 1 lacks a replica", "S3 cannot reach S1"}},
		// No single link is the cause if the store has none left.
		{[]link{{2, 3}, {2, 1}}, whole.down(2), []string{
			"S2 runs, but not all other stores hear from it, so region 1 lacks a replica", "S2 cannot reach S1", "S2 cannot reach S3"}},
	} {
		var got []string
		for _, problem := range Check(storesWithCuts(c.cuts), []Region{c.region}).Problems {
			finding, _, _ := strings.Cut(problem.Text, ";")
			got = append(got, finding)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("with the cuts %v: %q, want %q", c.cuts, got, c.want)
		}
	}
}

func TestAStoreDoesNotCallAnotherOneSilentThatIsOnlyBehind(t *testing.T) {
	report := CheckTroubled([]Region{regionOn(1, "", "", 1, 2, 3).receiving(3)}, 1)
	if len(report.Problems) != 1 || report.Summary != "region 1 lacks a replica until S3 has received the data" {
		t.Errorf("%+v", report.Problems)
	}
}
