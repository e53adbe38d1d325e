package disk

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/testing/skip"
)

// startMember opens a folder as a new member of a cluster does, and returns its roster after each step.
func startMember(o Options, step func(string, Roster)) (err error) {
	f, err := OpenFolder(o)
	if err != nil {
		return err
	}
	r, err := f.ReadRoster(o.StoreID)
	if err != nil {
		return errors.Join(err, f.Close())
	}
	step("read", r)
	if !r.Member {
		err = f.Claim(o.ClusterID, o.StoreID)
		r.Member = true
		if err = errors.Join(err, f.WriteRoster(r)); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	step("member", r)
	o.Folder = f
	e, err := Open(o)
	if err != nil {
		return err
	}
	step("open", r)
	return errors.Join(e.Commit(put("a", "1"), true), e.Close())
}

func TestAStoreKeepsItsDiskIDWheneverItsFirstStartCrashes(t *testing.T) {
	skip.UnderRace(t)
	seen := map[string]int{}
	for syncs := 1; ; syncs++ {
		disk := vfs.NewCrashableMem()
		var crashed *vfs.MemFS
		left, last, before := syncs, "", Roster{}
		o := options(&syncHookFS{FS: disk, afterSync: func() {
			if left--; left == 0 {
				crashed = disk.CrashClone(vfs.CrashCloneCfg{})
			}
		}})
		if err := startMember(o, func(step string, r Roster) {
			if crashed == nil {
				last, before = step, r
			}
		}); err != nil {
			t.Fatal(err)
		}
		if crashed == nil {
			break
		}
		seen[last]++
		o.FS = crashed
		f, err := OpenFolder(o)
		if err != nil {
			t.Fatalf("after sync %d (%s): %v", syncs, last, err)
		}
		after, err := f.ReadRoster(o.StoreID)
		if err != nil || last != "" && after.DiskID != before.DiskID || before.Member && !after.Member {
			t.Errorf("after sync %d (%s): %+v, %v; it was %+v", syncs, last, after, err, before)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
		if err := startMember(o, func(string, Roster) {}); err != nil {
			t.Errorf("after sync %d (%s), the store does not start: %v", syncs, last, err)
		}
	}
	for _, step := range []string{"", "read", "member", "open"} {
		if seen[step] == 0 {
			t.Errorf("no crash after step %q: %v", step, seen)
		}
	}
}

func TestAFolderThatHasLostAllButItsRosterIsRefused(t *testing.T) {
	o := options(vfs.NewMem())
	if err := startMember(o, func(string, Roster) {}); err != nil {
		t.Fatal(err)
	}
	names, err := o.FS.List(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		if name != storesName {
			if err := o.FS.Remove(o.FS.PathJoin(o.Dir, name)); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := startMember(o, func(string, Roster) {}); !errors.Is(err, ErrDataMissing) {
		t.Errorf("the error is %v", err)
	}
}

func TestAFolderOfAnEarlierVersionGetsADiskIDOnce(t *testing.T) {
	o := options(vfs.NewMem())
	e, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	var ids []uint64
	for range 2 {
		if err := startMember(o, func(step string, r Roster) {
			if step == "read" {
				ids = append(ids, r.DiskID)
				if !r.Member {
					t.Error("a folder with data counts as empty")
				}
			}
		}); err != nil {
			t.Fatal(err)
		}
	}
	if ids[0] == 0 || ids[0] != ids[1] {
		t.Errorf("the disk ids are %v", ids)
	}
}

func TestAnEmptyFolderCanBeUsedForAnotherStore(t *testing.T) {
	o := options(vfs.NewMem())
	var ids []uint64
	for store := uint64(1); store <= 2; store++ {
		o.StoreID = store
		f, err := OpenFolder(o)
		if err != nil {
			t.Fatal(err)
		}
		r, err := f.ReadRoster(store)
		if err != nil || r.StoreID != store || r.Member {
			t.Errorf("store %d: %+v, %v", store, r, err)
		}
		ids = append(ids, r.DiskID)
		if err := errors.Join(f.Close(), f.Close()); err != nil {
			t.Error(err)
		}
		if err := f.WriteRoster(r); !errors.Is(err, ErrClosed) {
			t.Errorf("a closed folder was written to: %v", err)
		}
	}
	if ids[0] == ids[1] {
		t.Error("both stores have the same disk id")
	}
}
