package disk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/engine"
	"raftplay/internal/testing/enginetest"
)

type copyingEngine interface {
	engine.Engine
	engine.Copier
}

func TestACopyWinsOverTheRestOfItsBatchInEveryEngineAndOverlay(t *testing.T) {
	enginetest.Seeds(t, pkg, 4, func(t *testing.T, draw *rand.Rand) {
		for _, e := range []copyingEngine{mustOpen(t, options(vfs.NewMem())), engine.NewMemory()} {
			want := map[string]string{}
			for range 15 {
				b, overlay, before := &engine.Batch{}, engine.NewOverlay(e), maps.Clone(want)
				for range draw.IntN(20) {
					key, end, value := []string{"", "s/"}[draw.IntN(2)]+enginetest.RandomKey(draw), enginetest.RandomEnd(draw), strings.Repeat("v", draw.IntN(9))
					switch kind := draw.IntN(8); {
					case kind == 0 && key < end:
						b.DeleteRange([]byte(key), []byte(end))
						overlay.DeleteRange([]byte(key), []byte(end))
						enginetest.DeleteRange(want, key, end)
					case kind == 1:
						b.Delete([]byte(key))
						overlay.Delete([]byte(key))
						delete(want, key)
					default:
						b.Put([]byte(key), []byte(value))
						overlay.Put([]byte(key), []byte(value))
						want[key] = value
					}
				}
				ends := []string{enginetest.RandomKey(draw), enginetest.RandomKey(draw), enginetest.RandomKey(draw), enginetest.RandomKey(draw)}
				slices.Sort(ends)
				for _, r := range []keyRange{{ends[2], ends[3]}, {ends[0], ends[1]}} {
					if r.from == r.to {
						continue
					}
					c := e.StartCopy([]byte("s/"), []byte(r.from), []byte(r.to))
					b.Copy(c)
					overlay.Copy(c)
					enginetest.DeleteRange(want, r.from, r.to)
					for staged, value := range before {
						if key, is := strings.CutPrefix(staged, "s/"); is && r.has(key) {
							want[key] = value
						}
					}
				}
				enginetest.Compare(t, "the overlay", overlay, want, draw)
				if err := e.Write(b); err != nil {
					t.Fatal(err)
				}
				enginetest.Compare(t, "the engine", e, want, draw)
				enginetest.Compare(t, "the overlay after the write", overlay, want, draw)
				for _, c := range b.Copies() {
					c.Source.Close()
				}
			}
		}
	})
}

func wantNoTemporaryTables(t *testing.T, fs vfs.FS) {
	t.Helper()
	if names, err := fs.List(options(fs).Dir); err != nil || strings.Contains(fmt.Sprint(names), "temporary") {
		t.Errorf("the folder has %v (%v)", names, err)
	}
}

func TestACrashAtAnySyncOfACopyLeavesTheOldRangeOrTheNew(t *testing.T) {
	disk, draw := vfs.NewCrashableMem(), rand.New(rand.NewPCG(1, 1))
	hooked := &syncHookFS{FS: disk, afterSync: func() {}}
	onSync := func(do func()) {
		hooked.mu.Lock()
		defer hooked.mu.Unlock()
		hooked.afterSync = do
	}
	e := mustOpen(t, options(hooked))
	mustCommit(t, e, true, "state", "old", "z1", "old", "z3", "old", "s/z2", "new", "s/z3", "new")
	mustCommit(t, e, false, "log", "unsynced")
	var crashes []*vfs.MemFS
	onSync(func() {
		crashes = append(crashes, disk.CrashClone(vfs.CrashCloneCfg{}), disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 100, RNG: draw}))
	})
	b, c := put("state", "new"), e.StartCopy([]byte("s/"), []byte("z"), []byte("{"))
	defer c.Source.Close()
	b.Copy(c)
	b.DeleteRange([]byte("s/"), []byte("s0"))
	if err := e.Commit(b, true); err != nil {
		t.Fatal(err)
	}
	onSync(func() {})
	var states []string
	for _, crashed := range append(crashes, disk.CrashClone(vfs.CrashCloneCfg{})) {
		pairs := enginetest.Pairs(t, mustOpen(t, options(crashed)))
		want := "map[log:unsynced state:new z2:new z3:new]"
		if states = append(states, pairs["state"]); pairs["state"] == "old" {
			delete(pairs, "log")
			want = "map[s/z2:new s/z3:new state:old z1:old z3:old]"
		}
		if fmt.Sprint(pairs) != want {
			t.Errorf("crash %d leaves %v", len(states), pairs)
		}
		wantNoTemporaryTables(t, crashed)
	}
	if states[0] != "old" || states[len(states)-1] != "new" {
		t.Errorf("the crashes leave %v", states)
	}
}

func TestALargeCopyHasSeveralTablesAndAnAbandonedOneLeavesNone(t *testing.T) {
	fs := vfs.NewMem()
	e, large := mustOpen(t, options(fs)), strings.Repeat("v", tableBytesMax)
	mustCommit(t, e, true, "s/z1", large, "s/z3", "new", "z2", "old", "z4", "old")
	abandoned, c := e.StartCopy([]byte("s/"), []byte("z"), []byte("{")), e.StartCopy([]byte("s/"), []byte("z"), []byte("{"))
	defer c.Source.Close()
	b := &engine.Batch{}
	b.Copy(c)
	if err := e.Commit(b, true); err != nil {
		t.Fatal(err)
	}
	<-abandoned.Source.(*copyTables).done
	abandoned.Source.Close()
	wantNoTemporaryTables(t, fs)
	if pairs, tables := enginetest.Pairs(t, e), c.Source.(*copyTables).paths; len(tables) != 2 || len(pairs) != 4 || pairs["z1"] != large || pairs["z3"] != "new" {
		t.Errorf("the tables %v have left the keys %v", tables, slices.Sorted(maps.Keys(pairs)))
	}
}
