package explain

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	"raftplay/internal/explain/trouble"
)

// checkShort checks that a report has at most 100 words, apart from its evidence.
func (a answer) checkShort(t *testing.T) {
	t.Helper()
	if n := len(strings.Fields(regexp.MustCompile(`(?m)^  .*`).ReplaceAllString(a.report, ""))); n > 100 {
		t.Errorf("%d words:\n%s", n, a.report)
	}
}

func (a answer) paragraphs() int { return 1 + strings.Count(a.report, "\n\n\n") }

func bracketed(second int, level, caller, message, fields string) string {
	return fmt.Sprintf("[2026/05/04 10:00:%02d.000 +00:00] [%s] [%s:7] [%q] %s\n", second, level, caller, ids.Replace(message), fields)
}

func logrus(second int, level, message string) string {
	return fmt.Sprintf("time=\"2026-05-04T10:00:%02dZ\" level=%s msg=%q\n", second, level, message)
}

// excerptsOf returns an excerpt for each wording and each error of a trouble.
func excerptsOf(which *trouble.Trouble) (all []string) {
	values := strings.NewReplacer("{peer}", "$B", "{took}", "2.5s", "{term}", "7", "{subject}", "198.51.100.8:2380", "{error}", "timeout", "{}", "9")
	add := func(patterns []trouble.Pattern, line func(second int, text string) string) {
		for _, p := range patterns {
			text, _, _ := strings.Cut(values.Replace(string(p)), "|")
			if strings.HasSuffix(text, " ") {
				text += "x"
			}
			all = append(all, line(1, text)+line(9, text)+"what somebody wrote below it\n")
		}
	}
	etcd := func(second int, text string) string {
		return zap(fmt.Sprintf(`%d warn %s| "caller":"etcdserver/a.go:7","local-member-id":"$A","remote-peer-id":"$B","took":"2.5s"`, second, text))
	}
	tikv := func(second int, text string) string {
		return bracketed(second, "WARN", "peer.rs", text, "[region_id=10]")
	}
	add(slices.Concat(which.EtcdLines, which.WeakLines, which.Errors, linesOfElections[which]), etcd)
	add(which.RaftLines, func(second int, text string) string { return etcd(second, "$A "+text) })
	add(which.PDLines, func(second int, text string) string { return bracketed(second, "WARN", "server.go", text, "") })
	add(which.K3sLines, func(second int, text string) string { return logrus(second, "warning", text) })
	add(slices.Concat(which.TiKVLines, which.Errors), tikv)
	add(which.FatalErrors, func(second int, text string) string { return bracketed(second, "FATAL", "server.rs", text, "") })
	if which == trouble.SlowStore {
		add([]trouble.Pattern{"[store 4] handle 9 pending peers in all [takes 2500]"}, tikv)
	}
	return all
}

// linesOfElections are for the troubles whose lines all matter for elections, and so are not in the catalogue.
var linesOfElections = map[*trouble.Trouble][]trouble.Pattern{
	trouble.SlowDisk: {"slow fdatasync"}, trouble.LateHeartbeats: {"failed to send out heartbeat on time (deadline exceeded for 2s)"},
	trouble.Removal: {"removed member $B from cluster 1f"},
	trouble.Crash:   {trouble.Pattern("failed to start etcd: " + strings.Repeat("far too many ", 30))},
}

func TestEachTroubleGetsAShortAnswerInEachProgram(t *testing.T) {
	for _, which := range trouble.All {
		if which.Severity == trouble.Hidden {
			continue
		}
		excerpts := excerptsOf(which)
		if len(excerpts) == 0 {
			t.Errorf("no line shows %s", which.Kind)
		}
		for _, log := range excerpts {
			a := answerTo(log)
			if a.kinds() != which.Kind || strings.ContainsAny(a.findings[0].Text, "{}") || !strings.HasSuffix(a.findings[0].Text, ".") {
				t.Errorf("want sentences about %s for:\n%s\ngot %s:\n%s", which.Kind, log, a.kinds(), a.report)
				continue
			}
			a.checkShort(t)
			if c := a.findings[0].inner.Cluster; c.Program != trouble.TiKV {
				for _, c.Program = range []trouble.Program{trouble.Etcd, trouble.K3s, trouble.PD, trouble.OtherProgram} {
					var report strings.Builder
					_ = a.logs.WriteReport(&report, a.changes)
					answer{report: report.String()}.checkShort(t)
				}
			}
		}
	}
}

func TestIncidentsGetShortAnswers(t *testing.T) {
	for _, folder := range allFolders(t) {
		_, logs := readFolder(t, folder)
		t.Run(folder, func(t *testing.T) {
			if a := answerAbout(logs); len(a.changes) < 2 || a.paragraphs() == 1 {
				a.checkShort(t)
			}
		})
	}
}

func TestTheCauseComesFirstAndIncludesItsConsequences(t *testing.T) {
	const text = "2026-05-04 10:00:01.000100 "
	stuck := slices.Concat(campaign(2, 4), campaign(4, 4))
	for _, c := range []struct {
		name, log, kinds string
		words            []string
	}{
		{"a peer connects from an address that its certificate lacks", ids.Replace(
			text + `I | embed: rejected connection from "192.0.2.2:41002" ` +
				`(error "tls: \"192.0.2.2\" does not match any of DNSNames [\"m2\"]")` + "\n" +
				text + "I | raft: $A is starting a new election at term 300\n" + text + "I | raft: $A became candidate at term 301\n" +
				text + "I | raft: $A [logterm: 1, index: 3] sent MsgVote request to $B at term 301\n" +
				text + "W | rafthttp: health check for peer $B could not connect: <nil>\n"),
			"certificate_name no_leader", []string{"The certificate of 192.0.2.2 does not list that address", "probably why $A has no leader"}},
		{"a peer is dialled at a name that its certificate lacks", zap(stuck...) +
			zap(`5 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"x509: certificate is valid for localhost, not b.example"`),
			"certificate_name no_leader", []string{"The certificate of b.example", "$A has no leader", "!nc -vz"}},
		{"the others are another cluster", zap(stuck...) + zap(`5 warn request sent was ignored due to cluster ID mismatch| "remote-peer-id":"$B"`,
			`6 warn failed to revoke lease| "error":"etcdserver: request timed out"`),
			"cluster_id_mismatch no_leader failed_requests", []string{"$A has no leader, and requests failed"}},
		{"requests fail without a leader", zap(stuck...) + zap(`6 warn failed to revoke lease| "error":"etcdserver: request timed out"`),
			"no_leader failed_requests", []string{"Around that time, requests failed", "failed to revoke lease"}},
		{"a disk delays everything", zap(`1 warn waiting for ReadIndex response took too long`, `3 warn slow fdatasync| "took":"3s"`,
			`3 warn apply request took too long| "took":"2.9s"`), "slow_disk slow_reads slow_requests", []string{"requests waited for 2.9 s"}},
		{"a crash repeats", zap("1 info starting an etcd server", `2 fatal discovery failed| "error":"walpb: crc mismatch"`,
			"11 info starting an etcd server", `12 fatal discovery failed| "error":"walpb: crc mismatch"`, "21 info starting an etcd server"),
			"damaged_data restart_loop", []string{"member/wal", "As a result, the member restarts in a loop"}},

		{"k3s reports errors of its etcd", logrus(0, "warning", "Errors present on etcd cluster: memberID:42 alarm:NOSPACE ") +
			logrus(0, "info", "Defragmenting etcd database"), "no_space", []string{"The database is full", "writes are refused"}},
		{"RKE2 reports an alarm", "May 04 10:00:01 n1 rke2[81]: " + logrus(1, "warning", "Alarm on etcd member 42: NOSPACE"), "no_space", nil},
		{"the API server cannot write", `E0504 10:00:01.000001 1 status.go:7] apiserver received an error that is not an metav1.Status: ` +
			`rpctypes.EtcdError{code:0x8, desc:"etcdserver: mvcc: database space exceeded"}`, "no_space", nil},
		{"k3s has a new address", logrus(1, "info", "Failed to test data store connection: this server is a not a member of the etcd cluster. "+
			"Found [n1-5e=https://192.0.2.1:2380], expect: n1-5e=192.0.2.9"), "address_changed", []string{"looked for n1-5e=192.0.2.9"}},
		{"kubeadm finds no etcd",
			"error execution phase check-etcd: etcd cluster is not healthy: dial tcp 192.0.2.1:2379: connect: connection refused",
			"client_errors", []string{"192.0.2.1:2379 refused the connection"}},
		{"PD loses its lease to its disk",
			bracketed(4, "INFO", "server.go", "no longer a leader because lease has expired, pd leader will step down", "") +
				bracketed(5, "WARN", "wal.go", "slow fdatasync", "[took=5s]") + bracketed(5, "WARN", "tso.go", "clock offset", "[jet-lag=5s]"),
			"slow_disk pd_lease_expired pd_timestamps_late", []string{"lost the lease as PD's leader", "timestamps (TSO) were late", "!etcd.io"}},

		{"TiKV has lost a log", bracketed(1, "FATAL", "lib.rs", "hs.commit 90 is out of range [5, 70], raft_id: 11, region_id: 10", ""),
			"log_lost", []string{"log of region 10", "first add a store"}},
		{"a file of RocksDB is damaged", bracketed(1, "FATAL", "lib.rs", "Corruption: block checksum mismatch in /data/db/000071.sst offset 9", ""),
			"damaged_data", []string{"It cannot read /data/db/000071.sst."}},
		{"the error of a crash is unknown", zap(`1 fatal failed to start etcd| "error":"the moon is too heavy"`),
			"crash", []string{"raftplay does not know this error: the moon is too heavy.", "!Next"}},
		{"a store in another time zone stalls",
			strings.Replace(bracketed(1, "WARN", "store.rs", "[store 7] handle 9 pending peers", "[takes=21870]"), "+00:00", "+08:00", 1),
			"slow_store", []string{"stalled for 22 s", "02:00:01", "Times are in UTC"}},
		{"a name is unknown", zap(`1 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"dial tcp: lookup b: no such host"`),
			"unreachable", []string{"getent hosts", "!firewall"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := answerTo(c.log)
			a.check(t, c.kinds, c.words...)
			a.checkShort(t)
			var onPage etcdpb.Answer
			err := proto.Unmarshal(a.logs.Recordings(a.changes)[0].GetAnswer(), &onPage)
			if err != nil || len(onPage.Findings) != 1 || a.paragraphs() != 1 {
				t.Errorf("want one paragraph, and the page has %d (%v):\n%s", len(onPage.Findings), err, a.report)
			}
		})
	}
}

func TestWhatHasAnotherCauseIsNoConsequence(t *testing.T) {
	const slow, late = ` warn slow fdatasync| "took":"2s"`, ` warn apply request took too long| "took":"2s"`
	for name, lines := range map[string][]string{
		"it goes on for much longer": {"1" + slow, "2" + late, "4000" + late},
		"the others are down": slices.Concat([]string{"1" + slow}, campaign(2, 4), campaign(4, 4),
			[]string{`4 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"connection refused"`}),
		"the certificate is a client's": append(slices.Concat(campaign(2, 4), campaign(4, 4)),
			`4 warn rejected connection on client endpoint| "remote-addr":"192.0.2.7:1","error":"x509: certificate signed by unknown authority"`),
	} {
		if a := answerTo(zap(lines...)); a.paragraphs() != 2 || strings.Contains(a.report, "probably why") {
			t.Errorf("%s:\n%s", name, a.report)
		}
	}
}

func TestExcerptsWithOneTroubleGetShortAnswers(t *testing.T) {
	for _, folder := range allFolders(t) {
		_, logs := readFolder(t, folder)
		for name, log := range logs {
			const linesMax = 50
			for i, lines := range slices.Collect(slices.Chunk(strings.SplitAfter(string(log), "\n"), linesMax)) {
				if a := answerTo(strings.Join(lines, "")); a.paragraphs() == 1 {
					t.Run(fmt.Sprintf("%s/%s:%d", folder, name, i*linesMax+1), a.checkShort)
				}
			}
		}
	}
}

func TestAKnownErrorCountsInALineOfUnknownWording(t *testing.T) {
	answerTo("2026/05/04 10:00:01 rafthttp: some request failed (cluster ID mismatch)\n").check(t, "cluster_id_mismatch")
	answerTo(bracketed(1, "ERROR", "pd.rs", "some request failed", `[err="invalid store ID 8"]`)).check(t, "unreachable", "PD does not know store 8")
	answerTo("2026/05/04 10:00:01.000 hook.rs:7: [ERROR] thread 'apply' panicked 'no such thing'\n").check(t, "crash")
}

func TestRustsPanicIsQuotedWhenItIsCutOrPrinted(t *testing.T) {
	const panicked = "thread 'apply-1' panicked at 'the moon is too heavy', src/apply.rs:7"
	cut := `[2026/05/04 10:00:01.000 +00:00] [ERROR] [mod.rs:7] ["` + panicked + `\nstack backtrace:\n   0: 0x55` + "\n"
	answerTo(cut).check(t, "crash", "raftplay does not know this error", "the moon is too heavy")
	follows := bracketed(1, "INFO", "raft.rs", "became follower at term 3", "[term=3] [raft_id=31] [region_id=30]")
	answerTo(follows+panicked+"\n").check(t, "crash", "the moon is too heavy")
}

func TestOnlyElectionsThatAreShownToBeAloneCountAsSuch(t *testing.T) {
	answerTo(zap("1 info $A became leader at term 2", "5 info $A became candidate at term 3",
		"5 info $A received MsgVoteResp from $A at term 3", "5 info $A became leader at term 3")).
		check(t, "single_member", "$A knows no other voter", "It did so at 10:00:05", "!twice")
}

func TestCrashThatIsLoggedAndPrintedIsOfOneMember(t *testing.T) {
	const crash = "tocommit(90) is out of range [lastIndex(7)]. Was the raft log corrupted, truncated, or lost?\n"
	answerTo("E260504 10:00:00.100000 12 raft/log.go:191  [n1,s1,r8/2:/Table/5] "+crash+"panic: "+crash).
		check(t, "log_lost", "The member crashed", "!Each of")
	const logged = "May  4 10:00:00 h1 etcd[7]: a1a1a1a1a1a1a1a1 became follower at term 3\nMay  4 10:00:00 h1 etcd[7]: " + crash
	answerTo(logged+"May  4 10:00:00 h1 run.sh[7]: panic: "+crash).check(t, "log_lost", "!Each of")
	answerTo(logged+"May  4 10:00:00 h2 run.sh[7]: panic: "+crash).check(t, "log_lost", "Each of")
}

func TestMissingRouteIsNoConsequenceOfAnotherTrouble(t *testing.T) {
	const prefix = "2026-05-04 10:00:00.100000 E | rafthttp: "
	answerTo(prefix+"request sent was ignored (cluster ID mismatch: peer[b2b2b2b2b2b2b2b2]=f1, local=f2)\n"+
		prefix+"failed to dial c3c3c3c3c3c3c3c3 on stream Message (dial tcp 192.0.2.3:2380: connect: no route to host)\n").
		check(t, "cluster_id_mismatch unreachable", "no route to c3c3c3c3c3c3c3c3", "!probably why")
}
