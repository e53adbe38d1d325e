package journal

import (
	"bytes"
	"encoding/gob"
	"io"
	"reflect"

	"raftplay/internal/ownraft/trace"
)

// savedItem returns nil for all but the first states of a run, since it is slow to decode one.
func (r *reader) savedItem(state []byte) *trace.Item {
	const statesMax = 200
	if r.statesRead++; r.statesRead > statesMax {
		return nil
	}
	return &trace.Item{Index: trace.None, Term: trace.None, Numbers: savedNumbers(state)}
}

// savedNumbers returns the integers of a persistent state that was encoded value by value, as the course suggests. It returns nil unless
// there is just one other value, the log.
func savedNumbers(state []byte) (numbers []int) {
	// One decoder tries each value as an integer, and the other makes sure that it is a value at all.
	reads, skips := gob.NewDecoder(bytes.NewReader(state)), gob.NewDecoder(bytes.NewReader(state))
	for others := 0; ; {
		if err := skips.DecodeValue(reflect.Value{}); err == io.EOF && others == 1 {
			return numbers
		} else if err != nil {
			return nil
		}
		if number := 0; reads.Decode(&number) == nil {
			numbers = append(numbers, number)
		} else {
			others++
		}
	}
}
