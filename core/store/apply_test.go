package store

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

func TestTheCommandCacheRecognizesEntriesByTheirDataSlice(t *testing.T) {
	entry := func(key string, index uint64) *raftpb.Entry {
		return &raftpb.Entry{Index: &index, Data: encode(commandOf(put(key, "v")))}
	}
	key := func(c *CommandCache, e *raftpb.Entry) string {
		t.Helper()
		request, err := c.decode(e)
		must(t, err)
		return string(request.GetRequests()[0].GetPut().GetKey())
	}
	var c CommandCache
	a, b := entry("a", 1), entry("b", 1)
	for _, c := range []*CommandCache{&c, nil} {
		for range 2 {
			// Two entries with the same index, as in an overwritten log, and one that shares their slot.
			wantEqual(t, "first", key(c, a), "a")
			wantEqual(t, "second", key(c, b), "b")
			wantEqual(t, "far", key(c, entry("c", 65)), "c")
		}
	}
	one, err := c.decode(a)
	must(t, err)
	two, err := c.decode(a)
	must(t, err)
	wantEqual(t, "decoded once", one == two, true)
	long := entry(string(make([]byte, cachedCommandBytesMax)), 1)
	wantEqual(t, "long", len(key(&c, long)), cachedCommandBytesMax)
	if _, err := c.decode(&raftpb.Entry{Index: new(uint64(1)), Data: []byte{0xff}}); err == nil {
		t.Error("invalid bytes were decoded")
	}
}
