// Command hunt measures the swarm by the real bugs that it finds; `make hunt` runs it. It builds the store
// with one patch of .ci/real-bugs, runs fresh seeds until one fails, and prints how long that took.
//
//	hunt [-bug NAME] [-limit 5m] [-start SEED] [-save FOLDER]
//	hunt -unreached PROFILE
//
// It must run in the root of the repository. It exits with 1 if today's store fails, and with 2 if it cannot hunt.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/signal"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/testing/mutation"
)

const (
	// Fresh seeds begin above any that a test or a person would choose.
	freshSeedMin = 1 << 32
	// gcPercent trades memory for time. Runs are small.
	gcPercent = 1000
	// noBug hunts in today's store.
	noBug = "none"
)

func main() {
	debug.SetGCPercent(gcPercent)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "hunt:", err)
		if errors.Is(err, errFailsToday) {
			os.Exit(1)
		}
		os.Exit(2)
	}
}

func run(ctx context.Context, args []string, out io.Writer) error {
	h := hunt{out: out, start: freshSeedMin + rand.Uint64N(freshSeedMin)}
	flags := flag.NewFlagSet("hunt", flag.ContinueOnError)
	names := flags.String("bug", "", "the bugs to hunt, or none for today's store; by default all")
	profile := flags.String("unreached", "", "only list what this coverage `profile` has not reached of the store's protocol")
	flags.DurationVar(&h.limit, "limit", 5*time.Minute, "the time for each bug")
	flags.Func("start", "the first `seed`; by default a random one", func(text string) (err error) {
		const seedBitsMax = 63 // leaves enough seeds after it
		h.start, err = strconv.ParseUint(text, 10, seedBitsMax)
		return err
	})
	flags.StringVar(&h.folder, "save", "", "shrink each find, and write it to this `folder`")
	job := flags.String("job", "", "what a copy of this program that has a bug does for the hunt")
	if err := flags.Parse(args); err != nil {
		return err
	}
	switch {
	case *profile != "":
		return printUnreached(out, *profile, os.DirFS("."))
	case h.limit <= 0:
		return errors.New("the time limit must be positive, such as 5m")
	case *job != "":
		return h.doJob(ctx, *job)
	case strings.EqualFold(*names, noBug):
		return h.huntToday(ctx)
	}
	bugs, err := parseBugs(*names)
	if err != nil {
		return err
	}
	return h.score(ctx, bugs)
}

func parseBugs(names string) (bugs []mutation.Mutation, err error) {
	all, err := mutation.Read(mutation.RealBugs)
	if err != nil {
		return nil, err
	}
	var known []string
	for _, m := range all {
		known = append(known, m.Bug)
	}
	spelling := strings.NewReplacer(",", " ", "_", "-")
	for _, name := range strings.Fields(spelling.Replace(strings.ToLower(names))) {
		at := slices.Index(known, name)
		if at < 0 {
			return nil, fmt.Errorf("there is no bug %q: choose %s, or from %v", name, noBug, known)
		}
		bugs = append(bugs, all[at])
	}
	if len(bugs) == 0 {
		return all, nil
	}
	return bugs, nil
}
