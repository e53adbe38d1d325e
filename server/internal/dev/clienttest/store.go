package clienttest

import (
	"cmp"
	"errors"
	"iter"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/test/bufconn"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const leader = raft.StateLeader

// testStore is one store with its engine, its loop and its address.
type testStore struct {
	c           *Cluster
	id          uint64
	engine      *engine.Memory
	address     string
	incarnation uint64
	hidden      atomic.Bool
	lost        atomic.Pointer[[]uint64] // the stores that it describes as lost

	listener net.Listener
	pipes    atomic.Pointer[bufconn.Listener] // the same, if it is in memory
	api      *api.Server
	server   *grpc.Server
	served   chan struct{}

	mu     sync.Mutex
	inputs []input
	up     bool
	paused bool
	wake   wait.Signal
	quit   chan struct{}
	ended  chan struct{}

	watchers map[*watcher]bool // of the loop alone
	ticks    uint64
}

// input is a message, a command or a function for the loop.
type input struct {
	message  *store.Message
	request  *raftcmdpb.RaftCommandRequest
	callback store.Callback
	work     func(*store.Store)
}

func (ts *testStore) listen(address string) {
	ts.c.t.Helper()
	if ts.c.options.InMemory {
		ts.pipes.Store(bufconn.Listen(64 << 10))
		ts.listener = ts.pipes.Load()
		return
	}
	var err error
	ts.listener, err = net.Listen("tcp", address)
	ts.c.must(err)
	if ts.address == "" {
		ts.address = ts.listener.Addr().String() // kept for restarts
	}
}

func (ts *testStore) start() {
	ts.c.t.Helper()
	ts.incarnation++
	cfg := store.DefaultConfig()
	began := time.Now()
	cfg.StoreID, cfg.Engine, cfg.Incarnation = ts.id, ts.engine, ts.incarnation
	cfg.Now = func() int64 { return time.Since(began).Microseconds() }
	cfg.TickMicros, cfg.ElectionTicksMin, cfg.HeartbeatTicks = tick.Microseconds(), electionTicksMin, heartbeatTicks
	cfg.AllocateID = func(store.IDKind) uint64 { return ts.c.lastID.Add(1) }
	cfg.Limits.ClientSessionsMax = cmp.Or(ts.c.options.ClientSessionsMax, cfg.Limits.ClientSessionsMax)
	s, err := store.Open(cfg)
	ts.c.must(err)
	ts.watchers = map[*watcher]bool{}
	ts.mu.Lock()
	ts.wake, ts.quit, ts.ended, ts.served = make(chan struct{}, 1), make(chan struct{}), make(chan struct{}), make(chan struct{})
	ts.up, ts.inputs = true, nil
	ts.mu.Unlock()
	go ts.loop(s)

	ts.api, err = api.New(api.Config{Store: ts, Tokens: ts.c.options.Tokens, Limits: ts.c.options.Limits})
	ts.c.must(err)
	options := ts.c.options.Limits.ServerOptions()
	if ts.c.options.TLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(ts.c.options.TLS)))
	}
	ts.server = grpc.NewServer(options...)
	ts.api.Register(ts.server)
	go func() {
		defer close(ts.served)
		_ = ts.server.Serve(ts.listener)
	}()
}

// crash stops the store. The engine loses what was not synced.
func (ts *testStore) crash() {
	ts.mu.Lock()
	was := ts.up
	ts.up = false
	ts.mu.Unlock()
	if !was {
		return
	}
	ts.server.Stop()
	<-ts.served
	close(ts.quit)
	<-ts.ended
	ts.engine.Crash(0)
}

// enqueue passes an input to the loop. It returns false if the store is down.
func (ts *testStore) enqueue(in input) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if !ts.up {
		return false
	}
	ts.inputs = append(ts.inputs, in)
	ts.wake.Notify()
	return true
}

// do runs work on the loop and waits for it, unless the store is down.
func (ts *testStore) do(work func(*store.Store)) {
	done := make(chan struct{})
	ts.mu.Lock()
	ended := ts.ended
	ts.mu.Unlock()
	if !ts.enqueue(input{work: func(s *store.Store) { work(s); close(done) }}) {
		return
	}
	select {
	case <-done:
	case <-ended:
	}
}

// loop passes inputs to the store, and does the work that it returns.
func (ts *testStore) loop(s *store.Store) {
	defer close(ts.ended)
	defer s.Stop()
	var batch []input
	for {
		select {
		case <-ts.quit:
			ts.drain(s)
			return
		case <-ts.wake:
		}
		ts.mu.Lock()
		batch, ts.inputs = ts.inputs, batch[:0]
		paused := ts.paused
		ts.mu.Unlock()
		for _, in := range batch {
			ts.apply(s, in)
		}
		clear(batch)
		for !paused {
			rd, owes := s.Ready()
			if !owes {
				break
			}
			ts.c.deliver(rd.Messages)
			if ts.engine.Write(rd.Batch) != nil || rd.MustSync && ts.engine.Sync() != nil {
				panic("clienttest: an engine in memory fails")
			}
			ts.c.deliver(rd.MessagesAfterSync)
			s.Advance()
		}
	}
}

func (ts *testStore) tick(s *store.Store) {
	ts.mu.Lock()
	paused := ts.paused
	ts.mu.Unlock()
	if !paused {
		s.Tick()
		ts.ticks++
		ts.notifyWatchers()
	}
}

func (ts *testStore) apply(s *store.Store, in input) {
	switch {
	case in.work != nil:
		in.work(s)
	case in.message != nil:
		_ = s.Step(*in.message)
	default:
		s.Propose(in.request, in.callback)
	}
}

// drain stops the store, which fails all pending commands, and those that are still queued.
func (ts *testStore) drain(s *store.Store) {
	s.Stop()
	ts.mu.Lock()
	late := ts.inputs
	ts.inputs = nil
	ts.mu.Unlock()
	for _, in := range late {
		if in.request != nil {
			s.Propose(in.request, in.callback)
		}
	}
	for w := range ts.watchers {
		w.end()
	}
}

// Propose implements api.Store.
func (ts *testStore) Propose(req *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	if ts.c.options.NamesNoRegion && req.GetHeader() != nil {
		req.Header.WantsRegion = false
	}
	ts.enqueue(input{request: req, callback: callback}) // if it is down, its connections are closed too
}

// Export implements api.Store. It does not ask a quorum whether this store leads the region.
func (ts *testStore) Export(key []byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	return func(yield func(*rpcpb.ExportResponse, error) bool) {
		var export *store.RegionExport
		ts.do(func(s *store.Store) { export = s.Export(key) })
		if export == nil {
			yield(nil, errors.New("the store has no such region"))
			return
		}
		defer export.Close()
		if !yield(&rpcpb.ExportResponse{Region: &rpcpb.ExportedRegion{Region: export.Region, Index: export.Index, Term: export.Term}}, nil) {
			return
		}
		for pairs, err := range export.Chunks(1 << 10) {
			if !yield(&rpcpb.ExportResponse{Pairs: pairs}, err) {
				return
			}
		}
	}
}

// describeRegionsMax is small, so that tests with several regions need several descriptions.
const describeRegionsMax = 1

// Describe implements api.Store.
func (ts *testStore) Describe(fromRegion uint64) *rpcpb.DescribeResponse {
	version := cmp.Or(ts.c.options.Versions[ts.id], "test")
	d := &rpcpb.DescribeResponse{ClusterId: ts.c.options.ClusterID, StoreId: ts.id, Version: version}
	if lost := ts.lost.Load(); lost != nil {
		d.LostStores = *lost
	}
	for _, other := range ts.c.stores {
		if !other.hidden.Load() && !slices.Contains(d.LostStores, other.id) {
			d.Stores = append(d.Stores, &rpcpb.StoreAddress{StoreId: other.id, Address: other.address})
		}
	}
	ts.do(func(s *store.Store) {
		for _, id := range s.RegionIDs() {
			view, _ := s.PeerStatus(id)
			if view.Uninitialized || id < fromRegion {
				continue
			}
			if len(d.Regions) == describeRegionsMax {
				d.NextRegionId = id
				return
			}
			d.Regions = append(d.Regions, &rpcpb.RegionInfo{Region: s.Region(id), Leader: region.Peer(s.Region(id), view.Leader), Term: view.Term})
		}
	})
	return d
}
