package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"raftplay/server/client"
)

// replaceResult is the last line of `ctl replace --json`. Those before it are replaceProgressLines.
type replaceResult struct {
	Replaced uint64 `json:"replaced"`
	With     uint64 `json:"with"`
	Moved    int    `json:"moved"`
}

type replaceProgressLine struct {
	Region  uint64 `json:"region,omitempty"` // missing if the line is about the whole cluster
	Moved   int    `json:"moved"`
	Total   int    `json:"total"`
	Waiting bool   `json:"waiting"`
	Message string `json:"message"`
}

func (p *Program) ctlReplace(o *ctl) *cobra.Command {
	var with string
	command := &cobra.Command{
		Use:   "replace STORE --with STORE",
		Short: "Move all regions from a store, dead or alive, to a new one",
		Long: "replace moves the replicas of all regions from one store to another, one region after the other. The old store may be\n" +
			"down. The new one has to run, and usually has no regions yet.\n\n" +
			"A region never has fewer working voters than before. You can interrupt the command at any time; to continue, repeat it.\n" +
			"It ends when no region has a replica on the old store any more, and takes as long as it needs unless you set --timeout.",
		Example: "  raftplay ctl replace 3 --with 4",
		Args:    cobra.ExactArgs(1),
		RunE: func(command *cobra.Command, args []string) error {
			from, err := storeID(args[0])
			if err != nil {
				return err
			}
			to, err := storeID(with)
			if err != nil {
				return fmt.Errorf("--with: %w", err)
			}
			o.endless = !command.Flags().Changed("timeout")
			return p.runJob(o, func(ctx context.Context, c *client.Client) error {
				moved, err := c.ReplaceStore(ctx, from, to, func(progress client.ReplaceProgress) { p.printReplaceProgress(o, progress) })
				if errors.As(err, new(*client.InvalidReplacement)) {
					return &usageError{err}
				}
				if err != nil {
					return err
				}
				return p.printResult(o, replaceResult{Replaced: from, With: to, Moved: moved}, func(out io.Writer) {
					switch moved {
					case 0:
						fmt.Fprintf(out, "no region has a replica on S%d\n", from)
					case 1:
						fmt.Fprintf(out, "no region has a replica on S%d any more: S%d has replaced it in 1 region\n", from, to)
					default:
						fmt.Fprintf(out, "no region has a replica on S%d any more: S%d has replaced it in %d regions\n", from, to, moved)
					}
				})
			})
		},
	}
	command.Flags().StringVar(&with, "with", "", "`ID` of the new store (required)")
	if err := command.MarkFlagRequired("with"); err != nil {
		panic(err) // there is no such flag
	}
	return command
}

func (p *Program) printReplaceProgress(o *ctl, progress client.ReplaceProgress) {
	if o.json {
		_ = json.NewEncoder(p.Stdout).Encode(replaceProgressLine{
			Region: progress.RegionID, Moved: progress.Moved, Total: progress.Total, Waiting: progress.Waiting, Message: progress.Message})
		return
	}
	fmt.Fprintln(p.Stdout, progress)
}
