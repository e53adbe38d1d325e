package logline

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"raftplay/internal/explain/logline/loglinetest"
)

// FuzzReader covers the parsers of prefixes and of all formats.
func FuzzReader(f *testing.F) {
	for i, w := range loglinetest.Wrappings {
		log := strings.SplitAfter(randomLog(rand.New(rand.NewPCG(uint64(i), 0))), "\n")
		f.Add(w.Wrap("m1", log[0]+log[1]), uint64(i))
	}
	for _, text := range repeated {
		f.Add(text+text+text, uint64(0))
	}
	f.Fuzz(func(t *testing.T, text string, seed uint64) {
		lines := collect(text, nil)
		if !slices.Equal(lines, collect(text, rand.New(rand.NewPCG(seed, 0)))) {
			t.Error("the lines depend on the pieces")
		}
		for _, l := range lines {
			if l.place.number < 1 || l.place.lines < 1 || l.place.offset >= int64(len(text)) {
				t.Errorf("no such place: %v", l)
			}
		}
	})
}

func FuzzMembersAreThoseOfEncodingJSON(f *testing.F) {
	f.Add(zap)
	f.Add(`{ "a\"" : [1, {"b": "]\\"}], "c": -1.5e+3, "d": "\ud83d\ude00\ud83d\/\b", "e": null }`)
	f.Fuzz(func(t *testing.T, text string) {
		object := []byte("{" + strings.TrimPrefix(text, "{"))
		var o record
		ending := o.readObject(object[1:])
		if !json.Valid(object) || !utf8.Valid(object) {
			return
		}
		if ending != closed {
			t.Fatalf("ending %d", ending)
		}
		decoder := json.NewDecoder(bytes.NewReader(object))
		decoder.Token()
		for key, value := range (&Line{fields: object[1:]}).Fields() {
			wantKey, _ := decoder.Token()
			var raw json.RawMessage
			decoder.Decode(&raw)
			want := string(raw)
			if raw[0] == '"' {
				json.Unmarshal(raw, &want)
			}
			if wantKey != string(key) || want != string(value) {
				t.Fatalf("got %q: %q, want %q: %q", key, value, wantKey, want)
			}
		}
		if decoder.More() {
			t.Error("a member is missing")
		}
	})
}

func FuzzCellsAreThoseOfEncodingCSV(f *testing.F) {
	f.Add(`a ""b"" c","d`)
	f.Fuzz(func(t *testing.T, text string) {
		text = `"` + strings.ReplaceAll(text, "\r", "")
		got, end := readCell([]byte(text), 0)
		if want, err := csv.NewReader(strings.NewReader(text)).Read(); err == nil && (end == 0 || string(got) != want[0]) {
			t.Errorf("got %q, want %q", got, want[0])
		}
	})
}

func FuzzTimesAreThoseOfPackageTime(f *testing.F) {
	for _, text := range []string{"2024-02-29T23:59:59.123456789+05:30", "2026-04-07T09:00:01Z", "Apr  7 09:00:01", "1.7755524015e+09"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		c := calendar{now: now}
		got := c.value([]byte(text))
		want, err := time.Parse(time.RFC3339Nano, text)
		_, offset := want.Zone()
		if err == nil && want.Year() >= 1970 && max(offset, -offset) <= 14*3600 && want.Format(time.RFC3339Nano) == text && got.at != want.UnixMicro() {
			t.Errorf("got %d, want %d", got.at, want.UnixMicro())
		}
	})
}
