package clusters

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/client"
	ondevice "raftplay/server/internal/classroom/device"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A server that was restarted learns from the teacher's page which clusters the class had. Each device still has its store, with a proof that
// the class gave it this one. Once a cluster has a leader again, that knows the members.

// unknownStoresMax is how many stores can have been added since the teacher's page was last told about the cluster.
const unknownStoresMax = clusterStoresMax

var errReturning = errors.New("the cluster continues when most of its devices are connected again")

// restore brings back clusters as the teacher's page has last seen them, without their devices.
func (s *Set) restore(list []clusterState) error {
	for _, known := range list[:min(len(list), s.cfg.DevicesMax/clusterStoresMin)] {
		var id uint64
		if _, err := fmt.Sscan(known.ID, &id); err != nil || s.find(known.ID) != nil || len(known.Stores) > 2*clusterStoresMax {
			return errNoSuchStore
		}
		var stores []uint64
		for _, m := range known.Stores {
			stores = append(stores, m.ID)
		}
		c, err := s.newCluster(id, stores...)
		if err != nil {
			return err
		}
		c.restored = true
		for _, m := range known.Stores {
			known := c.insert(m.ID)
			known.lost, known.joins = m.Server, m.Joins
		}
		c.lastID = max(c.lastID, known.LastStore) + unknownStoresMax
		c.updateAddresses()
	}
	return nil
}

// insert adds a store that has run before, and whose device is not known.
func (c *Cluster) insert(id uint64) *member {
	m := &member{cluster: c, id: id, ran: 1}
	c.stores[id], c.lastID = m, max(c.lastID, id)
	return m
}

// prove returns the proof that a device has got a store from this class.
func (s *Set) prove(device string, clusterID, storeID uint64) []byte {
	mac := hmac.New(sha256.New, []byte(s.cfg.Secret))
	fmt.Fprintf(mac, "%s runs store %d of cluster %d", device, storeID, clusterID)
	return mac.Sum(nil)
}

// storeOf returns the store of a device that connects, or nil. It starts again if the server was restarted: only the disk knows whether another
// tab has continued it meanwhile.
func (s *Set) storeOf(h *rpcpb.DeviceHello) *member {
	if m := s.members[h.GetDevice()]; m != nil {
		if m.isOn(h) || m.ran == 0 || m.replaced < replacedMax && !m.cluster.restored {
			return m
		}
		// The device has lost its disk, and does not get another store by itself.
		delete(s.members, m.device)
		m.device = ""
		return nil
	}
	c := s.find(fmt.Sprint(h.GetClusterId()))
	if c == nil || !hmac.Equal(h.GetProof(), s.prove(h.GetDevice(), h.GetClusterId(), h.GetStoreId())) {
		return nil
	}
	m := c.stores[h.GetStoreId()]
	if m == nil && c.restored {
		m = c.insert(h.GetStoreId()) // It was added just before the server stopped.
		m.joins = true
		c.updateAddresses()
	}
	if m == nil || m.device != "" || m.leaves || m.lost {
		return nil
	}
	m.device = h.GetDevice()
	s.members[m.device] = m
	return m
}

// isOn reports whether the device has the store on its disk.
func (m *member) isOn(h *rpcpb.DeviceHello) bool {
	return m != nil && h.GetClusterId() == m.cluster.id && h.GetStoreId() == m.id
}

func (c *Cluster) isRestored() bool {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	return c.restored
}

// hasMajority reports whether most of the known voters are connected. The caller holds mu.
func (c *Cluster) hasMajority() bool {
	voters, connected := 0, 0
	for _, m := range c.stores {
		if !m.joins {
			voters++
			if m.connected() {
				connected++
			}
		}
	}
	return connected > voters/2
}

// countData counts the keys and values that the cluster has from before the restart. What cannot be read in time counts once it is written again.
func (c *Cluster) countData(ctx context.Context) {
	// The response to each scan fits into one frame.
	next := client.Range{Limit: FrameBytesMax / 2 / ondevice.ValueBytesMax}
	for bytes, more := 0, true; more && bytes <= dataBytesMax; {
		var pairs []*raftcmdpb.Pair
		var err error
		if pairs, more, err = c.Client.Scan(ctx, next, raftcmdpb.ReadMode_READ_MODE_READ_INDEX); err != nil {
			return
		}
		for _, p := range pairs {
			c.Data.keep(p)
			bytes += len(p.GetKey()) + len(p.GetValue())
			next.Start = region.KeyAfter(p.GetKey())
		}
	}
}

// settle corrects the list of a restored cluster's stores. Until it succeeds, no store can be added, because its ID might be another's.
func (c *Cluster) settle(ctx context.Context) error {
	regions, err := c.Client.Regions(ctx)
	if err != nil {
		return err
	}
	peers := map[uint64][]metapb.PeerRole{} // by store
	for _, r := range regions {
		// After this read, the leader has applied all changes of the members.
		if _, err := c.Client.Seek(ctx, r.Region.GetStartKey(), raftcmdpb.ReadMode_READ_MODE_READ_INDEX); err != nil {
			return err
		}
		status, err := c.Client.Status(ctx, r.Region.GetId())
		if err != nil {
			return err
		}
		if status.GetDetail().GetConfChangePending() {
			return errReturning
		}
		for _, p := range status.GetDetail().GetRegion().GetPeers() {
			peers[p.GetStoreId()] = append(peers[p.GetStoreId()], p.GetRole())
		}
	}
	c.countData(ctx)
	s := c.of
	s.mu.Lock()
	defer s.mu.Unlock()
	// All of this comes from devices, and a single one could have invented it.
	if len(peers) == 0 || len(peers) > 2*clusterStoresMax || !c.hasMajority() {
		return errReturning
	}
	for id, roles := range peers {
		m := c.stores[id]
		if m == nil {
			m = c.insert(id)
		}
		m.joins = len(roles) < len(regions) || slices.Contains(roles, metapb.PeerRole_PEER_ROLE_LEARNER)
	}
	c.restored = false
	for _, m := range c.sorted() {
		switch {
		case peers[m.id] == nil:
			c.forget(m)
		case m.lost && m.joins:
			m.joins, m.leaves = false, true
		case m.lost:
			m.device = NewDeviceID()
			err = errors.Join(err, c.startOnServer(m.replace()))
		}
	}
	c.updateAddresses()
	s.changed.Notify()
	return err
}
