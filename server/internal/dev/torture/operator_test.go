//go:build unix

package torture

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"

	"raftplay/server/client"
)

const (
	regionsMax = 12
	// operatorPauseMax is the longest pause between two changes.
	operatorPauseMax = 300 * time.Millisecond
	// membersWithin is how long it may take to restore all peers of all regions.
	membersWithin = 60 * time.Second
)

// operator changes regions while clients work and stores fail: it compacts logs, so that restarted stores need snapshots, transfers
// leaderships, splits regions, and removes and adds peers. Each change may fail.
type operator struct {
	*load
	c      *client.Client
	draw   *rand.Rand
	stores uint64
	pause  time.Duration
	// done counts the successful changes, by kind.
	done map[string]int
	// keepsPeers suspends the removals, so that a moment comes at which all regions are whole.
	keepsPeers atomic.Bool
}

// operate starts an operator for stores 1 to n.
func (l *load) operate(stores uint64, seed uint64, pauseMax time.Duration) *operator {
	o := &operator{
		load: l, c: l.patient, draw: rand.New(rand.NewPCG(seed, 1000)), stores: stores, pause: pauseMax, done: map[string]int{},
	}
	l.work.Go(func() {
		for l.ctx.Err() == nil {
			ctx, cancel := context.WithTimeout(l.ctx, requestTimeoutMax)
			o.changeSomething(ctx)
			cancel()
			select {
			case <-time.After(time.Duration(o.draw.Int64N(int64(o.pause)))):
			case <-l.ctx.Done():
			}
		}
	})
	return o
}

func (o *operator) changeSomething(ctx context.Context) {
	regions, err := o.c.Regions(ctx)
	if err != nil || len(regions) == 0 {
		return
	}
	region := regions[o.draw.IntN(len(regions))].Region
	if o.draw.IntN(2) == 0 {
		region = regions[len(regions)-1].Region // the clients use the last region
	}
	id, store := region.GetId(), 1+o.draw.Uint64N(o.stores)
	kind, member := "", memberOn(region, store)
	switch chance := o.draw.IntN(100); {
	case uint64(len(region.GetPeers())) < o.stores && chance < 70:
		kind, err = "add", o.restore(ctx, region)
	case chance < 45:
		kind = "compact"
		_, err = o.c.CompactLog(ctx, id, 0)
	case chance < 65:
		kind = "transfer"
		_, err = o.c.TransferLeader(ctx, id, store)
	case chance < 75 && len(regions) < regionsMax:
		kind = "split"
		_, _, err = o.c.Split(ctx, []byte(keyOf(o.epoch.Load(), 1+o.draw.IntN(keysPerEpoch-1))))
	case member != nil && uint64(len(region.GetPeers())) == o.stores && !o.keepsPeers.Load():
		kind, err = "remove", o.change(ctx, id, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, store)
	default:
		return
	}
	if err == nil {
		o.done[kind]++
	}
}

func memberOn(region *metapb.Region, store uint64) *metapb.Peer {
	for _, p := range region.GetPeers() {
		if p.GetStoreId() == store {
			return p
		}
	}
	return nil
}

func (o *operator) change(ctx context.Context, region uint64, kind raftcmdpb.PeerChangeType, store uint64) error {
	_, err := o.c.ChangePeers(ctx, region, &raftcmdpb.ChangePeersRequest{
		Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: store}}}})
	return err
}

// restore adds a missing peer to a region.
func (o *operator) restore(ctx context.Context, region *metapb.Region) error {
	for store := uint64(1); store <= o.stores; store++ {
		if memberOn(region, store) == nil {
			return o.change(ctx, region.GetId(), raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, store)
		}
	}
	return nil
}

// restoreAll restores all peers of all regions.
func (o *operator) restoreAll(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, membersWithin)
	defer cancel()
	for {
		regions, err := o.c.Regions(ctx)
		missing := err != nil
		for _, r := range regions {
			if uint64(len(r.Region.GetPeers())) < o.stores {
				missing = true
				_ = o.restore(ctx, r.Region) // retried
			}
		}
		if !missing {
			return nil
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// awaitCaughtUp waits until all stores have the same value of each key.
func (o *operator) awaitCaughtUp(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, membersWithin)
	defer cancel()
	for epoch := range o.epoch.Load() + 1 {
		for n := range keysPerEpoch {
			key := keyOf(epoch, n)
			want, found, err := o.c.Get(ctx, []byte(key), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
			if err != nil {
				return err
			}
			for store := uint64(1); store <= o.stores; {
				answer, err := o.c.DoOnStore(ctx, store, get(key, raftcmdpb.ReadMode_READ_MODE_STALE))
				if err == nil && answer.GetHeader().GetError() == nil {
					if got := answer.GetResponses()[0].GetGet(); got.GetFound() == found && string(got.GetValue()) == string(want) {
						store++
						continue
					}
				}
				if ctx.Err() != nil {
					return fmt.Errorf("S%d does not catch up: it returns %v, %v for %s, which is %q", store, answer, err, key, want)
				}
				// A removal that the operator stopped waiting for may take effect at any later time.
				if err := o.restoreAll(ctx); err != nil {
					return fmt.Errorf("S%d lacks %s, and the peers are not restored: %w", store, key, err)
				}
				time.Sleep(5 * time.Millisecond)
			}
		}
	}
	return nil
}
