package store

import (
	"fmt"
	"testing"

	"go.etcd.io/raft/v3"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// newRegions returns a cluster led by S1, whose stores allocate ids from 201 on, and split and compact only on command.
func newRegions(t *testing.T, n int) *cluster {
	t.Helper()
	c := newCluster(t, n)
	id := uint64(200)
	c.configure = func(cfg *Config) {
		cfg.AllocateID = func(IDKind) uint64 { id++; return id }
		cfg.RegionBytesMax, cfg.LogEntriesMax = 0, 0
	}
	for id := range c.stores {
		c.open(id)
	}
	c.elect(1)
	return c
}

// addStore adds a store without regions.
func (c *cluster) addStore(id uint64) {
	c.t.Helper()
	c.engines[id] = engine.NewMemory()
	must(c.t, c.engines[id].Write(BootstrapStore(id, 7)))
	must(c.t, c.engines[id].Sync())
	c.ticks[id] = 15 + int(id)
	c.open(id)
}

// leader returns the store with a region's leader of the highest term.
func (c *cluster) leader(regionID uint64) uint64 {
	c.t.Helper()
	found, newest := uint64(0), uint64(0)
	for id, s := range c.stores {
		if s == nil {
			continue
		}
		if role, term, _ := s.Role(regionID); role == raft.StateLeader && term > newest {
			found, newest = id, term
		}
	}
	if found == 0 {
		c.t.Fatalf("region %d has no leader", regionID)
	}
	return found
}

// admin sends an admin command to a region's leader, at the region's current epoch.
func (c *cluster) admin(regionID uint64, a *raftcmdpb.AdminRequest) *raftcmdpb.RaftCommandResponse {
	c.t.Helper()
	leader := c.leader(regionID)
	return c.call(leader, &raftcmdpb.RaftCommandRequest{Admin: a, Header: &raftcmdpb.RequestHeader{
		RegionId: regionID, RegionEpoch: c.stores[leader].Region(regionID).GetRegionEpoch()}})
}

// routedByKey returns a command that is routed by its first key.
func routedByKey(requests ...*raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: requests}
}

func splitAt(key string) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte(key)}}}
}

func transferTo(store uint64) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
		TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: store}}}}
}

func compactAll() *raftcmdpb.AdminRequest { return compactRequest(0) }

const (
	addVoter   = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
	addLearner = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
	remove     = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE
)

func change(t raftcmdpb.PeerChangeType, store uint64) *raftcmdpb.PeerChange {
	return &raftcmdpb.PeerChange{Type: t, Peer: &metapb.Peer{StoreId: store}}
}

func changes(all ...*raftcmdpb.PeerChange) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{
		ChangePeers: &raftcmdpb.ChangePeersRequest{Changes: all}}}
}

func wantDone(t *testing.T, r *raftcmdpb.RaftCommandResponse) *raftcmdpb.AdminResponse {
	t.Helper()
	if e := r.GetHeader().GetError(); e != nil {
		t.Fatal(e.GetMessage())
	}
	return r.GetAdmin()
}

func TestBothRegionsServeAfterASplit(t *testing.T) {
	c := newRegions(t, 3)
	for _, key := range []string{"a", "m", "z"} {
		c.call(1, withSequence(commandOf(put(key, "1")), 10, uint64(len(key))+uint64(key[0])))
	}
	halves := wantDone(t, c.admin(1, splitAt("m"))).GetSplit()
	wantEqual(t, "left", regionText(halves.GetLeft()), `1 ["" "m") 1.2`)
	wantEqual(t, "right", regionText(halves.GetRight()), `201 ["m" "") 1.2`)
	wantEqual(t, "the right half's leader", c.leader(201), uint64(1))
	wantEqual(t, "old epoch", c.call(1, commandOf(put("a", "2"))).GetHeader().GetError().GetStaleEpoch() != nil, true)
	wantDone(t, c.call(1, routedByKey(put("n", "2"))))
	wrong := c.call(1, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{put("n", "3")}, Header: &raftcmdpb.RequestHeader{
		RegionId: 1, RegionEpoch: halves.GetLeft().GetRegionEpoch()}})
	wantFailure(t, wrong, "key_not_in_region", notApplied)
	wantEqual(t, "the right region", wrong.GetHeader().GetError().GetKeyNotInRegion().GetRightRegion().GetId(), uint64(201))
	// A retry of a command from before the split gets the first response from either region.
	again := routedByKey(put("z", "1"))
	wantEqual(t, "repeated", c.call(1, withSequence(again, 10, 1+'z')).GetHeader().GetRepeatedResponse(), true)
	c.tick(10)
	for id := uint64(1); id <= 3; id++ {
		wantEqual(t, "regions", fmt.Sprint(c.stores[id].RegionIDs()), "[1 201]")
		wantEqual(t, "left data", c.data(id), "a=1@2 ")
	}
	for id := uint64(1); id <= 3; id++ {
		c.restart(id)
	}
	c.tick(60)
	wantDone(t, c.call(c.leader(201), routedByKey(put("n", "4"))))
}

func regionText(r *metapb.Region) string {
	return fmt.Sprintf("%d [%q %q) %d.%d", r.GetId(), r.GetStartKey(), r.GetEndKey(),
		r.GetRegionEpoch().GetConfVer(), r.GetRegionEpoch().GetVersion())
}

func TestALearnerIsAddedPromotedMadeLeaderAndTheOldLeaderRemoved(t *testing.T) {
	c := newRegions(t, 3)
	c.call(1, commandOf(put("a", "1")))
	c.addStore(4)
	wantDone(t, c.admin(1, changes(change(addLearner, 4))))
	c.tick(10)
	wantEqual(t, "S4's data", c.data(4), "a=1@2 ")
	wantFailure(t, c.admin(1, transferTo(4)), "transfer_refused", notApplied)
	wantDone(t, c.admin(1, changes(change(addVoter, 4))))
	wantDone(t, c.admin(1, transferTo(4)))
	wantEqual(t, "leader", c.leader(1), uint64(4))
	wantDone(t, c.admin(1, changes(change(remove, 1))))
	c.tick(5)
	wantEqual(t, "S1's regions", len(c.stores[1].RegionIDs()), 0)
	count := 0
	must(t, c.engines[1].Ascend(nil, nil, func(key, _ []byte) bool { count++; return true }))
	wantEqual(t, "S1 keeps its identity and a tombstone", count, 2)
	wantDone(t, c.call(4, routedByKey(put("b", "2"))))
	c.tick(5)
	wantEqual(t, "S2 goes on", c.data(2), c.data(4))
}

func TestALaggingStoreCatchesUpOnBothRegionsOfASplitBySnapshot(t *testing.T) {
	c := newRegions(t, 3)
	c.call(1, commandOf(put("a", "1"), put("z", "1")))
	c.tick(3)
	c.stores[3] = nil
	wantDone(t, c.admin(1, splitAt("m")))
	c.tick(3)
	wantDone(t, c.admin(1, compactAll()))
	wantDone(t, c.call(1, routedByKey(put("b", "2"))))
	wantDone(t, c.call(c.leader(201), routedByKey(put("y", "2"))))
	c.tick(3)
	c.restart(3)
	c.tick(60)
	for _, region := range []uint64{1, 201} {
		want, got := c.regionData(1, region), c.regionData(3, region)
		wantEqual(t, fmt.Sprintf("S3's data of region %d", region), got, want)
	}
	staged := 0
	must(t, c.engines[3].Ascend([]byte{localPrefix, stagedSpace}, []byte{localPrefix, stagedSpace + 1}, func(_, _ []byte) bool { staged++; return true }))
	wantEqual(t, "staged pairs", staged, 0)
}

func (c *cluster) regionData(id, region uint64) string {
	out := ""
	must(c.t, c.stores[id].VisitPairs(region, func(key, value []byte, _ uint64) bool {
		out += fmt.Sprintf("%s=%s ", key, value)
		return true
	}))
	return out
}
