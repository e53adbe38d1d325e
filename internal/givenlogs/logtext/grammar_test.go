package logtext_test

import (
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftplay/core/givenlogs"
	"raftplay/core/phrase"
	"raftplay/internal/givenlogs/logtext"
)

func written(servers []givenlogs.Server) string {
	return strings.ReplaceAll(logtext.Write(servers), "\n", "; ")
}

// withoutBrackets removes those around each log, which have a test of their own.
func withoutBrackets(logs string) string {
	return regexp.MustCompile(`: \[([^]]*)]`).ReplaceAllString(logs, ": $1")
}

// wantRead fails unless each text is read in one way, as its key says. What is ignored follows after "~".
func wantRead(t *testing.T, cases map[string][]string) {
	t.Helper()
	for want, texts := range cases {
		for _, text := range texts {
			reading, err := logtext.Read(text)
			got := written(reading.Servers)
			for _, part := range reading.Ignored {
				got += " ~ " + part.Text
			}
			if err != nil || withoutBrackets(got) != withoutBrackets(want) {
				t.Errorf("%q:\n got %s (error %v)\nwant %s", text, got, err, want)
			}
		}
	}
}

func TestOneLineCanStandForSeveralServers(t *testing.T) {
	wantRead(t, map[string][]string{
		"S1: 1 2 4; S2: 1 2 4; S3: 1 2 4; S4: 1": {
			"S1-S3: 1 2 4; S4: 1", "S1 - S3: 1 2 4\nS4: 1", "S1–S3 1 2 4\nS4 1", "S1-3: 1 2 4\nS4: 1", "S1..S3: 1 2 4\nS4: 1",
			"S1～S3：1 2 4\nS4：1", "S1 to S3: 1 2 4\nS4: 1", "S1到S3：1 2 4\nS4：1。", "S1, S2, S3: 1 2 4\nS4: 1", "S1,2,3: 1 2 4\nS4: 1",
			"S1/S2/S3: 1 2 4\nS4: 1", "S1, S2 and S3: 1 2 4\nS4: 1", "S1 S2 S3: 1 2 4\nS4: 1", "S1、S2和S3：1，2，4\nS4：1",
			"S1 & S2-S3: 1 2 4\nS4: 1", "S3-S1: 1 2 4\nS4: 1", "\"S1-S3\",1,2,4\nS4,1,,", "| S1, S2, S3 | 1 | 2 | 4 |\n| S4 | 1 | | |", "S1, ..., S3: 1 2 4\nS4: 1",
		},
		"a: 1; b: 1; c: 1; d: 2":                {"a-c: 1\nd: 2", "a, b, c: 1\nd: 2"},
		"(a): 1; (b): 1; (c): 1":                {"(a)-(c): 1"},
		"alice: 1 1; bob: 1 1; carol: [1]":      {"alice, bob: 1 1\ncarol: 1", "alice and bob: 1 1\ncarol: 1"},
		"Server 1: 1; Server 2: 1; Server 3: 1": {"Servers 1-3: 1", "Servers 1, 2 and 3: 1", "Server 1 to Server 3: 1"},
		"S1: 1; S2 (down): 1 1; S3 (down): 1 1": {"S1: 1\nS2, S3 (down): 1 1", "S1: 1\nS2-S3: 1 1 crashed"},
		"S1 (leader): 1 1; S2: 1 1":             {"S1 (leader), S2: 1 1"},
		"Leader (leader): 1 1; Follower 1: 1; Follower 2: 1": {
			"Leader: 1 1\nFollower: 1\nFollower: 1", "Leader: 1 1\n2 Followers: 1", "Leader: 1 1\nFollower x2: 1",
			"Leader: 1 1\nFollowers: 1\ncluster size: 3", "Leader: 1 1\nFollower 1: 1\nFollower 2: 1", "Leader [1,1], Follower [1], Follower [1]",
		},
		"S1: 1 1; S2: 1; S3: 1": {
			"3 servers\nS1: 1 1\nOthers: 1", "S1: 1 1, S2: 1, S3: 1", "S1: [1,1] S2: [1] S3: [1]", "S1=[1,1], S2=[1] and S3=[1].",
			"S1's log is [1, 1], S2's log is [1], and S3's log is [1].", "S1的日志是[1,1]，S2的日志是[1]，S3的日志是[1]。",
		},
	})
}

func TestMarksAreNoPartOfAName(t *testing.T) {
	wantRead(t, map[string][]string{
		"S1 (down): 1 1; S2: 1": {
			"S1 (failed): 1 1; S2: 1", "S1: 1 1 <- crashed; S2: 1", "S1: 1 1 ← has crashed\nS2: 1", "S1: 1 1 // dead\nS2: 1",
			"S1[offline] 1 1\nS2[up] 1", "S1（已宕机）：1 1\nS2：1", "S1: 1 1\nS2: 1\nS1 is down.", "down: S1\nS1: 1 1\nS2: 1",
			"S1: 1 1\nS2: 1\nS1宕机了", "S1: 1 1 - crashed\nS2: 1", "S1-down: 1 1\nS2: 1", "S1 alive=false log=[1 1]\nS2 alive=true log=[1]",
			"1 1\n1\nS1 has crashed", "S1: (down) 1 1\nS2: 1", "S1: [1 1 down]\nS2: 1",
		},
		"S1 (leader, term 3): 1; S2: 1 2": {
			"S1 (leader, term 3): 1; S2: 1 2", "S1 (leader of term 3): 1\nS2: 1 2", "Leader S1 (term=3): 1\nS2: 1 2",
			"S1: 1 (leader, currentTerm = 3)\nS2: 1 2", "S1: 1 <- leader in term 3\nS2: 1 2", "S1: 1\nS2: 1 2\nS1 is the leader in term 3.",
			"S1（领导者，任期3）：1\nS2：1 2", "S1: state=Leader term=3 log=[1]\nS2: state=Follower log=[1 2]", "Leader (S1), term 3: 1\nFollower (S2): 1 2",
			"S1:\n  role: leader\n  term: 3\n  log: [1]\nS2:\n  log: [1, 2]", "S1: term 3, [1], leader\nS2: [1, 2]",
			"| Server | Role | Term | Log |\n|-|-|-|-|\n| S1 | leader | 3 | 1 |\n| S2 | follower | | 1, 2 |",
			"server,term,role,1,2\nS1,3,leader,1,\nS2,,,1,2", "[S1] leader, term: 3, log: [1]\n[S2] log: [1, 2]",
			`{"S1": {"state": "leader", "currentTerm": 3, "log": [1]}, "S2": {"log": [1, 2]}}`,
			`[{"id": "S1", "isLeader": true, "term": 3, "log": [{"term": 1}]}, {"id": "S2", "log": [{"term": 1}, {"term": 2}]}]`,
		},
		"S1 (term 3): 1; S2 (term 3): 1 2": {
			"S1: 1\nS2: 1 2\n当前任期：3", "current term: 3\nS1: 1\nS2: 1 2", "S1: 1\nS2: 1 2\nThe current term is 3.", "term = 3\nS1: 1\nS2: 1 2",
			`{"currentTerm": 3, "logs": [[1], [1, 2]]}`, "当前任期为3；S1：1；S2：1 2", "Node Term Log\nS1 3 1\nS2 3 1 2",
		},
		"S1: 1; S2 (term 0): -":                                {"S1: 1\nS2 (term 0): -", `{"S1": {"log": [1]}, "S2": {"term": 0, "log": []}}`},
		"S1: 1; S2 (leader): 1 2":                              {"S1: 1\nS2: 1 2\nleader: S2", "Leader is S2\nS1: 1\nS2: 1 2", "S1: 1\nS2: 1 2\nS2是leader"},
		"S1: 1; S2: 1 2; S3: ?; S4: ?; S5: ?":                  {"S1: 1\nS2: 1 2\ncluster size: 5", "Consider a Raft cluster with five servers.\nS1: 1\nS2: 1 2", "共5个节点\n1\n1 2"},
		"S1: 1 1; S2: 1 ~ (partitioned)":                       {"S1 (partitioned): 1 1\nS2: 1", "S1: 1 1 (partitioned)\nS2: 1", "S1(partitioned) 1 1\nS2 1", "S1: [1, 1](partitioned)\nS2: [1]"},
		"S1: 1 1; S2: 1 ~ not down":                            {"S1 (not down): 1 1\nS2: 1", "S1: 1 1 not down\nS2: 1"},
		"S1: 1 1; S2: 1 ~ old leader":                          {"S1 (old leader): 1 1\nS2: 1", "S1: 1 1 <- old leader\nS2: 1"},
		"S1: 1 1; S2: 1 ~ after S1 crashed":                    {"S1: 1 1\nS2: 1 <- after S1 crashed"},
		"S1: 1 1; S2: 1 ~ same as the leader":                  {"S1: 1 1 same as the leader\nS2: 1", "S1: 1 1 # same as the leader\nS2: 1"},
		"S1: 1 1; S2: 1 ~ commitIndex=2":                       {"S1: 1 1 commitIndex=2\nS2: 1", "S1 (commitIndex=2): 1 1\nS2: 1", "S1: [1, 1], commitIndex=2\nS2: 1"},
		"S1: 1 1; S2: 1 ~ *":                                   {"S1*: 1 1\nS2: 1", "S1: 1 1*\nS2: 1"},
		"Old leader (follower): 1 1; New leader (leader): 1 2": {"Old leader: 1 1\nNew leader: 1 2"},
		// Neither leader need be the latest one.
		"S1: 1 1; S2: 1 2": {"S1 (leader): 1 1\nS2 (leader): 1 2"},
	})
}

func TestMarksAndCommandsInOtherLinesReachTheirServers(t *testing.T) {
	wantRead(t, map[string][]string{
		"S1 (down): 1 1; S2: 1": {
			"S1: (down)\n  1 1\nS2:\n  1", "S1: crashed\nindex: 1 2\nterm: 1 1\nS2: 1", `{"S1": (down) [1, 1], "S2": [1]}`,
		},
		"S1 (term 3): 1 1; S2 (term 2): 1":                   {"S1: term 3\n  log: [1, 1]\nS2: term 2\n  log: [1]", "S1: term 3\n  1 1\nS2: term=2\nlog: 1"},
		"S1 (term 3): 1; S2 (term 3): 1; S3: 1":              {"S1, S2:\n  term: 3\n  log: [1]\nS3: 1"},
		`S1: 1:"a" 1:"b"; S2: 1:"a"`:                         {"S1: 1 1\nS2: 1\nS1 commands: a b\nS2 commands: a"},
		"S1: 1 1; S2: 1 1 ~ S3 commands: a b":                {"S1: 1 1\nS2: 1 1\nS3 commands: a b"},
		"Follower 1 (down): 1 1; Follower 2: 1":              {"Follower 1 (down) 1 1\nFollower 2: 1", "Follower 1 (down)\t1\t1\nFollower 2\t1"},
		"first index: 10; S1: 3 3; S2: 3 ~ Index number":     {"Index number: 10 11 12\nS1: 3 3\nS2: 3"},
		"A: 1 1; B (down): 1":                                {"2 servers, B is down\nA: 1 1\nB: 1", "2个节点，B宕机\nA: 1 1\nB: 1", "n=2, A: 1 1\nB (down): 1"},
		"S1 (term 3): 1 1; S2: 1 ~ my":                       {"S1 my term 3 log [1 1]\nS2 log [1]"},
		"Leader (leader): 2 3; Follower: 1 1; Candidate: 2":  {"Leader 2 3\nFollower 1 1\nCandidate 2"},
		"alice: 1 1; bob: 1 ~ Missing entries 3, 4":          {"alice: 1 1\nbob: 1\nMissing entries 3, 4"},
		"first index: 10; S1: 3 3; S2: 3 ~ LSN":              {"LSN 10 11 12\nS1 3 3\nS2 3"},
		"S1 (leader, term 3): 1 1; S2 (term 3): 1":           {"term=3, leader=S1\nS1: 1 1\nS2: 1"},
		"Leader (leader): 1 1; follower 1: 1; follower 2: 1": {"Leader: 1 1\n3 servers, 2 followers: 1"},
		"S1: 1 1; S2: 1 ~ down":                              {"S1: 1 1\nS2: 1\nstate: down"},
		"S1: 1 1; S2: 1 ~ top":                               {"top 1 2 3\nS1 1 1\nS2 1"},
		"S1: 1 1; S2: 1 ~ 7":                                 {"id=7 S1 log=[1 1]\nS2 log=[1]"},
		"S1: 1 1; S2: 1 ~ 1 leader ~ 2 followers":            {"1 leader, 2 followers\nS1: 1 1\nS2: 1"},
		"S1: 1 1; S2: ?; S3: ? ~ 2 down":                     {"S1: 1 1\n3 servers, 2 down"},
		"S1: 1 1; S2: ?; S3: ? ~ (2 crashed)":                {"3 servers (2 crashed)\nS1: 1 1"},
		"S1: 1 1; S2: 1 ~ 2 followers are down":              {"S1: 1 1\nS2: 1\n2 followers are down"},
	})
}

func TestOnlyAWholePhraseThatStatesSomethingCounts(t *testing.T) {
	cases := map[string][]string{}
	for _, phrase := range []string{"stepped down", "append failed", "AppendEntries failed", "leader?", "down?", "failed attempt"} {
		cases["S1: 1 1; S2: 1 ~ "+phrase] = []string{"S1 (" + phrase + "): 1 1\nS2: 1", "S1: 1 1 <- " + phrase + "\nS2: 1"}
	}
	for _, sentence := range []string{"S1 steps down", "S1 is down?", "Can S2 become leader?", "Is S2 the leader?", "Committed entries: 1 1"} {
		cases["S1: 1 1; S2: 1 ~ "+sentence] = []string{"S1: 1 1\nS2: 1\n" + sentence}
	}
	for _, past := range []string{"voted in term 1", "was leader in term 1 briefly", "elected for term 1", "曾是任期1的leader"} {
		cases["S1: 1 1; S2: 1 ~ "+past] = []string{
			"S1 (" + past + "): 1 1\nS2: 1", "S1: 1 1 <- " + past + "\nS2: 1", "S1: 1 1 " + past + "\nS2: 1", "S1 " + past + ": 1 1\nS2: 1",
		}
	}
	cases["S1: 1 1; S2: 1 ~ crashed ~ restarted"] = []string{"S1: 1 1 (crashed, restarted)\nS2: 1"}
	cases["S1: 1 1; S2: 1 ~ ✓ 匹配"] = []string{"S1: 1 1 ✓ 匹配\nS2: 1"}
	cases[`S1: 1:"a" 2:"b"; S2: 1:"a" 2:"b" ~ (stale)`] = []string{"S1: 1:a 2:b\nS2: 1:a 2:b (stale)"}
	cases["S1 (down): 1 1; S2: 1"] = []string{"S1 (has just gone down): 1 1\nS2: 1"}
	wantRead(t, cases)
}

func TestRowsOfIndexesCanStandAnywhere(t *testing.T) {
	wantRead(t, map[string][]string{
		"S1: 1 1 2; S2: 1 3": {
			"S1: 1 1 2\nS2: 1 3\nidx: 1 2 3 4", "S1: 1 1 2\nlog index 1 2 3\nS2: 1 3", "S1: 1 1 2\nS2: 1 3\n    1 2 3 <- index",
			"日志索引：1 2 3\nS1：1 1 2\nS2：1 3", "S1:\nindex: 1 2 3\nterm: 1 1 2\nS2:\nindex: 1 2\nterm: 1 3", "S1\n1 1 2\nS2\n1 3",
			"S1,S2\n1,1\n1,3\n2,", "| S1 | S2 |\n|-|-|\n| 1 | 1 |\n| 1 | 3 |\n| <font color=red>2</font> | |",
			"index,S1,S2\n1,1,1\n2,1,3\n3,2,", "Index  S1  S2\n1      1   1\n2      1   3\n3      2", "Machine,1,2,3\nS1,1,1,2\nS2,1,3,",
			"| Server | Index 1 | Index 2 | Index 3 |\n|-|-|-|-|\n| S1 | T1 | T1 | T2 |\n| S2 | T1 | T3 | - |", "index: 1 2 3 ...\nS1: 1 1 2\nS2: 1 3",
			"index 0 1 2 3\nS1 0 1 1 2\nS2 0 1 3", "// S1: 1 1 2\n// S2: 1 3", "S1 terms: 1 1 2\nS2 terms: 1 3", "S1: 1 -> 1 -> 2\nS2: 1 -> 3",
			"┌────┬───┬───┬───┐\n│ S1 │ 1 │ 1 │ 2 │\n├────┼───┼───┼───┤\n│ S2 │ 1 │ 3 │   │\n└────┴───┴───┴───┘",
			"1 1 2  S1\n1 3    S2", "S1: 1-1-2\nS2: 1-3",
			"S1: [term 1] [term 1] [term 2]\nS2: [term 1] [term 3]", "S1: term1, term1, term2\nS2: term1, term3", "S1: [1 1 2\nS2: [1 3]",
		},
		"first index: 10; S1: 3; S2: 3 3 4": {
			"    10 11 12  <- log entry #\nS1:  3\nS2:  3  3  4", "first index: 10\nS1: 3\nS2: 3 3 4", "first index: 10; 3; 3 3 4", "S1: ... 3\nS2: ... 3 3 4\nindexes start at 10",
			"S1: (10,3)\nS2: (10,3) (11,3) (12,4)", "S1: 3.10\nS2: 3.10 3.11 4.12", "索引从10开始\nS1: 3\nS2: 3 3 4",
			"S1 lastIncludedIndex=9 log=[3]\nS2 lastIncludedIndex=9 log=[3 3 4]",
		},
		"first index: 10; S1: 3; S2: 3 3 4 ~ Question 2:": {"Question 2:\n    10 11 12\nS1: 3\nS2: 3 3 4"},
		"first index: 10; S1: 3; S2: 3 3 4 ~ Q2:":         {"Q2:\n    10 11 12\nS1: 3\nS2: 3 3 4"},
		"alpha: 1 1; beta: 1 1 2":                         {"alpha:\n  1 1\nbeta:\n  1 1 2"},
		"first index: 0; S1: 1 1; S2: 1":                  {"index 0 1\n1 1\n1", "    0 1\nS1: 1 1\nS2: 1", "S1: {index: 0, term: 1} {index: 1, term: 1}\nS2: {index: 0, term: 1}"},
	})
}

func TestEntriesCanHaveIndexesAndCommands(t *testing.T) {
	wantRead(t, map[string][]string{
		"S1: 1 1 3; S2: 1": {
			"S1: 1.1 1.2 3.1\nS2: 1.1", "S1: 1.1 1.2 3.3\nS2: 1.1", "S1: 1.1 2.1 3.3\nS2: 1.1", "S1: (1,1) (2,1) (3,3)\nS2: (1,1)",
			"S1: [(1, 1), (1, 2), (3, 3)]\nS2: [(1, 1)]", "S1: <1,1> <2,1> <3,3>\nS2: <1,1>", "S1: 1/1 1/2 3/3\nS2: 1/1", "S1: [1:T1][2:T1][3:T3]\nS2: [1:T1]",
			"S1: [idx=1,term=1] [idx=2,term=1] [idx=3,term=3]\nS2: [idx=1,term=1]", "S1 1:1 2:1 3:3\nS2 1:1", "S1: 1(1) 2(1) 3(3)\nS2: 1(1)",
			"S1:\n  Index: 1, Term: 1\n  Index: 2, Term: 1\n  Index: 3, Term: 3\nS2:\n  Index: 1, Term: 1",
			"S1: index 1 term 1 | index 2 term 1 | index 3 term 3\nS2: index 1 term 1", "S1: [(任期1, 索引1), (任期1, 索引2), (任期3, 索引3)]\nS2: [(任期1, 索引1)]",
		},
		`S1: 1:"x=5" 2:"y=1"; S2: 1:"x=5"`: {
			"S1: 1:x=5 2:y=1\nS2: 1:x=5", "1:x=5 2:y=1\n1:x=5", "S1 1:x=5 2:y=1\nS2 1:x=5", "S1: 1(x=5) 2(y=1)\nS2: 1(x=5)", "S1: 1 (x=5) 2 (y=1)\nS2: 1 (x=5)",
			"S1: (1, x=5) (2, y=1)\nS2: (1, x=5)", "S1: [1, x=5], [2, y=1]\nS2: [1, x=5]", "S1: x=5(1) y=1(2)\nS2: x=5(1)", "S1: 1 x=5 2 y=1\nS2: 1 x=5",
			"S1: [T1:x=5] [T2:y=1]\nS2: [T1:x=5]", "S1 | 1 x=5 | 2 y=1\nS2 | 1 x=5 |", "S1: 1 2\n    x=5 y=1\nS2: 1\ncmd: x=5", "S1: x=5@1 y=1@2\nS2: x=5@1",
			`{"S1": [{"term": 1, "command": "x=5"}, {"term": 2, "command": "y=1"}], "S2": [{"term": 1, "command": "x=5"}]}`,
			"{\n  \"S1\": [\n    {\n      \"term\": 1,\n      \"command\": \"x=5\"\n    },\n    {\n      \"term\": 2,\n      \"command\": \"y=1\"\n    }\n  ],\n" +
				"  \"S2\": [\n    {\n      \"command\": \"x=5\",\n      \"term\": 1\n    }\n  ]\n}",
			"S1: [LogEntry(term=1, command='x=5'), LogEntry(term=2, command='y=1')]\nS2: [LogEntry(term=1, command='x=5')]",
			"S1: [Entry { term: 1, cmd: \"x=5\" }, Entry { term: 2, cmd: \"y=1\" }]\nS2: [Entry { term: 1, cmd: \"x=5\" }]",
			"- name: S1\n  log:\n    - term: 1\n      command: x=5\n    - term: 2\n      command: y=1\n- name: S2\n  log:\n    - term: 1\n      command: x=5",
			"S1\n| Index | Term | Command |\n|-|-|-|\n| 1 | 1 | x=5 |\n| 2 | 2 | y=1 |\nS2\n| Index | Term | Command |\n|-|-|-|\n| 1 | 1 | x=5 |",
			"S1: [{x=5 1} {y=1 2}]\nS2: [{x=5 1}]", `S1: [[1, "x=5"], [2, "y=1"]]` + "\n" + `S2: [[1, "x=5"]]`,
		},
		`S1: 1:"100" 1:"101" 2:"7"; S2: 1:"100"`: {
			"S1: [{Term:1 Command:100} {Term:1 Command:101} {Term:2 Command:7}]\nS2: [{Term:1 Command:100}]",
			"S1: {Term:1 Command:100} {Term:1 Command:101} {Term:2 Command:7}\nS2: {Term:1 Command:100}",
			"[{1 100} {1 101} {2 7}]\n[{1 100}]", "[{<nil> 0} {100 1} {101 1} {7 2}]\n[{<nil> 0} {100 1}]", "[[{1 100} {1 101} {2 7}] [{1 100}]]",
			"S1 log=[{0 0 <nil>} {1 1 100} {2 1 101} {3 2 7}]\nS2 log=[{0 0 <nil>} {1 1 100}]", "map[S1:[{1 100} {1 101} {2 7}] S2:[{1 100}]]",
			"S1: []raft.LogEntry{raft.LogEntry{Term:1, Command:100}, raft.LogEntry{Term:1, Command:101}, raft.LogEntry{Term:2, Command:7}}\n" +
				"S2: []raft.LogEntry{raft.LogEntry{Term:1, Command:100}}",
		},
		`S1: 1:"add" 2:"mov"; S2: 1:"add"`:                    {"S1: 1 add 2 mov\nS2: 1 add", "S1: 1add 2mov\nS2: 1add"},
		`S1: 1:"set x 5" 2:"set y 6"; S2: 1:"set x 5"`:        {"S1: 1 set x 5, 2 set y 6\nS2: 1 set x 5", "S1: [{1 set x 5} {2 set y 6}]\nS2: [{1 set x 5}]"},
		`S1: 1:"leader down" 2:"term 3"; S2: 1:"leader down"`: {`S1: 1:"leader down" 2:"term 3"; S2: 1:"leader down"`},
		`S1: 1:"x←3" 2; S2: 1:"x←3"`:                          {"S1: 1:x←3 2\nS2: 1 x←3"},
		"S1: 1 2; S2: 1 ~ (term, index)":                      {"(term, index)\nS1: 1.1 2.2\nS2: 1.1"},
		"S1: 1 1; S2: 1 ~ Entries are index.term":             {"Entries are index.term\nS1: 1.1 2.1\nS2: 1.1"},
	})
}

func TestWhatIsNoLogIsNamedAsIgnored(t *testing.T) {
	const logs = "S1: 1 1\nS2: 1"
	cases := map[string][]string{}
	for _, line := range []string{
		"Given these logs:", "Question 3:", "Figure 7", "Page 5", "hello world", "commitIndex: 2", "nextIndex: 3 2 2", "# Question 2", "^",
		"Which servers can win the election for term 3?", "(a) Can S1 be elected?", "Figure 7: Raft logs", "3 servers are shown in part below",
		"S1 crashes after it has sent entry 2", "以下哪些节点可以当选?", "// S3: 1 2", "Q3 (10 points):", "Term 2: S1 is leader", "(3 more servers are not shown)",
		"Missing entries 3, 4", "S2 needs 2, 3", "S1 crashes before S2 gets [1,y=2]", "2 servers crashed", "2 are down",
		"Initially, term = 0",
	} {
		cases["S1: 1 1; S2: 1 ~ "+line] = []string{line + "\n" + logs}
		if !strings.HasPrefix(line, "Q") {
			cases["S1: 1 1; S2: 1 ~ "+line] = []string{line + "\n" + logs, logs + "\n" + line}
		}
	}
	cases["S1: 1 1; S2: 1 ~ missing indexes 3, 4, 5"] = []string{logs + "\nmissing indexes 3, 4, 5"}
	cases["server 0: 1 1; server 1: 1 ~ 2024/05/01 12:00:00 ~ raft.go:12 ~ 2024/05/01 12:00:01 ~ raft.go:12"] = []string{
		"2024/05/01 12:00:00 raft.go:12: server 0 log: [1 1]\n2024/05/01 12:00:01 raft.go:12: server 1: [1]",
	}
	cases["S1: 1 1; S2: 1 ~ Commit: 1 ~ Comment: slow"] = []string{"|Server|Log|Commit|Comment|\n|-|-|-|-|\n|S1|1 1|1||\n|S2|1||slow|"}
	wantRead(t, cases)
}

func TestLogsAreFoundInWhatSurroundsThem(t *testing.T) {
	wantRead(t, map[string][]string{
		"n1: 1 1 2; n2: 1 3": {
			"&emsp;n1: 1 1 2<br>\n&emsp;n2: 1 3<br>", " * <p>n1 1 1 2\n * <p>n2 1 3", "//n1: 1 1 2\n//n2: 1 3", "> n1: 1 1 2\n>\n> n2: 1 3",
			"{:n1 [1 1 2]\n :n2 [1 3]})", "│ │ n1: 1 1 2 │ │\n│ │ n2: 1 3   │ │", "n1 | 1 1 2\nn2 | 1 3\n-----1--2--3---> index",
			"n1: [_][1][1][2]\n     0  1  2  3\nn2: [_][1][3]\n     0  1  2", "n1: ...1 1 2\nn2: ...1 3",
		},
		"n1: 1 1 2; n2: 1 3 ~ const followers":                           {"const followers = { n1: [1, 1, 2], n2: [1, 3] };"},
		"n1: -; n2: 1 3 ~ (1)":                                           {"(1) n1 |\n    n2 | 1 3"},
		"S1: 1 2; log2: 1 2; log3: 1":                                    {"log: 1 2; log2: 1 2; log3: 1"},
		"n1: 1 1 2; n2: 1 3 ~ func check() {":                            {"func check() {\n// n1: 1 1 2\n// n2: 1 3"},
		"n1: 1 1 2; n2: 1 3 ~ ↑ prevLogIndex=2":                          {"n1: 1 1 2\n   ↑ prevLogIndex=2\nn2: 1 3"},
		"n1: 1 1 2; n2: 1 3 ~ (leader) ~ (crashed)":                      {"n1: 1, (leader) 1, (crashed) 2\nn2: 1 3"},
		"n1: 1 1 2; n2: 1 3 ~ n1 sends: entries=[1, 2]":                  {"n1: 1 1 2\nn2: 1 3\nn1 sends: entries=[1, 2]"},
		"n1 (leader): 1 1 2; n2: 1 3 ~ (a) Which one is newer? ~ 4. Two": {"4. Two logs: n1 (leader): 1 1 2; n2: 1 3. (a) Which one is newer?"},
		"S1 (leader, term 4): 1 1 2; b: 1 3 ~ Role":                      {"index 1 2 3 Role\n      1 1 2 Leader for term 4\n    b 1 3   Follower"},
		"(L): 1 1 2; (F): 1 3":                                           {"idx      1 2 3\nterm (L) 1 1 2\nterm (F) 1 3"},
		`n1: 1:"A" 2:"B"; n2: 1:"A"`:                                     {"n1: [A:T1, B:T2]\nn2: [A:T1]"},
		`2: 1:"70" 1:"80"; 3: 1:"70" ~ rf. ~ rf.`:                        {"curNode:2 rf.log[[{1 70} {1 80}]]\ncurNode:3 rf.log[[{1 70}]]"},
		"node 1: 1 1; node 2: 1 ~ 10:00:00 ~ sent entries to node 2 ~ 10:00:01 ~ node 1 got reply 7 ~ 10:00:02 ~ grew to 1": {
			"10:00:00 node 1 sent entries to node 2, log: [1 1]\n10:00:01 node 1 got reply 7\n10:00:02 node 2 log grew to 1 entry: [1]",
		},
		"The leader (leader): 1 1 2; the follower: 1 3": {"The leader's log is\n1 1 2; the follower's is 1 3."},
	})
}

func TestNotesSayHowPartsWereTaken(t *testing.T) {
	for text, want := range map[string]string{
		"S1: 1.1 1.2 3.1":                             `"3.1" is number 1 among the entries of term 3.`,
		"S1: (1,1) (2,1) (3,2)":                       `"(3,2)" is the entry at index 3, with term 2.`,
		"S1: 0 1 1\nS2: 0 1":                          "a placeholder at index 0",
		"S1: ... 3\nS2: ... 3 3":                      "The dots are taken for entries that all servers have.",
		"S1 (leader): 1\nS2 (leader): 1":              "S1 and S2 do not count as leaders",
		"S1 (leader, down): 1\nS2: 1 2":               "which is not so for S1.",
		"S1: 1 3\nS2: 1 2\nS2 leader in term 2":       "write S2 (leader, term 2) before its log",
		"S1: 1\nS2: 1\nLater on, S3 wins an election": "The text also mentions S3, but gives no log.",
		"S1: 1:a 2:b\nS2: 1:a 2:x":                    "count up like indexes, but they are taken for terms",
		"S1: 1 2 3\nS2: 1 2":                          "count up like indexes, but they are taken for terms",
		"S1 (slow): 1\nS2: 1 <- hm":                   `Ignored: "(slow)" and "hm".`,
	} {
		reading, err := logtext.Read(text)
		if got := phrase.Paragraph(reading.Remarks()...).String(); err != nil || !strings.Contains(got, want) {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}

func TestNumbersThatAreKnownToBeTermsAreNotDoubted(t *testing.T) {
	for _, text := range []string{
		"S1: [t1:a][t2:b][t3:c]\nS2: [t1:a][t2:x]",
		"index: 1 2 3\nS1: [1:a][2:b][3:c]\nS2: [1:a][2:x]",
		"(term, command)\nS1: (1, a) (2, b) (3, c)\nS2: (1, a) (2, x)",
		"S1 (term 2): (1, 1) (2, 2) (3, 3)",
	} {
		reading, err := logtext.Read(text)
		if remarks := phrase.Paragraph(reading.Remarks()...).String(); err != nil || strings.Contains(remarks, "count up") {
			t.Errorf("%q: %s, error %v", text, remarks, err)
		}
	}
}

func TestAChoiceNamesEachRowThatItChanges(t *testing.T) {
	_, err := logtext.Read("S1: 1 1\nS2: 1\nmajority: 2\nscore: 3")
	doubt, isRefused := errors.AsType[*logtext.ParseError](err)
	if !isRefused {
		t.Fatalf("error %v", err)
	}
	const want = `"majority: 2" is no server. "score: 3" is no server.`
	if got := phrase.Paragraph(doubt.Choices[1].Meaning...).String(); got != want {
		t.Errorf("got %s", got)
	}
}

// The page has a writer of its own, which logText.test.ts tries on the same texts.
func TestWrittenLogsAreReadInOneWayAndWrittenAgain(t *testing.T) {
	file, err := os.ReadFile("testdata/written.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(file)) {
		text := strings.TrimSpace(line)
		wantRead(t, map[string][]string{text: {text, strings.ReplaceAll(text, "; ", "\n")}})
		if servers, _ := logtext.Parse(text); written(servers) != text {
			t.Errorf("%s is written as %s", text, written(servers))
		}
	}
}

func TestAmbiguousTextsAreReadInEachWay(t *testing.T) {
	for _, c := range []struct {
		text string
		// isNew means that no stored lesson has the text, because version 0.3 refused it.
		isNew   bool
		choices []string
	}{
		{"S1: 234; S2: 25; S3: 25", false, []string{"S1: [234]; S2: [25]; S3: [25]", "S1: 2 3 4; S2: 2 5; S3: 2 5"}},
		{"S1: 11\nS2: 112", true, []string{"S1: [11]; S2: [112]", "S1: 1 1; S2: 1 1 2"}},
		{"S1: 1112233 33\nS2: 1", true, []string{"S1: 1 1 1 2 2 3 3 3 3; S2: 1"}},
		{"S1: 1 1\nS2: 1 3\nAnswer: 1 3", false, []string{"S1: 1 1; S2: 1 3; Answer: [1 3]", "S1: 1 1; S2: 1 3"}},
		{"S1: 1 1\n    2 2\nS2: 1 1\nS3: 1", false, []string{"S1: 1 1; S4: 2 2; S2: 1 1; S3: 1", "S1: 1 1 2 2; S2: 1 1; S3: 1"}},
		{"S1: [{1 101}]", false, []string{"S1: 1 101", `S1: 1:"101"`}},
		{"S1: 1.1 2.1\nS2: 1.1", true, []string{"S1: 1 2; S2: 1", "S1: 1 1; S2: 1"}},
		{"[{1 5} {1 7} {2 9}]", true, []string{`S1: 1:"5" 1:"7" 2:"9"`, `S1: 5:"1" 7:"1" 9:"2"`}},
		{"1 2 3\n1 1 2\n1 1", true, []string{"S1: 1 2 3; S2: 1 1 2; S3: 1 1", "S1: 1 1 2; S2: 1 1"}},
		{"a: 1 1\nb: 1\n1 2", false, []string{"a: 1 1; b: 1; S3: 1 2", "a: 1 1; b: 1", "a: 1 1; b: 1 1 2"}},
		{"S1: 1 1 1\nS2: 1\nÍndice: 1 2 3", false, []string{"S1: 1 1 1; S2: 1; Índice: [1 2 3]", "S1: 1 1 1; S2: 1"}},
		{"S1: 1 1\nS2: 1\nmajority: 2", false, []string{"S1: 1 1; S2: 1; majority: [2]", "S1: 1 1; S2: 1"}},
		{"S1: 1 1\nS2: 1\nleader: 1", false, []string{"S1: 1 1; S2: 1; leader (leader): 1", "S1 (leader): 1 1; S2: 1"}},
		{"S1: 1 1\nS2: down", false, []string{"S1: 1 1; S2 (down): -", "S1: 1 1; S2 (down): ?"}},
		{"S1: 1 1\nFollower: down", false, []string{"S1: 1 1; Follower (down): -", "S1: 1 1; Follower (down): ?"}},
		{"S1: 1 1\nS2 is down", true, []string{"S1: 1 1; S2 (down): -", "S1: 1 1; S2 (down): ?"}},
		{"S1: 1 1\nFollowers: 1", false, []string{"cluster size: 2; S1: 1 1; Followers: [1]", "S1: 1 1; Follower 1: [1]; Follower 2: [1]"}},
		{"[1:a][2:b][3:c]\n[1:a][2:x]", true, []string{`S1: 1:"a" 2:"b" 3:"c"; S2: 1:"a" 2:"x"`}},
		{"S1: [1][2][3]\nS2: [1][2]", false, []string{"S1: 1 2 3; S2: 1 2", "S1: 1 1 1; S2: 1 1"}},
		{"S1: [1:a][2:b][3:c]\nS2: [1:a]", true, []string{`S1: 1:"a" 2:"b" 3:"c"; S2: 1:"a"`, `S1: 1:"a" 1:"b" 1:"c"; S2: 1:"a"`}},
		{"S1: [1:a][2:b]\nS2: [1:a][2:x]", true, []string{`S1: 1:"a" 2:"b"; S2: 1:"a" 2:"x"`}},
		{"Leader: 1 1\nFollower: 1\nFollower after: 1 1", false, []string{
			"Leader (leader): 1 1; Follower: [1]; Follower after: [1 1]", "Leader (leader): 1 1; Follower: [1]",
		}},
		{"S1: 1\nS2: 1\ndown: 2", false, []string{"S1: 1; S2: 1; S3 (down): 2", "S1: 1; S2 (down): 1"}},
		{"Follower 1 1 2\nFollower 2 1", true, []string{"Follower 1: [1 1 2]; Follower 2: [2 1]", "Follower 1: [1 2]; Follower 2: [1]"}},
		{"Follower 1 1\nFollower 2 (down) 1", false, []string{"Follower: [1 1]; Follower 2 (down): 1", "Follower 1: [1]; Follower 2 (down): 1"}},
		{"S1: 1 1\nS2: 1\nslow one 1 1", false, []string{"S1: 1 1; S2: 1; slow one: [1 1]", "S1: 1 1; S2: 1"}},
		{"Node 0 1 2\nNode 1 1 1", false, []string{"Node 0: [1 2]; Node 1: [1 1]", "first index: 0; Node 1: [1 1]"}},
		{"编号: 7 8 9\nS1: 3 3\nS2: 3", false, []string{"编号: [7 8 9]; S1: 3 3; S2: 3", "first index: 7; S1: 3 3; S2: 3"}},
		{"Leader: none\nS1: 1\nS2: 1", false, []string{"Leader (leader): -; S1: 1; S2: 1", "S1: 1; S2: 1"}},
		{"S1: 7:a 8:b 9:c\nS2: 7:a 8:x", true, []string{`S1: 7:"a" 8:"b" 9:"c"; S2: 7:"a" 8:"x"`}},
		{"S1: [1][2][3] (term 2)\nS2: [1]", false, []string{"S1 (term 2): 1 2 3; S2: 1", "S1 (term 2): 1 1 1; S2: 1"}},
		{"S1 (term 2): [7][8][9]", false, []string{"S1 (term 2): 7 8 9", "first index: 7; S1 (term 2): 1 1 1"}},
		{"S1 (term 1): 0 0 1\nS2: 0", true, []string{"S1 (term 2): 1 1 2; S2: 1"}},
	} {
		reading, err := logtext.Read(c.text)
		doubt, isRefused := errors.AsType[*logtext.ParseError](err)
		if !isRefused || doubt.IsInStoredLessons == c.isNew {
			t.Errorf("%q: %s, error %#v", c.text, written(reading.Servers), err)
			continue
		}
		var got []string
		for _, choice := range doubt.Choices {
			got = append(got, written(choice.Servers))
			wantRead(t, map[string][]string{written(choice.Servers): {written(choice.Servers), logtext.Write(choice.Servers)}})
		}
		if !slices.Equal(got, c.choices) {
			t.Errorf("%q: %q, want %q", c.text, got, c.choices)
		}
	}
}
