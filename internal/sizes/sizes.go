// Package sizes has the limits in bytes on a command's way from a client to the disks of all replicas. Each follows from those before
// it, so that whatever one step accepts, the next can carry out.
package sizes

// What a client may send and get. Released versions accept this much, so none of these may shrink.
const (
	KeyBytesMax   = 4 << 10
	ValueBytesMax = 1 << 20
	PairBytesMax  = KeyBytesMax + ValueBytesMax
	// RequestsMax bounds the requests of one command, and also its compares.
	RequestsMax = 128
	// CommandBytesMax bounds the keys and values of a command, and ResponseBytesMax those of a response.
	CommandBytesMax  = 8 * ValueBytesMax
	ResponseBytesMax = 32 * ValueBytesMax
	// OverheadBytes bounds what one layer of encoding adds to the keys and values of a message.
	OverheadBytes = 64 << 10
)
