// Package cluster assembles live stores: Store has a disk, a transport, the loop of server/internal/live/node and the services for clients.
// Embedded runs several stores in one process.
package cluster
