package sim

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/internal/givenlogs/logtext"
	"raftplay/internal/text/words"
)

// report is what `raftplay sim analyze` prints.
type report struct {
	reading logtext.Reading
	givenlogs.Analysis
}

// indexAt returns the question's index of the entry at a position.
func (r report) indexAt(position int) int { return position + r.Servers[0].IndexOffset }

func (r report) namesOf(isChosen func(server int) bool) []string {
	names := []string{}
	for i, s := range r.Servers {
		if isChosen(i) {
			names = append(names, s.Name)
		}
	}
	return names
}

func (r report) unknown() []string {
	return r.namesOf(func(i int) bool { return r.Servers[i].Unknown })
}

func (r report) electable() []string {
	return r.namesOf(func(i int) bool { return i < len(r.Candidates) && r.Candidates[i].CanWin })
}

func (r report) String() string {
	parts := []string{r.whatWasRead(), r.table(), r.possibility()}
	switch {
	case r.Possibility == givenlogs.Impossible:
	case len(r.unknown()) > 0:
		parts = append(parts, "The other questions have no answer while a log is unknown.\n")
	default:
		parts = append(parts, r.election(), r.fates())
	}
	return strings.Join(append(parts, r.futures()...), "\n")
}

func (r report) whatWasRead() string {
	var lines []string
	if old := r.OldLeader; old != nil {
		leader := r.Servers[old.Server]
		leader.Term = old.Term
		lines = append(lines, "To ask about the old leader, write: "+logtext.Label(leader))
	}
	for _, remark := range r.reading.Remarks() {
		lines = append(lines, remark.String())
	}
	return section(phrase.Paragraph(r.Summary...).String(), lines...)
}

// table shows how the logs were read. The names come last, where a wide character cannot move a column.
func (r report) table() string {
	columns := 1
	for _, s := range r.Servers {
		columns = max(columns, len(s.Log))
	}
	var out strings.Builder
	table := tabwriter.NewWriter(&out, 0, 0, 2, ' ', tabwriter.AlignRight)
	for index := 1; index <= columns; index++ {
		fmt.Fprintf(table, "%d\t", r.indexAt(index))
	}
	fmt.Fprintln(table, "   index")
	for i, s := range r.Servers {
		for index := 1; index <= columns; index++ {
			fmt.Fprintf(table, "%s\t", r.cell(i, index))
		}
		fmt.Fprintln(table, "  ", logtext.Label(s))
	}
	_ = table.Flush() // A Builder does not fail.
	return out.String()
}

func (r report) cell(server, index int) string {
	switch s := r.Servers[server]; {
	case slices.Contains(r.Marked, givenlogs.Cell{Server: server, Index: index}):
		return "*" + entryText(s, index)
	case index <= len(s.Log):
		return entryText(s, index)
	case index > 1:
		return ""
	case s.Unknown:
		return "?"
	default:
		return "-"
	}
}

func entryText(s givenlogs.Server, position int) string {
	if command := s.Command(position); command != "" {
		return fmt.Sprintf("%d:%s", s.Log[position-1], command)
	}
	return fmt.Sprint(s.Log[position-1])
}

func (r report) possibility() string {
	const question = "Can these logs arise? "
	switch {
	case r.Possibility == givenlogs.Undecided:
		return section(question+"Undecided.", phrase.Paragraph(r.Reason...).String())
	case r.Possibility == givenlogs.Impossible:
		var lines []string
		for _, sentence := range r.Reason {
			lines = append(lines, sentence.String())
		}
		larger, hasLarger := r.LargerCluster()
		switch {
		case hasLarger:
			if len(r.Marked) > 0 {
				lines = append(lines, "A * marks the entries involved.")
			}
			advice := "To ask about the larger cluster, write: cluster size: " + strconv.Itoa(r.ServersNeeded)
			return section(question+larger.String(), append(lines, advice)...)
		case len(r.Marked) > 0:
			return section(question+"No, because of the entries with a *.", lines...)
		}
		return section(question+"No.", lines...)
	case len(r.History) == 0:
		return section(question + "Yes: nothing has happened yet.")
	default:
		return section(question+"Yes, for example like this:", stepLines(r.History)...)
	}
}

func (r report) election() string {
	var lines []string
	for _, c := range r.Candidates {
		lines = append(lines, c.Text.String())
		for _, refusal := range c.Refusals {
			lines = append(lines, "  "+refusal.Text.String())
		}
	}
	if len(r.ElectionNotes) > 0 {
		lines = append(lines, phrase.Paragraph(r.ElectionNotes...).String())
	}
	winners := "Nobody"
	if names := r.electable(); len(names) > 0 {
		winners = words.List(names)
	}
	return section("Who can win the next election? "+winners+".", lines...)
}

func (r report) fates() string {
	if len(r.Entries) == 0 {
		return section("The logs show no entries.")
	}
	var lines []string
	for _, of := range []struct {
		fate    givenlogs.Fate
		meaning string
	}{
		{givenlogs.Safe, "Safe, because every future leader has them"},
		{givenlogs.Open, "Open, because only some future leaders have them"},
		{givenlogs.Doomed, "Doomed, because no future leader has them"},
	} {
		lines = append(lines, of.meaning+": "+r.listEntries(func(e givenlogs.Entry) bool { return e.Fate == of.fate })+".")
	}
	return section("What becomes of the entries?", append(lines, "Only safe entries can have been committed already.")...)
}

// futures returns a section for each future that an open entry refers to.
func (r report) futures() []string {
	var sections []string
	for i, future := range r.Futures {
		isShownBy := func(e givenlogs.Entry) bool { return e.Fate == givenlogs.Open && (e.CommittedIn == i || e.LostIn == i) }
		if !slices.ContainsFunc(r.Entries, isShownBy) {
			continue
		}
		leader := r.Servers[future.Leader]
		committed := r.listEntries(func(e givenlogs.Entry) bool { return e.Fate == givenlogs.Open && future.Commits(e) })
		lost := r.listEntries(func(e givenlogs.Entry) bool { return e.Fate == givenlogs.Open && !future.Commits(e) })
		lines := append(stepLines(future.Steps), "Open entries that are then committed: "+committed+".", "Lost: "+lost+".")
		sections = append(sections, section("A future in which "+leader.Name+" leads:", lines...))
	}
	return sections
}

// listEntries returns "1 to 3 of term 1, 4 of term 2", or "none".
func (r report) listEntries(isChosen func(givenlogs.Entry) bool) string {
	// The entries of one term that share a fate or a log have no gaps.
	var terms []uint64
	first, last := map[uint64]int{}, map[uint64]int{}
	for _, e := range r.Entries {
		if !isChosen(e) {
			continue
		}
		if first[e.Term] == 0 {
			terms = append(terms, e.Term)
			first[e.Term] = e.Index
		}
		last[e.Term] = e.Index
	}
	if len(terms) == 0 {
		return "none"
	}
	var runs []string
	for _, term := range slices.Sorted(slices.Values(terms)) {
		indexes := fmt.Sprintf("entry %d", r.indexAt(first[term]))
		if last[term] > first[term] {
			indexes = fmt.Sprintf("entries %d to %d", r.indexAt(first[term]), r.indexAt(last[term]))
		}
		runs = append(runs, fmt.Sprintf("%s of term %d", indexes, term))
	}
	return strings.Join(runs, ", ")
}

func stepLines(steps []givenlogs.Step) []string {
	lines := make([]string, len(steps))
	for i, step := range steps {
		lines[i] = phrase.Paragraph(step.Text...).String()
	}
	return lines
}

func section(heading string, lines ...string) string {
	return strings.Join(append([]string{heading}, lines...), "\n  ") + "\n"
}
