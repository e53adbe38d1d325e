package disk

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/core/engine"
	"raftplay/internal/wait"
)

const (
	reclaimInterval = 5 * time.Second
	// A round may spend so much time on reading tables that turn out to need no compaction, with and without writes since the last one.
	readTime     = reclaimInterval / 100
	readTimeIdle = reclaimInterval / 10
	// busyBytesMin is how much a busy store writes between two rounds.
	busyBytesMin = 1 << 20
	// quietLogBytesMax is the largest write-ahead log that a store keeps if it is not busy.
	quietLogBytesMax = 4 << 20
	// A span is compacted if at least this share and size of it is garbage.
	garbageShareMin = 0.25
	garbageBytesMin = 512 << 10
	// compactionBytesMax limits the spans that are compacted together, and so the space that this needs and the time that Close waits.
	compactionBytesMax = 64 << 20
	// exhaustedBytes is the free space below which a disk has practically none.
	exhaustedBytes = 32 << 10
	// changesMax is how many keys, and how many ranges, are remembered between two rounds.
	changesMax = 1024
)

var allKeys = keyRange{string(rune(keySpace)), string(rune(keySpace + 1))}

// reclaimer frees the space of deleted and overwritten keys, which Pebble only does when further writes fill its levels. Pebble's estimates
// of garbage assume that all values have one size, and ignore overwrites. So the reclaimer measures it: it reads the live keys of a span,
// and compares their size with what the tables hold.
type reclaimer struct {
	e    *Engine
	logs *logFS
	// stop returns when the reclaimer no longer uses the engine.
	stop func()

	mu      sync.Mutex
	changes changes

	// sweep is what is left of a pass over all keys, which finds the garbage of changes that were not remembered. sweepDue asks for another.
	sweep    keyRange
	sweepDue bool
	// credit is the time left for reading. It is negative after a span that took longer.
	credit time.Duration
}

// changes are the writes since the last round.
type changes struct {
	bytes        int
	ranges, keys []keyRange
	incomplete   bool
}

// span is a range of keys with its size on the disk.
type span struct {
	keyRange
	bytes, garbageBytes uint64
}

func startReclaimer(e *Engine, logs *logFS) *reclaimer {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	r := &reclaimer{e: e, logs: logs, sweepDue: true, stop: func() { cancel(); running.Wait() }}
	running.Go(func() {
		for wait.Sleep(ctx, reclaimInterval); ctx.Err() == nil && e.Err() == nil; wait.Sleep(ctx, reclaimInterval) {
			if err := r.round(ctx); err != nil && ctx.Err() == nil {
				e.failure.fail(err)
			}
		}
	})
	return r
}

// note remembers where a committed batch may have left garbage.
func (r *reclaimer) note(b *engine.Batch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := &r.changes
	c.bytes += b.SizeBytes()
	add := func(list *[]keyRange, from, to []byte) {
		if len(*list) == changesMax {
			c.incomplete = true
			return
		}
		*list = append(*list, keyRange{allKeys.from + string(from), allKeys.from + string(to) + "\x00"})
	}
	b.Visit(func(key, _ []byte) { add(&c.keys, key, key) }, func(key []byte) { add(&c.keys, key, key) }, func(from, to []byte) { add(&c.ranges, from, to) })
	for _, copied := range b.Copies() {
		add(&c.ranges, copied.From, copied.To)
	}
}

func (r *reclaimer) round(ctx context.Context) error {
	r.mu.Lock()
	c := r.changes
	r.changes = changes{}
	r.mu.Unlock()
	busy := c.bytes >= busyBytesMin
	if !busy && max(uint64(r.logs.trim()), r.e.db.Metrics().WAL.Size) > quietLogBytesMax && r.mayFlush() {
		if _, err := r.e.db.AsyncFlush(); err != nil { // the next round deletes the log
			return err
		}
		c.incomplete = true
	}
	// A snapshot keeps the garbage that it can see, and a value in a memtable hides the garbage that it has made. Both need a later look.
	hasSnapshot := len(r.e.openSnapshots()) > 0
	changed := append(c.ranges, c.keys...)
	if r.sweep.from == r.sweep.to && r.sweepDue {
		r.sweep, r.sweepDue = allKeys, false
	}
	if len(changed) == 0 && r.sweep.from == r.sweep.to && !c.incomplete {
		return nil
	}
	r.sweepDue = r.sweepDue || c.incomplete || busy || hasSnapshot
	dir := r.e.folder.dataDir
	dir.keepBallast(r.logs.flushBytes())
	earned := readTime
	if c.bytes == 0 {
		earned = readTimeIdle
	}
	r.credit = min(r.credit, 0) + earned
	began, credit := time.Now(), r.credit
	spans, err := r.findGarbage(ctx, changed)
	if err != nil {
		return err
	}
	var garbage uint64
	for _, s := range spans {
		garbage += s.garbageBytes
	}
	if busy && garbage < r.e.config.MemTableBytes+4*uint64(c.bytes) && dir.fitsCompaction(r.logs.flushBytes()) { // Pebble will do it
		r.credit = credit - time.Since(began)
		r.sweepDue = true
		return nil
	}
	return r.compact(ctx, spans)
}

// mayFlush reports whether a flush that is not urgent should begin. If it would not fit, it waits, so that reads and deletes go on. But a
// disk without any space cannot take the next write either: the flush then stops the store, before a majority has come to depend on it.
func (r *reclaimer) mayFlush() bool {
	dir := r.e.folder.dataDir
	// Without inodes, the open log still takes writes, so there is no reason to stop early.
	return dir.fits(r.logs.flushBytes()) || dir.freeBytes() < exhaustedBytes
}

// findGarbage returns spans that are worth compacting. It reads those with changes first, and then continues the sweep.
func (r *reclaimer) findGarbage(ctx context.Context, changed []keyRange) (found []span, err error) {
	bounds, err := r.spanBounds()
	if err != nil {
		return nil, err
	}
	seen := make([]bool, len(bounds))
	// read returns the part of a range for which there was no time.
	read := func(keys keyRange) keyRange {
		for keys.from < keys.to && r.credit > 0 && err == nil && ctx.Err() == nil {
			end := sort.Search(len(bounds), func(i int) bool { return bounds[i] > keys.from })
			keys.from = min(bounds[end], keys.to)
			if seen[end] {
				continue
			}
			seen[end] = true
			s, began := span{keyRange: keyRange{bounds[end-1], bounds[end]}}, time.Now()
			if err = r.measure(&s); s.garbageBytes > 0 {
				found = append(found, s)
			} else {
				r.credit -= time.Since(began)
			}
		}
		return keys
	}
	for _, keys := range changed {
		if rest := read(keys); rest.from < rest.to {
			r.sweepDue = true
		}
	}
	r.sweep = read(r.sweep)
	return found, cmp.Or(err, ctx.Err())
}

// spanBounds divides all keys at the tables of the largest level.
func (r *reclaimer) spanBounds() ([]string, error) {
	levels, err := r.e.db.SSTables()
	var largest uint64
	var bounds []string
	for _, tables := range levels {
		var size uint64
		var starts []string
		for _, table := range tables {
			size, starts = size+table.Size, append(starts, string(table.Smallest.UserKey))
		}
		if size > largest {
			largest, bounds = size, starts
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(append(bounds, allKeys.from, allKeys.to)))), err
}

// measure sets the sizes of a span. Garbage that is not worth a compaction counts as none.
func (r *reclaimer) measure(s *span) error {
	from, to := []byte(s.from), []byte(s.to)
	levels, err := r.e.db.SSTables(pebble.WithKeyRangeFilter(from, to), pebble.WithApproximateSpanBytes(), pebble.WithProperties())
	var stored, live float64 // before compression
	for _, table := range slices.Concat(levels...) {
		s.bytes += table.ApproximateSpanBytes
		stored += float64(table.Properties.RawKeySize+table.Properties.RawValueSize) * float64(table.ApproximateSpanBytes) / float64(table.Size)
	}
	if err != nil || s.bytes < garbageBytesMin {
		return err
	}
	liveMax := stored * (1 - max(garbageShareMin, garbageBytesMin/float64(s.bytes)))
	// What a snapshot can see is not garbage yet. A pair that several can see counts several times, so no compaction is in vain.
	for _, state := range append([]*snapshot{nil}, r.e.openSnapshots()...) {
		if err != nil || live >= liveMax {
			break
		}
		err = r.addLiveBytes(state, s.keyRange, &live, liveMax)
	}
	if live < liveMax {
		s.garbageBytes = uint64(float64(s.bytes) * (1 - live/stored))
	}
	return err
}

// addLiveBytes adds up the pairs of a snapshot, or of the present state if that is nil, until the sum is enough.
func (r *reclaimer) addLiveBytes(state *snapshot, keys keyRange, sum *float64, enough float64) error {
	// entryBytes is what a table adds to each key, before compression.
	const entryBytes = 8
	pairs, err := r.e.newIter(state, &pebble.IterOptions{LowerBound: []byte(keys.from), UpperBound: []byte(keys.to)})
	if pairs == nil {
		return err
	}
	for ok := pairs.First(); ok && *sum < enough; ok = pairs.Next() {
		value := pairs.LazyValue()
		*sum += float64(len(pairs.Key()) + entryBytes + value.Len())
		if state != nil { // A snapshot also keeps the tombstone of each key that was deleted since.
			*sum += float64(len(pairs.Key()) + entryBytes)
		}
	}
	return pairs.Close()
}

func (r *reclaimer) compact(ctx context.Context, spans []span) error {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for len(spans) > 0 {
		s := spans[0]
		for spans = spans[1:]; len(spans) > 0 && spans[0].from == s.to && s.bytes < compactionBytesMax; spans = spans[1:] {
			s.to, s.bytes = spans[0].to, s.bytes+spans[0].bytes
		}
		done, err := r.compactSpan(ctx, s)
		if err != nil {
			return err
		}
		r.sweepDue = r.sweepDue || !done
	}
	return nil
}

// compactSpan reports whether there was enough space. If not, it gives up the ballast, with which a later round may succeed.
func (r *reclaimer) compactSpan(ctx context.Context, s span) (done bool, err error) {
	dir := r.e.folder.dataDir
	defer func() {
		if !done && err == nil {
			dir.dropBallast()
		}
	}()
	// Parts of a span may be compacted one after the other, so all that is certain is that the flush must fit.
	if !dir.fits(r.logs.flushBytes() + compactionSlackBytes) {
		return false, nil
	}
	// Compact only rewrites tables that something above them overlaps. The engine has no range keys, so this deletes nothing.
	from, to := []byte(s.from), []byte(s.to)
	if err := r.e.checked(r.e.db.RangeKeyDelete(from, to, pebble.NoSync)); err != nil {
		return false, err
	}
	// The deletions must be in tables first, or a compaction would copy the garbage.
	flushed, err := r.e.db.AsyncFlush()
	if err != nil {
		return false, err
	}
	select {
	case <-flushed:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	trial, end := r.e.scheduler.try(ctx)
	defer end()
	if err = r.e.db.Compact(trial, from, to, false); errors.Is(err, context.Canceled) || errors.Is(err, errCompactionTooLarge) {
		return false, ctx.Err()
	}
	return true, err
}
