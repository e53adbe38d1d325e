package sim

import (
	"testing"

	"raftplay/core"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

func TestAllOptimizationsTogetherGiveTheLimitsOfALiveStore(t *testing.T) {
	w := &World{config: DefaultConfig()}
	w.config.Raft.Optimizations = sessionpb.Optimizations()
	got := storeLimits()
	want := got.Live(got.SnapshotChunkBytes)
	w.optimizeLimits(&got)
	if got != want {
		t.Errorf("the limits are %+v, want %+v", got, want)
	}
}

func TestTheWordingOfARefusalHasASizeOnlyIn02(t *testing.T) {
	for _, revision := range []uint32{core.Revision02, core.LatestRevision} {
		w := &World{config: &sessionpb.Config{Revision: revision}}
		size := func(reason string) uint32 {
			refusal := &inFlightMessage{message: store.Message{Extra: &raftserverpb.SnapshotAck{Refused: reason}}}
			return w.messageSent(refusal).GetMessageSent().GetMessage().GetSizeBytes()
		}
		if differs := size("no") != size("not now"); differs != (revision == core.Revision02) {
			t.Errorf("revision %d: the sizes differ: %v", revision, differs)
		}
	}
}
