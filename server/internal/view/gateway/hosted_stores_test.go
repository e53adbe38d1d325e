package gateway

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// These tests are about long times. Package serve tests the same actions on real stores.

// pausingHost accepts every pause.
type pausingHost struct{ Host }

func (pausingHost) StoresMax() int         { return 9 }
func (pausingHost) CheckRuns(uint64) error { return nil }
func (pausingHost) Pause(uint64) error     { return nil }
func (pausingHost) Resume(uint64) error    { return nil }

type countedLoad struct{ workloads atomic.Int64 }

func (l *countedLoad) Set(workloads []*sessionpb.Workload) error {
	l.workloads.Store(int64(len(workloads)))
	return nil
}

func (*countedLoad) Limits() (clients, commandsPerSecond uint32) { return 1, 1 }

func TestLoadSurvivesAReloadButNotTheLastOperator(t *testing.T) {
	for _, hasViewer := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			c, load := newFakeCluster(1), &countedLoad{}
			g, err := Open(Config{Cluster: c, Operator: c, Load: load, Limits: Limits{Linger: time.Second}})
			if err != nil {
				t.Fatal(err)
			}
			defer g.Close()
			c.heartbeat(t)
			pass := time.Sleep
			if hasViewer {
				pass = attach(t, g, viewer, nil).requestFor
			}
			first := attach(t, g, operator, nil)
			first.request(actCommand(1, &sessionpb.Action{Action: &sessionpb.Action_SetWorkloads{
				SetWorkloads: &sessionpb.SetWorkloads{Workloads: []*sessionpb.Workload{{Clients: 1}}}}}))
			first.s.Close()
			pass(g.limits.LoadLinger / 2)
			second := attach(t, g, operator, nil)
			second.requestFor(2 * g.limits.LoadLinger)
			if load.workloads.Load() != 1 {
				t.Error("the load has stopped although an operator is there")
			}
			second.s.Close()
			pass(g.limits.LoadLinger + time.Second)
			if shown := attach(t, g, viewer, nil).request().GetKeyframe().GetConfig(); load.workloads.Load() != 0 || len(shown.GetWorkloads()) != 0 {
				t.Errorf("with a viewer %v: the load goes on, and viewers see %v", hasViewer, shown)
			}
		})
	}
}

func TestASilentStoreIsNotDownWhileItIsPaused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFakeCluster(1) // Without its heartbeat, it is silent.
		g, err := Open(Config{Cluster: c, Operator: c, Host: pausingHost{}})
		if err != nil {
			t.Fatal(err)
		}
		defer g.Close()
		v := attach(t, g, operator, nil)
		v.request()
		v.request(actCommand(1, &sessionpb.Action{Action: &sessionpb.Action_PauseStore{PauseStore: &sessionpb.PauseStore{StoreId: 1}}}))
		v.s.Close()
		time.Sleep(time.Minute)
		f := attach(t, g, viewer, nil).request()
		if s := f.GetKeyframe().GetStores()[0]; !s.GetUp() || !s.GetPaused() || len(f.GetStatus().GetLive().GetUnreachable()) > 0 {
			t.Errorf("a later viewer sees %v", f)
		}
	})
}
