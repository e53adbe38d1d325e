//go:build !js

package node

import (
	"fmt"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"raftplay/server/internal/live/health"
	"raftplay/server/internal/live/latency"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// registerer is where a node registers its metrics.
type registerer = prometheus.Registerer

// collector exports a node's metrics to Prometheus. Each has the store's id as a label, so that the stores of one process can share
// a registry.
type collector struct {
	n     *Node
	descs []*prometheus.Desc // of metricDescs and then of healthDescs, in their order

	latency, sync         *prometheus.Desc
	term, commit, applied *prometheus.Desc
}

var _ prometheus.Collector = (*collector)(nil)

// metricDesc exports a field of Stats.
type metricDesc struct {
	name, help string
	kind       prometheus.ValueType
	value      func(*Stats) float64
}

func counter(name, help string, value func(*Stats) uint64) metricDesc {
	return metricDesc{name, help, prometheus.CounterValue, func(s *Stats) float64 { return float64(value(s)) }}
}

func gauge(name, help string, value func(*Stats) int) metricDesc {
	return metricDesc{name, help, prometheus.GaugeValue, func(s *Stats) float64 { return float64(value(s)) }}
}

var metricDescs = []metricDesc{
	counter("ticks_total", "Raft base ticks.", func(s *Stats) uint64 { return s.Ticks }),
	counter("commands_proposed_total", "Commands handed to the store.", func(s *Stats) uint64 { return s.Proposed }),
	counter("commands_answered_total", "Commands that got a response.", func(s *Stats) uint64 { return s.Answered }),
	counter("commands_timed_out_total", "Commands that timed out.", func(s *Stats) uint64 { return s.TimedOut }),
	counter("commands_busy_total", "Commands rejected because too many were pending.", func(s *Stats) uint64 { return s.Busy }),
	counter("commands_applied_total", "Log entries applied that were commands.", func(s *Stats) uint64 { return s.Applied }),
	counter("leader_changes_total", "How often the store became a region's leader.", func(s *Stats) uint64 { return s.LeaderChanges }),
	counter("disk_writes_total", "Batches written.", func(s *Stats) uint64 { return s.Writes }),
	counter("disk_slow_writes_total", "Batches that took the disk longer than a second.", func(s *Stats) uint64 { return s.SlowWrites }),
	{"disk_write_age_seconds", "How long the disk has been writing the current batch; 0 if there is none.", prometheus.GaugeValue,
		func(s *Stats) float64 { return s.WriteAge.Seconds() }},
	gauge("disk_slow", "1 if the disk is slow: a batch took longer than a second recently, or syncs take longer than 100 ms on average.",
		func(s *Stats) int { return s.SlowDisk }),
	counter("disk_syncs_total", "Batches synced.", func(s *Stats) uint64 { return s.Syncs }),
	counter("messages_sent_total", "Messages passed to the transport.", func(s *Stats) uint64 { return s.MessagesSent }),
	counter("messages_delivered_total", "Messages that the store accepted.", func(s *Stats) uint64 { return s.MessagesDelivered }),
	counter("messages_refused_total", "Messages that the store refused.", func(s *Stats) uint64 { return s.MessagesRefused }),
	counter("messages_dropped_total", "Messages dropped because the queue was full.", func(s *Stats) uint64 { return s.MessagesDropped }),
	counter("messages_unsent_total", "Messages that the transport did not accept.", func(s *Stats) uint64 { return s.MessagesUnsent }),
	counter("events_total", "Events that happened while there was a watcher.", func(s *Stats) uint64 { return s.Events }),
	counter("events_left_out_total", "Events that a watcher missed.", func(s *Stats) uint64 { return s.EventsLeftOut }),
	gauge("commands_waiting", "Commands without a response.", func(s *Stats) int { return s.Pending }),
	gauge("commands_queued", "Commands not yet handed to the store.", func(s *Stats) int { return s.CommandsQueued }),
	gauge("messages_queued", "Messages not yet handed to the store.", func(s *Stats) int { return s.MessagesQueued }),
	gauge("regions", "Regions with a peer on the store.", func(s *Stats) int { return s.Regions }),
	gauge("regions_led", "Regions that the store leads.", func(s *Stats) int { return s.Leaders }),
	gauge("regions_without_leader", "Regions with a peer on the store of which it knows no leader.", func(s *Stats) int { return s.Leaderless }),
	gauge("members_down", "Other stores that are down, of those with replicas of regions that the store leads or that have no leader.",
		func(s *Stats) int { return s.MembersDown }),
	gauge("replicas_behind", "Voters that lack committed data, beyond a normal lag, in the regions that the store leads.",
		func(s *Stats) int { return s.ReplicasBehind }),
	gauge("regions_catching_up", "Regions in which the store's own replica has not caught up; it is not ready until this is 0.",
		func(s *Stats) int { return s.CatchingUp }),
	gauge("watchers", "Current watchers.", func(s *Stats) int { return s.Watchers }),
}

// healthDesc exports what the store knows about itself, or what package health concludes from that. It has no value while that is unknown.
type healthDesc struct {
	name, help string
	value      func(n *Node, own *rpcpb.StoreFacts) (value float64, known bool)
}

func indicator(name, help string, isSet func(n *Node, own *rpcpb.StoreFacts) bool) healthDesc {
	return healthDesc{name, help, func(n *Node, own *rpcpb.StoreFacts) (float64, bool) {
		if isSet(n, own) {
			return 1, true
		}
		return 0, true
	}}
}

func diskBytes(name, help string, bytes func(*rpcpb.DiskSpace) uint64) healthDesc {
	return healthDesc{name, help, func(_ *Node, own *rpcpb.StoreFacts) (float64, bool) {
		return float64(bytes(own.GetSpace())), own.GetSpace() != nil
	}}
}

var healthDescs = []healthDesc{
	{"health", "The state of the store's regions and their stores, as far as it knows: 0 is healthy, 1 degraded, and 2 unavailable.",
		func(n *Node, _ *rpcpb.StoreFacts) (float64, bool) { return float64(n.viewHealth.Load().State), true }},
	{"stores_unreached", "Stores that share a region with this one, and to which it cannot send.",
		func(_ *Node, own *rpcpb.StoreFacts) (float64, bool) {
			return float64(len(own.GetUnreachedStores())), true
		}},
	indicator("refuses_writes", "1 if a region of the store refuses writes that add data, because too few of its voters have room.",
		func(n *Node, _ *rpcpb.StoreFacts) bool { return n.viewHealth.Load().RefusesWrites }),
	indicator("takes_leaders", "0 if the store hands over the regions that it leads.",
		func(n *Node, own *rpcpb.StoreFacts) bool { return health.WhyNoLeaders(n.cfg.Store.StoreID, own) == "" }),
	indicator("takes_replicas", "0 if the store should get no new replicas.",
		func(n *Node, own *rpcpb.StoreFacts) bool {
			return health.WhyNoReplicas(n.cfg.Store.StoreID, own, 0) == ""
		}),
	indicator("disk_nearly_full", "1 if the disk is nearly full, or full.",
		func(_ *Node, own *rpcpb.StoreFacts) bool { return own.GetSpace().GetNearlyFull() }),
	indicator("disk_full", "1 if the disk has fewer free bytes or inodes than the store keeps in reserve.",
		func(_ *Node, own *rpcpb.StoreFacts) bool { return own.GetSpace().GetFull() }),
	diskBytes("disk_free_bytes", "Free space on the file system of the data folder.", (*rpcpb.DiskSpace).GetFreeBytes),
	diskBytes("disk_reserved_bytes", "Free space below which the disk counts as full.", (*rpcpb.DiskSpace).GetReservedBytes),
}

// registerMetrics registers the node's metrics and returns the function that removes them.
func (n *Node) registerMetrics() (unregister func(), err error) {
	if n.cfg.Registerer == nil {
		return func() {}, nil
	}
	labels := prometheus.Labels{"store": strconv.FormatUint(n.cfg.Store.StoreID, 10)}
	describe := func(name, help string, variableLabels ...string) *prometheus.Desc {
		return prometheus.NewDesc("raftplay_"+name, help, variableLabels, labels)
	}
	c := &collector{
		n:       n,
		latency: describe("command_seconds", "Time from a command to its response."),
		sync:    describe("disk_sync_seconds", "Time to write and sync a batch."),
		term:    describe("raft_term", "Term of a region's peer; only while there are few regions.", "region"),
		commit:  describe("raft_commit_index", "Commit index of a region's peer; only while there are few regions.", "region"),
		applied: describe("raft_applied_index", "Applied index of a region's peer; only while there are few regions.", "region"),
	}
	for _, m := range metricDescs {
		c.descs = append(c.descs, describe(m.name, m.help))
	}
	for _, m := range healthDescs {
		c.descs = append(c.descs, describe(m.name, m.help))
	}
	if err := n.cfg.Registerer.Register(c); err != nil {
		return nil, fmt.Errorf("register the metrics of store %d: %w", n.cfg.Store.StoreID, err)
	}
	return func() { n.cfg.Registerer.Unregister(c) }, nil
}

// Describe implements prometheus.Collector.
func (c *collector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range append([]*prometheus.Desc{c.latency, c.sync, c.term, c.commit, c.applied}, c.descs...) {
		out <- desc
	}
}

// Collect implements prometheus.Collector.
func (c *collector) Collect(out chan<- prometheus.Metric) {
	stats := c.n.Stats()
	for i, m := range metricDescs {
		out <- prometheus.MustNewConstMetric(c.descs[i], m.kind, m.value(&stats))
	}
	own := c.n.ownFacts()
	for i, m := range healthDescs {
		if value, known := m.value(c.n, own); known {
			out <- prometheus.MustNewConstMetric(c.descs[len(metricDescs)+i], prometheus.GaugeValue, value)
		}
	}
	collectHistogram(out, c.latency, c.n.stats.latency)
	collectHistogram(out, c.sync, c.n.stats.sync)
	regions := c.n.stats.perRegion.Load()
	if regions == nil {
		return
	}
	for _, r := range *regions {
		for desc, value := range map[*prometheus.Desc]uint64{c.term: r.Term, c.commit: r.Commit, c.applied: r.Applied} {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(value), strconv.FormatUint(r.RegionID, 10))
		}
	}
}

func collectHistogram(out chan<- prometheus.Metric, desc *prometheus.Desc, h *latency.Histogram) {
	count, sum, below := h.Cumulative()
	out <- prometheus.MustNewConstHistogram(desc, count, sum, below)
}
