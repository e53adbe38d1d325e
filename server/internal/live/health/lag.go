package health

import (
	"fmt"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/text/words"
)

// NormalLag is how long a replica may take to get what has been committed. It is a time, because no number of entries or bytes is right for
// both a busy cluster and a slow link.
const NormalLag = 2 * time.Second

// Pace decides whether a replica keeps up with its region. Leaders, followers and clients all use it. In the zero Pace, the replica does.
type Pace struct {
	// Behind is set when the replica takes longer than NormalLag to reach a commit index, and stays set until it reaches one in time.
	Behind bool
	// target was the commit index at since; 0 if the replica had all entries.
	target uint64
	since  time.Duration
}

// Observe takes the last entry that the replica has, and the region's commit index, at a time on any monotonic clock.
func (p *Pace) Observe(now time.Duration, has, commit uint64) {
	switch late := now-p.since > NormalLag; {
	case has >= commit:
		*p = Pace{}
	case has >= p.target:
		*p = Pace{Behind: p.Behind && (late || p.target == 0), target: commit, since: now}
	case late:
		p.Behind = true
	}
}

// ObserveMember is Observe for what a leader knows of a member. One that needs a snapshot is behind at once.
func (p *Pace) ObserveMember(now time.Duration, leader *raftcmdpb.RegionDetail, member *raftcmdpb.PeerProgress) {
	if LagOf(leader, member).Snapshots > 0 {
		*p = Pace{Behind: true}
		return
	}
	p.Observe(now, member.GetMatch(), leader.GetCommit())
}

// Lag is the committed data that one or more replicas lack.
type Lag struct {
	Snapshots uint64 `json:"snapshots"`
	// Entries are those of replicas that need no snapshot.
	Entries uint64 `json:"entries"`
	// Bytes is about how much is left to send; 0 if that is unknown.
	Bytes uint64 `json:"bytes"`
}

// LagOf returns what a member lacks, as far as its leader knows.
func LagOf(leader *raftcmdpb.RegionDetail, member *raftcmdpb.PeerProgress) Lag {
	has := member.GetMatch()
	if member.GetState() == raftcmdpb.ProgressState_PROGRESS_STATE_PROBE && member.GetNext() > 0 {
		has = member.GetNext() - 1 // a new leader begins with a match of 0
	}
	lag := Lag{Entries: leader.GetCommit() - min(has, leader.GetCommit())}
	if member.GetState() == raftcmdpb.ProgressState_PROGRESS_STATE_SNAPSHOT || member.GetNext() < leader.GetFirstIndex() {
		lag = Lag{Snapshots: 1, Bytes: leader.GetSizeBytes()}
	}
	if backlog := BacklogOf(leader, member.GetPeerId()); backlog != nil {
		lag.Bytes = backlog.GetBytesLeft()
	}
	return lag
}

// BacklogOf returns what a leader still has to send to a peer, or nil if it does not say.
func BacklogOf(leader *raftcmdpb.RegionDetail, peerID uint64) *raftcmdpb.Backlog {
	for _, backlog := range leader.GetBacklogs() {
		if backlog.GetPeerId() == peerID {
			return backlog
		}
	}
	return nil
}

func (l *Lag) add(other Lag) {
	l.Snapshots, l.Entries, l.Bytes = l.Snapshots+other.Snapshots, l.Entries+other.Entries, l.Bytes+other.Bytes
}

// String returns "2 snapshots and 1 log entry (5.0 MiB)".
//
//raftplay:untranslated
func (l Lag) String() string {
	var parts []string
	count := func(n uint64, one, many string) {
		if n == 1 {
			parts = append(parts, "1 "+one)
		} else if n > 1 {
			parts = append(parts, fmt.Sprint(n, " ", many))
		}
	}
	count(l.Snapshots, "snapshot", "snapshots")
	count(l.Entries, "log entry", "log entries")
	switch {
	case len(parts) == 0:
		return "the data"
	case l.Bytes == 0:
		return words.List(parts)
	}
	return fmt.Sprintf("%s (%s)", words.List(parts), words.Size(l.Bytes))
}
