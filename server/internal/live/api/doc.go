// Package api serves a live store to clients (rpcpb.CommandService) and to watchers (rpcpb.WatchService) over gRPC. It
// checks tokens and sizes, and passes commands on to a Store; it knows nothing about raft.
//
// It never blocks the store. The store's responses are queued, and a goroutine of each stream sends them. From a client that
// does not read its responses, no more commands are read once StreamCommandsMax of them are in flight.
package api
