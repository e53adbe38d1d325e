package client_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

const breakDelay = 50 * time.Millisecond

// deafConn loses what arrives while deaf is set, and breaks a little later.
type deafConn struct {
	net.Conn
	deaf *atomic.Bool
}

func (c deafConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if !c.deaf.Load() {
		return n, err
	}
	time.Sleep(breakDelay)
	_ = c.Close()
	return 0, net.ErrClosed
}

// One operator changes the members and loses the responses for a random time. Another one undoes
// the change meanwhile, so that a retry would fit again. The name of a subtest replays it.
func TestNoMembershipChangeIsAppliedTwiceWhenResponsesAreLost(t *testing.T) {
	const seeds = 24
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { raceTwoOperators(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func raceTwoOperators(t *testing.T, draw *rand.Rand) {
	cluster, other := startInMemory(t, clienttest.Options{})
	var deaf atomic.Bool
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := cluster.Dial(ctx, address)
		return deafConn{conn, &deaf}, err
	}
	c := open(t, client.Config{Endpoints: cluster.Endpoints(), Dial: dial})
	ctx := testContext(t)
	must(t, c.Put(ctx, []byte("a"), []byte("1")))
	synctest.Wait()

	follower := 1 + (cluster.Leader(1)+draw.Uint64N(2))%3
	kind := []raftcmdpb.PeerChangeType{
		raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER,
	}[draw.IntN(2)]
	deaf.Store(true)
	var call sync.WaitGroup
	call.Go(func() { _, _ = c.ChangePeers(ctx, 1, clienttest.Change(kind, follower)) }) // Its outcome may be unknown.
	time.Sleep(time.Duration(1_000+draw.IntN(3_000)) * time.Millisecond)
	_, err := other.ChangePeers(ctx, 1, clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, follower))
	deaf.Store(false)
	call.Wait()
	time.Sleep(breakDelay) // Virtual time stops with the test, and a connection may still be about to break.
	must(t, err)

	status, err := other.Status(ctx, 1)
	must(t, err)
	if r := status.GetDetail().GetRegion(); len(region.Voters(r)[0]) != 3 {
		t.Errorf("two calls have changed the members %d times", r.GetRegionEpoch().GetConfVer()-1)
	}
}
