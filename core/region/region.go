// Package region implements the rules for regions: which keys a region contains, which of two descriptions of a region is newer,
// and which stores form a quorum. core/check has its own copy of these rules, so that it can contradict the store.
package region

import (
	"bytes"
	"cmp"

	metapb "raftplay/core/pb/metapb/v1"
)

// Contains reports whether a key lies in a region's range, [start key, end key). An empty end key means no upper bound.
func Contains(r *metapb.Region, key []byte) bool {
	return bytes.Compare(key, r.GetStartKey()) >= 0 && beforeEnd(key, r)
}

// Overlap reports whether two regions have keys in common.
func Overlap(a, b *metapb.Region) bool {
	return beforeEnd(a.GetStartKey(), b) && beforeEnd(b.GetStartKey(), a)
}

func beforeEnd(key []byte, r *metapb.Region) bool {
	return len(r.GetEndKey()) == 0 || bytes.Compare(key, r.GetEndKey()) < 0
}

// CompareEpochs returns a negative number if a's epoch is older than b's, a positive one if it is newer, and 0 if they are
// equal. The version, which a split raises, counts before conf_ver. A nil region is the oldest.
func CompareEpochs(a, b *metapb.Region) int {
	return cmp.Or(
		cmp.Compare(a.GetRegionEpoch().GetVersion(), b.GetRegionEpoch().GetVersion()),
		cmp.Compare(a.GetRegionEpoch().GetConfVer(), b.GetRegionEpoch().GetConfVer()))
}

// Peer returns the region's peer with that id, or nil.
func Peer(r *metapb.Region, peerID uint64) *metapb.Peer {
	for _, p := range r.GetPeers() {
		if p.GetId() == peerID {
			return p
		}
	}
	return nil
}

// PeerOn returns the region's peer on a store, or nil.
func PeerOn(r *metapb.Region, storeID uint64) *metapb.Peer {
	for _, p := range r.GetPeers() {
		if p.GetStoreId() == storeID {
			return p
		}
	}
	return nil
}

// VotersForFailover is the smallest number of voters with which a region survives the failure of one.
const VotersForFailover = 3

// Voters returns the stores of the voters of each configuration that must agree: one configuration, or in a joint
// configuration the incoming and the outgoing one (Raft dissertation, 4.3).
func Voters(r *metapb.Region) [][]uint64 {
	var incoming, outgoing []uint64
	for _, p := range r.GetPeers() {
		switch p.GetRole() {
		case metapb.PeerRole_PEER_ROLE_VOTER:
			incoming, outgoing = append(incoming, p.GetStoreId()), append(outgoing, p.GetStoreId())
		case metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
			incoming = append(incoming, p.GetStoreId())
		case metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER, metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
			outgoing = append(outgoing, p.GetStoreId())
		}
	}
	if r.GetJoint() {
		return [][]uint64{incoming, outgoing}
	}
	return [][]uint64{incoming}
}

// HasQuorum reports whether the stores for which available holds include a majority of each configuration of a region.
func HasQuorum(r *metapb.Region, available func(storeID uint64) bool) bool {
	for _, voters := range Voters(r) {
		n := 0
		for _, id := range voters {
			if available(id) {
				n++
			}
		}
		if n <= len(voters)/2 {
			return false
		}
	}
	return true
}
