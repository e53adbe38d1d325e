package diagnosis

import (
	"fmt"

	"raftplay/internal/ownraft/trace"
)

// observeCall notes a client's write, and the first of the wait that has reached the leader.
func (c *cluster) observeCall(e *trace.Event) {
	if e.Operation.Function != trace.Write || e.At < c.since {
		return
	}
	c.lastWrite = e
	if l := c.leader; l != nil && l.node == e.Node && l.write == nil {
		l.write, l.indexBeforeWrite = e, l.index
	}
}

// writingLeader returns the steady leader if it has had time for a client's write.
func (c *cluster) writingLeader() *leadership {
	if l := c.steadyLeader(); l != nil && l.write != nil && l.last.At-l.write.At >= c.patience {
		return l
	}
	return nil
}

// citeWrite cites a write, or its answer if it has got one.
func (c *cluster) citeWrite(f *Finding, write *trace.Event) *Finding {
	for i := write.Seq; i < len(c.Events); i++ {
		if e := &c.Events[i]; e.Kind == trace.Returned && e.Operation == write.Operation && e.Operation.Reply != "" {
			return f.cite(e, "a write does not succeed")
		}
	}
	return f.cite(write, "a write gets no answer in time")
}

// citeLastFailedWrite skips the writes that were still waiting for their answers when the wait ended.
func (c *cluster) citeLastFailedWrite(f *Finding) *Finding {
	failed := map[*trace.Operation]bool{}
	for i := len(c.Events) - 1; i >= 0 && c.Events[i].At >= c.since; i-- {
		switch e := &c.Events[i]; {
		case e.Kind == trace.Returned:
			failed[e.Operation] = e.Operation.Function == trace.Write && e.Operation.Result != trace.Done
		case e.Kind == trace.Called && failed[e.Operation]:
			return c.citeWrite(f, e)
		}
	}
	return f
}

func (c *cluster) neverAppended() *Finding {
	l := c.writingLeader()
	if l == nil || l.index >= c.wanted(l) || l.last.Message.RPC.Log.Index == trace.None && len(l.last.Message.RPC.Entries) > 0 {
		return nil
	}
	f := &Finding{Name: "never-sent", Node: l.node, Lesson: lessonProgress, Mistakes: []*Mistake{neverReplicates}}
	// A leader that sends few entries at a time cannot get past those that its followers reject.
	if c.lastRefusal != nil && c.waited(c.lastRefusal) < c.patience {
		f.Mistakes = append(f.Mistakes, neverBacksUp, checksWrongly, describesLog)
	}
	f.What = fmt.Sprintf("A write reached %v, the leader of term %d, but in the %v that followed, none of its appends had a new entry.",
		c.Nodes[l.node], l.term, span(l.last.At-l.write.At))
	return c.citeWrite(f, l.write).cite(l.last, "the last append")
}

// neverAcknowledged is for entries that go out, but about which the leader hears neither a success nor a pattern of rejections.
func (c *cluster) neverAcknowledged() *Finding {
	l := c.steadyLeader()
	if l == nil || c.unpaired || c.slowBackup() != nil || c.repeatedRejection() != nil {
		return nil
	}
	index := c.wanted(l)
	sent, found := l.sent.beyond(index - 1)
	if !found || l.replicated.top() >= index || l.commit >= index || l.last.At-sent.At < c.patience {
		return nil
	}
	f := &Finding{Name: "never-acknowledged", Node: trace.None, Lesson: lessonProgress}
	f.Mistakes = []*Mistake{neverAcknowledges, neverReplicates, checksWrongly, keepsConflicts, storesTwice}
	f.What = fmt.Sprintf("%v, the leader of term %d, sent entry %d. In the %v that followed, no majority was seen to acknowledge it.",
		c.Nodes[l.node], l.term, index+c.emptyIndex, span(l.last.At-sent.At))
	return f.cite(sent.Event, "an entry is sent").cite(l.last, "the last append")
}

func (c *cluster) neverAnswered() *Finding {
	l := c.writingLeader()
	if l == nil {
		return nil
	}
	told, found := c.servers[l.node].commits.beyond(c.wanted(l) - 1)
	if !found || c.waited(told.Event) < c.patience {
		return nil
	}
	f := &Finding{Name: "never-answered", Node: l.node, Lesson: lessonCommit, Mistakes: []*Mistake{neverApplies, neverAnswers}}
	f.What = fmt.Sprintf("After a write had reached %v, it committed a new entry, with the index %d. In the %v that followed, no write succeeded.",
		c.Nodes[l.node], told.index+c.emptyIndex, span(c.waited(told.Event)))
	return c.citeWrite(f, l.write).cite(told.Event, "this append calls the entry committed")
}

// onlyNode is for a cluster of one process, of which only the answers to clients can be seen.
func (c *cluster) onlyNode() *Finding {
	if len(c.Nodes) > 1 || c.lastWrite == nil {
		return nil
	}
	f := &Finding{Name: "state", Node: trace.None, Mistakes: []*Mistake{neverCampaigns, miscountsVotes, miscountsCopies, neverApplies, neverAnswers, blocks}}
	f.What = fmt.Sprintf("%v is the only node, so no message shows whether it leads.", c.Nodes[0])
	return c.citeLastFailedWrite(f)
}

// silentNode finds a process that no longer answers other nodes. A lab shows the calls that never return instead.
func (c *cluster) silentNode() *Finding {
	if c.Lab || c.opaque {
		return nil
	}
	lastSent, unanswered := make([]*trace.Event, len(c.Nodes)), make([][]*trace.Event, len(c.Nodes))
	for e := range c.connectedEvents {
		switch {
		case e.Kind == trace.Sent:
			lastSent[e.Node], unanswered[e.Node] = e, nil
		case e.Kind == trace.Restarted || e.Kind == trace.Resumed:
			unanswered[e.Node] = nil
		// A node may leave a heartbeat unanswered, and a candidate while it has a leader.
		case arrives(e, trace.Append) && len(e.Message.RPC.Entries) > 0, arrives(e, trace.Vote):
			unanswered[e.Node] = append(unanswered[e.Node], e)
		}
	}
	for _, node := range c.connected {
		requests := unanswered[node]
		if len(requests) < repeatsMin || c.waited(requests[0]) < c.electionTimeMax {
			continue
		}
		f := &Finding{Name: "node-silent", Node: node, Mistakes: []*Mistake{blocks, neverAcknowledges}}
		f.What = fmt.Sprintf("%v sent the other nodes nothing for the last %v, although %d appends with entries or requests for votes reached it.",
			c.Nodes[node], span(c.end.At-requests[0].At), len(requests))
		return f.cite(lastSent[node], "its last message").cite(requests[0], "the first of these requests arrives")
	}
	return nil
}
