package client

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Session has a client id and numbers its writes. The two numbers are a write's request id, by which a region recognizes a
// retry and does not apply it again. A region remembers only the last sequence number of each client, so a session executes
// one write at a time.
type Session struct {
	c       *Client
	writing chan struct{} // holds a token during a write

	id, sequence uint64
}

// NewSession returns a new session. Client.Do uses sessions from a pool.
func (c *Client) NewSession() *Session {
	s := &Session{c: c, writing: make(chan struct{}, 1)}
	s.renew(0)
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
	s.sequence++
	r := requestRunner{c: s.c, req: req, session: s}
	return r.run(ctx)
}

// firstSequenceMax bounds the random number at which a session's sequence begins. Sequence numbers
// then fit into 7 bytes on the wire, and stay exact as numbers in JSON.
const firstSequenceMax = 1 << 48

// renew gives the session a new client id, above floor.
//
// Two clients can draw the same id, above all when both are told the same floor. If both counted
// from 1, one would get the other's response, and after a lost attempt it could not notice. With a
// random start, their request ids differ. The region then refuses the lower sequence as stale.
func (s *Session) renew(floor uint64) {
	s.id = s.c.ids.next(floor)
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
}

const (
	randomBits = 28
	clockStep  = time.Second / 16
)

// next returns an id above floor and above all earlier ones. When the floor is ahead of the clock, many clients are told the
// same floor, so the distance to it is random too.
func (i *clientIDs) next(floor uint64) uint64 {
	i.mu.Lock()
	defer i.mu.Unlock()
	moment := uint64(time.Now().UnixNano()) / uint64(clockStep)
	id := i.last + 1
	if id <= floor || id>>randomBits < moment {
		chance := rand.Uint64N(1 << randomBits)
		id = max(id, moment<<randomBits|chance)
		if floor >= moment<<randomBits {
			id = max(id, floor+1+chance)
		}
	}
	i.last = id
	return id
}
