package main

import (
	"context"
	"encoding/json"
	"time"

	"github.com/spf13/cobra"

	"raftplay/core/etcdlog"
)

func (p *Program) explainCommand() *cobra.Command {
	asJSON := false
	command := &cobra.Command{
		Use:   "explain FILE...",
		Short: "Explain from the logs of etcd why its leader changed",
		Long: "explain reads the logs of one or more members of an etcd cluster, and says for each change of leader what had happened.\n" +
			"The more members, the more certain the answer; the log of the former leader matters most. Nothing leaves this machine.\n\n" +
			"The logs can be JSON or the text of etcd 3.4, compressed with gzip, and come from files, kubectl logs or journalctl.\n" +
			"- is standard input. docs/etcd.md has the commands that collect them.\n\n" +
			"--json prints a JSON object per change. Its causes are those that the logs do not rule out, the most likely one first: killed,\n" +
			"stopped, transferred, removed, frozen, disk, network, quorum_lost, disturbed or unknown. If the last leader was lost and the logs\n" +
			"end before there is a new one, to and at are null.\n\n" +
			"The exit code is 2 if no file has lines of etcd.",
		Example: "  raftplay explain m1.log m2.log m3.log.gz\n" +
			"  kubectl -n kube-system logs -l component=etcd --prefix --tail=-1 | raftplay explain -\n" +
			"  raftplay explain --json m*.log | jq -r '.causes[0]' | sort | uniq -c",
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			p.job = func(ctx context.Context) error { return p.explain(ctx, args, asJSON) }
			return nil
		},
	}
	command.Flags().BoolVar(&asJSON, "json", false, "print JSON objects, one per line")
	return command
}

func (p *Program) explain(ctx context.Context, args []string, asJSON bool) error {
	logs := etcdlog.Logs{Now: time.Now().UnixMicro()}
	if err := p.readLogs(ctx, &logs, args); err != nil {
		return err
	}
	changes := logs.Changes()
	if !asJSON {
		return logs.WriteReport(p.Stdout, changes)
	}
	out := json.NewEncoder(p.Stdout)
	out.SetEscapeHTML(false)
	for i := range changes {
		if err := out.Encode(changeForJSON(&changes[i])); err != nil {
			return err
		}
	}
	return nil
}

type changeJSON struct {
	At            *string         `json:"at"`
	From          *string         `json:"from"`
	To            *string         `json:"to"`
	Term          uint64          `json:"term"`
	WithoutLeader int64           `json:"without_leader_ms"`
	Causes        []etcdlog.Cause `json:"causes"`
	Evidence      []evidenceJSON  `json:"evidence"`
}

type evidenceJSON struct {
	File string `json:"file"`
	Line int    `json:"line"`
	Text string `json:"text"`
}

func changeForJSON(c *etcdlog.Change) changeJSON {
	result := changeJSON{Term: c.Term, WithoutLeader: c.WithoutLeader.Milliseconds(), Causes: c.Causes, Evidence: []evidenceJSON{}}
	if c.At != 0 {
		at := etcdlog.FormatTime(c.At)
		result.At, result.To = &at, &c.To
	}
	if c.From != "" {
		result.From = &c.From
	}
	for _, e := range c.Evidence {
		result.Evidence = append(result.Evidence, evidenceJSON{e.File, e.Line, e.Text})
	}
	return result
}
