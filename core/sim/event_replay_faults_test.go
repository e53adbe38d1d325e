package sim_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// replayedClock is a store's clock as ClockSet events describe it.
type replayedClock struct{ at, local, rate int64 }

// localTime returns a keyframe's LocalMicros, which is 0 for a clock that shows the true time.
func (c *replayedClock) localTime(now int64) int64 {
	if c == nil {
		return 0
	}
	if local := c.local + (now-c.at)*c.rate/1_000_000; local != now {
		return local
	}
	return 0
}

// applyFault applies the events of faults, which only simulated stores have, and reports whether the event was one.
func (f *replayedState) applyFault(e *sessionpb.Event) bool {
	s := f.cluster.Store(e.StoreId)
	switch b := e.Body.(type) {
	case *sessionpb.Event_StorePaused:
		s.Paused = true
	case *sessionpb.Event_StoreResumed:
		s.Paused = false
	case *sessionpb.Event_FaultScheduled:
		scheduled := b.FaultScheduled
		s.DiskFault, s.CrashMoment, s.CrashDurability = scheduled.DiskFault, scheduled.CrashMoment, scheduled.CrashDurability
	case *sessionpb.Event_ClockSet:
		how := b.ClockSet.Clock
		f.clocks[e.StoreId] = &replayedClock{at: e.TimeMicros, local: b.ClockSet.LocalMicros, rate: int64(how.RatePpm)}
		f.config.Clocks = slices.DeleteFunc(f.config.Clocks, func(own *sessionpb.StoreClock) bool { return own.StoreId == e.StoreId })
		if how.RatePpm != 1_000_000 || how.TickJitterMicros != 0 {
			f.config.Clocks = append(f.config.Clocks, &sessionpb.StoreClock{StoreId: e.StoreId, Clock: how})
		}
	case *sessionpb.Event_DiskCorrupted:
		p := event.Peer(s, b.DiskCorrupted.RegionId)
		for i, k := range p.Keys {
			if slices.Equal(k.Key, b.DiskCorrupted.Key) {
				p.Keys[i] = proto.Clone(k).(*sessionpb.KeyChange)
				p.Keys[i].Value = b.DiskCorrupted.Value
			}
		}
	case *sessionpb.Event_AssumptionViolated:
		f.violated = append(f.violated, b.AssumptionViolated.Reason)
	default:
		return false
	}
	return true
}

// runWithFaults adds faults of disks, processes and clocks to a busy run; unsafe adds those that Raft does not tolerate, too.
func runWithFaults(seed uint64, unsafe bool) *sessionpb.Run {
	run, draw := generate.Busy.Run(seed), rand.New(rand.NewPCG(seed, 1))
	run.Config.Disk.JitterMicros = 1_000
	run.Config.Disks = []*sessionpb.StoreDisk{{StoreId: 2, Disk: &sessionpb.Disk{WriteMicros: 5_000, FsyncMicros: 20_000}}}
	actions := run.Actions
	run.Actions = nil
	for _, a := range actions {
		run.Actions = append(run.Actions, a)
		if draw.IntN(4) == 0 {
			fault := randomFault(draw, 1+draw.Uint64N(uint64(run.Config.Stores)), unsafe)
			fault.ByTime, fault.AtMicros = true, a.AtMicros
			run.Actions = append(run.Actions, fault)
		}
	}
	return run
}

func randomFault(draw *rand.Rand, store uint64, unsafe bool) *sessionpb.Action {
	keeps := sessionpb.CrashDurability(draw.IntN(3))
	kinds := 12
	if !unsafe {
		kinds = 9
	}
	switch draw.IntN(kinds) {
	case 0:
		return crashKeeping(store, keeps)
	case 1:
		return crashBeforeSync(store, keeps)
	case 2:
		return failDisk(store, sessionpb.DiskFault(draw.IntN(4)))
	case 3:
		return pause(store)
	case 4, 5:
		return resume(store)
	case 6:
		return setClock(store, &sessionpb.Clock{RatePpm: 999_000 + draw.Uint32N(2_001), TickJitterMicros: draw.Int64N(200_000)}, 0)
	case 7:
		return restart(store)
	case 8:
		return setDisk(store, &sessionpb.Disk{WriteMicros: draw.Int64N(3_000), FsyncMicros: draw.Int64N(30_000)})
	case 9:
		return setClock(store, &sessionpb.Clock{RatePpm: 300_000 + draw.Uint32N(3_000_000)}, draw.Int64N(2_000_000)-1_000_000)
	case 10:
		return corruptDisk(store)
	}
	return restartWiped(store)
}

func TestEventsAddUpToTheKeyframeUnderFaults(t *testing.T) {
	kinds := map[string]int{}
	for seed := uint64(30); seed < 40; seed++ {
		for kind, n := range compareWithKeyframes(t, fmt.Sprintf("faults %d", seed), runWithFaults(seed, true)) {
			kinds[kind] += n
		}
	}
	for _, kind := range []string{
		"MessageHeld", "MessageRescheduled", "StorePaused", "StoreResumed", "FaultScheduled", "ClockSet", "DiskCorrupted",
		"AssumptionViolated", "StoreCrashed", "StoreStopped",
	} {
		if kinds["*sessionpb.Event_"+kind] == 0 {
			t.Errorf("no event is a %s", kind)
		}
	}
}

func TestNoViolationUnderFaultsThatRaftTolerates(t *testing.T) {
	for seed := uint64(40); seed < 60; seed++ {
		checks := check.New(func(v *sessionpb.Violation) { t.Errorf("seed %d: %v", seed, v) })
		w, err := sim.Play(runWithFaults(seed, false), checks)
		if err != nil {
			t.Fatal(err)
		}
		if left := w.Keyframe().ViolatedAssumptions; len(left) > 0 {
			t.Errorf("seed %d: violated assumptions %q", seed, left)
		}
	}
}

func TestRunWithFaultsRepeatsToTheSameHash(t *testing.T) {
	for seed := uint64(30); seed < 33; seed++ {
		sums := map[string]bool{}
		for range 2 {
			hasher := sim.NewHasher()
			w, err := sim.Play(runWithFaults(seed, true), hasher)
			if err != nil {
				t.Fatal(err)
			}
			sums[hasher.Sum(w)] = true
		}
		if len(sums) != 1 {
			t.Errorf("seed %d: one run, hashes %v", seed, sums)
		}
	}
}

func TestFaultsAreTheSameWithAndWithoutObservers(t *testing.T) {
	for seed := uint64(30); seed < 34; seed++ {
		compareWithUnobserved(t, runWithFaults(seed, true))
	}
}
