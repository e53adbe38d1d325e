package journal

import (
	"bytes"
	"encoding/gob"
	"slices"
	"testing"
)

func TestTheNumbersOfAStateAreKnownOnlyIfTheRestIsTheLog(t *testing.T) {
	log := []struct{ Command any }{{}, {101}}
	for _, c := range []struct {
		values []any
		want   []int
	}{
		{[]any{3, int32(-1), log, 9}, []int{3, -1, 9}},
		{[]any{3, true, log}, nil},
		{[]any{3, uint(2), log}, nil},
		{[]any{struct{ Term, Vote int }{3, 2}}, nil},
	} {
		var state bytes.Buffer
		encoder := gob.NewEncoder(&state)
		for _, value := range c.values {
			if err := encoder.Encode(value); err != nil {
				t.Fatal(err)
			}
		}
		if got := savedNumbers(state.Bytes()); !slices.Equal(got, c.want) || savedNumbers(state.Bytes()[:state.Len()-1]) != nil {
			t.Errorf("%v: got %v", c.values, got)
		}
	}
}
