package condition

import (
	"slices"
	"strings"
)

// A longer phrase is no misspelling of any form, and would have too many corrections to try.
const suggestedWordsMax = 16

// suggest returns the phrase that the given words mean, or "" if there is none.
//
// It corrects only what cannot change the meaning: the "can" of a question, up to two typos, and a missing "is" or "has". The
// phrase that merely looks most similar may ask the opposite: "two leaders exist at the same time" is close to "two stores lead
// in the same term", but only the first can happen.
func suggest(words []word) string {
	if startWith(words, "can") {
		words = words[1:]
	}
	// A refusal has no way to show quotes within its own.
	if len(words) > suggestedWordsMax || slices.ContainsFunc(words, func(w word) bool { return w.word == "" }) {
		return ""
	}
	spellings := [][]word{words}
	for _, once := range respell(words) {
		spellings = append(append(spellings, once), respell(once)...)
	}
	for _, spelled := range spellings {
		for _, candidate := range withVerbs(spelled) {
			// Every word fits as the value in "the answer is Kyoto", so that match says nothing about what was meant.
			if p, rest := matchForm(candidate); p != nil && len(rest) == 0 && (p.text == "" || p.key != "") {
				return join(candidate)
			}
		}
	}
	return ""
}

// respell returns the words with the first typo corrected, once for each word that it could stand for.
func respell(words []word) (respelled [][]word) {
	known := vocabulary()
	for i, typed := range words {
		isKeyOrValue := startWith(words[i+1:], "=") || i > 0 && words[i-1].word == "="
		if isKeyOrValue || slices.ContainsFunc(known, func(w word) bool { return w.word == typed.word }) {
			continue
		}
		for _, w := range known {
			if isTypo(strings.ToLower(typed.text), w.text) {
				respelled = append(respelled, slices.Replace(slices.Clone(words), i, i+1, w))
			}
		}
		if len(respelled) > 0 {
			break
		}
	}
	return respelled
}

// vocabulary returns the words of all forms and counts, each also with an s at its end.
func vocabulary() []word {
	texts := append([]string{"exactly", "at", "most", "least", "nobody", "request"}, numbers...)
	for _, f := range forms {
		texts = append(texts, strings.FieldsFunc(f.words, func(r rune) bool { return r == ' ' || r == '/' })...)
	}
	// What a form has in the place of a store, a number or a value is no word to correct to.
	texts = slices.DeleteFunc(texts, func(text string) bool { return text[0] < 'a' || text == "city" })
	for _, text := range texts {
		texts = append(texts, text+"s")
	}
	// In descending order, "stors" becomes "stores", and not "store".
	slices.Sort(texts)
	slices.Reverse(texts)
	return split(strings.Join(slices.Compact(texts), " "))
}

// isTypo reports whether one letter is missing, added or wrong, or two are swapped. The first letter must be right, so that "dead"
// is not taken for "lead".
func isTypo(typed, meant string) bool {
	if typed[0] != meant[0] {
		return false
	}
	a, b := typed, meant
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	areSwapped := len(a) == 2 && len(b) == 2 && a[0] == b[1] && a[1] == b[0]
	return max(len(a), len(b)) <= 1 || areSwapped
}

// withVerbs returns the words as they are, and then with "be" or "have" after each of them.
func withVerbs(words []word) [][]word {
	all := [][]word{words}
	for i := 1; i < len(words); i++ {
		for _, verb := range []string{"be", "have"} {
			all = append(all, slices.Insert(slices.Clone(words), i, word{text: verb, word: verb}))
		}
	}
	return all
}

// join returns the words as text, in which "be" and "have" agree with the word before them.
func join(words []word) string {
	var texts []string
	for i, w := range words {
		isPlural := i > 0 && strings.HasSuffix(words[i-1].text, "s") || i > 1 && words[i-2].word == "and"
		switch {
		case w.text == "be" && isPlural:
			w.text = "are"
		case w.text == "be":
			w.text = "is"
		case w.text == "have" && !isPlural:
			w.text = "has"
		}
		texts = append(texts, w.text)
	}
	return strings.Join(texts, " ")
}
