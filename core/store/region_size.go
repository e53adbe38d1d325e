package store

import (
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// regionSize is a region's approximate size, by which a leader splits it. Reading 64 MiB takes a tenth of a second, in which the
// store would send no heartbeats. So a region is read in parts, over many ticks.
type regionSize struct {
	p          *peer
	bytes      uint64 // when last measured
	bytesAdded uint64 // written since then
	isStale    bool   // measure again, from the beginning
	// measuring and halving read the region: first to measure it, then to find the key in the middle. They are nil if they
	// are not in progress.
	measuring, halving *regionScan
	isSplitPostponed   bool // a split would have been refused, so the next tick tries again
	isSplitProposed    bool // by size, and not yet completed
}

// regionScan reads a region's pairs in parts.
type regionScan struct {
	next        []byte // the engine key to continue from
	bytes       uint64
	pairs       int
	bytesBefore uint64 // regionSize.bytesAdded at the beginning
}

func (z *regionSize) add(bytes int) { z.bytesAdded += uint64(bytes) }

func (z *regionSize) invalidate() { z.isStale = true }

func (z *regionSize) approximate() uint64 { return z.bytes + z.bytesAdded }

// known returns the approximate size, or more if a measurement in progress has already found more.
func (z *regionSize) known() uint64 {
	if z.measuring != nil {
		return max(z.approximate(), z.measuring.bytes)
	}
	return z.approximate()
}

func (z *regionSize) isScanning() bool { return z.measuring != nil || z.halving != nil }

func (z *regionSize) needsTicks() bool { return z.isScanning() || z.isSplitPostponed }

// costlyRegionBytes is the size from which a region takes long to measure.
const costlyRegionBytes = 16 << 20

// isLargeAndLittleChanged reports whether measuring again would cost much and show little. Overwriting counts as adding, so a region
// just below the limit would be read again and again. A large one therefore waits for a sixteenth of its size, as in TiKV.
func (z *regionSize) isLargeAndLittleChanged() bool {
	return z.bytes >= costlyRegionBytes && z.bytesAdded < z.bytes/16
}

// mayExceed reports whether enough was written to measure the region again.
func (z *regionSize) mayExceed(limit uint64) bool {
	if z.bytes <= limit && z.isLargeAndLittleChanged() {
		return false
	}
	return z.approximate() > limit
}

// maybeSplit proposes to split the region in the middle if this peer leads it and it exceeds RegionBytesMax. It
// measures the region only after enough writes.
func (z *regionSize) maybeSplit() {
	p, limit := z.p, z.p.cfg.RegionBytesMax
	z.isSplitPostponed = false
	if limit == 0 || p.cfg.AllocateID == nil || !p.isLeader() || z.isSplitProposed || p.region.GetJoint() {
		return
	}
	isDue := z.isStale || z.mayExceed(limit)
	if !z.isScanning() && (!isDue || z.postponeSplit()) {
		return
	}
	if z.halving == nil || z.isStale {
		if !z.measure() || z.bytes <= limit {
			return
		}
		z.halving = &regionScan{}
	}
	key, done := z.findMiddleKey()
	if !done {
		return
	}
	z.halving = nil
	if key == nil || z.postponeSplit() {
		return
	}
	split := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: key}}}
	cmd := command{request: adminRequest(p.region, split), callback: func(*response) { z.isSplitProposed = false }}
	z.isSplitProposed = p.proposeAdmin(cmd) == nil
}

// postponeSplit reports whether a split would be refused now, and then lets the next tick try again. Without
// it, the region would be read again after each Ready.
func (z *regionSize) postponeSplit() bool {
	if z.p.checkTakesSplit(command{}) == nil {
		return false
	}
	// A store may stay at RegionsMax for good, which must not keep its regions awake.
	z.isSplitPostponed = z.p.s.checkRoomForPeer() == nil
	return true
}

// tick continues to read a large region, or tries a postponed split.
func (z *regionSize) tick() {
	if z.needsTicks() {
		z.maybeSplit()
	}
	if z.measuring != nil {
		z.measure() // for a status command, if regions are not split by size
	}
}

// measure determines the region's size. It returns false if it has to continue later.
func (z *regionSize) measure() (done bool) {
	if z.isStale || z.measuring == nil {
		z.isStale, z.halving = false, nil
		z.measuring = &regionScan{bytesBefore: z.bytesAdded}
	}
	if !z.scan(z.measuring, func([]byte) bool { return true }) {
		return false
	}
	z.bytes = z.measuring.bytes
	z.bytesAdded -= z.measuring.bytesBefore
	z.measuring = nil
	return true
}

// findMiddleKey returns the user's key at which an automatic split divides the region: the first one with half of the
// region's bytes before or in its pair, but never the region's first key. The key is nil if the region has only one pair.
// done is false if the search has to continue later.
func (z *regionSize) findMiddleKey() (key []byte, done bool) {
	scan := z.halving
	done = z.scan(scan, func(at []byte) bool {
		if scan.pairs > 1 {
			key = at[1:]
		}
		return 2*scan.bytes < z.bytes || key == nil
	})
	return key, done
}

// scan continues to read the region's pairs, as they are stored, until visit returns false. It returns false if it has to
// continue later.
func (z *regionSize) scan(scan *regionScan, visit func(key []byte) bool) (done bool) {
	from, to := regionBounds(z.p.region)
	if scan.next != nil {
		from = scan.next
	}
	done = true
	mustRead(z.p.data.overlay.Ascend(from, to, func(key, value []byte) bool {
		if done = z.p.s.scanBudget.spend(len(key) + len(value)); !done {
			scan.next = key
			return false
		}
		scan.pairs++
		scan.bytes += uint64(len(key) + len(value))
		return visit(key)
	}))
	return done
}

// MeasureSize returns the size of a region's pairs as they are stored. With begin, it measures them again, unless the region is large and
// little was written to it. Ticks continue a measurement that is not done.
func (s *Store) MeasureSize(regionID uint64, begin bool) (bytes uint64, done bool) {
	p := s.peers.get(regionID)
	if p == nil || !p.initialized() {
		return 0, true
	}
	z := &p.size
	isWorthIt := z.bytesAdded == 0 || !z.isLargeAndLittleChanged()
	if z.isStale || z.measuring != nil || begin && z.halving == nil && isWorthIt {
		z.measure()
	}
	return z.bytes, z.measuring == nil
}

// scanBudget is how much the scans of all regions may still read until the next tick or Advance.
type scanBudget struct{ pairs, bytes int }

// stepBytesMax is to bytes what Limits.StepPairsMax is to pairs.
const stepBytesMax = 1 << 20

func (b *scanBudget) refill(limits *Limits) { b.pairs, b.bytes = limits.StepPairsMax, stepBytesMax }

// spend takes one pair from the budget, and reports whether anything was left.
func (b *scanBudget) spend(bytes int) bool {
	left := b.pairs > 0 && b.bytes > 0
	b.pairs, b.bytes = b.pairs-1, b.bytes-bytes
	return left
}
