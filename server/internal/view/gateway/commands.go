package gateway

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// operationSeenWait is how long the reply to a proposal waits until the event of its operation has arrived.
const operationSeenWait = time.Second

// command executes a command, or starts it: it never waits for the cluster.
func (s *Session) command(c *sessionpb.Command) {
	id := c.GetId()
	if !s.commands.AllowN(s.g.cfg.Now(), 1) {
		s.refuse(id, "too many commands: at most %d a second are accepted", s.g.limits.CommandsPerSecondMax)
		return
	}
	switch body := c.GetCommand().(type) {
	case *sessionpb.Command_Act:
		s.act(id, body.Act.GetAction())
	case *sessionpb.Command_GetKeyframe:
		s.requestKeyframe(id)
	case *sessionpb.Command_SetEventFilter:
		if err := checkEventFilter(body.SetEventFilter); err != nil {
			s.refuse(id, "%s", err)
			return
		}
		s.nextFilter = newEventFilter(body.SetEventFilter)
		s.requestKeyframe(id)
	case *sessionpb.Command_GetPast:
		s.getPast(id, body.GetPast)
	case *sessionpb.Command_GetKeys:
		s.getKeys(id, body.GetKeys)
	case *sessionpb.Command_StartAfresh:
		s.startAfresh(id)
	case nil:
		s.refuse(id, "the command is empty, or this server does not know it: reload the page")
	default:
		s.refuse(id, "%s", unsupportedCommandReason(c))
	}
}

// requestKeyframe gives the viewer a new keyframe. The command gets its reply together with that.
func (s *Session) requestKeyframe(id uint64) {
	s.keyframeCommands = append(s.keyframeCommands, id)
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	s.keyframeRequested, s.afterRound = true, s.w.requestKeyframe()
}

// unsupportedCommandReason explains why a command is not available for a live cluster.
func unsupportedCommandReason(c *sessionpb.Command) string {
	switch c.GetCommand().(type) {
	case *sessionpb.Command_Step, *sessionpb.Command_Play, *sessionpb.Command_Pause:
		return "a live cluster cannot be paused or stepped"
	case *sessionpb.Command_Seek, *sessionpb.Command_SwitchBranch:
		return "a live cluster cannot go back in time: the page does that with the events it has kept"
	case *sessionpb.Command_Reset_:
		return "a live cluster cannot be reset"
	case *sessionpb.Command_GetHash, *sessionpb.Command_ExportRun:
		return "a live cluster cannot be replayed: save a recording instead"
	case *sessionpb.Command_GetHistory, *sessionpb.Command_CheckRecovery:
		return "the histories and the recovery of a live cluster are not checked"
	}
	return "this version of the server does not know the command"
}

// startAfresh replaces the cluster by an empty one, which ends all sessions.
func (s *Session) startAfresh(id uint64) {
	switch {
	case s.role != sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR:
		s.refuse(id, "only operators can change the cluster: connect with an operator's token")
	case s.g.cfg.StartAfresh == nil:
		s.refuse(id, "only a cluster that runs inside this server can start afresh")
	default:
		s.replyAsync(id, func(context.Context) (*sessionpb.Reply, error) { return &sessionpb.Reply{}, s.g.cfg.StartAfresh() })
	}
}

// act carries out an action on the cluster.
func (s *Session) act(id uint64, a *sessionpb.Action) {
	_, proposes := a.GetAction().(*sessionpb.Action_Propose)
	_, replaces := a.GetAction().(*sessionpb.Action_ReplaceStore)
	p, r := a.GetPropose(), a.GetReplaceStore()
	// Viewers may read, as the stores allow them.
	switch reads := proposes && !raftcmdpb.IsWriteOrAdmin(p.GetRequest()); {
	case !reads && s.role != sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR:
		s.refuse(id, "only operators can change the cluster: connect with an operator's token")
	case s.onlyWatches:
		s.refuse(id, "you can only watch this cluster")
	case proposes:
		s.runAsync(id, func(ctx context.Context) (*sessionpb.ActResult, error) { return s.propose(ctx, p) })
	case a.GetBalance() != nil:
		s.runAsync(id, func(ctx context.Context) (*sessionpb.ActResult, error) {
			return &sessionpb.ActResult{}, s.g.balancer.act(ctx, a.GetBalance())
		})
	case replaces:
		s.runAsync(id, func(ctx context.Context) (*sessionpb.ActResult, error) {
			if r.GetWithStoreId() == 0 {
				return &sessionpb.ActResult{}, s.g.replacer.stop(r.GetStoreId())
			}
			return &sessionpb.ActResult{}, s.g.replacer.start(ctx, r.GetStoreId(), r.GetWithStoreId())
		})
	default:
		if err := s.g.checkOperatorAction(a); err != nil {
			s.refuse(id, "%s", err)
			return
		}
		// The action belongs to the caller of Handle.
		own := proto.CloneOf(a)
		s.runAsync(id, func(ctx context.Context) (*sessionpb.ActResult, error) {
			return &sessionpb.ActResult{}, s.g.operate(ctx, s.w, own)
		})
	}
}

// runAsync is replyAsync for an action.
func (s *Session) runAsync(id uint64, work func(context.Context) (*sessionpb.ActResult, error)) {
	s.replyAsync(id, func(ctx context.Context) (*sessionpb.Reply, error) {
		result, err := work(ctx)
		return &sessionpb.Reply{Result: &sessionpb.Reply_Act{Act: result}}, err
	})
}

// replyAsync runs work in a goroutine and sends the reply when it is done.
func (s *Session) replyAsync(id uint64, work func(context.Context) (*sessionpb.Reply, error)) {
	s.mu.Lock()
	full := s.commandsRunning >= s.g.limits.CommandsWaitingMax
	if !full {
		s.commandsRunning++
	}
	s.mu.Unlock()
	if full {
		s.refuse(id, "too many commands: %d are still being executed", s.g.limits.CommandsWaitingMax)
		return
	}
	// The mutex makes sure that no goroutine starts after the watch has begun to wait for them.
	s.w.mu.Lock()
	defer s.w.mu.Unlock()
	if s.w.ctx.Err() != nil {
		return
	}
	s.w.goroutines.Go(func() {
		ctx, cancel := context.WithTimeout(s.w.ctx, s.g.limits.CommandWait)
		defer cancel()
		reply, err := work(ctx)
		s.mu.Lock()
		s.commandsRunning--
		s.mu.Unlock()
		if err != nil {
			s.refuse(id, "%s", strings.ToValidUTF8(err.Error(), "?"))
			return
		}
		reply.CommandId = id
		s.reply(reply)
	})
}

// propose sends a command to the cluster and waits for the response.
func (s *Session) propose(ctx context.Context, p *sessionpb.Propose) (*sessionpb.ActResult, error) {
	if p.GetRequest() == nil {
		return nil, errors.New("the proposal contains no command")
	}
	// The proposal belongs to the caller of Handle, which may have returned by now.
	p = proto.CloneOf(p)
	if p.GetIfUnchanged() != nil {
		if err := s.resolveListedValue(ctx, p); err != nil {
			return nil, err
		}
	}
	request := p.GetRequest()
	request.Header = cmp.Or(request.Header, &raftcmdpb.RequestHeader{})
	request.Header.Interactive = true
	s.prepareWhole(ctx)
	response, err := s.g.cfg.Cluster.Do(ctx, p.GetStoreId(), request)
	s.extendWhole()
	if err != nil && !raftcmdpb.IsWriteOrAdmin(p.GetRequest()) {
		return nil, fmt.Errorf("the cluster did not respond: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("the cluster did not respond, so the command may or may not have been applied: %w", err)
	}
	if e := response.GetHeader().GetError(); e != nil {
		if e.GetOutcome() == errorpb.Outcome_OUTCOME_MAY_APPLY && raftcmdpb.IsWriteOrAdmin(p.GetRequest()) {
			return nil, fmt.Errorf("%s; the command may or may not have been applied", e.GetMessage())
		}
		return nil, errors.New(e.GetMessage())
	}
	return &sessionpb.ActResult{OperationId: s.awaitOperation(ctx, response.GetHeader()), Response: response}, nil
}

// awaitOperation waits for the event of the operation with the given request ID, and returns the operation's ID, or 0 if
// there is none.
func (s *Session) awaitOperation(ctx context.Context, h *raftcmdpb.ResponseHeader) uint64 {
	if h.GetClient() == 0 {
		return 0 // Read-only requests have no ID.
	}
	ctx, cancel := context.WithTimeout(ctx, operationSeenWait)
	defer cancel()
	for {
		s.w.mu.Lock()
		found, eventsAdded := s.w.merger.operations.find(h.GetClient(), h.GetSequence()), s.w.eventsAdded
		s.w.mu.Unlock()
		if found != 0 {
			return found
		}
		select {
		case <-eventsAdded:
		case <-ctx.Done():
			return 0
		}
	}
}
