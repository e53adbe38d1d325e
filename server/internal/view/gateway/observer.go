package gateway

import (
	"slices"

	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/journal"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// observer makes the records for stores that keep no journal, from the events of the watch. Those may be sampled, so it also compares the states
// that the stores report with what it has recorded. The caller of its methods holds the watch's mutex.
type observer struct {
	w      *watch
	stores map[uint64]*observedStore
	// ballots are those in flight.
	ballots map[uint64]*sessionpb.Message
	// micros is the session time of what is being recorded.
	micros int64
}

type observedStore struct {
	journal.Recorder
	// peers has what was last recorded of each, by region.
	peers  map[uint64]observedPeer
	isLost bool
}

type observedPeer struct {
	role              sessionpb.Role
	term, leaderStore uint64
}

// updateStores begins or ends the observation of stores, as it turns out whether they keep journals.
func (o *observer) updateStores() {
	m := o.w.g.memory
	if m == nil {
		return
	}
	without := m.WithoutJournal()
	for id := range o.w.connections {
		switch isNeeded := !m.hasJournals || slices.Contains(without, id); {
		case isNeeded && o.stores[id] == nil:
			o.stores[id] = o.newStore(id)
			o.micros = o.w.merger.lastMicros
			o.compareStore(o.w.merger.state.Store(id))
		case !isNeeded && o.stores[id] != nil:
			o.recordReach(id, true)
			delete(o.stores, id)
		}
	}
}

func (o *observer) newStore(storeID uint64) *observedStore {
	s := &observedStore{peers: map[uint64]observedPeer{}}
	s.Region = func(regionID uint64) *metapb.Region {
		return event.Peer(o.w.merger.state.Store(storeID), regionID).GetRegion()
	}
	s.Add = func(r *journalpb.Record) {
		if role := r.GetRole(); role != nil {
			s.peers[r.GetRegionId()] = observedPeer{role.GetRole(), r.GetTerm(), role.GetLeaderStore()}
		}
		o.w.g.memory.Observe(storeID, r, o.w.g.wallMicros(o.micros))
	}
	return s
}

// observe takes an event that the watch's state already has.
func (o *observer) observe(e *sessionpb.Event) {
	if len(o.stores) == 0 {
		return
	}
	o.micros = e.GetTimeMicros()
	s := o.stores[e.GetStoreId()]
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		if m := b.MessageSent.GetMessage(); journal.IsBallot(m.GetType()) {
			o.ballots[m.GetId()] = m
			if s != nil {
				s.Sent(m, false)
			}
		}
	case *sessionpb.Event_MessageDelivered:
		if m := o.ballots[b.MessageDelivered.GetId()]; m != nil && s != nil {
			s.Received(m, journal.ObservedIncarnation, 0, 0)
		}
		delete(o.ballots, b.MessageDelivered.GetId())
	case *sessionpb.Event_MessageLost:
		delete(o.ballots, b.MessageLost.GetId())
	case *sessionpb.Event_StoreStateReported:
		o.compareStore(b.StoreStateReported.GetStore())
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		o.recordReach(e.GetStoreId(), false)
	case *sessionpb.Event_StoreStarted:
		o.compareStore(o.w.merger.state.Store(e.GetStoreId()))
	default:
		if s != nil {
			s.Event(e)
		}
	}
}

// compareStore records how a store's state differs from what was recorded of it.
func (o *observer) compareStore(state *sessionpb.StoreState) {
	s := o.stores[state.GetId()]
	// A store that has never answered cannot have stopped answering.
	if s == nil || !state.GetUp() && len(s.peers) == 0 {
		return
	}
	o.recordReach(state.GetId(), state.GetUp())
	for _, p := range state.GetPeers() {
		if state.GetUp() && !p.GetUninitialized() {
			s.compare(p.GetRegion(), observedPeer{p.GetRole(), p.GetTerm(), region.Peer(p.GetRegion(), p.GetLeader()).GetStoreId()})
		}
	}
}

// compareReplicas does the same for the regions whose events are not selected.
func (o *observer) compareReplicas(storeID uint64, changes *rpcpb.ReplicaChanges) {
	s, selection := o.stores[storeID], o.w.selection
	if s == nil || selection == nil {
		return
	}
	o.micros = o.w.merger.lastMicros
	for _, report := range changes.GetReports() {
		if slices.Contains(selection.GetRegionIds(), report.GetRegion().GetId()) {
			continue
		}
		now := observedPeer{term: report.GetTerm(), leaderStore: report.GetLeaderStore()}
		if now.leaderStore == storeID {
			now.role = sessionpb.Role_ROLE_LEADER
		} else if now.leaderStore != 0 {
			now.role = sessionpb.Role_ROLE_FOLLOWER
		}
		s.compare(report.GetRegion(), now)
	}
}

func (s *observedStore) compare(of *metapb.Region, now observedPeer) {
	if before := s.peers[of.GetId()]; before != now {
		s.Found(of, now.role, now.term, before.term, now.leaderStore)
	}
}

// recordReach records that a store has stopped answering, or answers again.
func (o *observer) recordReach(storeID uint64, answers bool) {
	s := o.stores[storeID]
	if s == nil || s.isLost != answers {
		return
	}
	s.isLost = !answers
	at := o.w.g.wallMicros(o.micros)
	r := &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_BACK, OtherStore: storeID}
	if s.isLost {
		r.Kind, r.SinceMicros = journalpb.RecordKind_RECORD_KIND_LINK_LOST, min(at, o.w.connections[storeID].silentSince)
	}
	o.w.g.memory.Observe(0, r, at)
}
