package store

import (
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

func TestManualEncodingsMatchProtobuf(t *testing.T) {
	raftState := &raftserverpb.RaftLocalState{Term: 3, Vote: 102, Commit: 1 << 40, LastIndex: 1<<40 + 7}
	compareEncoding(t, encodeRaftState(raftState), raftState, &raftserverpb.RaftLocalState{})
	empty := &raftserverpb.RaftLocalState{}
	compareEncoding(t, encodeRaftState(empty), empty, &raftserverpb.RaftLocalState{})

	fixed := &raftserverpb.RaftApplyState{TruncatedIndex: 4, TruncatedTerm: 2, Voters: []uint64{101, 102, 300},
		Learners: []uint64{7}, VotersOutgoing: []uint64{8}, LearnersNext: []uint64{9}, AutoLeave: true}
	whole := proto.Clone(fixed).(*raftserverpb.RaftApplyState)
	whole.AppliedIndex, whole.ClientFloor, whole.SplitFloor = 12345, 99, 100
	compareEncoding(t, encodeApplyState(encode(fixed), 12345, sessionFloors{99, 100}), whole, &raftserverpb.RaftApplyState{})

	for _, resp := range []*raftcmdpb.RaftCommandResponse{
		{Header: &raftcmdpb.ResponseHeader{Client: 1 << 63, Sequence: 9, RegionId: 1, Term: 4, Index: 77,
			ReadMode: raftcmdpb.ReadMode_READ_MODE_LOG}, Responses: []*raftcmdpb.Response{putResponse, putResponse}},
		{Header: &raftcmdpb.ResponseHeader{Client: 5}, Responses: []*raftcmdpb.Response{
			{Response: &raftcmdpb.Response_Delete{Delete: &raftcmdpb.DeleteResponse{Found: true}}}, putResponse,
			{Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{Found: true, Value: []byte("v")}}}}},
		{Header: &raftcmdpb.ResponseHeader{}, CompareFailed: &raftcmdpb.CompareFailed{Position: 2, Key: []byte("k"), Found: true}},
	} {
		record := &raftserverpb.ClientRecord{Sequence: 9, Response: resp}
		compareEncoding(t, encodeClientRecord(&clientSession{sequence: 9}, resp), record, &raftserverpb.ClientRecord{})
		record.Key, record.OnlyKey = []byte("k"), true
		session := &clientSession{sequence: 9, key: record.Key, onlyKey: true}
		compareEncoding(t, encodeClientRecord(session, resp), record, &raftserverpb.ClientRecord{})
	}
}

func compareEncoding(t *testing.T, encoded []byte, want, into proto.Message) {
	t.Helper()
	if err := proto.Unmarshal(encoded, into); err != nil {
		t.Fatal(err)
	}
	if !proto.Equal(into, want) {
		t.Fatalf("got %v, want %v", into, want)
	}
}

func TestDecodeKeyInvertsEveryKindOfKey(t *testing.T) {
	for key, want := range map[string]DecodedKey{
		string(identKey):                           {Kind: KeyIdent},
		string(promiseKey):                         {Kind: KeyPromise},
		string(logKey(7, 300)):                     {Kind: KeyEntry, RegionID: 7, Number: 300},
		string(raftKey(7, raftSuffix)):             {Kind: KeyRaftState, RegionID: 7},
		string(raftKey(7, applySuffix)):            {Kind: KeyApplyState, RegionID: 7},
		string(raftKey(7, 0xff)):                   {Kind: KeyPeerBound, RegionID: 7},
		string(clientKey(7, 9)):                    {Kind: KeyClient, RegionID: 7, Number: 9},
		string(regionKey(7)):                       {Kind: KeyRegion, RegionID: 7},
		string(reservedKey(7)):                     {Kind: KeyReservedID, RegionID: 7},
		string(dataKey([]byte("k"))):               {Kind: KeyUser, UserKey: []byte("k")},
		string(stagedKey(7, nil)):                  {Kind: KeyStagedBound, RegionID: 7},
		string(stagedKey(7, clientKey(7, 9))):      {Kind: KeyClient, RegionID: 7, Number: 9, IsStaged: true},
		string(stagedKey(7, dataKey([]byte("k")))): {Kind: KeyUser, RegionID: 7, UserKey: []byte("k"), IsStaged: true},
		string(raftKey(7, logSuffix)):              {RegionID: 7},
		"":                                         {},
	} {
		if got := DecodeKey([]byte(key)); !reflect.DeepEqual(got, want) {
			t.Errorf("%x is decoded as %+v, want %+v", key, got, want)
		}
	}
}
