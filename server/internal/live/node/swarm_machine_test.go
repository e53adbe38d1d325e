package node

import (
	"context"
	"strings"
	"sync/atomic"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/server/internal/live/ids"
)

const (
	swarmStoresMax = 5
)

// machine runs one store of the swarm, again and again.
type machine struct {
	run     *swarmRun
	id      uint64
	disk    *faultyDisk
	current atomic.Pointer[loop]

	// cuts, by the receiving store, and noise count the faults that affect its messages now.
	cuts  [swarmStoresMax + 1]atomic.Int32
	noise atomic.Int32
	// stall is for how many nanoseconds the loop stops at its next event.
	stall atomic.Int64
	// lastTick and tickBefore are in nanoseconds since 1970.
	lastTick, tickBefore atomic.Int64
	allocated            atomic.Uint64

	// restarting is set by the one fault that may stop the store, and use the fields below.
	restarting  atomic.Bool
	dice        dice
	incarnation uint64
}

func (m *machine) node() *Node { return m.current.Load().n }

func (m *machine) reaches(storeID uint64) bool { return m.cuts[storeID].Load() == 0 }

func (m *machine) drawConfig() Config {
	m.incarnation++
	cfg := Config{
		ClusterID: 7, Store: m.drawStoreConfig(), Disk: m.disk, Limits: drawNodeLimits(m.dice),
		Transport: &faultyTransport{
			from: m, incarnation: m.incarnation, dice: m.dice.fork(),
			reportsLoss: m.dice.oneIn(2), lastArrival: map[uint64]time.Time{},
		},
	}
	if m.id <= uint64(m.run.voters) {
		cfg.Bootstrap = m.run.firstRegion()
	}
	unlimited(&cfg)
	return cfg
}

func (m *machine) drawStoreConfig() store.Config {
	c, d := m.run.store, m.dice.fork()
	c.StoreID, c.Incarnation = m.id, m.incarnation
	if m.run.unequalTimers {
		drawTimers(d, &c)
	}
	// The shortest timeout leaves a lease the least margin, so it is the most frequent one.
	c.DrawElectionTicks = func(uint64) int {
		return c.ElectionTicksMin + pick(d, 0, d.IntN(c.ElectionTicksMin))
	}
	// All promises run on virtual time, so the lease clock gets the drift of both clocks.
	began, slowPPM := time.Now(), pick(d, 0, c.ClockDriftPPMMax*3/2)
	c.LeaseClock = func() int64 {
		micros := time.Since(began).Microseconds()
		return micros - micros*slowPPM/1_000_000
	}
	c.AllocateID = func(store.IDKind) uint64 { return ids.Nth(m.allocated.Add(1), m.id) }
	c.AllocatorOf = ids.AllocatorOf
	c.Stores, c.CanReach = m.run.storeIDs, m.reaches
	return c
}

// open prepares the store's loop, so that the checks get all its events, and returns its state.
func (m *machine) open() (*sessionpb.StoreState, error) {
	l, err := prepare(m.drawConfig())
	if err != nil {
		return nil, err
	}
	w, err := l.n.Watch(0)
	if err != nil {
		return nil, err
	}
	tasks, _ := l.n.tasks.take(nil, tasksMax)
	for _, do := range tasks {
		do(l)
	}
	l.events.publish()
	l.events.ticker.Stop() // it would wake a loop that has overlooked some work
	l.events.recorder.StateDigests = true
	l.events.onBuilt = func(e *sessionpb.Event) {
		if e.GetTicked() != nil {
			m.tickBefore.Store(m.lastTick.Swap(time.Now().UnixNano()))
			w.take() // only to free the memory
		}
		m.run.checks.storeEvent(l, e)
		time.Sleep(time.Duration(m.stall.Swap(0)))
	}
	state, _ := l.events.storeState(stateBytesMax)
	m.current.Store(l)
	return state, nil
}

func (m *machine) restart() {
	m.disk.repair()
	state, err := m.open()
	if err != nil {
		m.run.checks.fail(checkRun, "S%d does not start: %v", m.id, err)
		return
	}
	started := &sessionpb.Event_StoreStarted{StoreStarted: &sessionpb.StoreStarted{Store: state}}
	m.run.checks.event(&sessionpb.Event{StoreId: m.id, Body: started})
	go m.current.Load().run()
}

// kill ends the store's process, if it still runs. The disk keeps what was not synced.
func (m *machine) kill() {
	m.disk.interrupt()
	n := m.node()
	n.Kill()
	if err := n.Err(); err != nil && !strings.Contains(err.Error(), errInjected.Error()) {
		m.run.checks.fail(checkRun, "S%d has stopped by itself: %v", m.id, err)
	}
	crashed := &sessionpb.Event_StoreCrashed{StoreCrashed: &sessionpb.StoreCrashed{}}
	m.run.checks.event(&sessionpb.Event{StoreId: m.id, Body: crashed})
}

// syncsAfterAbortMax allows for a batch on its way to the disk, and one of the current iteration.
const syncsAfterAbortMax = 2

// stop stops the store gracefully, and checks that it takes on no more work after a timeout.
func (m *machine) stop(timeout time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	n := m.node()
	go func() {
		_ = n.Stop(ctx) // kill looks at the store's error
		cancel()
	}()
	<-ctx.Done()
	before := m.disk.syncs()
	<-n.Done()
	if syncs := m.disk.syncs() - before; syncs > syncsAfterAbortMax {
		m.run.checks.fail(checkStop, "S%d has synced %d batches after it had to stop", m.id, syncs)
	}
}
