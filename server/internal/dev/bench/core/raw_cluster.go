package main

import (
	"io"
	"log"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/store"
)

const (
	storeCount = 5
	// compactEvery limits the logs of the raw nodes, in entries.
	compactEvery = 10_000
)

// rawCluster is the least that runs Raft, and what the store is compared with: five RawNodes on raft's own memory storage in
// one loop, without clock, disk or network. Every message is cloned, as nodes in one process must do (store.Message.Clone).
type rawCluster struct {
	nodes    [storeCount]*raft.RawNode
	storages [storeCount]*raft.MemoryStorage
	inboxes  [storeCount][]*raftpb.Message
	messages uint64
	commits  uint64 // commands committed at the leader
}

// newRawCluster returns five nodes, of which node 1 is the leader.
func newRawCluster() *rawCluster {
	b := &rawCluster{}
	quiet := &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
	voters := []uint64{1, 2, 3, 4, 5}
	for i := range b.nodes {
		b.storages[i] = raft.NewMemoryStorage()
		snapshot := &raftpb.Snapshot{Metadata: &raftpb.SnapshotMetadata{
			Index: new(uint64(1)), Term: new(uint64(1)), ConfState: &raftpb.ConfState{Voters: voters}}}
		must(b.storages[i].ApplySnapshot(snapshot))
		b.nodes[i] = mustGet(raft.NewRawNode(&raft.Config{
			ID: uint64(i + 1), ElectionTick: 15, HeartbeatTick: 3, Storage: b.storages[i], MaxSizePerMsg: 1 << 20,
			MaxInflightMsgs: 256, PreVote: true, CheckQuorum: true, DisableProposalForwarding: true, Logger: quiet,
		}))
	}
	must(b.nodes[0].Campaign())
	for b.step() {
	}
	if state := b.nodes[0].BasicStatus().RaftState; state != raft.StateLeader {
		failf("node 1 is %v, not the leader", state)
	}
	b.messages, b.commits = 0, 0
	return b
}

// propose commits a command. Messages that are not needed for that may remain in the inboxes.
func (b *rawCluster) propose(command []byte) {
	before := b.commits
	must(b.nodes[0].Propose(command))
	for b.commits == before {
		if !b.step() {
			failf("nothing is on its way after %d commits", b.commits)
		}
	}
}

// step lets every node handle its messages and then do its work. It returns false if there was nothing to do.
func (b *rawCluster) step() (busy bool) {
	for i, node := range b.nodes {
		inbox := b.inboxes[i]
		b.inboxes[i] = nil
		for _, m := range inbox {
			_ = node.Step(m) // outdated messages are refused
		}
		for node.HasReady() {
			busy = true
			b.processReady(i, node.Ready())
		}
		busy = busy || len(inbox) > 0
	}
	return busy
}

func (b *rawCluster) processReady(i int, ready raft.Ready) {
	storage := b.storages[i]
	if !raft.IsEmptyHardState(ready.HardState) {
		must(storage.SetHardState(ready.HardState))
	}
	must(storage.Append(ready.Entries))
	for _, m := range ready.Messages {
		b.messages++
		to := m.GetTo() - 1
		b.inboxes[to] = append(b.inboxes[to], store.Message{Raft: m}.Clone().Raft)
	}
	if n := len(ready.CommittedEntries); n > 0 {
		if i == 0 {
			b.commits += uint64(n)
		}
		if index := ready.CommittedEntries[n-1].GetIndex(); index%compactEvery == 0 {
			must(storage.Compact(index - 1))
		}
	}
	b.nodes[i].Advance(ready)
}

// commandBytes returns a command as long as the log entry that the store writes for a put.
func commandBytes() []byte { return mustGet(proto.Marshal(put(1).GetPropose().GetRequest())) }
