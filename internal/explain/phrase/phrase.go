// Package phrase has sentences as data, so that the command and the page say the same in any language.
package phrase

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/explain/lists"
	"raftplay/internal/text/usertext"
)

// Template is English with placeholders such as {member}. All are collected in ui/locales/core.pot. One that begins
// with a space is an optional part of another, such as a time that the logs may lack.
type Template string

// Plural is a template for one of something, and the one for other numbers. {count} is the number.
type Plural [2]Template

// Phrase is a sentence or a part of one, as data. String writes it in English, and the page words it in other languages. The zero value
// is empty.
type Phrase struct {
	// text is a template, or else the English. The page words a number, a day or an error from its value.
	text       string
	isTemplate bool
	value      *etcdpb.Phrase
	other      Template // for a count that is not 1
	count      int
	// Parts are the values of a template in the order of their first placeholders, or the items of a list.
	Parts []Phrase
	list  etcdpb.ListKind
	// separator comes between the items of a list in English, and lastSeparator before the last one.
	separator, lastSeparator string
	// isSentence: in English, it begins with a capital, unless it begins with a name.
	isSentence bool
}

// Say fills a template. A value is a phrase, a member, a string that no language changes, or a number such as a term.
func Say(text Template, values ...any) Phrase {
	p := Phrase{isTemplate: text != "", text: string(text), Parts: make([]Phrase, len(values))}
	for i, value := range values {
		switch v := value.(type) {
		case Phrase:
			p.Parts[i] = v
		case interface{ Phrase() Phrase }:
			p.Parts[i] = v.Phrase()
		default:
			p.Parts[i] = Verbatim(fmt.Sprint(v))
		}
	}
	return p
}

// Sentence is Say for a whole sentence.
func Sentence(text Template, values ...any) Phrase { return Say(text, values...).AsSentence() }

// AsSentence returns the phrase as the beginning of a sentence.
func (p Phrase) AsSentence() Phrase {
	p.isSentence = true
	return p
}

// Of is Say for a number of things. The values are those of the other form, without {count}.
func (forms Plural) Of(count int, values ...any) Phrase {
	p := Say(forms[0], values...)
	p.other, p.count = forms[1], count
	return p
}

// Verbatim is a text that no language changes.
func Verbatim(text string) Phrase { return Phrase{text: text} }

// ByFormat is a text that is not made of phrases, such as an error. The page translates it by its format.
func ByFormat(text string) Phrase {
	return Phrase{text: text, value: &etcdpb.Phrase{Form: &etcdpb.Phrase_Message{Message: text}}}
}

// IsEmpty reports whether the phrase has no words.
func (p Phrase) IsEmpty() bool { return p.text == "" && len(p.Parts) == 0 }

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
func Joined(kind etcdpb.ListKind, separator, lastSeparator string, items []Phrase) Phrase {
	return Phrase{list: kind, separator: separator, lastSeparator: lastSeparator, Parts: items}
}

// Clauses joins statements that each stand for themselves.
func Clauses(separator, lastSeparator string, items []Phrase) Phrase {
	return Joined(etcdpb.ListKind_LIST_KIND_CLAUSES, separator, lastSeparator, items)
}

// Paragraph joins the sentences that are not empty.
func Paragraph(sentences ...Phrase) Phrase {
	var all []Phrase
	for _, s := range sentences {
		if s.list == etcdpb.ListKind_LIST_KIND_SENTENCES {
			all = append(all, s.Parts...)
		} else if !s.IsEmpty() {
			all = append(all, s)
		}
	}
	return Joined(etcdpb.ListKind_LIST_KIND_SENTENCES, " ", " ", all)
}

// Placeholders returns the names of a template's values.
func (t Template) Placeholders() (names []string) {
	for _, rest := range strings.Split(string(t), "{")[1:] {
		if name, _, _ := strings.Cut(rest, "}"); name != "count" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (p Phrase) placeholders() []string { return cmp.Or(p.other, Template(p.text)).Placeholders() }

// ownWords may stand where a name does. A name keeps its case at the beginning of a sentence, and these do not.
//
//raftplay:untranslated
var ownWords = strings.Fields("the there a peer node store region in one two three four five six seven eight nine")

func (p Phrase) String() string {
	text := p.text
	if p.isTemplate {
		text = p.filled()
	} else if items, n := lists.Map(p.Parts, Phrase.String), len(p.Parts); n > 1 {
		text = strings.Join(items[:n-1], p.separator) + p.lastSeparator + items[n-1]
	} else if n == 1 {
		text = items[0]
	}
	if first, _, _ := strings.Cut(text, " "); p.isSentence && slices.Contains(ownWords, first) {
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return text
}

func (p Phrase) filled() string {
	rest, names := p.text, p.placeholders()
	if p.other != "" && p.count != 1 {
		rest = string(p.other)
	}
	var text strings.Builder
	for rest != "" {
		var words, name string
		words, rest, _ = strings.Cut(rest, "{")
		name, rest, _ = strings.Cut(rest, "}")
		text.WriteString(words)
		if name == "count" {
			text.WriteString(numeral(p.count))
		} else if name != "" {
			text.WriteString(p.Parts[slices.Index(names, name)].String())
		}
	}
	return text.String()
}

// Encode returns the phrase for the page.
func (p Phrase) Encode() *etcdpb.Phrase {
	parts := lists.Map(p.Parts, Phrase.Encode)
	if p.isTemplate {
		template := &etcdpb.Template{English: p.text, Placeholders: p.placeholders(), Values: parts, Count: uint64(p.count)}
		return &etcdpb.Phrase{Form: &etcdpb.Phrase_Template{Template: template}}
	} else if p.separator != "" {
		return &etcdpb.Phrase{Form: &etcdpb.Phrase_List{List: &etcdpb.List{Kind: p.list, Items: parts}}}
	}
	return cmp.Or(p.value, &etcdpb.Phrase{Form: &etcdpb.Phrase_Verbatim{Verbatim: strings.ToValidUTF8(p.text, "\uFFFD")}})
}

// ListedMax is how many names a sentence has.
const ListedMax = 5

// List is "a, b and c".
func List(names []Phrase) Phrase {
	return Joined(etcdpb.ListKind_LIST_KIND_ALL, ", ", " and ", fewer(names))
}

// Alternatives is "a, b or c".
func Alternatives(names []Phrase) Phrase {
	return Joined(etcdpb.ListKind_LIST_KIND_ANY, ", ", " or ", fewer(names))
}

func fewer(names []Phrase) []Phrase {
	if len(names) > ListedMax {
		return append(slices.Clone(names[:ListedMax-1]), Plural{"one other", "{count} others"}.Of(len(names)-ListedMax+1))
	}
	return names
}

// ListOfNames is List for texts that no language changes.
func ListOfNames(names []string) Phrase { return List(lists.Map(names, Verbatim)) }

// DistinctPhrases returns each phrase once, sorted by its English.
func DistinctPhrases(all []Phrase) []Phrase {
	slices.SortFunc(all, func(a, b Phrase) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b Phrase) bool { return a.String() == b.String() })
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

// Things that many sentences count.
var (
	someLines   = Plural{"one line", "{count} lines"}
	SomeRegions = Plural{"one region", "{count} regions"}
	SomeChanges = Plural{"one change of leader", "{count} changes of leader"}
)

// Times is "once", "twice" or "three times".
func Times(n int) Phrase { return Say("twice").If(n == 2).Or(Plural{"once", "{count} times"}.Of(n)) }

// OneIf counts a condition.
func OneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// TextBytesMax is how much of a line is evidence, and nameBytesMax how much of a name counts.
const TextBytesMax, nameBytesMax = 500, 253

// lineBreaks has the tab too, which separates the fields of some loggers.
var lineBreaks = strings.NewReplacer("\t", " ", "\n", " ", "\r", " ", "\u2028", " ", "\u2029", " ")

// Printable returns a part of a log as one line, in which nothing is hidden or acts on a terminal.
func Printable(text string) string { return usertext.Terminal(lineBreaks.Replace(text)) }

// PlainName makes a name fit into sentences, in which backticks mark commands.
func PlainName(name []byte) string {
	text := Printable(string(name[:min(len(name), nameBytesMax+1)]))
	return Shortened(strings.TrimSpace(strings.ReplaceAll(text, "`", "'")), nameBytesMax)
}

// Shortened cuts a text that is too long, and marks the cut.
func Shortened(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return raftcmdpb.Cut(text, bytesMax) + "…"
}
