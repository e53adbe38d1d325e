package givenlogs_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/core/random"
	"raftplay/internal/testing/skip"
)

var (
	larger = flag.Bool("larger", false, "compare with the naive search on larger states, which takes minutes")
	seeds  = flag.Uint64("seeds", 1000, "number of random states")
)

// checkEvidence replays the history and the futures of an analysis.
func checkEvidence(t *testing.T, servers []givenlogs.Server, a givenlogs.Analysis) {
	t.Helper()
	if a.Possibility == givenlogs.Possible {
		end := replay(t, servers, make([]givenlogs.Log, len(servers)), a.History)
		if !slices.EqualFunc(servers, end, func(s givenlogs.Server, log givenlogs.Log) bool { return s.Unknown || slices.Equal(s.Log, log) }) {
			t.Fatalf("%s: the history ends with %v", show(servers), end)
		}
	}
	checkTerms(t, a)
	// A reason that is only about terms has no entry to mark.
	hasTerms := slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return s.Leads || s.HasTerm() })
	if a.Possibility == givenlogs.Impossible && (len(a.Reason) == 0 || len(a.Marked) < 2 && !hasTerms) {
		t.Fatalf("%s: no reason or no marks: %+v", show(servers), a)
	}
	for _, cell := range a.Marked {
		if cell.Index < 1 || cell.Index > len(servers[cell.Server].Log) {
			t.Fatalf("%s: %v is marked, but is no entry", show(servers), cell)
		}
	}
	committed := make([]givenlogs.Log, len(a.Futures))
	for i, future := range a.Futures {
		committed[i] = checkFuture(t, servers, future)
	}
	for _, e := range a.Entries {
		for _, log := range committed {
			if has := log.Has(e.Index, e.Term); e.Fate == givenlogs.Safe && !has || e.Fate == givenlogs.Doomed && has {
				t.Fatalf("%s: %+v, but %v can be committed", show(servers), e, log)
			}
		}
		if e.Fate == givenlogs.Open && (!committed[e.CommittedIn].Has(e.Index, e.Term) || committed[e.LostIn].Has(e.Index, e.Term)) {
			t.Fatalf("%s: the futures of %+v show something else", show(servers), e)
		}
	}
}

// checkFuture returns the log that is committed at the end of a future.
func checkFuture(t *testing.T, servers []givenlogs.Server, future givenlogs.Future) givenlogs.Log {
	t.Helper()
	var given []givenlogs.Log
	for _, s := range servers {
		given = append(given, s.Log)
	}
	end := replay(t, servers, given, future.Steps)
	for _, step := range future.Steps {
		involved := append([]int{step.Leader}, step.Voters...)
		for _, send := range step.Sent {
			involved = append(involved, send.To)
		}
		if slices.ContainsFunc(involved, func(i int) bool { return servers[i].Down && !slices.Contains(future.Returning, i) }) {
			t.Fatalf("%s: a server that is down takes part in %+v", show(servers), step)
		}
	}
	last := future.Steps[len(future.Steps)-1]
	own := end[last.Leader]
	copies := len(slices.DeleteFunc(slices.Clone(end), func(log givenlogs.Log) bool { return !slices.Equal(log, own) }))
	if own.LastTerm() != last.Term || 2*copies <= len(servers) {
		t.Fatalf("%s: the future commits nothing: %+v", show(servers), last)
	}
	return own
}

func TestANaiveSearchFindsTheSameLogsPossible(t *testing.T) {
	// The numbers of possible sets are those of an independent search, where it was made.
	spaces := map[space]int{{1, 3, 3}: 0, {2, 3, 3}: 0, {3, 3, 4}: 1983, {4, 2, 4}: 0, {5, 2, 4}: 3558}
	if testing.Short() {
		spaces = map[space]int{{3, 2, 3}: 0}
	}
	if *larger {
		spaces = map[space]int{{3, 4, 6}: 0, {4, 3, 5}: 0, {5, 2, 6}: 0, {5, 3, 5}: 0}
	}
	for s, want := range spaces {
		t.Run(fmt.Sprint(s), func(t *testing.T) {
			t.Parallel()
			reachable, possible := s.reachable(), 0
			s.clusters(func(c cluster) {
				servers := serversOf(c[:s.servers])
				a := givenlogs.Analyze(servers)
				checkEvidence(t, servers, a)
				if a.Possibility == givenlogs.Undecided || (a.Possibility == givenlogs.Possible) != reachable[c] {
					t.Errorf("%s: %v, but the naive search says %t", show(servers), a.Possibility, reachable[c])
				}
				if reachable[c] {
					possible++
				}
			})
			if possible == 0 || want != 0 && possible != want {
				t.Errorf("%d sets are possible, want %d", possible, want)
			}
		})
	}
}

func TestANaiveSearchFindsTheSameFates(t *testing.T) {
	skip.Long(t)
	spaces := []space{{2, 2, 3}, {3, 3, 4}, {4, 2, 3}, {5, 2, 3}}
	if testing.Short() {
		spaces = []space{{3, 2, 3}}
	}
	if *larger {
		spaces = []space{{4, 3, 4}, {5, 2, 4}}
	}
	for _, s := range spaces {
		t.Run(fmt.Sprint(s), func(t *testing.T) {
			t.Parallel()
			future := future{s, map[cluster]*futureNode{}}
			s.clusters(func(c cluster) {
				servers := serversOf(c[:s.servers])
				a := givenlogs.Analyze(servers)
				if a.Possibility != givenlogs.Possible {
					return
				}
				leaders := future.leaders(c)
				for _, e := range a.Entries {
					if want := naiveFate(leaders, e); e.Fate != want {
						t.Fatalf("%s: %+v, want %s", show(servers), e, want)
					}
				}
				for i, candidate := range a.Candidates {
					if candidate.CanWin != wins(c[:s.servers], c[i]) {
						t.Fatalf("%s: %s", show(servers), candidate.Text)
					}
				}
			})
		})
	}
}

func TestLogsFromARandomHistoryAreNeverCalledImpossible(t *testing.T) {
	checkRandomPasts(t, func(draws *random.Stream) []givenlogs.Server {
		size := givenlogs.Size{Servers: int(draws.Between(3, 9)), Entries: int(draws.Between(2, 50)), Terms: int(draws.Between(2, 20))}
		return givenlogs.Random(draws, size)
	})
}

// checkRandomPasts asks about servers that have a history, with some of them down or unknown.
func checkRandomPasts(t *testing.T, draw func(*random.Stream) []givenlogs.Server) {
	t.Helper()
	undecided := 0
	for seed := range *seeds {
		draws := random.New(seed, "test")
		servers := draw(&draws)
		for i := range servers {
			servers[i].Down = draws.OneIn(6)
			if draws.OneIn(30) {
				servers[i].Log, servers[i].Unknown = nil, true
			}
		}
		a := givenlogs.Analyze(servers)
		checkEvidence(t, servers, a)
		switch a.Possibility {
		case givenlogs.Impossible:
			t.Fatalf("echo '%s' | raftplay sim analyze -\n%s", show(servers), phrase.Paragraph(a.Reason...).String())
		case givenlogs.Undecided:
			undecided++
			t.Log(show(servers))
		}
	}
	if uint64(undecided) > *seeds/100 {
		t.Errorf("%d of %d are undecided", undecided, *seeds)
	}
}
