package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"text/tabwriter"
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
	return p.load(ctx, s.endpoints, p.clients, "0", "100")
}

func compareWithEtcd(ctx context.Context, p plan) error {
	if p.etcd == "" {
		return compare(ctx, p, "etcd", nil)
	}
	return compare(ctx, p, "etcd", func(ctx context.Context) ([]result, error) {
		return measure(ctx, p.etcd, "--clients", p.clients, "--seconds", fmt.Sprint(p.length.Seconds()))
	})
}

func compareWithEarlier(ctx context.Context, p plan) error {
	fmt.Println()
	if p.earlier == "" {
		fmt.Println("Without -earlier, no earlier version is measured.")
		return nil
	}
	earlier := p
	earlier.raftplay = p.earlier
	return compare(ctx, p, "earlier", earlier.loadNewCluster)
}

// compare measures raftplay and another system, which may be nil, in turn, so that each has the machine for itself.
func compare(ctx context.Context, p plan, name string, other func(context.Context) ([]result, error)) error {
	ours, theirs := map[string][]result{}, map[string][]result{}
	var order []result
	for round := range p.rounds {
		figures, err := p.loadNewCluster(ctx)
		if err != nil {
			return err
		}
		for _, f := range figures {
			ours[f.key()] = append(ours[f.key()], f)
		}
		if round == 0 {
			order = figures
		}
		if other == nil {
			continue
		}
		figures, err = other(ctx)
		if err != nil {
			return err
		}
		for _, f := range figures {
			theirs[f.key()] = append(theirs[f.key()], f)
		}
	}
	fmt.Printf("Three stores and the clients on this machine, with synced writes of 128-byte values; medians of %d rounds.\n\n", p.rounds)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(table, "op\tclients\traftplay/s\tp50\tp99\t"+name+"/s\tp50\tp99\tratio\t")
	for _, f := range order {
		a := medians(ours[f.key()])
		if other == nil {
			fmt.Fprintf(table, "%s\t%d\t%.0f\t%s\t%s\t\t\t\t\t\n", f.Op, f.Clients, a.PerSecond, millis(a.P50Micros), millis(a.P99Micros))
			continue
		}
		b := medians(theirs[f.key()])
		fmt.Fprintf(table, "%s\t%d\t%.0f\t%s\t%s\t%.0f\t%s\t%s\t%.2f\t\n", f.Op, f.Clients, a.PerSecond, millis(a.P50Micros),
			millis(a.P99Micros), b.PerSecond, millis(b.P50Micros), millis(b.P99Micros), a.PerSecond/max(b.PerSecond, 1))
	}
	return table.Flush()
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
