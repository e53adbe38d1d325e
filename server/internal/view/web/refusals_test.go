package web

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"
)

// loggingHandler returns a function that sends a GET to a handler with a cluster and classes, and the handler's warnings. header alternates
// between names and values.
func loggingHandler(t *testing.T) (get func(url string, header ...string) *httptest.ResponseRecorder, log *logBuffer) {
	log = newJournal()
	h, err := NewHandler(page(), Options{
		Sessions: &fakeSessions{}, ProtocolVersion: version, Classroom: http.HandlerFunc(serveHealth), Pprof: true,
		AllowOrigins: []string{"https://raft.example"}, Log: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		t.Fatal(err)
	}
	return func(url string, header ...string) *httptest.ResponseRecorder {
		r, w := httptest.NewRequest(http.MethodGet, url, nil), httptest.NewRecorder()
		for i := 0; i < len(header); i += 2 {
			r.Header.Add(header[i], header[i+1])
		}
		h.ServeHTTP(w, r)
		return w
	}, log
}

var websocketPaths = []string{LivePath, "/api/classroom", "/api/classroom/store", "/api/classroom/live/ACDEF/1"}

func TestWhatKeepsPagesFromConnectingIsLoggedOnceAMinute(t *testing.T) {
	const key = "Sec-WebSocket-Key"
	for _, c := range []struct {
		host, query string
		header      []string
		want        string
	}{
		{"localhost", "", []string{key, "a2V5"}, "dropped the header Upgrade"},
		{"localhost", "", []string{key, "a2V5", "Upgrade", "websocket", "Connection", "close"}, "proxy_set_header Connection upgrade"},
		{"localhost", "?origin=https://raft.example&blocked", nil, "Allow websockets in the proxy or firewall"},
		{"raft.example", "", []string{"Origin", "https://raft.example:8443"}, "--allow-origin https://raft.example:8443."},
		{"upstream:8080", "", []string{"Origin", "https://raft.example"}, "--host upstream."},
	} {
		for _, path := range websocketPaths {
			synctest.Test(t, func(t *testing.T) {
				get, log := loggingHandler(t)
				for range 90 {
					get("http://"+c.host+path+c.query, c.header...)
					time.Sleep(time.Second)
				}
				if strings.Count(log.String(), c.want) != 2 || strings.Count(log.String(), "\n") != 2 {
					t.Errorf("%s%s %q: want %q twice, got:\n%s", path, c.query, c.header, c.want, log)
				}
			})
		}
	}
}

func TestAProbeIsToldWhyAWebsocketWouldBeRefused(t *testing.T) {
	for _, path := range websocketPaths {
		get, log := loggingHandler(t)
		if w := get("http://localhost" + path + "?origin=https://raft.example"); w.Code != http.StatusOK && w.Code != http.StatusUpgradeRequired || log.String() != "" {
			t.Errorf("%s: an allowed origin gets %d, and the log has %q", path, w.Code, log)
		}
		for url, want := range map[string]string{
			"http://localhost" + path + "?origin=https://other.example":     "--allow-origin https://other.example.",
			"http://raft.example" + path + "?origin=http://raft.example:81": "--allow-origin http://raft.example:81.",
			"http://upstream" + path + "?origin=https://raft.example":       "--host upstream.",
		} {
			if w := get(url); !strings.Contains(w.Body.String(), want) || w.Header().Get(ownHeader) == "" {
				t.Errorf("%s: %v %q, want %q", url, w.Header(), w.Body, want)
			}
		}
		if w := get("http://localhost"+path+"?origin=https://raft.example", "Origin", "https://other.example"); w.Code != http.StatusForbidden {
			t.Errorf("%s: a foreign page that claims another origin gets %d", path, w.Code)
		}
	}
}

func TestAServerSaysWhichFlagItLacks(t *testing.T) {
	for path, want := range map[string]string{LivePath: "--stores", "/api/classroom": "--classroom", "/api/classroom/store": "--classroom"} {
		r := requestPage(t, "GET", path)
		if got := body(t, r); r.StatusCode != http.StatusNotFound || !strings.Contains(got, want) {
			t.Errorf("%s: %d %q, want %q", path, r.StatusCode, got, want)
		}
	}
}

func TestNoRedirectLosesThePathOfAProxy(t *testing.T) {
	get, _ := loggingHandler(t)
	for path, want := range map[string]int{"//": http.StatusOK, "//assets/app-1f2e.js": http.StatusOK, "/" + LivePath: http.StatusUpgradeRequired} {
		if w := get("http://localhost" + path); w.Code != want {
			t.Errorf("%s: %d to %q, want %d", path, w.Code, w.Header().Get("Location"), want)
		}
	}
	if to := get("http://localhost/debug/pprof").Header().Get("Location"); to != "pprof/" {
		t.Errorf("/debug/pprof leads to %q", to)
	}
}

func TestThePolicyAllowsTheInlineCodeThatThePageListsButNotInAssets(t *testing.T) {
	files := fstest.MapFS{indexFile: {Data: []byte(`<meta name="raftplay-inline" content="'sha256-a' 'sha256-b'" />`)}}
	h, err := NewHandler(files, Options{})
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		"/":            "script-src 'self' 'wasm-unsafe-eval' 'sha256-a' 'sha256-b'; style-src 'self' 'sha256-a' 'sha256-b';",
		"/assets/a.js": "script-src 'self' 'wasm-unsafe-eval'; style-src 'self';",
	} {
		recorder := newRecorder()
		h.ServeHTTP(recorder, newRequest(t, path, "localhost"))
		if policy := recorder.Header().Get("Content-Security-Policy"); !strings.Contains(policy, want) {
			t.Errorf("the policy for %s is %q", path, policy)
		}
	}
}
