package test

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftplay/internal/ownraft"
	"raftplay/internal/text/parse"
	"raftplay/server/raftplay/internal/cli"
)

const (
	nodesMax       = 25
	clientsMax     = 1000
	rateMax        = 10_000
	durationMax    = 24 * time.Hour
	seedDefaultMax = 1_000_000 // short enough to type
)

// options are the flags. Those that Maelstrom has keep their names and units.
type options struct {
	flags                            *pflag.FlagSet
	bin, workload                    string
	nodeCount, testCount             int
	nodes, nemesis, ignore           []string
	rate, concurrency, distribution  string
	seed                             uint64
	dialect, output, skeleton        string
	logStderr, logSent, logDelivered bool
}

// ignoredFlags are Maelstrom's flags for other workloads and checks.
var ignoredFlags = []string{"availability", "consistency-models", "key-count", "max-txn-length", "max-writes-per-key", "topology"}

func (o *options) define(flags *pflag.FlagSet) {
	o.flags = flags
	flags.StringVar(&o.bin, "bin", "", "the program's `file`, to be run in a new, empty folder; the arguments go to it")
	flags.StringVarP(&o.workload, "workload", "w", "lin-kv", "`name` of the workload; there is only one")
	flags.IntVar(&o.nodeCount, "node-count", 0, "number of nodes, named n0, n1 and so on")
	flags.StringSliceVar(&o.nodes, "nodes", []string{"n1", "n2", "n3", "n4", "n5"}, "`names` of the nodes, without --node-count")
	flags.String("time-limit", "", "`seconds` of faults and load (default about 30, or more for slow timers)")
	flags.StringVar(&o.rate, "rate", "", "`requests` a second from all clients together, or 0 for none (default: the test chooses)")
	flags.StringVar(&o.concurrency, "concurrency", "", "number of `clients`; 4n is four for each node (default: the test chooses)")
	flags.String("latency", "0", "mean `milliseconds` that a message between nodes takes, apart from faults")
	flags.StringVar(&o.distribution, "latency-dist", "constant", "`distribution` of latencies: constant, uniform or exponential")
	flags.StringSliceVar(&o.nemesis, "nemesis", nil, "`faults`: partition, delay, loss, kill, pause, or none (default partition,delay,loss)")
	flags.String("nemesis-interval", "", "`seconds` between faults, and the length of a random one (default: depends on the program's timers)")
	flags.StringSliceVar(&o.ignore, "ignore", nil, "`rules` that are not to be checked")
	flags.IntVar(&o.testCount, "test-count", 1, "run this many tests with consecutive seeds, until one finds something")
	flags.Uint64Var(&o.seed, "seed", 0, "seed of the faults and the requests (default: random)")
	flags.StringVar(&o.dialect, "dialect", "", "`file` that corrects how messages are understood; each test saves one to start from")
	flags.StringVar(&o.output, "output", "raftplay-tests", "`folder` in which each test gets a new one for its recording and logs")
	flags.BoolVar(&o.logStderr, "log-stderr", false, "print the nodes' standard error during the test")
	flags.BoolVar(&o.logSent, "log-net-send", false, "print messages as they are sent")
	flags.BoolVar(&o.logDelivered, "log-net-recv", false, "print messages as they are delivered")
	flags.StringVar(&o.skeleton, "skeleton", "", "only print a program to start from, in this `language`: python or go")
	for _, name := range ignoredFlags {
		flags.String(name, "", "a flag of Maelstrom that has no effect here")
		flags.Lookup(name).Hidden = true
	}
}

func word(text string) string { return strings.ToLower(parse.Plain(text)) }

// config returns the first test.
func (o *options) config() (c ownraft.Config, err error) {
	if word(o.workload) != "lin-kv" {
		return c, fmt.Errorf("there is no workload %.40q: raftplay tests Raft, with lin-kv only", o.workload)
	}
	if o.testCount < 1 {
		return c, fmt.Errorf("--test-count must be at least 1, not %d", o.testCount)
	}
	if c.Seed = o.seed; !o.flags.Changed("seed") {
		c.Seed = rand.Uint64N(seedDefaultMax)
	}
	if c.Ignored, err = readRules(o.ignore, ownraft.TestRules()); err != nil {
		return c, err
	}
	err = cmp.Or(o.readNodes(&c), o.readLoad(&c), o.readFaults(&c),
		readDuration(o.flags, &c.TimeLimit, "time-limit", "s", time.Millisecond),
		readDuration(o.flags, &c.FaultInterval, "nemesis-interval", "s", time.Millisecond),
		readDuration(o.flags, &c.Latency, "latency", "ms", 0))
	return c, err
}

var nodeName, reservedName = regexp.MustCompile(`^\w[\w.-]{0,15}$`), regexp.MustCompile(`^(c\d+|(lin|seq|lww)-kv|lin-tso)$`)

func (o *options) readNodes(c *ownraft.Config) error {
	if o.flags.Changed("node-count") {
		for i := range min(o.nodeCount, nodesMax) {
			c.Nodes = append(c.Nodes, fmt.Sprint("n", i))
		}
		return cli.CheckRange("--node-count", o.nodeCount, 1, nodesMax)
	}
	if _, err := strconv.Atoi(strings.Join(o.nodes, ",")); err == nil {
		return fmt.Errorf("--nodes takes names: for a number of nodes, write --node-count %s", o.nodes[0])
	}
	for _, name := range o.nodes {
		if !nodeName.MatchString(name) || reservedName.MatchString(name) || slices.Contains(c.Nodes, name) {
			return fmt.Errorf("--nodes cannot have %.40q: a name has up to 16 letters and digits, and is not that of another node, a client or a service", name)
		}
		c.Nodes = append(c.Nodes, name)
	}
	return cli.CheckRange("the number of --nodes", len(c.Nodes), 1, nodesMax)
}

func (o *options) readLoad(c *ownraft.Config) (err error) {
	if o.flags.Changed("rate") {
		c.Rate, err = strconv.ParseFloat(word(o.rate), 64)
		if c.NoClients = c.Rate == 0; err != nil || !(c.NoClients || c.Rate >= 0.001 && c.Rate <= rateMax) {
			return fmt.Errorf("--rate must be 0, or 0.001 to %d requests a second, not %.40q", rateMax, o.rate)
		}
	}
	if !o.flags.Changed("concurrency") {
		return nil
	}
	digits, perNode := strings.CutSuffix(word(o.concurrency), "n")
	number, err := strconv.ParseUint(digits, 10, 24)
	if err != nil {
		return fmt.Errorf("--concurrency must be a number of clients, such as 10, or 4n for four for each node, not %.40q", o.concurrency)
	}
	if c.Concurrency = int(number); perNode {
		c.Concurrency *= len(c.Nodes)
	}
	return cli.CheckRange("--concurrency", c.Concurrency, 1, clientsMax)
}

var (
	faults        = map[string]ownraft.Faults{"partition": ownraft.Partition, "delay": ownraft.Delay, "loss": ownraft.Loss, "kill": ownraft.Kill, "pause": ownraft.Pause, "none": 0}
	distributions = map[string]ownraft.Distribution{"constant": ownraft.Constant, "uniform": ownraft.Uniform, "exponential": ownraft.Exponential}
)

func (o *options) readFaults(c *ownraft.Config) error {
	var known bool
	if c.Distribution, known = distributions[word(o.distribution)]; !known {
		return fmt.Errorf("--latency-dist must be constant, uniform or exponential, not %.40q", o.distribution)
	}
	if !o.flags.Changed("nemesis") {
		c.Faults = ownraft.DefaultFaults
	}
	for _, name := range o.nemesis {
		fault, known := faults[word(name)]
		switch c.Faults |= fault; {
		case !known:
			return fmt.Errorf("--nemesis has no fault %.40q: choose from partition, delay, loss, kill and pause, or none", name)
		case fault == 0 && len(o.nemesis) > 1:
			return errors.New("--nemesis cannot have both none and a fault")
		case fault == ownraft.Pause && !ownraft.CanPause:
			return errors.New("--nemesis pause is not available on Windows")
		}
	}
	return nil
}

// readRules reads the names of --ignore.
func readRules(names []string, known []*ownraft.Rule) (rules []*ownraft.Rule, err error) {
	for _, name := range names {
		i := slices.IndexFunc(known, func(r *ownraft.Rule) bool { return r.Name == word(name) })
		if i < 0 {
			return nil, fmt.Errorf("--ignore has no rule %.40q: take the name from the report, as in --ignore %s", name, known[0].Name)
		}
		rules = append(rules, known[i])
	}
	return rules, nil
}

// readDuration reads a duration, or a bare number of units.
func readDuration(flags *pflag.FlagSet, d *time.Duration, flag, unit string, low time.Duration) (err error) {
	if !flags.Changed(flag) {
		return nil
	}
	text := flags.Lookup(flag).Value.String()
	if _, err := strconv.ParseFloat(word(text), 64); err == nil {
		text = word(text) + unit
	}
	if *d, err = parse.Duration(text); err != nil {
		return fmt.Errorf("--%s: %w", flag, err)
	}
	return cli.CheckRange("--"+flag, *d, low, durationMax)
}

// repeat returns the command that runs one test again.
func (o *options) repeat(seed uint64, args []string) string {
	words := append([]string{"raftplay", "test", "--seed", fmt.Sprint(seed)}, flagWords(o.flags, "seed", "test-count")...)
	if len(args) > 0 {
		words = append(append(words, "--"), args...)
	}
	return commandLine(words)
}

// flagWords returns the flags that were given with a value.
func flagWords(flags *pflag.FlagSet, except ...string) (words []string) {
	flags.Visit(func(f *pflag.Flag) {
		switch kind := f.Value.Type(); {
		case kind == "bool" || slices.Contains(except, f.Name) || f.Hidden:
		case kind == "stringSlice":
			words = append(words, "--"+f.Name, strings.Trim(f.Value.String(), "[]"))
		default:
			words = append(words, "--"+f.Name, f.Value.String())
		}
	})
	return words
}

var plainWord = regexp.MustCompile(`^[\pL\pN_./:,+-][\pL\pN_./:,+=@-]*$`)

// commandLine quotes words for the system's shell.
func commandLine(words []string) string {
	quoted := slices.Clone(words)
	for i, w := range words {
		switch {
		case plainWord.MatchString(w):
		case runtime.GOOS == "windows":
			quoted[i] = `"` + strings.ReplaceAll(w, `"`, `""`) + `"`
		default:
			quoted[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
