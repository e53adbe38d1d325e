package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	// keys is the number of keys. Each request uses a random one.
	keys = 10_000
	// requestMax is the timeout of a request.
	requestMax = 5 * time.Second
	fillers    = 64
)

type operation string

const (
	put operation = "put"
	get operation = "get"
)

// request executes one operation. Gets are linearizable, which is etcd's default.
func (o operation) request(ctx context.Context, client *clientv3.Client, key, value string) error {
	ctx, cancel := context.WithTimeout(ctx, requestMax)
	defer cancel()
	if o == put {
		_, err := client.Put(ctx, key, value)
		return err
	}
	answer, err := client.Get(ctx, key)
	if err == nil && len(answer.Kvs) != 1 {
		err = fmt.Errorf("%s is not there", key)
	}
	return err
}

func keyName(n int) string { return fmt.Sprintf("key-%05d", n) }

// randomValue returns a random value, which cannot be compressed.
func randomValue(bytes int, draw *rand.Rand) string {
	value := make([]byte, bytes)
	for i := range value {
		value[i] = byte(draw.Uint32())
	}
	return string(value)
}

// dial connects without a log, which would contain every retry. Failed requests are counted.
func dial(endpoints []string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
}

// connect opens the connections that the clients share, and waits until each of them works.
func connect(ctx context.Context, endpoints []string, clients, perConnection int) (connections []*clientv3.Client, err error) {
	for range (clients + perConnection - 1) / perConnection {
		connection, err := dial(endpoints)
		if err == nil {
			connections = append(connections, connection)
			_, err = connection.Get(ctx, "connected")
		}
		if err != nil {
			return nil, errors.Join(err, disconnect(connections))
		}
	}
	return connections, nil
}

func disconnect(connections []*clientv3.Client) error {
	var errs []error
	for _, connection := range connections {
		errs = append(errs, connection.Close())
	}
	return errors.Join(errs...)
}

// fill writes every key once, so that all gets find a value and the members are warmed up.
func fill(ctx context.Context, endpoints []string, p plan) error {
	connections, err := connect(ctx, endpoints, fillers, p.clientsPerConnection)
	if err != nil {
		return err
	}
	errs := make([]error, fillers)
	var fill sync.WaitGroup
	for i := range fillers {
		fill.Go(func() {
			value := randomValue(p.valueBytes, rand.New(rand.NewPCG(uint64(i), 1)))
			for key := i; key < keys && errs[i] == nil; key += fillers {
				errs[i] = put.request(ctx, connections[i%len(connections)], keyName(key), value)
			}
		})
	}
	fill.Wait()
	return errors.Join(append(errs, disconnect(connections))...)
}

// clientResult is the result of one client.
type clientResult struct {
	// latenciesMicros has only successful requests.
	latenciesMicros []int64
	errors          int
}

// measure runs the clients until the time is up. Requests that have begun are completed and included, and so is their time.
func measure(ctx context.Context, endpoints []string, p plan, clients int, op operation) (result, error) {
	connections, err := connect(ctx, endpoints, clients, p.clientsPerConnection)
	if err != nil {
		return result{}, err
	}
	results := make([]clientResult, clients)
	var load sync.WaitGroup
	began := time.Now()
	for i := range results {
		load.Go(func() {
			draw := rand.New(rand.NewPCG(uint64(i), 2))
			results[i] = runClient(ctx, connections[i%len(connections)], op, randomValue(p.valueBytes, draw), draw, began.Add(p.length))
		})
	}
	load.Wait()
	took := time.Since(began)
	if err := errors.Join(ctx.Err(), disconnect(connections)); err != nil {
		return result{}, err
	}
	r := summary(results, took)
	r.Op, r.Clients, r.ValueBytes = string(op), clients, p.valueBytes
	return r, nil
}

func runClient(ctx context.Context, connection *clientv3.Client, op operation, value string, draw *rand.Rand, until time.Time) (t clientResult) {
	for at := time.Now(); at.Before(until) && ctx.Err() == nil; {
		err := op.request(ctx, connection, keyName(draw.IntN(keys)), value)
		now := time.Now()
		if err != nil {
			t.errors++
		} else {
			t.latenciesMicros = append(t.latenciesMicros, now.Sub(at).Microseconds())
		}
		at = now
	}
	return t
}

// summary combines the results of all clients.
func summary(results []clientResult, took time.Duration) (r result) {
	var all []int64
	for _, t := range results {
		all = append(all, t.latenciesMicros...)
		r.Errors += t.errors
	}
	slices.Sort(all)
	r.PerSecond = float64(int(10*float64(len(all))/took.Seconds())) / 10
	r.P50Micros, r.P99Micros = quantile(all, 50), quantile(all, 99)
	return r
}

// quantile returns the smallest value that is not exceeded by the given percentage of all values, or 0 if there are none.
func quantile(sorted []int64, percent int) int64 {
	if len(sorted) == 0 {
		return 0
	}
	return sorted[(len(sorted)*percent+99)/100-1]
}
