package serve

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// recordedPage returns what the page of a release sent to its server, and the replies.
func recordedPage(t *testing.T, name string) (requests []*sessionpb.Request, replies map[uint64]*sessionpb.Reply) {
	t.Helper()
	file, err := os.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	decompressed, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	replies = map[uint64]*sessionpb.Reply{}
	for lines := json.NewDecoder(decompressed); ; {
		var message struct{ Request, Frame []byte }
		if err := lines.Decode(&message); err == io.EOF {
			return requests, replies
		} else if err != nil {
			t.Fatal(err)
		}
		request, frame := &sessionpb.Request{}, &sessionpb.Frame{}
		if err := proto.Unmarshal(message.Request, request); err != nil {
			t.Fatal(err)
		}
		if err := proto.Unmarshal(message.Frame, frame); err != nil {
			t.Fatal(err)
		}
		if request.GetAttach() != nil || len(request.GetCommands()) > 0 {
			requests = append(requests, request)
		}
		for _, r := range frame.GetReplies() {
			replies[r.GetCommandId()] = r
		}
	}
}

// TestThePageOfTheLastReleaseGetsTheSameReplies replays what a page sent when S3 was the leader.
func TestThePageOfTheLastReleaseGetsTheSameReplies(t *testing.T) {
	recordings, err := filepath.Glob("../../testdata/version-*/page.gz")
	if err != nil || len(recordings) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, name := range recordings {
		p, operator := serveAndAttach(t, "", "--election-ticks", "30")
		operator.makeLeader(3)
		v := dial(t, p, "api/live")
		requests, replies := recordedPage(t, name)
		for _, request := range requests {
			v.request(request)
			// A page only asks for the history once a frame has had it.
			v.until("the history", func() bool { return v.hasPast })
			for _, command := range request.GetCommands() {
				id := command.GetId()
				replied := func() bool { return v.replies[id] != nil }
				v.until("a reply", replied)
				for v.replies[id].GetAct().GetResponse().GetHeader().GetError().GetNotLeader() != nil { // on a busy machine
					operator.makeLeader(3)
					delete(v.replies, id)
					v.request(&sessionpb.Request{Commands: []*sessionpb.Command{command}})
					v.until("a reply", replied)
				}
				if got, want := essence(v.replies[id]), essence(replies[id]); !proto.Equal(got, want) {
					t.Errorf("%s: %v\ngets %v\nwant %v", name, command, got, want)
				}
			}
		}
		if len(replies) < 10 {
			t.Errorf("%s has only %d replies", name, len(replies))
		}
	}
}

// makeLeader transfers the leadership of the first region until a store has it.
func (v *testViewer) makeLeader(storeID uint64) {
	v.t.Helper()
	v.until("the leader", func() bool {
		if leader := v.leader(); leader != 0 && leader != storeID {
			v.act(proposal(&raftcmdpb.RaftCommandRequest{Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
				TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: storeID}}}}}))
		}
		return v.leader() == storeID
	})
}

// essence returns a reply without what differs between two clusters: terms, indexes, and the ids of operations, clients and
// new regions. Each cluster has its own history, so all that can be decoded count as equal.
func essence(r *sessionpb.Reply) *sessionpb.Reply {
	r = proto.CloneOf(r)
	if h := r.GetAct().GetResponse().GetHeader(); h != nil {
		h.Term, h.Index, h.Client, h.Sequence = 0, 0, 0, 0
	}
	if act := r.GetAct(); act != nil {
		act.OperationId = 0
	}
	if split := r.GetAct().GetResponse().GetAdmin().GetSplit(); split != nil {
		split.Right = nil
	}
	if past := r.GetPast(); len(past) > 0 && proto.Unmarshal(past, &journalpb.Past{}) == nil {
		r.Past = []byte("a history")
	}
	return r
}
