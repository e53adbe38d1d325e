package tester

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
)

// form collects what Maelstrom would refuse, although it is no mistake in Raft. The test goes on with what the node has meant.
type form struct {
	nodes []string
	// warnings has the first example of each kind of fault, and kinds their formats.
	warnings, kinds []string
	// asked and succeeded count the requests by function.
	asked, succeeded [len(functionNames)]int
}

// askedMin is how many requests of one function must all have failed before that is more than bad luck.
const askedMin = 20

func (f *form) warnf(format string, values ...any) {
	if !slices.Contains(f.kinds, format) {
		f.kinds = append(f.kinds, format)
		f.warnings = append(f.warnings, fmt.Sprintf(format, values...))
	}
}

func isInteger(value gjson.Result) bool {
	return value.Type == gjson.Number && !strings.ContainsAny(value.Raw, ".eE")
}

// excerpt keeps a node's text short enough for a sentence.
func excerpt(text string) string { return fmt.Sprintf("%.40s", text) }

// checkLine takes the number of messages in a line.
func (f *form) checkLine(node, messages int) {
	if messages == 0 {
		f.warnf("%v printed an empty line on standard output. Maelstrom reads nothing more from a node after that.", f.nodes[node])
	} else if messages > 1 {
		f.warnf("%v printed several messages in one line, as threads do without a lock. Maelstrom reads only the first.", f.nodes[node])
	}
}

// checkEnvelopeField takes a field beside src, dest and body.
func (f *form) checkEnvelopeField(node int, name, value gjson.Result) {
	if name.Str != "id" {
		f.warnf("%v sent a message with the field %v beside src, dest and body. Maelstrom reads nothing more from a node after that.",
			f.nodes[node], excerpt(name.Raw))
	} else if !isInteger(value) {
		f.warnf("%v sent a message whose id is %v, which is not an integer. Maelstrom reads nothing more from a node after that.",
			f.nodes[node], excerpt(value.Raw))
	}
}

func (f *form) unknownSource(node int, source gjson.Result) {
	f.warnf("%v sent a message whose src is %v, which is no node and no current client. Maelstrom reads nothing more from a node after that.",
		f.nodes[node], excerpt(source.Raw))
}

func (f *form) unknownClient(node, client int) {
	f.warnf("%v sent a message to c%d, which is no current client; the client of an init leaves after its answer. Maelstrom reads nothing more from a node after that.",
		f.nodes[node], client)
}

func (f *form) unknownRequest(node int, service, kind string) {
	f.warnf("%v sent %v a request of the type %q, which that service does not have. As in Maelstrom, it got no answer.", f.nodes[node], service, excerpt(kind))
}

func (f *form) checkInReplyTo(node int, body gjson.Result) {
	if id := body.Get("in_reply_to"); !isInteger(id) {
		f.warnf("%v sent an answer whose in_reply_to is %v, which is not an integer. Maelstrom ignores such an answer.", f.nodes[node], excerpt(id.Raw))
	}
}

// checkReply takes the answer to a client's request.
func (f *form) checkReply(node int, function trace.Function, body gjson.Result) {
	f.checkInReplyTo(node, body)
	name, request := f.nodes[node], functionNames[function]
	switch kind, code := body.Get("type").Str, body.Get("code"); {
	case kind == request+"_ok":
		f.checkSuccess(name, function, body)
	case kind != "error":
		f.warnf("%v answered a %v with the type %q, which is neither error nor %v. As in Maelstrom, the request counts as one without a result.",
			name, request, excerpt(kind), request+"_ok")
	case !isInteger(code):
		f.warnf("%v sent an error whose code is %v, which is not an integer. As in Maelstrom, the request may then still take effect.",
			name, excerpt(rawOrNull(code)))
	}
}

func (f *form) checkSuccess(name string, function trace.Function, body gjson.Result) {
	kind := body.Get("type").Str
	for field, value := range body.ForEach {
		switch {
		case field.Str == "type", field.Str == "in_reply_to":
		case field.Str == "msg_id":
			if !isInteger(value) {
				f.warnf("%v sent %v with the msg_id %v, which is not an integer. Maelstrom refuses such an answer.", name, kind, excerpt(value.Raw))
			}
		case field.Str != "value" || function != trace.Read:
			f.warnf("%v sent %v with the extra field %v. Maelstrom refuses such an answer.", name, kind, excerpt(field.Raw))
		case value.Type == gjson.Number && !isInteger(value):
			f.warnf("%v answered a read with %v, which is not an integer. For Maelstrom, that differs from every value that was written.", name, excerpt(value.Raw))
		}
	}
}

// noteOmittedValue names the node that left the value out. A relay is that node if it had received an error or a null.
func (f *form) noteOmittedValue(node int, given answer) {
	if given.omitsValue {
		node = given.Node
	}
	f.warnf("%v sent read_ok without a value. Maelstrom refuses such an answer.", f.nodes[node])
}

// conclude takes the end of a test that has found no violation.
func (f *form) conclude() {
	var failing []string
	for function, name := range functionNames {
		if f.asked[function] >= askedMin && f.succeeded[function] == 0 {
			failing = append(failing, name)
		}
	}
	// Without any write, reads and cas cannot succeed, and the report says so already.
	if len(failing) > 0 && f.succeeded[trace.Write] > 0 {
		f.warnf("No request of the type %v succeeded. Maelstrom passes a test only if read, write and cas each succeed at least once.", strings.Join(failing, " or "))
	}
}
