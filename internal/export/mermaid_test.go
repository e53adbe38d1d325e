package export_test

import (
	"errors"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/export"
)

func TestMermaidShowsOnlyWhatIsSelected(t *testing.T) {
	got, err := exportRun(t, failover(), "mermaid", export.Selection{FromMicros: 2_400_000, ToMicros: 3_000_000, Types: []string{"append"}})
	want := `sequenceDiagram
  participant S1
  participant S2
  participant S3
  Note over S1,S3: 2.517 s
  S2->>S3: append entry 2, commit 1
  S2->>S1: append entry 2, commit 1
  S2->>S1: no new entries, commit 2
  S2->>S3: no new entries, commit 2
`
	if err != nil || got != want {
		t.Errorf("error %v, got\n%s\nwant\n%s", err, got, want)
	}
	got, err = exportRun(t, failover(), "mermaid", export.Selection{ToMicros: 3_000_000, Types: []string{"heartbeat"}})
	if err != nil || !strings.Contains(got, "S2->>S1: heartbeat, commit 1\n") {
		t.Errorf("error %v: a selected heartbeat is missing in\n%s", err, got)
	}
}

func TestMermaidNotesPartitions(t *testing.T) {
	run := failover()
	run.Actions = []*sessionpb.Action{
		at(2_500, &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: []*sessionpb.PartitionGroup{
			{StoreIds: []uint64{1}}, {StoreIds: []uint64{2, 3}}}}),
		at(3_000, &sessionpb.Partition{}),
	}
	got, err := exportRun(t, run, "mermaid", export.Selection{FromMicros: 2_400_000, ToMicros: 3_000_000, Types: []string{"settings_changed", "append"}})
	if err != nil || !strings.Contains(got, ": Links cut: S1 ↔ S2, S1 ↔ S3\n") || !strings.Contains(got, ": All links are restored\n") {
		t.Errorf("error %v, got\n%s", err, got)
	}
}

func TestMermaidEscapesWhatHasAMeaningInADiagram(t *testing.T) {
	run := failover()
	run.Actions = []*sessionpb.Action{at(2_500, command(put("style:#1;%%{", "a\nb<br>\x00\xff"), put("ü→🙂", "")))}
	got, err := exportRun(t, run, "mermaid", export.Selection{FromMicros: 2_400_000, Types: []string{"operation_started"}})
	want := `Client->>S2: put "style#58;#35;1#59;#37;#37;#123;" "a#92;nb#60;br#62;#92;x00#92;xff"#59; put ü→🙂 ""` + "\n"
	if err != nil || !strings.Contains(got, want) {
		t.Errorf("error %v, got\n%s\nwant\n%s", err, got, want)
	}
}

func TestTooLongDiagramSaysHowFarItWouldReach(t *testing.T) {
	run := failover()
	run.Actions, run.NowMicros = nil, 600_000_000
	got, err := exportRun(t, run, "mermaid", export.Selection{Types: []string{"heartbeat"}})
	if long := new(export.TooLongError); !errors.As(err, &long) || long.Steps != 400 || long.FitsMicros < 60_000_000 || long.FitsMicros > 62_000_000 || got != "" {
		t.Errorf("error %v, %d bytes", err, len(got))
	}
	// The first part is not too long.
	if _, err := exportRun(t, run, "mermaid", export.Selection{Types: []string{"heartbeat"}, ToMicros: 60_000_000}); err != nil {
		t.Error(err)
	}
}

func TestDiagramOfNothingIsAnError(t *testing.T) {
	if got, err := exportRun(t, failover(), "mermaid", export.Selection{ToMicros: 1_000_000}); !errors.Is(err, export.ErrNothing) || got != "" {
		t.Errorf("got %q, error %v", got, err)
	}
}
