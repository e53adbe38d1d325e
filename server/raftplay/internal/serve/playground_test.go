package serve

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/prototext"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

// try carries out an action in the text format, and returns why it was refused.
func (v *testViewer) try(text string) (failure string) {
	v.t.Helper()
	a := &sessionpb.Action{}
	if err := prototext.Unmarshal([]byte(text), a); err != nil {
		v.t.Fatal(err)
	}
	v.until("a command that is accepted", func() bool {
		failure = v.act(a).GetFailure()
		return !strings.HasPrefix(failure, "too many commands")
	})
	return failure
}

func (v *testViewer) must(format string, values ...any) {
	v.t.Helper()
	text := fmt.Sprintf(format, values...)
	if failure := v.try(text); failure != "" {
		v.t.Fatalf("%s: %s", text, failure)
	}
}

func (v *testViewer) mustBeRefused(text, want string) {
	v.t.Helper()
	if failure := v.try(text); !strings.Contains(failure, want) {
		v.t.Errorf("%s was answered %q, want %q", text, failure, want)
	}
}

// mustPut repeats a put, which may time out on a busy machine.
func (v *testViewer) mustPut(key, value string) {
	v.t.Helper()
	v.until("a put", func() bool { return v.act(put(key, value)).GetFailure() == "" })
}

// scan returns all keys and values of the cluster.
func (v *testViewer) scan() map[string]string {
	v.t.Helper()
	all := &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{Limit: 1_000}}}
	var reply *sessionpb.Reply
	v.until("a scan", func() bool {
		reply = v.act(proposal(&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{all}}))
		return reply.GetFailure() == ""
	})
	pairs := map[string]string{}
	for _, pair := range reply.GetAct().GetResponse().GetResponses()[0].GetScan().GetPairs() {
		pairs[string(pair.GetKey())] = string(pair.GetValue())
	}
	return pairs
}

// firstKeyframe returns what a viewer sees who comes now.
func firstKeyframe(t *testing.T, p *clitest.Server) *sessionpb.Keyframe {
	t.Helper()
	v := dial(t, p, "api/live")
	keyframe := v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1}}).GetKeyframe()
	for keyframe == nil {
		keyframe = v.request(&sessionpb.Request{}).GetKeyframe()
	}
	return keyframe
}

// awaitHistory waits until a viewer who comes now finds a text in the history.
func awaitHistory(t *testing.T, p *clitest.Server, text string) {
	t.Helper()
	v := dial(t, p, "api/live")
	frame := v.request(&sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: 1}})
	v.until(text, func() bool {
		found := strings.Contains(string(frame.GetPast()), text)
		frame = v.request(&sessionpb.Request{})
		return found
	})
}

func loadOf(clients, thinkMicros int, kinds ...string) string {
	var workloads string
	for _, kind := range kinds {
		workloads += fmt.Sprintf("workloads {kind: WORKLOAD_KIND_%s clients: %d objects: 1 think_micros: %d timeout_micros: 60000000 attempts_max: 1} ",
			kind, clients, thinkMicros)
	}
	return "set_workloads {" + workloads + "}"
}

// playgroundActions are those that only the cluster in the process of serve has.
var playgroundActions = []string{
	loadOf(1, 100_000, "REGISTERS"), "set_workloads {}", "add_store {}", "pause_store {store_id: 1}", "resume_store {store_id: 1}",
	"set_network {network {latency_micros: 1000}}", "set_links {links {from_store: 1 to_store: 2 network {latency_micros: 1000}}}",
	"set_disk {store_id: 1 disk {fsync_micros: 1000}}",
}

// mustOnlyWatch checks that a viewer can change nothing.
func (v *testViewer) mustOnlyWatch() {
	v.t.Helper()
	keyActions := []string{`propose {request {requests {put {key: "k"}}}}`, `propose {request {requests {delete {key: "k"}}}}`, "heal {}"}
	for _, action := range slices.Concat(playgroundActions, keyActions) {
		v.mustBeRefused(action, "only operators can change the cluster")
	}
}

func (v *testViewer) mustLackPlayground() {
	v.t.Helper()
	for _, c := range []sessionpb.Capability{
		sessionpb.Capability_CAPABILITY_WORKLOADS, sessionpb.Capability_CAPABILITY_ADD_STORES, sessionpb.Capability_CAPABILITY_PAUSE_STORES,
		sessionpb.Capability_CAPABILITY_SLOW_LINKS, sessionpb.Capability_CAPABILITY_CHANGE_DISK,
	} {
		if slices.Contains(v.hello.GetCapabilities(), c) {
			v.t.Errorf("the hello offers %v", c)
		}
	}
	for _, action := range playgroundActions {
		if v.try(action) == "" {
			v.t.Errorf("%s was carried out", action)
		}
	}
}

func TestLoadSurvivesTheLeaderAndLeavesOnlyTheUsersKeys(t *testing.T) {
	p, v := serveAndAttach(t, "")
	// These are the keys of the workloads in a simulation.
	own := map[string]string{"r/01": "mine", "c/01": "mine", "s/01/01": "mine", "b/01/01": "mine"}
	for key, value := range own {
		v.mustPut(key, value)
	}
	v.mustBeRefused(loadOf(4, 1_000, "REGISTERS"), "at most 2000 commands a second, not 4000")
	v.mustBeRefused(loadOf(int(v.hello.GetLimits().GetClientsMax())+1, 1_000_000, "SETS"), "1 to 64 clients")
	v.mustBeRefused(loadOf(1, 0, "SETS"), "the think time must be")

	v.must("%s", loadOf(1, 20_000, "REGISTERS", "SETS", "COUNTERS", "BANK"))
	var prefix string
	v.until("keys of all four workloads", func() bool {
		kinds := map[string]bool{}
		for key := range v.scan() {
			if parts := strings.Split(key, "/"); own[key] == "" {
				prefix = parts[0] + "/"
				kinds[parts[1]] = true
			}
		}
		return len(kinds) == 4
	})
	if workloads := firstKeyframe(t, p).GetConfig().GetWorkloads(); len(workloads) != 4 {
		t.Errorf("a later viewer sees the workloads %v", workloads)
	}
	own[prefix+"note"] = "mine"
	v.mustPut(prefix+"note", "mine")

	v.until("a leader", func() bool { return v.leader() != 0 })
	v.must("crash_store {store_id: %d}", v.leader())
	count := v.scan()[prefix+"c/01"]
	v.until("a count after the crash", func() bool { return v.scan()[prefix+"c/01"] != count })

	v.must("set_workloads {}")
	v.until("only the user's keys", func() bool { return maps.Equal(v.scan(), own) })
	for key, client := range v.workloadClients {
		if client != 0 && !strings.HasPrefix(key, prefix) {
			t.Errorf("the load has used the key %q", key)
		}
	}
}

func TestTheKeysOfAKilledLoadAreDeletedAtTheNextStart(t *testing.T) {
	skip.Long(t)
	dir := t.TempDir()
	p, v := serveAndAttach(t, "", "--stores", "1", "--data-dir", dir)
	v.mustPut("~load-abcdefghij/r/01", "left")
	v.mustPut("~load-kkkkkkkkkk/r/01", "mine")
	p.Stop()
	if err := os.WriteFile(filepath.Join(dir, "load-abcdefghij"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	_, v = serveAndAttach(t, "", "--stores", "1", "--data-dir", dir)
	notes := func() []string {
		found, _ := filepath.Glob(filepath.Join(dir, "load-*"))
		return found
	}
	v.until("no note", func() bool { return len(notes()) == 0 })
	if keys := v.scan(); !maps.Equal(keys, map[string]string{"~load-kkkkkkkkkk/r/01": "mine"}) {
		t.Errorf("the keys are %v", keys)
	}
	v.must("%s", loadOf(1, 20_000, "COUNTERS"))
	if len(notes()) != 1 {
		t.Errorf("a load that runs has the notes %v", notes())
	}
}

func TestAnAddedStoreTakesAReplicaAndReturns(t *testing.T) {
	skip.Long(t)
	dir := t.TempDir()
	p, v := serveAndAttach(t, "", "--data-dir", dir)
	v.mustPut("city", "Oslo")
	v.must("add_store {}")
	v.must("propose {request {admin {change_peers {changes {type: PEER_CHANGE_TYPE_ADD_LEARNER peer {store_id: 4}}}}}}")
	v.until("the key on S4", func() bool { return v.applied[4]["city"] == "Oslo" })
	for id := 1; id <= 3; id++ {
		v.must("crash_store {store_id: %d}", id)
	}
	if code, stdout, stderr := program.Run(t, "ctl", "get", "city", "--read", "stale"); code != cli.ExitFine || !strings.Contains(stdout, "Oslo") {
		t.Errorf("ctl does not find S4: code %d, %s%s", code, stdout, stderr)
	}
	p.Stop()

	_, v = serveAndAttach(t, "", "--data-dir", dir)
	v.mustPut("city", "Kyoto")
	v.until("the new value on S4", func() bool { return v.applied[4]["city"] == "Kyoto" })
}

func TestAPausedLeaderIsReplacedAndShownAsPaused(t *testing.T) {
	skip.Long(t)
	p, v := serveAndAttach(t, "")
	v.until("a leader", func() bool { return v.leader() != 0 })
	leader := v.leader()
	v.must("pause_store {store_id: %d}", leader)
	v.mustBeRefused(fmt.Sprintf("pause_store {store_id: %d}", leader), "is paused already")
	v.mustBeRefused("pause_store {store_id: 7}", "there is no S7")
	delete(v.roles, leader)
	v.until("another leader", func() bool { return v.leader() != 0 && v.leader() != leader })
	v.mustPut("city", "Oslo")
	if s := firstKeyframe(t, p).GetStores()[leader-1]; !s.GetUp() || !s.GetPaused() || v.applied[leader]["city"] != "" {
		t.Errorf("a later viewer sees %v", s)
	}
	awaitHistory(t, p, "the store is paused")
	v.until("a health that names the pause", func() bool {
		health := v.request(&sessionpb.Request{}).GetStatus().GetLive().GetHealth()
		return strings.HasPrefix(health.GetSummary(), fmt.Sprintf("S%d is paused", leader))
	})
	v.must("heal {}")
	v.until("what the store has missed", func() bool { return v.applied[leader]["city"] == "Oslo" })

	v.must("pause_store {store_id: 1}")
	v.must("crash_store {store_id: 1}")
	v.mustBeRefused("resume_store {store_id: 1}", "S1 is down")
	v.must("restart_store {store_id: 1}")
	v.must("pause_store {store_id: 1}")
	p.Stop()
}

func TestSlowLinksAndDisksDelayCommandsUntilTheyAreHealed(t *testing.T) {
	const delay = 100 * time.Millisecond
	p, v := serveAndAttach(t, "", "--stores", "2", "--election-ticks", "40")
	for _, fault := range []string{
		"set_network {network {latency_micros: %d}}",
		"set_links {links {from_store: 1 to_store: 2 network {latency_micros: %d}}}",
		"set_disk {store_id: 2 disk {fsync_micros: %d}}",
	} {
		v.mustPut("city", "Oslo")
		v.must(fault, delay.Microseconds())
		began := time.Now()
		v.mustPut("city", "Kyoto")
		if took := time.Since(began); took < delay {
			t.Errorf("after %s, a put took %v", fault, took)
		}
		v.must("heal {}")
	}
	v.mustBeRefused("set_network {network {loss_ppm: 1}}", "has no other settings")
	v.mustBeRefused("set_network {network {latency_micros: 2000001}}", "the latency must be 0 to 2000 ms")
	v.mustBeRefused("set_disk {disk {fsync_micros: -1}}", "the time of a sync must be 0 to 1000 ms")
	v.mustBeRefused("set_disk {store_id: 7 disk {}}", "there is no store S7")

	v.must("set_disk {store_id: 1 disk {fsync_micros: 1000}}")
	v.must("set_disk {store_id: 2 disk {fsync_micros: 1000}}")
	v.must("set_links {links {from_store: 1 to_store: 2 network {latency_micros: 1000}}}")
	v.must("partition {kind: PARTITION_KIND_SYMMETRIC groups {store_ids: 1} groups {store_ids: 2}}")
	v.must("heal {store_ids: 2}")
	config := firstKeyframe(t, p).GetConfig()
	if len(config.GetDisks()) != 1 || len(config.GetLinks()) != 2 || config.GetLinks()[0].GetNetwork().GetLatencyMicros() != 1000 {
		t.Errorf("a later viewer sees %v", config)
	}
}
