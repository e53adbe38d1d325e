package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
	"raftplay/server/internal/live/health"
)

// This file carries out one move of one region, for ReplaceStore and for Balance.

const (
	// regionPatience is how long a move may fail before the other regions have their turn.
	regionPatience = 5 * time.Second
	// statusTimeout bounds one request to a region's leader.
	statusTimeout = time.Second
)

// reportLock is a mutex with a capacity of 1. It is held while progress is reported, which may wait. A sync.Mutex would then stop the clock
// of testing/synctest.
type reportLock chan struct{}

func (l reportLock) lock() (unlock func()) {
	l <- struct{}{}
	return func() { <-l }
}

// errMoveLater is the error of a region that cannot be moved at present. The reason has been reported.
var errMoveLater = errors.New("the region cannot be moved at present")

// nextStep is like region.Replacement.Next.
type nextStep func(status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error)

// moveRegion takes the steps of a move to a store until it is done.
func (c *Client) moveRegion(ctx context.Context, regionID, to uint64, next nextStep, say func(waiting bool, message string)) error {
	succeeded, wait, before := time.Now(), c.cfg.BackoffMin, (*raftcmdpb.RegionDetail)(nil)
	var beforeAt time.Time
	copying := copyWatch{to: to}
	for {
		hopeless := false
		status, err := c.leaderStatus(ctx, regionID)
		if err == nil {
			var step region.ReplaceStep
			if step, err = next(status, before); err != nil || step.Done {
				return err
			}
			// Under continuing writes, the learner never has the latest entry. It gets a normal lag to reach the commit index in before.
			if progressOn(before, to).GetState() != raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE || time.Since(beforeAt) > health.NormalLag-pollInterval {
				before, beforeAt = status.GetDetail(), time.Now()
			}
			if reason := copying.whyStalled(ctx, c, status.GetDetail()); reason != "" && step.Admin == nil {
				step.Message, step.Waiting = fmt.Sprintf("S%d cannot take a replica of region %d: %s", to, regionID, reason), true
			}
			if step.Message != "" {
				say(step.Waiting, step.Message)
			}
			if step.Waiting {
				return errMoveLater
			}
			if step.Admin != nil {
				wait = c.cfg.BackoffMin
				err = c.execute(ctx, status.GetDetail().GetRegion(), step.Admin)
				hopeless = isDiskFull(err)
			}
		} else if ctx.Err() == nil && !isPermanent(err) {
			err, hopeless = c.whyNoLeader(ctx, regionID)
		}
		failing := time.Since(succeeded)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			succeeded = time.Now()
		case isPermanent(err) || isInvalid(err):
			return err
		case hopeless || failing > statusTimeout:
			say(true, err.Error())
		}
		if hopeless || failing > regionPatience && err != nil {
			return errMoveLater
		}
		if err := c.sleep(ctx, wait); err != nil {
			return err
		}
		wait = min(2*wait, c.cfg.BackoffMax, pollInterval)
	}
}

// isInvalid reports whether a store refuses a command whatever the state of the region, as it does without an operator's token.
func isInvalid(err error) bool {
	var refused *NotApplied
	return errors.As(err, &refused) && refused.StoreError.GetInvalidRequest() != nil
}

func isDiskFull(err error) bool {
	refused, is := errors.AsType[*NotApplied](err)
	return is && refused.StoreError.GetDiskFull() != nil
}

// leaderStatus returns a region's status from its leader.
func (c *Client) leaderStatus(ctx context.Context, regionID uint64) (*raftcmdpb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	status, err := c.Status(ctx, regionID)
	if err == nil {
		c.regions.add(status.GetDetail().GetRegion(), status.GetLeader().GetStoreId(), status.GetDetail().GetTerm())
	}
	return status, err
}

// execute executes an admin command, unless the region has changed since the command was made.
func (c *Client) execute(ctx context.Context, of *metapb.Region, admin *raftcmdpb.AdminRequest) error {
	ctx, cancel := context.WithTimeout(ctx, regionPatience)
	defer cancel()
	_, err := c.Do(ctx, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: of.GetId(), RegionEpoch: of.GetRegionEpoch()}, Admin: admin})
	return err
}

// whyNoLeader returns why a region has no leader, and whether it needs somebody's help to get one.
func (c *Client) whyNoLeader(ctx context.Context, regionID uint64) (reason error, hopeless bool) {
	stores, err := c.Stores(ctx)
	if err != nil {
		return fmt.Errorf("waiting for the cluster: %w", err), false
	}
	answers := map[uint64]bool{}
	route, _ := c.regions.byID(regionID)
	for _, s := range stores {
		if region.PeerOn(route.region, s.ID) != nil {
			answers[s.ID] = c.answers(ctx, s)
		}
	}
	missing, needed, voters := health.LostVoters(route.region, func(storeID uint64) bool { return !answers[storeID] })
	if needed == 0 {
		return errors.New("waiting until the region has a leader"), false
	}
	are, restart := "do", fmt.Sprintf("start %d of them again", needed)
	switch {
	case len(missing) == 1:
		are, restart = "does", "start it again"
	case needed == 1:
		restart = "start one of them again"
	}
	return fmt.Errorf("the region has lost its quorum, because %d of its %d voters, %s, %s not answer: %s to continue",
		len(missing), voters, words.List(words.Stores(missing)), are, restart), true
}

// answers reports whether a store answers. One that is slower than the others gets more time than a discovery gives it.
func (c *Client) answers(ctx context.Context, store StoreInfo) bool {
	if !errors.Is(store.Err, errNotAnsweredYet) {
		return store.Err == nil
	}
	_, err := c.StoreStats(ctx, store.ID)
	return err == nil
}

// progressOn returns what a leader knows of the replica on a store, or nil.
func progressOn(leader *raftcmdpb.RegionDetail, storeID uint64) *raftcmdpb.PeerProgress {
	for _, member := range leader.GetProgress() {
		if member.GetPeerId() == region.PeerOn(leader.GetRegion(), storeID).GetId() {
			return member
		}
	}
	return nil
}

// bytesCopied returns about how much of a leader's region has arrived on a store, and how much has not.
func bytesCopied(leader *raftcmdpb.RegionDetail, storeID uint64) (done, left uint64) {
	member := progressOn(leader, storeID)
	switch backlog := health.BacklogOf(leader, member.GetPeerId()); {
	case backlog.GetBytesDone() > 0:
		return backlog.GetBytesDone(), backlog.GetBytesLeft()
	case member.GetMatch() > 0 && health.LagOf(leader, member).Snapshots == 0:
		return leader.GetSizeBytes(), backlog.GetBytesLeft()
	}
	return 0, leader.GetSizeBytes()
}
