package history

import (
	"fmt"
	"maps"
	"slices"

	"raftplay/server/internal/live/journal"
)

func (t *entryWriter) tellElections(elections []*election) {
	if len(elections) > listedMax {
		t.isSummary = true
		t.countElections(elections)
		return
	}
	for _, e := range elections {
		at, where := e.first.at, t.inRegion(e.regionID)
		switch {
		case e.transfer != nil:
			text := fmt.Sprintf("S%d handed the leadership to S%d%s", e.transfer.store, e.store, where)
			if e.transfer.GetText() == journal.TransferAsked {
				text = fmt.Sprintf("S%d handed the leadership to S%d%s, as a command had asked", e.transfer.store, e.store, where)
			}
			t.add(e.transfer.at, say(text))
		case e.isSighting:
			t.addTimed(at, fmt.Sprintf("S%d was seen to lead%s%s", e.store, t.when(at), where))
		case len(t.lines) == 0 && e.previous != nil && e.previous.store != e.store:
			t.add(at, say(fmt.Sprintf("S%d was elected in place of S%d%s", e.store, e.previous.store, where)))
		default:
			t.addTimed(at, fmt.Sprintf("S%d was elected%s%s", e.store, t.when(at), where))
		}
	}
}

func (t *entryWriter) countElections(elections []*election) {
	regions, transfers, sightings := map[uint64]bool{}, 0, 0
	var from, to []uint64
	for _, e := range elections {
		regions[e.regionID] = true
		if e.transfer != nil {
			transfers++
			from, to = append(from, e.transfer.store), append(to, e.store)
		} else if e.isSighting {
			sightings++
		}
	}
	first, last := elections[0].first.at, elections[len(elections)-1].first.at
	switch {
	case len(regions) < len(elections):
		t.add(first, sayAt(last, fmt.Sprintf("There were %d changes of leader until %s", len(elections), timeValue(last))))
	case transfers == len(elections):
		t.add(first, say(fmt.Sprintf("%s handed the leadership of %d regions to %s", listDistinct(from), len(regions), listDistinct(to))))
	case sightings == len(elections):
		t.add(first, say(fmt.Sprintf("The leaders of %d regions were seen, but not their elections", len(regions))))
	case last-t.in.from <= laterMicrosMax:
		t.add(first, say(fmt.Sprintf("%d regions had new leaders within %s", len(regions), duration(last-t.in.from))))
	default:
		t.add(first, sayAt(last, fmt.Sprintf("%d regions had new leaders by %s", len(regions), timeValue(last))))
	}
}

func (t *entryWriter) tellStepDowns(stepDowns []*item) {
	regions, stores := map[uint64]bool{}, map[uint64]bool{}
	for _, it := range stepDowns {
		regions[it.GetRegionId()], stores[it.store] = true, true
	}
	if len(stores) == 1 && len(regions) > 1 {
		t.isSummary = true
		first := stepDowns[0]
		t.add(first.at, say(fmt.Sprintf("S%d, which heard from no majority, stepped down in %d regions", first.store, len(regions))))
		return
	}
	if len(stepDowns) > listedMax {
		t.isSummary = true
		t.add(stepDowns[0].at, say(fmt.Sprintf("Leaders heard from no majority, and stepped down %d times", len(stepDowns))))
		return
	}
	for _, it := range stepDowns {
		where := t.inRegion(it.GetRegionId())
		t.addTimed(it.at, fmt.Sprintf("S%d, which heard from no majority, stepped down%s%s", it.store, t.when(it.at), where))
	}
}

// tellCampaigns adds up the failed ones of each store.
func (t *entryWriter) tellCampaigns(campaigns []*campaign) {
	byStore := map[uint64][]*campaign{}
	for _, c := range campaigns {
		byStore[c.first.store] = append(byStore[c.first.store], c)
	}
	for _, storeID := range slices.Sorted(maps.Keys(byStore)) {
		own := byStore[storeID]
		regions, failures := map[uint64]bool{}, uint64(0)
		for _, c := range own {
			regions[c.first.GetRegionId()] = true
			failures += c.failures
		}
		where := t.inRegion(own[0].first.GetRegionId())
		if len(regions) > 1 {
			t.isSummary = true
			where = fmt.Sprintf(" in %d regions", len(regions))
		}
		t.add(own[0].first.at, say(fmt.Sprintf("S%d campaigned %s without success%s", storeID, howOften(failures), where)))
	}
}

func howOften(times uint64) string {
	if times == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", times)
}
