package fact

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

var (
	firstSeed = flag.Uint64("seed", 1, "the first seed of the random lines")
	seeds     = flag.Uint64("seeds", 5000, "how many random lines to try")
)

// factsOf returns the facts in a text, without where and how they were written.
func factsOf(text string) (facts []Fact) {
	f := (&Files{Now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC).UnixMicro()}).File("log")
	_, _ = f.Write([]byte(text))
	_ = f.Close()
	for _, s := range f.Ordered {
		s.EachFact(func(e *Fact) {
			if plain := *e; e.Kind != 0 {
				plain.Source, plain.Text, plain.Line, plain.Offset = nil, "", 0, 0
				facts = append(facts, plain)
			}
		})
	}
	return facts
}

var sentences = []string{
	"$A is starting a new election at term 40", "$A became pre-candidate at term 40", "$A became candidate at term 41",
	"$A became leader at term 41", "$A became follower at term 41", "raft.node: $A elected leader $B at term 41",
	"raft.node: $A lost leader $B at term 41", "raft.node: $A changed leader from $B to $A at term 41",
	"$A [logterm: 9, index: 70] sent MsgPreVote request to $B at term 40", "$A received MsgVoteResp rejection from $B at term 41",
	"$A [logterm: 9, index: 70, vote: 0] cast MsgVote for $B [logterm: 9, index: 71] at term 41",
	"$A [logterm: 9, index: 70, vote: $A] rejected MsgVote from $B [logterm: 8, index: 60] at term 41",
	"$A [logterm: 9, index: 70, vote: $A] ignored MsgPreVote from $B [logterm: 8, index: 60] at term 41: lease is not expired",
	"$A [term: 40] received a MsgApp message with higher term from $B [term: 41]",
	"$A [term: 41] ignored a MsgHeartbeat message with lower term from $B [term: 40]",
	"$A stepped down to follower since quorum is not active", "$A switched to configuration voters=(1 2 3)",
	"newRaft $A [peers: [], term: 40, commit: 9, applied: 0, lastindex: 70, lastterm: 9]",
	"became candidate at term 41, raft_id: 31, term: 41, tag: x", "starting a new election raft_id=31 term=40 tag=x",
	"broadcasting vote request, to: [32, 33], log_index: 70, log_term: 9, term: 41, type: MsgRequestVote, raft_id: 31, tag: x",
}

var junk = []string{
	`"`, "“", "”", "'", "`", "```", "**", "> ", "- ", " | ", "(", ")", "[", "]", "{", "}", ", ", ": ", "\t", " ", `\"`, `\n`, "<td>", "…", "日志：", "=",
	" INFO ", "[WARN] ", " I | ", " raft.go:77] ", " [n1,s1] ", " step -> ", " my log says ", " host app[12]: ", ` level=info `, ` msg="`,
	`{"level":"info",`, `"msg":"`, `{"text":"`, `{"log":"`, `["`, `"]`, " [k=v] ", "\x1b[0m ",
}

var times = []string{" 2026-03-02T06:20:01.5Z ", "[2026/03/02 14:20:01.500 +08:00] ", " I260302 06:20:01.500000 ", " Mar  2 06:20:01.500 "}

func TestJunkAroundASentenceLeavesItsFactTheSame(t *testing.T) {
	failures := 0
	for seed := *firstSeed; seed < *firstSeed+*seeds && failures < 5; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func(all ...string) string { return all[random.IntN(len(all))] }
		order := random.Perm(len(junk))
		some := func() (text string) {
			for range random.IntN(4) {
				text, order = text+junk[order[0]], order[1:]
			}
			return text
		}
		sentence := strings.NewReplacer("$A", pick("a7a7a7a7a7a7a7a7", "1c", "0x3"), "$B", pick("b8b8b8b8b8b8b8b8", "2")).Replace(pick(sentences...))
		at := pick("", pick(times...))
		// The space shows that the last number is whole.
		line := pick(some()+at+some()+sentence+" "+some()+pick("", `","n":1}`), some()+sentence+" "+some()+at)
		if got, want := factsOf(line), factsOf(at+sentence); len(want) == 0 || !reflect.DeepEqual(got, want) {
			failures++
			t.Errorf("%s\n got: %v\nwant: %v\nreplay: go test ./internal/explain/fact -run %s -seed %d -seeds 1", line, got, want, t.Name(), seed)
		}
	}
}

func TestNoCutGivesAFalseFact(t *testing.T) {
	const before = `{"level":"info","ts":"2026-03-02T06:20:01.5Z","msg":"a7a7a7a7a7a7a7a7 became follower at term 40"}` + "\n"
	for _, sentence := range sentences[:16] {
		sentence = strings.NewReplacer("$A", "a7a7a7a7a7a7a7a7", "$B", "b8b8b8b8b8b8b8b8").Replace(sentence)
		line := `{"level":"info","ts":"2026-03-02T06:20:01.5Z","msg":"` + sentence + `"}`
		want := factsOf(before + line)[1]
		for i := range line {
			for _, part := range []string{line[:i], line[i:]} {
				got := factsOf(before + part)[1:]
				if len(got) == 1 { // Its time and its writer may be missing.
					got[0].Untimed, got[0].Member = false, cmp.Or(got[0].Member, want.Member)
				}
				if (len(got) > 0 || strings.Contains(part, sentence)) && !slices.Equal(got, []Fact{want}) {
					t.Errorf("%s\n got: %v\nwant: %v", part, got, want)
				}
			}
		}
	}
}

// The messages and keys are those of raft-rs's src/raft.rs.
func TestRaftRsSaysTheSameUnderEachLogger(t *testing.T) {
	const voter = "[logterm: 9, index: 70, vote: 0] "
	loggers := []struct{ line, field string }{
		{"[2026-03-02T06:20:01.500Z INFO  raft::raft] %s, raft_id: 31%s", ", %s: %s"},
		{"Mar 02 06:20:01.500 INFO %s%s, raft_id: 31", ", %s: %s"},
		{"Mar 02 06:20:01.500 INFO %s%s, tag: peer_31", ", %s: %s"},
		{"raft_id: 31\n Mar 02 06:20:01.500 INFO %s%s", ", %s: %s"},
		{"2026-03-02T06:20:01.500000Z  INFO raft::raft: %s%s raft_id=31", " %s=%s"},
		{`{"msg":%q,"level":"INFO","ts":"2026-03-02T06:20:01.5Z","raft_id":31%s}`, ",%q:%q"},
		{`{"timestamp":"2026-03-02T06:20:01.5Z","level":"INFO","fields":{"message":"%s, raft_id: 31%s"},"target":"raft::raft"}`, ", %s: %s"},
		{"[2026/03/02 14:20:01.500 +08:00] [INFO] [raft.rs:1] [%q]%s [raft_id=31] [region_id=30]", " [%q=%q]"},
	}
	for rust, inGo := range map[string]string{
		"newRaft|last term=9|last index=70|term=12":           "[peers: [], term: 12, commit: 1, lastindex: 70, lastterm: 9]",
		"starting a new election|term=12":                     "is starting a new election at term 12",
		"became leader at term 12|term=12":                    "became leader at term 12",
		"stepped down to follower since quorum is not active": "stepped down to follower since quorum is not active",
		"[term 12] starts to transfer leadership to 32":       "[term 12] starts to transfer leadership to 20",
		"[term 12] received MsgTimeoutNow from 32 and starts": "[term 12] received MsgTimeoutNow from 20 and starts",

		"switched to configuration|config=Configuration { voters: {31, 32}, learners: {33} }":   "switched to configuration voters=(31 32) learners=(33)",
		"broadcasting vote request|to=[32]|log_index=70|log_term=9|term=12|type=MsgRequestVote": "[logterm: 9, index: 70] sent MsgVote request to 20 at term 12",
		"[logterm: 9, index: 70] sent request to 32|msg=MsgRequestVote|term=12":                 "[logterm: 9, index: 70] sent MsgVote request to 20 at term 12",
		"received votes response|term=12|type=MsgRequestVoteResponse|from=32|vote=false":        "received MsgVoteResp rejection from 20 at term 12",
		"received from 32|term=12|msg type=MsgRequestPreVoteResponse":                           "received MsgPreVoteResp from 20 at term 12",

		voter + "cast vote for 32 [logterm: 9, index: 71] at term 12|msg type=MsgRequestPreVote": voter +
			"cast MsgPreVote for 20 [logterm: 9, index: 71] at term 12",
		voter + "rejected vote from 32 [logterm: 9, index: 7] at term 12|msg type=MsgRequestVote": voter +
			"rejected MsgVote from 20 [logterm: 9, index: 7] at term 12",
		voter + "ignored vote from 32 [logterm: 9, index: 7]: lease is not expired|msg type=MsgRequestVote|msg_term=9|term=12": voter +
			"ignored MsgVote from 20 [logterm: 9, index: 7] at term 12",
		"received a message with higher term from 32|msg type=MsgAppend|message_term=13|term=12": "[term: 12] " +
			"received a MsgApp message with higher term from 20 [term: 13]",
		"ignored a message with lower term from 32|msg term=11|msg type=MsgHeartbeat|term=12": "[term: 12] " +
			"ignored a MsgHeartbeat message with lower term from 20 [term: 11]",
	} {
		parts, want := strings.Split(rust, "|"), factsOf("2026-03-02T06:20:01.5Z 1f "+inGo)
		for _, logger := range loggers {
			fields := ""
			for _, field := range parts[1:] {
				key, value, _ := strings.Cut(field, "=")
				fields += fmt.Sprintf(logger.field, key, value)
			}
			line := fmt.Sprintf(logger.line, parts[0], fields)
			if got := factsOf(line); len(want) != 1 || !reflect.DeepEqual(got, want) {
				t.Errorf("%s\n got: %v\nwant: %v", line, got, want)
			}
		}
	}
}

func TestProseIsNoFact(t *testing.T) {
	for _, line := range []string{
		"and then m2 became leader at term 5", "the node is starting a new election at term 5", "we keep starting a new election",
		"receive signal 15", "did you see slow fdatasync?", `level=info msg="waiting before starting an etcd server"`,
	} {
		if facts := factsOf(line); len(facts) > 0 {
			t.Errorf("%s: %v", line, facts)
		}
	}
}

func TestAMembersOwnIDShowsThatAConfigurationIsHexadecimal(t *testing.T) {
	facts := factsOf("101 switched to configuration voters=(102 103)&&(101 102)")
	if len(facts) != 1 || !slices.Equal(facts[0].Config.Voters, []uint64{0x102, 0x103}) {
		t.Errorf("got %v", facts)
	}
}
