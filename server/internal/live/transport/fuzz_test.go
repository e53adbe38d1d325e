package transport

import (
	"testing"

	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// FuzzServer gives a server arbitrary requests. Only messages from the sender to this store that are within the limits may
// reach the inbox, and nothing may panic.
func FuzzServer(f *testing.F) {
	const bytesMax = 1_000
	add := func(chunks bool, envelopes ...*rpcpb.MessageEnvelope) {
		request, err := proto.Marshal(&rpcpb.CarryRequest{Messages: envelopes})
		must(f, err)
		f.Add(request, chunks)
	}
	add(false, message(1, 2, 1, 10))
	add(true, chunk(1, 2, 1, 10))
	add(false, nil, message(1, 2, 2, 10), nil)
	for _, p := range invalidMessages() {
		add(false, p, message(1, 2, 3, 0))
		add(true, p)
	}
	f.Fuzz(func(t *testing.T, data []byte, chunks bool) {
		request := &rpcpb.CarryRequest{}
		if proto.Unmarshal(data, request) != nil {
			return // gRPC refuses it
		}
		taken := &inbox{}
		s := NewServer(ServerConfig{ClusterID: testCluster, StoreID: 2, Inbox: taken, Limits: Limits{MessageBytesMax: bytesMax}})
		from := &sender{storeID: 1, incarnation: 1, known: &storeIncarnation{}, snapshots: chunks}
		err := s.deliver(from, request.GetMessages())
		stats := s.Stats()
		if got := stats.Delivered + stats.Invalid; err == nil && got != uint64(len(request.GetMessages())) || int(stats.Delivered) != taken.len() {
			t.Errorf("of %d messages: %+v, and %d reached the store", len(request.GetMessages()), stats, taken.len())
		}
		if (err != nil) != (stats.Invalid > invalidMessagesMax || len(request.GetMessages()) > requestMessagesMax) {
			t.Errorf("after %d invalid messages the stream ends with %v", stats.Invalid, err)
		}
		for _, a := range taken.arrivals {
			m := a.envelope.GetMessage()
			if a.from != 1 || a.incarnation != 1 || a.envelope.GetId() == 0 || proto.Size(a.envelope) > bytesMax ||
				m.GetFromPeer().GetStoreId() != 1 || m.GetToPeer().GetStoreId() != 2 ||
				(m.GetSnapshotChunk() != nil) != chunks || (len(m.GetMessage()) > 0) == (m.GetExtra() != nil) {
				t.Errorf("this reached the store: %v", a.envelope)
			}
		}
	})
}
