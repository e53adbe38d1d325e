// Package oracle has only tests. They run the tests' Raft with each planted mistake, in `raftplay test` and in a lab, and compare every
// statement of the diagnosis with what the nodes truly had and did.
package oracle
