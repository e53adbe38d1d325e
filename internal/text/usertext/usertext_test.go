package usertext

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestTerminalSpellsOutWhatIsNotVisible(t *testing.T) {
	for text, want := range map[string]string{
		`Oslo "é" \n 京都`:           `Oslo "é" \n 京都`,
		"\U0001fae9":               "\U0001fae9",
		"a\tb":                     "a\tb",
		"👩\u200d🔧 \ufffd":          "👩\u200d🔧 \ufffd",
		"\x1b[2J\x7f":              `\x1b[2J\x7f`,
		"a\u009b2J":                `a\u009b2J`,
		"a\u202eb\u2066\u200b":     `a\u202eb\u2066\u200b`,
		"one\r\ntwo\u2028three":    `one\r\ntwo\u2028three`,
		"caf\xc3 \uffff\U000e0041": `caf\xc3 \uffff\U000e0041`,
	} {
		if got := Terminal(text); got != want || Terminal(got) != got {
			t.Errorf("Terminal(%q) = %q, want %q", text, got, want)
		}
	}
	if got, want := TerminalLines("a\r\nb\u202e\n"), "a\\r\nb\\u202e\n"; got != want {
		t.Errorf("TerminalLines gives %q, want %q", got, want)
	}
}

func TestJSONShowsEveryCharacterAndKeepsItsValue(t *testing.T) {
	const text = "<é>\\\u009b\u202e\x1b\x7f\u2028\U000e0041"
	var line strings.Builder
	if err := WriteJSON(&line, []string{text}); err != nil {
		t.Fatal(err)
	}
	if want := `["<é>\\\u009b\u202e\u001b\u007f\u2028\udb40\udc41"]` + "\n"; line.String() != want {
		t.Errorf("wrote %q, want %q", line.String(), want)
	}
	var read []string
	if err := json.Unmarshal([]byte(line.String()), &read); err != nil || read[0] != text {
		t.Errorf("read %q, %v", read, err)
	}
}

func TestFileNameReplacesWhatIsNotVisible(t *testing.T) {
	if got, want := FileName("logs/\x1b[2J\u202e\t\xffé 1"), "logs/\ufffd[2J\ufffd\ufffd\ufffdé 1"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestShortenCutsBetweenCharacters(t *testing.T) {
	for text, want := range map[string]string{"éé": "éé", "Méé": "Mé…", "M🙂": "M…"} {
		if got := Shorten(text, 4); got != want {
			t.Errorf("Shorten(%q, 4) = %q, want %q", text, got, want)
		}
	}
}
