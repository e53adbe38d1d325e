package classroom

import (
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"

	"raftplay/internal/wait"
)

// Browsers answer pings, but do not show them to a page. So a page that asks for heartbeats gets an empty message when its websocket opens,
// and another one for each pong. Heartbeats therefore stop if either direction fails (ui/src/source/live/watchedSocket.ts).
const (
	heartbeatParameter = "heartbeat"
	pingInterval       = 3 * time.Second
)

const (
	firstTimeout      = 10 * time.Second
	socketBufferBytes = 64 << 10
)

// socket is the websocket of a page or of a store. One goroutine reads it. Another one writes, which includes a heartbeat or a ping
// whenever one is due.
type socket struct {
	*websocket.Conn
	messageType  int
	writeTimeout time.Duration
	// heartbeat is nil for a program that has not asked for any.
	heartbeat wait.Signal
	pings     *time.Ticker
	// Silence is counted in pings and not read from a clock, so the time in which the server itself does not get to run does not count.
	unanswered    atomic.Int32
	unansweredMax int32
}

// writeBuffers are shared, because few connections write at the same time.
var writeBuffers sync.Pool

// serveSocket upgrades a request and calls serve, unless the rooms are closed. The first message has to arrive within firstTimeout.
func (s *Rooms) serveSocket(w http.ResponseWriter, r *http.Request, messageType int, unansweredMax int32, serve func(*socket, *http.Request)) {
	upgrader := websocket.Upgrader{HandshakeTimeout: firstTimeout, CheckOrigin: func(*http.Request) bool { return true }, WriteBufferPool: &writeBuffers}
	conn, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		return // The response says why.
	}
	defer conn.Close()
	s.mu.Lock()
	if s.ctx.Err() != nil {
		s.mu.Unlock()
		return
	}
	s.running.Add(1)
	s.mu.Unlock()
	defer s.running.Done()

	c := &socket{Conn: conn, messageType: messageType, writeTimeout: s.limits.WriteTimeout, pings: time.NewTicker(pingInterval), unansweredMax: unansweredMax}
	defer c.pings.Stop()
	if r.URL.Query().Has(heartbeatParameter) {
		c.heartbeat = wait.NewSignal()
		_ = conn.SetWriteDeadline(time.Now().Add(firstTimeout))
		_ = conn.WriteMessage(websocket.TextMessage, nil) // If it fails, so does the next write.
	}
	conn.SetPongHandler(func(string) error {
		c.unanswered.Store(0)
		c.heartbeat.Notify()
		return nil
	})
	_ = conn.SetReadDeadline(time.Now().Add(firstTimeout))
	serve(c, r)
}

// run calls write and read side by side. It closes the socket when write returns, which read must bring about when it returns itself.
func (c *socket) run(write, read func()) {
	var writer sync.WaitGroup
	writer.Go(func() {
		defer c.Close()
		write()
	})
	read()
	writer.Wait()
}

func (c *socket) send(message []byte) error {
	_ = c.SetWriteDeadline(time.Now().Add(c.writeTimeout))
	return c.WriteMessage(c.messageType, message)
}

// ping fails if the device has gone silent. The connection then has to be closed.
func (c *socket) ping() error {
	if c.unanswered.Add(1) > c.unansweredMax {
		return os.ErrDeadlineExceeded
	}
	return c.WriteControl(websocket.PingMessage, nil, time.Now().Add(c.writeTimeout))
}
