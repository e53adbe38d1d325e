package node

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestCommandsBeyondTheLimitAreRejectedAsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Limits.CommandsMax = 4 })
		defer c.close()
		n := c.nodes[c.leader()]
		held, release := make(chan struct{}), make(chan struct{})
		n.Propose(put("a", "0"), func(*raftcmdpb.RaftCommandResponse) { close(held); <-release }) // the loop is blocked
		<-held
		answers := make(chan *raftcmdpb.RaftCommandResponse, 10)
		for range 6 {
			n.Propose(put("a", "1"), func(resp *raftcmdpb.RaftCommandResponse) { answers <- resp })
		}
		close(release)
		busy := 0
		for range 6 {
			if e := (<-answers).GetHeader().GetError(); e.GetServerIsBusy() != nil {
				busy++
				if e.GetServerIsBusy().GetLimit() != "CommandsMax" || e.GetOutcome() != notApplied {
					t.Errorf("the response is %v", e)
				}
			}
		}
		if busy != 2 || n.Stats().Busy != 2 {
			t.Errorf("%d commands were refused, %d counted; want 2", busy, n.Stats().Busy)
		}
	})
}

func TestMessagesAreDroppedAndCountedWhenTheQueueIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Limits.MessagesMax = 3 })
		defer c.close()
		n := c.nodes[c.leader()]
		held, release := make(chan struct{}), make(chan struct{})
		n.Propose(put("a", "0"), func(*raftcmdpb.RaftCommandResponse) { close(held); <-release })
		<-held
		for id := range uint64(5) {
			n.Deliver(2, 1, &rpcpb.MessageEnvelope{Id: id + 1})
		}
		close(release)
		synctest.Wait()
		if s := n.Stats(); s.MessagesDropped != 2 || s.MessagesRefused != 3 {
			t.Errorf("%d were dropped and %d refused, want 2 and 3", s.MessagesDropped, s.MessagesRefused)
		}
	})
}

func TestAStallShorterThanAnElectionTimeoutCountsAsOneTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		n := c.nodes[leader]
		before, term := n.Stats().Ticks, n.Describe(0).GetRegions()[0].GetTerm()
		stalled := make(chan uint64)
		n.Propose(get("a"), func(*raftcmdpb.RaftCommandResponse) {
			ticks := n.Stats().Ticks
			time.Sleep(time.Second) // shorter than an election timeout, 10 ticks long
			stalled <- ticks
		})
		at := <-stalled
		synctest.Wait()
		time.Sleep(50 * time.Millisecond)
		if after := n.Stats().Ticks; after-at != 1 {
			t.Errorf("a stall of 10 ticks counted as %d", after-at)
		}
		time.Sleep(time.Second)
		if got := n.Stats().Ticks - at; got < 10 || got > 11 {
			t.Errorf("%d ticks in the second after it, want 10", got)
		}
		if now := n.Describe(0).GetRegions()[0].GetTerm(); now != term || before == 0 {
			t.Errorf("the term rose from %d to %d", term, now)
		}
	})
}

func TestALongStallCountsAsOneTick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		slept := make(chan uint64)
		n.Propose(get("a"), func(*raftcmdpb.RaftCommandResponse) {
			ticks := n.Stats().Ticks
			time.Sleep(5 * time.Second)
			slept <- ticks
		})
		at := <-slept
		time.Sleep(50 * time.Millisecond)
		if after := n.Stats().Ticks; after-at != 1 {
			t.Errorf("a stall of 50 ticks counted as %d", after-at)
		}
	})
}

func TestACommandWithoutAResponseTimesOutWithAnUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) {
			cfg.Limits.CommandTimeout = 500 * time.Millisecond
		})
		defer c.close()
		leader := c.leader()
		c.network.setCut(func(uint64, uint64) bool { return true })
		began, answers := time.Now(), 0
		done := make(chan *raftcmdpb.RaftCommandResponse, 2)
		c.nodes[leader].Propose(put("a", "1"), func(resp *raftcmdpb.RaftCommandResponse) { answers++; done <- resp })
		e := (<-done).GetHeader().GetError()
		if e.GetTimeout() == nil || e.GetOutcome() != mayApply || !strings.Contains(e.GetMessage(), "the outcome is unknown") {
			t.Errorf("the response is %v", e)
		}
		if took := time.Since(began); took < 500*time.Millisecond || took > 700*time.Millisecond {
			t.Errorf("the response took %v", took)
		}
		read := propose(c.nodes[leader], get("a")).GetHeader().GetError()
		if read.GetTimeout() == nil || read.GetOutcome() != notApplied {
			t.Errorf("the response to a read is %v", read)
		}
		c.network.setCut(nil)
		c.mustPut("b", "1") // the old command may be applied by now, without a second response
		time.Sleep(5 * time.Second)
		if answers != 1 {
			t.Errorf("the callback was called %d times", answers)
		}
	})
}

func TestACommandTimesOutInTheQueueWhileTheDiskHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Limits.StepsPerWriteMax = 1 })
		defer c.close()
		c.mustPut("k", "v")
		c.disks[1].update(func(d *memoryDisk) { d.syncTime = time.Minute })
		// The first is being written, the second is in the store, and the third stays in the queue.
		for i := range 3 {
			resp := propose(c.nodes[1], put("k", "v"))
			waited := resp.GetHeader().GetError().GetTimeout().GetWaitedMicros()
			if waited == 0 || waited > (DefaultLimits().CommandTimeout+time.Second).Microseconds() {
				t.Errorf("command %d gets the response %v", i, resp)
			}
		}
		if pending := c.nodes[1].commandsPending.Load(); pending != 0 {
			t.Errorf("%d commands still count as pending", pending)
		}
	})
}

func TestAReadErrorLeavesNoCommandOfItsIterationUnanswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		resume := n.Pause()
		synctest.Wait()
		broken := errors.New("checksum mismatch")
		c.disks[1].readError.Store(&broken)
		read := get("k")
		read.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_STALE // reads the disk at once
		answers := 0
		for _, req := range []*raftcmdpb.RaftCommandRequest{read, put("k", "v")} {
			n.Propose(req, func(*raftcmdpb.RaftCommandResponse) { answers++ })
		}
		resume()
		<-n.Done()
		if answers != 2 {
			t.Errorf("2 commands have got %d responses", answers)
		}
	})
}
