package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/wait"
	"raftplay/server/client"
)

const (
	// With manyFactor times the commands, a store may need largeMemoryRatioMax times the memory.
	manyFactor          = 10
	largeMemoryRatioMax = 1.5
	// largeTimeout ends a measurement whose commands are not answered.
	largeTimeout = 5 * time.Minute
	// largeClients share the commands that are sent at once. With fewer, a client's own limits would
	// hold commands back before the store's do.
	largeClients = 4
	// stalledRegions share the puts, so that the limits of a single region do not bound them.
	stalledRegions = 16
	// getsPerCommand nearly fill a response.
	getsPerCommand = 30
)

// largestKey has a value of the largest size.
var largestKey = []byte("big")

func largestValue() []byte { return bytes.Repeat([]byte("x"), sizes.ValueBytesMax) }

// largeLoad consists of commands that are legal, but add up to more than a store may hold in memory.
type largeLoad struct {
	name string
	// commands is the size of the smaller measurement.
	commands int
	open     func(ctx context.Context, raftplay string) (*stores, error)
	// send returns how many commands got an error. Few or none do if the store makes them wait.
	send func(ctx context.Context, s *stores, clients []*client.Client, commands int) (int, error)
}

var largeLoads = []largeLoad{
	{"conditional puts that fail, and a split", 515, openStores, failComparesAndSplit},
	{"puts while the disk stalls", 160, openStallingStore, putDuringStall},
	{fmt.Sprintf("commands of %d gets through the log", getsPerCommand), 64, openStores, getThroughLog},
}

// measureLargeCommands compares the peak memory of a store under each load with that under
// manyFactor times as much.
func measureLargeCommands(ctx context.Context, p plan) error {
	fmt.Println("\nPeak memory of a store, with values of 1 MiB; of three stores, the highest.")
	for _, load := range largeLoads {
		fmt.Println()
		few := max(load.commands*p.largePercent/100, 1)
		var peaks []float64
		for _, commands := range []int{few, few * manyFactor} {
			peak, failed, err := load.measure(ctx, p.raftplay, commands)
			if err != nil {
				return fmt.Errorf("%d %s: %w", commands, load.name, err)
			}
			fmt.Printf("%d %s: %.0f MB; %d errors\n", commands, load.name, peak, failed)
			peaks = append(peaks, peak)
		}
		ratio := peaks[1] / peaks[0]
		verdict := unless(ratio <= largeMemoryRatioMax)
		fmt.Printf("ratio %.2f; target at most %v%s\n", ratio, largeMemoryRatioMax, verdict)
	}
	return nil
}

// measure starts new stores, because the peak of a process covers its whole life.
func (l largeLoad) measure(
	ctx context.Context, raftplay string, commands int,
) (peakMegabytes float64, failed int, err error) {
	s, err := l.open(ctx, raftplay)
	if err != nil {
		return 0, 0, err
	}
	defer s.close()
	clients := make([]*client.Client, largeClients)
	for i := range clients {
		if clients[i], err = client.Open(client.Config{Endpoints: s.Endpoints()}); err != nil {
			return 0, 0, err
		}
		defer clients[i].Close()
	}

	sending, cancel := context.WithTimeout(ctx, largeTimeout)
	defer cancel()
	failed, err = l.send(sending, s, clients, commands)
	if err == nil {
		err = s.awaitApplied(ctx, clients[0])
	}
	peakMegabytes, unmeasured := s.peakMegabytes()
	return peakMegabytes, failed, errors.Join(err, unmeasured)
}

// awaitApplied waits until every store has applied the whole log of the region with largestKey.
// A follower may reach its peak after the last response.
func (s *stores) awaitApplied(ctx context.Context, c *client.Client) error {
	const pollInterval = 50 * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, largeTimeout)
	defer cancel()
	last := []byte("last")
	if err := c.Put(ctx, largestKey, last); err != nil {
		return err
	}
	for at := range s.Stores() {
		id := uint64(at + 1)
		for {
			response, err := c.DoOnStore(ctx, id, getLargest(raftcmdpb.ReadMode_READ_MODE_STALE, 1))
			if err == nil && bytes.Equal(response.GetResponses()[0].GetGet().GetValue(), last) {
				break
			}
			if !wait.Sleep(ctx, pollInterval) {
				return fmt.Errorf("S%d does not catch up: %w", id, errors.Join(err, ctx.Err()))
			}
		}
	}
	return nil
}

// failComparesAndSplit uses a new session for each put, as `raftplay ctl` does. A region remembers
// the last response of each session, and a split copies the sessions.
func failComparesAndSplit(
	ctx context.Context, _ *stores, clients []*client.Client, commands int,
) (failed int, err error) {
	c := clients[0]
	if err := c.Put(ctx, largestKey, largestValue()); err != nil {
		return 0, err
	}
	put := &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: largestKey, Value: []byte("y")}}
	absent := &raftcmdpb.Compare_Absent{Absent: true}
	for range commands {
		response, err := c.NewSession().Do(ctx, &raftcmdpb.RaftCommandRequest{
			Requests: []*raftcmdpb.Request{{Request: put}},
			Compares: []*raftcmdpb.Compare{{Key: largestKey, Expect: absent}},
		})
		if err != nil {
			failed++
		} else if response.GetCompareFailed() == nil {
			return failed, errors.New("a compare holds, although the key exists")
		}
	}
	_, _, err = c.Split(ctx, []byte("m"))
	return failed, err
}

func putDuringStall(
	ctx context.Context, s *stores, clients []*client.Client, commands int,
) (failed int, err error) {
	for region := 1; region < stalledRegions; region++ {
		if _, _, err := clients[0].Split(ctx, fmt.Appendf(nil, "%02d", region)); err != nil {
			return 0, err
		}
	}
	key := func(i int) []byte { return fmt.Appendf(nil, "%02d/%d", i%stalledRegions, i) }
	// An election needs the disk, so every region must have its leader before the stall.
	for region := range stalledRegions {
		if err := clients[0].Put(ctx, key(region), nil); err != nil {
			return 0, err
		}
	}
	if err := stallDisk(s.Stores()[0]); err != nil {
		return 0, err
	}
	value := largestValue()
	return sendAtOnce(clients, commands, func(c *client.Client, i int) error {
		return c.Put(ctx, key(i), value)
	}), nil
}

func getThroughLog(
	ctx context.Context, _ *stores, clients []*client.Client, commands int,
) (failed int, err error) {
	if err := clients[0].Put(ctx, largestKey, largestValue()); err != nil {
		return 0, err
	}
	return sendAtOnce(clients, commands, func(c *client.Client, _ int) error {
		_, err := c.Do(ctx, getLargest(raftcmdpb.ReadMode_READ_MODE_LOG, getsPerCommand))
		return err
	}), nil
}

// getLargest returns a command that reads largestKey several times.
func getLargest(mode raftcmdpb.ReadMode, times int) *raftcmdpb.RaftCommandRequest {
	get := &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: largestKey}}
	return &raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{ReadMode: mode},
		Requests: slices.Repeat([]*raftcmdpb.Request{{Request: get}}, times),
	}
}

// sendAtOnce returns how many of the commands got an error.
func sendAtOnce(clients []*client.Client, commands int, send func(*client.Client, int) error) int {
	var sending sync.WaitGroup
	var failed atomic.Int64
	for i := range commands {
		sending.Go(func() {
			if send(clients[i%len(clients)], i) != nil {
				failed.Add(1)
			}
		})
	}
	sending.Wait()
	return int(failed.Load())
}
