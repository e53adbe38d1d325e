package rules

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"raftplay/internal/ownraft/trace"
)

// History checks that the clients' operations are linearizable, key by key. Unlike core/check/history, it needs no value from a
// compare-and-set that fails.
type History struct {
	names []string
	keys  map[int][]call
	// changed has the keys with new results.
	changed             map[int]bool
	observed, undecided bool
}

// call is an operation between two events. Until it has a result, its end is never.
type call struct {
	trace.Operation
	source           *trace.Operation
	start, end, node int
}

const (
	never = math.MaxInt
	// searchMax bounds the search for an order of one key's operations.
	searchMax = time.Second
	// callsShownMax bounds the evidence.
	callsShownMax = 5
)

// NewHistory returns a History for a cluster of these nodes, which has no keys.
func NewHistory(nodes []string) *History {
	return &History{names: nodes, keys: map[int][]call{}, changed: map[int]bool{}}
}

// Event records an operation that is called or returns.
func (h *History) Event(e trace.Event) {
	op := e.Operation
	if e.Kind == trace.Called {
		h.keys[op.Key] = append(h.keys[op.Key], call{Operation: certain(op), source: op, start: e.Seq, end: never, node: e.Node})
	} else if e.Kind == trace.Returned && op.Result != trace.Indefinite {
		calls := h.keys[op.Key]
		c := &calls[slices.IndexFunc(calls, func(c call) bool { return c.source == op })]
		c.Operation, c.end, c.node = certain(op), e.Seq, e.Node
		// A node that only passes an answer on is not to blame for it.
		if op.Relayed != nil {
			c.node = op.Relayed.From
		}
		h.changed[op.Key] = true
		h.observed = h.observed || c.Result != trace.Failed && c.Function != trace.Write
	}
}

// certain returns what an operation says about this test. A key may begin with any value, even one that this test writes too. So until
// that is ruled out, a value that is read proves nothing, and a compare-and-set is a write that may be refused.
func certain(op *trace.Operation) trace.Operation {
	known := *op
	switch {
	case !op.MayInherit:
	case op.Function == trace.Read && op.Result == trace.Done:
		known.Result = trace.Failed
		known.Value = ""
	case op.Function == trace.CompareAndSet:
		known.Function = trace.Write
		known.From = ""
		if op.Result == trace.NoSuchKey || op.Result == trace.Mismatch {
			known.Result = trace.Failed
		}
	}
	return known
}

// Unchecked returns why the history proves nothing, or "".
func (h *History) Unchecked() string {
	switch {
	case h.undecided:
		return "too many operations overlapped"
	case !h.observed:
		return "no read was answered"
	}
	return ""
}

// Check returns the first violation among the results since the last call, or nil.
func (h *History) Check() (first *Violation) {
	for _, key := range slices.Sorted(maps.Keys(h.changed)) {
		if !h.impossible(h.keys[key]) {
			continue
		}
		if v := h.explain(h.keys[key]); first == nil || v.Seq < first.Seq {
			first = v
		}
	}
	clear(h.changed)
	return first
}

// register is one key. Its state is the value, or "".
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		c := input.(*call)
		switch {
		case c.writes():
			return c.Function == trace.Write || state == c.From, c.Value
		case c.Function == trace.CompareAndSet:
			// Programs differ in which error they give for a missing key.
			return state != c.From, state
		}
		return state == c.Value, state
	},
}

// writes reports whether the call has or may have set its value.
func (c *call) writes() bool {
	return c.Function != trace.Read && (c.end == never || c.Result == trace.Done)
}

// refersTo returns the value that a call has read or expects.
func (c *call) refersTo() string {
	if c.Function == trace.Read {
		return c.Value
	}
	return c.From
}

// impossible reports whether no order explains the calls. Values are unique, so a write without a result is needed only if something has
// seen its value. All that the others can explain is a compare-and-set that fails.
func (h *History) impossible(calls []call) bool {
	seen := map[string]bool{}
	for more := true; more; {
		more = false
		for _, c := range calls {
			if happened := c.end != never && c.Result == trace.Done || c.writes() && seen[c.Value]; happened && !seen[c.refersTo()] {
				seen[c.refersTo()], more = true, true
			}
		}
	}
	firstUnseen := never
	for _, c := range calls {
		if c.end == never && c.writes() && !seen[c.Value] {
			firstUnseen = min(firstUnseen, c.start)
		}
	}
	var operations []porcupine.Operation
	for i, c := range calls {
		var counts bool
		switch {
		case c.end == never:
			counts = c.writes() && seen[c.Value]
		case c.Result == trace.Done:
			counts = true
		case c.Function == trace.Read:
			counts = c.Result == trace.NoSuchKey
		case c.Function == trace.CompareAndSet:
			counts = c.Result != trace.Failed && c.end < firstUnseen
		}
		if counts {
			operations = append(operations, porcupine.Operation{Input: &calls[i], Call: int64(c.start), Return: int64(c.end)})
		}
	}
	result := porcupine.CheckOperationsTimeout(register, operations, searchMax)
	h.undecided = h.undecided || result == porcupine.Unknown
	return result == porcupine.Illegal
}

// explain finds the first result that no order explains, and the few calls that rule it out.
func (h *History) explain(calls []call) *Violation {
	var last call
	for _, c := range slices.SortedFunc(slices.Values(calls), func(a, b call) int { return cmp.Compare(a.end, b.end) }) {
		if c.end == never {
			break
		}
		if last = c; h.impossible(until(calls, c.end)) {
			break
		}
	}
	calls = h.shrink(until(calls, last.end), last.end)
	wrong, what := h.describe(last, calls)
	v := &Violation{Rule: Linearizability, Seq: last.end, Node: wrong.node, What: what, Answered: wrong.end}
	for _, c := range calls {
		if c.Operation = *c.source; c.end == never {
			v.Evidence = append(v.Evidence, Evidence{c.start, fmt.Sprintf("%s has no result", c.describe())})
		} else {
			v.Evidence = append(v.Evidence, Evidence{c.end, c.outcome()})
		}
	}
	v.Evidence = InOrder(v.Evidence)[max(0, len(calls)-callsShownMax):]
	if m := wrong.Relayed; m != nil {
		v.Answered = m.Seq
		v.Evidence = append(v.Evidence, Evidence{m.Seq, fmt.Sprintf("%s gives the answer that is passed on to the client", h.names[m.From])})
	}
	v.Evidence = InOrder(append(v.Evidence, Evidence{last.start, fmt.Sprintf("a client asks for %s", last.describe())}))
	return v
}

// until returns the calls as they were at an event.
func until(calls []call, seq int) (then []call) {
	for _, c := range calls {
		if c.end > seq {
			c.end = never
		}
		if c.start <= seq {
			then = append(then, c)
		}
	}
	return then
}

// shrink leaves out the calls and conditions without which the rest is still impossible. A write stays while another call refers to it.
func (h *History) shrink(calls []call, last int) []call {
	for before := 0; before != len(calls); {
		before = len(calls)
		for i := len(calls) - 1; i >= 0; i-- {
			c := calls[i]
			if c.end == last {
				continue
			}
			needed := c.Function != trace.Read && slices.ContainsFunc(calls, func(other call) bool { return other.refersTo() == c.Value })
			if fewer := slices.Delete(slices.Clone(calls), i, i+1); !needed && h.impossible(fewer) {
				calls = fewer
			} else if c.Function == trace.CompareAndSet {
				if calls[i].Function, calls[i].From = trace.Write, ""; !h.impossible(calls) {
					calls[i] = c
				}
			}
		}
	}
	return calls
}

// describe returns the call whose answer is wrong, and why.
func (h *History) describe(last call, calls []call) (wrong call, what string) {
	if i := slices.IndexFunc(calls, func(c call) bool { return c.end != never && c.Function != trace.Read && c.Result == trace.Failed }); i >= 0 {
		calls[i].Operation = *calls[i].source
		wrong = calls[i]
		return wrong, fmt.Sprintf("%s answered %s with an error that promises that it has no effect, but it took effect.", h.names[wrong.node], wrong.describe())
	}
	return last, h.describeLast(last, calls)
}

func (h *History) describeLast(last call, calls []call) string {
	name := h.names[last.node]
	switch {
	case last.Function == trace.CompareAndSet && last.Result == trace.Done && len(calls) == 1:
		return fmt.Sprintf("%s accepted %s, although no client has written %v to that key in this test.", name, last.describe(), last.From)
	case last.Function != trace.Read:
		return fmt.Sprintf("%s gave an answer to %s that no order of the clients' operations explains.", name, last.describe())
	case last.ValueOmitted:
		return fmt.Sprintf("%s answered a read of key %d without a value, although the key had one before the read began.", name, last.Key)
	case last.Result == trace.NoSuchKey:
		return fmt.Sprintf("%s answered that key %d does not exist, although it had a value before the read began.", name, last.Key)
	case len(calls) == 1 && !slices.ContainsFunc(h.keys[last.Key], func(c call) bool { return c.Function != trace.Read }):
		return fmt.Sprintf("%s answered a read of key %d with %v, although no client has written to that key. A missing key needs error 20.", name, last.Key, last.Value)
	case len(calls) == 1:
		return fmt.Sprintf("%s answered a read of key %d with %v, which no client has written in this test.", name, last.Key, last.Value)
	}
	return fmt.Sprintf("%s answered a read of key %d with %v, which cannot have been its value at any moment of the read.", name, last.Key, last.Value)
}

func (c *call) describe() string { return describeRequest(&c.Operation) }

func describeRequest(op *trace.Operation) string {
	switch op.Function {
	case trace.Write:
		return fmt.Sprintf("a write of %v to key %d", op.Value, op.Key)
	case trace.CompareAndSet:
		return fmt.Sprintf("a change of key %d from %v to %v", op.Key, op.From, op.Value)
	}
	return fmt.Sprintf("a read of key %d", op.Key)
}

func (c *call) outcome() string {
	switch {
	case c.ValueOmitted:
		return fmt.Sprintf("%s is answered without a value", c.describe())
	case c.Result == trace.NoSuchKey:
		return fmt.Sprintf("%s finds no such key", c.describe())
	case c.Result != trace.Done:
		return fmt.Sprintf("%s is refused", c.describe())
	case c.Function == trace.Read:
		return fmt.Sprintf("%s returns %v", c.describe(), c.Value)
	}
	return fmt.Sprintf("%s succeeds", c.describe())
}
