package main

import (
	"fmt"

	"go.etcd.io/raft/v3"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
)

// storeCluster drives stores without simulating time: messages are delivered in order, and disks take no time. So it
// measures the stores alone.
type storeCluster struct {
	stores   []*store.Store // by store id - 1
	engines  []*engine.Memory
	messages []store.Message
	lastID   uint64
	now      int64
	// transport, if set, copies each message on its way, as encoding and decoding do.
	transport func(store.Message) store.Message
	// outboxes is nil unless the stores send as live ones do.
	outboxes []*store.Outbox
	// keys and batches count what all stores have written.
	keys, batches int
}

const tickMicros = 100_000

// newStoreCluster returns stores of which the first few hold region 1, with S1 as its leader.
func newStoreCluster(stores, members, hibernateAfterTicks int) *storeCluster {
	return newLimitedCluster(stores, members, hibernateAfterTicks, store.DefaultConfig().Limits)
}

func newLimitedCluster(stores, members, hibernateAfterTicks int, limits store.Limits) *storeCluster {
	f := &storeCluster{lastID: 1000}
	region := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := uint64(1); id <= uint64(members); id++ {
		region.Peers = append(region.Peers, &metapb.Peer{Id: 100 + id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	for id := uint64(1); id <= uint64(stores); id++ {
		e := engine.NewMemory()
		first := store.BootstrapStore(id, 1)
		if id <= uint64(members) {
			first = store.BootstrapWithRegion(id, 1, region)
		}
		must(e.Write(first))
		cfg := store.DefaultConfig()
		cfg.StoreID, cfg.Engine, cfg.Now = id, e, func() int64 { return f.now }
		cfg.DrawElectionTicks = func(uint64) int { return 15 + int(id) }
		cfg.AllocateID = func(store.IDKind) uint64 { f.lastID++; return f.lastID }
		cfg.RegionBytesMax, cfg.HibernateAfterTicks, cfg.Limits = 0, hibernateAfterTicks, limits
		f.stores, f.engines = append(f.stores, mustGet(store.Open(cfg))), append(f.engines, e)
	}
	must(f.stores[0].Campaign(1))
	f.runUntilIdle()
	return f
}

// useOutboxes lets the stores send as live ones do under load: what is held back waits for the next message.
func (f *storeCluster) useOutboxes() {
	for _, s := range f.stores {
		f.outboxes = append(f.outboxes, store.NewOutbox(s, func(m *store.Message) { f.messages = append(f.messages, *m) }))
	}
}

// runUntilIdle runs until no store has work and no message is on its way.
func (f *storeCluster) runUntilIdle() {
	for {
		for i := range f.stores {
			f.processReady(i)
		}
		mail := f.messages
		if f.messages = nil; len(mail) == 0 {
			return
		}
		for _, m := range mail {
			if f.transport != nil {
				m = f.transport(m)
			} else {
				m = m.Clone()
			}
			_ = f.stores[m.ToStore-1].Step(m) // outdated messages are refused
		}
	}
}

// processReady processes each Ready of a store.
func (f *storeCluster) processReady(i int) {
	s, e := f.stores[i], f.engines[i]
	for rd, ok := s.Ready(); ok; rd, ok = s.Ready() {
		if must(e.Write(rd.Batch)); rd.MustSync {
			must(e.Sync())
		}
		f.keys, f.batches = f.keys+rd.Batch.Len(), f.batches+min(rd.Batch.Len(), 1)
		if f.outboxes != nil {
			f.outboxes[i].Send(rd.Messages)
			f.outboxes[i].Send(rd.MessagesAfterSync)
		} else {
			f.messages = append(append(f.messages, rd.Messages...), rd.MessagesAfterSync...)
		}
		s.Advance()
	}
}

func (f *storeCluster) tick() {
	f.now += tickMicros
	for _, s := range f.stores {
		s.Tick()
	}
	f.runUntilIdle()
}

// call sends a command to S1, which leads every region, and waits for the response.
func (f *storeCluster) call(req *raftcmdpb.RaftCommandRequest) {
	var answer *raftcmdpb.RaftCommandResponse
	f.stores[0].Propose(req, func(r *raftcmdpb.RaftCommandResponse) { answer = r })
	if f.runUntilIdle(); answer == nil || answer.GetHeader().GetError() != nil {
		failf("%v was answered with: %v", req, answer)
	}
}

// admin calls an admin command, which the store routes by its key, or else to the first region.
func (f *storeCluster) admin(request *raftcmdpb.AdminRequest) {
	f.call(&raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Admin: request})
}

// command returns a command that the store routes by its key.
func command(request *raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{request}}
}

// split splits the first region into n regions, all led by S1.
func (f *storeCluster) split(n int) {
	for i := n - 1; i > 0; i-- {
		f.admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: regionPrefix(i)}}})
	}
	for _, id := range f.stores[0].RegionIDs() {
		if role, _, _ := f.stores[0].Role(id); role != raft.StateLeader {
			failf("S1 does not lead region %d but is %s", id, role)
		}
	}
}

// regionPrefix returns the first key of the i-th region.
func regionPrefix(i int) []byte { return fmt.Appendf(nil, "r%05d", i) }
