package history

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Collector collects the operations of clients and their responses, from the first event of a run on. It is an observer.
type Collector struct {
	operations []*sessionpb.Operation
	// running maps the operations without a response to their positions in operations.
	running map[uint64]int
}

// NewCollector returns a recorder without operations.
func NewCollector() *Collector { return &Collector{running: map[uint64]int{}} }

// Event records an operation that starts or ends.
func (r *Collector) Event(e *sessionpb.Event) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_OperationStarted:
		r.running[b.OperationStarted.GetOperation().GetId()] = len(r.operations)
		r.operations = append(r.operations, withSeq(b.OperationStarted.GetOperation(), e.GetSeq()))
	case *sessionpb.Event_OperationEnded:
		i, found := r.running[b.OperationEnded.GetId()]
		if !found {
			return
		}
		delete(r.running, b.OperationEnded.GetId())
		// Histories that were returned share the operation, so it is replaced, not changed.
		ended := withSeq(r.operations[i], r.operations[i].GetStartedSeq())
		ended.Response, ended.EndedMicros, ended.EndedSeq = b.OperationEnded.GetResponse(), e.GetTimeMicros(), e.GetSeq()
		r.operations[i] = ended
	case *sessionpb.Event_OperationSent:
		if i, found := r.running[b.OperationSent.GetId()]; found && b.OperationSent.GetToStore() != 0 {
			sent := withSeq(r.operations[i], r.operations[i].GetStartedSeq())
			sent.ToStore = b.OperationSent.GetToStore()
			r.operations[i] = sent
		}
	}
}

// withSeq returns a copy of an operation without a response, with the sequence number of the event that started it.
func withSeq(op *sessionpb.Operation, startedSeq uint64) *sessionpb.Operation {
	return &sessionpb.Operation{
		Id: op.GetId(), ToStore: op.GetToStore(), Request: op.GetRequest(), StartedMicros: op.GetStartedMicros(),
		WorkloadClient: op.GetWorkloadClient(), RetryOf: op.GetRetryOf(), StartedSeq: startedSeq, AnyStore: op.GetAnyStore(),
	}
}

// Len returns the number of operations.
func (r *Collector) Len() int { return len(r.operations) }

// History returns the operations up to now. It shares them with the events, so they must not be written.
func (r *Collector) History(nowMicros int64) *sessionpb.History {
	return &sessionpb.History{Operations: append([]*sessionpb.Operation(nil), r.operations...), NowMicros: nowMicros}
}

// call is what the check works on: a read that got a response, or a write with all its attempts.
type call struct {
	// id and storeID belong to the attempt that got the response, or to the first attempt.
	id, storeID uint64
	request     *raftcmdpb.RaftCommandRequest
	// response is nil if the outcome is unknown.
	response *raftcmdpb.RaftCommandResponse
	// The call took effect between start and end, if at all; without a response, end is never. See startOf.
	start, end int64
	// first is the first attempt. last is the one that got the response, or without a response the last that has ended, if any.
	first, last *sessionpb.Operation
	// refused is whether the call had no effect: all attempts were refused, or it was a read.
	refused bool
}

const never = math.MaxInt64

// startOf returns when an operation started: the number of its event, if the history has it, or else the time. Events also
// order what happened at the same time: in a simulation, a user can read a response and type the next command before the
// clock moves on.
func startOf(op *sessionpb.Operation) int64 {
	if seq := op.GetStartedSeq(); seq != 0 {
		return int64(seq)
	}
	return op.GetStartedMicros()
}

// endOf returns when an operation that has a response ended, as startOf does.
func endOf(op *sessionpb.Operation) int64 {
	if seq := op.GetEndedSeq(); seq != 0 {
		return int64(seq)
	}
	return op.GetEndedMicros()
}

// requestID identifies a write: all attempts of the same write carry the same one.
type requestID struct{ client, sequence uint64 }

// attempts are all attempts of one write. A refused attempt says nothing about the others: an earlier one without a
// response may still be applied.
type attempts struct {
	call
	mayApply bool
}

// callsOf returns the calls of a history that matter for its check, by start, and the number of operations that are not checked.
func callsOf(h *sessionpb.History) (calls []*call, unchecked int) {
	calls, unchecked = allCallsOf(h)
	return slices.DeleteFunc(calls, func(c *call) bool { return c.refused }), unchecked
}

// allCallsOf also returns the calls that had no effect.
//
// A read lasts from the start of the attempt that got a response, because each attempt reads anew. A write lasts from
// its first attempt to its first response; a write whose attempts were all refused never happened.
func allCallsOf(h *sessionpb.History) (calls []*call, unchecked int) {
	var writes []*attempts
	byID := map[requestID][]*attempts{}
	for _, op := range h.GetOperations() {
		request := op.GetRequest()
		switch {
		case !checkable(request):
			if op.GetRetryOf() == 0 {
				unchecked++
			}
		case !raftcmdpb.IsWrite(request):
			calls = append(calls, readOf(op))
		default:
			id := requestID{request.GetHeader().GetClient(), request.GetHeader().GetSequence()}
			var w *attempts
			if id.client != 0 {
				w = sameRequest(byID[id], request)
			}
			if w == nil {
				w = &attempts{call: call{id: op.GetId(), storeID: op.GetToStore(), request: request, start: startOf(op), end: never, first: op}}
				writes = append(writes, w)
				byID[id] = append(byID[id], w)
			}
			w.add(op)
		}
	}
	for _, w := range writes {
		id := requestID{w.request.GetHeader().GetClient(), w.request.GetHeader().GetSequence()}
		if id.client != 0 && len(byID[id]) > 1 && w.response.GetHeader().GetRepeatedResponse() {
			// Several commands share this request id, and the response belongs to another one.
			w.mayApply, w.response, w.end = true, nil, never
		}
		w.refused = w.response == nil && !w.mayApply
		calls = append(calls, &w.call)
	}
	slices.SortStableFunc(calls, func(a, b *call) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(a.id, b.id))
	})
	return calls, unchecked
}

func readOf(op *sessionpb.Operation) *call {
	c := &call{id: op.GetId(), storeID: op.GetToStore(), request: op.GetRequest(), start: startOf(op), end: never, first: op}
	if op.GetResponse() != nil {
		c.last = op
	}
	if c.refused = !answered(op); !c.refused {
		c.response, c.end = op.GetResponse(), endOf(op)
	}
	return c
}

// sameRequest returns the write with the same command as a request, or nil.
func sameRequest(known []*attempts, request *raftcmdpb.RaftCommandRequest) *attempts {
	for _, w := range known {
		if sameCommand(w.request, request) {
			return w
		}
	}
	return nil
}

func sameCommand(a, b *raftcmdpb.RaftCommandRequest) bool {
	return slices.EqualFunc(a.GetRequests(), b.GetRequests(), func(a, b *raftcmdpb.Request) bool { return proto.Equal(a, b) }) &&
		slices.EqualFunc(a.GetCompares(), b.GetCompares(), func(a, b *raftcmdpb.Compare) bool { return proto.Equal(a, b) })
}

// add adds an attempt. The first response ends the call.
func (w *attempts) add(op *sessionpb.Operation) {
	w.start = min(w.start, startOf(op))
	if op.GetResponse() != nil && (w.response == nil || answered(op) && endOf(op) < w.end) {
		w.last = op
	}
	switch e := op.GetResponse().GetHeader().GetError(); {
	case answered(op):
		if endOf(op) < w.end {
			w.id, w.storeID, w.response, w.end = op.GetId(), op.GetToStore(), op.GetResponse(), endOf(op)
		}
	case e == nil || e.GetOutcome() != errorpb.Outcome_OUTCOME_NOT_APPLIED:
		w.mayApply = true
	}
}

// answered reports whether an operation got its result; a compare that failed is a result too.
func answered(op *sessionpb.Operation) bool {
	return op.GetResponse() != nil && op.GetResponse().GetHeader().GetError() == nil
}

// checkable reports whether a command is checked. Stale reads promise nothing, and seeks and scans concern keys that
// they do not name. Seeks and scans in a command that also writes are ignored.
func checkable(request *raftcmdpb.RaftCommandRequest) bool {
	switch {
	case request.GetAdmin() != nil || request.GetStatus() != nil:
		return false
	case raftcmdpb.IsWrite(request):
		return true
	case request.GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_STALE:
		return false
	}
	return slices.ContainsFunc(request.GetRequests(), func(r *raftcmdpb.Request) bool { return r.GetGet() != nil })
}

// keyGroup is a set of keys that commands use together, with the calls on them. Groups are checked separately, because
// linearizability is local (Herlihy and Wing, theorem 1).
type keyGroup struct {
	keys  [][]byte
	calls []*call
}

// groupByKeys splits a history into groups with a union-find over the keys that each command names. Groups, keys and
// calls are in the order in which their first calls started.
func groupByKeys(calls []*call) []*keyGroup {
	var parent []int // of keys
	var keys [][]byte
	known := map[string]int{}
	find := func(key int) int {
		for parent[key] != key {
			parent[key] = parent[parent[key]]
			key = parent[key]
		}
		return key
	}
	first := make([]int, len(calls)) // the first key of each call
	for i, c := range calls {
		first[i] = -1
		visitKeys(c.request, func(key []byte) {
			k, found := known[string(key)]
			if !found {
				k = len(keys)
				known[string(key)] = k
				keys, parent = append(keys, key), append(parent, k)
			}
			if first[i] < 0 {
				first[i] = k
			}
			parent[find(k)] = find(first[i])
		})
	}
	var groups []*keyGroup
	byRoot := map[int]*keyGroup{}
	groupOf := func(key int) *keyGroup {
		root := find(key)
		if byRoot[root] == nil {
			byRoot[root] = &keyGroup{}
			groups = append(groups, byRoot[root])
		}
		return byRoot[root]
	}
	for i, c := range calls {
		g := groupOf(first[i])
		g.calls = append(g.calls, c)
	}
	for k, key := range keys {
		g := groupOf(k)
		g.keys = append(g.keys, key)
	}
	for _, g := range groups {
		sort.Slice(g.keys, func(i, j int) bool { return string(g.keys[i]) < string(g.keys[j]) }) // smaller in wasm than slices.SortFunc
	}
	return groups
}

// visitKeys calls visit for each key that a command names and that is checked.
func visitKeys(request *raftcmdpb.RaftCommandRequest, visit func(key []byte)) {
	for _, c := range request.GetCompares() {
		visit(c.GetKey())
	}
	for _, r := range request.GetRequests() {
		if r.GetGet() != nil || r.GetPut() != nil || r.GetDelete() != nil {
			visit(raftcmdpb.RequestKey(r))
		}
	}
}
