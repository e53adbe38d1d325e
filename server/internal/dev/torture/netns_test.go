//go:build linux

package torture

import (
	"bufio"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
)

// namespaces gives each store a network namespace, connected to a bridge where the clients are. A store can be unplugged from the
// bridge or lose its route to another store. Then the kernel silently drops packets.
type namespaces struct {
	t      testing.TB
	name   string // of the bridge, and the prefix of the stores' namespaces
	subnet string
}

func ip(args ...string) error {
	said, err := exec.Command("ip", args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(string(said)))
	}
	return nil
}

// ownNetworkVariable is set in the process that inOwnNetwork starts.
const ownNetworkVariable = "RAFTPLAY_TORTURE_OWN_NETWORK"

// inOwnNetwork runs the test again in another process, whose network has nothing but what the test adds to it. In the machine's own
// network, each new interface would make browsers drop their connections. It returns false in that process, and true in this one.
func inOwnNetwork(t *testing.T) bool {
	t.Helper()
	if os.Getenv(ownNetworkVariable) != "" {
		must(t, ip("link", "set", "lo", "up"))
		return false
	}
	if os.Geteuid() != 0 {
		t.Skip("network namespaces need root")
	}
	skip.WithoutTool(t, "ip")
	command := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", fmt.Sprintf("-test.short=%t", testing.Short()),
		fmt.Sprintf("-seed=%d", *seedFlag))
	command.Env = append(os.Environ(), programVariable+"="+raftplay(t), ownNetworkVariable+"=1")
	command.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	output, err := command.CombinedOutput()
	if errors.Is(err, syscall.EPERM) {
		t.Skipf("a network namespace cannot be created here: %v", err)
	}
	t.Logf("%s", output)
	must(t, err)
	if strings.Contains(string(output), "--- SKIP") {
		t.SkipNow()
	}
	return true
}

// newNamespaces creates namespaces for stores 1 to n. It skips the test if that is not permitted.
func newNamespaces(t testing.TB, n uint64) *namespaces {
	t.Helper()
	w := &namespaces{t: t, name: fmt.Sprintf("rp%d", os.Getpid()%100_000), subnet: fmt.Sprintf("10.254.%d", 1+rand.IntN(254))}
	t.Cleanup(func() {
		for id := range n {
			_ = ip("netns", "del", w.namespace(id+1)) // also deletes its end of the link
		}
		_ = ip("link", "del", w.name)
	})
	commands := [][]string{
		{"link", "add", w.name, "type", "bridge"}, {"addr", "add", w.subnet + ".254/24", "dev", w.name}, {"link", "set", w.name, "up"},
	}
	for id := uint64(1); id <= n; id++ {
		space := w.namespace(id)
		commands = append(commands,
			[]string{"netns", "add", space},
			[]string{"link", "add", space, "type", "veth", "peer", "name", "wire", "netns", space},
			[]string{"link", "set", space, "master", w.name, "up"},
			[]string{"-n", space, "addr", "add", w.address(id) + "/24", "dev", "wire"},
			[]string{"-n", space, "link", "set", "wire", "up"},
			[]string{"-n", space, "link", "set", "lo", "up"})
	}
	for _, command := range commands {
		if err := ip(command...); err != nil {
			t.Skipf("network namespaces cannot be created here: %v", err)
		}
	}
	return w
}

func (w *namespaces) namespace(id uint64) string { return fmt.Sprintf("%s-%d", w.name, id) }
func (w *namespaces) address(id uint64) string   { return fmt.Sprintf("%s.%d", w.subnet, id) }

// setUnplugged disconnects a store from the bridge, or connects it again.
func (w *namespaces) setUnplugged(id uint64, pulled bool) {
	w.t.Helper()
	state := "up"
	if pulled {
		state = "down"
	}
	must(w.t, ip("link", "set", w.namespace(id), state))
}

// setRouteLost removes or restores a store's route to another. Packets in the other direction still arrive.
func (w *namespaces) setRouteLost(from, to uint64, lost bool) {
	w.t.Helper()
	verb := "del"
	if lost {
		verb = "add"
	}
	must(w.t, ip("-n", w.namespace(from), "route", verb, "blackhole", w.address(to)+"/32"))
}

func TestResponsesAreLinearizableWithLossInTheKernelsNetwork(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	if inOwnNetwork(t) {
		return
	}
	logReplayCommand(t)
	cycles := 5
	if testing.Short() {
		cycles = 2
	}
	w := newNamespaces(t, 3)
	g := newProcessCluster(t, 3)
	g.Peers = cluster.StoreAddresses{}
	for id := uint64(1); id <= 3; id++ {
		g.Peers[id] = w.address(id) + ":7000"
	}
	// `ip netns exec` replaces itself with the program, so the process is the store.
	program := g.Program
	g.Program = "ip"
	g.Before = func(id uint64) []string { return []string{"netns", "exec", w.namespace(id), program} }
	g.Args = func(uint64) []string { return []string{"--insecure"} }
	g.startAll()
	l := startLoad(t, g.Endpoints(), *seedFlag)
	l.patient = openForFaults(t, g.Endpoints())
	draw := rand.New(rand.NewPCG(*seedFlag, 0))
	for n := range cycles {
		l.epoch.Store(int64(n))
		must(t, l.awaitWrite(t))
		at := draw.Perm(3)
		a, b := uint64(at[0]+1), uint64(at[1]+1)
		pulled := n%2 == 0
		if pulled {
			w.setUnplugged(a, true)
		} else {
			w.setRouteLost(a, b, true)
		}
		time.Sleep(time.Second + drawMillis(draw, time.Second))
		if pulled {
			// The majority still serves.
			if err := l.awaitWrite(t); err != nil {
				t.Fatalf("cycle %d, without S%d: %v", n+1, a, err)
			}
			w.setUnplugged(a, false)
		} else {
			w.setRouteLost(a, b, false)
		}
		if err := l.awaitWrite(t); err != nil {
			t.Fatalf("cycle %d: %v", n+1, err)
		}
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	key := keyOf(int64(cycles-1), 0)
	mustPut(t, l.patient, key+"/last", "1")
	for id := range g.Peers {
		awaitValue(t, l.patient, id, key+"/last", "1")
	}
	l.h.mustBeLinearizable(t, g.Dir)
}

func TestAStoreWaitsUntilTheMachineHasItsAddress(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	if inOwnNetwork(t) {
		return
	}
	const host = "192.0.2.1"
	store := exec.CommandContext(t.Context(), raftplay(t), "store", "--id", "1", "--peers", "1="+host+":7000", "--data-dir", t.TempDir(), "--insecure")
	stdout, err := store.StdoutPipe()
	must(t, err)
	must(t, store.Start())
	defer func() { _, _ = store.Process.Kill(), store.Wait() }()
	lines := bufio.NewScanner(stdout)
	if lines.Scan(); !strings.HasSuffix(lines.Text(), "until this machine has the address "+host) {
		t.Fatalf("it says %q", lines.Text())
	}
	must(t, ip("address", "add", host+"/32", "dev", "lo"))
	mustPut(t, open(t, []string{host + ":7000"}), "city", "Oslo")
}
