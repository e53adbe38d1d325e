package web

import (
	"fmt"
	"time"
)

// Close codes of the websocket (RFC 6455, 7.4.1, and its registry). After CloseGoingAway and CloseTryLater the page
// reconnects by itself.
const (
	CloseGoingAway   = 1001
	CloseProtocol    = 1002
	CloseUnsupported = 1003
	CloseInvalid     = 1007
	ClosePolicy      = 1008
	CloseTooLarge    = 1009
	CloseInternal    = 1011
	CloseTryLater    = 1013
)

// CloseReason is why the server closes a viewer's connection. The viewer gets the message in the closed field of a last
// frame, and then the code. After ClosePolicy, the page asks for a token if the message contains that word.
type CloseReason struct {
	Code    int
	Message string
}

func (r *CloseReason) Error() string { return r.Message }

func newCloseReason(code int, format string, a ...any) *CloseReason {
	return &CloseReason{Code: code, Message: fmt.Sprintf(format, a...)}
}

var (
	reasonStopping   = newCloseReason(CloseGoingAway, "the server is shutting down")
	reasonNoToken    = newCloseReason(ClosePolicy, "this server requires a token")
	reasonWrongToken = newCloseReason(ClosePolicy, "the token is not valid for this server")
	// reasonWrongTokensMax replaces reasonWrongToken after too many of them.
	reasonWrongTokensMax = newCloseReason(ClosePolicy, "too many wrong tokens from this address: check the token")
	reasonNoAttach       = newCloseReason(CloseProtocol, "the first request must contain attach")
	reasonAttachTwice    = newCloseReason(CloseProtocol, "only the first request may contain attach")
	reasonTextMessage    = newCloseReason(CloseUnsupported, "requests must be binary messages, not text")
	reasonMalformed      = newCloseReason(CloseInvalid, "a message is not a valid request")
)

// reasonTimeout makes the page reconnect. A timeout is rarely the page's fault: its machine may have
// slept, or its network may have stalled.
func reasonTimeout(format string, limit time.Duration) *CloseReason {
	return newCloseReason(CloseTryLater, format, limit)
}

func reasonMessageTooLarge(most int) *CloseReason {
	return newCloseReason(CloseTooLarge, "a message is too large: at most %d bytes are accepted", most)
}

func reasonProtocolError(err error) *CloseReason {
	return newCloseReason(CloseProtocol, "the page violated the websocket protocol: %v", err)
}
