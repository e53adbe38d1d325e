package etcd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/latency"
)

// measurement is what a member says about itself at one time. Histograms count since the member started, in the buckets of
// rpcpb.StoreMetrics.
type measurement struct {
	at time.Time
	// These are from its status. refused is why it did not give that.
	refused       error
	database      uint64
	databaseUsed  uint64
	databaseMax   uint64
	alarms        []string // of the whole cluster, as etcd words them
	memberVersion string

	// The rest is known only if hasMetrics.
	hasMetrics   bool
	started      float64 // seconds since 1970
	syncs        []uint64
	commits      []uint64
	roundTrips   map[uint64][]uint64 // by etcd's IDs
	peers        map[uint64]bool     // whether it has a connection to each of the others
	lateBeats    uint64
	disconnected uint64
}

// measure asks a member for its status and its metrics. What it does not report stays zero.
func (c *Cluster) measure(ctx context.Context, e *endpoint, id uint64) (*measurement, error) {
	answer, err := e.status(ctx)
	if err != nil && !errors.Is(err, ErrLogin) { // Metrics need no login.
		return nil, err
	}
	m := &measurement{
		at: time.Now(), refused: err, memberVersion: answer.GetVersion(), roundTrips: map[uint64][]uint64{}, peers: map[uint64]bool{},
		database: uint64(max(answer.GetDbSize(), 0)), databaseUsed: uint64(max(answer.GetDbSizeInUse(), 0)), databaseMax: uint64(max(answer.GetDbSizeQuota(), 0)),
	}
	if m.refused == nil {
		m.refused = c.login.problem()
	}
	for _, problem := range answer.GetErrors() {
		if strings.Contains(problem, "alarm:") { // and not "etcdserver: no leader", which the page shows anyway
			m.alarms = append(m.alarms, problem)
		}
	}
	families := c.readMetrics(ctx, e, id)
	m.hasMetrics = families != nil
	m.started = value(families["process_start_time_seconds"])
	m.syncs = histogram(families["etcd_disk_wal_fsync_duration_seconds"], 0)
	m.commits = histogram(families["etcd_disk_backend_commit_duration_seconds"], 0)
	m.lateBeats = uint64(value(families["etcd_server_heartbeat_send_failures_total"]))
	m.disconnected = uint64(value(families["etcd_network_disconnected_peers_total"]))
	m.databaseMax = cmp.Or(uint64(value(families["etcd_server_quota_backend_bytes"])), m.databaseMax)
	m.database = cmp.Or(m.database, uint64(value(families["etcd_mvcc_db_total_size_in_bytes"])))
	m.databaseUsed = cmp.Or(m.databaseUsed, uint64(value(families["etcd_mvcc_db_total_size_in_use_in_bytes"])))
	trips := families["etcd_network_peer_round_trip_time_seconds"]
	for i, metric := range trips.GetMetric() {
		m.roundTrips[labelID(metric, "To")] = histogram(trips, i)
	}
	for _, metric := range families["etcd_network_active_peers"].GetMetric() {
		m.peers[labelID(metric, "Remote")] = metric.GetGauge().GetValue() > 0
	}
	return m, nil
}

// metricFamilies are a member's metrics by name.
type metricFamilies map[string]*dto.MetricFamily

// searchInterval is how often the metrics of a member are looked for where they were not found.
const searchInterval = 30 * time.Second

// searchWait is for how long.
var searchWait = time.Second

// readMetrics returns the metrics of a member, or nil.
func (c *Cluster) readMetrics(ctx context.Context, e *endpoint, id uint64) metricFamilies {
	if e.metricsURL != "" || !e.grpcOnly {
		if families, _ := e.metricsAt(ctx, cmp.Or(e.metricsURL, e.url), id); families != nil {
			return families
		}
	}
	if time.Since(e.searched) < searchInterval {
		return nil
	}
	e.searched = time.Now()
	ctx, cancel := context.WithTimeout(ctx, searchWait)
	defer cancel()
	addresses := metricsCandidates(e.url, c.metricsURLs)
	found, failed := make([]metricFamilies, len(addresses)), make([]error, len(addresses))
	var asked sync.WaitGroup
	for i, address := range addresses {
		asked.Go(func() {
			if found[i], failed[i] = e.metricsAt(ctx, address, id); found[i] != nil {
				cancel()
			}
		})
	}
	asked.Wait()
	if i := slices.IndexFunc(found, func(f metricFamilies) bool { return f != nil }); i >= 0 {
		e.metricsURL = addresses[i]
		return found[i]
	}
	for i, address := range c.metricsURLs {
		if failed[i] != nil && !errors.Is(failed[i], context.Canceled) {
			c.logger.Warn("the metrics of etcd cannot be read", "url", address, "reason", failed[i])
		}
	}
	return nil
}

// metricsCandidates returns where a member may serve its metrics, the given URLs first. kubeadm, k3s and RKE2 use port 2381 beside
// etcd's usual client port. That is the only guess, and nothing secret is sent there.
func metricsCandidates(clientURL string, given []string) []string {
	all := append(slices.Clone(given), clientURL)
	if u, err := url.Parse(clientURL); err == nil && u.Port() == "2379" {
		all = append(all, "http://"+net.JoinHostPort(u.Hostname(), "2381"))
	}
	return all
}

// metricsAt returns the metrics at a URL, or nil if they are not those of the member.
func (e *endpoint) metricsAt(ctx context.Context, address string, id uint64) (metricFamilies, error) {
	text, err := e.get(ctx, address+"/metrics")
	if err != nil {
		return nil, err
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	families, _ := parser.TextToMetricFamilies(bytes.NewReader(text)) // With an error, it returns those before it.
	owners := families["etcd_server_id"].GetMetric()
	if len(owners) == 0 {
		return nil, errors.New("they are not those of an etcd member")
	}
	if !slices.ContainsFunc(owners, func(m *dto.Metric) bool { return labelID(m, "server_id") == id }) {
		return nil, nil
	}
	return families, nil
}

// labelID returns the ID of a member in a label, or 0.
func labelID(metric *dto.Metric, name string) uint64 {
	for _, label := range metric.GetLabel() {
		if id, err := strconv.ParseUint(label.GetValue(), 16, 64); err == nil && label.GetName() == name {
			return id
		}
	}
	return 0
}

// value adds up the values of a family of counters or gauges.
func value(family *dto.MetricFamily) (sum float64) {
	for _, m := range family.GetMetric() {
		sum += m.GetCounter().GetValue() + m.GetGauge().GetValue() + m.GetUntyped().GetValue()
	}
	return sum
}

// histogram converts Prometheus's cumulative buckets. A latency counts for the upper bound of its bucket, and one above all bounds for
// twice the highest.
func histogram(family *dto.MetricFamily, i int) []uint64 {
	if i >= len(family.GetMetric()) {
		return nil
	}
	var counts []uint64
	before, bound := uint64(0), 0.0
	for _, b := range family.GetMetric()[i].GetHistogram().GetBucket() {
		if bound *= 2; !math.IsInf(b.GetUpperBound(), 0) {
			bound = b.GetUpperBound()
		}
		if n := b.GetCumulativeCount(); n > before && bound > 0 {
			bucket := max(int(math.Ceil(math.Log2(bound*1e6)*latency.MetricsResolution)), 0)
			counts = append(counts, make([]uint64, max(bucket+1-len(counts), 0))...)
			counts[bucket] += n - before
			before = n
		}
	}
	return counts
}

func p99(before, now []uint64) int64 { return percentile(before, now, 99) }

// percentile returns that of what was counted between two measurements, in microseconds, or 0.
func percentile(before, now []uint64, percent uint64) int64 {
	grown := slices.Clone(now)
	for i, n := range before[:min(len(before), len(grown))] {
		if n <= grown[i] {
			grown[i] -= n
		}
	}
	return latency.Percentile(grown, latency.MetricsResolution, percent)
}

// metrics describes a member between two measurements for the page. With only one, latencies are those since it started. The caller
// holds the cluster's mutex.
func (c *Cluster) metrics(m *member, before, now *measurement) *sessionpb.MemberMetrics {
	if before == now {
		before = &measurement{}
	}
	out := &sessionpb.MemberMetrics{
		StoreId: m.storeID, DatabaseBytes: now.database, DatabaseBytesUsed: now.databaseUsed, DatabaseBytesMax: now.databaseMax, Problems: c.problems(now),
		SyncP99Micros: p99(before.syncs, now.syncs), CommitP99Micros: p99(before.commits, now.commits),
	}
	for _, other := range c.members {
		if micros := p99(before.roundTrips[other.id], now.roundTrips[other.id]); micros > 0 {
			out.RoundTrips = append(out.RoundTrips, &sessionpb.RoundTrip{ToStore: other.storeID, P99Micros: micros})
		}
	}
	return out
}

// problems returns sentences about the whole cluster, of which the page shows equal ones once. The caller holds the mutex.
func (c *Cluster) problems(now *measurement) (all []string) {
	for _, alarm := range now.alarms {
		all = append(all, c.describeAlarm(alarm))
	}
	slices.Sort(all)
	if now.refused != nil {
		all = append(all, now.refused.Error())
	}
	if !c.listed {
		all = append(all, "Only a learner answers, and it knows the others only by their IDs: add the client URL of a voter to --etcd")
	}
	return all
}

var alarmPattern = regexp.MustCompile(`(?:memberID:\s*(\d+)\s+)?alarm:\s*(\w*)`)

// describeAlarm describes an alarm. It stops the whole cluster, also if it names no member, or one that is down or was removed.
func (c *Cluster) describeAlarm(text string) string {
	parts := alarmPattern.FindStringSubmatch(text)
	id, _ := strconv.ParseUint(parts[1], 10, 64)
	name := "a member"
	if m := c.byID(id); m != nil {
		name = m.name
	} else if id != 0 {
		name = fmt.Sprintf("the former member %x", id)
	}
	switch parts[2] {
	case "NOSPACE":
		return "The database of " + name + " is full, so etcd accepts no writes until it is smaller and the alarm is disarmed (NOSPACE)"
	case "CORRUPT":
		return "The data of " + name + " differs from that of the others, so etcd accepts no writes until the alarm is disarmed (CORRUPT)"
	}
	return "etcd has raised the alarm " + parts[2] + " for " + name
}
