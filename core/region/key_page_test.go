package region

import (
	"encoding/binary"
	"errors"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestAPageEndsAfterManyEmptyRegions(t *testing.T) {
	scans := uint16(0)
	scanEmpty := func(start, _ []byte, _ int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
		scans++
		return &raftcmdpb.ScanResponse{}, &metapb.Region{StartKey: start, EndKey: binary.BigEndian.AppendUint16(nil, scans)}, nil
	}
	page, err := ReadKeyPage(&sessionpb.GetKeys{KeysMax: 1}, 2, scanEmpty)
	if err != nil || scans != pageScansMax || binary.BigEndian.Uint16(page.GetNextKey()) != scans {
		t.Errorf("after %d scans, the page is %v: %v", scans, page, err)
	}
}

func TestOnlyAPageThatLacksKeysReportsAnUnreadableRegion(t *testing.T) {
	scanOnlyFirst := func(start, _ []byte, _ int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
		if len(start) > 0 {
			return nil, &metapb.Region{StartKey: start, EndKey: []byte("x")}, errors.New("no leader")
		}
		return &raftcmdpb.ScanResponse{Pairs: []*raftcmdpb.Pair{{Key: []byte("a")}}}, &metapb.Region{EndKey: []byte("m")}, nil
	}
	for keysMax, want := range map[uint32]struct{ problem, next string }{1: {"", "m"}, 2: {"no leader", "x"}} {
		page, err := ReadKeyPage(&sessionpb.GetKeys{KeysMax: keysMax}, 2, scanOnlyFirst)
		if err != nil || len(page.GetRows()) != 1 || page.GetProblem() != want.problem || string(page.GetNextKey()) != want.next {
			t.Errorf("the page of up to %d keys is %v: %v", keysMax, page, err)
		}
	}
}
