package ctl

import (
	"encoding/json"
	"strings"
	"sync"
	"testing"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/health"
	"raftplay/server/raftplay/internal/cli"
)

// checkHealth expects `ctl status` and `ctl health` to end with a summary that matches want, and with the exit code that belongs to it.
func checkHealth(t *testing.T, cluster *clienttest.Cluster, state health.State, want string) statusResult {
	t.Helper()
	type output struct {
		code           int
		stdout, stderr string
	}
	var work sync.WaitGroup
	run := func(args ...string) *output {
		o := &output{}
		work.Go(func() { o.code, o.stdout, o.stderr = runCtl(t, cluster, "", args...) })
		return o
	}
	status, short, asJSON := run("status"), run("health"), run("status", "--json")
	work.Wait()
	code := cli.ExitFine
	if state == health.Unavailable {
		code = cli.ExitFailed
	}
	lines := strings.Split(strings.TrimSuffix(status.stdout, "\n"), "\n")
	if last := lines[len(lines)-1]; status.code != code || status.stderr != "" || last != want {
		t.Errorf("status: code %d, want %d; stderr %q; last line\n%s\nwant\n%s", status.code, code, status.stderr, last, want)
	}
	line := want + "\n"
	if state == health.Healthy {
		line = ""
	}
	if *short != (output{code, line, ""}) {
		t.Errorf("health: %+v, want code %d and %q", *short, code, line)
	}
	result := statusResult{}
	err := json.Unmarshal([]byte(asJSON.stdout), &result)
	said := strings.TrimSuffix(result.Summary+"; "+result.Advice, "; ")
	if err != nil || asJSON.code != code || result.State != state || said != want {
		t.Errorf("status --json: code %d, want %d; %v: %+v", asJSON.code, code, err, result.healthResult)
	}
	return result
}

func orRepair(lost string) string {
	return "; if the stores are lost for good, see `raftplay ctl repair --lost " + lost + "`"
}

func TestStatusNamesTheStoresThatARegionNeedsForALeader(t *testing.T) {
	skip.Long(t)
	t.Parallel() // they mostly wait for regions without a leader
	cluster := clienttest.Start(t, clienttest.Options{Spare: 1})
	checkHealth(t, cluster, health.Healthy, "the cluster is healthy: its region is fully replicated")
	cluster.Crash(4) // it has no region
	retired := checkHealth(t, cluster, health.Healthy, "the cluster is healthy: its region is fully replicated")
	if !retired.Stores[3].Retired || retired.Stores[2].Retired {
		t.Errorf("retired: %+v", retired.Stores)
	}

	cluster.Crash(3)
	checkHealth(t, cluster, health.Degraded, "S3 is down, so region 1 lacks a replica; start it again, or replace it with `raftplay ctl replace 3 --with STORE`")
	cluster.Crash(2)
	status := checkHealth(t, cluster, health.Unavailable, `region 1 has no leader: 2 of 3 voters are down (S2, S3); start one of them again`+orRepair("2,3,4"))
	var down []bool
	for _, p := range status.Regions[0].Peers {
		down = append(down, p.Down)
	}
	if status.Regions[0].Leader != 0 || len(down) != 3 || down[0] || !down[1] || !down[2] {
		t.Errorf("leader %d, members that are down: %v", status.Regions[0].Leader, down)
	}
	var waiting sync.WaitGroup
	for _, step := range []ctlStep{
		{args: "get a" + inVain, code: cli.ExitFailed, stderr: "region 1 has no leader: 2 of 3 voters are down (S2, S3); start one of them again"},
		{args: "put a 1" + inVain, code: cli.ExitFailed, stderr: "region 1 has no leader: 2 of 3 voters are down (S2, S3)"},
		{args: "split m" + inVain, code: cli.ExitFailed, stderr: "region 1 has no leader: 2 of 3 voters are down (S2, S3)"},
	} {
		waiting.Go(func() { ctlScript(t, cluster, []ctlStep{step}) })
	}
	waiting.Wait()

	cluster.Crash(1)
	for _, args := range []string{"status", "health", "get a", "put a 1"} {
		ctlScript(t, cluster, []ctlStep{{args: args, code: cli.ExitFailed, stderr: "no store answers: 127."}})
	}
	cluster.Restart(2)
	cluster.Restart(1)
	cluster.Restart(3)
	cluster.Eventually("the cluster has a leader again", func() bool { return cluster.Leader(1) != 0 })
	checkHealth(t, cluster, health.Healthy, "the cluster is healthy: its region is fully replicated")
}

func TestStatusTellsRegionsApart(t *testing.T) {
	skip.Long(t)
	t.Parallel() // they mostly wait for regions without a leader
	cluster := clienttest.Start(t, clienttest.Options{Spare: 2})
	ctlScript(t, cluster, []ctlStep{
		{args: "put a 1", stdout: "ok\n"},
		{args: "split m", stdout: "region 1 now ends before m, where region 1001 begins\n"},
	})
	// Region 1001 moves to S3, S4 and S5.
	for _, change := range []string{"add 4", "add 5", "remove 1", "remove 2"} {
		if code, _, stderr := runCtl(t, cluster, "", "peer", strings.Fields(change)[0], strings.Fields(change)[1], "--region", "1001"); code != cli.ExitFine {
			t.Fatalf("%s: %s", change, stderr)
		}
	}
	checkHealth(t, cluster, health.Healthy, "the cluster is healthy: all 2 regions are fully replicated")
	cluster.Crash(4)
	cluster.Crash(5)
	checkHealth(t, cluster, health.Unavailable, `region 1001 has no leader: 2 of 3 voters are down (S4, S5); start one of them again`+orRepair("4,5"))
	ctlScript(t, cluster, []ctlStep{
		{args: "put a 2", stdout: "ok\n"},
		{args: "put z 2" + inVain, code: cli.ExitFailed, stderr: "region 1001 has no leader: 2 of 3 voters are down (S4, S5)"},
	})
	cluster.Crash(3)
	checkHealth(t, cluster, health.Unavailable, `no store that answers has the region of the keys from "m" on; S3, S4 and S5 may have it, but must be started first`+
		orRepair("3,4,5"))
}

func TestStatusSaysThatStoresCannotReachEachOther(t *testing.T) {
	t.Parallel() // they mostly wait for regions without a leader
	cluster := clienttest.Start(t, clienttest.Options{})
	cluster.Cut(1, true)
	cluster.Cut(2, true)
	cluster.Eventually("the leader has lost its quorum", func() bool { return cluster.Leader(1) == 0 })
	checkHealth(t, cluster, health.Unavailable, "region 1 has no leader: enough of its voters run, so they are electing one, or cannot reach each other")
}

func TestCtlRefusesStoresThatAreTooOldAndNamesTheUpgrade(t *testing.T) {
	t.Parallel()
	const refusal = "runs raftplay 0.3.0-dev, which is too old: upgrade the cluster to 0.4 first"
	old := clienttest.Start(t, clienttest.Options{Stores: 1, Versions: map[uint64]string{1: "0.3.0-dev"}})
	for _, command := range []string{"status", "put city Oslo", "ok-to-stop 1", "events"} {
		code, stdout, stderr := runCtl(t, old, "", strings.Fields(command)...)
		if code == 0 || !strings.Contains(stdout+stderr, refusal) {
			t.Errorf("%s: code %d, %s%s", command, code, stdout, stderr)
		}
	}

	mixed := clienttest.Start(t, clienttest.Options{Versions: map[uint64]string{3: "0.3.0-dev"}})
	if _, stdout, _ := runCtl(t, mixed, "", "status"); !strings.Contains(stdout, refusal) {
		t.Errorf("the status of a cluster with one such store is\n%s", stdout)
	}
}

func TestStatusSaysWhenStoresAreKnownToRunDifferentVersions(t *testing.T) {
	t.Parallel()
	const prefix = "the stores run different versions, "
	for name, c := range map[string]struct {
		options clienttest.Options
		down    uint64
		want    string
	}{
		"one version": {},
		"two versions": {
			options: clienttest.Options{Versions: map[uint64]string{1: "0.5.0", 2: "0.4.0", 3: "0.5.0"}},
			want:    "0.5.0 (S1, S3) and 0.4.0 (S2)",
		},
		"the other version does not answer": {
			options: clienttest.Options{Versions: map[uint64]string{4: "0.4.0"}, Spare: 1},
			down:    4,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := clienttest.Start(t, c.options)
			if c.down != 0 {
				cluster.Crash(c.down)
			}
			result := checkHealth(t, cluster, health.Healthy, "the cluster is healthy: its region is fully replicated")
			_, stdout, _ := runCtl(t, cluster, "", "status")
			_, rest, _ := strings.Cut(stdout, prefix)
			got, _, _ := strings.Cut(rest, ":")
			if got != c.want {
				t.Errorf("want %q in\n%s", c.want, stdout)
			}
			if release := result.Stores[0].Release; release == "" || !strings.Contains(stdout, release+"\n") {
				t.Errorf("S1 has the release %q in JSON, but the table is\n%s", release, stdout)
			}
		})
	}
}
