// Package prose has what only the sentences about logs need: capitals, short lists, common counts, and safe quotations of logs.
package prose

import (
	"slices"
	"strings"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/phrase"
	"raftplay/internal/explain/lists"
	"raftplay/internal/text/usertext"
)

// Sentence is phrase.Say for a whole sentence.
func Sentence(text phrase.Template, values ...any) phrase.Phrase {
	return AsSentence(phrase.Say(text, values...))
}

// ownWords may stand where a name does. A name keeps its case at the beginning of a sentence, and these do not.
//
//raftplay:untranslated
var ownWords = strings.Fields("the there a peer node store region in one two three four five six seven eight nine")

// AsSentence returns a phrase as the beginning of a sentence. In English, it begins with a capital, unless it begins with a name.
func AsSentence(p phrase.Phrase) phrase.Phrase {
	if first, _, _ := strings.Cut(p.English, " "); slices.Contains(ownWords, first) {
		if p.Template == "" {
			p.Value = Encode(p) // Other languages get a name such as "node" as it is.
		}
		p.English = strings.ToUpper(p.English[:1]) + p.English[1:]
	}
	return p
}

// ByFormat is a text that is not made of phrases, such as an error. The page translates it by its format.
func ByFormat(text string) phrase.Phrase {
	return phrase.Phrase{English: text, Value: &etcdpb.Phrase{Form: &etcdpb.Phrase_Message{Message: text}}}
}

// Encode returns a phrase for a recording. A Value is encoded already.
func Encode(p phrase.Phrase) *etcdpb.Phrase {
	if p.Value != nil {
		return p.Value.(*etcdpb.Phrase)
	}
	switch parts := lists.Map(p.Parts, Encode); {
	case p.Template != "":
		template := &etcdpb.Template{English: string(p.Template), Placeholders: p.Placeholders, Values: parts, Count: uint64(p.Count)}
		return &etcdpb.Phrase{Form: &etcdpb.Phrase_Template{Template: template}}
	case p.List != 0:
		return &etcdpb.Phrase{Form: &etcdpb.Phrase_List{List: &etcdpb.List{Kind: etcdpb.ListKind(p.List), Items: parts}}}
	}
	return &etcdpb.Phrase{Form: &etcdpb.Phrase_Verbatim{Verbatim: strings.ToValidUTF8(p.English, "\uFFFD")}}
}

// ListedMax is how many names a sentence has.
const ListedMax = 5

// List is "a, b and c".
func List(names []phrase.Phrase) phrase.Phrase { return phrase.All(fewer(names)) }

// Alternatives is "a, b or c".
func Alternatives(names []phrase.Phrase) phrase.Phrase {
	return phrase.Joined(phrase.ListOfAny, ", ", " or ", fewer(names))
}

func fewer(names []phrase.Phrase) []phrase.Phrase {
	if len(names) > ListedMax {
		return append(slices.Clone(names[:ListedMax-1]), phrase.Plural{"one other", "{count} others"}.Of(len(names)-ListedMax+1))
	}
	return names
}

// ListOfNames is List for texts that no language changes.
func ListOfNames(names []string) phrase.Phrase { return List(lists.Map(names, phrase.Verbatim)) }

// DistinctPhrases returns each phrase once, sorted by its English.
func DistinctPhrases(all []phrase.Phrase) []phrase.Phrase {
	slices.SortFunc(all, func(a, b phrase.Phrase) int { return strings.Compare(a.String(), b.String()) })
	return slices.CompactFunc(all, func(a, b phrase.Phrase) bool { return a.String() == b.String() })
}

// Things that many sentences count.
var (
	SomeLines   = phrase.Plural{"one line", "{count} lines"}
	SomeRegions = phrase.Plural{"one region", "{count} regions"}
	SomeChanges = phrase.Plural{"one change of leader", "{count} changes of leader"}
)

// Times is "once", "twice" or "three times".
func Times(n int) phrase.Phrase {
	return phrase.Say("twice").If(n == 2).Or(phrase.Plural{"once", "{count} times"}.Of(n))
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
