package history

import (
	"fmt"
	"slices"
)

// This file makes one entry of faults that repeat, and of a rolling restart.

const (
	// repeatsMin is how often a fault must happen to count as one that repeats, and
	// repeatBreakMicros without it end that.
	repeatsMin        = 3
	repeatBreakMicros = 120 * second
	// restartMicrosMax is the longest step of a rolling restart: a store's outage, or the wait for
	// it to catch up.
	restartMicrosMax = 300 * second
)

// joinRollingRestarts joins the stops of different stores, of which each was back before the next.
// Any other fault ends that, so that its cost is not taken for that of the restarts.
func (s *History) joinRollingRestarts() {
	var run []*incident
	for _, in := range s.faults {
		if len(in.outages) > 0 && in.outages[0].kind == started {
			continue
		}
		isStop := len(in.outages) == 1 && in.outages[0].kind == stopped
		isRestart := isStop && in.outages[0].to-in.from <= restartMicrosMax
		if !isRestart || !continuesRestarts(run, in) {
			joinRestarts(run)
			run = nil
		}
		if isRestart {
			run = append(run, in)
		}
	}
	joinRestarts(run)
}

func continuesRestarts(run []*incident, next *incident) bool {
	if len(run) == 0 {
		return false
	}
	end := run[len(run)-1].faultTo
	isRepeated := slices.ContainsFunc(run, func(in *incident) bool { return in.stores[0] == next.stores[0] })
	return !isRepeated && span{end, end + restartMicrosMax}.has(next.faultFrom)
}

func joinRestarts(run []*incident) {
	if len(run) < 2 {
		return
	}
	in := join(run)
	var order []uint64
	var longest int64
	for _, o := range in.outages {
		order = append(order, o.store)
		longest = max(longest, o.length().most)
	}
	in.stores = slices.Sorted(slices.Values(order))
	in.topic = fmt.Sprint(in.id) // It repeats nothing.
	in.lines = nil
	text := fmt.Sprintf("%s were restarted one after another within %s, and each was away for at most %s",
		listStores(order), duration(in.faultTo-in.from), duration(longest))
	in.addLine(in.from, say(text))
}

// joinRepetitions joins the faults of one topic that follow each other closely. Any fault that does
// not repeat comes between them, so that it is listed beside those that it has met.
func (s *History) joinRepetitions() {
	faults := slices.DeleteFunc(slices.Clone(s.faults), func(in *incident) bool { return in.topic == "" || in.isJoined })
	repeats := map[*incident]bool{}
	for _, in := range slices.Concat(findRepetitions(faults)...) {
		repeats[in] = true
	}
	first := 0
	for end := range len(faults) + 1 {
		if end < len(faults) && repeats[faults[end]] {
			continue
		}
		for _, run := range findRepetitions(faults[first:end]) {
			s.joinRepeated(run)
		}
		first = end + 1
	}
}

func findRepetitions(faults []*incident) (runs [][]*incident) {
	newest := map[string]int{}
	for _, in := range faults {
		at, isKnown := newest[in.topic]
		if isKnown && in.faultFrom-repeatBreakMicros <= runs[at][len(runs[at])-1].faultTo {
			runs[at] = append(runs[at], in)
			continue
		}
		newest[in.topic] = len(runs)
		runs = append(runs, []*incident{in})
	}
	return slices.DeleteFunc(runs, func(run []*incident) bool { return len(run) < repeatsMin })
}

// joinRepeated keeps how the first fault has begun, and how the last one has ended.
func (s *History) joinRepeated(run []*incident) {
	in, last := join(run), run[len(run)-1]
	in.lines = slices.DeleteFunc(in.lines, func(l line) bool { return l.at > in.from })
	text := fmt.Sprintf("That happened %d times, most recently at %s", len(run), timeValue(last.from))
	if s.lacksRecordsAfter(in.from) {
		text = fmt.Sprintf("That happened at least %d times, most recently at %s", len(run), timeValue(last.from))
	}
	in.addLine(in.from, sayAt(last.from, text))
	for _, l := range last.lines {
		if l.at > last.from {
			in.lines = append(in.lines, l)
		}
	}
}

// join moves all that some incidents have, except their lines, into the first one.
func join(run []*incident) *incident {
	in := run[0]
	in.hasParts, in.lastReturn = true, line{}
	in.outages = slices.Clone(in.outages)
	for _, part := range run[1:] {
		part.isJoined = true
		in.to, in.faultTo = max(in.to, part.to), part.faultTo
		in.isFault = in.isFault || part.isFault
		in.isOngoing = in.isOngoing || part.isOngoing
		// An event keeps its own incident, so that each part can be replayed by itself.
		in.events = append(in.events, part.events...)
		in.outages = append(in.outages, part.outages...)
		in.changes = append(in.changes, part.changes...)
		in.elections = append(in.elections, part.elections...)
		in.stepDowns = append(in.stepDowns, part.stepDowns...)
		in.campaigns = append(in.campaigns, part.campaigns...)
		in.downtimes = append(in.downtimes, part.downtimes...)
		in.refusals = append(in.refusals, part.refusals...)
	}
	for _, e := range in.elections {
		e.of = in
	}
	return in
}
