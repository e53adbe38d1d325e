package oracle

import (
	"fmt"
	"maps"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// Promises checks what a lease rests on: a follower that has confirmed a round of reads is not ready
// to vote for a while, whether or not somebody campaigns. It needs the events of a simulation.
type Promises struct {
	running func(storeID uint64) *store.Store
	micros  int64
	// rounds has the heartbeats in flight that confirm reads.
	rounds map[uint64]*sessionpb.Message
	made   map[replicaID]promise
}

type promise struct {
	heartbeat   *sessionpb.Message
	untilMicros int64
}

// NewPromises returns the check for a run. running returns a store as it is after an event, or nil.
func NewPromises(cfg *sessionpb.Config, running func(storeID uint64) *store.Store) *Promises {
	p := &Promises{running: running, rounds: map[uint64]*sessionpb.Message{}, made: map[replicaID]promise{}}
	if raft := cfg.GetRaft(); raft.GetLeaseReads() && raft.GetCheckQuorum() {
		// This is well within any promise. Whether its end is exact is a matter for Leases.
		const microsMax = 10_000_000
		p.micros = min(int64(raft.GetElectionTicksMin()-1)*raft.GetBaseTickMicros()*9/10, microsMax)
	}
	return p
}

// Event returns an error if a store has forgotten a promise.
func (p *Promises) Event(e *sessionpb.Event) error {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		m := b.MessageSent.GetMessage()
		if m.GetReadContext() && m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT {
			p.rounds[m.GetId()] = m
		}
	case *sessionpb.Event_MessageLost:
		delete(p.rounds, b.MessageLost.GetId())
	case *sessionpb.Event_MessageDelivered:
		if m := p.rounds[b.MessageDelivered.GetId()]; m != nil {
			p.heartbeatArrived(m, e.GetTimeMicros())
		}
	case *sessionpb.Event_RoleChanged:
		return p.check(e, b.RoleChanged.GetRegionId())
	case *sessionpb.Event_PeerCreated:
		return p.check(e, b.PeerCreated.GetPeer().GetRegion().GetId())
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		// Its response may not have left.
		maps.DeleteFunc(p.made, func(id replicaID, _ promise) bool { return id.storeID == e.GetStoreId() })
	}
	return nil
}

func (p *Promises) heartbeatArrived(m *sessionpb.Message, micros int64) {
	delete(p.rounds, m.GetId())
	if p.status(m.GetToStore(), m.GetRegionId()).Term == m.GetTerm() {
		p.made[replicaID{m.GetToStore(), m.GetRegionId()}] = promise{m, micros + p.micros}
	}
}

func (p *Promises) status(storeID, regionID uint64) (status store.PeerStatus) {
	if s := p.running(storeID); s != nil {
		status, _ = s.PeerStatus(regionID)
	}
	return status
}

func (p *Promises) check(e *sessionpb.Event, regionID uint64) error {
	follower := e.GetStoreId()
	made := p.made[replicaID{follower, regionID}]
	if e.GetTimeMicros() >= made.untilMicros || p.status(follower, regionID).PeerID != made.heartbeat.GetToPeer() {
		return nil
	}
	// A leader that has given up its lease, as for a transfer, needs no promises.
	leader := made.heartbeat.GetFromStore()
	isNeeded := p.status(leader, regionID).Term == made.heartbeat.GetTerm() && p.running(leader).HoldsLease(regionID)
	if !isNeeded || p.running(follower).WithholdsVote(regionID) {
		return nil
	}
	return fmt.Errorf("S%d is ready to vote in region %d, although it has just confirmed the lease of S%d", follower, regionID, leader)
}
