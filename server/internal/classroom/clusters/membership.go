package clusters

import (
	"context"
	"errors"
	"slices"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/internal/wait"
	"raftplay/server/client"
)

const (
	// changeTimeout bounds one attempt to change the members of a cluster, and changePause is how long the next one waits.
	changeTimeout = 20 * time.Second
	changePause   = 500 * time.Millisecond
)

// keepMembers adds stores to the regions and removes others, with the same steps that an operator would take.
func (c *Cluster) keepMembers(ctx context.Context) {
	for {
		select {
		case <-c.wake:
		case <-ctx.Done():
			return
		}
		for ctx.Err() == nil && !c.changeOnce(ctx) {
			wait.Sleep(ctx, changePause)
		}
	}
}

// changeOnce makes one change. It reports whether no other is left that could be made.
func (c *Cluster) changeOnce(ctx context.Context) (done bool) {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	if c.isRestored() {
		_ = c.settle(ctx) // If it fails, it is tried again.
		return false
	}
	leaving, joining := c.wantedChanges()
	if len(leaving)+len(joining) == 0 {
		return true
	}
	regions, err := c.Client.Regions(ctx)
	if err != nil || len(regions) == 0 {
		return false
	}
	for _, id := range leaving {
		if !slices.ContainsFunc(regions, func(r client.RegionInfo) bool { return region.PeerOn(r.Region, id) != nil }) {
			c.hasLeft(id)
			return false
		}
	}
	switch {
	case len(joining) == 0:
		c.removePeers(ctx, regions, leaving[0])
	case isVoterEverywhere(regions, joining[0]):
		c.hasJoined(joining[0])
	case len(leaving) > 0:
		_, _ = c.Client.ReplaceStore(ctx, leaving[0], joining[0], func(client.ReplaceProgress) {}) // Whatever is left is tried again.
	default:
		c.addPeers(ctx, regions, joining[0])
	}
	return false
}

// wantedChanges returns the stores that leave the cluster, and running ones that join it.
func (c *Cluster) wantedChanges() (leaving, joining []uint64) {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	for _, m := range c.sorted() {
		switch {
		case m.leaves && (m.next == nil || m.next.connected()):
			leaving = append(leaving, m.id)
		case m.joins && !m.leaves && m.connected():
			joining = append(joining, m.id)
		}
	}
	return leaving, joining
}

func isVoterEverywhere(regions []client.RegionInfo, storeID uint64) bool {
	for _, r := range regions {
		if p := region.PeerOn(r.Region, storeID); p == nil || p.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER {
			return false
		}
	}
	return true
}

// addPeers adds a store to every region: as a learner first, so that the region does not wait for it while it gets the data.
func (c *Cluster) addPeers(ctx context.Context, regions []client.RegionInfo, storeID uint64) {
	for _, r := range regions {
		kind := raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
		switch peer := region.PeerOn(r.Region, storeID); {
		case peer.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER:
			kind = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
		case peer != nil:
			continue
		}
		c.changePeer(ctx, r.Region, kind, storeID)
	}
}

// removePeers removes a store from every region, after another one has taken over its leadership.
func (c *Cluster) removePeers(ctx context.Context, regions []client.RegionInfo, storeID uint64) {
	for _, r := range regions {
		if region.PeerOn(r.Region, storeID) == nil {
			continue
		}
		if r.Leader.GetStoreId() == storeID {
			for _, peer := range r.Region.GetPeers() {
				if peer.GetStoreId() != storeID && c.isConnected(peer.GetStoreId()) {
					_, _ = c.Client.TransferLeader(ctx, r.Region.GetId(), peer.GetStoreId()) // The next attempt sees whether it has worked.
					break
				}
			}
			continue
		}
		c.changePeer(ctx, r.Region, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, storeID)
	}
}

func (c *Cluster) changePeer(ctx context.Context, of *metapb.Region, kind raftcmdpb.PeerChangeType, storeID uint64) {
	// If it fails, the next attempt sees what is left to do.
	_, _ = c.Client.ChangePeers(ctx, of.GetId(), &raftcmdpb.ChangePeersRequest{
		Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: storeID}}}})
}

func (c *Cluster) isConnected(storeID uint64) bool {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	m := c.stores[storeID]
	return m != nil && m.connected()
}

func (c *Cluster) hasJoined(storeID uint64) {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	if m := c.stores[storeID]; m != nil {
		m.joins = false
	}
}

func (c *Cluster) hasLeft(storeID uint64) {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	if m := c.stores[storeID]; m != nil {
		c.forget(m)
	}
}

// forget removes a store that no region lists any more. Its device can then join another cluster. The caller holds mu.
func (c *Cluster) forget(m *member) {
	s := c.of
	delete(c.stores, m.id)
	c.updateAddresses()
	s.changed.Notify()
	if m.device == "" {
		return // It has a new store already.
	}
	delete(s.members, m.device)
	if m.link != nil {
		m.link.detach()
	}
	if slices.Contains(s.all, m.moveTo) {
		s.join(m.moveTo, m.device)
	}
}

// recover lets a cluster that has lost its majority for good go on with the data of one store, as `raftplay recover` does. Entries that
// only the lost stores had are gone. The other devices start again with empty disks. The caller holds mu.
func (s *Set) recover(of *member) error {
	switch {
	case of == nil:
		return errNoSuchStore
	case !of.connected():
		return errNotConnected
	}
	old, connected := of.cluster, 0
	for _, m := range old.stores {
		if m.connected() {
			connected++
		}
	}
	if connected > len(old.stores)/2 {
		return errors.New("a majority of the stores is connected, so nothing has to be recovered")
	}
	c, err := s.newCluster(newClusterID(), of.id)
	if err != nil {
		return err
	}
	s.endCluster(old)
	c.lastID, c.Data = of.id-1, old.Data
	m := c.add(of.device, false)
	m.recovers = old.id
	m.begin(s.links[m.device])
	c.lastID = old.lastID
	for _, other := range old.sorted() {
		if other != of && s.links[other.device] != nil {
			s.join(c, other.device)
		}
	}
	return nil
}
