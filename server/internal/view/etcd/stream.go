package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/view/gateway"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// statusInterval is how often a member is asked for its role and log, which costs it about 0.3 ms.
	statusInterval = 250 * time.Millisecond
	// reportInterval is how often the gateway expects a store's counters.
	reportInterval = time.Second
	// measureInterval is how often a member is asked for all of its metrics, which costs it about 5 ms.
	measureInterval = 5 * time.Second
	// aftermath is how long after a change of leader the metrics are wanted sooner.
	aftermath = time.Second
	// releaseInterval is how often pending events are looked at while logs are followed.
	releaseInterval = 20 * time.Millisecond
)

// unobservedMax is how long no member may have answered until what is known of the past is too old. Tests raise it.
var unobservedMax = 10 * time.Second

// stream observes one member. Its methods do the work: it has a goroutine only while the member is out of reach.
type stream struct {
	c      *Cluster
	m      *member
	ctx    context.Context
	cancel context.CancelFunc

	// stateRequest is the ID of the last request for the state without an answer, or 0. wake has a buffer of one and tells Recv.
	stateRequest atomic.Uint64
	wake         wait.Signal

	// connected delivers the connection to a member that was out of reach.
	connected chan connection

	// logged are events that the logs have shown. The cluster's mutex guards them.
	logged []*rpcpb.ObservedEvent

	// These are only used by Recv.
	e      *endpoint   // nil while the member is out of reach
	first  *raftStatus // until the first response
	region *metapb.Region
	name   string
	// peer is what the member's last answer says, and shown has the state as the events so far describe it.
	peer  *sessionpb.PeerState
	shown event.Cluster
	// pending are events that are not due yet, in order of time.
	pending                   []*rpcpb.ObservedEvent
	asked, reported, measured time.Time
	writes, events, elected   uint64
	metrics                   *sessionpb.MemberMetrics
	version                   string
}

var _ gateway.Stream = (*stream)(nil)

func newStream(ctx context.Context, c *Cluster, m *member, found connection) *stream {
	s := &stream{c: c, m: m, first: found.first, wake: wait.NewSignal(), connected: make(chan connection)}
	s.ctx, s.cancel = context.WithCancel(ctx)
	if found.endpoint != nil {
		s.use(found.endpoint)
	} else {
		go s.keepTrying()
	}
	return s
}

// use makes a connection that of the stream, until it ends.
func (s *stream) use(e *endpoint) {
	s.e = e
	context.AfterFunc(s.ctx, e.close)
}

// RequestState implements gateway.Stream.
func (s *stream) RequestState(n uint64) error {
	s.stateRequest.Store(n)
	s.wake.Notify()
	return nil
}

// LimitRate implements gateway.Stream. There are only a few events a second.
func (s *stream) LimitRate(uint32, time.Duration) error { return nil }

// Close implements gateway.Stream.
func (s *stream) Close() {
	s.cancel()
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if s.c.streams[s.m.storeID] == s {
		delete(s.c.streams, s.m.storeID)
		s.m.last.status = nil
	}
}

// Recv implements gateway.Stream.
func (s *stream) Recv() (*rpcpb.WatchResponse, error) {
	if status := s.first; status != nil {
		s.first, s.asked = nil, time.Now()
		return s.begin(status)
	}
	for {
		if time.Since(s.asked) >= statusInterval {
			if err := s.ask(); err != nil {
				return nil, s.failed(err)
			}
		}
		if response := s.release(time.Now()); response != nil {
			return response, nil
		}
		pause := time.Until(s.asked.Add(statusInterval))
		if s.c.logs != nil {
			pause = min(pause, releaseInterval)
		}
		select {
		case <-time.After(pause):
		case <-s.wake:
		case <-s.ctx.Done():
		}
		if s.ctx.Err() != nil {
			return nil, context.Cause(s.ctx)
		}
	}
}

// begin returns the first response.
func (s *stream) begin(status *raftStatus) (*rpcpb.WatchResponse, error) {
	if err := s.measure(); err != nil {
		return nil, s.failed(err)
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if s.ctx.Err() == nil {
		s.c.streams[s.m.storeID] = s
	}
	s.observe(status)
	s.describe(status)
	state := s.state("")
	hello := &rpcpb.WatchHello{ClusterId: s.c.id, StoreId: s.m.storeID, Incarnation: s.c.incarnation}
	if s.e != nil {
		hello.Version, hello.Timing = strings.TrimSpace("etcd "+s.version), status.timing(s.version)
	}
	state.Event.TimeMicros -= s.delay().Microseconds()
	s.shown.Apply(state.Event)
	return &rpcpb.WatchResponse{Hello: hello, Events: []*rpcpb.ObservedEvent{state}}, nil
}

// delay is how long after it happened an event is passed on.
func (s *stream) delay() time.Duration {
	if s.c.logs != nil {
		return logDelay
	}
	return 0
}

func (s *stream) failed(err error) error {
	if s.ctx.Err() == nil && s.e != nil {
		s.c.mu.Lock()
		s.m.last.fail(err)
		s.c.mu.Unlock()
	}
	return err
}

// ask asks the member for its state, and adds what has changed to the pending events.
func (s *stream) ask() error {
	s.asked = time.Now()
	wasOutOfReach := s.e == nil
	status, err := s.status()
	if err == nil && (s.asked.Sub(s.measured) >= measureInterval || s.c.wantsMeasurement(s.asked, s.measured)) {
		err = s.measure()
	}
	if err != nil {
		return err
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.observe(status)
	if wasOutOfReach && s.e != nil {
		s.describe(status)
		s.pending = append(s.pending, s.state("it can be reached from here now"))
	} else {
		s.pending = append(s.pending, s.changes(status)...)
	}
	if status.leader == s.m.id {
		if explained := s.c.explainChange(s.asked); explained != nil {
			s.pending = append(s.pending, observed(explained))
		}
	}
	return nil
}

// status returns the member's answer, or what the others report of it while it is out of reach.
func (s *stream) status() (*raftStatus, error) {
	if s.e != nil {
		return s.e.raftStatus(s.ctx)
	}
	select {
	case found := <-s.connected:
		s.use(found.endpoint)
		return found.first, nil
	default:
	}
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	return s.c.reportedStatus(s.m)
}

// observe records a status, if it is the member's own answer. The caller holds the cluster's mutex.
func (s *stream) observe(status *raftStatus) {
	if s.e == nil || s.ctx.Err() != nil {
		return
	}
	last := &s.m.last
	if errors.Is(last.err, errSilent) || time.Since(s.asked) >= stallMin {
		last.stalled = time.Now()
	}
	if last.err != nil {
		last.err, last.back = nil, s.asked
	}
	last.status, last.reached = status, true
	s.c.observe(status)
}

// release returns what is due, or nil.
func (s *stream) release(now time.Time) *rpcpb.WatchResponse {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if len(s.logged) > 0 {
		s.pending, s.logged = append(s.pending, s.logged...), nil
		slices.SortStableFunc(s.pending, func(a, b *rpcpb.ObservedEvent) int { return cmp.Compare(a.Event.TimeMicros, b.Event.TimeMicros) })
	}
	due := now.Add(-s.delay()).UnixMicro()
	response := &rpcpb.WatchResponse{}
	for len(s.pending) > 0 && s.pending[0].Event.TimeMicros <= due {
		next := s.pending[0]
		s.pending = s.pending[1:]
		if changed := next.Event.GetRoleChanged(); changed != nil && !s.isNews(changed) {
			continue
		}
		next.Event.StoreId = s.m.storeID
		s.shown.Apply(next.Event)
		response.Events = append(response.Events, next)
	}
	s.events += uint64(len(response.Events))
	if id := s.stateRequest.Swap(0); id != 0 {
		response.Events = append(response.Events, &rpcpb.ObservedEvent{StateRequestId: id, Event: &sessionpb.Event{
			TimeMicros: due, Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{Store: event.CopyStore(s.shown.Stores[0])}},
		}})
	}
	if now.Sub(s.reported) >= reportInterval {
		s.reported = now
		response.Metrics = &rpcpb.StoreMetrics{
			WallMicros: due, Applied: s.peer.GetApplied(), LeaderChanges: s.elected, Events: s.events, Member: s.metrics,
		}
		if s.e != nil {
			response.Metrics.SyncBuckets = s.m.last.newest().syncs
		} else if len(s.m.urls) > 0 { // Otherwise only a learner answers, and says so.
			response.Metrics.Member = &sessionpb.MemberMetrics{StoreId: s.m.storeID, Problems: []string{
				fmt.Sprintf("%s cannot be reached from here (%v), and is shown as the others report it", s.m.name, s.m.last.err),
			}}
		}
	}
	if len(response.Events) == 0 && response.Metrics == nil {
		return nil
	}
	return response
}

// isNews completes a change of role. It reports false if the logs or an answer of the member have already shown it.
func (s *stream) isNews(c *sessionpb.RoleChanged) bool {
	p := event.Peer(s.shown.Stores[0], regionID)
	if c.Term < p.Term || c.Role == p.Role && c.Term == p.Term && c.Vote == p.Vote && c.Leader == p.Leader {
		return false
	}
	c.RoleBefore, c.TermBefore = p.Role, p.Term
	if c.Role == sessionpb.Role_ROLE_LEADER && (c.Role != p.Role || c.Term != p.Term) {
		s.elected++
	}
	return true
}

// measure asks the member for its metrics.
func (s *stream) measure() error {
	if s.e == nil {
		return nil
	}
	now, err := s.c.measure(s.ctx, s.e, s.m.id)
	if err != nil {
		return err
	}
	s.measured, s.version = now.at, now.memberVersion
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.m.last.add(now)
	s.metrics = s.c.metrics(s.m, s.m.last.measured[0], now)
	return nil
}

// observe adds a member's answer to what is known about the cluster. The caller holds the mutex.
func (c *Cluster) observe(status *raftStatus) {
	now := time.Now()
	if now.Sub(c.observed) > unobservedMax { // Nobody has watched, so it is not known when and why the leader changed.
		c.leader = leadership{}
		for _, m := range c.members {
			m.last.measured = m.last.measured[max(len(m.last.measured)-1, 0):]
		}
	}
	c.observed = now
	c.sawLeader(status.leader, status.term, now)
	m := c.byID(status.id)
	if status.transferee != 0 {
		m.last.transferee, m.last.transferTerm = status.transferee, status.term
	}
	last := status.commit
	for id, p := range status.progress {
		if follower := c.byID(id); follower != nil {
			follower.match = p.match
		}
		if id == status.id {
			last = max(last, p.match)
		}
	}
	// What a follower has committed came from the leader of its term.
	leader := c.byID(status.leader)
	if leader == m || leader != nil && (status.term == c.log.term || leader.last.err != nil) {
		c.log.extend(status.term, last, status.commit)
	}
}

var progressStates = map[string]raftcmdpb.ProgressState{
	"StateProbe": raftcmdpb.ProgressState_PROGRESS_STATE_PROBE, "StateReplicate": raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE,
	"StateSnapshot": raftcmdpb.ProgressState_PROGRESS_STATE_SNAPSHOT,
}

// describe replaces the description of the member. The caller holds the cluster's mutex.
func (s *stream) describe(status *raftStatus) {
	c := s.c
	s.region, s.name = c.region, s.m.name
	// The leader may not have told yet what the follower has from it.
	last := min(max(s.m.match, status.commit), c.log.last())
	s.peer = &sessionpb.PeerState{
		Region: c.region, PeerId: s.m.storeID, Role: status.role, Term: status.term, Vote: c.storeOf(status.vote), Leader: c.storeOf(status.leader),
		Commit: min(status.commit, last), Applied: min(status.applied, last), FirstIndex: 1, LastIndex: last, SyncedIndex: last, Entries: c.log.between(0, last),
	}
	if s.e == nil {
		s.peer.FirstIndex, s.peer.LastIndex, s.peer.SyncedIndex, s.peer.Entries = 0, 0, 0, nil // The log is not known.
	}
	for id, p := range status.progress {
		if store := c.storeOf(id); store != 0 {
			s.peer.Progress = append(s.peer.Progress, &raftcmdpb.PeerProgress{
				PeerId: store, Match: p.match, Next: p.next, State: progressStates[p.state], RecentActive: true,
			})
		}
	}
	slices.SortFunc(s.peer.Progress, func(a, b *raftcmdpb.PeerProgress) int { return int(a.GetPeerId()) - int(b.GetPeerId()) })
}

// state returns an event with the whole state of the member.
func (s *stream) state(reason string) *rpcpb.ObservedEvent {
	return observed(&sessionpb.Event{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: &sessionpb.StoreStateReported{
		Store:  &sessionpb.StoreState{Id: s.m.storeID, Name: s.name, Up: true, OutOfReach: s.e == nil, Peers: []*sessionpb.PeerState{proto.CloneOf(s.peer)}},
		Reason: reason,
	}}})
}

func observed(e *sessionpb.Event) *rpcpb.ObservedEvent {
	e.TimeMicros = time.Now().UnixMicro()
	return &rpcpb.ObservedEvent{Event: e}
}

// changes updates the description of the member, and returns the events that lead there. The caller holds the cluster's mutex.
func (s *stream) changes(status *raftStatus) []*rpcpb.ObservedEvent {
	before, region, name := s.peer, s.region, s.name
	s.describe(status)
	now := s.peer
	if region != s.region || name != s.name {
		return []*rpcpb.ObservedEvent{s.state("the members have changed")}
	}
	var events []*rpcpb.ObservedEvent
	add := func(e *sessionpb.Event) { events = append(events, observed(e)) }
	if before.Role != now.Role || before.Term != now.Term || before.Vote != now.Vote || before.Leader != now.Leader {
		add(&sessionpb.Event{Body: &sessionpb.Event_RoleChanged{RoleChanged: &sessionpb.RoleChanged{
			RegionId: regionID, Role: now.Role, Term: now.Term, Vote: now.Vote, Leader: now.Leader,
		}}})
	}
	if entries := s.c.log.between(before.LastIndex, now.LastIndex); !continues(before, now) || uint64(len(entries)) != now.LastIndex-before.LastIndex {
		return append(events, s.state("what is known of its log has changed"))
	} else if len(entries) > 0 {
		s.writes++
		add(&sessionpb.Event{Body: &sessionpb.Event_WriteStarted{WriteStarted: &sessionpb.WriteStarted{WriteId: s.writes, MustSync: true, Peers: []*sessionpb.PeerWrite{{
			RegionId: regionID, Term: now.Term, Vote: now.Vote, Commit: before.Commit, FirstIndex: before.LastIndex + 1, Entries: entries, LastIndex: now.LastIndex,
		}}}}})
		add(&sessionpb.Event{Body: &sessionpb.Event_Synced{Synced: &sessionpb.Synced{WriteId: s.writes}}})
	}
	if now.Commit > before.Commit {
		add(&sessionpb.Event{Body: &sessionpb.Event_Committed{Committed: &sessionpb.Committed{RegionId: regionID, Index: now.Commit, IndexBefore: before.Commit}}})
	}
	if now.Applied > before.Applied {
		add(&sessionpb.Event{Body: &sessionpb.Event_Applied{Applied: &sessionpb.Applied{RegionId: regionID, Index: now.Applied}}})
	}
	var progress []*raftcmdpb.PeerProgress
	for i, p := range now.Progress {
		if i >= len(before.Progress) || !proto.Equal(p, before.Progress[i]) {
			progress = append(progress, p)
		}
	}
	if len(progress) > 0 {
		add(&sessionpb.Event{Body: &sessionpb.Event_ProgressChanged{ProgressChanged: &sessionpb.ProgressChanged{RegionId: regionID, Progress: progress}}})
	}
	return events
}

// continues reports whether a log still has the last entry that it had before.
func continues(before, now *sessionpb.PeerState) bool {
	if before.LastIndex == 0 && now.LastIndex == 0 {
		return true
	}
	for _, e := range now.Entries {
		if e.GetIndex() == before.LastIndex {
			return len(before.Entries) > 0 && before.Entries[len(before.Entries)-1].GetTerm() == e.GetTerm()
		}
	}
	return false
}
