package history

import (
	"fmt"
	"slices"
	"strings"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// findChanges finds the events that need no other record to be understood.
func (s *History) findChanges(timeline []*item) {
	// Every member records a change of its region.
	type epoch struct{ regionID, confVer, version uint64 }
	seen := map[epoch]bool{}
	unwell := map[*start]*incident{}
	for _, it := range timeline {
		if it.GetRegionId() != 0 && !s.isWanted(it.GetRegionId()) && !s.isWanted(it.GetNewRegionId()) {
			continue
		}
		switch it.GetKind() {
		case journalpb.RecordKind_RECORD_KIND_MEMBERS, journalpb.RecordKind_RECORD_KIND_SPLIT:
			of := epoch{it.GetRegionId(), it.GetRegion().GetRegionEpoch().GetConfVer(), it.GetRegion().GetRegionEpoch().GetVersion()}
			if !seen[of] {
				seen[of] = true
				s.addRegionChange(it)
			}
		case journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE, journalpb.RecordKind_RECORD_KIND_SNAPSHOT_FAILED:
			s.addSnapshot(it)
		case journalpb.RecordKind_RECORD_KIND_REPAIR:
			s.addRepair(it)
		case journalpb.RecordKind_RECORD_KIND_HEALTH:
			unwell[it.start] = s.addHealth(it, unwell[it.start])
			s.unwell[it] = unwell[it.start]
		case journalpb.RecordKind_RECORD_KIND_GAP:
			s.addGap(it, fmt.Sprintf("Some events before this time are missing from the journal of S%d: %s", it.store, it.GetText()))
		default:
		}
		// A night of failed campaigns is counted where it is told.
		if it.GetFolded() > 0 && it.GetBallot() == nil && it.GetRole() == nil {
			s.addGap(it, fmt.Sprintf("The journal of S%d has only counted %d earlier repetitions of an event at this time", it.store, it.GetFolded()))
		}
	}
}

func (s *History) addGap(it *item, text string) {
	in := s.addIncident(it, it.at)
	in.addLine(it.at, say(text))
	in.addEvent(Event{Micros: it.at, Kind: KindGap, Sentence: say(text), StoreID: it.store})
}

func (s *History) addRepair(it *item) {
	id := it.GetRegionId()
	text := fmt.Sprintf("An operator repaired region %d from the replica on S%d, whose log ended at entry %d: any later writes are lost", id, it.store, it.GetIndex())
	if it.GetIndex() == 0 {
		text = fmt.Sprintf("An operator started the empty region %d on S%d for keys that no store had any more", id, it.store)
	}
	in := s.addIncident(it, it.at)
	in.addLine(it.at, say(text))
	in.addEvent(Event{Micros: it.at, Kind: KindRepair, Sentence: say(text), RegionID: id, StoreID: it.store})
}

// addHealth returns the incident of the store's problem, or nil if it is well. One problem that turns
// into another stays one incident.
func (s *History) addHealth(it *item, in *incident) *incident {
	e := Event{Micros: it.at, Kind: KindHealth, StoreID: it.store}
	e.Text = fmt.Sprintf("S%d reported a problem: %s", it.store, it.GetText())
	switch {
	case it.GetText() == "" && in == nil:
		return nil
	case it.GetText() == "":
		in.isOngoing, in.faultTo = false, it.at
		text := fmt.Sprintf("S%d was well again at %s, after %s", it.store, timeValue(it.at), duration(it.at-in.from))
		in.addLine(it.at, sayAt(it.at, text))
		e.Text = fmt.Sprintf("S%d was well again", it.store)
		in.addEvent(e)
		return nil
	case in == nil:
		in = s.addFault(it, span{it.at, it.start.end()})
		if s.coverageOf(it.store).isCurrent(it.start) {
			in.isOngoing, in.faultTo = true, forever
		}
		in.stores = []uint64{it.store}
		in.addLine(it.at, e.Sentence)
	default:
		if len(in.lines) > listedMax {
			// Of a problem that keeps changing, the first states and the newest one are told.
			in.lines, in.hasParts = in.lines[:listedMax], true
		}
		in.addLine(it.at, sayAt(it.at, fmt.Sprintf("At %s, S%d reported: %s", timeValue(it.at), it.store, it.GetText())))
	}
	if !strings.Contains(in.topic, e.Text) {
		in.topic += e.Text
	}
	in.addEvent(e)
	return in
}

func (in *incident) addChange(e Event) {
	in.changes = append(in.changes, e)
	in.addEvent(e)
}

func (s *History) addRegionChange(it *item) {
	id := it.GetRegionId()
	if it.is(journalpb.RecordKind_RECORD_KIND_SPLIT) {
		in := s.chain(chainOfSplits, it)
		s.splits[it.GetNewRegionId()] = in
		key := raftcmdpb.Quote(it.GetRegion().GetEndKey())
		text := fmt.Sprintf("Region %d was split at %s, where the new region %d begins", id, key, it.GetNewRegionId())
		in.addChange(Event{Micros: it.at, Kind: KindSplit, Sentence: say(text), RegionID: id})
		return
	}
	before, now := it.GetRegionBefore(), it.GetRegion()
	stores := slices.Concat(storesOf(before), storesOf(now))
	slices.Sort(stores)
	for _, storeID := range slices.Compact(stores) {
		c := &roleChange{regionID: id, store: storeID, before: roleOn(before, storeID), now: roleOn(now, storeID)}
		c.isOfBalance = region.PeerOn(now, storeID).GetMovesFromStore() != 0
		if c.before != c.now {
			e := Event{Micros: it.at, Kind: KindMembers, Sentence: say(c.describe()), RegionID: id, StoreID: storeID, change: c}
			s.incidentOfMembers(it).addChange(e)
		}
	}
}

// catchUpMicrosMax is how long a learner may catch up, and its promotion still belong to its entry.
const catchUpMicrosMax = 60 * second

// incidentOfMembers returns the incident for a membership change.
func (s *History) incidentOfMembers(it *item) *incident {
	in := s.chains[chainOfMoves]
	swapsVoters := it.GetRegion().GetJoint()
	if in != nil && swapsVoters && in.regions[it.GetRegionId()] && it.at-in.to <= catchUpMicrosMax {
		return in
	}
	return s.chain(chainOfMoves, it)
}

// roleOn returns the role that a store has in a region once a joint configuration has ended.
func roleOn(r *metapb.Region, storeID uint64) metapb.PeerRole {
	switch role := region.PeerOn(r, storeID).GetRole(); role {
	case metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
		return metapb.PeerRole_PEER_ROLE_VOTER
	case metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER:
		return metapb.PeerRole_PEER_ROLE_LEARNER
	case metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
		return metapb.PeerRole_PEER_ROLE_UNSPECIFIED
	default:
		return role
	}
}

func (s *History) addSnapshot(it *item) {
	e := Event{Micros: it.at, Kind: KindSnapshot, RegionID: it.GetRegionId(), StoreID: it.store, OtherStore: it.GetOtherStore()}
	if it.is(journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE) {
		e.Text = fmt.Sprintf("S%d sent S%d a snapshot of region %d", it.store, e.OtherStore, e.RegionID)
	} else {
		e.hasFailed = true
		e.Text = fmt.Sprintf("A snapshot of region %d from S%d to S%d failed: %s", e.RegionID, it.store, e.OtherStore, it.GetText())
	}
	began := it
	items := s.ofRegions[e.RegionID]
	for _, before := range slices.Backward(items[:firstFrom(items, it.at+1)]) {
		if before.is(journalpb.RecordKind_RECORD_KIND_SNAPSHOT_STARTED) && before.start == it.start && before.GetOtherStore() == e.OtherStore {
			began = before
			break
		}
	}
	// However long a snapshot takes, it belongs to what was going on when it began.
	in := s.chain(chainOfMoves, began)
	in.addChange(e)
	in.replayFrom = min(in.replayFrom, began.at)
}

// changesListedMax is enough for the addition of one replica.
const changesListedMax = 4

func (t *entryWriter) tellChanges(changes []Event) {
	members := ofKind(changes, KindMembers)
	net := netChanges(members)
	if len(changes) <= changesListedMax && !slices.ContainsFunc(net, (*roleChange).isMove) {
		for _, e := range changes {
			t.add(e.Micros, e.Sentence)
		}
		return
	}
	t.isSummary = true
	t.tellNetChanges(net)
	took := changes[len(changes)-1].Micros - changes[0].Micros
	if len(net) > 0 && took >= second {
		t.add(t.in.from, say(fmt.Sprintf("That took %s", duration(took))))
	}
	if len(net) == 0 {
		t.count(members, fmt.Sprintf("%d membership changes undid each other", len(members)))
	}
	splits, transfers := ofKind(changes, KindSplit), ofKind(changes, KindTransfer)
	t.count(splits, fmt.Sprintf("There were %d splits within %s", len(splits), duration(took)))
	t.count(transfers, fmt.Sprintf("%d transfers of a leadership are not known to have succeeded", len(transfers)))

	var sent, failed []Event
	for _, e := range ofKind(changes, KindSnapshot) {
		isForNewMember := slices.ContainsFunc(net, func(c *roleChange) bool { return c.store == e.OtherStore })
		if e.hasFailed {
			failed = append(failed, e)
		} else if !isForNewMember {
			sent = append(sent, e)
		}
	}
	t.count(sent, fmt.Sprintf("%d snapshots were sent to %s", len(sent), listReceivers(sent)))
	t.count(failed, fmt.Sprintf("%d snapshots for %s failed", len(failed), listReceivers(failed)))
}

// count adds the sentence of a single event, or else one that counts them.
func (t *entryWriter) count(events []Event, counted string) {
	if len(events) == 1 {
		t.add(events[0].Micros, events[0].Sentence)
	} else if len(events) > 1 {
		t.add(events[0].Micros, say(counted))
	}
}

func listReceivers(snapshots []Event) string {
	var storeIDs []uint64
	for _, e := range snapshots {
		storeIDs = append(storeIDs, e.OtherStore)
	}
	return listDistinct(storeIDs)
}
