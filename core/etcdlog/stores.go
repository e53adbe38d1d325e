package etcdlog

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
)

// tikvClusters returns a cluster for each region, and finds the stores.
func (l *Logs) tikvClusters() []*cluster {
	regions, stores := map[uint64]*roster{}, map[string]*member{}
	for _, s := range l.sources {
		if !s.isTiKV {
			continue
		}
		keys := slices.SortedFunc(maps.Keys(s.peers), func(a, b [2]uint64) int { return slices.Compare(a[:], b[:]) })
		store := stores["name "+s.name]
		for _, key := range keys {
			if regions[key[0]] == nil {
				regions[key[0]] = &roster{}
			}
			store = cmp.Or(store, regions[key[0]].get(key[1]).store) // A peer never moves.
		}
		if store == nil && s.before == nil && (s.name == "" || stores[s.writer()] != nil && stores[s.writer()].name == "") {
			store = stores[s.writer()]
		}
		if store == nil {
			store = &member{id: ^uint64(len(l.stores)), anonymous: true}
			l.stores = append(l.stores, store)
		}
		if stores[s.writer()] = store; s.name != "" {
			store.describe(storeCalled(s.name))
			store.name, stores["name "+s.name] = store.called, store
		}
		store.covers(s)
		store.events, store.tallies = append(store.events, s.own.inOrder()...), append(store.tallies, s.sortedTallies()...)
		for _, key := range keys {
			m := regions[key[0]].get(key[1])
			m.store, m.events = store, append(m.events, s.peers[key].inOrder()...)
		}
	}
	for _, store := range l.stores {
		if store.name == "" {
			store.describe(store.described(storeWords, len(l.stores)))
			store.name = store.called
		}
		store.sortEvents()
		(&cluster{program: tikv, timeout: tikvTimeout.Microseconds()}).add(store)
		for _, t := range store.tallies {
			if t.member = store.id; t.trouble == unreachableStore && t.subject != "" {
				store.lostStores = append(store.lostStores, t)
			}
		}
	}
	var clusters []*cluster
	for _, region := range slices.Sorted(maps.Keys(regions)) {
		r := regions[region]
		for _, m := range slices.Clone(r.order) {
			m.first, m.last = m.store.first, m.store.last
			m.eachMentioned(func(id uint64) { r.get(id) })
		}
		c := &cluster{program: tikv, region: region, timeout: tikvTimeout.Microseconds(), preVote: true}
		for _, m := range r.order {
			m.name = strconv.FormatUint(m.id, 10)
			m.called = "peer " + m.name
			c.add(m)
		}
		clusters = append(clusters, c)
	}
	return clusters
}

func storeCalled(id string) phrase { return say("store {id}", id) }
