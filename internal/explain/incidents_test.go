package explain

import (
	"compress/gzip"
	"encoding/json"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// incident is what truth.json says about the logs in its folder.
type incident struct {
	Incident          string
	StartedAt         string         `json:"started_at"`
	LeaderBefore      string         `json:"leader_before"`
	Leaders           []leaderInLogs `json:"leaders_in_logs"`
	Members           []string
	MemberIDs         map[string]string `json:"member_ids"`
	EndsWithoutLeader bool              `json:"ends_without_leader"`
	Parts             []struct {
		StartedAt string `json:"started_at"`
	}
}

type leaderInLogs struct {
	Term       uint64
	Leader, At string
}

// expectedCauses are the causes of the changes in each incident.
var expectedCauses = map[string][]Cause{
	"leader-killed": {Killed}, "leader-sigterm": {Stopped}, "leader-frozen": {Frozen}, "leader-cpu-starved": {Frozen},
	"move-leader": {Transferred}, "leader-disk-stall": {Disk}, "very-slow-disk": {Disk}, "leader-cut-off": {Network},
	"quorum-lost": {QuorumLost}, "leader-removed": {Removed}, "leader-fsync-stall": {Disk}, "restart-all": {Stopped},
	"one-way-cut-leader-in": {Network}, "leader-cut-off-13s": {Network}, "leader-cut-off-reset": {Network}, "latency-600ms": nil,
	"two-causes": {Killed, Transferred}, "control": nil, "follower-cut-off": nil, "learner-promoted": nil,
}

// readIncident returns the contents of the logs by name.
func readIncident(t testing.TB, name string) (incident, map[string][]byte) {
	t.Helper()
	return readFolder(t, filepath.Join("testdata", "incidents", name))
}

func readFolder(t testing.TB, folder string) (incident, map[string][]byte) {
	t.Helper()
	var truth incident
	content, err := os.ReadFile(filepath.Join(folder, "truth.json"))
	if err == nil {
		err = json.Unmarshal(content, &truth)
	}
	if err != nil {
		t.Fatal(err)
	}
	logs := map[string][]byte{}
	files, _ := filepath.Glob(filepath.Join(folder, "*.log.gz"))
	for _, name := range files {
		file, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		in, err := gzip.NewReader(file)
		if err != nil {
			t.Fatal(err)
		}
		if logs[strings.TrimSuffix(filepath.Base(name), ".gz")], err = io.ReadAll(in); err != nil {
			t.Fatal(err)
		}
		file.Close()
	}
	return truth, logs
}

func explainLogs(logs map[string][]byte) []Change {
	var l Logs
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		f := l.File(name)
		f.Write(logs[name])
		f.Close()
	}
	return l.Changes()
}

func incidentNames(t testing.TB) []string {
	t.Helper()
	folders, err := os.ReadDir(filepath.Join("testdata", "incidents"))
	if err != nil || len(folders) < 14 {
		t.Fatal(len(folders), err)
	}
	var names []string
	for _, f := range folders {
		names = append(names, f.Name())
	}
	return names
}

// someIncidents returns a quarter of the incidents in short tests, such as those in wasm.
func someIncidents(t *testing.T) []string {
	t.Helper()
	names := incidentNames(t)
	if testing.Short() {
		names = names[:len(names)/4]
	}
	return names
}

func parseRFC3339(t testing.TB, text string) time.Time {
	t.Helper()
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestIncidents(t *testing.T) {
	listed, total := 0, 0
	for _, name := range incidentNames(t) {
		truth, logs := readIncident(t, name)
		want, known := expectedCauses[truth.Incident]
		if !known {
			t.Errorf("%s: no expected causes", name)
		}
		changes := explainLogs(logs)
		if len(changes) != len(truth.Leaders)-1 || len(changes) != len(want) {
			t.Errorf("%s: %d changes: %+v", name, len(changes), changes)
			continue
		}
		for i, c := range changes {
			expected, before := truth.Leaders[i+1], truth.Leaders[i]
			off := time.UnixMicro(c.At).Sub(parseRFC3339(t, expected.At)).Abs()
			if c.From != before.Leader || c.To != expected.Leader || c.Term != expected.Term || off > 2*time.Millisecond {
				t.Errorf("%s: from %s to %s in term %d, %v off, want %v", name, c.From, c.To, c.Term, off, expected)
			}
			onlyListed := truth.Incident == "leader-cpu-starved" || truth.Incident == "leader-disk-stall"
			if c.Causes[0] != want[i] && !(onlyListed && slices.Contains(c.Causes, want[i])) {
				t.Errorf("%s: causes %v, want %v", name, c.Causes, want[i])
			}
			if certain := []Cause{Killed, Stopped, Transferred, Removed, QuorumLost}; slices.Contains(certain, want[i]) && len(c.Causes) > 1 {
				t.Errorf("%s: causes %v, although the logs are complete", name, c.Causes)
			}
			started := truth.StartedAt
			if len(truth.Parts) > 0 {
				started = truth.Parts[i].StartedAt
			}
			// Slow disks were slow from the beginning.
			without := parseRFC3339(t, expected.At).Sub(parseRFC3339(t, started))
			if truth.Incident != "very-slow-disk" && (c.WithoutLeader-without).Abs() > time.Second {
				t.Errorf("%s: %v without a leader, want %v", name, c.WithoutLeader, without)
			}
			listed, total = listed+len(c.Causes), total+1
			t.Logf("%s: %s %s→%s term %d, %v (%v), %v: %s", name, FormatTime(c.At), c.From, c.To, c.Term, c.WithoutLeader, without, c.Causes, c.Reason)
			for _, e := range c.Evidence {
				t.Logf("    %s:%d %s %s", e.File, e.Line, FormatTime(e.At), e.Text)
			}
		}
	}
	if listed > 2*total {
		t.Errorf("%d causes for %d changes", listed, total)
	}
}
