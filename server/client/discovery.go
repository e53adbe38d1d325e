package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/errtext"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/dialer"
	"raftplay/server/internal/live/evidence"
	"raftplay/server/internal/live/health"
	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// discovery is one request to all stores, shared by all callers that wait for it.
type discovery struct {
	done      chan struct{}
	addresses []string // that were asked
	err       error
	stores    []storeDescription
	// later is the same discovery with one more store, which has missed discoverGrace. It is nil once
	// all stores have answered or failed.
	later *discovery
}

// storeDescription is a store's response to Describe, or why there is none.
type storeDescription struct {
	address  string
	response *rpcpb.DescribeResponse
	err      error
}

// refusal returns the error of a store that has responded, but that the other stores refuse, or nil.
func (s storeDescription) refusal() error {
	if reason := s.response.GetFacts().GetRefusal(); s.err == nil && reason != "" {
		return fmt.Errorf("the other stores refuse S%d at %s: %s", s.response.GetStoreId(), s.address, reason)
	}
	return nil
}

// isUsable reports whether the store has responded, and is not refused.
func (s storeDescription) isUsable() bool { return s.err == nil && s.refusal() == nil }

// discoverGrace is how long callers wait for the other stores once one has responded. What a store
// says later still reaches the cache, because it may be the only one that knows a region.
const discoverGrace = 300 * time.Millisecond

// Discover asks every known store for its regions and for the addresses of other stores. It fails if no store responds
// that is not refused, or if an endpoint belongs to another cluster than the others.
func (c *Client) Discover(ctx context.Context) error {
	_, err := c.discover(ctx)
	return err
}

func (c *Client) discover(ctx context.Context) ([]storeDescription, error) {
	return c.discoverUntil(ctx, func([]storeDescription) bool { return true })
}

// discoverUntil is a discovery that goes on until the descriptions are enough for the caller. It
// waits for slow stores, and asks those that the others have only just named. If that is in vain,
// it returns what it has.
func (c *Client) discoverUntil(ctx context.Context, isEnough func([]storeDescription) bool) ([]storeDescription, error) {
	d, err := c.joinDiscovery(ctx)
	if err != nil {
		return nil, err
	}
	if !isEnough(d.stores) && !slices.Equal(d.addresses, c.regions.addresses(c.cfg.Endpoints)) {
		if d, err = c.joinDiscovery(ctx); err != nil {
			return nil, err
		}
	}
	for d.later != nil && !isEnough(d.stores) {
		select {
		case <-d.later.done:
			d = d.later
		case <-ctx.Done():
			return d.stores, nil
		}
	}
	return d.stores, nil
}

// joinDiscovery waits for the discovery in progress, or for a new one.
func (c *Client) joinDiscovery(ctx context.Context) (*discovery, error) {
	c.mu.Lock()
	d := c.discovery
	if d == nil {
		if c.closed {
			c.mu.Unlock()
			return nil, errClosed
		}
		d = &discovery{done: make(chan struct{})}
		c.discovery = d
		c.work.Go(func() { c.describeStores(d) })
	}
	c.mu.Unlock()
	select {
	case <-d.done:
		return d, d.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (c *Client) describeStores(d *discovery) {
	addresses := c.regions.addresses(c.cfg.Endpoints)
	d.addresses = addresses
	number := c.regions.beginDiscovery()
	ctx, cancel := context.WithTimeout(c.ctx, c.cfg.ConnectTimeout)
	defer cancel()
	responses := make(chan storeDescription, len(addresses))
	for _, address := range addresses {
		c.work.Go(func() { // safe after Close: c.work still counts this goroutine
			conn, err := c.connTo(address)
			description := storeDescription{address: address, err: err}
			if err == nil {
				description.response, description.err = conn.describe(ctx)
			}
			responses <- description
		})
	}
	var received []storeDescription
	var graceOver <-chan time.Time
	for over := false; len(received) < len(addresses) && !over; {
		select {
		case description := <-responses:
			received = append(received, description)
			if description.isUsable() && !c.regions.isLost(description.response.GetStoreId()) && graceOver == nil {
				graceOver = time.After(discoverGrace)
			}
		case <-graceOver:
			over = true
		}
	}
	d.stores = c.settle(number, addresses, received)
	d.err = c.discoveryError(d.stores)
	c.clusterMismatch.Store(isPermanent(d.err) && errors.As(d.err, new(*ClusterMismatch)))
	c.endGrace(d.stores)
	for len(d.stores) < len(addresses) {
		later := &discovery{done: make(chan struct{}), addresses: addresses}
		d.later = later
		close(d.done)
		received = append(received, <-responses)
		later.stores = c.settle(number, addresses, received)
		c.noteLate(later.stores[len(received)-1])
		d = later
	}
	close(d.done)
}

// errLost is why the client does not use a store, even if it responds.
var errLost = errors.New("it has been declared lost")

// settle makes the cache agree with what a discovery has received so far. It returns the same descriptions, with an error for each that is
// from a lost store.
func (c *Client) settle(discovery uint64, asked []string, received []storeDescription) []storeDescription {
	awaited := slices.DeleteFunc(slices.Clone(asked), func(address string) bool {
		return slices.ContainsFunc(received, func(s storeDescription) bool { return s.address == address })
	})
	withdrawn := len(awaited) == 0 && c.regions.reconcileLost(received)
	stores := slices.Clone(received)
	for i, s := range stores {
		if id := s.response.GetStoreId(); c.regions.isLost(id) {
			stores[i] = storeDescription{address: s.address, err: fmt.Errorf("S%d at %s is not used: %w", id, s.address, errLost)}
		} else if withdrawn && s.isUsable() {
			c.regions.addDescription(s.address, s.response) // The cache has left out what was about lost stores.
		}
	}
	c.regions.reconcile(discovery, stores, awaited)
	// Without a quorum of each region, those that answer may have been replaced by stores that they do not know.
	if c.ruleOutOtherRegions(stores) {
		c.regions.forgetUnnamedStores(stores)
	}
	return stores
}

// endGrace records the stores that have answered in time, and lets the next discovery begin.
func (c *Client) endGrace(stores []storeDescription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.discovery = nil
	c.answered, c.refusing = nil, nil
	for _, s := range stores {
		delete(c.distant, s.address)
		if s.isUsable() {
			c.answered = append(c.answered, s.response.GetStoreId())
		}
		if isRefusal(s.err) {
			c.refusing = append(c.refusing, s.address)
		}
	}
}

// noteLate records whether a store that has missed discoverGrace is only far away.
func (c *Client) noteLate(s storeDescription) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.isUsable() {
		c.distant[s.address] = s.response.GetStoreId()
	} else {
		delete(c.distant, s.address)
	}
}

// addressesInterval is how often a client asks a store that it uses for the addresses of the others.
const addressesInterval = time.Second

// afterAllRegions is the id from which a description has no regions.
const afterAllRegions = math.MaxUint64

// followAddresses learns of stores that join or move, until ctx ends. Commands cause a discovery only when they fail, and by then all stores
// that the client knew may have been replaced. These calls also show the store that the client is alive.
func (s *storeConn) followAddresses(ctx context.Context) {
	for wait.Sleep(ctx, addressesInterval) {
		if s.awaitingData.Load() > 0 {
			continue // A stalled export would take the response for progress.
		}
		d, err := rpcpb.NewCommandServiceClient(s.conn).Describe(ctx, &rpcpb.DescribeRequest{FromRegionId: afterAllRegions})
		if err == nil && d.GetClusterId() == s.c.ClusterID() && d.GetFacts().GetRefusal() == "" {
			s.c.regions.addDescription(s.address, &rpcpb.DescribeResponse{StoreId: d.GetStoreId(), Stores: d.GetStores(), LostStores: d.GetLostStores()})
		}
	}
}

// discoveryError returns why a discovery failed, or nil.
func (c *Client) discoveryError(stores []storeDescription) error {
	responded := false
	var failed, refused error
	var reasons []string
	advice := ""
	for _, s := range stores {
		var mismatch *ClusterMismatch
		if errors.As(s.err, &mismatch) && slices.Contains(c.cfg.Endpoints, s.address) {
			return mismatch
		}
		refused = cmp.Or(refused, s.refusal())
		responded = responded || s.isUsable()
		if s.err != nil && (failed == nil || isPermanent(s.err)) {
			failed = s.err
		}
		if s.err != nil {
			reasons = append(reasons, s.err.Error())
			if c.cfg.Dial == nil {
				advice = cmp.Or(advice, dialer.Advice(s.address))
			}
		}
	}
	switch {
	case responded:
		return nil
	case refused != nil && failed == nil:
		return &onlyRefusedError{refused}
	case errors.As(failed, new(*rpc.TooOldError)):
		return failed
	case isPermanent(failed):
		return fmt.Errorf("no store answers: %w", failed)
	case refused != nil:
		return fmt.Errorf("%v, and no other store answers: %w", refused, failed)
	}
	slices.Sort(reasons)
	return errtext.New("no store answers: "+strings.Join(reasons[:min(len(reasons), reasonsMax)], "; ")+advice, failed)
}

// onlyRefusedError means that all known stores are refused. The client must not look for the cluster that refuses them.
type onlyRefusedError struct{ error }

// reasonsMax is how many stores an error names if none answers.
const reasonsMax = 3

// explainNoLeader returns why a region has no leader if too many of its voters did not answer the last discovery, and otherwise nil.
func (c *Client) explainNoLeader(r *metapb.Region) error {
	c.mu.Lock()
	answered := slices.AppendSeq(slices.Clone(c.answered), maps.Values(c.distant))
	refusing := c.refusing
	c.mu.Unlock()
	presenceOf := func(storeID uint64) evidence.Presence {
		return evidence.Evidence{
			Answered: slices.Contains(answered, storeID),
			Refused:  slices.Contains(refusing, c.regions.address(storeID)) || c.regions.isLost(storeID),
		}.Presence()
	}
	runs := func(storeID uint64) bool { return presenceOf(storeID) == evidence.Runs }
	isDown := func(storeID uint64) bool { return presenceOf(storeID) == evidence.Down }
	mayRun := func(storeID uint64) bool { return !isDown(storeID) }
	switch {
	case len(answered) == 0 || region.HasQuorum(r, runs):
		return nil
	case region.HasQuorum(r, mayRun):
		return fmt.Errorf("no leader of region %d answers: %s", r.GetId(), health.WhyNoQuorum(r, runs, isDown))
	}
	return fmt.Errorf("region %d has no leader: %s", r.GetId(), health.WhyNoQuorum(r, runs, isDown))
}

func (c *Client) storeAddress(ctx context.Context, storeID uint64) (string, error) {
	if address := c.regions.address(storeID); address != "" {
		return address, nil
	}
	isKnown := func([]storeDescription) bool { return c.regions.address(storeID) != "" || c.regions.isLost(storeID) }
	if _, err := c.discoverUntil(ctx, isKnown); err != nil {
		return "", err
	}
	if address := c.regions.address(storeID); address != "" {
		return address, nil
	}
	if c.regions.isLost(storeID) {
		return "", fmt.Errorf("S%d is not used: %w", storeID, errLost)
	}
	return "", fmt.Errorf("there is no known store %d", storeID)
}

// StoreInfo is a store, and whether it responds.
type StoreInfo struct {
	ID      uint64
	Address string
	Version string // of raftplay; empty if the store does not respond
	Err     error  // why it does not respond, or nil
	// Problems are what the store reports about itself, such as a slow disk.
	Problems []string
	// Facts are read-only. They are nil if the store does not respond, unless its certificate has expired.
	Facts *rpcpb.StoreFacts

	readOnly, mayBeDrained bool
}

// describe adds what a store at the address has responded.
func (s *StoreInfo) describe(d *rpcpb.DescribeResponse, err error) {
	if err == nil && d.GetStoreId() != s.ID {
		d, err = nil, addressTakenError{fmt.Errorf("S%d uses this address now", d.GetStoreId())}
	}
	s.Version, s.Problems, s.Err = d.GetVersion(), d.GetProblems(), err
	s.Facts = d.GetFacts()
	if isExpiredCertificate(err) {
		s.Facts = &rpcpb.StoreFacts{CertificateExpired: true}
	}
	s.readOnly, s.mayBeDrained = d.GetReadOnly(), d.GetLostReplicasIn02()
}

// Stores asks every store, and returns all whose ids are known, sorted by id. A store that has been declared lost is only among them while a
// region has a member there, and has no address.
func (c *Client) Stores(ctx context.Context) ([]StoreInfo, error) {
	descriptions, err := c.discover(ctx)
	if err != nil {
		return nil, err
	}
	byAddress := map[string]storeDescription{}
	for _, s := range descriptions {
		byAddress[s.address] = s
	}
	addresses := c.regions.stores()
	for _, s := range descriptions {
		// No member names the address of a store that it refuses.
		if id := s.response.GetStoreId(); s.refusal() != nil && addresses[id] == "" {
			addresses[id] = s.address
		}
	}
	var stores []StoreInfo
	for id, address := range addresses {
		store := StoreInfo{ID: id, Address: address, Err: errNotAnsweredYet}
		if s, asked := byAddress[address]; asked {
			store.describe(s.response, s.err)
		} else if address == "" {
			store.Err = errLost
		}
		stores = append(stores, store)
	}
	slices.SortFunc(stores, func(a, b StoreInfo) int { return cmp.Compare(a.ID, b.ID) })
	return stores, nil
}

var errNotAnsweredYet = errors.New("it has not answered yet")

// awaitDescription gives a store that is slower than the others more time than a discovery does.
func (c *Client) awaitDescription(ctx context.Context, info *StoreInfo) {
	if errors.Is(info.Err, errNotAnsweredYet) {
		conn, err := c.connTo(info.Address)
		if info.Err = err; err == nil {
			info.describe(conn.describe(ctx))
		}
	}
}

// RegionInfo is a region and its leader, which is nil if unknown.
type RegionInfo struct {
	Region *metapb.Region
	Leader *metapb.Peer
	Term   uint64
}

// Regions asks every store, and returns the regions in key order. Each is the newest version that
// a store has described, which may be older than its leader's. If some keys are still in no known region
// after ConnectTimeout, it returns the known regions and an error.
func (c *Client) Regions(ctx context.Context) ([]RegionInfo, error) {
	for began := time.Now(); ; {
		if _, err := c.discoverUntil(ctx, c.describeAllRegions); err != nil {
			return nil, err
		}
		regions := c.cachedRegions()
		if coverAllKeys(regions, func(r RegionInfo) *metapb.Region { return r.Region }) {
			return regions, nil
		}
		if time.Since(began) >= c.cfg.ConnectTimeout {
			return regions, errRegionsUnseen
		}
		if err := c.sleep(ctx, pollInterval); err != nil {
			return regions, errtext.New(errRegionsUnseen.Error(), err)
		}
	}
}

func (c *Client) cachedRegions() []RegionInfo {
	var regions []RegionInfo
	for _, route := range c.regions.all() {
		regions = append(regions, RegionInfo{Region: route.region, Leader: region.PeerOn(route.region, route.leader), Term: route.term})
	}
	return regions
}

// describers returns the stores that have described each region, by its id. A store that hangs or has
// stopped still answers, but without regions. So an answer alone proves nothing about a region.
func describers(stores []storeDescription) map[uint64][]uint64 {
	byRegion := map[uint64][]uint64{}
	for _, s := range stores {
		if !s.isUsable() {
			continue
		}
		for _, info := range s.response.GetRegions() {
			id := info.GetRegion().GetId()
			byRegion[id] = append(byRegion[id], s.response.GetStoreId())
		}
	}
	return byRegion
}

// describeAllRegions reports whether every key lies in a region that a member has described.
func (c *Client) describeAllRegions(stores []storeDescription) bool {
	byRegion := describers(stores)
	for _, route := range c.regions.all() {
		isMember := func(storeID uint64) bool { return region.PeerOn(route.region, storeID) != nil }
		if !slices.ContainsFunc(byRegion[route.region.GetId()], isMember) {
			return false
		}
	}
	return c.regions.coverAllKeys()
}

// ruleOutOtherRegions reports whether every key lies in a region that a quorum has described. Fewer
// members may all have missed a split.
func (c *Client) ruleOutOtherRegions(stores []storeDescription) bool {
	byRegion := describers(stores)
	for _, route := range c.regions.all() {
		storeIDs := byRegion[route.region.GetId()]
		if !region.HasQuorum(route.region, func(id uint64) bool { return slices.Contains(storeIDs, id) }) {
			return false
		}
	}
	return c.regions.coverAllKeys()
}
