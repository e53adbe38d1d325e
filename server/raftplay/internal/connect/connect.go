package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/server/auth"
	"raftplay/server/client"
	"raftplay/server/transport"
)

// connectFlags holds the flags for connecting to a cluster.
type connectFlags struct {
	endpoints []string
	timeout   time.Duration
	tls       transport.TLSFiles
	loadedTLS *transport.TLS // by open
	tokenFile string
	flags     *pflag.FlagSet
}

const (
	endpointsVariable = "RAFTPLAY_ENDPOINTS"
	timeoutMax        = time.Hour
)

func (r *connectFlags) addFlags(command *cobra.Command) {
	flags := command.PersistentFlags()
	r.flags = flags
	flags.StringSliceVar(&r.endpoints, "endpoints", nil,
		"`host:port` of one or more stores, separated by commas (default $"+endpointsVariable+", or the cluster of raftplay serve on this machine)")
	flags.DurationVar(&r.timeout, "timeout", 5*time.Second, "maximum time, including retries")
	flags.StringVar(&r.tls.CA, "tls-ca", "", "use TLS, and trust stores with certificates signed by an authority in this `file`")
	flags.StringVar(&r.tls.Cert, "tls-cert", "", "`file` with the client certificate")
	flags.StringVar(&r.tls.Key, "tls-key", "", "`file` with the private key of --tls-cert")
	flags.StringVar(&r.tokenFile, "token-file", "", "`file` with the token for stores that require one; of several lines, the first one")
}

func (r *connectFlags) check() error {
	switch {
	case r.timeout <= 0 || r.timeout > timeoutMax:
		return fmt.Errorf("--timeout must be more than 0s and at most %v, not %v", timeoutMax, r.timeout)
	case (r.tls.Cert == "") != (r.tls.Key == ""):
		return errors.New("--tls-cert and --tls-key must be used together")
	case r.tls.Cert != "" && r.tls.CA == "":
		return errors.New("--tls-cert requires --tls-ca")
	}
	if text := os.Getenv(endpointsVariable); len(r.endpoints) == 0 && text != "" {
		if err := setFlag(r.flags.Lookup("endpoints"), text); err != nil {
			return fmt.Errorf("%s: %w", endpointsVariable, err)
		}
	}
	return requireTLS(r.flags, r.tls.CA != "", "--tls-ca", "endpoints")
}

// open returns a client of a cluster that has responded. It prints warnings to stderr.
func (r *connectFlags) open(ctx context.Context, stderr io.Writer) (*client.Client, error) {
	// Those who raise --timeout also give slow machines more time to answer.
	cfg := client.Config{Endpoints: r.endpoints, ConnectTimeout: max(2*time.Second, r.timeout*2/5)}
	var err error
	if len(cfg.Endpoints) == 0 {
		if cfg.Endpoints, err = readEndpoints(); err != nil {
			return nil, &usageError{err}
		}
	}
	if r.tls.CA != "" {
		if r.loadedTLS, err = transport.LoadClientTLS(r.tls); err != nil {
			return nil, &usageError{err}
		}
		cfg.TLS = r.loadedTLS.Client()
	}
	if r.tokenFile != "" {
		tokens, err := auth.ReadFiles("", r.tokenFile, func(message string, _ ...any) { fmt.Fprintf(stderr, "raftplay: %s\n", message) })
		if err != nil {
			return nil, &usageError{err}
		}
		cfg.Token = tokens.First
	}
	c, err := client.Open(cfg)
	if err != nil {
		return nil, &usageError{err}
	}
	if err := c.Discover(ctx); err != nil {
		return nil, errors.Join(describeTimeout(err), c.Close())
	}
	return c, nil
}

// describeTimeout replaces context.DeadlineExceeded by a readable error.
func describeTimeout(err error) error {
	if err == context.DeadlineExceeded {
		return errors.New("no store has responded in time")
	}
	return err
}

// While `raftplay serve` runs a cluster, a file contains its endpoints, so that `ctl` and `bench` on the same machine can
// find it. If several clusters run, the file contains the endpoints of the last one that was started.

// endpointsRecord is the content of the file.
type endpointsRecord struct {
	PID       int      `json:"pid"`
	Endpoints []string `json:"endpoints"`
}

const endpointsFileBytesMax = 64 << 10

func endpointsFile() (string, error) {
	folder, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("without a home folder, a cluster on this machine is only found with --endpoints: %w", err)
	}
	return filepath.Join(folder, "raftplay", "endpoints"), nil
}

// writeEndpoints writes the file. The returned function removes it, unless another process has replaced it.
func writeEndpoints(endpoints []string) (remove func() error, err error) {
	name, err := endpointsFile()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(endpointsRecord{PID: os.Getpid(), Endpoints: endpoints})
	if err != nil {
		return nil, err
	}
	// A user whose home folder is missing, such as that of a service, is not meant to have one.
	if home, err := os.UserHomeDir(); err == nil && !exists(home) && strings.HasPrefix(name, filepath.Clean(home)+string(filepath.Separator)) {
		return nil, fmt.Errorf("the home folder %s does not exist", home)
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return nil, fmt.Errorf("write the endpoints for `raftplay ctl`: %w", err)
	}
	draft := fmt.Sprintf("%s.%d", name, os.Getpid())
	defer os.Remove(draft)
	if err := os.WriteFile(draft, append(text, '\n'), 0o600); err != nil {
		return nil, fmt.Errorf("write the endpoints for `raftplay ctl`: %w", err)
	}
	if err := os.Rename(draft, name); err != nil {
		return nil, fmt.Errorf("write the endpoints for `raftplay ctl`: %w", err)
	}
	return func() error {
		if note, err := readEndpointsFile(name); err == nil && note.PID == os.Getpid() {
			_ = os.Remove(name) // If it stays, readEndpoints ignores it.
		}
		return nil
	}, nil
}

// readEndpoints returns the endpoints of the cluster that runs on this machine. It ignores a file whose process has ended.
func readEndpoints() ([]string, error) {
	name, err := endpointsFile()
	if err != nil {
		return nil, err
	}
	note, err := readEndpointsFile(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, errors.New("there is no cluster on this machine: start one with `raftplay serve`, or set --endpoints")
	case errors.As(err, new(*fs.PathError)):
		return nil, fmt.Errorf("a cluster on this machine is only found with --endpoints: %w", err)
	case err != nil:
		return nil, err
	case !isRunning(note.PID):
		return nil, errors.New("the last cluster on this machine has ended: start one with `raftplay serve`, or set --endpoints")
	}
	return note.Endpoints, nil
}

func readEndpointsFile(name string) (*endpointsRecord, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if info.Size() > endpointsFileBytesMax {
		return nil, fmt.Errorf("%s is too large for a list of endpoints: remove it, or set --endpoints", name)
	}
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	note := &endpointsRecord{}
	if err := json.Unmarshal(text, note); err != nil || note.PID < 1 || len(note.Endpoints) == 0 {
		return nil, fmt.Errorf("%s is not a list of endpoints: remove it, or set --endpoints", name)
	}
	return note, nil
}

// isRunning reports whether a process exists. It returns true if the system does not allow to check.
func isRunning(pid int) bool {
	process, err := os.FindProcess(pid)
	if err != nil {
		return false
	}
	defer func() { _ = process.Release() }()
	return !errors.Is(process.Signal(syscall.Signal(0)), os.ErrProcessDone)
}
