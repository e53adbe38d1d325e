package store

import (
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// readsByLease reports whether S1 serves a read from its lease. Otherwise the read may get it one.
func (c *cluster) readsByLease() bool {
	req := routedByKey(get("a"))
	req.Header.ReadMode = leaseRead
	got := c.start(1, req)
	c.settle()
	return len(*got) == 1 && (*got)[0].GetHeader().GetReadMode() == leaseRead
}

// takeLeaseFromS3 gives S1 a lease that rests on S3 alone, and then cuts S1 off.
func (c *cluster) takeLeaseFromS3() {
	c.t.Helper()
	c.cutOff(2)
	c.readsByLease()
	wantEqual(c.t, "S1 has a lease", c.readsByLease(), true)
	c.cutOff(1)
}

// leaseOutlastsElection lets time pass until another store leads, and reports whether S1 then still has its lease.
func (c *cluster) leaseOutlastsElection(microsPerTick int64, candidates ...uint64) bool {
	for range 1000 {
		for _, id := range candidates {
			must(c.t, c.stores[id].Campaign(1))
		}
		c.now += microsPerTick
		c.stores[2].Tick()
		c.stores[3].Tick()
		c.settle()
		if c.leader(1) != 1 {
			return c.readsByLease()
		}
	}
	c.t.Fatal("nobody is elected")
	return false
}

func TestAMessageOfALaterTermEndsNoPromise(t *testing.T) {
	for _, kind := range []raftpb.MessageType{raftpb.MsgPreVoteResp, raftpb.MsgVoteResp, raftpb.MsgAppResp} {
		wantNoHarm(t, withLeases, func(c *cluster) bool {
			c.takeLeaseFromS3()
			m := messageFrom(c.stores[2].peers.get(1), 103)
			m.Raft = &raftpb.Message{Type: kind.Enum(), From: &m.FromPeer, To: &m.ToPeer, Term: new(uint64(2)), Reject: new(true)}
			must(c.t, c.stores[3].Step(m))
			wantEqual(c.t, "S3's leader", c.stores[3].peers.get(1).lead, raft.None)
			return c.leaseOutlastsElection(100_000, 2)
		})
	}
}

func TestTicksThatComeCloseTogetherEndNoPromise(t *testing.T) {
	for _, candidates := range [][]uint64{nil, {2}} {
		wantNoHarm(t, withLeases, func(c *cluster) bool {
			c.takeLeaseFromS3()
			return c.leaseOutlastsElection(10_000, candidates...)
		})
	}
}

func TestALeaseIsNoLongerThanTheFollowersTimers(t *testing.T) {
	wantNoHarm(t, func(cfg *Config) {
		withLeases(cfg)
		if cfg.StoreID == 1 {
			cfg.ElectionTicksMin = 50
		}
	}, func(c *cluster) bool {
		c.takeLeaseFromS3()
		return c.leaseOutlastsElection(100_000)
	})
}

func TestAPromiseOutlastsRestartsWithShorterTimers(t *testing.T) {
	wantNoHarm(t, withLeases, func(c *cluster) bool {
		c.takeLeaseFromS3()
		before := c.configure
		c.configure = func(cfg *Config) {
			before(cfg)
			cfg.TickMicros = 10_000
		}
		for range 2 {
			c.restart(3)
			c.tick(1)
		}
		harmed := c.leaseOutlastsElection(10_000, 2)
		c.restart(3)
		c.now += 15 * 10_000
		wantEqual(c.t, "S3 may vote soon after a later restart", !c.stores[3].peers.get(1).promise.holds(), true)
		return harmed
	})
}

func newLeaseCluster(t *testing.T, stores int, configure func(*Config)) *cluster {
	c := newRegions(t, stores)
	before := c.configure
	c.configure = func(cfg *Config) {
		before(cfg)
		cfg.LeaseReads, cfg.NeverRan = true, true
		configure(cfg)
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	return c
}

func TestALeaseEndsWhileItsMachineSleeps(t *testing.T) {
	var awakeOrNot int64
	c := newLeaseCluster(t, 3, func(cfg *Config) { cfg.LeaseClock = func() int64 { return awakeOrNot } })
	c.takeLeaseFromS3()
	awakeOrNot += 1_400_000
	wantEqual(t, "S1 has a lease", c.readsByLease(), false)
}

func TestAFollowerThatPromisesNothingGivesNoLease(t *testing.T) {
	for name, configure := range map[string]func(*Config){
		"without leases":      func(cfg *Config) { cfg.LeaseReads = false },
		"without CheckQuorum": func(cfg *Config) { cfg.CheckQuorum = false },
	} {
		t.Run(name, func(t *testing.T) {
			c := newLeaseCluster(t, 3, func(cfg *Config) {
				if cfg.StoreID == 2 {
					configure(cfg)
				}
			})
			c.takeLeaseFromS3()
			c.cutOff(3) // its promise is for that round only
			c.pass(15)
			c.mustCall(routedByKey(get("a")))
			wantEqual(t, "S1 has a lease", c.readsByLease(), false)
		})
	}
}

func TestAResponseToARoundWithoutHeartbeatsIsRefused(t *testing.T) {
	c := newLeaseCluster(t, 1, asDefault)
	c.allowsRefusals = true
	for range 3 {
		c.mustCall(routedByKey(get("a")))
	}
	c.addStore(2)
	c.changeMember(1, addVoter, 2)
	c.tick(6)
	follower, leader := c.stores[2].peers.get(1), c.stores[1].peers.get(1)
	m := messageFrom(follower, leader.id)
	m.Raft = &raftpb.Message{Type: raftpb.MsgHeartbeatResp.Enum(), From: &m.FromPeer, To: &m.ToPeer, Term: &leader.term}
	m.Raft.Context = []byte{2, 0, 0, 0, 0, 0, 0, 0}
	wantEqual(t, "it is refused", c.stores[1].Step(m) != nil, true)
}

func TestNewMembersEndALeaseAndGiveTheNext(t *testing.T) {
	c := newLeaseCluster(t, 1, asDefault)
	c.allowsRefusals = true
	c.readsByLease()
	wantEqual(t, "a sole voter has a lease", c.readsByLease(), true)
	c.addStore(2)
	c.changeMember(1, addVoter, 2)
	c.tick(6)
	wantEqual(t, "the lease has stayed", c.readsByLease(), false)
	wantEqual(t, "the read has got a new one", c.readsByLease(), true)
}
