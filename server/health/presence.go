package health

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/evidence"
)

// Evidence is what has been observed of a store since somebody began to miss it.
type Evidence = evidence.Evidence

// Presence is what follows from Evidence.
type Presence = evidence.Presence

const (
	// Silent means only that a store does not answer. It may be down, suspended or cut off.
	Silent = evidence.Silent
	// Runs means that its process works, and Down that it has none.
	Runs, Down = evidence.Runs, evidence.Down
	// LinkTimeout is how long a connection to a silent store may still seem to work.
	LinkTimeout = evidence.LinkTimeout
)

// Presence returns whether a store runs.
func (s Store) Presence() Presence {
	hasOtherCause := s.TimedOut || s.Unreachable || s.Paused || s.Facts.GetCertificateExpired()
	return Evidence{Answered: s.Answers, Reached: s.Reached, Refused: !hasOtherCause}.Presence()
}

// IsReached reports whether one of the stores that answer says that it is connected to a store,
// in either direction.
func IsReached(storeID uint64, stores []Store) bool {
	return slices.ContainsFunc(stores, func(s Store) bool {
		sends := slices.Contains(s.Facts.GetReachedStores(), storeID)
		receives := slices.Contains(s.Facts.GetHeardStores(), storeID)
		return s.Answers && (sends || receives)
	})
}

// isRepair reports whether a member is about to become a voter without anybody's help. A learner
// proves nothing: it may be meant to stay one, or be left from a command that was interrupted.
func (r *Region) isRepair(member *metapb.Peer) bool {
	isIncoming := member.GetRole() == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
	return isIncoming && !r.isDown(member.GetStoreId())
}
