package ctl

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/auth"
	"raftplay/server/raftplay/internal/cli"
)

// With one voter, no election can change what is printed.
func TestCtlBalances(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Spare: 1})
	const plan = "move a replica of region 1 from S1 to S2 (0 B)\nmove the leader of region 1 from S1 to S2\n" +
		"the plan has 2 moves, and copies 0 B; nothing has moved\n"
	ctlScript(t, cluster, []ctlStep{
		{args: "balance", stdout: "nothing to move: the cluster is balanced\n"},
		{args: "balance --without 1 --dry-run", stdout: plan},
		{args: "balance --without s1,S1, --without 1 --dry-run", stdout: plan},
		{args: "balance --without 1 --dry-run --json", stdout: `{"state":"planned","message":"the plan has 2 moves, and copies 0 B; nothing has moved",` +
			`"balanced":false,"moved":0,"total":2,"bytesDone":0,"bytesLeft":0,"moves":[{"kind":"replica","region":1,"from":1,"to":2,"bytes":0},` +
			`{"kind":"leader","region":1,"from":1,"to":2,"bytes":0}],"notes":[]}` + "\n"},
		{args: "balance --without 1,2", code: cli.ExitFailed, stderr: "too few stores"},
		{args: "balance --without 1 2", code: cli.ExitUsage, stderr: `no arguments, but got "2"`},
		{args: "balance --without=", code: cli.ExitUsage, stderr: "--without names no store"},
		{args: "balance --with two", code: cli.ExitUsage, stderr: `--with: "two" is not the ID of a store`},
		{args: "balance --without 7", code: cli.ExitUsage, stderr: "the cluster has no store S7"},
		{args: "balance --voters 2 --dry-run", stdout: "add a voter of region 1 on S2 (0 B)\nthe plan has 1 move, and copies 0 B; nothing has moved\n"},
		{args: "balance --voters 3", code: cli.ExitFailed, stderr: "need 3, and the cluster has 2 for them; add a store first"},
		{args: "balance --voters 0", code: cli.ExitUsage, stderr: "--voters must be at least 1"},
		{args: "balance --voters three", code: cli.ExitUsage, stderr: "--voters"},
		{args: "balance --keep --dry-run", code: cli.ExitUsage, stderr: "cannot be combined"},
	})
	code, stdout, stderr := runCtl(t, cluster, "", "balance", "--without", "1")
	if code != cli.ExitFine || !strings.Contains(stdout, "0 B of 0 B: moved a replica of region 1 from S1 to S2") || !strings.HasSuffix(stdout, "the cluster is balanced\n") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
	ctlScript(t, cluster, []ctlStep{
		{args: "balance", stdout: "left alone: S1 lost its replicas on purpose; --with 1 refills it\nnothing to move: the cluster is balanced\n"},
	})
}

func TestCtlBalancesNothingForAViewer(t *testing.T) {
	const viewer, operator = "from-the-bridge-01", "at-the-wheel-01234"
	cluster := clienttest.Start(t, clienttest.Options{Spare: 1, Tokens: auth.Fixed(viewer, operator)})
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(viewer), 0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := runCtl(t, cluster, "", "balance", "--without", "3", "--token-file", file)
	if code != cli.ExitFailed || stdout != "" || !strings.Contains(stderr, "needs an operator's token") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}
