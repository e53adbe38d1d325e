// Package explain is `raftplay explain`, which passes files of logs to internal/explain (files.go) and prints what that finds.
package explain

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"raftplay/internal/explain"
	"raftplay/internal/text/usertext"
	"raftplay/server/raftplay/internal/cli"
)

type flags struct{ asJSON, findings, all bool }

// Command returns `raftplay explain`.
func Command(p *cli.Program) *cobra.Command {
	var options flags
	command := &cobra.Command{
		Use:   "explain FILE...",
		Short: "Say from the logs of etcd or TiKV what is wrong, and why the leader changed",
		Long: "explain reads the logs of etcd, TiKV, PD or another program on their raft, and begins with the most important thing that they\n" +
			"show: there is no leader and why, the leader changed and why, or another trouble. A few lines of one member are enough to start\n" +
			"with. The more members, the more certain the answer. Nothing leaves this machine.\n\n" +
			"A FILE can also be a folder or an archive, and - is standard input. It does not matter what has collected the lines.\n" +
			"docs/logs.md has commands that do.\n\n" +
			"--json prints a JSON object per change of leader. Its causes are those that the logs do not rule out, the most likely one first:\n" +
			"killed, stopped, transferred, removed, frozen, disk, network, quorum_lost, disturbed or unknown. If the last leader was lost and\n" +
			"the logs do not show a new one, to and at are null. --findings prints a JSON object per finding instead.\n\n" +
			"The exit code is 2 if no file has lines of etcd or TiKV.",
		Example: "  raftplay explain m1.log m2.log m3.log.gz\n" +
			"  raftplay explain must-gather.tar.gz\n" +
			"  kubectl -n kube-system logs -l component=etcd --prefix --tail=-1 | raftplay explain -\n" +
			"  raftplay explain --json m*.log | jq -r '.causes[0]' | sort | uniq -c",
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if options.asJSON && options.findings {
				return errors.New("--json prints the changes of leader and --findings the findings, both as JSON: choose one")
			}
			return p.Schedule(func(ctx context.Context) error { return run(ctx, p, args, options) })
		},
	}
	command.Flags().BoolVar(&options.asJSON, "json", false, "print the changes of leader as JSON objects, one per line")
	command.Flags().BoolVar(&options.findings, "findings", false, "print the findings as JSON objects, one per line")
	command.Flags().BoolVar(&options.all, "all", false, "list each change of leader and each region, however many there are")
	return command
}

func run(ctx context.Context, p *cli.Program, args []string, options flags) error {
	logs := &explain.Logs{Now: time.Now().UnixMicro()}
	if err := readLogs(ctx, p, logs, args); err != nil {
		return err
	}
	changes := logs.Changes()
	if options.asJSON {
		return writeJSONLines(p.Stdout, changes, changeForJSON)
	}
	find := logs.Findings
	if options.all {
		find = logs.AllFindings
	}
	findings := find(changes)
	if !options.findings {
		return logs.WriteFindings(p.Stdout, findings)
	}
	for _, note := range logs.Notes(findings) {
		fmt.Fprintln(p.Stderr, note)
	}
	return writeJSONLines(p.Stdout, findings, findingForJSON)
}

func writeJSONLines[T, J any](to io.Writer, all []T, convert func(*T) J) error {
	buffered := bufio.NewWriter(to)
	for i := range all {
		if err := usertext.WriteJSON(buffered, convert(&all[i])); err != nil {
			return err
		}
	}
	return buffered.Flush()
}

type changeJSON struct {
	At            *string         `json:"at"`
	From          *string         `json:"from"`
	To            *string         `json:"to"`
	Term          uint64          `json:"term"`
	WithoutLeader int64           `json:"without_leader_ms"`
	Causes        []explain.Cause `json:"causes"`
	Evidence      []evidenceJSON  `json:"evidence"`
	Region        uint64          `json:"region,omitempty"`
}

type findingJSON struct {
	Kind     string          `json:"kind"`
	Text     string          `json:"text"`
	Members  []string        `json:"members"`
	Regions  []uint64        `json:"regions,omitempty"`
	Count    int             `json:"count"`
	First    *string         `json:"first"`
	Last     *string         `json:"last"`
	Worst    int64           `json:"worst_ms,omitempty"`
	Causes   []explain.Cause `json:"causes,omitempty"`
	Evidence []evidenceJSON  `json:"evidence"`
	Advice   []string        `json:"advice"`
}

type evidenceJSON struct {
	File string `json:"file"`
	Line int    `json:"line"`
	Text string `json:"text"`
}

func changeForJSON(c *explain.Change) changeJSON {
	result := changeJSON{
		At: timeForJSON(c.At), Term: c.Term, WithoutLeader: c.WithoutLeader.Milliseconds(), Causes: c.Causes, Evidence: evidenceForJSON(c.Evidence),
		Region: c.Region,
	}
	if c.To != "" {
		result.To = &c.To
	}
	if c.From != "" {
		result.From = &c.From
	}
	return result
}

func findingForJSON(f *explain.Finding) findingJSON {
	return findingJSON{
		Kind: f.Kind, Text: f.Text, Members: append([]string{}, f.Members...), Regions: f.Regions, Count: f.Count, First: timeForJSON(f.First),
		Last: timeForJSON(f.Last), Worst: f.Worst.Milliseconds(), Causes: f.Causes, Evidence: evidenceForJSON(f.Evidence), Advice: f.Advice,
	}
}

func timeForJSON(micros int64) *string {
	if micros == 0 {
		return nil
	}
	return new(explain.FormatTime(micros))
}

func evidenceForJSON(evidence []explain.Evidence) []evidenceJSON {
	lines := []evidenceJSON{}
	for _, e := range evidence {
		lines = append(lines, evidenceJSON{e.File, e.Line, e.Text})
	}
	return lines
}
