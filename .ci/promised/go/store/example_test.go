package store_test

import (
	"fmt"
	"log"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
)

// driver does what stores ask for. Its disks are memory, and its network is a function call.
type driver struct {
	stores  map[uint64]*store.Store
	engines map[uint64]*engine.Memory
}

// open starts the store of each of a region's peers.
func (d *driver) open(region *metapb.Region) {
	const clusterID = 7
	for _, peer := range region.GetPeers() {
		id, disk := peer.GetStoreId(), engine.NewMemory()
		check(disk.Write(store.BootstrapWithRegion(id, clusterID, region)))

		config := store.DefaultConfig()
		config.StoreID, config.Engine = id, disk
		config.Now = func() int64 { return 0 } // A real driver has a clock, and calls Tick.
		config.LeaseReads = false              // With leases, a store that has just started does not vote yet.
		s, err := store.Open(config)
		check(err)
		d.stores[id], d.engines[id] = s, disk
	}
}

// settle works until no store has anything left to do.
func (d *driver) settle() {
	for busy := true; busy; {
		busy = false
		for id, s := range d.stores {
			ready, ok := s.Ready()
			if !ok {
				continue
			}
			busy = true
			d.send(ready.Messages)
			check(d.engines[id].Write(ready.Batch))
			if ready.MustSync {
				check(d.engines[id].Sync())
			}
			d.send(ready.MessagesAfterSync)
			s.Advance()
		}
	}
}

func (d *driver) send(messages []store.Message) {
	for _, m := range messages {
		check(d.stores[m.ToStore].Step(m.Clone()))
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Three stores elect a leader, and commit a command that writes a key and reads it.
func Example() {
	region := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := uint64(1); id <= 3; id++ {
		region.Peers = append(region.Peers, &metapb.Peer{Id: 100 + id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	d := &driver{stores: map[uint64]*store.Store{}, engines: map[uint64]*engine.Memory{}}
	d.open(region)

	check(d.stores[1].Campaign(region.GetId()))
	d.settle()
	role, term, _ := d.stores[1].Role(region.GetId())
	fmt.Println("store 1:", role, "in term", term)

	command := &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: region.GetId(), RegionEpoch: region.GetRegionEpoch()},
		Requests: []*raftcmdpb.Request{
			{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte("city"), Value: []byte("Kyoto")}}},
			{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("city")}}},
		},
	}
	d.stores[1].Propose(command, func(response *raftcmdpb.RaftCommandResponse) {
		if refusal := response.GetHeader().GetError(); refusal != nil {
			log.Fatal(refusal)
		}
		fmt.Printf("city is %s\n", response.GetResponses()[1].GetGet().GetValue())
	})
	d.settle()
	// Output:
	// store 1: StateLeader in term 1
	// city is Kyoto
}
