//go:build unix

package torture

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/live/health"
)

// What a store logs when it is displaced, and when it meets a store of another cluster with the same id.
const (
	logDisplaced = "another store refuses this one"
	logForeign   = "refused a store that knows other data folders"
)

// twin returns a cluster with the same addresses, and folders of its own.
func (g *processCluster) twin() *processCluster {
	other := newProcessCluster(g.t, len(g.Peers))
	other.Peers, other.Program = maps.Clone(g.Peers), g.Program
	return other
}

// copyStore returns a twin with a copy of a store's folder, and another address for that store. The store may be running.
func (g *processCluster) copyStore(id uint64) *processCluster {
	other := g.twin()
	other.Peers[id] = freeAddresses(g.t, 1)[1]
	must(g.t, g.freeze(id))
	eventually(g.t, "the folder does not change while it is copied", func() bool { // A signal takes time.
		before := listFolder(g.DataDir(id))
		must(g.t, os.RemoveAll(other.DataDir(id)))
		return os.CopyFS(other.DataDir(id), os.DirFS(g.DataDir(id))) == nil && listFolder(g.DataDir(id)) == before
	})
	must(g.t, g.thaw(id))
	return other
}

func listFolder(dir string) (list string) {
	entries, _ := os.ReadDir(dir)
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			list += fmt.Sprintln(info.Name(), info.Size(), info.ModTime())
		}
	}
	return list
}

// startUntil starts a store with an empty log, and waits until that has a text.
func (g *processCluster) startUntil(id uint64, text string) {
	g.t.Helper()
	must(g.t, os.RemoveAll(g.Log(id)))
	must(g.t, g.Start(id))
	g.awaitLog(id, text)
}

func (g *processCluster) awaitLog(id uint64, text string) {
	g.t.Helper()
	eventually(g.t, fmt.Sprintf("%s has %q", g.Log(id), text), func() bool { return g.hasLogged(id, text) })
}

// mustReplicate checks that a write reaches all stores, and that none of them has ever been displaced.
func (g *processCluster) mustReplicate(value string) {
	g.t.Helper()
	c := open(g.t, g.Endpoints())
	defer c.Close()
	mustPut(g.t, c, "city", value)
	for _, id := range g.Peers.IDs() {
		awaitValue(g.t, c, id, "city", value)
		if g.hasLogged(id, logDisplaced) {
			g.t.Fatalf("S%d was displaced: %s", id, g.LogTail(id))
		}
	}
}

// earlierCluster runs and stops a cluster with the same addresses, which S4 has joined.
func (g *processCluster) earlierCluster() *processCluster {
	earlier := g.twin()
	earlier.startAll()
	earlier.join(4)
	must(g.t, earlier.Each([]uint64{1, 2, 3, 4}, earlier.kill))
	return earlier
}

func TestAClusterFormsWhileAStoreOfAnEarlierOneCalls(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3)
	earlier := g.earlierCluster()
	first, err := g.Launch(1)
	must(t, err)
	must(t, earlier.Start(4))
	g.awaitLog(1, logForeign)
	must(t, g.Each([]uint64{2, 3}, g.Start))
	must(t, first.AwaitServing())
	g.mustReplicate("Oslo")
	earlier.awaitLog(4, logForeign)
	g.join(4) // The stranger has not used up its id.
}

func TestASingleStoreWithKeysIgnoresAMajorityOfAnEarlierCluster(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	earlier := startProcessCluster(t, 1)
	g := earlier.twin()
	earlier.Peers[2], earlier.Peers[3] = freeAddresses(t, 1)[1], freeAddresses(t, 1)[1]
	earlier.Args = func(uint64) []string { return []string{"--join"} }
	must(t, earlier.Each([]uint64{2, 3}, earlier.Start))
	must(t, earlier.Each([]uint64{1, 2, 3}, earlier.kill))
	g.startAll()
	g.mustReplicate("Oslo")
	earlier.startUntil(2, logForeign)
	earlier.startUntil(3, logForeign)
	g.mustReplicate("Kyoto")
}

func TestStrangersHarmOnlyThemselves(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	t.Logf("replay with: go test ./server/internal/dev/torture -run %s -seed %d -cycles %d", t.Name(), *seedFlag, *cyclesFlag)
	g := newProcessCluster(t, 3)
	earlier, unrelated := g.earlierCluster(), startProcessCluster(t, 3)
	must(t, unrelated.Each(unrelated.Peers.IDs(), unrelated.kill))
	g.startAll()
	l := startLoad(t, g.Endpoints(), *seedFlag)
	visit := func(stranger *processCluster, id uint64, text string) {
		stranger.startUntil(id, text)
		must(t, l.awaitWrite(t))
		must(t, stranger.kill(id))
	}
	visits := []struct {
		name string
		do   func(id uint64)
	}{
		{"a store that had joined an earlier cluster", func(uint64) { visit(earlier, 4, logForeign) }},
		{"an initial store of an earlier cluster", func(id uint64) { visit(earlier.copyStore(id), id, "another data folder") }},
		{"another cluster that has a member's address", func(id uint64) {
			other := unrelated.copyStore(id%3 + 1)
			other.Peers[id] = g.Peers[id]
			visit(other, id%3+1, "belongs to cluster")
		}},
		{"a copy that starts twice, and runs while the original restarts", func(id uint64) {
			other := g.copyStore(id)
			visit(other, id, "the original has answered")
			other.startUntil(id, "the original has answered")
			must(t, g.kill(id))
			must(t, g.Start(id))
			must(t, other.kill(id))
		}},
		{"a copy that announces the address of the original", func(id uint64) {
			other := g.copyStore(id)
			listen := other.Peers[id]
			other.Peers, other.Args = g.Peers, func(uint64) []string { return []string{"--listen", listen} }
			visit(other, id, "the original has answered")
			visit(other, id, "the original has answered")
		}},
		{"a copy that lacks entries, while the original is down", func(id uint64) {
			other := g.copyStore(id)
			must(t, g.kill(id%3+1)) // so that the write needs the original
			c := open(t, g.Endpoints())
			mustPut(t, c, "city", "Lima")
			awaitValue(t, c, (id+1)%3+1, "city", "Lima")
			must(t, g.Start(id%3+1))
			must(t, g.kill(id))
			visit(other, id, logDisplaced)
			visit(other, id, logDisplaced)
			must(t, g.Start(id))
		}},
		{"no stranger: a store that is killed and moved", func(id uint64) {
			must(t, g.kill(id))
			other := g.copyStore(id)
			must(t, os.RemoveAll(g.DataDir(id)))
			must(t, other.Start(id))
			other.mustReach(id, "moved to "+other.Dir)
			must(t, other.kill(id))
			must(t, os.Rename(other.DataDir(id), g.DataDir(id)))
			must(t, g.Start(id))
		}},
	}
	draw := rand.New(rand.NewPCG(*seedFlag, 4000))
	for round := range 1 + *cyclesFlag/25 {
		for _, i := range draw.Perm(len(visits)) {
			g.mustReplicate(fmt.Sprint(round, i))
			id := 1 + draw.Uint64N(3)
			t.Logf("S%d: %s", id, visits[i].name)
			visits[i].do(id)
		}
	}
	l.stop()
	must(t, g.Each(g.Peers.IDs(), g.kill))
	g.startAll()
	g.mustReplicate("Oslo")
	if stores, err := open(t, g.Endpoints()).Stores(within(t)); err != nil || len(stores) != 3 {
		t.Errorf("clients are told of the stores %+v, %v", stores, err)
	}
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}

// mustReach checks that a write reaches a store.
func (g *processCluster) mustReach(id uint64, value string) {
	g.t.Helper()
	c := open(g.t, g.Endpoints())
	defer c.Close()
	mustPut(g.t, c, "city", value)
	awaitValue(g.t, c, id, "city", value)
}

// The folders of that release may show the damage that a stranger has done.
func TestStrangersOfAnEarlyRelease(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("building an earlier version takes long: make torture runs this test")
	}
	released := buildEarlier(t, beforeBalanceCommit)
	t.Run("an upgrade repairs what a store of an earlier cluster has done", func(t *testing.T) {
		g := newProcessCluster(t, 3)
		g.Program = released
		earlier := g.earlierCluster()
		g.startAll()
		g.mustPutEverywhere("Oslo")
		must(t, earlier.Start(4))
		for _, id := range g.Peers.IDs() {
			eventually(t, "the stranger has changed the roster", func() bool {
				roster, _ := os.ReadFile(filepath.Join(g.DataDir(id), "stores.json"))
				return strings.Count(string(roster), `"diskId":2,`) == 2
			})
		}
		g.upgradeTogether(1, 2, 3) // The stranger still runs.
		mustGet(t, open(t, g.Endpoints()), "city", "Oslo")
		g.mustReplicate("Kyoto")
		must(t, g.kill(3))
		must(t, g.Start(3))
		g.mustReplicate("Lima")
	})
	t.Run("a store whose copy was accepted is replaced", func(t *testing.T) {
		g := newProcessCluster(t, 3)
		g.Program = released
		g.startAll()
		g.mustPutEverywhere("Oslo")
		other := g.copyStore(3)
		must(t, other.Start(3))
		g.awaitLog(3, logDisplaced)
		other.mustPrint("ctl put city Kyoto --timeout 1m", 0, "")
		must(t, other.kill(3))
		g.upgradeTogether(1, 2, 3)
		must(t, g.kill(3))
		g.join(4)
		mustRun(t, "ctl", "replace", "3", "--with", "4", "--endpoints", g.Peers[1])
		c := open(t, g.Endpoints()[:2])
		awaitValue(t, c, 4, "city", "Kyoto")
		eventually(t, "the cluster is healthy", func() bool {
			h, err := c.Health(within(t))
			return err == nil && h.State == health.Healthy
		})
	})
}
