package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/engine"
	"raftplay/core/store"
)

// cluster is a cluster of live stores in one process.
type cluster struct {
	t       testing.TB
	network *testNetwork
	disks   map[uint64]*memoryDisk
	nodes   map[uint64]*Node
	region  *metapb.Region
	// configure changes the configuration of each store.
	configure func(*Config)
}

func newCluster(t testing.TB, stores int, configure func(*Config)) *cluster {
	c := &cluster{
		t: t, disks: map[uint64]*memoryDisk{}, nodes: map[uint64]*Node{}, configure: configure,
		network: &testNetwork{
			nodes: map[uint64]*Node{}, incarnations: map[uint64]uint64{}, links: map[[2]uint64]chan *rpcpb.MessageEnvelope{}, done: make(chan struct{}),
		},
		region: &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}},
	}
	for id := uint64(1); id <= uint64(stores); id++ {
		c.region.Peers = append(c.region.Peers, &metapb.Peer{Id: 100 + id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	for id := uint64(1); id <= uint64(stores); id++ {
		c.disks[id] = newMemoryDisk()
		c.open(id)
	}
	t.Cleanup(c.close)
	return c
}

func (c *cluster) config(id uint64) Config {
	cfg := Config{
		ClusterID: 7, Store: store.DefaultConfig(), Disk: c.disks[id], Transport: testTransport{c.network, id},
		Address: fmt.Sprintf("127.0.0.1:%d", 7000+id), Version: "test", Bootstrap: c.region,
	}
	c.network.mu.Lock()
	c.network.incarnations[id]++
	cfg.Store.StoreID, cfg.Store.Incarnation = id, c.network.incarnations[id]
	c.network.mu.Unlock()
	if c.configure != nil {
		c.configure(&cfg)
	}
	return cfg
}

func (c *cluster) open(id uint64) *Node {
	c.t.Helper()
	n, err := Open(c.config(id))
	if err != nil {
		c.t.Fatal(err)
	}
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.nodes[id], c.network.nodes[id] = n, n
	return n
}

// kill cuts the power of several stores at once: what they did not sync is lost.
func (c *cluster) kill(ids ...uint64) {
	c.network.mu.Lock()
	for _, id := range ids {
		delete(c.network.nodes, id)
	}
	c.network.mu.Unlock()
	for _, id := range ids {
		c.disks[id].crash()
	}
	for _, id := range ids {
		c.nodes[id].Kill()
		c.disks[id].crash() // loses what the store wrote in between
	}
}

func (c *cluster) close() {
	for _, n := range c.nodes {
		n.Kill()
	}
	select {
	case <-c.network.done:
	default:
		close(c.network.done)
	}
	c.network.work.Wait()
}

// leader waits until all running stores know the same leader, and returns its store.
func (c *cluster) leader() uint64 {
	c.t.Helper()
	for range 10_000 {
		if id := c.agreedLeader(); id != 0 {
			return id
		}
		time.Sleep(5 * time.Millisecond)
	}
	c.t.Fatal("no leader")
	return 0
}

// agreedLeader returns the leader that all running stores know, or 0.
func (c *cluster) agreedLeader() uint64 {
	leader := uint64(0)
	for _, n := range c.nodes {
		select {
		case <-n.Done():
			continue
		default:
		}
		regions := n.Describe(0).GetRegions()
		if len(regions) == 0 {
			return 0
		}
		of := regions[0].GetLeader().GetStoreId()
		if of == 0 || leader != 0 && of != leader {
			return 0
		}
		leader = of
	}
	if n := c.nodes[leader]; n == nil || n.Stats().Leaders == 0 {
		return 0
	}
	return leader
}

func put(key, value string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{{
		Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}}}
}

func get(key string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{{
		Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}}}
}

// propose waits for the response to a command.
func propose(n *Node, req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandResponse {
	answer := make(chan *raftcmdpb.RaftCommandResponse, 2)
	n.Propose(req, func(resp *raftcmdpb.RaftCommandResponse) { answer <- resp })
	return <-answer
}

// mustPut writes a key through the current leader.
func (c *cluster) mustPut(key, value string) {
	c.t.Helper()
	for range 100 {
		resp := propose(c.nodes[c.leader()], put(key, value))
		if resp.GetHeader().GetError() == nil {
			return
		}
	}
	c.t.Fatalf("%s could not be put", key)
}

// mustGet reads a key through the current leader.
func (c *cluster) mustGet(key string) string {
	c.t.Helper()
	for range 100 {
		resp := propose(c.nodes[c.leader()], get(key))
		if resp.GetHeader().GetError() == nil {
			return string(resp.GetResponses()[0].GetGet().GetValue())
		}
	}
	c.t.Fatalf("%s could not be read", key)
	return ""
}

// drain reads a watcher's responses until stop returns true.
func drain(t testing.TB, w *Watcher, stop func(*rpcpb.WatchResponse) bool) {
	t.Helper()
	for {
		r, err := w.Next(context.Background())
		if errors.Is(err, io.EOF) {
			t.Fatal("the watcher was closed")
		}
		if err != nil {
			t.Fatal(err)
		}
		if stop(r) {
			return
		}
	}
}

// testNetwork connects the nodes with a bounded channel and a goroutine for each link.
type testNetwork struct {
	mu           sync.Mutex
	nodes        map[uint64]*Node
	incarnations map[uint64]uint64
	links        map[[2]uint64]chan *rpcpb.MessageEnvelope
	cut          func(from, to uint64) bool
	done         chan struct{}
	work         sync.WaitGroup
}

// setCut cuts the links for which cut returns true; nil restores all. cut runs with mu held.
func (w *testNetwork) setCut(cut func(from, to uint64) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cut = cut
}

var errLinkFull = errors.New("the queue to the store is full")

// testTransport is the transport of one node.
type testTransport struct {
	w    *testNetwork
	from uint64
}

func (t testTransport) Send(to uint64, p *rpcpb.MessageEnvelope) error {
	w := t.w
	w.mu.Lock()
	link := w.links[[2]uint64{t.from, to}]
	cut := w.cut != nil && w.cut(t.from, to)
	if link == nil {
		link = make(chan *rpcpb.MessageEnvelope, 4_096)
		w.links[[2]uint64{t.from, to}] = link
		w.work.Add(1)
		go w.deliver(t.from, to, link)
	}
	w.mu.Unlock()
	if cut {
		return errors.New("the link is cut")
	}
	select {
	case link <- p:
		return nil
	default:
		return errLinkFull
	}
}

func (w *testNetwork) deliver(from, to uint64, link chan *rpcpb.MessageEnvelope) {
	defer w.work.Done()
	for {
		select {
		case p := <-link:
			w.mu.Lock()
			n, life := w.nodes[to], w.incarnations[from]
			w.mu.Unlock()
			if n != nil {
				n.Deliver(from, life, p)
			}
		case <-w.done:
			return
		}
	}
}

// memoryDisk is an in-memory disk. A crash reverts it to the last sync. Readers see the last committed batch and never wait.
type memoryDisk struct {
	mu     sync.Mutex
	memory *engine.Memory
	seen   atomic.Pointer[engine.Snapshot]
	// syncTime is how long a sync takes. Commit returns commitError, if set, and reads return readError.
	syncTime    time.Duration
	commitError error
	commits     int
	crashes     int
	readError   atomic.Pointer[error]
}

var _ Disk = (*memoryDisk)(nil)

func newMemoryDisk() *memoryDisk {
	d := &memoryDisk{memory: engine.NewMemory()}
	d.publish()
	return d
}

func (d *memoryDisk) publish() {
	frozen := d.memory.Snapshot()
	d.seen.Store(&frozen)
}

func (d *memoryDisk) Get(key []byte) ([]byte, bool, error) {
	if err := d.readError.Load(); err != nil {
		return nil, false, *err
	}
	return (*d.seen.Load()).Get(key)
}

func (d *memoryDisk) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*d.seen.Load()).Ascend(from, to, visit)
}

func (d *memoryDisk) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return (*d.seen.Load()).Descend(from, to, visit)
}

func (d *memoryDisk) Snapshot() engine.Snapshot {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.memory.Snapshot()
}

func (d *memoryDisk) Commit(b *engine.Batch, sync bool) error {
	d.mu.Lock()
	fails, takes, crashes := d.commitError, d.syncTime, d.crashes
	d.mu.Unlock()
	if fails != nil {
		return fails
	}
	if sync && takes > 0 {
		time.Sleep(takes)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.crashes != crashes {
		return errPowerCut // before the batch was written
	}
	d.commits++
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

var errPowerCut = errors.New("the power was cut")

// crash loses what was not synced, the current write included.
func (d *memoryDisk) crash() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.crashes++
	d.memory.Crash(0)
	d.publish()
}

func (d *memoryDisk) update(do func(*memoryDisk)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	do(d)
}
