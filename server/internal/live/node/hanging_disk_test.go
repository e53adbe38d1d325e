package node

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	goclient "raftplay/server/client"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// commandsOnly serves a node to the Go client, which needs neither watchers nor exports here.
type commandsOnly struct{ *Node }

func (commandsOnly) Watch(uint32) (api.Watcher, error)                     { return nil, errors.ErrUnsupported }
func (commandsOnly) Export([]byte) iter.Seq2[*rpcpb.ExportResponse, error] { return nil }

func openGoClient(t *testing.T, c *cluster) *goclient.Client {
	listeners := map[string]*bufconn.Listener{}
	cfg := goclient.Config{Dial: func(ctx context.Context, address string) (net.Conn, error) {
		if l := listeners[address]; l != nil {
			return l.DialContext(ctx)
		}
		return nil, net.ErrClosed
	}}
	for id := uint64(1); id <= 3; id++ {
		service, err := api.New(api.Config{Store: commandsOnly{c.nodes[id]}})
		if err != nil {
			t.Fatal(err)
		}
		address, server, listener := fmt.Sprint("store", id), grpc.NewServer(), bufconn.Listen(1<<16)
		service.Register(server)
		listeners[address] = listener
		cfg.Endpoints = append(cfg.Endpoints, address)
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(func() {
			service.Close()
			server.Stop()
		})
	}
	opened, err := goclient.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { opened.Close() })
	return opened
}

// The leader's disk hangs, and other clients keep its queue full. It then answers "busy" although it
// no longer leads. The name of a subtest replays it.
func TestAClientLeavesAFormerLeaderWhoseQueueIsFull(t *testing.T) {
	const seeds = 4
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { writeBesideHangingDisk(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func writeBesideHangingDisk(t *testing.T, draw *rand.Rand) {
	const patience, stall = 30 * time.Second, time.Minute
	commandsMax := 4 + draw.IntN(60)
	var disks []*frozenDisk
	c := newCluster(t, 3, func(cfg *Config) {
		disks = append(disks, useFrozenDisk(cfg))
		cfg.Limits.CommandsMax = commandsMax
		cfg.Limits.StepsPerWriteMax = 1 + draw.IntN(commandsMax)
		cfg.Limits.CommandTimeout = stall
	})
	t.Cleanup(c.close)
	leader := c.leader()
	k := openGoClient(t, c)
	write := func() {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		if err := k.Put(ctx, []byte("a"), []byte("1")); err != nil {
			t.Error(err)
		}
	}
	write()
	c.disks[leader].stall(stall)
	for range 10 {
		for range commandsMax {
			c.nodes[leader].Propose(put("b", "1"), func(*raftcmdpb.RaftCommandResponse) {})
		}
		time.Sleep(time.Duration(500+draw.IntN(1_000)) * time.Millisecond)
	}
	write()
	time.Sleep(stall)
	write()
	askBesideBlockedLoops(t, c, disks, draw)
}

// askBesideBlockedLoops requires that a new client finds the region, whichever loops are blocked.
func askBesideBlockedLoops(t *testing.T, c *cluster, disks []*frozenDisk, draw *rand.Rand) {
	const freezeMax = 10 * time.Second
	time.Sleep(time.Duration(draw.IntN(200)) * time.Millisecond)
	for _, d := range disks {
		d.freeze(time.Duration(draw.Int64N(int64(freezeMax))))
	}
	defer time.Sleep(freezeMax)
	time.Sleep(time.Second)
	if _, err := openGoClient(t, c).Status(t.Context(), 1); err != nil {
		t.Error(err)
	}
}
