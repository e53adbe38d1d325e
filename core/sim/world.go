package sim

import (
	"cmp"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"google.golang.org/protobuf/proto"

	"raftplay/core/event/record"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// FirstRegionID is the id of the region that holds all keys when a run starts.
const FirstRegionID = 1

const (
	clusterID = 1
	// The id of a store's first peer is the store's plus peerIDOffset, so that the two are easy to tell apart. Later peers get
	// ids after newPeerIDsAfter.
	peerIDOffset    = 100
	newPeerIDsAfter = 200
)

// World is a simulated cluster. It must not be used by several goroutines at once.
type World struct {
	// config is never modified, only replaced, because events share parts of it.
	config *sessionpb.Config

	now   int64
	steps uint64
	queue eventQueue
	// last is the event that the last step handled.
	last scheduledEvent

	machines []*machine // by store id - 1
	network  network
	clients  clients
	// workloadClients are by number - 1. When the workloads change, they continue with the new ones.
	workloadClients []*workloadClient
	replacement     *storeReplacement // in progress, or nil
	balancing       *balancing        // likewise
	balanceProgress *sessionpb.BalanceProgress
	lastWriteID     uint64
	// lastIDs are the largest region and peer ids in use.
	lastIDs [store.PeerID + 1]uint64
	// allocators has the store that has allocated each region id.
	allocators map[uint64]uint64
	counts     Counts
	kept       keptRun

	observers     []Observer
	observed      bool
	seq           uint64
	eventsAtStart uint64
	outbox        []*sessionpb.Event
	publishing    bool
	entries       record.EntryCache
	commands      store.CommandCache
	inspector     *Inspector // or nil

	violatedAssumptions []string
	// sending is that of a MessageObserver, or nil.
	sending func(*store.Message)
	// traceRaft is store.Config.TraceRaft.
	traceRaft func(regionID uint64, e *raft.TracingEvent)
	// logRaft is store.Config.LogRaft.
	logRaft func(storeID, regionID, peerID uint64) store.RaftLogger
}

// Counts are totals since the start of the run. They are counted with and without observers.
type Counts struct {
	MessagesSent, MessagesLost, OperationsStarted, OperationsEnded uint64
}

// New returns a world at time 0 with every store running, except for those that a given log marks as down. It copies the
// configuration. Before New returns, observers receive RunStarted with sequence number 1, followed by the assumptions of Raft that
// the configuration violates.
func New(cfg *sessionpb.Config, observers ...Observer) (*World, error) {
	if err := Validate(cfg); err != nil {
		return nil, err
	}
	w := &World{config: proto.CloneOf(cfg)}
	for _, o := range observers {
		if tracer, is := o.(RaftTracer); is {
			w.traceRaft = tracer.TraceRaft
		}
		if reader, is := o.(RaftLogObserver); is {
			w.logRaft = reader.LogRaft
		}
		if reader, is := o.(MessageObserver); is {
			w.sending = reader.Sending
		}
		if keeper, is := o.(actionKeeper); is {
			w.kept = keptRun{keeper: keeper, config: w.config}
		}
	}
	stores := int(cfg.GetStores())
	members := cmp.Or(int(cfg.GetMembers()), stores)
	w.clients.userID = userClientID
	w.network.init(cfg.GetSeed())
	w.applyLinkSettings()
	w.lastIDs[store.RegionID], w.lastIDs[store.PeerID] = FirstRegionID, newPeerIDsAfter
	w.allocators = map[uint64]uint64{}
	region := firstRegion(members)
	w.entries.Given, w.entries.GivenCommand = GivenEntries(cfg), givenCommands(cfg)
	for id := uint64(1); id <= uint64(stores); id++ {
		first := store.BootstrapStore(id, clusterID)
		if id <= uint64(members) {
			first = store.BootstrapWithRegion(id, clusterID, region)
		}
		m := newMachine(w, id)
		w.machines = append(w.machines, m)
		if len(cfg.GetGivenLogs()) > 0 {
			first = bootstrapGivenLog(cfg, id, region)
		}
		if err := m.bootstrap(first); err != nil {
			return nil, err
		}
		if err := m.takeGivenRole(); err != nil {
			return nil, err
		}
	}
	w.Observe(observers...)
	if w.observed {
		w.emit(0, &sessionpb.Event{Body: &sessionpb.Event_RunStarted{
			RunStarted: &sessionpb.RunStarted{Config: w.config, Stores: w.storeStates()}}})
	}
	w.reportViolatedAssumptions(nil)
	w.publish()
	w.eventsAtStart = uint64(1 + len(w.violatedAssumptions))
	w.startWorkloadClients()
	return w, nil
}

// newID is store.Config.AllocateID.
func (m *machine) newID(kind store.IDKind) uint64 {
	m.w.lastIDs[kind]++
	id := m.w.lastIDs[kind]
	if kind == store.RegionID {
		m.w.allocators[id] = m.id
	}
	return id
}

// allocatorOf is store.Config.AllocatorOf. Only the past matters, because no store gets an id once a command has named it.
func (w *World) allocatorOf(regionID uint64) uint64 { return w.allocators[regionID] }

// storeIDs is store.Config.Stores.
func (w *World) storeIDs() (ids []uint64) {
	for _, m := range w.machines {
		ids = append(ids, m.id)
	}
	return ids
}

// firstRegion returns region 1: all keys, with a voter on each of the first stores.
func firstRegion(members int) *metapb.Region {
	region := &metapb.Region{Id: FirstRegionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for id := uint64(1); id <= uint64(members); id++ {
		region.Peers = append(region.Peers, &metapb.Peer{
			Id: peerIDOffset + id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	return region
}

// Now returns the virtual time since the start of the run, in microseconds.
func (w *World) Now() int64 { return w.now }

// Steps returns the number of steps since the start of the run.
func (w *World) Steps() uint64 { return w.steps }

// Config returns the current configuration, including changes by actions. It must not be modified.
func (w *World) Config() *sessionpb.Config { return w.config }

func (w *World) Counts() Counts {
	c := w.counts
	c.MessagesSent, c.OperationsStarted = w.network.lastID, w.clients.lastID
	return c
}

// MessagesInFlight returns the number of messages in flight, including held ones and those that will be lost.
func (w *World) MessagesInFlight() int { return w.network.count() }

// Stores returns the number of stores, running or not. Their ids start at 1 without gaps.
func (w *World) Stores() int { return len(w.machines) }

// Store returns a running store, or nil. It may only be read.
func (w *World) Store(id uint64) *store.Store {
	if m := w.machine(id); m != nil {
		return m.store
	}
	return nil
}

// Unanswered returns the number of commands that a store has taken since its start, and not responded to.
func (w *World) Unanswered(storeID uint64) int {
	if m := w.machine(storeID); m != nil {
		return m.unanswered
	}
	return 0
}

// Leader returns the store of the first region's leader, or 0.
func (w *World) Leader() uint64 { return w.LeaderOf(FirstRegionID) }

// LeaderOf returns the store of a region's leader, or 0. If a partition has left several leaders, it is the one with the
// newest term.
func (w *World) LeaderOf(regionID uint64) uint64 {
	leader, newest := uint64(0), uint64(0)
	for _, m := range w.machines {
		if m.store == nil {
			continue
		}
		if role, term, _ := m.store.Role(regionID); role == raft.StateLeader && term > newest {
			leader, newest = m.id, term
		}
	}
	return leader
}

func (w *World) machine(id uint64) *machine {
	if id < 1 || id > uint64(len(w.machines)) {
		return nil
	}
	return w.machines[id-1]
}

// NextDue returns when the next step is due. ok is false if nothing is scheduled.
func (w *World) NextDue() (micros int64, ok bool) {
	e, op := w.nextDue()
	switch {
	case op != nil:
		return op.due, true
	case e != nil:
		return e.due, true
	}
	return 0, false
}

// nextDue returns the next operation to time out or the next scheduled event, whichever is due first; both are nil if there
// is neither.
func (w *World) nextDue() (*scheduledEvent, *operation) {
	e, op := w.queue.first(), w.clients.nextToTimeOut()
	if op != nil && (e == nil || op.due < e.due || op.due == e.due && op.order < e.order) {
		return nil, op
	}
	return e, nil
}

// Step advances the time to the next event and handles it, with everything that follows from it immediately. It returns
// false if nothing is scheduled.
func (w *World) Step() bool {
	e, op := w.nextDue()
	switch {
	case op != nil:
		w.last = scheduledEvent{due: op.due, order: op.order, kind: eventTimeout}
	case e != nil:
		w.last = w.queue.pop()
	default:
		return false
	}
	w.now = w.last.due
	w.steps++
	switch w.last.kind {
	case eventTick:
		w.machines[w.last.store].tick()
	case eventArrival:
		w.deliverOrLose(w.last.slot, false)
	case eventWritten:
		w.machines[w.last.store].writeDone()
	case eventSynced:
		w.machines[w.last.store].syncDone()
	case eventTimeout:
		w.timeOutOperation(op)
	case eventLateDuplicate:
		w.workloadClients[w.last.slot-1].sendLateDuplicate(w)
	case eventClientWakes:
		w.workloadClients[w.last.slot-1].wake(w)
	case eventPeriodEnds:
		w.machines[w.last.store].endPeriod()
	case eventReadyDue:
		w.machines[w.last.store].readyDue()
	case eventQueuedCommand:
		w.machines[w.last.store].deliverNextCommand()
	}
	w.finishTurn()
	return true
}

// finishTurn follows each step and each action.
func (w *World) finishTurn() {
	w.continueReplacement()
	w.continueBalance()
	w.sendWaitingCommands()
	w.publish()
}

// Busy reports whether a message is moving or a disk is writing.
func (w *World) Busy() bool {
	if w.network.count() > w.network.heldNow {
		return true
	}
	for _, m := range w.machines {
		if (m.write.busy || m.collectsInputs) && !m.paused {
			return true
		}
	}
	return false
}

var (
	errNothingDue = errors.New("nothing will happen on its own: every store is down or paused")
	errNoMessage  = errors.New("no message will arrive: no running store sends any")
)

// Reached reports whether the run has reached a position: a number of steps and a time, or a time alone, which means after
// everything that is due by then. In the revision of a run, steps and time agree. Where they do not, the time counts,
// so that an action comes after everything that its user had seen by then.
func (w *World) Reached(steps uint64, micros int64, byTime bool) bool {
	due, ok := w.NextDue()
	return !ok || due > micros || due == micros && !byTime && w.steps == steps
}

// AdvanceTo advances the clock without handling events. It fails if an event is due before the given time, or if that time
// has passed.
func (w *World) AdvanceTo(micros int64) error {
	if micros < w.now {
		return fmt.Errorf("the run is at %s and does not go back to %s", millis(w.now), millis(micros))
	}
	if due, ok := w.NextDue(); ok && due < micros {
		return fmt.Errorf("something is due at %s, before %s", millis(due), millis(micros))
	}
	w.now = micros
	return nil
}

// RunUntil handles all events that are due up to and including the given time, and advances the clock to it.
func (w *World) RunUntil(micros int64) {
	w.RunWhile(micros, func() bool { return true })
	w.now = max(w.now, micros)
}

// RunWhile handles events while the condition holds, but none that are due after the deadline. It reports whether the
// condition has ceased to hold.
func (w *World) RunWhile(deadlineMicros int64, condition func() bool) bool {
	for condition() {
		due, ok := w.NextDue()
		if !ok || due > deadlineMicros {
			return false
		}
		w.Step()
	}
	return true
}

// StepThroughTick handles events up to and including the next tick of a store, or, for store 0, of any store.
func (w *World) StepThroughTick(storeID uint64) error {
	if storeID != 0 {
		if _, err := w.runningStore(storeID); err != nil {
			return err
		}
	}
	for w.Step() {
		if w.last.kind == eventTick && (storeID == 0 || uint64(w.last.store)+1 == storeID) {
			return nil
		}
		if storeID != 0 && w.machines[storeID-1].store == nil {
			return fmt.Errorf("S%d stopped before its next tick", storeID)
		}
	}
	return errNothingDue
}

// deliveryWaitMicrosMax limits how long StepThroughDelivery waits for a message.
const deliveryWaitMicrosMax = 60_000_000

// StepThroughDelivery handles events until the next message is delivered or lost.
func (w *World) StepThroughDelivery() error {
	ended := w.network.ended
	if !w.RunWhile(w.now+deliveryWaitMicrosMax, func() bool { return w.network.ended == ended }) {
		return errNoMessage
	}
	return nil
}
