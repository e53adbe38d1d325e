package explain

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/logtime"
)

// gapsOf returns the notes about missing lines.
func gapsOf(logs map[string][]byte) ([]string, []Change) {
	var l Logs
	for _, name := range slices.Sorted(maps.Keys(logs)) {
		f := l.File(name)
		f.Write(logs[name])
		f.Close()
	}
	changes := l.Changes()
	return slices.DeleteFunc(l.Notes(nil), func(note string) bool { return !strings.HasPrefix(note, "Lines are missing") }), changes
}

func TestCompleteLogsHaveNoGaps(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	micros := regexp.MustCompile(`("ts":"[^"]*\.\d{3})\d{3}Z`) // older versions log milliseconds, so that many lines have the same time
	for _, name := range someIncidents(t) {
		_, logs := readIncident(t, name)
		halves, reversed, shuffled := map[string][]byte{}, map[string][]byte{}, map[string][]byte{}
		for m, log := range logs {
			lines := bytes.SplitAfter(micros.ReplaceAll(log, []byte("${1}Z")), []byte("\n"))
			slices.Reverse(lines[:len(lines)-1])
			reversed[m] = bytes.Join(lines, nil)
			random.Shuffle(len(lines)-1, func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
			shuffled[m] = bytes.Join(lines, nil)
			third := bytes.IndexByte(log[len(log)/3:], '\n') + len(log)/3 + 1
			halves["1 "+m], halves["2 "+m] = log[:len(log)*2/3], log[third:]
		}
		for what, some := range map[string]map[string][]byte{"whole": logs, "in two files that overlap": halves, "newest first": reversed, "shuffled": shuffled} {
			if gaps, _ := gapsOf(some); len(gaps) > 0 {
				t.Errorf("%s, %s: %q", name, what, gaps)
			}
		}
	}
}

// TestLogsWithoutTheirMiddle removes a fifth of a log, as if a rotated file were missing.
func TestLogsWithoutTheirMiddle(t *testing.T) {
	found, possible := 0, 0
	for _, name := range someIncidents(t) {
		truth, logs := readIncident(t, name)
		for m, log := range logs {
			lines := bytes.SplitAfter(log, []byte("\n"))
			for from := len(lines) / 5; from < len(lines)*7/10; from += len(lines) / 5 {
				rest := maps.Clone(logs)
				rest[m] = bytes.Join(slices.Concat(lines[:from], lines[from+len(lines)/5:]), nil)
				gaps, changes := gapsOf(rest)
				checkPartly(t, fmt.Sprintf("%s, %s without lines %d to %d", name, m, from+1, from+len(lines)/5), truth, changes)
				if bytes.Contains(bytes.Join(lines[from:from+len(lines)/5], nil), []byte(" lost leader ")) {
					possible++
					found += min(len(gaps), 1)
				}
			}
		}
	}
	if found < possible*8/10 {
		t.Errorf("%d of %d gaps were found", found, possible)
	}
}

// A member that was down cannot know when the leader changed, and for how long there was none.
func TestLogsOfMembersThatWereDown(t *testing.T) {
	_, logs := readIncident(t, "quorum-lost")
	delete(logs, "m3.log")
	for _, want := range []string{"up to 14 s", "m2 took over from m3"} {
		if changes := explainLogs(logs); len(changes) != 1 || !strings.Contains(finding.Describe(changes[0].inner, logtime.Clock{}).String(), want) {
			t.Errorf("%s, want %q", brief(changes), want)
		}
		delete(logs, "m2.log")
	}
}

// TestRestartWithoutTheLogBefore is what `kubectl logs` shows without --previous.
func TestRestartWithoutTheLogBefore(t *testing.T) {
	_, logs := readIncident(t, "restart-all")
	start := bytes.LastIndex(logs["m3.log"], []byte(`"msg":"starting an etcd server"`))
	logs["m3.log"] = logs["m3.log"][bytes.LastIndexByte(logs["m3.log"][:start], '\n')+1:]
	if changes := explainLogs(logs); len(changes) != 1 || !slices.Equal(changes[0].Causes, []Cause{Stopped, Killed}) {
		t.Errorf("%s", brief(changes))
	}
}

func TestRecordingsShowWhereTheLogOfAMemberIsMissing(t *testing.T) {
	_, logs := readIncident(t, "leader-cut-off")
	lines := bytes.SplitAfter(logs["m3.log"], []byte("\n"))
	logs["m3.log"] = bytes.Join(slices.Concat(lines[:len(lines)*6/10], lines[len(lines)*8/10:]), nil)
	delete(logs, "m2.log")
	segment := recordLogs(logs)[0].Segments[0]
	missing := map[string][]bool{}
	for _, s := range segment.Keyframe.Stores {
		missing[s.Name] = append(missing[s.Name], s.LogMissing)
	}
	for _, e := range segment.Events {
		if s := e.GetStoreStateReported().GetStore(); s != nil && s.LogMissing != missing[s.Name][len(missing[s.Name])-1] {
			missing[s.Name] = append(missing[s.Name], s.LogMissing)
		}
	}
	if want := map[string][]bool{"m1": {false}, "m2": {true}, "m3": {false, true, false}}; !maps.EqualFunc(missing, want, slices.Equal) {
		t.Errorf("logs are missing: %v, want %v", missing, want)
	}
}
