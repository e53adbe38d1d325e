package store

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

const testChunkBytes = 1 << 10

// newLiveCluster returns three stores, of which S1 leads. All but the plain ones have the limits of live stores.
func newLiveCluster(t *testing.T, plain ...uint64) *cluster {
	c, lastID := newCluster(t, 3), uint64(1000)
	c.configure = func(cfg *Config) {
		cfg.AllocateID = func(IDKind) uint64 { lastID++; return lastID }
		cfg.LogEntriesMax, cfg.LogEntriesKept, cfg.Limits.SnapshotChunkBytes = 100, 10, testChunkBytes
		if !slices.Contains(plain, cfg.StoreID) {
			cfg.Limits = cfg.Limits.Live(testChunkBytes)
		}
	}
	for id := range uint64(3) {
		c.open(id + 1)
	}
	c.elect(1)
	return c
}

func (c *cluster) mustCall(req *raftcmdpb.RaftCommandRequest) {
	c.t.Helper()
	if err := c.call(1, req).GetHeader().GetError(); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) putBytes(key string, bytes int) {
	c.t.Helper()
	c.mustCall(&raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{put(key, strings.Repeat("v", bytes))}})
}

func (c *cluster) splitAtDigits(regions int) {
	for r := regions - 1; r > 0; r-- {
		c.mustCall(adminRequest(c.stores[1].Region(1), &raftcmdpb.AdminRequest{
			Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: fmt.Append(nil, r)}}}))
	}
}

// chunkLink keeps the chunks for S3 until the test lets them arrive.
type chunkLink struct {
	c       *cluster
	waiting []Message
	pairs   int // that were sent
}

const pairsPerRegion = 50

// leaveBehind lets S3 need a snapshot of each region, with a chunk for each pair, and returns when they have begun.
func (c *cluster) leaveBehind(regions int) *chunkLink {
	c.splitAtDigits(regions)
	c.drop = func(m Message) bool { return m.ToStore == 3 }
	for i := range regions * pairsPerRegion {
		c.putBytes(fmt.Sprintf("%d/%03d", i%regions, i), 1000)
	}
	for _, id := range c.stores[1].RegionIDs() {
		c.mustCall(adminRequest(c.stores[1].Region(id), compactRequest(0)))
	}
	l := &chunkLink{c: c}
	c.drop = func(m Message) bool {
		chunk, is := m.Extra.(*raftserverpb.SnapshotChunk)
		if is {
			l.waiting, l.pairs = append(l.waiting, m), l.pairs+len(chunk.GetPairs())
		}
		return is
	}
	c.tick(6)
	wantEqual(c.t, "snapshots", len(c.stores[1].OutgoingSnapshots()), regions)
	return l
}

// deliver lets up to n chunks arrive, one after the other.
func (l *chunkLink) deliver(n int) {
	for ; n > 0 && len(l.waiting) > 0; n-- {
		l.c.inFlight, l.waiting = append(l.c.inFlight, l.waiting[0]), l.waiting[1:]
		l.c.settle()
	}
}

// finish delivers all chunks. Without a tick, S3 must then have caught up.
func (l *chunkLink) finish() {
	l.c.t.Helper()
	l.deliver(10_000)
	for _, id := range l.c.stores[1].RegionIDs() {
		wantEqual(l.c.t, "S3's applied index", l.c.stores[3].peers.get(id).applied.index, l.c.stores[1].peers.get(id).applied.index)
	}
	wantEqual(l.c.t, "S3 has the data", l.c.data(3) == l.c.data(1), true)
}

func TestASlowSnapshotFillsItsWindowAndRepeatsNothing(t *testing.T) {
	c := newLiveCluster(t)
	l := c.leaveBehind(1)
	l.deliver(15)
	wantEqual(t, "chunks in flight", len(l.waiting), 25)
	for range 5 {
		c.tick(100) // several timeouts for each chunk
		l.deliver(1)
	}
	for range 100 { // one chunk that takes longer than all attempts
		c.stores[1].ReportSnapshotTraffic(3, true)
		c.stores[3].ReportSnapshotTraffic(1, false)
		c.tick(10)
	}
	l.finish()
	wantEqual(t, "pairs sent", l.pairs, pairsPerRegion)
}

func TestASnapshotContinuesWhereChunksWereLost(t *testing.T) {
	for name, lose := range map[string]func(*chunkLink){
		"one": func(l *chunkLink) { l.waiting = l.waiting[1:] },
		"all": func(l *chunkLink) { l.waiting = nil; l.c.tick(100) },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLiveCluster(t).leaveBehind(1)
			l.deliver(pairsPerRegion - 10)
			lose(l)
			l.finish()
			wantEqual(t, "pairs sent", l.pairs, pairsPerRegion+10)
		})
	}
}

func TestASnapshotWithoutProgressIsGivenUpOnBothSides(t *testing.T) {
	c := newLiveCluster(t)
	c.leaveBehind(1).deliver(10)
	c.drop = func(m Message) bool { return m.ToStore == 3 || m.FromStore == 3 }
	c.tick((chunkAttemptsMax + 1) * 15)
	wantEqual(t, "senders and receivers", len(c.stores[1].senders.active)+len(c.stores[3].receiverTurns.peers), 0)
}

func TestASnapshotBeginsAgainAfterItsReceiverHasRestarted(t *testing.T) {
	c := newLiveCluster(t)
	l := c.leaveBehind(1)
	l.deliver(10)
	c.restart(3)
	l.deliver(1)
	c.tick(3)
	l.finish()
}

func TestSnapshotsWaitTheirTurnForAsLongAsItTakes(t *testing.T) {
	c := newLiveCluster(t)
	l := c.leaveBehind(5)
	lastID, most := c.stores[1].senders.lastID, 0
	for len(c.stores[1].senders.active) > 0 {
		l.deliver(1)
		c.tick(1)
		most = max(most, len(slices.DeleteFunc(c.stores[1].OutgoingSnapshots(), func(p SnapshotProgress) bool { return p.BytesDone == 0 })))
		wantEqual(t, "the last snapshot", c.stores[1].senders.lastID, lastID)
	}
	wantEqual(t, "snapshots that moved at the same time", most, 2)
	l.finish()
}

func TestAStoreWithoutAWindowSendsOneChunkAtATime(t *testing.T) {
	l := newLiveCluster(t, 1).leaveBehind(3)
	l.deliver(20)
	wantEqual(t, "at most a chunk of each is in flight", len(l.waiting) <= 3, true)
	l.finish()
	wantEqual(t, "pairs sent", l.pairs, 3*pairsPerRegion)
}

func TestTheLogReachesBackToASlowSnapshotHoweverManyEntriesFollow(t *testing.T) {
	c := newLiveCluster(t)
	l := c.leaveBehind(1)
	for range 10 * c.stores[1].cfg.LogEntriesMax {
		c.putBytes("a", 50)
	}
	l.finish()
	wantEqual(t, "pairs sent", l.pairs, pairsPerRegion)
}
