package main

import (
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

const (
	// movesBetween is the average number of moves between two random instants. Most moves happen while
	// something is going on, and so do most instants.
	movesBetween = 150
	// waitMovesMax ends the wait for something that the run's own faults or rules prevent.
	waitMovesMax = 600
	// One in aimedEvery episodes aims at a situation that is too brief for a random instant.
	aimedEvery = 3
)

// episode plays a run up to its next instant.
type episode struct {
	*position
	world *sim.World
	rafts *raftObserver
	draw  *random.Stream
}

// aims lead to brief situations. Each gets at least two followers.
var aims = []func(episode, []uint64){
	episode.crashLeaderAfterCommit, episode.leaveOnlyASnapshot, episode.campaignWithOldLog,
}

// aimsOfRules has the situations without which some changed rules have no effect.
var aimsOfRules = map[sessionpb.Bug]func(episode, []uint64){
	sessionpb.Bug_BUG_APPEND_CLEARS_THE_VOTE: episode.askForVotesLate,
	sessionpb.Bug_BUG_IGNORE_LOGS_IN_VOTES:   episode.campaignWithOldLog,
}

func (e episode) play() {
	for _, bug := range e.run.Config.Bugs {
		if aim := aimsOfRules[bug]; aim != nil && e.draw.OneIn(2) {
			e.aimAt(aim)
			return
		}
	}
	if e.draw.OneIn(aimedEvery) {
		e.aimAt(drawOne(e.draw, aims))
		return
	}
	e.playRandomMoves()
}

func (e episode) aimAt(aim func(episode, []uint64)) {
	hasFollowers := func() bool { return len(e.followers()) >= 2 }
	e.moveUntil(hasFollowers)
	if hasFollowers() {
		aim(e, e.followers())
	}
}

func (e episode) playRandomMoves() {
	moves := e.draw.Between(1, 2*movesBetween)
	intervention := e.draw.Between(-moves, moves) // in half of the cases there is none
	for i := range moves {
		if i == intervention {
			e.intervene(drawIntervention(e.draw, e.world))
		}
		e.move()
	}
}

// crashLeaderAfterCommit leaves a committed entry that no store knows to be committed.
func (e episode) crashLeaderAfterCommit([]uint64) {
	e.commitPut()
	e.act(&sessionpb.CrashStore{StoreId: e.world.Leader()})
}

// leaveOnlyASnapshot ends when a store has installed a snapshot, and has no entry after it yet.
func (e episode) leaveOnlyASnapshot(followers []uint64) {
	storeID := drawOne(e.draw, followers)
	e.act(&sessionpb.CrashStore{StoreId: storeID})
	e.commitPut()
	compact := &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}
	e.commit(&raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: sim.FirstRegionID},
		Admin:  &raftcmdpb.AdminRequest{Request: compact},
	})
	e.act(&sessionpb.RestartStore{StoreId: storeID})
	e.moveUntil(func() bool {
		s := e.world.Store(storeID)
		if s == nil {
			return false
		}
		status, _ := s.PeerStatus(sim.FirstRegionID)
		return status.FirstIndex > status.LastIndex
	})
}

// campaignWithOldLog lets a store that has missed an entry ask for votes.
func (e episode) campaignWithOldLog(followers []uint64) {
	storeID := drawOne(e.draw, followers)
	e.act(&sessionpb.CrashStore{StoreId: storeID})
	e.crashLeaderAfterCommit(followers)
	e.act(&sessionpb.RestartStore{StoreId: storeID})
	e.act(&sessionpb.TimeOutStore{StoreId: storeID})
	e.moveUntil(func() bool { return e.world.Leader() != 0 })
}

// askForVotesLate lets a rival's requests arrive after the first heartbeats of its term's leader.
// Appends are lost meanwhile, so that the rival's log does not fall behind.
func (e episode) askForVotesLate(followers []uint64) {
	winner, rival := followers[0], followers[1]
	e.commitPut() // so that their logs are up to date
	options := e.run.Config.Raft
	delayMicros := int64(options.HeartbeatTicks+2) * options.BaseTickMicros
	e.act(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{
		{Type: sessionpb.MessageType_MESSAGE_TYPE_APPEND, Action: sessionpb.FilterAction_FILTER_ACTION_DROP},
		{FromStore: winner, ToStore: rival, Action: sessionpb.FilterAction_FILTER_ACTION_DROP},
		{FromStore: rival, Action: sessionpb.FilterAction_FILTER_ACTION_DELAY, DelayMicros: delayMicros},
	}})
	e.act(&sessionpb.TimeOutStore{StoreId: winner})
	e.act(&sessionpb.TimeOutStore{StoreId: rival})
	answeredMicros := e.world.Now() + delayMicros + options.BaseTickMicros
	e.moveUntil(func() bool { return e.world.Now() >= answeredMicros })
	e.act(&sessionpb.SetFilters{})
}

// commitPut writes a key that sorts early, and so stays in the first region.
func (e episode) commitPut() { e.commit(sim.NewCommand(sim.Put([]byte("0"), []byte("1")))) }

// commit proposes a command, and waits until a leader has committed an entry after its present log.
func (e episode) commit(command *raftcmdpb.RaftCommandRequest) {
	leader := e.world.Leader()
	if leader == 0 {
		return
	}
	end := logEnd(e.world.Store(leader), sim.FirstRegionID)
	known := len(e.rafts.Commits)
	isNew := func(c committedEntry) bool { return c.Region == sim.FirstRegionID && c.Index > end.Index }
	e.act(&sessionpb.Propose{StoreId: leader, Request: command})
	e.moveUntil(func() bool { return slices.ContainsFunc(e.rafts.Commits[known:], isNew) })
}

// followers returns the running followers of the first region, if it has a leader.
func (e episode) followers() (ids []uint64) {
	leader := e.world.Leader()
	if leader == 0 {
		return nil
	}
	for _, member := range e.world.Store(leader).Region(sim.FirstRegionID).GetPeers() {
		id := member.StoreId
		if id != leader && e.world.Store(id) != nil {
			ids = append(ids, id)
		}
	}
	return ids
}

func (e episode) act(body proto.Message) { e.intervene(sim.NewAction(body)) }

func (e episode) moveUntil(isDone func() bool) {
	for moves := 0; moves < waitMovesMax && !isDone(); moves++ {
		e.move()
	}
}

// drawIntervention returns an action that the generated runs hardly contain.
func drawIntervention(draw *random.Stream, w *sim.World) *sessionpb.Action {
	leader := w.Leader()
	storeID := 1 + draw.Below(uint64(w.Stores()))
	if leader == 0 {
		leader = storeID
	}
	messages := w.Keyframe().Messages
	messageID := uint64(1)
	if len(messages) > 0 {
		messageID = messages[draw.Below(uint64(len(messages)))].Id
	}
	switch draw.Below(9) {
	case 0, 1, 2:
		filter := &sessionpb.Filter{Type: sessionpb.MessageType(draw.Below(9)), Action: sessionpb.FilterAction(1 + draw.Below(4)), DelayMicros: draw.Between(1_000, 500_000)}
		if draw.OneIn(3) {
			filter.FromStore = storeID
		}
		return sim.NewAction(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{filter}})
	case 3:
		return sim.NewAction(&sessionpb.PauseStore{StoreId: leader})
	case 4:
		return sim.NewAction(&sessionpb.CrashStore{StoreId: storeID, Moment: sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC, Durability: sessionpb.CrashDurability(draw.Below(3))})
	case 5:
		return sim.NewAction(&sessionpb.FailDisk{StoreId: storeID, Fault: sessionpb.DiskFault(1 + draw.Below(3))})
	case 6:
		return sim.NewAction(&sessionpb.HoldMessage{MessageId: messageID})
	case 7:
		return sim.NewAction(&sessionpb.DelayMessage{MessageId: messageID, DelayMicros: draw.Between(1_000, 500_000)})
	default:
		return sim.NewAction(&sessionpb.TimeOutStore{StoreId: storeID})
	}
}
