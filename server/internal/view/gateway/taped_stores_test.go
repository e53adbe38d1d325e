package gateway

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/live/journal/journaltest"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// tapedStores plays the events of a simulated run as live stores would report them, in the time of synctest. Each store has a real journal
// and a clock of its own, and leaves out events beyond the rate that the gateway asks for.
type tapedStores struct {
	Cluster // It takes no commands.
	began   time.Time
	chance  *rand.Rand
	// keepsJournals is false for stores of an earlier version. clocksJump sets a store's clock anew at each start, and now and then.
	keepsJournals, clocksJump bool
	// keepsReserves is false for stores of 0.3. With a bootID, only processes crash, and no machine.
	keepsReserves bool
	bootID        string

	mu      sync.Mutex
	raft    *sessionpb.RaftOptions
	state   event.Cluster
	stores  map[uint64]*tapedStore
	flights map[uint64]tapedFlight
}

type tapedFlight struct {
	message     *sessionpb.Message
	incarnation uint64
}

type tapedStore struct {
	id, diskID, incarnation uint64
	file                    *journaltest.File
	reserve                 journal.Reserve
	clock                   tapedClock
	// changedAt is when it last started or stopped. process is nil while it is down.
	changedAt time.Time
	process   *tapedProcess
}

// tapedProcess is one start of a store.
type tapedProcess struct {
	ctx      context.Context
	end      context.CancelFunc
	journal  *journal.Journal
	recorder journal.Recorder
	contacts journal.Contacts
	// lost has the stores to which it has no connection.
	lost    map[uint64]bool
	events  uint64
	streams []*tapedStream
}

// tapedClock has its own mutex, because journals read it at any time.
type tapedClock struct {
	mu       sync.Mutex
	skew     time.Duration
	pausedAt time.Time
}

// now returns the true time, as far as the process has run.
func (c *tapedClock) now() (now time.Time, skew time.Duration, isPaused bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pausedAt.IsZero() {
		return time.Now(), c.skew, false
	}
	return c.pausedAt, c.skew, true
}

func (c *tapedClock) change(do func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	do()
}

func (c *tapedClock) isPaused() bool {
	_, _, isPaused := c.now()
	return isPaused
}

// play returns after the last event. The stores then go on answering.
func (c *tapedStores) play(tape []*sessionpb.Event) {
	for len(tape) > 0 {
		micros := tape[0].GetTimeMicros()
		time.Sleep(time.Until(c.began.Add(time.Duration(micros) * time.Microsecond)))
		var ended []*journal.Journal
		c.mu.Lock()
		for ; len(tape) > 0 && tape[0].GetTimeMicros() == micros; tape = tape[1:] {
			ended = append(ended, c.apply(tape[0])...)
			if len(ended) > 0 {
				tape = tape[1:]
				break // The next event may be the start that reads this journal.
			}
		}
		c.mu.Unlock()
		for _, j := range ended {
			j.Kill()
		}
	}
}

// apply returns the journal of a store that has ended.
func (c *tapedStores) apply(e *sessionpb.Event) (ended []*journal.Journal) {
	s := c.stores[e.GetStoreId()]
	if s != nil && s.process != nil {
		c.recordBefore(s, e)
	}
	c.state.Apply(proto.CloneOf(e))
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RunStarted:
		c.raft = b.RunStarted.GetConfig().GetRaft()
		for _, state := range b.RunStarted.GetStores() {
			c.state.SetStore(proto.CloneOf(state))
			c.add(state.GetId())
		}
	case *sessionpb.Event_StoreAdded:
		c.add(b.StoreAdded.GetStore().GetId())
	case *sessionpb.Event_StoreStarted:
		c.start(s)
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		if s.process != nil {
			ended = append(ended, s.process.journal)
			c.stop(s)
		}
	case *sessionpb.Event_StorePaused:
		s.clock.change(func() { s.clock.pausedAt = time.Now() })
	case *sessionpb.Event_StoreResumed:
		s.clock.change(func() { s.clock.pausedAt = time.Time{} })
	default:
		if s != nil && s.process != nil {
			s.process.recorder.Event(e)
			c.publish(s, e)
		}
	}
	return ended
}

func (c *tapedStores) add(id uint64) {
	s := &tapedStore{id: id, diskID: 100 + id, file: &journaltest.File{}}
	if c.keepsReserves {
		s.reserve = &journaltest.Reserve{}
	}
	if c.chance.IntN(3) > 0 {
		c.setClock(s)
	}
	c.stores[id] = s
	c.start(s)
}

func (c *tapedStores) setClock(s *tapedStore) {
	skew := time.Duration(c.chance.IntN(2_000)-1_000) * 7 * time.Second
	s.clock.change(func() { s.clock.skew = skew })
}

func (c *tapedStores) start(s *tapedStore) {
	if c.clocksJump {
		c.setClock(s)
	}
	s.incarnation++
	s.changedAt = time.Now()
	s.clock.change(func() { s.clock.pausedAt = time.Time{} })
	p := &tapedProcess{lost: map[uint64]bool{}}
	p.ctx, p.end = context.WithCancel(context.Background())
	if c.keepsJournals {
		p.journal = journal.Open(journal.Config{
			ClusterID: 7, StoreID: s.id, DiskID: s.diskID, Incarnation: s.incarnation, File: s.file,
			Reserve: s.reserve, BootID: c.bootID,
			Elapsed: func() time.Duration {
				now, _, _ := s.clock.now()
				return now.Sub(c.began)
			},
			Wall: func() time.Time {
				now, skew, _ := s.clock.now()
				return now.Add(skew)
			},
		})
	}
	p.contacts = journal.Contacts{ElectionTicks: int(c.raft.GetElectionTicksMin()), Add: p.journal.Add}
	p.recorder.Region = func(regionID uint64) *metapb.Region { return event.Peer(c.state.Store(s.id), regionID).GetRegion() }
	p.recorder.Add = func(r *journalpb.Record) {
		if r.GetRole() != nil || r.GetKind() == journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED {
			p.contacts.Follows(r.GetRegionId(), r.GetRole().GetLeaderStore())
		}
		p.journal.Add(r)
	}
	s.process = p
}

func (c *tapedStores) stop(s *tapedStore) {
	s.process.end()
	s.process, s.changedAt = nil, time.Now()
}

// close ends all stores.
func (c *tapedStores) close() {
	for _, s := range c.stores {
		if p := s.process; p != nil {
			p.end()
			p.journal.Close()
		}
	}
}

// recordBefore gives the journal what a node gives it before its store handles an input.
func (c *tapedStores) recordBefore(s *tapedStore, e *sessionpb.Event) {
	p := s.process
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_Ticked:
		p.contacts.Tick(p.journal.Now())
		c.recordLinks(s)
		if c.clocksJump && c.chance.IntN(200) == 0 {
			c.setClock(s)
		}
	case *sessionpb.Event_MessageSent:
		m := b.MessageSent.GetMessage()
		c.flights[m.GetId()] = tapedFlight{m, s.incarnation}
		p.contacts.Sent(m.GetToStore(), m.GetType())
		if journal.IsBallot(m.GetType()) {
			p.recorder.Sent(m, false)
		}
	case *sessionpb.Event_MessageDelivered:
		flight := c.flights[b.MessageDelivered.GetId()]
		p.contacts.Heard(flight.message.GetFromStore(), flight.incarnation)
		if journal.IsBallot(flight.message.GetType()) {
			peer := event.Peer(c.state.Store(s.id), flight.message.GetRegionId())
			var lastTerm uint64
			if entries := peer.GetEntries(); len(entries) > 0 {
				lastTerm = entries[len(entries)-1].GetTerm()
			}
			p.recorder.Received(flight.message, flight.incarnation, peer.GetLastIndex(), lastTerm)
		}
	}
}

// recordLinks notices that another process has ended or begun.
func (c *tapedStores) recordLinks(s *tapedStore) {
	for _, id := range slices.Sorted(maps.Keys(c.stores)) {
		other, p := c.stores[id], s.process
		if isLost := other.process == nil; isLost && !p.lost[id] {
			since := min(time.Since(other.changedAt), time.Since(s.changedAt))
			p.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_LOST, OtherStore: id, SinceMicros: p.journal.Now() - since.Microseconds()})
			p.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_REFUSED, OtherStore: id})
		} else if !isLost && p.lost[id] {
			p.journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_LINK_BACK, OtherStore: id})
		}
		p.lost[id] = other.process == nil
	}
}

// publish passes an event to the store's watchers.
func (c *tapedStores) publish(s *tapedStore, e *sessionpb.Event) {
	observed := &rpcpb.ObservedEvent{Event: e}
	var ends uint64
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageDelivered:
		ends = b.MessageDelivered.GetId()
	case *sessionpb.Event_MessageSent, *sessionpb.Event_Ticked, *sessionpb.Event_RoleChanged, *sessionpb.Event_WriteStarted, *sessionpb.Event_Written,
		*sessionpb.Event_Synced, *sessionpb.Event_Committed, *sessionpb.Event_Applied, *sessionpb.Event_ProgressChanged, *sessionpb.Event_PeerCreated,
		*sessionpb.Event_PeerDestroyed, *sessionpb.Event_RegionChanged, *sessionpb.Event_LogCompacted, *sessionpb.Event_SnapshotProgress,
		*sessionpb.Event_SnapshotRestored, *sessionpb.Event_TransferStarted:
	default:
		return // Only a simulation knows it.
	}
	if flight, isKnown := c.flights[ends]; isKnown {
		observed.FromStore, observed.FromIncarnation = flight.message.GetFromStore(), flight.incarnation
	}
	s.process.events++
	for _, stream := range s.process.streams {
		stream.add(observed)
	}
}

var errDown = fmt.Errorf("connection refused: %w", journal.ErrRefused)

// connect returns the process of a store. One that is paused accepts a connection, and does not answer.
func (c *tapedStores) connect(ctx context.Context, id uint64) (*tapedStore, *tapedProcess, error) {
	c.mu.Lock()
	s := c.stores[id]
	p := s.process
	c.mu.Unlock()
	if p == nil || !s.awaitRunning(ctx, p) {
		return nil, nil, errDown
	}
	return s, p, nil
}

func (s *tapedStore) awaitRunning(ctx context.Context, p *tapedProcess) bool {
	for s.clock.isPaused() && p.ctx.Err() == nil && wait.Sleep(ctx, 10*time.Millisecond) {
		continue
	}
	return ctx.Err() == nil && p.ctx.Err() == nil
}

func (c *tapedStores) Stores(context.Context) (all []*rpcpb.StoreAddress, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(c.stores)) {
		all = append(all, &rpcpb.StoreAddress{StoreId: id, Address: fmt.Sprint("store:", id)})
	}
	return all, nil
}

func (c *tapedStores) ReadJournal(ctx context.Context, id uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error {
	s, p, err := c.connect(ctx, id)
	if err != nil {
		return err
	}
	if !c.keepsJournals {
		return journal.ErrNotKept
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(p.ctx, cancel)()
	return p.journal.Serve(ctx, request, func(response *journalpb.ReadResponse) error {
		if !s.awaitRunning(ctx, p) {
			return errDown
		}
		c.mu.Lock()
		response.StoreIds = slices.Sorted(maps.Keys(c.stores))
		c.mu.Unlock()
		receive(response)
		return nil
	})
}

func (c *tapedStores) Watch(ctx context.Context, id uint64) (Stream, error) {
	s, p, err := c.connect(ctx, id)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	_, skew, _ := s.clock.now()
	stream := &tapedStream{c: c, store: s, process: p, skew: skew, perSecond: 1 << 30, wantsState: true}
	stream.ctx, stream.cancel = context.WithCancel(ctx)
	stream.next.Hello = &rpcpb.WatchHello{
		ClusterId: 7, StoreId: id, Incarnation: s.incarnation, DiskId: s.diskID,
		Timing: &rpcpb.RaftTiming{BaseTickMicros: c.raft.GetBaseTickMicros(), ElectionTicksMin: c.raft.GetElectionTicksMin(), PreVote: c.raft.GetPreVote()},
	}
	p.streams = append(p.streams, stream)
	return stream, nil
}

// tapedStream is a store's watcher. The mutex of the stores guards it.
type tapedStream struct {
	c       *tapedStores
	store   *tapedStore
	process *tapedProcess
	skew    time.Duration
	ctx     context.Context
	cancel  context.CancelFunc

	next                  rpcpb.WatchResponse
	perSecond, sent       uint32
	leftOut, stateRequest uint64
	wantsState            bool
	windowAt, measuredAt  time.Time
}

func (s *tapedStream) micros() int64 { return time.Now().Add(s.skew).UnixMicro() }

func (s *tapedStream) add(observed *rpcpb.ObservedEvent) {
	if s.ctx.Err() != nil || s.next.Hello != nil {
		return
	}
	if s.leftOut > 0 || s.sent >= s.perSecond {
		s.leftOut++
		return
	}
	observed = cloneObserved(observed)
	observed.Event.TimeMicros = s.micros()
	s.sent++
	s.next.Events = append(s.next.Events, observed)
}

func (s *tapedStream) Recv() (*rpcpb.WatchResponse, error) {
	for wait.Sleep(s.ctx, 20*time.Millisecond) && s.store.awaitRunning(s.ctx, s.process) {
		if response := s.take(); response != nil {
			return response, nil
		}
	}
	return nil, errDown
}

func (s *tapedStream) take() *rpcpb.WatchResponse {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	if s.process.ctx.Err() != nil {
		return nil
	}
	isWindowOver := time.Since(s.windowAt) >= time.Second
	if s.wantsState || s.leftOut > 0 && isWindowOver {
		report := stateReported(s.store.id, s.micros(), s.leftOut)
		report.Event.GetStoreStateReported().Store = proto.CloneOf(s.c.state.Store(s.store.id))
		report.StateRequestId = s.stateRequest
		s.next.Events = append(s.next.Events, report)
		s.wantsState, s.leftOut, s.stateRequest = false, 0, 0
		isWindowOver = true
	}
	if isWindowOver {
		s.windowAt, s.sent = time.Now(), 0
	}
	if time.Since(s.measuredAt) >= time.Second {
		s.measuredAt = time.Now()
		s.next.Metrics = &rpcpb.StoreMetrics{WallMicros: s.micros(), Events: s.process.events}
	}
	if len(s.next.Events) == 0 && s.next.Metrics == nil {
		return nil
	}
	response := &rpcpb.WatchResponse{Hello: s.next.Hello, Events: s.next.Events, Metrics: s.next.Metrics}
	s.next = rpcpb.WatchResponse{}
	return response
}

func (s *tapedStream) RequestState(n uint64) error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.wantsState, s.stateRequest = true, n
	return nil
}

func (s *tapedStream) LimitRate(perSecond uint32, _ time.Duration) error {
	s.c.mu.Lock()
	defer s.c.mu.Unlock()
	s.perSecond = perSecond
	return nil
}

func (s *tapedStream) Close() { s.cancel() }
