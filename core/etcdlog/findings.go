package etcdlog

import (
	"cmp"
	"slices"
	"time"
)

// Finding is one thing that the logs show, however often it happened.
type Finding struct {
	// Kind is a word such as no_leader or slow_disk. docs/logs.md lists them.
	Kind string
	// Text says what happened, how often and for how long.
	Text string
	// Members are those whose logs show it, and Regions the first of the regions of TiKV that it is about.
	Members []string
	Regions []uint64
	// Count is how often it happened. First and Last are in microseconds since 1970, or 0 if the lines have no times.
	Count       int
	First, Last int64
	// Worst is the longest of the durations that it is about, or 0.
	Worst time.Duration
	// Causes are those of a change of leader, or of most of many changes.
	Causes   []Cause
	Evidence []Evidence
	// Advice says what to look at next, and what the documentation recommends. Commands are between backticks.
	Advice []string

	// words is Text as data.
	words   phrase
	rank    rank
	advice  advice
	cluster *cluster // whose recording shows it, or nil
	change  *Change  // that it is about, or its example
	// isUndecided means that more logs would say more.
	isUndecided bool
}

// add continues the text.
func (f *Finding) add(sentences ...phrase) { f.words = paragraph(f.words, paragraph(sentences...)) }

// rank is how important a finding is. The lowest comes first.
type rank uint8

const (
	noLeaderRank rank = iota
	blockingRank
	restartsRank
	changeRank
	electionRank
	stopRank
	troubleRank
	steadyRank
	minorRank
)

// regionsListedMax is how many regions a finding lists.
const regionsListedMax = 1000

// finder has what all findings are made from.
type finder struct {
	*Logs
	changes  []Change
	totals   map[troubleKey]*total
	findings []Finding
	// told has the events that a finding has explained.
	told map[*event]bool
	// listsAll: each change of leader is a finding of its own.
	listsAll bool
	// hasPassed: totals has the troubles that have ended.
	hasPassed bool
}

// Findings returns what the logs show, the most important thing first. There is at least one finding if there is a line of etcd or TiKV.
// Many like changes of leader are one finding. Call it after Changes, with its result.
func (l *Logs) Findings(changes []Change) []Finding { return l.findings(changes, false) }

// AllFindings is like Findings, but each change of leader is a finding of its own.
func (l *Logs) AllFindings(changes []Change) []Finding { return l.findings(changes, true) }

func (l *Logs) findings(changes []Change, listsAll bool) []Finding {
	f := &finder{Logs: l, changes: changes, told: map[*event]bool{}, listsAll: listsAll}
	f.addUp(false)
	byCluster := changesByCluster(changes)
	for _, c := range l.found {
		if c.program != tikv {
			f.findInCluster(c, byCluster[c])
		}
	}
	f.findInRegions(byCluster)
	for _, m := range l.writers() {
		f.findRestarts(m)
	}
	f.findTroubles()
	if len(f.findings) == 0 {
		f.addUp(true)
		f.findTroubles()
		for i := range f.findings {
			f.findings[i].add(sentence("Later lines show that this has passed."))
		}
	}
	if len(l.sources) > 0 && !slices.ContainsFunc(f.findings, func(found Finding) bool { return found.rank <= steadyRank }) {
		f.findNothing()
	}
	slices.SortStableFunc(f.findings, func(a, b Finding) int { return cmp.Compare(a.rank, b.rank) })
	if i := slices.IndexFunc(f.findings, func(found Finding) bool { return found.Kind == "no_change" }); i > 0 && len(changes) == 0 {
		if first, steady := &f.findings[0], f.findings[i]; first.rank == troubleRank && first.First >= steady.First {
			first.add(sentence("The logs show no change of leader until {time}.", l.clock.time(steady.Last)))
		}
	}
	given := map[advice]bool{}
	for i := range f.findings {
		found := &f.findings[i]
		found.Text = found.words.String()
		if found.Advice = found.advice.sentences(); given[found.advice] {
			found.advice = advice{} // A report says it once.
		}
		given[found.advice] = true
	}
	return f.findings
}

func changesByCluster(changes []Change) map[*cluster][]*Change {
	byCluster := map[*cluster][]*Change{}
	for i := range changes {
		byCluster[changes[i].cluster] = append(byCluster[changes[i].cluster], &changes[i])
	}
	return byCluster
}

// writers returns the members and stores that have a log.
func (l *Logs) writers() []*member {
	var all []*member
	for _, c := range l.found {
		for _, m := range c.sorted() {
			if c.program != tikv && (m.hasLog() || len(m.tallies) > 0) {
				all = append(all, m)
			}
		}
	}
	return append(all, l.stores...)
}

func (f *finder) add(found Finding) {
	if !isTime(found.First) {
		found.First, found.Last = 0, 0
	}
	if found.Members == nil {
		for _, e := range found.Evidence {
			found.Members = append(found.Members, e.Member)
		}
	}
	found.Members, found.Count, found.Last = distinct(found.Members), max(found.Count, 1), max(found.Last, found.First)
	if c := found.cluster; c != nil && c.region != 0 && found.Regions == nil {
		found.Regions = []uint64{c.region}
	}
	f.findings = append(f.findings, found)
}

// findInCluster says who leads a cluster of etcd, and why that has changed.
func (f *finder) findInCluster(c *cluster, changes []*Change) {
	if f.findSingleMember(c, changes) {
		return
	}
	var loss *Change
	if n := len(changes); n > 0 && changes[n-1].next == nil {
		changes, loss = changes[:n-1], changes[n-1]
	}
	episodes := c.episodes()
	f.findChanges(c, changes, episodes)
	f.findLeaderless(c, loss, episodes)
	f.findLostContact(c, episodes)
	if loss == nil {
		f.findUnwanted(c)
	}
	if len(changes) == 0 && loss == nil {
		f.findSteady(c)
	}
}
