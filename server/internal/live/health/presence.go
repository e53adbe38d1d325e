package health

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/live/evidence"
)

// IsDown reports whether a store is known to have no process. One that is only silent may be down,
// suspended or cut off.
func (s Store) IsDown() bool { return s.presence() == evidence.Down }

func (s Store) runs() bool { return s.presence() == evidence.Runs }

func (s Store) isOnlySilent() bool { return s.presence() == evidence.Silent }

func (s Store) presence() evidence.Presence {
	hasOtherCause := s.TimedOut || s.Unreachable || s.Paused || s.Facts.GetCertificateExpired()
	return evidence.Evidence{Answered: s.Answers, Reached: s.Reached, Refused: !hasOtherCause}.Presence()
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
