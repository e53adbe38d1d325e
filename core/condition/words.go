package condition

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// word is a word of a condition.
type word struct {
	text string
	// word is the text in lower case and in its base form; empty for a text in quotes.
	word string
}

var baseForms = map[string]string{"is": "be", "are": "be", "was": "be", "were": "be", "has": "have", "its": "it"}

func split(text string) []word {
	var words []word
	for text = strings.TrimSpace(text); text != ""; text = strings.TrimSpace(text) {
		if text[0] == '"' {
			if quoted, rest, closed := strings.Cut(text[1:], `"`); closed {
				words, text = append(words, word{text: quoted}), rest
				continue
			}
		}
		end := strings.IndexAny(text, " \t\n()=,")
		if end < 0 {
			end = len(text)
		}
		end = max(end, 1)
		words, text = append(words, word{text: text[:end], word: normalize(text[:end])}), text[end:]
	}
	return words
}

// normalize returns a word in lower case, in the singular and without 's, so that grammar does not matter.
func normalize(text string) string {
	w := strings.ToLower(strings.ReplaceAll(text, "’", "'"))
	w = strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(w, "."), "'s"), "'")
	if base, ok := baseForms[w]; ok {
		return base
	}
	switch {
	case len(w) < 4 || w[0] <= '9' || strings.HasSuffix(w, "ss"):
	case strings.HasSuffix(w, "sses"):
		return w[:len(w)-2]
	case strings.HasSuffix(w, "ies"):
		return w[:len(w)-3] + "y"
	default:
		return strings.TrimSuffix(w, "s")
	}
	return w
}

// isFiller reports whether a word can be left out.
func (w word) isFiller() bool {
	return w.word == "a" || w.word == "an" || w.word == "the"
}

// store returns the store that a word names, or 0.
func (w word) store() uint64 {
	if len(w.word) == 2 && w.word[0] == 's' && w.word[1] >= '1' && w.word[1] <= '9' {
		return uint64(w.word[1] - '0')
	}
	return 0
}

// isImpossibleStore reports whether a word has the form of a store's name, with a number that none can have.
func (w word) isImpossibleStore() bool {
	digits, isName := strings.CutPrefix(w.word, "s")
	return isName && digits != "" && strings.Trim(digits, "0123456789") == "" && w.store() == 0
}

var numbers = []string{"no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}

// number returns a word's number, or -1.
func (w word) number() int {
	if n, err := strconv.Atoi(w.word); err == nil {
		return max(n, -1)
	}
	return slices.Index(numbers, w.word)
}

// count is how many a condition asks for: two, exactly two, at most two, no, or all.
type count struct {
	n int
	// compare is '>' for at least, '<' for at most, '=' for exactly, or all.
	compare byte
}

const all = 'a'

var atLeastOne = count{n: 1, compare: '>'}

// is reports whether n are as many as the condition asks for.
func (c count) is(n int) bool {
	switch c.compare {
	case '=':
		return n == c.n
	case '<':
		return n <= c.n
	}
	return n >= c.n
}

// parseCount returns the count at the beginning of words, and how many words it has. Without a number, it is at least one.
func parseCount(words []word) (c count, length int) {
	c = atLeastOne
	switch {
	case startWith(words, "all"):
		return count{compare: all}, 1
	case startWith(words, "exactly"):
		c.compare, length = '=', 1
	case startWith(words, "at", "most"):
		c.compare, length = '<', 2
	case startWith(words, "at", "least"):
		length = 2
	}
	if length < len(words) {
		if n := words[length].number(); n >= 0 {
			if c.n = n; n == 0 {
				c.compare = '='
			}
			length++
		} else if words[length].isFiller() {
			length++
		}
	}
	return c, length
}

func startWith(words []word, start ...string) bool {
	for i, w := range start {
		if i >= len(words) || words[i].word != w {
			return false
		}
	}
	return true
}

var units = map[string]int64{
	"s": 1_000_000, "sec": 1_000_000, "second": 1_000_000, "ms": 1_000, "µs": 1, "us": 1, "min": 60_000_000, "minute": 60_000_000,
}

// parseDuration returns the duration at the beginning of words, as in 0.3 s or 300ms, and how many words it has, or 0.
// Durations beyond the limit of a run are shortened, but stay beyond it.
func parseDuration(words []word) (micros int64, length int) {
	if len(words) == 0 {
		return 0, 0
	}
	unit := strings.TrimLeft(words[0].word, "0123456789.")
	whole, fraction, _ := strings.Cut(strings.TrimSuffix(words[0].word, unit), ".")
	length = 1
	if unit == "" && len(words) > 1 {
		unit, length = words[1].word, 2
	}
	n, err := strconv.ParseInt(whole, 10, 64) // the largest number if there are too many digits
	scale := units[unit]
	if errors.Is(err, strconv.ErrSyntax) || scale == 0 {
		return 0, 0
	}
	micros = min(n, sessionpb.RunMicrosMax/scale+1) * scale
	for _, digit := range fraction {
		scale /= 10
		micros += int64(digit-'0') * scale
	}
	return micros, length
}
