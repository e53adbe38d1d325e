package main

import (
	"fmt"
	"math/rand/v2"
	"runtime"

	"raftplay/core/balance"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const plannedStores = 100

// printPlans measures the planner of balances, with regions of random sizes.
func printPlans(rounds int) {
	fmt.Printf("\n%-66s %12s %14s %8s\n", "a plan for 10,000 regions on 100 stores", "ms (< 1000)", "times 1,000", "target")
	for _, start := range []struct {
		name       string
		used, down int
		without    []uint64
	}{
		{"all on 3 stores", 3, 0, nil},
		{"at random on 50 stores", 50, 0, nil},
		{"at random on all", 100, 0, nil},
		{"at random on 50, of which 5 are down and 2 are drained", 50, 5, []uint64{10, 11}},
	} {
		seconds := func(regions int) float64 {
			c := clusterToPlan(regions, start.used, start.down)
			runtime.GC()
			return secondsOf(func() { mustGet(balance.NewPlan(c, &sessionpb.Balance{WithoutStoreIds: start.without})) })
		}
		var few, many []float64
		for range rounds {
			few, many = append(few, seconds(1_000)), append(many, seconds(10_000))
		}
		fmt.Printf("%-66s %12.0f %14.1f %8d\n", start.name, 1000*median(many), median(many)/median(few), 12)
	}
}

// clusterToPlan has regions with three voters on the first stores, of which the first are down.
func clusterToPlan(regions, used, down int) (c balance.Cluster) {
	draw := rand.New(rand.NewPCG(1, 0))
	for i := range plannedStores {
		c.Stores = append(c.Stores, balance.Store{ID: uint64(i + 1), Up: i >= down})
	}
	for i := range regions {
		r := &metapb.Region{Id: uint64(i + 1)}
		status := &raftcmdpb.StatusResponse{Detail: &raftcmdpb.RegionDetail{Region: r, SizeBytes: draw.Uint64N(64 << 20)}}
		for _, store := range draw.Perm(used)[:3] {
			r.Peers = append(r.Peers, &metapb.Peer{Id: uint64(store + 1), StoreId: uint64(store + 1), Role: metapb.PeerRole_PEER_ROLE_VOTER})
			if store >= down || status.Leader == nil {
				status.Leader = r.Peers[len(r.Peers)-1]
			}
		}
		c.Regions = append(c.Regions, balance.Region{Region: r, Status: status})
	}
	return c
}
