package condition

import "slices"

// A search can use two things that it need not understand: what a condition names, and how near
// it is to being true.

// NearnessMax is the nearness of a condition that is true.
const NearnessMax = 1 << 16

// Nearness estimates how much of the condition was true at the last call of Holds, from 0 to
// NearnessMax. It counts the parts that are true, and the stores, terms or entries that a part
// has of those that it needs. A condition may well have to get further away before it is met.
func (c *Condition) Nearness() int { return c.root.nearness }

// phraseNearness is the best that the comparisons of one evaluation have seen.
type phraseNearness struct {
	// stores is about how many stores fit, and number about a term, an index or a total.
	stores, number int
}

// estimateNearness is for a node that is false.
func (n *node) estimateNearness(s *State) int {
	sum, best := 0, 0
	for _, part := range n.parts {
		sum += part.nearness
		best = max(best, part.nearness)
	}
	switch n.op {
	case opPhrase:
		if n.phrase.due > s.micros {
			return fraction(s.micros-n.phrase.since.micros, n.phrase.micros)
		}
		return (n.phrase.near.stores + n.phrase.near.number) / 2
	case opNot:
		return 0
	case opOr:
		return best
	case opThen:
		return (n.done*NearnessMax + n.parts[n.done].nearness) / len(n.parts)
	}
	// The time for which all parts have been true counts as one more part.
	if n.trueSince >= 0 {
		sum += fraction(s.micros-n.trueSince, n.micros)
	}
	return sum / (len(n.parts) + 1)
}

// fraction returns a share of NearnessMax.
func fraction[N int | int64](part, whole N) int {
	if part >= whole {
		return NearnessMax
	}
	return int(int64(part) * NearnessMax / int64(whole))
}

func (c count) nearness(n int) int {
	switch {
	case c.is(n):
		return NearnessMax
	case n < c.n:
		return fraction(n, c.n)
	}
	return fraction(c.n+1, n+1)
}

// reaches reports whether a number is what the phrase asks for, and notes how near it is.
func (p *phrase) reaches(wanted count, n int) bool {
	p.near.number = max(p.near.number, wanted.nearness(n))
	return wanted.is(n)
}

// reachesIn is like reaches for a store's number. It is not noted if the phrase names other stores.
func (p *phrase) reachesIn(storeID uint64, wanted count, n int) bool {
	if p.stores != 0 && p.stores&(1<<storeID) == 0 {
		return wanted.is(n)
	}
	return p.reaches(wanted, n)
}

// Names is what a condition names. Each list is sorted, and has no duplicates.
type Names struct {
	Stores       []uint64
	Keys, Values []string
	// StoresCounted is the largest number of stores that it asks for.
	StoresCounted int
	// Checks is set if it is about violations, which only a run with checks reports.
	Checks bool
}

// Names returns what the condition names.
func (c *Condition) Names() Names {
	var names Names
	c.root.addNames(&names)
	slices.Sort(names.Stores)
	slices.Sort(names.Keys)
	slices.Sort(names.Values)
	names.Stores = slices.Compact(names.Stores)
	names.Keys = slices.Compact(names.Keys)
	names.Values = slices.Compact(names.Values)
	return names
}

func (n *node) addNames(names *Names) {
	for _, part := range n.parts {
		part.addNames(names)
	}
	p := n.phrase
	if p == nil {
		return
	}
	for id := uint64(1); id <= storesMax; id++ {
		if p.stores&(1<<id) != 0 || id == p.named || id == p.other {
			names.Stores = append(names.Stores, id)
		}
	}
	if p.key != "" {
		names.Keys = append(names.Keys, p.key)
	}
	if p.key != "" || p.text != "" {
		names.Values = append(names.Values, p.text)
	}
	if p.howMany.compare != '<' {
		names.StoresCounted = max(names.StoresCounted, p.howMany.n)
	}
	names.Checks = names.Checks || p.form.of == violations
}
