package rules

import (
	"fmt"
	"slices"
	"time"

	"raftplay/server/internal/words"
	"raftplay/server/ownraft/internal/trace"
)

// Stall says what a majority was doing that has been connected from an event to the end of the trace, and has completed no write. The
// caller decides how long is too long. Stall returns nil while a leader is still repairing a log, which may take a heartbeat for each entry.
func Stall(t *trace.Trace, since int, connected []int) *Violation {
	first, last := t.Events[since], t.Events[len(t.Events)-1]
	middle := first.At + (last.At-first.At)/2
	if repairs(t, since, middle, connected) {
		return nil
	}
	// The second half shows where the cluster is stuck.
	latest, led := map[trace.Kind]*trace.Message{}, map[int]bool{}
	lastWords := make([]*trace.Event, len(t.Nodes))
	var write, rejection *trace.Event
	for i, e := range t.Events {
		switch {
		case !slices.Contains(connected, e.Node):
		case e.Kind == trace.Returned && e.Operation.Function == trace.Write:
			if leading := latest[trace.Append]; leading == nil || leading.From == e.Node {
				write = &t.Events[i]
			}
		case e.Kind == trace.Sent && e.Message.RPC.Kind != trace.Other:
			if e.At >= middle && e.Message.RPC.Answer == trace.No {
				rejection = &t.Events[i]
			}
			if lastWords[e.Node] = &t.Events[i]; e.At >= middle && slices.Contains(connected, e.Message.To) {
				if latest[e.Message.RPC.Kind] = e.Message; e.Message.RPC.Kind == trace.Append || e.Message.RPC.Kind == trace.Snapshot {
					latest[trace.Append], led[e.Message.RPC.Term] = e.Message, true
				}
			}
		}
	}
	v := &Violation{Rule: Progress, Seq: last.Seq, Node: none}
	show := func(kind trace.Kind, note string) {
		if m := latest[kind]; m != nil {
			v.Evidence = append(v.Evidence, Evidence{m.Seq, note})
		}
	}
	var doing string
	switch {
	case len(led) > 1:
		doing = "The leader changed, but that did not help."
		show(trace.Append, "the last append")
		show(trace.Vote, "the last request for a vote")
	case len(led) == 1:
		m := latest[trace.Append]
		doing = fmt.Sprintf("%s was the leader of term %d.", t.Nodes[m.From], m.RPC.Term)
		show(trace.Append, "the last append")
		show(trace.AppendReply, "the last reply to an append")
	case latest[trace.Unknown] != nil:
		doing = "Their messages were not understood."
		show(trace.Unknown, "the last message")
	case latest[trace.Vote] != nil || latest[trace.PreVote] != nil:
		doing = "Their elections had no winner."
		show(trace.Vote, "the last request for a vote")
		show(trace.VoteReply, "the last reply to a candidate")
		show(trace.PreVote, "the last request for a pre-vote")
	case rejection != nil:
		doing = "None of them asked for votes. They were rejecting old requests, which must not reset the election timer."
		v.Evidence = append(v.Evidence, Evidence{rejection.Seq, "an old request is rejected"})
	default:
		doing = "In the end, none of them led or asked for votes."
	}
	var names []string
	for _, node := range slices.Sorted(slices.Values(connected)) {
		names = append(names, t.Nodes[node])
		if e := lastWords[node]; e != nil && e.At < middle && len(v.Evidence) < 4 {
			v.Evidence = append(v.Evidence, Evidence{e.Seq, fmt.Sprintf("after this, %s takes no more part in Raft", t.Nodes[node])})
		}
	}
	if write != nil {
		v.Evidence = append(v.Evidence, Evidence{write.Seq, "a write does not succeed"})
	}
	seconds := int((last.At - first.At).Round(time.Second).Seconds())
	v.What = fmt.Sprintf("No write succeeded for %d s, although %s were connected. %s", seconds, words.List(names), doing)
	if len(names) == 1 {
		v.What = fmt.Sprintf("No write succeeded for %d s, although %s alone is a majority.", seconds, names[0])
	}
	v.Evidence = inOrder(v.Evidence)
	return v
}

// repairs reports whether, after a time, a leader has tried a new place in the part of the log that is older than an event.
func repairs(t *trace.Trace, since int, after time.Duration, connected []int) bool {
	type attempt struct{ to, index int }
	tried, old := map[attempt]int{}, 0
	for _, e := range t.Events {
		if e.Kind != trace.Sent || e.Message.RPC.Kind != trace.Append {
			continue
		}
		m := e.Message
		if e.Seq < since {
			old = max(old, m.RPC.End().Index)
		} else if m.RPC.Log.Index <= old && slices.Contains(connected, m.From) && slices.Contains(connected, m.To) {
			// A place is passed twice: on the way back, and on the way forward.
			a := attempt{m.To, m.RPC.Log.Index}
			if tried[a]++; tried[a] <= 2 && e.At >= after {
				return true
			}
		}
	}
	return false
}

// needlessMin is how many needless elections are no accident.
const needlessMin = 6

// NeedlessElections finds followers that campaign while they are accepting heartbeats on schedule. From the event on, the trace must have
// neither faults nor clients. A busy machine disturbs the schedule, and a transfer of leadership takes another message, so neither counts.
func NeedlessElections(t *trace.Trace, since int) *Violation {
	events := t.Events[since:]
	heartbeat := heartbeatInterval(events)
	accepted, terms := make([][]trace.Event, len(t.Nodes)), map[int]bool{}
	for _, e := range events {
		if e.Kind != trace.Sent {
			continue
		}
		switch rpc, replies := &e.Message.RPC, accepted[e.Node]; {
		case rpc.Kind == trace.AppendReply && rpc.Answer == trace.Yes:
			accepted[e.Node] = append(replies, e)
		case rpc.Kind == trace.Other || rpc.Kind == trace.Unknown:
			accepted[e.Message.To] = nil
		case rpc.Kind == trace.Vote && len(replies) >= 2:
			before, last := replies[len(replies)-2], replies[len(replies)-1]
			if (last.At-before.At-heartbeat).Abs() > heartbeat/5 || e.At-last.At > heartbeat {
				continue
			}
			if terms[rpc.Term] = true; len(terms) == needlessMin {
				name := t.Nodes[e.Node]
				accepts := fmt.Sprintf("%s accepts a heartbeat", name)
				return &Violation{
					Rule: Progress, Seq: e.Seq, Node: e.Node,
					What: fmt.Sprintf("%s began an election %d ms after it had accepted a heartbeat, and %d earlier elections began like that. "+
						"A heartbeat must put off the election for longer than the next one takes.", name, (e.At - last.At).Milliseconds(), needlessMin-1),
					Evidence: []Evidence{{before.Seq, accepts}, {last.Seq, accepts}, {e.Seq, "the last request for a vote"}},
				}
			}
		}
	}
	return nil
}

// heartbeatInterval returns the median time between two appends on a link.
func heartbeatInterval(events []trace.Event) time.Duration {
	gaps, sent := []time.Duration{0}, map[[3]int]time.Duration{}
	for _, e := range events {
		if m := e.Message; e.Kind == trace.Sent && m.RPC.Kind == trace.Append {
			link := [3]int{m.From, m.To, m.RPC.Term}
			if before, found := sent[link]; found {
				gaps = append(gaps, e.At-before)
			}
			sent[link] = e.At
		}
	}
	slices.Sort(gaps)
	return gaps[len(gaps)/2]
}
