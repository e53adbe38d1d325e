package check

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/generate"
)

func TestRewindRestoresExactState(t *testing.T) {
	for seed := uint64(1); seed <= 8; seed++ {
		if testing.Short() && seed != 2 && seed != 5 {
			continue
		}
		rng := rand.New(rand.NewPCG(seed, 1))
		run := generate.Busy.Run(seed)
		if seed > 4 {
			run = generate.Regions.Run(seed)
		}
		events := record(t, run)
		if seed%2 == 0 {
			corrupt(events, rng)
		}
		checker := New(func(*sessionpb.Violation) {})
		at := 0
		for range 15 {
			ahead := at + rng.IntN(len(events)-at+1)
			feed(checker, events[at:ahead])
			at = rng.IntN(ahead + 1)
			if !checker.Rewind(uint64(at)) {
				t.Fatalf("exercise %d: no way back to event %d", seed, at)
			}
			straight := New(func(*sessionpb.Violation) {})
			feed(straight, events[:at])
			if got, want := dump(checker), dump(straight); got != want {
				t.Fatalf("exercise %d, rewound from %d to %d:\n%s", seed, ahead, at, difference(got, want))
			}
		}
		if seed%2 == 0 && len(checker.reported) == 0 && at > len(events)/2 {
			t.Errorf("exercise %d: the corrupted events were not reported", seed)
		}
	}
}

func TestRewindTwiceToSameEventRestoresExactState(t *testing.T) {
	events := record(t, generate.Regions.Run(2))
	if testing.Short() {
		events = events[:len(events)/4]
	}
	straight, checker := New(func(*sessionpb.Violation) {}), New(func(*sessionpb.Violation) {})
	for at := range events {
		straight.Event(events[at])
		for range 2 {
			feed(checker, events[checker.seq:min(at+3, len(events))])
			if !checker.Rewind(uint64(at + 1)) {
				t.Fatalf("no way back to event %d", at+1)
			}
		}
		if at%50 == 0 && dump(checker) != dump(straight) {
			t.Fatalf("rewound twice to %d:\n%s", at+1, difference(dump(checker), dump(straight)))
		}
	}
}

func TestMemoryIsBoundedAndRewindReportsIt(t *testing.T) {
	events := record(t, generate.Busy.Run(3))
	checker := New(func(v *sessionpb.Violation) { t.Errorf("unexpected violation: %v", v) })
	checker.indexesMax, checker.chunksMax = 16, 0
	feed(checker, events)
	if n := len(checker.peerUndos.chunks) + len(checker.factUndos.chunks); n > 0 {
		t.Errorf("%d pieces kept, none wanted", n)
	}
	if n := len(checker.regions[1].slots); n > 16 {
		t.Errorf("%d indexes kept, at most 16 wanted", n)
	}
	last := uint64(len(events))
	if !checker.Rewind(last) {
		t.Error("no way back to where it stands")
	}
	if checker.Rewind(1) {
		t.Error("claims a way back to the beginning")
	}
	feed(checker, events[len(events)/2:]) // a checker that starts in the middle reports nothing
	if !checker.Rewind(0) {
		t.Error("the beginning itself is always there")
	}
	feed(checker, events)
}

// corrupt changes random events, so that many checks report violations.
func corrupt(events recording, rng *rand.Rand) {
	for i, e := range events {
		if rng.IntN(10) > 0 {
			continue
		}
		switch b := e.Body.(type) {
		case *sessionpb.Event_Applied:
			events[i] = &sessionpb.Event{Seq: e.Seq, StoreId: e.StoreId, Body: &sessionpb.Event_Applied{Applied: &sessionpb.Applied{
				RegionId: b.Applied.RegionId, Index: b.Applied.Index, Term: b.Applied.Term, Digest: 1}}}
		case *sessionpb.Event_Committed:
			events[i] = &sessionpb.Event{Seq: e.Seq, StoreId: e.StoreId, Body: &sessionpb.Event_Committed{
				Committed: &sessionpb.Committed{RegionId: b.Committed.RegionId, Index: b.Committed.IndexBefore / 2, IndexBefore: b.Committed.IndexBefore}}}
		case *sessionpb.Event_StoreStarted:
			// The store has lost its peers, or its disk was wiped.
			events[i] = &sessionpb.Event{Seq: e.Seq, StoreId: e.StoreId, Body: &sessionpb.Event_StoreStarted{
				StoreStarted: &sessionpb.StoreStarted{Store: &sessionpb.StoreState{Id: e.StoreId, Up: true}, Wiped: i%2 == 0}}}
		case *sessionpb.Event_RoleChanged, *sessionpb.Event_WriteStarted, *sessionpb.Event_Written, *sessionpb.Event_Synced,
			*sessionpb.Event_RegionChanged, *sessionpb.Event_PeerCreated, *sessionpb.Event_PeerDestroyed,
			*sessionpb.Event_SnapshotRestored, *sessionpb.Event_StoreCrashed:
			events[i] = &sessionpb.Event{Seq: e.Seq, StoreId: 1 + e.StoreId%3, Body: e.Body}
		}
	}
}

// dump returns everything that a checker knows.
func dump(checker *Checker) string {
	var lines []string
	for storeID, peers := range checker.stores {
		for _, p := range peers {
			s := p.state
			if s == (peerState{}) {
				continue
			}
			line := fmt.Sprintf("peer %d of S%d in region %d:", s.peerID, storeID, p.region.id)
			for _, at := range []*diskState{s.pendingWrite, s.written, s.durable} {
				if at != nil {
					line += fmt.Sprintf(" on disk %d %d %d %d %d %d%s%s,", at.termSeq, at.term, at.vote, at.commit, at.applied, at.logSeq,
						dumpLog(at.log), dumpRegion(at.meta))
				}
			}
			line += dumpLog(s.log) + dumpRegion(s.meta)
			s.pendingWrite, s.written, s.durable, s.meta, s.log.top = nil, nil, nil, nil, nil
			line += fmt.Sprintf(" %+v", s)
			lines = append(lines, line)
		}
	}
	for id, r := range checker.regions {
		for term, l := range r.leaders {
			lines = append(lines, fmt.Sprintf("region %d term %08d: %v", id, term, l))
		}
		for version, f := range r.regionByVersion {
			lines = append(lines, fmt.Sprintf("region %d version %08d: %d %d %v", id, version, f.seq, f.storeID, f.region))
		}
		for epoch, f := range r.regionByEpoch {
			lines = append(lines, fmt.Sprintf("region %d epoch %v: %d %d %v", id, epoch, f.seq, f.storeID, f.region))
		}
		for key, b := range r.votes {
			line := fmt.Sprintf("region %d ballots of %d in term %d:", id, key.peerID, key.term)
			for ; b != nil; b = b.before {
				line += fmt.Sprintf(" %d for %d", b.seq, b.candidate)
			}
			lines = append(lines, line)
		}
		if r.commit != nil {
			lines = append(lines, fmt.Sprintf("region %d commit %+v", id, *r.commit))
		}
		if len(r.slots) > 0 {
			lines = append(lines, fmt.Sprintf("region %d: base %d, %d facts", id, r.base, r.facts))
		}
		for i, s := range r.slots {
			lines = append(lines, fmt.Sprintf("region %d index %08d: %v %v %v", id, r.base+uint64(i), s.first, s.others, s.applied))
		}
	}
	lines = append(lines, fmt.Sprint("begun ", checker.runStartedSeq))
	for _, v := range checker.reported {
		lines = append(lines, fmt.Sprint(v))
	}
	slices.SortFunc(lines, cmp.Compare)
	return strings.Join(lines, "\n")
}

func dumpLog(l logTerms) string {
	line := fmt.Sprintf(" log to %d:", l.last)
	for run := l.top; run != nil; run = run.below {
		line += fmt.Sprintf(" %d@%d", run.term, run.from)
	}
	return line
}

func dumpRegion(s *regionMeta) string {
	if s == nil {
		return ""
	}
	return fmt.Sprintf(" shape %s since %d", s, s.seq)
}

func difference(got, want string) string {
	g, w := strings.Split(got, "\n"), strings.Split(want, "\n")
	for i := range min(len(g), len(w)) {
		if g[i] != w[i] {
			return fmt.Sprintf("got  %s\nwant %s", g[i], w[i])
		}
	}
	return fmt.Sprintf("%d lines, want %d", len(g), len(w))
}

func TestWithoutRewindViolationsAreFoundAndGoingBackIsRefused(t *testing.T) {
	c := newHarness(t)
	c.DisableRewind()
	first := c.leads(1, 1)
	second := c.leads(2, 1)
	c.expectViolation(electionSafety, "term 1", first, second)
	if c.Rewind(first) {
		t.Error("the checker claims to have gone back")
	}
}
