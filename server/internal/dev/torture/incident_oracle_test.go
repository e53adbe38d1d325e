//go:build unix

package torture

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strings"
	"time"
)

// The oracle reads no journal. It knows only what was done to the processes and links, and which
// commands of its clients have succeeded.

type interval struct{ from, to time.Time }

var never = time.Date(2999, 1, 1, 0, 0, 0, 0, time.UTC)

const clockLayout = "15:04:05.000"

func (i interval) String() string {
	return i.from.Format(clockLayout) + "–" + i.to.Format(clockLayout)
}

func (i interval) overlaps(other interval) bool {
	return !i.from.After(other.to) && !other.from.After(i.to)
}

func (i interval) covers(other interval) bool {
	return !i.from.After(other.from) && !other.to.After(i.to)
}

func (i interval) grown(before, after time.Duration) interval {
	return interval{i.from.Add(-before), i.to.Add(after)}
}

func (i interval) shared(other interval) interval {
	return interval{
		slices.MaxFunc([]time.Time{i.from, other.from}, time.Time.Compare),
		slices.MinFunc([]time.Time{i.to, other.to}, time.Time.Compare),
	}
}

func (i interval) length() time.Duration { return i.to.Sub(i.from) }

// hasWithin reports whether one of some ascending intervals lies wholly within another.
func hasWithin(all []interval, outer interval) bool {
	first := sort.Search(len(all), func(i int) bool { return !all[i].from.Before(outer.from) })
	return first < len(all) && outer.covers(all[first])
}

// hasStall reports whether some commands that should succeed all the time did not, during a time.
func hasStall(successes []interval, during interval) bool {
	var last time.Time
	for _, next := range successes {
		if between := (interval{last, next.to}); between.length() >= stallMin && between.overlaps(during) {
			return true
		}
		last = next.to
	}
	return !last.After(during.to)
}

const (
	// stallMin is well below an election timeout. A busy machine can cause such a stall, and the
	// product is then right to tell it.
	stallMin = 500 * time.Millisecond
	// timeErrorMax is how far the time of an event may be off: a silence begins with the last message.
	timeErrorMax = time.Second
	// aftermathMax is how long it takes to time out a connection, and to open a new one.
	aftermathMax = 8 * time.Second
	// toldMin is how long an outage must last so that it has to be told.
	toldMin = 3500 * time.Millisecond
)

// The kinds of a causedFault.
const sigkill, sigterm, sigstop, unlinked = "killed", "terminated", "suspended", "unlinked"

type causedFault struct {
	kind     string
	store    uint64
	links    []link
	linkKind linkFaultKind
	// It has certainly lasted for inner, and at most for outer.
	inner, outer interval
}

type incidentTruth struct {
	began  time.Time
	faults []*causedFault
	// writes has the acknowledged puts of each region, and answers the responses of each store.
	writes, answers map[uint64][]interval
	// leaders has those that have answered as such, by region and term.
	leaders map[[2]uint64]uint64
}

// had reports whether a store may have had a fault of some kinds during a time.
func (t *incidentTruth) had(storeID uint64, during interval, kinds ...string) bool {
	return slices.ContainsFunc(t.faults, func(f *causedFault) bool {
		return f.store == storeID && slices.Contains(kinds, f.kind) && f.outer.overlaps(during)
	})
}

// wasAway reports whether a store may not have worked at some moment of a time.
func (t *incidentTruth) wasAway(storeID uint64, during interval) bool {
	return t.had(storeID, during, sigkill, sigterm, sigstop) || hasStall(t.answers[storeID], during)
}

// outThroughout returns the stores that did not run during a whole time.
func (t *incidentTruth) outThroughout(during interval) (storeIDs []uint64) {
	for _, f := range t.faults {
		if f.kind != unlinked && f.inner.covers(during) {
			storeIDs = append(storeIDs, f.store)
		}
	}
	return storeIDs
}

// wasUnlinked reports whether a link between two stores had a fault.
func (t *incidentTruth) wasUnlinked(a, b uint64, during interval) bool {
	isIt := func(l link) bool { return l == link{a, b} || l == link{b, a} }
	return slices.ContainsFunc(t.faults, func(f *causedFault) bool {
		return f.outer.overlaps(during) && slices.ContainsFunc(f.links, isIt)
	})
}

func (t *incidentTruth) wasApart(a, b uint64, during interval) bool {
	during = during.grown(aftermathMax, 0)
	return t.wasUnlinked(a, b, during) || t.wasAway(a, during) || t.wasAway(b, during) || t.diskWasSlow(during)
}

// diskWasSlow reports whether writes have stalled without any fault. A store that waits for its disk
// still answers, but may be silent to the others.
func (t *incidentTruth) diskWasSlow(during interval) bool {
	hadFault := slices.ContainsFunc(t.faults, func(f *causedFault) bool { return f.outer.overlaps(during) })
	return !hadFault && t.writesStalled(during)
}

func (t *incidentTruth) writesStalled(during interval) bool {
	for _, writes := range t.writes {
		if hasStall(writes, during) {
			return true
		}
	}
	return false
}

type shownEvent struct {
	eventLine
	shownAt time.Time
}

// toldPeriod is the time for which something is told to have lasted for certain.
type toldPeriod struct {
	begin shownEvent
	interval
}

func (p toldPeriod) isOutageOf(storeID uint64) bool {
	return p.begin.Store == storeID && (p.begin.Kind == "down" || p.begin.Kind == "stop")
}

// endingKinds has the kind of event that ends each period.
var endingKinds = map[string]string{"down": "back", "stop": "back", "link_lost": "link_back", "unavailable": "available"}

func periodsOf(events []shownEvent) (periods []toldPeriod) {
	for i, begin := range events {
		if endingKinds[begin.Kind] == "" {
			continue
		}
		p := toldPeriod{begin, interval{begin.Time, never}}
		for j, e := range events {
			// A period may begin just as the one before it ends.
			isEarlier := e.Time.Before(begin.Time) || e.Time.Equal(begin.Time) && j < i
			if e.Store != begin.Store || isEarlier {
				continue
			}
			isEnd := e.Kind == endingKinds[begin.Kind] && e.Region == begin.Region && e.OtherStore == begin.OtherStore
			// The links of a store end with its process.
			isRestart := begin.Kind == "link_lost" && (e.Kind == "stop" || e.Kind == "gap")
			if end := cmp.Or(e.Earliest, e.Time); (isEnd || isRestart) && end.Before(p.to) {
				p.to = end
			}
		}
		periods = append(periods, p)
	}
	return periods
}

func (t *incidentTruth) untrueEvents(events []shownEvent) (problems []string) {
	for _, e := range events {
		if e.Time.After(t.began) && (e.Time.After(e.shownAt) || !t.isTrue(e) || t.lacksLeader(e, events)) {
			problems = append(problems, fmt.Sprintf("this is untrue: %v", e))
		}
	}
	for _, p := range periodsOf(events) {
		if p.to.Equal(never) {
			continue // The test has ended during a stall of the machine.
		}
		for regionID, writes := range t.writes {
			isAbout := p.begin.Kind == "unavailable" && cmp.Or(p.begin.Region, regionID) == regionID
			if isAbout && hasWithin(writes, p.interval) {
				problems = append(problems, fmt.Sprintf("region %d took a write within %v, after: %v", regionID, p.interval, p.begin))
			}
		}
		if p.begin.Kind == "down" && hasWithin(t.answers[p.begin.Store], p.grown(-timeErrorMax, -2*timeErrorMax)) {
			problems = append(problems, fmt.Sprintf("the store answered within %v, after: %v", p.interval, p.begin))
		}
	}
	return problems
}

// lacksLeader reports whether an event calls a region available whose last leader has been killed.
func (t *incidentTruth) lacksLeader(e shownEvent, events []shownEvent) bool {
	var elected shownEvent
	for _, other := range events {
		isBefore := other.Time.Before(e.Time.Add(stallMin))
		if other.Kind == "leader" && other.Region == e.Region && other.Term > elected.Term && isBefore {
			elected = other
		}
	}
	return e.Kind == "available" && slices.ContainsFunc(t.faults, func(f *causedFault) bool {
		wasMeanwhile := f.outer.from.After(elected.Time) && f.inner.from.Before(e.Time.Add(-stallMin))
		return f.kind == sigkill && f.store == elected.Store && wasMeanwhile
	})
}

func (t *incidentTruth) isTrue(e shownEvent) bool {
	about := interval{cmp.Or(e.Earliest, e.Time), e.Time}.grown(timeErrorMax, timeErrorMax)
	out := t.outThroughout(about)
	runs := !slices.Contains(out, e.Store)
	switch e.Kind {
	case "down":
		return t.wasAway(e.Store, about)
	case "back":
		return runs && t.wasAway(e.Store, about.grown(aftermathMax, 0))
	case "stop":
		return t.had(e.Store, about, sigterm)
	case "start", "gap":
		return runs && t.had(e.Store, about, sigkill)
	case "link_lost":
		return t.wasApart(e.Store, e.OtherStore, about)
	case "link_back":
		isCut := slices.ContainsFunc(t.faults, func(f *causedFault) bool {
			both := slices.Contains(f.links, link{e.Store, e.OtherStore}) && slices.Contains(f.links, link{e.OtherStore, e.Store})
			return both && f.inner.covers(about)
		})
		return !isCut && !slices.Contains(out, e.OtherStore)
	case "leader":
		return cmp.Or(t.leaders[[2]uint64{e.Region, e.Term}], e.Store) == e.Store && (runs || strings.Contains(e.Text, "was seen"))
	case "step_down", "campaign":
		return runs && (t.wasApart(e.Store, e.Store%3+1, about) || t.wasApart(e.Store, (e.Store+1)%3+1, about))
	case "available":
		return len(out) <= 1
	case "unavailable": // Its period is compared with the writes.
		return true
	case "transfer":
		return t.had(e.Store, about.grown(aftermathMax, 0), sigterm) || runs
	case "snapshot", "health":
		return runs
	}
	return false
}

// untold returns the faults that some events should have, and lack.
func (t *incidentTruth) untold(events []shownEvent) (problems []string) {
	periods := periodsOf(events)
	want := func(what string, during interval, isIt func(toldPeriod) bool) {
		tells := func(p toldPeriod) bool {
			bounds := interval{cmp.Or(p.begin.Earliest, p.from), p.to}
			return isIt(p) && bounds.grown(timeErrorMax, timeErrorMax).covers(during)
		}
		if during.length() >= toldMin && !slices.ContainsFunc(periods, tells) {
			problems = append(problems, fmt.Sprintf("%s during %v is not told", what, during))
		}
	}
	outages := slices.DeleteFunc(slices.Clone(t.faults), func(f *causedFault) bool { return f.kind == unlinked })
	for i, f := range outages {
		want(fmt.Sprint("the outage of S", f.store), f.inner, func(p toldPeriod) bool { return p.isOutageOf(f.store) })
		for _, other := range outages[:i] {
			want("the loss of the majority", f.inner.shared(other.inner), isBlackout)
		}
	}
	for _, e := range events {
		// A store that has just been killed leads nothing, and its regions take an election timeout.
		at := slices.IndexFunc(outages, func(f *causedFault) bool { return f.kind == sigkill && t.ledUntil(e, f, events) })
		isTold := func(p toldPeriod) bool {
			return p.begin.Kind == "unavailable" && p.begin.Region == e.Region && p.overlaps(outages[at].outer.grown(0, timeErrorMax))
		}
		if at >= 0 && !slices.ContainsFunc(periods, isTold) {
			problems = append(problems, fmt.Sprintf("the failover of region %d is not told: %v", e.Region, outages[at]))
		}
	}
	return problems
}

// ledUntil reports whether an event is the last election before a fault of its winner, and the region
// then took no write for a while.
func (t *incidentTruth) ledUntil(e shownEvent, f *causedFault, events []shownEvent) bool {
	if e.Kind != "leader" || e.Store != f.store || e.Time.After(f.outer.from) {
		return false
	}
	after := interval{f.inner.from, f.inner.from.Add(stallMin)}
	isReplaced := slices.ContainsFunc(events, func(next shownEvent) bool {
		return next.Kind == "leader" && next.Region == e.Region && next.Term > e.Term && next.Time.Before(after.to)
	})
	return !isReplaced && !hasWithin(t.writes[e.Region], after) && len(t.outThroughout(after)) == 1
}

func isBlackout(p toldPeriod) bool { return p.begin.Kind == "unavailable" && p.begin.Region == 0 }

// areLastingFaultsTold reports whether the events say all that can be known while the faults last.
func (t *incidentTruth) areLastingFaultsTold(events []shownEvent) bool {
	open := slices.DeleteFunc(periodsOf(events), func(p toldPeriod) bool { return !p.to.Equal(never) })
	now := interval{time.Now(), time.Now()}
	out, ended := t.outThroughout(now), 0
	for _, id := range out {
		if !slices.ContainsFunc(open, func(p toldPeriod) bool { return p.isOutageOf(id) }) {
			return false
		}
		if t.had(id, now, sigkill, sigterm) {
			ended++
		}
	}
	for _, f := range t.faults {
		for _, l := range f.links {
			isLost := func(p toldPeriod) bool { return link{p.begin.Store, p.begin.OtherStore} == l }
			if f.inner.covers(now) && !slices.Contains(out, l.from) && !slices.ContainsFunc(open, isLost) {
				return false
			}
		}
	}
	return ended < 2 || slices.ContainsFunc(open, isBlackout)
}

// shownHealth is true if it was so at some moment of its interval.
type shownHealth struct {
	by string
	interval
	isHealthy, isServing bool
	texts                []string
}

var (
	calledDown    = regexp.MustCompile(`S\d is down,|(is|are) down \(.*?\)`)
	calledSilent  = regexp.MustCompile(`S\d (does|did) not answer|not answer \(.*?\)|S\d cannot be reached`)
	calledRunning = regexp.MustCompile(`S\d runs`)
	calledApart   = regexp.MustCompile(`S\d (and|cannot reach) S\d( cannot reach|[,;])`)
	storeName     = regexp.MustCompile(`S\d`)
)

func storesIn(text string, claim *regexp.Regexp) (storeIDs []uint64) {
	for _, name := range storeName.FindAllString(claim.FindString(text), -1) {
		storeIDs = append(storeIDs, uint64(name[1]-'0'))
	}
	return storeIDs
}

func (t *incidentTruth) untrueHealth(reports []shownHealth) (problems []string) {
	for _, h := range reports {
		want := func(holds bool, text string) {
			if !holds && h.to.After(t.began) {
				problems = append(problems, fmt.Sprintf("%s said for %v: %s", h.by, h.interval, text))
			}
		}
		out := t.outThroughout(h.interval)
		want(!h.isHealthy || len(out) == 0, "healthy")
		want(!h.isServing || len(out) <= 1, "all keys are served")
		for _, text := range h.texts {
			for _, id := range storesIn(text, calledDown) {
				want(t.had(id, h.interval, sigkill, sigterm), text)
			}
			for _, id := range storesIn(text, calledSilent) {
				want(t.wasAway(id, h.interval), text)
			}
			for _, id := range storesIn(text, calledRunning) {
				want(!slices.Contains(out, id) && !t.isOnlyOut(id, h), text)
			}
			if ids := storesIn(text, calledApart); len(ids) == 2 {
				want(t.wasApart(ids[0], ids[1], h.interval), text)
			}
			want(!strings.Contains(text, "enough of its voters run") || len(out) <= 1, text)
			want(!strings.Contains(text, "being added"), text)
			if strings.Contains(text, "no leader:") {
				want(t.writesStalled(h.interval), text)
			}
		}
	}
	return problems
}

// isOnlyOut reports whether a store does not run when a report is shown, and nobody had a reason to
// miss it while it still did. No lag of the report then excuses "it runs, but is not heard".
func (t *incidentTruth) isOnlyOut(storeID uint64, h shownHealth) bool {
	return slices.ContainsFunc(t.faults, func(f *causedFault) bool {
		before := interval{f.outer.from, f.outer.from}.grown(pageLagMax, -stallMin)
		isOut := f.store == storeID && f.kind != unlinked && f.inner.covers(interval{h.to, h.to})
		return isOut && !t.wasApart(storeID, storeID%3+1, before) && !t.wasApart(storeID, (storeID+1)%3+1, before)
	})
}
