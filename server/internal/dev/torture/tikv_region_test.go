//go:build unix

package torture

import (
	"errors"
	"fmt"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

func TestPeersCanBeAddedAndRemoved(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	mustPut(t, c, "k1", "v1")
	g.join(4)
	change := func(kind raftcmdpb.PeerChangeType, id uint64) *metapb.Region {
		t.Helper()
		return mustChange(t, c, 1, kind, id)
	}
	added := change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, 4)
	if len(added.GetPeers()) != 4 || added.GetRegionEpoch().GetConfVer() != 2 {
		t.Errorf("with S4 the region is %v", added)
	}
	awaitValue(t, c, 4, "k1", "v1")
	removed := change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, 1)
	if len(removed.GetPeers()) != 3 || removed.GetRegionEpoch().GetConfVer() != 3 {
		t.Errorf("without S1 the region is %v", removed)
	}
	mustPut(t, c, "k2", "v2")
	awaitValue(t, c, 4, "k2", "v2")
	gone := func() bool {
		stats, err := c.StoreStats(within(t), 1)
		return err == nil && stats.GetRegions() == 0
	}
	eventually(t, "S1 has no region", gone)
	must(t, g.kill(1)) // no region needs it any more
	must(t, g.Start(1))
	// If the removal was not synced, the other stores notify it again.
	eventually(t, "S1 has no region after its restart", gone)
	back := change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, 1)
	for _, p := range back.GetPeers() {
		if p.GetStoreId() == 1 && p.GetId() == 1 {
			t.Errorf("the peer on S1 comes back under its old id: %v", back)
		}
	}
	awaitValue(t, c, 1, "k2", "v2")
	must(t, g.kill(2))
	mustPut(t, c, "k3", "v3") // three of four
}

// join starts a store that joins the cluster.
func (g *processCluster) join(id uint64) {
	g.t.Helper()
	address := freeAddresses(g.t, 1)[1]
	g.Args = func(of uint64) []string {
		if of == id {
			return []string{"--join", "--peers", g.Peers.String() + fmt.Sprintf(",%d=%s", id, address)}
		}
		return nil
	}
	must(g.t, g.Start(id))
}

// mustChange changes a peer of a region. If the leader changes meanwhile, the outcome is unknown, and the region has to show it.
func mustChange(t *testing.T, c *client.Client, regionID uint64, kind raftcmdpb.PeerChangeType, storeID uint64) *metapb.Region {
	t.Helper()
	changed, err := c.ChangePeers(within(t), regionID, clienttest.Change(kind, storeID))
	if !errors.As(err, new(*client.UnknownOutcome)) {
		must(t, err)
		return changed
	}
	eventually(t, fmt.Sprintf("the change of S%d has happened: %v", storeID, err), func() bool {
		status, err := c.Status(within(t), regionID)
		changed = status.GetDetail().GetRegion()
		return err == nil && (memberOn(changed, storeID) == nil) == (kind == raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE)
	})
	return changed
}

func mustSplit(t *testing.T, c *client.Client, key string) (left, right *metapb.Region) {
	t.Helper()
	left, right, err := c.Split(within(t), []byte(key))
	must(t, err)
	return left, right
}

func TestBothHalvesOfASplitRegionServe(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	e, c := embedded(t, 3)
	mustPut(t, c, "a", "1")
	mustPut(t, c, "z", "2")
	whole := awaitRegions(t, c, 1)
	left, right := mustSplit(t, c, "m")
	version := whole[0].Region.GetRegionEpoch().GetVersion() + 1
	if left.GetId() != 1 || string(left.GetEndKey()) != "m" || string(right.GetStartKey()) != "m" || len(right.GetEndKey()) != 0 ||
		left.GetRegionEpoch().GetVersion() != version || right.GetRegionEpoch().GetVersion() != version || len(right.GetPeers()) != 3 {
		t.Fatalf("the halves are %v and %v", left, right)
	}
	mustGet(t, c, "a", "1")
	mustGet(t, c, "z", "2")
	mustPut(t, c, "n", "3")
	mustPut(t, c, "l", "4")
	for id := range e.Endpoints() {
		awaitValue(t, c, uint64(id+1), "n", "3")
		awaitValue(t, c, uint64(id+1), "l", "4")
	}
	// The left region refuses a key of the right one, and its leader returns the right region.
	wrong := get("z", readIndex)
	wrong.Header.RegionId, wrong.Header.RegionEpoch = left.GetId(), left.GetRegionEpoch()
	eventually(t, "the left region refuses a key of the right one", func() bool {
		for id := range e.Endpoints() {
			answer, err := c.DoOnStore(within(t), uint64(id+1), wrong)
			if named := answer.GetHeader().GetError().GetKeyNotInRegion().GetRightRegion(); err == nil && named.GetId() == right.GetId() {
				return true
			}
		}
		return false
	})
	awaitRegions(t, c, 2)
}

func TestLeadershipCanBeTransferred(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	_, c := embedded(t, 3)
	mustPut(t, c, "a", "1")
	for range 3 {
		old := leaderOf(t, c)
		next := old%3 + 1
		// A transfer ends after an election timeout, and a busy machine may elect another leader at any time.
		eventually(t, fmt.Sprintf("S%d refuses a write, and names S%d as the leader", old, next), func() bool {
			awaitLeader(t, c, 1, next)
			answer, _ := c.DoOnStore(within(t), old, put("b", "of the old leader"))
			return answer.GetHeader().GetError().GetNotLeader().GetLeader().GetStoreId() == next
		})
		mustPut(t, c, "a", fmt.Sprint("by ", next))
		mustGet(t, c, "a", fmt.Sprint("by ", next))
	}
}

func TestWritesSucceedWhileOneStoreIsPartitioned(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, x := startWithLinkProxy(t)
	c := openForFaults(t, x.endpoints())
	mustPut(t, c, "a", "0")
	leader := leaderOf(t, c)
	follower := leader%3 + 1
	x.setFaultAround(follower, linkFault{kind: blackholed}) // the majority is not affected
	mustPut(t, c, "a", "1")
	x.heal()
	awaitValue(t, c, follower, "a", "1")
	leader = leaderOf(t, c)
	x.setFaultAround(leader, linkFault{kind: blackholed}) // the others have to elect a new leader
	mustPut(t, c, "a", "2")
	awaitValue(t, c, leader, "a", "1") // It is isolated.
	x.heal()
	awaitValue(t, c, leader, "a", "2")
	must(t, g.UnexpectedExits())
}
