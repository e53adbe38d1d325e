package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// promise is the follower's side of a lease: until a time on Config.Now, this peer grants no vote and
// does not campaign. Raft holds back its vote too, but it counts ticks, which may come close together,
// and stops as soon as it forgets its leader. Nothing that happens in raft ends this promise.
type promise struct {
	until int64
	kind  promiseKind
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
func (s *Store) promiseMicros() int64 {
	micros := int64(s.cfg.ElectionTicksMin-1) * s.cfg.TickMicros
	if s.oldPromiseIsLeftToRaft() {
		return micros
	}
	return min(micros, promiseMicrosMax)
}

func (p *peer) makesPromises() bool {
	return p.s.cfg.LeaseReads && p.checksQuorum() && !p.s.oldPromiseIsLeftToRaft()
}

// confirmsReads reports whether a message is a heartbeat, or a response, that belongs to a round of reads.
func confirmsReads(m *raftpb.Message, kind raftpb.MessageType) bool {
	return m.GetType() == kind && len(m.GetContext()) > 0
}

// makePromise precedes raft's response to a heartbeat.
func (p *peer) makePromise(m *raftpb.Message) {
	if m.GetType() != raftpb.MsgHeartbeat || m.GetTerm() < p.term || !p.makesPromises() {
		return
	}
	micros := p.s.promiseMicros()
	if micros > p.s.promises.micros && confirmsReads(m, raftpb.MsgHeartbeat) {
		p.s.storePromiseMicros()
	}
	if until := p.s.cfg.Now() + micros; p.promise.kind == noPromise || until > p.promise.until {
		p.promise = promise{until: until, kind: promiseMade}
	}
}

// promisedIn returns Message.PromiseMicros for a message of this peer's raft.
func (p *peer) promisedIn(m *raftpb.Message) int64 {
	if confirmsReads(m, raftpb.MsgHeartbeatResp) && p.makesPromises() {
		return p.s.promiseMicros()
	}
	return 0
}

// inheritPromise binds the peer of a split by the promise of the one that it replaces.
func (p *peer) inheritPromise(replaced *peer) {
	if !p.oldKeepPromise(replaced) {
		p.promise = replaced.promise
	}
}

// breakPromise is for an election timer that is fired by hand. The peer acts as if its time had passed.
func (p *peer) breakPromise() {
	if p.promise.kind == promiseMade && p.makesPromises() {
		p.promise = promise{}
	}
}

// mayVote reports whether the peer is free of any promise.
func (p *peer) mayVote() bool { return p.promise.kind == noPromise || p.s.cfg.Now() >= p.promise.until }

// checkVote refuses a vote request that raft might grant in spite of the promise. A leader gives up its
// lease before a transfer, and the campaign that follows is for the very next term.
func (p *peer) checkVote(r *raftpb.Message) error {
	isTransfer := string(r.GetContext()) == "CampaignTransfer"
	if isTransfer || p.mayVote() {
		return nil
	}
	millis := (p.promise.until - p.s.cfg.Now() + 999) / 1000
	switch {
	case p.promise.kind == promiseAssumed:
		return fmt.Errorf("S%d has just started and may still be bound by a leader's lease: it can vote again in %d ms", p.s.cfg.StoreID, millis)
	case p.makesPromises() && p.raftWithholdsVote():
		return nil // viewers see raft's own rule at work
	}
	return fmt.Errorf("S%d may still be bound by a leader's lease: it can vote again in %d ms", p.s.cfg.StoreID, millis)
}

// raftWithholdsVote reports whether raft, with CheckQuorum, ignores candidates of later terms.
func (p *peer) raftWithholdsVote() bool {
	return p.lead != raft.None && p.electionTimer().Elapsed < p.s.cfg.ElectionTicksMin
}

// tickRaft leaves out a tick with which the peer would vote for itself too early.
func (p *peer) tickRaft() {
	timer := p.electionTimer()
	switch {
	case p.role == raft.StateLeader || timer.Elapsed+1 < timer.Timeout:
	case timer.Timeout < p.s.cfg.ElectionTicksMin: // only SetElectionTimeout does that
		p.breakPromise()
	case !p.mayVote() && !p.s.oldPromiseIsLeftToRaft():
		return
	}
	p.rn.Tick()
}

// storedPromises lets promises outlast a restart, also one with shorter timers. The engine has their
// length, which is durable before a lease can rest on one. Single promises are not stored.
type storedPromises struct {
	// micros is at least the length of every promise that may still hold.
	micros   int64
	openedAt int64
}

func (s *Store) openPromises() error {
	micros, err := s.number(promiseKey)
	s.promises = storedPromises{micros: int64(micros), openedAt: s.cfg.Now()}
	return err
}

func (s *Store) storePromiseMicros() {
	s.promises.micros = s.promiseMicros()
	if !s.cfg.FixedTimers {
		s.putNumber(promiseKey, uint64(s.promises.micros))
	}
}

// tickPromises forgets the longer promises of an earlier start once they are over.
func (s *Store) tickPromises() {
	if s.promises.micros > s.promiseMicros() && s.cfg.Now() >= s.promises.openedAt+s.promises.micros {
		s.storePromiseMicros()
	}
}

// assumePromiseAfterRestart takes it that the peer has made a promise just before. If many stores
// restart at once, an election can take one timeout longer.
func (p *peer) assumePromiseAfterRestart() {
	cfg := &p.s.cfg
	micros := p.s.promises.micros
	if cfg.LeaseReads && cfg.CheckQuorum {
		micros = max(micros, p.s.electionMicros()) // also where no length is stored
	}
	if micros > 0 && p.term > 0 && !cfg.NeverRan {
		p.promise = promise{until: cfg.Now() + micros, kind: promiseAssumed}
	}
}
