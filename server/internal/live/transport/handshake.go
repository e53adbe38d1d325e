package transport

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// sender is the store that opened a stream.
type sender struct {
	storeID, incarnation, startID uint64
	// known is shared by all streams of the store.
	known *storeIncarnation
	// snapshots: the present request has a fragment of a snapshot chunk.
	snapshots bool
	invalid   int
}

// checkHeader accepts a stream if its header names this cluster, this store and a sender that its certificate, if any,
// allows.
func (s *Server) checkHeader(ctx context.Context, header *rpcpb.StreamHeader) (*sender, error) {
	from := header.GetFromStore()
	switch {
	case header == nil:
		return nil, s.refuse(0, "the stream has no header")
	case header.GetClusterId() != s.cfg.ClusterID:
		return nil, s.refuse(from, "this store belongs to cluster %d, not to cluster %d", s.cfg.ClusterID, header.GetClusterId())
	case header.GetToStore() != s.cfg.StoreID:
		return nil, s.refuse(from, "this is S%d, not S%d", s.cfg.StoreID, header.GetToStore())
	case from == 0:
		return nil, s.refuse(from, "the header of the stream has no store id")
	case from == s.cfg.StoreID:
		return nil, s.refuse(from, "the sender has this store's own id, S%d: another process uses the same id, or the store lists its own address as another store's", from)
	case header.GetFromIncarnation() == 0:
		return nil, s.refuse(from, "the header of the stream has no incarnation of S%d", from)
	case len(header.GetFromAddress()) > addressBytesMax:
		return nil, s.refuse(from, "the address of S%d is longer than %d bytes", from, addressBytesMax)
	}
	if err := CheckCaller(ctx, from); err != nil {
		return nil, s.refuse(from, "%s", err)
	}
	if s.cfg.Admit != nil {
		if err := s.cfg.Admit(header); err != nil {
			return nil, s.refuse(from, "%s", err)
		}
	}
	known, reason := s.stores.admit(from, header.GetFromIncarnation(), header.GetFromAddress())
	if reason != "" {
		return nil, s.refuse(from, "%s", reason)
	}
	accepted := &sender{storeID: from, incarnation: header.GetFromIncarnation(), startID: header.GetFromStart(), known: known}
	if err := s.checkStart(accepted); err != nil {
		return nil, err
	}
	s.stores.countStream(from, 1)
	context.AfterFunc(ctx, func() { s.stores.countStream(from, -1) })
	if s.cfg.OnAddress != nil && header.GetFromAddress() != "" {
		s.cfg.OnAddress(from, header.GetFromAddress())
	}
	return accepted, nil
}

// checkStart returns the status that ends a stream if its sender has been restarted or refused since it was opened.
func (s *Server) checkStart(from *sender) error {
	if newest := from.known.incarnation.Load(); from.incarnation < newest {
		return s.refuse(from.storeID, "S%d has been restarted: its incarnation is %d, and this is %d", from.storeID, newest, from.incarnation)
	}
	if refused := from.known.refused.Load(); refused != nil && refused.startID == from.startID {
		return s.refuse(from.storeID, "%s", refused.reason)
	}
	return nil
}

// RefuseStart ends the streams of one start of a store, and accepts no others from it.
func (s *Server) RefuseStart(storeID, startID uint64, reason error) {
	s.stores.mu.Lock()
	defer s.stores.mu.Unlock()
	if s.stores.incarnations[storeID] == nil {
		s.stores.incarnations[storeID] = &storeIncarnation{}
	}
	s.stores.incarnations[storeID].refused.Store(&refusedStart{startID, reason})
}

type refusedStart struct {
	startID uint64
	reason  error
}

// refuse returns the status that ends a stream. It logs each new reason once per store.
func (s *Server) refuse(from uint64, format string, args ...any) error {
	reason := fmt.Sprintf(format, args...)
	s.refused.Add(1)
	if s.stores.isNewRefusal(from, reason) {
		s.cfg.Logger.Warn("refused a stream", "store", s.cfg.StoreID, "from", from, "reason", reason)
	}
	return status.Error(codes.FailedPrecondition, reason)
}

// storeRegistry remembers which stores have connected, their newest incarnations, and why they were refused last.
type storeRegistry struct {
	storesMax int

	mu           sync.Mutex
	incarnations map[uint64]*storeIncarnation
	refused      map[uint64]string
}

// storeIncarnation is the newest incarnation of a store that has connected, and its address.
type storeIncarnation struct {
	incarnation atomic.Uint64
	address     string
	refused     atomic.Pointer[refusedStart]
	streams     int // that are open, of any incarnation
}

func newStoreRegistry(storesMax int) *storeRegistry {
	return &storeRegistry{storesMax: storesMax, incarnations: map[uint64]*storeIncarnation{}, refused: map[uint64]string{}}
}

// admit registers a store, or returns why it is refused. If two processes claim to be the same store, the one that started
// later wins; within one incarnation there can be only one process, and thus one address.
func (c *storeRegistry) admit(store, incarnation uint64, address string) (known *storeIncarnation, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	seen := c.incarnations[store]
	switch {
	case seen == nil && len(c.incarnations) >= c.storesMax:
		return nil, fmt.Sprintf("S%d is one store too many: the limit is %d", store, c.storesMax)
	case seen == nil:
		seen = &storeIncarnation{}
		c.incarnations[store] = seen
	case incarnation < seen.incarnation.Load():
		return nil, fmt.Sprintf("S%d has been restarted: its incarnation %d is at %q, and this is incarnation %d at %q",
			store, seen.incarnation.Load(), seen.address, incarnation, address)
	case incarnation == seen.incarnation.Load() && address != seen.address:
		return nil, fmt.Sprintf("two processes run as S%d: its incarnation %d is at %q and at %q", store, incarnation, seen.address, address)
	}
	if incarnation > seen.incarnation.Load() {
		seen.address = address
		seen.incarnation.Store(incarnation)
		delete(c.refused, store)
	}
	return seen, ""
}

// countStream counts a stream of a store that has been admitted.
func (c *storeRegistry) countStream(store uint64, by int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.incarnations[store].streams += by
}

// IsConnected reports whether a store has a stream open. The streams of a store that has stopped answering pings are closed.
func (s *Server) IsConnected(storeID uint64) bool {
	s.stores.mu.Lock()
	defer s.stores.mu.Unlock()
	seen := s.stores.incarnations[storeID]
	return seen != nil && seen.streams > 0
}

// isNewRefusal reports whether the reason differs from the store's last one. It remembers reasons for at most storesMax
// stores.
func (c *storeRegistry) isNewRefusal(store uint64, reason string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	last, known := c.refused[store]
	if last == reason || !known && len(c.refused) >= c.storesMax {
		return false
	}
	c.refused[store] = reason
	return true
}
