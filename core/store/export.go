package store

import (
	"iter"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// RegionExport is a region at one point in its log, read from a snapshot of the engine. Any goroutine may use it, also after the
// region has changed or the Store has stopped.
type RegionExport struct {
	Region *metapb.Region
	// Index and Term are those of the last applied entry.
	Index, Term    uint64
	engineSnapshot engine.Snapshot
}

// Export returns the region that holds a key with everything applied, or nil if this store has no such region. It must not be called
// between Ready and Advance, when the engine may lack what has been applied. The caller closes the export.
func (s *Store) Export(key []byte) *RegionExport {
	if s.loop.stage == awaitingAdvance {
		panic("store: Export between Ready and Advance")
	}
	p := s.peers.forKey(key)
	if p == nil {
		return nil
	}
	return &RegionExport{Region: p.region, Index: p.applied.index, Term: p.applied.term, engineSnapshot: p.data.engineSnapshot()}
}

// Chunks returns the region's pairs in ascending order, in chunks of about bytesMax.
func (e *RegionExport) Chunks(bytesMax int) iter.Seq2[[]*raftcmdpb.Pair, error] {
	return func(yield func([]*raftcmdpb.Pair, error) bool) {
		from, to := regionBounds(e.Region)
		for from != nil {
			var pairs []*raftcmdpb.Pair
			bytes, start := 0, from
			from = nil
			err := e.engineSnapshot.Ascend(start, to, func(key, stored []byte) bool {
				if len(pairs) > 0 && bytes+len(key)+len(stored) > bytesMax {
					from = key
					return false
				}
				_, value := decodeValue(stored)
				pairs = append(pairs, &raftcmdpb.Pair{Key: key[1:], Value: value})
				bytes += len(key) + len(stored)
				return true
			})
			if (err != nil || len(pairs) > 0) && !yield(pairs, err) || err != nil {
				return
			}
		}
	}
}

// Close releases the snapshot.
func (e *RegionExport) Close() { e.engineSnapshot.Close() }
