package dialect

import (
	"reflect"
	"strings"
	"testing"
)

const cleanFile = `# Corrections
append:
  replicate:
    index: prev.idx # mine
    empty-index: -1
append-reply:
  replicated:
    success: "status=ok"
other: [ping, pong]
`

func TestAFileAsPeopleTypeItMeansTheSame(t *testing.T) {
	want, err := ParseCorrections([]byte(cleanFile))
	if err != nil {
		t.Fatal(err)
	}
	for name, edits := range map[string][]string{
		"tabs":                    {"  ", "\t"},
		"a tab for four spaces":   {"    ", "\t"},
		"one line with two tabs":  {"    empty", "\t\tempty"},
		"a tab after two spaces":  {"    empty", "  \tempty"},
		"tabs within a line":      {": ", ":\t", " #", "\t#", ":\n", ":\t\n"},
		"no-break spaces":         {" ", "\u00a0"},
		"one narrow space":        {"index: prev", "index:\u202fprev"},
		"a space after a value":   {" # mine", "\u00a0"},
		"invisible characters":    {"index", "\u200bin\u00addex", "other", "\ufeffother"},
		"a word processor":        {`"status=ok"`, "“status=ok”", "-1", "–1", "append-", "append‑"},
		"a Chinese keyboard":      {"  ", "\u3000", ": ", "：", ":", "：", ", ", "，", "[", "【", "]", "】", "=", "=", "1", "１"},
		"a Markdown fence":        {"# Corrections", "```yaml", "pong]", "pong]\n```"},
		"no space after a colon":  {"index: ", "index:"},
		"Windows line breaks too": {"\n", "\r\n", "  ", "\t"},
	} {
		got, err := ParseCorrections([]byte(strings.NewReplacer(edits...).Replace(cleanFile)))
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestANameInQuotesStaysAsItIs(t *testing.T) {
	const name = "a–b：“c”"
	if c, err := ParseCorrections([]byte("other:\n  " + quote(name) + ":")); err != nil || c.forms[0].name != name {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestATabWhoseLevelIsUnclearIsNamed(t *testing.T) {
	for file, want := range map[string]string{
		"vote:\n   a:\n      term: t\n\tindex: i": "line 4: a tab indents this line",
		"vote:\n\ta:\n\t\tcommit: c":              `line 3: "commit" is no setting of vote`,
		"votes:\n a:\n\tterm: t":                  `line 1: "votes" is no kind of message`,
	} {
		if _, err := ParseCorrections([]byte(file)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", file, err)
		}
	}
}
