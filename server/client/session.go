package client

import (
	"context"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
)

// Session has a client id and numbers its writes. The two numbers are a write's request id, by which a region recognizes a
// retry and does not apply it again. A region remembers only the last sequence number of each client, so a session executes
// one write at a time.
type Session struct {
	c       *Client
	writing chan struct{} // holds a token during a write

	id, sequence uint64
	renewedAt    time.Time
}

// NewSession returns a new session. Client.Do uses sessions from a pool.
func (c *Client) NewSession() *Session {
	s := &Session{c: c, writing: make(chan struct{}, 1)}
	s.renew(nil)
	return s
}

// Do is Client.Do with a request id of this session for writes.
func (s *Session) Do(ctx context.Context, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	select {
	case s.writing <- struct{}{}:
		defer func() { <-s.writing }()
	case <-ctx.Done():
		return nil, &NotApplied{Cause: ctx.Err()}
	}
	if !raftcmdpb.IsWrite(req) {
		return s.c.Do(ctx, req)
	}
	if time.Since(s.renewedAt) > idLifetime {
		s.renew(nil)
	}
	s.sequence++
	r := requestRunner{c: s.c, req: req, session: s}
	return r.run(ctx)
}

// firstSequenceMax bounds the random number at which a session's sequence begins. Sequence numbers
// then fit into 7 bytes on the wire, and stay exact as numbers in JSON.
const firstSequenceMax = 1 << 48

// idLifetime is after how long a session takes a new id. A region refuses an unknown id that is older than one which has expired. If it
// did that to a retry, the outcome of the write would be unknown.
const idLifetime = sizes.SessionMicros * time.Microsecond / 2

// renew gives the session a new client id. refusal is nil unless a region has refused the last one.
//
// Two clients can draw the same id, above all when both are told the same floor. If both counted
// from 1, one would get the other's response, and after a lost attempt it could not notice. With a
// random start, their request ids differ. The region then refuses the lower sequence as stale.
func (s *Session) renew(refusal *errorpb.ClientForgotten) {
	s.id, s.renewedAt = s.c.ids.next(time.Now(), refusal), time.Now()
	s.sequence = 1 + rand.Uint64N(firstSequenceMax)
}

// isRequestIDSpent reports whether a region has not executed an attempt because of its request id:
// it has forgotten the client, or has already applied this sequence number or a later one.
func isRequestIDSpent(h *raftcmdpb.ResponseHeader) bool {
	e := h.GetError()
	return h.GetRepeatedResponse() || e.GetClientForgotten() != nil || e.GetStaleSequence() != nil
}

// sessionPool holds the sessions for Client.Do. The most recently used one is reused first, so that as few client ids as
// possible are in use: a region remembers a limited number.
type sessionPool struct {
	c     *Client
	slots chan struct{} // a token for each session in use
	mu    sync.Mutex
	idle  []*Session
}

func (p *sessionPool) take(ctx context.Context) (*Session, error) {
	select {
	case p.slots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := len(p.idle); n > 0 {
		s := p.idle[n-1]
		p.idle = p.idle[:n-1]
		return s, nil
	}
	return p.c.NewSession(), nil
}

func (p *sessionPool) put(s *Session) {
	p.mu.Lock()
	p.idle = append(p.idle, s)
	p.mu.Unlock()
	<-p.slots
}

// clientIDs generates client ids that increase with time and are rarely the same. The bits above randomBits count
// 1/16 s since 1970, which lasts for 136 years. The lower ones start at a random number, and the ids of the same 1/16 s are
// consecutive.
type clientIDs struct {
	mu   sync.Mutex
	last uint64
	// ignoresClock is set once a region has refused an id as too high. The clock is then decades ahead.
	ignoresClock bool
}

const (
	randomBits = 28
	clockStep  = time.Second / 16
)

// next returns an id that a region takes, given its refusal of an earlier one, which may be nil. Many clients are told the same floor,
// so the distance to it is random too.
func (i *clientIDs) next(now time.Time, refusal *errorpb.ClientForgotten) uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	chance := rand.Uint64N(1 << randomBits)
	isTooHigh := refusal.GetCeiling() != 0 && i.last >= refusal.GetCeiling()
	i.ignoresClock = i.ignoresClock || isTooHigh
	i.last++
	if moment := uint64(now.UnixNano()) / uint64(clockStep) << randomBits; i.last < moment && !i.ignoresClock {
		i.last = moment | chance
	}
	// A region of 0.4 may have a floor with no room above it.
	if floor := refusal.GetFloor(); (i.last <= floor || isTooHigh) && floor < math.MaxUint64-2<<randomBits {
		i.last = floor + 1 + chance
	}
	i.last = max(i.last, 1)
	return i.last
}
