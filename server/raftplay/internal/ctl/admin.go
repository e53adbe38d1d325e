package ctl

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

func (o *ctl) splitCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "split KEY",
		Short:   "Split the region that contains KEY in two; KEY becomes the first key of the second one",
		Example: "  raftplay ctl split m",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			key, err := o.key(args[0])
			if err != nil {
				return err
			}
			return o.run(func(ctx context.Context, c *client.Client) error {
				left, right, err := c.Split(ctx, key)
				if err != nil {
					return err
				}
				result := map[string]*regionResult{"left": o.region(left), "right": o.region(right)}
				return o.printf(result, "region %d now ends before %s, where region %d begins", left.GetId(), o.text(key), right.GetId())
			})
		},
	}
}

func (o *ctl) peerCommand() *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:   "peer",
		Short: "Add or remove replicas of a region",
		Example: "  raftplay ctl peer add-learner 4    # copy the data to store 4\n" +
			"  raftplay ctl peer add 4            # let store 4 vote\n" +
			"  raftplay ctl peer remove 1",
	},
		o.peerChangeCommand("add", "Add a voter on a store, or promote its learner", raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER),
		o.peerChangeCommand("add-learner", "Add a learner on a store, or demote its voter", raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER),
		o.peerChangeCommand("remove", "Remove the replica on a store", raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE))
}

func (o *ctl) peerChangeCommand(use, short string, kind raftcmdpb.PeerChangeType) *cobra.Command {
	var force bool
	command := &cobra.Command{
		Use:     use + " STORE",
		Short:   short,
		Example: "  raftplay ctl peer " + use + " 4\n  raftplay ctl peer " + use + " 4 --region 2",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			storeID, err := storeID(args[0])
			if err != nil {
				return err
			}
			return o.runInRegion(func(ctx context.Context, c *client.Client, id uint64) error {
				if kind != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE && !force {
					if err := checkStoreKnown(ctx, c, storeID); err != nil {
						return err
					}
				}
				region, err := c.ChangePeers(ctx, id, &raftcmdpb.ChangePeersRequest{
					Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: storeID}}}, Force: force})
				if err != nil {
					return err
				}
				return o.printf(o.region(region), "region %d is on %s", region.GetId(), notation.Members(region))
			})
		},
	}
	command.Flags().BoolVar(&force, "force", false, "make the change even if it leaves too few active voters for a quorum")
	return o.withRegionFlag(command)
}

// checkStoreKnown returns an error for an unknown store. A peer there would count for the quorum, but never respond.
func checkStoreKnown(ctx context.Context, c *client.Client, storeID uint64) error {
	stores, err := c.Stores(ctx)
	if err != nil {
		return err
	}
	var names []string
	for _, s := range stores {
		if s.ID == storeID {
			return nil
		}
		names = append(names, fmt.Sprintf("S%d", s.ID))
	}
	return cli.Usagef("there is no store S%d; the cluster has %s", storeID, strings.Join(names, ", "))
}

func storeID(argument string) (uint64, error) {
	id, err := strconv.ParseUint(argument, 10, 64)
	if err != nil || id == 0 {
		return 0, fmt.Errorf("%q is not the ID of a store, which is a number from 1", argument)
	}
	return id, nil
}

func (o *ctl) transferCommand() *cobra.Command {
	return o.withRegionFlag(&cobra.Command{
		Use:     "transfer STORE",
		Short:   "Transfer the leadership of a region to a store, and wait until it leads",
		Example: "  raftplay ctl transfer 2\n  raftplay ctl transfer 2 --region 4",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			storeID, err := storeID(args[0])
			if err != nil {
				return err
			}
			return o.runInRegion(func(ctx context.Context, c *client.Client, id uint64) error {
				if err := transfer(ctx, c, id, storeID); err != nil {
					return err
				}
				return o.printf(map[string]uint64{"region": id, "leader": storeID}, "S%d leads region %d", storeID, id)
			})
		},
	})
}

const pollEvery = 20 * time.Millisecond

// transfer starts a leader transfer and waits until the new leader confirms it.
func transfer(ctx context.Context, c *client.Client, regionID, storeID uint64) error {
	status, err := c.Status(ctx, regionID)
	if err != nil {
		return err
	}
	if status.GetLeader().GetStoreId() == storeID {
		return nil // already the leader
	}
	if _, err := c.TransferLeader(ctx, regionID, storeID); err != nil {
		return err
	}
	for {
		status, err := c.Status(ctx, regionID)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("the transfer has begun, but S%d is not the leader of region %d yet", storeID, regionID)
		case err != nil:
			return err
		case status.GetLeader().GetStoreId() == storeID:
			return nil
		}
		wait.Sleep(ctx, pollEvery)
	}
}

func (o *ctl) compactCommand() *cobra.Command {
	var index uint64
	command := &cobra.Command{
		Use:     "compact",
		Short:   "Remove applied entries from the beginning of a region's log",
		Example: "  raftplay ctl compact                      # all applied entries\n  raftplay ctl compact --region 2 --index 500",
		Args:    cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			if command.Flags().Changed("index") && index == 0 {
				return errors.New("--index must be at least 1")
			}
			return o.runInRegion(func(ctx context.Context, c *client.Client, id uint64) error {
				first, err := c.CompactLog(ctx, id, index)
				if err != nil {
					return err
				}
				return o.printf(map[string]uint64{"region": id, "firstIndex": first}, "the log of region %d begins at entry %d", id, first)
			})
		},
	}
	command.Flags().Uint64Var(&index, "index", 0, "`index` of the last entry to remove (default all applied entries)")
	return o.withRegionFlag(command)
}
