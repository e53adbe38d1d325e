package ctl

import (
	"context"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// ctlArgs runs `raftplay ctl` with arguments that may contain spaces, and returns what it prints to a file.
func ctlArgs(t *testing.T, cluster *clienttest.Cluster, args ...string) string {
	t.Helper()
	code, stdout, stderr := runCtl(t, cluster, "", args...)
	if code != cli.ExitFine || stderr != "" {
		t.Errorf("ctl %q: code %d, %s", args, code, stderr)
	}
	return stdout
}

// Whatever is listed can be pasted into a shell.
func TestPrintedKeysCanBeTypedBack(t *testing.T) {
	bash, err := exec.LookPath("bash")
	if err != nil {
		skip.Missing(t, "bash is not on the PATH: install it")
	}
	keys := []string{"a", "-5", "--json", "-", "a b", `C:\new dir`, `"quoted"`, "it's", `$'a'`, `"$'a'"`, "$HOME `x` !!", "~", "#", "a\x00b", "\x00", "\xff\xfe", "\n",
		"京", "\u200b", "a;b", "*", "$'\\x00'", `\`, `a\n`, "a\x00\\'\"$`!"}
	parts := []string{"a", " ", "'", `"`, `\`, "$", "`", "!", "\n", "\t", "\x00", "\xff", "é", "\u00a0", "x41", "{", "~", "-"}
	random := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		key := ""
		for range 1 + random.IntN(6) {
			key += parts[random.IntN(len(parts))]
		}
		keys = append(keys, key)
	}
	script := ""
	for _, key := range keys {
		word := notation.Bytes([]byte(key))
		if strings.ContainsFunc(word, func(r rune) bool { return r < ' ' || r == 0x7f || r == utf8.RuneError }) {
			t.Errorf("%q is shown as %q", key, word)
		}
		script += "printf '%s\\0' " + word + "\n"
	}
	file := filepath.Join(t.TempDir(), "script")
	if err := os.WriteFile(file, []byte(script), 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := exec.CommandContext(context.WithoutCancel(t.Context()), bash, file).Output()
	arguments := strings.Split(string(output), "\x00")
	if err != nil || len(arguments) != len(keys)+1 {
		t.Fatalf("%v: %d arguments for %d keys", err, len(arguments)-1, len(keys))
	}
	for i, key := range keys {
		if got, err := (&ctl{}).bytes("key", arguments[i]); err != nil || string(got) != key {
			t.Errorf("%q is shown as %s, which stands for %q, %v", key, notation.Bytes([]byte(key)), got, err)
		}
	}
}

func TestKeysAndValuesMayBeginWithADash(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	ctlScript(t, cluster, []ctlStep{
		{args: "put temp -5", stdout: "ok\n"},
		{args: "get temp", stdout: "-5"},
		{args: "put -5 --timeout 3m -cold --if-absent", stdout: "ok\n"},
		{args: "get -5 --json", stdout: `{"key":"-5","found":true,"value":"-cold","encoding":"text"}` + "\n"},
		{args: "put -5 -6 --if -cold", stdout: "ok\n"},
		{args: "seek -5", stdout: "-5  -6\n"},
		{args: "scan -5 -6", stdout: "-5  -6\n"},
		{args: "delete -5", stdout: "ok\n"},
		{args: "put -- --json -json", stdout: "ok\n"},
		{args: "get -- --json", stdout: "-json"},
		{args: "split -7", stdout: "region 1 now ends before -7, where region 1001 begins\n"},
		{args: "get --jsn", code: cli.ExitUsage, stderr: "unknown flag: --jsn; if it is a key or value, put -- before the arguments, as in `raftplay ctl get -- --jsn`"},
		{args: "put temp -json", code: cli.ExitUsage, stderr: "flags begin with two dashes: --json"},
		{args: "transfer -2", code: cli.ExitUsage, stderr: `"-2" is not the ID of a store`},
	})
}

func TestEachKeyIsShownInTheSameNotation(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	ctlArgs(t, cluster, "put", "city", "Oslo")
	ctlArgs(t, cluster, "put", "\x1b[31m", "red")
	ctlArgs(t, cluster, "put", `$'d\x00\xff'`, "binary")
	if got, want := ctlArgs(t, cluster, "scan"), "$'\\x1b[31m'     red\ncity            Oslo\n\"$'d\\x00\\xff'\"  binary\n"; got != want {
		t.Errorf("scan prints\n%s\nwant\n%s", got, want)
	}
	if got := ctlArgs(t, cluster, "split", `$'d\x00\xff'`); !strings.HasPrefix(got, `region 1 now ends before "$'d\x00\xff'", where`) {
		t.Error(got)
	}
	ctlArgs(t, cluster, "split", "city")
	status := ctlArgs(t, cluster, "status")
	for _, bounds := range []string{`-  city `, `city  "$'d\x00\xff'" `, `"$'d\x00\xff'"  - `} {
		if !strings.Contains(strings.Join(strings.Fields(status), "  ")+" ", strings.TrimSpace(bounds)) {
			t.Errorf("no region has the bounds %s in\n%s", bounds, status)
		}
	}
	if code, _, stderr := runCtl(t, cluster, "", "get", `$'\q'`); code != cli.ExitUsage || !strings.Contains(stderr, `a backslash begins one of \n`) {
		t.Errorf("code %d, %s", code, stderr)
	}
}

func TestALongValueInAnErrorIsCutBetweenCharacters(t *testing.T) {
	err := (&ctl{}).compareFailed("k", &raftcmdpb.CompareFailed{Found: true, Value: []byte(strings.Repeat("数", 50))})
	if !strings.HasSuffix(err.Error(), ` "`+strings.Repeat("数", 33)+`"`) {
		t.Error(err)
	}
}

func TestAKeyThatWouldActOnATerminalIsEscapedInEveryOutput(t *testing.T) {
	const key = "m\u009b2J\u202e"
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	for _, args := range [][]string{
		{"put", key, key, "--json"}, {"split", key, "--json"},
		{"status"}, {"status", "--json"}, {"scan"}, {"scan", "--json"}, {"get", key, "--json"},
	} {
		got := ctlArgs(t, cluster, args...)
		if strings.ContainsAny(got, "\u009b\u202e") {
			t.Errorf("ctl %q prints %q", args, got)
		}
		if args[0] == "status" && len(args) == 2 && !strings.Contains(got, `"m\u009b2J\u202e"`) {
			t.Errorf("the key is not in %q", got)
		}
	}
}
