package raftcmdpb

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestCutKeepsAsManyWholeCharactersAsFit(t *testing.T) {
	const text = "a京é😀都😀😀ßz"
	for bytesMax := range len(text) + 2 {
		got := Cut(text, bytesMax)
		_, next := utf8.DecodeRuneInString(text[len(got):])
		if !utf8.ValidString(got) || !strings.HasPrefix(text, got) || len(got) > bytesMax || next > 0 && len(got)+next <= bytesMax {
			t.Errorf("%d bytes: %q", bytesMax, got)
		}
	}
	if got := Cut([]byte("\xff\x80\x80\x80\x80"), 4); len(got) != 4 {
		t.Errorf("of bytes that are not text, %q remain", got)
	}
}

func TestQuoteCutsBetweenCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"":                            `""`,
		"m\u009b\u202e\xff":           `"m\u009b\u202e\xff"`,
		strings.Repeat("é", 20):       `"` + strings.Repeat("é", 20) + `"`,
		"M" + strings.Repeat("é", 40): `"M` + strings.Repeat("é", 19) + `"…`,
		"M" + strings.Repeat("🙂", 10): `"M` + strings.Repeat("🙂", 9) + `"…`,
	} {
		if got := Quote([]byte(text)); got != want {
			t.Errorf("Quote(%q) = %s, want %s", text, got, want)
		}
	}
}
