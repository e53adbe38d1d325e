package store

import (
	"bytes"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/repair"
)

// rebuilder carries out the orders of a repair (core/repair) while the store's other regions go on.
//
// Suppose that region 1 has voters on S1, S2 and S3, and that S1 and S2 are lost for good. Raft cannot remove them without their votes.
// So S3 leaves raft aside, in one batch:
//
//  1. Its peer applies its whole log. A follower does not know which of its last entries the leader has acknowledged to clients.
//  2. The peer is destroyed, but its keys and sessions stay.
//  3. A new peer takes them over, as the only voter of a region with a much higher epoch, and elects itself.
//
// Nothing here can tell whether the majority is really lost. If it is not, there are two regions for the same keys.
// See CockroachDB's kvserver/loqrecovery.
type rebuilder struct {
	s *Store
	// waiting are for the next Ready, and written are in the outstanding one.
	waiting, written []rebuild
}

type rebuild struct {
	replica *raftserverpb.ReplicaState
	regions []*metapb.Region
	done    func(error)
}

// Replicas describes all peers and tombstones of the store.
func (s *Store) Replicas() ([]*raftserverpb.ReplicaState, error) {
	states, err := regionStates(s.overlay)
	var all []*raftserverpb.ReplicaState
	for _, state := range states {
		if p := s.peers.get(state.GetRegion().GetId()); p != nil {
			all = append(all, p.replicaState())
		} else {
			all = append(all, &raftserverpb.ReplicaState{
				StoreId: s.cfg.StoreID, State: state.GetState(), PeerId: state.GetPeerId(), Region: state.GetRegion()})
		}
	}
	return all, err
}

func (p *peer) replicaState() *raftserverpb.ReplicaState {
	state := &raftserverpb.ReplicaState{
		StoreId: p.cfg.StoreID, State: raftserverpb.PeerState_PEER_STATE_UNINITIALIZED, PeerId: p.id, Region: p.region}
	if p.initialized() {
		state.State, state.AppliedIndex = raftserverpb.PeerState_PEER_STATE_NORMAL, p.applied.index
		state.LastIndex, state.LastTerm = p.s.LogEnd(p.region.GetId())
	}
	return state
}

// Rebuild carries out an order of a repair. It calls done once, when the result is durable or the order is refused, unless the store
// stops first. It needs Config.AllocateID.
func (s *Store) Rebuild(order *raftserverpb.RebuildOrder, done func(error)) {
	s.rebuilder.add(order, done)
}

func (b *rebuilder) add(order *raftserverpb.RebuildOrder, done func(error)) {
	s, source := b.s, order.GetReplica().GetRegion()
	next := rebuild{replica: order.GetReplica(), done: done}
	for _, r := range order.GetRegions() {
		r = &metapb.Region{Id: source.GetId(), StartKey: r.GetStartKey(), EndKey: r.GetEndKey(), RegionEpoch: r.GetRegionEpoch()}
		if !repair.TakesOverID(r, source) {
			r.Id = s.reservedIDs.allocate(r.GetStartKey())
		}
		r.Peers = []*metapb.Peer{{Id: s.cfg.AllocateID(PeerID), StoreId: s.cfg.StoreID, Role: metapb.PeerRole_PEER_ROLE_VOTER}}
		next.regions = append(next.regions, r)
	}
	b.waiting = append(b.waiting, next)
}

func (b *rebuilder) hasWork() bool { return len(b.waiting) > 0 }

// write comes before the peers add to a Ready.
func (b *rebuilder) write(ready *Ready) {
	waiting := b.waiting
	b.waiting = nil
	for _, next := range waiting {
		if err := b.check(next); err != nil {
			next.done(err)
			continue
		}
		b.carryOut(next, ready)
		b.written, ready.MustSync = append(b.written, next), true
	}
}

// confirm follows the sync.
func (b *rebuilder) confirm() {
	for _, next := range b.written {
		next.done(nil)
	}
	b.written = nil
}

// check returns why an order does not fit the store.
//
//raftplay:untranslated
func (b *rebuilder) check(next rebuild) error {
	s, source := b.s, next.replica.GetRegion()
	if next.replica.GetStoreId() != s.cfg.StoreID {
		return fmt.Errorf("the order is for S%d, but this is S%d", next.replica.GetStoreId(), s.cfg.StoreID)
	}
	p := s.peers.get(source.GetId())
	if source != nil && (p == nil || !proto.Equal(p.replicaState(), next.replica)) {
		return fmt.Errorf("the replica of region %d on S%d has changed since the plan was made", source.GetId(), s.cfg.StoreID)
	}
	for i, r := range next.regions {
		followsPrevious := i == 0 || endsBy(next.regions[i-1], r.GetStartKey())
		if !isValidRegion(r) || r.GetRegionEpoch().GetConfVer() == 0 || !followsPrevious {
			return errors.New("the new regions need an epoch, and ranges in ascending order")
		}
		if source == nil && s.peers.overlapping(r) != nil {
			return fmt.Errorf("S%d has keys of the range that is to be empty", s.cfg.StoreID)
		}
		if source != nil && !(p.initialized() && isWithin(r, source)) {
			return fmt.Errorf("the replica of region %d on S%d lacks keys of a new region", source.GetId(), s.cfg.StoreID)
		}
	}
	return nil
}

// endsBy reports whether all keys of a region are before a key.
func endsBy(r *metapb.Region, key []byte) bool {
	return len(r.GetEndKey()) > 0 && bytes.Compare(r.GetEndKey(), key) <= 0
}

func isWithin(part, whole *metapb.Region) bool {
	return bytes.Compare(whole.GetStartKey(), part.GetStartKey()) <= 0 && (len(whole.GetEndKey()) == 0 || endsBy(part, whole.GetEndKey()))
}

func (b *rebuilder) carryOut(next rebuild, ready *Ready) {
	s, start := b.s, regionStart{index: splitIndex, term: splitTerm}
	if p := s.peers.get(next.replica.GetRegion().GetId()); p != nil {
		reason := "an operator has repaired its region from another replica"
		if len(next.regions) > 0 {
			reason = "an operator has repaired its region, and a new peer has taken over the keys first"
			splitOffClient := p.applyRestOfLog(ready)
			// The index goes on, so that later writes have higher revisions.
			start = regionStart{index: max(p.applied.index, splitIndex), term: p.term + 1}
			start.sessions, start.floors = p.sessions.copies(nil)
			start.floors.floor = max(start.floors.floor, splitOffClient)
		}
		p.life.destroyKeeping(next.regions, ready.Batch, reason)
	}
	for _, r := range next.regions {
		hard := &raftserverpb.RaftLocalState{Term: start.term, Commit: start.index, LastIndex: start.index}
		created := s.createPeer(r, start, hard, ready)
		s.reservedIDs.release(r.GetId(), ready.Batch)
		created.observed.rebuilt(next.replica.GetRegion().GetId())
		_ = created.raft.Campaign()
		created.afterStep()
	}
}

// applyRestOfLog applies the entries that are not known to be committed. Splits and membership changes only change the description and
// the sessions by which later entries are checked, so the peer keeps all its keys. It returns the highest client that had a session at a
// split: later entries forget sessions without regard to the keys that were split off.
func (p *peer) applyRestOfLog(ready *Ready) (splitOffClient uint64) {
	whole := p.region
	for index := p.applied.index + 1; index <= p.log.raftState.LastIndex; index++ {
		e, err := p.log.entry(index)
		mustRead(err)
		p.applied.moveTo(index, e.GetTerm())
		p.logSize.add(e)
		if e.GetType() == raftpb.EntryConfChangeV2 {
			if req, change, refusal := p.confChanges.decode(e); refusal == nil {
				p.region = regionAfterConfChange(p.region, p.raft.ApplyConfChange(change), req.GetAdmin().GetChangePeers().GetChanges())
			}
		} else if req, _ := decodeCommand(e.GetData()); req.GetAdmin().GetSplit() != nil {
			if split := req.GetAdmin().GetSplit(); checkEpoch(p.region, req) == nil && checkSplit(p.region, split) == nil {
				splitOffClient = max(splitOffClient, p.sessions.highestClient())
				p.region, _ = splitRegion(p.region, split, 0)
				p.sessions.forget(split.GetLeftForgets(), ready.Batch)
			}
		} else if len(e.GetData()) > 0 {
			p.applyCommand(e, p.decode(e), ready)
		}
	}
	p.region = whole
	return splitOffClient
}
