package runs

import (
	"context"
	"fmt"
	"math"
	"runtime/metrics"

	"raftplay/core"
	"raftplay/core/check"
	"raftplay/core/givenlogs"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/server/raftplay/internal/cli"
)

// NewPlayer returns a player whose run is checked after every event, before the other observers receive it.
func NewPlayer(p *cli.Program, run *sessionpb.Run, observers ...sim.Observer) (*sim.Player, error) {
	var player *sim.Player // set before the checks can report a violation
	checks := check.New(func(v *sessionpb.Violation) { player.World.Report(v) })
	player, err := sim.NewPlayer(run, append([]sim.Observer{checks}, observers...)...)
	if err != nil {
		return nil, cli.Usage(err)
	}
	if given := givenlogs.Explain(sim.GivenServers(run.GetConfig())); given.Possibility == givenlogs.Impossible {
		return nil, cli.Usagef("the run's given logs cannot arise: %s", givenlogs.Paragraph(given.Reason))
	}
	if player.Migrated {
		p.Warnf("this run was made by another version of raftplay, and may go differently in version %s", core.Version)
	}
	return player, nil
}

// Play plays the run to its end, or until it is done.
func Play(ctx context.Context, p *cli.Program, player *sim.Player, run *sessionpb.Run, done func() bool) error {
	shown := p.Progress()
	defer shown.Clear()
	for i := 1; !done(); i++ {
		more, err := player.Next()
		if err != nil {
			return cli.Usage(err)
		}
		if !more {
			break
		}
		if i%1024 == 0 {
			if ctx.Err() != nil {
				return fmt.Errorf("interrupted after %d steps", player.World.Steps())
			}
			if err := checkRunMemory(); err != nil {
				return cli.Usage(err)
			}
			shown.Show(player.World.Now(), run.GetNowMicros())
		}
	}
	shown.Clear()
	if n := len(player.Refused); n == 1 && player.Migrated {
		p.Warnf("1 action of this run is no longer possible and was skipped: %v", player.Refused[0])
	} else if n > 1 && player.Migrated {
		p.Warnf("%d actions of this run are no longer possible and were skipped, the first of them: %v", n, player.Refused[0])
	}
	return nil
}

// runMemoryBytesMax limits what a simulated run holds, unless GOMEMLIMIT sets another limit. Logs, regions, held messages and the
// history of clients can all grow with a run, and no setting alone says how fast.
const runMemoryBytesMax = 2 << 30

// checkRunMemory returns an error if more memory was in use after the last garbage collection than a run may hold.
func checkRunMemory() error {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(samples)
	live, limit := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	if limit == math.MaxInt64 {
		limit = runMemoryBytesMax
	}
	if live > limit {
		return fmt.Errorf("the run needs more than %d MiB of memory, which is the limit: shorten it, or allow more, as in GOMEMLIMIT=16GiB", limit>>20)
	}
	return nil
}
