// Package diagnosis says what a cluster was doing when a test gave up on it, although it had broken no rule.
//
// A finding is no proof of a mistake, but each of its statements is true. It is about the test's last wait, and about the servers that
// were connected during it.
package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/server/internal/words"
	"raftplay/server/ownraft/internal/rules"
	"raftplay/server/ownraft/internal/trace"
)

const (
	findingsMax = 3
	// patience is far longer than a working server needs for any one step, and half of the shortest wait of a test.
	patience = time.Second
)

const (
	lessonCommit      = "02-write-done"
	lessonTimers      = "04-who-starts"
	lessonVotes       = "05-tie"
	lessonRestriction = "06-missed-write"
	lessonHeartbeats  = "08-impatient"
	lessonRepair      = "09-logs-disagree"
	lessonProgress    = "10-who-has-what"
	lessonCommitIndex = "11-who-knows"
	lessonSnapshots   = "16-snapshot"
	lessonDeposed     = "26-deposed-leader"
)

// Finding is something that was seen, and that can explain a failure.
type Finding struct {
	// Name is for scripts, and never changes.
	Name string
	// Node may be trace.None.
	Node int
	// What says what happened, in a sentence or two.
	What string
	// Lesson is the file name of the lesson about it, without .md, or empty.
	Lesson string
	// Evidence has up to three events, in their order.
	Evidence []rules.Evidence
}

// Explain returns one to three findings, the likeliest cause first, for a decoded trace of a lab. It returns none unless the trace has
// servers and ends with GaveUp. emptyIndex is the program's index of an empty log.
func Explain(t *trace.Trace, emptyIndex int) []Finding {
	if len(t.Nodes) == 0 || len(t.Events) == 0 || t.Events[len(t.Events)-1].Kind != trace.GaveUp {
		return nil
	}
	c := observe(t, emptyIndex)
	// Each of these explains all that the others would find.
	for _, find := range []func() *Finding{c.blockedServer, c.noRPCs, c.sentAfterKill, c.wrongIndex, c.wrongCommand, c.snapshotNeverSent} {
		if f := find(); f != nil {
			return []Finding{*f}
		}
	}
	var found []Finding
	for _, find := range []func() *Finding{
		c.tooManyRPCs, c.tooManyBytes, c.logTooLarge, c.slowAgreement, c.neverApplied, c.noHeartbeats, c.noWinner, c.noElection,
		c.slowBackup, c.repeatedRejection, c.deposedLeaders, c.neverCommitted, c.neverSent, c.deniedLeadership, c.interruptedCommand, c.blockedHandler,
	} {
		if f := find(); f != nil && len(found) < findingsMax {
			found = append(found, *f)
		}
	}
	if found == nil {
		return []Finding{*c.state()}
	}
	return found
}

// state says who was connected, who led, and how far each had applied.
func (c *cluster) state() *Finding {
	f := &Finding{Name: "state", Node: trace.None}
	if p := c.proposal; p != nil {
		f.cite(p, fmt.Sprintf("%v accepts the last command, for index %d", c.Nodes[p.Node], p.Item.Index))
	}
	if len(c.connected) < 2 {
		f.What = "In the end, no two servers were connected."
		return f
	}
	if l := c.leader; l != nil {
		f.cite(l.last, "the last append")
	}
	f.What = fmt.Sprintf("In the end, %s were connected, and %s. They had applied %s.", c.list(c.connected), c.describeLeader(), c.describeApplied())
	return f
}

func (c *cluster) describeLeader() string {
	switch {
	case c.opaque:
		return "not all of their messages were understood"
	case c.leader == nil:
		return "none of them had sent an append in the latest term"
	}
	return fmt.Sprintf("%v was the leader of term %d", c.Nodes[c.leader.node], c.leader.term)
}

func (c *cluster) describeApplied() string {
	var indexes, named []string
	for _, node := range c.connected {
		indexes = append(indexes, strconv.Itoa(c.servers[node].applied))
		named = append(named, fmt.Sprintf("%d (%v)", c.servers[node].applied, c.Nodes[node]))
	}
	switch {
	case len(slices.Compact(slices.Clone(indexes))) > 1:
		return fmt.Sprintf("the commands up to index %v", strings.Join(named, ", "))
	case indexes[0] == "0":
		return "no command"
	}
	return fmt.Sprintf("the commands up to index %v", indexes[0])
}

// cite adds an event to the evidence, unless it is nil or there already.
func (f *Finding) cite(e *trace.Event, note string) *Finding {
	if e == nil {
		return f
	}
	if i, found := slices.BinarySearchFunc(f.Evidence, e.Seq, func(e rules.Evidence, seq int) int { return cmp.Compare(e.Seq, seq) }); !found {
		f.Evidence = slices.Insert(f.Evidence, i, rules.Evidence{Seq: e.Seq, Note: note})
	}
	return f
}

func (c *cluster) list(nodes []int) string {
	var names []string
	for _, node := range nodes {
		names = append(names, c.Nodes[node])
	}
	return words.List(names)
}

// span returns "140 ms" or "9.8 s".
//
//raftplay:untranslated
func span(d time.Duration) string {
	if d < time.Millisecond {
		return fmt.Sprintf("%d µs", d.Microseconds())
	}
	if d < time.Second {
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
