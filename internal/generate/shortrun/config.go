package shortrun

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

// These limits follow from each other, as those of core/sizes do.
const (
	keyBytesMax     = 6
	valueBytesMax   = 4 << 10
	entryBytesMax   = 5 * valueBytesMax / 2
	messageBytesMax = 3 * valueBytesMax
	sessionBytesMax = valueBytesMax / 8
	sessionsMax     = 32
	// queueBytesMax bounds each of backlog, append, applying and Ready.
	queueBytesMax = 2 * valueBytesMax

	// A batch may be nearly full when it takes its last region. That can have a backlog of commands
	// and one of messages, each with one item too many, a snapshot, and entries to apply. The last of
	// those may be a split, which copies all sessions.
	backlogsBytesMax = 2 * (2*queueBytesMax + messageBytesMax)
	snapshotBytesMax = keysMax*valueBytesMax + sessionsMax*sessionBytesMax
	appliedBytesMax  = queueBytesMax + sessionsMax*sessionBytesMax
	batchBytesMax    = queueBytesMax + backlogsBytesMax + snapshotBytesMax + appliedBytesMax
)

const tickMicros = 50_000

// Config returns the configuration of a seed, without any optimizations.
func Config(seed uint64) *sessionpb.Config {
	d := &dice{random.New(seed, "short run's configuration")}
	cfg := sim.DefaultConfig()
	cfg.Seed = seed
	cfg.Stores = oneOf[uint32](d, 2, 3, 3, 3, 3, 4, 4, 4, 4, 5)
	cfg.Members = min(cfg.Stores, oneOf[uint32](d, 1, 2, 3, 3, 3, 3, 3, 5))
	if t := themeOf(seed); t != mixed && t != membership && t != failovers {
		// A member must be able to fall behind, and another one to leave meanwhile.
		cfg.Stores = oneOf[uint32](d, 3, 4)
		cfg.Members = oneOf(d, 3, cfg.Stores)
	}
	cfg.Raft = drawRaft(d, themeOf(seed))
	// A round trip with its syncs stays shorter than a tick, or a healed cluster might elect nobody.
	latency := d.scale(1_000, tickMicros/5)
	cfg.Network = &sessionpb.Network{LatencyMicros: latency, JitterMicros: d.Between(0, latency)}
	cfg.Disk = &sessionpb.Disk{
		WriteMicros:  d.scale(100, tickMicros/10),
		FsyncMicros:  d.scale(500, tickMicros/5),
		JitterMicros: d.Between(0, 2_000),
	}
	cfg.ClientTimeoutMicros = 3 * int64(cfg.Raft.ElectionTicksMin) * tickMicros
	return cfg
}

func drawRaft(d *dice, t theme) *sessionpb.RaftOptions {
	raft := &sessionpb.RaftOptions{
		BaseTickMicros:        tickMicros,
		ElectionTicksMin:      uint32(d.Between(6, 9)),
		HeartbeatTicks:        oneOf[uint32](d, 1, 2, 2, 3),
		PreVote:               !d.OneIn(3),
		CheckQuorum:           !d.OneIn(4),
		SnapshotChunkBytesMax: uint32(oneOf(d, 64, d.scale(64, valueBytesMax))),
		ReadyDelayMicros:      oneOf(d, 0, d.scale(100, tickMicros/10)),
		Limits:                drawLimits(d),
	}
	if d.OneIn(8) {
		raft.RegionBytesMax = uint64(d.scale(64, 4*valueBytesMax))
	}
	if d.OneIn(2) {
		raft.LogEntriesMax = uint32(d.scale(2, 32))
		raft.LogEntriesKept = oneOf(d, 0, uint32(d.Below(uint64(raft.LogEntriesMax))))
	}
	if d.OneIn(2) {
		raft.HibernateTicks = uint32(d.scale(1, 2*int64(raft.ElectionTicksMin)))
	}
	switch t {
	case mixed, failovers:
	case snapshots:
		raft.SnapshotChunkBytesMax = sim.Limits().GetSnapshotChunkBytesMin()
		raft.PreVote = true // or each store that returns would depose the leader
	case membership:
		// Both help a region over much that a change leaves behind.
		raft.PreVote, raft.CheckQuorum = d.OneIn(2), d.OneIn(2)
	case leadership:
		raft.PreVote = d.OneIn(2)
	case hibernation:
		raft.HibernateTicks = uint32(d.Between(1, 3))
	}
	raft.LeaseReads = raft.CheckQuorum && (t == mixed || t == leadership || d.OneIn(4))
	return raft
}

func drawLimits(d *dice) *sessionpb.StoreLimits {
	// Most stay as they are, because the lowest limit keeps a run from reaching the others.
	sometimes := func(least, most int64) uint32 { return uint32(oneOf(d, 0, 0, 0, d.scale(least, most))) }
	always := func(least, most int64) uint32 { return uint32(oneOf(d, most, most, d.scale(least, most))) }
	return &sessionpb.StoreLimits{
		KeyBytes:     keyBytesMax,
		ValueBytes:   valueBytesMax,
		EntryBytes:   entryBytesMax,
		SessionBytes: sessionBytesMax,
		MessageBytes: messageBytesMax,
		BatchBytes:   uint32(batchBytesMax),

		Sessions:     always(1, sessionsMax),
		BacklogBytes: always(64, queueBytesMax),
		AppendBytes:  always(16, queueBytesMax),
		ApplyBytes:   always(16, queueBytesMax),
		ReadyBytes:   always(16, queueBytesMax),

		ScanPairs:          sometimes(1, 4),
		ReadBytes:          sometimes(16, queueBytesMax),
		CacheBytes:         sometimes(256, queueBytesMax),
		Proposals:          sometimes(1, 16),
		ProposalBytes:      sometimes(64, queueBytesMax),
		AppendsInFlight:    sometimes(1, 4),
		UnappliedEntries:   sometimes(1, 8),
		StepPairs:          sometimes(1, 8),
		SnapshotsSending:   sometimes(1, 2),
		SnapshotsReceiving: sometimes(1, 1),
	}
}
