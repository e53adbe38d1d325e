package api

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/server/internal/live/auth"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// repairer is a Store that takes part in repairs.
type repairer interface {
	Replicas(ctx context.Context) ([]*raftserverpb.ReplicaState, error)
	DeclareLost(ctx context.Context, storeIDs []uint64) error
	Rebuild(ctx context.Context, order *raftserverpb.RebuildOrder) error
}

type repairService struct {
	rpcpb.UnimplementedRepairServiceServer
	s     *Server
	store repairer
}

// asOperator does the work of a call if the caller has the operator's token.
func (r repairService) asOperator(ctx context.Context, work func() error) error {
	granted, err := r.s.authorize(ctx)
	if err != nil {
		return err
	}
	if granted < auth.Operate {
		return status.Error(codes.PermissionDenied, "a repair needs the operator's token")
	}
	if err := work(); err != nil {
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	return nil
}

// ListReplicas implements rpcpb.RepairServiceServer.
func (r repairService) ListReplicas(ctx context.Context, _ *rpcpb.ListReplicasRequest) (*rpcpb.ListReplicasResponse, error) {
	response := &rpcpb.ListReplicasResponse{}
	return response, r.asOperator(ctx, func() (err error) {
		response.Replicas, err = r.store.Replicas(ctx)
		return err
	})
}

// DeclareLost implements rpcpb.RepairServiceServer.
func (r repairService) DeclareLost(ctx context.Context, request *rpcpb.DeclareLostRequest) (*rpcpb.DeclareLostResponse, error) {
	return &rpcpb.DeclareLostResponse{}, r.asOperator(ctx, func() error { return r.store.DeclareLost(ctx, request.GetStoreIds()) })
}

// Rebuild implements rpcpb.RepairServiceServer.
func (r repairService) Rebuild(ctx context.Context, request *rpcpb.RebuildRequest) (*rpcpb.RebuildResponse, error) {
	return &rpcpb.RebuildResponse{}, r.asOperator(ctx, func() error { return r.store.Rebuild(ctx, request.GetOrder()) })
}
