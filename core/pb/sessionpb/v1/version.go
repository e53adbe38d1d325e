package sessionpb

// ProtocolVersion is the version of the protocol in docs/protocol.md. It changes when an old viewer would misunderstand a new source or
// recording.
const ProtocolVersion = 1
