package transport

import (
	"slices"
	"sync"
	"time"
)

// senders knows which stores are connected to this one. It is safe for concurrent use.
type senders struct {
	mu      sync.Mutex
	byStore map[uint64]*openStreams
}

type openStreams struct {
	count    int
	openedAt time.Time // of the newest one
}

// open counts a stream of a store, until end is called.
func (s *senders) open(storeID uint64) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byStore == nil {
		s.byStore = map[uint64]*openStreams{}
	}
	streams := s.byStore[storeID]
	if streams == nil {
		streams = &openStreams{}
		s.byStore[storeID] = streams
	}
	streams.count++
	streams.openedAt = time.Now()
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if streams.count--; streams.count == 0 {
			delete(s.byStore, storeID)
		}
	}
}

// Heard returns the stores that have a stream to this one, and have just pinged it, in ascending
// order. A stream alone proves nothing: it outlasts the failure of its sender's machine.
func (s *Server) Heard() (storeIDs []uint64) {
	s.senders.mu.Lock()
	defer s.senders.mu.Unlock()
	for id, streams := range s.senders.byStore {
		if time.Since(streams.openedAt) < 2*s.cfg.Limits.PingInterval {
			storeIDs = append(storeIDs, id)
		}
	}
	slices.Sort(storeIDs)
	return storeIDs
}
