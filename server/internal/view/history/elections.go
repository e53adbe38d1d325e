package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
)

const (
	// aftermathMicros is how long after a fault or a transfer an election may still be its consequence.
	aftermathMicros = 10 * second
	// faultsSearchedMax is how many of the latest faults are considered as a cause.
	faultsSearchedMax = 64
	// campaignMicrosMax is how long the outcome of a campaign may be unknown.
	campaignMicrosMax = 3 * second
	// sameStepMicros is how far apart two records of one step may be.
	sameStepMicros = second / 10
)

// election is the beginning of a leader's term.
type election struct {
	regionID, store, term uint64
	// first is the first record that names the leader.
	first *item
	// isSighting says that no journal has the election itself, which may be much older. An observer's first sight of a region is not told.
	isSighting, isFirstSight bool
	voters, refusers         []uint64
	transfer                 *item
	trouble
	// endedAt is when the leader stepped down, if it is known to have.
	endedAt int64
	of      *incident
}

// trouble is how a region has been since it last got a leader.
type trouble struct {
	// previous is that leader, or nil.
	previous *election
	// troubledAt is when the first campaign began, or when the leader stepped down for lack of a majority. It is 0 if neither has happened.
	troubledAt   int64
	lostMajority bool
}

// campaign is all attempts of a store to be elected, until it next knows a leader.
type campaign struct {
	first, last *item
	trouble
	// requests counts those of each type to each store.
	requests map[[2]uint64]uint64
	refusers []uint64
	failures uint64
}

func (c *campaign) attempts() uint64 {
	var preVotes, votes uint64
	for to, n := range c.requests {
		if to[0] == uint64(sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE) {
			preVotes = max(preVotes, n)
		} else {
			votes = max(votes, n)
		}
	}
	return max(preVotes, votes)
}

// regionReader goes through the records of one region.
type regionReader struct {
	s     *History
	items []*item
	trouble
	byTerm map[uint64]*election
	// candidates has who has asked for votes in a term.
	candidates map[[2]uint64]bool
	campaigns  map[*start]*campaign
	transfer   *item
	// found has the things to tell, each with the function that finds its incident.
	found *[]finding
}

type finding struct {
	at   int64
	tell func()
}

// findElections tells those of all regions in the order of their times, so that those which happen together are one entry.
func (s *History) findElections() {
	var found []finding
	for _, id := range s.regionIDs {
		if !s.isWanted(id) {
			continue
		}
		r := &regionReader{
			s: s, items: s.ofRegions[id], found: &found,
			byTerm: map[uint64]*election{}, candidates: map[[2]uint64]bool{}, campaigns: map[*start]*campaign{},
		}
		for i := range r.items {
			r.read(i)
		}
		r.finish()
	}
	slices.SortStableFunc(found, func(a, b finding) int { return cmp.Compare(a.at, b.at) })
	for _, f := range found {
		f.tell()
	}
}

func (r *regionReader) find(at int64, tell func()) { *r.found = append(*r.found, finding{at, tell}) }

func (r *regionReader) read(i int) {
	it := r.items[i]
	ballot := it.GetBallot()
	switch c := r.campaigns[it.start]; {
	case it.is(journalpb.RecordKind_RECORD_KIND_ROLE):
		r.readRole(i)
	case it.is(journalpb.RecordKind_RECORD_KIND_TRANSFER):
		r.endTransfer()
		r.transfer = it
	case it.is(journalpb.RecordKind_RECORD_KIND_RECEIVED) && ballot.GetType() == sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW:
		r.readTimeoutNow(it)
	case it.is(journalpb.RecordKind_RECORD_KIND_SENT) && journal.IsVoteRequest(ballot.GetType()):
		c = r.campaign(it)
		c.last = it
		c.requests[[2]uint64{uint64(ballot.GetType()), it.GetOtherStore()}] += 1 + it.GetFolded()
	case it.is(journalpb.RecordKind_RECORD_KIND_RECEIVED) && ballot.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE:
		r.candidates[[2]uint64{it.GetTerm(), it.GetOtherStore()}] = true
	case it.is(journalpb.RecordKind_RECORD_KIND_RECEIVED) && ballot.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE:
		if c != nil && ballot.GetReject() && !slices.Contains(c.refusers, it.GetOtherStore()) {
			c.refusers = append(c.refusers, it.GetOtherStore())
		}
	}
}

// readTimeoutNow takes that message as the proof of a transfer that the leader's journal lacks.
func (r *regionReader) readTimeoutNow(it *item) {
	if t := r.transfer; it.cause != nil || t != nil && t.GetOtherStore() == it.store || r.previous != nil && it.GetTerm() < r.previous.term {
		return
	}
	r.endTransfer()
	record := &journalpb.Record{
		Incarnation: it.GetIncarnation(), Number: it.GetNumber(), Kind: journalpb.RecordKind_RECORD_KIND_TRANSFER,
		RegionId: it.GetRegionId(), OtherStore: it.store,
	}
	r.transfer = &item{Record: record, store: it.GetOtherStore(), at: it.at}
}

// campaign returns that of the store of an item, which begins it if need be.
func (r *regionReader) campaign(it *item) *campaign {
	if r.campaigns[it.start] == nil {
		r.troubledAt = cmp.Or(r.troubledAt, it.at)
		r.campaigns[it.start] = &campaign{first: it, last: it, trouble: r.trouble, requests: map[[2]uint64]uint64{}}
	}
	return r.campaigns[it.start]
}

func (r *regionReader) readRole(i int) {
	it := r.items[i]
	role := it.GetRole()
	if role.GetRoleBefore() == sessionpb.Role_ROLE_LEADER && role.GetRole() != sessionpb.Role_ROLE_LEADER {
		r.readStepDown(i)
	}
	isCandidate := role.GetRole() == sessionpb.Role_ROLE_PRE_CANDIDATE || role.GetRole() == sessionpb.Role_ROLE_CANDIDATE
	if isCandidate && !role.GetIsFound() {
		r.campaign(it).refusers = nil
	}
	if role.GetLeaderStore() == 0 {
		return
	}
	e, c := r.byTerm[it.GetTerm()], r.campaigns[it.start]
	if e == nil {
		e = r.addElection(it)
	}
	if it.isVictory() {
		e.isSighting, e.isFirstSight, e.voters = false, false, role.GetVoteStores()
		if c != nil {
			e.refusers = slices.Sorted(slices.Values(c.refusers))
		}
	}
	if c != nil {
		// The last attempt has not failed if it was won, or overtaken by that of another store.
		r.endCampaign(c, e != c.previous)
		if len(r.campaigns) == 0 {
			r.trouble = trouble{previous: r.previous}
		}
	}
}

func (r *regionReader) readStepDown(i int) {
	it := r.items[i]
	if e := r.byTerm[it.GetRole().GetTermBefore()]; e != nil {
		e.endedAt = it.at
	}
	near := r.items[firstFrom(r.items, it.at-sameStepMicros):firstFrom(r.items, it.at+sameStepMicros)]
	wasRemoved := slices.ContainsFunc(near, func(other *item) bool { return other.store == it.store && other.GetRegionBefore() != nil })
	if it.GetTerm() != it.GetRole().GetTermBefore() || wasRemoved {
		return
	}
	// A leader that was cut off may learn this only after its successor was elected.
	before := trouble{previous: r.byTerm[it.GetTerm()], troubledAt: it.at, lostMajority: true}
	if r.previous == nil || r.previous.term <= it.GetTerm() {
		r.troubledAt, r.lostMajority = cmp.Or(r.troubledAt, it.at), true
	}
	r.s.lostMajority[it] = true
	r.find(it.at, func() { r.s.addStepDown(it, before) })
}

func (r *regionReader) addElection(it *item) *election {
	e := &election{regionID: it.GetRegionId(), store: it.GetRole().GetLeaderStore(), term: it.GetTerm(), first: it, trouble: r.trouble}
	e.isSighting = !r.candidates[[2]uint64{e.term, e.store}]
	e.isFirstSight = it.GetRole().GetIsFound() && it.GetRole().GetTermBefore() == 0
	r.byTerm[e.term] = e
	r.s.elections[e.regionID] = append(r.s.elections[e.regionID], e)
	r.find(it.at, func() { r.s.addElection(e) })
	if r.previous != nil && r.previous.term > e.term {
		e.trouble = trouble{}
		return e
	}
	if t := r.transfer; t != nil && t.GetOtherStore() == e.store && it.at-t.at <= aftermathMicros {
		e.transfer, r.transfer = t, nil
	}
	r.endTransfer()
	r.trouble = trouble{previous: e}
	return e
}

// endTransfer tells of the last transfer, which has not made its target the leader.
func (r *regionReader) endTransfer() {
	if it := r.transfer; it != nil {
		r.transfer = nil
		r.find(it.at, func() { r.s.addFailedTransfer(it) })
	}
}

func (r *regionReader) endCampaign(c *campaign, isLastExempt bool) {
	delete(r.campaigns, c.first.start)
	c.failures = c.attempts()
	if isLastExempt && c.failures > 0 {
		c.failures--
	}
	if c.failures > 0 {
		r.find(c.first.at, func() { r.s.addCampaign(c) })
	}
}

// finish adds the campaigns and the transfer that have no outcome, unless it may still come.
func (r *regionReader) finish() {
	campaigns := slices.SortedFunc(maps.Values(r.campaigns), func(a, b *campaign) int { return cmp.Compare(a.first.at, b.first.at) })
	for _, c := range campaigns {
		r.endCampaign(c, r.s.now-c.last.at < campaignMicrosMax || c.previous != r.previous)
	}
	if t := r.transfer; t != nil && r.s.now-t.at < campaignMicrosMax {
		r.s.IsProvisional = true
	} else {
		r.endTransfer()
	}
}

// causeOf returns the fault that is the likeliest reason for something in a region at a time, or nil. That is the cause of its downtime, or
// the first outage which the leader cannot have survived. Otherwise it is the leader's last fault before the trouble began or, if it had
// none and any member's will do, the last one of those.
func (s *History) causeOf(regionID uint64, at int64, since trouble, anyMember bool) (cause *incident) {
	if d := s.downtimeAt(regionID, at); d != nil && d.of != nil {
		return d.of
	}
	faults := s.faultsUntil(at)
	troubledAt := cmp.Or(since.troubledAt, at)
	isRecent := func(in *incident) bool { return in.faultTo >= troubledAt-aftermathMicros }
	if leader := since.previous; leader != nil {
		for _, in := range faults {
			// No leadership survives a restart, however long the next election takes.
			isRestart := len(in.outages) > 0 && in.outages[0].isRestart()
			isLater := in.faultFrom >= leader.first.at-noticeMicros && in.faultTo > leader.first.at && in != leader.of
			isPossible := isLater && slices.Contains(in.stores, leader.store) && (isRecent(in) || isRestart)
			if isPossible && in.endsLeadershipBy(at) && !since.lostMajority {
				return in
			}
			if isPossible && (cause == nil || in.faultFrom <= troubledAt) {
				cause = in
			}
		}
	}
	if cause != nil || !anyMember {
		return cause
	}
	of := s.regionAt(regionID, at)
	for _, in := range faults {
		affects := hasMemberOn(of, in.stores)
		if affects && isRecent(in) && (cause == nil || in.faultFrom <= troubledAt) {
			cause = in
		}
	}
	return cause
}

// faultsUntil returns the latest faults that may have begun by a time.
func (s *History) faultsUntil(at int64) []*incident {
	end, _ := slices.BinarySearchFunc(s.faults, at+1, func(in *incident, at int64) int { return cmp.Compare(in.faultFrom, at) })
	return s.faults[max(0, end-faultsSearchedMax):end]
}

// endsLeadershipBy reports whether a fault is an outage that had restarted its store by a time, or still lasted then.
func (in *incident) endsLeadershipBy(at int64) bool {
	if len(in.outages) == 0 || in.outages[0].latest > at {
		return false
	}
	return in.outages[0].isRestart() || in.faultTo >= at
}

// transferIncident returns the stop or the problem for which a store hands over, or else the incident of the transfers at that time.
func (s *History) transferIncident(it *item) *incident {
	if reason := it.GetText(); reason != "" && reason != journal.TransferAsked {
		for _, in := range slices.Backward(s.faults) {
			if in.faultFrom <= it.at && it.at <= in.faultTo && slices.Contains(in.stores, it.store) {
				return in
			}
		}
	}
	if in := s.moveAt(it.at); in != nil {
		return in
	}
	return s.chain(chainOfTransfers, it)
}

func (s *History) addElection(e *election) {
	at := e.first.at
	switch {
	case e.isFirstSight:
		return
	case e.transfer != nil:
		e.of, e.isSighting = s.transferIncident(e.transfer), false
		text := fmt.Sprintf("S%d began to hand the leadership of region %d to S%d", e.transfer.store, e.regionID, e.store)
		e.of.addEvent(Event{Micros: e.transfer.at, Kind: KindTransfer, Sentence: say(text), RegionID: e.regionID, StoreID: e.transfer.store, OtherStore: e.store})
	case e.previous == nil && s.splits[e.regionID] != nil:
		e.of = s.splits[e.regionID]
	case !e.isSighting || e.previous != nil:
		e.of = s.causeOf(e.regionID, at, e.trouble, e.previous == nil || e.lostMajority)
	}
	// The winner ran, so its crash, of which only the end is known, came later.
	if o := s.outageAt(e.store, at); o != nil && o.latest > at && o.of == e.of {
		e.of = nil
	}
	if e.of == nil && e.isSighting {
		e.of = s.chain(chainOfSightings, e.first)
	} else if e.of == nil {
		e.of = s.chain(chainOfElections, e.first)
	}
	s.claimDowntime(e.regionID, at, e.of)
	e.of.replayFrom = min(e.of.replayFrom, cmp.Or(e.troubledAt, at))
	e.of.elections = append(e.of.elections, e)
	e.of.addEvent(Event{Micros: at, Kind: KindLeader, Sentence: say(e.describe()), RegionID: e.regionID, StoreID: e.store, Term: e.term})
}

func (e *election) describe() string {
	switch {
	case e.isSighting:
		return fmt.Sprintf("S%d was seen to lead region %d in term %d", e.store, e.regionID, e.term)
	case len(e.voters) == 0:
		return fmt.Sprintf("S%d became the leader of region %d in term %d", e.store, e.regionID, e.term)
	case len(e.refusers) == 0:
		return fmt.Sprintf("S%d became the leader of region %d in term %d, elected by %s", e.store, e.regionID, e.term, listStores(e.voters))
	}
	return fmt.Sprintf("S%d became the leader of region %d in term %d, elected by %s and refused by %s",
		e.store, e.regionID, e.term, listStores(e.voters), listStores(e.refusers))
}

func (s *History) addFailedTransfer(it *item) {
	text := fmt.Sprintf("S%d began to hand the leadership of region %d to S%d, which is not known to have taken over", it.store, it.GetRegionId(), it.GetOtherStore())
	failed := Event{Micros: it.at, Kind: KindTransfer, Sentence: say(text), RegionID: it.GetRegionId(), StoreID: it.store, OtherStore: it.GetOtherStore()}
	s.transferIncident(it).addChange(failed)
}

func (s *History) addStepDown(it *item, since trouble) {
	in := s.causeOf(it.GetRegionId(), it.at, since, true)
	if in == nil {
		in = s.chain(chainOfStepDowns, it)
		in.isFault = true
	}
	s.claimDowntime(it.GetRegionId(), it.at, in)
	in.stepDowns = append(in.stepDowns, it)
	text := fmt.Sprintf("S%d heard from no majority of region %d, and stepped down", it.store, it.GetRegionId())
	in.addEvent(Event{Micros: it.at, Kind: KindStepDown, Sentence: say(text), RegionID: it.GetRegionId(), StoreID: it.store, Term: it.GetTerm()})
}

func (s *History) addCampaign(c *campaign) {
	it := c.first
	in := s.causeOf(it.GetRegionId(), it.at, c.trouble, true)
	if in == nil {
		in = s.chain(chainOfCampaigns, it)
	}
	s.claimDowntime(it.GetRegionId(), it.at, in)
	in.campaigns = append(in.campaigns, c)
	text := fmt.Sprintf("S%d campaigned %s without success in region %d", it.store, howOften(c.failures), it.GetRegionId())
	in.addEvent(Event{Micros: it.at, Kind: KindCampaign, Sentence: say(text), RegionID: it.GetRegionId(), StoreID: it.store})
	in.to = max(in.to, c.last.at)
}
