package sim

import (
	"fmt"
	"slices"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/store"
)

// ViolatedAssumptions returns which assumptions of Raft, or of this store's leases, an action violates: one sentence for
// each, none for faults that they tolerate. Without an action, it checks the configuration. Violations that checks report
// after such a fault are no bugs. See docs/decisions/simulated-faults.md.
func ViolatedAssumptions(cfg *sessionpb.Config, action *sessionpb.Action) []string {
	var reasons []string
	add := func(format string, args ...any) { reasons = append(reasons, fmt.Sprintf(format, args...)) }
	switch a := action.GetAction().(type) {
	case nil:
		if unsafe := slices.DeleteFunc(slices.Clone(cfg.GetBugs()), keepsSafety); slices.ContainsFunc(unsafe, IsRuleChange) {
			add("the stores follow a changed rule")
		} else if len(unsafe) > 0 {
			add("the stores have planted bugs")
		}
		for _, own := range cfg.GetClocks() {
			if cfg.GetRaft().GetLeaseReads() && exceedsDriftLimit(own.GetClock()) {
				add(driftsText, own.GetStoreId())
			}
		}
	case *sessionpb.Action_RestartStore:
		if a.RestartStore.GetWiped() {
			add("S%d restarted with an empty disk: it has lost its votes and the entries it had acknowledged", a.RestartStore.GetStoreId())
		}
	case *sessionpb.Action_CorruptDisk:
		add("S%d's disk corrupted stored data: Raft assumes that stores read what they have written", a.CorruptDisk.GetStoreId())
	case *sessionpb.Action_ReverseVote:
		add("a vote was reversed on its way: Raft assumes that stores follow its rules, and remember their votes")
	case *sessionpb.Action_SetClock:
		id, lease := a.SetClock.GetStoreId(), cfg.GetRaft().GetLeaseReads()
		if lease && exceedsDriftLimit(a.SetClock.GetClock()) {
			add(driftsText, id)
		}
		switch jump := a.SetClock.GetJumpMicros(); {
		case lease && jump < 0:
			add("S%d's clock was set back: its lease may outlast the promises of its followers not to vote", id)
		case lease && jump > 0:
			add("S%d's clock jumped forward: after a restart it may vote while a leader's lease still relies on its promise not to", id)
		}
	case *sessionpb.Action_TimeOutStore:
		if readsByLease(cfg) {
			add("S%d's election timer was fired manually: it campaigned while its leader's lease may still rely on its promise to wait", a.TimeOutStore.GetStoreId())
		}
	case *sessionpb.Action_SetElectionTimeout:
		if set := a.SetElectionTimeout; readsByLease(cfg) && set.GetTimeoutTicks() < cfg.GetRaft().GetElectionTicksMin() {
			add("S%d's election timeout was set below the configured minimum, on which leases rely", set.GetStoreId())
		}
	}
	return reasons
}

const driftsText = "S%d's clock drifts more than leases allow"

// exceedsDriftLimit reports whether a clock is faster or slower than leases allow for. A leader with a slow clock relies on
// its lease for too long, and a follower with a fast clock ends its promise too early. Late ticks only prolong the promise.
func exceedsDriftLimit(c *sessionpb.Clock) bool {
	off := ratePPM(c) - clockRateNormalPPM
	return max(off, -off) > store.DefaultConfig().ClockDriftPPMMax
}

// readsByLease reports whether workload clients use lease reads. Users who fire a timer and then read themselves can see the
// consequences, so that is not reported.
func readsByLease(cfg *sessionpb.Config) bool {
	return cfg.GetRaft().GetLeaseReads() && slices.ContainsFunc(cfg.GetWorkloads(), func(l *sessionpb.Workload) bool {
		return slices.Contains(l.GetReadModes(), raftcmdpb.ReadMode_READ_MODE_LEASE)
	})
}

// reportViolatedAssumptions reports each violated assumption once per run.
func (w *World) reportViolatedAssumptions(action *sessionpb.Action) {
	for _, reason := range ViolatedAssumptions(w.config, action) {
		if slices.Contains(w.violatedAssumptions, reason) {
			continue
		}
		w.violatedAssumptions = append(w.violatedAssumptions, reason)
		if w.observed {
			w.emit(0, &sessionpb.Event{Body: &sessionpb.Event_AssumptionViolated{AssumptionViolated: &sessionpb.AssumptionViolated{Reason: reason}}})
		}
	}
}

// ViolatedAssumptions returns the assumptions of Raft that the run has violated so far. It must not be modified.
func (w *World) ViolatedAssumptions() []string { return w.violatedAssumptions }
