package tester

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
)

// InitTimeout is how long a node may take to answer init.
const InitTimeout = 10 * time.Second

// Maelstrom's error codes.
const (
	codeNoSuchKey = 20
	codeMismatch  = 22
)

// definiteCodes promise that a request has no effect.
var definiteCodes = []int64{1, 10, 11, 12, 14, codeNoSuchKey, 21, codeMismatch, 30}

var functionNames = [...]string{trace.Read: "read", trace.Write: "write", trace.CompareAndSet: "cas"}

// send gives a node a message, unless it is down, and returns the line. The source is JSON.
func (t *Test) send(source string, node int, body string) string {
	t.lines++
	line := `{"id":` + strconv.Itoa(t.lines) + `,"src":` + source + `,"dest":"` + t.config.Nodes[node] + `","body":` + body + `}`
	if !t.nodes[node].down {
		t.cluster.Send(node, line)
	}
	return line
}

func clientName(number int) string { return `"c` + strconv.Itoa(number) + `"` }

// initID is the msg_id of every init, because each is the first request of a new client.
const initID = 1

func (t *Test) sendInit(i int) {
	n := &t.nodes[i]
	n.initClient = i
	if n.down {
		n.initClient = t.clients.newNumber()
	}
	n.ready, n.down = false, false
	n.initDue = t.awake + InitTimeout
	names := strings.Join(t.config.Nodes, `","`)
	t.send(clientName(n.initClient), i, fmt.Sprintf(`{"type":"init","msg_id":%d,"node_id":%q,"node_ids":["%s"]}`, initID, t.config.Nodes[i], names))
}

// route passes on the messages in a line, or returns what is wrong with it.
func (t *Test) route(node int, line string) (problem string) {
	// Unlike gjson, this limits the depth, and so protects the stack.
	if json.Valid([]byte(line)) {
		return t.routeMessage(node, line)
	}
	// Threads that print a message and its line break separately leave several messages in one line, and none in the next.
	messages := 0
	for decoder := json.NewDecoder(strings.NewReader(line)); problem == ""; messages++ {
		var message json.RawMessage
		if err := decoder.Decode(&message); err == io.EOF {
			t.form.checkLine(node, messages)
			break
		} else if err != nil || message[0] != '{' {
			return "printed a line that is not JSON on standard output, which is only for messages: print logs to standard error"
		}
		problem = t.routeMessage(node, string(message))
	}
	return problem
}

func (t *Test) routeMessage(node int, text string) (problem string) {
	var source, destination, body gjson.Result
	for key, value := range gjson.Parse(text).ForEach {
		switch key.Str {
		case "src":
			source = value
		case "dest":
			destination = value
		case "body":
			body = value
		default:
			t.form.checkEnvelopeField(node, key, value)
		}
	}
	if source.Type != gjson.String || destination.Type != gjson.String || !body.IsObject() {
		return `printed JSON that is not a message: each line needs the strings "src" and "dest", and the object "body"`
	}
	if !t.isAddress(source.Str) {
		t.form.unknownSource(node, source)
	}
	// The sender is known by its pipe, because a node may pass on a request under the client's name.
	if to := slices.Index(t.config.Nodes, destination.Str); to >= 0 {
		if to == node && !t.nodes[node].ready && source.Str != destination.Str && strings.HasPrefix(body.Get("type").Str, "init") {
			return `answered init to itself: an answer swaps "src" and "dest"`
		}
		t.network.send(packet{Message: &trace.Message{From: node, To: to, Text: text, Body: body.Raw}, source: source.Raw})
		return ""
	}
	if isService(destination.Str) {
		t.services.send(node, source.Str, destination.Str, body)
		return ""
	}
	client, isClient := clientNumber(destination.Str)
	switch n := &t.nodes[node]; {
	case !isClient:
		return fmt.Sprintf("sent a message to %.40q, which is neither a node, a client nor a service", destination.Str)
	case client != n.initClient || n.ready:
		t.clients.reply(node, client, body, text)
	case body.Get("type").Str != "init_ok" || body.Get("in_reply_to").Int() != initID:
		return `answered init wrongly: the answer needs the type "init_ok", and the request's msg_id as in_reply_to`
	default:
		t.form.checkInReplyTo(node, body)
		n.ready = true
	}
	return ""
}

// isAddress reports whether a node, a service or a current client has this name.
func (t *Test) isAddress(name string) bool {
	if slices.Contains(t.config.Nodes, name) || isService(name) {
		return true
	}
	number, isClient := clientNumber(name)
	return isClient && (t.clients.exists(number) || slices.ContainsFunc(t.nodes, func(n node) bool { return !n.ready && n.initClient == number }))
}

func clientNumber(name string) (number int, isClient bool) {
	digits, isClient := strings.CutPrefix(name, "c")
	number, err := strconv.Atoi(digits)
	return number, isClient && err == nil
}

func requestBody(op *trace.Operation, id int) string {
	var values string
	switch op.Function {
	case trace.Write:
		values = `,"value":` + op.Value
	case trace.CompareAndSet:
		values = `,"from":` + op.From + `,"to":` + op.Value
	}
	return fmt.Sprintf(`{"type":%q,"msg_id":%d,"key":%d%s}`, functionNames[op.Function], id, op.Key, values)
}

// parseReply returns what a reply says about an operation, and the value that was read.
func parseReply(function trace.Function, body gjson.Result) (result trace.Result, value string) {
	switch kind, read := body.Get("type").Str, body.Get("value"); {
	case kind == "error":
		return parseError(function, body.Get("code")), ""
	case kind != functionNames[function]+"_ok":
		return trace.Indefinite, ""
	case function != trace.Read:
		return trace.Done, ""
	case read.Type == gjson.Null: // also if it is left out
		return trace.NoSuchKey, ""
	default:
		return trace.Done, fmt.Sprintf("%.60s", canonical(read))
	}
}

// omitsValue reports whether a reply is the success of a read, but has no value.
func omitsValue(function trace.Function, body gjson.Result) bool {
	return function == trace.Read && body.Get("type").Str == "read_ok" && !body.Get("value").Exists()
}

func parseError(function trace.Function, code gjson.Result) trace.Result {
	switch {
	case !isInteger(code) || !slices.Contains(definiteCodes, code.Int()):
		return trace.Indefinite
	case code.Int() == codeNoSuchKey && function != trace.Write:
		return trace.NoSuchKey
	case code.Int() == codeMismatch && function == trace.CompareAndSet:
		return trace.Mismatch
	}
	return trace.Failed
}

// canonical returns the same JSON for equal values, such as 3 and 3.0.
func canonical(value gjson.Result) string {
	text, err := json.Marshal(value.Value())
	if err != nil {
		return value.Raw
	}
	return string(text)
}
