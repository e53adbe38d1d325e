package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/client"
)

// Imported counts the keys of a file by what an import did with them.
type Imported struct {
	Written   uint64 `json:"written"`
	Unchanged uint64 `json:"unchanged"` // The cluster had them with the same value.
	Kept      uint64 `json:"kept"`      // The cluster has another value, which was not replaced.
	// FirstKept is one of the kept keys.
	FirstKept []byte `json:"-"`
}

// Total returns the number of all keys.
func (i Imported) Total() uint64 { return i.Written + i.Unchanged + i.Kept }

const (
	batchKeysMax  = sizes.RequestsMax
	batchBytesMax = 1 << 20
	// batchesMax is how many commands are in progress at a time.
	batchesMax = 8
	// readKeysMax is how many keys one command reads. With the largest values, its response has half the size that a store allows.
	readKeysMax = sizes.ResponseBytesMax / 2 / sizes.ValueBytesMax
)

// Import writes the pairs of a file to a cluster, in any order. A key that exists keeps its value unless overwrite is set. Import can be
// repeated after an error: it has then written a part of the keys. The caller has read the whole file before, to know that it is
// intact. progress is called often, by one goroutine at a time.
func Import(ctx context.Context, c *client.Client, in io.Reader, overwrite bool, progress func(Imported)) (Imported, error) {
	i := importer{c: c, overwrite: overwrite, progress: progress}
	writers, ctx := errgroup.WithContext(ctx)
	writers.SetLimit(batchesMax)
	var batch []*raftcmdpb.Pair
	batchBytes := 0
	window := newWindow()
	send := func(pairs []*raftcmdpb.Pair) {
		done := window.take(batchBytes)
		writers.Go(func() error {
			defer done()
			return i.write(ctx, pairs)
		})
	}
	_, _, err := Read(in, func(key, value []byte) error {
		size := len(key) + len(value)
		if len(batch) == batchKeysMax || len(batch) > 0 && batchBytes+size > window.batchBytes() {
			send(batch)
			batch, batchBytes = nil, 0
		}
		batch = append(batch, &raftcmdpb.Pair{Key: key, Value: value})
		batchBytes += size
		return ctx.Err()
	})
	if err == nil && len(batch) > 0 {
		send(batch)
	}
	err = cmp.Or(writers.Wait(), err)
	return i.done, err
}

type importer struct {
	c         *client.Client
	overwrite bool
	progress  func(Imported)

	// resuming means that keys of the last batches existed, as after an interrupted import. Then it is cheaper to read before writing.
	resuming atomic.Bool

	mu   sync.Mutex
	done Imported
}

// write imports a batch.
func (i *importer) write(ctx context.Context, pairs []*raftcmdpb.Pair) (err error) {
	if i.resuming.Load() {
		if pairs, err = i.missing(ctx, pairs); err != nil {
			return err
		}
	}
	return i.put(ctx, pairs)
}

// put writes the pairs with one command for each region. Unless overwriting, a command has no effect if one of its keys exists, and is
// repeated with the missing keys.
func (i *importer) put(ctx context.Context, pairs []*raftcmdpb.Pair) error {
	for len(pairs) > 0 {
		request := &raftcmdpb.RaftCommandRequest{}
		for _, pair := range pairs {
			request.Requests = append(request.Requests, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{
				Put: &raftcmdpb.PutRequest{Key: pair.GetKey(), Value: pair.GetValue()}}})
			if !i.overwrite {
				request.Compares = append(request.Compares, &raftcmdpb.Compare{Key: pair.GetKey(), Expect: &raftcmdpb.Compare_Absent{Absent: true}})
			}
		}
		response, err := i.c.Do(ctx, request)
		n, failed := len(pairs), response.GetCompareFailed()
		switch {
		case errors.Is(err, client.ErrSeveralRegions) && n > 1:
			if err := i.put(ctx, pairs[:n/2]); err != nil {
				return err
			}
			pairs = pairs[n/2:]
		case err != nil:
			return err
		case failed == nil:
			i.count(Imported{Written: uint64(n)})
			return nil
		default:
			// One key is settled in each round, even if others create and delete keys meanwhile.
			at := min(int(failed.GetPosition()), n-1)
			i.countExisting(pairs[at], failed.GetValue())
			if pairs, err = i.missing(ctx, slices.Concat(pairs[:at], pairs[at+1:])); err != nil {
				return err
			}
		}
	}
	return nil
}

// missing returns the pairs whose keys do not exist, and counts the others.
func (i *importer) missing(ctx context.Context, pairs []*raftcmdpb.Pair) (absent []*raftcmdpb.Pair, err error) {
	if len(pairs) == 0 {
		return nil, nil
	}
	// One small response is enough if all values are the same.
	request := &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{get(pairs[0])}}
	for _, pair := range pairs {
		request.Compares = append(request.Compares, &raftcmdpb.Compare{Key: pair.GetKey(), Expect: &raftcmdpb.Compare_Value{Value: pair.GetValue()}})
	}
	switch response, err := i.c.Do(ctx, request); {
	case err == nil && response.GetCompareFailed() == nil:
		i.count(Imported{Unchanged: uint64(len(pairs))})
		i.resuming.Store(true)
		return nil, nil
	case err != nil && !errors.Is(err, client.ErrSeveralRegions):
		return nil, err
	}
	for part := range slices.Chunk(pairs, readKeysMax) {
		if absent, err = i.appendMissing(ctx, absent, part); err != nil {
			return nil, err
		}
	}
	i.resuming.Store(len(absent) < len(pairs))
	return absent, nil
}

// appendMissing reads the keys with one command for each region.
func (i *importer) appendMissing(ctx context.Context, absent, pairs []*raftcmdpb.Pair) ([]*raftcmdpb.Pair, error) {
	request := &raftcmdpb.RaftCommandRequest{}
	for _, pair := range pairs {
		request.Requests = append(request.Requests, get(pair))
	}
	response, err := i.c.Do(ctx, request)
	switch n := len(pairs); {
	case errors.Is(err, client.ErrSeveralRegions) && n > 1:
		if absent, err = i.appendMissing(ctx, absent, pairs[:n/2]); err != nil {
			return nil, err
		}
		return i.appendMissing(ctx, absent, pairs[n/2:])
	case err != nil:
		return nil, err
	case len(response.GetResponses()) != n:
		return nil, fmt.Errorf("a store has sent %d responses to %d requests", len(response.GetResponses()), n)
	}
	for at, r := range response.GetResponses() {
		if r.GetGet().GetFound() {
			i.countExisting(pairs[at], r.GetGet().GetValue())
		} else {
			absent = append(absent, pairs[at])
		}
	}
	return absent, nil
}

func get(pair *raftcmdpb.Pair) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: pair.GetKey()}}}
}

// countExisting counts a pair whose key has a value in the cluster.
func (i *importer) countExisting(pair *raftcmdpb.Pair, value []byte) {
	if bytes.Equal(value, pair.GetValue()) {
		i.count(Imported{Unchanged: 1})
	} else {
		i.count(Imported{Kept: 1, FirstKept: pair.GetKey()})
	}
}

func (i *importer) count(more Imported) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.done.Written += more.Written
	i.done.Unchanged += more.Unchanged
	i.done.Kept += more.Kept
	if i.done.FirstKept == nil {
		i.done.FirstKept = more.FirstKept
	}
	i.progress(i.done)
}
