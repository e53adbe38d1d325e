package disk

import (
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/core/engine"
)

// createDataDir creates a store's data folder in the operating system's file system.
func createDataDir(t *testing.T) Options {
	t.Helper()
	o := Options{Dir: filepath.Join(t.TempDir(), "store"), ClusterID: 7, StoreID: 1}
	e, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	mustCommit(t, e, true, "a", "1")
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	return o
}

// contents returns the files of a folder.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(name)
		files[name] = string(data)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestAFolderThatDoesNotBelongToTheStoreIsRefusedUnchanged(t *testing.T) {
	for name, c := range map[string]struct {
		change func(o *Options) error
		kind   error
		want   string
	}{
		"another cluster": {
			func(o *Options) error { o.ClusterID = 8; return nil },
			ErrOtherCluster, "folder DIR belongs to cluster 7, not to cluster 8",
		},
		"another store": {
			func(o *Options) error { o.StoreID = 2; return nil },
			ErrOtherStore, "folder DIR belongs to store 1, not to store 2",
		},
		"a newer format": {
			func(o *Options) error {
				return os.WriteFile(filepath.Join(o.Dir, identityName), []byte(`{"format":2,"more":true}`+"\nsha 1\n"), 0o600)
			},
			ErrNewerFormat, "folder DIR has format 2, and this version reads formats up to 1",
		},
		"no identity": {
			func(o *Options) error { return os.Remove(filepath.Join(o.Dir, identityName)) },
			ErrNotDataDir, "it is not empty (",
		},
		"something else in it": {
			func(o *Options) error {
				o.Dir = filepath.Dir(o.Dir)
				return nil
			},
			ErrNotDataDir, "folder DIR is not a store's: it is not empty (store) and has no identity.json",
		},
		"a file": {
			func(o *Options) error {
				o.Dir = filepath.Join(o.Dir, identityName)
				return nil
			},
			ErrNotDirectory, "DIR is a file, and a store needs a folder",
		},
		"a spoiled identity": {
			func(o *Options) error {
				name := filepath.Join(o.Dir, identityName)
				data, err := os.ReadFile(name)
				return errors.Join(err, os.WriteFile(name, []byte(strings.Replace(string(data), `"starts":1`, `"starts":0`, 1)), 0o600))
			},
			ErrCorrupt, "folder DIR cannot be opened: the data on the disk is corrupt: DIR/identity.json: its checksum is wrong",
		},
		"its data gone": {
			func(o *Options) error {
				names, err := filepath.Glob(filepath.Join(o.Dir, "*"))
				for _, name := range names {
					if filepath.Base(name) != identityName {
						err = errors.Join(err, os.Remove(name))
					}
				}
				return err
			},
			ErrDataMissing, "folder DIR has the identity of store 1, but its data is missing",
		},
		"no folder":       {func(o *Options) error { o.Dir = ""; return nil }, nil, "a store needs a folder"},
		"no cluster's id": {func(o *Options) error { o.ClusterID = 0; return nil }, nil, "the cluster's id is 0: it must be larger"},
		"no store's id":   {func(o *Options) error { o.StoreID = 0; return nil }, nil, "the store's id is 0: it must be between 1 and 999"},
		"too large an id": {func(o *Options) error { o.StoreID = 1000; return nil }, nil, "the store's id is 1000: it must be between 1 and 999"},
	} {
		t.Run(name, func(t *testing.T) {
			o := createDataDir(t)
			dir := o.Dir
			if err := c.change(&o); err != nil {
				t.Fatal(err)
			}
			before := contents(t, dir)
			e, err := Open(o)
			if err == nil {
				_ = e.Close()
				t.Fatal("Open succeeded")
			}
			if got := strings.ReplaceAll(err.Error(), o.Dir, "DIR"); o.Dir != "" && !strings.Contains(got, c.want) {
				t.Errorf("the error is %q, want %q", got, c.want)
			}
			if c.kind != nil && !errors.Is(err, c.kind) {
				t.Errorf("%v is not %v", err, c.kind)
			}
			// If the identity cannot be read, ReadClusterID returns the same error.
			switch c.kind {
			case ErrNotDirectory, ErrNewerFormat, ErrCorrupt:
				if _, asked := ReadClusterID(o.FS, o.Dir); !errors.Is(asked, c.kind) || asked.Error() != err.Error() {
					t.Errorf("ClusterOf returns %v, Open %v", asked, err)
				}
			}
			if _, again := Open(o); again == nil || again.Error() != err.Error() {
				t.Errorf("the second Open returns %v, the first one %v", again, err)
			}
			after := contents(t, dir)
			delete(before, filepath.Join(dir, "LOCK"))
			delete(after, filepath.Join(dir, "LOCK"))
			if c.kind != ErrDataMissing && !maps.Equal(before, after) {
				t.Errorf("the folder had %v and has %v", slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
			}
		})
	}
}

func TestAFolderInUseIsRefusedWhicheverPathNamesIt(t *testing.T) {
	o := createDataDir(t)
	e := mustOpen(t, o)
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(o.Dir, link); err != nil {
		t.Fatal(err)
	}
	t.Chdir(filepath.Dir(o.Dir))
	// After it has opened, the running engine changes its own files in the background.
	for e.db.Metrics().Compact.NumInProgress+e.db.Metrics().Flush.NumInProgress > 0 {
		runtime.Gosched()
	}
	e.db.TestOnlyWaitForCleaning()
	before := contents(t, o.Dir)
	for _, dir := range []string{o.Dir, "store", "./store/../store/", link} {
		again := o
		again.Dir, again.ClusterID = dir, 9 // the lock is checked before the identity
		_, err := Open(again)
		if !errors.Is(err, ErrInUse) || err.Error() != fmt.Sprintf("folder %s is in use by a running process", e.folder.dataDir.dir) {
			t.Errorf("%s: the second Open returns %v", dir, err)
		}
	}
	if !maps.Equal(before, contents(t, o.Dir)) {
		t.Error("the folder was changed")
	}
	mustCommit(t, e, true, "b", "2")
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	again := mustOpen(t, o)
	if got := value(t, again, "b"); got != "2" || again.Incarnation() != 3 {
		t.Errorf("b is %s in incarnation %d", got, again.Incarnation())
	}
}

// openFolderEnv is set in the process that TestAFolderInUseByAnotherProcessIsRefused starts.
const openFolderEnv = "RAFTPLAY_TEST_OPEN_FOLDER"

func TestAFolderInUseByAnotherProcessIsRefused(t *testing.T) {
	if dir := os.Getenv(openFolderEnv); dir != "" {
		_, err := Open(Options{Dir: dir, ClusterID: 7, StoreID: 1})
		fmt.Println("the other process:", err)
		return
	}
	o := createDataDir(t)
	mustOpen(t, o)
	other := exec.Command(os.Args[0], "-test.run=^TestAFolderInUseByAnotherProcessIsRefused$", "-test.v")
	other.Env = append(os.Environ(), openFolderEnv+"="+o.Dir)
	out, err := other.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "the other process: folder "+o.Dir+" is in use by a running process\n") {
		t.Errorf("the other process prints %s (%v)", out, err)
	}
}

func TestAFolderWithoutPermissionIsRefused(t *testing.T) {
	refused := func(t *testing.T, o Options) {
		t.Helper()
		if _, err := Open(o); !errors.Is(err, ErrPermission) || !strings.HasPrefix(err.Error(), "no permission for folder "+o.Dir+": ") {
			t.Errorf("the error is %v", err)
		}
	}
	for _, kind := range []errorfs.OpKind{errorfs.OpStat, errorfs.OpMkdirAll, errorfs.OpLock, errorfs.OpList, errorfs.OpCreate} {
		denies := errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind == kind {
				return &fs.PathError{Op: "open", Path: op.Path, Err: fs.ErrPermission}
			}
			return nil
		})
		refused(t, options(errorfs.Wrap(vfs.NewMem(), denies)))
	}
	if os.Geteuid() == 0 {
		return // root has permission for every folder
	}
	o := createDataDir(t)
	if err := os.Chmod(o.Dir, 0o500); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.Chmod(o.Dir, 0o700) })
	refused(t, o)
}

func TestAnEmptyFolderAndAMountPointCanBecomeADataFolder(t *testing.T) {
	for _, inside := range []string{"", "lost+found"} {
		o := Options{Dir: t.TempDir(), ClusterID: 7, StoreID: 1}
		if inside != "" {
			if err := os.Mkdir(filepath.Join(o.Dir, inside), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		if e := mustOpen(t, o); e.Incarnation() != 1 {
			t.Errorf("the first start is incarnation %d", e.Incarnation())
		}
	}
}

// This flag is separate from the one that rewrites transcripts, because data of an old version must be kept as long as it is supported.
var rewrite = flag.Bool("rewrite-format", false, "recreate the test data of the current format")

// makeFolder creates a folder with everything that an upgrade has to read: tables, a log that is not createTables, deletions, starts and ids.
func makeFolder(t *testing.T, o Options) {
	t.Helper()
	open := func() *Engine {
		e, err := Open(o)
		if err != nil {
			t.Fatal(err)
		}
		return e
	}
	done := func(errs ...error) {
		t.Helper()
		for _, err := range errs {
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	e := open()
	first := &engine.Batch{}
	first.Put(nil, []byte("of the empty key"))
	for i := range 40 {
		first.Put(fmt.Appendf(nil, "table-%02d", i), []byte(strings.Repeat("v", i)))
	}
	done(e.Commit(first, true), e.db.Flush(), e.Close())
	e = open()
	second := put("log-1", "one", "log-2", "two", "table-03", "overwritten", "\xff\xff", "last")
	second.Delete([]byte("table-04"))
	second.Delete([]byte("log-1"))
	e.AllocateID(1)
	e.AllocateID(2)
	done(e.Commit(second, true))
	if _, err := e.reserveIDs(2, 10); err != nil {
		t.Fatal(err)
	}
	done(e.Close())
}

// dump returns everything that can be read from an engine.
func dump(t *testing.T, e *Engine) string {
	t.Helper()
	var out strings.Builder
	fmt.Fprintf(&out, "incarnation %d\n", e.Incarnation())
	fmt.Fprintf(&out, "next ids: %d of kind 1, %d of kind 2\n", e.AllocateID(1), e.AllocateID(2))
	if err := e.Ascend(nil, nil, func(key, value []byte) bool {
		fmt.Fprintf(&out, "%q %q\n", key, value)
		return true
	}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestAFolderOfFormat1CanBeRead(t *testing.T) {
	kept := filepath.Join("testdata", "format-1", "folder")
	golden := filepath.Join("testdata", "format-1", "golden.txt")
	o := Options{ClusterID: 7, StoreID: 3}
	if *rewrite {
		o.Dir = kept
		if err := os.RemoveAll(kept); err != nil {
			t.Fatal(err)
		}
		makeFolder(t, o)
	}
	o.Dir = filepath.Join(t.TempDir(), "folder")
	if err := os.CopyFS(o.Dir, os.DirFS(kept)); err != nil {
		t.Fatal(err)
	}
	got := dump(t, mustOpen(t, o))
	if *rewrite {
		if err := os.WriteFile(golden, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		t.Errorf("it reads\n%s\nwant\n%s", got, want)
	}
}

func TestANewFolderReadsTheSameAsOneOfFormat1(t *testing.T) {
	// Otherwise this version writes another format, which needs a number of its own.
	o := Options{Dir: filepath.Join(t.TempDir(), "folder"), ClusterID: 7, StoreID: 3}
	makeFolder(t, o)
	want, err := os.ReadFile(filepath.Join("testdata", "format-1", "golden.txt"))
	if err != nil {
		t.Fatal(err)
	}
	if got := dump(t, mustOpen(t, o)); got != string(want) {
		t.Errorf("it reads\n%s\nwant\n%s", got, want)
	}
}
