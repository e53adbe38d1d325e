//go:build unix

package torture

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

const (
	// latestCommit is the last release, 0.4. It is the only one whose stores work together with those of this version.
	latestCommit = "b97bfa60"
	// tooOldCommit is 0.3.
	tooOldCommit = "187e27ff"
	// beforeBalanceCommit is a release of 0.2 that cannot balance, and admits strangers. Tests open the folders that it leaves.
	beforeBalanceCommit = "856c14b4"
)

// buildEarlier builds the program of a commit from the repository's history.
func buildEarlier(t testing.TB, commit string) string {
	t.Helper()
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Skipf("this is a shallow clone without commit %s, whose program the test needs: git fetch --unshallow", commit)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "raftplay")
	root, err := filepath.Abs(repository)
	must(t, err)
	build := exec.Command("bash", "-euo", "pipefail", "-c",
		`mkdir source && git -C "$1" archive "$2" | tar -x -C source && cd source && go build -trimpath -buildvcs=false -o "$3" ./server/raftplay`,
		"build", root, commit, program)
	build.Dir = dir
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("the program of commit %s is not built: %v\n%s", commit, err, output)
	}
	return program
}

// TestARollingUpgradeLosesNothing starts a cluster of the last release, and replaces the program of one store after the other while clients
// work. Every store is killed several times, and one of them goes back to the release for a while. In the end, all go back.
func TestARollingUpgradeLosesNothing(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("building an earlier version takes long: make torture runs this test")
	}
	const stores = 3
	earlier := buildEarlier(t, latestCommit)
	g := newProcessCluster(t, stores)
	g.Programs = map[uint64]string{1: earlier, 2: earlier, 3: earlier}
	g.startAll()
	l := startLoad(t, g.Endpoints(), *seedFlag)
	o := l.operate(stores, *seedFlag, operatorPauseMax)
	draw := rand.New(rand.NewPCG(*seedFlag, 3000))
	step := func(format string, args ...any) {
		t.Helper()
		t.Logf(format, args...)
		must(t, l.awaitWrite(t))
		must(t, g.UnexpectedExits())
		l.epoch.Add(1)
	}
	step("all stores run the earlier version")

	order := draw.Perm(stores)
	for n, at := range order {
		id := uint64(at + 1)
		g.restart(t, o, draw, id, g.Program)
		step("S%d runs this version", id)
		if n == 0 {
			g.restart(t, o, draw, id, earlier)
			step("S%d runs the earlier version again", id)
			g.restart(t, o, draw, id, g.Program)
			step("S%d runs this version again", id)
		}
		for _, other := range order { // versions meet in both roles
			c := l.clients[0]
			if _, err := c.TransferLeader(within(t), lastRegion(t, c), uint64(other+1)); err == nil {
				step("S%d leads", other+1)
			}
		}
	}
	for _, at := range draw.Perm(stores) {
		g.restart(t, o, draw, uint64(at+1), earlier)
		step("S%d has gone back", at+1)
	}
	l.stop()
	must(t, l.readBack(t))
	must(t, o.restoreAll(t.Context()))
	must(t, o.awaitCaughtUp(t.Context()))
	t.Logf("the operator's changes: %v", o.done)
	l.h.mustBeLinearizable(t, g.Dir)

	id := 1 + draw.Uint64N(stores)
	must(t, g.kill(id))
	must(t, os.RemoveAll(g.DataDir(id)))
	must(t, g.mustRefuse(id))
}

// TestAClusterThatIsTooOldIsRefusedAndCanBeUpgraded follows both ways that the changelog gives for a cluster of 0.3.
func TestAClusterThatIsTooOldIsRefusedAndCanBeUpgraded(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("building an earlier version takes long: make torture runs this test")
	}
	tooOld := buildEarlier(t, tooOldCommit)
	// A store needs a token to ask another one for its version, and sends it only over TLS.
	token := filepath.Join(t.TempDir(), "token")
	must(t, os.WriteFile(token, []byte("a-token-for-one-test"), 0o600))
	start := func(t *testing.T) *processCluster {
		g := newProcessCluster(t, 3)
		mustRun(t, "cert", "authority", g.Dir)
		issue := []string{"cert", "issue", g.Dir, "store"}
		for _, address := range g.Peers {
			host, _, _ := net.SplitHostPort(address)
			issue = append(issue, "--host", host)
		}
		mustRun(t, issue...)
		secure := []string{
			"--tls-ca", filepath.Join(g.Dir, "ca.pem"), "--tls-cert", filepath.Join(g.Dir, "store.pem"), "--tls-key", filepath.Join(g.Dir, "store.key"),
		}
		g.Program, g.Args = tooOld, func(uint64) []string { return append([]string{"--operator-token-file", token}, secure...) }
		g.commandArgs = append([]string{"--token-file", token}, secure...)
		g.startAll()
		g.mustPutEverywhere("Oslo")
		return g
	}

	t.Run("all stores together, after one alone was refused", func(t *testing.T) {
		const refusal = "runs raftplay 0.3.0-dev, which is too old: upgrade the cluster to 0.4 first"
		g := start(t)
		g.Program = raftplay(t)
		g.awaitPrint("ctl ok-to-stop 1", 1, refusal)
		must(t, g.stop(1))
		must(t, g.Start(1))
		for _, id := range g.Peers.IDs() {
			g.awaitLog(id, refusal)
		}
		g.Program = tooOld
		g.mustPrint("ctl put town Nara --timeout 1m", 0, "") // The two others still serve.

		g.upgradeTogether(1, 2, 3)
		g.mustPrint("ctl get city --timeout 1m", 0, "Oslo")
		g.mustPrint("ctl get town --timeout 1m", 0, "Nara")
		g.mustPutEverywhere("Kyoto")
	})
	t.Run("one store at a time, through the last release", func(t *testing.T) {
		g := start(t)
		for _, g.Program = range []string{buildEarlier(t, latestCommit), raftplay(t)} {
			for _, id := range g.Peers.IDs() {
				g.mustPrint(fmt.Sprint("ctl ok-to-stop --timeout 1m ", id), 0, "can be stopped")
				must(t, g.stop(id))
				must(t, g.Start(id))
				g.mustPrint("ctl get city --timeout 1m", 0, "Oslo")
			}
		}
		g.mustPutEverywhere("Kyoto")
	})
}

// upgradeTogether stops all these stores, and then starts them with this version and with empty logs.
func (g *processCluster) upgradeTogether(ids ...uint64) {
	g.t.Helper()
	must(g.t, g.Each(ids, g.stop))
	for _, id := range ids {
		must(g.t, os.Remove(g.Log(id)))
	}
	g.Program = raftplay(g.t)
	must(g.t, g.Each(ids, g.Start))
}

// mustPutEverywhere writes a value with the cluster's own program, and reads it with each store as the leader.
func (g *processCluster) mustPutEverywhere(value string) {
	g.t.Helper()
	g.mustPrint("ctl put city --timeout 1m "+value, 0, "")
	for _, id := range g.Peers.IDs() {
		g.awaitPrint(fmt.Sprint("ctl transfer ", id), 0, "")
		g.awaitPrint("ctl get city", 0, value)
	}
}

// restart waits until a store may be stopped, as docs/operating.md says. Then it kills the store and starts it with a program, which is
// killed once while it starts.
func (g *processCluster) restart(t testing.TB, o *operator, draw *rand.Rand, id uint64, program string) {
	t.Helper()
	o.keepsPeers.Store(true)
	g.mustPrint(fmt.Sprint("ctl ok-to-stop --timeout 1m ", id), 0, "can be stopped")
	o.keepsPeers.Store(false)
	must(t, g.kill(id))
	g.Programs[id] = program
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
