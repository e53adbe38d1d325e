package logtext

import (
	"slices"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
)

// doubt is a place at which a text can be read in several ways. The text is read once for each.
type doubt struct {
	cause    *ParseError
	meanings []phrase.Phrase
	// isTolerated means that a stored lesson may have such a text; see ParseError.IsInStoredLessons.
	isTolerated bool
}

// reader reads a text in one way.
type reader struct {
	// answers has the meaning to take at each of the first doubts. Later ones take their first.
	answers []int
	doubts  []doubt
	// taken has what those answers mean at each place that they apply to.
	taken []phrase.Phrase
	// mentioned has the names in the sentences that were ignored.
	mentioned []string
	Reading
}

// ask returns the meaning to take. Doubts with the same cause get the same answer.
func (r *reader) ask(d doubt) int {
	at := slices.IndexFunc(r.doubts, func(other doubt) bool { return other.cause.Cause.Template == d.cause.Cause.Template })
	if at < 0 {
		at = len(r.doubts)
		r.doubts = append(r.doubts, d)
	}
	if at == len(r.answers) {
		r.answers = append(r.answers, 0)
	}
	meaning := d.meanings[r.answers[at]]
	if !slices.ContainsFunc(r.taken, func(other phrase.Phrase) bool { return other.String() == meaning.String() }) {
		r.taken = append(r.taken, meaning)
	}
	return r.answers[at]
}

// The values of isTolerated.
const tolerated, refused = true, false

// takesSecond reports whether to take the second of two meanings.
func (r *reader) takesSecond(cause *ParseError, meanings []phrase.Phrase, isTolerated bool) bool {
	return r.ask(doubt{cause, meanings, isTolerated}) == 1
}

func (r *reader) note(template phrase.Template, given values) {
	r.Notes = append(r.Notes, phrase.Fill(template, given))
}

func (r *reader) ignore(parts ...Part) { r.Ignored = append(r.Ignored, parts...) }

// readingsMax is enough for three doubts with two meanings each.
const readingsMax = 8

// readAllWays returns the only reading of a text, or the choices that it leaves.
func readAllWays(doc document) (Reading, *ParseError) {
	first := &reader{}
	refusal := first.read(doc)
	if len(first.doubts) == 0 {
		return first.Reading, refusal
	}
	var choices []Choice
	if refusal == nil {
		choices = append(choices, first.choice())
	}
	// cause is the first doubt whose answer makes a difference.
	var cause *doubt
	// No stored lesson has an ambiguous text with commands.
	isTolerated := !slices.ContainsFunc(first.Servers, func(s givenlogs.Server) bool { return len(s.Commands) > 0 })
	waiting := first.otherAnswers(0)
	for tried := 1; len(waiting) > 0 && tried < readingsMax; tried++ {
		answers := waiting[0]
		r := &reader{answers: answers}
		err := r.read(doc)
		waiting = append(waiting[1:], r.otherAnswers(len(answers))...)
		isSame := func(c Choice) bool { return Write(c.Servers) == Write(r.Servers) }
		if err != nil || slices.ContainsFunc(choices, isSame) {
			continue
		}
		choices = append(choices, r.choice())
		changed := &r.doubts[slices.IndexFunc(answers, func(answer int) bool { return answer > 0 })]
		isTolerated = isTolerated && changed.isTolerated
		if cause == nil {
			cause = changed
		}
	}
	switch {
	case refusal != nil:
		refusal.Choices = choices
		return Reading{}, refusal
	case cause == nil:
		return first.Reading, nil
	}
	cause.cause.Choices, cause.cause.IsInStoredLessons = choices, isTolerated
	return Reading{}, cause.cause
}

// otherAnswers returns the answers that differ from the reader's first at a doubt from a position on.
func (r *reader) otherAnswers(from int) [][]int {
	var others [][]int
	for at := from; at < len(r.doubts); at++ {
		for answer := 1; answer < len(r.doubts[at].meanings); answer++ {
			others = append(others, append(slices.Clone(r.answers[:at]), answer))
		}
	}
	return others
}

func (r *reader) choice() Choice {
	return Choice{Meaning: r.taken, Servers: r.Servers, Ignored: r.Ignored}
}

// either returns the meanings of a doubt that has two.
func either(first, second phrase.Template, given values) []phrase.Phrase {
	return []phrase.Phrase{phrase.Fill(first, given), phrase.Fill(second, given)}
}
