package history

import (
	"cmp"
	"slices"
	"sort"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// A region serves while it has a leader that runs, and that exchanges messages with a majority that
// runs. This file asks that twice for each instant: once with every doubt in favour of the region,
// which gives the times that it certainly did not serve, and once with every doubt against it.

// downtimeMicrosMin is how long a region must lack a leader for that to be told. A transfer takes less.
const downtimeMicrosMin = second / 5

// downtime is a time in which a region, or with the region 0 every region, may not have served.
type downtime struct {
	regionID uint64
	// span ends with forever if it lasts. certain has the parts of it that the journals prove.
	span
	certain []span
	// startError is how much earlier it may have begun, because a member's journal is overdue.
	startError int64
	// members is the region at the beginning, and leader the store that had led it, or 0.
	members *metapb.Region
	leader  uint64
	anchor  *item
	of      *incident
}

func (d *downtime) lengthAt(now int64) length {
	l := length{most: d.startError + d.span.lengthAt(now)}
	for _, part := range d.certain {
		l.least += part.lengthAt(now)
	}
	return l
}

// isCertainNow reports whether the journals prove that it lasts.
func (d *downtime) isCertainNow() bool {
	return len(d.certain) > 0 && d.certain[len(d.certain)-1].to == forever
}

// downtimeList collects the downtimes of one region, or of the whole cluster.
type downtimeList struct {
	all  []*downtime
	open *downtime
}

// note takes the state from a time on. It returns the downtime that begins then, or nil.
func (l *downtimeList) note(at int64, isPossible, isCertain bool) (begun *downtime) {
	if l.open == nil && !isPossible {
		return nil
	}
	if l.open == nil {
		begun = &downtime{span: span{at, forever}}
		l.open = begun
		l.all = append(l.all, begun)
	}
	d := l.open
	if wasCertain := d.isCertainNow(); isCertain && !wasCertain {
		d.certain = append(d.certain, span{at, forever})
	} else if wasCertain && !isCertain {
		d.certain[len(d.certain)-1].to = at
	}
	if !isPossible {
		d.to, l.open = at, nil
	}
	return begun
}

// lasting returns those that are long enough to be told.
func (l *downtimeList) lasting(now int64) []*downtime {
	return slices.DeleteFunc(l.all, func(d *downtime) bool { return d.span.lengthAt(now) < downtimeMicrosMin })
}

// regionState is what the journals say about a region at one time.
type regionState struct {
	stores  map[uint64]storeCondition
	members *metapb.Region
	voters  [][]uint64
	// elected is the first record that names the leader of the newest term, or nil.
	elected        *item
	hasSteppedDown bool
	// leftAt has when a store last recorded that it did not follow that leader, and followedAt when
	// it last recorded something that only a follower or leader does.
	leftAt, followedAt map[uint64]int64
}

// findDowntimes finds those of each region. What a reader has observed itself is too sparse for that.
func (s *History) findDowntimes() {
	if !s.hasJournals() {
		return
	}
	all := s.findConditions()
	for _, id := range s.regionIDs {
		found, refusals := s.findDowntimesOf(id, all)
		s.IsProvisional = s.IsProvisional || found.open != nil || refusals.open != nil
		if s.isWanted(id) {
			s.tellRefusals(refusals.lasting(s.now))
		}
		s.downtimes[id] = found.lasting(s.now)
	}
}

func (s *History) findDowntimesOf(regionID uint64, changes []conditions) (found, refusals downtimeList) {
	items, at := s.ofRegions[regionID], s.layout.bornAt[regionID]
	r := regionState{leftAt: map[uint64]int64{}, followedAt: map[uint64]int64{}}
	r.setMembers(s.regionAt(regionID, at))
	if at <= 0 || r.members == nil {
		return found, refusals
	}
	first := items[0]
	unprovenSince := int64(forever)
	// strict has the same downtimes as found, but allows for stores that have restarted since they last refused a connection.
	var strict downtimeList
	changes = changes[sort.Search(len(changes), func(i int) bool { return changes[i].from > at })-1:]
	for at != forever {
		for ; len(changes) > 0 && changes[0].from <= at; changes = changes[1:] {
			r.stores = changes[0].stores
		}
		// Ballots are most of the records, and change nothing here.
		for ; len(items) > 0 && (items[0].at <= at || items[0].GetBallot() != nil); items = items[1:] {
			r.read(items[0])
		}
		isPossible := !r.surelyServes(found.open != nil)
		strict.note(at, isPossible, isPossible && !r.mayServeAfterRestarts())
		if d := found.note(at, isPossible, isPossible && !r.mayServe()); d != nil {
			d.regionID, d.members, d.leader = regionID, r.members, r.leader()
			d.anchor = cmp.Or(r.elected, first)
			d.startError = at - min(at, unprovenSince)
		}
		if !isPossible && r.needsOverdueStore() {
			unprovenSince = min(unprovenSince, at)
		} else {
			unprovenSince = forever
		}
		full := r.fullVoter()
		if d := refusals.note(at, full != nil, full != nil); d != nil {
			d.regionID, d.members, d.anchor = regionID, r.members, full
		}
		at = forever
		if len(changes) > 0 {
			at = changes[0].from
		}
		if len(items) > 0 {
			at = min(at, items[0].at)
		}
		if endedAt := s.layout.endedAt[regionID]; endedAt != 0 && at >= endedAt {
			for _, list := range []*downtimeList{&found, &strict, &refusals} {
				list.note(endedAt, false, false)
			}
			break
		}
	}
	// A downtime that lasts is corrected when the reader next connects. But `ctl events --follow` never takes back an end that it has
	// printed, so one that has ended gets the strict proof.
	for i, d := range found.all {
		if d.to != forever && !slices.Equal(d.certain, strict.all[i].certain) {
			d.certain = strict.all[i].certain
			s.IsProvisional = s.IsProvisional || s.now-d.to <= refusalMicrosMax
		}
	}
	return found, refusals
}

func (r *regionState) setMembers(members *metapb.Region) {
	r.members, r.voters = members, region.Voters(members)
}

func (r *regionState) leader() uint64 {
	if r.elected == nil {
		return 0
	}
	return r.elected.GetRole().GetLeaderStore()
}

func (r *regionState) read(it *item) {
	if it.hasNewerRegion(r.members) {
		r.setMembers(it.GetRegion())
	}
	switch it.GetKind() {
	case journalpb.RecordKind_RECORD_KIND_ROLE:
		r.readRole(it)
	case journalpb.RecordKind_RECORD_KIND_MEMBERS, journalpb.RecordKind_RECORD_KIND_SNAPSHOT_RESTORED:
		// A new member cannot name its leader's store before this, and records no role after it.
		r.followedAt[it.store] = it.at
	case journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED:
		r.hasSteppedDown = r.hasSteppedDown || it.store == r.leader()
	default:
	}
}

func (r *regionState) readRole(it *item) {
	role := it.GetRole()
	if role.GetLeaderStore() == 0 {
		r.leftAt[it.store] = it.at
	} else {
		r.followedAt[it.store] = it.at
	}
	if role.GetLeaderStore() != 0 && (r.elected == nil || it.GetTerm() > r.elected.GetTerm()) {
		r.elected, r.hasSteppedDown = it, false
	}
	stepsDown := role.GetRoleBefore() == sessionpb.Role_ROLE_LEADER && role.GetRole() != sessionpb.Role_ROLE_LEADER
	if stepsDown && it.store == r.leader() && role.GetTermBefore() == r.elected.GetTerm() {
		r.hasSteppedDown = true
	}
}

// mayServe reports whether anything but a downtime fits the journals, if the stores that have last
// refused the reader are still down.
func (r *regionState) mayServe() bool {
	runs := func(id uint64) bool { return r.stores[id].down == 0 }
	return r.knownLeaderServes(runs, r.mayHear) || r.mayHaveUnknownLeader(runs)
}

// mayServeAfterRestarts is mayServe without that condition. For example, S2 is killed and restarts while
// the leader is suspended. The leader wakes, and connects again so quickly that it records no lost link.
// They serve, and nothing shows that until the reader next tries S2.
func (r *regionState) mayServeAfterRestarts() bool {
	runs := func(id uint64) bool { return r.stores[id].down == 0 || r.stores[id].mayBeBack }
	takesPart := func(id uint64) bool {
		store := r.stores[id]
		mayFollowAgain := store.mayBeBack && id != r.leader() && !slices.Contains(store.unreachedBy, r.leader())
		return store.down == 0 || mayFollowAgain
	}
	return r.knownLeaderServes(takesPart, r.mayHear) || r.mayHaveUnknownLeader(runs)
}

func (r *regionState) mayHear(storeID, other uint64) bool {
	return !slices.Contains(r.stores[storeID].unheard, other)
}

// surelyServes reports whether the journals give no reason to doubt that. Only a known leader ends a
// doubt that has arisen.
func (r *regionState) surelyServes(isInDoubt bool) bool {
	runs := r.surelyRuns
	takesPart := func(id uint64) bool {
		// During a downtime, a store can stop without a witness. So it helps to end the downtime only
		// if its journal goes on, or if the election is newer than the end of its journal.
		lacksSignOfLife := isInDoubt && r.stores[id].unseenSince > r.elected.at
		return runs(id) && !lacksSignOfLife
	}
	if r.knownLeaderServes(takesPart, r.surelyHears) && r.stores[r.leader()].mayHaveStartedAt <= r.elected.at {
		return true
	}
	if isInDoubt {
		return false
	}
	mayMissLeader := func(id uint64) bool { return runs(id) && (r.isLeaderless(id) || r.stores[id].isUnread) }
	return r.mayHaveUnknownLeader(runs) && !slices.ContainsFunc(r.voters[0], mayMissLeader)
}

// needsOverdueStore reports whether the region serves only if a store with an overdue journal runs.
func (r *regionState) needsOverdueStore() bool {
	isOverdue := func(p *metapb.Peer) bool { return r.stores[p.GetStoreId()].isOverdue }
	if !slices.ContainsFunc(r.members.GetPeers(), isOverdue) {
		return false
	}
	runs := func(id uint64) bool { return r.surelyRuns(id) && !r.stores[id].isOverdue }
	return !r.knownLeaderServes(runs, r.surelyHears)
}

func (r *regionState) surelyRuns(storeID uint64) bool {
	return r.stores[storeID].down == 0 && r.stores[storeID].mayBeDown == 0
}

func (r *regionState) surelyHears(storeID, other uint64) bool {
	store := r.stores[storeID]
	return !slices.Contains(store.unheard, other) && !slices.Contains(store.mayBeUnheard, other)
}

func (r *regionState) knownLeaderServes(runs func(storeID uint64) bool, hears func(storeID, other uint64) bool) bool {
	leaderID := r.leader()
	leader := r.stores[leaderID]
	if leaderID == 0 || r.hasSteppedDown || leader.startedAt > r.elected.at || !runs(leaderID) {
		return false
	}
	return r.hasQuorum(func(id uint64) bool {
		isCut := !hears(leaderID, id) || !hears(id, leaderID)
		// Without the leader's journal, only its followers show that it still leads.
		hasLeft := leader.victoriesFrom == 0 && r.isLeaderless(id)
		return id == leaderID || runs(id) && !isCut && !hasLeft
	})
}

// isLeaderless reports whether a store's journal says that it knows no leader.
func (r *regionState) isLeaderless(storeID uint64) bool {
	store, followedAt := r.stores[storeID], r.followedAt[storeID]
	hasRestarted := followedAt != 0 && store.startedAt > followedAt
	return r.knowsSince(storeID, store.leadersFrom) && (r.leftAt[storeID] > followedAt || hasRestarted)
}

// mayHaveUnknownLeader reports whether a majority may follow a leader whom no journal names.
func (r *regionState) mayHaveUnknownLeader(runs func(storeID uint64) bool) bool {
	mayLead := func(p *metapb.Peer) bool {
		id := p.GetStoreId()
		return runs(id) && !r.knowsSince(id, r.stores[id].victoriesFrom)
	}
	mayFollow := func(id uint64) bool { return runs(id) && !r.knowsSince(id, r.stores[id].leadersFrom) }
	return slices.ContainsFunc(r.members.GetPeers(), mayLead) && r.hasQuorum(mayFollow)
}

// knowsSince reports whether a store's role is known from the records since a time, which is 0 if
// there are none. That takes a start, or a change of its role.
func (r *regionState) knowsSince(storeID uint64, from int64) bool {
	return from != 0 && max(r.stores[storeID].startedAt, r.leftAt[storeID], r.followedAt[storeID]) >= from
}

// hasQuorum is region.HasQuorum, without its allocations.
func (r *regionState) hasQuorum(counts func(storeID uint64) bool) bool {
	for _, voters := range r.voters {
		count := 0
		for _, id := range voters {
			if counts(id) {
				count++
			}
		}
		if count <= len(voters)/2 {
			return false
		}
	}
	return true
}

// findBlackouts returns the downtimes of the whole cluster. Each belongs to the incident that has
// stopped the last region.
func (s *History) findBlackouts(downtimes []*downtime) []*downtime {
	type change struct {
		at                int64
		possible, certain int
		of                *downtime
	}
	var changes []change
	for _, d := range downtimes {
		changes = append(changes, change{d.from, 1, 0, d}, change{d.to, -1, 0, d})
		for _, part := range d.certain {
			changes = append(changes, change{part.from, 0, 1, d}, change{part.to, 0, -1, d})
		}
	}
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.at, b.at) })
	var found downtimeList
	possible, certain := 0, 0
	for _, c := range changes {
		if c.at == forever {
			break
		}
		possible += c.possible
		certain += c.certain
		total := s.layout.regionsAt(c.at)
		isPossible := total > 0 && possible == total
		if d := found.note(c.at, isPossible, isPossible && certain == total); d != nil {
			d.of, d.anchor, d.members = c.of.of, c.of.anchor, c.of.members
			d.startError = c.of.startError
		}
	}
	return found.lasting(s.now)
}
