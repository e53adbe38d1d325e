package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// Do executes a command and retries until it succeeds, is refused for good, or ctx ends; without a deadline it retries
// forever. It completes the header: the region of the command's first key, the region's epoch and, for a write, a request
// id. A single seek or scan continues in the next region, unless the header names one.
//
// The response contains no store error, but a compare may have failed. The error is *NotApplied or *UnknownOutcome. The
// caller may reuse the request when Do has returned.
func (c *Client) Do(ctx context.Context, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	if read := region.NewRangeRead(req, scanPageMax); read != nil {
		return c.readRange(ctx, req.GetHeader(), read)
	}
	if !raftcmdpb.IsWrite(req) || req.GetHeader().GetClient() != 0 {
		r := requestRunner{c: c, req: req}
		return r.run(ctx)
	}
	s, err := c.sessions.take(ctx)
	if err != nil {
		return nil, &NotApplied{Cause: fmt.Errorf("%d writes are under way, the most at a time: %w", c.cfg.SessionsMax, err)}
	}
	defer c.sessions.put(s)
	return s.Do(ctx, req)
}

// DoOnStore sends a command to one store, once, to get that store's own response. It completes the header as Do does, but
// sets no request id, because nothing is retried. An error of the store is in the response. The returned error means that
// there is no response; it is *NotApplied if the command was not sent.
func (c *Client) DoOnStore(ctx context.Context, storeID uint64, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	if err := checkSizes(req); err != nil {
		return nil, err
	}
	r := requestRunner{c: c, req: req}
	route, _, err := r.target(ctx)
	if err != nil {
		return nil, &NotApplied{Cause: err}
	}
	return c.callStore(ctx, storeID, r.withHeader(route.region))
}

// callStore sends a command with a complete header to one store, once.
func (c *Client) callStore(ctx context.Context, storeID uint64, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	address, err := c.storeAddress(ctx, storeID)
	if err != nil {
		return nil, &NotApplied{Cause: err}
	}
	conn, err := c.connTo(address)
	if err != nil {
		return nil, &NotApplied{Cause: err}
	}
	response, sent, err := conn.call(ctx, req, c.cfg.AttemptTimeout)
	if err != nil && !sent {
		return nil, &NotApplied{Cause: err}
	}
	return response, err
}

// requestRunner executes one command, in as many attempts as it takes.
type requestRunner struct {
	c       *Client
	req     *raftcmdpb.RaftCommandRequest
	session *Session // provides the request id; nil: the header's own, if any
	// plannedRegion, if set, is the region that the command was made for. If its range has changed, the command fails.
	plannedRegion *metapb.Region
	// reverseScan, if set, is the scan of which req is the next part. That part is routed by its end,
	// and each attempt cuts it to the region that it is sent to.
	reverseScan *region.RangeRead
	// checksRange is set for a read whose caller relies on the range of the region that has served it.
	checksRange bool

	started  time.Time
	response *raftcmdpb.RaftCommandResponse
	region   *metapb.Region // of the last attempt
	// uncertain is set once an attempt may have been applied, or may still be.
	uncertain   bool
	lastErr     error          // of the last attempt
	storeErr    *errorpb.Error // lastErr as the store sent it, if it did
	failedStore uint64         // the store that the last attempt failed on
	guesses     int            // attempts since the last discovery that chose a member at random, or contradicted the cache
	ctxErr      error          // of the caller's context, once it has ended
	doublings   int            // of AttemptTimeout
}

const (
	// largeBytes is the size from which a slow link may be why an attempt times out.
	largeBytes   = 16 << 10
	doublingsMax = 6
)

// attempt sends the command once and evaluates the response.
func (r *requestRunner) attempt(ctx context.Context) retryDecision {
	route, storeID, err := r.target(ctx)
	if err != nil {
		return r.handleAttemptError(ctx, err)
	}
	// Only its old epoch keeps a membership change from being applied twice, and the cache may have learned a newer one.
	if r.uncertain && r.req.GetAdmin().GetChangePeers() != nil && region.CompareEpochs(route.region, r.region) != 0 {
		return r.handleRegionChange()
	}
	r.region = route.region
	if r.uncertain && r.isSplitByKey() && bytes.Equal(route.region.GetStartKey(), raftcmdpb.RoutingKey(r.req)) {
		return r.completeSplit(ctx, route.region)
	}
	address, err := r.c.storeAddress(ctx, storeID)
	if err != nil {
		r.markStoreFailed(route, storeID)
		return r.handleAttemptError(ctx, err)
	}
	conn, err := r.c.connTo(address)
	if err != nil {
		return r.handleAttemptError(ctx, err)
	}
	timeout, readBefore := r.c.cfg.AttemptTimeout<<r.doublings, conn.bytesRead.Load()
	if deadline, has := ctx.Deadline(); has {
		timeout = max(min(timeout, time.Until(deadline)), time.Millisecond)
	}
	response, sent, err := conn.call(ctx, r.withHeader(route.region), timeout)
	if err == nil && r.checksRange && response.GetHeader().GetError() == nil {
		if err := r.checkServedRange(ctx, route.region, storeID, response); err != nil {
			r.doubtCache(storeID)
			return r.handleAttemptError(ctx, err)
		}
	}
	if err == nil {
		return r.handleResponse(route, storeID, response)
	}
	if sent && errors.Is(err, errNoAnswer) && int64(proto.Size(r.req))+conn.bytesRead.Load()-readBefore >= largeBytes {
		r.doublings = min(r.doublings+1, doublingsMax)
	}
	r.uncertain = r.uncertain || sent && raftcmdpb.IsWriteOrAdmin(r.req)
	r.markStoreFailed(route, storeID)
	return r.handleAttemptError(ctx, err)
}

// checkServedRange returns an error unless a read was served for the range that the cache has. The store has checked the region's id and
// version, but after a restore, the same ones can stand for another range. A scan would then continue at the wrong key.
func (r *requestRunner) checkServedRange(ctx context.Context, cached *metapb.Region, storeID uint64, response *raftcmdpb.RaftCommandResponse) error {
	served := response.GetHeader().GetRegion()
	if served == nil { // A store of 0.4 has to be asked.
		status, err := r.c.askMember(ctx, storeID, cached)
		if err != nil {
			return err
		}
		served = status.GetDetail().GetRegion()
	}
	hasSameRange := bytes.Equal(served.GetStartKey(), cached.GetStartKey()) && bytes.Equal(served.GetEndKey(), cached.GetEndKey())
	if hasSameRange && served.GetRegionEpoch().GetVersion() == cached.GetRegionEpoch().GetVersion() {
		return nil
	}
	r.c.regions.add(served, 0, 0)
	return fmt.Errorf("the range of region %d has changed", cached.GetId())
}

// header returns the header of the next attempt, without the region.
func (r *requestRunner) header() *raftcmdpb.RequestHeader {
	given := r.req.GetHeader()
	h := &raftcmdpb.RequestHeader{
		Client: given.GetClient(), Sequence: given.GetSequence(), ReadMode: given.GetReadMode(), Interactive: given.GetInteractive()}
	if r.session != nil {
		h.Client, h.Sequence, h.InSequence = r.session.id, r.session.sequence, true
	}
	return h
}

// withHeader returns the command with the complete header for a region.
func (r *requestRunner) withHeader(region *metapb.Region) *raftcmdpb.RaftCommandRequest {
	h := r.header()
	h.WantsRegion = r.checksRange || r.req.GetHeader().GetWantsRegion()
	h.RegionId, h.RegionEpoch = region.GetId(), cmp.Or(r.req.GetHeader().GetRegionEpoch(), region.GetRegionEpoch())
	return &raftcmdpb.RaftCommandRequest{
		Header: h, Requests: r.req.GetRequests(), Compares: r.req.GetCompares(), Status: r.req.GetStatus(), Admin: r.req.GetAdmin(),
	}
}

// unroutableError is the error of a command that no region can execute.
type unroutableError struct{ error }

// target returns the command's region and the store to send it to.
func (r *requestRunner) target(ctx context.Context) (regionRoute, uint64, error) {
	route, found := r.route()
	if members := len(route.region.GetPeers()); !found || r.guesses > members || r.c.clusterMismatch.Load() {
		r.guesses = 0
		stores, err := r.c.discoverUntil(ctx, func([]storeDescription) bool {
			_, known := r.route()
			return known
		})
		if err != nil {
			return regionRoute{}, 0, err
		}
		if route, found = r.route(); !found {
			return regionRoute{}, 0, r.unknownRegionError(stores)
		}
	}
	if r.plannedRegion != nil && route.region.GetRegionEpoch().GetVersion() != r.plannedRegion.GetRegionEpoch().GetVersion() {
		return regionRoute{}, 0, errRegionChanged
	}
	if r.reverseScan != nil {
		r.req.Requests[0] = r.reverseScan.Next(route.region)
	}
	return route, r.chooseStore(route), nil
}

func (r *requestRunner) route() (regionRoute, bool) {
	if r.reverseScan != nil {
		return r.c.regions.lastBefore(r.reverseScan.End())
	}
	if id := r.regionID(); id != 0 {
		return r.c.regions.byID(id)
	}
	return r.c.regions.byKey(raftcmdpb.RoutingKey(r.req))
}

func (r *requestRunner) regionID() uint64 {
	if r.plannedRegion != nil {
		return r.plannedRegion.GetId()
	}
	return r.req.GetHeader().GetRegionId()
}

// unknownRegionError returns the error for a region that no store has described.
func (r *requestRunner) unknownRegionError(stores []storeDescription) error {
	if r.reverseScan != nil {
		return fmt.Errorf("no store that responds knows the region before key %q", r.reverseScan.End())
	}
	id := r.regionID()
	if id == 0 {
		return fmt.Errorf("no store that responds knows the region of key %q", raftcmdpb.RoutingKey(r.req))
	}
	// A store is missing if it is slow, or if the others have only just named it.
	missing := len(stores) < len(r.c.regions.addresses(r.c.cfg.Endpoints))
	failed := slices.ContainsFunc(stores, func(s storeDescription) bool { return s.err != nil })
	if missing || failed || !r.c.ruleOutOtherRegions(stores) {
		return fmt.Errorf("no store that responds knows region %d", id)
	}
	return &unroutableError{fmt.Errorf("there is no region %d", id)}
}

// chooseStore returns the leader if it is known, and otherwise a random member. Any member can serve a stale read.
func (r *requestRunner) chooseStore(route regionRoute) uint64 {
	members := route.region.GetPeers()
	if route.leader != 0 && route.leader != r.failedStore && !r.isStaleRead() || len(members) == 0 {
		return route.leader
	}
	r.guesses++
	isLost := func(member *metapb.Peer) bool { return r.c.regions.isLost(member.GetStoreId()) }
	if others := slices.DeleteFunc(slices.Clone(members), isLost); len(others) > 0 {
		members = others
	}
	at := rand.IntN(len(members))
	if members[at].GetStoreId() == r.failedStore {
		at = (at + 1) % len(members)
	}
	return members[at].GetStoreId()
}

func (r *requestRunner) isStaleRead() bool {
	return r.req.GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_STALE && !raftcmdpb.IsWriteOrAdmin(r.req)
}
