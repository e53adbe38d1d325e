package sim

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
)

// KeyPage returns a page of the keys that the stores have applied. It sends no command, so it needs no leader and does not change the run.
func (w *World) KeyPage(query *sessionpb.GetKeys) (*sessionpb.KeyPage, error) {
	r := w.newKeyReader()
	page, err := region.ReadKeyPage(query, storeLimits().KeyBytesMax, r.scan)
	if err != nil {
		return nil, err
	}
	page.Replicas = r.replicas
	page.Seq = w.seq
	page.NowMicros = w.now
	return page, nil
}

// ResolveListedValue is region.ResolveListedValue for the keys that KeyPage lists. It does not change
// the run either.
func (w *World) ResolveListedValue(p *sessionpb.Propose) error {
	return region.ResolveListedValue(p, w.newKeyReader().scan)
}

// keyReader reads each region from its most advanced replica.
type keyReader struct {
	w       *World
	regions []*metapb.Region        // by start key
	stores  map[uint64]*store.Store // by id; those that are down are opened from their disks
	// replicas are those that have been read.
	replicas []*sessionpb.KeyReplica
}

func (w *World) newKeyReader() *keyReader {
	r := &keyReader{w: w, regions: w.newestRegions(), stores: map[uint64]*store.Store{}}
	for _, m := range w.machines {
		if opened, err := m.openReadOnly(); err == nil {
			r.stores[m.id] = opened
		}
	}
	return r
}

// scan is a region.ScanFunc.
func (r *keyReader) scan(start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
	holder := r.rangeAt(start)
	replica := r.mostAdvanced(holder.GetId())
	if replica == nil {
		return nil, holder, errors.New("no store has a readable replica of their region")
	}
	scanned := &raftcmdpb.ScanResponse{}
	err := r.stores[replica.StoreId].VisitPairsFrom(holder.GetId(), start, func(key, value []byte, _ uint64) bool {
		if !region.Contains(holder, key) || len(end) > 0 && bytes.Compare(key, end) >= 0 {
			return false
		}
		scanned.More = len(scanned.Pairs) == limit
		if !scanned.More {
			scanned.Pairs = append(scanned.Pairs, &raftcmdpb.Pair{Key: key, Value: value})
		}
		return !scanned.More
	})
	if err != nil {
		return nil, holder, fmt.Errorf("S%d cannot read region %d: %w", replica.StoreId, holder.GetId(), err)
	}
	r.replicas = append(r.replicas, replica)
	return scanned, holder, nil
}

// rangeAt returns the id of the region that holds a key, and the range from the key to that region's end. After disks were lost, there may
// be no such region: the id is then 0. Or only an outdated one is left, whose range then ends where a newer one begins.
func (r *keyReader) rangeAt(key []byte) *metapb.Region {
	next := sort.Search(len(r.regions), func(i int) bool { return bytes.Compare(r.regions[i].GetStartKey(), key) > 0 })
	found := &metapb.Region{StartKey: key}
	if next > 0 && region.Contains(r.regions[next-1], key) {
		found.Id = r.regions[next-1].GetId()
		found.EndKey = r.regions[next-1].GetEndKey()
	}
	if next < len(r.regions) && region.Overlap(found, r.regions[next]) {
		found.EndKey = r.regions[next].GetStartKey()
	}
	return found
}

// mostAdvanced returns the replica of a region that has applied most, or nil if there is none. That need not be the leader, which may be new,
// or may have been replaced without knowing it.
func (r *keyReader) mostAdvanced(regionID uint64) *sessionpb.KeyReplica {
	type candidate struct {
		replica *sessionpb.KeyReplica
		applied uint64
	}
	var candidates []candidate
	leader := r.w.LeaderOf(regionID)
	for _, m := range r.w.machines {
		opened := r.stores[m.id]
		if opened == nil {
			continue
		}
		if status, found := opened.PeerStatus(regionID); found && !status.Uninitialized {
			replica := &sessionpb.KeyReplica{RegionId: regionID, StoreId: m.id, LeaderStore: leader, IsDown: m.store == nil}
			candidates = append(candidates, candidate{replica, status.Applied})
		}
	}
	if len(candidates) == 0 {
		return nil
	}
	return slices.MaxFunc(candidates, func(a, b candidate) int {
		return cmp.Or(cmp.Compare(a.applied, b.applied), cmp.Compare(preference(a.replica), preference(b.replica)))
	}).replica
}

// preference ranks replicas that have applied the same entries.
func preference(replica *sessionpb.KeyReplica) int {
	switch {
	case replica.StoreId == replica.LeaderStore:
		return 2
	case !replica.IsDown:
		return 1
	}
	return 0
}
