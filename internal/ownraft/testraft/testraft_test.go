package testraft

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

// run lets three programs meet delay, loss, partitions and restarts for 4 s, and then none for 2 s. It looks at their memory instead of
// their messages, so that it does not rest on the rules that these programs are to test.
func run(seed uint64, options Options, dialect Dialect) error {
	const faultsEnd, end = 4000, 6000
	random := rand.New(rand.NewPCG(seed, 99))
	type delivery struct {
		to   int
		line string
	}
	due := map[int][]delivery{}
	ask := func(ms, to int, body string) {
		due[ms] = append(due[ms], delivery{to, fmt.Sprintf(`{"src":"c0","body":{"msg_id":%d,%s}}`, ms, body)})
	}
	programs := make([]*Program, 3)
	restart := func(ms, node int) {
		programs[node].Restart()
		ask(ms, node, fmt.Sprintf(`"type":"init","node_id":"n%d","node_ids":["n0","n1","n2"]`, node))
	}
	for i := range programs {
		programs[i] = NewProgram(seed, options, dialect)
		restart(0, i)
	}
	committed, isolated, lastRead := map[int]Entry{}, trace.None, 0
	for ms := range end {
		now := time.Duration(ms) * time.Millisecond
		switch {
		case ms%500 == 499 && ms < faultsEnd:
			isolated = random.IntN(3)
			restart(ms, random.IntN(3))
		case ms%60 == 1:
			ask(ms, ms/60%3, fmt.Sprintf(`"type":"write","key":0,"value":%d`, ms))
			ask(ms+30, ms/60%3, `"type":"read","key":0`)
		}
		for _, d := range due[ms] {
			programs[d.to].Input(now, d.line)
		}
		for from, p := range programs {
			p.Tick(now)
			for _, line := range p.Take() {
				var envelope object
				if line.Stderr {
					continue
				} else if err := json.Unmarshal([]byte(line.Text), &envelope); err != nil {
					return err
				}
				switch to := int(envelope.text("dest")[1] - '0'); {
				case envelope.text("dest") == "c0":
					lastRead = max(lastRead, envelope.number("body.value"))
				case ms >= faultsEnd:
					due[ms+1] = append(due[ms+1], delivery{to, line.Text})
				case from != isolated && to != isolated && random.IntN(10) > 0:
					at := ms + 1 + random.IntN(60)
					due[at] = append(due[at], delivery{to, line.Text})
				}
			}
			if n := p.Node(); n.Commit() > n.Last().Index {
				return fmt.Errorf("n%d has lost a committed entry", from)
			} else if i := n.Commit() - n.disk.Base.Index; i > 0 {
				if other, ok := committed[n.Commit()]; ok && other != n.disk.Log[i-1] {
					return fmt.Errorf("two entries are committed at %d", n.Commit())
				}
				committed[n.Commit()] = n.disk.Log[i-1]
			}
		}
	}
	if lastRead < faultsEnd {
		return fmt.Errorf("nothing that was written after %d ms was read", lastRead)
	}
	return nil
}

func TestCorrectVariantsAgreeAndServeInEveryDialect(t *testing.T) {
	skip.UnderRace(t)
	for seed := range uint64(18) {
		dialect := Dialects[int(seed)%len(Dialects)]
		if err := run(seed, Variant(seed), dialect); err != nil {
			t.Errorf("seed %d, %s, %+v: %v", seed, dialect.Name, Variant(seed), err)
		}
	}
}

func TestAMistakeDoesHarm(t *testing.T) {
	for seed := range uint64(20) {
		if run(seed, Options{Mistake: NoLogComparison}, Dialects[0]) != nil {
			return
		}
	}
	t.Error("no committed entry was lost")
}
