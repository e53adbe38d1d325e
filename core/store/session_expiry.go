package store

import (
	"bytes"
	"math"
	"slices"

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
	// The peer led in markTerm, and had applied markIndex, at the store's tick markedAt. What has not been used since then expires next.
	// Only a leader's time counts, so that no session expires during an outage, while its client waits to retry.
	markTerm, markIndex uint64
	markedAt            int
	isProposed          bool
}

// A region takes new clients with ids from its floor up to its ceiling. The floor follows the ids that are forgotten, so without a
// ceiling, one client with the highest id would leave none for the others.
const (
	// plausibleIDMax is the id that a Go client takes in the year 2072.
	plausibleIDMax = 12 << 60
	// idHeadroom is how far the ceiling stays above that, and above the floor.
	idHeadroom = 1 << 50
	// exhaustedFloor is where the floor starts again from plausibleIDMax. The ids that it has covered until then are above the new
	// ceiling, so they stay refused.
	exhaustedFloor = 15 << 60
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
	floors, floor := c.sessionFloors, c.floorForNewClients()
	if x.p.cfg.SessionTicks == 0 {
		return checkAboveFloor(client, floor)
	}
	x.makeRoomForIDs()
	if x.isProposed && x.lacksRoomForIDs() {
		// The command will follow that entry in the log.
		floors = floors.usable()
		floor = floors.floor
	}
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

// sweep lets a leader expire the sessions that have not been used since its mark.
func (x *sessionExpiry) sweep(now int) {
	p := x.p
	if !p.isLeader() {
		return
	}
	x.makeRoomForIDs()
	if x.markTerm == p.term {
		if now-x.markedAt < p.cfg.SessionTicks {
			return
		}
		hasExpired := slices.ContainsFunc(p.sessions.records, func(s clientSession) bool { return s.index <= x.markIndex })
		if hasExpired && !x.propose(x.markIndex, func(*clientSession) bool { return true }) {
			return
		}
	}
	x.markTerm, x.markIndex, x.markedAt = p.term, p.applied.index, now
}

// propose lets the region forget some of the sessions that were last used up to an index. It reports whether raft has taken the entry.
func (x *sessionExpiry) propose(upTo uint64, forgets func(*clientSession) bool) bool {
	p := x.p
	if x.isProposed || !x.allMembersForget() {
		return false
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
	return x.isProposed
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
// put. But a late copy of the first could reach the right side. So that keeps the newest few of such sessions, and refuses the other
// clients by its splitFloor. They go on with new ids.
func (x *sessionExpiry) selectUnneeded(side *metapb.Region) *raftcmdpb.ForgetSessions {
	copiedBytes, splitFloor, ceiling := 0, uint64(0), x.p.sessions.usable().ceiling()
	forget := x.selectSessions(x.p.applied.index, func(s *clientSession) bool {
		mayBeCut := len(s.key) == 0 || len(s.key) == sessionKeyBytesMax
		if region.Contains(side, s.key) || mayBeCut && bytes.HasPrefix(side.GetStartKey(), s.key) {
			return false
		}
		if s.onlyKey || s.client > ceiling {
			return true
		}
		if copiedBytes += s.sizeBytes; copiedBytes <= copiedSessionsBytesMax {
			return false
		}
		splitFloor = max(splitFloor, s.client)
		return true
	})
	forget.SplitFloor = splitFloor
	return forget
}

// selectSessions asks about each session that was last used up to an index, from the highest id down. The result names the forgotten
// sessions or the others, whichever are fewer.
func (x *sessionExpiry) selectSessions(upTo uint64, forgets func(*clientSession) bool) *raftcmdpb.ForgetSessions {
	records, selected := x.p.sessions.records, &raftcmdpb.ForgetSessions{UpToIndex: upTo}
	var kept []uint64
	for i := range slices.Backward(records) {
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
	slices.Sort(selected.Clients)
	return selected
}

// sessionSweeper gives all leaders their turn to expire sessions, including those that hibernate.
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
