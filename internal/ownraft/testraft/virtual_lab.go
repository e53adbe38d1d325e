package testraft

import (
	"fmt"
	"math/rand/v2"
	"time"

	"raftplay/internal/ownraft/trace"
)

// Lab is a test like those of a course, on virtual time. What a node tells its service is seen late.
type Lab struct {
	Trace trace.Trace
	Nodes []*Node
	// Observe gets each event. If it is about a message, truth is that message. Stepped is called whenever a node may have changed.
	Observe func(e trace.Event, truth Message)
	Stepped func(node int)

	random *rand.Rand
	step   int
	// delay and lag are in steps. A command comes in one of load steps, and a restart in one of life.
	delay, load, lag, life int
	// away has a bit for each node that is disconnected. A calm network has no delays.
	away int
	calm bool
	due  map[int][]Message
	seen map[[2]int]*trace.Message
	// late has what a node has applied, and what it has returned from calls, until it is seen.
	late [][2][]trace.Event
	// applied has each node's last command.
	applied []string
}

// LabElectionTimeout is the shortest of a Lab's nodes.
const LabElectionTimeout = 75 * time.Millisecond

const labStep = 5 * time.Millisecond

var methods = map[trace.Kind]string{trace.PreVote: "PreVote", trace.Vote: "RequestVote", trace.Append: "AppendEntries", trace.Snapshot: "InstallSnapshot"}

// NewLab returns a lab whose size, network and load depend on the seed.
func NewLab(seed uint64, options Options) *Lab {
	random := rand.New(rand.NewPCG(seed, 8))
	size := 3 + 2*random.IntN(2)
	l := &Lab{
		Trace: trace.Trace{Lab: true}, Observe: func(trace.Event, Message) {}, Stepped: func(int) {}, random: random,
		delay: 1 + random.IntN(8), load: 2 + random.IntN(20), lag: 1 + random.IntN(8), life: 20 << random.IntN(5),
		due: map[int][]Message{}, seen: map[[2]int]*trace.Message{}, late: make([][2][]trace.Event, size), applied: make([]string, size),
	}
	options.ElectionTimeout = LabElectionTimeout
	for i := range size {
		l.Trace.Nodes, l.Nodes = append(l.Trace.Nodes, fmt.Sprint("n", i)), append(l.Nodes, New(i, size, seed, options))
		l.Nodes[i].Observe(l.told)
		l.Nodes[i].handled = func() { l.Stepped(i) }
	}
	return l
}

func (l *Lab) now() time.Duration { return time.Duration(l.step) * labStep }

func (l *Lab) record(e trace.Event, truth Message) {
	e.At = l.now()
	if e = l.Trace.Add(e); e.Kind == trace.Applied {
		l.applied[e.Node] = e.Item.Command
	}
	l.Observe(e, truth)
}

func (l *Lab) told(e trace.Event) {
	switch late := &l.late[e.Node]; e.Kind {
	case trace.Saved, trace.Compacted:
		l.record(e, Message{})
	case trace.Restarted:
		l.record(trace.Event{Kind: trace.Killed, Node: e.Node}, Message{})
		l.record(e, Message{})
		*late = [2][]trace.Event{}
	case trace.Applied, trace.Restored:
		late[0] = append(late[0], e)
	default:
		late[1] = append(late[1], e)
	}
}

// Disturb runs 3 s of delay, disconnections, restarts and commands, or until it is done.
func (l *Lab) Disturb(done func() bool) {
	const steps, stepsConnected = 600, 40
	for range steps {
		if done() {
			return
		}
		if l.random.IntN(stepsConnected) == 0 {
			l.disconnect(l.random.Int() & l.random.Int())
		}
		if l.random.IntN(l.life) == 0 {
			node := l.random.IntN(len(l.Nodes))
			l.Nodes[node].Restart(l.now())
			l.Stepped(node)
		}
		l.advance(func(n *Node) {
			if l.random.IntN(l.load) == 0 {
				// The course's tests repeat commands, too.
				n.Request(l.now(), Command{Function: trace.Write, Value: fmt.Sprint(l.step / 8)})
				n.Report()
			}
		})
	}
}

// Agree connects all nodes, and waits until each has applied a new command. It gives up after 10 s, or stops when it is done.
func (l *Lab) Agree(done func() bool) {
	const steps, stepsToRetry = 2000, 400
	l.disconnect(0)
	l.calm = true
	command, retry := Command{Function: trace.Write, Key: 1, Value: "last"}, l.step
	for range steps {
		agreed := true
		for _, applied := range l.applied {
			agreed = agreed && applied == command.String()
		}
		if agreed || done() {
			return
		}
		l.advance(func(n *Node) {
			if l.step >= retry && n.role == leader {
				n.Request(l.now(), command)
				retry = l.step + stepsToRetry
			}
		})
	}
	l.record(trace.Event{Kind: trace.GaveUp, Node: trace.None, Text: "one(last) failed to reach agreement"}, Message{})
}

func (l *Lab) disconnect(away int) {
	l.away = away
	e := trace.Event{Kind: trace.Partitioned, Node: trace.None}
	for from := range l.Nodes {
		for to := range l.Nodes {
			if from != to && l.isCut(from, to) {
				e.Cut = append(e.Cut, trace.Link{From: from, To: to})
			}
		}
	}
	l.record(e, Message{})
}

func (l *Lab) isCut(from, to int) bool { return l.away&(1<<from|1<<to) != 0 }

// advance takes one step, in which the test may call each node.
func (l *Lab) advance(call func(*Node)) {
	for _, m := range l.due[l.step] {
		if !l.isCut(m.From, m.To) {
			l.record(trace.Event{Kind: trace.Delivered, Node: m.To, Message: l.seen[[2]int{m.From, m.ID}]}, m)
			l.Nodes[m.To].Step(l.now(), m)
			l.Stepped(m.To)
		}
	}
	delete(l.due, l.step)
	for i, n := range l.Nodes {
		call(n)
		l.Stepped(i)
		n.Tick(l.now())
		l.Stepped(i)
		if queue := l.random.IntN(2 * l.lag); queue < len(l.late[i]) {
			for _, e := range l.late[i][queue] {
				l.record(e, Message{})
			}
			l.late[i][queue] = nil
		}
		messages, _ := n.Take()
		for _, m := range messages {
			l.send(m)
		}
	}
	l.step++
}

func (l *Lab) send(m Message) {
	sent := &trace.Message{Seq: len(l.Trace.Events), From: m.From, To: m.To, Method: methods[m.Kind], RPC: m.RPC()}
	// A reply has only what Figures 2 and 13 give it.
	if request := l.seen[[2]int{m.To, m.InReplyTo}]; request != nil {
		sent.Method, sent.Request = request.Method, request
		sent.RPC.Requests, sent.RPC.Match = []*trace.Message{request}, trace.None
	}
	if m.Kind == trace.SnapshotReply {
		sent.RPC.Answer = trace.Unclear
	}
	l.seen[[2]int{m.From, m.ID}] = sent
	l.record(trace.Event{Kind: trace.Sent, Node: m.From, Message: sent}, m)
	arrival := l.step + 1
	if !l.calm {
		// One message in ten is much later.
		arrival += l.random.IntN(l.delay) + l.random.IntN(10)/9*l.random.IntN(100)
	}
	l.due[arrival] = append(l.due[arrival], m)
}
