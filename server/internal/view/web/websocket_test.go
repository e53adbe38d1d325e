package web

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/auth"
)

var bothTokens = auth.Fixed(viewerToken, operatorToken)

func TestEachRequestIsAnsweredByOneFrameInOrder(t *testing.T) {
	h := startServer(t, Options{}, ServerOptions{})
	conn := h.dial(t)
	if conn.Subprotocol() != Subprotocol {
		t.Errorf("the subprotocol is %q", conn.Subprotocol())
	}
	first := attach("")
	first.Commands = command(1, 2).Commands
	sendRequests(t, conn, first)
	next := uint64(3)
	for range 12 { // They wait in the queue.
		sendRequests(t, conn, command(next))
		next++
	}
	want := uint64(1)
	for n := range 13 {
		f := receiveFrame(t, conn)
		if len(f.Replies) != 1 && n > 0 || n == 0 && len(f.Replies) != 2 {
			t.Fatalf("frame %d is %v", n, f)
		}
		for _, reply := range f.Replies {
			if reply.CommandId != want {
				t.Fatalf("frame %d answers command %d, want %d", n, reply.CommandId, want)
			}
			want++
		}
	}
	if _, _, handled := h.sessions.counts(); handled != 13 {
		t.Errorf("%d requests were handled, want 13", handled)
	}
}

func TestAWebsocketWithoutTheSubprotocolIsRefused(t *testing.T) {
	h := startServer(t, Options{}, ServerOptions{})
	for _, c := range []struct {
		offered []string
		status  int
	}{
		{nil, http.StatusBadRequest},
		{[]string{"raftplay.v2"}, http.StatusBadRequest},
		{[]string{"raftplay.v2", Subprotocol}, http.StatusSwitchingProtocols},
	} {
		dialer := websocket.Dialer{Subprotocols: c.offered}
		conn, response, err := dialer.Dial(h.websocketURL(), nil)
		if err == nil {
			_ = conn.Close()
		}
		if response == nil || response.StatusCode != c.status {
			t.Errorf("offered %q: %v, error %v, want %d", c.offered, response, err, c.status)
		}
	}
	if r := httpRequest(t, "GET", h.URL()+"api/live"); r.StatusCode != http.StatusUpgradeRequired {
		t.Errorf("without an upgrade: %d", r.StatusCode)
	}
}

func TestTheTokenDeterminesTheRole(t *testing.T) {
	const viewer, operator = sessionpb.ViewerRole_VIEWER_ROLE_VIEWER, sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR
	for _, c := range []struct {
		tokens *auth.Tokens
		token  string
		role   sessionpb.ViewerRole
		reason *CloseReason
	}{
		{nil, "", operator, nil},
		{nil, "anything", operator, nil},
		{bothTokens, viewerToken, viewer, nil},
		{bothTokens, operatorToken, operator, nil},
		{bothTokens, "", 0, reasonNoToken},
		{bothTokens, viewerToken + "x", 0, reasonWrongToken},
		{bothTokens, viewerToken[1:], 0, reasonWrongToken},
		{auth.Fixed("", operatorToken), operatorToken, operator, nil},
		{auth.Fixed("", operatorToken), "", 0, reasonNoToken},
		{auth.Fixed(viewerToken, ""), viewerToken, viewer, nil},
		{auth.Fixed(viewerToken, ""), operatorToken, 0, reasonWrongToken},
	} {
		t.Run(c.token, func(t *testing.T) {
			h := startServer(t, Options{Tokens: c.tokens}, ServerOptions{})
			conn := h.dial(t)
			sendRequests(t, conn, attach(c.token))
			if c.reason != nil {
				expectClose(t, conn, ClosePolicy, c.reason.Message)
				if opened, _, _ := h.sessions.counts(); opened != 0 {
					t.Errorf("of %v: a session was opened", c.tokens)
				}
				return
			}
			receiveFrame(t, conn)
			if !slices.Equal(h.sessions.roles, []sessionpb.ViewerRole{c.role}) {
				t.Errorf("of %v: the roles are %v, want %v", c.tokens, h.sessions.roles, c.role)
			}
			if !slices.Equal(h.sessions.tokens, []string{"", ""}) {
				t.Errorf("the session was shown a token: %q", h.sessions.tokens)
			}
		})
	}
}

func TestEachCloseReasonHasItsMessageAndCode(t *testing.T) {
	otherVersion := attach("")
	otherVersion.Attach.ProtocolVersion = 7
	for _, c := range []struct {
		name     string
		open     error
		requests []*sessionpb.Request
		code     int
		sentence string
	}{
		{"no attach", nil, []*sessionpb.Request{command(1)}, CloseProtocol,
			"the first request must contain attach"},
		{"attach twice", nil, []*sessionpb.Request{attach(""), attach("")}, CloseProtocol,
			"only the first request may contain attach"},
		{"another version", nil, []*sessionpb.Request{otherVersion}, ClosePolicy,
			"this server uses version 1 of the session protocol, the page version 7: reload the page"},
		{"too many commands", nil, []*sessionpb.Request{attach(""), command(make([]uint64, defaultLimits.CommandsBurst+1)...)}, ClosePolicy,
			"too many commands: at most 50 a second are accepted"},
		{"the source is full", &CloseReason{Code: CloseTryLater, Message: "the source is full"}, []*sessionpb.Request{attach("")},
			CloseTryLater, "the source is full"},
		{"the source fails", errors.New("no store answers"), []*sessionpb.Request{attach("")}, CloseInternal, "no store answers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := startServer(t, Options{Sessions: &fakeSessions{refuse: c.open}}, ServerOptions{})
			conn := h.dial(t)
			sendRequests(t, conn, c.requests...)
			expectClose(t, conn, c.code, c.sentence)
		})
	}
}

func TestTheReasonInASessionsLastFrameIsNotRepeated(t *testing.T) {
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(context.Context, *sessionpb.Request) *sessionpb.Frame {
		return &sessionpb.Frame{Closed: "the cluster is gone"}
	}}}, ServerOptions{})
	conn := h.dial(t)
	sendRequests(t, conn, attach(""))
	expectClose(t, conn, CloseTryLater, "the cluster is gone")
	h.log.waitFor(t, `msg="viewer left"`, 1)
}

func TestAFrameThatIsTooLargeEndsTheConnection(t *testing.T) {
	h := startServer(t, Options{Limits: Limits{FrameBytesMax: 100}, Sessions: &fakeSessions{
		answer: func(context.Context, *sessionpb.Request) *sessionpb.Frame {
			return &sessionpb.Frame{Replies: []*sessionpb.Reply{{Failure: strings.Repeat("x", 200)}}}
		},
	}}, ServerOptions{})
	conn := h.dial(t)
	sendRequests(t, conn, attach(""))
	expectClose(t, conn, CloseInternal, "a frame of 206 bytes exceeds the limit of 100")
}

func TestViewersAreLimitedInTotalAndByAddress(t *testing.T) {
	for _, c := range []struct {
		limits   Limits
		sentence string
	}{
		{Limits{ViewersMax: 2}, "too many viewers: this server accepts at most 2"},
		{Limits{ViewersPerAddressMax: 2}, "too many viewers from this address: this server accepts at most 2"},
	} {
		t.Run(c.sentence, func(t *testing.T) {
			h := startServer(t, Options{Limits: c.limits}, ServerOptions{})
			first, second := h.dialAttached(t, ""), h.dialAttached(t, "")
			expectClose(t, h.dial(t), CloseTryLater, c.sentence)
			_ = first.Close()
			waitForViewers(t, h, 1)
			h.dialAttached(t, "")
			sendRequests(t, second, command(1))
			receiveFrame(t, second)
		})
	}
}

// waitForViewers waits until n viewers are counted.
func waitForViewers(t *testing.T, h *testServer, n int) {
	t.Helper()
	for end := time.Now().Add(testTimeout); ; time.Sleep(time.Millisecond) {
		h.handler.viewers.mu.Lock()
		counted, all := h.handler.viewers.counted, len(h.handler.viewers.all)
		h.handler.viewers.mu.Unlock()
		if counted == n && all == n {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("%d viewers are counted and %d are there, want %d", counted, all, n)
		}
	}
}

func TestWrongTokensAreLimitedByAddress(t *testing.T) {
	h := startServer(t, Options{Tokens: bothTokens, Limits: Limits{WrongTokensBurst: 3, WrongTokensPerMinute: 1}}, ServerOptions{})
	for range 3 {
		conn := h.dial(t)
		sendRequests(t, conn, attach("a-wrong-token-0123456789"))
		expectClose(t, conn, ClosePolicy, reasonWrongToken.Message)
	}
	conn := h.dial(t)
	sendRequests(t, conn, attach("a-wrong-token-0123456789"))
	expectClose(t, conn, ClosePolicy, "too many wrong tokens from this address: check the token")
	h.dialAttached(t, operatorToken)
}

func TestUpgradesAreLimitedByAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startInMemory(t, Options{Limits: Limits{UpgradesBurst: 2, UpgradesPerSecond: 1}})
		for range 5 { // Foreign pages in the same browser must not use up the limit.
			_, _, _ = h.tryDial("Origin", "http://evil.example")
			request := newRequest(t, LivePath, "localhost")
			request.RemoteAddr = h.memory.Addr().String()
			h.handler.ServeHTTP(newRecorder(), request)
		}
		h.dial(t)
		h.dial(t)
		if _, response, err := h.tryDial(); response == nil || response.StatusCode != http.StatusTooManyRequests {
			t.Errorf("a third upgrade gets %v, %v", response, err)
		}
		time.Sleep(time.Second)
		h.dial(t)
	})
}

func TestConnectingAndLeavingAreLoggedWithOneLineEach(t *testing.T) {
	h := startServer(t, Options{Tokens: bothTokens}, ServerOptions{})
	conn := h.dialAttached(t, viewerToken)
	sendRequests(t, conn, command(1))
	receiveFrame(t, conn)
	_ = conn.WriteMessage(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""))
	h.log.waitFor(t, `msg="viewer left"`, 1)
	lines := strings.Split(strings.TrimSpace(h.log.String()), "\n")
	if len(lines) != 2 {
		t.Fatalf("the log is:\n%s", h.log)
	}
	address := conn.LocalAddr().String()
	for i, want := range []string{
		`msg="viewer attached" address=` + address + ` role=viewer`,
		`msg="viewer left" address=` + address + ` role=viewer reason="the viewer left" frames=2`,
	} {
		if !strings.Contains(lines[i], want) {
			t.Errorf("line %d is %q, want it to hold %q", i, lines[i], want)
		}
	}
}
