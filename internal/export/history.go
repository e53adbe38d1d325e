package export

import (
	"maps"
	"slices"
	"strings"

	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// clientHistory collects the operations of clients for the formats that show only these.
type clientHistory struct {
	x         *Exporter
	collector *history.Collector
	// answerable has the operations collected. The value is false for those that began before the stretch, also as retries: their
	// responses do not say what was true in it.
	answerable map[uint64]bool
	// gaps is whether operations may be missing in between.
	gaps bool
}

func newClientHistory(x *Exporter) clientHistory {
	s := &x.selection
	return clientHistory{
		x: x, collector: history.NewCollector(), answerable: map[uint64]bool{}, gaps: len(s.Stores) > 0 || len(s.Regions) > 0 || len(s.Types) > 0,
	}
}

// begin adds the operations in progress.
func (h *clientHistory) begin(b *beginning) {
	h.gaps = h.gaps || b.keyframe != nil
	for _, id := range slices.Sorted(maps.Keys(h.x.references.operations)) {
		if _, known := h.answerable[id]; !known {
			h.answerable[id] = false
			h.collector.Event(&sessionpb.Event{Seq: b.seq, Body: &sessionpb.Event_OperationStarted{
				OperationStarted: &sessionpb.OperationStarted{Operation: h.x.references.operations[id]}}})
		}
	}
}

func (h *clientHistory) event(e *observed) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_OperationStarted:
		if op := b.OperationStarted.GetOperation(); e.selected {
			h.answerable[op.GetId()] = op.GetRetryOf() == 0 || h.answerable[op.GetRetryOf()]
			h.collector.Event(e.Event)
		}
	case *sessionpb.Event_OperationEnded:
		if h.answerable[b.OperationEnded.GetId()] {
			h.collector.Event(e.Event)
		}
	case *sessionpb.Event_OperationSent:
		h.collector.Event(e.Event)
	}
}

// history returns a history that can be checked.
func (h *clientHistory) history() *sessionpb.History {
	all := h.collector.History(h.x.now)
	if h.gaps || h.x.selection.FromMicros > 0 {
		return history.Complete(all, h.gaps)
	}
	return all
}

// porcupinePage writes porcupine's page about the operations of clients. It also shows which stores led or were down meanwhile.
type porcupinePage struct {
	clientHistory
	roles *roleIntervals
	// open holds the positions of the annotations that have not ended.
	open        map[[2]uint64]int
	annotations []history.Annotation
}

func newPorcupinePage(x *Exporter) writer {
	p := &porcupinePage{clientHistory: newClientHistory(x), open: map[[2]uint64]int{}}
	p.roles = newRoleIntervals(p.beginRole, func(now moment, storeID, regionID uint64) {
		if i, found := p.open[[2]uint64{storeID, regionID}]; found {
			delete(p.open, [2]uint64{storeID, regionID})
			p.annotations[i].End = now.seq
		}
	})
	return p
}

// beginRole shows leaders, and stores that are down.
func (p *porcupinePage) beginRole(now moment, storeID, regionID uint64, role, _ string) {
	a := history.Annotation{Tag: p.x.storeName(storeID), Start: now.seq, Text: role, Colour: "#f7c6c0"}
	if regionID > 0 {
		if !strings.HasPrefix(role, roleName(sessionpb.Role_ROLE_LEADER)) {
			return
		}
		a.Tag, a.Colour = p.x.inRegion(regionID, a.Tag), "#cfe8c9"
	}
	p.open[[2]uint64{storeID, regionID}] = len(p.annotations)
	p.annotations = append(p.annotations, a)
}

func (p *porcupinePage) begin(b *beginning) {
	p.clientHistory.begin(b)
	for _, s := range p.x.cluster.Stores {
		p.roles.setStore(b.moment, s)
	}
}

func (p *porcupinePage) event(e *observed) {
	p.clientHistory.event(e)
	p.roles.event(e, p.x)
}

func (p *porcupinePage) end() {
	if p.collector.Len() == 0 {
		p.x.fail(ErrNothing)
		return
	}
	for _, i := range p.open {
		p.annotations[i].End = p.x.seq
	}
	if err := history.WritePage(p.x.out, p.history(), p.annotations, describeCall); err != nil {
		p.x.fail(err)
	}
}

// describeCall describes what a client wanted and got: "put city Kyoto → ok".
func describeCall(c history.Call) string {
	response := "?"
	if c.Outcome != history.Unknown {
		response = describeResponse(c.Response())
	}
	return describeRequest(c.First.GetRequest()) + " → " + response
}
