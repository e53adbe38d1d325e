package lab

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime/debug"
	"testing"

	"raftplay/internal/ownraft/lab/journal"
	"raftplay/internal/ownraft/lab/standin"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

var firstSeed = flag.Uint64("seed", 1, "the first seed of random tests")

var values = regexp.MustCompile(`:(-?\d+|true|false)`)

// garble changes what the servers have said in a failed run, and lets it fail earlier.
func garble(run *journal.Run, random *rand.Rand) {
	events := run.Trace.Events
	end, rarity := random.IntN(len(events)), 1<<random.IntN(9)
	events[end] = trace.Event{Seq: end, At: events[end].At, Kind: trace.GaveUp, Node: trace.None, Text: "one(1) failed to reach agreement"}
	run.Trace.Events = events[:end+1]
	number := func() int { return []int{-7, -1, 0, 0, 1, 2, 3, 50, 1 << 40, 1<<63 - 1}[random.IntN(10)] }
	for _, e := range run.Trace.Events {
		switch {
		case random.IntN(rarity) > 0:
		case e.Item != nil && random.IntN(2) == 0:
			e.Item.Index = number()
		case e.Item != nil:
			e.Item.Term, e.Item.Leads = number(), true
		case e.Kind == trace.Sent && random.IntN(20) == 0:
			e.Message.Body = "{}"
		case e.Kind == trace.Sent:
			e.Message.Body = values.ReplaceAllStringFunc(e.Message.Body, func(value string) string {
				if random.IntN(3) > 0 {
					return value
				} else if value == ":true" || value == ":false" {
					return fmt.Sprint(":", value == ":false")
				}
				return fmt.Sprint(":", number())
			})
		}
	}
}

func checkGarbled(t *testing.T, a Analysis, e *Ended, seed uint64) {
	defer func() {
		if problem := recover(); problem != nil {
			t.Errorf("%v\n%s\nreplay: go test ./internal/ownraft/lab -run %s -seed %d", problem, debug.Stack(), t.Name(), seed)
		}
	}()
	if e.exit.Failure = "It failed."; seed%2 == 0 {
		a.Ignored = rules.Lab
	}
	run := must(journal.Read(e.read(), a.Lab.Service, e.exit))
	garble(run, rand.New(rand.NewPCG(seed, 0)))
	o := a.check(e, run)
	if screen := o.Report.Screen(); o.Report.Result == report.Passed || len(recording.Build(o.Recording).GetReport()) == 0 {
		panic(screen)
	}
}

func TestAFailureIsReportedWhateverNumbersTheServersSend(t *testing.T) {
	t.Parallel()
	a := build(t, must(standin.Write(t.TempDir(), 2024)), false)
	runOnce(t, a, "TestEverything3A", TimeoutDefault, func(e *Ended) {
		for seed := *firstSeed; seed < *firstSeed+200 && !t.Failed(); seed++ {
			checkGarbled(t, *a, e, seed)
		}
	})
}
