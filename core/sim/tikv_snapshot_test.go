package sim_test

import (
	"fmt"
	"strings"
	"testing"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"google.golang.org/protobuf/proto"
)

// Snapshots and log compaction.

func isSnapshot(m *sessionpb.Message) bool {
	return m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
}

// progress returns the stages of a region's snapshots to a store, in order.
func (c *cluster) progress(region, to uint64) []*sessionpb.SnapshotProgress {
	var stages []*sessionpb.SnapshotProgress
	for _, e := range c.regionEvents {
		if p := e.GetSnapshotProgress(); p != nil && p.GetRegionId() == region && p.GetToStore() == to {
			stages = append(stages, p)
		}
	}
	return stages
}

// stagedPairs returns how many pairs of unfinished snapshots a store's engine holds.
func (c *cluster) stagedPairs(store uint64) int { return keysUnder(c.engineOf(store), stagedPrefix) }

// putLargeValues writes a number of large values to region 1.
func (c *cluster) putLargeValues(values, bytes int) map[string]string {
	c.t.Helper()
	want := map[string]string{}
	for i := range values {
		key := fmt.Sprintf("big%03d", i)
		want[key] = strings.Repeat(string(rune('a'+i%26)), bytes)
		c.mustPut(key, want[key])
	}
	return want
}

// A snapshot of 4 MiB is sent in many chunks, each of them acknowledged, and arrives complete.
func TestTiKVHugeSnapshot(t *testing.T) {
	const bytes = 4 << 20
	huge := func(cfg *sessionpb.Config) {
		membersOf(3, 1)(cfg)
		cfg.Raft.SnapshotChunkBytesMax = 128 << 10
	}
	forSeeds(t, huge, func(c *cluster) {
		want := c.putLargeValues(64, bytes/64)
		c.mustChange(1, addVoter(2))
		c.must("the snapshot is on its way", 5*second, func() bool { return c.stagedPairs(2) > 0 })
		if c.holdsRegion(2, 1) && !c.uninitialized(2, 1) {
			c.t.Fatal("the peer is there, and half of its snapshot is not")
		}
		c.mustSettle(1, []uint64{2}, want)
		c.pass(second) // the leader learns that S2 has it
		stages := c.progress(1, 2)
		first, last := stages[0], stages[len(stages)-1]
		if first.GetStage() != sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED || last.GetStage() != sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE {
			c.t.Fatalf("a snapshot's stages are %v … %v", first, last)
		}
		if last.GetBytesTotal() < bytes || last.GetBytesDone() < bytes || len(stages) < 32 {
			c.t.Fatalf("%d stages end with %v; want %d bytes, in chunks of an eighth of a mebibyte", len(stages), last, bytes)
		}
		done := uint64(0)
		for _, p := range stages {
			if p.GetBytesDone() < done || p.GetBytesDone() > p.GetBytesTotal() || p.GetSnapshotId() != first.GetSnapshotId() {
				c.t.Fatalf("a snapshot's stage %v follows %d bytes", p, done)
			}
			done = p.GetBytesDone()
		}
		c.pass(second)
		if n := c.stagedPairs(2); n > 0 {
			c.t.Fatalf("S2 keeps %d staged pairs of a snapshot that it has taken", n)
		}
		c.mustPut("after", "1")
		want["after"] = "1"
		c.mustSettle(1, []uint64{1, 2}, want)
		c.crashAndRestart(2)
		c.mustSettle(1, []uint64{1, 2}, want)
	})
}

// A region splits while its snapshot is being sent, and the new region sends one as well. Both arrive.
func TestTiKVConcurrentSnapshots(t *testing.T) {
	concurrent := func(cfg *sessionpb.Config) {
		membersOf(4, 3)(cfg)
		cfg.Raft.SnapshotChunkBytesMax = 1 << 10
	}
	forSeeds(t, concurrent, func(c *cluster) {
		c.watch = c.checkRangesDoNotOverlap
		want := c.putLargeValues(40, 256)
		c.mustChange(1, addVoter(4))
		c.must("the snapshot is on its way", 5*second, func() bool { return c.stagedPairs(4) > 0 })
		left, right := c.mustSplit("big020")
		want["big010"], want["big030"] = "new", "new"
		c.mustPut("big010", "new")
		c.mustPut("big030", "new")
		c.mustSettle(1, c.stores(), pairsIn(want, left))
		c.mustSettle(right.GetId(), c.stores(), pairsIn(want, right))
		c.wantRestored(4, right.GetId())
		c.pass(second)
		if n := c.stagedPairs(4); n > 0 {
			c.t.Fatalf("S4 keeps %d staged pairs", n)
		}
		c.pass(second / 10) // until the write is done
		if n := keysUnder(c.engineOf(4), "z"); n != len(want) {
			c.t.Fatalf("S4 keeps %d pairs of %d", n, len(want))
		}
	})
}

// A store that has missed a split refuses the new region's snapshot, because its old region still has those keys.
func TestTiKVSnapshotBeforeSplit(t *testing.T) {
	forSeeds(t, membersOf(3, 3), func(c *cluster) {
		c.watch = c.checkRangesDoNotOverlap
		c.mustPut("x", "1")
		behind, refused := c.others(c.mustLeaderOf(1))[0], false
		c.cut = func(m *sessionpb.Message) bool {
			refused = refused || m.GetType() == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK && m.GetReject()
			return m.GetToStore() == behind && m.GetRegionId() == 1
		}
		_, right := c.mustSplit("m")
		c.must("the snapshot is refused", 10*second, func() bool { return refused })
		c.cut = nil
		c.mustSettle(right.GetId(), c.stores(), map[string]string{"x": "1"})
	})
}

// Received parts of a snapshot that is not continued are removed from the disk.
func TestTiKVSnapshotGC(t *testing.T) {
	chunky := func(cfg *sessionpb.Config) {
		membersOf(4, 3)(cfg)
		cfg.Raft.SnapshotChunkBytesMax = 1 << 10
	}
	for _, end := range []struct {
		name string
		by   func(c *cluster)
	}{
		{"the peer is removed", func(c *cluster) {
			c.mustChange(1, removePeer(4))
			c.mustBeGone(4, 1)
			if n := len(c.w.Store(c.mustLeaderOf(1)).OutgoingSnapshots()); n > 0 {
				c.t.Fatalf("%d snapshots are on their way to a peer that was removed", n)
			}
		}},
		{"the sender crashes", func(c *cluster) { c.crash(c.mustLeaderOf(1)) }},
		{"the receiver crashes", func(c *cluster) { c.crashAndRestart(4) }},
		{"the sender falls silent", func(c *cluster) { c.cut = isSnapshot; c.pass(40 * second); c.wantNothingStaged(4); c.cut = nil }},
	} {
		t.Run(end.name, func(t *testing.T) {
			forSeeds(t, chunky, func(c *cluster) {
				want := c.putLargeValues(40, 256)
				c.mustChange(1, addVoter(4))
				c.must("the snapshot is on its way", 5*second, func() bool { return c.stagedPairs(4) >= 5 })
				end.by(c)
				// A store that is still a member gets a complete snapshot in the end.
				c.mustPut("after", "1")
				want["after"] = "1"
				if peerOn(c.region(1), 4) != nil {
					c.mustSettle(1, []uint64{4}, want)
				}
				c.pass(second)
				c.wantNothingStaged(4)
			})
		})
	}
}

func (c *cluster) wantNothingStaged(store uint64) {
	c.t.Helper()
	if n := c.stagedPairs(store); n > 0 {
		c.t.Fatalf("S%d keeps %d staged pairs", store, n)
	}
}

// truncated returns the index up to which a region's log is compacted on a store's disk, and how many entries it holds.
func (c *cluster) truncated(store, region uint64) (index uint64, entries int) {
	c.t.Helper()
	engine, state := c.engineOf(store), &raftserverpb.RaftApplyState{}
	if err := proto.Unmarshal([]byte(engine[raftPrefix(region)+"\x03"]), state); err != nil {
		c.t.Fatal(err)
	}
	return state.GetTruncatedIndex(), keysUnder(engine, logPrefix(region))
}

// A compaction removes the entries from every store's log and disk.
func TestTiKVCompactLog(t *testing.T) {
	forSeeds(t, nil, func(c *cluster) {
		c.putKeys(100, "v ")
		want := map[string]string{}
		for i := 1; i <= 100; i++ {
			want[keyOf(i)] = "v " + keyOf(i)
		}
		c.mustHold(c.stores(), want)
		view, _ := c.w.Store(c.mustLeaderOf(1)).PeerStatus(1)
		middle := view.Applied / 2
		if first := c.mustAdmin(1, compactTo(middle)).GetCompactLog().GetFirstIndex(); first != middle+1 {
			c.t.Fatalf("compacted up to %d, the log begins at %d", middle, first)
		}
		compacted := func(upTo uint64) {
			c.t.Helper()
			for _, id := range c.stores() {
				c.must(fmt.Sprintf("S%d has compacted up to %d", id, upTo), 5*second, func() bool {
					index, entries := c.truncated(id, 1)
					view, _ := c.w.Store(id).PeerStatus(1)
					return index == upTo && view.FirstIndex == upTo+1 && uint64(entries) == view.LastIndex-upTo
				})
			}
		}
		compacted(middle)
		// Again, as far as possible: up to the entry of the compaction itself.
		first := c.mustAdmin(1, compactTo(0)).GetCompactLog().GetFirstIndex()
		if first <= middle+1 {
			c.t.Fatalf("the log begins at %d after all of it was compacted", first)
		}
		compacted(first - 1)
		for _, id := range c.stores() {
			c.crashAndRestart(id)
			c.mustLeader()
		}
		compacted(first - 1)
		c.wantKeys(100, "v ")
		c.mustPut("after", "1")
		want["after"] = "1"
		c.mustHold(c.stores(), want)
	})
}

// A log is compacted automatically, but only when it exceeds its limit, and keeps some of the newest entries.
func TestTiKVCompactLimit(t *testing.T) {
	const entriesMax, kept = 50, 10
	limited := func(cfg *sessionpb.Config) {
		cfg.Raft.LogEntriesMax, cfg.Raft.LogEntriesKept = entriesMax, kept
	}
	forSeeds(t, limited, func(c *cluster) {
		for i := range entriesMax - 10 {
			c.mustPut("k", fmt.Sprint(i))
		}
		c.pass(20 * second)
		for _, id := range c.stores() {
			if index, _ := c.truncated(id, 1); index != 0 {
				c.t.Fatalf("S%d has compacted up to %d; the log has fewer than %d entries", id, index, entriesMax)
			}
		}
		for i := range entriesMax {
			c.mustPut("k", fmt.Sprint(i))
		}
		for _, id := range c.stores() {
			c.must(fmt.Sprintf("S%d compacts", id), 20*second, func() bool {
				index, entries := c.truncated(id, 1)
				return index > 0 && entries >= kept && entries <= entriesMax+1
			})
		}
		// A store needs a snapshot only if it is further behind than the entries that are kept.
		for _, puts := range []int{kept / 2, 3 * entriesMax} {
			late := c.others(c.mustLeaderOf(1))[0]
			c.crash(late)
			for i := range puts {
				c.mustPut("k", fmt.Sprint("late", i))
			}
			c.pass(5 * second)
			seen := len(c.regionEvents)
			c.restart(late)
			c.mustSettle(1, c.stores(), map[string]string{"k": fmt.Sprint("late", puts-1)})
			restored := false
			for _, e := range c.regionEvents[seen:] {
				restored = restored || e.GetSnapshotRestored() != nil && e.GetStoreId() == late
			}
			if restored != (puts > entriesMax) {
				c.t.Fatalf("S%d lagged by %d entries; a snapshot came: %v", late, puts, restored)
			}
		}
	})
}
