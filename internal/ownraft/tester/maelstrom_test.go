package tester

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// message is a request as a store decodes it.
type message struct {
	Src, Dest string
	Body      struct {
		Type                 string
		ID                   int `json:"msg_id"`
		Key, Value, From, To int
	}
}

// store is a cluster whose nodes share their data, and so need no Raft.
type store struct {
	data   map[int]int
	inputs []string
	// mistake may answer a request in its own way, with the fields of a body. It returns "" otherwise.
	mistake func(s *store, m message) string
	// edit changes each line that the store prints.
	edit *strings.Replacer
}

func (s *store) Send(_ int, line string) { s.inputs = append(s.inputs, line) }
func (s *store) Kill(int)                {}
func (s *store) Restart(int)             {}
func (s *store) Pause(int)               {}
func (s *store) Resume(int)              {}

func (s *store) apply(m message) string {
	b := m.Body
	value, exists := s.data[b.Key]
	switch {
	case b.Type == "init":
	case b.Type == "write":
		s.data[b.Key] = b.Value
	case !exists:
		return `"type":"error","code":20`
	case b.Type == "read":
		return fmt.Sprintf(`"type":"read_ok","value":%d`, value)
	case value != b.From:
		return `"type":"error","code":22`
	default:
		s.data[b.Key] = b.To
	}
	return fmt.Sprintf(`"type":"%s_ok"`, b.Type)
}

func (s *store) answer(m message) string {
	var fields string
	if s.mistake != nil && m.Body.Type != "init" {
		fields = s.mistake(s, m)
	}
	if fields == "" {
		fields = s.apply(m)
	}
	line := fmt.Sprintf(`{"src":%q,"dest":%q,"body":{%s,"in_reply_to":%d}}`, m.Dest, m.Src, fields, m.Body.ID)
	if s.edit != nil {
		return s.edit.Replace(line)
	}
	return line
}

func (s *store) run(t *testing.T, config Config) *Result {
	t.Helper()
	if s.data == nil {
		s.data = map[int]int{}
	}
	return s.runWith(t, config, func(input string) []string {
		var m message
		if err := json.Unmarshal([]byte(input), &m); err != nil {
			t.Fatal(err)
		}
		if m.Body.Type == "" { // It comes from the other node.
			return nil
		}
		return strings.Split(s.answer(m), "\n")
	})
}

// runWith tests two nodes. respond returns the lines that a node prints when it gets an input.
func (s *store) runWith(t *testing.T, config Config, respond func(input string) []string) *Result {
	t.Helper()
	config.Nodes = nodeNames(2)
	config.TimeLimit = 5 * time.Second
	test := New(config, s)
	for now := time.Duration(0); !test.Done(); now += tick {
		if _, err := test.Advance(now); err != nil {
			t.Fatal(err)
		}
		inputs := s.inputs
		s.inputs = nil
		for _, input := range inputs {
			node := slices.Index(config.Nodes, gjson.Get(input, "dest").Str)
			for _, line := range respond(input) {
				if err := test.Output(now, node, line); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return test.Finish()
}

// when returns a mistake that handles some requests in its own way.
func when(applies func(s *store, m message) bool, answer string) func(*store, message) string {
	return func(s *store, m message) string {
		if applies(s, m) {
			return answer
		}
		return ""
	}
}

func (s *store) lacks(m message) bool {
	_, exists := s.data[m.Body.Key]
	return !exists
}

func TestMistakesWithMissingKeysZerosAndIDsAreFoundWithEverySeed(t *testing.T) {
	const missing, refused = `"type":"error","code":20`, `"type":"error","code":22`
	for name, mistake := range map[string]func(*store, message) string{
		"reads 0 from a missing key": when(func(s *store, m message) bool { return m.Body.Type == "read" && s.lacks(m) }, `"type":"read_ok","value":0`),
		"lets a cas create its key": func(s *store, m message) string {
			if m.Body.Type == "cas" && s.lacks(m) {
				s.data[m.Body.Key] = m.Body.From
			}
			return ""
		},
		"takes the key 0 for none":      when(func(_ *store, m message) bool { return m.Body.Type != "write" && m.Body.Key == 0 }, missing),
		"takes the value 0 for missing": when(func(s *store, m message) bool { return m.Body.Type == "read" && s.data[m.Body.Key] == 0 }, missing),
		"omits the value 0":             when(func(s *store, m message) bool { return m.Body.Type == "read" && !s.lacks(m) && s.data[m.Body.Key] == 0 }, `"type":"read_ok"`),
		"never matches 0":               when(func(_ *store, m message) bool { return m.Body.Type == "cas" && m.Body.From == 0 }, refused),
		"skips a cas to 0":              when(func(s *store, m message) bool { return m.Body.Type == "cas" && m.Body.To == 0 && !s.lacks(m) }, `"type":"cas_ok"`),
		"takes a from of 0 for no condition": func(s *store, m message) string {
			if m.Body.Type == "cas" && m.Body.From == 0 && !s.lacks(m) {
				s.data[m.Body.Key] = 0
			}
			return ""
		},
		"takes another client's msg_id for a repeat": func(s *store, m message) string {
			// Its negative keys are the ids that it has seen.
			repeated := s.data[-m.Body.ID] == 1
			s.data[-m.Body.ID] = 1
			if repeated && m.Body.Type == "write" {
				return `"type":"write_ok"`
			}
			return ""
		},
	} {
		for seed := range uint64(5) {
			if v := (&store{mistake: mistake}).run(t, Config{Seed: seed}).Violation; v == nil || v.Rule != rules.Linearizability {
				t.Errorf("a store that %s, with seed %d: %+v", name, seed, v)
			}
		}
	}
}

func TestValuesFromEarlierTestsAreNotHeldAgainstAProgram(t *testing.T) {
	var s store
	for i := range uint64(20) {
		// Each seed also follows itself.
		if r := s.run(t, Config{Seed: i / 2}); r.Violation != nil || len(r.Warnings) > 0 {
			t.Fatalf("test %d: %+v, %q", i, r.Violation, r.Warnings)
		}
		for key := range s.data {
			if i%4 == 3 {
				s.data[key] = key % 3
			}
		}
	}
}

func TestAnswersToTheClientsOfAnEarlierTestAreIgnored(t *testing.T) {
	const earlier = `{"src":"n0","dest":"c100000","body":{"type":"read_ok","value":77,"in_reply_to":1}}`
	s := store{edit: strings.NewReplacer("}}", "}}\n"+earlier)}
	if r := s.run(t, Config{FirstClient: 200_000}); r.Violation != nil || len(r.Warnings) > 0 || !strings.Contains(fmt.Sprint(r.Notes), "earlier test") {
		t.Errorf("%+v, %q, %q", r.Violation, r.Warnings, r.Notes)
	}
}

func TestEachClientCountsItsRequestsAndNoValueIsWrittenTwice(t *testing.T) {
	sent, written := map[int]int64{}, map[string]bool{}
	for _, e := range eventsOf((&store{}).run(t, Config{}), trace.Called) {
		op := e.Operation
		sent[op.Client]++
		if id := gjson.Get(op.Request, "body.msg_id").Int(); id != sent[op.Client] {
			t.Fatalf("request %d of its client is %s", sent[op.Client], op.Request)
		}
		if write := fmt.Sprint(op.Key, "=", op.Value); op.Function != trace.Read {
			if written[write] || op.Key == missingKey {
				t.Fatalf("%s writes again, or to the missing key", op.Request)
			}
			written[write] = true
		}
	}
	if len(sent) < 2 {
		t.Errorf("the clients are %v", sent)
	}
}

func TestEachInitComesFromANewClient(t *testing.T) {
	s := &store{}
	test := New(Config{Nodes: nodeNames(2), Concurrency: 4}, s)
	defer test.Finish()
	if _, err := test.Advance(0); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		test.kill(1)
		test.restart(1)
	}
	var got []string
	for _, line := range s.inputs {
		got = append(got, gjson.Get(line, "[src,dest,body.msg_id]").Raw)
	}
	if want := `["c0","n0",1] ["c1","n1",1] ["c6","n1",1] ["c7","n1",1]`; strings.Join(got, " ") != want {
		t.Error(got)
	}
}

func TestAFaultOfFormGetsOneWarningAndNoViolation(t *testing.T) {
	for _, c := range []struct{ old, new, want string }{
		{`"write_ok"`, `"write_ok","term":3`, `sent write_ok with the extra field "term"`},
		{`"cas_ok"`, `"cas_ok","value":3`, `sent cas_ok with the extra field "value"`},
		{`"read_ok"`, `"read_ok","msg_id":null`, "with the msg_id null"},
		{`"value":0,`, `"value":0.0,`, "a read with 0.0"},
		{`"code":20`, `"code":"20"`, `code is "20"`},
		{`,"code":20`, ``, `code is null`},
		{`"error"`, `"failure"`, `the type "failure"`},
		{`}}`, `.0}}`, "in_reply_to is 1.0"},
		{`{"src"`, `{"time":1,"src"`, `the field "time" beside`},
		{`{"src"`, `{"id":null,"src"`, "id is null"},
		{`"src":"n1"`, `"src":""`, `src is ""`},
		{`}}`, "}}\n", "an empty line"},
		{`}}`, `}}{"src":"n0","dest":"n1","body":{}}`, "several messages in one line"},
		{`"cas_ok","in_reply_to":`, `"cas_ok"}}` + "\n" + `{"src":"n0","dest":"c0","body":{"in_reply_to":`, "to c0, which is no current client"},
		{`}}`, "}}\n" + `{"src":"n0","dest":"lww-kv","body":{"type":"ts"}}`, `sent lww-kv a request of the type "ts"`},
	} {
		r := (&store{edit: strings.NewReplacer(c.old, c.new)}).run(t, Config{})
		matching := slices.DeleteFunc(slices.Clone(r.Warnings), func(w string) bool { return !strings.Contains(w, c.want) })
		if r.Violation != nil || len(matching) != 1 {
			t.Errorf("%s: %+v, %q", c.new, r.Violation, r.Warnings)
		}
	}
}

func TestNoValueForAMissingKeyGetsOnlyAWarning(t *testing.T) {
	s := store{mistake: when(func(s *store, m message) bool { return m.Body.Type == "read" && s.lacks(m) }, `"type":"read_ok"`)}
	if r := s.run(t, Config{}); r.Violation != nil || !strings.Contains(fmt.Sprint(r.Warnings), "read_ok without a value") {
		t.Errorf("%+v, %q", r.Violation, r.Warnings)
	}
}

func TestWhatMaelstromAllowsGetsNoWarning(t *testing.T) {
	edit := strings.NewReplacer(`{"src"`, `{"id":7,"src"`, `"init_ok"`, `"init_ok","a":1`, `_ok"`, `_ok","msg_id":2`, `"error"`, `"error","leader":"n1"`)
	if r := (&store{edit: edit}).run(t, Config{}); r.Violation != nil || len(r.Warnings) > 0 {
		t.Errorf("%+v, %q", r.Violation, r.Warnings)
	}
}

func TestAProgramWithoutCasGetsAWarning(t *testing.T) {
	s := store{mistake: when(func(_ *store, m message) bool { return m.Body.Type == "cas" }, `"type":"error","code":10`)}
	if r := s.run(t, Config{}); r.Violation != nil || !strings.Contains(fmt.Sprint(r.Warnings), "No request of the type cas succeeded") {
		t.Errorf("%+v, %q", r.Violation, r.Warnings)
	}
}

func TestOnlyAnIntegerCodePromisesThatARequestHasNoEffect(t *testing.T) {
	for code, violates := range map[string]bool{`11`: true, `"11"`: false, `11.0`: false, `13`: false} {
		s := store{mistake: func(s *store, m message) string {
			if m.Body.Type != "write" || m.Body.ID%2 == 0 {
				return ""
			}
			s.apply(m)
			return `"type":"error","code":` + code
		}}
		if v := s.run(t, Config{}).Violation; (v != nil) != violates {
			t.Errorf("code %s: %+v", code, v)
		}
	}
}
