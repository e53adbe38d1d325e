package condition_test

import (
	"slices"
	"strings"
	"testing"

	"raftplay/core/condition"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// watcher evaluates conditions after every event.
type watcher struct {
	state      condition.State
	conditions []*condition.Condition
	holds      []bool
}

func (w *watcher) Event(e *sessionpb.Event) {
	w.state.Event(e)
	for i, c := range w.conditions {
		if e.GetSeq() == 1 {
			c.Start(&w.state)
		}
		w.holds[i] = c.Holds(&w.state)
	}
}

func parse(t *testing.T, text string) *condition.Condition {
	t.Helper()
	c, err := condition.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// truth is a keyframe of the simulated cluster.
type truth struct{ *sessionpb.Keyframe }

func (k truth) peer(storeID uint64) *sessionpb.PeerState {
	for _, p := range k.Stores[storeID-1].Peers {
		if p.Region.Id == 1 {
			return p
		}
	}
	return &sessionpb.PeerState{}
}

// count returns for how many stores something is true.
func (k truth) count(is func(s *sessionpb.StoreState, p *sessionpb.PeerState) bool) int {
	n := 0
	for _, s := range k.Stores {
		if is(s, k.peer(s.Id)) {
			n++
		}
	}
	return n
}

func (k truth) leaders() int {
	return k.count(func(s *sessionpb.StoreState, p *sessionpb.PeerState) bool {
		return s.Up && p.Role == sessionpb.Role_ROLE_LEADER
	})
}

func (k truth) member(storeID uint64) *metapb.Peer {
	var newest *metapb.Region
	for _, s := range k.Stores {
		if r := k.peer(s.Id).Region; r.GetRegionEpoch().GetConfVer() > newest.GetRegionEpoch().GetConfVer() {
			newest = r
		}
	}
	for _, p := range newest.GetPeers() {
		if p.StoreId == storeID {
			return p
		}
	}
	return nil
}

func (k truth) value(storeID uint64, key string) string {
	for _, pair := range k.peer(storeID).Keys {
		if string(pair.Key) == key {
			return string(pair.Value)
		}
	}
	return ""
}

// states are conditions about the present, with what they mean.
var states = []struct {
	condition string
	is        func(k truth) bool
}{
	{"S1 leads", func(k truth) bool { return k.Stores[0].Up && k.peer(1).Role == sessionpb.Role_ROLE_LEADER }},
	{"a store leads", func(k truth) bool { return k.leaders() > 0 }},
	{"exactly one store leads", func(k truth) bool { return k.leaders() == 1 }},
	{"nobody leads", func(k truth) bool { return k.leaders() == 0 }},
	{"two stores lead", func(k truth) bool { return k.leaders() >= 2 }},
	{"S2 is a candidate or S2 is a pre-candidate", truth.s2Campaigns},
	{"not S2 asks for votes", func(k truth) bool { return !k.s2Campaigns() }},
	{"two stores are followers", func(k truth) bool {
		return k.count(func(s *sessionpb.StoreState, p *sessionpb.PeerState) bool {
			return s.Up && p.Role == sessionpb.Role_ROLE_FOLLOWER
		}) >= 2
	}},
	{"S2 follows S1", func(k truth) bool {
		return k.Stores[1].Up && k.peer(2).Role == sessionpb.Role_ROLE_FOLLOWER && k.peer(2).Leader != 0 && k.peer(2).Leader == k.member(1).GetId()
	}},
	{"all stores follow S1", func(k truth) bool { return k.allFollow(1) }},
	{"all stores follow one leader", func(k truth) bool {
		return slices.ContainsFunc(k.Stores, func(s *sessionpb.StoreState) bool { return k.allFollow(s.Id) })
	}},
	{"S2 votes for S1", func(k truth) bool { return k.peer(2).Vote != 0 && k.peer(2).Vote == k.member(1).GetId() }},
	{"S1's term is 2", func(k truth) bool { return k.peer(1).Term >= 2 }},
	{"S1's term is exactly 1", func(k truth) bool { return k.peer(1).Term == 1 }},
	{"S1 and S2 are up", func(k truth) bool { return k.Stores[0].Up && k.Stores[1].Up }},
	{"a store is down", func(k truth) bool {
		return k.count(func(s *sessionpb.StoreState, _ *sessionpb.PeerState) bool { return !s.Up }) > 0
	}},
	{"entry 9 is on S1's disk", func(k truth) bool { return k.peer(1).SyncedIndex >= 9 }},
	{"entry 9 is committed", func(k truth) bool {
		return k.count(func(_ *sessionpb.StoreState, p *sessionpb.PeerState) bool { return p.Commit >= 9 }) > 0
	}},
	{"entry 9 is committed on two stores", func(k truth) bool {
		return k.count(func(_ *sessionpb.StoreState, p *sessionpb.PeerState) bool { return p.Commit >= 9 }) >= 2
	}},
	{"S2 has entry 9", func(k truth) bool { return k.peer(2).LastIndex >= 9 }},
	{"at most one store has applied entry 9", func(k truth) bool {
		return k.count(func(_ *sessionpb.StoreState, p *sessionpb.PeerState) bool { return p.Applied >= 9 }) <= 1
	}},
	{"all stores have applied entry 9", func(k truth) bool {
		return k.count(func(s *sessionpb.StoreState, p *sessionpb.PeerState) bool {
			return k.member(s.Id) != nil && p.Applied < 9
		}) == 0
	}},
	{"key-0 = value-57 on S1", func(k truth) bool { return k.value(1, "key-0") == "value-57" }},
	{"the client waits", func(k truth) bool {
		return slices.ContainsFunc(k.Operations, func(op *sessionpb.Operation) bool { return op.WorkloadClient == 0 && op.Response == nil })
	}},
	{"S3 is a member", func(k truth) bool { return k.member(3) != nil }},
	{"S3 is a learner", func(k truth) bool { return k.member(3).GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER }},
	{"S3 is a voter", func(k truth) bool { return k.member(3) != nil && k.member(3).Role != metapb.PeerRole_PEER_ROLE_LEARNER }},
	{"S1 leads two regions", func(k truth) bool { return len(k.regionsLedBy(1)) >= 2 }},
	{"region 2 has a leader", func(k truth) bool { return k.regionsLedBy(0)[2] }},
	{"exactly two regions have a leader", func(k truth) bool { return len(k.regionsLedBy(0)) == 2 }},
	{"S1 has two replicas", func(k truth) bool {
		return len(slices.DeleteFunc(slices.Clone(k.Stores[0].Peers), (*sessionpb.PeerState).GetUninitialized)) >= 2
	}},
	{"event 300 happens", func(k truth) bool { return k.Seq >= 300 }},
}

// regionsLedBy returns the regions that a store leads, or with 0 any store.
func (k truth) regionsLedBy(storeID uint64) map[uint64]bool {
	led := map[uint64]bool{}
	for _, s := range k.Stores {
		for _, p := range s.Peers {
			if s.Up && p.Role == sessionpb.Role_ROLE_LEADER && (storeID == 0 || s.Id == storeID) {
				led[p.Region.Id] = true
			}
		}
	}
	return led
}

func (k truth) s2Campaigns() bool {
	r := k.peer(2).Role
	return k.Stores[1].Up && (r == sessionpb.Role_ROLE_CANDIDATE || r == sessionpb.Role_ROLE_PRE_CANDIDATE)
}

// allFollow reports whether a store leads, and all other members that are up follow it.
func (k truth) allFollow(leader uint64) bool {
	others := k.count(func(s *sessionpb.StoreState, p *sessionpb.PeerState) bool {
		follows := p.Role == sessionpb.Role_ROLE_FOLLOWER && p.Leader == k.peer(leader).PeerId
		return s.Id != leader && s.Up && k.member(s.Id) != nil && !follows
	})
	return others == 0 && k.member(leader) != nil && k.Stores[leader-1].Up && k.peer(leader).Role == sessionpb.Role_ROLE_LEADER
}

// splitBrain returns a run in which the network splits while the leader, S1, is on the smaller side. Later it is repaired.
func splitBrain(untilMicros int64) *sessionpb.Run {
	config := sim.DefaultConfig()
	config.Seed = 68
	split := &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{
		{StoreIds: []uint64{1, 2}}, {StoreIds: []uint64{3, 4, 5}}}}
	return &sessionpb.Run{Config: config, NowMicros: untilMicros, ByTime: true, Actions: []*sessionpb.Action{
		{AtMicros: 2_500_000, ByTime: true, Action: &sessionpb.Action_Partition{Partition: split}},
		{AtMicros: 6_000_000, ByTime: true, Action: &sessionpb.Action_Heal{Heal: &sessionpb.Heal{}}},
	}}
}

func TestConditionsAboutThePresentAreTrueExactlyWhenTheyShouldBe(t *testing.T) {
	changes := map[string]int{}
	runs := []*sessionpb.Run{splitBrain(10_000_000), generate.Busy.Run(3), generate.Regions.Run(5)}
	if testing.Short() {
		runs = runs[:1]
	}
	for _, run := range runs {
		w := &watcher{holds: make([]bool, len(states))}
		for _, s := range states {
			w.conditions = append(w.conditions, parse(t, s.condition))
		}
		p, err := sim.NewPlayer(run, w)
		if err != nil {
			t.Fatal(err)
		}
		before := make([]bool, len(states))
		for more := true; more; more, err = p.Next() {
			k := truth{p.World.Keyframe()}
			for i, s := range states {
				want := s.is(k)
				if w.holds[i] != want {
					t.Fatalf("after event %d of seed %d, %q is %v", k.Seq, run.Config.Seed, s.condition, !want)
				}
				if want != before[i] {
					changes[s.condition]++
				}
				before[i] = want
			}
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, s := range states {
		if changes[s.condition] == 0 && !testing.Short() {
			t.Errorf("%q is never true", s.condition)
		}
	}
}

func TestMistakesGetASuggestion(t *testing.T) {
	for text, want := range map[string]string{
		"two stores leed":                  `there is no condition "two stores leed". Did you mean "two stores lead"?`,
		"S5 leeds":                         `there is no condition "S5 leeds". Did you mean "S5 leads"?`,
		"S1 leads and entry 7 is comitted": `there is no condition "entry 7 is comitted". Did you mean "entry 7 is committed"?`,
		"all stores have aplied entry 4":   `there is no condition "all stores have aplied entry 4". Did you mean "all stores have applied entry 4"?`,
		"S1 leads then":                    `the condition ends too early: write, for example, "two stores lead"`,
		"(S1 leads":                        `the condition needs a ")"`,
		"S1 leads)":                        `the condition has ")" too many`,
		"S5's term is":                     `there is no condition "S5's term is"`,
		"60001 min pass":                   `the condition waits too long: a run can last at most 1,000 hours of virtual time`,
		"not (S1 leads for 99999999999999999999999.5 s)": `the condition waits too long: a run can last at most 1,000 hours of virtual time`,
		strings.Repeat("(", 2_000):                       `the condition is longer than 1000 characters`,
	} {
		if _, err := condition.Parse(text); err == nil || err.Error() != want {
			t.Errorf("%.50s: %v", text, err)
		}
	}
}

func TestASuggestionMeansWhatWasTyped(t *testing.T) {
	for text, want := range map[string]string{
		"two stroes leed":          "two stores lead",
		"tow stores lead":          "two stores lead",
		"S2 down":                  "S2 is down",
		"S1 and S2 conected":       "S1 and S2 are connected",
		"entry 3 committed":        "entry 3 is committed",
		"Can three stores be down": "three stores are down",
		"can two stores lead":      "two stores lead",
		"log = leed on all storse": "log = leed on all stores",

		"Can two leaders exist at the same time": "",
		"two stores lead at the same time":       "",
		"a committed write is lost":              "",
		"an entry is lost":                       "",
		"S1 dead":                                "",
		"S1 is unpaused":                         "",
		"S1 is not up":                           "",
		"all logs are unequal":                   "",
		"entry 3 is uncommitted":                 "",
		"ten stores lead":                        "",
		"can the answer be wrong":                "",
		"can":                                    "",
		`S1 "" leeds`:                            "",
	} {
		_, err := condition.Parse(text)
		if err == nil {
			t.Fatalf("%q is a condition", text)
		}
		_, got, _ := strings.Cut(err.Error(), "Did you mean ")
		if got = strings.Trim(got, `"?`); got != want {
			t.Errorf("%q: got the suggestion %q, want %q", text, got, want)
		}
	}
}
