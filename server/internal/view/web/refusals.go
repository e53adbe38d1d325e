package web

import (
	"net/http"
	"strings"
	"time"

	"github.com/gorilla/websocket"
	"golang.org/x/time/rate"
)

// Browsers do not tell a page why its websocket was refused. So the page repeats the request without an upgrade, as a probe, and shows the
// response (ui/src/source/live/connectionProblem.ts).
const (
	// originParameter takes the place of the header Origin, which browsers omit from a GET to the page's own server.
	originParameter = "origin"
	// blockedParameter reports that a websocket has failed although a probe was accepted.
	blockedParameter = "blocked"
	// ownHeader marks the responses of this server, as opposed to those of a proxy.
	ownHeader = "Raftplay"
)

// newWarningLimiter allows one warning a minute for each cause, because pages try again and again.
func newWarningLimiter() *addressLimiter { return newAddressLimiter(rate.Every(time.Minute), 1) }

func (h *Handler) warn(cause, message string, args ...any) {
	if h.warnings.allow(time.Now(), cause) {
		h.log.Warn(message, args...)
	}
}

// forOwnPages passes on the requests that no page of another server can have made, and logs what keeps pages from connecting.
func (h *Handler) forOwnPages(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		client := h.proxies.clientOf(r)
		h.warnIfBlocked(r, client)
		if origin := r.URL.Query().Get(originParameter); origin != "" && r.Header.Get("Origin") == "" {
			r = r.Clone(r.Context())
			r.Header.Set("Origin", origin)
			r.URL.RawQuery = "" // The cluster of a class has a Handler of its own, which allows no origins.
		}
		refuse := func(status int, reason, name, value, advice string) {
			h.warn(reason, "viewer refused", "address", client, "reason", reason, name, value, "advice", advice)
			writeText(w, status, advice+"\n")
		}
		switch origin, host := truncate(r.Header.Get("Origin")), truncate(r.Host); {
		case !h.origins.allowsOrigin(r):
			refuse(http.StatusForbidden, "foreign origin", "origin", origin,
				"The server refuses pages from "+origin+": if that is its address behind a proxy, start it with --allow-origin "+origin+".")
		case !h.options.Tokens.Any() && !h.origins.allowsHost(r):
			refuse(http.StatusMisdirectedRequest, "foreign host name", "host", host,
				"The server refuses requests for "+host+": if that is its name, or what its proxy calls it, start it with --host "+normalizeHost(host)+".")
		default:
			next(w, r)
		}
	}
}

// warnIfBlocked logs a request that shows that websockets do not get through. A proxy that drops Upgrade still forwards the other headers of
// the handshake.
func (h *Handler) warnIfBlocked(r *http.Request, client string) {
	const message = "websockets do not get through"
	switch {
	case r.Header.Get("Sec-WebSocket-Key") != "" && !websocket.IsWebSocketUpgrade(r):
		h.warn(message, message, "address", client, "reason", "a proxy has dropped the header Upgrade or Connection",
			"advice", "Let the proxy forward both; in nginx, add: proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade;")
	case r.URL.Query().Has(blockedParameter):
		h.warn(message, message, "address", client, "reason", "a page reports that only its other requests arrive",
			"advice", "Allow websockets in the proxy or firewall between that page and this server.")
	}
}

// notServed answers for a part that the server was started without.
func notServed(sentence string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusNotFound, sentence+"\n") }
}

// loggedBytesMax bounds client input in the log.
const loggedBytesMax = 200

func truncate(s string) string { return strings.ToValidUTF8(s[:min(len(s), loggedBytesMax)], "") }
