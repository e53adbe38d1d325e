package rpc

import (
	"strconv"
	"strings"

	"raftplay/internal/files/oserr"
)

// UnwrapMessage returns the cause in gRPC's message about a failed connection, such as `connection error: desc = "transport:
// Error while dialing: …"`. gRPC reports it only as text.
func UnwrapMessage(text string) string {
	if _, after, found := strings.Cut(text, "desc = "); found {
		if quoted, err := strconv.QuotedPrefix(after); err == nil {
			text, _ = strconv.Unquote(quoted)
		}
	}
	for _, wrapping := range []string{"transport: ", "Error while dialing: ", "authentication handshake failed: "} {
		text = strings.TrimPrefix(text, wrapping)
	}
	return oserr.InUnixWords(text)
}
