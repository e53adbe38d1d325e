package store

import "testing"

func TestALargerHeapGetsASmallerShareOfGarbage(t *testing.T) {
	for mebibytes, want := range map[uint64]int{0: 300, 40: 300, 64: 200, 128: 100, 4096: 50} {
		if got := gcPercent(mebibytes << 20); got != want {
			t.Errorf("%d MiB: %d %%, want %d", mebibytes, got, want)
		}
	}
}
