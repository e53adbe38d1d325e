package node

import (
	"time"

	"raftplay/core/store"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// holdPeriod is how often the loop looks at the messages that are held back.
const holdPeriod = store.OutboxPeriodMicros * time.Microsecond

// sender passes the store's messages through the outbox to the transport. It belongs to the loop.
type sender struct {
	*store.Outbox
	l      *loop
	lastID uint64
	timer  *time.Timer // ends the outbox's period
}

func (s *sender) init(l *loop) {
	s.l, s.Outbox = l, store.NewOutbox(l.store, s.toTransport)
	s.timer = time.NewTimer(holdPeriod)
	s.timer.Stop()
}

// setTimer runs at the end of each iteration of the loop.
func (s *sender) setTimer() {
	if s.StartPeriod() {
		s.timer.Reset(holdPeriod)
	}
}

func (s *sender) toTransport(m *store.Message) {
	l := s.l
	l.leadership.markChanged(m.RegionID)
	s.lastID++
	l.events.messageSent(m, s.lastID)
	l.n.stats.messagesSent.Add(1)
	encoded, err := m.Encode()
	if l.n.isolated.Load() {
		err = errIsolated
	}
	if err == nil {
		envelope := &rpcpb.MessageEnvelope{Id: s.lastID, Message: encoded, LeaderCommit: l.lags.leaderCommit(m), IsWatched: l.events.whole.isExecuting}
		err = l.n.cfg.Transport.Send(m.ToStore, envelope)
	}
	l.journal.sent(m, s.lastID, err)
	if err != nil {
		l.n.stats.messagesUnsent.Add(1)
		l.events.messageUnsent(m, s.lastID, err)
		l.n.Unreachable(m.ToStore)
	}
}
