package store

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
)

// promise is the follower's side of a lease: until a time on Config.Now, this peer grants no vote (checkVote) and does not
// campaign (tickRaft).
//
// With CheckQuorum, raft holds back its vote too, but a lease cannot rest on that. Raft counts ticks, which come close together after
// a pause. It also stops as soon as it forgets its leader, as it does at any response with a later term. Nothing that happens in raft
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

// makeFor makes a promise to the leader that has sent a heartbeat, before raft responds. term is the follower's.
func (f *promise) makeFor(heartbeat *raftpb.Message, term uint64) {
	if heartbeat.GetTerm() < term || !f.cfg.makesPromises() {
		return
	}
	if _, isOfRound := readContext(heartbeat, raftpb.MsgHeartbeat); isOfRound {
		f.length.storeIfLonger()
	}
	if until := f.cfg.Now() + f.cfg.promiseMicros(); f.kind == noPromise || until > f.until {
		f.kind, f.until = promiseMade, until
	}
}

// microsFor returns Message.PromiseMicros for a message of this peer's raft.
func (f *promise) microsFor(m *raftpb.Message) int64 {
	if _, isOfRound := readContext(m, raftpb.MsgHeartbeatResp); isOfRound && f.cfg.makesPromises() {
		return f.cfg.promiseMicros()
	}
	return 0
}

// holds reports whether the peer must not vote yet.
func (f *promise) holds() bool { return f.kind != noPromise && f.cfg.Now() < f.until }

// transferContext marks the vote requests of a candidate whose leader has told it to campaign.
const transferContext = "CampaignTransfer"

// checkVote refuses a vote request that raft might grant in spite of the promise. A transfer is the exception: the leader has given
// up its lease before it began, and the campaign is for the very next term.
func (f *promise) checkVote(request *raftpb.Message, raftWithholdsVote bool) error {
	if !f.holds() || string(request.GetContext()) == transferContext {
		return nil
	}
	millis := (f.until - f.cfg.Now() + 999) / 1000
	switch {
	case f.kind == promiseAssumed:
		return fmt.Errorf("S%d has just started and may still be bound by a leader's lease: it can vote again in %d ms", f.cfg.StoreID, millis)
	case raftWithholdsVote && f.cfg.makesPromises():
		return nil // Raft will ignore the request, so viewers may see its own rule at work.
	}
	return fmt.Errorf("S%d may still be bound by a leader's lease: it can vote again in %d ms", f.cfg.StoreID, millis)
}

// assumeAfterRestart takes it that a peer with this term has made a promise just before the store went down. If many stores
// restart at once, an election can take one timeout longer.
func (f *promise) assumeAfterRestart(term uint64) {
	micros := f.length.micros
	if f.cfg.LeaseReads && f.cfg.CheckQuorum {
		micros = max(micros, f.cfg.electionMicros()) // also where no length is stored
	}
	if micros > 0 && term > 0 && !f.cfg.NeverRan {
		f.kind, f.until = promiseAssumed, f.cfg.Now()+micros
	}
}

// abandon is for an election timer that is fired by hand. The peer acts as if its time had passed.
func (f *promise) abandon() {
	if f.kind == promiseMade && f.cfg.makesPromises() {
		f.kind, f.until = noPromise, 0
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
