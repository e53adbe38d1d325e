package logtext_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/internal/givenlogs/logtext"
)

func show(servers []givenlogs.Server) string {
	var lines []string
	for _, s := range servers {
		log := map[bool]any{false: s.Log, true: "?"}[s.Unknown]
		lines = append(lines, fmt.Sprint(s.Name, ": ", log, map[bool]string{true: " (down)"}[s.Down]))
	}
	return strings.Join(lines, "; ")
}

func TestEscapesOfJSONMeanTheirCharacters(t *testing.T) {
	read := func(name, command string) string {
		servers, err := logtext.Parse(fmt.Sprintf(`{"%s": [{"term": 1, "command": "%s"}], "B": [{"term": 1, "command": "中🙂"}]}`, name, command))
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf("%+v", servers)
	}
	if got, want := read(`Ren\u00e9`, `\u4e2d\ud83d\ude42`), read("René", "中🙂"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	for escaped, plain := range map[string]string{`it\u2019s`: "it’s", `x\u003c-1`: "x<-1", `a\u0026b`: "a&b", `x\uff1d1`: "x＝1"} {
		if got, want := read("A", escaped), read("A", plain); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestAnEscapeOfJSONNeverEndsItsText(t *testing.T) {
	for escaped, want := range map[string]string{
		`say \u201chi`: "say “hi", `say \u201chi\u201d`: "say “hi”", `x\u0022`: "xu0022", `x\uff02`: "x＂", `x\uff3c`: "x＼", `C:\\ucafe`: "ucafe",
	} {
		entry := fmt.Sprintf(`{"term": 1, "command": "%s"}`, escaped)
		servers, err := logtext.Parse(fmt.Sprintf(`{"A": [%s, {"term": 2, "command": "y"}], "B": [%[1]s], "C": []}`, entry))
		if err != nil || show(servers) != "A: [1 2]; B: [1]; C: []" || !strings.HasSuffix(servers[1].Commands[0], want) {
			t.Errorf("%s: %+v, %v", escaped, servers, err)
		}
	}
}

func TestLogsAreReadAsPeopleWriteThem(t *testing.T) {
	const want = "S1: [1 1 2]; S2: [1 3]; S3: []"
	for _, text := range []string{
		"S1: 1 1 2\nS2: 1 3\nS3: -\n",
		"\ufeffS1: 1 1 2\r\n\r\nS2:1 3 \r\nS3:\r\n",
		"1 1 2\r1 3\r-",
		"S1 1 1 2\nS2 1 3\nS3 —",
		"1, 1, 2\n1, 3\n-",
		"S1 1, 1, 2\nS2 1, 3\nS3 empty",
		"S1: 1 1 2; S2: 1 3; S3: -",
		"`1 1 2`; `1 3`; empty",
		"S1,1,1,2\nS2,1,3,\nS3,,,\n,,,",
		"server,1,2,3\nS1,1,1,2\nS2,1,3,\nS3,,,",
		"sep=;\n;1;2;3\nS1;1;1;2\nS2;1;3;\nS3;;;",
		"name,log\n\"S1\",\"1,1,2\"\n\"S2\",\"1 3\"\n\"S3\",\"\"",
		"S1,1.0,1.0,2.0\nS2,1.0,3.0,\nS3,,,",
		"\t1\t2\t3\nS1\t1\t1\t2\nS2\t1\t3\t\nS3\t\t\t",
		"S1:\t\t1\t1\t2\nS2:\t\t1\t3\t-\nS3:\t\t-\t-\t-",
		"\tS1: 1 1 2\n\tS2: 1 3\n\tS3: -",
		"\tS1 1 1 2\n\tS2 1 3\n\tS3 -",
		"[1, 1, 2]\n[1, 3]\n[]",
		"(1, 1, 2)\n(1, 3)\n()",
		"S1 [1][1][2]\nS2 [1][3]\nS3 []",
		"S1 = [1,1,2]\nS2 = [1,3]\nS3 = []",
		"[[1,1,2],[1,3],[]]",
		`{"S1": [1, 1, 2], "S2": [1, 3], "S3": []}`,
		"{\n  \"S1\": [1, 1, 2],\n  \"S2\": [1, 3],\n  \"S3\": []\n}",
		"    1 2 3\nS1: 1 1 2\nS2: 1 3\nS3: -",
		"    1 2 3  <- log entry #\nS1: 1 1 2 // the leader\nS2: 1 3 # stale\nS3: -",
		"1 1 2; 1 3; S3: -",
		"**S1:** 1 1 2\n`S2: 1 3`\n\"S3: -\"",
		"S1: 1 1 2; 1 3\n--",
		"S1;1 1 2\nS2;1 3\nS3;",
		"S1 - 1 1 2\nS2 – 1 3\nS3 -",
		"S1(1,1,2)\nS2{1,3}\nS3[]",
		"S1: 1 1 2\nS2 1 3\nS3: -",
		"•\t1 1 2\n•\t1 3\n-",
		"[\n  [\n    1,\n    1,\n    2\n  ],\n  [\n    1,\n    3\n  ],\n  []\n]",
		"| Server | Log |\n| - | :-: |\n| S1 | 1 1 2 |\n| S2 | 1 3 |\n| S3 | - |",
		"i: 1 2 3\nS1: 1 1 2\nS2: 1 3\nS3: -",
		"\"S1\",\"1\",\"1\",\"2\"\n\"S2\",\"1\",\"3\",\"\"\n\"S3\",\"\",\"\",\"\"",
		"index: 1 2 3 4 5\n1 1 2\n1 3\n-",
		"Log index 1 2 3\n1 1 2\n1 3\n-",
		"Server 1 2 3\nS1 1 1 2\nS2 1 3\nS3 -",
		"# 1 2 3\nS1 1 1 2\nS2 1 3\nS3 -",
		"| | 1 | 2 | 3 |\n|---|:-:|---|---|\n| S1 | 1 | 1 | 2 |\n| **S2** | 1 | 3 | |\n| S3 | | | |",
		"| Machine | 1 | 2 | 3 |\n|-|-|-|-|\n| S1 | 1 | 1 | 2 |\n| S2 | 1 | 3 | |\n| S3 | | | |",
		"| 1 | 2 | 3 |\n|---|---|---|\n| 1 | 1 | 2 |\n| 1 | 3 | |\n| - | | |",
		"| Who | Has |\n|---|---|\n| S1 | `1 1 2` |\n| S2 | 1, 3 |\n| S3 | - |",
		"| S1 | 1 | 1 | 2 |\n|---|---|---|---|\n| S2 | 1 | 3 | |\n| S3 | | | |",
		"+----+---+\n| S1 | 1 | 1 | 2 |\n+----+---+\n| S2 | 1 | 3 |\n| S3 |\n",
		"# Question 2\n```text\n- S1: 1 1 2\n- S2: 1 3\n- S3: -\n```",
		"Logs:\nS1: t1 t1 t2\nS2: T1 T3\nS3: (empty)",
		"S1：１，１，２\nS2：1\u00a03\nS3：空",
	} {
		servers, err := logtext.Parse(text)
		if got := show(servers); err != nil || got != want {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}

func TestNamesAndMarksAreKept(t *testing.T) {
	for text, want := range map[string]string{
		"top (down) 1 1; a 1; (b) -":                           "top: [1 1] (down); a: [1]; (b): []",
		"S1 (down): 1\nS2: 1 down\nS3: ? [Crashed]\n?":         "S1: [1] (down); S2: [1] (down); S3: ? (down); S4: ?",
		"a,down,1,1\nb,up,1\nc,1,2,down":                       "a: [1 1] (down); b: [1]; c: [1 2] (down)",
		"S1 (leader, down): 1\nS2 (dead): 1\nS3 (unknown)":     "S1: [1] (down); S2: [1] (down); S3: ?",
		"S1 (term 3) 1 1\nS2 (term 2) 1":                       "S1: [1 1]; S2: [1]",
		"S1:\nS2: 1\nS3: [112]":                                "S1: []; S2: [1]; S3: [112]",
		"top: [1]\na: 1\nb: 1":                                 "top: [1]; a: [1]; b: [1]",
		"alpha 1\nbeta 1":                                      "alpha: [1]; beta: [1]",
		"i 1 2\nj 1":                                           "i: [1 2]; j: [1]",
		"1; 2; 3":                                              "S1: [1]; S2: [2]; S3: [3]",
		"count-down: 1\ndowntown: 1":                           "count-down: [1]; downtown: [1]",
		"Server 1 1 1\nServer 2 2":                             "Server 1: [1 1]; Server 2: [2]",
		"Server 1: 2 3\nServer 2: 2":                           "Server 1: [2 3]; Server 2: [2]",
		"Server 1, 1, 1\nServer 2, 1":                          "Server 1: [1 1]; Server 2: [1]",
		"Rack 7\t1\t1\nRack 8\t1":                              "Rack 7: [1 1]; Rack 8: [1]",
		"leader for term 8 1 4\na 1 1":                         "leader: [1 4]; a: [1 1]",
		"1 = [1, 1]\n2 (down) = 1":                             "1: [1 1]; 2: [1] (down)",
		"1 2 3\n1 2\nS3 (down): 1":                             "S1: [1 2 3]; S2: [1 2]; S3: [1] (down)",
		"Server 1 2 3\nServer 2 2":                             "Server 1: [2 3]; Server 2: [2]",
		"Server 1 2\nServer 1: 1 1\nServer 2: 1":               "Server 1: [1 1]; Server 2: [1]",
		"0: 1 1\n1: 1":                                         "0: [1 1]; 1: [1]",
		"(1) 1 1\n2. 1\nT3 1":                                  "(1): [1 1]; 2.: [1]; T3: [1]",
		"| Server | 1 | 2 |\n|--|--|--|\n| 7 | 1 | 1 |\n|8|1|": "7: [1 1]; 8: [1]",
		"<b>x</b>: [1]\n=SUM(A1): [1]\n{term}: [1]\n甲: [1]":    "<b>x</b>: [1]; =SUM(A1): [1]; {term}: [1]; 甲: [1]",
		"db:2379: 1 1\na, b | c: [1]":                          "db:2379: [1 1]; a, b | c: [1]",
		"1\n2\n3":                                              "S1: [1]; S2: [2]; S3: [3]",
		"1 2 3\n1 2\n1":                                        "S1: [1 2 3]; S2: [1 2]; S3: [1]",
		"a: 1 2 3\nb: 1 1":                                     "a: [1 2 3]; b: [1 1]",
		"3 4 5\n3\n3 3":                                        "S1: [3 4 5]; S2: [3]; S3: [3 3]",
	} {
		servers, err := logtext.Parse(text)
		if got := show(servers); err != nil || got != want {
			t.Errorf("%q: %s, %v; want %s", text, got, err, want)
		}
	}
}

func TestWhatCannotBeReadIsRefusedWithItsLineAndCause(t *testing.T) {
	for text, want := range map[string]string{
		" \n":                       "there are no logs",
		strings.Repeat("1 ", 1<<16): "the text has more than 64 KiB",
		strings.Repeat("1\n", 10):   "line 10: there can be at most 9 servers",
		"S1: 1\nS2: " + strings.Repeat("1 ", 201): "line 2: a log can have at most 200 entries",
		"S1: 1\n\nS2: 1 x 2":                      `line 3: "x" is not a term`,
		"S1 1.5 2":                                `line 1: "1.5" is not a term`,
		"1.5 2":                                   `line 1: "1.5" is not a term`,
		"-1 2":                                    `line 1: "-1" is not a term`,
		"S1: 1 … 2":                               `line 1: "…" is not a term`,
		"S1: 99999999999999999999999":             "line 1: a term can be at most 999999",
		"1 1 2, 1 1, 1":                           "line 1: the numbers are in several groups",
		"S1,\"1,1,2\",3":                          "line 1: the numbers are in several groups",
		"S1: 1*3":                                 `line 1: "1*3" is not a term`,
		"S1 ... 3 4\nS2 3 4":                      "line 1: the dots leave out entries",
		"S1: 11\nS2: 112":                         "line 2: 112 may be one term or several",
		"\t1\t2\nS1\t1\t1\nS2\t\t1":               "line 3: entry 1 is missing",
		"1 2 3\nS2: 1 1":                          "line 1: these numbers may be indexes or a log",
		"S1: 0 0 1\nS2: 0":                        "line 1: entry 1 has term 0",
		"S1: 1\nS2: 1 x":                          `line 2: "x" is not a term`,
		"S1: 1 1 l\nS2: 1":                        `line 1: "l" is not a term`,
		"S1: 1x3 2x2":                             `line 1: "1x3" is not a term`,
		"S1: 1 1 2 (3)":                           "line 1: the numbers are in several groups",
		"S1: 1.5 3.7":                             `line 1: neither number of entries such as "1.5" counts up`,
		"S1: 1 1\nS2":                             `line 2: "S2" has no terms`,
		"S1: 1 1\nS2 has the same log as S1":      `line 2: "S2 has the same log as S1" has no terms`,
		"S1-S30: 1":                               "line 1: there can be 1 to 9 servers, not 30",
		"cluster size: 2\n1; 1; 1":                "line 1: the size of the cluster is given as 2, but the text has 3 servers",
		"11 servers\nS1: 1":                       "line 1: there can be 1 to 9 servers, not 11",
		"S1 (term 2): 1 (term 3)":                 "line 1: the current term is given as 2 and as 3",
		"index: 1 2 4\nS1: 1 1 1":                 "line 1: the indexes do not count up",
		"S1: {index:1 term:1} {index:3 term:1}":   "line 1: the indexes do not count up",
		"S1: {index:4 term:1}\nS2: {index:1 term:1}":                 "line 2: the logs begin at index 4 and at 1",
		"    7 8 9\nS1: 1 1 2\nS2:   1 2":                            "line 3: this log begins below index 8",
		"| Node | Last term | Last index |\n|-|-|-|\n| S1 | 1 | 5 |": "line 1: a table needs a column with the whole log",
		"server,index,term\nS1,1,1\nS1,2,1":                          "line 1: a table needs a column with the whole log",
		"S1: 4 5 5    4 4 4\nS2: 4 6 6 or 4 6 6":                     `line 2: "or" is not a term`,
		"Leader: 1 1\nFollower: 1\nLeader: 1 1\nFollower: 1 1":       `line 3: two servers are called "Leader"`,
		"first index: 10 11\nS1: 1":                                  `line 1: "first index" must be followed by one whole number`,
		"S1: 1\ncluster size: many":                                  `line 2: "cluster size" must be followed by one whole number`,
		"S1: 1 1 2 -> 1 1 3":                                         "line 1: the numbers are in several groups",
		"S1: [snapshot up to 2] 2 3\nS2: 1 1 2":                      "line 2: the logs begin at index 3 and at 1",
		"S1: 1 ? 2":                                                  "line 1: entry 2 is unknown",
		"S1: 1 - 2":                                                  "line 1: entry 2 is missing",
		"S1,1,,2\nS2,1":                                              "line 1: entry 2 is missing",
		"| S1 | | 2 |":                                               "line 1: entry 1 is missing",
		"S1: 1\nS1: 2":                                               `line 2: two servers are called "S1"`,
		"1 2 3\n1 1 2\n1 1":                                          "line 1: these numbers may be indexes or a log",
		strings.Repeat("n", 33) + ": 1":                              "line 1: a name can have at most 32 characters",
		"\x1b[31mred: 1":                                             `line 1: the name "\x1b[31mred" has a character that cannot be shown`,
	} {
		servers, err := logtext.Parse(text)
		if found := new(logtext.ParseError); !errors.As(err, &found) || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%.60q: %s, %v; want %s", text, show(servers), err, want)
		}
	}
}
