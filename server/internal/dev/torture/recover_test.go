//go:build unix

package torture

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/processes"
)

// runRaftplay runs a command to its end, without a terminal.
func runRaftplay(t testing.TB, args ...string) (code int, output string) {
	t.Helper()
	command := exec.Command(raftplay(t), args...)
	// Only the command line can confirm a recovery.
	command.Env = append(os.Environ(), "RAFTPLAY_CONFIRM_STORE=1", "RAFTPLAY_FORCE=true")
	text, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	return command.ProcessState.ExitCode(), string(text)
}

// patient lets `raftplay ctl` wait for a busy machine.
const patient = "--timeout=1m"

func mustRun(t testing.TB, args ...string) string {
	t.Helper()
	code, output := runRaftplay(t, args...)
	if code != 0 {
		t.Fatalf("raftplay %s: code %d, %s", strings.Join(args, " "), code, output)
	}
	return output
}

func TestOneSurvivorContinuesAsANewClusterAndGrowsAgain(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	for i := range 50 {
		mustPut(t, c, fmt.Sprintf("key/%02d", i), fmt.Sprint(i))
	}
	mustSplit(t, c, "key/25")
	awaitValue(t, c, 1, "key/49", "49")

	recovery := []string{"recover", "--data-dir", g.DataDir(1), "--peers", g.Peers.String()}
	refuse := func(want string, more ...string) {
		t.Helper()
		if code, output := runRaftplay(t, append(recovery, more...)...); code != 2 || !strings.Contains(output, want) {
			t.Fatalf("code %d, want %q in %s", code, want, output)
		}
	}
	refuse("is in use", "--confirm-store", "1")
	must(t, g.kill(1))
	refuse("a majority still runs", "--confirm-store", "1")
	must(t, g.kill(2))
	refuse("a majority still runs", "--confirm-store", "1")
	must(t, g.kill(3))
	refuse("confirm the recovery with --confirm-store 1")
	refuse("the folder belongs to store 1, not to store 2", "--confirm-store", "2")
	must(t, g.Start(1)) // a refused recovery changes nothing
	must(t, g.kill(1))

	output := mustRun(t, append(recovery, "--confirm-store", "1")...)
	for _, want := range []string{"S1, S2 and S3", "does not answer", "Writes that only the lost stores had are lost", "store 1 is now the only one"} {
		if !strings.Contains(output, want) {
			t.Errorf("%q is missing in\n%s", want, output)
		}
	}
	refuse("is the only member of its regions already", "--confirm-store", "1")

	must(t, g.Start(1))
	alone := open(t, []string{g.Peers[1]})
	for i := range 50 {
		mustGet(t, alone, fmt.Sprintf("key/%02d", i), fmt.Sprint(i))
	}
	mustPut(t, alone, "after", "the recovery")

	// An old member comes back. It belongs to the old cluster, and cannot find a majority there.
	must(t, g.Start(2))
	mustPut(t, alone, "after", "its return")
	eventually(t, "the old member has reached S1", func() bool { return g.hasLogged(2, "S1 belongs to cluster") })
	old := open(t, []string{g.Peers[2]})
	eventually(t, "the old member answers", func() bool {
		answer, err := old.DoOnStore(within(t), 2, get("key/00", readIndex))
		if err == nil && answer.GetHeader().GetError() == nil {
			t.Errorf("the old member serves %v", answer)
		}
		return err == nil
	})
	must(t, g.kill(2))

	for id, address := range freeAddresses(t, 5) {
		if id > 3 {
			g.Peers[id] = address
		}
	}
	g.Args = func(id uint64) []string {
		if id > 3 {
			return []string{"--join"}
		}
		return nil
	}
	for id := uint64(4); id <= 5; id++ {
		must(t, g.Start(id))
		for _, r := range awaitRegions(t, alone, 2) {
			mustChange(t, alone, r.Region.GetId(), raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, id)
		}
		awaitValue(t, alone, id, "key/00", "0")
		awaitValue(t, alone, id, "key/49", "49")
	}
	must(t, g.kill(1))
	grown := open(t, []string{g.Peers[4], g.Peers[5]})
	for i := range 50 {
		mustGet(t, grown, fmt.Sprintf("key/%02d", i), fmt.Sprint(i))
	}
	mustGet(t, grown, "after", "its return")
}

func TestKilledExportsAndImportsLeaveNothingHalfDone(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	from, to := startProcessCluster(t, 3), startProcessCluster(t, 1)
	c := open(t, from.Endpoints())
	value := strings.Repeat("some text ", 10_000)
	for i := range 60 {
		mustPut(t, c, fmt.Sprintf("key/%02d", i), value+fmt.Sprint(i))
	}
	endpoints := "--endpoints=" + strings.Join(from.Endpoints(), ",")
	folder := t.TempDir()
	file := filepath.Join(folder, "backup.gz")
	must(t, os.WriteFile(file, []byte("the last backup"), 0o600))

	// The export has begun its file when it connects, and cannot end without an answer.
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	must(t, silent.(*net.TCPListener).SetDeadline(time.Now().Add(processes.StartsWithin)))
	export := exec.Command(raftplay(t), "ctl", "export", file, "--timeout=1h", "--endpoints="+silent.Addr().String())
	must(t, export.Start())
	connection, err := silent.Accept()
	must(t, errors.Join(err, export.Process.Kill()))
	defer connection.Close()
	_ = export.Wait()
	if text, err := os.ReadFile(file); err != nil || string(text) != "the last backup" {
		t.Fatalf("the file has %d bytes, %v", len(text), err)
	}

	// The leader is killed during an export, which goes on with the next one.
	export = exec.Command(raftplay(t), "ctl", "export", file, endpoints, patient)
	must(t, export.Start())
	must(t, from.kill(leaderOf(t, c)))
	must(t, export.Wait())
	if files, err := os.ReadDir(folder); err != nil || len(files) != 1 {
		t.Errorf("the killed export has left something: %v, %v", files, err)
	}

	destination := "--endpoints=" + to.Peers[1]
	target := open(t, to.Endpoints())
	imported := exec.Command(raftplay(t), "ctl", "import", file, destination, patient)
	must(t, imported.Start())
	eventually(t, "the import has written something", func() bool {
		pair, err := target.Seek(within(t), nil, readIndex)
		return err == nil && pair != nil
	})
	must(t, imported.Process.Kill())
	_ = imported.Wait()
	must(t, to.kill(1))
	must(t, to.Start(1))
	mustRun(t, "ctl", "import", file, destination, patient)
	for i := range 60 {
		mustGet(t, target, fmt.Sprintf("key/%02d", i), value+fmt.Sprint(i))
	}
}

// S3 is lost. S1 has only the second half of the keys, and S2 only the first.
func TestTwoSurvivorsWithDifferentRegionsAreMerged(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	left, right := mustSplit(t, c, "m")
	mustPut(t, c, "a", "first")
	mustPut(t, c, "z", "second")
	for id, region := range map[uint64]uint64{1: left.GetId(), 2: right.GetId()} {
		awaitValue(t, c, id, "a", "first")
		awaitValue(t, c, id, "z", "second")
		mustChange(t, c, region, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, id)
		eventually(t, fmt.Sprintf("S%d has one region", id), func() bool {
			stats, err := c.StoreStats(within(t), id)
			return err == nil && stats.GetRegions() == 1
		})
	}

	// While the others run, only --force recovers a store. The old cluster is not affected. Not killed: a store that loses the removal
	// of its peer still has that peer's data.
	must(t, g.stop(1))
	copied := filepath.Join(g.Dir, "copy")
	must(t, os.CopyFS(copied, os.DirFS(g.DataDir(1))))
	if code, output := runRaftplay(t, "recover", "--data-dir", copied, "--peers", g.Peers.String(), "--confirm-store", "1"); code != 2 {
		t.Fatalf("code %d, %s", code, output)
	}
	mustRun(t, "recover", "--data-dir", copied, "--peers", g.Peers.String(), "--confirm-store", "1", "--force")
	must(t, g.Start(1))
	mustPut(t, c, "z", "still the old cluster")
	awaitValue(t, c, 1, "z", "still the old cluster")

	must(t, g.Each(g.Peers.IDs(), g.stop))
	output := mustRun(t, "recover", "--data-dir", copied, "--confirm-store", "1", "--create-missing")
	if !strings.Contains(output, "new, and empty") {
		t.Errorf("the copy: %s", output)
	}
	for id := uint64(1); id <= 2; id++ {
		if code, output := runRaftplay(t, "recover", "--data-dir", g.DataDir(id)); code != 2 || !strings.Contains(output, `The store has no data of the keys from`) {
			t.Errorf("code %d, %s", code, output)
		}
		mustRun(t, "recover", "--data-dir", g.DataDir(id), "--confirm-store", fmt.Sprint(id), "--create-missing")
		must(t, g.Start(id))
	}
	file := filepath.Join(g.Dir, "backup.gz")
	mustRun(t, "ctl", "export", file, "--endpoints", g.Peers[2], patient)
	mustRun(t, "ctl", "import", file, "--endpoints", g.Peers[1], patient)
	merged := open(t, []string{g.Peers[1]})
	mustGet(t, merged, "a", "first")
	mustGet(t, merged, "z", "still the old cluster")
}
