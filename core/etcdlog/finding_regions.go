package etcdlog

import (
	"cmp"
	"maps"
	"slices"
)

// findInRegions answers for each region of TiKV. What more than a few regions have in common is one finding for their store.
func (f *finder) findInRegions(byCluster map[*cluster][]*Change) {
	changes, stuck, unwanted := map[regionGroup][]*Change{}, map[*member][]*episode{}, map[*member][]*cluster{}
	campaigning, groups := map[*member][]*episode{}, []regionGroup(nil)
	for _, c := range f.found {
		if c.program != tikv {
			continue
		}
		for _, change := range byCluster[c] {
			group := regionGroup{lostStore: change.lostStore}
			if group.lostStore == "" {
				group = regionGroup{store: change.store(), isFirst: change.old == nil}
			}
			if changes[group] == nil {
				groups = append(groups, group)
			}
			changes[group] = append(changes[group], change)
			for _, e := range change.Evidence {
				f.told[e.event] = f.told[e.event] || e.event.kind < missing
			}
		}
		for _, e := range c.episodes() {
			switch store := e.member.store; {
			case !e.isOpen() || e.campaign == nil:
			case e.isStuck():
				stuck[store] = append(stuck[store], e)
			default:
				campaigning[store] = append(campaigning[store], e)
			}
		}
		for _, m := range c.sorted() {
			if requests := c.requestsOf(m); !m.hasLog() && len(requests) > 0 {
				store := c.members[requests[0].member].store
				unwanted[store] = append(unwanted[store], c)
				break
			}
		}
	}
	for _, group := range groups {
		f.addRegionChanges(group, changes[group])
	}
	for _, store := range f.stores {
		f.addLeaderlessRegions(store, stuck[store])
		f.addLeaderlessRegions(store, campaigning[store])
		f.addUnwantedPeers(store, unwanted[store])
	}
}

// regionGroup is what changes in many regions have in common: the store that could not be reached before, or else the store that they
// are about, and whether the logs show a leader before.
type regionGroup struct {
	lostStore string
	store     *member
	isFirst   bool
}

// store returns the store that a change is about: the one that has lost the leader, or else the one whose log shows it.
func (c *Change) store() *member {
	if c.old != nil && c.cluster.members[c.old.leader].store != nil {
		return c.cluster.members[c.old.leader].store
	}
	if c.next != nil {
		return c.cluster.members[c.next.won.member].store
	}
	return c.cluster.members[c.cluster.events[0].member].store
}

func regionCalled(id uint64) phrase { return say("region {id}", id) }

func regionsOf[T any](all []T, region func(T) uint64) []uint64 {
	set := map[uint64]bool{}
	for _, one := range all {
		set[region(one)] = true
	}
	return slices.Sorted(maps.Keys(set))
}

func (f *finder) addRegionChanges(group regionGroup, changes []*Change) {
	if len(changes) <= listedChangesMax || f.listsAll {
		for _, c := range changes {
			f.add(f.ofChange(c))
		}
		return
	}
	regions := regionsOf(changes, func(c *Change) uint64 { return c.Region })
	where := someRegions.of(len(regions))
	if len(regions) == 1 {
		where = regionCalled(regions[0])
	}
	store := cmp.Or(group.store, changes[0].store())
	what := say("{store} had {changes} in {regions}", store, someChanges.of(len(changes)), where)
	found := f.pattern(changes, what, func(c *Change) phrase {
		if c.cluster.members[c.old.leader].store == store {
			return say("this store")
		}
		return say("another store")
	})
	found.Members, found.Regions = []string{store.name}, regions[:min(len(regions), regionsListedMax)]
	switch {
	case group.lostStore != "":
		found.Members, found.advice = nil, tikvAdvice[unreachableStore]
		found.words = paragraph(sentence("{regions} elected a new leader{when}, after {store} had become unreachable. It had gone down or was cut off.",
			where, f.clock.during(found.First, found.Last), storeCalled(group.lostStore)), forExample(found.change.sentence(f.clock)))
	case group.isFirst:
		found.rank = electionRank
	case !slices.ContainsFunc(changes, func(c *Change) bool { return c.Causes[0] != Transferred }):
		found.rank = steadyRank // PD does that all day.
	}
	f.add(found)
}

// addLeaderlessRegions is about peers of a store that all are stuck, or all have just begun to campaign.
func (f *finder) addLeaderlessRegions(store *member, episodes []*episode) {
	if len(episodes) == 0 {
		return
	}
	longest := slices.MaxFunc(episodes, func(a, b *episode) int { return cmp.Compare(a.campaigns, b.campaigns) })
	if len(episodes) <= listedChangesMax || f.listsAll {
		for _, e := range episodes {
			if e.isStuck() {
				f.add(f.ofLeaderlessPeer(e))
			} else {
				f.addElection(e.member.cluster, e)
			}
		}
		return
	}
	found := f.ofLeaderlessPeer(longest)
	regions := regionsOf(episodes, func(e *episode) uint64 { return e.member.cluster.region })
	for _, e := range episodes {
		found.First, found.Last = min(found.First, e.begin.at), max(found.Last, e.last.at)
	}
	if longest.isStuck() {
		found.words = paragraph(sentence("{store} has no leader in {regions}, whose peers have asked for votes in vain{when}.",
			store, someRegions.of(len(regions)), f.clock.during(found.First, found.Last)), forExample(found.words))
	} else {
		found.Kind, found.rank = "election", electionRank
		found.words = sentence("{store} began to campaign in {regions}{when}, because it had heard no leader there. The logs end before they show the winners.",
			store, someRegions.of(len(regions)), f.clock.during(found.First, found.Last))
	}
	found.Count, found.Members, found.Regions = len(regions), []string{store.name}, regions[:min(len(regions), regionsListedMax)]
	f.add(found)
}

func (f *finder) ofLeaderlessPeer(e *episode) Finding {
	c := e.member.cluster
	why, lines := f.why(c, e, nil)
	text := sentence("{opening}{member} has no leader.", c.opening(clock{}, 0), e.member)
	return Finding{
		Kind: "no_leader", words: paragraph(text, e.askedInVain(f.clock), why), Count: e.campaigns, First: e.begin.at, Last: e.last.at, rank: noLeaderRank,
		Evidence: c.evidence(append(lines, e.begin, e.campaign)...), advice: tikvNoLeader, cluster: c, isUndecided: true,
	}
}

// addUnwantedPeers is about the regions in which a store turns down the requests of peers whose logs are missing.
func (f *finder) addUnwantedPeers(store *member, regions []*cluster) {
	if len(regions) <= listedChangesMax || f.listsAll {
		for _, c := range regions {
			f.findUnwanted(c)
		}
		return
	}
	for _, m := range regions[0].sorted() {
		if found, ok := f.unwanted(regions[0], m); ok {
			found.words = paragraph(sentence("{store} turned down requests for votes in {regions}.", store, someRegions.of(len(regions))), forExample(found.words))
			found.Count, found.Members = len(regions), []string{store.name}
			found.Regions = regionsOf(regions[:min(len(regions), regionsListedMax)], func(c *cluster) uint64 { return c.region })
			f.add(found)
			return
		}
	}
}
