package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/raftplay/internal/cli"
)

// keyResult is a key and its value as --json prints them.
type keyResult struct {
	Key      string  `json:"key"`
	Found    bool    `json:"found"`
	Value    *string `json:"value,omitempty"`
	Encoding string  `json:"encoding"`
}

func (o *ctl) keyResult(key, value []byte, found bool) *keyResult {
	r := &keyResult{Found: found, Encoding: o.encodingOf(key, value)}
	r.Key = encodeAs(r.Encoding, key)
	if found {
		r.Value = new(encodeAs(r.Encoding, value))
	}
	return r
}

// readModes are the values of --read.
var readModes = []struct {
	name string
	mode raftcmdpb.ReadMode
}{
	{"read-index", raftcmdpb.ReadMode_READ_MODE_READ_INDEX},
	{"log", raftcmdpb.ReadMode_READ_MODE_LOG},
	{"lease", raftcmdpb.ReadMode_READ_MODE_LEASE},
	{"stale", raftcmdpb.ReadMode_READ_MODE_STALE},
}

// withReadFlag adds --read to a subcommand that calls readMode.
func (o *ctl) withReadFlag(command *cobra.Command) *cobra.Command {
	command.Flags().StringVar(&o.read, "read", "read-index",
		"read `mode`: read-index asks a quorum, log uses the Raft log, lease relies on the leader's clock, stale may return old data")
	return command
}

func (o *ctl) readMode() (raftcmdpb.ReadMode, error) {
	var names []string
	for _, m := range readModes {
		if m.name == o.read {
			return m.mode, nil
		}
		names = append(names, m.name)
	}
	return 0, fmt.Errorf("--read must be one of %s, not %q", strings.Join(names, ", "), o.read)
}

func (o *ctl) getCommand() *cobra.Command {
	return o.withReadFlag(&cobra.Command{
		Use:     "get KEY",
		Short:   "Print the value of a key, byte for byte unless on a terminal; the exit code is 1 if there is none",
		Example: "  raftplay ctl get greeting\n  raftplay ctl get picture > picture.png\n  raftplay ctl get greeting --read stale\n  raftplay ctl get --hex 00ff",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			mode, err := o.readMode()
			key, keyErr := o.key(args[0])
			if err := errors.Join(err, keyErr); err != nil {
				return err
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				value, found, err := c.Get(ctx, key, mode)
				if err != nil {
					return err
				}
				switch {
				case !found && !o.json:
				case o.json || o.encoding() != asText || cli.IsTerminal(o.Stdout):
					err = o.printf(o.keyResult(key, value, found), "%s", o.text(value))
				default:
					_, err = o.Stdout.Write(value) // exactly the value's bytes, for a file or another program
				}
				if err == nil && !found {
					err = fmt.Errorf("there is no key %q", args[0])
				}
				return err
			})
		},
	})
}

func (o *ctl) putCommand() *cobra.Command {
	var expected string
	var absent bool
	command := &cobra.Command{
		Use:   "put KEY VALUE",
		Short: "Set a key to a value, or to standard input if VALUE is -",
		Example: "  raftplay ctl put greeting hello\n  raftplay ctl put picture - < picture.png\n" +
			"  raftplay ctl put greeting hi --if hello    # only if the value is hello\n" +
			"  raftplay ctl put greeting hi --if-absent   # only if the key does not exist",
		Args: cobra.ExactArgs(2),
		RunE: func(command *cobra.Command, args []string) error {
			key, err := o.key(args[0])
			if err != nil {
				return err
			}
			if err := o.Check(); err != nil {
				return err
			}
			value, err := o.value(args[1])
			if err != nil {
				return err
			}
			var want []byte
			expectsValue := command.Flags().Changed("if")
			if expectsValue {
				if want, err = o.bytes("value", expected); err != nil {
					return err
				}
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				if !absent && !expectsValue {
					err = c.Put(ctx, key, value)
				} else {
					var failed *raftcmdpb.CompareFailed
					if failed, err = c.PutIf(ctx, key, value, want); err == nil && failed != nil {
						o.printState(unmetResult{keyResult: o.keyResult(key, failed.GetValue(), failed.GetFound())})
						return o.compareFailed(args[0], failed)
					}
				}
				if err != nil {
					return err
				}
				return o.printf(map[string]bool{"applied": true}, "ok")
			})
		},
	}
	command.Flags().StringVar(&expected, "if", "", "write only if the current value is `VALUE`")
	command.Flags().BoolVar(&absent, "if-absent", false, "write only if the key does not exist")
	command.MarkFlagsMutuallyExclusive("if", "if-absent")
	return command
}

// unmetResult is the output of `ctl put` with --json if its condition is not met. It has the key as it is.
type unmetResult struct {
	Applied bool `json:"applied"`
	*keyResult
}

func (o *ctl) compareFailed(key string, failed *raftcmdpb.CompareFailed) error {
	if !failed.GetFound() {
		return fmt.Errorf("nothing was written: there is no key %q", key)
	}
	const shownMax = 100
	value := raftcmdpb.Cut(encodeAs(o.encoding(), failed.GetValue()), shownMax)
	return fmt.Errorf("nothing was written: key %q has the value %q", key, value)
}

func (o *ctl) deleteCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "delete KEY",
		Short:   "Delete a key",
		Example: "  raftplay ctl delete greeting",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			key, err := o.key(args[0])
			if err != nil {
				return err
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				found, err := c.Delete(ctx, key)
				if err != nil {
					return err
				}
				text := "ok"
				if !found {
					text = "ok, there was no such key"
				}
				return o.printf(map[string]bool{"found": found}, "%s", text)
			})
		},
	}
}

func (o *ctl) seekCommand() *cobra.Command {
	return o.withReadFlag(&cobra.Command{
		Use:     "seek [KEY]",
		Short:   "Print the first key at or after KEY with its value; the exit code is 1 if there is none",
		Example: "  raftplay ctl seek user/\n  raftplay ctl seek    # the first key of all",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			mode, err := o.readMode()
			key, keyErr := o.bytes("key", strings.Join(args, ""))
			if err := errors.Join(err, keyErr); err != nil {
				return err
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				pair, err := c.Seek(ctx, key, mode)
				if err != nil {
					return err
				}
				if pair != nil || o.json {
					err = o.printf(o.keyResult(pair.GetKey(), pair.GetValue(), pair != nil), "%s  %s", o.text(pair.GetKey()), o.text(pair.GetValue()))
				}
				if err == nil && pair == nil {
					err = fmt.Errorf("there is no key at or after %q", strings.Join(args, ""))
				}
				return err
			})
		},
	})
}

// scanResult is the output of `ctl scan` with --json.
type scanResult struct {
	Pairs    []pairResult `json:"pairs"`
	More     bool         `json:"more"`
	Encoding string       `json:"encoding"`
}

type pairResult struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

const scanPairsMax = 100_000

func (o *ctl) scanCommand() *cobra.Command {
	r := client.Range{}
	command := &cobra.Command{
		Use:     "scan [START [END]]",
		Short:   "Print the keys and values from START (inclusive) to END (exclusive)",
		Example: "  raftplay ctl scan --limit 10\n  raftplay ctl scan user/ user0\n  raftplay ctl scan --reverse --limit 1    # the last key",
		Args:    cobra.MaximumNArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			mode, err := o.readMode()
			err = cmp.Or(err, cli.CheckRange("--limit", r.Limit, 1, scanPairsMax))
			for i, end := range []*[]byte{&r.Start, &r.End} {
				if err == nil && i < len(args) {
					*end, err = o.bytes("key", args[i])
				}
			}
			if err == nil && len(args) == 2 && string(r.Start) >= string(r.End) {
				err = errors.New("START must be before END")
			}
			if err != nil {
				return err
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				pairs, more, err := c.Scan(ctx, r, mode)
				if err != nil {
					return err
				}
				return o.print(o.scanResult(pairs, more), func(out io.Writer) { o.printScan(out, pairs, more) })
			})
		},
	}
	command.Flags().IntVar(&r.Limit, "limit", 100, "maximum number of keys")
	command.Flags().BoolVar(&r.Reverse, "reverse", false, "print in descending order, starting at END")
	return o.withReadFlag(command)
}

func (o *ctl) scanResult(pairs []*raftcmdpb.Pair, more bool) *scanResult {
	var all [][]byte
	for _, pair := range pairs {
		all = append(all, pair.GetKey(), pair.GetValue())
	}
	result := &scanResult{Pairs: []pairResult{}, More: more, Encoding: o.encodingOf(all...)}
	for _, pair := range pairs {
		result.Pairs = append(result.Pairs, pairResult{encodeAs(result.Encoding, pair.GetKey()), encodeAs(result.Encoding, pair.GetValue())})
	}
	return result
}

func (o *ctl) printScan(out io.Writer, pairs []*raftcmdpb.Pair, more bool) {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	for _, pair := range pairs {
		fmt.Fprintf(table, "%s\t%s\n", o.text(pair.GetKey()), o.text(pair.GetValue()))
	}
	_ = table.Flush()
	if more {
		fmt.Fprintf(out, "and more: --limit is %d\n", len(pairs))
	}
}
