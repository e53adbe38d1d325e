package logline

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/explain/logline/loglinetest"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of the random logs")
	seeds     = flag.Uint64("seeds", 20, "how many random logs to try")
)

// seen is a copy of a line.
type seen struct {
	content, origin, host string
	at                    int64
	coarse                bool
	place                 place
}

// collect reads text, in pieces of random sizes if random is not nil.
func collect(text string, random *rand.Rand) []seen {
	var lines []seen
	r := NewReader(now, func(l *Line) {
		timeless := *l
		timeless.At, timeless.Coarse, timeless.NoYear = 0, false, false
		// Indented JSON has spaces inside its lists.
		content, fields, _ := strings.Cut(describe(&timeless), "> ")
		lines = append(lines, seen{content + " " + strings.ReplaceAll(fields, " ", ""), string(l.Origin), string(l.Host), l.At, l.Coarse, place{l.Number, l.Lines, l.Offset}})
	})
	for len(text) > 0 {
		n := len(text)
		if random != nil {
			n = min(n, 1+random.IntN(1<<random.IntN(12)))
		}
		piece := []byte(text[:n])
		r.Write(piece)
		clear(piece) // The reader must not keep it.
		text = text[n:]
	}
	r.Close()
	return lines
}

// differ returns the first difference between the lines of a wrapped log and those of the plain one, or "".
func differ(got, want []seen, w loglinetest.Wrapping) string {
	for i := range min(len(got), len(want)) {
		g, p := got[i], want[i]
		sameTime := g.at == p.at || w.AddsTime && (p.at == 0 || p.coarse && g.at/second == p.at/second)
		if g.content != p.content || !sameTime || g.origin != got[0].origin || w.KeepsApart && !strings.Contains(g.host, "m1") {
			return fmt.Sprintf("line %d\n got: %v\nwant: %v", i+1, g, p)
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("%d lines instead of %d", len(got), len(want))
	}
	return ""
}

// randomLog writes a log in the format of one program.
func randomLog(random *rand.Rand) string {
	at := time.Date(2026, 4, 7, 23, 59, 30, 0, time.UTC)
	format := random.IntN(7)
	var log strings.Builder
	for range 20 + random.IntN(40) {
		at = at.Add(time.Duration(1+random.IntN(2000)) * time.Millisecond)
		id, n := fmt.Sprintf("%x", random.Uint64()), random.IntN(100000)
		message := []string{
			fmt.Sprintf("%s became leader at term %d", id, n),
			fmt.Sprintf("%s [logterm: 3, index: %d] sent MsgVote request to %x at term 4", id, n, random.Uint64()),
			fmt.Sprintf(`request "key:\"/a/%d\" " took too long (%d.5µs) to execute, error <nil>`, n, n),
			fmt.Sprintf("peer %s became inactive (dial tcp 192.0.2.1:%d: connect: connection refused)", id, n),
		}[random.IntN(4)]
		switch utc := at.Format("2006-01-02T15:04:05.000000Z"); format {
		case 0:
			fmt.Fprintf(&log, `{"level":"info","ts":%q,"caller":"a/b.go:1","msg":%q,"n":%d,"urls":["http://a"],"error":"a \"b\""}`, utc, message, n)
		case 1:
			if n%3 == 0 {
				fmt.Fprintf(&log, "raft%s INFO: %s", at.Format("2006/01/02 15:04:05"), message)
			} else {
				fmt.Fprintf(&log, "%s W | etcdserver: %s", at.Format("2006-01-02 15:04:05.000000"), message)
			}
		case 2:
			fmt.Fprintf(&log, `[%s] [INFO] [raft.rs:1] [%q] ["msg type"=MsgVote] [to="[1, 2]"] [region_id=%d]`,
				at.In(time.FixedZone("", 8*3600)).Format("2006/01/02 15:04:05.000 -07:00"), message, n)
		case 3:
			fmt.Fprintf(&log, "%s\twarn\traft\ta/b.go:1\t%s\t{\"n\": %d, \"took\": \"1s\"}", utc, message, n)
		case 4:
			fmt.Fprintf(&log, "time=%q level=info msg=%q module=raft n=%d", utc, message, n)
		case 5:
			fmt.Fprintf(&log, "%s [WARN]  agent.raft: %s: term=%d", utc, message, n)
		case 6:
			fmt.Fprintf(&log, "%s INFO raft.rs:1: [region 2] %s", at.Format("2006/01/02 15:04:05.000"), message)
		}
		log.WriteString("\n")
	}
	return log.String()
}

func TestAnyWrappingInAnyPiecesGivesTheSameLines(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds && !t.Failed(); seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		log := randomLog(random)
		want := collect(log, nil)
		if len(want) != strings.Count(log, "\n") {
			t.Errorf("%d lines in\n%s", len(want), log)
		}
		for _, w := range loglinetest.Wrappings {
			text := w.Wrap("m1", log)
			got := collect(text, nil)
			if difference := differ(got, want, w); difference != "" {
				t.Errorf("%s: %s", w.Name, difference)
			}
			if !slices.Equal(got, collect(text, random)) {
				t.Errorf("%s: the lines depend on the pieces", w.Name)
			}
		}
		if t.Failed() {
			t.Logf("replay: go test ./internal/explain/logline -run %s -seed %d -seeds 1", t.Name(), seed)
		}
	}
}

func TestNoCutGivesAFalseMessageOrField(t *testing.T) {
	const fields = `,"n":123,"id":"a1b2","list":[12,34]}`
	for _, whole := range []string{
		zap[:len(zap)-1] + fields,
		tikv + ` [to="[12, 34]"] [region_id=123]`,
		`time="2026-04-07T09:00:01.5Z" level=info msg="at term 12" id="a1b2"`,
		fmt.Sprintf(`{"log":%q}`, zap[:len(zap)-1]+fields),
	} {
		full := readAll(whole) + " "
		for end := range len(whole) {
			r := NewReader(now, func(l *Line) {
				if l.Format == Bare {
					return
				}
				wrong := len(l.Message) > 0 && !strings.Contains(full, "<"+string(l.Message)+">")
				for key, value := range l.Fields() {
					wrong = wrong || len(value) > 0 && !strings.Contains(full, fmt.Sprintf(" %s=%s ", key, value))
				}
				if wrong {
					t.Errorf("%s: %s", whole[:end], describe(l))
				}
			})
			r.Write([]byte(whole[:end]))
			r.Close()
		}
	}
}
