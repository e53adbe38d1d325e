package store

import (
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func splitInto(key string, regionID uint64) *raftcmdpb.AdminRequest {
	admin, first := splitAt(key), 10*uint64(key[0])
	admin.GetSplit().NewRegionId = regionID
	admin.GetSplit().NewPeerIds = []uint64{first, first + 1, first + 2}
	return admin
}

func (c *cluster) hasLostKeys(keys ...string) bool {
	for _, s := range c.stores {
		for _, key := range keys {
			if s.RegionForKey([]byte(key)) == nil {
				return true
			}
		}
	}
	return false
}

func TestTwoSplitsNeverGetTheSameID(t *testing.T) {
	for name, test := range map[string]struct {
		otherLeader   bool
		first, second uint64 // 205 is the next id that is allocated
	}{
		"on one store":             {false, 50, 50},
		"on two stores":            {true, 50, 50},
		"the first is allocated":   {true, 0, 205},
		"the second is allocated":  {true, 205, 0},
		"allocated by that leader": {false, 205, 0},
	} {
		t.Run(name, func(t *testing.T) {
			wantNoHarm(t, asDefault, func(c *cluster) bool {
				right := wantDone(c.t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
				if test.otherLeader {
					wantDone(c.t, c.admin(right, transferTo(2)))
				}
				split := func(key string, id uint64) *raftcmdpb.AdminRequest {
					if id == 0 {
						return splitAt(key)
					}
					return splitInto(key, id)
				}
				first, second := c.startAdmin(1, split("f", test.first)), c.startAdmin(right, split("t", test.second))
				c.await(first)
				c.await(second)
				return c.hasLostKeys("g", "x")
			})
		})
	}
}

func TestAReservationOutlastsRestarts(t *testing.T) {
	c := newRegions(t, 3)
	right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
	c.drop = func(m Message) bool { return m.RegionID == right && m.Raft != nil }
	c.startAdmin(right, splitInto("t", 50))
	c.settle()
	for id := range c.stores {
		c.restart(id)
	}
	c.elect(2)
	wantFailure(t, c.await(c.startAdmin(1, splitInto("f", 50))), "invalid_request", notApplied)
}

func TestASplitKeepsItsIDOnlyIfEnoughStoresReserveIt(t *testing.T) {
	for name, test := range map[string]struct {
		silent    []uint64
		allocator uint64
		keeps     bool
	}{
		"all reply":               {nil, 2, true},
		"one is silent":           {[]uint64{8}, 2, true},
		"two are silent":          {[]uint64{8, 9}, 2, false},
		"its allocator is silent": {nil, 8, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newRegions(t, 3)
			c.stores[1].cfg.Stores = func() []uint64 { return test.silent }
			c.stores[1].cfg.AllocatorOf = func(uint64) uint64 { return test.allocator }
			right := wantDone(t, c.await(c.startAdmin(1, splitInto("m", 50)))).GetSplit().GetRight()
			wantEqual(t, "the region has the id that was named", right.GetId() == 50, test.keeps)
			wantEqual(t, "keys are lost", c.hasLostKeys("x"), false)
		})
	}
}

func TestASplitGetsNoIDOfARegionThatOnlyASilentStoreHas(t *testing.T) {
	c := newRegions(t, 1)
	c.allowsRefusals = true
	right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
	for id := uint64(2); id <= 3; id++ {
		c.addStore(id)
		c.changeMember(right, addVoter, id)
		c.pass(10)
	}
	wantDone(t, c.admin(right, transferTo(2)))
	c.cutOff(1)
	created := wantDone(t, c.await(c.startAdmin(right, splitInto("t", 1)))).GetSplit().GetRight()
	wantEqual(t, "there is a second region 1", created.GetId() == 1, false)
}

func TestASplitKeepsItsIDWhenAnotherHasMovedItsKey(t *testing.T) {
	c := newRegions(t, 3)
	overtaken := c.startAdmin(1, splitInto("t", 50))
	right := wantDone(t, c.admin(1, splitAt("m"))).GetSplit().GetRight().GetId()
	wantFailure(t, c.await(overtaken), "stale_epoch", notApplied)
	wantEqual(t, "id", wantDone(t, c.admin(right, splitInto("t", 50))).GetSplit().GetRight().GetId(), uint64(50))
}

func TestARecoveryGivesNoMissingRangeTheIDOfASurvivingRegion(t *testing.T) {
	c := newRegions(t, 3)
	c.allowsRefusals = true
	wantDone(t, c.admin(1, splitInto("m", 50)))
	c.changeMember(1, remove, 3)
	lastID := uint64(49)
	recovery, err := Recover(c.engines[3], 9, func(IDKind) uint64 { lastID++; return lastID })
	must(t, err)
	must(t, c.engines[3].Write(recovery.Batch))
	c.open(3)
	wantEqual(t, "keys are lost", c.hasLostKeys("a", "x"), false)
}

func TestASplitThatIsRefusedAsBusyLeavesItsIDFree(t *testing.T) {
	c := newRegions(t, 3)
	first, second := c.startAdmin(1, splitInto("t", 50)), c.startAdmin(1, splitInto("f", 51))
	wantDone(t, c.await(first))
	wantFailure(t, c.await(second), "server_is_busy", notApplied)
	wantDone(t, c.admin(1, splitInto("g", 51)))
}
