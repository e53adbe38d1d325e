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

// idleness is a peer's part in hibernation. A peer that neither hibernates nor is destroyed is in the list of those awake.
type idleness struct {
	p             *peer
	ticks         int  // since the last command, or message other than a plain heartbeat and its response
	isHibernating bool // gets no ticks, and is counted in the storeLiveness of each other member
	isInAwakeList bool
}

// tick lets the leader of an idle region hibernate, together with its followers. One that misses the message campaigns,
// which wakes the leader.
func (i *idleness) tick() {
	p := i.p
	i.ticks++
	if limit := p.cfg.HibernateAfterTicks; limit == 0 || !p.isLeader() || i.ticks < limit || !i.isAtRest() {
		return
	}
	for _, member := range p.region.GetPeers() {
		if member.GetId() != p.id {
			p.s.loop.send(p.messageTo(member.GetId(), member.GetStoreId()),
				&raftserverpb.Hibernate{Term: p.term, LastIndex: p.log.raftState.LastIndex, Commit: p.applied.index})
		}
	}
	i.hibernate()
}

// isAtRest reports whether a leader has no work, and every member is active and has the whole log.
func (i *idleness) isAtRest() bool {
	p, last := i.p, i.p.log.raftState.LastIndex
	hasRaftWork := p.ready.isOutstanding || p.raft.HasReady() || p.applied.index != last
	hasCommands := p.pendingCommands() > 0 || p.confChanges.isPending() || p.reservation.split != nil
	isChanging := p.region.GetJoint() || p.raft.transferee() != 0
	if hasRaftWork || hasCommands || isChanging || p.size.needsTicks() || p.logSize.mustCount() {
		return false
	}
	allHaveLog := true
	p.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		if id != p.id && (pr.Match != last || pr.State != tracker.StateReplicate) {
			allHaveLog = false
		}
	})
	return allHaveLog && !slices.ContainsFunc(p.region.GetPeers(), p.activity.isInactive)
}

// stepHibernate lets a follower hibernate if its state equals the leader's.
func (i *idleness) stepHibernate(m Message, leader *raftserverpb.Hibernate) {
	p := i.p
	followsSender := p.role == raft.StateFollower && p.lead == m.FromPeer && p.term == leader.GetTerm()
	hasSameLog := p.log.raftState.LastIndex == leader.GetLastIndex() && p.applied.index == leader.GetCommit()
	hasWork := p.ready.isOutstanding || p.raft.HasReady() || p.receiver.incoming != nil
	if p.cfg.HibernateAfterTicks > 0 && !i.isHibernating && followsSender && hasSameLog && !hasWork {
		i.hibernate()
	}
}

func (i *idleness) hibernate() {
	i.p.data.flushSoon()
	i.p.s.hibernation.markHibernating(i.p)
}

// wake restarts the peer's timers where they stopped.
func (i *idleness) wake() {
	i.ticks = 0
	if i.isHibernating {
		i.p.activity.creditLiveStores()
		i.p.s.hibernation.markAwake(i.p)
	}
}

// wakeFor wakes the peer for a raft message. A plain heartbeat or its response leaves an idle peer idle, and a late response
// leaves it hibernating.
func (i *idleness) wakeFor(m *raftpb.Message) {
	kind := m.GetType()
	isPlain := (kind == raftpb.MsgHeartbeat || kind == raftpb.MsgHeartbeatResp) && len(m.GetContext()) == 0
	if !isPlain || i.isHibernating && (kind == raftpb.MsgHeartbeat || m.GetTerm() != i.p.term) {
		i.wake()
	}
}

// hibernation tracks which peers of a store hibernate, and the liveness of the stores that they depend on.
type hibernation struct {
	s *Store
	// awake has the peers to tick, in a deterministic order. It may contain hibernating and destroyed peers until
	// awakePeers prunes it.
	awake        []*peer
	needsPruning bool
	ticks        int
	// stores are sorted by id.
	stores []storeLiveness
}

type storeLiveness struct {
	id                uint64
	hibernating       int // hibernating regions with a member there
	lastHeartbeatTick int
	lastHeartbeatAt   int64 // on Config.Now; unlike the tick, only a real heartbeat sets it
	incarnation       uint64
}

// livenessStoresMax bounds the stores whose liveness is tracked.
const livenessStoresMax = 4096

// markAwake adds a peer to those that are ticked.
func (h *hibernation) markAwake(p *peer) {
	h.setHibernating(p, false)
	if !p.idle.isInAwakeList {
		p.idle.isInAwakeList = true
		h.awake = append(h.awake, p)
	}
}

func (h *hibernation) markHibernating(p *peer) {
	h.setHibernating(p, true)
	h.needsPruning = true
}

// remove forgets a destroyed peer.
func (h *hibernation) remove(p *peer) {
	h.setHibernating(p, false)
	h.needsPruning = true
}

// setHibernating keeps the counts of the stores with the peer's other members up to date.
func (h *hibernation) setHibernating(p *peer, is bool) {
	if p.idle.isHibernating == is {
		return
	}
	p.idle.isHibernating = is
	for _, member := range p.region.GetPeers() {
		if member.GetId() == p.id {
			continue
		}
		store := h.liveness(member.GetStoreId())
		if store.hibernating == 0 {
			store.lastHeartbeatTick = h.ticks
		}
		if is {
			store.hibernating++
		} else {
			store.hibernating--
		}
	}
}

// awakePeers returns the peers to tick.
func (h *hibernation) awakePeers() []*peer {
	if h.needsPruning {
		h.needsPruning = false
		h.awake = slices.DeleteFunc(h.awake, func(p *peer) bool {
			p.idle.isInAwakeList = !p.idle.isHibernating && !p.destroyed()
			return !p.idle.isInAwakeList
		})
	}
	return h.awake
}

func (h *hibernation) find(storeID uint64) (i int, found bool) {
	return slices.BinarySearchFunc(h.stores, storeID, func(s storeLiveness, id uint64) int { return cmp.Compare(s.id, id) })
}

// liveness returns the record of a store, which it creates if necessary.
func (h *hibernation) liveness(id uint64) *storeLiveness {
	i, found := h.find(id)
	if !found {
		h.stores = slices.Insert(h.stores, i, storeLiveness{id: id, lastHeartbeatTick: h.ticks})
	}
	return &h.stores[i]
}

// isLive reports whether a store has sent a heartbeat within an election timeout.
func (h *hibernation) isLive(storeID uint64) bool {
	i, found := h.find(storeID)
	return found && h.ticks-h.stores[i].lastHeartbeatTick < h.s.cfg.ElectionTicksMin
}

// tick sends heartbeats for the hibernating regions, and wakes those that depend on a store that has gone silent.
func (h *hibernation) tick() {
	cfg := &h.s.cfg
	if cfg.HibernateAfterTicks == 0 {
		return
	}
	h.ticks++
	for i := range h.stores {
		switch store := h.stores[i]; {
		case store.hibernating == 0:
		case !h.isLive(store.id):
			h.wakeRegionsOn(store.id)
		case h.ticks%cfg.HeartbeatTicks == 0:
			h.s.loop.send(Message{FromStore: cfg.StoreID, ToStore: store.id}, &raftserverpb.StoreHeartbeat{Incarnation: cfg.Incarnation})
		}
	}
}

// stepHeartbeat records that another store is live, and wakes its regions if it has restarted.
func (h *hibernation) stepHeartbeat(m Message, heartbeat *raftserverpb.StoreHeartbeat) error {
	cfg := &h.s.cfg
	switch {
	case m.ToStore != cfg.StoreID:
		return fmt.Errorf("the message is for S%d, but this is S%d", m.ToStore, cfg.StoreID)
	case m.FromStore == 0 || m.FromStore == cfg.StoreID || m.Raft != nil:
		return errors.New("a store heartbeat must come from another store and contain nothing else")
	}
	if _, known := h.find(m.FromStore); !known && len(h.stores) >= livenessStoresMax {
		return fmt.Errorf("S%d already knows %d stores, which is the limit", cfg.StoreID, livenessStoresMax)
	}
	store := h.liveness(m.FromStore)
	hasRestarted := store.incarnation != 0 && store.incarnation != heartbeat.GetIncarnation()
	store.lastHeartbeatTick, store.lastHeartbeatAt, store.incarnation = h.ticks, cfg.Now(), heartbeat.GetIncarnation()
	if hasRestarted {
		h.wakeRegionsOn(m.FromStore)
	}
	return nil
}

// wakeRegionsOn wakes the regions that have a member on a store.
func (h *hibernation) wakeRegionsOn(storeID uint64) {
	for p := range h.s.peers.all {
		if p.idle.isHibernating && region.PeerOn(p.region, storeID) != nil {
			p.idle.wake()
		}
	}
}
