package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/peer"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/sizes"
	"raftplay/core/store"
	"raftplay/internal/files/oserr"
	"raftplay/internal/files/platform"
	"raftplay/internal/text/errtext"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/live/node"
	"raftplay/server/internal/live/transport"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Store is a live store with its disk, transport and services. A store with an empty folder first waits until it belongs to a cluster.
type Store struct {
	cfg      Config
	address  string
	listener *connlimit.Listener
	tls      *transport.TLS
	unwatch  func() // ends the warnings about certificates
	folder   *disk.Folder
	diskID   uint64
	registry *registry
	// alternatives are addresses at which the stores in Config.Peers may be found if the known ones are wrong.
	alternatives map[uint64]string
	admission    *admission // nil if the store belonged to a cluster when it was opened
	api          *api.Server
	grpc         *grpc.Server
	serveDone    chan struct{} // closed when the gRPC server has stopped

	// These are set before opened is closed.
	opened    chan struct{}
	openedAt  time.Time
	disk      *disk.Engine
	journal   *journal.Journal
	transport *transport.Transport
	node      *node.Node
	receiver  *transport.Server

	// openedNode is node for the transport, which may report an unreachable store before the node is open.
	openedNode atomic.Pointer[node.Node]

	standing  standing
	copies    refusedCopies
	board     factBoard
	journaled journaledFacts
	startedAt time.Time

	ctx     context.Context    // ends when the store begins to stop
	cancel  context.CancelFunc // ends the waiting
	done    chan struct{}      // closed when the store has stopped
	err     error              // set before done is closed
	endOnce sync.Once
}

// firstRegionID is the id of the region that a cluster starts with. Its peers have the ids of their stores. All later ids are larger;
// see disk.Engine.AllocateID.
const firstRegionID = 1

// Open starts a store. It serves when Open returns, unless its folder is empty and it needs other stores to start a cluster or to join
// one; see AwaitOpen. The caller stops it.
func Open(cfg Config) (*Store, error) {
	if err := cfg.complete(); err != nil {
		if cfg.Listener != nil {
			err = errors.Join(err, cfg.Listener.Close())
		}
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Store{cfg: cfg, serveDone: make(chan struct{}), opened: make(chan struct{}), done: make(chan struct{}), cancel: cancel}
	s.ctx, s.startedAt = ctx, time.Now()
	s.standing.init()
	s.board.byStore, s.board.incarnations = map[uint64]*rpcpb.StoreFacts{}, map[uint64]uint64{}
	err := s.prepare()
	if err == nil && s.admission == nil {
		err = s.open()
	}
	if err != nil {
		cancel()
		return nil, errors.Join(err, s.closeParts())
	}
	s.serve()
	go s.run(ctx)
	return s, nil
}

// run opens the store once it belongs to a cluster, and waits until it has stopped.
func (s *Store) run(ctx context.Context) {
	defer close(s.done)
	if s.admission != nil {
		err := s.admission.run(ctx)
		if err == nil {
			err = s.open()
		}
		if err != nil {
			if ctx.Err() == nil {
				s.err = err
			}
			return
		}
	}
	var background sync.WaitGroup
	s.searchAll(&background)
	background.Go(s.watchFacts)
	<-s.node.Done()
	s.cancel()
	background.Wait()
	s.err = s.node.Err()
}

// prepare does everything that a store needs before it belongs to a cluster.
func (s *Store) prepare() (err error) {
	cfg := &s.cfg
	if s.tls, err = transport.LoadTLS(cfg.TLS, cfg.StoreID); err != nil {
		return errtext.Errorf(ErrConfig, "%v", err)
	}
	s.unwatch = s.tls.Watch("store", cfg.Logger.With("store", cfg.StoreID), cfg.Registerer)
	if err := s.listen(); err != nil {
		return err
	}
	if s.api, err = api.New(api.Config{
		Store: nodeService{s}, Tokens: cfg.Tokens, OnCaller: s.identify(connlimit.Client), Logger: cfg.Logger,
	}); err != nil {
		return err
	}
	s.folder, err = disk.OpenFolder(disk.Options{Dir: cfg.DataDir, FS: cfg.FS, ClusterID: cfg.ClusterID, StoreID: cfg.StoreID})
	if err != nil {
		return err
	}
	self, err := s.folder.ReadRoster(cfg.StoreID)
	if err != nil {
		return err
	}
	s.diskID = self.DiskID
	clusterID := cmp.Or(cfg.ClusterID, s.folder.ClusterID())
	if clusterID == 0 && !cfg.Join {
		clusterID = cfg.Peers.clusterID()
	}
	known := roster{clusterID: clusterID, self: self, stores: map[uint64]disk.KnownStore{}}
	for _, store := range self.Stores {
		// Version 0.2 saved this after any contradiction, even a stranger's. The start that is saved with it still identifies the folder.
		const overwrittenDisk = 2
		if store.DiskID == overwrittenDisk {
			store.DiskID = 0
		}
		known.stores[store.StoreID] = store
	}
	if known.isSelfLost() {
		s.displace(new(declaredLost), true)
	}
	s.lookForOriginal(&known)
	s.alternatives = map[uint64]string{}
	for id, address := range cfg.Peers {
		s.alternatives[id] = known.configure(id, address)
	}
	s.registry = &registry{write: s.writeRoster, roster: known}
	if !self.Member {
		s.admission = newAdmission(s, clusterID)
	}
	if !self.Member && !cfg.Join && len(cfg.Peers) <= 1 {
		err = s.admission.startAlone()
		s.admission = nil
	}
	return err
}

// startsMax is how many earlier starts a store remembers. Another store that has not heard of any of them cannot recognize an old copy of
// this one's folder.
const startsMax = 100

// open opens the disk of a store that belongs to a cluster, and starts its node.
func (s *Store) open() (err error) {
	cfg := &s.cfg
	clusterID := s.ClusterID()
	s.disk, err = disk.Open(disk.Options{
		Dir: cfg.DataDir, FS: cfg.FS, Folder: s.folder, ClusterID: clusterID, StoreID: cfg.StoreID, WithoutSync: cfg.WithoutSync,
		OpenFilesMax: cfg.Files.DiskFiles, Log: cfg.Logger,
	})
	if err != nil {
		return err
	}
	joined, start := false, disk.Start{Incarnation: s.disk.Incarnation(), ID: rand.Uint64()>>1 | 1}
	if _, err := s.registry.update(func(r *roster) bool {
		if joined = r.self.Joined; s.isDuplicate() {
			return false // so that the next start looks for the original at the same address
		}
		r.self.Starts = append(r.self.Starts[max(0, len(r.self.Starts)-startsMax):], start)
		r.stores[cfg.StoreID] = disk.KnownStore{
			StoreID: cfg.StoreID, Address: s.address, Incarnation: start.Incarnation, StartID: start.ID, DiskID: s.diskID,
		}
		return true
	}); err != nil {
		return err
	}
	// It gets the addresses later, because its callbacks use s.transport.
	s.transport, err = transport.Open(transport.Config{
		ClusterID: clusterID, StoreID: cfg.StoreID, Incarnation: s.disk.Incarnation(), DiskID: s.diskID, StartID: start.ID, Address: s.address,
		Identity: s.identity, OnIdentity: s.onIdentity, TLS: s.tls.Client(), Unreachable: s.unreachable, Logger: cfg.Logger,
		SnapshotTraffic: s.snapshotTraffic, OnTooOld: s.onTooOld, Token: cfg.Tokens.First,
	})
	if err != nil {
		return err
	}
	s.measureSpace()
	s.openJournal(clusterID)
	if s.node, err = node.Open(s.nodeConfig(clusterID, joined)); err != nil {
		s.journalFailedStart(err)
		return err
	}
	s.node.Isolate(s.isDuplicate())
	s.loadAcknowledged()
	s.receiver = transport.NewServer(transport.ServerConfig{
		ClusterID: clusterID, StoreID: cfg.StoreID, Inbox: s.nodeInbox(), Admit: s.admitStream,
		OnAddress: s.transport.SetAddress, OnSender: s.identify(connlimit.Member), Logger: cfg.Logger,
		SnapshotTraffic: s.snapshotTraffic,
	})
	s.openedNode.Store(s.node)
	s.publishFacts()
	s.connectToAll()
	for id, address := range s.alternatives {
		s.transport.SetAlternative(id, address)
	}
	s.openedAt = time.Now()
	close(s.opened)
	return nil
}

// gRPC has one keepalive for all connections of a server, and the transport's applies: it pings one that has been silent for 5 s. The
// listener closes a store's connection if no reply follows within 3 s, and a client's after api.ClientSilenceMax. gRPC's own timeout is
// off because it uses the time of day: after the clock is set back, it would close busy connections and keep dead ones.
const (
	silenceMax    = 8 * time.Second
	noPingTimeout = time.Duration(math.MaxInt64)
)

// serve starts the gRPC server.
func (s *Store) serve() {
	options := append(api.DefaultLimits().ServerOptions(), transport.ServerOptions(transport.Limits{PingTimeout: noPingTimeout})...)
	options = append(options, grpc.ForceServerCodecV2(api.CountingCodec(transport.Codec())))
	options = append(options, grpc.ChainUnaryInterceptor(s.interceptUnary), grpc.ChainStreamInterceptor(s.interceptStream))
	if server := s.tls.Server(); server != nil {
		options = append(options, grpc.Creds(credentials.NewTLS(server)))
	}
	s.grpc = grpc.NewServer(options...)
	s.api.Register(s.grpc)
	rpcpb.RegisterPeerServiceServer(s.grpc, peerService{s: s})
	rpcpb.RegisterLinkServiceServer(s.grpc, linkService{s: s})
	go func() {
		defer close(s.serveDone)
		// If the listener fails, the store keeps running, because existing connections still work.
		if err := s.grpc.Serve(s.listener); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			s.cfg.Logger.Error("the store accepts no more connections: existing ones still work; restart the store", "store", s.cfg.StoreID, "error", err)
		}
	}()
}

// identify returns a function that tells the listener who has made a valid call.
func (s *Store) identify(as connlimit.Peer) func(context.Context) {
	return func(ctx context.Context) {
		if caller, ok := peer.FromContext(ctx); ok {
			s.listener.Identify(caller.Addr.String(), as)
		}
	}
}

func (s *Store) listen() error {
	cfg := &s.cfg
	s.address = cfg.Peers[cfg.StoreID]
	if cfg.Listener == nil {
		s.address = cmp.Or(s.address, cfg.Listen)
		listener, err := net.Listen("tcp", cfg.Listen)
		switch {
		case oserr.IsAddressInUse(err):
			return errtext.Errorf(ErrPortTaken, "%s is taken by another program: stop that one, or give store %d another address", cfg.Listen, cfg.StoreID)
		case err != nil:
			return errtext.Errorf(ErrConfig, "store %d cannot listen on %s: %v", cfg.StoreID, cfg.Listen, err)
		}
		cfg.Listener = listener
	}
	s.listener = connlimit.Limit(cfg.Listener, connlimit.Options{
		ConnectionsMax: cfg.Files.ConnectionsMax, SilenceMax: silenceMax, ClientSilenceMax: api.ClientSilenceMax,
		Log: cfg.Logger, Registerer: cfg.Registerer,
	})
	cfg.Listener = s.listener
	s.address = cmp.Or(s.address, cfg.Listener.Addr().String())
	return nil
}

// canReach is store.Config.CanReach.
func (s *Store) canReach(storeID uint64) bool {
	s.transport.Want(storeID)
	connected, _ := s.transport.Links()
	return slices.Contains(connected, storeID)
}

// forgetsSessions is store.Config.ForgetsSessions. A store that is down may return as version 0.4, so its last facts do not count.
func (s *Store) forgetsSessions(storeID uint64) bool {
	if storeID == s.cfg.StoreID {
		return s.ctx.Err() == nil
	}
	s.board.mu.Lock()
	forgets := s.board.byStore[storeID].GetForgetsSessions()
	s.board.mu.Unlock()
	return forgets && s.canReach(storeID)
}

func (s *Store) nodeConfig(clusterID uint64, joined bool) node.Config {
	cfg := &s.cfg
	c := store.DefaultConfig()
	c.Limits = c.Limits.Live(store.LiveChunkBytes)
	c.StoreID, c.Incarnation = cfg.StoreID, s.disk.Incarnation()
	c.TickMicros = cfg.Timing.BaseTick.Microseconds()
	c.HeartbeatTicks, c.ElectionTicksMin = cfg.Timing.HeartbeatTicks, cfg.Timing.ElectionTicks
	c.AllocateID = func(kind store.IDKind) uint64 { return s.disk.AllocateID(uint8(kind)) }
	c.AllocatorOf = disk.AllocatorOf
	c.Stores = func() []uint64 { return slices.Collect(maps.Keys(s.registry.addresses())) }
	c.CanReach = s.canReach
	c.SessionTicks, c.ForgetsSessions = int(sizes.SessionMicros*time.Microsecond/cfg.Timing.BaseTick), s.forgetsSessions
	c.LeaseClock = func() int64 { return platform.Elapsed().Microseconds() }
	c.Limits.EntryBytesMax = sizes.EntryBytesMax
	config := node.Config{
		ClusterID: clusterID, Store: c, Disk: s.nodeDisk(), Transport: s.transport, Address: s.address, Addresses: s.Addresses,
		Version: cfg.Version, Logger: cfg.Logger, Registerer: cfg.Registerer, DiskID: s.diskID, Journal: s.journal,
	}
	if !cfg.Join && !joined {
		config.Bootstrap = firstRegion(cfg.Peers)
	}
	return config
}

// firstRegion returns a region with all keys and a voter on each store.
func firstRegion(peers StoreAddresses) *metapb.Region {
	region := &metapb.Region{Id: firstRegionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for _, id := range peers.IDs() {
		region.Peers = append(region.Peers, &metapb.Peer{Id: id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	return region
}

func (s *Store) unreachable(storeID uint64) {
	if n := s.openedNode.Load(); n != nil {
		n.Unreachable(storeID)
	}
}

func (s *Store) snapshotTraffic(storeID uint64, outgoing bool) {
	if n := s.openedNode.Load(); n != nil {
		n.SnapshotTraffic(storeID, outgoing)
	}
}

// linkService passes streams to the receiver, which exists only once the store is open.
type linkService struct {
	rpcpb.UnimplementedLinkServiceServer
	s *Store
}

func (l linkService) Carry(stream grpc.BidiStreamingServer[rpcpb.CarryRequest, rpcpb.CarryResponse]) error {
	return l.s.receiver.Carry(stream)
}

// Addresses returns the addresses of all known stores, by id. Those that a store of another cluster with the same id uses are left out,
// because clients cannot tell the difference. A store that is refused names no other, because its clients did not mean their cluster.
// Nor does one that may yet turn out to be a copy.
func (s *Store) Addresses() map[uint64]string {
	if s.refusal() != "" || s.mayBeCopy() {
		return map[uint64]string{s.cfg.StoreID: s.address}
	}
	all := s.registry.addresses()
	maps.DeleteFunc(all, s.standing.isTaken)
	return all
}

// Address returns the address at which other stores reach this one.
func (s *Store) Address() string { return s.address }

// ClusterID returns the id of the store's cluster, or 0 while the store waits to join one.
func (s *Store) ClusterID() (id uint64) {
	s.registry.view(func(r *roster) { id = r.clusterID })
	return id
}

// Done is closed when the store has stopped.
func (s *Store) Done() <-chan struct{} { return s.done }

// Err is the error that stopped the store. It is nil while the store runs, and after Stop and Kill.
func (s *Store) Err() error {
	if wait.IsClosed(s.done) {
		return s.err
	}
	return nil
}

// errWaiting is the error of a store that does not belong to a cluster yet.
func (s *Store) errWaiting() error {
	reason := ""
	if s.admission != nil {
		reason, _ = s.admission.reasonToWait()
	}
	return errors.New(cmp.Or(reason, "the store is starting"))
}

func (s *Store) isOpen() bool { return wait.IsClosed(s.opened) }

// AwaitOpen waits until the store serves. While it does not, waiting is called with what the store waits for, and again when that
// changes; it may be nil.
func (s *Store) AwaitOpen(ctx context.Context, waiting func(reason string)) error {
	for last := ""; ; {
		var changed <-chan struct{}
		if s.admission != nil && !s.isOpen() {
			var reason string
			if reason, changed = s.admission.reasonToWait(); reason != last && waiting != nil {
				waiting(reason)
			}
			last = reason
		}
		select {
		case <-s.opened:
			return nil
		case <-s.done:
			return cmp.Or(s.err, node.ErrStopped)
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", s.errWaiting(), ctx.Err())
		case <-changed:
		}
	}
}

// Ready returns an error if the store cannot serve at present.
func (s *Store) Ready() error {
	switch stopped := wait.IsClosed(s.done); {
	case stopped && s.err != nil:
		return fmt.Errorf("%w: %w", node.ErrStopped, s.err)
	case stopped:
		return node.ErrStopped
	case !s.isOpen():
		return s.errWaiting()
	}
	return cmp.Or(s.node.Slow(), s.refused(), s.expired(), s.node.MissingLeader(), s.node.CatchingUp())
}

// expired returns an error if the store's certificate has expired.
func (s *Store) expired() error {
	if expiry := s.tls.Expiry(); !expiry.IsZero() && time.Now().After(expiry) {
		return errors.New("the certificate has expired, so nobody can connect: renew it")
	}
	return nil
}

// Stop stops the store gracefully; see node.Node.Stop.
func (s *Store) Stop(ctx context.Context) error {
	var err error
	s.endOnce.Do(func() {
		s.cancel()
		if s.isOpen() {
			s.api.SetServing(false)
			s.publishFacts()
			err = s.node.Stop(ctx)
			s.saveAcknowledged()
		}
		s.api.Close()
		err = errors.Join(err, s.closeParts())
	})
	return err
}

// Kill ends the store as kill -9 ends a process: it sends and writes nothing more.
func (s *Store) Kill() {
	s.endOnce.Do(func() {
		s.cancel()
		if s.isOpen() {
			s.node.Kill()
			s.journal.Kill()
		}
		s.api.Close()
		_ = s.closeParts()
	})
}

// closeTimeout is how long the last responses may take. The streams of other stores do not end by themselves.
const closeTimeout = 100 * time.Millisecond

func (s *Store) closeParts() error {
	var err error
	if s.unwatch != nil {
		s.unwatch()
	}
	if s.grpc != nil {
		select { // run may be opening the store
		case <-s.opened:
		case <-s.done:
		}
	}
	if s.node != nil {
		s.node.Kill()
		<-s.done
	}
	if s.transport != nil {
		s.transport.Close()
	}
	if s.grpc != nil {
		stopped := make(chan struct{})
		go func() { s.grpc.GracefulStop(); close(stopped) }()
		select {
		case <-stopped:
		case <-time.After(closeTimeout):
			s.grpc.Stop()
			<-stopped
		}
		<-s.serveDone // the port is free from here on
	} else if s.cfg.Listener != nil {
		err = s.cfg.Listener.Close()
	}
	s.journal.Close()
	if s.disk != nil {
		err = errors.Join(err, s.disk.Close())
	} else if s.folder != nil {
		err = errors.Join(err, s.folder.Close())
	}
	return err
}
