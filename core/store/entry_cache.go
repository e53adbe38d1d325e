package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// entryCache has the newest entries of a log, from first to the last one, without gaps.
type entryCache struct {
	// entries is only appended to, never overwritten: raft keeps slices of it.
	entries []*raftpb.Entry
	first   uint64
	bytes   int
}

func (c *entryCache) has(index uint64) bool { return index >= c.first }

func (c *entryCache) at(index uint64) *raftpb.Entry { return c.entries[index-c.first] }

// slice returns as many entries of [lo, hi) as fit into maxSize, and at least one.
func (c *entryCache) slice(lo, hi, maxSize uint64) []*raftpb.Entry {
	found := c.entries[lo-c.first : hi-c.first]
	var size uint64
	for i, e := range found {
		// An upper bound of the encoded size, cheaper than the exact one.
		size += uint64(len(e.GetData())) + 32
		if i > 0 && size > maxSize {
			return slices.Clip(found[:i])
		}
	}
	return slices.Clip(found)
}

// append replaces the cached entries from the first new one's index on.
func (c *entryCache) append(entries []*raftpb.Entry) {
	switch first := entries[0].GetIndex(); {
	case first < c.first:
		*c = entryCache{first: first}
	case first < c.first+uint64(len(c.entries)):
		kept := c.entries[:first-c.first]
		*c = entryCache{first: c.first}
		c.add(kept)
	}
	c.add(entries)
}

func (c *entryCache) add(entries []*raftpb.Entry) {
	c.entries = append(c.entries, entries...)
	for _, e := range entries {
		c.bytes += entryMemoryBytes(e)
	}
}

// evict removes the oldest entries, up to an index, if the cache is too large.
func (c *entryCache) evict(upTo uint64, bytesMax int) {
	if c.bytes <= bytesMax {
		return
	}
	// Evict down to half the limit, so that the copy below is needed only rarely.
	drop := 0
	for c.bytes > bytesMax/2 && drop < len(c.entries) && c.first+uint64(drop) <= upTo {
		c.bytes -= entryMemoryBytes(c.entries[drop])
		drop++
	}
	if drop > 0 {
		c.entries = append([]*raftpb.Entry(nil), c.entries[drop:]...)
		c.first += uint64(drop)
	}
}

// The regions that are awake share the cache of regionsWithFullCache regions, but each gets at least 1/cacheSharesMax of its own limit.
const (
	regionsWithFullCache = 2
	cacheSharesMax       = 128
)

// evictEntries keeps a peer's cache within its share. All its entries must be in the engine.
func evictEntries(p *peer) {
	c, limits := &p.log.cache, &p.cfg.Limits
	// Entries that have yet to be applied stay, unless they are too many for the next Readies.
	upTo := p.applied.index
	if limits.ReadyBytesMax > 0 && c.bytes > limits.ReadyBytesMax {
		upTo = p.log.raftState.Commit
	}
	share := limits.EntryCacheBytesMax / min(max(len(p.s.hibernation.awake)/regionsWithFullCache, 1), cacheSharesMax)
	// The last entry stays if the limit allows, because every append needs its term.
	if n := len(c.entries); n > 0 {
		share = max(share, 2*entryMemoryBytes(c.entries[n-1]))
	}
	c.evict(upTo, min(share, limits.EntryCacheBytesMax))
}

// entryMemoryBytes estimates the memory used by a cached entry.
func entryMemoryBytes(e *raftpb.Entry) int { return len(e.GetData()) + 256 }
