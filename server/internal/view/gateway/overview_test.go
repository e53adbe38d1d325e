package gateway

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// overviewRow is a region as a viewer reads it from overviews. size is 1 more than its bytes.
type overviewRow struct {
	region                       *metapb.Region
	leader, term, size, commands uint64
	members                      map[uint64]uint64
}

// mapViewer shows one region, and reads the overviews.
type mapViewer struct {
	*testViewer
	shown uint64
	rows  []overviewRow
	last  *sessionpb.RegionOverview
}

func (v *mapViewer) until(what string, holds func() bool) {
	v.t.Helper()
	for end := time.Now().Add(time.Minute); len(v.rows) == 0 || !holds(); {
		if time.Now().After(end) {
			v.t.Fatalf("timed out waiting: %s; the overview has %v", what, v.rows)
		}
		f := decoded(v.s.Handle(v.t.Context(), &sessionpb.Request{ShownRegionId: v.shown}))
		if v.take(f); f.Overview != nil {
			v.read(f.Overview)
		}
	}
}

func (v *mapViewer) read(o *sessionpb.RegionOverview) {
	v.last = o
	for _, r := range o.Changed {
		v.rows = append(slices.DeleteFunc(v.rows, func(row overviewRow) bool { return row.region.Id == r.Id }), overviewRow{region: r})
	}
	slices.SortFunc(v.rows, func(a, b overviewRow) int { return bytes.Compare(a.region.StartKey, b.region.StartKey) })
	table := bytes.NewReader(o.Table)
	next := func() uint64 {
		n, err := binary.ReadUvarint(table)
		if err != nil {
			v.t.Fatal(err)
		}
		return n
	}
	for i, row := range v.rows {
		v.rows[i] = overviewRow{row.region, next(), next(), next(), next(), map[uint64]uint64{}}
		for _, p := range row.region.Peers {
			v.rows[i].members[p.StoreId] = next()
		}
	}
	if table.Len() > 0 || len(v.rows) != int(o.Regions) {
		v.t.Fatalf("%d bytes are left after %d of %d regions", table.Len(), len(v.rows), o.Regions)
	}
}

func (v *mapViewer) untilAll(what string, holds func(overviewRow) bool) {
	v.t.Helper()
	v.until(what, func() bool { return !slices.ContainsFunc(v.rows, func(r overviewRow) bool { return !holds(r) }) })
}

func TestViewerOfManyRegionsGetsAnOverviewOfAllAndTheDetailsOfOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		must := func(err error) {
			if t.Helper(); err != nil {
				t.Fatal(err)
			}
		}
		c := startLiveStores(t)
		g, cl := c.open()
		const last = detailedRegionsMax
		for i := last; i > 0; i-- {
			_, _, err := cl.Split(t.Context(), fmt.Appendf(nil, "k%03d", i))
			must(err)
		}
		must(c.Crash(3))
		v := &mapViewer{testViewer: attach(t, g, operator, nil), shown: 1}
		v.untilAll("S3 was down before", func(r overviewRow) bool { return r.leader != 0 && r.members[3] == memberUnreachable && r.size == 1 })
		if len(v.rows) != last+1 || !v.last.Selective {
			t.Fatalf("%d regions, selective: %v", len(v.rows), v.last.Selective)
		}

		for range 20 {
			must(cl.Put(t.Context(), []byte("z"), make([]byte, 1_000)))
		}
		v.until("the commands", func() bool { return v.rows[last].commands >= 10 && v.rows[0].commands == 0 })
		v.until("a size without overwritten values", func() bool { return v.rows[last].size/100 == 10 })
		if s := v.state.Store(1); len(s.Peers) != 1 || hasKey(s, "z") || len(v.last.Changed) > 0 {
			t.Errorf("S1 has %d peers in detail, and %d regions were sent again", len(s.Peers), len(v.last.Changed))
		}
		v.shown = v.rows[last].region.Id
		v.until("the state of another region", func() bool { return hasKey(v.state.Store(1), "z") })
		must(cl.Put(t.Context(), []byte("y"), nil))
		v.until("its events", func() bool { return hasKey(v.state.Store(1), "y") })

		must(c.Cut([]*sessionpb.Link{{FromStore: 3, ToStore: 1, Cut: true}, {FromStore: 3, ToStore: 2, Cut: true}}))
		must(c.Restart(3))
		v.untilAll("S3 is cut off", func(r overviewRow) bool { return r.members[3] == memberSilent })
		must(c.Crash(2))
		v.untilAll("no leaders", func(r overviewRow) bool { return r.leader == 0 && r.size > 0 })

		earlier := attach(t, g, operator, nil)
		earlier.until("a viewer that names no region gets all", func() bool { return earlier.state != nil && len(earlier.state.Store(1).Peers) == last+1 })
	})
}

// reportOf is a store's report of two regions on S1 and S2.
func reportOf(leader, term uint64) *rpcpb.WatchResponse {
	peers := []*metapb.Peer{{StoreId: 1}, {StoreId: 2}}
	return &rpcpb.WatchResponse{Replicas: &rpcpb.ReplicaChanges{Reports: []*rpcpb.ReplicaReport{
		{Region: &metapb.Region{Id: 1, Peers: peers}, LeaderStore: leader, Term: term},
		{Region: &metapb.Region{Id: 2, Peers: peers, StartKey: []byte("m")}},
	}}}
}

func TestOverviewFindsTheLeaderInReportsOfDifferentTimes(t *testing.T) {
	for name, c := range map[string]struct {
		s1, s2 *rpcpb.WatchResponse
		want   uint64
	}{
		"only the old leader has reported the transfer": {reportOf(2, 6), reportOf(1, 5), 2},
		"only the new leader has reported it":           {reportOf(1, 5), reportOf(2, 6), 2},
		"the leader has stepped down":                   {reportOf(0, 5), reportOf(1, 5), 0},
		"the leader is unreachable":                     {nil, reportOf(1, 5), 0},
	} {
		o := newOverview()
		o.update(1, c.s1)
		o.update(2, c.s2)
		if got, _ := o.leaderOf(o.regions[1].newest); got != c.want {
			t.Errorf("%s: the leader is %d, want %d", name, got, c.want)
		}
	}
}

func TestThereIsNoOverviewWhileAStoreOfAnEarlierVersionIsConnected(t *testing.T) {
	o := newOverview()
	expect := func(regions int) {
		t.Helper()
		before := o.number
		o.publish(0)
		if got := o.after(before); got == nil || int(got.Regions) != regions || len(got.Changed) != regions {
			t.Errorf("the overview is %v, want one of %d regions", got, regions)
		}
	}
	o.update(1, reportOf(1, 5))
	expect(2)
	o.update(2, &rpcpb.WatchResponse{Events: []*rpcpb.ObservedEvent{{}}})
	expect(0)
	o.forget(2)
	expect(2)
}

func TestARegionThatARepairHasAbsorbedLeavesTheOverview(t *testing.T) {
	report := func(id, storeID, version uint64, start, end string) *rpcpb.ReplicaReport {
		return &rpcpb.ReplicaReport{Region: &metapb.Region{
			Id: id, StartKey: []byte(start), EndKey: []byte(end), RegionEpoch: &metapb.RegionEpoch{Version: version}, Peers: []*metapb.Peer{{StoreId: storeID}},
		}}
	}
	o := newOverview()
	update := func(storeID uint64, reports ...*rpcpb.ReplicaReport) {
		o.update(storeID, &rpcpb.WatchResponse{Replicas: &rpcpb.ReplicaChanges{Reports: reports}})
		o.publish(0)
	}
	update(1, report(1, 1, 3, "", "h"), report(2, 1, 3, "h", "t"))
	update(2, report(3, 2, 3, "t", ""))
	o.forget(1)
	before := o.number
	update(2, report(1, 2, 2000, "", "t"))
	if got := o.after(before); got.GetRegions() != 2 || len(got.GetChanged()) != 2 {
		t.Errorf("the overview is %v", got)
	}
}
