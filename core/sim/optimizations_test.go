package sim

import (
	"testing"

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

func TestTheWordingOfARefusalDoesNotChangeItsSize(t *testing.T) {
	w := &World{config: DefaultConfig()}
	size := func(reason string) uint32 {
		refusal := &inFlightMessage{message: store.Message{Extra: &raftserverpb.SnapshotAck{Refused: reason}}}
		return w.messageSent(refusal).GetMessageSent().GetMessage().GetSizeBytes()
	}
	if short, long := size("no"), size("not now"); short != long {
		t.Errorf("the sizes are %d and %d", short, long)
	}
}
