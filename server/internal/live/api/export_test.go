package api_test

import (
	"context"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A client that does not read its export holds one of the few places, until it stalls for too long or goes away.
func TestAStalledExportMakesRoomForOthers(t *testing.T) {
	const stallMax = time.Minute
	for name, want := range map[string]codes.Code{"because it takes too long": codes.Aborted, "because the client leaves": codes.Canceled} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := newManualStore()
				store.exported = slices.Repeat([]*rpcpb.ExportResponse{{Pairs: []*raftcmdpb.Pair{{Value: make([]byte, windowBytes)}}}}, 10)
				_, conn := serve(t, api.Config{Store: store, Limits: api.Limits{ExportsMax: 1, ExportStallMax: stallMax}})
				export := func(ctx context.Context) grpc.ServerStreamingClient[rpcpb.ExportResponse] {
					stream, err := rpcpb.NewCommandServiceClient(conn).Export(ctx, &rpcpb.ExportRequest{})
					must(t, err)
					return stream
				}
				readAll := func(stream grpc.ServerStreamingClient[rpcpb.ExportResponse]) (err error) {
					for err == nil {
						_, err = stream.Recv()
					}
					return err
				}
				ctx, leave := context.WithCancel(t.Context())
				defer leave()
				stalled := export(ctx)
				time.Sleep(stallMax - time.Second)
				wantStatus(t, "a second export", readAll(export(t.Context())), codes.ResourceExhausted, "the store has 1 exports in progress; the most is 1")
				if want == codes.Canceled {
					leave()
				} else {
					time.Sleep(time.Second)
				}
				synctest.Wait()
				if err := readAll(export(t.Context())); err != io.EOF {
					t.Errorf("the next export: %v", err)
				}
				wantStatus(t, "the stalled export", readAll(stalled), want, "")
			})
		})
	}
}

func TestAnExportWaitsForAClientThatSaysItIsReceiving(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const stallMax = time.Minute
		store := newManualStore()
		store.exported = slices.Repeat([]*rpcpb.ExportResponse{{Pairs: []*raftcmdpb.Pair{{Value: make([]byte, windowBytes)}}}}, 10)
		_, conn := serve(t, api.Config{Store: store, Limits: api.Limits{ExportStallMax: stallMax}})
		service := rpcpb.NewCommandServiceClient(conn)
		stream, err := service.Export(t.Context(), &rpcpb.ExportRequest{})
		must(t, err)
		for range 5 {
			time.Sleep(stallMax / 2)
			_, err := service.Describe(t.Context(), &rpcpb.DescribeRequest{Receiving: true, ReceivingExport: true})
			must(t, err)
		}
		for err == nil {
			_, err = stream.Recv()
		}
		if err != io.EOF {
			t.Error(err)
		}
	})
}
