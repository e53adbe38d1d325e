package node

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// benchmarkPropose measures clients that write 128 bytes each, one write after the other, to three stores in one process. A sync
// takes syncTime. Each store has watchers that read as fast as they can.
func benchmarkPropose(b *testing.B, clients int, syncTime time.Duration, watchers int, eventsPerSecond uint32) {
	c := newCluster(b, 3, func(cfg *Config) {
		cfg.Disk.(*memoryDisk).syncTime = syncTime
		cfg.Store.LogEntriesMax, cfg.Store.LogEntriesKept = 2_000, 1_000
	})
	defer c.close()
	leader := c.nodes[c.leader()]
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	defer watching.Wait()
	defer cancel()
	var seen, left atomic.Uint64
	for range watchers {
		for _, n := range c.nodes {
			w, err := n.Watch(0)
			if err != nil {
				b.Fatal(err)
			}
			if eventsPerSecond > 0 {
				w.LimitRate(eventsPerSecond, 1250*time.Millisecond)
				watching.Go(func() {
					second := time.NewTicker(time.Second)
					defer second.Stop()
					for n := uint64(1); ; n++ {
						select {
						case <-second.C:
							w.RequestState(n)
						case <-ctx.Done():
							return
						}
					}
				})
			}
			watching.Go(func() {
				for {
					r, err := w.Next(ctx)
					if err != nil {
						return
					}
					seen.Add(uint64(len(r.GetEvents())))
					for _, s := range r.GetEvents() {
						left.Add(s.GetEvent().GetStoreStateReported().GetEventsLeftOut())
					}
				}
			})
		}
	}
	value := make([]byte, 128)
	before, cpuBefore := leader.Stats(), cpuMicros(b)
	b.ReportAllocs()
	b.ResetTimer()
	var work sync.WaitGroup
	var next atomic.Int64
	for client := range clients {
		work.Go(func() {
			answer := make(chan *raftcmdpb.RaftCommandResponse, 1)
			for i := next.Add(1); i <= int64(b.N); i = next.Add(1) {
				req := &raftcmdpb.RaftCommandRequest{
					Header: &raftcmdpb.RequestHeader{Client: uint64(client) + 1, Sequence: uint64(i)},
					Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{
						Key: fmt.Appendf(nil, "key%06d", i%10_000), Value: value}}}}}
				leader.Propose(req, func(resp *raftcmdpb.RaftCommandResponse) { answer <- resp })
				if e := (<-answer).GetHeader().GetError(); e != nil {
					b.Error(e)
					return
				}
			}
		})
	}
	work.Wait()
	b.StopTimer()
	after, cpu := leader.Stats(), cpuMicros(b)-cpuBefore
	b.ReportMetric(float64(cpu)/float64(b.N), "cpu-µs/put")
	b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "puts/s")
	b.ReportMetric(float64(b.N)/float64(max(after.Syncs-before.Syncs, 1)), "puts/sync")
	if watchers > 0 {
		b.ReportMetric(float64(seen.Load())/b.Elapsed().Seconds(), "events/s")
		b.ReportMetric(float64(left.Load())/b.Elapsed().Seconds(), "left/s")
	}
}

// cpuMicros returns the CPU time of the process, which can be compared even if the machine is shared.
func cpuMicros(b *testing.B) int64 {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return (used.Utime.Nano() + used.Stime.Nano()) / 1_000
}

func BenchmarkPropose(b *testing.B) {
	for _, clients := range []int{1, 64, 256} {
		b.Run(fmt.Sprint("clients=", clients), func(b *testing.B) { benchmarkPropose(b, clients, 0, 0, 0) })
	}
}

// A sync takes a millisecond, about as on a solid-state disk.
func BenchmarkProposeSynced(b *testing.B) {
	for _, clients := range []int{1, 64, 256} {
		b.Run(fmt.Sprint("clients=", clients), func(b *testing.B) { benchmarkPropose(b, clients, time.Millisecond, 0, 0) })
	}
}

// The cost of watchers, and of one that wants a third of 5,000 events at the beginning of each second, like server/internal/view/gateway.
func BenchmarkProposeWatched(b *testing.B) {
	for _, watchers := range []int{0, 1, 4} {
		b.Run(fmt.Sprint("watchers=", watchers), func(b *testing.B) { benchmarkPropose(b, 256, time.Millisecond, watchers, 0) })
	}
	b.Run("sampled", func(b *testing.B) { benchmarkPropose(b, 256, time.Millisecond, 1, 1_700) })
}
