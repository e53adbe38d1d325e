// Package history builds a cluster's history from the journals of its stores, for the page and for `raftplay ctl events`. It is a pure function of
// the copies that a reader has, and says nothing that they do not. The schema calls the history Past. A ballot is any
// message of an election.
//
//	timeline.go            the records of all journals on one clock, causes first
//	coverage.go            which times each journal has
//	old_copies.go          starts that a journal lacks
//	bounds.go              times and lengths that are known only within bounds
//	layout.go              which regions there were, and which stores they need
//	contact.go             what was observed: when a store lost contact with another
//	outages.go             when a store's own journal says that it did not run
//	faults.go              what is concluded: whether a store that was missed was running
//	outage_sentences.go    the entries for stores that did not run, or did not answer
//	cuts.go                the entries for stores that ran, and lost contact
//	link_events.go         the events for each link that was lost and regained
//	conditions.go          all that is known about the stores, for each instant
//	downtime.go            when a region, or the whole cluster, served no key
//	effects.go             which fault has caused that, and its sentences
//	full_disks.go          when a region refused puts
//	elections.go           leaders, step-downs and failed campaigns, and which fault each belongs to
//	election_sentences.go  their sentences
//	changes.go             membership changes, splits, repairs, snapshots, health, and gaps
//	moves.go               replacements and balances
//	repeats.go             faults that repeat, and rolling restarts
//	follow.go              the new events in each version of a history
//	incident.go            the events that belong together, and their sentences
//	messages.go            the messages for viewers
//	replay.go              an incident as a recording: its first state, its outages and its cuts
//	replay_records.go      the events for the records in it
package history

import (
	"cmp"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/text/words"
	"raftplay/server/internal/live/journal"
)

const second = int64(time.Second / time.Microsecond)

// History never changes, so it is safe for concurrent use.
type History struct {
	// Entries are in the order of their times.
	Entries []*Entry
	// Notes say what limits the history.
	Notes []Sentence
	// IsProvisional says that it may change within seconds, even without new records.
	IsProvisional bool

	now int64
	// onlyRegion is the region whose events are told, or 0 for all.
	onlyRegion uint64
	layout     layout
	coverages  map[uint64]*coverage
	// ofStores has the items that are about no region, and ofRegions the others.
	ofStores  []*item
	ofRegions map[uint64][]*item
	regionIDs []uint64
	// returns has the times at which a store was known to work again, ascending.
	returns map[uint64][]int64
	// lossesOf has the losses of contact with each store, by their beginnings.
	lossesOf map[uint64][]*loss
	// noticeDelayMax is the longest time that one of them took to be noticed.
	noticeDelayMax int64

	outages   []*outage
	outagesOf map[uint64][]*outage
	cuts      []*loss
	elections map[uint64][]*election
	// lostMajority has the records of leaders that stepped down for that reason.
	lostMajority map[*item]bool
	// downtimes has those of each region, and troubled the times at which any region had one.
	downtimes map[uint64][]*downtime
	troubled  []span
	periods   []period

	incidents []*incident
	byID      map[uint64]*incident
	// faults are the incidents that can cause an election, by the time at which they may have begun.
	faults []*incident
	// chains has the newest incident of each kind that grows while more of its kind happens.
	chains map[chainKind]*incident
	// splits has the incident that created a region.
	splits map[uint64]*incident
	// moves are the replacements and balances.
	moves []*incident
	// unwell has the incident of each record of a problem.
	unwell map[*item]*incident
}

// Entry is what belongs together, such as a failure, the election that it has caused, and its end.
type Entry struct {
	ID                 uint64
	Micros, EndMicros  int64
	Sentences          []Sentence
	IsFault, IsOngoing bool
	// Events are in the order of their times. IsSummary says that the sentences only count some of them.
	Events    []Event
	IsSummary bool

	replay *journalpb.ReplayKey
	// downStores did not run, or did not answer.
	downStores []uint64
}

// Event is one fact. Its fields are zero where they do not apply.
type Event struct {
	// If its time is known only within bounds, they are EarliestMicros and Micros.
	Micros, EarliestMicros int64
	Kind                   Kind
	Sentence
	RegionID, StoreID, OtherStore, Term uint64

	of *incident
	// change belongs to KindMembers, and hasFailed to KindSnapshot.
	change    *roleChange
	hasFailed bool
}

func (e *Event) setTime(bounds span) {
	e.Micros = bounds.to
	if bounds.to-bounds.from > exactMicrosMax {
		e.EarliestMicros = bounds.from
	}
}

// WithBounds returns the event's sentence, and another if its time is uncertain by more than a clock shows.
//
//raftplay:untranslated
func (e *Event) WithBounds() []Sentence {
	if e.EarliestMicros == 0 || e.Micros-e.EarliestMicros <= second {
		return []Sentence{e.Sentence}
	}
	return []Sentence{e.Sentence, sayAt(e.EarliestMicros, "That may have been as early as "+timeValue(e.EarliestMicros))}
}

// Kind is what `raftplay ctl events --json` prints.
type Kind string

// The kinds of events.
const (
	KindStart    Kind = "start"
	KindStop     Kind = "stop"
	KindDown     Kind = "down"
	KindBack     Kind = "back"
	KindLinkLost Kind = "link_lost"
	KindLinkBack Kind = "link_back"
	KindHealth   Kind = "health"
	KindLeader   Kind = "leader"
	KindStepDown Kind = "step_down"
	KindCampaign Kind = "campaign"
	KindTransfer Kind = "transfer"
	KindMembers  Kind = "members"
	KindSplit    Kind = "split"
	KindRepair   Kind = "repair"
	KindSnapshot Kind = "snapshot"
	KindGap      Kind = "gap"

	KindUnavailable Kind = "unavailable"
	KindAvailable   Kind = "available"
	KindRetired     Kind = "retired"
)

// Tell builds the history as of a time of day, in microseconds since 1970. With a region, it leaves out what is only about others.
func Tell(copies []journal.Copy, regionID uint64, nowMicros int64) *History {
	s := &History{
		now: nowMicros, coverages: map[uint64]*coverage{}, ofRegions: map[uint64][]*item{}, returns: map[uint64][]int64{},
		elections: map[uint64][]*election{}, byID: map[uint64]*incident{}, chains: map[chainKind]*incident{}, splits: map[uint64]*incident{},
		outagesOf: map[uint64][]*outage{}, lostMajority: map[*item]bool{},
		onlyRegion: regionID, lossesOf: map[uint64][]*loss{}, downtimes: map[uint64][]*downtime{},
		unwell: map[*item]*incident{},
	}
	journals := make([][]*start, len(copies))
	for i := range copies {
		journals[i] = readStarts(&copies[i])
	}
	starts := slices.Concat(journals...)
	linkCauses(starts)
	alignClocks(starts)
	timeline := merge(journals)
	for _, it := range timeline {
		s.sort(it)
	}
	slices.Sort(s.regionIDs)
	s.findLostStarts(starts)
	for i := range copies {
		s.addCoverage(&copies[i], journals[i])
	}

	s.findLayout(timeline)
	s.findFaults(timeline)
	s.findChanges(timeline)
	s.findMoves()
	slices.SortStableFunc(s.faults, func(a, b *incident) int { return cmp.Compare(a.faultFrom, b.faultFrom) })
	s.findDowntimes()
	s.findCauses()
	s.findElections()
	s.tellDowntimes()
	s.joinRollingRestarts()
	s.joinRepetitions()
	s.writeEntries()
	s.writeNotes()
	return s
}

func (s *History) sort(it *item) {
	id := it.GetRegionId()
	if id == 0 {
		s.ofStores = append(s.ofStores, it)
		return
	}
	if s.ofRegions[id] == nil {
		s.regionIDs = append(s.regionIDs, id)
	}
	s.ofRegions[id] = append(s.ofRegions[id], it)
}

// HasRegion reports whether any journal has an event of a region.
func (s *History) HasRegion(regionID uint64) bool { return s.ofRegions[regionID] != nil }

func (s *History) isWanted(regionID uint64) bool {
	return s.onlyRegion == 0 || regionID == s.onlyRegion
}

// firstFrom returns the index of the first item at a time or later.
func firstFrom(items []*item, at int64) int {
	i, _ := slices.BinarySearchFunc(items, at, func(it *item, at int64) int { return cmp.Compare(it.at, at) })
	return i
}

func duration(micros int64) string { return words.Duration(time.Duration(micros) * time.Microsecond) }

func listStores(ids []uint64) string { return words.List(words.Stores(ids)) }

// listDistinct names each of some stores once.
func listDistinct(ids []uint64) string {
	return listStores(slices.Compact(slices.Sorted(slices.Values(ids))))
}
