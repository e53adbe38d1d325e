package node

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
)

// appendOf returns an append of term 2 in region 1, with the entries after index up to last.
func appendOf(to, index, last, commit uint64) store.Message {
	m := &raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: new(uint64(2)), Index: &index, Commit: &commit}
	for i := index + 1; i <= last; i++ {
		m.Entries = append(m.Entries, &raftpb.Entry{Index: &i, Data: make([]byte, 60)})
	}
	return store.Message{RegionID: 1, ToPeer: to, Raft: m}
}

func messageOf(kind raftpb.MessageType, to, index uint64, reject bool) store.Message {
	return store.Message{RegionID: 1, ToPeer: to, Raft: &raftpb.Message{Type: &kind, Term: new(uint64(2)), Index: &index, Reject: &reject}}
}

func describeMessage(m *store.Message) string {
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
func testOutbox(t *testing.T) (o *outbox, wantSent func(...string)) {
	var sent []string
	o = &outbox{
		appendBytesMax: 300, held: map[recipient]heldMessage{},
		periodsToWait: func(m *store.Message) int {
			if m.Raft.GetType() == raftpb.MsgApp && len(m.Raft.GetEntries()) == 0 {
				return commitPeriodsMax
			}
			return 0
		},
		transmit: func(m *store.Message) { sent = append(sent, describeMessage(m)) },
	}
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
	ack := func(index uint64, reject bool) store.Message { return messageOf(raftpb.MsgAppResp, 1, index, reject) }
	apart := []string{"MsgApp to 2 at 5 +6 commit 4", "MsgApp to 2 at 6 +7 commit 5"}
	for name, c := range map[string]struct {
		messages []store.Message
		want     []string
	}{
		"two followers": {
			[]store.Message{appendOf(2, 5, 6, 4), appendOf(3, 5, 6, 4), appendOf(2, 6, 7, 4), appendOf(3, 6, 7, 4), appendOf(2, 7, 7, 5)},
			[]string{"MsgApp to 2 at 5 +6 +7 commit 5", "MsgApp to 3 at 5 +6 +7 commit 4"},
		},
		"too large": {
			[]store.Message{appendOf(2, 5, 7, 4), appendOf(2, 7, 8, 4), appendOf(2, 8, 9, 4)},
			[]string{"MsgApp to 2 at 5 +6 +7 +8 commit 4", "MsgApp to 2 at 8 +9 commit 4"},
		},
		"a probe further back": {
			[]store.Message{appendOf(2, 5, 6, 4), appendOf(2, 2, 3, 4)},
			[]string{"MsgApp to 2 at 5 +6 commit 4", "MsgApp to 2 at 2 +3 commit 4"},
		},
		"another term":   {[]store.Message{appendOf(2, 5, 6, 4), otherTerm}, apart},
		"another region": {[]store.Message{appendOf(2, 5, 6, 4), otherRegion}, apart},
		"something between": {
			[]store.Message{appendOf(2, 5, 6, 4), messageOf(raftpb.MsgTimeoutNow, 2, 0, false), appendOf(2, 6, 7, 5)},
			[]string{apart[0], "MsgTimeoutNow to 2 at 0", apart[1]},
		},
		"acknowledgements and a rejection": {
			[]store.Message{ack(5, false), ack(7, false), ack(9, true), ack(10, false), ack(3, false)},
			[]string{"MsgAppResp to 1 at 7", "MsgAppResp to 1 at 9", "MsgAppResp to 1 at 10", "MsgAppResp to 1 at 3"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			o, wantSent := testOutbox(t)
			before := describeMessage(&c.messages[0])
			o.send(c.messages)
			wantSent(c.want...)
			if after := describeMessage(&c.messages[0]); after != before {
				t.Errorf("the store's message %q has become %q", before, after)
			}
		})
	}
}

func TestACommitIndexWaitsForTheNextMessageButNotForLong(t *testing.T) {
	o, wantSent := testOutbox(t)
	o.send([]store.Message{appendOf(2, 5, 5, 5), appendOf(3, 5, 5, 5)})
	wantSent()
	o.send([]store.Message{appendOf(2, 5, 6, 5), messageOf(raftpb.MsgTimeoutNow, 3, 0, false)})
	wantSent("MsgApp to 2 at 5 +6 commit 5", "MsgApp to 3 at 5 commit 5", "MsgTimeoutNow to 3 at 0")

	for commit := range uint64(commitPeriodsMax) {
		wantSent()
		o.send([]store.Message{appendOf(2, 20, 20, 10+commit)})
		o.release(false)
	}
	wantSent("MsgApp to 2 at 20 commit 19")
}

func (c *cluster) messagesSent() (n uint64) {
	for _, node := range c.nodes {
		n += node.stats.messagesSent.Load()
	}
	return n
}

func TestAPutTakesFourMessagesAndFollowersApplyTheLastOneSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		c.mustPut("city", "Oslo")
		time.Sleep(2 * holdPeriod)
		synctest.Wait()
		leader, before := c.nodes[c.leader()], c.messagesSent()
		for i := range 100 {
			propose(leader, put("city", fmt.Sprint(i)))
			synctest.Wait()
		}
		if n := c.messagesSent() - before; n != 400 {
			t.Errorf("100 puts took %d messages", n)
		}
		time.Sleep(2 * holdPeriod)
		synctest.Wait()
		for id, node := range c.nodes {
			stale := get("city")
			stale.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_STALE
			if got := string(propose(node, stale).GetResponses()[0].GetGet().GetValue()); got != "99" {
				t.Errorf("S%d has the city %q", id, got)
			}
		}
	})
}

func TestFollowersLearnOfASplitAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		last := uint64(1000)
		c := newCluster(t, 3, func(cfg *Config) {
			cfg.Store.AllocateID = func(store.IDKind) uint64 {
				mu.Lock()
				defer mu.Unlock()
				last++
				return last
			}
		})
		c.mustPut("city", "Oslo")
		response := propose(c.nodes[c.leader()], &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: c.region.GetRegionEpoch()},
			Admin:  &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte("m")}}},
		})
		if err := response.GetHeader().GetError(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // no time passes
		for id, node := range c.nodes {
			if n := len(node.Describe(0).GetRegions()); n != 2 {
				t.Errorf("S%d has %d regions", id, n)
			}
		}
	})
}

func TestReadsInQuickSuccessionAskOneFollowerAndOutliveIt(t *testing.T) {
	for _, lost := range []uint64{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3, nil)
			c.mustPut("city", "Oslo")
			id := c.leader()
			read := func() (messages uint64, took time.Duration) {
				before, began := c.messagesSent(), time.Now()
				if err := propose(c.nodes[id], get("city")).GetHeader().GetError(); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				return c.messagesSent() - before, time.Since(began)
			}
			for range 2 {
				time.Sleep(2 * holdPeriod)
				synctest.Wait()
				for i, want := range []uint64{4, 2, 2} {
					if messages, _ := read(); messages != want {
						t.Errorf("read %d after a pause took %d messages, want %d", i+1, messages, want)
					}
				}
			}
			c.network.setCut(func(from, _ uint64) bool { return from == (id+lost-1)%3+1 })
			var waited time.Duration
			for range 20 {
				_, took := read()
				waited += took
			}
			if waited > holdPeriod {
				t.Errorf("without a follower, 20 reads waited for %v", waited)
			}
		})
	}
}

func TestReadsAskEveryFollowerOfFiveVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5, nil)
		c.mustPut("city", "Oslo")
		began := time.Now()
		for range 20 {
			c.mustGet("city")
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("20 reads waited for %v", took)
		}
	})
}
