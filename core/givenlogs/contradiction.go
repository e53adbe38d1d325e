package givenlogs

import (
	"slices"
	"strings"

	"raftplay/core/phrase"
)

// Contradiction is a reason why logs cannot arise.
type Contradiction struct {
	Reason []phrase.Phrase
	Marked []Cell
}

// FindContradiction checks the rules that need no search: terms never fall, logs match, and a term has one leader. It returns nil if
// they hold, which does not make the logs possible.
func FindContradiction(servers []Server) *Contradiction {
	for _, find := range []func(servers []Server, at int) *Contradiction{findFallingTerm, findEntryOfLaterTerm, findPastOfTermZero, findLeadersLack} {
		for i := range servers {
			if found := find(servers, i); found != nil {
				return found
			}
		}
	}
	for _, find := range []func(servers []Server, a, b int) *Contradiction{findMismatch, findTwoLeaders, findTwoCommands, findRivals} {
		for b := range servers {
			for a := range b {
				if found := find(servers, a, b); found != nil {
					return found
				}
			}
		}
	}
	return nil
}

func findFallingTerm(servers []Server, at int) *Contradiction {
	log := servers[at].Log
	for index := 2; index <= len(log); index++ {
		term, before := log[index-1], log[index-2]
		if term >= before {
			continue
		}
		v := phrase.Values{"server": servers[at].Name, "index": indexAt(servers, index), "term": term, "before": before}
		return &Contradiction{
			Reason: []phrase.Phrase{
				phrase.Fill("Entry {index} of {server} has term {term}, but the entry before it has term {before}.", v),
				phrase.Say("Terms never fall within a log, because a leader has no entry of a later term than its own."),
			},
			Marked: []Cell{{at, index - 1}, {at, index}},
		}
	}
	return nil
}

func findMismatch(servers []Server, a, b int) *Contradiction {
	first, second := servers[a].Log, servers[b].Log
	differs := len(shared(first, second)) + 1
	for index := differs + 1; index <= len(first); index++ {
		term := first[index-1]
		if !second.Has(index, term) {
			continue
		}
		v := phrase.Values{"servers": namesOf(servers, []int{a, b}), "index": indexAt(servers, index), "term": term, "before": indexAt(servers, index-1)}
		return &Contradiction{
			Reason: []phrase.Phrase{
				phrase.Fill("{servers} both have entry {index} of term {term}, but they differ in entry {before}.", v),
				phrase.Say("That breaks log matching: logs that have the same entry are equal up to it."),
			},
			Marked: []Cell{{a, index - 1}, {a, index}, {b, index - 1}, {b, index}},
		}
	}
	return nil
}

func findTwoLeaders(servers []Server, a, b int) *Contradiction {
	first, second := servers[a].Log, servers[b].Log
	for _, term := range slices.Compact(slices.Clone(first)) {
		here, there := first.firstOf(term), second.firstOf(term)
		if there == 0 || here == there {
			continue
		}
		v := phrase.Values{
			"term": term, "first": servers[a].Name, "second": servers[b].Name,
			"here": indexAt(servers, here), "there": indexAt(servers, there),
		}
		return &Contradiction{
			Reason: []phrase.Phrase{
				phrase.Fill("Term {term} begins with entry {here} on {first}, but with entry {there} on {second}.", v),
				phrase.Say("A term has only one leader, and all its entries come from that leader's log."),
			},
			Marked: []Cell{{a, here}, {b, there}},
		}
	}
	return nil
}

func findTwoCommands(servers []Server, a, b int) *Contradiction {
	for at, term := range shared(servers[a].Log, servers[b].Log) {
		index := at + 1
		first, second := servers[a].Command(index), servers[b].Command(index)
		if first == "" || second == "" || withoutSpaces(first) == withoutSpaces(second) {
			continue
		}
		v := phrase.Values{"servers": namesOf(servers, []int{a, b}), "index": indexAt(servers, index), "term": term}
		return &Contradiction{
			Reason: []phrase.Phrase{
				phrase.Fill("{servers} both have entry {index} of term {term}, but with different commands.", v),
				phrase.Say("A term has only one leader, and that creates only one entry for each index."),
			},
			Marked: []Cell{{a, index}, {b, index}},
		}
	}
	return nil
}

func withoutSpaces(text string) string { return strings.Join(strings.Fields(text), "") }

func findEntryOfLaterTerm(servers []Server, at int) *Contradiction {
	s := servers[at]
	if !s.HasTerm() || s.Log.LastTerm() <= s.Term {
		return nil
	}
	v := phrase.Values{"server": s.Name, "current": s.Term, "index": indexAt(servers, len(s.Log)), "term": s.Log.LastTerm()}
	return &Contradiction{
		Reason: []phrase.Phrase{
			phrase.Fill("{server} is in term {current}, but its entry {index} has term {term}.", v),
			phrase.Say("A server that receives an entry also moves to the sender's term, and terms never fall."),
		},
		Marked: []Cell{{at, len(s.Log)}},
	}
}

// findPastOfTermZero looks for what a server in term 0 cannot have, apart from the entries that are shown.
func findPastOfTermZero(servers []Server, at int) *Contradiction {
	s := servers[at]
	v := phrase.Values{"server": s.Name, "index": indexAt(servers, 1)}
	switch {
	case s.InTermZero && s.Leads:
		return &Contradiction{Reason: []phrase.Phrase{phrase.Fill("{server} cannot lead term 0, because the first election is for term 1.", v)}}
	case s.InTermZero && hasEarlierEntries(servers):
		return &Contradiction{Reason: []phrase.Phrase{phrase.Fill("{server} is in term 0, so it cannot have the entries before index {index}.", v)}}
	}
	return nil
}

// findLeadersLack looks for an entry of a leader's own term that only others have.
func findLeadersLack(servers []Server, at int) *Contradiction {
	leader := servers[at]
	if !leader.Leads || leader.Unknown {
		return nil
	}
	for i, other := range servers {
		index := len(other.Log.before(leader.Term + 1))
		if !other.Log.Has(index, leader.Term) || leader.Log.Has(index, leader.Term) {
			continue
		}
		v := phrase.Values{"leader": leader.Name, "term": leader.Term, "server": other.Name, "index": indexAt(servers, index)}
		return &Contradiction{
			Reason: []phrase.Phrase{
				phrase.Fill("{leader} leads term {term}, but lacks entry {index} of that term, which {server} has.", v),
				phrase.Say("Only the leader creates entries of its term, and it never deletes one."),
			},
			Marked: []Cell{{i, index}},
		}
	}
	return nil
}

func findRivals(servers []Server, a, b int) *Contradiction {
	if !servers[a].Leads || !servers[b].Leads || servers[a].Term != servers[b].Term {
		return nil
	}
	return &Contradiction{Reason: []phrase.Phrase{
		phrase.Fill("{servers} both lead the same term.", phrase.Values{"servers": namesOf(servers, []int{a, b})}),
		phrase.Say("Each would have needed a majority, and a server votes only once in a term."),
	}}
}
