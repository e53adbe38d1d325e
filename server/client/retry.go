package client

import (
	"context"
	"errors"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
)

// retryDecision is what to do after an attempt.
type retryDecision uint8

const (
	done       retryDecision = iota
	giveUp                   // another attempt would fail as well
	retryNow                 // with what the response has taught: a leader, a region
	retrySoon                // after a shorter backoff: a leader or a replica is moving, which takes a few round trips
	retryLater               // after a backoff
)

// immediateRetriesMax bounds the consecutive attempts without a backoff.
const immediateRetriesMax = 3

// soonDivisor is how much shorter the first backoff of retrySoon is.
const soonDivisor = 8

// run executes the command: it repeats attempts until one is final or ctx ends.
func (r *requestRunner) run(ctx context.Context) (*raftcmdpb.RaftCommandResponse, error) {
	if err := checkSizes(r.req); err != nil {
		return nil, err
	}
	r.started = time.Now()
	backoff, immediateRetries := wait.Backoff{Min: r.c.cfg.BackoffMin, Max: r.c.cfg.BackoffMax}, 0
	for first := true; ; {
		next := r.attempt(ctx)
		switch {
		case next == done:
			return r.response, nil
		case next == giveUp:
			return nil, r.finalError()
		case ctx.Err() != nil:
			r.ctxErr = ctx.Err()
			return nil, r.finalError()
		case next == retryNow && immediateRetries < immediateRetriesMax:
			immediateRetries++
			continue
		}
		if first && next == retrySoon {
			backoff.Min /= soonDivisor
		}
		immediateRetries, first = 0, false
		if r.ctxErr = r.c.sleep(ctx, backoff.Next(0)); r.ctxErr != nil {
			return nil, r.finalError()
		}
		r.failedStore = 0 // it may have recovered
	}
}

func (c *Client) sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-c.ctx.Done():
		return errClosed
	}
}

// handleAttemptError records why an attempt got no response. The end of the caller's context does not replace an earlier,
// more specific error.
func (r *requestRunner) handleAttemptError(ctx context.Context, err error) retryDecision {
	if ctx.Err() != nil && r.lastErr != nil {
		return retryLater
	}
	if ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
		r.lastErr, r.storeErr = err, nil
	}
	if errors.Is(err, errRegionChanged) || isPermanent(err) || errors.As(err, new(*unroutableError)) {
		return giveUp
	}
	return retryNow
}

// markStoreFailed makes the next attempt try another store.
func (r *requestRunner) markStoreFailed(route regionRoute, storeID uint64) {
	r.failedStore = storeID
	if route.leader == storeID {
		r.c.regions.setLeader(route.region, 0)
	}
}

// handleResponse updates the region cache from a response and decides whether to retry.
func (r *requestRunner) handleResponse(route regionRoute, storeID uint64, response *raftcmdpb.RaftCommandResponse) retryDecision {
	e := response.GetHeader().GetError()
	if e != nil {
		r.lastErr, r.storeErr = &storeError{e}, e
	}
	// If no earlier attempt can have been applied, a repeated response is another client's, and it is
	// safe to continue under a new request id.
	if r.session != nil && !r.uncertain && isRequestIDSpent(response.GetHeader()) {
		r.session.renew(e.GetClientForgotten())
		return retryNow
	}
	if e == nil {
		if route.leader != storeID && r.req.GetHeader().GetReadMode() != raftcmdpb.ReadMode_READ_MODE_STALE && r.req.GetStatus() == nil {
			r.c.regions.setLeader(route.region, storeID)
		}
		if split := response.GetAdmin().GetSplit(); split != nil {
			// The leader of the old region probably leads both.
			r.c.regions.add(split.GetLeft(), storeID, 0)
			r.c.regions.add(split.GetRight(), storeID, 0)
		}
		r.response = response
		return done
	}
	if e.GetOutcome() == errorpb.Outcome_OUTCOME_MAY_APPLY && raftcmdpb.IsWriteOrAdmin(r.req) {
		r.uncertain = true
	}
	return r.handleError(route, storeID, e)
}
