package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/balance"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

const (
	// balancePatience is how long a store may take to restart, or a region to elect a leader, before a balance plans without them.
	balancePatience = 10 * time.Second
	// balanceLookInterval is the pause of a balance that has nothing to do.
	balanceLookInterval = 500 * time.Millisecond
	// measureTimeMax is how long a plan waits for the sizes of regions, of which measuresMax are read at a time.
	measureTimeMax, measuresMax = 3 * time.Second, 2
	// surveysMax bounds the attempts to see all regions at once. Those that are missed get into the next plan.
	surveysMax = 4
	// regionsPerMove keeps the share of the regions that are moving small, and with it that of the commands that have to wait.
	regionsPerMove = 64
)

var errRegionsUnseen = errors.New("some regions are only on stores that do not answer")

// Balance spreads replicas and leaders over the stores that are up; see package balance. It can be interrupted and repeated, and run
// beside another one.
//
// report gets each new state, from one goroutine at a time. The last one says how the balance has ended: the end of ctx stops it.
// An error means that it has not begun, and nothing has moved.
func (c *Client) Balance(ctx context.Context, request *sessionpb.Balance, report func(*sessionpb.BalanceProgress)) error {
	b := &balancing{
		c: c, request: request, report: report, began: time.Now(),
		reportLock: make(reportLock, 1), Balancer: balance.New(request, balancePatience.Microseconds()),
	}
	for {
		if err := b.look(ctx); err != nil {
			return err
		}
		if b.publish(); !balance.InProgress(b.last) {
			return nil
		}
		pause := balanceLookInterval
		if tasks := b.Queued(); tasks > 0 && b.runTasks(ctx, tasks) {
			pause = 0
		}
		if c.sleep(ctx, pause) != nil || ctx.Err() != nil {
			b.Stop()
			b.publish()
			return nil
		}
	}
}

// balancing is one call of Balance.
type balancing struct {
	c       *Client
	request *sessionpb.Balance
	report  func(*sessionpb.BalanceProgress)
	began   time.Time
	// seen is the cluster as it was when the leaders were last asked.
	seen   balance.Cluster
	seenAt time.Time

	// While tasks run, reportLock guards the rest.
	reportLock
	*balance.Balancer
	last       *sessionpb.BalanceProgress
	reportedAt time.Time
}

func (b *balancing) nowMicros() int64 { return time.Since(b.began).Microseconds() }

func (b *balancing) publish() {
	if p := b.Progress(); !proto.Equal(p, b.last) {
		b.last, b.reportedAt = p, time.Now()
		b.report(p)
	}
}

// look lets the Balancer see the cluster.
func (b *balancing) look(ctx context.Context) error {
	changed, err := b.survey(ctx)
	// A region may have been split since the stores described theirs.
	for tries := 1; tries < surveysMax && err == nil && !b.seesAllKeys() && b.c.sleep(ctx, pollInterval) == nil; tries++ {
		changed, err = b.survey(ctx)
	}
	if err == nil && !b.seesAllKeys() && !b.c.regions.coverAllKeys() && slices.ContainsFunc(b.seen.Stores, func(s balance.Store) bool { return !s.Up }) {
		err = errRegionsUnseen
	}
	if err == nil && changed {
		b.measure(ctx)
	}
	switch {
	case ctx.Err() != nil && b.last == nil:
		return ctx.Err()
	case ctx.Err() != nil:
		b.Stop() // a look that was cut short finds trouble that does not exist
		return nil
	case err != nil:
		return b.Fail(b.nowMicros(), err)
	case !changed:
		return nil
	}
	return b.Look(b.nowMicros(), balance.Cluster{Stores: slices.Clone(b.seen.Stores), Regions: b.seen.Regions})
}

// survey brings seen up to date.
func (b *balancing) survey(ctx context.Context) (changed bool, err error) {
	stores, err := b.stores(ctx)
	routes := b.c.regions.all()
	if err != nil || b.isUnchanged(stores, routes) && b.seesAllKeys() {
		return false, err
	}
	b.seen, b.seenAt = balance.Cluster{Stores: stores, Regions: b.regions(ctx, stores, routes)}, time.Now()
	return true, nil
}

func (b *balancing) seesAllKeys() bool {
	return coverAllKeys(b.seen.Regions, func(r balance.Region) *metapb.Region { return r.Region })
}

// stores asks all stores how they are, which also updates the known regions.
func (b *balancing) stores(ctx context.Context) (stores []balance.Store, err error) {
	infos, err := b.c.awaitStores(ctx)
	if err != nil {
		return nil, err
	}
	verdicts := b.c.judgeStores(infos)
	for _, s := range infos {
		if s.readOnly && !b.request.GetDryRun() {
			return nil, errors.New("a viewer's token allows only reading and watching: a balance needs an operator's token")
		}
		stores = append(stores, balance.Store{
			ID: s.ID, Up: s.Err == nil, Drained: s.mayBeDrained,
			NoLeaders: verdicts[s.ID].NoLeaders, NoReplicas: verdicts[s.ID].NoReplicas, RoomBytes: roomOf(s),
		})
	}
	// A store that was declared lost is not listed once it is empty, but may still be named.
	for _, id := range b.request.GetWithoutStoreIds() {
		if b.c.regions.isLost(id) && !slices.ContainsFunc(stores, func(s balance.Store) bool { return s.ID == id }) {
			stores = append(stores, balance.Store{ID: id})
		}
	}
	return stores, nil
}

// roomOf returns balance.Store.RoomBytes.
func roomOf(s StoreInfo) uint64 {
	if s.Facts.GetSpace() == nil {
		return 0
	}
	return max(s.Facts.GetSpace().GetReplicaRoomBytes(), 1)
}

// isUnchanged reports whether a balance that has nothing to do can spare the leaders its questions, for which they measure their regions.
func (b *balancing) isUnchanged(stores []balance.Store, routes []regionRoute) bool {
	mayPass := slices.ContainsFunc(b.last.GetNotes(), balance.MayPass) && time.Since(b.seenAt) > balancePatience
	// The room changes with every write. If it holds up a move, a note says so.
	isSame := func(now, then balance.Store) bool {
		now.RoomBytes = then.RoomBytes
		return now == then
	}
	return b.last.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_WATCHING && !mayPass && slices.EqualFunc(stores, b.seen.Stores, isSame) &&
		slices.EqualFunc(routes, b.seen.Regions, func(now regionRoute, then balance.Region) bool {
			return region.CompareEpochs(now.region, then.Region) == 0 && (then.Status == nil || now.leader == then.Status.GetLeader().GetStoreId())
		})
}

// regions asks the leaders of all regions that can have one.
func (b *balancing) regions(ctx context.Context, stores []balance.Store, routes []regionRoute) []balance.Region {
	isUp := func(id uint64) bool {
		return slices.ContainsFunc(stores, func(s balance.Store) bool { return s.ID == id && s.Up })
	}
	regions := make([]balance.Region, len(routes))
	inParallel(len(routes), healthChecksMax, func(i int) {
		regions[i].Region = routes[i].region
		if !region.HasQuorum(routes[i].region, isUp) {
			return
		}
		asking, cancel := context.WithTimeout(ctx, electionPatience)
		defer cancel()
		if status, err := b.c.Status(asking, routes[i].region.GetId()); err == nil {
			regions[i] = balance.Region{Region: status.GetDetail().GetRegion(), Status: status}
		}
	})
	return regions
}

// measure lets the leaders finish measuring their regions if any replica has to move. Left to itself, a leader takes seconds for that, and
// until then a region that has just been split looks empty. Regions that take too long keep their estimates, as do all while the balance waits.
func (b *balancing) measure(ctx context.Context) {
	plan, err := balance.NewPlan(b.seen, b.request)
	// A plan may also fail because estimates are too large for a disk.
	if b.last.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_WAITING || err == nil && !slices.ContainsFunc(plan.Moves, balance.Copies) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, measureTimeMax)
	defer cancel()
	inParallel(len(b.seen.Regions), measuresMax, func(i int) { b.c.finishMeasuring(ctx, b.seen.Regions[i].Status) })
}

// runTasks carries out a plan, and reports whether all of it has succeeded.
func (b *balancing) runTasks(ctx context.Context, tasks int) (succeeded bool) {
	succeeded = true
	inParallel(tasks, min(1+len(b.seen.Regions)/regionsPerMove, movesMax), func(int) {
		unlock := b.lock()
		task := b.Take()
		for more := task != nil; more; {
			b.publish()
			unlock()
			err := b.move(ctx, task)
			unlock = b.lock()
			more, succeeded = b.Finish(task, err == nil), succeeded && err == nil
		}
		b.publish()
		unlock()
	})
	return succeeded
}

func (b *balancing) move(ctx context.Context, task *balance.Task) error {
	m := task.Move()
	next := func(status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
		defer b.lock()()
		done, _ := bytesCopied(status.GetDetail(), m.GetToStore())
		if b.Copied(task, done); time.Since(b.reportedAt) >= bytesReportInterval {
			b.publish()
		}
		return task.Next(b.nowMicros(), status, before)
	}
	return b.c.moveRegion(ctx, m.GetRegionId(), m.GetToStore(), next, func(bool, string) {}) // the next plan says what is wrong
}
