package web

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gorilla/websocket"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/proto"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/leaktest"
)

const (
	version       = 1
	viewerToken   = "viewer-token-0123456789"
	operatorToken = "operator-token-0123456789"
	// testTimeout is how long a test waits for something that must happen.
	testTimeout = time.Minute
)

// fakeSessions opens sessions that reply to every command, and counts what happens.
type fakeSessions struct {
	// If answer is set, it produces the frames. If refuse is set, Open returns it.
	answer func(ctx context.Context, r *sessionpb.Request) *sessionpb.Frame
	refuse error

	mu                      sync.Mutex
	opened, closed, handled int
	commands                []uint64
	roles                   []sessionpb.ViewerRole
	tokens                  []string
}

type fakeSession struct {
	*fakeSessions
	closed bool
}

func (c *fakeSessions) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (Session, error) {
	if c.refuse != nil {
		return nil, c.refuse
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.opened++
	c.roles = append(c.roles, role)
	c.tokens = append(c.tokens, attach.GetToken())
	return &fakeSession{fakeSessions: c}, nil
}

type fakeFrame struct{ *sessionpb.Frame }

func (f fakeFrame) Closed() string { return f.GetClosed() }

// Append returns the last event as the shared part.
func (f fakeFrame) Append(b []byte) (own, shared []byte) {
	encode := func(b []byte, f *sessionpb.Frame) []byte {
		b, err := proto.MarshalOptions{}.MarshalAppend(b, f)
		if err != nil {
			panic(err) // cannot happen with valid text
		}
		return b
	}
	n := len(f.Events)
	if n == 0 {
		return encode(b, f.Frame), nil
	}
	rest := &sessionpb.Frame{Closed: f.GetClosed(), Status: f.GetStatus(), Hello: f.Hello, Replies: f.Replies, Events: f.Events[:n-1]}
	return encode(b, rest), encode(nil, &sessionpb.Frame{Events: f.Events[n-1:]})
}

func (s *fakeSession) Handle(ctx context.Context, r *sessionpb.Request) Frame {
	f := s.frame(ctx, r)
	if f == nil {
		f = &sessionpb.Frame{}
	}
	return fakeFrame{f}
}

func (s *fakeSession) Ended() <-chan struct{} { return nil }

func (s *fakeSession) frame(ctx context.Context, r *sessionpb.Request) *sessionpb.Frame {
	s.mu.Lock()
	s.handled++
	f := &sessionpb.Frame{}
	for _, c := range r.GetCommands() {
		s.commands = append(s.commands, c.GetId())
		f.Replies = append(f.Replies, &sessionpb.Reply{CommandId: c.GetId()})
	}
	s.tokens = append(s.tokens, r.GetAttach().GetToken())
	s.mu.Unlock()
	if s.answer != nil {
		return s.answer(ctx, r)
	}
	return f
}

func (s *fakeSession) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		panic("closed twice")
	}
	s.closed = true
	s.fakeSessions.closed++
}

// counts returns the number of opened sessions, closed sessions, and handled requests.
func (c *fakeSessions) counts() (opened, closed, handled int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.opened, c.closed, c.handled
}

// logBuffer is a log whose lines a test can wait for.
type logBuffer struct {
	mu      sync.Mutex
	text    bytes.Buffer
	changed chan struct{}
}

func newJournal() *logBuffer { return &logBuffer{changed: make(chan struct{}, 1)} }

func (j *logBuffer) Write(line []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	select {
	case j.changed <- struct{}{}:
	default:
	}
	return j.text.Write(line)
}

func (j *logBuffer) String() string {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.text.String()
}

// waitFor waits until the log contains text n times.
func (j *logBuffer) waitFor(t *testing.T, text string, n int) {
	t.Helper()
	deadline := time.After(testTimeout)
	for strings.Count(j.String(), text) < n {
		select {
		case <-j.changed:
		case <-deadline:
			t.Fatalf("the log contains %q %d times, want %d:\n%s", text, strings.Count(j.String(), text), n, j)
		}
	}
}

// testServer is a server with fake sessions.
type testServer struct {
	*Server                    // nil if it is in memory
	memory   *bufconn.Listener // nil unless it is
	handler  *Handler
	sessions *fakeSessions
	log      *logBuffer
}

// patient returns limits in which the timeouts that are not set only end a test that hangs.
func patient(l Limits) Limits {
	for _, timeout := range []*time.Duration{&l.HandshakeTimeout, &l.FirstTimeout, &l.MessageTimeout, &l.WriteTimeout, &l.PongTimeout, &l.CloseTimeout} {
		*timeout = cmp.Or(*timeout, 2*testTimeout)
	}
	return l
}

// startServer starts a server on a port, with patient limits. The test fails if a goroutine or a session is left at the end.
func startServer(t *testing.T, options Options, listen ServerOptions) *testServer {
	t.Helper()
	options.Limits = patient(options.Limits)
	h := newTestServer(t, options)
	listen.Log = h.handler.log
	var err error
	if h.Server, err = Open("127.0.0.1:0", h.handler, listen); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = h.Close()
		http.DefaultClient.CloseIdleConnections()
		leaktest.Check(t)
	})
	return h
}

// startInMemory starts a server for tests that are about time, and run in synctest.Test. A connection buffers 16 KiB.
func startInMemory(t *testing.T, options Options) *testServer {
	t.Helper()
	h := newTestServer(t, options)
	h.memory = bufconn.Listen(16 << 10)
	server := &http.Server{Handler: h.handler}
	go func() { _ = server.Serve(h.memory) }()
	t.Cleanup(func() {
		_ = server.Close()
		_ = h.handler.Close(context.Background())
	})
	return h
}

func newTestServer(t *testing.T, options Options) *testServer {
	t.Helper()
	h := &testServer{sessions: &fakeSessions{}, log: newJournal()}
	if c, ok := options.Sessions.(*fakeSessions); ok {
		h.sessions = c
	}
	options.Sessions, options.ProtocolVersion = h.sessions, version
	options.Log = slog.New(slog.NewTextHandler(h.log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	t.Cleanup(func() { checkNothingIsLeft(t, h) })
	var err error
	if h.handler, err = NewHandler(page(), options); err != nil {
		t.Fatal(err)
	}
	return h
}

func checkNothingIsLeft(t *testing.T, h *testServer) {
	t.Helper()
	if opened, closed, _ := h.sessions.counts(); opened != closed {
		t.Errorf("%d sessions were opened and %d closed", opened, closed)
	}
	for _, token := range []string{viewerToken, operatorToken} {
		if strings.Contains(h.log.String(), token) {
			t.Errorf("a token is in the log:\n%s", h.log)
		}
	}
}

func (h *testServer) host() string { return h.listener.Addr().String() }

func (h *testServer) websocketURL() string {
	return "ws" + strings.TrimPrefix(h.URL(), "http") + "api/live"
}

// dial opens a websocket. header alternates between names and values.
func (h *testServer) dial(t testing.TB, header ...string) *websocket.Conn {
	t.Helper()
	conn, response, err := h.tryDial(header...)
	if err != nil {
		t.Fatalf("%v (%v)", err, response)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func (h *testServer) tryDial(header ...string) (*websocket.Conn, *http.Response, error) {
	dialer := websocket.Dialer{Subprotocols: []string{Subprotocol}, HandshakeTimeout: testTimeout}
	headers := http.Header{}
	for i := 0; i < len(header); i += 2 {
		headers.Add(header[i], header[i+1])
	}
	if h.memory != nil {
		dialer.NetDial = func(string, string) (net.Conn, error) { return h.memory.Dial() }
		return dialer.Dial("ws://localhost"+LivePath, headers)
	}
	return dialer.Dial(h.websocketURL(), headers)
}

func attach(token string) *sessionpb.Request {
	return &sessionpb.Request{Attach: &sessionpb.Attach{ProtocolVersion: version, Token: token}}
}

func command(ids ...uint64) *sessionpb.Request {
	r := &sessionpb.Request{}
	for _, id := range ids {
		r.Commands = append(r.Commands, &sessionpb.Command{Id: id, Command: &sessionpb.Command_GetKeyframe{}})
	}
	return r
}

func sendRequests(t testing.TB, conn *websocket.Conn, requests ...*sessionpb.Request) {
	t.Helper()
	for _, r := range requests {
		raw, err := proto.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.WriteMessage(websocket.BinaryMessage, raw); err != nil {
			t.Fatal(err)
		}
	}
}

func receive(conn *websocket.Conn) (*sessionpb.Frame, error) {
	_ = conn.SetReadDeadline(time.Now().Add(testTimeout))
	kind, raw, err := conn.ReadMessage()
	if err != nil {
		return nil, err
	}
	if kind != websocket.BinaryMessage {
		return nil, fmt.Errorf("a frame came as a message of kind %d", kind)
	}
	f := &sessionpb.Frame{}
	return f, proto.Unmarshal(raw, f)
}

// receiveFrame fails the test unless it receives a frame of a session that goes on.
func receiveFrame(t testing.TB, conn *websocket.Conn) *sessionpb.Frame {
	t.Helper()
	f, err := receive(conn)
	if err != nil || f.GetClosed() != "" {
		t.Fatalf("received %v, error %v", f, err)
	}
	return f
}

// expectClose reads frames until one says why the connection ends, and then checks that reason and the close code.
func expectClose(t testing.TB, conn *websocket.Conn, code int, sentence string) {
	t.Helper()
	for {
		f, err := receive(conn)
		if err != nil {
			t.Fatalf("the connection ended with %v, want the sentence %q first", err, sentence)
		}
		if f.GetClosed() == "" {
			continue
		}
		if f.GetClosed() != sentence {
			t.Errorf("the close reason is %q, want %q", f.GetClosed(), sentence)
		}
		break
	}
	expectCloseCode(t, conn, code)
}

func expectCloseCode(t testing.TB, conn *websocket.Conn, code int) {
	t.Helper()
	_, err := receive(conn)
	if !websocket.IsCloseError(err, code) {
		t.Errorf("the connection ended with %v, want code %d", err, code)
	}
}

// dialAttached opens a websocket and attaches.
func (h *testServer) dialAttached(t testing.TB, token string) *websocket.Conn {
	t.Helper()
	conn := h.dial(t)
	sendRequests(t, conn, attach(token))
	receiveFrame(t, conn)
	return conn
}

// Open starts a server on an address. Its timeouts only end a test that hangs, unless the options set them.
func Open(address string, handler http.Handler, options ServerOptions) (*Server, error) {
	listener, err := Listen(address)
	if err != nil {
		return nil, err
	}
	options.HeaderTimeout = cmp.Or(options.HeaderTimeout, testTimeout)
	s := Serve(listener, handler, options)
	s.shutdownTimeout = testTimeout
	return s, nil
}
