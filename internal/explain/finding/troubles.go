package finding

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// total adds up the tallies of a trouble: either those of TiKV's stores, or all others.
type total struct {
	*trouble.Trouble
	finder      *finder
	count       int
	first, last int64
	worst       *fact.Fact
	members     []*account.Member
	tallies     []written // the one that says most first
}

// written is a tally, and whose lines it counts.
type written struct {
	*fact.Tally
	by *account.Member
}

// findTroubles adds a finding for each trouble that has passed, or for each of the others.
func (f *finder) findTroubles(passed bool) {
	totals := map[*trouble.Trouble][2]*total{}
	for _, m := range f.Writers() {
		for _, t := range m.Tallies {
			if m.HasPassed(t) == passed {
				both, i := totals[t.Trouble], lists.OneIf(m.Cluster.Program == trouble.TiKV)
				both[i] = cmp.Or(both[i], &total{Trouble: t.Trouble, finder: f})
				both[i].add(written{t, m})
				totals[t.Trouble] = both
			}
		}
	}
	for _, which := range trouble.All {
		for _, t := range totals[which] {
			if t != nil && t.Severity != trouble.Hidden && (len(f.findings) == 0 || !t.isFallback()) {
				found := t.finding()
				if passed {
					found.add(prose.Sentence("Later lines show that this has passed."))
					found.Next = trouble.Advice{}
				}
				f.add(found)
			}
		}
	}
}

// add counts a tally. If it overlaps with a like one from another source, they are the same lines in two files.
func (t *total) add(next written) {
	count := next.Count
	for _, old := range t.tallies[max(len(t.tallies)-fact.TalliesMax, 0):] {
		if old.TallyKey == next.TallyKey && old.Earliest.Source != next.Earliest.Source && old.First <= next.Last && next.First <= old.Last {
			count = min(count, max(next.Count-old.Count, 0))
		}
	}
	t.count, t.first, t.last = t.count+count, min(cmp.Or(t.first, next.First), next.First), max(t.last, next.Last)
	if t.worst == nil || next.Worst.Took > t.worst.Took {
		t.worst = next.Worst
	}
	if n := len(t.members); n == 0 || t.members[n-1] != next.by {
		t.members = append(t.members, next.by)
	}
	t.tallies = append(t.tallies, next)
}

// fewLinesMax is how many lines about a trouble a healthy cluster may have.
const fewLinesMax = 19

// isFallback reports whether the lines only matter if there are no others. A few connections end whenever a member stops.
func (t *total) isFallback() bool {
	saysWhy := func(tally written) bool { return tally.Failure.IsClear() || tally.Subject != "" }
	if t.Trouble == trouble.ServiceFailed && slices.ContainsFunc(t.tallies, saysWhy) { // Its last line may be the only sign of the reason.
		return slices.ContainsFunc(t.finder.findings, func(f Finding) bool { return f.total != nil && f.total.EndsProcess() })
	}
	return t.IsFallback || t.Trouble == trouble.UnreachablePeer && t.count <= fewLinesMax && !slices.ContainsFunc(t.tallies, saysWhy)
}

func (t *total) finding() Finding {
	slices.SortStableFunc(t.tallies, func(a, b written) int {
		return cmp.Or(cmp.Compare(b.Worst.Took, a.Worst.Took), lists.OneIf(b.Failure.IsClear())-lists.OneIf(a.Failure.IsClear()), b.Count-a.Count)
	})
	c := t.members[0].Cluster
	return Finding{
		Kind: t.Kind, Words: t.text(), Brief: t.fill(t.Brief), Count: t.count, First: t.first, Last: t.last, Worst: t.worst.Took, Cluster: c,
		Members: t.names(func(tally written) string { return tally.by.Name }), Regions: t.regions(), total: t,
		Evidence: t.evidence(), Rank: t.rank(), Next: cmp.Or(t.tallies[0].Failure.Advice(), t.Advice(t.program())), IsUndecided: t.IsUndecided,
	}
}

// program returns the most exact one of those that have written the lines.
func (t *total) program() trouble.Program {
	program := trouble.OtherProgram
	for _, m := range t.members {
		program = fact.MoreExact(program, m.Cluster.Program)
	}
	return program
}

func (t *total) rank() rank {
	const staleMicros = 3600 * logtime.Second
	isOver := t.last < t.finder.Clock.Last-staleMicros || t.disarmed() != nil || t.Passes == trouble.UntilLeaderFound && len(t.finder.changes) > 0
	isHarmless := t.Severity == trouble.Minor || t.worst.Took.Milliseconds() < t.HarmlessMillis && t.count <= fewLinesMax
	switch {
	case !isOver && (t.Severity == trouble.Blocking || slices.ContainsFunc(t.tallies, written.blocks)):
		return BlockingRank
	case isHarmless:
		return minorRank
	}
	return troubleRank
}

func (w written) says(words trouble.Pattern) bool {
	return strings.Contains(w.Worst.Text, string(words))
}

// blocks reports whether the lines show that a member cannot take part. TLS may fail only for clients, but only the certificate of a
// peer is compared with the address that it connects from.
func (w written) blocks() bool {
	if w.Trouble.IsTLS {
		return w.Peer != 0 || w.says("on peer endpoint") || w.says("any of DNSNames")
	}
	return w.Trouble.Severity == trouble.Blocking
}

// isAboutClients reports whether the lines are about connections that raft does not use.
func (w written) isAboutClients() bool {
	isLocal := w.Subject == "" || w.Subject == "127.0.0.1" || w.Subject == "::1"
	return w.Trouble.IsTLS && !w.blocks() && (isLocal || w.says("on client endpoint"))
}

// disarmed returns the lines that have ended an alarm, or nil.
func (t *total) disarmed() *fact.Tally {
	all := slices.Concat(lists.Map(t.members, func(m *account.Member) []*fact.Tally { return m.Tallies })...)
	return lists.Find(all, func(end *fact.Tally) bool {
		return end.Trouble == trouble.AlarmDisarmed && t.Alarm != "" && end.Subject == t.Alarm && end.Last >= t.last
	})
}

func (t *total) regions() []uint64 {
	return lists.Distinct(slices.Concat(lists.Map(t.tallies, func(w written) []uint64 { return slices.Collect(maps.Keys(w.Regions)) })...))
}

// evidence returns the worst line of the first tallies, and the earliest and the latest line if there is room.
func (t *total) evidence() (lines []account.Evidence) {
	const linesMax = 3
	add := func(by *account.Member, e *fact.Fact) {
		isSame := func(old account.Evidence) bool { return old.Text == e.Text && (old.Fact == e || len(t.tallies) > 1) }
		if len(lines) < linesMax && !slices.ContainsFunc(lines, isSame) {
			lines = append(lines, account.Evidence{File: e.Source.File.Name, Line: e.Line, At: e.At, Member: by.Name, Text: e.Text, Writer: by, Fact: e})
		}
	}
	for _, tally := range t.tallies {
		add(tally.by, tally.Worst)
	}
	add(t.tallies[0].by, t.tallies[0].Earliest)
	add(t.tallies[0].by, t.tallies[0].Latest)
	slices.SortStableFunc(lines, evidenceByTime)
	return lines
}

func evidenceByTime(a, b account.Evidence) int { return cmp.Compare(a.At, b.At) }

// text says what the lines about a trouble show.
func (t *total) text() phrase.Phrase {
	text := phrase.Paragraph(prose.AsSentence(t.fill(t.Says)), t.detail(), t.failures())
	if end := t.disarmed(); end != nil {
		return phrase.Paragraph(text, prose.Sentence("The alarm was disarmed{when}.", t.finder.Clock.During(end.Last, end.Last)))
	}
	return text
}

// fill gives a template of the catalogue its values.
func (t *total) fill(says phrase.Template) phrase.Phrase {
	return phrase.Say(says, lists.Map(says.Placeholders(), func(name string) any {
		if part := t.fill(optionalParts[name]); !part.IsEmpty() {
			return part.If(!part.Parts[0].IsEmpty())
		}
		return placeholders[name](t)
	})...)
}

// optionalParts are placeholders that are left out if the lines have no value for them.
var optionalParts = map[string]phrase.Template{
	"toPeers": " to {peers}", "withPeers": " with {peers}", "forPeers": " for {peers}", "againstPeers": " against {peers}",
	"byWorst": " by {duration}", "ofWorst": " of {duration}", "forWorst": " for {duration}", "lasting": ", lasting {duration}",
	"fromPeers": " from {peers}", "atAddresses": " at {addresses}", "inRegions": " in {regions}", "outsider": " {odd} differs from several others.",
	"lastLine": " Its last line, which raftplay does not know, was: {subject}.",
}

// placeholders are the values that the texts of the catalogue can have.
var placeholders = map[string]func(*total) phrase.Phrase{
	"odd": (*total).outsider, "againstTimeout": (*total).againstTimeout,
	"members":   func(t *total) phrase.Phrase { return listOf(t.members) },
	"often":     func(t *total) phrase.Phrase { return t.finder.Clock.Lines(t.count, t.first, t.last) },
	"when":      func(t *total) phrase.Phrase { return t.finder.Clock.During(t.first, t.last) },
	"counted":   func(t *total) phrase.Phrase { return t.Counts.Of(t.count) },
	"peers":     func(t *total) phrase.Phrase { return prose.ListOfNames(t.names(t.peer)) },
	"addresses": func(t *total) phrase.Phrase { return prose.ListOfNames(t.names(subject)) },
	"subject":   func(t *total) phrase.Phrase { return phrase.Verbatim(strings.TrimRight(subject(t.tallies[0]), ".")) },
	"others": func(t *total) phrase.Phrase {
		return prose.ListOfNames(t.names(t.other)).Or(phrase.Say("another member"))
	},
	"member": func(t *total) phrase.Phrase {
		return phrase.Say("Each of {members}", listOf(t.members)).If(listOf(t.members).String() != t.members[0].Phrase().String()).Or(listOf(t.members))
	},
	"duration": func(t *total) phrase.Phrase {
		worst := logtime.Rounded(t.worst.Took.Round(time.Second)).If(t.worst.Took > 10*time.Second).Or(logtime.Rounded(t.worst.Took))
		return phrase.Say("up to {duration}", worst).If(t.count > 1).Or(worst).If(t.worst.Took > 0)
	},
	"onConnections": func(t *total) phrase.Phrase {
		if from := t.names(subject); len(from) > 0 && !strings.Contains(from[0], "://") {
			return phrase.Say(" on connections from {names}", prose.ListOfNames(from))
		}
		to := t.names(t.other)
		return phrase.Say(" on connections to {names}", prose.ListOfNames(to)).If(len(to) > 0)
	},
	"regions": func(t *total) phrase.Phrase { return regionsCalled(t.regions()) },
	"stores": func(t *total) phrase.Phrase {
		ids := t.names(subject)
		return phrase.Plural{"store {ids}", "stores {ids}"}.Of(len(ids), prose.ListOfNames(ids)).If(len(ids) > 0).Or(phrase.Say("another store"))
	},
}

func (t *total) names(of func(written) string) (names []string) {
	return lists.Distinct(lists.Map(t.tallies, of))
}

func (t *total) peer(tally written) string {
	if tally.Peer == 0 {
		return ""
	}
	return cmp.Or(t.finder.Names[tally.Peer], strconv.FormatUint(tally.Peer, 16))
}

func subject(tally written) string          { return prose.PlainName([]byte(tally.Subject)) }
func (t *total) other(tally written) string { return cmp.Or(t.peer(tally), subject(tally)) }

// outsider is the only member that has the trouble with several peers, or is empty.
func (t *total) outsider() phrase.Phrase {
	first, odd := map[*account.Member]uint64{}, []phrase.Phrase(nil)
	for _, tally := range t.tallies {
		if first[tally.by] = cmp.Or(first[tally.by], tally.Peer); tally.Peer != 0 && tally.Peer != first[tally.by] {
			odd = append(odd, prose.AsSentence(tally.by.Phrase()))
		}
	}
	odd = prose.DistinctPhrases(odd)
	return prose.List(odd).If(len(odd) == 1)
}

// againstTimeout compares the longest wait with the election timeout.
func (t *total) againstTimeout() phrase.Phrase {
	if t.members[0].Cluster.Program == trouble.OtherProgram { // Its timeout is not known.
		return phrase.Phrase{}
	}
	length := logtime.Duration(t.members[0].Cluster.Timeout)
	byDefault := phrase.Say("the default election timeout of {duration}", logtime.Rounded(length))
	timeout := phrase.Say("the election timeout of {duration}", logtime.Rounded(length)).If(t.finder.Timeout != 0).Or(byDefault)
	if t.worst.Took > length {
		return phrase.Say(", which is more than {timeout}", timeout)
	}
	return phrase.Say(", which is within {timeout}", timeout).If(t.worst.Took > 0)
}

// detail is a sentence about what only some of the lines show, or is empty.
func (t *total) detail() phrase.Phrase {
	lines := t.evidence()
	for _, d := range t.Details {
		pattern := regexp.MustCompile(string(d.Regexp))
		for _, line := range lines {
			if groups := pattern.FindSubmatch([]byte(line.Text)); groups != nil && d.Fits(line.Writer.Cluster.Program) {
				return prose.Sentence(d.Says, lists.Map(groups[1:], func(group []byte) any { return prose.PlainName(group) })...)
			}
		}
	}
	return phrase.Phrase{}
}

// failures says how the connections to each member have failed, or is empty.
func (t *total) failures() phrase.Phrase {
	hasWords := func(w written) bool {
		return w.Failure != trouble.OtherFailure && w.Failure != trouble.Inactive && t.other(w) != ""
	}
	clearest := lists.Map(lists.GroupBy(lists.Filter(t.tallies, hasWords), t.other), func(ofMember []written) written { return ofMember[0] })
	clauses := lists.Map(lists.GroupBy(clearest, func(w written) trouble.Failure { return w.Failure }), func(alike []written) phrase.Phrase {
		return alike[0].Failure.Words().Of(len(alike), prose.ListOfNames(lists.Distinct(lists.Map(alike, t.other))))
	})
	return prose.Sentence("{clauses}.", phrase.Clauses("; ", "; ", clauses)).If(len(clauses) > 0)
}

// run is one process of a member. start is nil if it began before the log, and end if no line shows how it ended.
type run struct{ start, end *fact.Fact }

func runsOf(m *account.Member) []run {
	runs := []run{{}}
	for _, e := range m.Facts {
		now := &runs[len(runs)-1]
		switch {
		case e.Kind == wording.Started:
			runs = append(runs, run{start: e})
		case e.Kind == wording.Signaled && now.end == nil, e.Kind == wording.Crashed && (now.end == nil || now.end.Kind != wording.Signaled):
			now.end = e
		}
	}
	if first := runs[0]; len(runs) > 1 && first.end == nil && runs[1].start.At-m.First < logtime.Second {
		return runs[1:] // The log begins with the start.
	}
	return runs
}

const (
	// A member that starts loopStartsMin times, each within loopPauseMax of the last one, is in a loop. Kubernetes waits up to five minutes.
	loopStartsMin = 3
	loopPauseMax  = 15 * 60 * logtime.Second
)

// longestLoop returns the most runs in a row that began soon after each other, or nil if they are too few for a loop.
func longestLoop(runs []run) (loop []run) {
	var now []run
	for _, r := range runs[lists.OneIf(runs[0].start == nil):] {
		if len(now) > 0 && r.start.At-now[len(now)-1].start.At > loopPauseMax {
			now = nil
		}
		if now = append(now, r); len(now) >= max(len(loop), loopStartsMin) && r.start.At-now[0].start.At > logtime.Second {
			loop = now
		}
	}
	return loop
}

// findRestarts says when the process of a member ended, unless a change of leader has said that.
func (f *finder) findRestarts(m *account.Member) {
	runs, program := runsOf(m), m.Cluster.Program
	isMixed := m.Anonymous && len(m.Sources) == 0 // The starts may be those of several members.
	if loop := longestLoop(runs); loop != nil && !isMixed {
		f.addLoop(m, loop)
	}
	add := func(kind string, lines []*fact.Fact, next trouble.Advice, brief, says phrase.Template) {
		if lines = slices.DeleteFunc(lines, func(e *fact.Fact) bool { return f.told[e] }); len(lines) == 0 {
			return
		}
		first, last := lines[0], lines[len(lines)-1]
		byHand := prose.Sentence("The signal was an interrupt, which usually is Ctrl-C in a terminal.").If(strings.Contains(last.Text, "interrupt"))
		f.add(Finding{
			Kind: kind, Words: phrase.Paragraph(prose.Sentence(says, m, f.Clock.Often(len(lines), first.At, last.At)), byHand),
			Count: len(lines), First: first.At, Last: last.At, Evidence: m.Cluster.Evidence(first, last),
			Brief: phrase.Say(brief, m), Rank: stopRank, Next: next, Cluster: m.Cluster,
		})
	}
	var stops, silent []*fact.Fact
	for i, r := range runs {
		if r.end != nil && r.end.Kind == wording.Signaled {
			stops = append(stops, r.end)
		} else if r.end == nil && i+1 < len(runs) && !isMixed {
			silent = append(silent, runs[i+1].start)
		}
	}
	add("stopped", stops, program.AdviceFor(trouble.Stopped), "{member} was stopped", "{member} was stopped by a signal{often}. It did not crash.")
	if closed := account.First(m.Facts, wording.Closed); closed != nil && len(runs) == 1 && runs[0].end == nil {
		add("stopped", []*fact.Fact{closed}, trouble.StoppedPeers.Advice(program), "{member} shut down",
			"{member} shut down{when}. No line shows a signal, so it may have ended by itself.")
	}
	add("restarted", silent, program.AdviceFor(trouble.Killed), "{member} started again",
		"{member} started again{often}, and no line shows an orderly stop before. It may have failed or been killed, or lines are missing.")
}

// endings say how runs have ended, by the kind of their last line.
var endings = map[wording.Kind]phrase.Template{
	wording.Signaled: "was stopped by a signal {times}", wording.Crashed: "crashed {times}", 0: "ended {times} without a line that shows why",
}

func (f *finder) addLoop(m *account.Member, loop []run) {
	counts, end := map[wording.Kind]int{}, (*fact.Fact)(nil)
	for i, r := range loop {
		f.told[r.start] = true
		if isLast := i+1 == len(loop); r.end == nil && !isLast {
			counts[0]++
		} else if r.end != nil && r.end.At-r.start.At < loopPauseMax {
			counts[r.end.Kind]++
			end, f.told[r.end] = r.end, true
		}
	}
	ends := lists.Map(slices.Sorted(maps.Keys(counts)), func(how wording.Kind) phrase.Phrase {
		return phrase.Say(endings[how], prose.Times(counts[how]))
	})
	first, last := loop[0].start, loop[len(loop)-1].start
	found := Finding{
		Kind: "restart_loop", Count: len(loop), First: first.At, Last: last.At, Evidence: m.Cluster.Evidence(first, end, last), Rank: restartsRank,
		Brief: phrase.Say("{member} restarts in a loop", m), Next: m.Cluster.Program.AdviceFor(trouble.Killed), Cluster: m.Cluster,
	}
	if m.Last-last.At > loopPauseMax {
		found.Brief, found.Rank = phrase.Say("{member} restarted in a loop", m), stopRank
	}
	if counts[wording.Signaled] >= max(counts[0], counts[wording.Crashed]+1) {
		found.Next = m.Cluster.Program.AdviceFor(trouble.Stopped)
	}
	found.add(prose.Sentence("{statement}: it started{often}.", found.Brief, f.Clock.Often(len(loop), first.At, last.At)),
		prose.Sentence("It {ends}.", phrase.Clauses(", ", " and ", ends)))
	f.add(found)
}
