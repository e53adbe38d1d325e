package store

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// logCompaction removes applied entries from the beginning of a peer's log. It is a replicated command, so that all peers truncate at
// the same index (TiKV's CompactLog). The term of the last removed entry is kept.
type logCompaction struct {
	p *peer
	// isProposed is set from maybePropose until that proposal's callback, so that there is one at a time.
	isProposed bool
	// isTruncationRequested is set from requestTruncation until a Ready has made sure that the log no longer begins at entry 1.
	isTruncationRequested bool
	// quietTicks is for how long the log of a leader has ended at quietIndex.
	quietIndex uint64
	quietTicks int
}

func (c *logCompaction) forgetProposal() { c.isProposed = false }

// propose takes a client's or the store's own compaction. Without an index, it is of all that is applied.
func (c *logCompaction) propose(cmd command) *response {
	p := c.p
	compact := cmd.request.GetAdmin().GetCompactLog()
	index := compact.GetCompactIndex()
	if index == 0 {
		index = p.applied.index
	}
	if index > p.applied.index || index <= p.log.truncatedIndex {
		return compactionRefused(index, p.log.truncatedIndex+1, p.applied.index)
	}
	if compact.GetCompactIndex() == 0 {
		cmd.request = &raftcmdpb.RaftCommandRequest{Header: cmd.request.GetHeader(), Admin: compactRequest(index)}
	}
	return p.proposeAdminEntry(cmd)
}

func compactRequest(index uint64) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{
		CompactLog: &raftcmdpb.CompactLogRequest{CompactIndex: index}}}
}

// apply truncates this peer's log. Logs may begin at different indexes, for example after a snapshot: the
// response reports this peer's first index.
func (c *logCompaction) apply(compact *raftcmdpb.CompactLogRequest, e *raftpb.Entry, batch *engine.Batch) *response {
	p := c.p
	// The entry itself stays: it is being applied.
	c.truncateTo(min(compact.GetCompactIndex(), e.GetIndex()-1), batch)
	return adminResponse(p.region.GetId(), e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_CompactLog{
		CompactLog: &raftcmdpb.CompactLogResponse{FirstIndex: p.log.truncatedIndex + 1}}})
}

// truncateTo removes the entries up to index, which must be applied.
func (c *logCompaction) truncateTo(index uint64, batch *engine.Batch) {
	p := c.p
	first := p.log.truncatedIndex + 1
	if index < first {
		return
	}
	mustRead(p.log.compact(index, batch))
	p.logSize.compact(index)
	p.applied.refresh(p.log)
	p.observed.logCompacted(first)
}

// maybePropose proposes a compaction if this peer leads and its log is too long.
func (c *logCompaction) maybePropose() {
	p := c.p
	if !p.isLeader() || c.isProposed {
		return
	}
	var index uint64
	if p.cfg.Limits.LogBytesMax > 0 {
		index = c.indexBySize()
	} else {
		index = c.indexByCount()
	}
	if index <= p.log.truncatedIndex {
		return
	}
	cmd := command{request: adminRequest(p.region, compactRequest(index)), callback: func(*response) { c.forgetProposal() }}
	c.isProposed = c.propose(cmd) == nil
}

// tick looks at the size of a log that gets no entries.
func (c *logCompaction) tick() {
	p := c.p
	if p.cfg.Limits.LogBytesMax > 0 && p.isLeader() {
		if last := p.log.raftState.LastIndex; last != c.quietIndex {
			c.quietIndex, c.quietTicks = last, 0
		}
		c.quietTicks++
		p.logSize.count()
		c.maybePropose()
	}
}

// excessEntries returns the index before the newest LogEntriesKept if the log has too many applied entries, or 0.
func (c *logCompaction) excessEntries() uint64 {
	p := c.p
	limit, held := uint64(p.cfg.LogEntriesMax), p.applied.index-p.log.truncatedIndex
	kept := uint64(p.cfg.LogEntriesKept)
	// A compaction leaves the kept entries and its own, which must not cause the next one.
	if limit == 0 || held <= max(limit, kept+1) {
		return 0
	}
	return p.applied.index - kept
}

// slowFollowerLogFactor limits a log that is kept for a slow follower, as a multiple of LogEntriesMax.
const slowFollowerLogFactor = 4

// indexByCount returns the index up to which a store without a LogBytesMax compacts. It keeps the entries that an active follower
// still needs.
func (c *logCompaction) indexByCount() uint64 {
	p := c.p
	index := c.excessEntries()
	if index > 0 && p.applied.index-p.log.truncatedIndex <= slowFollowerLogFactor*uint64(p.cfg.LogEntriesMax) {
		p.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
			switch {
			case id == p.id:
			case pr.State == tracker.StateSnapshot:
				index = min(index, pr.PendingSnapshot)
			case pr.RecentActive:
				index = min(index, pr.Match)
			}
		})
	}
	// The compaction is an entry itself. If it freed only one, a follower that takes one at a time would never catch up.
	if index == p.log.truncatedIndex+1 {
		return 0
	}
	return index
}

// isQuiet reports whether the region has been left alone for an election timeout.
func (c *logCompaction) isQuiet() bool {
	p := c.p
	if p.cfg.LookingIsPassive {
		return c.quietTicks > p.cfg.ElectionTicksMin && c.quietIndex == p.log.raftState.LastIndex
	}
	return p.idle.ticks >= p.cfg.ElectionTicksMin
}

// idleLogShare is the part of LogBytesMax that an idle region may keep although all members have it.
const idleLogShare = 16

// indexBySize returns the index up to which a store with a LogBytesMax compacts. A follower on a slow link can only catch up if the
// log reaches back to its snapshot. So its entries are kept, whatever their number, until another snapshot would be much less to send.
func (c *logCompaction) indexBySize() uint64 {
	p := c.p
	size, limit, storeLimit := &p.logSize, p.logSize.limit(), p.cfg.Limits.LogBytesMax
	if c.isQuiet() && size.bytes > storeLimit/idleLogShare && p.idle.isAtRest() {
		return p.applied.index
	}
	// The compaction is an entry itself, and must not cause the next one.
	if c.isQuiet() && p.applied.index > p.log.truncatedIndex+1 && c.isKeptForFullStore() {
		return c.reachedByFollowers()
	}
	excess := c.excessEntries()
	if excess == 0 && size.bytes <= limit {
		return 0
	}
	if size.bytes > 2*storeLimit && p.size.bytesAdded > storeLimit {
		p.size.measure(&p.s.scanBudgets.own) // overwriting counts as adding until then
	}
	needed := p.applied.index
	if size.bytes <= 2*(storeLimit+p.size.approximate()) {
		needed = c.reachedByFollowers()
	}
	// A slow follower frees a few entries with each response.
	if _, freed := size.upTo(needed); freed < limit/4 && (excess == 0 || needed < excess) {
		return 0
	}
	return min(max(excess, size.indexKeeping(limit/2)), needed)
}

// silentTimeoutsMax is the number of election timeouts after which the log is no longer kept for a silent follower.
const silentTimeoutsMax = 4

// reachedByFollowers returns the last applied entry that no follower needs. One that needs a new snapshot anyway does not count.
func (c *logCompaction) reachedByFollowers() uint64 {
	p := c.p
	index := p.applied.index
	p.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		reached := pr.Next - 1
		if pr.State == tracker.StateReplicate {
			reached = pr.Match
		}
		isPresent := pr.State == tracker.StateSnapshot || p.activity.inactiveFor(id) <= silentTimeoutsMax*p.cfg.electionMicros()
		if isPresent && reached >= p.log.truncatedIndex && !c.isStuck(id, pr) {
			index = min(index, reached)
		}
	})
	return index
}

// isStuck reports whether a follower lacks entries that are in the log, but has no room for them.
func (c *logCompaction) isStuck(id uint64, pr tracker.Progress) bool {
	p := c.p
	lacksEntries := id != p.id && pr.State != tracker.StateSnapshot && pr.Match < p.applied.index && pr.Next > p.log.truncatedIndex
	return lacksEntries && p.cfg.IsOutOfRoom != nil && p.cfg.IsOutOfRoom(p.member(id).GetStoreId())
}

func (c *logCompaction) isKeptForFullStore() (is bool) {
	c.p.raft.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) { is = is || c.isStuck(id, pr) })
	return is
}

// truncateFirstEntry removes the first entry when the membership changes for the first time. A new member starts with an
// empty log; now it needs a snapshot, which includes the state that the first members were bootstrapped with.
func (c *logCompaction) truncateFirstEntry(batch *engine.Batch) {
	if c.p.log.truncatedIndex == 0 {
		c.truncateTo(1, batch)
	}
}

// requestTruncation lets a later Ready do the same, for a member that has lost its data.
func (c *logCompaction) requestTruncation() { c.isTruncationRequested = true }

// writeRequestedTruncation reports whether there was anything to do.
func (c *logCompaction) writeRequestedTruncation(batch *engine.Batch) bool {
	p := c.p
	if !c.isTruncationRequested || p.applied.index == 0 {
		return false
	}
	c.isTruncationRequested = false
	if p.log.truncatedIndex > 0 {
		return false
	}
	c.truncateFirstEntry(batch)
	p.putApplyState(batch)
	return true
}
