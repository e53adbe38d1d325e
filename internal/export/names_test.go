package export_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/explain"
	"raftplay/internal/export"
)

// exportLogs returns what an exporter writes about the election in the logs of three members. names replaces the names that etcd has.
func exportLogs(t *testing.T, format string, names ...string) string {
	t.Helper()
	logs := &explain.Logs{}
	for _, member := range []string{"1", "2", "3"} {
		content, err := os.ReadFile("../explain/testdata/raft/node" + member + ".log")
		if err != nil {
			t.Fatal(err)
		}
		f := logs.File(member)
		_, _ = f.Write(content)
		_ = f.Close()
	}
	recording := logs.Recordings(logs.Changes())[0]
	var out bytes.Buffer
	x, err := export.New(format, export.Selection{}, &out)
	if err != nil {
		t.Fatal(err)
	}
	segment := recording.GetSegments()[0]
	for i, s := range segment.GetKeyframe().GetStores() {
		s.Name = names[i]
	}
	x.Keyframe(segment.GetKeyframe(), nil)
	for _, e := range segment.GetEvents() {
		x.Event(e)
	}
	if err := x.Close(); err != nil {
		t.Fatalf("%s: %v", format, err)
	}
	return out.String()
}

func TestExportsCallMembersByTheirNames(t *testing.T) {
	numbered := regexp.MustCompile(`\bS[1-3]\b`)
	for _, format := range []string{"json", "shiviz", "perfetto"} {
		got := exportLogs(t, format, "etcd-0", "etcd-1", `my "etcd"`)
		if found := numbered.FindString(got); found != "" || !strings.Contains(got, "etcd-1") {
			t.Errorf("%s has %q, or no etcd-1:\n%.2000s", format, found, got)
		}
		if format == "json" {
			for line := range strings.Lines(got) {
				if !json.Valid([]byte(line)) {
					t.Errorf("this is not JSON: %s", line)
				}
			}
		}
	}
	got := exportLogs(t, "mermaid", "etcd-0", "etcd-1", `my "etcd"`)
	checkGolden(t, "names.mmd", got)
}

func TestShiVizHasAHostForEveryMember(t *testing.T) {
	for _, c := range []struct{ names, hosts []string }{
		{[]string{"node 1", "node-1", "Client"}, []string{"node-1-(S1)", "node-1", "Client-(S3)"}},
		{[]string{"etcd", "etcd", ""}, []string{"etcd", "S2", "S3"}},
		{[]string{"S2", "", "S3"}, []string{"S2-(S1)", "S2", "S3"}},
		{[]string{"节点 一", "节点\u3000一", "节点二"}, []string{"节点-一", "节点-一-(S2)", "节点二"}},
		{[]string{" \t", "a\ufeffb\nc", "Network"}, []string{"S1", "a-b-c", "Network-(S3)"}},
		{[]string{"Client (S2)", "Client", "Client 1"}, []string{"Client-(S2)", "Client-(S2)-(S2)", "Client-1-(S3)"}},
		{[]string{"constructor", "__proto__", "{x}"}, []string{"constructor-(S1)", "__proto__-(S2)", "{x}"}},
	} {
		header, log, _ := strings.Cut(exportLogs(t, "shiviz", c.names...), "\n\n")
		events := map[string]int{}
		for _, line := range regexp.MustCompile(header).FindAllStringSubmatch(log, -1) {
			clock := map[string]int{}
			if events[line[1]]++; json.Unmarshal([]byte(line[2]), &clock) != nil || clock[line[1]] != events[line[1]] {
				t.Errorf("%q: the clock is wrong: %s", c.names, line[0])
			}
		}
		if got := slices.Sorted(maps.Keys(events)); !slices.Equal(got, slices.Sorted(slices.Values(append(c.hosts, "Network")))) {
			t.Errorf("%q have the hosts %q, want %q", c.names, got, c.hosts)
		}
	}
}

func TestAMemberIsNotTakenForSomethingElse(t *testing.T) {
	for format, wanted := range map[string][]string{
		"mermaid":  {"participant S1 as S3 (S1)\n", "participant S2 as wrap#58; x#59; y\n", "participant S3 as Clients (S3)\n"},
		"perfetto": {"S3 (S1)", "wrap: x; y", "Clients (S3)"},
		"json":     {`"store_name":"S3"`, `"store_name":"Clients"`},
	} {
		got := exportLogs(t, format, "S3", "wrap: x; y", "Clients")
		for _, want := range wanted {
			if !strings.Contains(got, want) {
				t.Errorf("%s has no %q", format, want)
			}
		}
	}
}

func TestLongValuesAreCutBetweenCharacters(t *testing.T) {
	const markup = "a  </script>"
	cfg := sim.DefaultConfig()
	cfg.Stores = 1
	run := &sessionpb.Run{Config: cfg, ByTime: true, NowMicros: 4_000_000, Actions: []*sessionpb.Action{
		at(3000, command(put(strings.Repeat("京都", 10), strings.Repeat("京\u3000", 300)), put(markup, "x"+strings.Repeat("😀", 300)))),
		at(3500, command(get(strings.Repeat("京都", 10)), get(markup))),
	}}
	for _, format := range export.Formats() {
		got, err := exportRun(t, run, format, export.Selection{})
		if err != nil || !strings.Contains(got, "京都京都") || !strings.Contains(got, "😀😀") {
			t.Errorf("%s lacks the texts: %v", format, err)
		}
		if broken := regexp.MustCompile(`\\x[89a-f][0-9a-f]|#92;x|"base64"`).FindString(got); broken != "" || format != "perfetto" && !utf8.ValidString(got) {
			t.Errorf("%s has half a character: %q", format, broken)
		}
		if asMarkup := format == "mermaid" || format == "porcupine"; strings.Contains(got, markup) == asMarkup {
			t.Errorf("%s changes %q, or takes it for markup", format, markup)
		}
	}
}
