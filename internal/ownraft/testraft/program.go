package testraft

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

// Program is a Node that speaks Maelstrom's protocol. After Input or Tick, call Take and look at Deadline.
type Program struct {
	dialect Dialect
	options Options
	seed    uint64
	node    *Node
	// names is nil until init.
	names []string
	// open has the unanswered requests to nodes, and proxied the clients' requests that the leader has yet to answer.
	open    map[int]Message
	proxied map[int]Command
	logged  [4]int
	lines   []Line
}

// Line is a line of output, without its line break.
type Line struct {
	Text   string
	Stderr bool
	// Message is what the line truly means, if it is one of Raft's. Its InReplyTo is 0 in a dialect without IDs.
	Message *Message
	// Response is set if the line is an answer that Node has decided on itself.
	Response *Response
	Node     int
}

// NewProgram returns a program that waits for init. All nodes may have the same seed.
func NewProgram(seed uint64, options Options, dialect Dialect) *Program {
	options.SilentHeartbeats = options.SilentHeartbeats || dialect.SilentHeartbeats
	// Without IDs, only its term tells which request a reply answers.
	options.AnswersBeforeAdopting = options.AnswersBeforeAdopting && dialect.Fields.InReplyTo != ""
	return &Program{dialect: dialect, options: options, seed: seed}
}

// Node returns the node, or nil before the first init.
func (p *Program) Node() *Node { return p.node }

// Restart keeps what is durable, and waits for init again.
func (p *Program) Restart() { p.names, p.lines = nil, nil }

// Deadline returns when Tick is due next.
func (p *Program) Deadline() time.Duration {
	if p.names == nil {
		return Never
	}
	return p.node.Deadline()
}

// Tick does what is due, if anything.
func (p *Program) Tick(now time.Duration) {
	if p.names != nil {
		p.node.Tick(now)
	}
}

// Input receives a line. It panics if that is not JSON.
func (p *Program) Input(now time.Duration, line string) {
	var envelope object
	if err := json.Unmarshal([]byte(line), &envelope); err != nil {
		panic(fmt.Errorf("%q: %w", line, err))
	}
	source, body := envelope.text("src"), asObject(envelope["body"])
	switch kind := body.text("type"); {
	case kind == "init":
		p.initialize(now, body)
		p.write(p.name(), source, object{"type": "init_ok", "in_reply_to": body["msg_id"]}, nil)
	case p.names == nil || p.node.deadlocked:
	case slices.Contains(functions, kind):
		p.request(now, decodeCommand(body, source))
	case slices.Contains(p.dialect.Types[:], kind):
		m := p.dialect.decode(body)
		m.From, m.To = slices.Index(p.names, source), p.node.id
		if m.InReplyTo != 0 {
			request := p.open[m.InReplyTo]
			m.Match, m.Asked = request.Log.Index+len(request.Entries), request.Term
			delete(p.open, m.InReplyTo)
		}
		p.node.Step(now, m)
	default:
		id := body.number("in_reply_to")
		if c, ok := p.proxied[id]; ok {
			delete(p.proxied, id)
			body["in_reply_to"] = c.ID
			p.write(p.name(), c.Client, body, nil)
		}
	}
}

func (p *Program) initialize(now time.Duration, body object) {
	p.names, p.open, p.proxied = nil, map[int]Message{}, map[int]Command{}
	for _, name := range body["node_ids"].([]any) {
		p.names = append(p.names, name.(string))
	}
	if p.node == nil {
		p.node = New(slices.Index(p.names, body.text("node_id")), len(p.names), p.seed, p.options)
	}
	p.node.Restart(now)
}

func (p *Program) request(now time.Duration, c Command) {
	switch leader := p.node.leader; {
	case leader == trace.None || leader == p.node.id || p.dialect.Followers == Refuse:
		p.node.Request(now, c)
	case p.dialect.Followers == Forward:
		p.write(c.Client, p.names[leader], encodeCommand(c), nil)
	default:
		id := p.node.newID()
		p.proxied[id] = c
		c.ID = id
		p.write(p.name(), p.names[leader], encodeCommand(c), nil)
	}
}

// Take returns what the program has written since the last call.
func (p *Program) Take() []Line {
	if p.names == nil {
		return nil
	}
	n := p.node
	if state := [4]int{int(n.role), n.Term(), n.disk.Vote, n.leader}; state != p.logged {
		p.logged = state
		role := [...]string{"follower", "pre-candidate", "candidate", "leader"}[n.role]
		p.lines = append(p.lines, Line{Stderr: true, Text: fmt.Sprintf("%s in term %d, with %d entries", role, n.Term(), n.Last().Index)})
	}
	messages, responses := n.Take()
	for _, m := range messages {
		if p.dialect.Fields.InReplyTo != "" && m.IsRequest() {
			p.open[m.ID] = m
		}
		p.write(p.name(), p.names[m.To], p.dialect.encode(m, p.name()), &m)
	}
	for _, r := range responses {
		body := encodeResponse(r)
		if n.makes(OmitsZero) && r.Value == "0" {
			delete(body, "value")
		}
		p.write(p.name(), r.Command.Client, body, nil)
		line := &p.lines[len(p.lines)-1]
		line.Response, line.Node = &r, n.id
	}
	lines := p.lines
	p.lines = nil
	return lines
}

func (p *Program) name() string { return p.names[p.node.id] }

func (p *Program) write(source, destination string, body object, m *Message) {
	p.lines = append(p.lines, Line{Text: fmt.Sprintf(`{"src":%q,"dest":%q,"body":%s}`, source, destination, toJSON(body)), Message: m})
}
