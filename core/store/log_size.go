package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// logSize knows the size of the applied entries in a peer's log, if there is a LogBytesMax. Entries are counted when they are applied.
// Those from before the store started are read by a leader, in parts and from the newest.
type logSize struct {
	p *peer
	// spans cover the applied entries after uncounted, in order, and bytes is their sum. The first may be partly compacted.
	spans     []logSpan
	bytes     uint64
	uncounted uint64
}

// logSpan has the entries after those of the span before it, up to last.
type logSpan struct{ last, bytes uint64 }

const (
	// logSpansMax is the number of spans in a log of LogBytesMax.
	logSpansMax = 1 << 10
	// logEntryOverheadBytes is what the engine has of an entry besides its data.
	logEntryOverheadBytes = logKeyBytes + 9
	// logSharesMax is the number of regions that share LogBytesMax. Each further one adds a share.
	logSharesMax = 128
	// logBytesMin keeps the entry of a compaction from causing the next one.
	logBytesMin = 512
)

// limit returns the size above which this region's log is compacted: its share of LogBytesMax, or a quarter of the region's size,
// because a follower that misses entries then needs all of that.
func (l *logSize) limit() uint64 {
	p := l.p
	return max(p.cfg.Limits.LogBytesMax/uint64(min(len(p.s.peers.regionIDs), logSharesMax)), p.size.bytes/4, logBytesMin)
}

// add counts the entry that is being applied.
func (l *logSize) add(e *raftpb.Entry) {
	storeLimit := l.p.cfg.Limits.LogBytesMax
	if storeLimit == 0 {
		return
	}
	if n := len(l.spans); n == 0 || l.spans[n-1].bytes >= storeLimit/logSpansMax {
		l.spans = append(l.spans, logSpan{})
	}
	span, bytes := &l.spans[len(l.spans)-1], uint64(len(e.GetData())+logEntryOverheadBytes)
	span.last = e.GetIndex()
	span.bytes += bytes
	l.bytes += bytes
}

// mustCount reports whether entries from before the start have to be read. Those beyond the limit need not: they will be removed.
func (l *logSize) mustCount() bool {
	return l.p.cfg.Limits.LogBytesMax > 0 && l.uncounted > l.p.log.truncatedIndex && l.bytes <= l.limit()
}

// count continues to read them.
func (l *logSize) count() {
	p, budget := l.p, &l.p.s.scanBudgets.own
	if !l.mustCount() || !budget.spend(0) {
		return
	}
	id, span := p.region.GetId(), logSpan{last: l.uncounted}
	l.uncounted = 0
	mustRead(p.cfg.Engine.Descend(logKey(id, p.log.truncatedIndex+1), logKey(id, span.last+1), func(key, value []byte) bool {
		span.bytes += uint64(len(key) + len(value))
		more := budget.spend(len(key) + len(value))
		if !more {
			l.uncounted = lastNumber(key) - 1
		}
		return more
	}))
	l.spans = slices.Insert(l.spans, 0, span)
	l.bytes += span.bytes
}

// upTo returns the number and the size of the spans that a compaction up to index removes.
func (l *logSize) upTo(index uint64) (spans int, bytes uint64) {
	for ; spans < len(l.spans) && l.spans[spans].last <= index; spans++ {
		bytes += l.spans[spans].bytes
	}
	return spans, bytes
}

func (l *logSize) compact(index uint64) {
	spans, bytes := l.upTo(index)
	l.spans, l.bytes = slices.Delete(l.spans, 0, spans), l.bytes-bytes
}

// indexKeeping returns the index up to which the log must be compacted so that at most this many bytes stay.
func (l *logSize) indexKeeping(bytes uint64) (index uint64) {
	for i, left := 0, l.bytes; left > bytes; i++ {
		index, left = l.spans[i].last, left-l.spans[i].bytes
	}
	return index
}
