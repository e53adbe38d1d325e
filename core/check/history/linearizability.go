// Package history checks whether what clients observed is linearizable: whether the store behaved as if it did one
// operation after the other. A lost acknowledged write, a stale read and a write applied twice are violations.
package history

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// bounds limit the work for one group of keys. They count work and memory, never time, so that the same history gets the
// same result everywhere.
type bounds struct {
	operationsMax int
	// stepsMax limits the steps of the model.
	stepsMax uint64
	// bytesMax roughly limits the memory for the orders tried so far.
	bytesMax uint64
}

func defaultBounds() bounds {
	return bounds{operationsMax: 20_000, stepsMax: 2_000_000, bytesMax: 256 << 20}
}

// Check reports whether a history is linearizable: whether each operation can have taken effect at one moment between
// its call and its response, so that every response is right (Herlihy and Wing). The history begins with the run, when
// there are no keys. A write with an unknown outcome may have taken effect at any time after its call, or never.
func Check(h *sessionpb.History) *sessionpb.Verdict { return checkWithin(h, defaultBounds()) }

// CheckBytes is Check on an encoded sessionpb.History; it returns an encoded sessionpb.Verdict.
func CheckBytes(history []byte) []byte {
	h, result := &sessionpb.History{}, &sessionpb.Verdict{}
	if err := proto.Unmarshal(history, h); err != nil {
		result.Kind = sessionpb.VerdictKind_VERDICT_KIND_UNDECIDED
		result.Message = fmt.Sprintf("the history cannot be decoded: %v", err)
	} else {
		result = Check(h)
	}
	out, err := proto.Marshal(result)
	if err != nil {
		panic(fmt.Sprintf("history: the result does not encode: %v", err))
	}
	return out
}

func checkWithin(h *sessionpb.History, b bounds) *sessionpb.Verdict {
	calls, unchecked := callsOf(h)
	v := &sessionpb.Verdict{LeftOut: uint32(unchecked), Checked: uint32(len(calls)), Kind: sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE}
	for _, g := range groupByKeys(calls) {
		v.KeyVerdicts = append(v.KeyVerdicts, g.check(b))
	}
	// The worst comes first.
	slices.SortStableFunc(v.KeyVerdicts, func(a, b *sessionpb.KeyVerdict) int { return cmp.Compare(severity(b.Kind), severity(a.Kind)) })
	switch {
	case len(v.KeyVerdicts) == 0:
		v.Message = "there are no operations to check yet"
	case v.KeyVerdicts[0].Kind != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE:
		v.Kind, v.Message = v.KeyVerdicts[0].Kind, v.KeyVerdicts[0].Message
	case len(calls) == 1:
		v.Message = "the history is linearizable: it has only one operation, whose answer is possible"
	default:
		v.Message = fmt.Sprintf("the history is linearizable: one order explains all answers to its %d operations", len(calls))
	}
	return v
}

func severity(k sessionpb.VerdictKind) int {
	switch k {
	case sessionpb.VerdictKind_VERDICT_KIND_VIOLATED:
		return 2
	case sessionpb.VerdictKind_VERDICT_KIND_UNDECIDED:
		return 1
	}
	return 0
}

func (g *keyGroup) check(b bounds) *sessionpb.KeyVerdict {
	v := &sessionpb.KeyVerdict{Keys: g.keys, Checked: uint32(len(g.calls)), Kind: sessionpb.VerdictKind_VERDICT_KIND_UNDECIDED}
	if n := len(g.calls); n > b.operationsMax {
		v.Message = fmt.Sprintf("%d operations use %s; at most %d can be checked together", n, g, b.operationsMax)
		return v
	}
	s := newSearch(g, b)
	linearizable := s.run()
	v.States = s.steps
	if linearizable && !s.exhausted {
		v.Kind = sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE
		v.Message = fmt.Sprintf("one order explains all answers about %s", g)
		return v
	}
	longest := s.longest()
	operation, reason := s.explain(longest)
	switch {
	case reason != "": // holds even if the search was exhausted
	case s.exhausted:
		v.Message = fmt.Sprintf("the %d operations on %s have too many possible orders: none that explains all responses was found in %d steps",
			len(g.calls), g, s.steps)
		return v
	default:
		reason = fmt.Sprintf("no order explains the response to operation %d (%s): the longest one that explains all of its responses "+
			"contains %d of %d operations", operation.id, operation.describeResponse(), len(longest), len(s.transactions))
	}
	v.Kind, v.OperationIds, v.Message = sessionpb.VerdictKind_VERDICT_KIND_VIOLATED, []uint64{operation.id}, reason
	for _, t := range longest {
		v.LongestLinearizationIds = append(v.LongestLinearizationIds, t.id)
	}
	return v
}

func (g *keyGroup) String() string {
	if len(g.keys) == 1 {
		return "key " + keyText(g.keys[0])
	}
	return fmt.Sprintf("%d keys (%s, …)", len(g.keys), keyText(g.keys[0]))
}

// search looks for an order of the transactions of one group that explains all responses.
type search struct {
	bounds
	transactions []*transaction // without the irrelevant ones
	keys         int
	in           *interner
	// required is the number of transactions that an order must contain. The others can also come last, without effect.
	required int

	// states holds each state that was reached once, by number.
	states  [][]value
	numbers map[string]int
	scratch []value
	encoded []byte

	steps, bytes uint64
	exhausted    bool
	deepest      *node
}

// node is the last step of a partial order. Two nodes are equal if the same transactions can follow them.
type node struct {
	state int
	// done counts the required transactions of the order, depth all of them.
	done, depth int
	parent      *node
	last        *transaction
}

func newSearch(g *keyGroup, b bounds) *search {
	in := newInterner(g.keys)
	all := make([]*transaction, 0, len(g.calls))
	for _, c := range g.calls {
		all = append(all, in.transaction(c))
	}
	resolveUnknownWrites(all)
	s := &search{bounds: b, keys: len(g.keys), in: in, numbers: map[string]int{}, scratch: make([]value, len(g.keys))}
	for _, t := range all {
		if t.outcome == outcomeIrrelevant {
			continue
		}
		s.transactions = append(s.transactions, t)
		if t.mustTakeEffect() {
			s.required++
		}
	}
	return s
}

// mustTakeEffect reports whether the transaction is known to have taken effect.
func (t *transaction) mustTakeEffect() bool { return t.answered || t.outcome == outcomeApplied }

// run reports whether there is such an order. The result means nothing if the search was exhausted.
func (s *search) run() bool {
	if len(s.transactions) == 0 {
		return true
	}
	return porcupine.CheckEvents(porcupine.Model{
		Init: func() any { return s.initial() },
		Step: func(state, input, _ any) (bool, any) {
			next := s.step(state.(*node), input.(*transaction))
			return next != nil, next
		},
		Equal: func(a, b any) bool { return a.(*node).same(b.(*node)) },
		Hash:  func(state any) uint64 { return state.(*node).hash() },
	}, s.events())
}

// initial returns the order without transactions, when there are no keys.
func (s *search) initial() *node { return &node{state: s.number(make([]value, s.keys))} }

func (n *node) same(o *node) bool { return n.state == o.state && n.done == o.done }

func (n *node) hash() uint64 { return uint64(n.state+1) * 0x9e3779b97f4a7c15 }

// events returns the calls and returns in order. In a history that has only times, calls come before returns of the same
// moment, so that they overlap.
func (s *search) events() []porcupine.Event {
	type moment struct {
		at    int64
		event porcupine.Event
	}
	moments := make([]moment, 0, 2*len(s.transactions))
	for i, t := range s.transactions {
		moments = append(moments,
			moment{t.start, porcupine.Event{Kind: porcupine.CallEvent, Value: t, Id: i}},
			moment{t.until, porcupine.Event{Kind: porcupine.ReturnEvent, Id: i}})
	}
	slices.SortStableFunc(moments, func(a, b moment) int {
		called := func(m moment) int {
			if m.event.Kind == porcupine.CallEvent {
				return 0
			}
			return 1
		}
		return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(called(a), called(b)))
	})
	events := make([]porcupine.Event, 0, len(moments))
	for _, m := range moments {
		events = append(events, m.event)
	}
	return events
}

// step appends a transaction to an order, or returns nil if it does not fit there.
func (s *search) step(at *node, t *transaction) *node {
	if s.exhausted {
		return nil
	}
	s.steps++
	next := &node{done: at.done, depth: at.depth + 1, parent: at, last: t}
	switch {
	case !t.mustTakeEffect() && at.done == s.required:
		// It never took effect: everything that could depend on it is already in the order.
		next.state = at.state
	case t.apply(s.states[at.state], s.scratch):
		next.state = s.number(s.scratch)
	default:
		s.exhausted = s.steps >= s.stepsMax
		return nil
	}
	if t.mustTakeEffect() {
		next.done++
	}
	if s.deepest == nil || next.depth > s.deepest.depth {
		s.deepest = next
	}
	// This is what porcupine and the node keep of the order.
	s.bytes += uint64(len(s.transactions)/8 + 128)
	s.exhausted = s.steps >= s.stepsMax || s.bytes >= s.bytesMax
	return next
}

// number returns the number of a state. It does not keep values.
func (s *search) number(values []value) int {
	s.encoded = s.encoded[:0]
	for _, v := range values {
		s.encoded = binary.LittleEndian.AppendUint32(s.encoded, uint32(v))
	}
	n, known := s.numbers[string(s.encoded)]
	if !known {
		n = len(s.states)
		s.numbers[string(s.encoded)] = n
		s.states = append(s.states, slices.Clone(values))
		s.bytes += uint64(len(values)*8 + 96)
	}
	return n
}

// longest returns the longest order that was found.
func (s *search) longest() []*transaction {
	var order []*transaction
	for n := s.deepest; n != nil && n.last != nil; n = n.parent {
		order = append(order, n.last)
	}
	slices.Reverse(order)
	return order
}
