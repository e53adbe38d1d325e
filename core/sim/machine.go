package sim

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"

	"raftplay/core/engine"
	"raftplay/core/event/record"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/store"
)

// machine is the computer that a store runs on, with its engine, disk and clock. It outlives crashes of the store.
type machine struct {
	w      *World
	id     uint64
	engine *engine.Memory
	// store is nil while it is down. stoppedReason is why, if it stopped by itself. starts counts how often it was started.
	store         *store.Store
	stoppedReason string
	starts        uint64
	// outbox is nil unless the store is up, and joins its messages.
	outbox *store.Outbox
	// rules is nil unless the run changes a rule. The store then gets its messages through it.
	rules *store.ChangedRules

	// write is the batch that the disk works on; there is at most one.
	write write
	// collectsInputs is set while an eventReadyDue is scheduled.
	collectsInputs bool
	// unanswered counts the commands whose callbacks the running store has yet to call.
	unanswered int
	// recorder turns what happens in the store into events while the world is observed.
	recorder record.Recorder
	// inspector is nil unless somebody looks inside the store.
	inspector *Inspector

	// reportedFaults are the pending faults of the last event about them.
	pending, reportedFaults pendingFaults
	clock                   clock
	next                    nextTick
	// While the store is paused, what becomes due for it is queued.
	paused         bool
	queuedEvents   []scheduledEvent
	queuedCommands []*operation

	phaseDraws, electionDraws, tickJitterDraws, diskDraws, crashDraws, corruptionDraws random.Stream
	bugs                                                                               store.Bugs
}

func newMachine(w *World, id uint64) *machine {
	seed := w.config.Seed
	m := &machine{
		w: w, id: id, engine: engine.NewMemory(),
		phaseDraws:      random.New(seed, "tick", id),
		electionDraws:   random.New(seed, "timer", id),
		bugs:            bugsOf(w.config),
		tickJitterDraws: random.New(seed, "late", id), diskDraws: random.New(seed, "disk", id),
		crashDraws: random.New(seed, "crash", id), corruptionDraws: random.New(seed, "rot", id),
		clock: newClock(w.config, id),
	}
	m.rules = m.newChangedRules()
	if w.inspector != nil && w.inspector.storeID == id {
		m.inspector = w.inspector
	}
	m.recorder = record.Recorder{
		Wanted: func() bool { return w.observed }, Add: func(e *sessionpb.Event) { w.emit(id, e) }, PeerState: m.peerState, Entries: &w.entries,
		StateDigests: true,
	}
	return m
}

// storeConfig returns the store's configuration, with an election timeout that draws no random numbers; see start.
func (m *machine) storeConfig(reader engine.Reader) store.Config {
	cfg := store.DefaultConfig()
	options := m.w.config.Raft
	ticksMin := int(options.ElectionTicksMin)
	cfg.StoreID = m.id
	cfg.Engine = reader
	cfg.Now = m.localNow
	cfg.HeartbeatTicks = int(options.HeartbeatTicks)
	cfg.ElectionTicksMin = ticksMin
	cfg.DrawElectionTicks = func(uint64) int { return ticksMin }
	cfg.PreVote, cfg.CheckQuorum, cfg.LeaseReads = options.PreVote, options.CheckQuorum, options.LeaseReads
	cfg.TickMicros = options.BaseTickMicros
	cfg.HibernateAfterTicks = int(options.HibernateTicks)
	cfg.RegionBytesMax = options.RegionBytesMax
	cfg.LogEntriesMax, cfg.LogEntriesKept = int(options.LogEntriesMax), int(options.LogEntriesKept)
	cfg.SessionTicks = int(min(options.SessionTicks, math.MaxInt32))
	cfg.Limits = m.w.limits()
	cfg.AllocateID = m.newID
	cfg.AllocatorOf = m.w.allocatorOf
	cfg.Stores = m.w.storeIDs
	cfg.CanReach = m.hasConnectionTo
	cfg.ProbesMembers = options.Live
	cfg.FixedTimers = true
	cfg.Incarnation = m.starts
	cfg.NeverRan = m.starts == 1
	cfg.CommandCache = &m.w.commands
	cfg.Bugs = m.bugs
	return cfg
}

// bootstrap writes the initial contents of an empty engine and starts the store.
func (m *machine) bootstrap(first *engine.Batch) error {
	if err := m.engine.Write(first); err != nil {
		return fmt.Errorf("bootstrap S%d: %w", m.id, err)
	}
	if err := m.engine.Sync(); err != nil {
		return fmt.Errorf("bootstrap S%d: %w", m.id, err)
	}
	return m.start()
}

// start opens the store and starts its ticks. It first syncs what an earlier process wrote: a store must not lose what it
// has read.
func (m *machine) start() error {
	m.starts++
	if err := m.engine.Sync(); err != nil {
		return fmt.Errorf("S%d cannot start: %w", m.id, err)
	}
	cfg := m.storeConfig(m.engine)
	cfg.TraceRaft, cfg.LogRaft = m.w.traceRaft, m.w.logRaft
	ticksMin := cfg.ElectionTicksMin
	cfg.DrawElectionTicks = func(uint64) int { return ticksMin + int(m.electionDraws.Below(uint64(ticksMin))) }
	s, err := m.open(cfg)
	if err != nil {
		return fmt.Errorf("S%d cannot start: %w", m.id, err)
	}
	m.store, m.stoppedReason = s, ""
	if m.w.uses(joinedMessages) {
		m.outbox = store.NewOutbox(s, m.w.sendMessage)
	}
	if m.w.observed {
		m.recorder.Observe(s)
	}
	phase := int64(m.phaseDraws.Below(uint64(m.w.config.Raft.BaseTickMicros)))
	m.startTicker(phase)
	return nil
}

// openReadOnly returns the running store, or, while it is down, one opened on the contents of its disk. That one draws no
// random numbers, and has no planted bugs: what is on the disk is not lost before a store with a bug reads it.
func (m *machine) openReadOnly() (*store.Store, error) {
	if m.store != nil {
		return m.store, nil
	}
	cfg := m.storeConfig(m.engine)
	cfg.Bugs = 0
	return m.open(cfg)
}

// tick is one base tick, for all regions.
func (m *machine) tick() {
	m.scheduleNextTick()
	m.runGuarded(m.tickStore)
}

func (m *machine) tickStore() {
	m.inspector.input(0, nil)
	if m.w.uses(transportReports) {
		m.reportLinks()
	}
	if m.w.observed {
		m.recorder.Tick(m.store.RegionIDs())
	} else {
		m.store.Tick()
	}
	if m.rules != nil {
		m.rules.AfterTick(m.store)
	}
	m.processReady()
}

func (m *machine) step(message store.Message) error {
	if m.rules != nil {
		return m.rules.Step(m.store, message)
	}
	return m.store.Step(message)
}

// processReady follows every input. In a run with a delay before each Ready, further inputs can come first.
func (m *machine) processReady() {
	switch delay := m.w.config.Raft.ReadyDelayMicros; {
	case delay == 0:
		m.handleReadies()
	case !m.collectsInputs:
		m.collectsInputs = true
		m.w.queue.add(scheduledEvent{due: m.w.now + delay, kind: eventReadyDue, store: uint32(m.id - 1)})
	}
}

func (m *machine) readyDue() {
	m.collectsInputs = false
	m.runGuarded(m.handleReadies)
}

// roundsMax is far more Readies than one input causes, apart from those that write or are full.
const roundsMax = 10_000

// handleReadies does the work that the store has after its inputs. If there is nothing to write, it completes at once;
// otherwise it continues in finishWrite.
func (m *machine) handleReadies() {
	rounds := 0
	for !m.write.busy {
		rd, ok := m.store.Ready()
		if m.inspector.ready(&rd, ok); !ok {
			break
		}
		m.send(rd.Messages)
		if m.bugs.Has(store.BugSendBeforeSync) {
			m.send(rd.MessagesAfterSync)
			rd.MessagesAfterSync = nil
		}
		if rd.MustSync || rd.Batch != nil && rd.Batch.Len() > 0 {
			m.startWrite(rd)
			break
		}
		m.send(rd.MessagesAfterSync)
		m.advance()
		if !rd.Full {
			rounds++
		}
		if rounds > roundsMax {
			panic(fmt.Sprintf("S%d has one Ready after the other without any input", m.id))
		}
	}
	if m.w.uses(earlyResponses) {
		m.store.Respond()
	}
	m.startPeriod()
	if m.w.observed {
		for _, id := range m.store.RegionIDs() {
			m.recorder.ProgressChanged(id)
		}
	}
}

func (m *machine) send(messages []store.Message) {
	for i := range messages {
		m.inspector.sending()
		if m.outbox == nil {
			m.w.sendMessage(&messages[i])
		}
	}
	if m.outbox != nil {
		m.outbox.Send(messages)
	}
}

func (m *machine) startPeriod() {
	if m.outbox != nil && m.outbox.StartPeriod() {
		m.w.queue.add(scheduledEvent{due: m.w.now + store.OutboxPeriodMicros, kind: eventPeriodEnds, store: uint32(m.id - 1)})
	}
}

func (m *machine) endPeriod() {
	m.outbox.EndPeriod()
	m.startPeriod()
}

func (m *machine) advance() {
	m.inspector.advancing()
	if m.rules != nil {
		m.rules.Advance(m.store)
	} else {
		m.store.Advance()
	}
}

// stopProcess ends the process without warning and removes its scheduled events. Its clients get no response. A pause or a
// pending crash ends, too.
func (m *machine) stopProcess() {
	m.store, m.outbox, m.write = nil, nil, write{}
	m.collectsInputs = false
	m.unanswered = 0
	m.inspector.stopped()
	m.paused, m.queuedCommands = false, nil
	m.pending.crashMoment, m.pending.crashDurability = 0, 0
	m.w.queue.remove(m.isOwnEvent)
}

// isOwnEvent reports whether an event ends with the store's process.
func (m *machine) isOwnEvent(e *scheduledEvent) bool {
	switch e.kind {
	case eventTick, eventWritten, eventSynced, eventQueuedCommand, eventPeriodEnds, eventReadyDue:
		return uint64(e.store)+1 == m.id
	}
	return false
}

// stopWithReason stops a store that cannot continue. The contents of its disk stay.
func (m *machine) stopWithReason(reason string) {
	m.stopProcess()
	m.stoppedReason = reason
	if m.w.observed {
		m.w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_StoreStopped{
			StoreStopped: &sessionpb.StoreStopped{Reason: reason, Store: m.state()}}})
	}
	m.emitPendingFaults()
}

// The user's actions on stores.

// addStore starts a new store without any region.
func (w *World) addStore() error {
	id := uint64(len(w.machines)) + 1
	if id > storesMax {
		return fmt.Errorf("the cluster already has %d stores, which is the limit", storesMax)
	}
	m := newMachine(w, id)
	if err := m.bootstrap(store.BootstrapStore(id, clusterID)); err != nil {
		return err
	}
	w.machines = append(w.machines, m)
	if w.observed {
		w.emit(id, &sessionpb.Event{Body: &sessionpb.Event_StoreAdded{StoreAdded: &sessionpb.StoreAdded{Store: m.state()}}})
	}
	m.processReady()
	return nil
}

// restartStore starts a store on the contents of its disk, or on an empty disk. If the store cannot start, the restart is
// still valid: the store stops, and reports why.
func (w *World) restartStore(id uint64, wiped bool) error {
	m, err := w.storeByID(id)
	switch {
	case err != nil:
		return err
	case m.store != nil:
		return fmt.Errorf("S%d is already up", id)
	}
	if wiped {
		if err := m.wipe(); err != nil {
			return err
		}
	}
	if err := m.start(); err != nil {
		m.stopWithReason(err.Error())
		return nil
	}
	if w.observed {
		w.emit(id, &sessionpb.Event{Body: &sessionpb.Event_StoreStarted{
			StoreStarted: &sessionpb.StoreStarted{Store: m.state(), Wiped: wiped}}})
	}
	m.runGuarded(m.processReady)
	return nil
}

// wipe replaces the engine with an empty one that holds only the store's identity.
func (m *machine) wipe() error {
	m.engine = engine.NewMemory()
	if err := m.engine.Write(store.BootstrapStore(m.id, clusterID)); err != nil {
		return fmt.Errorf("wipe S%d: %w", m.id, err)
	}
	return nil
}

// regionWithTimer resolves region 0 to the first region on the store.
func (m *machine) regionWithTimer(regionID uint64) (uint64, error) {
	if regionID != 0 {
		return regionID, nil
	}
	if held := m.store.RegionIDs(); len(held) > 0 {
		return held[0], nil
	}
	return 0, fmt.Errorf("S%d has no peer of any region, and so no election timer", m.id)
}

func (w *World) timeOutStore(storeID, regionID uint64) error {
	m, err := w.runningStore(storeID)
	if err != nil {
		return err
	}
	if regionID, err = m.regionWithTimer(regionID); err != nil {
		return err
	}
	position := len(w.outbox)
	m.inspector.input(regionID, nil)
	if w.observed {
		w.emit(storeID, &sessionpb.Event{Body: &sessionpb.Event_TimedOut{TimedOut: &sessionpb.TimedOut{RegionId: regionID}}})
	}
	m.runGuarded(func() {
		if err = m.store.Campaign(regionID); err != nil {
			w.retract(position)
			return
		}
		m.processReady()
	})
	return err
}

func (w *World) setElectionTimeout(a *sessionpb.SetElectionTimeout) error {
	m, err := w.runningStore(a.GetStoreId())
	if err != nil {
		return err
	}
	regionID, err := m.regionWithTimer(a.GetRegionId())
	if err != nil {
		return err
	}
	if err := m.store.SetElectionTimeout(regionID, int(a.GetTimeoutTicks())); err != nil {
		return err
	}
	if w.observed {
		w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_ElectionTimeoutSet{
			ElectionTimeoutSet: &sessionpb.ElectionTimeoutSet{Timer: record.Timer(regionID, m.store.ElectionTimer(regionID))}}})
	}
	return nil
}

// A paused store behaves like a process in a long garbage collection, or on a virtual machine that is being migrated. What
// becomes due for it is queued and happens when it is resumed, in order: missed ticks as a single one, the work of its disk,
// messages, and commands, even if their clients have given up. To the other stores it only looks slow.

// Paused reports whether a store is paused.
func (w *World) Paused(id uint64) bool {
	m := w.machine(id)
	return m != nil && m.paused
}

func (w *World) pauseStore(id uint64) error {
	m, err := w.upStore(id)
	switch {
	case err != nil:
		return err
	case m.paused:
		return fmt.Errorf("S%d is already paused", id)
	}
	m.paused = true
	w.queue.remove(func(e *scheduledEvent) bool {
		own := m.isOwnEvent(e)
		if own {
			m.queuedEvents = append(m.queuedEvents, *e)
		}
		return own
	})
	if w.observed {
		w.emit(id, &sessionpb.Event{Body: &sessionpb.Event_StorePaused{StorePaused: &sessionpb.StorePaused{}}})
	}
	return nil
}

func (w *World) resumeStore(id uint64) error {
	m, err := w.upStore(id)
	switch {
	case err != nil:
		return err
	case !m.paused:
		return fmt.Errorf("S%d is not paused", id)
	}
	m.paused = false
	if w.observed {
		w.emit(id, &sessionpb.Event{Body: &sessionpb.Event_StoreResumed{StoreResumed: &sessionpb.StoreResumed{}}})
	}
	for _, e := range m.drainQueued() {
		if e.kind == eventArrival {
			w.releaseAt(e.slot, w.now)
			continue
		}
		e.due = max(e.due, w.now)
		w.queue.add(e)
	}
	return nil
}

// drainQueued empties the queue of a paused store and returns the events in the order in which they were due.
func (m *machine) drainQueued() []scheduledEvent {
	queued := m.queuedEvents
	m.queuedEvents = nil
	sort.Slice(queued, func(i, j int) bool {
		return cmp.Or(cmp.Compare(queued[i].due, queued[j].due), cmp.Compare(queued[i].order, queued[j].order)) < 0
	})
	return queued
}

// queueWhilePaused queues a message that arrived at a paused store.
func (m *machine) queueWhilePaused(slot uint32) {
	m.queuedEvents = append(m.queuedEvents, scheduledEvent{due: m.w.now, order: m.w.queue.nextOrder(), kind: eventArrival, slot: slot})
}

// unqueueWhilePaused removes a message from the queue of a paused store, if it is there.
func (m *machine) unqueueWhilePaused(slot uint32) {
	m.queuedEvents = slices.DeleteFunc(m.queuedEvents, func(e scheduledEvent) bool { return e.kind == eventArrival && e.slot == slot })
}

// dropQueued loses the messages that were waiting for a paused store, after it has crashed.
func (m *machine) dropQueued() {
	for _, e := range m.drainQueued() {
		if e.kind == eventArrival {
			f := m.w.network.remove(e.slot)
			m.w.loseMessage(&f, sessionpb.LossReason_LOSS_REASON_STORE_DOWN, "")
		}
	}
}

// queueCommand queues a command that was sent to a paused store.
func (m *machine) queueCommand(op *operation) {
	m.queuedCommands = append(m.queuedCommands, op)
	m.queuedEvents = append(m.queuedEvents, scheduledEvent{due: m.w.now, order: m.w.queue.nextOrder(), kind: eventQueuedCommand, store: uint32(m.id - 1)})
}

func (m *machine) deliverNextCommand() {
	op := m.queuedCommands[0]
	m.queuedCommands = m.queuedCommands[1:]
	m.deliverCommand(op)
}
