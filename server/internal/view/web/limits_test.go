package web

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/core/pb/sessionpb/v1"
)

// flood writes a thousand times a second until the connection fails, which the test waits for at its end.
func flood(t *testing.T, conn *websocket.Conn, bytes []byte) {
	var flooding sync.WaitGroup
	t.Cleanup(flooding.Wait)
	flooding.Go(func() {
		for end := time.Now().Add(testTimeout); time.Now().Before(end); time.Sleep(time.Millisecond) {
			if _, err := conn.NetConn().Write(bytes); err != nil {
				return
			}
		}
		t.Error("the server keeps the connection open")
	})
}

func TestAnEndlessMessageEndsTheConnection(t *testing.T) {
	for _, c := range []struct {
		name     string
		payload  []byte
		code     int
		sentence string
	}{
		{"of nothing", nil, CloseTryLater, "too slow: a message was not complete within 100ms"},
		{"of bytes", make([]byte, 1000), CloseTooLarge, "a message is too large: at most 65536 bytes are accepted"},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := startInMemory(t, Options{Limits: Limits{MessageTimeout: 100 * time.Millisecond}})
				conn := h.dialAttached(t, "")
				if _, err := conn.NetConn().Write(rawFrame(binaryFrame, 0, nil)); err != nil {
					t.Fatal(err)
				}
				flood(t, conn, rawFrame(continuation, uint64(len(c.payload)), c.payload))
				expectClose(t, conn, c.code, c.sentence)
			})
		})
	}
}

func TestTooManyCommandsRequestsOrPingsEndTheConnection(t *testing.T) {
	raw := encode(t, command(1))
	const requests = "too many commands: at most 120 requests a second are accepted"
	for name, c := range map[string]struct {
		frame    []byte
		sentence string
	}{
		"commands": {rawFrame(final|binaryFrame, uint64(len(raw)), raw), "too many commands: at most 50 a second are accepted"},
		"requests": {rawFrame(final|binaryFrame, 0, nil), requests},
		"pings":    {[]byte{final | pingFrame, 0x80, 0, 0, 0, 0}, requests},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				h := startInMemory(t, Options{})
				conn := h.dialAttached(t, "")
				flood(t, conn, c.frame)
				expectClose(t, conn, ClosePolicy, c.sentence)
				if _, _, handled := h.sessions.counts(); handled > defaultLimits.RequestsBurst+defaultLimits.RequestsPerSecond {
					t.Errorf("%d requests were handled", handled)
				}
			})
		})
	}
}

func TestTooManyWaitingRequestsEndTheConnection(t *testing.T) {
	entered, release := make(chan struct{}, 1), make(chan struct{})
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(ctx context.Context, r *sessionpb.Request) *sessionpb.Frame {
		if len(r.GetCommands()) > 0 {
			entered <- struct{}{}
			select {
			case <-release:
			case <-ctx.Done():
			}
		}
		return &sessionpb.Frame{}
	}}}, ServerOptions{})
	conn := h.dialAttached(t, "")
	sendRequests(t, conn, command(1))
	<-entered // It is being handled, and no other one waits.
	for range 17 {
		sendRequests(t, conn, &sessionpb.Request{})
	}
	expectClose(t, conn, ClosePolicy, "too many commands: more than 16 requests are waiting")
	close(release)
}

// Closing a connection with unread data resets it, and the client may lose what was sent last.
func TestAViewerGetsTheCloseReasonEvenIfItGoesOnSending(t *testing.T) {
	release := make(chan struct{})
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(ctx context.Context, _ *sessionpb.Request) *sessionpb.Frame {
		select {
		case <-release:
		case <-ctx.Done():
		}
		return &sessionpb.Frame{}
	}}}, ServerOptions{})
	conn := h.dial(t)
	raw := encode(t, attach(""))
	many := rawFrame(final|binaryFrame, uint64(len(raw)), raw)
	for range 2000 {
		many = append(many, rawFrame(final|binaryFrame, 0, nil)...)
	}
	if _, err := conn.NetConn().Write(many); err != nil {
		t.Fatal(err)
	}
	expectClose(t, conn, ClosePolicy, "too many commands: more than 16 requests are waiting")
	if _, err := conn.NetConn().Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the connection ended with %v, want %v", err, io.EOF)
	}
	close(release)
}

func TestAViewerThatDoesNotAttachInTimeIsDisconnected(t *testing.T) {
	options := Options{Limits: Limits{FirstTimeout: 100 * time.Millisecond, PingInterval: 30 * time.Millisecond}}
	sentence := "too slow: the first request did not arrive within 100ms"
	t.Run("in silence", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			// While reading, it responds to pings, which must not extend the timeout.
			expectClose(t, startInMemory(t, options).dial(t), CloseTryLater, sentence)
		})
	})
	t.Run("byte by byte", func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			conn := startInMemory(t, options).dial(t)
			conn.SetPingHandler(func(string) error { return nil }) // A pong would end up between the bytes.
			if _, err := conn.NetConn().Write(rawFrame(final|binaryFrame, 1000, nil)); err != nil {
				t.Fatal(err)
			}
			flood(t, conn, []byte{0})
			expectClose(t, conn, CloseTryLater, sentence)
		})
	})
}

func TestAViewerThatDoesNotAnswerPingsIsDisconnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startInMemory(t, Options{})
		conn := h.dialAttached(t, "")
		conn.SetPingHandler(func(string) error { return nil })
		expectClose(t, conn, CloseTryLater, "too slow: no response to pings for 30s")
	})
}

func TestAnIdleViewerThatAnswersPingsStaysConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startInMemory(t, Options{})
		conn := h.dialAttached(t, "")
		pings := 0
		conn.SetPingHandler(func(payload string) error {
			if pings++; pings == 5 { // longer than the timeout
				sendRequests(t, conn, command(1))
			}
			return conn.WriteControl(websocket.PongMessage, []byte(payload), time.Now().Add(testTimeout))
		})
		if f := receiveFrame(t, conn); len(f.Replies) != 1 {
			t.Errorf("received %v", f)
		}
	})
}

// answerLargeFrame returns a frame of 256 KiB.
func answerLargeFrame(context.Context, *sessionpb.Request) *sessionpb.Frame {
	return &sessionpb.Frame{Replies: []*sessionpb.Reply{{Failure: strings.Repeat("x", 256<<10)}}}
}

func TestAViewerThatDoesNotReadIsDisconnected(t *testing.T) {
	h := startServer(t, Options{Limits: Limits{WriteTimeout: 100 * time.Millisecond, CloseTimeout: 100 * time.Millisecond}, Sessions: &fakeSessions{answer: answerLargeFrame}}, ServerOptions{})
	conn := h.dial(t)
	_ = conn.NetConn().(*net.TCPConn).SetReadBuffer(4 << 10)
	sendRequests(t, conn, attach(""))
	for range 12 {
		sendRequests(t, conn, &sessionpb.Request{})
	}
	h.log.waitFor(t, "too slow: a frame was not received within 100ms", 1)
	waitForViewers(t, h, 0)
	if _, _, handled := h.sessions.counts(); handled > 12 {
		t.Errorf("%d frames were made for who reads none", handled)
	}
}

func TestSlowHeadersEndTheConnection(t *testing.T) {
	const timeout = 100 * time.Millisecond
	h := startServer(t, Options{}, ServerOptions{HeaderTimeout: timeout})
	began := time.Now()
	conn, err := net.Dial("tcp", h.host())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	_, err = io.WriteString(conn, "GET /api/live HTTP/1.1\r\nX-Long: ")
	for ; err == nil; time.Sleep(5 * time.Millisecond) {
		if _, err = io.WriteString(conn, "x"); time.Since(began) > testTimeout {
			t.Fatal("a byte now and then keeps a connection open")
		}
	}
	if took := time.Since(began); took < timeout {
		t.Errorf("it ended after %s: something else ended it", took)
	}
}

func TestLargeHeadersAndBodiesAreRefused(t *testing.T) {
	h := startServer(t, Options{}, ServerOptions{})
	for _, c := range []struct {
		request string
		status  int
	}{
		{"GET / HTTP/1.1\r\nHost: x\r\nX-Large: " + strings.Repeat("x", headerBytesMax+8<<10) + "\r\n\r\n",
			http.StatusRequestHeaderFieldsTooLarge},
		{"GET / HTTP/1.1\r\nHost: x\r\nContent-Length: 5000\r\n\r\n", http.StatusRequestEntityTooLarge},
		{"GET / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n", http.StatusRequestEntityTooLarge},
	} {
		conn, err := net.Dial("tcp", h.host())
		if err != nil {
			t.Fatal(err)
		}
		_ = conn.SetDeadline(time.Now().Add(testTimeout))
		_, _ = io.WriteString(conn, c.request)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || response.StatusCode != c.status {
			t.Errorf("%.40q: %v, error %v, want %d", c.request, response, err, c.status)
		}
		_ = conn.Close()
	}
}

func TestConnectionsAreLimitedInTotalAndByAddress(t *testing.T) {
	for _, options := range []ServerOptions{{ConnectionsMax: 2}, {ConnectionsPerAddressMax: 2}} {
		t.Run("", func(t *testing.T) {
			h := startServer(t, Options{}, options)
			first, second := h.dialAttached(t, ""), h.dialAttached(t, "")
			if _, _, err := h.tryDial(); err == nil {
				t.Error("a third connection was accepted")
			}
			_ = first.Close()
			waitForViewers(t, h, 1)
			for end := time.Now().Add(testTimeout); ; { // The connection closes shortly after its viewer has left.
				conn, _, err := h.tryDial()
				if err == nil {
					_ = conn.Close()
					break
				}
				if time.Now().After(end) {
					t.Fatal(err)
				}
			}
			sendRequests(t, second, command(1))
			receiveFrame(t, second)
		})
	}
}

// Of 200 viewers, 50 never read the frames they request. They are disconnected, they use a bounded amount of memory until
// then, and the others are not affected.
func TestViewersThatDoNotReadDoNotAffectTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const (
			readers, silent = 150, 50
			rounds          = 10
			heapBytesMax    = 64 << 20
		)
		text := strings.Repeat("x", 256<<10)
		h := startInMemory(t, Options{
			Sessions: &fakeSessions{answer: func(_ context.Context, r *sessionpb.Request) *sessionpb.Frame {
				if r.GetBudgetMicros() > 0 { // only set by the viewers that do not read
					return &sessionpb.Frame{Replies: []*sessionpb.Reply{{Failure: text}}}
				}
				return &sessionpb.Frame{}
			}},
		})
		before := heapBytes()
		for range silent {
			conn := h.dial(t)
			sendRequests(t, conn, attach(""))
			for range 12 {
				sendRequests(t, conn, &sessionpb.Request{BudgetMicros: 1})
			}
		}
		conns := make([]*websocket.Conn, readers)
		for i := range conns {
			conns[i] = h.dialAttached(t, "")
		}
		var all sync.WaitGroup
		for _, conn := range conns {
			all.Go(func() {
				for range rounds {
					if err := conn.WriteMessage(websocket.BinaryMessage, nil); err != nil {
						t.Error(err)
						return
					}
					if f, err := receive(conn); err != nil || f.GetClosed() != "" {
						t.Errorf("a viewer that reads received %v, error %v", f, err)
						return
					}
				}
			})
		}
		all.Wait()
		synctest.Wait()
		grown := int64(heapBytes()) - int64(before)
		if grown > heapBytesMax {
			t.Errorf("200 viewers, 50 of them silent, took %d bytes, want at most %d", grown, heapBytesMax)
		}
		t.Logf("200 viewers, 50 of them silent: %d KiB of heap", grown>>10)
		h.log.waitFor(t, "too slow: a frame was not received within 10s", silent)
		waitForViewers(t, h, readers)
	})
}

func heapBytes() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
