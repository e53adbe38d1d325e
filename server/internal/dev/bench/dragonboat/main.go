// Command dragonboat measures puts over many raft groups of dragonboat, for comparison with raftplay. Three processes have a member of each
// group, and sync their logs. This one leads all groups and runs the proposers.
//
// It is a separate module, so that nothing else here depends on dragonboat:
//
//	cd server/internal/dev/bench/dragonboat && go build -o bench-dragonboat && ./bench-dragonboat --groups 256 --one-shard
//
// It prints one line of JSON.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, os.Args[1:], os.Stdout); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintf(os.Stderr, "bench-dragonboat: %v\n", err)
		os.Exit(1)
	}
}

// plan holds the flags.
type plan struct {
	groups, clients int
	length          time.Duration
	oneShard        bool
}

const clientsMax = 10_000

func parsePlan(args []string) (p plan, err error) {
	flags := flag.NewFlagSet("bench-dragonboat", flag.ContinueOnError)
	flags.IntVar(&p.groups, "groups", 256, "number of raft groups")
	flags.IntVar(&p.clients, "clients", 256, "number of concurrent proposers")
	flags.DurationVar(&p.length, "for", 5*time.Second, "length of the measurement")
	flags.BoolVar(&p.oneShard, "one-shard", false, "use one shard for the log and for each engine, so that all groups share a sync")
	switch err = flags.Parse(args); {
	case err != nil:
	case p.groups < 1 || p.groups > keys:
		err = fmt.Errorf("--groups must be 1 to %d, not %d", keys, p.groups)
	case p.clients < 1 || p.clients > clientsMax:
		err = fmt.Errorf("--clients must be 1 to %d, not %d", clientsMax, p.clients)
	case p.length <= 0:
		err = fmt.Errorf("--for must be more than 0s, not %v", p.length)
	}
	return p, err
}

func run(ctx context.Context, args []string, out io.Writer) (err error) {
	if len(args) == 1 && args[0] == followerArgument {
		return runFollower(os.Stdin)
	}
	p, err := parsePlan(args)
	if err != nil {
		return err
	}
	c := &cluster{}
	defer func() { err = errors.Join(err, c.stop()) }()
	if err := c.start(ctx, p); err != nil {
		return err
	}
	r, err := measure(ctx, c.leader, p)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(r)
}
