package oracle

import (
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Quorums checks that a membership change without force leaves a region with a working quorum. It
// does not ask what the leader knew. It reports a change only if no store at all had heard from
// half of the new voters for an election timeout before it. It needs the events of a simulation.
type Quorums struct {
	silenceMicros int64
	// senders has the store of each message in flight, and heardAt when its last one has arrived.
	senders map[uint64]uint64
	heardAt map[uint64]int64
	// hasOwnTime is set for a store whose clock has been changed.
	hasOwnTime map[uint64]bool
	// requestedAt has the changes without a response, by operation.
	requestedAt map[uint64]int64
	// before has the region as each change has found it.
	before map[entryID]*metapb.Region
}

type entryID struct{ regionID, index uint64 }

// NewQuorums returns the check for a run.
func NewQuorums(cfg *sessionpb.Config) *Quorums {
	raft := cfg.GetRaft()
	// With very rare heartbeats, missing a single one is no silence yet.
	ticks := max(raft.GetElectionTicksMin(), 2*raft.GetHeartbeatTicks())
	q := &Quorums{
		silenceMicros: int64(ticks) * raft.GetBaseTickMicros(),
		senders:       map[uint64]uint64{},
		heardAt:       map[uint64]int64{},
		hasOwnTime:    map[uint64]bool{},
		requestedAt:   map[uint64]int64{},
		before:        map[entryID]*metapb.Region{},
	}
	for _, clock := range cfg.GetClocks() {
		q.hasOwnTime[clock.GetStoreId()] = true
	}
	return q
}

// Event returns an error if an event is the success of a change that should have been refused.
func (q *Quorums) Event(e *sessionpb.Event) error {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		q.senders[b.MessageSent.GetMessage().GetId()] = e.GetStoreId()
	case *sessionpb.Event_MessageDelivered:
		q.heardAt[q.senders[b.MessageDelivered.GetId()]] = e.GetTimeMicros()
		delete(q.senders, b.MessageDelivered.GetId())
	case *sessionpb.Event_MessageLost:
		delete(q.senders, b.MessageLost.GetId())
	case *sessionpb.Event_ClockSet:
		q.hasOwnTime[e.GetStoreId()] = true
	case *sessionpb.Event_RegionChanged:
		before := b.RegionChanged.GetRegionBefore()
		q.before[entryID{before.GetId(), b.RegionChanged.GetIndex()}] = before
	case *sessionpb.Event_OperationStarted:
		op := b.OperationStarted.GetOperation()
		if change := op.GetRequest().GetAdmin().GetChangePeers(); change != nil && !change.GetForce() {
			q.requestedAt[op.GetId()] = e.GetTimeMicros()
		}
	case *sessionpb.Event_OperationEnded:
		return q.checkResponse(e.GetStoreId(), b.OperationEnded)
	}
	return nil
}

func (q *Quorums) checkResponse(leader uint64, ended *sessionpb.OperationEnded) error {
	requestedAt, isGuarded := q.requestedAt[ended.GetId()]
	delete(q.requestedAt, ended.GetId())
	after := ended.GetResponse().GetAdmin().GetChangePeers().GetRegion()
	if !isGuarded || after == nil || q.hasOwnTime[leader] {
		return nil
	}
	voters := votingStores(after)
	earlier := votingStores(q.before[entryID{after.GetId(), ended.GetResponse().GetHeader().GetIndex()}])
	// A sole voter may add stores that have never had a reason to send anything.
	if len(earlier) == 1 || slices.Equal(earlier, voters) {
		return nil
	}
	silent := 0
	for _, id := range voters {
		if id != leader && q.heardAt[id] < requestedAt-q.silenceMicros {
			silent++
		}
	}
	if 2*silent < len(voters) {
		return nil
	}
	return fmt.Errorf("S%d has changed the members of region %d, although %d of the %d new voters had long been silent",
		leader, after.GetId(), silent, len(voters))
}

// votingStores returns those that vote once a joint configuration is left.
func votingStores(r *metapb.Region) (ids []uint64) {
	for _, p := range r.GetPeers() {
		if p.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER || p.GetRole() == metapb.PeerRole_PEER_ROLE_INCOMING_VOTER {
			ids = append(ids, p.GetStoreId())
		}
	}
	return ids
}
