package recording

import (
	"cmp"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
	"raftplay/internal/recording"
)

// settledMicros is the time in which the members of a new cluster start and learn of each other.
const settledMicros = 5 * logtime.Second

// state is what logs show of a member. Vote and leader are IDs of stores.
type state struct {
	role               sessionpb.Role
	term, vote, leader uint64
}

// logPlayer reads the log of one member from its beginning to its end.
type logPlayer struct {
	*recorder
	member *account.Member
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
	lines []*fact.Fact
	// transfer and disconnects are the last such events, the latter by peer. Each is reported by several lines.
	transfer    *item
	disconnects map[uint64]*item
}

// replay turns a member's log into events. It returns the member's state at the beginning, or nil if it joined the cluster later.
func (r *recorder) replay(m *account.Member) *sessionpb.StoreState {
	settled := r.start + settledMicros
	region := r.configuration(account.Between(r.Facts, 0, settled-1)...)
	p := &logPlayer{recorder: r, member: m, store: r.stores[m.ID], up: true, region: region, known: region, disconnects: map[uint64]*item{}}
	p.now, p.missing = p.ledBy(0, 0), len(m.Facts) == 0 || m.First > settled
	if leaders := r.Histories[0].Leaders; len(leaders) > 0 && leaders[0].Won == nil { // since before the logs
		p.now = p.ledBy(leaders[0].Leader, leaders[0].Term)
	}
	if i := slices.IndexFunc(m.States, func(s account.State) bool { return s.Term != 0 }); i >= 0 && !p.missing && p.now.leader == 0 {
		if p.now.term = account.TermBefore(m.Facts[i]); m.Facts[i].Is(wording.Requested, wording.Answered) { // It begins in a campaign.
			p.now.role = [...]sessionpb.Role{sessionpb.Role_ROLE_CANDIDATE, sessionpb.Role_ROLE_PRE_CANDIDATE}[lists.OneIf(m.Facts[i].PreVote)]
		}
	}
	// A log may begin with the start of a process, up to the line in which that has read its data.
	first := lists.Find(m.Facts, func(line *fact.Fact) bool {
		return !line.Is(wording.Started, wording.Configured, wording.BecameFollower)
	})
	rest, joins := m.Facts, false
	switch {
	case !first.Is(wording.Restored):
	case first.At < settled:
		rest, p.now = rest[slices.Index(rest, first)+1:], p.ledBy(0, max(first.Term, 1))
	case first.Empty:
		rest, p.now, p.missing, joins = rest[slices.Index(rest, first)+1:], p.ledBy(0, first.Term), false, true
	default:
		p.up = p.gone(r.start, first.At) != nil
	}
	initial := p.wholeState()
	switch {
	case len(m.Facts) == 0:
		p.observe(r.Facts)
		return initial
	case joins:
		p.add(first.At, &sessionpb.StoreAdded{Store: initial})
		initial = nil
	case p.missing:
		p.bridge(r.start, m.First, "its log begins")
	}
	begin := func(e *fact.Fact) int64 { // A gap is dated by its end.
		return e.At - e.Took.Microseconds()*int64(lists.OneIf(e.Is(wording.Missing)))
	}
	rest = slices.SortedStableFunc(slices.Values(rest), func(a, b *fact.Fact) int { return cmp.Compare(begin(a), begin(b)) })
	for i, line := range rest {
		p.read(line, rest[i+1:])
	}
	if last := m.Facts[len(m.Facts)-1]; last.Kind == wording.Crashed {
		p.end(last.At, last.At)
	} else if p.stopping || p.staysGone() {
		p.end(last.At, r.Last())
	}
	return initial
}

// ledBy returns the state under a leader, which may be the member itself or 0.
func (p *logPlayer) ledBy(leader, term uint64) state {
	if p.stores[leader] == p.store {
		return state{role: sessionpb.Role_ROLE_LEADER, term: term, leader: p.store}
	}
	return state{role: sessionpb.Role_ROLE_FOLLOWER, term: term, leader: p.stores[leader]}
}

// showsGone reports whether a connection to the member has ended because its process has.
func (p *logPlayer) showsGone(line *fact.Fact) bool {
	return line.Kind == wording.Disconnected && line.Peer == p.member.ID && !line.Failure.IsSilence() && line.Failure != trouble.LocalStop
}

func (p *logPlayer) showsBack(line *fact.Fact) bool {
	return line.Is(wording.Connected) && line.Peer == p.member.ID
}

func (p *logPlayer) gone(from, to int64) *fact.Fact {
	return lists.Find(account.Between(p.Facts, from, to), p.showsGone)
}

// staysGone reports whether connections to the member have ended with its log, and have not come back.
func (p *logPlayer) staysGone() bool {
	gone := p.gone(p.member.Last-logtime.Second, p.Last())
	return gone != nil && lists.Find(fact.Since(p.Facts, gone.At), p.showsBack) == nil
}

// wholeState returns the state for an event that reports all of it.
func (p *logPlayer) wholeState() *sessionpb.StoreState {
	name := p.member.Name
	if p.reported = p.now; p.Program == trouble.TiKV {
		name = p.member.Called
	}
	return &sessionpb.StoreState{Id: p.store, Up: p.up, Name: name, LogMissing: p.missing, Peers: []*sessionpb.PeerState{{
		Region: p.region, PeerId: p.store, Role: p.now.role, Term: p.now.term, Vote: p.now.vote, Leader: p.now.leader,
	}}}
}

func (p *logPlayer) add(at int64, body proto.Message) *item {
	p.push(&item{at: at, event: recording.Event(p.store, "", body)})
	return lists.Last(p.queues[p.store])
}

func (p *logPlayer) push(items ...*item) {
	for _, i := range items {
		for _, line := range p.lines {
			p.shown[line] = i
		}
		p.queues[p.store], p.lines = append(p.queues[p.store], i), p.lines[:0]
	}
}

// report shows changes of the state.
func (p *logPlayer) report(at int64) {
	if p.now != p.reported {
		change := &sessionpb.RoleChanged{
			RegionId: p.regionID(), Role: p.now.role, RoleBefore: p.reported.role, Term: p.now.term, TermBefore: p.reported.term,
			Vote: p.now.vote, Leader: p.now.leader,
		}
		if p.now.role == sessionpb.Role_ROLE_LEADER || p.now.role == sessionpb.Role_ROLE_CANDIDATE {
			change.Votes = p.votes
		}
		if p.now.role != p.reported.role {
			p.votes = nil
		}
		p.reported = p.now
		p.add(at, change)
	}
	if p.now.leader != 0 && p.known != p.region && !proto.Equal(p.known, p.region) {
		p.add(at, &sessionpb.RegionChanged{
			Region: p.known, RegionBefore: p.region, Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE})
		p.region = p.known
	}
}

// read shows what a line reports. next are the lines after it.
func (p *logPlayer) read(line *fact.Fact, next []*fact.Fact) {
	if line.Kind == wording.Missing {
		p.missing, p.up, p.booting, p.stopping = true, true, false, false
		p.reportState(line.Began(), "lines of its log are missing")
		p.bridge(line.Began(), line.At, "its log continues")
		return
	}
	p.lines = append(p.lines, line)
	if line.Kind == wording.Started || line.Kind == wording.Restored && !p.booting {
		p.end(line.At, line.At)
		p.booting = true
	}
	p.resumed = false
	if listsVoters(line) {
		p.known = p.configuration(line)
	}
	if p.booting && line.Is(wording.Restored, wording.Campaigned, wording.Found) {
		p.booting, p.up, p.now = false, true, p.ledBy(0, line.Term)
		p.add(line.At, &sessionpb.StoreStarted{Store: p.wholeState()})
	} else if p.booting && line.Kind != wording.Crashed {
		return
	}
	if arrivals := p.arrivals[line]; len(arrivals) > 0 {
		p.report(line.At)
		p.push(arrivals...)
	}
	p.apply(line)
	p.quote(line)
	if len(p.departures[line]) > 0 || len(next) == 0 || !p.belongs(next[0], line) {
		p.report(line.At)
		p.push(p.departures[line]...)
	}
}

// belongs reports whether a line is about the same change of the member's state as the one before it.
func (p *logPlayer) belongs(next, line *fact.Fact) bool {
	completes := next.Is(wording.Found, wording.Lost) || next.Kind == wording.Granted && !next.PreVote
	return completes && next.At-line.At < togetherMicros && len(p.arrivals[next]) == 0
}

// apply changes the state as a line says.
func (p *logPlayer) apply(line *fact.Fact) {
	if line.IsNewRole() && line.Term != p.now.term {
		p.now.term, p.now.vote = line.Term, 0
	}
	switch {
	case line.Kind == wording.BecameCandidate:
		p.now.role, p.now.leader, p.now.vote = sessionpb.Role_ROLE_CANDIDATE, 0, p.store
	case line.Kind == wording.BecameLeader:
		p.now.role = sessionpb.Role_ROLE_LEADER
	case line.Kind == wording.BecamePre:
		p.now.role, p.now.leader = sessionpb.Role_ROLE_PRE_CANDIDATE, 0
	case line.Kind == wording.BecameFollower:
		p.now.role, p.now.leader = sessionpb.Role_ROLE_FOLLOWER, 0
	case line.Kind == wording.Lost:
		p.now.leader = 0
	case line.Kind == wording.Granted && !line.PreVote:
		p.now.vote = p.stores[line.Peer]
	case line.Kind == wording.Answered && !line.Rejected:
		p.votes = append(p.votes, p.stores[line.Peer])
	}
	if leader := p.leaderFoundIn(line); leader != 0 {
		p.now.term, p.now.leader = max(line.Term, p.now.term), p.stores[leader]
	}
}

// leaderFoundIn returns the leader that the writer of a line has from then on, or 0. Not all programs have a line that names it.
func (r *recorder) leaderFoundIn(line *fact.Fact) uint64 {
	if line.Is(wording.Found, wording.BecameLeader, wording.BecameFollower) {
		if s := r.Members[line.Member].StateAfter(line); s.HasLeader == account.Proven {
			return cmp.Or(s.Leader, r.History().Election(line.Term).Leader)
		}
	}
	return 0
}

// quote shows the lines that matter without changing the state.
func (p *logPlayer) quote(line *fact.Fact) {
	switch line.Kind {
	case wording.Transferring:
		if p.transfer == nil || line.At-p.transfer.at > logtime.Second {
			to := p.stores[line.Peer]
			p.transfer = p.add(line.At, &sessionpb.TransferStarted{RegionId: p.regionID(), ToStore: to, ToPeer: to})
		}
	case wording.Disconnected:
		if last := p.disconnects[line.Peer]; last != nil && line.At-last.at < logtime.Second {
			p.shown[line] = last
		} else if line.Failure != trouble.LocalStop {
			p.disconnects[line.Peer] = p.log(line)
		}
	case wording.Signaled, wording.Closed:
		if !p.stopping {
			p.log(line)
		}
		p.stopping = true
	case wording.Crashed, wording.LateBeat, wording.SlowSync, wording.SteppedDown, wording.StaleWrite, wording.Removed:
		p.log(line)
	}
}

// log shows a line as it is.
func (p *logPlayer) log(line *fact.Fact) *item {
	return p.add(line.At, &sessionpb.FoundInLog{Text: strings.TrimPrefix(p.Named(line.Text), p.member.Name+" ")})
}

// end shows that a running process has ended in a period. Others lose their connections to it at that moment.
func (p *logPlayer) end(from, to int64) {
	if !p.up {
		return
	}
	if last := lists.Last(p.queues[p.store]); last != nil {
		from = min(from, last.at)
	}
	at := to
	if gone := p.gone(from-logtime.Second/20, to+logtime.Second); gone != nil {
		at = min(gone.At, to)
	}
	p.report(at)
	reason := "its process ended without an orderly stop"
	if p.stopping {
		reason = "it was told to"
	} else if p.resumed {
		reason = "its log does not show why"
	}
	p.stop(at, reason)
}

func (p *logPlayer) stop(at int64, reason string) {
	p.up, p.stopping = false, false
	p.add(at, &sessionpb.StoreStopped{Reason: reason})
}

// reportState shows the whole state.
func (p *logPlayer) reportState(at int64, reason string) {
	p.add(at, &sessionpb.StoreStateReported{Store: p.wholeState(), Reason: reason})
}

// bridge shows a period about which the member's log has nothing. reason is why it ends.
func (p *logPlayer) bridge(from, to int64, reason string) {
	p.observe(account.Between(p.Facts, from, to-1))
	if to < p.Last() {
		p.missing, p.resumed = false, true
		p.reportState(to, reason)
	}
}

// observe shows what the others say about a member whose log is missing.
func (p *logPlayer) observe(lines []*fact.Fact) {
	for _, line := range lines {
		switch leader := p.leaderFoundIn(line); {
		case p.up && p.showsGone(line):
			p.stop(line.At, p.Members[line.Member].Called+" has lost its connection to it")
		case !p.up && p.showsBack(line):
			p.up = true
			p.reportState(line.At, p.Members[line.Member].Called+" is connected to it again")
		case leader != 0 && line.Term >= p.now.term:
			if p.now = p.ledBy(leader, line.Term); p.now.leader == p.store {
				p.report(line.At + 1)
			} else if p.up && p.now != p.reported {
				p.reportState(line.At+1, "there is no log of it")
			}
		}
	}
}
