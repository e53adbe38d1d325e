package etcdlog

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	etcdpb "raftplay/core/pb/etcdpb/v1"
)

// WriteReport says what the logs show to people: their findings, and what limits these. Call it after Changes, with its result.
func (l *Logs) WriteReport(out io.Writer, changes []Change) error {
	return l.WriteFindings(out, l.Findings(changes))
}

// WriteFindings is WriteReport for the result of Findings or AllFindings.
//
//raftplay:untranslated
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
	var texts []string
	for _, note := range l.notes(findings) {
		texts = append(texts, note.String())
	}
	return texts
}

func (l *Logs) notes(findings []Finding) []phrase {
	var notes []phrase
	clusters := slices.DeleteFunc(slices.Clone(l.found), func(c *cluster) bool { return c.program == tikv })
	if n := len(slices.DeleteFunc(slices.Clone(clusters), func(c *cluster) bool { return len(c.members) < 2 })); n > 1 {
		notes = append(notes, sentence("The logs are from {clusters} clusters. Each is explained on its own.", n))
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
		collect = collectingPD
	}
	isDecided := len(findings) > 0 && findings[0].rank == blockingRank
	if !isDecided && !slices.ContainsFunc(l.sources, func(s *source) bool { return s.info }) {
		notes = append(notes, paragraph(sentence("These lines do not show who leads, because elections are logged at level info. Complete logs would."), sentence(collect)))
	} else if isMissing || slices.ContainsFunc(findings, func(f Finding) bool { return f.isUndecided && f.rank <= steadyRank }) {
		notes = append(notes, paragraph(sentence("The answer is most certain with complete logs from before the trouble."), sentence(collect)))
	}
	if slices.ContainsFunc(findings, func(f Finding) bool {
		return f.Kind == "leader_changes" || f.Count > 1 && len(f.Regions) > listedChangesMax && f.cluster != nil
	}) {
		notes = append(notes, sentence("`raftplay explain --all` lists all changes one by one."))
	}
	return append(append(notes, l.readingNotes()...), l.timeNote())
}

// clustersNotedMax is about how many clusters there are notes, and gapsShown how many gaps of a log are described.
const clustersNotedMax, gapsShown = 20, 3

func (l *Logs) clusterNotes(c *cluster) (notes []phrase, isMissing bool) {
	var missing []phrase
	for _, m := range c.sorted() {
		if by := span(duration(m.shift).Abs().Round(time.Second / 10).Microseconds()); m.shift > 0 {
			notes = append(notes, sentence("The clock of {member} was about {duration} behind. Its times are corrected here.", m, by))
		} else if m.shift < 0 {
			notes = append(notes, sentence("The clock of {member} was about {duration} ahead. Its times are corrected here.", m, by))
		}
		if !m.hasLog() {
			missing = append(missing, m.phrase())
		}
		for i, gap := range m.gaps {
			if i == gapsShown {
				notes = append(notes, sentence("More lines of {member} are missing. Has its log been filtered?", m))
				break
			}
			notes = append(notes, l.gapNote(m, gap))
		}
	}
	if len(missing) > 0 {
		notes = append(notes, sentence("There is no log of {members}.", alternatives(missing)))
	}
	return notes, len(missing) > 0
}

// gapNote says where lines of a member are missing, and what proves it.
func (l *Logs) gapNote(m *member, gap *event) phrase {
	from, to := l.clock.time(gap.at-gap.took.Microseconds()), l.clock.time(gap.at)
	if from.isEmpty() {
		return sentence("Lines are missing from the log of {member}: meanwhile, {proof}.", m, byFormat(gap.text))
	} else if from.String() == to.String() {
		return sentence("Lines are missing from the log of {member}, probably at {time}: meanwhile, {proof}.", m, from, byFormat(gap.text))
	}
	return sentence("Lines are missing from the log of {member}, probably between {first} and {last}: meanwhile, {proof}.", m, from, to, byFormat(gap.text))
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
func (l *Logs) readingNotes() []phrase {
	var notes []phrase
	if all, n := l.Lines(); n > 0 {
		notes = append(notes, plural{
			"{some} of {all} lines was not understood: it is not from etcd, TiKV or their raft, or is damaged.",
			"{some} of {all} lines were not understood: they are not from etcd, TiKV or their raft, or are damaged.",
		}.of(n, n, all))
	}
	overlong := 0
	for _, f := range l.files {
		overlong += f.overlong * oneIf(f.isLog())
	}
	if overlong > 0 {
		notes = append(notes, plural{
			"One line was longer than the limit of 1 MiB, and only read in part.", "{count} lines were longer than the limit of 1 MiB, and only read in part.",
		}.of(overlong).asSentence())
	}
	for _, store := range l.stores {
		if slices.ContainsFunc(store.tallies, func(t *tally) bool { return t.trouble == droppedLines }) {
			notes = append(notes, sentence("The logger of {store} has dropped lines, so elections may be missing.", store))
		}
	}
	if text := l.Unsupported(); text != "" {
		notes = append(notes, sentence("{clauses}.", byFormat(text)))
	}
	return notes
}

func (l *Logs) timeNote() phrase {
	switch l.clock.times() {
	case etcdpb.LogTimes_LOG_TIMES_NONE:
		return sentence("These lines have no times.")
	case etcdpb.LogTimes_LOG_TIMES_WITHOUT_YEAR:
		return sentence("Times are as in the logs, which state no year.")
	}
	return sentence("Times are in UTC, unless the logs have no time zone.")
}

func (c clock) times() etcdpb.LogTimes {
	switch {
	case c.first == 0:
		return etcdpb.LogTimes_LOG_TIMES_NONE
	case !c.hasYear:
		return etcdpb.LogTimes_LOG_TIMES_WITHOUT_YEAR
	}
	return etcdpb.LogTimes_LOG_TIMES_WITH_YEAR
}
