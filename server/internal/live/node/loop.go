package node

import (
	"cmp"
	"container/list"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"raftplay/core/sizes"
	"raftplay/core/store"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/cmderr"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// loop owns the store. Only its goroutine uses it.
type loop struct {
	n     *Node
	store *store.Store

	writer batchWriter
	// write is the batch that is being written, stepsDuringWrite how many messages and commands were handled meanwhile.
	write            pendingWrite
	stepsDuringWrite int

	nextTick  int64 // when the next tick is due, on the node's clock
	tickTimer *time.Timer
	tickDue   bool
	// runAgain: the next iteration does not wait for input.
	runAgain bool
	stopped  bool

	pending list.List // the commands without a response, oldest first
	exports []pendingExport

	lastOperationID, lastWriteID uint64

	sender      sender
	events      eventPublisher
	journal     journalKeeper
	leadership  leadershipTracker
	lags        lagTracker
	monitor     regionMonitor
	admission   admission
	handover    handover
	stopping    *gracefulStop   // nil unless the store is stopping gracefully
	unreachable map[uint64]bool // stores that messages do not reach
	// description has the regions from describedFrom on and was made at describedAt; nil if it no longer holds.
	description   *rpcpb.DescribeResponse
	describedFrom uint64
	describedAt   int64

	// The input of one iteration, and the messages for which the store had no room. The memory is reused.
	messages []inboundMessage
	commands []*command
	tasks    []func(*loop)
}

// readBytesMax bounds what one iteration of the loop reads for clients, and so its memory and how long heartbeats wait.
const readBytesMax = sizes.ReadBytesMax

// touchedKeysMax is how many keys Pebble steps over in about a millisecond. A get in another region waits for several turns.
const touchedKeysMax = 4_096

func newLoop(n *Node) (*loop, error) {
	l := &loop{n: n, unreachable: map[uint64]bool{}}
	cfg := n.cfg.Store
	cfg.Engine, cfg.Now, cfg.Observer, cfg.CommandCache = n.cfg.Disk, n.now, nil, nil
	cfg.Admit, cfg.IsOutOfRoom, cfg.Limits.ReadBytesMax = l.admit, l.isOutOfRoom, readBytesMax
	cfg.Limits.TouchedKeysMax = cmp.Or(cfg.Limits.TouchedKeysMax, touchedKeysMax)
	cfg.ProbesMembers, cfg.LookingIsPassive = true, true
	cfg.RareObserver = l.journal.init(l)
	s, err := openStore(cfg)
	if err != nil {
		return nil, err
	}
	l.store = s
	l.sender.init(l)
	l.events.init(l)
	l.leadership.init(l)
	l.lags.init(l)
	l.monitor.init(l)
	return l, nil
}

// openStore turns a panic of store.Open into an error: corrupt data may only show while it is read.
func openStore(cfg store.Config) (s *store.Store, err error) {
	defer func() {
		if reason := recover(); reason != nil {
			s, err = nil, fmt.Errorf("open store %d: %v", cfg.StoreID, reason)
		}
	}()
	return store.Open(cfg)
}

func (l *loop) run() {
	l.writer.start(l.n.cfg.Disk)
	l.nextTick = l.n.now() + l.tickMicros()
	l.tickTimer = time.NewTimer(time.Duration(l.tickMicros()) * time.Microsecond)
	err := l.runUntilStopped()
	l.tickTimer.Stop()
	l.sender.timer.Stop()
	l.writer.stop()
	l.n.slowDisk.end(false) // a killed store may leave a write unfinished
	l.shutDown(err)
}

// runUntilStopped returns the error that stopped the store, or nil after a graceful stop. A panic means a broken invariant or an
// engine that cannot be read; to continue could make replicas differ.
func (l *loop) runUntilStopped() (err error) {
	defer func() {
		reason := recover()
		if reason == nil {
			return
		}
		if err = l.diskError(); err != nil { // which every read fails with
			return
		}
		l.n.log.Error("the store panicked and stops, so that its data stays consistent: please report this as a bug, unless the disk is broken",
			"panic", reason, "stack", string(debug.Stack()))
		err = fmt.Errorf("the store cannot continue: %v", reason)
	}()
	for !l.stopped {
		if err := l.wait(); err != nil {
			return err
		}
		if err := l.runOnce(); err != nil {
			return err
		}
	}
	l.sender.Flush()
	return nil
}

var errKilled = errors.New("it was killed")

// wait returns when there is something to do.
func (l *loop) wait() error {
	if wait.IsClosed(l.n.killed) { // takes precedence
		return errKilled
	}
	if l.runAgain {
		l.runAgain = false
		select {
		case result := <-l.writer.results:
			return l.finishWrite(result)
		case <-l.tickTimer.C:
			l.tickDue = true
		case <-l.sender.timer.C:
			l.sender.EndPeriod()
		default:
		}
		return nil
	}
	select {
	case <-l.n.killed:
		return errKilled
	case <-l.n.wakeup:
	case <-l.tickTimer.C:
		l.tickDue = true
	case <-l.sender.timer.C:
		l.sender.EndPeriod()
	case <-l.events.tickerC():
	case result := <-l.writer.results:
		return l.finishWrite(result)
	}
	return nil
}

// runOnce handles the input that is waiting, and then the store's Ready. Messages come before the tick, so that after a stall a
// heartbeat that was waiting prevents an election.
func (l *loop) runOnce() error {
	l.tasks, _ = l.n.tasks.take(l.tasks[:0], tasksMax)
	for _, do := range l.tasks {
		do(l)
	}
	clear(l.tasks)
	l.reportUnreachable()
	readsQueue := len(l.messages) == 0 && l.store.TakesMessages()
	if readsQueue {
		l.messages = takeInput(l, &l.n.messages, l.messages)
	}
	l.commands = takeInput(l, &l.n.commands, l.commands)
	l.events.prepareFor(l.messages, l.commands)
	l.stepMessages()
	for _, c := range l.commands {
		l.sender.Proposed()
		l.propose(c)
	}
	clear(l.commands)
	if l.tickDue {
		if err := l.diskError(); err != nil {
			return err
		}
		l.tickOnce()
	}
	if err := l.handleReady(); err != nil {
		return err
	}
	messagesWait := !readsQueue || len(l.messages) > 0
	if messagesWait && l.store.TakesMessages() {
		l.runAgain = true
	}
	l.store.Respond() // these responses do not depend on the batch that is being written
	l.sender.setTimer()
	l.n.stats.applied.Store(l.store.CommandsApplied())
	l.leadership.update()
	l.events.publish()
	l.continueGracefulStop()
	return nil
}

// stepMessages passes messages on while the store has room for them. The others wait for its disk.
func (l *loop) stepMessages() {
	stepped := 0
	for ; stepped < len(l.messages) && l.store.TakesMessages(); stepped++ {
		l.step(&l.messages[stepped])
	}
	l.messages = slices.Delete(l.messages, 0, stepped)
}

// takeInput moves from a queue to buffer what this iteration may handle. While a batch is being written, the input is limited,
// because everything that follows from it stays in memory.
func takeInput[T any](l *loop, q *queue[T], buffer []T) []T {
	limits := &l.n.cfg.Limits
	allowed := limits.StepsPerIterationMax
	if l.write.busy {
		allowed = max(min(allowed, limits.StepsPerWriteMax-l.stepsDuringWrite), 0)
	}
	buffer, more := q.take(buffer[:0], allowed)
	l.stepsDuringWrite += len(buffer)
	l.runAgain = l.runAgain || more && allowed > 0
	return buffer
}

func (l *loop) tickMicros() int64 { return l.n.cfg.Store.TickMicros }

// tickOnce ticks the store once, however long ago the last tick was. Otherwise a process that was suspended would conclude that
// the other stores had been silent.
func (l *loop) tickOnce() {
	l.tickDue = false
	now := l.n.now()
	if l.nextTick += l.tickMicros(); l.nextTick <= now {
		l.nextTick = now + l.tickMicros()
	}
	l.tickTimer.Reset(time.Duration(l.nextTick-now) * time.Microsecond)
	l.n.stats.ticks.Add(1)
	l.reportSnapshotTraffic()
	l.journal.tick()
	l.events.tick()
	l.timeOutCommands(now)
	l.leadership.tick()
	l.monitor.tick()
	l.n.slowDisk.tick()
	l.probeDisk()
	l.handOverIfUnfit(now)
	l.updateRegionStats()
}

// shutDown responds to everybody who is still waiting, once the store has stopped. err is nil after a graceful stop.
func (l *loop) shutDown(err error) {
	n := l.n
	reason := "the store was stopped"
	if err != nil {
		reason = err.Error()
	}
	if err != nil && !errors.Is(err, errKilled) {
		n.err = err
		n.log.Error("the store has stopped because of an error: fix the cause, then start it again", "error", err)
	} else {
		n.log.Info("the store has stopped", "reason", reason)
	}
	message := fmt.Sprintf("S%d has stopped: %s", n.cfg.Store.StoreID, reason)
	for e := l.pending.Front(); e != nil; e = l.pending.Front() {
		c := e.Value.(*command)
		outcome, suffix := outcomeWithoutResponse(c.request)
		l.respond(c, cmderr.Stopped(c.request, outcome, message+suffix))
	}
	// After a panic, the iteration may have left commands that it had taken from the queue.
	wasProposed := func(c *command) bool { return c == nil || c.operation != 0 }
	taken := slices.DeleteFunc(l.commands, wasProposed)
	for _, c := range append(taken, n.commands.close()...) {
		n.commandsPending.Add(-1)
		c.callback(cmderr.Stopped(c.request, notApplied, message))
	}
	if !errors.Is(err, errKilled) {
		l.journal.stopped(err)
	}
	n.messages.close()
	n.stats.leaders.Store(0)
	for _, do := range n.tasks.close() {
		do(nil)
	}
	for _, e := range l.exports {
		e.result <- nil
	}
	l.events.end(reason)
	n.unregisterMetrics()
	close(n.done)
}
