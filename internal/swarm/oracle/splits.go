package oracle

import (
	"fmt"
	"maps"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Splits checks that a member never deletes a committed split without applying it. That entry and the
// old region's keys are a copy of the new region. The store cannot know that the others have one,
// and if only one does, a single failure loses the keys. Splits needs the events of a simulation.
type Splits struct {
	replicas map[replicaID]*replicaLog
	// young has the regions that still have the members with which a split has created them.
	young map[uint64]*split
	// seen has all splits by their new region, and latest is the one that is being applied.
	seen   map[uint64]bool
	latest *split
	// changes has the sum of both parts of each region's newest epoch.
	changes map[uint64]uint64
}

type replicaID struct{ storeID, regionID uint64 }

// replicaLog has the terms of the entries that a peer with data has yet to apply, by index.
type replicaLog struct {
	applied uint64
	terms   map[uint64]uint64
}

type split struct {
	parentID, index, term uint64
	changes               uint64
	right                 *metapb.Region
}

// changesMax is how many changes of a region a member may miss, as docs/limits.md says.
const changesMax = 32

func changesOf(r *metapb.Region) uint64 {
	return r.GetRegionEpoch().GetConfVer() + r.GetRegionEpoch().GetVersion()
}

// NewSplits returns the check for a run.
func NewSplits() *Splits {
	return &Splits{
		replicas: map[replicaID]*replicaLog{}, young: map[uint64]*split{}, seen: map[uint64]bool{},
		changes: map[uint64]uint64{},
	}
}

// Event returns an error if an event deletes a copy that a new region needs.
func (s *Splits) Event(e *sessionpb.Event) error {
	storeID := e.GetStoreId()
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RunStarted:
		for _, state := range b.RunStarted.GetStores() {
			s.setStore(state)
		}
	case *sessionpb.Event_StoreStarted:
		s.setStore(b.StoreStarted.GetStore())
	case *sessionpb.Event_WriteStarted:
		for _, w := range b.WriteStarted.GetPeers() {
			s.replicas[replicaID{storeID, w.GetRegionId()}].add(w.GetEntries(), w.GetLastIndex())
		}
	case *sessionpb.Event_PeerCreated:
		s.peerCreated(storeID, b.PeerCreated)
	case *sessionpb.Event_Applied:
		s.applied(storeID, b.Applied)
	case *sessionpb.Event_RegionChanged:
		r := b.RegionChanged.GetRegion()
		s.changes[r.GetId()] = max(s.changes[r.GetId()], changesOf(r))
		if b.RegionChanged.GetReason() == sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE {
			delete(s.young, r.GetId())
		}
	case *sessionpb.Event_SnapshotRestored:
		peer := b.SnapshotRestored.GetPeer()
		err := s.discardLog(replicaID{storeID, peer.GetRegion().GetId()})
		s.setPeer(storeID, peer)
		return err
	case *sessionpb.Event_PeerDestroyed:
		return s.discardLog(replicaID{storeID, b.PeerDestroyed.GetRegionId()})
	}
	return nil
}

func (s *Splits) setStore(state *sessionpb.StoreState) {
	maps.DeleteFunc(s.replicas, func(id replicaID, _ *replicaLog) bool { return id.storeID == state.GetId() })
	for _, peer := range state.GetPeers() {
		s.setPeer(state.GetId(), peer)
	}
}

func (s *Splits) setPeer(storeID uint64, peer *sessionpb.PeerState) {
	if !peer.GetUninitialized() {
		log := &replicaLog{applied: peer.GetApplied(), terms: map[uint64]uint64{}}
		log.add(peer.GetEntries(), peer.GetLastIndex())
		s.replicas[replicaID{storeID, peer.GetRegion().GetId()}] = log
	}
}

func (l *replicaLog) add(entries []*sessionpb.LogEntry, lastIndex uint64) {
	if l == nil {
		return
	}
	maps.DeleteFunc(l.terms, func(index, _ uint64) bool { return index > lastIndex })
	for _, e := range entries {
		if e.GetIndex() > l.applied {
			l.terms[e.GetIndex()] = e.GetTerm()
		}
	}
}

func (l *replicaLog) has(made *split) bool { return l != nil && l.terms[made.index] == made.term }

func (s *Splits) peerCreated(storeID uint64, created *sessionpb.PeerCreated) {
	s.setPeer(storeID, created.GetPeer())
	if right := created.GetPeer().GetRegion(); created.GetParentRegionId() != 0 && !s.seen[right.GetId()] {
		s.seen[right.GetId()] = true
		s.latest = &split{parentID: created.GetParentRegionId(), changes: changesOf(right), right: right}
	}
}

// applied follows the other events of its entry.
func (s *Splits) applied(storeID uint64, a *sessionpb.Applied) {
	if made := s.latest; made != nil {
		made.index, made.term = a.GetIndex(), a.GetTerm()
		s.young[made.right.GetId()] = made
		s.latest = nil
	}
	if log := s.replicas[replicaID{storeID, a.GetRegionId()}]; log != nil {
		log.applied = a.GetIndex()
		delete(log.terms, a.GetIndex())
	}
}

func (s *Splits) discardLog(id replicaID) error {
	log := s.replicas[id]
	delete(s.replicas, id)
	for _, rightID := range slices.Sorted(maps.Keys(s.young)) {
		made := s.young[rightID]
		isMember := region.PeerOn(made.right, id.storeID) != nil
		if made.parentID == id.regionID && isMember && log.has(made) && s.changes[id.regionID]-made.changes < changesMax {
			return fmt.Errorf("S%d deletes the committed split that creates region %d, and its copy of those keys", id.storeID, rightID)
		}
	}
	return nil
}
