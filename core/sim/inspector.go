package sim

import (
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// calledMax is how many of the callbacks that were called an inside has.
const calledMax = 3

// Inside is an encoded insidepb.Inside, and the step of its event.
type Inside struct {
	Step    uint64
	Encoded []byte
}

// Inspector looks inside one store. The store's machine tells it about each input, Ready and callback, and it asks the store for
// the rest. It changes nothing in the run. A nil Inspector ignores what it is told.
//
// While it is among the world's observers, it adds an Inside at each event that may have changed something.
type Inspector struct {
	// Insides are in the order of their events. The caller may remove them.
	Insides []Inside

	w       *World
	storeID uint64
	loop    loopNotes

	// touched is set if something may have changed since the last event that was published.
	touched bool
	// taken are the insides at the events in the outbox.
	taken []takenInside
	// step and events are the position of the last event; see insidepb.Inside.
	step   uint64
	events uint64
}

type takenInside struct {
	event *sessionpb.Event
	items []byte
}

// loopNotes is what has passed through the loop since the store started, as far as it is still of interest.
type loopNotes struct {
	input inputNote
	ready readyNote
	batch batchNote
	// open are the commands whose callbacks have not been called.
	open   []*operation
	called [calledMax]calledNote // oldest first
}

type calledNote struct {
	operation *operation
	response  *raftcmdpb.RaftCommandResponse
	micros    int64
	abandoned bool
}

type inputNote struct {
	exists    bool
	micros    int64
	regionID  uint64
	message   store.Message // unless FromStore is 0
	operation *operation
	// late is set while the input waits for the next Ready.
	late bool
}

type readyNote struct {
	store.Ready
	exists, advanced bool
	micros           int64
	sizeBytes        int
	writeID          uint64
	// applied has pairs of a region and the index up to which the Ready has applied it.
	applied []uint64
	// sent counts Messages, and then MessagesAfterSync.
	sent int
}

// Inspect returns the inspector of a store, which may be added later. It must be called before the first step or action, and once.
func (w *World) Inspect(storeID uint64) *Inspector {
	w.inspector = &Inspector{w: w, storeID: storeID, events: w.eventsAtStart}
	if m := w.machine(storeID); m != nil {
		m.inspector = w.inspector
	}
	return w.inspector
}

// What the machine tells.

// input notes a message, a forced election in a region, or, without either, a tick.
func (i *Inspector) input(regionID uint64, m *store.Message) {
	if i == nil {
		return
	}
	i.touched = true
	i.loop.input = inputNote{exists: true, micros: i.w.now, regionID: regionID, late: i.w.machine(i.storeID).write.busy}
	if m != nil {
		i.loop.input.message = *m
	}
}

func (i *Inspector) command(op *operation) {
	if i != nil {
		i.input(op.request.Header.RegionId, nil)
		i.loop.input.operation = op
		i.loop.open = append(i.loop.open, op)
		i.amend()
	}
}

// ready notes what Store.Ready has returned.
func (i *Inspector) ready(rd *store.Ready, ok bool) {
	if i == nil {
		return
	}
	i.touched, i.loop.input.late = true, false
	if !ok {
		return
	}
	note := readyNote{Ready: *rd, exists: true, micros: i.w.now, sizeBytes: rd.Batch.SizeBytes()}
	s := i.w.Store(i.storeID)
	for _, id := range s.RegionIDs() {
		if index := s.AppliedInReady(id); index > 0 {
			note.applied = append(note.applied, id, index)
		}
	}
	i.loop.ready = note
}

func (i *Inspector) sending() {
	if i != nil {
		i.loop.ready.sent++
	}
}

func (i *Inspector) writing(id uint64) {
	if i != nil {
		i.loop.ready.writeID = id
		i.loop.batch.keep(id, &i.loop.ready.Ready, i.w.now)
	}
}

func (i *Inspector) advancing() {
	if i != nil {
		i.touched, i.loop.ready.advanced = true, true
	}
}

func (i *Inspector) called(op *operation, response *raftcmdpb.RaftCommandResponse) {
	if i == nil {
		return
	}
	open := i.loop.open[:0]
	for _, other := range i.loop.open {
		if other != op {
			open = append(open, other)
		}
	}
	i.loop.open = open
	copy(i.loop.called[:], i.loop.called[1:])
	i.loop.called[calledMax-1] = calledNote{op, response, i.w.now, op.isAbandoned()}
}

func (i *Inspector) stopped() {
	if i != nil {
		i.touched, i.loop = true, loopNotes{}
	}
}

// Touch makes the next event get an Inside in any case.
func (i *Inspector) Touch() {
	if i != nil {
		i.touched = true
	}
}

// Which event an inside belongs to.

// emitted is called for each event that is added to the outbox.
func (i *Inspector) emitted(e *sessionpb.Event) {
	if len(i.w.outbox) == 1 {
		i.taken = nil
	}
	i.touched = i.touched || e.StoreId == i.storeID || i.w.Paused(i.storeID)
	i.amend()
}

// amend makes the present the inside at the newest event, because what has happened since has no event of its own.
func (i *Inspector) amend() {
	if i == nil || !i.touched || len(i.w.outbox) == 0 {
		return
	}
	e := i.w.outbox[len(i.w.outbox)-1]
	if n := len(i.taken); n > 0 && i.taken[n-1].event == e {
		i.taken = i.taken[:n-1]
	}
	i.taken = append(i.taken, takenInside{e, i.encodeItems()})
}

// Event implements Observer.
func (i *Inspector) Event(e *sessionpb.Event) {
	if e.Step != i.step {
		i.step, i.events = e.Step, 0
	}
	if e.GetViolation() == nil {
		i.events++
	}
	i.touched = false
	for _, t := range i.taken {
		if t.event == e {
			i.Insides = append(i.Insides, Inside{i.step, appendNumbers(t.items, 1, i.step, i.events)})
		}
	}
}
