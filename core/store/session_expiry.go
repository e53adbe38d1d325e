package store

import (
	"bytes"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/tracker"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// sessionExpiry is how a leader decides which sessions its region no longer needs. It writes the decision into an entry, so all replicas
// delete the same sessions at the same place in the log, whatever their clocks say (Raft dissertation, 6.3). It does so in three cases:
//
//   - Sessions have not been used for Config.SessionTicks.
//   - The region is split, and each side needs only the sessions whose last command it would be asked to repeat.
//   - Clients have ids so high that they leave no room for others.
//
// A replica of version 0.4 ignores such a decision, so the leader makes none while any member may be one.
// See docs/decisions/exactly-once.md.
type sessionExpiry struct {
	p *peer
	// Sessions that were last used before the index unusedBefore have expired. mark takes its place after Config.SessionTicks, of which
	// ledTicks have passed. Only time with a leader counts, so that no session expires during an outage, while its client waits to retry.
	// Followers count too, or frequent elections would keep all sessions alive.
	unusedBefore, mark uint64
	ledTicks, sweptAt  int
	isProposed         bool
}

// A region takes new clients with ids from its floor up to its ceiling. The floor follows the ids that are forgotten, so without a
// ceiling, one client with the highest id would leave none for the others.
const (
	// plausibleIDMax is the id that a Go client takes in the year 2072.
	plausibleIDMax = 12 << 60
	// idHeadroom is how far the ceiling stays above that, and above the floor.
	idHeadroom = 1 << 50
	// exhaustedFloor is where the floor starts again from plausibleIDMax. It is low, because a client of 0.4 never lowers its id: one that has
	// followed a region's floor upwards is refused by the others. Afterwards, forgotten ids above the new ceiling stay refused.
	exhaustedFloor = plausibleIDMax + 64*idHeadroom
)

// ceiling returns the highest id that a new client may have.
func (f sessionFloors) ceiling() uint64 {
	return min(max(f.floor, f.splitFloor, plausibleIDMax), math.MaxUint64-idHeadroom) + idHeadroom
}

// usable returns the floors as the next entry that deletes sessions will leave them, or lower.
func (f sessionFloors) usable() sessionFloors {
	restart := func(floor uint64) uint64 {
		if floor >= exhaustedFloor {
			return plausibleIDMax
		}
		return floor
	}
	return sessionFloors{restart(f.floor), restart(f.splitFloor)}
}

// checkNewClient returns an error response if a leader begins no session for a client.
func (x *sessionExpiry) checkNewClient(h *raftcmdpb.RequestHeader) *response {
	c, client := &x.p.sessions, h.GetClient()
	floors := sessionFloors{c.floorForNewClients(), c.splitFloor}
	if x.p.cfg.SessionTicks == 0 {
		return checkAboveFloor(client, floors.floor)
	}
	x.makeRoomForIDs()
	if x.isProposed && x.lacksRoomForIDs() {
		// The command will follow that entry in the log.
		floors = c.usable()
	}
	floor := floors.floor
	if !h.GetInSequence() {
		floor = max(floor, floors.splitFloor)
	}
	switch ceiling := floors.ceiling(); {
	case client > ceiling:
		return clientIDTooHigh(client, floor, ceiling)
	case client <= floor && c.isFull() && c.highestClient() < ceiling-idHeadroom/2:
		// With an id just above the floor, the client would be the next to be evicted.
		return clientForgotten(client, max(floor, c.highestClient()))
	}
	return checkAboveFloor(client, floor)
}

// lacksRoomForIDs reports whether the region has ids that leave none for new clients, or soon would.
func (x *sessionExpiry) lacksRoomForIDs() bool {
	c := &x.p.sessions
	return c.usable() != c.sessionFloors || c.highestClient() > c.ceiling() || c.floorForNewClients() > c.ceiling()-idHeadroom/2
}

// makeRoomForIDs forgets the sessions with the highest ids.
func (x *sessionExpiry) makeRoomForIDs() {
	if x.lacksRoomForIDs() {
		highest := x.p.sessions.usable().ceiling() - idHeadroom/2
		x.propose(x.p.applied.index, func(s *clientSession) bool { return s.client > highest })
	}
}

// sweep moves the marks, and lets a leader forget the sessions that have expired.
func (x *sessionExpiry) sweep(now int) {
	p := x.p
	if p.lead != raft.None {
		x.ledTicks += now - x.sweptAt
	}
	x.sweptAt = now
	if x.mark == 0 || x.ledTicks >= p.cfg.SessionTicks {
		x.unusedBefore, x.mark, x.ledTicks = x.mark, p.applied.index+1, 0
	}
	if !p.isLeader() {
		return
	}
	x.makeRoomForIDs()
	if slices.ContainsFunc(p.sessions.records, func(s clientSession) bool { return s.index < x.unusedBefore }) && x.allMembersFollow() {
		x.propose(x.unusedBefore-1, func(*clientSession) bool { return true })
	}
}

// allMembersFollow reports whether the next entry is sent to all members at once. One that lags could stop before it has that entry,
// and start again as version 0.4.
func (x *sessionExpiry) allMembersFollow() bool {
	all := true
	x.p.raft.WithProgress(func(_ uint64, _ raft.ProgressType, pr tracker.Progress) {
		all = all && pr.State == tracker.StateReplicate && pr.Next > x.p.applied.index
	})
	return all
}

// propose lets the region forget some of the sessions that were last used up to an index.
func (x *sessionExpiry) propose(upTo uint64, forgets func(*clientSession) bool) {
	p := x.p
	if x.isProposed || !x.allMembersForget() {
		return
	}
	floor, ceiling := uint64(0), p.sessions.usable().ceiling()
	forget := x.selectSessions(upTo, func(s *clientSession) bool {
		// An id above the ceiling is refused anyway.
		if forgets(s) && s.client <= ceiling {
			floor = max(floor, s.client)
		}
		return forgets(s)
	})
	forget.Floor = floor
	p.idle.wake()
	admin := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ForgetSessions{ForgetSessions: forget}}
	x.isProposed = p.proposeEntry(command{request: adminRequest(p.region, admin), callback: func(*response) { x.isProposed = false }}) == nil
}

func (x *sessionExpiry) allMembersForget() bool {
	cfg := x.p.cfg
	ignores := func(member *metapb.Peer) bool {
		return cfg.ForgetsSessions != nil && !cfg.ForgetsSessions(member.GetStoreId())
	}
	return cfg.SessionTicks > 0 && !slices.ContainsFunc(x.p.region.GetPeers(), ignores)
}

// withSessionsDivided returns a split that says which sessions each side does without. Only the leader may say that.
func (x *sessionExpiry) withSessionsDivided(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandRequest {
	r, given := x.p.region, req.GetAdmin().GetSplit()
	divides := len(x.p.sessions.records) > 0 && x.allMembersForget()
	if !divides && given.GetLeftForgets() == nil && given.GetRightForgets() == nil {
		return req
	}
	req = cloneCommand(req)
	split := req.GetAdmin().GetSplit()
	split.LeftForgets, split.RightForgets = nil, nil
	if divides {
		split.LeftForgets = x.selectUnneeded(&metapb.Region{StartKey: r.GetStartKey(), EndKey: split.GetSplitKey()})
		split.RightForgets = x.selectUnneeded(&metapb.Region{StartKey: split.GetSplitKey(), EndKey: r.GetEndKey()})
	}
	return req
}

// copiedSessionsBytesMax bounds the sessions that one side of a split keeps only to refuse earlier commands.
const copiedSessionsBytesMax = 2 << 10

// selectUnneeded returns the sessions whose last command is not for one side of a split.
//
// Suppose that a client has put "x" and then "a", and that the region is split at "m". Only the left side can get a retry of the second
// put. But a late copy of the first could reach the right side. So that keeps such sessions if they are few, and otherwise refuses their
// clients by its splitFloor. They go on with new ids.
func (x *sessionExpiry) selectUnneeded(side *metapb.Region) *raftcmdpb.ForgetSessions {
	isElsewhere := func(s *clientSession) bool {
		mayBeCut := len(s.key) == 0 || len(s.key) == sessionKeyBytesMax
		return !region.Contains(side, s.key) && (!mayBeCut || !bytes.HasPrefix(side.GetStartKey(), s.key))
	}
	ceiling := x.p.sessions.usable().ceiling()
	mustRefuse := func(s *clientSession) bool { return isElsewhere(s) && !s.onlyKey && s.client <= ceiling }
	copiedBytes, splitFloor := 0, uint64(0)
	for _, s := range x.p.sessions.records {
		if mustRefuse(&s) {
			copiedBytes, splitFloor = copiedBytes+s.sizeBytes, s.client
		}
	}
	if copiedBytes <= copiedSessionsBytesMax {
		return x.selectSessions(x.p.applied.index, func(s *clientSession) bool { return isElsewhere(s) && !mustRefuse(s) })
	}
	forget := x.selectSessions(x.p.applied.index, isElsewhere)
	forget.SplitFloor = splitFloor
	return forget
}

// selectSessions asks about each session that was last used up to an index. The result names the forgotten
// sessions or the others, whichever are fewer.
func (x *sessionExpiry) selectSessions(upTo uint64, forgets func(*clientSession) bool) *raftcmdpb.ForgetSessions {
	records, selected := x.p.sessions.records, &raftcmdpb.ForgetSessions{UpToIndex: upTo}
	var kept []uint64
	for i := range records {
		switch s := &records[i]; {
		case s.index > upTo:
		case forgets(s):
			selected.Clients = append(selected.Clients, s.client)
		default:
			kept = append(kept, s.client)
		}
	}
	if len(kept) < len(selected.Clients) {
		selected.Clients, selected.AllBut = kept, true
	}
	return selected
}

// sessionSweeper gives all peers their turn to expire sessions, including those that hibernate.
type sessionSweeper struct {
	s     *Store
	ticks int
}

// sweepsPerLifetime is how often a store looks at its regions within Config.SessionTicks.
const sweepsPerLifetime = 16

func (w *sessionSweeper) tick() {
	lifetime := w.s.cfg.SessionTicks
	w.ticks++
	if lifetime == 0 {
		return
	}
	// Regions take turns, so that they do not all wake at once.
	period, ids := max(lifetime/sweepsPerLifetime, 1), w.s.peers.regionIDs
	for i := w.ticks % period; i < len(ids); i += period {
		w.s.peers.get(ids[i]).expiry.sweep(w.ticks)
	}
}

// HasSessionsToForget reports whether a log has an entry that deletes sessions, and is not applied yet. A store that may be started
// again as version 0.4 should not stop before it is.
func (s *Store) HasSessionsToForget() bool {
	for p := range s.peers.all {
		for index := p.applied.index + 1; index <= p.log.raftState.LastIndex; index++ {
			e, err := p.log.entry(index)
			mustRead(err)
			req, _ := decodeCommand(e.GetData())
			if admin := req.GetAdmin(); admin.GetForgetSessions() != nil || admin.GetSplit().GetLeftForgets() != nil {
				return true
			}
		}
	}
	return false
}
