package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"go.etcd.io/raft/v3"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
)

// Survivors is what the surviving stores have just before a repair.
type Survivors struct {
	replicas []replicaCopy
	// pending are the keys that an entry of any log writes, which its store has not applied.
	pending map[string]bool
}

type replicaCopy struct {
	storeID uint64
	region  *metapb.Region
	status  store.PeerStatus
	pairs   map[string]string
	// serves is set for a leader of which a majority runs and has its whole log.
	serves bool
}

func (c *replicaCopy) has(key string) bool {
	return key >= string(c.region.GetStartKey()) && (len(c.region.GetEndKey()) == 0 || key < string(c.region.GetEndKey()))
}

func (c *replicaCopy) version() uint64 { return c.region.GetRegionEpoch().GetVersion() }

func copyReplicas(stores map[uint64]*store.Store) (all []replicaCopy) {
	for _, storeID := range slices.Sorted(maps.Keys(stores)) {
		s := stores[storeID]
		for _, id := range s.RegionIDs() {
			c := replicaCopy{storeID: storeID, region: s.Region(id), pairs: map[string]string{}}
			if c.status, _ = s.PeerStatus(id); c.status.Uninitialized {
				continue
			}
			_ = s.VisitPairs(id, func(key, value []byte, _ uint64) bool {
				c.pairs[string(key)] = string(value)
				return true
			})
			c.serves = c.status.Role == raft.StateLeader && c.status.Commit == c.status.LastIndex && hasRunningMajority(c.region, stores)
			all = append(all, c)
		}
	}
	return all
}

func hasRunningMajority(r *metapb.Region, stores map[uint64]*store.Store) bool {
	var before, after int // how many more voters run than not, in the old and the new configuration
	for _, member := range r.GetPeers() {
		vote := -1
		if s := stores[member.GetStoreId()]; s != nil {
			if status, _ := s.PeerStatus(r.GetId()); status.PeerID == member.GetId() {
				vote = 1
			}
		}
		switch member.GetRole() {
		case metapb.PeerRole_PEER_ROLE_VOTER:
			before, after = before+vote, after+vote
		case metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
			after += vote
		case metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER, metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
			before += vote
		default:
		}
	}
	return before > 0 && after > 0
}

// BeforeRepair copies what the stores have. No client may be writing.
func BeforeRepair(stores map[uint64]*store.Store) *Survivors {
	s := &Survivors{replicas: copyReplicas(stores), pending: map[string]bool{}}
	for _, c := range s.replicas {
		entries, _ := stores[c.storeID].Entries(c.region.GetId(), c.status.Applied+1, c.status.LastIndex+1)
		for _, e := range entries {
			command := &raftcmdpb.RaftCommandRequest{}
			_ = proto.Unmarshal(e.GetData(), command) // Other entries write no keys.
			for _, request := range command.GetRequests() {
				s.pending[string(request.GetPut().GetKey())+string(request.GetDelete().GetKey())] = true
			}
		}
	}
	return s
}

// Harm returns a clause for each region that served and has lost its replica, and for each key whose newest surviving value is gone.
func (s *Survivors) Harm(stores map[uint64]*store.Store) (clauses []string) {
	after := copyReplicas(stores)
	keys := map[string]bool{}
	for _, c := range slices.Concat(s.replicas, after) {
		for key := range c.pairs {
			keys[key] = true
		}
	}
	for _, c := range s.replicas {
		isSame := func(now replicaCopy) bool {
			return now.region.GetId() == c.region.GetId() && now.status.PeerID == c.status.PeerID
		}
		if c.serves && !slices.ContainsFunc(after, isSame) {
			clauses = append(clauses, fmt.Sprintf("region %d served, but the repair has removed its leader from S%d", c.region.GetId(), c.storeID))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(keys)) {
		if was, is := newestValue(s.replicas, key), newestValue(after, key); was != is && !s.pending[key] {
			clauses = append(clauses, fmt.Sprintf("the repair has changed %q from %s to %s", key, was, is))
		}
	}
	return clauses
}

// newestValue describes a key in the replica that has applied most.
func newestValue(replicas []replicaCopy, key string) string {
	var newest *replicaCopy
	for i := range replicas {
		c := &replicas[i]
		if c.has(key) && (newest == nil || cmp.Or(cmp.Compare(c.version(), newest.version()), cmp.Compare(c.status.Applied, newest.status.Applied)) > 0) {
			newest = c
		}
	}
	if newest != nil {
		if value, found := newest.pairs[key]; found {
			return fmt.Sprintf("%.40q", value)
		}
	}
	return "nothing"
}

// Unserved returns a clause unless each key has exactly one leader that can serve it.
func Unserved(stores map[uint64]*store.Store) (clauses []string) {
	leaders := slices.DeleteFunc(copyReplicas(stores), func(c replicaCopy) bool { return !c.serves })
	bounds := []string{""}
	for _, c := range leaders {
		bounds = append(bounds, string(c.region.GetStartKey()), string(c.region.GetEndKey()))
	}
	slices.Sort(bounds)
	for _, key := range slices.Compact(bounds) {
		var regions []uint64
		for _, c := range leaders {
			if c.has(key) {
				regions = append(regions, c.region.GetId())
			}
		}
		if len(regions) != 1 {
			clauses = append(clauses, fmt.Sprintf("after the repair, the keys from %q on are served by the regions %v", key, regions))
		}
	}
	return clauses
}
