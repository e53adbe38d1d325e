package oracle

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
)

// Rest checks that a cluster finishes its work by itself. It sends no command, because a command
// wakes a region and makes it apply an entry, which repairs much by accident.
type Rest struct {
	logEnds map[uint64]uint64 // of each region's leader at the last look
}

// replica is a peer that has its region's data.
type replica struct {
	store.PeerStatus
	region *metapb.Region
}

// Unfinished returns a clause for everything that the running stores, by id, have yet to do. A log
// that has grown since the last call counts, so the caller looks once in each election timeout.
func (r *Rest) Unfinished(stores map[uint64]*store.Store) (left []string) {
	leaders := foremostReplicas(stores)
	left = uncoveredKeys(leaders)
	logEnds := map[uint64]uint64{}
	for _, leader := range leaders {
		id := leader.region.GetId()
		logEnds[id] = leader.LastIndex
		switch {
		case leader.Role != raft.StateLeader:
			left = append(left, fmt.Sprintf("region %d has no leader", id))
		case leader.LastIndex != r.logEnds[id]:
			left = append(left, fmt.Sprintf("the log of region %d keeps growing", id))
		case leader.AutoLeave:
			left = append(left, fmt.Sprintf("region %d stays in a joint configuration", id))
		default:
			left = append(left, laggingMembers(stores, leader)...)
			left = append(left, formerLeaders(stores, leader)...)
		}
	}
	r.logEnds = logEnds
	for _, id := range slices.Sorted(maps.Keys(stores)) {
		stats := stores[id].Stats()
		if stats.GetSnapshotsSending() > 0 {
			left = append(left, fmt.Sprintf("S%d is still sending a snapshot", id))
		}
		if stats.GetSnapshotsReceiving() > 0 {
			left = append(left, fmt.Sprintf("S%d is still receiving a snapshot", id))
		}
	}
	return left
}

// foremostReplicas returns the replica of each region that has applied most, in the order of the
// keys. Among equals, it is a leader.
func foremostReplicas(stores map[uint64]*store.Store) []replica {
	foremost := map[uint64]replica{}
	for _, storeID := range slices.Sorted(maps.Keys(stores)) {
		s := stores[storeID]
		for _, id := range s.RegionIDs() {
			status, _ := s.PeerStatus(id)
			other, hasOther := foremost[id]
			winsTie := status.Applied == other.Applied && status.Role == raft.StateLeader
			if !status.Uninitialized && (!hasOther || status.Applied > other.Applied || winsTie) {
				foremost[id] = replica{status, s.Region(id)}
			}
		}
	}
	return slices.SortedFunc(maps.Values(foremost), func(a, b replica) int {
		return bytes.Compare(a.region.GetStartKey(), b.region.GetStartKey())
	})
}

func uncoveredKeys(replicas []replica) []string {
	var next []byte
	for i, r := range replicas {
		if !bytes.Equal(r.region.GetStartKey(), next) {
			break
		}
		next = r.region.GetEndKey()
		if len(next) == 0 && i == len(replicas)-1 {
			return nil
		}
	}
	return []string{fmt.Sprintf("the regions do not cover the keys from %q on exactly once", next)}
}

func laggingMembers(stores map[uint64]*store.Store, leader replica) (lagging []string) {
	regionID := leader.region.GetId()
	for _, member := range leader.region.GetPeers() {
		storeID := member.GetStoreId()
		var own store.PeerStatus
		if s := stores[storeID]; s != nil {
			own, _ = s.PeerStatus(regionID)
		}
		switch {
		case own.PeerID != member.GetId() || own.Uninitialized:
			lagging = append(lagging, fmt.Sprintf("S%d runs no replica of region %d", storeID, regionID))
		case own.Applied != leader.LastIndex:
			lagging = append(lagging, fmt.Sprintf("S%d stays at entry %d of %d in region %d",
				storeID, own.Applied, leader.LastIndex, regionID))
		}
	}
	return lagging
}

// formerLeaders are those that have missed their removal, and would take commands forever. It leaves
// out one that hibernates, or knows none of today's members.
func formerLeaders(stores map[uint64]*store.Store, leader replica) (former []string) {
	regionID := leader.region.GetId()
	isMember := func(p *metapb.Peer) bool { return region.PeerOn(leader.region, p.GetStoreId()) != nil }
	for _, id := range slices.Sorted(maps.Keys(stores)) {
		s := stores[id]
		role, term, _ := s.Role(regionID)
		canAsk := slices.ContainsFunc(s.Region(regionID).GetPeers(), isMember)
		if role == raft.StateLeader && term < leader.Term && canAsk && s.Stats().GetHibernating() == 0 {
			former = append(former, fmt.Sprintf("S%d still takes itself for the leader of region %d", id, regionID))
		}
	}
	return former
}
