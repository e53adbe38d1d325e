package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/internal/testing/leaktest"
	"raftplay/internal/testing/loopback"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const testCluster = 7

// testTimeout is generous, because the machine may be busy.
const testTimeout = time.Minute

func TestMain(m *testing.M) { leaktest.Main(m) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually waits until a condition holds.
func eventually(t testing.TB, what string, true func() bool) {
	t.Helper()
	for deadline := time.Now().Add(testTimeout); !true(); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// arrival is a message that an inbox has received.
type arrival struct {
	from, incarnation uint64
	envelope          *rpcpb.MessageEnvelope
}

// inbox records messages. It can block Deliver.
type inbox struct {
	mu       sync.Mutex
	arrivals []arrival
	closed   map[bool]chan struct{} // by whether it is for snapshot chunks; Deliver waits until the channel is closed
}

func (b *inbox) Deliver(from, incarnation uint64, p *rpcpb.MessageEnvelope) {
	b.mu.Lock()
	gate := b.closed[p.GetMessage().GetSnapshotChunk() != nil]
	b.mu.Unlock()
	if gate != nil {
		<-gate
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.arrivals = append(b.arrivals, arrival{from, incarnation, p})
}

// block makes Deliver wait, for messages or for snapshot chunks, until unblock is called.
func (b *inbox) block(t testing.TB, chunks bool) (open func()) {
	gate := make(chan struct{})
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed == nil {
		b.closed = map[bool]chan struct{}{}
	}
	b.closed[chunks] = gate
	open = sync.OnceFunc(func() {
		b.mu.Lock()
		delete(b.closed, chunks)
		b.mu.Unlock()
		close(gate)
	})
	t.Cleanup(open)
	return open
}

// ids returns the ids of a store's messages in the order of their arrival.
func (b *inbox) ids(from uint64) (ids []uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, a := range b.arrivals {
		if a.from == from {
			ids = append(ids, a.envelope.GetId())
		}
	}
	return ids
}

func (b *inbox) len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.arrivals)
}

func (b *inbox) has(from, id uint64) bool {
	for _, came := range b.ids(from) {
		if came == id {
			return true
		}
	}
	return false
}

// testStore is the transport and the server of a store.
type testStore struct {
	sawSnapshotTraffic atomic.Bool

	t                testing.TB
	id               uint64
	address          string
	server           *Server
	inbox            *inbox
	stop             func()
	transport        *Transport
	log              *logRecorder
	unreachable      chan uint64
	ignoresAddresses bool
	learns           atomic.Pointer[Transport] // set once the transport is open; the server starts earlier
	learned          atomic.Int64              // counts the calls of OnAddress
}

// setup configures a testStore. A zero means the default.
type setup struct {
	cluster, incarnation uint64
	// listen is the address to serve at. Default: a free port of the loopback interface.
	listen string
	// known are the initial addresses of other stores.
	known                map[uint64]string
	limits, serverLimits Limits
	client               func() *tls.Config
	serverTLS            *tls.Config
	options              []grpc.ServerOption
	// address is announced in stream headers instead of the real one.
	address string
	// ignoresAddresses: the store does not connect to the stores that connect to it. Otherwise they would learn its address
	// and bypass a proxy.
	ignoresAddresses bool
	// memory replaces TCP, in tests that are about time.
	memory *memoryNetwork
}

// patient returns limits in which the timeouts that are not set only end a test that hangs.
func patient(l Limits) Limits {
	l.ConnectTimeout, l.PingTimeout = cmp.Or(l.ConnectTimeout, testTimeout), cmp.Or(l.PingTimeout, testTimeout)
	return l
}

// fastRetries returns limits for tests that wait for reconnects.
func fastRetries() Limits {
	return Limits{BackoffMin: 5 * time.Millisecond, BackoffMax: 50 * time.Millisecond, UnreachableInterval: 10 * time.Millisecond}
}

// shortQueues returns limits for tests that fill a queue. It holds more than the windows of a connection.
func shortQueues() Limits {
	l := fastRetries()
	l.QueueBytesMax = connectionWindowBytes + streamWindowBytes
	return l
}

// newTestStore starts the server and the transport of a store.
func newTestStore(t testing.TB, id uint64, s setup) *testStore {
	t.Helper()
	st := &testStore{t: t, id: id, ignoresAddresses: s.ignoresAddresses, inbox: &inbox{}, log: &logRecorder{}, unreachable: make(chan uint64, 1_000)}
	if s.cluster == 0 {
		s.cluster = testCluster
	}
	if s.incarnation == 0 {
		s.incarnation = 1
	}
	st.serve(s)
	if s.address == "" {
		s.address = st.address
	}
	config := Config{
		SnapshotTraffic: func(uint64, bool) { st.sawSnapshotTraffic.Store(true) },
		ClusterID:       s.cluster, StoreID: id, Incarnation: s.incarnation, Address: s.address, Addresses: s.known, TLS: s.client,
		Unreachable: func(storeID uint64) { st.unreachable <- storeID }, Logger: slog.New(st.log), Limits: patient(s.limits),
	}
	if s.memory != nil {
		config.dial = s.memory.dial
	}
	var err error
	st.transport, err = Open(config)
	must(t, err)
	st.learns.Store(st.transport)
	t.Cleanup(st.transport.Close)
	return st
}

// serve starts only the server.
func (st *testStore) serve(s setup) {
	st.t.Helper()
	var listener net.Listener
	if s.memory != nil {
		listener, st.address = s.memory.listen()
	} else {
		host := "127.0.0.1" // for which certificates are valid
		if s.serverTLS == nil {
			host = loopback.Host()
		}
		var err error
		listener, err = net.Listen("tcp", cmp.Or(s.listen, net.JoinHostPort(host, "0")))
		must(st.t, err)
		st.address = listener.Addr().String()
	}
	s.serverLimits = patient(s.serverLimits)
	cluster := s.cluster
	if cluster == 0 {
		cluster = testCluster
	}
	st.server = NewServer(ServerConfig{
		SnapshotTraffic: func(uint64, bool) { st.sawSnapshotTraffic.Store(true) },
		ClusterID:       cluster, StoreID: st.id, Inbox: st.inbox, OnAddress: st.setAddress, Logger: slog.New(st.log), Limits: s.serverLimits,
	})
	options := append(ServerOptions(s.serverLimits), s.options...)
	if s.serverTLS != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(s.serverTLS)))
	}
	server := grpc.NewServer(options...)
	rpcpb.RegisterPeerServiceServer(server, st.server)
	rpcpb.RegisterLinkServiceServer(server, st.server)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener)
	}()
	st.stop = sync.OnceFunc(func() {
		server.Stop()
		<-served
	})
	st.t.Cleanup(st.stop)
}

func (st *testStore) setAddress(storeID uint64, address string) {
	st.learned.Add(1)
	if t := st.learns.Load(); t != nil && !st.ignoresAddresses && strings.HasPrefix(address, "127.") { // The others are made up.
		t.SetAddress(storeID, address)
	}
}

// status returns the state of the connection to a store.
func (st *testStore) status(to uint64) Status {
	for _, s := range st.transport.Status() {
		if s.StoreID == to {
			return s
		}
	}
	return Status{}
}

func (st *testStore) awaitConnected(to uint64) {
	st.t.Helper()
	eventually(st.t, fmt.Sprintf("S%d is connected to S%d", st.id, to), func() bool { return st.status(to).Connected })
}

// message returns a raft message whose entry has so many bytes.
func message(from, to, id uint64, bytes int) *rpcpb.MessageEnvelope {
	content := append([]byte{0x08, 0x08, 0x3a}, varint(bytes)...) // type and entry data of a raftpb.Message
	return &rpcpb.MessageEnvelope{Id: id, Message: &raftserverpb.RaftMessage{
		RegionId: 1, FromPeer: &metapb.Peer{Id: from, StoreId: from}, ToPeer: &metapb.Peer{Id: to, StoreId: to},
		RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}, Message: append(content, make([]byte, bytes)...),
	}}
}

func varint(n int) (b []byte) {
	for ; n >= 0x80; n >>= 7 {
		b = append(b, byte(n)|0x80)
	}
	return append(b, byte(n))
}

// chunk returns a snapshot chunk.
func chunk(from, to, id uint64, bytes int) *rpcpb.MessageEnvelope {
	p := message(from, to, id, 0)
	p.Message.Message = nil
	p.Message.Extra = &raftserverpb.RaftMessage_SnapshotChunk{
		SnapshotChunk: &raftserverpb.SnapshotChunk{SnapshotId: 1, Number: uint32(id), Message: make([]byte, bytes)},
	}
	return p
}

// logRecorder records log messages with their attributes.
type logRecorder struct {
	mu    sync.Mutex
	lines []string
}

func (j *logRecorder) Enabled(context.Context, slog.Level) bool { return true }
func (j *logRecorder) WithAttrs([]slog.Attr) slog.Handler       { return j }
func (j *logRecorder) WithGroup(string) slog.Handler            { return j }

func (j *logRecorder) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	r.Attrs(func(a slog.Attr) bool {
		text += fmt.Sprintf(" %s=%v", a.Key, a.Value)
		return true
	})
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, text)
	return nil
}

// count returns how many messages contain a text.
func (j *logRecorder) count(text string) (n int) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, state := range j.lines {
		if strings.Contains(state, text) {
			n++
		}
	}
	return n
}

// Status is the state of the connection to a store.
type Status struct {
	StoreID uint64
	// Address is the current one, or the one to try next.
	Address        string
	Connected, Cut bool
	// Waiting and WaitingBytes are the number and size of the queued messages.
	Waiting, WaitingBytes int
	// Sent and Dropped count messages, and Connects successful connections.
	Sent, Dropped, Connects uint64
	// LastError is why the connection or its snapshot stream failed last.
	LastError string
}

// Status returns the state of all connections, sorted by store id.
func (t *Transport) Status() []Status {
	t.mu.RLock()
	defer t.mu.RUnlock()
	all := make([]Status, 0, len(t.remotes))
	for _, id := range slices.Sorted(maps.Keys(t.remotes)) {
		all = append(all, t.remotes[id].status())
	}
	return all
}

func (r *remoteStore) status() Status {
	waiting, waitingBytes := r.messages.size()
	chunks, chunkBytes := r.snapshots.size()
	r.mu.Lock()
	defer r.mu.Unlock()
	return Status{
		StoreID: r.storeID, Address: r.addresses.current(), Connected: r.connected, Cut: r.cut,
		Waiting: waiting + chunks, WaitingBytes: waitingBytes + chunkBytes,
		Sent: r.sent.Load(), Dropped: r.dropped.Load(), Connects: r.connects.Load(), LastError: r.lastError,
	}
}

// ServerStats are the counters of a server.
type ServerStats struct {
	// Streams is the number of open streams.
	Streams int
	// Delivered and Invalid count messages, and Refused streams.
	Delivered, Invalid, Refused uint64
}

func (s *Server) Stats() ServerStats {
	return ServerStats{
		Streams: int(s.streams.Load()), Delivered: s.delivered.Load(), Invalid: s.invalid.Load(), Refused: s.refused.Load(),
	}
}
