package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/netip"
	"os"
	"os/signal"
	"syscall"
	"time"

	"google.golang.org/grpc/grpclog"

	"raftplay/server/internal/output"
)

// flushWait is how long a server that ends waits for the reader of each output.
const flushWait = time.Second

// becomeDaemon prepares the process for a command that runs until it is stopped. From now on, nothing that happens to its output ends
// or delays it, and SIGHUP calls stop. The returned function must be called after the last output.
func (p *Program) becomeDaemon(stop func()) (flush func()) {
	// Programs that this one starts would inherit an ignored signal.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	if !signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		// Unlike with other signals, a second one does not end the process at once: a terminal that is closed sends two.
		hangUp := make(chan os.Signal, 1)
		signal.Notify(hangUp, syscall.SIGHUP)
		go func() { <-hangUp; stop() }()
	}
	notice := func(lost int) []byte {
		return fmt.Appendf(nil, "time=%s level=WARN msg=\"lines of output were lost, because it was not read or could not be written\" lines=%d\n",
			time.Now().Format("2006-01-02T15:04:05.000Z07:00"), lost)
	}
	stdout, stderr := output.New(p.Stdout, notice), output.New(p.Stderr, notice)
	p.Stdout, p.Stderr = stdout, stderr
	// Libraries report their own errors.
	log.SetOutput(stderr)
	if os.Getenv("GRPC_GO_LOG_SEVERITY_LEVEL") == "" {
		grpclog.SetLoggerV2(grpclog.NewLoggerV2(io.Discard, io.Discard, stderr))
	}
	return func() {
		stdout.Flush(flushWait)
		stderr.Flush(flushWait)
	}
}

const (
	// nameWait is how long a server waits for its own name, which the DNS may learn only after a machine or container has started. A
	// mistyped name is refused after this time.
	nameWait     = 10 * time.Second
	nameInterval = 250 * time.Millisecond
)

// awaitName waits until the host of an address to listen on is known. It returns ctx.Err() if the server is stopped meanwhile.
func (p *Program) awaitName(ctx context.Context, flag, address string) error {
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
			return &usageError{fmt.Errorf("%s: the name %s has no address after %v (%w): correct it, or use an IP address", flag, host, nameWait, err)}
		}
		if !said {
			fmt.Fprintf(p.Stdout, "waiting up to %v until the name %s has an address\n", nameWait, host)
		}
		select {
		case <-ctx.Done():
		case <-time.After(nameInterval):
		}
	}
}
