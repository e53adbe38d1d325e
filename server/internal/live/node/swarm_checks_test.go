package node

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"

	"raftplay/core/check"
	"raftplay/core/check/history"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/swarm/oracle"
)

// The checks besides those of core/check.
const (
	checkHistory   = "linearizability"
	checkRanges    = "ranges"
	checkLeases    = "leases"
	checkRest      = "rest"
	checkResponses = "one response"
	checkTimeouts  = "command timeout"
	checkStop      = "graceful stop"
	checkRun       = "run"
)

// swarmChecks puts the events of all stores and clients into one order, and checks them.
type swarmChecks struct {
	run   *swarmRun
	began time.Time
	// lastLeader is the store whose leader was the last to commit its first entry.
	lastLeader atomic.Uint64

	mu         sync.Mutex
	seq        uint64
	events     []*sessionpb.Event
	invariants *check.Checker
	history    *history.Collector
	ranges     *oracle.Ranges
	leases     oracle.Leases
	// unanswered has the store of each operation without a response.
	unanswered map[uint64]uint64
	// failures has the first one of each check, and seen counts the situations that were checked.
	failures map[string]string
	seen     map[string]int
}

func newSwarmChecks(r *swarmRun) *swarmChecks {
	c := &swarmChecks{
		run: r, began: time.Now(), history: history.NewCollector(), ranges: oracle.NewRanges(),
		unanswered: map[uint64]uint64{}, failures: map[string]string{}, seen: map[string]int{},
	}
	c.invariants = check.New(func(v *sessionpb.Violation) {
		c.failLocked(v.GetCheck(), v.GetMessage())
	})
	c.invariants.DisableRewind()
	return c
}

func (c *swarmChecks) fail(name, format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failLocked(name, fmt.Sprintf(format, args...))
}

func (c *swarmChecks) failLocked(name, message string) {
	if c.failures[name] == "" {
		c.failures[name] = fmt.Sprintf("%s (event %d)", message, c.seq)
	}
}

func (c *swarmChecks) event(e *sessionpb.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.eventLocked(e)
}

func (c *swarmChecks) eventLocked(e *sessionpb.Event) {
	c.seq++
	e.Seq, e.TimeMicros = c.seq, time.Since(c.began).Microseconds()
	c.events = append(c.events, e)
	c.invariants.Event(e)
	c.history.Event(e)
	if err := c.ranges.Event(e); err != nil {
		c.failLocked(checkRanges, err.Error())
	}
}

// storeEvent runs on a store's loop.
func (c *swarmChecks) storeEvent(l *loop, e *sessionpb.Event) {
	e.StoreId = l.n.cfg.Store.StoreID
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_OperationStarted, *sessionpb.Event_OperationEnded:
		return // clients record what they see themselves
	case *sessionpb.Event_Ticked, *sessionpb.Event_MessageDelivered:
		c.checkLeases(l) // a late response may have renewed one
	case *sessionpb.Event_Committed:
		c.committed(l, b.Committed.GetRegionId())
	}
	c.event(e)
}

// committed has all loops check their leases after a leader's first commit. No virtual time passes
// until they do, except for a stalled loop, which serves no read either.
func (c *swarmChecks) committed(l *loop, regionID uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	storeID := l.n.cfg.Store.StoreID
	role, term, _ := l.store.Role(regionID)
	if role != raft.StateLeader || !c.leases.Committed(storeID, regionID, term) {
		return
	}
	c.lastLeader.Store(storeID)
	c.seen["a new leader's commit was compared with leases"]++
	for _, m := range c.run.machines {
		m.node().runOnLoop(c.checkLeases)
	}
}

func (c *swarmChecks) checkLeases(l *loop) {
	if l == nil {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.leases.Check(l.n.cfg.Store.StoreID, l.store); err != nil {
		c.failLocked(checkLeases, err.Error())
	}
}

// propose sends a command to a store, and records it and its response.
func (c *swarmChecks) propose(m *machine, req *request) <-chan *response {
	n, responses := m.node(), make(chan *response, 1)
	id := c.operationStarted(m.id, req)
	// The node's clock has no nanoseconds.
	deadline := time.Now().Add(n.cfg.Limits.CommandTimeout + time.Microsecond)
	n.Propose(req, func(resp *response) {
		if m.tickBefore.Load() > deadline.UnixNano() {
			c.fail(checkTimeouts, "S%d has kept ticking, but answers operation %d %v after its timeout",
				m.id, id, time.Since(deadline))
		}
		if c.operationEnded(id, req, resp) {
			responses <- resp
		}
	})
	return responses
}

func (c *swarmChecks) operationStarted(storeID uint64, req *request) (id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	id = uint64(c.history.Len()) + 1
	c.unanswered[id] = storeID
	started := &sessionpb.OperationStarted{Operation: &sessionpb.Operation{
		Id: id, ToStore: storeID, Request: req, StartedMicros: time.Since(c.began).Microseconds(),
	}}
	c.eventLocked(&sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: started}})
	return id
}

func (c *swarmChecks) operationEnded(id uint64, req *request, resp *response) (isFirst bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.unanswered[id] == 0 {
		c.failLocked(checkResponses, fmt.Sprintf("operation %d gets a second response", id))
		return false
	}
	delete(c.unanswered, id)
	c.seen[kindOfResponse(req, resp)]++
	ended := &sessionpb.OperationEnded{Id: id, Response: resp}
	c.eventLocked(&sessionpb.Event{Body: &sessionpb.Event_OperationEnded{OperationEnded: ended}})
	return true
}

func kindOfResponse(req *request, resp *response) string {
	switch header := resp.GetHeader(); {
	case header.GetError() != nil:
		return fmt.Sprintf("%T", header.GetError().GetReason())
	case resp.GetAdmin() != nil:
		return fmt.Sprintf("%T", resp.GetAdmin().GetResponse())
	case resp.GetStatus() != nil:
		return "a status"
	case header.GetRepeatedResponse():
		return "a repeated response"
	case resp.GetCompareFailed() != nil:
		return "a failed compare"
	case raftcmdpb.IsWrite(req):
		return "an acknowledged write"
	}
	return resp.GetHeader().GetReadMode().String()
}

func (c *swarmChecks) checkAllAnswered() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, storeID := range c.unanswered {
		c.failLocked(checkResponses, fmt.Sprintf("S%d has not answered operation %d", storeID, id))
	}
}

// saveEvents writes all events to a temporary file, because a replay may take another course.
func (c *swarmChecks) saveEvents(seed uint64) (path string, err error) {
	var text []byte
	for _, e := range c.events {
		text = fmt.Appendln(text, e)
	}
	file, err := os.CreateTemp("", fmt.Sprintf("raftplay-live-seed-%d-*.txt", seed))
	if err != nil {
		return "", err
	}
	_, err = file.Write(text)
	return file.Name(), errors.Join(err, file.Close())
}

// finish checks the clients' history, once all stores have stopped.
func (c *swarmChecks) finish() {
	verdict := history.Check(c.history.History(time.Since(c.began).Microseconds()))
	if verdict.GetKind() == sessionpb.VerdictKind_VERDICT_KIND_VIOLATED {
		c.fail(checkHistory, "%s", verdict.GetMessage())
	}
	c.seen[verdict.GetKind().String()]++
	c.seen["a seek or scan was compared"] = c.ranges.Checked
	for _, met := range c.invariants.Cases() {
		c.seen[met.Name] = int(met.Count)
	}
}
