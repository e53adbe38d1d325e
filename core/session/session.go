// Package session runs a simulated cluster for a viewer: requests come in and frames go out, as docs/protocol.md
// describes. The viewer can step, play, act, and go back to any earlier event.
//
// # Time travel
//
// A branch is a configuration with the actions of a person, each at its exact position: after so many scheduler steps,
// at a virtual time. To go back, the session replays the branch in a new world, without observers most of the way, which
// is fast. Every 64 steps it records a position with the number of events so far, so that it knows where observers have
// to join. An action in the past starts a new branch, and the old one keeps its actions.
//
// # Steps and events
//
// The world advances by steps, the viewer by events. Events of a step that the viewer has not seen yet are pending; an
// action shows them first.
//
// # Budget
//
// Wasm has no preemption, so no call takes longer than the caller allows: Handle checks the budget between steps, and
// the next request continues the work.
package session

import (
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

const (
	branchesMax    = 256
	commandsMax    = 1_024 // waiting to be executed
	eventsFrameMax = 20_000
)

// Session is the simulated cluster of one viewer. It is not safe for concurrent use.
type Session struct {
	version   string
	helloSent bool

	branches []*branch // by ID, from 1
	world    *branchWorld
	// shownSeq is the last event that the viewer has seen; pending are those that have happened since.
	shownSeq uint64
	pending  []*sessionpb.Event

	play        *sessionpb.Play // nil while paused
	fastForward bool
	speed       int64 // in ppm

	watches *watches
	// stopped is set when a watch ends that pauses. playNothing means that new watches have ended before anything was played: the play that
	// is to follow has nothing to do.
	stopped, playNothing bool

	commands []*sessionpb.Command
	// result is the reply to the command that is being executed, which may add to it. endCommand sends it.
	result *sessionpb.Reply
	// job is the unfinished part of a command. The commands after it wait.
	job job
	// inspected is the copy of the run that has answered the last GetInside, or nil.
	inspected *inspectedWorld

	memory memoryWatch
	// notice is for the next frame, and belongs to no command.
	notice string

	frame           *sessionpb.Frame
	branchesChanged bool
	// listed is the previous list of branches, by ID, from 1.
	listed []listedRun
}

// job is a command that can take several requests.
type job interface {
	// work does a limited amount of work and reports whether the job is done. An error ends the job and fails the command.
	work(s *Session) (done bool, err error)
	// status returns the progress for the viewer, or nil for a short job.
	status(s *Session) *sessionpb.Work
}

// New returns a session without a run. version is the version of raftplay.
func New(version string) *Session { return &Session{version: version} }

// Handle executes a request and returns what the viewer needs to know. It calls more between steps, and stops when that
// returns false; the next call of Handle continues the work.
func (s *Session) Handle(req *sessionpb.Request, more func() bool) *sessionpb.Frame {
	s.frame = &sessionpb.Frame{}
	if !s.helloSent {
		s.helloSent = true
		s.frame.Hello = s.hello()
	}
	if s.notice != "" {
		s.reply(&sessionpb.Reply{Failure: s.notice})
		s.notice = ""
	}
	if len(req.GetCommands()) > 0 && req.GetCommands()[0].GetSetBranches() != nil {
		s.forgetWork()
	}
	for _, c := range req.GetCommands() {
		if len(s.commands) < commandsMax {
			s.commands = append(s.commands, c)
		} else {
			s.fail(c.GetId(), fmt.Errorf("%d commands are already waiting, which is the limit", commandsMax))
		}
	}
	s.work(more)
	if s.job == nil && len(s.commands) == 0 && s.play != nil {
		s.advance(req.GetElapsedMicros(), more)
	}
	s.frame.Status = s.status()
	if s.branchesChanged {
		s.branchesChanged = false
		s.showBranches(req.GetOmitKnownActions())
	}
	return s.frame
}

// work executes jobs and commands until there are none left or the budget is spent.
func (s *Session) work(more func() bool) {
	for {
		for s.job != nil {
			if _, plays := s.job.(*instantJob); !plays {
				s.memory.hadCopy = true
			}
			done, err := s.job.work(s)
			if done || err != nil {
				s.endCommand(err)
			} else if s.interrupt(); s.job != nil && (!more() || len(s.frame.GetEvents()) >= eventsFrameMax) {
				return
			}
		}
		if len(s.commands) == 0 {
			return
		}
		c := s.commands[0]
		s.commands, s.result = s.commands[1:], &sessionpb.Reply{CommandId: c.GetId()}
		if err := s.do(c); err != nil || s.job == nil {
			s.endCommand(err)
		}
		if s.job == nil && len(s.commands) > 0 && !more() {
			return
		}
	}
}

// forgetWork is for when the memory was taken back to a moment at which the session was working on something.
func (s *Session) forgetWork() {
	s.listed = nil
	if j, isSeek := s.job.(*seekJob); !isSeek || j.installed {
		s.job, s.commands = nil, nil
	}
}

// interrupt ends a long job if a Pause or Reset is waiting. A seek cannot be interrupted: once the checker has moved,
// the session has no valid position until the job is done.
func (s *Session) interrupt() {
	for _, c := range s.commands {
		_, pause := c.GetCommand().(*sessionpb.Command_Pause)
		_, reset := c.GetCommand().(*sessionpb.Command_Reset_)
		stops := false
		switch s.job.(type) {
		case *stepJob, *migrateJob, *resumeRunJob, *instantJob:
			stops = pause || reset
		case *hashJob, *historyJob, *recoverJob, *watchJob, *insideJob:
			stops = reset
		}
		if stops {
			s.endCommand(errors.New("the command was interrupted"))
			return
		}
	}
}

// do executes a command. A command that needs more time creates a job.
func (s *Session) do(c *sessionpb.Command) error {
	switch body := c.GetCommand().(type) {
	case *sessionpb.Command_Reset_:
		return s.reset(body.Reset_)
	case nil:
		return errors.New("the command is empty")
	}
	if s.world == nil {
		return errors.New("there is no run yet: start one first")
	}
	playNothing := s.playNothing
	s.playNothing = false
	switch body := c.GetCommand().(type) {
	case *sessionpb.Command_Step:
		s.play = nil
		return s.step(body.Step)
	case *sessionpb.Command_Play:
		if playNothing {
			return nil
		}
		return s.startPlay(body.Play)
	case *sessionpb.Command_Pause:
		s.play = nil
		return nil
	case *sessionpb.Command_Act:
		return s.act(body.Act.GetAction())
	case *sessionpb.Command_Seek:
		s.play = nil
		return s.seek(body.Seek)
	case *sessionpb.Command_SetWatches:
		return s.setWatches(body.SetWatches.GetWatches())
	case *sessionpb.Command_SetBranches:
		return s.setBranches(body.SetBranches)
	case *sessionpb.Command_GetHash:
		return s.startHash()
	case *sessionpb.Command_CheckRecovery:
		return s.startRecover(body.CheckRecovery)
	case *sessionpb.Command_GetHistory:
		return s.startHistory()
	case *sessionpb.Command_GetInside:
		return s.startInside(body.GetInside)
	case *sessionpb.Command_GetKeys:
		s.playNothing = playNothing // To look at the keys must not make a run play.
		return s.getKeys(body.GetKeys)
	case *sessionpb.Command_ExportRun:
		s.result.Result = &sessionpb.Reply_Run{Run: s.Run()}
		return nil
	case *sessionpb.Command_SwitchBranch:
		s.play = nil
		return s.switchBranch(body.SwitchBranch.GetBranchId())
	case *sessionpb.Command_GetKeyframe:
		s.showPending()
		s.showKeyframe()
		return nil
	default:
		return errors.New("this version does not support the command")
	}
}

// endCommand sends the one reply that each command gets.
func (s *Session) endCommand(err error) {
	if err != nil {
		s.fail(s.result.GetCommandId(), err)
	} else {
		s.reply(s.result)
	}
	s.job, s.result = nil, nil
}

func (s *Session) fail(commandID uint64, err error) {
	s.reply(&sessionpb.Reply{CommandId: commandID, Failure: err.Error()})
}

func (s *Session) reply(r *sessionpb.Reply) { s.frame.Replies = append(s.frame.Replies, r) }

// reset starts a new run and discards the branches of the old one. An invalid run changes nothing.
func (s *Session) reset(r *sessionpb.Reset) error {
	run := &sessionpb.Run{}
	if r.GetRun() != nil {
		run = proto.Clone(r.GetRun()).(*sessionpb.Run)
	}
	if run.Config == nil {
		isSaved := proto.Size(run) > 0
		run.Config = sim.DefaultConfig()
		if isSaved {
			run.Config.Revision = 0 // It names none.
		}
	}
	if err := sim.ValidateStoredRun(run); err != nil {
		return err
	}
	if run.Version == "" {
		run.Version = s.version
	}
	b := &branch{id: 1, version: run.GetVersion(), config: run.GetConfig(), actions: run.GetActions()}
	w, err := newBranchWorld(b, true)
	if err != nil {
		return err
	}
	w.recordPosition()
	branches, err := w.restoreBranches(r.GetBranches())
	if err != nil {
		return err
	}
	o := opening{run: run, world: w, branches: branches, restoresPosition: r.GetRestorePosition()}
	if sim.NeedsMigration(run) {
		report := &sessionpb.Migration{FromRevision: run.GetConfig().GetRevision()}
		s.job = &migrateJob{opening: o, hasList: r.GetBranches() != nil, report: report}
	} else {
		s.open(o)
	}
	return nil
}

// opening is a valid run that is about to replace the session's. Its world is at the start.
type opening struct {
	run              *sessionpb.Run
	world            *branchWorld
	branches         []*branch
	restoresPosition bool
	isMigrated       bool
}

func (s *Session) open(o opening) {
	j := &resumeRunJob{run: o.run, isMigrated: o.isMigrated}
	j.before.branches, j.before.world = s.branches, s.world
	s.branches, s.branchesChanged = o.branches, true
	s.world, s.memory = o.world, memoryWatch{hadCopy: true}
	s.play, s.pending, s.watches = nil, nil, nil
	s.frame.Events, s.frame.Keyframe, s.frame.ActionSeqs = nil, nil, nil
	s.show(o.world.takeEvents())
	if o.restoresPosition {
		s.job = j
	}
}

// Run returns the current branch as a share link holds it: with all actions, and the current position.
func (s *Session) Run() *sessionpb.Run {
	return &sessionpb.Run{
		Version: s.world.branch.version, Config: s.world.branch.config, Actions: slices.Clip(s.world.branch.actions),
		Steps: s.world.Steps(), NowMicros: s.world.Now(), ActionsDone: uint32(s.world.action),
	}
}

// showKeyframe replaces everything in the frame by the current state.
func (s *Session) showKeyframe() {
	s.frame.Keyframe, s.frame.Events, s.frame.ActionSeqs = s.world.Keyframe(), nil, nil
	s.frame.Keyframe.CommitPoints = s.world.checker.CommitPoints()
}

// show sends events to the viewer.
func (s *Session) show(events []*sessionpb.Event) {
	if len(events) == 0 {
		return
	}
	s.frame.Events = append(s.frame.Events, events...)
	s.shownSeq = events[len(events)-1].GetSeq()
	if s.watches != nil {
		for _, e := range events {
			s.watchShown(e)
		}
	}
}

func (s *Session) showPending() {
	s.show(s.pending)
	s.pending = nil
}

// showWatched shows the pending events, but none after one at which playback pauses.
func (s *Session) showWatched() {
	untilSeq := s.play.GetUntilSeq()
	if s.watches == nil && untilSeq == 0 {
		s.showPending()
		return
	}
	hasArrived := func() bool { return untilSeq > 0 && s.shownSeq >= untilSeq }
	for s.stopped = false; len(s.pending) > 0 && !s.stopped && !hasArrived(); s.pending = s.pending[1:] {
		s.show(s.pending[:1])
	}
	if hasArrived() {
		s.play = nil
	}
}
