package store

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/raft/v3"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

const repairedStores = 6

var repairedKeys = strings.Fields("a c e g i k m o")

// The stores are lost in the middle of splits and membership changes, and the repair pauses between its orders.
func TestRandomRepairsServeEveryKeyThatSurvivesAndTouchNoHealthyRegion(t *testing.T) {
	for seed := range uint64(30) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			draw := rand.New(rand.NewPCG(seed, 1))
			c := newShakenCluster(t, draw)
			var lost []uint64
			for _, i := range draw.Perm(repairedStores)[:2+draw.IntN(3)] {
				lost = append(lost, uint64(i+1))
			}
			c.lose(lost...)
			survives := map[string]bool{}
			for _, key := range repairedKeys {
				for _, s := range c.stores {
					survives[key] = survives[key] || s != nil && s.RegionForKey([]byte(key)) != nil
				}
			}
			for round := 0; !c.repairWithPauses(draw.IntN(2) * 60); round++ {
				if round == 4 {
					t.Fatal("the repair does not end")
				}
			}
			for _, key := range repairedKeys {
				leaders := c.leadersOf(key)
				wantEqual(t, "leaders of "+key, len(leaders), 1)
				got := c.call(leaders[0], routedByKey(get(key), put(key, "end")))
				wantDone(t, got)
				if survives[key] && !got.GetResponses()[0].GetGet().GetFound() {
					t.Errorf("the key %s is lost", key)
				}
			}
		})
	}
}

func newShakenCluster(t *testing.T, draw *rand.Rand) *cluster {
	c := newRegions(t, 3+2*draw.IntN(2))
	c.allowsRefusals = true
	c.reconfigure(func(cfg *Config) {
		asLive(cfg)
		cfg.SessionTicks = testSessionTicks
		cfg.Stores = func() []uint64 { return []uint64{1, 2, 3, 4, 5, 6} }
	})
	for id := uint64(len(c.engines)) + 1; id <= repairedStores; id++ {
		c.addStore(id)
	}
	for _, key := range repairedKeys {
		c.mustCall(routedByKey(put(key, "first")))
	}
	c.pass(10)
	for client := range 10 + draw.Uint64N(70) {
		key := repairedKeys[draw.IntN(len(repairedKeys))]
		if leaders := c.leadersOf(key); len(leaders) > 0 {
			c.shake(draw, leaders[draw.IntN(len(leaders))], key, client+1)
		} else if c.pass(10); draw.IntN(4) == 0 {
			c.heal()
		}
		c.settle()
		c.pass(draw.IntN(6))
	}
	return c
}

// shake starts a command in a key's region, or a fault of the network.
func (c *cluster) shake(draw *rand.Rand, leader uint64, key string, client uint64) {
	r, other := c.stores[leader].RegionForKey([]byte(key)), 1+draw.Uint64N(repairedStores)
	admins := []*raftcmdpb.AdminRequest{
		splitAt(key), splitAt(key), transferTo(other), compactAll(),
		changes(change(addLearner, other)), changes(change(addVoter, other)), changes(change(remove, other)),
		changes(change(addVoter, other), change(remove, 1+draw.Uint64N(repairedStores))),
	}
	switch draw.IntN(16) {
	case 0, 1:
		c.start(leader, withSequence(routedByKey(put(key, "later"), seek(key)), client, 1))
	case 2:
		c.cutOff(other)
	case 3:
		c.drop = func(Message) bool { return draw.IntN(4) == 0 }
	case 4:
		c.drop = func(m Message) bool { return m.ToStore == other && len(m.Raft.GetEntries()) == 0 }
	default:
		c.start(leader, adminRequest(r, admins[draw.IntN(len(admins))]))
	}
}

func (c *cluster) leadersOf(key string) (ids []uint64) {
	for id := uint64(1); id <= repairedStores; id++ {
		if s := c.stores[id]; s != nil && s.RegionForKey([]byte(key)) != nil {
			if role, _, _ := s.Role(s.RegionForKey([]byte(key)).GetId()); role == raft.StateLeader {
				ids = append(ids, id)
			}
		}
	}
	return ids
}

// repairWithPauses carries out a plan until an order is refused. It reports whether nothing was left to repair.
func (c *cluster) repairWithPauses(ticks int) bool {
	defer c.pass(150)
	plan, err := c.planRepair()
	for _, order := range plan.Orders {
		for _, key := range repairedKeys {
			for _, r := range order.GetRegions() {
				if region.Contains(r, []byte(key)) && c.serves(key) {
					c.t.Fatalf("the order %s takes the key %s, which is served", orderText(order), key)
				}
			}
		}
		if c.carryOut(order) != nil && len(order.GetRegions()) > 0 {
			break
		}
		c.pass(ticks)
	}
	return err == nil && !slices.ContainsFunc(plan.Orders, func(o *raftserverpb.RebuildOrder) bool { return len(o.GetRegions()) > 0 })
}

func (c *cluster) serves(key string) bool {
	return slices.ContainsFunc(c.leadersOf(key), func(id uint64) bool {
		got := c.start(id, routedByKey(get(key)))
		c.settle()
		return len(*got) == 1 && (*got)[0].GetHeader().GetError() == nil
	})
}
