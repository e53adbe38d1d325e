package web

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gorilla/websocket"

	"raftplay/server/internal/live/auth"
)

const publicOrigin = "http://raft.example"

// startProxy starts a reverse proxy on this machine, and returns its URL. If its requests do not have a header X-Test-Client, they come from
// 127.0.0.1; otherwise another proxy in front of it has added that address.
func startProxy(t *testing.T, h *testServer, addsForwardedFor bool) string {
	t.Helper()
	target, err := url.Parse(h.URL())
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Transport: &http.Transport{DisableKeepAlives: true},
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			if !addsForwardedFor {
				return
			}
			r.Out.Header["X-Forwarded-For"] = r.In.Header["X-Forwarded-For"]
			if client := r.In.Header.Get("X-Test-Client"); client != "" {
				r.Out.Header.Add("X-Forwarded-For", client)
			}
			r.SetXForwarded()
		},
	})
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// send sends a request with headers, which alternate between names and values.
func send(t *testing.T, url string, header ...string) (status int, body string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		request.Header.Add(header[i], header[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

func TestAProxyOnTheSameMachineOpensNothing(t *testing.T) {
	notReady := func() error { return http.ErrServerClosed }
	for _, c := range []struct {
		name             string
		options          Options
		addsForwardedFor bool
		without, with    int // the status without a token, and with the operator's
	}{
		{"with tokens", Options{Tokens: bothTokens}, true, 401, 200},
		{"with tokens, and a proxy that adds no header", Options{Tokens: bothTokens}, false, 401, 200},
		{"with tokens, and a trusted proxy", Options{Tokens: bothTokens, TrustedProxies: []string{"127.0.0.1"}}, true, 401, 200},
		{"without tokens", Options{}, true, 403, 403},
		{"without tokens, and a proxy that adds no header", Options{AllowOrigins: []string{publicOrigin}}, false, 403, 403},
	} {
		t.Run(c.name, func(t *testing.T) {
			c.options.Metrics, c.options.Pprof, c.options.Ready = commits(), true, notReady
			h := startServer(t, c.options, ServerOptions{})
			proxy := startProxy(t, h, c.addsForwardedFor)
			for _, path := range []string{"/metrics", "/debug/pprof/", "/debug/pprof/cmdline", "/debug/pprof/heap"} {
				for _, spoofed := range []string{"", "127.0.0.1", "::1", "unknown"} {
					if status, _ := send(t, proxy+path, "X-Forwarded-For", spoofed); status != c.without {
						t.Errorf("%s for %q: %d, want %d", path, spoofed, status, c.without)
					}
				}
				if status, _ := send(t, proxy+path, "Authorization", "Bearer "+operatorToken); status != c.with {
					t.Errorf("%s with the operator's token: %d, want %d", path, status, c.with)
				}
			}
			if _, body := send(t, proxy+"/readyz"); body != "not ready\n" {
				t.Errorf("strangers are told %q", body)
			}
		})
	}
}

// attachThrough attaches through a proxy, and returns why the server closes the connection, or "".
func attachThrough(t *testing.T, proxy, token string, header ...string) string {
	t.Helper()
	headers := http.Header{}
	for i := 0; i < len(header); i += 2 {
		headers.Add(header[i], header[i+1])
	}
	dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, HandshakeTimeout: testTimeout}
	conn, _, err := dialer.Dial("ws"+strings.TrimPrefix(proxy, "http")+"/api/live", headers)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	sendRequests(t, conn, attach(token))
	f, err := receive(conn)
	if err != nil {
		t.Fatal(err)
	}
	return f.GetClosed()
}

func TestWrongTokensThroughAProxyLockNobodyOut(t *testing.T) {
	const wrong = "a-wrong-token-0123456789"
	for name, trusted := range map[string][]string{"untrusted": nil, "trusted": {"127.0.0.0/8"}} {
		t.Run(name, func(t *testing.T) {
			h := startServer(t, Options{Tokens: bothTokens, Metrics: commits(), TrustedProxies: trusted}, ServerOptions{})
			proxy := startProxy(t, h, true)
			for range 12 {
				send(t, proxy+"/metrics", "Authorization", "Bearer "+wrong)
				attachThrough(t, proxy, wrong)
			}
			if status, _ := send(t, proxy+"/metrics", "Authorization", "Bearer "+wrong); status != 429 {
				t.Errorf("too many wrong tokens are %d", status)
			}
			if status, _ := send(t, proxy+"/metrics", "Authorization", "Bearer "+operatorToken); status != 200 {
				t.Errorf("the operator's token is %d", status)
			}
			for _, token := range []string{viewerToken, operatorToken} {
				if reason := attachThrough(t, proxy, token); reason != "" {
					t.Errorf("a valid token is refused: %s", reason)
				}
			}
		})
	}
}

func TestFailuresCountForTheClientThatATrustedProxyNames(t *testing.T) {
	const abuser, other, wrong = "192.0.2.1", "192.0.2.2", "a-wrong-token-0123456789"
	limits := Limits{WrongTokensBurst: 2, WrongTokensPerMinute: 1}
	try := func(t *testing.T, proxy, client, spoofed string) int {
		t.Helper()
		status, _ := send(t, proxy+"/metrics", "Authorization", "Bearer "+wrong, "X-Test-Client", client, "X-Forwarded-For", spoofed)
		return status
	}
	t.Run("trusted", func(t *testing.T) {
		h := startServer(t, Options{Tokens: bothTokens, Metrics: commits(), TrustedProxies: []string{"127.0.0.1"}, Limits: limits}, ServerOptions{})
		proxy := startProxy(t, h, true)
		for i, spoofed := range []string{other, "127.0.0.1", "nonsense", other + ", " + other} { // pretending to be another client is no use
			if status := try(t, proxy, abuser, spoofed); (status == 429) != (i >= 2) {
				t.Errorf("wrong token %d is %d", i+1, status)
			}
		}
		if status := try(t, proxy, other, abuser); status != 401 {
			t.Errorf("the first wrong token of another client is %d", status)
		}
		if reason := attachThrough(t, proxy, wrong, "X-Test-Client", abuser); reason != reasonWrongTokensMax.Message {
			t.Errorf("on a websocket, the abuser is told %q", reason)
		}
		if reason := attachThrough(t, proxy, wrong, "X-Test-Client", other); reason != reasonWrongToken.Message {
			t.Errorf("on a websocket, another client is told %q", reason)
		}
		if !strings.Contains(h.log.String(), "address="+abuser+" ") {
			t.Errorf("the log does not name the client:\n%s", h.log)
		}
	})
	t.Run("untrusted", func(t *testing.T) {
		h := startServer(t, Options{Tokens: bothTokens, Metrics: commits(), Limits: limits}, ServerOptions{})
		proxy := startProxy(t, h, true)
		for i, client := range []string{"192.0.2.1", "192.0.2.2", "192.0.2.3"} { // all are the proxy
			if status := try(t, proxy, client, ""); (status == 429) != (i >= 2) {
				t.Errorf("wrong token %d is %d", i+1, status)
			}
		}
	})
}

func TestAClassIsToldTheClientThatATrustedProxyNames(t *testing.T) {
	const client, proxy = "192.0.2.1", "127.0.0.1"
	class := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host, _, err := net.SplitHostPort(r.RemoteAddr)
		fmt.Fprint(w, host, err)
	})
	for want, trusted := range map[string][]string{client: {proxy}, proxy: nil} {
		t.Run(want, func(t *testing.T) {
			h := startServer(t, Options{Tokens: bothTokens, Classroom: class, TrustedProxies: trusted}, ServerOptions{})
			if _, got := send(t, startProxy(t, h, true)+"/classroom.json", "X-Test-Client", client); got != want+"<nil>" {
				t.Errorf("with the trusted proxies %v, the class is told %s", trusted, got)
			}
		})
	}
}

func TestTheClientIsTheLastAddressThatIsNoTrustedProxy(t *testing.T) {
	proxies, err := parseTrustedProxies([]string{"127.0.0.1", "10.0.0.0/8", "2001:db8::/32", "::1"})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		remote    string
		forwarded []string
		want      string
	}{
		{"192.0.2.1:5000", []string{"198.51.100.1"}, "192.0.2.1:5000"},
		{"127.0.0.1:5000", nil, "127.0.0.1:5000"},
		{"127.0.0.1:5000", []string{""}, "127.0.0.1:5000"},
		{"127.0.0.1:5000", []string{"198.51.100.1"}, "198.51.100.1"},
		{"[::ffff:127.0.0.1]:5000", []string{"198.51.100.1:4000"}, "198.51.100.1"},
		{"127.0.0.1:5000", []string{"203.0.113.9, 198.51.100.1"}, "198.51.100.1"},
		{"127.0.0.1:5000", []string{"203.0.113.9", "198.51.100.1, 10.1.2.3"}, "198.51.100.1"},
		{"127.0.0.1:5000", []string{"198.51.100.1, unknown"}, "127.0.0.1:5000"},
		{"127.0.0.1:5000", []string{"198.51.100.1, unknown, 10.1.2.3"}, "10.1.2.3"},
		{"127.0.0.1:5000", []string{"10.1.2.3, 10.1.2.4"}, "10.1.2.3"},
		{"[::1]:5000", []string{"[2001:db9::1]:4000"}, "2001:db9::1"},
		{"@", []string{"198.51.100.1"}, "@"},
	} {
		request := newRequest(t, "/", "x")
		request.RemoteAddr, request.Header["X-Forwarded-For"] = c.remote, c.forwarded
		if got := proxies.clientOf(request); got != c.want {
			t.Errorf("from %s with %q: %s, want %s", c.remote, c.forwarded, got, c.want)
		}
	}
	for _, bad := range []string{"", "localhost", "10.0.0.0/33", "127.0.0.1:80"} {
		if _, err := parseTrustedProxies([]string{bad}); err == nil {
			t.Errorf("the proxy %q is accepted", bad)
		}
	}
}

func TestAViewerWhoseTokenIsWithdrawnIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "token")
		write := func(tokens ...string) {
			if err := os.WriteFile(path, []byte(strings.Join(tokens, "\n")), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		const next = "next-token-0123456789"
		write(operatorToken)
		tokens, err := auth.ReadFiles("", path, func(string, ...any) {})
		if err != nil {
			t.Fatal(err)
		}
		h := startInMemory(t, Options{Tokens: tokens})
		withdrawn := h.dialAttached(t, operatorToken)
		write(operatorToken, next)
		stays := h.dialAttached(t, next)
		sendRequests(t, withdrawn, command(1))
		receiveFrame(t, withdrawn)
		write(next)
		expectClose(t, withdrawn, ClosePolicy, reasonWrongToken.Message)
		sendRequests(t, stays, command(1))
		receiveFrame(t, stays)
	})
}
