package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestPrometheusGetsTheMetricsOfEachStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		registry := prometheus.NewPedanticRegistry()
		c := newCluster(t, 3, func(cfg *Config) { cfg.Registerer = registry })
		defer c.close()
		leader := c.leader()
		c.mustPut("a", "1")
		time.Sleep(time.Second)
		got := gather(t, registry)
		own := fmt.Sprintf(`{store=%d}`, leader)
		for name, least := range map[string]float64{
			"raftplay_commands_answered_total" + own: 1, "raftplay_regions_led" + own: 1, "raftplay_disk_syncs_total" + own: 1,
			"raftplay_command_seconds" + own: 1, "raftplay_disk_sync_seconds" + own: 1,
			fmt.Sprintf(`raftplay_raft_term{region=1,store=%d}`, leader):          1,
			fmt.Sprintf(`raftplay_raft_commit_index{region=1,store=%d}`, leader):  2,
			fmt.Sprintf(`raftplay_raft_applied_index{region=1,store=%d}`, leader): 2,
		} {
			if value, found := got[name]; !found || value < least {
				t.Errorf("%s is %v, found %v; want at least %v", name, value, found, least)
			}
		}
		c.kill(leader)
		if _, found := gather(t, registry)["raftplay_regions_led"+own]; found {
			t.Error("a stopped store still has metrics")
		}
		c.open(leader) // registers its metrics again
	})
}

// gather returns the value or count of every metric, by name and labels.
func gather(t *testing.T, registry *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]float64{}
	for _, family := range families {
		for _, m := range family.GetMetric() {
			var labels []string
			for _, l := range m.GetLabel() {
				labels = append(labels, l.GetName()+"="+l.GetValue())
			}
			value := m.GetCounter().GetValue() + m.GetGauge().GetValue() + float64(m.GetHistogram().GetSampleCount())
			got[family.GetName()+"{"+strings.Join(labels, ",")+"}"] = value
		}
	}
	return got
}
