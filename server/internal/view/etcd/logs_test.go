package etcd

import (
	"fmt"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// raftLines returns a log. Each line begins with its milliseconds.
func raftLines(lines ...string) []byte {
	var log []byte
	for _, line := range lines {
		millis, text, _ := strings.Cut(line, " ")
		log = fmt.Appendf(log, `{"level":"info","ts":"2025-01-01T10:00:00.%sZ","caller":"raft/raft.go:1","msg":%q}`+"\n", millis, text)
	}
	return log
}

func TestAVoteArrivesHoweverLateEachLogIs(t *testing.T) {
	const a, b = "aaaaaaaaaaaaaaaa", "bbbbbbbbbbbbbbbb"
	candidateLines := []string{
		"001 " + a + " became follower at term 2",
		"500 " + a + " is starting a new election at term 2",
		"500 " + a + " became candidate at term 3",
		"500 " + a + " received MsgVoteResp from " + a + " at term 3",
		"502 " + a + " [logterm: 2, index: 8] sent MsgVote request to " + b + " at term 3",
		"520 " + a + " received MsgVoteResp from " + b + " at term 3",
		"520 " + a + " has received 2 MsgVoteResp votes and 0 vote rejections",
		"520 " + a + " became leader at term 3",
		"520 raft.node: " + a + " elected leader " + a + " at term 3",
	}
	voterLines := []string{
		"001 " + b + " became follower at term 2",
		"510 " + b + " [term: 2] received a MsgVote message with higher term from " + a + " [term: 3]",
		"510 " + b + " became follower at term 3",
		"510 " + b + " [logterm: 2, index: 8, vote: 0] cast MsgVote for " + a + " [logterm: 2, index: 8] at term 3",
		"530 raft.node: " + b + " elected leader " + a + " at term 3",
	}
	for i := range candidateLines {
		for j := range voterLines {
			c := twoMembers(t)
			c.members[0].id, c.members[1].id = 0xaaaaaaaaaaaaaaaa, 0xbbbbbbbbbbbbbbbb
			c.streams[1], c.streams[2] = &stream{}, &stream{}
			candidate, voter := &logSource{name: "a", recent: raftLines(candidateLines[:i+1]...)}, &logSource{name: "b", recent: raftLines(voterLines[:j+1]...)}
			l := &logs{c: c, sources: []*logSource{candidate, voter}, sent: map[string]uint64{}, passed: map[messageEvent]bool{}}
			l.passOn()
			candidate.recent, voter.recent = raftLines(candidateLines...), raftLines(voterLines...)
			l.passOn()
			votes, arrived := map[uint64]bool{}, 0
			for _, o := range c.streams[2].logged {
				if m := o.Event.GetMessageSent().GetMessage(); m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE {
					votes[m.GetId()] = true
				}
			}
			for _, o := range c.streams[1].logged {
				if votes[o.Event.GetMessageDelivered().GetId()] {
					arrived++
				}
			}
			if len(votes) != 1 || arrived != 1 {
				t.Errorf("if %d lines of the candidate and %d of the voter come first, %d votes are sent and %d arrive", i+1, j+1, len(votes), arrived)
			}
		}
	}
}
