package node

import (
	"maps"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/live/health"
)

// layouts has one region for each different set of members, with and without a leader. Facts of stores affect all such regions alike, so the
// store's view of the cluster need not grow with their number.
type layouts map[layout]health.Region

type layout struct {
	members   uint64 // a hash of their stores and roles
	hasLeader bool
}

func (l layouts) add(r *metapb.Region, hasLeader bool) {
	const prime = 1_099_511_628_211 // that of FNV
	key := layout{hasLeader: hasLeader}
	for _, p := range r.GetPeers() {
		key.members = (key.members*prime+p.GetStoreId())*prime + uint64(p.GetRole())
	}
	l[key] = health.Region{Region: r, HasLeader: hasLeader}
}

// partners returns the stores of all members but one store's.
func (l layouts) partners(except uint64) *Partners {
	all, serving := map[uint64]bool{}, map[uint64]bool{}
	for _, r := range l {
		for _, p := range r.Region.GetPeers() {
			if id := p.GetStoreId(); id != except {
				all[id] = true
				if r.HasLeader {
					serving[id] = true
				}
			}
		}
	}
	return &Partners{All: slices.Sorted(maps.Keys(all)), Serving: slices.Sorted(maps.Keys(serving))}
}

// judgeView returns the health of the store's regions, with the facts that it knows. Its state is for the metrics; its sentences count the
// regions wrongly.
func (n *Node) judgeView(r regionReport) health.Report {
	facts, self := n.facts.Load(), n.cfg.Store.StoreID
	unreached := facts.of(self).GetUnreachedStores()
	stores := []health.Store{{ID: self, Answers: true, Facts: facts.of(self)}}
	for _, id := range n.Partners().All {
		if slices.Contains(unreached, id) {
			stores = append(stores, health.Store{ID: id, Unreachable: true})
		} else {
			stores = append(stores, health.Store{ID: id, Answers: true, Facts: facts.of(id)})
		}
	}
	regions := slices.Clone(r.current)
	for _, example := range r.layouts {
		if example.HasLeader { // The others are among the current ones.
			regions = append(regions, example)
		}
	}
	return health.CheckView(stores, regions, r.total)
}
