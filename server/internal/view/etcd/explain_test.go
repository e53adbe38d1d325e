package etcd

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain"
)

// syncs returns a histogram as etcd has it, with so many syncs below 1 ms and so many above the highest bound.
func syncs(quick, endless uint64) []uint64 {
	h := &dto.Histogram{}
	for bound := 0.001; bound < 10; bound *= 2 {
		h.Bucket = append(h.Bucket, &dto.Bucket{UpperBound: proto.Float64(bound), CumulativeCount: proto.Uint64(quick)})
	}
	h.Bucket = append(h.Bucket, &dto.Bucket{UpperBound: proto.Float64(math.Inf(1)), CumulativeCount: proto.Uint64(quick + endless)})
	return histogram(&dto.MetricFamily{Metric: []*dto.Metric{{Histogram: h}}}, 0)
}

func twoMembers(t *testing.T) *Cluster {
	t.Helper()
	c, err := Open(Config{Endpoints: []string{"http://127.0.0.1:1"}})
	if err != nil {
		t.Fatal(err)
	}
	c.members = []*member{{id: 10, storeID: 1, name: "m1"}, {id: 20, storeID: 2, name: "m2"}}
	c.region = &metapb.Region{Peers: []*metapb.Peer{{StoreId: 1}, {StoreId: 2}}}
	return c
}

func TestOneLongSyncAmongManyExplainsAChange(t *testing.T) {
	c := twoMembers(t)
	c.members[0].last.measured = []*measurement{{hasMetrics: true, syncs: syncs(1_000, 0)}, {hasMetrics: true, syncs: syncs(2_000, 1)}}
	causes, reason := c.reasonOf(c.members[0], c.members[1])
	if causes[0] != explain.Disk || reason != "needed more than 8s to sync its log to disk" {
		t.Errorf("the causes are %v: %s", causes, reason)
	}
	c.members[0].last.measured[1].syncs = syncs(2_000, 0)
	if causes, reason := c.reasonOf(c.members[0], c.members[1]); !strings.Contains(reason, "no trouble") || !slices.Contains(causes, explain.Disk) {
		t.Errorf("without a long sync, the causes are %v: %s", causes, reason)
	}
}

func TestNothingIsSaidAboutMetricsThatWereNotRead(t *testing.T) {
	c := twoMembers(t)
	c.leader.at = time.Now()
	before, after := c.leader.at.Add(-time.Second), c.leader.at.Add(time.Second)
	for _, each := range []struct {
		measured []*measurement
		want     string
	}{
		{[]*measurement{{at: before}, {at: after}}, "--etcd-metrics"},
		{[]*measurement{{at: before, hasMetrics: true, started: 7}, {at: after}}, "still runs"},
		{[]*measurement{{at: before, hasMetrics: true}, {at: before, hasMetrics: true}}, "still runs"},
	} {
		c.members[0].last.measured = each.measured
		if causes, reason := c.reasonOf(c.members[0], c.members[1]); causes[0] != explain.Unknown || !strings.HasSuffix(reason, each.want) {
			t.Errorf("the causes are %v: %s", causes, reason)
		}
	}
}

func TestAnExplanationWaitsForLateMetricsOfTheOldLeader(t *testing.T) {
	changed := time.Now()
	before, failed := &measurement{at: changed.Add(-time.Second), hasMetrics: true}, &measurement{at: changed.Add(aftermath)}
	after := &measurement{at: changed.Add(measureInterval), hasMetrics: true, disconnected: 2}
	for _, each := range []struct {
		measured []*measurement
		waited   time.Duration
		want     string
	}{
		{[]*measurement{before}, explainAfter, ""},
		{[]*measurement{before, failed}, explainAfter, ""},
		{[]*measurement{before, failed, after}, measureInterval, "m2 took over from m1, which had lost its connections to other members 2 times."},
		{[]*measurement{before, failed}, explainWithin, "m2 took over from m1, which still runs."},
	} {
		c := twoMembers(t)
		c.sawLeader(10, 2, before.at)
		c.sawLeader(20, 3, changed)
		c.members[0].last = sighting{status: &raftStatus{}, reached: true, measured: each.measured}
		if got := c.explainChange(changed.Add(each.waited)).GetFoundInLog().GetText(); got != each.want {
			t.Errorf("after %v and %d measurements: %q, want %q", each.waited, len(each.measured), got, each.want)
		}
	}
}

func TestALeaderThatDidNotAnswerIsNotCalledHealthy(t *testing.T) {
	c := twoMembers(t)
	c.members[0].last.stalled = time.Now()
	for _, hasMetrics := range []bool{false, true} {
		c.members[0].last.measured = []*measurement{{hasMetrics: hasMetrics}, {hasMetrics: hasMetrics}}
		if causes, reason := c.reasonOf(c.members[0], c.members[1]); causes[0] != explain.Frozen || strings.Contains(reason, "metrics") {
			t.Errorf("the causes are %v: %s", causes, reason)
		}
	}
}

func TestOnlyTheUsualPortOfMetricsIsGuessed(t *testing.T) {
	for client, want := range map[string][]string{"https://[::1]:2379": {"http://[::1]:2381"}, "https://[::1]:12379": {}} {
		if got := metricsCandidates(client, nil)[1:]; !slices.Equal(got, want) {
			t.Errorf("for %s, it tries %v", client, got)
		}
	}
}

func TestAChangeThatNobodyWatchedIsNotReportedAsNew(t *testing.T) {
	c := twoMembers(t)
	leads := func(id, term uint64) *raftStatus {
		return &raftStatus{id: id, term: term, leader: id, role: sessionpb.Role_ROLE_LEADER, commit: 1}
	}
	c.observe(leads(10, 2))
	c.observe(leads(20, 3))
	if c.leader.from != 10 {
		t.Errorf("a change that was watched is not noticed: %+v", c.leader)
	}
	c.observed = c.observed.Add(-time.Hour)
	c.observe(leads(10, 9))
	if c.leader.from != 0 || c.leader.id != 10 {
		t.Errorf("after an hour without viewers, the change is %+v", c.leader)
	}
}
