package main

import (
	"bytes"
	"compress/gzip"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
	"raftplay/server/raftplay/internal/settings"
)

// parsedCommand returns the command whose flags the arguments have set. The command itself may refuse them.
func parsedCommand(t *testing.T, args ...string) *cobra.Command {
	root := rootCommand()
	noError(t, settings.SetArguments(root, args))
	root.SetOut(io.Discard)
	command, _ := root.ExecuteC()
	return command
}

func TestFlagsVariablesAndFilesReadValuesAlike(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Setenv("USERPROFILE", home)
	for _, c := range []struct{ command, name, typed, want string }{
		{"serve", "attach", "a:1, http://b:2/,", "[a:1,b:2]"},
		{"serve", "listen", "http://127.0.0.1:8081/", "127.0.0.1:8081"},
		{"serve", "allow-origin", "https://a/ https://b", "[https://a,https://b]"},
		{"serve", "trusted-proxy", "10.0.0.0/8; ::1", "[10.0.0.0/8,::1]"},
		{"serve", "tick", "0.050 s", "50ms"},
		{"serve", "insecure", "yes", "true"},
		{"store", "join", "a:1, b:2/", "a:1,b:2"},
		{"store", "id", "010", "10"},
		{"store", "tls-ca", "~/ca.pem", home + "/ca.pem"},
		{"store", "data-dir", "1e3", "1e3"},
		{"store", "data-dir", "True", "True"},
		{"store", "data-dir", "0x1F", "0x1F"},
	} {
		check := func(source string, args ...string) {
			if got := parsedCommand(t, append([]string{c.command}, args...)...).Flags().Lookup(c.name).Value.String(); got != c.want {
				t.Errorf("%s %q in a %s is %q, want %q", c.name, c.typed, source, got, c.want)
			}
		}
		check("flag", "--"+c.name+"="+c.typed)
		check("file", "--config", writeFile(t, "settings.yaml", c.name+": "+c.typed))
		variable := "RAFTPLAY_" + strings.ToUpper(strings.ReplaceAll(c.name, "-", "_"))
		t.Setenv(variable, `"`+c.typed+"\"\r")
		check("variable")
		noError(t, os.Unsetenv(variable))
	}
}

func TestASettingsFileIsReadHoweverItWasSaved(t *testing.T) {
	const clean = "# Gr\u00fc\u00dfe\nid: 2\npeers:\n  1: &first a:1\n  002: b:2\nlisten: *first\nelection-ticks: 20.0\ndata-dir: >-\n  \u6570\u636e\n"
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(clean, "\n", "\r\n"))
	noError(t, err)
	var packed bytes.Buffer
	zipper := gzip.NewWriter(&packed)
	_, _ = zipper.Write([]byte(clean))
	noError(t, zipper.Close())
	for _, text := range []string{clean, "\ufeff" + clean, utf16, packed.String(), "\n---\n" + clean, strings.ReplaceAll(strings.ReplaceAll(clean, ": ", ":\u00a0"), "\n  ", "\n\u00a0\u00a0"),
		"%YAML 1.2\n---\n" + clean, "# Gr\xfc\xdfe\n" + clean} {
		flags, got := parsedCommand(t, "store", "--config", writeFile(t, "store.yaml", text)).Flags(), ""
		for _, name := range []string{"id", "peers", "listen", "election-ticks", "data-dir"} {
			got += " " + flags.Lookup(name).Value.String()
		}
		if got != " 2 1=a:1,002=b:2 a:1 20 \u6570\u636e" {
			t.Errorf("%.12q: %s", text, got)
		}
	}
}

func TestAListThatTheShellHasSplitIsJoined(t *testing.T) {
	flags := parsedCommand(t, "store", "--peers", "1=a:1,", "2=b:2,", "3=c:3,", "--join=a:1,", "b:2").Flags()
	if got := flags.Lookup("peers").Value.String() + " " + flags.Lookup("join").Value.String(); got != "1=a:1,2=b:2,3=c:3, a:1,b:2" {
		t.Error(got)
	}
	if clients := parsedCommand(t, "bench", "--clients", "1,", "16, 64,").Flags().Lookup("clients").Value.String(); clients != "[1,16,64]" {
		t.Errorf("the clients are %s", clients)
	}
	if key := parsedCommand(t, "ctl", "get", "--endpoints", "a:1,", "city").Flags().Arg(0); key != "city" {
		t.Errorf("the key is %q", key)
	}
}

func TestEveryEndpointOfAListWithSpacesIsUsed(t *testing.T) {
	list := freeAddress(t) + ", http://" + startServer(t, "serve", "--listen", "127.0.0.1:0", "--stores", "1").Endpoints + "/, "
	mustCtl(t, list, "put", "city", "Oslo")
	t.Setenv("RAFTPLAY_ENDPOINTS", list)
	if code, city, said := runProgram(t, "ctl", "get", "city", "--timeout", "3 min"); code != cli.ExitFine || !strings.HasPrefix(city, "Oslo") {
		t.Errorf("code %d, %s%s", code, city, said)
	}
}

func TestAWrongSettingIsNamedBeforeAnythingIsCreated(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	noError(t, err)
	defer taken.Close()
	data := filepath.Join(t.TempDir(), "data")
	valid := map[string][]string{
		"store": {"--id", "1", "--peers", "1=" + freeAddress(t), "--data-dir", data},
		"serve": {"--listen", "127.0.0.1:0", "--data-dir", data},
	}
	for line, want := range map[string]string{
		"store --http 18302":                                   `"--http" flag: "18302" is not of the form host:port: name the host too, as in 127.0.0.1:18302`,
		"store --http 0.0.0.0:0":                               "--http: anyone who can reach",
		"store --http " + taken.Addr().String():                "--http: " + taken.Addr().String() + " is in use",
		"store --listen 127.0.0.1:70000":                       `"--listen" flag`,
		"store --tick 60":                                      "write 60s for seconds",
		"store --tick 1min":                                    "--tick: a tick lasts from",
		"store --election-ticks 99999999999999":                "--election-ticks: the election timeout has at most",
		"store --id one":                                       `"--id" flag: use a whole number`,
		"store --id 99999999999999999999":                      `"--id" flag: the number is too large`,
		"store --id -1":                                        `"--id" flag: the number is too small`,
		"store --id 1,000":                                     `"--id" flag: use a whole number`,
		"store --peers 1=https://127.0.0.1:1":                  "--peers has https://, but TLS needs --tls-cert",
		"store --data-dir $STATE/x":                            "$STATE is not replaced",
		"serve --stores 99999999999":                           "--stores: a cluster in one process has from 1 to 9",
		"serve --store-listen 127.0.0.1:65535":                 "--store-listen: ",
		"serve --store-listen " + taken.Addr().String():        "store 1 cannot listen",
		"serve --heartbeat-ticks 20":                           "--heartbeat-ticks and --election-ticks: ",
		"serve --allow-origin raft.example":                    "--allow-origin: ",
		"serve --insecure --trusted-proxy nginx":               "--trusted-proxy: ",
		"serve --host a/b":                                     "--host: ",
		"serve --classroom --stores 1 --nats u:se%cret@a:4222": "--nats is not a URL",
		"ctl get k --endpoints https://127.0.0.1:1":            "TLS needs --tls-ca",
		"ctl get k --endpoints ,":                              "the list has no items",
		"ctl put --endpoints 127.0.0.1:1, 127.0.0.1:2 v":       "127.0.0.1:2 may be an endpoint or an argument",
		"sim run --for 60":                                     "write 60s for seconds",
	} {
		command, rest, _ := strings.Cut(line, " ")
		code, _, said := runProgram(t, append(append([]string{command}, valid[command]...), strings.Fields(rest)...)...)
		if clitest.CheckOneSentence(t, line, said); code != cli.ExitUsage || !strings.Contains(said, want) || strings.Contains(said, "cret") || exists(data) {
			t.Errorf("%s: code %d, created %v, %s", line, code, exists(data), said)
		}
		noError(t, os.RemoveAll(data))
	}
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
