package main

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"raftplay/server/auth"
	"raftplay/server/cluster"
	"raftplay/server/transport"
)

const configFlag = "config"

// withSettings allows a command's flags to be set by environment variables (RAFTPLAY_DATA_DIR for --data-dir) and by a YAML
// file. A flag takes precedence over a variable, and a variable over the file.
func (p *Program) withSettings(command *cobra.Command) {
	command.Flags().String(configFlag, "", "YAML `file` with settings, named like these flags")
	command.Long += "\n\nEach flag can also be set by an environment variable, such as RAFTPLAY_DATA_DIR for --data-dir, or in a YAML file\n" +
		"(--config). A flag takes precedence over a variable, and a variable over the file."
	run := command.RunE
	command.RunE = func(c *cobra.Command, args []string) error {
		if err := fillFlags(c.Flags(), os.LookupEnv); err != nil {
			return err
		}
		return run(c, args)
	}
}

// fillFlags sets the flags that are not on the command line.
func fillFlags(flags *pflag.FlagSet, lookup func(name string) (string, bool)) error {
	given := map[string]bool{}
	flags.Visit(func(f *pflag.Flag) { given[f.Name] = true })
	if err := fillFromEnvironment(flags, given, lookup); err != nil {
		return err
	}
	file := flags.Lookup(configFlag).Value.String()
	if file == "" {
		return nil
	}
	settings, err := readSettings(file)
	if err != nil {
		return err
	}
	for _, s := range settings {
		f := flags.Lookup(s.name)
		if f == nil || s.name == configFlag || s.name == "help" {
			return fmt.Errorf("%s: there is no setting %.60q; this command has %s", file, s.name, settingNames(flags))
		}
		if given[s.name] {
			continue
		}
		if err := applySetting(f, s); err != nil {
			return fmt.Errorf("%s: %s: %w", file, s.name, err)
		}
	}
	return nil
}

func fillFromEnvironment(flags *pflag.FlagSet, given map[string]bool, lookup func(name string) (string, bool)) error {
	var broken error
	flags.VisitAll(func(f *pflag.Flag) {
		variable := "RAFTPLAY_" + strings.ToUpper(strings.ReplaceAll(f.Name, "-", "_"))
		value, set := lookup(variable)
		if broken != nil || given[f.Name] || !set || f.Name == "help" {
			return
		}
		if err := setFlag(f, value); err != nil {
			broken = fmt.Errorf("%s: %w", variable, err)
			return
		}
		given[f.Name] = true
	})
	return broken
}

// setFlag is FlagSet.Set for a value that is not from the command line, so its error does not name the flag.
func setFlag(f *pflag.Flag, value string) error {
	f.Changed = true
	if err := f.Value.Set(value); err != nil {
		return fmt.Errorf("invalid argument %.80q: %w", value, err)
	}
	return nil
}

// applySetting sets a flag to a value of the file.
func applySetting(f *pflag.Flag, s setting) error {
	values := []string{strings.Join(s.items, ",")}
	if f.Value.Type() == "stringArray" { // whose items may contain commas
		values = s.items
	}
	for _, value := range values {
		err := setFlag(f, value)
		if err != nil && strings.Contains(f.Value.Type(), "int") && s.converted != "" && setFlag(f, s.converted) == nil {
			continue // a whole number such as 15.0
		} else if err != nil {
			return err
		}
	}
	if typed, ok := f.Value.(*typedValue); ok && s.converted != "" {
		typed.literal = s.converted
	}
	return nil
}

func settingNames(flags *pflag.FlagSet) string {
	var all []string
	flags.VisitAll(func(f *pflag.Flag) {
		if f.Name != configFlag && f.Name != "help" {
			all = append(all, f.Name)
		}
	})
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func addTimingFlags(flags *pflag.FlagSet, t *cluster.Timing) {
	flags.DurationVar(&t.BaseTick, "tick", 100*time.Millisecond, "length of a tick")
	flags.IntVar(&t.HeartbeatTicks, "heartbeat-ticks", 3, "`ticks` between two heartbeats of a leader")
	flags.IntVar(&t.ElectionTicks, "election-ticks", 15, "minimum election timeout in `ticks`")
}

// checkTiming names the flags that are wrong.
func checkTiming(t cluster.Timing) error {
	if err := (cluster.Timing{BaseTick: t.BaseTick}).Check(); err != nil {
		return fmt.Errorf("--tick: %w", err)
	}
	if err := t.Check(); err != nil {
		return fmt.Errorf("--heartbeat-ticks and --election-ticks: %w", err)
	}
	return nil
}

// tlsFlags holds the flags with the TLS files for connections to stores.
type tlsFlags struct{ files transport.TLSFiles }

// addFlags adds the flags. The help texts for --tls-ca and --tls-cert differ between commands.
func (t *tlsFlags) addFlags(flags *pflag.FlagSet, authorities, certificate string) {
	flags.StringVar(&t.files.CA, "tls-ca", "", authorities)
	flags.StringVar(&t.files.Cert, "tls-cert", "", certificate)
	flags.StringVar(&t.files.Key, "tls-key", "", "`file` with the private key of --tls-cert")
}

func (t *tlsFlags) set() bool { return t.files != transport.TLSFiles{} }

// tokenFlags holds the flags with the files of the viewer's and the operator's token.
type tokenFlags struct{ viewerFile, operatorFile string }

func (t *tokenFlags) addFlags(flags *pflag.FlagSet) {
	flags.StringVar(&t.viewerFile, "viewer-token-file", "", "`file` with the tokens that allow to watch the cluster, one per line")
	flags.StringVar(&t.operatorFile, "operator-token-file", "", "`file` with the tokens that also allow to send commands, one per line")
}

// read returns the tokens in the files. They are read again when the files change.
func (t *tokenFlags) read(log *slog.Logger) (*auth.Tokens, error) {
	tokens, err := auth.ReadFiles(t.viewerFile, t.operatorFile, log.Warn)
	if err != nil {
		return nil, &usageError{err}
	}
	return tokens, nil
}

func logLevel(name string) (slog.Level, error) {
	var level slog.Level
	if err := level.UnmarshalText([]byte(name)); err != nil || strings.ContainsAny(name, "+-") {
		return 0, fmt.Errorf("--log-level must be debug, info, warn or error, not %q", name)
	}
	return level, nil
}

func (p *Program) logger(level string) *slog.Logger {
	l, _ := logLevel(level)
	return slog.New(slog.NewTextHandler(p.Stderr, &slog.HandlerOptions{Level: l}))
}
