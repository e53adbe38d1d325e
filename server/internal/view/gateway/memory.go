package gateway

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/journal"
)

// journalSource is a Cluster whose stores may keep journals. Its method is like that of client.Client.
type journalSource interface {
	ReadJournal(ctx context.Context, storeID uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error
}

// rememberInterval is how often the memory checks whether it needs a watch.
const rememberInterval = 250 * time.Millisecond

var errPaused = errors.New("the store is paused")

// memory reads the journals of the stores for as long as the gateway is open, so it keeps the journal of a store that stops. If a store
// keeps none, it keeps the stores watched, and the watch records what it sees (observer.go).
type memory struct {
	*journal.Reader
	// hasJournals says that the stores can be asked for them.
	hasJournals bool
	cancel      context.CancelFunc
	running     sync.WaitGroup

	mu sync.Mutex
	// paused has the stores that an operator has paused, and endRead ends the latest read of each store's journal.
	paused  map[uint64]bool
	endRead map[uint64]context.CancelCauseFunc
}

func (g *Gateway) startMemory() {
	cfg := journal.ReaderConfig{StoresMax: g.limits.StoresMax, Now: g.cfg.Now}
	source, hasJournals := g.cfg.Cluster.(journalSource)
	ctx, cancel := context.WithCancel(context.Background())
	m := &memory{hasJournals: hasJournals, cancel: cancel, paused: map[uint64]bool{}, endRead: map[uint64]context.CancelCauseFunc{}}
	if hasJournals {
		cfg.Read = func(ctx context.Context, storeID uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error {
			return m.readUnlessPaused(ctx, storeID, func(ctx context.Context) error { return source.ReadJournal(ctx, storeID, request, receive) })
		}
	}
	m.Reader = journal.NewReader(cfg)
	g.memory = m
	m.running.Go(func() {
		for hasJournals && !g.findJournals(ctx) && wait.Sleep(ctx, time.Second) {
			continue
		}
		for ok := true; ok; ok = wait.Sleep(ctx, rememberInterval) {
			g.mu.Lock()
			if m.needsWatch() && !g.closed {
				g.ensureWatch()
			}
			g.mu.Unlock()
		}
	})
}

// findJournals reports whether the cluster has named its stores. Their journals name those that join later.
func (g *Gateway) findJournals(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, discoverInterval)
	defer cancel()
	stores, err := g.cfg.Cluster.Stores(ctx)
	for _, s := range stores {
		g.memory.addStore(s.GetStoreId())
	}
	return err == nil
}

// readUnlessPaused runs read, which a pause of the store prevents or ends.
func (m *memory) readUnlessPaused(ctx context.Context, storeID uint64, read func(context.Context) error) error {
	ctx, endRead := context.WithCancelCause(ctx)
	defer endRead(nil)
	m.mu.Lock()
	m.endRead[storeID] = endRead
	paused := m.paused[storeID]
	m.mu.Unlock()
	if paused {
		return errPaused
	}
	err := read(ctx)
	return cmp.Or(context.Cause(ctx), err)
}

// The methods below take nil for the memory of a gateway that remembers nothing.

func (m *memory) addStore(storeID uint64) {
	if m != nil && m.hasJournals {
		m.AddStores(storeID)
	}
}

// setPaused keeps the journal of a paused store from being read, as that of a suspended process cannot be. The reader would
// otherwise take seconds to notice.
func (m *memory) setPaused(storeID uint64, paused bool) {
	if m == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.paused[storeID] = paused
	if endRead := m.endRead[storeID]; paused && endRead != nil {
		endRead(errPaused)
	}
}

// needsWatch reports whether some store has to be watched without a viewer.
func (m *memory) needsWatch() bool {
	return m != nil && (!m.hasJournals || len(m.WithoutJournal()) > 0)
}

func (m *memory) close() {
	if m != nil {
		m.cancel()
		m.running.Wait()
		m.Close()
	}
}
