package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// How real stores start from a question. Each leader must have a term, as in Analysis.Servers.

// Start is what a server has on its disk, apart from its log.
type Start struct {
	Term uint64
	// VotedFor is a server, or -1.
	VotedFor int
}

// StartOf returns the start of each server. One without a term is in the latest that is known to have had a leader.
func StartOf(servers []Server) []Start {
	var won uint64
	for _, s := range servers {
		won = max(won, s.Log.LastTerm())
		if s.Leads {
			won = max(won, s.Term)
		}
	}
	starts := make([]Start, len(servers))
	for i, s := range servers {
		starts[i] = Start{Term: s.Term, VotedFor: noLeader}
		if s.Term == 0 {
			starts[i].Term = won
		}
	}
	for i, s := range servers {
		term := starts[i].Term
		winner := findWinner(servers, term)
		// A server of an earlier term could win this one again, unless the voters remember their votes.
		needsVotes := slices.ContainsFunc(starts, func(other Start) bool { return other.Term < term })
		switch {
		case s.Leads:
			starts[i].VotedFor = i
		case winner != noLeader && needsVotes && compare(s.Log, servers[winner].Log) <= 0:
			starts[i].VotedFor = winner
		}
	}
	return starts
}

// findWinner returns the leader of a term, or else the server with the most entries of it, or noLeader.
func findWinner(servers []Server, term uint64) int {
	winner, longest := noLeader, 0
	for i, s := range servers {
		if s.Leads && s.Term == term {
			return i
		}
		if upTo := s.Log.before(term + 1); upTo.LastTerm() == term && len(upTo) > longest {
			winner, longest = i, len(upTo)
		}
	}
	return winner
}

// StartDifferences says where real stores cannot start as the question says.
func StartDifferences(servers []Server) []phrase.Phrase {
	var sentences []phrase.Phrase
	offset := servers[0].IndexOffset
	switch {
	case offset < 0:
		sentences = append(sentences, phrase.Say("The stage counts entries from 1, so each index there is higher by one."))
	case offset > 0:
		sentences = append(sentences, phrase.Fill("On the stage, the entries up to {index} are in a snapshot.", phrase.Values{"index": offset}))
	}
	starts := StartOf(servers)
	if inZero := findServers(servers, func(s Server) bool { return s.InTermZero }); len(inZero) > 0 && starts[inZero[0]].Term > 0 {
		v := phrase.Values{"servers": namesOf(servers, inZero), "term": starts[inZero[0]].Term}
		sentences = append(sentences, phrase.Fill("On the stage, the term of {servers} is {term}, and not 0.", v))
	}
	for _, s := range servers {
		if s.leadsNow() && s.Log.LastTerm() < s.Term {
			v := phrase.Values{"leader": s.Name, "index": max(offset, 0) + len(s.Log) + 1, "term": s.Term}
			sentences = append(sentences, phrase.Fill("On the stage, {leader} also has an empty entry {index} of term {term}, because a leader of etcd's raft adds one at once.", v))
		}
	}
	return sentences
}
