//go:build unix

package torture

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/view/gateway"
)

// incidentRun causes faults in three stores with three regions. It keeps what it has done, what its
// clients have seen, and what the product has said. incident_oracle_test.go compares them.
type incidentRun struct {
	*testing.T
	g        *processCluster
	x        *linkProxy
	watchers sync.WaitGroup

	mu sync.Mutex
	incidentTruth
	lines   []shownEvent
	reports []shownHealth
}

func (r *incidentRun) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func TestTheHistoryAndTheHealthAreTrueDuringOverlappingFaults(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	cycles := max(*cyclesFlag, 2)
	t.Logf("replay: go test ./server/internal/dev/torture -count=1 -run '^%s$' -seed=%d -cycles=%d", t.Name(), *seedFlag, cycles)
	r := &incidentRun{T: t}
	// With the usual tick, a busy machine seldom causes faults of its own.
	r.g, r.x = startWithLinkProxy(t, "--tick", "100ms")
	c := open(t, r.x.endpoints())
	mustSplit(t, c, "h")
	mustSplit(t, c, "p")
	ctx, cancel := context.WithCancel(t.Context())
	defer r.watchers.Wait()
	defer cancel()
	defer r.logIfFailed()
	r.watch(ctx, awaitRegions(t, c, 3))
	r.awaitCalm()
	r.locked(func() { r.began = time.Now() })

	draw := rand.New(rand.NewPCG(*seedFlag, 82))
	for range cycles {
		r.runCycle(draw)
		r.awaitCalm()
	}
	eventually(t, "every outage is told", func() (isTold bool) {
		r.locked(func() { isTold = len(r.untold(r.lines)) == 0 })
		return isTold
	})
	afterwards := r.readEvents()
	cancel()
	r.watchers.Wait()
	problems := slices.Concat(r.untrueEvents(r.lines), r.untrueHealth(r.reports))
	for _, problem := range slices.Concat(r.untrueEvents(afterwards), r.untold(afterwards)) {
		problems = append(problems, "afterwards: "+problem)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
	t.Logf("%d faults; checked %d lines and %d reports of health", len(r.faults), len(r.lines), len(r.reports))
	t.Log(r.g.mustPrint("ctl events --endpoints "+r.endpoints(), 0, "started"))
}

func (r *incidentRun) endpoints() string { return strings.Join(r.x.endpoints(), ",") }

func (r *incidentRun) logIfFailed() {
	if r.Failed() {
		r.locked(func() { r.Logf("faults:%v\nuntold: %q\nlines:%v", r.faults, r.untold(r.lines), r.lines) })
	}
}

// runCycle begins up to three faults, and ends them in another order. The pauses are part of the faults.
func (r *incidentRun) runCycle(draw *rand.Rand) {
	pause := func() { time.Sleep(drawMillis(draw, []time.Duration{time.Millisecond, 3 * time.Second}[draw.IntN(2)])) }
	var ends []func()
	hasLinkFault := false
	for _, index := range draw.Perm(3)[:1+draw.IntN(3)] {
		f := &causedFault{store: uint64(index + 1)}
		f.kind = []string{sigkill, sigkill, sigterm, sigstop, unlinked, unlinked}[draw.IntN(6)]
		if f.kind == unlinked && hasLinkFault {
			f.kind = sigkill
		}
		hasLinkFault = hasLinkFault || f.kind == unlinked
		ends = append(ends, r.begin(f, draw))
		pause()
	}
	if draw.IntN(2) == 0 {
		eventually(r, "the faults are told while they last", func() (areTold bool) {
			r.locked(func() { areTold = r.areLastingFaultsTold(r.lines) })
			return areTold
		})
	}
	time.Sleep(drawMillis(draw, 5*time.Second))
	for _, index := range draw.Perm(len(ends)) {
		ends[index]()
		pause()
	}
}

// begin causes a fault, and returns the function that ends it.
func (r *incidentRun) begin(f *causedFault, draw *rand.Rand) (end func()) {
	cause, cure := r.g.kill, r.g.Start
	switch f.kind {
	case sigterm:
		cause = r.g.stop
	case sigstop:
		cause, cure = r.g.freeze, r.g.thaw
	case unlinked:
		a, b, c := f.store, f.store%3+1, (f.store+1)%3+1
		f.links = []link{{a, b}, {b, a}, {a, c}, {c, a}}[:[]int{1, 2, 4, 4}[draw.IntN(4)]]
		f.linkKind = []linkFaultKind{cut, stalled, blackholed}[draw.IntN(3)]
		cause = func(uint64) error {
			for _, l := range f.links {
				r.x.setFault(l, linkFault{kind: f.linkKind})
			}
			return nil
		}
		cure = func(uint64) error { r.x.heal(); return nil }
	}
	f.outer = interval{time.Now(), never}
	must(r, cause(f.store))
	f.inner = interval{time.Now(), never}
	r.locked(func() { r.faults = append(r.faults, f) })
	return func() {
		r.locked(func() { f.inner.to = time.Now() })
		must(r, cure(f.store))
		r.locked(func() { f.outer.to = time.Now() })
	}
}

// awaitCalm waits until all regions take writes, and all that has begun is told to have ended.
func (r *incidentRun) awaitCalm() {
	healed := time.Now()
	eventually(r, "all is well, and is told so", func() (isCalm bool) {
		r.locked(func() {
			isOpen := func(p toldPeriod) bool { return p.to.Equal(never) }
			isCalm = len(r.lines) > 0 && !slices.ContainsFunc(periodsOf(r.lines), isOpen)
			for _, writes := range r.writes {
				isCalm = isCalm && hasWithin(writes, interval{healed, never})
			}
			for _, by := range []string{"ctl", "the page"} {
				isHealthy := func(h shownHealth) bool { return h.by == by && h.isHealthy && h.to.After(healed) }
				isCalm = isCalm && slices.ContainsFunc(r.reports, isHealthy)
			}
		})
		return isCalm
	})
}

// watch starts the clients, and everything that the product shows.
func (r *incidentRun) watch(ctx context.Context, regions []client.RegionInfo) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes, r.answers = map[uint64][]interval{}, map[uint64][]interval{}
	r.leaders = map[[2]uint64]uint64{}
	c := openWithTimeout(r, r.x.endpoints(), time.Second)
	repeat := func(successes map[uint64][]interval, id uint64, attempt func(context.Context) error) {
		successes[id] = nil
		r.watchers.Go(func() {
			for wait.Sleep(ctx, 20*time.Millisecond) {
				began := time.Now()
				attempting, cancel := context.WithTimeout(ctx, time.Second)
				if attempt(attempting) == nil {
					done := interval{began, time.Now()}
					r.locked(func() { successes[id] = append(successes[id], done) })
				}
				cancel()
			}
		})
	}
	for _, of := range regions {
		key := append(slices.Clone(of.Region.GetStartKey()), 'a')
		repeat(r.writes, of.Region.GetId(), func(ctx context.Context) error { return c.Put(ctx, key, key) })
	}
	for id := range r.g.Peers {
		repeat(r.answers, id, func(ctx context.Context) error {
			_, err := c.DoOnStore(ctx, id, get("a", raftcmdpb.ReadMode_READ_MODE_STALE))
			return err
		})
	}
	r.followEvents(ctx)
	r.askHealth(ctx)
	r.viewHealth(ctx)
}

func (r *incidentRun) followEvents(ctx context.Context) {
	follow := exec.CommandContext(ctx, r.g.Program, "ctl", "events", "--follow", "--json", "--endpoints", r.endpoints())
	out, err := follow.StdoutPipe()
	must(r, err)
	must(r, follow.Start())
	r.watchers.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			e := shownEvent{shownAt: time.Now()}
			if err := json.Unmarshal(lines.Bytes(), &e.eventLine); err != nil {
				r.Errorf("%q is no event: %v", lines.Text(), err)
			}
			r.locked(func() { r.lines = append(r.lines, e) })
		}
		_ = follow.Wait() // The test has killed it.
	})
}

// readEvents returns the history for somebody who has not watched.
func (r *incidentRun) readEvents() (events []shownEvent) {
	for line := range strings.Lines(r.g.mustPrint("ctl events --json --endpoints "+r.endpoints(), 0, "")) {
		events = append(events, shownEvent{parseEvent(r.T, line), time.Now()})
	}
	return events
}

// askHealth does what `ctl status` does, again and again.
func (r *incidentRun) askHealth(ctx context.Context) {
	r.watchers.Go(func() {
		for wait.Sleep(ctx, 300*time.Millisecond) {
			shown := shownHealth{by: "ctl", interval: interval{from: time.Now()}}
			out, _ := exec.CommandContext(ctx, r.g.Program, "ctl", "status", "--json", "--endpoints", r.endpoints()).Output()
			shown.to = time.Now()
			var status struct {
				State    string
				Problems []struct{ Text string }
				Regions  []struct{ ID, Leader, Term uint64 }
			}
			if err := json.Unmarshal(out, &status); err != nil && ctx.Err() == nil {
				r.Errorf("%q is no status: %v", out, err)
			}
			shown.isHealthy = status.State == "healthy"
			shown.isServing = shown.isHealthy || status.State == "degraded"
			for _, problem := range status.Problems {
				shown.texts = append(shown.texts, problem.Text)
			}
			r.locked(func() {
				r.reports = append(r.reports, shown)
				for _, of := range status.Regions {
					r.leaders[[2]uint64{of.ID, of.Term}] = of.Leader
				}
			})
		}
	})
}

// pageLagMax is how old the page's health may be: stores report every second, count as silent after
// two, and a new state has to last before it is shown.
const pageLagMax = 6 * time.Second

// viewHealth keeps what the page's bar shows.
func (r *incidentRun) viewHealth(ctx context.Context) {
	stores := gateway.NewClientCluster(openForFaults(r, r.x.endpoints()))
	g, err := gateway.Open(gateway.Config{Cluster: stores, ReportsHealth: true})
	must(r, err)
	session, err := g.Open(sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
	must(r, err)
	r.watchers.Go(func() {
		defer g.Close()
		for wait.Sleep(ctx, 200*time.Millisecond) {
			asked, frame := time.Now(), &sessionpb.Frame{}
			own, shared := session.Handle(ctx, &sessionpb.Request{}).Append(nil)
			if err := proto.Unmarshal(slices.Concat(own, shared), frame); err != nil {
				r.Error(err)
			}
			h := frame.GetStatus().GetLive().GetHealth()
			shown := shownHealth{by: "the page", interval: interval{asked.Add(-pageLagMax), time.Now()}, texts: h.GetDetails()}
			shown.isHealthy = h.GetState() == sessionpb.HealthState_HEALTH_STATE_HEALTHY
			shown.isServing = shown.isHealthy || h.GetState() == sessionpb.HealthState_HEALTH_STATE_DEGRADED
			r.locked(func() { r.reports = append(r.reports, shown) })
		}
	})
}

func (f *causedFault) String() string {
	return fmt.Sprintf("\n%v S%d %s %v %v", f.inner, f.store, f.kind, f.links, f.linkKind)
}

func (e shownEvent) String() string {
	return fmt.Sprintf("\n%s (shown at %s) %s: %s", e.Time.Format(clockLayout), e.shownAt.Format(clockLayout), e.Kind, e.Text)
}
