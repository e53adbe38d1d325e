// Package ids divides the ids of regions and peers among the stores, so that each can allocate its own.
package ids

const (
	// StoreIDMax is the largest id of a store, because the ids that a store allocates end in its own.
	StoreIDMax = 999
	// Step is the distance between two ids of a store. The ids below it are for the first region of a cluster.
	Step = StoreIDMax + 1
)

// Nth returns the n-th id of a store, counted from 1.
func Nth(n, storeID uint64) uint64 { return n*Step + storeID }

// AllocatorOf returns the store that could allocate an id, whether or not it exists yet, or 0.
func AllocatorOf(id uint64) (storeID uint64) {
	if id < Step {
		return 0
	}
	return id % Step
}
