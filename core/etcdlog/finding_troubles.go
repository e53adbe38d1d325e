package etcdlog

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"
)

// troubleKey keeps the troubles of TiKV's stores apart from those of PD.
type troubleKey struct {
	trouble trouble
	isTiKV  bool
}

// addUp adds the tallies of all members, by trouble: those that have passed, or the others.
func (f *finder) addUp(passed bool) {
	f.totals = map[troubleKey]*total{}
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
			Kind: descriptions[key.trouble].kind, Text: f.troubleText(key, t), Count: t.count, First: t.first, Last: t.last, Worst: t.worst.took,
			rank: f.troubleRank(key, t), advice: f.troubleAdvice(key), isUndecided: key.trouble == noLeader || key.trouble == clientErrors,
		}
		for _, m := range t.members {
			found.Members = append(found.Members, m.name)
		}
		if key.trouble == noLeader {
			found.Text = paragraph(found.Text, cmp.Or(f.slowDiskDuring(t.members[0].cluster, t.first, t.last), "These lines do not show why."))
		}
		if key.trouble == crash && f.particulars(crash, t) != "" {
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

func (f *finder) troubleText(key troubleKey, t *total) string {
	switch key.trouble {
	case slowDisk:
		return f.slowDiskText(t)
	case lateHeartbeats:
		return f.lateText(t)
	case unreachablePeer:
		return f.unreachableText(t)
	}
	var peers, subjects []string
	for _, tally := range t.tallies {
		if subjects = append(subjects, plainName([]byte(tally.subject))); tally.peer != 0 {
			peers = append(peers, f.nameOf(tally.peer))
		}
	}
	peers, subjects = distinct(peers), distinct(subjects)
	with := func(words string, names []string) string {
		if len(names) == 0 {
			return ""
		}
		return words + list(names)
	}
	connections := with(" on connections from ", subjects)
	if len(subjects) > 0 && strings.Contains(subjects[0], "://") {
		connections = with(" on connections to ", subjects)
	}
	if connections == "" {
		connections = with(" on connections to ", peers)
	}
	regions := ""
	if all := t.regions(); len(all) == 1 {
		regions = fmt.Sprintf(" in region %d", all[0])
	} else if len(all) > 1 {
		regions = " in " + counted(len(all), "region")
	}
	text := strings.NewReplacer(
		"{who}", t.who(), "{often}", f.clock.lines(t.count, t.first, t.last), "{peers}", list(peers), "{ to peers}", with(" to ", peers),
		"{, up to worst}", t.worstAfter(", up to "), "{ of up to worst}", t.worstAfter(" of up to "),
		"{ with peers}", with(" with ", peers), "{ for peers}", with(" for ", peers),
		"{ against peers}", with(" against ", peers), "{ from peers}", with(" from ", peers), "{ on connections}", connections,
		"{ at subjects}", with(" at ", subjects), "{ in regions}", regions,
		"{ stores}", cmp.Or(with(choose(len(subjects), " store ", " stores "), subjects), " another store"),
	).Replace(descriptions[key.trouble].says)
	if len(t.members) > 1 && strings.HasPrefix(descriptions[key.trouble].says, "{who}") {
		text = strings.Replace(text, t.who(), "Each of "+t.who(), 1)
	}
	if key.trouble == removal && len(peers) > 1 {
		text = strings.Replace(text, " was removed", " were removed", 1)
	}
	if len(f.findings) == 0 {
		text = strings.Replace(text, "There are also ", "There are ", 1)
	}
	if end := f.disarmed(key, t); end != nil {
		text += " The alarm was disarmed" + cmp.Or(f.clock.during(end.last, end.last), " afterwards") + "."
	}
	return paragraph(sentencef("%s", text), f.particulars(key.trouble, t))
}

var certificateDate = regexp.MustCompile(`is (after|before) (\d{4}-[\d:TZ+-]+)`)

// particulars is a sentence about what only some lines about a trouble show, or is empty.
func (f *finder) particulars(trouble trouble, t *total) string {
	switch trouble {
	case certificateExpired:
		if date := certificateDate.FindStringSubmatch(t.worst.text); date != nil && date[1] == "after" {
			return "It expired at " + date[2] + "."
		} else if date != nil {
			return "It is only valid from " + date[2] + " on, so a clock may be wrong."
		}
	case wrongCluster:
		peers := map[*member][]string{}
		for i, tally := range t.tallies {
			if tally.peer != 0 {
				peers[t.writers[i]] = distinct(append(peers[t.writers[i]], f.nameOf(tally.peer)))
			}
		}
		if odd := slices.DeleteFunc(slices.Clone(t.members), func(m *member) bool { return len(peers[m]) < 2 }); len(odd) == 1 {
			return sentencef("%s differs from several others, so it is probably the one.", odd[0].called)
		}
	case crash:
		return f.slowDiskDuring(t.members[0].cluster, t.last, t.last)
	}
	return ""
}

// worstAfter returns words and the longest duration, if the lines have one.
func (t *total) worstAfter(words string) string {
	if t.worst.took == 0 {
		return ""
	}
	return words + rounded(t.worst.took)
}

// slowDiskDuring is a sentence about slow syncs that may explain why there was no leader at a time, or is empty.
func (f *finder) slowDiskDuring(c *cluster, first, last int64) string {
	t := cmp.Or(f.totals[troubleKey{trouble: slowDisk}], &total{})
	for i, tally := range t.tallies {
		if e := tally.sampleIn(first-10*second, last); e != nil && t.writers[i].mayBeIn(c) {
			return "A likely cause is the disk of " + t.writers[i].called + ", whose syncs were slow at that time."
		}
	}
	return ""
}

// againstTimeout compares a wait with the election timeout.
func (f *finder) againstTimeout(worst time.Duration) string {
	timeout := "the election timeout of " + rounded(f.timeout)
	if f.timeout == 0 {
		timeout = "the default election timeout of " + rounded(f.electionTimeout())
	}
	if worst > f.electionTimeout() {
		return ", which is more than " + timeout + ". A leader that stalls for so long can lose its leadership."
	}
	return ", which is within " + timeout + "."
}

func (f *finder) slowDiskText(t *total) string {
	text := sentencef("%s had %s%s.", t.who(), counted(t.count, "slow sync")+choose(len(t.members), " of its disk", " of their disks"), f.clock.during(t.first, t.last))
	if t.worst.took == 0 {
		return text
	}
	return text + t.worstAfter(choose(t.count, " It took ", " The worst"+t.worstOn()+" took ")) + f.againstTimeout(t.worst.took)
}

func (f *finder) lateText(t *total) string {
	text := sentencef("%s sent %s late as leader%s", t.who(), counted(t.count, "heartbeat"), f.clock.during(t.first, t.last))
	if t.worst.took == 0 {
		return text + "."
	}
	return text + t.worstAfter(choose(t.count, ", by ", ", by up to ")) + f.againstTimeout(t.worst.took)
}

func (f *finder) unreachableText(t *total) string {
	best := map[string]*tally{}
	for _, tally := range t.tallies {
		name := cmp.Or(plainName([]byte(tally.subject)), "another member")
		if tally.peer != 0 {
			name = f.nameOf(tally.peer)
		}
		if best[name] == nil || tally.isClearerThan(best[name]) {
			best[name] = tally
		}
	}
	names := slices.Sorted(maps.Keys(best))
	var clauses []string
	for _, name := range names {
		if failure := best[name].failure; failure != otherFailure && len(clauses) < listedMax {
			clauses = append(clauses, choose(len(names), "It", name)+" "+failureWords[failure][0])
		}
	}
	text := sentencef("%s could not reach %s%s.", t.who(), list(names), f.clock.lines(t.count, t.first, t.last))
	if len(clauses) > 0 {
		text += " " + strings.Join(clauses, "; ") + "."
	}
	return text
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

func (t *total) who() string {
	var names []string
	for _, m := range t.members {
		names = append(names, m.called)
	}
	return list(distinct(names))
}

// worstOn says whose the worst line is, if that is not obvious.
func (t *total) worstOn() string {
	if len(t.members) == 1 {
		return ""
	}
	return ", on " + t.writers[slices.IndexFunc(t.tallies, func(tally *tally) bool { return tally.worst == t.worst })].called + ","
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
