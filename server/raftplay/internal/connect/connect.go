// Package connect is how `raftplay ctl` and `raftplay bench` find a live cluster and connect to it.
package connect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/server/client"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/transport"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/settings"
)

// Flags holds the flags for connecting to a cluster.
type Flags struct {
	endpoints []string
	Timeout   time.Duration
	// AttemptTimeout is that of the client; 0 means its default.
	AttemptTimeout time.Duration
	tls            transport.TLSFiles
	loadedTLS      *transport.TLS // by Open
	tokenFile      string
	flags          *pflag.FlagSet
}

const (
	endpointsVariable = "RAFTPLAY_ENDPOINTS"
	timeoutMax        = time.Hour
	// ValueBytesMax is also the limit of the stores.
	ValueBytesMax = 1 << 20
)

// AddTo adds the flags to a command and its subcommands.
func (f *Flags) AddTo(command *cobra.Command) {
	flags := command.PersistentFlags()
	f.flags = flags
	flags.StringSliceVar(&f.endpoints, "endpoints", nil,
		"`host:port` of one or more stores, separated by commas (default $"+endpointsVariable+", or the cluster of raftplay serve on this machine)")
	flags.DurationVar(&f.Timeout, "timeout", 5*time.Second, "maximum time, including retries")
	flags.StringVar(&f.tls.CA, "tls-ca", "", "use TLS, and trust stores with certificates signed by an authority in this `file`")
	flags.StringVar(&f.tls.Cert, "tls-cert", "", "`file` with the client certificate")
	flags.StringVar(&f.tls.Key, "tls-key", "", "`file` with the private key of --tls-cert")
	flags.StringVar(&f.tokenFile, "token-file", "", "`file` with the token for stores that require one; of several lines, the first one")
}

// Check completes the flags from the environment, and names those that are wrong.
func (f *Flags) Check() error {
	switch {
	case f.Timeout <= 0 || f.Timeout > timeoutMax:
		return fmt.Errorf("--timeout must be more than 0s and at most %v, not %v", timeoutMax, f.Timeout)
	case (f.tls.Cert == "") != (f.tls.Key == ""):
		return errors.New("--tls-cert and --tls-key must be used together")
	case f.tls.Cert != "" && f.tls.CA == "":
		return errors.New("--tls-cert requires --tls-ca")
	}
	if text := os.Getenv(endpointsVariable); len(f.endpoints) == 0 && text != "" {
		if err := settings.Set(f.flags.Lookup("endpoints"), text); err != nil {
			return fmt.Errorf("%s: %w", endpointsVariable, err)
		}
	}
	return settings.RequireTLS(f.flags, f.tls.CA != "", "--tls-ca", "endpoints")
}

// Open returns a client of a cluster that has responded within Timeout. It prints warnings to stderr.
func (f *Flags) Open(ctx context.Context, stderr io.Writer) (*client.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, f.Timeout)
	defer cancel()
	// Those who raise --timeout also give slow machines more time to answer.
	cfg := client.Config{Endpoints: f.endpoints, AttemptTimeout: f.AttemptTimeout, ConnectTimeout: max(2*time.Second, f.Timeout*2/5)}
	var err error
	if len(cfg.Endpoints) == 0 {
		if cfg.Endpoints, err = ReadEndpoints(); err != nil {
			return nil, cli.Usage(err)
		}
	}
	if f.tls.CA != "" {
		if f.loadedTLS, err = transport.LoadClientTLS(f.tls); err != nil {
			return nil, cli.Usage(err)
		}
		cfg.TLS = f.loadedTLS.Client()
	}
	if f.tokenFile != "" {
		tokens, err := auth.ReadFiles("", f.tokenFile, func(message string, _ ...any) { fmt.Fprintf(stderr, "raftplay: %s\n", message) })
		if err != nil {
			return nil, cli.Usage(err)
		}
		cfg.Token = tokens.First
	}
	c, err := client.Open(cfg)
	if err != nil {
		return nil, cli.Usage(err)
	}
	if err := c.Discover(ctx); err != nil {
		if err == context.DeadlineExceeded {
			err = errors.New("no store has responded in time")
		}
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

// CertificateProblems returns what is wrong with the certificates that Open has loaded, such as that one expires soon.
func (f *Flags) CertificateProblems() []string { return f.loadedTLS.Problems() }
