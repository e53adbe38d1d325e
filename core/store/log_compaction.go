package store

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Log compaction is a replicated command, so that all peers truncate at the same index (TiKV's CompactLog). It never
// removes entries that a peer has not applied, and the term of the last removed entry is kept.

// logCompaction is the compaction that a peer itself has in progress.
type logCompaction struct {
	// proposed is set from maybeCompactLog until that proposal's callback, so that there is one at a time.
	proposed bool
	// firstEntryObsolete is set from replicateAgain until a Ready has made sure that the log no longer begins at entry 1.
	firstEntryObsolete bool
}

func (c *logCompaction) forgetProposal() { c.proposed = false }

func (c *logCompaction) dropFirstEntry() { c.firstEntryObsolete = true }

func (p *peer) proposeCompactLog(cmd command) *response {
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

// applyCompactLog truncates this peer's log. Logs may begin at different indexes, for example after a snapshot: the
// response reports this peer's first index.
func (p *peer) applyCompactLog(compact *raftcmdpb.CompactLogRequest, e *raftpb.Entry, ready *Ready) *response {
	p.oldForgetCompactionEarly()
	// The entry itself stays: it is being applied.
	p.truncateLogTo(min(compact.GetCompactIndex(), e.GetIndex()-1), ready.Batch)
	return p.adminResponse(e, &raftcmdpb.AdminResponse{Response: &raftcmdpb.AdminResponse_CompactLog{
		CompactLog: &raftcmdpb.CompactLogResponse{FirstIndex: p.log.truncatedIndex + 1}}})
}

// truncateLogTo removes the entries up to index, which must be applied.
func (p *peer) truncateLogTo(index uint64, batch *engine.Batch) {
	first := p.log.truncatedIndex + 1
	if index < first {
		return
	}
	p.must(p.log.compact(index, batch))
	p.logSize.compact(index)
	p.refreshApplyState()
	if p.s.cfg.Observer != nil {
		p.s.cfg.Observer.LogCompacted(p.region.GetId(), first, p.log.truncatedIndex+1)
	}
}

// maybeCompactLog proposes a compaction if this peer leads and its log is too long.
func (p *peer) maybeCompactLog() {
	if p.role != raft.StateLeader || p.compaction.proposed {
		return
	}
	var index uint64
	if p.s.cfg.Limits.LogBytesMax > 0 {
		index = p.compactionBySize()
	} else {
		index = p.compactionByCount()
	}
	if index <= p.log.truncatedIndex {
		return
	}
	cmd := command{request: p.adminRequest(compactRequest(index)), callback: func(*response) { p.compaction.forgetProposal() }}
	p.compaction.proposed = p.proposeCompactLog(cmd) == nil
}

// tickCompaction looks at the size of a log that gets no entries.
func (p *peer) tickCompaction() {
	if p.s.cfg.Limits.LogBytesMax > 0 && p.role == raft.StateLeader {
		p.countLog()
		p.maybeCompactLog()
	}
}

// excessEntries returns the index before the newest LogEntriesKept if the log has too many applied entries, or 0.
func (p *peer) excessEntries() uint64 {
	limit, held := uint64(p.s.cfg.LogEntriesMax), p.applied.index-p.log.truncatedIndex
	kept := uint64(p.s.cfg.LogEntriesKept)
	// A compaction leaves the kept entries and its own, which must not cause the next one.
	if limit == 0 || held <= max(limit, kept+1) {
		return 0
	}
	return p.applied.index - kept
}

// slowFollowerLogFactor limits a log that is kept for a slow follower, as a multiple of LogEntriesMax.
const slowFollowerLogFactor = 4

// compactionByCount returns the index up to which a store without a LogBytesMax compacts. It keeps the entries that an active follower
// still needs.
func (p *peer) compactionByCount() uint64 {
	index := p.excessEntries()
	if index > 0 && p.applied.index-p.log.truncatedIndex <= slowFollowerLogFactor*uint64(p.s.cfg.LogEntriesMax) {
		p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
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
	if index == p.log.truncatedIndex+1 && !p.s.oldCompactionFreesOneEntry() {
		return 0
	}
	return index
}

// idleLogShare is the part of LogBytesMax that an idle region may keep although all members have it.
const idleLogShare = 16

// compactionBySize returns the index up to which a store with a LogBytesMax compacts. A follower on a slow link can only catch up if the
// log reaches back to its snapshot. So its entries are kept, whatever their number, until another snapshot would be much less to send.
func (p *peer) compactionBySize() uint64 {
	size, limit, storeLimit := &p.logSize, p.logBytesMax(), p.s.cfg.Limits.LogBytesMax
	if p.idle.ticks >= p.s.cfg.ElectionTicksMin && size.bytes > storeLimit/idleLogShare && p.canHibernate() {
		return p.applied.index
	}
	excess := p.excessEntries()
	if excess == 0 && size.bytes <= limit {
		return 0
	}
	if size.bytes > 2*storeLimit && p.size.bytesAdded > storeLimit {
		p.measureSize() // overwriting counts as adding until then
	}
	needed := p.applied.index
	if size.bytes <= 2*(storeLimit+p.size.approximate()) {
		needed = p.reachedByFollowers()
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
func (p *peer) reachedByFollowers() uint64 {
	index := p.applied.index
	p.rn.WithProgress(func(id uint64, _ raft.ProgressType, pr tracker.Progress) {
		reached := pr.Next - 1
		if pr.State == tracker.StateReplicate {
			reached = pr.Match
		}
		if reached >= p.log.truncatedIndex && (pr.State == tracker.StateSnapshot || p.inactiveFor(id) <= silentTimeoutsMax*p.s.electionMicros()) {
			index = min(index, reached)
		}
	})
	return index
}

// truncateFirstEntry removes the first entry when the membership changes for the first time. A new member starts with an
// empty log; now it needs a snapshot, which includes the state that the first members were bootstrapped with.
func (p *peer) truncateFirstEntry(ready *Ready) {
	if p.log.truncatedIndex == 0 {
		p.truncateLogTo(1, ready.Batch)
	}
}

// removeFirstEntry does the same for a peer that has lost its data. It reports whether there was anything to do.
func (p *peer) removeFirstEntry(ready *Ready) bool {
	if !p.compaction.firstEntryObsolete || p.applied.index == 0 {
		return false
	}
	p.compaction.firstEntryObsolete = false
	if p.log.truncatedIndex > 0 {
		return false
	}
	p.truncateFirstEntry(ready)
	p.putApplyState(ready.Batch)
	return true
}
