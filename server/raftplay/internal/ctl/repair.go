package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
	"raftplay/server/client"
	"raftplay/server/internal/live/health"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// repairResult is the output of `ctl repair` with --json.
type repairResult struct {
	Lost   []uint64        `json:"lost"`
	Ranges []repairedRange `json:"ranges"`
	// Confirm is the value for --confirm. It is missing if there is nothing to repair.
	Confirm  string `json:"confirm,omitempty"`
	Repaired bool   `json:"repaired"`
}

type repairedRange struct {
	Start    string `json:"start"`
	End      string `json:"end"`
	Encoding string `json:"encoding"`
	Store    uint64 `json:"store"`
	// These describe the replica that has the keys. They are 0 if none is left.
	FromRegion uint64 `json:"fromRegion"`
	Applied    uint64 `json:"applied"`
	LastIndex  uint64 `json:"lastIndex"`
	LastTerm   uint64 `json:"lastTerm"`
}

// planTimeout is long enough for the stores to notice that another has lost its power.
const planTimeout = 15 * time.Second

func (o *ctl) repairCommand() *cobra.Command {
	var lost []string
	var confirm string
	command := &cobra.Command{
		Use:   "repair --lost STORES",
		Short: "Serve keys again whose region has lost its majority for good",
		Long: "repair is the last resort for regions that cannot elect a leader, because too many of their stores are lost for good.\n" +
			"Each such region continues from its best surviving replica. Writes that only the lost stores had are lost, even if they\n" +
			"were acknowledged, and those stores are refused if they come back. Other regions keep their data, and keep serving.\n\n" +
			"It prints a plan, and changes nothing until you repeat it with the plan's code. All stores that are not lost must run.\n\n" +
			"Exit codes: 0 if the regions are repaired, or none needs it; 1 if the plan is not confirmed or has failed; 2 if the input\n" +
			"is invalid.",
		Example: "  raftplay ctl repair --lost 1,2\n  raftplay ctl repair --lost 1,2 --confirm 5e0c91a7",
		Args:    cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			ids, err := storeIDs("lost", lost)
			if err != nil {
				return err
			}
			o.endless = !command.Flags().Changed("timeout")
			return o.run(func(ctx context.Context, c *client.Client) error { return o.repair(ctx, c, ids, confirm) })
		},
	}
	command.Flags().StringArrayVar(&lost, "lost", nil, "a `STORE` that is lost for good (required); separate several with commas")
	command.Flags().StringVar(&confirm, "confirm", "", "carry out the plan with this `CODE`")
	if err := command.MarkFlagRequired("lost"); err != nil {
		panic(err) // there is no such flag
	}
	return command
}

func (o *ctl) repair(ctx context.Context, c *client.Client, lost []uint64, confirmed string) error {
	planning, cancel := context.WithTimeout(ctx, max(planTimeout, o.Timeout))
	defer cancel()
	plan, err := c.PlanRepair(planning, lost)
	if errors.As(err, new(*client.InvalidRepair)) {
		return cli.Usagef("nothing was changed: %w", err)
	} else if err != nil {
		return fmt.Errorf("nothing was changed: %w", err)
	}
	result := o.repairResult(plan)
	if len(result.Ranges) == 0 {
		return o.printf(result, "nothing to repair: every region has a majority without %s; to replace their replicas, run `raftplay ctl balance --without %s`",
			words.List(words.Stores(lost)), joinIDs(lost))
	}
	if result.Confirm = plan.Code(); confirmed != result.Confirm {
		if err := o.print(result, func(out io.Writer) { o.printRepairPlan(out, plan) }); err != nil {
			return err
		}
		if confirmed != "" {
			return fmt.Errorf("nothing was changed: %q is not the code of this plan; check it, and repeat the command with --confirm %s", confirmed, result.Confirm)
		}
		return fmt.Errorf("nothing was changed: to carry out this plan, repeat the command with --confirm %s", result.Confirm)
	}
	if err := c.Repair(ctx, plan); err != nil {
		return fmt.Errorf("the repair is not complete, so repeat the command without --confirm: %w", err)
	}
	result.Repaired = true
	return o.printf(result, "repaired %s of keys, each of which now has a single replica: run `raftplay ctl balance --voters %d --without %s` next",
		notation.Count(len(result.Ranges), "range"), votersAfterRepair(plan), joinIDs(lost))
}

func (o *ctl) repairResult(plan *client.RepairPlan) repairResult {
	result := repairResult{Lost: plan.Lost, Ranges: []repairedRange{}}
	for r, from := range newRegions(plan) {
		keys := o.region(r)
		result.Ranges = append(result.Ranges, repairedRange{
			Start: keys.Start, End: keys.End, Encoding: keys.Encoding, Store: from.GetStoreId(), FromRegion: from.GetRegion().GetId(),
			Applied: from.GetAppliedIndex(), LastIndex: from.GetLastIndex(), LastTerm: from.GetLastTerm(),
		})
	}
	return result
}

// newRegions yields the regions that a plan makes, in the order of their keys, each with the replica that it continues from.
func newRegions(plan *client.RepairPlan) iter.Seq2[*metapb.Region, *raftserverpb.ReplicaState] {
	sources := map[*metapb.Region]*raftserverpb.ReplicaState{}
	for _, order := range plan.Orders {
		for _, r := range order.GetRegions() {
			sources[r] = order.GetReplica()
		}
	}
	byStart := func(a, b *metapb.Region) int { return bytes.Compare(a.GetStartKey(), b.GetStartKey()) }
	return func(yield func(*metapb.Region, *raftserverpb.ReplicaState) bool) {
		for _, r := range slices.SortedFunc(maps.Keys(sources), byStart) {
			if !yield(r, sources[r]) {
				return
			}
		}
	}
}

func (o *ctl) printRepairPlan(out io.Writer, plan *client.RepairPlan) {
	for r, from := range newRegions(plan) {
		o.printRepairedRange(out, plan, from, r)
		fmt.Fprintln(out)
	}
	fmt.Fprintf(out, "All other keys stay as they are. The cluster will refuse %s for good. This cannot be undone.\n", words.List(words.Stores(plan.Lost)))
}

func (o *ctl) printRepairedRange(out io.Writer, plan *client.RepairPlan, from *raftserverpb.ReplicaState, r *metapb.Region) {
	old := from.GetRegion()
	fmt.Fprintf(out, "keys from %s to %s\n", notation.Bound(r.GetStartKey(), o.text), notation.Bound(r.GetEndKey(), o.text))
	if old == nil {
		fmt.Fprintf(out, "  no surviving store has them, so ALL THESE KEYS ARE LOST\n  S%d starts an empty region\n", from.GetStoreId())
		return
	}
	fmt.Fprintf(out, "  the best replica is that of region %d on S%d, with the members %s\n", old.GetId(), from.GetStoreId(), notation.Members(old))
	fmt.Fprintf(out, "  its log ends at entry %d of term %d: later writes are lost, even if they were acknowledged\n", from.GetLastIndex(), from.GetLastTerm())
	if !bytes.Equal(r.GetStartKey(), old.GetStartKey()) || !bytes.Equal(r.GetEndKey(), old.GetEndKey()) {
		fmt.Fprintln(out, "  it has missed a split, so it may be far behind")
	}
	if from.GetLastIndex() > from.GetAppliedIndex() {
		fmt.Fprintf(out, "  the entries from %d on will be applied, even if they were never acknowledged\n", from.GetAppliedIndex()+1)
	}
	var discarded []uint64
	for _, other := range plan.Orders {
		if len(other.GetRegions()) == 0 && other.GetReplica().GetRegion().GetId() == old.GetId() {
			discarded = append(discarded, other.GetReplica().GetStoreId())
		}
	}
	fmt.Fprintf(out, "  S%d becomes the only voter", from.GetStoreId())
	if len(discarded) > 0 {
		fmt.Fprintf(out, ", and the region is deleted on %s", words.List(words.Stores(discarded)))
	}
	fmt.Fprintln(out)
}

// votersAfterRepair returns as many as the repaired regions have had, if there are enough stores.
func votersAfterRepair(plan *client.RepairPlan) int {
	voters := region.VotersForFailover
	for _, order := range plan.Orders {
		voters = max(voters, len(region.Voters(order.GetReplica().GetRegion())[0]))
	}
	return min(voters, len(plan.Survivors))
}

// repairAdvice returns what to do if the stores are gone without which some keys have no majority, or "".
func repairAdvice(h *client.ClusterHealth) string {
	var silent []uint64
	for _, s := range h.Stores {
		if s.Err != nil || s.Facts.GetRefusal() != "" {
			silent = append(silent, s.ID)
		}
	}
	var regions []health.Region
	lacksMajority := false
	for _, r := range h.Regions {
		regions = append(regions, r.Region)
		lacksMajority = lacksMajority || !r.HasLeader && !region.HasQuorum(r.Region.Region, func(id uint64) bool { return !slices.Contains(silent, id) })
	}
	if len(silent) == 0 || !lacksMajority && len(health.Gaps(regions)) == 0 {
		return ""
	}
	return fmt.Sprintf("if the stores are lost for good, see `raftplay ctl repair --lost %s`", joinIDs(silent))
}

// joinIDs returns stores as a flag takes them.
func joinIDs(ids []uint64) string {
	var names []string
	for _, id := range ids {
		names = append(names, strconv.FormatUint(id, 10))
	}
	return strings.Join(names, ",")
}
