package web

import (
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
)

func open(t *testing.T, handler http.Handler) *Server {
	t.Helper()
	s, err := Open("127.0.0.1:0", handler, ServerOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func TestHeadReturnsTheHeadersOfGet(t *testing.T) {
	handler, err := NewHandler(page(), Options{})
	if err != nil {
		t.Fatal(err)
	}
	s := open(t, handler)
	for _, path := range []string{"", "assets/core-9a8b.wasm", "healthz", "nowhere"} {
		get := httpRequest(t, "GET", s.URL()+path)
		head := httpRequest(t, "HEAD", s.URL()+path)
		sent, err := io.ReadAll(head.Body)
		if err != nil || len(sent) != 0 {
			t.Errorf("HEAD /%s sent %d bytes, error %v", path, len(sent), err)
		}
		get.Header.Del("Date")
		head.Header.Del("Date")
		for name := range get.Header {
			if get.Header.Get(name) != head.Header.Get(name) {
				t.Errorf("/%s: %s is %q for GET, %q for HEAD", path, name, get.Header.Get(name), head.Header.Get(name))
			}
		}
		if get.StatusCode != head.StatusCode || get.ContentLength < 1 {
			t.Errorf("/%s: GET %d of %d bytes, HEAD %d", path, get.StatusCode, get.ContentLength, head.StatusCode)
		}
	}
}

func httpRequest(t *testing.T, method, url string) *http.Response {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept-Encoding", "br")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	return response
}

func TestAPortInUseIsReported(t *testing.T) {
	first := open(t, http.NotFoundHandler())
	address := strings.Trim(strings.TrimPrefix(first.URL(), "http://"), "/")
	_, err := Open(address, http.NotFoundHandler(), ServerOptions{})
	if err == nil || !strings.HasPrefix(err.Error(), address+" is in use by another program") {
		t.Errorf("got %v", err)
	}
}

func TestCloseWaitsForResponsesInProgress(t *testing.T) {
	entered, release := make(chan struct{}), make(chan struct{})
	s := open(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		close(entered)
		<-release
		_, _ = io.WriteString(w, "whole")
	}))
	answers := make(chan string, 1)
	go func() {
		response, err := http.Get(s.URL())
		if err != nil {
			answers <- err.Error()
			return
		}
		defer response.Body.Close()
		body, _ := io.ReadAll(response.Body)
		answers <- string(body)
	}()
	<-entered
	closing, closed := make(chan struct{}), make(chan error, 1)
	s.http.RegisterOnShutdown(sync.OnceFunc(func() { close(closing) }))
	go func() { closed <- s.Close() }()
	select {
	case <-closed:
		close(release)
		t.Fatal("closed while an answer was on its way")
	case <-closing:
	}
	close(release)
	if got := <-answers; got != "whole" {
		t.Errorf("the answer on its way was %q", got)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
	select {
	case err := <-s.Failed():
		t.Errorf("a closed server failed with %v", err)
	default:
	}
}

func TestListeningOnANetworkRequiresATokenOrInsecure(t *testing.T) {
	const beyond = "could operate the cluster: set a token file, listen on 127.0.0.1, or use --insecure"
	for _, c := range []struct {
		address             string
		hasTokens, insecure bool
		err                 string
	}{
		{"127.0.0.1:8080", false, false, ""},
		{"127.1.2.3:0", false, false, ""},
		{"[::1]:8080", false, false, ""},
		{"localhost:8080", false, false, ""},
		{":8080", false, false, "anyone who can reach :8080 " + beyond},
		{"0.0.0.0:8080", false, false, "anyone who can reach 0.0.0.0:8080 " + beyond},
		{"[::]:8080", false, false, "anyone who can reach [::]:8080 " + beyond},
		{"10.0.0.1:8080", false, false, "anyone who can reach 10.0.0.1:8080 " + beyond},
		{"cluster.example:8080", false, false, "anyone who can reach cluster.example:8080 " + beyond},
		{"0.0.0.0:8080", true, false, ""},
		{"0.0.0.0:8080", false, true, ""},
		{"8080", true, true, `"8080" is not of the form host:port`},
	} {
		err := CheckListen(c.address, c.hasTokens, c.insecure)
		if got := sentence(err); got != c.err {
			t.Errorf("%s, tokens %v, insecure %v: %q, want %q", c.address, c.hasTokens, c.insecure, got, c.err)
		}
	}
}

func sentence(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}

func TestListeningOnANetworkWithoutTokenOrTLSCausesAWarning(t *testing.T) {
	for _, c := range []struct {
		address           string
		hasTokens, hasTLS bool
		warning           string
	}{
		{"127.0.0.1:1", false, false, ""},
		{"0.0.0.0:1", true, true, ""},
		{"0.0.0.0:1", true, false,
			"tokens and data are sent to 0.0.0.0:1 without encryption: anyone on the network path can read them and operate the cluster"},
		{"0.0.0.0:1", false, true, "anyone who can reach 0.0.0.0:1 can operate the cluster, because there is no token"},
		{"0.0.0.0:1", false, false, "anyone who can reach 0.0.0.0:1 can operate the cluster, because there is no token"},
	} {
		if got := WarnListen(c.address, c.hasTokens, c.hasTLS); got != c.warning {
			t.Errorf("%s, tokens %v, TLS %v: %q, want %q", c.address, c.hasTokens, c.hasTLS, got, c.warning)
		}
	}
}
