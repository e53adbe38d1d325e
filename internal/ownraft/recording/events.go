package recording

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/recording"
)

// regionID is that of the only region. The IDs of a node's store and peer are the same.
const regionID = 1

// storeID returns 0 for trace.None.
func storeID(node int) uint64 { return uint64(node + 1) }

// orZero returns 0 for trace.None.
func orZero(n int) uint64 { return uint64(max(n, 0)) }

// recorder turns the events of a trace into those of a recording.
type recorder struct {
	Test
	*recording.Builder
	kept part
	// checker is at the current event. hindsight has seen all requests, so it knows entries that were only sent later.
	checker, hindsight *rules.Checker

	nodes []node
	// cut has the links that are cut, and cutShown those of which the recording says so.
	cut, cutShown []trace.Link
	// messages and operations have the IDs of those that the recording has begun.
	messages   map[*trace.Message]uint64
	operations map[*trace.Operation]uint64
	// arrived says, by its Seq, whether a message was delivered or lost. If it arrives again, the network has made a copy.
	arrived []bool
	// skipping is whether the previous event was left out.
	skipping bool
	entries  int

	phases []*ownraftpb.Phase
	// seqs has the recording's last event after each of the trace, not counting what is inferred from a delivery.
	seqs         []uint64
	violationSeq uint64
}

func newRecorder(t Test, kept part) *recorder {
	r := &recorder{
		Test: t, kept: kept, checker: rules.NewFor(t.Trace, t.EmptyIndex), hindsight: rules.NewFor(t.Trace, t.EmptyIndex),
		messages: map[*trace.Message]uint64{}, operations: map[*trace.Operation]uint64{}, seqs: make([]uint64, kept.end),
		arrived: make([]bool, kept.end),
		Builder: recording.NewBuilder(&sessionpb.Keyframe{Seq: 1, Config: &sessionpb.Config{Stores: uint32(len(t.Trace.Nodes))}}, 0),
	}
	for _, e := range t.Trace.Events[:kept.end] {
		if e.Kind == trace.Sent && e.Message.Request == nil {
			r.hindsight.Event(e)
		}
	}
	for i, name := range t.Trace.Nodes {
		r.nodes = append(r.nodes, node{name: sentence(name), shown: nothingShown()})
		r.Segment.Keyframe.Stores = append(r.Segment.Keyframe.Stores, r.unknownStore(i))
	}
	return r
}

func (r *recorder) add(node int, description string, body proto.Message) *sessionpb.Event {
	if len(r.Segment.Events) == 0 && r.kept.start > 0 {
		r.Segment.Keyframe.TimeMicros = r.NowMicros
	}
	e := recording.Event(storeID(node), description, body)
	r.Add(e)
	return e
}

func (r *recorder) record(e trace.Event) {
	if r.kept.informs(e) {
		r.checker.Event(e)
	}
	r.noteLacking(e)
	r.AdvanceTo(e.At.Microseconds())
	switch e.Kind {
	case trace.Killed, trace.Restarted:
		r.nodes[e.Node].down, r.nodes[e.Node].paused = e.Kind == trace.Killed, false
		if r.nodes[e.Node].applied = 0; e.Item != nil {
			r.nodes[e.Node].applied = orZero(e.Item.Index)
		}
	case trace.Paused, trace.Resumed:
		r.nodes[e.Node].paused = e.Kind == trace.Paused
	case trace.Partitioned:
		r.cut = e.Cut
	case trace.Announced:
		if n := len(r.phases); n > 0 && r.phases[n-1].Seq > r.LastSeq() {
			r.phases = r.phases[:n-1]
		}
		r.phases = append(r.phases, &ownraftpb.Phase{Seq: r.LastSeq() + 1, Text: sentence(e.Text)})
	}
	switch {
	case e.Kind == trace.Printed, e.Kind == trace.Saved && !r.kept.evidence[e.Seq]:
	case e.Seq >= r.kept.start || r.kept.evidence[e.Seq] || r.kept.proves(e) && !r.isCopy(e):
		r.show(e)
	case !r.skipping:
		r.skipping = true
		for node := range r.nodes {
			r.forget(node)
		}
	}
	r.seqs[e.Seq] = r.LastSeq()
	if e.Kind == trace.Applied || e.Kind == trace.Restored {
		r.nodes[e.Node].applied = orZero(e.Item.Index)
	}
	if e.Message != nil {
		r.arrived[e.Message.Seq] = e.Kind != trace.Sent
	}
	if e.Kind == trace.Delivered && !r.skipping {
		r.showState(e.Node)
	}
	if r.Violation != nil && e.Seq+1 == r.kept.middle {
		r.showViolation()
	}
}

// show adds an event, after what it reveals of its node.
func (r *recorder) show(e trace.Event) {
	if r.skipping {
		r.skipping = false
		r.showLinks()
		for node := range r.nodes {
			if e.Kind != trace.Restarted || node != e.Node {
				r.showProcess(node)
				r.showState(node)
				r.showApplied(node)
			}
		}
	}
	bytesMax := messageBytesMax
	if r.kept.proves(e) {
		bytesMax = evidenceBytesMax
	}
	switch e.Kind {
	case trace.Sent:
		r.showState(e.Node)
		if r.kept.proves(e) {
			r.showRewritten(e.Node, &e.Message.RPC)
		}
		m := r.encodeMessage(e.Message)
		r.messages[e.Message] = m.Id
		sent := r.add(e.Node, "", &sessionpb.MessageSent{Message: m})
		sent.Method, sent.Text = sentence(e.Message.Method), printable(e.Message.Text, bytesMax)
		if e.Message.Zombie {
			sent.Description = fmt.Sprintf("A goroutine of %v from before its crash sends %v a request", r.nodes[e.Node].name, r.nodes[e.Message.To].name)
		}
	case trace.Delivered, trace.Lost:
		r.showArrival(e)
	case trace.Called:
		r.showCall(e, bytesMax)
	case trace.Returned:
		r.showReturn(e, bytesMax)
	case trace.AnsweredAgain:
		r.showSecondAnswer(e, bytesMax)
	case trace.Restarted:
		r.showRestart(e.Node)
	case trace.Killed, trace.Paused, trace.Resumed:
		r.showProcess(e.Node)
	case trace.Partitioned:
		r.showLinks()
	case trace.Proposed, trace.Reported, trace.Applied, trace.Restored, trace.Compacted, trace.Saved, trace.Stuck, trace.GaveUp:
		r.showService(e)
	}
}

func (r *recorder) isCopy(e trace.Event) bool { return e.Message != nil && r.arrived[e.Message.Seq] }

func (r *recorder) showArrival(e trace.Event) {
	id, found := r.messages[e.Message]
	if r.isCopy(e) {
		m := r.encodeMessage(e.Message)
		m.CopyOf, id = id, m.Id
		description := fmt.Sprintf("The network repeats an old message from %v to %v", r.nodes[e.Message.From].name, r.nodes[e.Node].name)
		r.add(e.Message.From, description, &sessionpb.MessageSent{Message: m}).Text = printable(e.Message.Text, messageBytesMax)
	} else if !found {
		return
	}
	sent := r.Segment.Events[id-r.Segment.Keyframe.Seq-1].GetMessageSent().GetMessage()
	sent.DueMicros, sent.WillBeLost = r.NowMicros, e.Kind == trace.Lost
	if e.Kind == trace.Delivered {
		r.add(e.Node, "", &sessionpb.MessageDelivered{Id: id})
		return
	}
	lost := &sessionpb.MessageLost{Id: id, Reason: sessionpb.LossReason_LOSS_REASON_NETWORK}
	if slices.Contains(r.cut, trace.Link{From: e.Message.From, To: e.Message.To}) {
		lost.Reason = sessionpb.LossReason_LOSS_REASON_CUT
	} else if r.nodes[e.Node].down {
		lost.Reason = sessionpb.LossReason_LOSS_REASON_STORE_DOWN
	}
	r.add(e.Node, "", lost)
}

func (r *recorder) showLinks() {
	if slices.Equal(r.cut, r.cutShown) {
		return
	}
	r.cutShown = r.cut
	settings := &sessionpb.SettingsChanged{}
	for _, link := range r.cut {
		settings.Links = append(settings.Links, &sessionpb.Link{FromStore: storeID(link.From), ToStore: storeID(link.To), Cut: true})
	}
	r.add(trace.None, "", settings)
}

// showProcess says that a node was killed, restarted, paused or resumed, unless the recording has said so.
func (r *recorder) showProcess(node int) {
	n := &r.nodes[node]
	if n.shown.down && !n.down {
		r.showRestart(node)
	}
	switch {
	case n.down && !n.shown.down:
		r.add(node, fmt.Sprintf("%v is killed", n.name), &sessionpb.StoreCrashed{})
	case n.paused && !n.shown.paused:
		r.add(node, fmt.Sprintf("%v is paused", n.name), &sessionpb.StorePaused{})
	case !n.paused && n.shown.paused:
		r.add(node, "", &sessionpb.StoreResumed{})
	}
	n.shown.down, n.shown.paused = n.down, n.paused
}

func (r *recorder) showRestart(node int) {
	n := &r.nodes[node]
	n.shown = nothingShown()
	store := r.unknownStore(node)
	store.Peers[0].Applied = n.applied
	r.add(node, fmt.Sprintf("%v is started again", n.name), &sessionpb.StoreStarted{Store: store})
}

func (r *recorder) showViolation() {
	v := r.Violation
	shown := &sessionpb.Violation{Check: v.Rule.Name, Message: sentence(v.What), RegionId: regionID}
	if v.Node != trace.None {
		shown.StoreIds = []uint64{storeID(v.Node)}
	}
	for _, e := range v.Evidence {
		shown.EvidenceSeqs = append(shown.EvidenceSeqs, r.seqs[e.Seq])
	}
	r.add(v.Node, shown.Message, shown)
	r.violationSeq = r.LastSeq()
}
