package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"raftplay/internal/wait"
)

const (
	balanceRegions = 60
	// balanceRate is a number of puts a second that leaves two cores some room, also with six stores.
	balanceRate = 500
	// The targets for the busiest store's CPU time after balance, and for p99 during it, against before.
	balanceCPUMax, balanceP99Max = 0.6, 2
)

// balanceRound is one cluster under one load: with three stores, while `raftplay ctl balance` runs, and with six.
type balanceRound struct {
	before, during, after phase
	// failed counts the failed puts of the whole round.
	failed uint64
}

type phase struct {
	from, to time.Time
	cpu      []time.Duration // of each store
	result
}

func (ph phase) microsPerPut(cpu time.Duration) float64 {
	return float64(cpu.Microseconds()) / (ph.PerSecond * ph.to.Sub(ph.from).Seconds())
}

func (ph phase) busiestMicros() float64 { return ph.microsPerPut(slices.Max(ph.cpu)) }

func (ph phase) totalMicros() (sum float64) {
	for _, cpu := range ph.cpu {
		sum += ph.microsPerPut(cpu)
	}
	return sum
}

// measureBalance measures with two loads. At a fixed rate, three and six stores have the same work. At full load, six stores on the same
// cores also take time from each other, and have smaller batches.
func measureBalance(ctx context.Context, p plan) error {
	for _, rate := range []int{cmp.Or(p.rate, balanceRate), 0} {
		var rounds []balanceRound
		for range p.rounds {
			r, err := p.balanceUnderLoad(ctx, rate)
			if err != nil {
				return err
			}
			rounds = append(rounds, r)
		}
		if err := printBalance(rate, rounds); err != nil {
			return err
		}
	}
	return nil
}

func (p plan) balanceUnderLoad(ctx context.Context, rate int) (r balanceRound, err error) {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return r, err
	}
	defer s.close()
	if err := splitEvenly(ctx, s.Endpoints(), balanceRegions); err != nil {
		return r, err
	}
	if _, err := p.load(ctx, s.Endpoints(), fmt.Sprint(putClients), "0"); err != nil { // so that there are keys to move
		return r, err
	}
	load, err := startPuts(ctx, s.Endpoints(), rate)
	if err != nil {
		return r, err
	}
	err = r.run(ctx, p, s)
	load.stop()
	whole := phase{from: r.before.from, to: r.after.to}
	for _, ph := range []*phase{&r.before, &r.during, &r.after, &whole} {
		if err == nil {
			ph.result, err = load.between(ph.from, ph.to)
		}
	}
	r.failed = whole.Errors
	return r, err
}

// run goes through the phases.
func (r *balanceRound) run(ctx context.Context, p plan, s *stores) (err error) {
	const settle = time.Second // for connections and elections
	wait.Sleep(ctx, settle)
	r.before = s.observe(func() { wait.Sleep(ctx, p.length) })
	for range 3 {
		if err := s.join(); err != nil {
			return err
		}
	}
	wait.Sleep(ctx, settle)
	var out []byte
	balance := exec.CommandContext(ctx, p.raftplay, "ctl", "balance", "--endpoints", strings.Join(s.Endpoints(), ","))
	if r.during = s.observe(func() { out, err = balance.CombinedOutput() }); err != nil {
		return fmt.Errorf("ctl balance: %w: %s", err, out)
	}
	wait.Sleep(ctx, settle)
	r.after = s.observe(func() { wait.Sleep(ctx, p.length) })
	return ctx.Err()
}

// observe returns when work ran, and the CPU time of each store meanwhile.
func (s *stores) observe(work func()) phase {
	ph := phase{from: time.Now()}
	for _, p := range s.Stores() {
		ph.cpu = append(ph.cpu, p.CPUTime())
	}
	work()
	for i, p := range s.Stores() {
		ph.cpu[i] = p.CPUTime() - ph.cpu[i]
	}
	ph.to = time.Now()
	return ph
}

func printBalance(rate int, rounds []balanceRound) error {
	load := "as many puts as possible"
	if rate > 0 {
		load = fmt.Sprintf("%d puts a second", rate)
	}
	fmt.Printf("\n%d regions on three stores, balanced over six, with %s from %d clients; medians of %d rounds.\n\n",
		balanceRegions, load, putClients, len(rounds))
	var phases [3][]phase
	var failed uint64
	for _, r := range rounds {
		for i, ph := range []phase{r.before, r.during, r.after} {
			phases[i] = append(phases[i], ph)
		}
		failed += r.failed
	}
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "\tlength\tputs/s\tp50\tp99\tCPU time for each put: busiest store\tall stores\t")
	for i, name := range []string{"before", "during", "after"} {
		of := phases[i]
		fmt.Fprintf(table, "%s\t%.1f s\t%.0f\t%s\t%s\t%.0f µs\t%.0f µs\t\n", name,
			median(of, func(ph phase) float64 { return ph.to.Sub(ph.from).Seconds() }), median(of, func(ph phase) float64 { return ph.PerSecond }),
			millis(median(of, func(ph phase) int64 { return ph.P50Micros })), millis(median(of, func(ph phase) int64 { return ph.P99Micros })),
			median(of, phase.busiestMicros), median(of, phase.totalMicros))
	}
	cpu := median(rounds, func(r balanceRound) float64 { return r.after.busiestMicros() / r.before.busiestMicros() })
	p99 := median(rounds, func(r balanceRound) float64 { return float64(r.during.P99Micros) / float64(r.before.P99Micros) })
	fmt.Fprintf(table, "\nthe busiest store after, against before: %.2f; target at most %v%s\n", cpu, balanceCPUMax, unless(cpu <= balanceCPUMax))
	fmt.Fprintf(table, "p99 during, against before: %.2f; target at most %v%s\n", p99, balanceP99Max, unless(p99 <= balanceP99Max))
	fmt.Fprintf(table, "failed puts in all rounds: %d; target 0%s\n", failed, unless(failed == 0))
	return table.Flush()
}
