package etcdlog

import (
	"slices"
	"strconv"
	"strings"

	etcdpb "raftplay/core/pb/etcdpb/v1"
)

// template is English with placeholders such as {member}. Those in this package are collected in ui/locales/core.pot. One that begins
// with a space is an optional part of another, such as a time that the logs may lack.
type template string

// plural is a template for one of something, and the one for other numbers. {count} is the number.
type plural struct{ one, other template }

// phrase is a sentence or a part of one, as data. String writes it in English, and the page words it in other languages. The zero value
// is empty.
type phrase struct {
	form form
	// text is a template, or what is written as it is.
	text   string
	other  template // for a count that is not 1
	number int64
	// parts are the values of a template in the order of their first placeholders, or the items of a list.
	parts []phrase
	list  etcdpb.ListKind
	// separator comes between the items of a list in English, and lastSeparator before the last one.
	separator, lastSeparator string
	// isSentence: in English, it begins with a capital, unless it begins with a name.
	isSentence bool
}

type form uint8

const (
	verbatimForm form = iota
	templateForm
	listForm
	tenthsForm
	dayForm
	messageForm
)

// say fills a template. A value is a phrase, a member, a string that no language changes, or a number such as a term.
func say(text template, values ...any) phrase {
	p := phrase{form: templateForm, text: string(text), parts: make([]phrase, len(values))}
	for i, value := range values {
		switch v := value.(type) {
		case phrase:
			p.parts[i] = v
		case *member:
			p.parts[i] = v.phrase()
		case string:
			p.parts[i] = verbatim(v)
		case uint64:
			p.parts[i] = verbatim(strconv.FormatUint(v, 10))
		case int:
			p.parts[i] = verbatim(strconv.Itoa(v))
		default:
			panic("etcdlog: a value of a phrase has an unknown type")
		}
	}
	return p
}

// sentence is say for a whole sentence.
func sentence(text template, values ...any) phrase { return say(text, values...).asSentence() }

func (p phrase) asSentence() phrase {
	p.isSentence = true
	return p
}

// of is say for a number of things. The values are those of the other form, without {count}.
func (forms plural) of(count int, values ...any) phrase {
	p := say(forms.one, values...)
	p.other, p.number = forms.other, int64(count)
	return p
}

func verbatim(text string) phrase { return phrase{text: text} }

// byFormat is a text that is not made of phrases, such as an error. The page translates it by its format.
func byFormat(text string) phrase { return phrase{form: messageForm, text: text} }

func (p phrase) isEmpty() bool { return p.text == "" && len(p.parts) == 0 && p.form <= listForm }

// or returns the other phrase if this one is empty.
func (p phrase) or(other phrase) phrase {
	if p.isEmpty() {
		return other
	}
	return p
}

func joined(kind etcdpb.ListKind, separator, lastSeparator string, items []phrase) phrase {
	return phrase{form: listForm, list: kind, separator: separator, lastSeparator: lastSeparator, parts: items}
}

// clauses joins statements that each stand for themselves.
func clauses(separator, lastSeparator string, items []phrase) phrase {
	return joined(etcdpb.ListKind_LIST_KIND_CLAUSES, separator, lastSeparator, items)
}

// paragraph joins the sentences that are not empty.
func paragraph(sentences ...phrase) phrase {
	var all []phrase
	for _, s := range sentences {
		if s.list == etcdpb.ListKind_LIST_KIND_SENTENCES {
			all = append(all, s.parts...)
		} else if !s.isEmpty() {
			all = append(all, s)
		}
	}
	return joined(etcdpb.ListKind_LIST_KIND_SENTENCES, " ", " ", all)
}

// endingBefore returns a paragraph without its last sentence, if that is one of some.
func (p phrase) endingBefore(last ...template) phrase {
	if n := len(p.parts); slices.Contains(last, template(p.parts[n-1].text)) {
		p.parts = p.parts[:n-1]
	}
	return p
}

// placeholders returns the names of a template's values.
func (t template) placeholders() (names []string) {
	for _, rest := range strings.Split(string(t), "{")[1:] {
		if name, _, _ := strings.Cut(rest, "}"); name != "count" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (p phrase) placeholders() []string {
	if p.other != "" {
		return p.other.placeholders()
	}
	return template(p.text).placeholders()
}

// ownWords may stand where a name does. A name keeps its case at the beginning of a sentence, and these do not.
var ownWords = []string{"the", "a", "peer", "node", "store", "region", "in", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}

func (p phrase) String() string {
	text := p.text
	switch p.form {
	case templateForm:
		text = p.filled()
	case listForm:
		for i, item := range p.parts {
			if i > 0 && i == len(p.parts)-1 {
				text += p.lastSeparator
			} else if i > 0 {
				text += p.separator
			}
			text += item.String()
		}
	case tenthsForm:
		text = strings.TrimSuffix(strconv.FormatInt(p.number/10, 10)+"."+strconv.FormatInt(p.number%10, 10), ".0")
	case dayForm:
		text = utc(p.number).Format("Jan 2")
	}
	if first, _, _ := strings.Cut(text, " "); p.isSentence && slices.Contains(ownWords, first) {
		return strings.ToUpper(text[:1]) + text[1:]
	}
	return text
}

func (p phrase) filled() string {
	rest, names := p.text, p.placeholders()
	if p.other != "" && p.number != 1 {
		rest = string(p.other)
	}
	var text strings.Builder
	for rest != "" {
		var words, name string
		words, rest, _ = strings.Cut(rest, "{")
		name, rest, _ = strings.Cut(rest, "}")
		text.WriteString(words)
		if name == "count" {
			text.WriteString(numeral(int(p.number)))
		} else if name != "" {
			text.WriteString(p.parts[slices.Index(names, name)].String())
		}
	}
	return text.String()
}

func (p phrase) encode() *etcdpb.Phrase {
	var parts []*etcdpb.Phrase
	for _, part := range p.parts {
		parts = append(parts, part.encode())
	}
	encoded := &etcdpb.Phrase{}
	switch p.form {
	case verbatimForm:
		encoded.Form = &etcdpb.Phrase_Verbatim{Verbatim: strings.ToValidUTF8(p.text, "\uFFFD")}
	case templateForm:
		encoded.Form = &etcdpb.Phrase_Template{Template: &etcdpb.Template{English: p.text, Placeholders: p.placeholders(), Values: parts, Count: uint64(p.number)}}
	case listForm:
		encoded.Form = &etcdpb.Phrase_List{List: &etcdpb.List{Kind: p.list, Items: parts}}
	case tenthsForm:
		encoded.Form = &etcdpb.Phrase_Tenths{Tenths: p.number}
	case dayForm:
		encoded.Form = &etcdpb.Phrase_DayMicros{DayMicros: p.number}
	case messageForm:
		encoded.Form = &etcdpb.Phrase_Message{Message: p.text}
	}
	return encoded
}
