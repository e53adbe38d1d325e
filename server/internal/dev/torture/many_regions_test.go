package torture

import (
	"fmt"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/store"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/health"
)

func TestAClientFindsMoreRegionsThanAStoreDescribesAtOnce(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const regions = 5_000 // a description has 4,096
	fs := vfs.NewMem()
	engine, err := disk.Open(disk.Options{Dir: "data/store-1", FS: fs, ClusterID: 1, StoreID: 1})
	if err != nil {
		t.Fatal(err)
	}
	for i := range regions {
		r := &metapb.Region{
			Id: uint64(i + 1), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1},
			Peers: []*metapb.Peer{{Id: uint64(i + 1), StoreId: 1, Role: metapb.PeerRole_PEER_ROLE_VOTER}},
		}
		if i > 0 {
			r.StartKey = fmt.Appendf(nil, "%05d", i)
		}
		if i < regions-1 {
			r.EndKey = fmt.Appendf(nil, "%05d", i+1)
		}
		if err := engine.Commit(store.BootstrapWithRegion(1, 1, r), i == regions-1); err != nil {
			t.Fatal(err)
		}
	}
	if err := engine.Close(); err != nil {
		t.Fatal(err)
	}
	// With long ticks, the regions hold no elections meanwhile.
	e, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{Stores: 1, DataDir: "data", FS: fs, Timing: cluster.Timing{BaseTick: 10 * time.Second}})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	c, err := client.Open(client.Config{Endpoints: e.Endpoints(), ConnectTimeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	infos, err := c.Regions(t.Context())
	var known []health.Region
	for _, info := range infos {
		known = append(known, health.Region{Region: info.Region})
	}
	if gaps := health.Gaps(known); err != nil || len(known) != regions || len(gaps) > 0 {
		t.Errorf("%v: the client knows %d regions, without %v", err, len(known), gaps)
	}
}
