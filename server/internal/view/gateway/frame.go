package gateway

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// EncodedFrame is a frame whose events and keyframe were encoded once for all viewers.
type EncodedFrame struct {
	frame       *sessionpb.Frame
	keyframe    *keyframe    // nil if the frame has none
	filter      *eventFilter // for the keyframe
	keyframeSeq uint64
	events      [][]byte  // without sequence numbers
	pooled      *[][]byte // where events is stored
	eventBytes  int       // total size of events
	firstSeq    uint64    // sequence number of the first event
}

func (s *Session) nextFrame() *EncodedFrame {
	w := s.w
	d := &EncodedFrame{frame: &sessionpb.Frame{Replies: s.takeReplies()}}
	w.mu.Lock()
	defer w.mu.Unlock()
	now := s.g.micros()
	if s.helloVersion != w.helloVersion+1 {
		s.helloVersion = w.helloVersion + 1
		d.frame.Hello = helloFor(w.hello, s.role, &s.g.cfg)
		s.offerKeys(d.frame.Hello)
	}
	if s.enterWindow(now) {
		s.onLogOverflow(d)
	}
	if s.needsKeyframe {
		s.attachAwaitedKeyframe(d)
	}
	if !s.needsKeyframe {
		s.appendEvents(d, s.attachRequestedKeyframe(d))
		d.frame.Overview, s.overview = w.overview.after(s.overview), w.overview.number
	}
	d.frame.Metrics, s.nextPoint = w.metrics.after(s.nextPoint)
	d.frame.Past = s.nextHistory()
	d.frame.Status = s.status(now)
	return d
}

// appendEvents adds the viewer's next events to the frame, up to the given log position.
func (s *Session) appendEvents(d *EncodedFrame, until uint64) {
	limits := &s.g.limits
	room := min(limits.FrameEventsMax, s.budget.remaining())
	d.firstSeq = s.seq + 1
	if s.position < until {
		d.pooled = eventLists.Get().(*[][]byte)
		d.events = (*d.pooled)[:0]
	}
	for ; s.position < until; s.position++ {
		r := s.w.log.at(s.position)
		if s.filter.wants(r.subject) {
			if len(d.events) >= room || d.eventBytes > 0 && d.eventBytes+r.bytes > limits.FrameBytesMax {
				break
			}
			encoded := s.w.log.encoded(r)
			d.eventBytes += len(encoded)
			d.events = append(d.events, encoded)
			s.budget.events++
		}
		s.budget.events += r.leftOut
	}
	s.budget.shown += uint64(len(d.events))
	s.seq += uint64(len(d.events))
	if s.budget.remaining() == 0 {
		s.budget.limited, s.w.window.limited = true, true
	}
}

func (s *Session) status(now int64) *sessionpb.Status {
	w := s.w
	unreachable := w.unreachable()
	s.unreachable, s.replacement, s.balance = unreachableText(unreachable), s.g.replacer.shown(), s.g.balancer.shown()
	status := &sessionpb.Status{
		NowMicros: max(now, w.merger.lastMicros), Seq: s.seq, HeadSeq: s.seq, Playing: true, SpeedPpm: secondMicros,
		MessagesInFlight: uint32(len(w.merger.inFlight.byKey)),
		Live: &sessionpb.LiveStatus{
			Unreachable: unreachable, Viewers: uint32(s.g.Viewers()), Events: s.budget.lastEvents, EventsShown: s.budget.lastShown,
			Replacement: s.replacement, Balance: s.balance, LostReplicas: w.metrics.lostReplicas(), Health: w.health,
			LateMicros: w.metrics.lateMicros(now), Stores: w.metrics.storeStatuses(), IsSampled: now < w.window.sampledUntilMicros,
		},
	}
	status.Live.WallMicros = s.g.wallMicros(status.NowMicros)
	if s.needsKeyframe || s.keyframeRequested {
		status.Work = &sessionpb.Work{Description: "collecting the state of the stores"}
	}
	return status
}

func unreachableText(list []*sessionpb.StoreUnreachable) string {
	var text strings.Builder
	for _, u := range list {
		fmt.Fprintf(&text, "%d %s\n", u.GetStoreId(), u.GetReason())
	}
	return text.String()
}

// Field numbers of Frame and Event.
const (
	keyframeField = 2
	eventsField   = 3
	seqField      = 1
)

// Closed returns why the session has ended, or "".
func (d *EncodedFrame) Closed() string { return d.frame.GetClosed() }

// eventHeadBytes is about how many bytes precede each encoded event.
const eventHeadBytes = 12

// Append appends the encoded frame to b, except for its last part, which is returned as shared: other viewers get it too, so
// it must not be changed. Append may be called only once.
func (d *EncodedFrame) Append(b []byte) (own, shared []byte) {
	b = slices.Grow(b, proto.Size(d.frame)+d.eventBytes+eventHeadBytes*len(d.events))
	b = appendProto(b, d.frame)
	for i, encoded := range d.events {
		seq := d.firstSeq + uint64(i)
		b = protowire.AppendTag(b, eventsField, protowire.BytesType)
		b = protowire.AppendVarint(b, uint64(protowire.SizeTag(seqField)+protowire.SizeVarint(seq)+len(encoded)))
		b = protowire.AppendVarint(protowire.AppendTag(b, seqField, protowire.VarintType), seq)
		b = append(b, encoded...)
	}
	d.release()
	if d.keyframe == nil {
		return b, nil
	}
	own, shared = d.keyframe.encoded(d.keyframeSeq, d.filter)
	b = protowire.AppendTag(b, keyframeField, protowire.BytesType)
	b = protowire.AppendVarint(b, uint64(len(own)+len(shared)))
	return append(b, own...), shared
}

// release returns the list of events to the pool.
func (d *EncodedFrame) release() {
	if d.pooled == nil {
		return
	}
	clear(d.events)
	*d.pooled = d.events[:0]
	eventLists.Put(d.pooled)
	d.pooled, d.events = nil, nil
}

// eventLists is a pool of lists for EncodedFrame.events.
var eventLists = sync.Pool{New: func() any { return new([][]byte) }}

// appendProto appends the encoding of m. Encoding can fail only for invalid UTF-8, which no text here contains.
func appendProto(b []byte, m proto.Message) []byte {
	b, err := proto.MarshalOptions{}.MarshalAppend(b, m)
	if err != nil {
		panic(fmt.Sprintf("gateway: encode %T: %v", m, err))
	}
	return b
}
