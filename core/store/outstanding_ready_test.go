package store

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// These tests cover what happens between a Ready and its Advance, when a peer has applied more than raft and its engine
// know.

// newClusterWithFollowerBehind returns a cluster of three in which S3 has some puts and a log compaction on disk, but does
// not know that they are committed.
func newClusterWithFollowerBehind(t *testing.T) *cluster {
	t.Helper()
	c := newRegions(t, 3)
	c.call(1, commandOf(put("a", "1")))
	c.tick(3)
	commit := c.stores[3].peers.get(1).applied.index
	c.drop = func(m Message) bool {
		if m.ToStore == 3 && m.Raft.GetCommit() > commit {
			m.Raft.Commit = new(commit)
		}
		return false
	}
	for _, key := range []string{"b", "c", "d"} {
		c.call(1, commandOf(put(key, "1")))
	}
	wantDone(t, c.admin(1, compactAll()))
	wantEqual(t, "S3 has applied", c.stores[3].peers.get(1).applied.index, commit)
	c.drop = func(Message) bool { return false }
	return c
}

// Before it campaigns, raft searches the entries that it considers unapplied for conf changes. If one of them compacted
// others away, the store used to panic (swarm seed 27173).
func TestAnElectionTimerMayFireWhileACompactionIsWritten(t *testing.T) {
	for name, fire := range map[string]func(c *cluster){
		"the timer": func(c *cluster) {
			must(t, c.stores[3].SetElectionTimeout(1, 1))
			c.stores[3].Tick()
		},
		"a forced campaign": func(c *cluster) { must(t, c.stores[3].Campaign(1)) },
		"a leadership transfer": func(c *cluster) {
			status, _ := c.stores[3].PeerStatus(1)
			must(t, c.stores[3].Step(Message{
				RegionID: 1, FromStore: 1, ToStore: 3, FromPeer: 101, ToPeer: 103, ConfVer: 1, Version: 1,
				Raft: &raftpb.Message{Type: raftpb.MsgTimeoutNow.Enum(), From: new(uint64(101)), To: new(uint64(103)), Term: new(status.Term)}}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newClusterWithFollowerBehind(t)
			c.restart(3) // so that no log entry is cached
			p := c.stores[3].peers.get(1)
			before, last := p.applied.index, p.log.raftState.LastIndex
			// The next heartbeat commits all entries at once.
			for p.raft.commitIndex() < last {
				c.stores[1].Tick()
				c.handleReady(1)
				for _, m := range c.inFlight {
					if m.ToStore == 3 {
						must(t, c.stores[3].Step(m))
					}
				}
				c.inFlight = nil
			}
			rd, _ := c.stores[3].Ready()
			if p.applied.index != last || p.log.truncatedIndex <= before {
				t.Fatalf("S3 has applied %d, and its log begins behind %d", p.applied.index, p.log.truncatedIndex)
			}
			must(t, c.engines[3].Write(rd.Batch))
			must(t, c.engines[3].Sync())
			fire(c)
			c.stores[3].Advance()
			c.settle()
			c.tick(40)
			wantDone(t, c.call(c.leader(1), routedByKey(put("e", "2"))))
			c.tick(3)
			wantEqual(t, "S3's data", c.data(3), c.data(1))
		})
	}
}

// A busy store has a Ready outstanding whenever raft requests a snapshot. Snapshots used to be refused until the store was
// idle, and a region whose quorum needed one could not serve (swarm seeds 13645 and 24549).
func TestABusyStoreStillSendsSnapshots(t *testing.T) {
	c := newRegions(t, 3)
	c.call(1, commandOf(put("a", "1")))
	c.tick(3)
	c.stores[3] = nil
	c.call(1, commandOf(put("b", "1")))
	c.tick(3)
	wantDone(t, c.admin(1, compactAll()))
	c.restart(3)
	c.stores[2] = nil
	// All messages reach S1 while a Ready is outstanding, and there is always more to write.
	chunk := func(m Message) bool {
		_, is := m.Extra.(*raftserverpb.SnapshotChunk)
		return is
	}
	c.start(1, commandOf(put("busy", "1")))
	for turns := 0; ; turns++ {
		rd, ok := c.stores[1].Ready()
		if !ok || turns == 20 {
			t.Fatalf("S1 is busy: %v; S3 gets no snapshot in %d turns", ok, turns)
		}
		c.post(rd.Messages)
		snapshot := slices.ContainsFunc(rd.Messages, chunk)
		for len(c.inFlight) > 0 && !snapshot {
			messages := c.inFlight
			c.inFlight = nil
			for _, m := range messages {
				if s := c.stores[m.ToStore]; s != nil {
					must(t, s.Step(m))
				}
			}
			for c.handleReady(3) {
			}
		}
		c.stores[1].Tick()
		c.start(1, commandOf(put("busy", "1")))
		must(t, c.engines[1].Write(rd.Batch))
		must(t, c.engines[1].Sync())
		c.post(rd.MessagesAfterSync)
		c.stores[1].Advance()
		if snapshot {
			break
		}
	}
	// The snapshot is at S1's applied index, so that S1 can continue from there.
	c.tick(3)
	wantEqual(t, "S3's data", c.data(3), c.data(1))
	status, _ := c.stores[3].PeerStatus(1)
	wantEqual(t, "S3 begins behind a snapshot", status.FirstIndex > 2, true)
}
