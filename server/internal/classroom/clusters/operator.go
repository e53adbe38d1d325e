package clusters

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/view/gateway"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Crash implements gateway.Operator. The device stops its store and keeps the disk.
func (c *Cluster) Crash(storeID uint64) error {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	m := c.stores[storeID]
	if m == nil || m.crashed {
		return fmt.Errorf("S%d is not running", storeID)
	}
	m.crashed = true
	if m.link != nil {
		m.link.stop()
		m.link.instruct(release)
	}
	c.of.changed.Notify()
	return nil
}

// Restart implements gateway.Operator.
func (c *Cluster) Restart(storeID uint64) error {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	m := c.stores[storeID]
	switch {
	case m == nil:
		return fmt.Errorf("there is no store S%d", storeID)
	case m.crashed:
		m.crashed = false
		if m.link != nil {
			m.begin(m.link)
		}
		c.of.changed.Notify()
		return nil
	case m.connected():
		return fmt.Errorf("S%d is running already", storeID)
	}
	return fmt.Errorf("S%d returns when its device does", storeID)
}

// Cut implements gateway.Operator.
func (c *Cluster) Cut(links []*sessionpb.Link) error {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	for _, l := range links {
		c.cut[[2]uint64{l.GetFromStore(), l.GetToStore()}] = l.GetCut()
	}
	return nil
}

// classCluster is a gateway.Cluster that lists the present stores, whether they answer or not, and says why a device cannot be reached.
type classCluster struct {
	gateway.Cluster
	c *Cluster
}

func (c classCluster) Watch(ctx context.Context, storeID uint64) (gateway.Stream, error) {
	if _, err := c.c.reach(storeID); err != nil {
		return nil, err
	}
	stream, err := c.Cluster.Watch(ctx, storeID)
	if err != nil {
		return nil, errDisconnected
	}
	return classStream{stream}, nil
}

type classStream struct{ gateway.Stream }

func (s classStream) Recv() (*rpcpb.WatchResponse, error) {
	response, err := s.Stream.Recv()
	if err != nil {
		return nil, errDisconnected
	}
	return response, nil
}

func (c classCluster) Stores(context.Context) ([]*rpcpb.StoreAddress, error) {
	return *c.c.addresses.Load(), nil
}

func (c classCluster) ScanRegion(ctx context.Context, start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
	return c.c.Client.ScanRegion(ctx, start, end, limit)
}

// address returns the name of a store, which only has a meaning for the cluster's own client.
func address(storeID uint64) string { return fmt.Sprintf("S%d", storeID) }

func (c *Cluster) dial(ctx context.Context, address string) (net.Conn, error) {
	id, _ := strconv.ParseUint(strings.TrimPrefix(address, "S"), 10, 64)
	l, err := c.reach(id)
	if err != nil {
		return nil, err
	}
	return l.dial(ctx)
}

// reach returns the link to a store, or why there is none.
func (c *Cluster) reach(storeID uint64) (*Link, error) {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	switch m := c.stores[storeID]; {
	case m == nil:
		return nil, errHasLeft
	case m.lost:
		return nil, errLost
	case m.connected():
		return m.link, nil
	case m.crashed:
		return nil, errCrashed
	case m.asleep:
		return nil, errAsleep
	}
	return nil, errNotConnected
}
