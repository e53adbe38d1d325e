package node

import (
	"math/rand/v2"
	"time"

	"raftplay/core/store"
)

// dice is a stream of random numbers for one goroutine. Each has its own, so that scheduling
// changes little of what a seed draws.
type dice struct{ *rand.Rand }

func newDice(seed uint64) dice { return dice{rand.New(rand.NewPCG(seed, 0))} }

func (d dice) fork() dice { return newDice(d.Uint64()) }

// oneIn is never true for 0.
func (d dice) oneIn(n int) bool { return n > 0 && d.IntN(n) == 0 }

// upTo draws nanoseconds, so that two timers are rarely due together.
func (d dice) upTo(most time.Duration) time.Duration {
	return 1 + time.Duration(d.Int64N(int64(most)))
}

func pick[T any](d dice, from ...T) T { return from[d.IntN(len(from))] }

// sometimesShrink leaves most limits alone. With all of them small, a run would do little work.
func sometimesShrink[T any](d dice, limit *T, small ...T) {
	if d.oneIn(3) {
		*limit = pick(d, small...)
	}
}

// plan is what holds for a whole run.
type plan struct {
	dice           dice
	stores, voters int
	// store is the same for all, but with unequalTimers each start of a store draws its timers.
	store         store.Config
	unequalTimers bool
	// lateTicks stalls each loop again and again, for up to a tick.
	lateTicks           bool
	latencyMax, syncMax time.Duration
	// thinkMax is the longest time between two commands of a client, and adminMax of an operator.
	thinkMax, adminMax time.Duration
	faults             []fault
	// skipsSyncs plants a bug in the disks.
	skipsSyncs bool
}

func (p *plan) tick() time.Duration { return time.Duration(p.store.TickMicros) * time.Microsecond }

func drawPlan(seed uint64) plan {
	d := newDice(seed)
	p := plan{
		dice:          d,
		stores:        pick(d, 3, 3, 4, 5),
		store:         drawStoreConfig(d),
		unequalTimers: d.oneIn(2),
		lateTicks:     d.oneIn(2),
		latencyMax:    pick(d, 200*time.Microsecond, time.Millisecond, 10*time.Millisecond),
		syncMax:       pick(d, 200*time.Microsecond, 2*time.Millisecond, 20*time.Millisecond),
		thinkMax:      pick(d, 40*time.Millisecond, 150*time.Millisecond),
		adminMax:      pick(d, 200*time.Millisecond, time.Second, 10*time.Second),
	}
	p.voters = pick(d, 3, p.stores)
	// A run has only some kinds of fault, because one kind often hides the effects of another.
	for range pick(d, 2, 4, 12) {
		p.faults = append(p.faults, pick(d, allFaults...))
	}
	if seed%failoverSeedsOneIn == 0 {
		p.focusOnFailovers()
	}
	return p
}

// failoverSeedsOneIn keeps most seeds for mixed faults.
const failoverSeedsOneIn = 8

// focusOnFailovers has busy leaders replaced quickly while they still run. Only then can a lease be
// too long, and independent draws rarely bring all of that together.
func (p *plan) focusOnFailovers() {
	p.latencyMax, p.syncMax = time.Millisecond, time.Millisecond
	p.faults = []fault{isolateStore}
	p.thinkMax, p.adminMax = 40*time.Millisecond, workloadTime
}

func drawStoreConfig(d dice) store.Config {
	c := store.DefaultConfig()
	drawTimers(d, &c)
	c.ClockDriftPPMMax = pick[int64](d, 1_000, 1_000, 100_000)
	c.HibernateAfterTicks = pick(d, 0, 3, 30)
	c.LogEntriesMax = pick(d, 8, 50, 10_000)
	c.LogEntriesKept = c.LogEntriesMax / 4
	sometimesShrink(d, &c.RegionBytesMax, 600)
	c.Limits = c.Limits.Live(pick(d, 64, 512, store.LiveChunkBytes))
	l := &c.Limits
	sometimesShrink(d, &l.ClientSessionsMax, 2, 4)
	sometimesShrink(d, &l.SessionBytesMax, 128)
	sometimesShrink(d, &l.RecentResponsesBytesMax, 256)
	sometimesShrink(d, &l.EntryCacheBytesMax, 1, 512)
	sometimesShrink(d, &l.InflightMessagesMax, 1, 4)
	sometimesShrink(d, &l.UncommittedBytesMax, 512)
	sometimesShrink(d, &l.ProposalsMax, 2, 8)
	sometimesShrink(d, &l.ApplyBytesMax, 1, 256)
	sometimesShrink(d, &l.ApplyBacklogMax, 4)
	sometimesShrink(d, &l.BacklogBytesMax, 128, 1_024)
	sometimesShrink(d, &l.ReadyBytesMax, 1, 512)
	sometimesShrink(d, &l.SnapshotsSendingMax, 1)
	sometimesShrink(d, &l.SnapshotsReceivingMax, 1)
	sometimesShrink(d, &l.TouchedKeysMax, 1, 20)
	return c
}

// electionTimeoutMax is the longest one that drawTimers allows.
const electionTimeoutMax = 3 * time.Second

// drawTimers keeps the longest heartbeat interval below the shortest election timeout. Otherwise a
// cluster need not come to rest.
func drawTimers(d dice, c *store.Config) {
	c.TickMicros = pick[int64](d, 60_000, 80_000, 100_000)
	c.HeartbeatTicks = pick(d, 1, 2)
	c.ElectionTicksMin = pick(d, 6, 8, 15)
}

func drawNodeLimits(d dice) Limits {
	l := DefaultLimits()
	sometimesShrink(d, &l.MessagesMax, 32)
	sometimesShrink(d, &l.MessageBytesMax, 4_096)
	sometimesShrink(d, &l.CommandsMax, 4)
	sometimesShrink(d, &l.CommandBytesMax, 256)
	sometimesShrink(d, &l.StepsPerIterationMax, 1, 3)
	sometimesShrink(d, &l.StepsPerWriteMax, 1, 8)
	sometimesShrink(d, &l.CommandTimeout, 200*time.Millisecond, time.Second)
	sometimesShrink(d, &l.DrainTimeout, time.Millisecond)
	sometimesShrink(d, &l.LeaderTransferTimeout, time.Millisecond)
	return l
}
