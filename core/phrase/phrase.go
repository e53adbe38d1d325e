// Package phrase has sentences as data, so that a command and the page say the same in any language. The page words them in
// ui/src/model/words/phrase.ts.
//
// It imports no schema, because neither the wasm of a first visit nor that of the given logs has room for one.
package phrase

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Template is English with placeholders such as {member}. All are collected in ui/locales/core.pot. One that begins
// with a space is an optional part of another, such as a time that the logs may lack.
type Template string

// Plural is a template for one of something, and the one for other numbers. {count} is the number.
type Plural [2]Template

// Phrase is a sentence or a part of one: a filled template, a list, or a text that no language changes. The zero value is empty.
type Phrase struct {
	English string

	// Template is the key to the translation. Of a Plural, it is the singular, and Count chooses the form.
	Template Template
	Count    int
	// Placeholders has the name of each of a template's Parts.
	Placeholders []string
	// Parts are the values of a template in the order of their first placeholders, or the items of a list.
	Parts []Phrase
	List  ListKind

	// Value is set if the page needs more than the English to word a text, as for a day. The package that sends the phrase defines it.
	Value any
}

// ListKind says how a language joins the items of a list. The numbers are those of etcdpb.ListKind.
type ListKind int

// The first three are for names: with "and", with "or", or with commas alone.
const (
	ListOfAll ListKind = iota + 1
	ListOfAny
	ListInSeries
	ListOfClauses
	ListOfSentences
)

// Say fills a template with values in the order of their first placeholders. A value is a phrase or has a method Phrase, is a list of
// names, or is a string or a number that no language changes.
func Say(text Template, values ...any) Phrase { return fill(text, text.Placeholders(), values, 0) }

// Values has the value for each placeholder.
type Values map[string]any

// Fill is Say with named values. It ignores those that have no placeholder, so that variants of a sentence can share them.
func Fill(text Template, named Values) Phrase {
	names := text.Placeholders()
	values := make([]any, len(names))
	for i, name := range names {
		values[i] = named[name]
	}
	return fill(text, names, values, 0)
}

// Of is Say for a number of things. The values are those of the other form, without {count}.
func (forms Plural) Of(count int, values ...any) Phrase {
	text := forms[1]
	if count == 1 {
		text = forms[0]
	}
	names := slices.DeleteFunc(forms[1].Placeholders(), func(name string) bool { return name == "count" })
	p := fill(text, names, values, count)
	p.Template = forms[0]
	return p
}

// fill writes count for the placeholder that is not among the names.
func fill(text Template, names []string, values []any, count int) Phrase {
	p := Phrase{Template: text, Count: count, Placeholders: names, Parts: make([]Phrase, len(values))}
	for i, value := range values {
		p.Parts[i] = phraseOf(value)
	}
	var english strings.Builder
	for rest := string(text); rest != ""; {
		var words, name string
		words, rest, _ = strings.Cut(rest, "{")
		name, rest, _ = strings.Cut(rest, "}")
		english.WriteString(words)
		if at := slices.Index(names, name); at >= 0 {
			english.WriteString(p.Parts[at].English)
		} else if name != "" {
			english.WriteString(numeral(count))
		}
	}
	p.English = english.String()
	return p
}

func phraseOf(value any) Phrase {
	switch v := value.(type) {
	case Phrase:
		return v
	case interface{ Phrase() Phrase }:
		return v.Phrase()
	case []string:
		names := make([]Phrase, len(v))
		for i, name := range v {
			names[i] = Verbatim(name)
		}
		return All(names)
	}
	return Verbatim(fmt.Sprint(value))
}

// Placeholders returns the names of a template's values, each once.
func (t Template) Placeholders() (names []string) {
	for _, rest := range strings.Split(string(t), "{")[1:] {
		if name, _, _ := strings.Cut(rest, "}"); !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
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

// Verbatim is a text that no language changes.
func Verbatim(text string) Phrase { return Phrase{English: text} }

// String returns the English.
func (p Phrase) String() string { return p.English }

// IsEmpty reports whether the phrase has no words.
func (p Phrase) IsEmpty() bool { return p.English == "" && len(p.Parts) == 0 }

// Or returns the other phrase if this one is empty.
func (p Phrase) Or(other Phrase) Phrase {
	if p.IsEmpty() {
		return other
	}
	return p
}

// If returns the phrase if a condition holds, and an empty one otherwise.
func (p Phrase) If(condition bool) Phrase {
	if condition {
		return p
	}
	return Phrase{}
}

// Joined is a list, with the separators that it has in English.
func Joined(kind ListKind, separator, lastSeparator string, items []Phrase) Phrase {
	var english strings.Builder
	for i, item := range items {
		if i > 0 && i == len(items)-1 {
			english.WriteString(lastSeparator)
		} else if i > 0 {
			english.WriteString(separator)
		}
		english.WriteString(item.English)
	}
	return Phrase{English: english.String(), List: kind, Parts: items}
}

// All is "a, b and c".
func All(names []Phrase) Phrase { return Joined(ListOfAll, ", ", " and ", names) }

// Clauses joins statements that each stand for themselves.
func Clauses(separator, lastSeparator string, items []Phrase) Phrase {
	return Joined(ListOfClauses, separator, lastSeparator, items)
}

// Paragraph joins the sentences that are not empty.
func Paragraph(sentences ...Phrase) Phrase {
	var all []Phrase
	for _, s := range sentences {
		if s.List == ListOfSentences {
			all = append(all, s.Parts...)
		} else if !s.IsEmpty() {
			all = append(all, s)
		}
	}
	return Joined(ListOfSentences, " ", " ", all)
}
