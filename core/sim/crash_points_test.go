package sim_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
)

// A store can crash at any moment, and then finds a prefix of what it wrote on its disk. These tests crash stores at every
// point at which a disk changes state: before a write, between the write and its sync, and after the sync.

// crashScenario is an operation that causes several writes on several disks.
type crashScenario struct {
	name    string
	config  func(*sessionpb.Config)
	prepare func(c *scenarioCluster)
	// do starts the operation. Stores may be down at that time.
	do func(c *scenarioCluster)
	// micros is how long the operation takes without a crash.
	micros int64
	// done reports whether the operation was completed.
	done func(c *scenarioCluster) bool
}

// scenarioCluster is a cluster on which a scenario runs.
type scenarioCluster struct {
	*cluster
	t *testing.T
	// possible holds the values that each key may have; see stressTest.
	possible map[string][]string
	writes   []pendingValue
	ids      []uint64
}

// put writes a value without waiting for the response.
func (c *scenarioCluster) put(key, value string) {
	id, err := c.w.Act(proposalTo(0, command(putRequest(key, value))))
	c.applyMessageRules()
	if err == nil {
		c.writes, c.ids = append(c.writes, pendingValue{key: key, value: value}), append(c.ids, id)
		c.possible[key] = append(c.possible[key], value)
	}
}

// startAdmin sends an admin command to a region's leader without waiting for the response.
func (c *scenarioCluster) startAdmin(region uint64, admin *raftcmdpb.AdminRequest) {
	if leader := c.leaderOf(region); leader != 0 {
		request := adminCommand(admin)
		request.Header = &raftcmdpb.RequestHeader{RegionId: region}
		_, _ = c.w.Act(proposalTo(leader, request))
		c.applyMessageRules()
	}
}

func (c *scenarioCluster) putOldValues(n int) {
	c.t.Helper()
	for i := range n {
		key := fmt.Sprintf("key%02d", i)
		c.mustPut(key, "old")
		c.possible[key] = []string{"old"}
	}
}

// putSome writes some keys again.
func (c *scenarioCluster) putSome(value string, keys ...int) {
	for _, i := range keys {
		c.put(fmt.Sprintf("key%02d", i), value)
	}
}

func (c *scenarioCluster) firstFollower() uint64 { return c.others(c.mustLeaderOf(1), 4)[0] }

// withSmallChunks returns a configuration in which snapshots take several chunks and clients time out soon.
func withSmallChunks(stores, members uint32) func(*sessionpb.Config) {
	return func(cfg *sessionpb.Config) {
		cfg.Stores, cfg.Members = stores, members
		cfg.Raft.SnapshotChunkBytesMax = 128
		cfg.ClientTimeoutMicros = 2 * second
	}
}

var crashScenarios = []crashScenario{
	{
		name: "split", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) { c.putOldValues(8) },
		do: func(c *scenarioCluster) {
			c.putSome("new", 1, 6)
			c.startAdmin(1, splitAt("key04"))
			c.putSome("newer", 2, 7)
		},
		micros: second / 2,
		done:   func(c *scenarioCluster) bool { return len(c.w.Store(1).RegionIDs()) == 2 && c.leaderOf(2) != 0 },
	},
	{
		name: "addition of a peer", config: withSmallChunks(4, 3),
		prepare: func(c *scenarioCluster) { c.putOldValues(8) },
		do: func(c *scenarioCluster) {
			c.startAdmin(1, changePeers(addVoter(4)))
			c.putSome("new", 1, 6)
		},
		micros: second,
		done:   func(c *scenarioCluster) bool { return c.holdsRegion(4, 1) && !c.uninitialized(4, 1) },
	},
	{
		name: "snapshot", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) {
			c.putOldValues(8)
			c.crash(3 - (c.mustLeaderOf(1) % 2)) // S2 or S3, a follower
			c.putSome("new", 1, 6)
			c.mustDelete("key03")
			c.possible["key03"] = []string{""}
			c.pass(second)
			c.mustAdmin(1, compactTo(0))
		},
		do: func(c *scenarioCluster) {
			for _, id := range c.stores() {
				if c.w.Store(id) == nil {
					c.restart(id)
				}
			}
			c.putSome("newer", 2, 7)
		},
		micros: 2 * second,
		done: func(c *scenarioCluster) bool {
			return slices.ContainsFunc(c.regionEvents, func(e *sessionpb.Event) bool { return e.GetSnapshotRestored() != nil })
		},
	},
	{
		name: "snapshots of both halves", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) {
			c.putOldValues(8)
			c.crash(3 - (c.mustLeaderOf(1) % 2))
			_, right := c.mustSplit("key04")
			c.putSome("new", 1, 6)
			c.pass(second)
			c.mustAdmin(1, compactTo(0))
			c.mustAdmin(right.GetId(), compactTo(0))
		},
		do: func(c *scenarioCluster) {
			for _, id := range c.stores() {
				if c.w.Store(id) == nil {
					c.restart(id)
				}
			}
		},
		micros: 2 * second,
		done: func(c *scenarioCluster) bool {
			n := 0
			for _, e := range c.regionEvents {
				if e.GetSnapshotRestored() != nil {
					n++
				}
			}
			return n == 2
		},
	},
	{
		name: "removal of a follower", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) { c.putOldValues(4) },
		do: func(c *scenarioCluster) {
			c.startAdmin(1, changePeers(removePeer(c.firstFollower())))
			c.putSome("new", 1, 2)
		},
		micros: second / 2,
		done:   func(c *scenarioCluster) bool { return len(c.region(1).GetPeers()) == 2 },
	},
	{
		name: "removal of the leader", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) { c.putOldValues(4) },
		do: func(c *scenarioCluster) {
			c.putSome("new", 1, 2)
			c.startAdmin(1, changePeers(removePeer(c.leaderOf(1))))
			c.putSome("newer", 0, 3)
		},
		micros: 5 * second,
		done:   func(c *scenarioCluster) bool { return len(c.region(1).GetPeers()) == 2 },
	},
	{
		name: "joint change", config: withSmallChunks(4, 3),
		prepare: func(c *scenarioCluster) {
			c.putOldValues(4)
			c.mustChange(1, addLearner(4))
			c.pass(second)
		},
		do: func(c *scenarioCluster) {
			c.startAdmin(1, changePeers(addVoter(4), removePeer(c.firstFollower())))
			c.putSome("new", 1, 2)
		},
		micros: second / 2,
		done: func(c *scenarioCluster) bool {
			return !c.region(1).GetJoint() && len(c.region(1).GetPeers()) == 3 && peerOn(c.region(1), 4) != nil
		},
	},
	{
		name: "replacement of a peer", config: withSmallChunks(4, 3),
		prepare: func(c *scenarioCluster) {
			c.putOldValues(4)
			c.mustChange(1, addVoter(4))
			c.pass(second)
		},
		do: func(c *scenarioCluster) {
			store := c.firstFollower()
			c.startAdmin(1, changePeers(removePeer(store)))
			c.pass(second / 4)
			c.startAdmin(1, changePeers(addVoter(store)))
			c.putSome("new", 1, 2)
		},
		micros: second,
		done: func(c *scenarioCluster) bool {
			return len(c.region(1).GetPeers()) == 4 && slices.ContainsFunc(c.regionEvents, func(e *sessionpb.Event) bool {
				return e.GetPeerDestroyed() != nil
			})
		},
	},
	{
		name: "compaction", config: withSmallChunks(3, 3),
		prepare: func(c *scenarioCluster) { c.putOldValues(8) },
		do: func(c *scenarioCluster) {
			c.putSome("new", 1)
			c.startAdmin(1, compactTo(0))
			c.putSome("newer", 2)
		},
		micros: second / 2,
		done: func(c *scenarioCluster) bool {
			view, _ := c.w.Store(1).PeerStatus(1)
			return view.FirstIndex > 1
		},
	},
}

// outage is a crash of one store or of all, followed by a restart.
type outage struct {
	name   string
	all    bool
	micros int64
}

var outages = []outage{
	{"the store, briefly", false, second / 10},
	{"the store, for long", false, 8 * second},
	{"all stores", true, second / 10},
}

var crashAt = flag.String("crash", "", "TestCrashAtEveryPoint: the event at which to crash, instead of all of them")

func TestCrashAtEveryPoint(t *testing.T) {
	skip.Long(t)
	for _, e := range crashScenarios {
		t.Run(e.name, func(t *testing.T) {
			points := e.run(t, 0, 0, outage{})
			if *crashAt != "" {
				seq, _ := strconv.ParseUint(*crashAt, 10, 64)
				points = slices.DeleteFunc(points, func(p *sessionpb.Event) bool { return p.GetSeq() != seq })
			}
			for i, p := range points {
				for j, o := range outages {
					if testing.Short() && (i+j)%(4*len(outages)) > 0 {
						continue
					}
					name := fmt.Sprintf("S%d at event %d, %s; %s", p.GetStoreId(), p.GetSeq(), momentOf(p), o.name)
					if !t.Run(name, func(t *testing.T) { e.run(t, p.GetSeq(), p.GetStoreId(), o) }) {
						t.Logf("replay: go test ./core/sim -run 'TestCrashAtEveryPoint/%s$' -crash %d", strings.ReplaceAll(e.name, " ", "_"), p.GetSeq())
					}
				}
			}
			t.Logf("%d points, %d outages", len(points), len(points)*len(outages))
		})
	}
}

func momentOf(e *sessionpb.Event) string {
	switch {
	case e.GetWriteStarted() != nil:
		return "before a write"
	case e.GetWritten() != nil:
		return "before its sync"
	}
	return "after its sync"
}

// run runs the scenario, with a crash of a store at an event, or without any. It returns the events of the disks during the
// operation.
func (e crashScenario) run(t *testing.T, seq, store uint64, o outage) (points []*sessionpb.Event) {
	onCluster(t, func(cfg *sessionpb.Config) { e.config(cfg); cfg.Seed = 5 }, func(plain *cluster) {
		c := &scenarioCluster{cluster: plain, t: t, possible: map[string][]string{}}
		c.watch = c.checkRangesDoNotOverlap
		e.prepare(c)
		c.pass(second)
		began := len(c.disk)
		var down []uint64
		crashed, back := false, int64(0)
		restartAll := func() {
			for _, id := range down {
				c.restart(id)
			}
			down = nil
		}
		if seq > 0 {
			c.disturb = func() {
				switch {
				case !crashed && c.w.Seq() >= seq:
					crashed, back = true, c.w.Now()+o.micros
					for _, id := range c.stores() {
						if (o.all || id == store) && c.w.Store(id) != nil {
							c.crash(id)
							down = append(down, id)
						}
					}
				case crashed && c.w.Now() >= back:
					restartAll()
				}
			}
		}
		e.do(c)
		c.pass(e.micros)
		points = c.disk[began:]
		switch {
		case seq == 0 && !e.done(c):
			t.Fatal("undisturbed, it does not come to its end")
		case seq > 0 && !crashed:
			t.Fatalf("event %d did not come: the run is another one", seq)
		}
		if !c.until(o.micros, func() bool { return len(down) == 0 }) {
			restartAll() // when all stores are down, time does not advance
		}
		c.disturb = nil
		c.checkValues(c.mustConverge())
		// The cluster continues to serve.
		for _, key := range slices.Sorted(maps.Keys(c.possible)) {
			c.mustPut(key, "after")
			c.possible[key] = []string{"after"}
		}
		c.checkValues(c.mustConverge())
		for _, id := range c.stores() {
			c.wantNothingStaged(id)
		}
	})
	return points
}

// checkValues requires that every key has a possible value, given which writes were acknowledged.
func (c *scenarioCluster) checkValues(all map[string]string) {
	c.t.Helper()
	c.must("every operation has ended", 5*second, func() bool {
		return !slices.ContainsFunc(c.ids, func(id uint64) bool { return c.answers[id] == nil })
	})
	for i, id := range c.ids {
		w, answer := c.writes[i], c.answers[id]
		possible := c.possible[w.key]
		at := slices.Index(possible, w.value)
		switch err := answer.GetHeader().GetError(); {
		case at < 0:
		case err == nil:
			c.possible[w.key] = possible[at:]
		case err.GetOutcome() == notApplied:
			c.possible[w.key] = slices.Delete(slices.Clone(possible), at, at+1)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(c.possible)) {
		if !slices.Contains(c.possible[key], all[key]) {
			c.t.Fatalf("%s is %q, which is none of %q", key, all[key], c.possible[key])
		}
	}
	for id, times := range c.ended {
		if times > 1 {
			c.t.Fatalf("operation %d ends %d times", id, times)
		}
	}
}
