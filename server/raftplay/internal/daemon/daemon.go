// Package daemon is what the commands that run until they are stopped, `raftplay serve` and `raftplay store`, have in common: flags
// (flags.go), the data folder (data_dir.go), the log, HTTP ports, and an orderly end.
package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"raftplay/internal/files/oserr"
	"raftplay/internal/wait"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/view/web"
	"raftplay/server/raftplay/internal/cli"
)

// closeTimeout is how long it may take to stop everything.
const closeTimeout = 15 * time.Second

// Daemon is a command that has begun to start its servers.
type Daemon struct {
	*cli.Program
	Log    *slog.Logger
	Tokens *auth.Tokens
	// Metrics has those of the process from the start.
	Metrics *prometheus.Registry

	// closers stop what has been started, in reverse order.
	closers []func(ctx context.Context) error
	// failed has the error of the first server that has ended by itself.
	failed chan error
}

// Schedule makes it the program's work to call start, to wait until it is stopped or a server fails, and then to stop what start has
// started. It may be stopped while it starts.
func (f *Flags) Schedule(p *cli.Program, start func(context.Context, *Daemon) error) error {
	return p.Schedule(func(ctx context.Context) (err error) {
		p.BeginServing()
		d := &Daemon{Program: p, Log: Logger(p, f.level), Metrics: prometheus.NewRegistry(), failed: make(chan error, 1)}
		d.Metrics.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
		if d.Tokens, err = f.ReadTokens(d.Log); err != nil {
			return err
		}
		if err = start(ctx, d); err == nil {
			select {
			case <-ctx.Done():
			case err = <-d.failed:
			}
		} else if errors.Is(err, ctx.Err()) {
			err = nil
		}
		return errors.Join(err, d.close())
	})
}

// close stops what has been started. Servers finish the responses in progress.
func (d *Daemon) close() (err error) {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	for _, stop := range slices.Backward(d.closers) {
		err = errors.Join(err, stop(ctx))
	}
	return err
}

// OnStop calls stop at the end, before what was passed earlier.
func (d *Daemon) OnStop(stop func(context.Context) error) { d.closers = append(d.closers, stop) }

// OnClose is OnStop for what takes no context.
func (d *Daemon) OnClose(close func() error) {
	d.OnStop(func(context.Context) error { return close() })
}

// Defer is OnStop for what cannot fail.
func (d *Daemon) Defer(do func()) { d.OnClose(func() error { do(); return nil }) }

// FailWith ends the command with the error of a server that has ended by itself. wait returns it, or nil if the server was stopped.
func (d *Daemon) FailWith(wait func() error) {
	go func() {
		if err := wait(); err != nil {
			select {
			case d.failed <- err:
			default:
			}
		}
	}()
}

// ListenHTTP opens the port that a flag names.
func (d *Daemon) ListenHTTP(ctx context.Context, flag, address string) (net.Listener, error) {
	if err := d.AwaitAddress(ctx, flag, address); err != nil {
		return nil, err
	}
	listener, err := web.Listen(address)
	if err != nil {
		return nil, cli.Usagef("%s: %w", flag, err)
	}
	d.Defer(func() { _ = listener.Close() }) // Once the port is served, it has been closed before.
	return listener, nil
}

// Serve serves HTTP on one port. Unless options say otherwise, half of the port's share of connections may come from one address.
func (d *Daemon) Serve(listener net.Listener, handler http.Handler, files connlimit.Shares, options web.ServerOptions) (url string) {
	options.Log, options.Registerer, options.ConnectionsMax = d.Log, d.Metrics, files.ConnectionsMax
	options.ConnectionsPerAddressMax = cmp.Or(options.ConnectionsPerAddressMax, files.ConnectionsMax/2)
	server := web.Serve(listener, handler, options)
	d.OnClose(server.Close)
	d.FailWith(func() error { return <-server.Failed() })
	return server.URL()
}

const (
	// nameWait is how long a server waits for its own name, which the DNS may learn only after a machine or container has started. A
	// mistyped name is refused after this time.
	nameWait     = 10 * time.Second
	nameInterval = 250 * time.Millisecond
	// addressWait is the same for the address itself, which DHCP may take longer to assign.
	addressWait = 30 * time.Second
)

// AwaitAddress waits until this machine has an address to listen on, but not for ever: listening then fails with the reason. It returns
// ctx.Err() if the server is stopped meanwhile.
func (d *Daemon) AwaitAddress(ctx context.Context, flag, address string) error {
	if err := d.AwaitName(ctx, flag, address); err != nil {
		return err
	}
	host, _, _ := net.SplitHostPort(address)
	for began, said := time.Now(), false; time.Since(began) < addressWait && ctx.Err() == nil; said = true {
		trial, err := net.Listen("tcp", net.JoinHostPort(host, "0"))
		if err == nil {
			return trial.Close()
		}
		if !oserr.IsAddressMissing(err) {
			return nil
		}
		if !said {
			fmt.Fprintf(d.Stdout, "waiting up to %v until this machine has the address %s\n", addressWait, host)
		}
		wait.Sleep(ctx, nameInterval)
	}
	return ctx.Err()
}

// AwaitName waits until the host of an address to listen on is known. It returns ctx.Err() if the server is stopped meanwhile.
func (d *Daemon) AwaitName(ctx context.Context, flag, address string) error {
	host, _, _ := net.SplitHostPort(address)
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return nil
	}
	for began, said := time.Now(), false; ; said = true {
		_, err := net.DefaultResolver.LookupHost(ctx, host)
		if err == nil || ctx.Err() != nil {
			return ctx.Err()
		}
		if time.Since(began) >= nameWait {
			if failure, is := errors.AsType[*net.DNSError](err); is {
				err = errors.New(failure.Err)
			}
			return cli.Usagef("%s: the name %s has no address after %v (%w): correct it, or use an IP address", flag, host, nameWait, err)
		}
		if !said {
			fmt.Fprintf(d.Stdout, "waiting up to %v until the name %s has an address\n", nameWait, host)
		}
		wait.Sleep(ctx, nameInterval)
	}
}

// AsUsage marks errors that the user can correct, such as a data folder of another store or a port in use.
func AsUsage(err error) error {
	for _, kind := range []error{
		disk.ErrOtherCluster, disk.ErrOtherStore, disk.ErrNewerFormat, disk.ErrInUse, disk.ErrNotDataDir, disk.ErrNotDirectory,
		disk.ErrPermission, disk.ErrDataMissing, cluster.ErrConfig, cluster.ErrPortTaken, cluster.ErrNotAdmitted,
	} {
		if errors.Is(err, kind) {
			return cli.Usage(err)
		}
	}
	return err
}
