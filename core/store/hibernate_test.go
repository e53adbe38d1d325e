package store

import (
	"testing"

	"go.etcd.io/raft/v3"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

const hibernateAfterTicks = 10

// newHibernatingCluster returns a cluster whose idle regions hibernate, as region 1 does.
func newHibernatingCluster(t *testing.T) *cluster {
	t.Helper()
	c := newRegions(t, 3)
	configure := c.configure
	c.configure = func(cfg *Config) {
		configure(cfg)
		cfg.HibernateAfterTicks = hibernateAfterTicks
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	c.call(1, commandOf(put("a", "1")))
	c.tick(3 * hibernateAfterTicks)
	c.wantHibernating(1, 2, 3)
	return c
}

func (c *cluster) wantHibernating(stores ...uint64) {
	c.t.Helper()
	for _, id := range stores {
		if !c.stores[id].peers.get(1).idle.isHibernating {
			c.t.Fatalf("S%d's peer does not hibernate", id)
		}
	}
}

func TestAnIdleRegionHibernatesAndSendsNothing(t *testing.T) {
	c := newHibernatingCluster(t)
	heartbeats := 0
	c.drop = func(m Message) bool {
		if _, ok := m.Extra.(*raftserverpb.StoreHeartbeat); !ok {
			t.Errorf("a hibernating region sends %v", m)
		}
		heartbeats++
		return false
	}
	c.tick(60)
	c.wantHibernating(1, 2, 3)
	if want := 60 / 3 * 3 * 2; heartbeats != want {
		t.Fatalf("%d heartbeats, not %d: one a heartbeat interval between each two stores", heartbeats, want)
	}
}

func TestACommandWakesAHibernatingRegion(t *testing.T) {
	c := newHibernatingCluster(t)
	wantDone(t, c.call(1, commandOf(put("b", "2"))))
	wantDone(t, c.call(1, commandOf(get("b"))))
	c.tick(5)
	wantEqual(t, "S3's data", c.data(3), c.data(1))
	c.tick(3 * hibernateAfterTicks)
	c.wantHibernating(1, 2, 3)
}

func TestASilentStoreWakesTheRegionsItLed(t *testing.T) {
	c := newHibernatingCluster(t)
	c.stores[1] = nil
	c.tick(60)
	if leader := c.leader(1); leader == 1 {
		t.Fatal("S1 is gone and leads")
	}
	// A region with an inactive member stays awake.
	c.tick(3 * hibernateAfterTicks)
}

func TestARestartedStoreWakesTheRegionsItLed(t *testing.T) {
	c := newHibernatingCluster(t)
	configure := c.configure
	c.configure = func(cfg *Config) {
		configure(cfg)
		cfg.Incarnation = 2
	}
	c.ticks[1] = 1000 // it will not campaign
	c.restart(1)
	c.tick(3 * hibernateAfterTicks)
	if leader := c.leader(1); leader == 1 {
		t.Fatal("S1 leads")
	}
	if role, _, _ := c.stores[1].Role(1); role != raft.StateFollower {
		t.Fatalf("S1 is %s", role)
	}
}

// A follower that missed the message to hibernate campaigns. That wakes the leader, which remains the leader.
func TestAFollowerThatStaysAwakeDoesNotDeposeTheLeader(t *testing.T) {
	c := newRegions(t, 3)
	configure := c.configure
	c.configure = func(cfg *Config) {
		configure(cfg)
		cfg.HibernateAfterTicks = hibernateAfterTicks
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	c.drop = func(m Message) bool {
		_, sleeps := m.Extra.(*raftserverpb.Hibernate)
		return sleeps && m.ToStore == 3
	}
	_, before, _ := c.stores[1].Role(1)
	c.tick(120)
	role, after, _ := c.stores[1].Role(1)
	if role != raft.StateLeader || before != after {
		t.Fatalf("S1 is %s of term %d, was leader of term %d", role, after, before)
	}
}

// While a region hibernates, its members send nothing, and store heartbeats stand in for them. So a command that wakes the
// region must not consider them inactive.
func TestMembersCountAsActiveWhenTheirRegionWakesUp(t *testing.T) {
	now := int64(0)
	c := newRegions(t, 3)
	configure := c.configure
	c.configure = func(cfg *Config) {
		configure(cfg)
		cfg.HibernateAfterTicks = hibernateAfterTicks
		cfg.Now = func() int64 { return now }
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	pass := func(ticks int) {
		for range ticks {
			now += 100_000
			c.tick(1)
		}
	}
	pass(200)
	c.wantHibernating(1, 2, 3)
	wantDone(t, c.admin(1, changes(change(remove, 3))))
	pass(3 * hibernateAfterTicks)
	wantDone(t, c.admin(1, transferTo(2)))
}
