package shortrun

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// cue is an event to which the generator may react.
type cue struct {
	kind cueKind
	target
	// messageID is set if a message has just been sent.
	messageID uint64
}

// cueKind puts events together that are equally interesting, such as all refusals of votes.
type cueKind struct {
	event   cueEvent
	detail  int32 // a role, the type of a message, or the like
	variant bool
}

type cueEvent uint8

const (
	messageSent cueEvent = iota
	messageDelivered
	roleChanged
	changeWritten
	regionChanged
	peerCreated
	peerDestroyed
	snapshotRestored
	transferStarted
	storeStarted
)

// isCommon is false for what changes a region, or the peers of a store and their data.
func (k cueKind) isCommon() bool {
	isMessage := k.event == messageSent || k.event == messageDelivered
	isChunk := isMessage && sessionpb.MessageType(k.detail) == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
	return isMessage && !isChunk || k.event == roleChanged
}

// cues observes the run.
type cues struct {
	// fresh have not been looked at yet.
	fresh    []cue
	inFlight map[uint64]*sessionpb.Message
	// regions has each one at its newest epoch.
	regions []*metapb.Region
	// before is a region as the latest change has found it.
	before *metapb.Region
	// operations counts those without a response.
	operations int

	// habits is nil until the cluster is set up.
	habits  map[cueKind]*habit
	waiters []*waiter
	// atElection is called once, when the next store becomes a leader.
	atElection func(storeID uint64)
}

// habit is how a run reacts to one kind of cue. It stays the same, so that a run tries one race
// many times, and so that the reactions to several kinds form a chain.
type habit struct {
	move      move // or nil
	comesLate bool
	// recent counts the cues, and is halved with each period after countedAt.
	recent    uint64
	countedAt int64
}

// waiter is something that happens once, at one of the next cues for a store.
type waiter struct {
	store uint64
	// cuesLeft counts down. At 0, the waiter has had its turn.
	cuesLeft int64
	// One uncommon cue in patience ends the wait early.
	patience uint64
	do       func()
}

func (c *cues) isEmpty() bool { return len(c.fresh) == 0 }

// Event implements sim.Observer.
func (c *cues) Event(e *sessionpb.Event) {
	add := func(kind cueKind, regionID uint64) {
		c.fresh = append(c.fresh, cue{kind: kind, target: target{store: e.GetStoreId(), region: regionID}})
	}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_OperationStarted:
		c.operations++
	case *sessionpb.Event_OperationEnded:
		c.operations--
	case *sessionpb.Event_MessageSent:
		m := b.MessageSent.GetMessage()
		c.inFlight[m.GetId()] = m
		if m.GetCopyOf() == 0 {
			c.addMessage(messageSent, m)
		}
	case *sessionpb.Event_MessageDelivered:
		c.addMessage(messageDelivered, c.inFlight[b.MessageDelivered.GetId()])
		delete(c.inFlight, b.MessageDelivered.GetId())
	case *sessionpb.Event_MessageLost:
		delete(c.inFlight, b.MessageLost.GetId())
	case *sessionpb.Event_RoleChanged:
		r := b.RoleChanged
		add(cueKind{roleChanged, int32(r.GetRole()), r.GetRole() == r.GetRoleBefore()}, r.GetRegionId())
	case *sessionpb.Event_WriteStarted:
		for _, w := range b.WriteStarted.GetPeers() {
			if slices.ContainsFunc(w.GetEntries(), changesMembers) {
				add(cueKind{event: changeWritten}, w.GetRegionId())
			}
		}
	case *sessionpb.Event_RegionChanged:
		r := b.RegionChanged.GetRegion()
		isFirst := c.learn(r)
		add(cueKind{regionChanged, int32(b.RegionChanged.GetReason()), isFirst}, r.GetId())
	case *sessionpb.Event_PeerCreated:
		p := b.PeerCreated.GetPeer()
		if !p.GetUninitialized() {
			c.learn(p.GetRegion())
		}
		add(cueKind{event: peerCreated, variant: p.GetUninitialized()}, p.GetRegion().GetId())
	case *sessionpb.Event_PeerDestroyed:
		add(cueKind{event: peerDestroyed}, b.PeerDestroyed.GetRegionId())
	case *sessionpb.Event_SnapshotRestored:
		add(cueKind{event: snapshotRestored}, b.SnapshotRestored.GetPeer().GetRegion().GetId())
	case *sessionpb.Event_TransferStarted:
		add(cueKind{event: transferStarted}, b.TransferStarted.GetRegionId())
	case *sessionpb.Event_StoreStarted:
		add(cueKind{event: storeStarted}, 0)
	}
}

func changesMembers(e *sessionpb.LogEntry) bool {
	return e.GetType() == sessionpb.EntryType_ENTRY_TYPE_CONF_CHANGE
}

func (c *cues) addMessage(event cueEvent, m *sessionpb.Message) {
	isSpecial := m.GetReject() || m.GetReadContext() || m.GetChunk() == 1
	next := cue{
		kind:   cueKind{event, int32(m.GetType()), isSpecial},
		target: target{store: m.GetToStore(), other: m.GetFromStore(), region: m.GetRegionId(), messageType: m.GetType()},
	}
	if event == messageSent {
		next.store, next.other = next.other, next.store
		next.messageID = m.GetId()
	}
	c.fresh = append(c.fresh, next)
}

// learn records a region, and reports whether its epoch is new.
func (c *cues) learn(r *metapb.Region) bool {
	switch known := c.region(r.GetId()); {
	case known == nil:
		c.regions = append(c.regions, r)
	case region.CompareEpochs(r, known) > 0:
		c.before = known
		c.regions[slices.Index(c.regions, known)] = r
	default:
		return false
	}
	return true
}

func (c *cues) region(id uint64) *metapb.Region {
	for _, r := range c.regions {
		if r.GetId() == id {
			return r
		}
	}
	return nil
}

func (g *generator) beginCues() {
	g.cues.habits = map[cueKind]*habit{}
}

// reactToCues only plans, so it causes no further cue.
func (g *generator) reactToCues() {
	for _, c := range g.cues.fresh {
		if g.cues.habits != nil {
			g.reactTo(c)
		}
		isElection := c.kind == cueKind{event: roleChanged, detail: int32(sessionpb.Role_ROLE_LEADER)}
		if elected := g.cues.atElection; elected != nil && isElection {
			g.cues.atElection = nil
			g.after(0, func() { elected(c.store) })
		}
	}
	g.cues.fresh = g.cues.fresh[:0]
}

func (g *generator) reactTo(c cue) {
	h := g.habitFor(c.kind)
	if !g.isRare(h) {
		return
	}
	if m := g.cues.inFlight[c.messageID]; m != nil {
		// What waits for the receiver happens just before this message arrives.
		lead := g.Between(1, g.run.Config.Disk.WriteMicros+g.run.Config.Raft.ReadyDelayMicros)
		g.wakeWaiters(c.other, c.kind, max(m.GetDueMicros()-lead-g.w.Now(), 0))
	} else {
		g.wakeWaiters(c.store, c.kind, 0)
	}
	if h.comesLate && c.messageID != 0 && g.OneIn(2) {
		g.after(0, func() { g.deliverLate(c) })
	}
	if h.move != nil && !g.OneIn(3) {
		delay := oneOf(&g.dice, 0, 0, g.scale(g.latencyMicros()/2, 2*g.roundTripMicros()))
		g.after(delay, func() { h.move(g.near(c.target)) })
	}
}

// commonKindsFactor makes up for there being many more kinds of messages and roles than of other cues.
const commonKindsFactor = 2

func (g *generator) habitFor(kind cueKind) *habit {
	h := g.cues.habits[kind]
	if h == nil {
		h = &habit{comesLate: g.OneIn(g.mix.lateKinds)}
		kinds := g.mix.movingKinds
		if kind.isCommon() {
			kinds *= commonKindsFactor
		}
		if g.OneIn(kinds) {
			h.move = oneOf(&g.dice, g.mix.reactions...)
		}
		g.cues.habits[kind] = h
	}
	return h
}

// commonCues is the recent count at which every other cue of a kind is ignored.
const commonCues = 8

// cuePeriodElections is the length of a period, in election timeouts.
const cuePeriodElections = 4

// isRare counts a cue, and draws whether it stands out. Otherwise heartbeats would get all faults.
func (g *generator) isRare(h *habit) bool {
	now := g.w.Now() / (cuePeriodElections * g.electionMicros())
	before := h.recent >> (now - h.countedAt)
	h.recent, h.countedAt = before+1, now
	return g.Below(commonCues*commonCues+before*before) < commonCues*commonCues
}

// awaitCue lets something happen at one of the next cues for a store. The result makes it happen
// at once, unless it has.
func (g *generator) awaitCue(storeID uint64, do func()) (hurry func()) {
	w := &waiter{store: storeID, cuesLeft: g.scale(1, 1024), patience: uint64(g.scale(1, 16)), do: do}
	g.cues.waiters = append(g.cues.waiters, w)
	return func() {
		if w.cuesLeft > 0 {
			w.cuesLeft = 0
			do()
		}
	}
}

func (g *generator) wakeWaiters(storeID uint64, kind cueKind, delayMicros int64) {
	g.cues.waiters = slices.DeleteFunc(g.cues.waiters, func(w *waiter) bool { return w.cuesLeft == 0 })
	for _, w := range g.cues.waiters {
		if w.store != storeID {
			continue
		}
		w.cuesLeft--
		if !kind.isCommon() && g.OneIn(w.patience) {
			w.cuesLeft = 0
		}
		if w.cuesLeft == 0 {
			g.after(delayMicros, w.do)
		}
	}
}
