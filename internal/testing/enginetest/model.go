package enginetest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftplay/core/engine"
)

// Keys are few and share prefixes, so that operations collide. They include the empty key and bytes at both ends of the
// order.
var Keys = []string{"", "\x00", "\x00\x00", "a", "a\x00", "aa", "ab", "b", "ba", "c", "z", "\x7f", "\x80", "\xff", "\xff\xff"}

// RandomKey returns one of Keys.
func RandomKey(rng *rand.Rand) string { return Keys[rng.IntN(len(Keys))] }

// RandomEnd returns one of Keys as the end of a range, which is never empty. It may be before the range's start.
func RandomEnd(rng *rand.Rand) string { return Keys[1+rng.IntN(len(Keys)-1)] }

// DeleteRange deletes the keys in [from, to) from a map.
func DeleteRange(pairs map[string]string, from, to string) {
	maps.DeleteFunc(pairs, func(key, _ string) bool { return from <= key && key < to })
}

// Model is a simple reference implementation of an engine. It has the current pairs, and those that a crash may leave.
type Model struct {
	Now map[string]string
	// before has the pairs before each batch that is not synced, and bytes the sizes of those batches.
	before []map[string]string
	bytes  []int
}

// NewModel returns an empty model.
func NewModel() *Model { return &Model{Now: map[string]string{}} }

// Sync makes everything written so far durable.
func (m *Model) Sync() { m.before, m.bytes = nil, nil }

// Crash keeps the first batches that are not synced, and returns how many bytes are lost.
func (m *Model) Crash(keep int) (lost int) {
	if keep < len(m.before) {
		m.Now = m.before[keep]
		for _, bytes := range m.bytes[keep:] {
			lost += bytes
		}
	}
	m.Sync()
	return lost
}

// CrashTo is Crash for an engine that decides itself how many batches to keep, which follows from the remaining pairs. It
// returns an error if they are not a prefix of what was written that includes everything synced.
func (m *Model) CrashTo(left map[string]string) (kept int, err error) {
	states := append(slices.Clone(m.before), m.Now)
	for kept, pairs := range slices.Backward(states) {
		if maps.Equal(left, pairs) {
			m.Crash(kept)
			return kept, nil
		}
	}
	return 0, fmt.Errorf("a crash left %q, which is none of the states since the last sync: %q", left, states)
}

// Unsynced returns what a crash that keeps no unsynced batch would lose.
func (m *Model) Unsynced() (batches, bytes int) {
	for _, b := range m.bytes {
		bytes += b
	}
	return len(m.bytes), bytes
}

// Write writes a random batch to the engine and the model. It may contain a key twice.
func (m *Model) Write(t *testing.T, e engine.Engine, rng *rand.Rand) {
	t.Helper()
	if err := e.Write(m.Batch(t, rng)); err != nil {
		t.Fatal(err)
	}
}

// Batch returns a random batch and writes it to the model.
func (m *Model) Batch(t *testing.T, rng *rand.Rand) *engine.Batch {
	t.Helper()
	b, size, before := &engine.Batch{}, 0, maps.Clone(m.Now)
	ops := rng.IntN(5)
	for range ops {
		key := RandomKey(rng)
		size += len(key)
		if rng.IntN(8) == 0 {
			to := RandomEnd(rng)
			size += len(to)
			b.DeleteRange([]byte(key), []byte(to))
			DeleteRange(m.Now, key, to)
			continue
		}
		if rng.IntN(3) == 0 {
			b.Delete([]byte(key))
			delete(m.Now, key)
			continue
		}
		value := strings.Repeat("v", rng.IntN(3)) + fmt.Sprint(rng.IntN(100))
		size += len(value)
		b.Put([]byte(key), []byte(value))
		m.Now[key] = value
	}
	if b.Len() != ops || b.SizeBytes() != size {
		t.Fatalf("the batch reports %d operations of %d bytes, want %d of %d", b.Len(), b.SizeBytes(), ops, size)
	}
	if ops > 0 {
		m.before, m.bytes = append(m.before, before), append(m.bytes, size)
	}
	return b
}

// Pairs returns all pairs.
func Pairs(t *testing.T, r engine.Reader) map[string]string {
	t.Helper()
	pairs := map[string]string{}
	if err := r.Ascend(nil, nil, func(key, value []byte) bool { pairs[string(key)] = string(value); return true }); err != nil {
		t.Fatal(err)
	}
	return pairs
}

// Compare reads from a reader in all ways and compares the results with the expected pairs.
func Compare(t *testing.T, what string, r engine.Reader, want map[string]string, rng *rand.Rand) {
	t.Helper()
	key := RandomKey(rng)
	value, found, err := r.Get([]byte(key))
	if wantValue, wantFound := want[key]; err != nil || found != wantFound || string(value) != wantValue {
		t.Fatalf("%s: get %q gives %q, %v, %v; want %q, %v", what, key, value, found, err, wantValue, wantFound)
	}
	from, to, limit := RandomKey(rng), RandomKey(rng), 1+rng.IntN(len(Keys)+1)
	if rng.IntN(3) == 0 {
		from, to = "", ""
	}
	var expected []string
	for _, key := range slices.Sorted(maps.Keys(want)) {
		if key >= from && (to == "" || key < to) {
			expected = append(expected, key+"="+want[key])
		}
	}
	// Format the pairs only after the iteration: returned slices must stay valid.
	read := func(ascend func(from, to []byte, visit func(key, value []byte) bool) error) string {
		var got [][2][]byte
		if err := ascend([]byte(from), []byte(to), func(key, value []byte) bool {
			got = append(got, [2][]byte{key, value})
			return len(got) < limit
		}); err != nil {
			t.Fatal(err)
		}
		var pairs []string
		for _, pair := range got {
			pairs = append(pairs, fmt.Sprintf("%s=%s", pair[0], pair[1]))
		}
		return fmt.Sprintf("%q", pairs)
	}
	// A walk that pauses wherever it can must find the same.
	inSteps := func(reverse bool) func(from, to []byte, visit func(key, value []byte) bool) error {
		return func(from, to []byte, visit func(key, value []byte) bool) (err error) {
			walk := engine.Walk{From: from, To: to, Reverse: reverse}
			for paused := true; paused && err == nil; {
				paused, err = walk.Continue(r, new(0), visit)
			}
			return err
		}
	}
	if read(inSteps(false)) != read(r.Ascend) || read(inSteps(true)) != read(r.Descend) {
		t.Fatalf("%s: a walk over [%q, %q) finds %s, and in reverse %s", what, from, to, read(inSteps(false)), read(inSteps(true)))
	}
	if got, want := read(r.Ascend), fmt.Sprintf("%q", expected[:min(limit, len(expected))]); got != want {
		t.Fatalf("%s: ascending [%q, %q), at most %d: got %s, want %s", what, from, to, limit, got, want)
	}
	slices.Reverse(expected)
	if got, want := read(r.Descend), fmt.Sprintf("%q", expected[:min(limit, len(expected))]); got != want {
		t.Fatalf("%s: descending [%q, %q), at most %d: got %s, want %s", what, from, to, limit, got, want)
	}
}
