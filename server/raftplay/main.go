// Command raftplay is the playground in one binary. `raftplay serve` serves the page and a live cluster, `raftplay sim` runs
// simulated clusters on the command line, and the other commands run and operate live clusters.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/inconshreveable/mousetrap"
	"github.com/spf13/cobra"

	"raftplay/core"
	"raftplay/server/connlimit"
	"raftplay/server/web"
	"raftplay/static"
)

// Exit codes.
const (
	exitFine   = 0
	exitFailed = 1 // The command failed, or a run violated an invariant.
	exitUsage  = 2 // Invalid usage or input. Nothing was done.
)

func main() { os.Exit(untilSignal(static.FS())) }

// commit is the one that this program was built from. The Makefile sets it.
var commit = "unknown"

// untilSignal runs the program with the arguments and output of the process, until it is done or gets a signal.
func untilSignal(page fs.FS) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // so that a second signal ends the program at once
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	p := &Program{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Site: page}
	flush := func() {}
	defer func() { flush() }()
	p.beforeServing = func() { flush = p.becomeDaemon(hangUp) }
	if mousetrap.StartedByExplorer() {
		return executeInOwnWindow(ctx, p, os.Args[1:])
	}
	return execute(ctx, p, os.Args[1:])
}

// execute runs the program until it is done or ctx is canceled, and returns the exit code.
func execute(ctx context.Context, p *Program, args []string) int {
	err := p.ParseFlags(args)
	if err == nil {
		err = p.Run(ctx)
	}
	if err == nil {
		err = p.Wait(ctx)
	}
	err = errors.Join(err, p.Close())
	return report(p.Stderr, err)
}

func report(stderr io.Writer, err error) int {
	if err == nil {
		return exitFine
	}
	if errors.Is(err, errPrinted) {
		return exitFailed
	}
	fmt.Fprintf(stderr, "raftplay: %v\n", err)
	if errors.As(err, new(*usageError)) {
		return exitUsage
	}
	return exitFailed
}

// errPrinted is the error of a command that failed and has printed the reason as its result.
var errPrinted = errors.New("the command has failed")

// usageError is an error that the user can correct, such as a wrong flag or an invalid file.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }

func (e *usageError) Unwrap() error { return e.err }

// Program is one invocation of raftplay. ParseFlags parses the command line, Run executes the command, Wait waits for a
// server to end, and Close stops it. Tests use it to run commands in their own process.
type Program struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Site           fs.FS

	// beforeServing is called by the commands that run until they are stopped. It is nil in a process that is not the program's own.
	beforeServing func()

	job    func(ctx context.Context) error
	server *web.Server
	// closers stop what Run has started, in reverse order. failed delivers the error of a server that has ended by itself.
	closers []func(ctx context.Context) error
	failed  chan error
	// endpoints are the addresses of the cluster that is shown, separated by commas.
	endpoints string
	// notes are the lines that `raftplay serve` prints about the cluster.
	notes string
}

// closeTimeout is how long Close may take.
const closeTimeout = 15 * time.Second

// ParseFlags parses the command line. It prints help, the version and shell completion itself; Run then does nothing.
func (p *Program) ParseFlags(args []string) error {
	root := p.command()
	root.SetOut(p.Stdout)
	root.SetErr(p.Stderr)
	args, err := joinLists(root, args)
	if err == nil {
		args, err = acceptDashes(root, args)
	}
	if err != nil {
		return &usageError{err}
	}
	root.SetArgs(args)
	if command, err := root.ExecuteC(); err != nil {
		return &usageError{fmt.Errorf("%w; see `%s --help`", withoutCredentials(err), command.CommandPath())}
	}
	return nil
}

// showHelp runs commands that only have subcommands.
func showHelp(command *cobra.Command, _ []string) error { return command.Help() }

// Run executes the command. When it returns, servers have been started.
func (p *Program) Run(ctx context.Context) error {
	if p.job == nil {
		return nil
	}
	return p.job(ctx)
}

// runServer makes start the job of a command that runs until it is stopped, which may happen while it starts.
func (p *Program) runServer(start func(ctx context.Context) error) {
	p.job = func(ctx context.Context) error {
		if p.beforeServing != nil {
			p.beforeServing()
		}
		if err := start(ctx); ctx.Err() == nil || !errors.Is(err, ctx.Err()) {
			return err
		}
		return nil
	}
}

// Wait returns when ctx is done or a server has failed, or immediately if there is no server.
func (p *Program) Wait(ctx context.Context) error {
	if len(p.closers) == 0 {
		return nil
	}
	select {
	case <-ctx.Done():
		return nil
	case err := <-p.failed:
		return err
	}
}

// Close stops what Run has started. Servers finish the responses in progress.
func (p *Program) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	var err error
	for _, end := range slices.Backward(p.closers) {
		err = errors.Join(err, end(ctx))
	}
	p.closers = nil
	return err
}

// failWith makes Wait return the error of a server that has ended by itself. wait returns it, or nil if the server was stopped.
func (p *Program) failWith(wait func() error) {
	if p.failed == nil {
		p.failed = make(chan error, 1)
	}
	failed := p.failed
	go func() {
		if err := wait(); err != nil {
			select {
			case failed <- err:
			default:
			}
		}
	}()
}

// listenHTTP opens the port that a flag names.
func (p *Program) listenHTTP(ctx context.Context, flag, address string) (net.Listener, error) {
	if err := p.awaitName(ctx, flag, address); err != nil {
		return nil, err
	}
	listener, err := web.Listen(address)
	if err != nil {
		return nil, &usageError{fmt.Errorf("%s: %w", flag, err)}
	}
	// Once the port is served, it has been closed before.
	p.closers = append(p.closers, func(context.Context) error { _ = listener.Close(); return nil })
	return listener, nil
}

// serveHTTP serves on one port. Unless options say otherwise, half of the port's share of connections may come from one address.
func (p *Program) serveHTTP(listener net.Listener, handler http.Handler, files connlimit.Shares, options web.ServerOptions) {
	options.ConnectionsMax = files.ConnectionsMax
	options.ConnectionsPerAddressMax = cmp.Or(options.ConnectionsPerAddressMax, files.ConnectionsMax/2)
	server := web.Serve(listener, handler, options)
	p.server = server
	p.closers = append(p.closers, func(context.Context) error { return server.Close() })
	p.failWith(func() error { return <-server.Failed() })
}

func (p *Program) command() *cobra.Command {
	root := &cobra.Command{
		Use:   "raftplay",
		Short: "A playground for Raft with real stores, simulated or live",
		Long: "raftplay runs clusters of real Raft stores, either simulated on virtual time or live with disks and sockets.\n\n" +
			"`raftplay serve` shows both kinds in a browser. `raftplay store` runs one store of a live cluster, and `raftplay ctl`\n" +
			"reads and writes the data of a cluster. `raftplay sim run` runs a simulated cluster and prints what happened.",
		Example:       "  raftplay serve --open\n  raftplay ctl put city Oslo\n  raftplay sim run --seed 7 --for 60s",
		Version:       core.Version,
		Args:          cobra.NoArgs,
		RunE:          showHelp,
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	root.SetVersionTemplate("raftplay {{.Version}}\ncommit " + commit + "\n")
	root.AddCommand(
		p.serveCommand(), p.storeCommand(&storeOptions{}), p.ctlCommand(), p.benchCommand(), p.traceCommand(), p.explainCommand(), p.certCommand(), p.simCommand(),
		p.recoverCommand(), p.siteCommand())
	acceptTypedValues(root)
	return root
}
