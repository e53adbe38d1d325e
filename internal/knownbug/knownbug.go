// Package knownbug names the real bugs of released revisions. A test can put a single one back into
// today's store, and so measure the swarm. No configuration of a run can, so no saved run has one.
package knownbug

import "context"

// Bug is the name of one. The empty name stands for today's store.
type Bug string

// The bugs of revision 0, in the order of docs/bugs.md.
const (
	NewVoterDeleted    Bug = "new-voter-deleted"
	RemovalNotSynced   Bug = "removal-not-synced"
	StuckAfterChange   Bug = "stuck-after-change"
	ChunkSkipped       Bug = "chunk-skipped"
	LeftoversInstalled Bug = "leftovers-installed"
	RestartMissed      Bug = "restart-missed"
	SuccessorDeleted   Bug = "successor-deleted"
	StalePeerBlocks    Bug = "stale-peer-blocks"
	PromiseForgotten   Bug = "promise-forgotten"
	CompactionsOverlap Bug = "compactions-overlap"
)

// The bugs of revision 1.
const (
	SessionsUnbounded    Bug = "sessions-unbounded"
	BacklogUnbounded     Bug = "backlog-unbounded"
	WrongEntryCommitted  Bug = "wrong-entry-committed"
	PromiseLeftToRaft    Bug = "promise-left-to-raft"
	RegionIDUsedTwice    Bug = "region-id-used-twice"
	SilentMembersCounted Bug = "silent-members-counted"
	PromotionUnknown     Bug = "promotion-unknown"
	IdleRegionUnfinished Bug = "idle-region-unfinished"
	ReceiverKeepsTurn    Bug = "receiver-keeps-turn"
	ScanKeyTooLong       Bug = "scan-key-too-long"
	RemovedPeerConfirms  Bug = "removed-peer-confirms"
	StallLosesSnapshot   Bug = "stall-loses-snapshot"
)

// Further bugs of revision 1, most of which need two faults at once.
const (
	SplitDiscarded        Bug = "split-discarded"
	HalvesBlockEachOther  Bug = "halves-block-each-other"
	TombstoneKnowsNoEntry Bug = "tombstone-knows-no-entry"
	OlderSnapshotRefused  Bug = "older-snapshot-refused"
	SuccessorRefused      Bug = "successor-refused"
	SnapshotStarved       Bug = "snapshot-starved"
	PeerIDUsedTwice       Bug = "peer-id-used-twice"
	JointSoleVoterWaits   Bug = "joint-sole-voter-waits"
	LearnerKeepsTerm      Bug = "learner-keeps-term"
	AppendsMultiply       Bug = "appends-multiply"
	LearnerLeftBehind     Bug = "learner-left-behind"
	LearnerTellsNobody    Bug = "learner-tells-nobody"
	StalePeerAsksTooFew   Bug = "stale-peer-asks-too-few"
	EndlessReadies        Bug = "endless-readies"
	OutgrownSnapshotLoops Bug = "outgrown-snapshot-loops"
	CompactionsKeepPace   Bug = "compactions-keep-pace"
	LoserStaysAhead       Bug = "loser-stays-ahead"
)

// All returns every bug.
func All() []Bug {
	return []Bug{
		NewVoterDeleted, RemovalNotSynced, StuckAfterChange, ChunkSkipped, LeftoversInstalled,
		RestartMissed, SuccessorDeleted, StalePeerBlocks, PromiseForgotten, CompactionsOverlap,

		SessionsUnbounded, BacklogUnbounded, WrongEntryCommitted, PromiseLeftToRaft, RegionIDUsedTwice,
		SilentMembersCounted, PromotionUnknown, IdleRegionUnfinished, ReceiverKeepsTurn, ScanKeyTooLong,
		RemovedPeerConfirms, StallLosesSnapshot,

		SplitDiscarded, HalvesBlockEachOther, TombstoneKnowsNoEntry, OlderSnapshotRefused,
		SuccessorRefused, SnapshotStarved, PeerIDUsedTwice, JointSoleVoterWaits,
		LearnerKeepsTerm, AppendsMultiply, LearnerLeftBehind, LearnerTellsNobody, StalePeerAsksTooFew,
		EndlessReadies, OutgrownSnapshotLoops, CompactionsKeepPace, LoserStaysAhead,
	}
}

// Switch is an observer of a simulation that turns a bug on in all its stores.
type Switch interface{ KnownBug() Bug }

type contextKey struct{}

// With returns a context in which the swarm's stores have a bug.
func With(ctx context.Context, bug Bug) context.Context {
	return context.WithValue(ctx, contextKey{}, bug)
}

// Of returns the bug of a context, if it has one.
func Of(ctx context.Context) Bug {
	bug, _ := ctx.Value(contextKey{}).(Bug)
	return bug
}
