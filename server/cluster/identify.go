package cluster

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/api"
	"raftplay/server/connlimit"
	"raftplay/server/disk"
	"raftplay/server/internal/cmderr"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
	"raftplay/server/transport"
)

// peerService serves other stores. While the store waits to belong to a cluster, only Identify works.
type peerService struct {
	rpcpb.UnimplementedPeerServiceServer
	s *Store
}

func (p peerService) Send(stream grpc.ClientStreamingServer[rpcpb.SendRequest, rpcpb.SendResponse]) error {
	return p.s.receiver.Send(stream)
}

func (p peerService) SendSnapshot(stream grpc.ClientStreamingServer[rpcpb.SendSnapshotRequest, rpcpb.SendSnapshotResponse]) error {
	return p.s.receiver.SendSnapshot(stream)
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
	for _, known := range caller.GetStores() {
		if caller.GetMember() && known.GetStoreId() == s.cfg.StoreID && known.GetDiskId() != 0 && known.GetDiskId() != s.diskID {
			s.setVerdict(id, s.otherFolder())
		}
	}
	response, changed, err := s.registry.respond(caller, !caller.GetMember() && s.hasRegionOn(id))
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	if changed && s.isOpen() {
		s.connectToAll()
	}
	return response, nil
}

// hasRegionOn reports whether a region has a peer on a store, as far as this store knows.
func (s *Store) hasRegionOn(storeID uint64) bool {
	if !s.isOpen() {
		return s.cfg.Peers[storeID] != ""
	}
	return s.node.HasRegionOn(storeID)
}

// identity is what this store tells the stores that it connects to.
func (s *Store) identity() (id *rpcpb.StoreIdentity) {
	s.registry.view(func(r *roster) { id = r.identity() })
	return id
}

// connectToAll passes all known addresses to the transport, and tells the connected stores that there is news.
func (s *Store) connectToAll() {
	for id, address := range s.registry.addresses() {
		s.transport.SetAddress(id, address)
	}
	s.transport.Announce()
}

// onIdentity handles the response of a store that this one has connected to. An error ends the connection.
func (s *Store) onIdentity(storeID uint64, response *rpcpb.IdentifyResponse) error {
	callee := response.GetCallee()
	reason := ""
	switch response.GetRefusal() {
	case rpcpb.Refusal_REFUSAL_OTHER_DISK:
		reason = s.otherFolder()
	case rpcpb.Refusal_REFUSAL_OLD_COPY:
		reason = "its data folder is an old copy, which may lack acknowledged writes"
	}
	if reason != "" || callee.GetMember() && response.GetRefusal() == rpcpb.Refusal_REFUSAL_UNSPECIFIED {
		s.setVerdict(storeID, reason)
	}
	switch {
	case reason != "":
		return fmt.Errorf("S%d refuses this store: %s", storeID, reason)
	case !callee.GetMember():
		return fmt.Errorf("S%d does not belong to the cluster yet", storeID)
	case response.GetRefusal() == rpcpb.Refusal_REFUSAL_OTHER_CLUSTER || callee.GetClusterId() != s.ClusterID():
		return fmt.Errorf("S%d belongs to cluster %d, not to cluster %d", storeID, callee.GetClusterId(), s.ClusterID())
	}
	var known disk.KnownStore
	s.registry.view(func(r *roster) { known = r.stores[storeID] })
	if known.DiskID != 0 && known.DiskID != callee.GetDiskId() || isOldCopy(known, callee.GetStarts()) {
		return errOtherFolder(storeID)
	}
	changed, err := s.registry.learn(callee.GetStores())
	if changed {
		s.connectToAll()
	}
	return err
}

func errOtherFolder(storeID uint64) error {
	return fmt.Errorf("S%d has another data folder than before, or an old copy: replace it by a store with a new id", storeID)
}

// otherFolder is the reason to refuse this store if its id belongs to another data folder.
func (s *Store) otherFolder() string {
	return fmt.Sprintf("store id %d belongs to another data folder", s.cfg.StoreID)
}

// setVerdict records why another member refuses this store, or "" if it accepts it. If some refuse it and none accepts it, the store is
// displaced.
func (s *Store) setVerdict(by uint64, reason string) {
	s.verdicts.Lock()
	defer s.verdicts.Unlock()
	if reason != "" && s.verdicts.by[by] != reason {
		s.cfg.Logger.Error("another store refuses this one: stop this store, and replace it by one with a new id",
			"store", s.cfg.StoreID, "by", by, "folder", s.cfg.DataDir, "reason", reason)
	}
	s.verdicts.by[by] = reason
	because := &reason
	for _, reason := range s.verdicts.by {
		if reason == "" {
			because = nil
		}
	}
	s.displacedBecause.Store(because)
}

// displaced returns an error if the other stores refuse this one because of its folder. It then executes no commands, because the others
// have neither its writes nor it theirs. This happens with an old copy of the folder. It also happens if the store is the only initial one:
// it cannot know that others have joined before it lost its folder.
func (s *Store) displaced() error {
	if reason := s.displacedBecause.Load(); reason != nil {
		return fmt.Errorf("the other stores refuse this one: %s", *reason)
	}
	return nil
}

// problems returns what an operator should see to on this store, each in one sentence. `raftplay ctl status` shows them. A source must not
// wait for the node's loop, which a slow disk blocks.
func (s *Store) problems() (all []string) {
	if err := s.displaced(); err != nil {
		all = append(all, err.Error())
	}
	if problem := s.node.DiskProblem(); problem != "" {
		all = append(all, problem)
	}
	return slices.Concat(all, s.tls.Problems(), s.cfg.Tokens.Problems())
}

// admitStream checks the sender of a stream, and records its disk id and its address.
func (s *Store) admitStream(header *rpcpb.StreamHeader) error {
	sender := disk.KnownStore{
		StoreID: header.GetFromStore(), Address: header.GetFromAddress(), Incarnation: header.GetFromIncarnation(), DiskID: header.GetFromDisk(),
		StartID: header.GetFromStart(),
	}
	refused := false
	changed, err := s.registry.update(func(r *roster) bool {
		known := r.stores[sender.StoreID]
		refused = known.DiskID != 0 && sender.DiskID != 0 && (known.DiskID != sender.DiskID || known.Incarnation > sender.Incarnation || forked(known, sender))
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
	d := n.s.node.Describe(fromRegion)
	return &rpcpb.DescribeResponse{ // d is shared
		ClusterId: d.GetClusterId(), StoreId: d.GetStoreId(), Version: d.GetVersion(), Stores: d.GetStores(), Regions: d.GetRegions(),
		NextRegionId: d.GetNextRegionId(), Problems: n.s.problems(),
	}
}

func (n nodeService) Export(key []byte) iter.Seq2[*rpcpb.ExportResponse, error] {
	if err := n.s.displaced(); err != nil {
		return func(yield func(*rpcpb.ExportResponse, error) bool) { yield(nil, err) }
	}
	return n.s.node.Export(key)
}

func (n nodeService) Watch(perSecond uint32) (api.Watcher, error) { return n.s.node.Watch(perSecond) }
