package history

import (
	"strings"
	"testing"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
)

func TestARepairIsToldAndEndsTheOutageOfARegionThatItAbsorbs(t *testing.T) {
	s := newScript(2)
	s.refusing = []uint64{1, 2}
	s.kill(1, 100)
	s.kill(2, 100)
	whole := &metapb.Region{
		Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 2000, Version: 2000},
		Peers: []*metapb.Peer{{Id: 1003, StoreId: 3, Role: metapb.PeerRole_PEER_ROLE_VOTER}},
	}
	s.add(3, 200, &journalpb.Record{Kind: journalpb.RecordKind_RECORD_KIND_REPAIR, RegionId: 1, Region: whole, Index: 41})
	s.add(3, 200.01, &journalpb.Record{
		Kind: journalpb.RecordKind_RECORD_KIND_ROLE, RegionId: 1, Term: 3, Region: whole,
		Role: &journalpb.RoleChange{Role: leader, RoleBefore: candidate, TermBefore: 3, LeaderStore: 3},
	})
	told := s.tell(1000, 1, 2)
	const want = "An operator repaired region 1 from the replica on S3, whose log ended at entry 41: any later writes are lost."
	if all := spellAll(told); !strings.Contains(all, want) {
		t.Errorf("the history is\n%s", all)
	}
	for _, e := range told.Entries {
		if e.IsOngoing {
			t.Errorf("this has not ended: %s", spell(e.Sentences))
		}
	}
}
