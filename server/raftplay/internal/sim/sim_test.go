package sim

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/session"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

var hashLine = regexp.MustCompile(`(?m)^hash ([0-9a-f]{64})$`)

// hashOf runs `raftplay sim run` and returns the hash that it prints.
func hashOf(t *testing.T, args ...string) string {
	t.Helper()
	code, stdout, stderr := program.Run(t, append([]string{"sim", "run"}, args...)...)
	found := hashLine.FindStringSubmatch(stdout)
	if code != cli.ExitFine || found == nil || stderr != "" {
		t.Fatalf("sim run %v: code %d, stderr %q, stdout\n%s", args, code, stderr, stdout)
	}
	return found[1]
}

func TestARunPrintsASummary(t *testing.T) {
	code, stdout, stderr := program.Run(t, "sim", "run", "--exercise", "--seed", "7")
	if code != cli.ExitFine || stderr != "" {
		t.Fatalf("code %d: %s", code, stderr)
	}
	for _, want := range []string{
		`seed +7\n`, `virtual time +\S+s\n`, `steps +\d+\n`, `events +\d+\n`,
		`messages +\d+ sent, \d+ delivered, [1-9]\d* lost\n`, `stores down +[1-9]\d* crashes, [1-9]\d* restarts\n`,
		`terms +newest [2-9], [1-9] with a leader\n`, `leader +(S[1-5]|none)\n`, `acknowledged writes +[2-9]\d\n`,
		`violations +0\n`, `hash [0-9a-f]{64}\n$`,
	} {
		if !regexp.MustCompile(want).MatchString(stdout) {
			t.Errorf("no %q in\n%s", want, stdout)
		}
	}
}

func TestEqualRunsHaveEqualHashes(t *testing.T) {
	first := hashOf(t, "--seed", "7", "--for", "5s")
	if again := hashOf(t, "--seed", "7", "--for", "5s", "--events"); again != first {
		t.Errorf("the same run gave %s and %s", first, again)
	}
	for _, other := range [][]string{
		{"--seed", "8", "--for", "5s"}, {"--seed", "7", "--for", "6s"}, {"--seed", "7", "--for", "5s", "--stores", "3"},
	} {
		if hashOf(t, other...) == first {
			t.Errorf("%v gave the hash of another run", other)
		}
	}
}

// The page stops at the same moment, so it shows the same hash.
func TestARunEndsWhereTheConditionIsMet(t *testing.T) {
	const condition = "a store leads then 0.3 s pass"
	s := session.New("test")
	config := sim.DefaultConfig()
	config.Seed = 7
	frame := s.Handle(&sessionpb.Request{Commands: []*sessionpb.Command{
		{Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: &sessionpb.Run{Config: config}}}},
		{Command: &sessionpb.Command_SetWatches{SetWatches: &sessionpb.SetWatches{Watches: []*sessionpb.Watch{{Condition: condition, Pause: true}}}}},
		{Command: &sessionpb.Command_Play{Play: &sessionpb.Play{Pace: sessionpb.Pace_PACE_INSTANT}}},
		{Id: 4, Command: &sessionpb.Command_GetHash{GetHash: &sessionpb.GetHash{}}},
	}}, func() bool { return true })
	want := frame.GetReplies()[3].GetHash().GetHash()
	if got := hashOf(t, "--seed", "7", "--until", condition); got != want || len(want) != 64 {
		t.Errorf("the hash is %s; the page shows %s", got, want)
	}
	code, stdout, stderr := program.Run(t, "sim", "run", "--for", "3s", "--until", "no store is up", "--json")
	if code != cli.ExitFailed || !strings.Contains(stderr, "this was not true within 3s: no store is up") || !strings.Contains(stdout, `"until":"no store is up"`) {
		t.Errorf("code %d, %s%s", code, stderr, stdout)
	}
}

func TestJSONOutputHasOneObjectPerLine(t *testing.T) {
	code, stdout, stderr := program.Run(t, "sim", "run", "--for", "3s", "--events", "--json")
	if code != cli.ExitFine || stderr != "" {
		t.Fatalf("code %d: %s", code, stderr)
	}
	lines := strings.Split(strings.TrimSuffix(stdout, "\n"), "\n")
	events, last := lines[:len(lines)-1], lines[len(lines)-1]
	for i, line := range events {
		event := &sessionpb.Event{}
		if err := protojson.Unmarshal([]byte(line), event); err != nil || event.GetSeq() != uint64(i+1) {
			t.Fatalf("line %d: event %d, error %v: %s", i+1, event.GetSeq(), err, line)
		}
	}
	var s simResult
	if err := json.Unmarshal([]byte(last), &s); err != nil {
		t.Fatalf("%v: %s", err, last)
	}
	if s.Events != uint64(len(events)) || s.TimeMicros != 3_000_000 || s.Stores != 5 || len(s.Hash) != 64 || s.Violations == nil {
		t.Errorf("after %d events: %s", len(events), last)
	}
}

func TestJSONHasAnEmptyListOfViolationsAfterARecovery(t *testing.T) {
	_, stdout, stderr := program.Run(t, "sim", "run", "--for", "3s", "--recover", "--json")
	if !strings.Contains(stdout, `"violations":[]`) {
		t.Errorf("%s%s", stdout, stderr)
	}
}

func TestAnExportedRunReplaysToTheSameHash(t *testing.T) {
	for flag, run := range map[string]*sessionpb.Run{"--exercise": generate.Busy.Run(7), "--regions": generate.Regions.Run(7)} {
		exportedRunEndsInItsHash(t, flag, run)
	}
}

func exportedRunEndsInItsHash(t *testing.T, flag string, run *sessionpb.Run) {
	t.Helper()
	want := hashOf(t, flag, "--seed", "7")
	name := writeRun(t, run)
	if got := hashOf(t, "--actions", name); got != want {
		t.Errorf("the exported run has the hash %s, want %s", got, want)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	p := &cli.Program{Stdin: bytes.NewReader(text), Stdout: &out, Stderr: &out, Site: clitest.OnePage}
	if code := program.Execute(t.Context(), p, []string{"sim", "run", "--actions", "-"}); code != cli.ExitFine || !strings.Contains(out.String(), want) {
		t.Errorf("from standard input: code %d, no hash %s in\n%s", code, want, out.String())
	}
}

// The file was written before some fields and enum values of runs were renamed. It must still be read as the same run.
func TestARunWithOldFieldNamesIsReadAsTheSameRun(t *testing.T) {
	const want = "c633d263334557e554de3c9a4389504da7f1395503c82ca24a2e0ed14a559bcf" // in revision 2
	file, err := os.Open("testdata/run-old-names.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	text, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "run.json")
	if content, err := io.ReadAll(text); err != nil || os.WriteFile(name, content, 0o600) != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := program.Run(t, "sim", "run", "--actions", name)
	if code != cli.ExitFine || !strings.Contains(stdout, "hash "+want) {
		t.Errorf("code %d, no hash %s in\n%s", code, want, stdout)
	}
	if !strings.Contains(stderr, "made in revision 0 of the simulation, and may go differently") {
		t.Errorf("the other version is not mentioned: %q", stderr)
	}
}

// In this version, the run has another number of steps at the time of each action, and one action is no longer possible.
func TestARunOfAnOlderVersionWhoseStepsDoNotFitIsPlayedToItsEnd(t *testing.T) {
	text, err := os.ReadFile("../../../../core/session/testdata/version-0.1.0/late.json")
	if err != nil {
		t.Fatal(err)
	}
	run := &sessionpb.Run{}
	if err := protojson.Unmarshal(sessionpb.UpgradeRunJSON(text), run); err != nil {
		t.Fatal(err)
	}
	run.Config.Network.LatencyMicros += 3_000
	code, stdout, stderr := program.Run(t, "sim", "run", "--json", "--actions", writeRun(t, run))
	var s simResult
	if err := json.Unmarshal([]byte(stdout), &s); err != nil || code != cli.ExitFine {
		t.Fatalf("code %d, %v: %s", code, err, stderr)
	}
	if s.TimeMicros != run.GetNowMicros() || s.Actions != len(run.GetActions()) || s.ActionsRefused != 1 {
		t.Errorf("the run ends at %d µs, not %d µs, after %d actions, %d of them refused", s.TimeMicros, run.GetNowMicros(), s.Actions, s.ActionsRefused)
	}
	var skipped []uint32
	for _, a := range s.Migration.Actions {
		if !strings.Contains(stderr, a.Text+"\n") {
			t.Errorf("only the JSON says %q", a.Text)
		}
		if a.Skipped {
			skipped = append(skipped, a.Number)
		}
	}
	for _, want := range []string{"may go differently", "action 7 (", " was skipped: "} {
		if strings.Count(stderr, want) != 1 || len(skipped) != 1 {
			t.Errorf("%v are skipped, and this should say %q once: %s", skipped, want, stderr)
		}
	}
	if !strings.Contains(stderr, "has only the number of its message, which is now the ") {
		t.Errorf("no message is named: %s", stderr)
	}
}

func TestInvalidInputIsReportedInOneSentence(t *testing.T) {
	folder := t.TempDir()
	write := func(name, text string) string {
		name = filepath.Join(folder, name)
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	whole, err := os.ReadFile(writeRun(t, generate.Busy.Run(1)))
	if err != nil {
		t.Fatal(err)
	}
	unreachable := generate.Busy.Run(1)
	unreachable.Actions, unreachable.NowMicros, unreachable.Steps, unreachable.ByTime = nil, 1000, 100, false
	for _, c := range []struct{ args, want string }{
		{"--seed x", "invalid argument"},
		{"--seed -1", "invalid argument"},
		{"--stores 0", "1 to 9 stores"},
		{"--stores 10", "1 to 9 stores"},
		{"--for 1", "invalid argument"},
		{"--for -1s", "--for must be"},
		{"--for 2000h", "--for must be"},
		{"--actions x --seed 1", "none of the others"},
		{"--exercise --for 1s", "none of the others"},
		{"--exercise --regions", "none of the others"},
		{"--swarm --exercise", "none of the others"},
		{"--unsafe", "requires --swarm"},
		{"--bug nonsense", "there is no bug"},
		{"--until nonsense", "there is no condition"},
		{"--regions --stores 5", "none of the others"},
		{"--actions " + filepath.Join(folder, "missing.json"), "no such file"},
		{"--actions " + folder, "is a directory"},
		{"--actions " + write("empty.json", ""), "is not an exported run"},
		{"--actions " + write("cut.json", string(whole[:len(whole)/2])), "is not an exported run"},
		{"--actions " + write("other.json", `{"hello":1}`), `unknown field "hello"`},
		{"--actions " + write("binary.json", "\x00asm\x01"), "is not an exported run"},
		{"--actions " + write("large.json", `{"actions":[`+strings.Repeat("{},", 2<<20)+"{}]}"), "has a list of more than 100000 elements"},
		{"--actions " + write("none.json", "{}"), "no configuration"},
		{"--actions " + writeRun(t, unreachable), "does not go back"},
	} {
		code, stdout, stderr := program.Run(t, append([]string{"sim", "run"}, strings.Fields(c.args)...)...)
		if code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, c.want) {
			t.Errorf("sim run %s: code %d, want %q in %q; stdout %q", c.args, code, c.want, stderr, stdout)
		}
		clitest.CheckOneSentence(t, c.args, stderr)
	}
}

func TestARunWithAViolationFails(t *testing.T) {
	counted := newRunStats()
	for i := range 2 {
		counted.Event(&sessionpb.Event{Seq: uint64(i + 40), Body: &sessionpb.Event_Violation{
			Violation: &sessionpb.Violation{Check: "election safety", Message: "S1 and S2 lead term 3"}}})
	}
	run := generate.Busy.Run(1)
	player, err := sim.NewPlayer(run)
	if err != nil {
		t.Fatal(err)
	}
	s := counted.result(run, player, "00")
	err = s.failure()
	if err == nil || !strings.Contains(err.Error(), "2 times, first: election safety, at event 40: S1 and S2 lead term 3") {
		t.Errorf("got %v", err)
	}
	var out bytes.Buffer
	if err := s.print(&out, false); err != nil || !strings.Contains(out.String(), "violations           2\n") ||
		!strings.Contains(out.String(), "at event 41") {
		t.Errorf("%v\n%s", err, out.String())
	}
	if code := cli.ExitCode(err); code != cli.ExitFailed {
		t.Errorf("code %d for a violation", code)
	}
}

func TestTheHistoryOfSimulatedClientsIsChecked(t *testing.T) {
	code, stdout, stderr := program.Run(t, "sim", "run", "--for", "20s", "--workload", "registers,bank:8", "--json")
	if code != cli.ExitFine || stderr != "" {
		t.Fatalf("code %d: %s", code, stderr)
	}
	var s simResult
	if err := json.Unmarshal([]byte(stdout), &s); err != nil {
		t.Fatal(err)
	}
	if s.Checked < 100 || s.Linearizable != "yes" || !strings.Contains(s.LinearizableWhy, "one order explains all answers") {
		t.Errorf("the summary says %s", stdout)
	}
	if _, stdout, _ := program.Run(t, "sim", "run", "--exercise", "--seed", "7"); !strings.Contains(stdout, "linearizable         yes: ") {
		t.Errorf("no verdict in\n%s", stdout)
	}
}

func TestAnInvalidWorkloadIsRefused(t *testing.T) {
	for given, want := range map[string]string{
		"queues":          `--workload must be registers, sets, counters or bank, not "queues"`,
		"bank:many":       `--workload bank: "many" is not a number of clients`,
		"bank:65":         "workload 1: it must have 1 to 64 clients, not 65",
		"bank:0":          "workload 1: it must have 1 to 64 clients, not 0",
		"bank:40,sets:40": "all workloads together can have at most 64 clients, not 80",
	} {
		code, _, stderr := program.Run(t, "sim", "run", "--workload", given)
		if code != cli.ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %q, want %q", given, code, stderr, want)
		}
	}
}

func TestARunWithoutLinearizabilityFails(t *testing.T) {
	for kind, fails := range map[sessionpb.VerdictKind]bool{
		sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE: false,
		sessionpb.VerdictKind_VERDICT_KIND_UNDECIDED:    false,
		sessionpb.VerdictKind_VERDICT_KIND_VIOLATED:     true,
	} {
		s := &simResult{}
		s.setVerdict(&sessionpb.Verdict{Kind: kind, Message: "because"})
		err := s.failure()
		if (err != nil) != fails || fails && err.Error() != "the history of the clients is not linearizable: because" {
			t.Errorf("%v: %v", kind, err)
		}
	}
}

// writeRun writes a run to a file, like the page's export.
func writeRun(t *testing.T, run *sessionpb.Run) string {
	return clitest.WriteFile(t, "run.json", protojson.Format(run))
}
