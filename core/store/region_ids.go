package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Suppose that regions 1 and 2 are both split, and that both splits name their new region 9. The keys of the second would belong to
// no region. That cannot be refused when it is applied: stores apply the logs of two regions in any order, and would disagree about
// which split is the second. So an id is reserved before the proposal, for its split key. No two splits at the same key are ever applied.
//
// An allocated id is unique among those of all stores, and is reserved only on its own. An id that a command names is reserved on
// all stores, durably. If too many are silent, the split gets an allocated id instead.

// reservedIDs are the region ids that this store keeps for splits. Each is a stored number: a digest of the split key.
type reservedIDs struct{ s *Store }

// reserve keeps an id for a split at a key, and reports whether it was free for that.
func (r *reservedIDs) reserve(id uint64, key []byte) (free bool, err error) {
	tombstone, err := r.s.tombstone(id)
	if err != nil || tombstone != nil || r.s.peers.get(id) != nil {
		return false, err
	}
	digest := sha256.Sum256(key)
	wanted := max(binary.BigEndian.Uint64(digest[:]), 1)
	holder, err := r.s.numbers.get(reservedKey(id))
	if err != nil || holder != 0 {
		return holder == wanted, err
	}
	r.s.numbers.put(reservedKey(id), wanted)
	return true, nil
}

func (r *reservedIDs) mustReserve(id uint64, key []byte) (free bool) {
	free, err := r.reserve(id, key)
	mustRead(err)
	return free
}

// allocationAttemptsMax bounds the work for one split.
const allocationAttemptsMax = 1 << 10

// allocate reserves a new id for a split at a key. It skips the ids that commands have named, and returns 0 if it finds no other.
func (r *reservedIDs) allocate(key []byte) uint64 {
	// The split's appends must wait for the sync. Otherwise a follower could commit it after a crash has taken the only reservation.
	r.s.numbers.holdMessages()
	for range allocationAttemptsMax {
		if id := r.s.cfg.AllocateID(RegionID); id == 0 || r.mustReserve(id, key) {
			return id
		}
	}
	return 0
}

// release follows a split. From then on, the new peer or its tombstone shows that the id is taken.
func (r *reservedIDs) release(id uint64, batch *engine.Batch) {
	if _, found := mustGet(r.s.overlay, reservedKey(id)); found {
		r.s.delete(batch, reservedKey(id))
	}
}

// stepRequest reserves an id for the leader of a region on another store.
func (r *reservedIDs) stepRequest(m Message, request *raftserverpb.ReserveRegionId) error {
	if err := r.checkMessage(m); err != nil {
		return err
	}
	free, err := r.reserve(request.GetNewRegionId(), request.GetSplitKey())
	if err != nil {
		return err
	}
	reply := Message{RegionID: m.RegionID, FromStore: r.s.cfg.StoreID, ToStore: m.FromStore, ToPeer: m.FromPeer}
	r.s.loop.sendAfterSync(reply, &raftserverpb.RegionIdReply{Request: request, Taken: !free})
	return nil
}

// stepReply passes a reply to the peer that has asked, if that still exists.
func (r *reservedIDs) stepReply(m Message, reply *raftserverpb.RegionIdReply) error {
	err := r.checkMessage(m)
	if p := r.s.peers.get(m.RegionID); err == nil && p != nil {
		p.reservation.count(m.FromStore, reply)
	}
	return err
}

func (r *reservedIDs) checkMessage(m Message) error {
	isFromOther := m.FromStore != 0 && m.FromStore != r.s.cfg.StoreID
	if !isFromOther || m.ToStore != r.s.cfg.StoreID || m.RegionID == 0 || m.Raft != nil {
		return errors.New("a message about a region id must be from another store to this one, and name a region")
	}
	return nil
}

// idReservation is a split that waits until the other stores have reserved the id which it names.
type idReservation struct {
	p       *peer
	split   *command // nil if there is none; only a leader has one
	request *raftserverpb.ReserveRegionId
	// Of the other stores, confirmed have reserved the id, and silent have not replied.
	confirmed int
	silent    []uint64
	ticks     int
}

// begin reserves the id on this store, and asks the others. It returns nil if the split waits.
func (r *idReservation) begin(split command) *response {
	s, named := r.p.s, split.request.GetAdmin().GetSplit()
	id := named.GetNewRegionId()
	switch {
	case r.split != nil:
		return serverIsBusy(raftcmdpb.SplitsLimit, 1)
	case !s.reservedIDs.mustReserve(id, named.GetSplitKey()):
		return regionIDTaken(id)
	}
	others := s.otherStores(append(r.p.activity.allStores(), s.cfg.allocatorOf(id)))
	if len(others) == 0 {
		return r.p.proposeAdminEntry(split)
	}
	r.split, r.silent = &split, others
	r.request = &raftserverpb.ReserveRegionId{NewRegionId: id, SplitKey: named.GetSplitKey()}
	r.askSilentStores()
	return nil
}

func (c *Config) allocatorOf(regionID uint64) (storeID uint64) {
	if c.AllocatorOf == nil {
		return 0
	}
	return c.AllocatorOf(regionID)
}

// askSilentStores asks once this store's own reservation is durable.
func (r *idReservation) askSilentStores() {
	for _, storeID := range r.silent {
		r.p.s.loop.sendAfterSync(r.p.messageTo(0, storeID), r.request)
	}
}

// count takes the reply of a store.
func (r *idReservation) count(storeID uint64, reply *raftserverpb.RegionIdReply) {
	at := slices.Index(r.silent, storeID)
	switch {
	case at < 0 || !proto.Equal(r.request, reply.GetRequest()):
		// It is a duplicate, or for an earlier split.
	case reply.GetTaken():
		r.p.s.queueResponse(r.take(), regionIDTaken(reply.GetRequest().GetNewRegionId()))
	default:
		r.confirmed++
		r.silent = slices.Delete(r.silent, at, at+1)
		if len(r.silent) == 0 {
			r.propose()
		}
	}
}

// tick asks the silent stores again, and goes on without them after an election timeout.
func (r *idReservation) tick() {
	if r.split == nil {
		return
	}
	r.ticks++
	switch {
	case r.ticks >= r.p.cfg.ElectionTicksMin:
		r.propose()
	case r.ticks%r.p.cfg.HeartbeatTicks == 0:
		r.askSilentStores()
	}
}

// isCertain reports whether no other region has the id or can get it. One store may be silent, unless it
// could allocate the id, or hold a region that this store does not know. Any two reservations on at least
// two stores, and on all but one, meet somewhere.
func (r *idReservation) isCertain() bool {
	s, id := r.p.s, r.request.GetNewRegionId()
	if !s.reservedIDs.mustReserve(id, r.request.GetSplitKey()) {
		return false // a peer with this id has appeared meanwhile
	}
	if len(r.silent) != 1 {
		return len(r.silent) == 0
	}
	mayAllocate := r.silent[0] == s.cfg.allocatorOf(id)
	return r.confirmed > 0 && !mayAllocate && s.peers.coverAllKeys()
}

// propose ends the reservation. Without an AllocateID, unique ids are the driver's task.
func (r *idReservation) propose() {
	s := r.p.s
	keepsID := r.isCertain() || s.cfg.AllocateID == nil
	split := r.take()
	if !keepsID {
		split.request = cloneCommand(split.request)
		named := split.request.GetAdmin().GetSplit()
		named.NewRegionId = s.reservedIDs.allocate(named.GetSplitKey())
	}
	// Epoch and ids are checked again when the entry is applied.
	if resp := r.p.proposeAdminEntry(split); resp != nil {
		s.queueResponse(split, resp)
	}
}

// take ends the reservation, and returns its split.
func (r *idReservation) take() command {
	split := *r.split
	*r = idReservation{p: r.p}
	return split
}

// takeAll is take if there may be no split.
func (r *idReservation) takeAll() []command {
	if r.split == nil {
		return nil
	}
	return []command{r.take()}
}
