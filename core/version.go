// Package core holds the version of raftplay, and the revisions of its simulation. Its tests enforce the import rules of the repository.
package core

// Version is the version of the product. No two releases after 0.2 have the same one.
const Version = "0.4.0-dev"

// A revision of the simulation determines what happens in a run. Each is named after the version that introduced it, and never changes
// once that is released. CONTRIBUTING.md says how to add one.
const (
	// Revision02 is also that of a run which names none.
	Revision02 uint32 = iota
	Revision03
	Revision04

	// LatestRevision has every correction. New runs get it.
	LatestRevision = Revision04
)
