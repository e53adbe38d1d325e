package balance

import (
	"errors"
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Balancer is one balance. A client calls Look, carries out the tasks that Take returns, and when all have ended calls Look again,
// until the balance has ended. Nothing that it remembers is needed for safety, so it may be dropped at any time.
type Balancer struct {
	request        *sessionpb.Balance
	patienceMicros int64
	seen           history

	stage   sessionpb.BalanceStage
	plan    *Plan
	notes   []*sessionpb.BalanceNote
	problem string
	// singleReplicas is that of the first plan: one warning is enough.
	singleReplicas uint32
	// accepted is the trouble that plans no longer wait for, and waitingSince is when other trouble appeared.
	accepted     []*sessionpb.BalanceNote
	waitingSince int64

	queue, running       []*Task
	moved                *sessionpb.BalanceMove // since the last Progress
	movesDone, movesLeft uint32
	bytesDone, bytesLeft uint64
	rested               bool // the next move begins a new count
}

const (
	notStarted = sessionpb.BalanceStage_BALANCE_STAGE_UNSPECIFIED
	planned    = sessionpb.BalanceStage_BALANCE_STAGE_PLANNED
	moving     = sessionpb.BalanceStage_BALANCE_STAGE_MOVING
	waiting    = sessionpb.BalanceStage_BALANCE_STAGE_WAITING
	watching   = sessionpb.BalanceStage_BALANCE_STAGE_WATCHING
	done       = sessionpb.BalanceStage_BALANCE_STAGE_DONE
	stopped    = sessionpb.BalanceStage_BALANCE_STAGE_STOPPED
	failed     = sessionpb.BalanceStage_BALANCE_STAGE_FAILED
)

// New returns a balance that waits for so long for new trouble to pass, before it plans around it. With keep, it waits three times as long.
func New(request *sessionpb.Balance, patienceMicros int64) *Balancer {
	return &Balancer{request: request, patienceMicros: patienceMicros, plan: &Plan{}, seen: newHistory(request, patienceMicros)}
}

// InProgress reports whether a balance in this state goes on.
func InProgress(p *sessionpb.BalanceProgress) bool {
	return p.GetStage() == moving || p.GetStage() == waiting || p.GetStage() == watching
}

// TakeOver returns the request with which a new balance follows the one before, whose state may be nil.
func TakeOver(before *sessionpb.BalanceProgress, request *sessionpb.Balance) (*sessionpb.Balance, error) {
	switch {
	case !InProgress(before):
		return request, nil
	case request.GetDryRun():
		return nil, errors.New("a balance is in progress: stop it before a dry run")
	}
	return &sessionpb.Balance{
		WithStoreIds: request.GetWithStoreIds(), WithoutStoreIds: request.GetWithoutStoreIds(), Keep: request.GetKeep() || before.GetRequest().GetKeep(),
		Voters: request.GetVoters(),
	}, nil
}

// Look decides what to do next, and keeps the cluster's slices. Only the first call can fail, and then the balance has not begun.
func (b *Balancer) Look(nowMicros int64, c Cluster) error {
	beingDrained := b.seen.observe(nowMicros, c)
	plan, err := NewPlan(c, &sessionpb.Balance{WithStoreIds: b.seen.with, WithoutStoreIds: b.request.GetWithoutStoreIds(), Voters: b.request.GetVoters()})
	if err != nil {
		return b.Fail(nowMicros, err)
	}
	if b.stage == notStarted {
		b.accepted, b.singleReplicas = lastingTrouble(c, plan.Notes), uint32(plan.SingleReplicas)
	}
	if b.rested && len(plan.Moves) > 0 {
		b.movesDone, b.bytesDone, b.rested = 0, 0, false
	}
	b.plan, b.notes, b.problem = plan, plan.Notes, ""
	unreachable := unreachableStores(c)
	trouble := slices.DeleteFunc(slices.Concat(plan.Notes, unreachable), b.accepts)
	switch {
	case b.request.GetDryRun():
		b.enqueue(c)
		b.stage, b.queue = planned, nil
	case beingDrained != 0:
		b.stage, b.waitingSince, b.notes = waiting, nowMicros, []*sessionpb.BalanceNote{{Reason: storeDrained, StoreId: beingDrained}}
	case len(trouble) > 0 && b.wait(nowMicros):
		b.notes = trouble
	case len(unreachable) > 0:
		b.accepted = slices.Concat(plan.Notes, unreachable)
		b.seen.avoid(nowMicros, unreachable[0].GetStoreId())
		return b.Look(nowMicros, c)
	default:
		b.accepted = plan.Notes
		if b.enqueue(c); len(b.queue) == 0 {
			b.conclude(c)
		}
	}
	return nil
}

// Fail takes the place of Look if the cluster cannot be balanced at present, or not even be seen.
func (b *Balancer) Fail(nowMicros int64, err error) error {
	if b.stage == notStarted {
		return withAdvice(err)
	}
	b.notes, b.problem = nil, err.Error()
	if !b.wait(nowMicros) && !b.request.GetKeep() {
		b.stage = failed
	}
	return nil
}

// withAdvice adds another way out to the error of a balance that does not begin.
func withAdvice(err error) error {
	if tooFew, is := errors.AsType[*tooFewStoresError](err); is && tooFew.stores > 0 {
		return fmt.Errorf("%w, or ask for fewer voters with --voters %d", err, tooFew.stores)
	}
	return err
}

// wait begins or continues to wait, and reports whether any patience is left.
func (b *Balancer) wait(nowMicros int64) bool {
	if b.stage != waiting {
		b.stage, b.waitingSince = waiting, nowMicros
	}
	if b.request.GetKeep() {
		return nowMicros-b.waitingSince < 3*b.patienceMicros
	}
	return nowMicros-b.waitingSince < b.patienceMicros
}

// MayPass reports whether a note is about trouble, and not about what an operator has chosen.
func MayPass(n *sessionpb.BalanceNote) bool {
	return n.Reason != storeDrained && n.Reason != keepsLearner
}

// accepts reports whether a note is no reason to wait.
func (b *Balancer) accepts(n *sessionpb.BalanceNote) bool {
	return !MayPass(n) || n.Reason == stuck || n.Reason == noReplicas || n.Reason == noLeaders ||
		slices.ContainsFunc(b.accepted, func(old *sessionpb.BalanceNote) bool {
			return old.Reason == n.Reason && old.StoreId == n.StoreId && (n.StoreId != 0 || len(n.RegionIds) <= len(old.RegionIds))
		})
}

// lastingTrouble returns the trouble that comes from stores that are down, and so does not pass by itself.
func lastingTrouble(c Cluster, notes []*sessionpb.BalanceNote) []*sessionpb.BalanceNote {
	isUp := func(id uint64) bool {
		return slices.ContainsFunc(c.Stores, func(s Store) bool { return s.ID == id && s.Up })
	}
	withoutQuorum := &sessionpb.BalanceNote{Reason: noLeader}
	for _, r := range c.Regions {
		if r.Status == nil && !region.HasQuorum(r.Region, isUp) {
			withoutQuorum.RegionIds = append(withoutQuorum.RegionIds, r.Region.GetId())
		}
	}
	return append(slices.DeleteFunc(slices.Clone(notes), func(n *sessionpb.BalanceNote) bool { return n.StoreId == 0 || isUp(n.StoreId) }), withoutQuorum)
}

// unreachableStores returns the stores that answer the client, but not a leader that is moving a replica there.
func unreachableStores(c Cluster) (notes []*sessionpb.BalanceNote) {
	var silent []uint64
	for _, r := range c.Regions {
		if to := arriving(r.Region); isLearner(to) && silence(r.Status.GetDetail(), to) > region.UnreachableMicrosMax {
			silent = append(silent, to.GetStoreId())
		}
	}
	for _, s := range c.Stores {
		if s.Up && s.excluded == none && slices.Contains(silent, s.ID) {
			notes = append(notes, &sessionpb.BalanceNote{Reason: storeDown, StoreId: s.ID})
		}
	}
	return notes
}

// enqueue turns the plan into tasks.
func (b *Balancer) enqueue(c Cluster) {
	b.stage, b.movesLeft, b.bytesLeft = moving, uint32(len(b.plan.Moves)), 0
	moves := b.plan.Moves
	for _, r := range c.Regions {
		n := 0
		for ; n < len(moves) && moves[n].GetRegionId() == r.Region.GetId(); n++ {
			b.bytesLeft += moves[n].GetSizeBytes()
		}
		if n > 0 {
			b.queue = append(b.queue, &Task{moves: moves[:n], planned: r.Region, request: b.request, patienceMicros: b.patienceMicros})
		}
		moves = moves[n:]
	}
}

// conclude is called when there is nothing to move. Regions that are left alone are no failure as long as they serve, and have none of
// the work that was asked for or begun.
func (b *Balancer) conclude(c Cluster) {
	if b.request.GetKeep() {
		b.stage, b.rested = watching, true
		b.seen.forgetAttempts(c)
		return
	}
	b.stage = done
	for _, r := range c.Regions {
		if r.Status == nil {
			b.problem = fmt.Sprintf("region %d has no leader", r.Region.GetId())
		} else if r.stuck || arriving(r.Region) != nil {
			b.problem = fmt.Sprintf("a move of region %d could not be finished", r.Region.GetId())
		} else if voters := b.request.GetVoters(); voters != 0 && countVoters(r.Region) != int(voters) {
			b.problem = fmt.Sprintf("the number of voters of region %d is %d, not %d", r.Region.GetId(), countVoters(r.Region), voters)
		}
		for _, id := range b.request.GetWithoutStoreIds() {
			if region.PeerOn(r.Region, id) != nil {
				b.problem = fmt.Sprintf("S%d still has a replica of region %d", id, r.Region.GetId())
			}
		}
		if b.problem != "" {
			b.stage = failed
			return
		}
	}
}

// Queued returns the number of tasks that Take has not returned yet.
func (b *Balancer) Queued() int { return len(b.queue) }

// Take returns the next task, or nil.
func (b *Balancer) Take() *Task {
	if len(b.queue) == 0 {
		return nil
	}
	t := b.queue[0]
	b.queue, b.running = b.queue[1:], append(b.running, t)
	b.seen.countAttempt(t.Move().GetRegionId())
	return t
}

// Copied records how much of a task's current move has arrived.
func (b *Balancer) Copied(t *Task, bytes uint64) {
	more := max(min(bytes, t.Move().GetSizeBytes()), t.bytesDone) - t.bytesDone // sizes are estimates
	t.bytesDone, b.bytesDone, b.bytesLeft = t.bytesDone+more, b.bytesDone+more, b.bytesLeft-more
}

// Finish ends a task's current move, and reports whether the task has another. A failure shows that the cluster is no longer the one
// that the plan was made for, so no more tasks begin.
func (b *Balancer) Finish(t *Task, succeeded bool) (more bool) {
	if succeeded {
		b.Copied(t, t.Move().GetSizeBytes())
		b.moved, b.movesDone, b.movesLeft = t.Move(), b.movesDone+1, b.movesLeft-1
		*t = Task{moves: t.moves[1:], request: t.request, patienceMicros: t.patienceMicros}
	} else {
		b.queue, b.bytesDone, b.bytesLeft = nil, b.bytesDone-t.bytesDone, b.bytesLeft+t.bytesDone
	}
	if more = succeeded && len(t.moves) > 0; !more {
		b.running = slices.DeleteFunc(b.running, func(other *Task) bool { return other == t })
	}
	return more
}

// Stop ends the balance. The client drops its tasks.
func (b *Balancer) Stop() {
	b.stage, b.queue, b.running, b.notes, b.problem = stopped, nil, nil, nil, ""
}

// Progress returns the present state, which never changes afterwards.
func (b *Balancer) Progress() *sessionpb.BalanceProgress {
	p := &sessionpb.BalanceProgress{
		Request: b.request, Stage: b.stage, MovesDone: b.movesDone, MovesTotal: b.movesDone + b.movesLeft, BytesDone: b.bytesDone, BytesLeft: b.bytesLeft,
		Notes: b.notes, Even: b.plan.Even, Problem: b.problem, Moved: b.moved, SingleReplicas: b.singleReplicas,
	}
	b.moved = nil
	if b.stage == planned {
		p.Moves = b.plan.Moves
	}
	for _, t := range b.running {
		p.Moves = append(p.Moves, t.Move())
	}
	return p
}
