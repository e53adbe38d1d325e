package gateway

import (
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestAnEncodedFrameDecodesToTheSameFrame(t *testing.T) {
	c := newFakeCluster(1, 2)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		plain, encoded := attach(t, g, viewer, nil), attach(t, g, viewer, nil)
		ask := func() (*sessionpb.Frame, *sessionpb.Frame) {
			bytes := encodeFrame(encoded.s.Handle(t.Context(), nil))
			frame := &sessionpb.Frame{}
			if err := proto.Unmarshal(bytes, frame); err != nil {
				t.Fatal(err)
			}
			encoded.take(frame)
			return plain.request(), frame
		}
		for i := range 3 {
			a, b := ask()
			a.Status, b.Status = nil, nil
			if !proto.Equal(a, b) {
				t.Errorf("frame %d is\n%v\nencoded\n%v", i, a, b)
			}
			c.observe(1, messageSent(0, 2, uint64(2*i+1)), ticked(0), messageSent(0, 2, uint64(2*i+2)))
			time.Sleep(200 * time.Millisecond)
		}
		if plain.seq != 6 || encoded.seq != 6 {
			t.Errorf("%d and %d events", plain.seq, encoded.seq)
		}
	})
}

// encodeFrame returns the whole encoding of a frame.
func encodeFrame(d *EncodedFrame) []byte {
	own, shared := d.Append(nil)
	return append(own, shared...)
}

// decoded returns a frame as a message, without encoding it.
func decoded(d *EncodedFrame) *sessionpb.Frame {
	if d.keyframe != nil {
		d.frame.Keyframe = d.keyframe.message(d.keyframeSeq, d.filter)
		d.frame.Keyframe.Stores = d.keyframe.stores
	}
	for i, encoded := range d.events {
		e := &sessionpb.Event{}
		if err := proto.Unmarshal(encoded, e); err != nil {
			panic(fmt.Sprintf("gateway: decode an event: %v", err))
		}
		e.Seq = d.firstSeq + uint64(i)
		d.frame.Events = append(d.frame.Events, e)
	}
	return d.frame
}
