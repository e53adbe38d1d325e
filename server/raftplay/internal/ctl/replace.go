package ctl

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"raftplay/server/client"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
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
	// Of all regions together.
	BytesDone uint64 `json:"bytesDone"`
	BytesLeft uint64 `json:"bytesLeft"`
}

func (o *ctl) replaceCommand() *cobra.Command {
	var with string
	command := &cobra.Command{
		Use:   "replace STORE --with STORE",
		Short: "Move all regions from a store, dead or alive, to a new one",
		Long: "replace moves the replicas of all regions from one store to another, several regions at a time. The old store may be\n" +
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
			return o.run(func(ctx context.Context, c *client.Client) error {
				moved, err := c.ReplaceStore(ctx, from, to, func(p client.ReplaceProgress) {
					_ = o.printf(replaceProgressLine{
						Region: p.RegionID, Moved: p.Moved, Total: p.Total, Waiting: p.Waiting, Message: p.Message,
						BytesDone: p.BytesDone, BytesLeft: p.BytesLeft,
					}, "%v", p)
				})
				if errors.As(err, new(*client.InvalidReplacement)) {
					return cli.Usage(err)
				}
				if err != nil {
					return err
				}
				result := replaceResult{Replaced: from, With: to, Moved: moved}
				if moved == 0 {
					return o.printf(result, "no region has a replica on S%d", from)
				}
				return o.printf(result, "no region has a replica on S%d any more: S%d has replaced it in %s", from, to, notation.Count(moved, "region"))
			})
		},
	}
	command.Flags().StringVar(&with, "with", "", "`ID` of the new store (required)")
	if err := command.MarkFlagRequired("with"); err != nil {
		panic(err) // there is no such flag
	}
	return command
}
