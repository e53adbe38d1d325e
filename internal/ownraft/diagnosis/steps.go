package diagnosis

import (
	"fmt"
	"math"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// Step is one of those that a write takes. Its value is for scripts, and never changes.
type Step string

// The steps, in their order. Only a lab shows that a command is applied, and only clients that it is answered.
const (
	NoStep     Step = "none"
	Elected    Step = "elected"
	Replicated Step = "replicated"
	Committed  Step = "committed"
	Applied    Step = "applied"
	Answered   Step = "answered"
)

// Progress is how far a cluster gets.
type Progress struct {
	// Reached is the last step that was seen. What says so in a sentence or two.
	Reached Step
	What    string
	// nextUnknown is set if the next step could not have been seen.
	nextUnknown bool
}

// stoppedAfter has the mistakes that keep a write from the step after each.
var stoppedAfter = map[Step][]*Mistake{
	NoStep:     {neverCampaigns, keepsVote, comparesLogs, describesLog, miscountsVotes, noHeartbeat, blocks},
	Elected:    {neverReplicates, neverAcknowledges, neverBacksUp, blocks},
	Replicated: {neverCommits, miscountsCopies, hidesCommit},
	Committed:  {neverApplies, ignoresCommit, neverAnswers},
}

// mistakes returns those that fit if nothing else is known. If not even the progress is, any step can have failed.
func (p *Progress) mistakes() []*Mistake {
	if p == nil {
		return []*Mistake{neverCampaigns, keepsVote, comparesLogs, neverReplicates, neverCommits, miscountsCopies, neverApplies, neverAnswers, blocks}
	}
	if p.nextUnknown {
		return slices.Concat(stoppedAfter[p.Reached], stoppedAfter[Committed])
	}
	return stoppedAfter[p.Reached]
}

// progress says how far the commands of the wait have got. It returns nil if that is unknown, or if it is not what the test waited for.
func (c *cluster) progress() *Progress {
	if !c.expectsProgress() {
		return nil
	}
	// The leader has applied the command, although not where the test looks for it.
	if c.wrongIndex() != nil {
		return &Progress{Reached: Applied}
	}
	leading := slices.DeleteFunc(slices.Clone(c.leaderships), func(l *leadership) bool { return l.last.At < c.since })
	awaitsWrite := c.lastWrite != nil || c.complains(aboutAgreement) && !c.agreed()
	switch {
	case (len(leading) == 0 || !awaitsWrite) && c.vacancy.length() >= c.patience:
		return withoutLeader(c.Trace)
	case len(leading) == 0 || !awaitsWrite:
		return nil
	}
	replicated := slices.ContainsFunc(leading, func(l *leadership) bool { return l.replicated.top() >= c.wanted(l) })
	committed := slices.ContainsFunc(leading, func(l *leadership) bool { return l.commit >= c.wanted(l) })
	showsCommit := slices.ContainsFunc(leading, func(l *leadership) bool { return l.commit != trace.None })
	switch {
	case c.Lab && (committed || c.proposalApplied):
		return &Progress{Reached: Committed, What: "A leader was elected, and the last command was replicated and committed. Not every connected server applied it."}
	case c.Lab && replicated:
		return &Progress{Reached: Replicated, What: "A leader was elected, and the last command was replicated, but it was not seen to be committed."}
	case c.Lab:
		return &Progress{Reached: Elected, What: "A leader was elected, but the last command was not seen to be replicated to a majority."}
	case committed:
		return &Progress{Reached: Committed, What: "A leader was elected, and writes were replicated and committed, but none was answered. " +
			"Messages cannot show whether they were applied."}
	case replicated && !showsCommit:
		return &Progress{Reached: Replicated, nextUnknown: true, What: "A leader was elected, and a write was replicated. " +
			"Its appends show no commit index, so the next step is unknown."}
	case replicated:
		return &Progress{Reached: Replicated, What: "A leader was elected, and a write was replicated, but no append called it committed."}
	}
	return &Progress{Reached: Elected, What: "A leader was elected, but no write was seen to be replicated to a majority."}
}

// noIndex is beyond every index.
const noIndex = math.MaxInt

// wanted returns the index of the entry that the test waits for, if this leader has got its command, and otherwise noIndex.
func (c *cluster) wanted(l *leadership) int {
	switch p := c.proposal; {
	case !c.Lab && l.write != nil:
		return l.indexBeforeWrite + 1
	case c.Lab && p != nil && p.Item.Term == l.term && p.At >= c.since:
		// The log may have entries, such as no-ops, that the service does not count.
		if sent, found := l.sent.beyond(l.index - 1); found && l.index > p.Item.Index && lastCommand(sent.Message) != p.Item.Command {
			return l.index + 1 // It has not been sent.
		}
		return max(l.index, p.Item.Index)
	}
	return noIndex
}

func lastCommand(m *trace.Message) string { return m.RPC.Entries[len(m.RPC.Entries)-1].Command }

// leaders returns the first append of each term, in their order.
func leaders(t *trace.Trace) (first []*trace.Event) {
	seen := map[int]bool{}
	for i := range t.Events {
		if e := &t.Events[i]; sends(e, trace.Append) && !seen[e.Message.RPC.Term] {
			seen[e.Message.RPC.Term] = true
			first = append(first, e)
		}
	}
	return first
}

// withoutLeader is the progress of connected nodes without a leader.
func withoutLeader(t *trace.Trace) *Progress {
	elected := leaders(t)
	if len(elected) == 0 {
		return &Progress{Reached: NoStep, What: "No leader was ever seen: no node has sent an append."}
	}
	last := lastOf(elected)
	name, term := t.Nodes[last.Node], last.Message.RPC.Term
	if len(elected) == 1 {
		return &Progress{Reached: NoStep, What: fmt.Sprintf("In the end, no connected node led. The only leader of the whole test was %v, in term %d.", name, term)}
	}
	return &Progress{Reached: NoStep, What: fmt.Sprintf("In the end, no connected node led. The last of %d leaders was %v, in term %d.", len(elected), name, term)}
}

// overallProgress says how far a run has got that has not been waiting in vain, or returns nil if that is unknown.
func overallProgress(t *trace.Trace) *Progress {
	var applied, answered, called, opaque bool
	for i := range t.Events {
		switch e := &t.Events[i]; e.Kind {
		case trace.Applied:
			applied = true
		case trace.Called, trace.Proposed:
			called = true
		case trace.Returned:
			answered = answered || e.Operation.Function == trace.Write && e.Operation.Result == trace.Done
		case trace.Sent:
			opaque = opaque || e.Message.RPC.Kind == trace.Unknown
		}
	}
	elected := leaders(t)
	switch {
	case len(elected) == 0 && (opaque || len(t.Nodes) < 2):
		return nil
	case len(elected) == 0:
		return withoutLeader(t)
	case answered:
		return &Progress{Reached: Answered}
	case applied:
		return &Progress{Reached: Applied}
	case called:
		return nil
	}
	last := lastOf(elected)
	name, term := t.Nodes[last.Node], last.Message.RPC.Term
	if len(elected) == 1 {
		return &Progress{Reached: Elected, What: fmt.Sprintf("Elections work: %v was elected, in term %d. No write was asked for.", name, term)}
	}
	return &Progress{Reached: Elected, What: fmt.Sprintf("Elections work: %d leaders were elected, the last %v in term %d. No write was asked for.", len(elected), name, term)}
}
