package store

import (
	"fmt"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

func TestEntriesThatReplaceOthersAreCachedAtTheirOwnIndex(t *testing.T) {
	entries := func(first, last, term uint64) (all []*raftpb.Entry) {
		for index := first; index <= last; index++ {
			all = append(all, &raftpb.Entry{Index: new(index), Term: new(term)})
		}
		return all
	}
	// The new entries begin before the cached ones, among them, or just after them.
	for first := uint64(3); first <= 8; first++ {
		cache := entryCache{first: 5}
		cache.append(entries(5, 7, 1))
		cache.append(entries(first, 9, 2))
		for index := uint64(5); index <= 9; index++ {
			wantEqual(t, "the index", cache.at(index).GetIndex(), index)
			wantEqual(t, "whether it is new", cache.at(index).GetTerm() == 2, index >= first)
		}
	}
}

func TestManyBusyRegionsShareTheCacheOfEntriesAndKeepTheirLastOne(t *testing.T) {
	const regions, limit = 32, 64 << 10
	c := newRegions(t, 3)
	configure := c.configure
	c.configure = func(cfg *Config) {
		configure(cfg)
		cfg.Limits.EntryCacheBytesMax = limit
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	key := func(i int) string { return fmt.Sprintf("key-%02d", i) }
	for i := regions - 1; i > 0; i-- {
		wantDone(t, c.admin(1, splitAt(key(i))))
	}
	write := func(bytes int) {
		for i := range regions {
			leader := c.leader(c.stores[1].RegionForKey([]byte(key(i))).GetId())
			request := commandOf(put(key(i), strings.Repeat("x", bytes)))
			request.Header.RegionId = 0
			if err := c.call(leader, request).GetHeader().GetError(); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range 30 {
		write(500)
	}
	for id, s := range c.stores {
		bytes := 0
		for p := range s.peers.all {
			bytes += p.log.cache.bytes
		}
		if bytes > regionsWithFullCache*limit {
			t.Errorf("S%d caches %d bytes", id, bytes)
		}
	}
	write(limit / 4)
	for regionID, p := range c.stores[2].peers.byRegion {
		if len(p.log.cache.entries) == 0 {
			t.Errorf("region %d has not kept its last entry", regionID)
		}
	}
}
