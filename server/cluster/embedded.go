package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/text/errtext"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
)

// EmbeddedConfig is the configuration of a cluster whose stores run in one process.
type EmbeddedConfig struct {
	// Stores is how many stores form the cluster. Those that were added later start too, and may be included in the number.
	Stores int
	// DataDir has a data folder for each store.
	DataDir string
	// FS, WithoutSync and Tokens are as in Config.
	FS          vfs.FS
	WithoutSync bool
	// Listen is the address of store 1, host:port. The others use the following ports. If it is empty, the stores use free ports. The host
	// must be a loopback address, because the stores have no TLS.
	Listen     string
	Tokens     *api.Tokens
	Timing     Timing
	Version    string
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

const embeddedStoresMax = 9

// Embedded is a cluster in this process. Its stores can be crashed, paused and added, its links cut, and links and disks slowed down.
type Embedded struct {
	cfg EmbeddedConfig
	// initial are the stores that have formed the cluster.
	initial StoreAddresses
	delays  [embeddedStoresMax + 1]delays // by store id

	mu           sync.Mutex
	files        connlimit.Shares // of each store
	peers        StoreAddresses   // the initial stores and the added ones
	added        []uint64
	stores       map[uint64]*Store // those that run
	paused       map[uint64]func() // resumes the store
	cut          map[link]bool
	closed       bool
	shuttingDown atomic.Bool // see shutdownLogFilter
}

var errStopping = errors.New("the cluster is stopping")

type link struct{ from, to uint64 }

// Check returns what is wrong with the number of stores, their address or their timing, or nil.
func (c EmbeddedConfig) Check() error {
	if c.Stores < 1 || c.Stores > embeddedStoresMax {
		return errtext.Errorf(ErrConfig, "a cluster in one process has from 1 to %d stores, not %d", embeddedStoresMax, c.Stores)
	}
	if _, _, err := c.firstPort(); err != nil {
		return err
	}
	return c.Timing.Check()
}

// OpenEmbedded starts a cluster. The caller closes it. DataDir is created once the configuration has been checked and the ports are open.
func OpenEmbedded(cfg EmbeddedConfig) (*Embedded, error) {
	if err := cfg.Check(); err != nil {
		return nil, err
	}
	e := &Embedded{cfg: cfg, peers: StoreAddresses{}, stores: map[uint64]*Store{}, paused: map[uint64]func(){}, cut: map[link]bool{}}
	var err error
	if e.added, err = e.readAdded(); err != nil {
		return nil, err
	}
	if includesAdded := len(e.added) > 0 && uint64(cfg.Stores) == slices.Max(e.added); includesAdded {
		e.cfg.Stores -= len(e.added)
	}
	if e.files, err = connlimit.ShareFiles(e.cfg.Stores + len(e.added)); err != nil {
		return nil, errtext.Errorf(ErrConfig, "%v, or start fewer stores", err)
	}
	if cfg.Logger != nil {
		e.cfg.Logger = slog.New(shutdownLogFilter{cfg.Logger.Handler(), &e.shuttingDown})
	}
	if err := e.startStores(); err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}

// startStores starts all stores, and waits until they serve.
func (e *Embedded) startStores() error {
	if err := e.openStores(); err != nil {
		return err
	}
	// The stores of a new cluster need each other to start.
	for _, id := range e.peers.IDs() {
		if err := e.await(context.Background(), id, e.stores[id]); err != nil {
			return err
		}
	}
	return nil
}

// openStores opens every store's port before any store starts, because each needs the addresses of the others.
func (e *Embedded) openStores() error {
	listeners := map[uint64]net.Listener{} // that no store has taken over
	defer func() {
		for _, l := range listeners {
			_ = l.Close()
		}
	}()
	listenFor := func(id uint64) error {
		listener, err := e.listen(id)
		if err == nil {
			listeners[id] = listener
			e.peers[id] = listener.Addr().String()
		}
		return err
	}
	for id := uint64(1); id <= uint64(e.cfg.Stores); id++ {
		if err := listenFor(id); err != nil {
			return err
		}
	}
	e.initial = maps.Clone(e.peers)
	if err := e.checkStoreCount(); err != nil {
		return err
	}
	if err := e.finishDiscard(); err != nil {
		return err
	}
	for _, id := range e.added {
		if err := listenFor(id); err != nil {
			return err
		}
	}
	for _, id := range e.peers.IDs() {
		s, err := e.open(id, listeners[id])
		delete(listeners, id)
		if err != nil {
			return err
		}
		e.stores[id] = s
	}
	return nil
}

// firstPort returns the address of store 1. Port 0 stands for free ports.
func (c EmbeddedConfig) firstPort() (host string, port int, err error) {
	if c.Listen == "" {
		return "127.0.0.1", 0, nil
	}
	host, text, err := net.SplitHostPort(c.Listen)
	if err != nil {
		return "", 0, errtext.Errorf(ErrConfig, "%q is not of the form host:port", c.Listen)
	}
	if ip, _ := netip.ParseAddr(host); host != "localhost" && !ip.IsLoopback() {
		return "", 0, errtext.Errorf(ErrConfig, "anyone who can reach %s could pose as a store: stores in one process only listen on this machine, for example on 127.0.0.1:%s",
			c.Listen, text)
	}
	last := portMax - c.Stores + 1
	if port, err = strconv.Atoi(text); err != nil || port < 0 || port > last {
		return "", 0, errtext.Errorf(ErrConfig, "%q: the first of %d stores' ports is a number from 0 to %d", c.Listen, c.Stores, last)
	}
	return host, port, nil
}

const portMax = 65535

func (e *Embedded) open(id uint64, listener net.Listener) (*Store, error) {
	peers := e.initial
	joins := e.initial[id] == ""
	if joins {
		peers = maps.Clone(e.peers)
	}
	s, err := Open(Config{
		StoreID: id, ClusterID: embeddedClusterID, Peers: peers, Join: joins, Listener: listener, delays: &e.delays[id],
		DataDir: e.storeDir(id), Files: e.files, FS: e.cfg.FS, WithoutSync: e.cfg.WithoutSync, Tokens: e.cfg.Tokens,
		Timing: e.cfg.Timing, Version: e.cfg.Version, Logger: e.cfg.Logger, Registerer: e.cfg.Registerer,
	})
	if err != nil {
		return nil, fmt.Errorf("store %d: %w", id, err)
	}
	return s, nil
}

// startTimeout is how long a store may wait for the others.
const startTimeout = 30 * time.Second

// await waits until a store serves, and cuts its links that are cut.
func (e *Embedded) await(ctx context.Context, id uint64, s *Store) error {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	err := s.AwaitOpen(ctx, nil)
	if errors.Is(err, ErrNotAdmitted) {
		return errtext.Errorf(ErrNotAdmitted, "folder %s has lost its data, but other stores of this cluster have theirs: restore the folder, or choose another data folder for a new cluster",
			e.storeDir(id))
	}
	if err != nil {
		return fmt.Errorf("store %d: %w", id, err)
	}
	for l, is := range e.cut {
		if is && l.from == id {
			s.transport.Cut(l.to, true)
		}
	}
	return nil
}

// embeddedClusterID is not derived from the peers, whose ports may differ at each start.
const embeddedClusterID = 1

// Endpoints returns the addresses of the stores, by id.
func (e *Embedded) Endpoints() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	var all []string
	for _, id := range e.peers.IDs() {
		all = append(all, e.peers[id])
	}
	return all
}

// Store returns a running store, or nil.
func (e *Embedded) Store(id uint64) *Store {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.stores[id]
}

// Crash ends a store as kill -9 ends a process.
func (e *Embedded) Crash(id uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if err := e.checkExists(id); err != nil {
		return err
	}
	s := e.stores[id]
	if s == nil {
		return fmt.Errorf("S%d is down already", id)
	}
	delete(e.stores, id)
	delete(e.paused, id)
	s.Kill()
	return nil
}

// Restart starts a store that is down.
func (e *Embedded) Restart(id uint64) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch err := e.checkExists(id); {
	case e.closed:
		return errStopping
	case err != nil:
		return err
	case e.runs(id):
		return fmt.Errorf("S%d runs already", id)
	}
	if s := e.stores[id]; s != nil {
		s.Kill() // closes a store that has stopped because of an error
		delete(e.stores, id)
	}
	listener, err := e.listen(id)
	if err != nil {
		return err
	}
	return e.start(context.Background(), id, listener)
}

// start opens a store while the cluster runs, and waits until it serves.
func (e *Embedded) start(ctx context.Context, id uint64, listener net.Listener) error {
	s, err := e.open(id, listener)
	if err != nil {
		return err
	}
	if err := e.await(ctx, id, s); err != nil {
		s.Kill()
		return err
	}
	e.stores[id] = s
	return nil
}

func (e *Embedded) checkExists(id uint64) error {
	if e.peers[id] == "" {
		return fmt.Errorf("there is no S%d: the stores are S1 to S%d", id, slices.Max(e.peers.IDs()))
	}
	return nil
}

func (e *Embedded) checkLink(l *sessionpb.Link) error {
	from, to := l.GetFromStore(), l.GetToStore()
	if e.peers[from] == "" || e.peers[to] == "" || from == to {
		return fmt.Errorf("there is no link from S%d to S%d", from, to)
	}
	return nil
}

// Cut cuts or restores the given links. A cut link carries no messages.
func (e *Embedded) Cut(links []*sessionpb.Link) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, l := range links {
		if err := e.checkLink(l); err != nil {
			return err
		}
	}
	for _, l := range links {
		from, to, cut := l.GetFromStore(), l.GetToStore(), l.GetCut()
		e.cut[link{from, to}] = cut
		if s := e.stores[from]; s != nil {
			s.transport.Cut(to, cut)
		}
	}
	return nil
}

// stopTimeout limits the graceful stop of all stores together.
const stopTimeout = 10 * time.Second

// Close stops the stores gracefully, one after the other, so that leadership moves to the remaining ones.
func (e *Embedded) Close() error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.closed = true
	e.shuttingDown.Store(true)
	// Faults would hold up the graceful stop.
	e.setDelays(nil)
	for _, resume := range e.paused {
		resume()
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	var err error
	for _, id := range slices.Sorted(maps.Keys(e.stores)) {
		// The remaining stores are no quorum, so they must not wait for commands or transfers. To kill them would look like a crash in their journals.
		if len(e.stores) <= len(e.peers)/2 {
			cancel()
			_ = e.stores[id].Stop(ctx) // The error is that of ctx.
		} else {
			err = errors.Join(err, e.stores[id].Stop(ctx))
		}
		delete(e.stores, id)
	}
	return err
}

// A file in the folder of an embedded cluster has the number of its initial stores. It cannot change later, because all stores must bootstrap
// the same first region, and fewer stores may have no majority.
const (
	storeCountName     = "stores"
	storeCountBytesMax = 16
)

// ErrOtherStoreCount is the ErrConfig for the folder of a cluster that was formed by another number of stores.
var ErrOtherStoreCount = fmt.Errorf("%w: the folder has another number of stores", ErrConfig)

// EmbeddedStores returns how many stores have formed the cluster in a folder, or 0 if the folder does not say.
func EmbeddedStores(dataDir string) int {
	stores, _ := readStoreCount(vfs.Default, filepath.Join(dataDir, storeCountName)) // OpenEmbedded reports what is wrong.
	return stores
}

// checkStoreCount refuses the folder of a cluster with another number of stores. It writes the number to a new folder.
func (e *Embedded) checkStoreCount() error {
	if e.cfg.DataDir == "" {
		return errtext.Errorf(ErrConfig, "a cluster needs a data folder")
	}
	fsys := e.fs()
	if err := fsys.MkdirAll(e.cfg.DataDir, 0o700); err != nil {
		return errtext.Errorf(ErrConfig, "cannot create the data folder: %v", err)
	}
	name := filepath.Join(e.cfg.DataDir, storeCountName)
	stores, err := readStoreCount(fsys, name)
	if errors.Is(err, fs.ErrNotExist) {
		if stores, err = e.highestStoreID(); err == nil && stores == 0 {
			return writeStoreCount(fsys, e.cfg.DataDir, e.cfg.Stores)
		}
	}
	if err != nil {
		return err
	}
	if stores != e.cfg.Stores {
		return errtext.Errorf(ErrOtherStoreCount, "folder %s contains a cluster of %d stores, not %d: start that many, or choose another folder",
			e.cfg.DataDir, stores, e.cfg.Stores)
	}
	return nil
}

// highestStoreID returns the highest id of a store in the folder, or 0. It is used for folders without a number of stores.
func (e *Embedded) highestStoreID() (int, error) {
	for id := embeddedStoresMax; id > 0; id-- {
		clusterID, err := disk.ReadClusterID(e.cfg.FS, e.storeDir(uint64(id)))
		switch {
		case err != nil && id > e.cfg.Stores:
			return 0, fmt.Errorf("store %d: %w", id, err)
		case clusterID != 0:
			return id, nil
		}
	}
	return 0, nil
}

func (e *Embedded) storeDir(id uint64) string {
	return filepath.Join(e.cfg.DataDir, fmt.Sprintf("store-%d", id))
}

func readSmallFile(fsys vfs.FS, name string, bytesMax int64) (string, error) {
	file, err := fsys.Open(name)
	if err != nil {
		return "", err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, bytesMax))
	if err != nil {
		return "", fmt.Errorf("read %s: %w", name, err)
	}
	return string(text), nil
}

func readStoreCount(fsys vfs.FS, name string) (int, error) {
	text, err := readSmallFile(fsys, name, storeCountBytesMax)
	if err != nil {
		return 0, err
	}
	stores, err := strconv.Atoi(strings.TrimSpace(text))
	if err != nil || stores < 1 || stores > embeddedStoresMax {
		return 0, errtext.Errorf(ErrConfig, "%s does not say how many stores there are: write the number into it, or choose another folder", name)
	}
	return stores, nil
}

// writeStoreCount makes the number of stores durable before any of them starts.
func writeStoreCount(fsys vfs.FS, dir string, stores int) error {
	err := disk.WriteFile(fsys, dir, storeCountName, fmt.Appendln(nil, stores))
	if path := new(fs.PathError); errors.As(err, &path) && path.Op == "open" {
		return errtext.Errorf(ErrConfig, "the data folder cannot be written to: %v", err)
	}
	return err // such as a full disk, which is no mistake in the configuration
}

// shutdownLogFilter drops warnings while all stores shut down. Otherwise each would warn that the others are unreachable.
type shutdownLogFilter struct {
	slog.Handler
	shuttingDown *atomic.Bool
}

func (f shutdownLogFilter) Enabled(ctx context.Context, level slog.Level) bool {
	return f.Handler.Enabled(ctx, level) && (level > slog.LevelWarn || !f.shuttingDown.Load())
}

func (f shutdownLogFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return shutdownLogFilter{f.Handler.WithAttrs(attrs), f.shuttingDown}
}

func (f shutdownLogFilter) WithGroup(name string) slog.Handler {
	return shutdownLogFilter{f.Handler.WithGroup(name), f.shuttingDown}
}
