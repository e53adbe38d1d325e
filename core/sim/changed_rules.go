package sim

import (
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/store"
)

// To a run, a changed rule is one more bug in its configuration. A store gets it from outside, through store.ChangedRules.

// firstRuleChange and the bugs after it are changed rules. The schema and the store list them in the same order.
const firstRuleChange = sessionpb.Bug_BUG_IGNORE_LOGS_IN_VOTES

// IsRuleChange reports whether a bug is one of the changed rules of docs/rules.md.
func IsRuleChange(bug sessionpb.Bug) bool { return bug >= firstRuleChange }

// FollowThePaper turns off what etcd's raft adds to the paper's, as far as that can be turned off.
func FollowThePaper(options *sessionpb.RaftOptions) {
	options.PreVote = false
	options.CheckQuorum = false
	options.LeaseReads = false
	options.AnswerOldTerms = true
}

// newChangedRules returns nil if the run's stores follow raft's own rules.
func (m *machine) newChangedRules() *store.ChangedRules {
	cfg := m.w.config
	var changes store.RuleChanges
	for _, bug := range cfg.GetBugs() {
		if IsRuleChange(bug) {
			changes |= 1 << (bug - firstRuleChange)
		}
	}
	if cfg.GetRaft().GetAnswerOldTerms() {
		changes |= store.AnswerOldTerms
	}
	if changes == 0 {
		return nil
	}
	draws := random.New(cfg.Seed, "progress", m.id)
	return &store.ChangedRules{Changes: changes, Draw: draws.Below, Corrupting: m.emitCorruption}
}

// sendsOneEntryPerAppend also holds where a changed rule would otherwise have no effect.
func sendsOneEntryPerAppend(cfg *sessionpb.Config) bool {
	return cfg.GetRaft().GetOneEntryPerAppend() || slices.Contains(cfg.GetBugs(), sessionpb.Bug_BUG_COMMIT_OLDER_TERMS)
}

// keepsSafety reports whether a bug can at most stop the cluster.
func keepsSafety(bug sessionpb.Bug) bool {
	switch bug {
	case sessionpb.Bug_BUG_DEMAND_A_NEWER_LOG, sessionpb.Bug_BUG_COMMIT_NEEDS_ALL, sessionpb.Bug_BUG_CORRUPT_NEXT_INDEX:
		return true
	}
	return false
}

func (m *machine) emitCorruption(c store.ProgressCorruption) {
	if !m.w.observed {
		return
	}
	m.w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_ProgressCorrupted{ProgressCorrupted: &sessionpb.ProgressCorrupted{
		RegionId: c.RegionID, FollowerStore: c.FollowerStore, IsMatch: c.IsMatch, Index: c.Index, IndexBefore: c.IndexBefore,
	}}})
}
