package runs

import (
	"context"
	"fmt"
	"math"
	"runtime/metrics"
	"strings"
	"time"

	"raftplay/core"
	"raftplay/core/check"
	"raftplay/core/givenlogs"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/phrase"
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
		return nil, cli.Usagef("the run's given logs cannot arise: %s", phrase.Paragraph(given.Reason...).String())
	}
	if m := player.Migration; m != nil {
		p.Warnf("this run was made in revision %d of the simulation, and may go differently in this raftplay, which plays revision %d",
			m.GetFromRevision(), core.Revision)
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
	for _, a := range player.Migration.GetActions() {
		p.Warnf("%s", DescribeMigrated(a))
	}
	return nil
}

// DescribeMigrated says in a sentence what has become of an action of a migrated run.
func DescribeMigrated(migrated *sessionpb.MigratedAction) string {
	a := migrated.GetAction()
	body := a.ProtoReflect().WhichOneof(a.ProtoReflect().Descriptor().Oneofs().ByName("action"))
	what := inWords(string(body.Name()))
	if id := sim.MessageIDOf(a); id != nil && *id != 0 {
		what += fmt.Sprint(" ", *id)
	}
	name := fmt.Sprintf("action %d (%s) at %v", migrated.GetNumber(), what, time.Duration(a.GetAtMicros())*time.Microsecond)
	switch {
	case migrated.GetFailure() == "":
		return fmt.Sprintf("%s has only the number of its message, which is now %s", name, describeMessage(a.GetMessage()))
	case a.GetMessage() != nil:
		return fmt.Sprintf("%s was skipped: %s. It was for %s", name, migrated.GetFailure(), describeMessage(a.GetMessage()))
	}
	return fmt.Sprintf("%s was skipped: %s", name, migrated.GetFailure())
}

func describeMessage(m *sessionpb.MessageIdentity) string {
	kind := inWords(strings.TrimPrefix(m.GetType().String(), "MESSAGE_TYPE_"))
	return fmt.Sprintf("the %s that S%d sent to S%d at %v", kind, m.GetFromStore(), m.GetToStore(), time.Duration(m.GetSentMicros())*time.Microsecond)
}

// inWords turns a name of the schema into words.
func inWords(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", " ")) }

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
