package store

import (
	"errors"
	"slices"

	"raftplay/core/engine"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// If two splits gave their new regions the same id, the keys of the second would belong to no region.
// That cannot be refused when it is applied: stores apply the logs of two regions in any order, and
// would decide differently. So an id is reserved for the region that is split, before the proposal.
//
// An allocated id is unique among those of all stores, and is reserved only on its own. An id that a
// command names is reserved on all stores, durably. One store may be silent, if it is not the one that
// could allocate the id and at least two others have it: any two such reservations meet on some store.
// If more are silent, as are those of earlier versions, the split gets an allocated id instead.

// idReservation is a split that waits until the other stores have reserved the id which it names.
type idReservation struct {
	split *command // nil if there is none; only a leader has one
	// Of the other stores, confirmed have reserved the id, and silent have not replied.
	confirmed int
	silent    []uint64
	ticks     int
}

func (r *idReservation) regionID() uint64 {
	return r.split.request.GetAdmin().GetSplit().GetNewRegionId()
}

// take ends the reservation, and returns its split or nil.
func (r *idReservation) take() *command {
	split := r.split
	*r = idReservation{}
	return split
}

// reserveRegionID keeps an id for a split of the parent region, and reports whether it was free for that.
func (s *Store) reserveRegionID(id, parent uint64) (free bool, err error) {
	tombstone, err := s.tombstone(id)
	if err != nil || tombstone != nil || s.peers[id] != nil {
		return false, err
	}
	holder, err := s.number(reservedKey(id))
	if err != nil || holder != 0 {
		return holder == parent, err
	}
	if !s.oldRegionIDsAreNotReserved() {
		s.putNumber(reservedKey(id), parent)
	}
	return true, nil
}

func (p *peer) reserveRegionID(id uint64) (free bool) {
	free, err := p.s.reserveRegionID(id, p.region.GetId())
	p.must(err)
	return free
}

// dropReservation follows a split. From then on, the new peer or its tombstone shows that the id is taken.
func (p *peer) dropReservation(id uint64, batch *engine.Batch) {
	key := reservedKey(id)
	if _, found := p.mustRead(p.s.overlay.Get(key)); found {
		putOrDelete(p.s.overlay, key, nil)
		batch.Delete(key)
	}
}

// allocationAttemptsMax bounds the work for one split.
const allocationAttemptsMax = 1 << 10

// allocateRegionID skips the ids that commands have named. It returns 0 if it finds no other.
func (p *peer) allocateRegionID() uint64 {
	for range allocationAttemptsMax {
		id := p.s.cfg.AllocateID(RegionID)
		if id == 0 || p.s.oldRegionIDsAreNotReserved() {
			return id
		}
		holder, err := p.s.number(reservedKey(id))
		p.must(err)
		if holder == 0 && p.reserveRegionID(id) {
			return id
		}
	}
	return 0
}

// reserveOnOtherStores lets a split wait for their replies.
func (p *peer) reserveOnOtherStores(split command) *response {
	if p.reservation.split != nil {
		return serverIsBusy("Splits", 1)
	}
	others := p.s.knownStores(p)
	if p.s.cfg.Stores != nil {
		others = append(others, p.s.cfg.Stores()...)
	}
	others = append(others, p.s.allocatorOf(split.request.GetAdmin().GetSplit().GetNewRegionId()))
	others = p.s.otherStores(others)
	if len(others) == 0 {
		return p.proposeAdminEntry(split)
	}
	p.reservation = idReservation{split: &split, silent: others}
	p.askSilentStores()
	return nil
}

func (s *Store) allocatorOf(regionID uint64) (storeID uint64) {
	if s.cfg.AllocatorOf == nil {
		return 0
	}
	return s.cfg.AllocatorOf(regionID)
}

// askSilentStores asks once this store's own reservation is durable.
func (p *peer) askSilentStores() {
	request := &raftserverpb.ReserveRegionId{NewRegionId: p.reservation.regionID()}
	for _, storeID := range p.reservation.silent {
		p.s.queueStoreMessageAfterSync(newMessage(p.s, p.region, p.id, 0, storeID), request)
	}
}

func (s *Store) checkReservationMessage(m Message) error {
	isFromOther := m.FromStore != 0 && m.FromStore != s.cfg.StoreID
	if !isFromOther || m.ToStore != s.cfg.StoreID || m.RegionID == 0 || m.Raft != nil {
		return errors.New("a message about a region id must be from another store to this one, and name a region")
	}
	return nil
}

func (s *Store) stepReserveRegionID(m Message, request *raftserverpb.ReserveRegionId) error {
	if err := s.checkReservationMessage(m); err != nil {
		return err
	}
	free, err := s.reserveRegionID(request.GetNewRegionId(), m.RegionID)
	if err != nil {
		return err
	}
	reply := Message{RegionID: m.RegionID, FromStore: s.cfg.StoreID, ToStore: m.FromStore, ToPeer: m.FromPeer, Version: m.Version}
	s.queueStoreMessageAfterSync(reply, &raftserverpb.RegionIdReply{NewRegionId: request.GetNewRegionId(), Taken: !free})
	return nil
}

func (s *Store) stepRegionIDReply(m Message, reply *raftserverpb.RegionIdReply) error {
	p := s.peers[m.RegionID]
	if err := s.checkReservationMessage(m); err != nil || p == nil {
		return err
	}
	r := &p.reservation
	at := slices.Index(r.silent, m.FromStore)
	switch {
	case at < 0 || r.regionID() != reply.GetNewRegionId() || m.Version != p.region.GetRegionEpoch().GetVersion():
		// It is a duplicate, or for an earlier split.
	case reply.GetTaken():
		s.queueResponse(*r.take(), regionIDTaken(reply.GetNewRegionId()))
	default:
		r.confirmed++
		r.silent = slices.Delete(r.silent, at, at+1)
		if len(r.silent) == 0 {
			p.proposeReservedSplit()
		}
	}
	return nil
}

// tickReservation asks the silent stores again, and goes on without them after an election timeout.
func (p *peer) tickReservation() {
	r := &p.reservation
	if r.split == nil {
		return
	}
	r.ticks++
	switch {
	case r.ticks >= p.s.cfg.ElectionTicksMin:
		p.proposeReservedSplit()
	case r.ticks%p.s.cfg.HeartbeatTicks == 0:
		p.askSilentStores()
	}
}

// isReserved reports whether no other split can get the id.
func (p *peer) isReserved(r *idReservation) bool {
	if len(r.silent) == 1 {
		return r.confirmed > 0 && r.silent[0] != p.s.allocatorOf(r.regionID())
	}
	return len(r.silent) == 0
}

// proposeReservedSplit ends the reservation. Without an AllocateID, unique ids are the driver's task.
func (p *peer) proposeReservedSplit() {
	keepsID := p.isReserved(&p.reservation) || p.s.cfg.AllocateID == nil
	split := *p.reservation.take()
	if !keepsID {
		split.request = cloneCommand(split.request)
		split.request.GetAdmin().GetSplit().NewRegionId = p.allocateRegionID()
	}
	// Epoch and ids are checked again when the entry is applied.
	if resp := p.proposeAdminEntry(split); resp != nil {
		p.s.queueResponse(split, resp)
	}
}
