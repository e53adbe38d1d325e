//go:build unix

package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/processes"
)

// Exit codes of raftplay.
const (
	exitFailed = 1
	exitUsage  = 2
)

// runProgram runs raftplay until it exits, and returns its exit code and standard error.
func runProgram(t testing.TB, args ...string) (code int, said string) {
	t.Helper()
	program := raftplay(t) // the first call builds it
	ctx, cancel := context.WithTimeout(t.Context(), processes.StartsWithin)
	defer cancel()
	command := exec.CommandContext(ctx, program, args...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	err := command.Run()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}
	if ctx.Err() != nil {
		t.Errorf("%v did not exit", args)
	}
	return command.ProcessState.ExitCode(), stderr.String()
}

// mustRefuseToStart checks that raftplay prints one sentence and exits with the code for wrong usage.
func mustRefuseToStart(t testing.TB, what, want string, args ...string) {
	t.Helper()
	code, said := runProgram(t, args...)
	var sentences []string
	for line := range strings.Lines(said) {
		if !strings.HasPrefix(line, "time=") { // a line of its log
			sentences = append(sentences, line)
		}
	}
	if code != exitUsage || len(sentences) != 1 || !strings.HasPrefix(sentences[0], "raftplay: ") || !strings.Contains(sentences[0], want) {
		t.Errorf("%s: code %d, and it should say that %s:\n%s", what, code, want, said)
	}
}

// storeArgs returns valid arguments of a store, followed by more.
func storeArgs(t testing.TB, more ...string) []string {
	t.Helper()
	args := []string{"store", "--id", "1", "--peers", "1=" + freeAddresses(t, 1)[1], "--data-dir", filepath.Join(t.TempDir(), "store")}
	return append(args, more...)
}

func TestAnInvalidConfigurationIsRefusedWithOneSentence(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	dir := t.TempDir()
	file := func(name, content string, mode os.FileMode) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path, []byte(content), mode))
		must(t, os.Chmod(path, mode)) // whatever the umask
		return path
	}
	for _, c := range []struct {
		what, want string
		args       []string
	}{
		{"peers that do not parse", `"1:7000" is not a list of peers`, []string{"--peers", "1:7000"}},
		{"peers without itself", "--peers lacks store 1", []string{"--peers", "2=127.0.0.1:7000"}},
		{"two peers at one address", "have the same address", []string{"--peers", "1=127.0.0.1:7000,2=127.0.0.1:7000"}},
		{"an id that cannot be", "--id", []string{"--id", "-1"}},
		{"no id", "--id is required", []string{"--id", "0"}},
		{"a certificate that is not there", "no such file", []string{"--tls-cert", dir + "/none", "--tls-key", dir + "/none"}},
		{"a certificate that is none", "certificate", []string{"--tls-cert", file("cert", "x", 0o600), "--tls-key", file("key", "x", 0o600)}},
		{"a certificate without its key", "TLS needs both a certificate and its key", []string{"--tls-cert", file("alone", "x", 0o600)}},
		{"an empty token file", "is empty", []string{"--operator-token-file", file("empty", "", 0o600)}},
		{"a token that others can write", "chmod", []string{"--operator-token-file", file("open", "long-enough-a-token\n", 0o666)}},
		{"a folder that is a file", "is a file", []string{"--data-dir", file("folder", "x", 0o600)}},
		{"a folder of something else", "is not a store's", []string{"--data-dir", dir}},
		{"a tick that cannot be", "a tick lasts from", []string{"--tick", "1us"}},
		{"heartbeats longer than elections", "election timeout", []string{"--heartbeat-ticks", "20"}},
		{"a setting that is none", "unknown", []string{"--nothing"}},
		{"everybody let in", "--insecure", []string{"--listen", "0.0.0.0:0"}},
	} {
		mustRefuseToStart(t, c.what, c.want, storeArgs(t, c.args...)...)
	}
}

func TestAnAddressThatNeverBecomesThisMachinesIsRefused(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Skip("the store waits for 30 s: make torture runs this test")
	}
	t.Parallel()
	mustRefuseToStart(t, "an address that is not this machine's", "cannot", storeArgs(t, "--listen", "192.0.2.1:7000", "--insecure")...)
}

func TestAPortInUseIsRefusedWithOneSentence(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer listener.Close()
	taken := listener.Addr().String()
	mustRefuseToStart(t, "a port in use", taken+" is taken by another program", storeArgs(t, "--peers", "1="+taken)...)
	mustRefuseToStart(t, "a port in use for HTTP", "--http: "+taken+" is in use", storeArgs(t, "--http", taken)...)
}

// A refused process must not change the folder.
func TestAFolderOfAnotherStoreIsRefusedWithOneSentence(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	c := open(t, g.Endpoints())
	mustPut(t, c, "a", "1")
	folder := []string{"--data-dir", g.DataDir(1)}
	mustRefuseToStart(t, "a folder in use", "is in use by a running process", storeArgs(t, folder...)...)
	must(t, g.kill(1))
	mustRefuseToStart(t, "another store's folder", "belongs to store 1, not to store 2",
		storeArgs(t, append(folder, "--id", "2", "--peers", "2=127.0.0.1:7000", "--cluster-id", fmt.Sprint(c.ClusterID()))...)...)
	mustRefuseToStart(t, "another cluster's folder", fmt.Sprintf("belongs to cluster %d, not to cluster 77", c.ClusterID()),
		storeArgs(t, append(folder, "--cluster-id", "77")...)...)
	must(t, g.Start(1))
	mustGet(t, c, "a", "1")
}

// The second process has the folder of the first, or an empty one.
func TestASecondStoreWithTheSameIDIsRefused(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	mustPut(t, c, "a", "1")
	args := []string{"store", "--id", "2", "--peers", g.Peers.String(), "--tick", tickText}
	mustRefuseToStart(t, "the same folder at the same address", "taken", append(args, "--data-dir", g.DataDir(2))...)
	elsewhere := freeAddresses(t, 1)[1]
	mustRefuseToStart(t, "the same folder elsewhere", "is in use", append(args, "--data-dir", g.DataDir(2), "--listen", elsewhere)...)
	empty := append(args, "--data-dir", filepath.Join(g.Dir, "twin"), "--listen", elsewhere)
	mustRefuseToStart(t, "an empty folder elsewhere", "store 2 has belonged to this cluster", empty...)
	// The folder still counts as empty, and the disk of the other store as the right one.
	must(t, g.kill(2))
	mustRefuseToStart(t, "an empty folder while the other store is down", "store 2 has belonged to this cluster", empty...)
	must(t, g.Start(2))
	mustPut(t, c, "a", "2")
	awaitValue(t, c, 2, "a", "2")
}
