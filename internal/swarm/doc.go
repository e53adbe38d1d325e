// Package swarm runs many simulated clusters, each with its own seed, clients and faults, and reports which of them violated
// a guarantee of Raft or of the store.
//
//	RunOne performs one run: invariants are checked at every step, then rest and recovery, then the clients' history
//	Run    performs many, on as many workers as there are cores
//	Shrink reduces the faults and actions of a failing run to those that matter
//
// A run fails if an invariant is violated, if the clients' history is not linearizable, if the cluster does not serve again
// after a quorum was healed, if it does not come to rest, if one of the Oracles objects, or if something panics.
// A run depends only on its seed, not on the number of workers.
package swarm
