package store

import (
	"encoding/binary"

	"go.etcd.io/raft/v3"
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
//     it votes only once it has stepped down, and then has no lease.
//  4. A newer leader needs a vote from that quorum, so there is none before the lease ends.
//
// Step 4 does not hold for a transfer of the leadership, or once the members have changed twice. So
// each transfer and each change ends the lease. Without a lease, a read waits for a round of its own.
//
// Ticks play no part, and stores need not have the same timers. What is assumed:
//
//   - No follower's Config.Now is fast, and no leader's lease clock slow, by more than the leader's
//     ClockDriftPPMMax. So that clock must run while the machine sleeps; a follower's may stop.
//   - A store keeps what it has synced, and so knows after a restart what it may have promised.
//   - Nobody fires or shortens an election timer with Campaign or SetElectionTimeout.
type lease struct {
	// expiresAt is zero when a leadership begins, and only a confirmed round raises it. Rounds begin once appliedOwnTerm holds, so it
	// holds for every lease read, too.
	expiresAt leaseTime
	// promises has the latest one of each follower in this leadership, by peer id.
	promises map[uint64]receivedPromise
	// transferredTerm is the last term in which a transfer of the leadership began. There is no lease for the rest of it.
	transferredTerm uint64
}

// leaseTime is a time on the lease clock, which decides, and on Config.Now, which viewers know.
type leaseTime struct{ micros, shown int64 }

func (s *Store) leaseNow() leaseTime {
	now := s.cfg.Now()
	if s.cfg.LeaseClock == nil {
		return leaseTime{micros: now, shown: now}
	}
	return leaseTime{micros: s.cfg.LeaseClock(), shown: now}
}

// receivedPromise was made after the start of the round with this context, and so of all earlier ones.
type receivedPromise struct {
	context uint64
	micros  int64
}

// checksQuorum reports whether followers hold back their votes, and a leader without a quorum steps down.
func (p *peer) checksQuorum() bool { return p.s.cfg.CheckQuorum && !p.has(BugLeaseWithoutQuorum) }

// leasesEnabled reports whether leaders have leases. Without CheckQuorum no follower holds back its vote.
func (p *peer) leasesEnabled() bool {
	return p.s.cfg.LeaseReads && (p.s.cfg.CheckQuorum || p.has(BugLeaseWithoutQuorum))
}

// holdsLease reports whether a quorum has confirmed this leader recently enough. Reading does not renew the lease.
func (p *peer) holdsLease() bool {
	p.bugLeaseWithoutQuorum()
	return p.lease.valid(p.s.leaseNow())
}

func (l *lease) valid(now leaseTime) bool {
	return l.expiresAt != leaseTime{} && now.micros < l.expiresAt.micros
}

// recordPromise takes the promise in a follower's response to a round.
func (p *peer) recordPromise(m Message) {
	if !confirmsReads(m.Raft, raftpb.MsgHeartbeatResp) || p.role != raft.StateLeader || m.Raft.GetTerm() != p.term {
		return
	}
	context := binary.LittleEndian.Uint64(m.Raft.GetContext())
	if p.member(m.FromPeer) == nil || context < p.lease.promises[m.FromPeer].context {
		return
	}
	if p.lease.promises == nil {
		p.lease.promises = map[uint64]receivedPromise{}
	}
	p.lease.promises[m.FromPeer] = receivedPromise{context: context, micros: m.PromiseMicros}
}

// promisesSince lets raft find the longest promise of a quorum, as it finds a quorum's highest index.
type promisesSince struct {
	leader  *peer
	context uint64
}

// AckedIndex returns a voter's promise. None counts for longer than the leader's own would.
func (s promisesSince) AckedIndex(voter uint64) (quorum.Index, bool) {
	own := s.leader.s.promiseMicros()
	if voter == s.leader.id || s.leader.s.oldPromiseIsLeftToRaft() {
		return quorum.Index(own), true
	}
	given := s.leader.lease.promises[voter]
	return quorum.Index(min(given.micros, own)), given.micros > 0 && given.context >= s.context
}

// renewLease extends a leader's lease by what a quorum has promised in a confirmed round (step 3).
func (p *peer) renewLease(round roundStart) {
	if p.role != raft.StateLeader || p.lease.transferredTerm == p.term {
		return
	}
	if promised := p.internals.progress.Voters.CommittedIndex(promisesSince{p, round.context}); promised > 0 {
		p.extendLease(round.at, int64(promised))
	}
}

// extendLease allows for a follower with the fastest clock, and a leader with the slowest.
func (p *peer) extendLease(from leaseTime, promisedMicros int64) {
	micros := promisedMicros - promisedMicros*2*p.s.cfg.ClockDriftPPMMax/1_000_000
	until := leaseTime{micros: from.micros + micros, shown: from.shown + micros}
	if !p.lease.valid(until) {
		p.lease.expiresAt = until
	}
}

func (l *lease) expire() {
	l.expiresAt = leaseTime{}
	clear(l.promises)
}

// endLeaseForNewMembers ends the lease when a membership change is applied. The next round asks the new members.
func (p *peer) endLeaseForNewMembers() {
	if !p.s.oldPromiseIsLeftToRaft() {
		p.lease.expire()
	}
}

// endLeaseForTransfer ends the lease for the rest of the term. Followers vote for a transferee whatever they have promised, and
// the message that makes it campaign may arrive late.
func (p *peer) endLeaseForTransfer() {
	if !p.has(BugLeaseKeptAtTransfer) {
		p.lease.expire()
		p.lease.transferredTerm = p.term
	}
}

// leaseExpiry returns when a leader's lease ends; 0 without a lease.
func (p *peer) leaseExpiry() int64 {
	if p.role != raft.StateLeader || !p.leasesEnabled() {
		return 0
	}
	return p.lease.expiresAt.shown
}
