//go:build unix

package torture

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"raftplay/internal/testing/skip"
)

// cyclesShort is the default number of cycles.
const cyclesShort = 8

func TestAcknowledgedWritesSurviveKilledAndFrozenProcesses(t *testing.T) {
	skip.Long(t)
	if testing.Short() {
		t.Parallel()
	}
	cycles := *cyclesFlag
	if cycles == 0 {
		cycles = cyclesShort
		if testing.Short() {
			cycles = 4
		}
	}
	seed := *seedFlag
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("replay: make torture CYCLES=%d SEED=%d", cycles, seed)
		}
	})
	g := newProcessCluster(t, 3)
	g.LogsThroughPipes = true
	g.startAll()
	began := time.Now()
	l := startLoad(t, g.Endpoints(), seed)
	o := l.operate(3, seed, operatorPauseMax)
	draw := rand.New(rand.NewPCG(seed, 0))
	for n := range cycles {
		l.epoch.Store(int64(n))
		c := drawCycle(draw, 3)
		// The store logs when another one fails. Its output stays closed until it is restarted.
		if n%2 == 0 {
			c.outputClosed = c.faults[0].store%3 + 1
		}
		if testing.Verbose() {
			t.Logf("%v, cycle %d: %v", time.Since(began).Round(time.Millisecond), n+1, c)
		}
		if err := g.injectAll(c); err != nil {
			t.Fatalf("cycle %d, %v: %v", n+1, c, err)
		}
		if err := l.awaitWrite(t); err != nil {
			t.Fatalf("cycle %d, %v: %v", n+1, c, err)
		}
		must(t, g.UnexpectedExits())
	}
	l.stop()
	must(t, l.readBack(t))
	must(t, o.restoreAll(t.Context()))
	must(t, o.awaitCaughtUp(t.Context()))
	took := time.Since(began)
	t.Logf("%d cycles in %v, %v each", cycles, took.Round(time.Millisecond), (took / time.Duration(cycles)).Round(time.Millisecond))
	t.Logf("the operator's changes: %v", o.done)
	l.h.mustBeLinearizable(t, g.Dir)
}

// fault is a fault of one store.
type fault struct {
	store uint64
	kind  faultKind
	// lasts is the time until the store runs again.
	lasts time.Duration
	// again is the time from the restart of a killed store until it is killed once more, perhaps before it serves. 0 means never.
	again time.Duration
}

type faultKind uint8

const (
	killed  faultKind = iota // kill -9
	frozen                   // SIGSTOP, and later SIGCONT: its clock jumps
	stopped                  // SIGTERM: it transfers its leaderships
)

func (b fault) String() string {
	s := fmt.Sprintf("S%d %s for %v", b.store, []string{"killed", "frozen", "stopped"}[b.kind], b.lasts)
	if b.again > 0 {
		s += fmt.Sprintf(" and killed again %v after its start", b.again)
	}
	return s
}

// cycle injects faults into some stores at the same time, after a while.
type cycle struct {
	after  time.Duration
	faults []fault
	// outputClosed is the store whose output loses its reader before the faults, or 0.
	outputClosed uint64
}

func (c cycle) String() string {
	var all []string
	if c.outputClosed != 0 {
		all = append(all, fmt.Sprintf("the output of S%d closed", c.outputClosed))
	}
	for _, b := range c.faults {
		all = append(all, b.String())
	}
	return fmt.Sprintf("after %v: %s", c.after, strings.Join(all, ", "))
}

const (
	workMax     = 400 * time.Millisecond
	downtimeMax = 800 * time.Millisecond
	againMax    = 150 * time.Millisecond
	// Some freezes must last longer than 600 ms, within which a frozen leader is replaced.
	freezeMax = 1500 * time.Millisecond
)

func drawMillis(draw *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(draw.Int64N(most.Milliseconds())+1) * time.Millisecond
}

// drawCycle returns random faults of stores 1 to n: usually of one, sometimes of two or all.
func drawCycle(draw *rand.Rand, n int) cycle {
	c := cycle{after: drawMillis(draw, workMax)}
	affected := 1
	switch chance := draw.IntN(100); {
	case chance < 12:
		affected = n
	case chance < 35:
		affected = 2
	}
	for _, at := range draw.Perm(n)[:affected] {
		b := fault{store: uint64(at + 1), lasts: drawMillis(draw, downtimeMax)}
		switch chance := draw.IntN(100); {
		case chance < 25:
			b.kind, b.lasts = frozen, drawMillis(draw, freezeMax)
		case chance < 35:
			b.kind = stopped
		case chance < 60:
			b.again = drawMillis(draw, againMax)
		}
		c.faults = append(c.faults, b)
	}
	return c
}

// injectAll injects the faults of a cycle, and returns when all stores run again.
func (g *processCluster) injectAll(c cycle) error {
	time.Sleep(c.after)
	if c.outputClosed != 0 {
		g.Store(c.outputClosed).CloseOutputs()
	}
	failed := make(chan error, len(c.faults))
	for _, b := range c.faults {
		go func() { failed <- g.inject(b) }()
	}
	var err error
	for range c.faults {
		err = errors.Join(err, <-failed)
	}
	return err
}

func (g *processCluster) inject(b fault) error {
	if b.kind == frozen {
		err := g.freeze(b.store)
		time.Sleep(b.lasts)
		return errors.Join(err, g.thaw(b.store))
	}
	end := g.kill
	if b.kind == stopped {
		end = g.stop
	}
	if err := end(b.store); err != nil {
		return err
	}
	time.Sleep(b.lasts)
	if b.again > 0 {
		if _, err := g.Launch(b.store); err != nil {
			return err
		}
		time.Sleep(b.again)
		if err := g.Store(b.store).UnexpectedExit(); err != nil {
			return err
		}
		if err := g.kill(b.store); err != nil {
			return err
		}
	}
	return g.Start(b.store)
}
