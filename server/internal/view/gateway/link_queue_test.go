package gateway

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestAMessageThatWaitsOnASlowLinkIsNotLost(t *testing.T) {
	const (
		chunk     = sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
		entries   = sessionpb.MessageType_MESSAGE_TYPE_APPEND
		heartbeat = sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT
	)
	// Three messages are sent, of which the last is of another region. Then heartbeats arrive for some seconds.
	for name, c := range map[string]struct {
		kind                sessionpb.MessageType
		firstBytes          uint32
		event               *rpcpb.ObservedEvent // of the receiver
		heartbeats, seconds int64
		inFlight            []uint64
	}{
		"chunks":                        {chunk, 1 << 20, nil, 20, 20, []uint64{1, 2, 3}},
		"small appends behind a large":  {entries, 1 << 20, messageDelivered(ms, 1, 1, 1), 20, 20, []uint64{2, 3}},
		"another region overtakes":      {entries, 1 << 20, messageDelivered(ms, 1, 1, 3), 20, 20, []uint64{1, 2}},
		"a later one arrives":           {chunk, 1 << 20, messageDelivered(ms, 1, 1, 2), 20, 20, []uint64{3}},
		"the link becomes silent":       {chunk, 1 << 20, nil, 10, 20, nil},
		"the receiver leaves out some":  {chunk, 1 << 20, stateReported(2, ms, 5), 5, 5, nil},
		"small appends on an idle link": {entries, 100, nil, 5, 5, nil},
		"they never arrive":             {chunk, 1 << 20, nil, 310, 310, nil},
	} {
		t.Run(name, func(t *testing.T) {
			p := newMergerTest(t, 1, 2)
			send := func(now int64, id, region uint64, kind sessionpb.MessageType, bytes uint32) {
				sent := messageSent(now, 2, id)
				m := sent.GetEvent().GetMessageSent().GetMessage()
				m.RegionId, m.Type, m.SizeBytes = region, kind, bytes
				p.observe(1, now, sent)
			}
			send(0, 1, 1, c.kind, c.firstBytes)
			send(0, 2, 1, c.kind, 100)
			send(0, 3, 2, c.kind, 100)
			p.observe(2, ms, c.event)
			for second := range c.seconds {
				now, id := (second+1)*1_000*ms, uint64(second+4)
				if second < c.heartbeats {
					send(now, id, 1, heartbeat, 20)
					p.observe(2, now, messageDelivered(now, 1, 1, id))
				}
				p.m.drain(now + 500*ms)
			}
			var inFlight []uint64
			for _, m := range p.m.inFlight.list() {
				inFlight = append(inFlight, m.key.id)
			}
			if !slices.Equal(inFlight, c.inFlight) {
				t.Errorf("messages %v are in flight, want %v", inFlight, c.inFlight)
			}
			if p.m.drain((c.seconds + 10) * 1_000 * ms); len(p.m.inFlight.queues) > 0 {
				t.Error("the queue of a silent link is kept")
			}
		})
	}
}
