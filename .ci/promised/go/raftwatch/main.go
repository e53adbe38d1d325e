// Command example is a counter that three raft nodes agree on. It shows itself on raftplay's page:
//
//	go run ./server/raftwatch/example
//	raftplay serve --attach 127.0.0.1:7101
package main

import (
	"context"
	"fmt"
	"log"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/server/raftwatch"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	addresses := map[uint64]string{1: "127.0.0.1:7101", 2: "127.0.0.1:7102", 3: "127.0.0.1:7103"}
	fmt.Println("to see this program: raftplay serve --attach 127.0.0.1:7101, then open the page and choose Live cluster")
	if err := run(ctx, addresses, 100*time.Millisecond); err != nil {
		log.Fatal(err)
	}
}

// run starts all nodes, and adds to the counter every ten ticks until ctx ends.
func run(ctx context.Context, addresses map[uint64]string, tick time.Duration) error {
	var nodes sync.WaitGroup
	defer nodes.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	network := network{}
	var peers []raft.Peer
	for id := range addresses {
		network[id] = make(chan []byte, 1_000)
		peers = append(peers, raft.Peer{ID: id})
	}
	for id := range addresses {
		n, err := newNode(id, peers, addresses, network)
		if err != nil {
			return err
		}
		nodes.Go(func() { n.run(ctx, tick) })
	}
	<-ctx.Done()
	return nil
}

// network has an inbox for each node. Messages are encoded, as on a real one.
type network map[uint64]chan []byte

type node struct {
	raft    raft.Node
	storage *raft.MemoryStorage
	watched *raftwatch.Watched
	inbox   <-chan []byte
	network network
	counter int
}

func newNode(id uint64, peers []raft.Peer, addresses map[uint64]string, network network) (*node, error) {
	n := &node{storage: raft.NewMemoryStorage(), inbox: network[id], network: network}
	n.raft = raft.StartNode(&raft.Config{
		ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: n.storage, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 256, PreVote: true, CheckQuorum: true,
	}, peers)
	var err error
	n.watched, err = raftwatch.New(raftwatch.Config{
		ID: id, Addresses: addresses, Status: n.raft.Status, Storage: n.storage, Describe: func(data []byte) string { return string(data) },
	})
	return n, err
}

func (n *node) run(ctx context.Context, tick time.Duration) {
	defer n.raft.Stop()
	defer n.watched.Close()
	ticks, additions := time.NewTicker(tick), time.NewTicker(10*tick)
	defer ticks.Stop()
	defer additions.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
			n.raft.Tick()
		case <-additions.C:
			if status := n.raft.Status(); status.RaftState == raft.StateLeader {
				go func() { _ = n.raft.Propose(ctx, []byte("add 1")) }() // Another one follows soon.
			}
		case data := <-n.inbox:
			m := &raftpb.Message{}
			if err := proto.Unmarshal(data, m); err != nil {
				log.Fatal(err)
			}
			n.watched.Received(m)
			_ = n.raft.Step(ctx, m) // It fails only when the node stops.
		case rd := <-n.raft.Ready():
			n.handle(rd)
		}
	}
}

func (n *node) handle(rd raft.Ready) {
	n.watched.Saving(rd)
	if !raft.IsEmptyHardState(rd.HardState) {
		_ = n.storage.SetHardState(rd.HardState) // Memory does not fail.
	}
	_ = n.storage.Append(rd.Entries)
	n.watched.Saved(rd)
	for _, m := range rd.Messages {
		data, err := proto.Marshal(m)
		if err != nil {
			log.Fatal(err)
		}
		select {
		case n.network[m.GetTo()] <- data:
		default: // Raft sends again what is lost.
		}
	}
	for _, e := range rd.CommittedEntries {
		switch change := (&raftpb.ConfChange{}); {
		case e.GetType() == raftpb.EntryConfChange:
			if err := proto.Unmarshal(e.Data, change); err != nil {
				log.Fatal(err)
			}
			n.raft.ApplyConfChange(change)
		case len(e.Data) > 0:
			n.counter++
		}
	}
	n.raft.Advance()
}
