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
	// transport, if set, transforms each message on its way, as encoding and decoding do.
	transport func(store.Message) (store.Message, error)
}

const tickMicros = 100_000

// newStoreCluster returns stores of which the first few hold region 1, with S1 as its leader.
func newStoreCluster(stores, members int, change func(*store.Config)) (*storeCluster, error) {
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
		if err := e.Write(first); err != nil {
			return nil, err
		}
		cfg := store.DefaultConfig()
		cfg.StoreID, cfg.Engine, cfg.Now = id, e, func() int64 { return f.now }
		cfg.DrawElectionTicks = func(uint64) int { return 15 + int(id) }
		cfg.AllocateID = func(store.IDKind) uint64 { f.lastID++; return f.lastID }
		cfg.RegionBytesMax = 0
		if change != nil {
			change(&cfg)
		}
		s, err := store.Open(cfg)
		if err != nil {
			return nil, err
		}
		f.stores, f.engines = append(f.stores, s), append(f.engines, e)
	}
	if err := f.stores[0].Campaign(1); err != nil {
		return nil, err
	}
	return f, f.runUntilIdle()
}

// runUntilIdle runs until no store has work and no message is on its way.
func (f *storeCluster) runUntilIdle() error {
	for busy := true; busy; {
		busy = false
		for i := range f.stores {
			worked, err := f.processReady(i)
			if err != nil {
				return err
			}
			busy = busy || worked
		}
		mail := f.messages
		f.messages = nil
		for _, m := range mail {
			busy = true
			m = m.Clone()
			if f.transport != nil {
				var err error
				if m, err = f.transport(m); err != nil {
					return err
				}
			}
			_ = f.stores[m.ToStore-1].Step(m) // outdated messages are refused
		}
	}
	return nil
}

// processReady processes each Ready of a store, and reports whether there was one.
func (f *storeCluster) processReady(i int) (worked bool, err error) {
	s, e := f.stores[i], f.engines[i]
	for rd, ok := s.Ready(); ok; rd, ok = s.Ready() {
		if err = e.Write(rd.Batch); err == nil && rd.MustSync {
			err = e.Sync()
		}
		if err != nil {
			return false, err
		}
		f.messages = append(append(f.messages, rd.Messages...), rd.MessagesAfterSync...)
		s.Advance()
		worked = true
	}
	return worked, nil
}

func (f *storeCluster) tick(ticks int) error {
	for range ticks {
		f.now += tickMicros
		for _, s := range f.stores {
			s.Tick()
		}
		if err := f.runUntilIdle(); err != nil {
			return err
		}
	}
	return nil
}

// call sends a command to S1, which leads every region, and waits for the response.
func (f *storeCluster) call(req *raftcmdpb.RaftCommandRequest) error {
	var answer *raftcmdpb.RaftCommandResponse
	f.stores[0].Propose(req, func(r *raftcmdpb.RaftCommandResponse) { answer = r })
	if err := f.runUntilIdle(); err != nil {
		return err
	}
	if answer == nil {
		return fmt.Errorf("no answer to %v", req)
	}
	if e := answer.GetHeader().GetError(); e != nil {
		return fmt.Errorf("%s", e.GetMessage())
	}
	return nil
}

// command returns a command that the store routes by its key.
func command(request *raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{request}}
}

// split splits the first region into n regions, all led by S1.
func (f *storeCluster) split(n int) error {
	for i := n - 1; i > 0; i-- {
		key := regionPrefix(i)
		region := f.stores[0].RegionForKey(key)
		err := f.call(&raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: region.GetId(), RegionEpoch: region.GetRegionEpoch()},
			Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{
				Split: &raftcmdpb.SplitRequest{SplitKey: key}}},
		})
		if err != nil {
			return fmt.Errorf("split at %s: %w", key, err)
		}
	}
	for _, id := range f.stores[0].RegionIDs() {
		if role, _, _ := f.stores[0].Role(id); role != raft.StateLeader {
			return fmt.Errorf("S1 does not lead region %d but is %s", id, role)
		}
	}
	return nil
}

// regionPrefix returns the first key of the i-th region.
func regionPrefix(i int) []byte { return fmt.Appendf(nil, "r%05d", i) }
