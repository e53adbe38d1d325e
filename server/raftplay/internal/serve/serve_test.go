package main

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gorilla/websocket"

	"raftplay/core"
)

var onePage = fstest.MapFS{"index.html": {Data: []byte("<title>raftplay</title>")}}

// runProgram runs a command to its end, and returns its exit code and output.
func runProgram(t *testing.T, args ...string) (code int, stdout, stderr string) {
	t.Helper()
	var out, err bytes.Buffer
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
	defer cancel()
	code = execute(ctx, &Program{Stdout: &out, Stderr: &err, Site: onePage}, patiently(args))
	return code, out.String(), err.String()
}

// patiently gives ctl and bench as long as they need, unless the arguments have a --timeout of their own.
func patiently(args []string) []string {
	if len(args) == 0 || args[0] != "ctl" && args[0] != "bench" || slices.Contains(args, "replace") { // which has no limit anyway
		return args
	}
	return slices.Insert(slices.Clone(args), 1, "--timeout", hangLimit.String())
}

// checkOneSentence fails the test unless text is a single readable line.
func checkOneSentence(t *testing.T, what, text string) {
	t.Helper()
	if strings.Count(text, "\n") != 1 || !strings.HasPrefix(text, "raftplay: ") || len(text) > 300 {
		t.Errorf("%s: stderr is not one sentence:\n%s", what, text)
	}
}

func TestServeShowsThePageUntilItIsClosed(t *testing.T) {
	var out bytes.Buffer
	p := &Program{Stdout: &out, Stderr: io.Discard, Site: onePage}
	if err := p.ParseFlags([]string{"serve", "--listen", "127.0.0.1:0"}); err != nil {
		t.Fatal(err)
	}
	if err := p.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	found := regexp.MustCompile(`^raftplay is at (http://127\.0\.0\.1:[1-9]\d*/)\n` +
		`the cluster's data is in \S+ until the end; --data-dir keeps it\n` +
		`endpoints 127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+\n$`).FindStringSubmatch(out.String())
	if found == nil {
		t.Fatalf("printed %q", out.String())
	}
	response, err := http.Get(found[1])
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if page, err := io.ReadAll(response.Body); err != nil || string(page) != "<title>raftplay</title>" {
		t.Errorf("got %q, %v", page, err)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if _, err := http.Get(found[1]); err == nil {
		t.Error("the page is still there after Close")
	}
}

func TestServeReportsWhyItCannotStart(t *testing.T) {
	p := &Program{Stdout: io.Discard, Stderr: io.Discard, Site: onePage}
	if err := p.ParseFlags([]string{"serve", "--listen", "127.0.0.1:0"}); err != nil {
		t.Fatal(err)
	}
	if err := p.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	address := strings.Trim(strings.TrimPrefix(p.server.URL(), "http://"), "/")
	code, _, stderr := runProgram(t, "serve", "--stores", "0", "--listen", address)
	if code != exitUsage || !strings.Contains(stderr, address+" is in use") {
		t.Errorf("a port in use: code %d, %s", code, stderr)
	}
	checkOneSentence(t, "a port in use", stderr)

	var out, errs bytes.Buffer
	empty := &Program{Stdout: &out, Stderr: &errs, Site: fstest.MapFS{".gitkeep": {}}}
	code = execute(t.Context(), empty, []string{"serve", "--stores", "0", "--listen", "127.0.0.1:0"})
	if code != exitFailed || !strings.Contains(errs.String(), "make build") || out.Len() > 0 {
		t.Errorf("no page: code %d, %s%s", code, out.String(), errs.String())
	}
	checkOneSentence(t, "no page", errs.String())
}

func TestWrongUsageIsReportedInOneSentence(t *testing.T) {
	for _, args := range [][]string{
		{"nothing"}, {"--nothing"}, {"serve", "there"}, {"serve", "--listen"}, {"serve", "--port", "1"}, {"sim", "walk"},
	} {
		what := strings.Join(args, " ")
		code, stdout, stderr := runProgram(t, args...)
		if code != exitUsage || stdout != "" {
			t.Errorf("%s: code %d, stdout %q", what, code, stdout)
		}
		checkOneSentence(t, what, stderr)
	}
}

func TestHelpVersionAndCompletion(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"", "Available Commands"}, {"--help", "Examples"}, {"serve --help", "--listen"}, {"sim", "Usage"},
		{"--version", "raftplay " + core.Version + "\ncommit unknown\n"}, {"completion bash", "bash completion"}, {"completion fish", "fish completion"},
	} {
		code, stdout, stderr := runProgram(t, strings.Fields(c.args)...)
		if code != exitFine || !strings.Contains(stdout, c.want) || stderr != "" {
			t.Errorf("raftplay %s: code %d, no %q in\n%s%s", c.args, code, c.want, stdout, stderr)
		}
	}
}

// TestMain lets the test binary run as raftplay, so that tests can send signals to a separate process.
func TestMain(m *testing.M) {
	if os.Getenv("RAFTPLAY_TEST_MAIN") == "1" {
		os.Exit(untilSignal(onePage))
	}
	// `raftplay serve` leaves its endpoints there.
	cache, err := os.MkdirTemp("", "cache")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(cache)
	os.Setenv("XDG_CACHE_HOME", cache)
	m.Run()
}

func TestAClassReachesThePageButNoCluster(t *testing.T) {
	var out bytes.Buffer
	p := &Program{Stdout: &out, Stderr: io.Discard, Site: onePage}
	if err := p.ParseFlags([]string{"serve", "--classroom", "--listen", "0.0.0.0:0"}); err != nil {
		t.Fatal(err)
	}
	if err := p.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if !strings.Contains(out.String(), "\nyour class opens http://") || !strings.Contains(out.String(), "that you make of your class") {
		t.Errorf("printed %s", out.String())
	}
	for path, want := range map[string]int{"": 200, "classroom.json": 200, "metrics": 404, "api/live": 404} {
		response, err := http.Get(p.server.URL() + path)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("/%s: status %d, not %d", path, response.StatusCode, want)
		}
	}
	url := "ws" + strings.TrimPrefix(p.server.URL(), "http") + "api/classroom"
	for origin, want := range map[string]int{"http://foreign.example": http.StatusForbidden, strings.TrimSuffix(p.server.URL(), "/"): http.StatusSwitchingProtocols} {
		conn, response, err := websocket.DefaultDialer.Dial(url, http.Header{"Origin": {origin}})
		if response == nil || response.StatusCode != want {
			t.Errorf("a page of %s: %v", origin, err)
		}
		if conn != nil {
			_ = conn.Close()
		}
	}
	for _, flags := range []string{"--stores 3", "--attach 127.0.0.1:1", "--pprof"} {
		code, _, stderr := runProgram(t, append([]string{"serve", "--classroom"}, strings.Fields(flags)...)...)
		if code != exitUsage || !strings.Contains(stderr, "anyone who can reach") {
			t.Errorf("%s: code %d, %s", flags, code, stderr)
		}
	}
}
