package explain

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	reducer "raftplay/core/event"
	etcdpb "raftplay/core/pb/etcdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func recordLogs(logs map[string][]byte) []*sessionpb.Recording {
	var l Logs
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		f := l.File(name)
		f.Write(logs[name])
		f.Close()
	}
	return l.Recordings(l.Changes())
}

// checkRecording checks what holds for any logs, and returns the leaderships and the number of explanations.
func checkRecording(t *testing.T, what string, logs map[string][]byte, r *sessionpb.Recording) (leaders []string, explained int) {
	t.Helper()
	names, flying := map[uint64]string{}, map[uint64]*sessionpb.Message{}
	cluster, now := reducer.Cluster{}, int64(0)
	for _, s := range r.Segments[0].Keyframe.Stores {
		cluster.SetStore(s)
	}
	events := r.Segments[0].Events
	for i, e := range events {
		cluster.Apply(e)
		for _, s := range cluster.Stores {
			names[s.Id] = s.Name
		}
		if e.TimeMicros < now {
			t.Errorf("%s: time goes back at event %d", what, e.Seq)
		}
		now = e.TimeMicros
		switch b := e.Body.(type) {
		case *sessionpb.Event_RoleChanged:
			if b.RoleChanged.Role == sessionpb.Role_ROLE_LEADER {
				leaders = append(leaders, fmt.Sprintf("%s in term %d", names[e.StoreId], b.RoleChanged.Term))
			}
		case *sessionpb.Event_MessageSent:
			flying[b.MessageSent.Message.Id] = b.MessageSent.Message
		case *sessionpb.Event_MessageDelivered:
			if m := flying[b.MessageDelivered.Id]; m == nil || m.ToStore != e.StoreId {
				t.Errorf("%s: event %d delivers %v", what, e.Seq, m)
			}
			delete(flying, b.MessageDelivered.Id)
		case *sessionpb.Event_MessageLost:
			delete(flying, b.MessageLost.Id)
		case *sessionpb.Event_FoundInLog:
			change := &etcdpb.LeaderChange{}
			if err := proto.Unmarshal(b.FoundInLog.LeaderChange, change); err != nil {
				t.Fatal(err)
			}
			if len(change.Causes) > 0 {
				explained++
			}
			for _, line := range change.Evidence {
				shown := events[int64(i)+line.EventsAfter]
				if member := names[shown.StoreId]; !strings.HasPrefix(line.Text, member) && !strings.HasPrefix(line.Text, "raft.node: "+member) {
					t.Errorf("%s: event %d does not show %s:%d %s", what, shown.Seq, line.File, line.Line, line.Text)
				}
				if line.Line > 1 && logs[line.File][line.Offset-1] != '\n' {
					t.Errorf("%s: %s:%d does not begin at %d", what, line.File, line.Line, line.Offset)
				}
			}
		}
	}
	if cluster.Unmatched > 0 || len(flying) > 0 {
		t.Errorf("%s: %d events did not fit, and %d messages never ended", what, cluster.Unmatched, len(flying))
	}
	return leaders, explained
}

func TestRecordingsHaveTheLeadersOfTheLogs(t *testing.T) {
	for _, name := range someIncidents(t) {
		truth, logs := readIncident(t, name)
		var want []string
		for _, l := range truth.Leaders {
			want = append(want, fmt.Sprintf("%s in term %d", l.Leader, l.Term))
		}
		recordings := recordLogs(logs)
		if got, explained := checkRecording(t, name, logs, recordings[0]); len(recordings) != 1 || !slices.Equal(got, want) || explained != len(want)-1 {
			t.Errorf("%s: leaders are %v, want %v; %d changes are explained", name, got, want, explained)
		}
	}
}

func TestRecordingsOfIncompleteLogsAreConsistent(t *testing.T) {
	for _, name := range someIncidents(t) {
		_, logs := readIncident(t, name)
		for member, log := range logs {
			for what, some := range map[string]map[string][]byte{
				"only " + member:               {member: log},
				"the first half of " + member:  {member: log[:len(log)/2], "m2.log": logs["m2.log"]},
				"the second half of " + member: {member: log[len(log)/2:], "m3.log": logs["m3.log"]},
				"an hour late: " + member:      {member: bytes.ReplaceAll(log, []byte("T16:"), []byte("T17:")), "m1.log": logs["m1.log"]},
			} {
				for _, r := range recordLogs(some) {
					checkRecording(t, name+", "+what, some, r)
				}
			}
		}
	}
}

func TestRecordingShowsALeaderThatOnlyItsMessageProves(t *testing.T) {
	log := `raft2026/05/04 10:00:00 INFO: 1 [term: 4] received a MsgApp message with higher term from 2 [term: 5]
raft2026/05/04 10:00:00 INFO: 1 became follower at term 5
`
	roles := map[uint64]string{}
	for _, e := range recordLogs(map[string][]byte{"a.log": []byte(log)})[0].Segments[0].Events {
		if change := e.GetRoleChanged(); change != nil {
			roles[e.StoreId] = fmt.Sprintf("%v under %d in term %d", change.Role, change.Leader, change.Term)
		}
	}
	if want := map[uint64]string{1: "ROLE_FOLLOWER under 2 in term 5", 2: "ROLE_LEADER under 2 in term 5"}; !maps.Equal(roles, want) {
		t.Errorf("the roles are %v, want %v", roles, want)
	}
}

func TestARecordingBeginsWithTheTermsAndRolesThatTheFirstLinesProve(t *testing.T) {
	log := zap("1 info $C [logterm: 4, index: 9, vote: 0] rejected MsgVote from $A [logterm: 4, index: 7] at term 7",
		"1.1 info $A received MsgVoteResp rejection from $C at term 7")
	var got []string
	for _, s := range recordLogs(map[string][]byte{"log": []byte(log)})[0].GetSegments()[0].GetKeyframe().GetStores() {
		got = append(got, fmt.Sprint(s.GetPeers()[0].GetRole(), s.GetPeers()[0].GetTerm()))
	}
	if want := []string{"ROLE_CANDIDATE 7", "ROLE_FOLLOWER 7"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
