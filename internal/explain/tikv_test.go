package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// tikvLine writes a line of TiKV, so many seconds after 10:00 UTC.
func tikvLine(at float64, level, message, fields string) string {
	when := time.Date(2026, 5, 4, 18, 0, 0, 0, time.FixedZone("", 8*3600)).Add(time.Duration(at * float64(time.Second)))
	return fmt.Sprintf("[%s] [%s] [raft.rs:7] [%q] %s\n", when.Format("2006/01/02 15:04:05.000 -07:00"), level, message, fields)
}

// peerLines writes lines such as "became leader at term 7|[term=7]", a millisecond apart.
func peerLines(at float64, region, peer int, lines ...string) string {
	var log string
	for i, line := range lines {
		message, fields, _ := strings.Cut(line, "|")
		log += tikvLine(at+float64(i)/1000, "INFO", message, strings.TrimSpace(fmt.Sprintf("%s [raft_id=%d] [region_id=%d]", fields, peer, region)))
	}
	return log
}

func tikvCampaign(at float64, region, peer, term int) string {
	return peerLines(at, region, peer, fmt.Sprintf("starting a new election|[term=%d]", term), fmt.Sprintf("became pre-candidate at term %d", term),
		fmt.Sprintf(`broadcasting vote request|[to="[%d, %d]"] [log_index=40] [log_term=%d] [term=%d] [type=MsgRequestPreVote]`, region+2, region+3, term, term))
}

// tikvElection is what the winner of a term logs.
func tikvElection(at float64, region, peer, voter, term int) string {
	return tikvCampaign(at, region, peer, term-1) + peerLines(at+0.01, region, peer,
		fmt.Sprintf("received votes response|[term=%d] [type=MsgRequestPreVoteResponse] [approvals=2] [rejections=0] [from=%d] [vote=true]", term-1, voter),
		fmt.Sprintf("became candidate at term %d", term),
		fmt.Sprintf(`broadcasting vote request|[to="[%d, %d]"] [log_index=40] [log_term=%d] [term=%d] [type=MsgRequestVote]`, region+2, region+3, term-1, term),
	) + peerLines(at+0.02, region, peer,
		fmt.Sprintf("received votes response|[term=%d] [type=MsgRequestVoteResponse] [approvals=2] [rejections=0] [from=%d] [vote=true]", term, voter),
		fmt.Sprintf("became leader at term %d", term))
}

// tikvVote is what a peer logs that gives its vote.
func tikvVote(at float64, region, peer, winner, term int) string {
	return peerLines(at+0.014, region, peer,
		fmt.Sprintf(`received a message with higher term from %d|["msg type"=MsgRequestVote] [message_term=%d] [term=%d] [from=%d]`, winner, term, term-1, winner),
		fmt.Sprintf("became follower at term %d", term),
		fmt.Sprintf(`[logterm: %d, index: 40, vote: 0] cast vote for %d [logterm: %[1]d, index: 40] at term %[3]d|["msg type"=MsgRequestVote]`, term-1, winner, term))
}

func tikvPreVote(at float64, region, peer, winner, term int) string {
	return peerLines(at+0.005, region, peer,
		fmt.Sprintf(`[logterm: %d, index: 40, vote: 0] cast vote for %d [logterm: %[1]d, index: 40] at term %[1]d|["msg type"=MsgRequestPreVote]`, term-1, winner))
}

func tikvRoutine(at float64) string { return tikvLine(at, "INFO", "gc worker is idle", "") }

func TestTiKVAnswersPerRegion(t *testing.T) {
	a := answerTo(tikvElection(1, 10, 11, 12, 7) + tikvCampaign(1.1, 20, 21, 9))
	a.check(t, "leader_changed election", "At 10:00:01 in region 10, peer 11 became leader in term 7", "in region 20, peer 21 had no leader, and was campaigning", "!etcd", "tikv.log")
	if c := a.changes; len(c) != 1 || c[0].Region != 10 || c[0].To != "11" || c[0].Term != 7 {
		t.Errorf("%+v", c)
	}
}

func TestTiKVWordingsOfEachAge(t *testing.T) {
	for name, log := range map[string]string{
		"2018": "2018/05/04 10:00:01.000 INFO raft.rs:7: [region 10] 11 is starting a new election at term 6\n" +
			"2018/05/04 10:00:01.001 INFO raft.rs:7: [region 10] 11 [logterm: 6, index: 40] sent MsgRequestVote request to 12 at term 7\n" +
			"2018/05/04 10:00:01.002 INFO <unknown>:7: [region 10] 11 received MsgRequestVoteResponse from 12 at term 7\n" +
			"2018/05/04 10:00:01.003 INFO raft.rs:7: [region 10] 11 became leader at term 7\n",
		"2019": tikvLine(1, "INFO", "[region 10] 11 [logterm: 6, index: 40] sent MsgRequestVote request to 12 at term 7", "") +
			tikvLine(1.002, "INFO", "[region 10] 11 received MsgRequestVoteResponse from 12 at term 7", "") +
			tikvLine(1.003, "INFO", "[region 10] 11 became leader at term 7", ""),
		"2020": peerLines(1, 10, 11, "[logterm: 6, index: 40] sent request to 12|[msg=MsgRequestVote] [term=7]",
			`received from 12|[term=7] ["msg type"=MsgRequestVoteResponse]`, "became leader at term 7"),
		"JSON": `{"time":"2026/05/04 18:00:01.000 +08:00","level":"INFO","caller":"raft.rs:7","message":"broadcasting vote request","to":"[12]","log_index":40,"log_term":6,"term":7,"type":"MsgRequestVote","raft_id":11,"region_id":10}
{"time":"2026/05/04 18:00:01.002 +08:00","level":"INFO","caller":"raft.rs:7","message":"received votes response","vote":true,"from":12,"term":7,"type":"MsgRequestVoteResponse","raft_id":11,"region_id":10}
{"time":"2026/05/04 18:00:01.003 +08:00","level":"INFO","caller":"raft.rs:7","message":"became leader at term 7","raft_id":11,"region_id":10}`,
	} {
		t.Run(name, func(t *testing.T) {
			a := answerTo(log)
			a.check(t, "leader_changed", "in region 10, peer 11 became leader in term 7", "!not understood")
			if got := messagesOf(a.logs.Recordings(a.changes)[0]); got != "VOTE 1→2, VOTE_RESPONSE 2→1" {
				t.Errorf("the messages are %s", got)
			}
		})
	}
}

func messagesOf(r *sessionpb.Recording) string {
	var all []string
	for _, e := range r.GetSegments()[0].GetEvents() {
		if m := e.GetMessageSent().GetMessage(); m != nil {
			all = append(all, fmt.Sprintf("%s %d→%d", strings.TrimPrefix(m.GetType().String(), "MESSAGE_TYPE_"), m.GetFromStore(), m.GetToStore()))
		}
	}
	return strings.Join(all, ", ")
}

func TestTiKVElectionIsShownVoteByVote(t *testing.T) {
	logs := map[string][]byte{
		"a/tikv.log": []byte(tikvElection(1, 10, 11, 12, 7)), "b/tikv.log": []byte(tikvPreVote(1, 10, 12, 11, 7) + tikvVote(1, 10, 12, 11, 7)),
	}
	a := answerAbout(logs)
	recording, got := a.logs.Recordings(a.changes)[0], &etcdpb.Answer{}
	if err := proto.Unmarshal(recording.GetAnswer(), got); err != nil || got.GetTitle() != "region 10" || got.GetFindings()[0].GetText() != a.findings[0].Text {
		t.Errorf("%v, %v", got, err)
	}
	if leaders, _ := checkRecording(t, "TiKV", logs, recording); !slices.Equal(leaders, []string{"peer 11 in term 7"}) {
		t.Errorf("the leaders are %v", leaders)
	}
	if want := "PRE_VOTE 1→2, PRE_VOTE 1→3, PRE_VOTE_RESPONSE 2→1, VOTE 1→2, VOTE 1→3, VOTE_RESPONSE 2→1"; messagesOf(recording) != want {
		t.Errorf("the messages are %s", messagesOf(recording))
	}
}

func TestTiKVCauses(t *testing.T) {
	leading := tikvElection(1, 10, 12, 13, 7)
	deposed := peerLines(130, 10, 12, `received a message with higher term from 11|["msg type"=MsgHeartbeat] [message_term=8] [term=7]`, "became follower at term 8")
	for want, log := range map[Cause]string{
		Transferred: peerLines(100, 10, 12, "[term 7] starts to transfer leadership to 11") + tikvVote(100, 10, 12, 11, 8) + tikvRoutine(200),
		Stopped:     tikvLine(85, "INFO", "receive signal 15, stopping server...", ""),
		Killed:      tikvRoutine(85) + tikvLine(120, "INFO", "Welcome to TiKV", "") + peerLines(121, 10, 12, `newRaft|["last index"=40] [term=7]`) + deposed,
		Disk:        tikvLine(129, "WARN", "[store 4] handle 9 pending peers include 9 ready, 1 entries, 1 messages and 0 snapshots", "[takes=44000]") + deposed,
		Network:     peerLines(95, 10, 12, "stepped down to follower since quorum is not active", "became follower at term 7") + deposed,
	} {
		logs := map[string][]byte{"old": []byte(leading + log)}
		if want == Transferred { // A vote does not prove who has won.
			if c := answerAbout(logs).changes; len(c) != 2 || c[1].From != "12" || c[1].To != "" || c[1].Causes[0] != want {
				t.Errorf("without the winner's log: %s", brief(c))
			}
			logs["new"] = []byte(peerLines(100.02, 10, 11, "became leader at term 8"))
		} else {
			logs["new"] = []byte(tikvRoutine(0) + tikvElection(100, 10, 11, 13, 8))
		}
		if c := answerAbout(logs).changes; len(c) != 2 || c[1].From != "12" || c[1].To != "11" || c[1].Term != 8 || c[1].Causes[0] != want {
			t.Errorf("want %s: %s", want, brief(c))
		}
	}
}

func TestTiKVSaysOnceWhatManyRegionsSuffer(t *testing.T) {
	log := tikvLine(0, "INFO", "start raft store thread", "[store_id=4]")
	for round := range 3 {
		for region := 10; region <= 3000; region += 10 {
			log += tikvCampaign(float64(15*round), region, region+1, 6)
		}
		log += tikvLine(float64(15*round+1), "ERROR", "connection aborted", `[addr=b:20160] [receiver_err="Some(RpcFailure)"] [store_id=5]`)
	}
	a := answerTo(log)
	a.check(t, "unreachable no_leader", "store 4 has no leader in 300 regions", "could not reach store 5", "--all")
	if n := len(a.logs.Recordings(a.changes)); n != 30 || len(a.logs.AllFindings(a.changes)) != 301 {
		t.Errorf("%d recordings", n)
	}

	log = ""
	for region := 10; region <= 400; region += 10 {
		log += tikvElection(1, region, region+1, region+2, 7)
	}
	answerTo(log).check(t, "leader_changes", "40 changes of leader in 40 regions")
}

func TestTiKVNamesTheStoreThatManyRegionsHaveLost(t *testing.T) {
	gone, voter, winner := "", tikvRoutine(0), tikvRoutine(0)+tikvLine(90, "ERROR", "connection aborted", "[store_id=1]")
	for region := 10; region <= 400; region += 10 {
		gone += tikvElection(1, region, region+1, region+2, 7)
		voter += tikvVote(100, region, region+3, region+2, 8) // The line about its pre-vote has been dropped.
		winner += tikvElection(100, region, region+2, region+3, 8)
	}
	const want = "40 regions elected a new leader at 10:01:40, after store 1 had become unreachable"
	answerTo(winner).check(t, "leader_changes unreachable", want)
	answerAbout(map[string][]byte{"1": []byte(gone), "2": []byte(winner), "3": []byte(voter)}).check(t, "leader_changes unreachable leader_changes", want, "!handed over")
}

func TestTiKVClaimsNothingAboutPeersThatWakeUpOrAreNew(t *testing.T) {
	woken := tikvCampaign(1, 10, 11, 6) + peerLines(1.01, 10, 11, "became follower at term 6")
	split := peerLines(2, 20, 21, `newRaft|["last index"=5] [term=5]`) + tikvElection(2.1, 20, 21, 22, 6)
	removed := tikvCampaign(3, 30, 31, 6) + tikvCampaign(15, 30, 31, 6) + tikvLine(16, "INFO", "starts destroy", "[peer_id=31] [region_id=30]")
	if a := answerTo(woken + split + removed); len(a.changes) > 0 || strings.Contains(a.kinds(), "no_leader") {
		t.Errorf("%s%s", brief(a.changes), a.report)
	}
}

func TestTiKVTroubles(t *testing.T) {
	for kinds, log := range map[string]string{
		"log_lost":            tikvLine(1, "FATAL", "to_commit 9 is out of range [last_index 0], raft_id: 11, region_id: 10", `[backtrace="…"]`),
		"disk_full":           tikvLine(1, "FATAL", "logger encounter error", `[err="No space left on device (os error 28)"]`),
		"cluster_id_mismatch": tikvLine(1, "FATAL", "failed to start node: cluster ID mismatch, local 1 != remote 2", ""),
		"slow_store":          tikvLine(1, "WARN", "[store 4] async write too slow, write_kv: 0s, write_raft: 3.1s", "[takes=3100]"),
		"pd_unreachable":      tikvLine(1, "ERROR", "connect failed", "[endpoints=http://pd:2379]"),
		"no_leader":           tikvLine(1, "WARN", "leader missing longer than abnormal_leader_missing_duration", "[peer_id=11] [region_id=10]"),
		"stopped":             tikvLine(1, "INFO", "receive signal 15, stopping server...", ""),
	} {
		t.Run(kinds, func(t *testing.T) { answerTo(log).check(t, kinds, "!etcd") })
	}
}

func TestPDIsReadAsEtcd(t *testing.T) {
	answerTo(`[2026/05/04 18:00:01.000 +08:00] [WARN] [wal.go:7] ["slow fdatasync"] [took=4.5s] [expected-duration=1s]
[2026/05/04 18:00:01.100 +08:00] [INFO] [server.go:7] ["no longer a leader because lease has expired, pd leader will step down"]
`).check(t, "slow_disk pd_lease_expired", "4.5 s, which is more than the default election timeout of 3 s")
}
