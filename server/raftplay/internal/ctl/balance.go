package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/core/balance"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/errtext"
	"raftplay/internal/text/usertext"
	"raftplay/internal/text/words"
	"raftplay/server/client"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/notation"
)

// balanceLine is a line of `ctl balance --json`. The last one is the result.
type balanceLine struct {
	State   string `json:"state"`
	Message string `json:"message"`
	// Balanced means that nothing is left to move, no region is in trouble, and the stores differ by at most one.
	Balanced  bool          `json:"balanced"`
	Moved     uint32        `json:"moved"`
	Total     uint32        `json:"total"`
	BytesDone uint64        `json:"bytesDone"`
	BytesLeft uint64        `json:"bytesLeft"`
	Moves     []balanceMove `json:"moves"` // the plan of a dry run, or the move that has just been made
	Notes     []balanceNote `json:"notes"`
	Warning   string        `json:"warning,omitempty"`
}

type balanceMove struct {
	Kind   string `json:"kind"`
	Region uint64 `json:"region"`
	From   uint64 `json:"from"`
	To     uint64 `json:"to"`
	Bytes  uint64 `json:"bytes"`
}

type balanceNote struct {
	Reason  string   `json:"reason"`
	Store   uint64   `json:"store,omitempty"`
	Regions []uint64 `json:"regions,omitempty"`
	Message string   `json:"message"`
}

func (o *ctl) balanceCommand() *cobra.Command {
	var with, without []string
	request := &sessionpb.Balance{}
	command := &cobra.Command{
		Use:   "balance",
		Short: "Spread replicas and leaders evenly over the stores",
		Long: "balance moves replicas and leaders until the stores that are up differ by at most one in both, and copies as little data as\n" +
			"it can. Each region keeps its number of voters, and never has fewer working ones than before, unless you set --voters.\n" +
			"No store gets more than its disk has room for, and one that `status` finds unfit to lead gets no leaders.\n\n" +
			"It leaves these alone, and says so: regions in trouble, learners that you have added, and stores that `replace` or --without\n" +
			"has emptied. It fails if a region has no leader, a move cannot be finished, or a store in --without is not empty at the end.\n\n" +
			"You can interrupt the command at any time; to continue, repeat it. It takes as long as it needs unless you set --timeout.",
		Example: "  raftplay ctl balance --dry-run\n" +
			"  raftplay ctl balance\n" +
			"  raftplay ctl balance --voters 3    # give every region three voters\n" +
			"  raftplay ctl balance --without 3   # empty store 3\n" +
			"  raftplay ctl balance --with 3      # use it again",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				return fmt.Errorf("balance takes no arguments, but got %q: name stores as in --with 4,5 or --without 3", args[0])
			}
			return nil
		},
		RunE: func(command *cobra.Command, _ []string) (err error) {
			if request.GetDryRun() && request.GetKeep() {
				return errors.New("--dry-run prints one plan, so it cannot be combined with --keep")
			}
			if command.Flags().Changed("voters") && request.GetVoters() == 0 {
				return errors.New("--voters must be at least 1")
			}
			if request.WithStoreIds, err = storeIDs("with", with); err != nil {
				return err
			}
			if request.WithoutStoreIds, err = storeIDs("without", without); err != nil {
				return err
			}
			o.endless = !command.Flags().Changed("timeout")
			return o.run(func(ctx context.Context, c *client.Client) error { return o.balance(ctx, c, request) })
		},
	}
	flags := command.Flags()
	flags.StringArrayVar(&with, "with", nil, "refill a `STORE` that was emptied; separate several with commas")
	flags.StringArrayVar(&without, "without", nil, "empty a `STORE`, which may be down; separate several with commas")
	flags.Uint32Var(&request.Voters, "voters", 0, "bring every region to `N` voters; without it, each keeps its number")
	flags.BoolVar(&request.DryRun, "dry-run", false, "print the plan, and move nothing")
	flags.BoolVar(&request.Keep, "keep", false, "go on until interrupted, and follow splits and new stores")
	return command
}

// storeIDs reads the values of a flag. An empty one is an error, because a script's variable may be unset.
func storeIDs(flag string, values []string) (ids []uint64, err error) {
	for _, value := range values {
		names := strings.Fields(strings.ReplaceAll(value, ",", " "))
		if len(names) == 0 {
			return nil, fmt.Errorf("--%s names no store", flag)
		}
		for _, name := range names {
			id, err := storeID(strings.TrimPrefix(strings.ToUpper(name), "S"))
			if err != nil {
				return nil, fmt.Errorf("--%s: %q is not the ID of a store, such as 3 or S3", flag, name)
			}
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), nil
}

func (o *ctl) balance(ctx context.Context, c *client.Client, request *sessionpb.Balance) error {
	var last *sessionpb.BalanceProgress
	var printed balanceLine
	err := c.Balance(ctx, request, func(p *sessionpb.BalanceProgress) {
		line := newBalanceLine(p)
		if last == nil && line.Warning != "" && !o.json {
			fmt.Fprintln(o.Stderr, "warning:", usertext.Terminal(line.Warning))
		}
		isNews := line.Message != printed.Message
		switch p.GetStage() {
		case sessionpb.BalanceStage_BALANCE_STAGE_MOVING:
			isNews = p.GetStage() != last.GetStage() || describeCounts(p) != describeCounts(last)
		case sessionpb.BalanceStage_BALANCE_STAGE_WATCHING:
			isNews = true
		}
		if last = p; isNews {
			printed = line
			_ = o.print(line, func(out io.Writer) { printBalance(out, p, line) })
		}
	})
	switch {
	case errors.As(err, new(*balance.InvalidRequest)):
		return cli.Usage(err)
	case err != nil:
		return err
	case last.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_FAILED:
		return fmt.Errorf("the balance is not finished: %s", last.GetProblem())
	case last.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_STOPPED && !request.GetKeep():
		return errtext.New("the balance is not finished; repeat the command to continue", ctx.Err())
	}
	return nil
}

func printBalance(out io.Writer, p *sessionpb.BalanceProgress, line balanceLine) {
	switch p.GetStage() {
	case sessionpb.BalanceStage_BALANCE_STAGE_MOVING, sessionpb.BalanceStage_BALANCE_STAGE_WAITING:
	default:
		for _, m := range p.GetMoves() {
			fmt.Fprintln(out, describeMove(m, planned))
		}
		for _, n := range line.Notes {
			fmt.Fprintln(out, "left alone:", n.Message)
		}
	}
	fmt.Fprintln(out, line.Message)
}

func newBalanceLine(p *sessionpb.BalanceProgress) balanceLine {
	name := func(value fmt.Stringer, prefix string) string {
		return strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(value.String(), prefix)), "_", "-")
	}
	line := balanceLine{
		State: name(p.GetStage(), "BALANCE_STAGE_"), Message: describeBalance(p), Balanced: isBalanced(p), Moved: p.GetMovesDone(), Total: p.GetMovesTotal(),
		BytesDone: p.GetBytesDone(), BytesLeft: p.GetBytesLeft(), Moves: []balanceMove{}, Notes: []balanceNote{},
		Warning: describeSingleReplicas(p),
	}
	var moves []*sessionpb.BalanceMove
	if p.GetRequest().GetDryRun() {
		moves = p.GetMoves()
	} else if p.GetMoved() != nil {
		moves = append(moves, p.GetMoved())
	}
	for _, m := range moves {
		line.Moves = append(line.Moves, balanceMove{name(m.GetKind(), "BALANCE_MOVE_KIND_"), m.GetRegionId(), m.GetFromStore(), m.GetToStore(), m.GetSizeBytes()})
	}
	if p.GetMoved() == nil { // or the output would grow with the square of the regions
		for _, n := range p.GetNotes() {
			line.Notes = append(line.Notes, balanceNote{name(n.GetReason(), "BALANCE_REASON_"), n.GetStoreId(), n.GetRegionIds(), describeNote(n)})
		}
	}
	return line
}

func isBalanced(p *sessionpb.BalanceProgress) bool {
	switch p.GetStage() {
	case sessionpb.BalanceStage_BALANCE_STAGE_PLANNED, sessionpb.BalanceStage_BALANCE_STAGE_WATCHING, sessionpb.BalanceStage_BALANCE_STAGE_DONE:
		return p.GetEven() && p.GetMovesDone() == p.GetMovesTotal() &&
			!slices.ContainsFunc(p.GetNotes(), func(n *sessionpb.BalanceNote) bool { return balance.MayPass(n) && len(n.GetRegionIds()) > 0 })
	}
	return false
}

func describeCounts(p *sessionpb.BalanceProgress) string {
	return fmt.Sprintf("%d of %s, %s of %s", p.GetMovesDone(), notation.Count(int(p.GetMovesTotal()), "move"),
		words.Size(p.GetBytesDone()), words.Size(p.GetBytesDone()+p.GetBytesLeft()))
}

func describeBalance(p *sessionpb.BalanceProgress) string {
	state := "balanced"
	if !isBalanced(p) {
		state = "as balanced as it can be at present"
	}
	switch moves := notation.Count(int(p.GetMovesTotal()), "move"); {
	case p.GetMoved() != nil:
		return describeCounts(p) + ": " + describeMove(p.GetMoved(), made)
	case p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_MOVING:
		return describeCounts(p)
	case p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_WAITING:
		return "waiting: " + cmp.Or(p.GetProblem(), describeWait(p.GetNotes()))
	case p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_STOPPED || p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_FAILED:
		if p.GetMovesTotal() == 0 {
			return "stopped"
		}
		return "stopped after " + describeCounts(p)
	case p.GetMovesTotal() == 0:
		return "nothing to move: the cluster is " + state
	case p.GetRequest().GetDryRun():
		return fmt.Sprintf("the plan has %s, and copies %s; nothing has moved", moves, words.Size(p.GetBytesLeft()))
	default:
		return fmt.Sprintf("after %s and %s, the cluster is %s", moves, words.Size(p.GetBytesDone()), state)
	}
}

func describeWait(notes []*sessionpb.BalanceNote) string {
	switch {
	case len(notes) == 0:
		return ""
	case notes[0].GetReason() == sessionpb.BalanceReason_BALANCE_REASON_STORE_DRAINED:
		return fmt.Sprintf("another command is emptying S%d", notes[0].GetStoreId())
	}
	return describeNote(notes[0])
}

func describeSingleReplicas(p *sessionpb.BalanceProgress) string {
	subject := fmt.Sprintf("%d regions have", p.GetSingleReplicas())
	switch p.GetSingleReplicas() {
	case 0:
		return ""
	case 1:
		subject = "1 region has"
	}
	return fmt.Sprintf("%s only one voter, and spreading adds none: if any store with such a region fails, its keys are unavailable; "+
		"`raftplay ctl balance --voters %d` adds voters", subject, region.VotersForFailover)
}

// verbs are those for moves, in one tense.
type verbs struct{ move, add, remove string }

var planned, made = verbs{"move", "add", "remove"}, verbs{"moved", "added", "removed"}

func describeMove(m *sessionpb.BalanceMove, verb verbs) string {
	id, from, to, size := m.GetRegionId(), m.GetFromStore(), m.GetToStore(), words.Size(m.GetSizeBytes())
	switch m.GetKind() {
	case sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER:
		return fmt.Sprintf("%s the leader of region %d from S%d to S%d", verb.move, id, from, to)
	case sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_UNDO:
		return fmt.Sprintf("%s the unfinished copy of region %d from S%d", verb.remove, id, to)
	case sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_ADD:
		return fmt.Sprintf("%s a voter of region %d on S%d (%s)", verb.add, id, to, size)
	case sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_REMOVE:
		return fmt.Sprintf("%s the voter of region %d from S%d", verb.remove, id, from)
	}
	return fmt.Sprintf("%s a replica of region %d from S%d to S%d (%s)", verb.move, id, from, to, size)
}

var noteTexts = map[sessionpb.BalanceReason]string{
	sessionpb.BalanceReason_BALANCE_REASON_STORE_DOWN:      "S{store} is down or cut off",
	sessionpb.BalanceReason_BALANCE_REASON_STORE_RESTARTED: "S{store} has only just come back",
	sessionpb.BalanceReason_BALANCE_REASON_STORE_DRAINED:   "S{store} lost its replicas on purpose; --with {store} refills it",
	sessionpb.BalanceReason_BALANCE_REASON_NO_LEADER:       "there is no leader in {regions}",
	sessionpb.BalanceReason_BALANCE_REASON_VOTER_DOWN:      "the voter on S{store} is out of service in {regions}",
	sessionpb.BalanceReason_BALANCE_REASON_VOTER_BEHIND:    "the voter on S{store} is behind in {regions}",
	sessionpb.BalanceReason_BALANCE_REASON_CHANGING:        "somebody else is changing the members of {regions}",
	sessionpb.BalanceReason_BALANCE_REASON_STUCK:           "several attempts have not moved {regions}",
	sessionpb.BalanceReason_BALANCE_REASON_LEARNER:         "the learner on S{store} in {regions} was not added by a balance",
	sessionpb.BalanceReason_BALANCE_REASON_NO_REPLICAS:     "S{store} gets no more replicas: {cause}",
	sessionpb.BalanceReason_BALANCE_REASON_NO_LEADERS:      "S{store} gets no leaders: {cause}",
}

// regionsNamedMax bounds the regions in a sentence.
const regionsNamedMax = 8

func describeNote(n *sessionpb.BalanceNote) string {
	var ids []string
	for i, id := range n.GetRegionIds() {
		if i == regionsNamedMax {
			ids = append(ids, fmt.Sprintf("%d more", len(n.GetRegionIds())-i))
			break
		}
		ids = append(ids, fmt.Sprint(id))
	}
	regions := "regions "
	if len(ids) == 1 {
		regions = "region "
	}
	values := strings.NewReplacer("{store}", fmt.Sprint(n.GetStoreId()), "{regions}", regions+words.List(ids), "{cause}", n.GetCause())
	return values.Replace(noteTexts[n.GetReason()])
}
