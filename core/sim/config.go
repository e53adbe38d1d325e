package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// The limits of a configuration. Times are in virtual microseconds.
const (
	storesMax            = 9
	baseTickMicrosMin    = 1_000
	baseTickMicrosMax    = 10_000_000
	electionTicksMax     = 1_000
	sleepTicksMax        = 10_000
	logEntriesMaxMax     = 1_000_000
	regionBytesMaxMin    = 64
	chunkBytesMaxMin     = 64
	chunkBytesMaxMax     = 4 << 20
	latencyMicrosMin     = 100
	latencyMicrosMax     = 2_000_000
	slowMicrosMax        = 10_000_000
	lossPPMMax           = 1_000_000
	bytesPerSecondMin    = 1_000
	bytesPerSecondMax    = 1_000_000_000_000
	delayMicrosMax       = 60_000_000
	filtersMax           = 64
	diskMicrosMax        = 1_000_000
	clientTimeoutMinimum = 1_000
	clientTimeoutMaximum = 600_000_000
)

// chunkBytesDefault is so small that a snapshot of a few keys takes several chunks.
const chunkBytesDefault = 512

// DefaultConfig returns the configuration that the page starts with: five stores with TiKV's ticks, a fast network and plain
// disks. Regions are split and logs compacted only on command.
func DefaultConfig() *sessionpb.Config {
	options := store.DefaultConfig()
	return &sessionpb.Config{
		Revision: core.Revision,
		Seed:     1,
		Stores:   5,
		Raft: &sessionpb.RaftOptions{
			BaseTickMicros:   100_000,
			HeartbeatTicks:   uint32(options.HeartbeatTicks),
			ElectionTicksMin: uint32(options.ElectionTicksMin),
			PreVote:          options.PreVote,
			CheckQuorum:      options.CheckQuorum,
			LeaseReads:       options.LeaseReads,

			LogEntriesKept:        10,
			SnapshotChunkBytesMax: chunkBytesDefault,
		},
		Network:             &sessionpb.Network{LatencyMicros: 20_000, JitterMicros: 5_000},
		Disk:                &sessionpb.Disk{WriteMicros: 1_000, FsyncMicros: 4_000},
		ClientTimeoutMicros: 5_000_000,
	}
}

// Limits returns the limits that Validate and ValidateAction enforce, for the controls of the page.
func Limits() *sessionpb.Limits {
	limits := storeLimits()
	return &sessionpb.Limits{
		StoresMax:        storesMax,
		LatencyMicrosMin: latencyMicrosMin,
		LatencyMicrosMax: latencyMicrosMax,
		LossPpmMax:       lossPPMMax,
		DiskMicrosMax:    diskMicrosMax,
		KeyBytesMax:      uint32(limits.KeyBytesMax),
		ValueBytesMax:    uint32(limits.ValueBytesMax),
		RequestsMax:      uint32(limits.RequestsMax),
		ClientsMax:       workloadClientsMax,

		ElectionTimeoutTicksMax: electionTimeoutTicksMax,
		RegionBytesMin:          regionBytesMaxMin,
		SnapshotChunkBytesMin:   chunkBytesMaxMin,
	}
}

func storeLimits() store.Limits { return store.DefaultConfig().Limits }

// Validate checks a configuration. Zero values are not replaced by defaults, with two exceptions for configurations from
// stored runs: the number of members, and the size of snapshot chunks.
func Validate(cfg *sessionpb.Config) error {
	if cfg == nil {
		return errors.New("the run has no configuration")
	}
	if n := cfg.GetStores(); n < 1 || n > storesMax {
		return fmt.Errorf("a cluster must have 1 to %d stores, not %d", storesMax, n)
	}
	if n := cfg.GetMembers(); n > cfg.GetStores() {
		return fmt.Errorf("the first region can have at most one member on each of the %d stores, not %d members", cfg.GetStores(), n)
	}
	stores := int(cfg.GetStores())
	return cmp.Or(
		validateGivenLogs(cfg),
		validateStoreLimits(cfg),
		validateBugs(cfg.GetBugs()),
		validateRaft(cfg.GetRaft(), bugsOf(cfg)),
		validateNetwork(cfg.GetNetwork()),
		validateLinks(cfg.GetLinks(), stores),
		validateFilters(cfg.GetFilters(), stores),
		validateDisk(cfg.GetDisk()),
		validateOwnSettings("disk", cfg.GetDisks(), stores, func(d *sessionpb.StoreDisk) error { return validateDisk(d.GetDisk()) }),
		validateOwnSettings("clock", cfg.GetClocks(), stores, func(c *sessionpb.StoreClock) error { return validateClock(c.GetClock()) }),
		validateWorkloads(cfg.GetWorkloads()),
		within("the client timeout", cfg.GetClientTimeoutMicros(), clientTimeoutMinimum, clientTimeoutMaximum))
}

func validateRaft(o *sessionpb.RaftOptions, broken store.Bugs) error {
	if o == nil {
		return errors.New("the configuration has no raft options")
	}
	if err := within("the base tick", o.GetBaseTickMicros(), baseTickMicrosMin, baseTickMicrosMax); err != nil {
		return err
	}
	heartbeat, election := o.GetHeartbeatTicks(), o.GetElectionTicksMin()
	switch {
	case heartbeat < 1:
		return errors.New("the heartbeat interval must be at least 1 tick, not 0")
	case election > electionTicksMax:
		return fmt.Errorf("the shortest election timeout must be at most %d ticks, not %d", electionTicksMax, election)
	case election <= heartbeat:
		return fmt.Errorf("the shortest election timeout (%d ticks) must be longer than the heartbeat interval (%d ticks)", election, heartbeat)
	case o.GetLeaseReads() && !o.GetCheckQuorum() && !broken.Has(store.BugLeaseWithoutQuorum):
		return errors.New("lease reads need CheckQuorum: without it, a leader that is cut off keeps its lease")
	}
	return cmp.Or(validateRegions(o), validateOptimizations(o.GetOptimizations()))
}

// validateRegions checks the limits of regions, logs and snapshots.
func validateRegions(o *sessionpb.RaftOptions) error {
	bytesMax, entries, kept := o.GetRegionBytesMax(), o.GetLogEntriesMax(), o.GetLogEntriesKept()
	chunk := o.GetSnapshotChunkBytesMax()
	switch snapshotMax := uint64(storeLimits().SnapshotBytesMax); {
	case bytesMax > 0 && (bytesMax < regionBytesMaxMin || bytesMax > snapshotMax):
		return fmt.Errorf("the size at which regions are split must be %d to %d bytes, or 0 for never, not %d",
			regionBytesMaxMin, snapshotMax, bytesMax)
	case entries > logEntriesMaxMax || kept > logEntriesMaxMax:
		return fmt.Errorf("a log can have at most %d entries before it is compacted, not %d", logEntriesMaxMax, max(entries, kept))
	case entries > 0 && kept >= entries:
		return fmt.Errorf("a compaction must keep fewer entries (%d) than the log may hold (%d)", kept, entries)
	case chunk > 0 && (chunk < chunkBytesMaxMin || chunk > chunkBytesMaxMax):
		return fmt.Errorf("a snapshot chunk must be %d to %d bytes, not %d", chunkBytesMaxMin, chunkBytesMaxMax, chunk)
	case o.GetHibernateTicks() > sleepTicksMax:
		return fmt.Errorf("idle regions must hibernate after at most %d ticks, not %d", sleepTicksMax, o.GetHibernateTicks())
	}
	return nil
}

// validateOwnSettings checks the settings that single stores have in place of the cluster's.
func validateOwnSettings[T interface{ GetStoreId() uint64 }](what string, own []T, stores int, validate func(T) error) error {
	for i, setting := range own {
		id := setting.GetStoreId()
		switch {
		case id < 1 || id > uint64(stores):
			return fmt.Errorf("a %s is configured for S%d, but the cluster has %d stores", what, id, stores)
		case slices.ContainsFunc(own[:i], func(other T) bool { return other.GetStoreId() == id }):
			return fmt.Errorf("a %s is configured for S%d twice", what, id)
		}
		if err := validate(setting); err != nil {
			return fmt.Errorf("S%d's %s: %w", id, what, err)
		}
	}
	return nil
}

func within(what string, micros, minimum, maximum int64) error {
	if micros < minimum || micros > maximum {
		return fmt.Errorf("%s must be %s to %s, not %s", what, millis(minimum), millis(maximum), millis(micros))
	}
	return nil
}

// millis formats microseconds as milliseconds: "4 ms", "0.1 ms".
//
//raftplay:untranslated
func millis(micros int64) string {
	sign := ""
	magnitude := uint64(micros)
	if micros < 0 {
		sign, magnitude = "-", -magnitude
	}
	fraction := strings.TrimRight(fmt.Sprintf(".%03d", magnitude%1000), "0.")
	return fmt.Sprintf("%s%d%s ms", sign, magnitude/1000, fraction)
}
