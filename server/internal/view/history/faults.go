package history

import (
	"cmp"
	"slices"
	"sort"

	"raftplay/server/internal/live/evidence"
)

// This file collects the evidence about each store that somebody has missed. Package evidence says what
// follows from it. Nothing is told while evidence is on its way.

const (
	// reconnectMicros is how long after an outage its store's contacts may still be lost because of it.
	reconnectMicros = 5 * second
	// noticeMicros is how much earlier than an outage a loss may seem to be noticed, because times
	// are not exact.
	noticeMicros = second / 2
	// lossMicrosMin is how long a loss must last to be told. A reconnect takes less.
	lossMicrosMin = second
	// refusalMicrosMax is how long a refusal holds. The reader tries again sooner.
	refusalMicrosMax = 3 * second
	// cachedErrorMicrosMax is how old a "connection refused" may be when the reader gets it. gRPC repeats
	// that error until it next tries to connect, which a client does after at most 0.75 s by default.
	cachedErrorMicrosMax = second
	// lateMicrosMin is how long a store must have sent the reader nothing to be in doubt. That is one
	// and a half of a journal's heartbeats.
	lateMicrosMin = overdueMicros / 2
)

// findFaults finds the outages, and the cuts between stores that were both running.
func (s *History) findFaults(timeline []*item) {
	losses := s.findLosses(timeline)
	s.findOwnOutages()
	for queue := slices.Clone(losses); len(queue) > 0; {
		l := queue[0]
		queue = queue[1:]
		o := s.explanation(l)
		if o == nil {
			o = s.judge(l)
		}
		if o == nil {
			continue
		}
		if rest := s.explain(l, o); rest != nil {
			at := sort.Search(len(queue), func(i int) bool { return queue[i].from > rest.noticedAt })
			queue = slices.Insert(queue, at, rest)
		}
	}
	for _, o := range s.outages {
		s.weighOutage(o)
	}
	slices.SortStableFunc(s.outages, func(a, b *outage) int { return cmp.Compare(a.from, b.from) })
	s.tellOutages()
	s.tellCuts()
	s.tellLosses(losses)
}

// explanation returns an outage of either store that is the reason why a loss has begun, or nil.
func (s *History) explanation(l *loss) *outage {
	endsAfter := l.from - noticeMicros
	if l.after != nil {
		endsAfter = l.from
	}
	for _, storeID := range []uint64{l.other, l.observer} {
		for _, o := range s.outagesOf[storeID] {
			if o.from-noticeMicros <= l.noticedAt && o.to > endsAfter {
				return o
			}
		}
	}
	return nil
}

// explain puts a loss down to an outage. If the loss has outlasted that, it returns the rest.
func (s *History) explain(l *loss, o *outage) *loss {
	if o.store == l.other {
		o.losses = append(o.losses, l)
	}
	// A store that is refused is not just slow to reconnect.
	isRefused := o.store == l.observer && l.isOpen && l.refusedAt != 0 && o.to < l.to
	if l.to-reconnectMicros <= o.to && !isRefused {
		s.IsProvisional = s.IsProvisional || l.isOpen && o.to != forever
		return nil
	}
	rest := *l
	rest.from, rest.after = max(l.from, o.to), o
	rest.noticedAt = min(rest.from+reconnectMicros, l.to)
	return &rest
}

// judge decides about a loss that no known outage explains. It adds a cut if the other store ran, and
// otherwise returns a new outage.
func (s *History) judge(l *loss) *outage {
	if l.hasEnded && l.to-l.from < lossMicrosMin {
		return nil
	}
	seen, isComplete := s.evidenceOn(l)
	switch known := min(l.to, s.knownUntil(l.begin.start)); {
	case !isComplete:
		s.IsProvisional = true
	case seen.Presence() != evidence.Runs:
		return s.addSilentOutage(l)
	case l.observer == 0:
		// Only the reader has missed it, which a note says while it lasts.
	case known-l.from >= lossMicrosMin:
		s.cuts = append(s.cuts, l)
	case l.isOpen:
		s.IsProvisional = true
	}
	return nil
}

// evidenceOn returns what is known about a store since it was missed, and whether that is all.
func (s *History) evidenceOn(l *loss) (seen evidence.Evidence, isComplete bool) {
	other, since := s.coverageOf(l.other), l.noticedAt+noticeMicros
	if l.hasEnded {
		// An outage that began only just before the end, or after it, is not the cause.
		since = min(since, max(l.to-lossMicrosMin, l.from+noticeMicros))
	}
	seen.Answered = other.covers(since)
	seen.Refused = other.isRefused()
	// A reader that was itself suspended misses all stores for a moment.
	mayReconnect := l.observer == 0 && s.now-l.noticedAt < lossMicrosMin && !seen.Refused
	switch {
	case seen.Answered:
		return seen, true
	case other.isRead() && since > other.own.ReadMicros:
		return seen, false
	case s.isMissedByReaderAndStore(l):
		return seen, true
	case mayReconnect:
		return seen, false
	}
	seen.Reached, isComplete = s.isReached(l)
	return seen, isComplete
}

// isMissedByReaderAndStore reports whether both have lost the store of a loss at the same moment. One
// broken link does not explain that, so there is no need to wait for other witnesses.
func (s *History) isMissedByReaderAndStore(l *loss) bool {
	return slices.ContainsFunc(s.lossesOf[l.other], func(other *loss) bool {
		return (other.observer == 0) != (l.observer == 0) && distance(other.from, l.from) <= sameMomentMicros
	})
}

// isReached reports whether a third store has stayed connected to the one that is missed.
func (s *History) isReached(l *loss) (isReached, isKnown bool) {
	timeout := span{l.from, l.from + linkTimeoutMicros}
	isKnown = true
	for id, witness := range s.coverages {
		if id == l.observer || id == l.other || !witness.covers(timeout.from) {
			continue
		}
		hasMissed := slices.ContainsFunc(s.lossesOf[l.other], func(own *loss) bool {
			// The rest of a loss begins just as the other losses of that store end.
			hadEnded := own.hasEnded && own.to <= l.from+noticeMicros
			return own.observer == id && own.overlaps(timeout) && !hadEnded
		})
		wasAway := slices.ContainsFunc(s.outagesOf[id], func(o *outage) bool { return o.overlaps(timeout) })
		switch {
		case hasMissed || wasAway || !s.shareRegion(id, l.other, l.from):
		case witness.covers(timeout.to):
			return true, true
		case witness.isRead():
			isKnown = false
		}
	}
	return false, isKnown
}

func (s *History) addSilentOutage(l *loss) *outage {
	o := &outage{store: l.other, kind: silent, anchor: l.begin, latest: l.from}
	o.span = span{l.from, firstAfter(s.returns[l.other], l.noticedAt)}
	if away := l.after; away != nil && away.store == l.observer {
		// It may have fallen silent at any time while its observer was away.
		o.from = min(away.from, l.whole.from)
		o.isUndated = away.kind == started
	}
	// A record in a store's journal, or a response to the reader, proves that the store was running.
	for _, covered := range s.coverageOf(l.other).covered {
		if covered.to < min(o.to, l.noticedAt+noticeMicros) {
			o.from = max(o.from, covered.to)
		}
		// A witness may have missed it only when it next asked, or when a connection timed out.
		if late := l.from - covered.to; lateMicrosMin < late && late <= linkTimeoutMicros {
			o.from = min(o.from, covered.to)
		}
	}
	s.addOutage(o)
	return o
}

// weighOutage finds when a store is known not to have run, now that all its losses are known.
func (s *History) weighOutage(o *outage) {
	if o.kind == crashed {
		return // Its witnesses have settled that.
	}
	if o.kind == silent && o.from == o.latest {
		o.dateAt(min(dateOf(o.losses), o.to))
	}
	if o.kind != silent && o.hasOwnEnd {
		o.down = span{o.latest, o.to}
		if o.kind == paused {
			o.down.to -= sameStepMicros // It may have worked before it noticed the pause.
		}
		return
	}
	c := s.coverageOf(o.store)
	if (evidence.Evidence{Refused: c.isRefused()}).Presence() != evidence.Down {
		return
	}
	down := span{o.firstRefusal(c.own.FirstRefusalMicros), o.to}
	if o.kind != silent && o.anchor.start == c.starts[len(c.starts)-1] {
		down.from = o.latest
	}
	if s.now-c.own.LastRefusalMicros > refusalMicrosMax {
		down.to = min(down.to, c.own.LastRefusalMicros)
	}
	if down.from < down.to {
		o.down = down
	}
}

// firstRefusal returns when the store's address began to refuse the reader or another store, or
// forever. A refusal that is older than the outage was a firewall's.
func (o *outage) firstRefusal(ofReader int64) int64 {
	refusals := []int64{forever, ofReader}
	for _, l := range o.losses {
		refusals = append(refusals, l.refusedAt)
	}
	refusals = slices.DeleteFunc(refusals, func(at int64) bool { return at < o.from-noticeMicros })
	return max(slices.Min(refusals), o.latest)
}

// dateOf returns when a store went away, from its losses in the order of their beginnings. A
// connection breaks when its process ends, while a silence begins with the last message before.
func dateOf(losses []*loss) int64 {
	date, latest := losses[0].from, losses[0].nextMessageBy()
	for _, l := range losses {
		if l.from < latest && l.after == nil {
			date = max(date, l.from)
			latest = min(latest, l.nextMessageBy())
		}
	}
	return date
}

// nextMessageBy returns when a store that still ran would have sent the observer another message.
func (l *loss) nextMessageBy() int64 {
	// A silence is noticed only after several heartbeats, and a broken connection at once.
	heartbeatMicrosMax := max(noticeMicros, (l.begin.at-l.from)/2)
	if l.observer == 0 {
		heartbeatMicrosMax = min(heartbeatMicrosMax, lateMicrosMin)
	}
	return l.from + heartbeatMicrosMax
}
