package explain

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

// incident is the path of the log of a member in a real incident.
func incident(name, member string) string {
	return filepath.Join("../../../../internal/explain/testdata/incidents", name, member+".log.gz")
}

func TestExplainSaysWhyTheLeaderChanged(t *testing.T) {
	m1, m2, m3 := incident("leader-frozen", "m1"), incident("leader-frozen", "m2"), incident("leader-frozen", "m3")
	code, stdout, stderr := program.Run(t, "explain", m1, m2, m3)
	sentence, evidence, _ := strings.Cut(stdout, "\n")
	if code != cli.ExitFine || stderr != "" || !strings.HasPrefix(sentence, "At 16:52:12, m2 took over from m1, which had been frozen for at least 3 s") ||
		!strings.Contains(evidence, m1+":101") || !strings.Contains(evidence, "m2 became leader at term 3") {
		t.Errorf("code %d, stderr %q\n%s", code, stderr, stdout)
	}

	content, err := os.ReadFile(m2)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	p := &cli.Program{Stdin: bytes.NewReader(content), Stdout: &out, Stderr: &out, Site: clitest.OnePage}
	if code := program.Execute(t.Context(), p, []string{"explain", "-"}); code != cli.ExitFine || !strings.Contains(out.String(), "m2 took over from m1") {
		t.Errorf("from standard input: code %d\n%s", code, out.String())
	}
}

func TestExplainExpandsWildcardsThatTheShellHasLeft(t *testing.T) {
	_, want, _ := program.Run(t, "explain", incident("leader-frozen", "m1"), incident("leader-frozen", "m2"), incident("leader-frozen", "m3"))
	if code, got, stderr := program.Run(t, "explain", incident("leader-frozen", "m*")); code != cli.ExitFine || got != want {
		t.Errorf("code %d, %s%s", code, got, stderr)
	}
	if code, _, stderr := program.Run(t, "explain", "none*.log"); code != cli.ExitUsage || !strings.Contains(stderr, "none*.log") {
		t.Errorf("no match: code %d, %s", code, stderr)
	}
}

func TestExplainPrintsJSONLines(t *testing.T) {
	args := []string{"explain", "--json"}
	for _, m := range []string{"m1", "m2", "m3", "m4", "m5"} {
		args = append(args, incident("two-causes", m))
	}
	code, stdout, stderr := program.Run(t, args...)
	lines := strings.Split(strings.TrimSpace(stdout), "\n")
	if code != cli.ExitFine || stderr != "" || len(lines) != 2 {
		t.Fatalf("code %d, stderr %q\n%s", code, stderr, stdout)
	}
	var change struct {
		At, From, To string
		Term         int
		Without      *int `json:"without_leader_ms"`
		Causes       []string
		Evidence     []struct {
			File, Text string
			Line       int
		}
	}
	if err := json.Unmarshal([]byte(lines[0]), &change); err != nil {
		t.Fatal(err)
	}
	if change.At != "2026-12-17T16:56:37.570Z" || change.From != "m1" || change.To != "m4" || change.Term != 3 || change.Without == nil ||
		change.Causes[0] != "killed" || len(change.Evidence) == 0 || change.Evidence[0].Line == 0 {
		t.Errorf("%s", lines[0])
	}

	// The leader lost its quorum, and its log ends before there is a new leader.
	content := strings.Join([]string{
		`{"level":"info","ts":"2026-12-17T16:54:44.6Z","msg":"5c1726035c5fa1ec became leader at term 2"}`,
		`{"level":"warn","ts":"2026-12-17T16:54:52.6Z","msg":"5c1726035c5fa1ec stepped down to follower since quorum is not active"}`,
		`{"level":"info","ts":"2026-12-17T16:54:52.6Z","msg":"5c1726035c5fa1ec became follower at term 2"}`,
		`{"level":"info","ts":"2026-12-17T16:54:52.7Z","msg":"raft.node: 5c1726035c5fa1ec lost leader 5c1726035c5fa1ec at term 2"}`, "",
	}, "\n")
	name := filepath.Join(t.TempDir(), "m3.log")
	if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	_, stdout, _ = program.Run(t, "explain", "--json", name)
	if !strings.Contains(stdout, `{"at":null,"from":"5c1726035c5fa1ec","to":null,"term":2,`) {
		t.Errorf("without a new leader:\n%s", stdout)
	}

	// Nothing has changed.
	if code, stdout, stderr := program.Run(t, "explain", "--json", incident("control", "m1")); code != cli.ExitFine || stdout != "" || stderr != "" {
		t.Errorf("code %d, stderr %q\n%s", code, stderr, stdout)
	}
}

func writeLog(t *testing.T, lines ...string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "excerpt.log")
	if err := os.WriteFile(name, []byte(strings.Join(lines, "\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func TestExplainPrintsFindingsAndRegions(t *testing.T) {
	lines := []string{`[2026/05/04 18:00:00.000 +08:00] [WARN] [write.rs:7] ["[store 4] async write too slow"] [takes=2500]`}
	for region := range 6 {
		lines = append(lines, fmt.Sprintf(`[2026/05/04 18:00:01.000 +08:00] [INFO] [raft.rs:7] ["became leader at term 7"] [raft_id=%d1] [region_id=%[1]d0]`, region+1))
	}
	log := writeLog(t, lines...)
	code, stdout, stderr := program.Run(t, "explain", "--json", log)
	if first, _, _ := strings.Cut(stdout, "\n"); code != cli.ExitFine || stderr != "" || strings.Count(stdout, "\n") != 6 ||
		!strings.Contains(first, `"from":null,"to":"11","term":7`) || !strings.HasSuffix(first, `"region":10}`) {
		t.Errorf("code %d, stderr %q\n%s", code, stderr, stdout)
	}

	_, stdout, _ = program.Run(t, "explain", "--findings", log)
	var findings []findingJSON
	if err := json.Unmarshal([]byte("["+strings.ReplaceAll(strings.TrimSpace(stdout), "\n", ",")+"]"), &findings); err != nil || len(findings) != 2 {
		t.Fatalf("%v\n%s", err, stdout)
	}
	if many, slow := findings[0], findings[1]; many.Kind != "leader_changes" || many.Count != 6 || len(many.Regions) != 6 ||
		slow.Kind != "slow_store" || slow.Worst != 2500 || *slow.First != "2026-05-04T10:00:00.000Z" || slow.Members[0] != "store 4" || slow.Evidence[0].Line != 1 {
		t.Errorf("%s", stdout)
	}

	if _, stdout, _ = program.Run(t, "explain", "--all", log); strings.Count(stdout, "became leader in term 7") != 6 {
		t.Errorf("--all:\n%s", stdout)
	}
	if code, _, stderr = program.Run(t, "explain", "--json", "--findings", log); code != cli.ExitUsage || !strings.Contains(stderr, "choose one") {
		t.Errorf("both forms: code %d, %s", code, stderr)
	}
}

func TestExplainSaysThatHashicorpsRaftIsNotSupported(t *testing.T) {
	code, stdout, stderr := program.Run(t, "explain", writeLog(t, "2026-05-04T10:00:01.000Z [WARN]  agent.server.raft: heartbeat timeout reached, starting election"))
	if code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, "HashiCorp's raft (Consul, Vault, Nomad), which is not supported") {
		t.Errorf("code %d, printed %q, %s", code, stdout, stderr)
	}
}

func TestExplainReportsOtherFilesInOneSentence(t *testing.T) {
	code, stdout, stderr := program.Run(t, "explain", "explain_test.go")
	if code != cli.ExitUsage || stdout != "" {
		t.Errorf("code %d, printed %q", code, stdout)
	}
	clitest.CheckOneSentence(t, "a Go file", stderr)

	code, stdout, stderr = program.Run(t, "explain", "explain_test.go", incident("leader-killed", "m2"))
	if code != cli.ExitFine || !strings.Contains(stdout, "took over") {
		t.Errorf("code %d, printed %q", code, stdout)
	}
	clitest.CheckOneSentence(t, "a Go file next to a log", stderr)

	code, _, stderr = program.Run(t, "explain", "missing.log")
	if code != cli.ExitUsage {
		t.Errorf("code %d", code)
	}
	clitest.CheckOneSentence(t, "a missing file", stderr)
}
