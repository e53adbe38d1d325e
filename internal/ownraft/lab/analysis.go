package lab

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/dialect"
	"raftplay/internal/ownraft/lab/checkout"
	"raftplay/internal/ownraft/lab/journal"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// Analysis checks the runs of one lab.
type Analysis struct {
	Lab         *checkout.Lab
	Corrections *dialect.Corrections
	Ignored     []*rules.Rule
	Course      report.Course
}

// Outcome is a run that has been checked.
type Outcome struct {
	Report *report.Report
	// Recording is what one can be built from.
	Recording recording.Test
	Dialect   *dialect.Dialect
	Skipped   bool
}

// Telling reports whether the run shows a mistake even if its test was cut short.
func (o *Outcome) Telling() bool {
	r := o.Report
	return r.Violation != nil || r.Crash != nil || slices.ContainsFunc(r.Findings, func(f report.Finding) bool { return f.Name == diagnosis.NeverReturned })
}

// Check reads and checks a run.
func (a *Analysis) Check(e *Ended) (*Outcome, error) {
	run, err := journal.Read(e.read(), a.Lab.Service, e.exit)
	if err != nil {
		return nil, fmt.Errorf("cannot read what was recorded of %s: %w", e.Test, err)
	}
	return a.check(e, run), nil
}

func (a *Analysis) check(e *Ended, run *journal.Run) *Outcome {
	t := run.Trace
	d := dialect.Infer(t, a.Corrections)
	decoder, checker := d.NewDecoder(), rules.NewFor(t, d.EmptyIndex(), a.Ignored...)
	for _, event := range t.Events {
		decoder.Event(event)
		checker.Event(event)
	}
	v, coverage := checker.Violation(), checker.Coverage()
	panicked := run.Crash != nil && !journal.IsRace(run.Crash)
	// After any of these, what the cluster was doing explains nothing.
	explained := panicked || run.Exited != "" || !run.Whole || strings.Contains(run.Said, "race detected")
	found := diagnosis.Diagnose(diagnosis.Run{Trace: t, EmptyIndex: d.EmptyIndex(), Violation: v, Explained: explained})
	if run.Exited != "" && v == nil && e.exit.Failure != "" && !panicked {
		found.Findings = []diagnosis.Finding{{Name: "process-exited", Node: trace.None, What: run.Exited}}
	} else if run.Exited != "" {
		run.Notes = append(run.Notes, run.Exited)
	}
	lab := report.Lab{Course: report.Verdict{Test: e.Test, Run: e.Number, Passed: e.exit.Failure == "", Hung: e.hung, Interrupted: e.Interrupted, Said: run.Said}, Crash: run.Crash}
	if i := slices.IndexFunc(found.Findings, func(f diagnosis.Finding) bool { return f.Name == diagnosis.NeverReturned }); i >= 0 {
		call := t.Events[found.Findings[i].Evidence[0].Seq]
		stuck := a.explainStuck(call, run.Stacks[call.Node])
		lab.Handler, lab.Blocked = stuck.culprit, stuck.blocked
		found.Findings = slices.Insert(found.Findings, i+1, stuck.findings...)
		if stuck.findings != nil {
			found.Candidates = nil // The stacks say more.
		}
	} else {
		lab.Handler = a.handler(found.Culprit)
	}
	r := report.New(report.Test{TimeMicros: run.Duration.Microseconds(), Notes: run.Notes, Dialect: d.Describe()}, t, found, coverage, a.Course)
	r.AddLab(lab, t)
	var handlers []string
	for i, c := range found.Candidates {
		r.Candidates[i].Handler = a.handler(c.Request)
		handlers = append(handlers, r.Candidates[i].Handler.String())
	}
	if r.Result == report.TestFailed && (panicked || run.Exited != "") {
		r.Stderr = run.LastLines
	}
	count(r.Test, t)
	return &Outcome{Report: r, Dialect: d, Skipped: run.Skipped, Recording: recording.Test{
		Program: e.Test, Started: e.Started, Trace: t, EmptyIndex: d.EmptyIndex(), Diagnosis: found, Coverage: coverage,
		Handler: lab.Handler.String(), CandidateHandlers: handlers, Crash: run.Crash, Notes: run.Notes,
	}}
}

// count adds the figures of a run, and a warning for each RPC that was not understood.
func count(test *report.Test, t *trace.Trace) {
	unknown := map[string]bool{}
	for _, e := range t.Events {
		switch e.Kind {
		case trace.Sent:
			if test.Messages++; e.Message.RPC.Kind == trace.Unknown {
				unknown[e.Message.Method] = true
			}
		case trace.Proposed:
			test.Requests++
		case trace.Applied:
			test.Served = max(test.Served, e.Item.Index)
		}
	}
	for _, method := range slices.Sorted(maps.Keys(unknown)) {
		test.Warnings = append(test.Warnings, fmt.Sprintf("Messages of %s were not understood, which has switched rules off; --dialect can name their fields.", method))
	}
}
