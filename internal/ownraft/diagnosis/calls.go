package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

// NeverReturned is the Name of a finding whose first evidence is a request that was Delivered, or a call that is Stuck.
const NeverReturned = "handler-never-returned"

// call is a handler or function of a running server that has not returned for a long time.
type call struct {
	*trace.Event
	// isolated is set if the same handler has gone on answering other requests.
	isolated bool
}

// openCalls returns them in their order. A disconnected server counts only if the test is waiting for it.
func (c *cluster) openCalls() (calls []call) {
	type handler struct {
		node   int
		method string
	}
	if !c.Lab {
		return nil
	}
	answered, lastAnswer := make([]bool, len(c.Events)), map[handler]time.Duration{}
	earlierLife, awaited := make([]bool, len(c.Nodes)), make([]bool, len(c.Nodes))
	for i := len(c.Events) - 1; i >= 0; i-- {
		switch e, m := &c.Events[i], c.Events[i].Message; {
		case e.Kind == trace.Killed || e.Kind == trace.Restarted:
			earlierLife[e.Node] = true
		case e.Kind == trace.Sent && m.Request != nil:
			h := handler{e.Node, m.Method}
			answered[m.Request.Seq], lastAnswer[h] = true, max(lastAnswer[h], e.At)
		case e.Node == trace.None || earlierLife[e.Node] || c.end.At-e.At < c.patience:
		case e.Kind == trace.Stuck:
			calls, awaited[e.Node] = append(calls, call{Event: e}), true
		case e.Kind == trace.Delivered && m.Request == nil && !answered[m.Seq] && (c.servers[e.Node].connected || awaited[e.Node]):
			calls = append(calls, call{e, lastAnswer[handler{e.Node, m.Method}]-e.At > c.patience/2})
		}
	}
	slices.Reverse(calls)
	return calls
}

func (c *cluster) blockedServer() *Finding {
	return c.neverReturned(slices.DeleteFunc(c.openCalls(), func(c call) bool { return c.isolated }))
}

func (c *cluster) blockedHandler() *Finding { return c.neverReturned(c.openCalls()) }

// neverReturned describes the first of the calls.
func (c *cluster) neverReturned(calls []call) *Finding {
	if len(calls) == 0 {
		return nil
	}
	first := calls[0]
	calls = slices.DeleteFunc(calls, func(c call) bool { return c.Node != first.Node })
	name, took := c.Nodes[first.Node], span(c.end.At-first.At)
	f := &Finding{Name: NeverReturned, Node: first.Node, Mistakes: []*Mistake{blocks}}
	f.What = fmt.Sprintf("%v was called on %v, and had not returned %v later.", first.name(), name, took)
	if len(calls) > 2 {
		f.What = fmt.Sprintf("%v was called on %v, and had not returned %v later. At least %d later calls on that server were waiting, too.", first.name(), name, took, len(calls)-1)
	}
	for _, call := range calls[:min(2, len(calls))] {
		f.cite(call.Event, fmt.Sprintf("this call of %v never returns", call.name()))
	}
	return f
}

func (c call) name() string {
	if c.Message != nil {
		return c.Message.Method
	}
	return c.Text
}

// requests yields the sending of each request.
func (c *cluster) requests(yield func(*trace.Event) bool) {
	for i := range c.Events {
		if e := &c.Events[i]; e.Kind == trace.Sent && e.Message.Request == nil && !yield(e) {
			return
		}
	}
}

func (c *cluster) noRPCs() *Finding {
	for range c.requests {
		return nil
	}
	if c.end.At < c.electionTimeMax || len(c.Nodes) < 2 {
		return nil
	}
	return &Finding{
		Name: "no-rpcs", Node: trace.None, Lesson: lessonTimers, Mistakes: []*Mistake{neverCampaigns},
		What: fmt.Sprintf("No node sent a single message to another in %v.", span(c.end.At)),
	}
}

// sentAfterKill finds a crashed server that goes on leading or campaigning.
func (c *cluster) sentAfterKill() *Finding {
	if len(c.zombies) == 0 || lastOf(c.zombies).At-c.zombies[0].At < c.patience {
		return nil
	}
	last := lastOf(c.zombies)
	f := &Finding{Name: "sent-after-kill", Node: last.Message.From, Mistakes: []*Mistake{ignoresKill}}
	f.What = fmt.Sprintf("The goroutines of %v kept sending after the test had called Kill. In the last %v, %d requests of killed servers reached the others.",
		c.Nodes[f.Node], span(c.waited(nil)), len(c.zombies))
	return f.cite(last, "one of these requests")
}

// countedSince returns when the test began to count RPCs: a second ago, at its last burst of commands, or at its start.
func (c *cluster) countedSince() (since time.Duration) {
	if c.complains(aboutIdleRPCs) {
		return max(0, c.end.At-time.Second)
	}
	for e := range c.connectedEvents {
		if e.Kind == trace.Proposed && (since == 0 || e.At-since > c.patience) {
			since = e.At
		}
	}
	return since
}

// tooManyRPCs names the most frequent kind of request, and its rate on the busiest link.
func (c *cluster) tooManyRPCs() *Finding {
	if !c.complains(aboutRPCs) {
		return nil
	}
	type kind struct {
		method string
		empty  bool
	}
	var most kind
	since, total, sent := c.countedSince(), 0, map[kind][]*trace.Event{}
	for e := range c.requests {
		if m := e.Message; e.At >= since {
			total++
			k := kind{m.Method, m.RPC.Kind == trace.Append && len(m.RPC.Entries) == 0}
			if sent[k] = append(sent[k], e); len(sent[k]) > len(sent[most]) {
				most = k
			}
		}
	}
	var link []*trace.Event
	links := map[trace.Link][]*trace.Event{}
	for _, e := range sent[most] {
		l := trace.Link{From: e.Node, To: e.Message.To}
		if links[l] = append(links[l], e); len(links[l]) >= len(link) {
			link = links[l]
		}
	}
	if len(link) < 2 {
		return nil
	}
	count, last := len(sent[most]), lastOf(link)
	what := most.method
	if most.empty {
		what = fmt.Sprintf("%v without entries", most.method)
	}
	f := &Finding{Name: "too-many-rpcs", Node: trace.None, Lesson: lessonHeartbeats, Mistakes: []*Mistake{sendsTooOften}}
	f.What = fmt.Sprintf("The servers sent %d RPCs in the last %v, and %d of them were %s. On average, %v sent one to %v every %v.",
		total, span(c.end.At-since), count, what, c.Nodes[last.Node], c.Nodes[last.Message.To], span((last.At-link[0].At)/time.Duration(len(link)-1)))
	return f.cite(link[len(link)-2], "one of these requests").cite(last, "the next one to the same server")
}

// tooManyBytes says whether the bytes are those of entries that were sent again.
func (c *cluster) tooManyBytes() *Finding {
	if !c.complains(aboutBytes) {
		return nil
	}
	type replica struct{ node, index, term int }
	var original, repeat *trace.Event
	requests, entries, first := 0, 0, map[replica]*trace.Event{}
	for e := range c.requests {
		rpc := &e.Message.RPC
		requests, entries = requests+1, entries+len(rpc.Entries)
		for i, entry := range rpc.Entries {
			if r := (replica{e.Message.To, rpc.Log.Index + 1 + i, entry.Term}); first[r] == nil {
				first[r] = e
			} else if rpc.Log.Index != trace.None {
				original, repeat = first[r], e
			}
		}
	}
	f := &Finding{Name: "too-many-bytes", Node: trace.None, Lesson: lessonProgress, Mistakes: []*Mistake{sendsTooOften}}
	f.What = fmt.Sprintf("The servers sent %d RPCs in %v.", requests, span(c.end.At))
	if repeat != nil {
		f.Mistakes = []*Mistake{resendsEntries, sendsTooOften}
		f.What = fmt.Sprintf("The servers sent %d RPCs in %v, with %d entries in all. Sending each entry to each follower once would have taken %d.", requests, span(c.end.At), entries, len(first))
	}
	return f.cite(original, "an entry is sent").cite(repeat, "it is sent to the same server again")
}
