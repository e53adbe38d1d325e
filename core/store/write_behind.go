package store

import "raftplay/core/engine"

// writeBehind is how a peer reads and writes its pairs and client sessions. It decides when the results of commands go into a batch. Without a
// WriteBehindBytesMax, as in the playground, that is the batch of the Ready which applies them.
//
// A live store holds them in memory for a while, and writes many together with one apply state. Recovery does not need them earlier:
// the engine always holds the region exactly as it was at the stored applied index, and the entries after that are in the log.
// Whatever else changes the replicated state, or removes entries from the log, first writes what is held back.
type writeBehind struct {
	p *peer
	// overlay is the region with all that is applied. Its own writes are those held back, on top of Store.overlay. If nothing is ever
	// held back, it is Store.overlay.
	overlay   *engine.Overlay
	heldBytes int
	// isBehind is set while the stored apply state is older than the peer's, and isDue if the next Ready has to end that.
	isBehind, isDue bool
	ticks           uint64
}

// writeBehindTicks is the longest time for which results are held back. Regions take turns by their ids, which grow in steps of 1000, so
// it is prime.
const writeBehindTicks = 7

func newWriteBehind(p *peer) writeBehind {
	w := writeBehind{p: p, overlay: p.s.overlay, ticks: p.region.GetId()}
	if w.isEnabled() {
		w.overlay = engine.NewOverlay(p.s.overlay)
	}
	return w
}

func (w *writeBehind) isEnabled() bool { return w.p.cfg.Limits.WriteBehindBytesMax > 0 }

// write writes a pair or a client's session, or holds it back. A nil value deletes the key.
func (w *writeBehind) write(batch *engine.Batch, key, value []byte) {
	if !w.isEnabled() {
		w.writeNow(batch, key, value)
		return
	}
	w.heldBytes += len(key) + len(value)
	putOrDelete(w.overlay, key, value)
}

func (w *writeBehind) writeNow(batch *engine.Batch, key, value []byte) {
	putOrDelete(batch, key, value)
	// A session that is kept in memory is never read through the overlay.
	if key[0] == dataPrefix || !w.p.cfg.cachesSession(value) {
		putOrDelete(w.p.s.overlay, key, value)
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

// finishApplying follows the entries that a Ready has applied. It writes the apply state, unless their results may stay in memory.
func (w *writeBehind) finishApplying(batch *engine.Batch) {
	w.isBehind = true
	if !w.isEnabled() || w.heldBytes >= w.p.cfg.Limits.WriteBehindBytesMax || w.p.s.stopping {
		w.isDue = true
	}
	w.flushIfDue(batch)
}

// writeThrough precedes an entry that changes the region or its log. Its Ready writes everything, including the apply state.
func (w *writeBehind) writeThrough(batch *engine.Batch) {
	w.flush(batch)
	w.isDue = true
}

// flush moves what is held back into the batch. The same batch must write or delete the apply state.
func (w *writeBehind) flush(batch *engine.Batch) {
	if w.heldBytes > 0 {
		w.overlay.VisitWrites(func(key, value []byte) { w.writeNow(batch, key, value) })
		w.overlay = engine.NewOverlay(w.p.s.overlay) // Reset would keep memory for each idle region
	}
	w.heldBytes, w.isBehind, w.isDue = 0, false, false
}

// flushIfDue reports whether there was anything to do.
func (w *writeBehind) flushIfDue(batch *engine.Batch) bool {
	if !w.isDue {
		return false
	}
	w.p.putApplyState(batch)
	return true
}

// flushSoon lets the next Ready write what is held back.
func (w *writeBehind) flushSoon() {
	if w.isBehind {
		w.isDue = true
		w.p.markDirty()
	}
}

func (w *writeBehind) tick() {
	w.ticks++
	if w.ticks%writeBehindTicks == 0 {
		w.flushSoon()
	}
}

// engineSnapshot returns the region with all that is applied. No Ready may be outstanding.
func (w *writeBehind) engineSnapshot() engine.Snapshot {
	written := w.p.cfg.Engine.(engine.Snapshotter).Snapshot()
	if w.heldBytes == 0 {
		return written
	}
	return w.overlay.Snapshot(written)
}
