package phrase

import (
	"slices"
	"testing"

	etcdpb "raftplay/core/pb/etcdpb/v1"
)

func TestPhrasesAreWrittenInEnglish(t *testing.T) {
	lost := Plural{"{store} lost one entry", "{store} lost {count} entries"}
	for want, p := range map[string]Phrase{
		"S1 asks S2, and S1 wins":  Say("{a} asks {b}, and {a} wins", "S1", Verbatim("S2")),
		"S1, S2 and S3 are 3":      Fill("{servers} are {count}", Values{"servers": []string{"S1", "S2", "S3"}, "count": 3, "unused": 1}),
		"a value such as {b} is 2": Say("a value such as {a} is {b}", "{b}", 2),
		"S1 lost one entry":        lost.Of(1, "S1"),
		"S1 lost three entries":    lost.Of(3, "S1"),
		"S1 lost 1,200 entries":    lost.Of(1200, "S1"),
		"One. Two.":                Paragraph(Paragraph(Say("One."), Say("Never.").If(false)), Say("").Or(Say("Two."))),
	} {
		if p.English != want {
			t.Errorf("got %q, want %q", p, want)
		}
	}
}

func TestTheKeyOfAPluralIsItsSingular(t *testing.T) {
	p := Plural{"{store} lost one entry", "{store} lost {count} entries"}.Of(3, "S1")
	if p.Template != "{store} lost one entry" || p.Count != 3 || !slices.Equal(p.Placeholders, []string{"store"}) {
		t.Errorf("got %#v", p)
	}
}

func TestListKindsHaveTheNumbersOfTheSchema(t *testing.T) {
	for kind, want := range map[ListKind]etcdpb.ListKind{
		ListOfAll:       etcdpb.ListKind_LIST_KIND_ALL,
		ListOfAny:       etcdpb.ListKind_LIST_KIND_ANY,
		ListInSeries:    etcdpb.ListKind_LIST_KIND_SERIES,
		ListOfClauses:   etcdpb.ListKind_LIST_KIND_CLAUSES,
		ListOfSentences: etcdpb.ListKind_LIST_KIND_SENTENCES,
	} {
		if etcdpb.ListKind(kind) != want {
			t.Errorf("%v has the number %d", want, kind)
		}
	}
}
