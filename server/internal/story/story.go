// Package story builds a cluster's history from the journals of its stores, for the page and for `raftplay ctl events`. It is a pure function of
// the copies that a reader has, and says nothing that they do not. The schema and the page's code call this history the past. A ballot is any
// message of an election.
//
//	timeline.go            the records of all journals on one clock, causes first
//	coverage.go            which times each journal has
//	contact.go             when a store lost contact with another, and the cuts that no outage explains
//	outages.go             when a store did not run, or did not answer
//	elections.go           leaders, step-downs and failed campaigns, and which fault each belongs to
//	election_sentences.go  their sentences
//	changes.go             membership changes, splits, snapshots, health, and gaps
//	incident.go            the events that belong together, and their sentences
//	past.go                the messages for viewers
//	replay.go              an incident as a recording: its first state, its outages and its cuts
//	replay_records.go      the events for the records in it
package story

import (
	"cmp"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/server/internal/journal"
	"raftplay/server/internal/words"
)

const second = int64(time.Second / time.Microsecond)

// Story never changes, so it is safe for concurrent use.
type Story struct {
	// Entries are in the order of their times.
	Entries []*Entry
	// Notes say what limits the story.
	Notes []Sentence
	// IsProvisional says that it may change within seconds, even without new records.
	IsProvisional bool

	now       int64
	coverages map[uint64]*coverage
	// ofStores has the items that are about no region, and ofRegions the others.
	ofStores  []*item
	ofRegions map[uint64][]*item
	regionIDs []uint64
	// returns has the times at which a store was known to work again, ascending.
	returns   map[uint64][]int64
	outages   []*outage
	outagesOf map[uint64][]*outage
	cuts      []*loss
	elections map[uint64][]*election
	// lostMajority has the records of leaders that stepped down for that reason.
	lostMajority map[*item]bool

	incidents []*incident
	byID      map[uint64]*incident
	// faults are the incidents that can cause an election, by the time at which they may have begun.
	faults []*incident
	// chains has the newest incident of each kind that grows while more of its kind happens.
	chains map[chainKind]*incident
	// splits has the incident that created a region.
	splits map[uint64]*incident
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
	Micros int64
	Kind   Kind
	Sentence
	RegionID, StoreID, OtherStore, Term uint64

	of *incident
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
	KindSnapshot Kind = "snapshot"
	KindGap      Kind = "gap"
)

// Tell builds the history as of a time of day, in microseconds since 1970. With a region, it leaves out what is only about others.
func Tell(copies []journal.Copy, regionID uint64, nowMicros int64) *Story {
	s := &Story{
		now: nowMicros, coverages: map[uint64]*coverage{}, ofRegions: map[uint64][]*item{}, returns: map[uint64][]int64{},
		elections: map[uint64][]*election{}, byID: map[uint64]*incident{}, chains: map[chainKind]*incident{}, splits: map[uint64]*incident{},
		outagesOf: map[uint64][]*outage{}, lostMajority: map[*item]bool{},
	}
	journals := make([][]*start, len(copies))
	for i := range copies {
		journals[i] = readStarts(&copies[i], regionID)
	}
	starts := slices.Concat(journals...)
	linkCauses(starts)
	alignClocks(starts)
	timeline := merge(journals)
	for _, it := range timeline {
		s.sort(it)
	}
	slices.Sort(s.regionIDs)
	for i := range copies {
		s.addCoverage(&copies[i], journals[i])
	}

	s.findFaults()
	s.findChanges(timeline)
	slices.SortStableFunc(s.faults, func(a, b *incident) int { return cmp.Compare(a.faultFrom, b.faultFrom) })
	s.findElections()
	s.writeEntries()
	s.writeNotes()
	return s
}

func (s *Story) sort(it *item) {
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
func (s *Story) HasRegion(regionID uint64) bool { return s.ofRegions[regionID] != nil }

// regionAt returns a region as it was at a time, or as it was first recorded. It returns nil if no record has it.
func (s *Story) regionAt(regionID uint64, at int64) *metapb.Region {
	items := s.ofRegions[regionID]
	next := firstFrom(items, at)
	for _, it := range slices.Backward(items[:next]) {
		if len(it.GetRegion().GetPeers()) > 0 {
			return it.GetRegion()
		}
	}
	for _, it := range items[next:] {
		if r := cmp.Or(it.GetRegionBefore(), it.GetRegion()); len(r.GetPeers()) > 0 {
			return r
		}
	}
	return nil
}

// firstFrom returns the index of the first item at a time or later.
func firstFrom(items []*item, at int64) int {
	i, _ := slices.BinarySearchFunc(items, at, func(it *item, at int64) int { return cmp.Compare(it.at, at) })
	return i
}

func duration(micros int64) string { return words.Duration(time.Duration(micros) * time.Microsecond) }

func listStores(ids []uint64) string { return words.List(words.Stores(ids)) }
