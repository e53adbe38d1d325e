package store

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
)

func withSmallBatches(cfg *Config) {
	cfg.Limits.ApplyBytesMax = 2 * largeBytes
	cfg.Limits.ReadyBytesMax = 4 * largeBytes
	cfg.Limits.BacklogBytesMax = 8 * largeBytes
}

func largePut(key string) *raftcmdpb.RaftCommandRequest {
	return routedByKey(put(key, strings.Repeat("v", largeBytes)))
}

func TestTheLimitsAddUpToABatchAndAMessageThatAreLegal(t *testing.T) {
	l := DefaultConfig().Limits.Live(LiveChunkBytes)
	// A key of the log, or of a staged pair, is at most as long as the smallest encoding of what it holds.
	fromCommands := 2 * int(l.UncommittedBytesMax)
	fromMessages := 2 * (l.BacklogBytesMax + sizes.MessageBytesMax)
	sessions := l.ClientSessionsMax * (l.SessionBytesMax + logKeyBytes)
	deletedRange := l.StepPairsMax * (stagedPrefixBytes + 1 + l.KeyBytesMax)
	snapshot := l.SnapshotBatchBytesMax + sessions + 4*deletedRange
	lastApplied := max(sizes.EntryBytesMax, sessions+4*deletedRange)
	applied := l.WriteBehindBytesMax + int(l.ApplyBytesMax) + lastApplied
	lastRegion := sessions + fromCommands + fromMessages + snapshot + applied

	for name, sum := range map[string]struct{ bytes, limit int }{
		"an entry":                {sizes.CommandBytesMax + sizes.OverheadBytes, sizes.EntryBytesMax},
		"a chunk":                 {2*l.SnapshotChunkBytes + max(sizes.PairBytesMax, l.SessionBytesMax), sizes.EntryBytesMax},
		"the response to a write": {l.PairsReadByWriteMax*sizes.PairBytesMax + sizes.OverheadBytes, l.RecentResponsesBytesMax},
		"a batch":                 {l.ReadyBytesMax + lastRegion, sizes.CommitBytesMax},
	} {
		if sum.bytes > sum.limit {
			t.Errorf("%s can have %d bytes; the limit is %d", name, sum.bytes, sum.limit)
		}
	}
}

func TestCommandsOfAllRegionsShareOneBacklog(t *testing.T) {
	wantNoHarm(t, withSmallBatches, func(c *cluster) bool {
		c.splitAtDigits(8)
		var answers []*[]*response
		for i := range 40 {
			answers = append(answers, c.start(1, largePut(fmt.Sprint(i%8, "/", i))))
		}
		c.mustCall(routedByKey(put("small", "1")))
		refused := 0
		for i, got := range answers {
			req := largePut(fmt.Sprint(i%8, "/", i))
			if first := (*got)[0]; first.GetHeader().GetError() != nil {
				wantFailure(c.t, first, "server_is_busy", notApplied)
				c.mustCall(req)
				refused++
			}
		}
		wantEqual(c.t, "the backlog at the end", c.stores[1].backlog, backlog{cfg: &c.stores[1].cfg})
		return refused == 0 || c.largestBatch > 6*largeBytes
	})
}

func TestALargeRetryWaitsForTheEntryOfItsFirstAttempt(t *testing.T) {
	wantNoHarm(t, withSmallBatches, func(c *cluster) bool {
		req := withSequence(largePut("a"), 7, 1)
		first := c.start(1, req)
		index := c.call(1, req).GetHeader().GetIndex()
		wantEqual(c.t, "the first attempt's entry", (*first)[0].GetHeader().GetIndex(), index)
		wantEqual(c.t, "the backlog at the end", c.stores[1].backlog, backlog{cfg: &c.stores[1].cfg})
		return c.stores[1].peers.get(1).applied.index > index
	})
}

func TestAFollowerWithAStalledDiskTakesFewEntriesAndCatchesUpLater(t *testing.T) {
	wantNoHarm(t, withSmallBatches, func(c *cluster) bool {
		stalled := c.stores[3]
		c.stores[3] = nil
		c.drop = func(m Message) bool { return m.ToStore == 3 && stalled.Step(m.Clone()) != nil }
		for i := range 60 {
			c.mustCall(largePut(fmt.Sprint(i)))
		}
		c.stores[3] = stalled
		c.heal()
		c.tick(12)
		wantEqual(c.t, "S3's state", stalled.StateDigest(1), c.stores[1].StateDigest(1))
		return c.largestBatch > 30*largeBytes
	})
}

func TestSmallEntriesThatReadMuchAreAppliedInSeveralReadies(t *testing.T) {
	wantNoHarm(t, withSmallBatches, func(c *cluster) bool {
		leader := c.stores[1]
		c.putBytes("big", largeBytes)
		req := routedByKey(get("big"))
		req.Header.ReadMode = logRead
		bytes, mostAtOnce := 0, 0
		for range 50 {
			leader.Propose(req, func(r *response) { bytes += raftcmdpb.ResponseBytes(r) })
		}
		c.handleReady(1)
		c.deliverTo(2, 3)
		c.deliverTo(1)
		for before := 0; c.handleReady(1); before = bytes {
			mostAtOnce = max(mostAtOnce, bytes-before)
			p := leader.peers.get(1)
			wantEqual(c.t, "what raft counts as applied", p.raft.BasicStatus().Applied, p.applied.index)
		}
		wantEqual(c.t, "bytes read", bytes, 50*largeBytes)
		return mostAtOnce > 2*largeBytes
	})
}

func TestACommandThatNoMessageCouldCarryIsRefused(t *testing.T) {
	c := newRegions(t, 3)
	c.limits.EntryBytesMax = largeBytes
	c.reopen()
	padding := protowire.AppendBytes(protowire.AppendTag(nil, 999, protowire.BytesType), make([]byte, largeBytes))
	removal := adminRequest(c.stores[1].Region(1), changes(change(remove, 3)))
	for _, req := range []*raftcmdpb.RaftCommandRequest{commandOf(put("a", "1")), removal} {
		req.ProtoReflect().SetUnknown(padding)
		wantFailure(t, c.call(1, req), "invalid_request", notApplied)
	}
}
