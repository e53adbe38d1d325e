package gateway

import (
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// reportRound collects a state report from every connected store.
type reportRound struct {
	number  uint64
	waiting map[uint64]bool
	// deadlineMicros is when the round ends even if reports are missing.
	deadlineMicros int64
}

// keyframe is the state of the cluster at one position of the log. All viewers share it, and it never changes.
type keyframe struct {
	round      uint64
	position   uint64
	timeMicros int64
	config     *sessionpb.Config
	stores     []*sessionpb.StoreState
	inFlight   []*inFlightMessage
	operations []*sessionpb.Operation

	// states is the encoding of the stores as fields of a Keyframe. whole is the encoding of all fields but seq, for viewers
	// without a filter. Each is computed when it is first needed.
	states, whole func() []byte
}

// message returns the keyframe as a viewer with the given filter sees it, without the stores.
func (s *keyframe) message(seq uint64, of *eventFilter) *sessionpb.Keyframe {
	k := &sessionpb.Keyframe{Seq: seq, TimeMicros: s.timeMicros, Config: s.config}
	for _, f := range s.inFlight {
		if of.wants(f.subject) {
			k.Messages = append(k.Messages, f.message)
		}
	}
	for _, op := range s.operations {
		if of.wants(operationSubject(op)) {
			k.Operations = append(k.Operations, op)
		}
	}
	return k
}

// encoded returns the encoded keyframe in two parts. The second part is shared with other viewers.
func (s *keyframe) encoded(seq uint64, of *eventFilter) (own, shared []byte) {
	if of != nil {
		return appendProto(nil, s.message(seq, of)), s.states()
	}
	return appendProto(nil, &sessionpb.Keyframe{Seq: seq}), s.whole()
}

// requestKeyframe requests a new keyframe. It is the first one whose round is later than afterRound. The caller holds the
// watch's mutex, as for all functions below.
func (w *watch) requestKeyframe() (afterRound uint64) {
	w.wantedRound = max(w.wantedRound, w.rounds+1)
	return w.rounds
}

// advanceRound ends the current round when it is complete, and starts the next one if a keyframe was requested.
func (w *watch) advanceRound(now int64) {
	if r := w.round; r != nil {
		if len(r.waiting) > 0 && now < r.deadlineMicros {
			return
		}
		w.round = nil
		w.takeKeyframe(r.number)
		w.notifyAll()
	}
	if w.wantedRound > w.rounds && w.discovered && now-w.roundMicros >= w.g.limits.RoundInterval.Microseconds() {
		w.beginRound(now)
	}
}

func (w *watch) beginRound(now int64) {
	w.rounds++
	w.roundMicros = now
	w.round = &reportRound{number: w.rounds, waiting: map[uint64]bool{}, deadlineMicros: now + w.g.limits.RoundWait.Microseconds()}
	for id, c := range w.connections {
		switch {
		case w.merger.paused[id]: // It cannot report, and its state does not change.
		case c.hello == nil && c.failure == "":
			w.round.waiting[id] = true // A new stream begins with a state report.
		case c.hello != nil && c.stateRequestID == 0: // Otherwise, the last request was not even sent.
			c.stateRequestID = w.rounds
			c.wake.Notify()
			w.round.waiting[id] = true
		}
	}
}

// endWaitFor records that a store has reported its state, or cannot.
func (w *watch) endWaitFor(storeID uint64) {
	if w.round != nil {
		delete(w.round.waiting, storeID)
	}
}

// takeKeyframe builds the keyframe of a round.
func (w *watch) takeKeyframe(number uint64) {
	k := &keyframe{
		round: number, position: w.log.next, timeMicros: w.merger.lastMicros,
		config: w.config(), stores: w.merger.state.CopyStores(), inFlight: w.merger.inFlight.list(), operations: w.merger.operations.list(),
	}
	k.states = sync.OnceValue(func() []byte { return appendProto(nil, &sessionpb.Keyframe{Stores: k.stores}) })
	k.whole = sync.OnceValue(func() []byte { return slices.Concat(appendProto(nil, k.message(0, nil)), k.states()) })
	if w.latest == nil {
		w.overview.publish(k.timeMicros)
	}
	w.latest = k
}

// config describes a live cluster as far as a simulation's configuration can.
func (w *watch) config() *sessionpb.Config {
	c := proto.Clone(w.hello.GetConfigDefault()).(*sessionpb.Config)
	settings := w.g.settings.Load()
	c.Network = settings.GetNetwork()
	c.Disk = settings.GetDisk()
	c.Links = settings.GetLinks()
	c.Disks = settings.GetDisks()
	c.Workloads = settings.GetWorkloads()
	return c
}

// attachAwaitedKeyframe gives a viewer without state the keyframe that it waits for, if that exists.
func (s *Session) attachAwaitedKeyframe(d *EncodedFrame) {
	latest := s.w.latest
	if latest == nil || latest.round <= s.afterRound {
		return
	}
	if latest.position < s.w.log.first {
		s.afterRound = s.w.requestKeyframe()
		return
	}
	if s.position < latest.position && s.gap != nil {
		s.skipTo(latest.position)
	}
	s.position = latest.position
	s.attachKeyframe(d, latest)
}

// attachRequestedKeyframe gives a viewer the keyframe that it has asked for, once it was shown all events before it. It
// returns the log position up to which the viewer may be shown events.
func (s *Session) attachRequestedKeyframe(d *EncodedFrame) (until uint64) {
	latest := s.w.latest
	if !s.keyframeRequested || s.gap != nil || latest == nil || latest.round <= s.afterRound {
		return s.w.log.next // With a gap, the viewer may be past this keyframe, and gets a later one soon.
	}
	if s.position < latest.position {
		return latest.position
	}
	s.attachKeyframe(d, latest)
	return s.w.log.next
}

// attachKeyframe adds a keyframe to the frame, with the gap before it and the replies to the commands that asked for it.
func (s *Session) attachKeyframe(d *EncodedFrame, latest *keyframe) {
	if s.keyframeRequested {
		s.filter = s.nextFilter
	}
	s.needsKeyframe, s.keyframeRequested = false, false
	d.keyframe, d.filter, d.keyframeSeq = latest, s.filter, s.seq
	if s.gap.GetEvents() > 0 {
		d.frame.Gap = s.gap
	}
	s.gap = nil
	for _, id := range s.keyframeCommands {
		d.frame.Replies = append(d.frame.Replies, &sessionpb.Reply{CommandId: id})
	}
	s.keyframeCommands = nil
}
