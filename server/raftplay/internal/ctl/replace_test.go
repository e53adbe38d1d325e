package ctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/auth"
	"raftplay/server/raftplay/internal/cli"
)

func TestCtlReplacesNothingForAViewer(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Spare: 1, Tokens: auth.Fixed("from-the-bridge-01", "at-the-wheel-01234")})
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("from-the-bridge-01"), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, stderr := runCtl(t, cluster, "", "replace", "3", "--with", "4", "--token-file", file)
	if code != cli.ExitFailed || !strings.Contains(stderr, "operator") {
		t.Errorf("code %d, %s", code, stderr)
	}
}

func TestCtlReplacesADeadStore(t *testing.T) {
	skip.Long(t)
	cluster := clienttest.Start(t, clienttest.Options{Spare: 1})
	ctlScript(t, cluster, []ctlStep{
		{args: "put a 1", stdout: "ok\n"},
		{args: "split m", stdout: "region 1 now ends before m, where region 1001 begins\n"},
		{args: "replace 3", code: cli.ExitUsage, stderr: `required flag(s) "with" not set`},
		{args: "replace 3 --with S4", code: cli.ExitUsage, stderr: `--with: "S4" is not the ID of a store`},
		{args: "replace 3 --with 3", code: cli.ExitUsage, stderr: "S3 cannot replace itself"},
		{args: "replace 3 --with 7", code: cli.ExitUsage, stderr: "there is no store S7: start it first (the cluster has S1, S2, S3 and S4)"},
	})
	cluster.Transfer(1, 1)
	cluster.Transfer(1001, 1)
	cluster.Crash(3)
	code, stdout, stderr := runCtl(t, cluster, "", "replace", "3", "--with", "4")
	if code != cli.ExitFine || !strings.HasSuffix(stdout, "\nno region has a replica on S3 any more: S4 has replaced it in 2 regions\n") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	for _, region := range []string{"region 1 (1 of 2): ", "region 1001 (2 of 2): "} { // which move at the same time
		steps := ""
		for line := range strings.Lines(stdout) {
			if step, is := strings.CutPrefix(line, region); is {
				steps += step
			}
		}
		if steps != "copying the data to S4\nS4 has caught up\nS4 has replaced S3\n" {
			t.Errorf("%s\n%s", region, steps)
		}
	}
	ctlScript(t, cluster, []ctlStep{
		{args: "replace 3 --with 4", stdout: "no region has a replica on S3\n"},
		{args: "replace 3 --with 4 --json", stdout: `{"replaced":3,"with":4,"moved":0}` + "\n"},
	})
	cluster.Crash(2)
	code, stdout, stderr = runCtl(t, cluster, "", "replace", "2", "--with", "3", "--timeout", "9s", "--json")
	if code != cli.ExitFailed || stdout != "" || !strings.Contains(stderr, "S3 cannot replace S2 while it does not answer") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}
