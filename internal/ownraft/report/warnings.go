package report

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// PartlyUnderstood is a warning.
const PartlyUnderstood = "Some rules were off, because the messages were not fully understood; --dialect may help."

func (t *Test) warn(run *trace.Trace, d diagnosis.Diagnosis, coverage rules.Coverage) {
	add := func(format string, values ...any) {
		t.Warnings = append(t.Warnings, fmt.Sprintf(format, values...))
	}
	if d.Findings != nil && t.Requests == 0 {
		add("The test waited for a leader in vain. Without clients, that breaks no rule.")
	} else if d.Findings != nil {
		add("The test waited for a leader or a write in vain, although the rule progress was not checked.")
	}
	unknown := 0
	for _, e := range run.Events {
		if e.Kind == trace.Sent && e.Message.RPC.Kind == trace.Unknown {
			unknown++
		}
	}
	if t.Messages == 0 {
		add("The nodes sent each other no messages.")
	} else if unknown*10 > t.Messages {
		add("%d of %d messages were not understood; --dialect can name their fields.", unknown, t.Messages)
	}
	if all := len(t.Checked) + len(t.Unchecked); len(t.Unchecked)*3 > all {
		add("Only %d of %d rules were checked.", len(t.Checked), all)
	} else if slices.ContainsFunc(coverage.Unchecked, rules.Unchecked.Unclear) {
		add(PartlyUnderstood)
	}
	// Followers may refuse requests, and faults take their share.
	if t.Requests == 0 {
		add("There were no requests from clients.")
	} else if t.Served*10*len(run.Nodes) < t.Requests {
		add("Only %d of %d requests were served.", t.Served, t.Requests)
	}
}

// WarnOfForm adds warnings on what the nodes have sent. They come first, because they may explain the others.
func (t *Test) WarnOfForm(warnings []string) {
	t.Warnings = slices.Insert(t.Warnings, 0, warnings...)
	t.formWarnings += len(warnings)
}

func (t *Test) formWarningTexts() []string { return t.Warnings[:t.formWarnings] }

// Gaps returns the warnings that say why a pass means little.
func (t *Test) Gaps() []string { return t.Warnings[t.formWarnings:] }
