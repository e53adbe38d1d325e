package oracle

import (
	"fmt"

	"go.etcd.io/raft/v3"

	"raftplay/core/store"
)

// Leases checks that no leader holds a lease once a newer one has committed an entry. A read would
// then be stale, but a test that waits for this read hardly ever sees it.
type Leases struct {
	newest map[uint64]leadership // by region
}

type leadership struct{ storeID, term uint64 }

// Committed records that a leader has committed an entry, and reports whether it is the first one.
// Then every store needs a Check.
func (l *Leases) Committed(storeID, regionID, term uint64) (isFirst bool) {
	if term <= l.newest[regionID].term {
		return false
	}
	if l.newest == nil {
		l.newest = map[uint64]leadership{}
	}
	l.newest[regionID] = leadership{storeID, term}
	return true
}

// Check looks at the leases that a store holds now.
func (l *Leases) Check(storeID uint64, s *store.Store) error {
	for _, regionID := range s.RegionIDs() {
		role, term, _ := s.Role(regionID)
		if role != raft.StateLeader {
			continue
		}
		if newest := l.newest[regionID]; term < newest.term && s.HoldsLease(regionID) {
			return fmt.Errorf("S%d holds a lease for region %d in term %d, but S%d has committed in term %d",
				storeID, regionID, term, newest.storeID, newest.term)
		}
	}
	return nil
}
