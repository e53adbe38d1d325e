package sim

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/core/sim"
	"raftplay/internal/swarm"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/share"
)

// seedsMax bounds --seeds to a few days of work.
const seedsMax = 10_000_000

const balanceUsage = "split the regions and balance them during the faults"

const liveUsage = "use all optimizations of live stores, instead of those that the seed chooses"

const (
	shortUsage = "only short runs, on small clusters with low limits"
	longUsage  = "only runs of a minute"
)

// checkShort refuses --short where there are no short runs.
func checkShort(o *swarm.Options) error {
	if o.Short && (o.Long || o.Unsafe || o.Balance) {
		return errors.New("--short cannot be combined with --long, --unsafe or --balance, which have only long runs")
	}
	return nil
}

// swarmFlags holds the flags of `raftplay sim swarm`.
type swarmFlags struct {
	swarm.Options
	bugs     []string
	changes  []string
	revision string
	coverage bool
	minimize bool
	folder   string
	json     bool
}

func swarmCommand(p *cli.Program) *cobra.Command {
	o := swarmFlags{Options: swarm.Options{Seeds: 100, Start: 1}}
	command := &cobra.Command{
		Use:   "swarm",
		Short: "Run many simulated clusters with random faults, and check each of them",
		Long: "swarm simulates one run for each seed, in which clients work while random faults affect the network, disks, processes and\n" +
			"clocks. Most runs take a few seconds of virtual time, have low limits, and aim their faults at events such as elections. Some\n" +
			"take a minute. Checks verify the invariants of Raft after every step.\n\n" +
			"Once all faults have ended, the cluster must finish its work without any further command. It must also serve if only a\n" +
			"quorum of stores is healed. At the end, the history of the clients must be linearizable.\n\n" +
			"For each failed run, swarm prints one line with the command that replays it. The exit code is 1 if a run failed.",
		Example: "  raftplay sim swarm --seeds 1000\n" +
			"  raftplay sim swarm --seeds 300 --start 5000 --coverage\n" +
			"  raftplay sim swarm --seeds 50 --minimize            # write a short run for each failed one\n" +
			"  raftplay sim swarm --seeds 50 --bug no-fsync        # with a deliberate bug in the stores\n" +
			"  raftplay sim swarm --change-rule commit-needs-all   # with a changed rule of the paper\n" +
			"  raftplay sim run --swarm --seed 5007 --events       # replay one of the runs and print its events",
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := o.check(); err != nil {
				return err
			}
			return p.Schedule(func(ctx context.Context) error { return o.simulate(ctx, p) })
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&o.Seeds, "seeds", o.Seeds, "`number` of runs")
	flags.Uint64Var(&o.Start, "start", o.Start, "first `seed`; the others follow")
	flags.IntVar(&o.Workers, "workers", 0, "`number` of concurrent runs; 0 means one for each core, which is also the most")
	flags.BoolVar(&o.Unsafe, "unsafe", false, "include faults that Raft does not tolerate")
	flags.BoolVar(&o.Short, "short", false, shortUsage)
	flags.BoolVar(&o.Long, "long", false, longUsage)
	flags.BoolVar(&o.Live, "live", false, liveUsage)
	flags.BoolVar(&o.Balance, "balance", false, balanceUsage)
	flags.StringSliceVar(&o.bugs, "bug", nil, "add a `bug` to every store; can be repeated: "+strings.Join(bugNames(false), ", "))
	flags.StringSliceVar(&o.changes, "change-rule", nil, changeUsage())
	flags.BoolVar(&o.Paper, "paper", false, paperUsage)
	flags.StringVar(&o.revision, "revision", "latest", revisionUsage)
	flags.BoolVar(&o.coverage, "coverage", false, "print how often each fault and each case of the checks occurred; the command fails if one never did")
	flags.BoolVar(&o.minimize, "minimize", false, "shorten each failed run and write it to a file")
	flags.StringVar(&o.folder, "out", ".", "`folder` for the files of --minimize")
	flags.BoolVar(&o.json, "json", false, "print each failed run and the summary as lines of JSON")
	return command
}

func (o *swarmFlags) check() (err error) {
	switch {
	case o.Seeds < 1 || o.Seeds > seedsMax:
		return fmt.Errorf("--seeds must be 1 to %d, not %d", seedsMax, o.Seeds)
	case o.Start > ^uint64(0)-o.Seeds:
		return fmt.Errorf("--start %d is too large for %d seeds", o.Start, o.Seeds)
	case o.Workers < 0 || o.Workers > 1024:
		return fmt.Errorf("--workers must be 0 to 1024, not %d", o.Workers)
	}
	if err := requireRevision(o.revision); err != nil {
		return err
	}
	if err := checkShort(&o.Options); err != nil {
		return err
	}
	o.Bugs, err = parseBugs(o.bugs, o.changes)
	return err
}

// swarmLine is a failed run as --json prints it.
type swarmLine struct {
	Seed     uint64   `json:"seed"`
	Failures []string `json:"failures"`
	Replay   string   `json:"replay"`
	// Minimized is the name of the file with the shortened run, if --minimize is set.
	Minimized string `json:"minimized,omitempty"`
}

// swarmSummary is the last line of the output with --json.
type swarmSummary struct {
	Passed        int          `json:"passed"`
	Failed        int          `json:"failed"`
	Undecided     int          `json:"undecided"`
	Acknowledged  int          `json:"acknowledgedMedian"`
	Faults        int          `json:"faultsMedian"`
	LeaderChanges int          `json:"leaderChangesMedian"`
	TimeMicros    int64        `json:"timeMicros"`
	Events        uint64       `json:"events"`
	Coverage      []swarm.Line `json:"coverage,omitempty"`
}

// swarmGCPercent makes the garbage collector run less often, because runs are short and need little memory.
const swarmGCPercent = 400

func (o *swarmFlags) simulate(ctx context.Context, p *cli.Program) error {
	defer cli.SetGCPercent(swarmGCPercent)()
	out := bufio.NewWriter(p.Stdout)
	shown := p.Progress()
	var done, failed uint64
	var trouble error
	s, err := swarm.Run(ctx, o.Options, func(r *swarm.Result) bool {
		done++
		if len(r.Failures) > 0 {
			failed++
			shown.Clear()
			trouble = errors.Join(printFailure(ctx, p, out, o, r), out.Flush())
		}
		shown.Count(done, o.Seeds, fmt.Sprintf("seeds, %d failed", failed))
		return trouble == nil
	})
	shown.Clear()
	switch {
	case trouble != nil:
		return errors.Join(trouble, out.Flush())
	case err != nil:
		return errors.Join(fmt.Errorf("interrupted after %d of %d seeds", done, o.Seeds), out.Flush())
	}
	missing, err := printSwarm(out, o, s)
	if err := errors.Join(err, out.Flush()); err != nil {
		return err
	}
	switch {
	case s.Failed > 0:
		return fmt.Errorf("%d of %d runs failed", s.Failed, o.Seeds)
	case len(missing) > 0:
		return fmt.Errorf("never happened: %s", strings.Join(missing, ", "))
	}
	return nil
}

// replay returns the command that replays the run of a seed.
func (o *swarmFlags) replay(seed uint64) string {
	command := fmt.Sprintf("raftplay sim run --swarm --seed %d", seed)
	if o.Short {
		command += " --short"
	}
	if o.Long {
		command += " --long"
	}
	if o.Unsafe {
		command += " --unsafe"
	}
	if o.Balance {
		command += " --balance"
	}
	if o.Live {
		command += " --live"
	}
	if o.Paper {
		command += " --paper"
	}
	for _, bug := range o.Bugs {
		if sim.IsRuleChange(bug) {
			command += " --change-rule " + bugName(bug)
		} else {
			command += " --bug " + bugName(bug)
		}
	}
	return command
}

func printFailure(ctx context.Context, p *cli.Program, out *bufio.Writer, o *swarmFlags, r *swarm.Result) error {
	line := swarmLine{Seed: r.Seed, Replay: o.replay(r.Seed)}
	for _, f := range r.Failures {
		line.Failures = append(line.Failures, f.String())
	}
	if o.minimize {
		name, err := minimize(ctx, p, o, r.Seed)
		if err != nil {
			return err
		}
		line.Minimized = name
	}
	if o.json {
		return usertext.WriteJSON(out, &line)
	}
	more := ""
	if n := len(line.Failures) - 1; n > 0 {
		more = fmt.Sprintf(" (and %d more)", n)
	}
	if line.Minimized != "" {
		more += "; short: raftplay sim run --recover --actions " + line.Minimized
	}
	_, err := fmt.Fprintf(out, "seed %d failed: %s%s; replay: %s\n", r.Seed, line.Failures[0], more, line.Replay)
	return err
}

// minimize writes the shortest run it finds that still fails like that of the seed, and returns the name of the file.
func minimize(ctx context.Context, p *cli.Program, o *swarmFlags, seed uint64) (string, error) {
	shown := p.Progress()
	run, _ := swarm.Shrink(ctx, o.Plan(seed), func(tries, actions int) {
		shown.Count(uint64(tries), swarm.ShrinkTriesMax, fmt.Sprintf("tries to shorten seed %d, %d actions left", seed, actions))
	})
	shown.Clear()
	text, err := share.Encode(run)
	if err != nil {
		return "", err
	}
	name := filepath.Join(o.folder, fmt.Sprintf("raftplay-seed-%d.json", seed))
	return name, os.WriteFile(name, text, 0o600)
}

// printSwarm prints the summary. With --coverage, it returns what never happened.
func printSwarm(out *bufio.Writer, o *swarmFlags, s *swarm.Summary) (missing []string, err error) {
	var lines []swarm.Line
	if o.coverage {
		lines = s.Coverage.Lines(o.Unsafe)
		for _, l := range lines {
			if l.Count == 0 {
				missing = append(missing, l.Name)
			}
		}
	}
	if o.json {
		return missing, usertext.WriteJSON(out, &swarmSummary{
			Passed: s.Passed, Failed: s.Failed, Undecided: s.Undecided, Acknowledged: s.Acknowledged, Faults: s.Faults,
			LeaderChanges: s.LeaderChanges, TimeMicros: s.Micros, Events: s.Events, Coverage: lines,
		})
	}
	for _, l := range lines {
		fmt.Fprintf(out, "%10d  %s\n", l.Count, l.Name)
	}
	fmt.Fprintf(out, "median run: %d operations answered, %d faults, %d changes of leader\n", s.Acknowledged, s.Faults, s.LeaderChanges)
	if s.Undecided > 0 {
		fmt.Fprintf(out, "%d histories were too much for their judge\n", s.Undecided)
	}
	_, err = fmt.Fprintf(out, "%d passed, %d failed\n", s.Passed, s.Failed)
	return missing, err
}
