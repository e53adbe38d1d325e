package tester

import (
	"regexp"
	"slices"
	"strconv"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// answers follows each answer back to the node that gave it, and finds requests whose answers contradict each other. Between nodes, it
// knows the requests and answers that have the form of a client's, as the body or inside it.
type answers struct {
	// forwards has the requests that nodes have passed on. It has nil for an address that was used twice, and so pairs nothing.
	forwards map[address]*question
	// flying has the answers between nodes that have yet to arrive, and received the last arrival of each kind of answer.
	flying   map[*trace.Message]*arrival
	received map[receipt]*arrival
	// contradictions has at most one for each request, in the order in which they were found.
	contradictions []rules.Contradiction
}

// question is a request that has reached a node, from a client or from another node.
type question struct {
	command
	// since is the event at which it was sent. first is its first definite answer, or nil.
	since        int
	first        *answer
	contradicted bool
}

// command is what a request asks for. Values are unique, so only reads of one key have the same.
type command struct {
	function    trace.Function
	key         int
	from, value string
}

// address is what an answer between nodes says about its request. client is empty unless the answer names one.
type address struct {
	asker, asked int
	id, client   string
}

type answer struct {
	rules.Answer
	// message is the one in which it was first given, or nil if that went to a client.
	message *trace.Message
	// omitsValue is set if it was first given as the success of a read without a value.
	omitsValue bool
}

// receipt is an answer that has reached a node, without its origin.
type receipt struct {
	node int
	command
	result trace.Result
	read   string
}

type arrival struct {
	receipt
	answer
	seq int
}

func newAnswers() *answers {
	return &answers{forwards: map[address]*question{}, flying: map[*trace.Message]*arrival{}, received: map[receipt]*arrival{}}
}

func commandOf(op *trace.Operation) command {
	if op.Function == trace.Read {
		return command{function: op.Function, key: op.Key}
	}
	return command{op.Function, op.Key, op.From, op.Value}
}

// event takes each event, whose message has been decoded.
func (a *answers) event(e trace.Event) {
	switch m := e.Message; {
	case e.Kind == trace.Sent && m.RPC.Kind != trace.Append: // Its entries look like requests.
		a.sent(m)
	case e.Kind == trace.Delivered && a.flying[m] != nil:
		arrived := a.flying[m]
		arrived.seq = e.Seq
		a.received[arrived.receipt] = arrived
		delete(a.flying, m)
	case e.Kind == trace.Lost:
		delete(a.flying, m)
	}
}

var quotedClient = regexp.MustCompile(`"c\d+"`)

func (a *answers) sent(m *trace.Message) {
	outer := gjson.Parse(m.Body)
	body, kind := clientBody(outer, wrappersMax)
	if kind == "" {
		return
	}
	// A node that keeps the client's msg_id needs the client's name, too.
	client := quotedClient.FindString(m.Body)
	if function := slices.Index(functionNames[:], kind); function >= 0 {
		q := &question{command: parseCommand(trace.Function(function), body), since: m.Seq}
		for _, id := range slices.Compact([]string{outer.Get("msg_id").Raw, body.Get("msg_id").Raw}) {
			for _, client := range slices.Compact([]string{"", client}) {
				a.expect(address{m.From, m.To, id, client}, q)
			}
		}
		return
	}
	id := outer.Get("in_reply_to")
	if !id.Exists() {
		id = body.Get("in_reply_to")
	}
	if q := a.forwards[address{m.To, m.From, id.Raw, client}]; q != nil && id.Exists() {
		given := a.origin(q, m.From, m.Seq, body)
		if given.message == nil {
			given.message = m
		}
		a.take(q, given)
		a.flying[m] = &arrival{receipt: receipt{m.To, q.command, given.Result, given.Value}, answer: given}
	}
}

func (a *answers) expect(at address, q *question) {
	if _, used := a.forwards[at]; used {
		q = nil
	}
	a.forwards[at] = q
}

// wrappersMax allows for a message that has a client's whole envelope in one of its fields.
const wrappersMax = 2

// clientBody finds the object that has the type of a client's request or of an answer to one. kind is empty if there is none.
func clientBody(object gjson.Result, wrappers int) (body gjson.Result, kind string) {
	kind = object.Get("type").Str
	if kind == "error" || slices.ContainsFunc(functionNames[:], func(name string) bool { return kind == name || kind == name+"_ok" }) {
		return object, kind
	}
	for _, field := range object.ForEach {
		if wrappers == 0 || !field.IsObject() {
			continue
		}
		if body, kind = clientBody(field, wrappers-1); kind != "" {
			return body, kind
		}
	}
	return gjson.Result{}, ""
}

// parseCommand reads a missing field as 0, which a node may have left out.
func parseCommand(function trace.Function, body gjson.Result) command {
	number := func(name string) string { return strconv.FormatInt(body.Get(name).Int(), 10) }
	c := command{function: function, key: int(body.Get("key").Int())}
	switch function {
	case trace.Write:
		c.value = number("value")
	case trace.CompareAndSet:
		c.from, c.value = number("from"), number("to")
	}
	return c
}

// origin returns the answer that a node sends at an event. It is another node's if the same has reached the node since it was asked.
func (a *answers) origin(q *question, node, seq int, body gjson.Result) answer {
	result, value := parseReply(q.function, body)
	if arrived := a.received[receipt{node, q.command, result, value}]; arrived != nil && arrived.seq > q.since {
		return arrived.answer
	}
	own := rules.Answer{Seq: seq, Node: node, Result: result, Value: value}
	if body.Get("type").Str == "error" {
		own.Code = int(body.Get("code").Int())
	}
	return answer{Answer: own, omitsValue: omitsValue(q.function, body)}
}

// take reports whether an answer is the first that contradicts an earlier one.
func (a *answers) take(q *question, given answer) (contradicts bool) {
	if q.first == nil && given.Result != trace.Indefinite {
		q.first = &given
	}
	if q.first == nil || q.contradicted || !q.first.Contradicts(given.Answer) {
		return false
	}
	q.contradicted = true
	c := rules.Contradiction{First: q.first.Answer, Second: given.Answer}
	c.Request = trace.Operation{Function: q.function, Key: q.key, From: q.from, Value: q.value}
	// Answers that are passed on can overtake each other.
	if c.Second.Seq < c.First.Seq {
		c.First, c.Second = c.Second, c.First
	}
	a.contradictions = append(a.contradictions, c)
	return true
}

// contradiction returns the one that has an answer of this event, or else the first, or nil.
func (a *answers) contradiction(seq int) *rules.Contradiction {
	if len(a.contradictions) == 0 {
		return nil
	}
	i := slices.IndexFunc(a.contradictions, func(c rules.Contradiction) bool { return c.First.Seq == seq || c.Second.Seq == seq })
	return &a.contradictions[max(0, i)]
}

// conclude puts a contradiction first: into a violation that clients have seen, and otherwise among the warnings.
func (a *answers) conclude(r *Result) {
	if v := r.Violation; v != nil && v.Rule == rules.Linearizability {
		if c := a.contradiction(v.Answered); c != nil {
			r.Violation = c.Precede(*v, r.Trace.Nodes)
		}
	} else if c := a.contradiction(none); c != nil {
		r.Warnings = slices.Insert(r.Warnings, 0, c.Describe(r.Trace.Nodes))
	}
}
