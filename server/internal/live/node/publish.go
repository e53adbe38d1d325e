package node

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/event/record"
	"raftplay/core/store"
)

// eventPublisher records what happens in the store while there are watchers, and queues it for them. It belongs to the loop.
// The events are those of the simulator, in the same order, except that progress is reported once per iteration of the loop.
type eventPublisher struct {
	l        *loop
	recorder record.Recorder
	entries  record.EntryCache
	watchers []*Watcher
	// watched: events are counted. building: a watcher takes this iteration's events, so they are built, too.
	watched, building bool
	// count is how many events the iteration has had, and built are those that were built.
	count int
	built []builtEvent
	// unselected is how many more it has had in regions that no watcher has selected. regionID is that of the last event counted.
	unselected, regionID uint64
	// hidesWrite: the write in progress is only about such regions.
	hidesWrite bool
	replicas   *replicaReporter // while watched
	whole      wholeCommands
	// onBuilt is nil except in tests, which need the events of all stores in their causal order.
	// Watchers get an event only after the messages and responses that follow from it have left.
	onBuilt func(*sessionpb.Event)

	ticker      *time.Ticker // runs while watched
	nextState   int64        // on the node's clock: the earliest time
	nextMetrics int64
}

// builtEvent is an event that all watchers share, and about how large it is.
type builtEvent struct {
	observed *rpcpb.ObservedEvent
	bytes    int
	regionID uint64
}

const (
	// publishPeriod is how often the loop publishes when nothing else happens: a state or metrics may be due.
	publishPeriod = 50 * time.Millisecond
	metricsMicros = 1_000_000
)

func (p *eventPublisher) init(l *loop) {
	p.l = l
	p.recorder = record.Recorder{
		Wanted: p.countEvent, WantedIn: p.countEventIn, Add: func(e *sessionpb.Event) { p.add(e) }, Entries: &p.entries,
		PeerState: func(regionID uint64) *sessionpb.PeerState { return p.peerState(regionID, stateBytesMax) },
	}
}

// countEvent counts an event, and reports whether to build it. Without watchers it does nothing.
func (p *eventPublisher) countEvent() bool { return p.countEventIn(anyRegion) }

func (p *eventPublisher) countEventIn(regionID uint64) bool {
	if !p.watched {
		return false
	}
	if !p.isSelected(regionID) {
		p.unselected++
		return false
	}
	p.count++
	p.regionID = regionID
	return p.building
}

// add takes an event that was counted.
func (p *eventPublisher) add(e *sessionpb.Event) *rpcpb.ObservedEvent {
	e.TimeMicros = p.wall()
	observed := &rpcpb.ObservedEvent{Event: e}
	p.built = append(p.built, builtEvent{observed, eventBytes(e), p.regionID})
	if p.onBuilt != nil {
		p.onBuilt(e)
	}
	return observed
}

// retract takes back the event that was added first after built had this length.
func (p *eventPublisher) retract(built int, regionID uint64) {
	if !p.watched || !p.isSelected(regionID) {
		return
	}
	p.count--
	if built < len(p.built) {
		p.built = slices.Delete(p.built, built, built+1)
	}
}

// eventBytes returns about how large an event is. The frequent ones are estimated, which takes less time.
func eventBytes(e *sessionpb.Event) int {
	const overhead = 96
	switch b := e.Body.(type) {
	case *sessionpb.Event_MessageDelivered, *sessionpb.Event_Written, *sessionpb.Event_Synced, *sessionpb.Event_Committed:
		return overhead
	case *sessionpb.Event_MessageSent:
		return overhead + len(b.MessageSent.Message.EntryTerms)
	case *sessionpb.Event_ProgressChanged:
		return overhead + 24*len(b.ProgressChanged.Progress)
	case *sessionpb.Event_Ticked:
		return overhead + 16*cap(b.Ticked.Timers) // which the tick will fill in
	}
	return overhead + proto.Size(e)
}

// wall returns the time in microseconds since 1970. It follows the monotonic clock, so that events keep their distances when the
// machine's clock is set. The gateway measures the offset.
func (p *eventPublisher) wall() int64 { return p.l.n.startedAt.UnixMicro() + p.l.n.now() }

func (p *eventPublisher) messageSent(m *store.Message, id uint64) {
	if p.countEventIn(m.RegionID) {
		e := record.MessageSent(m)
		message := e.GetMessageSent().Message
		message.Id, message.SentMicros = id, p.wall()
		message.IsWatched = p.whole.isExecuting
		p.add(e)
	}
}

func (p *eventPublisher) messageUnsent(m *store.Message, id uint64, err error) {
	if p.countEventIn(m.RegionID) {
		p.add(messageLost(id, sessionpb.LossReason_LOSS_REASON_UNSENT, err))
	}
}

func (p *eventPublisher) messageDelivered(m *inboundMessage) {
	if p.countEventIn(m.message.RegionID) {
		observed := p.add(record.MessageDelivered(m.id, false))
		observed.FromStore, observed.FromIncarnation = m.fromStore, m.fromIncarnation
	}
}

func (p *eventPublisher) messageRefused(m *inboundMessage, err error) {
	if p.countEventIn(m.message.RegionID) {
		observed := p.add(messageLost(m.id, sessionpb.LossReason_LOSS_REASON_REFUSED, err))
		observed.FromStore, observed.FromIncarnation = m.fromStore, m.fromIncarnation
	}
}

func messageLost(id uint64, reason sessionpb.LossReason, err error) *sessionpb.Event {
	return &sessionpb.Event{Body: &sessionpb.Event_MessageLost{MessageLost: &sessionpb.MessageLost{
		Id: id, Reason: reason, Detail: err.Error()}}}
}

func (p *eventPublisher) writeStarted(id uint64, rd *store.Ready) {
	p.hidesWrite = p.watched && !p.wantsAll() && !slices.ContainsFunc(rd.Writes, func(w store.PeerWrite) bool { return p.isSelected(w.RegionID) })
	if !p.hidesWrite && p.countEvent() {
		p.add(record.WriteStarted(id, rd, &p.entries))
	}
}

// writeDone follows a write to the engine, which has synced it by then if it had to be.
func (p *eventPublisher) writeDone(id uint64, synced bool) {
	if p.hidesWrite {
		return
	}
	if p.countEvent() {
		p.add(record.Written(id))
	}
	if synced && p.countEvent() {
		p.add(record.Synced(id))
	}
}

// regionOf returns the region that a command's events are about. What is typed on a page is always shown.
func regionOf(c *command) uint64 {
	if c.request.GetHeader().GetInteractive() {
		return anyRegion
	}
	return c.request.GetHeader().GetRegionId()
}

func (p *eventPublisher) operationStarted(c *command) {
	if p.watched && len(c.request.GetRequests()) > 0 {
		p.replicas.commands[c.request.GetHeader().GetRegionId()]++
	}
	if p.countEventIn(regionOf(c)) {
		p.add(&sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
			Operation: &sessionpb.Operation{
				Id: c.operation, ToStore: p.l.n.cfg.Store.StoreID, Request: truncateRequest(c.request, c.bytes), StartedMicros: p.wall(),
			}}}})
	}
}

func (p *eventPublisher) operationEnded(c *command, response *raftcmdpb.RaftCommandResponse) {
	if p.countEventIn(regionOf(c)) {
		p.add(&sessionpb.Event{Body: &sessionpb.Event_OperationEnded{OperationEnded: &sessionpb.OperationEnded{
			Id: c.operation, Response: truncateResponse(response)}}})
	}
}

// tick ticks the store.
func (p *eventPublisher) tick() {
	if p.watched {
		p.recorder.Tick(p.regions())
		p.replicas.measure()
	} else {
		p.l.store.Tick()
	}
}

// progressChanged reports what has changed in the leader's view of a region's peers.
func (p *eventPublisher) progressChanged(regionID uint64) {
	if p.watched {
		p.recorder.ProgressChanged(regionID)
	}
}

// addWatcher adds a watcher, who receives the store's state at the end of this iteration.
func (l *loop) addWatcher(w *Watcher) {
	if l == nil {
		w.n.watchers.Add(-1)
		w.end("the store has stopped")
		return
	}
	l.events.watchers = append(l.events.watchers, w)
}

// tickerC fires while there are watchers.
func (p *eventPublisher) tickerC() <-chan time.Time {
	if p.ticker == nil {
		return nil
	}
	return p.ticker.C
}

// publish ends an iteration: it queues its events, the store's state and metrics for the watchers that are due, and decides
// whether the next iteration's events are built.
func (p *eventPublisher) publish() {
	if len(p.watchers) == 0 && !p.watched {
		return
	}
	now, stats := p.l.n.now(), &p.l.n.stats
	open := slices.DeleteFunc(p.watchers, func(w *Watcher) bool { return w.closed.Load() })
	p.l.n.watchers.Add(int64(len(open) - len(p.watchers)))
	p.watchers = open
	for _, w := range p.watchers {
		w.isUnlimited = now < p.whole.untilMicros
		stats.eventsLeftOut.Add(w.addEvents(p.built, p.count, now))
		w.unselected += p.unselected
		w.applySelection(p.l.store)
	}
	stats.events.Add(uint64(p.count))
	clear(p.built)
	p.built, p.count, p.unselected = p.built[:0], 0, 0
	p.observe(len(p.watchers) > 0)
	p.publishState(now)
	if len(p.watchers) > 0 && now >= p.nextMetrics {
		p.nextMetrics = now + metricsMicros
		metrics := p.l.n.metrics(p.wall())
		metrics.LostReplicas = p.l.monitor.lostReplicas(p.regions())
		metrics.Waiting = p.l.countWaiting(now)
		p.replicas.collect()
		for _, w := range p.watchers {
			w.setReplicas(p.replicas.last)
			w.setMetrics(metrics)
		}
	}
	p.building = slices.ContainsFunc(p.watchers, func(w *Watcher) bool { return !w.gap.open })
}

// observe attaches the recorder to the store, or detaches it: then no event is built or counted.
func (p *eventPublisher) observe(watched bool) {
	if watched == p.watched {
		return
	}
	p.watched = watched
	if watched {
		p.recorder.Observe(p.l.store)
		p.replicas = newReplicaReporter(p.l)
		p.replicas.collect()
		p.ticker = time.NewTicker(publishPeriod)
	} else {
		p.l.store.SetObserver(nil)
		p.ticker.Stop()
		p.ticker, p.replicas = nil, nil
	}
}

// publishState queues one state of the store for all watchers that are due.
func (p *eventPublisher) publishState(now int64) {
	if now < p.nextState {
		return
	}
	var due []*Watcher
	bytesMax := stateBytesMaxAfterGap
	for _, w := range p.watchers {
		if w.wantsState(now) {
			due = append(due, w)
			if w.gap.leftOut == 0 {
				bytesMax = stateBytesMax
			}
		}
	}
	if len(due) == 0 {
		return
	}
	p.nextState = now + p.l.n.cfg.Limits.StatePeriod.Microseconds()
	state, incomplete := p.storeState(bytesMax)
	wall, bytes := p.wall(), proto.Size(state)
	for _, w := range due {
		if w.gap.first {
			w.setReplicas(p.replicas.last)
		}
		w.addState(state, bytes, incomplete, wall, now)
	}
}

// end gives the watchers the last iteration's events, and the reason why the store has stopped.
func (p *eventPublisher) end(reason string) {
	for _, w := range p.watchers {
		w.addEvents(p.built, p.count, p.l.n.now())
		w.end(reason)
	}
	p.l.n.watchers.Add(int64(-len(p.watchers)))
	p.watchers = nil
	if p.ticker != nil {
		p.ticker.Stop()
	}
}

// How much a state includes, of all regions together. The loop stands still while it is made.
const (
	stateEntriesMax       = 4_000
	stateKeysMax          = 4_000
	stateBytesMax         = 1 << 20  // of entries, and of keys
	stateBytesMaxAfterGap = 64 << 10 // the same: most of what watchers of a busy store receive are these
	// A busy store reports its state every second. To count keys that do not fit into it would be most of what a viewer costs that store.
	stateKeysMaxAfterGap = 500
)

// storeState returns the store at the end of an iteration, and what the state leaves out, if anything. Nothing in it changes later.
func (p *eventPublisher) storeState(bytesMax int) (state *sessionpb.StoreState, incomplete string) {
	state = &sessionpb.StoreState{Id: p.l.n.cfg.Store.StoreID, Up: true, Snapshots: record.Snapshots(p.l.store)}
	if w := &p.l.write; w.busy {
		p.hidesWrite = false
		state.Writes = append(state.Writes, record.WriteStarted(w.id, &w.ready, &p.entries).GetWriteStarted())
	}
	for _, id := range p.regions() {
		state.Peers = append(state.Peers, p.peerState(id, bytesMax))
	}
	if all := len(p.l.store.RegionIDs()); len(state.Peers) < all && p.wantsAll() {
		incomplete = fmt.Sprintf("only %d of the store's %d regions are shown", len(state.Peers), all)
	}
	return state, incomplete
}

// peerState returns a region's peer, within the region's share of what a state may include.
func (p *eventPublisher) peerState(regionID uint64, bytesMax int) *sessionpb.PeerState {
	regions := max(len(p.regions()), 1)
	share := func(of, least int) int { return max(of/regions, least) }
	keysMax := stateKeysMax
	if bytesMax == stateBytesMaxAfterGap {
		keysMax = stateKeysMaxAfterGap
	}
	state := record.PeerState(p.l.store, regionID, &p.entries, record.Bounds{
		EntriesMax:     min(share(stateEntriesMax, 10), record.KeyframeBounds.EntriesMax),
		KeysMax:        min(share(keysMax, 10), record.KeyframeBounds.KeysMax),
		KeysCountedMax: share(keysMax, 10),
		BytesMax:       share(bytesMax, 1<<10),
	})
	if state.LeaseUntilMicros != 0 { // on the node's clock
		state.LeaseUntilMicros += p.wall() - p.l.n.now()
	}
	return state
}
