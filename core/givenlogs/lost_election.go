package givenlogs

import (
	"cmp"
	"slices"

	"raftplay/core/phrase"
)

// lostElection is the earliest one that the search has found no votes for, in the state in which it came closest.
type lostElection struct {
	term   term
	leader int
	votes  int
	logs   []Log
}

func (l *lostElection) note(other lostElection) {
	if l.logs == nil || cmp.Or(cmp.Compare(other.term.number, l.term.number), cmp.Compare(l.votes, other.votes)) < 0 {
		*l = other
	}
}

func (l *lostElection) explain(servers []Server) Analysis {
	reason := []phrase.Phrase{phrase.Fill("Nobody can have won term {term}.", phrase.Values{"term": l.term.number})}
	if l.term.leader != noLeader {
		reason[0] = phrase.Fill("{leader} cannot have won term {term}.", phrase.Values{"leader": servers[l.leader].Name, "term": l.term.number})
	}
	absent := findServers(servers, func(s Server) bool { return !s.hasReached(l.term.number) })
	v := phrase.Values{"quorum": majority(len(servers)), "servers": len(servers), "absent": namesOf(servers, absent)}
	if len(servers)-len(absent) < majority(len(servers)) {
		reason = append(reason, phrase.Fill("The winner needed {quorum} of {servers} votes, but {absent} never reached that term.", v))
		return Analysis{Servers: servers, Possibility: Impossible, Reason: reason}
	}
	newer := len(servers) - len(absent) - l.votes
	v["newer"] = newer
	refusal := phrase.Fill("It needed {quorum} of {servers} votes, but {newer} servers must have had a newer log by then.", v)
	if newer == 1 {
		refusal = phrase.Fill("It needed {quorum} of {servers} votes, but one server must have had a newer log by then.", v)
	}
	reason = append(reason, l.describeCandidate(servers), refusal)
	if len(absent) > 0 {
		reason = append(reason, phrase.Fill("Besides, {absent} never reached that term.", v))
	}
	return Analysis{Servers: servers, Possibility: Impossible, Reason: reason, Marked: l.mark(servers)}
}

func (l *lostElection) describeCandidate(servers []Server) phrase.Phrase {
	elected := l.logs[l.leader]
	v := phrase.Values{"index": indexAt(servers, len(elected)), "before": elected.LastTerm()}
	switch {
	case len(elected) > 0:
		return phrase.Fill("The winner's log would have ended with entry {index} of term {before}.", v)
	case hasEarlierEntries(servers):
		return phrase.Fill("The winner's log would have ended with entry {index}.", v)
	}
	return phrase.Say("The winner's log would have been empty.")
}

// mark returns the first entry of the term, and the last entry of each voter that refuses.
func (l *lostElection) mark(servers []Server) []Cell {
	var marked []Cell
	// After a carrier, another server may have had an entry than the one that has it now.
	mark := func(likely, index int, term uint64) {
		for i := range servers {
			cell := Cell{(likely + i) % len(servers), index}
			if servers[cell.Server].Log.Has(index, term) && !slices.Contains(marked, cell) {
				marked = append(marked, cell)
				return
			}
		}
	}
	elected := l.logs[l.leader]
	mark(l.leader, len(elected)+1, l.term.number)
	for i, log := range l.logs {
		if servers[i].hasReached(l.term.number) && compare(log, elected) > 0 {
			mark(i, len(log), log.LastTerm())
		}
	}
	return marked
}
