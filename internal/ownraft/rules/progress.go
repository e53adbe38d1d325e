package rules

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/words"
)

// Stall reports a majority that has been connected from an event to the end of the trace, and has completed no write. The caller decides
// how long is too long. Stall returns nil while a leader is still repairing a log, which may take a heartbeat for each entry.
func Stall(t *trace.Trace, since int, connected []int) *Violation {
	first, last := t.Events[since], t.Events[len(t.Events)-1]
	if repairs(t, since, first.At+(last.At-first.At)/2, connected) {
		return nil
	}
	var names []string
	for _, node := range slices.Sorted(slices.Values(connected)) {
		names = append(names, t.Nodes[node])
	}
	seconds := int((last.At - first.At).Round(time.Second).Seconds())
	v := &Violation{Rule: Progress, Seq: last.Seq, Node: none, Symptom: Stalled}
	v.What = fmt.Sprintf("No write succeeded for %d s, although %s were connected.", seconds, words.List(names))
	if len(names) == 1 {
		v.What = fmt.Sprintf("No write succeeded for %d s, although %s alone is a majority.", seconds, names[0])
	}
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
					Rule: Progress, Seq: e.Seq, Node: e.Node, Symptom: NeedlessElection,
					What: fmt.Sprintf("%s began an election %d ms after it had accepted a heartbeat, and %d earlier elections began like that.",
						name, (e.At - last.At).Milliseconds(), needlessMin-1),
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
