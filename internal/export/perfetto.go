package export

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// perfetto writes a trace in Perfetto's own format. Each store has a track with its roles and terms as slices. Below it are tracks
// for further regions, for the messages that it sends and receives, connected by flows, and for its disk. The operations of all
// clients are on one more track.
type perfetto struct {
	x     *Exporter
	trace *perfettoTrace
	// open holds the slices of messages, operations and writes in progress.
	open  map[progressKey]openSlice
	roles *roleIntervals
}

// The tracks that belong to no store.
const (
	clientsTrack    = "Clients"
	violationsTrack = "Violations"
	changesTrack    = "Changes of leader"
)

type progressKind uint8

const (
	messageInProgress progressKind = iota
	operationInProgress
	writeInProgress
)

type progressKey struct {
	kind progressKind
	id   uint64
}

type openSlice struct {
	key     trackKey
	track   uint64
	storeID uint64 // of a write
}

func newPerfetto(x *Exporter) writer {
	p := &perfetto{x: x, trace: newPerfettoTrace(x.write), open: map[progressKey]openSlice{}}
	p.roles = newRoleIntervals(
		func(now moment, storeID, regionID uint64, role, change string) {
			p.trace.begin(now.micros, p.roleTrack(storeID, regionID), role, 0, annotation{"change", change})
		},
		func(now moment, storeID, regionID uint64) { p.trace.end(now.micros, p.roleTrack(storeID, regionID)) })
	return p
}

func (p *perfetto) begin(b *beginning) {
	if b.gap != nil {
		// Nothing says how these ended.
		p.endAll(b.micros, func(openSlice) bool { return true }, annotation{"ended", "in a part that is missing"})
	}
	for _, s := range p.x.cluster.Stores {
		p.storeTrack(s.GetId()) // in this order
		p.roles.setStore(b.moment, s)
	}
}

func (p *perfetto) event(e *observed) {
	p.showProgress(e)
	p.roles.event(e, p.x)
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_RoleChanged:
		return // The slice shows it.
	case *sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		p.endAll(e.micros, func(s openSlice) bool { return s.storeID == e.GetStoreId() }, annotation{"ended", "the store is down"})
	case *sessionpb.Event_FoundInLog:
		if e.GetStoreId() == 0 && e.selected {
			p.trace.instant(e.micros, p.trace.track(trackKey{0, changesTrack}), b.FoundInLog.GetText(), 0, eventNote(e))
		}
	case *sessionpb.Event_Violation:
		p.trace.instant(e.micros, p.trace.track(trackKey{0, violationsTrack}), b.Violation.GetCheck()+": "+b.Violation.GetMessage(), 0, eventNote(e))
	}
	if regionID, text := p.x.describeChange(e); text != "" && e.selected {
		p.trace.instant(e.micros, p.roleTrack(e.GetStoreId(), regionID), text, 0, eventNote(e))
	}
}

func (p *perfetto) end() {
	if len(p.trace.tracks) == 0 {
		p.x.fail(ErrNothing)
	}
}

// eventNote helps to find an event on the page.
func eventNote(e *observed) annotation {
	return annotation{"event", strconv.FormatUint(e.GetSeq(), 10)}
}

// showProgress shows messages, operations and writes.
func (p *perfetto) showProgress(e *observed) {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		m := e.message
		p.beginSlice(e, progressKey{messageInProgress, m.GetId()}, trackKey{p.storeTrack(m.GetFromStore()), "messages sent"},
			p.x.inRegion(m.GetRegionId(), fmt.Sprintf("%s → %s", describeMessage(m), p.x.storeName(m.GetToStore()))),
			annotation{"term", strconv.FormatUint(m.GetTerm(), 10)}, annotation{"bytes", strconv.FormatUint(uint64(m.GetSizeBytes()), 10)})
	case *sessionpb.Event_MessageDelivered:
		if m := e.message; p.endSlice(e.micros, progressKey{messageInProgress, b.MessageDelivered.GetId()}) {
			p.trace.instant(e.micros, p.trace.track(trackKey{p.storeTrack(m.GetToStore()), "messages received"}),
				p.x.inRegion(m.GetRegionId(), fmt.Sprintf("%s ← %s", describeMessage(m), p.x.storeName(m.GetFromStore()))), m.GetId(), eventNote(e))
		}
	case *sessionpb.Event_MessageLost:
		if key := (progressKey{messageInProgress, b.MessageLost.GetId()}); p.open[key].track != 0 {
			reason := p.x.describeLoss(b.MessageLost, e.message)
			p.trace.instant(e.micros, p.open[key].track, "lost: "+reason, 0, eventNote(e))
			p.endSlice(e.micros, key, annotation{"lost", reason})
		}
	case *sessionpb.Event_OperationStarted:
		p.beginSlice(e, progressKey{operationInProgress, e.operation.GetId()}, trackKey{0, clientsTrack}, describeRequest(e.operation.GetRequest()),
			annotation{"client", clientName(e.operation)}, annotation{"store", p.x.storeName(e.operation.GetToStore())})
	case *sessionpb.Event_OperationEnded:
		p.endSlice(e.micros, progressKey{operationInProgress, b.OperationEnded.GetId()},
			annotation{"response", describeResponse(b.OperationEnded.GetResponse())})
	case *sessionpb.Event_WriteStarted:
		p.beginSlice(e, progressKey{writeInProgress, e.write.GetWriteId()}, trackKey{p.storeTrack(e.GetStoreId()), "disk"}, describeWrite(e.write),
			annotation{"bytes", strconv.FormatUint(uint64(e.write.GetSizeBytes()), 10)})
	case *sessionpb.Event_Written:
		key := progressKey{writeInProgress, b.Written.GetWriteId()}
		if !e.write.GetMustSync() {
			p.endSlice(e.micros, key)
		} else if s := p.open[key]; s.track != 0 {
			p.trace.instant(e.micros, s.track, "written, not synced", 0, eventNote(e))
		}
	case *sessionpb.Event_Synced:
		p.endSlice(e.micros, progressKey{writeInProgress, b.Synced.GetWriteId()})
	}
}

// describeWrite describes what a store writes: "2 entries", or only "state" for terms, votes and commit indexes.
func describeWrite(w *sessionpb.WriteStarted) string {
	entries := 0
	for _, peer := range w.GetPeers() {
		entries += len(peer.GetEntries())
	}
	switch entries {
	case 0:
		return "write state"
	case 1:
		return "write 1 entry"
	}
	return fmt.Sprintf("write %d entries", entries)
}

// beginSlice begins a slice for an event that is selected. A message's slice begins a flow.
func (p *perfetto) beginSlice(e *observed, key progressKey, track trackKey, name string, notes ...annotation) {
	if !e.selected || p.open[key].track != 0 {
		return
	}
	flow := uint64(0)
	if key.kind == messageInProgress {
		flow = key.id
	}
	s := openSlice{key: track, track: p.trace.acquire(track)}
	if key.kind == writeInProgress {
		s.storeID = e.GetStoreId()
	}
	p.open[key] = s
	p.trace.begin(e.micros, s.track, name, flow, append(notes, eventNote(e))...)
}

// endSlice reports whether there was such a slice.
func (p *perfetto) endSlice(micros int64, key progressKey, notes ...annotation) bool {
	s, found := p.open[key]
	if found {
		delete(p.open, key)
		p.trace.end(micros, s.track, notes...)
		p.trace.release(s.key, s.track)
	}
	return found
}

func (p *perfetto) endAll(micros int64, ended func(openSlice) bool, note annotation) {
	keys := slices.SortedFunc(maps.Keys(p.open), func(a, b progressKey) int { return cmp.Or(cmp.Compare(a.kind, b.kind), cmp.Compare(a.id, b.id)) })
	for _, key := range keys {
		if ended(p.open[key]) {
			p.endSlice(micros, key, note)
		}
	}
}

func (p *perfetto) storeTrack(storeID uint64) uint64 {
	return p.trace.track(trackKey{0, p.x.storeName(storeID)})
}

// roleTrack returns the track of a store's peer: its own track for the first region of the cluster, which has the ID 1.
func (p *perfetto) roleTrack(storeID, regionID uint64) uint64 {
	if regionID <= 1 {
		return p.storeTrack(storeID)
	}
	return p.trace.track(trackKey{p.storeTrack(storeID), fmt.Sprintf("region %d", regionID)})
}
