package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

// Stop accepts no more commands, waits for the responses of pending ones, transfers the leadership of every region that the store
// leads, and stops the store. Limits bounds each of these waits. If ctx ends first, Stop waits only for the batch that is being
// written, and returns the error of ctx. Otherwise it returns Err.
func (n *Node) Stop(ctx context.Context) error {
	n.stopping.Store(true)
	if !n.waitToRunOnLoop((*loop).beginGracefulStop) {
		return n.err
	}
	select {
	case <-n.done:
		return n.err
	case <-ctx.Done():
	}
	if !n.waitToRunOnLoop((*loop).abortGracefulStop) {
		return n.err
	}
	<-n.done
	return errors.Join(n.err, ctx.Err())
}

// waitToRunOnLoop is runOnLoop, but waits while the queue is full. It returns false if the loop has ended.
func (n *Node) waitToRunOnLoop(do func(*loop)) bool {
	for !n.runOnLoop(do) {
		select {
		case <-n.done:
			return false
		case <-time.After(time.Millisecond):
		}
	}
	return true
}

// gracefulStop is the state of a graceful stop: pending commands get their responses, other stores take over the regions that this
// one leads, and the store quits.
type gracefulStop struct {
	phase     stopPhase
	beganAt   int64
	deadline  int64                      // of the phase, on the node's clock
	transfers map[uint64]*leaderTransfer // by region
	// transferringStores have transferred a region to this store meanwhile. They are stopping too, and cannot take over any.
	transferringStores map[uint64]bool
	// finalWriteID is the last batch that the store may write, once it is quitting.
	finalWriteID uint64
}

type stopPhase uint8

const (
	draining stopPhase = iota
	transferring
	quitting
)

type leaderTransfer struct {
	toStore uint64 // 0 until the first attempt
	retryAt int64
	// impossible: no store can take over the region.
	impossible bool
}

func (l *loop) beginGracefulStop() {
	if l == nil || l.stopping != nil {
		return
	}
	l.n.cfg.Journal.Add(&journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_STOPPING})
	l.store.PrepareStop()
	l.stopping = &gracefulStop{
		beganAt:   l.n.now(),
		deadline:  l.n.now() + l.n.cfg.Limits.DrainTimeout.Microseconds(),
		transfers: map[uint64]*leaderTransfer{}, transferringStores: map[uint64]bool{},
	}
	l.n.log.Info("the store is stopping: it completes pending commands and transfers its leaderships",
		"leads", len(l.leadership.led), "pending", l.n.commandsPending.Load())
}

// abortGracefulStop has the store stop at the end of the first iteration in which no batch is being written.
func (l *loop) abortGracefulStop() {
	if l == nil {
		return
	}
	l.beginGracefulStop()
	l.stopping.quitAfter(l.lastWriteID)
}

func (s *gracefulStop) quitAfter(writeID uint64) {
	s.phase, s.finalWriteID = quitting, writeID
}

// mayStartWrite reports whether the disk may get another batch. A quitting store must not wait until
// it has nothing to write, because under steady load there is always a next batch.
func (l *loop) mayStartWrite() bool {
	s := l.stopping
	isFinished := s != nil && s.phase == quitting && l.lastWriteID >= s.finalWriteID
	return !l.write.busy && !isFinished
}

// continueGracefulStop runs at the end of each iteration of the loop.
func (l *loop) continueGracefulStop() {
	s := l.stopping
	if s == nil {
		return
	}
	now := l.n.now()
	if s.phase == draining && (l.n.commandsPending.Load() == 0 || now >= s.deadline || l.hasNoQuorum()) {
		s.phase, s.deadline = transferring, now+l.n.cfg.Limits.LeaderTransferTimeout.Microseconds()
	}
	if s.phase == transferring {
		// The batch that is being written may be older than PrepareStop.
		flushID := l.lastWriteID + 1
		if l.transferLeaderships(now) && !l.mayMissForgetting(now) {
			s.quitAfter(flushID)
		} else if now >= s.deadline {
			s.quitAfter(flushID)
			l.n.log.Warn("the store stops although it still leads regions: they elect new leaders after an election timeout",
				"leads", len(l.leadership.led))
		}
	}
	if s.phase == quitting && !l.write.busy {
		l.store.Stop()
		l.stopped = true
	}
}

// mayMissForgetting reports whether the store may still have to apply an entry that deletes sessions. If it were started as version 0.4,
// it would ignore that entry. Leaders propose no more of them once they hear that the store is stopping, for which they get a tick.
func (l *loop) mayMissForgetting(now int64) bool {
	if l.n.cfg.Store.SessionTicks == 0 || l.hasNoQuorum() {
		return false
	}
	return now < l.stopping.beganAt+l.tickMicros() || l.store.HasSessionsToForget()
}

// transferLeaderships has other stores take over the regions that this one leads. It reports whether they have done so, or none
// can.
func (l *loop) transferLeaderships(now int64) (done bool) {
	done = true
	transfers := l.stopping.transfers
	for id := range l.leadership.led {
		t := transfers[id]
		if t == nil {
			t = &leaderTransfer{}
			transfers[id] = t
		}
		if now >= t.retryAt || !l.canTakeOver(t.toStore) {
			// Raft aborts a transfer after an election timeout.
			t.retryAt = now + int64(l.n.cfg.Store.ElectionTicksMin)*l.tickMicros()
			l.transferLeadership(id, t)
		}
		done = done && t.impossible
	}
	for id, t := range transfers {
		view, ok := l.store.PeerStatus(id)
		_, leads := l.leadership.led[id]
		knowsLeader := view.Leader != 0 && view.Leader != view.PeerID
		if ok && !leads && !knowsLeader && !t.impossible && l.canTakeOver(t.toStore) {
			done = false // the new leader is about to announce itself
		}
	}
	return done
}

func (l *loop) transferLeadership(regionID uint64, t *leaderTransfer) {
	r := l.store.Region(regionID)
	var target *metapb.Peer
	if region.HasQuorum(r, l.canTakeOver) {
		fit := l.successor(r, func(storeID uint64) bool { return l.canTakeOver(storeID) && l.isFitToLead(r, storeID) })
		target = cmp.Or(fit, l.successor(r, l.canTakeOver))
	}
	t.toStore, t.impossible = target.GetStoreId(), target == nil
	if !t.impossible {
		l.transfer(r, target, fmt.Sprintf("S%d is stopping", l.n.cfg.Store.StoreID), func() { t.retryAt = l.n.now() + l.tickMicros() })
	}
}

// canTakeOver reports whether a store is reachable and is not stopping itself.
func (l *loop) canTakeOver(storeID uint64) bool {
	return l.isReachable(storeID) && !l.stopping.transferringStores[storeID]
}

func (l *loop) isReachable(storeID uint64) bool { return !l.unreachable[storeID] }

// hasNoQuorum reports whether none of the store's regions has a quorum, so that no pending command can complete.
func (l *loop) hasNoQuorum() bool {
	if len(l.unreachable) == 0 {
		return false
	}
	return !slices.ContainsFunc(l.leadership.regions, func(id uint64) bool { return region.HasQuorum(l.store.Region(id), l.isReachable) })
}
