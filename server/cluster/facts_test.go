package cluster

import (
	"testing"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestAStoreWithLittleRoomAnnouncesEveryGainButOnlyLargeLosses(t *testing.T) {
	withRoom := func(mebibytes uint64) *rpcpb.StoreFacts {
		return &rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: mebibytes << 20}}
	}
	for _, c := range []struct {
		announced, previous, now uint64
		want                     bool
	}{
		{100, 100, 100, false},
		{100, 100, 101, true},
		{100, 100, 80, false},
		{100, 80, 90, true},
		{100, 80, 70, true},
		{2000, 2000, 4000, false},
	} {
		if got := isNews(withRoom(c.announced), withRoom(c.previous), withRoom(c.now)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
