package store

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// tombstoneReader shows an engine as a disk does after many deletions: with a tombstone for each numbered key that has no pair. It
// counts all keys that it touches.
type tombstoneReader struct {
	*engine.Overlay
	touched *int
}

const (
	numberedKeys = 5000
	testBudget   = 100
	// touchedAtOnceMax allows one call to use a few budgets, such as those of reads, of entries and of a measurement.
	touchedAtOnceMax = 6 * testBudget
)

func numbered(n int) string { return fmt.Sprintf("key%05d", n) }

type tombstoneEngine struct {
	tombstoneReader
	memory *engine.Memory
}

var tombstones = func() *engine.Memory {
	all, b := engine.NewMemory(), &engine.Batch{}
	for n := range numberedKeys {
		b.Put(dataKey([]byte(numbered(n))), []byte{})
	}
	_ = all.Write(b)
	return all
}()

func (r tombstoneReader) Touch(from, to []byte, reverse bool, visit func(key, value []byte) bool) (int, error) {
	all := engine.NewOverlay(tombstones)
	_ = r.Overlay.Ascend(from, to, func(key, value []byte) bool { all.Put(key, value); return true })
	return all.Touch(from, to, reverse, func(key, value []byte) bool {
		if *r.touched++; len(value) == 0 {
			value = nil
		}
		return visit(key, value)
	})
}

func (r tombstoneReader) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	_, err := r.Touch(from, to, false, func(key, value []byte) bool { return value == nil || visit(key, value) })
	return err
}

func (r tombstoneReader) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	_, err := r.Touch(from, to, true, func(key, value []byte) bool { return value == nil || visit(key, value) })
	return err
}

func (tombstoneReader) Close() {}

func (e tombstoneEngine) Snapshot() engine.Snapshot {
	return tombstoneReader{engine.NewOverlay(e.memory.Snapshot()), e.touched}
}

// newSparseRegion has a pair for every thousandth numbered key. Its counts are of touched keys.
func newSparseRegion(t *testing.T, budget int) *largeRegion {
	l := newRegionBesideEmptyStore(t, func(l *largeRegion) {
		for n := 999; n < numberedKeys; n += 1000 {
			l.call(1, commandOf(put(numbered(n), "1")))
		}
	}, func(l *largeRegion, cfg *Config) {
		memory := l.engines[cfg.StoreID]
		cfg.Engine = tombstoneEngine{tombstoneReader{engine.NewOverlay(memory), l.read[cfg.StoreID]}, memory}
		cfg.Limits = cfg.Limits.Live(LiveChunkBytes)
		cfg.Limits.TouchedKeysMax = budget
	})
	l.run(40)
	return l
}

func (l *largeRegion) wantFewTouched(what string) {
	l.t.Helper()
	for id, most := range l.most {
		if most > touchedAtOnceMax {
			l.t.Fatalf("%s: S%d touches %d keys at once", what, id, most)
		}
	}
}

func seekFrom(key string) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: []byte(key)}}}
}

func TestSeeksAndScansOverDeletedKeysPauseAndReturnTheSame(t *testing.T) {
	bounded, unbounded := newSparseRegion(t, testBudget), newSparseRegion(t, 0)
	random := rand.New(rand.NewPCG(1, 2))
	for range 120 {
		req, writes := commandOf(), random.IntN(2) == 0
		req.Header.ReadMode = raftcmdpb.ReadMode(random.IntN(int(staleRead) + 1))
		if req.Header.ReadMode == leaseRead {
			req.Header.ReadMode = logRead
		}
		for range 1 + random.IntN(5) {
			key := numbered(random.IntN(numberedKeys/250) * 250)
			request := scan(key, "", 3)
			switch kind := random.IntN(6); {
			case kind == 0:
				request = seekFrom(key)
			case kind == 1:
				request = scan("", key, 3)
				request.GetScan().Reverse = true
			case kind == 2 && writes:
				request = put(key, key)
			case kind >= 3 && writes:
				request = &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}}
			}
			req.Requests = append(req.Requests, request)
		}
		if got, want := bounded.propose(req), unbounded.propose(req); !proto.Equal(got, want) {
			t.Fatalf("%v returns %v, and without a budget %v", req, got, want)
		}
		bounded.wantFewTouched(req.String())
	}
	if unbounded.most[1] <= touchedAtOnceMax {
		t.Error("the commands would not have touched many keys anyway")
	}
}

func TestManySeeksCrossTheSameDeletedKeysOnce(t *testing.T) {
	l := newSparseRegion(t, testBudget)
	req := commandOf()
	for range 128 {
		req.Requests = append(req.Requests, seekFrom(numbered(0)))
	}
	before := *l.read[1]
	for _, r := range l.propose(req).GetResponses() {
		wantEqual(t, "the key", string(r.GetSeek().GetKey()), numbered(999))
	}
	if touched := *l.read[1] - before; touched > 1000+128*2+2*testBudget {
		t.Errorf("%d keys were touched", touched)
	}
}

func TestALongReadSeesOneStateAndHoldsUpNoOtherCommand(t *testing.T) {
	l := newSparseRegion(t, testBudget)
	long := l.start(1, commandOf(scan("", "", 100)))
	for len(l.stores[1].longReads.waiting) == 0 {
		l.handleReady(1)
	}
	write := l.start(1, commandOf(put(numbered(0), "new"), put(numbered(4500), "new")))
	short := l.start(1, commandOf(seekFrom(numbered(998))))
	for len(*write) == 0 || len(*short) == 0 {
		l.handleReady(1)
	}
	if len(*long) > 0 {
		t.Fatal("the other commands have waited for the long read")
	}
	l.run(1)
	wantEqual(t, "the pairs", len((*long)[0].GetResponses()[0].GetScan().GetPairs()), 5)
}

func TestTooManyLongReadsAreRefusedAndAStopEndsTheOthers(t *testing.T) {
	l := newSparseRegion(t, testBudget)
	var last *[]*response
	first := l.start(1, commandOf(scan("", "", 100)))
	for range longReadsMax {
		last = l.start(1, commandOf(scan("", "", 100)))
	}
	for len(*last) == 0 {
		l.count(1, func() { l.handleReady(1) })
	}
	l.wantFewTouched("many reads")
	wantEqual(t, "the limit", (*last)[0].GetHeader().GetError().GetServerIsBusy().GetLimit(), raftcmdpb.LongReadsLimit)
	l.stores[1].Stop()
	if len(*first) != 1 || (*first)[0].GetHeader().GetError().GetStoreStopped() == nil {
		t.Errorf("the responses are %v", *first)
	}
}

// Raft stops returning entries if a Ready has not taken all that are committed.
func TestAnEntryThatPausesIsAppliedAlthoughMoreWaitBehindIt(t *testing.T) {
	l := newSparseRegion(t, testBudget)
	l.start(1, commandOf(put("a", "1"), seekFrom(numbered(0))))
	for range 10 {
		l.start(1, commandOf(put("a", strings.Repeat("v", 1<<20))))
	}
	l.propose(commandOf(put("a", "2")))
}

func TestARegionOfDeletedKeysIsMeasuredListedSentAndDestroyedInSteps(t *testing.T) {
	l := newSparseRegion(t, testBudget)
	s := l.stores[1]
	var bytes uint64
	for done := false; !done; l.run(1) {
		l.count(1, func() { bytes, done = s.MeasureSize(1, true) })
	}
	wantEqual(t, "the size", bytes, uint64(5*len("zkey00999revision1")))
	l.count(1, func() {
		wantEqual(t, "the listing's error", s.VisitPairs(1, func(_, _ []byte, _ uint64) bool { return true }), ErrTooManyDeletedKeys)
	})

	chunks := 0
	l.drop = func(m Message) bool { // so that chunks are sent again
		if m.Extra != nil && m.ToStore == 2 {
			chunks++
		}
		return m.Extra != nil && m.ToStore == 2 && chunks%10 == 0
	}
	l.changePeer(addLearner)
	l.run(200)
	pairs := 0
	must(t, l.engines[2].Ascend([]byte{dataPrefix}, nil, func(_, _ []byte) bool { pairs++; return true }))
	wantEqual(t, "the pairs on S2", pairs, 5)
	l.drop = func(Message) bool { return false }
	l.changePeer(remove)
	l.run(10)
	l.wantFewTouched("a snapshot and a removal")
}
