package gateway

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
)

func replaceCommand(id, from, with uint64) *sessionpb.Command {
	return actCommand(id, &sessionpb.Action{Action: &sessionpb.Action_ReplaceStore{ReplaceStore: &sessionpb.ReplaceStore{StoreId: from, WithStoreId: with}}})
}

func TestAReplacementIsShownToAllViewersUntilItIsFinished(t *testing.T) {
	c := newFakeCluster(1, 2, 3, 4)
	var steps chan client.ReplaceProgress
	c.replace = func(ctx context.Context, _, to uint64, report func(client.ReplaceProgress)) (int, error) {
		if to == 9 {
			return 0, &client.InvalidReplacement{Reason: "there is no store S9"}
		}
		for {
			select {
			case p, more := <-steps:
				switch {
				case !more:
					return 5, nil
				case p.Total == 0:
					return 2, errors.New("it went wrong")
				}
				report(p)
			case <-ctx.Done():
				return 0, ctx.Err()
			}
		}
	}
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		steps = make(chan client.ReplaceProgress)
		op, other := attach(t, g, operator, nil), attach(t, g, viewer, nil)
		id := uint64(0)
		ask := func(v *testViewer, from, with uint64, want string) {
			t.Helper()
			id++
			v.request(replaceCommand(id, from, with))
			v.requestFor(time.Second)
			if r := v.replies[id]; r == nil || !strings.Contains(r.GetFailure(), want) || want == "" && r.GetFailure() != "" {
				t.Errorf("replace S%d with S%d: %v, want %q", from, with, r, want)
			}
		}
		shown := func(want string) {
			t.Helper()
			other.requestFor(time.Second)
			r := other.status.GetLive().GetReplacement()
			got := ""
			if r != nil {
				got = fmt.Sprintf("S%d with S%d, %d of %d: %s", r.StoreId, r.WithStoreId, r.RegionsMoved, r.Regions, r.Problem)
			}
			if got != want || r.GetEnded() != (strings.Contains(want, "wrong") || strings.Contains(want, "5 of 5")) {
				t.Errorf("shown: %v, want %q", r, want)
			}
		}
		ask(other, 3, 4, "only operators can")
		ask(op, 3, 9, "there is no store S9")
		shown("")
		step := func(p client.ReplaceProgress) { go func() { steps <- p }() }

		step(client.ReplaceProgress{RegionID: 7, Number: 1, Total: 5, Message: "copying"})
		ask(op, 3, 4, "")
		shown("S3 with S4, 0 of 5: ")
		step(client.ReplaceProgress{RegionID: 7, Number: 1, Total: 5, Message: "no leader", Waiting: true})
		shown("S3 with S4, 0 of 5: region 7 (1 of 5): no leader")
		ask(op, 2, 4, "S3 is being replaced with S4: wait until that is finished, or stop it")
		ask(op, 2, 0, "S2 is not being replaced")
		ask(op, 3, 0, "")
		shown("")

		step(client.ReplaceProgress{RegionID: 7, Number: 1, Total: 5, Message: "copying"})
		ask(op, 3, 4, "")
		step(client.ReplaceProgress{})
		shown("S3 with S4, 0 of 5: it went wrong")

		// It continues without the viewer who has started it.
		step(client.ReplaceProgress{RegionID: 7, Number: 1, Total: 5, Message: "copying"})
		ask(op, 3, 4, "")
		op.s.Close()
		step(client.ReplaceProgress{RegionID: 7, Number: 1, Moved: 1, Total: 5, Message: "done"})
		shown("S3 with S4, 1 of 5: ")
		close(steps)
		shown("S3 with S4, 5 of 5: ")
		other.requestFor(time.Minute)
		shown("")
	})
}
