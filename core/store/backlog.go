package store

import (
	"fmt"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// backlog is what inputs have left in the store's memory, over all regions. It grows while a disk or
// a quorum stalls, and all of it may end up in one batch. So a store with a full backlog refuses
// more: a command before it is proposed, and a message as if it had been lost.
type backlog struct {
	cfg *Config
	// commandBytes has the keys and values of the commands whose callbacks wait.
	commandBytes int
	// messageBytes is the sum of peerBacklog.bytes.
	messageBytes int
	// readBytes has what was read for the responses that wait for their callbacks.
	readBytes int
}

// peerBacklog is what messages have left for the peer's next Ready: entries and pairs to write, and
// entries that were read from the engine for a follower. Only a dirty peer has any.
type peerBacklog struct{ bytes int }

// Commands.

// smallCommandShare: a command is small if this many of its size fit into the backlog.
const smallCommandShare = 512

func (b *backlog) isLarge(cmd command) bool {
	limit := b.cfg.Limits.BacklogBytesMax
	return limit > 0 && cmd.bytes > limit/smallCommandShare
}

// hold counts a command that waits, until release.
func (b *backlog) hold(cmd command)    { b.commandBytes += cmd.bytes }
func (b *backlog) release(cmd command) { b.commandBytes -= cmd.bytes }

// checkCommand returns an error response if the other commands leave no room for this one. Small
// commands have twice the room, so that large ones in a slow region do not keep them from all others.
func (b *backlog) checkCommand(cmd command) *response {
	limit := b.cfg.Limits.BacklogBytesMax
	if !b.isLarge(cmd) {
		limit *= 2
	}
	if limit > 0 && b.commandBytes-cmd.bytes >= limit {
		return serverIsBusy(raftcmdpb.BacklogBytesLimit, limit)
	}
	return nil
}

// Messages.

// TakesMessages reports whether the store has room for the work of another message. If not, a driver
// should let messages wait until after the next Ready: Step refuses those with entries or pairs.
func (s *Store) TakesMessages() bool { return s.backlog.takesMessages() }

func (b *backlog) takesMessages() bool {
	limit := b.cfg.Limits.BacklogBytesMax
	return limit <= 0 || b.messageBytes < limit
}

func (b *backlog) checkMessage(m Message) error {
	if b.takesMessages() {
		return nil
	}
	chunk, _ := m.Extra.(*raftserverpb.SnapshotChunk)
	if len(m.Raft.GetEntries()) == 0 && len(chunk.GetPairs()) == 0 {
		return nil
	}
	return fmt.Errorf("S%d is busy: %d bytes are waiting for its disk", b.cfg.StoreID, b.messageBytes)
}

func (b *backlog) addMessage(of *peerBacklog, bytes int) {
	of.bytes += bytes
	b.messageBytes += bytes
}

// releaseMessages is called when a Ready takes a peer's work.
func (b *backlog) releaseMessages(of *peerBacklog) { b.addMessage(of, -of.bytes) }

// Reads.

// checkRead returns an error response if enough has been read for the responses that are due.
func (b *backlog) checkRead() *response {
	if limit := b.cfg.Limits.ReadBytesMax; limit > 0 && b.readBytes >= limit {
		return serverIsBusy(raftcmdpb.ReadBytesLimit, limit)
	}
	return nil
}

func (b *backlog) addRead(resp *response) { b.readBytes += raftcmdpb.ResponseBytes(resp) }

// releaseReads is called when the callbacks get their responses.
func (b *backlog) releaseReads() { b.readBytes = 0 }
