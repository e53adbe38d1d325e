package tester

import (
	"testing"

	"raftplay/server/ownraft/internal/trace"
)

func TestOnlyAnswersThatContradictEachOtherAreHeldAgainstANode(t *testing.T) {
	const (
		write, ok = `{"type":"write","msg_id":1,"key":2,"value":3}`, `{"type":"write_ok","in_reply_to":1}`
		refused   = `{"type":"error","code":11,"in_reply_to":1}`
		read      = `{"type":"read","msg_id":1}`
		twice     = "n1 answered a write of 3 to key 2 more than once: first with the error 11, and then with a success."
	)
	wrap := func(client, body string) string {
		return `{"type":"relay","for":"` + client + `","inner":` + body + `}`
	}
	for name, c := range map[string]struct {
		requests, answers []string
		want              string
	}{
		"an error and a success": {[]string{write}, []string{refused, ok}, twice},
		"wrapped":                {[]string{wrap("c7", write), wrap("c8", write)}, []string{wrap("c7", refused), wrap("c7", ok)}, twice},
		"two values": {
			[]string{read}, []string{`{"type":"read_ok","value":4,"in_reply_to":1}`, `{"type":"read_ok","value":5,"in_reply_to":1}`},
			"n1 answered a read of key 0 more than once: first with the value 4, and then with the value 5.",
		},
		"the same twice":            {[]string{write}, []string{ok, ok}, ""},
		"a timeout and a success":   {[]string{write}, []string{`{"type":"error","code":0,"in_reply_to":1}`, ok}, ""},
		"a request that is retried": {[]string{write, write}, []string{refused, ok}, ""},
		"two clients with one id":   {[]string{wrap("c7", write), wrap("c8", write)}, []string{wrap("c7", refused), wrap("c8", ok)}, ""},
	} {
		a, seq := newAnswers(), 0
		for from, bodies := range [][]string{c.requests, c.answers} {
			for _, body := range bodies {
				seq++
				a.event(trace.Event{Kind: trace.Sent, Seq: seq, Message: &trace.Message{Seq: seq, From: from, To: 1 - from, Body: body}})
			}
		}
		got := ""
		if found := a.contradiction(none); found != nil {
			got = found.Describe(nodeNames(2))
		}
		if got != c.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}
