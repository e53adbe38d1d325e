package web

import (
	"net/http"
	"strings"
	"testing"

	"raftplay/server/internal/live/auth"
)

func TestAWebsocketFromAForeignOriginIsRefused(t *testing.T) {
	h := startServer(t, Options{
		Tokens:       bothTokens,
		AllowOrigins: []string{"https://play.example", "http://lab.example:8080"},
	}, ServerOptions{})
	_, port, _ := strings.Cut(h.host(), ":")
	for origin, admitted := range map[string]bool{
		"":                             true, // not sent by a page
		"http://" + h.host():           true,
		"HTTP://" + h.host():           true,
		"https://play.example":         true,
		"https://PLAY.example:443":     true,
		"http://lab.example:8080":      true,
		"https://" + h.host():          false, // This server does not use TLS.
		"http://localhost:" + port:     false, // a different host for browsers
		"http://127.0.0.1:1":           false,
		"http://127.0.0.1":             false,
		"http://play.example":          false,
		"https://play.example:8443":    false,
		"https://play.example.evil":    false,
		"https://evil-play.example":    false,
		"https://evil.play.example":    false,
		"http://lab.example":           false,
		"null":                         false,
		"file://":                      false,
		"https://play.example/":        false,
		"https://a@play.example":       false,
		"https://play.example#":        false,
		"javascript:alert(1)":          false,
		"http://" + h.host() + ".evil": false,
		"http://[::1":                  false,
	} {
		var header []string
		if origin != "" {
			header = []string{"Origin", origin}
		}
		conn, response, err := h.tryDial(header...)
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != admitted || !admitted && response.StatusCode != http.StatusForbidden {
			t.Errorf("origin %q: %v, error %v; admitted must be %v", origin, response, err, admitted)
		}
	}
	if _, response, err := h.tryDial("Origin", "http://"+h.host(), "Origin", "https://play.example"); err == nil {
		t.Errorf("two origins are admitted: %v", response)
	}
}

func TestWithoutTokensAForeignHostNameIsRefused(t *testing.T) {
	h := startServer(t, Options{AllowOrigins: []string{"http://lab.example:8080"}, Hosts: []string{"studio"}}, ServerOptions{})
	_, port, _ := strings.Cut(h.host(), ":")
	for host, admitted := range map[string]bool{
		h.host():               true,
		"localhost:" + port:    true,
		"LOCALHOST.:" + port:   true,
		"127.9.9.9:" + port:    true,
		"[::1]:" + port:        true,
		"lab.example:8080":     true,
		"studio:" + port:       true,
		"evil.example:" + port: false, // resolves to 127.0.0.1 in a DNS rebinding attack
		"evil.example":         false,
		"localhost.evil":       false,
		"10.1.2.3:" + port:     false,
		"[fe80::1]:" + port:    false,
	} {
		// The page of such a host has the same origin as the server. Only the host name reveals the attack.
		conn, response, err := h.tryDial("Host", host, "Origin", "http://"+host)
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != admitted || !admitted && response.StatusCode != http.StatusMisdirectedRequest {
			t.Errorf("host %q: %v, error %v; admitted must be %v", host, response, err, admitted)
		}
	}
}

func TestWithTokensAnyHostNameIsAccepted(t *testing.T) {
	h := startServer(t, Options{Tokens: bothTokens}, ServerOptions{})
	conn := h.dial(t, "Host", "cluster.example", "Origin", "http://cluster.example")
	sendRequests(t, conn, attach(viewerToken))
	receiveFrame(t, conn)
}

func TestInvalidOptionsAreRefused(t *testing.T) {
	for _, c := range []struct {
		options Options
		err     string
	}{
		{Options{AllowOrigins: []string{"*"}}, `the allowed origin "*" is not scheme://host or scheme://host:port`},
		{Options{AllowOrigins: []string{"null"}}, `the allowed origin "null" is not scheme://host or scheme://host:port`},
		{Options{AllowOrigins: []string{"ws://x"}}, `the allowed origin "ws://x" is neither http nor https`},
		{Options{AllowOrigins: []string{"http://x/"}}, `the allowed origin "http://x/" has more than scheme://host:port`},
		{Options{Hosts: []string{"a b"}}, `the host "a b" is not a name or an address`},
		{Options{AllowConnect: []string{"wss://x; script-src *"}},
			`"wss://x; script-src *" is not a server that the page can connect to: write wss://host:port, or ws: for any`},
		{Options{AllowConnect: []string{"*"}}, `"*" is not a server that the page can connect to: write wss://host:port, or ws: for any`},
		{Options{Sessions: &fakeSessions{}}, "web: Options.Sessions requires ProtocolVersion"},
		{Options{Limits: Limits{ViewersMax: -1}}, "web: the limit ViewersMax is negative"},
		{Options{Limits: Limits{PongTimeout: 1}}, "web: PingInterval (10s) must be shorter than PongTimeout (1ns)"},
		{Options{Tokens: auth.Fixed("short", "")},
			"the viewer's token is too short: it has 5 bytes, and fewer than 16 can be guessed"},
		{Options{Tokens: auth.Fixed(viewerToken, viewerToken)},
			"the viewer's and the operator's token are the same: every viewer would be an operator"},
	} {
		if _, err := NewHandler(page(), c.options); err == nil || err.Error() != c.err {
			t.Errorf("got %v, want %s", err, c.err)
		}
	}
}

func TestThePageMayConnectToItsServerAndToConfiguredOnes(t *testing.T) {
	h := startServer(t, Options{AllowConnect: []string{"wss://other.example:8443", "ws:"}}, ServerOptions{})
	for _, c := range []struct{ host, want string }{
		{h.host(), "connect-src 'self' ws://" + h.host() + " wss://" + h.host() + " wss://other.example:8443 ws:; "},
		{"x;script-src *", "connect-src 'self' wss://other.example:8443 ws:; "},
		{"[::1]:80", "connect-src 'self' wss://other.example:8443 ws:; "},
	} {
		recorder := newRecorder()
		request := newRequest(t, "/", c.host)
		h.handler.ServeHTTP(recorder, request)
		if policy := recorder.Header().Get("Content-Security-Policy"); !strings.Contains(policy, c.want) {
			t.Errorf("host %q: the policy is %q, want %q in it", c.host, policy, c.want)
		}
	}
}
