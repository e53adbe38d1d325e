package client_test

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

func TestAReplacementDoesNotTrustAStoreThatIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, other := startInMemory(t, clienttest.Options{Spare: 2})
		ctx := testContext(t)
		must(t, other.Put(ctx, []byte("a"), []byte("1")))
		cluster.Cut(3, true)
		for _, kind := range []raftcmdpb.PeerChangeType{
			raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER,
		} {
			_, err := other.ChangePeers(ctx, 1, clienttest.Change(kind, 4))
			must(t, err)
			time.Sleep(time.Second)
		}
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			if address != cluster.Address(3) && address != cluster.Address(5) {
				time.Sleep(700 * time.Millisecond)
			}
			return cluster.Dial(ctx, address)
		}
		c := open(t, client.Config{Endpoints: cluster.Endpoints(), Dial: dial})
		moved, err := c.ReplaceStore(ctx, 4, 5, func(client.ReplaceProgress) {})
		must(t, err)
		time.Sleep(time.Second)
		status, err := other.Status(testContext(t), 1)
		must(t, err)
		if r := status.GetDetail().GetRegion(); region.PeerOn(r, 4) != nil {
			t.Errorf("S4 counts as replaced after %d moves, but the voters are %v", moved, region.Voters(r))
		}
	})
}

func TestAnotherClusterAtALearnedAddressFailsNoCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, _ := startInMemory(t, clienttest.Options{})
		foreign, _ := startInMemory(t, clienttest.Options{Stores: 1, ClusterID: 8})
		cluster.Crash(3)
		dial := func(ctx context.Context, address string) (net.Conn, error) {
			if address == cluster.Address(3) {
				return foreign.Dial(ctx, foreign.Address(1))
			}
			return cluster.Dial(ctx, address)
		}
		c := open(t, client.Config{Endpoints: cluster.Endpoints()[:2], Dial: dial})
		ctx := testContext(t)
		must(t, c.Put(ctx, []byte("a"), []byte("1")))
		must(t, c.Discover(ctx))
		for range 50 {
			_, _, err := c.Get(ctx, []byte("a"), raftcmdpb.ReadMode_READ_MODE_STALE)
			must(t, err)
		}
	})
}
