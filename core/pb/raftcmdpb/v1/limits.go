package raftcmdpb

// ReadBytesLimit is the limit in the ServerIsBusy of a read that came after too many large ones. It can be repeated at once.
const ReadBytesLimit = "ReadBytesMax"

// LongReadsLimit is the limit in the ServerIsBusy of a read that would take many turns, when enough others do.
const LongReadsLimit = "LongReadsMax"

// Only a region's leader names these limits in a ServerIsBusy.
const (
	ProposalsLimit        = "ProposalsMax"
	ProposalBytesLimit    = "ProposalBytesMax"
	UncommittedBytesLimit = "UncommittedBytesMax"
	ApplyBacklogLimit     = "ApplyBacklogMax"
	BacklogBytesLimit     = "BacklogBytesMax"
	SplitsLimit           = "Splits"
	CatchUpLimit          = "CatchUp"
	RoomLimit             = "Room"
)

// IsLeaderLimit reports whether only a leader refuses commands with this limit. A store that names any
// other limit may have stopped leading long ago.
func IsLeaderLimit(limit string) bool {
	switch limit {
	case ProposalsLimit, ProposalBytesLimit, UncommittedBytesLimit, ApplyBacklogLimit,
		BacklogBytesLimit, SplitsLimit, CatchUpLimit, RoomLimit:
		return true
	}
	return false
}
