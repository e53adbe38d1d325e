// Command raftplay is the playground in one binary. `raftplay serve` serves the page and a live cluster, `raftplay sim` runs
// simulated clusters on the command line, and the other commands run and operate live clusters.
//
// Each family of commands is a package in internal, and no family imports another. To add a command, write a function like
// cert.Command and add it to commands. The package cli says how a command is built.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/inconshreveable/mousetrap"
	"github.com/spf13/cobra"
	"google.golang.org/grpc/grpclog"

	"raftplay/core"
	"raftplay/internal/files/output"
	"raftplay/server/raftplay/internal/bench"
	"raftplay/server/raftplay/internal/cert"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/ctl"
	"raftplay/server/raftplay/internal/explain"
	"raftplay/server/raftplay/internal/serve"
	"raftplay/server/raftplay/internal/sim"
	"raftplay/server/raftplay/internal/site"
	"raftplay/server/raftplay/internal/store"
	"raftplay/server/raftplay/internal/test"
	"raftplay/server/raftplay/internal/trace"
	"raftplay/static"
)

var commands = []cli.Command{
	bench.Command, cert.Command, ctl.Command, explain.Command, serve.Command, sim.Command, site.Command,
	store.Command, store.RecoverCommand, trace.Command,
	testPage.Command, testPage.LabCommand,
}

var testPage = test.Page{URL: "http://" + serve.ListenDefault + "/", Show: serve.Recording}

// commit is the one that this program was built from. The Makefile sets it.
var commit = "unknown"

func main() { os.Exit(untilSignal(static.FS())) }

func root(p *cli.Program) *cobra.Command {
	root := p.Root(commands...)
	root.Short = "A playground for Raft with real stores, simulated or live"
	root.Long = "raftplay runs clusters of real Raft stores, either simulated on virtual time or live with disks and sockets.\n\n" +
		"`raftplay serve` shows both kinds in a browser. `raftplay store` runs one store of a live cluster, and `raftplay ctl`\n" +
		"reads and writes the data of a cluster. `raftplay sim run` runs a simulated cluster and prints what happened."
	root.Example = "  raftplay serve --open\n  raftplay ctl put city Oslo\n  raftplay sim run --seed 7 --for 60s"
	// cobra's own flag needs a template for this text. With text/template, the linker keeps every exported method: several megabytes.
	wantsVersion := root.Flags().BoolP("version", "v", false, "version for raftplay")
	root.RunE = func(command *cobra.Command, _ []string) error {
		if !*wantsVersion {
			return command.Help()
		}
		_, err := fmt.Fprintf(command.OutOrStdout(), "raftplay %s\ncommit %s\n", core.Version, commit)
		return err
	}
	return root
}

// untilSignal runs the program with the arguments and output of the process, until it is done or gets a signal.
func untilSignal(page fs.FS) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // so that a second signal ends the program at once
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	p := &cli.Program{Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, Site: page}
	flush := func() {}
	defer func() { flush() }()
	p.BeforeServing = func() { flush = becomeDaemon(p, hangUp) }
	if mousetrap.StartedByExplorer() {
		return executeInOwnWindow(ctx, p, os.Args[1:])
	}
	return p.Execute(ctx, root(p), os.Args[1:])
}

// flushWait is how long a server that ends waits for the reader of each output.
const flushWait = time.Second

// becomeDaemon prepares the process for a command that runs until it is stopped. From now on, nothing that happens to its output ends
// or delays it, and SIGHUP calls stop. The returned function must be called after the last output.
func becomeDaemon(p *cli.Program, stop func()) (flush func()) {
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

func init() { cobra.MousetrapHelpText = "" } // which would tell those who double-click to use a terminal

// executeInOwnWindow runs the program after a double click on Windows, in a console that closes when the program ends. Without arguments, it
// shows the page.
func executeInOwnWindow(ctx context.Context, p *cli.Program, args []string) int {
	if len(args) == 0 {
		args = serveArgs(serve.ListenDefault)
		p.Hint = "close this window to stop raftplay\n"
	}
	code := p.Execute(ctx, root(p), args)
	if code != cli.ExitFine && ctx.Err() == nil {
		fmt.Fprintln(p.Stderr, "Press Enter to close this window.")
		_, _ = bufio.NewReader(p.Stdin).ReadString('\n')
	}
	return code
}

// serveArgs returns the arguments for those who cannot type any. It prefers the usual address, because browsers keep finished lessons
// for each address.
func serveArgs(usual string) []string {
	listener, err := net.Listen("tcp", usual)
	if err != nil {
		return []string{"serve", "--open", "--listen", "127.0.0.1:0"}
	}
	_ = listener.Close()
	return []string{"serve", "--open"}
}
