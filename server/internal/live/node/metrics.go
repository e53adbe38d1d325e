package node

import (
	"sync/atomic"
	"time"

	"raftplay/server/internal/live/latency"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// counters are written by the loop, mostly, and read from any goroutine.
type counters struct {
	ticks, proposed, answered, timedOut, commandsBusy atomic.Uint64
	applied, leaderChanges, writes, slowWrites, syncs atomic.Uint64
	messagesSent, messagesDelivered, messagesRefused  atomic.Uint64
	messagesDropped, messagesUnsent                   atomic.Uint64
	failed, events, eventsLeftOut                     atomic.Uint64
	leaders, regions, leaderless, membersDown         atomic.Int64
	replicasBehind, catchingUp                        atomic.Int64
	latency, sync                                     *latency.Histogram
	perRegion                                         atomic.Pointer[[]RegionStats]
}

// Stats has the counters of a node since it started, and the current length of its queues.
type Stats struct {
	Ticks uint64
	// Proposed counts the commands handed to the store, Answered those with a response, TimedOut included. Busy counts the
	// commands that were rejected because too many were pending.
	Proposed, Answered, TimedOut, Busy uint64
	// Applied counts the log entries applied that were commands.
	Applied uint64
	// LeaderChanges counts how often the store became a region's leader. Leaders is how many regions it leads.
	LeaderChanges uint64
	Leaders       int
	Regions       int
	// Leaderless counts the regions of which the store knows no leader, MembersDown the other stores that are down and have a replica of
	// these or of a region that the store leads.
	Leaderless, MembersDown int
	// ReplicasBehind counts the voters that lack committed data, beyond a normal lag, in the regions that the store leads. CatchingUp counts
	// the store's own replicas that do, or may since it has started.
	ReplicasBehind, CatchingUp int
	// Writes counts the batches written, Syncs those that were synced, and SlowWrites those that took longer than
	// Limits.SlowWriteAfter, including the current one. WriteAge is how long the disk has been writing the current one. SlowDisk is 1 if
	// DiskProblem returns a reason.
	Writes, Syncs, SlowWrites uint64
	WriteAge                  time.Duration
	SlowDisk                  int
	// The store accepted the messages delivered and rejected those refused. Messages were dropped because the queue was full.
	// The transport did not accept the unsent ones.
	MessagesSent, MessagesDelivered, MessagesRefused, MessagesDropped, MessagesUnsent uint64
	// Events counts the events that happened while there was a watcher, EventsLeftOut those that a watcher missed.
	Events, EventsLeftOut uint64

	// Pending is the number of commands without a response. CommandsQueued of them have not been handed to the store.
	Pending, CommandsQueued, MessagesQueued int
	Watchers                                int
}

// Stats returns the current metrics. It never waits for the loop.
func (n *Node) Stats() Stats {
	c := &n.stats
	age, problem := n.slowDisk.state()
	slow := 0
	if problem != "" {
		slow = 1
	}
	return Stats{
		Ticks: c.ticks.Load(), Proposed: c.proposed.Load(), Answered: c.answered.Load(), TimedOut: c.timedOut.Load(),
		Busy: c.commandsBusy.Load(), Applied: c.applied.Load(), LeaderChanges: c.leaderChanges.Load(),
		Leaders: int(c.leaders.Load()), Regions: int(c.regions.Load()),
		Leaderless: int(c.leaderless.Load()), MembersDown: int(c.membersDown.Load()), Writes: c.writes.Load(), Syncs: c.syncs.Load(),
		ReplicasBehind: int(c.replicasBehind.Load()), CatchingUp: int(c.catchingUp.Load()),
		SlowWrites: c.slowWrites.Load(), WriteAge: age, SlowDisk: slow,
		MessagesSent: c.messagesSent.Load(), MessagesDelivered: c.messagesDelivered.Load(),
		MessagesRefused: c.messagesRefused.Load(), MessagesDropped: c.messagesDropped.Load(),
		MessagesUnsent: c.messagesUnsent.Load(), Events: c.events.Load(), EventsLeftOut: c.eventsLeftOut.Load(),
		Pending: int(n.commandsPending.Load()), CommandsQueued: n.commands.len(), MessagesQueued: n.messages.len(),
		Watchers: int(n.watchers.Load()),
	}
}

// metrics returns what watchers receive.
func (n *Node) metrics(wall int64) *rpcpb.StoreMetrics {
	c := &n.stats
	return &rpcpb.StoreMetrics{
		WallMicros: wall, Applied: c.applied.Load(), Answered: c.answered.Load(), LeaderChanges: c.leaderChanges.Load(),
		Syncs: c.syncs.Load(), Events: c.events.Load(), EventsLeftOut: c.eventsLeftOut.Load(),
		LatencyBuckets: c.latency.Counts(), SyncBuckets: c.sync.Counts(), Watchers: uint32(n.watchers.Load()),
		Facts: n.ownFacts(), Failed: new(c.failed.Load()),
	}
}

// RegionStats are the metrics of a region's peer on this store.
type RegionStats struct {
	RegionID, Term, Commit, Applied uint64
}

// regionStatsMax is the number of regions up to which each has metrics of its own.
const regionStatsMax = 16

func (l *loop) updateRegionStats() {
	ids := l.store.RegionIDs()
	var stats []RegionStats
	if len(ids) <= regionStatsMax {
		for _, id := range ids {
			view, _ := l.store.PeerStatus(id)
			stats = append(stats, RegionStats{RegionID: id, Term: view.Term, Commit: view.Commit, Applied: view.Applied})
		}
	}
	l.n.stats.perRegion.Store(&stats)
}
