// Package report writes findings as text, with notes on what limits them.
package report

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
)

// WriteFindings writes findings and their notes for people.
//
//raftplay:untranslated
func WriteFindings(l *account.Account, out io.Writer, findings []finding.Finding) error {
	var text strings.Builder
	given := map[trouble.Advice]bool{{}: true}
	for _, f := range finding.Paragraphs(findings) {
		fmt.Fprintf(&text, "\n\n%s\n%s", f.Text, evidenceTable(l.Clock, f.Evidence))
		if !given[f.Next] {
			fmt.Fprintf(&text, "\nNext: %s\n", strings.Join(f.Next.Sentences(), "\n"))
		}
		given[f.Next] = true
	}
	if notes := Notes(l, findings); len(notes) > 0 {
		fmt.Fprintf(&text, "\n%s\n", strings.Join(lists.Map(notes, phrase.Phrase.String), "\n"))
	}
	_, err := io.WriteString(out, strings.TrimPrefix(text.String(), "\n\n"))
	return err
}

// evidenceTable returns an empty line and a row for each line of evidence, if there is any.
func evidenceTable(clock logtime.Clock, evidence []account.Evidence) (table string) {
	places := lists.Map(evidence, func(e account.Evidence) string { return fmt.Sprintf("%s:%d", prose.Printable(e.File), e.Line) })
	times := lists.Map(evidence, func(e account.Evidence) string { return e.Time(clock) })
	width := func(column []string) int {
		return slices.Max(lists.Map(column, func(cell string) int { return len(cell) }))
	}
	for i, e := range evidence {
		quote := strings.TrimLeft(fmt.Sprintf("%-*s  %s", width(times), times[i], e.Quote()), " ")
		table = cmp.Or(table, "\n") + fmt.Sprintf("  %-*s  %s\n", width(places), places[i], quote)
	}
	return table
}

// Notes say in sentences what limits findings, and how to get what is missing. Commands are between backticks.
func Notes(l *account.Account, findings []finding.Finding) []phrase.Phrase {
	var notes []phrase.Phrase
	clusters := slices.DeleteFunc(slices.Clone(l.Clusters), func(c *account.Cluster) bool { return c.Program == trouble.TiKV })
	if n := l.DistinctClusters(); n > 1 {
		notes = append(notes, prose.Sentence("The logs are from {clusters} clusters. Each is explained on its own.", n))
	}
	for _, c := range clusters[:min(len(clusters), clustersNotedMax)] {
		for _, m := range c.ByName {
			notes = append(notes, memberNotes(l, m)...)
		}
		if c.MayBeSeveralGroups() && slices.ContainsFunc(c.ByName, func(m *account.Member) bool { return len(m.Gaps) > 0 }) {
			notes = append(notes, prose.Sentence("Lines of several raft groups look like that, too. This answer only holds if they are from one."))
		}
	}
	if first := lists.At(findings, 0); first.IsUndecided || len(findings) == 0 {
		notes = append(notes, collectingNote(l, first.Cluster))
	}
	if slices.ContainsFunc(findings, finding.Finding.IsSummary) {
		notes = append(notes, prose.Sentence("`raftplay explain --all` lists all changes one by one."))
	}
	return slices.DeleteFunc(append(notes, readingNotes(l)...), phrase.Phrase.IsEmpty)
}

// clustersNotedMax is about how many clusters there are notes, and gapsShown how many gaps of a log are described.
const clustersNotedMax, gapsShown = 20, 3

// collectingNote says which logs would say more about a cluster, which may be nil, and where they are.
func collectingNote(l *account.Account, c *account.Cluster) phrase.Phrase {
	if writers := l.Writers(); c == nil && len(writers) > 0 {
		c = writers[0].Cluster
	}
	c = cmp.Or(c, &account.Cluster{})
	missing := lists.Map(lists.Filter(c.ByName, func(m *account.Member) bool { return !m.HasLog() && !m.Anonymous }), (*account.Member).Phrase)
	whose, where := prose.List(missing).If(len(missing) <= 2).Or(phrase.Say("the others")), phrase.Say(c.Program.Collecting())
	if !slices.ContainsFunc(l.Sources, func(s *fact.Source) bool { return s.Info }) { // Elections are logged at that level.
		return prose.Sentence("These lines do not show who leads. Complete logs would{where}.", where)
	} else if len(missing) == 0 {
		return prose.Sentence("Complete logs would say more{where}.", where)
	}
	return phrase.Plural{"Add the log of {members}{where}.", "Add the logs of {members}{where}."}.Of(len(missing), whose, where)
}

// memberNotes say what is wrong with the log of a member.
func memberNotes(l *account.Account, m *account.Member) (notes []phrase.Phrase) {
	if by := logtime.Span(logtime.Duration(m.Shift).Abs().Round(time.Second / 10).Microseconds()); m.Shift > 0 {
		notes = append(notes, prose.Sentence("The clock of {member} was about {duration} behind. Its times are corrected here.", m, by))
	} else if m.Shift < 0 {
		notes = append(notes, prose.Sentence("The clock of {member} was about {duration} ahead. Its times are corrected here.", m, by))
	}
	for i, gap := range m.Gaps {
		if i == gapsShown {
			return append(notes, prose.Sentence("More lines of {member} are missing. Has its log been filtered?", m))
		}
		from, to := l.Clock.Time(gap.Began()), l.Clock.Time(gap.At)
		when := phrase.Say(", probably at {time}", to).If(from.String() == to.String()).
			Or(phrase.Say(", probably between {first} and {last}", from, to))
		notes = append(notes, prose.Sentence("Lines are missing from the log of {member}{when}: meanwhile, {proof}.",
			m, when.If(!from.IsEmpty()), prose.ByFormat(gap.Text)))
	}
	return notes
}

// readingNotes say what could not be read, or was converted. Those that do not apply are empty.
func readingNotes(l *account.Account) (notes []phrase.Phrase) {
	for _, store := range l.Stores {
		if slices.ContainsFunc(store.Tallies, func(t *fact.Tally) bool { return t.Trouble == trouble.DroppedLines }) {
			notes = append(notes, prose.Sentence("The logger of {store} has dropped lines, so elections may be missing.", store))
		}
	}
	all, n := l.Lines()
	return append(notes,
		phrase.Plural{"{some} of {all} lines was not understood.", "{some} of {all} lines were not understood."}.Of(n, n, all).If(n > 0),
		prose.AsSentence(phrase.Plural{"One line was longer than the limit of 1 MiB, and only read in part.",
			"{count} lines were longer than the limit of 1 MiB, and only read in part."}.Of(l.Overlong)).If(l.Overlong > 0),
		prose.Sentence("Times are in UTC.").If(slices.ContainsFunc(l.Sources, func(s *fact.Source) bool { return s.HasZoneOffset })),
		prose.Sentence("{clauses}.", prose.ByFormat(l.Unsupported())).If(l.Unsupported() != ""))
}
