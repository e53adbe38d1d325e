package client

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"raftplay/core/repair"
	"raftplay/internal/text/words"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// RepairPlan says how keys are served again after stores have been lost for good.
type RepairPlan struct {
	repair.Plan
	// Lost and Survivors are stores, in ascending order.
	Lost, Survivors []uint64
}

// Code returns a short text that differs between plans. An operator confirms a plan with it.
func (p *RepairPlan) Code() string {
	digest := sha256.New()
	fmt.Fprint(digest, p.Lost)
	for _, order := range p.Orders {
		encoded, _ := proto.MarshalOptions{Deterministic: true}.Marshal(order)
		digest.Write(encoded)
	}
	return fmt.Sprintf("%x", digest.Sum(nil)[:4])
}

// InvalidRepair is the error of a repair whose list of lost stores does not fit the cluster.
type InvalidRepair struct{ error }

// PlanRepair returns the plan for the keys that have no majority without some stores. It changes nothing. All other stores must answer,
// because any of them may have newer data, or a region that still works.
//
// The stores cannot be asked at the same instant, and a region that moves meanwhile may seem to be missing. So it waits until two plans
// in a row are the same.
func (c *Client) PlanRepair(ctx context.Context, lost []uint64) (*RepairPlan, error) {
	var previous *RepairPlan
	reason := errors.New("the stores have not answered in time")
	for {
		plan, err := c.planRepairOnce(ctx, lost)
		switch {
		case err == nil && previous != nil && previous.Code() == plan.Code():
			return plan, nil
		case isPermanent(err) || errors.As(err, new(*InvalidRepair)):
			return nil, err
		case err != nil && ctx.Err() == nil:
			reason = err
		case err == nil && previous != nil:
			reason = errors.New("the replicas keep changing")
		}
		if previous = plan; c.sleep(ctx, pollInterval) != nil {
			return nil, reason
		}
	}
}

func (c *Client) planRepairOnce(ctx context.Context, lost []uint64) (*RepairPlan, error) {
	survivors, err := c.findSurvivors(ctx, lost)
	if err != nil {
		return nil, err
	}
	lists := make([][]*repair.Replica, len(survivors))
	err = c.callRepairServices(ctx, survivors, func(i int, service rpcpb.RepairServiceClient) error {
		response, err := service.ListReplicas(ctx, &rpcpb.ListReplicasRequest{})
		lists[i] = response.GetReplicas()
		return err
	})
	if err != nil {
		return nil, err
	}
	byStore := map[uint64][]*repair.Replica{}
	for i, id := range survivors {
		byStore[id] = lists[i]
	}
	plan, err := repair.NewPlan(byStore)
	if err != nil {
		return nil, err
	}
	return &RepairPlan{Plan: plan, Lost: slices.Sorted(slices.Values(lost)), Survivors: survivors}, nil
}

// findSurvivors returns the stores that are not lost. It fails if one of them does not answer, or if a lost one still takes part.
func (c *Client) findSurvivors(ctx context.Context, lost []uint64) (survivors []uint64, err error) {
	descriptions, err := c.discoverUntil(ctx, func(stores []storeDescription) bool {
		return len(stores) >= len(c.regions.addresses(c.cfg.Endpoints))
	})
	if err != nil {
		return nil, err
	}
	isKnown, isDeclared, isHeard := map[uint64]bool{}, map[uint64]bool{}, map[uint64]bool{}
	answers := map[uint64]bool{}
	for _, s := range descriptions {
		if !s.isUsable() {
			continue
		}
		answers[s.response.GetStoreId()] = true
		for _, other := range s.response.GetStores() {
			isKnown[other.GetStoreId()] = true
		}
		for _, id := range s.response.GetLostStores() {
			isKnown[id], isDeclared[id] = true, true
		}
		for _, id := range s.response.GetFacts().GetHeardStores() {
			isHeard[id] = true
		}
	}
	for _, id := range lost {
		switch {
		case !isKnown[id]:
			return nil, &InvalidRepair{fmt.Errorf("the cluster has no store %d", id)}
		case isDeclared[id]:
		case answers[id]:
			return nil, &InvalidRepair{fmt.Errorf("S%d is not lost: it answers", id)}
		case isHeard[id]:
			return nil, fmt.Errorf("S%d is not lost: other stores still hear from it", id)
		}
	}
	var silent []uint64
	for _, id := range slices.Sorted(maps.Keys(isKnown)) {
		if isDeclared[id] || slices.Contains(lost, id) {
			continue
		}
		if survivors = append(survivors, id); !answers[id] {
			silent = append(silent, id)
		}
	}
	if len(silent) > 0 {
		return nil, fmt.Errorf("there is no answer from %s, which may have newer data: start every store that you can, and name all others as lost",
			words.List(words.Stores(silent)))
	}
	return survivors, nil
}

// Repair carries out a plan. It can be interrupted: a new plan then has what is left to do.
func (c *Client) Repair(ctx context.Context, plan *RepairPlan) error {
	err := c.callRepairServices(ctx, plan.Survivors, func(_ int, service rpcpb.RepairServiceClient) error {
		_, err := service.DeclareLost(ctx, &rpcpb.DeclareLostRequest{StoreIds: plan.Lost})
		return err
	})
	if err != nil {
		return err
	}
	// Until now, a lost store could have come back for a moment, and changed a region.
	if again, err := c.PlanRepair(ctx, plan.Lost); err != nil {
		return err
	} else if again.Code() != plan.Code() {
		return errors.New("the replicas have changed since the plan was made")
	}
	for _, order := range plan.Orders {
		err := c.callRepairServices(ctx, []uint64{order.GetReplica().GetStoreId()}, func(_ int, service rpcpb.RepairServiceClient) error {
			_, err := service.Rebuild(ctx, &rpcpb.RebuildRequest{Order: order})
			// A replica that is to be discarded may have met the new region, and left by itself.
			if len(order.GetRegions()) == 0 && status.Code(err) == codes.FailedPrecondition {
				return nil
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// callRepairServices calls some stores at the same time, and returns the first error.
func (c *Client) callRepairServices(ctx context.Context, storeIDs []uint64, call func(i int, service rpcpb.RepairServiceClient) error) error {
	failures := make([]error, len(storeIDs))
	inParallel(len(storeIDs), healthChecksMax, func(i int) {
		failures[i] = c.callRepairService(ctx, storeIDs[i], func(service rpcpb.RepairServiceClient) error { return call(i, service) })
	})
	for _, err := range failures {
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *Client) callRepairService(ctx context.Context, storeID uint64, call func(rpcpb.RepairServiceClient) error) error {
	address, err := c.storeAddress(ctx, storeID)
	if err != nil {
		return err
	}
	conn, err := c.connTo(address)
	if err != nil {
		return err
	}
	switch err := call(rpcpb.NewRepairServiceClient(conn.conn)); status.Code(err) {
	case codes.OK:
		return nil
	case codes.Unimplemented:
		return &rpcError{codes.Unimplemented, fmt.Sprintf("S%d cannot take part in a repair: upgrade it first", storeID)}
	default:
		return describeRPCError(address, err)
	}
}
