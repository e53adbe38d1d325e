package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/server/client"
)

// ctl holds the flags that all subcommands of `raftplay ctl` share.
type ctl struct {
	connectFlags
	json   bool
	hex    bool
	base64 bool
	// endless means that the command may take as long as it needs, unless --timeout is set.
	endless bool
}

func (p *Program) ctlCommand() *cobra.Command {
	o := &ctl{}
	command := &cobra.Command{
		Use:   "ctl",
		Short: "Read and write the data of a live cluster, and administer it",
		Long: "ctl sends one command to a live cluster. It finds the region and its leader, and retries until --timeout. A write is\n" +
			"applied only once, no matter how often it was sent.\n\n" +
			"Keys and values are printed as a shell reads them: Oslo, 'New York', $'two\\nlines'. Only `get` prints the bytes themselves,\n" +
			"unless it prints to a terminal. A shell cannot pass zero bytes, so ctl itself reads an argument such as \"$'a\\x00b'\".\n\n" +
			"Exit codes: 0 if the command was executed; 1 if it failed or if its outcome is unknown, which the error says; 2 if the\n" +
			"input is invalid.",
		Example: "  raftplay ctl put greeting hello\n" +
			"  raftplay ctl get greeting\n" +
			"  raftplay ctl scan --limit 10\n" +
			"  raftplay ctl split m                  # split the region at key m\n" +
			"  raftplay ctl transfer 2               # make store 2 the leader\n" +
			"  raftplay ctl replace 3 --with 4       # move all regions from store 3 to store 4\n" +
			"  raftplay ctl status --endpoints 10.0.0.1:7000,10.0.0.2:7000",
		Args: cobra.NoArgs,
		RunE: showHelp,
	}
	flags := command.PersistentFlags()
	o.addFlags(command)
	flags.BoolVar(&o.json, "json", false, "print the result as one line of JSON")
	flags.BoolVar(&o.hex, "hex", false, "read and print keys and values in hexadecimal")
	flags.BoolVar(&o.base64, "base64", false, "read and print keys and values in base64")
	command.MarkFlagsMutuallyExclusive("hex", "base64")
	command.AddCommand(
		p.ctlGet(o), p.ctlPut(o), p.ctlDelete(o), p.ctlSeek(o), p.ctlScan(o),
		p.ctlSplit(o), p.ctlPeer(o), p.ctlReplace(o), p.ctlTransfer(o), p.ctlCompact(o), p.ctlStatus(o), p.ctlHealth(o),
		p.ctlExport(o), p.ctlImport(o))
	return command
}

// acceptDashes lets keys and values of `raftplay ctl` begin with a dash, such as -5, without a preceding --. It moves the arguments of the
// subcommand behind a -- if one of them looks like an unknown flag with a single dash. No flag but -h has a short form.
func acceptDashes(root *cobra.Command, args []string) ([]string, error) {
	command, rest, err := root.Find(args)
	if err != nil || command.HasSubCommands() || command.Parent() == nil || !strings.HasPrefix(command.CommandPath(), "raftplay ctl ") {
		return args, nil // cobra reports the error
	}
	flags, arguments, dashes := []string{}, []string{}, false
	command.InheritedFlags() // merges the flags of the parents into Flags
	for len(rest) > 0 {
		word := rest[0]
		rest = rest[1:]
		name, _, hasValue := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		switch {
		case word == "--":
			arguments, rest = append(arguments, rest...), nil
		case strings.HasPrefix(word, "--"):
			flag := command.Flags().Lookup(name)
			if flag == nil && name != "help" {
				return nil, fmt.Errorf("unknown flag: --%s; if it is a key or value, put -- before the arguments, as in `%s -- %s`; see `%s --help`",
					name, command.CommandPath(), word, command.CommandPath())
			}
			if flags = append(flags, word); flag != nil && !hasValue && flag.NoOptDefVal == "" && len(rest) > 0 {
				flags, rest = append(flags, rest[0]), rest[1:]
			}
		case len(word) > 1 && word[0] == '-' && word != "-h":
			if command.Flags().Lookup(strings.TrimPrefix(name, "-")) != nil {
				return nil, fmt.Errorf("flags begin with two dashes: -%s; if %s is a key or value, put -- before the arguments, as in `%s -- %s`",
					word, word, command.CommandPath(), word)
			}
			arguments, dashes = append(arguments, word), true
		case word == "-h":
			return args, nil
		default:
			arguments = append(arguments, word)
		}
	}
	if !dashes {
		return args, nil
	}
	path := strings.Fields(command.CommandPath())[1:]
	return slices.Concat(path, flags, []string{"--"}, arguments), nil
}

// ctlJob is the work of a subcommand with a client that is connected.
type ctlJob func(ctx context.Context, c *client.Client) error

// runJob schedules the work of a subcommand.
func (p *Program) runJob(o *ctl, job ctlJob) error {
	if err := o.check(); err != nil {
		return err
	}
	p.job = func(ctx context.Context) error {
		if !o.endless {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, o.timeout)
			defer cancel()
		}
		c, err := o.open(ctx, p.Stderr)
		if err != nil {
			return err
		}
		return errors.Join(job(ctx, c), c.Close())
	}
	return nil
}

// printResult prints a result as one line of JSON, or with the given function.
func (p *Program) printResult(o *ctl, result any, print func(out io.Writer)) error {
	if o.json {
		return json.NewEncoder(p.Stdout).Encode(result)
	}
	print(p.Stdout)
	return nil
}

// runInRegion schedules work that concerns one region: the named one, or the only one.
func (p *Program) runInRegion(o *ctl, named *uint64, job func(ctx context.Context, c *client.Client, regionID uint64) error) error {
	return p.runJob(o, func(ctx context.Context, c *client.Client) error {
		id, err := onlyRegion(ctx, c, *named)
		if err != nil {
			return err
		}
		return job(ctx, c, id)
	})
}

func addRegionFlag(command *cobra.Command, regionID *uint64) {
	command.Flags().Uint64Var(regionID, "region", 0, "`ID` of the region; required if there are several")
}

// onlyRegion returns the named region, or the only one of the cluster if none is named.
func onlyRegion(ctx context.Context, c *client.Client, named uint64) (uint64, error) {
	if named != 0 {
		return named, nil
	}
	regions, err := c.Regions(ctx)
	if err != nil {
		return 0, err
	}
	if len(regions) != 1 {
		return 0, &usageError{fmt.Errorf("the cluster has %d regions: select one with --region", len(regions))}
	}
	return regions[0].Region.GetId(), nil
}

const pollEvery = 20 * time.Millisecond

// valueBytesMax is also the limit of the stores.
const valueBytesMax = 1 << 20

func (o *ctl) key(argument string) ([]byte, error) {
	if argument == "" {
		return nil, errors.New("the key is empty")
	}
	return o.bytes("key", argument)
}

// value decodes a value given as an argument. For "-" it returns standard input unchanged.
func (o *ctl) value(argument string, stdin io.Reader) ([]byte, error) {
	if argument != "-" {
		return o.bytes("value", argument)
	}
	value, err := io.ReadAll(io.LimitReader(stdin, valueBytesMax+1))
	if err != nil {
		return nil, fmt.Errorf("cannot read the value from standard input: %w", err)
	}
	if len(value) > valueBytesMax {
		return nil, fmt.Errorf("the value on standard input has more than %d bytes, the most", valueBytesMax)
	}
	return value, nil
}
