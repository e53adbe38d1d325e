package store

import (
	"go.etcd.io/raft/v3"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// sizeEstimate is a region's approximate size, by which a leader splits it. Reading 64 MiB takes a tenth of a second, in which the
// store would send no heartbeats. So a region is read in parts, over many ticks.
type sizeEstimate struct {
	bytes         uint64 // when last measured
	bytesAdded    uint64 // written since then
	stale         bool   // measure again, from the beginning
	postponed     bool   // a split would have been refused, so the next tick tries again
	splitProposed bool   // by size, and not yet completed
	// measuring and halving read the region: first to measure it, then to find the key in the middle. They are nil if they
	// are not in progress.
	measuring, halving *regionScan
}

func (s *sizeEstimate) add(bytes int) { s.bytesAdded += uint64(bytes) }

func (s *sizeEstimate) invalidate() { s.stale = true }

func (s *sizeEstimate) approximate() uint64 { return s.bytes + s.bytesAdded }

func (s *sizeEstimate) scanning() bool { return s.measuring != nil || s.halving != nil }

func (s *sizeEstimate) needsTicks() bool { return s.scanning() || s.postponed }

// costlyRegionBytes is the size from which a region takes long to measure.
const costlyRegionBytes = 16 << 20

// mayExceed reports whether enough was written to measure the region again. Overwriting counts as adding, so a region just below the
// limit would be read again and again. A large one therefore waits for a sixteenth of its size, as in TiKV.
func (s *sizeEstimate) mayExceed(limit uint64) bool {
	if s.bytes >= costlyRegionBytes && s.bytes <= limit && s.bytesAdded < s.bytes/16 {
		return false
	}
	return s.approximate() > limit
}

// regionScan reads a region's pairs in parts.
type regionScan struct {
	next        []byte // the engine key to continue from
	bytes       uint64
	pairs       int
	bytesBefore uint64 // sizeEstimate.bytesAdded at the beginning
}

// scanBudget is how much the scans of all regions may still read until the next tick or Advance.
type scanBudget struct{ pairs, bytes int }

// stepBytesMax is to bytes what Limits.StepPairsMax is to pairs.
const stepBytesMax = 1 << 20

func (s *Store) refillScanBudget() {
	s.scanBudget = scanBudget{pairs: s.cfg.Limits.StepPairsMax, bytes: stepBytesMax}
}

// spend takes one pair from the budget, and reports whether anything was left.
func (b *scanBudget) spend(bytes int) bool {
	left := b.pairs > 0 && b.bytes > 0
	b.pairs, b.bytes = b.pairs-1, b.bytes-bytes
	return left
}

// scanRegion continues to read the region's pairs, as they are stored, until visit returns false. It returns false if it has to
// continue later.
func (p *peer) scanRegion(scan *regionScan, visit func(key []byte) bool) (done bool) {
	from, to := regionBounds(p.region)
	if scan.next != nil {
		from = scan.next
	}
	done = true
	p.must(p.behind.overlay.Ascend(from, to, func(key, value []byte) bool {
		if done = p.s.scanBudget.spend(len(key) + len(value)); !done {
			scan.next = key
			return false
		}
		scan.pairs++
		scan.bytes += uint64(len(key) + len(value))
		return visit(key)
	}))
	return done
}

// maybeSplitBySize proposes to split the region in the middle if this peer leads it and it exceeds RegionBytesMax. It
// measures the region only after enough writes.
func (p *peer) maybeSplitBySize() {
	limit, size := p.s.cfg.RegionBytesMax, &p.size
	size.postponed = false
	if limit == 0 || p.s.cfg.AllocateID == nil || p.role != raft.StateLeader || size.splitProposed || p.region.GetJoint() {
		return
	}
	isDue := size.stale || size.mayExceed(limit)
	if !size.scanning() && (!isDue || p.postponeSplit()) {
		return
	}
	if size.halving == nil || size.stale {
		if !p.measureSize() || size.bytes <= limit {
			return
		}
		size.halving = &regionScan{}
	}
	key, done := p.splitKeyBySize()
	if !done {
		return
	}
	size.halving = nil
	if key == nil || p.postponeSplit() {
		return
	}
	size.splitProposed = true
	req := p.adminRequest(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: key}}})
	finished := func(*response) { p.size.splitProposed = false }
	if p.proposeAdmin(command{request: req, callback: finished}) != nil {
		size.splitProposed = false
	}
}

// postponeSplit reports whether a split would be refused now, and then lets the next tick try again. Without
// it, the region would be read again after each Ready.
func (p *peer) postponeSplit() bool {
	if p.checkTakesSplit(command{}) == nil {
		return false
	}
	// A store may stay at RegionsMax for good, which must not keep its regions awake.
	p.size.postponed = p.s.checkRoomForPeer() == nil
	return true
}

// tickSize continues to read a large region, or tries a postponed split.
func (p *peer) tickSize() {
	if p.size.needsTicks() {
		p.maybeSplitBySize()
	}
	if p.size.measuring != nil {
		p.measureSize() // for a status command, if regions are not split by size
	}
}

// measureSize determines the region's size. It returns false if it has to continue later.
func (p *peer) measureSize() bool {
	size := &p.size
	if size.stale || size.measuring == nil {
		size.stale, size.halving = false, nil
		size.measuring = &regionScan{bytesBefore: size.bytesAdded}
	}
	if !p.scanRegion(size.measuring, func([]byte) bool { return true }) {
		return false
	}
	size.bytes, size.bytesAdded, size.measuring = size.measuring.bytes, size.bytesAdded-size.measuring.bytesBefore, nil
	return true
}

// MeasureSize returns the size of a region's pairs as they are stored. With begin, it measures them again, unless the region is large and
// little was written to it. Ticks continue a measurement that is not done.
func (s *Store) MeasureSize(regionID uint64, begin bool) (bytes uint64, done bool) {
	p := s.peers[regionID]
	if p == nil || !p.initialized() {
		return 0, true
	}
	size := &p.size
	if size.stale || size.measuring != nil || begin && size.halving == nil && (size.bytes < costlyRegionBytes || size.bytesAdded == 0 || size.bytesAdded >= size.bytes/16) {
		p.measureSize()
	}
	return size.bytes, size.measuring == nil
}

// sizeBytes returns the region's size as far as it is known.
func (p *peer) sizeBytes() uint64 {
	known := p.size.approximate()
	if p.size.measuring != nil {
		known = max(known, p.size.measuring.bytes)
	}
	return known
}

// splitKeyBySize returns the user's key at which an automatic split divides the region: the first one with half of the
// region's bytes before or in its pair, but never the region's first key. The key is nil if the region has only one pair.
// done is false if the search has to continue later.
func (p *peer) splitKeyBySize() (key []byte, done bool) {
	scan := p.size.halving
	done = p.scanRegion(scan, func(at []byte) bool {
		if scan.pairs > 1 {
			key = at[1:]
		}
		return 2*scan.bytes < p.size.bytes || key == nil
	})
	return key, done
}
