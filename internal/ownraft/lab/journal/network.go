package journal

import (
	"strconv"
	"strings"
	"time"
	"unique"

	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/trace"
)

const (
	// partitionTime is how long the test may take to change the links of a partition, one by one.
	partitionTime = 5 * time.Millisecond
	// bodiesMax is how many messages are remembered, since most are sent several times.
	bodiesMax = 1024
)

type network struct {
	ends map[string]end
	rpcs map[int64]*rpc
	// bodies has JSON by gob, and bodyBytes counts all that it has had.
	bodies    map[string]string
	bodyBytes int
	// partition is the event that further changes of links belong to, or None.
	partition             int
	unreliable, reordered bool
}

// end is what a server calls another through.
type end struct {
	from *incarnation
	to   int
}

type rpc struct {
	caller, handler *incarnation
	request, reply  *trace.Message
	// lost is the event that gives the request up, or None. A link that is connected at that very moment can still deliver it.
	lost int
	// failed is set once Call has returned false. The handler may run after that.
	failed bool
}

func newNetwork() network {
	return network{ends: map[string]end{}, rpcs: map[int64]*rpc{}, bodies: map[string]string{}, partition: trace.None}
}

func (r *reader) networkRecord(record probe.Record) {
	switch on := record.A != 0; record.Kind {
	case probe.Requested:
		r.request(record)
	case probe.Handling, probe.Handled, probe.Unhandled, probe.Returned:
		if call := r.rpcs[record.ID]; call != nil {
			r.advance(call, record)
		}
	case probe.Enabled:
		if e := r.ends[record.Name]; e.from != nil && e.from.connected[e.to] != on {
			e.from.connected[e.to] = on
			r.repartition()
		}
	case probe.ServerAdded, probe.ServerDeleted:
		// A server's name is its number, or ends with it.
		node, err := strconv.Atoi(record.Name[len(strings.TrimRight(record.Name, "0123456789")):])
		if known := err == nil && node < len(r.current); known && record.Kind == probe.ServerAdded {
			s := r.current[node]
			if r.owners[object{record.Process, record.ID}] = s; s.alive() && !s.made {
				r.exited(s, record)
			}
		} else if known {
			r.crash(node)
		}
	case probe.Reliability:
		r.announce(!on, r.reordered)
	case probe.Reordering:
		r.announce(r.unreliable, on)
	}
}

func (r *reader) request(record probe.Record) {
	method := record.Name[:min(uint64(record.A), uint64(len(record.Name)))]
	e := r.ends[record.Name[len(method):]]
	if e.from == nil {
		return
	}
	m := r.message(e.from.node, e.to, record.Data)
	m.Method, m.Zombie = unique.Make(method[strings.LastIndexByte(method, '.')+1:]).Value(), e.from.crashed
	call := &rpc{caller: e.from, request: m, lost: trace.None}
	if r.rpcs[record.ID] = call; m.Zombie {
		return
	}
	r.add(trace.Event{Kind: trace.Sent, Node: m.From, Message: m})
	if !e.from.connected[e.to] || !r.current[e.to].alive() {
		r.loseRequest(call) // Call takes up to 7 s to say so.
	}
}

func (r *reader) loseRequest(call *rpc) {
	if call.lost == trace.None && call.handler == nil && !call.request.Zombie {
		call.lost = len(r.events.Events)
		r.arrive(call.request, trace.Lost)
	}
}

func (r *reader) arrive(m *trace.Message, how trace.EventKind) {
	r.add(trace.Event{Kind: how, Node: m.To, Message: m})
}

func (r *reader) advance(call *rpc, record probe.Record) {
	switch request := call.request; {
	case record.Kind == probe.Handling:
		s := r.owners[object{record.Process, record.A}]
		if !s.alive() {
			return
		}
		if call.handler = s; request.Zombie {
			r.add(trace.Event{Kind: trace.Sent, Node: request.From, Message: request})
		} else if call.lost != trace.None {
			r.events.Events[call.lost].Kind = withdrawn
		}
		r.arrive(request, trace.Delivered)
	case record.Kind == probe.Handled && call.handler.alive():
		call.reply = r.message(request.To, request.From, record.Data)
		call.reply.Method, call.reply.Request = request.Method, request
		if r.add(trace.Event{Kind: trace.Sent, Node: request.To, Message: call.reply}); call.failed {
			r.arrive(call.reply, trace.Lost)
		}
	case record.Kind == probe.Unhandled:
		r.exited(call.handler, record)
	case record.Kind == probe.Returned && call.reply == nil:
		call.failed = true
		r.loseRequest(call)
	case record.Kind == probe.Returned:
		if delete(r.rpcs, record.ID); record.A != 0 && call.caller.alive() {
			r.arrive(call.reply, trace.Delivered)
		} else {
			r.arrive(call.reply, trace.Lost)
		}
	}
}

func (r *reader) message(from, to int, gob []byte) *trace.Message {
	body, known := r.bodies[string(gob)]
	if !known {
		var err error
		if body, err = r.decoder.JSON(gob); err != nil {
			body = "{}"
		} else if !strings.HasPrefix(body, "{") {
			body = `{"Value":` + body + "}"
		}
		if len(r.bodies) == bodiesMax {
			clear(r.bodies)
		}
		r.bodies[string(gob)], r.bodyBytes = body, r.bodyBytes+len(body)
	}
	return &trace.Message{From: from, To: to, Text: body, Body: body}
}

func (r *reader) repartition() {
	if r.partition == trace.None || r.now-r.events.Events[r.partition].At > partitionTime {
		r.partition = len(r.events.Events)
		r.add(trace.Event{Kind: trace.Partitioned, Node: trace.None})
	}
	var cut []trace.Link
	for from, s := range r.current {
		for to := range r.current {
			if from != to && (s == nil || !s.connected[to]) {
				cut = append(cut, trace.Link{From: from, To: to})
			}
		}
	}
	r.events.Events[r.partition].Cut = cut
}

func (r *reader) announce(unreliable, reordered bool) {
	text := "The network is reliable"
	switch {
	case unreliable == r.unreliable && reordered == r.reordered:
		return
	case unreliable && reordered:
		text = "The network loses, delays and reorders messages"
	case unreliable:
		text = "The network loses and delays messages"
	case reordered:
		text = "The network reorders messages"
	}
	r.unreliable, r.reordered = unreliable, reordered
	r.add(trace.Event{Kind: trace.Announced, Node: trace.None, Text: text})
}
