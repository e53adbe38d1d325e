package store

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
)

// promise is the follower's side of a lease: until a time on Config.Now, this peer grants no vote (Store.admit asks checkVote), and
// its election timer does not fire (tickRaft asks delaysCampaign). The exception is a transfer, for which the leader has given up its
// lease: then the transferee campaigns at once, and gets votes.
//
// With CheckQuorum, raft holds back its vote too, but not for a reliable time. Raft counts ticks, which come close together after
// a pause. It also stops as soon as it forgets its leader, as it does at any response with a later term. No change of term or leader
// ends this promise.
type promise struct {
	cfg    *Config
	length *promiseLength
	kind   promiseKind
	until  int64
}

type promiseKind uint8

const (
	noPromise promiseKind = iota
	promiseMade
	// promiseAssumed may have been made before a restart.
	promiseAssumed
)

// promiseMicrosMax bounds how long a store withholds its vote because of timers that it no longer has.
const promiseMicrosMax = 30_000_000

// promiseMicros returns how long this store's promises last. With regular ticks, raft waits at least as
// long, so they delay no election.
func (c *Config) promiseMicros() int64 {
	return min(int64(c.ElectionTicksMin-1)*c.TickMicros, promiseMicrosMax)
}

func (c *Config) makesPromises() bool { return c.LeaseReads && c.checksQuorum() }

// makeFor makes a promise to the leader that has sent a heartbeat, before raft responds. term is the follower's. A lease rests only on
// the heartbeats of a round. A promise for the others costs nothing, since raft waits as long.
func (pr *promise) makeFor(heartbeat *raftpb.Message, term uint64) {
	if heartbeat.GetTerm() < term || !pr.cfg.makesPromises() {
		return
	}
	if _, isOfRound := readContext(heartbeat, raftpb.MsgHeartbeat); isOfRound {
		pr.length.storeIfLonger()
	}
	if until := pr.cfg.Now() + pr.cfg.promiseMicros(); pr.kind == noPromise || until > pr.until {
		pr.kind, pr.until = promiseMade, until
	}
}

// microsFor returns Message.PromiseMicros for a message of this peer's raft.
func (pr *promise) microsFor(m *raftpb.Message) int64 {
	if _, isOfRound := readContext(m, raftpb.MsgHeartbeatResp); isOfRound && pr.cfg.makesPromises() {
		return pr.cfg.promiseMicros()
	}
	return 0
}

// holds reports whether the peer must not vote yet.
func (pr *promise) holds() bool { return pr.kind != noPromise && pr.cfg.Now() < pr.until }

// transferContext marks the vote requests of a candidate whose leader has told it to campaign.
const transferContext = "CampaignTransfer"

// checkVote refuses a vote request that raft might grant in spite of the promise. A transferee is let through. It campaigns for the
// term right after that of the leader which has given up its lease, so a late request of it cannot displace any later leader.
func (pr *promise) checkVote(request *raftpb.Message, raftWithholdsVote bool) error {
	if !pr.holds() || string(request.GetContext()) == transferContext {
		return nil
	}
	millis := (pr.until - pr.cfg.Now() + 999) / 1000
	switch {
	case pr.kind == promiseAssumed:
		return fmt.Errorf("S%d has just started and may still be bound by a leader's lease: it can vote again in %d ms", pr.cfg.StoreID, millis)
	case raftWithholdsVote && pr.cfg.makesPromises():
		return nil // No vote is granted here either: raft ignores the request. That lets viewers see raft's own rule at work.
	}
	return fmt.Errorf("S%d may still be bound by a leader's lease: it can vote again in %d ms", pr.cfg.StoreID, millis)
}

// delaysCampaign reports whether an election timer that is about to fire has to wait.
func (pr *promise) delaysCampaign(timer ElectionTimer) bool {
	if timer.Timeout < pr.cfg.ElectionTicksMin {
		pr.abandon() // Only SetElectionTimeout makes a timeout so short, and its user wants the campaign now.
		return false
	}
	return pr.holds()
}

// assumeAfterRestart takes it that a peer with this term has made a promise just before the store went down. If many stores
// restart at once, an election can take one timeout longer.
func (pr *promise) assumeAfterRestart(term uint64) {
	micros := pr.length.micros
	if pr.cfg.LeaseReads && pr.cfg.CheckQuorum {
		micros = max(micros, pr.cfg.electionMicros()) // also where no length is stored
	}
	if micros > 0 && term > 0 && !pr.cfg.NeverRan {
		pr.kind, pr.until = promiseAssumed, pr.cfg.Now()+micros
	}
}

// abandon is for an election timer that is fired by hand. The peer acts as if the time since its leader's last heartbeat had
// passed. A promise that it only assumes after a restart stays, so it still votes for nobody else.
func (pr *promise) abandon() {
	if pr.kind == promiseMade && pr.cfg.makesPromises() {
		pr.kind, pr.until = noPromise, 0
	}
}

// promiseLength lets promises outlast a restart. Single promises are not stored, only how long they last. Suppose that a store
// promises 5 s, crashes, and starts again with timers of 1 s. It must still wait 5 s before it votes, and only the engine can tell it so.
type promiseLength struct {
	s *Store
	// micros is at least the length of every promise that may still hold.
	micros   int64
	openedAt int64
}

func (l *promiseLength) open() error {
	micros, err := l.s.numbers.get(promiseKey)
	l.micros, l.openedAt = int64(micros), l.s.cfg.Now()
	return err
}

// storeIfLonger precedes a response that names a promise. That response waits for the sync, so no lease rests on a length which a
// crash could take away.
func (l *promiseLength) storeIfLonger() {
	if l.s.cfg.promiseMicros() > l.micros {
		l.store()
	}
}

// tick forgets the longer promises of an earlier start once they are over.
func (l *promiseLength) tick() {
	if cfg := &l.s.cfg; l.micros > cfg.promiseMicros() && cfg.Now() >= l.openedAt+l.micros {
		l.store()
	}
}

func (l *promiseLength) store() {
	l.micros = l.s.cfg.promiseMicros()
	if !l.s.cfg.FixedTimers {
		l.s.numbers.put(promiseKey, uint64(l.micros))
	}
}
