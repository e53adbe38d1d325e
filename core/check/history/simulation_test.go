package history_test

import (
	"testing"

	"raftplay/core/check/history"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
)

// faultyRun is a run with crashes, a lossy network and workloads of every kind.
func faultyRun(seed uint64, regions bool) *sessionpb.Run {
	run := generate.Busy.Run(seed)
	if regions {
		run = generate.Regions.Run(seed)
	}
	run.Config.Network.LossPpm = 150_000
	for _, a := range run.Actions {
		if n := a.GetSetNetwork().GetNetwork(); n != nil {
			n.LossPpm = 150_000
		}
	}
	for kind := sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS; kind <= sessionpb.WorkloadKind_WORKLOAD_KIND_BANK; kind++ {
		run.Config.Workloads = append(run.Config.Workloads, &sessionpb.Workload{
			Kind: kind, Clients: 3, Objects: 2, ThinkMicros: 150_000, TimeoutMicros: 60_000, AttemptsMax: 3, MisroutePpm: 100_000,
			ReadModes: []raftcmdpb.ReadMode{raftcmdpb.ReadMode_READ_MODE_UNSPECIFIED, raftcmdpb.ReadMode_READ_MODE_LOG,
				raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LEASE},
		})
	}
	return run
}

func TestHistoryIsLinearizableDespiteCrashesAndLoss(t *testing.T) {
	skip.Long(t)
	checked, unknown := 0, 0
	seeds := uint64(20)
	if testing.Short() {
		seeds = 1
	}
	for seed := uint64(1); seed <= seeds; seed++ {
		recorder := history.NewCollector()
		w, err := sim.Play(faultyRun(seed, seed%4 == 0), recorder)
		if err != nil {
			t.Fatal(err)
		}
		taken := recorder.History(w.Now())
		v := history.Check(taken)
		if v.Kind != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE {
			t.Errorf("seed %d: %v: %s", seed, v.Kind, v.Message)
		}
		checked += int(v.Checked)
		for _, op := range taken.Operations {
			if op.Response.GetHeader().GetError().GetTimeout() != nil {
				unknown++
			}
		}
	}
	if checked < 500*int(seeds) || unknown < 25*int(seeds) {
		t.Errorf("%d operations checked and %d attempts without a response: too few to mean anything", checked, unknown)
	}
}
