package logline

import (
	"bytes"
	"strings"
	"testing"

	"raftplay/internal/explain/logline/loglinetest"
)

// count reads text and returns how many lines have a known format, and how many were too long.
func count(text string) (known, overlong int) {
	r := NewReader(now, func(l *Line) {
		if l.Format != Bare {
			known++
		}
	})
	r.Write([]byte(text))
	r.Close()
	return known, r.Overlong
}

func TestLongRowsAreReadInWindows(t *testing.T) {
	const n = 60_000
	for name, c := range map[string]struct {
		text            string
		known, overlong int
	}{
		"glued JSON":   {strings.Repeat(zap, n), n, 0},
		"glued text":   {strings.Repeat(capn+" ", n), n, 0},
		"a response":   {`{"hits":[` + strings.Repeat(`{"_id":"a","_source":`+zap+`},`, n) + `{}]}`, n, 0},
		"zeros":        {strings.Repeat("\x00", 7<<20) + zap, 1, 0},
		"a long field": {zap[:len(zap)-1] + `,"a":"` + strings.Repeat("x", 7<<20) + `"}`, 1, 1},
		"a long word":  {strings.Repeat("x", 2<<20), 0, 1},
		"at the limit": {capn + strings.Repeat("x", LineBytesMax-len(capn)), 1, 0},
	} {
		if known, overlong := count(c.text + "\n" + zap); known != c.known+1 || overlong != c.overlong {
			t.Errorf("%s: %d lines, of which %d are too long", name, known-1, overlong)
		}
	}
}

// repeated are texts that make a reader search in vain.
var repeated = []string{
	"{", `"`, `\"`, `\`, `""a`, "[", `{"a":`, `{"a":[`, `{"a":"`, `{\"`, `{"log":"`, `{"jsonPayload":`, `{"level":`, `{"level":[`, `,"a":[`, `"stream":{`, "{\n", "{\"a\":\n",
	"a=", `time="`, "level=a ", "1", "1:", "09:00:01 ", "2026-04-07 09:00:01 ", "2026-04-07 09:00:01.5 I | ", "2026-04-07 09:00:01.5 info ",
	"> ", " ", "\x1b[", "&amp;", "[a](http://", zap[:60], zap + " x", zap + `"`, zap + `{"a":[`, tikv[:55], capn + ` {"level":[`, "I0407 09:00:01.5 1",
}

func TestTheLineAfterAnyRepetitionIsRead(t *testing.T) {
	for _, text := range repeated {
		if known, _ := count(strings.Repeat(text, 200_000/len(text)) + "\n" + zap); known == 0 {
			t.Errorf("no line after %q", text)
		}
	}
}

var plainLines = map[string]string{
	"JSON": `{"level":"info","ts":"2026-04-07T09:00:01.500000Z","caller":"rafthttp/stream.go:412","msg":"established TCP streaming connection with remote peer",` +
		`"stream-reader-type":"stream Message","local-member-id":"a1a1a1a1a1a1a1a1","remote-peer-id":"b2b2b2b2b2b2b2b2"}`,
	"capnslog": `2026-04-07 09:00:01.500000 I | rafthttp: established a TCP streaming connection with peer b2b2b2b2b2b2b2b2 (stream Message reader)`,
	"TiKV":     `[2026/04/07 17:00:01.500 +08:00] [INFO] [raft.rs:1] ["became candidate at term 7"] [term=7] [raft_id=11] [peer_id=11] [region_id=10]`,
}

func TestPlainLinesAllocateNothing(t *testing.T) {
	for name, line := range plainLines {
		r, text := NewReader(now, func(*Line) {}), bytes.Repeat([]byte(line+"\n"), sampleRowsMax)
		if n := testing.AllocsPerRun(3, func() { r.Write(text) }); n > 0 {
			t.Errorf("%s: %v allocations", name, n)
		}
	}
}

func benchmark(b *testing.B, name, text string) {
	b.Run(name, func(b *testing.B) {
		data := []byte(text)
		b.SetBytes(int64(len(data)))
		for b.Loop() {
			r := NewReader(now, func(*Line) {})
			r.Write(data)
			r.Close()
		}
	})
}

func BenchmarkPlain(b *testing.B) {
	for name, line := range plainLines {
		benchmark(b, name, strings.Repeat(line+"\n", 20_000))
	}
}

func BenchmarkWrapped(b *testing.B) {
	for _, w := range loglinetest.Wrappings {
		benchmark(b, w.Name, w.Wrap("m1", strings.Repeat(plainLines["JSON"]+"\n", 10_000)))
	}
}

func BenchmarkRepeated(b *testing.B) {
	for _, text := range repeated {
		benchmark(b, text, strings.Repeat(text, 1_000_000/len(text)))
	}
}
