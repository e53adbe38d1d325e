//go:build unix

package torture

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
)

// startWithLinkProxy starts three stores with a proxy between them. Clients connect directly.
func startWithLinkProxy(t testing.TB, args ...string) (*processCluster, *linkProxy) {
	t.Helper()
	g := newProcessCluster(t, 3)
	inside := g.Peers
	x := newLinkProxy(t, inside)
	g.Peers = x.outside
	g.Args = func(id uint64) []string { return append([]string{"--listen", inside[id]}, args...) }
	g.Env = x.env
	g.startAll()
	return g, x
}

// endpoints returns the addresses for clients.
func (x *linkProxy) endpoints() (endpoints []string) {
	for id := uint64(1); id <= uint64(len(x.listen)); id++ {
		endpoints = append(endpoints, x.listen[id])
	}
	return endpoints
}

// Whatever isolates the leader, it must not serve even reads, while the other stores elect a new leader.
func TestInAPartitionOnlyTheMajorityServes(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	kinds := []linkFaultKind{cut, stalled, blackholed}
	if testing.Short() {
		kinds = kinds[1:2]
	}
	g, x := startWithLinkProxy(t)
	c := openForFaults(t, x.endpoints())
	for _, kind := range kinds {
		value := fmt.Sprintf("after links were %v", kind)
		must(t, c.Put(within(t), []byte("a"), []byte("before")))
		old := leaderOf(t, c)
		x.setFaultAround(old, linkFault{kind: kind})
		must(t, c.Put(within(t), []byte("a"), []byte(value)))
		for _, mode := range []raftcmdpb.ReadMode{raftcmdpb.ReadMode_READ_MODE_LEASE, raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LOG} {
			answer, err := c.DoOnStore(within(t), old, get("a", mode))
			if err == nil && answer.GetHeader().GetError() == nil {
				t.Errorf("S%d is isolated (%v) and responds to a %v read: %v", old, kind, mode, answer)
			}
		}
		answer, err := c.DoOnStore(within(t), old, put("a", "isolated"))
		if err == nil && answer.GetHeader().GetError() == nil {
			t.Errorf("S%d is isolated (%v) and accepts a write: %v", old, kind, answer)
		}
		x.heal()
		awaitValue(t, c, old, "a", value)
	}
	must(t, g.UnexpectedExits())
}

// injectRandomFault isolates a store, breaks a link in one or both directions, or slows links down. It returns a description.
func (x *linkProxy) injectRandomFault(draw *rand.Rand) string {
	kind := []linkFaultKind{cut, stalled, blackholed}[draw.IntN(3)]
	slow := linkFault{delay: drawMillis(draw, 40*time.Millisecond)}
	at := draw.Perm(len(x.listen))
	a, b, c := uint64(at[0]+1), uint64(at[1]+1), uint64(at[2]+1)
	switch draw.IntN(5) {
	case 0:
		x.setFaultAround(a, linkFault{kind: kind})
		return fmt.Sprintf("S%d %v", a, kind)
	case 1:
		x.setFaultBetween(a, b, linkFault{kind: kind})
		return fmt.Sprintf("S%d and S%d %v", a, b, kind)
	case 2:
		x.setFault(link{a, b}, linkFault{kind: kind})
		return fmt.Sprintf("S%d to S%d %v", a, b, kind)
	case 3:
		x.setFaultBetween(a, b, linkFault{kind: kind})
		x.setFaultBetween(b, c, slow)
		x.setFaultBetween(a, c, slow)
		return fmt.Sprintf("S%d and S%d %v, the rest %v late", a, b, kind, slow.delay)
	default:
		x.setFaultAround(a, slow)
		x.setFaultBetween(b, c, slow)
		return fmt.Sprintf("all %v late", slow.delay)
	}
}

func TestResponsesAreLinearizableWithRandomNetworkFaults(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	logReplayCommand(t)
	cycles := 8
	if testing.Short() {
		cycles = 3
	}
	g, x := startWithLinkProxy(t)
	l := startLoad(t, x.endpoints(), *seedFlag)
	draw := rand.New(rand.NewPCG(*seedFlag, 0))
	for n := range cycles {
		l.epoch.Store(int64(n))
		time.Sleep(drawMillis(draw, 200*time.Millisecond))
		what := x.injectRandomFault(draw)
		time.Sleep(drawMillis(draw, 1200*time.Millisecond))
		if draw.IntN(2) == 0 { // one fault follows the other
			what += ", then " + x.injectRandomFault(draw)
			time.Sleep(drawMillis(draw, 600*time.Millisecond))
		}
		x.heal()
		if err := l.awaitWrite(t); err != nil {
			t.Fatalf("cycle %d, %s: %v", n+1, what, err)
		}
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	l.h.mustBeLinearizable(t, g.Dir)
}

// Both ends of the broken link still reach the third store.
func TestTheClusterServesWithOneBrokenLinkOfThree(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, x := startWithLinkProxy(t)
	c := openForFaults(t, x.endpoints())
	must(t, c.Put(within(t), []byte("a"), []byte("0")))
	leader := leaderOf(t, c)
	x.setFaultBetween(leader, leader%3+1, linkFault{kind: stalled})
	for n := range 20 {
		must(t, c.Put(within(t), []byte("a"), fmt.Append(nil, n)))
	}
	x.heal()
	awaitValue(t, c, leader%3+1, "a", "19")
	must(t, g.UnexpectedExits())
}
