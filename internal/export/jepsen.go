package export

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"raftplay/core/check/history"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// jepsen writes a history as Jepsen does, one operation per line in EDN. Every command is a transaction of reads and writes. Faults are
// operations of the nemesis.
type jepsen struct {
	clientHistory
	dialect dialect
	lines   []jepsenLine
}

// dialect says how the steps of transactions are written. Elle and Knossos each need their own.
type dialect int

const (
	plain dialect = iota
	elle
	knossos
)

// jepsenLine is an operation without its index, which depends on the order of all lines.
type jepsenLine struct {
	seq           uint64
	micros        int64
	kind, process string
	rest          string
}

func newJepsen(d dialect) func(*Exporter) writer {
	return func(x *Exporter) writer { return &jepsen{clientHistory: newClientHistory(x), dialect: d} }
}

func (j *jepsen) event(e *observed) {
	j.clientHistory.event(e)
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_StoreCrashed:
		j.fault(e, "kill", j.x.storeName(e.GetStoreId()))
	case *sessionpb.Event_StoreStarted:
		j.fault(e, "start", j.x.storeName(e.GetStoreId()))
	case *sessionpb.Event_StorePaused:
		j.fault(e, "pause", j.x.storeName(e.GetStoreId()))
	case *sessionpb.Event_StoreResumed:
		j.fault(e, "resume", j.x.storeName(e.GetStoreId()))
	case *sessionpb.Event_SettingsChanged:
		if before, now := j.x.describeCuts(j.x.cluster.Links), j.x.describeCuts(b.SettingsChanged.GetLinks()); now == "" && before != "" {
			j.fault(e, "stop-partition", before)
		} else if now != before {
			j.fault(e, "start-partition", now)
		}
	}
}

// fault writes an operation of the nemesis, which begins and ends with :info. Knossos takes only operations of its model.
func (j *jepsen) fault(e *observed, what, value string) {
	if e.selected && j.dialect != knossos {
		line := jepsenLine{e.seq, e.micros, "info", ":nemesis", fmt.Sprintf(":f :%s, :value %s", what, ednString(value))}
		j.lines = append(j.lines, line, line)
	}
}

func (j *jepsen) end() {
	calls := history.Calls(j.history())
	if len(calls) == 0 {
		j.x.fail(ErrNothing)
		return
	}
	all, processes := make([]*transaction, len(calls)), 0
	for i, c := range calls {
		all[i], processes = &transaction{Call: c, asked: stepsOf(c.First.GetRequest(), nil)}, max(processes, c.Process+1)
		if c.Outcome == history.Succeeded {
			all[i].done = stepsOf(c.First.GetRequest(), c.Response())
		}
	}
	switch j.dialect {
	case elle:
		numberWrites(all)
	case knossos:
		start := jepsenLine{kind: "invoke", process: fmt.Sprint(processes), rest: j.value(allAbsent(all), false)}
		j.lines = append(j.lines, start, jepsenLine{kind: "ok", process: start.process, rest: start.rest})
	}
	for _, t := range all {
		j.call(t)
	}
	slices.SortStableFunc(j.lines, func(a, b jepsenLine) int { return cmp.Compare(a.seq, b.seq) })
	for i, l := range j.lines {
		j.x.write(fmt.Appendf(nil, "{:type :%s, %s, :time %d, :process %s, :index %d}\n", l.kind, l.rest, l.micros*1000, l.process, i))
	}
}

// call writes how a call begins, and how it ends if it does.
func (j *jepsen) call(c *transaction) {
	process, asked, command := fmt.Sprint(c.Process), j.value(c.asked, false), ""
	if j.dialect == elle { // whose numbers do not say what was written
		command = ", :command " + ednString(describeRequest(c.First.GetRequest()))
	}
	j.lines = append(j.lines, jepsenLine{c.First.GetStartedSeq(), c.First.GetStartedMicros() - j.x.start, "invoke", process, asked + command})
	if c.Response() == nil {
		return
	}
	end := jepsenLine{c.Last.GetEndedSeq(), c.Last.GetEndedMicros() - j.x.start, "ok", process, j.value(c.done, true) + command}
	if c.Outcome != history.Succeeded {
		end.kind, end.rest = "info", asked+command+", :error "+ednString(describeResponse(c.Response()))
		if c.Outcome == history.Failed {
			end.kind = "fail"
		}
	}
	j.lines = append(j.lines, end)
}

// value returns the fields of an operation that has these steps.
func (j *jepsen) value(steps []step, answered bool) string {
	write := [...]func(step, bool) string{plain: plainStep, elle: elleStep, knossos: knossosStep}[j.dialect]
	texts := make([]string, len(steps))
	for i, s := range steps {
		texts[i] = write(s, answered)
	}
	return ":f :txn, :value [" + strings.Join(texts, " ") + "]"
}

// transaction is a call with the steps that it asked for and, if it succeeded, those that were done.
type transaction struct {
	history.Call
	asked, done []step
}

// keyState is a key with its value, or without one.
type keyState struct {
	key, value string
	found      bool
}

// step is a read or a write of one key.
type step struct {
	keyState
	writes, compares bool
	number           int // see numberWrites
}

func (s step) verb(read, write string) string {
	if s.writes {
		return write
	}
	return read
}

// stepsOf returns the reads and writes of a command, with what was read if there is a response. A compare is a read of the key;
// if it failed, nothing was written.
func stepsOf(request *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) (steps []step) {
	add := func(s step, key []byte, found bool, value []byte) {
		if s.key, s.found = string(key), found; found {
			s.value = string(value)
		}
		steps = append(steps, s)
	}
	failed := response.GetCompareFailed()
	for i, c := range request.GetCompares() {
		if failed != nil && uint32(i) == failed.GetPosition() {
			add(step{}, c.GetKey(), failed.GetFound(), failed.GetValue())
			return steps
		}
		_, isValue := c.GetExpect().(*raftcmdpb.Compare_Value)
		add(step{compares: true}, c.GetKey(), isValue, c.GetValue())
	}
	for i, r := range request.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Get:
			got := &raftcmdpb.GetResponse{}
			if i < len(response.GetResponses()) {
				got = response.GetResponses()[i].GetGet()
			}
			add(step{}, r.Get.GetKey(), got.GetFound(), got.GetValue())
		case *raftcmdpb.Request_Put:
			add(step{writes: true}, r.Put.GetKey(), true, r.Put.GetValue())
		case *raftcmdpb.Request_Delete:
			add(step{writes: true}, r.Delete.GetKey(), false, nil)
		}
	}
	return steps
}

// ednBytes returns a key or value as a string, or as a vector of bytes if it is not text.
func ednBytes(b string) string {
	if utf8.ValidString(b) {
		return ednString(b)
	}
	return fmt.Sprint([]byte(b))
}

func ednString(text string) string {
	var b strings.Builder
	b.WriteByte('"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b.WriteByte('\\')
			b.WriteRune(r)
		case r == '\n':
			b.WriteString(`\n`)
		case r < ' ' || r == 0x7f:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	b.WriteByte('"')
	return b.String()
}
