package cluster

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// standing is whether other stores accept this one. If members refuse it and none accepts it, the store is displaced: it executes no
// commands, and neither leads nor votes.
type standing struct {
	displacedBecause atomic.Pointer[string]
	// duplicate is set if the original of this store's folder has answered, or the store was declared lost.
	// It lasts until the store stops: otherwise the copy would take
	// over when the original restarts.
	duplicate atomic.Bool
	// hasMoved is set if the store has others, and had another address before this start. judged is closed by the first verdict.
	hasMoved bool
	judged   chan struct{}

	mu sync.Mutex
	// verdicts has why members refuse this store, or "" if they accept it, by id.
	verdicts map[uint64]string
	// foreign has the addresses of stores of another cluster with the same id, by store id.
	foreign map[uint64]string
}

func (st *standing) init() {
	st.verdicts, st.foreign = map[uint64]string{}, map[uint64]string{}
	st.judged = make(chan struct{})
}

// isTaken reports whether a store of another cluster was the last to use an id and an address.
func (st *standing) isTaken(storeID uint64, address string) bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.foreign[storeID] == address
}

// isAccepted reports whether any member accepts this store. st.mu is held.
func (st *standing) isAccepted() bool {
	return slices.Contains(slices.Collect(maps.Values(st.verdicts)), "")
}

// noteVerdict records the response of a member that this store has accepted. It returns an error for a refusal.
func (s *Store) noteVerdict(by uint64, response *rpcpb.IdentifyResponse) error {
	reason, original := "", response.GetOriginalAddress()
	switch {
	case original != "":
		reason = copyOf(original)
	case response.GetRefusal() == rpcpb.Refusal_REFUSAL_OTHER_DISK:
		reason = s.otherFolder()
	case response.GetRefusal() == rpcpb.Refusal_REFUSAL_OLD_COPY:
		reason = "its data folder is an old copy, which may lack acknowledged writes"
	}
	st := &s.standing
	st.mu.Lock()
	defer st.mu.Unlock()
	if len(st.verdicts) == 0 {
		defer close(st.judged)
	}
	if st.verdicts[by] = reason; st.isAccepted() && original == "" {
		s.displace(nil, false)
	} else {
		s.displace(&reason, original != "")
	}
	if reason != "" {
		return fmt.Errorf("S%d refuses this store: %s", by, reason)
	}
	return nil
}

func copyOf(address string) string {
	return "its data folder is an old copy, and the original has answered at " + address
}

func (s *Store) otherFolder() string {
	return fmt.Sprintf("store id %d belongs to another data folder", s.cfg.StoreID)
}

// displace sets why the store is displaced, or nil. Once the store serves, standing.mu is held.
func (s *Store) displace(reason *string, duplicate bool) {
	if s.isDuplicate() {
		return
	}
	if before := s.standing.displacedBecause.Swap(reason); before == nil && reason != nil {
		s.cfg.Logger.Error("another store refuses this one: stop this store; if the right folder is lost, replace the store by one with a new id",
			"store", s.cfg.StoreID, "folder", s.cfg.DataDir, "reason", *reason)
	}
	s.standing.duplicate.Store(duplicate)
	if n := s.openedNode.Load(); n != nil {
		n.Isolate(reason != nil)
		if duplicate {
			for id := range s.registry.addresses() {
				s.transport.Cut(id, true)
			}
		}
	}
}

func (s *Store) isDuplicate() bool { return s.standing.duplicate.Load() }

// displaced returns why the store is displaced, or nil.
func (s *Store) displaced() error {
	if reason := s.standing.displacedBecause.Load(); reason != nil {
		return errRefused(*reason)
	}
	return nil
}

func errRefused(reason string) error {
	return fmt.Errorf("the other stores refuse this one: %s", reason)
}

// refused returns an error with the refusal, or nil.
func (s *Store) refused() error {
	if reason := s.refusal(); reason != "" {
		return errRefused(reason)
	}
	return nil
}

// refusal returns why the store is displaced, or "". It also reports a store that has met no member since its start, and finds another
// cluster at the addresses of most. Such a store still leads and votes where it can.
func (s *Store) refusal() string {
	if reason := s.standing.displacedBecause.Load(); reason != nil {
		return *reason
	}
	known, taken := s.registry.addresses(), 0
	st := &s.standing
	st.mu.Lock()
	defer st.mu.Unlock()
	for id, address := range known {
		if st.foreign[id] == address {
			taken++
		}
	}
	if 2*taken > len(known) && !st.isAccepted() {
		return s.otherFolder()
	}
	return ""
}

// verdictTimeout is how long after its start a store that has moved lets clients wait for a member's verdict. That takes a probe at most.
const verdictTimeout = probeTimeout + probeTimeout/2

// mayBeCopy reports whether the store has moved, and no member has accepted it since, by a verdict or by replicating with it.
func (s *Store) mayBeCopy() bool {
	select {
	case <-s.standing.judged:
		return false
	default:
		n := s.openedNode.Load()
		return s.standing.hasMoved && (n == nil || len(n.Partners().Serving) == 0)
	}
}

// awaitVerdict lets the first clients of a store that has moved get the others' addresses, or else the refusal.
func (s *Store) awaitVerdict() {
	if left := verdictTimeout - time.Since(s.openedAt); s.standing.hasMoved && left > 0 && !s.isDuplicate() {
		select {
		case <-s.standing.judged:
		case <-time.After(left):
		}
	}
}

// noteMember records that an id is used by the member that it belongs to.
func (s *Store) noteMember(storeID uint64) {
	s.standing.mu.Lock()
	defer s.standing.mu.Unlock()
	delete(s.standing.foreign, storeID)
}

// noteForeign records a store of another cluster with the same id.
func (s *Store) noteForeign(known *roster, other *rpcpb.StoreIdentity) {
	id, st := other.GetStoreId(), &s.standing
	if id == s.cfg.StoreID || s.receiver.IsConnected(id) {
		return
	}
	lost := s.mayHaveLostFolder(known, other)
	st.mu.Lock()
	defer st.mu.Unlock()
	if _, seen := st.foreign[id]; !seen {
		s.warnOfForeign(other)
	}
	st.foreign[id] = recordOf(other, id).GetAddress()
	if reason := s.otherFolder(); lost && 2*len(st.foreign) > len(other.GetStores()) {
		s.displace(&reason, false)
	}
}

// mayHaveLostFolder reports whether this store may be the only initial one of the other's cluster. With an empty folder, that store has
// nobody to ask, and starts a cluster of its own. It gives way to a running majority of the first cluster if it has no keys, or if that
// cluster was already running when the folder was created.
func (s *Store) mayHaveLostFolder(known *roster, other *rpcpb.StoreIdentity) bool {
	ranFirst := s.disk.Incarnation() == 1 && other.GetUptimeMicros() > time.Since(s.startedAt).Microseconds()
	return len(known.stores) == 1 && (ranFirst || !s.node.HasKeys())
}

func (s *Store) warnOfForeign(other *rpcpb.StoreIdentity) {
	s.cfg.Logger.Warn("refused a store that knows other data folders than this one: one of the two has lost its folder, "+
		"or is left from an earlier cluster with the same --peers; stop that one",
		"store", s.cfg.StoreID, "other", other.GetStoreId(), "address", recordOf(other, other.GetStoreId()).GetAddress())
}
