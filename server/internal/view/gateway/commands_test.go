package gateway

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/session"
)

func actCommand(id uint64, a *sessionpb.Action) *sessionpb.Command {
	return &sessionpb.Command{Id: id, Command: &sessionpb.Command_Act{Act: &sessionpb.Act{Action: a}}}
}

func putAction() *sessionpb.Action {
	return &sessionpb.Action{Action: &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte("k")}}}}}}}}
}

// operatorActions returns one action of each kind that an operator can carry out.
func operatorActions() []*sessionpb.Action {
	return []*sessionpb.Action{
		putAction(),
		{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: 1}}},
		{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{StoreId: 1}}},
		{Action: &sessionpb.Action_SetLinks{SetLinks: &sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: 1, ToStore: 2, Cut: true}}}}},
		{Action: &sessionpb.Action_Partition{Partition: &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC,
			Groups: []*sessionpb.PartitionGroup{{StoreIds: []uint64{1}}, {StoreIds: []uint64{2, 3}}}}}},
		{Action: &sessionpb.Action_Heal{Heal: &sessionpb.Heal{}}},
	}
}

func TestActionsOfAViewerWithoutTheOperatorRoleAreRefused(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.request()
		for i, a := range operatorActions() {
			v.request(actCommand(uint64(i+1), a))
			if r := v.replies[uint64(i+1)]; !strings.HasPrefix(r.GetFailure(), "only operators can") {
				t.Errorf("%v: %v", a, r)
			}
		}
		v.requestFor(time.Second)
		if done := c.callsMade(); len(done) != 0 {
			t.Errorf("the cluster was asked to %v", done)
		}
	})
}

func TestActionsOfAnOperatorAreCarriedOutAndConfirmed(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v, other := attach(t, g, operator, nil), attach(t, g, viewer, nil)
		v.request()
		other.request()
		for i, a := range operatorActions() {
			v.request(actCommand(uint64(i+1), a))
			if r := v.replies[uint64(i+1)]; r.GetFailure() != "" || r.GetAct() == nil {
				t.Errorf("%v: %v", a, r)
			}
		}
		other.requestFor(time.Second)
		if done := c.callsMade(); !slices.Equal(done, []string{"do", "crash", "restart", "cut", "cut", "cut"}) {
			t.Errorf("the cluster was asked to %v", done)
		}
		// The partition cuts the links between S1 and the others, and healing restores them.
		if len(other.events) != 3 || len(other.state.Links) != 0 {
			t.Errorf("the viewer got the events %q and the links %v", other.events, other.state.Links)
		}
	})
}

// A proposal is still being executed when Handle returns, so it must not write to what the caller may be using.
func TestAProposalIsMarkedAsInteractiveWithoutChangingTheRequest(t *testing.T) {
	for _, header := range []*raftcmdpb.RequestHeader{nil, {RegionId: 1}} {
		c := newFakeCluster(1)
		received := make(chan *raftcmdpb.RaftCommandRequest, 1)
		c.do = func(_ context.Context, _ uint64, r *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
			received <- r
			return &raftcmdpb.RaftCommandResponse{}, nil
		}
		withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
			command := actCommand(1, putAction())
			command.GetAct().GetAction().GetPropose().GetRequest().Header = header
			before := proto.CloneOf(command)
			v := attach(t, g, operator, nil)
			v.request(command)
			v.requestFor(time.Second)
			if got := (<-received).GetHeader(); !got.GetInteractive() || got.GetRegionId() != header.GetRegionId() {
				t.Errorf("with the header %v, the cluster got %v", header, got)
			}
			if !proto.Equal(command, before) {
				t.Errorf("the command %v became %v", before, command)
			}
		})
	}
}

func TestTheReplyToAProposalNamesItsOperation(t *testing.T) {
	c := newFakeCluster(1)
	c.do = func(context.Context, uint64, *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
		c.observe(1, observedAt(0, &sessionpb.Event{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
			Operation: &sessionpb.Operation{Id: 77, Request: &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{Client: 5, Sequence: 6}}}}}}))
		return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Client: 5, Sequence: 6}}, nil
	}
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, operator, nil)
		v.request()
		v.request(actCommand(1, putAction()))
		v.requestFor(time.Second)
		if r := v.replies[1]; r.GetAct().GetOperationId() != 1 || !slices.Contains(v.events, "S1 0ms operation 1 starts") {
			t.Errorf("%v, events %q", r, v.events)
		}
	})
}

func TestAFailedProposalSaysWhetherItMayHaveBeenApplied(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{CommandWait: 2 * time.Second}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, operator, nil)
		v.request()
		id := uint64(0)
		fails := func(want string, do func(context.Context) (*raftcmdpb.RaftCommandResponse, error)) {
			t.Helper()
			c.mu.Lock()
			c.do = func(ctx context.Context, _ uint64, _ *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
				return do(ctx)
			}
			c.mu.Unlock()
			id++
			v.request(actCommand(id, putAction()))
			v.requestFor(3 * time.Second)
			if got := v.replies[id].GetFailure(); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
		answer := func(outcome errorpb.Outcome) func(context.Context) (*raftcmdpb.RaftCommandResponse, error) {
			return func(context.Context) (*raftcmdpb.RaftCommandResponse, error) {
				return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{
					Error: &errorpb.Error{Message: "the leader went", Outcome: outcome}}}, nil
			}
		}
		fails("the leader went", answer(errorpb.Outcome_OUTCOME_NOT_APPLIED))
		fails("the leader went; the command may or may not have been applied", answer(errorpb.Outcome_OUTCOME_MAY_APPLY))
		fails("the cluster did not respond, so the command may or may not have been applied: context deadline exceeded", func(ctx context.Context) (*raftcmdpb.RaftCommandResponse, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})
	})
}

func TestUnsupportedCommandsAreRefusedWithTheReason(t *testing.T) {
	c := newFakeCluster(1, 2)
	withFakeTime(t, c, Limits{CommandsPerSecondMax: 1_000}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, operator, nil)
		v.request()
		for want, command := range map[string]*sessionpb.Command{
			"cannot be paused or stepped": {Command: &sessionpb.Command_Pause{}},
			"cannot go back":              {Command: &sessionpb.Command_Seek{}},
			"cannot be replayed":          {Command: &sessionpb.Command_ExportRun{}},
			"cannot be reset":             {Command: &sessionpb.Command_Reset_{}},
			"are not checked":             {Command: &sessionpb.Command_CheckRecovery{}},
			"command is empty":            {},
			"action is empty":             actCommand(0, nil),
			"contains no command":         actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_Propose{}}),
			"but not changed":             actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_DropMessage{}}),
			"clocks and timers":           actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_SetClock{}}),
			"network and the disks":       actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_FailDisk{}}),
			"cannot be wiped":             actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_RestartStore{RestartStore: &sessionpb.RestartStore{Wiped: true}}}),
			"the moment of the crash":     actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{Moment: 1}}}),
			"cut and restored":            actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_SetLinks{SetLinks: &sessionpb.SetLinks{Links: []*sessionpb.Link{{Clogged: true}}}}}),
			"no link from S1 to S9":       actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_SetLinks{SetLinks: &sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: 1, ToStore: 9, Cut: true}}}}}),
			"S1 is named twice": actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_Partition{Partition: &sessionpb.Partition{
				Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{{StoreIds: []uint64{1}}, {StoreIds: []uint64{1}}}}}}),
			"at least 3 stores": actCommand(0, &sessionpb.Action{Action: &sessionpb.Action_Partition{Partition: &sessionpb.Partition{
				Kind: sessionpb.PartitionKind_PARTITION_KIND_RING, Groups: []*sessionpb.PartitionGroup{{StoreIds: []uint64{1, 2}}}}}}),
		} {
			command.Id = 9
			v.request(command)
			v.request()
			if got := v.replies[9].GetFailure(); !strings.Contains(got, want) {
				t.Errorf("%v: %q, want %q", command, got, want)
			}
			delete(v.replies, 9)
		}
		g.cfg.Operator = nil
		v.request(actCommand(9, operatorActions()[1]))
		if got := v.replies[9].GetFailure(); !strings.Contains(got, "runs inside this server") {
			t.Errorf("without an operator: %q", got)
		}
		if done := c.callsMade(); len(done) != 0 {
			t.Errorf("the cluster was asked to %v", done)
		}
	})
}

func TestTooManyCommandsAreRefused(t *testing.T) {
	c := newFakeCluster(1)
	c.do = func(ctx context.Context, _ uint64, _ *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
		<-ctx.Done()
		return nil, errors.New("too late")
	}
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, operator, nil)
		v.request()
		var commands []*sessionpb.Command
		for i := range 60 {
			commands = append(commands, actCommand(uint64(i+1), putAction()))
		}
		v.request(commands...)
		failures := map[string]int{}
		for _, r := range v.replies {
			failures[r.GetFailure()]++
		}
		if failures["too many commands: 16 are still being executed"] != 34 || failures["too many commands: at most 50 a second are accepted"] != 10 {
			t.Errorf("got %v", failures)
		}
		v.requestFor(16 * time.Second)
		if len(v.replies) != 60 {
			t.Errorf("%d replies for 60 commands", len(v.replies))
		}
		v.request(make([]*sessionpb.Command, 2_000)...)
		if v.closed != "a request has at most 1024 commands, not 2000" {
			t.Errorf("closed: %q", v.closed)
		}
	})
}

func TestProtocolVersionAndLimitsMatchTheSimulation(t *testing.T) {
	hello := session.New("x").Handle(&sessionpb.Request{}, func() bool { return true }).Hello
	l := hello.Limits
	if hello.ProtocolVersion != sessionpb.ProtocolVersion || l.KeyBytesMax != keyBytesMax || l.ValueBytesMax != valueBytesMax || l.RequestsMax != requestsMax {
		t.Errorf("the simulation says %v", hello)
	}
}
