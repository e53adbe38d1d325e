package cluster

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/node"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A copy of a folder has the right disk id, and looks like a store that has restarted or moved. So each new start of a store is checked
// before it is recorded. It is refused if the original answers, or if it lacks a start or a log position that a member knows of.

// probeTimeout is how long a store that hangs delays the decision. It is well below transport.Limits.ConnectTimeout.
const probeTimeout = time.Second

// probe asks who runs at some addresses, and returns the responses of members of any cluster. It asks as a store that wants to join, from
// which nobody learns anything.
func (s *Store) probe(ctx context.Context, targets ...target) (members []response) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	s.ask(ctx, targets, s.probeIdentity(), func(r response) bool {
		if r.GetCallee().GetMember() {
			members = append(members, r)
		}
		return true
	})
	return members
}

func (s *Store) probeIdentity() *rpcpb.StoreIdentity {
	return &rpcpb.StoreIdentity{StoreId: s.cfg.StoreID, DiskId: s.diskID, Joins: true}
}

// lookForOriginal displaces this store if its folder also runs at the address that it had before.
func (s *Store) lookForOriginal(known *roster) {
	last := known.stores[s.cfg.StoreID]
	if last.StartID == 0 || last.Address == s.address {
		return
	}
	s.standing.hasMoved = len(known.stores) > 1
	for _, r := range s.probe(s.ctx, target{last.StoreID, last.Address}) {
		if reason := copyOf(r.address); known.accepts(r.GetCallee()) {
			s.displace(&reason, true)
		}
	}
}

// latestStart returns what a member says about itself.
func latestStart(member *rpcpb.StoreIdentity) *rpcpb.KnownStore {
	return recordOf(member, member.GetStoreId())
}

// refuseCopy returns the refusal for a store that the roster accepts, or nil. An error means that it cannot be decided yet.
func (s *Store) refuseCopy(ctx context.Context, known *roster, other *rpcpb.StoreIdentity) (*rpcpb.IdentifyResponse, error) {
	id, start := other.GetStoreId(), latestStart(other)
	if start.GetIncarnation() <= max(known.stores[id].Incarnation, 1) {
		return nil, nil
	}
	original, isCopy := s.copies.get(start.GetStartId())
	if !isCopy {
		var err error
		if original, isCopy, err = s.checkStart(ctx, known, other); !isCopy {
			return nil, err
		}
		s.cfg.Logger.Warn("refused a copy of a store's data folder", "store", s.cfg.StoreID, "of", id, "address", start.GetAddress())
		s.copies.add(start.GetStartId(), original)
		s.saveAcknowledged()
	}
	return &rpcpb.IdentifyResponse{Refusal: rpcpb.Refusal_REFUSAL_OLD_COPY, OriginalAddress: original, UnusedStoreId: known.unusedID()}, nil
}

// checkStart asks all known stores whether a new start is that of a copy. original is the address of the original, if it has answered.
func (s *Store) checkStart(ctx context.Context, known *roster, other *rpcpb.StoreIdentity) (original string, isCopy bool, err error) {
	id, start := other.GetStoreId(), latestStart(other).GetStartId()
	if id == s.cfg.StoreID {
		return s.address, true, nil
	}
	var targets []target
	for _, store := range known.list() {
		for _, address := range slices.Compact([]string{store.Address, s.alternatives[store.StoreID]}) {
			if store.StoreID != s.cfg.StoreID && address != "" {
				targets = append(targets, target{store.StoreID, address})
			}
		}
	}
	last, responses := known.stores[id], s.probe(ctx, targets...)
	own := recordOf(s.identity(), id)
	if own.GetStartId() == start {
		return "", false, nil // accepted meanwhile
	}
	responses = slices.DeleteFunc(responses, func(r response) bool {
		_, refused := s.copies.get(latestStart(r.GetCallee()).GetStartId())
		return refused || !known.accepts(r.GetCallee())
	})
	records, refusedElsewhere := []*rpcpb.KnownStore{own}, false
	for _, r := range responses {
		if r.id != id {
			records = append(records, recordOf(r.GetCallee(), id))
			refusedElsewhere = refusedElsewhere || slices.Contains(r.GetCallee().GetRefusedStarts(), start)
		}
	}
	lastHasEnded := !s.receiver.IsConnected(id)
	for _, r := range responses {
		switch running := latestStart(r.GetCallee()).GetStartId(); {
		case r.id != id:
		case running == start:
			lastHasEnded = lastHasEnded || r.address == last.Address
		case running == last.StartID || r.address == last.Address && !lacks(r.GetCallee(), records):
			original = r.address
		}
	}
	switch {
	case original != "" || refusedElsewhere || lacks(other, records):
		for _, record := range records { // The copy may start again while those who have the proof are down.
			for _, position := range record.GetAcknowledged() {
				if record.GetStartId() == last.StartID {
					s.node.AddAcknowledged(id, decodePosition(position))
				}
			}
		}
		return original, true, nil
	case !lastHasEnded:
		return "", false, errStillConnected(id)
	}
	return "", false, ctx.Err()
}

func errStillConnected(storeID uint64) error {
	return fmt.Errorf("another process is still connected as S%d", storeID)
}

// lacks reports whether a member has started without something that it had before, according to the records that others have of it.
func lacks(member *rpcpb.StoreIdentity, records []*rpcpb.KnownStore) bool {
	for _, record := range records {
		if record.GetStartId() == latestStart(member).GetStartId() {
			continue // its positions may be from after this start
		}
		if isOldCopy(knownStore(record), member.GetStarts()) {
			return true
		}
		for _, had := range record.GetAcknowledged() {
			if slices.ContainsFunc(member.GetPositions(), func(has *rpcpb.LogPosition) bool { return decodePosition(has).Before(decodePosition(had)) }) {
				return true
			}
		}
	}
	return false
}

// refusedCopies has the starts that were refused, so that they stay refused while the original restarts.
type refusedCopies struct {
	mu        sync.Mutex
	originals map[uint64]string // see checkStart; by the id of the start
}

const refusedCopiesMax = 256

func (c *refusedCopies) get(startID uint64) (original string, refused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	original, refused = c.originals[startID]
	return original, refused
}

func (c *refusedCopies) starts() []uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Keys(c.originals))
}

func (c *refusedCopies) add(startID uint64, original string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.originals == nil || len(c.originals) == refusedCopiesMax {
		c.originals = map[uint64]string{}
	}
	c.originals[startID] = original
}

// writeRoster saves a roster with the positions that other stores have acknowledged so far.
func (s *Store) writeRoster(r disk.Roster) error {
	if n := s.openedNode.Load(); n != nil {
		r.Acknowledged = map[uint64][]disk.LogPosition{}
		for id, positions := range n.Acknowledged() {
			for _, position := range positions {
				r.Acknowledged[id] = append(r.Acknowledged[id], disk.LogPosition(position))
			}
		}
	}
	return s.folder.WriteRoster(r)
}

// saveAcknowledged ignores a failure, after which fewer copies are recognized.
func (s *Store) saveAcknowledged() {
	_, _ = s.registry.update(func(r *roster) bool { return len(r.stores) > 1 && !s.isDuplicate() })
}

func (s *Store) loadAcknowledged() {
	for id, positions := range s.registry.snapshot().self.Acknowledged {
		for _, position := range positions {
			s.node.AddAcknowledged(id, node.LogPosition(position))
		}
	}
}

func encodePositions(positions []node.LogPosition) (all []*rpcpb.LogPosition) {
	for _, p := range positions {
		all = append(all, &rpcpb.LogPosition{RegionId: p.RegionID, PeerId: p.PeerID, Term: p.Term, Index: p.Index})
	}
	return all
}

func decodePosition(p *rpcpb.LogPosition) node.LogPosition {
	return node.LogPosition{RegionID: p.GetRegionId(), PeerID: p.GetPeerId(), Term: p.GetTerm(), Index: p.GetIndex()}
}
