package node

import (
	"time"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/store"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// holdPeriod is how often the loop looks at the messages that are held back.
	holdPeriod = 5 * time.Millisecond
	// commitPeriodsMax is how long a commit index waits for the next append while clients keep the store busy.
	commitPeriodsMax = 10
)

// sender passes the store's messages through the outbox to the transport. It belongs to the loop.
type sender struct {
	outbox
	l        *loop
	lastID   uint64
	quickest quickestFollowers
	// timer runs while messages are held or a quickest follower is known. lastOperationID is the loop's when the timer was set.
	timer           *time.Timer
	timerSet        bool
	lastOperationID uint64
}

func (s *sender) init(l *loop) {
	s.l, s.quickest = l, quickestFollowers{}
	s.outbox = outbox{
		appendBytesMax: int(l.n.cfg.Store.Limits.MessageBytesMax), periodsToWait: s.patience, transmit: s.toTransport,
		held: map[recipient]heldMessage{},
	}
	s.timer = time.NewTimer(holdPeriod)
	s.timer.Stop()
}

// patience returns for how many periods a message may wait.
func (s *sender) patience(m *store.Message) int {
	if round, asks := readRound(m, raftpb.MsgHeartbeat); asks && s.quickest.isSpare(m, round, s.l.store.Region(m.RegionID)) {
		return 1
	}
	if m.Raft.GetType() != raftpb.MsgApp || len(m.Raft.GetEntries()) > 0 {
		return 0
	}
	// If the Ready has applied a split or a membership change, followers learn of it at once, because they must act on it.
	if now := s.l.store.Region(m.RegionID).GetRegionEpoch(); now.GetVersion() != m.Version || now.GetConfVer() != m.ConfVer {
		return 0
	}
	return commitPeriodsMax
}

// setTimer runs at the end of each iteration of the loop.
func (s *sender) setTimer() {
	if len(s.held)+len(s.quickest) > 0 && !s.timerSet {
		s.timerSet, s.lastOperationID = true, s.l.lastOperationID
		s.timer.Reset(holdPeriod)
	}
}

// onTimer sends all messages that are held if no command has arrived for a period, because then no other message is to be expected.
func (s *sender) onTimer() {
	s.timerSet = false
	clear(s.quickest)
	s.release(s.l.lastOperationID == s.lastOperationID)
}

func (s *sender) toTransport(m *store.Message) {
	l := s.l
	l.leadership.markChanged(m.RegionID)
	s.lastID++
	l.events.messageSent(m, s.lastID)
	l.n.stats.messagesSent.Add(1)
	encoded, err := m.Encode()
	if err == nil {
		err = l.n.cfg.Transport.Send(m.ToStore, &rpcpb.MessageEnvelope{Id: s.lastID, Message: encoded})
	}
	if err != nil {
		l.n.stats.messagesUnsent.Add(1)
		l.events.messageUnsent(s.lastID, err)
		l.n.Unreachable(m.ToStore)
	}
}
