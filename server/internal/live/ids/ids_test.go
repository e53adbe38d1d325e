package ids

import "testing"

func TestAnIDNamesTheStoreThatAllocatesIt(t *testing.T) {
	for _, c := range []struct{ n, storeID, id uint64 }{
		{1, 1, 1_001},
		{1, 999, 1_999},
		{2, 1, 2_001},
		{5_000_000_000, 42, 5_000_000_000_042},
	} {
		if id := Nth(c.n, c.storeID); id != c.id {
			t.Errorf("id %d of S%d is %d, want %d", c.n, c.storeID, id, c.id)
		}
		if storeID := AllocatorOf(c.id); storeID != c.storeID {
			t.Errorf("%d belongs to S%d, want S%d", c.id, storeID, c.storeID)
		}
	}
}

func TestSomeIDsBelongToNoStore(t *testing.T) {
	for _, id := range []uint64{0, 1, 999, 1_000, 7_000} {
		if storeID := AllocatorOf(id); storeID != 0 {
			t.Errorf("%d belongs to S%d", id, storeID)
		}
	}
}
