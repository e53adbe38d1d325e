package web

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

// Subprotocol is the websocket subprotocol that viewers must offer.
const Subprotocol = "raftplay.v1"

// writeBufferBytes is enough to write most frames at once. The buffers are pooled, so that idle viewers need none.
const writeBufferBytes = 16 << 10

var writeBuffers sync.Pool

// serveLive upgrades a request to a websocket and serves the viewer until the connection ends. It refuses requests that may
// not connect at all with an HTTP status, because they cannot get a frame.
func (h *Handler) serveLive(w http.ResponseWriter, r *http.Request) {
	client := h.proxies.clientOf(r)
	key := addressKey(client)
	switch {
	case !websocket.IsWebSocketUpgrade(r):
		w.Header().Set("Upgrade", "websocket")
		writeText(w, http.StatusUpgradeRequired, "This address is only for websockets.\n")
	case !slices.Contains(websocket.Subprotocols(r), Subprotocol):
		writeText(w, http.StatusBadRequest, "The websocket must offer the subprotocol "+Subprotocol+".\n")
	case !h.upgrades.allow(time.Now(), key): // The last check, so that foreign pages cannot use up the limit.
		w.Header().Set("Retry-After", "1")
		writeText(w, http.StatusTooManyRequests, "Too many connections from this address: try again later.\n")
	default:
		h.upgrade(w, r, client, key)
	}
}

func (h *Handler) upgrade(w http.ResponseWriter, r *http.Request, client, key string) {
	upgrader := websocket.Upgrader{
		HandshakeTimeout:  h.limits.HandshakeTimeout,
		WriteBufferSize:   writeBufferBytes,
		WriteBufferPool:   &writeBuffers,
		Subprotocols:      []string{Subprotocol},
		EnableCompression: h.options.Compress,
		CheckOrigin:       func(*http.Request) bool { return true }, // forOwnPages has checked it more strictly.
	}
	conn, err := upgrader.Upgrade(w, r, nil)
	if err != nil {
		h.log.Warn("viewer refused", "address", client, "reason", err.Error())
		return
	}
	v := newViewer(h, conn, client, key)
	if reason := h.viewers.add(v, h.limits); reason != nil {
		v.end(reason)
	}
	defer h.viewers.remove(v)
	v.run()
}

// viewers holds the connected viewers. One that is refused because there are too many stays in all, uncounted, until it was
// told so.
type viewers struct {
	mu        sync.Mutex
	stopping  bool
	all       map[*viewer]struct{}
	counted   int
	addresses map[string]int
	// drained is closed when the last viewer has left after close.
	drained chan struct{}
}

// add returns why a viewer cannot stay, or nil. The viewer has to be removed in both cases.
func (v *viewers) add(one *viewer, l Limits) *CloseReason {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.all == nil {
		v.all, v.addresses = map[*viewer]struct{}{}, map[string]int{}
	}
	v.all[one] = struct{}{}
	switch {
	case v.stopping:
		return reasonStopping
	case v.counted >= l.ViewersMax:
		return newCloseReason(CloseTryLater, "too many viewers: this server accepts at most %d", l.ViewersMax)
	case v.addresses[one.addressKey] >= l.ViewersPerAddressMax:
		return newCloseReason(CloseTryLater, "too many viewers from this address: this server accepts at most %d", l.ViewersPerAddressMax)
	}
	one.counted = true
	v.counted++
	v.addresses[one.addressKey]++
	return nil
}

func (v *viewers) remove(one *viewer) {
	v.mu.Lock()
	defer v.mu.Unlock()
	delete(v.all, one)
	if one.counted {
		v.counted--
		if v.addresses[one.addressKey]--; v.addresses[one.addressKey] == 0 {
			delete(v.addresses, one.addressKey)
		}
	}
	if v.drained != nil && len(v.all) == 0 {
		close(v.drained)
		v.drained = nil
	}
}

// close disconnects all viewers and waits for them.
func (v *viewers) close(ctx context.Context) error {
	v.mu.Lock()
	v.stopping = true
	for one := range v.all {
		one.end(reasonStopping)
	}
	left := len(v.all)
	if left > 0 && v.drained == nil {
		v.drained = make(chan struct{})
	}
	gone := v.drained
	v.mu.Unlock()
	if left == 0 {
		return nil
	}
	select {
	case <-gone:
		return nil
	case <-ctx.Done():
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for one := range v.all {
		_ = one.conn.Close() // They were told the reason, or could not be reached.
	}
	return fmt.Errorf("%d viewers did not disconnect in time", len(v.all))
}
