package history

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
)

// This file gives each downtime to the incident that has caused it, and says what that has cost.

const (
	// causeMicrosMax is how much later than a downtime its cause may seem to begin. A silence begins
	// with the last message before the fault.
	causeMicrosMax = second
	// doubtMicrosMin is how long a downtime without proof must last to be mentioned.
	doubtMicrosMin = second
)

// findCauses gives the downtimes to the faults with which they begin.
func (s *History) findCauses() {
	for _, downtimes := range s.downtimes {
		for _, d := range downtimes {
			d.of = s.causeOfDowntime(d)
		}
	}
}

// causeOfDowntime returns an outage of the leader, or else the member's fault that begins nearest, or nil.
func (s *History) causeOfDowntime(d *downtime) (cause *incident) {
	beginning := span{d.from + 1, min(d.from+causeMicrosMax, d.to)}
	for _, o := range s.outagesOf[d.leader] {
		if o.of != nil && o.kind != started && o.overlaps(beginning) {
			return o.of
		}
	}
	nearest := int64(aftermathMicros)
	for _, in := range s.faultsUntil(beginning.to) {
		isStart := len(in.outages) > 0 && in.outages[0].kind == started
		away := distance(in.faultFrom, d.from)
		if away <= nearest && in.faultTo > d.from && !isStart && hasMemberOn(d.members, in.stores) {
			cause, nearest = in, away
		}
	}
	return cause
}

// downtimeAt returns the downtime that a region had at a time, or nil.
func (s *History) downtimeAt(regionID uint64, at int64) *downtime {
	all := s.downtimes[regionID]
	if i := sort.Search(len(all), func(i int) bool { return all[i].to >= at }); i < len(all) && all[i].has(at) {
		return all[i]
	}
	return nil
}

// claimDowntime gives a downtime without a known cause to the incident of the first event within it.
func (s *History) claimDowntime(regionID uint64, at int64, in *incident) {
	if d := s.downtimeAt(regionID, at); d != nil && d.of == nil {
		d.of = in
	}
}

// tellDowntimes adds them to their incidents.
func (s *History) tellDowntimes() {
	var all []*downtime
	for _, id := range s.regionIDs {
		all = append(all, s.downtimes[id]...)
	}
	slices.SortStableFunc(all, func(a, b *downtime) int { return cmp.Compare(a.from, b.from) })
	var unexplained *incident
	tell := func(d *downtime) {
		if d.of == nil && s.phaseOf(d) != untold {
			if unexplained == nil || distance(unexplained.from, d.from) > chainBreakMicros {
				unexplained = s.addIncident(d.anchor, d.from)
			}
			d.of = unexplained
		}
		s.tellDowntime(d)
	}
	for _, d := range all {
		s.troubled = append(s.troubled, d.span)
		if s.isWanted(d.regionID) {
			tell(d)
		}
	}
	s.troubled = union(s.troubled)
	for _, d := range s.findBlackouts(all) {
		tell(d)
	}
}

func (s *History) tellDowntime(d *downtime) {
	in, lasted := d.of, d.lengthAt(s.now)
	if s.phaseOf(d) != untold {
		in.downtimes = append(in.downtimes, d)
		in.isFault = in.isFault || lasted.most >= doubtMicrosMin
		in.isOngoing = in.isOngoing || d.to == forever
		if len(in.lines) == 0 {
			in.from = min(in.from, d.from)
		}
	}
	if d.regionID != 0 && s.layout.regionsAt(d.from) == 1 {
		return // The downtime of the whole cluster says the same.
	}
	p := period{span: d.span}
	p.begin = Event{Micros: d.from, Kind: KindUnavailable, Sentence: say("No key was served any more"), RegionID: d.regionID}
	back := fmt.Sprintf("Keys were served again, after %s", lasted.words())
	if d.regionID != 0 {
		p.begin.Text = fmt.Sprintf("Region %d had no working leader any more", d.regionID)
		back = fmt.Sprintf("Region %d had a working leader again, after %s", d.regionID, lasted.words())
	}
	if d.to != forever {
		p.end = Event{Micros: d.to, Kind: KindAvailable, Sentence: say(back), RegionID: d.regionID}
	}
	if lasted.least < downtimeMicrosMin {
		// `ctl events --follow` may have printed its beginning while it still seemed proven. Its end then needs bounds.
		p.end.EarliestMicros = d.from
		s.addPeriod(p, nil, nil)
		return
	}
	// The time between the two events has to be certain as a whole.
	longest := slices.MaxFunc(d.certain, func(a, b span) int { return cmp.Compare(a.lengthAt(s.now), b.lengthAt(s.now)) })
	p.begin.setTime(span{d.from - d.startError, longest.from})
	p.provenTo = longest.to
	if d.to != forever {
		p.end.setTime(span{longest.to, d.to})
		if p.end.EarliestMicros == 0 {
			p.end.Micros = longest.to
		}
	}
	s.addPeriod(p, in, in)
}

// phase says how a downtime is told. The most urgent one comes first.
type phase int

const (
	lasts phase = iota
	mayLast
	isOver
	mayHaveBeen
	untold
)

func (s *History) phaseOf(d *downtime) phase {
	lasted := d.lengthAt(s.now)
	isProven := lasted.least >= downtimeMicrosMin
	switch {
	case isProven && d.isCertainNow():
		return lasts
	case isProven && d.to != forever:
		return isOver
	case !isProven && lasted.most < doubtMicrosMin:
		return untold
	case d.to == forever:
		return mayLast
	}
	return mayHaveBeen
}

// describeEffects returns the sentences with which an entry begins or, with a region, its replay.
func (s *History) describeEffects(in *incident, regionID uint64) (effects []Sentence) {
	var blackouts, ofRegions [untold][]*downtime
	for _, d := range in.downtimes {
		if p := s.phaseOf(d); d.regionID == 0 {
			blackouts[p] = append(blackouts[p], d)
		} else if regionID == 0 || d.regionID == regionID {
			ofRegions[p] = append(ofRegions[p], d)
		}
	}
	for p := range untold {
		if len(blackouts[p]) > 0 {
			effects = append(effects, s.describeDowntimes(blackouts[p], p))
		}
		if longer := s.outlasting(ofRegions[p], blackouts[p]); len(longer) > 0 {
			effects = append(effects, s.describeDowntimes(longer, p))
		}
	}
	return append(effects, s.describeRefusals(in, regionID)...)
}

// outlasting returns the downtimes of the regions that have lost clearly more time than the whole
// cluster. Regions never get their leaders all at once, which is not worth a sentence.
func (s *History) outlasting(downtimes, blackouts []*downtime) []*downtime {
	sums := s.sumLengths(slices.Concat(downtimes, blackouts))
	return slices.DeleteFunc(downtimes, func(d *downtime) bool {
		return len(blackouts) > 0 && sums[d.regionID].most-sums[0].most <= aboutMicrosMax
	})
}

// sumLengths adds up the downtimes of each region.
func (s *History) sumLengths(downtimes []*downtime) map[uint64]length {
	sums := map[uint64]length{}
	for _, d := range downtimes {
		sums[d.regionID] = sums[d.regionID].plus(d.lengthAt(s.now))
	}
	return sums
}

// cost is what some downtimes add up to.
type cost struct {
	// regions names them, and count is their number.
	regions string
	count   int
	// each holds for every region, and howLong is the same in words.
	each    length
	howLong string
}

func (s *History) costOf(downtimes []*downtime) cost {
	sums := s.sumLengths(downtimes)
	last := slices.MaxFunc(downtimes, func(a, b *downtime) int { return cmp.Compare(a.from, b.from) })
	c := cost{count: len(sums)}
	c.regions = nameRegions(last.regionID, c.count, s.layout.regionsAt(last.from))
	for _, sum := range sums {
		c.each = c.each.hull(sum)
	}
	c.howLong = c.each.words()
	if c.count < len(downtimes) {
		c.howLong = fmt.Sprintf("%s in total", c.howLong)
	}
	return c
}

// describeDowntimes describes some of one phase, which are all of the cluster, or all of regions.
func (s *History) describeDowntimes(downtimes []*downtime, p phase) Sentence {
	c := s.costOf(downtimes)
	if downtimes[0].regionID != 0 {
		return describeLeaderless(p, c)
	}
	most := duration(c.each.most)
	switch p {
	case lasts:
		return say(fmt.Sprintf("No key has been served for %s", c.howLong))
	case mayLast:
		return say(fmt.Sprintf("Perhaps no key has been served for %s: too few stores answer to be sure", most))
	case isOver:
		return say(fmt.Sprintf("No key was served for %s", c.howLong))
	default:
		return say(fmt.Sprintf("Perhaps no key was served for up to %s: the journals do not prove it", most))
	}
}

func describeLeaderless(p phase, c cost) Sentence {
	most := duration(c.each.most)
	switch {
	case p == lasts && c.count == 1:
		return say(fmt.Sprintf("%s has had no leader for %s", c.regions, c.howLong))
	case p == lasts:
		return say(fmt.Sprintf("%s have had no leader for %s", c.regions, c.howLong))
	case p == mayLast:
		return say(fmt.Sprintf("%s may have had no leader for %s: too few stores answer to be sure", c.regions, most))
	case p == isOver:
		return say(fmt.Sprintf("%s had no leader for %s", c.regions, c.howLong))
	}
	return say(fmt.Sprintf("%s may have had no leader for up to %s: the journals do not prove it", c.regions, most))
}

// nameRegions begins a sentence about some regions. The total is 0 if it is unknown.
func nameRegions(firstID uint64, count, total int) string {
	switch {
	case count == 1:
		return fmt.Sprintf("Region %d", firstID)
	case total == 0:
		return fmt.Sprintf("%d regions", count)
	}
	return fmt.Sprintf("%d of %d regions", count, total)
}

// tellContext names the other stores without which a fault would have cost less, or says that it has
// cost nothing.
func (t *entryWriter) tellContext() {
	s, in := t.s, t.in
	if !in.isCut && (len(in.outages) == 0 || in.outages[0].kind == started) {
		return
	}
	if len(in.downtimes) == 0 {
		during := span{in.faultFrom, in.faultTo}
		hasEnded := in.faultTo != forever && !in.isEndUnknown
		if hasEnded && s.knowsDowntimes(during, in.stores) && !slices.ContainsFunc(s.troubled, during.overlaps) {
			t.add(forever, say("No region was left without a leader"))
		}
		return
	}
	longest := slices.MaxFunc(in.downtimes, func(a, b *downtime) int {
		return cmp.Or(cmp.Compare(a.span.lengthAt(s.now), b.span.lengthAt(s.now)), cmp.Compare(a.regionID, b.regionID))
	})
	others := storesWith(s.outages, func(o *outage) bool {
		isOther := o.of != nil && o.of != in && o.kind != started && (in.isCut || !slices.Contains(in.stores, o.store))
		return isOther && o.latest < longest.to && o.possible().to > longest.from && hasMemberOn(longest.members, []uint64{o.store})
	})
	if len(others) > 0 {
		t.add(in.from, say(fmt.Sprintf("That overlapped with an outage of %s", listStores(others))))
	}
	hasMet := func(l *loss) bool {
		return l.overlaps(longest.span) && hasMemberOn(longest.members, []uint64{l.observer})
	}
	if !in.isCut && slices.ContainsFunc(s.cuts, hasMet) {
		t.add(in.from, say("That overlapped with a loss of contact between running stores"))
	}
}
