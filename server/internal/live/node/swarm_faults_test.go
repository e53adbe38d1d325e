package node

import (
	"sync"
	"time"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// fault affects a machine for some time, and returns once that is over. Faults may overlap.
type fault func(m *machine, d dice, lasts time.Duration)

var allFaults = []fault{
	crashStore, crashAllStores, stopStore, failDisk, stallDisk, reportFullDisk, pauseLoop, stallLoop,
	isolateStore, isolateStore, cutLinks, disturbMessages, idleClients,
}

// injectFaults injects one fault after the other until the end of the workload.
func (r *swarmRun) injectFaults(d dice) {
	for r.sleep(d.upTo(electionTimeoutMax)) {
		victim := pick(d, r.machines...)
		if leader := r.checks.lastLeader.Load(); d.oneIn(2) && leader != 0 {
			victim = r.machine(leader)
		}
		lasts := d.upTo(pick(d, electionTimeoutMax/10, electionTimeoutMax, electionTimeoutMax))
		if r.lateTicks {
			r.pauseOthers(victim, d)
		}
		pick(d, r.faults...)(victim, d.fork(), lasts)
	}
}

// delayTicks holds up a loop again and again, as a busy machine does.
func (r *swarmRun) delayTicks(m *machine, d dice) {
	for r.sleep(d.upTo(electionTimeoutMax / 3)) {
		pauseLoop(m, d, d.upTo(r.tick()))
	}
}

// pauseOthers lets a fault begin just when the other stores catch up with their messages and ticks.
// Independent stalls would hardly ever coincide like that.
func (r *swarmRun) pauseOthers(victim *machine, d dice) {
	for _, m := range r.machines {
		if m != victim {
			time.AfterFunc(r.tick(), m.node().Pause())
		}
	}
	time.Sleep(r.tick() - r.latencyMax + d.upTo(2*r.latencyMax))
}

// restartAfter ends a store's process after a cause, unless another fault is about to.
func restartAfter(m *machine, d dice, downtime time.Duration, cause func()) {
	if !m.restarting.CompareAndSwap(false, true) {
		return
	}
	defer m.restarting.Store(false)
	cause()
	m.kill()
	if !d.oneIn(3) {
		m.disk.losePower()
	}
	time.Sleep(downtime)
	m.restart()
}

func crashStore(m *machine, d dice, lasts time.Duration) { restartAfter(m, d, lasts, func() {}) }

func crashAllStores(m *machine, d dice, lasts time.Duration) {
	var crashes sync.WaitGroup
	for _, each := range m.run.machines {
		own := d.fork()
		crashes.Go(func() { crashStore(each, own, own.upTo(lasts)) })
	}
	crashes.Wait()
}

func stopStore(m *machine, d dice, lasts time.Duration) {
	timeout := d.upTo(pick(d, 10*time.Millisecond, electionTimeoutMax))
	restartAfter(m, d, lasts, func() { m.stop(timeout) })
}

func failDisk(m *machine, d dice, lasts time.Duration) {
	restartAfter(m, d, 0, func() {
		switch d.IntN(3) {
		case 0:
			m.disk.inject(func(f *diskFaults) { f.failsWrites = true })
		case 1:
			m.disk.inject(func(f *diskFaults) { f.failsSyncs = true })
		case 2:
			m.disk.readError.Store(&errInjected)
		}
		time.Sleep(lasts)
	})
}

func stallDisk(m *machine, d dice, lasts time.Duration) {
	m.disk.inject(func(f *diskFaults) {
		until := pick(d, &f.writesStallUntil, &f.syncsStallUntil, &f.slowUntil)
		*until = time.Now().Add(lasts)
	})
	time.Sleep(lasts)
}

// reportFullDisk makes a store refuse new replicas, and hand over the regions that it leads.
func reportFullDisk(m *machine, _ dice, lasts time.Duration) {
	n := m.node()
	n.SetFacts(map[uint64]*rpcpb.StoreFacts{m.id: {Space: &rpcpb.DiskSpace{Full: true}}})
	time.Sleep(lasts)
	n.SetFacts(nil)
}

// pauseLoop holds up a loop between two iterations.
func pauseLoop(m *machine, _ dice, lasts time.Duration) {
	resume := m.node().Pause()
	time.Sleep(lasts)
	resume()
}

// stallLoop holds up a loop within an iteration.
func stallLoop(m *machine, _ dice, lasts time.Duration) {
	m.stall.Store(int64(lasts))
	time.Sleep(lasts)
	m.stall.Store(0)
}

func isolateStore(m *machine, d dice, lasts time.Duration) {
	stillHears := d.oneIn(2)
	m.run.cut(lasts, func(from, to *machine) bool { return from == m || to == m && !stillHears })
}

// cutLinks cuts random links, most of them in one direction only.
func cutLinks(m *machine, d dice, lasts time.Duration) {
	m.run.cut(lasts, func(_, _ *machine) bool { return d.oneIn(3) })
}

func (r *swarmRun) cut(lasts time.Duration, isCut func(from, to *machine) bool) {
	for _, from := range r.machines {
		for _, to := range r.machines {
			if from != to && isCut(from, to) {
				from.cuts[to.id].Add(1)
				defer from.cuts[to.id].Add(-1)
			}
		}
	}
	time.Sleep(lasts)
}

func disturbMessages(m *machine, d dice, lasts time.Duration) {
	for _, each := range pick(d, m.run.machines, []*machine{m}) {
		each.noise.Add(1)
		defer each.noise.Add(-1)
	}
	time.Sleep(lasts)
}

// idleClients lets regions hibernate, so that other faults meet them in that state.
func idleClients(m *machine, _ dice, lasts time.Duration) {
	m.run.idle.Add(1)
	time.Sleep(lasts)
	m.run.idle.Add(-1)
}
