// Package dialer connects to stores, whatever the proxy variables say and however slow the DNS is.
package dialer

import (
	"context"
	"fmt"
	"net"
	"time"
)

// headStart is how long one way to a store is tried before the next one is tried as well.
const headStart = 300 * time.Millisecond

// Connect connects to a host:port. If HTTPS_PROXY applies to it, that proxy is tried first, because some networks need it. Most set the
// variable for the internet only, so a proxy that refuses or hangs is followed by a direct connection.
func Connect(ctx context.Context, address string) (net.Conn, error) {
	direct := func(ctx context.Context) (net.Conn, error) { return tcp(ctx, address) }
	p := proxyFor(address)
	if p == nil {
		return direct(ctx)
	}
	conn, errs := first(ctx, func(ctx context.Context) (net.Conn, error) { return p.tunnel(ctx, address) }, direct)
	if conn == nil {
		return nil, fmt.Errorf("%w, and through the proxy: %w", errs[1], errs[0])
	}
	return conn, nil
}

// Advice returns what to add to the reason why a store could not be reached, or "". gRPC passes on errors only as text, and a timeout
// has no cause at all.
func Advice(address string) string {
	host, _, _ := net.SplitHostPort(address)
	if p := proxyFor(address); p != nil {
		return fmt.Sprintf("; %s names the proxy %s: if it is not for stores, add %s to NO_PROXY", p.variable, p.address, host)
	}
	if names.isPending(host) {
		return fmt.Sprintf("; the DNS has not answered yet what the address of %s is", host)
	}
	return ""
}

// tcp connects to one of the IP addresses of a host.
func tcp(ctx context.Context, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ips, err := names.resolve(ctx, host)
	if err != nil {
		return nil, err
	}
	var attempts []attempt
	for _, ip := range ips {
		attempts = append(attempts, func(ctx context.Context) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(ip, port))
		})
	}
	conn, errs := first(ctx, attempts...)
	if conn == nil {
		return nil, errs[0]
	}
	return conn, nil
}

type attempt func(ctx context.Context) (net.Conn, error)

// first returns the first connection that an attempt makes, or the errors of all. Each attempt begins when the one before it has failed
// or has had its head start.
func first(ctx context.Context, attempts ...attempt) (net.Conn, []error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	errs, ended := make([]error, len(attempts)), make(chan net.Conn)
	var winner net.Conn
	for begun, running := 0, 0; running > 0 || winner == nil && begun < len(attempts); {
		var next <-chan time.Time
		if i := begun; winner == nil && i < len(attempts) {
			begun, running, next = begun+1, running+1, time.After(headStart)
			go func() {
				var conn net.Conn
				conn, errs[i] = attempts[i](ctx)
				ended <- conn
			}()
		}
		select {
		case <-next:
		case conn := <-ended:
			if running--; conn != nil && winner != nil {
				_ = conn.Close()
			} else if conn != nil {
				winner = conn
				cancel()
			}
		}
	}
	return winner, errs
}
