package store

import (
	"bytes"
	"fmt"
	"slices"

	"raftplay/core/engine"
)

// The store never writes its engine. It adds to the batch of a Ready, and the driver writes that later. Until then, the store must
// see its own writes: entry 8 may read the key that entry 7 has put in the same Ready. So it also puts them into Store.overlay,
// which lies on top of the engine, and reads through that. Advance empties the overlay.
//
// What a peer keeps in memory anyway goes into the batch alone: its newest entries, its raft state, its apply state and short sessions.

// put writes a pair to the batch and to the overlay.
func (s *Store) put(batch *engine.Batch, key, value []byte) {
	s.overlay.Put(key, value)
	batch.Put(key, value)
}

// delete deletes a key in the batch and in the overlay.
func (s *Store) delete(batch *engine.Batch, key []byte) {
	s.overlay.Delete(key)
	batch.Delete(key)
}

// deleteRange deletes a small range key by key, because many range deletions make Pebble's reads slower. A large one is deleted as a
// range, without reading it.
func (s *Store) deleteRange(batch *engine.Batch, from, to []byte) {
	var keys [][]byte
	sizeBytes, isSmall := 0, true
	walk := engine.Walk{From: from, To: to}
	paused, err := walk.Continue(s.overlay, new(s.cfg.Limits.touchBudget()), func(key, value []byte) bool {
		keys = append(keys, key)
		sizeBytes += len(value)
		isSmall = len(keys) <= s.cfg.Limits.StepPairsMax && sizeBytes <= stepBytesMax
		return isSmall
	})
	if mustRead(err); paused || !isSmall {
		s.overlay.DeleteRange(from, to)
		batch.DeleteRange(from, to)
		return
	}
	for _, key := range keys {
		s.delete(batch, key)
	}
}

// afterWrite lets go of what has stood in for the batch of a Ready, now that the engine has it.
func (s *Store) afterWrite(ready *Ready) {
	s.overlay.Reset()
	for _, written := range ready.Batch.Copies() {
		written.Source.Close()
	}
	if !ready.MustSync {
		return
	}
	for i := range ready.Writes {
		if p := s.peers.get(ready.Writes[i].RegionID); p != nil {
			p.log.setSyncedIndex(ready.Writes[i].LastIndex)
		}
	}
}

// mustRead panics if the engine could not be read: continuing would let replicas diverge.
func mustRead(err error) {
	if err != nil {
		panic(fmt.Sprintf("read the engine: %v", err))
	}
}

func mustGet(from engine.Reader, key []byte) (value []byte, found bool) {
	value, found, err := from.Get(key)
	mustRead(err)
	return value, found
}

// storedNumbers are the few values that the store keeps for itself, outside any raft log: the length of its promises, and the
// region ids that it has reserved. They change between Readies, when there is no batch, so they wait here for the next one.
type storedNumbers struct {
	s         *Store
	unwritten []storedNumber
	// holdsMessages makes all of raft's messages in the next Ready wait for its sync.
	holdsMessages bool
}

type storedNumber struct {
	key    []byte
	number uint64
}

// put lets the next Ready make a number durable, before its MessagesAfterSync are sent.
func (n *storedNumbers) put(key []byte, number uint64) {
	n.unwritten = append(n.unwritten, storedNumber{key, number})
}

// holdMessages keeps even the appends of the next Ready back until its numbers are durable.
func (n *storedNumbers) holdMessages() { n.holdsMessages = true }

// get returns what put has last been given for a key, or 0.
func (n *storedNumbers) get(key []byte) (uint64, error) {
	for _, w := range slices.Backward(n.unwritten) {
		if bytes.Equal(w.key, key) {
			return w.number, nil
		}
	}
	return loadNumber(n.s.overlay, key)
}

// write comes before the peers add to a Ready, because one of them may delete a number.
func (n *storedNumbers) write(ready *Ready) {
	for _, w := range n.unwritten {
		n.s.put(ready.Batch, w.key, encodeNumber(w.number))
		ready.MustSync = true
	}
	n.unwritten = nil
}

// holdBackMessages carries out holdMessages, once the peers have added their messages.
func (n *storedNumbers) holdBackMessages(ready *Ready) {
	if n.holdsMessages {
		n.holdsMessages = false
		ready.MessagesAfterSync = append(ready.MessagesAfterSync, ready.Messages...)
		ready.Messages = slices.Delete(ready.Messages, 0, len(ready.Messages))
	}
}
