package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

func writeSettings(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// settingsOf fills some flags from arguments, environment variables and a file.
func settingsOf(t *testing.T, args []string, variables map[string]string, file string) (*pflag.FlagSet, error) {
	t.Helper()
	flags := pflag.NewFlagSet("test", pflag.ContinueOnError)
	flags.String(configFlag, "", "")
	flags.Uint64("id", 0, "")
	flags.String("peers", "", "")
	flags.String("data-dir", "", "")
	flags.Duration("tick", time.Second, "")
	flags.StringSlice("allow-origin", nil, "")
	flags.StringArray("etcd-log", nil, "")
	flags.Bool("insecure", false, "")
	flags.VisitAll(acceptTypedValue)
	if file != "" {
		name := writeSettings(t, file)
		args = append(args, "--config", name)
	}
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	return flags, fillFlags(flags, func(name string) (string, bool) { v, ok := variables[name]; return v, ok })
}

func TestAFlagTakesPrecedenceOverAVariableAndThatOverTheFile(t *testing.T) {
	flags, err := settingsOf(t, []string{"--id", "1"},
		map[string]string{"RAFTPLAY_ID": "2", "RAFTPLAY_DATA_DIR": "/of/variable", "RAFTPLAY_OTHER": "x"},
		"id: 3\ndata-dir: /of/file\ntick: 50ms\ninsecure: true\nallow-origin: [https://a, https://b]\netcd-log: [a.log, 'ssh b tail -F x,y']\npeers:\n  1: a:1\n  2: b:2\n")
	if err != nil {
		t.Fatal(err)
	}
	if logs, err := flags.GetStringArray("etcd-log"); err != nil || len(logs) != 2 || logs[1] != "ssh b tail -F x,y" {
		t.Errorf("the logs are %q, %v", logs, err)
	}
	for name, want := range map[string]string{
		"id": "1", "data-dir": "/of/variable", "tick": "50ms", "insecure": "true", "peers": "1=a:1,2=b:2",
		"allow-origin": "[https://a,https://b]",
	} {
		if got := flags.Lookup(name).Value.String(); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
}

func TestAVariableCanNameTheSettingsFile(t *testing.T) {
	name := writeSettings(t, "id: 7\n")
	flags, err := settingsOf(t, nil, map[string]string{"RAFTPLAY_CONFIG": name}, "")
	if got := flags.Lookup("id").Value.String(); err != nil || got != "7" {
		t.Errorf("id is %s, %v", got, err)
	}
}

func TestInvalidSettingsAreReportedInOneSentence(t *testing.T) {
	for file, want := range map[string]string{
		"di: 3\n":             `there is no setting "di"; this command has allow-origin, data-dir, etcd-log, id`,
		"id: three\n":         `id: invalid argument "three"`,
		"id:\n":               "id: has no value",
		"- id\n":              "is not a YAML mapping of settings",
		"id: [1\n":            "is not a YAML mapping of settings",
		"id=1\n":              "as in `id: 1`",
		"data-dir: Gr\xfcn\n": "save the file as UTF-8",
		"peers:\n\t1: a:1\n":  "not with tabs",
		"config: x\n":         `there is no setting "config"`,
		"tick: never\n":       `tick: invalid argument "never"`,
	} {
		_, err := settingsOf(t, nil, nil, file)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
	if _, err := settingsOf(t, nil, map[string]string{"RAFTPLAY_ID": "x"}, ""); err == nil ||
		!strings.HasPrefix(err.Error(), "RAFTPLAY_ID: ") {
		t.Errorf("a variable that does not parse: %v", err)
	}
	if _, err := settingsOf(t, []string{"--config", "/nowhere/at.all"}, nil, ""); err == nil ||
		!strings.Contains(err.Error(), "cannot read the settings") {
		t.Errorf("no file: %v", err)
	}
}

func TestDuplicateAndNestedSettingsAreRefused(t *testing.T) {
	for file, want := range map[string]string{
		"id: 1\nid: 2\n":                "id",
		"peers: {1: 'a:1', 1: 'b:1'}\n": "is not a YAML mapping of settings",
		"id: {a: {b: c}}\n":             "id",
		"allow-origin: [[a], b]\n":      "allow-origin",
		"allow-origin: [a, null]\n":     "allow-origin",
	} {
		_, err := settingsOf(t, nil, nil, file)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v, want %q", file, err, want)
		}
	}
	flags, err := settingsOf(t, nil, nil, "id: 0x10\npeers: ['1=a:1', \"2=b:2\"]\nallow-origin: https://a\ndata-dir: 2026-01-01\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"id": "16", "peers": "1=a:1,2=b:2", "allow-origin": "[https://a]", "data-dir": "2026-01-01"} {
		if got := flags.Lookup(name).Value.String(); got != want {
			t.Errorf("%s is %q, want %q", name, got, want)
		}
	}
	if _, err := settingsOf(t, nil, nil, ""); err != nil {
		t.Errorf("no settings: %v", err)
	}
}

func TestThePeersOfTheLargestClusterAreWithinTheLimits(t *testing.T) {
	var peers []string
	for id := 1; id <= 999; id++ {
		peers = append(peers, fmt.Sprintf("%d: 'store-%[1]d.example:7000'", id))
	}
	for _, text := range []string{"peers:\n  " + strings.Join(peers, " # x\n  "), "peers: {" + strings.Join(peers, ", ") + "}"} {
		if settings, err := readSettings(writeSettings(t, text)); err != nil || len(settings[0].items) != 999 {
			t.Errorf("%.20q: %v", text, err)
		}
	}
}
