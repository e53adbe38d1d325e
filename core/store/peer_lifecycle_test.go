package store

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A leader demotes itself to a learner, and its last messages are lost. The remaining voter does not know that the change
// is committed, and requests the learner's vote under the old configuration. The learner's log is longer, so it granted no
// vote, and there was never a leader again (swarm seed 15058).
func TestALeaderThatBecameALearnerSendsItsCommitIndexToTheRemainingVoter(t *testing.T) {
	for name, restarted := range map[string]bool{"at once": false, "after a restart": true} {
		t.Run(name, func(t *testing.T) {
			c := newRegions(t, 2)
			c.call(1, commandOf(put("a", "1")))
			c.tick(3)
			demotion := c.stores[1].peers.get(1).log.raftState.LastIndex + 1
			c.drop = func(m Message) bool {
				return m.FromStore == 1 && (m.Raft.GetCommit() >= demotion ||
					m.Raft.GetType() == raftpb.MsgApp && m.Raft.GetIndex() >= demotion)
			}
			demote := &raftcmdpb.RaftCommandRequest{Header: commandOf().Header, Admin: changes(change(addLearner, 1))}
			c.start(1, demote)
			c.handleReady(1)
			c.start(1, commandOf(put("a", "lost")))
			c.handleReady(1)
			c.settle()
			wantEqual(t, "S1 is a learner", c.stores[1].peers.get(1).isLearner(), true)
			wantEqual(t, "S2 is behind", c.stores[2].peers.get(1).log.raftState.LastIndex, demotion)
			wantEqual(t, "S2 knows", c.stores[2].peers.get(1).confVer(), uint64(1))
			if restarted {
				c.restart(1)
				c.restart(2)
			}
			c.drop = func(Message) bool { return false }
			c.tick(60)
			wantEqual(t, "leader", c.leader(1), uint64(2))
			wantDone(t, c.call(2, routedByKey(put("a", "2"))))
			c.tick(3)
			wantEqual(t, "S1's data", c.data(1), c.data(2))

			// The learner can become a voter and the leader again.
			wantDone(t, c.admin(1, changes(change(addVoter, 1))))
			c.tick(3)
			wantDone(t, c.admin(1, transferTo(1)))
			wantEqual(t, "leader", c.leader(1), uint64(1))
			read := c.call(1, routedByKey(get("a")))
			wantEqual(t, "read", string(read.GetResponses()[0].GetGet().GetValue()), "2")
		})
	}
}

// A tombstone takes effect when its peer is destroyed, not only once its batch is written. Otherwise a message that arrives
// in between would create the peer again, without a record of its votes.
func TestAMessageThatArrivesWhileATombstoneIsWrittenCreatesNoPeer(t *testing.T) {
	c := newRegions(t, 3)
	c.call(1, commandOf(put("a", "1")))
	c.stores[3].peers.get(1).life.scheduleDestroy("a test")
	rd, ok := c.stores[3].Ready()
	if !ok {
		t.Fatal("no Ready")
	}
	heartbeat := &raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), Term: new(uint64(1)), From: new(uint64(101)), To: new(uint64(103))}
	err := c.stores[3].Step(Message{RegionID: 1, FromStore: 1, ToStore: 3, FromPeer: 101, ToPeer: 103, ConfVer: 1, Version: 1, Raft: heartbeat})
	if err == nil || len(c.stores[3].RegionIDs()) > 0 {
		t.Fatalf("the peer was created again: %v", err)
	}
	must(t, c.engines[3].Write(rd.Batch))
	c.stores[3].Advance()
	err = c.stores[3].Step(Message{RegionID: 1, FromStore: 1, ToStore: 3, FromPeer: 101, ToPeer: 103, ConfVer: 1, Version: 1, Raft: heartbeat})
	if err == nil || len(c.stores[3].RegionIDs()) > 0 {
		t.Fatalf("the peer was created again: %v", err)
	}
}
