package story

import (
	"fmt"
	"slices"
	"strconv"

	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
)

// findChanges finds the events that need no other record to be understood.
func (s *Story) findChanges(timeline []*item) {
	// Every member records a change of its region.
	type epoch struct{ regionID, confVer, version uint64 }
	seen := map[epoch]bool{}
	unwell := map[*start]*incident{}
	for _, it := range timeline {
		switch it.GetKind() {
		case journalpb.RecordKind_RECORD_KIND_MEMBERS, journalpb.RecordKind_RECORD_KIND_SPLIT:
			of := epoch{it.GetRegionId(), it.GetRegion().GetRegionEpoch().GetConfVer(), it.GetRegion().GetRegionEpoch().GetVersion()}
			if !seen[of] {
				seen[of] = true
				s.addRegionChange(it)
			}
		case journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE, journalpb.RecordKind_RECORD_KIND_SNAPSHOT_FAILED:
			s.addSnapshot(it)
		case journalpb.RecordKind_RECORD_KIND_HEALTH:
			unwell[it.start] = s.addHealth(it, unwell[it.start])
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

func (s *Story) addGap(it *item, text string) {
	in := s.addIncident(it, it.at)
	in.addLine(it.at, say(text))
	in.addEvent(Event{Micros: it.at, Kind: KindGap, Sentence: say(text), StoreID: it.store})
}

// addHealth ends the store's last problem, if any, and returns the incident of its new one, or nil.
func (s *Story) addHealth(it *item, before *incident) *incident {
	if before != nil {
		before.isOngoing, before.faultTo = false, it.at
		before.addLine(it.at, sayAt(it.at, fmt.Sprintf("That ended at %s, after %s", timeValue(it.at), duration(it.at-before.from))))
	}
	if it.GetText() == "" {
		if before != nil {
			before.addEvent(Event{Micros: it.at, Kind: KindHealth, Sentence: say(fmt.Sprintf("S%d was well again", it.store)), StoreID: it.store})
		}
		return nil
	}
	in := s.addFault(it, span{it.at, it.start.end()})
	if s.coverageOf(it.store).isCurrent(it.start) {
		in.isOngoing, in.faultTo = true, forever
	}
	in.stores = []uint64{it.store}
	text := say(fmt.Sprintf("S%d reported a problem: %s", it.store, it.GetText()))
	in.addLine(it.at, text)
	in.addEvent(Event{Micros: it.at, Kind: KindHealth, Sentence: text, StoreID: it.store})
	return in
}

func (in *incident) addChange(e Event) {
	in.changes = append(in.changes, e)
	in.addEvent(e)
}

func (s *Story) addRegionChange(it *item) {
	id := it.GetRegionId()
	if it.is(journalpb.RecordKind_RECORD_KIND_SPLIT) {
		in := s.chain(chainOfSplits, it)
		s.splits[it.GetNewRegionId()] = in
		key := strconv.Quote(string(it.GetRegion().GetEndKey()))
		if len(it.GetRegion().GetEndKey()) > keyBytesMax {
			key = strconv.Quote(string(it.GetRegion().GetEndKey()[:keyBytesMax])) + "…"
		}
		text := fmt.Sprintf("Region %d was split at %s, where the new region %d begins", id, key, it.GetNewRegionId())
		in.addChange(Event{Micros: it.at, Kind: KindSplit, Sentence: say(text), RegionID: id})
		return
	}
	var stores []uint64
	for _, peer := range slices.Concat(it.GetRegionBefore().GetPeers(), it.GetRegion().GetPeers()) {
		stores = append(stores, peer.GetStoreId())
	}
	slices.Sort(stores)
	for _, storeID := range slices.Compact(stores) {
		if text := describeMember(storeID, id, roleOn(it.GetRegionBefore(), storeID), roleOn(it.GetRegion(), storeID)); text != "" {
			s.chain(chainOfMoves, it).addChange(Event{Micros: it.at, Kind: KindMembers, Sentence: say(text), RegionID: id, StoreID: storeID})
		}
	}
}

// keyBytesMax is how much of a key a sentence has.
const keyBytesMax = 40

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

func describeMember(storeID, regionID uint64, before, now metapb.PeerRole) string {
	switch {
	case before == now:
		return ""
	case now == metapb.PeerRole_PEER_ROLE_VOTER:
		return fmt.Sprintf("S%d became a voter of region %d", storeID, regionID)
	case now == metapb.PeerRole_PEER_ROLE_LEARNER:
		return fmt.Sprintf("S%d became a learner of region %d", storeID, regionID)
	}
	return fmt.Sprintf("S%d left region %d", storeID, regionID)
}

func (s *Story) addSnapshot(it *item) {
	e := Event{Micros: it.at, Kind: KindSnapshot, RegionID: it.GetRegionId(), StoreID: it.store, OtherStore: it.GetOtherStore()}
	if it.is(journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE) {
		e.Text = fmt.Sprintf("S%d sent S%d a snapshot of region %d", it.store, e.OtherStore, e.RegionID)
	} else {
		e.Text = fmt.Sprintf("A snapshot of region %d from S%d to S%d failed: %s", e.RegionID, it.store, e.OtherStore, it.GetText())
	}
	in := s.chain(chainOfMoves, it)
	in.addChange(e)
	items := s.ofRegions[e.RegionID]
	for _, before := range slices.Backward(items[:firstFrom(items, it.at+1)]) {
		if before.is(journalpb.RecordKind_RECORD_KIND_SNAPSHOT_STARTED) && before.start == it.start && before.GetOtherStore() == e.OtherStore {
			in.replayFrom = min(in.replayFrom, before.at)
			break
		}
	}
}

// changesListedMax is enough for the move of one replica.
const changesListedMax = 4

func (t *entryWriter) tellChanges(changes []Event) {
	if len(changes) <= changesListedMax {
		for _, e := range changes {
			t.add(e.Micros, e.Sentence)
		}
		return
	}
	t.isSummary = true
	counts := map[Kind]int{}
	for _, e := range changes {
		counts[e.Kind]++
	}
	first, last := changes[0], changes[len(changes)-1]
	within := duration(last.Micros - first.Micros)
	switch first.Kind {
	case KindSplit:
		t.add(first.Micros, say(fmt.Sprintf("There were %d splits within %s", len(changes), within)))
	case KindTransfer:
		t.add(first.Micros, say(fmt.Sprintf("%d transfers of a leadership are not known to have succeeded", len(changes))))
	default:
		t.add(first.Micros, say(fmt.Sprintf("Replicas were changed or copied for %s (membership changes: %d, snapshots: %d)",
			within, counts[KindMembers], counts[KindSnapshot])))
	}
}
