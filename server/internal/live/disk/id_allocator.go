package disk

import (
	"fmt"
	"maps"
	"math"

	"raftplay/server/internal/live/ids"
)

const (
	// idsPerWrite is how many ids AllocateID reserves with one write to the disk.
	idsPerWrite = 64
	// idsMax is how many ids can be reserved at once.
	idsMax     = 1 << 20
	idKindsMax = 16
)

// idRange has the unused numbers of a reservation, [next, end).
type idRange struct{ next, end uint64 }

// AllocateID returns an id that is unique in the cluster for its kind, a number from 1 to 16 (see store.IDKind). The n-th id of a store is
// n*1000 plus the store's id, which leaves the ids below 1000 for the first region of a cluster. Ids that are reserved but unused
// when the store stops are skipped. If the disk has failed, AllocateID returns 0, which is not a valid id.
func (e *Engine) AllocateID(kind uint8) uint64 {
	e.idMu.Lock()
	defer e.idMu.Unlock()
	b := e.idRanges[kind]
	if b.next == b.end {
		first, err := e.reserveIDs(kind, idsPerWrite)
		if err != nil {
			return 0
		}
		b = idRange{first, first + idsPerWrite}
	}
	n := b.next
	e.idRanges[kind] = idRange{n + 1, b.end}
	return ids.Nth(n, e.identity.StoreID)
}

// allocationsMax is more ids of one kind than a store can use up.
const allocationsMax = 1 << 30

// AllocatorOf returns the store whose AllocateID could return an id, whether or not it exists yet, or 0.
func AllocatorOf(id uint64) (storeID uint64) {
	if id/ids.Step > allocationsMax {
		return 0
	}
	return ids.AllocatorOf(id)
}

// reserveIDs takes the numbers in [first, first+n), which start at 1, for a kind. No later call, not even after a restart, returns them
// again. The reservation is durable when reserveIDs returns. The caller holds idMu.
func (e *Engine) reserveIDs(kind uint8, n uint64) (first uint64, err error) {
	if kind == 0 || kind > idKindsMax {
		return 0, fmt.Errorf("ids of kind %d do not exist: kinds are 1 to %d", kind, idKindsMax)
	}
	if n == 0 || n > idsMax {
		return 0, fmt.Errorf("%d ids cannot be reserved at once: 1 to %d can", n, idsMax)
	}
	taken := e.identity.Reserved[kind]
	if taken+n > math.MaxUint64/ids.Step-1 {
		return 0, fmt.Errorf("store %d has no ids of kind %d left", e.identity.StoreID, kind)
	}
	if err := e.acquire(); err != nil {
		return 0, err
	}
	defer e.release()
	next := e.identity
	next.Reserved = map[uint8]uint64{}
	maps.Copy(next.Reserved, e.identity.Reserved)
	next.Reserved[kind] = taken + n
	if !e.readOnly { // otherwise AcceptLoss writes it, before any id can be stored
		if err := e.folder.writeIdentity(next); err != nil {
			return 0, e.failure.fail(fmt.Errorf("ids cannot be reserved: %w", err))
		}
	}
	e.identity = next
	return taken + 1, nil
}
