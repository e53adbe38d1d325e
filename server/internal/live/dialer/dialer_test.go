package dialer

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

// listen handles each connection to a new port, and returns the port.
func listen(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() { handle(conn); conn.Close() }()
		}
	}()
	_, port, _ := net.SplitHostPort(listener.Addr().String())
	return port
}

func store(t *testing.T) string {
	return "store.test:" + listen(t, func(conn net.Conn) { io.WriteString(conn, "direct") })
}

type answer struct {
	ips []string
	err error
}

var (
	here     = answer{ips: []string{"127.0.0.1"}}
	notFound = answer{err: &net.DNSError{Name: "store.test", Err: "no such host", IsNotFound: true}}
)

// useDNS makes each lookup wait for an answer, and clears the proxy variables.
func useDNS(t *testing.T, given ...answer) chan<- answer {
	for _, variable := range []string{"HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(variable, "")
	}
	answers, real := make(chan answer, 8), names
	for _, a := range given {
		answers <- a
	}
	names = &resolver{hosts: map[string]*knownHost{}, lookUp: func(context.Context, string) ([]string, error) {
		a := <-answers
		return a.ips, a.err
	}}
	t.Cleanup(func() { names = real; close(answers) })
	return answers
}

// greeting returns what the other end sends, or the error with its advice.
func greeting(ctx context.Context, address string) string {
	conn, err := Connect(ctx, address)
	if err != nil {
		return err.Error() + Advice(address)
	}
	defer conn.Close()
	text, _ := io.ReadAll(conn)
	return string(text)
}

// useProxy starts a proxy that needs a password, and answers with response. Without one, it hangs.
func useProxy(t *testing.T, variable, response string) {
	t.Setenv(variable, "http://me:secret@127.0.0.1:"+listen(t, func(conn net.Conn) {
		request, err := http.ReadRequest(bufio.NewReader(conn))
		switch {
		case err != nil || request.Method != http.MethodConnect || !strings.HasPrefix(request.Host, "store.test:"):
		case request.Header.Get("Proxy-Authorization") != "Basic bWU6c2VjcmV0":
		case response == "":
			io.Copy(io.Discard, conn)
		default:
			io.WriteString(conn, response)
		}
	}))
}

func TestAProxyThatIsNeededIsUsed(t *testing.T) {
	useDNS(t, notFound)
	useProxy(t, "HTTPS_PROXY", "HTTP/1.1 200 OK\r\n\r\nproxied")
	if got := greeting(t.Context(), store(t)); got != "proxied" {
		t.Error(got)
	}
}

func TestAStoreIsReachedDirectlyIfTheProxyDoesNotHelp(t *testing.T) {
	for _, response := range []string{"HTTP/1.1 403 Forbidden\r\n\r\n", "", "\x05\xff"} {
		useDNS(t, here)
		useProxy(t, "HTTPS_PROXY", response)
		if got := greeting(t.Context(), store(t)); got != "direct" {
			t.Errorf("%q: %s", response, got)
		}
	}
}

func TestNoProxyIsObeyed(t *testing.T) {
	useDNS(t, here)
	useProxy(t, "HTTPS_PROXY", "HTTP/1.1 200 OK\r\n\r\nproxied")
	t.Setenv("NO_PROXY", "example.com, .test")
	if address := store(t); greeting(t.Context(), address) != "direct" || Advice(address) != "" {
		t.Error("the proxy was used")
	}
}

func TestAFailureNamesTheVariableButNotThePassword(t *testing.T) {
	useDNS(t, notFound)
	useProxy(t, "https_proxy", "HTTP/1.1 503 Unavailable\r\n\r\n")
	got := greeting(t.Context(), store(t))
	for _, want := range []string{"no such host", "through the proxy: it answers 503", "https_proxy names the proxy 127.0.0.1:", "add store.test to NO_PROXY"} {
		if !strings.Contains(got, want) || strings.Contains(got, "secret") {
			t.Errorf("no %q in: %s", want, got)
		}
	}
}

func TestAnAnswerThatComesTooLateServesTheNextAttempt(t *testing.T) {
	answers, address := useDNS(t), store(t)
	impatient, cancel := context.WithCancel(t.Context())
	cancel()
	if got := greeting(impatient, address); !strings.Contains(got, "the DNS has not answered yet") {
		t.Error(got)
	}
	answers <- here
	for range 2 { // The DNS stays silent from now on.
		if got := greeting(t.Context(), address); got != "direct" {
			t.Error(got)
		}
	}
}

func TestANameKeepsItsAddressWhileTheDNSIsDown(t *testing.T) {
	address := store(t)
	useDNS(t, notFound, here, answer{err: &net.DNSError{Err: "server misbehaving", IsTemporary: true}})
	for _, want := range []string{"no such host", "direct", "direct"} {
		if got := greeting(t.Context(), address); !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestEveryAddressOfANameIsTried(t *testing.T) {
	useDNS(t, answer{ips: []string{"::1", "127.0.0.1"}})
	if got := greeting(t.Context(), store(t)); got != "direct" {
		t.Error(got)
	}
}
