package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

func TestAWriteWithoutAResponseHasAnUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{Stores: 1}) // No other store can become leader and answer.
		must(t, c.Put(testContext(t), []byte("a"), []byte("1")))
		cluster.Pause(1, true)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := c.Put(ctx, []byte("a"), []byte("2"))
		var unknown *client.UnknownOutcome
		if !errors.As(err, &unknown) || unknown.Client == 0 || unknown.Sequence == 0 || !strings.Contains(err.Error(), "outcome is unknown") {
			t.Fatalf("a write that its store has accepted: %v", err)
		}
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v does not wrap the deadline's error", err)
		}
		cluster.Pause(1, false)
		// The session stays usable, and its last write is the final value.
		must(t, c.Put(testContext(t), []byte("a"), []byte("3")))
		if got := read(t, c, "a"); got != "3" {
			t.Errorf("read %s", got)
		}
	})
}

// A read has no effect, so its outcome is never unknown.
func TestAReadWithoutAResponseWasNotApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{Stores: 1})
		must(t, c.Put(testContext(t), []byte("a"), []byte("1")))
		cluster.Pause(1, true)
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		_, _, err := c.Get(ctx, []byte("a"), 0)
		var refused *client.NotApplied
		if !errors.As(err, &refused) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%v", err)
		}
	})
}

// The first leader accepts the write and hangs; the next leader applies it. When the first one resumes, its own copy is
// recognized as a retry.
func TestAWriteIsRetriedOnTheNextLeaderAndAppliedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{})
		ctx := testContext(t)
		must(t, c.Put(ctx, []byte("count"), []byte("0")))
		for i, want := range []string{"1", "2", "3"} {
			held := cluster.Leader(1)
			cluster.Pause(held, true)
			failed, err := c.PutIf(ctx, []byte("count"), []byte(want), fmt.Append(nil, i))
			if err != nil || failed != nil {
				t.Fatalf("write %s: %v, found %q", want, err, failed.GetValue())
			}
			cluster.Pause(held, false)
			cluster.Eventually("the paused store has caught up", func() bool { return cluster.Data(held, 1)["count"] == want })
		}
	})
}

// Each write appends its number to a key if the previous value is unchanged. A write that were applied twice would appear
// twice or fail its own compare. The writers never pause, so the clock of synctest would not advance.
func TestEachWriteIsAppliedOnceWhileLeadersChange(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	c := open(t, client.Config{Endpoints: cluster.Endpoints(), AttemptTimeout: 300 * time.Millisecond, BackoffMax: 20 * time.Millisecond})
	ctx := testContext(t)
	const writers, leaderChanges = 8, 12
	var logs [writers]string
	var stopped atomic.Bool
	var written [writers]atomic.Int64
	var writing sync.WaitGroup
	for w := range writers {
		writing.Go(func() {
			key := fmt.Appendf(nil, "log%d", w)
			for i := 0; !stopped.Load(); i++ {
				next := logs[w] + fmt.Sprintf("%d,", i)
				expected := []byte(logs[w])
				if i == 0 {
					expected = nil
				}
				failed, err := c.PutIf(ctx, key, []byte(next), expected)
				if err != nil || failed != nil {
					t.Errorf("write %d of %s: %v, found %q instead of %q", i, key, err, failed.GetValue(), logs[w])
					return
				}
				logs[w] = next
				written[w].Add(1)
			}
		})
	}
	for i := range uint64(leaderChanges) {
		if lost := cluster.Leader(1); i%4 == 3 && lost != 0 {
			cluster.Crash(lost)
			cluster.Restart(lost)
		} else {
			cluster.Transfer(1, i%3+1)
		}
		for w := range writers {
			written[w].Store(0)
		}
		for w := range writers {
			cluster.Eventually("each writer continues", func() bool { return written[w].Load() >= 3 || t.Failed() })
		}
	}
	stopped.Store(true)
	writing.Wait()
	for w := range writers {
		if got := read(t, c, fmt.Sprintf("log%d", w)); got != logs[w] || strings.Count(got, ",") < leaderChanges {
			t.Errorf("log%d is\n%s\nand should be\n%s", w, got, logs[w])
		}
	}
}

func TestCommandsWaitForAClusterThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{})
		must(t, c.Put(testContext(t), []byte("a"), []byte("1")))
		for id := uint64(1); id <= 3; id++ {
			cluster.Crash(id)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, _, err := c.Get(ctx, []byte("a"), 0); err == nil {
			t.Error("a read from a cluster that is down succeeded")
		}
		// The client has noticed that its connection broke, so the write is not sent.
		ctx, cancel = context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		err := c.Put(ctx, []byte("a"), []byte("2"))
		var refused *client.NotApplied
		if !errors.As(err, &refused) || !strings.Contains(err.Error(), "gave up after") || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a write that was not sent is certainly not applied: %v", err)
		}
		wrote := make(chan error, 1)
		go func() { wrote <- c.Put(testContext(t), []byte("a"), []byte("3")) }()
		for id := uint64(1); id <= 3; id++ {
			cluster.Restart(id)
		}
		must(t, <-wrote)
		if got := read(t, c, "a"); got != "3" {
			t.Errorf("read %s", got)
		}
	})
}

// A region remembers three clients, but five write in turn. A forgotten one continues under a new id.
func TestAForgottenSessionContinuesWithANewClientID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1, ClientSessionsMax: 3})
		ctx := testContext(t)
		var sessions []*client.Session
		for range 5 {
			sessions = append(sessions, c.NewSession())
		}
		for round := range 3 {
			for i, s := range sessions {
				if _, err := s.Do(ctx, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{put("a", fmt.Sprint(round, i))}}); err != nil {
					t.Fatalf("session %d in round %d: %v", i, round, err)
				}
			}
		}
		if got := read(t, c, "a"); got != "2 4" {
			t.Errorf("read %s", got)
		}
	})
}

func TestAWriteDoesNotWaitAfterTheLeadersReplicaHasMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{Stores: 3})
		must(t, c.Put(testContext(t), []byte("a"), []byte("1")))
		operator, err := client.Open(client.Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial})
		must(t, err)
		defer operator.Close()
		old := cluster.Leader(1)
		cluster.Transfer(1, old%3+1)
		_, err = operator.ChangePeers(testContext(t), 1, clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, old))
		must(t, err)
		cluster.Eventually("the replica is gone", func() bool { return len(cluster.Data(old, 1)) == 0 })
		began := time.Now()
		must(t, c.Put(testContext(t), []byte("a"), []byte("2")))
		if waited := time.Since(began); waited > 0 {
			t.Errorf("the write has waited for %v", waited)
		}
	})
}
