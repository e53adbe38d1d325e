package transport

import (
	"testing"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// window limits the messages in flight, as raft does: each arrival frees a slot.
type window chan struct{}

func (w window) Deliver(uint64, uint64, *rpcpb.MessageEnvelope) { <-w }

// BenchmarkSend measures messages with an entry of 200 bytes over the loopback interface, from Send to Deliver.
func BenchmarkSend(b *testing.B) {
	inFlight := make(window, defaultLimits.QueueMessagesMax/2)
	two := newTestStore(b, 2, setup{})
	two.server.cfg.Inbox = inFlight
	one := newTestStore(b, 1, setup{known: map[uint64]string{2: two.address}})
	one.awaitConnected(2)
	b.ReportAllocs()
	b.SetBytes(200)
	b.ResetTimer()
	for id := range uint64(b.N) {
		inFlight <- struct{}{}
		must(b, one.transport.Send(2, message(1, 2, id+1, 200)))
	}
	for range cap(inFlight) { // when it can be filled again, all messages have arrived
		inFlight <- struct{}{}
	}
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "messages/s")
}
