package generate_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestSwarmRunIsValidRepeatableAndTolerable(t *testing.T) {
	for seed := uint64(1); seed <= 200; seed++ {
		for _, unsafe := range []bool{false, true} {
			run := generate.Faults.Unsafe(unsafe).Run(seed)
			if err := sim.ValidateRun(run); err != nil {
				t.Fatalf("seed %d: %v", seed, err)
			}
			if !proto.Equal(run, generate.Faults.Unsafe(unsafe).Run(seed)) {
				t.Fatalf("seed %d gives two different runs", seed)
			}
			for _, a := range run.Actions {
				if reasons := sim.ViolatedAssumptions(run.Config, a); len(reasons) > 0 && !unsafe {
					t.Fatalf("seed %d violates an assumption of Raft: %s", seed, reasons)
				}
			}
		}
	}
}
