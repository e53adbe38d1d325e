package tester

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/testing/skip"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	runs      = flag.Uint64("runs", 10, "the number of tests of each mistake, and of correct variants")
)

func nodeNames(count int) (names []string) {
	for i := range count {
		names = append(names, fmt.Sprint("n", i))
	}
	return names
}

func defaultTest(seed uint64) Config {
	return Config{Nodes: nodeNames(5), Seed: seed, Faults: DefaultFaults}
}

func dialectOf(seed uint64) testraft.Dialect {
	return testraft.Dialects[int(seed)%len(testraft.Dialects)]
}

func runVirtual(t *testing.T, config Config, options testraft.Options, dialect testraft.Dialect) *Result {
	t.Helper()
	c := testraft.NewCluster(len(config.Nodes), config.Seed, options, dialect)
	test := New(config, c)
	if err := c.Run(test); err != nil {
		t.Fatalf("seed %d, %v", config.Seed, err)
	}
	return test.Finish()
}

func replay(t *testing.T, seed uint64) string {
	return fmt.Sprintf("replay: go test ./internal/ownraft/tester -v -run %s -seed %d -runs 1", t.Name(), seed)
}

func TestTheDefaultTestNamesEachMistakeNineTimesOfTen(t *testing.T) {
	skip.Long(t)
	for _, mistake := range testraft.Mistakes {
		t.Run(string(mistake), func(t *testing.T) {
			t.Parallel()
			named := uint64(0)
			for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
				config, dialect := defaultTest(seed), dialectOf(seed)
				if mistake == testraft.PersistsNothing {
					config.Faults = Kill
				}
				dialect.SilentHeartbeats = dialect.SilentHeartbeats && !mistake.NeedsHeartbeatReplies()
				if v := runVirtual(t, config, testraft.Options{Mistake: mistake}, dialect).Violation; v == nil {
					t.Logf("%s: nothing was found; %s", dialect.Name, replay(t, seed))
				} else if !slices.Contains(mistake.Breaks(), v.Rule.Name) {
					t.Logf("%s: %s; %s", dialect.Name, v.What, replay(t, seed))
				} else {
					named++
				}
			}
			if t.Logf("named in %d of %d tests", named, *runs); named*10 < *runs*9 {
				t.Fail()
			}
		})
	}
}

func TestCorrectVariantsPassInEveryDialect(t *testing.T) {
	t.Parallel()
	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		config, options := defaultTest(seed), testraft.Variant(seed)
		config.Nodes = nodeNames([]int{5, 3, 5, 4, 3, 2, 7}[seed%7])
		options.ElectionTimeout = []time.Duration{75, 150, 300, 600, 2000}[seed%5] * time.Millisecond
		if seed%11 < 4 {
			config.Faults |= Kill | Pause
		}
		r := runVirtual(t, config, options, dialectOf(seed))
		if v := r.Violation; v != nil {
			t.Errorf("%s %v\n%s, %+v\n%s", v.What, v.Evidence, dialectOf(seed).Name, options, replay(t, seed))
		} else if len(r.Coverage.Unchecked) > 0 && len(config.Nodes) > 2 {
			t.Errorf("%s: unchecked: %v\n%s", dialectOf(seed).Name, r.Coverage.Unchecked, replay(t, seed))
		}
	}
}
