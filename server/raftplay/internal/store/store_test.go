package store

import (
	"slices"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

func TestJoinTakesAnAddressOrTheStoresInPeers(t *testing.T) {
	for text, want := range map[string][]string{
		"true": nil, "1": nil, "10.0.0.1:7000": {"10.0.0.1:7000"}, "a:1,b:2": {"a:1", "b:2"},
	} {
		var j joinFlag
		if err := j.Set(text); err != nil || j == "" || !slices.Equal(j.addresses(), want) {
			t.Errorf("%q: joins through %v, %v", text, j.addresses(), err)
		}
	}
	j := joinAny
	if err := j.Set("false"); err != nil || j != "" {
		t.Errorf("false: %q, %v", j, err)
	}
}

func TestJoinWithoutUsableAddressesIsRefusedWithOneSentence(t *testing.T) {
	for args, want := range map[string]string{
		"--join":                                "--join needs the address of a running store",
		"--join 10.0.0.1":                       `"10.0.0.1" is not of the form host:port`,
		"--join=10.0.0.1":                       `"10.0.0.1" is not of the form host:port`,
		"--join a:1 b:2":                        `unknown command "a:1"`,
		"a:1":                                   `unknown command "a:1"`,
		"--join a:1":                            "--listen is required with --join",
		"--join --peers 1=a:1":                  "--peers lacks store 4",
		"--join a:1 --listen 0.0.0.0:7000":      "name the address of this store with --peers 4=host:port",
		"--join a:1 --listen :7000 --peers 1=a": "--peers",
	} {
		code, _, stderr := program.Run(t, append([]string{"store", "--id", "4", "--insecure", "--data-dir", t.TempDir()}, strings.Fields(args)...)...)
		if code != cli.ExitUsage || !strings.Contains(stderr, want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: code %d, %s; want %s", args, code, stderr, want)
		}
	}
}
