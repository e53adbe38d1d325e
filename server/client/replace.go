package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/errtext"
	"raftplay/internal/text/words"
)

// ReplaceProgress describes what ReplaceStore is doing.
type ReplaceProgress struct {
	// RegionID is the region concerned, or 0.
	RegionID uint64
	// Number is the region's position in the order of the work, from 1.
	Number int
	// Moved is the number of regions that have been moved. Total includes those that are left; a split raises it.
	Moved, Total int
	// Message is a clause such as "S4 has caught up".
	Message string
	// Waiting means that the region cannot be moved at present. The message says why, and what can be done.
	Waiting bool
	// BytesDone and BytesLeft are about how much of all regions has been copied, and how much has not.
	BytesDone, BytesLeft uint64
}

// String returns a clause such as "region 7 (2 of 5): S4 has caught up".
func (p ReplaceProgress) String() string {
	if p.RegionID == 0 {
		return p.Message
	}
	return fmt.Sprintf("region %d (%d of %d): %s", p.RegionID, p.Number, p.Total, p.Message)
}

// InvalidReplacement is the error of ReplaceStore for stores of which one cannot replace the other. Nothing has changed.
type InvalidReplacement struct{ Reason string }

func (e *InvalidReplacement) Error() string { return e.Reason }

const (
	// movesMax is how many regions are moved at a time. The stores decide how many snapshots they send at once.
	movesMax = 16
	// bytesReportInterval is the least time between two reports that are only about bytes.
	bytesReportInterval = time.Second
)

// ReplaceStore moves the replicas of all regions from one store, which may be down, to another one. It returns when the leaders
// of all regions confirm that they do not list the old store, or with an error when ctx ends.
// The result is the number of regions that have been moved.
//
// In each region, it takes the steps of region.Replacement. The regions themselves show what is left to do. So the call can be interrupted
// and repeated, and leaders, members and key ranges may change meanwhile: each change names the epoch for which it was made.
// Several regions are moved at a time, but report is called by one goroutine at a time.
func (c *Client) ReplaceStore(ctx context.Context, from, to uint64, report func(ReplaceProgress)) (moved int, err error) {
	r := &replacement{
		c: c, from: from, to: to, report: report, moves: map[uint64]*move{0: {}}, bytesReportedAt: time.Now(),
		reportLock: make(reportLock, 1),
	}
	if err := r.checkStores(ctx); err != nil {
		return 0, err
	}
	err = r.run(ctx)
	return r.moved, err
}

// replacement is one call of ReplaceStore.
type replacement struct {
	c        *Client
	from, to uint64
	report   func(ReplaceProgress)

	// While regions are being moved, reportLock guards the rest, and moves gets no new keys.
	reportLock
	moved, total         int
	moves                map[uint64]*move // by region; 0 is the whole cluster
	bytesDone, bytesLeft uint64           // of all moves
	bytesReportedAt      time.Time
}

// move is the progress of one region.
type move struct {
	number               int
	last                 ReplaceProgress
	bytesDone, bytesLeft uint64
}

// say reports progress, unless it was the last that was reported for the region.
func (r *replacement) say(regionID uint64, waiting bool, message string) {
	defer r.lock()()
	r.sayLocked(regionID, waiting, message)
}

func (r *replacement) sayLocked(regionID uint64, waiting bool, message string) {
	m := r.moves[regionID]
	if m.last.Message == message {
		return
	}
	m.last = ReplaceProgress{
		RegionID: regionID, Number: m.number, Moved: r.moved, Total: r.total, Message: message, Waiting: waiting,
		BytesDone: r.bytesDone, BytesLeft: r.bytesLeft,
	}
	if message != "" {
		r.report(m.last)
	}
}

// countBytes takes from a leader's status how much of its region has been copied. It reports the sums from time to time.
func (r *replacement) countBytes(leader *raftcmdpb.RegionDetail) {
	done, left := bytesCopied(leader, r.to)
	defer r.lock()()
	r.setBytes(r.moves[leader.GetRegion().GetId()], done, left)
	if progressOn(leader, r.to) != nil && r.bytesLeft > 0 && time.Since(r.bytesReportedAt) >= bytesReportInterval {
		r.bytesReportedAt = time.Now()
		r.sayLocked(0, false, r.describeBytes())
	}
}

//raftplay:untranslated
func (r *replacement) describeBytes() string {
	return fmt.Sprintf("%s done, %s left", words.Size(r.bytesDone), words.Size(r.bytesLeft))
}

func (r *replacement) setBytes(m *move, done, left uint64) {
	done = max(done, m.bytesDone) // sizes are estimates
	r.bytesDone, r.bytesLeft = r.bytesDone-m.bytesDone+done, r.bytesLeft-m.bytesLeft+left
	m.bytesDone, m.bytesLeft = done, left
}

// finish reports that a region does not list the old store any more.
func (r *replacement) finish(regionID uint64, replaced bool) {
	defer r.lock()()
	r.setBytes(r.moves[regionID], 0, 0)
	if replaced {
		r.moved++
		r.sayLocked(regionID, false, fmt.Sprintf("S%d has replaced S%d", r.to, r.from))
	} else {
		r.sayLocked(regionID, false, fmt.Sprintf("S%d has no replica of it any more, and S%d was not needed", r.from, r.to))
	}
}

// checkStores refuses stores that do not exist, and a new store that does not answer. One that has just been started has some
// time to do so.
func (r *replacement) checkStores(ctx context.Context) error {
	if r.from == r.to {
		return &InvalidReplacement{fmt.Sprintf("S%d cannot replace itself: start a store with a new id, and use that", r.from)}
	}
	for began := time.Now(); ; {
		stores, err := r.c.Stores(ctx)
		if err != nil {
			return &NotApplied{Cause: err}
		}
		var ids []uint64
		for _, s := range stores {
			ids = append(ids, s.ID)
		}
		answers, to := r.findStore(ctx, stores, r.to)
		switch {
		case !slices.Contains(ids, r.from) && len(r.remaining()) == 0:
			return &InvalidReplacement{fmt.Sprintf("there is no store S%d; the cluster has %s", r.from, words.List(words.Stores(ids)))}
		case answers:
			return r.checkRoom(ctx)
		case time.Since(began) < r.c.cfg.ConnectTimeout:
		case to == nil:
			return &InvalidReplacement{fmt.Sprintf("there is no store S%d: start it first (the cluster has %s)", r.to, words.List(words.Stores(ids)))}
		default:
			return &NotApplied{Cause: fmt.Errorf("S%d cannot replace S%d while it does not answer: %w", r.to, r.from, to.Err)}
		}
		if err := r.c.sleep(ctx, r.c.cfg.BackoffMax); err != nil {
			return &NotApplied{Cause: err}
		}
	}
}

// checkRoom refuses a new store that cannot take all replicas that it still lacks.
func (r *replacement) checkRoom(ctx context.Context) error {
	lacking := slices.DeleteFunc(r.remaining(), func(id uint64) bool {
		route, _ := r.c.regions.byID(id)
		return region.PeerOn(route.region, r.to) != nil
	})
	if len(lacking) == 0 {
		return nil
	}
	measuring, cancel := context.WithTimeout(ctx, measureTimeMax)
	defer cancel()
	statuses := make([]*raftcmdpb.StatusResponse, len(lacking))
	inParallel(len(lacking), healthChecksMax, func(i int) { statuses[i], _ = r.c.leaderStatus(measuring, lacking[i]) })
	whyNot := func() string {
		var bytes uint64
		for _, status := range statuses {
			bytes += status.GetDetail().GetSizeBytes()
		}
		return r.c.whyNoReplicas(ctx, r.to, bytes)
	}
	if whyNot() == "" {
		return nil
	}
	// The estimates also count what was overwritten or deleted.
	inParallel(len(statuses), measuresMax, func(i int) { r.c.finishMeasuring(measuring, statuses[i]) })
	if reason := whyNot(); reason != "" {
		return &NotApplied{Cause: fmt.Errorf("S%d cannot replace S%d: %s", r.to, r.from, reason)}
	}
	return nil
}

// findStore returns a store and whether it answers, or nil if it is unknown.
func (r *replacement) findStore(ctx context.Context, stores []StoreInfo, id uint64) (answers bool, store *StoreInfo) {
	for i := range stores {
		if stores[i].ID == id {
			return r.c.answers(ctx, stores[i]), &stores[i]
		}
	}
	return false, nil
}

// remaining returns the known regions that list the old store, in key order.
func (r *replacement) remaining() (ids []uint64) {
	for _, route := range r.c.regions.all() {
		if region.PeerOn(route.region, r.from) != nil {
			ids = append(ids, route.region.GetId())
		}
	}
	return ids
}

// run moves regions until none is left. Regions that cannot be moved at present do not hold up the others.
func (r *replacement) run(ctx context.Context) error {
	for {
		stores, err := r.c.Stores(ctx)
		remaining := r.remaining()
		r.total = r.moved + len(remaining)
		answers, _ := r.findStore(ctx, stores, r.to)
		complete := r.c.regions.coverAllKeys()
		switch {
		case ctx.Err() != nil:
			return r.unfinished(ctx.Err())
		case err != nil && isPermanent(err):
			return &NotApplied{Cause: err}
		case err != nil:
			r.say(0, true, fmt.Sprintf("waiting for the cluster: %v", err))
		case complete && len(remaining) == 0:
			if r.confirmFinished(ctx) {
				return nil
			}
		case !answers:
			r.say(0, true, fmt.Sprintf("waiting for S%d, which does not answer", r.to))
		case !complete:
			r.say(0, true, "waiting for a store that knows the regions of all keys: some are only on stores that do not answer")
		default:
			r.say(0, false, "")
		}
		moved := r.moved
		if answers {
			if err := r.moveRegions(ctx, remaining); err != nil {
				return err
			}
		}
		if r.moved == moved {
			if err := r.c.sleep(ctx, r.c.cfg.BackoffMax); err != nil {
				return r.unfinished(err)
			}
		}
	}
}

// confirmFinished reports whether the leaders of all regions say that the old store is no member. The
// cache cannot show that, because it may have a region from a follower that is behind. It learns what the
// leaders say.
func (r *replacement) confirmFinished(ctx context.Context) bool {
	stores, err := r.c.awaitStores(ctx)
	if err != nil {
		return false // the next round reports it
	}
	regions := r.c.surveyRegions(ctx, r.c.addLoads(ctx, stores))
	for _, surveyed := range regions {
		if !surveyed.HasLeader {
			r.say(0, true, fmt.Sprintf("waiting for the cluster: %v", surveyed.Err))
			return false
		}
	}
	complete := coverAllKeys(regions, func(h RegionHealth) *metapb.Region { return h.Region.Region })
	return complete && len(r.remaining()) == 0
}

// moveRegions tries to move each of some regions once. It returns an error if there is no point in trying again.
func (r *replacement) moveRegions(ctx context.Context, ids []uint64) error {
	r.plan(ctx, ids)
	moving, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	var impossible atomic.Int64
	inParallel(len(ids), movesMax, func(i int) {
		if moving.Err() != nil {
			return
		}
		id := ids[i]
		replaced, err := r.moveRegion(moving, id)
		var never *region.ImpossibleReplacement
		switch {
		case err == nil:
			r.finish(id, replaced)
		case errors.As(err, &never):
			r.say(id, true, fmt.Sprintf("%s; add one on another store with `raftplay ctl peer add STORE --region %d`, and repeat the command", never, id))
			impossible.Add(1)
		case !errors.Is(err, errMoveLater):
			fail(err)
		}
	})
	if ctx.Err() != nil || len(ids) > 0 && int(impossible.Load()) == len(ids) {
		return r.unfinished(ctx.Err())
	}
	return context.Cause(moving)
}

// plan numbers the regions that are left, and asks for the sizes of new ones, so that they count while they wait for their turn.
func (r *replacement) plan(ctx context.Context, ids []uint64) {
	var added []uint64
	for i, id := range ids {
		if r.moves[id] == nil {
			r.moves[id], added = &move{}, append(added, id)
		}
		r.moves[id].number = r.moved + i + 1
	}
	inParallel(len(added), healthChecksMax, func(i int) {
		if status, err := r.c.leaderStatus(ctx, added[i]); err == nil {
			r.countBytes(status.GetDetail())
		}
	})
}

// unfinished returns the error for a replacement that ends before all regions are moved.
func (r *replacement) unfinished(cause error) error {
	remaining := r.remaining()
	text := fmt.Sprintf("S%d still has replicas of %d regions", r.from, len(remaining))
	if len(remaining) == 1 {
		text = fmt.Sprintf("S%d still has a replica of region %d", r.from, remaining[0])
	}
	for _, id := range append(remaining, 0) {
		if m := r.moves[id]; m != nil && m.last.Waiting {
			text += ": " + m.last.Message
			break
		}
	}
	if last := r.moves[0].last; len(remaining) == 0 && last.Waiting {
		text = last.Message // whether replicas are left is unknown
	}
	if cause == nil {
		return errors.New(text)
	}
	return errtext.New(text+"; repeat the command to continue", cause)
}

// moveRegion moves one region, and returns when it does not list the old store any more. replaced reports whether the new
// store took its place: somebody else may have changed the members meanwhile.
func (r *replacement) moveRegion(ctx context.Context, regionID uint64) (replaced bool, err error) {
	next := func(status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
		plan := region.Replacement{From: r.from, To: r.to}
		step, err := plan.Next(status, before, r.moves[regionID].number)
		replaced = before != nil && region.PeerOn(status.GetDetail().GetRegion(), r.to) != nil
		if err == nil && !step.Done {
			r.countBytes(status.GetDetail())
		}
		plan.MarkDrained(step)
		return step, err
	}
	err = r.c.moveRegion(ctx, regionID, r.to, next, func(waiting bool, message string) { r.say(regionID, waiting, message) })
	return replaced, err
}
