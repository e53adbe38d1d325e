package gateway

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestViewersAreToldTheHealthThatAClientFinds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startLiveStores(t)
		g, cl := c.open()
		v := attach(t, g, operator, nil)
		shown := func() *sessionpb.Health { return v.status.GetLive().GetHealth() }
		v.until("a leader", func() bool { return v.leader(1) != 0 })
		if shown() != nil {
			t.Errorf("stores without facts are judged: %v", shown())
		}
		tell := func(id uint64, facts *rpcpb.StoreFacts) {
			c.cluster[id].node.SetFacts(map[uint64]*rpcpb.StoreFacts{id: facts})
		}
		for id := uint64(1); id <= 3; id++ {
			tell(id, &rpcpb.StoreFacts{})
		}
		await := func(part string) {
			t.Helper()
			v.until(part, func() bool { return strings.Contains(shown().GetSummary(), part) })
		}
		await("the cluster is healthy")
		tell(1, &rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 5 << 20, NearlyFull: true}})
		await("S1: the disk is nearly full: it has 5.0 MiB left")
		tell(1, &rpcpb.StoreFacts{})

		for _, step := range []struct {
			crashed uint64
			summary string
		}{{3, "S3 is down, so region 1 lacks a replica"}, {2, "region 1 has no leader: 2 of 3 voters are down"}} {
			if err := c.Crash(step.crashed); err != nil {
				t.Fatal(err)
			}
			await(step.summary)
			v.until("a client finds "+shown().GetSummary(), func() bool {
				h, err := cl.Assess(t.Context())
				return err == nil && h.Summary == shown().GetSummary() && healthStates[h.State] == shown().GetState()
			})
		}
	})
}

func TestAStateThatPassesIsNotShown(t *testing.T) {
	healthy := &sessionpb.Health{State: sessionpb.HealthState_HEALTH_STATE_HEALTHY}
	degraded := &sessionpb.Health{State: sessionpb.HealthState_HEALTH_STATE_DEGRADED}
	var steady steadyHealth
	now := time.Now()
	for i, step := range [][2]*sessionpb.Health{
		{nil, nil}, {healthy, healthy}, {degraded, healthy}, {nil, healthy}, {healthy, healthy},
		{degraded, healthy}, {degraded, healthy}, {degraded, degraded},
	} {
		if now = now.Add(judgeInterval); steady.update(now, step[0]) != step[1] {
			t.Errorf("step %d: %v is shown", i, steady.shown)
		}
	}
}

func TestAStoreThatStopsAnsweringEndsTheHealthyStateAtOnce(t *testing.T) {
	healthy := &sessionpb.Health{State: sessionpb.HealthState_HEALTH_STATE_HEALTHY}
	degraded := &sessionpb.Health{State: sessionpb.HealthState_HEALTH_STATE_DEGRADED}
	var steady steadyHealth
	now := time.Now()
	// A retired store has not answered for long.
	steady.noteUnreachable(1)
	steady.update(now, healthy)
	steady.noteUnreachable(1)
	if steady.update(now, degraded) != healthy {
		t.Error("a state that may pass by itself is shown")
	}
	steady.noteUnreachable(2)
	if steady.update(now, degraded) != degraded {
		t.Error("the cluster is still shown as healthy")
	}
}
