// Package torture has tests that break live clusters: they kill, freeze and disconnect real processes, and cut the power of stores in
// this process, whose disks then lose what was not synced. Clients work meanwhile. In the end, no acknowledged write may be lost, and
// all responses must be linearizable (docs/decisions/linearizability.md).
//
// Other tests replay what releases have written, and what the last one has sent; see testdata/README.md.
//
// `go test` skips them all unless -run selects them. `make test-all` runs their short forms, and `make torture CYCLES=200` the long ones.
package torture
