package store

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

func (s *Store) add(p *peer) {
	id := p.region.GetId()
	s.peers[id] = p
	at, _ := slices.BinarySearch(s.regionIDs, id)
	s.regionIDs = slices.Insert(s.regionIDs, at, id)
	if p.initialized() {
		s.peersByStartKey.Set(string(p.region.GetStartKey()), p)
	}
	s.hibernation.markAwake(p)
}

// remove takes a peer out of the store. The caller is responsible for the peer's state in the engine.
func (s *Store) remove(p *peer) {
	id := p.region.GetId()
	p.life.moveTo(peerDestroyed)
	delete(s.peers, id)
	at, _ := slices.BinarySearch(s.regionIDs, id)
	s.regionIDs = slices.Concat(s.regionIDs[:at], s.regionIDs[at+1:]) // a copy: callers may be iterating
	s.removeFromIndex(p)
	s.hibernation.remove(p)
	s.cancelSnapshots(p, "the sender was removed from the store", anySnapshot)
	p.forgetIncomingSnapshot()
}

func (s *Store) removeFromIndex(p *peer) {
	if at, found := s.peersByStartKey.Get(string(p.region.GetStartKey())); found && at == p {
		s.peersByStartKey.Delete(string(p.region.GetStartKey()))
	}
}

// overlapping returns a peer of another region whose range overlaps the given region's, or nil.
func (s *Store) overlapping(r *metapb.Region) *peer {
	var found *peer
	check := func(_ string, p *peer) bool {
		if region.Overlap(p.region, r) && p.region.GetId() != r.GetId() {
			found = p
		}
		return found == nil && region.Overlap(p.region, r)
	}
	// Candidates are the last region that starts at or before r, and those that start within r.
	s.peersByStartKey.Descend(string(r.GetStartKey()), check)
	if found == nil {
		s.peersByStartKey.Ascend(string(r.GetStartKey()), check)
	}
	return found
}

// peerForKey returns the initialized peer whose region contains a key, or nil.
func (s *Store) peerForKey(key []byte) *peer {
	var found *peer
	s.peersByStartKey.Descend(string(key), func(_ string, p *peer) bool {
		if region.Contains(p.region, key) {
			found = p
		}
		return false
	})
	return found
}

// coversAllKeys reports whether this store has a region for every key.
func (s *Store) coversAllKeys() bool {
	p := s.peerForKey(nil)
	for p != nil && len(p.region.GetEndKey()) > 0 {
		p = s.peerForKey(p.region.GetEndKey())
	}
	return p != nil
}

// RegionForKey returns the region that contains a key, or nil if this store has no peer of it. Read only.
func (s *Store) RegionForKey(key []byte) *metapb.Region {
	if p := s.peerForKey(key); p != nil {
		return p.region
	}
	return nil
}
