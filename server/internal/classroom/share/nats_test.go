package share

import (
	"errors"
	"net"
	"net/url"
	"strings"
	"testing"
)

func TestErrorsOfNATSDoNotRepeatWhatMayBeAPassword(t *testing.T) {
	for _, err := range []error{
		&url.Error{Op: "parse", URL: "nats://u:se%cret@a", Err: url.EscapeError("%cr")},
		&net.OpError{Op: "dial", Err: &net.DNSError{Name: "secret", Err: "no such host"}},
		&net.OpError{Op: "dial", Err: &net.AddrError{Addr: "123456", Err: "invalid port"}},
		&net.OpError{Op: "dial", Addr: &net.TCPAddr{Port: 1234}, Err: errors.New("connection refused")},
	} {
		if text := withoutAddresses(err).Error(); strings.Contains(text, "cret") || strings.Contains(text, "1234") {
			t.Errorf("%v becomes %s", err, text)
		}
	}
}
