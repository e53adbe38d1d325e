//go:build unix

package torture

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// runCommand runs the program with the endpoints of the cluster.
func (g *processCluster) runCommand(stdout io.Writer, line string) (code int, stderr string) {
	var errs strings.Builder
	command := exec.CommandContext(g.t.Context(), g.Program, append(strings.Fields(line), g.commandArgs...)...)
	command.Env = append(os.Environ(), "RAFTPLAY_ENDPOINTS="+strings.Join(g.Endpoints(), ","))
	command.Stdout, command.Stderr = stdout, &errs
	if err := command.Run(); command.ProcessState == nil {
		g.t.Fatal(err)
	}
	return command.ProcessState.ExitCode(), errs.String()
}

// mustPrint runs the program, and checks its exit code and a part of its output.
func (g *processCluster) mustPrint(line string, wantCode int, part string) (stdout string) {
	g.t.Helper()
	var out strings.Builder
	if code, stderr := g.runCommand(&out, line); code != wantCode || !strings.Contains(out.String(), part) {
		g.t.Fatalf("%s: want code %d and %q, got code %d and\n%s%s", line, wantCode, part, code, &out, stderr)
	}
	return out.String()
}

// awaitPrint repeats a command until it has an exit code, and a part in its output or its errors.
func (g *processCluster) awaitPrint(line string, wantCode int, part string) (output string) {
	g.t.Helper()
	defer func() {
		if g.t.Failed() {
			g.t.Logf("%s has printed:\n%s", line, output)
		}
	}()
	eventually(g.t, fmt.Sprintf("%s ends with code %d and %q", line, wantCode, part), func() bool {
		var out strings.Builder
		code, stderr := g.runCommand(&out, line)
		output = out.String() + stderr
		return code == wantCode && strings.Contains(output, part)
	})
	return output
}

func TestACommandFailsIfItCannotWriteItsResult(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	readOnly, err := os.Open(g.Log(1))
	must(t, err)
	defer readOnly.Close()
	lines := []string{"--help", "--version", "help ctl", "sim", "completion bash", "sim run --for 1s", "cert authority " + filepath.Join(g.Dir, "ca")}
	for _, ctl := range []string{"put a 1", "get a", "scan", "status", "health --json", "export -", "put a 2 --if-absent --json"} {
		lines = append(lines, "ctl --timeout 1m "+ctl)
	}
	for _, line := range lines {
		if code, stderr := g.runCommand(readOnly, line); code != 1 || !strings.Contains(stderr, "cannot write the result: write /dev/stdout: bad file") {
			t.Errorf("%s: code %d, %s", line, code, stderr)
		}
	}
}

func TestNegativeOutcomesAreJSON(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 1)
	g.mustPrint("ctl put a 1 --json --timeout 1m", 0, `{"applied":true}`)
	g.mustPrint("ctl put a 2 --if 3 --json --timeout 1m", 1, `{"applied":false,`)
	must(t, g.stop(1))
	g.mustPrint("ctl health --json", 1, `{"state":"unavailable","summary":"no store `)
	g.mustPrint("ctl status --json", 1, `{"state":"unavailable","summary":"no store `)
	g.mustPrint("ctl ok-to-stop 1 --json", 1, `{"store":1,"ok":false,"reason":"no store `)
}
