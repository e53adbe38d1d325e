package explain

import (
	"fmt"
	"testing"

	"raftplay/internal/explain/trouble"
)

// firstIs compares the kind, the members and the count of the first finding.
func (a answer) firstIs(t *testing.T, want string) {
	t.Helper()
	if len(a.findings) == 0 || fmt.Sprint(a.findings[0].Kind, a.findings[0].Members, a.findings[0].Count) != ids.Replace(want) {
		t.Errorf("want %s, got %s:\n%s", want, a.kinds(), a.report)
	}
}

func TestLinesInUnbalancedQuotes(t *testing.T) {
	for _, around := range []string{
		`"raft2026/03/02 06:20:0%d INFO: %s`,
		"* “2026-03-02 06:20:0%d.5 I | raft: **%s**",
		`03-02T06:20:0%d.5Z","logger":"raft","msg":"%s`,
	} {
		var log string
		for round := range 2 {
			log += fmt.Sprintf(around+"\n", 1+2*round, fmt.Sprint("$A is starting a new election at term ", 40+round))
			log += fmt.Sprintf(around+"\n", 1+2*round, fmt.Sprint("$A became candidate at term ", 41+round))
		}
		a := answerTo(ids.Replace(log))
		a.firstIs(t, "no_leader[$A] 2")
		a.check(t, "no_leader", "06:20:03", "!not understood")
	}
}

func TestLinesOfTiKVWithoutTheirSource(t *testing.T) {
	const slow = `["[store 7] handle 412 pending peers include 388 ready, 905 entries, 2710 messages and 0 snapshots"] [takes=22170]`
	for _, line := range []string{
		"[2026/03/02 06:30:11.500 +08:00] [WARN] [] " + slow,
		"e.rs:9] " + slow,
		`{"level":"WARN","message":"[store 7] async write too slow, write_kv: 0s","takes":22170}`,
	} {
		a := answerTo(line)
		a.firstIs(t, "slow_store[store 7] 1")
		a.check(t, "slow_store", "22 s")
	}
}

func TestRaftRsOutsideOfTiKV(t *testing.T) {
	for _, around := range []string{
		"[2026-03-02T06:40:0%d.100Z INFO  raft::raft] %s, raft_id: 31, term: %d",
		"raft_id: 31\n Mar 02 06:40:0%d.100 INFO %s, term: %d",
		"2026-03-02T06:40:0%d.100000Z  INFO raft::raft: %s term=%d raft_id=31",
	} {
		var log string
		for round := range 2 {
			log += fmt.Sprintf(around+"\n", 2*round, "starting a new election", 8+round)
			log += fmt.Sprintf(around+"\n", 2*round, fmt.Sprint("became candidate at term ", 9+round), 9+round)
		}
		a := answerTo(log + fmt.Sprintf(around, 3, "ignored a message with lower term from 32, msg term: 6, msg type: MsgHeartbeat", 10))
		a.firstIs(t, "no_leader[31] 2")
		a.check(t, "no_leader leader_ignored", "peer 32", "!store", "!region", "!pd-ctl", "!etcd", "!tikv", "!not understood")
	}
}

func TestAPanicKeepsTheQuotesInsideIt(t *testing.T) {
	for _, line := range []string{
		`[2026/03/02 06:30:11.500 +08:00] [FATAL] [lib.rs:4] ["bad value “seven” in the last place"]`,
		`[2026/03/02 06:30:11.500 +08:00] [FATAL] [lib.rs:4] [“bad value Other(“seven”) in the last place”] [thread_name=main]`,
		`{"level":"panic","caller":"wal/a.go:1","msg":"“a”, “b”, “c” and “d” in the last place"}`,
	} {
		answerTo(line).check(t, "crash", "in the last place")
	}
}

func TestLinesShowTheirProgram(t *testing.T) {
	const won, bracketed = " became leader at term 7", "[2026/03/02 06:30:11.500 +08:00] [INFO] "
	for line, want := range map[string]trouble.Program{
		zap("1 info $A" + won):                                           trouble.Etcd,
		"May  4 10:00:01 n1 k3s[8]: " + zap("1 info $A"+won):             trouble.K3s,
		`level=info msg="Failed to test data store connection: timeout"`: trouble.K3s,
		bracketed + `[raft.go:7] ["$A` + won + `"]`:                      trouble.PD,
		"2018/03/02 06:30:11.500 raft.go:7: [info] $A" + won:             trouble.PD,
		bracketed + `[a.go:7] ["kv gets too slow"] [cost=2s]`:            trouble.PD,
		"INFO" + won + ", raft_id: 31, region_id: 30":                    trouble.TiKV,
		"INFO" + won + ", raft_id: 7712345678123456":                     trouble.OtherProgram,
		"INFO" + won: trouble.OtherProgram,
		`level=info msg="$A` + won + `" module=raft`: trouble.OtherProgram,
		"2" + won + "\nfound conflict at index 9":    trouble.OtherProgram,

		"thread 'main' panicked at 'to_commit 9 is out of range [last_index 0]'": trouble.OtherProgram,
	} {
		if clusters := answerTo(ids.Replace(line)).logs.known().Clusters; len(clusters) != 1 || clusters[0].Program != want {
			t.Errorf("%s: want one cluster of program %d", line, want)
		}
	}
}

func TestGroupsWithTheSameIDsStayApart(t *testing.T) {
	for _, around := range []string{"INFO run -> %s channel=c%d node=1\n", "I260302 06:20:01.5 raft.go:7  [n1,s1,r%[2]d/1:/a] %[1]s\n"} {
		a := answerTo(fmt.Sprintf(around, "raft.node: 1 elected leader 2 at term 4", 1) + fmt.Sprintf(around, "raft.node: 1 elected leader 3 at term 5", 2))
		a.check(t, a.kinds(), "2 clusters", "!took over")
	}
}

func TestOnlyAnEffectBeforeItsCauseProvesAWrongClock(t *testing.T) {
	for arrival, want := range map[string]string{"400": "!The clock", "90": "about 10 s behind", "28900.1": "about 8 hours ahead"} {
		a := answerAbout(map[string][]byte{
			"a": []byte(zap("100 info $A became candidate at term 5")),
			"b": []byte(zap(arrival + " info $B [term: 4] received a MsgVote message with higher term from $A [term: 5]")),
		})
		a.check(t, a.kinds(), want)
	}
}

func TestErrorsCountInLinesOfUnknownWording(t *testing.T) {
	answerTo("May  4 10:00:01 n1 etcd[8]: cannot read it (walpb: crc mismatch)").check(t, "damaged_data")
	answerTo(`{"level":"error","msg":"cannot save","error":"etcdserver: mvcc: database space exceeded"}`).check(t, "no_space")
}
