package rules_test

import (
	"strings"
	"testing"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// checkHistory takes operations that follow each other: w1 writes, r1 reads, and c12 changes 1 to 2. After them, ? is a timeout, ! a definite
// error, ~ a mismatch and - a missing key. With a * before it, the key may still have a value from an earlier test.
func checkHistory(operations string) *rules.Violation {
	var t trace.Trace
	h := rules.NewHistory(names(1))
	for word := range strings.FieldsSeq(operations) {
		word, mayInherit := strings.CutPrefix(word, "*")
		values := strings.Trim(word, "rwc?!~-")
		op := &trace.Operation{Function: trace.Function(strings.IndexByte("rwc", word[0])), Value: values, Result: trace.Done, MayInherit: mayInherit}
		if op.Function == trace.CompareAndSet {
			op.From, op.Value = values[:1], values[1:]
		}
		if i := strings.IndexByte("? -~!", word[len(word)-1]); i >= 0 {
			op.Result = trace.Result(i)
		}
		h.Event(t.Add(trace.Event{Kind: trace.Called, Operation: op}))
		h.Event(t.Add(trace.Event{Kind: trace.Returned, Operation: op}))
	}
	return h.Check()
}

func TestAHistoryIsExplainedByTheFewOperationsThatMatter(t *testing.T) {
	for operations, want := range map[string]string{
		"r- w1 r1 c12 c13~ r2":       "",
		"w1 w2? r1 w3 r2":            "",
		"*r7 *c71 r1":                "",
		"*r1 *c21? *r1 *c13- *w2 r2": "",
		"*r- r0": "n0 answered a read of key 0 with 0, although no client has written to that key. A missing key needs error 20." +
			"|a client asks for a read of key 0|a read of key 0 returns 0",
		"*r- c01": "n0 accepted a change of key 0 from 0 to 1, although no client has written 0 to that key in this test." +
			"|a client asks for a change of key 0 from 0 to 1|a change of key 0 from 0 to 1 succeeds",
		"w1 w2? c13~":              "",
		"w1 w2? c23? c34? r4 c15-": "",
		"w1 r1 c12 c23 r3 w4 r2 r1": "n0 answered a read of key 0 with 2, which cannot have been its value at any moment of the read." +
			"|a change of key 0 from 1 to 2 succeeds|a change of key 0 from 2 to 3 succeeds|a client asks for a read of key 0|a read of key 0 returns 2",
		"w1 w2! r2": "n0 answered a write of 2 to key 0 with an error that promises that it has no effect, but it took effect." +
			"|a write of 2 to key 0 is refused|a client asks for a read of key 0|a read of key 0 returns 2",
		"w1 w2 r-": "n0 answered that key 0 does not exist, although it had a value before the read began." +
			"|a write of 1 to key 0 succeeds|a client asks for a read of key 0|a read of key 0 finds no such key",
		"w1 c12~": "n0 gave an answer to a change of key 0 from 1 to 2 that no order of the clients' operations explains." +
			"|a write of 1 to key 0 succeeds|a client asks for a change of key 0 from 1 to 2|a change of key 0 from 1 to 2 is refused",
		"w1 r7": "n0 answered a read of key 0 with 7, which no client has written in this test.|a client asks for a read of key 0|a read of key 0 returns 7",
	} {
		got := ""
		if v := checkHistory(operations); v != nil {
			got = v.What
			for _, e := range v.Evidence {
				got += "|" + e.Note
			}
		}
		if got != want {
			t.Errorf("%s\ngot  %s\nwant %s", operations, got, want)
		}
	}
}
