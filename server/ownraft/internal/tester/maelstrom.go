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

	"raftplay/server/ownraft/internal/trace"
)

// InitTimeout is how long a node may take to answer init.
const InitTimeout = 10 * time.Second

// Maelstrom's error codes.
const (
	codeNotSupported = 10
	codeNoSuchKey    = 20
	codeMismatch     = 22
)

// definiteCodes promise that a request has no effect.
var definiteCodes = []int64{1, codeNotSupported, 11, 12, 14, codeNoSuchKey, 21, codeMismatch, 30}

var functionNames = map[trace.Function]string{trace.Read: "read", trace.Write: "write", trace.CompareAndSet: "cas"}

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

// sendInit sends init from c0, which does nothing else.
func (t *Test) sendInit(i int) {
	n := &t.nodes[i]
	n.ready, n.down, n.initID, n.initDue = false, false, n.initID+1, t.awake+InitTimeout
	t.send(clientName(0), i, fmt.Sprintf(`{"type":"init","msg_id":%d,"node_id":%q,"node_ids":["%s"]}`, n.initID, t.config.Nodes[i], strings.Join(t.config.Nodes, `","`)))
}

// route passes on the messages in a line, or returns what is wrong with it.
func (t *Test) route(node int, line string) (problem string) {
	// Unlike gjson, this limits the depth, and so protects the stack.
	if json.Valid([]byte(line)) {
		return t.routeMessage(node, line)
	}
	// Threads that print a message and its line break separately leave several messages in one line, and none in the next.
	for decoder := json.NewDecoder(strings.NewReader(line)); problem == ""; {
		var message json.RawMessage
		if err := decoder.Decode(&message); err == io.EOF {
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
		}
	}
	if source.Type != gjson.String || destination.Type != gjson.String || !body.IsObject() {
		return `printed JSON that is not a message: each line needs the strings "src" and "dest", and the object "body"`
	}
	// The sender is known by its pipe, because a node may pass on a request under the client's name.
	if to := slices.Index(t.config.Nodes, destination.Str); to >= 0 {
		if to == node && !t.nodes[node].ready && source.Str != destination.Str && strings.HasPrefix(body.Get("type").Str, "init") {
			return `answered init to itself: an answer swaps "src" and "dest"`
		}
		t.network.send(packet{Message: &trace.Message{From: node, To: to, Text: text, Body: body.Raw}, source: source.Raw})
		return ""
	}
	if answer, found := t.services.call(destination.Str, body); found {
		if client, isClient := clientNumber(source.Str); isClient {
			t.clients.reply(node, client, gjson.Parse(answer), answer)
		} else {
			t.send(destination.Raw, node, answer)
		}
		return ""
	}
	client, isClient := clientNumber(destination.Str)
	switch n := &t.nodes[node]; {
	case !isClient:
		return fmt.Sprintf("sent a message to %.40q, which is neither a node, a client nor a service", destination.Str)
	case client != 0 || n.ready:
		t.clients.reply(node, client, body, text)
	case body.Get("type").Str != "init_ok" || body.Get("in_reply_to").Int() != int64(n.initID):
		return `answered init wrongly: the answer needs the type "init_ok", and the request's msg_id as in_reply_to`
	default:
		n.ready = true
	}
	return ""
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
func parseReply(function trace.Function, body gjson.Result) (result trace.Result, value string, wellFormed bool) {
	switch kind, code, read := body.Get("type").Str, body.Get("code").Int(), body.Get("value"); {
	case kind == "error" && code == codeNoSuchKey && function != trace.Write:
		result = trace.NoSuchKey
	case kind == "error" && code == codeMismatch && function == trace.CompareAndSet:
		result = trace.Mismatch
	case kind == "error" && slices.Contains(definiteCodes, code):
		result = trace.Failed
	case kind != functionNames[function]+"_ok":
		return trace.Indefinite, "", kind == "error"
	case function != trace.Read:
		result = trace.Done
	case read.Type == gjson.Null:
		result = trace.NoSuchKey
	default:
		result, value = trace.Done, fmt.Sprintf("%.60s", canonical(read))
	}
	return result, value, true
}

// canonical returns the same JSON for equal values, such as 3 and 3.0.
func canonical(value gjson.Result) string {
	text, err := json.Marshal(value.Value())
	if err != nil {
		return value.Raw
	}
	return string(text)
}
