package etcdlog

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// listedMax is how many names a sentence has.
const listedMax = 5

// list writes "a, b and c".
func list(names []string) string {
	if len(names) > listedMax {
		names = append(slices.Clone(names[:listedMax-1]), numeral(len(names)-listedMax+1)+" others")
	}
	if n := len(names); n > 1 {
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

// numeral writes small numbers as words, and large ones with commas.
func numeral(n int) string {
	if words := [...]string{"no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}; n < len(words) {
		return words[n]
	}
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// counted writes "one line" or "12 lines". The noun that takes the s is the last word, unless plural is given.
func counted(n int, noun string, plural ...string) string {
	switch {
	case n == 1:
		return "one " + noun
	case len(plural) > 0:
		return numeral(n) + " " + plural[0]
	}
	return numeral(n) + " " + noun + "s"
}

func times(n int) string {
	switch n {
	case 1:
		return "once"
	case 2:
		return "twice"
	}
	return numeral(n) + " times"
}

// choose returns the form of a word for so many subjects.
func choose(n int, one, several string) string {
	if n == 1 {
		return one
	}
	return several
}

var pastForms = map[string]string{
	"refuses": "refused", "refuse": "refused", "times": "timed", "time": "timed", "has": "had", "have": "had",
	"gives": "gave", "give": "gave", "resets": "reset", "gets": "got", "get": "got", "hears": "heard", "hear": "heard", "cannot": "could not",
	"is": "was", "are": "were", "fails": "failed", "closes": "closed", "close": "closed",
}

// pastTense converts what whyNot says about a member.
func pastTense(clause string) string {
	words := strings.Fields(clause)
	for i, word := range words {
		words[i] = cmp.Or(pastForms[word], word)
	}
	return strings.Join(words, " ")
}

// ownWords may stand where a name does. A name keeps its case at the beginning of a sentence, and these do not.
var ownWords = []string{"the", "a", "peer", "node", "store", "region", "in", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}

func sentencef(format string, args ...any) string {
	text := fmt.Sprintf(format, args...)
	if first, _, _ := strings.Cut(text, " "); slices.Contains(ownWords, first) {
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return text
}

// paragraph joins the sentences that are not empty.
func paragraph(sentences ...string) string {
	return strings.Join(slices.DeleteFunc(sentences, func(s string) bool { return s == "" }), " ")
}

// distinct returns the names that are not empty, each once, sorted.
func distinct(names []string) []string {
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
