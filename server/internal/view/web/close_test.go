package web

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/core/pb/sessionpb/v1"
)

func TestCloseTellsEveryViewerTheReason(t *testing.T) {
	waiting := make(chan struct{}, 1)
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(ctx context.Context, r *sessionpb.Request) *sessionpb.Frame {
		if len(r.GetCommands()) > 0 {
			waiting <- struct{}{}
			<-ctx.Done() // waits for events, like a real session
		}
		return &sessionpb.Frame{}
	}}}, ServerOptions{})
	var conns []*websocket.Conn
	for range 20 {
		conns = append(conns, h.dialAttached(t, ""))
	}
	sendRequests(t, conns[0], command(1))
	<-waiting
	conns = append(conns, h.dial(t)) // not attached yet
	closed := make(chan error, 1)
	go func() { closed <- h.Close() }()
	for _, conn := range conns {
		expectClose(t, conn, CloseGoingAway, "the server is shutting down")
	}
	select {
	case err := <-closed:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(testTimeout):
		t.Error("the server did not close")
	}
	if _, err := h.listener.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("the port of a closed server: %v", err)
	}
}

func TestCloseDoesNotWaitForAViewerThatDoesNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startInMemory(t, Options{Sessions: &fakeSessions{answer: answerLargeFrame}})
		sendRequests(t, h.dial(t), attach(""))
		synctest.Wait() // The server has begun to write the frame, and cannot finish.
		ctx, cancel := context.WithTimeout(t.Context(), shutdownTimeout)
		defer cancel()
		if err := h.handler.Close(ctx); err != nil {
			t.Error(err)
		}
	})
}

// answerTwoFragments returns a frame whose own part has 64 KiB, and whose shared part has 1 MiB.
func answerTwoFragments(context.Context, *sessionpb.Request) *sessionpb.Frame {
	report := &sessionpb.StoreStateReported{Reason: strings.Repeat("x", 1<<20)}
	return &sessionpb.Frame{
		Replies: []*sessionpb.Reply{{Failure: strings.Repeat("x", 64<<10)}},
		Events:  []*sessionpb.Event{{Body: &sessionpb.Event_StoreStateReported{StoreStateReported: report}}},
	}
}

// The viewer takes the first fragment within CloseTimeout. gorilla then sets the write deadline again for the second.
func TestCloseDoesNotWaitForAViewerThatReadsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := startInMemory(t, Options{Sessions: &fakeSessions{answer: answerTwoFragments}})
		conn := h.dial(t)
		sendRequests(t, conn, attach(""))
		synctest.Wait()
		var reading sync.WaitGroup
		defer reading.Wait()
		reading.Go(func() {
			for part := make([]byte, 16<<10); ; time.Sleep(100 * time.Millisecond) {
				if _, err := conn.NetConn().Read(part); err != nil {
					return
				}
			}
		})
		began := time.Now()
		if err := h.handler.Close(t.Context()); err != nil || time.Since(began) > 2*h.handler.limits.CloseTimeout {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
	})
}

func TestCloseDisconnectsASessionThatDoesNotReturn(t *testing.T) {
	release := make(chan struct{})
	entered := make(chan struct{})
	h := startServer(t, Options{Sessions: &fakeSessions{answer: func(context.Context, *sessionpb.Request) *sessionpb.Frame {
		close(entered)
		<-release // ignores ctx, although it must not
		return nil
	}}}, ServerOptions{})
	conn := h.dial(t)
	sendRequests(t, conn, attach(""))
	<-entered
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := h.handler.Close(ctx); err == nil || err.Error() != "1 viewers did not disconnect in time" {
		t.Errorf("got %v", err)
	}
	if _, err := receive(conn); err == nil {
		t.Error("the connection is still open")
	}
	close(release)
}
