// Package disk is the engine of a live store: an engine.Engine on Pebble, in a data folder that belongs to one store.
//
// The folder has a small file with the ids of its cluster and store (data_dir.go). It also counts the store's starts, which are its
// incarnations, and the ids that the store has reserved. Open refuses a folder that belongs to another store, is in use, or has an
// unknown format, and then leaves it unchanged. It also refuses one that lacks something that was durable (verify.go), which it knows
// from a record of each sync (synced.go).
//
// The first error of the disk stops the engine (failure.go). From then on every call returns that error, and nothing more is
// written: the next Open finds what a crash at that moment would have left. So a store never acknowledges a write that its disk
// may have lost.
//
// The space of deleted and overwritten keys is freed in the background (reclaim.go).
package disk
