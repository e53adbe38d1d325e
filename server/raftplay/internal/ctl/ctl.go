// Package ctl is `raftplay ctl`, which reads, writes and administers a live cluster through server/client.
//
// To add a subcommand, write a method like [ctl.deleteCommand], and add it to the list in [Command]. Its RunE checks the arguments and
// passes the work to [ctl.run], which connects to the cluster. The work ends with [ctl.printf] or [ctl.print], which take care of --json.
// Each subcommand also needs a line with --json in commandLines (server/raftplay/promises_probes_test.go), so that the next
// release records it.
//
//	keys.go      get, put, delete, seek and scan
//	admin.go     split, peer, transfer and compact
//	replace.go   replace
//	balance.go   balance
//	repair.go    repair
//	status.go    status, health and ok-to-stop
//	events.go    events
//	backup.go    export and import
//	encoding.go  keys and values in arguments and output
package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/internal/text/usertext"
	"raftplay/server/client"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/connect"
)

// ctl is the program and the flags that all subcommands share.
type ctl struct {
	*cli.Program
	connect.Flags
	json   bool
	hex    bool
	base64 bool
	// regionID is 0 unless the subcommand has --region, and that is set.
	regionID uint64
	// read is the value of --read, if the subcommand has that.
	read string
	// endless means that the command may take as long as it needs, unless --timeout is set.
	endless bool
	// failed returns the state that --json prints if the work has failed without a result. It is nil if a failure is not a state.
	failed func(error) any
}

// Command returns `raftplay ctl`.
func Command(p *cli.Program) *cobra.Command {
	o := &ctl{Program: p}
	command := cli.Group(&cobra.Command{
		Use:   "ctl",
		Short: "Read and write the data of a live cluster, and administer it",
		Long: "ctl sends one command to a live cluster. It finds the region and its leader, and retries until --timeout. A write is\n" +
			"applied only once, no matter how often it was sent. If no store answers at first, ctl fails without a retry.\n\n" +
			"Keys and values are printed as a shell reads them: Oslo, 'New York', $'two\\nlines'. Only `get` prints the bytes themselves,\n" +
			"unless it prints to a terminal. A shell cannot pass zero bytes, so ctl itself reads an argument such as \"$'a\\x00b'\".\n\n" +
			"Exit codes: 0 on success; 1 if the command failed, if its outcome is unknown, or if its result is negative, such as a\n" +
			"missing key or an unmet condition of `put`; 2 if the input is invalid.",
		Example: "  raftplay ctl put greeting hello\n" +
			"  raftplay ctl get greeting\n" +
			"  raftplay ctl scan --limit 10\n" +
			"  raftplay ctl split m                  # split the region at key m\n" +
			"  raftplay ctl transfer 2               # make store 2 the leader\n" +
			"  raftplay ctl replace 3 --with 4       # move all regions from store 3 to store 4\n" +
			"  raftplay ctl balance                  # spread replicas and leaders over the stores\n" +
			"  raftplay ctl status --endpoints 10.0.0.1:7000,10.0.0.2:7000",
	},
		o.getCommand(), o.putCommand(), o.deleteCommand(), o.seekCommand(), o.scanCommand(),
		o.splitCommand(), o.peerCommand(), o.transferCommand(), o.compactCommand(), o.replaceCommand(), o.balanceCommand(),
		o.statusCommand(), o.healthCommand(), o.okToStopCommand(), o.eventsCommand(), o.exportCommand(), o.importCommand(), o.repairCommand(),
	)
	flags := command.PersistentFlags()
	o.AddTo(command)
	flags.BoolVar(&o.json, "json", false, "print the result as one line of JSON")
	flags.BoolVar(&o.hex, "hex", false, "read and print keys and values in hexadecimal")
	flags.BoolVar(&o.base64, "base64", false, "read and print keys and values in base64")
	command.MarkFlagsMutuallyExclusive("hex", "base64")
	return command
}

// run checks the shared flags, and schedules the work of a subcommand with a client that is connected.
func (o *ctl) run(work func(ctx context.Context, c *client.Client) error) error {
	if err := o.Check(); err != nil {
		return err
	}
	return o.Schedule(func(ctx context.Context) error {
		if !o.endless {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, o.Timeout)
			defer cancel()
		}
		c, err := o.Open(ctx, o.Stderr)
		if err == nil {
			err = errors.Join(work(ctx, c), c.Close())
		}
		if o.failed != nil && cli.ExitCode(err) == cli.ExitFailed && !errors.Is(err, cli.ErrPrinted) {
			o.printState(o.failed(err))
		} else if errors.As(err, new(*client.UnknownOutcome)) {
			o.printState(map[string]string{"outcome": "unknown", "reason": err.Error()})
		}
		return err
	})
}

// printState prints a negative result with --json. People read it in the command's error.
func (o *ctl) printState(result any) { _ = o.print(result, func(io.Writer) {}) }

// print prints a result as one line of JSON, or with the given function.
func (o *ctl) print(result any, forPeople func(out io.Writer)) error {
	if o.json {
		return usertext.WriteJSON(o.Stdout, result)
	}
	var text strings.Builder
	forPeople(&text)
	_, err := io.WriteString(o.Stdout, usertext.TerminalLines(text.String()))
	return err
}

// printf prints a result as one line of JSON, or else a line of text.
func (o *ctl) printf(result any, format string, values ...any) error {
	return o.print(result, func(out io.Writer) { fmt.Fprintln(out, fmt.Sprintf(format, values...)) })
}

// runInRegion is run for work that concerns one region: that of --region, or the only one.
func (o *ctl) runInRegion(work func(ctx context.Context, c *client.Client, regionID uint64) error) error {
	return o.run(func(ctx context.Context, c *client.Client) error {
		if o.regionID != 0 {
			return work(ctx, c, o.regionID)
		}
		regions, err := c.Regions(ctx)
		if err != nil {
			return err
		}
		if len(regions) != 1 {
			return cli.Usagef("the cluster has %d regions: select one with --region", len(regions))
		}
		return work(ctx, c, regions[0].Region.GetId())
	})
}

// withRegionFlag adds --region to a subcommand that calls runInRegion.
func (o *ctl) withRegionFlag(command *cobra.Command) *cobra.Command {
	command.Flags().Uint64Var(&o.regionID, "region", 0, "`ID` of the region; required if there are several")
	return command
}
