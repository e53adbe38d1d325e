package classroom

import (
	"net/http"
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

// expectPongs lets reads fail if there has been no pong for a time.
func (h heartbeat) expectPongs(conn *websocket.Conn, within time.Duration) {
	_ = conn.SetReadDeadline(time.Now().Add(within))
	conn.SetPongHandler(func(string) error {
		h.beat()
		_ = conn.SetReadDeadline(time.Now().Add(within))
		return nil
	})
}
