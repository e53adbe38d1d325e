package swarm

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
	"raftplay/internal/swarm/oracle"
)

// Oracles is an observer with the checks of the swarm that are no events of a run, and so leave its
// hash alone. docs/bugs.md lists them.
type Oracles struct {
	// World must be set before the first step.
	World *sim.World
	// Failures has the first one of each check.
	Failures []Failure

	onEvents []eventOracle
	messages *oracle.Messages
	leases   oracle.Leases
	// isExcused is set once an action has violated an assumption, and breaksLeases once a timer was fired or shortened by hand.
	isExcused, breaksLeases bool
	// hasBadDisk is set for the stores that are meant to stop.
	hasBadDisk map[uint64]bool
}

// eventOracle is a check that only needs each event.
type eventOracle struct {
	name  string
	event func(*sessionpb.Event) error
}

// NewOracles returns the checks for a run.
func NewOracles(cfg *sessionpb.Config) *Oracles {
	o := &Oracles{messages: oracle.NewMessages(), hasBadDisk: map[uint64]bool{}}
	ranges := oracle.NewRanges()
	ranges.KeyBytesMax = int(cfg.GetRaft().GetLimits().GetKeyBytes())
	ranges.ScanBytesMax = int(cfg.GetRaft().GetLimits().GetReadBytes())
	running := func(id uint64) *store.Store { return o.World.Store(id) }
	o.onEvents = []eventOracle{
		{checkRanges, ranges.Event},
		{checkLease, oracle.NewPromises(cfg, running).Event},
		{checkQuorum, oracle.NewQuorums(cfg).Event},
		{checkSplit, oracle.NewSplits().Event},
		{checkMessage, o.messages.Event},
		{checkTransfer, oracle.NewTransfers().Event},
	}
	return o
}

// Sending implements sim.MessageObserver.
func (o *Oracles) Sending(m *store.Message) {
	if err := o.messages.Sending(m); err != nil {
		o.record(&sessionpb.Event{Seq: o.World.Seq() + 1, TimeMicros: o.World.Now()}, checkMessage, err)
	}
}

// Event implements sim.Observer.
func (o *Oracles) Event(e *sessionpb.Event) {
	for _, check := range o.onEvents {
		o.record(e, check.name, check.event(e))
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_AssumptionViolated:
		// Planted bugs are announced before there is a world, and are meant to be found.
		o.isExcused = o.World != nil
	case *sessionpb.Event_TimedOut:
		o.breaksLeases = e.GetTimeMicros() > 0
	case *sessionpb.Event_ElectionTimeoutSet:
		if b.ElectionTimeoutSet.GetTimer().GetTimeoutTicks() < o.World.Config().GetRaft().GetElectionTicksMin() {
			o.breaksLeases = true
		}
	case *sessionpb.Event_MessageSent, *sessionpb.Event_MessageRescheduled:
		if o.World.IsFlooded() {
			o.record(e, checkFlood, errors.New("thousands of messages are in flight"))
		}
	case *sessionpb.Event_Committed:
		o.committed(e)
	case *sessionpb.Event_MessageDelivered, *sessionpb.Event_OperationEnded:
		// Late responses may give a lease to a leader that has been replaced.
		o.checkLeases(e, e.GetStoreId())
	case *sessionpb.Event_MessageLost:
		if b.MessageLost.GetReason() == sessionpb.LossReason_LOSS_REASON_UNSENT {
			o.record(e, checkSize, fmt.Errorf("no link to S%d carries a message: %s", e.GetStoreId(), b.MessageLost.GetDetail()))
		}
	case *sessionpb.Event_FaultScheduled:
		o.hasBadDisk[e.GetStoreId()] = b.FaultScheduled.GetDiskFault() != sessionpb.DiskFault_DISK_FAULT_UNSPECIFIED
	case *sessionpb.Event_StoreStopped:
		if !o.hasBadDisk[e.GetStoreId()] {
			o.record(e, checkStop, fmt.Errorf("S%d stops without a fault: %s", e.GetStoreId(), b.StoreStopped.GetReason()))
		}
	}
}

// IsFlooded reports whether the run has failed in a way that would make the check of its recovery endless.
func (o *Oracles) IsFlooded() bool { return o.hasFailed(checkFlood) }

func (o *Oracles) hasFailed(check string) bool {
	return slices.ContainsFunc(o.Failures, func(f Failure) bool { return f.Check == check })
}

func (o *Oracles) committed(e *sessionpb.Event) {
	s, regionID := o.World.Store(e.GetStoreId()), e.GetCommitted().GetRegionId()
	if s == nil {
		return
	}
	role, term, _ := s.Role(regionID)
	if role == raft.StateLeader && o.leases.Committed(e.GetStoreId(), regionID, term) {
		for id := range uint64(o.World.Stores()) {
			o.checkLeases(e, id+1)
		}
	}
}

func (o *Oracles) checkLeases(e *sessionpb.Event, storeID uint64) {
	if s := o.World.Store(storeID); s != nil {
		o.record(e, checkLease, o.leases.Check(storeID, s))
	}
}

func (o *Oracles) record(e *sessionpb.Event, check string, err error) {
	if err == nil || o.isExcused || o.breaksLeases && check == checkLease {
		return
	}
	if o.hasFailed(check) {
		return
	}
	o.Failures = append(o.Failures, Failure{Check: check, Message: err.Error(), Seq: e.GetSeq(), Micros: e.GetTimeMicros()})
}
