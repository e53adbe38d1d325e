package explain

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// stands is a round in which a member asks the other two for their votes.
func stands(at float64, member string, term int) []string {
	lines := []string{
		fmt.Sprintf("%f info %s is starting a new election at term %d", at, member, term-1), fmt.Sprintf("%f info %s became candidate at term %d", at, member, term),
	}
	for _, voter := range []string{"$A", "$B", "$C"} {
		if voter != member {
			lines = append(lines, fmt.Sprintf("%f info %s [logterm: 4, index: 70] sent MsgVote request to %s at term %d", at, member, voter, term))
		}
	}
	return lines
}

func TestWhatVotesProve(t *testing.T) {
	const lease = ": lease is not expired (remaining ticks: 4)"
	for _, c := range []struct {
		name  string
		lines []string
		kinds string
		words []string
	}{
		{"a member without a vote did not lead", []string{
			"1 info $A [logterm: 11, index: 9041, vote: 0] ignored MsgVote from $B [logterm: 11, index: 9038] at term 14" + lease,
			"1.1 info $A [term: 14] received a MsgAppResp message with higher term from $B [term: 15]", "1.1 info $A became follower at term 15",
		}, "votes_in_vain", []string{"$B raised the term of $A from 14 to 15", "followed a leader", "log of $B was behind", "!leadership"}},
		{"a member that voted for another did not lead", []string{
			"1 info $A [logterm: 5, index: 9, vote: 0] cast MsgVote for $C [logterm: 5, index: 9] at term 6",
			"1.4 info $A [term: 6] received a MsgHeartbeatResp message with higher term from $B [term: 9]", "1.4 info $A became follower at term 9",
		}, "election", []string{"$B raised the term of $A from 6 to 9", "!leadership"}},
		{"a candidate did not lead", append(stands(1, "$A", 5),
			"1.1 info $A [term: 5] received a MsgAppResp message with higher term from $B [term: 8]", "1.1 info $A became follower at term 8",
		), "election", []string{"$B raised the term of $A from 5 to 8", "!leadership"}},
		{"an answer to a heartbeat may be from any earlier term", []string{
			"1 info $A [term: 14] received a MsgAppResp message with higher term from $B [term: 15]", "1 info $A became follower at term 15",
		}, "election", []string{"$B raised the term", "pre-vote", "!leadership"}},
		{"a member that has lost itself as leader did lead", []string{
			"1 info $A [term: 14] received a MsgAppResp message with higher term from $B [term: 15]", "1 info $A became follower at term 15",
			"1 info raft.node: $A lost leader $A at term 15",
		}, "leader_lost", []string{"$A lost its leadership", "$B came with the higher term 15"}},

		{"it loses with a shorter log", []string{
			"1 info $C [logterm: 4, index: 812, vote: 0] rejected MsgVote from $A [logterm: 4, index: 790] at term 7",
			"1.001 info $A received MsgVoteResp rejection from $C at term 7", "1.002 info $A received MsgVoteResp rejection from $B at term 7",
			"1.002 info $A became follower at term 7",
		}, "no_leader", []string{"$A lost the election of term 7", "index 790 against 812", "others can elect a leader", "!nc -vz", "!missing"}},
		{"its pre-vote is refused for an older log", slices.Concat(campaign(1, 4), campaign(2.5, 4), []string{
			"2.51 info $B [logterm: 5, index: 60, vote: 0] rejected MsgPreVote from $A [logterm: 4, index: 70] at term 4",
		}), "no_leader", []string{"$B refused because it had a newer log", "last term 4 against 5", "!etcdctl"}},
		{"both refuse, and no line says why", append(stands(1, "$A", 5),
			"1.1 info $A received MsgVoteResp rejection from $B at term 5", "1.1 info $A received MsgVoteResp rejection from $C at term 5",
		), "no_leader", []string{"$B and $C refused their votes", "are running", "!etcdctl", "!nc -vz"}},

		{"all campaign at once", slices.Concat(stands(1, "$A", 5), stands(1.001, "$B", 5), stands(1.002, "$C", 5)),
			"election", []string{"$A, $B and $C campaigned in the same term"}},
		{"all campaign, and nothing arrives", slices.Concat(stands(1, "$A", 5), stands(1.1, "$B", 9), stands(1.2, "$C", 12), stands(2.5, "$A", 6)),
			"no_leader", []string{"$B and $C campaigned too", "are running"}},
		{"a candidate refuses a rival", append(stands(1, "$A", 5),
			"1.1 info $A [logterm: 4, index: 70, vote: $A] rejected MsgVote from $B [logterm: 4, index: 70] at term 5",
			"1.1 info $A received MsgVoteResp rejection from $B at term 5",
		), "election", []string{"$B had voted for itself", "$A and $B campaigned in the same term"}},
		{"a voter knows of two candidates", []string{"1 info $C [logterm: 4, index: 70, vote: $A] rejected MsgVote from $B [logterm: 4, index: 70] at term 5"},
			"votes_in_vain", []string{"$C had already voted for another", "$A and $B campaigned in the same term"}},

		{"votes come after the next campaign has begun", slices.Concat(stands(1, "$A", 5), stands(2.1, "$A", 6), []string{
			"2.3 info $A [term: 6] ignored a MsgVoteResp message with lower term from $B [term: 5]",
		}), "no_leader", []string{"the answer of $B came too late, 1.3 s after the request", "slow disks"}},
		{"a vote comes just in time", append(stands(1, "$A", 5), "1.9 info $A received MsgVoteResp from $B at term 5", "1.9 info $A became leader at term 5"),
			"leader_changed", []string{"$B gave its vote, 900 ms after the request"}},
		{"only the late answers are left", []string{"2 info $A [term: 6] ignored a MsgVoteResp message with lower term from $B [term: 5]"},
			"election", []string{"the answer of $B came too late"}},

		{"it has passed the pre-vote", append(campaign(1, 4), "1.1 info $A received MsgPreVoteResp from $B at term 4", "1.1 info $A became candidate at term 5"),
			"election", []string{"$A passed the pre-vote, so a majority heard no leader"}},
		{"another has passed the pre-vote", []string{
			"1 info $A [logterm: 4, index: 70, vote: $A] ignored MsgPreVote from $B [logterm: 4, index: 70] at term 4" + lease,
			"1.01 info $A [logterm: 4, index: 70, vote: $A] ignored MsgVote from $B [logterm: 4, index: 70] at term 4" + lease,
		}, "votes_in_vain", []string{"$B passed the pre-vote, so a majority heard no leader", "!Unless", "!removed"}},
		{"a leader is deposed after a pre-vote", []string{
			"1 info $A [logterm: 4, index: 70, vote: $A] ignored MsgPreVote from $B [logterm: 4, index: 70] at term 4" + lease,
			"1.01 info $A [logterm: 4, index: 70, vote: $A] ignored MsgVote from $B [logterm: 4, index: 70] at term 4" + lease,
			"1.1 info $A [term: 4] received a MsgAppResp message with higher term from $C [term: 5]", "1.1 info $A became follower at term 5",
			"1.1 info raft.node: $A lost leader $A at term 5",
		}, "leader_lost", []string{"no longer heard by a majority", "!--pre-vote"}},
		{"pre-candidates ignore each other", slices.Concat(campaign(1, 4), []string{
			"1.2 info $B became pre-candidate at term 4",
			"1.2 info $A [logterm: 4, index: 70, vote: $C] ignored MsgPreVote from $B [logterm: 4, index: 70] at term 4" + lease,
		}, campaign(2, 4), []string{"2 info $B [logterm: 4, index: 70, vote: $C] ignored MsgPreVote from $A [logterm: 4, index: 70] at term 4" + lease}),
			"no_leader", []string{"although it was campaigning itself", "!still"}},
		{"a pre-candidate ignores another", slices.Concat(campaign(1, 4), []string{
			"1.2 info $A [logterm: 4, index: 70, vote: $C] ignored MsgPreVote from $B [logterm: 4, index: 70] at term 4" + lease,
		}, campaign(2, 4)), "no_leader", []string{"$A ignored the request, although it was campaigning itself", "old versions", "!still"}},

		{"other lines say that one campaign is not the first", append([]string{"0.5 warn serving /health false; no leader"}, campaign(1, 4)...),
			"no_leader", []string{"$A has no leader", "!winner"}},
		{"a voter sees that a candidate has long been alone", []string{
			"1 info $A [logterm: 3, index: 9, vote: 0] cast MsgVote for $B [logterm: 3, index: 9] at term 88",
		}, "election", []string{"84 terms have passed", "!See who wins"}},
		{"a voter is asked again and again", []string{
			"1 info $A [logterm: 3, index: 9, vote: 0] cast MsgPreVote for $B [logterm: 3, index: 9] at term 3",
			"2 info $A [logterm: 3, index: 9, vote: 0] cast MsgPreVote for $B [logterm: 3, index: 9] at term 3",
			"4 info $A [logterm: 3, index: 9, vote: 0] cast MsgPreVote for $B [logterm: 3, index: 9] at term 3",
		}, "election", []string{"three times", "in both directions", "!See who wins"}},
		{"an order to campaign that could not be obeyed is no handover", slices.Concat([]string{
			"1 info $A [term 4] received MsgTimeoutNow from $B and starts an election to get leadership.",
			"1 warn $A cannot campaign at term 4 since there are still pending configuration changes to apply",
		}, stands(2, "$A", 5), []string{"2.1 info $A became leader at term 5"}), "leader_changed", []string{"not heard in time", "!hand"}},
		{"a leader may have come in between", []string{"1 info $A became leader at term 3", "60 info $B became leader at term 9"},
			"leader_changed leader_changed", []string{"Earlier, $A had led", "!took over"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			a := answerTo(zap(c.lines...))
			a.check(t, c.kinds, c.words...)
			prose := slices.DeleteFunc(strings.Split(a.report, "\n"), func(line string) bool { return strings.HasPrefix(line, "  ") })
			if len(strings.Fields(strings.Join(prose, " "))) > 100 {
				t.Errorf("more than 100 words:\n%s", a.report)
			}
		})
	}
}

func TestAFollowerThatWasCutOffHasOnlyLostContact(t *testing.T) {
	_, logs := readIncident(t, "follower-cut-off")
	answerAbout(logs).check(t, "lost_contact slow_requests no_change", "m2 heard no leader for 3.6 s, and then found m1")
}

func TestRequestsThatWaitedInTheNetworkAreNoNewElection(t *testing.T) {
	_, logs := readIncident(t, "leader-cut-off-13s")
	if a := answerAbout(logs); strings.Contains(a.report, "asked for votes") {
		t.Error(a.report)
	}
}

func TestUndatedLinesAreNotPutBeforeDatedOnes(t *testing.T) {
	answerAbout(map[string][]byte{
		"pasted": []byte(ids.Replace("raft.node: $A elected leader $A at term 2\n")),
		"saved":  []byte(zap("1 info starting an etcd server", "1.1 info $A became follower at term 1", "2 info $A became leader at term 2")),
	}).check(t, "no_change", "!started again", "!1970")
}

func TestIDsThatMayBeDecimalOrHexadecimalNameNobody(t *testing.T) {
	for voters, want := range map[string]string{"(17 18)": "log of node 12.", "(11 12)": "log of node 12.", "(12 13)": "Complete logs"} {
		answerTo(zap("1 info 11 switched to configuration voters="+voters, "2 info 11 is starting a new election at term 4")).check(t, "election", want)
	}
}

func TestALeaderThatGetsAllRequestsAtOnceMayHaveBeenFrozen(t *testing.T) {
	const request = "9 info $A [logterm: 4, index: 70, vote: $A] ignored MsgVote from $B [logterm: 4, index: 69] at term 4: lease is not expired"
	a := answerTo(zap(slices.Concat([]string{
		"1 info $A became leader at term 4", request, request, "9 info $A [term: 4] received a MsgAppResp message with higher term from $B [term: 6]",
	}, stands(10, "$A", 7), []string{"10.1 info $A became leader at term 7"})...))
	if c := a.changes[len(a.changes)-1]; !slices.Equal(c.Causes, []Cause{Disturbed, Unknown}) || c.WithoutLeader != 0 {
		t.Error(brief(a.changes))
	}
}

func TestCandidateWhoseLinesEndWithAMajorityIsNotStuck(t *testing.T) {
	campaign := func(voters ...string) answer {
		const prefix = "2026-05-04 10:00:00.100000 I | raft: a1 "
		text := prefix + "became candidate at term 30\n"
		for _, voter := range voters {
			text += prefix + "[logterm: 9, index: 80] sent MsgVote request to " + voter + " at term 30\n"
		}
		return answerTo(text + prefix + "received MsgVoteResp from b2 at term 30\n")
	}
	campaign("b2", "c3").check(t, "election", "b2 gave its vote", "See who wins in later lines", "!without winning")
	campaign("b2", "c3", "d4", "e5").check(t, "no_leader", "b2 gave its vote", "Check that a majority")
}
