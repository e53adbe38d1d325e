package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/internal/export/tla"
	"raftplay/internal/generate"
	"raftplay/server/raftplay/internal/cli"
)

func TestTLAWritesAFileForEachRegion(t *testing.T) {
	folder := t.TempDir()
	name := filepath.Join(folder, "run.ndjson")
	code, _, stderr := program.Run(t, "sim", "run", "--stores", "3", "--for", "3s", "--tla", name)
	if !tla.Available {
		if code != cli.ExitUsage || !strings.Contains(stderr, "go build -tags with_tla") {
			t.Errorf("code %d: %s", code, stderr)
		}
		return
	}
	if text, err := os.ReadFile(name); code != cli.ExitFine || stderr != "" || err != nil || strings.Count(string(text), `"InitState"`) != 3 {
		t.Errorf("code %d, stderr %q, error %v, trace\n%s", code, stderr, err, text)
	}
	run := filepath.Join(folder, "run.json")
	split := generate.Regions.Run(3)
	split.NowMicros = 20_000_000
	if err := os.WriteFile(run, []byte(protojson.Format(split)), 0o600); err != nil {
		t.Fatal(err)
	}
	code, _, stderr = program.Run(t, "sim", "run", "--actions", run, "--tla", name)
	if _, err := os.Stat(filepath.Join(folder, "run-region2.ndjson")); code != cli.ExitFine || err != nil || !strings.Contains(stderr, "does not have, so it may reject") {
		t.Errorf("code %d, stderr %q, error %v", code, stderr, err)
	}
	if code, _, stderr = program.Run(t, "sim", "run", "--for", "1s", "--tla", folder); code != cli.ExitUsage || !strings.Contains(stderr, "is not a file") {
		t.Errorf("code %d: %s", code, stderr)
	}
}
