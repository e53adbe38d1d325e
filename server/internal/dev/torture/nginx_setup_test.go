//go:build linux

package torture

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"raftplay/internal/testing/skip"
	"raftplay/server/internal/dev/processes"
)

const (
	proxiedViewerToken   = "viewer-token-0123456789"
	proxiedOperatorToken = "operator-token-0123456789"
)

// nginxMain is what Debian's nginx.conf provides, with all files in one folder and a single process.
const nginxMain = `daemon off; master_process off; pid nginx.pid; events {}
http {
	access_log off;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
	%s
}`

// proxied is `raftplay serve` behind nginx, both as docs/operating.md has them. Browsers reach it at port 443 of raft.example, which is
// forwarded to the port that nginx listens on.
type proxied struct {
	dir    string
	client *http.Client
	dialer *websocket.Dialer
}

const (
	proxiedOrigin = "https://raft.example"
	proxiedPage   = proxiedOrigin + "/raft/"
)

// documented returns the code block of docs/operating.md that has this label.
func documented(t *testing.T, label string) string {
	page, err := os.ReadFile(filepath.Join(repository, "docs", "operating.md"))
	must(t, err)
	block := regexp.MustCompile("(?s)```" + label + "\n(.*?)```").FindSubmatch(page)
	if block == nil {
		t.Fatalf("docs/operating.md has no block %q", label)
	}
	return string(block[1])
}

// startProxied starts both programs. mistakes alternates between texts of nginx's configuration and their replacements.
func startProxied(t *testing.T, mistakes ...string) *proxied {
	skip.WithoutTool(t, "nginx")
	if _, err := os.Stat(filepath.Join(repository, "static", "dist", "index.html")); err != nil {
		skip.Missing(t, "the page is not built: run `make build`")
	}
	p := &proxied{dir: t.TempDir()}
	secrets, addresses := filepath.Join(p.dir, "secrets"), freeAddresses(t, 2)
	public, private := addresses[1], addresses[2]
	mustRun(t, "cert", "authority", secrets)
	mustRun(t, "cert", "issue", secrets, "raft.example", "--host", "raft.example")
	here := strings.NewReplacer("listen 443", "listen "+public, "127.0.0.1:8080", private, "/etc/ssl", secrets)
	config := documented(t, "nginx")
	for i := 0; i < len(mistakes); i += 2 {
		if !strings.Contains(config, mistakes[i]) {
			t.Fatalf("the configuration has no %q", mistakes[i])
		}
		config = strings.ReplaceAll(config, mistakes[i], mistakes[i+1])
	}
	for name, text := range map[string]string{
		"nginx.conf":           fmt.Sprintf(nginxMain, here.Replace(config)),
		"secrets/viewer.token": proxiedViewerToken, "secrets/operator.token": proxiedOperatorToken,
	} {
		must(t, os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600))
	}
	p.start(t, private, raftplay(t), strings.Fields(here.Replace(documented(t, "bash proxied")))[1:]...)
	p.start(t, public, "nginx", "-p", p.dir, "-c", "nginx.conf", "-e", "stderr")

	authority, err := os.ReadFile(filepath.Join(secrets, "ca.pem"))
	must(t, err)
	trust := &tls.Config{RootCAs: x509.NewCertPool()}
	trust.RootCAs.AppendCertsFromPEM(authority)
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, public)
	}
	p.client = &http.Client{Transport: &http.Transport{DialContext: dial, TLSClientConfig: trust}, Timeout: processes.StartsWithin}
	p.dialer = &websocket.Dialer{NetDialContext: dial, TLSClientConfig: trust, Subprotocols: []string{"raftplay.v1"}, HandshakeTimeout: processes.StartsWithin}
	return p
}

// start runs a program until the test ends, and waits until it listens.
func (p *proxied) start(t *testing.T, address, program string, args ...string) {
	name := filepath.Base(program)
	log, err := os.Create(filepath.Join(p.dir, name+".log"))
	must(t, err)
	command := exec.Command(program, args...)
	command.Dir, command.Stdout, command.Stderr = p.dir, log, log
	command.Env = append(os.Environ(), "TMPDIR="+p.dir, "XDG_CACHE_HOME="+p.dir, "XDG_STATE_HOME="+p.dir)
	must(t, processes.Confine(command))
	must(t, command.Start())
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait() // It reports the signal.
		_ = log.Close()
		if t.Failed() {
			t.Logf("%s said:\n%s", name, p.output(t, name))
		}
	})
	eventually(t, name+" listens", func() bool {
		conn, err := net.Dial("tcp", address)
		return err == nil && conn.Close() == nil
	})
}

func (p *proxied) output(t *testing.T, program string) string {
	text, err := os.ReadFile(filepath.Join(p.dir, program+".log"))
	must(t, err)
	return string(text)
}

// request follows redirects, and returns the response with its body.
func (p *proxied) request(t *testing.T, method, url, token string, body []byte) (*http.Response, []byte) {
	t.Helper()
	request, err := http.NewRequest(method, url, bytes.NewReader(body))
	must(t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := p.client.Do(request)
	must(t, err)
	defer response.Body.Close()
	content, err := io.ReadAll(response.Body)
	must(t, err)
	return response, content
}

// dial opens a websocket as the page does.
func (p *proxied) dial(path string) (*websocket.Conn, error) {
	conn, _, err := p.dialer.Dial("ws"+strings.TrimPrefix(proxiedPage, "http")+path, http.Header{"Origin": {proxiedOrigin}})
	return conn, err
}

// socket is a websocket that answers pings, as in a browser, and never reconnects.
type socket struct {
	*websocket.Conn
	path string
	// received is closed when the connection has ended.
	received chan []byte
}

func (p *proxied) open(t *testing.T, path string) *socket {
	t.Helper()
	conn, err := p.dial(path)
	must(t, err)
	answerPings(conn)
	s := &socket{Conn: conn, path: path, received: make(chan []byte, 1000)}
	t.Cleanup(func() { _ = conn.Close() })
	go func() {
		defer close(s.received)
		for {
			_, message, err := conn.ReadMessage()
			if err != nil {
				return
			}
			s.received <- message
		}
	}()
	return s
}

// next waits for a message, unless ctx is done.
func (s *socket) next(ctx context.Context, t *testing.T) []byte {
	t.Helper()
	select {
	case message, open := <-s.received:
		if !open {
			t.Fatalf("the websocket %s was closed", s.path)
		}
		return message
	case <-ctx.Done():
		t.Fatalf("the websocket %s does not send what is expected", s.path)
		return nil
	}
}
