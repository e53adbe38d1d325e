package gateway

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// advanceInterval is how often a watch checks for expired timeouts.
	advanceInterval = 20 * time.Millisecond
	// discoverInterval is how often the cluster is asked for its stores.
	discoverInterval = 5 * time.Second
)

// watch follows the stores of a cluster, from the arrival of the first viewer until Linger after the last one has left, or for as long
// as the memory needs it.
type watch struct {
	g          *Gateway
	ctx        context.Context
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	mu          sync.Mutex
	merger      *merger
	log         eventLog
	metrics     clusterMetrics
	connections map[uint64]*storeConnection
	// discovered says that the cluster was asked for its stores at least once.
	discovered bool
	// failure is why the cluster could not be asked, or empty.
	failure string
	// hello is what every viewer is told, apart from its role. It is replaced, never changed; helloVersion counts the
	// replacements.
	hello        *sessionpb.Hello
	helloVersion uint64

	round       *reportRound
	rounds      uint64 // started so far
	roundMicros int64
	wantedRound uint64
	latest      *keyframe

	window samplingWindow

	overview overview
	// wantsStores makes the watch ask the cluster for its stores at once.
	wantsStores wait.Signal
	// health is nil if it is not known. It is replaced, never changed.
	health *sessionpb.Health
	// history is nil until the history has been told. wantsHistory is notified when the first viewer comes.
	history      *toldHistory
	wantsHistory wait.Signal
	observer     observer
	// interests has all viewers, with nil before their first request. selection is what the stores are asked for; nil: all regions.
	interests map[*Session]*viewerInterest
	selection *rpcpb.RegionSelection

	// changed is closed and replaced when there is news for every viewer: a keyframe, metrics, or a hello. eventsAdded is
	// closed and replaced when there are new events, at most once per advanceInterval, because waking a viewer costs more than
	// handing it an event.
	changed, eventsAdded chan struct{}
	// eventsPending says that eventsAdded has to be closed.
	eventsPending bool
}

// startWatch starts to follow the stores.
func startWatch(g *Gateway) *watch {
	ctx, cancel := context.WithCancel(context.Background())
	now := g.micros()
	w := &watch{
		g: g, ctx: ctx, cancel: cancel, merger: newMerger(&g.limits, &g.ids),
		log:     newEventLog(g.limits.LogEventsMax, g.limits.LogBytesMax),
		metrics: newClusterMetrics(now), connections: map[uint64]*storeConnection{}, changed: make(chan struct{}), eventsAdded: make(chan struct{}),
		roundMicros: now - g.limits.RoundInterval.Microseconds(), window: samplingWindow{startedMicros: now},
		overview: newOverview(), interests: map[*Session]*viewerInterest{},
	}
	w.wantsHistory, w.wantsStores = wait.NewSignal(), wait.NewSignal()
	w.observer = observer{w: w, stores: map[uint64]*observedStore{}, ballots: map[uint64]*sessionpb.Message{}}
	w.merger.onEvent = func(e *sessionpb.Event, subject eventSubject, leftOut uint64) {
		w.log.append(e, subject, leftOut)
		w.observer.observe(e)
	}
	w.merger.onStateReported = func(of *sessionpb.StoreState, _ uint64) { w.endWaitFor(of.GetId()) }
	w.merger.lastMicros = now
	w.merger.state.Links = g.settings.Load().GetLinks()
	w.hello = w.buildHello()
	w.goroutines.Go(w.discoverStores)
	if g.cfg.ReportsHealth {
		w.goroutines.Go(w.judgeHealth)
	}
	if g.cfg.Load != nil {
		w.goroutines.Go(w.stopUnattendedLoad)
	}
	if g.memory != nil {
		w.metrics.pointsMax = rememberedPointsMax
		w.goroutines.Go(w.keepTelling)
	}
	return w
}

// run drives the watch until shouldEnd reports true, which has then canceled the watch.
func (w *watch) run() {
	ticker := time.NewTicker(advanceInterval)
	defer ticker.Stop()
	for !w.g.shouldEnd(w) {
		select {
		case <-ticker.C:
		case <-w.ctx.Done():
		}
		w.mu.Lock()
		w.advance()
		if w.eventsPending {
			w.eventsPending = false
			close(w.eventsAdded)
			w.eventsAdded = make(chan struct{})
		}
		w.mu.Unlock()
	}
	w.goroutines.Wait() // Canceled by shouldEnd.
}

// advance does everything that is due. The caller holds the mutex.
func (w *watch) advance() {
	now, before := w.g.micros(), w.log.next
	w.merger.drain(now)
	metered := w.metrics.tick(now)
	w.advanceWindow(now)
	w.advanceRound(now)
	w.eventsPending = w.eventsPending || w.log.next != before
	if metered {
		w.overview.publish(now)
		w.updateSelection()
		w.notifyAll()
	}
}

// notifyAll wakes every viewer.
func (w *watch) notifyAll() {
	close(w.changed)
	w.changed = make(chan struct{})
}

// emitOwnEvent adds an event that the gateway itself has caused.
func (w *watch) emitOwnEvent(storeID uint64, e *sessionpb.Event) {
	e.StoreId, e.TimeMicros = storeID, w.merger.lastMicros
	w.merger.emit(e, eventSubject{stores: [2]uint64{storeID}}, 0)
	w.eventsPending = true
}

// discoverStores asks for the stores again and again, because a store may join later.
func (w *watch) discoverStores() {
	for {
		ctx, cancel := context.WithTimeout(w.ctx, discoverInterval)
		stores, err := w.g.cfg.Cluster.Stores(ctx)
		cancel()
		pause := discoverInterval
		if err != nil {
			pause = time.Second
		}
		w.mu.Lock()
		before := w.failure
		w.addStores(stores)
		w.discovered = true
		if w.failure = ""; err != nil {
			w.failure = strings.ToValidUTF8(err.Error(), "?")
			if w.failure != before && w.ctx.Err() == nil {
				w.g.log.Warn("cannot list the stores of the cluster", "error", err)
			}
		}
		w.mu.Unlock()
		select {
		case <-w.ctx.Done():
			return
		case <-w.wantsStores:
		case <-time.After(pause):
		}
	}
}

// addStores connects to every store that is new. The caller holds the mutex.
func (w *watch) addStores(stores []*rpcpb.StoreAddress) {
	changed := false
	for _, s := range stores {
		id := s.GetStoreId()
		if c := w.connections[id]; c != nil {
			changed = changed || s.GetAddress() != "" && c.address != s.GetAddress()
			c.address = cmp.Or(s.GetAddress(), c.address)
			continue
		}
		if id == 0 || len(w.connections) >= w.g.limits.StoresMax || w.ctx.Err() != nil {
			continue
		}
		changed = true
		w.connections[id] = &storeConnection{address: s.GetAddress(), wake: wait.NewSignal()}
		w.merger.addStore(id)
		state := &sessionpb.StoreState{Id: id, Name: s.GetName(), SilentSinceMicros: new(int64(0))}
		w.emitOwnEvent(id, &sessionpb.Event{Body: &sessionpb.Event_StoreAdded{StoreAdded: &sessionpb.StoreAdded{Store: state}}})
		w.g.memory.addStore(id)
		w.goroutines.Go(func() { w.keepConnected(id) })
	}
	if changed {
		w.observer.updateStores()
		w.setStoreRates()
		w.updateHello()
	}
}

// unreachable lists the unreachable stores with the reason. The caller holds the mutex.
func (w *watch) unreachable() []*sessionpb.StoreUnreachable {
	var list []*sessionpb.StoreUnreachable
	if w.failure != "" && len(w.connections) == 0 {
		list = append(list, &sessionpb.StoreUnreachable{Reason: w.failure})
	}
	for id, c := range w.connections {
		if c.failure != "" {
			list = append(list, &sessionpb.StoreUnreachable{StoreId: id, Reason: c.failure, SilentSinceMicros: c.silentSince})
		}
	}
	slices.SortFunc(list, func(a, b *sessionpb.StoreUnreachable) int { return cmp.Compare(a.GetStoreId(), b.GetStoreId()) })
	return list
}

// The default limits of core/store. A test compares them.
const (
	keyBytesMax   = sizes.KeyBytesMax
	valueBytesMax = sizes.ValueBytesMax
	requestsMax   = sizes.RequestsMax
)

// updateHello rebuilds the hello, and notifies the viewers if it has changed. The caller holds the mutex.
func (w *watch) updateHello() {
	if hello := w.buildHello(); !proto.Equal(hello, w.hello) {
		w.hello = hello
		w.helloVersion++
		w.notifyAll()
	}
}

// buildHello returns the part of the hello that is the same for every viewer.
func (w *watch) buildHello() *sessionpb.Hello {
	cluster := &sessionpb.LiveCluster{Embedded: w.g.cfg.Embedded, Hidden: w.g.cfg.Hidden}
	raft := &sessionpb.RaftOptions{}
	for id, c := range w.connections {
		cluster.Stores = append(cluster.Stores, &sessionpb.LiveStore{StoreId: id, Address: c.address, Version: c.version, DiskId: c.diskID})
		if c.hello == nil {
			continue
		}
		cluster.ClusterId, cluster.Hidden = c.hello.GetClusterId(), cmp.Or(c.hello.GetHidden(), cluster.Hidden)
		if t := c.hello.GetTiming(); t != nil {
			raft = &sessionpb.RaftOptions{
				BaseTickMicros: t.GetBaseTickMicros(), HeartbeatTicks: t.GetHeartbeatTicks(), ElectionTicksMin: t.GetElectionTicksMin(),
				PreVote: t.GetPreVote(), CheckQuorum: t.GetCheckQuorum(), LeaseReads: t.GetLeaseReads(),
			}
		}
	}
	if before := w.hello; before != nil {
		// While no store is reachable, the viewers are told what was known before.
		cluster.ClusterId = cmp.Or(cluster.ClusterId, before.GetLive().GetClusterId())
		cluster.Hidden = cmp.Or(cluster.Hidden, before.GetLive().GetHidden())
		if raft.GetBaseTickMicros() == 0 {
			raft = before.GetConfigDefault().GetRaft()
		}
	}
	slices.SortFunc(cluster.Stores, func(a, b *sessionpb.LiveStore) int { return cmp.Compare(a.GetStoreId(), b.GetStoreId()) })
	return &sessionpb.Hello{
		ProtocolVersion: sessionpb.ProtocolVersion, SourceKind: sessionpb.SourceKind_SOURCE_KIND_LIVE, Version: w.g.cfg.Version,
		ConfigDefault: &sessionpb.Config{
			Stores: uint32(len(cluster.Stores)), Raft: raft, Network: &sessionpb.Network{}, Disk: &sessionpb.Disk{},
			ClientTimeoutMicros: w.g.limits.CommandWait.Microseconds(),
		},
		Limits: w.g.helloLimits(), Live: cluster,
	}
}

func (g *Gateway) helloLimits() *sessionpb.Limits {
	limits := &sessionpb.Limits{
		StoresMax: uint32(g.limits.StoresMax), KeyBytesMax: keyBytesMax, ValueBytesMax: valueBytesMax, RequestsMax: requestsMax,
	}
	if g.cfg.Host != nil {
		limits.StoresMax = uint32(g.cfg.Host.StoresMax())
		limits.LatencyMicrosMax = latencyMicrosMax
		limits.DiskMicrosMax = diskMicrosMax
	}
	if g.cfg.Load != nil {
		limits.ClientsMax, limits.OperationsPerSecondMax = g.cfg.Load.Limits()
	}
	return limits
}

// helloFor adds a viewer's role and capabilities to a hello.
func helloFor(original *sessionpb.Hello, role sessionpb.ViewerRole, cfg *Config) *sessionpb.Hello {
	hello := event.ShallowCopy(original)
	hello.Live = event.ShallowCopy(original.GetLive())
	hello.Live.Role = role
	hello.Capabilities = []sessionpb.Capability{sessionpb.Capability_CAPABILITY_RECORD, sessionpb.Capability_CAPABILITY_FILTER_EVENTS}
	if cfg.Remembers {
		hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_GET_PAST)
	}
	switch {
	case hello.Live.Hidden != "": // another program, which takes no commands
	case role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR:
		hello.Capabilities = append(hello.Capabilities,
			sessionpb.Capability_CAPABILITY_PROPOSE, sessionpb.Capability_CAPABILITY_CHANGE_REGIONS, sessionpb.Capability_CAPABILITY_REPLACE_STORES)
		if _, can := cfg.Cluster.(balanceable); can {
			hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_BALANCE)
		}
		if cfg.Operator != nil {
			hello.Capabilities = append(hello.Capabilities,
				sessionpb.Capability_CAPABILITY_CRASH_STORES, sessionpb.Capability_CAPABILITY_CHANGE_LINKS)
		}
		if cfg.Host != nil {
			hello.Capabilities = append(hello.Capabilities,
				sessionpb.Capability_CAPABILITY_ADD_STORES, sessionpb.Capability_CAPABILITY_PAUSE_STORES,
				sessionpb.Capability_CAPABILITY_SLOW_LINKS, sessionpb.Capability_CAPABILITY_CHANGE_DISK)
		}
		if cfg.Load != nil {
			hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_WORKLOADS)
		}
		if cfg.StartAfresh != nil {
			hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_START_AFRESH)
		}
	default:
		hello.Capabilities = append(hello.Capabilities, sessionpb.Capability_CAPABILITY_READ)
	}
	return hello
}
