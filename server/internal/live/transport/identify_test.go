package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"raftplay/internal/testing/loopback"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// identifier answers Identify as store 2.
type identifier struct {
	rpcpb.UnimplementedPeerServiceServer
}

func (identifier) Identify(ctx context.Context, request *rpcpb.IdentifyRequest) (*rpcpb.IdentifyResponse, error) {
	if err := CheckCaller(ctx, request.GetCaller().GetStoreId()); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	return &rpcpb.IdentifyResponse{Callee: &rpcpb.StoreIdentity{StoreId: 2}}, nil
}

func TestIdentifyChecksTheCertificatesOfBothStores(t *testing.T) {
	a := newAuthority(t, "ours")
	of := func(name string, id uint64) TLSFiles {
		return a.sign(name, func(c *x509.Certificate) { c.URIs = []*url.URL{StoreURI(id)} })
	}
	ctx, cancel := context.WithTimeout(t.Context(), testTimeout)
	defer cancel()
	for name, c := range map[string]struct {
		client, server, to uint64
		want               string
	}{
		"both match": {1, 2, 2, ""},
		"both match, and the caller only knows the address":    {1, 2, 0, ""},
		"the caller is another store":                          {3, 2, 2, "the certificate belongs to raftplay://store/3, not to S1"},
		"the server is another store":                          {1, 4, 2, "the certificate belongs to raftplay://store/4, not to S2"},
		"the server is another store than the one it poses as": {1, 4, 0, "the certificate belongs to raftplay://store/4, not to S2"},
	} {
		t.Run(name, func(t *testing.T) {
			client, _ := load(t, of("client", c.client))
			_, serverTLS := load(t, of("server", c.server))
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			must(t, err)
			server := grpc.NewServer(grpc.Creds(credentials.NewTLS(serverTLS)))
			rpcpb.RegisterPeerServiceServer(server, identifier{})
			served := make(chan struct{})
			go func() { defer close(served); _ = server.Serve(listener) }()
			defer func() { server.Stop(); <-served }()
			response, err := Identify(ctx, listener.Addr().String(), c.to, client, &rpcpb.StoreIdentity{StoreId: 1})
			if c.want == "" && (err != nil || response.GetCallee().GetStoreId() != 2) || c.want != "" && (err == nil || err.Error() != c.want) {
				t.Errorf("%v, %v; want %q", response, err, c.want)
			}
		})
	}
}

// Version 0.1 has no Identify, and up to 0.2, stores send their messages on the stream that is now a ping.
func TestStoresWithTheCallsOfEarlyVersionsAreToldToUpgrade(t *testing.T) {
	const advice = "upgrade the cluster to 0.4 first"
	two := newTestStore(t, 2, setup{})
	if _, err := Identify(t.Context(), two.address, 2, nil, &rpcpb.StoreIdentity{StoreId: 1}); err == nil || !strings.Contains(err.Error(), advice) {
		t.Errorf("a store without Identify: %v", err)
	}

	conn, err := grpc.NewClient("passthrough:///"+two.address, grpc.WithTransportCredentials(insecure.NewCredentials()))
	must(t, err)
	defer conn.Close()
	stream, err := rpcpb.NewPeerServiceClient(conn).Send(t.Context())
	must(t, err)
	must(t, stream.Send(&rpcpb.SendRequest{Header: validHeader()}))
	must(t, stream.SendMsg(&rpcpb.CarryRequest{Messages: []*rpcpb.MessageEnvelope{message(1, 2, 1, 0)}})) // It has the same fields.
	if _, err := stream.CloseAndRecv(); err == nil || !strings.Contains(err.Error(), advice) || two.inbox.len() > 0 {
		t.Errorf("a message on a ping's stream: %v, and %d have arrived", err, two.inbox.len())
	}
}

func TestARefusedStartLosesItsStreamAndTheNextStartIsAccepted(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	raw, header := dial(t, two), validHeader()
	header.FromStart = 5
	stream, err := raw.client.Carry(raw.ctx)
	must(t, err)
	must(t, sendHeader(stream, &rpcpb.CarryRequest{Header: header}))

	two.server.RefuseStart(1, 5, errors.New("it is too old"))
	must(t, stream.Send(&rpcpb.CarryRequest{Messages: []*rpcpb.MessageEnvelope{message(1, 2, 1, 0)}}))
	_, ended := stream.Recv()
	for _, err := range []error{ended, raw.send(header, message(1, 2, 2, 0))} {
		if status.Convert(err).Message() != "it is too old" {
			t.Errorf("the stream ends with %v", err)
		}
	}

	header.FromIncarnation, header.FromStart = 2, 7
	must(t, raw.send(header, message(1, 2, 3, 0)))
	if got := two.inbox.ids(1); !slices.Equal(got, []uint64{3}) {
		t.Errorf("the inbox received %v", got)
	}
}

func TestAStoreWithoutMessagesIsTriedRarelyUntilThereIsOne(t *testing.T) {
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback.Host(), "0"))
	must(t, err)
	address := listener.Addr().String()
	var attempts atomic.Int64
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			attempts.Add(1)
			_ = conn.Close()
		}
	}()
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: address}, limits: Limits{
		BackoffMin: time.Millisecond, BackoffMax: time.Millisecond, IdleBackoff: time.Hour}})
	eventually(t, "it has been tried often enough", func() bool { return attempts.Load() >= unwantedAttemptsMax })
	_ = listener.Close()
	<-closed
	newTestStore(t, 2, setup{listen: address, incarnation: 1})
	_ = one.transport.Send(2, message(1, 2, 1, 0)) // It is refused, but opens a connection.
	one.awaitConnected(2)
}
