package etcdlog

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// troubleKey keeps the troubles of TiKV's stores apart from those of PD.
type troubleKey struct {
	trouble trouble
	isTiKV  bool
}

// addUp adds the tallies of all members, by trouble: those that have passed, or the others.
func (f *finder) addUp(passed bool) {
	f.totals, f.hasPassed = map[troubleKey]*total{}, passed
	for _, m := range f.writers() {
		for _, t := range m.tallies {
			if m.hasPassed(t) != passed {
				continue
			}
			key := troubleKey{t.trouble, m.cluster.program == tikv}
			if f.totals[key] == nil {
				f.totals[key] = &total{}
			}
			f.totals[key].add(m, t)
		}
	}
}

// briefMicros is how long members may fail to reach each other without a finding, as they do whenever one starts.
const briefMicros = 30 * second

// hasPassed reports whether lines are about something that healthy members log for a moment, and that has ended.
func (m *member) hasPassed(t *tally) bool {
	var end kind
	switch t.trouble {
	case unreachablePeer, droppedMessages:
		if end = connected; t.trouble == droppedMessages && t.failure != inactive {
			return false
		}
	case noLeader, notJoined:
		end = found
	case removal: // A member that starts applies old ones again.
		near := since(m.events, t.last-5*second)
		return slices.ContainsFunc(near[:min(len(near), laterMax)], func(e *event) bool { return e.kind == restored && e.at <= t.last })
	case unknownPeer, rejectedConnections:
		near := since(m.events, t.first-5*second)
		return t.last-t.first < 5*second && slices.ContainsFunc(near[:min(len(near), laterMax)], func(e *event) bool {
			return e.at < t.last+5*second && (e.kind == signaled || e.kind == closed || e.kind == started || e.kind == configured)
		})
	default:
		return false
	}
	if t.last-t.first > briefMicros && t.count > 20 {
		return false
	}
	later := since(m.events, t.last-second/10)
	return slices.ContainsFunc(later[:min(len(later), laterMax)], func(e *event) bool {
		return e.kind == end && (end == found || e.peer == t.peer || t.peer == 0) || e.kind == removed && e.peer == t.peer && t.peer != 0
	})
}

func (f *finder) findTroubles() {
	keys := slices.SortedFunc(maps.Keys(f.totals), func(a, b troubleKey) int {
		if a.trouble == b.trouble && b.isTiKV {
			return -1
		}
		return cmp.Or(cmp.Compare(a.trouble, b.trouble), 1)
	})
	for _, key := range keys {
		t := f.totals[key]
		if key.trouble >= alarmDisarmed || f.isRepetition(key, t) {
			continue
		}
		found := Finding{
			Kind: descriptions[key.trouble].kind, words: f.troubleText(key, t), Count: t.count, First: t.first, Last: t.last, Worst: t.worst.took,
			rank: f.troubleRank(key, t), advice: f.troubleAdvice(key), isUndecided: key.trouble == noLeader || key.trouble == clientErrors,
		}
		for _, m := range t.members {
			found.Members = append(found.Members, m.name)
		}
		if key.trouble == noLeader {
			found.add(f.slowDiskDuring(t.members[0].cluster, t.first, t.last).or(sentence("These lines do not show why.")))
		}
		if key.trouble == crash && !f.particulars(crash, t).isEmpty() {
			found.advice = descriptions[slowDisk].advice
		}
		found.Evidence, found.Regions = t.evidence(), t.regions()
		found.Regions = found.Regions[:min(len(found.Regions), regionsListedMax)]
		if c := t.members[0].cluster; len(c.histories) > 0 {
			found.cluster = c
		}
		f.add(found)
	}
}

// isRepetition reports whether another finding says the same better.
func (f *finder) isRepetition(key troubleKey, t *total) bool {
	has := func(kinds ...string) bool {
		return slices.ContainsFunc(f.findings, func(found Finding) bool { return slices.Contains(kinds, found.Kind) })
	}
	switch key.trouble {
	case crash: // A panic follows the line that says why.
		return !slices.ContainsFunc(t.tallies, func(crash *tally) bool {
			for cause := logLost; cause < crash.trouble; cause++ {
				if other := f.totals[troubleKey{cause, key.isTiKV}]; other != nil && duration(other.last-crash.last).Abs() < 10*time.Second {
					return false
				}
			}
			return true
		})
	case noLeader, notJoined:
		return has("no_leader", "member_without_leader", "leader_lost", "election", "member_removed")
	case unreachablePeer:
		return has("no_leader") || len(f.findings) > 0 && t.count < 20 && !slices.ContainsFunc(t.tallies, func(t *tally) bool { return t.failure >= connectRefused || t.subject != "" })
	case droppedMessages:
		return f.totals[troubleKey{trouble: unreachablePeer}] != nil && !slices.ContainsFunc(t.tallies, func(t *tally) bool { return t.failure != inactive })
	case removal:
		return has("member_removed") || slices.ContainsFunc(f.changes, func(c Change) bool { return c.Causes[0] == Removed })
	case handover:
		return len(f.changes) > 0 || has("stopped")
	case stoppedPeers:
		return slices.ContainsFunc(f.findings, func(found Finding) bool { return found.rank <= steadyRank })
	case ignoredLeader: // A few such messages cross every election.
		return len(f.changes) > 0 && t.last-t.first < 10*second
	case certificateRefused: // The other end has said why.
		return has("certificate_expired", "certificate_untrusted", "certificate_name", "certificate_usage")
	case lateHeartbeats, slowRequests, slowReads, failedRequests:
		return slices.ContainsFunc(f.changes, func(c Change) bool {
			return c.Causes[0] != Unknown && t.first > c.time()-c.WithoutLeader.Microseconds()-2*c.cluster.timeout && t.last < c.time()+15*second
		})
	}
	return false
}

func (f *finder) troubleRank(key troubleKey, t *total) rank {
	const staleMicros = 3600 * second
	wasRemovedAsLeader := key.trouble == removedMember && t.last-t.first < second &&
		slices.ContainsFunc(f.changes, func(c Change) bool { return c.Causes[0] == Removed && c.From == t.members[0].name })
	switch {
	case key.trouble == noLeader && !key.isTiKV && len(f.changes) == 0:
		return noLeaderRank
	case key.trouble <= certificateExpired && t.last > f.clock.last-staleMicros && !wasRemovedAsLeader && f.disarmed(key, t) == nil:
		return blockingRank
	case key.trouble >= certificateUntrusted && key.trouble <= notTLS && slices.ContainsFunc(t.tallies, func(t *tally) bool { return t.peer != 0 }):
		return blockingRank // Members do not hear each other.
	case key.trouble >= pdLeaderChanged && len(f.findings) > 0:
		return minorRank
	case (key.trouble == slowRequests || key.trouble == lateHeartbeats) && t.worst.took < time.Second/2 && t.count < 20 && len(f.findings) > 0:
		return minorRank
	}
	return troubleRank
}

// disarmed returns the lines that have ended an alarm, or nil.
func (f *finder) disarmed(key troubleKey, t *total) *tally {
	alarm := map[trouble]string{noSpace: "NOSPACE", corruption: "CORRUPT"}[key.trouble]
	for _, end := range cmp.Or(f.totals[troubleKey{trouble: alarmDisarmed}], &total{}).tallies {
		if alarm != "" && end.subject == alarm && end.last >= t.last {
			return end
		}
	}
	return nil
}

func (f *finder) troubleAdvice(key troubleKey) advice {
	if key.isTiKV {
		return tikvAdvice[key.trouble]
	}
	return descriptions[key.trouble].advice
}

// total adds up the tallies of a trouble.
type total struct {
	count       int
	first, last int64
	worst       *event
	members     []*member
	tallies     []*tally
	// writers has the member of each tally.
	writers []*member
}

// add counts a tally. If it overlaps with a like one from another source, they are the same lines in two files.
func (t *total) add(m *member, next *tally) {
	count := next.count
	for _, old := range t.tallies[max(len(t.tallies)-talliesMax, 0):] {
		if old.tallyKey == next.tallyKey && old.earliest.source != next.earliest.source && old.first <= next.last && next.first <= old.last {
			count = min(count, max(next.count-old.count, 0))
		}
	}
	t.count, t.first, t.last = t.count+count, min(cmp.Or(t.first, next.first), next.first), max(t.last, next.last)
	if t.worst == nil || next.worst.took > t.worst.took {
		t.worst = next.worst
	}
	if n := len(t.members); n == 0 || t.members[n-1] != m {
		t.members = append(t.members, m)
	}
	t.tallies, t.writers = append(t.tallies, next), append(t.writers, m)
}

func (t *total) who() phrase {
	var names []phrase
	for _, m := range t.members {
		names = append(names, m.phrase())
	}
	return list(distinctPhrases(names))
}

func (t *total) regions() []uint64 {
	all := map[uint64]bool{}
	for _, tally := range t.tallies {
		maps.Copy(all, tally.regions)
	}
	return slices.Sorted(maps.Keys(all))
}

// evidence returns the worst line, the first lines of the largest tallies, and the latest line if there is room.
func (t *total) evidence() []Evidence {
	const linesMax = 3
	order := make([]int, len(t.tallies))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int {
		isWorst := func(i int) int { return min(int(t.worst.took), 1) * oneIf(t.tallies[i].worst == t.worst) }
		isClear := func(i int) int { return oneIf(t.tallies[i].failure >= connectRefused) }
		return cmp.Or(isWorst(b)-isWorst(a), isClear(b)-isClear(a), cmp.Compare(t.tallies[b].count, t.tallies[a].count))
	})
	var evidence []Evidence
	add := func(i int, e *event) {
		if len(evidence) < linesMax && !slices.ContainsFunc(evidence, func(old Evidence) bool { return old.Text == e.text && (old.event == e || len(order) > 1) }) {
			evidence = append(evidence, Evidence{File: e.source.file.name, Line: e.line, At: e.at, Member: t.writers[i].name, Text: e.text, member: t.writers[i], event: e})
		}
	}
	for _, i := range order {
		add(i, t.tallies[i].worst)
	}
	add(order[0], t.tallies[order[0]].earliest)
	add(order[0], t.tallies[order[0]].latest)
	slices.SortStableFunc(evidence, func(a, b Evidence) int { return cmp.Compare(a.At, b.At) })
	return evidence
}
