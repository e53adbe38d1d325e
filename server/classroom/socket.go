package classroom

import (
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/gorilla/websocket"
)

// Browsers answer pings, but do not show them to a page. So a page that asks for heartbeats gets an empty message when its websocket opens,
// and another one for each pong. Heartbeats therefore stop if either direction fails (ui/src/source/live/watchedSocket.ts).
const (
	heartbeatParameter = "heartbeat"
	pingInterval       = 3 * time.Second
)

// heartbeat has an element if one is due. It is nil for a page that has not asked for any.
type heartbeat chan struct{}

// startHeartbeat sends the first heartbeat, by which a page knows that others will follow. Nothing else may write to conn yet.
func startHeartbeat(conn *websocket.Conn, r *http.Request) heartbeat {
	if !r.URL.Query().Has(heartbeatParameter) {
		return nil
	}
	_ = conn.SetWriteDeadline(time.Now().Add(firstTimeout))
	_ = conn.WriteMessage(websocket.TextMessage, nil) // If it fails, so does the next write.
	return make(heartbeat, 1)
}

// beat makes a heartbeat due. It does not wait.
func (h heartbeat) beat() {
	select {
	case h <- struct{}{}:
	default:
	}
}

// pinger notices that a device has gone silent. Silence is counted in pings and not read from a clock, so the time in which the server itself
// does not get to run does not count.
type pinger struct {
	conn          *websocket.Conn
	unanswered    atomic.Int32
	unansweredMax int32
}

// newPinger makes each pong a heartbeat. Nothing may read from conn yet.
func newPinger(conn *websocket.Conn, h heartbeat, unansweredMax int32) *pinger {
	p := &pinger{conn: conn, unansweredMax: unansweredMax}
	conn.SetPongHandler(func(string) error {
		p.unanswered.Store(0)
		h.beat()
		return nil
	})
	return p
}

// ping is called every pingInterval. After an error, the connection has to be closed.
func (p *pinger) ping(within time.Duration) error {
	if p.unanswered.Add(1) > p.unansweredMax {
		return os.ErrDeadlineExceeded
	}
	return p.conn.WriteControl(websocket.PingMessage, nil, time.Now().Add(within))
}
