//go:build unix

package torture

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/skip"
	"raftplay/server/client"
)

// earlierCommit is the earliest version whose stores work together with those of this one. It has no disk ids.
const earlierCommit = "306df6c"

// The releases of version 0.2.
const (
	releasedCommit = "7426f54a"
	// beforeBalanceCommit is the last one that cannot balance, admits strangers, and lets snapshots fill a link.
	beforeBalanceCommit = "856c14b4"
	// beforeJournalCommit is the last one, and keeps no journal.
	beforeJournalCommit = "d9813ce9"
)

// latestCommit is the last release: version 0.3.
const latestCommit = "187e27ff"

// buildEarlier builds the program of a commit from the repository's history.
func buildEarlier(t testing.TB, commit string) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Skipf("this is a shallow clone without commit %s, whose program the test needs: git fetch --unshallow", commit)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "raftplay")
	build := exec.Command("bash", "-euo", "pipefail", "-c",
		`mkdir source && git -C "$1" archive "$2" | tar -x -C source && cd source && go build -trimpath -buildvcs=false -o "$3" ./server/raftplay`,
		"build", repositoryRoot(t), commit, program)
	build.Dir = dir
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("the program of commit %s is not built: %v\n%s", commit, err, output)
	}
	return program
}

func repositoryRoot(t testing.TB) string {
	t.Helper()
	root, err := exec.Command("git", "rev-parse", "--show-toplevel").Output()
	must(t, err)
	return strings.TrimSpace(string(root))
}

// TestARollingUpgradeLosesNothing starts a cluster of an earlier version, and replaces the program of one store after the other while clients
// work. Every store is killed several times, and one of them goes back to the earlier version for a while. In the end, all go back if
// that is the last release of 0.2, or a later one.
func TestARollingUpgradeLosesNothing(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("building an earlier version takes long: make torture runs this test")
	}
	for _, commit := range []string{
		earlierCommit, releasedCommit, beforeBalanceCommit, beforeJournalCommit, latestCommit,
	} {
		t.Run(commit, func(t *testing.T) { upgradeFrom(t, commit) })
	}
}

func upgradeFrom(t *testing.T, commit string) {
	const stores = 3
	earlier := buildEarlier(t, commit)
	g := newProcessCluster(t, stores)
	g.programs = map[uint64]string{1: earlier, 2: earlier, 3: earlier}
	g.startAll()
	l := startLoad(t, g.endpoints(), *seedFlag)
	o := l.operate(stores, *seedFlag, operatorPauseMax)
	draw := rand.New(rand.NewPCG(*seedFlag, 3000))
	step := func(format string, args ...any) {
		t.Helper()
		t.Logf(format, args...)
		must(t, l.awaitWrite(t))
		must(t, g.unexpectedExits())
		l.epoch.Add(1)
	}
	step("all stores run the earlier version")
	if _, err := os.Stat(filepath.Join(g.dataDir(1), "stores.json")); err == nil && commit == earlierCommit {
		t.Fatal("the earlier version writes stores.json: is it this version?")
	}

	order := draw.Perm(stores)
	for n, at := range order {
		id := uint64(at + 1)
		g.restart(t, o, draw, id, g.program)
		step("S%d runs this version", id)
		if n == 0 {
			g.restart(t, o, draw, id, earlier)
			step("S%d runs the earlier version again", id)
			g.restart(t, o, draw, id, g.program)
			step("S%d runs this version again", id)
		}
		for _, other := range order { // versions meet in both roles
			c := l.clients[0]
			if _, err := c.TransferLeader(within(t), lastRegion(t, c), uint64(other+1)); err == nil {
				step("S%d leads", other+1)
			}
		}
	}
	if commit == beforeJournalCommit || commit == latestCommit {
		for _, at := range draw.Perm(stores) {
			g.restart(t, o, draw, uint64(at+1), earlier)
			step("S%d has gone back", at+1)
		}
	}
	l.stop()
	must(t, l.readBack(t))
	must(t, o.restoreAll(t.Context()))
	must(t, o.awaitCaughtUp(t.Context()))
	t.Logf("the operator's changes: %v", o.done)
	l.h.mustBeLinearizable(t, g.dir)

	id := 1 + draw.Uint64N(stores)
	must(t, g.kill(id))
	must(t, os.RemoveAll(g.dataDir(id)))
	must(t, g.mustRefuse(id))
}

// restart waits until a store may be stopped, as docs/operating.md says. Then it kills the store and starts it with a program, which is
// killed once while it starts.
func (g *processCluster) restart(t testing.TB, o *operator, draw *rand.Rand, id uint64, program string) {
	t.Helper()
	o.keepsPeers.Store(true)
	g.mustPrint(fmt.Sprint("ctl ok-to-stop --timeout 1m ", id), 0, "can be stopped")
	o.keepsPeers.Store(false)
	must(t, g.kill(id))
	g.programs[id] = program
	must(t, g.inject(fault{store: id, kind: killed, lasts: drawMillis(draw, downtimeMax), again: drawMillis(draw, againMax)}))
}

// lastRegion returns the id of the region that clients use.
func lastRegion(t testing.TB, c *client.Client) uint64 {
	t.Helper()
	regions, err := c.Regions(within(t))
	if err != nil || len(regions) == 0 {
		t.Fatal(fmt.Errorf("no regions: %w", err))
	}
	return regions[len(regions)-1].Region.GetId()
}
