package oracle

import (
	"fmt"
	"io"
	"log"
	"maps"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
	"raftplay/internal/generate"
)

// runLikeEtcd returns a swarm run without what cannot happen to etcd. Its timers neither hibernate nor fire on command, they follow a
// monotonic clock, and its transport never delivers a message twice.
func runLikeEtcd(seed uint64) *sessionpb.Run {
	run := generate.Faults.Run(seed)
	run.Config.Raft.HibernateTicks = 0
	// One client is enough to make logs differ, and more take most of the time.
	run.Config.Workloads = run.Config.Workloads[:1]
	run.Config.Workloads[0].Clients = 1
	run.Actions = slices.DeleteFunc(run.Actions, func(a *sessionpb.Action) bool {
		duplicates := a.GetSetNetwork().GetNetwork().GetDuplicatePpm() != 0 || some(a.GetSetFilters().GetFilters(), func(f *sessionpb.Filter) bool {
			return f.GetAction() == sessionpb.FilterAction_FILTER_ACTION_DUPLICATE
		})
		return duplicates || a.GetTimeOutStore() != nil || a.GetSetClock().GetJumpMicros() != 0 || a.GetSetClock().GetClock().GetRatePpm() != 0
	})
	return run
}

// recorder observes a run, and writes down its truth.
type recorder struct {
	truth
	world         *sim.World
	timeoutMicros int64
	running       map[uint64]*logger            // by peer
	inFlight      map[uint64]*sessionpb.Message // by ID
	// isPastEnd: a store has passed a message of its own to raft as a leader's heartbeat, which no etcd does. No line is kept from then on.
	isPastEnd bool
}

func simulate(t *testing.T, seed uint64, others ...sim.Observer) *recorder {
	run := runLikeEtcd(seed)
	cfg := run.GetConfig().GetRaft()
	r := &recorder{
		truth:         truth{seed, cfg.GetCheckQuorum(), cfg.GetPreVote(), map[uint64]*peer{}, map[uint64]*region{}, map[uint64]*machine{}, nil},
		timeoutMicros: int64(cfg.GetElectionTicksMin()) * cfg.GetBaseTickMicros(),
		running:       map[uint64]*logger{}, inFlight: map[uint64]*sessionpb.Message{},
	}
	player, err := sim.NewPlayer(run, append(others, r)...)
	for goesOn := true; goesOn && err == nil; {
		r.world = player.World
		goesOn, err = player.Next()
	}
	if err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	for _, m := range r.inFlight {
		r.noteDelivery(m, false)
	}
	return r
}

func (r *recorder) scaled(micros int64) int64 { return micros * timeout / r.timeoutMicros }

func (r *recorder) now() int64 {
	if r.world == nil {
		return 0
	}
	return r.scaled(r.world.Now())
}

func (r *recorder) machine(id uint64) *machine {
	if r.machines[id] == nil {
		r.machines[id] = &machine{id: id}
	}
	return r.machines[id]
}

// slowMicros is from when on a message or a write counts as a fault.
const slowMicros = timeout / 10

// Event notes the faults.
func (r *recorder) Event(e *sessionpb.Event) {
	m, now := r.machine(e.GetStoreId()), r.now()
	end := func(periods []period) {
		for i := range periods {
			periods[i].last = min(periods[i].last, now)
		}
	}
	switch e.GetBody().(type) {
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		end(m.paused)
		m.down = append(m.down, period{now, never})
		for _, l := range r.running {
			if l.peer.machine == m {
				l.stop()
			}
		}
	case *sessionpb.Event_PeerDestroyed:
		if l := r.running[e.GetPeerDestroyed().GetPeerId()]; l != nil && l.startedAt < now { // A split replaces a peer at once.
			l.stop()
		}
	case *sessionpb.Event_StoreStarted:
		end(m.down)
	case *sessionpb.Event_StorePaused:
		m.paused = append(m.paused, period{now, never})
	case *sessionpb.Event_StoreResumed:
		end(m.paused)
	case *sessionpb.Event_WriteStarted:
		if done := r.scaled(e.GetWriteStarted().GetSyncedDueMicros()); done > now+slowMicros {
			m.slowDisk = append(m.slowDisk, period{now, done})
		}
	case *sessionpb.Event_MessageSent:
		r.inFlight[e.GetMessageSent().GetMessage().GetId()] = e.GetMessageSent().GetMessage()
	case *sessionpb.Event_MessageDelivered:
		r.noteDelivery(r.inFlight[e.GetMessageDelivered().GetId()], false)
	case *sessionpb.Event_MessageLost:
		r.noteDelivery(r.inFlight[e.GetMessageLost().GetId()], e.GetMessageLost().GetReason() != sessionpb.LossReason_LOSS_REASON_STORE_DOWN)
	}
}

func (r *recorder) noteDelivery(m *sessionpb.Message, isLost bool) {
	delete(r.inFlight, m.GetId())
	from, to, way := r.machine(m.GetFromStore()), r.machine(m.GetToStore()), period{r.scaled(m.GetSentMicros()), r.now()}
	if isLost || way.last-way.first > slowMicros && !some(to.paused, way.overlaps) {
		from.badNetwork, to.badNetwork = append(from.badNetwork, way), append(to.badNetwork, way)
	}
}

// logger follows one raft from its start to its end.
type logger struct {
	raft.Logger
	*recorder
	peer      *peer
	node      *raft.RawNode // nil while it starts
	startedAt int64
	config    tracker.Config
	commit    uint64
	// next and written are the step in progress and its lines.
	next    step
	written []*line
	// While it leads, answered has when each peer last answered.
	leadership *leadership
	answered   map[uint64]int64
}

func (r *recorder) LogRaft(storeID, regionID, peerID uint64) store.RaftLogger {
	if r.regions[regionID] == nil {
		r.regions[regionID] = &region{id: regionID}
	}
	if in := r.regions[regionID]; r.peers[peerID] == nil {
		r.peers[peerID] = &peer{id: peerID, region: in, machine: r.machine(storeID)}
		in.peers = append(in.peers, r.peers[peerID])
	}
	l := &logger{Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}, recorder: r, peer: r.peers[peerID], startedAt: r.now()}
	if n := len(l.peer.steps); n > 0 {
		l.next.round = l.peer.steps[n-1].round
	}
	r.running[peerID] = l
	return l
}

func stateOf(s raft.BasicStatus) state {
	return state{true, s.RaftState, s.GetTerm(), s.GetVote(), s.Lead}
}

func (l *logger) Warningf(format string, values ...any) {
	l.Infof(format, values...)
	l.written[len(l.written)-1].isWarning = true
}

func (l *logger) Infof(format string, values ...any) {
	written := &line{format: format, values: slices.Clone(values)}
	if l.written = append(l.written, written); l.node != nil {
		written.state = stateOf(l.node.BasicStatus())
	}
	for i, value := range values {
		if config, is := value.(tracker.Config); is {
			l.config, l.next.voters = config.Clone(), slices.Sorted(maps.Keys(config.Voters.IDs()))
		}
		if changing, is := value.(fmt.Stringer); is {
			written.values[i] = changing.String()
		}
	}
	for _, a := range []action{campaigned, granted, refused, ignored, steppedDown, transferring} {
		if strings.Contains(format, string(a)) {
			l.next.did = a
		}
	}
	if strings.HasPrefix(format, "%x [logterm: %d, index: %d") {
		l.next.last = entry{values[1].(uint64), values[2].(uint64)}
	}
	l.isPastEnd = l.isPastEnd || strings.Contains(format, "forgetting leader")
}

func (l *logger) Receiving(m *raftpb.Message) {
	l.next.got = message{m.GetType(), m.GetFrom(), m.GetTerm(), entry{m.GetLogTerm(), m.GetIndex()}, m.GetReject()}
}

func (l *logger) Stepped(node *raft.RawNode) {
	status := node.BasicStatus()
	l.node, l.next.after, l.next.transferee = node, stateOf(status), status.LeadTransferee
	if l.next.did == campaigned {
		l.next.round++
	}
	if l.next.before.leads() && l.next.after.leads() {
		l.leadership.hasCommitted = l.leadership.hasCommitted || status.GetCommit() > l.commit
		l.noteService()
	}
	l.commit = status.GetCommit()
	// raft.Node writes these lines, and RawNode does not.
	switch before, after := l.next.before.leader, status.Lead; {
	case before == after:
	case before == 0:
		l.Infof("raft.node: %x elected leader %x at term %d", l.peer.id, after, status.GetTerm())
	case after == 0:
		l.Infof("raft.node: %x lost leader %x at term %d", l.peer.id, before, status.GetTerm())
	default:
		l.Infof("raft.node: %x changed leader from %x to %x at term %d", l.peer.id, before, after, status.GetTerm())
	}
	if s := &l.next; len(l.written) > 0 || s.before != s.after || s.got.isAnswer() {
		l.keep(*s)
	}
	l.next, l.written = step{before: l.next.after, voters: l.next.voters, round: l.next.round}, nil
}

// noteService notes up to when a majority has answered a leader.
func (l *logger) noteService() {
	l.answered[l.peer.id] = l.now()
	if got := l.next.got; got.term == l.leadership.term && (got.kind == raftpb.MsgAppResp || got.kind == raftpb.MsgHeartbeatResp) {
		l.answered[got.from] = l.now()
	}
	until := never
	for _, voters := range l.config.Voters {
		times := make([]int64, 0, 16)
		for id := range voters {
			times = append(times, l.answered[id])
		}
		if slices.Sort(times); len(times) > 0 {
			until = min(until, times[(len(times)-1)/2])
		}
	}
	if served := l.leadership.served; until > served[len(served)-1] {
		l.leadership.served = append(served, until)
	}
}

func (l *logger) stop() {
	l.keep(l.next)
	delete(l.running, l.peer.id)
}

func (l *logger) keep(s step) {
	p := l.peer
	s.peer, s.at, s.index = p, l.now(), len(p.steps)
	p.steps = append(p.steps, &s)
	if s.wins() {
		l.leadership = &leadership{leader: p, term: s.after.term, won: &s, end: &step{at: never}, served: []int64{s.at}}
		l.answered, p.region.leaderships = map[uint64]int64{}, append(p.region.leaderships, l.leadership)
	} else if s.before.leads() && !s.after.leads() {
		l.leadership.end = &s
	}
	for _, written := range l.written {
		if written.step, written.number = &s, len(l.lines); !l.isPastEnd {
			l.lines = append(l.lines, written)
		}
	}
}

func TestLoggingDoesNotChangeARun(t *testing.T) {
	silent, logged := sim.NewHasher(), sim.NewHasher()
	world, err := sim.Play(runLikeEtcd(*firstSeed), silent)
	if err != nil {
		t.Fatal(err)
	}
	r := simulate(t, *firstSeed, logged)
	if got, want := logged.Sum(r.world), silent.Sum(world); got != want || len(r.lines) == 0 {
		t.Errorf("with %d lines, the hash is %s, want %s", len(r.lines), got, want)
	}
}
