//go:build unix

package torture

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

// allocatedBytes returns the space of a store's files other than its ballast, including what is reserved after their ends.
func (g *processCluster) allocatedBytes(id uint64) (bytes int64) {
	for _, path := range g.files(id, "*") {
		var stat syscall.Stat_t
		if filepath.Base(path) != "ballast" && syscall.Stat(path, &stat) == nil { // or it has been deleted meanwhile
			bytes += stat.Blocks * 512
		}
	}
	return bytes
}

func TestStoresGiveSpaceBackWithinAMinute(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("it writes a gigabyte, and waits for compactions: make torture runs this test")
	}
	const keys, bytesMax = 48, 16 << 20
	value := make([]byte, 1<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	deleteMost := func(t *testing.T, c *client.Client) {
		for n := 1; n < keys; n++ {
			_, err := c.Delete(within(t), fmt.Append(nil, n))
			must(t, err)
		}
	}
	for name, test := range map[string]struct {
		keys, puts int
		then       func(*testing.T, *processCluster, *client.Client)
	}{
		"one key is overwritten": {1, 200, func(*testing.T, *processCluster, *client.Client) {}},
		"most keys are deleted":  {keys, keys, func(t *testing.T, _ *processCluster, c *client.Client) { deleteMost(t, c) }},
		"most keys are deleted before a kill": {keys, keys, func(t *testing.T, g *processCluster, c *client.Client) {
			deleteMost(t, c)
			must(t, g.Each(g.Peers.IDs(), g.kill))
			g.startAll()
		}},
		"the region leaves": {keys, keys, func(t *testing.T, g *processCluster, _ *client.Client) {
			g.join(4)
			mustRun(t, "ctl", "replace", "3", "--with", "4", "--endpoints", g.Peers[1], patient)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			g := newProcessCluster(t, 3)
			g.Args = func(uint64) []string { return []string{"--tick", "100ms"} } // so that large writes on a busy machine cause no elections
			g.startAll()
			c := open(t, g.Endpoints())
			for n := range test.puts {
				mustPut(t, c, fmt.Sprint(n%test.keys), string(value))
			}
			awaitValue(t, c, 3, fmt.Sprint(test.keys-1), string(value))
			before := g.allocatedBytes(3)
			test.then(t, g, c)
			began := time.Now()
			eventually(t, "S3 has given its space back", func() bool { return g.allocatedBytes(3) < bytesMax })
			t.Logf("from %d MB to %d MB in %v", before/1e6, g.allocatedBytes(3)/1e6, time.Since(began).Round(time.Second))
			mustGet(t, c, "0", string(value))
		})
	}
}
