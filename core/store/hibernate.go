package store

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// The timers of an idle region stop on all its stores. Instead of the region's heartbeats, stores send one heartbeat for
// all hibernating regions (TiKV's hibernate regions, CockroachDB's quiescence and store liveness). A message or a command
// wakes a region up, and so does the silence or restart of a store with one of its members, which may have been the leader.
// Hibernation only stops timers, and no vote, commit or read depends on them. A region with a member on a store that is down stays
// awake. TiKV's followers keep ticking slowly instead, and are woken through its placement driver. Making ticks cheaper
// would not help: nearly all of their cost is the heartbeats.

// hibernation tracks which peers hibernate, and the liveness of the stores that they depend on.
type hibernation struct {
	// awake has the peers to tick, in a deterministic order. It may contain hibernating and destroyed peers until
	// awakePeers prunes it.
	awake      []*peer
	awakeDirty bool // awake needs pruning
	ticks      int
	// stores are sorted by id.
	stores []storeLiveness
}

// idleness is a peer's part in hibernation. A peer that neither hibernates nor is destroyed is in the list of those awake.
type idleness struct {
	ticks       int  // since the last command, or message other than a plain heartbeat and its response
	hibernating bool // gets no ticks, and is counted in the storeLiveness of each other member
	inAwakeList bool
}

type storeLiveness struct {
	id                uint64
	hibernating       int // hibernating regions with a member there
	lastHeartbeatTick int
	lastHeartbeatAt   int64 // on Config.Now; unlike the tick, only a real heartbeat sets it
	incarnation       uint64
}

// markAwake adds a peer to those that are ticked.
func (z *hibernation) markAwake(p *peer) {
	p.idle.hibernating, p.idle.ticks = false, 0
	if !p.idle.inAwakeList {
		p.idle.inAwakeList = true
		z.awake = append(z.awake, p)
	}
}

// awakePeers returns the peers to tick.
func (z *hibernation) awakePeers() []*peer {
	if z.awakeDirty {
		z.awakeDirty = false
		z.awake = slices.DeleteFunc(z.awake, func(p *peer) bool {
			p.idle.inAwakeList = !p.idle.hibernating && !p.destroyed()
			return !p.idle.inAwakeList
		})
	}
	return z.awake
}

// remove forgets a destroyed peer.
func (z *hibernation) remove(p *peer) {
	if p.idle.hibernating {
		z.addHibernating(p, -1)
		p.idle.hibernating = false
	}
	z.awakeDirty = true
}

func (z *hibernation) find(storeID uint64) (i int, found bool) {
	return slices.BinarySearchFunc(z.stores, storeID, func(s storeLiveness, id uint64) int { return cmp.Compare(s.id, id) })
}

// liveness returns the record of a store, which it creates if necessary.
func (z *hibernation) liveness(id uint64) *storeLiveness {
	i, found := z.find(id)
	if !found {
		z.stores = slices.Insert(z.stores, i, storeLiveness{id: id, lastHeartbeatTick: z.ticks})
	}
	return &z.stores[i]
}

func (z *hibernation) addHibernating(p *peer, by int) {
	for _, member := range p.region.GetPeers() {
		if member.GetId() != p.id {
			s := z.liveness(member.GetStoreId())
			if s.hibernating == 0 {
				s.lastHeartbeatTick = z.ticks
			}
			s.hibernating += by
		}
	}
}

// isStoreLive reports whether a store has sent a heartbeat within the last ticks.
func (z *hibernation) isStoreLive(storeID uint64, ticks int) bool {
	i, found := z.find(storeID)
	return found && z.ticks-z.stores[i].lastHeartbeatTick < ticks
}

func (p *peer) hibernate() {
	p.flushSoon()
	p.idle.hibernating = true
	p.s.hibernation.awakeDirty = true
	p.s.hibernation.addHibernating(p, 1)
}

// wake restarts the peer's timers where they stopped.
func (p *peer) wake() {
	p.idle.ticks = 0
	if !p.idle.hibernating {
		return
	}
	p.creditLiveStores()
	p.s.hibernation.addHibernating(p, -1)
	p.s.hibernation.markAwake(p)
}

// wakeFor wakes the peer for a raft message. A plain heartbeat or its response leaves an idle peer idle, and a late response
// leaves it hibernating.
func (p *peer) wakeFor(m *raftpb.Message) {
	t := m.GetType()
	plain := (t == raftpb.MsgHeartbeat || t == raftpb.MsgHeartbeatResp) && len(m.GetContext()) == 0
	if !plain || p.idle.hibernating && (t == raftpb.MsgHeartbeat || m.GetTerm() != p.term) {
		p.wake()
	}
}

// wakeForAskingMember follows a peer's question whether it was removed. A learner that has missed the last commit hears nothing more from
// a hibernating leader, and cannot wake it with a campaign.
func (p *peer) wakeForAskingMember(m Message) {
	if p.role == raft.StateLeader && p.member(m.FromPeer) != nil && !p.s.oldLearnerWakesNobody() {
		p.wake()
	}
}

// wakeRegionsOn wakes the regions that have a member on a store.
func (s *Store) wakeRegionsOn(storeID uint64) {
	for _, id := range s.regionIDs {
		if p := s.peers[id]; p.idle.hibernating && region.PeerOn(p.region, storeID) != nil {
			p.wake()
		}
	}
}

// tickHibernated sends heartbeats for the hibernating regions, and wakes those that depend on a store that has gone silent.
func (s *Store) tickHibernated() {
	if s.cfg.HibernateAfterTicks == 0 {
		return
	}
	z := &s.hibernation
	z.ticks++
	for i := range z.stores {
		at := z.stores[i]
		if at.hibernating == 0 {
			continue
		}
		if z.ticks-at.lastHeartbeatTick >= s.cfg.ElectionTicksMin {
			s.wakeRegionsOn(at.id)
			continue
		}
		if z.ticks%s.cfg.HeartbeatTicks == 0 {
			s.queueStoreMessage(Message{FromStore: s.cfg.StoreID, ToStore: at.id}, &raftserverpb.StoreHeartbeat{Incarnation: s.cfg.Incarnation})
		}
	}
}

// stepStoreHeartbeat records that another store is live, and wakes its regions if it has restarted.
func (s *Store) stepStoreHeartbeat(m Message, heartbeat *raftserverpb.StoreHeartbeat) error {
	switch {
	case m.ToStore != s.cfg.StoreID:
		return fmt.Errorf("the message is for S%d, but this is S%d", m.ToStore, s.cfg.StoreID)
	case m.FromStore == 0 || m.FromStore == s.cfg.StoreID || m.Raft != nil:
		return errors.New("a store heartbeat must come from another store and contain nothing else")
	}
	if _, known := s.hibernation.find(m.FromStore); !known && len(s.hibernation.stores) >= livenessStoresMax {
		return fmt.Errorf("S%d already knows %d stores, which is the limit", s.cfg.StoreID, livenessStoresMax)
	}
	at := s.hibernation.liveness(m.FromStore)
	at.lastHeartbeatTick = s.hibernation.ticks
	at.lastHeartbeatAt = s.cfg.Now()
	if known := at.incarnation; known != heartbeat.GetIncarnation() {
		at.incarnation = heartbeat.GetIncarnation()
		if known != 0 {
			s.wakeRegionsOn(m.FromStore)
		}
	}
	return nil
}

// livenessStoresMax bounds the stores whose liveness is tracked.
const livenessStoresMax = 4096

// tickIdleness lets the leader of an idle region hibernate, together with its followers. One that misses the message campaigns,
// which wakes the leader.
func (p *peer) tickIdleness() {
	p.idle.ticks++
	if limit := p.s.cfg.HibernateAfterTicks; limit == 0 || p.role != raft.StateLeader || p.idle.ticks < limit || !p.canHibernate() {
		return
	}
	for _, member := range p.region.GetPeers() {
		if member.GetId() != p.id {
			p.s.queueStoreMessage(p.newMessage(member.GetId()),
				&raftserverpb.Hibernate{Term: p.term, LastIndex: p.log.raftState.LastIndex, Commit: p.applied.index})
		}
	}
	p.hibernate()
}

// canHibernate reports whether the region has no pending work, and every member is active and has the whole log.
func (p *peer) canHibernate() bool {
	last := p.log.raftState.LastIndex
	if p.ready.outstanding || p.size.needsTicks() || p.applied.index != last || p.pendingCommands() > 0 || p.proposals.confChangePending ||
		p.region.GetJoint() || p.transferee() != 0 || p.mustCountLog() || p.reservation.split != nil || p.rn.HasReady() {
		return false
	}
	quiet := true
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != p.id && (pr.Match != last || pr.State != tracker.StateReplicate) {
			quiet = false
		}
	})
	return quiet && !slices.ContainsFunc(p.region.GetPeers(), p.isInactive)
}

// stepHibernate lets a follower hibernate if its state equals the leader's.
func (p *peer) stepHibernate(m Message, leader *raftserverpb.Hibernate) error {
	if p.s.cfg.HibernateAfterTicks == 0 || p.idle.hibernating || p.ready.outstanding || p.incoming.receiver != nil ||
		p.role != raft.StateFollower || p.lead != m.FromPeer || p.term != leader.GetTerm() ||
		p.log.raftState.LastIndex != leader.GetLastIndex() || p.applied.index != leader.GetCommit() || p.rn.HasReady() {
		return nil
	}
	p.hibernate()
	return nil
}
