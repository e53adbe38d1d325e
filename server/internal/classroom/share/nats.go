package share

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

const reconnectWait = 500 * time.Millisecond

// connectNATS returns a connection that keeps trying while NATS is away, and calls connected whenever it has succeeded.
func connectNATS(urls string, pingInterval time.Duration, log *slog.Logger, connected func()) (*nats.Conn, error) {
	o := &outage{log: log, reasons: map[string]bool{}}
	succeeded := func(conn *nats.Conn) {
		o.end(conn.ConnectedAddr())
		connected()
	}
	failed := func(_ *nats.Conn, err error) { o.report(err) }
	conn, err := nats.Connect(urls,
		nats.Name("raftplay"), nats.NoEcho(), nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.IgnoreAuthErrorAbort(),
		nats.ReconnectWait(reconnectWait), nats.ReconnectBufSize(-1), nats.PingInterval(pingInterval),
		nats.ConnectHandler(succeeded), nats.ReconnectHandler(succeeded), nats.DisconnectErrHandler(failed), nats.ReconnectErrHandler(failed),
		nats.ErrorHandler(func(conn *nats.Conn, _ *nats.Subscription, err error) {
			if conn.IsConnected() {
				log.Warn("NATS reports an error", "reason", withoutAddresses(err))
			} else {
				o.report(err)
			}
		}),
	)
	if err != nil {
		return nil, fmt.Errorf("NATS cannot be used: %w", withoutAddresses(err))
	}
	return conn, nil
}

// outage logs the times without NATS.
type outage struct {
	log *slog.Logger

	mu sync.Mutex
	// reasons are those that have been logged since the last connection.
	reasons      map[string]bool
	wasConnected bool
}

// report logs why there is no connection, but each reason only once.
func (o *outage) report(err error) {
	if err == nil {
		return // The server is stopping.
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	reason := withoutAddresses(err).Error()
	switch {
	case o.reasons[reason]:
	case len(o.reasons) > 0 && strings.Contains(reason, "refused"): // That nothing listens there adds nothing to the first reason.
	case o.wasConnected:
		o.log.Warn("NATS cannot be reached: each server continues alone", "reason", reason)
	default:
		o.log.Warn("NATS cannot be reached yet: until then, classes are on this server alone", "reason", reason)
	}
	o.reasons[reason] = true
}

// end logs a connection. After a warning, that is a warning too, so that whoever has seen the one sees the other.
func (o *outage) end(address string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	log := o.log.Info
	if len(o.reasons) > 0 {
		log = o.log.Warn
	}
	log("NATS can be reached, and the servers share their classes", "address", address)
	clear(o.reasons)
	o.wasConnected = true
}

// withoutAddresses returns the cause of an error without URLs, hosts and ports. If a password or token has a comma, its beginning is taken for those.
func withoutAddresses(err error) error {
	if _, ok := errors.AsType[*url.Error](err); ok {
		return errors.New("a URL is not valid")
	}
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		return errors.New("a name cannot be looked up: " + lookup.Err)
	}
	if address, ok := errors.AsType[*net.AddrError](err); ok {
		return errors.New(address.Err)
	}
	if operation, ok := errors.AsType[*net.OpError](err); ok {
		return operation.Err
	}
	return err
}
