package store

import (
	"slices"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// regionSize is a region's approximate size, by which a leader splits it. Reading 64 MiB takes a tenth of a second, in which the
// store would send no heartbeats. So a region is read in parts, over many turns.
//
// Viewers share the measurement, and can only speed it up: they never restart it, have a budget of their own, and keep no region awake.
type regionSize struct {
	p          *peer
	bytes      uint64 // when last measured
	bytesAdded uint64 // written since then
	measuredAt uint64 // the applied index when that measurement began
	isStale    bool   // measure again, from the beginning
	// measuring and halving read the region: first to measure it, then to find the key in the middle. They are nil if they
	// are not in progress.
	measuring, halving *regionScan
	// earned is what the writes since the last Advance let this region read; see readPerWritten.
	earned           scanBudget
	isEnlisted       bool // in scanBudgets.unfinished
	isSearching      bool // the leader needs these scans for a split
	isSplitPostponed bool // a split would have been refused, so the next tick tries again
	isSplitProposed  bool // by size, and not yet completed
}

// regionScan reads a region's pairs in parts.
type regionScan struct {
	next        []byte // the engine key to continue from
	bytes       uint64
	pairs       int
	bytesBefore uint64 // regionSize.bytesAdded at the beginning
	appliedAt   uint64 // the applied index at the beginning
}

// readPerWritten is how many times faster a live store can read a region than clients can write to it. A region then grows by a third
// while it is measured, and by a sixth while its middle is found, however large the batches are.
const readPerWritten = 4

// add counts a pair that is written.
func (z *regionSize) add(bytes int) {
	z.bytesAdded += uint64(bytes)
	if z.isSearching && z.p.cfg.Limits.TouchedKeysMax > 0 {
		z.earned.pairs += readPerWritten
		z.earned.bytes += readPerWritten * bytes
	}
}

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

func (z *regionSize) needsTicks() bool { return z.isSearching || z.isSplitPostponed }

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
	wasSearching, earned := z.isSearching, z.earned
	z.isSearching, z.isSplitPostponed, z.earned = false, false, scanBudget{}
	if limit == 0 || p.cfg.AllocateID == nil || !p.isLeader() || z.isSplitProposed || p.region.GetJoint() {
		z.halving = nil
		return
	}
	isDue := z.isStale || z.mayExceed(limit)
	if !(wasSearching && z.isScanning()) && (!isDue || z.postponeSplit()) {
		return
	}
	budget := &p.s.scanBudgets.own
	if earned.pairs > budget.pairs || earned.bytes > budget.bytes {
		budget = &scanBudget{max(earned.pairs, budget.pairs), max(earned.bytes, budget.bytes), max(earned.pairs, budget.deleted)}
		p.s.scanBudgets.useUpOwn()
	}
	if z.halving == nil || z.isStale {
		if z.isSearching = !z.measure(budget); z.isSearching || z.bytes <= limit {
			return
		}
		z.halving = &regionScan{}
	}
	key, done := z.findMiddleKey(budget)
	if z.isSearching = !done; !done {
		return
	}
	z.halving = nil
	if key == nil || z.postponeSplit() {
		return
	}
	cmd := command{request: z.splitAt(key), callback: func(*response) { z.isSplitProposed = false }}
	z.isSplitProposed = p.proposeAdmin(cmd) == nil
}

func (z *regionSize) splitAt(key []byte) *raftcmdpb.RaftCommandRequest {
	split := &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: key}}
	return adminRequest(z.p.region, &raftcmdpb.AdminRequest{Request: split})
}

// postponeSplit reports whether a split would be refused now, and then lets the next tick try again. Without
// it, the region would be read again after each Ready.
func (z *regionSize) postponeSplit() bool {
	p := z.p
	if p.checkTakesSplit(command{}) == nil {
		// A disk may stay full for long, and a region must then come to rest so that its log is compacted. Its next Ready asks again.
		return p.cfg.checkAdmitted(p.region, z.splitAt(nil)) != nil
	}
	// A store may stay at RegionsMax for good, which must not keep its regions awake.
	z.isSplitPostponed = p.s.checkRoomForPeer() == nil
	return true
}

// tick continues to read a large region, or tries a postponed split.
func (z *regionSize) tick() {
	if z.needsTicks() {
		z.maybeSplit()
	}
}

// look continues a measurement for a viewer, and reports whether there is none left to do. With begin, it starts one if the region has
// changed.
func (z *regionSize) look(begin bool) (done bool) {
	if z.isStale || z.measuring != nil || begin && z.measuredAt != z.p.applied.index {
		return z.measure(&z.p.s.scanBudgets.viewers)
	}
	return true
}

// measure determines the region's size. It returns false if it has to continue later. While the middle key is searched, the size has
// just been determined.
func (z *regionSize) measure(budget *scanBudget) (done bool) {
	if z.halving != nil && !z.isStale {
		return true
	}
	if z.isStale || z.measuring == nil {
		z.isStale, z.halving = false, nil
		z.p.s.scanBudgets.enlist(z)
		z.measuring = &regionScan{bytesBefore: z.bytesAdded, appliedAt: z.p.applied.index}
	}
	if !z.scan(z.measuring, budget, func([]byte) bool { return true }) {
		return false
	}
	z.bytes, z.measuredAt = z.measuring.bytes, z.measuring.appliedAt
	z.bytesAdded -= z.measuring.bytesBefore
	z.measuring = nil
	return true
}

// findMiddleKey returns the user's key at which an automatic split divides the region: the first one with half of the
// region's bytes before or in its pair, but never the region's first key. The key is nil if the region has only one pair.
// done is false if the search has to continue later.
func (z *regionSize) findMiddleKey(budget *scanBudget) (key []byte, done bool) {
	scan := z.halving
	done = z.scan(scan, budget, func(at []byte) bool {
		if scan.pairs > 1 {
			key = at[1:]
		}
		return 2*scan.bytes < z.bytes || key == nil
	})
	return key, done
}

// scan continues to read the region's pairs, as they are stored, until visit returns false. It returns false if it has to
// continue later.
func (z *regionSize) scan(scan *regionScan, budget *scanBudget, visit func(key []byte) bool) (done bool) {
	if budget.deleted <= 0 {
		return false
	}
	var walk engine.Walk
	if walk.From, walk.To = regionBounds(z.p.region); scan.next != nil {
		walk.From = scan.next
	}
	done = true
	paused, err := walk.Continue(z.p.data.overlay, &budget.deleted, func(key, value []byte) bool {
		if done = budget.spend(len(key) + len(value)); !done {
			scan.next = key
			return false
		}
		scan.pairs++
		scan.bytes += uint64(len(key) + len(value))
		return visit(key)
	})
	if mustRead(err); paused {
		scan.next = walk.From
	}
	return done && !paused
}

// MeasureSize returns the size of a region's pairs as they are stored. With begin, it measures them again, unless the region is large and
// little was written to it. Ticks continue a measurement that is not done.
func (s *Store) MeasureSize(regionID uint64, begin bool) (bytes uint64, done bool) {
	p := s.peers.get(regionID)
	if p == nil || !p.initialized() {
		return 0, true
	}
	z := &p.size
	done = z.look(begin && (z.bytesAdded == 0 || !z.isLargeAndLittleChanged()))
	return z.bytes, done
}

// scanBudgets say how much the scans of all regions may still read until the next tick or Advance.
type scanBudgets struct {
	// own is for what the store needs itself, and viewers for the sizes that it only shows.
	own, viewers scanBudget
	// listed is how many deleted keys VisitPairs may still pass.
	listed int
	// unfinished has the regions that may be in the middle of a measurement, each once.
	unfinished []*regionSize
}

// scanBudget counts pairs and their bytes, and the deleted keys between them.
type scanBudget struct{ pairs, bytes, deleted int }

// stepBytesMax is to bytes what Limits.StepPairsMax is to pairs.
const stepBytesMax = 1 << 20

func newScanBudget(l *Limits) scanBudget {
	return scanBudget{l.StepPairsMax, stepBytesMax, l.touchBudget()}
}

func (b *scanBudgets) refill(l *Limits) {
	b.own, b.viewers, b.listed = newScanBudget(l), newScanBudget(l), l.touchBudget()
}

// A tick of a live store may read so many steps, which takes a few milliseconds.
const tickPairSteps, tickByteSteps = 16, 4

// refillForTick gives a live store more. Without commands it has no other turns, and would need minutes for a region of small pairs.
func (b *scanBudgets) refillForTick(l *Limits) {
	if b.refill(l); l.TouchedKeysMax > 0 {
		b.own.pairs, b.own.bytes = tickPairSteps*l.StepPairsMax, tickByteSteps*stepBytesMax
	}
}

func (b *scanBudgets) enlist(z *regionSize) {
	if !z.isEnlisted {
		z.isEnlisted, b.unfinished = true, append(b.unfinished, z)
	}
}

// tick continues the measurements that no split waits for, also in regions that hibernate.
func (b *scanBudgets) tick() {
	b.unfinished = slices.DeleteFunc(b.unfinished, func(z *regionSize) bool {
		isOver := z.p.destroyed() || z.measuring == nil || !z.isSearching && b.viewers.hasRest() && z.measure(&b.viewers)
		z.isEnlisted = !isOver
		return isOver
	})
}

func (b *scanBudgets) refillViewers(l *Limits) { b.viewers = newScanBudget(l) }

func (b *scanBudgets) useUpOwn() { b.own = scanBudget{} }

// listedMin lets a region with a few deleted keys be listed after one with many.
const listedMin = 64

func (b *scanBudgets) forListing() *int {
	b.listed = max(b.listed, listedMin)
	return &b.listed
}

func (b *scanBudget) hasRest() bool { return b.pairs > 0 && b.bytes > 0 }

// spend takes one pair from the budget, and reports whether anything was left.
func (b *scanBudget) spend(bytes int) bool {
	left := b.hasRest()
	b.pairs, b.bytes = b.pairs-1, b.bytes-bytes
	return left
}
