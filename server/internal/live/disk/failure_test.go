package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/core/engine"
	"raftplay/internal/testing/skip"
)

// faultInjector makes the n-th write fail, and also all later ones unless once is set.
type faultInjector struct {
	err    error
	from   int64
	once   bool
	writes atomic.Int64
}

func (f *faultInjector) String() string { return "a faultInjector disk" }

// MaybeError implements errorfs.Injector. Closing, removing and locking never fail, because they store no data.
func (f *faultInjector) MaybeError(op errorfs.Op) error {
	switch op.Kind {
	case errorfs.OpFileClose, errorfs.OpRemove, errorfs.OpLock, errorfs.OpFilePreallocate:
		return nil
	case errorfs.OpOpenDir: // to be synced
	default:
		if op.Kind.ReadOrWrite() == errorfs.OpIsRead {
			return nil
		}
	}
	if n := f.writes.Add(1); n == f.from || n > f.from && !f.once {
		return f.err
	}
	return nil
}

// commitSteps commits batches until one fails, and returns the last one that was acknowledged as durable.
func commitSteps(e *Engine, batches int) (durable int, err error) {
	for n := 1; n <= batches; n++ {
		sync := n%4 == 0
		if err := e.Commit(step(n), sync); err != nil {
			return durable, err
		}
		if sync {
			durable = n
		}
	}
	return durable, e.Sync()
}

const faultyBatches = 160

// failAt runs an engine on a disk that fails, and then checks what the disk has. It returns false if the disk did not fail.
func failAt(t *testing.T, f *faultInjector, kind error) bool {
	t.Helper()
	disk := vfs.NewMem()
	o := options(errorfs.Wrap(disk, f))
	o.MemTableBytes = 64 << 10
	e, err := Open(o)
	durable := 0
	if err == nil {
		durable, err = commitSteps(e, faultyBatches)
		if err != nil {
			mustHaveFailed(t, e, err)
		} else if failed := e.Close(); failed != nil {
			t.Fatalf("write %d: close: %v", f.from, failed)
		}
		if reason := e.Err(); reason != nil {
			err = reason
		}
	}
	if err != nil && !errors.Is(err, kind) {
		t.Fatalf("write %d: the error is not %q: %v", f.from, kind, err)
	}
	o.FS = disk
	again, openErr := Open(o)
	if openErr != nil {
		t.Fatalf("write %d: the folder cannot be opened again: %v", f.from, openErr)
	}
	last, stepErr := lastStep(again)
	if stepErr != nil || last < durable {
		t.Fatalf("write %d: the last batch is %d (%v), %d was acknowledged", f.from, last, stepErr, durable)
	}
	mustCommit(t, again, true, "goes on", "yes")
	if err := again.Close(); err != nil {
		t.Fatal(err)
	}
	return f.writes.Load() >= f.from // the engine can do without a few of its writes
}

// mustHaveFailed checks that every call on an engine returns err, and closes the engine.
func mustHaveFailed(t *testing.T, e *Engine, err error) {
	t.Helper()
	if reason := e.Err(); reason == nil || reason.Error() != err.Error() {
		t.Errorf("Err is %v, want %v", reason, err)
	}
	for what, answer := range everyCall(e, e.Snapshot()) {
		if answer == nil || answer.Error() != err.Error() {
			t.Errorf("%s returns %v, want %v", what, answer, err)
		}
	}
	if e.AllocateID(1) != 0 {
		t.Error("it creates ids")
	}
	if closed := e.Close(); closed != nil {
		t.Errorf("Close returns %v", closed)
	}
}

func TestNoAcknowledgedWriteIsLostWhicheverDiskWriteFails(t *testing.T) {
	skip.Long(t)
	skip.UnderRace(t)
	for _, c := range []struct {
		err  error
		kind error
		once bool
	}{
		{syscall.ENOSPC, ErrFull, false},
		{syscall.EIO, ErrIO, true},
	} {
		t.Run(c.err.Error(), func(t *testing.T) {
			failures := 0
			for from := int64(1); failAt(t, &faultInjector{err: c.err, from: from, once: c.once}, c.kind); from++ {
				failures++
				if testing.Short() { // most kinds of writes happen during the start
					from += from / 15
				}
			}
			t.Logf("the disk failed in %d ways", failures)
			if failures < 35 {
				t.Errorf("the disk failed in %d ways: the test covers too little", failures)
			}
		})
	}
}

func TestADiskErrorNamesItsCause(t *testing.T) {
	f := &faultInjector{err: fmt.Errorf("write 000004.log: %w", syscall.ENOSPC), from: 1 << 40}
	e := mustOpen(t, options(errorfs.Wrap(vfs.NewMem(), f)))
	mustCommit(t, e, true, "a", "1")
	f.from = 0
	err := e.Commit(put("b", "2"), true)
	if got := fmt.Sprint(err); got != "store 1's disk failed: the disk is full: write 000004.log: no space left on device" {
		t.Errorf("the error is %q", got)
	}
}

func TestIDsThatCannotBeReservedAreNotUsed(t *testing.T) {
	f := &faultInjector{err: syscall.EIO, from: 1 << 40}
	e := mustOpen(t, options(errorfs.Wrap(vfs.NewMem(), f)))
	for range idsPerWrite {
		if e.AllocateID(1) == 0 {
			t.Fatal("no id")
		}
	}
	f.from = 0
	if id := e.AllocateID(1); id != 0 {
		t.Errorf("the disk failed, and AllocateID returned %d", id)
	}
	if err := e.Commit(put("a", "1"), true); !errors.Is(err, ErrIO) {
		t.Errorf("the engine has not stopped: %v", err)
	}
}

func TestAFlushErrorStopsTheEngine(t *testing.T) {
	// No acknowledged write would be lost if the engine continued, but writers would wait for ever.
	var full atomic.Bool
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if full.Load() && op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") {
			return syscall.ENOSPC
		}
		return nil
	}))
	o := options(fs)
	o.MemTableBytes = 64 << 10
	e := mustOpen(t, o)
	full.Store(true)
	for n := 1; ; n++ {
		if err := e.Commit(step(n), false); err != nil {
			if !errors.Is(err, ErrFull) {
				t.Errorf("the error is %v", err)
			}
			return
		}
	}
}

func TestADiskErrorStopsOnlyOneOfTwoStoresInAProcess(t *testing.T) {
	disk, f := vfs.NewMem(), &faultInjector{err: syscall.EIO, from: 1 << 40}
	good, bad := options(disk), options(errorfs.Wrap(disk, f))
	good.Dir, good.StoreID = "/stores/2", 2
	a, b := mustOpen(t, good), mustOpen(t, bad)
	f.from = 0
	if err := b.Commit(put("a", "1"), true); !errors.Is(err, ErrIO) {
		t.Errorf("the bad disk returns %v", err)
	}
	var e engine.Engine = a
	if err := errors.Join(e.Write(put("a", "1")), e.Sync()); err != nil {
		t.Errorf("the good disk returns %v", err)
	}
}

func TestADiskErrorIsLoggedOnceWithWhatToDo(t *testing.T) {
	for _, c := range []struct {
		err, kind error
		advice    string
	}{
		{syscall.EIO, ErrIO, "check the disk, then start the store again"},
		{syscall.ENOSPC, ErrFull, "free some space, then start the store again"},
		{pebble.ErrCorruption, ErrCorrupt, "check the disk, and replace this store by one with a new id"},
	} {
		var out strings.Builder
		f := &faultInjector{err: c.err, from: 1 << 40}
		o := options(errorfs.Wrap(vfs.NewMem(), f))
		o.Log = slog.New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelError}))
		e := mustOpen(t, o)
		f.from = 0
		for range 3 {
			if err := e.Commit(put("a", "1"), true); !errors.Is(err, c.kind) {
				t.Errorf("the error is %v", err)
			}
		}
		if got := out.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, c.advice+`" error="store 1's disk failed: `) {
			t.Errorf("the log is %s", got)
		}
	}
}

// createTables creates a folder that has tables.
func createTables(t *testing.T, disk *vfs.MemFS) Options {
	t.Helper()
	o := options(disk)
	o.MemTableBytes = 64 << 10
	e := mustOpen(t, o)
	if _, err := commitSteps(e, 200); err != nil {
		t.Fatal(err)
	}
	if err := e.db.Flush(); err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestAReadErrorStopsTheEngine(t *testing.T) {
	disk := vfs.NewMem()
	o := createTables(t, disk)
	var broken atomic.Bool
	o.FS = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if broken.Load() && op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, ".sst") {
			return syscall.EIO
		}
		return nil
	}))
	e := mustOpen(t, o)
	broken.Store(true)
	err := e.Ascend(nil, nil, func(_, _ []byte) bool { return true })
	if !errors.Is(err, ErrIO) || !errors.Is(err, syscall.EIO) {
		t.Fatalf("the error is %v", err)
	}
	broken.Store(false)
	mustHaveFailed(t, e, err)
}

func TestAnEngineWaitsWhileTooManyFilesAreOpen(t *testing.T) {
	disk := vfs.NewMem()
	var tooMany atomic.Bool
	var mu sync.Mutex
	attempts := map[errorfs.OpKind]int{}
	o := createTables(t, disk)
	o.FS = errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpCreate, errorfs.OpReuseForWrite, errorfs.OpOpen, errorfs.OpOpenDir:
			mu.Lock()
			defer mu.Unlock()
			if tooMany.Load() {
				if attempts[op.Kind]++; attempts[op.Kind]%3 == 1 {
					return &fs.PathError{Op: "open", Path: op.Path, Err: []error{syscall.EMFILE, syscall.ENFILE}[attempts[op.Kind]%2]}
				}
			}
		}
		return nil
	}))
	e := mustOpen(t, o)
	tooMany.Store(true)
	if last, err := lastStep(e); err != nil || last != 200 {
		t.Errorf("the last batch is %d, %v", last, err)
	}
	if _, err := commitSteps(e, 400); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(e.db.Flush(), e.Close()); err != nil {
		t.Fatal(err)
	}
	tooMany.Store(false)
	for _, kind := range []errorfs.OpKind{errorfs.OpCreate, errorfs.OpReuseForWrite, errorfs.OpOpen} {
		if attempts[kind] == 0 {
			t.Errorf("no file was opened in way %d", kind)
		}
	}
	if last, err := lastStep(mustOpen(t, o)); err != nil || last != 400 {
		t.Errorf("after a restart the last batch is %d, %v", last, err)
	}
}

func TestACorruptTableIsReportedAsErrCorrupt(t *testing.T) {
	disk := vfs.NewMem()
	o := createTables(t, disk)
	names, err := disk.List(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, ".sst") {
			corrupt(t, disk, disk.PathJoin(o.Dir, name))
		}
	}
	e, err := Open(o)
	if err == nil {
		err = e.Ascend(nil, nil, func(_, _ []byte) bool { return true })
		if err != nil {
			mustHaveFailed(t, e, err)
		}
	}
	if !errors.Is(err, ErrCorrupt) {
		t.Errorf("the error is %v", err)
	}
}

// corrupt changes a byte near the start of a file.
func corrupt(t *testing.T, fs vfs.FS, name string) {
	t.Helper()
	file, err := fs.OpenReadWrite(name, vfs.WriteCategoryUnspecified)
	if err != nil {
		t.Fatal(err)
	}
	one := make([]byte, 1)
	_, err = file.ReadAt(one, 20)
	one[0] ^= 0x55
	_, writeErr := file.WriteAt(one, 20)
	if err := errors.Join(err, writeErr, file.Close()); err != nil {
		t.Fatal(err)
	}
}

// Pebble detects corruption because later blocks of the log record what was synced. In the last 32 KiB it cannot distinguish corruption
// from a write that a crash interrupted.
func TestACorruptLogIsRefused(t *testing.T) {
	disk := vfs.NewMem()
	o := options(disk)
	e := mustOpen(t, o)
	if _, err := commitSteps(e, 40); err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	names, err := disk.List(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(names)
	for _, name := range slices.Backward(names) {
		if strings.HasSuffix(name, ".log") {
			corrupt(t, disk, disk.PathJoin(o.Dir, name))
			break // the newest log; the others will be reused
		}
	}
	// Ignoring the rest of the log would lose acknowledged writes.
	if _, err := Open(o); !errors.Is(err, ErrCorrupt) {
		t.Errorf("the error is %v", err)
	}
}
