package clusters

import (
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// What a single device says about the members of a restored cluster does not count.
func TestARestoredClusterWaitsForAMajority(t *testing.T) {
	c := &Cluster{stores: map[uint64]*member{}}
	for id := range uint64(5) {
		c.insert(id + 1).joins = id >= 3
	}
	for i, want := range []struct {
		store    uint64
		majority bool
	}{{1, false}, {4, false}, {5, false}, {2, true}} {
		c.stores[want.store].link = &Link{running: true}
		if got := c.hasMajority(); got != want.majority {
			t.Errorf("step %d: %v", i, got)
		}
	}
}

// A device sends as its own store, whatever it says, and only as its newest start.
func TestOnlyMessagesOfTheStoreItselfAreRelayed(t *testing.T) {
	s := &Set{changed: make(chan struct{}, 1), links: map[string]*Link{}, members: map[string]*member{}}
	c := &Cluster{of: s, stores: map[uint64]*member{}, cut: map[[2]uint64]bool{}}
	connect := func(m *member) *Link {
		l := NewLink()
		l.device = m.device
		m.begin(l)
		<-l.frames // the welcome
		l.running = true
		return l
	}
	first, second := connect(c.add("1", false)), connect(c.add("2", false))
	message := func(from uint64) *rpcpb.StoreMessage {
		return &rpcpb.StoreMessage{StoreId: 2, Envelope: &rpcpb.MessageEnvelope{
			Id: 1, Message: &raftserverpb.RaftMessage{FromPeer: &metapb.Peer{StoreId: from}}}}
	}
	relayed := func(l *Link, m *rpcpb.StoreMessage) bool {
		before := len(second.frames)
		s.relay(l, m)
		return len(second.frames) > before
	}
	if !relayed(first, message(1)) {
		t.Error("a message was not relayed")
	}
	if relayed(first, message(3)) {
		t.Error("a message in another name was relayed")
	}
	if err := c.Cut([]*sessionpb.Link{{FromStore: 1, ToStore: 2, Cut: true}}); err != nil {
		t.Fatal(err)
	}
	if relayed(first, message(1)) || !first.unreachable[2] {
		t.Error("a message crossed a cut link")
	}
	_ = c.Cut([]*sessionpb.Link{{FromStore: 1, ToStore: 2}})
	s.drop(first)
	connect(c.stores[1])
	if relayed(first, message(1)) {
		t.Error("a message of an earlier start was relayed")
	}
	for range 2 * linkFramesMax {
		s.relay(c.stores[1].link, message(1)) // It never waits for a device that does not read.
	}
	if n := len(second.frames); n < linkFramesMax/2-10 || n > linkFramesMax/2 {
		t.Errorf("%d frames of one store wait for a device that does not read", n)
	}
	third := connect(c.add("3", false))
	if !relayed(third, message(3)) {
		t.Error("a flood of messages has kept out those of another store")
	}
}

func TestAClusterHasALimitOfData(t *testing.T) {
	d := &Data{pairs: map[string]int{}}
	put := func(key string, bytes int) []*raftcmdpb.Request {
		return []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: make([]byte, bytes)}}}}
	}
	remove := func(key string) []*raftcmdpb.Request {
		return []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}}}
	}
	d.keep(&raftcmdpb.Pair{Key: []byte("old"), Value: make([]byte, dataBytesMax/2)})
	for i, step := range []struct {
		requests []*raftcmdpb.Request
		want     error
	}{
		{put("a", dataBytesMax/4), nil},
		{put("b", dataBytesMax/4), errClusterFull},
		{put("a", dataBytesMax/4), nil},
		{put("a", dataBytesMax/8), nil},
		{put("b", dataBytesMax/4), nil},
		{put("c", dataBytesMax/4), errClusterFull},
		{remove("b"), nil},
		{put("c", dataBytesMax/4), nil},
		{put("d", dataBytesMax/2), errClusterFull},
		{remove("old"), nil},
		{put("d", dataBytesMax/2), nil},
	} {
		if err := d.add(step.requests); err != step.want {
			t.Errorf("step %d: %v", i, err)
		}
	}
}
