package etcdlog

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// WriteReport says what the logs show to people: their findings, and what limits these. Call it after Changes, with its result.
func (l *Logs) WriteReport(out io.Writer, changes []Change) error {
	return l.WriteFindings(out, l.Findings(changes))
}

// WriteFindings is WriteReport for the result of Findings or AllFindings.
func (l *Logs) WriteFindings(out io.Writer, findings []Finding) error {
	var text strings.Builder
	for i, f := range findings {
		if i > 0 {
			text.WriteString("\n\n")
		}
		fmt.Fprintln(&text, f.Text)
		l.writeEvidence(&text, f.Evidence)
		if f.advice.next != "" {
			fmt.Fprintf(&text, "\nNext: %s\n", f.advice.next)
		}
		if a := f.advice.documentation; strings.Contains(a, "https://etcd.io/") {
			fmt.Fprintf(&text, "etcd's documentation: %s\n", a)
		} else if a != "" {
			fmt.Fprintf(&text, "TiKV's documentation: %s\n", a)
		}
	}
	text.WriteString("\n")
	for _, note := range l.Notes(findings) {
		fmt.Fprintln(&text, note)
	}
	_, err := io.WriteString(out, text.String())
	return err
}

func (l *Logs) writeEvidence(text *strings.Builder, evidence []Evidence) {
	places, width := make([]string, len(evidence)), 0
	for i, e := range evidence {
		places[i] = fmt.Sprintf("%s:%d", printable(e.File), e.Line)
		width = max(width, len(places[i]))
	}
	for i, e := range evidence {
		if i == 0 {
			text.WriteString("\n")
		}
		fmt.Fprintf(text, "  %-*s  %s\n", width, places[i], strings.TrimLeft(l.clock.precise(e.At)+"  "+e.line(), " "))
	}
}

// line returns the text with names in place of IDs. It begins with the member that wrote it, if that has a name or an ID.
func (e *Evidence) line() string {
	if e.member == nil {
		return e.Text
	}
	line, name := e.member.cluster.named(e.Text), e.member.name
	if e.member.store != nil {
		name = e.member.called
	}
	isNameless := e.member.anonymous && (strings.HasPrefix(name, "the ") || strings.HasPrefix(name, "a "))
	if isNameless || strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, "raft.node: ") {
		return line
	}
	return name + ": " + line
}

// named replaces the IDs of members by their names.
func (c *cluster) named(text string) string {
	if c.program == tikv {
		return text
	}
	if c.names == nil {
		var pairs []string
		for _, m := range c.sorted() {
			if id := strconv.FormatUint(m.id, 16); len(id) >= etcdIDDigits && id != m.name {
				pairs = append(pairs, id, m.name)
			}
		}
		c.names = strings.NewReplacer(pairs...)
	}
	return c.names.Replace(text)
}

// Notes say in sentences what limits findings, and how to get what is missing. Commands are between backticks.
func (l *Logs) Notes(findings []Finding) []string {
	var notes []string
	clusters := slices.DeleteFunc(slices.Clone(l.found), func(c *cluster) bool { return c.program == tikv })
	if n := len(slices.DeleteFunc(slices.Clone(clusters), func(c *cluster) bool { return len(c.members) < 2 })); n > 1 {
		notes = append(notes, fmt.Sprintf("The logs are from %d clusters. Each is explained on its own.", n))
	}
	isMissing := false
	for _, c := range clusters[:min(len(clusters), clustersNotedMax)] {
		about, missing := l.clusterNotes(c)
		notes, isMissing = append(notes, about...), isMissing || missing
	}
	program := etcd
	if len(findings) > 0 && findings[0].cluster != nil {
		program = findings[0].cluster.program
	} else if len(l.stores) > 0 {
		program = tikv
	}
	collect := collecting[program]
	if program == etcd && slices.ContainsFunc(l.sources, (*source).isPD) {
		collect = strings.NewReplacer("Each store", "Each member of PD", "tikv", "pd").Replace(collecting[tikv])
	}
	isDecided := len(findings) > 0 && findings[0].rank == blockingRank
	if !isDecided && !slices.ContainsFunc(l.sources, func(s *source) bool { return s.info }) {
		notes = append(notes, "These lines do not show who leads, because elections are logged at level info. Complete logs would. "+collect)
	} else if isMissing || slices.ContainsFunc(findings, func(f Finding) bool { return f.isUndecided && f.rank <= steadyRank }) {
		notes = append(notes, "The answer is most certain with complete logs from before the trouble. "+collect)
	}
	if slices.ContainsFunc(findings, func(f Finding) bool {
		return f.Kind == "leader_changes" || f.Count > 1 && len(f.Regions) > listedChangesMax && f.cluster != nil
	}) {
		notes = append(notes, "`raftplay explain --all` lists all changes one by one.")
	}
	return append(append(notes, l.readingNotes()...), l.timeNote())
}

// clustersNotedMax is about how many clusters there are notes, and gapsShown how many gaps of a log are described.
const clustersNotedMax, gapsShown = 20, 3

func (l *Logs) clusterNotes(c *cluster) (notes []string, isMissing bool) {
	var missing []string
	for _, m := range c.sorted() {
		if m.shift != 0 {
			ahead, by := "behind", m.shift
			if by < 0 {
				ahead, by = "ahead", -by
			}
			notes = append(notes, fmt.Sprintf("The clock of %s was about %s %s. Its times are corrected here.", m.called, span(duration(by).Round(time.Second/10).Microseconds()), ahead))
		}
		if !m.hasLog() {
			missing = append(missing, m.called)
		}
		for i, gap := range m.gaps {
			if i == gapsShown {
				notes = append(notes, fmt.Sprintf("More lines of %s are missing. Has its log been filtered?", m.called))
				break
			}
			notes = append(notes, l.gapNote(m, gap))
		}
	}
	if len(missing) > 0 {
		notes = append(notes, "There is no log of "+strings.Replace(list(missing), " and ", " or ", 1)+".")
	}
	return notes, len(missing) > 0
}

// gapNote says where lines of a member are missing, and what proves it.
func (l *Logs) gapNote(m *member, gap *event) string {
	from, to := l.clock.time(gap.at-gap.took.Microseconds()), l.clock.time(gap.at)
	when := ", probably between " + from + " and " + to
	if from == "" {
		when = ""
	} else if from == to {
		when = ", probably at " + from
	}
	return fmt.Sprintf("Lines are missing from the log of %s%s: meanwhile, %s.", m.called, when, gap.text)
}

// Lines returns how many lines the logs have, and how many of them were not understood. Blank lines and files that are no logs do not count.
func (l *Logs) Lines() (all, notUnderstood int) {
	for _, f := range l.files {
		if !f.isLog() {
			continue
		}
		all, notUnderstood = all+f.lines, notUnderstood+f.lines
		for _, s := range f.ordered {
			if s.certain {
				notUnderstood -= s.lines
			}
		}
	}
	return all, notUnderstood
}

// readingNotes say what could not be read.
func (l *Logs) readingNotes() []string {
	var notes []string
	if all, n := l.Lines(); n > 0 {
		notes = append(notes, fmt.Sprintf("%d of %d lines %s not understood: %s not from etcd, TiKV or their raft, or %s damaged.",
			n, all, choose(n, "was", "were"), choose(n, "it is", "they are"), choose(n, "is", "are")))
	}
	overlong := 0
	for _, f := range l.files {
		overlong += f.overlong * oneIf(f.isLog())
	}
	if overlong > 0 {
		notes = append(notes, sentencef("%s longer than the limit of 1 MiB, and only read in part.", counted(overlong, "line was", "lines were")))
	}
	for _, store := range l.stores {
		if slices.ContainsFunc(store.tallies, func(t *tally) bool { return t.trouble == droppedLines }) {
			notes = append(notes, fmt.Sprintf("The logger of %s has dropped lines, so elections may be missing.", store.called))
		}
	}
	if text := l.Unsupported(); text != "" {
		notes = append(notes, sentencef("%s.", text))
	}
	return notes
}

func (l *Logs) timeNote() string {
	switch {
	case l.clock.first == 0:
		return "These lines have no times."
	case !l.clock.hasYear:
		return "Times are as in the logs, which state no year."
	}
	return "Times are in UTC, unless the logs have no time zone."
}
