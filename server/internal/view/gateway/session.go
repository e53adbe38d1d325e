package gateway

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
)

const (
	// requestCommandsMax bounds the commands of one request, because each of them gets a reply.
	requestCommandsMax = 1_024
	// overflowsMax is how often within overflowSpan a viewer may be too slow for the log.
	overflowsMax = 5
	overflowSpan = time.Minute
)

// Session is one viewer of a live cluster. Only one goroutine at a time may call Handle. The other methods are safe for
// concurrent use.
type Session struct {
	g    *Gateway
	w    *watch
	role sessionpb.ViewerRole
	// onlyWatches refuses reads, too.
	onlyWatches bool

	// ended is closed when the session is over. closeReason is written before that.
	ended       chan struct{}
	ending      sync.Once
	closeReason string

	// mu guards the fields that other goroutines also use.
	mu              sync.Mutex
	replies         []*sessionpb.Reply
	lastRequest     time.Time
	handling        bool // a request is being handled
	commandsRunning int  // commands that the cluster is executing
	// replyQueued has a buffer of one and tells that there is a reply.
	replyQueued wait.Signal

	helloVersion uint64 // watch.helloVersion+1 of the last hello sent; 0 before the first
	filter       *eventFilter
	seq          uint64
	position     uint64 // in the log, of the next event to show
	// needsKeyframe says that the viewer has no state to which events could be applied. It waits for a keyframe later than
	// afterRound.
	needsKeyframe bool
	afterRound    uint64
	// keyframeRequested says that the viewer has asked for a keyframe. It is shown all events before that. nextFilter applies
	// from the keyframe on.
	keyframeRequested bool
	nextFilter        *eventFilter
	gap               *sessionpb.Gap // before its next keyframe
	keyframeCommands  []uint64       // get their replies with the next keyframe
	budget            viewerBudget
	// phase, from 0 to 1, is when within an interval the viewer gets its frame if an event wakes all viewers at once.
	phase       float64
	nextPoint   uint64 // of the metrics
	overview    uint64 // the number of the last one sent
	overflows   []time.Time
	lastFrame   time.Time
	commands    *rate.Limiter
	unreachable string                     // the unreachable stores that the viewer was last told about
	replacement *sessionpb.Replacement     // that the viewer was last told about
	balance     *sessionpb.BalanceProgress // likewise

	shownRegionID uint64
	history       historyPosition
	// wholeUntilMicros is until when the viewer's budget does not apply.
	wholeUntilMicros int64
}

func newSession(g *Gateway, w *watch, role sessionpb.ViewerRole, of *eventFilter) *Session {
	s := &Session{
		g: g, w: w, role: role, filter: of, nextFilter: of, lastRequest: g.cfg.Now(), needsKeyframe: true,
		ended: make(chan struct{}), replyQueued: wait.NewSignal(),
		budget:   viewerBudget{eventsMax: g.limits.EventsPerSecondMax, startedMicros: g.micros()},
		commands: rate.NewLimiter(rate.Limit(g.limits.CommandsPerSecondMax), g.limits.CommandsPerSecondMax),
	}
	w.mu.Lock()
	s.afterRound, s.budget.window = w.requestKeyframe(), w.window.number
	w.interests[s] = nil
	w.mu.Unlock()
	return s
}

// Ended is closed when the session is over: because of Close, because the gateway was closed, or because the viewer was idle
// or too slow. The next call of Handle returns the reason.
func (s *Session) Ended() <-chan struct{} { return s.ended }

// Close ends the session. Commands that have already begun are still executed.
func (s *Session) Close() {
	s.g.detach(s)
	s.end("the session was closed")
}

func (s *Session) end(reason string) {
	s.ending.Do(func() {
		s.closeReason = reason
		close(s.ended)
	})
}

func (s *Session) isIdle(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.handling && now.Sub(s.lastRequest) >= s.g.limits.IdleMax
}

// Handle answers a request with one frame. It starts the commands of the request and then waits until there is something to
// show, at most FrameWait and at least until FrameInterval after the last frame. Replies are not delayed. Parts of the frame
// are shared with other viewers and must not be changed. After the end of the session, the frame contains the reason.
func (s *Session) Handle(ctx context.Context, request *sessionpb.Request) *EncodedFrame {
	s.setHandling(true)
	defer s.setHandling(false)
	if n := len(request.GetCommands()); n > requestCommandsMax {
		s.g.detach(s)
		s.end(fmt.Sprintf("a request has at most %d commands, not %d", requestCommandsMax, n))
	}
	if !wait.IsClosed(s.ended) {
		for _, c := range request.GetCommands() {
			s.command(c)
		}
		s.showRegion(request.GetShownRegionId())
		s.wait(ctx)
	}
	if wait.IsClosed(s.ended) {
		return &EncodedFrame{frame: &sessionpb.Frame{Replies: s.takeReplies(), Closed: s.closeReason}}
	}
	f := s.nextFrame()
	s.lastFrame = s.g.cfg.Now()
	if f.frame.Closed != "" {
		s.g.detach(s)
		s.end(f.frame.Closed)
	}
	return f
}

func (s *Session) setHandling(handling bool) {
	s.mu.Lock()
	s.handling, s.lastRequest = handling, s.g.cfg.Now()
	s.mu.Unlock()
}

// reply queues a reply for the next frame.
func (s *Session) reply(r *sessionpb.Reply) {
	s.mu.Lock()
	s.replies = append(s.replies, r)
	s.mu.Unlock()
	s.replyQueued.Notify()
}

func (s *Session) refuse(commandID uint64, format string, values ...any) {
	s.reply(&sessionpb.Reply{CommandId: commandID, Failure: fmt.Sprintf(format, values...)})
}

func (s *Session) takeReplies() []*sessionpb.Reply {
	s.mu.Lock()
	defer s.mu.Unlock()
	replies := s.replies
	s.replies = nil
	select {
	case <-s.replyQueued:
	default:
	}
	return replies
}

// wait returns when the next frame is due.
func (s *Session) wait(ctx context.Context) {
	now := s.g.cfg.Now()
	longest := s.g.frameWait()
	if s.helloVersion == 0 {
		longest = s.g.limits.FirstFrameWait
	}
	interval := s.g.frameInterval()
	timer := time.NewTimer(min(interval-now.Sub(s.lastFrame), interval))
	defer timer.Stop()
	for due, woken := false, false; ; {
		var changed, eventsAdded chan struct{} // nil until FrameInterval is over
		if due {
			s.w.mu.Lock()
			ready := s.ready()
			changed = s.w.changed
			if !s.needsKeyframe && s.budget.remaining() > 0 { // Otherwise, new events do not concern the viewer at present.
				eventsAdded = s.w.eventsAdded
			}
			s.w.mu.Unlock()
			if ready && woken {
				s.staggerFrame(ctx, interval)
			}
			if ready {
				return
			}
		}
		woken = due
		select {
		case <-timer.C:
			if due {
				return
			}
			due = true
			timer.Reset(longest - min(s.g.cfg.Now().Sub(now), longest))
		case <-changed:
		case <-eventsAdded:
		case <-s.replyQueued:
			return
		case <-s.ended:
			return
		case <-ctx.Done():
			return
		}
	}
}

// staggerFrame delays the viewer's frame by its phase. Otherwise an event that wakes many viewers would cause all their
// frames to be built and written at once, and everything else on the machine would have to wait.
func (s *Session) staggerFrame(ctx context.Context, interval time.Duration) {
	delay := time.Duration(s.phase * float64(interval-s.g.limits.FrameInterval))
	if delay <= 0 {
		return
	}
	select {
	case <-time.After(delay):
	case <-s.replyQueued:
	case <-s.ended:
	case <-ctx.Done():
	}
}

// ready reports whether there is something to show. The caller holds the watch's mutex.
func (s *Session) ready() bool {
	w := s.w
	if s.helloVersion != 0 && s.lacksHistory() {
		return true
	}
	if fresh := w.latest != nil && w.latest.round > s.afterRound; s.needsKeyframe || s.keyframeRequested && s.gap == nil && fresh {
		return fresh
	}
	if s.enterWindow(s.g.micros()) {
		return true
	}
	if s.needsKeyframe { // enterWindow may have skipped events.
		return w.latest != nil && w.latest.round > s.afterRound
	}
	for s.position < w.log.next && !s.filter.wants(w.log.at(s.position).subject) {
		s.budget.events += w.log.at(s.position).leftOut
		s.position++
	}
	if s.position < w.log.next && s.budget.remaining() > 0 {
		return true
	}
	return s.nextPoint < w.metrics.pointsMade || s.helloVersion != w.helloVersion+1 || s.unreachable != unreachableText(w.unreachable()) ||
		s.replacement != s.g.replacer.shown() || s.balance != s.g.balancer.shown()
}
