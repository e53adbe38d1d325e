//go:build unix

package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/internal/testing/slowlink"
	"raftplay/server/client"
)

// slowCluster has three stores with the default ticks. Everybody reaches S3 through a link.
type slowCluster struct {
	*processCluster
	link   slowlink.Link
	client *client.Client
	values map[string]string // that fill has written last
	random *rand.ChaCha8
}

func startSlowCluster(t *testing.T, regions int) *slowCluster {
	g := &slowCluster{processCluster: newProcessCluster(t, 3), values: map[string]string{}, random: rand.NewChaCha8([32]byte{})}
	end, inside := listen(t), g.Peers[3]
	t.Cleanup(func() { _ = end.Close() })
	go g.link.Serve(end, func() (net.Conn, error) { return net.Dial("tcp", inside) })
	g.Peers[3] = end.Addr().String()
	g.Args = func(id uint64) []string {
		if id == 3 {
			return []string{"--tick", "100ms", "--listen", inside}
		}
		return []string{"--tick", "100ms"}
	}
	g.startAll()
	g.client = open(t, g.Endpoints()[:2])
	for r := regions - 1; r > 0; r-- {
		mustSplit(t, g.client, fmt.Sprintf("%d/", r))
	}
	return g
}

// fill writes values that cannot be compressed to each region. After a compaction, a store that has missed them needs snapshots.
func (g *slowCluster) fill(regions, values, valueBytes int, compact bool) {
	for i := range regions * values {
		key, value := fmt.Sprintf("%d/%04d", i%regions, i), make([]byte, valueBytes)
		_, _ = g.random.Read(value)
		g.values[key] = string(value)
		mustPut(g.t, g.client, key, string(value))
	}
	if !compact {
		return
	}
	for _, r := range awaitRegions(g.t, g.client, regions) {
		eventually(g.t, "the log is compacted", func() bool {
			_, err := g.client.CompactLog(within(g.t), r.Region.GetId(), 0)
			return err == nil
		})
	}
}

// awaitS3 waits until S3 has a new write in each region. It returns the link's bytes until then, and checks all values without a limit.
func (g *slowCluster) awaitS3(regions int) (bytes int64) {
	for r := range regions {
		key, value := fmt.Sprintf("%d/mark", r), fmt.Sprint(g.random.Uint64())
		mustPut(g.t, g.client, key, value)
		awaitValue(g.t, g.client, 3, key, value)
	}
	bytes = g.link.Bytes()
	g.link.Set(0, 0)
	for key, value := range g.values {
		awaitValue(g.t, g.client, 3, key, value)
	}
	return bytes
}

// keepWriting overwrites a key 20 times a second, until stop is called.
func (g *slowCluster) keepWriting() (stop func()) {
	ctx, cancel := context.WithCancel(g.t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for pace := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-pace {
			if err := g.client.Put(ctx, []byte("0/busy"), make([]byte, 200)); err != nil && ctx.Err() == nil {
				g.t.Errorf("a put beside the transfer: %v", err)
			}
		}
	})
	return func() {
		cancel()
		writer.Wait()
	}
}

func TestAStoreCatchesUpOverASlowLinkAndGetsEverythingOnce(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		regions, values, valueBytes int
		megabits                    float64
		snapshots, long             bool
	}{
		"a snapshot whose values each take longer than an election timeout": {1, 2, 1 << 20, 4, true, false},
		"a snapshot whose only value takes longer than all its attempts":    {1, 1, 1 << 20, 0.4, true, true},
		"eight snapshots":          {8, 5, 100_000, 20, true, false},
		"a log with large entries": {1, 2, 1 << 20, 4, false, false},
		"eight snapshots of 5 MB":  {8, 50, 100_000, 20, true, true},
		"the logs of many regions": {10, 10, 100_000, 10, false, true},
	} {
		if c.long && testing.Short() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := startSlowCluster(t, c.regions)
			g.awaitS3(c.regions)
			must(t, g.stop(3))
			g.fill(c.regions, c.values, c.valueBytes, c.snapshots)
			g.link.Set(int64(c.megabits*1e6), 100*time.Millisecond)
			defer g.keepWriting()()
			before, terms := g.link.Bytes(), g.terms(c.regions)
			must(t, g.Start(3))
			sent, data := g.awaitS3(c.regions)-before, int64(c.regions*c.values*c.valueBytes)
			// A busy machine can cause an election, and the new leader begins again. `make bench` counts elections.
			elections := g.terms(c.regions) - terms
			if t.Logf("%d bytes were sent for %d, with %d elections", sent, data, elections); sent > data*12/10*(1+elections) {
				t.Error("that is too much")
			}
		})
	}
}

func (g *slowCluster) terms(regions int) (sum int64) {
	for _, r := range awaitRegions(g.t, g.client, regions) {
		sum += int64(r.Term)
	}
	return sum
}

// Senders and the receiver are killed while large snapshots cross the link or are installed. In every other cycle, the receiver
// continues with the last release.
func TestSnapshotsOverSlowLinksSurviveKills(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("building an earlier version takes long: make torture runs this test")
	}
	const regions, values, valueBytes = 3, 20, 100_000
	programs := []string{"", buildEarlier(t, latestCommit)}
	g, draw := startSlowCluster(t, regions), rand.New(rand.NewPCG(*seedFlag, 0))
	t.Logf("replay: make torture CYCLES=%d SEED=%d", *cyclesFlag, *seedFlag)
	l := startLoad(t, g.Endpoints(), *seedFlag)
	for n := range max(*cyclesFlag/10, len(programs)) {
		l.epoch.Store(int64(n))
		must(t, g.stop(3))
		g.fill(regions, values, valueBytes, true)
		g.link.Set((20+draw.Int64N(80))*1e6, drawMillis(draw, 100*time.Millisecond))
		g.Programs = nil
		killAt := g.link.Bytes() + draw.Int64N(regions*values*valueBytes)
		must(t, g.Start(3))
		eventually(t, "the transfers have come far enough", func() bool { return g.link.Bytes() >= killAt })
		g.Programs = map[uint64]string{3: programs[n%len(programs)]}
		must(t, g.inject(fault{store: []uint64{1, 2, 3, 3}[draw.IntN(4)], again: drawMillis(draw, time.Second)}))
		g.awaitS3(regions)
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}
