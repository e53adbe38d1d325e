package main

import (
	"cmp"
	"fmt"
	"runtime"
	"time"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
)

// printRegions measures the cost of many regions: commands, ticks of idle regions, and the snapshot of a large region.
func printRegions(rounds int, length time.Duration) {
	fmt.Printf("\n%-66s %12s\n", "many regions, five stores in one process, "+native, "median")
	// compare prints a figure for each number of regions, and its ratio to that for one region.
	compare := func(what, format string, counts []int, measure func(regions int) float64) {
		var one float64
		for _, regions := range counts {
			value := medianOf(rounds, func() float64 { return measure(regions) })
			one = cmp.Or(one, value)
			fmt.Printf("%-66s "+format+" %10.2f×\n", fmt.Sprintf(what, regions), value, value/one)
		}
	}
	busy, idle := []int{1, 16, 256}, []int{1, 100, 1_000, 10_000}
	compare("%d regions, 16 commands waiting in each (commands/s)", "%12.0f", busy, func(n int) float64 { return proposals(n, 16*n, length) })
	compare("%d regions, 256 commands waiting in all (commands/s)", "%12.0f", busy, func(n int) float64 { return proposals(n, 256, length) })
	compare("a tick of a store with %d idle regions that sleep (µs)", "%12.2f", idle, func(n int) float64 { return tickCost(n, 30) })
	compare("a tick of a store with %d idle regions that never sleep (µs)", "%12.2f", idle, func(n int) float64 { return tickCost(n, 0) })
	fmt.Println("targets: commands/s do not fall with more regions; a tick with 1,000 sleeping regions takes at most 20 times as long as with one")

	took, _ := snapshot(false)
	_, peak := snapshot(true)
	chunk := float64(store.DefaultConfig().Limits.SnapshotChunkBytes)
	fmt.Printf("%-66s %12d\n", "a 64 MiB region's snapshot, encoded, sent, written and taken (ms)", took.Milliseconds())
	fmt.Printf("%-66s %12.2f %10s\n", "its peak memory besides both engines, in chunks of 1 MiB", float64(peak)/chunk, "wanted 2")
}

// proposals keeps a number of puts in progress, spread over the regions, and returns how many complete per second.
func proposals(regions, waiting int, length time.Duration) float64 {
	f := newStoreCluster(5, 5, 0)
	f.split(regions)
	var puts, done uint64
	propose := func() {
		for i := range waiting {
			puts++
			key := fmt.Appendf(regionPrefix(i%regions), "-%d", puts%1000)
			f.stores[0].Propose(command(sim.Put(key, fmt.Appendf(nil, "value-%d", puts))), func(r *raftcmdpb.RaftCommandResponse) {
				if r.GetHeader().GetError() == nil {
					done++
				}
			})
		}
		if f.runUntilIdle(); done != puts {
			failf("%d of %d puts were answered", done, puts)
		}
	}
	propose()
	return perSecond(length, propose, func() uint64 { return done })
}

// tickCost returns the cost in microseconds of one tick of a store that leads idle regions with three members, including the
// work that the tick causes.
func tickCost(regions, sleepTicks int) float64 {
	f := newStoreCluster(3, 3, sleepTicks)
	f.split(regions)
	for range 3 * max(sleepTicks, 10) {
		f.tick()
	}
	runtime.GC()
	const ticks = 60
	var spent time.Duration
	for range ticks {
		f.now += tickMicros
		for _, s := range f.stores[1:] {
			s.Tick()
		}
		began := time.Now()
		f.stores[0].Tick()
		f.processReady(0)
		spent += time.Since(began)
		f.runUntilIdle()
	}
	return float64(spent.Nanoseconds()) / ticks / 1000
}

const (
	snapshotBytes = 64 << 20
	// With its revision, a value takes exactly 16 KiB. Otherwise Go would round up its allocation, which would count as the
	// snapshot's memory.
	valueBytes = 16<<10 - 8
)

// snapshot sends a region of 64 MiB to a new store, with every message encoded and decoded, and returns how long that takes. With
// measured, it returns instead the peak of live memory beyond what both engines hold in the end.
func snapshot(measured bool) (took time.Duration, peak int64) {
	f := newStoreCluster(2, 1, store.DefaultConfig().HibernateAfterTicks)
	for i := range snapshotBytes / valueBytes {
		f.call(command(sim.Put(fmt.Appendf(nil, "k%05d", i), make([]byte, valueBytes))))
	}
	f.admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}})
	// Another write causes a sync. Until then, the engine keeps what was compacted.
	f.call(command(sim.Delete([]byte("nothing"))))
	before := liveBytes()
	f.transport = func(m store.Message) store.Message {
		arrived := &raftserverpb.RaftMessage{}
		must(proto.Unmarshal(mustGet(proto.Marshal(mustGet(m.Encode()))), arrived))
		if measured && arrived.GetSnapshotChunk() != nil {
			// Data that the receiver's engine already holds does not count.
			peak = max(peak, liveBytes()-before-int64(arrived.GetSnapshotChunk().GetBytesDone())+int64(chunkBytes(arrived)))
		}
		return mustGet(store.Decode(arrived))
	}
	began := time.Now()
	f.admin(&raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: &raftcmdpb.ChangePeersRequest{
		Changes: []*raftcmdpb.PeerChange{{Type: raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, Peer: &metapb.Peer{StoreId: 2}}}}}})
	for ticks := 0; !hasAllData(f.stores[1]); ticks++ {
		if ticks > 20 {
			failf("S2 has no snapshot after %d ticks", ticks)
		}
		f.tick()
	}
	return time.Since(began), peak
}

// hasAllData reports whether a store has received the whole region.
func hasAllData(s *store.Store) bool {
	pairs := 0
	_ = s.VisitPairs(1, func(_, _ []byte, _ uint64) bool { pairs++; return true })
	return pairs == snapshotBytes/valueBytes
}

func chunkBytes(m *raftserverpb.RaftMessage) int {
	n := 0
	for _, p := range m.GetSnapshotChunk().GetPairs() {
		n += len(p.GetKey()) + len(p.GetValue())
	}
	return n
}
