//go:build unix

package torture

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/internal/files/oserr"
	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
)

// memoryStore is a store in this process with a crashable in-memory disk.
type memoryStore struct {
	id          uint64
	peers       cluster.StoreAddresses
	withoutSync bool
	log         *slog.Logger

	disk  *crashableDisk
	store *cluster.Store // nil while it is down
}

// quick makes election timeouts short: 75 to 150 ms.
var quick = cluster.Timing{BaseTick: 5 * time.Millisecond, HeartbeatTicks: 3, ElectionTicks: 15}

func (m *memoryStore) start() error {
	listener, err := net.Listen("tcp", m.peers[m.id])
	// A process that another test is starting has a copy of the last listener until its program runs.
	for end := time.Now().Add(time.Minute); oserr.IsAddressInUse(err) && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
		listener, err = net.Listen("tcp", m.peers[m.id])
	}
	if err != nil {
		return err
	}
	m.store, err = cluster.Open(cluster.Config{
		StoreID: m.id, ClusterID: 1, Peers: m.peers, Listener: listener, DataDir: "/store", FS: m.disk, WithoutSync: m.withoutSync,
		Timing: quick, Logger: m.log,
	})
	if err != nil {
		return fmt.Errorf("S%d: %w", m.id, err)
	}
	return nil
}

// crash cuts the power. The disk keeps a part of what was not synced.
func (m *memoryStore) crash(unsyncedPercent int, draw *rand.Rand) {
	m.disk = m.disk.cut(unsyncedPercent, draw)
	m.store.Kill()
	m.store = nil
}

// stoppedByItself returns the error that stopped the store, or nil.
func (m *memoryStore) stoppedByItself() error {
	if m.store == nil || m.store.Err() == nil {
		return nil
	}
	return fmt.Errorf("S%d has stopped: %w", m.id, m.store.Err())
}

// memoryCluster is a cluster in this process.
type memoryCluster []*memoryStore

func startMemoryCluster(t testing.TB, withoutSync bool) memoryCluster {
	t.Helper()
	peers := freeAddresses(t, 3)
	var all memoryCluster
	for _, id := range peers.IDs() {
		all = append(all, &memoryStore{
			id: id, peers: peers, withoutSync: withoutSync, disk: newCrashableDisk(vfs.NewCrashableMem()),
			log: slog.New(slog.NewTextHandler(io.Discard, nil)),
		})
	}
	t.Cleanup(func() {
		for _, m := range all {
			if m.store != nil {
				m.store.Kill()
			}
		}
	})
	for _, m := range all {
		must(t, m.start())
	}
	return all
}

func (all memoryCluster) endpoints() (endpoints []string) {
	for _, m := range all {
		endpoints = append(endpoints, m.peers[m.id])
	}
	return endpoints
}

func (all memoryCluster) stoppedByThemselves() (failed error) {
	for _, m := range all {
		failed = errors.Join(failed, m.stoppedByItself())
	}
	return failed
}

// cutPower cuts the power of some stores, at slightly different times, and starts them again.
func (all memoryCluster) cutPower(draw *rand.Rand) error {
	affected := 1
	switch chance := draw.IntN(100); {
	case chance < 25:
		affected = len(all)
	case chance < 50:
		affected = 2
	}
	failed := make([]error, len(all))
	var work sync.WaitGroup
	for _, at := range draw.Perm(len(all))[:affected] {
		own := rand.New(rand.NewPCG(draw.Uint64(), 0))
		work.Go(func() { failed[at] = all[at].cutPowerOnce(own) })
	}
	work.Wait()
	return errors.Join(failed...)
}

func (m *memoryStore) cutPowerOnce(draw *rand.Rand) error {
	const momentMax, downMax = 10 * time.Millisecond, 80 * time.Millisecond
	for again := true; again; again = draw.IntN(4) == 0 {
		time.Sleep(drawMillis(draw, momentMax))
		if err := m.stoppedByItself(); err != nil {
			return err
		}
		m.crash(50*draw.IntN(3), draw)
		time.Sleep(drawMillis(draw, downMax))
		if err := m.start(); err != nil {
			return err
		}
	}
	return nil
}

// logReplayCommand logs the command that repeats a test, if it fails.
func logReplayCommand(t testing.TB) {
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: go test ./server/internal/dev/torture -count=1 -run '^%s$' -seed=%d", t.Name(), *seedFlag)
		}
	})
}

func TestAcknowledgedWritesSurvivePowerCuts(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	logReplayCommand(t)
	cycles := 30
	if testing.Short() {
		cycles = 10
	}
	all := startMemoryCluster(t, false)
	l := startLoad(t, all.endpoints(), *seedFlag)
	o := l.operate(3, *seedFlag, operatorPauseMax/10)
	draw := rand.New(rand.NewPCG(*seedFlag, 0))
	for n := range cycles {
		l.epoch.Store(int64(n))
		time.Sleep(drawMillis(draw, 100*time.Millisecond))
		must(t, all.cutPower(draw))
		must(t, l.awaitWrite(t))
		must(t, all.stoppedByThemselves())
	}
	l.stop()
	must(t, l.readBack(t))
	must(t, o.restoreAll(t.Context()))
	must(t, o.awaitCaughtUp(t.Context()))
	must(t, all.stoppedByThemselves())
	t.Logf("the operator's changes: %v", o.done)
	l.h.mustBeLinearizable(t, "")
}

// Without this test, the previous one could pass because it detects nothing.
func TestAStoreThatDoesNotSyncIsDetected(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	all := startMemoryCluster(t, true)
	// Without workers, no other command can explain why the key is gone.
	l := &load{h: newHistory(), patient: open(t, all.endpoints())}
	must(t, l.awaitWrite(t))
	for _, m := range all {
		m.crash(0, rand.New(rand.NewPCG(*seedFlag, 0)))
	}
	for _, m := range all {
		must(t, m.start())
	}
	must(t, l.readBack(t))
	if v := l.h.check(); v.GetKind() != sessionpb.VerdictKind_VERDICT_KIND_VIOLATED {
		t.Errorf("%v: %s", v.GetKind(), v.GetMessage())
	}
}

// crashableDisk is an in-memory disk until its power is cut. From then on it is useless; cut returns a disk with what has survived.
type crashableDisk struct {
	vfs.FS
	memory *vfs.MemFS
	off    atomic.Bool
}

var errPowerOff = errors.New("the disk has no power")

func newCrashableDisk(memory *vfs.MemFS) *crashableDisk {
	return &crashableDisk{FS: memory, memory: memory}
}

// cut cuts the power and returns a disk that has everything synced, and unsyncedPercent of the rest. A running sync fails, because it
// may have been too late.
func (p *crashableDisk) cut(unsyncedPercent int, draw *rand.Rand) *crashableDisk {
	p.off.Store(true)
	return newCrashableDisk(p.memory.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsyncedPercent, RNG: draw}))
}

func (p *crashableDisk) wrap(file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &crashableFile{file, p}, nil
}

func (p *crashableDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return p.wrap(p.FS.Create(name, category))
}

func (p *crashableDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return p.wrap(p.FS.OpenReadWrite(name, category, opts...))
}

func (p *crashableDisk) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return p.wrap(p.FS.ReuseForWrite(oldname, newname, category))
}

func (p *crashableDisk) OpenDir(name string) (vfs.File, error) { return p.wrap(p.FS.OpenDir(name)) }

// crashableFile is a file or folder that can be synced.
type crashableFile struct {
	vfs.File
	disk *crashableDisk
}

// Sync fails if the power was cut before it was done.
func (f *crashableFile) Sync() error {
	err := f.File.Sync()
	if f.disk.off.Load() {
		return errPowerOff
	}
	return err
}

func (f *crashableFile) SyncData() error {
	err := f.File.SyncData()
	if f.disk.off.Load() {
		return errPowerOff
	}
	return err
}

func (f *crashableFile) SyncTo(length int64) (fullSync bool, err error) {
	fullSync, err = f.File.SyncTo(length)
	if f.disk.off.Load() {
		return false, errPowerOff
	}
	return fullSync, err
}
