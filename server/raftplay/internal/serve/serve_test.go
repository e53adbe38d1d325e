package serve

import (
	"bytes"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/gorilla/websocket"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
	"raftplay/server/raftplay/internal/ctl"
	"raftplay/server/raftplay/internal/store"
)

var program = clitest.With(Command, ctl.Command, store.Command)

func TestServeShowsThePageUntilItIsClosed(t *testing.T) {
	p := program.Start(t, "serve", "--listen", "127.0.0.1:0")
	found := regexp.MustCompile(`^raftplay is at (http://127\.0\.0\.1:[1-9]\d*/)\n` +
		`the cluster's data is in \S+ until the end; a fixed port or --data-dir keeps it\n` +
		`endpoints 127\.0\.0\.1:\d+,127\.0\.0\.1:\d+,127\.0\.0\.1:\d+\n` +
		`to teach a class .*, add --classroom\n$`).FindStringSubmatch(p.Stdout.String())
	if found == nil {
		t.Fatalf("printed %q", &p.Stdout)
	}
	response, err := http.Get(found[1])
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if page, err := io.ReadAll(response.Body); err != nil || string(page) != "<title>raftplay</title>" {
		t.Errorf("got %q, %v", page, err)
	}
	p.Stop()
	if _, err := http.Get(found[1]); err == nil {
		t.Error("the page is still there after the end")
	}
}

func TestServeReportsWhyItCannotStart(t *testing.T) {
	p := program.Start(t, "serve", "--listen", "127.0.0.1:0")
	address := strings.Trim(strings.TrimPrefix(p.URL, "http://"), "/")
	code, _, stderr := program.Run(t, "serve", "--stores", "0", "--listen", address)
	if code != cli.ExitUsage || !strings.Contains(stderr, address+" is in use") {
		t.Errorf("a port in use: code %d, %s", code, stderr)
	}
	clitest.CheckOneSentence(t, "a port in use", stderr)

	var out, errs bytes.Buffer
	empty := &cli.Program{Stdout: &out, Stderr: &errs, Site: fstest.MapFS{".gitkeep": {}}}
	code = program.Execute(t.Context(), empty, []string{"serve", "--stores", "0", "--listen", "127.0.0.1:0"})
	if code != cli.ExitFailed || !strings.Contains(errs.String(), "make build") || out.Len() > 0 {
		t.Errorf("no page: code %d, %s%s", code, out.String(), errs.String())
	}
	clitest.CheckOneSentence(t, "no page", errs.String())
}

func TestAClassReachesThePageButNoCluster(t *testing.T) {
	p := program.Start(t, "serve", "--classroom", "--listen", "0.0.0.0:0")
	if out := &p.Stdout; !strings.Contains(out.String(), "\nyour class opens http://") || !strings.Contains(out.String(), "that you make of your class") {
		t.Errorf("printed %s", out.String())
	}
	for path, want := range map[string]int{"": 200, "classroom.json": 200, "metrics": 404, "api/live": 404} {
		response, err := http.Get(p.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("/%s: status %d, not %d", path, response.StatusCode, want)
		}
	}
	url := "ws" + strings.TrimPrefix(p.URL, "http") + "api/classroom"
	for origin, want := range map[string]int{"http://foreign.example": http.StatusForbidden, strings.TrimSuffix(p.URL, "/"): http.StatusSwitchingProtocols} {
		conn, response, err := websocket.DefaultDialer.Dial(url, http.Header{"Origin": {origin}})
		if response == nil || response.StatusCode != want {
			t.Errorf("a page of %s: %v", origin, err)
		}
		if conn != nil {
			_ = conn.Close()
		}
	}
	for _, flags := range []string{"--stores 3", "--attach 127.0.0.1:1", "--pprof"} {
		code, _, stderr := program.Run(t, append([]string{"serve", "--classroom"}, strings.Fields(flags)...)...)
		if code != cli.ExitUsage || !strings.Contains(stderr, "anyone who can reach") {
			t.Errorf("%s: code %d, %s", flags, code, stderr)
		}
	}
}
