package store

import "raftplay/core/engine"

// writeBehind has the results of a peer's latest applied commands, pairs and client records, until they are written together with one
// apply state. Recovery does not need them earlier: the engine always holds the region exactly as it was at the stored applied index, and
// the entries after that are in the log. That is all that a store of any version expects after a crash.
//
// Whatever else changes the replicated state, or removes entries from the log, first writes what is held back.
type writeBehind struct {
	// overlay is the region with all that is applied. Its own writes are those held back, on top of Store.overlay. Without a
	// WriteBehindBytesMax it is Store.overlay, and nothing is held back.
	overlay *engine.Overlay
	bytes   int
	// pending is set while the stored apply state is behind, and due if the next Ready has to end that.
	pending, due bool
	ticks        uint64
}

// writeBehindTicks is the longest time for which results are held back. Regions take turns by their ids, which grow in steps of 1000, so
// it is prime.
const writeBehindTicks = 7

func (s *Store) writesBehind() bool { return s.cfg.Limits.WriteBehindBytesMax > 0 }

func (p *peer) openWriteBehind() {
	p.behind = writeBehind{overlay: p.s.overlay, ticks: p.region.GetId()}
	if p.s.writesBehind() {
		p.behind.overlay = engine.NewOverlay(p.s.overlay)
	}
}

// writeResult writes a pair or a client record of a command, or holds it back. A nil value deletes the key.
func (p *peer) writeResult(batch *engine.Batch, key, value []byte) {
	if !p.s.writesBehind() {
		p.s.writeResult(batch, key, value)
		return
	}
	p.behind.bytes += len(key) + len(value)
	putOrDelete(p.behind.overlay, key, value)
}

func (s *Store) writeResult(batch *engine.Batch, key, value []byte) {
	putOrDelete(batch, key, value)
	if key[0] == dataPrefix || !s.cachesSession(value) {
		putOrDelete(s.overlay, key, value)
	}
}

// keyWriter is a batch or an overlay.
type keyWriter interface {
	Put(key, value []byte)
	Delete(key []byte)
}

func putOrDelete(w keyWriter, key, value []byte) {
	if value == nil {
		w.Delete(key)
	} else {
		w.Put(key, value)
	}
}

// flushResults moves what is held back into the batch. The same batch must write or delete the apply state.
func (p *peer) flushResults(batch *engine.Batch) {
	b := &p.behind
	if b.bytes > 0 {
		b.overlay.VisitWrites(func(key, value []byte) { p.s.writeResult(batch, key, value) })
		b.overlay = engine.NewOverlay(p.s.overlay) // Reset would keep memory for each idle region
	}
	b.bytes, b.pending, b.due = 0, false, false
}

// writeThrough precedes an entry that changes the region or its log. Its Ready writes everything.
func (p *peer) writeThrough(batch *engine.Batch) {
	p.flushResults(batch)
	p.behind.due = true
}

// finishApplying follows the entries that a Ready has applied.
func (p *peer) finishApplying(batch *engine.Batch) {
	b := &p.behind
	b.pending, b.due = true, b.due || b.bytes >= p.s.cfg.Limits.WriteBehindBytesMax || p.s.stopping
	p.flushIfDue(batch)
}

// flushIfDue reports whether there was anything to do.
func (p *peer) flushIfDue(batch *engine.Batch) bool {
	due := p.behind.due
	if due {
		p.putApplyState(batch)
	}
	return due
}

// flushSoon lets the next Ready write what is held back.
func (p *peer) flushSoon() {
	if p.behind.pending {
		p.behind.due = true
		p.markDirty()
	}
}

func (p *peer) tickWriteBehind() {
	if p.behind.ticks++; p.behind.ticks%writeBehindTicks == 0 {
		p.flushSoon()
	}
}

// engineSnapshot returns the region with all that is applied. No Ready may be outstanding.
func (p *peer) engineSnapshot() engine.Snapshot {
	written := p.s.cfg.Engine.(engine.Snapshotter).Snapshot()
	if p.behind.bytes == 0 {
		return written
	}
	return p.behind.overlay.Snapshot(written)
}
