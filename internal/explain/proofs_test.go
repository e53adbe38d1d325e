package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// proofCase is an excerpt, the kinds of its findings, and words for answer.check.
type proofCase struct {
	name, log, kinds string
	words            []string
}

func checkAll(t *testing.T, cases []proofCase) {
	t.Helper()
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			a := answerTo(ids.Replace(c.log))
			a.check(t, c.kinds, c.words...)
			if a.paragraphs() == 1 {
				a.checkShort(t)
			}
		})
	}
}

// withPrefix writes lines that begin with their second, such as "1.5 text", in a format that takes the time of day and the text.
func withPrefix(format string, lines ...string) (log string) {
	for _, line := range lines {
		second, text, _ := strings.Cut(line, " ")
		whole, fraction, _ := strings.Cut(second, ".")
		log += fmt.Sprintf(format+"\n", fmt.Sprintf("10:00:%02s.%s", whole, (fraction + "000000")[:6]), text)
	}
	return log
}

const (
	oldRaft    = "2026-05-04 %s I | raft: %s"
	swarm      = `time="2026-05-04T%sZ" level=info msg=%q module=raft node.id=x1`
	swarmJSON  = `{"time":"2026-05-04T%sZ","level":"info","module":"raft","msg":%q,"node.id":"x1"}`
	glog       = "I0504 %s      17 log.go:34] %s"
	inJournal  = "May 04 10:00:01 box etcd[9]: "
	unitFailed = "May 04 10:00:01 box systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE\n"
)

func TestAHigherTermInOldRaftProvesNoLeader(t *testing.T) {
	deposed := func(message string) []string {
		return []string{
			"1 $A [term: 4] received a " + message + " message with higher term from $B [term: 9]", "1 $A became follower at term 9",
			"1 raft.node: $A changed leader from $A to $B at term 9",
		}
	}
	checkAll(t, []proofCase{
		{"it answers an entry", withPrefix(oldRaft, deposed("MsgAppResp")...), "leader_lost",
			[]string{"$A lost its leadership", "$B came with the higher term 9", "!became leader"}},
		{"it answers a heartbeat in a swarm", withPrefix(swarm, deposed("MsgHeartbeatResp")...), "leader_lost", []string{"!became leader"}},
		{"the deposed leader wins again", withPrefix(oldRaft, append(deposed("MsgAppResp"),
			"2 $A is starting a new election at term 9", "2 $A became candidate at term 10", "2 raft.node: $A lost leader $B at term 10",
			"2.1 $A became leader at term 10", "2.1 raft.node: $A elected leader $A at term 10")...),
			"leader_changed", []string{"$A was elected again", "!from $B in", "!Lines are missing"}},
		{"the writer had no leader", withPrefix(oldRaft, deposed("MsgAppResp")[0], "1 $A became follower at term 9", "1 raft.node: $A elected leader $B at term 9"),
			"election", []string{"$B raised the term of $A", "!became leader"}},
		{"only a leader sends a heartbeat", withPrefix(oldRaft, deposed("MsgHeartbeat")...), "leader_changed", []string{"$B became leader in term 9"}},
		{"the line before it is missing", withPrefix(oldRaft, deposed("")[2]), "leader_changed", []string{"$B probably replaced $A", "!became leader"}},
	})
}

func TestPathsAndCommandsAreThoseOfTheWriter(t *testing.T) {
	const lost = "tocommit(9) is out of range [lastIndex(2)]. Was the raft log corrupted, truncated, or lost?"
	foreign := []string{"!etcdctl", "!etcd.io", "!journalctl -u", "!member/", "!etcd_disk", "!default election timeout"}
	stuck := []string{"1 $A became candidate at term 4", "3 $A became candidate at term 5"}
	checkAll(t, []proofCase{
		{"TiKV's KV engine", bracketed(1, "FATAL", "server.rs", "failed to create kv engine: Storage Engine Corruption: Missing WAL with log number: 7.", ""),
			"damaged_data", append(foreign, "in its KV engine", "!power cut")},
		{"TiKV's raft engine", bracketed(1, "FATAL", "lib.rs", "failed to open raft engine: Corruption: bad page in backend", ""),
			"damaged_data", append(foreign, "in its raft engine")},
		{"PD's etcd", bracketed(1, "FATAL", "main.go", "run server failed", `[error="walpb: crc mismatch"]`), "damaged_data", []string{"pd-ctl", "!etcdctl"}},
		{"k3s is refused", "May 04 10:00:01 n1 k3s[81]: " + logrus(1, "fatal", "etcd cluster join failed: duplicate node name found"),
			"already_bootstrapped", []string{"the name may be used twice", "kubectl delete node", "!etcdctl"}},
		{"a swarm has lost its log", "May 04 10:00:01 n1 dockerd[8]: panic: " + lost, "log_lost", foreign},
		{"a swarm has a damaged log", logrus(1, "fatal", "can't initialize raft node: irreparable WAL error: walpb: crc mismatch"), "damaged_data", foreign},
		{"a swarm logs JSON", withPrefix(swarmJSON, stuck...), "no_leader", foreign},
		{"a swarm uses etcd's package for its log", withPrefix(swarm, stuck...) + "2026-05-04 10:00:03.100000 W | wal: sync duration of 2s, expected less than 1s",
			"slow_disk no_leader", foreign},
		{"nothing shows who uses raft", "$A became candidate at term 4\n$A became candidate at term 5\n", "no_leader", foreign},
		{"nothing shows who uses bbolt", "panic: freepages: failed to get all reachable pages (page 7: multiple references)", "damaged_data", foreign},
		{"Docker only passes on the lines of etcd", "May 04 10:00:01 n1 dockerd[8]: " + withPrefix(oldRaft, "1 $A became follower at term 4") +
			"May 04 10:00:01 n1 dockerd[8]: panic: " + lost, "log_lost", []string{"etcdctl member remove"}},
	})
}

func TestAnErrorOfAProxyIsNotTheMembers(t *testing.T) {
	probe := func(err string) string {
		return zap(`1 warn prober detected unhealthy status| "remote-peer-id":"$B","error":"` + err + `"`)
	}
	checkAll(t, []proofCase{
		{"it refuses", probe("proxyconnect tcp: dial tcp 192.0.2.9:8080: connect: connection refused"), "unreachable",
			[]string{"A proxy refused", "NO_PROXY", "!$B refused"}},
		{"its name is unknown", probe("proxyconnect tcp: dial tcp: lookup p.example: no such host"), "unreachable", []string{"failed at a proxy", "!$B had a name"}},
		{"it speaks no TLS", probe("proxyconnect tcp: tls: first record does not look like a TLS handshake"), "unreachable", []string{"failed at a proxy"}},
		{"a candidate uses it", zap(slices.Concat(campaign(0, 4), campaign(2, 4))...) + probe("socks connect tcp 192.0.2.9:1080->b:2380: i/o timeout"),
			"no_leader", []string{"the connections to $B failed at a proxy", "NO_PROXY", "!$B timed out"}},
		{"a client uses it", "error execution phase check-etcd: proxyconnect tcp: dial tcp 192.0.2.9:8080: connect: connection refused",
			"client_errors", []string{"failed at a proxy", "!8080 refused"}},
	})
}

func TestErrorsInAJournalCountWithoutALevel(t *testing.T) {
	checkAll(t, []proofCase{
		{"the port is in use", inJournal + "listen tcp 127.0.0.1:2380: bind: address already in use\n" + unitFailed,
			"cannot_listen", []string{"127.0.0.1:2380 is already in use", "log:1", "!not understood"}},
		{"the disk is full", inJournal + "write /data/0.tmp: no space left on device\n", "disk_full", []string{"log:1"}},
		{"the last line is about a permission", inJournal + "open /etc/etcd/key.pem: permission denied\n" + unitFailed, "permission_denied", []string{"log:1", "log:2"}},
		{"the last line is unknown", inJournal + "the moon is too heavy\n" + unitFailed,
			"crash", []string{"which raftplay does not know, was: the moon is too heavy.", "log:1", "!Next"}},
		{"the last line is unknown, and it starts again", inJournal + "etcd Version: 3.3.1\n" + inJournal + "the moon is too heavy\n" + unitFailed +
			strings.Replace(inJournal, ":01", ":05", 1) + "etcd Version: 3.3.1\n", "crash restarted", []string{"was: the moon is too heavy."}},
		{"the last line is another machine's", strings.Replace(inJournal, "box", "other", 1) + "the moon is too heavy\n" + unitFailed, "crash", []string{"!moon"}},
		{"the program never ran", strings.Replace(unitFailed, "1/FAILURE", "203/EXEC", 1), "crash", []string{"cannot start a program", "!last line"}},
		{"a setting is named after an alarm", inJournal + "etcd Version: 3.3.1\n" + inJournal + "recognized and used environment variable ETCD_CORRUPT_CHECK_TIME=1h\n",
			"nothing", nil},
	})
}

func TestALineWithoutATimeGetsTheYearOfTheLineBefore(t *testing.T) {
	const prefix = "May 04 12:00:01 n1 dockerd[8]: "
	line := strings.Replace(withPrefix(swarm, "1 $A became follower at term 2"), "2026", "2016", 1)
	a := answerTo(ids.Replace(prefix + line + prefix + "panic: tocommit(9) is out of range [lastIndex(2)]\n"))
	if got := FormatTime(a.findings[0].First); got != "2016-05-04T10:00:01.000Z" {
		t.Errorf("the crash is at %s:\n%s", got, a.report)
	}
}

func TestASupportedProgramIsToldWhichLinesAreNeeded(t *testing.T) {
	for log, want := range map[string]string{
		"2026-05-04T10:00:01.000000Z  WARN storage::content_manager::consensus_manager: Failed to send message to http://q:6335/": "raft=info",
		`time="2026-05-04T10:00:01Z" level=error msg="agent: session failed" module=node/agent node.id=x1`:                        "module=raft",
		"I0504 10:00:01.000001      17 groups.go:7] Unable to connect":                                                            "Dgraph",
		"May 04 10:00:01 n1 k3s[81]: " + logrus(1, "info", "Waiting for the API server"):                                          "the lines of its etcd",
	} {
		a := answerTo(log)
		if got := a.logs.Unsupported(); len(a.findings) > 0 || !strings.Contains(got, want) || !strings.Contains(got, "became candidate") {
			t.Errorf("%s: want %q in %q, and no findings: %s", log, want, got, a.kinds())
		}
		withEtcd := answerAbout(map[string][]byte{"a": []byte(log), "b": []byte(zap("1 info $A became leader at term 2"))})
		withEtcd.check(t, "leader_changed", "!raftplay needs")
	}
}

func TestAdviceFitsTheErrorOrIsLeftOut(t *testing.T) {
	const text = "2026-05-04 10:00:01.000001 "
	checkAll(t, []proofCase{
		{"TiKV refuses a setting", bracketed(1, "FATAL", "setup.rs", `invalid configuration: "[src/server/config.rs:7]: invalid advertise-addr: 0.0.0.0:1"`, ""),
			"crash", []string{"The value of advertise-addr is invalid", "Correct what the error names", "!patch"}},
		{"etcd refuses a setting", zap(`1 warn failed to verify flags| "error":"--election-timeout[1ms] is too short"`),
			"crash", []string{"refused its configuration", "The error is: --election-timeout[1ms] is too short."}},
		{"TiKV refuses a setting and runs on", bracketed(1, "WARN", "mod.rs", "invalid configuration: too large", ""), "other_warnings", []string{"!did not start"}},
		{"an error of PD is unknown", bracketed(1, "FATAL", "main.go", "run server failed", `[error="[PD:etcd:ErrMoon]too heavy"]`),
			"crash", []string{"raftplay does not know this error", "!Next"}},
		{"etcd is older than its data", zap(`1 fatal invalid downgrade; server version is lower than determined cluster version| "determined-cluster-version":"3.6"`),
			"version_mismatch", []string{"older than its data", "cluster version 3.6", "!other members"}},
		{"etcd 3.3 is older than its data",
			text + "C | etcdserver/membership: cluster cannot be downgraded (current version: 3.3.1 is lower than determined cluster version: 3.4).",
			"version_mismatch", []string{"older than its data", "cluster version 3.4"}},
		{"no version may have been seen", text + "C | etcdmain: incompatible with current running cluster", "version_mismatch", []string{"or no other member told it"}},
		{"a voter is promoted", "Error: etcdserver: can only promote a learner member", "client_errors", []string{"!caught up"}},
		{"a client of PD has another cluster ID", bracketed(1, "ERROR", "grpc_service.go", "no etcd leader, check x", `[error="mismatch cluster id, need 1 but got 2"]`),
			"cluster_id_mismatch", []string{"A request to PD", "!move its data"}},
	})
}

func TestANewVoterThatHasNotAnsweredIsNamed(t *testing.T) {
	const added = `1 info added member| "local-member-id":"$A","added-peer-id":"$B","added-peer-peer-urls":["http://192.0.2.2:2380"]`
	lost := []string{"3 warn $A stepped down to follower since quorum is not active", "3 info $A became follower at term 4"}
	ofThree := slices.Concat(lost, campaign(4, 4), campaign(6, 4))
	ofTwo := slices.DeleteFunc(slices.Clone(ofThree), func(line string) bool { return strings.Contains(line, "$C") })
	unnamed := []string{"!just been added"}
	checkAll(t, []proofCase{
		{"it is the second voter", zap(added) + zap(ofTwo...), "no_leader",
			[]string{"$B had just been added as the second voter, so a majority needs it", "Start the new member", "log:1", "!etcdctl"}},
		{"etcd 3.3 has added it", "2026-05-04 10:00:01.000000 I | etcdserver/membership: added member $B [http://192.0.2.2:2380] to cluster 1f\n" +
			withPrefix(oldRaft, "3 $A stepped down to follower since quorum is not active"), "leader_lost",
			[]string{"$B had just been added, and no line", "Check that the new member runs"}},
		{"it is one of several", zap(added) + zap(ofThree...), "no_leader", []string{"$B had just been added, and no line", "!second voter"}},
		{"it has answered", zap(added, `2 info peer became active| "peer-id":"$B"`) + zap(ofTwo...), "no_leader", unnamed},
		{"it is a learner", zap(added+`,"added-peer-is-learner":true`) + zap(ofThree...), "no_leader", unnamed},
		{"an old addition is replayed", zap("0 info starting an etcd server", added) + zap(ofTwo[2:]...), "no_leader", unnamed},
		{"it was added long before", zap(added) + zap(slices.Concat(campaign(60, 4), campaign(62, 4))...), "no_leader", unnamed},
	})
}

func TestWhatHappenedMuchLaterSaysWhen(t *testing.T) {
	changed := bracketed(1, "INFO", "node.go", "raft.node: $A changed leader from $A to $B at term 9", "")
	resigned := bracketed(1, "INFO", "server.go", "etcd leader changed, resigns pd leadership", "")
	checkAll(t, []proofCase{
		{"PD's leader changes later", changed + strings.Replace(resigned, "10:00", "10:25", 1),
			"leader_changed pd_leader_changed", []string{"25 minutes later, PD's own leader changed", "!Also"}},
		{"PD's leader changes at once", changed + resigned, "leader_changed pd_leader_changed", []string{"Around that time, PD's own leader changed", "!later"}},
		{"a database is defragmented later", zap(`1 warn slow fdatasync| "took":"2s"`, `10801 info finished defragmenting directory| "took":"1s"`),
			"slow_disk defragmented", []string{"3 hours later, a database was defragmented"}},
	})
}

func TestATroubleOfAMemberIsNotWhyItMissesOthers(t *testing.T) {
	const refused = `1 warn prober detected unhealthy status| "local-member-id":"$A","remote-peer-id":"$B","error":"connection refused"`
	const full = `2 fatal failed to start etcd| "error":"no space left on device"`
	checkAll(t, []proofCase{
		{"it cannot join", zap(`1 warn failed to get cluster response| "address":"http://192.0.2.2:2380","error":"connection refused"`,
			`2 fatal discovery failed| "error":"cannot fetch cluster info from peer urls"`),
			"unreachable cannot_join", []string{"probably why the member could not join", "!could not be reached"}},
		{"its disk is full", zap(refused, full), "disk_full unreachable", []string{"!probably why"}},
		{"TLS fails", zap(refused, `2 warn rejected connection| "remote-addr":"192.0.2.2:1","error":"remote error: tls: bad certificate"`),
			"certificate_refused unreachable", []string{"!probably why"}},
	})
	answerAbout(map[string][]byte{"a": []byte(zap(refused)), "b": []byte(zap(full + `,"local-member-id":"$B"`))}).
		check(t, "disk_full unreachable", "probably why $B could not be reached")
}

func TestAStallAfterAnElectionIsNotItsCause(t *testing.T) {
	const won, seen = "5 info $A became leader at term 3", "5 info raft.node: $A changed leader from $B to $C at term 3"
	const slow = ` warn slow fdatasync| "took":"2s"`
	checkAll(t, []proofCase{
		{"the winner stalls at once", zap(won, "7"+slow), "leader_changed slow_disk", []string{"!probably why"}},
		{"a follower stalls later", zap(seen, "9"+slow), "leader_changed slow_disk", []string{"!probably why"}},
		{"the stall comes first", zap("4"+slow, won), "slow_disk leader_changed", []string{"probably why"}},
	})
}

func TestEvidenceHasMillisecondsOnlyIfItsLineHas(t *testing.T) {
	const log = "2026-05-04 10:00:05.016000 W | wal: sync duration of 2s, expected less than 1s\n" +
		"raft2026/05/04 10:00:05 INFO: $A became leader at term 3\n"
	answerTo(ids.Replace(log)).check(t, "slow_disk leader_changed", "log:1  10:00:05.016  ", "log:2  10:00:05      $A became")
}

func TestUnnamedGroupsAreNotTakenForOne(t *testing.T) {
	silent := []string{"cannot be the history of one raft group", "!lost its leadership", "!took over", "!Lines are missing"}
	checkAll(t, []proofCase{
		{"a term goes back", withPrefix(glog, "1 1 became leader at term 7", "2 1 became candidate at term 3"), "mixed_groups", silent},
		{"a term has two leaders", withPrefix(glog, "1 1 became leader at term 7", "2 raft.node: 2 elected leader 3 at term 7", "3 raft.node: 2 lost leader 1 at term 8"),
			"mixed_groups", silent},
		{"a term is won twice", withPrefix(glog, "1 1 became leader at term 2", "2 1 became leader at term 2"), "mixed_groups", silent},
		{"a term jumps", withPrefix(glog, "1 1 became leader at term 3", "2 1 is starting a new election at term 60"),
			"leader_lost leader_changed", []string{"only holds if they are from one"}},
		{"the lines end as a member starts", withPrefix(glog, "1 1 became leader at term 7", "2 1 became follower at term 6"),
			"leader_lost leader_changed", []string{"!raft group"}},
		{"a member starts again without its data", withPrefix(glog, "1 1 became leader at term 7", "2 1 became follower at term 0",
			"2 newRaft 1 [peers: [], term: 0, commit: 0, applied: 0, lastindex: 0, lastterm: 0]", "2 1 became follower at term 1"),
			"leader_lost leader_changed", []string{"!raft group"}},
	})
}
