package disk

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/core/engine"
	"raftplay/internal/testing/enginetest"
	"raftplay/internal/testing/skip"
)

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// image has the contents of a folder's files, by name.
type image map[string]string

// imageOf returns what a kill would leave.
func imageOf(t *testing.T, disk *vfs.MemFS) image {
	t.Helper()
	disk = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: rand.New(rand.NewPCG(0, 0))})
	d, files := dataDir{disk, options(disk).Dir}, image{}
	names, err := disk.List(d.dir)
	check(t, err)
	for _, name := range names {
		file, err := disk.Open(d.path(name))
		check(t, err)
		var data strings.Builder
		_, err = io.Copy(&data, file)
		check(t, err, file.Close())
		files[name] = data.String()
	}
	delete(files, "LOCK")
	return files
}

func (files image) disk(t *testing.T) *vfs.MemFS {
	t.Helper()
	disk := vfs.NewCrashableMem()
	d := dataDir{disk, options(disk).Dir}
	check(t, d.create())
	for name, data := range files {
		check(t, WriteFile(disk, d.dir, name, []byte(data)))
	}
	return disk
}

func (files image) with(name, data string) image {
	files = maps.Clone(files)
	files[name] = data
	return files
}

func (files image) without(name string) image {
	files = maps.Clone(files)
	delete(files, name)
	return files
}

// named returns the names that contain a text, in order.
func (files image) named(text string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool { return !strings.Contains(name, text) })
}

// damages returns the folder with each kind of damage to one file.
func (files image) damages(name string, earlier []image) map[string]image {
	all := map[string]image{"missing": files.without(name)}
	data := files[name]
	if used := len(strings.TrimRight(data, "\x00")); used > 0 {
		for _, size := range []int{0, used / 2, max(0, used-20), used - 1} {
			all[fmt.Sprint("cut to ", size)] = files.with(name, data[:size])
		}
	}
	kind := func(name string) string {
		return strings.Trim(strings.Split(name, "0")[0]+name[len(name)-4:], "0123456789")
	}
	seen := map[string]bool{name + data: true}
	for i, old := range earlier {
		for oldName, oldData := range old {
			if kind(oldName) != kind(name) || strings.HasSuffix(name, ".sst") || seen[oldName+oldData] {
				continue
			}
			seen[oldName+oldData] = true
			all[fmt.Sprintf("overwritten with %s of moment %d", oldName, i)] = files.with(name, oldData)
			if _, exists := files[oldName]; !exists {
				all[fmt.Sprintf("exchanged for %s of moment %d", oldName, i)] = files.without(name).with(oldName, oldData)
			}
		}
	}
	return all
}

// promises are what a store has acknowledged.
type promises struct {
	keys, stores      int
	id, start, diskID uint64
}

// add makes one promise of each kind.
func (p *promises) add(t *testing.T, e *Engine) {
	t.Helper()
	r, err := e.Roster()
	r.Stores = append(r.Stores, KnownStore{StoreID: uint64(len(r.Stores) + 2)})
	check(t, err, e.folder.WriteRoster(r))
	p.stores, p.diskID, p.start = len(r.Stores), r.DiskID, e.Incarnation()
	for range idsPerWrite {
		p.id = e.AllocateID(1)
	}
	mustCommit(t, e, true, fmt.Sprint("key", p.keys), strings.Repeat("v", 100))
	p.keys++
}

func (p promises) mustBeKept(t *testing.T, what string, e *Engine) {
	t.Helper()
	r, err := e.Roster()
	check(t, err)
	got := promises{len(enginetest.Pairs(t, e)), len(r.Stores), e.AllocateID(1), e.Incarnation(), r.DiskID}
	if got.keys < p.keys || got.stores < p.stores || got.id <= p.id || got.start <= p.start || p.diskID != 0 && got.diskID != p.diskID {
		t.Errorf("%s: the store starts with %+v, and had promised %+v", what, got, p)
	}
}

// isRefused opens a folder, which must either keep the promises, or be refused unchanged and with advice.
func (p promises) isRefused(t *testing.T, what string, files image) bool {
	t.Helper()
	disk := files.disk(t)
	e, err := Open(options(disk))
	if err == nil {
		p.mustBeKept(t, what, e)
		check(t, e.Close())
		return false
	}
	if !strings.Contains(err.Error(), "`raftplay ctl replace 1 --with NEW`") {
		t.Errorf("%s: the error is %v", what, err)
	}
	if !maps.Equal(files, imageOf(t, disk)) {
		t.Errorf("%s: the folder was changed, and refused: %v", what, err)
	}
	return true
}

// history runs a store twice. It returns the folder at earlier moments, after a kill while three logs are needed, and after a stop.
func history(t *testing.T) (p promises, earlier []image, killed, stopped image) {
	disk := vfs.NewCrashableMem()
	var flushes sync.RWMutex
	o := options(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") {
			flushes.RLock()
			defer flushes.RUnlock()
		}
		return nil
	})))
	e := mustOpen(t, o)
	write := func() {
		e.db.TestOnlyWaitForCleaning()
		earlier = append(earlier, imageOf(t, disk))
		p.add(t, e)
	}
	write()
	check(t, e.Close())
	e = mustOpen(t, o)
	write()
	check(t, e.db.Flush())
	write()
	flushes.Lock()
	for range 2 {
		_, err := e.db.AsyncFlush()
		check(t, err)
		write()
	}
	write()
	killed = imageOf(t, disk)
	flushes.Unlock()
	check(t, e.Close())
	return p, earlier, killed, imageOf(t, disk)
}

func TestAFolderWithAnyDamagedFileHasEverythingOrIsRefusedUnchanged(t *testing.T) {
	skip.UnderRace(t)
	p, earlier, killed, stopped := history(t)
	refusals := 0
	for end, files := range map[string]image{"a kill": killed, "a stop": stopped} {
		for name := range files {
			for damage, damaged := range files.damages(name, earlier) {
				what := fmt.Sprintf("after %s, %s is %s", end, name, damage)
				if p.isRefused(t, what, damaged) {
					refusals++
					if name == syncedName || strings.HasPrefix(name, optionsPrefix) || name == "MANIFEST-000001" {
						t.Errorf("%s: the folder is refused, although nothing needs the file", what)
					}
				}
			}
		}
	}
	if refusals < 100 {
		t.Errorf("%d folders were refused: the test covers too little", refusals)
	}
}

// Pebble records an ingestion in the manifest, or in a log of its own if a memtable has keys of its range.
func TestAnIngestedCopyIsNotLostWithADamagedFile(t *testing.T) {
	skip.UnderRace(t)
	for _, to := range []string{"b", "z"} {
		disk := vfs.NewCrashableMem()
		e := mustOpen(t, options(disk))
		mustCommit(t, e, true, "~a", "1", "~aa", "2", "y", "3")
		before, b := imageOf(t, disk), &engine.Batch{}
		c := e.StartCopy([]byte("~"), []byte("a"), []byte(to))
		b.Copy(c)
		check(t, e.Commit(b, true))
		files, p := imageOf(t, disk), promises{keys: len(enginetest.Pairs(t, e))}
		c.Source.Close()
		if p.keys <= 3 || p.isRefused(t, "no damage", files) {
			t.Fatalf("the folder has %d keys, or is refused without damage", p.keys)
		}
		for name := range files.without(identityName) {
			for damage, damaged := range files.damages(name, []image{before}) {
				p.isRefused(t, name+" is "+damage, damaged)
			}
		}
	}
}

func TestPebblesOwnFilesProveLossesInAFolderOfAnEarlierVersion(t *testing.T) {
	p, _, killed, _ := history(t)
	files := killed.without(syncedName)
	logs, manifest := files.named(logSuffix), slices.Max(files.named(manifestPrefix)[:2])
	allEmpty, none := files, files
	for _, name := range logs {
		allEmpty, none = allEmpty.with(name, ""), none.without(name)
	}
	cases := map[string]image{
		"all logs are empty": allEmpty, "all logs are missing": none,
		"the first log is missing": files.without(logs[0]), "the second log is empty": files.with(logs[1], ""),
	}
	for size := 0; size < len(files[manifest]); size += 9 {
		cases[fmt.Sprint("the manifest is cut to ", size)] = files.with(manifest, files[manifest][:size])
	}
	for what, damaged := range cases {
		p.isRefused(t, what, damaged)
	}
}

func TestAFolderOpensAfterAnEarlierVersionHasWrittenToIt(t *testing.T) {
	p, _, killed, stopped := history(t)
	for _, files := range []image{killed, stopped} {
		disk := files.disk(t)
		d := dataDir{disk, options(disk).Dir}
		db, err := pebble.Open(d.dir, &pebble.Options{FS: disk, Logger: logger{log: slog.New(slog.DiscardHandler)}})
		check(t, err)
		var id identity
		var r Roster
		_, idErr := d.readFile(identityName, &id)
		_, rosterErr := d.readFile(storesName, &r)
		id.Starts++
		check(t, idErr, rosterErr, d.writeFile(identityName, id), d.writeFile(storesName, r))
		check(t, db.Set(engineKey([]byte("city")), []byte("Oslo"), pebble.Sync), db.Close())
		for range 2 {
			e := mustOpen(t, options(disk))
			p.mustBeKept(t, "after going back", e)
			if got := value(t, e, "city"); got != "Oslo" {
				t.Errorf("the city is %s", got)
			}
			check(t, e.Close())
		}
	}
}

// Each life begins with what a kill or a power loss has left before a random write of the one before, which often is a part of its start.
func TestNoSeriesOfCrashesIsTakenForALoss(t *testing.T) {
	skip.UnderRace(t)
	enginetest.Seeds(t, pkg, 10, func(t *testing.T, draw *rand.Rand) {
		disk, p := vfs.NewCrashableMem(), promises{}
		for life := range 15 {
			var crashed atomic.Pointer[vfs.MemFS]
			var left atomic.Int64
			left.Store(1 + draw.Int64N(50<<draw.IntN(3)))
			crash := vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * draw.IntN(3), RNG: rand.New(rand.NewPCG(draw.Uint64(), 0))}
			e := mustOpen(t, options(errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
				if op.Kind.ReadOrWrite() == errorfs.OpIsWrite && left.Add(-1) == 0 {
					crashed.Store(disk.CrashClone(crash))
				}
				return nil
			}))))
			p.mustBeKept(t, fmt.Sprint("life ", life), e)
			for next := p; left.Load() > 0; {
				p = next
				if next.add(t, e); draw.IntN(2) == 0 {
					check(t, e.db.Flush())
				}
			}
			check(t, e.Close())
			disk = crashed.Load()
		}
	})
}

func TestASalvagedFolderIsRefusedUntilItBelongsToAnotherCluster(t *testing.T) {
	_, earlier, killed, _ := history(t)
	for what, files := range map[string]image{
		"an empty log":      killed.with(slices.Max(killed.named(logSuffix)), ""),
		"no roster":         killed.without(storesName),
		"an empty roster":   killed.with(storesName, ""),
		"an older identity": killed.with(identityName, earlier[0][identityName]),
	} {
		t.Run(what, func(t *testing.T) {
			disk := files.disk(t)
			o := options(disk)
			o.Salvage = true
			e := mustOpen(t, o)
			_, err := e.Roster()
			id := e.AllocateID(1)
			if err != nil || !errors.Is(e.Loss(), ErrCorrupt) || value(t, e, "key3") == "nothing" || !maps.Equal(files, imageOf(t, disk)) {
				t.Fatalf("the folder cannot be read, or was changed: %v, %v", err, e.Loss())
			}
			check(t, e.AcceptLoss())
			if _, err := Open(options(imageOf(t, disk).disk(t))); !errors.Is(err, ErrCorrupt) {
				t.Errorf("after an interrupted recovery, Open returns %v", err)
			}
			check(t, e.SetClusterID(8), e.Close())
			o.Salvage, o.ClusterID = false, 8
			promises{keys: 4, id: id, start: 2}.mustBeKept(t, "after the recovery", mustOpen(t, o))
		})
	}
}
