package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// A store sends and receives only a few snapshots at a time, so that each of them ends soon. This file decides which.

// senderSlots gives a store's slots for sending snapshots to the followers that have waited longest.
//
// Suppose that S3 has missed many splits. It refuses the snapshots of all right regions until it has that of the left one. Without a
// queue, those could take every slot again and again, and the left region would never get one.
type senderSlots struct {
	s *Store
	// waiting is in the order of the first requests.
	waiting []slotRequest
	// silentTicks has, for each of those, the time since it was last made.
	silentTicks map[slotRequest]int
}

type slotRequest struct{ regionID, followerID uint64 }

func newSenderSlots(s *Store) senderSlots {
	return senderSlots{s: s, silentTicks: map[slotRequest]int{}}
}

func (q *senderSlots) free() int { return q.s.cfg.Limits.SnapshotsSendingMax - len(q.s.senders.active) }

// next returns those whose turn it is.
func (q *senderSlots) next() []slotRequest { return q.waiting[:min(q.free(), len(q.waiting))] }

// take reports whether a leader may begin a snapshot.
//
// Raft does not say whom a snapshot is for. But it asks again whenever that follower responds to a heartbeat, so those requests have a
// name, and can wait in line. Any other gets only a slot that nobody waits for.
func (q *senderSlots) take(p *peer) bool {
	cause := p.raft.stepping
	if cause.GetType() != raftpb.MsgHeartbeatResp {
		return q.free() > len(q.waiting)
	}
	request := slotRequest{p.region.GetId(), cause.GetFrom()}
	if _, waits := q.silentTicks[request]; !waits {
		q.waiting = append(q.waiting, request)
	}
	at := slices.Index(q.next(), request)
	if at < 0 {
		q.silentTicks[request] = 0
		return false
	}
	q.waiting = slices.Delete(q.waiting, at, at+1)
	delete(q.silentTicks, request)
	return true
}

// tick forgets the followers that no longer ask. It prompts the next ones, or their slots would stay unused until a heartbeat is due.
func (q *senderSlots) tick() {
	q.waiting = slices.DeleteFunc(q.waiting, func(request slotRequest) bool {
		q.silentTicks[request]++
		hasExpired := q.silentTicks[request] > q.s.cfg.ElectionTicksMin
		if hasExpired {
			delete(q.silentTicks, request)
		}
		return hasExpired
	})
	for _, request := range q.next() {
		if p := q.s.peers.get(request.regionID); p != nil && !p.idle.isHibernating {
			p.sendHeartbeats()
		}
	}
}

// receiverTurns has the peers with an incoming snapshot, in the order of their first chunks. It is the turn of the first
// SnapshotsReceivingMax. The others have one chunk, and ask for no second.
type receiverTurns struct {
	limits *Limits
	peers  []*peer
}

func (r *receiverTurns) add(p *peer) { r.peers = append(r.peers, p) }

// remove passes a peer's turn on.
func (r *receiverTurns) remove(p *peer) {
	at, turns := slices.Index(r.peers, p), r.limits.SnapshotsReceivingMax
	r.peers = slices.Delete(r.peers, at, at+1)
	if at < turns && turns <= len(r.peers) {
		r.peers[turns-1].markDirty()
	}
}

func (r *receiverTurns) waits(p *peer) bool {
	turns := r.limits.SnapshotsReceivingMax
	return turns > 0 && slices.Index(r.peers, p) >= turns
}
