package client

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// stallingStore is one of two stores. S1 claims to lead, but reads no commands. S2 answers them, but sends nothing in its first export.
type stallingStore struct {
	rpcpb.UnimplementedCommandServiceServer
	id      uint64
	exports atomic.Int64
}

func stallingRegion() *metapb.Region {
	return &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}, Peers: []*metapb.Peer{{Id: 1, StoreId: 1}, {Id: 2, StoreId: 2}}}
}

func (s *stallingStore) Describe(context.Context, *rpcpb.DescribeRequest) (*rpcpb.DescribeResponse, error) {
	r := stallingRegion()
	return &rpcpb.DescribeResponse{
		ClusterId: 1, StoreId: s.id, Regions: []*rpcpb.RegionInfo{{Region: r, Leader: r.Peers[0], Term: 1}},
		Version: strings.Repeat("v", pingBytesMax), // as long as the addresses of many stores
	}, nil
}

func (s *stallingStore) Stream(stream grpc.BidiStreamingServer[rpcpb.StreamRequest, rpcpb.StreamResponse]) error {
	for s.id == 2 {
		in, err := stream.Recv()
		if err == nil {
			response := &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Region: stallingRegion()}, Responses: []*raftcmdpb.Response{{}}}
			err = stream.Send(&rpcpb.StreamResponse{Id: in.GetId(), Response: response})
		}
		if err != nil {
			return err
		}
	}
	<-stream.Context().Done()
	return nil
}

func (s *stallingStore) Export(_ *rpcpb.ExportRequest, stream grpc.ServerStreamingServer[rpcpb.ExportResponse]) error {
	if s.exports.Add(1) == 1 {
		<-stream.Context().Done()
	}
	return nil
}

// withStallingStores runs a test on virtual time. Its context ends after three attempts.
func withStallingStores(t *testing.T, streamsMax uint32, test func(context.Context, *testing.T, *Client)) {
	synctest.Test(t, func(t *testing.T) {
		names, listeners := []string{"s1", "s2"}, map[string]*bufconn.Listener{}
		for i, name := range names {
			listener, server := bufconn.Listen(1<<16), grpc.NewServer(grpc.MaxConcurrentStreams(streamsMax))
			listeners[name] = listener
			rpcpb.RegisterCommandServiceServer(server, &stallingStore{id: uint64(i + 1)})
			go func() { _ = server.Serve(listener) }()
			defer server.Stop()
		}
		c, err := Open(Config{Endpoints: names, Dial: func(ctx context.Context, name string) (net.Conn, error) { return listeners[name].DialContext(ctx) }})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 3*c.cfg.AttemptTimeout)
		defer cancel()
		test(ctx, t, c)
	})
}

func TestCommandsGoToAnotherStoreIfOneStopsReading(t *testing.T) {
	withStallingStores(t, 10, func(ctx context.Context, t *testing.T, c *Client) {
		var puts sync.WaitGroup
		for _, bytes := range []int{512 << 10, 512 << 10, 512 << 10, 512 << 10, 1} {
			puts.Go(func() {
				if err := c.Put(ctx, []byte("k"), make([]byte, bytes)); err != nil {
					t.Errorf("a put of %d bytes: %v", bytes, err)
				}
			})
			synctest.Wait()
		}
		puts.Wait()
	})
}

func TestAnExportStartsOverIfItsStoreFallsSilent(t *testing.T) {
	withStallingStores(t, 10, func(ctx context.Context, t *testing.T, c *Client) {
		if err := c.Export(ctx, nil, func(*rpcpb.ExportResponse) error { return nil }); err != nil {
			t.Error(err)
		}
	})
}

func TestAWatchTimesOutIfAStoreAllowsNoMoreStreams(t *testing.T) {
	withStallingStores(t, 1, func(ctx context.Context, t *testing.T, c *Client) {
		if _, err := c.StoreStats(ctx, 2); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		if _, err := c.Watch(ctx, 2, 0); !errors.Is(err, errNoAnswer) || time.Since(began) != c.cfg.ConnectTimeout {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}
