// Package probe records what runs in the instrumented build. Only the copies of the source that wasm/code/instrument writes call it, so
// in any other build it records nothing. It is not safe for concurrent use.
package probe

import "slices"

// A trace is a list of words. The low kindBits of a word are its kind, and the others its value. ui/src/model/code/trace.ts reads them.
const (
	kindStatement = iota // a statement begins; the value is its number in the index
	kindEnter            // a function begins; likewise
	kindLeave            // the innermost function ends
	kindStore            // from here on, the code runs for the store with this id, or for none
	kindBug              // the last statement has asked for a planted bug or a changed rule, and the run has it

	kindBits = 3
)

// wordsMax limits a trace. A step has about a thousand words, unless it ticks hundreds of regions or installs a large snapshot.
const wordsMax = 1 << 20

// On is set between Start and Stop. The instrumented code checks it before each probe, except for Made.
var On bool

// Trace is what ran between Start and Stop. A position is an index into Words.
type Trace struct {
	Words []uint32
	// IsCut means that later words are left out.
	IsCut bool
	// Emitted has the position at which each event was emitted.
	Emitted map[any]int
	// Made has the positions at which messages were made.
	Made []int
}

var (
	trace Trace
	store uint64
)

// Start begins a trace, and reuses the memory of the previous one.
func Start() {
	On, store = true, 0
	trace = Trace{Words: trace.Words[:0], Emitted: map[any]int{}}
}

// Stop ends the trace. It is valid until the next Start.
func Stop() Trace {
	On = false
	return trace
}

// Position returns the position of the next word.
func Position() int { return len(trace.Words) }

func add(kind, value uint32) {
	if len(trace.Words) == wordsMax {
		trace.IsCut = true
		return
	}
	trace.Words = append(trace.Words, value<<kindBits|kind)
}

// Statement precedes each statement.
func Statement(number uint32) { add(kindStatement, number) }

// Enter begins each function.
func Enter(number uint32) { add(kindEnter, number) }

// Leave ends each function, also one that panics.
func Leave() { add(kindLeave, 0) }

// SwitchStore says for which store the code runs from now on, and returns the previous one.
func SwitchStore(id uint64) (previous uint64) {
	if previous, store = store, id; id != previous {
		add(kindStore, uint32(id))
	}
	return previous
}

// Bug takes the answer to whether the run has a planted bug or a changed rule.
func Bug(isPlanted bool) {
	if isPlanted {
		add(kindBug, 0)
	}
}

// Emit takes each event that the world emits.
func Emit(event any) { trace.Emitted[event] = Position() }

// Ran reports whether one of some words is in the trace, on a store or, for store 0, on any.
func (t Trace) Ran(words []uint32, storeID uint64) bool {
	var current uint64
	for _, word := range t.Words {
		if word&(1<<kindBits-1) == kindStore {
			current = uint64(word >> kindBits)
		} else if current != 0 && (storeID == 0 || storeID == current) && slices.Contains(words, word) {
			return true
		}
	}
	return false
}

// Origin says where a message was made: in which step, and after how many other messages of that step.
type Origin struct {
	Step   uint64
	Number int
}

// A message that waits for the disk leaves in a later step than the one that has made it. So the origins of the latest messages are
// kept, also of steps that are not traced.
var (
	latest [1 << 12]struct {
		message any
		origin  Origin
	}
	madeCount int
	next      Origin
)

// BeginStep says in which step the next messages are made.
func BeginStep(step uint64) { next = Origin{Step: step} }

// Made takes each message that a store makes, as a pointer.
func Made(message any) {
	slot := &latest[madeCount%len(latest)]
	slot.message, slot.origin = message, next
	madeCount++
	next.Number++
	if On {
		trace.Made = append(trace.Made, Position())
	}
}

// OriginOf returns where a message was made, if it is among the latest ones.
func OriginOf(message any) (Origin, bool) {
	for i := madeCount - 1; i >= max(0, madeCount-len(latest)); i-- {
		if slot := &latest[i%len(latest)]; slot.message == message {
			return slot.origin, true
		}
	}
	return Origin{}, false
}
