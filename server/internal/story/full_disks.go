package story

import (
	"fmt"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/health"
)

// A region refuses puts while no majority of its voters has room. It still serves reads and deletes,
// so that is no downtime, but it is measured like one.

// addFullDisks adds the times for which each store's journal says that its disk was full.
func (s *Story) addFullDisks(changes *conditionChanges) {
	newest := map[*start]*item{}
	add := func(it *item, until int64) {
		if it != nil && health.IsFullCondition(it.store, it.GetText()) {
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

// tellRefusals adds those of a region to the incidents of the disks.
func (s *Story) tellRefusals(refusals []*downtime) {
	for _, d := range refusals {
		in := s.unwell[d.anchor]
		in.refusals = append(in.refusals, d)
		e := Event{Micros: d.from, Kind: KindHealth, RegionID: d.regionID}
		e.Text = fmt.Sprintf("Region %d began to refuse puts, because too few disks had room", d.regionID)
		in.addEvent(e)
		if d.to == forever {
			continue
		}
		e.Micros = d.to
		e.Text = fmt.Sprintf("Region %d was no longer known to lack room for puts", d.regionID)
		if s.becameWellAt(d.to) {
			e.Text = fmt.Sprintf("Region %d had room for puts again", d.regionID)
		}
		in.addEvent(e)
	}
}

// becameWellAt reports whether a store's problem has ended at exactly a time.
func (s *Story) becameWellAt(at int64) bool {
	then := s.ofStores[firstFrom(s.ofStores, at):firstFrom(s.ofStores, at+1)]
	return slices.ContainsFunc(then, func(it *item) bool {
		return it.is(journalpb.RecordKind_RECORD_KIND_HEALTH) && it.GetText() == ""
	})
}

// describeRefusals returns a sentence about those of an incident, if it has any.
func (s *Story) describeRefusals(in *incident, regionID uint64) []Sentence {
	refusals := inRegion(in.refusals, regionID, func(d *downtime) uint64 { return d.regionID })
	if len(refusals) == 0 {
		return nil
	}
	c := s.costOf(refusals)
	text := fmt.Sprintf("%s refused puts for %s, because too few disks had room", c.regions, c.howLong)
	if slices.ContainsFunc(refusals, (*downtime).isCertainNow) {
		text = fmt.Sprintf("%s could take no puts for the last %s, because too few disks have room", c.regions, c.howLong)
	}
	return []Sentence{say(text)}
}
