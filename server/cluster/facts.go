package cluster

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/server/internal/live/health"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// A store collects its facts here. Clients get them with its description, other stores with its identity, and its own node through SetFacts.

const (
	// factsInterval is how often a store looks at its disk, its links and its certificate.
	factsInterval = 250 * time.Millisecond
	// ampleRoomBytes is more than a store writes in a factsInterval. With less room, it also measures its disk after writes, and tells the
	// others whenever the room has grown, or has shrunk by one part in roomChangeDivisor.
	ampleRoomBytes    = 1 << 30
	roomChangeDivisor = 4
)

type factBoard struct {
	// space is the last measurement, or nil.
	space atomic.Pointer[rpcpb.DiskSpace]
	// byteSpace is the same without the inodes, whose state must not move the thresholds for bytes.
	byteSpace atomic.Pointer[rpcpb.DiskSpace]

	mu sync.Mutex
	// byStore has the latest facts of this store and of others, and incarnations says which start of another store they are from.
	byStore      map[uint64]*rpcpb.StoreFacts
	incarnations map[uint64]uint64
	// announced are this store's facts when it last told the others.
	announced *rpcpb.StoreFacts
}

// facts returns the present facts of an open store. It waits neither for the node's loop nor for the disk.
func (s *Store) facts() *rpcpb.StoreFacts {
	partners := s.node.Partners()
	reached, lostFor := s.transport.Links()
	f := &rpcpb.StoreFacts{
		UptimeMicros: time.Since(s.startedAt).Microseconds(), Stopping: s.ctx.Err() != nil,
		Space: s.board.space.Load(), DiskSlow: s.node.DiskStaysSlow(), DiskHangs: s.node.Slow() != nil,
		CertificateExpired: s.expired() != nil,
		ReachedStores:      reached, ServingStores: partners.Serving, Refusal: s.refusal(),
		HeardStores: s.receiver.Heard(), ForgetsSessions: s.ctx.Err() == nil,
	}
	for _, id := range partners.All {
		if lostFor[id] >= health.LinkPatience {
			f.UnreachedStores = append(f.UnreachedStores, id)
		}
	}
	if expiry := s.tls.Expiry(); !expiry.IsZero() {
		f.CertificateExpiresMicros = expiry.UnixMicro()
	}
	if f.Refusal != "" {
		f.Problems = append(f.Problems, errRefused(f.Refusal).Error())
	}
	if problem := s.node.DiskProblem(); problem != "" {
		f.Problems = append(f.Problems, problem)
	}
	f.Problems = slices.Concat(f.Problems, s.tls.Problems(), s.cfg.Tokens.Problems())
	return f
}

// watchFacts keeps the facts up to date until the store begins to stop.
func (s *Store) watchFacts() {
	ticker := time.NewTicker(factsInterval)
	defer ticker.Stop()
	for {
		var written <-chan struct{}
		if health.WriteRoom(s.board.space.Load()) < ampleRoomBytes {
			written = s.disk.Written()
		}
		select {
		case <-s.ctx.Done():
			return
		case <-ticker.C:
		case <-written:
		}
		s.measureSpace()
		s.journalFacts(s.publishFacts())
	}
}

// measureSpace also logs when the disk becomes full or nearly full, and when that ends.
func (s *Store) measureSpace() {
	measured, known := s.disk.Space()
	if !known {
		return
	}
	before := s.board.space.Load()
	bytes := health.NewDiskSpace(s.board.byteSpace.Load(),
		measured.FreeBytes, measured.TotalBytes, measured.WorkBytes)
	inodes := health.NewDiskInodes(before.GetInodes(),
		measured.FreeInodes, measured.TotalInodes, measured.WorkInodes)
	space := proto.CloneOf(bytes)
	health.LimitByInodes(space, inodes)
	s.board.byteSpace.Store(bytes)
	s.board.space.Store(space)
	switch log := s.cfg.Logger; {
	case proto.Equal(spaceState(space), spaceState(before)):
	case space.GetNearlyFull():
		log.Warn(health.DescribeSpace(space), "store", s.cfg.StoreID)
	case before.GetLimitedByInodes():
		log.Info("the disk has enough inodes again", "store", s.cfg.StoreID, "freeInodes", inodes.GetFree())
	default:
		log.Info("the disk has enough space again", "store", s.cfg.StoreID, "freeBytes", space.GetFreeBytes())
	}
}

// publishFacts passes this store's facts to its node, and to the other stores if they have changed. It returns them.
func (s *Store) publishFacts() *rpcpb.StoreFacts {
	b := &s.board
	own := s.facts()
	for _, id := range own.GetUnreachedStores() {
		s.transport.Want(id)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	previous := b.byStore[s.cfg.StoreID]
	b.byStore[s.cfg.StoreID] = own
	s.node.SetFacts(maps.Clone(b.byStore))
	if isNews(b.announced, previous, own) {
		b.announced = own
		s.transport.Announce()
	}
	return own
}

// isNews reports whether this store's facts have changed enough to announce them. It also compares with the previous
// measurement, because other stores may have asked for the facts since the last announcement.
func isNews(announced, previous, now *rpcpb.StoreFacts) bool {
	room := func(facts *rpcpb.StoreFacts) uint64 { return min(health.WriteRoom(facts.GetSpace()), ampleRoomBytes) }
	// Any gain counts: a leader that missed it would refuse a replica for which clients see enough room.
	hasGrown := room(now) > room(previous)
	hasShrunk := room(now) < room(announced)-room(announced)/roomChangeDivisor
	return announced == nil || hasGrown || hasShrunk || !proto.Equal(withoutMeasurements(announced), withoutMeasurements(now))
}

// withoutMeasurements returns the facts without the numbers that change all the time, of which problems have some.
func withoutMeasurements(facts *rpcpb.StoreFacts) *rpcpb.StoreFacts {
	f := proto.CloneOf(facts)
	f.UptimeMicros = 0
	f.HeardStores = nil
	f.Space = spaceState(f.GetSpace())
	clear(f.Problems)
	return f
}

// spaceState returns only whether a disk is full or nearly full, and why.
func spaceState(space *rpcpb.DiskSpace) *rpcpb.DiskSpace {
	return &rpcpb.DiskSpace{
		Full:            space.GetFull(),
		NearlyFull:      space.GetNearlyFull(),
		LimitedByInodes: space.GetLimitedByInodes(),
	}
}

// hearFacts keeps the facts of a member that this store has accepted, unless later ones have overtaken them.
func (s *Store) hearFacts(member *rpcpb.StoreIdentity) {
	b, id := &s.board, member.GetStoreId()
	incarnation := latestStart(member).GetIncarnation()
	b.mu.Lock()
	defer b.mu.Unlock()
	isOfSameStart := incarnation == b.incarnations[id]
	isOlder := incarnation < b.incarnations[id] || isOfSameStart && member.GetFacts().GetUptimeMicros() < b.byStore[id].GetUptimeMicros()
	if isOlder || id == s.cfg.StoreID {
		return
	}
	b.byStore[id] = member.GetFacts()
	b.incarnations[id] = incarnation
	if n := s.openedNode.Load(); n != nil {
		n.SetFacts(maps.Clone(b.byStore))
	}
}
