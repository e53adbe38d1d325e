// Command hunt measures the swarm by the real bugs that it finds; `make hunt` runs it. It puts one
// bug of a released revision back into today's store, runs fresh seeds until one fails, and prints
// how long that took.
//
//	hunt [-bug NAME] [-limit 5m] [-start SEED] [-save FOLDER]
//	hunt -unreached PROFILE
//
// It exits with 1 if today's store fails, and with 2 if it cannot hunt.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/knownbug"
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
	if err := run(context.Background(), os.Args[1:], os.Stdout); err != nil {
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
	if err := flags.Parse(args); err != nil {
		return err
	}
	switch {
	case *profile != "":
		return printUnreached(out, *profile, os.DirFS("."))
	case h.limit <= 0:
		return errors.New("the time limit must be positive, such as 5m")
	case strings.EqualFold(*names, noBug):
		return h.huntToday(ctx)
	}
	bugs, err := parseBugs(*names)
	if err != nil {
		return err
	}
	return h.score(ctx, bugs)
}

func parseBugs(names string) (bugs []knownbug.Bug, err error) {
	spelling := strings.NewReplacer(",", " ", "_", "-")
	for _, name := range strings.Fields(spelling.Replace(strings.ToLower(names))) {
		if !slices.Contains(knownbug.All(), knownbug.Bug(name)) {
			return nil, fmt.Errorf("there is no bug %q: choose %s, or from %v", name, noBug, knownbug.All())
		}
		bugs = append(bugs, knownbug.Bug(name))
	}
	if len(bugs) == 0 {
		return knownbug.All(), nil
	}
	return bugs, nil
}
