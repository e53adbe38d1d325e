package gateway

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/server/client"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/live/journal/journaltest"
	"raftplay/server/internal/live/node"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// disk is a disk in memory. A crash resets it to the last sync.
type disk struct {
	mu       sync.Mutex
	memory   *engine.Memory
	observed atomic.Pointer[engine.Snapshot]
}

func newDisk() *disk {
	d := &disk{memory: engine.NewMemory()}
	d.publish()
	return d
}

func (d *disk) publish() {
	frozen := d.memory.Snapshot()
	d.observed.Store(&frozen)
}

func (d *disk) Get(key []byte) ([]byte, bool, error) { return (*d.observed.Load()).Get(key) }

func (d *disk) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*d.observed.Load()).Ascend(from, to, visit)
}

func (d *disk) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*d.observed.Load()).Descend(from, to, visit)
}

// Snapshot returns one that the caller closes, which the observed one must not be.
func (d *disk) Snapshot() engine.Snapshot {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.memory.Snapshot()
}

func (d *disk) Commit(b *engine.Batch, sync bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.memory.Write(b); err != nil {
		return err
	}
	if sync {
		if err := d.memory.Sync(); err != nil {
			return err
		}
	}
	d.publish()
	return nil
}

// liveStores runs three live stores in this process. Their gRPC connections are in memory, so that they work in synctest.Test. Raft
// messages between them go through channels, so that links can be cut.
type liveStores struct {
	t       *testing.T
	ctx     context.Context
	cluster [4]*member
	lastID  atomic.Uint64
	work    sync.WaitGroup

	mu  sync.Mutex
	cut map[[2]uint64]bool
}

type member struct {
	id          uint64
	disk        *disk
	address     string
	incarnation uint64
	node        *node.Node
	journal     *journal.Journal
	journalFile journaltest.File
	listener    *bufconn.Listener
	served      *grpc.Server
	api         *api.Server
	inbox       chan func(*node.Node)
}

func startLiveStores(t *testing.T) *liveStores {
	c := &liveStores{t: t, cut: map[[2]uint64]bool{}}
	c.lastID.Store(1_000)
	ctx, cancel := context.WithCancel(context.Background())
	c.ctx = ctx
	for id := uint64(1); id <= 3; id++ {
		c.cluster[id] = &member{id: id, disk: newDisk(), address: fmt.Sprint("store:", id), inbox: make(chan func(*node.Node), 4_096)}
	}
	for id := uint64(1); id <= 3; id++ {
		if err := c.start(id); err != nil {
			t.Fatal(err)
		}
		c.work.Go(func() { c.carry(c.cluster[id]) })
	}
	t.Cleanup(func() {
		for id := uint64(1); id <= 3; id++ {
			c.stop(id)
		}
		cancel()
		c.work.Wait()
	})
	return c
}

// carry delivers messages to the store's current node.
func (c *liveStores) carry(m *member) {
	for {
		select {
		case deliver := <-m.inbox:
			c.mu.Lock()
			n := m.node
			c.mu.Unlock()
			if n != nil {
				deliver(n)
			}
		case <-c.ctx.Done():
			return
		}
	}
}

// link sends the messages of one store.
type link struct {
	c           *liveStores
	from        *member
	incarnation uint64
}

func (w link) Send(to uint64, p *rpcpb.MessageEnvelope) error {
	w.c.mu.Lock()
	cut := w.c.cut[[2]uint64{w.from.id, to}]
	w.c.mu.Unlock()
	if cut {
		return errors.New("the link is cut")
	}
	select {
	case w.c.cluster[to].inbox <- func(n *node.Node) { n.Deliver(w.from.id, w.incarnation, p) }:
		return nil
	default:
		return errors.New("the queue to the store is full")
	}
}

// service adapts a node to api.Store.
type service struct {
	*node.Node
	journal *journal.Journal
}

func (s service) ServeJournal(ctx context.Context, request *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error {
	return s.journal.Serve(ctx, request, send)
}

func (s service) Watch(perSecond uint32) (api.Watcher, error) { return s.Node.Watch(perSecond) }

func (c *liveStores) start(id uint64) error {
	m := c.cluster[id]
	m.incarnation++
	cfg := node.Config{
		ClusterID: 7, Store: store.DefaultConfig(), Disk: m.disk, Transport: link{c, m, m.incarnation},
		Address: m.address, Version: "test", Addresses: c.addresses,
		Bootstrap: &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}},
	}
	for other := uint64(1); other <= 3; other++ {
		cfg.Bootstrap.Peers = append(cfg.Bootstrap.Peers, &metapb.Peer{Id: 100 + other, StoreId: other, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	cfg.Store.StoreID, cfg.Store.Incarnation = id, m.incarnation
	cfg.Store.AllocateID = func(store.IDKind) uint64 { return c.lastID.Add(1) }
	cfg.Store.TickMicros, cfg.Store.HeartbeatTicks, cfg.Store.ElectionTicksMin = 20_000, 2, 10
	m.journal = journal.Open(journal.Config{ClusterID: 7, StoreID: id, DiskID: id, Incarnation: m.incarnation, File: &m.journalFile})
	cfg.Journal = m.journal
	n, err := node.Open(cfg)
	if err != nil {
		return err
	}
	if m.api, err = api.New(api.Config{Store: service{n, m.journal}}); err != nil {
		return err
	}
	m.served = grpc.NewServer()
	m.api.Register(m.served)
	m.api.SetServing(true)
	served, listener := m.served, bufconn.Listen(64<<10)
	c.work.Go(func() { _ = served.Serve(listener) }) // returns after Stop
	c.mu.Lock()
	m.node, m.listener = n, listener
	c.mu.Unlock()
	return nil
}

func (c *liveStores) addresses() map[uint64]string {
	return map[uint64]string{1: c.cluster[1].address, 2: c.cluster[2].address, 3: c.cluster[3].address}
}

func (c *liveStores) dial(ctx context.Context, address string) (net.Conn, error) {
	c.mu.Lock()
	listener := c.cluster[1+slices.IndexFunc(c.cluster[1:], func(m *member) bool { return m.address == address })].listener
	c.mu.Unlock()
	conn, err := listener.DialContext(ctx)
	if err != nil && ctx.Err() == nil {
		return nil, errDown // as a closed port does
	}
	return conn, err
}

func (c *liveStores) stop(id uint64) {
	m := c.cluster[id]
	c.mu.Lock()
	n := m.node
	m.node = nil
	c.mu.Unlock()
	if n == nil {
		return
	}
	n.Kill()
	m.journal.Kill()
	m.api.Close()
	m.served.Stop()
}

// Crash simulates the crash of a store's process.
func (c *liveStores) Crash(id uint64) error {
	c.stop(id)
	d := c.cluster[id].disk
	d.mu.Lock()
	defer d.mu.Unlock()
	d.memory.Crash(0)
	d.publish()
	return nil
}

func (c *liveStores) Restart(id uint64) error { return c.start(id) }

func (c *liveStores) Cut(links []*sessionpb.Link) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range links {
		c.cut[[2]uint64{l.GetFromStore(), l.GetToStore()}] = l.GetCut()
	}
	return nil
}

// open returns a gateway that is connected to the stores through a client.
func (c *liveStores) open() (*Gateway, *client.Client) {
	c.t.Helper()
	return c.openWith(Config{Limits: Limits{EventsPerSecondMax: 20_000}})
}

func (c *liveStores) openWith(cfg Config) (*Gateway, *client.Client) {
	c.t.Helper()
	cl, err := client.Open(client.Config{Endpoints: []string{c.cluster[1].address, c.cluster[2].address, c.cluster[3].address}, Dial: c.dial})
	if err != nil {
		c.t.Fatal(err)
	}
	cfg.Cluster, cfg.Operator, cfg.Version = NewClientCluster(cl), c, "test"
	cfg.Embedded, cfg.ReportsHealth = true, true
	g, err := Open(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() {
		if err := errors.Join(g.Close(), cl.Close()); err != nil {
			c.t.Error(err)
		}
	})
	return g, cl
}

// until requests frames until a condition holds, for at most a minute.
func (w *testViewer) until(what string, holds func() bool) {
	w.t.Helper()
	for end := time.Now().Add(time.Minute); !holds(); {
		if w.request(); time.Now().After(end) || w.closed != "" {
			w.t.Fatalf("timed out waiting: %s (closed %q, unreachable %v)", what, w.closed, w.status.GetLive().GetUnreachable())
		}
	}
}

// leader returns the store that leads a region in the viewer's state, or 0.
func (w *testViewer) leader(regionID uint64) uint64 {
	if w.state == nil {
		return 0
	}
	for _, s := range w.state.Stores {
		if p := event.Peer(s, regionID); s.Up && p.GetRole() == sessionpb.Role_ROLE_LEADER {
			return s.Id
		}
	}
	return 0
}

// act carries out an action as an operator, and fails the test if it is refused.
func (w *testViewer) act(id uint64, a *sessionpb.Action) {
	w.t.Helper()
	w.request(actCommand(id, a))
	w.until("a reply", func() bool { return w.replies[id] != nil })
	if r := w.replies[id]; r.Failure != "" {
		w.t.Fatalf("%v: %s", a, r.Failure)
	}
}

func splitAction(key string) *sessionpb.Action {
	return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{
		Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte(key)}}}}}}}
}

func compactAction() *sessionpb.Action {
	return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: 1},
		Admin:  &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}}}}}}
}

// Three real stores work under load, crash, split and compact. Whenever one reports its state, the events so far must have
// led to the same state.
func TestStateReportsOfRealStoresMatchTheirEvents(t *testing.T) {
	synctest.Test(t, testStateReportsOfRealStores)
}

func testStateReportsOfRealStores(t *testing.T) {
	c := startLiveStores(t)
	g, cl := c.open()
	v := attach(t, g, operator, nil)
	v.strict = true
	v.until("a leader", func() bool { return v.leader(1) != 0 })

	var compared atomic.Int64
	var wrong atomic.Pointer[string]
	w := g.watch
	w.mu.Lock()
	answered := w.merger.onStateReported
	w.merger.onStateReported = func(reported *sessionpb.StoreState, leftOut uint64) {
		s := w.merger.store(reported.Id)
		if have := w.merger.state.Store(reported.Id); s.reported && leftOut == 0 {
			compared.Add(1)
			if a, b := comparableStore(have), comparableStore(reported); !proto.Equal(a, b) {
				text := fmt.Sprintf("the events led to S%d being\n%v\nbut it is\n%v", reported.Id, a, b)
				wrong.CompareAndSwap(nil, &text)
			}
		}
		answered(reported, leftOut)
	}
	w.mu.Unlock()

	load := make(chan error, 1)
	stop := make(chan struct{})
	go func() {
		for i := 0; ; i++ {
			select {
			case <-stop:
				load <- nil
				return
			case <-time.After(25 * time.Millisecond):
			}
			key := fmt.Appendf(nil, "key-%03d", i*37%300)
			if err := cl.Put(t.Context(), key, fmt.Appendf(nil, "value %d", i)); err != nil {
				load <- err
				return
			}
		}
	}()
	keyframe := &sessionpb.Command{Id: 1, Command: &sessionpb.Command_GetKeyframe{GetKeyframe: &sessionpb.GetKeyframe{}}}
	checkKeyframes := func(times int) {
		for range times {
			keys := v.keyframes
			v.request(keyframe)
			v.until("a keyframe", func() bool { return v.keyframes > keys })
			time.Sleep(20 * time.Millisecond)
		}
	}
	checkKeyframes(4)
	v.act(10, splitAction("key-150"))
	checkKeyframes(3)
	follower := v.leader(1)%3 + 1
	v.act(11, &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: follower}}})
	v.until("the store is gone", func() bool { return len(v.status.Live.Unreachable) == 1 && !v.state.Store(follower).Up })
	if peers := v.state.Store(follower).Peers; len(peers) != 2 {
		t.Errorf("of the crashed store %d peers are shown", len(peers))
	}
	v.act(12, compactAction())
	v.act(13, &sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: follower}}})
	v.until("the store is back", func() bool { return len(v.status.Live.Unreachable) == 0 && v.state.Store(follower).Up })
	checkKeyframes(4)
	v.act(14, &sessionpb.Action{Action: &sessionpb.Action_Partition{Partition: &sessionpb.Partition{
		Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{{StoreIds: []uint64{v.leader(1)}}}}}})
	checkKeyframes(2)
	v.act(15, &sessionpb.Action{Action: &sessionpb.Action_Heal{Heal: &sessionpb.Heal{}}})
	checkKeyframes(3)
	close(stop)
	if err := <-load; err != nil {
		t.Error(err)
	}
	if text := wrong.Load(); text != nil {
		t.Error(*text)
	}
	if n := compared.Load(); n < 30 {
		t.Errorf("only %d state reports were compared", n)
	}
	if v.compared < 10 {
		t.Errorf("only %d keyframes were compared with the viewer's state", v.compared)
	}
	t.Logf("%d state reports and %d keyframes compared, %d events shown, %d missed", compared.Load(), v.compared, v.seq, v.missed)

	v.act(16, putAction())
	v.until("the put is applied everywhere", func() bool {
		for _, s := range v.state.Stores {
			if !hasKey(s, "k") {
				return false
			}
		}
		return true
	})
}

func hasKey(s *sessionpb.StoreState, key string) bool {
	for _, p := range s.Peers {
		if slices.ContainsFunc(p.Keys, func(k *sessionpb.KeyChange) bool { return string(k.Key) == key }) {
			return true
		}
	}
	return false
}

// What a user types in the page gets the same answers as with `raftplay ctl`: reads continue in the next region, and a viewer may
// read.
func TestCommandsOnRealStores(t *testing.T) { synctest.Test(t, testCommandsOnRealStores) }

func testCommandsOnRealStores(t *testing.T) {
	c := startLiveStores(t)
	g, _ := c.open()
	admin, reader := attach(t, g, operator, nil), attach(t, g, viewer, nil)
	propose := func(storeID uint64, request *raftcmdpb.RaftCommandRequest) *sessionpb.Action {
		return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{StoreId: storeID, Request: request}}}
	}
	put := func(key, value string) *sessionpb.Action {
		return propose(0, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{
			Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}}})
	}
	// Nobody has waited for a leader.
	admin.act(1, put("a", "1"))
	admin.act(2, put("m", "3"))
	admin.act(3, splitAction("m"))
	id := uint64(0)
	ask := func(a *sessionpb.Action) *raftcmdpb.RaftCommandResponse {
		t.Helper()
		id++
		reader.act(id, a)
		return reader.replies[id].GetAct().GetResponse()
	}
	one := func(r *raftcmdpb.Request) *sessionpb.Action {
		return propose(0, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{r}})
	}
	seek := ask(one(&raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: []byte("c")}}}))
	if got := seek.GetResponses()[0].GetSeek(); string(got.GetKey()) != "m" || string(got.GetValue()) != "3" {
		t.Errorf("seek c finds %v", got)
	}
	for _, reverse := range []bool{false, true} {
		scan := ask(one(&raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
			StartKey: []byte("a"), EndKey: []byte("z"), Limit: 10, Reverse: reverse}}}))
		if got := scan.GetResponses()[0].GetScan(); len(got.GetPairs()) != 2 || got.GetMore() {
			t.Errorf("scan a z, reverse %v, finds %v", reverse, got)
		}
	}
	for store := uint64(1); store <= 3; store++ {
		status := ask(propose(store, &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: 1},
			Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_PEER}})).GetStatus()
		if status.GetPeer().GetStoreId() != store || status.GetDetail().GetApplied() == 0 {
			t.Errorf("S%d describes itself as %v", store, status)
		}
	}
	reader.request(actCommand(100, put("a", "2")))
	reader.until("a reply", func() bool { return reader.replies[100] != nil })
	if r := reader.replies[100]; !strings.HasPrefix(r.GetFailure(), "only operators can") {
		t.Errorf("a viewer writes: %v", r)
	}
}
