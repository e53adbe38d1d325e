//go:build unix

package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

func TestANewLeaderServesAfterTheLeaderIsKilled(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 5)
	c := open(t, g.Endpoints())
	mustPut(t, c, "before", "1")
	old := leaderOf(t, c)
	must(t, g.kill(old))
	mustPut(t, c, "after", "1")
	if leader := leaderOf(t, c); leader == old {
		t.Errorf("S%d leads, and is down", old)
	}
	for i := range 20 {
		mustPut(t, c, fmt.Sprint("after", i), "2")
	}
	mustGet(t, c, "before", "1")
	must(t, g.Start(old))
	awaitValue(t, c, old, "after19", "2")
	mustPut(t, c, "later", "3")
	awaitValue(t, c, old, "later", "3")
}

func TestAllDataSurvivesARestartOfAllStores(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	eachKey(t, 100, func(ctx context.Context, key string) error { return c.Put(ctx, []byte(key), []byte("kept "+key)) })
	_, err := c.Delete(within(t), []byte("key100"))
	must(t, err)
	ends := []func(uint64) error{g.kill, g.stop}
	if testing.Short() { // a graceful stop takes longer
		ends = ends[:1]
	}
	for round, end := range ends {
		must(t, g.Each(g.Peers.IDs(), end))
		g.startAll()
		eachKey(t, 99, func(ctx context.Context, key string) error {
			got, _, err := c.Get(ctx, []byte(key), readIndex)
			if err == nil && string(got) != "kept "+key {
				err = fmt.Errorf("%s is %q", key, got)
			}
			return err
		})
		mustGet(t, c, "key100", "")
		mustPut(t, c, "again", fmt.Sprint(round))
		mustGet(t, c, "again", fmt.Sprint(round))
	}
}

func TestWritesFailUntilAMajorityIsBack(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for _, stores := range []int{4, 5} {
		t.Run(fmt.Sprintf("stores=%d", stores), func(t *testing.T) {
			t.Parallel()
			g := startProcessCluster(t, stores)
			c := open(t, g.Endpoints())
			mustPut(t, c, "before", "1")
			leader := leaderOf(t, c)
			var down, up []uint64
			for id := uint64(1); id <= uint64(stores); id++ {
				awaitValue(t, c, id, "before", "1")
				if id != leader && len(down) < (stores+1)/2 {
					down = append(down, id)
				} else {
					up = append(up, id)
				}
			}
			must(t, g.Each(down, g.kill))
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			during := make(chan error, 1)
			go func() { during <- c.Put(ctx, []byte("during"), []byte("1")) }()
			for _, id := range up {
				eventually(t, fmt.Sprintf("S%d knows no leader", id), func() bool {
					answer, err := c.DoOnStore(within(t), id, put("during", "1"))
					e := answer.GetHeader().GetError().GetNotLeader()
					return err == nil && e != nil && e.GetLeader() == nil
				})
				awaitNoValue(t, c, id, "during")
			}
			if cancel(); <-during == nil {
				t.Error("a write was acknowledged without a majority")
			}
			must(t, g.Start(down[0]))
			mustPut(t, c, "after", "1")
			mustGet(t, c, "after", "1")
			mustGet(t, c, "before", "1")
			must(t, g.UnexpectedExits())
		})
	}
}

func TestTheClusterServesWhileRandomStoresAreKilled(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	logReplayCommand(t)
	rounds := 6
	if testing.Short() {
		rounds = 3
	}
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	draw := rand.New(rand.NewPCG(*seedFlag, 0))
	for round := range rounds {
		id := 1 + draw.Uint64N(3)
		during := make(chan error, 1)
		go func() { during <- c.Put(within(t), []byte("during"), []byte("x")) }()
		time.Sleep(time.Duration(draw.Int64N(int64(20 * time.Millisecond))))
		must(t, g.kill(id))
		must(t, <-during)
		for i := range 5 {
			mustPut(t, c, fmt.Sprint("key", i), fmt.Sprint(round))
		}
		must(t, g.Start(id))
		awaitValue(t, c, id, "key4", fmt.Sprint(round))
		awaitValue(t, c, id, "during", "x")
	}
}
