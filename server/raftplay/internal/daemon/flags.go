package daemon

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/server/cluster"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/transport"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/settings"
)

// Flags are those that `raftplay serve` and `raftplay store` both have. Each command adds the ones whose help differs.
type Flags struct {
	DataDir DataDir
	// TLS has the files for connections to stores.
	TLS             transport.TLSFiles
	Timing          cluster.Timing
	Insecure, Pprof bool

	viewerFile, operatorFile string
	levelName                string
	level                    slog.Level // set by CheckLogLevel
}

// AddTo adds the flags whose help is the same. All flags of the command can then be set by variables and by a settings file.
func (f *Flags) AddTo(command *cobra.Command, logLevel string) {
	flags := command.Flags()
	flags.StringVar(&f.TLS.Key, "tls-key", "", "`file` with the private key of --tls-cert")
	flags.StringVar(&f.viewerFile, "viewer-token-file", "", "`file` with the tokens that allow to watch the cluster, one per line")
	flags.StringVar(&f.operatorFile, "operator-token-file", "", "`file` with the tokens that also allow to send commands, one per line")
	flags.StringVar(&f.levelName, "log-level", logLevel, "minimum `level` of log messages: debug, info, warn or error")
	flags.DurationVar(&f.Timing.BaseTick, "tick", 100*time.Millisecond, "length of a tick")
	flags.IntVar(&f.Timing.HeartbeatTicks, "heartbeat-ticks", 3, "`ticks` between two heartbeats of a leader")
	flags.IntVar(&f.Timing.ElectionTicks, "election-ticks", 15, "minimum election timeout in `ticks`")
	settings.Allow(command)
}

// CheckLogLevel reads --log-level. It must be called before Schedule.
func (f *Flags) CheckLogLevel() error {
	if err := f.level.UnmarshalText([]byte(f.levelName)); err != nil || strings.ContainsAny(f.levelName, "+-") {
		return fmt.Errorf("--log-level must be debug, info, warn or error, not %q", f.levelName)
	}
	return nil
}

// CheckTiming names the flags that are wrong.
func (f *Flags) CheckTiming() error {
	if err := (cluster.Timing{BaseTick: f.Timing.BaseTick}).Check(); err != nil {
		return fmt.Errorf("--tick: %w", err)
	}
	if err := f.Timing.Check(); err != nil {
		return fmt.Errorf("--heartbeat-ticks and --election-ticks: %w", err)
	}
	return nil
}

// HasTLS reports whether any of the files for TLS is named.
func (f *Flags) HasTLS() bool { return f.TLS != transport.TLSFiles{} }

// ReadTokens returns the tokens in the files. They are read again when the files change.
func (f *Flags) ReadTokens(log *slog.Logger) (*auth.Tokens, error) {
	tokens, err := auth.ReadFiles(f.viewerFile, f.operatorFile, log.Warn)
	return tokens, cli.Usage(err)
}

// Logger returns a log on standard error.
func Logger(p *cli.Program, level slog.Level) *slog.Logger {
	return slog.New(slog.NewTextHandler(p.Stderr, &slog.HandlerOptions{Level: level}))
}
