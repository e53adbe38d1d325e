package finding

import (
	"cmp"
	"slices"
	"strconv"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
)

// findInRegions answers for each region of TiKV. What more than a few regions have in common is one finding for their store.
func (f *finder) findInRegions(byCluster map[*account.Cluster][]*cause.Change) {
	var changes []*cause.Change
	var elections []*openElection
	regions := lists.Filter(f.Clusters, func(c *account.Cluster) bool { return c.Program == trouble.TiKV })
	for _, c := range regions {
		changes = append(changes, byCluster[c]...)
		// A leader that has lost its role to a candidate says all that is known of that one.
		if e := openElectionOf(c); e != nil && (e.main.Outage != nil || c.History().LastLeader().End == nil) {
			elections = append(elections, e)
		}
	}
	type group struct {
		store *account.Member
		what  string
	}
	for _, same := range lists.GroupBy(changes, func(c *cause.Change) group {
		if c.LostStore != "" {
			return group{what: c.LostStore}
		}
		return group{storeOf(c), strconv.FormatBool(c.Old == nil)}
	}) {
		f.addRegionChanges(same)
	}
	for _, same := range lists.GroupBy(elections, func(e *openElection) group { return group{e.Members[e.main.Last.Member].Store, e.kind} }) {
		f.addRegionElections(same)
	}
	for _, c := range regions[:min(len(regions), ListedChangesMax)] {
		f.findIgnoredLeader(c)
	}
}

// storeOf returns the store that a change is about: the one that has lost the leader, or else the one whose log shows it.
func storeOf(c *cause.Change) *account.Member {
	if c.Old != nil && c.From().Store != nil {
		return c.From().Store
	}
	return c.Cluster.Members[cmp.Or(c.Next, c.Old).Shown.Member].Store
}

// regionsCalled names one region, and counts several.
func regionsCalled(all []uint64) phrase.Phrase {
	return prose.SomeRegions.Of(len(all)).If(len(all) > 1).Or(account.RegionCalled(lists.At(all, 0)).If(len(all) == 1))
}

func (f *finder) addRegionChanges(changes []*cause.Change) {
	if len(changes) <= ListedChangesMax || f.listsAll {
		for _, c := range changes {
			f.add(f.ofChange(c))
		}
		return
	}
	first, store := changes[0], storeOf(changes[0])
	regions := lists.Distinct(lists.Map(changes, func(c *cause.Change) uint64 { return c.Cluster.Region }))
	what := phrase.Say("{store} had {changes} in {regions}", store, prose.SomeChanges.Of(len(changes)), regionsCalled(regions))
	found := f.ofManyChanges(changes, what, func(c *cause.Change) phrase.Phrase {
		return phrase.Say("this store").If(c.From().Store == store).Or(phrase.Say("another store"))
	})
	switch found.Members, found.Regions = []string{store.Name}, regions; {
	case first.LostStore != "":
		found.Members, found.Next, found.IsUndecided = nil, trouble.UnreachableStore.Advice(trouble.TiKV), false
		found.Words = prose.Sentence("{regions} elected a new leader{when}, after {store} had become unreachable. It had gone down or was cut off.",
			regionsCalled(regions), f.Clock.During(found.First, found.Last), account.StoreCalled(first.LostStore))
	case first.Old == nil:
		found.Rank = electionRank
	case !slices.ContainsFunc(changes, func(c *cause.Change) bool { return c.Causes[0] != trouble.Transferred }):
		found.Rank = SteadyRank // PD does that all day.
	}
	f.add(found)
}

// inManyRegions says what a store's log shows of open elections, by their kind.
var inManyRegions = map[string]phrase.Template{
	"no_leader":     "{store} has no leader in {regions}",
	"election":      "{store} took part in elections in {regions}",
	"votes_in_vain": "{store} turned down requests for votes in {regions}",
}

func (f *finder) addRegionElections(elections []*openElection) {
	if len(elections) <= ListedChangesMax || f.listsAll {
		for _, e := range elections {
			var found Finding
			f.describeElection(&found, e)
			f.add(found)
		}
		return
	}
	var found Finding
	example := slices.MaxFunc(elections, func(a, b *openElection) int { return a.main.Rounds - b.main.Rounds })
	f.describeElection(&found, example)
	for _, e := range elections {
		found.First, found.Last = min(found.First, e.main.First.At), max(found.Last, e.main.Last.At)
	}
	regions := lists.Distinct(lists.Map(elections, func(e *openElection) uint64 { return e.Region }))
	store, details := example.Members[example.main.Last.Member].Store, found.Words
	found.Kind, found.Count, found.Members, found.Regions = example.kind, len(elections), []string{store.Name}, regions
	found.Brief = phrase.Say(inManyRegions[example.kind], store, regionsCalled(regions))
	if found.Words = prose.Sentence("{clause}.", found.Brief); !found.addIfRoom(prose.Sentence(forExample, details)) {
		found.addIfRoom(prose.Sentence(forExample, details.Parts[0]))
	}
	f.add(found)
}
