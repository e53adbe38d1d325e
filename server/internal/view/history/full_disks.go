package history

import (
	"fmt"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/evidence"
)

// A region refuses puts while no majority of its voters has room. It still serves reads and deletes,
// so that is no downtime, but it is measured like one.

// addFullDisks adds the times for which each store's journal says that its disk was full.
func (s *History) addFullDisks(changes *conditionChanges) {
	newest := map[*start]*item{}
	add := func(it *item, until int64) {
		if it == nil {
			return
		}
		if isFull, _ := evidence.RoomIn(it.store, it.GetText()); isFull {
			changes.addSpan(it.store, span{it.at, until}, func(of *storeCondition, by int) {
				of.full = nil
				if by > 0 {
					of.full = it
				}
			})
		}
	}
	for _, it := range s.ofStores {
		if it.is(journalpb.RecordKind_RECORD_KIND_HEALTH) && it.at >= s.coverageOf(it.store).trustedFrom() {
			add(newest[it.start], it.at)
			newest[it.start] = it
		}
	}
	for part, it := range newest {
		add(it, s.holdsUntil(part))
	}
}

// fullVoter returns the record of the disk that filled last, if only full disks keep the region from
// having a majority. Otherwise it returns nil.
func (r *regionState) fullVoter() (last *item) {
	for _, id := range r.voters[0] {
		if full := r.stores[id].full; full != nil && (last == nil || full.at > last.at) {
			last = full
		}
	}
	runs := func(id uint64) bool { return r.stores[id].down == 0 }
	hasRoom := func(id uint64) bool { return runs(id) && r.stores[id].full == nil }
	if last == nil || r.hasQuorum(hasRoom) || !r.hasQuorum(runs) {
		return nil
	}
	return last
}

// tellRefusals adds those of a region to the incidents that have taken its last majority with room.
func (s *History) tellRefusals(refusals []*downtime) {
	for _, d := range refusals {
		in := s.unwell[d.anchor]
		for _, id := range storesOf(d.members) {
			if o := s.outageAt(id, d.from); o != nil && o.of != nil && o.down.from == d.from {
				in = o.of
			}
		}
		in.refusals = append(in.refusals, d)
		e := Event{Micros: d.from, Kind: KindHealth, RegionID: d.regionID}
		e.Text = fmt.Sprintf("Region %d began to refuse puts, because too few disks had room", d.regionID)
		in.addEvent(e)
		if d.to == forever {
			continue
		}
		e.Micros = d.to
		e.Text = fmt.Sprintf("Region %d was no longer known to lack room for puts", d.regionID)
		if s.gotRoomAt(d.to) {
			e.Text = fmt.Sprintf("Region %d had room for puts again", d.regionID)
		}
		in.addEvent(e)
	}
}

// gotRoomAt reports whether a store has recorded at exactly a time that its disk has room.
func (s *History) gotRoomAt(at int64) bool {
	then := s.ofStores[firstFrom(s.ofStores, at):firstFrom(s.ofStores, at+1)]
	return slices.ContainsFunc(then, func(it *item) bool {
		_, hasRoom := evidence.RoomIn(it.store, it.GetText())
		return it.is(journalpb.RecordKind_RECORD_KIND_HEALTH) && hasRoom
	})
}

// describeRefusals returns a sentence about those of an incident that last, and one about the others.
func (s *History) describeRefusals(in *incident, regionID uint64) (all []Sentence) {
	var lasting, ended []*downtime
	for _, d := range inRegion(in.refusals, regionID, func(d *downtime) uint64 { return d.regionID }) {
		if d.to == forever {
			lasting = append(lasting, d)
		} else {
			ended = append(ended, d)
		}
	}
	if len(lasting) > 0 {
		c := s.costOf(lasting)
		text := fmt.Sprintf("%s could take no puts for the last %s, because too few disks have room", c.regions, c.howLong)
		all = append(all, say(text))
	}
	if len(ended) > 0 {
		c := s.costOf(ended)
		text := fmt.Sprintf("%s refused puts for %s, because too few disks had room", c.regions, c.howLong)
		all = append(all, say(text))
	}
	return all
}
