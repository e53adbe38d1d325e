package store

import (
	"go.etcd.io/raft/v3/quorum"
	"go.etcd.io/raft/v3/raftpb"
)

// lease is the time for which a leader knows that nobody else leads (Raft dissertation, 6.4.1):
//
//  1. The leader notes the time, and begins a round of read.go.
//  2. A follower that gets a heartbeat of this round promises to vote for nobody, not even for
//     itself, for a time that it names in its response (promise.go). That time begins after step 1.
//  3. The leader takes the longest time that a quorum has promised, and subtracts what two clocks
//     can drift apart in it. The lease lasts that long from step 1. The leader is part of the quorum:
//     it votes only once it has stepped down, and then serves no more reads.
//  4. A newer leader needs a vote from that quorum, so there is none before the lease ends.
//
// For example, S1 begins a round at 10.0 s. S2 gets the heartbeat at 10.1 s and promises 1.4 s, so it votes for nobody until 11.5 s.
// S1 and S2 are a quorum of three. S1 counts from 10.0 s, however late the response arrives, and subtracts 2.8 ms for the drift.
// Its lease ends at 11.3972 s. Until then, S3 can get neither vote.
//
// Unlike in the dissertation, periodic heartbeats renew nothing. A read that finds no valid lease waits for a round of its own, and that
// round gives the next lease.
//
// Step 4 does not hold for a transfer of the leadership, where followers ignore their promise. Nor does it hold after two membership
// changes, when the new quorum need not intersect the old one. So each transfer and each change ends the lease.
//
// A promise is measured on a clock, not in ticks, and its length is in the message, so stores need not have the same timers. What is assumed:
//
//   - No follower's Config.Now is fast, and no leader's lease clock slow, by more than the leader's
//     ClockDriftPPMMax. So that clock must run while the machine sleeps; a follower's may stop.
//   - A store keeps what it has synced, and so knows after a restart what it may have promised.
//   - Nobody fires or shortens an election timer with Campaign or SetElectionTimeout.
type lease struct {
	cfg      *Config
	leaderID uint64
	// expiresAt is zero when a leadership begins, and only a confirmed round raises it. Rounds begin once appliedOwnTerm holds, so it
	// holds for every lease read, too.
	expiresAt leaseTime
	// promises has the latest one of each follower in this leadership, by peer id.
	promises map[uint64]receivedPromise
	// transferredTerm is the last term in which a transfer of the leadership began. There is no lease for the rest of it.
	transferredTerm uint64
}

// receivedPromise was made after the start of the round with this context, and so of all earlier ones.
type receivedPromise struct {
	context uint64
	micros  int64
}

// leaseTime is a time on the lease clock, which decides, and on Config.Now, which viewers know.
type leaseTime struct{ micros, shown int64 }

func (c *Config) leaseNow() leaseTime {
	now := c.Now()
	if c.LeaseClock == nil {
		return leaseTime{micros: now, shown: now}
	}
	return leaseTime{micros: c.LeaseClock(), shown: now}
}

// checksQuorum is raft's option for two things: a leader without a quorum steps down, and a follower that hears its leader votes for nobody.
func (c *Config) checksQuorum() bool { return c.CheckQuorum && !c.Bugs.Has(BugLeaseWithoutQuorum) }

// offersLeases reports whether leaders have leases. Whoever turns CheckQuorum off wants followers that vote at once, so these make no promises.
func (c *Config) offersLeases() bool {
	return c.LeaseReads && (c.CheckQuorum || c.Bugs.Has(BugLeaseWithoutQuorum))
}

// holdsLease reports whether a quorum has confirmed this leader recently enough. A read under the lease does not renew it.
func (p *peer) holdsLease() bool {
	p.bugLeaseWithoutQuorum()
	return p.lease.isValid()
}

// recordPromise takes the promise in a member's response to a round of this leader (step 2).
func (p *peer) recordPromise(m Message) {
	context, isOfRound := readContext(m.Raft, raftpb.MsgHeartbeatResp)
	if isOfRound && p.isLeader() && m.Raft.GetTerm() == p.term && p.member(m.FromPeer) != nil {
		p.lease.addPromise(m.FromPeer, receivedPromise{context: context, micros: m.PromiseMicros})
	}
}

// renewLease extends a leader's lease by what a quorum has promised in a confirmed round (step 3).
func (p *peer) renewLease(round roundStart) {
	if !p.isLeader() || p.lease.transferredTerm == p.term {
		return
	}
	// Raft finds the highest index that a quorum has. Given promises in place of indexes, it finds the longest promise.
	if promised := p.raft.reachedByQuorum(promisesSince{&p.lease, round.context}); promised > 0 {
		p.lease.extend(round.at, int64(promised))
	}
}

// promisesSince has the promises that were made in the round with a context, or later.
type promisesSince struct {
	lease   *lease
	context uint64
}

// AckedIndex returns a voter's promise in microseconds. None counts for longer than the leader's own would.
func (s promisesSince) AckedIndex(voter uint64) (quorum.Index, bool) {
	own := s.lease.cfg.promiseMicros()
	if voter == s.lease.leaderID {
		return quorum.Index(own), true
	}
	given := s.lease.promises[voter]
	return quorum.Index(min(given.micros, own)), given.micros > 0 && given.context >= s.context
}

// addPromise ignores a response that a newer one has overtaken.
func (l *lease) addPromise(follower uint64, given receivedPromise) {
	if given.context < l.promises[follower].context {
		return
	}
	if l.promises == nil {
		l.promises = map[uint64]receivedPromise{}
	}
	l.promises[follower] = given
}

// extend allows for a follower with the fastest clock, and a leader with the slowest.
func (l *lease) extend(from leaseTime, promisedMicros int64) {
	micros := promisedMicros - promisedMicros*2*l.cfg.ClockDriftPPMMax/1_000_000
	until := leaseTime{micros: from.micros + micros, shown: from.shown + micros}
	if l.expiresAt == (leaseTime{}) || until.micros >= l.expiresAt.micros {
		l.expiresAt = until
	}
}

func (l *lease) isValid() bool {
	return l.expiresAt != leaseTime{} && l.cfg.leaseNow().micros < l.expiresAt.micros
}

// expire ends the lease until a new round is confirmed.
func (l *lease) expire() {
	l.expiresAt = leaseTime{}
	clear(l.promises)
}

// expireForTransfer ends the lease for the rest of a term. Followers vote for a transferee whatever they have promised, and
// the message that makes it campaign may arrive late.
func (l *lease) expireForTransfer(term uint64) {
	if !l.cfg.Bugs.Has(BugLeaseKeptAtTransfer) {
		l.expire()
		l.transferredTerm = term
	}
}
