// Package loopback chooses addresses for servers that tests start.
package loopback

import (
	"fmt"
	"math/rand/v2"
	"net"
	"runtime"
	"testing"
)

// Host returns a loopback address. On Linux it is random, so that no other process takes a port before the test's server opens it, or while it
// is down.
func Host() string {
	if runtime.GOOS == "linux" {
		return fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
	}
	return "127.0.0.1"
}

// Addresses returns n different addresses, host and port, at which nothing listens.
func Addresses(t testing.TB, n int) (addresses []string) {
	t.Helper()
	host := Host()
	for range n {
		listener, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err != nil {
			t.Fatal(err)
		}
		defer listener.Close() // after all are open, so that they differ
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses
}
