package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/status"

	"raftplay/server/loopback"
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

func TestAStoreOfAnEarlierVersionIsConnectedWithoutIdentify(t *testing.T) {
	two := newTestStore(t, 2, setup{ignoresAddresses: true})
	if _, err := Identify(t.Context(), two.address, 2, nil, &rpcpb.StoreIdentity{StoreId: 1}); !errors.Is(err, ErrEarlierVersion) {
		t.Errorf("the error is %v", err)
	}
	one, err := Open(Config{
		ClusterID: testCluster, StoreID: 1, Incarnation: 1, DiskID: 5, Address: "127.0.0.1:1", Addresses: map[uint64]string{2: two.address},
		Identity:   func() *rpcpb.StoreIdentity { return &rpcpb.StoreIdentity{StoreId: 1} },
		OnIdentity: func(uint64, *rpcpb.IdentifyResponse) error { return errors.New("there was a response") },
		Limits:     patient(Limits{}),
	})
	must(t, err)
	defer one.Close()
	eventually(t, "S1 is connected", func() bool { return one.Status()[0].Connected })
	must(t, one.Send(2, message(1, 2, 1, 0)))
	eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, 1) })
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
