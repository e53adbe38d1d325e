package etcdlog

import (
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// settledMicros is the time in which the members of a new cluster start and learn of each other.
const settledMicros = 5 * second

// state is what logs show of a member. Vote and leader are IDs of stores.
type state struct {
	role               sessionpb.Role
	term, vote, leader uint64
}

// follower reads the log of one member from its beginning to its end.
type follower struct {
	*recorder
	member *member
	store  uint64
	up     bool
	// booting: the process has started and has not read its data yet. stopping: it was told to stop.
	booting, stopping bool
	// missing: the log has nothing about this time, and the others' logs have to tell.
	missing bool
	// resumed: no line of a running process has come since then.
	resumed       bool
	now, reported state
	region, known *metapb.Region
	// votes are those of the current campaign.
	votes []uint64
	// lines have not led to an event yet.
	lines []*event
	lost  map[uint64]*item
}

// follow turns a member's log into events. It returns the member's state at the beginning, or nil if it joined the cluster later.
func (r *recorder) follow(m *member, start int64, leader *leadership) *sessionpb.StoreState {
	f := &follower{recorder: r, member: m, store: r.stores[m.id], up: true, lost: map[uint64]*item{}}
	f.now = state{role: sessionpb.Role_ROLE_FOLLOWER, term: leader.term, leader: r.stores[leader.leader]}
	if f.store == f.now.leader && f.store != 0 {
		f.now.role = sessionpb.Role_ROLE_LEADER
	}
	i, _ := slices.BinarySearchFunc(r.events, start+settledMicros, func(e *event, at int64) int { return int(min(max(e.at-at, -1), 1)) })
	f.region = r.configuration(r.events[:i], nil)
	f.known = f.region
	if len(m.events) == 0 {
		f.reported, f.missing = f.now, true
		initial := f.state()
		f.observe(f.events)
		return initial
	}
	var joined *event
	events := m.events
	if first := slices.IndexFunc(events, func(e *event) bool { return e.kind == restored }); first >= 0 && f.startsWith(first) {
		switch e := events[first]; {
		case e.at < start+settledMicros:
			events = events[first+1:]
			f.now = state{role: sessionpb.Role_ROLE_FOLLOWER, term: max(e.term, 1)}
		case e.empty:
			joined = e
			events = events[first+1:]
			f.now = state{role: sessionpb.Role_ROLE_FOLLOWER, term: e.term}
		default:
			f.up = f.gone(start, e.at) != nil
		}
	}
	f.reported, f.missing = f.now, joined == nil && m.first > start+settledMicros
	initial := f.state()
	if joined != nil {
		f.add(joined.at, &sessionpb.Event{Body: &sessionpb.Event_StoreAdded{StoreAdded: &sessionpb.StoreAdded{Store: initial}}})
		initial = nil
	} else if f.missing {
		f.bridge(start, m.first, "its log begins")
	}
	for i, e := range events {
		f.read(e, events[i+1:])
	}
	last, end := m.events[len(m.events)-1], r.last()
	if last.kind == crashed {
		end = last.at
	}
	if gone := f.gone(m.last-second, end); f.up && (f.stopping || last.kind == crashed || gone != nil && r.disconnected(m.id, gone)) {
		f.end(last.at, end)
	}
	return initial
}

// startsWith reports whether a log begins with the start of a process, which has read its data in the line with this index.
func (f *follower) startsWith(restored int) bool {
	return !slices.ContainsFunc(f.member.events[:restored], func(e *event) bool {
		return e.kind != started && e.kind != configured && e.kind != becameFollower
	})
}

// disconnected reports whether connections to a member that had ended have not come back.
func (r *recorder) disconnected(id uint64, gone *event) bool {
	return !slices.ContainsFunc(since(r.events, gone.at), func(e *event) bool { return e.kind == connected && e.peer == id })
}

// gone returns the first line in a period that reports that a connection to the member has ended because its process has, or nil.
func (f *follower) gone(from, to int64) *event {
	for _, e := range since(f.events, from) {
		if e.at > to {
			break
		}
		if e.kind == disconnected && e.peer == f.member.id && !e.failure.isSilence() && e.failure != localStop {
			return e
		}
	}
	return nil
}

// storeName is what the page calls a member.
func (m *member) storeName() string {
	if m.cluster.program == tikv {
		return m.called
	}
	return m.name
}

func (f *follower) state() *sessionpb.StoreState {
	return &sessionpb.StoreState{Id: f.store, Up: f.up, Name: f.member.storeName(), LogMissing: f.missing, Peers: []*sessionpb.PeerState{{
		Region: f.region, PeerId: f.store, Role: f.now.role, Term: f.now.term, Vote: f.now.vote, Leader: f.now.leader,
	}}}
}

func (f *follower) add(at int64, e *sessionpb.Event) *item {
	e.StoreId = f.store
	i := &item{at: at, event: e}
	f.push(i)
	return i
}

func (f *follower) push(i *item) {
	f.queues[f.store] = append(f.queues[f.store], i)
	for _, e := range f.lines {
		f.shown[e] = i
	}
	f.lines = f.lines[:0]
}

// report shows changes of the state.
func (f *follower) report(at int64) {
	if f.now != f.reported {
		change := &sessionpb.RoleChanged{
			RegionId: f.regionID(), Role: f.now.role, RoleBefore: f.reported.role, Term: f.now.term, TermBefore: f.reported.term,
			Vote: f.now.vote, Leader: f.now.leader,
		}
		if f.now.role == sessionpb.Role_ROLE_LEADER || f.now.role == sessionpb.Role_ROLE_CANDIDATE {
			change.Votes = f.votes
		}
		if f.now.role != f.reported.role {
			f.votes = nil
		}
		f.reported = f.now
		f.add(at, &sessionpb.Event{Body: &sessionpb.Event_RoleChanged{RoleChanged: change}})
	}
	if f.now.leader != 0 && !slices.EqualFunc(f.known.Peers, f.region.Peers, func(a, b *metapb.Peer) bool { return a.Id == b.Id && a.Role == b.Role }) {
		f.add(at, &sessionpb.Event{Body: &sessionpb.Event_RegionChanged{RegionChanged: &sessionpb.RegionChanged{
			Region: f.known, RegionBefore: f.region, Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE}}})
		f.region = f.known
	}
}

// read shows what a line reports. next are the lines after it.
func (f *follower) read(e *event, next []*event) {
	if e.kind == missing {
		from := e.at - e.took.Microseconds()
		f.missing, f.up, f.booting, f.stopping = true, true, false, false
		f.reportState(from, "lines of its log are missing")
		f.bridge(from, e.at, "its log continues")
		return
	}
	f.lines = append(f.lines, e)
	if e.kind == started || e.kind == restored && !f.booting {
		if f.up {
			f.end(e.at, e.at)
		}
		f.booting = true
	}
	f.resumed = false
	if e.kind == configured {
		f.known = f.configuration([]*event{e}, f.known)
	}
	if f.booting {
		if e.kind == restored || e.kind == campaigned || e.kind == found {
			f.booting, f.up = false, true
			f.now = state{role: sessionpb.Role_ROLE_FOLLOWER, term: e.term}
			f.reported = f.now
			f.add(e.at, &sessionpb.Event{Body: &sessionpb.Event_StoreStarted{StoreStarted: &sessionpb.StoreStarted{Store: f.state()}}})
		}
		if e.kind != crashed && e.kind != found {
			return
		}
	}
	if arrivals := f.arrivals[e]; len(arrivals) > 0 {
		f.report(e.at)
		for _, i := range arrivals {
			f.push(i)
		}
	}
	f.apply(e)
	if len(f.departures[e]) == 0 && len(next) > 0 && f.belongs(next[0], e) {
		return
	}
	f.report(e.at)
	for _, i := range f.departures[e] {
		f.push(i)
	}
}

// belongs reports whether a line is about the same change of the member's state as the one before it.
func (f *follower) belongs(next, e *event) bool {
	return next.at-e.at < togetherMicros && len(f.arrivals[next]) == 0 &&
		(next.kind == found || next.kind == lost || next.kind == granted && !next.preVote)
}

func (f *follower) apply(e *event) {
	switch e.kind {
	case becamePre, becameCandidate, becameFollower, becameLeader:
		role := sessionpb.Role_ROLE_FOLLOWER
		switch {
		case e.kind == becamePre:
			role = sessionpb.Role_ROLE_PRE_CANDIDATE
		case e.kind == becameLeader:
			role = sessionpb.Role_ROLE_LEADER
		case e.kind == becameCandidate:
			role = sessionpb.Role_ROLE_CANDIDATE
		}
		if e.term != f.now.term {
			f.now.vote = 0
		}
		f.now = state{role: role, term: e.term, vote: f.now.vote}
		if role == sessionpb.Role_ROLE_CANDIDATE {
			f.now.vote = f.store
		} else if role == sessionpb.Role_ROLE_LEADER {
			f.now.leader = f.store
		}
	case found:
		f.now.term, f.now.leader = max(e.term, f.now.term), f.stores[e.peer]
	case lost:
		f.now.leader = 0
	case granted:
		if !e.preVote {
			f.now.vote = f.stores[e.peer]
		}
	case answered:
		if !e.rejected {
			f.votes = append(f.votes, f.stores[e.peer])
		}
	case transferring:
		if f.lost[0] == nil || e.at-f.lost[0].at > second { // two lines report it
			f.lost[0] = f.add(e.at, &sessionpb.Event{Body: &sessionpb.Event_TransferStarted{
				TransferStarted: &sessionpb.TransferStarted{RegionId: f.regionID(), ToStore: f.stores[e.peer], ToPeer: f.stores[e.peer]}}})
		}
	case disconnected:
		if last := f.lost[e.peer]; last != nil && e.at-last.at < second {
			f.shown[e] = last
		} else if e.failure != localStop {
			f.lost[e.peer] = f.log(e)
		}
	case signaled, closed:
		if !f.stopping {
			f.log(e)
		}
		f.stopping = true
	case crashed, lateBeat, slowSync, steppedDown, staleWrite, removed:
		f.log(e)
	}
}

// log shows a line as it is.
func (f *follower) log(e *event) *item {
	text := strings.TrimPrefix(f.named(e.text), f.member.name+" ")
	return f.add(e.at, &sessionpb.Event{Body: &sessionpb.Event_FoundInLog{FoundInLog: &sessionpb.FoundInLog{Text: text}}})
}

// end shows that the process has ended in a period. Others lose their connections to it at that moment.
func (f *follower) end(from, to int64) {
	if n := len(f.queues[f.store]); n > 0 {
		from = min(from, f.queues[f.store][n-1].at)
	}
	at := to
	if gone := f.gone(from-second/20, to+second); gone != nil {
		at = min(gone.at, to)
	}
	f.report(at)
	reason := "its process ended without an orderly stop"
	if f.stopping {
		reason = "it was told to"
	} else if f.resumed {
		reason = "its log does not show why"
	}
	f.add(at, &sessionpb.Event{Body: &sessionpb.Event_StoreStopped{StoreStopped: &sessionpb.StoreStopped{Reason: reason}}})
	f.up, f.stopping = false, false
}

// reportState shows the whole state.
func (f *follower) reportState(at int64, reason string) {
	f.reported = f.now
	f.add(at, &sessionpb.Event{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{Store: f.state(), Reason: reason}}})
}

// bridge shows a period about which the member's log has nothing. reason is why it ends.
func (f *follower) bridge(from, to int64, reason string) {
	during := since(f.events, from)
	f.observe(during[:len(during)-len(since(during, to))])
	if to < f.last() {
		f.missing, f.resumed = false, true
		f.reportState(to, reason)
	}
}

// observe shows what the others say about a member whose log is missing.
func (f *follower) observe(events []*event) {
	for _, e := range events {
		leader := uint64(0)
		switch {
		case e.kind == found:
			leader = f.stores[e.peer]
		case e.kind == becameLeader:
			leader = f.stores[e.member]
		case e.peer != f.member.id:
		case f.up && e.kind == disconnected && !e.failure.isSilence() && e.failure != localStop:
			f.up = false
			f.add(e.at, &sessionpb.Event{Body: &sessionpb.Event_StoreStopped{StoreStopped: &sessionpb.StoreStopped{
				Reason: f.members[e.member].called + " has lost its connection to it"}}})
		case !f.up && e.kind == connected:
			f.up = true
			f.reportState(e.at, f.members[e.member].called+" is connected to it again")
		}
		if leader == 0 || e.term < f.now.term {
			continue
		}
		f.now = state{role: sessionpb.Role_ROLE_FOLLOWER, term: e.term, leader: leader}
		if leader == f.store {
			f.now.role = sessionpb.Role_ROLE_LEADER
			f.report(e.at + 1)
		} else if f.up && f.now != f.reported {
			f.reportState(e.at+1, "there is no log of it")
		}
	}
}
