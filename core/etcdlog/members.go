package etcdlog

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// member is a member of a cluster, a peer of a region, or a store of TiKV. It has no events if its log is missing.
type member struct {
	id uint64
	// name is its name or its ID, and called is what a sentence calls it.
	name, called string
	// description is called as data, if that is more than a name. It is nil for a peer, of which there may be very many.
	description *phrase
	// anonymous means that no line has its ID, so that it is in no cluster with others.
	anonymous bool
	cluster   *cluster
	store     *member // of a peer
	sources   []*source
	events    []*event
	tallies   []*tally
	// lostStores are the tallies of a store about others that it could not reach.
	lostStores []*tally
	// first and last are the times of its first and last line.
	first, last int64
	shift       int64
	gaps        []*event
	// contradictions are where the gaps were found.
	contradictions []contradiction
}

// hasLog reports whether any line is known to be the member's.
func (m *member) hasLog() bool { return len(m.events) > 0 || len(m.sources) > 0 }

// mayBeIn reports whether a member is in a cluster, or no line says in which one it is.
func (m *member) mayBeIn(c *cluster) bool {
	return m.cluster == c || m.anonymous || len(c.members) == 1 && c.sorted()[0].anonymous
}

// covers notes that all lines of a source are the member's.
func (m *member) covers(s *source) {
	m.first, m.last, m.sources = min(cmp.Or(m.first, s.first), s.first), max(m.last, s.newest), append(m.sources, s)
	s.owner = m
}

// roster has members in the order in which they were first mentioned.
type roster struct {
	byID  map[uint64]*member
	order []*member
}

func (r *roster) get(id uint64) *member {
	if r.byID[id] == nil {
		r.byID = put(r.byID, id, &member{id: id})
		r.order = append(r.order, r.byID[id])
	}
	return r.byID[id]
}

// collectSources finds the sources of etcd and TiKV, in an order that does not depend on that of the files.
func (l *Logs) collectSources() {
	files := slices.Clone(l.files)
	slices.SortStableFunc(files, func(a, b *File) int { return cmp.Compare(a.name, b.name) })
	dated := int64(0)
	for _, f := range files {
		for _, s := range f.ordered {
			if s.certain {
				l.sources = append(l.sources, s)
				l.timeout, l.beat = max(l.timeout, s.timeout), max(l.beat, s.beat)
			}
			if s.certain && s.hasYear {
				dated, l.clock.hasYear = s.first, true
			}
		}
	}
	for _, s := range l.sources {
		if !isTime(s.first) {
			continue
		}
		if !s.hasYear && dated != 0 { // Its year is that of the other logs.
			years := int(duration(dated-s.first).Round(365*24*time.Hour) / (365 * 24 * time.Hour))
			s.move(utc(s.first).AddDate(years, 0, 0).UnixMicro() - s.first)
		}
		l.clock.first, l.clock.last = min(cmp.Or(l.clock.first, s.first), s.first), max(l.clock.last, s.newest)
	}
}

// move adds to all times of a source.
func (s *source) move(by int64) {
	s.first, s.newest, s.lastSilence = s.first+by, s.newest+by, silence{s.lastSilence.from + by, s.lastSilence.to + by}
	s.eachEvent(func(e *event) { e.move(by) })
	for _, t := range s.tallies {
		t.first, t.last = t.first+by, t.last+by
	}
}

func (e *event) move(by int64) { e.at, e.quiet = e.at+by, silence{e.quiet.from + by, e.quiet.to + by} }

func (s *source) sortedTallies() []*tally {
	return slices.SortedFunc(maps.Values(s.tallies), func(a, b *tally) int {
		return cmp.Or(cmp.Compare(a.first, b.first), cmp.Compare(a.earliest.line, b.earliest.line), cmp.Compare(a.subject, b.subject))
	})
}

// etcdMembers finds out which member wrote each line.
//
//raftplay:untranslated
func (l *Logs) etcdMembers() *roster {
	sources := slices.DeleteFunc(slices.Clone(l.sources), func(s *source) bool { return s.isTiKV })
	l.names = map[uint64]string{}
	known := map[string]uint64{} // members by what else tells who has written a source
	for _, s := range sources {
		s.attribute()
		for id, url := range s.peerURLs {
			if name := s.urlNames[url]; name != "" {
				l.names[id] = name
			}
		}
		if key := s.writer(); s.member != 0 {
			if old, seen := known[key]; s.mixed || seen && old != s.member {
				known[key] = 0
			} else {
				known[key] = s.member
			}
		}
	}
	for _, s := range sources {
		for _, e := range s.own.events {
			if e.kind == named && e.member != 0 {
				l.names[e.member] = e.text
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(l.names)) {
		known["name "+l.names[id]] = id
	}
	r, taken, unused := &roster{}, map[uint64]bool{}, uint64(0) // Members without an ID get the highest ones that no line has.
	for _, s := range sources {
		taken[s.member] = true
		s.eachEvent(func(e *event) {
			e.eachID(func(id uint64) {
				if id>>32 == 1<<32-1 {
					taken[id] = true
				}
			})
		})
	}
	for _, s := range sources {
		// writer has written what does not say so itself.
		writer := func() *member {
			key := s.writer()
			if s.mixed {
				key = "mixed"
			} else if s.member != 0 {
				return r.get(s.member)
			} else if s.name != "" && (known[key] == 0 || l.names[known[key]] != "") {
				key = "name " + s.name
			}
			if known[key] == 0 {
				for unused--; taken[unused]; unused-- {
				}
				known[key] = unused
				r.get(known[key]).anonymous = true
			}
			if m := r.get(known[key]); !s.mixed && s.name != "" {
				l.names[m.id] = s.name
			}
			return r.get(known[key])
		}
		of := func(id uint64) *member {
			if id == 0 {
				return writer()
			}
			return r.get(id)
		}
		if !s.mixed {
			writer().covers(s)
		}
		for _, e := range s.own.events {
			if e.kind != named {
				m := of(e.member)
				e.member, m.events = m.id, append(m.events, e)
			}
		}
		for _, t := range s.sortedTallies() {
			m := of(t.member)
			t.member, m.tallies = m.id, append(m.tallies, t)
		}
	}
	return r
}

// writer is the same for sources that the same process has probably written.
//
//raftplay:untranslated
func (s *source) writer() string {
	if s.origin != "" {
		return "origin " + s.origin
	}
	folder, name := path.Split(strings.ReplaceAll(s.file.name, `\`, "/"))
	name, _, _ = strings.Cut(name, ".log") // Rotated files have more after it.
	if name == "current" || name == "previous" || strings.HasSuffix(folder, "/etcd/") && digits([]byte(name), false) == len(name) {
		name = "" // The folder has the logs of one container.
	}
	return "file " + folder + name
}

// attribute finds the member for events that do not name it: the one that wrote the lines around them. If lines of several members are
// mixed, that cannot be known.
func (s *source) attribute() {
	events := s.own.inOrder()
	seen, current := map[uint64]bool{}, uint64(0)
	for _, e := range events {
		if e.member != 0 && e.member != current {
			if seen[e.member] {
				return
			}
			current, seen[e.member] = e.member, true
		}
	}
	previous, waiting := uint64(0), []*event(nil)
	for _, e := range events {
		if e.kind == started && len(seen) > 1 {
			previous = 0
		}
		if e.member = cmp.Or(e.member, previous); e.member == 0 {
			waiting = append(waiting, e)
			continue
		}
		for _, w := range waiting {
			w.member = e.member
		}
		previous, waiting = e.member, nil
	}
	for _, e := range waiting {
		if !s.mixed {
			e.member = s.member
		}
	}
}

// etcdClusters returns the sets of members that mention each other.
func (l *Logs) etcdClusters() []*cluster {
	r := l.etcdMembers()
	groups := map[uint64]uint64{} // a member and another one of its cluster, up to one that stands for the cluster
	root := func(id uint64) uint64 {
		for groups[id] != 0 {
			groups[id], id = cmp.Or(groups[groups[id]], groups[id]), groups[id]
		}
		return id
	}
	for _, m := range slices.Clone(r.order) {
		if !m.anonymous {
			m.eachMentioned(func(other uint64) {
				if other == m.id {
					return
				}
				if a, b := root(m.id), root(r.get(other).id); a != b {
					groups[b] = a
				}
			})
		}
	}
	if parts := fragments(r, root); len(parts) > 1 {
		for _, part := range parts[1:] {
			groups[part] = parts[0]
		}
	}
	byRoot, used, writers := map[uint64]*cluster{}, map[string]int{}, 0
	var clusters []*cluster
	timeout := l.electionTimeout().Microseconds()
	for _, m := range r.order {
		if byRoot[root(m.id)] == nil {
			clusters = append(clusters, &cluster{program: otherProgram, timeout: timeout})
			byRoot[root(m.id)] = clusters[len(clusters)-1]
		}
		byRoot[root(m.id)].add(m)
		used[fmt.Sprint(root(m.id), l.names[m.id])]++
		if m.hasLog() {
			writers++
		}
	}
	for _, m := range r.order {
		name, id := l.names[m.id], strconv.FormatUint(m.id, 16)
		switch {
		case name != "" && used[fmt.Sprint(root(m.id), name)] > 1: // It has been replaced.
			m.name, m.called = id, name+" ("+id+")"
		case name != "":
			m.name, m.called = name, name
		case m.anonymous:
			m.describe(m.described(memberWords, writers))
			m.name = m.called
		case len(id) < etcdIDDigits:
			m.name = id
			m.describe(say("node {id}", id))
		default:
			m.name, m.called = id, id
		}
		if m.anonymous || m.isEtcd() {
			m.cluster.program = etcd
		}
	}
	return clusters
}

// fragments returns the groups of members that are probably one cluster, although they do not mention each other: no line lists their
// members, and their leaders follow each other in time.
func fragments(r *roster, root func(uint64) uint64) []uint64 {
	const votersMax = 7
	complete := map[uint64]bool{}
	for _, m := range r.order {
		if m.anonymous || slices.ContainsFunc(m.events, func(e *event) bool { return e.kind == configured || e.kind == alone || e.kind == requested }) {
			complete[root(m.id)] = true
		}
	}
	var roots []uint64
	var elections []*event
	for _, m := range r.order {
		if complete[root(m.id)] {
			continue
		}
		if roots = append(roots, root(m.id)); len(roots) > votersMax {
			return nil
		}
		for _, e := range m.events {
			if e.kind == becameLeader || e.kind == found {
				elections = append(elections, e)
			}
		}
	}
	slices.SortStableFunc(elections, byTime)
	for i := 1; i < len(elections); i++ {
		a, b := elections[i-1], elections[i]
		if b.term < a.term && root(a.member) != root(b.member) || b.term == a.term && cmp.Or(a.peer, a.member) != cmp.Or(b.peer, b.member) {
			return nil
		}
	}
	slices.Sort(roots)
	return slices.Compact(roots)
}

// electionTimeout returns that of the logs, or else the default.
func (l *Logs) electionTimeout() time.Duration {
	if l.timeout == 0 && slices.ContainsFunc(l.sources, (*source).isPD) {
		return pdTimeout
	}
	return cmp.Or(l.timeout, defaultTimeout)
}

// etcdIDDigits is about how many digits the ID of a member of etcd has at least.
const etcdIDDigits = 8

// nameOf returns the name of a member of etcd, or its ID.
func (l *Logs) nameOf(id uint64) string { return cmp.Or(l.names[id], strconv.FormatUint(id, 16)) }

// isEtcd reports whether a member's lines are those of etcd, and not of another program on its raft.
func (m *member) isEtcd() bool {
	isEtcd := func(s *source) bool { return s.isServer || m.id>>(4*etcdIDDigits) != 0 && !s.hasForeignLogger() }
	return slices.ContainsFunc(m.sources, isEtcd) || len(m.events) > 0 && isEtcd(m.events[0].source)
}

func (m *member) describe(p phrase) { m.called, m.description = p.String(), &p }

// phrase is what a sentence calls a member.
func (m *member) phrase() phrase {
	switch {
	case m.description != nil:
		return *m.description
	case m.store != nil:
		return say("peer {id}", m.name)
	}
	return verbatim(m.called)
}

// writerWords stand for somebody whose lines do not have a name.
type writerWords struct{ some, only, inFile template }

var (
	memberWords = writerWords{"a member", "the member", "the member in {file}"}
	storeWords  = writerWords{"a store", "the store", "the store in {file}"}
)

// described says who has written lines that do not say it. If there is nobody else, that needs no name.
func (m *member) described(words writerWords, writers int) phrase {
	switch {
	case len(m.sources) == 0:
		return say(words.some)
	case writers == 1:
		return say(words.only)
	case strings.Contains(m.sources[0].host, ".log"):
		return say(words.inFile, plainName([]byte(m.sources[0].host)))
	case m.sources[0].host != "":
		return verbatim(plainName([]byte(m.sources[0].host)))
	}
	return say(words.inFile, plainName([]byte(m.sources[0].file.name)))
}

// eachMentioned visits the members that the lines of one mention, among them itself.
func (m *member) eachMentioned(visit func(id uint64)) {
	for _, e := range m.events {
		e.eachID(visit)
	}
}

func (e *event) eachID(visit func(id uint64)) {
	for _, id := range [...]uint64{e.member, e.peer, e.before * uint64(oneIf(e.kind == found))} {
		if id != 0 {
			visit(id)
		}
	}
	for i := 0; e.config != nil && i < len(e.config.voters); i++ {
		if id := e.config.voters[i]; id != 0 {
			visit(id)
		}
	}
}
