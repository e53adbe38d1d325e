package api_test

import (
	"context"
	"errors"
	"iter"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	reflectionpb "google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"

	journalpb "raftplay/core/pb/journalpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/leaktest"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/auth"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

// manualStore is a Store whose responses the test sends, because these tests are about delays. Tests with real stores are in
// server/client.
type manualStore struct {
	mu    sync.Mutex
	calls []pendingCall
	came  chan struct{}
	// exported is what each export consists of.
	exported []*rpcpb.ExportResponse
}

type pendingCall struct {
	request *raftcmdpb.RaftCommandRequest
	respond func(*raftcmdpb.RaftCommandResponse)
}

func (d *manualStore) Propose(req *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.calls = append(d.calls, pendingCall{req, callback})
	d.came <- struct{}{}
}

// wait waits for n commands, and returns and removes them.
func (d *manualStore) wait(t *testing.T, n int) []pendingCall {
	t.Helper()
	for range n {
		select {
		case <-d.came:
		case <-time.After(time.Minute):
			t.Fatalf("fewer than %d commands have arrived", n)
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	calls := d.calls
	d.calls = nil
	return calls
}

func (*manualStore) Describe(uint64) *rpcpb.DescribeResponse {
	return &rpcpb.DescribeResponse{ClusterId: 7, StoreId: 1}
}

func (d *manualStore) Export([]byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	return func(yield func(*rpcpb.ExportResponse, error) bool) {
		for _, response := range d.exported {
			if !yield(response, nil) {
				return
			}
		}
	}
}

func (*manualStore) Watch(uint32) (api.Watcher, error) {
	return nil, errors.New("there is nothing to see")
}

func (*manualStore) ServeJournal(_ context.Context, _ *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error {
	return send(&journalpb.ReadResponse{StoreId: 1})
}

// windowBytes is how much a stream buffers for a client that does not read.
const windowBytes = 64 << 10

// serve starts a server, and returns it with a connection to it. That is in memory, so that tests about time can use synctest.
func serve(t *testing.T, cfg api.Config) (*api.Server, *grpc.ClientConn) {
	t.Helper()
	a, err := api.New(cfg)
	must(t, err)
	server := grpc.NewServer(cfg.Limits.ServerOptions()...)
	a.Register(server)
	listener := bufconn.Listen(windowBytes)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(listener)
	}()
	conn, err := grpc.NewClient("passthrough:///store", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(windowBytes),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return listener.DialContext(ctx) }))
	must(t, err)
	t.Cleanup(func() {
		_ = conn.Close()
		server.Stop()
		<-served
	})
	return a, conn
}

func newManualStore() *manualStore { return &manualStore{came: make(chan struct{}, 10_000)} }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(key, value string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: 1, Client: 5, Sequence: 6},
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{
			Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}},
	}
}

func get(key string) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{RegionId: 1},
		Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}},
	}
}

// answered returns a response with a number.
func answered(index uint64) *raftcmdpb.RaftCommandResponse {
	return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Index: index}}
}

func TestCallersWithoutTheRightTokenAreRefused(t *testing.T) {
	d := newManualStore()
	_, conn := serve(t, api.Config{Store: d, Tokens: auth.Fixed("viewer-token-0123456", "operator-token-01234")})
	service := rpcpb.NewCommandServiceClient(conn)
	readJournal := func(ctx context.Context) error {
		stream, err := rpcpb.NewJournalServiceClient(conn).Read(ctx, &journalpb.ReadRequest{})
		must(t, err)
		_, err = stream.Recv()
		return err
	}
	for _, c := range []struct{ authorization, want string }{
		{"", "this store requires a token"},
		{"Bearer viewer-token-0123457", "does not know the token"},
		{"Bearer ", "does not know the token"},
		{"Basic bG9v", "not of the kind `Bearer <token>`"},
	} {
		ctx := t.Context()
		if c.authorization != "" {
			ctx = metadata.AppendToOutgoingContext(ctx, "authorization", c.authorization)
		}
		_, err := service.Describe(ctx, &rpcpb.DescribeRequest{})
		wantStatus(t, c.authorization, err, codes.Unauthenticated, c.want)
		_, err = service.Command(ctx, &rpcpb.CommandRequest{Request: get("a")})
		wantStatus(t, c.authorization, err, codes.Unauthenticated, c.want)
		stream, err := service.Stream(ctx)
		must(t, err)
		_, err = stream.Recv()
		wantStatus(t, c.authorization, err, codes.Unauthenticated, c.want)
		watch, err := rpcpb.NewWatchServiceClient(conn).Watch(ctx)
		must(t, err)
		_, err = watch.Recv()
		wantStatus(t, c.authorization, err, codes.Unauthenticated, c.want)
		wantStatus(t, c.authorization, readJournal(ctx), codes.Unauthenticated, c.want)
	}
	viewer := metadata.AppendToOutgoingContext(t.Context(), "authorization", "bearer viewer-token-0123456")
	must(t, readJournal(viewer))
	described, err := service.Describe(viewer, &rpcpb.DescribeRequest{})
	if err != nil || described.GetStoreId() != 1 {
		t.Errorf("a viewer: %v, %v", described, err)
	}
	unary, err := service.Command(viewer, &rpcpb.CommandRequest{Request: put("a", "")})
	if err != nil || !strings.Contains(unary.GetResponse().GetHeader().GetError().GetMessage(), "a viewer's token allows only reading") || len(d.calls) > 0 {
		t.Errorf("a viewer writes: %v, %v", unary, err)
	}
	for _, bad := range []*auth.Tokens{auth.Fixed("15-bytes-of-it-", ""), auth.Fixed("one-and-the-same-token", "one-and-the-same-token")} {
		if _, err := api.New(api.Config{Store: d, Tokens: bad}); err == nil {
			t.Errorf("tokens %v are accepted", bad)
		}
	}
}

func wantStatus(t *testing.T, what string, err error, code codes.Code, text string) {
	t.Helper()
	if s := status.Convert(err); s.Code() != code || !strings.Contains(s.Message(), text) {
		t.Errorf("%q: %v, want %v with %q", what, err, code, text)
	}
}

func TestCloseEndsStreamsAndReportsNotServing(t *testing.T) {
	d := newManualStore()
	a, conn := serve(t, api.Config{Store: d})
	health := healthpb.NewHealthClient(conn)
	is, err := health.Check(t.Context(), &healthpb.HealthCheckRequest{})
	if err != nil || is.GetStatus() != healthpb.HealthCheckResponse_SERVING {
		t.Errorf("health: %v, %v", is, err)
	}
	stream, err := rpcpb.NewCommandServiceClient(conn).Stream(t.Context())
	must(t, err)
	must(t, stream.Send(&rpcpb.StreamRequest{Id: 1, Request: put("a", "")}))
	d.wait(t, 1)
	a.Close()
	_, err = stream.Recv()
	wantStatus(t, "a stream", err, codes.Unavailable, "the store is stopping")
	_, err = rpcpb.NewCommandServiceClient(conn).Command(t.Context(), &rpcpb.CommandRequest{Request: get("a")})
	wantStatus(t, "a call", err, codes.Unavailable, "the store is stopping")
	if is, err = health.Check(t.Context(), &healthpb.HealthCheckRequest{}); err != nil || is.GetStatus() != healthpb.HealthCheckResponse_NOT_SERVING {
		t.Errorf("health: %v, %v", is, err)
	}
}

func TestReflectionListsTheServices(t *testing.T) {
	_, conn := serve(t, api.Config{Store: newManualStore()})
	stream, err := reflectionpb.NewServerReflectionClient(conn).ServerReflectionInfo(t.Context())
	must(t, err)
	must(t, stream.Send(&reflectionpb.ServerReflectionRequest{
		MessageRequest: &reflectionpb.ServerReflectionRequest_ListServices{}}))
	listed, err := stream.Recv()
	must(t, err)
	var names []string
	for _, s := range listed.GetListServicesResponse().GetService() {
		names = append(names, s.GetName())
	}
	for _, want := range []string{"rpcpb.v1.CommandService", "rpcpb.v1.WatchService", "grpc.health.v1.Health"} {
		if !strings.Contains(strings.Join(names, " "), want) {
			t.Errorf("%s is not among %v", want, names)
		}
	}
}

func TestTooManyWatchersAreRefused(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Limits: api.Limits{WatchersMax: 1}})
	conn, err := grpc.NewClient("passthrough:///"+cluster.Address(1), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer conn.Close()
	watch := func() grpc.BidiStreamingClient[rpcpb.WatchRequest, rpcpb.WatchResponse] {
		stream, err := rpcpb.NewWatchServiceClient(conn).Watch(t.Context())
		must(t, err)
		must(t, stream.CloseSend()) // a watcher without requests gets events all the same
		return stream
	}
	first := watch()
	in, err := first.Recv()
	if err != nil || in.GetHello().GetStoreId() != 1 {
		t.Fatalf("%v, %v", in, err)
	}
	_, err = watch().Recv()
	wantStatus(t, "a second watcher", err, codes.ResourceExhausted, "the store has 1 watchers; the most is 1")

	_, conn = serve(t, api.Config{Store: newManualStore()})
	stream, err := rpcpb.NewWatchServiceClient(conn).Watch(t.Context())
	must(t, err)
	must(t, stream.Send(&rpcpb.WatchRequest{}))
	_, err = stream.Recv()
	wantStatus(t, "a store that shows nothing", err, codes.Unavailable, "there is nothing to see")
}
