package cluster

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"raftplay/core"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/cmderr"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/health"
	"raftplay/server/internal/live/node"
	"raftplay/server/internal/live/transport"
	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// peerService serves other stores. While the store waits to belong to a cluster, only Identify works.
type peerService struct {
	rpcpb.UnimplementedPeerServiceServer
	s *Store
}

func (p peerService) Send(stream grpc.ClientStreamingServer[rpcpb.SendRequest, rpcpb.SendResponse]) error {
	return p.s.receiver.Send(stream)
}

// admissionPause is how long a member that asks a waiting store may have to wait. It is shorter than transport.Limits.ConnectTimeout.
const admissionPause = time.Second

// Identify implements rpcpb.PeerServiceServer.
func (p peerService) Identify(ctx context.Context, request *rpcpb.IdentifyRequest) (*rpcpb.IdentifyResponse, error) {
	s, caller := p.s, request.GetCaller()
	id := caller.GetStoreId()
	switch {
	case request.GetToStore() != 0 && request.GetToStore() != s.cfg.StoreID:
		return nil, status.Errorf(codes.FailedPrecondition, "this is S%d, not S%d", s.cfg.StoreID, request.GetToStore())
	case id == 0 || id > disk.StoreIDMax || caller.GetDiskId() == 0 || len(caller.GetStores()) > disk.StoreIDMax:
		return nil, status.Error(codes.InvalidArgument, "the caller does not say who it is")
	}
	if err := transport.CheckCaller(ctx, id); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	s.identify(connlimit.Member)(ctx)
	if s.admission != nil {
		response := s.admission.respond(caller)
		if response != nil && caller.GetMember() {
			// The call has made this store ask the member, which probably admits it at once.
			select {
			case <-s.admission.admitted:
				response = nil
			case <-ctx.Done():
			case <-time.After(admissionPause):
			}
		}
		if response != nil {
			return response, nil
		}
	}
	// A refused store must not be taken for the original, nor let others join. It still answers members, which may accept it again.
	if err := s.displaced(); err != nil && (!caller.GetMember() || s.isDuplicate()) {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	if caller.GetMember() {
		if err := s.awaitService(ctx); err != nil {
			return nil, err
		}
	}
	response, err := s.meet(ctx, caller)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	response.Callee = s.identity()
	return response, nil
}

// meet decides whether to accept a store that has said who it is, in a request or a response. Only then is anything learned from it.
func (s *Store) meet(ctx context.Context, other *rpcpb.StoreIdentity) (*rpcpb.IdentifyResponse, error) {
	id, known := other.GetStoreId(), s.registry.snapshot()
	if known.accepts(other) {
		if refusal, err := s.refuseCopy(ctx, &known, other); refusal != nil || err != nil {
			return refusal, err
		}
		if recordOf(other, s.cfg.StoreID).GetDiskId() == lostDisk {
			return nil, cmp.Or(s.acceptLoss(), errRefused(declaredLost))
		}
		s.noteMember(id)
		s.hearFacts(other)
		// A store that is connected speaks for itself: the other one may have taken a copy for it.
		for _, third := range other.GetStores() {
			if third.GetStoreId() != id && s.receiver.IsConnected(third.GetStoreId()) {
				third.Address = ""
			}
		}
	} else if other.GetMember() && other.GetClusterId() == known.clusterID && known.isForeign(other) {
		s.noteForeign(&known, other)
	}
	response, changed, err := s.registry.respond(other, !other.GetMember() && s.hasRegionOn(id))
	if changed {
		s.connectToAll()
	}
	return response, err
}

// hasRegionOn reports whether a region has a peer on a store, as far as this store knows.
func (s *Store) hasRegionOn(storeID uint64) bool {
	if !s.isOpen() {
		return !s.cfg.Join && s.cfg.Peers[storeID] != "" // only initial stores make a region of their peers
	}
	return s.node.HasRegionOn(storeID)
}

// identity is what this store tells the stores that it connects to.
func (s *Store) identity() (id *rpcpb.StoreIdentity) {
	n := s.openedNode.Load()
	var acknowledged map[uint64][]node.LogPosition
	if n != nil {
		acknowledged = n.Acknowledged() // before the roster, so that none is of a later start than the roster has
	}
	s.registry.view(func(r *roster) { id = r.identity() })
	for _, known := range id.GetStores() {
		known.Acknowledged = encodePositions(acknowledged[known.GetStoreId()])
	}
	if n != nil && !s.cfg.WithoutSync {
		id.Positions = encodePositions(n.StartPositions())
	}
	if n != nil {
		id.Facts = s.facts()
	}
	id.Version = core.Version
	id.RefusedStarts = s.copies.starts()
	id.UptimeMicros = time.Since(s.startedAt).Microseconds()
	return id
}

// connectToAll passes all known addresses to the transport, and tells the connected stores that there is news.
func (s *Store) connectToAll() {
	if s.isDuplicate() {
		return
	}
	for id, address := range s.registry.addresses() {
		s.transport.SetAddress(id, address)
	}
	s.transport.Announce()
}

// onIdentity handles the response of a store that this one has connected to. An error ends the connection.
func (s *Store) onIdentity(storeID uint64, response *rpcpb.IdentifyResponse) error {
	callee := response.GetCallee()
	switch {
	case !callee.GetMember():
		return fmt.Errorf("S%d does not belong to the cluster yet", storeID)
	case callee.GetClusterId() != s.ClusterID():
		return fmt.Errorf("S%d belongs to cluster %d, not to cluster %d", storeID, callee.GetClusterId(), s.ClusterID())
	}
	own, err := s.meet(s.ctx, callee)
	switch {
	case err != nil:
		return err
	case own.GetRefusal() == rpcpb.Refusal_REFUSAL_OTHER_CLUSTER || response.GetRefusal() == rpcpb.Refusal_REFUSAL_OTHER_CLUSTER:
		return fmt.Errorf("S%d belongs to another cluster with the same id", storeID)
	case own.GetRefusal() != rpcpb.Refusal_REFUSAL_UNSPECIFIED:
		return errOtherFolder(storeID)
	}
	return s.noteVerdict(storeID, response)
}

// onTooOld refuses the streams of a store to which this one does not connect. Its messages until now have got no reply.
func (s *Store) onTooOld(storeID uint64, callee *rpcpb.StoreIdentity, reason error) {
	s.receiver.RefuseStart(storeID, latestStart(callee).GetStartId(), reason)
}

func errOtherFolder(storeID uint64) error {
	return fmt.Errorf("S%d has another data folder than before, has an old copy, or was declared lost: replace it by a store with a new id", storeID)
}

// admitStream checks the sender of a stream, and records its disk id and its address.
func (s *Store) admitStream(header *rpcpb.StreamHeader) error {
	sender := disk.KnownStore{
		StoreID: header.GetFromStore(), Address: header.GetFromAddress(), Incarnation: header.GetFromIncarnation(), DiskID: header.GetFromDisk(),
		StartID: header.GetFromStart(),
	}
	switch known := s.registry.snapshot(); {
	case s.isDuplicate():
		return s.displaced()
	case known.needsEvidence(sender.StoreID):
		return fmt.Errorf("S%d has not shown that it belongs to this cluster", sender.StoreID)
	case sender.DiskID == 0:
		return &rpc.TooOldError{Store: fmt.Sprintf("S%d", sender.StoreID)}
	}
	refused := false
	changed, err := s.registry.update(func(r *roster) bool {
		known := r.stores[sender.StoreID]
		refused = known.DiskID != 0 && (known.DiskID != sender.DiskID || known.Incarnation > sender.Incarnation || forked(known, sender))
		return !refused && r.hear(sender)
	})
	if refused {
		return errOtherFolder(sender.StoreID)
	}
	if changed {
		s.transport.Announce()
	}
	return err
}

// awaitService returns an error for calls to a store that does not belong to a cluster. If the store is just opening, the call waits.
func (s *Store) awaitService(ctx context.Context) error {
	if s.isOpen() {
		return nil
	}
	if s.admission.isAdmitted() {
		select {
		case <-s.opened:
			return nil
		case <-s.done:
		case <-ctx.Done():
		}
	}
	return status.Error(codes.Unavailable, s.errWaiting().Error())
}

func (s *Store) interceptUnary(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
	if info.FullMethod != rpcpb.PeerService_Identify_FullMethodName {
		if err := s.awaitService(ctx); err != nil {
			return nil, err
		}
	}
	return handle(ctx, request)
}

func (s *Store) interceptStream(server any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
	if err := s.awaitService(stream.Context()); err != nil {
		return err
	}
	return handle(server, stream)
}

// nodeService adapts a store to api.Store. It is used only once the store is open.
type nodeService struct{ s *Store }

func (n nodeService) Propose(request *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	if err := n.s.displaced(); err != nil {
		callback(cmderr.Stopped(request, errorpb.Outcome_OUTCOME_NOT_APPLIED, err.Error()))
		return
	}
	n.s.node.Propose(request, callback)
}

func (n nodeService) Describe(fromRegion uint64) *rpcpb.DescribeResponse {
	n.s.awaitVerdict()
	d := n.s.node.Describe(fromRegion)
	facts := n.s.facts()
	var lost []uint64
	n.s.registry.view(func(r *roster) { lost = r.lostStores() })
	return &rpcpb.DescribeResponse{ // d is shared
		ClusterId: d.GetClusterId(), StoreId: d.GetStoreId(), Version: d.GetVersion(), Stores: d.GetStores(), Regions: d.GetRegions(),
		NextRegionId: d.GetNextRegionId(), RecordsMoves: d.GetRecordsMoves(), LostReplicasIn02: d.GetLostReplicasIn02(),
		Facts: facts, Problems: health.ProblemsOf(facts), LostStores: lost,
	}
}

func (n nodeService) Export(key []byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	if err := n.s.displaced(); err != nil {
		return func(yield func(*rpcpb.ExportResponse, error) bool) { yield(nil, err) }
	}
	return n.s.node.Export(key)
}

func (n nodeService) Watch(perSecond uint32) (api.Watcher, error) { return n.s.node.Watch(perSecond) }
