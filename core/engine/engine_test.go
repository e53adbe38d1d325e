package engine_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"raftplay/core/engine"
	"raftplay/internal/testing/enginetest"
)

const pkg = "./core/engine"

// exercise runs random operations on a Memory and returns a transcript of its states.
func exercise(t *testing.T, rng *rand.Rand) string {
	e := engine.NewMemory()
	var transcript strings.Builder
	enginetest.Exercise(t, rng, enginetest.Subject{
		Engine: e,
		Crash: func(m *enginetest.Model) engine.Engine {
			keep := rng.IntN(3)
			if got, want := e.Crash(keep), m.Crash(keep); got != want {
				t.Fatalf("a crash that keeps %d batches lost %d bytes, want %d", keep, got, want)
			}
			return e
		},
		Check: func(step int, m *enginetest.Model) {
			wantBatches, wantBytes := m.Unsynced()
			if batches, bytes := e.Unsynced(); batches != wantBatches || bytes != wantBytes {
				t.Fatalf("step %d: a crash would lose %d batches of %d bytes, want %d of %d", step, batches, bytes, wantBatches, wantBytes)
			}
			fmt.Fprintln(&transcript, e)
		},
	}, 300)
	return transcript.String()
}

func TestMemoryMatchesTheModelThroughWritesAndCrashes(t *testing.T) {
	seeds := uint64(12)
	if testing.Short() {
		seeds = 3
	}
	enginetest.Seeds(t, pkg, seeds, func(t *testing.T, rng *rand.Rand) { exercise(t, rng) })
}

func TestMemoryIsDeterministic(t *testing.T) {
	if a, b := exercise(t, rand.New(rand.NewPCG(5, 5))), exercise(t, rand.New(rand.NewPCG(5, 5))); a != b {
		t.Fatalf("the same operations gave two histories:\n%s\n%s", a, b)
	}
}

func TestDurableReturnsWhatACrashWouldLeaveAndChangesNothing(t *testing.T) {
	m := engine.NewMemory()
	write := func(key, value string) {
		b := &engine.Batch{}
		b.Put([]byte(key), []byte(value))
		if err := m.Write(b); err != nil {
			t.Fatal(err)
		}
	}
	write("a", "synced")
	if err := m.Sync(); err != nil {
		t.Fatal(err)
	}
	write("a", "written")
	write("b", "written")

	durable := m.Durable()
	if a, _, _ := durable.Get([]byte("a")); string(a) != "synced" {
		t.Errorf("a crash would leave a = %s", a)
	}
	if _, found, _ := durable.Get([]byte("b")); found {
		t.Error("a crash would leave b")
	}
	if a, _, _ := m.Get([]byte("a")); string(a) != "written" {
		t.Errorf("now a = %s", a)
	}
	if batches, _ := m.Unsynced(); batches != 2 {
		t.Errorf("now %d batches are unsynced, not 2", batches)
	}
}

func TestCrashLosesExactlyWhatWasNotSynced(t *testing.T) {
	e := engine.NewMemory()
	write := func(fill func(*engine.Batch)) {
		b := &engine.Batch{}
		fill(b)
		if err := e.Write(b); err != nil {
			t.Fatal(err)
		}
	}
	write(func(b *engine.Batch) { b.Put([]byte("kept"), []byte("1")); b.Put([]byte("changed"), []byte("1")) })
	if err := e.Sync(); err != nil {
		t.Fatal(err)
	}
	write(func(b *engine.Batch) { b.Put([]byte("changed"), []byte("2")); b.Put([]byte("new"), []byte("2")) })
	write(func(b *engine.Batch) {
		b.Delete([]byte("kept"))
		b.Put([]byte("kept"), []byte("3"))
		b.Delete([]byte("kept"))
		b.Delete([]byte("was never there"))
	})
	if got := fmt.Sprint(e); got != "2 keys, 2 batches not synced" {
		t.Fatalf("before the crash: %s", got)
	}
	for range 2 { // the second crash loses nothing
		e.Crash(0)
		got := ""
		if err := e.Ascend(nil, nil, func(key, value []byte) bool { got += fmt.Sprintf("%s=%s ", key, value); return true }); err != nil {
			t.Fatal(err)
		}
		if got != "changed=1 kept=1 " {
			t.Fatalf("after the crash: %s", got)
		}
	}
}

func TestATornBatchLeavesTheFirstHalfOfItsOperations(t *testing.T) {
	for keep, want := range []string{"a=1 ", "a=2 b=1 ", "a=2 b=2 c=3 "} {
		e := engine.NewMemory()
		for i, keys := range []string{"ab", "ab", "cd"} {
			b := &engine.Batch{}
			for _, key := range keys {
				b.Put([]byte{byte(key)}, fmt.Append(nil, i+1))
			}
			if err := e.Write(b); err != nil {
				t.Fatal(err)
			}
		}
		if lost := e.CrashTorn(keep); lost != 4*(3-keep) {
			t.Errorf("keeping %d batches lost %d bytes, want %d", keep, lost, 4*(3-keep))
		}
		got := ""
		if err := e.Ascend(nil, nil, func(key, value []byte) bool { got += fmt.Sprintf("%s=%s ", key, value); return true }); err != nil {
			t.Fatal(err)
		}
		if got != want {
			t.Errorf("keeping %d batches and an operation leaves %s, want %s", keep, got, want)
		}
		if batches, _ := e.Unsynced(); batches != 0 {
			t.Errorf("what a crash left is not durable: %d batches", batches)
		}
	}
}

func TestCorruptionChangesAValueForGood(t *testing.T) {
	e := engine.NewMemory()
	b := &engine.Batch{}
	b.Put([]byte("a"), []byte("1"))
	if err := e.Write(b); err != nil {
		t.Fatal(err)
	}
	if err := e.Sync(); err != nil {
		t.Fatal(err)
	}
	snapshot := e.Snapshot()
	e.Corrupt([]byte("a"), []byte("x"))
	e.Corrupt([]byte("b"), []byte("x"))
	e.Crash(0)
	if got := fmt.Sprint(e); got != "1 keys, 0 batches not synced" {
		t.Errorf("the engine has %s", got)
	}
	for reader, want := range map[engine.Reader]string{e: "x", snapshot: "1"} {
		if value, found, _ := reader.Get([]byte("a")); !found || string(value) != want {
			t.Errorf("a reads %q, %v, want %q", value, found, want)
		}
	}
}

func TestAnOverlayReadsAsIfItsWritesWereInTheBase(t *testing.T) {
	enginetest.Seeds(t, pkg, 12, func(t *testing.T, rng *rand.Rand) {
		base, m := engine.NewMemory(), enginetest.NewModel()
		for range 6 {
			m.Write(t, base, rng)
		}
		o, want := engine.NewOverlay(base), maps.Clone(m.Now)
		for step := range 200 {
			key := enginetest.RandomKey(rng)
			switch n := rng.IntN(12); {
			case n < 6:
				value := fmt.Sprint(step)
				o.Put([]byte(key), []byte(value))
				want[key] = value
			case n < 10:
				o.Delete([]byte(key))
				delete(want, key)
			case n == 11:
				to := enginetest.RandomEnd(rng)
				o.DeleteRange([]byte(key), []byte(to))
				enginetest.DeleteRange(want, key, to)
			case n == 10:
				o.Reset()
				m.Write(t, base, rng)
				want = maps.Clone(m.Now)
			}
			enginetest.Compare(t, fmt.Sprintf("step %d", step), o, want, rng)
			enginetest.Compare(t, fmt.Sprintf("step %d, base", step), base, m.Now, rng)
		}
	})
}

func TestBatchesAreVisitedInOrderAndTheLastWins(t *testing.T) {
	b := &engine.Batch{}
	b.Put([]byte("a"), []byte("1"))
	b.Delete([]byte("a"))
	b.DeleteRange([]byte("a"), []byte("b"))
	b.Put([]byte("a"), []byte("2"))
	visited := ""
	b.Visit(func(key, value []byte) { visited += fmt.Sprintf("%s=%s ", key, value) }, func(key []byte) { visited += fmt.Sprintf("-%s ", key) },
		func(from, to []byte) { visited += fmt.Sprintf("-[%s,%s) ", from, to) })
	if visited != "a=1 -a -[a,b) a=2 " {
		t.Fatalf("visited %s", visited)
	}
	e := engine.NewMemory()
	if err := e.Write(b); err != nil {
		t.Fatal(err)
	}
	if value, found, _ := e.Get([]byte("a")); !found || string(value) != "2" {
		t.Fatalf("a is %q, %v", value, found)
	}
}

func TestAnOverlayVisitsTheLastWriteOfEachKeyInOrder(t *testing.T) {
	for _, readBetween := range []bool{false, true} {
		o := engine.NewOverlay(engine.NewMemory())
		for i := range 100 {
			o.Put([]byte{"dcba"[i%4]}, fmt.Append(nil, i))
		}
		if readBetween {
			_, _, _ = o.Get([]byte("a"))
		}
		o.Delete([]byte("b"))
		o.Put([]byte("c"), nil)
		got := ""
		o.VisitWrites(func(key, value []byte) { got += fmt.Sprintf("%s=%s,%t ", key, value, value != nil) })
		if want := "a=99,true b=,false c=,true d=96,true "; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
