package sim

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestARevisionFromTheFutureIsRefusedWithOneSentence(t *testing.T) {
	file := func(text string) string {
		name := filepath.Join(t.TempDir(), "run.json")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, args := range [][]string{
		{"run", "--actions", file(`{"config": {"revision": 99}}`)},
		{"run", "--actions", file(`{"config": {"revision": 99}}`), "--revision", "latest"},
		{"run", "--actions", file(`{"actions": [{"mergeRegions": {}}], "config": {"revision": "99"}}`)},
	} {
		code, _, stderr := program.Run(t, append([]string{"sim"}, args...)...)
		if code != 2 || !strings.Contains(stderr, "revision 99 of the simulation needs a newer raftplay") || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%q: code %d, %q", args, code, stderr)
		}
	}
}
