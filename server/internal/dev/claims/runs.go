package main

import (
	"maps"
	"slices"

	"raftplay/core/givenlogs"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// One in so many runs has each property. They are independent, so all combinations occur.
const (
	changedRuleEvery  = 2
	givenLogsEvery    = 6
	asInThePaperEvery = 5
	readBugEvery      = 8
	oneMemberEvery    = 8
	// secondRuleEvery counts only runs that have a changed rule.
	secondRuleEvery = 5
)

// runKinds lists a kind as often as it is to be drawn.
var runKinds = []generate.Profile{
	generate.Faults, generate.Faults, generate.Faults,
	generate.Balances, generate.Balances,
	generate.Elections, generate.Members, generate.Snapshots,
}

// readBugs let a store read without asking a quorum. The page must not claim that a quorum was asked.
var readBugs = []sessionpb.Bug{
	sessionpb.Bug_BUG_STALE_READ, sessionpb.Bug_BUG_READ_BEFORE_APPLY,
	sessionpb.Bug_BUG_LEASE_WITHOUT_QUORUM, sessionpb.Bug_BUG_LEASE_KEPT_AT_TRANSFER,
}

var changedRules = listRuleChanges()

func listRuleChanges() (rules []sessionpb.Bug) {
	for _, number := range slices.Sorted(maps.Keys(sessionpb.Bug_name)) {
		if bug := sessionpb.Bug(number); sim.IsRuleChange(bug) {
			rules = append(rules, bug)
		}
	}
	return rules
}

func drawRun(seed uint64) *sessionpb.Run {
	draw := random.New(seed, "claims run")
	run := drawOne(&draw, runKinds).Unsafe(true).Run(seed)
	cfg := run.Config
	if seed%changedRuleEvery == 0 {
		// The rules take turns, so that a few runs have them all.
		turn := seed / changedRuleEvery % uint64(len(changedRules))
		cfg.Bugs = []sessionpb.Bug{changedRules[turn]}
		if draw.OneIn(secondRuleEvery) {
			cfg.Bugs = slices.Compact(append(cfg.Bugs, drawOne(&draw, changedRules)))
		}
	}
	if draw.OneIn(readBugEvery) {
		cfg.Bugs = append(cfg.Bugs, drawOne(&draw, readBugs))
	}
	if draw.OneIn(oneMemberEvery) {
		cfg.Members = 1 // and more join during the run
	}
	if draw.OneIn(givenLogsEvery) {
		giveLogs(&draw, cfg)
	}
	// With pre-vote, a rival hardly ever asks for a vote that was cleared.
	clearsVotes := slices.Contains(cfg.Bugs, sessionpb.Bug_BUG_APPEND_CLEARS_THE_VOTE)
	if draw.OneIn(asInThePaperEvery) || clearsVotes {
		sim.FollowThePaper(cfg.Raft)
	}
	return run
}

func giveLogs(draw *random.Stream, cfg *sessionpb.Config) {
	cfg.Members = 0
	for _, s := range givenlogs.Random(draw, givenlogs.Size{Servers: int(cfg.Stores), Entries: 8, Terms: 8}) {
		given := &sessionpb.GivenLog{}
		for _, term := range s.Log {
			given.Terms = append(given.Terms, uint32(term))
		}
		cfg.GivenLogs = append(cfg.GivenLogs, given)
	}
}

func drawOne[T any](draw *random.Stream, from []T) T {
	return from[draw.Below(uint64(len(from)))]
}
