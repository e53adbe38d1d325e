package tester

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"
)

// services are Maelstrom's, which a node may use as its disk. Their messages have the configured latency, and meet no faults.
type services struct {
	test   *Test
	chance *rand.Rand
	// flying has requests and answers, in the order in which they are due.
	flying []delivery

	linearizable values
	sequential   sequentialValues
	// replicas are those of lww-kv. Maelstrom's never exchange their values, although its manual says so.
	replicas  [2]values
	timestamp int
}

type delivery struct {
	due    time.Duration
	arrive func()
}

// values is the state of a service. It has JSON, by the exactJSON of the key.
type values map[string]string

// sequentialValues lets a caller see any recent version that is not older than the last one it has seen.
type sequentialValues struct {
	values
	// version counts the updates. undo has what the last of them have replaced, with the newest last.
	version int
	undo    []replaced
	seen    map[string]int
}

// replaced has the value "" if the key was missing.
type replaced struct{ key, value string }

// staleVersionsMax is how far seq-kv may be behind.
const staleVersionsMax = 31

var serviceRequests = map[string][]string{
	"lin-kv":  {"read", "write", "cas"},
	"seq-kv":  {"read", "write", "cas"},
	"lww-kv":  {"read", "write", "cas"},
	"lin-tso": {"ts"},
}

func newServices(t *Test) *services {
	return &services{
		test:         t,
		chance:       t.random('v', 0),
		linearizable: values{},
		sequential:   sequentialValues{values: values{}, seen: map[string]int{}},
		replicas:     [2]values{{}, {}},
	}
}

func isService(name string) bool { return serviceRequests[name] != nil }

// send takes a node's request. The caller is the node, or a client whose request it passes on.
func (s *services) send(node int, caller, name string, request gjson.Result) {
	t := s.test
	if kind := request.Get("type").Str; !slices.Contains(serviceRequests[name], kind) {
		t.form.unknownRequest(node, name, kind)
		return
	}
	if client, isClient := clientNumber(caller); isClient { // Messages of clients have no latency.
		answer := s.call(caller, name, request)
		t.clients.reply(node, client, gjson.Parse(answer), answer)
		return
	}
	s.afterLatency(func() {
		answer := s.call(caller, name, request)
		s.afterLatency(func() { t.send(strconv.Quote(name), node, answer) })
	})
}

func (s *services) afterLatency(arrive func()) {
	due := s.test.now + s.test.network.usualLatency(s.chance)
	i, _ := slices.BinarySearchFunc(s.flying, due+1, func(d delivery, due time.Duration) int { return cmp.Compare(d.due, due) })
	s.flying = slices.Insert(s.flying, i, delivery{due, arrive})
}

// advance delivers what is due, and returns when the next message is, if that is before the limit.
func (s *services) advance(limit time.Duration) time.Duration {
	for len(s.flying) > 0 {
		next := s.flying[0]
		if next.due > s.test.now {
			return min(next.due, limit)
		}
		s.flying = s.flying[1:]
		next.arrive()
	}
	return limit
}

// call returns the body of a service's answer.
func (s *services) call(caller, name string, request gjson.Result) string {
	// In Clojure, everything but false and nil is true.
	flag := request.Get("create_if_not_exists").Type
	creates := flag != gjson.False && flag != gjson.Null
	var fields string
	switch name {
	case "lin-kv":
		fields = s.linearizable.execute(request, creates)
	case "seq-kv":
		fields = s.sequential.execute(caller, request, creates, s.chance)
	case "lww-kv":
		fields = s.replicas[s.chance.IntN(len(s.replicas))].execute(request, false)
	case "lin-tso":
		fields = fmt.Sprintf(`"type":"ts_ok","ts":%d`, s.timestamp)
		s.timestamp++
	}
	return fmt.Sprintf(`{%s,"in_reply_to":%s}`, fields, rawOrNull(request.Get("msg_id")))
}

// execute returns the fields of the answer. creates lets a cas create its key.
func (v values) execute(request gjson.Result, creates bool) (fields string) {
	const failure = `"type":"error","code":%d,"text":%q`
	kind, key := request.Get("type").Str, keyOf(request)
	value := v[key]
	switch {
	case kind == "write":
		v[key] = rawOrNull(request.Get("value"))
		return `"type":"write_ok"`
	case value == "" && (kind == "read" || !creates):
		return fmt.Sprintf(failure, codeNoSuchKey, "key does not exist")
	case kind == "read":
		return `"type":"read_ok","value":` + value
	case value != "" && exactJSON(value) != exactJSON(rawOrNull(request.Get("from"))):
		return fmt.Sprintf(failure, codeMismatch, "the key has another value")
	}
	v[key] = rawOrNull(request.Get("to"))
	return `"type":"cas_ok"`
}

// execute answers from an old version if the request changes nothing there. Otherwise, it updates the newest.
func (s *sequentialValues) execute(caller string, request gjson.Result, creates bool, chance *rand.Rand) (fields string) {
	key := keyOf(request)
	behind := chance.IntN(1 + min(s.version-s.seen[caller], len(s.undo)))
	old := s.values[key]
	for _, r := range slices.Backward(s.undo[len(s.undo)-behind:]) {
		if r.key == key {
			old = r.value
		}
	}
	past := values{key: old}
	fields = past.execute(request, creates)
	if past[key] == old {
		s.seen[caller] = s.version - behind
		return fields
	}
	s.undo = append(s.undo[max(0, len(s.undo)+1-staleVersionsMax):], replaced{key, s.values[key]})
	s.version++
	s.seen[caller] = s.version
	return s.values.execute(request, creates)
}

func keyOf(request gjson.Result) string { return exactJSON(rawOrNull(request.Get("key"))) }

func rawOrNull(value gjson.Result) string { return cmp.Or(value.Raw, "null") }

// exactJSON returns the same text for values that Maelstrom takes for equal. Integers keep all their digits, and differ from other
// numbers: 2 is not 2.0.
func exactJSON(valid string) string {
	decoder := json.NewDecoder(strings.NewReader(valid))
	decoder.UseNumber()
	var value any
	_ = decoder.Decode(&value)
	text, _ := json.Marshal(exactNumbers(value))
	return string(text)
}

func exactNumbers(value any) any {
	switch value := value.(type) {
	case map[string]any:
		for name, member := range value {
			value[name] = exactNumbers(member)
		}
	case []any:
		for i, element := range value {
			value[i] = exactNumbers(element)
		}
	case json.Number:
		if fraction, err := value.Float64(); err == nil && !isInteger(gjson.Parse(value.String())) {
			return json.Number(strconv.FormatFloat(fraction, 'e', -1, 64))
		}
	}
	return value
}
