package sim_test

import (
	"fmt"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

func configWithLogs() *sessionpb.Config {
	cfg := sim.DefaultConfig()
	cfg.Stores = 3
	cfg.GivenLogs = []*sessionpb.GivenLog{{Name: "top", Terms: []uint32{1, 4}, Down: true}, {Terms: []uint32{1, 2, 2}}, {}}
	return cfg
}

func describeStores(w *sim.World) string {
	var stores []string
	for _, s := range w.Keyframe().Stores {
		p, terms := s.Peers[0], []uint64{}
		for _, e := range p.Entries {
			terms = append(terms, e.Term)
		}
		stores = append(stores, fmt.Sprintf("%q up %t, term %d, commit %d, %v", s.Name, s.Up, p.Term, p.Commit, terms))
	}
	return strings.Join(stores, "\n")
}

func TestStoresStartWithGivenLogsAndRepairThem(t *testing.T) {
	w, err := sim.New(configWithLogs())
	if err != nil {
		t.Fatal(err)
	}
	want := `"top" up false, term 4, commit 0, [1 4]
"" up true, term 4, commit 0, [1 2 2]
"" up true, term 4, commit 0, []`
	if got := describeStores(w); got != want {
		t.Errorf("at the start:\n%s", got)
	}
	w.RunUntil(10_000_000)
	if _, err := w.Act(sim.NewAction(&sessionpb.RestartStore{StoreId: 1})); err != nil {
		t.Fatal(err)
	}
	w.RunUntil(12_000_000)
	if got := describeStores(w); strings.Count(got, "up true, term 5, commit 4, [1 2 2 5]") != 3 {
		t.Errorf("after the repair:\n%s", got)
	}
}

func TestGivenLogsThatNoRunCanStartWithAreRefused(t *testing.T) {
	for want, change := range map[string]func(*sessionpb.Config){
		"has 5 stores, but logs are given for 3": func(c *sessionpb.Config) { c.Stores = 5 },
		"all stores must be members":             func(c *sessionpb.Config) { c.Members = 2 },
		"at most 200 entries":                    func(c *sessionpb.Config) { c.GivenLogs[2].Terms = make([]uint32, 201) },
		"the term of S3 must be from 1":          func(c *sessionpb.Config) { c.GivenLogs[2].Leads = true },
		"S2 is in term 1, but its entry 3":       func(c *sessionpb.Config) { c.GivenLogs[1].Term = 1 },
		"can have one command":                   func(c *sessionpb.Config) { c.GivenLogs[1].Commands = []string{"\x1b[31m"} },
		"at index 999999999 at the latest":       func(c *sessionpb.Config) { c.GivenAfterIndex = 1 << 31 },
		"terms from 1":                           func(c *sessionpb.Config) { c.GivenLogs[2].Terms = []uint32{0} },
		"Entry 2 of S3 has term 1":               func(c *sessionpb.Config) { c.GivenLogs[2].Terms = []uint32{3, 1} },
		"cannot be shown":                        func(c *sessionpb.Config) { c.GivenLogs[2].Name = "a\nb" },
		`two servers are called "top"`:           func(c *sessionpb.Config) { c.GivenLogs[2].Name = "top" },
		`S3 cannot be called "S1"`:               func(c *sessionpb.Config) { c.GivenLogs[2].Name = "S1" },
	} {
		cfg := configWithLogs()
		change(cfg)
		if _, err := sim.New(cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestTheStoreThatTimesOutFirstGetsItsVotesAtOnce(t *testing.T) {
	w, err := sim.New(configWithLogs())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Act(sim.NewAction(&sessionpb.TimeOutStore{StoreId: 2})); err != nil {
		t.Fatal(err)
	}
	// After a real restart, stores would wait for the end of a lease.
	if w.RunUntil(200_000); w.Leader() != 2 {
		t.Errorf("S%d leads", w.Leader())
	}
}

func TestStoresStartWithTheirTermsAndTheirLeader(t *testing.T) {
	for name, c := range map[string]struct {
		logs       []*sessionpb.GivenLog
		afterIndex uint32
		// start and end describe S1 and S3.
		start, end string
		leader     uint64
	}{
		"a leader with an entry of its term": {
			logs:  []*sessionpb.GivenLog{{Terms: []uint32{1, 3}, Term: 3, Leads: true}, {Terms: []uint32{1}}, {Terms: []uint32{1, 2, 2}}},
			start: "term 3, commit 0, [1 3]; term 3, commit 0, [1 2 2]", end: "term 3, commit 2, [1 3]; term 3, commit 2, [1 3]", leader: 1,
		},
		"a new leader, from index 10": {
			logs: []*sessionpb.GivenLog{{Terms: []uint32{3}, Term: 8, Leads: true}, {}, {Terms: []uint32{3, 4}, Term: 4}}, afterIndex: 9,
			start: "term 8, commit 9, [3 8]; term 4, commit 9, [3 4]", end: "term 8, commit 11, [3 8]; term 8, commit 11, [3 8]", leader: 1,
		},
		"an old and a new leader": {
			logs:  []*sessionpb.GivenLog{{Terms: []uint32{1, 1}, Term: 1, Leads: true}, {Terms: []uint32{1}}, {Terms: []uint32{1, 2}, Term: 2, Leads: true}},
			start: "term 1, commit 0, [1 1]; term 2, commit 0, [1 2]", end: "term 2, commit 2, [1 2]; term 2, commit 2, [1 2]", leader: 3,
		},
		"a high term": {
			logs:  []*sessionpb.GivenLog{{Terms: []uint32{1}, Term: 50}, {Down: true}, {}},
			start: "term 50, commit 0, [1]; term 1, commit 0, []", end: "term 51, commit 2, [1 51]; term 51, commit 2, [1 51]", leader: 1,
		},
	} {
		cfg := configWithLogs()
		cfg.GivenLogs, cfg.GivenAfterIndex = c.logs, c.afterIndex
		w, err := sim.New(cfg)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		describe := func() string {
			stores := strings.Split(strings.ReplaceAll(describeStores(w), `"" up true, `, ""), "\n")
			return stores[0] + "; " + stores[2]
		}
		if got := describe(); got != c.start || c.logs[c.leader-1].Leads && w.Leader() != c.leader {
			t.Errorf("%s: S%d leads at the start: %s", name, w.Leader(), got)
		}
		if w.RunUntil(10_000_000); describe() != c.end || w.Leader() != c.leader {
			t.Errorf("%s: S%d leads at the end: %s", name, w.Leader(), describe())
		}
	}
}

func TestOnlyTheGivenEntriesOfALeaderShowGivenCommands(t *testing.T) {
	cfg := configWithLogs()
	cfg.GivenLogs = []*sessionpb.GivenLog{{Terms: []uint32{1, 1}, Commands: []string{"x=5"}, Term: 1, Leads: true}, {}, {}}
	w, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	act(t, w, put(1, "city", "Oslo"))
	w.RunUntil(1_000_000)
	var got []string
	for _, e := range w.Keyframe().Stores[2].Peers[0].Entries {
		got = append(got, fmt.Sprint(e.Text, " ", len(e.Command) > 0))
	}
	if want := "x=5 false|given at the start false| true"; strings.Join(got, "|") != want {
		t.Errorf("S3 has %q", got)
	}
}
