package store

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// countingReader counts the bytes that are read from an engine, other than single keys.
type countingReader struct {
	engine.Reader
	bytes *int
}

func (r countingReader) counted(visit func(key, value []byte) bool) func(key, value []byte) bool {
	return func(key, value []byte) bool {
		*r.bytes += len(key) + len(value)
		return visit(key, value)
	}
}

func (r countingReader) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return r.Reader.Ascend(from, to, r.counted(visit))
}

func (r countingReader) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return r.Reader.Descend(from, to, r.counted(visit))
}

// countingEngine also counts what is read from its snapshots.
type countingEngine struct {
	countingReader
	engine *engine.Memory
}

func (e countingEngine) Snapshot() engine.Snapshot {
	return countingSnapshot{countingReader{e.engine.Snapshot(), e.bytes}}
}

type countingSnapshot struct{ countingReader }

func (s countingSnapshot) Close() { s.Reader.(engine.Snapshot).Close() }

// largeRegion is a cluster with a region of 16 MiB on S1, which must never read much of it at once.
type largeRegion struct {
	*cluster
	read map[uint64]*int
	// most is what one call has read at most, by store.
	most map[uint64]int
}

const (
	largeRegionBytes = 16 << 20
	readAtOnceMax    = 5 << 20
)

func newLargeRegion(t *testing.T, configure func(*Config)) *largeRegion {
	return newRegionBesideEmptyStore(t, func(l *largeRegion) {
		value := strings.Repeat("v", 4000)
		for i := 0; i < largeRegionBytes/4000; i += 100 {
			var puts []*raftcmdpb.Request
			for at := i; at < i+100; at++ {
				puts = append(puts, put(fmt.Sprintf("key%05d", at), value))
			}
			l.call(1, commandOf(puts...))
		}
	}, func(_ *largeRegion, cfg *Config) { configure(cfg) })
}

func newRegionBesideEmptyStore(t *testing.T, fill func(*largeRegion), configure func(*largeRegion, *Config)) *largeRegion {
	l := &largeRegion{cluster: newCluster(t, 1), read: map[uint64]*int{}, most: map[uint64]int{}}
	l.elect(1)
	fill(l)
	l.engines[2] = engine.NewMemory()
	must(t, l.engines[2].Write(BootstrapStore(2, 7)))
	must(t, l.engines[2].Sync())
	l.ticks[2] = 30
	l.configure = func(cfg *Config) {
		read := 0
		l.read[cfg.StoreID] = &read
		cfg.Engine = countingEngine{countingReader{l.engines[cfg.StoreID], &read}, l.engines[cfg.StoreID]}
		next := cfg.StoreID * 1000
		cfg.AllocateID = func(IDKind) uint64 { next++; return next }
		cfg.LogEntriesMax, cfg.RegionBytesMax = 0, 0
		configure(l, cfg)
	}
	l.open(1)
	l.open(2)
	return l
}

// count calls a store and records how much it reads.
func (l *largeRegion) count(id uint64, call func()) {
	before := *l.read[id]
	call()
	l.most[id] = max(l.most[id], *l.read[id]-before)
}

// run ticks both stores and does the work that follows.
func (l *largeRegion) run(ticks int) {
	for range ticks {
		for id := uint64(1); id <= 2; id++ {
			l.count(id, l.stores[id].Tick)
		}
		for busy := true; busy; {
			busy = false
			messages := l.inFlight
			l.inFlight = nil
			for _, m := range messages {
				l.count(m.ToStore, func() { _ = l.stores[m.ToStore].Step(m) }) // refused after the removal
			}
			for id := uint64(1); id <= 2; id++ {
				var rd Ready
				var ok bool
				if l.count(id, func() { rd, ok = l.stores[id].Ready() }); !ok {
					continue
				}
				busy = true
				l.post(rd.Messages)
				must(l.t, l.engines[id].Write(rd.Batch))
				l.post(rd.MessagesAfterSync)
				l.count(id, l.stores[id].Advance)
			}
		}
	}
}

func (l *largeRegion) propose(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.RaftCommandResponse {
	l.t.Helper()
	var resp *raftcmdpb.RaftCommandResponse
	l.count(1, func() { l.stores[1].Propose(req, func(r *raftcmdpb.RaftCommandResponse) { resp = r }) })
	l.run(5)
	if resp == nil || resp.GetHeader().GetError() != nil {
		l.t.Fatalf("the response is %v", resp)
	}
	return resp
}

func (l *largeRegion) changePeer(kind raftcmdpb.PeerChangeType) {
	l.t.Helper()
	l.propose(&raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: l.stores[1].Region(1).GetRegionEpoch()},
		Admin:  changes(change(kind, 2)),
	})
}

// look asks for the status of all regions, as a viewer and `ctl status` do.
func (l *largeRegion) look() {
	s := l.stores[1]
	for _, id := range s.RegionIDs() {
		s.MeasureSize(id, true)
		l.start(1, &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: id}, Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL},
		})
	}
}

func (l *largeRegion) wantLittleRead(id uint64, what string) {
	l.t.Helper()
	if l.most[id] > readAtOnceMax {
		l.t.Errorf("%s: S%d reads %d bytes at once", what, id, l.most[id])
	}
	l.most[id] = 0
}

func TestANewLeaderSplitsALargeRegionWithoutReadingItAtOnce(t *testing.T) {
	l := newLargeRegion(t, func(cfg *Config) { cfg.RegionBytesMax = largeRegionBytes * 3 / 4 })
	l.run(100)
	l.wantLittleRead(1, "a split by size")
	if n := len(l.stores[1].RegionIDs()); n != 2 {
		t.Fatalf("there are %d regions", n)
	}
	middle := largeRegionBytes / 4000 / 2
	if at := string(l.stores[1].Region(1).GetEndKey()); at < fmt.Sprintf("key%05d", middle-20) || at > fmt.Sprintf("key%05d", middle+20) {
		t.Errorf("the region is split at %s; its middle is key%05d", at, middle)
	}
	l.run(100)
	if n := len(l.stores[1].RegionIDs()); n != 2 {
		t.Errorf("the halves are split again: there are %d regions", n)
	}
}

func TestLookingDelaysNeitherASplitNorHibernation(t *testing.T) {
	ticksUntilRest := func(looks bool) (split, rest int) {
		l := newLargeRegion(t, func(cfg *Config) { cfg.RegionBytesMax, cfg.LookingIsPassive = largeRegionBytes*3/4, true })
		s := l.stores[1]
		for ; rest < 1000 && (len(s.RegionIDs()) < 2 || s.Stats().GetHibernating() < 2); rest++ {
			if len(s.RegionIDs()) < 2 {
				split++
			}
			if looks {
				l.look()
			}
			l.run(1)
		}
		return split, rest
	}
	split, rest := ticksUntilRest(false)
	if splitSeen, restSeen := ticksUntilRest(true); splitSeen > split || restSeen > rest {
		t.Errorf("the region splits after %d ticks and rests after %d; with a viewer, after %d and %d", split, rest, splitSeen, restSeen)
	}
}

func TestReadsDoNotPutOffTheCompactionOfAnIdleLog(t *testing.T) {
	l := newRegionBesideEmptyStore(t, func(*largeRegion) {}, func(_ *largeRegion, cfg *Config) {
		cfg.Limits, cfg.LookingIsPassive = cfg.Limits.Live(LiveChunkBytes), true
	})
	l.run(40)
	for range 3 {
		l.propose(commandOf(put("a", strings.Repeat("v", 1<<20))))
	}
	for range 5 {
		l.propose(commandOf(scan("b", "", 1)))
	}
	if status, _ := l.stores[1].PeerStatus(1); status.FirstIndex < status.LastIndex {
		t.Errorf("the log has the entries %d to %d", status.FirstIndex, status.LastIndex)
	}
}

func TestSplittingKeepsUpWithABulkLoad(t *testing.T) {
	const limit = 4 << 20
	for name, load := range map[string]struct {
		valueBytes, putsPerTurn int
		isRandom                bool
	}{
		"ascending small values": {100, 4000, false}, "random small values": {100, 4000, true},
		"ascending large values": {100_000, 12, false}, "random large values": {100_000, 12, true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newRegionBesideEmptyStore(t, func(*largeRegion) {}, func(_ *largeRegion, cfg *Config) {
				cfg.RegionBytesMax, cfg.Limits.TouchedKeysMax, cfg.Limits.ProposalsMax = limit, 4_096, 1<<20
			})
			l.run(40)
			s, value, random := l.stores[1], strings.Repeat("v", load.valueBytes), rand.New(rand.NewPCG(1, 2))
			wantAtMost := func(when string, bytesMax int) {
				for _, id := range s.RegionIDs() {
					bytes := 0
					must(t, s.VisitPairs(id, func(key, value []byte, _ uint64) bool { bytes += len(key) + len(value); return true }))
					if bytes > bytesMax {
						t.Errorf("%s, region %d has %d bytes", when, id, bytes)
					}
				}
			}
			for n := 0; n*load.valueBytes < 6*limit; l.handleReady(1) {
				for range load.putsPerTurn {
					key := n
					if n++; load.isRandom {
						key = random.IntN(1e9)
					}
					l.start(1, &raftcmdpb.RaftCommandRequest{
						Header: &raftcmdpb.RequestHeader{}, Requests: []*raftcmdpb.Request{put(fmt.Sprintf("%09d", key), value)}})
				}
			}
			wantAtMost("under load", 3*limit)
			l.run(20)
			wantAtMost("after the load", limit)
		})
	}
}

func TestOverwritingARegionJustBelowItsLimitDoesNotReadItAgainAndAgain(t *testing.T) {
	l := newLargeRegion(t, func(cfg *Config) { cfg.RegionBytesMax = largeRegionBytes + 200_000 })
	l.run(100)
	write := func(prefix string, pairs int) {
		for i := 0; i < pairs/20 && len(l.stores[1].RegionIDs()) == 1; i++ {
			var puts []*raftcmdpb.Request
			for at := 20 * i; at < 20*(i+1); at++ {
				puts = append(puts, put(fmt.Sprintf("%s%05d", prefix, at), strings.Repeat("w", 4000)))
			}
			l.propose(commandOf(puts...))
			l.run(20)
		}
	}
	before := *l.read[1]
	write("key", 400)
	if read, n := *l.read[1]-before, len(l.stores[1].RegionIDs()); read > 2*largeRegionBytes || n != 1 {
		t.Errorf("overwriting a tenth of the region has read %d bytes, and there are %d regions", read, n)
	}
	write("added", 400)
	if n := len(l.stores[1].RegionIDs()); n != 2 {
		t.Errorf("after the region has grown by a tenth, there are %d regions", n)
	}
}

func TestARegionIsNotReadWhileItsSplitWouldBeRefused(t *testing.T) {
	l := newLargeRegion(t, func(*Config) {})
	l.run(100)
	s := l.stores[1]
	s.cfg.RegionBytesMax = largeRegionBytes * 3 / 4
	s.cfg.HibernateAfterTicks = 10
	s.Propose(commandOf(put("a", "1")), func(r *response) { wantDone(t, r) })
	others := command{bytes: 2 * s.cfg.Limits.BacklogBytesMax}
	s.backlog.hold(others)
	before := *l.read[1]
	l.run(100)
	if read := *l.read[1] - before; read > 0 {
		t.Errorf("an overloaded store has read %d bytes", read)
	}
	s.backlog.release(others)
	l.run(100)
	if n := len(s.RegionIDs()); n != 2 {
		t.Errorf("after the overload, there are %d regions", n)
	}
}

func TestARegionOnAFullDiskRestsAndSplitsOnceThereIsRoom(t *testing.T) {
	isFull := true
	l := newLargeRegion(t, func(cfg *Config) {
		cfg.RegionBytesMax = largeRegionBytes * 3 / 4
		cfg.Admit = func(_ *metapb.Region, req *raftcmdpb.RaftCommandRequest) *errorpb.Error {
			if isFull && req.GetAdmin().GetSplit() != nil {
				return &errorpb.Error{Message: "the disk is full"}
			}
			return nil
		}
	})
	before := *l.read[1]
	l.run(100)
	if s, read := l.stores[1], *l.read[1]-before; read > 0 || !s.Hibernates(1) {
		t.Errorf("the store has read %d bytes; hibernating: %v", read, s.Hibernates(1))
	}
	isFull = false
	l.propose(commandOf(put("a", "1")))
	l.run(100)
	wantEqual(t, "the regions", len(l.stores[1].RegionIDs()), 2)
}

func TestTheStatusOfALargeRegionDoesNotReadItAtOnce(t *testing.T) {
	l := newLargeRegion(t, func(*Config) {})
	l.run(40)
	detail := func() uint64 {
		return l.propose(&raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1}, Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL},
		}).GetStatus().GetDetail().GetSizeBytes()
	}
	detail()
	l.run(40)
	if size := detail(); size < largeRegionBytes || size > largeRegionBytes*11/10 {
		t.Errorf("a region of %d bytes is reported with %d", largeRegionBytes, size)
	}
	l.wantLittleRead(1, "status")
}

func TestALargeRegionIsSentAndDestroyedWithoutReadingItAtOnce(t *testing.T) {
	l := newLargeRegion(t, func(*Config) {})
	l.run(40)
	l.changePeer(addLearner)
	l.run(60)
	pairs := 0
	must(t, l.stores[2].VisitPairs(1, func(_, _ []byte, _ uint64) bool { pairs++; return true }))
	if pairs < largeRegionBytes/4000 {
		t.Fatalf("S2 has %d pairs of the region", pairs)
	}
	l.wantLittleRead(1, "the sender of a snapshot")
	l.most[2] = 0 // the receiver moves the data into place in one batch
	l.changePeer(remove)
	l.run(10)
	l.wantLittleRead(2, "the removal of a region")
	left := 0
	must(t, l.engines[2].Ascend(nil, nil, func(_, _ []byte) bool { left++; return true }))
	if left != 2 { // the store's identity and the tombstone
		t.Errorf("S2 keeps %d keys", left)
	}
}

func TestAScanOfLargeValuesEndsEarlyAndSaysSo(t *testing.T) {
	l := newLargeRegion(t, func(*Config) {})
	l.run(40)
	for _, mode := range []raftcmdpb.ReadMode{raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LOG, raftcmdpb.ReadMode_READ_MODE_STALE} {
		req := commandOf(scan("", "", 1024), scan("key01000", "", 1024), scan("key02000", "", 1024), scan("key04000", "", 3))
		req.Header.ReadMode = mode
		start, pairs := "", 0
		for _, r := range l.propose(req).GetResponses() {
			page := r.GetScan()
			if len(page.GetPairs()) == 0 || !page.GetMore() {
				t.Errorf("%v: after %q, %d pairs, more: %v", mode, start, len(page.GetPairs()), page.GetMore())
			}
			pairs += len(page.GetPairs())
		}
		if pairs < 1000 || pairs > 1100 {
			t.Errorf("%v: %d pairs", mode, pairs)
		}
	}
	l.wantLittleRead(1, "scans")
}
