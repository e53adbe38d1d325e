package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/sim"
)

// plantedBug is a bug and a scenario in which a check or a client detects it. Without the bug, the scenario must pass.
type plantedBug struct {
	bug sessionpb.Bug
	// caught is the name of the check that detects the bug, or byClient.
	caught string
	config func(*sessionpb.Config)
	play   func(c *buggyCluster)
}

// byClient means that a client received a wrong response.
const byClient = "a client"

// buggyCluster is a cluster on which a scenario runs, with the violations that were detected.
type buggyCluster struct {
	*cluster
	violations []string
	// wrongReads are the modes in which wrong values were read, according to the responses.
	wrongReads []raftcmdpb.ReadMode
}

func (c *buggyCluster) report(who, format string, args ...any) {
	c.violations = append(c.violations, who+": "+fmt.Sprintf(format, args...))
}

// violationRecorder records the violations that the world itself reports.
type violationRecorder struct{ c *buggyCluster }

func (r violationRecorder) Event(e *sessionpb.Event) {
	if v := e.GetViolation(); v != nil {
		r.c.report(v.GetCheck(), "%s", v.GetMessage())
	}
}

// run runs the scenario with or without the bug, and returns the violations.
func (p *plantedBug) run(t *testing.T, bugs ...sessionpb.Bug) []string {
	return p.runCluster(t, bugs...).violations
}

func (p *plantedBug) runCluster(t *testing.T, bugs ...sessionpb.Bug) *buggyCluster {
	cfg := sim.DefaultConfig()
	cfg.Bugs = bugs
	if p.config != nil {
		p.config(cfg)
	}
	c := &buggyCluster{}
	checks := func(v *sessionpb.Violation) { c.report(v.GetCheck(), "%s", v.GetMessage()) }
	c.cluster = newCluster(t, cfg, checks)
	c.observer = violationRecorder{c}
	p.play(c)
	return c
}

// A response must not say that a quorum or a lease stands behind a read when a bug has skipped them.
func TestReadsThatABugServesClaimNoConfirmation(t *testing.T) {
	for _, p := range clientBugs {
		switch p.bug {
		case sessionpb.Bug_BUG_STALE_READ, sessionpb.Bug_BUG_READ_BEFORE_APPLY, sessionpb.Bug_BUG_LEASE_WITHOUT_QUORUM,
			sessionpb.Bug_BUG_LEASE_KEPT_AT_TRANSFER:
			if claimed := p.runCluster(t, p.bug).wrongReads; !slices.Equal(claimed, []raftcmdpb.ReadMode{readStale}) {
				t.Errorf("%v: the wrong reads claim %v", p.bug, claimed)
			}
		}
	}
	halfAsked := plantedBug{play: func(c *buggyCluster) {
		answer := c.call(c.settled("k", "v1"), 1, read(readIndex, "k"))
		if mode := answer.GetHeader().GetReadMode(); mode != readStale {
			c.t.Errorf("a read that too few stores have confirmed claims %v", mode)
		}
	}}
	halfAsked.run(t, sessionpb.Bug_BUG_WRONG_QUORUM)
}

func TestEveryPlantedBugIsDetected(t *testing.T) {
	scenarios := slices.Concat(durabilityBugs, consensusBugs, regionBugs, clientBugs)
	for _, p := range scenarios {
		t.Run(strings.TrimPrefix(p.bug.String(), "BUG_"), func(t *testing.T) {
			if violations := p.run(t); len(violations) > 0 {
				t.Errorf("without the bug, there are violations: %q", violations)
			}
			violations := p.run(t, p.bug)
			if !slices.ContainsFunc(violations, func(s string) bool { return strings.HasPrefix(s, p.caught+": ") }) {
				t.Errorf("with the bug, %s reports no violation: %q", p.caught, violations)
			}
		})
	}
	for number, name := range sessionpb.Bug_name {
		told := slices.ContainsFunc(scenarios, func(p plantedBug) bool { return int32(p.bug) == number })
		elsewhere := sessionpb.Bug(number) == sessionpb.Bug_BUG_TORN_WRITE_KEPT || sim.IsRuleChange(sessionpb.Bug(number))
		if number != 0 && !told && !elsewhere {
			t.Errorf("no scenario detects %s", name)
		}
	}
}

// put writes a pair through a store, and reports whether that was acknowledged within a second.
func (c *buggyCluster) put(store uint64, key, value string) bool {
	c.t.Helper()
	return c.done(c.start(store, 1, command(putRequest(key, value))))
}

func (c *buggyCluster) done(operation uint64) bool {
	c.t.Helper()
	c.until(second, func() bool { return c.answers[operation] != nil })
	answer := c.answers[operation]
	return answer != nil && reason(answer) == "" && answer.GetCompareFailed() == nil
}

// wantValue reads a key, retrying for a while, and records a violation if the value is wrong.
func (c *buggyCluster) wantValue(store, region uint64, mode raftcmdpb.ReadMode, key, want string) {
	c.t.Helper()
	for range 10 {
		if c.w.Store(store) == nil {
			return
		}
		operation := c.start(store, region, read(mode, key))
		c.until(second, func() bool { return c.answers[operation] != nil })
		answer := c.answers[operation]
		if answer == nil || reason(answer) != "" {
			c.pass(second / 10)
			continue
		}
		if got := string(answer.GetResponses()[0].GetGet().GetValue()); got != want {
			c.report(byClient, "S%d says that %s is %q; it was acknowledged to be %q", store, key, got, want)
			c.wrongReads = append(c.wrongReads, answer.GetHeader().GetReadMode())
		}
		return
	}
}

// leaderAmong returns which of some stores leads region 1 in the newest term, or 0.
func (c *buggyCluster) leaderAmong(stores ...uint64) uint64 {
	leader, newest := uint64(0), uint64(0)
	for _, id := range stores {
		if s := c.w.Store(id); s != nil {
			if role, term, _ := s.Role(1); role.String() == "StateLeader" && term > newest {
				leader, newest = id, term
			}
		}
	}
	return leader
}

// lastIndexOn returns the last index of a store's log of region 1.
func (c *buggyCluster) lastIndexOn(store uint64) uint64 {
	view, _ := c.w.Store(store).PeerStatus(1)
	return view.LastIndex
}

// settled writes a pair and waits until every store holds it and knows that it is committed.
func (c *buggyCluster) settled(key, value string) (leader uint64) {
	c.t.Helper()
	return c.settledOn(c.stores(), key, value)
}

func (c *buggyCluster) settledOn(stores []uint64, key, value string) (leader uint64) {
	c.t.Helper()
	c.mustPut(key, value)
	c.mustHold(stores, map[string]string{key: value})
	c.pass(second)
	return c.mustLeaderOf(1)
}

func TestUnknownBugsAreRefused(t *testing.T) {
	for _, c := range []struct {
		bugs []sessionpb.Bug
		want string
	}{
		{[]sessionpb.Bug{0}, "unknown planted bug 0"},
		{[]sessionpb.Bug{99}, "unknown planted bug 99"},
		{[]sessionpb.Bug{sessionpb.Bug_BUG_STALE_READ, sessionpb.Bug_BUG_NO_FSYNC, sessionpb.Bug_BUG_STALE_READ},
			"the bug stale read is listed twice"},
	} {
		cfg := sim.DefaultConfig()
		cfg.Bugs = c.bugs
		if _, err := sim.New(cfg); err == nil || err.Error() != c.want {
			t.Errorf("bugs %v: %v, want %q", c.bugs, err, c.want)
		}
	}
	cfg := sim.DefaultConfig()
	cfg.Raft.CheckQuorum, cfg.Bugs = false, []sessionpb.Bug{sessionpb.Bug_BUG_LEASE_WITHOUT_QUORUM}
	if _, err := sim.New(cfg); err != nil {
		t.Errorf("leases that ask no quorum need no CheckQuorum: %v", err)
	}
}

// A store that restarts with a configuration from before the joint one then has to leave the joint one. Raft panics, so the
// store must stop; the others continue.
func TestStoreWithAPlantedBugStopsInsteadOfPanicking(t *testing.T) {
	var reasons []string
	p := plantedBug{config: membersOf(4, 3), play: func(c *buggyCluster) {
		leader := c.settledOn([]uint64{1, 2, 3}, "k", "v1")
		late := c.others(leader, 4)[0]
		c.mustAdmin(1, changePeersBy(raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT, addLearner(4)))
		c.settledOn([]uint64{1, 2, 3}, "k", "v2") // also syncs what was applied before
		c.crashAndRestart(late)
		c.mustAdmin(1, leaveJoint())
		c.pass(5 * second)
		reasons = append(reasons, c.w.Keyframe().GetStores()[late-1].GetStoppedReason())
		if !c.put(c.mustLeaderOf(1), "k", "v3") {
			c.t.Error("the others do not continue")
		}
	}}
	p.run(t)
	p.run(t, sessionpb.Bug_BUG_STALE_CONF_STATE)
	const want = "a planted bug has led to a state in which the store cannot continue: can't leave a non-joint config"
	if !slices.Equal(reasons, []string{"", want}) {
		t.Errorf("the store stops with %q, want %q with the bug alone", reasons, want)
	}
}
