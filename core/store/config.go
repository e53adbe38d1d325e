package store

import (
	"cmp"
	"errors"
	"fmt"
	"math"

	"go.etcd.io/raft/v3"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
)

// Config configures a Store. DefaultConfig sets the options and limits.
type Config struct {
	StoreID uint64
	// Engine is read by the Store and written by its driver.
	Engine engine.Reader
	// Now is a monotonic clock in microseconds from any origin.
	Now func() int64

	// LeaseClock may be nil. It is a clock like Now that also runs while the machine sleeps. A driver
	// whose Now stops then must set it.
	LeaseClock func() int64

	// HeartbeatTicks is the number of ticks between a leader's heartbeats.
	HeartbeatTicks int
	// ElectionTicksMin is the shortest election timeout. Timeouts are drawn from [ElectionTicksMin, 2*ElectionTicksMin-1].
	ElectionTicksMin int
	// DrawElectionTicks draws an election timeout, in ticks, for a region's peer. If nil, raft draws it.
	DrawElectionTicks func(regionID uint64) int
	// PreVote lets a peer check that it could win before it campaigns, so that a store that was partitioned does not
	// disrupt the leader (Raft dissertation, 9.6).
	PreVote bool
	// CheckQuorum makes a leader step down if it has not heard from a quorum for an election timeout.
	CheckQuorum bool

	// TickMicros is the duration of a tick. ClockDriftPPMMax is how much faster or slower than true time any store's clock
	// may run, in parts per million. Both determine the length of a lease.
	TickMicros       int64
	ClockDriftPPMMax int64
	// LeaseReads lets a leader serve reads of mode LEASE while its lease is valid, and delays the votes of a store that has
	// just started by an election timeout. It requires CheckQuorum.
	LeaseReads bool
	// HibernateAfterTicks is the idle time after which a region hibernates; 0 means never.
	HibernateAfterTicks int
	// RegionBytesMax is the size of keys and values above which a region is split in the middle; 0 means never.
	RegionBytesMax uint64
	// LogEntriesMax is the number of applied entries above which a log is compacted; 0 means never. The newest
	// LogEntriesKept are kept for followers that are slightly behind.
	LogEntriesMax, LogEntriesKept int
	// SessionTicks is how long an unused session lasts at least. It expires within about twice that. With 0, sessions are only
	// evicted when there are too many, and a split copies them all. All stores need the same choice.
	SessionTicks int
	// ForgetsSessions may be nil. It reports whether a store is certain to apply an entry that deletes sessions; see session_expiry.go.
	ForgetsSessions func(storeID uint64) bool
	// AllocateID returns an id that is unique in the cluster. If nil, commands must name all ids, and regions are not split
	// by size.
	AllocateID func(IDKind) uint64
	// Stores and AllocatorOf may be nil. They are for splits that name their new region, and for stale peers. Stores returns
	// all stores of the cluster, and AllocatorOf the one whose AllocateID could return an id, or 0. Without AllocatorOf, commands
	// must name no such id.
	Stores      func() []uint64
	AllocatorOf func(regionID uint64) (storeID uint64)
	// CanReach may be nil. It reports whether the driver has a connection to another store, which is all
	// that a leader can know about a store before it is a member.
	CanReach func(storeID uint64) bool
	// ProbesMembers lets a membership change count only on members whose answers arrive after it. That
	// takes a round of heartbeats, and also finds a store that has hung or lost its power a moment ago.
	ProbesMembers bool
	// LookingIsPassive keeps a status command from waking a region, and reads from putting off the compaction of an idle log.
	LookingIsPassive bool
	// Admit may be nil. A leader calls it before it proposes a new command, and responds with its error instead, if there is one. A driver
	// refuses here what depends on its machine, such as free space. Nothing may be refused when an entry is applied.
	// Before a leader searches for the middle of a large region, it asks with a split that has no key.
	Admit func(*metapb.Region, *raftcmdpb.RaftCommandRequest) *errorpb.Error
	// IsOutOfRoom may be nil. It reports whether a store drops entries because its disk is full. No log is kept for such a store, so that
	// it gets a snapshot, which skips what has been deleted since.
	IsOutOfRoom func(storeID uint64) bool
	// Incarnation must increase with every start of this store.
	Incarnation uint64
	// NeverRan means that the engine has only been bootstrapped. Whatever its term, the store has then promised no leader a lease.
	NeverRan bool
	// FixedTimers means that every start of this store has the same timers, so that it need not store how
	// long its promises last.
	FixedTimers bool

	Limits Limits

	// Bugs are the faults planted in this store.
	Bugs Bugs

	// CommandCache may be shared by stores that run in one goroutine; see there. It may be nil.
	CommandCache *CommandCache

	// Observer may be nil, which costs nothing.
	Observer Observer
	// RareObserver may be nil. It is notified in addition to Observer.
	RareObserver RareObserver
	// TraceRaft may be nil. It receives every transition of raft in a region if the program is built with the tag with_tla. Raft then
	// waits for a millisecond before each message that it handles.
	TraceRaft func(regionID uint64, e *raft.TracingEvent)
	// LogRaft may be nil. It returns the logger of a peer whose raft is about to start.
	LogRaft func(storeID, regionID, peerID uint64) RaftLogger
}

// Limits bound what a Store accepts and keeps. core/sizes says how the defaults follow from each other.
type Limits struct {
	KeyBytesMax         int
	ValueBytesMax       int
	RequestsMax         int    // requests and compares of one command, each
	PairsReadByWriteMax int    // pairs read by a command that also writes
	ScanPairsMax        int    // pairs in one scan's response
	MessageBytesMax     uint64 // entries in one MsgApp
	InflightMessagesMax int    // unacknowledged MsgApps per peer
	UncommittedBytesMax uint64 // a leader's uncommitted entries, per region
	ProposalsMax        int    // pending commands, per region
	EntryCacheBytesMax  int    // newest entries cached, per region; less while many regions are awake
	ApplyBytesMax       uint64 // entries applied in one Ready, and what they read and write, per region
	ClientSessionsMax   int    // client sessions, per region
	TermJumpMax         uint64 // how far a message's term may be ahead of the peer's
	SnapshotBytesMax    int    // a region's keys and values in one snapshot
	RegionsMax          int    // peers that messages, and the splits that it proposes, may create on a store
	SnapshotChunkBytes  int    // keys and values in one chunk, approximately
	SnapshotsSendingMax int    // snapshots that a store sends at the same time
	ProposalBytesMax    int    // pending commands, per region
	ApplyBacklogMax     int    // committed entries not yet applied, per region

	// These bound memory and batches. Each is off if it is 0.
	EntryBytesMax           int // an encoded command; a driver sets what its transport can carry
	SessionBytesMax         int // a client's session; see large_responses.go
	RecentResponsesBytesMax int // larger responses that are kept in memory
	BacklogBytesMax         int // commands without a response, and also the work of messages; see backlog.go
	ReadyBytesMax           int // a Ready that has written and read this much takes no further region

	// These have their defaults if they are 0.
	ScanBytesMax int // keys and values after which the scans of a command end, and say that there are more
	StepPairsMax int // pairs that one call measures, or deletes one by one

	// The rest is for real networks and disks; see Live. Each is off if it is 0.

	InflightBytesMax      uint64 // entries in unacknowledged MsgApps, per peer
	LogBytesMax           uint64 // applied entries in the logs of all regions; see log_size.go
	SnapshotWindowBytes   int    // unacknowledged chunks of one snapshot; one chunk is always allowed
	SnapshotsReceivingMax int    // snapshots that a store receives at the same time
	SnapshotBatchBytesMax int    // a snapshot that is installed through memory, if the engine is an engine.Copier
	WriteBehindBytesMax   int    // results of applied commands that are not written yet, per region; see write_behind.go
	ReadBytesMax          int    // keys and values that reads return between two rounds of callbacks; later reads are refused as busy
	TouchedKeysMax        int    // keys, also deleted ones, that one piece of work touches in a turn; see reading.go. It needs an engine.Snapshotter.
}

const stepPairsDefault = 1 << 10

func (l *Limits) fillDefaults() {
	l.ScanBytesMax = cmp.Or(l.ScanBytesMax, sizes.ScanBytesMax)
	l.StepPairsMax = cmp.Or(l.StepPairsMax, stepPairsDefault)
}

// LiveChunkBytes is the size of a live store's chunks.
const LiveChunkBytes = 256 << 10

// writeBehindBytesMin holds several commands, however small the chunks of a simulation are.
const writeBehindBytesMin = 512

// Live returns the limits of a store on a real network and disk. Its sizes are multiples of a chunk, so that a simulation with small
// chunks reaches them with little data.
func (l Limits) Live(chunkBytes int) Limits {
	chunk := uint64(chunkBytes)
	l.MessageBytesMax, l.InflightBytesMax, l.LogBytesMax = chunk, 16*chunk, 64*chunk
	l.SnapshotChunkBytes, l.SnapshotWindowBytes, l.SnapshotBatchBytesMax = chunkBytes, 24*chunkBytes, 4*chunkBytes
	l.SnapshotsReceivingMax, l.SnapshotBytesMax = 2, math.MaxInt
	l.WriteBehindBytesMax = max(chunkBytes/4, writeBehindBytesMin)
	return l
}

// IDKind says what an id is for.
type IDKind uint8

const (
	RegionID IDKind = iota + 1
	PeerID
)

// DefaultConfig returns a Config with TiKV's ticks, and all limits except EntryBytesMax and those that Live adds. The caller must set
// StoreID, Engine and Now.
func DefaultConfig() Config {
	return Config{
		HeartbeatTicks:      3,
		ElectionTicksMin:    15,
		PreVote:             true,
		CheckQuorum:         true,
		TickMicros:          100_000,
		ClockDriftPPMMax:    1_000,
		LeaseReads:          true,
		RegionBytesMax:      64 << 20,
		LogEntriesMax:       10_000,
		LogEntriesKept:      1_000,
		HibernateAfterTicks: 30,
		Incarnation:         1,
		Limits: Limits{
			KeyBytesMax:         sizes.KeyBytesMax,
			ValueBytesMax:       sizes.ValueBytesMax,
			RequestsMax:         sizes.RequestsMax,
			PairsReadByWriteMax: sizes.PairsReadByWriteMax,
			ScanPairsMax:        1024,
			MessageBytesMax:     1 << 20,
			InflightMessagesMax: 256,
			UncommittedBytesMax: sizes.QueueBytesMax,
			ProposalsMax:        4096,
			EntryCacheBytesMax:  1 << 20,
			ApplyBytesMax:       sizes.ApplyBytesMax,
			ClientSessionsMax:   sizes.SessionsMax,
			TermJumpMax:         1 << 32,
			SnapshotBytesMax:    256 << 20,
			RegionsMax:          100_000,
			SnapshotChunkBytes:  1 << 20,
			SnapshotsSendingMax: 8,
			ProposalBytesMax:    sizes.QueueBytesMax,
			ApplyBacklogMax:     65_536,

			SessionBytesMax:         sizes.SessionBytesMax,
			RecentResponsesBytesMax: sizes.RecentResponsesBytesMax,
			BacklogBytesMax:         sizes.BacklogBytesMax,
			ReadyBytesMax:           sizes.ReadyBytesMax,

			ScanBytesMax: sizes.ScanBytesMax,
			StepPairsMax: stepPairsDefault,
		},
	}
}

func (c *Config) validate() error {
	switch {
	case c.StoreID == 0:
		return errors.New("store id must not be 0")
	case c.Engine == nil:
		return errors.New("no engine")
	case c.Now == nil:
		return errors.New("no clock")
	case c.HeartbeatTicks < 1:
		return fmt.Errorf("heartbeat ticks must be at least 1, not %d", c.HeartbeatTicks)
	case c.ElectionTicksMin <= c.HeartbeatTicks:
		return fmt.Errorf("election ticks (%d) must be more than heartbeat ticks (%d)", c.ElectionTicksMin, c.HeartbeatTicks)
	case c.TickMicros < 1:
		return fmt.Errorf("a tick must last at least 1 µs, not %d", c.TickMicros)
	case c.ClockDriftPPMMax < 0 || c.ClockDriftPPMMax > 500_000:
		return fmt.Errorf("clocks may drift by 0 to 500,000 millionths, not %d", c.ClockDriftPPMMax)
	case c.HibernateAfterTicks < 0 || c.SessionTicks < 0 || c.LogEntriesMax < 0 || c.LogEntriesKept < 0:
		return errors.New("ticks and entries are counted from 0")
	case c.Limits.InflightBytesMax != 0 && c.Limits.InflightBytesMax < c.Limits.MessageBytesMax:
		return errors.New("limit InflightBytesMax must be 0 or at least MessageBytesMax")
	}
	l := c.Limits
	if _, hasSnapshots := c.Engine.(engine.Snapshotter); l.TouchedKeysMax < 0 || l.TouchedKeysMax > 0 && !hasSnapshots {
		return errors.New("limit TouchedKeysMax must be 0, or positive with an engine that has snapshots")
	}
	for name, value := range map[string]int64{
		"KeyBytesMax": int64(l.KeyBytesMax), "ValueBytesMax": int64(l.ValueBytesMax), "RequestsMax": int64(l.RequestsMax),
		"ScanPairsMax": int64(l.ScanPairsMax), "InflightMessagesMax": int64(l.InflightMessagesMax),
		"ProposalsMax": int64(l.ProposalsMax), "ClientSessionsMax": int64(l.ClientSessionsMax),
		"RegionsMax": int64(l.RegionsMax), "SnapshotBytesMax": int64(l.SnapshotBytesMax),
		"SnapshotChunkBytes": int64(l.SnapshotChunkBytes), "SnapshotsSendingMax": int64(l.SnapshotsSendingMax),
		"ProposalBytesMax": int64(l.ProposalBytesMax), "ApplyBacklogMax": int64(l.ApplyBacklogMax),
		"ScanBytesMax": int64(l.ScanBytesMax), "StepPairsMax": int64(l.StepPairsMax),
	} {
		if value < 1 {
			return fmt.Errorf("limit %s must be at least 1, not %d", name, value)
		}
	}
	return nil
}
