package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/wait"
	"raftplay/server/client"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	deletedKeys = 400_000
	// getBesideSeeksMax is the target for the slowest get.
	getBesideSeeksMax = 50 * time.Millisecond
	// seeksTimeout is enough for a store that does all seeks at once.
	seeksTimeout = time.Minute
)

// otherRegionKey begins the region that gets are sent to.
var otherRegionKey = []byte("z")

// measureSeeks times gets in one region, while commands full of seeks cross the deleted keys of another with the same leader.
func measureSeeks(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	c, err := client.Open(client.Config{Endpoints: s.Endpoints(), AttemptTimeout: seeksTimeout})
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := leaveDeletedKeys(ctx, c); err != nil {
		return err
	}
	termsBefore, err := sumOfTerms(ctx, c)
	if err != nil {
		return err
	}

	var seeksTook []time.Duration
	var seeksErr error
	done := make(chan struct{})
	go func() {
		defer close(done)
		seek := &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: importedKey(0)}}}
		for round := 0; round < p.rounds && seeksErr == nil; round++ {
			began := time.Now()
			_, seeksErr = c.Do(ctx, &raftcmdpb.RaftCommandRequest{Requests: slices.Repeat([]*raftcmdpb.Request{seek}, sizes.RequestsMax)})
			seeksTook = append(seeksTook, time.Since(began))
		}
	}()
	var getsTook []time.Duration
	for err == nil && (len(getsTook) == 0 || !wait.IsClosed(done)) {
		began := time.Now()
		_, _, err = c.Get(ctx, otherRegionKey, raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
		getsTook = append(getsTook, time.Since(began))
	}
	<-done
	termsAfter, termsErr := sumOfTerms(ctx, c)
	if err := errors.Join(err, seeksErr, termsErr); err != nil {
		return err
	}
	rounded := func(d time.Duration) time.Duration { return d.Round(100 * time.Microsecond) }
	slowest, elections := slices.Max(getsTook), termsAfter-termsBefore
	fmt.Printf("\n%d seeks over %d deleted keys take %v. Of %d gets in another region meanwhile, the median takes %v and the slowest %v; "+
		"%d elections (target: %v and none%s).\n", sizes.RequestsMax, deletedKeys, median(seeksTook, rounded), len(getsTook),
		median(getsTook, rounded), rounded(slowest), elections, getBesideSeeksMax, unless(slowest < getBesideSeeksMax && elections == 0))
	return nil
}

// leaveDeletedKeys makes two regions with one leader, and writes and deletes keys in the first. An export that stays open until ctx ends
// keeps the leader from compacting them away.
func leaveDeletedKeys(ctx context.Context, c *client.Client) error {
	if _, _, err := c.Split(ctx, otherRegionKey); err != nil {
		return err
	}
	forAllKeys := func(request func(key []byte) *raftcmdpb.Request) (err error) {
		for first := 0; first < deletedKeys && err == nil; first += sizes.RequestsMax {
			command := &raftcmdpb.RaftCommandRequest{}
			for n := first; n < min(first+sizes.RequestsMax, deletedKeys); n++ {
				command.Requests = append(command.Requests, request(importedKey(n)))
			}
			_, err = c.Do(ctx, command)
		}
		return err
	}
	err := forAllKeys(func(key []byte) *raftcmdpb.Request {
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: make([]byte, 40)}}}
	})
	if err != nil {
		return err
	}
	if err := leadAllOnFirstStore(ctx, c); err != nil {
		return err
	}
	exporting := make(chan error, 2)
	go func() {
		exporting <- c.Export(ctx, nil, func(*rpcpb.ExportResponse) error {
			exporting <- nil
			<-ctx.Done()
			return ctx.Err()
		})
	}()
	if err := <-exporting; err != nil {
		return err
	}
	return forAllKeys(func(key []byte) *raftcmdpb.Request {
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: key}}}
	})
}

func leadAllOnFirstStore(ctx context.Context, c *client.Client) error {
	regions, err := c.Regions(ctx)
	for _, r := range regions {
		if err == nil {
			_, err = c.TransferLeader(ctx, r.Region.GetId(), 1)
		}
	}
	return err
}

// sumOfTerms grows with each election.
func sumOfTerms(ctx context.Context, c *client.Client) (sum uint64, err error) {
	regions, err := c.Regions(ctx)
	for _, r := range regions {
		sum += r.Term
	}
	return sum, err
}
