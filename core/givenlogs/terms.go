package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// What current terms and leaders say about the past.

// HasTerm reports whether its current term is given.
func (s Server) HasTerm() bool { return s.Term > 0 || s.InTermZero }

// WithoutRoles returns the servers without what is given about leaders and current terms.
func WithoutRoles(servers []Server) []Server {
	servers = slices.Clone(servers)
	for i := range servers {
		servers[i].Term, servers[i].InTermZero, servers[i].Leads = 0, false, false
	}
	return servers
}

// hasReached reports whether the server can have taken part in a term.
func (s Server) hasReached(term uint64) bool { return !s.HasTerm() || term <= s.Term }

func (s Server) leadsNow() bool { return s.Leads && !s.Down }

func (s Server) leadsWithoutTerm() bool { return s.Leads && !s.HasTerm() }

// highestTerm returns the latest term that the question shows.
func highestTerm(servers []Server) uint64 {
	var highest uint64
	for _, s := range servers {
		highest = max(highest, s.Term, s.Log.LastTerm())
	}
	return highest
}

// withLatestTerms gives each server the latest term that it can be in. A question that names a running
// leader is about the present, so no term is later than those that it shows. Otherwise, a server
// without a term may be in any.
func withLatestTerms(servers []Server) []Server {
	if !slices.ContainsFunc(servers, Server.leadsNow) {
		return servers
	}
	highest := highestTerm(servers)
	servers = slices.Clone(servers)
	for i := range servers {
		if !servers[i].HasTerm() {
			servers[i].Term = highest
		}
	}
	return servers
}

// explainWithLeadersTerm finds a term for a leader that has none: the lowest in which it is the latest
// leader, or else the lowest of all.
func explainWithLeadersTerm(servers []Server, leader int, workLeft *int) Analysis {
	leading := func(term uint64) Analysis { return explain(withTerm(servers, leader, term), workLeft) }
	// lowestOf tries a term and those after it, up to a last one. A later term leaves more room to prepare
	// the election, so only the last one need be tried to rule all out.
	lowestOf := func(first, last uint64) Analysis {
		highest := leading(last)
		for term := first; term < last && highest.Possibility != Impossible; term++ {
			if a := leading(term); a.Possibility == Possible {
				return a
			}
		}
		return highest
	}
	highest := highestTerm(servers)
	next := leading(max(highest, 1))
	if next.Possibility == Impossible {
		next = leading(highest + 1)
	}
	if next.Possibility != Impossible {
		return next
	}
	if later := lowestOf(highest+2, highest+gapTermsMax(servers)+1); later.Possibility != Impossible {
		return later
	}
	if old := explainWithOldLeader(servers, leader, workLeft); old.Possibility != Impossible {
		return old
	}
	next.Servers = servers
	next.Reason = append(next.Reason, phrase.Fill("No other term fits {leader} either.", phrase.Values{"leader": servers[leader].Name}))
	return next
}

// explainWithOldLeader finds the lowest term for a leader that has none, among those before the latest.
func explainWithOldLeader(servers []Server, leader int, workLeft *int) Analysis {
	own := max(servers[leader].Log.LastTerm(), 1)
	for _, t := range usefulTerms(withTerm(servers, leader, own)) {
		if t.number < own || t.number >= highestTerm(servers) {
			continue
		}
		if old := explain(withTerm(servers, leader, t.number), workLeft); old.Possibility != Impossible {
			return old
		}
	}
	return Analysis{Possibility: Impossible}
}

// findOldLeader returns the other reading of a leader that was given without a term, or nil.
func findOldLeader(taken, given []Server) *Leadership {
	leader := slices.IndexFunc(given, Server.leadsWithoutTerm)
	if leader < 0 || taken[leader].Term < highestTerm(given) {
		return nil
	}
	old := explainWithOldLeader(given, leader, new(sideSearchWorkMax))
	if old.Possibility != Possible {
		return nil
	}
	return &Leadership{Server: leader, Term: old.Servers[leader].Term}
}

func withTerm(servers []Server, server int, term uint64) []Server {
	servers = slices.Clone(servers)
	servers[server].Term = term
	return servers
}
