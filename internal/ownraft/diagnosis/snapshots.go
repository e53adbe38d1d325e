package diagnosis

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// snapshotNeverSent finds a follower that lacks entries which a leader of the wait was free to discard.
func (c *cluster) snapshotNeverSent() *Finding {
	// A leader that is still backing up cannot know yet.
	if !c.Lab || !c.expectsProgress() || c.slowBackup() != nil {
		return nil
	}
	for _, node := range c.connected {
		held, sent := c.transfers(node)
		for _, l := range slices.Backward(c.leaderships) {
			snapshot, behind := c.servers[l.node].snapshots.beyond(held)
			if sent || !behind || l.index < snapshot.index {
				continue
			}
			if due := max(c.since, l.first.At, snapshot.At); l.last.At-due < c.heartbeatGapMax || c.end.At-due < c.patience {
				continue
			}
			f := &Finding{Name: "snapshot-never-sent", Node: l.node, Lesson: lessonSnapshots}
			f.Mistakes = []*Mistake{neverSendsSnapshot, neverBacksUp, neverAcknowledges}
			f.What = fmt.Sprintf("%v lacked entry %d, which was in the snapshot of the leader %v, but was sent no snapshot in the last %v.",
				c.Nodes[node], snapshot.index, c.Nodes[l.node], span(c.waited(nil)))
			return f.cite(snapshot.Event, "Snapshot is called").cite(l.followers[node].sent, fmt.Sprintf("the last append to %v", c.Nodes[node]))
		}
	}
	return nil
}

// transfers returns the highest index that a server may ever have held, and whether it was sent a snapshot during the wait.
func (c *cluster) transfers(node int) (held int, sent bool) {
	for e := range c.connectedEvents {
		switch m := e.Message; {
		case m != nil && m.To == node && m.RPC.Kind == trace.Snapshot:
			sent = sent || e.At >= c.since
		case e.Node != node:
		case e.Item != nil:
			held = max(held, e.Item.Index)
		case e.Kind == trace.Sent && isRequest(m):
			held = max(held, m.RPC.End().Index)
		case e.Kind == trace.Sent && (m.RPC.Kind == trace.AppendReply || m.RPC.Kind == trace.SnapshotReply) && m.RPC.Answer != trace.No && m.Request != nil:
			held = max(held, m.Request.RPC.End().Index)
		}
	}
	return held, sent
}

// logTooLarge names no server, because the test does not say whose state it means.
func (c *cluster) logTooLarge() *Finding {
	if !c.complains(aboutLogSize) {
		return nil
	}
	calls, snapshots := 0, milestones{}
	for i := range c.Events {
		if e := &c.Events[i]; e.Kind == trace.Compacted {
			calls++
			snapshots.reach(e.Item.Index, e)
		}
	}
	highest, found := snapshots.beyond(snapshots.top() - 1)
	if calls < 2 || !found {
		return nil
	}
	f := &Finding{Name: "log-too-large", Node: trace.None, Lesson: lessonSnapshots, Mistakes: []*Mistake{savesTooMuch}}
	f.What = fmt.Sprintf("Snapshot was called %d times in all, up to index %d, but the saved state of at least one server was still too large. "+
		"That state needs neither the snapshot nor the entries that it covers.", calls, highest.index)
	return f.cite(highest.Event, "Snapshot is called")
}
