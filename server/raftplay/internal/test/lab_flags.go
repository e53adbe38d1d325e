package test

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftplay/internal/ownraft"
	"raftplay/internal/text/parse"
	"raftplay/server/raftplay/internal/cli"
)

const (
	labCountMax    = 100_000
	labParallelMax = 256
)

// labOptions are the flags of `raftplay lab`.
type labOptions struct {
	flags                *pflag.FlagSet
	dir, dialect, output string
	patterns, ignore     []string
	count, parallel      int
	race, keepGoing      bool

	timeout time.Duration
	ignored []*ownraft.Rule
}

func (o *labOptions) define(flags *pflag.FlagSet) {
	o.flags = flags
	flags.StringArrayVar(&o.patterns, "run", nil, "run the tests that match this `pattern`, as go test does: 3C, Backup or '3A|3B' (default: all)")
	flags.IntVar(&o.count, "count", 1, "run each test this many times")
	flags.IntVar(&o.parallel, "parallel", 0, "run this many tests at once (default: one for each core, up to 8)")
	flags.BoolVar(&o.race, "race", false, "build with Go's race detector")
	flags.BoolVar(&o.keepGoing, "keep-going", false, "go on after a failure")
	flags.StringSliceVar(&o.ignore, "ignore", nil, "`rules` that are not to be checked")
	flags.String("timeout", "", fmt.Sprintf("`seconds` after which a test counts as hung, and is ended (default %v)", ownraft.LabTimeoutDefault.Seconds()))
	flags.StringVar(&o.dialect, "dialect", "", "`file` that corrects how messages are understood; each recording comes with one to start from")
	flags.StringVar(&o.output, "output", "", "`folder` for the recordings of failures (default: raftplay/lab in your cache folder)")
}

func (o *labOptions) read(args []string) error {
	if len(args) > 1 {
		return fmt.Errorf("lab takes one folder, but there is also %.40q; choose tests as in --run '3A|3B'", args[1])
	} else if len(args) == 1 {
		o.dir = args[0]
	}
	if !o.flags.Changed("parallel") {
		o.parallel = min(runtime.NumCPU(), 8)
	}
	var err error
	if o.ignored, err = readRules(o.ignore, ownraft.LabRules()); err != nil {
		return err
	}
	for _, pattern := range o.alternatives() {
		if _, err := regexp.Compile(pattern); err != nil {
			return fmt.Errorf("--run takes a regular expression, such as '3A|3B': %w", err)
		} else if strings.Contains(pattern, "/") {
			return fmt.Errorf("--run chooses whole tests, and %.60q names a subtest", pattern)
		}
	}
	o.timeout = ownraft.LabTimeoutDefault
	return cmp.Or(cli.CheckRange("--count", o.count, 1, labCountMax), cli.CheckRange("--parallel", o.parallel, 1, labParallelMax),
		readDuration(o.flags, &o.timeout, "timeout", "s", time.Second))
}

// alternatives splits lists such as "3A, 3B", as no test has a comma or a space in its name.
func (o *labOptions) alternatives() (patterns []string) {
	for _, text := range o.patterns {
		if text = parse.Plain(text); strings.ContainsAny(text, "{[(|") {
			patterns = append(patterns, strings.ReplaceAll(text, " ", ""))
		} else {
			patterns = append(patterns, strings.Fields(strings.ReplaceAll(text, ",", " "))...)
		}
	}
	return patterns
}

// choose returns the tests that --run matches. Case counts unless a pattern then matches nothing.
func (o *labOptions) choose(tests []string) ([]string, error) {
	if len(tests) == 0 {
		return nil, errors.New("the lab's test files have no test; restore them from the course")
	}
	var patterns []*regexp.Regexp
	for _, text := range o.alternatives() {
		pattern := regexp.MustCompile(text)
		if !slices.ContainsFunc(tests, pattern.MatchString) {
			pattern = regexp.MustCompile("(?i)" + text)
		}
		if !slices.ContainsFunc(tests, pattern.MatchString) {
			return nil, fmt.Errorf("no test matches %.60q: this lab's tests go from %s to %s", text, tests[0], tests[len(tests)-1])
		}
		patterns = append(patterns, pattern)
	}
	return slices.DeleteFunc(slices.Clone(tests), func(test string) bool {
		return patterns != nil && !slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return p.MatchString(test) })
	}), nil
}

// repeat returns the command that runs a failed test again, or all after a pass.
func (o *labOptions) repeat(test string, passed bool) string {
	words := []string{"raftplay", "lab"}
	if o.dir != "" {
		words = append(words, o.dir)
	}
	if passed {
		test = strings.Join(o.alternatives(), "|")
	}
	if test != "" {
		words = append(words, "--run", test)
	}
	if o.race {
		words = append(words, "--race")
	}
	return commandLine(append(words, flagWords(o.flags, "run")...))
}
