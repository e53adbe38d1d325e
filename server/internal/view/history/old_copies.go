package history

import (
	"maps"
	"slices"
	"sort"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// A store that is started from an old copy of its data has a journal that lacks the starts since the
// copy was made. By itself, that journal says that the store did not run for all that time.

// findLostStarts separates two starts of a store if another store was connected to it between them.
func (s *History) findLostStarts(starts []*start) {
	connections := s.findConnections()
	for _, part := range starts {
		if part.next == nil {
			continue
		}
		between := span{part.endedBy(), part.next.begin()}
		provesRun := func(c span) bool {
			// A connection outlasts the failure of a machine until it times out.
			return between.has(max(c.from, c.to-linkTimeoutMicros))
		}
		known := connections[part.of.StoreID]
		endingFrom := func(at int64) int {
			return sort.Search(len(known), func(i int) bool { return known[i].to >= at })
		}
		known = known[:endingFrom(between.to)]
		known = known[endingFrom(between.from):]
		at := slices.IndexFunc(known, provesRun)
		if at < 0 {
			continue
		}
		part.next, part.resumed = nil, span{known[at].from, known[at].from}
		if known[at].from < between.from {
			// The restart was too quick to be noticed.
			part.resumed = span{between.from, between.from + noticeMicros}
		}
	}
}

// findConnections returns for each store the connections to it that have begun and ended, in the
// order of their ends.
func (s *History) findConnections() map[uint64][]span {
	connectedAt := map[channel]int64{}
	connections := map[uint64][]span{}
	for _, it := range s.ofStores {
		switch on := it.channel(); it.GetKind() {
		case journalpb.RecordKind_RECORD_KIND_LINK_BACK:
			connectedAt[on] = it.since()
		case journalpb.RecordKind_RECORD_KIND_PAUSE:
			// Its connections may have ended long before it notices.
			maps.DeleteFunc(connectedAt, func(of channel, _ int64) bool { return of.start == it.start })
		case journalpb.RecordKind_RECORD_KIND_LINK_LOST:
			// A shorter one may only seem to lie between two starts, because clocks differ.
			if from := connectedAt[on]; from != 0 && it.since()-from >= second {
				connections[on.other] = append(connections[on.other], span{from, it.since()})
			}
			delete(connectedAt, on)
		default:
		}
	}
	return connections
}
