package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
)

// userClientID is the client id of the user's commands. Its sequence counts the writes that name no client themselves.
const userClientID = 1

// clients keeps the operations of all clients, of the user as well as of workloads.
type clients struct {
	// queues hold the operations that have not ended, one queue for each length of timeout.
	queues []timeoutQueue
	// recent are the operations that ended last, oldest first.
	recent   []*operation
	lastID   uint64
	sequence uint64
	// userID is userClientID until a region evicts that session.
	userID uint64
	// waiting are the user's commands that no store has at present, in the order in which they are sent.
	waiting  []*userCommand
	sessions []*userSession
	takenIDs map[uint64]bool
}

// timeoutQueue holds the operations with the same timeout, which therefore time out in the order in which they started.
// Ended operations are only removed from the front.
type timeoutQueue struct {
	timeoutMicros int64
	open          []*operation
}

type operation struct {
	id      uint64
	toStore uint64
	request *raftcmdpb.RaftCommandRequest
	started int64
	due     int64
	order   uint64
	// client is nil for the user's operations. retryOf is the id of the first attempt, or 0.
	client  *workloadClient
	retryOf uint64
	// command is set for an operation that the client retries, and for its attempts. Only the operation itself is visible.
	command  *userCommand
	ended    bool
	endedAt  int64
	response *raftcmdpb.RaftCommandResponse
}

// recentMax is how many ended operations a keyframe holds.
const recentMax = 100

// failure returns the error with which an operation has ended, or nil.
func (op *operation) failure() *errorpb.Error {
	if op == nil {
		return nil
	}
	return op.response.GetHeader().GetError()
}

func (op *operation) isAttempt() bool { return op.command != nil && op.command.op != op }

// isAbandoned reports whether nobody waits for a response to the operation any more.
func (op *operation) isAbandoned() bool { return op.ended || op.command != nil && op.command.op.ended }

func (c *clients) end(op *operation, now int64, response *raftcmdpb.RaftCommandResponse) {
	op.ended, op.endedAt, op.response = true, now, response
	if len(c.recent) == 2*recentMax {
		c.recent = append(c.recent[:0], c.recent[recentMax:]...)
	}
	c.recent = append(c.recent, op)
}

func (c *clients) add(op *operation) {
	timeoutMicros := op.due - op.started
	for i := range c.queues {
		if c.queues[i].timeoutMicros == timeoutMicros {
			c.queues[i].open = append(c.queues[i].open, op)
			return
		}
	}
	c.queues = append(c.queues, timeoutQueue{timeoutMicros: timeoutMicros, open: []*operation{op}})
}

// extend postpones an operation's timeout.
func (c *clients) extend(op *operation, micros int64) {
	for i := range c.queues {
		c.queues[i].open = slices.DeleteFunc(c.queues[i].open, func(o *operation) bool { return o == op })
	}
	op.due += micros
	c.add(op)
}

// nextToTimeOut returns the operation that times out first, or nil.
func (c *clients) nextToTimeOut() *operation {
	var next *operation
	kept := c.queues[:0]
	for _, q := range c.queues {
		for len(q.open) > 0 && q.open[0].ended {
			q.open[0] = nil
			q.open = q.open[1:]
		}
		if len(q.open) == 0 {
			continue
		}
		kept = append(kept, q)
		if op := q.open[0]; next == nil || op.due < next.due || op.due == next.due && op.order < next.order {
			next = op
		}
	}
	clear(c.queues[len(kept):])
	c.queues = kept
	return next
}

// find returns an operation that has not ended, or ended recently, or nil.
func (c *clients) find(id uint64) *operation {
	for _, op := range c.known() {
		if op.id == id {
			return op
		}
	}
	return nil
}

// SentByWorkload reports whether a workload client sent an operation that is in progress or has ended recently.
func (w *World) SentByWorkload(operationID uint64) bool {
	if operationID == 0 {
		return false
	}
	op := w.clients.find(operationID)
	return op != nil && op.client != nil
}

// known returns the operations that have not ended and those that ended recently, ordered by id.
func (c *clients) known() []*operation {
	known := slices.Clone(c.recent[max(0, len(c.recent)-recentMax):])
	for _, q := range c.queues {
		for _, op := range q.open {
			if !op.ended && !op.isAttempt() {
				known = append(known, op)
			}
		}
	}
	slices.SortFunc(known, func(a, b *operation) int { return cmp.Compare(a.id, b.id) })
	return known
}

// propose sends a command from the user to a store. The caller must not change the request afterwards; its header is copied.
func (w *World) propose(p *sessionpb.Propose) (operationID uint64, err error) {
	request := withOwnHeader(p.GetRequest())
	h := request.Header
	if p.GetRetry() {
		return w.startUserCommand(request, p.GetFollowKey())
	}
	m, err := w.route(p.GetStoreId(), request)
	if err != nil {
		return 0, err
	}
	needsID := h.Client == 0 && request.GetAdmin() == nil && raftcmdpb.IsWrite(request) && !p.GetWithoutSession()
	if needsID {
		h.Client, h.Sequence = w.clients.userID, w.clients.sequence+1
	}
	if err := store.CheckRequest(request, storeLimits()); err != nil {
		return 0, err
	}
	if err := w.checkPeerChanges(request.Admin); err != nil {
		return 0, err
	}
	if needsID {
		w.clients.sequence++
	}
	op := &operation{request: request}
	w.startOperation(m, op, w.config.ClientTimeoutMicros)
	return op.id, nil
}

// startOperation sends an operation's request to a store.
func (w *World) startOperation(m *machine, op *operation, timeoutMicros int64) {
	op.toStore = m.id
	w.addOperation(op, timeoutMicros)
	m.receiveCommand(op)
}

// addOperation gives an operation its id and starts its timeout.
func (w *World) addOperation(op *operation, timeoutMicros int64) {
	w.clients.lastID++
	op.id = w.clients.lastID
	w.startTimeout(op, timeoutMicros)
	if w.observed {
		w.emit(op.toStore, &sessionpb.Event{Body: &sessionpb.Event_OperationStarted{
			OperationStarted: &sessionpb.OperationStarted{Operation: op.toProto()}}})
	}
}

func (w *World) startTimeout(op *operation, micros int64) {
	op.started, op.due, op.order = w.now, w.now+micros, w.queue.nextOrder()
	w.clients.add(op)
}

func (m *machine) receiveCommand(op *operation) {
	if m.paused {
		m.queueCommand(op)
	} else {
		m.deliverCommand(op)
	}
}

// deliverCommand is called when an operation's request reaches its store.
func (m *machine) deliverCommand(op *operation) {
	w, responses := m.w, 0
	callback := func(response *raftcmdpb.RaftCommandResponse) {
		if responses++; responses > 1 {
			w.Report(&sessionpb.Violation{
				Check: "one response per operation", Message: fmt.Sprintf("S%d responds to operation %d a second time", m.id, op.id),
				RegionId: op.request.GetHeader().GetRegionId(), StoreIds: []uint64{m.id}})
			return
		}
		m.unanswered--
		m.inspector.called(op, response)
		w.endOperation(op, response)
	}
	m.runGuarded(func() {
		m.inspector.command(op)
		if m.outbox != nil {
			m.outbox.Proposed()
		}
		m.unanswered++
		m.store.Propose(op.request, callback)
		m.inspector.amend()
		m.processReady()
	})
}

// endOperation ends an operation with a response. Responses after the timeout are ignored.
func (w *World) endOperation(op *operation, response *raftcmdpb.RaftCommandResponse) {
	if op.ended {
		return
	}
	if op.isAttempt() {
		op.ended = true
		op.command.onResponse(w, op, response)
		return
	}
	w.clients.end(op, w.now, response)
	if evicted := op.failure().GetClientForgotten(); evicted.GetClient() == w.clients.userID {
		w.clients.userID = w.newClientID(evicted.GetFloor())
	}
	w.counts.OperationsEnded++
	if w.observed {
		w.emit(op.toStore, &sessionpb.Event{Body: &sessionpb.Event_OperationEnded{
			OperationEnded: &sessionpb.OperationEnded{Id: op.id, Response: response}}})
	}
	if op.client != nil {
		op.client.onResponse(w, op)
	}
	if op.command != nil && op.command.session != nil {
		op.command.session.busy = false
	}
}

// timeOutOperation ends an operation whose client has waited too long: the outcome is unknown.
func (w *World) timeOutOperation(op *operation) {
	w.inspector.Touch()
	waited := w.now - op.started
	if op.command != nil && !op.isAttempt() {
		if op.command.overtaken {
			op.command.overtaken = false
			w.clients.extend(op, w.commandTimeoutMicros())
			return
		}
		w.endOperation(op, op.command.failed(op.command.timeoutError(w, waited)))
		return
	}
	w.endOperation(op, &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{
		Client: op.request.Header.Client, Sequence: op.request.Header.Sequence, RegionId: op.request.Header.RegionId,
		Error: &errorpb.Error{
			Message: "no response within " + millis(waited) + "; the outcome is unknown",
			Outcome: errorpb.Outcome_OUTCOME_MAY_APPLY,
			Reason:  &errorpb.Error_Timeout{Timeout: &errorpb.Timeout{WaitedMicros: waited}},
		},
	}})
}

func (op *operation) toProto() *sessionpb.Operation {
	message := &sessionpb.Operation{
		Id: op.id, ToStore: op.toStore, Request: op.request, StartedMicros: op.started,
		Response: op.response, EndedMicros: op.endedAt, RetryOf: op.retryOf, AnyStore: op.command != nil,
	}
	if op.client != nil {
		message.WorkloadClient = op.client.number
	}
	return message
}

// withOwnHeader returns a command that shares all with the given one but its header, which is never nil, and may be completed.
func withOwnHeader(given *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandRequest {
	h := given.GetHeader()
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{
			RegionId: h.GetRegionId(), RegionEpoch: h.GetRegionEpoch(), Client: h.GetClient(), Sequence: h.GetSequence(), ReadMode: h.GetReadMode(),
			InSequence: h.GetInSequence(),
		},
		Requests: given.GetRequests(), Compares: given.GetCompares(), Status: given.GetStatus(), Admin: given.GetAdmin(),
	}
}

// route returns the machine that a command goes to, and sets the region and epoch in its header if they are missing, as a
// client library with perfect knowledge would.
//
// The region is the one that holds the command's first key, at the newest epoch that any running store knows; without keys,
// it is the first region. Store 0 is the store of the region's newest leader, or else the first running store with a peer of
// the region, or else the first running store. The epoch is the one that this store knows.
func (w *World) route(storeID uint64, request *raftcmdpb.RaftCommandRequest) (*machine, error) {
	h := request.Header
	if h.RegionId == 0 {
		h.RegionId = w.regionOf(request)
	}
	m, err := w.targetStore(storeID, h.RegionId)
	if err != nil || h.RegionEpoch != nil {
		return m, err
	}
	region := m.initializedRegion(h.RegionId)
	if region == nil {
		region = w.newestRegion(func(r *metapb.Region) bool { return r.GetId() == h.RegionId })
	}
	h.RegionEpoch = region.GetRegionEpoch()
	return m, nil
}

// regionOf returns the region that holds a command's first key, or the first region.
func (w *World) regionOf(request *raftcmdpb.RaftCommandRequest) uint64 {
	for key := range raftcmdpb.Keys(request) {
		if region := w.regionAt(key); region != nil {
			return region.GetId()
		}
		break
	}
	return FirstRegionID
}

// initializedRegion returns a region as a running store knows it, or nil. A peer that waits for its first snapshot does not
// know its region.
func (m *machine) initializedRegion(regionID uint64) *metapb.Region {
	if view, ok := m.store.PeerStatus(regionID); !ok || view.Uninitialized {
		return nil
	}
	return m.store.Region(regionID)
}

func (w *World) targetStore(storeID, regionID uint64) (*machine, error) {
	if storeID != 0 {
		return w.upStore(storeID)
	}
	if leader := w.LeaderOf(regionID); leader != 0 {
		return w.machines[leader-1], nil
	}
	var lowest *machine
	for _, m := range w.machines {
		switch {
		case m.store == nil:
		case m.store.Region(regionID) != nil:
			return m, nil
		case lowest == nil:
			lowest = m
		}
	}
	if lowest == nil {
		return nil, errors.New("every store is down: restart one first")
	}
	return lowest, nil
}

// regionAt returns the region that holds a key, at the newest epoch that any running store knows, or nil.
func (w *World) regionAt(key []byte) *metapb.Region {
	return w.newestRegion(func(r *metapb.Region) bool { return region.Contains(r, key) })
}

// newestRegion returns the matching region with the newest epoch that any running store knows, or nil.
func (w *World) newestRegion(match func(*metapb.Region) bool) *metapb.Region {
	var newest *metapb.Region
	for _, m := range w.machines {
		if m.store == nil {
			continue
		}
		for _, id := range m.store.RegionIDs() {
			newer := region.CompareEpochs(m.store.Region(id), newest) > 0
			if newer && match(m.store.Region(id)) && m.initializedRegion(id) != nil {
				newest = m.store.Region(id)
			}
		}
	}
	return newest
}

// reservedIDMax is the largest id in a command that newID takes into account.
const reservedIDMax = 1 << 53

// checkPeerChanges refuses changes of members on stores that do not exist. It also reserves the ids that a command brings,
// so that newID does not return them again.
func (w *World) checkPeerChanges(admin *raftcmdpb.AdminRequest) error {
	for _, c := range admin.GetChangePeers().GetChanges() {
		if id := c.GetPeer().GetStoreId(); id != 0 {
			if _, err := w.storeByID(id); err != nil {
				return fmt.Errorf("%w; add it first", err)
			}
		}
	}
	for _, c := range admin.GetChangePeers().GetChanges() {
		w.reserveID(store.PeerID, c.GetPeer().GetId())
	}
	w.reserveID(store.RegionID, admin.GetSplit().GetNewRegionId())
	for _, id := range admin.GetSplit().GetNewPeerIds() {
		w.reserveID(store.PeerID, id)
	}
	return nil
}

func (w *World) reserveID(kind store.IDKind, id uint64) {
	if id <= reservedIDMax {
		w.lastIDs[kind] = max(w.lastIDs[kind], id)
	}
}
