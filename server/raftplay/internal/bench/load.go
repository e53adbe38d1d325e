package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/live/latency"
	"raftplay/server/raftplay/internal/cli"
)

// result is the result of one measurement.
type result struct {
	latencies *latency.Histogram
	errors    uint64
	failure   error // one of the errors
	took      time.Duration
}

// resolution makes percentiles at most 2.2 % too high.
const resolution = 32

// connectionClients is how many clients share one connection to each store.
const connectionClients = 500

// measure runs the given number of clients for o.duration. It returns an error if the cluster does not respond at all.
func (o *bench) measure(ctx context.Context, clients int, shown *cli.Progress) (*result, error) {
	var connections []*client.Client
	defer func() {
		for _, c := range connections {
			_ = c.Close()
		}
	}()
	for range 1 + (clients-1)/connectionClients {
		c, err := o.connect(ctx)
		if err != nil {
			return nil, err
		}
		connections = append(connections, c)
	}
	// Commands that are in progress at the end may still finish.
	running, cancel := context.WithTimeout(ctx, o.duration+o.Timeout)
	defer cancel()
	var over atomic.Bool
	l := &result{latencies: latency.New(resolution)}
	workers := make([]*worker, clients)
	var work sync.WaitGroup
	began := time.Now()
	for i := range workers {
		workers[i] = o.client(connections[i%len(connections)], l.latencies)
		work.Go(func() { workers[i].run(running, &over) })
	}
	o.showProgress(ctx, began, shown)
	over.Store(true)
	work.Wait()
	l.took = time.Since(began)
	shown.Clear()
	if ctx.Err() != nil {
		return nil, errors.New("interrupted")
	}
	for _, w := range workers {
		l.errors += w.errors
		if w.failure != nil {
			l.failure = w.failure
		}
	}
	return l, nil
}

// connect returns a client that has found the leader of at least one region.
func (o *bench) connect(ctx context.Context) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, o.Timeout)
	defer cancel()
	c, err := o.Open(ctx, io.Discard) // Each connection would print the same warning.
	if err != nil {
		return nil, err
	}
	if _, _, err := c.Get(ctx, []byte(keyName(0)), 0); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// showProgress returns when the measurement is over.
func (o *bench) showProgress(ctx context.Context, began time.Time, shown *cli.Progress) {
	ctx, cancel := context.WithTimeout(ctx, o.duration)
	defer cancel()
	for wait.Sleep(ctx, 100*time.Millisecond) {
		shown.Show(time.Since(began).Microseconds(), o.duration.Microseconds())
	}
}

func keyName(i int) string { return fmt.Sprintf("bench-%05d", i) }

// worker sends one command after another. It reuses the requests.
type worker struct {
	c          *client.Client
	reads      int
	read       *raftcmdpb.RaftCommandRequest
	write      *raftcmdpb.RaftCommandRequest
	get        *raftcmdpb.GetRequest
	put        *raftcmdpb.PutRequest
	latencies  *latency.Histogram // shared by all
	errors     uint64
	failure    error
	keyNumbers *rand.Rand
}

func (o *bench) client(c *client.Client, latencies *latency.Histogram) *worker {
	b := &worker{
		c: c, latencies: latencies, reads: o.reads, get: &raftcmdpb.GetRequest{}, put: &raftcmdpb.PutRequest{Value: make([]byte, o.valueBytes)},
		keyNumbers: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	}
	for i := range b.put.Value {
		b.put.Value[i] = 'a' + byte(i%26)
	}
	one := func(r *raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
		return &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{r}}
	}
	b.read = one(&raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: b.get}})
	b.write = one(&raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: b.put}})
	return b
}

func (b *worker) run(ctx context.Context, over *atomic.Bool) {
	key := []byte(keyName(0))
	b.get.Key, b.put.Key = key, key
	for first := true; first || !over.Load(); first = false { // A measurement without a command would report nothing.
		n := b.keyNumbers.IntN(keys)
		for i := len(key) - 1; n > 0 || key[i] != '-'; i-- {
			key[i] = '0' + byte(n%10)
			n /= 10
		}
		request := b.write
		if b.reads > 0 && b.keyNumbers.IntN(100) < b.reads {
			request = b.read
		}
		began := time.Now()
		if _, err := b.c.Do(ctx, request); err != nil {
			b.errors++
			b.failure = err
			if ctx.Err() != nil {
				return
			}
			continue
		}
		b.latencies.Add(time.Since(began).Microseconds())
	}
}
