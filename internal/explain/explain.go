// Package explain reads the logs of etcd, of TiKV and of other programs on their raft libraries, and says what they show: whether there
// is a leader, why it changed, and which other troubles there are.
//
// Each stage is a subpackage, and imports only those before it:
//
//	logline             text to lines
//	wording, fact       lines to facts
//	account             facts to what is known of each member and election
//	cause, finding      that to the causes of changes, and to findings
//	report, recording   findings to words, and to a recording for the page
//
// All but the first use trouble (the catalogue of troubles and advice), logtime (times and durations), prose (what their sentences add
// to core/phrase) and lists (loops over slices).
package explain

import (
	"cmp"
	"io"
	"slices"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/finding"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/recording"
	"raftplay/internal/explain/report"
	"raftplay/internal/explain/trouble"
)

// Logs are the logs of one or more members, in any order.
type Logs struct {
	// Now is the current time in microseconds since 1970. It gives the year of lines that have none, such as those of journalctl.
	Now int64

	files   fact.Files
	account *account.Account // set by Changes
}

// File reads one file of text in UTF-8. Write accepts it in pieces of any size, and Close ends it.
type File struct{ file *fact.File }

// ErrNoLines is wrapped by the error of a file that is no log for too long. Other files can still be read.
var ErrNoLines = fact.ErrNoLines

// File begins a file. The name is only used to say where a line is.
func (l *Logs) File(name string) *File {
	l.files.Now = l.Now
	return &File{l.files.File(name)}
}

// Write implements io.Writer. It reads all of p, and returns an error if the logs are past a limit then.
func (f *File) Write(p []byte) (int, error) { return f.file.Write(p) }

// Close implements io.Closer.
func (f *File) Close() error { return f.file.Close() }

// Unrecognized returns the names of the files that have no lines of etcd or TiKV.
func (l *Logs) Unrecognized() []string {
	return lists.Map(slices.DeleteFunc(slices.Clone(l.files.All), (*fact.File).IsLog), func(f *fact.File) string { return f.Name })
}

// Unsupported says in a sentence, without its period, that files are logs of a raft that cannot be read, or which lines of their program
// they lack. It is empty if neither is so.
func (l *Logs) Unsupported() string { return l.files.Unsupported() }

// Lines returns how many lines the logs have, and how many of them were not understood. Blank lines and files that are no logs do not count.
func (l *Logs) Lines() (all, notUnderstood int) { return l.files.Lines() }

// Changes explains the changes of leader in all logs, in order of time. Call it after all files.
func (l *Logs) Changes() []Change {
	if l.account == nil {
		l.account = account.New(&l.files)
	}
	return lists.Map(cause.Changes(l.account), publicChange)
}

// known returns the account, which is empty before Changes: more files may come.
func (l *Logs) known() *account.Account { return cmp.Or(l.account, &account.Account{Files: &l.files}) }

// Findings returns what the logs show, the most important thing first. There is at least one finding if there is a line of etcd or TiKV.
// Many like changes of leader are one finding. Call it after Changes, with its result.
func (l *Logs) Findings(changes []Change) []Finding {
	return lists.Map(finding.Find(l.known(), lists.Map(changes, innerChange), false), publicFinding)
}

// AllFindings is like Findings, but each change of leader is a finding of its own.
func (l *Logs) AllFindings(changes []Change) []Finding {
	return lists.Map(finding.Find(l.known(), lists.Map(changes, innerChange), true), publicFinding)
}

// WriteReport says what the logs show to people: their findings, and what limits these. Call it after Changes, with its result.
func (l *Logs) WriteReport(out io.Writer, changes []Change) error {
	return l.WriteFindings(out, l.Findings(changes))
}

// WriteFindings is WriteReport for the result of Findings or AllFindings.
func (l *Logs) WriteFindings(out io.Writer, findings []Finding) error {
	return report.WriteFindings(l.known(), out, lists.Map(findings, innerFinding))
}

// Notes say in sentences what limits findings, and how to get what is missing. Commands are between backticks.
func (l *Logs) Notes(findings []Finding) []string {
	return lists.Map(report.Notes(l.known(), lists.Map(findings, innerFinding)), phrase.Phrase.String)
}

// Recordings returns what happened in each cluster as a recording, which the page can show. Each has the whole answer. If the logs show no
// member at work, there is one recording without stores. Call it after Changes, with its result.
//
// Votes are messages: raft logs each of them when it is sent and when it arrives. Other messages and the contents of raft's log cannot
// be seen. Where only one of two logs shows a message, the other time is an estimate.
func (l *Logs) Recordings(changes []Change) []*sessionpb.Recording {
	return recording.Recordings(l.known(), lists.Map(changes, innerChange))
}

// Advice says for a cause what to look at next, and what etcd's documentation recommends.
func Advice(cause Cause) []string { return trouble.Etcd.AdviceFor(trouble.Cause(cause)).Sentences() }

// FormatTime writes microseconds since 1970 as RFC 3339, in UTC with milliseconds.
func FormatTime(micros int64) string { return logtime.FormatTime(micros) }

// Cause is why a leader lost its leadership.
type Cause string

// The causes.
const (
	Killed      = Cause(trouble.Killed)      // The process ended without an orderly stop.
	Stopped     = Cause(trouble.Stopped)     // It ended in an orderly way.
	Transferred = Cause(trouble.Transferred) // It handed over leadership and kept running.
	Removed     = Cause(trouble.Removed)     // It was taken out of the membership.
	Frozen      = Cause(trouble.Frozen)      // It was paused or had no CPU.
	Disk        = Cause(trouble.Disk)        // Its writes stalled.
	Network     = Cause(trouble.Network)     // A majority was running but could not reach it in time.
	QuorumLost  = Cause(trouble.QuorumLost)  // Fewer than a majority were running.
	Disturbed   = Cause(trouble.Disturbed)   // A returning member's higher term made it step down.
	Unknown     = Cause(trouble.Unknown)
)

// Change is a new leadership, or the loss of a leader that had not ended when the logs ended.
type Change struct {
	// At is when the new leader took over, in microseconds since 1970, or 0 if there was none or the lines have no times.
	At int64
	// From and To are the names of members, or their IDs. From is empty if the logs begin too late to show it.
	From, To string
	Term     uint64
	// Region is that of TiKV, or 0.
	Region uint64
	// WithoutLeader is the time between the last moment when the old leader could serve and At, or the end of the logs. It is 0
	// if no line shows it.
	WithoutLeader time.Duration
	// Estimated is set if no line shows when that time began: followers notice only after an election timeout.
	Estimated bool
	// Causes are those that the logs do not rule out, most likely first.
	Causes []Cause
	// Reason continues a sentence about the old leader: "which had …".
	Reason   string
	Evidence []Evidence

	inner *cause.Change
}

// Finding is one thing that the logs show, however often it happened.
type Finding struct {
	// Kind is a word such as no_leader or slow_disk. docs/logs.md lists them.
	Kind string
	// Text says what happened, how often and for how long.
	Text string
	// Members are those whose logs show it, and Regions the first of the regions of TiKV that it is about.
	Members []string
	Regions []uint64
	// Count is how often it happened. First and Last are in microseconds since 1970, or 0 if the lines have no times.
	Count       int
	First, Last int64
	// Worst is the longest of the durations that it is about, or 0.
	Worst time.Duration
	// Causes are those of a change of leader, or of most of many changes.
	Causes   []Cause
	Evidence []Evidence
	// Advice says what to look at next, and what the documentation recommends. Commands are between backticks.
	Advice []string

	inner finding.Finding
}

// Evidence is a line of a log.
type Evidence struct {
	File   string
	Line   int
	At     int64 // in microseconds since 1970, by the clock that most members agree on
	Member string
	Text   string

	writer *account.Member
	fact   *fact.Fact
}

func publicCause(c trouble.Cause) Cause { return Cause(c) }

func publicChange(c *cause.Change) Change {
	change := Change{
		Region: c.Cluster.Region, WithoutLeader: c.WithoutLeader, Estimated: c.IsEstimated, Causes: lists.Map(c.Causes, publicCause),
		Reason:   cmp.Or(c.Reason.String(), "had lost its leadership for a reason that these logs do not show"),
		Evidence: lists.Map(c.Evidence, publicEvidence), inner: c,
	}
	if c.Old != nil {
		change.From, change.Term = c.From().Name, c.Old.Term
	}
	if c.Next != nil {
		change.To, change.Term = c.To().Name, c.Next.Term
	}
	if c.Next != nil && logtime.IsTime(c.Time) {
		change.At = c.Time
	}
	return change
}

func publicFinding(f finding.Finding) Finding {
	return Finding{
		f.Kind, f.Text, f.Members, f.Regions, f.Count, f.First, f.Last, f.Worst,
		lists.Map(f.Causes, publicCause), lists.Map(f.Evidence, publicEvidence), f.Advice, f,
	}
}

func publicEvidence(e account.Evidence) Evidence {
	return Evidence{e.File, e.Line, e.At, e.Member, e.Text, e.Writer, e.Fact}
}

func innerChange(c Change) *cause.Change { return c.inner }

// innerFinding keeps what the caller has changed of the words that a report shows, for example to hide names.
func innerFinding(f Finding) finding.Finding {
	f.inner.Text, f.inner.Evidence = f.Text, lists.Map(f.Evidence, func(e Evidence) account.Evidence {
		return account.Evidence{File: e.File, Line: e.Line, At: e.At, Member: e.Member, Text: e.Text, Writer: e.writer, Fact: e.fact}
	})
	return f.inner
}
