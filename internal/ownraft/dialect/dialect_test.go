package dialect

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

// script makes a trace of lines such as "1>2 type:ping", each of which is delivered at once.
func script(lines string) (t *trace.Trace, messages []*trace.Message) {
	t = &trace.Trace{Nodes: []string{"n1", "n2", "n3"}}
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		if line = strings.TrimSpace(line); line != "" {
			m := &trace.Message{Seq: len(t.Events), From: int(line[0] - '1'), To: int(line[2] - '1'), Body: fill("{"+line[4:]+"}", true, nil)}
			t.Add(trace.Event{Kind: trace.Sent, Node: m.From, Message: m})
			t.Add(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
			messages = append(messages, m)
		}
	}
	return t, messages
}

const (
	elected = `
		1>2 type:request_vote, term:1, last_index:0, last_term:0
		2>1 type:vote_reply, term:1, granted:true
		1>2 type:append, term:1, prev_index:0, prev_term:0, commit:0, entries:[{term:1}]
		2>1 type:append_reply, term:1, success:true, match:1
		1>2 type:append, term:1, prev_index:1, prev_term:1, commit:1, entries:[{term:1}]
		2>1 type:append_reply, term:1, success:true, match:2
	`
	heartbeat = "1>2 type:append, term:1, prev_index:2, prev_term:1, commit:2, entries:[]\n"
	third     = "1>2 type:append, term:1, prev_index:2, prev_term:1, commit:2, entries:[{term:1}]\n"
)

func TestMessagesBesideThoseOfThePaperGetTheirKind(t *testing.T) {
	for lines, want := range map[string][]trace.Kind{
		"2>1 type:write, msg_id:1, key:1, value:2\n 1>2 type:error, in_reply_to:1, code:11":      {trace.Other, trace.Other},
		"2>1 type:pass, term:1, op:{type:read, key:1}\n 1>2 type:done, term:1, r:{type:read_ok}": {trace.Other, trace.Other},
		"2>1 type:pass, term:1, op:{type:write, key:1}\n 1>2 type:done, term:1, ok:true":         {trace.Other, trace.Other},
		"2>1 type:propose, term:1, entries:[{op:read, key:1}]":                                   {trace.Other},
		"2>1 type:read_index, term:1\n 1>2 type:read_index_ok, term:1, index:2":                  {trace.Other, trace.Other},
		"1>2 type:ping, term:1\n 2>3 type:ping, term:1\n 2>1 type:ping, term:1":                  {trace.Other, trace.Other, trace.Other},
		"1>2 type:heartbeat, term:1\n 2>3 type:heartbeat, term:1":                                {trace.Other, trace.Other},
		"2>3 type:leader_is, term:1, who:1":                                                      {trace.Other},
		"1>2 type:election_won, term:1":                                                          {trace.Append},
		"1>2 type:confirm, term:1, round:1\n 2>1 type:confirmed, term:1, round:1":                {trace.Append, trace.AppendReply},
		"1>2 type:state, term:1, upto:2, of:1, kv:[[1,2]]":                                       {trace.Snapshot},
		"1>2 type:state, kv:[[1,2]]":                                                             {trace.Unknown},
		"3>2 type:pre_vote, last_index:0":                                                        {trace.PreVote},
	} {
		run, messages := script(elected + heartbeat + lines)
		d, v := decode(run, nil)
		if !slices.EqualFunc(messages[7:], want, func(m *trace.Message, k trace.Kind) bool { return m.RPC.Kind == k }) || v != nil {
			t.Errorf("%q: %q, %v", lines, d.Describe()[2:], v)
		}
	}
}

func TestAReplyWithoutAnIDListsEveryRequestThatFits(t *testing.T) {
	const yes, no = "2>1 type:append_reply, term:1, success:true", "2>1 type:append_reply, term:1, success:false"
	for name, c := range map[string]struct {
		lines    string
		requests []int
		match    int
	}{
		"a heartbeat has no reply":                {heartbeat + third + yes, []int{0, 1}, trace.None},
		"threads may swap two replies":            {heartbeat + third + yes + "\n" + no, []int{0, 1}, trace.None},
		"two replies close two":                   {heartbeat + third + yes + "\n" + no + "\n" + third + yes, []int{4}, trace.None},
		"the match tells":                         {heartbeat + third + yes + ", match:3", []int{1}, 3},
		"a longer log is no match":                {heartbeat + yes + ", match:7", []int{0}, trace.None},
		"no request ends at the match":            {"1>2 type:heartbeat, term:1\n" + third + yes + ", match:2", []int{0, 1}, 2},
		"a second reply is not for an older term": {strings.Replace(heartbeat, "term:1", "term:0", 1) + yes + ", match:2", nil, 2},
		"too many to list":                        {strings.Repeat(heartbeat, 70) + no, nil, trace.None},
		"a match beyond all of those":             {strings.Repeat(heartbeat, 70) + third + yes + ", match:3", []int{70}, 3},
	} {
		run, messages := script(elected + c.lines)
		decode(run, nil)
		reply := messages[len(messages)-1].RPC
		var requests []int
		for _, q := range reply.Requests {
			requests = append(requests, slices.Index(messages[6:], q))
		}
		if !slices.Equal(requests, c.requests) || reply.Match != c.match {
			t.Errorf("%s: requests %v, match %d", name, requests, reply.Match)
		}
	}
}

func TestAReplyThatOnlyTellsTheNewTermAcceptsNothing(t *testing.T) {
	run, messages := script(strings.NewReplacer("success:true", "reject:false", "match", "index").Replace(elected) +
		"2>3 type:request_vote, term:2, last_index:2, last_term:1\n" + strings.Repeat(third+"2>1 type:append_reply, term:2, reject:false, index:0\n", 9))
	if _, v := decode(run, nil); v != nil || messages[5].RPC.Match != 2 {
		t.Errorf("violation %v, match %d", v, messages[5].RPC.Match)
	}
}

func TestAMistakeInTheFirstElectionIsSeen(t *testing.T) {
	run, _ := script(`
		1>2 type:request_vote, term:1, last_index:0, last_term:0
		3>2 type:request_vote, term:1, last_index:0, last_term:0
		2>1 type:vote, term:1, granted:true
		2>3 type:vote, term:1, granted:true`)
	if _, v := decode(run, nil); v == nil || v.Rule.Name != "one-vote-per-term" {
		t.Errorf("violation: %v", v)
	}
}

func TestOnlyTheLastRoundBeforeLeadingIsTakenForTheVote(t *testing.T) {
	status := func(from, to string) string {
		return from + ">" + to + " type:status, term:1, last_index:0, last_term:0\n" + to + ">" + from + " type:status_ok, term:1, success:true\n"
	}
	vote, appends, _ := strings.Cut(elected, "granted:true")
	for name, lines := range map[string]string{
		"a status": status("2", "3") + vote + "granted:true\n" + status("1", "3") + appends,
		"a pre-vote in an enum": `
			2>3 type:raft, m:{frage:{term:1}}
			1>2 type:raft, m:{frage:{term:1}}
			2>1 type:raft, m:{meinung:{term:1, granted:true}}
			1>2 type:raft, m:{wahl:{term:1}}
			2>1 type:raft, m:{stimme:{term:1, granted:true}}` + appends,
	} {
		run, messages := script(lines)
		if d, v := decode(run, nil); v != nil || messages[0].RPC.Kind == trace.Vote || d.Obvious() {
			t.Errorf("%s: %q, %v", name, d.Describe(), v)
		}
	}
}

func TestTheFirstTermMayBeZero(t *testing.T) {
	run, messages := script(strings.NewReplacer("term:0", "term:-1", "term:1", "term:0").Replace(elected) + `
		2>3 type:request_vote, term:1, last_index:2, last_term:0
		3>2 type:vote_reply, term:1, granted:true
		2>3 type:append, term:1, prev_index:2, prev_term:0, commit:1, entries:[{term:1}]`)
	if d, v := decode(run, nil); v != nil || !d.Obvious() || messages[8].RPC.Log != (trace.Position{Index: 2}) {
		t.Errorf("%q, %v", d.Describe(), v)
	}
}

func TestLogsFromAnEarlierRunKeepTheirIndexes(t *testing.T) {
	run, messages := script(`
		3>2 type:request_vote, term:5, last_index:31, last_term:3
		1>2 type:request_vote, term:6, last_index:41, last_term:4
		2>1 type:vote_reply, term:6, granted:true
		1>2 type:append, term:6, prev_index:40, prev_term:4, commit:0, entries:[{term:6}]`)
	decode(run, nil)
	if want := (trace.Position{Index: 40, Term: 4}); messages[1].RPC.Log != want || messages[3].RPC.Log != want {
		t.Errorf("the vote has %v, and the append %v", messages[1].RPC.Log, messages[3].RPC.Log)
	}
}

func TestACommandHasOnlyWhatTheClientAskedFor(t *testing.T) {
	for entry, want := range map[string]string{
		`{"term":1,"from":2,"op":{"to":5,"type":"cas","from":4.0,"key":3},"applied":true}`: "cas 3 4 5",
		`{"op":"read","key":3,"value":9}`:                                                  "read 3",
		`{"op":{"Write":{"key":3,"value":9}}}`:                                             "write 3 9",
		`[1,["put",3,9]]`:                                                                  "write 3 9",
		`{"command":"write 3 9"}`:                                                          "write 3 9",
		`{"op":2,"key":3,"value":9}`:                                                       "key 3",
		`{"term":1,"acks":2}`:                                                              "",
	} {
		if got := body(nil).parse(entry).command(); got != want {
			t.Errorf("%s: %q, want %q", entry, got, want)
		}
	}
}

func TestADecoderIsSurprisedOnceByANewType(t *testing.T) {
	run, _ := script(elected + "1>2 type:state\n 1>2 type:state")
	decoder := Infer(&trace.Trace{Nodes: run.Nodes, Events: run.Events[:12]}, nil).NewDecoder()
	for _, e := range run.Events {
		if decoder.Event(e); decoder.Surprised() != (e.Seq == 12) {
			t.Errorf("wrong at event %d", e.Seq)
		}
	}
}

func TestAnUneditedFileChangesNothing(t *testing.T) {
	for _, s := range styles {
		r := simulate(2, s.allow(testraft.Options{PreVote: true, SnapshotEvery: 5})).write(s)
		d := Infer(&r.Trace, nil)
		c, err := ParseCorrections([]byte(d.File()))
		if err != nil {
			t.Fatalf("%s: %v", s.name, err)
		}
		if again := Infer(&r.Trace, c); !again.Equal(d) {
			t.Errorf("%s: %q became %q", s.name, d.File(), again.File())
		}
	}
}

func TestAFileCorrectsOnlyWhatItNames(t *testing.T) {
	c, err := ParseCorrections([]byte("\ufeffappend:\r\n  append: {Empty_Index: −1, commit: none, term: trem}\r\nother: [state, gossip]\r\n"))
	if err != nil {
		t.Fatal(err)
	}
	run, _ := script(elected + "1>2 type:state, kv:[[1,2]]")
	want := []string{
		"Votes: request_vote → vote_reply, without ids",
		"  with term, last_index, last_term; an empty log ends at 0",
		"Appends: append → append_reply, paired by match",
		"  with term, prev_index, prev_term, entries; an empty log ends at -1",
		"Other messages: state",
		"Not found in append: the commit index",
		`The dialect file says "term: trem", but no append had that field.`,
		"Line 3 of the dialect file names gossip, but no node sent that.",
	}
	if got := Infer(run, c).Describe(); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

func TestAnErrorInAFileHasItsLine(t *testing.T) {
	for file, want := range map[string]string{
		"vote:\n  a: [":                   "line 2: this is not YAML",
		"# mine\nvotes: a":                `line 2: "votes" is no kind of message`,
		"vote:\n  term: t":                "line 2: under vote comes a message's type",
		"vote:\n  a:\n    commit: c":      `line 3: "commit" is no setting of vote`,
		"vote:\n  a:\n    term:":          "line 3: term needs one value",
		"vote:\n  a:\n    empty-index: x": "line 3: empty-index is a number",
		"vote: a\nappend: a":              "line 2: a is already in line 1",
	} {
		if _, err := ParseCorrections([]byte(file)); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q: %v", file, err)
		}
	}
}

func TestAnyJSONKeepsTheContractOfAnRPC(t *testing.T) {
	values := []string{
		"null", "true", "-7", "0", "1e30", "0.5", "2147483647", `""`, `"\u001b[2J: #"`, `"{"`, `"eyJ"`, `"read"`, "[]", "{}", `[[],{"":[null]}]`,
		strings.Repeat("[", 50) + strings.Repeat("]", 50),
	}
	value := regexp.MustCompile(`:(\d+|true|false|"\w+"|\[\])`)
	for seed := range 20 * *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, s := rand.New(rand.NewPCG(seed, 2)), styles[int(seed)%len(styles)]
			rarity := 2 << random.IntN(7)
			s.wrap = func(body string) string {
				return value.ReplaceAllStringFunc(body, func(old string) string {
					return []string{old, ":" + values[random.IntN(len(values))]}[oneIf(random.IntN(rarity) == 0)]
				})
			}
			r := simulate(seed, s.allow(testraft.Variant(seed)))
			r.Events = r.Events[:random.IntN(min(600, len(r.Events)))]
			d, _ := decode(&r.write(s).Trace, nil)
			if _, err := ParseCorrections([]byte(d.File())); err != nil || strings.Contains(strings.Join(d.Describe(), ""), "\x1b") || !d.Equal(Infer(&r.Trace, nil)) {
				t.Fatalf("%v in %s\nreplay: -run '%s$' -seeds %d", err, d.File(), t.Name(), *seeds)
			}
			for _, e := range r.Events {
				if m := e.Message.RPC; min(m.Term-oneIf(isRequest(m.Kind)), m.Log.Index, m.Log.Term, m.Commit, m.Match) < trace.None {
					t.Fatalf("%s is read as %+v\nreplay: -run '%s$' -seeds %d", e.Message.Body, m, t.Name(), *seeds)
				}
			}
		})
	}
}

func BenchmarkInfer(b *testing.B) {
	r := simulate(1, testraft.Options{}).write(paper)
	for b.Loop() {
		Infer(&r.Trace, nil)
	}
}

func BenchmarkDecode(b *testing.B) {
	r := simulate(1, testraft.Options{}).write(paper)
	d := Infer(&r.Trace, nil)
	for b.Loop() {
		decoder := d.NewDecoder()
		for _, e := range r.Events {
			e.Message.Shape = 0
			decoder.Event(e)
		}
	}
	b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(r.truth)), "ns/message")
}
