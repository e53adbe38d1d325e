package sim

import (
	"fmt"
	"io"
	"log"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/store"
)

// refusalOfRaft returns the words with which a raft with an empty log panics at a heartbeat that commits entry 5.
func refusalOfRaft(t *testing.T) (refusal store.RaftRefusal) {
	t.Helper()
	rn, err := raft.NewRawNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: raft.NewMemoryStorage(), MaxInflightMsgs: 1,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { refusal = store.RaftRefusal(fmt.Sprint(recover())) }()
	_ = rn.Step(&raftpb.Message{Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(2)), To: new(uint64(1)), Term: new(uint64(1)), Commit: new(uint64(5))})
	return ""
}

func TestAStoreThatRaftStopsSaysWhatRaftHasRefused(t *testing.T) {
	const want = "etcd's raft has stopped the store to protect itself: it refuses to commit entry 5, because its log ends at entry 0"
	if got := brokenStoreReason(refusalOfRaft(t)); !strings.HasPrefix(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}
