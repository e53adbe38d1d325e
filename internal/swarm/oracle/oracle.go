// Package oracle has the checks that random tests add to those of core/check. They need all events
// of a run, or look into the stores. The swarm and the tests of the live loop share them.
//
//	Ranges     seeks and scans return what a sorted map would
//	Leases     no lease overlaps the commit of a newer leader
//	Promises   no follower forgets that it has confirmed a lease
//	Quorums    no membership change hands a region to voters that have long been silent
//	Splits     no member deletes a committed split that it has not applied
//	Messages   no message claims something untrue about the members
//	Transfers  no snapshot goes in circles
//	Rest       a cluster without faults and commands finishes all its work
package oracle
