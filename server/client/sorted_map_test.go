package client_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/backup"
)

var (
	mapSeed   = flag.Uint64("map-seed", 1, "the seed of the comparison with a sorted map")
	mapRounds = flag.Int("map-rounds", 5, "its rounds, each with a split and a crash")
)

const (
	mapStores          = 3
	operationsPerRound = 60
	// These are more than one page of a scan holds, by number and by size.
	manyPairs, largestPairs = 300, 6
)

// The seed fixes the operations and the faults. How they interleave within a round is up to the
// machine, and changes no expected result.
func TestALiveClusterBehavesLikeASortedMap(t *testing.T) {
	skip.UnderRace(t) // The detector takes so long over each large value that the stores keep electing leaders.
	t.Logf("to repeat: .ci/go-test ./server/client -run %s -map-seed %d -map-rounds %d",
		t.Name(), *mapSeed, *mapRounds)
	stores, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores:  mapStores,
		DataDir: t.TempDir(),
		Timing:  cluster.Timing{BaseTick: 30 * time.Millisecond},
	})
	must(t, err)
	t.Cleanup(func() { must(t, stores.Close()) })
	cfg := client.Config{Endpoints: stores.Endpoints(), AttemptTimeout: 2 * time.Second}
	m := &mapComparison{
		t:         t,
		random:    rand.New(rand.NewPCG(*mapSeed, 0)),
		stores:    stores,
		c:         open(t, cfg),
		operator:  open(t, cfg),
		want:      map[string]string{},
		splitKeys: map[string]bool{},
	}
	m.session = m.c.NewSession()
	defer m.logPeersAfterFailure()
	m.fill()
	for round := 0; round < *mapRounds && !t.Failed(); round++ {
		m.scanAll()
		m.playRound()
	}
	m.scanAll()
	m.export()
}

// mapComparison gives a cluster and a map the same operations. What it expects follows from Go's
// comparison of strings alone, and knows nothing of pages or regions.
type mapComparison struct {
	t       *testing.T
	random  *rand.Rand
	stores  *cluster.Embedded
	c       *client.Client
	session *client.Session
	// operator splits the regions, so that c has to find out about them.
	operator *client.Client

	want      map[string]string
	splitKeys map[string]bool
}

func oneOf[T any](m *mapComparison, all ...T) T { return all[m.random.IntN(len(all))] }

// operationTimeout only ends a test that hangs. A scan reads megabytes, which takes long on a busy machine.
const operationTimeout = 3 * time.Minute

func (m *mapComparison) ctx() context.Context {
	ctx, cancel := context.WithTimeout(m.t.Context(), operationTimeout)
	m.t.Cleanup(cancel)
	return ctx
}

// key draws from few keys, so that operations meet, and many of which are neighbours.
func (m *mapComparison) key() string {
	key := oneOf(m, "\x00", "a", "b", "\xff") + oneOf(m, "", "\x00", "\xff")
	length := oneOf(m, len(key), len(key), sizes.KeyBytesMax-1, sizes.KeyBytesMax, sizes.KeyBytesMax)
	return key + strings.Repeat(oneOf(m, "\x00", "\xff"), length-len(key))
}

func (m *mapComparison) bound() string { return oneOf(m, "", m.key(), m.key()) }

func (m *mapComparison) value() string {
	const largestOneIn = 30
	if m.random.IntN(largestOneIn) == 0 {
		return m.largestValue()
	}
	return oneOf(m, "", fmt.Sprint(m.random.Uint32()))
}

func (m *mapComparison) largestValue() string {
	end := fmt.Sprint(m.random.Uint32())
	return strings.Repeat("v", sizes.ValueBytesMax-len(end)) + end
}

func (m *mapComparison) readMode() raftcmdpb.ReadMode {
	return oneOf(m, raftcmdpb.ReadMode_READ_MODE_READ_INDEX, raftcmdpb.ReadMode_READ_MODE_LOG)
}

// do executes a command through the client or the session.
func (m *mapComparison) do(requests ...*raftcmdpb.Request) *raftcmdpb.Response {
	command := commandOf(requests...)
	command.Header = &raftcmdpb.RequestHeader{ReadMode: m.readMode()}
	response, err := oneOf(m, m.c.Do, m.session.Do)(m.ctx(), command)
	must(m.t, err)
	for _, r := range requests {
		if p := r.GetPut(); p != nil {
			m.want[string(p.GetKey())] = string(p.GetValue())
		}
	}
	return response.GetResponses()[0]
}

func (m *mapComparison) fill() {
	puts := []*raftcmdpb.Request{put(longestKey(""), "")}
	for i := range manyPairs {
		puts = append(puts, put(longestKey(fmt.Sprint("a", i)), ""))
	}
	for part := range slices.Chunk(puts, sizes.RequestsMax) {
		m.do(part...)
	}
	for i := range largestPairs {
		m.do(put(longestKey(fmt.Sprint("b", i)), m.largestValue()))
	}
}

// playRound splits a region and crashes a store while operations go on.
func (m *mapComparison) playRound() {
	var faults sync.WaitGroup
	defer faults.Wait()
	start := func(fault func() error) {
		faults.Go(func() {
			if err := fault(); err != nil {
				m.t.Error(err)
			}
		})
	}
	splitKey, splitAt := m.key(), m.random.IntN(operationsPerRound)
	storeID, crashAt := 1+m.random.Uint64N(mapStores), m.random.IntN(operationsPerRound)
	for i := range operationsPerRound {
		if i == splitAt && !m.splitKeys[splitKey] {
			m.splitKeys[splitKey] = true
			start(func() error {
				_, _, err := m.operator.Split(m.ctx(), []byte(splitKey))
				return err
			})
		}
		if i == crashAt {
			start(func() error { return m.stores.Crash(storeID) })
		}
		oneOf(m, m.swap, m.swap, m.delete, m.putIf, m.readAndPutIf, m.seek, m.scanSome)()
	}
	faults.Wait()
	must(m.t, m.stores.Restart(storeID))
}

// lookUp returns the map's value, or nil if there is none.
func (m *mapComparison) lookUp(key string) []byte {
	if value, exists := m.want[key]; exists {
		return []byte(value)
	}
	return nil
}

func sameValue(a, b []byte) bool { return (a == nil) == (b == nil) && bytes.Equal(a, b) }

func (m *mapComparison) require(holds bool, operation, key string) {
	m.t.Helper()
	if !holds {
		m.t.Fatalf("%s at %.8q (%d bytes) differs from the map", operation, key, len(key))
	}
}

// swap would read its own value if it were applied twice.
func (m *mapComparison) swap() {
	key := m.key()
	before := m.lookUp(key)
	got := m.do(get(key), put(key, m.value())).GetGet()
	m.require(got.GetFound() == (before != nil) && sameValue(got.GetValue(), before), "a swap", key)
}

func (m *mapComparison) delete() {
	key := m.key()
	found, err := m.c.Delete(m.ctx(), []byte(key))
	must(m.t, err)
	m.require(found == (m.lookUp(key) != nil), "a delete", key)
	delete(m.want, key)
}

func (m *mapComparison) putIf() { m.putExpecting(m.key(), oneOf(m, nil, []byte{}, []byte("other"))) }

func (m *mapComparison) readAndPutIf() {
	key := m.key()
	value, found, err := m.c.Get(m.ctx(), []byte(key), m.readMode())
	must(m.t, err)
	m.require(found == (value != nil) && sameValue(value, m.lookUp(key)), "a get", key)
	m.putExpecting(key, value)
}

func (m *mapComparison) putExpecting(key string, expected []byte) {
	before, value := m.lookUp(key), m.value()
	failed, err := m.c.PutIf(m.ctx(), []byte(key), []byte(value), expected)
	must(m.t, err)
	m.require((failed == nil) == sameValue(before, expected), "a conditional put", key)
	if failed == nil {
		m.want[key] = value
	} else {
		m.require(sameValue(failed.GetValue(), before), "a failed compare", key)
	}
}

func (m *mapComparison) keysBetween(start, end string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(m.want)), func(key string) bool {
		return key < start || end != "" && key >= end
	})
}

func (m *mapComparison) seek() {
	start, first := m.bound(), ""
	if keys := m.keysBetween(start, ""); len(keys) > 0 {
		first = keys[0]
	}
	got := m.do(seekAt(start)).GetSeek()
	m.require(got.GetFound() == (first != "") && string(got.GetKey()) == first, "a seek", start)
	m.require(sameValue(got.GetValue(), m.lookUp(first)), "a seek's value", start)
}

func (m *mapComparison) scanSome() {
	start, end := m.bound(), m.bound()
	count := len(m.keysBetween(start, end))
	limit := max(1, oneOf(m, 1, 3, count-1, count, count+1))
	m.scan(start, end, limit, oneOf(m, false, true))
}

func (m *mapComparison) scanAll() {
	m.scan("", "", len(m.want), false)
	m.scan("", "", len(m.want), true)
}

func (m *mapComparison) scan(start, end string, limit int, reverse bool) {
	keys := m.keysBetween(start, end)
	if reverse {
		slices.Reverse(keys)
	}
	r := client.Range{Start: []byte(start), End: []byte(end), Limit: limit, Reverse: reverse}
	pairs, more, err := m.c.Scan(m.ctx(), r, m.readMode())
	must(m.t, err)
	what := fmt.Sprintf("a scan of %d keys before %.8q (reverse: %v)", limit, end, reverse)
	m.require(slices.Equal(keysIn(pairs), keys[:min(limit, len(keys))]), what, start)
	m.require(more == (len(keys) > limit), "the end of "+what, start)
	for i, pair := range pairs {
		m.require(sameValue(pair.GetValue(), m.lookUp(keys[i])), "a value of "+what, keys[i])
	}
}

// export compares a backup with the map, and imports it again, which must change nothing.
func (m *mapComparison) export() {
	scratch, err := os.Create(filepath.Join(m.t.TempDir(), "scratch"))
	must(m.t, err)
	defer scratch.Close()
	var file bytes.Buffer
	_, err = backup.Export(m.ctx(), m.c, "test", nil, &file, scratch, func(backup.Totals) {})
	must(m.t, err)
	got := map[string]string{}
	_, _, err = backup.Read(bytes.NewReader(file.Bytes()), func(key, value []byte) error {
		got[string(key)] = string(value)
		return nil
	})
	must(m.t, err)
	m.require(maps.Equal(got, m.want), "an export", "")
	imported, err := backup.Import(m.ctx(), m.c, &file, false, func(backup.Imported) {})
	must(m.t, err)
	m.require(imported.Unchanged == uint64(len(m.want)), "an import", "")
}

// logPeersAfterFailure shows whether a command has failed because its region had no leader.
func (m *mapComparison) logPeersAfterFailure() {
	if !m.t.Failed() {
		return
	}
	regions, err := m.operator.Regions(m.ctx())
	must(m.t, err)
	for _, r := range regions {
		for id := uint64(1); id <= mapStores; id++ {
			response, err := m.operator.DoOnStore(m.ctx(), id, &raftcmdpb.RaftCommandRequest{
				Header: &raftcmdpb.RequestHeader{RegionId: r.Region.GetId()},
				Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_PEER},
			})
			status := response.GetStatus()
			d := status.GetDetail()
			m.t.Logf("region %d on S%d: leader S%d, term %d, applied %d of %d, progress %v, error: %v",
				r.Region.GetId(), id, status.GetLeader().GetStoreId(),
				d.GetTerm(), d.GetApplied(), d.GetLastIndex(), d.GetProgress(), err)
		}
	}
}
