package sim

import (
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

func TestAnalyzePrintsItsAnswersAsJSON(t *testing.T) {
	for logs, want := range map[string]string{
		"a: 1 2\nb: 1\nc: 1 (down)":        `"unknown":[],"electable":["a"],"entries":[{"index":1,"term":1,"fate":"safe"},{"index":2,"term":2,"fate":"open"}]}`,
		"1; 2; 3":                          `{"possible":false,"reason":"Nobody can have won term 3.`,
		"1 1 3; ?; ?":                      `"unknown":["S2","S3"],"electable":[],"entries":[]}`,
		"-":                                `{"possible":true,"history":[],`,
		"S1-S3: 1 2 4; S4: 1; S5: 1 3":     `"electable":["S1","S2","S3"],`,
		"S1 (failed): 1 1; S2: 1; S3: 1":   `"electable":["S2","S3"],`,
		"S1: 1 1 <- crashed; S2: 1; S3: 1": `"electable":["S2","S3"],`,
		"S1 (leader, term 3): 1; S2: 1 2; S3: 1 2": `{"possible":false,"reason":"S1 cannot have won term 3.`,
		"S1: 1 2 2; S2: 1 3 3":                     `"possibleWith":3}`,
		"S1: 1 2 2; S2: 1 3 3; cluster size: 3":    `{"possible":true,`,
		"first index: 10; 3; 3 3; 3":               `"entries":[{"index":10,"term":3,"fate":"safe"},{"index":11,"term":3,"fate":"open"}]`,
		"S1 (slow): 1:x=5 (leader, term 2)": `"ignored":[{"line":1,"text":"(slow)"}],"firstIndex":1,` +
			`"servers":[{"name":"S1","log":[1],"commands":["x=5"],"down":false,"leader":true,"term":2}]`,
		// The only histories that the search finds have a carrier that is overwritten too late.
		"1 1 2 3 4; 1 1 2 3 5 7 7; 1 1 2 3 5 6 13 13; 1 1 2 3 5; 1 1 2 3 5 7; 1 1 2 3 5 6 6 8; 1 1 2 3 5 6 13 14; 1 1 2 3 5 12; 1 1 2 3 9": `{"possible":null,`,
	} {
		code, stdout, stderr := clitest.With(Command).Pipe(t, logs, "sim", "analyze", "-", "--json")
		if code != cli.ExitFine || !strings.Contains(stdout, want) {
			t.Errorf("%q: code %d, %s%s", logs, code, stdout, stderr)
		}
	}
}

func TestAnalyzeExplainsFigure8(t *testing.T) {
	// As Notepad and PowerShell save it.
	utf16 := "\xff\xfe" + strings.Join(strings.Split("1 2 4\r\n1 2\r\n1 2\r\n1\r\n1 3\r\n", ""), "\x00") + "\x00"
	code, stdout, stderr := clitest.With(Command).Run(t, "sim", "analyze", clitest.WriteFile(t, "logs.txt", utf16))
	for _, want := range []string{
		"  1  2  4   S1\n",
		"Term 3: S5 wins with S3 and S4, and appends one entry.",
		"Who can win the next election? S1, S2, S3 and S5.",
		"S1 refuses: its log ends in a later term, 4 against 3.",
		"have them: entry 2 of term 2, entry 2 of term 3, entry 3 of term 4.",
		"A future in which S5 leads:",
	} {
		if code != cli.ExitFine || !strings.Contains(stdout, want) {
			t.Fatalf("code %d, and no %q in:\n%s%s", code, want, stdout, stderr)
		}
	}
}

func TestAnalyzeBeginsWithWhatWasRead(t *testing.T) {
	const want = `There are 3 servers, so a majority is 2. S1 is down. No leader is known.
  Ignored: "Question 2:".
`
	code, stdout, stderr := clitest.With(Command).Pipe(t, "Question 2:\nS1 (down): [234]\nS2: [25]\nS3: [25]", "sim", "analyze", "-")
	if code != cli.ExitFine || !strings.HasPrefix(stdout, want) {
		t.Errorf("code %d:\n%s%s", code, stdout, stderr)
	}
}

func TestAnalyzeRefusesAmbiguousLogsAndSaysHowToWriteEachReading(t *testing.T) {
	code, stdout, stderr := clitest.With(Command).Pipe(t, "S1 (down): 234\nS2: 25\nS3: 25", "sim", "analyze", "-")
	for _, want := range []string{"234 may be one term or several", "S1 (down): [234]; S2: [25]", "S1 (down): 2 3 4; S2: 2 5"} {
		if code != 2 || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("code %d, and no %q in:\n%s%s", code, want, stdout, stderr)
		}
	}
}

func TestAnalyzeSaysHowToAskAboutAnOldLeader(t *testing.T) {
	_, stdout, _ := clitest.With(Command).Pipe(t, "S1 (leader): 1 1; S2: 1 2; S3: 1", "sim", "analyze", "-")
	if !strings.Contains(stdout, "To ask about the old leader, write: S1 (leader, term 1)\n") {
		t.Errorf("got %s", stdout)
	}
}

func TestAnalyzeTellsTermZeroFromNoTerm(t *testing.T) {
	_, stdout, _ := clitest.With(Command).Pipe(t, "S1 (term 0): -; S2: -", "sim", "analyze", "-", "--json")
	const want = `[{"name":"S1","log":[],"down":false,"leader":false,"term":0},{"name":"S2","log":[],"down":false,"leader":false}]`
	if !strings.Contains(stdout, want) {
		t.Errorf("got %s", stdout)
	}
}

func TestAnalyzeRefusesWhatItCannotRead(t *testing.T) {
	for logs, want := range map[string]string{
		"S1: 1\nS2: 1 x":           `standard input: line 2: "x" is not a term`,
		strings.Repeat("1\n", 10):  "line 10: there can be at most 9 servers",
		strings.Repeat("1", 1<<20): "is too large",
		"":                         "is empty",
		"S1: 11\nS2: 112":          "you may mean `S1: [11]; S2: [112]` (112 is one term) or `S1: 1 1; S2: 1 1 2`",
	} {
		code, stdout, stderr := clitest.With(Command).Pipe(t, logs, "sim", "analyze", "-")
		if code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%.20q: code %d, %s%s", logs, code, stdout, stderr)
		}
		clitest.CheckOneSentence(t, want, stderr)
	}
}

func TestARunWithImpossibleLogsIsNotStarted(t *testing.T) {
	exported := `{"config":{"revision":1,"stores":3,"clientTimeoutMicros":"5000000",
		"raft":{"baseTickMicros":"100000","heartbeatTicks":1,"electionTicksMin":10},"network":{"latencyMicros":"1000"},"disk":{},
		"givenLogs":[{"terms":[1]},{"terms":[2]},{"terms":[LAST]}]},"nowMicros":"5000000","byTime":true}`
	for last, want := range map[string]int{"2": cli.ExitFine, "3": cli.ExitUsage} {
		code, stdout, stderr := clitest.With(Command).Pipe(t, strings.Replace(exported, "LAST", last, 1), "sim", "run", "--actions", "-")
		if code != want || strings.Contains(stderr, "Nobody can have won term 3") != (want == cli.ExitUsage) {
			t.Errorf("with term %s: code %d, %s%s", last, code, stdout, stderr)
		}
	}
}
