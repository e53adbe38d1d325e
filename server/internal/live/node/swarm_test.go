package node

// The swarm runs live loops on virtual time, under the checks of the simulator's swarm:
//
//	swarm_plan_test.go      what a seed draws
//	swarm_run_test.go       the phases of a run
//	swarm_clients_test.go   commands
//	swarm_faults_test.go    faults
//	swarm_checks_test.go    checks
//	swarm_machine_test.go   a store's starts and stops, with faulty_disk_test.go
//	swarm_network_test.go   messages
//
// A seed does not determine how goroutines are scheduled, so a replay may take several tries.

import (
	"flag"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"raftplay/internal/testing/skip"
)

var (
	swarmSeeds    = flag.Uint64("faults.seeds", 0, "how many seeds the swarm runs, from -faults.seed on")
	swarmFresh    = flag.Bool("faults.fresh", false, "begin the swarm with a random seed")
	swarmSavesAll = flag.Bool("faults.saveall", false, "save every failed run, not only the first")
)

const (
	// defaultSeeds is enough to meet each of expectedSituations in several runs.
	defaultSeeds = 16
	// raceSeeds is what the race detector gets through in about the same time.
	raceSeeds = 2
)

func chooseSeeds(defaultCount uint64) (first, count uint64) {
	first, count = 1, defaultCount
	if *randomFaultsSeed != 0 {
		first, count = *randomFaultsSeed, 1
	}
	if *swarmFresh {
		first = 1 + uint64(rand.Uint32())
	}
	if *swarmSeeds != 0 {
		count = *swarmSeeds
	}
	return first, count
}

// expectedSituations must occur, or the checks have proved little.
var expectedSituations = []string{
	"an acknowledged write", "a failed compare", "a repeated response", "a status",
	"READ_MODE_READ_INDEX", "READ_MODE_LEASE", "READ_MODE_LOG", "READ_MODE_STALE",
	"*raftcmdpb.AdminResponse_ChangePeers", "*raftcmdpb.AdminResponse_CompactLog",
	"*raftcmdpb.AdminResponse_Split", "*raftcmdpb.AdminResponse_TransferLeader",
	"*errorpb.Error_ServerIsBusy", "*errorpb.Error_StaleEpoch", "*errorpb.Error_StoreStopped",
	"VERDICT_KIND_LINEARIZABLE",
	"a seek or scan was compared",
	"a new leader's commit was compared with leases",
	"a term got its leader while another store still led an earlier one",
	"a store promised something that had to be synced",
	"a log was compared after a crash with what had been synced of it",
	"an entry was applied on one more store",
	"an installed snapshot was compared with its source",
}

func TestLiveLoopsPassAllChecksUnderRandomFaults(t *testing.T) {
	skip.UnderRace(t)
	runSwarm(t, defaultSeeds)
}

func TestRandomFaultsCauseNoDataRace(t *testing.T) { runSwarm(t, raceSeeds) }

func runSwarm(t *testing.T, defaultCount uint64) {
	first, count := chooseSeeds(defaultCount)
	t.Logf("%d seeds from %d on", count, first)
	times, runs := map[string]int{}, map[string]int{}
	for seed := first; seed < first+count; seed++ {
		checks := runPlan(t, drawPlan(seed))
		if len(checks.failures) > 0 {
			reportFailures(t, seed, checks)
		}
		for situation, n := range checks.seen {
			times[situation] += n
			runs[situation] += min(n, 1)
		}
	}
	if testing.Verbose() {
		for _, situation := range slices.Sorted(maps.Keys(times)) {
			t.Logf("%8d times in %4d runs: %s", times[situation], runs[situation], situation)
		}
	}
	for _, situation := range expectedSituations {
		if count >= defaultSeeds && runs[situation] == 0 {
			t.Errorf("no run has seen this: %s", situation)
		}
	}
}

func reportFailures(t *testing.T, seed uint64, checks *swarmChecks) {
	isFirst := !t.Failed()
	for _, name := range slices.Sorted(maps.Keys(checks.failures)) {
		t.Errorf("seed %d: %s: %s", seed, name, checks.failures[name])
	}
	t.Logf("replay: go test ./server/internal/live/node -run %s -faults.seed=%d -count=20 -failfast", t.Name(), seed)
	if !isFirst && !*swarmSavesAll {
		return
	}
	path, err := checks.saveEvents(seed)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the events of this run are in %s", path)
}
