package web

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/protobuf/proto"

	"raftplay/core/pb/sessionpb/v1"
)

// testTLSConfigs returns a server configuration for 127.0.0.1 and a client configuration that trusts it.
func testTLSConfigs(t *testing.T) (server, client *tls.Config) {
	t.Helper()
	lender := httptest.NewTLSServer(http.NotFoundHandler()) // provides a certificate
	defer lender.Close()
	roots := x509.NewCertPool()
	roots.AddCert(lender.Certificate())
	return &tls.Config{Certificates: lender.TLS.Certificates, MinVersion: tls.VersionTLS10}, &tls.Config{RootCAs: roots}
}

func TestTheWebsocketWorksOverTLS(t *testing.T) {
	server, client := testTLSConfigs(t)
	h := startServer(t, Options{Tokens: bothTokens}, ServerOptions{TLS: server})
	if !strings.HasPrefix(h.URL(), "https://127.0.0.1:") {
		t.Errorf("the page is at %s", h.URL())
	}
	dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, TLSClientConfig: client}
	conn, _, err := dialer.Dial(h.websocketURL(), http.Header{"Origin": {"https://" + h.host()}})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	sendRequests(t, conn, attach(viewerToken))
	receiveFrame(t, conn)
	closed := make(chan error, 1)
	go func() { closed <- h.Close() }()
	expectClose(t, conn, CloseGoingAway, "the server is shutting down")
	if err := <-closed; err != nil {
		t.Error(err)
	}
}

func TestWithTLSAnUnencryptedPageIsAForeignOrigin(t *testing.T) {
	server, client := testTLSConfigs(t)
	h := startServer(t, Options{Tokens: bothTokens}, ServerOptions{TLS: server})
	dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, TLSClientConfig: client}
	_, response, err := dialer.Dial(h.websocketURL(), http.Header{"Origin": {"http://" + h.host()}})
	if err == nil || response.StatusCode != http.StatusForbidden {
		t.Errorf("got %v, error %v", response, err)
	}
}

func TestAViewerOverTLSThatDoesNotReadIsDisconnected(t *testing.T) {
	server, client := testTLSConfigs(t)
	h := startServer(t, Options{Limits: Limits{WriteTimeout: 100 * time.Millisecond, CloseTimeout: 100 * time.Millisecond}, Sessions: &fakeSessions{answer: answerLargeFrame}}, ServerOptions{TLS: server})
	dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, TLSClientConfig: client}
	conn, _, err := dialer.Dial(h.websocketURL(), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_ = conn.NetConn().(*tls.Conn).NetConn().(*net.TCPConn).SetReadBuffer(4 << 10)
	sendRequests(t, conn, attach(""))
	for range 12 {
		sendRequests(t, conn, &sessionpb.Request{})
	}
	h.log.waitFor(t, "too slow: a frame was not received within 100ms", 1)
}

func TestOldTLSVersionsAreRefused(t *testing.T) {
	server, client := testTLSConfigs(t)
	h := startServer(t, Options{}, ServerOptions{TLS: server})
	for version, spoken := range map[uint16]bool{
		tls.VersionTLS10: false, tls.VersionTLS11: false, tls.VersionTLS12: true, tls.VersionTLS13: true,
	} {
		old := client.Clone()
		old.MinVersion, old.MaxVersion = version, version
		conn, err := tls.Dial("tcp", h.host(), old)
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != spoken {
			t.Errorf("%s: error %v", tls.VersionName(version), err)
		}
	}
	if server.MinVersion != tls.VersionTLS10 {
		t.Error("the caller's configuration was changed")
	}
}

func TestCompressionIsOnlyUsedIfEnabled(t *testing.T) {
	for _, compress := range []bool{false, true} {
		t.Run("", func(t *testing.T) {
			h := startServer(t, Options{Compress: compress, Sessions: &fakeSessions{answer: answerLargeFrame}}, ServerOptions{})
			dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, EnableCompression: true}
			conn, response, err := dialer.Dial(h.websocketURL(), nil)
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			if got := strings.Contains(response.Header.Get("Sec-WebSocket-Extensions"), "permessage-deflate"); got != compress {
				t.Errorf("compression is offered: %v, want %v", got, compress)
			}
			sendRequests(t, conn, attach(""))
			if f := receiveFrame(t, conn); len(f.Replies) != 1 || len(f.Replies[0].Failure) != 256<<10 {
				t.Error("the frame came changed")
			}
			// The limit applies to the decompressed size.
			bomb, err := proto.Marshal(&sessionpb.Request{Attach: &sessionpb.Attach{Token: strings.Repeat("0", 2<<20)}})
			if err != nil {
				t.Fatal(err)
			}
			_ = conn.WriteMessage(websocket.BinaryMessage, bomb) // Without compression, the server closes the connection before all is sent.
			expectClose(t, conn, CloseTooLarge, "a message is too large: at most 65536 bytes are accepted")
		})
	}
}

func TestAPanicInASessionEndsOnlyItsConnection(t *testing.T) {
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(_ context.Context, r *sessionpb.Request) *sessionpb.Frame {
		if len(r.GetCommands()) > 0 {
			panic("a broken session")
		}
		return nil
	}}}, ServerOptions{})
	other, conn := h.dialAttached(t, ""), h.dialAttached(t, "")
	sendRequests(t, conn, command(1))
	expectClose(t, conn, CloseInternal, "the server failed")
	h.log.waitFor(t, `msg="panic in a request" path=/api/live panic="a broken session"`, 1)
	sendRequests(t, other, &sessionpb.Request{})
	receiveFrame(t, other)
	waitForViewers(t, h, 1)
}
