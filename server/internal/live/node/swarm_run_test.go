package node

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
	"raftplay/internal/swarm/oracle"
)

const (
	workloadTime = 20 * time.Second
	swarmClients = 4
	// Two of each, so that admin commands race and faults overlap.
	swarmOperators, faultsAtOnce = 2, 2
	// recoveryTimeMax is far more than any election or snapshot timeout.
	recoveryTimeMax = 40 * electionTimeoutMax
)

// swarmRun is one run of live loops on virtual time: commands and faults, and then the recovery.
type swarmRun struct {
	plan
	machines     []*machine
	checks       *swarmChecks
	workloadEnds time.Time
	lastSession  atomic.Uint64
	// idle counts the faults that keep clients from sending commands.
	idle atomic.Int32
}

func runPlan(t *testing.T, p plan) *swarmChecks {
	r := &swarmRun{plan: p}
	synctest.Test(t, func(t *testing.T) {
		r.checks = newSwarmChecks(r)
		r.start(t)
		r.runWorkload()
		if r.awaitRest() {
			r.checks.checkAllAnswered()
			r.useEveryKey()
		}
		for _, m := range r.machines {
			m.kill()
		}
		r.checks.finish()
	})
	return r.checks
}

func (r *swarmRun) machine(storeID uint64) *machine { return r.machines[storeID-1] }

func (r *swarmRun) storeIDs() (ids []uint64) {
	for i := range uint64(r.stores) {
		ids = append(ids, i+1)
	}
	return ids
}

func (r *swarmRun) firstRegion() *metapb.Region {
	first := &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}
	for _, id := range r.storeIDs()[:r.voters] {
		voter := &metapb.Peer{Id: id, StoreId: id, Role: metapb.PeerRole_PEER_ROLE_VOTER}
		first.Peers = append(first.Peers, voter)
	}
	return first
}

func (r *swarmRun) start(t *testing.T) {
	started := &sessionpb.RunStarted{Config: &sessionpb.Config{
		Raft: &sessionpb.RaftOptions{Live: true},
	}}
	for _, id := range r.storeIDs() {
		m := &machine{run: r, id: id, dice: r.dice.fork()}
		m.disk = newFaultyDisk(r.dice.fork(), r.syncMax)
		state, err := m.open()
		if err != nil {
			t.Fatal(err)
		}
		m.disk.skipsSyncs = r.skipsSyncs
		r.machines = append(r.machines, m)
		started.Stores = append(started.Stores, state)
	}
	r.checks.event(&sessionpb.Event{Body: &sessionpb.Event_RunStarted{RunStarted: started}})
	for _, m := range r.machines {
		go m.current.Load().run()
		time.Sleep(r.dice.upTo(100 * time.Millisecond)) // so that stores do not tick together
	}
}

// runWorkload returns when all faults are over. The last ones outlast the commands.
func (r *swarmRun) runWorkload() {
	r.workloadEnds = time.Now().Add(workloadTime)
	var work sync.WaitGroup
	for range swarmClients {
		k := r.newClient()
		work.Go(func() { k.work(r.thinkMax, k.drawCommand) })
	}
	for range swarmOperators {
		k := r.newClient()
		work.Go(func() { k.work(r.adminMax, k.drawAdminCommand) })
	}
	for range faultsAtOnce {
		d := r.dice.fork()
		work.Go(func() { r.injectFaults(d) })
	}
	for _, m := range r.machines {
		if d := r.dice.fork(); r.lateTicks {
			work.Go(func() { r.delayTicks(m, d) })
		}
	}
	work.Wait()
}

// sleep reports whether the workload still runs afterwards.
func (r *swarmRun) sleep(duration time.Duration) bool {
	time.Sleep(min(duration, time.Until(r.workloadEnds)))
	return time.Now().Before(r.workloadEnds)
}

// awaitRest reports whether the cluster finishes its work without any further command.
func (r *swarmRun) awaitRest() bool {
	var rest oracle.Rest
	var left []string
	for range recoveryTimeMax / electionTimeoutMax {
		time.Sleep(electionTimeoutMax)
		left = r.unfinished(&rest)
		if len(left) == 0 {
			return true
		}
	}
	r.checks.fail(checkRest, "%s", strings.Join(slices.Compact(left), "; "))
	return false
}

// unfinished holds up all loops while it looks into their stores.
func (r *swarmRun) unfinished(rest *oracle.Rest) (left []string) {
	held, released := make(chan *loop), make(chan struct{})
	defer close(released)
	hold := func(l *loop) {
		held <- l
		<-released
	}
	stores := map[uint64]*store.Store{}
	for _, m := range r.machines {
		if !m.node().runOnLoop(hold) || <-held == nil {
			return []string{fmt.Sprintf("S%d has stopped", m.id)}
		}
		stores[m.id] = m.current.Load().store
		// The node's timeout hides from clients that the store has forgotten a command.
		stores[m.id].VisitCallbacks(func(c store.WaitingCallback) {
			regionID := c.Request.GetHeader().GetRegionId()
			left = append(left, fmt.Sprintf("S%d keeps a command for region %d waiting", m.id, regionID))
		})
	}
	return append(left, rest.Unfinished(stores)...)
}

// useEveryKey reads each key, which shows a lost write, and then writes it.
func (r *swarmRun) useEveryKey() {
	k, deadline := r.newClient(), time.Now().Add(recoveryTimeMax)
	for number := range swarmKeys {
		key := swarmKey(number)
		for _, req := range []*request{get(key), put(key, "last")} {
			for resp := k.attempt(req); !succeeded(resp); resp = k.attempt(req) {
				if time.Now().After(deadline) {
					r.checks.fail(checkRest, "the cluster is at rest, but answers %v with %v", req, resp)
					return
				}
				time.Sleep(r.thinkMax)
			}
		}
	}
}
