package client

import (
	"testing"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestAStoreThatHasMovedIsSoughtAtItsNewAddress(t *testing.T) {
	for reachedAt, want := range map[string]string{"old:1": "new:1", "for-clients:1": "for-clients:1"} {
		describe := func(by uint64, address string) *rpcpb.DescribeResponse {
			return &rpcpb.DescribeResponse{StoreId: by, Stores: []*rpcpb.StoreAddress{{StoreId: 2, Address: address}}}
		}
		cache := newRegionCache()
		cache.addDescription(reachedAt, describe(2, "old:1"))
		cache.addDescription("other:1", describe(1, "new:1"))
		cache.noteSilence(reachedAt)
		if got := cache.address(2); got != want {
			t.Errorf("after a response at %s, its address is %s, want %s", reachedAt, got, want)
		}
	}
}
