package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// togetherMicros is how far apart the beginnings of cuts, or the starts of stores, may be in one entry.
const togetherMicros = 10 * second

// cutGroup has the cuts of one incident.
type cutGroup struct {
	span
	losses []*loss
}

// takes reports whether a cut begins together with the group, or continues one of its cuts.
func (g *cutGroup) takes(l *loss) bool {
	isSamePair := func(other *loss) bool { return other.pair() == l.pair() }
	return l.from <= g.to && (l.from-g.from <= togetherMicros || slices.ContainsFunc(g.losses, isSamePair))
}

// isRestored reports whether a journal shows contact at the end of the group. That may be a little
// before the end, because a store misses others until each of its regions has found its leader.
func (g *cutGroup) isRestored() bool {
	nearEnd := span{g.to - reconnectMicros, g.to + noticeMicros}
	showsContact := func(l *loss) bool { return nearEnd.has(l.restoredAt) }
	endsWithJournal := func(l *loss) bool { return !l.hasEnded && l.to == g.to }
	return slices.ContainsFunc(g.losses, showsContact) && !slices.ContainsFunc(g.losses, endsWithJournal)
}

func (l *loss) pair() [2]uint64 { return [2]uint64{min(l.observer, l.other), max(l.observer, l.other)} }

// tellCuts makes one incident of the cuts that begin together.
func (s *History) tellCuts() {
	slices.SortStableFunc(s.cuts, func(a, b *loss) int { return cmp.Compare(a.from, b.from) })
	var groups []*cutGroup
	for _, l := range s.cuts {
		at := slices.IndexFunc(groups, func(g *cutGroup) bool { return g.takes(l) })
		if at < 0 {
			at = len(groups)
			groups = append(groups, &cutGroup{span: l.span})
		}
		groups[at].losses = append(groups[at].losses, l)
		groups[at].to = max(groups[at].to, l.to)
	}
	for _, g := range groups {
		s.tellCut(g)
	}
}

func (s *History) tellCut(g *cutGroup) {
	in := s.addFault(g.losses[0].begin, g.span)
	in.isCut = true
	others := map[uint64][]uint64{}
	for _, l := range g.losses {
		l.whole.toldIn = append(l.whole.toldIn, in)
		if !slices.Contains(others[l.observer], l.other) {
			others[l.observer] = append(others[l.observer], l.other)
			others[l.other] = append(others[l.other], l.observer)
		}
	}
	in.stores = slices.Sorted(maps.Keys(others))
	for {
		// The store that has lost most contacts is the likeliest to be cut off.
		most := slices.MaxFunc(in.stores, func(a, b uint64) int { return cmp.Compare(len(others[a]), len(others[b])) })
		lost := slices.Sorted(slices.Values(others[most]))
		if len(lost) == 0 {
			break
		}
		text := fmt.Sprintf("S%d lost contact with %s, although they were running", most, listStores(lost))
		in.addLine(g.from, say(text))
		in.topic += text
		for _, id := range lost {
			others[id] = slices.DeleteFunc(others[id], func(other uint64) bool { return other == most })
		}
		delete(others, most)
	}
	s.tellEndOfCut(in, g)
}

func (s *History) tellEndOfCut(in *incident, g *cutGroup) {
	open := slices.DeleteFunc(slices.Clone(g.losses), func(l *loss) bool { return !l.isOpen })
	isNeeded := func(l *loss) bool { return !s.isRetired(l.observer) && !s.isRetired(l.other) }
	switch {
	case slices.ContainsFunc(open, isNeeded):
		in.isOngoing, in.faultTo = true, forever
		in.addLine(forever, say("Contact has not been restored"))
	case len(open) > 0:
		in.faultTo = g.from
		for _, id := range in.stores {
			if s.isRetired(id) {
				s.tellRetirement(in, id)
			}
		}
	case g.isRestored():
		text := fmt.Sprintf("Contact was restored at %s, after %s", timeValue(g.to), duration(g.to-g.from))
		in.addLine(g.to, sayAt(g.to, text))
	default:
		in.isEndUnknown = true
		in.addLine(forever, say("The journals do not show how long the contact stayed lost"))
	}
}
