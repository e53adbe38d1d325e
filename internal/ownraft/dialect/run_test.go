package dialect

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

// run is a trace without bodies, and what each message truly is, by its Seq.
type run struct {
	trace.Trace
	truth map[int]testraft.Message
}

// simulate runs a calm second, and then three with delay, loss and isolated nodes. As in a test, clients begin with writes.
func simulate(seed uint64, options testraft.Options) *run {
	random := rand.New(rand.NewPCG(seed, 1))
	r := &run{truth: map[int]testraft.Message{}}
	nodes := make([]*testraft.Node, 3+2*(seed%2))
	for i := range nodes {
		r.Nodes = append(r.Nodes, fmt.Sprint("n", i+1))
		nodes[i] = testraft.New(i, len(nodes), seed, options)
		nodes[i].Restart(0)
	}
	due, isolated := map[int][]*trace.Message{}, trace.None
	for ms := range 4000 {
		now, calm := time.Duration(ms)*time.Millisecond, ms < 1000
		if !calm && ms%500 == 0 {
			isolated = nodes[random.IntN(len(nodes))].Leader()
		}
		for _, m := range due[ms] {
			if m.From == isolated || m.To == isolated || !calm && random.IntN(12) == 0 {
				r.Add(trace.Event{Kind: trace.Lost, Node: m.To, Message: m})
				continue
			}
			r.Add(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
			nodes[m.To].Step(now, r.truth[m.Seq])
		}
		for i, n := range nodes {
			if random.IntN(50) == 0 {
				n.Request(now, testraft.Command{Client: "c1", ID: ms, Function: max(trace.Function(random.IntN(2)), trace.Function(oneIf(ms < 500))), Key: random.IntN(3), Value: strconv.Itoa(ms)})
			}
			n.Tick(now)
			messages, _ := n.Take()
			for _, truth := range messages {
				m := &trace.Message{Seq: len(r.Events), From: i, To: truth.To}
				r.Add(trace.Event{Kind: trace.Sent, Node: i, Message: m})
				at := ms + 1 + oneIf(!calm)*random.IntN(40)
				r.truth[m.Seq], due[at] = truth, append(due[at], m)
			}
		}
	}
	return r
}

// style is a dialect as templates of bodies without their braces. Quotes around words are left out. $index-1 is a value and an offset,
// and <a|b> is a in a reply that says yes or a request with a log, and otherwise b.
type style struct {
	name                                 string
	preVote, preVoted, vote, voted       string
	append, appended, snapshot, restored string
	// heartbeat and beaten, if set, are for appends without entries.
	heartbeat, beaten string
	entry             string
	// dummy is an entry that is sent before the first.
	dummy     string
	resends   resends
	omitEmpty bool
	// wrap changes the finished body.
	wrap func(string) string
}

// resends is when an append begins with the entry that it names as the previous one.
type resends uint8

const (
	resendsNothing resends = iota
	resendsDummy
	resendsDummyAfterTerm1
	resendsPrevious
)

var (
	choice   = regexp.MustCompile(`<([^|]*)\|([^>]*)>`)
	token    = regexp.MustCompile(`\$[a-z]+([+-]\d)?|\pL[\pL_]*`)
	compiled = map[string][]string{}
	zero     = regexp.MustCompile(`,"\w+":(0|false|\[\]|null)`)
)

func fill(template string, first bool, values map[string]any) string {
	key := strconv.FormatBool(first) + template
	if compiled[key] == nil {
		chosen := choice.ReplaceAllString(strings.ReplaceAll(template, " ", ""), []string{"$2", "$1"}[oneIf(first)])
		compiled[key] = strings.Split(token.ReplaceAllStringFunc(chosen, func(word string) string {
			if word[0] == '$' {
				return "\n" + word[1:] + "\n"
			} else if word == "true" || word == "false" || word == "null" {
				return word
			}
			return strconv.Quote(word)
		}), "\n")
	}
	var out strings.Builder
	for i, part := range compiled[key] {
		if i%2 == 0 {
			out.WriteString(part)
		} else if at := strings.IndexAny(part, "+-"); at > 0 {
			offset, _ := strconv.Atoi(part[at:])
			fmt.Fprint(&out, values[part[:at]].(int)+offset)
		} else {
			fmt.Fprint(&out, values[part])
		}
	}
	return out.String()
}

func (s style) body(m, request testraft.Message) string {
	template := []string{s.preVote, s.preVoted, s.vote, s.voted, s.append, s.appended, s.snapshot, s.restored}[m.Kind-trace.PreVote]
	if s.heartbeat != "" && m.Kind == trace.Append && len(m.Entries) == 0 {
		template = s.heartbeat
	} else if s.beaten != "" && request.Kind == trace.Append && len(request.Entries) == 0 {
		template = s.beaten
	}
	var entries, terms []string
	first := m.Log.Index + 1
	if s.resends == resendsPrevious && m.Kind == trace.Append && m.Log.Index > 0 {
		first--
		m.Entries = slices.Concat([]testraft.Entry{m.Sender.Log[first-1]}, m.Entries)
	}
	for i, e := range m.Entries {
		command := "null"
		if c := e.Command; c.Client != "" {
			command = fmt.Sprintf(`{"key":%d,"type":%q,"value":%s}`, c.Key, []string{"read", "write"}[c.Function], c.Value)
		}
		index := first + i
		entries = append(entries, fill(s.entry, index <= m.Commit, map[string]any{"term": e.Term, "index": index, "command": command}))
		terms = append(terms, strconv.Itoa(e.Term))
	}
	if s.dummy != "" && m.Kind == trace.Append && m.Log.Index == 0 && (s.resends != resendsDummyAfterTerm1 || m.Term > 1) {
		entries = slices.Insert(entries, 0, s.dummy)
		m.Log.Index -= oneIf(s.resends == resendsNothing)
	}
	body := fill("{"+template+"}", m.OK || m.IsRequest() && m.Log.Index > 0, map[string]any{
		"id": m.ID, "re": m.InReplyTo, "term": m.Term, "index": m.Log.Index, "logterm": m.Log.Term, "commit": m.Commit, "ok": m.OK,
		"match": m.Match, "hint": m.Hint, "prev": request.Log.Index, "count": len(request.Entries), "from": m.From + 1, "to": m.To + 1,
		"me": fmt.Sprintf(`"n%d"`, m.From+1), "you": fmt.Sprintf(`"n%d"`, m.To+1), "entry": append(entries, "null")[0],
		"entries": "[" + strings.Join(entries, ",") + "]", "terms": "[" + strings.Join(terms, ",") + "]", "data": `{"1":7,"2":9}`,
	})
	if s.omitEmpty {
		body = zero.ReplaceAllString(body, "")
	}
	if s.wrap != nil {
		return s.wrap(body)
	}
	return body
}

// allow removes the options that a style has no messages for.
func (s style) allow(o testraft.Options) testraft.Options {
	o.PreVote = o.PreVote && s.preVote != ""
	o.SnapshotEvery *= oneIf(s.snapshot != "" && s.resends != resendsPrevious)
	if !strings.Contains(s.append, "$entries") {
		o.BatchMax, o.TimerOnly = 1, false
	}
	return o
}

func (r *run) write(s style) *run {
	requests := map[[2]int]testraft.Message{}
	for _, e := range r.Events {
		if m := r.truth[e.Seq]; e.Kind == trace.Sent {
			requests[[2]int{m.From, m.ID}] = m
			e.Message.Body, e.Message.Shape = s.body(m, requests[[2]int{m.To, m.InReplyTo}]), 0
		}
	}
	return r
}

// decode infers a trace's dialect, applies it, and checks the rules.
func decode(t *trace.Trace, c *Corrections) (*Dialect, *rules.Violation) {
	d := Infer(t, c)
	decoder, checker := d.NewDecoder(), rules.New(t.Nodes, d.EmptyIndex())
	for _, e := range t.Events {
		decoder.Event(e)
		checker.Event(e)
	}
	return d, checker.Violation()
}

// compare returns what is wrong in a decoded message, or else what it lacks.
func (r *run) compare(m *trace.Message) (wrong, lacking string) {
	truth := r.truth[m.Seq]
	got, want := m.RPC, truth.RPC()
	if got.Kind == trace.Unknown || got.Kind == trace.Other && want.Answer == trace.No || isReply(got.Kind) && got.Answer == trace.Unclear && got.Term == trace.None {
		return "", "kind"
	}
	if got.Kind != want.Kind && (got.Kind != trace.AppendReply || want.Kind != trace.SnapshotReply) {
		return "kind", ""
	}
	check := func(what string, same, unknown bool) {
		if !same && unknown {
			lacking = what
		} else if !same {
			wrong = what
		}
	}
	check("term", got.Term == want.Term || got.Term == trace.None && (want.Term == 0 || want.Answer == trace.No), got.Term == trace.None)
	check("index", got.Log.Index == want.Log.Index, got.Log.Index == trace.None)
	check("log term", got.Log.Term == want.Log.Term, got.Log.Term == trace.None)
	// An index of 0 can mean both no entry and the first.
	check("commit", got.Commit == want.Commit || got.Commit == 0 && want.Commit == 1, got.Commit < want.Commit)
	check("answer", got.Answer == want.Answer || got.Answer == trace.Unclear && (got.Kind == trace.PreVoteReply || truth.Kind == trace.SnapshotReply), got.Answer == trace.Unclear)
	check("match", got.Match == want.Match || got.Match == trace.None, false)
	check("entries", slices.EqualFunc(got.Entries, want.Entries, func(a, b trace.Entry) bool {
		return a.Term == b.Term && (a.Command == b.Command || a.Command == "" && b.Command == "no-op")
	}), all(got.Entries, func(e trace.Entry) bool { return e.Term == trace.None }) || got.Log.Index == trace.None)
	check("request", truth.IsRequest() || slices.ContainsFunc(got.Requests, func(q *trace.Message) bool { return r.truth[q.Seq].ID == truth.InReplyTo }), len(got.Requests) == 0)
	return wrong, lacking
}
