package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// lease is the time for which a leader knows that nobody else leads (Raft dissertation, 6.4.1): with CheckQuorum, a
// follower that has heard from a leader grants no vote for an election timeout. Raft's own lease knows no clock; this one
// is on the clock of Config.Now and allows for clock drift.
type lease struct {
	transferredTerm uint64 // in this term a leadership transfer was started, and the lease is not renewed
	expiresAt       int64
	// voteAllowedAt is when this peer may vote again after a restart: it may have promised a leader not to vote, which is
	// not stored.
	voteAllowedAt int64
}

// leaseMicros returns how long a confirmation holds, from the start of its round. The follower's promise is in ticks, of
// which the first may end at once; its clock may be the fastest allowed and this one the slowest.
func (s *Store) leaseMicros() int64 {
	promised := int64(s.cfg.ElectionTicksMin-1) * s.cfg.TickMicros
	return promised - promised*2*s.cfg.ClockDriftPPMMax/1_000_000
}

// leasesEnabled reports whether leaders have leases. Without CheckQuorum no follower holds back its vote.
func (s *Store) leasesEnabled() bool {
	return s.cfg.LeaseReads && (s.cfg.CheckQuorum || s.cfg.Bugs.Has(BugLeaseWithoutQuorum))
}

func (l *lease) renew(term uint64, until int64) {
	if l.transferredTerm == term {
		return
	}
	l.expiresAt = max(l.expiresAt, until)
}

func (l *lease) expire() { l.expiresAt = 0 }

func (l *lease) valid(now int64) bool { return now < l.expiresAt }

// delayVotesAfterRestart sets voteAllowedAt. Forced campaigns and jumping clocks can still break a lease.
func (p *peer) delayVotesAfterRestart() {
	cfg := &p.s.cfg
	if p.term > 0 && cfg.LeaseReads && cfg.CheckQuorum {
		p.lease.voteAllowedAt = cfg.Now() + p.s.electionMicros()
	}
}

// checkVote refuses vote requests while a peer that has just started may be bound by a promise to a leader with a lease.
func (p *peer) checkVote(r *raftpb.Message) error {
	isTransfer := string(r.GetContext()) == "CampaignTransfer"
	if now := p.s.cfg.Now(); now < p.lease.voteAllowedAt && !isTransfer {
		return fmt.Errorf("S%d has just started and may still be bound by a leader's lease: it can vote again in %d ms",
			p.s.cfg.StoreID, (p.lease.voteAllowedAt-now+999)/1000)
	}
	return nil
}

// leaseExpiry returns when a leader's lease ends; 0 without a lease.
func (p *peer) leaseExpiry() int64 {
	if p.state != raft.StateLeader || !p.s.leasesEnabled() {
		return 0
	}
	return p.lease.expiresAt
}
