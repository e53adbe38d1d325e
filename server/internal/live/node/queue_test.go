package node

import (
	"slices"
	"testing"
)

func TestAQueueIsBoundedInItemsAndBytes(t *testing.T) {
	q := &queue[int]{itemsMax: 3, bytesMax: 10}
	for i, c := range []struct {
		bytes int
		want  pushResult
	}{{20, accepted}, {1, full}} { // an empty queue accepts an item of any size
		if got := q.push(i, c.bytes); got != c.want {
			t.Errorf("item %d of %d bytes: %d, want %d", i, c.bytes, got, c.want)
		}
	}
	if got, more := q.take(nil, 10); !slices.Equal(got, []int{0}) || more {
		t.Errorf("it returned %v, more: %v", got, more)
	}
	for i := range 4 {
		want := accepted
		if i == 3 {
			want = full
		}
		if got := q.push(i, 2); got != want {
			t.Errorf("item %d: %d, want %d", i, got, want)
		}
	}
	if got, more := q.take(nil, 2); !slices.Equal(got, []int{0, 1}) || !more {
		t.Errorf("it returned %v, more: %v", got, more)
	}
	for i := 10; i < 40; i++ { // taking items makes room
		if got := q.push(i, 2); got != accepted {
			t.Fatalf("item %d is not accepted", i)
		}
		q.take(nil, 1)
	}
	if got := q.close(); !slices.Equal(got, []int{39}) || q.push(1, 1) != closed || q.len() != 0 {
		t.Errorf("close returned %v", got)
	}
}
