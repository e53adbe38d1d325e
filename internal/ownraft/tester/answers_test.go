package tester

import (
	"fmt"
	"strings"
	"testing"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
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

// proxy is a cluster in which n0 passes reads on to n1, and then answers them without a value. It refuses all else.
type proxy struct {
	// missing has the fields with which n1 answers.
	missing string
	reads   []gjson.Result
}

func (p *proxy) answer(m gjson.Result) string {
	reply := func(request gjson.Result, fields string) string {
		return fmt.Sprintf(`{"src":%s,"dest":%s,"body":{%s,"in_reply_to":%s}}`, request.Get("dest").Raw, request.Get("src").Raw, fields, request.Get("body.msg_id").Raw)
	}
	switch kind, from := m.Get("body.type").Str, m.Get("src").Str; {
	case kind == "init":
		return reply(m, `"type":"init_ok"`)
	case from == "n0":
		return reply(m, p.missing)
	case from == "n1":
		return reply(p.reads[m.Get("body.in_reply_to").Int()-1], `"type":"read_ok"`)
	case kind == "read" && m.Get("dest").Str == "n0":
		p.reads = append(p.reads, m)
		return fmt.Sprintf(`{"src":"n0","dest":"n1","body":{"type":"read","key":%s,"msg_id":%d}}`, m.Get("body.key").Raw, len(p.reads))
	}
	return reply(m, `"type":"error","code":11`)
}

func TestAnOmittedValueIsHeldAgainstTheNodeThatOmittedIt(t *testing.T) {
	for missing, culprit := range map[string]string{`"type":"read_ok"`: "n1", `"type":"error","code":20`: "n0", `"type":"read_ok","value":null`: "n0"} {
		p := &proxy{missing: missing}
		result := new(store).runWith(t, Config{}, func(input string) []string { return []string{p.answer(gjson.Parse(input))} })
		if warnings := result.Warnings; len(warnings) != 1 || !strings.HasPrefix(warnings[0], culprit+" sent read_ok without a value") {
			t.Errorf("n1 answers with %s: %q", missing, warnings)
		}
	}
}
