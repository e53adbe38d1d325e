package generate

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Balances is Faults with several regions on few of the stores, and with balances among the faults.
var Balances = Profile{stream: "swarm with balance", plan: (*builder).planBalances}

func (x *builder) planBalances() {
	x.configureSwarm()
	x.drawWorkloads()
	x.config.Members = []uint32{1, 2, 3, 3, 3, 3, 3, 0}[x.draw.Below(8)]
	x.addAt(0, &sessionpb.Balance{DryRun: true})
	for range x.draw.Between(2, 5) {
		x.now = x.electionMicros + x.draw.Between(0, x.electionMicros)
		x.split()
	}
	kinds := append(x.drawFaults(), x.split, x.addStoreIfRoom, x.replace)
	for range len(kinds) / 4 {
		kinds = append(kinds, x.balance)
	}
	x.addEpisodes(kinds)
}

// balance starts a balance, which takes over from the one before. Some empty a store or fill all again, and some are interrupted.
func (x *builder) balance() {
	request := &sessionpb.Balance{Keep: x.draw.OneIn(3)}
	drained := x.drawStore() * x.draw.Below(2)
	refills := !x.draw.OneIn(4)
	for id := uint64(1); id <= x.stores; id++ {
		if id == drained {
			request.WithoutStoreIds = []uint64{id}
		} else if refills {
			request.WithStoreIds = append(request.WithStoreIds, id)
		}
	}
	x.atStart(request)
	if x.draw.OneIn(3) {
		x.addAt(x.now+x.draw.Between(0, x.electionMicros), &sessionpb.Balance{Stop: true})
	}
}

// replace replaces a store for the length of the episode.
func (x *builder) replace() {
	old := x.drawStore()
	x.atStart(&sessionpb.ReplaceStore{StoreId: old, WithStoreId: x.drawStore()})
	x.addAt(min(x.episodeEnd, swarmMicros), &sessionpb.ReplaceStore{StoreId: old})
}
