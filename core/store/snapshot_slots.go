package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// slotQueue gives a store's slots for sending snapshots to the followers that have waited longest.
// Otherwise snapshots that are always refused could take them all: from the left region of a split,
// for which they wait, or from another follower of their own region.
type slotQueue struct {
	// waiting is in the order of the first requests.
	waiting []slotRequest
	// silentTicks has, for each of those, the time since it was last made.
	silentTicks map[slotRequest]int
	// asking is the follower whose response to a heartbeat raft is handling, or 0. Raft asks again
	// after each such response, and at other times does not show whom a snapshot is for.
	asking uint64
}

type slotRequest struct{ regionID, followerID uint64 }

// beginStep and endStep enclose the step of a message.
func (q *slotQueue) beginStep(m Message) {
	if m.Raft.GetType() == raftpb.MsgHeartbeatResp {
		q.asking = m.FromPeer
	}
}

func (q *slotQueue) endStep() { q.asking = 0 }

// next returns those whose turn it is.
func (q *slotQueue) next(free int) []slotRequest { return q.waiting[:min(free, len(q.waiting))] }

func (s *Store) freeSnapshotSlots() int {
	return s.cfg.Limits.SnapshotsSendingMax - len(s.snapshots.active)
}

// takeSnapshotSlot reports whether the peer may begin a snapshot.
func (p *peer) takeSnapshotSlot() bool {
	free := p.s.freeSnapshotSlots()
	if p.s.oldSnapshotsHaveNoQueue() {
		return free > 0
	}
	return p.s.snapshots.queue.take(p.region.GetId(), free)
}

func (q *slotQueue) take(regionID uint64, free int) bool {
	if q.asking == 0 {
		return free > len(q.waiting)
	}
	request := slotRequest{regionID, q.asking}
	if _, waits := q.silentTicks[request]; !waits {
		q.waiting = append(q.waiting, request)
	}
	at := slices.Index(q.next(free), request)
	if at < 0 {
		q.silentTicks[request] = 0
		return false
	}
	q.waiting = slices.Delete(q.waiting, at, at+1)
	delete(q.silentTicks, request)
	return true
}

// tickSlotRequests forgets the followers that no longer ask. It prompts the next ones, or their slots
// would stay unused until a heartbeat is due.
func (s *Store) tickSlotRequests() {
	q := &s.snapshots.queue
	q.waiting = slices.DeleteFunc(q.waiting, func(request slotRequest) bool {
		q.silentTicks[request]++
		hasExpired := q.silentTicks[request] > s.cfg.ElectionTicksMin
		if hasExpired {
			delete(q.silentTicks, request)
		}
		return hasExpired
	})
	for _, request := range q.next(s.freeSnapshotSlots()) {
		if p := s.peers[request.regionID]; p != nil && !p.idle.hibernating {
			p.sendHeartbeats()
		}
	}
}
