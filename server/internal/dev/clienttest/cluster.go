package clienttest

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
	"raftplay/internal/testing/loopback"
	"raftplay/server/internal/live/api"
)

// Options configures a cluster. A zero means the default.
type Options struct {
	Stores    int    // default 3
	Spare     int    // additional stores without a region
	ClusterID uint64 // default 7
	Tokens    *api.Tokens
	Limits    api.Limits
	TLS       *tls.Config // nil: plain text
	// ClientSessionsMax is store.Limits.ClientSessionsMax.
	ClientSessionsMax int
	// InMemory does without sockets, so that the cluster can run on the clock of testing/synctest. Clients then need Cluster.Dial.
	InMemory bool
	// Versions are what the stores report, by id. The default is "test".
	Versions map[uint64]string
	// NamesNoRegion makes the stores ignore RequestHeader.wants_region, as those of 0.4 do.
	NamesNoRegion bool
}

// Ticks are short for fast elections: a follower campaigns after 100 to 200 ms.
const (
	tick              = 10 * time.Millisecond
	electionTicksMin  = 10
	heartbeatTicks    = 2
	eventuallyTimeout = time.Minute
)

// Cluster is a cluster in this process. Its methods fail the test on errors.
type Cluster struct {
	t       testing.TB
	options Options
	stores  []*testStore // by id - 1
	lastID  atomic.Uint64
	stopped chan struct{}
	ticking sync.WaitGroup

	mu  sync.RWMutex
	cut map[uint64]bool
}

// Start runs a cluster until the test ends. Store 1 becomes the first leader.
func Start(t testing.TB, o Options) *Cluster {
	t.Helper()
	o.Stores = cmp.Or(o.Stores, 3)
	o.ClusterID = cmp.Or(o.ClusterID, 7)
	c := &Cluster{t: t, options: o, stopped: make(chan struct{}), cut: map[uint64]bool{}}
	c.lastID.Store(1000)
	region := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := uint64(1); id <= uint64(o.Stores); id++ {
		region.Peers = append(region.Peers, &metapb.Peer{Id: 100 + id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	host := "127.0.0.1" // for which certificates are valid
	if o.TLS == nil {
		host = loopback.Host()
	}
	for id := uint64(1); id <= uint64(o.Stores+o.Spare); id++ {
		ts := &testStore{c: c, id: id, engine: engine.NewMemory()}
		batch := store.BootstrapStore(id, o.ClusterID)
		if id <= uint64(o.Stores) {
			batch = store.BootstrapWithRegion(id, o.ClusterID, region)
		}
		c.must(ts.engine.Write(batch))
		c.must(ts.engine.Sync())
		if o.InMemory {
			ts.address = fmt.Sprintf("store-%d", id)
		}
		ts.listen(net.JoinHostPort(host, "0"))
		c.stores = append(c.stores, ts)
	}
	t.Cleanup(c.stop)
	for _, ts := range c.stores {
		ts.start()
	}
	c.ticking.Go(c.tickStores)
	c.Campaign(1, 1)
	return c
}

// tickStores ticks one store after the other, each when it has handled its earlier inputs. So a heartbeat arrives within two ticks even on
// a busy machine, and leaders change only if a test causes that.
func (c *Cluster) tickStores() {
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-c.stopped:
			return
		}
		for _, ts := range c.stores {
			ts.do(ts.tick)
		}
	}
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *Cluster) stop() {
	close(c.stopped)
	c.ticking.Wait()
	for _, ts := range c.stores {
		ts.crash()
	}
}

// Endpoints returns the addresses of all stores.
func (c *Cluster) Endpoints() []string {
	var all []string
	for _, ts := range c.stores {
		all = append(all, ts.address)
	}
	return all
}

// Address returns the address of a store.
func (c *Cluster) Address(storeID uint64) string { return c.stores[storeID-1].address }

// Dial is the client.Config.Dial for a cluster with Options.InMemory.
func (c *Cluster) Dial(ctx context.Context, address string) (net.Conn, error) {
	for _, ts := range c.stores {
		if pipes := ts.pipes.Load(); pipes != nil && ts.address == address {
			return pipes.DialContext(ctx)
		}
	}
	return nil, fmt.Errorf("no store in memory has the address %s", address)
}

// Crash stops a store. It loses what was not synced, and its connections break.
func (c *Cluster) Crash(storeID uint64) { c.stores[storeID-1].crash() }

// Restart starts a crashed store at its old address.
func (c *Cluster) Restart(storeID uint64) {
	c.t.Helper()
	ts := c.stores[storeID-1]
	ts.listen(ts.address)
	ts.start()
}

// Hide sets whether the stores leave out a store's address when they describe the cluster, as they do before it has joined.
func (c *Cluster) Hide(storeID uint64, hidden bool) { c.stores[storeID-1].hidden.Store(hidden) }

// DeclareLost sets which stores a store describes as lost.
func (c *Cluster) DeclareLost(by uint64, lost ...uint64) { c.stores[by-1].lost.Store(&lost) }

// Cut separates a store from the other stores, or reconnects it. Clients still reach it.
func (c *Cluster) Cut(storeID uint64, isCut bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cut[storeID] = isCut
}

// Pause stops a store's loop, as a hanging disk would, or resumes it. A paused store accepts commands, but neither executes
// them nor ticks.
func (c *Cluster) Pause(storeID uint64, paused bool) {
	ts := c.stores[storeID-1]
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.paused = paused
}

func (c *Cluster) isCut(a, b uint64) bool {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.cut[a] || c.cut[b]
}

// deliver passes messages to their stores, which may be down.
func (c *Cluster) deliver(messages []store.Message) {
	for _, m := range messages {
		if m.ToStore == 0 || m.ToStore > uint64(len(c.stores)) || c.isCut(m.FromStore, m.ToStore) {
			continue
		}
		m := m.Clone()
		c.stores[m.ToStore-1].enqueue(input{message: &m})
	}
}

// Campaign makes a store's peer campaign until it leads. It cannot win while the others have a leader: see Transfer.
func (c *Cluster) Campaign(storeID, regionID uint64) {
	c.t.Helper()
	c.Eventually(fmt.Sprintf("S%d leads region %d", storeID, regionID), func() bool {
		leads := false
		c.stores[storeID-1].do(func(s *store.Store) {
			if view, ok := s.PeerStatus(regionID); ok && view.Role == leader {
				leads = true
			} else if ok {
				_ = s.Campaign(regionID)
			}
		})
		return leads
	})
}

// Transfer transfers the leadership of a region to a store, and waits until it leads.
func (c *Cluster) Transfer(regionID, toStore uint64) {
	c.t.Helper()
	c.Eventually(fmt.Sprintf("S%d leads region %d", toStore, regionID), func() bool {
		from := c.Leader(regionID)
		if from == 0 || from == toStore {
			return from == toStore
		}
		c.stores[from-1].do(func(s *store.Store) {
			s.Propose(&raftcmdpb.RaftCommandRequest{
				Header: &raftcmdpb.RequestHeader{RegionId: regionID, RegionEpoch: s.Region(regionID).GetRegionEpoch()},
				Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
					TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: toStore}}}},
			}, func(*raftcmdpb.RaftCommandResponse) {})
		})
		return false
	})
}

// Leader returns the store that leads a region in the latest term, or 0.
func (c *Cluster) Leader(regionID uint64) (storeID uint64) {
	var term uint64
	for _, ts := range c.stores {
		ts.do(func(s *store.Store) {
			if view, ok := s.PeerStatus(regionID); ok && view.Role == leader && view.Term > term {
				term, storeID = view.Term, ts.id
			}
		})
	}
	return storeID
}

// Change returns the change of one member, by its store.
func Change(kind raftcmdpb.PeerChangeType, storeID uint64) *raftcmdpb.ChangePeersRequest {
	return &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: storeID}}}}
}

// Data returns the pairs of a region that a store has applied.
func (c *Cluster) Data(storeID, regionID uint64) map[string]string {
	all := map[string]string{}
	c.stores[storeID-1].do(func(s *store.Store) {
		c.must(s.VisitPairs(regionID, func(key, value []byte, _ uint64) bool {
			all[string(key)] = string(value)
			return true
		}))
	})
	return all
}

// Eventually waits until a condition holds, and fails the test if that takes too long.
func (c *Cluster) Eventually(what string, holds func() bool) {
	c.t.Helper()
	for deadline := time.Now().Add(eventuallyTimeout); !holds(); time.Sleep(tick / 2) {
		if time.Now().After(deadline) {
			c.t.Fatalf("timed out after %v waiting until %s", eventuallyTimeout, what)
		}
	}
}
