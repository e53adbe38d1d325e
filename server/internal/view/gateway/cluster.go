package gateway

import (
	"context"
	"errors"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	journalpb "raftplay/core/pb/journalpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Cluster is what a Gateway needs from a cluster. Implementations must be safe for concurrent use.
type Cluster interface {
	// Stores lists all known stores of the cluster.
	Stores(ctx context.Context) ([]*rpcpb.StoreAddress, error)
	// Watch opens the event stream of a store, which ends with ctx. The first response has a hello.
	Watch(ctx context.Context, storeID uint64) (Stream, error)
	// Do executes a command on the given store, or wherever it belongs if storeID is 0. It fills in what the header lacks: the
	// region, its epoch, and, with store 0, a request ID. An error reported by a store is part of the response. If Do itself
	// returns an error, the outcome is unknown.
	Do(ctx context.Context, storeID uint64, request *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error)
	// ReplaceStore moves all regions from one store to another, as client.Client.ReplaceStore does.
	ReplaceStore(ctx context.Context, from, to uint64, report func(client.ReplaceProgress)) (moved int, err error)
}

// Stream is the event stream of one store. One goroutine calls Recv, another one RequestState and LimitRate.
type Stream interface {
	// Recv waits for the next response. The caller may keep and change it.
	Recv() (*rpcpb.WatchResponse, error)
	// RequestState asks for the state of the whole store. The event that reports it carries n, which must not be 0.
	RequestState(n uint64) error
	// LimitRate limits the events to perSecond. Once a second has reached the limit, the store sends nothing until rest has passed
	// since that second began, or until RequestState is called.
	LimitRate(perSecond uint32, rest time.Duration) error
	// Close ends the stream and makes a waiting Recv fail.
	Close()
}

// Operator does what only the process that runs the stores can do. The embedded cluster has one.
type Operator interface {
	// Crash stops a store at once, as if its process had crashed.
	Crash(storeID uint64) error
	Restart(storeID uint64) error
	// Cut cuts or restores each of the given links, as its cut field says. Other links do not change.
	Cut(links []*sessionpb.Link) error
}

// Host does what an Operator can only do if the stores run in the same process.
type Host interface {
	// AddStore starts a store without any replica, and returns its ID, which is at most StoresMax.
	AddStore(ctx context.Context) (storeID uint64, err error)
	StoresMax() int
	// CheckRuns returns an error if a store is down, or is not one of this process.
	CheckRuns(storeID uint64) error
	// Pause suspends a store until Resume or a crash. Its event stream stays open.
	Pause(storeID uint64) error
	Resume(storeID uint64) error
	// SetDelays slows down links and disks as the settings say, and ends all other delays. It ignores cuts and workloads.
	SetDelays(settings *sessionpb.SettingsChanged) error
}

// Load sends the commands of workloads to the cluster. The think time of a workload is the time between the starts of a client's commands.
type Load interface {
	// Set replaces the workloads. After an error, nothing has changed.
	Set(workloads []*sessionpb.Workload) error
	// Limits apply to all workloads together.
	Limits() (clients, commandsPerSecond uint32)
}

// NewClientCluster returns a Cluster that is reached through c. The caller still has to close c.
func NewClientCluster(c *client.Client) Cluster { return clientCluster{c} }

type clientCluster struct{ c *client.Client }

func (r clientCluster) Stores(ctx context.Context) ([]*rpcpb.StoreAddress, error) {
	observed, err := r.c.Stores(ctx)
	if err != nil {
		return nil, err
	}
	list := make([]*rpcpb.StoreAddress, len(observed))
	for i, s := range observed {
		list[i] = &rpcpb.StoreAddress{StoreId: s.ID, Address: s.Address}
	}
	return list, nil
}

func (r clientCluster) Watch(ctx context.Context, storeID uint64) (Stream, error) {
	stream, err := r.c.Watch(ctx, storeID, 0)
	if err != nil {
		return nil, err
	}
	return stream, nil
}

func (r clientCluster) ReadJournal(ctx context.Context, storeID uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error {
	return r.c.ReadJournal(ctx, storeID, request, receive)
}

func (r clientCluster) ReplaceStore(ctx context.Context, from, to uint64, report func(client.ReplaceProgress)) (int, error) {
	return r.c.ReplaceStore(ctx, from, to, report)
}

func (r clientCluster) Balance(ctx context.Context, request *sessionpb.Balance, report func(*sessionpb.BalanceProgress)) error {
	return r.c.Balance(ctx, request, report)
}

func (r clientCluster) Do(ctx context.Context, storeID uint64, request *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	var answer *raftcmdpb.RaftCommandResponse
	var err error
	if storeID == 0 {
		answer, err = r.c.Do(ctx, request)
	} else {
		answer, err = r.c.DoOnStore(ctx, storeID, request)
	}
	if refused, ok := errors.AsType[*client.NotApplied](err); ok {
		// The client's message also says whether it gave up, and after how long.
		e := &errorpb.Error{Message: refused.Error(), Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED, Reason: refused.StoreError.GetReason()}
		return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: e}}, nil
	}
	if unknown, ok := errors.AsType[*client.UnknownOutcome](err); ok {
		return nil, unknown.Cause // Returning an error already means that the outcome is unknown.
	}
	return answer, err
}
