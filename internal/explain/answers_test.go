package explain

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/testing/skip"
)

// answer is all that is said about some logs.
type answer struct {
	logs     *Logs
	changes  []Change
	findings []Finding
	report   string
}

var testNow = time.Date(2027, 1, 5, 0, 0, 0, 0, time.UTC).UnixMicro()

func answerInOrder(logs map[string][]byte, names []string) answer {
	a := answer{logs: &Logs{Now: testNow}}
	for _, name := range names {
		f := a.logs.File(name)
		_, _ = f.Write(logs[name])
		_ = f.Close()
	}
	a.changes = a.logs.Changes()
	a.findings = a.logs.Findings(a.changes)
	var report strings.Builder
	_ = a.logs.WriteReport(&report, a.changes)
	a.report = report.String()
	return a
}

func answerAbout(logs map[string][]byte) answer {
	return answerInOrder(logs, slices.Sorted(maps.Keys(logs)))
}

func answerTo(text string) answer { return answerAbout(map[string][]byte{"log": []byte(text)}) }

func (a answer) kinds() string {
	var kinds []string
	for _, f := range a.findings {
		kinds = append(kinds, f.Kind)
	}
	return strings.Join(kinds, " ")
}

// check compares the kinds of the findings, and looks for words in the report. Those that begin with ! must not be there.
func (a answer) check(t *testing.T, kinds string, words ...string) {
	t.Helper()
	if a.kinds() != kinds {
		t.Errorf("the findings are %q, want %q:\n%s", a.kinds(), kinds, a.report)
	}
	for _, w := range words {
		if absent, not := strings.CutPrefix(w, "!"); strings.Contains(a.report, ids.Replace(absent)) == not {
			t.Errorf("want %q in:\n%s", w, a.report)
		}
	}
	a.logs.Recordings(a.changes)
}

var ids = strings.NewReplacer("$A", "a7a7a7a7a7a7a7a7", "$B", "b8b8b8b8b8b8b8b8", "$C", "c9c9c9c9c9c9c9c9")

var shortLine = regexp.MustCompile(`^([\d.]+) (\w+) ([^|]*)(?:\| (.*))?$`)

// zap writes etcd's JSON for lines such as `1.5 warn slow fdatasync| "took":"2s"`, whose time is in seconds after 10:00.
func zap(lines ...string) string {
	var log strings.Builder
	for _, line := range lines {
		parts := shortLine.FindStringSubmatch(ids.Replace(line))
		after, _ := time.ParseDuration(parts[1] + "s")
		if parts[4] != "" {
			parts[4] = "," + parts[4]
		}
		at := time.Date(2026, 5, 4, 10, 0, 0, 0, time.UTC).Add(after)
		fmt.Fprintf(&log, `{"level":%q,"ts":%q,"msg":%q%s}`+"\n", parts[2], at.Format("2006-01-02T15:04:05.000000Z"), parts[3], parts[4])
	}
	return log.String()
}

// campaign is a round in which $A asks the others in advance.
func campaign(at float64, term int) []string {
	return []string{
		fmt.Sprintf("%f info $A is starting a new election at term %d", at, term),
		fmt.Sprintf("%f info $A became pre-candidate at term %d", at, term),
		fmt.Sprintf("%f info $A [logterm: %d, index: 70] sent MsgPreVote request to $B at term %d", at, term, term),
		fmt.Sprintf("%f info $A [logterm: %d, index: 70] sent MsgPreVote request to $C at term %d", at, term, term),
	}
}

func TestExcerptsAboutLeaders(t *testing.T) {
	for _, c := range []struct {
		name  string
		lines []string
		kinds string
		words []string
	}{
		{"it begins in an election", []string{
			"1 info $A became follower at term 4", "2 info $A is starting a new election at term 4", "2 info $A became candidate at term 5",
			"2.2 info $A became follower at term 5", "2.2 info raft.node: $A elected leader $B at term 5", "4 info $A is starting a new election at term 5",
			"4 info $A became candidate at term 6",
		}, "leader_changed election", []string{"$B became leader in term 5", "10:00:04, $A had lost its leader, $B, and was campaigning", "!no change"}},
		{"a leader is lost in the term that it is replaced in", []string{
			"1 info raft.node: $A lost leader $B at term 3", "1.1 info $A received MsgVoteResp from $C at term 3", "1.1 info $A became leader at term 3",
		}, "leader_changed", []string{"$A took over from $B in term 3", "!could not accept"}},
		{"one line says that the leader changed", []string{"1 info raft.node: $A changed leader from $B to $C at term 8"},
			"leader_changed", []string{"$C became leader in term 8. Earlier, $B had led"}},
		{"one line names a leader", []string{"1 info raft.node: $A elected leader $B at term 8"},
			"leader", []string{"$A learned that $B leads in term 8", "!no change", "journalctl -u etcd"}},
		{"it campaigns alone", slices.Concat(campaign(1, 4), campaign(2.5, 4), []string{
			`3 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"dial tcp 198.51.100.8:2380: connect: connection refused"`,
			`3 warn prober detected unhealthy status| "remote-peer-id":"$C","error":"dial tcp: lookup c.example on 198.51.100.1:53: no such host"`,
		}, campaign(4, 4)), "no_leader", []string{
			"$A has no leader", "three times in 3 s", "$B refused connections, and $C had a name that could not be resolved", "!there is no leader",
		}},
		{"its requests are rejected", slices.Concat(campaign(1, 4), campaign(2.5, 4), []string{"2.6 info $A received MsgPreVoteResp rejection from $B at term 4"}),
			"no_leader", []string{"$B refused its vote", "$C has not answered"}},
		{"it campaigns, and finds the same leader", slices.Concat([]string{"1 info raft.node: $A lost leader $B at term 4"}, campaign(1, 4), campaign(3, 4),
			[]string{"4 info $A became follower at term 4", "4 info raft.node: $A elected leader $B at term 4"}),
			"lost_contact", []string{"$A heard no leader for 3 s", "found $B, the leader of the same term"}},
		{"a member that is far behind deposes the leader", []string{
			"1 info $A became leader at term 12", "9 info $A [term: 12] received a MsgVote message with higher term from $C [term: 13]",
			"9 info $A became follower at term 13", "9 info $A [logterm: 12, index: 5000, vote: 0] rejected MsgVote from $C [logterm: 3, index: 17] at term 13",
			"9 info raft.node: $A lost leader $A at term 13",
		}, "leader_lost leader_changed", []string{"when $C, whose log was behind (index 17 against 5000), came with the higher term 13", "!there is no leader"}},
		{"a leader steps down", []string{"1 warn $A stepped down to follower since quorum is not active"},
			"leader_lost", []string{"$A lost its leadership", "could not reach a majority", "!there is no leader"}},
		{"it ignores a member that is cut off", []string{
			"1 info $A [logterm: 4, index: 90, vote: $B] ignored MsgPreVote from $C [logterm: 4, index: 20] at term 4: lease is not expired (remaining ticks: 9)",
			"3 info $A [logterm: 4, index: 95, vote: $B] ignored MsgPreVote from $C [logterm: 4, index: 20] at term 4: lease is not expired (remaining ticks: 9)",
		}, "votes_in_vain", []string{"$A got a request from $C twice", "still followed a leader"}},
		{"its one campaign is the last of many", []string{"1 info $A [logterm: 70, index: 9] sent MsgVote request to $B at term 77"},
			"no_leader", []string{"six terms have passed"}},
		{"it is rejected, and ignores the leader", []string{
			"1 info $A received MsgVoteResp rejection from $B at term 9", "1 info $A received MsgVoteResp rejection from $C at term 9",
			"1 info $A became follower at term 9", "1.1 info $A [term: 9] ignored a MsgApp message with lower term from $B [term: 8]",
		}, "no_leader leader_ignored", []string{"$B and $C refused their votes"}},
		{"a longer log is behind", []string{"1 info $A [logterm: 9, index: 50, vote: 0] rejected MsgVote from $C [logterm: 4, index: 80] at term 10"},
			"votes_in_vain", []string{"last term 4 against 9"}},
		{"its disk is why", []string{"1 info $A no leader at term 7; dropping index reading msg", `1.1 warn slow fdatasync| "took":"1.5s"`},
			"slow_disk no_leader", []string{"That is probably why $A had no leader"}},
		{"a leader becomes a follower", []string{"1 info $A became leader at term 3", "60 info $A became follower at term 4"},
			"leader_lost leader_changed", []string{"$A lost its leadership"}},
		{"leaders do not mention each other", []string{"1 info $A became leader at term 3", "60 info $B became leader at term 4"},
			"leader_changed leader_changed", []string{"$B took over from $A"}},
		{"a leader hands over", []string{
			"1 info $A [term 5] starts to transfer leadership to $B", "1.01 info $A [term: 5] received a MsgVote message with higher term from $B [term: 6]",
			"1.01 info $A became follower at term 6", "1.02 info raft.node: $A elected leader $B at term 6",
		}, "leader_changed", []string{"$B took over from $A, which had handed over"}},
		{"it only votes", []string{"1 info $A [logterm: 4, index: 90, vote: 0] cast MsgVote for $C [logterm: 4, index: 90] at term 5"},
			"election", []string{"$C asked for votes: $A gave its vote"}},
		{"it drops requests", []string{"1 info $A no leader at term 7; dropping index reading msg", "2 info $A no leader at term 7; dropping proposal"},
			"no_leader", []string{"$A had no leader", "two lines"}},
		{"nothing happens", []string{`1 info compact tree index| "revision":5`, `301 info finished scheduled compaction| "took":"3ms"`},
			"nothing", []string{"show no election that raftplay can explain, and no trouble", "!no change", "journalctl"}},
		{"a leader stays", []string{"1 info raft.node: $A elected leader $B at term 8", `301 info compact tree index| "revision":5`},
			"no_change", []string{"no change of leader between 2026-05-04T10:00:01.000Z and 2026-05-04T10:04:59.000Z"}},
	} {
		t.Run(c.name, func(t *testing.T) { answerTo(zap(c.lines...)).check(t, c.kinds, c.words...) })
	}
}

func TestExcerptsAboutTroubles(t *testing.T) {
	const text = "2026-05-04 10:00:01.000001 "
	for _, c := range []struct {
		log, kinds string
		words      []string
	}{
		{zap(`1 warn rejected connection| "remote-addr":"198.51.100.8:5000","error":"tls: failed to verify certificate: x509: certificate has expired or is not yet valid"`,
			`2 warn rejected connection| "remote-addr":"198.51.100.8:5002","error":"tls: failed to verify certificate: x509: certificate has expired or is not yet valid"`),
			"certificate_expired", []string{"certificate has expired", "from 198.51.100.8 (two lines", "openssl x509"}},
		{text + `I | embed: rejected connection from "[2001:db8::1]:4000" (error "tls: first record does not look like a TLS handshake", ServerName "")`,
			"tls_mismatch", []string{"from 2001:db8::1 at"}},
		{zap(`1 warn rejected connection on client endpoint| "remote-addr":"127.0.0.1:5000","error":"EOF"`), "rejected_connections", []string{"health check"}},
		{text + `I | etcdmain: rejected connection from "198.51.100.8:4000" (tls: "198.51.100.8" does not match any of DNSNames ["a"])`, "certificate_name", nil},
		{zap(`1 warn request stats| "time spent":"7s"`, `1 warn apply request took too long| "took":"200ms"`), "slow_requests", []string{"up to 7 s"}},
		{"E0504 10:00:01.000001 1 join.go:7] cannot promote: etcdserver: can only promote a learner member which is in sync with leader", "learner_behind", nil},
		{"Error from server: etcdserver: request timed out", "client_errors", []string{"journalctl -u etcd"}},
		{text + "W | wal: sync duration of 2s, expected less than 1s\n" + text + "W | etcdserver: failed to send out heartbeat on ti", "slow_disk", nil},
		{zap(`1 info closing etcd server| "name":"m7"`), "stopped", []string{"m7 shut down", "!was stopped by a signal"}},
		{zap(`1 info stopping remote peer| "remote-peer-id":"$B"`, `1 info stopping remote peer| "remote-peer-id":"$C"`), "stopped", []string{"with $B and $C"}},
		{zap(`1 warn slow fdatasync| "took":"3.25s"`, `5 warn slow fdatasync| "took":"1.1s"`), "slow_disk",
			[]string{"two slow syncs", "3.2 s, which is more than the default election timeout"}},
		{zap(`0 info starting an etcd server| "name":"m1","election-timeout":"5s"`, `9 warn slow fdatasync| "took":"3.25s"`), "slow_disk",
			[]string{"m1 had one slow sync", "within the election timeout of 5 s"}},
		{text + "W | wal: sync duration of 1m2.5s, expected less than 1s", "slow_disk", []string{"1 min 3 s"}},
		{text + "W | etcdserver: failed to send out heartbeat on time (exceeded the 100ms timeout for 40.5ms)", "late_heartbeats", []string{"by 40 ms"}},
		{text + "W | etcdserver: failed to send out heartbeat on time (deadline exceeded for 2.1s)", "late_heartbeats", []string{"by 2.1 s"}},
		{text + "W | etcdserver: apply entries took too long [310ms for 1 entries]", "slow_requests", []string{"310 ms"}},
		{text + `W | etcdserver: read-only range request "key:\"/NOSPACE\" " with result "size:5" took too long (1.5s) to execute`, "slow_requests", nil},
		{text + "W | rafthttp: the clock difference against peer b8b8b8b8b8b8b8b8 is too high [7.2s > 1s]", "clock_difference", []string{"7.2 s against $B"}},
		{zap(`1 warn prober found high clock drift| "remote-peer-id":"$B","clock-drift":"8h0m1s"`), "clock_difference", []string{"8 h"}},
		{zap(`1 info received signal; shutting down| "signal":"terminated"`, `1 info closing etcd server| "name":"m7"`), "stopped",
			[]string{"m7 was stopped by a signal", "did not crash", "kubelet"}},
		{zap(`1 warn dropped internal Raft message since sending buffer is full| "local-member-id":"$A","remote-peer-id":"$B","remote-peer-active":true`),
			"dropped_messages", []string{"$A dropped messages of raft for $B"}},
		{zap(`1 warn dropped internal Raft message since sending buffer is full| "local-member-id":"$A","remote-peer-id":"$B","remote-peer-active":false`),
			"dropped_messages", nil},
		{zap(`1 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"connection refused"`, `3 info peer became active| "peer-id":"$B"`),
			"unreachable", []string{"$B refused connections", "has passed"}},
		{zap("1 warn slow fdatasync", "2 warn apply request took too long"), "slow_disk slow_requests", []string{"!0 s", "!within"}},
		{zap(`1 warn rejected connection| "error":"x509: certificate has expired or is not yet valid: current time 2026-05-04T10:00:01Z is before 2027-01-01T00:00:00Z"`),
			"certificate_expired", []string{"only valid from 2027-01-01T00:00:00Z on"}},
		{zap(`1 info removed member| "removed-remote-peer-id":"$B"`), "member_removed", []string{"removed $B"}},
		{"panic: freepages: failed to get all reachable pages (page 7: multiple references)", "damaged_data", nil},
		{"panic: runtime error: nil\n\ngoroutine 1 [running]:\ngo.etcd.io/etcd/server/v3/etcdserver.NewServer()\n\t/a/server.go:1 +0x1\n", "crash", nil},
		{zap(`1 warn slow fdatasync| "took":"8s"`) + `time="2026-05-04T10:00:02Z" level=fatal msg="leaderelection lost"`, "slow_disk crash", []string{"probably why the member lost a lease"}},
		{text + "W | rafthttp: dropped MsgHeartbeat to b8b8b8b8b8b8b8b8 since streamMsg's sending buffer is full", "dropped_messages", []string{"for $B"}},
		{text + "E | rafthttp: request cluster ID mismatch (got 1f want 2e)", "cluster_id_mismatch", nil},
		{zap(`1 warn alarm raised| "alarm":"CORRUPT","from":"$B"`), "corruption", []string{"hashkv"}},
		{zap(`1 warn alarm raised| "alarm":"NOSPACE"`, `9 warn alarm disarmed| "alarm":"NOSPACE"`), "no_space", []string{"disarmed at 10:00:09"}},
		{"Error: etcdserver: mvcc: database space exceeded", "no_space", []string{"etcdctl defrag"}},
		{"panic: tocommit(77) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?\n\ngoroutine 9 [running]:\n", "log_lost", []string{"remove this member"}},
		{text + "C | raft: tocommit(77) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?", "log_lost", []string{"member remove"}},
		{zap(`1 fatal discovery failed| "error":"walpb: crc mismatch"`), "damaged_data", nil},
		{zap(`1 fatal discovery failed| "error":"listen tcp 198.51.100.8:2380: bind: address already in use"`), "cannot_listen", nil},
		{zap(`1 fatal discovery failed| "error":"open /var/lib/etcd/member/snap/db: permission denied"`), "permission_denied", nil},
		{text + "C | etcdmain: error validating peerURLs {ClusterID:1f}: member count is unequal", "wrong_members", nil},
		{text + "C | etcdserver: raft save state and entries error: write 0.wal: no space left on device", "disk_full", nil},
		{zap(`1 info compact tree index`) + "panic: runtime error: index out of range [3] with length 3\n", "crash", []string{"index out of range"}},
		{zap(`1 info compact tree index`, `2 error the moon is too heavy| "error":"by far"`), "other_warnings", []string{"the moon is too heavy error=by far", "!also"}},
		{"May 04 10:00:01 host kernel: Out of memory: Killed process 81 (etcd) total-vm:9kB", "out_of_memory", []string{"at 10:00:01", "!2026", "!2027"}},
	} {
		t.Run(c.kinds, func(t *testing.T) { answerTo(c.log).check(t, c.kinds, c.words...) })
	}
}

// flapping returns the logs of two members that take turns, after slow syncs of $B and without a reason otherwise.
func flapping(changes int) map[string][]byte {
	logs := map[string][]string{}
	for term := 2; term <= changes+2; term++ {
		at, old, next := float64(term*60), "$A", "$B"
		if term%2 == 1 {
			old, next = next, old
		}
		add := func(member string, after float64, line string) {
			logs[member] = append(logs[member], fmt.Sprintf("%f %s", at+after, strings.ReplaceAll(line, "TERM", fmt.Sprint(term))))
		}
		if term > 2 {
			add(next, 0, fmt.Sprintf("info %s is starting a new election at term %d", next, term-1))
			add(next, 0, "info "+next+" became candidate at term TERM")
			add(next, 0, "info raft.node: "+next+" lost leader "+old+" at term TERM")
			add(old, 0.01, fmt.Sprintf("info %s [term: %d] received a MsgVote message with higher term from %s [term: TERM]", old, term-1, next))
			add(old, 0.01, "info "+old+" became follower at term TERM")
			add(old, 0.01, "info raft.node: "+old+" lost leader "+old+" at term TERM")
		}
		add(next, 0.02, "info "+next+" became leader at term TERM")
		add(next, 0.02, "info raft.node: "+next+" elected leader "+next+" at term TERM")
		add(old, 0.03, "info raft.node: "+old+" elected leader "+next+" at term TERM")
		if old == "$B" {
			add(old, 0.5, `warn slow fdatasync| "took":"2.5s"`)
		}
	}
	return map[string][]byte{"a": []byte(zap(logs["$A"]...)), "b": []byte(zap(logs["$B"]...))}
}

func TestManyChangesAreOneFinding(t *testing.T) {
	a := answerAbout(flapping(120))
	a.check(t, "leader_changes slow_disk", "121 changes of leader in 2 hours", "60 of them after slow syncs on $B", "60 of them after $A was no longer heard", "--all")
	if all := a.logs.AllFindings(a.changes); len(a.changes) != 121 || len(all) != 122 {
		t.Errorf("%d changes, and %d findings with all of them", len(a.changes), len(all))
	}
}

func TestDaysOfCampaignsAreCountedAndNotKept(t *testing.T) {
	kept := func(rounds int) int64 {
		var lines []string
		for i := range rounds {
			lines = append(lines, campaign(float64(2*i), 4)...)
			lines = append(lines, fmt.Sprintf(`%d warn failed to publish local member to cluster through raft| "local-member-id":"$A","local-member-attributes":"{Name:$A ClientURLs"`, 2*i+1))
			lines = append(lines, fmt.Sprintf(`%d warn prober detected unhealthy status| "remote-peer-id":"$B","error":"dial tcp: i/o timeout"`, 2*i+1))
		}
		a := answerTo(zap(lines...))
		a.check(t, "no_leader", "asked for votes "+prose.Times(rounds).String(), "$B timed out", "!Lines are missing")
		return a.logs.files.Kept
	}
	if few, many := kept(300), kept(3000); many > 2*few {
		t.Errorf("%d bytes for ten times the lines of %d bytes", many, few)
	}
}

func TestALongCutIsNotTakenForAWrongClock(t *testing.T) {
	lines := []string{"0 info raft.node: $A lost leader $B at term 4"}
	for i := range 60 {
		lines = append(lines, campaign(float64(2*i), 4)...)
	}
	answerAbout(map[string][]byte{"a": []byte(zap(lines...)), "b": []byte(zap("0 info raft.node: $B elected leader $B at term 4",
		"118.01 info $B [logterm: 4, index: 90, vote: $B] ignored MsgPreVote from $A [logterm: 4, index: 70] at term 4: lease is not expired",
	))}).check(t, "member_without_leader", "$B ignored the request, as it was the leader", "!The clock")
}

func TestOnlyTroublesOfTheSameTimeAreCauses(t *testing.T) {
	const refused = ` warn prober detected unhealthy status| "remote-peer-id":"$B","error":"connection refused"`
	answerTo(zap(slices.Concat(
		[]string{"0" + refused, `1 warn slow fdatasync| "took":"2s"`}, campaign(40_000, 4), campaign(40_002, 4),
		[]string{`40003 warn rejected connection on client endpoint| "error":"x509: certificate has expired"`},
	)...)).check(t, "no_leader certificate_expired slow_disk unreachable", "$B and $C have not answered", "!probably why")
}

func TestAnAlarmIsOnlyDisarmedByItsOwnLine(t *testing.T) {
	answerTo(zap(`1 warn alarm raised| "alarm":"CORRUPT"`, `9 warn alarm disarmed| "alarm":"NOSPACE"`)).check(t, "corruption", "!was disarmed")
}

func TestALoopThatHasEndedIsInThePast(t *testing.T) {
	const start = " info starting an etcd server"
	answerTo(zap("1"+start, "11"+start, "21"+start, "9000 info received signal; shutting down")).check(t, "restart_loop stopped", "restarted in a loop", "at 12:30:00")
}

func TestTheSameLinesTwiceCountOnce(t *testing.T) {
	log := zap(slices.Concat(campaign(1, 4), []string{`2 warn slow fdatasync| "took":"2s"`}, campaign(3, 4), []string{`4 warn slow fdatasync| "took":"2s"`})...)
	for _, a := range []answer{answerTo(log + log), answerAbout(map[string][]byte{"a": []byte(log), "copy of a": []byte(log)})} {
		if a.check(t, "slow_disk no_leader", "two slow syncs"); a.findings[1].Count != 2 {
			t.Errorf("want two campaigns: %s", a.findings[1].Text)
		}
	}
}

func TestLogsOfSeveralMembersInOnePaste(t *testing.T) {
	a := answerTo("first:\n" + zap("1 info raft.node: $A elected leader $B at term 2", `9 info compact tree index`) +
		"second:\n" + zap(`2 warn slow fdatasync| "took":"2s"`, "3 info raft.node: $C elected leader $B at term 2"))
	a.check(t, "slow_disk no_change", "$C had one slow sync", "2 of 6 lines were not understood")
}

func TestRotatedFilesAreOfOneMember(t *testing.T) {
	answerAbout(map[string][]byte{
		"pod/etcd/0.log.20260504-100000": []byte(zap(`1 warn slow fdatasync| "took":"2s"`)), "pod/etcd/0.log": []byte(zap(`5 warn slow fdatasync| "took":"2s"`)),
		"pod/etcd/1.log": []byte(zap("9 info raft.node: $C elected leader $B at term 2")),
	}).check(t, "slow_disk leader", "$C had two slow syncs")
}

func TestLinesWithoutTimesGetNone(t *testing.T) {
	a := answerTo(ids.Replace("raft.node: $A lost leader $B at term 3\n$A became candidate at term 4\n$A became leader at term 4\n"))
	a.check(t, "leader_changed", "$A took over from $B in term 4", "!1970", "!00:00")
	if c := a.changes[0]; c.At != 0 || c.WithoutLeader != 0 || a.findings[0].First != 0 {
		t.Errorf("%+v", c)
	}
}

func TestALogWithoutAYearGetsThatOfTheOthers(t *testing.T) {
	a := answerAbout(map[string][]byte{
		"a": []byte(strings.ReplaceAll(zap("1 info raft.node: $A elected leader $B at term 2"), "2026", "2021")),
		"b": []byte(ids.Replace("May 04 10:00:09 c etcd[1]: raft.node: $C changed leader from $B to $A at term 3\n")),
	})
	if len(a.changes) != 1 || FormatTime(a.changes[0].At) != "2021-05-04T10:00:09.000Z" {
		t.Errorf("%s", brief(a.changes))
	}
}

func TestTextFromLogsCannotMoveTheCursor(t *testing.T) {
	const evil = `\u001b[2J\u009b1m\r\u0008\u202e` + "`x`"
	a := answerAbout(map[string][]byte{"\x1b[1mlog\n": []byte(zap(
		`1 info starting an etcd server| "name":"m\u00fc`+evil+`"`, `2 warn rejected connection| "remote-addr":"`+evil+`:1","error":"`+evil+`"`,
		"3 info $A became leader at term 2",
	))})
	if strings.ContainsAny(a.report, "\x1b\u009b\r\b\u202e") || !strings.Contains(a.report, "mü") || strings.Contains(a.findings[0].Text, "`") {
		t.Errorf("%q", a.report)
	}
}

func TestOtherProgramsOnEtcdsRaft(t *testing.T) {
	for name, format := range map[string]string{
		"Docker swarm": `time="2026-05-04T10:00:01.000000001Z" level=info msg="%s" module=raft node.id=x1`,
		"Dgraph":       "I0504 10:00:01.000001      17 log.go:34] %s",
		"PD":           `[2026/05/04 10:00:01.000 +00:00] [INFO] [raft.go:77] ["%s"]`,
		"unknown":      "<<node seven>> ~ notice ~ %s",
		"CockroachDB":  "I0504 10:00:01.000001      17 raft.go:34] [n1,s1] %s",
	} {
		log := fmt.Sprintf(format+"\n"+format+"\n", "raft.node: 1 lost leader 2 at term 7", "1 became leader at term 7")
		t.Run(name, func(t *testing.T) {
			answerTo(log).check(t, "leader_changed", "1 took over from node 2 in term 7", "!etcdctl")
		})
	}
}

func TestShortIDsAfterATimeAreNoHosts(t *testing.T) {
	answerTo("May 04 10:00:01.100 | n1 | zero | a [logterm: 3, index: 9] sent MsgPreVote request to b at term 3\n"+
		"May 04 10:00:01.102 | n2 | zero | b [logterm: 3, index: 70, vote: c] rejected MsgPreVote from a [logterm: 3, index: 9] at term 3\n",
	).check(t, "election", "node b refused because it had a newer log", "!not understood")
}

func TestWordingsOfEtcd30(t *testing.T) {
	var log string
	for _, line := range []string{
		"$A is starting a new election at term 2", "$A became candidate at term 3", "$A received vote from $A at term 3",
		"$A [logterm: 2, index: 9] sent vote request to $B at term 3", "$A [logterm: 2, index: 9] sent vote request to $C at term 3",
		"$A received vote rejection from $B at term 3", "$A [quorum:2] has received 1 votes and 1 vote rejections",
		"$A is starting a new election at term 3", "$A became candidate at term 4",
	} {
		log += "2016-07-01 10:00:01.000001 I | raft: " + ids.Replace(line) + "\n"
	}
	answerTo(log).check(t, "no_leader", "$B refused its vote", "!not understood")
}

func TestLogsOfHashicorpsRaftAreRecognised(t *testing.T) {
	for _, log := range []string{
		`2026-05-04T10:00:01.000Z [WARN]  agent.server.raft: heartbeat timeout reached, starting election: last-leader-addr=`,
		`2026-05-04T10:00:01.000Z [INFO]  storage.raft: entering candidate state: node="Node at v1:8201 [Candidate]" term=9`,
		`{"@level":"info","@message":"entering leader state","@module":"nomad.raft","@timestamp":"2026-05-04T10:00:01.000000Z"}`,
		`2018/05/04 10:00:01 [INFO] raft: Node at 198.51.100.8:8300 [Follower] entering Follower state (Leader: "")`,
	} {
		if a := answerTo(log); len(a.findings) > 0 || len(a.logs.Unrecognized()) != 1 || !strings.Contains(a.logs.Unsupported(), "not supported") {
			t.Errorf("%s: %q, %s", log, a.logs.Unsupported(), a.kinds())
		}
	}
}

func TestLogsOfOtherProgramsAreNotTakenForEtcds(t *testing.T) {
	for _, log := range []string{
		`{"level":"error","ts":"2026-05-04T10:00:01Z","caller":"shop/cart.go:7","msg":"removed member"}`,
		`[2026/05/04 10:00:01.000 +00:00] [INFO] [main.go:7] ["got signal to exit"] [signal=terminated]`,
		"E0504 10:00:01.000001 1 kubelet.go:7] x509: certificate has expired", "panic: no\n",
	} {
		if a := answerTo(log); len(a.findings) > 0 || len(a.logs.Unrecognized()) != 1 || a.logs.Unsupported() != "" {
			t.Errorf("%s: %s", log, a.report)
		}
	}
}

func FuzzAnswer(f *testing.F) {
	f.Add(zap(slices.Concat(campaign(1, 4), []string{"2 info raft.node: $A changed leader from $B to $C at term 8", `3 warn slow fdatasync| "took":"2s"`})...))
	f.Add(string(flapping(2)["b"]))
	f.Add(tikvElection(1, 10, 11, 12, 7))
	f.Add("raft2026/12/17 16:58:42 INFO: 1 switched to configuration voters=(1 2)&&(1) learners=(3)\n1 became leader at term 2\n")
	f.Add("2026-12-17 16:58:43.744460 W | rafthttp: failed to read 5c1726035c5fa1ec on stream Message (EOF)\n")
	f.Add(zap(`1 warn slow fdatasync`) + "[pod/b/etcd] " + zap("1 info raft.node: $A changed leader from ffffffffffffffff to $B at term 2"))
	f.Add("1234567812345678901 changed leader from 2 to 1 at term 0")
	f.Fuzz(func(t *testing.T, log string) {
		a := answerTo(log)
		a.logs.AllFindings(a.changes)
		recordings := a.logs.Recordings(a.changes)
		if isLog := len(a.logs.Unrecognized()) == 0; isLog != (len(a.findings) > 0) || isLog != (len(recordings) > 0) || strings.ContainsAny(a.report, "\x1b\r\x00") {
			t.Errorf("%d findings, %d recordings: %q", len(a.findings), len(recordings), a.report)
		}
	})
}

// TestAnyOrderOfKnownLinesGetsAnAnswer mixes lines that make no sense together.
func TestAnyOrderOfKnownLinesGetsAnAnswer(t *testing.T) {
	skip.Long(t)
	values := map[string][]string{
		"n": {"0", "1", "2", "3", "4"}, "type": {"MsgVote", "MsgPreVote", "MsgVoteResp", "MsgPreVoteResp", "MsgAppResp", "MsgHeartbeat"},
		"took": {"2s", "20s"}, "list": {"(1 2 3)", "(1)", "()"}, "error": {"EOF", "unexpected EOF", "refused", "timeout", "tls: bad certificate"},
		"role": {"follower", "pre-candidate", "candidate", "leader"}, "refusal": {"rejected", "ignored"}, "no": {"", " rejection"},
	}
	pool := []string{
		"$me is starting a new election at term $n", "$me became $role at term $n", "$me became $role at term $n", "$me became $role at term $n",
		"$me elected leader $n at term $n", "$me changed leader from $n to $n at term $n", "$me lost leader $n at term $n",
		"$me [logterm: $n, index: $n] sent $type request to $n at term $n", "$me received $type$no from $n at term $n",
		"$me [logterm: $n, index: $n, vote: $n] cast $type for $n [logterm: $n, index: $n] at term $n",
		"$me [logterm: $n, index: $n, vote: $n] $refusal $type from $n [logterm: $n, index: $n] at term $n",
		"$me [term: $n] received a $type message with higher term from $n [term: $n]", "$me [term: $n] ignored entry appends from a $type",
		"$me [term: $n] ignored a $type message with lower term from $n [term: $n]", "$me stepped down to follower since quorum is not active",
		"$me [term $n] received MsgTimeoutNow from $n and starts an election", "$me [term $n] starts to transfer leadership to $n",
		"$me [peers: [], term: $n, commit: $n, lastindex: $n", "$me switched to configuration voters=$list", "$me starts destroy",
		"etcd Version: 3.4", "received terminated signal, shutting down", "Welcome to TiKV", "receive signal 15, stopping server",
		"lost the TCP streaming connection with peer $n (stream Message reader)", "peer $n became active", "failed to read $n on stream Message ($error)",
		"health check for peer $n could not connect: $error", "sync duration of $took, expected less than 1s",
		"failed to send out heartbeat on time (deadline exceeded for $took)",
	}
	count := uint64(*rounds * 80)
	if testing.Short() {
		count /= 10
	}
	for round := range count {
		random, logs := rand.New(rand.NewPCG(*seed, round)), map[string][]byte{}
		prefix := []string{"2026-05-04 10:%02d:%02d.5 I | raft: ", "2026/05/04 10:%02d:%02d.500 INFO raft.rs:1: [region 5] "}[round%2]
		for i, at := 0, 0; i < 2+int(round%40); i, at = i+1, at+random.IntN(3)*random.IntN(8) {
			member := fmt.Sprint(1 + random.IntN(3))
			line := fmt.Sprintf(prefix, at/60, at%60) + os.Expand(pool[random.IntN(len(pool))], func(name string) string {
				if name == "me" {
					return member
				}
				return values[name][random.IntN(len(values[name]))]
			})
			name := member[:round/2%2]
			logs[name] = append(logs[name], line+"\n"...)
		}
		t.Run(fmt.Sprint(round), func(t *testing.T) { // To replay, add /ROUND to -run.
			a := answerAbout(logs)
			a.logs.AllFindings(a.changes)
			if len(a.logs.Recordings(a.changes)) == 0 && len(a.logs.Unrecognized()) == 0 || strings.Contains(a.report, "%!") {
				t.Errorf("%s", a.report)
			}
		})
	}
}

func TestDocsListEachKindOfTrouble(t *testing.T) {
	docs, err := os.ReadFile("../../docs/logs.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range trouble.All {
		if d.Severity != trouble.Hidden && !strings.Contains(string(docs), "`"+d.Kind+"`") {
			t.Errorf("docs/logs.md does not have %s", d.Kind)
		}
	}
}
