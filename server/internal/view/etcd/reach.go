package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
)

// A member that does not answer need not be down: behind a forwarded port or outside of Docker's network, only one of them can be
// reached. The others are out of reach, and are shown as the members that answer report them.

const (
	// retryInterval is the pause between two attempts to connect to a member that is out of reach.
	retryInterval = time.Second
	// exitNoticed is when the others have noticed that a member's process has ended.
	exitNoticed = time.Second
)

// connection is one to a member that has answered.
type connection struct {
	*endpoint
	first *raftStatus
}

// connect tries a member's URLs. Each attempt has a new connection, so that it does not wait for the backoff of gRPC or TCP.
func (c *Cluster) connect(ctx context.Context, m *member) (connection, error) {
	c.mu.Lock()
	urls := m.urls
	c.mu.Unlock()
	// The gateway does not wait for more than two silent URLs.
	ctx, cancel := context.WithTimeout(ctx, 2*answerWait)
	defer cancel()
	var failed error
	for _, address := range urls {
		e, err := c.dial(address)
		if err != nil {
			return connection{}, err
		}
		first, err := e.raftStatus(ctx)
		if err == nil && first.id != m.id {
			err = fmt.Errorf("another member answers at %s", address)
		}
		if err == nil {
			return connection{e, first}, nil
		}
		e.close()
		failed = cmp.Or(failed, err)
	}
	return connection{}, cmp.Or(failed, errors.New("its address is not known"))
}

// keepTrying connects to a member that is out of reach, and hands the connection to its stream.
func (s *stream) keepTrying() {
	for wait.Sleep(s.ctx, retryInterval) {
		if found, err := s.c.connect(s.ctx, s.m); err == nil {
			select {
			case s.connected <- found:
			case <-s.ctx.Done():
				found.close()
			}
			return
		}
	}
}

// The caller of all functions below holds the mutex.

// fail records why a member does not answer.
func (s *sighting) fail(err error) {
	if s.err == nil {
		s.lost = time.Now()
	}
	s.err, s.status = err, nil
}

// isConnected reports whether a member that answers has a connection to one that does not. known is false if no metrics say so that
// were read after a failure would have been noticed.
func (c *Cluster) isConnected(m *member) (connected, known bool) {
	var since time.Time
	if m.last.reached && errors.Is(m.last.err, errSilent) {
		return false, false // It may be frozen, and then keeps its connections.
	} else if m.last.reached {
		since = m.last.lost.Add(exitNoticed)
	}
	for _, other := range c.members {
		if newest := other.last.newest(); other.last.status != nil && newest.hasMetrics && newest.at.After(since) {
			connected, known = connected || newest.peers[m.id], true
		}
	}
	return connected, known
}

// witness returns the answer that says most about the others: one of the newest term, and the leader's if possible. It is nil if no
// member answers.
func (c *Cluster) witness() (best *raftStatus) {
	for _, m := range c.members {
		if s := m.last.status; s != nil && (best == nil || s.term > best.term || s.term == best.term && (s.leader == s.id || best.leader == 0)) {
			best = s
		}
	}
	return best
}

// reportedStatus returns what the others say about a member that does not answer, or an error unless it seems to be running.
func (c *Cluster) reportedStatus(m *member) (*raftStatus, error) {
	witness := c.witness()
	connected, known := c.isConnected(m)
	switch {
	case witness == nil || !c.isMember(m):
		return nil, m.last.err
	case connected:
	case m.last.reached:
		return nil, m.last.err
	case witness.leader == m.id:
	case known:
		return nil, fmt.Errorf("%w, and the members that answer have no connection to it either", m.last.err)
	case c.reachesAdvertised():
		return nil, m.last.err
	}
	s := &raftStatus{id: m.id, term: witness.term, leader: witness.leader, role: sessionpb.Role_ROLE_FOLLOWER}
	if s.leader == m.id {
		s.role = sessionpb.Role_ROLE_LEADER
	}
	return s, nil
}

// reachesAdvertised reports whether a member answers that the user has not named. Then one that does not is likely to be down.
func (c *Cluster) reachesAdvertised() bool {
	return slices.ContainsFunc(c.members, func(m *member) bool {
		return m.last.status != nil && len(m.urls) > 0 && !slices.Contains(c.configured, m.urls[0])
	})
}
