package sim

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/balance"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// balancing drives a balance.Balancer, as server/client does for live clusters.
type balancing struct {
	*balance.Balancer
	moves  []*balanceMove
	atOnce int   // how many regions move at a time
	lookAt int64 // when to look at the regions again
}

type balanceMove struct {
	regionMove
	task *balance.Task
	// leaderAt is when the region last had a leader.
	leaderAt int64
}

// A balance of few regions moves one at a time, which is easy to follow. A larger one would then take minutes to watch.
const inTurnMax, atOnceMax = 4, 16

// electionMicros returns the shortest election timeout.
func (w *World) electionMicros() int64 {
	return int64(w.config.Raft.ElectionTicksMin) * w.config.Raft.BaseTickMicros
}

// startBalance starts a balance in place of the one in progress, or stops that.
func (w *World) startBalance(request *sessionpb.Balance) error {
	switch {
	case request.GetStop() && w.balancing != nil:
		w.balancing.Stop()
		w.reportBalance(w.balancing.Progress())
		return nil
	case request.GetStop() && w.balanceProgress.GetRequest() == nil:
		return errors.New("no balance is in progress")
	case request.GetStop():
		w.reportBalance(&sessionpb.BalanceProgress{})
		return nil
	}
	request, err := balance.TakeOver(w.balanceProgress, request)
	if err != nil {
		return err
	}
	b := &balancing{Balancer: balance.New(request, w.commandTimeoutMicros())}
	if err := b.look(w); err != nil {
		return err
	}
	w.balancing, w.balanceProgress = b, nil // the same result as before is news, too
	b.takeTasks(w)
	return nil
}

func (w *World) reportBalance(p *sessionpb.BalanceProgress) {
	if !balance.InProgress(p) {
		w.balancing = nil
	}
	if proto.Equal(p, w.balanceProgress) {
		return
	}
	w.balanceProgress = p
	if w.observed {
		w.emit(0, &sessionpb.Event{Body: &sessionpb.Event_BalanceProgress{BalanceProgress: p}})
	}
}

// Balance returns the state of the last balance, or nil. It must not be modified.
func (w *World) Balance() *sessionpb.BalanceProgress { return w.balanceProgress }

// continueBalance takes the next steps if it is time. It runs after every step of the world and every action.
func (w *World) continueBalance() {
	b := w.balancing
	if b == nil || w.now < b.lookAt {
		return
	}
	b.lookAt = w.now + w.config.Raft.BaseTickMicros
	if len(b.moves) == 0 {
		_ = b.look(w) // only the first look fails
		b.takeTasks(w)
	}
	for _, m := range slices.Clone(b.moves) {
		if ended, succeeded := m.advance(w); ended {
			if m.regionMove = (regionMove{regionID: m.regionID}); !b.Finish(m.task, succeeded) {
				b.moves = slices.DeleteFunc(b.moves, func(other *balanceMove) bool { return other == m })
			}
			b.takeTasks(w)
		}
	}
}

// interruptBalance makes a balance drop its moves and look again, because a replacement has begun.
func (w *World) interruptBalance() {
	if b := w.balancing; b != nil {
		for _, m := range b.moves {
			b.Finish(m.task, false)
		}
		b.moves, b.lookAt = nil, w.now
		w.continueBalance()
	}
}

func (m *balanceMove) advance(w *World) (ended, succeeded bool) {
	if m.isChanging() {
		return false, false
	}
	status := w.leaderStatus(m.regionID)
	if status == nil {
		return w.now-m.leaderAt > w.commandTimeoutMicros(), false
	}
	m.leaderAt = w.now
	step, err := m.task.Next(w.now, status, m.before)
	if err != nil || step.Done || m.wasRefused() {
		return true, step.Done
	}
	m.take(w, status, step)
	return false, false
}

// takeTasks begins as many tasks as there is room for, and reports the progress.
func (b *balancing) takeTasks(w *World) {
	for len(b.moves) < b.atOnce && b.Queued() > 0 {
		task := b.Take()
		b.moves = append(b.moves, &balanceMove{regionMove{regionID: task.Move().GetRegionId()}, task, w.now})
	}
	w.reportBalance(b.Progress())
}

func (b *balancing) look(w *World) (err error) {
	if r := w.replacement; r != nil {
		err = b.Fail(w.now, fmt.Errorf("S%d is being replaced with S%d", r.From, r.To))
	} else {
		err = b.Look(w.now, w.clusterToBalance())
	}
	if b.atOnce = 1; b.Queued() > inTurnMax {
		b.atOnce = atOnceMax
	} else if b.Queued() == 0 {
		b.lookAt = w.now + w.electionMicros()/2
	}
	return err
}

// clusterToBalance describes the cluster. A store that is cut off from most of the running ones counts as down.
func (w *World) clusterToBalance() (c balance.Cluster) {
	for _, m := range w.machines {
		running, reached := 0, 0
		for _, other := range w.machines {
			if w.canReach(other.id, other.id) {
				running++
			}
			if w.canReach(m.id, other.id) {
				reached++
			}
		}
		c.Stores = append(c.Stores, balance.Store{ID: m.id, Up: reached > 0 && 2*reached >= running})
	}
	for _, r := range w.newestRegions() {
		status := w.leaderStatus(r.GetId())
		if status != nil {
			r = status.GetDetail().GetRegion()
			w.measure(status)
		}
		c.Regions = append(c.Regions, balance.Region{Region: r, Status: status})
	}
	return c
}

// measure adds the region's size to a leader's status.
func (w *World) measure(status *raftcmdpb.StatusResponse) {
	// A size that is too small only makes the plan less cheap.
	_ = w.Store(status.GetLeader().GetStoreId()).VisitPairs(status.GetDetail().GetRegion().GetId(), func(key, value []byte, _ uint64) bool {
		status.Detail.SizeBytes += uint64(len(key) + len(value))
		return true
	})
}
