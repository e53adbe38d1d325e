// Package cli is what all commands of raftplay share: the Program with its input and output, exit codes, files and progress bars.
//
// A command works in two steps. Its RunE only checks the flags and arguments, and passes the work to [Program.Schedule]. So whatever
// RunE returns is wrong usage: nothing has been done, and the error refers to --help. The work marks such errors itself, with [Usage].
package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"runtime/debug"

	"github.com/spf13/cobra"

	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/settings"
)

// Exit codes.
const (
	ExitFine   = 0
	ExitFailed = 1 // The command failed, or a run violated an invariant.
	ExitUsage  = 2 // Invalid usage or input. Nothing was done.
)

// Program is one invocation of raftplay. Tests use it to run commands in their own process.
type Program struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Args is the command line that is being executed.
	Args []string
	// Site is the built page.
	Site fs.FS
	// Hint is a line that `raftplay serve` prints below its address, or "".
	Hint string
	// BeforeServing is called by BeginServing, and may replace Stdout and Stderr. It is nil in a
	// process that is not the program's own.
	BeforeServing func()

	// job is nil until a command has accepted its flags. It stays so after help, the version and shell completion.
	job func(ctx context.Context) error
}

// Command returns a command of a program, with its flags and subcommands.
type Command func(*Program) *cobra.Command

// Root returns `raftplay` with these commands.
func (p *Program) Root(commands ...Command) *cobra.Command {
	root := Group(&cobra.Command{Use: "raftplay", SilenceErrors: true, SilenceUsage: true})
	for _, command := range commands {
		root.AddCommand(command(p))
	}
	settings.AcceptTypedValues(root)
	// cobra adds flags of its own later, and pflag would list those as --help[=true|false].
	usage := root.UsageFunc()
	root.SetUsageFunc(func(command *cobra.Command) error {
		settings.AcceptTypedValues(command)
		return usage(command)
	})
	return root
}

// Group returns a command that only has subcommands. By itself, it prints its help.
func Group(command *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	command.Args = cobra.NoArgs
	command.RunE = func(command *cobra.Command, _ []string) error { return command.Help() }
	command.AddCommand(subcommands...)
	return command
}

// Schedule sets the work of a command. It returns nil, so that RunE can end with it.
func (p *Program) Schedule(job func(ctx context.Context) error) error {
	p.job = job
	return nil
}

// Execute runs a command line until it is done or ctx is canceled, prints its error, and returns the exit code.
func (p *Program) Execute(ctx context.Context, root *cobra.Command, args []string) int {
	result := &resultWriter{to: p.Stdout}
	p.Stdout, p.Args = result, args
	err := Usage(p.parse(root, args))
	if err == nil && p.job != nil {
		err = p.job(ctx)
	}
	if err = result.outcome(err); err != nil && !errors.Is(err, ErrPrinted) {
		p.Warnf("%v", err)
	}
	return ExitCode(err)
}

func (p *Program) parse(root *cobra.Command, args []string) error {
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	if err := settings.SetArguments(root, args); err != nil {
		return err
	}
	if command, err := root.ExecuteC(); err != nil {
		return fmt.Errorf("%w; see `%s --help`", withoutCredentials(err), command.CommandPath())
	}
	return nil
}

// credentials matches the password or token of a URL, and the value of a misspelled --nats.
var credentials = regexp.MustCompile(`(://)\S*(@)|(nats=)\S+`)

// withoutCredentials is for errors that may repeat any part of the command line or of the settings.
func withoutCredentials(err error) error {
	if text := credentials.ReplaceAllString(err.Error(), "$1$3…$2"); text != err.Error() {
		return errors.New(text)
	}
	return err
}

// Warnf prints a line to standard error, after the name of the program.
func (p *Program) Warnf(format string, values ...any) {
	fmt.Fprintf(p.Stderr, "raftplay: %s\n", usertext.TerminalLines(fmt.Sprintf(format, values...)))
}

// ErrPrinted is the error of a command that failed and has printed the reason as its result.
var ErrPrinted = errors.New("the command has failed")

type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

// Usage marks an error that the user can correct, such as a wrong flag or an invalid file. It returns nil for nil.
func Usage(err error) error {
	if err == nil {
		return nil
	}
	return usageError{err}
}

// Usagef formats an error that the user can correct.
func Usagef(format string, values ...any) error { return Usage(fmt.Errorf(format, values...)) }

// ExitCode returns the exit code after an error, which may be nil.
func ExitCode(err error) int {
	switch {
	case err == nil:
		return ExitFine
	case errors.As(err, new(usageError)):
		return ExitUsage
	}
	return ExitFailed
}

// CheckRange returns an error that names the flag unless low <= value <= high.
func CheckRange[T cmp.Ordered](flag string, value, low, high T) error {
	if value < low || value > high {
		return fmt.Errorf("%s must be %v to %v, not %v", flag, low, high, value)
	}
	return nil
}

// SetGCPercent is debug.SetGCPercent, unless the user has set GOGC.
func SetGCPercent(percent int) (restore func()) {
	if os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(percent)
	return func() { debug.SetGCPercent(before) }
}
