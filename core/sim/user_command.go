package sim

import (
	"fmt"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
)

// userCommand is a command of the user that the client sees through, as server/client does for live clusters: it waits for a
// leader, retries until the outcome is known, and continues a seek or scan in the next region. All of that is one operation,
// whose attempts are not visible.
//
// Like route, the client knows what the stores know, so it asks nobody for the leader.
type userCommand struct {
	op    *operation
	given *raftcmdpb.RaftCommandRequest
	// session gives a write its request id, by which the stores recognize a retry; nil for other commands.
	session *userSession
	read    *region.RangeRead // nil unless the command is one seek or scan
	// followsKey is Propose.follow_key, for a command to which that applies.
	followsKey bool

	attempt  *operation // nil while the command waits
	attempts uint32     // since the last success
	region   *metapb.Region
	regionID uint64 // that the next attempt is for
	retryAt  int64
	// uncertain is set once an attempt may have been applied, or may still be.
	uncertain bool
	// overtaken is set when a change of the region has outdated an attempt. The region works, so the command's time is extended.
	overtaken bool
	lastError *errorpb.Error
}

// userSession numbers writes that follow each other. A region remembers only the last one of each client, so concurrent writes
// have different sessions.
type userSession struct {
	client, sequence uint64
	busy             bool
}

// userSessionsMax bounds the user's concurrent writes. The client ids of workloads begin after those of the sessions.
const userSessionsMax = workloadClientIDsAfter - userClientID - 1

// takeSession returns an idle session with its next sequence.
func (c *clients) takeSession() (*userSession, error) {
	for _, s := range c.sessions {
		if !s.busy {
			s.busy = true
			s.sequence++
			return s, nil
		}
	}
	if len(c.sessions) == userSessionsMax {
		return nil, fmt.Errorf("%d writes have no response yet, which is the limit", userSessionsMax)
	}
	s := &userSession{client: userClientID + 1 + uint64(len(c.sessions)), sequence: 1, busy: true}
	c.sessions = append(c.sessions, s)
	return s, nil
}

// startUserCommand starts a command whose header has no request id.
func (w *World) startUserCommand(given *raftcmdpb.RaftCommandRequest, followKey bool) (operationID uint64, err error) {
	if _, err := w.targetStore(0, FirstRegionID); err != nil {
		return 0, err
	}
	if err := w.checkPeerChanges(given.GetAdmin()); err != nil {
		return 0, err
	}
	c := &userCommand{given: given, read: w.newRangeRead(given)}
	// Only a read that the client continues may ask for more than one response can hold.
	if err := store.CheckRequest(given, w.limits()); err != nil && c.read == nil {
		return 0, err
	}
	hasKey := len(given.GetRequests()) > 0 || given.GetAdmin().GetSplit() != nil
	c.followsKey = followKey && hasKey && given.GetHeader().GetRegionId() == 0
	if raftcmdpb.IsWrite(given) {
		if c.session, err = w.clients.takeSession(); err != nil {
			return 0, err
		}
	}
	m, request := c.nextAttempt(w)
	shown := c.newRequest()
	shown.Header.RegionId = c.regionID
	c.op = &operation{request: shown, command: c}
	if m != nil {
		c.op.toStore = m.id
	}
	w.addOperation(c.op, w.commandTimeoutMicros())
	if m == nil {
		w.clients.waiting = append(w.clients.waiting, c)
	} else {
		c.send(w, m, request)
	}
	return c.op.id, nil
}

// newRangeRead returns nil unless a command is one seek or scan.
func (w *World) newRangeRead(command *raftcmdpb.RaftCommandRequest) *region.RangeRead {
	limits := w.limits()
	read := region.NewRangeRead(command, limits.ScanPairsMax)
	if read == nil {
		return nil
	}
	read.KeyBytesMax = limits.KeyBytesMax
	return read
}

// commandTimeoutMicros returns how long the client tries: at least for two elections, of which the first may fail.
func (w *World) commandTimeoutMicros() int64 {
	electionMicrosMax := 2 * int64(w.config.Raft.ElectionTicksMin) * w.config.Raft.BaseTickMicros
	return max(w.config.ClientTimeoutMicros, 2*electionMicrosMax)
}

// newRequest returns the whole command with its request id.
func (c *userCommand) newRequest() *raftcmdpb.RaftCommandRequest {
	request := withOwnHeader(c.given)
	if c.session != nil {
		request.Header.Client, request.Header.Sequence = c.session.client, c.session.sequence
	}
	return request
}

// nextAttempt returns the store to ask now and the request, or nil if the command has to wait for a leader.
func (c *userCommand) nextAttempt(w *World) (*machine, *raftcmdpb.RaftCommandRequest) {
	request := c.newRequest()
	h := request.GetHeader()
	switch {
	case c.read != nil:
		h.RegionId = w.newestRegion(c.read.Holds).GetId()
	case c.followsKey:
		h.RegionId = w.currentRegionAt(raftcmdpb.RoutingKey(request))
	case h.RegionId == 0:
		h.RegionId = w.regionOf(request)
	}
	if c.regionID = h.RegionId; h.RegionId == 0 || needsLeader(request) && w.LeaderOf(h.RegionId) == 0 {
		return nil, nil
	}
	m, err := w.route(0, request)
	if err != nil {
		return nil, nil
	}
	if c.read != nil {
		// The store accepts the request only if it still knows the region with this range.
		if c.region = m.initializedRegion(h.RegionId); c.region == nil || !c.read.Holds(c.region) {
			return nil, nil
		}
		request.Requests = []*raftcmdpb.Request{c.read.Next(c.region)}
	}
	return m, request
}

// currentRegionAt returns the id of the region that has a key, or 0 if no running store knows that region.
func (w *World) currentRegionAt(key []byte) uint64 {
	id := w.regionAt(key).GetId()
	// A store that has missed a split still takes the key for part of the old region.
	if id == 0 || !region.Contains(w.newestRegion(func(r *metapb.Region) bool { return r.GetId() == id }), key) {
		return 0
	}
	return id
}

// needsLeader reports whether only the leader of a region can execute a command.
func needsLeader(request *raftcmdpb.RaftCommandRequest) bool {
	if request.GetStatus() != nil {
		return request.GetStatus().GetType() == raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL
	}
	return raftcmdpb.IsWriteOrAdmin(request) || request.GetHeader().GetReadMode() != raftcmdpb.ReadMode_READ_MODE_STALE
}

// sendWaitingCommands sends the user's waiting commands for which there is a leader now. It runs after every step and action,
// and not when a response arrives, because the store is still at work then.
func (w *World) sendWaitingCommands() {
	for sent := len(w.clients.waiting) > 0; sent; {
		sent = false
		waiting := w.clients.waiting
		w.clients.waiting = nil
		for _, c := range waiting {
			if c.op.ended {
				continue
			}
			if w.now >= c.retryAt {
				m, request := c.nextAttempt(w)
				if m != nil {
					c.moveTo(w, m.id)
					c.send(w, m, request)
					sent = true
					continue
				}
				c.moveTo(w, 0)
			}
			w.clients.waiting = append(w.clients.waiting, c)
		}
	}
}

// moveTo records which store and region have the command, or that it waits for a leader.
func (c *userCommand) moveTo(w *World, storeID uint64) {
	var newRegion uint64
	// A seek or scan may cover several regions, and is shown with the first.
	if c.followsKey && c.read == nil && c.regionID != 0 && c.regionID != c.op.request.Header.RegionId {
		newRegion = c.regionID
		c.op.request = withOwnHeader(c.op.request) // earlier events share the header
		c.op.request.Header.RegionId = newRegion
	}
	if c.op.toStore == storeID && newRegion == 0 {
		return
	}
	c.op.toStore = storeID
	if w.observed {
		w.emit(storeID, &sessionpb.Event{Body: &sessionpb.Event_OperationSent{
			OperationSent: &sessionpb.OperationSent{Id: c.op.id, ToStore: storeID, RegionId: newRegion}}})
	}
}

// send sends one attempt. It gets half of the client's time, so that another store can be asked if this one is silent.
func (c *userCommand) send(w *World, m *machine, request *raftcmdpb.RaftCommandRequest) {
	c.attempts++
	c.attempt = &operation{id: c.op.id, toStore: m.id, request: request, command: c}
	w.startTimeout(c.attempt, w.commandTimeoutMicros()/2)
	m.receiveCommand(c.attempt)
}

// onResponse receives the response to an attempt, or the error that it has timed out.
func (c *userCommand) onResponse(w *World, attempt *operation, response *raftcmdpb.RaftCommandResponse) {
	if c.op.ended || c.attempt != attempt {
		return
	}
	c.attempt = nil
	e := response.GetHeader().GetError()
	switch {
	case e != nil:
		c.onError(w, e, response)
	case c.read == nil:
		w.endOperation(c.op, response)
	case c.read.Add(response, c.region):
		w.endOperation(c.op, c.read.Response())
	default:
		c.attempts, c.retryAt = 0, w.now
		w.clients.waiting = append(w.clients.waiting, c)
	}
}

func (c *userCommand) onError(w *World, e *errorpb.Error, response *raftcmdpb.RaftCommandResponse) {
	c.lastError = e
	forgotten := e.GetClientForgotten() != nil || e.GetStaleSequence() != nil
	retry := isRetryable(e) || c.read != nil && e.GetKeyNotInRegion() != nil
	if e.GetStaleEpoch() != nil && c.given.GetHeader().GetRegionEpoch() != nil {
		retry = false // the command was made for that epoch only
	}
	switch {
	case forgotten && !c.uncertain:
		// This attempt changed nothing, and neither did an earlier one, so the command can get a new request id.
		c.session.client, c.session.sequence = w.newClientID(e.GetClientForgotten().GetFloor()), 1
		retry = true
	case e.GetOutcome() == errorpb.Outcome_OUTCOME_MAY_APPLY && raftcmdpb.IsWriteOrAdmin(c.given):
		c.uncertain = true
	}
	// Without a request id, a second attempt could do the same thing twice.
	if !retry || c.uncertain && c.session == nil {
		if c.uncertain && e.GetOutcome() == errorpb.Outcome_OUTCOME_NOT_APPLIED {
			response = c.failed(&errorpb.Error{
				Message: e.GetMessage() + "; an earlier attempt may have been applied", Outcome: errorpb.Outcome_OUTCOME_MAY_APPLY})
		}
		w.endOperation(c.op, response)
		return
	}
	if c.followsKey && e.GetStaleEpoch() != nil {
		c.attempts, c.overtaken = 0, true
	}
	c.retryAt = w.now + backoffMicros(c.attempts)
	w.queue.add(scheduledEvent{due: c.retryAt, kind: eventCommandRetry, store: noStore})
	w.clients.waiting = append(w.clients.waiting, c)
}

// timeoutError returns the error with which the client gives up.
func (c *userCommand) timeoutError(w *World, waited int64) *errorpb.Error {
	changes := raftcmdpb.IsWriteOrAdmin(c.given)
	e := &errorpb.Error{
		Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED, Reason: &errorpb.Error_Timeout{Timeout: &errorpb.Timeout{WaitedMicros: waited}}}
	switch {
	case changes && (c.uncertain || c.attempt != nil):
		e.Message, e.Outcome = "no response within "+millis(waited)+"; the outcome is unknown", errorpb.Outcome_OUTCOME_MAY_APPLY
	case c.attempt != nil:
		e.Message = fmt.Sprintf("S%d did not respond within %s", c.attempt.toStore, millis(waited))
	case c.regionID != 0 && w.LeaderOf(c.regionID) != 0 && c.lastError != nil:
		e.Message = fmt.Sprintf("gave up after %s: %s", millis(waited), c.lastError.GetMessage())
	case c.regionID == 0:
		e.Message = "no running store knew the region for " + millis(waited) + ", so nothing was done"
	default:
		e.Message = fmt.Sprintf("region %d had no leader for %s, so nothing was done", c.regionID, millis(waited))
	}
	return e
}

// failed returns the response of an operation that the client itself ends.
func (c *userCommand) failed(e *errorpb.Error) *raftcmdpb.RaftCommandResponse {
	h := c.op.request.GetHeader()
	return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{
		Client: h.GetClient(), Sequence: h.GetSequence(), RegionId: c.regionID, Error: e}}
}
