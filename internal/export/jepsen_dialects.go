package export

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"raftplay/core/check/history"
)

// plainStep writes keys and values as they are. A key that does not exist is nil, like a value that was not read yet.
func plainStep(s step, answered bool) string {
	value := "nil"
	if s.found && (s.writes || answered) {
		value = ednBytes(s.value)
	}
	return fmt.Sprintf("[%s %s %s]", s.verb(":r", ":w"), ednBytes(s.key), value)
}

// knossosStep is for Knossos's multi-register model. That accepts every read of nil, so a key that does not exist is :absent. A
// compare keeps its value also without a response: if the command has taken effect, that was the value.
func knossosStep(s step, answered bool) string {
	value := ":absent"
	if !s.writes && !s.compares && !answered {
		value = "nil"
	} else if s.found {
		value = ednBytes(s.value)
	}
	return fmt.Sprintf("[%s %s %s]", s.verb(":read", ":write"), ednBytes(s.key), value)
}

// allAbsent returns the steps of a transaction that gives the model its initial state.
func allAbsent(all []*transaction) (steps []step) {
	seen := map[string]bool{}
	for _, t := range all {
		for _, s := range t.asked {
			if !seen[s.key] {
				seen[s.key], steps = true, append(steps, step{writes: true, keyState: keyState{key: s.key}})
			}
		}
	}
	return steps
}

// elleStep is for Elle's rw-register test, with the numbers of numberWrites. Its keys must all have one type, so they are strings in
// which other bytes than text are escaped.
func elleStep(s step, answered bool) string {
	value := "nil"
	if s.number > 0 && (s.writes || answered) {
		value = strconv.Itoa(s.number)
	}
	key := strconv.Quote(s.key)
	return fmt.Sprintf("[%s %s %s]", s.verb(":r", ":w"), ednString(key[1:len(key)-1]), value)
}

// version is what a write has left in a key. Number 0 is the initial state. end is never unless the write has succeeded.
type version struct {
	number     int
	start, end int64
}

// versions finds the write that a read has seen. Reads must be asked for in the order in which they start.
type versions struct {
	// visible are the versions that others can read, by start. Those that were found to be replaced are removed.
	visible map[keyState][]version
	// succeeded are the writes of each key, by end, apart from those that ended before the last read started. horizon is the latest
	// start of these: a version whose write ended before was replaced.
	succeeded map[string][]version
	horizon   map[string]int64
	// wrong has a write of each state, for reads that no visible version explains.
	wrong map[keyState]int
	count int
}

// numberWrites gives each write a number of its own, as Elle requires, and each read that of the write that it has seen. A read is left
// out if it can have seen several: a guess could make Elle report an anomaly that did not happen.
func numberWrites(all []*transaction) {
	v := versions{visible: map[keyState][]version{}, succeeded: map[string][]version{}, horizon: map[string]int64{}, wrong: map[keyState]int{}}
	for _, t := range all {
		v.addWrites(t)
	}
	for _, list := range v.succeeded {
		slices.SortFunc(list, func(a, b version) int { return cmp.Compare(a.end, b.end) })
	}
	for _, t := range all {
		var kept []step
		own := map[string]step{}
		for i, s := range t.done {
			known := true
			if s.writes {
				s.number = t.asked[i].number
				own[s.key] = s
			} else if written, is := own[s.key]; is && written.keyState == s.keyState {
				s.number = written.number
			} else {
				s.number, known = v.seenBy(t, s.keyState)
			}
			if known {
				kept = append(kept, s)
			}
		}
		t.done = kept
	}
}

func (v *versions) addWrites(t *transaction) {
	final := map[string]step{}
	for i := range t.asked {
		s := &t.asked[i]
		if _, known := v.horizon[s.key]; !known {
			v.horizon[s.key], v.visible[keyState{key: s.key}] = -1, []version{{start: -1, end: -1}}
		}
		if s.writes {
			v.count++
			s.number, v.wrong[s.keyState] = v.count, cmp.Or(v.wrong[s.keyState], v.count)
			final[s.key] = *s
		}
	}
	if t.Outcome == history.Failed || t.Response().GetCompareFailed() != nil {
		return
	}
	for key, s := range final {
		written := version{s.number, int64(t.First.GetStartedSeq()), never}
		if t.Outcome == history.Succeeded {
			written.end = int64(t.Last.GetEndedSeq())
			v.succeeded[key] = append(v.succeeded[key], written)
		}
		v.visible[s.keyState] = append(v.visible[s.keyState], written)
	}
}

const never = 1<<63 - 1

// seenBy returns the number of the write that a transaction has read, or false if there can be several.
func (v *versions) seenBy(t *transaction, state keyState) (number int, known bool) {
	ended := v.succeeded[state.key]
	for ; len(ended) > 0 && ended[0].end < int64(t.First.GetStartedSeq()); ended = ended[1:] {
		v.horizon[state.key] = max(v.horizon[state.key], ended[0].start)
	}
	v.succeeded[state.key] = ended
	// Only the first two versions that were not replaced matter.
	list := v.visible[state]
	for i := 0; i < min(2, len(list)); {
		if list[i].end < v.horizon[state.key] {
			v.wrong[state] = list[i].number
			list[i] = list[0]
			list = list[1:]
		} else {
			i++
		}
	}
	v.visible[state] = list
	began := func(i int) bool { return i < len(list) && list[i].start <= int64(t.Last.GetEndedSeq()) }
	if began(0) {
		return list[0].number, !began(1)
	}
	// The history is not linearizable. The read gets a write that was replaced, that failed or that came later, for Elle to report.
	if _, written := v.wrong[state]; !written {
		v.count++
		v.wrong[state] = v.count
	}
	return v.wrong[state], true
}
