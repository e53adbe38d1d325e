// Package transport carries raft messages between the live stores of a cluster, on gRPC streams.
//
// A Transport sends. For each other store it has a remoteStore (remote_store.go): a connection that is kept open, a bounded
// queue, and a stream that sends the queued messages in batches. Snapshot chunks and large appends go in fragments, no faster than
// the link carries them, so that they do not delay a heartbeat (paced_stream.go).
//
// Send never blocks: a message that does not fit into the queue is refused at once, and
// raft retries. While a store is disconnected nothing is queued, because old raft messages are worth little. An idle
// connection is pinged (keepalive.go), so that a network that silently drops packets is noticed within seconds.
//
// Before the first message, two stores say who they are and exchange the addresses that they know (identify.go). A store that
// is too old gets no message.
//
// A Server receives. It checks who opened a stream (handshake.go) and where each message comes from and goes to (grpc_server.go),
// and passes valid messages to its Inbox. The store itself checks their raft content.
//
// On one connection, the appends of a region keep their order, as do snapshot chunks, and all other messages. After a
// reconnect, late messages of the old connection may still arrive; raft allows that.
package transport
