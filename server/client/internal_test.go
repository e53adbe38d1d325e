package client

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestOnlyStoresThatDoNotWorkAreDown(t *testing.T) {
	for _, c := range []struct {
		name             string
		answers, refuses bool
		leader           bool
		silent           time.Duration // to the leader
		want             bool
	}{
		{name: "it works", answers: true, leader: true},
		{name: "its messages to the leader are late", answers: true, leader: true, silent: silencePatience},
		{name: "the leader does not hear from it", answers: true, leader: true, silent: silencePatience + time.Second, want: true},
		{name: "only this client cannot reach it", leader: true},
		{name: "its machine is off", leader: true, silent: 2 * time.Second, want: true},
		{name: "it has crashed, and the leader has not noticed yet", refuses: true, leader: true, want: true},
		{name: "it answers, and there is no leader", answers: true},
		{name: "it does not answer, and there is no leader", want: true},
	} {
		var leader *raftcmdpb.RegionDetail
		if c.leader {
			leader = &raftcmdpb.RegionDetail{DownPeers: []*raftcmdpb.DownPeer{{Peer: &metapb.Peer{StoreId: 2}, DownMicros: 9e9}}}
		}
		if c.silent > 0 {
			leader.DownPeers = append(leader.DownPeers, &raftcmdpb.DownPeer{Peer: &metapb.Peer{StoreId: 3}, DownMicros: c.silent.Microseconds()})
		}
		if got := isDown(3, c.answers, c.refuses, leader); got != c.want {
			t.Errorf("%s: down is %v", c.name, got)
		}
	}
}

func TestAbandonedCommandsDoNotAccumulateWhenAStoreStopsReading(t *testing.T) {
	w := newCommandStream(nil, func() {}) // without a goroutine that writes
	for id := range uint64(3 * queueMax) {
		c := &call{done: make(chan struct{}, 1)}
		if err := w.submit(id, c, time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
		if !w.abandon(id, c) {
			t.Fatalf("command %d had already completed", id)
		}
	}
	if len(w.queue) > queueMax || w.waiting.Len() > 0 {
		t.Errorf("%d commands are queued, %d wait", len(w.queue), w.waiting.Len())
	}
}

func TestClientIDsIncreaseWithTimeAndExceedTheFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var one, other clientIDs
		first := one.next(time.Now(), nil)
		if moment := time.Now().UnixNano() / int64(clockStep); first>>randomBits != uint64(moment) {
			t.Errorf("id %x does not contain the current time", first)
		}
		for before := first; ; {
			time.Sleep(clockStep / 4)
			next := one.next(time.Now(), nil)
			if next <= before {
				t.Fatalf("%x follows %x", next, before)
			}
			if before = next; next>>randomBits > first>>randomBits+1 {
				break // the clock has advanced
			}
		}
		// Clients whose clocks are behind the floor do not choose the same id above it.
		floor := uint64(1) << 63
		refusal := &errorpb.ClientForgotten{Floor: floor}
		if a, b := one.next(time.Now(), refusal), other.next(time.Now(), refusal); a <= floor || b <= floor || a == b {
			t.Errorf("%x and %x above %x", a, b, floor)
		}
	})
}

// seen returns a region, its leader and the leader's term, which equals the version.
func seen(id uint64, start, end string, version, leader uint64) (*metapb.Region, uint64, uint64) {
	return &metapb.Region{
		Id: id, StartKey: []byte(start), EndKey: []byte(end), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: version},
	}, leader, version
}

func (r *regionCache) String() string {
	var all []string
	for _, p := range r.all() {
		all = append(all, fmt.Sprintf("%d[%s,%s)v%d@S%d", p.region.GetId(), p.region.GetStartKey(), p.region.GetEndKey(),
			p.region.GetRegionEpoch().GetVersion(), p.leader))
	}
	return strings.Join(all, " ")
}

func TestNewerRegionsReplaceOlderOnesInTheCache(t *testing.T) {
	r := newRegionCache()
	want := func(what, all string) {
		t.Helper()
		if r.String() != all {
			t.Errorf("%s: %s, want %s", what, r, all)
		}
	}
	r.add(seen(1, "", "", 1, 3))
	want("the whole", "1[,)v1@S3")
	r.add(seen(2, "m", "", 2, 1))
	want("a half of it", "2[m,)v2@S1")
	r.add(seen(1, "", "", 1, 2))
	want("the whole as it was", "2[m,)v2@S1")
	r.add(seen(1, "", "m", 2, 3))
	want("the other half", "1[,m)v2@S3 2[m,)v2@S1")
	left, _, _ := seen(1, "", "m", 2, 0)
	r.add(left, 0, 0)
	want("the same, by one who knows no leader", "1[,m)v2@S3 2[m,)v2@S1")
	r.add(left, 2, 9)
	want("a leader of a newer term", "1[,m)v2@S2 2[m,)v2@S1")
	right, _, _ := seen(2, "m", "", 2, 0)
	r.setLeader(right, 0)
	want("a leader lost", "1[,m)v2@S2 2[m,)v2@S0")

	for key, id := range map[string]uint64{"": 1, "a": 1, "m": 2, "z": 2} {
		if p, found := r.byKey([]byte(key)); !found || p.region.GetId() != id {
			t.Errorf("key %q is in %v, %v", key, p.region, found)
		}
	}
	for end, id := range map[string]uint64{"": 2, "m": 1, "n": 2, "b": 1} {
		if p, found := r.lastBefore([]byte(end)); !found || p.region.GetId() != id {
			t.Errorf("before %q is %v, %v", end, p.region, found)
		}
	}
	r = newRegionCache()
	r.add(right, 0, 0)
	if p, found := r.byKey([]byte("a")); found {
		t.Errorf("an unknown region is found: %v", p)
	}
	if p, found := r.lastBefore([]byte("m")); found {
		t.Errorf("an unknown region is found before its end: %v", p)
	}
	if got := r.addresses([]string{"b:1", "a:1"}); !slices.Equal(got, []string{"a:1", "b:1"}) {
		t.Errorf("addresses %v", got)
	}
}

func TestAMovedStoreIsFoundAtItsAdvertisedAddress(t *testing.T) {
	r := newRegionCache()
	is := func(id uint64, second string) *rpcpb.DescribeResponse {
		return &rpcpb.DescribeResponse{StoreId: id, Stores: []*rpcpb.StoreAddress{
			{StoreId: 1, Address: "inside:1"}, {StoreId: 2, Address: second}}}
	}
	r.addDescription("outside:1", is(1, "old:2"))
	r.addDescription("old:2", is(2, "old:2"))
	r.addDescription("outside:1", is(1, "new:2")) // S1 knows the new address
	if got := r.address(2); got != "old:2" {
		t.Errorf("while it still responds there, S2 is at %s, want old:2", got)
	}
	r.noteSilence("old:2")
	if got := r.addresses(nil); r.address(2) != "new:2" || !slices.Equal(got, []string{"new:2", "outside:1"}) {
		t.Errorf("S2 is at %s, and the known addresses are %v", r.address(2), got)
	}
	r.addDescription("new:2", is(2, "new:2"))
	if got := r.stores(); got[1] != "outside:1" || got[2] != "new:2" {
		t.Errorf("the stores are at %v", got)
	}
}

// Which of these errors a client gets depends on when the store closes the connection.
func TestErrorsOfTLSConnectionsSayWhatIsWrong(t *testing.T) {
	for message, want := range map[string]string{
		`connection error: desc = "error reading server preface: remote error: tls: certificate required"`:          "a:1 requires a client certificate",
		`connection error: desc = "error reading server preface: remote error: tls: unknown certificate authority"`: "a:1 refuses this client's certificate: unknown certificate authority",
		"write tcp 127.0.0.1:59780->127.0.0.1:17001: write: broken pipe":                                            "a:1 closed the connection: it may require TLS or a client certificate",
		`connection error: desc = "error reading server preface: EOF"`:                                              "a:1 does not speak gRPC: it is not a store, or it requires TLS",
	} {
		if got := describeRPCError("a:1", status.Error(codes.Unavailable, message)); got.Error() != want {
			t.Errorf("%s: %v, want %s", message, got, want)
		}
	}
}
