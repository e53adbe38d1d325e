package swarm

import (
	"context"
	"runtime"
	"slices"
	"sync"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Options selects the runs of a swarm.
type Options struct {
	Seeds, Start uint64
	// Workers is the number of parallel runs; 0 means one per core, which is also the most.
	Workers int
	// Unsafe adds faults that Raft does not promise to survive.
	Unsafe bool
	// Live turns on all optimizations of live stores. Otherwise the seed chooses them.
	Live bool
	// Balance adds balances to the faults. A seed then stands for another run.
	Balance bool
	// Short makes every run a short one (shortrun.Generate), and Long none. By default, most are short. With Unsafe or Balance,
	// there are only long ones.
	Short, Long bool
	// Paper makes the stores follow the Raft paper where etcd's raft differs from it; see sim.FollowThePaper.
	Paper bool
	// Bugs are planted in every store. They may be changed rules.
	Bugs []sessionpb.Bug
}

// Summary is the result of many runs.
type Summary struct {
	Passed, Failed, Undecided int
	// The medians over all runs.
	Acknowledged, Faults, LeaderChanges int
	Coverage                            Coverage
	Micros                              int64
	Events                              uint64

	acknowledged, faults, leaderChanges []int
}

// Run runs the seeds, as many at a time as there are workers, and reports each result in the order of the seeds. report
// returns false to stop early. Run returns ctx's error if that stopped it.
func Run(ctx context.Context, o Options, report func(*Result) (more bool)) (*Summary, error) {
	workers := runtime.GOMAXPROCS(0)
	if o.Workers > 0 {
		workers = min(workers, o.Workers) // More would only need more memory.
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	results, working := startWorkers(ctx, o, workers)
	defer working.Wait()
	defer stop()

	s := &Summary{Coverage: Coverage{}}
	ahead := map[uint64]*Result{}
	for next := o.Start; next-o.Start < o.Seeds; {
		select {
		case <-ctx.Done():
			return s, ctx.Err()
		case r := <-results:
			ahead[r.Seed] = r
		}
		for r := ahead[next]; r != nil && next-o.Start < o.Seeds; r = ahead[next] {
			delete(ahead, next)
			next++
			s.add(r)
			if !report(r) {
				s.setMedians()
				return s, nil
			}
			if err := ctx.Err(); err != nil {
				return s, err
			}
		}
	}
	s.setMedians()
	return s, nil
}

// startWorkers starts the workers, which run the seeds in order. A worker that is far ahead of the slowest one waits,
// because results are not buffered.
func startWorkers(ctx context.Context, o Options, workers int) (<-chan *Result, *sync.WaitGroup) {
	seeds, results := make(chan uint64), make(chan *Result)
	working := &sync.WaitGroup{}
	working.Go(func() {
		defer close(seeds)
		for i := range o.Seeds {
			select {
			case <-ctx.Done():
				return
			case seeds <- o.Start + i:
			}
		}
	})
	for range workers {
		working.Go(func() {
			for seed := range seeds {
				select {
				case <-ctx.Done():
					return
				case results <- o.runSeed(ctx, seed):
				}
			}
		})
	}
	return results, working
}

func (o *Options) runSeed(ctx context.Context, seed uint64) *Result {
	if o.isShort(seed) {
		return runShort(ctx, o.shortConfig(seed))
	}
	return RunOne(ctx, o.Plan(seed))
}

func (s *Summary) add(r *Result) {
	if len(r.Failures) == 0 {
		s.Passed++
	} else {
		s.Failed++
	}
	if r.Undecided {
		s.Undecided++
	}
	s.Micros += r.Micros
	s.Events += r.Events
	s.Coverage.add(r.Coverage)
	s.acknowledged = append(s.acknowledged, r.Acknowledged)
	s.faults = append(s.faults, r.Faults)
	s.leaderChanges = append(s.leaderChanges, r.LeaderChanges)
}

func (s *Summary) setMedians() {
	s.Acknowledged, s.Faults, s.LeaderChanges = median(s.acknowledged), median(s.faults), median(s.leaderChanges)
}

func median(values []int) int {
	if len(values) == 0 {
		return 0
	}
	slices.Sort(values)
	return values[len(values)/2]
}
