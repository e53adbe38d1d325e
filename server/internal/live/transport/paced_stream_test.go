package transport

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/sizes"
	"raftplay/internal/testing/skip"
	"raftplay/internal/testing/slowlink"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const slowRoundTrip = 100 * time.Millisecond

// connectSlowly connects S1 to S2 in memory, with the default timeouts.
func connectSlowly(t *testing.T, bitsPerSecond int64) (one, two *testStore, link *slowlink.Link) {
	network, link := newMemoryNetwork(), &slowlink.Link{}
	link.Set(bitsPerSecond, slowRoundTrip)
	listener, address := network.listen()
	served := make(chan struct{})
	t.Cleanup(func() {
		_ = listener.Close()
		<-served
	})
	two = newTestStore(t, 2, setup{memory: network, ignoresAddresses: true, serverLimits: defaultLimits})
	go func() {
		defer close(served)
		link.Serve(listener, func() (net.Conn, error) { return network.dial(context.Background(), two.address) })
	}()
	one = newTestStore(t, 1, setup{memory: network, known: map[uint64]string{2: address}, limits: defaultLimits})
	one.awaitConnected(2)
	return one, two, link
}

// appendIn returns an append from S1 to S2, as raft's library encodes it.
func appendIn(region, id uint64, bytes int) *rpcpb.MessageEnvelope {
	m := message(1, 2, id, 0)
	m.Message.RegionId = region
	m.Message.Message, _ = proto.Marshal(&raftpb.Message{Type: raftpb.MsgApp.Enum(), Term: new(uint64(1)), Entries: []*raftpb.Entry{{Data: make([]byte, bytes)}}})
	return m
}

// delayOf sends messages, and returns the time until the last has arrived.
func delayOf(t *testing.T, one, two *testStore, messages ...*rpcpb.MessageEnvelope) time.Duration {
	t.Helper()
	began := time.Now()
	for _, m := range messages {
		must(t, one.transport.Send(2, m))
	}
	eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, messages[len(messages)-1].Id) })
	return time.Since(began)
}

func TestLargeMessagesUseASlowLinkWithoutDelayingHeartbeatsAndOtherRegions(t *testing.T) {
	skip.UnderRace(t)
	for kind, large := range map[string]func(id uint64) *rpcpb.MessageEnvelope{
		"chunks":  func(id uint64) *rpcpb.MessageEnvelope { return chunk(1, 2, id, 1<<20) },
		"appends": func(id uint64) *rpcpb.MessageEnvelope { return appendIn(1, id, 1<<20) },
	} {
		for kilobits, count := range map[int64]uint64{500: 1, 2_000: 2, 20_000: 6, 200_000: 24} {
			t.Run(fmt.Sprintf("%s at %d kbit", kind, kilobits), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					one, two, link := connectSlowly(t, kilobits*1000)
					began, longest := time.Now(), time.Duration(0)
					for id := range count {
						must(t, one.transport.Send(2, large(id+1)))
					}
					for id := uint64(100); !two.inbox.has(1, count); id += 2 {
						longest = max(longest, delayOf(t, one, two, message(1, 2, id, 0)), delayOf(t, one, two, appendIn(2, id+1, 100)))
					}
					ideal := time.Duration(count<<23) * time.Millisecond / time.Duration(kilobits)
					if took := time.Since(began); took > ideal*11/10+time.Second || longest > 700*time.Millisecond || link.Bytes() > int64(count<<20)*21/20 {
						t.Errorf("%d bytes took %v instead of %v, and a small message up to %v", link.Bytes(), took, ideal, longest)
					}
					if state := one.status(2); state.Connects != 1 || state.Dropped != 0 {
						t.Errorf("the status is %+v", state)
					}
				})
			})
		}
	}
}

func TestTheWindowFollowsALinkThatChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, link := connectSlowly(t, 0)
		link.Set(0, time.Millisecond)
		delayOf(t, one, two, chunk(1, 2, 1, 4<<20))
		time.Sleep(2 * windowLifetime)
		link.Set(4_000_000, 400*time.Millisecond)
		must(t, one.transport.Send(2, chunk(1, 2, 2, 4<<20)))
		began := time.Now()
		for id := uint64(100); !two.inbox.has(1, 2); id++ {
			if took := delayOf(t, one, two, message(1, 2, id, 0)); took > 700*time.Millisecond {
				t.Fatalf("a heartbeat took %v", took)
			}
		}
		if took := time.Since(began); took > 12*time.Second {
			t.Errorf("what the link carries in 8.4 s took %v", took)
		}
	})
}

func TestTheAppendsOfARegionKeepTheirOrderAndRegionsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, _ := connectSlowly(t, 20_000_000)
		const large = 2 * turnBytesMax
		delayOf(t, one, two, appendIn(1, 1, large), appendIn(1, 2, 0), appendIn(1, 3, large), appendIn(2, 4, large), appendIn(1, 5, 0))
		if got := two.inbox.ids(1); !slices.Equal(got, []uint64{1, 4, 2, 3, 5}) {
			t.Errorf("they came in the order %v", got)
		}
	})
}

func TestAFullBacklogTakesNoLargeAppendAfterOneThatItHasDropped(t *testing.T) {
	b := appendBacklog{messagesMax: 100, bytesMax: 15_000, regions: map[uint64]*regionBacklog{}}
	got := []bool{b.add(appendIn(1, 1, 10_000)), b.add(appendIn(1, 2, 10_000)), b.add(appendIn(1, 3, 10_000))}
	b.removeFirst()
	got = append(got, b.add(appendIn(1, 4, 10_000)), b.add(appendIn(1, 5, 0)))
	b.removeFirst()
	b.removeFirst()
	if got = append(got, b.add(appendIn(1, 3, 10_000))); !slices.Equal(got, []bool{true, true, false, false, true, true}) {
		t.Errorf("taken: %v", got)
	}
}

func TestFragmentsBeyondTheLimitOfAMessageEndTheStream(t *testing.T) {
	two := newTestStore(t, 2, setup{serverLimits: Limits{MessageBytesMax: 100_000}})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}})
	one.awaitConnected(2)
	must(t, one.transport.Send(2, chunk(1, 2, 1, 200_000)))
	eventually(t, "the stream has ended", func() bool { return strings.Contains(one.status(2).LastError, "more than 100000 bytes") })
}

func TestAFirstChunkWithTheLongestKeysIsNoSignThatSnapshotsMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two, _ := connectSlowly(t, 20_000_000)
		delayOf(t, one, two, chunk(1, 2, 1, 3*sizes.KeyBytesMax))
		if one.sawSnapshotTraffic.Load() || two.sawSnapshotTraffic.Load() {
			t.Error("a first chunk is reported")
		}
		delayOf(t, one, two, chunk(1, 2, 2, 256<<10))
		if !one.sawSnapshotTraffic.Load() || !two.sawSnapshotTraffic.Load() {
			t.Error("a whole chunk is not reported on both sides")
		}
	})
}
