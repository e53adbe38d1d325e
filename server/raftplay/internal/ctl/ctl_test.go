package ctl

import (
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/auth"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
	"raftplay/server/raftplay/internal/connect"
)

var program = clitest.With(Command)

// runCtl runs `raftplay ctl` on a cluster.
func runCtl(t *testing.T, cluster *clienttest.Cluster, stdin string, args ...string) (code int, stdout, stderr string) {
	return program.Pipe(t, stdin, append([]string{"ctl", "--endpoints", strings.Join(cluster.Endpoints(), ",")}, args...)...)
}

// ctlScript runs commands one after another and compares their output.
func ctlScript(t *testing.T, cluster *clienttest.Cluster, script []ctlStep) {
	t.Helper()
	for _, step := range script {
		code, stdout, stderr := runCtl(t, cluster, step.stdin, strings.Fields(step.args)...)
		if code != step.code || stdout != step.stdout {
			t.Errorf("ctl %s: code %d, want %d; stderr %q; stdout\n%s\nwant\n%s", step.args, code, step.code, stderr, stdout, step.stdout)
		}
		if step.stderr == "" && stderr != "" || !strings.Contains(stderr, step.stderr) {
			t.Errorf("ctl %s: stderr %q, want %q in it", step.args, stderr, step.stderr)
		}
		if stderr != "" {
			clitest.CheckOneSentence(t, "ctl "+step.args, stderr)
		}
	}
}

// inVain is for commands that must give up. It is as long as they wait for users, and leaves a busy machine the time to reach the stores.
const inVain = " --timeout 5s"

type ctlStep struct {
	args, stdin    string
	code           int
	stdout, stderr string
}

func TestCtlReadsAndWritesKeys(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	ctlScript(t, cluster, []ctlStep{
		{args: "get a", code: cli.ExitFailed, stderr: `there is no key "a"`},
		{args: "get a --json", code: cli.ExitFailed, stdout: `{"key":"a","found":false,"encoding":"text"}` + "\n", stderr: `there is no key "a"`},
		{args: "put a 1", stdout: "ok\n"},
		{args: "put long-name - --json", stdin: "two\n", stdout: `{"applied":true}` + "\n"},
		{args: "get a", stdout: "1"},
		{args: "get a --read stale", stdout: "1"},
		{args: "get long-name", stdout: "two\n"},
		{args: "get a --json", stdout: `{"key":"a","found":true,"value":"1","encoding":"text"}` + "\n"},
		{args: "put a 2 --if 0", code: cli.ExitFailed, stderr: `nothing was written: key "a" has the value "1"`},
		{args: "put a 2 --if-absent", code: cli.ExitFailed, stderr: `key "a" has the value "1"`},
		{args: "put a 2 --if 1", stdout: "ok\n"},
		{args: "put b 2 --if 1", code: cli.ExitFailed, stderr: `nothing was written: there is no key "b"`},
		{args: "put --hex 6300 00ff", stdout: "ok\n"},
		{args: "get --base64 YwA=", stdout: "AP8=\n"},
		{args: "scan c d --json", stdout: `{"pairs":[{"key":"YwA=","value":"AP8="}],"more":false,"encoding":"base64"}` + "\n"},
		{args: "scan a b", stdout: "a  2\n"},
		{args: "scan d", stdout: "long-name  $'two\\n'\n"},
		{args: "scan --limit 1", stdout: "a  2\nand more: --limit is 1\n"},
		{args: "scan --limit 1 --reverse --hex", stdout: "6c6f6e672d6e616d65  74776f0a\nand more: --limit is 1\n"},
		{args: "scan x --json", stdout: `{"pairs":[],"more":false,"encoding":"text"}` + "\n"},
		{args: "seek b --hex", code: cli.ExitUsage, stderr: `the key "b" is not hex`},
		{args: "seek a1 --hex", code: cli.ExitFailed, stderr: "there is no key at or after"},
		{args: "seek", stdout: "a  2\n"},
		{args: "seek x", code: cli.ExitFailed, stderr: `there is no key at or after "x"`},
		{args: "seek a --json", stdout: `{"key":"a","found":true,"value":"2","encoding":"text"}` + "\n"},
		{args: "delete a", stdout: "ok\n"},
		{args: "delete a", stdout: "ok, there was no such key\n"},
		{args: "delete a --json", stdout: `{"found":false}` + "\n"},
	})
}

func TestCtlTellsAnEmptyValueFromAnAbsentOne(t *testing.T) {
	const emptyJSON = `"key":"k","found":true,"value":"","encoding":"text"}` + "\n"
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	for _, put := range []string{
		"put k new --if $''", "put k new --if=", "put --hex 6b 00 --if=", "put --base64 aw== AA== --if=",
	} {
		ctlScript(t, cluster, []ctlStep{
			{args: put, code: cli.ExitFailed, stderr: "nothing was written: there is no key"},
			{args: "put k old", stdout: "ok\n"},
			{args: put, code: cli.ExitFailed, stderr: "has the value"},
			{args: "put k -", stdout: "ok\n"},
			{args: put, stdout: "ok\n"},
			{args: "delete k", stdout: "ok\n"},
		})
	}
	ctlScript(t, cluster, []ctlStep{
		{args: "put k $''", stdout: "ok\n"},
		{args: "get k"},
		{args: "get k --json", stdout: "{" + emptyJSON},
		{args: "seek --json", stdout: "{" + emptyJSON},
		{args: "scan", stdout: "k  ''\n"},
		{
			args: "put k new --if-absent --json", code: cli.ExitFailed,
			stdout: `{"applied":false,` + emptyJSON, stderr: `has the value ""`,
		},
		{args: "get $''", code: cli.ExitUsage, stderr: "the key is empty"},
	})
}

func TestTheHelpHasTheExitCodeOfAMissingKey(t *testing.T) {
	code, _, _ := runCtl(t, clienttest.Start(t, clienttest.Options{}), "", "get", "missing")
	_, help, _ := program.Run(t, "ctl", "--help")
	_, codes, _ := strings.Cut(strings.Join(strings.Fields(help), " "), "Exit codes: ")
	for meaning := range strings.SplitSeq(codes, "; ") {
		if strings.HasPrefix(meaning, strconv.Itoa(code)+" ") && strings.Contains(meaning, "missing key") {
			return
		}
	}
	t.Errorf("get exits with %d, and the help says: %s", code, codes)
}

func TestCtlChangesACluster(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Spare: 1})
	ctlScript(t, cluster, []ctlStep{
		{args: "put a 1", stdout: "ok\n"},
		{args: "peer add-learner 4", stdout: "region 1 is on S1, S2, S3 and S4 (learner)\n"},
		{args: "peer add 9", code: cli.ExitUsage, stderr: "there is no store S9; the cluster has S1, S2, S3, S4"},
	})
	cluster.Eventually("S4 has the data", func() bool { return cluster.Data(4, 1)["a"] == "1" })
	ctlScript(t, cluster, []ctlStep{
		{args: "peer add 4", stdout: "region 1 is on S1, S2, S3 and S4\n"},
		{args: "transfer 4", stdout: "S4 leads region 1\n"},
		{args: "peer remove 1", stdout: "region 1 is on S2, S3 and S4\n"},
		{args: "peer remove 1", code: cli.ExitFailed, stderr: "S1"},
		{args: "transfer 1", code: cli.ExitFailed, stderr: "S1"},
		{args: "split m", stdout: "region 1 now ends before m, where region 1002 begins\n"},
		{args: "split m", code: cli.ExitFailed, stderr: `region 1002 cannot be split at "m"`},
		{args: "compact", code: cli.ExitUsage, stderr: "the cluster has 2 regions: select one with --region"},
		{args: "compact --region 7", code: cli.ExitFailed, stderr: "there is no region 7"},
		{args: "compact --region 1 --index 1000000", code: cli.ExitFailed, stderr: "entry 1000000 is not applied yet"},
	})
	code, stdout, stderr := runCtl(t, cluster, "", "compact", "--region", "1")
	if code != cli.ExitFine || !strings.HasPrefix(stdout, "the log of region 1 begins at entry ") {
		t.Errorf("compact: code %d, %s%s", code, stdout, stderr)
	}
}

func TestCtlShowsTheStatusOfACluster(t *testing.T) {
	// As the only voter, S2 leads however busy the machine is.
	cluster := clienttest.Start(t, clienttest.Options{Stores: 2, Spare: 1})
	for _, change := range []string{"remove 1", "add-learner 3"} {
		ctlArgs(t, cluster, strings.Fields("peer "+change)...)
	}
	cluster.Crash(3)
	code, stdout, stderr := runCtl(t, cluster, "", "status", "--json")
	var got statusResult
	if err := json.Unmarshal([]byte(stdout), &got); code != cli.ExitFine || err != nil {
		t.Fatalf("code %d, %v: %s%s", code, err, stdout, stderr)
	}
	if got.ClusterID != 7 || len(got.Stores) != 3 || got.Stores[1].Leaders != 1 || got.Stores[1].Address != cluster.Address(2) ||
		!strings.Contains(got.Stores[2].Error, "connection refused") {
		t.Errorf("stores: %s", stdout)
	}
	if r := got.Regions[0]; len(got.Regions) != 1 || r.Leader != 2 || r.Log == nil || r.Log.Applied == 0 || len(r.Peers) != 2 || r.Peers[0].Role != "voter" || r.Peers[1].Role != "learner" {
		t.Errorf("regions: %s", stdout)
	}
	code, stdout, stderr = runCtl(t, cluster, "", "status")
	lines := strings.Split(stdout, "\n")
	if code != cli.ExitFine || len(lines) < 9 || lines[0] != "cluster 7" ||
		strings.Join(strings.Fields(lines[2]), " ") != "STORE ADDRESS REGIONS LEADS VERSION" ||
		strings.Join(strings.Fields(lines[4]), " ") != "S2 "+cluster.Address(2)+" 1 1 test" ||
		strings.Join(strings.Fields(lines[5]), " ") != "S3 "+cluster.Address(3)+" - - unreachable: connection refused" ||
		!strings.HasPrefix(strings.Join(strings.Fields(lines[8]), " "), "1 - - 1.3 S2 ") {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

func TestCtlReportsAnUnknownOutcome(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	ctlScript(t, cluster, []ctlStep{{args: "put a 1", stdout: "ok\n"}})
	cluster.Pause(1, true)
	ctlScript(t, cluster, []ctlStep{{args: "put a 2" + inVain, code: cli.ExitFailed, stderr: "the outcome is unknown after"}})
}

func TestCtlSendsItsToken(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Tokens: auth.Fixed("", "at-the-wheel-01234")})
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte("at-the-wheel-01234\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	ctlScript(t, cluster, []ctlStep{
		{args: "put a 1", code: cli.ExitFailed, stderr: "this store requires a token"},
		{args: "events", code: cli.ExitFailed, stderr: "this store requires a token"},
		{args: "put a 1 --token-file " + file, stdout: "ok\n"},
		{args: "put a 1 --token-file " + file + "x", code: cli.ExitUsage, stderr: "cannot read the token file"},
		{args: "put a 1 --tls-ca " + file, code: cli.ExitUsage, stderr: "holds no certificate"},
	})
}

func TestCtlReportsInvalidInputInOneSentence(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	nobody := listener.Addr().String()
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args string
		code int
		want string
	}{
		{"get", cli.ExitUsage, "accepts 1 arg(s), received 0; see `raftplay ctl get --help`"},
		{"get a --read now", cli.ExitUsage, "--read must be one of read-index, log, lease, stale"},
		{"put a", cli.ExitUsage, "accepts 2 arg(s)"},
		{"put a 1 --if 2 --if-absent", cli.ExitUsage, "[if if-absent]"},
		{"scan b a", cli.ExitUsage, "START must be before END"},
		{"scan --limit 0", cli.ExitUsage, "--limit must be 1 to"},
		{"transfer S2", cli.ExitUsage, "is not the ID of a store"},
		{"peer remove 0", cli.ExitUsage, "is not the ID of a store"},
		{"compact --index 0", cli.ExitUsage, "--index must be at least 1"},
		{"get a --hex --base64", cli.ExitUsage, "[base64 hex]"},
		{"get a --timeout 0s", cli.ExitUsage, "--timeout must be"},
		{"get a --tls-cert x", cli.ExitUsage, "--tls-cert and --tls-key must be used together"},
		{"get a --tls-cert x --tls-key y", cli.ExitUsage, "requires --tls-ca"},
		{"get a --endpoints nowhere", cli.ExitUsage, `"nowhere" is not of the form host:port`},
		{"get a --endpoints " + nobody, cli.ExitFailed, "no store answers: " + nobody + ": connection refused"},
		{"events --since 10", cli.ExitUsage, `--since: "10" has no unit`},
		{"events --region 0", cli.ExitUsage, "the ids of regions begin at 1"},
		{"events --endpoints " + nobody, cli.ExitFailed, "no store answers"},
		{"frobnicate", cli.ExitUsage, "unknown command"},
	} {
		code, stdout, stderr := program.Run(t, append([]string{"ctl"}, strings.Fields(c.args)...)...)
		if code != c.code || stdout != "" || !strings.Contains(stderr, c.want) {
			t.Errorf("ctl %s: code %d, stdout %q, stderr %q", c.args, code, stdout, stderr)
		}
		clitest.CheckOneSentence(t, c.args, stderr)
	}
}

func TestCtlFindsTheClusterOfThisMachine(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv("RAFTPLAY_ENDPOINTS", "")
	want := func(code int, output string) {
		t.Helper()
		got, stdout, stderr := program.Run(t, "ctl", "put", "a", "1")
		if got != code || !strings.Contains(stdout+stderr, output) {
			t.Errorf("code %d, want %d: %s%s", got, code, stdout, stderr)
		}
	}
	want(cli.ExitUsage, "there is no cluster on this machine")
	remove, err := connect.WriteEndpoints(cluster.Endpoints())
	if err != nil {
		t.Fatal(err)
	}
	want(cli.ExitFine, "ok\n")
	remove()
	want(cli.ExitUsage, "there is no cluster on this machine")
	t.Setenv("RAFTPLAY_ENDPOINTS", cluster.Address(1))
	want(cli.ExitFine, "ok\n")
	t.Setenv("RAFTPLAY_ENDPOINTS", "")

	// The file is ignored if its process has ended, and it is kept if another process has replaced it.
	if remove, err = connect.WriteEndpoints(cluster.Endpoints()); err != nil {
		t.Fatal(err)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(cache, "raftplay", "endpoints")
	leave := func(text string) {
		t.Helper()
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	leave(`{"pid":2147483647,"endpoints":["127.0.0.1:1"]}`)
	want(cli.ExitUsage, "has ended")
	remove()
	if _, err := os.Stat(name); err != nil {
		t.Errorf("the endpoints of another process were removed: %v", err)
	}
	leave("{}")
	want(cli.ExitUsage, "is not a list of endpoints")
}
