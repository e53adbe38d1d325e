package health

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
)

const (
	voter    = metapb.PeerRole_PEER_ROLE_VOTER
	learner  = metapb.PeerRole_PEER_ROLE_LEARNER
	incoming = metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
	leaving  = metapb.PeerRole_PEER_ROLE_LEAVING_VOTER
)

// regionOn returns a region with a leader and voters on some stores.
func regionOn(id uint64, start, end string, storeIDs ...uint64) Region {
	r := Region{HasLeader: true, Region: &metapb.Region{Id: id, StartKey: []byte(start), EndKey: []byte(end)}}
	for _, storeID := range storeIDs {
		r.Region.Peers = append(r.Region.Peers, &metapb.Peer{Id: 100*id + storeID, StoreId: storeID, Role: voter})
	}
	return r
}

func (r Region) with(storeID uint64, role metapb.PeerRole) Region {
	r.Region.Peers = slices.DeleteFunc(r.Region.Peers, func(p *metapb.Peer) bool { return p.GetStoreId() == storeID })
	r.Region.Peers = append(r.Region.Peers, &metapb.Peer{Id: 900 + storeID, StoreId: storeID, Role: role})
	r.Region.Joint = r.Region.Joint || role == incoming || role == leaving
	return r
}

// down sets the stores that are down for a region. It has a leader if that leaves a quorum.
func (r Region) down(storeIDs ...uint64) Region {
	r.Down = storeIDs
	_, needed, _ := LostVoters(r.Region, r.isDown)
	r.HasLeader = needed == 0
	return r
}

func (r Region) receiving(storeIDs ...uint64) Region {
	r.Receiving = storeIDs
	return r
}

// storesExcept returns stores 1 to n, of which some do not answer.
func storesExcept(n uint64, silent ...uint64) (all []Store) {
	for id := uint64(1); id <= n; id++ {
		all = append(all, Store{ID: id, Answers: !slices.Contains(silent, id)})
	}
	return all
}

func TestAReportSaysWhatIsWrongAndWhatToDo(t *testing.T) {
	many := []Region{}
	for i := range uint64(20) {
		end := string(rune('b' + i))
		if i == 19 {
			end = ""
		}
		many = append(many, regionOn(i+1, strings.Trim(string(rune('a'+i)), "a"), end, 1, 2, 3).down(2, 3))
	}
	slow := storesExcept(3)
	slow[0].Problems = []string{"the disk has been writing for 12s"}
	upgrading := storesExcept(3)
	upgrading[0].Version, upgrading[1].Version, upgrading[2].Version = "1.0", "1.1", "1.1"
	for _, c := range []struct {
		name    string
		stores  []Store
		regions []Region
		state   State
		want    []string // the problems, or the summary
	}{
		{"healthy", storesExcept(3), []Region{regionOn(1, "", "", 1, 2, 3)}, Healthy, []string{"the cluster is healthy: its region is fully replicated"}},
		{"one store", storesExcept(1), []Region{regionOn(1, "", "", 1)}, Healthy,
			[]string{"the cluster is healthy, but its region is on a single store, which must not fail"}},
		{"a fourth voter", storesExcept(4), []Region{regionOn(1, "", "m", 1, 2, 3, 4), regionOn(2, "m", "", 1, 2, 3)}, Healthy,
			[]string{"the cluster is healthy: all 2 regions are fully replicated"}},
		{"a retired store", storesExcept(4, 3), []Region{regionOn(1, "", "", 1, 2, 4)}, Healthy,
			[]string{"the cluster is healthy: its region is fully replicated"}},
		{"two of three", storesExcept(3, 2, 3), []Region{regionOn(1, "", "", 1, 2, 3).down(2, 3)}, Unavailable,
			[]string{"region 1 has no leader: 2 of 3 voters are down (S2, S3); start one of them again"}},
		{"four of five", storesExcept(5, 1, 2, 3, 4), []Region{regionOn(1, "", "", 1, 2, 3, 4, 5).down(1, 2, 3, 4)}, Unavailable,
			[]string{"region 1 has no leader: 4 of 5 voters are down (S1, S2, S3, S4); start 2 of them again"}},
		{"one of two", storesExcept(2, 2), []Region{regionOn(1, "", "", 1, 2).down(2)}, Unavailable,
			[]string{"region 1 has no leader: 1 of 2 voters is down (S2); start it again"}},
		{"the old half of a joint configuration", storesExcept(5, 2, 3), []Region{
			regionOn(1, "", "", 1).with(2, leaving).with(3, leaving).with(4, incoming).with(5, incoming).down(2, 3)}, Unavailable,
			[]string{"region 1 has no leader: 2 of 3 voters are down (S2, S3); start one of them again"}},
		{"many regions", storesExcept(3, 2, 3), many, Unavailable,
			[]string{"20 of 20 regions have no leader: 2 of 3 voters are down (S2, S3); start one of them again"}},
		{"other causes", storesExcept(6, 1, 2, 5), []Region{regionOn(1, "", "m", 1, 2, 3).down(1, 2), regionOn(2, "m", "", 4, 5, 6).down(5)}, Unavailable,
			[]string{"region 1 has no leader: 2 of 3 voters are down (S1, S2); start one of them again",
				"S5 is down, so region 2 lacks a replica; start it again, or replace it with `raftplay ctl replace 5 --with STORE`"}},
		{"a learner that repairs nothing", storesExcept(4, 3), []Region{regionOn(1, "", "", 1, 2, 3).with(4, learner).down(3)}, Degraded,
			[]string{"S3 is down, so region 1 lacks a replica; start it again, or replace it with `raftplay ctl replace 3 --with STORE`"}},
		{"one voter among four", storesExcept(4), []Region{regionOn(1, "", "m", 1), regionOn(2, "m", "", 1, 2, 3, 4)}, Degraded,
			[]string{"region 1 has only 1 voter, and most others have 4; add one with `raftplay ctl peer add STORE --region 1`"}},
		{"one voter among three and four", storesExcept(4), []Region{
			regionOn(1, "", "m", 1), regionOn(2, "m", "t", 1, 2, 3, 4), regionOn(3, "t", "", 1, 2, 3)}, Degraded,
			[]string{"region 1 has only 1 voter, and most others have at least 3; add one with `raftplay ctl peer add STORE --region 1`"}},
		{"a repair", storesExcept(4, 3), []Region{regionOn(1, "", "m", 1, 2, 3).with(4, incoming).down(3), regionOn(2, "m", "", 1, 2, 3).down(3)}, Degraded,
			[]string{"S3 is down, so regions 1 and 2 lack a replica; a new one is being added on S4"}},
		{"a learner that is down", storesExcept(4, 4), []Region{regionOn(1, "", "", 1, 2, 3).with(4, learner).down(4)}, Degraded,
			[]string{"S4 is down, but has only learners; start it again"}},
		{"a voter without data", storesExcept(4), []Region{regionOn(1, "", "m", 1, 2, 4).receiving(4), regionOn(2, "m", "", 1, 2, 4)}, Degraded,
			[]string{"region 1 lacks a replica until S4 has received the data"}},
		{"too few voters", storesExcept(3), []Region{regionOn(1, "", "m", 1, 2), regionOn(2, "m", "", 1, 2, 3)}, Degraded,
			[]string{"region 1 has only 2 voters, and most others have 3; add one with `raftplay ctl peer add STORE --region 1`"}},
		{"a gap", storesExcept(4, 4), []Region{regionOn(1, "", "c", 1, 2, 3), regionOn(3, "m", "", 1, 2, 3)}, Unavailable,
			[]string{`no store that answers has the region of the keys from "c" to "m"; S4 may have it, but must be started first`}},
		{"a store that only this client cannot reach", storesExcept(3, 2), []Region{regionOn(1, "", "", 1, 2, 3)}, Degraded,
			[]string{"S2 does not answer, although other stores reach it"}},
		{"no region", storesExcept(3, 1, 2), nil, Unavailable, []string{"no store that answers has the region of any key; S1 and S2 may have it, but must be started first"}},
		{"a slow disk", slow, []Region{regionOn(1, "", "", 1, 2, 3)}, Degraded, []string{"S1: the disk has been writing for 12s"}},
		{"a disk that hangs", slow, []Region{regionOn(1, "", "", 1, 2, 3).down(1)}, Degraded, []string{
			"S1 runs, but not all other stores hear from it, so region 1 lacks a replica; check its log, its disk and its network",
			"S1: the disk has been writing for 12s"}},
		{"an upgrade", upgrading, []Region{regionOn(1, "", "", 1, 2, 3)}, Healthy,
			[]string{"the stores run different versions, 1.0 (S1) and 1.1 (S2, S3): complete the upgrade"}},
	} {
		got := Check(c.stores, c.regions)
		texts := []string{got.Summary}
		for i, p := range got.Problems {
			if texts = append(texts[:i], p.Text); i == 0 && p.State > Healthy && p.Text != got.Summary {
				t.Errorf("%s: the summary %q is not the worst problem", c.name, got.Summary)
			}
		}
		if got.State != c.state || !slices.Equal(texts, c.want) {
			t.Errorf("%s: %v\n%s\nwant %v\n%s", c.name, got.State, strings.Join(texts, "\n"), c.state, strings.Join(c.want, "\n"))
		}
	}
}

// redundancyCase is a case of testdata/redundancy.json.
type redundancyCase struct {
	Name      string
	Regions   []struct{ Voters, Learners, Incoming, Leaving []uint64 } // with the ids 1, 2, …
	Down      []uint64                                                 // stores
	Receiving []uint64                                                 // stores whose replicas wait for their data
	// Lacking has the regions that lack a replica. Lost are the stores with a voter that does not work.
	Lacking []struct {
		Region uint64
		Lost   []uint64
	}
}

func TestThePageAgreesOnWhichRegionsLackAReplica(t *testing.T) {
	text, err := os.ReadFile("testdata/redundancy.json")
	if err != nil {
		t.Fatal(err)
	}
	var cases []redundancyCase
	if err := json.Unmarshal(text, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	for _, c := range cases {
		var regions []Region
		for i, members := range c.Regions {
			r := regionOn(uint64(i+1), strings.Repeat("m", i), strings.Repeat("m", i+1), members.Voters...)
			for role, storeIDs := range map[metapb.PeerRole][]uint64{learner: members.Learners, incoming: members.Incoming, leaving: members.Leaving} {
				for _, id := range storeIDs {
					r = r.with(id, role)
				}
			}
			regions = append(regions, r.down(c.Down...).receiving(c.Receiving...))
		}
		got, _ := shortages(regions)
		same := len(got) == len(c.Lacking)
		for i := 0; same && i < len(got); i++ {
			slices.Sort(got[i].lost)
			same = got[i].region.Region.GetId() == c.Lacking[i].Region && slices.Equal(got[i].lost, c.Lacking[i].Lost)
		}
		if !same {
			t.Errorf("%s: %+v, want %+v", c.Name, got, c.Lacking)
		}
	}
}
