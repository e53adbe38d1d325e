package health

import (
	"slices"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
)

// "S1 does not hear S2" is an observation. This file has what may be concluded from observations,
// for the history, the page, the commands and the log of a store.

// LinkTimeout is how long a connection to a silent store may still seem to work. Only one that lasts
// longer shows that the store runs.
const LinkTimeout = 6 * time.Second

// Evidence is what has been observed of a store since somebody began to miss it. Older signs of life
// do not count.
type Evidence struct {
	// Answered: it has answered the observer, or has written to its journal.
	Answered bool
	// Reached: another store still has a working connection to it.
	Reached bool
	// Refused: its address has refused the observer's connection, or belongs to another store.
	Refused bool
}

// Presence is what is concluded about a store that somebody misses.
type Presence uint8

const (
	// Silent means only that it does not answer. It may be down, suspended or cut off.
	Silent Presence = iota
	// Runs means that its process works, so the fault is in a link, or inside the store.
	Runs
	// Down means that it has no process.
	Down
)

// Presence draws the conclusion. A sign of life outweighs a refusal, which may be a firewall's.
func (e Evidence) Presence() Presence {
	switch {
	case e.Answered || e.Reached:
		return Runs
	case e.Refused:
		return Down
	}
	return Silent
}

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
