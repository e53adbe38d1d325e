package gateway

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"sync"
	"sync/atomic"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Gateway shows one live cluster to any number of viewers. It is safe for concurrent use.
type Gateway struct {
	cfg    Config
	limits Limits
	log    *slog.Logger
	opened time.Time

	mu       sync.Mutex
	closed   bool
	sessions map[*Session]struct{}
	// viewers is the current number of sessions, viewersEver the number since the gateway was opened.
	viewers     atomic.Int64
	watchers    int // the sessions of Watch
	viewersEver uint64
	// watch is nil while no stores are being watched.
	watch *watch
	// emptySince is when the last viewer left.
	emptySince time.Time
	// idleCheckedAt is when idle viewers were last looked for.
	idleCheckedAt time.Time
	watches       sync.WaitGroup

	// operators counts the sessions with that role. operatorLeftAt is when one of them last ended.
	operators      int
	operatorLeftAt time.Time

	// ids outlive a watch. Only the current watch uses them, under its mutex.
	ids idSequence
	// settings are the faults and the load that operators have set. They are replaced, never changed.
	settings atomic.Pointer[sessionpb.SettingsChanged]
	// operating serializes operator actions.
	operating sync.Mutex
	replacer  *storeReplacer
	balancer  *balancer
	// memory is nil unless the gateway remembers.
	memory *memory
	// recording serializes the making of a history for a recording.
	recording sync.Mutex
}

// Opener starts the sessions of viewers. It is a Gateway, or stands for whichever Gateway shows a cluster at the moment.
type Opener interface {
	Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (*Session, error)
	Watch(attach *sessionpb.Attach) (*Session, error)
}

// Open creates a gateway. Unless it remembers, it does not contact the cluster before the first viewer attaches.
func Open(cfg Config) (*Gateway, error) {
	if cfg.Cluster == nil {
		return nil, errors.New("gateway: Config.Cluster is missing")
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	g := &Gateway{
		cfg: cfg, limits: cfg.Limits.withDefaults(), log: cfg.Logger, opened: cfg.Now(), sessions: map[*Session]struct{}{},
		replacer: newStoreReplacer(cfg.Cluster, cfg.Now), balancer: &balancer{cluster: cfg.Cluster, now: cfg.Now},
	}
	g.settings.Store(noSettings())
	if cfg.Remembers {
		g.startMemory()
	}
	return g, nil
}

// micros returns the session clock: microseconds since the gateway was opened.
func (g *Gateway) micros() int64 { return g.cfg.Now().Sub(g.opened).Microseconds() }

// clockSetStep is how exactly viewers learn that the time of day was set.
const clockSetStep = 100 * time.Millisecond

// wallMicros converts a session time to the time of day, in microseconds since 1970.
func (g *Gateway) wallMicros(micros int64) int64 {
	now := g.cfg.Now()
	// Round(0) leaves only the time of day. The two clocks are not read at one instant, and all viewers should get the same times.
	setBy := now.Round(0).Sub(g.opened.Round(0)) - now.Sub(g.opened)
	return g.opened.UnixMicro() + setBy.Round(clockSetStep).Microseconds() + micros
}

// ErrTooManyViewers is wrapped by the error of Gateway.Open and Gateway.Watch when ViewersMax viewers are attached.
var ErrTooManyViewers = errors.New("viewers are connected, which is the maximum: try again later")

// ErrClosed is the error of Gateway.Open after Close.
var ErrClosed = errors.New("the server is shutting down")

// ErrStartsAfresh is the reason for closing a gateway whose cluster is being replaced by an empty one.
var ErrStartsAfresh = errors.New("the cluster is starting afresh")

// Open starts a session for a viewer whose token has the given role. The error text is shown to the viewer.
func (g *Gateway) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (*Session, error) {
	return g.open(role, attach, false)
}

// Watch starts a session for a viewer who may not even read keys. Such viewers have a limit of their own, so they cannot keep others out.
func (g *Gateway) Watch(attach *sessionpb.Attach) (*Session, error) {
	return g.open(sessionpb.ViewerRole_VIEWER_ROLE_VIEWER, attach, true)
}

func (g *Gateway) open(role sessionpb.ViewerRole, attach *sessionpb.Attach, onlyWatches bool) (*Session, error) {
	if role != sessionpb.ViewerRole_VIEWER_ROLE_VIEWER && role != sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		return nil, errors.New("the viewer has no role")
	}
	if v := attach.GetProtocolVersion(); v != sessionpb.ProtocolVersion {
		return nil, fmt.Errorf("the page uses version %d of the session protocol, this server version %d: reload the page", v, sessionpb.ProtocolVersion)
	}
	if err := checkEventFilter(attach.GetEventFilter()); err != nil {
		return nil, err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	attached := len(g.sessions) - g.watchers
	if onlyWatches {
		attached = g.watchers
	}
	switch {
	case g.closed:
		return nil, ErrClosed
	case attached >= g.limits.ViewersMax:
		return nil, fmt.Errorf("%d %w", g.limits.ViewersMax, ErrTooManyViewers)
	}
	g.ensureWatch()
	s := newSession(g, g.watch, role, newEventFilter(attach.GetEventFilter()))
	if onlyWatches {
		s.onlyWatches = true
		g.watchers++
	}
	if role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		g.operators++
	}
	g.viewersEver++
	_, s.phase = math.Modf(float64(g.viewersEver) / math.Phi) // Multiples of the golden ratio spread any number of viewers evenly.
	g.sessions[s] = struct{}{}
	g.viewers.Store(int64(len(g.sessions)))
	if len(g.sessions) == 1 {
		g.watch.wantsHistory.Notify()
	}
	return s, nil
}

// ensureWatch starts one unless there is one. The caller holds the mutex.
func (g *Gateway) ensureWatch() {
	if g.watch == nil {
		g.watch = startWatch(g)
		g.watches.Go(g.watch.run)
	}
}

// shouldEnd ends the sessions of idle viewers, and reports whether the watch has to end.
func (g *Gateway) shouldEnd(w *watch) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := g.cfg.Now()
	if now.Sub(g.idleCheckedAt) >= time.Second {
		g.idleCheckedAt = now
		for s := range g.sessions {
			if s.isIdle(now) {
				g.removeSession(s)
				s.end(fmt.Sprintf("the page has requested nothing for %v: reconnect to continue", g.limits.IdleMax))
				g.emptySince = now
			}
		}
	}
	if !g.closed && (len(g.sessions) > 0 || now.Sub(g.emptySince) < g.limits.Linger || g.memory.needsWatch() || w.isNeededByActions()) {
		return false
	}
	if g.watch == w {
		// A viewer that attaches now starts another watch, so this one must stop using what watches share.
		w.mu.Lock()
		w.cancel()
		w.merger.ids = &idSequence{}
		w.mu.Unlock()
		g.watch = nil
	}
	return true
}

// detach removes a session that its viewer has closed.
func (g *Gateway) detach(s *Session) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if _, here := g.sessions[s]; here {
		g.removeSession(s)
		g.emptySince = g.cfg.Now()
	}
}

// removeSession removes a session. The caller holds the mutex.
func (g *Gateway) removeSession(s *Session) {
	delete(g.sessions, s)
	s.w.mu.Lock()
	delete(s.w.interests, s)
	s.w.mu.Unlock()
	if s.onlyWatches {
		g.watchers--
	}
	if s.role == sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR {
		g.operators--
		g.operatorLeftAt = g.cfg.Now()
	}
	g.viewers.Store(int64(len(g.sessions)))
}

// frameInterval is the minimum time between two frames of a viewer. It grows with the number of viewers, because the cluster
// may run on the same machine.
func (g *Gateway) frameInterval() time.Duration {
	return max(g.limits.FrameInterval, time.Duration(g.Viewers())*time.Second/time.Duration(g.limits.FramesPerSecondMax))
}

// frameWait is how long a request waits for something to happen before it gets an empty frame.
func (g *Gateway) frameWait() time.Duration {
	return max(g.limits.FrameWait, min(2*g.frameInterval(), g.limits.FrameWaitMax))
}

// Viewers returns the number of attached viewers.
func (g *Gateway) Viewers() int { return int(g.viewers.Load()) }

// Close ends every session and the watch, and waits for its goroutines.
func (g *Gateway) Close() error {
	g.CloseWith(ErrClosed)
	return nil
}

// CloseWith is Close with another reason for the viewers.
func (g *Gateway) CloseWith(reason error) {
	g.mu.Lock()
	g.closed = true
	for s := range g.sessions {
		g.removeSession(s)
		s.end(reason.Error())
	}
	if w := g.watch; w != nil {
		w.mu.Lock()
		w.cancel()
		w.mu.Unlock()
	}
	g.mu.Unlock()
	g.watches.Wait()
	g.memory.close()
	g.replacer.close()
	g.balancer.close()
}

func checkEventFilter(i *sessionpb.EventFilter) error {
	if n := max(len(i.GetRegionIds()), len(i.GetStoreIds()), len(i.GetExcludeTypes())); n > filterIDsMax {
		return fmt.Errorf("each list of an event filter can have at most %d entries, not %d", filterIDsMax, n)
	}
	return nil
}
