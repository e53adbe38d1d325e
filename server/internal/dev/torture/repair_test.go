//go:build unix

package torture

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

// TestOneRegionOfFiveStoresIsRepairedWhileTheOtherServes follows docs/operating.md. The seed draws which stores are lost.
func TestOneRegionOfFiveStoresIsRepairedWhileTheOtherServes(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 5)
	c := open(t, g.Endpoints())
	var ids []uint64
	for _, at := range rand.New(rand.NewPCG(*seedFlag, 4000)).Perm(5) {
		ids = append(ids, uint64(at+1))
	}
	// The left region is on the first three of these, and the right one on the last three.
	left, right := mustSplit(t, c, "b")
	for regionID, others := range map[uint64][]uint64{left.GetId(): ids[3:], right.GetId(): ids[:2]} {
		for _, id := range others {
			mustChange(t, c, regionID, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, id)
		}
	}
	mustPut(t, c, "a", "before")
	awaitValue(t, c, ids[2], "a", "before")
	lost := fmt.Sprintf("%d,%d", min(ids[0], ids[1]), max(ids[0], ids[1]))
	g.awaitPrint("ctl repair --lost "+lost, 2, "is not lost: it answers")

	l := startLoad(t, g.Endpoints(), *seedFlag)
	stopCounting := startCounter(t, open(t, g.Endpoints()), "z")
	must(t, g.Each(ids[:2], g.kill))
	g.awaitPrint("ctl health", 1, "`raftplay ctl repair --lost "+lost+"`")
	g.awaitPrint("ctl repair --confirm wrong --lost "+lost, 1, fmt.Sprintf("S%d becomes the only voter", ids[2]))
	l.epoch.Add(1)
	var plan struct{ Confirm string }
	must(t, json.Unmarshal([]byte(g.mustPrint("ctl repair --timeout 1m --json --lost "+lost, 1, `"repaired":false`)), &plan))
	g.mustPrint("ctl repair --timeout 1m --lost "+lost+" --confirm "+plan.Confirm, 0, "run `raftplay ctl balance --voters 3 --without "+lost+"` next")
	l.epoch.Add(1)
	mustGet(t, c, "a", "before")
	mustPut(t, c, "a", "after")
	g.mustPrint("ctl repair --timeout 1m --lost "+lost, 0, "nothing to repair")
	g.awaitPrint("ctl balance --voters 3 --without "+lost, 0, "")
	g.awaitPrint("ctl status", 0, "the cluster is healthy")

	// Together, the lost stores still are a majority of the old region.
	l.epoch.Add(1)
	must(t, g.Each(ids[:2], g.Start))
	for _, id := range ids[:2] {
		g.awaitLog(id, "an operator has declared it lost for good")
	}
	mustGet(t, open(t, g.Endpoints()), "a", "after")
	must(t, l.awaitWrite(t))
	stopCounting()
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)

	// They remember that, even if nobody is there to tell them.
	must(t, g.Each(ids, g.kill))
	must(t, g.Each(ids[:2], g.Start))
	_, _, err := open(t, []string{g.Peers[ids[0]]}).Get(within(t), []byte("a"), readIndex)
	if err == nil || !strings.Contains(err.Error(), "declared it lost") {
		t.Errorf("a lost store answers with %v", err)
	}
}

// A frozen store, like a machine without power, closes no connection.
func TestAPlanCanBeCarriedOutRightAfterStoresFallSilent(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, []string{g.Peers[3]})
	mustPut(t, c, "a", "before")
	awaitValue(t, c, 3, "a", "before")
	must(t, g.Each([]uint64{1, 2}, g.freeze))
	var plan *client.RepairPlan
	eventually(t, "the signals have taken effect", func() bool {
		plan, _ = c.PlanRepair(t.Context(), []uint64{1, 2})
		return plan != nil
	})
	must(t, c.Repair(t.Context(), plan))
	mustGet(t, c, "a", "before")

	must(t, g.Each([]uint64{1, 2}, g.kill))
	g.awaitPrint(fmt.Sprint("recover --id 1 --confirm-store 1 --data-dir ", g.DataDir(1)), 2, "has been repaired without store 1")
}

func TestAPartialExportWaitsForAnElection(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := newProcessCluster(t, 3)
	g.Flags = append(g.Flags, "--election-ticks", "200")
	g.startAll()
	c := open(t, g.Endpoints())
	g.awaitPrint("ctl put a 1", 0, "")
	left, right := mustSplit(t, c, "m")
	g.awaitPrint("ctl put z 1", 0, "")
	g.awaitPrint(fmt.Sprint("ctl transfer 1 --region ", left.GetId()), 0, "")
	g.awaitPrint(fmt.Sprint("ctl transfer 3 --region ", right.GetId()), 0, "")
	must(t, g.kill(3))
	g.mustPrint("ctl export --partial "+filepath.Join(t.TempDir(), "backup.gz"), 0, "exported 2 keys in 2 regions")
}

// startCounter increments a key until stop is called. Any error, and any increment that is not applied exactly once, fails the test.
func startCounter(t *testing.T, c *client.Client, key string) (stop func()) {
	var stopped atomic.Bool
	var counting sync.WaitGroup
	counting.Go(func() {
		var value []byte
		for n := 1; n == 1 || !stopped.Load(); n++ {
			next := fmt.Append(nil, n)
			if failed, err := c.PutIf(within(t), []byte(key), next, value); err != nil || failed != nil {
				t.Errorf("increment %d of %s: %v, %v", n, key, failed, err)
				return
			}
			value = next
		}
	})
	stop = func() {
		stopped.Store(true)
		counting.Wait()
	}
	t.Cleanup(stop)
	return stop
}
