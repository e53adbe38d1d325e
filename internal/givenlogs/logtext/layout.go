package logtext

import (
	"cmp"
	"slices"
	"strings"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
)

// layout says which field of each entry is its term, and which its index. The others are its command.
// People write "3.1" and "(1, 3)" in either order, so each layout is tried on all logs.
type layout struct {
	term, index int
	// countsInTerm means that the field in place of the index begins at 1 in each term, as in MIT's exams.
	countsInTerm bool
	score        int
}

const (
	noField = -1
	// numbersMax allows for a term, an index and a command.
	numbersMax = 3
)

// What speaks for a layout. Two that differ by less than scoreMargin are both likely.
const (
	scoreOfLegend = 20
	// scoreOfLowTerms is for terms that begin with one digit. Commands and late indexes have more.
	scoreOfLowTerms     = 4
	scoreOfUsualIndexes = 3
	scoreOfRisingTerms  = 2
	scoreOfOtherIndexes = 1
	scoreMargin         = 2

	digitMax = 9
	// commandNumberMin is where numbers that count up are more likely commands, as in tests, than indexes.
	commandNumberMin = 100
	// convincingEntriesMin is the length from which a program's numbers hardly count up by chance.
	convincingEntriesMin = 3
)

func (l layout) termOf(e entry) uint64 {
	if e.hasTerm {
		return e.term
	}
	return e.fields[l.term].value
}

func (l layout) indexOf(e entry) (index uint64, ok bool) {
	if l.index == noField || l.countsInTerm {
		return e.index, e.hasIndex
	}
	return e.fields[l.index].value, true
}

func (l layout) commandOf(e entry) string {
	var texts []string
	for at, f := range e.fields {
		if at != l.index && (at != l.term || e.hasTerm) {
			texts = append(texts, f.text)
		}
	}
	words := strings.Fields(strings.Join(append(texts, e.command), " "))
	return shorten(strings.Join(words, " "), givenlogs.CommandCharactersMax)
}

func allEntries(logs []*writtenLog) []entry {
	var all []entry
	for _, log := range logs {
		all = append(all, log.entries...)
	}
	return all
}

// chooseLayout returns the layout of all entries. firstIndexes are those that other rows give.
func (r *reader) chooseLayout(logs []*writtenLog, legend []meaning, firstIndexes []firstIndex) (layout, *ParseError) {
	dropZeroDecimals(logs)
	all := allEntries(logs)
	if len(all) == 0 {
		return layout{}, nil
	}
	example := slices.MaxFunc(all, func(a, b entry) int { return a.countNumbers() - b.countNumbers() })
	line := example.source[0].line
	hasOtherSize := func(e entry) bool {
		// Go prints an empty command as nothing.
		mayLackCommand := e.countNumbers() == 1 && (!isInBrackets(example) || e.source[0].text == "{")
		return !e.hasTerm && !e.hasCommand() && !mayLackCommand && e.countNumbers() != example.countNumbers()
	}
	if example.countNumbers() > numbersMax || slices.ContainsFunc(all, hasOtherSize) {
		return layout{}, severalGroups(line)
	}
	likely := likelyLayouts(logs, example, legend, firstIndexes)
	v := values{"entry": quote(example.source.String())}
	switch {
	case len(likely) == 0 && example.joint != "" && !slices.ContainsFunc(all, entry.isPlain):
		return layout{}, fail(line, "neither number of entries such as {entry} counts up like an index: write only the terms", v)
	case len(likely) == 0:
		return layout{}, notATerm(example.source)
	}
	// The example should show the difference.
	for _, e := range all {
		if len(likely) > 1 && likely[0].termOf(e) != likely[1].termOf(e) {
			example = e
		}
	}
	d := doubt{cause: fail(line, "either number of {entry} may be its term", values{"entry": quote(example.source.String())})}
	for _, l := range likely {
		d.meanings = append(d.meanings, l.describe(example))
	}
	chosen := likely[0]
	if len(likely) > 1 {
		chosen = likely[r.ask(d)]
	}
	if !example.hasTerm && example.countNumbers() > 1 {
		r.Notes = append(r.Notes, chosen.describe(lastLike(all, example)))
	}
	return chosen, nil
}

// lastLike returns the last entry with as many numbers as an example, because the first ones often have only ones.
func lastLike(all []entry, example entry) entry {
	for _, e := range all {
		if e.countNumbers() == example.countNumbers() && e.fields[0].text != e.fields[1].text {
			example = e
		}
	}
	return example
}

func (l layout) describe(e entry) phrase.Phrase {
	index, hasIndex := l.indexOf(e)
	v := values{"entry": quote(e.source.String()), "term": l.termOf(e), "index": index, "command": quote(l.commandOf(e))}
	switch {
	case l.countsInTerm:
		v["count"] = e.fields[l.index].value
		return phrase.Fill("{entry} is number {count} among the entries of term {term}.", v)
	case hasIndex:
		return phrase.Fill("{entry} is the entry at index {index}, with term {term}.", v)
	}
	return phrase.Fill("{entry} is an entry of term {term}, with the command {command}.", v)
}

// dropZeroDecimals reads the "3.0" of a spreadsheet as 3.
func dropZeroDecimals(logs []*writtenLog) {
	isDecimal := func(e entry) bool { return e.joint == "." && len(e.fields) == 2 && e.fields[1].text == "0" }
	if slices.ContainsFunc(allEntries(logs), func(e entry) bool { return e.joint != "" && !isDecimal(e) }) {
		return
	}
	for _, log := range logs {
		for i, e := range log.entries {
			if isDecimal(e) {
				log.entries[i].fields, log.entries[i].joint = e.fields[:1], ""
			}
		}
	}
}

// likelyLayouts returns the best layout for each reading of the terms that is nearly as good as the best one.
func likelyLayouts(logs []*writtenLog, example entry, legend []meaning, firstIndexes []firstIndex) []layout {
	all := allEntries(logs)
	// A dot or a dash between two numbers does not introduce a command.
	needsIndex := example.joint == "." || example.joint == "-"
	var layouts []layout
	for term := range max(1, len(example.fields)) {
		for index := noField; index < len(example.fields); index++ {
			for _, countsInTerm := range []bool{false, true} {
				l := layout{term: term, index: index, countsInTerm: countsInTerm}
				isSensible := index != noField || !needsIndex && !countsInTerm
				if !isSensible || countsInTerm && (!needsIndex || term > index) || slices.ContainsFunc(all, l.lacksField) {
					continue
				}
				if l.rate(logs, legend, firstIndexes) {
					layouts = append(layouts, l)
				}
			}
		}
	}
	slices.SortStableFunc(layouts, func(a, b layout) int { return cmp.Compare(b.score, a.score) })
	var likely []layout
	for _, l := range layouts {
		hasSameTerms := func(other layout) bool {
			return !slices.ContainsFunc(all, func(e entry) bool { return l.termOf(e) != other.termOf(e) })
		}
		if layouts[0].score-l.score < scoreMargin && !slices.ContainsFunc(likely, hasSameTerms) {
			likely = append(likely, l)
		}
	}
	return likely
}

func (l layout) lacksField(e entry) bool {
	isNumber := func(at int) bool { return at < len(e.fields) && e.fields[at].isNumber }
	lacksTerm := !e.hasTerm && (!isNumber(l.term) || l.term == l.index)
	return lacksTerm || l.index != noField && (e.hasIndex || !isNumber(l.index))
}

// rate sets the score, and reports whether the layout's indexes count up.
func (l *layout) rate(logs []*writtenLog, legend []meaning, firstIndexes []firstIndex) bool {
	termsRise, hasLowTerm, longest := true, false, 0
	var starts []uint64
	for _, log := range logs {
		longest = max(longest, len(log.entries))
		for i, e := range log.entries {
			term := l.termOf(e)
			hasLowTerm = hasLowTerm || term > 0 && term <= digitMax
			termsRise = termsRise && (i == 0 || term >= l.termOf(log.entries[i-1]))
			switch {
			case l.index == noField:
			case l.countsInTerm && (i == 0 || term != l.termOf(log.entries[i-1])):
				if e.fields[l.index].value != 1 {
					return false
				}
			case i == 0:
				starts = append(starts, e.fields[l.index].value)
			case e.fields[l.index].value != log.entries[i-1].fields[l.index].value+1:
				return false
			}
		}
	}
	if hasLowTerm {
		l.score += scoreOfLowTerms
	}
	if termsRise {
		l.score += scoreOfRisingTerms
	}
	if legend != nil && slices.Index(legend, termKey) == l.term {
		l.score += scoreOfLegend
	}
	if l.index == noField {
		return true
	}
	example := allEntries(logs)[0]
	first := uint64(1)
	if len(starts) > 0 {
		first = starts[0]
	}
	isGiven := len(firstIndexes) > 0 && firstIndexes[0].index == first
	isInDoubt := example.source[0].text == "{" && longest < convincingEntriesMin
	needsIndex := example.joint == "." || example.joint == "-" || slices.Index(legend, indexKey) == l.index
	switch {
	case len(slices.Compact(starts)) > 1 || legend != nil && !slices.Contains(legend, indexKey):
		return needsIndex
	case (first <= 1 || isGiven) && !isInDoubt:
		l.score += scoreOfUsualIndexes
	case needsIndex || first < commandNumberMin && (longest > 1 || first <= 1) && len(firstIndexes) == 0:
		l.score += scoreOfOtherIndexes
	default:
		return false
	}
	return true
}
