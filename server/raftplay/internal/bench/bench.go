// Package bench is `raftplay bench`, which puts load on a live cluster (load.go) and prints its throughput and latency.
package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"raftplay/internal/text/usertext"
	"raftplay/server/internal/live/latency"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/connect"
)

// bench holds the flags of `raftplay bench`.
type bench struct {
	connect.Flags
	clients    []int
	duration   time.Duration
	valueBytes int
	reads      int
	json       bool
}

const (
	clientsMax  = 1000 // A region remembers 1,024 client sessions.
	durationMax = time.Hour
	keys        = 10_000
)

// Command returns `raftplay bench`.
func Command(p *cli.Program) *cobra.Command {
	o := &bench{}
	command := &cobra.Command{
		Use:   "bench",
		Short: "Measure the throughput and latency of a live cluster",
		Long: "bench runs concurrent clients, each of which sends its next command as soon as it gets the response to the last one. The\n" +
			"commands write or read random keys out of 10,000: bench-00000 to bench-09999. Existing values of these keys are\n" +
			"overwritten.\n\n" +
			"The exit code is 1 if a command failed or if its outcome is unknown.",
		Example: "  raftplay bench\n" +
			"  raftplay bench --clients 256 --for 30s --value-bytes 1024\n" +
			"  raftplay bench --reads 90 --json",
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := o.check(); err != nil {
				return err
			}
			return p.Schedule(func(ctx context.Context) error { return o.run(ctx, p) })
		},
	}
	flags := command.Flags()
	o.AddTo(command)
	flags.IntSliceVar(&o.clients, "clients", []int{1, 64, 256}, "`numbers` of concurrent clients; each number is measured separately")
	flags.DurationVar(&o.duration, "for", 5*time.Second, "length of each measurement")
	flags.IntVar(&o.valueBytes, "value-bytes", 128, "`size` of the values in bytes")
	flags.IntVar(&o.reads, "reads", 0, "`percentage` of reads; the other commands are writes")
	flags.BoolVar(&o.json, "json", false, "print each measurement as one line of JSON")
	return command
}

func (o *bench) check() error {
	for _, n := range o.clients {
		if err := cli.CheckRange("--clients", n, 1, clientsMax); err != nil {
			return err
		}
	}
	switch {
	case len(o.clients) == 0:
		return errors.New("--clients is empty")
	case o.duration <= 0 || o.duration > durationMax:
		return fmt.Errorf("--for must be more than 0s and at most %v, not %v", durationMax, o.duration)
	}
	return cmp.Or(cli.CheckRange("--value-bytes", o.valueBytes, 0, connect.ValueBytesMax), cli.CheckRange("--reads", o.reads, 0, 100), o.Check())
}

// resultLine is one measurement as --json prints it.
type resultLine struct {
	System    string `json:"system"`
	Op        string `json:"op"` // put, get or mixed
	Clients   int    `json:"clients"`
	PerSecond int    `json:"per_second"`
	P50Micros int64  `json:"p50_micros"`
	P99Micros int64  `json:"p99_micros"`
	Errors    uint64 `json:"errors"`
}

func (o *bench) op() string {
	switch o.reads {
	case 0:
		return "put"
	case 100:
		return "get"
	}
	return "mixed"
}

// gcPercent makes the garbage collector run less often. Nearly all garbage comes from single commands, of which there
// are many.
const gcPercent = 400

func (o *bench) run(ctx context.Context, p *cli.Program) error {
	defer cli.SetGCPercent(gcPercent)()
	var table *tabwriter.Writer
	if !o.json {
		table = tabwriter.NewWriter(p.Stdout, 9, 0, 2, ' ', tabwriter.AlignRight)
		fmt.Fprintf(table, "op\tclients\tper second\tp50\tp99\terrors\t\n")
	}
	var failed uint64
	var first error
	for _, n := range o.clients {
		load, err := o.measure(ctx, n, p.Progress())
		if err != nil {
			return err
		}
		line := o.line(n, load)
		if err := line.print(p.Stdout, table); err != nil {
			return err
		}
		failed += line.Errors
		first = errors.Join(first, load.failure)
	}
	if failed > 0 {
		return fmt.Errorf("%d commands failed, one of them: %w", failed, first)
	}
	return nil
}

func (o *bench) line(clients int, l *result) *resultLine {
	counts := l.latencies.Counts()
	answered, _, _ := l.latencies.Cumulative()
	return &resultLine{
		System: "raftplay", Op: o.op(), Clients: clients, Errors: l.errors,
		PerSecond: int(float64(answered) / l.took.Seconds()),
		P50Micros: latency.Percentile(counts, resolution, 50), P99Micros: latency.Percentile(counts, resolution, 99),
	}
}

func (l *resultLine) print(out io.Writer, table *tabwriter.Writer) error {
	if table == nil {
		return usertext.WriteJSON(out, l)
	}
	fmt.Fprintf(table, "%s\t%d\t%d\t%v\t%v\t%d\t\n", l.Op, l.Clients, l.PerSecond,
		time.Duration(l.P50Micros)*time.Microsecond, time.Duration(l.P99Micros)*time.Microsecond, l.Errors)
	return table.Flush()
}
