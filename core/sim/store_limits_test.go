package sim_test

import (
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

func putWithLimits(t *testing.T, limits *sessionpb.StoreLimits) *recording {
	cfg := sim.DefaultConfig()
	cfg.Raft.Limits = limits
	seen := &recording{}
	w, err := sim.New(cfg, seen)
	if err != nil {
		t.Fatal(err)
	}
	elect(t, w)
	w.RunUntil(w.Now() + second)
	act(t, w, put(0, "key", strings.Repeat("v", 5_000)))
	w.RunUntil(w.Now() + second)
	return seen
}

func TestTheNetworkAndTheDisksRefuseWhatIsTooLarge(t *testing.T) {
	isLost := func(e *sessionpb.Event) bool { return e.GetMessageLost() != nil }
	lost := putWithLimits(t, &sessionpb.StoreLimits{MessageBytes: 4096}).last(isLost).GetMessageLost()
	if !strings.HasSuffix(lost.GetDetail(), "the limit is 4096") {
		t.Errorf("the last lost message: %v", lost)
	}
	stopped := putWithLimits(t, &sessionpb.StoreLimits{BatchBytes: 4096}).last(isStopped).GetStoreStopped()
	if !strings.HasSuffix(stopped.GetReason(), "the limit is 4096") {
		t.Errorf("the last store stops with %q", stopped.GetReason())
	}
	if usual := putWithLimits(t, nil); usual.last(isLost) != nil || usual.last(isStopped) != nil {
		t.Error("the usual limits refuse the put, too")
	}
}

func TestInvalidLimitsAreRefused(t *testing.T) {
	for want, change := range map[string]func(*sessionpb.Config){
		"at least 4096 bytes":      func(cfg *sessionpb.Config) { cfg.Raft.Limits.BatchBytes = 1 },
		"the delay before a Ready": func(cfg *sessionpb.Config) { cfg.Raft.ReadyDelayMicros = -1 },
	} {
		cfg := sim.DefaultConfig()
		cfg.Raft.Limits = &sessionpb.StoreLimits{}
		change(cfg)
		if err := sim.Validate(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
}
