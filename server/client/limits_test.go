package client_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

// commandOfSize returns the most puts that a command may have, with so many bytes of keys and values.
func commandOfSize(bytes int) *raftcmdpb.RaftCommandRequest {
	command := commandOf()
	for left := sizes.RequestsMax; left > 0; left-- {
		pairBytes := bytes / left
		value := strings.Repeat("v", pairBytes-sizes.KeyBytesMax)
		command.Requests = append(command.Requests, put(longestKey(""), value))
		bytes -= pairBytes
	}
	return command
}

func TestTheLargestCommandIsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1})
		_, err := c.Do(testContext(t), commandOfSize(sizes.CommandBytesMax))
		must(t, err)
	})
}

func TestAnOversizedCommandIsRefusedAtOnceAndHarmsNoOther(t *testing.T) {
	huge := strings.Repeat("x", 20<<20)
	splitOf := func(split *raftcmdpb.SplitRequest) *raftcmdpb.RaftCommandRequest {
		admin := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: split}}
		return &raftcmdpb.RaftCommandRequest{Admin: admin}
	}
	comparing := commandOf(put("k", ""))
	comparing.Compares = []*raftcmdpb.Compare{
		{Key: []byte("k"), Expect: &raftcmdpb.Compare_Value{Value: []byte(huge)}},
	}
	manyIDs := slices.Repeat([]uint64{1 << 63}, 1<<20)
	cases := []struct {
		want    string
		command *raftcmdpb.RaftCommandRequest
	}{
		{"8388609 bytes of keys and values; the limit is 8388608", commandOfSize(8<<20 + 1)},
		{"20971520 bytes of keys and values", commandOfSize(20 << 20)},
		{"the value has 20971520 bytes", commandOf(put("k", huge))},
		{"the value has 20971520 bytes", comparing},
		{"the key has 20971520 bytes", commandOf(seekAt(huge))},
		{"the key has 20971520 bytes", commandOf(scanOf(client.Range{End: []byte(huge), Reverse: true}))},
		{"the key has 20971520 bytes", splitOf(&raftcmdpb.SplitRequest{SplitKey: []byte(huge)})},
		{"129 requests", commandOf(slices.Repeat([]*raftcmdpb.Request{get("k")}, 129)...)},
		{"larger than a store can receive", splitOf(&raftcmdpb.SplitRequest{NewPeerIds: manyIDs})},
	}
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{Stores: 1})
		ctx := testContext(t)
		must(t, c.Put(ctx, []byte("k"), nil))
		// This command is sent only once, so it fails if its stream ends.
		cluster.Pause(1, true)
		other := make(chan error, 1)
		go func() {
			_, err := c.DoOnStore(ctx, 1, commandOf(put("k", "v")))
			other <- err
		}()
		synctest.Wait()
		began := time.Now()
		for _, each := range cases {
			_, ofStore := c.DoOnStore(ctx, 1, each.command)
			_, ofClient := c.Do(ctx, each.command)
			_, ofSession := c.NewSession().Do(ctx, each.command)
			for _, err := range []error{ofStore, ofClient, ofSession} {
				if !isNotApplied(err) || !strings.Contains(err.Error(), each.want) || time.Since(began) > 0 {
					t.Fatalf("after %v: %v, want %q", time.Since(began), err, each.want)
				}
			}
		}
		cluster.Pause(1, false)
		must(t, <-other)
	})
}

func TestAKeyOutsideTheRegionThatACommandNamesIsRefusedAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1})
		ctx := testContext(t)
		_, _, err := c.Split(ctx, []byte("m"))
		must(t, err)
		command := commandOf(put("z", "1"))
		command.Header = &raftcmdpb.RequestHeader{RegionId: 1}
		began := time.Now()
		_, err = c.Do(ctx, command)
		refused, is := errors.AsType[*client.NotApplied](err)
		if !is || refused.StoreError.GetKeyNotInRegion() == nil || time.Since(began) > 0 {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}
