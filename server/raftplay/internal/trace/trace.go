// Package trace is `raftplay trace`, which passes the events of a recording or of a run to internal/export.
package trace

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/export"
	"raftplay/internal/files/platform"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/runs"
)

// trace holds the flags of `raftplay trace`.
type trace struct {
	file, output string
	format       string
	from, to     time.Duration // to is 0 for the end
	regions      idList
	stores       idList
	types        []string // of events and messages
}

// Command returns `raftplay trace`.
func Command(p *cli.Program) *cobra.Command {
	var o trace
	command := &cobra.Command{
		Use:   "trace FILE",
		Short: "Print what happened in a recording or an exported run, or export it for another tool",
		Long: "trace reads a recording that the page has made of a live cluster, or a run that it has exported, which it simulates again.\n" +
			"In place of FILE, you can give the share link of a run, in quotes.\n" +
			"In one version of raftplay, the same file always gives the same output. --format selects what to write:\n\n" +
			"  json       events, one JSON object per line\n" +
			"  mermaid    a sequence diagram for Mermaid, and so for GitHub, GitLab and many editors\n" +
			"  shiviz     a log with vector clocks for ShiViz\n" +
			"  perfetto   a trace for ui.perfetto.dev: roles, terms, messages, disks and clients over time\n" +
			"  porcupine  a web page by porcupine: the operations of clients, and the order that explains their responses\n" +
			"  jepsen     the operations of clients as in Jepsen's history.edn, with their own values, for a checker of your own\n" +
			"  elle       the same for Elle's rw-register test, with a number for each write\n" +
			"  knossos    the same for Knossos's multi-register model\n\n" +
			"Every line of JSON has the fields seq, time_micros (on the recording's clock), store (0 if the event concerns no particular\n" +
			"store) and event. The other fields follow the session protocol. Where a store has a name, as members of etcd do, a field such as\n" +
			"store_name follows its ID. Keys and values that are not text are objects with a base64 field. In a recording, a line with the\n" +
			"event keyframe begins each segment, which has no gaps, and counts the events missing before it.\n\n" +
			"Events are selected if they match all of the given flags. --type accepts types of events and types of messages. A type of\n" +
			"messages selects everything that happens to these messages. mermaid and shiviz leave out heartbeats unless --type selects them.\n\n" +
			"A recording need not contain all operations of clients. In the last four formats, values that were read but that no operation wrote\n" +
			"count as written before the others, with an unknown outcome.\n\n" +
			"The exit code is 2 if the file is neither a recording nor a run, or if it ends before --from.",
		Example: "  raftplay trace seen.raftplay\n" +
			"  raftplay trace seen.raftplay --from 2s --to 5s      # measured from the beginning\n" +
			"  raftplay trace seen.raftplay --type role_changed,store_state_reported --store 2\n" +
			"  raftplay trace seen.raftplay --type append,append_response --region 2\n" +
			"  raftplay trace run.json --format mermaid --to 2s --output election.mmd\n" +
			"  raftplay trace - < seen.raftplay",
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			o.file = args[0]
			if err := o.check(); err != nil {
				return err
			}
			return p.Schedule(func(ctx context.Context) error { return o.write(ctx, p) })
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.format, "format", "json", "`format` of the output: "+strings.Join(export.Formats(), ", "))
	flags.StringVar(&o.output, "output", "-", "write to this `file`, which is replaced if it exists; - is standard output")
	flags.DurationVar(&o.from, "from", 0, "skip events before this time, measured from the beginning of the recording or run")
	flags.DurationVar(&o.to, "to", 0, "skip events after this time; 0s means the end")
	flags.Var(&o.regions, "region", "only events that concern these regions or a whole store")
	flags.Var(&o.stores, "store", "only events on these stores, and messages to or from them")
	flags.StringSliceVar(&o.types, "type", nil, "only events of these `types`, such as role_changed or keyframe, or about messages of these types, such as append or vote")
	return command
}

func (o *trace) check() error {
	if o.from < 0 || o.to < 0 {
		return errors.New("--from and --to must not be negative")
	}
	if o.to != 0 && o.to < o.from {
		return fmt.Errorf("--to %v is before --from %v", o.to, o.from)
	}
	_, err := o.exporter(io.Discard)
	return err
}

func (o *trace) exporter(out io.Writer) (*export.Exporter, error) {
	return export.New(o.format, export.Selection{
		FromMicros: o.from.Microseconds(), ToMicros: o.to.Microseconds(), Stores: o.stores, Regions: o.regions, Types: o.types,
	}, out)
}

// idList is a flag with the IDs of stores or regions.
type idList []uint64

// Set implements pflag.Value. It appends one or more IDs, separated by commas.
func (n *idList) Set(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		id, err := strconv.ParseUint(strings.TrimPrefix(part, "S"), 10, 64)
		if err != nil || id == 0 {
			return errors.New("use one or more IDs, such as 2 or 2,5")
		}
		*n = append(*n, id)
	}
	return nil
}

// String implements pflag.Value.
func (n *idList) String() string { return "" }

// Type implements pflag.Value.
func (n *idList) Type() string { return "numbers" }

// write writes to the output only if the whole export succeeds, except to standard output.
func (o *trace) write(ctx context.Context, p *cli.Program) error {
	recording, run, err := runs.ReadTrace(o.file, p.Stdin)
	if err == nil && run != nil {
		err = sim.ValidateStoredRun(run)
	}
	if err != nil {
		return cli.Usage(err)
	}
	source, length := "run", time.Duration(run.GetNowMicros())*time.Microsecond
	if recording != nil {
		source, length = "recording", recordingLength(recording)
	}
	if o.from > length {
		return cli.Usagef("--from %v is after the end of the %s, which is %v long", o.from, source, length)
	}
	if o.output == "-" && o.format == "perfetto" && cli.IsTerminal(p.Stdout) {
		return cli.Usagef("standard output is a terminal, and this format is not text: name a file with --output")
	}
	out := p.Stdout
	var file *platform.NewFile
	if o.output != "-" {
		if file, err = cli.CreateFile(o.output); err != nil {
			return cli.Usage(err)
		}
		defer file.Discard()
		out = file
	}
	x, err := o.exporter(out)
	if err != nil {
		return cli.Usage(err)
	}
	if recording != nil {
		err = exportRecording(ctx, x, recording)
	} else {
		err = exportRun(ctx, p, x, run)
	}
	if err = errors.Join(err, x.Close()); err != nil {
		return explainExportError(err)
	}
	if file != nil {
		return file.Commit()
	}
	return nil
}

// explainExportError says which flags help.
func explainExportError(err error) error {
	tooLong := new(export.TooLongError)
	switch {
	case errors.As(err, &tooLong):
		fits := (time.Duration(tooLong.FitsMicros) * time.Microsecond).Truncate(time.Millisecond)
		return cli.Usagef("%w; choose a part with --from and --to, such as --to %v, or with --type, --store or --region", err, fits)
	case errors.Is(err, history.ErrPageTooLarge):
		return cli.Usagef("%w; choose a part with --from and --to", err)
	case errors.Is(err, export.ErrNothing):
		return cli.Usage(err)
	}
	return err
}

func exportRecording(ctx context.Context, x *export.Exporter, r *sessionpb.Recording) error {
	for _, s := range r.GetSegments() {
		x.Keyframe(s.GetKeyframe(), s.GetGap())
		for i, e := range s.GetEvents() {
			if i%1024 == 0 && ctx.Err() != nil {
				return fmt.Errorf("interrupted at event %d", e.GetSeq())
			}
			x.Event(e)
		}
	}
	return nil
}

// exportRun simulates a run again.
func exportRun(ctx context.Context, p *cli.Program, x *export.Exporter, run *sessionpb.Run) error {
	player, err := runs.NewPlayer(p, run, x)
	if err != nil {
		return err
	}
	return runs.Play(ctx, p, player, run, x.Done)
}

// recordingLength returns the time from the first keyframe to the last event.
func recordingLength(r *sessionpb.Recording) time.Duration {
	segments := r.GetSegments()
	if len(segments) == 0 {
		return 0
	}
	last := segments[len(segments)-1]
	end := last.GetKeyframe().GetTimeMicros()
	if n := len(last.GetEvents()); n > 0 {
		end = last.GetEvents()[n-1].GetTimeMicros()
	}
	return time.Duration(end-segments[0].GetKeyframe().GetTimeMicros()) * time.Microsecond
}
