package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/files/platform"
	"raftplay/internal/find"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/runs"
	"raftplay/server/share"
)

// findFlags holds the flags of `raftplay sim find`. Of those of `sim run`, it has the settings.
type findFlags struct {
	runFlags
	timeout time.Duration
	output  string
}

const findTimeoutDefault = 30 * time.Second

func findCommand(p *cli.Program) *cobra.Command {
	var o findFlags
	command := &cobra.Command{
		Use:   "find CONDITION",
		Short: "Search for a run in which a condition becomes true",
		Long: "find tries random runs, with faults that Raft tolerates, until a condition is true in one of them. It leaves out\n" +
			"every action that is not needed, and prints the rest as commands of the page. The same seed gives the same find.\n" +
			"docs/lessons.md lists all conditions.\n\n" +
			"The exit code is 0 for a find, 1 for none, and 2 if the input is invalid. Finding nothing proves nothing.",
		Example: "  raftplay sim find \"three stores lead\"\n" +
			"  raftplay sim find --paper \"an entry was on three disks and is now on none\" --output run.json\n" +
			"  raftplay sim find --change-rule commit-older-terms \"a check fails\"\n" +
			"  raftplay sim find --actions run.json \"S2 leads\"   # go on from where a run stands",
		Args: func(_ *cobra.Command, words []string) error {
			if strings.TrimSpace(strings.Join(words, "")) == "" {
				return errors.New(`name a condition, for example: raftplay sim find "three stores lead"`)
			}
			return nil
		},
		RunE: func(_ *cobra.Command, words []string) error {
			if o.timeout <= 0 {
				return fmt.Errorf("--timeout must be more than 0s, not %v", o.timeout)
			}
			return p.Schedule(func(ctx context.Context) error { return o.search(ctx, p, strings.Join(words, " ")) })
		},
	}
	o.addSettings(command)
	flags := command.Flags()
	flags.Lookup("seed").Usage = "`number` that determines everything random in the run and in the search"
	flags.StringVar(&o.actions, "actions", "", "go on from where the run in this `file` or share link stands; - is standard input")
	flags.DurationVar(&o.timeout, "timeout", findTimeoutDefault, "real time after which to give up; shortening a find can take longer")
	flags.StringVar(&o.output, "output", "", "write the run to this `file`, for sim run --actions or the page; - is standard output")
	flags.BoolVar(&o.json, "json", false, "print the result as one line of JSON")
	command.MarkFlagsMutuallyExclusive("actions", "stores")
	command.MarkFlagsMutuallyExclusive("actions", "workload")
	return command
}

func (o *findFlags) search(ctx context.Context, p *cli.Program, condition string) error {
	goal, err := find.ParseGoal(condition)
	if err != nil {
		return cli.Usage(err)
	}
	start, err := o.configuredRun(p.Stdin)
	if err != nil {
		return cli.Usage(err)
	}
	opened, err := runs.NewPlayer(p, start)
	if err != nil {
		return err
	}
	if opened.Migration != nil {
		if err := runs.Play(ctx, p, opened, start, func() bool { return false }); err != nil {
			return err
		}
		start = opened.Played()
	}
	var file *platform.NewFile
	if o.output != "" && o.output != "-" {
		if file, err = cli.CreateFile(o.output); err != nil {
			return cli.Usagef("--output: %w", err)
		}
		defer file.Discard()
	}
	found, progress, err := o.await(ctx, p, start, goal)
	if err != nil {
		return err
	}
	listing := p.Stdout
	if o.output == "-" {
		listing = p.Stderr
	}
	result := newFindResult(condition, found, progress)
	result.Migration = newMigration(opened.Migration)
	if found == nil {
		if o.json {
			err = result.print(listing, true)
		}
		return errors.Join(err, fmt.Errorf(
			"nothing was found in %d runs. That does not prove that it cannot happen: try a longer --timeout, or other settings", progress.Runs))
	}
	hasher := sim.NewHasher()
	player, err := runs.NewPlayer(p, found.GetRun(), hasher)
	if err == nil {
		err = runs.Play(context.WithoutCancel(ctx), p, player, found.GetRun(), func() bool { return false })
	}
	if err != nil {
		return err
	}
	result.Hash = hasher.Sum(player.World)
	switch {
	case file != nil:
		if err = encodeRun(file, found.GetRun()); err == nil {
			err = file.Commit()
		}
	case o.output == "-":
		err = encodeRun(p.Stdout, found.GetRun())
	}
	return errors.Join(result.print(listing, o.json), err)
}

// await searches until the timeout. It lets a find be shortened to the end, so that the result does not depend on the machine.
func (o *findFlags) await(
	ctx context.Context, p *cli.Program, start *sessionpb.Run, goal *find.Goal,
) (*findpb.Find, find.Progress, error) {
	defer cli.SetGCPercent(swarmGCPercent)()
	shown := p.Progress()
	defer shown.Clear()
	began := time.Now()
	found, progress, err := find.Search(start, goal, o.seed, func(now find.Progress) bool {
		shown.Note(func() string {
			if now.IsShrinking() {
				return fmt.Sprintf("found; shortening it, %d actions left", len(now.SoFar.GetCommands()))
			}
			return fmt.Sprintf("%d runs tried", now.Runs)
		})
		return ctx.Err() == nil && (now.IsShrinking() || time.Since(began) < o.timeout)
	})
	switch {
	case err != nil && progress.Runs == 0:
		err = cli.Usagef("the run cannot be repeated with these settings: %w", err)
	case err == nil && found == nil && ctx.Err() != nil:
		err = fmt.Errorf("interrupted after %d runs", progress.Runs)
	case found.GetUnfinished():
		p.Warnf("interrupted while the find was shortened, so some of its commands may not be needed")
	}
	return found, progress, err
}

func encodeRun(out io.Writer, run *sessionpb.Run) error {
	text, err := share.Encode(run)
	if err == nil {
		_, err = out.Write(text)
	}
	return err
}

// findResult is the output of `raftplay sim find`. The JSON names must not change.
type findResult struct {
	Condition string        `json:"condition"`
	Found     bool          `json:"found"`
	Runs      int           `json:"runs"`
	Commands  []foundAction `json:"commands"`
	// These are set for a find.
	TimeMicros int64  `json:"timeMicros"`
	Event      uint64 `json:"event,omitempty"`
	Violation  string `json:"violation,omitempty"`
	Hash       string `json:"hash,omitempty"`

	Migration *migration `json:"migration,omitempty"`
}

type foundAction struct {
	TimeMicros int64  `json:"timeMicros"`
	Command    string `json:"command"`
	// Message describes the one that the command names by its number.
	Message string `json:"message,omitempty"`
}

func newFindResult(condition string, found *findpb.Find, progress find.Progress) *findResult {
	r := &findResult{
		Condition: condition, Found: found != nil, Runs: progress.Runs, Commands: []foundAction{},
		TimeMicros: found.GetRun().GetNowMicros(), Event: found.GetSeq(),
	}
	for _, c := range found.GetCommands() {
		action := foundAction{TimeMicros: c.GetMicros(), Command: c.GetLine()}
		if m := c.GetMessage(); m != nil {
			kind := strings.ReplaceAll(strings.TrimPrefix(m.GetType().String(), "MESSAGE_TYPE_"), "_", " ")
			action.Message = fmt.Sprintf("%s from S%d to S%d", strings.ToLower(kind), m.GetFromStore(), m.GetToStore())
		}
		r.Commands = append(r.Commands, action)
	}
	if v := found.GetViolation(); v != nil {
		r.Violation = v.GetCheck() + ": " + v.GetMessage()
	}
	return r
}

func (r *findResult) print(out io.Writer, asJSON bool) error {
	if asJSON {
		return usertext.WriteJSON(out, r)
	}
	var text bytes.Buffer
	line := func(micros int64, words string) { fmt.Fprintf(&text, "%9.3f s  %s\n", float64(micros)/1e6, words) }
	for _, c := range r.Commands {
		if c.Message != "" {
			c.Command += "  (" + c.Message + ")"
		}
		line(c.TimeMicros, c.Command)
	}
	line(r.TimeMicros, fmt.Sprintf("true after event %d: %s", r.Event, strings.Join(strings.Fields(r.Condition), " ")))
	if r.Violation != "" {
		fmt.Fprintf(&text, "violation of %s\n", r.Violation)
	}
	fmt.Fprintf(&text, "runs tried %d\nhash %s\n", r.Runs, r.Hash)
	_, err := io.WriteString(out, usertext.TerminalLines(text.String()))
	return err
}
