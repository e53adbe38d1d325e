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
	// commandBytes has the keys and values of the commands whose callbacks wait.
	commandBytes int
	// messageBytes is the sum of peerBacklog.bytes.
	messageBytes int
}

// peerBacklog is what messages have left for the peer's next Ready: entries and pairs to write, and
// entries that were read from the engine for a follower. Only a dirty peer has any.
type peerBacklog struct{ bytes int }

// smallCommandShare: a command is small if this many of its size fit into the backlog.
const smallCommandShare = 512

func (s *Store) boundsBacklog() bool {
	return s.cfg.Limits.BacklogBytesMax > 0 && !s.oldBacklogIsUnbounded()
}

func (s *Store) isLarge(cmd command) bool {
	return s.boundsBacklog() && cmd.bytes > s.cfg.Limits.BacklogBytesMax/smallCommandShare
}

// hold counts a command that waits, until release.
func (b *backlog) hold(cmd command)    { b.commandBytes += cmd.bytes }
func (b *backlog) release(cmd command) { b.commandBytes -= cmd.bytes }

// checkBacklog returns an error response if the other commands leave no room for this one. Small
// commands have twice the room, so that large ones in a slow region do not keep them from all others.
func (s *Store) checkBacklog(cmd command) *response {
	limit := s.cfg.Limits.BacklogBytesMax
	if !s.isLarge(cmd) {
		limit *= 2
	}
	if s.boundsBacklog() && s.backlog.commandBytes-cmd.bytes >= limit {
		return serverIsBusy(raftcmdpb.BacklogBytesLimit, limit)
	}
	return nil
}

// joinsEarlierAttempt reports whether a large retry now waits for the entry of an earlier attempt. The
// disk or the link is slow, and another entry would double its work.
func (p *peer) joinsEarlierAttempt(cmd command) bool {
	return p.s.isLarge(cmd) && hasSession(cmd.request) && p.proposals.join(cmd)
}

// TakesMessages reports whether the store has room for the work of another message. If not, a driver
// should let messages wait until after the next Ready: Step refuses those with entries or pairs.
func (s *Store) TakesMessages() bool {
	return s.backlog.messageBytes < s.cfg.Limits.BacklogBytesMax || !s.boundsBacklog()
}

func (s *Store) checkRoomFor(m Message) error {
	if s.TakesMessages() {
		return nil
	}
	chunk, _ := m.Extra.(*raftserverpb.SnapshotChunk)
	if len(m.Raft.GetEntries()) == 0 && len(chunk.GetPairs()) == 0 {
		return nil
	}
	return fmt.Errorf("S%d is busy: %d bytes are waiting for its disk", s.cfg.StoreID, s.backlog.messageBytes)
}

func (p *peer) addToBacklog(bytes int) {
	p.backlog.bytes += bytes
	p.s.backlog.messageBytes += bytes
}

func (p *peer) clearBacklog() { p.addToBacklog(-p.backlog.bytes) }

// checkReadBudget returns an error response if enough has been read for the responses that are due.
func (s *Store) checkReadBudget() *response {
	if limit := s.cfg.Limits.ReadBytesMax; limit > 0 && s.readBytes >= limit {
		return serverIsBusy(raftcmdpb.ReadBytesLimit, limit)
	}
	return nil
}
