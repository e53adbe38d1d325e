package health

import (
	"fmt"
	"math"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
	"raftplay/server/internal/live/evidence"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// The margin is the space for deletes, and for writes that are on their way when a disk becomes full. It is a part of the disk, within
	// bounds, so that no percentage makes a disk with gigabytes left count as full.
	marginDivisor  = 10
	marginBytesMin = 2 << 20
	marginBytesMax = 256 << 20
	// Inodes have a margin too. Even the smallest holds the tables of a few flushes.
	marginInodesMin = 32
	marginInodesMax = 256

	// A snapshot is on the disk twice until it is installed, and compactions need as much again. That stops growing beyond
	// replicaCostBytesMax, because only a few regions are installed or compacted at a time.
	replicaCost         = 4
	replicaCostBytesMax = 512 << 20
)

func marginOf(totalBytes uint64) uint64 {
	return min(max(totalBytes/marginDivisor, marginBytesMin), marginBytesMax)
}

// thresholds returns the free bytes or inodes below which a disk is full, and nearly full.
func thresholds(work, margin uint64, wasFull, wasNearlyFull bool) (reserved, comfortable uint64) {
	reserved = work + margin
	comfortable = reserved + margin
	if wasFull {
		reserved += margin / 2
	}
	if wasNearlyFull {
		comfortable += margin / 2
	}
	return reserved, comfortable
}

// NewDiskSpace decides whether a disk is full. workBytes is what its engine needs for flushes and compactions. before is the previous
// result, or nil: a state ends only with half a margin more than it began with, so that it does not come and go.
func NewDiskSpace(before *rpcpb.DiskSpace, freeBytes, totalBytes, workBytes uint64) *rpcpb.DiskSpace {
	margin := marginOf(totalBytes)
	reserved, comfortable := thresholds(workBytes, margin, before.GetFull(), before.GetNearlyFull())
	space := &rpcpb.DiskSpace{
		FreeBytes: freeBytes, TotalBytes: totalBytes, ReservedBytes: reserved,
		Full: freeBytes < reserved, NearlyFull: freeBytes < comfortable,
	}
	if !space.NearlyFull {
		spare := freeBytes - comfortable
		space.ReplicaRoomBytes = spare - (replicaCost-1)*min(spare/replicaCost, replicaCostBytesMax)
	}
	return space
}

// NewDiskInodes is NewDiskSpace for inodes. It returns nil if total is 0, which means no limit.
func NewDiskInodes(before *rpcpb.DiskInodes, free, total, work uint64) *rpcpb.DiskInodes {
	if total == 0 {
		return nil
	}
	margin := min(max(total/marginDivisor, marginInodesMin), marginInodesMax)
	reserved, comfortable := thresholds(work, margin, before.GetOut(), before.GetNearlyOut())
	return &rpcpb.DiskInodes{
		Free: free, Total: total, Reserved: reserved,
		Out: free < reserved, NearlyOut: free < comfortable,
	}
}

// LimitByInodes adds the result of NewDiskInodes to that of NewDiskSpace. The worse state counts. In a
// tie, the bytes are the cause, because a file system that allocates inodes on demand runs out of them
// when it runs out of bytes.
func LimitByInodes(space *rpcpb.DiskSpace, inodes *rpcpb.DiskInodes) {
	space.Inodes = inodes
	space.LimitedByInodes = inodes.GetOut() && !space.Full || inodes.GetNearlyOut() && !space.NearlyFull
	space.Full = space.Full || inodes.GetOut()
	space.NearlyFull = space.NearlyFull || inodes.GetNearlyOut()
	if space.NearlyFull {
		space.ReplicaRoomBytes = 0
	}
}

func isOutOfInodes(space *rpcpb.DiskSpace) bool {
	return space.GetFull() && space.GetLimitedByInodes()
}

// WriteRoom returns how many bytes a disk can take before it is full. There is no limit if its space is unknown.
func WriteRoom(space *rpcpb.DiskSpace) uint64 {
	if space == nil {
		return math.MaxUint64
	}
	if space.GetInodes().GetOut() {
		return 0
	}
	return space.GetFreeBytes() - min(space.GetReservedBytes(), space.GetFreeBytes())
}

// KeepsReserve reports whether a disk that takes so many bytes still has what its engine needs, and half its margin. That is how far
// anything may go that frees no space.
func KeepsReserve(space *rpcpb.DiskSpace, bytes uint64) bool {
	return space == nil || !space.GetInodes().GetOut() && space.GetFreeBytes()+marginOf(space.GetTotalBytes())/2 >= space.GetReservedBytes()+bytes
}

// snapshotSlackBytes allows for the sessions in a snapshot, which the size of a replica does not include.
const snapshotSlackBytes = 64 << 10

// FitsSnapshot reports whether a disk can take the rest of a snapshot for a replica that has fallen behind. If the snapshot is no larger
// than the replica, it may use the whole reserve, because that is how such a replica learns of deletes.
func FitsSnapshot(space *rpcpb.DiskSpace, totalBytes, arrivedBytes uint64, replicaBytes func() uint64) bool {
	cost := totalBytes + (replicaCost-1)*min(totalBytes, replicaCostBytesMax)
	cost -= min(2*arrivedBytes, cost) // they are in the engine's log and in its tables
	return KeepsReserve(space, cost) || cost <= space.GetFreeBytes() && totalBytes <= replicaBytes()+snapshotSlackBytes
}

// DescribeSpace returns the problem of a disk that is full or nearly full, or "".
func DescribeSpace(space *rpcpb.DiskSpace) string {
	switch left := words.Size(space.GetFreeBytes()); {
	case isOutOfInodes(space):
		return fmt.Sprintf(
			"the disk is out of inodes: it has %d left, and the store needs %d; delete files of other programs",
			space.GetInodes().GetFree(), space.GetInodes().GetReserved())
	case space.GetLimitedByInodes():
		return fmt.Sprintf(
			"the disk is nearly out of inodes: it has %d left, so the store takes no new replicas; delete files of other programs",
			space.GetInodes().GetFree())
	case space.GetFull():
		return fmt.Sprintf("the disk is full: it has %s left, and the store needs %s; free some space, or delete keys",
			left, words.Size(space.GetReservedBytes()))
	case space.GetNearlyFull():
		return fmt.Sprintf("the disk is nearly full: it has %s left, so the store takes no new replicas; free some space", left)
	}
	return ""
}

// WhyNoRoom returns why a store's disk cannot take new replicas with so many bytes of keys and values, or "".
func WhyNoRoom(storeID uint64, space *rpcpb.DiskSpace, bytes uint64) string {
	switch {
	case space.GetFull() || space.GetNearlyFull():
		return evidence.LackOfRoom(storeID, space.GetFull(), space.GetLimitedByInodes())
	case space != nil && bytes > space.GetReplicaRoomBytes():
		return fmt.Sprintf("the disk of S%d has room for only %s of replicas, not for %s", storeID,
			words.Size(space.GetReplicaRoomBytes()), words.Size(bytes))
	}
	return ""
}

// FullVoters returns the running voters whose disk is full, or too full for a write that takes so many bytes, if the region has no majority
// without them. Otherwise it returns nil. The last write that fits may use half the margin.
func FullVoters(r *metapb.Region, isDown func(storeID uint64) bool, factsOf func(storeID uint64) *rpcpb.StoreFacts, bytes uint64) []uint64 {
	isFull := func(storeID uint64) bool {
		space := factsOf(storeID).GetSpace()
		return space.GetFull() || !KeepsReserve(space, bytes)
	}
	if region.HasQuorum(r, func(storeID uint64) bool { return !isDown(storeID) && !isFull(storeID) }) {
		return nil
	}
	full := slices.DeleteFunc(allVoters(r), func(storeID uint64) bool { return isDown(storeID) || !isFull(storeID) })
	if len(full) == 0 {
		return nil
	}
	return full
}

// DescribeRefusal says why a region refuses writes that add data. full is the result of FullVoters.
func DescribeRefusal(regionID uint64, full []uint64, factsOf func(storeID uint64) *rpcpb.StoreFacts) string {
	if !slices.ContainsFunc(full, func(storeID uint64) bool { return factsOf(storeID).GetSpace().GetFull() }) {
		return fmt.Sprintf("region %d refuses a write of this size: there is too little room on %s; free some space, or delete keys",
			regionID, words.List(words.Stores(full)))
	}
	return describeRefusal([]uint64{regionID}, 1, describeFull(full, factsOf))
}

// WithSilentVoters adds a region's voters that are down to the reason for a refusal, because full disks alone may not explain it.
func WithSilentVoters(reason string, r *metapb.Region, isDown func(storeID uint64) bool) string {
	silent := slices.DeleteFunc(allVoters(r), func(storeID uint64) bool { return !isDown(storeID) })
	if len(silent) == 0 {
		return reason
	}
	return fmt.Sprintf("%s; also, there is no answer from %s", reason, words.List(words.Stores(silent)))
}

func describeRefusal(regionIDs []uint64, total int, cause string) string {
	return fmt.Sprintf("%s: %s", subject(regionIDs, total, "refuses writes that add data", "refuse writes that add data"), cause)
}

// describeFull names what each of the disks lacks.
func describeFull(full []uint64, factsOf func(storeID uint64) *rpcpb.StoreFacts) string {
	var lackBytes, lackInodes []uint64
	for _, id := range full {
		if isOutOfInodes(factsOf(id).GetSpace()) {
			lackInodes = append(lackInodes, id)
		} else {
			lackBytes = append(lackBytes, id)
		}
	}
	if len(lackInodes) == 0 {
		return describeLackOfBytes(lackBytes, factsOf)
	}
	inodes := fmt.Sprintf("there are too few free inodes on %s; delete files of other programs",
		words.List(words.Stores(lackInodes)))
	if len(lackBytes) == 0 {
		return inodes
	}
	return fmt.Sprintf("%s; in addition, %s", describeLackOfBytes(lackBytes, factsOf), inodes)
}

func describeLackOfBytes(full []uint64, factsOf func(storeID uint64) *rpcpb.StoreFacts) string {
	var left uint64
	for _, id := range full {
		left = max(left, factsOf(id).GetSpace().GetFreeBytes())
	}
	if len(full) == 1 {
		return fmt.Sprintf("the disk of S%d is full, with %s left; free some space, or delete keys", full[0], words.Size(left))
	}
	return fmt.Sprintf("the disks of %s are full, with at most %s left; free some space, or delete keys",
		words.List(words.Stores(full)), words.Size(left))
}

// checkRoom reports the regions that refuse writes.
func (r *Report) checkRoom(c *cluster) {
	var refusing groups
	for i := range c.regions {
		of := &c.regions[i]
		if full := FullVoters(of.Region, of.isDown, c.factsOf, 0); of.HasLeader && full != nil {
			refusing.add(WithSilentVoters(describeFull(full, c.factsOf), of.Region, of.isDown), of)
		}
	}
	for cause, ids := range refusing.all {
		r.RefusesWrites = true
		r.add(Degraded, "%s", describeRefusal(ids, c.total, cause))
	}
}
