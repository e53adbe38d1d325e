package account

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Member is a member of a cluster, a peer of a region, or a store of TiKV. It has no facts if its log is missing.
type Member struct {
	ID uint64
	// Name is its name or its ID, and Called is what a sentence calls it.
	Name, Called string
	// description is Called as data, if that is more than a name. It is nil for a peer, of which there may be very many.
	description *phrase.Phrase
	// Anonymous means that no line has its ID, so that it is in no cluster with others that have a log.
	Anonymous bool
	Cluster   *Cluster
	Store     *Member // of a peer
	Sources   []*fact.Source
	Facts     []*fact.Fact
	Tallies   []*fact.Tally
	// LostStores are the tallies of a store about others that it could not reach.
	LostStores []*fact.Tally
	// First and Last are the times of its first and last line.
	First, Last int64
	Shift       int64
	// States has one for each fact. Outages are the times in which it had no leader, and Gaps the facts that stand for missing lines.
	States  []State
	Outages []*Outage
	Gaps    []*fact.Fact
}

// HasLog reports whether any line is known to be the member's.
func (m *Member) HasLog() bool { return len(m.Facts) > 0 || len(m.Sources) > 0 }

// covers notes that all lines of a source are the member's.
func (m *Member) covers(s *fact.Source) {
	m.First, m.Last, m.Sources = min(cmp.Or(m.First, s.First), s.First), max(m.Last, s.Newest), append(m.Sources, s)
	s.Owner = m.ID
}

// roster has members in the order in which they were first mentioned.
type roster struct {
	byID  map[uint64]*Member
	order []*Member
}

func (r *roster) get(id uint64) *Member {
	if r.byID[id] == nil {
		r.byID = fact.Put(r.byID, id, &Member{ID: id})
		r.order = append(r.order, r.byID[id])
	}
	return r.byID[id]
}

// collectSources finds the sources of etcd and TiKV, in an order that does not depend on that of the files.
func (l *Account) collectSources() {
	for _, f := range slices.SortedStableFunc(slices.Values(l.All), func(a, b *fact.File) int { return cmp.Compare(a.Name, b.Name) }) {
		l.Sources = append(l.Sources, lists.Filter(f.Ordered, func(s *fact.Source) bool { return s.Certain })...)
	}
	dated := lists.Find(l.Sources, func(s *fact.Source) bool { return s.HasYear })
	for _, s := range l.Sources {
		l.Timeout, l.Beat, l.Clock.HasYear = max(l.Timeout, s.Timeout), max(l.Beat, s.Beat), dated != nil
		if !logtime.IsTime(s.First) {
			continue
		}
		if !s.HasYear && dated != nil { // Its year is that of the other logs.
			years := int(logtime.Duration(dated.First-s.First).Round(365*24*time.Hour) / (365 * 24 * time.Hour))
			s.Move(logtime.UTC(s.First).AddDate(years, 0, 0).UnixMicro() - s.First)
		}
		l.Clock.First, l.Clock.Last = min(cmp.Or(l.Clock.First, s.First), s.First), max(l.Clock.Last, s.Newest)
	}
}

// writers finds out who has written the lines that do not say it.
type writers struct {
	roster
	names map[uint64]string
	// known has members by what else tells who has written a source. It has 0 for what several have in common.
	known map[string]uint64
	// Members without an ID get the highest ones that no line has.
	taken  map[uint64]bool
	unused uint64
}

// learn notes the IDs and names in all sources. A member's own name counts more than the one with which the cluster was started.
//
//raftplay:untranslated
func (w *writers) learn(sources []*fact.Source) {
	own := map[uint64]string{}
	for _, s := range sources {
		s.Attribute()
		for id, url := range s.PeerURLs {
			w.names[id] = cmp.Or(s.URLNames[url], w.names[id])
		}
		if old, seen := w.known[s.Writer()]; s.Member != 0 {
			w.known[s.Writer()], w.taken[s.Member] = s.Member*uint64(lists.OneIf(!s.Mixed && (!seen || old == s.Member))), true
		}
		s.EachFact(func(e *fact.Fact) {
			if e.EachID(w.take); e.Kind == wording.Named && e.Member != 0 {
				own[e.Member] = e.Text
			}
		})
	}
	maps.Copy(w.names, own)
	for id, name := range w.names {
		w.known["name "+name] = max(w.known["name "+name], id)
	}
}

func (w *writers) take(id uint64) {
	if id>>32 == 1<<32-1 {
		w.taken[id] = true
	}
}

// of returns the member that has written a line of a source. id is the one in the line, or 0.
//
//raftplay:untranslated
func (w *writers) of(s *fact.Source, id uint64) *Member {
	if id != 0 || s.Member != 0 && !s.Mixed {
		return w.get(cmp.Or(id, s.Member))
	}
	key := s.Writer()
	if s.Mixed {
		key = "mixed"
	} else if s.Name != "" && (w.known[key] == 0 || w.names[w.known[key]] != "") {
		key = "name " + s.Name
	}
	if w.known[key] == 0 {
		for w.unused--; w.taken[w.unused]; w.unused-- {
		}
		w.known[key], w.get(w.unused).Anonymous = w.unused, true
	}
	if !s.Mixed && s.Name != "" {
		w.names[w.known[key]] = s.Name
	}
	return w.get(w.known[key])
}

// distribute gives the facts and tallies of a source to their members.
func (w *writers) distribute(s *fact.Source) {
	if !s.Mixed {
		w.of(s, 0).covers(s)
	}
	for _, e := range s.Own.Facts {
		if e.Kind != wording.Named {
			m := w.of(s, e.Member)
			e.Member, m.Facts = m.ID, append(m.Facts, e)
		}
	}
	for _, t := range s.SortedTallies() {
		m := w.of(s, t.Member)
		t.Member, m.Tallies = m.ID, append(m.Tallies, t)
	}
}

// etcdClusters returns the clusters of all programs but TiKV.
func (l *Account) etcdClusters() (clusters []*Cluster) {
	l.Names = map[uint64]string{}
	sources := lists.Filter(l.Sources, func(s *fact.Source) bool { return !s.IsTiKV })
	for _, group := range lists.GroupBy(sources, func(s *fact.Source) string { return s.Group }) {
		w := writers{names: map[uint64]string{}, known: map[string]uint64{}, taken: map[uint64]bool{}}
		w.learn(group)
		for _, s := range group {
			w.distribute(s)
		}
		maps.Copy(l.Names, w.names)
		withLog := lists.Count(w.order, (*Member).HasLog)
		for _, c := range w.clusters() {
			c.group, clusters = group[0].Group, append(clusters, c)
			c.nameMembers(w.names, withLog)
			c.Timeout = cmp.Or(l.Timeout, defaultTimeouts[c.Program], time.Second).Microseconds()
		}
	}
	return clusters
}

// clusters returns the sets of members that mention each other.
func (r *roster) clusters() []*Cluster {
	links := map[uint64]uint64{} // a member and another one of its cluster, up to one that stands for the cluster
	root := func(id uint64) uint64 {
		for links[id] != 0 {
			links[id], id = cmp.Or(links[links[id]], links[id]), links[id]
		}
		return id
	}
	join := func(a, b uint64) {
		if a != b && links[b] != a && root(a) != root(r.get(b).ID) {
			links[root(b)] = root(a)
		}
	}
	for _, m := range r.order {
		if !m.Anonymous {
			m.eachMentioned(func(other uint64) { join(m.ID, other) })
		}
	}
	group := func() [][]*Member { return lists.GroupBy(r.order, func(m *Member) uint64 { return root(m.ID) }) }
	parts := fragments(group())
	for _, part := range parts {
		join(parts[0].ID, part.ID)
	}
	return lists.Map(group(), func(members []*Member) *Cluster {
		c := &Cluster{Program: trouble.OtherProgram}
		if c.add(members...); members[0].Anonymous && members[0].HasRaftsLines() { // It may be any of the others, so it shares no members with them.
			members[0].eachMentioned(func(id uint64) { c.add(&Member{ID: id}) })
		}
		return c
	})
}

// HasServersLines reports whether a member's log has more than the lines of raft.
func (m *Member) HasServersLines() bool {
	return slices.ContainsFunc(cmp.Or(m.Store, m).Sources, func(s *fact.Source) bool { return s.IsServer })
}

// HasRaftsLines reports whether raft has written any of a member's lines.
func (m *Member) HasRaftsLines() bool {
	return slices.ContainsFunc(m.Facts, func(e *fact.Fact) bool { return e.Kind.IsRafts() })
}

// identify sets the program of a cluster, and reports whether it is written in Rust. The lines of etcd's libraries are taken for
// etcd's, unless other lines show a program that embeds them.
func (c *Cluster) identify() (isRust bool) {
	var isEmbedders, isEtcds bool
	note := func(s *fact.Source) {
		c.Program, isRust = fact.MoreExact(c.Program, s.Program), isRust || s.IsRust
		isEmbedders, isEtcds = isEmbedders || s.IsEmbedders, isEtcds || s.IsEtcds
	}
	for _, m := range c.ByName {
		for _, s := range m.Sources {
			note(s)
		}
		if len(m.Facts) > 0 {
			note(m.Facts[0].Source)
		} else if len(m.Tallies) > 0 {
			note(m.Tallies[0].Earliest.Source)
		}
	}
	if isEmbedders && !isEtcds {
		c.Program = trouble.OtherProgram
	}
	return isRust && c.Program == trouble.OtherProgram
}

// nameMembers decides what to call each member. withLog is how many members have a log, in all clusters.
func (c *Cluster) nameMembers(names map[uint64]string, withLog int) {
	isRust, used := c.identify(), map[string]int{}
	for _, m := range c.ByName {
		used[names[m.ID]]++
	}
	for _, m := range c.ByName {
		name, id := names[m.ID], strconv.FormatUint(m.ID, 16)
		switch m.Name, m.Called = id, id; {
		case name != "" && used[name] > 1: // It has been replaced.
			m.Called = name + " (" + id + ")"
		case name != "":
			m.Name, m.Called = name, name
		case m.Anonymous:
			m.Name = m.describe(m.described(memberWords, withLog))
		case isRust:
			m.Name = strconv.FormatUint(m.ID, 10)
			m.describe(phrase.Say("peer {id}", m.Name))
		case c.group != "":
			m.describe(phrase.Say("node {id}", id+" ("+c.group+")"))
		case len(id) < wording.EtcdIDDigits:
			m.describe(phrase.Say("node {id}", id))
		}
	}
}

// DistinctClusters returns how many clusters there are at least, besides regions. Members that do not mention each other may still be
// of one cluster, but a term has only one leader, and a member that has read its whole log knows all the others.
func (l *Account) DistinctClusters() int {
	groups, leaders, listed, most := map[string]bool{}, map[uint64]int{}, 0, 0
	for _, c := range l.Clusters {
		if c.Program == trouble.TiKV || len(c.Members) < 2 || slices.ContainsFunc(c.ByName, func(m *Member) bool { return m.Anonymous }) {
			continue
		}
		groups[c.group], listed = true, listed+lists.OneIf(First(c.Facts, wording.Started) != nil && c.LogsConnections)
		for _, e := range c.History().Leaders {
			leaders[e.Term] += lists.OneIf(!e.AtMost && e.Term != 0)
			most = max(most, leaders[e.Term])
		}
	}
	return max(most, listed, len(groups))
}

// fragments returns the members that are probably one cluster, although they are in groups that do not mention each other: no line lists
// their members, and their leaders follow each other in time.
func fragments(groups [][]*Member) []*Member {
	const votersMax = 7
	listsAll := func(m *Member) bool {
		return m.Anonymous || First(m.Facts, wording.Configured, wording.Alone, wording.Requested) != nil
	}
	groups = lists.Filter(groups, func(group []*Member) bool { return !slices.ContainsFunc(group, listsAll) })
	members := slices.Concat(groups...)
	if len(groups) < 2 || len(members) > votersMax {
		return nil
	}
	wins := lists.Filter(mergeFacts(members), func(e *fact.Fact) bool { return e.Is(wording.BecameLeader, wording.Found) })
	for i := 1; i < len(wins); i++ {
		if a, b := statedBy(wins[i-1]), statedBy(wins[i]); b.Term <= a.Term && a.Leader != b.Leader {
			return nil
		}
	}
	return members
}

func (m *Member) describe(p phrase.Phrase) string {
	m.Called, m.description = p.String(), &p
	return m.Called
}

// Phrase is what a sentence calls a member.
func (m *Member) Phrase() phrase.Phrase {
	switch {
	case m.description != nil:
		return *m.description
	case m.Cluster.Program == trouble.TiKV:
		return phrase.Say("peer {id}", m.Name)
	}
	return phrase.Verbatim(m.Called)
}

// writerWords stand for somebody whose lines do not have a name.
type writerWords struct{ some, only, inFile phrase.Template }

var (
	memberWords = writerWords{"a member", "the member", "the member in {file}"}
	storeWords  = writerWords{"a store", "the store", "the store in {file}"}
)

// described says who has written lines that do not say it. If there is nobody else, that needs no name.
func (m *Member) described(words writerWords, writers int) phrase.Phrase {
	switch {
	case len(m.Sources) == 0:
		return phrase.Say(words.some)
	case writers == 1:
		return phrase.Say(words.only)
	case strings.Contains(m.Sources[0].Host, ".log"):
		return phrase.Say(words.inFile, prose.PlainName([]byte(m.Sources[0].Host)))
	case m.Sources[0].Host != "":
		return phrase.Verbatim(prose.PlainName([]byte(m.Sources[0].Host)))
	}
	return phrase.Say(words.inFile, prose.PlainName([]byte(m.Sources[0].File.Name)))
}

// eachMentioned visits the members that the lines of one mention, among them itself.
func (m *Member) eachMentioned(visit func(id uint64)) {
	for _, e := range m.Facts {
		e.EachID(visit)
	}
}

// findStores finds the stores of TiKV, and returns the peers of each region.
//
//raftplay:untranslated
func (l *Account) findStores() map[uint64]*roster {
	regions, stores := map[uint64]*roster{}, map[string]*Member{}
	for _, s := range lists.Filter(l.Sources, func(s *fact.Source) bool { return s.IsTiKV }) {
		store, peers, regionOf := stores["name "+s.Name], []*Member(nil), map[uint64]uint64{}
		// Lines whose region is cut off come last. They have that of their peer's other lines.
		for _, key := range slices.SortedFunc(maps.Keys(s.Peers), func(a, b [2]uint64) int { return slices.Compare(b[:], a[:]) }) {
			region := cmp.Or(key[0], regionOf[key[1]])
			regions[region], regionOf[key[1]] = cmp.Or(regions[region], &roster{}), region
			m := regions[region].get(key[1])
			m.Facts, peers = append(m.Facts, s.Peers[key].InOrder()...), append(peers, m)
			store = cmp.Or(store, m.Store) // A peer never moves.
		}
		if same := stores[s.Writer()]; same != nil && s.Before == nil && (s.Name == "" || same.Name == "") {
			store = cmp.Or(store, same)
		}
		if store == nil {
			store = &Member{ID: ^uint64(len(l.Stores)), Anonymous: true}
			l.Stores = append(l.Stores, store)
		}
		if stores[s.Writer()] = store; s.Name != "" {
			store.Name, stores["name "+s.Name] = store.describe(StoreCalled(s.Name)), store
		}
		store.covers(s)
		store.Facts, store.Tallies = append(store.Facts, s.Own.InOrder()...), append(store.Tallies, s.SortedTallies()...)
		for _, m := range peers {
			m.Store = store
		}
	}
	return regions
}

// tikvClusters returns a cluster for each region.
func (l *Account) tikvClusters() (clusters []*Cluster) {
	regions, timeout := l.findStores(), defaultTimeouts[trouble.TiKV].Microseconds()
	for _, store := range l.Stores {
		if store.Name == "" {
			store.Name = store.describe(store.described(storeWords, len(l.Stores)))
		}
		store.sortFacts()
		(&Cluster{Program: trouble.TiKV, Timeout: timeout}).add(store)
		for _, t := range store.Tallies {
			if t.Member = store.ID; t.Trouble == trouble.UnreachableStore && t.Subject != "" {
				store.LostStores = append(store.LostStores, t)
			}
		}
	}
	for _, region := range slices.Sorted(maps.Keys(regions)) {
		r := regions[region]
		for _, m := range slices.Clone(r.order) {
			m.First, m.Last = m.Store.First, m.Store.Last
			m.eachMentioned(func(id uint64) { r.get(id) })
		}
		c := &Cluster{Program: trouble.TiKV, Region: region, Timeout: timeout, PreVote: true}
		for _, m := range r.order {
			m.Name = strconv.FormatUint(m.ID, 10)
			m.Called = "peer " + m.Name
			c.add(m)
		}
		clusters = append(clusters, c)
	}
	return clusters
}

// StoreCalled is what a sentence calls a store.
func StoreCalled(id string) phrase.Phrase { return phrase.Say("store {id}", id) }

// RegionCalled is what a sentence calls a region.
func RegionCalled(id uint64) phrase.Phrase { return phrase.Say("region {id}", id) }
