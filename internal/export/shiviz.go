package export

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/text/usertext"
)

// shivizHeader is the regular expression with which ShiViz reads the lines, and an empty one that would separate several runs.
const shivizHeader = `(?<host>\S*) (?<clock>{.*})\n(?<seconds>\S*) (?<event>.*)` + "\n\n"

const (
	// networkHost is the host of lost messages: no store knows that they are lost.
	networkHost = "Network"
	clientsHost = "Client"
)

// shiViz writes a log with vector clocks. A host's own entry counts the lines of that host, which ShiViz requires. What is not
// selected has no line, but still passes on what its sender knew, so that the order of the others is complete. Heartbeats are only
// written if their type is selected.
type shiViz struct {
	x      *Exporter
	clocks map[string]vectorClock // of hosts
	// sent holds the clocks of messages in flight, when they were sent.
	sent  map[uint64]vectorClock
	begun bool
}

// vectorClock counts the events of each host that happened before.
type vectorClock map[string]int

func newShiViz(x *Exporter) writer {
	return &shiViz{x: x, clocks: map[string]vectorClock{}, sent: map[uint64]vectorClock{}}
}

func (v *shiViz) begin(b *beginning) {
	if b.gap == nil {
		return
	}
	for _, s := range b.keyframe.GetStores() {
		v.line(v.host(s.GetId()), b.micros, fmt.Sprintf("%d events are missing: %s", b.gap.GetEvents(), b.gap.GetReason()))
	}
}

// host returns the name of a store as a host, which has no spaces.
func (v *shiViz) host(storeID uint64) string { return v.x.storeWord(storeID) }

func (v *shiViz) event(e *observed) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		from := v.host(e.message.GetFromStore())
		v.message(e, from, fmt.Sprintf("sends %s: ", v.host(e.message.GetToStore())))
		v.sent[e.message.GetId()] = maps.Clone(v.clocks[from])
	case *sessionpb.Event_MessageDelivered:
		if e.message != nil {
			to := v.host(e.message.GetToStore())
			v.merge(to, take(v.sent, e.message.GetId()))
			v.message(e, to, fmt.Sprintf("receives from %s: ", v.host(e.message.GetFromStore())))
		}
	case *sessionpb.Event_MessageLost:
		if e.message != nil {
			v.merge(networkHost, take(v.sent, e.message.GetId()))
			v.message(e, networkHost, fmt.Sprintf("%s, %s to %s: ", v.x.describeLoss(b.MessageLost, e.message),
				v.host(e.message.GetFromStore()), v.host(e.message.GetToStore())))
		}
	case *sessionpb.Event_OperationStarted:
		v.request(e, e.operation.GetToStore())
	case *sessionpb.Event_OperationSent:
		if e.operation != nil {
			v.request(e, b.OperationSent.GetToStore())
		}
	case *sessionpb.Event_OperationEnded:
		if e.operation != nil {
			v.response(e, b.OperationEnded)
		}
	default:
		if regionID, text := v.x.describeChange(e); text != "" && e.selected {
			v.line(v.host(e.GetStoreId()), e.micros, v.x.inRegion(regionID, text))
		}
	}
}

func (v *shiViz) message(e *observed, host, what string) {
	if e.selected && (!isHeartbeat(e.message.GetType()) || len(v.x.selection.Types) > 0) {
		v.line(host, e.micros, v.x.inRegion(e.message.GetRegionId(), what+describeMessage(e.message)))
	}
}

// clientHost returns the host of the client that sent an operation. Each simulated client is a host of its own.
func clientHost(op *sessionpb.Operation) string {
	if n := op.GetWorkloadClient(); n != 0 {
		return clientsHost + "-" + strconv.FormatUint(uint64(n), 10)
	}
	return clientsHost
}

// request writes that a client sends a command, and that a store receives it, which is the same event. storeID is 0 if the client
// waits for a leader.
func (v *shiViz) request(e *observed, storeID uint64) {
	client, text := clientHost(e.operation), describeRequest(e.operation.GetRequest())
	if storeID == 0 {
		v.selected(e, client, "waits for a leader: "+text)
		return
	}
	v.selected(e, client, "sends "+v.host(storeID)+": "+text)
	v.merge(v.host(storeID), v.clocks[client])
	v.selected(e, v.host(storeID), "receives from "+client+": "+text)
}

func (v *shiViz) response(e *observed, ended *sessionpb.OperationEnded) {
	client, text := clientHost(e.operation), describeResponse(ended.GetResponse())
	if !answeredByStore(e) {
		v.selected(e, client, text)
		return
	}
	store := v.host(e.GetStoreId())
	v.selected(e, store, "answers "+client+": "+text)
	v.merge(client, v.clocks[store])
	v.selected(e, client, "receives from "+store+": "+text)
}

func (v *shiViz) selected(e *observed, host, text string) {
	if e.selected {
		v.line(host, e.micros, text)
	}
}

// merge adds to a host's clock what it learns.
func (v *shiViz) merge(host string, other vectorClock) {
	if v.clocks[host] == nil {
		v.clocks[host] = vectorClock{}
	}
	for name, n := range other {
		v.clocks[host][name] = max(v.clocks[host][name], n)
	}
}

// line writes an event of a host.
func (v *shiViz) line(host string, micros int64, text string) {
	var b strings.Builder
	if !v.begun {
		v.begun = true
		b.WriteString(shivizHeader)
	}
	v.merge(host, vectorClock{host: v.clocks[host][host] + 1})
	b.WriteString(host + " {")
	for i, name := range slices.Sorted(maps.Keys(v.clocks[host])) {
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, "%s:%d", appendText(nil, name), v.clocks[host][name])
	}
	fmt.Fprintf(&b, "}\n%s %s\n", strings.TrimSuffix(seconds(micros), " s"), oneLine(text))
	v.x.write([]byte(b.String()))
}

// oneLine replaces line breaks and other characters that cannot be seen by spaces.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if !usertext.IsVisible(r) {
			return ' '
		}
		return r
	}, text)
}

func (v *shiViz) end() {
	if !v.begun {
		v.x.fail(ErrNothing)
	}
}
