package serve

import (
	"os"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
	"raftplay/server/raftplay/internal/connect"
)

func TestAServeThatFailsToStartKeepsTheEndpointsOfTheRunningOne(t *testing.T) {
	p, _ := serveAndAttach(t, "")
	before, err := connect.ReadEndpoints()
	if err != nil {
		t.Fatal(err)
	}
	address := strings.Trim(strings.TrimPrefix(p.URL, "http://"), "/")
	folder := t.TempDir()
	for _, args := range [][]string{
		{"serve", "--listen", address, "--data-dir", folder}, {"serve", "--listen", "127.0.0.1:0", "--host", "not a name"},
	} {
		code, _, stderr := program.Run(t, args...)
		if code != cli.ExitUsage {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
		if after, err := connect.ReadEndpoints(); err != nil || strings.Join(after, ",") != strings.Join(before, ",") {
			t.Errorf("%v: the note was %v and is %v, %v", args, before, after, err)
		}
	}
	if entries, err := os.ReadDir(folder); err != nil || len(entries) > 0 {
		t.Errorf("a cluster was started in vain: %v, %v", entries, err)
	}
}

// The ports of the stores are open to all users of the machine.
func TestTheStoresOfServeRequireItsTokens(t *testing.T) {
	operator := tokenFile(t, "operator-token-0123456789")
	p, v := serveAndAttach(t, "operator-token-0123456789", "--operator-token-file", operator)
	if r := v.act(put("city", "Oslo")); r.GetFailure() != "" {
		t.Fatal(r.GetFailure())
	}
	if code, _, stderr := program.Run(t, "ctl", "put", "city", "Kyoto", "--endpoints", p.Endpoints); code == cli.ExitFine || !strings.Contains(stderr, "token") {
		t.Errorf("without a token: code %d, %s", code, stderr)
	}
	if code, stdout, stderr := program.Run(t, "ctl", "get", "city", "--endpoints", p.Endpoints, "--token-file", operator); code != cli.ExitFine || !strings.Contains(stdout, "Oslo") {
		t.Errorf("with the token: code %d, %s%s", code, stdout, stderr)
	}
}

func TestServeReplacesItsTokensWithoutARestart(t *testing.T) {
	const old, next = "old-token-0123456789", "next-token-0123456789"
	file := tokenFile(t, old)
	p, v := serveAndAttach(t, old, "--operator-token-file", file)
	write := func(lines string) {
		if err := os.WriteFile(file, []byte(lines), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(old + "\n" + next + "\n")
	if r := v.act(put("city", "Oslo")); r.GetFailure() != "" {
		t.Errorf("with both tokens: %v", r)
	}
	other := attach(t, p, next)
	write(next + "\n")
	if f := attachFrame(t, p, old); f.GetClosed() == "" {
		t.Error("the old token is still valid")
	}
	if r := other.act(put("city", "Kyoto")); r.GetFailure() != "" {
		t.Errorf("with the next token: %v", r)
	}
	// The command line, and the connections of the page's server to its own stores, use the next token too.
	if code, stdout, stderr := program.Run(t, "ctl", "get", "city", "--endpoints", p.Endpoints, "--token-file", file); code != cli.ExitFine || stdout != "Kyoto" {
		t.Errorf("code %d, %s%s", code, stdout, stderr)
	}
}

func TestServeWithOnlyAViewerTokenShowsItsCluster(t *testing.T) {
	viewer := tokenFile(t, "viewer-token-0123456789")
	_, v := serveAndAttach(t, "viewer-token-0123456789", "--viewer-token-file", viewer)
	v.until("a store", func() bool { return len(v.roles) > 0 })
}

func TestErrorsThatTheUserCanCorrectHaveTheUsageExitCode(t *testing.T) {
	for what, args := range map[string][]string{
		"--allow-origin":         {"serve", "--stores", "0", "--listen", "127.0.0.1:0", "--allow-origin", "nowhere"},
		"--trusted-proxy":        {"serve", "--stores", "0", "--listen", "127.0.0.1:0", "--trusted-proxy", "nowhere", "--insecure"},
		"a proxy without tokens": {"serve", "--stores", "0", "--listen", "127.0.0.1:0", "--trusted-proxy", "127.0.0.1"},
		"--nats":                 {"serve", "--stores", "0", "--listen", "127.0.0.1:0", "--nats", "nats://127.0.0.1:1"},
		"--store-listen":         {"serve", "--listen", "127.0.0.1:0", "--store-listen", "0.0.0.0:0"},
		"--listen":               {"store", "--id", "1", "--peers", "1=127.0.0.1:1", "--data-dir", t.TempDir(), "--listen", "nowhere", "--insecure"},
		"an odd folder":          {"serve", "--listen", "127.0.0.1:0", "--data-dir", "/dev/null/folder"},
	} {
		code, _, stderr := program.Run(t, args...)
		if code != cli.ExitUsage {
			t.Errorf("%s: code %d, %s", what, code, stderr)
		}
		clitest.CheckOneSentence(t, what, stderr)
		if what == "--listen" && strings.Contains(stderr, "--insecure") {
			t.Errorf("the error was printed twice: %s", stderr)
		}
	}
}
