package client_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

var restoreSeeds = flag.Uint64("restore-seeds", 12, "how many seeds TestAClientCarriesOnAfterRandomRestores plays")

// alphabet has the keys of a restoredCluster, one in each letter.
const alphabet = "abcdefghijkl"

// restoredCluster is one cluster after another at the same addresses, and a client that outlives them.
type restoredCluster struct {
	t       *testing.T
	current atomic.Pointer[clienttest.Cluster]
	// operator is a client of the current cluster alone.
	operator, running *client.Client
}

func newRestoredCluster(t *testing.T) *restoredCluster {
	r := &restoredCluster{t: t}
	r.running = open(t, client.Config{
		Endpoints: []string{"store-1", "store-2", "store-3"},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			return r.current.Load().Dial(ctx, address)
		},
	})
	return r
}

// restore replaces the cluster by one that has all keys, and has been split at each letter of splits in turn.
func (r *restoredCluster) restore(o clienttest.Options, splits string) {
	cluster, operator := startInMemory(r.t, o)
	for key := range strings.SplitSeq(alphabet, "") {
		must(r.t, operator.Put(testContext(r.t), []byte(key), []byte(key)))
	}
	for key := range strings.SplitSeq(splits, "") {
		_, _, err := operator.Split(testContext(r.t), []byte(key))
		must(r.t, err)
	}
	if old := r.current.Swap(cluster); old != nil {
		for i := range old.Endpoints() {
			old.Crash(uint64(i + 1))
		}
	}
	r.operator = operator
	synctest.Wait() // until the running client has noticed that its connections are closed
}

func (r *restoredCluster) regions(c *client.Client) (all []*metapb.Region) {
	infos, err := c.Regions(testContext(r.t))
	must(r.t, err)
	for _, info := range infos {
		all = append(all, info.Region)
	}
	return all
}

func (r *restoredCluster) want(got, want any) {
	r.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		r.t.Fatalf("got %v, want %v", got, want)
	}
}

func (r *restoredCluster) scan(reverse bool, mode raftcmdpb.ReadMode) {
	pairs, _, err := r.running.Scan(testContext(r.t), client.Range{Limit: 100, Reverse: reverse}, mode)
	must(r.t, err)
	if reverse {
		slices.Reverse(pairs)
	}
	r.want(joinKeys(pairs), alphabet)
}

func joinKeys(pairs []*raftcmdpb.Pair) (keys string) {
	for _, pair := range pairs {
		keys += string(pair.GetKey())
	}
	return keys
}

// callsAfterRestore each check one call of the running client.
var callsAfterRestore = []struct {
	name string
	call func(context.Context, *restoredCluster)
}{
	{"Get and Put", func(ctx context.Context, r *restoredCluster) {
		for key := range strings.SplitSeq(alphabet, "") {
			failed, err := r.running.PutIf(ctx, []byte(key), []byte(key), []byte(key))
			must(r.t, err)
			value, _, err := r.running.Get(ctx, []byte(key), 0)
			must(r.t, err)
			r.want([]any{failed == nil, string(value)}, []any{true, key})
		}
	}},
	{"Scan", func(_ context.Context, r *restoredCluster) { r.scan(false, 0) }},
	{"reverse Scan", func(_ context.Context, r *restoredCluster) { r.scan(true, 0) }},
	{"Scan through the log", func(_ context.Context, r *restoredCluster) { r.scan(false, raftcmdpb.ReadMode_READ_MODE_LOG) }},
	{"stale Scan", func(_ context.Context, r *restoredCluster) { r.scan(true, raftcmdpb.ReadMode_READ_MODE_STALE) }},
	{"Seek", func(ctx context.Context, r *restoredCluster) {
		var pairs []*raftcmdpb.Pair
		for key := ""; ; key = string(pairs[len(pairs)-1].GetKey()) + "!" {
			pair, err := r.running.Seek(ctx, []byte(key), 0)
			if must(r.t, err); pair == nil {
				break
			}
			pairs = append(pairs, pair)
		}
		r.want(joinKeys(pairs), alphabet)
	}},
	{"ScanRegion", func(ctx context.Context, r *restoredCluster) {
		keys := ""
		for start := []byte{}; start != nil; {
			scanned, holder, err := r.running.ScanRegion(ctx, start, nil, 100)
			must(r.t, err)
			keys, start = keys+joinKeys(scanned.GetPairs()), holder.GetEndKey()
		}
		r.want(keys, alphabet)
	}},
	{"Export", func(ctx context.Context, r *restoredCluster) {
		keys := ""
		for start := []byte{}; start != nil; {
			must(r.t, r.running.Export(ctx, start, func(response *rpcpb.ExportResponse) error {
				if exported := response.GetRegion(); exported != nil {
					start = exported.GetRegion().GetEndKey()
				}
				keys += joinKeys(response.GetPairs())
				return nil
			}))
		}
		r.want(keys, alphabet)
	}},
	{"a command on all keys of a region", func(ctx context.Context, r *restoredCluster) {
		for _, of := range r.regions(r.operator) {
			scanned, _, err := r.operator.ScanRegion(ctx, of.GetStartKey(), nil, 100)
			must(r.t, err)
			command := &raftcmdpb.RaftCommandRequest{}
			for _, pair := range scanned.GetPairs() {
				put := &raftcmdpb.PutRequest{Key: pair.GetKey(), Value: pair.GetValue()}
				command.Requests = append(command.Requests, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: put}})
			}
			_, err = r.running.Do(ctx, command)
			must(r.t, err)
		}
	}},
	{"Regions", func(_ context.Context, r *restoredCluster) { r.want(r.regions(r.running), r.regions(r.operator)) }},
	{"Health", func(ctx context.Context, r *restoredCluster) {
		h, err := r.running.Health(ctx)
		must(r.t, err)
		r.want(len(h.Regions), len(r.regions(r.operator)))
		for _, region := range h.Regions {
			must(r.t, region.Err)
		}
		// That takes a description from a quorum of each region, whose followers may still be applying a split.
		r.current.Load().Eventually("the stores that are gone are forgotten", func() bool {
			stores, _ := r.running.Stores(ctx)
			return len(stores) == len(r.current.Load().Endpoints())
		})
	}},
}

func TestEveryCallCarriesOnAfterARestore(t *testing.T) {
	for _, restore := range []struct {
		name, before, after string
		options             clienttest.Options
	}{
		{name: "fewer regions", before: "cfi"},
		{name: "the same epochs with a shorter first range", before: "i", after: "c"},
		{name: "the same epochs with a longer first range", before: "c", after: "i"},
		{name: "the same ids in another order", before: "cfi", after: "ifc"},
		{name: "stores of 0.4", before: "i", after: "c", options: clienttest.Options{NamesNoRegion: true}},
		{name: "fewer stores", before: "f", after: "g", options: clienttest.Options{Stores: 1}},
	} {
		t.Run(restore.name, func(t *testing.T) {
			t.Parallel()
			for _, c := range callsAfterRestore {
				t.Run(c.name, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						r := newRestoredCluster(t)
						r.restore(clienttest.Options{}, restore.before)
						// To a higher term. The leader is the same after the restore, so the first attempt is served with what the cache had.
						r.current.Load().Transfer(1, 2)
						r.current.Load().Transfer(1, 1)
						r.regions(r.running)
						r.restore(restore.options, restore.after)
						c.call(testContext(t), r)
					})
				})
			}
		})
	}
}

func TestAClientCarriesOnAfterRandomRestores(t *testing.T) {
	for seed := range *restoreSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			t.Logf("to replay: go test ./server/client -run 'RandomRestores/^%d$' -restore-seeds %d", seed, seed+1)
			synctest.Test(t, func(t *testing.T) {
				random, r := rand.New(rand.NewPCG(seed, 0)), newRestoredCluster(t)
				for range 5 {
					splits := ""
					for _, at := range random.Perm(len(alphabet) - 1)[:random.IntN(5)] {
						splits += alphabet[at+1 : at+2]
					}
					r.restore(clienttest.Options{Stores: 1 + random.IntN(5), NamesNoRegion: random.IntN(4) == 0}, splits)
					for range 1 + random.IntN(2) {
						c := callsAfterRestore[random.IntN(len(callsAfterRestore))]
						t.Logf("%s after splits at %q", c.name, splits)
						c.call(testContext(t), r)
					}
				}
			})
		})
	}
}

func TestAFollowerThatLagsDoesNotTakeTheCacheBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestoredCluster(t)
		r.restore(clienttest.Options{}, "")
		r.scan(false, raftcmdpb.ReadMode_READ_MODE_STALE)
		r.current.Load().Cut(3, true)
		_, _, err := r.running.Split(testContext(t), []byte("f"))
		must(t, err)
		for range 20 {
			r.want(len(r.regions(r.running)), 2)
			r.scan(false, raftcmdpb.ReadMode_READ_MODE_STALE)
		}
	})
}

func TestALostStoreIsNotUsedUntilARestoreForgetsThatItIsLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRestoredCluster(t)
		r.restore(clienttest.Options{Spare: 1}, "")
		ctx, cluster := testContext(t), r.current.Load()
		stores := func() (all []string) {
			infos, err := r.running.Stores(ctx)
			must(t, err)
			for _, s := range infos {
				all = append(all, fmt.Sprint(s.ID, " ", s.Address, " ", s.Err))
			}
			return all
		}
		r.want(len(stores()), 4)

		// S3 is an endpoint, and still answers with its old values.
		cluster.Cut(3, true)
		cluster.DeclareLost(2, 3, 4)
		must(t, r.running.Put(ctx, []byte("a"), []byte("new")))
		r.want(stores(), []string{"1 store-1 <nil>", "2 store-2 <nil>", "3  it has been declared lost"})
		cluster.Eventually("S2 has the new value", func() bool { return cluster.Data(2, 1)["a"] == "new" })
		for range 30 {
			value, _, err := r.running.Get(ctx, []byte("a"), raftcmdpb.ReadMode_READ_MODE_STALE)
			must(t, err)
			r.want(string(value), "new")
		}
		_, err := r.running.ChangePeers(ctx, 1, clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, 3))
		must(t, err)
		r.want(stores(), []string{"1 store-1 <nil>", "2 store-2 <nil>"})

		cluster.Crash(1)
		cluster.Crash(2)
		if err := r.running.Discover(ctx); err == nil {
			t.Error("a discovery succeeds although only a lost store answers")
		}

		r.restore(clienttest.Options{}, "")
		r.current.Load().Transfer(1, 3)
		r.scan(false, 0)
		cluster.Eventually("the client has connected to all stores again", func() bool {
			return slices.Equal(stores(), []string{"1 store-1 <nil>", "2 store-2 <nil>", "3 store-3 <nil>"})
		})
	})
}
