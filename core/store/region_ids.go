package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// If two splits gave their new regions the same id, the keys of the second would belong to no region.
// That cannot be refused when it is applied: stores apply the logs of two regions in any order, and
// would decide differently. So an id is reserved before the proposal, for its split key. No two
// splits at the same key are ever applied.
//
// An allocated id is unique among those of all stores, and is reserved only on its own. An id that a
// command names is reserved on all stores, durably. If too many are silent, as are those of earlier
// versions, the split gets an allocated id instead.

// idReservation is a split that waits until the other stores have reserved the id which it names.
type idReservation struct {
	split   *command // nil if there is none; only a leader has one
	request *raftserverpb.ReserveRegionId
	// Of the other stores, confirmed have reserved the id, and silent have not replied.
	confirmed int
	silent    []uint64
	ticks     int
}

// take ends the reservation, and returns its split or nil.
func (r *idReservation) take() *command {
	split := r.split
	*r = idReservation{}
	return split
}

// reserveRegionID keeps an id for a split at a key, and reports whether it was free for that.
func (s *Store) reserveRegionID(id uint64, key []byte) (free bool, err error) {
	tombstone, err := s.tombstone(id)
	if err != nil || tombstone != nil || s.peers[id] != nil {
		return false, err
	}
	digest := sha256.Sum256(key)
	wanted := max(binary.BigEndian.Uint64(digest[:]), 1)
	holder, err := s.number(reservedKey(id))
	if err != nil || holder != 0 {
		return holder == wanted, err
	}
	if !s.oldRegionIDsAreNotReserved() {
		s.putNumber(reservedKey(id), wanted)
	}
	return true, nil
}

func (p *peer) reserveRegionID(id uint64, key []byte) (free bool) {
	free, err := p.s.reserveRegionID(id, key)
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
func (p *peer) allocateRegionID(key []byte) uint64 {
	if !p.s.oldRegionIDsAreNotReserved() {
		// Otherwise a follower could commit the split after a crash has taken the only reservation.
		p.s.round.holdMessages()
	}
	for range allocationAttemptsMax {
		id := p.s.cfg.AllocateID(RegionID)
		if id == 0 || p.s.oldRegionIDsAreNotReserved() || p.reserveRegionID(id, key) {
			return id
		}
	}
	return 0
}

// reserveOnOtherStores lets a split wait for their replies.
func (p *peer) reserveOnOtherStores(split command) *response {
	named := split.request.GetAdmin().GetSplit()
	request := &raftserverpb.ReserveRegionId{NewRegionId: named.GetNewRegionId(), SplitKey: named.GetSplitKey()}
	others := append(p.s.allOtherStores(p), p.s.allocatorOf(request.GetNewRegionId()))
	others = p.s.otherStores(others)
	if len(others) == 0 {
		return p.proposeAdminEntry(split)
	}
	p.reservation = idReservation{split: &split, request: request, silent: others}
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
	for _, storeID := range p.reservation.silent {
		p.s.queueStoreMessageAfterSync(newMessage(p.s, p.region, p.id, 0, storeID), p.reservation.request)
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
	free, err := s.reserveRegionID(request.GetNewRegionId(), request.GetSplitKey())
	if err != nil {
		return err
	}
	reply := Message{RegionID: m.RegionID, FromStore: s.cfg.StoreID, ToStore: m.FromStore, ToPeer: m.FromPeer}
	s.queueStoreMessageAfterSync(reply, &raftserverpb.RegionIdReply{Request: request, Taken: !free})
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
	case at < 0 || !proto.Equal(r.request, reply.GetRequest()):
		// It is a duplicate, or for an earlier split.
	case reply.GetTaken():
		s.queueResponse(*r.take(), regionIDTaken(reply.GetRequest().GetNewRegionId()))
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

// isReserved reports whether no other region has the id or can get it. One store may be silent, unless it
// could allocate the id, or hold a region that this store does not know. Any two reservations on at least
// two stores, and on all but one, meet somewhere.
func (p *peer) isReserved(r *idReservation) bool {
	if !p.reserveRegionID(r.request.GetNewRegionId(), r.request.GetSplitKey()) {
		return false // meanwhile, a store of an earlier version has used the id without asking
	}
	if len(r.silent) != 1 {
		return len(r.silent) == 0
	}
	mayAllocate := r.silent[0] == p.s.allocatorOf(r.request.GetNewRegionId())
	return r.confirmed > 0 && !mayAllocate && p.s.coversAllKeys()
}

// proposeReservedSplit ends the reservation. Without an AllocateID, unique ids are the driver's task.
func (p *peer) proposeReservedSplit() {
	keepsID := p.isReserved(&p.reservation) || p.s.cfg.AllocateID == nil
	split := *p.reservation.take()
	if !keepsID {
		split.request = cloneCommand(split.request)
		named := split.request.GetAdmin().GetSplit()
		named.NewRegionId = p.allocateRegionID(named.GetSplitKey())
	}
	// Epoch and ids are checked again when the entry is applied.
	if resp := p.proposeAdminEntry(split); resp != nil {
		p.s.queueResponse(split, resp)
	}
}
