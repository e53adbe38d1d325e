package cluster

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

type recordedInbox struct {
	mu  sync.Mutex
	ids []uint64
}

func (r *recordedInbox) Deliver(_, _ uint64, envelope *rpcpb.MessageEnvelope) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ids = append(r.ids, envelope.GetId())
}

func TestASlowLinkKeepsItsOrderAndIsRepairedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := &recordedInbox{}
		s := &slowInbox{inbox: got, ctx: t.Context(), delays: &delays{}, links: map[uint64]*slowLink{}}
		expect := func(after time.Duration, want ...uint64) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			got.mu.Lock()
			defer got.mu.Unlock()
			if !slices.Equal(got.ids, want) {
				t.Fatalf("got %v, want %v", got.ids, want)
			}
		}
		s.delays.set(&delaySettings{latencies: map[uint64]time.Duration{2: time.Second}})
		s.Deliver(2, 1, &rpcpb.MessageEnvelope{Id: 1})
		s.Deliver(2, 1, &rpcpb.MessageEnvelope{Id: 2})
		s.Deliver(3, 1, &rpcpb.MessageEnvelope{Id: 3})
		expect(999*time.Millisecond, 3)
		s.Deliver(2, 1, &rpcpb.MessageEnvelope{Id: 4})
		expect(time.Millisecond, 3, 1, 2)
		s.delays.set(&delaySettings{})
		s.Deliver(2, 1, &rpcpb.MessageEnvelope{Id: 5})
		expect(0, 3, 1, 2, 4, 5)
	})
}
