package cluster

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/store"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/node"
	"raftplay/server/internal/live/transport"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Survivor is a stopped store that is to continue alone, because a majority of its cluster is lost for good.
type Survivor struct {
	ClusterID, StoreID uint64
	// Recovery is what will change. It is nil if an earlier recovery was interrupted after its decisive write: Recover then completes it.
	Recovery *store.Recovery

	disk *disk.Engine
	next uint64 // the id of the new cluster
}

// OpenSurvivor opens a store's data folder, and computes its recovery. With createMissing, key ranges without data get empty regions.
// Apart from the count of its starts, the folder stays as it is until Recover is called.
func OpenSurvivor(dir string, fs vfs.FS, createMissing bool, log *slog.Logger) (*Survivor, error) {
	engine, err := disk.OpenExisting(disk.Options{Dir: dir, FS: fs, Salvage: true, Log: log})
	if err != nil {
		return nil, err
	}
	s := &Survivor{disk: engine, next: rand.Uint64()>>16 | 1} // like clusterID, for JavaScript
	s.ClusterID, s.StoreID = engine.Owner()
	if err := s.plan(createMissing); err != nil {
		_ = s.Close()
		return nil, fmt.Errorf("folder %s cannot be recovered: %w", dir, err)
	}
	return s, nil
}

// plan turns a panic into an error: corrupt data may only show while it is read.
func (s *Survivor) plan(createMissing bool) (err error) {
	defer func() {
		if reason := recover(); reason != nil {
			err = fmt.Errorf("%v", reason)
		}
	}()
	ident, err := store.Identity(s.disk)
	if err != nil {
		return err
	}
	if id := ident.GetClusterId(); id != 0 && id != s.ClusterID {
		s.next = id
		return nil
	}
	var allocateID func(store.IDKind) uint64
	if createMissing {
		allocateID = func(kind store.IDKind) uint64 { return s.disk.AllocateID(uint8(kind)) }
	}
	s.Recovery, err = store.Recover(s.disk, s.next, allocateID)
	return err
}

// Loss returns what the folder lacks, or nil. A store does not start with such a folder until it is recovered.
func (s *Survivor) Loss() error { return s.disk.Loss() }

// Peers returns the addresses that the store has saved of the others.
func (s *Survivor) Peers() (StoreAddresses, error) {
	roster, err := s.disk.Roster()
	peers := StoreAddresses{}
	for _, known := range roster.Stores {
		if known.Address != "" {
			peers[known.StoreID] = known.Address
		}
	}
	return peers, err
}

// Refusals says whether a running store and a Survivor could work together.
type Refusals struct {
	// OtherIsRefused: the running store has not its latest folder. SurvivorIsRefused: it knows that the survivor has not.
	OtherIsRefused, SurvivorIsRefused bool
	// SurvivorIsLost: the running store knows that an operator has declared the survivor lost.
	SurvivorIsLost bool
}

// Meet asks the store at an address who it is. If it does not say, nobody counts as refused. secure may be nil.
func (s *Survivor) Meet(ctx context.Context, address string, secure func() *tls.Config) Refusals {
	self, err := s.disk.Roster()
	if err != nil {
		return Refusals{}
	}
	known := roster{clusterID: s.ClusterID, self: self, stores: map[uint64]disk.KnownStore{}}
	for _, store := range self.Stores {
		known.stores[store.StoreID] = store
	}
	probe := &rpcpb.StoreIdentity{StoreId: s.StoreID, DiskId: self.DiskID, Joins: true}
	response, err := transport.Identify(ctx, address, 0, secure, probe)
	other := response.GetCallee()
	if !other.GetMember() {
		// gRPC keeps only the text.
		return Refusals{OtherIsRefused: err != nil && strings.Contains(err.Error(), errRefused("").Error())}
	}
	if recordOf(other, s.StoreID).GetDiskId() == lostDisk {
		return Refusals{SurvivorIsLost: true}
	}
	own := known.identity()
	record := recordOf(own, other.GetStoreId())
	for _, position := range self.Acknowledged[other.GetStoreId()] {
		if record != nil {
			record.Acknowledged = append(record.Acknowledged, encodePositions([]node.LogPosition{node.LogPosition(position)})...)
		}
	}
	if !known.accepts(other) || lacks(other, []*rpcpb.KnownStore{record}) {
		return Refusals{OtherIsRefused: true}
	}
	return Refusals{SurvivorIsRefused: isOldCopy(knownStore(recordOf(other, s.StoreID)), own.GetStarts())}
}

// Recover makes the store the only one of a new cluster, and returns the cluster's id. If it is interrupted, the store does not start until
// the recovery is repeated.
func (s *Survivor) Recover() (clusterID uint64, err error) {
	if err := s.disk.AcceptLoss(); err != nil {
		return 0, err
	}
	if s.Recovery != nil {
		if err := s.disk.Commit(s.Recovery.Batch, true); err != nil {
			return 0, err
		}
	}
	return s.next, s.disk.SetClusterID(s.next)
}

// Close closes the folder.
func (s *Survivor) Close() error { return s.disk.Close() }
