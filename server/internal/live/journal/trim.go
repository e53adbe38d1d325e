package journal

import (
	"slices"

	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Class is a share of a journal. When that is full, the class with most bytes gives way, so a flood of one never pushes out another.
type Class int

// The classes of records.
const (
	// OfStore has starts, stops, links and health: the causes.
	OfStore Class = iota
	// OfRegions has new leaders, transfers, membership changes, splits and snapshots.
	OfRegions
	// OfVotes has ballots, and the other changes of roles.
	OfVotes
	// OfCounts gives way only to its age.
	OfCounts
	Classes
)

// CountsMicrosMax is how long counts are kept.
const CountsMicrosMax = 3_600_000_000

// ClassOf returns the class of a record.
func ClassOf(r *journalpb.Record) Class {
	switch kind := r.GetKind(); {
	case kind == journalpb.RecordKind_RECORD_KIND_COUNTS:
		return OfCounts
	case r.GetRegionId() == 0:
		return OfStore
	case r.GetBallot() != nil, r.GetRole() != nil && r.GetRole().GetRole() != sessionpb.Role_ROLE_LEADER:
		return OfVotes
	}
	return OfRegions
}

// Trim returns records that take at most so many bytes as frames. It drops old counts, then folds repetitions, and only then drops the oldest
// records. It does not change its argument.
func Trim(records []*journalpb.Record, bytesMax int) []*journalpb.Record {
	records = withoutOldCounts(records)
	var bytes [Classes]int
	var isFolded [Classes]bool
	for {
		total := 0
		clear(bytes[:])
		for _, r := range records {
			size := frameBytes(r)
			bytes[ClassOf(r)] += size
			total += size
		}
		if total <= bytesMax {
			return records
		}
		largest := Class(slices.Index(bytes[:], slices.Max(bytes[:])))
		if isFolded[largest] {
			// In steps, because another class may become the largest.
			records = withoutOldest(records, largest, min(total-bytesMax, bytes[largest]/4))
		} else {
			isFolded[largest] = true
			records = Fold(records, func(r *journalpb.Record) bool { return ClassOf(r) == largest })
		}
	}
}

func withoutOldCounts(records []*journalpb.Record) []*journalpb.Record {
	if len(records) == 0 {
		return nil
	}
	now := records[len(records)-1].GetMicros()
	return slices.DeleteFunc(slices.Clone(records), func(r *journalpb.Record) bool {
		// One from the future was made while the clock was wrong.
		age := now - r.GetMicros()
		return ClassOf(r) == OfCounts && max(age, -age) > CountsMicrosMax
	})
}

// withoutOldest drops more than so many bytes of a class, and marks the record that is its oldest then.
func withoutOldest(records []*journalpb.Record, class Class, bytes int) (kept []*journalpb.Record) {
	isMarked := false
	for _, r := range records {
		switch {
		case ClassOf(r) != class || isMarked:
		case bytes >= 0:
			bytes -= frameBytes(r)
			continue
		default:
			r = proto.CloneOf(r)
			r.IsOldest, isMarked = true, true
		}
		kept = append(kept, r)
	}
	return kept
}

const (
	// A run of more than foldedRunMin records that say the same keeps only keptAtEnds at each end.
	foldedRunMin = 12
	keptAtEnds   = 3
	// runBreakMicros without such a record ends a run.
	runBreakMicros = 600_000_000
)

// topic is what records that say the same have in common.
type topic struct {
	kind                 journalpb.RecordKind
	regionID, otherStore uint64
	role                 sessionpb.Role
	ballot               sessionpb.MessageType
	reject               bool
	// leadersBefore counts the leaders that the region has had. A new one ends the runs of its election.
	leadersBefore int
}

// Fold shortens long runs of the selected records that say the same, and counts what it leaves out. A record that names a leader, or changes a
// region, is never a repetition. Fold does not change its argument.
func Fold(records []*journalpb.Record, isSelected func(*journalpb.Record) bool) []*journalpb.Record {
	folded := slices.Clone(records)
	runs := map[topic][]int{}
	leaders := map[uint64]int{}
	for i, r := range records {
		if r.GetRole().GetLeaderStore() != 0 {
			leaders[r.GetRegionId()]++
			continue
		}
		if !isSelected(r) || r.GetRegionBefore() != nil || ClassOf(r) == OfCounts {
			continue
		}
		of := topic{
			kind: r.GetKind(), regionID: r.GetRegionId(), otherStore: r.GetOtherStore(), role: r.GetRole().GetRole(),
			ballot: r.GetBallot().GetType(), reject: r.GetBallot().GetReject(), leadersBefore: leaders[r.GetRegionId()],
		}
		run := runs[of]
		if len(run) > 0 && r.GetMicros()-records[run[len(run)-1]].GetMicros() > runBreakMicros {
			foldRun(folded, run)
			run = nil
		}
		runs[of] = append(run, i)
	}
	for _, run := range runs {
		foldRun(folded, run)
	}
	return slices.DeleteFunc(folded, func(r *journalpb.Record) bool { return r == nil })
}

// foldRun replaces the records in the middle of a run by nil. One that was folded before stays short, however little it has grown.
func foldRun(records []*journalpb.Record, run []int) {
	wasFolded := slices.ContainsFunc(run, func(i int) bool { return records[i].GetFolded() > 0 })
	if len(run) <= 2*keptAtEnds || len(run) <= foldedRunMin && !wasFolded {
		return
	}
	tail := run[len(run)-keptAtEnds]
	records[tail] = proto.CloneOf(records[tail])
	for _, i := range run[keptAtEnds : len(run)-keptAtEnds] {
		records[tail].Folded += 1 + records[i].GetFolded()
		records[i] = nil
	}
}
