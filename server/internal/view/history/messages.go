package history

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	journalpb "raftplay/core/pb/journalpb/v1"
)

const (
	// ListedEntriesMax is how many entries a viewer gets. Older ones are one entry that unfolds.
	ListedEntriesMax = 1_000
	// detailEventsMax is how many events an entry unfolds to at a time.
	detailEventsMax = 100
	leadershipsMax  = 500
	// earlierID is that of the entry for the older ones. All other ids are odd.
	earlierID = 2

	// A recording has all entries, and as many of their details and replays as fit into these bytes, the newest first.
	recordedDetailBytesMax = 3 << 20
	recordedReplayBytesMax = 6 << 20
)

// Listed returns the entries for viewers.
func (s *History) Listed() (entries []*journalpb.Entry) {
	for _, e := range s.listed() {
		entry := &journalpb.Entry{
			Id: e.ID, TimeMicros: e.Micros, EndMicros: e.EndMicros, Sentences: ToProto(e.Sentences),
			IsFault: e.IsFault, IsOngoing: e.IsOngoing, Replay: e.replay, StoreIds: e.downStores,
		}
		if e.IsSummary {
			entry.Events = uint32(len(e.Events))
		}
		entries = append(entries, entry)
	}
	return entries
}

func (s *History) listed() []*Entry {
	if len(s.Entries) <= ListedEntriesMax {
		return s.Entries
	}
	older := s.Entries[:len(s.Entries)-ListedEntriesMax+1]
	earlier := &Entry{ID: earlierID, Micros: older[0].Micros, EndMicros: older[len(older)-1].Micros, IsSummary: true}
	for _, e := range older {
		earlier.Events = append(earlier.Events, e.Events...)
	}
	text := fmt.Sprintf("There were %d events until %s", len(earlier.Events), timeValue(earlier.EndMicros))
	earlier.Sentences = []Sentence{sayAt(earlier.EndMicros, text)}
	return slices.Concat([]*Entry{earlier}, s.Entries[len(older):])
}

// ToProto converts sentences.
func ToProto(sentences []Sentence) (converted []*journalpb.Sentence) {
	for _, s := range sentences {
		converted = append(converted, &journalpb.Sentence{Text: s.Text, TimeMicros: s.TimeMicros})
	}
	return converted
}

// Details returns some events of a listed entry, from one on. It returns nil if there is no such entry.
func (s *History) Details(entryID uint64, first int) *journalpb.Details {
	for _, e := range s.listed() {
		if e.ID == entryID {
			return detailsOf(e, min(first, len(e.Events)))
		}
	}
	return nil
}

func detailsOf(entry *Entry, first int) *journalpb.Details {
	details := &journalpb.Details{EntryId: entry.ID, FirstEvent: uint32(first)}
	for _, e := range entry.Events[first:min(first+detailEventsMax, len(entry.Events))] {
		event := &journalpb.PastEvent{TimeMicros: e.Micros, Sentence: ToProto([]Sentence{e.Sentence})[0]}
		if e.RegionID != 0 {
			event.Replay = &journalpb.ReplayKey{EntryId: e.of.id, RegionId: e.RegionID}
		}
		details.Events = append(details.Events, event)
	}
	return details
}

// Leaderships returns the newest ones of a region.
func (s *History) Leaderships(regionID uint64) (all []*journalpb.Leadership) {
	elections := s.elections[regionID]
	for _, e := range elections[max(0, len(elections)-leadershipsMax):] {
		l := &journalpb.Leadership{StoreId: e.store, Term: e.term, TimeMicros: e.first.at, EndMicros: e.endedAt}
		for _, o := range s.outagesOf[e.store] {
			if o.downAt >= e.first.at && o.endsLeadership() && (l.EndMicros == 0 || o.downAt < l.EndMicros) {
				l.EndMicros = o.downAt
			}
		}
		if e.of != nil {
			l.Replay = &journalpb.ReplayKey{EntryId: e.of.id, RegionId: regionID}
		}
		all = append(all, l)
	}
	return all
}

// endsLeadership reports whether a leader no longer worked as one from the beginning of an outage on. It may survive a short silence.
func (o *outage) endsLeadership() bool {
	if o.isRestart() {
		return true
	}
	return o.to == forever || o.of != nil && len(o.of.elections) > 0
}

// Recorded returns the history for a recording.
func (s *History) Recorded(stage Stage, regionID uint64) *journalpb.Past {
	past := &journalpb.Past{Entries: s.Listed(), Notes: ToProto(s.Notes), Leaderships: s.Leaderships(regionID)}
	var keys []*journalpb.ReplayKey
	for _, entry := range past.Entries {
		past.EntryIds = append(past.EntryIds, entry.GetId())
		keys = append(keys, entry.GetReplay())
	}
	slices.Reverse(keys)
	bytes := 0
	for _, entry := range slices.Backward(s.listed()) {
		for first := 0; entry.IsSummary && first < len(entry.Events) && bytes < recordedDetailBytesMax; first += detailEventsMax {
			details := detailsOf(entry, first)
			bytes += proto.Size(details)
			past.Details = append(past.Details, details)
			for _, e := range details.GetEvents() {
				keys = append(keys, e.GetReplay())
			}
		}
	}
	replayed := map[[2]uint64]bool{}
	for bytes = 0; len(keys) > 0 && bytes < recordedReplayBytesMax; keys = keys[1:] {
		key := [2]uint64{keys[0].GetEntryId(), keys[0].GetRegionId()}
		if replayed[key] {
			continue
		}
		replayed[key] = true
		if replay := s.Replay(key[0], key[1], stage); replay != nil {
			bytes += proto.Size(replay)
			past.Replays = append(past.Replays, replay)
		}
	}
	return past
}
