package store

import (
	"fmt"
	"math"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

const testSessionTicks = 50

// newForgettingCluster is newRegions with sessions that expire, and all that a live store adds.
func newForgettingCluster(t *testing.T) *cluster {
	c := newRegions(t, 3)
	c.allowsRefusals = true
	c.reconfigure(func(cfg *Config) {
		asLive(cfg)
		cfg.SessionTicks = testSessionTicks
	})
	return c
}

// reconfigure restarts all stores with one more change to their configuration.
func (c *cluster) reconfigure(change func(*Config)) {
	earlier := c.configure
	c.configure = func(cfg *Config) {
		earlier(cfg)
		change(cfg)
	}
	c.reopen()
}

// write sends a put of a client to the leader of its key.
func (c *cluster) write(client, sequence uint64, key string) *response {
	return c.send(withSequence(routedByKey(put(key, fmt.Sprint(client, ".", sequence))), client, sequence))
}

// writeInSequence is write for a client that sets in_sequence, and so names the region.
func (c *cluster) writeInSequence(client, sequence uint64, key string) *response {
	req, r := withSequence(routedByKey(put(key, "v")), client, sequence), c.stores[1].RegionForKey([]byte(key))
	req.Header.RegionId, req.Header.RegionEpoch, req.Header.InSequence = r.GetId(), r.GetRegionEpoch(), true
	return c.send(req)
}

func (c *cluster) send(req *raftcmdpb.RaftCommandRequest) *response {
	return c.call(c.leader(c.stores[1].RegionForKey(raftcmdpb.RoutingKey(req)).GetId()), req)
}

// storedSessions counts the records in a store's engine, in all regions.
func (c *cluster) storedSessions(id uint64) (count int) {
	c.tick(writeBehindTicks)
	for _, regionID := range c.stores[id].RegionIDs() {
		must(c.t, c.engines[id].Ascend(raftKey(regionID, clientSuffix), raftKey(regionID, clientSuffix+1), func(_, _ []byte) bool {
			count++
			return true
		}))
	}
	return count
}

func (c *cluster) wantSameState() {
	c.t.Helper()
	c.tick(5)
	for _, regionID := range c.stores[1].RegionIDs() {
		for id := uint64(2); id <= 3; id++ {
			wantEqual(c.t, fmt.Sprintf("region %d on S%d", regionID, id), c.stores[id].StateDigest(regionID), c.stores[1].StateDigest(regionID))
		}
	}
}

func wantRepeated(t *testing.T, r *response) {
	t.Helper()
	wantDone(t, r)
	wantEqual(t, "repeated", r.GetHeader().GetRepeatedResponse(), true)
}

func TestAnUnusedSessionExpiresAndItsRetryIsRefused(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(20, 1, "a"))
	c.tick(testSessionTicks - 1)
	wantRepeated(t, c.write(20, 1, "a"))
	for sequence := range uint64(2 * testSessionTicks) {
		wantDone(t, c.write(10, sequence+1, "a"))
		c.tick(1)
	}
	wantEqual(t, "sessions", c.storedSessions(2), 1)
	wantFailure(t, c.write(20, 1, "a"), "client_forgotten", mayApply)
	wantRepeated(t, c.write(10, 2*testSessionTicks, "a"))
	wantDone(t, c.write(21, 1, "a"))
	c.wantSameState()
}

func TestSessionsExpireInARegionThatHibernates(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(20, 1, "a"))
	c.tick(4 * testSessionTicks)
	wantEqual(t, "sessions", c.storedSessions(3), 0)
	c.wantHibernating(1, 2, 3)
}

func TestNoSessionExpiresWhileItsRegionHasNoLeader(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.write(20, 1, "a"))
	c.drop = func(Message) bool { return true }
	c.tick(4 * testSessionTicks)
	c.heal()
	c.tick(testSessionTicks / 2)
	wantRepeated(t, c.write(20, 1, "a"))
}

func TestNoSessionExpiresWhileAMemberLags(t *testing.T) {
	c := newForgettingCluster(t)
	c.tick(5)
	c.drop = func(m Message) bool { return m.ToStore == 3 && len(m.Raft.GetEntries()) > 0 }
	wantDone(t, c.write(20, 1, "a"))
	c.tick(4 * testSessionTicks)
	wantEqual(t, "sessions", c.storedSessions(1), 1)
	c.heal()
	c.tick(testSessionTicks)
	wantEqual(t, "sessions after it has caught up", c.storedSessions(1), 0)
}

func TestNoSessionIsForgottenWhileAMemberMayIgnoreThat(t *testing.T) {
	c, isUpgraded := newForgettingCluster(t), false
	c.reconfigure(func(cfg *Config) {
		cfg.ForgetsSessions = func(storeID uint64) bool { return storeID != 3 || isUpgraded }
	})
	wantDone(t, c.write(20, 1, "a"))
	wantDone(t, c.admin(1, splitAt("m")))
	c.tick(4 * testSessionTicks)
	wantEqual(t, "sessions", c.storedSessions(1), 2)
	isUpgraded = true
	c.tick(testSessionTicks)
	wantEqual(t, "sessions after the upgrade", c.storedSessions(1), 0)
}

func TestSplitsDoNotMultiplySessionsAndRetriesKeepTheirResponses(t *testing.T) {
	const clients, splits = 200, 20
	keyOf := func(client uint64) string { return fmt.Sprintf("k%03d", client*7%clients) }
	for name, write := range map[string]func(c *cluster, client uint64) (last func() *response){
		"one key each": func(c *cluster, client uint64) func() *response {
			wantDone(c.t, c.write(client, 1, keyOf(client)))
			return func() *response { return c.write(client, 2, keyOf(client)) }
		},
		"in sequence": func(c *cluster, client uint64) func() *response {
			wantDone(c.t, c.writeInSequence(client, 1, "z"))
			return func() *response { return c.writeInSequence(client, 2, keyOf(client)) }
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newForgettingCluster(t)
			c.reconfigure(func(cfg *Config) { cfg.SessionTicks = 1 << 20 })
			var lastWrites []func() *response
			for client := range uint64(clients) {
				last := write(c, client+1)
				wantDone(t, last())
				lastWrites = append(lastWrites, last)
			}
			c.reopen()
			for i := range splits {
				key := fmt.Sprintf("k%03d", i*clients/splits)
				wantDone(t, c.admin(c.stores[1].RegionForKey([]byte(key)).GetId(), splitAt(key)))
			}
			wantEqual(t, "sessions", c.storedSessions(2), clients)
			for _, last := range lastWrites {
				wantRepeated(t, last())
			}
			wantDone(t, c.write(1, 3, "a"))
			c.wantSameState()
		})
	}
}

func TestASplitLetsNoEarlierCommandBeAppliedAgain(t *testing.T) {
	for clients, copies := range map[uint64]int{3: 3, 200: 0} {
		c := newForgettingCluster(t)
		for client := uint64(1); client <= clients; client++ {
			wantDone(t, c.write(client, 1, "z"))
			wantDone(t, c.write(client, 2, "a"))
		}
		c.cutOff(3)
		right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
		wantEqual(t, "sessions that are on both sides", c.storedSessions(2)-int(clients), copies)
		// S3 gets both regions from snapshots, and then leads.
		wantDone(t, c.admin(1, compactAll()))
		c.heal()
		c.tick(20)
		wantDone(t, c.admin(right, transferTo(3)))
		for client := uint64(1); client <= clients; client++ {
			if c.write(client, 1, "z").GetHeader().GetError() == nil {
				t.Fatalf("the first command of client %d is applied again", client)
			}
			wantRepeated(t, c.write(client, 2, "a"))
		}
		if next := c.write(1, 3, "z"); copies > 0 {
			wantDone(t, next)
		} else {
			wantDone(t, c.write(next.GetHeader().GetError().GetClientForgotten().GetFloor()+1, 1, "z"))
		}
		c.wantSameState()
	}
}

func TestASessionWithoutItsWholeKeyGoesToEachSideThatMayHaveIt(t *testing.T) {
	c, long := newForgettingCluster(t), strings.Repeat("k", sessionKeyBytesMax)
	c.reconfigure(func(cfg *Config) { cfg.SessionTicks = 0 }) // as in 0.4, which records no key
	wantDone(t, c.write(10, 1, "z"))
	c.stores[1].PrepareStop()
	c.settle()
	c.reconfigure(func(cfg *Config) { cfg.SessionTicks = testSessionTicks })
	wantDone(t, c.write(11, 1, long+"z"))
	wantDone(t, c.admin(1, splitAt(long+"m")))
	wantRepeated(t, c.write(10, 1, "z"))
	wantRepeated(t, c.write(11, 1, long+"z"))
}

func TestACommandThatOvertakesASplitKeepsItsSession(t *testing.T) {
	c := newForgettingCluster(t)
	wantDone(t, c.writeInSequence(10, 1, "a"))
	req := withSequence(commandOf(put("z", "v")), 10, 2)
	req.Header.InSequence = true
	c.start(1, req)
	wantDone(t, c.admin(1, splitAt("m")))
	wantRepeated(t, c.writeInSequence(10, 2, "z"))
}

func TestAClientCannotChooseWhichSessionsAreForgotten(t *testing.T) {
	c, all := newForgettingCluster(t), &raftcmdpb.ForgetSessions{UpToIndex: math.MaxUint64, AllBut: true}
	wantDone(t, c.write(10, 1, "a"))
	forget := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ForgetSessions{ForgetSessions: all}}
	wantFailure(t, c.admin(1, forget), "invalid_request", notApplied)
	split := splitAt("m")
	split.GetSplit().LeftForgets = all
	wantDone(t, c.admin(1, split))
	wantRepeated(t, c.write(10, 1, "a"))
}

// writeAsNewClient follows refusals as a client does.
func (c *cluster) writeAsNewClient(client uint64) {
	c.t.Helper()
	resp := c.write(client, 1, "a")
	if refusal := resp.GetHeader().GetError().GetClientForgotten(); refusal != nil {
		resp = c.write(refusal.GetFloor()+1<<20, 1, "a")
	}
	wantDone(c.t, resp)
}

func TestNoClientIDsLockOthersOut(t *testing.T) {
	const sessions = 8
	c := newForgettingCluster(t)
	c.reconfigure(func(cfg *Config) { cfg.Limits.ClientSessionsMax = sessions })
	for round := range uint64(4) {
		refusal := c.write(math.MaxUint64, 1, "a").GetHeader().GetError().GetClientForgotten()
		for i := range uint64(2 * sessions) {
			c.write(refusal.GetCeiling()-2*sessions+1+i, 1, "a")
		}
		c.writeAsNewClient(100 + round)
		c.tick(3 * testSessionTicks)
		c.writeAsNewClient(200 + round)
	}
	c.wantSameState()
}

func TestARegionThatHighIDsHaveLockedHeals(t *testing.T) {
	const sessions = 8
	for _, clients := range []uint64{sessions, 2 * sessions} {
		c := newForgettingCluster(t)
		c.reconfigure(func(cfg *Config) { cfg.SessionTicks, cfg.Limits.ClientSessionsMax = 0, sessions })
		wantDone(t, c.write(10, 1, "a"))
		for i := range clients {
			wantDone(t, c.write(math.MaxUint64-clients+1+i, 1, "a"))
		}
		wantFailure(t, c.write(11, 1, "a"), "client_forgotten", mayApply)

		c.reconfigure(func(cfg *Config) { cfg.SessionTicks = testSessionTicks })
		c.writeAsNewClient(11)
		for _, client := range []uint64{10, math.MaxUint64, math.MaxUint64 - clients + 1} {
			wantFailure(t, c.write(client, 1, "a"), "client_forgotten", mayApply)
		}
		c.wantSameState()
	}
}

func TestHighIDsLockNobodyOutWhileAMemberIsDown(t *testing.T) {
	const sessions = 8
	c := newForgettingCluster(t)
	c.reconfigure(func(cfg *Config) {
		cfg.Limits.ClientSessionsMax = sessions
		cfg.ForgetsSessions = func(id uint64) bool { return id != 3 }
	})
	ceiling := c.write(math.MaxUint64, 1, "a").GetHeader().GetError().GetClientForgotten().GetCeiling()
	for i := range uint64(sessions) {
		wantDone(t, c.write(ceiling-i, 1, "a"))
	}
	c.writeAsNewClient(100)
}

// A client of 0.4 has one id for all regions, and only ever raises it.
func TestAnIDAboveAHealedFloorFitsTheOtherRegions(t *testing.T) {
	const sessions = 8
	c := newForgettingCluster(t)
	c.reconfigure(func(cfg *Config) { cfg.SessionTicks, cfg.Limits.ClientSessionsMax = 0, sessions })
	wantDone(t, c.admin(1, splitAt("m")))
	for i := range uint64(2 * sessions) {
		wantDone(t, c.write(13<<60+i, 1, "a"))
	}
	c.reconfigure(func(cfg *Config) { cfg.SessionTicks = testSessionTicks })
	c.tick(30)
	client := c.write(100, 1, "a").GetHeader().GetError().GetClientForgotten().GetFloor() + 1<<20
	wantDone(t, c.write(client, 1, "a"))
	wantDone(t, c.write(client, 2, "z"))
}
