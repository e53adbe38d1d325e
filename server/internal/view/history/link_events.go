package history

import (
	"fmt"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// lossRun is a time without contact. A silence and the loss of the connection that follows it are
// one, and so are the losses before and after a restart of their observer.
type lossRun struct {
	first, last *loss
	toldIn      []*incident
	// backAt is when the observer was connected after a restart that has cut the last loss short, or forever.
	backAt int64
}

// direction is an observer and the store that it observes.
type direction struct{ observer, other uint64 }

// tellLosses adds their events.
func (s *History) tellLosses(losses []*loss) {
	for _, r := range s.findLossRuns(losses) {
		p := r.period()
		var first, last *incident
		if len(r.toldIn) > 0 {
			first = slices.MinFunc(r.toldIn, compareIncidents)
			last = slices.MaxFunc(r.toldIn, compareIncidents)
			p.begin.Micros = min(max(p.from, first.faultFrom), p.to)
		}
		s.addPeriod(p, first, last)
	}
}

func (s *History) findLossRuns(losses []*loss) (runs []*lossRun) {
	connects := map[direction][]int64{}
	for _, it := range s.ofStores {
		if it.is(journalpb.RecordKind_RECORD_KIND_LINK_BACK) {
			to := direction{it.store, it.GetOtherStore()}
			connects[to] = append(connects[to], it.at)
		}
	}
	newest := map[direction]*lossRun{}
	for _, l := range losses {
		if l.observer == 0 {
			continue
		}
		to := direction{l.observer, l.other}
		r := newest[to]
		if r == nil || !r.takes(l) {
			if r != nil && r.backAt > l.from {
				r.backAt = forever // That connection ends this loss.
			}
			r = &lossRun{first: l, last: l}
			runs = append(runs, r)
			newest[to] = r
		}
		if l.to > r.last.to || l.to == r.last.to && l.isOfLink() {
			r.last = l
		}
		r.toldIn = append(r.toldIn, l.toldIn...)
		r.backAt = firstAfter(connects[to], r.last.to)
	}
	return runs
}

func (r *lossRun) takes(l *loss) bool {
	goesOnAfterRestart := !r.last.hasEnded && l.isFromStart && l.from < r.backAt
	return l.from <= r.last.to || goesOnAfterRestart
}

func (r *lossRun) period() period {
	first, last := r.first, r.last
	observer, other := first.observer, first.other
	p := period{span: span{first.from, last.to}}
	p.begin = Event{Micros: p.from, Kind: KindLinkLost, StoreID: observer, OtherStore: other}
	switch {
	case first.isFromStart:
		p.begin.Text = fmt.Sprintf("S%d could not connect to S%d", observer, other)
	case first.isOfLink():
		p.begin.Text = fmt.Sprintf("S%d lost its connection to S%d", observer, other)
	default:
		p.begin.Text = fmt.Sprintf("S%d heard nothing more from S%d", observer, other)
	}
	if !last.hasEnded && r.backAt == forever {
		return p
	}
	if !last.hasEnded {
		p.to = r.backAt
	}
	p.end = Event{Micros: p.to, Kind: KindLinkBack, StoreID: observer, OtherStore: other}
	switch {
	case last.isOfLink() || !last.hasEnded:
		p.end.Text = fmt.Sprintf("S%d was connected to S%d again", observer, other)
	case last.lapsedAt != 0:
		p.end.Text = fmt.Sprintf("S%d no longer missed any message from S%d", observer, other)
	default:
		p.end.Text = fmt.Sprintf("S%d heard from S%d again", observer, other)
	}
	return p
}
