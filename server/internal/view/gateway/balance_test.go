package gateway

import (
	"strings"
	"testing"
	"testing/synctest"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestAnOperatorsBalanceIsShownToAllViewers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, _ := startLiveStores(t).open()
		op, other := attach(t, g, operator, nil), attach(t, g, viewer, nil)
		op.until("a leader", func() bool { return op.leader(1) != 0 })
		op.act(1, splitAction("g"))
		op.act(2, splitAction("p"))
		id := uint64(2)
		ask := func(v *testViewer, request *sessionpb.Balance, failure, stage string) *sessionpb.BalanceProgress {
			t.Helper()
			id++
			v.request(actCommand(id, &sessionpb.Action{Action: &sessionpb.Action_Balance{Balance: request}}))
			v.until("a reply", func() bool { return v.replies[id] != nil })
			if got := v.replies[id].GetFailure(); !strings.Contains(got, failure) || failure == "" && got != "" {
				t.Errorf("%v: %q, want %q", request, got, failure)
			}
			other.request()
			other.until(stage, func() bool { return other.status.GetLive().GetBalance().GetStage().String() == "BALANCE_STAGE_"+stage })
			return other.status.GetLive().GetBalance()
		}
		ask(other, &sessionpb.Balance{}, "only operators can", "UNSPECIFIED")
		ask(op, &sessionpb.Balance{Stop: true}, "no balance is in progress", "UNSPECIFIED")
		ask(op, &sessionpb.Balance{DryRun: true}, "", "PLANNED")
		if p := ask(op, &sessionpb.Balance{Keep: true}, "", "WATCHING"); !p.GetEven() || p.GetMovesDone() == 0 {
			t.Errorf("the leaders are not spread: %v", p)
		}
		ask(op, &sessionpb.Balance{WithoutStoreIds: []uint64{3}}, "too few stores", "WATCHING")
		ask(op, &sessionpb.Balance{DryRun: true}, "stop it before a dry run", "WATCHING")
		ask(op, &sessionpb.Balance{}, "", "WATCHING")
		ask(op, &sessionpb.Balance{Stop: true}, "", "STOPPED")
		ask(op, &sessionpb.Balance{Stop: true}, "", "UNSPECIFIED")
		ask(op, &sessionpb.Balance{Keep: true}, "", "WATCHING") // until the gateway closes
	})
}
