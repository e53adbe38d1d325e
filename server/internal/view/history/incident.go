package history

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// Sentence is English, without its full stop. If TimeMicros is set, the text names that time in UTC.
type Sentence struct {
	Text       string
	TimeMicros int64
}

func say(text string) Sentence { return Sentence{Text: text} }

func sayAt(micros int64, text string) Sentence { return Sentence{text, micros} }

func timeValue(micros int64) string { return time.UnixMicro(micros).UTC().Format(time.RFC3339) }

// In returns the text with its time in a zone. That has a date unless it is on the same day as another time.
func (s Sentence) In(zone *time.Location, sameDayMicros int64) string {
	if s.TimeMicros == 0 {
		return s.Text
	}
	at, layout := time.UnixMicro(s.TimeMicros).In(zone), time.DateTime
	if at.Format(time.DateOnly) == time.UnixMicro(sameDayMicros).In(zone).Format(time.DateOnly) {
		layout = time.TimeOnly
	}
	return strings.Replace(s.Text, timeValue(s.TimeMicros), at.Format(layout), 1)
}

// incident collects what becomes one entry.
type incident struct {
	id uint64
	// span is from its first event to its last one. A replay begins at replayFrom, if that is earlier.
	span
	replayFrom int64
	lines      []line
	events     []Event

	// A fault affects some stores from faultFrom at the earliest to faultTo, which may be forever.
	stores              []uint64
	faultFrom, faultTo  int64
	isFault, isOngoing  bool
	outages             []*outage
	isCut, isEndUnknown bool
	// lastReturn is that of its stores, for an entry of its own. It is zero if there is none.
	lastReturn line
	// topic is the same for faults that repeat each other. The first one of those hasParts, and each other isJoined.
	topic              string
	hasParts, isJoined bool

	// These get their sentences when all are known.
	downtimes []*downtime
	refusals  []*downtime
	changes   []Event
	elections []*election
	stepDowns []*item
	campaigns []*campaign
	// regions has those of a chain.
	regions map[uint64]bool
}

// line is a sentence with the time that orders it.
type line struct {
	at int64
	Sentence
}

// addIncident adds one whose id stays the same as long as the record that it begins with is kept.
func (s *History) addIncident(anchor *item, at int64) *incident {
	id := hashOf(anchor.store, anchor.GetIncarnation(), anchor.GetNumber(), uint64(anchor.GetKind()))
	for s.byID[id] != nil {
		id = hashOf(id)
	}
	in := &incident{id: id, span: span{at, at}, replayFrom: at}
	s.incidents, s.byID[id] = append(s.incidents, in), in
	return in
}

func hashOf(numbers ...uint64) uint64 {
	h := fnv.New64a()
	for _, n := range numbers {
		_, _ = h.Write(binary.BigEndian.AppendUint64(nil, n)) // Writing to a hash never fails.
	}
	return h.Sum64() | 1
}

func (s *History) addFault(anchor *item, lasting span) *incident {
	in := s.addIncident(anchor, lasting.from)
	in.replayFrom, in.isFault = forever, true
	in.faultFrom, in.faultTo = lasting.from, lasting.to
	s.faults = append(s.faults, in)
	return in
}

// chainKind names the events that make one entry while they follow each other closely, as those of a balance do.
type chainKind int

const (
	chainOfMoves chainKind = iota
	chainOfSplits
	chainOfTransfers
	chainOfElections
	chainOfSightings
	chainOfStepDowns
	chainOfCampaigns
)

// chainBreakMicros without such an event ends a chain.
const chainBreakMicros = 3 * second

// chain returns the incident for an event. A second leader of a region begins another entry, so that each can be replayed by itself.
func (s *History) chain(kind chainKind, anchor *item) *incident {
	in := s.chains[kind]
	mayRepeat := kind == chainOfMoves || kind == chainOfSplits || kind == chainOfCampaigns
	if in == nil || anchor.at-in.to > chainBreakMicros || in.regions[anchor.GetRegionId()] && !mayRepeat {
		in = s.addIncident(anchor, anchor.at)
		in.regions = map[uint64]bool{}
		s.chains[kind] = in
	}
	in.regions[anchor.GetRegionId()] = true
	in.to = max(in.to, anchor.at)
	return in
}

func (in *incident) addLine(at int64, text Sentence) { in.lines = append(in.lines, line{at, text}) }

func (in *incident) addEvent(e Event) {
	e.of = in
	in.events = append(in.events, e)
	in.to = max(in.to, e.Micros)
}

// listedMax is how many events of one kind get a sentence each. More are counted.
const listedMax = 3

// sentences returns all that an entry says about an incident or, with a region, what it says about that one.
func (s *History) sentences(in *incident, regionID uint64) (all []Sentence, isSummary bool) {
	t := entryWriter{s: s, in: in, lines: slices.Clone(in.lines)}
	t.tellChanges(inRegion(in.changes, regionID, func(e Event) uint64 { return e.RegionID }))
	t.tellStepDowns(inRegion(in.stepDowns, regionID, (*item).GetRegionId))
	t.tellCampaigns(inRegion(in.campaigns, regionID, func(c *campaign) uint64 { return c.first.GetRegionId() }))
	t.tellElections(inRegion(in.elections, regionID, func(e *election) uint64 { return e.regionID }))
	t.tellContext()
	all = s.describeEffects(in, regionID)
	slices.SortStableFunc(t.lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	for _, l := range t.lines {
		all = append(all, l.Sentence)
	}
	return all, t.isSummary || in.hasParts
}

func inRegion[T any](all []T, regionID uint64, regionOf func(T) uint64) []T {
	if regionID == 0 {
		return all
	}
	var selected []T
	for _, each := range all {
		if regionOf(each) == regionID {
			selected = append(selected, each)
		}
	}
	return selected
}

// entryWriter writes the sentences for the consequences of an incident.
type entryWriter struct {
	s         *History
	in        *incident
	lines     []line
	isSummary bool
}

func (t *entryWriter) add(at int64, text Sentence) {
	t.lines = append(t.lines, line{max(at, t.in.from), text})
}

// laterMicrosMax is up to when a consequence is told by its distance from the cause.
const laterMicrosMax = 60 * second

// addTimed adds a sentence that has the words of t.when(at).
func (t *entryWriter) addTimed(at int64, text string) {
	if strings.Contains(text, timeValue(at)) {
		t.add(at, sayAt(at, text))
	} else {
		t.add(at, say(text))
	}
}

// when returns the words that date a sentence, unless it opens the entry. "Later" always refers to the entry's time.
func (t *entryWriter) when(at int64) string {
	if len(t.lines) == 0 {
		return ""
	}
	followsOther := slices.ContainsFunc(t.lines, func(l line) bool { return l.at <= at && l.at != t.in.from })
	if after := at - t.in.from; !followsOther && after >= 0 && after <= laterMicrosMax {
		return fmt.Sprintf(" %s later", duration(after))
	}
	return fmt.Sprintf(" at %s", timeValue(at))
}

// inRegion returns the words that name a region, unless the cluster has only one.
func (t *entryWriter) inRegion(regionID uint64) string {
	if len(t.s.regionIDs) == 1 && regionID == firstRegionID {
		return ""
	}
	return fmt.Sprintf(" in region %d", regionID)
}

// firstRegionID is that of a cluster's only region.
const firstRegionID = 1

func compareIncidents(a, b *incident) int { return cmp.Compare(a.from, b.from) }

func (s *History) writeEntries() {
	s.incidents = slices.DeleteFunc(s.incidents, func(in *incident) bool { return in.isJoined })
	slices.SortStableFunc(s.incidents, compareIncidents)
	for i, in := range s.incidents {
		slices.SortStableFunc(in.events, compareEvents)
		entry := &Entry{ID: in.id, Micros: in.from, EndMicros: in.to, IsFault: in.isFault, IsOngoing: in.isOngoing, Events: in.events}
		entry.Sentences, entry.IsSummary = s.sentences(in, 0)
		if regionID := s.mainRegion(in); regionID != 0 {
			entry.replay = &journalpb.ReplayKey{EntryId: in.id, RegionId: regionID}
		}
		if len(in.outages) > 0 {
			entry.downStores = in.stores
		}
		s.Entries = append(s.Entries, entry)

		// Otherwise the list would end with what happened while the store was away.
		if back := in.lastReturn; i+1 < len(s.incidents) && s.incidents[i+1].from < back.at {
			s.Entries = append(s.Entries, &Entry{
				ID: hashOf(in.id, 0), Micros: back.at, EndMicros: back.at, Sentences: []Sentence{back.Sentence}, replay: entry.replay,
			})
		}
	}
	slices.SortStableFunc(s.Entries, func(a, b *Entry) int { return cmp.Compare(a.Micros, b.Micros) })
}

// mainRegion returns the region in which an incident is best replayed, or 0.
func (s *History) mainRegion(in *incident) uint64 {
	if i := slices.IndexFunc(in.events, func(e Event) bool { return e.Kind == KindLeader }); i >= 0 && len(in.changes) == 0 {
		return in.events[i].RegionID
	}
	if i := slices.IndexFunc(in.events, func(e Event) bool { return e.RegionID != 0 }); i >= 0 {
		return in.events[i].RegionID
	}
	if len(in.outages) == 0 && !in.isCut {
		return 0
	}
	return s.regionOn(in.stores, in.from)
}
