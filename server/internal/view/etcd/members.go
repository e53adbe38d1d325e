package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"go.etcd.io/etcd/api/v3/etcdserverpb"

	metapb "raftplay/core/pb/metapb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Stores implements gateway.Cluster. It asks one member for all of them.
func (c *Cluster) Stores(ctx context.Context) ([]*rpcpb.StoreAddress, error) {
	c.listing.Lock()
	defer c.listing.Unlock()
	if c.lister != nil && c.listMembers(ctx, c.lister) == nil {
		return c.storeAddresses(), nil
	}
	c.lister.close()
	c.lister = nil
	var failed error
	learner := ""
	for _, address := range c.addresses() {
		e, err := c.dial(address)
		if err == nil {
			err = c.listMembers(ctx, e)
		}
		if err == nil {
			c.lister = e
			return c.storeAddresses(), nil
		}
		e.close()
		if errors.Is(err, errLearner) {
			learner = address
		} else if !errors.Is(err, ErrLogin) {
			failed = cmp.Or(failed, fmt.Errorf("%s: %w", address, err))
		} else if !errors.Is(failed, ErrLogin) {
			failed = err
		}
	}
	if learner == "" || errors.Is(failed, ErrLogin) {
		return nil, failed
	}
	if err := c.askLearner(ctx, learner); err != nil {
		return nil, fmt.Errorf("%s: %w", learner, err)
	}
	return c.storeAddresses(), nil
}

// preferring returns addresses with one of them first.
func preferring(first string, addresses []string) []string {
	return append([]string{first}, slices.DeleteFunc(slices.Clone(addresses), func(a string) bool { return a == first })...)
}

// addresses returns all known URLs, the user's own first.
func (c *Cluster) addresses() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := slices.Clone(c.configured)
	for _, m := range c.members {
		for _, address := range m.urls {
			if !slices.Contains(all, address) {
				all = append(all, address)
			}
		}
	}
	return all
}

func (c *Cluster) listMembers(ctx context.Context, e *endpoint) error {
	// Without a leader, a member can still list what it knows.
	list, err := etcdserverpb.NewClusterClient(e.conn).MemberList(ctx, &etcdserverpb.MemberListRequest{Linearizable: false})
	if err != nil {
		return describeError(err)
	}
	c.identifyEndpoints(ctx)
	c.mu.Lock()
	defer c.mu.Unlock()
	if id := list.GetHeader().GetClusterId(); c.id != 0 && c.id != id {
		return fmt.Errorf("it belongs to the cluster %x, not to %x", id, c.id)
	}
	c.id, c.listed = list.GetHeader().GetClusterId(), true
	c.setMembers(list.GetMembers())
	return nil
}

// askLearner makes a list of the members from what a learner says, unless a voter has listed them. A learner tells only the IDs of the
// others, so these are their names, and they count as voters.
func (c *Cluster) askLearner(ctx context.Context, address string) error {
	e, err := c.dial(address)
	if err != nil {
		return err
	}
	defer e.close()
	status, err := e.raftStatus(ctx)
	if err != nil {
		return err
	}
	measured, err := c.measure(ctx, e, status.id)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.listed {
		return nil
	}
	ids := append(slices.Collect(maps.Keys(measured.peers)), status.leader)
	for _, m := range c.members {
		ids = append(ids, m.id)
	}
	slices.Sort(ids)
	list := []*etcdserverpb.Member{{
		ID: status.id, Name: status.flag("name", strconv.FormatUint(status.id, 16)), IsLearner: true, ClientURLs: []string{address},
	}}
	for _, id := range slices.Compact(ids) {
		if id != 0 && id != status.id {
			list = append(list, &etcdserverpb.Member{ID: id, Name: strconv.FormatUint(id, 16)})
		}
	}
	c.setMembers(list)
	return nil
}

// identifyEndpoints asks the user's own endpoints whose they are. A member may not be reachable from here at the URLs that it
// advertises, for example behind a forwarded port.
func (c *Cluster) identifyEndpoints(ctx context.Context) {
	var asked sync.WaitGroup
	defer asked.Wait()
	for _, address := range c.configured {
		c.mu.Lock()
		known := c.owners[address] != 0
		c.mu.Unlock()
		if known {
			continue
		}
		asked.Go(func() {
			e, err := c.dial(address)
			if err != nil {
				return
			}
			defer e.close()
			if status, err := e.raftStatus(ctx); err == nil {
				c.mu.Lock()
				c.owners[address] = status.id
				c.mu.Unlock()
			}
		})
	}
}

// setMembers replaces what is known about the members. The caller holds the mutex.
func (c *Cluster) setMembers(list []*etcdserverpb.Member) {
	slices.SortFunc(list, func(a, b *etcdserverpb.Member) int {
		return cmp.Or(cmp.Compare(a.GetName(), b.GetName()), cmp.Compare(a.GetID(), b.GetID()))
	})
	region := &metapb.Region{Id: regionID, RegionEpoch: &metapb.RegionEpoch{ConfVer: c.region.GetRegionEpoch().GetConfVer(), Version: 1}}
	for _, from := range list {
		m := c.byID(from.GetID())
		if m == nil {
			m = &member{id: from.GetID(), storeID: uint64(len(c.members) + 1)}
			c.members = append(c.members, m)
		}
		m.name, m.urls = from.GetName(), slices.Clone(from.GetClientURLs())
		for _, address := range slices.Backward(c.configured) {
			if c.owners[address] == m.id {
				m.urls = preferring(address, m.urls)
			}
		}
		role := metapb.PeerRole_PEER_ROLE_VOTER
		if from.GetIsLearner() {
			role = metapb.PeerRole_PEER_ROLE_LEARNER
		}
		region.Peers = append(region.Peers, &metapb.Peer{Id: m.storeID, StoreId: m.storeID, Role: role})
	}
	slices.SortFunc(region.Peers, func(a, b *metapb.Peer) int { return cmp.Compare(a.GetId(), b.GetId()) })
	same := slices.EqualFunc(region.Peers, c.region.GetPeers(), func(a, b *metapb.Peer) bool {
		return a.GetId() == b.GetId() && a.GetRole() == b.GetRole()
	})
	if !same {
		region.RegionEpoch.ConfVer++
		c.region = region
	}
}

// byID returns a member by etcd's ID, or nil. The caller holds the mutex.
func (c *Cluster) byID(id uint64) *member {
	for _, m := range c.members {
		if m.id == id {
			return m
		}
	}
	return nil
}

// isMember reports whether a member has not been removed. The caller holds the mutex.
func (c *Cluster) isMember(m *member) bool {
	return slices.ContainsFunc(c.region.GetPeers(), func(p *metapb.Peer) bool { return p.GetStoreId() == m.storeID })
}

// storeOf returns the number of a member, or 0 for none. The caller holds the mutex.
func (c *Cluster) storeOf(id uint64) uint64 {
	if m := c.byID(id); m != nil {
		return m.storeID
	}
	return 0
}

// storeAddresses lists the present members.
func (c *Cluster) storeAddresses() []*rpcpb.StoreAddress {
	c.mu.Lock()
	defer c.mu.Unlock()
	var list []*rpcpb.StoreAddress
	for _, p := range c.region.GetPeers() {
		m := c.members[p.GetStoreId()-1]
		list = append(list, &rpcpb.StoreAddress{StoreId: p.GetStoreId(), Address: cmp.Or(m.urls...), Name: m.name})
	}
	return list
}
