// Package core holds the version of raftplay, and the revision of its simulation.
package core

// Version is the version of the product. It is raised after each release.
const Version = "0.5.0-dev"

// Revision is the revision of the simulation. Within one revision, a run always has the same events and the same hash. The number
// goes up whenever recorded hashes change, and a run of any other revision is migrated; see core/sim/migrate.go.
const Revision uint32 = 2
