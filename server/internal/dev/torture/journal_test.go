//go:build unix

package torture

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

// eventLine is a line of `raftplay ctl events --json`.
type eventLine struct {
	Time, Earliest                  time.Time
	Kind, Text                      string
	Region, Store, OtherStore, Term uint64
}

func parseEvent(t *testing.T, line string) (e eventLine) {
	t.Helper()
	if err := json.Unmarshal([]byte(line), &e); err != nil || e.Time.IsZero() || e.Kind == "" || e.Text == "" {
		t.Fatalf("%q is no event: %v", line, err)
	}
	return e
}

func TestTheJournalsTellWhatHappenedWhileNobodyWatched(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := openForFaults(t, g.Endpoints())
	const secret = "a value that no journal has"
	mustPut(t, c, "a", secret)

	killed := leaderOf(t, c)
	must(t, g.kill(killed))
	g.awaitPrint("ctl events", 0, fmt.Sprintf("S%d has not come back.", killed))
	g.awaitPrint("ctl events", 0, fmt.Sprintf("The journal of S%d cannot be read", killed))
	mustPut(t, c, "a", secret)
	must(t, g.Start(killed))
	g.awaitPrint("ctl events", 0, "probably crashed or been killed")

	led := map[uint64]uint64{}
	for range 5 {
		to := leaderOf(t, c)%3 + 1
		g.awaitPrint(fmt.Sprint("ctl transfer ", to), 0, "")
		region := awaitRegions(t, c, 1)[0]
		led[region.Term] = region.Leader.GetStoreId()
	}
	// The history survives a restart of all stores.
	must(t, g.Each(g.Peers.IDs(), g.stop))
	g.startAll()
	listed := map[uint64]uint64{}
	var last time.Time
	for line := range strings.Lines(g.awaitPrint("ctl events --json", 0, `"kind":"stop"`)) {
		if strings.HasPrefix(line, "raftplay: ") {
			continue
		}
		e := parseEvent(t, line)
		if e.Time.Before(last) || e.Kind == "leader" && (listed[e.Term] != 0 || e.Region != 1) {
			t.Errorf("%s is out of order, or listed twice", line)
		}
		if last = e.Time; e.Kind == "leader" {
			listed[e.Term] = e.Store
		}
	}
	for term, store := range led {
		if store != 0 && listed[term] != store {
			t.Errorf("S%d led term %d, but the leaders are %v", store, term, listed)
		}
	}
	if out := g.mustPrint("ctl events --json --since 2999-01-01", 0, ""); out != "" {
		t.Errorf("the future has\n%s", out)
	}
	for _, id := range g.Peers.IDs() {
		data, err := os.ReadFile(filepath.Join(g.DataDir(id), "journal"))
		if err != nil || strings.Contains(string(data), secret) {
			t.Errorf("the journal of S%d cannot be read, or has a value: %v", id, err)
		}
	}
}

func TestEventsCanBeFollowed(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	c := open(t, g.Endpoints())
	mustPut(t, c, "a", "1")
	follow := exec.CommandContext(within(t), g.Program, "ctl", "events", "--follow", "--json", "--endpoints", g.Endpoints()[0])
	out, err := follow.StdoutPipe()
	must(t, err)
	must(t, follow.Start())
	lines, leaders := bufio.NewScanner(out), map[[2]uint64]bool{}
	awaitLeader := func(isIt func(eventLine) bool) {
		for lines.Scan() {
			if e := parseEvent(t, lines.Text()); e.Kind == "leader" {
				if leaders[[2]uint64{e.Region, e.Term}] {
					t.Errorf("%s is printed twice", lines.Text())
				}
				if leaders[[2]uint64{e.Region, e.Term}] = true; isIt(e) {
					return
				}
			}
		}
		t.Fatalf("it has ended after the leaders %v", leaders)
	}
	awaitLeader(func(e eventLine) bool { return e.Region == 1 })
	must(t, g.stop(1))
	must(t, g.Start(1))
	awaitLeader(func(e eventLine) bool { return e.Region == 1 })
	mustSplit(t, c, "m")
	awaitLeader(func(e eventLine) bool { return e.Region != 1 })
	must(t, follow.Process.Signal(os.Interrupt))
	if err := follow.Wait(); err != nil {
		t.Errorf("after an interrupt: %v", err)
	}
}

func TestNoJournalStopsAStore(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	c := open(t, g.Endpoints())
	mustPut(t, c, "a", "1")
	path := filepath.Join(g.DataDir(1), "journal")
	for _, step := range []struct {
		damage func() error
		says   string
	}{
		{func() error { return os.WriteFile(path, []byte("not a journal"), 0o600) }, "its file was damaged"},
		{func() error { return os.Remove(path) }, "S1 started"},
		{func() error { _ = os.Remove(path); return os.MkdirAll(filepath.Join(path, "folder"), 0o700) }, "S1 cannot write its journal"},
	} {
		must(t, g.stop(1))
		must(t, step.damage())
		must(t, g.Start(1))
		mustGet(t, c, "a", "1")
		g.awaitPrint("ctl events", 0, step.says)
	}
}
