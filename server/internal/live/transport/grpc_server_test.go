package transport

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// The refused store reports the reason, and both sides log it once despite many attempts.
func TestARefusedStoreLearnsTheReason(t *testing.T) {
	for name, c := range map[string]struct {
		id      uint64 // of the sender
		to      uint64 // the store that the sender expects; the server is S2 of cluster 7
		differs setup
		want    string
	}{
		"from another cluster":                    {1, 2, setup{cluster: 8}, "this store belongs to cluster 7, not to cluster 8"},
		"for another store":                       {1, 3, setup{}, "this is S2, not S3"},
		"from an older incarnation":               {4, 2, setup{incarnation: 4, address: "b:1"}, `S4 has been restarted: its incarnation 5 is at "a:1", and this is incarnation 4 at "b:1"`},
		"from two processes with one incarnation": {4, 2, setup{incarnation: 5, address: "b:1"}, `two processes run as S4: its incarnation 5 is at "a:1" and at "b:1"`},
	} {
		t.Run(name, func(t *testing.T) {
			two := newTestStore(t, 2, setup{})
			raw := dial(t, two)
			err := raw.send(&rpcpb.StreamHeader{ClusterId: 7, FromStore: 4, ToStore: 2, FromIncarnation: 5, FromAddress: "a:1"})
			must(t, err)
			c.differs.known, c.differs.limits = map[uint64]string{c.to: two.address}, fastRetries()
			one := newTestStore(t, c.id, c.differs)
			eventually(t, "it is refused three times", func() bool { return two.server.Stats().Refused >= 3 })
			state := one.status(c.to)
			if state.Connected || state.Connects != 0 || state.LastError != c.want {
				t.Errorf("the status is %+v, not %q", state, c.want)
			}
			err = one.transport.Send(c.to, message(c.id, c.to, 1, 0))
			if want := fmt.Sprintf("S%d is not connected: %s", c.to, c.want); err == nil || err.Error() != want {
				t.Errorf("a message is refused: %v", err)
			}
			if here, there := one.log.count(c.want), two.log.count(c.want); here != 1 || there != 1 {
				t.Errorf("the sender logged it %d times, the receiver %d times", here, there)
			}
		})
	}
}

// rawClient sends requests that a Transport would not send.
type rawClient struct {
	t      testing.TB
	ctx    context.Context
	client rpcpb.LinkServiceClient
}

func dial(t testing.TB, to *testStore) rawClient {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+to.address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	return rawClient{t, ctx, rpcpb.NewLinkServiceClient(conn)}
}

// send sends messages on a new stream, and returns the error with which that ends.
func (r rawClient) send(e *rpcpb.StreamHeader, envelopes ...*rpcpb.MessageEnvelope) error {
	stream, err := r.client.Carry(r.ctx)
	must(r.t, err)
	must(r.t, stream.Send(&rpcpb.CarryRequest{Header: e, Messages: envelopes}))
	must(r.t, stream.CloseSend())
	if _, err := stream.Recv(); err != io.EOF {
		return err
	}
	return nil
}

func validHeader() *rpcpb.StreamHeader {
	return &rpcpb.StreamHeader{ClusterId: testCluster, FromStore: 1, ToStore: 2, FromIncarnation: 1, FromAddress: "a:1"}
}

func TestAnInvalidStreamHeaderIsRefused(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	r := dial(t, two)
	for want, spoil := range map[string]func(*rpcpb.StreamHeader) *rpcpb.StreamHeader{
		"the stream has no header":                 func(*rpcpb.StreamHeader) *rpcpb.StreamHeader { return nil },
		"the header of the stream has no store id": func(e *rpcpb.StreamHeader) *rpcpb.StreamHeader { e.FromStore = 0; return e },
		"the sender has this store's own id, S2: another process uses the same id, or the store lists its own address as another store's": func(e *rpcpb.StreamHeader) *rpcpb.StreamHeader {
			e.FromStore = 2
			return e
		},
		"the header of the stream has no incarnation of S1": func(e *rpcpb.StreamHeader) *rpcpb.StreamHeader { e.FromIncarnation = 0; return e },
		"the address of S1 is longer than 300 bytes": func(e *rpcpb.StreamHeader) *rpcpb.StreamHeader {
			e.FromAddress = strings.Repeat("a", 301)
			return e
		},
	} {
		err := r.send(spoil(validHeader()), message(1, 2, 1, 0))
		if status.Code(err) != codes.FailedPrecondition || status.Convert(err).Message() != want {
			t.Errorf("%v, not %s", err, want)
		}
	}
	if two.inbox.len() != 0 {
		t.Errorf("%d messages arrived on refused streams", two.inbox.len())
	}
}

func TestAStreamWithoutAHeaderTimesOut(t *testing.T) {
	two := newTestStore(t, 2, setup{serverLimits: Limits{ConnectTimeout: 10 * time.Millisecond}})
	stream, err := dial(t, two).client.Carry(context.Background())
	must(t, err)
	err = stream.RecvMsg(&rpcpb.CarryResponse{})
	if want := "the stream had no header within 10ms"; status.Convert(err).Message() != want {
		t.Errorf("%v, not %s", err, want)
	}
}

// invalidMessages returns messages that store 2 must reject on a stream of store 1.
func invalidMessages() map[string]*rpcpb.MessageEnvelope {
	change := func(spoil func(*rpcpb.MessageEnvelope)) *rpcpb.MessageEnvelope {
		p := message(1, 2, 1, 10)
		spoil(p)
		return p
	}
	return map[string]*rpcpb.MessageEnvelope{
		"it has no id":                                   change(func(p *rpcpb.MessageEnvelope) { p.Id = 0 }),
		"it is empty":                                    change(func(p *rpcpb.MessageEnvelope) { p.Message = nil }),
		"it has 2033 bytes":                              message(1, 2, 1, 2_000),
		"it is from S3, on a stream from S1":             message(3, 2, 1, 0),
		"it is from S0, on a stream from S1":             change(func(p *rpcpb.MessageEnvelope) { p.Message.FromPeer = nil }),
		"it is for S3, and this is S2":                   message(1, 3, 1, 0),
		"it has no content":                              change(func(p *rpcpb.MessageEnvelope) { p.Message.Message = nil }),
		"it has both a raft message and another content": change(func(p *rpcpb.MessageEnvelope) { p.Message.Extra = &raftserverpb.RaftMessage_Hibernate{} }),
		"snapshot chunks, and nothing else":              chunk(1, 2, 1, 0),
		"its raft message does not parse":                change(func(p *rpcpb.MessageEnvelope) { p.Message.Message = []byte{0x0a, 0xff} }),
		"its raft message does not parse too":            change(func(p *rpcpb.MessageEnvelope) { p.Message.Message = []byte{0} }),
	}
}

func TestInvalidMessagesAreDroppedAndCounted(t *testing.T) {
	two := newTestStore(t, 2, setup{serverLimits: Limits{MessageBytesMax: 1_000}})
	r := dial(t, two)
	bad := uint64(0)
	for want, p := range invalidMessages() {
		if err := r.send(validHeader(), p, message(1, 2, 77, 0)); err != nil {
			t.Errorf("%s: the stream ended: %v", want, err)
		}
		bad++
		if n := two.log.count(strings.TrimSuffix(want, " too")); n == 0 {
			t.Errorf("it was not logged that %s: %q", want, two.log.lines)
		}
		if s := two.server.Stats(); s.Invalid != bad || s.Delivered != bad {
			t.Errorf("%s: counted %+v", want, s)
		}
	}
	if got := slices.Compact(two.inbox.ids(1)); !slices.Equal(got, []uint64{77}) {
		t.Errorf("the inbox received %v", got)
	}
}

func TestTooManyInvalidMessagesEndTheStream(t *testing.T) {
	for name, request := range map[string]*rpcpb.CarryRequest{
		"that it is from S3, on a stream from S1": {Messages: []*rpcpb.MessageEnvelope{message(3, 2, 1, 0)}},
		"that the request is empty":               {},
	} {
		two := newTestStore(t, 2, setup{})
		stream, err := dial(t, two).client.Carry(context.Background())
		must(t, err)
		must(t, stream.Send(&rpcpb.CarryRequest{Header: validHeader()}))
		for err == nil {
			err = stream.Send(request)
		}
		err = stream.RecvMsg(&rpcpb.CarryResponse{})
		want := "more than 100 messages of this stream are invalid; the last one: " + strings.TrimPrefix(name, "that ")
		if status.Code(err) != codes.FailedPrecondition || status.Convert(err).Message() != want {
			t.Errorf("%v, not %s", err, want)
		}
		if s := two.server.Stats(); s.Invalid != invalidMessagesMax+1 {
			t.Errorf("counted %+v", s)
		}
		if n := two.log.count("dropped"); n != 1 {
			t.Errorf("it was logged %d times", n)
		}
	}
}

func TestARequestWithTooManyMessagesIsRefused(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	err := dial(t, two).send(validHeader(), make([]*rpcpb.MessageEnvelope, requestMessagesMax+1)...)
	if want := "the request has 4097 messages; the limit is 4096"; status.Convert(err).Message() != want {
		t.Errorf("%v, not %s", err, want)
	}
}

func TestAMessageTooLargeForTheServerBreaksTheConnection(t *testing.T) {
	two := newTestStore(t, 2, setup{serverLimits: Limits{MessageBytesMax: 1_000, BatchBytesMax: 1_000}})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	one.awaitConnected(2)
	must(t, one.transport.Send(2, message(1, 2, 1, 1<<20)))
	eventually(t, "the connection breaks", func() bool { return strings.Contains(one.status(2).LastError, "larger than max") })
	<-one.unreachable
	one.awaitConnected(2)
	must(t, one.transport.Send(2, message(1, 2, 2, 0)))
	eventually(t, "messages arrive again", func() bool { return two.inbox.has(1, 2) })
	if two.inbox.has(1, 1) {
		t.Error("a message arrived that is too large")
	}
}

func TestARestartedStoreEndsTheStreamsOfItsOldIncarnation(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	old := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	old.awaitConnected(2)
	newer := newTestStore(t, 1, setup{incarnation: 2, known: map[uint64]string{2: two.address}})
	newer.awaitConnected(2)
	_ = old.transport.Send(2, message(1, 2, 1, 0))
	eventually(t, "the older one is refused", func() bool {
		return strings.HasPrefix(old.status(2).LastError, "S1 has been restarted: ")
	})
	must(t, newer.transport.Send(2, message(1, 2, 2, 0)))
	eventually(t, "the message of the newer one has arrived", func() bool { return two.inbox.has(1, 2) })
	if two.inbox.has(1, 1) {
		t.Error("a message of the older incarnation arrived after the newer one had connected")
	}
}

func TestAServerAcceptsALimitedNumberOfStores(t *testing.T) {
	two := newTestStore(t, 2, setup{serverLimits: Limits{StoresMax: 3}})
	r := dial(t, two)
	for id := range uint64(10) {
		e := validHeader()
		e.FromStore = 10 + id
		err := r.send(e)
		want := ""
		if id >= 3 {
			want = fmt.Sprintf("S%d is one store too many: the limit is 3", e.FromStore)
		}
		if got := status.Convert(err); err != nil && got.Message() != want || err == nil && want != "" {
			t.Errorf("S%d: %v, not %s", e.FromStore, err, want)
		}
	}
	if n := two.log.count("one store too many"); n != 3 {
		t.Errorf("refused stores were logged %d times", n)
	}
}
