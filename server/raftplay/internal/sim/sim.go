// Package sim is `raftplay sim`, which runs simulated clusters: `sim run` one of them, whose summary is in result.go, and `sim swarm`
// (swarm.go) many with random faults. `sim find` (find.go) searches for a run, and `sim analyze` (analyze.go) answers
// questions about given logs.
package sim

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/core/check/history"
	"raftplay/core/condition"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/export/tla"
	"raftplay/internal/generate"
	"raftplay/internal/swarm"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/runs"
)

// Command returns `raftplay sim`.
func Command(p *cli.Program) *cobra.Command {
	return cli.Group(&cobra.Command{
		Use:     "sim",
		Short:   "Run simulated clusters on the command line",
		Example: "  raftplay sim run --seed 7",
	}, runCommand(p), swarmCommand(p), findCommand(p), analyzeCommand(p))
}

// runFlags holds the flags of `raftplay sim run`.
type runFlags struct {
	seed     uint64
	stores   uint32
	duration time.Duration
	until    string
	actions  string
	revision string
	exercise bool
	regions  bool
	swarm    bool
	recover  bool
	unsafe   bool
	short    bool
	long     bool
	live     bool
	balance  bool
	paper    bool
	bugs     []string
	changes  []string
	workload []string
	events   bool
	json     bool
	tla      string
}

func runCommand(p *cli.Program) *cobra.Command {
	var o runFlags
	command := &cobra.Command{
		Use:   "run",
		Short: "Run a simulated cluster, and print a summary and the hash of the run",
		Long: "run simulates a cluster for some virtual time, as fast as this machine can. After every step, checks verify the invariants\n" +
			"of Raft. At the end, the history of the clients is checked for linearizability. The same run has the same hash on every\n" +
			"machine, and in the browser.\n\n" +
			"With --until, the run ends as soon as a condition is true; docs/lessons.md lists all conditions.\n\n" +
			"The exit code is 1 if an invariant was violated or the condition was never true, and 2 if the input is invalid.",
		Example: "  raftplay sim run --seed 7 --for 60s\n" +
			"  raftplay sim run --seed 7 --until \"S2 leads\" # or: two stores lead, entry 3 is committed, …\n" +
			"  raftplay sim run --seed 7 --events --json    # one JSON object per line, the last one is the summary\n" +
			"  raftplay sim run --exercise --seed 7         # crashes, message losses, elections and traffic\n" +
			"  raftplay sim run --regions --seed 7          # splits, membership changes, snapshots\n" +
			"  raftplay sim run --workload registers,bank:8 # simulated clients: 4 and 8 of them\n" +
			"  raftplay sim run --paper --change-rule demand-a-newer-log --until \"a store leads\"\n" +
			"  raftplay sim run --actions run.json          # a run exported by the page\n" +
			"  raftplay sim run --actions 'https://raft.example/#run=…'\n" +
			"  raftplay sim run --actions run.json --revision 2 # fails in a raftplay that may give another hash\n" +
			"  raftplay sim run --for 10s --tla run.ndjson  # a trace for etcd's TLA+ specification",
		Args: cobra.NoArgs,
		RunE: func(command *cobra.Command, _ []string) error {
			if o.duration < 0 || o.duration > sessionpb.RunMicrosMax*time.Microsecond {
				return fmt.Errorf("--for must be 0s to 1,000 hours, not %v", o.duration)
			}
			if o.balance && !o.swarm {
				return errors.New("--balance requires --swarm")
			}
			if o.live && !o.swarm {
				return errors.New("--live requires --swarm")
			}
			if (o.short || o.long) && !o.swarm {
				return errors.New("--short and --long require --swarm")
			}
			if o.unsafe && !o.swarm {
				return errors.New("--unsafe requires --swarm")
			}
			if o.tla != "" && !tla.Available {
				return errors.New("--tla requires a raftplay that was built with `make build`, or with `go build -tags with_tla`")
			}
			return p.Schedule(func(ctx context.Context) error { return o.simulate(ctx, p) })
		},
	}
	o.addSettings(command)
	flags := command.Flags()
	flags.DurationVar(&o.duration, "for", time.Minute, "virtual time to simulate")
	flags.StringVar(&o.until, "until", "", "end the run once this `condition` is true, as in \"two stores lead\"")
	flags.StringVar(&o.actions, "actions", "", "replay a run that the page has exported to this `file`, or the run in a share link; - is standard input")
	flags.BoolVar(&o.exercise, "exercise", false, "run with random crashes, message losses, elections and traffic")
	flags.BoolVar(&o.regions, "regions", false, "run with random splits, membership changes and snapshots")
	flags.BoolVar(&o.swarm, "swarm", false, "replay the run that raftplay sim swarm simulates for the seed; implies --recover")
	flags.BoolVar(&o.recover, "recover", false, "at the end, heal a random quorum of stores and check that every region works again; then heal the rest, and check that every member catches up. Adds all other checks of the swarm")
	flags.BoolVar(&o.unsafe, "unsafe", false, "with --swarm: include faults that Raft does not tolerate")
	flags.BoolVar(&o.short, "short", false, "with --swarm: "+shortUsage)
	flags.BoolVar(&o.long, "long", false, "with --swarm: "+longUsage)
	flags.BoolVar(&o.live, "live", false, "with --swarm: "+liveUsage)
	flags.BoolVar(&o.balance, "balance", false, "with --swarm: "+balanceUsage)
	flags.BoolVar(&o.events, "events", false, "print every event as one line of JSON")
	flags.BoolVar(&o.json, "json", false, "print the summary as one line of JSON")
	flags.StringVar(&o.tla, "tla", "", "write what raft does to this `file`, for etcd's specification Traceetcdraft.tla; see docs/bugs.md")
	command.MarkFlagsMutuallyExclusive("actions", "seed")
	command.MarkFlagsMutuallyExclusive("actions", "exercise", "regions", "swarm")
	command.MarkFlagsMutuallyExclusive("actions", "swarm", "workload")
	for _, own := range []string{"stores", "for"} {
		for _, whole := range []string{"actions", "exercise", "regions", "swarm"} {
			command.MarkFlagsMutuallyExclusive(whole, own)
		}
	}
	return command
}

// addSettings adds the flags that describe a cluster.
func (o *runFlags) addSettings(command *cobra.Command) {
	defaults, flags := sim.DefaultConfig(), command.Flags()
	flags.Uint64Var(&o.seed, "seed", defaults.GetSeed(), "`number` that determines everything random in the run")
	flags.Uint32Var(&o.stores, "stores", defaults.GetStores(), "`number` of stores")
	flags.StringVar(&o.revision, "revision", "", revisionUsage)
	flags.StringSliceVar(&o.bugs, "bug", nil, "add a `bug` to every store; raftplay sim swarm --help lists them")
	flags.StringSliceVar(&o.changes, "change-rule", nil, changeUsage())
	flags.BoolVar(&o.paper, "paper", false, paperUsage)
	flags.StringSliceVar(&o.workload, "workload", nil,
		"`kinds` of simulated clients: registers, sets, counters or bank, optionally with their number, as in bank:8")
}

// run returns the run that the flags describe.
func (o *runFlags) run(stdin io.Reader) (*sessionpb.Run, error) {
	if o.actions != "" {
		return runs.ReadRun(o.actions, stdin)
	}
	workloads, err := workloadsOf(o.workload)
	if err != nil {
		return nil, err
	}
	var run *sessionpb.Run
	switch {
	case o.exercise:
		run = generate.Busy.Run(o.seed)
	case o.regions:
		run = generate.Regions.Run(o.seed)
	case o.swarm:
		return o.swarmRun()
	default:
		run = &sessionpb.Run{Config: sim.DefaultConfig(), NowMicros: o.duration.Microseconds(), ByTime: true}
		run.Config.Seed, run.Config.Stores = o.seed, o.stores
		if o.tla != "" {
			run.Config.Raft.PreVote, run.Config.Raft.CheckQuorum, run.Config.Raft.LeaseReads = false, false, false
		}
	}
	run.Config.Workloads = workloads
	return run, nil
}

// swarmRun needs all options, because a short run reacts to what the stores do.
func (o *runFlags) swarmRun() (*sessionpb.Run, error) {
	bugs, err := parseBugs(o.bugs, o.changes)
	options := &swarm.Options{
		Unsafe: o.unsafe, Live: o.live, Balance: o.balance, Short: o.short, Long: o.long,
		Paper: o.paper, Bugs: bugs,
	}
	if err := cmp.Or(err, checkShort(options)); err != nil {
		return nil, err
	}
	return options.Plan(o.seed), nil
}

// configuredRun returns the run with the bugs and the rules of the flags.
func (o *runFlags) configuredRun(stdin io.Reader) (*sessionpb.Run, error) {
	if err := requireRevision(o.revision); err != nil {
		return nil, err
	}
	run, err := o.run(stdin)
	if err != nil {
		return nil, err
	}
	bugs, err := parseBugs(o.bugs, o.changes)
	if err != nil {
		return nil, err
	}
	if run.GetConfig() != nil {
		isNew := func(bug sessionpb.Bug) bool { return slices.Contains(bugs, bug) }
		run.Config.Bugs = append(slices.DeleteFunc(run.Config.Bugs, isNew), bugs...)
	}
	if o.paper && run.GetConfig().GetRaft() != nil {
		sim.FollowThePaper(run.Config.Raft)
	}
	return run, nil
}

func (o *runFlags) simulate(ctx context.Context, p *cli.Program) error {
	run, err := o.configuredRun(p.Stdin)
	if err != nil {
		return cli.Usage(err)
	}
	until, err := newUntil(o.until)
	if err != nil {
		return cli.Usagef("--until: %w", err)
	}
	out := bufio.NewWriter(p.Stdout)
	t, hasher, recorder := newRunStats(), sim.NewHasher(), history.NewCollector()
	var balances swarm.BalanceCheck
	observers := []sim.Observer{hasher, t, recorder, &balances}
	oracles := swarm.NewOracles(run.GetConfig())
	if o.recover || o.swarm {
		observers = append(observers, oracles)
	}
	if until != nil {
		observers = append(observers, until)
	}
	if o.events {
		observers = append(observers, &eventPrinter{out: out})
	}
	var traces *tlaFiles
	if o.tla != "" {
		if len(run.GetConfig().GetGivenLogs()) > 0 {
			return cli.Usagef("--tla needs a run that starts with empty logs, as the specification does")
		}
		if beyond := beyondTLA(run.GetConfig().GetRaft()); beyond != "" {
			p.Warnf("this run uses %s, which the specification does not have, so it may reject the trace", beyond)
		}
		traces = newTLAFiles(o.tla)
		defer traces.discard()
		observers = append(observers, traces)
	}
	player, err := runs.NewPlayer(p, run, observers...)
	if err != nil {
		return err
	}
	oracles.World = player.World
	done := func() bool {
		return run.GetConfig().GetStopAtViolation() && len(t.Violations) > 0 || until.isMet(player)
	}
	if err := runs.Play(ctx, p, player, run, done); err != nil {
		return errors.Join(err, out.Flush())
	}
	s := t.result(run, player, hasher.Sum(player.World))
	if until != nil {
		s.Until, s.UntilEvent = until.text, until.metSeq
	}
	if (o.recover || o.swarm) && !oracles.IsFlooded() {
		if err := s.recover(ctx, player.Played(), player.World); err != nil {
			return errors.Join(err, out.Flush())
		}
		if failure := balances.Finish(player.World); failure != nil {
			t.Violations = append(t.Violations, failure.String())
		}
		s.Violations = append([]string{}, t.Violations...)
	}
	for _, f := range oracles.Failures {
		s.Violations = append(s.Violations, fmt.Sprintf("%s, at event %d: %s", f.Check, f.Seq, f.Message))
	}
	if traces != nil {
		if err := traces.commit(); err != nil {
			return errors.Join(cli.Usage(err), out.Flush())
		}
	}
	s.setVerdict(history.Check(recorder.History(player.World.Now())))
	if err := errors.Join(s.print(out, o.json), out.Flush()); err != nil {
		return err
	}
	return s.failure()
}

// until waits for a condition.
type until struct {
	text      string
	condition *condition.Condition
	state     condition.State
	met       bool
	metSeq    uint64
}

// newUntil returns nil if there is no condition.
func newUntil(text string) (*until, error) {
	if text == "" {
		return nil, nil
	}
	c, err := condition.Parse(text)
	return &until{text: text, condition: c}, err
}

func (u *until) Event(e *sessionpb.Event) {
	u.state.Event(e)
	if e.GetSeq() == 1 {
		u.condition.Start(&u.state)
	}
	u.check()
}

func (u *until) check() {
	if !u.met && u.condition.Holds(&u.state) {
		u.met, u.metSeq = true, u.state.Seq()
	}
}

// isMet reports whether the condition is true before the next step. Time alone can make it true.
func (u *until) isMet(player *sim.Player) bool {
	if u == nil {
		return false
	}
	if due, ok := player.NextDue(); !u.met && u.condition.Next != condition.Never && (!ok || u.condition.Next <= due) {
		if player.World.AdvanceTo(u.condition.Next) == nil {
			u.state.AdvanceTo(u.condition.Next)
			u.check()
		}
	}
	return u.met
}

// clientsDefault is the number of clients of a workload that does not specify it.
const clientsDefault = 4

var workloadKinds = map[string]sessionpb.WorkloadKind{
	"registers": sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS,
	"sets":      sessionpb.WorkloadKind_WORKLOAD_KIND_SETS,
	"counters":  sessionpb.WorkloadKind_WORKLOAD_KIND_COUNTERS,
	"bank":      sessionpb.WorkloadKind_WORKLOAD_KIND_BANK,
}

// workloadsOf parses the values of --workload: a kind, optionally followed by a number of clients, as in "bank:8".
func workloadsOf(given []string) ([]*sessionpb.Workload, error) {
	var workloads []*sessionpb.Workload
	for _, text := range given {
		name, number, numbered := strings.Cut(text, ":")
		kind, known := workloadKinds[name]
		if !known {
			return nil, fmt.Errorf("--workload must be registers, sets, counters or bank, not %q", name)
		}
		clients := uint64(clientsDefault)
		if numbered {
			var err error
			if clients, err = strconv.ParseUint(number, 10, 32); err != nil {
				return nil, fmt.Errorf("--workload %s: %q is not a number of clients", name, number)
			}
		}
		workloads = append(workloads, &sessionpb.Workload{
			Kind: kind, Clients: uint32(clients), Objects: 3,
			ThinkMicros: 100_000, TimeoutMicros: 1_000_000, AttemptsMax: 10, MisroutePpm: 50_000,
		})
	}
	return workloads, nil
}
