package givenlogs_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/core/random"
	"raftplay/internal/testing/skip"
)

// The naive search of naive_test.go, for servers that also have a term and a role.

// member has the term in which it last voted, received or led. It can be in any later one, by timing out.
type member struct {
	log   string
	term  byte
	leads bool
}

// group has its members in sorted order.
type group [5]member

func sortedGroup(g group, n int) group {
	slices.SortFunc(g[:n], func(a, b member) int {
		return cmp.Or(cmp.Compare(a.log, b.log), cmp.Compare(a.term, b.term), compareBools(a.leads, b.leads))
	})
	return g
}

func compareBools(a, b bool) int {
	number := map[bool]int{true: 1}
	return number[a] - number[b]
}

// lead calls visit with every group that a leader's appends and messages can lead to, and with the number
// of followers that have taken part and would have voted for it.
func lead(g group, n, leader int, term byte, appendsMax int, visit func(after group, votes int)) {
	for appends := range appendsMax + 1 {
		own := g[leader].log + strings.Repeat(string(rune(term)), appends)
		var send func(next group, follower, votes int)
		send = func(next group, follower, votes int) {
			if follower == n {
				next[leader] = member{own, term, true}
				visit(next, votes)
				return
			}
			send(next, follower+1, votes)
			if follower == leader || g[follower].term > term {
				return
			}
			if grants(g[follower].log, g[leader].log) {
				votes++
			}
			for upTo := range len(own) + 1 {
				if log := receive(g[follower].log, own[:upTo]); upTo == 0 || log != g[follower].log {
					next[follower] = member{log, term, false}
					send(next, follower+1, votes)
				}
			}
		}
		send(g, 0, 0)
	}
}

// reachableGroups returns all groups that can arise within the terms of the space.
func (s space) reachableGroups() []group {
	all := map[group]bool{{}: true}
	for term := 1; term <= s.terms; term++ {
		for _, g := range slices.Collect(maps.Keys(all)) {
			for leader, m := range g[:s.servers] {
				lead(g, s.servers, leader, byte(term), s.entries-len(m.log), func(after group, votes int) {
					if 2*(votes+1) > s.servers {
						all[sortedGroup(after, s.servers)] = true
					}
				})
			}
		}
	}
	return slices.Collect(maps.Keys(all))
}

// matches calls visit with each order of a group's members in which they are what a question says.
func matches(g group, question []givenlogs.Server, latest uint64, at int, visit func(group)) {
	if at == len(question) {
		visit(g)
		return
	}
	s := question[at]
	for other := at; other < len(question); other++ {
		m := g[other]
		hasLog := s.Unknown || slices.Equal(serversOf([]string{m.log})[0].Log, s.Log)
		hasRole := !s.Leads || m.leads && uint64(m.term) == s.Term
		hasTerm := uint64(m.term) <= cmp.Or(s.Term, latest) && (m.term == 0 || !s.InTermZero)
		if hasLog && hasRole && hasTerm {
			next := g
			next[at], next[other] = g[other], g[at]
			matches(next, question, latest, at+1, visit)
		}
	}
}

// questionsAbout calls visit with every way to give the servers terms and roles, if it names a leader or all terms.
// Without either, a history may need more terms than the space has.
func (s space) questionsAbout(servers []givenlogs.Server, at int, visit func(latest uint64)) {
	if at == len(servers) {
		hasLeader := slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return s.Leads })
		lacksTerm := slices.ContainsFunc(servers, func(s givenlogs.Server) bool { return s.Term == 0 && !s.InTermZero })
		latest := uint64(0)
		for _, server := range servers {
			latest = max(latest, server.Term, server.Log.LastTerm())
		}
		if hasLeader || !lacksTerm {
			visit(latest)
		}
		return
	}
	for term := range uint64(s.terms) + 1 {
		for _, leads := range []bool{false, true} {
			if leads && term == 0 || term > 0 && term < servers[at].Log.LastTerm() {
				continue
			}
			servers[at].Term, servers[at].Leads = term, leads
			s.questionsAbout(servers, at+1, visit)
		}
	}
	if len(servers[at].Log) == 0 && !servers[at].Unknown {
		servers[at].Term, servers[at].Leads, servers[at].InTermZero = 0, false, true
		s.questionsAbout(servers, at+1, visit)
		servers[at].InTermZero = false
	}
}

func logsOfGroup(g group, n int) (c cluster) {
	for i, m := range g[:n] {
		c[i] = m.log
	}
	return sorted(c, n)
}

// continuations adds the logs after all that the question's leaders can still do, from a term on.
func continuations(g group, question []givenlogs.Server, term, latest uint64, found map[cluster]bool) {
	if term > latest {
		found[logsOfGroup(g, len(question))] = true
		return
	}
	leader := slices.IndexFunc(question, func(s givenlogs.Server) bool { return s.Leads && s.Term == term })
	if leader < 0 {
		continuations(g, question, term+1, latest, found)
		return
	}
	lead(g, len(question), leader, byte(term), 1, func(after group, _ int) { continuations(after, question, term+1, latest, found) })
}

func TestANaiveSearchAgreesOnLeadersAndTerms(t *testing.T) {
	skip.Long(t)
	spaces := []space{{2, 2, 4}, {3, 2, 4}, {4, 1, 3}}
	if *larger {
		spaces = []space{{3, 2, 5}, {3, 3, 4}, {4, 2, 3}, {5, 1, 3}}
	}
	for _, s := range spaces {
		t.Run(fmt.Sprint(s), func(t *testing.T) {
			t.Parallel()
			byLogs := map[cluster][]group{}
			for _, g := range s.reachableGroups() {
				byLogs[logsOfGroup(g, s.servers)] = append(byLogs[logsOfGroup(g, s.servers)], g)
			}
			future := future{s, map[cluster]*futureNode{}}
			leadersAfter := map[cluster]map[string]bool{}
			counts := map[givenlogs.Possibility]int{}
			s.clusters(func(c cluster) {
				servers := serversOf(c[:s.servers])
				s.questionsAbout(servers, 0, func(latest uint64) {
					starts := map[group]bool{}
					for _, g := range byLogs[c] {
						matches(g, servers, latest, 0, func(start group) {
							for i, server := range servers {
								start[i].term = max(start[i].term, byte(server.Term))
							}
							starts[start] = true
						})
					}
					a := givenlogs.Explain(servers)
					counts[a.Possibility]++
					if a.Possibility == givenlogs.Undecided || (a.Possibility == givenlogs.Possible) != (len(starts) > 0) {
						t.Fatalf("%s: %v, but the naive search finds %v", show(servers), a.Possibility, starts)
					}
					if a.Possibility == givenlogs.Possible {
						a = givenlogs.Analyze(servers)
					}
					checkEvidence(t, servers, a)
					ends, leaders := map[cluster]bool{}, map[string]bool{}
					for start := range starts {
						continuations(start, servers, 1, latest, ends)
					}
					for end := range ends {
						if leadersAfter[end] == nil {
							leadersAfter[end] = future.leaders(end)
						}
						maps.Copy(leaders, leadersAfter[end])
					}
					for _, e := range a.Entries {
						if want := naiveFate(leaders, e); e.Fate != want {
							t.Fatalf("%s: %+v, want %s", show(servers), e, want)
						}
					}
				})
			})
			if counts[givenlogs.Possible] == 0 || counts[givenlogs.Impossible] == 0 {
				t.Errorf("the answers are %v", counts)
			}
			t.Log(counts)
		})
	}
}

func TestANaiveSearchAgreesOnALeaderWithAnUnknownLog(t *testing.T) {
	s := space{3, 2, 4}
	if testing.Short() {
		s = space{3, 1, 3}
	}
	groups := s.reachableGroups()
	space{2, s.entries, s.terms}.clusters(func(c cluster) {
		servers := append(serversOf(c[:2]), givenlogs.Server{Name: "S3", Unknown: true})
		hasLogs := func(g group) bool {
			found := false
			matches(g, servers, uint64(s.terms), 0, func(group) { found = true })
			return found
		}
		candidates := slices.DeleteFunc(slices.Clone(groups), func(g group) bool { return !hasLogs(g) })
		s.questionsAbout(servers, 0, func(latest uint64) {
			isPossible := false
			for _, g := range candidates {
				matches(g, servers, latest, 0, func(group) { isPossible = true })
			}
			a := givenlogs.Explain(servers)
			checkEvidence(t, servers, a)
			if a.Possibility == givenlogs.Undecided || (a.Possibility == givenlogs.Possible) != isPossible {
				t.Fatalf("%s: %v, but the naive search says %t", show(servers), a.Possibility, isPossible)
			}
		})
	})
}

// checkTerms fails the test unless the history keeps to the current terms and the leaders, and the futures come after them.
func checkTerms(t *testing.T, a givenlogs.Analysis) {
	t.Helper()
	if a.Possibility != givenlogs.Possible {
		return
	}
	for i, s := range a.Servers {
		takesPart := func(step givenlogs.Step) bool {
			return step.Leader == i || slices.Contains(step.Voters, i) || slices.ContainsFunc(step.Sent, func(s givenlogs.Send) bool { return s.To == i })
		}
		isTooLate := func(step givenlogs.Step) bool { return s.HasTerm() && step.Term > s.Term && takesPart(step) }
		isWon := func(step givenlogs.Step) bool { return step.Term == s.Term && step.Leader == i }
		if slices.ContainsFunc(a.History, isTooLate) || s.Leads && !slices.ContainsFunc(a.History, isWon) {
			t.Fatalf("%s: the history does not fit %s: %+v", show(a.Servers), s.Name, a.History)
		}
		isTooEarly := func(step givenlogs.Step) bool {
			return step.Term < s.Term && takesPart(step) || !step.StillLeads && step.Term <= s.Term
		}
		for _, future := range a.Futures {
			if slices.ContainsFunc(future.Steps, isTooEarly) {
				t.Fatalf("%s: a future does not fit %s: %+v", show(a.Servers), s.Name, future)
			}
		}
	}
}

// randomPast returns servers after a random history, each in the lowest term that it can be in.
func randomPast(draws *random.Stream, n, terms int) []givenlogs.Server {
	members := make([]member, n)
	logs := func() (all []string) {
		for _, m := range members {
			all = append(all, m.log)
		}
		return all
	}
	below := func(n int) int { return int(draws.Below(uint64(n))) }
	for term := byte(1); int(term) <= terms; term++ {
		leader := below(n)
		for !wins(logs(), members[leader].log) {
			leader = below(n)
		}
		for votes := 1; 2*votes <= n; {
			if voter := below(n); voter != leader && members[voter].term < term && grants(members[voter].log, members[leader].log) {
				members[voter] = member{members[voter].log, term, false}
				votes++
			}
		}
		own := members[leader].log + strings.Repeat(string(rune(term)), below(2))
		for range below(n) {
			follower := below(n)
			members[follower] = member{receive(members[follower].log, own[:below(len(own)+1)]), term, false}
		}
		members[leader] = member{own, term, true}
	}
	servers := serversOf(logs())
	for i, m := range members {
		servers[i].Term, servers[i].Leads = uint64(m.term), m.leads
		servers[i].InTermZero = m.term == 0
	}
	return servers
}

func TestLeadersAndTermsFromARandomHistoryAreNeverCalledImpossible(t *testing.T) {
	checkRandomPasts(t, func(draws *random.Stream) []givenlogs.Server {
		return randomPast(draws, int(draws.Between(3, 9)), int(draws.Between(2, 12)))
	})
}
