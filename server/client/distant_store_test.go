package client_test

import (
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"raftplay/internal/testing/slowlink"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

// openFarFrom returns a client whose only endpoint is near, and whose link to another store is slow.
func openFarFrom(t *testing.T, cluster *clienttest.Cluster, far, near uint64) *client.Client {
	var link slowlink.Link
	link.Set(0, 350*time.Millisecond)
	listener := bufconn.Listen(1 << 20)
	var serving sync.WaitGroup
	serving.Go(func() {
		link.Serve(listener, func() (net.Conn, error) {
			return cluster.Dial(t.Context(), cluster.Address(far))
		})
	})
	t.Cleanup(func() {
		must(t, listener.Close())
		serving.Wait()
	})
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if address == cluster.Address(far) {
			return listener.DialContext(ctx)
		}
		return cluster.Dial(ctx, address)
	}
	return open(t, client.Config{Endpoints: []string{cluster.Address(near)}, Dial: dial})
}

func TestARegionOnADistantStoreIsFoundAlthoughAnotherStoreIsNear(t *testing.T) {
	for name, use := range map[string]func(*testing.T, *client.Client){
		"a put": func(t *testing.T, c *client.Client) {
			must(t, c.Put(testContext(t), []byte("k"), nil))
		},
		"a reverse scan": func(t *testing.T, c *client.Client) {
			_, _, err := c.Scan(testContext(t), client.Range{Limit: 1, Reverse: true}, 0)
			must(t, err)
		},
		"a command for one store": func(t *testing.T, c *client.Client) {
			_, err := c.DoOnStore(testContext(t), 1, commandOf(get("k")))
			must(t, err)
		},
		"the list of regions": func(t *testing.T, c *client.Client) {
			if regions, err := c.Regions(testContext(t)); len(regions) != 1 {
				t.Errorf("the regions are %v, %v", regions, err)
			}
		},
		"a region that does not exist": func(t *testing.T, c *client.Client) {
			if _, err := c.Status(testContext(t), 9); err == nil || err.Error() != "there is no region 9" {
				t.Error(err)
			}
		},
		"a replacement": func(t *testing.T, c *client.Client) {
			moved, err := c.ReplaceStore(testContext(t), 1, 2, func(client.ReplaceProgress) {})
			if moved != 1 || err != nil {
				t.Errorf("%d regions have moved: %v", moved, err)
			}
		},
	} {
		runInBubble(t, name, func(t *testing.T) {
			cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Spare: 1, InMemory: true})
			use(t, openFarFrom(t, cluster, 1, 2))
		})
	}
}

func TestARegionIsFoundAfterItHasMovedToADistantStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, operator := startInMemory(t, clienttest.Options{Stores: 1, Spare: 1})
		c := openFarFrom(t, cluster, 2, 1)
		must(t, c.Put(testContext(t), []byte("city"), []byte("Oslo")))
		_, err := operator.ReplaceStore(testContext(t), 1, 2, func(client.ReplaceProgress) {})
		must(t, err)
		cluster.Eventually("the replica is gone", func() bool { return len(cluster.Data(1, 1)) == 0 })
		if got := read(t, c, "city"); got != "Oslo" {
			t.Errorf("city is %q, want Oslo", got)
		}
	})
}
