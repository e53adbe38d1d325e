package rules_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed")
	runs      = flag.Uint64("runs", 2000, "the number of random runs; the store gets a fiftieth of them")
)

func names(count int) (all []string) {
	for i := range count {
		all = append(all, fmt.Sprint("n", i))
	}
	return all
}

// randomRun checks 3 s of nodes under delay, loss, partitions and restarts. The rules may see only some of each reply.
func randomRun(seed uint64, options testraft.Options) (*rules.Checker, *rules.History) {
	const step, steps = 5 * time.Millisecond, 600
	random := rand.New(rand.NewPCG(seed, 7))
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	size := []int{2, 3, 3, 4, 5, 5}[random.IntN(6)]
	unpaired, unlisted, noMatch, noTerm, noSnapshots := oneIn(2), oneIn(2), oneIn(2), oneIn(4), oneIn(4)
	delay, load := 1+random.IntN(10), 2+random.IntN(30)
	options.ElectionTimeout = 75 * time.Millisecond

	checker, history, seq := rules.New(names(size), 0), rules.NewHistory(names(size)), 0
	record := func(e trace.Event) {
		e.Seq, seq = seq, seq+1
		checker.Event(e)
		history.Event(e)
	}
	type packet struct {
		truth testraft.Message
		seen  *trace.Message
	}
	var nodes []*testraft.Node
	for i := range size {
		nodes = append(nodes, testraft.New(i, size, seed, options))
	}
	due, sides := map[int][]packet{}, make([]int, size)
	byID, byLink := map[[2]int]*trace.Message{}, map[[3]int][]*trace.Message{}
	var operations []*trace.Operation
	for at := range steps {
		now := time.Duration(at) * step
		if oneIn(40) {
			for i := range sides {
				sides[i] = random.IntN(3) / 2
			}
		}
		if i := random.IntN(size); oneIn(150) {
			nodes[i].Restart(now)
			record(trace.Event{Kind: trace.Restarted, Node: i})
		}
		for _, p := range due[at] {
			if m := p.seen; sides[m.From] == sides[m.To] {
				link := [3]int{m.From, m.To, int(m.RPC.Kind)}
				byID[[2]int{m.From, p.truth.ID}], byLink[link] = m, append(byLink[link], m)
				record(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
				nodes[m.To].Step(now, p.truth)
			}
		}
		for i, n := range nodes {
			if id := len(operations); n.Leader() == i && oneIn(load) {
				op := &trace.Operation{Function: trace.Function(random.IntN(3)), Key: id / 12}
				if op.Function != trace.Read {
					op.Value = fmt.Sprint(id)
				}
				if op.Function == trace.CompareAndSet {
					op.From = fmt.Sprint(id - 1 - random.IntN(2))
				}
				operations = append(operations, op)
				record(trace.Event{Kind: trace.Called, Node: i, Operation: op})
				n.Request(now, testraft.Command{Client: "c", ID: id, Function: op.Function, Key: op.Key, From: op.From, Value: op.Value})
			}
			n.Tick(now)
			messages, responses := n.Take()
			for _, r := range responses {
				op := operations[r.Command.ID]
				op.Result, op.Value = r.Result, op.Value+r.Value
				record(trace.Event{Kind: trace.Returned, Node: i, Operation: op})
			}
			for _, truth := range messages {
				m := &trace.Message{Seq: seq, From: i, To: truth.To, RPC: truth.RPC()}
				if request := byID[[2]int{m.To, truth.InReplyTo}]; request != nil {
					if !unpaired {
						m.RPC.Requests = []*trace.Message{request}
					} else if all := byLink[[3]int{m.To, i, int(request.RPC.Kind)}]; !unlisted && len(all) < 30 {
						m.RPC.Requests = all
					}
					if noMatch {
						m.RPC.Match = trace.None
					}
					if noTerm {
						m.RPC.Term = trace.None
					}
				}
				if noSnapshots && (truth.Kind == trace.Snapshot || truth.Kind == trace.SnapshotReply) {
					m.RPC = trace.NewRPC(trace.Unknown)
				}
				record(trace.Event{Kind: trace.Sent, Node: i, Message: m})
				arrival := at + 1 + random.IntN(delay)
				if oneIn(10) {
					arrival += random.IntN(200)
				}
				due[arrival] = append(due[arrival], packet{truth, m})
			}
		}
	}
	return checker, history
}

func TestNoCorrectVariantIsAccusedHoweverLittleItsRepliesShow(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	arose, checked := map[rules.Situation]bool{}, map[*rules.Rule]bool{}
	var last rules.Coverage
	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		checker, history := randomRun(seed, testraft.Variant(seed))
		for _, v := range []*rules.Violation{checker.Violation(), history.Check()} {
			if v != nil {
				t.Fatalf("%s %v\n%+v\nreplay: go test ./internal/ownraft/rules -run %s -seed %d -runs 1", v.What, v.Evidence, testraft.Variant(seed), t.Name(), seed)
			}
		}
		last = checker.Coverage()
		for _, s := range last.Arose {
			arose[s] = true
		}
		for _, rule := range last.Checked {
			checked[rule] = true
		}
	}
	if *runs >= 1000 && (len(arose) != len(last.Arose)+len(last.NeverArose) || len(checked) != len(last.Checked)+len(last.Unchecked)) {
		t.Errorf("only %d rules were checked, and only these arose: %v", len(checked), arose)
	}
}
