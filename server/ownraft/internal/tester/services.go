package tester

import (
	"cmp"
	"fmt"

	"github.com/tidwall/gjson"
)

// services are Maelstrom's, which a node may use as its disk. All are linearizable, which satisfies the weaker ones too.
type services struct {
	values    map[[2]string]string // by service and key
	timestamp int
}

// call returns the body of a service's answer.
func (s *services) call(name string, request gjson.Result) (answer string, found bool) {
	if name != "lin-kv" && name != "seq-kv" && name != "lww-kv" && name != "lin-tso" {
		return "", false
	}
	return fmt.Sprintf(`{%s,"in_reply_to":%s}`, s.execute(name, request), cmp.Or(request.Get("msg_id").Raw, "null")), true
}

//raftplay:untranslated
func (s *services) execute(name string, request gjson.Result) (fields string) {
	if s.values == nil {
		s.values = map[[2]string]string{}
	}
	const failure = `"type":"error","code":%d,"text":%q`
	kind, key := request.Get("type").Str, [2]string{name, canonical(request.Get("key"))}
	value, exists := s.values[key]
	switch {
	case name == "lin-tso" && kind == "ts":
		s.timestamp++
		return fmt.Sprintf(`"type":"ts_ok","ts":%d`, s.timestamp-1)
	case name == "lin-tso" || kind != "read" && kind != "write" && kind != "cas":
		return fmt.Sprintf(failure, codeNotSupported, "the service has no such request")
	case kind == "write":
		s.values[key] = cmp.Or(request.Get("value").Raw, "null")
		return `"type":"write_ok"`
	case !exists && (kind == "read" || !request.Get("create_if_not_exists").Bool()):
		return fmt.Sprintf(failure, codeNoSuchKey, "key does not exist")
	case kind == "read":
		return `"type":"read_ok","value":` + value
	case exists && canonical(gjson.Parse(value)) != canonical(request.Get("from")):
		return fmt.Sprintf(failure, codeMismatch, "the key has another value")
	}
	s.values[key] = cmp.Or(request.Get("to").Raw, "null")
	return `"type":"cas_ok"`
}
