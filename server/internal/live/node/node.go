package node

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/core/engine"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/health"
	"raftplay/server/internal/live/latency"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// ErrStopped is the error of calls on a store that has stopped.
var ErrStopped = errors.New("the store has stopped")

// Node is a live store. Its methods may be called from any goroutine. Only Stop and Kill wait for the disk or for other stores.
// Describe, Stop and Kill wait for the loop, so callbacks must not call them.
type Node struct {
	cfg       Config
	log       *slog.Logger
	startedAt time.Time

	// Input of the loop.
	messages    queue[inboundMessage]
	commands    queue[*command]
	tasks       queue[func(*loop)]
	unreachable struct {
		sync.Mutex
		stores []uint64
	}
	snapshotTraffic sync.Map // has a link as its key
	wakeup          wait.Signal

	// commandsPending counts the commands without a response.
	commandsPending atomic.Int64
	// stopping: no more commands are accepted.
	stopping atomic.Bool
	isolated atomic.Bool // see Isolate
	killed   chan struct{}
	killOnce sync.Once
	done     chan struct{}
	err      error // set before done is closed

	stats             counters
	positions         positions
	slowDisk          slowDiskDetector
	watchers          atomic.Int64
	regionHealth      atomic.Pointer[health.Report] // of the regions' leaders and members, as this store sees them
	viewHealth        atomic.Pointer[health.Report] // the same with the facts of all stores
	facts             atomic.Pointer[knownFacts]
	partners          atomic.Pointer[Partners]
	unregisterMetrics func()
}

const tasksMax = 1_024

// Open starts a store on its disk, and bootstraps it if the disk is empty. It fails if the disk belongs to another store or
// cluster, or if its data cannot be read.
func Open(cfg Config) (*Node, error) {
	l, err := prepare(cfg)
	if err != nil {
		return nil, err
	}
	go l.run()
	return l.n, nil
}

// prepare returns the loop of a new node, which does not run yet.
func prepare(cfg Config) (*loop, error) {
	if err := cfg.complete(); err != nil {
		return nil, fmt.Errorf("node configuration: %w", err)
	}
	l := cfg.Limits
	n := &Node{
		cfg: cfg, log: cfg.Logger.With("store", cfg.Store.StoreID), startedAt: time.Now(),
		messages: queue[inboundMessage]{itemsMax: l.MessagesMax, bytesMax: l.MessageBytesMax},
		commands: queue[*command]{itemsMax: l.CommandsMax, bytesMax: l.CommandBytesMax},
		tasks:    queue[func(*loop)]{itemsMax: tasksMax, bytesMax: 1},
		wakeup:   wait.NewSignal(), killed: make(chan struct{}), done: make(chan struct{}),
	}
	n.SetFacts(nil)
	n.slowDisk.n, n.slowDisk.periodStart = n, n.startedAt
	n.stats.latency, n.stats.sync = latency.New(latency.MetricsResolution), latency.New(latency.MetricsResolution)
	if err := n.bootstrap(); err != nil {
		return nil, err
	}
	lo, err := newLoop(n)
	if err != nil {
		return nil, err
	}
	n.positions.init(lo.store)
	if n.unregisterMetrics, err = n.registerMetrics(); err != nil {
		return nil, err
	}
	n.log.Info("the store starts", "cluster", cfg.ClusterID, "incarnation", cfg.Store.Incarnation,
		"address", cfg.Address, "regions", len(lo.store.RegionIDs()))
	return lo, nil
}

// bootstrap writes the store's identity, and its first region if there is one, to an empty disk. On any other disk it syncs what
// an earlier incarnation wrote without a sync: the store is about to read it, and must not lose what it has read.
func (n *Node) bootstrap() error {
	id := n.cfg.Store.StoreID
	ident, err := store.Identity(n.cfg.Disk)
	batch := &engine.Batch{}
	switch {
	case err != nil:
		return fmt.Errorf("open store %d: %w", id, err)
	case ident != nil && ident.GetClusterId() != n.cfg.ClusterID:
		return fmt.Errorf("open store %d: the disk belongs to cluster %d, not to cluster %d: if a recovery was interrupted, repeat `raftplay recover`", id, ident.GetClusterId(), n.cfg.ClusterID)
	case ident == nil && n.cfg.Bootstrap != nil:
		if region.PeerOn(n.cfg.Bootstrap, id) == nil {
			return fmt.Errorf("bootstrap store %d: the first region has no peer on it", id)
		}
		batch = store.BootstrapWithRegion(id, n.cfg.ClusterID, n.cfg.Bootstrap)
	case ident == nil:
		batch = store.BootstrapStore(id, n.cfg.ClusterID)
	}
	if err := n.cfg.Disk.Commit(batch, true); err != nil {
		return fmt.Errorf("open store %d: the disk failed: %w", id, err)
	}
	return nil
}

// now is the store's clock: monotonic, in microseconds.
func (n *Node) now() int64 { return time.Since(n.startedAt).Microseconds() }

// wake makes the loop check its input.
func (n *Node) wake() { n.wakeup.Notify() }

// runOnLoop has the loop run a function, with nil if the loop ends first. It returns false, and the function does not run, if
// the loop has ended or too many functions wait.
func (n *Node) runOnLoop(do func(*loop)) bool {
	if n.tasks.push(do, 0) != accepted {
		return false
	}
	n.wake()
	return true
}

// Kill ends the store as kill -9 ends a process: leadership is not transferred, and nothing more is written. Pending commands get
// the response that their outcome is unknown.
func (n *Node) Kill() {
	n.killOnce.Do(func() { close(n.killed) })
	<-n.done
}

// Done is closed once the store has stopped.
func (n *Node) Done() <-chan struct{} { return n.done }

// Err is the error that stopped the store: a failed disk or a broken invariant. It is nil while the store runs, and after Stop
// and Kill.
func (n *Node) Err() error {
	if wait.IsClosed(n.done) {
		return n.err
	}
	return nil
}

const (
	// describeCacheMicros is how long a description is reused, unless the store's leaderships or peers change.
	describeCacheMicros = 20_000
	// describeRegionsMax is how many regions a description has.
	describeRegionsMax = 4_096
	// describeTimeout is how long a description waits for the loop, which a disk that hangs can block.
	describeTimeout = 500 * time.Millisecond
)

// Describe returns the store's identity, its regions from an id on, and the addresses of all stores it knows. If there are too many
// regions for one response, it has the id from which to continue. A store that has stopped or hangs describes no regions. The response is
// read-only.
func (n *Node) Describe(fromRegion uint64) *rpcpb.DescribeResponse {
	response := make(chan *rpcpb.DescribeResponse, 1)
	accepted := n.runOnLoop(func(l *loop) {
		if l == nil {
			response <- n.describeWithoutRegions()
			return
		}
		response <- l.describe(fromRegion)
	})
	if accepted {
		select {
		case d := <-response:
			return d
		case <-time.After(describeTimeout):
		}
	}
	return n.describeWithoutRegions()
}

// HasRegionOn reports whether a region of this store has a peer on another one. It waits for the loop, however long that hangs.
func (n *Node) HasRegionOn(storeID uint64) bool {
	result := make(chan bool, 1)
	return n.waitToRunOnLoop(func(l *loop) {
		result <- l != nil && slices.ContainsFunc(l.store.RegionIDs(), func(id uint64) bool { return region.PeerOn(l.store.Region(id), storeID) != nil })
	}) && <-result
}

// HasKeys reports whether the store holds any key, or cannot tell. It waits for the loop.
func (n *Node) HasKeys() bool {
	result := make(chan bool, 1)
	return !n.waitToRunOnLoop(func(l *loop) {
		result <- l == nil || slices.ContainsFunc(l.store.RegionIDs(), func(id uint64) (found bool) {
			err := l.store.VisitPairs(id, func(_, _ []byte, _ uint64) bool { found = true; return false })
			return found || err != nil
		})
	}) || <-result
}

var errIsolated = errors.New("the store has stopped taking part in its cluster")

// Isolate sets whether the store drops all messages, to and from others. It then votes for nobody, and its leaders step down for lack of
// a quorum.
func (n *Node) Isolate(isolated bool) { n.isolated.Store(isolated) }

func (n *Node) describeWithoutRegions() *rpcpb.DescribeResponse {
	return &rpcpb.DescribeResponse{
		ClusterId: n.cfg.ClusterID, StoreId: n.cfg.Store.StoreID, Version: n.cfg.Version, Stores: n.addresses(), RecordsMoves: true,
	}
}

func (l *loop) describe(fromRegion uint64) *rpcpb.DescribeResponse {
	now := l.n.now()
	if l.description != nil && l.describedFrom == fromRegion && now-l.describedAt < describeCacheMicros {
		return l.description
	}
	d := l.n.describeWithoutRegions()
	d.LostReplicasIn02 = l.store.HasUnexplainedRemoval()
	ids := l.store.RegionIDs()
	first, _ := slices.BinarySearch(ids, fromRegion)
	if ids = ids[first:]; len(ids) > describeRegionsMax {
		d.NextRegionId = ids[describeRegionsMax]
		ids = ids[:describeRegionsMax]
	}
	for _, id := range ids {
		view, _ := l.store.PeerStatus(id)
		if view.Uninitialized {
			continue // only the region's id is known
		}
		r := l.store.Region(id)
		d.Regions = append(d.Regions, &rpcpb.RegionInfo{Region: r, Leader: region.Peer(r, view.Leader), Term: view.Term})
	}
	l.description, l.describedFrom, l.describedAt = d, fromRegion, now
	return d
}

// addresses lists the stores that this one knows, itself included, by id.
func (n *Node) addresses() []*rpcpb.StoreAddress {
	known := map[uint64]string{}
	if n.cfg.Addresses != nil {
		maps.Copy(known, n.cfg.Addresses())
	}
	known[n.cfg.Store.StoreID] = n.cfg.Address
	var list []*rpcpb.StoreAddress
	for _, id := range slices.Sorted(maps.Keys(known)) {
		list = append(list, &rpcpb.StoreAddress{StoreId: id, Address: known[id]})
	}
	return list
}
