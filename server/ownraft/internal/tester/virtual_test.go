package tester

import (
	"flag"
	"fmt"
	"slices"
	"testing"
	"time"

	"raftplay/internal/skip"
	"raftplay/server/ownraft/internal/testraft"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	runs      = flag.Uint64("runs", 10, "the number of tests of each mistake, and of correct variants")
)

// virtualCluster runs programs on virtual time.
type virtualCluster struct {
	programs []*testraft.Program
	inputs   [][]string
	stopped  []bool
}

func (c *virtualCluster) Send(node int, line string) { c.inputs[node] = append(c.inputs[node], line) }
func (c *virtualCluster) Kill(node int)              { c.inputs[node], c.stopped[node] = nil, true }
func (c *virtualCluster) Restart(node int)           { c.programs[node].Restart(); c.Resume(node) }
func (c *virtualCluster) Pause(node int)             { c.stopped[node] = true }
func (c *virtualCluster) Resume(node int)            { c.stopped[node] = false }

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
	const hop = 200 * time.Microsecond
	c := &virtualCluster{inputs: make([][]string, len(config.Nodes)), stopped: make([]bool, len(config.Nodes))}
	for range config.Nodes {
		c.programs = append(c.programs, testraft.NewProgram(config.Seed, options, dialect))
	}
	test := New(config, c)
	for now := time.Duration(0); !test.Done(); {
		next, err := test.Advance(now)
		if err != nil || now > time.Hour {
			t.Fatalf("seed %d, after %v: %v", config.Seed, now, err)
		}
		for i, p := range c.programs {
			if !c.stopped[i] {
				if next = min(next, p.Deadline()); len(c.inputs[i]) > 0 {
					next = now
				}
			}
		}
		now = max(next, now+hop)
		for i, p := range c.programs {
			if c.stopped[i] {
				continue
			}
			for _, line := range c.inputs[i] {
				p.Input(now, line)
			}
			c.inputs[i] = nil
			p.Tick(now)
			for _, line := range p.Take() {
				if line.Stderr {
					test.Log(now, i, line.Text)
				} else if err := test.Output(now, i, line.Text); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return test.Finish()
}

func replay(t *testing.T, seed uint64) string {
	return fmt.Sprintf("replay: go test ./server/ownraft/internal/tester -v -run %s -seed %d -runs 1", t.Name(), seed)
}

func TestTheDefaultTestNamesEachMistakeNineTimesOfTen(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	for _, mistake := range testraft.Mistakes {
		t.Run(string(mistake), func(t *testing.T) {
			t.Parallel()
			named := uint64(0)
			for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
				config, dialect := defaultTest(seed), dialectOf(seed)
				if mistake == testraft.PersistsNothing {
					config.Faults = Kill
				}
				// A heartbeat that is not answered leaves no message to judge.
				dialect.SilentHeartbeats = dialect.SilentHeartbeats && mistake != testraft.UncheckedHeartbeats && mistake != testraft.IgnoresHeartbeats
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
	skip.UnderRace(t)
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
