package sim

import (
	"errors"
	"fmt"
	"math"
	"slices"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
)

// Limits of workloads.
const (
	workloadsMax       = 16
	workloadClientsMax = 64 // of all workloads together
	objectsMax         = 99
	attemptsMax        = 100
	readModesMax       = 16
	// Some reads take no time: without a pause between operations, a client would stop the virtual clock.
	thinkMicrosMin = 1_000
	thinkMicrosMax = 60_000_000
)

func validateWorkloads(workloads []*sessionpb.Workload) error {
	if n := len(workloads); n > workloadsMax {
		return fmt.Errorf("a run can have at most %d workloads, not %d", workloadsMax, n)
	}
	clients := uint64(0)
	for i, l := range workloads {
		if err := validateWorkload(l); err != nil {
			return fmt.Errorf("workload %d: %w", i+1, err)
		}
		clients += uint64(l.GetClients())
	}
	if clients > workloadClientsMax {
		return fmt.Errorf("all workloads together can have at most %d clients, not %d", workloadClientsMax, clients)
	}
	return nil
}

func validateWorkload(l *sessionpb.Workload) error {
	if kind := l.GetKind(); kind < sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS || kind > sessionpb.WorkloadKind_WORKLOAD_KIND_BANK {
		return errors.New("its kind must be registers, sets, counters or banks")
	}
	switch clients, objects, attempts := l.GetClients(), l.GetObjects(), l.GetAttemptsMax(); {
	case clients < 1 || clients > workloadClientsMax:
		return fmt.Errorf("it must have 1 to %d clients, not %d", workloadClientsMax, clients)
	case objects < 1 || objects > objectsMax:
		return fmt.Errorf("it must have 1 to %d objects, not %d", objectsMax, objects)
	case attempts < 1 || attempts > attemptsMax:
		return fmt.Errorf("an operation must have 1 to %d attempts, not %d", attemptsMax, attempts)
	case len(l.GetReadModes()) > readModesMax:
		return fmt.Errorf("it can use at most %d read modes, not %d", readModesMax, len(l.GetReadModes()))
	case l.GetLateDuplicatePpm() > ppm:
		return fmt.Errorf("at most %d writes in a million can have a late duplicate, not %d", ppm, l.GetLateDuplicatePpm())
	case l.GetWildIdPpm() > ppm:
		return fmt.Errorf("at most %d writes in a million can have a wild client id, not %d", ppm, l.GetWildIdPpm())
	case l.GetMisroutePpm() > ppm:
		return fmt.Errorf("at most %d attempts in a million can be misrouted, not %d", ppm, l.GetMisroutePpm())
	}
	for _, mode := range l.GetReadModes() {
		if mode < 0 || mode > raftcmdpb.ReadMode_READ_MODE_STALE {
			return fmt.Errorf("unknown read mode %d", mode)
		}
	}
	if err := within("the think time", l.GetThinkMicros(), thinkMicrosMin, thinkMicrosMax); err != nil {
		return err
	}
	return within("the timeout of an attempt", l.GetTimeoutMicros(), clientTimeoutMinimum, clientTimeoutMaximum)
}

// ppm is a probability of one, in parts per million.
const ppm = 1_000_000

// setWorkloads replaces the workloads. Operations that are under way continue, but their responses are ignored.
func (w *World) setWorkloads(workloads []*sessionpb.Workload) {
	w.configure(func(next *sessionpb.Config) { next.Workloads = workloads })
	w.startWorkloadClients()
}

// startWorkloadClients assigns clients to the configured workloads, in order.
func (w *World) startWorkloadClients() {
	w.queue.remove(func(e *scheduledEvent) bool { return e.kind == eventClientWakes || e.kind == eventLateDuplicate })
	for _, k := range w.workloadClients {
		k.workload, k.request, k.lateDuplicates = nil, nil, nil
	}
	number := 0
	for _, l := range w.config.GetWorkloads() {
		for range l.GetClients() {
			if number == len(w.workloadClients) {
				w.workloadClients = append(w.workloadClients, newWorkloadClient(w.config.GetSeed(), uint32(number+1)))
			}
			k := w.workloadClients[number]
			k.workload, k.generator = l, newWorkloadGenerator(l.GetKind())
			k.think(w)
			number++
		}
	}
}

// The limits of the backoff before another attempt. It doubles each time, and is reduced by up to half at random.
const (
	backoffMicrosMin    = 20_000
	backoffDoublingsMax = 5
)

// workloadClientIDsAfter is the number after which the client ids of workloads begin.
const workloadClientIDsAfter = 1_000

// workloadClient is a simulated client that sends one operation after the other.
//
// It keeps its client id and continues with the next sequence even when the outcome of a request is unknown. If the earlier
// request arrives after all, it is applied before the later one or refused as stale. So there are never more client ids than
// workload clients, and regions do not have to forget any. If a region has forgotten one nevertheless, the client takes a
// new id; see docs/decisions/exactly-once.md.
type workloadClient struct {
	number    uint32
	workload  *sessionpb.Workload // nil if there is none for this client
	generator workloadGenerator
	request   *clientRequest // nil between operations
	keyPrefix string         // empty in a simulation

	client     uint64
	sequence   uint64
	operations uint64 // how many were started

	// leaderCache holds, for each region, the store that responded last.
	leaderCache    map[uint64]uint64
	lateDuplicates []lateDuplicate

	// routeDraws also determine the backoff.
	operationDraws, thinkDraws, routeDraws, duplicateDraws, idDraws random.Stream
}

// clientRequest is one operation with all its attempts.
type clientRequest struct {
	request        *raftcmdpb.RaftCommandRequest // without region and epoch, which each attempt gets anew
	attempts       uint32
	firstAttempt   uint64     // the id of its operation, or 0
	currentAttempt *operation // nil between attempts
}

func newWorkloadClient(seed uint64, number uint32) *workloadClient {
	n := uint64(number)
	return &workloadClient{
		number: number, client: workloadClientIDsAfter + n, leaderCache: map[uint64]uint64{},
		operationDraws: random.New(seed, "client", n), thinkDraws: random.New(seed, "client pause", n),
		routeDraws: random.New(seed, "client way", n), duplicateDraws: random.New(seed, "client late", n),
		idDraws: random.New(seed, "client id", n),
	}
}

// think waits before the next operation.
func (k *workloadClient) think(w *World) {
	k.request = nil
	k.sleep(w, k.thinkDraws.Between(0, 2*k.workload.GetThinkMicros()))
}

func (k *workloadClient) sleep(w *World, micros int64) {
	w.queue.add(scheduledEvent{due: w.now + micros, kind: eventClientWakes, store: noStore, slot: k.number})
}

// backOff waits before the next attempt, for longer each time.
func (k *workloadClient) backOff(w *World) {
	backoff := backoffMicros(k.request.attempts)
	k.sleep(w, k.routeDraws.Between(backoff/2, backoff))
}

// backoffMicros returns how long a client waits at most after so many attempts.
func backoffMicros(attempts uint32) int64 {
	doublings := min(max(attempts, 1)-1, backoffDoublingsMax)
	return backoffMicrosMin << doublings
}

// wake starts the next operation, or the next attempt of the current one.
func (k *workloadClient) wake(w *World) {
	if k.request == nil {
		if k.idDraws.ChancePPM(k.workload.GetWildIdPpm()) {
			k.client, k.sequence = w.clients.unusedID(k.drawWildID()), 0
		}
		k.request = k.nextRequest()
		k.request.request.Header.InSequence = w.config.Raft.SessionTicks > 0 && k.workload.GetLateDuplicatePpm() == 0
	}
	r := k.request
	// Both are drawn for every attempt.
	misrouted, randomStore := k.routeDraws.ChancePPM(k.workload.GetMisroutePpm()), 1+k.routeDraws.Below(uint64(len(w.machines)))
	attempt := withOwnHeader(r.request)
	m, err := w.route(0, attempt)
	if err != nil { // every store is down
		k.backOff(w)
		return
	}
	to := k.leaderCache[attempt.Header.RegionId]
	if misrouted {
		to = randomStore
	}
	if to != 0 {
		routed := withOwnHeader(r.request)
		if other, err := w.route(to, routed); err == nil {
			m, attempt = other, routed
		}
	}
	r.attempts++
	op := &operation{request: attempt, client: k, retryOf: r.firstAttempt}
	r.currentAttempt = op
	w.startOperation(m, op, k.workload.GetTimeoutMicros())
	if r.firstAttempt == 0 {
		r.firstAttempt = op.id
	}
}

// drawWildID returns an id as a wrong clock may give it: any at all, or one of the highest.
func (k *workloadClient) drawWildID() uint64 {
	const lowest = workloadClientIDsAfter + workloadClientsMax + 1
	distance := k.idDraws.Below(math.MaxUint64-lowest) >> k.idDraws.Below(64)
	return math.MaxUint64 - distance
}

// lateDuplicate is a second copy of a request that was answered, still on its way.
type lateDuplicate struct {
	due     int64
	request *clientRequest
}

// lateDuplicateMicrosMax is how long after the response a duplicate may arrive.
const lateDuplicateMicrosMax = 8_000_000

// maybeScheduleDuplicate decides at random whether a write that was answered arrives once more.
func (k *workloadClient) maybeScheduleDuplicate(w *World, r *clientRequest) {
	duplicated, delay := k.duplicateDraws.ChancePPM(k.workload.GetLateDuplicatePpm()), k.duplicateDraws.Between(1, lateDuplicateMicrosMax)
	if !duplicated || !raftcmdpb.IsWrite(r.request) {
		return
	}
	due := w.now + delay
	k.lateDuplicates = append(k.lateDuplicates, lateDuplicate{due: due, request: r})
	w.queue.add(scheduledEvent{due: due, kind: eventLateDuplicate, store: noStore, slot: k.number})
}

// sendLateDuplicate delivers a late duplicate, whose response nobody waits for.
func (k *workloadClient) sendLateDuplicate(w *World) {
	i := slices.IndexFunc(k.lateDuplicates, func(d lateDuplicate) bool { return d.due == w.now })
	r := k.lateDuplicates[i].request
	k.lateDuplicates = slices.Delete(k.lateDuplicates, i, i+1)
	attempt := withOwnHeader(r.request)
	if m, err := w.route(0, attempt); err == nil {
		w.startOperation(m, &operation{request: attempt, client: k, retryOf: r.firstAttempt}, k.workload.GetTimeoutMicros())
	}
}

func (k *workloadClient) nextRequest() *clientRequest {
	k.operations++
	d := drawOperation(&k.operationDraws, k.workload)
	command := k.generator.next(k, d)
	if raftcmdpb.IsWrite(command) {
		k.sequence++
		command.Header = &raftcmdpb.RequestHeader{Client: k.client, Sequence: k.sequence}
	} else {
		command.Header = &raftcmdpb.RequestHeader{ReadMode: d.mode}
	}
	return &clientRequest{request: command}
}

// onResponse handles the response to an attempt.
func (k *workloadClient) onResponse(w *World, op *operation) {
	r := k.request
	if r == nil || r.currentAttempt != op {
		return // a late duplicate, or from a workload that was replaced
	}
	r.currentAttempt = nil
	e, region := op.response.GetHeader().GetError(), op.request.GetHeader().GetRegionId()
	if e == nil {
		k.leaderCache[region] = op.toStore
		k.maybeScheduleDuplicate(w, r)
		k.generator.onResponse(r.request, op.response)
		k.think(w)
		return
	}
	delete(k.leaderCache, region)
	if forgotten := e.GetClientForgotten(); forgotten != nil {
		k.client, k.sequence = w.newClientID(forgotten.GetFloor()), 0
	}
	if !isRetryable(e) || r.attempts >= k.workload.GetAttemptsMax() {
		k.think(w)
		return
	}
	k.backOff(w)
}

// isRetryable reports whether another attempt may succeed.
func isRetryable(e *errorpb.Error) bool {
	switch e.GetReason().(type) {
	case *errorpb.Error_KeyNotInRegion, *errorpb.Error_InvalidRequest, *errorpb.Error_LeaseNotOffered,
		*errorpb.Error_ClientForgotten, *errorpb.Error_StaleSequence, *errorpb.Error_ResponseNotKept,
		*errorpb.Error_ConfChangeRefused, *errorpb.Error_QuorumAtRisk, *errorpb.Error_TransferRefused,
		*errorpb.Error_SplitKeyRefused, *errorpb.Error_CompactionRefused:
		return false
	case *errorpb.Error_ConfChangePending:
		return !e.GetConfChangePending().GetJoint()
	}
	return true
}

// newClientID returns an unused client id above floor, and above those of all clients that are near it.
func (w *World) newClientID(floor uint64) uint64 {
	highest := max(floor, workloadClientIDsAfter+workloadClientsMax)
	raise := func(id uint64) {
		if id > highest && id-floor < nearIDsMax {
			highest = id
		}
	}
	raise(w.clients.userID)
	for _, k := range w.workloadClients {
		raise(k.client)
	}
	for _, s := range w.clients.sessions {
		raise(s.client)
	}
	return w.clients.unusedID(highest + 1)
}

// nearIDsMax keeps one client's wild id from spreading to the others.
const nearIDsMax = 1 << 32

// unusedID returns the first id from a given one on that it has not returned before.
func (c *clients) unusedID(id uint64) uint64 {
	for id == 0 || c.takenIDs[id] {
		id = max(id+1, workloadClientIDsAfter+workloadClientsMax+1)
	}
	if c.takenIDs == nil {
		c.takenIDs = map[uint64]bool{}
	}
	c.takenIDs[id] = true
	return id
}
