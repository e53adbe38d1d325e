// Package sizes has the limits in bytes on a command's way from a client to the disks of all replicas. Each follows from those before
// it, so that whatever one step accepts, the next can carry out.
package sizes

// What a client may send and get. Programs rely on these limits, so none of them may shrink.
const (
	KeyBytesMax   = 4 << 10
	ValueBytesMax = 1 << 20
	PairBytesMax  = KeyBytesMax + ValueBytesMax
	// RequestsMax bounds the requests of one command, and also its compares.
	RequestsMax = 128
	// CommandBytesMax bounds the keys and values of a command, and ResponseBytesMax those of a response.
	CommandBytesMax  = 8 * ValueBytesMax
	ResponseBytesMax = 32 * ValueBytesMax
	// PairsReadByWriteMax bounds what a command reads if it also writes.
	PairsReadByWriteMax = 16
	// ScanBytesMax ends the scans of a command that only reads, with the pair that reaches it.
	ScanBytesMax = 4 * ValueBytesMax
	// OverheadBytes bounds what one layer of encoding adds to the keys and values of a message.
	OverheadBytes = 64 << 10
)

// What stores send each other. A store that has not been upgraded yet takes no larger message.
const (
	MessageBytesMax = 2 * CommandBytesMax
	// EntryBytesMax bounds an encoded command, with any fields that the store does not know. An
	// entry travels in one message.
	EntryBytesMax = MessageBytesMax - OverheadBytes
	// FirstChunkBytesMax bounds the first chunk of a snapshot: the two keys of its region's range,
	// and as much again for the members and a few small pairs.
	FirstChunkBytesMax = 4 * KeyBytesMax
	// LinkBytesMax bounds the messages that wait for the link to one store.
	LinkBytesMax = 2 * MessageBytesMax
)

// What a region remembers for retries.
const (
	SessionsMax = 1024
	// SessionMicros is how long a live store keeps an unused session at least.
	SessionMicros = 300_000_000
	// SessionBytesMax lets a split or a snapshot write all sessions at the cost of half a command.
	SessionBytesMax = CommandBytesMax / 2 / SessionsMax
	// RecentResponsesBytesMax bounds the larger responses that a store keeps in memory instead.
	RecentResponsesBytesMax = ResponseBytesMax
)

// What a store holds in memory. Each limit is checked before an item is added, so that the largest
// item gets its turn, and can be exceeded by that item.
const (
	// BacklogBytesMax bounds the commands without a response, and also what messages have left
	// for the next batch.
	BacklogBytesMax = 4 * CommandBytesMax
	// CommandQueueBytesMax bounds the commands that wait for the store's loop. More of them would
	// only wait to be refused.
	CommandQueueBytesMax = BacklogBytesMax
	// QueueBytesMax bounds each other queue, such as the messages that wait for the loop, or the
	// commands of one stream.
	QueueBytesMax = 2 * BacklogBytesMax
	// ReadBytesMax bounds what is read for clients between two rounds of responses.
	ReadBytesMax = ResponseBytesMax / 2
	// ResponsesBytesMax bounds the responses on their way to clients.
	ResponsesBytesMax = 4 * ResponseBytesMax
)

// What a store writes at once.
const (
	// ApplyBytesMax ends a region's applying for one batch. What it reads counts, too.
	ApplyBytesMax = CommandBytesMax
	// ReadyBytesMax ends a batch. The remaining regions wait for the next.
	ReadyBytesMax = 2 * ApplyBytesMax
	// CommitBytesMax is the largest batch that a disk takes. A test adds up the largest that a
	// store can make.
	CommitBytesMax = 32 * ReadyBytesMax
)
