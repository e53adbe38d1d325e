// Package finding says what an account shows, the most important thing first.
package finding

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Finding is one thing that the logs show, however often it happened.
type Finding struct {
	// These are the fields of explain.Finding, which describes them.
	Kind, Text      string
	Members, Advice []string
	Regions         []uint64
	Count           int
	First, Last     int64
	Worst           time.Duration
	Causes          []trouble.Cause
	Evidence        []account.Evidence

	// Words is Text as data.
	Words phrase.Phrase
	// Brief says the same in a clause, such as "m1 has no leader".
	Brief   phrase.Phrase
	Rank    rank
	Next    trouble.Advice
	Cluster *account.Cluster // whose recording shows it, or nil
	Change  *cause.Change    // that it is about, or its example
	// IsUndecided means that more logs would say more.
	IsUndecided bool

	total *total // if it is about a trouble
	// partOf is the finding whose paragraph includes it, or nil.
	partOf   *Finding
	relation relation
}

// add continues the text.
func (f *Finding) add(sentences ...phrase.Phrase) {
	f.Words = phrase.Paragraph(f.Words, phrase.Paragraph(sentences...))
}

// IsSummary reports whether a finding stands for several that can be listed one by one.
func (f Finding) IsSummary() bool {
	return f.Kind == "leader_changes" || f.total == nil && len(f.Regions) > ListedChangesMax
}

// rank is how important a finding is. The lowest comes first.
type rank uint8

const (
	noLeaderRank rank = iota
	BlockingRank
	restartsRank
	changeRank
	electionRank
	stopRank
	troubleRank
	SteadyRank
	minorRank
)

// regionsListedMax is how many regions a finding lists.
const regionsListedMax = 1000

// finder has what all findings are made from.
type finder struct {
	*account.Account
	changes  []*cause.Change
	findings []Finding
	// told has the lines that a finding has explained.
	told map[*fact.Fact]bool
	// listsAll: each change of leader is a finding of its own.
	listsAll bool
}

// Find returns what the logs show, the most important thing first. There is at least one finding if there is a line of etcd or TiKV.
// Consequences follow their cause. Many like changes of leader are one finding, unless listsAll is set.
func Find(l *account.Account, changes []*cause.Change, listsAll bool) []Finding {
	f := &finder{Account: l, changes: changes, told: map[*fact.Fact]bool{}, listsAll: listsAll}
	byCluster := cause.ChangesByCluster(changes)
	for _, c := range l.Clusters {
		if c.Program != trouble.TiKV {
			f.findInCluster(c, byCluster[c])
		}
	}
	f.findInRegions(byCluster)
	for _, m := range l.Writers() {
		f.findRestarts(m)
	}
	if f.findTroubles(false); len(f.findings) == 0 {
		f.findTroubles(true)
	}
	if len(f.findings) == 0 && len(l.Sources) > 0 {
		f.findNothing()
	}
	slices.SortStableFunc(f.findings, func(a, b Finding) int { return cmp.Compare(a.Rank, b.Rank) })
	all := fold(lists.Map(f.findings, func(found Finding) *Finding { return &found }), listsAll)
	if i := slices.IndexFunc(all, func(found Finding) bool { return found.Kind == "no_change" }); i > 0 && len(changes) == 0 {
		if first, steady := &all[0], all[i]; first.Rank == troubleRank && first.First >= steady.First {
			first.add(prose.Sentence("The logs show no change of leader until {time}.", l.Clock.Time(steady.Last)))
		}
	}
	for i, found := range all {
		all[i].Text, all[i].Advice = found.Words.String(), found.Next.Sentences()
	}
	return all
}

func (f *finder) add(found Finding) {
	if !logtime.IsTime(found.First) {
		found.First, found.Last = 0, 0
	}
	if found.Members == nil {
		found.Members = lists.Map(found.Evidence, func(e account.Evidence) string { return e.Member })
	}
	found.Members, found.Count, found.Last = lists.Distinct(found.Members), max(found.Count, 1), max(found.Last, found.First)
	if c := found.Cluster; c != nil && c.Region != 0 && found.Regions == nil {
		found.Regions = []uint64{c.Region}
	}
	found.Regions = found.Regions[:min(len(found.Regions), regionsListedMax)]
	f.findings = append(f.findings, found)
}

// A finding is part of another if the catalogue says that the other's kind causes it, and both are of the same cluster and time.

// relation is why a finding is part of another. If several apply between two findings, the last one counts.
type relation uint8

const (
	unrelated   relation = iota
	follows              // It is a consequence.
	repeats              // It says nothing new, and is no finding at all.
	accompanies          // It is evidence of the cause that the other one states, or too small for a paragraph.
)

// relationTo says whether a finding is part of another.
func (f *Finding) relationTo(cause *Finding) relation {
	own, effects := cmp.Or(f.total, &total{Trouble: &trouble.Trouble{}}), trouble.Consequences[cause.Kind]
	if cause.total != nil {
		effects = cause.total.Causes
	}
	switch first, last := cause.period(); {
	case f.Last < first || f.First > last || !f.mayShareCluster(cause):
	case f.total == nil && f.Brief.IsEmpty(), f.Kind == "leader_changes": // One would go unsaid, and the other has many causes.
	case slices.Contains(cause.Causes, own.Explains):
		return accompanies
	case cause.isAmong(own.Repeats) && (cause.goesOn() || f.isWithin(cause)):
		return repeats
	case f.isAmong(effects) && f.coincides(cause):
		return follows
	}
	return unrelated
}

// isAmong reports whether some kinds have that of a finding, or the cause of its change of leader.
func (f *Finding) isAmong(kinds trouble.Kinds) bool {
	return kinds.Has(f.Kind) || f.total != nil && kinds.Has(f.total.As) || len(f.Causes) > 0 && kinds.Has(string(f.Causes[0]))
}

func (f *Finding) mayShareCluster(other *Finding) bool {
	if f.total == nil || other.Cluster == nil {
		return f.Cluster == other.Cluster || other.total != nil && other.mayShareCluster(f)
	}
	return slices.ContainsFunc(foremost(f.total.members), func(m *account.Member) bool { return mayBeIn(m, other.Cluster) })
}

// foremost keeps the time linear if very many members have a trouble.
func foremost[T any](all []T) []T { return all[:min(len(all), 2*wording.MembersMax)] }

// mayBeIn reports whether a member is in a cluster, or no line says in which one it is. All stores of TiKV are one, apart from their PD.
func mayBeIn(m *account.Member, c *account.Cluster) bool {
	isTiKV, isUnknown := m.Cluster.Program == trouble.TiKV, m.Anonymous || len(c.Members) == 1 && c.ByName[0].Anonymous
	return isTiKV == (c.Program == trouble.TiKV) && (isTiKV || isUnknown || m.Cluster == c)
}

// lagMicros is how far apart the lines about a cause and its consequence may be: many are only written after a timeout.
const lagMicros = 20 * logtime.Second

// period returns when the lines about a finding and its consequences may be.
func (f *Finding) period() (first, last int64) {
	lag, before := max(lagMicros, (f.Last-f.First)/10), f.Worst
	if f.Change != nil {
		before = max(before, f.Change.WithoutLeader)
	}
	return f.First - before.Microseconds() - lag, f.Last + lag
}

// goesOn reports whether a finding holds until somebody repairs it, whether or not lines say so.
func (f *Finding) goesOn() bool { return f.Rank <= BlockingRank }

func (f *Finding) isWithin(other *Finding) bool {
	first, last := other.period()
	return f.First >= first && (f.Last <= last || other.goesOn() && f.First <= last)
}

// coincides reports whether a cause can account for a finding: for all lines about a symptom, or for the beginning of anything else.
func (f *Finding) coincides(cause *Finding) bool {
	if isSymptom := f.total != nil && f.total.Severity != trouble.Blocking; isSymptom || cause.total == nil {
		isAboutPeers := cause.total != nil && (f.Kind == "unreachable" || f.Kind == "dropped_messages")
		return f.isWithin(cause) && (!isAboutPeers || cause.total.explainsAll(foremost(f.total.tallies)))
	}
	return slices.ContainsFunc(foremost(cause.total.tallies), f.mayFollow)
}

// explainsAll reports whether a trouble can be why members could not send to others. Lines that do not say how that failed may have any
// reason, so they contradict nothing.
func (t *total) explainsAll(failed []written) bool {
	contradicts := func(w written) bool { return w.saysHow() && !t.explains(w) }
	return slices.ContainsFunc(failed, t.explains) && !slices.ContainsFunc(failed, contradicts)
}

// explains reports whether a trouble can be why a member could not send to another one. A process that has ended is missed by the others,
// and is no reason for what it could not reach itself. One that runs, and fails at TLS or is in another cluster, accepts connections.
func (t *total) explains(failed written) bool {
	causes := foremost(t.tallies)
	switch {
	case t.Trouble == trouble.Removal:
		return slices.ContainsFunc(causes, func(w written) bool { return failed.Peer == 0 || w.Peer == failed.Peer })
	case !t.EndsProcess():
		return !failed.saysHow()
	case slices.ContainsFunc(causes, failed.hasWriterOf):
		return t.Trouble == trouble.RemovedMember && !failed.saysHow() // The others turn it away.
	}
	mayBePeer := func(w written) bool { return w.by.Anonymous || failed.Peer == 0 || failed.Peer == w.by.ID }
	return failed.Failure.MayFollowExit() && slices.ContainsFunc(causes, mayBePeer)
}

// saysHow reports whether the lines show that the network, or the other machine, has failed a connection.
func (w written) saysHow() bool { return w.Failure.IsClear() && w.Failure != trouble.Inactive }

// hasWriterOf reports whether other lines are about the same process. systemd and the kernel write about it under their own names.
func (w written) hasWriterOf(other written) bool {
	host := w.Worst.Source.Host
	return w.by == other.by || other.by.Anonymous && host != "" && host == other.Worst.Source.Host
}

// mayFollow reports whether some lines about a trouble can be why a member has no leader, or why its process has ended.
func (f *Finding) mayFollow(lines written) bool {
	isOtherProcess := trouble.Exits.Has(f.Kind) && !slices.Contains(f.Members, lines.by.Name)
	if f.Kind == "leader_changed" && lines.blocks() {
		isOtherProcess = f.Change.Old == nil || f.Change.From() != lines.by && f.Change.From().Store != lines.by
	}
	isNamed := !lines.by.Anonymous || lines.by.Cluster.Program == trouble.TiKV
	isExcluded := lines.isAboutClients() || !lines.blocks() && f.statesOtherCause(lines.Trouble)
	if isOtherProcess && isNamed || isExcluded || f.precedesStalls(lines) {
		return false
	}
	until := min(f.Last, f.First+lagMicros) + lagMicros/4
	if lines.blocks() {
		until = f.Last + lagMicros/2
	}
	return f.First == 0 || lines.SampleIn(f.First-lagMicros, until) != nil
}

// precedesStalls reports whether a leader was elected before some stalls. Their lines say how long they took, so they need no allowance
// for being written late.
func (f *Finding) precedesStalls(lines written) bool {
	if f.Kind != "leader_changed" || f.First == 0 || lines.Trouble.Explains != trouble.Disk || lines.Earliest.Took == 0 {
		return false
	}
	// A member cannot win while its disk hangs, because it has to save its term first.
	if f.Change.To() == lines.by {
		return lines.Earliest.At > f.First
	}
	// The line about the election may have only whole seconds.
	return lines.Earliest.Began() > f.Last+logtime.Second
}

// statesOtherCause reports whether the lines of a finding show a cause by themselves. Refused votes do, unless slow disks have split them.
func (f *Finding) statesOtherCause(t *trouble.Trouble) bool {
	saysWhy := func(e account.Evidence) bool {
		return e.Fact.Failure.IsClear() || e.Fact.Rejected && t.Explains != trouble.Disk
	}
	return len(f.Causes) > 0 && !slices.Contains(f.Causes, trouble.Unknown) || slices.ContainsFunc(f.Evidence, saysWhy)
}

// isAsideOf reports whether a finding is too small for a paragraph beside the most important one.
func (f *Finding) isAsideOf(first *Finding) bool {
	switch {
	case f.Rank == minorRank || f.Kind == "no_change" || f.Kind == "leader":
		return first.Rank != SteadyRank
	case f.Kind == "leader_changed" && f.Change != nil && f.Change.Old == nil:
		return first.Rank < f.Rank && first.Cluster == f.Cluster
	case f.Rank == stopRank || f.Kind == "single_member":
		return first.Rank < stopRank && f.isWithin(first) && f.mayShareCluster(first)
	}
	return false
}

func (f *Finding) root() *Finding {
	for f.partOf != nil {
		f = f.partOf
	}
	return f
}

// relate finds what each finding is part of. They are in order of rank. listsAll keeps a paragraph for each change of leader.
func relate(findings []*Finding, listsAll bool) {
	const causesOfKindMax = 20 // keeps the time linear
	counts := map[string]int{}
	causes := slices.DeleteFunc(slices.Clone(findings), func(f *Finding) bool {
		counts[f.Kind]++
		return counts[f.Kind] > causesOfKindMax && f.total == nil || f.Rank == minorRank
	})
	for _, f := range findings {
		if listsAll && f.Kind == "leader_changed" {
			continue
		}
		var closest *Finding
		for _, cause := range causes {
			if how := f.relationTo(cause); how > f.relation && how >= cause.relationTo(f) && cause.root() != f {
				closest, f.relation = cause, how
			}
		}
		if f.partOf = closest; closest == nil && f.isAsideOf(findings[0]) && findings[0].root() != f {
			f.partOf, f.relation = findings[0], accompanies
		}
	}
}

// fold returns each cause followed by its parts, in the place of the most important of them.
func fold(findings []*Finding, listsAll bool) (folded []Finding) {
	relate(findings, listsAll)
	for _, group := range lists.GroupBy(findings, (*Finding).root) {
		cause, parts := group[0].root(), lists.Filter(group, func(f *Finding) bool { return f.partOf != nil && f.relation != repeats })
		cause.include(parts)
		folded = append(append(folded, *cause), lists.Map(parts, func(f *Finding) Finding { return *f })...)
	}
	return folded
}

// A paragraph has clauses for up to partsMax parts. Those for symptoms end at wordsMax, with its advice, which leaves room for the notes.
const partsMax, wordsMax = 3, 76

// include continues a finding with a clause and a line for each of its most important parts.
func (f *Finding) include(parts []*Finding) {
	clauses, told, own := map[phrase.Template][]phrase.Phrase{}, map[string]bool{}, f.Words
	var afterwards []phrase.Phrase
	for _, part := range parts {
		if f.total != nil && f.Change == nil && part.total == nil && part.relation == follows { // The page can play its election.
			f.Cluster, f.Change = part.Cluster, part.Change
		}
		brief, line := part.Brief.String(), slices.IndexFunc(part.Evidence, f.lacks)
		if isShown := line < 0 && part.total != nil; isShown || part.Rank == SteadyRank || len(told) == partsMax || told[brief] {
			continue
		}
		told[brief], f.Evidence = true, slices.Concat(f.Evidence, part.Evidence[max(line, 0):line+1])
		slices.SortStableFunc(f.Evidence, evidenceByTime)
		if fits := len(strings.Fields(f.Words.String()+" "+f.Next.Next+" "+brief)) < wordsMax; brief == "" || !fits && part.Rank >= electionRank {
			continue
		}
		if link := part.link(); link == later {
			afterwards = append(afterwards, prose.Sentence(later, logtime.Span(part.First-f.Last), part.Brief))
		} else {
			clauses[link] = append(clauses[link], part.Brief)
		}
		f.Words = own
		for _, link := range []phrase.Template{proven, likely, around, also, earlier} {
			f.add(prose.Sentence(link, phrase.Clauses(", ", ", and ", clauses[link])).If(clauses[link] != nil))
		}
		f.add(afterwards...)
	}
}

func (f *Finding) lacks(line account.Evidence) bool {
	return !slices.ContainsFunc(f.Evidence, func(old account.Evidence) bool { return old.At == line.At && old.Text == line.Text })
}

const (
	proven, likely        phrase.Template = "As a result, {clauses}.", "That is probably why {clauses}."
	around, also, earlier phrase.Template = "Around that time, {clauses}.", "Also, {clauses}.", "Earlier, {clauses}."
	later                 phrase.Template = "{duration} later, {clause}."
)

// link returns the sentence that has the clause of a part. Logs prove why a process has ended. Otherwise, they show only that the times fit.
func (f *Finding) link() phrase.Template {
	cause := f.root()
	switch _, last := cause.period(); {
	case f.relation != follows && cause.First != 0 && f.First > last:
		return later
	case f.relation != follows && f.Last < cause.First:
		return earlier
	case f.relation != follows || f.partOf.relation == accompanies && cause.total != nil:
		return also
	case cause.total == nil:
		return around
	case f.Kind == "restart_loop" && cause.total.worst.Kind == wording.Crashed:
		return proven
	}
	return likely
}

// Paragraphs returns the findings that an answer shows: all but those that are part of one before them.
func Paragraphs(findings []Finding) []Finding {
	kinds := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool {
		isPart := f.partOf != nil && kinds[f.root().Kind]
		kinds[f.Kind] = true
		return isPart
	})
}
