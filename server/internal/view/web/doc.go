// Package web serves raftplay over HTTP: the page, the websocket of live clusters, metrics and health checks.
//
// The page consists of the files that the build has written, with their compressed variants. Files with a hash in their name
// may be cached forever. A content security policy lets the page run only its own files.
//
// GET /api/live upgrades to a websocket with the subprotocol raftplay.v1. A viewer sends sessionpb.Request as binary
// messages, the first of them with attach. It gets exactly one sessionpb.Frame for each request, in order. Before the server
// closes a connection, it sends a last frame with the reason; see CloseReason. The sessions behind the websocket are provided
// by Options.Sessions.
//
// Tokens decide who may watch and who may operate the cluster; see Options.Tokens. A websocket from a page of a foreign
// origin is refused before the upgrade, unless the origin is allowed (origin.go). Without tokens, requests whose Host header
// does not name this server are refused too: otherwise a foreign page could point its own name at this machine (DNS
// rebinding) and would then have the same origin.
//
// Everything that clients can make the server store, do or wait for is limited; see Limits and ServerOptions.
package web
