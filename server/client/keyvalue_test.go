package client_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func commandOf(requests ...*raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Requests: requests}
}

func seekAt(key string) *raftcmdpb.Request {
	seek := &raftcmdpb.SeekRequest{Key: []byte(key)}
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: seek}}
}

func scanOf(r client.Range) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
		StartKey: r.Start, EndKey: r.End, Limit: uint32(r.Limit), Reverse: r.Reverse,
	}}}
}

// longestKey returns the last legal key with a prefix.
func longestKey(prefix string) string {
	return prefix + strings.Repeat("\xff", sizes.KeyBytesMax-len(prefix))
}

func keysIn(pairs []*raftcmdpb.Pair) (keys []string) {
	for _, pair := range pairs {
		keys = append(keys, string(pair.GetKey()))
	}
	return keys
}

func TestAnEmptyValueThatWasReadIsNotAbsentToPutIf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1})
		ctx, key := testContext(t), []byte("k")
		must(t, c.Put(ctx, key, nil))
		got, _, err := c.Get(ctx, key, 0)
		must(t, err)
		sought, err := c.Seek(ctx, nil, 0)
		must(t, err)
		scanned, _, err := c.Scan(ctx, client.Range{Limit: 1}, 0)
		must(t, err)
		inRegion, _, err := c.ScanRegion(ctx, nil, nil, 1)
		must(t, err)
		failed, err := c.PutIf(ctx, key, nil, nil)
		must(t, err)
		ofStore, err := c.DoOnStore(ctx, 1, commandOf(get("k")))
		must(t, err)
		var exported []*raftcmdpb.Pair
		must(t, c.Export(ctx, nil, func(r *rpcpb.ExportResponse) error {
			exported = append(exported, r.GetPairs()...)
			return nil
		}))
		for source, value := range map[string][]byte{
			"Get":        got,
			"Seek":       sought.GetValue(),
			"Scan":       scanned[0].GetValue(),
			"ScanRegion": inRegion.GetPairs()[0].GetValue(),
			"PutIf":      failed.GetValue(),
			"DoOnStore":  ofStore.GetResponses()[0].GetGet().GetValue(),
			"Export":     exported[0].GetValue(),
		} {
			if failed, err := c.PutIf(ctx, key, nil, value); failed != nil || err != nil {
				t.Errorf("the value from %s does not match its own key: %v, %v", source, failed, err)
			}
			failed, err := c.PutIf(ctx, []byte(source), nil, value)
			if failed == nil || failed.GetValue() != nil {
				t.Errorf("the value from %s, compared with an absent key: %v, %v", source, failed, err)
			}
		}
	})
}

func TestScansContinueAfterTheLongestKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1})
		ctx := testContext(t)
		var keys []string
		for i := range 300 {
			// No key fits between one of the longest and the short one after it.
			keys = append(keys, fmt.Sprintf("%03d", i), longestKey(fmt.Sprintf("%03d", i)))
		}
		keys = append(keys, longestKey(""))
		for _, key := range keys {
			must(t, c.Put(ctx, []byte(key), nil))
		}
		for _, splitKey := range []string{longestKey(""), keys[511], keys[255]} {
			_, _, err := c.Split(ctx, []byte(splitKey))
			must(t, err)
			for _, reverse := range []bool{false, true} {
				pairs, more, err := c.Scan(ctx, client.Range{Limit: len(keys), Reverse: reverse}, 0)
				must(t, err)
				if reverse {
					slices.Reverse(pairs)
				}
				if more || !slices.Equal(keysIn(pairs), keys) {
					t.Errorf("reverse: %v: %d of %d keys, more: %v", reverse, len(pairs), len(keys), more)
				}
			}
		}
	})
}

func TestASessionsSeeksAndScansContinueInTheNextRegion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := startInMemory(t, clienttest.Options{Stores: 1})
		ctx, s := testContext(t), c.NewSession()
		_, err := s.Do(ctx, commandOf(put("left", "1"), put("right", "2")))
		must(t, err)
		_, _, err = c.Split(ctx, []byte("p"))
		must(t, err)
		response, err := s.Do(ctx, commandOf(seekAt("m")))
		must(t, err)
		if key := response.GetResponses()[0].GetSeek().GetKey(); string(key) != "right" {
			t.Errorf("the seek has found %q", key)
		}
		for reverse, want := range map[bool][]string{false: {"left", "right"}, true: {"right", "left"}} {
			response, err := s.Do(ctx, commandOf(scanOf(client.Range{Limit: 5, Reverse: reverse})))
			must(t, err)
			if got := keysIn(response.GetResponses()[0].GetScan().GetPairs()); !slices.Equal(got, want) {
				t.Errorf("the scan has found %q, want %q", got, want)
			}
		}
	})
}

func TestAReverseScanWaitsForAClusterThatIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := startInMemory(t, clienttest.Options{Stores: 1})
		cluster.Crash(1)
		scanned := make(chan error, 1)
		go func() {
			_, _, err := c.Scan(testContext(t), client.Range{Limit: 1, Reverse: true}, 0)
			scanned <- err
		}()
		time.Sleep(5 * time.Second) // of virtual time
		cluster.Restart(1)
		must(t, <-scanned)
	})
}
