package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// appendOf returns an append of term 2 in region 1, with the entries after index up to last.
func appendOf(to, index, last, commit uint64) Message {
	m := &raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: new(uint64(2)), Index: &index, Commit: &commit}
	for i := index + 1; i <= last; i++ {
		m.Entries = append(m.Entries, &raftpb.Entry{Index: &i, Data: make([]byte, 60)})
	}
	return Message{RegionID: 1, ToPeer: to, Raft: m}
}

func messageOf(kind raftpb.MessageType, to, index uint64, reject bool) Message {
	return Message{RegionID: 1, ToPeer: to, Raft: &raftpb.Message{Type: &kind, Term: new(uint64(2)), Index: &index, Reject: &reject}}
}

func describeMessage(m *Message) string {
	text := fmt.Sprintf("%s to %d at %d", m.Raft.GetType(), m.ToPeer, m.Raft.GetIndex())
	for _, e := range m.Raft.GetEntries() {
		text += fmt.Sprintf(" +%d", e.GetIndex())
	}
	if m.Raft.GetType() == raftpb.MsgApp {
		text += fmt.Sprintf(" commit %d", m.Raft.GetCommit())
	}
	return text
}

// testOutbox joins up to three entries, and holds appends without entries.
func testOutbox(t *testing.T) (o *Outbox, wantSent func(...string)) {
	var sent []string
	o = NewOutbox(&Store{cfg: Config{Limits: Limits{MessageBytesMax: 300}}}, func(m *Message) { sent = append(sent, describeMessage(m)) })
	return o, func(want ...string) {
		t.Helper()
		if !slices.Equal(sent, want) {
			t.Errorf("sent:\n%s\nwant:\n%s", strings.Join(sent, "\n"), strings.Join(want, "\n"))
		}
		sent = nil
	}
}

func TestTheMessagesOfOneReadyAreJoinedWhereOneCanDoForSeveral(t *testing.T) {
	otherTerm, otherRegion := appendOf(2, 6, 7, 5), appendOf(2, 6, 7, 5)
	otherTerm.Raft.Term, otherRegion.RegionID = new(uint64(4)), 9
	ack := func(index uint64, reject bool) Message { return messageOf(raftpb.MsgAppResp, 1, index, reject) }
	apart := []string{"MsgApp to 2 at 5 +6 commit 4", "MsgApp to 2 at 6 +7 commit 5"}
	for name, c := range map[string]struct {
		messages []Message
		want     []string
	}{
		"two followers": {
			[]Message{appendOf(2, 5, 6, 4), appendOf(3, 5, 6, 4), appendOf(2, 6, 7, 4), appendOf(3, 6, 7, 4), appendOf(2, 7, 7, 5)},
			[]string{"MsgApp to 2 at 5 +6 +7 commit 5", "MsgApp to 3 at 5 +6 +7 commit 4"},
		},
		"too large": {
			[]Message{appendOf(2, 5, 7, 4), appendOf(2, 7, 8, 4), appendOf(2, 8, 9, 4)},
			[]string{"MsgApp to 2 at 5 +6 +7 +8 commit 4", "MsgApp to 2 at 8 +9 commit 4"},
		},
		"a probe further back": {
			[]Message{appendOf(2, 5, 6, 4), appendOf(2, 2, 3, 4)},
			[]string{"MsgApp to 2 at 5 +6 commit 4", "MsgApp to 2 at 2 +3 commit 4"},
		},
		"another term":   {[]Message{appendOf(2, 5, 6, 4), otherTerm}, apart},
		"another region": {[]Message{appendOf(2, 5, 6, 4), otherRegion}, apart},
		"something between": {
			[]Message{appendOf(2, 5, 6, 4), messageOf(raftpb.MsgTimeoutNow, 2, 0, false), appendOf(2, 6, 7, 5)},
			[]string{apart[0], "MsgTimeoutNow to 2 at 0", apart[1]},
		},
		"acknowledgements and a rejection": {
			[]Message{ack(5, false), ack(7, false), ack(9, true), ack(10, false), ack(3, false)},
			[]string{"MsgAppResp to 1 at 7", "MsgAppResp to 1 at 9", "MsgAppResp to 1 at 10", "MsgAppResp to 1 at 3"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o, wantSent := testOutbox(t)
			before := describeMessage(&c.messages[0])
			o.Send(c.messages)
			wantSent(c.want...)
			if after := describeMessage(&c.messages[0]); after != before {
				t.Errorf("the store's message %q has become %q", before, after)
			}
		})
	}
}

func TestACommitIndexWaitsForTheNextMessageButNotForLong(t *testing.T) {
	o, wantSent := testOutbox(t)
	o.Send([]Message{appendOf(2, 5, 5, 5), appendOf(3, 5, 5, 5)})
	wantSent()
	o.Send([]Message{appendOf(2, 5, 6, 5), messageOf(raftpb.MsgTimeoutNow, 3, 0, false)})
	wantSent("MsgApp to 2 at 5 +6 commit 5", "MsgApp to 3 at 5 commit 5", "MsgTimeoutNow to 3 at 0")

	for commit := range uint64(heldPeriodsMax) {
		wantSent()
		o.Send([]Message{appendOf(2, 20, 20, 10+commit)})
		o.StartPeriod()
		o.Proposed()
		o.EndPeriod()
	}
	wantSent("MsgApp to 2 at 20 commit 19")
}

func TestACommitIndexKeepsWaitingWhileACommandIsInProgress(t *testing.T) {
	c := newLiveCluster(t)
	o, wantSent := testOutbox(t)
	o.s = c.stores[1]
	commit := appendOf(2, 5, 5, 5)
	commit.ConfVer, commit.Version = 1, 1
	o.Send([]Message{commit})
	c.start(1, commandOf(put("k", "v")))
	o.StartPeriod()
	o.EndPeriod()
	wantSent()
	c.settle()
	o.StartPeriod()
	o.EndPeriod()
	wantSent("MsgApp to 2 at 5 commit 5")
}
