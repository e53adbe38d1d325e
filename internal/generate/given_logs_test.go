package generate_test

import (
	"cmp"
	"flag"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	"raftplay/core/givenlogs"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

var givenSeeds = flag.Uint64("given-seeds", 150, "number of swarm runs from given logs")

const (
	// The first commit decides every fate, and a swarm run has no faults before that. So these runs get some until then.
	unsettledMicros = 3_000_000
	givenRunMicros  = 9_000_000
)

// swarmFromGivenLogs returns the beginning of a swarm run that starts with random logs, and with many short elections.
func swarmFromGivenLogs(seed uint64) *sessionpb.Run {
	run := generate.Faults.Run(seed)
	draws, cfg := random.New(seed, "given"), run.Config
	cfg.Members, cfg.Raft.LeaseReads, cfg.Workloads = 0, false, nil
	for _, s := range givenlogs.Random(&draws, givenlogs.Size{Servers: int(cfg.Stores), Entries: 8, Terms: 8}) {
		given := &sessionpb.GivenLog{Down: draws.OneIn(8)}
		for _, term := range s.Log {
			given.Terms = append(given.Terms, uint32(term))
		}
		cfg.GivenLogs = append(cfg.GivenLogs, given)
	}
	if seed%2 == 0 {
		addTermsAndLeaders(cfg, &draws)
	}
	add := func(micros int64, body proto.Message) {
		a := sim.NewAction(body)
		a.ByTime, a.AtMicros = true, micros
		run.Actions = append(run.Actions, a)
	}
	lossy := proto.CloneOf(cfg.Network)
	lossy.LossPpm = uint32(draws.Between(0, 500_000))
	add(0, &sessionpb.SetNetwork{Network: lossy})
	for micros := int64(0); micros < unsettledMicros; micros += draws.Between(0, 8*cfg.Network.LatencyMicros+20_000) {
		id := 1 + draws.Below(uint64(cfg.Stores))
		add(micros, []proto.Message{
			&sessionpb.TimeOutStore{StoreId: id}, &sessionpb.TimeOutStore{StoreId: id},
			&sessionpb.CrashStore{StoreId: id}, &sessionpb.RestartStore{StoreId: id}, &sessionpb.RestartStore{StoreId: id},
		}[draws.Below(5)])
	}
	add(unsettledMicros, &sessionpb.Heal{})
	run.Actions = slices.DeleteFunc(run.Actions, func(a *sessionpb.Action) bool { return a.AtMicros > givenRunMicros })
	slices.SortStableFunc(run.Actions, func(a, b *sessionpb.Action) int { return cmp.Compare(a.AtMicros, b.AtMicros) })
	run.NowMicros = givenRunMicros
	return run
}

// addTermsAndLeaders makes random changes, and keeps those with which the logs can still arise.
func addTermsAndLeaders(cfg *sessionpb.Config, draws *random.Stream) {
	cfg.GivenAfterIndex = uint32(draws.Below(2) * draws.Below(50))
	for range 3 * len(cfg.GivenLogs) {
		given := cfg.GivenLogs[draws.Below(uint64(len(cfg.GivenLogs)))]
		term, leads := given.Term, given.Leads
		given.Term, given.Leads = uint32(draws.Between(1, 10)), draws.OneIn(2)
		if givenlogs.Explain(sim.GivenServers(cfg)).Possibility != givenlogs.Possible {
			given.Term, given.Leads = term, leads
		}
	}
}

// appliedTerms has the term of each entry that a store has applied in the first region.
type appliedTerms map[int]uint64

func (terms appliedTerms) Event(e *sessionpb.Event) {
	if a := e.GetApplied(); a.GetRegionId() == sim.FirstRegionID {
		terms[int(a.Index)] = a.Term
	}
}

func TestRealStoresLoseNoSafeEntryAndCommitNoDoomedOne(t *testing.T) {
	seeds := *givenSeeds
	if testing.Short() {
		seeds = 20
	}
	type outcome struct {
		fate      givenlogs.Fate
		committed bool
	}
	seen := map[outcome]bool{}
	for seed := uint64(1); seed <= seeds; seed++ {
		run, applied := swarmFromGivenLogs(seed), appliedTerms{}
		checks := check.New(func(v *sessionpb.Violation) { t.Errorf("seed %d: %s", seed, v.Message) })
		if _, err := sim.Play(run, checks, applied); err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if len(applied) == 0 {
			continue
		}
		for _, e := range givenlogs.Analyze(sim.GivenServers(run.Config)).Entries {
			committed := applied[e.Index+int(run.Config.GivenAfterIndex)] == e.Term
			seen[outcome{e.Fate, committed}] = true
			if e.Fate == givenlogs.Safe && !committed || e.Fate == givenlogs.Doomed && committed {
				t.Errorf("seed %d (-given-seeds %[1]d): %+v, committed: %t", seed, e, committed)
			}
		}
	}
	if len(seen) != 4 {
		t.Errorf("the runs had only these outcomes: %v", seen)
	}
}
