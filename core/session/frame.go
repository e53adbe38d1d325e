package session

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// budgetMicrosMax limits the work for one request, because a browser's worker cannot be interrupted.
const budgetMicrosMax = 8_000

// HandleBytes is Handle with an encoded Request and Frame. If the request is malformed, the frame has a reply with the
// reason, and nothing changes. start starts the time budget of a request and returns a function that reports whether any
// of it is left.
func (s *Session) HandleBytes(request []byte, start func(budgetMicros int64) (more func() bool)) []byte {
	req := &sessionpb.Request{}
	var frame *sessionpb.Frame
	if err := proto.Unmarshal(request, req); err != nil {
		frame = &sessionpb.Frame{Replies: []*sessionpb.Reply{{
			Failure: fmt.Sprintf("the request cannot be decoded: %v", err)}}}
	} else {
		frame = s.Handle(req, start(min(max(req.GetBudgetMicros(), 0), budgetMicrosMax)))
	}
	return encode(frame)
}

// eventBytes is a little more than the usual size of an event in a frame.
const eventBytes = 64

// encode encodes a frame and removes its events. A frame can have thousands of events, so sessionpb.AppendFrameEvent
// encodes them; proto encodes the rest.
func encode(frame *sessionpb.Frame) []byte {
	events := frame.GetEvents()
	frame.Events = nil
	options := proto.MarshalOptions{}
	out, err := options.MarshalAppend(make([]byte, 0, options.Size(frame)+len(events)*eventBytes), frame)
	if err != nil {
		panic(fmt.Sprintf("session: the frame does not encode: %v", err))
	}
	for _, e := range events {
		out = sessionpb.AppendFrameEvent(out, e)
	}
	return out
}

// firstSeed is the seed of the run that the page opens with. Its first election has one candidate.
const firstSeed = 68

func (s *Session) hello() *sessionpb.Hello {
	config := sim.DefaultConfig()
	config.Seed = firstSeed
	return &sessionpb.Hello{
		ProtocolVersion: sessionpb.ProtocolVersion,
		SourceKind:      sessionpb.SourceKind_SOURCE_KIND_SIMULATION,
		Version:         s.version,
		Capabilities: []sessionpb.Capability{
			sessionpb.Capability_CAPABILITY_STEP,
			sessionpb.Capability_CAPABILITY_PLAY,
			sessionpb.Capability_CAPABILITY_GO_BACK,
			sessionpb.Capability_CAPABILITY_PROPOSE,
			sessionpb.Capability_CAPABILITY_CRASH_STORES,
			sessionpb.Capability_CAPABILITY_CONTROL_MESSAGES,
			sessionpb.Capability_CAPABILITY_TIME_OUT_STORES,
			sessionpb.Capability_CAPABILITY_CHANGE_NETWORK,
			sessionpb.Capability_CAPABILITY_CHANGE_DISK,
			sessionpb.Capability_CAPABILITY_RESET,
			sessionpb.Capability_CAPABILITY_EXPORT_RUN,
			sessionpb.Capability_CAPABILITY_ADD_STORES,
			sessionpb.Capability_CAPABILITY_CHANGE_REGIONS,
			sessionpb.Capability_CAPABILITY_REPLACE_STORES,
			sessionpb.Capability_CAPABILITY_BALANCE,
			sessionpb.Capability_CAPABILITY_CHECK_RECOVERY,
			sessionpb.Capability_CAPABILITY_CHANGE_LINKS,
			sessionpb.Capability_CAPABILITY_FAIL_DISKS,
			sessionpb.Capability_CAPABILITY_PAUSE_STORES,
			sessionpb.Capability_CAPABILITY_CHANGE_CLOCKS,
			sessionpb.Capability_CAPABILITY_WORKLOADS,
			sessionpb.Capability_CAPABILITY_GET_HISTORY,
			sessionpb.Capability_CAPABILITY_WATCH,
			sessionpb.Capability_CAPABILITY_GET_INSIDE,
			sessionpb.Capability_CAPABILITY_GET_KEYS,
		},
		ConfigDefault: config,
		Limits:        sim.Limits(),
	}
}

func (s *Session) status() *sessionpb.Status {
	if s.world == nil {
		return &sessionpb.Status{}
	}
	status := &sessionpb.Status{
		NowMicros: s.world.Now(), Seq: s.shownSeq, HeadSeq: s.world.branch.headSeq, Steps: s.world.Steps(),
		Playing: s.play != nil, FastForward: s.play != nil && s.fastForward, BranchId: s.world.branch.id,
		ActionsAhead:     uint32(len(s.world.branch.actions) - s.world.action),
		Actions:          uint32(len(s.world.branch.actions)),
		MessagesInFlight: uint32(s.world.MessagesInFlight()),
	}
	if s.play != nil && s.job == nil {
		status.SpeedPpm = s.speed
	}
	switch {
	case s.job != nil:
		status.Work = s.job.status(s)
	case len(s.commands) > 0:
		status.Work = &sessionpb.Work{Description: "running commands", Total: uint64(len(s.commands))}
	}
	return status
}
