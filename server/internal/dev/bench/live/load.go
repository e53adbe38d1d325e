package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
	"time"
)

// result is one measurement, as `raftplay bench`, bench-etcd and bench-dragonboat print it.
type result struct {
	System    string  `json:"system"`
	Op        string  `json:"op"`
	Clients   int     `json:"clients"`
	PerSecond float64 `json:"per_second"`
	P50Micros int64   `json:"p50_micros"`
	P99Micros int64   `json:"p99_micros"`
	Errors    uint64  `json:"errors"`
}

func (f result) key() string { return fmt.Sprintf("%s %d", f.Op, f.Clients) }

// measure runs a program that prints results.
func measure(ctx context.Context, name string, args ...string) ([]result, error) {
	command := exec.CommandContext(ctx, name, args...)
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, stderr.String())
	}
	var figures []result
	for line := range bytes.Lines(out) {
		var f result
		if err := json.Unmarshal(line, &f); err != nil {
			return nil, fmt.Errorf("%s printed %q: %w", name, line, err)
		}
		figures = append(figures, f)
	}
	return figures, nil
}

// load measures puts and gets on a raftplay cluster.
func (p plan) load(ctx context.Context, endpoints []string, clients string, reads ...string) ([]result, error) {
	var all []result
	for _, percent := range reads {
		figures, err := measure(ctx, p.raftplay, "bench", "--json", "--endpoints", strings.Join(endpoints, ","),
			"--clients", clients, "--for", p.length.String(), "--reads", percent)
		if err != nil {
			return nil, err
		}
		all = append(all, figures...)
	}
	return all, nil
}

// loadNewCluster measures puts and gets on a new cluster.
func (p plan) loadNewCluster(ctx context.Context) ([]result, error) {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return nil, err
	}
	defer s.close()
	return p.load(ctx, s.Endpoints(), p.clients, "0", "100")
}

// One client's ratio changes by tens of percent from one round to the next, so etcd takes many short turns unless flags say otherwise.
const (
	etcdRounds     = 30
	etcdTurnLength = time.Second
)

// etcdRatiosMin are the targets for raftplay's commands a second, as multiples of etcd's, by result.key.
var etcdRatiosMin = map[string]float64{"put 1": 1.4, "put 64": 2.5, "put 256": 3, "get 1": 1.8, "get 64": 3, "get 256": 4}

func compareWithEtcd(ctx context.Context, p plan) error {
	if !p.isSet["rounds"] {
		p.rounds = etcdRounds
	}
	if !p.isSet["for"] {
		p.length = etcdTurnLength
	}
	var c comparison
	ours := func() ([]result, error) { return p.loadNewCluster(ctx) }
	theirs := func() ([]result, error) {
		if p.etcd == "" {
			return nil, nil
		}
		return measure(ctx, p.etcd, "--clients", p.clients, "--seconds", fmt.Sprint(p.length.Seconds()))
	}
	if err := c.takeTurns(p.rounds, ours, theirs); err != nil {
		return err
	}
	if err := c.print(p.rounds, "etcd"); err != nil {
		return err
	}
	c.printEtcdTargets()
	return nil
}

func (c *comparison) printEtcdTargets() {
	keys, theirs := groupResults(c.theirs)
	_, ours := groupResults(c.ours)
	for _, key := range keys {
		ratioMin, hasTarget := etcdRatiosMin[key]
		if !hasTarget {
			continue
		}
		ratios := sortedRatios(ours[key], theirs[key])
		isFaster := ratios[len(ratios)/2] >= ratioMin
		hasLowerP99 := medians(ours[key]).P99Micros < medians(theirs[key]).P99Micros
		fmt.Printf("%s: target a ratio of at least %v%s; a p99 below etcd's%s\n", key, ratioMin, unless(isFaster), unless(hasLowerP99))
	}
}

// earlierShareMin is how much of the last release's speed puts and gets are to keep.
const earlierShareMin = 1.0

// roundsPerCluster lets each version go first once. Two clusters of one program can differ by several percent for as long as they run, so
// further rounds get new ones.
const roundsPerCluster = 2

// compareWithEarlier looks for differences of a few percent, and the machine's speed drifts by more within seconds. So both clusters keep
// running, and each measurement is followed at once by the same one on the other.
func compareWithEarlier(ctx context.Context, p plan) error {
	fmt.Println()
	if p.earlier == "" {
		fmt.Println("Without -earlier, no earlier version is measured.")
		return nil
	}
	var c comparison
	for left := p.rounds; left > 0; left -= roundsPerCluster {
		if err := c.takeTurnsWithEarlier(ctx, p, min(left, roundsPerCluster)); err != nil {
			return err
		}
	}
	if err := c.print(p.rounds, "earlier"); err != nil {
		return err
	}
	lowest := c.lowestRatio()
	verdict := unless(lowest >= earlierShareMin)
	fmt.Printf("lowest ratio %.3f; target at least %v%s\n", lowest, earlierShareMin, verdict)
	return nil
}

// takeTurnsWithEarlier starts a cluster of each version, and measures some rounds on them.
func (c *comparison) takeTurnsWithEarlier(ctx context.Context, p plan, rounds int) error {
	earlier := p
	earlier.raftplay = p.earlier
	ourStores, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer ourStores.close()
	theirStores, err := openStores(ctx, earlier.raftplay)
	if err != nil {
		return err
	}
	defer theirStores.close()
	for _, reads := range []string{"0", "100"} {
		for clients := range strings.SplitSeq(p.clients, ",") {
			ours := func() ([]result, error) { return p.load(ctx, ourStores.Endpoints(), clients, reads) }
			theirs := func() ([]result, error) { return earlier.load(ctx, theirStores.Endpoints(), clients, reads) }
			if err := c.takeTurns(rounds, ours, theirs); err != nil {
				return err
			}
		}
	}
	return nil
}

// comparison has the results of raftplay and of another system, in the order of their rounds.
type comparison struct{ ours, theirs []result }

// takeTurns measures one system at a time, so that each has the machine for itself. Each goes first in every other round.
func (c *comparison) takeTurns(rounds int, ours, theirs func() ([]result, error)) error {
	turns := []struct {
		measure func() ([]result, error)
		results *[]result
	}{{ours, &c.ours}, {theirs, &c.theirs}}
	for range rounds {
		for _, turn := range turns {
			figures, err := turn.measure()
			if err != nil {
				return err
			}
			*turn.results = append(*turn.results, figures...)
		}
		slices.Reverse(turns)
	}
	return nil
}

// print prints a line for each operation and number of clients. name is that of the other system.
func (c *comparison) print(rounds int, name string) error {
	keys, ours := groupResults(c.ours)
	_, theirs := groupResults(c.theirs)
	fmt.Printf("Three stores and the clients on this machine, with synced writes of 128-byte values; medians of %d rounds.\n\n", rounds)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "op\tclients\traftplay/s\tp50\tp99\t"+name+"/s\tp50\tp99\tratio (middle half)\t")
	for _, key := range keys {
		a := medians(ours[key])
		fmt.Fprintf(table, "%s\t%d\t%.0f\t%s\t%s\t", a.Op, a.Clients, a.PerSecond, millis(a.P50Micros), millis(a.P99Micros))
		if len(theirs[key]) == 0 {
			fmt.Fprintln(table, "\t\t\t\t")
			continue
		}
		b := medians(theirs[key])
		fmt.Fprintf(table, "%.0f\t%s\t%s\t%s\t\n", b.PerSecond, millis(b.P50Micros), millis(b.P99Micros), describeRatios(ours[key], theirs[key]))
	}
	return table.Flush()
}

// lowestRatio returns the lowest of the median ratios that print shows.
func (c *comparison) lowestRatio() float64 {
	keys, ours := groupResults(c.ours)
	_, theirs := groupResults(c.theirs)
	lowest := math.Inf(1)
	for _, key := range keys {
		ratios := sortedRatios(ours[key], theirs[key])
		lowest = min(lowest, ratios[len(ratios)/2])
	}
	return lowest
}

// groupResults returns results by their keys, and the keys in the order in which they first occur.
func groupResults(all []result) (keys []string, byKey map[string][]result) {
	byKey = map[string][]result{}
	for _, f := range all {
		if byKey[f.key()] == nil {
			keys = append(keys, f.key())
		}
		byKey[f.key()] = append(byKey[f.key()], f)
	}
	return keys, byKey
}

// sortedRatios takes a ratio within each round, because the machine's speed drifts between rounds.
func sortedRatios(ours, theirs []result) (ratios []float64) {
	for round := range min(len(ours), len(theirs)) {
		ratios = append(ratios, ours[round].PerSecond/max(theirs[round].PerSecond, 1))
	}
	slices.Sort(ratios)
	return ratios
}

// describeRatios returns the median of the rounds' ratios, and the range of their middle half.
func describeRatios(ours, theirs []result) string {
	ratios := sortedRatios(ours, theirs)
	quarter := len(ratios) / 4
	return fmt.Sprintf("%.2f (%.2f to %.2f)", ratios[len(ratios)/2], ratios[quarter], ratios[len(ratios)-1-quarter])
}

// medians returns the median of each number separately.
func medians(of []result) result {
	if len(of) == 0 {
		return result{}
	}
	m := of[0]
	m.PerSecond = median(of, func(f result) float64 { return f.PerSecond })
	m.P50Micros = median(of, func(f result) int64 { return f.P50Micros })
	m.P99Micros = median(of, func(f result) int64 { return f.P99Micros })
	return m
}

func median[T any, V cmp.Ordered](of []T, value func(T) V) V {
	var values []V
	for _, f := range of {
		values = append(values, value(f))
	}
	slices.Sort(values)
	return values[len(values)/2]
}

func millis(micros int64) string { return fmt.Sprintf("%.1f ms", float64(micros)/1000) }

// unless returns the note for a target that is not met.
func unless(met bool) string {
	if met {
		return ""
	}
	return ", missed"
}
