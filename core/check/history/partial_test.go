package history_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"raftplay/core/check/history"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func TestLaterPartOfALinearizableHistoryIsNoViolation(t *testing.T) {
	for seed := range uint64(60) {
		if testing.Short() && seed == 10 {
			break
		}
		rng := rand.New(rand.NewPCG(seed, 3))
		ops := concurrent(rng, 60, 4, 3, int(seed%2)*5, 30)
		from := rng.Int64N(150)
		ops = slices.DeleteFunc(ops, func(a op) bool { return a.end > 0 && a.end < from })
		for i := range ops {
			if ops[i].start < from {
				ops[i].end, ops[i].responses, ops[i].failed = 0, nil, nil
			}
		}
		h := historyOf(ops...)
		if v := history.Check(history.Complete(h, false)); v.Kind == violated {
			t.Fatalf("seed %d from %d: %v, %s", seed, from, v.Kind, v.Message)
		}
	}
}

func TestPartOfAHistoryExplainsWhatIsMissing(t *testing.T) {
	shortened := wrote(10, 20, "a", "1")
	shortened.requests = append(shortened.requests, putting("b", "1"))
	removed := op{start: 10, end: 20, requests: []*raftcmdpb.Request{deleting("a")}, responses: []*raftcmdpb.Response{deleted(true)}}
	for name, c := range map[string]struct {
		ops             []op
		later, withGaps bool // whether it is linearizable as a later part, or with gaps
	}{
		"an earlier value":                    {[]op{read(10, 20, "a", "0"), wrote(30, 40, "a", "1"), read(50, 60, "a", "1")}, true, true},
		"an earlier value after another":      {[]op{wrote(10, 20, "a", "1"), read(30, 40, "a", "1"), read(50, 60, "a", "0")}, true, true},
		"a deleted value that nobody read":    {[]op{removed}, true, true},
		"an acknowledged write that vanished": {[]op{wrote(10, 20, "a", "1"), read(30, 40, "a", "")}, false, true},
		"a shortened response":                {[]op{shortened, read(30, 40, "b", "1")}, false, true},
		"a stale read":                        {[]op{wrote(10, 20, "a", "1"), wrote(30, 40, "a", "2"), read(50, 60, "a", "1")}, false, false},
	} {
		if is := history.Check(history.Complete(historyOf(c.ops...), false)).Kind == linearizable; is != c.later {
			t.Errorf("%s: linearizable as a later part: %v", name, is)
		}
		if is := history.Check(history.Complete(historyOf(c.ops...), true)).Kind == linearizable; is != c.withGaps {
			t.Errorf("%s: linearizable with gaps: %v", name, is)
		}
	}
}
