// Package clienttest runs small clusters for tests of the client and of servers that use it: real stores (core/store) with
// in-memory engines, served by server/internal/live/api on the loopback interface. Messages between the stores are function calls, so that
// a test can cut the links. Disks, real networks and recorded events are tested in server/internal/live/node.
package clienttest
