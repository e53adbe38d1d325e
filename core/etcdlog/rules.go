package etcdlog

import (
	"slices"
)

// Cause is why a leader lost its leadership.
type Cause string

// The causes.
const (
	Killed      Cause = "killed"      // The process ended without an orderly stop.
	Stopped     Cause = "stopped"     // It ended in an orderly way.
	Transferred Cause = "transferred" // It handed over leadership and kept running.
	Removed     Cause = "removed"     // It was taken out of the membership.
	Frozen      Cause = "frozen"      // It was paused or had no CPU.
	Disk        Cause = "disk"        // Its writes stalled.
	Network     Cause = "network"     // A majority was running but could not reach it in time.
	QuorumLost  Cause = "quorum_lost" // Fewer than a majority were running.
	Disturbed   Cause = "disturbed"   // A returning member's higher term made it step down.
	Unknown     Cause = "unknown"
)

// diagnosis is what a rule says about a change.
type diagnosis struct {
	causes   []Cause
	reason   phrase // continues a sentence about the old leader
	evidence []*event
	// since is when the leader could no longer serve, or 0 if that must be estimated.
	since int64
}

type rule struct {
	name    string
	applies func(*situation) *diagnosis
	// needsLog means that the diagnosis is only certain if the old leader's log covers the change, and rules out other causes.
	needsLog bool
}

// rules are tried in this order, and the first one that applies gives the diagnosis. They follow from what etcd does:
//
//   - A member that is told to stop hands over its leadership first. MsgTimeoutNow makes a follower campaign at once.
//     That follower asks for votes at once, without asking in advance (pre-vote).
//   - When a process ends, the system closes its connections, and the others notice at once. When it is paused, they stay open.
//   - A process that is paused during a write reports a slow write afterwards. So a slow write proves a slow disk only if the process ran.
//   - A leader that hears no majority for an election timeout steps down by itself. A paused one cannot.
//   - Raft runs in one goroutine, disk writes and sending in another. While a write hangs, the leader still answers vote requests
//     ("lease is not expired") but sends no heartbeats.
//   - A member that has campaigned alone comes back with a higher term. A healthy leader learns of it from a response, and steps down.
//
//raftplay:untranslated
var rules = []rule{
	{"the leader was removed from the cluster", wasRemoved, false},
	{"the leader was told to stop", wasStopped, false},
	{"the leader handed over its leadership", handedOver, false},
	{"a member voted without having been asked in advance", votedAtOnce, false},
	{"the leader's process has ended", hasEnded, false},
	{"a majority was not running", lostQuorum, false},
	{"a write of the leader took too long", wroteSlowly, true},
	{"a response had a higher term", wasDisturbed, true},
	{"a member whose log is far behind had a higher term", wasChallenged, false},
	{"the leader ran but heard no majority", heardNobody, false},
	{"the leader reacted late", reactedLate, true},
	{"the leader was late with its heartbeats", sentLate, true},
	{"the leader answered vote requests but sent no heartbeats", sentNothing, true},
	{"nothing is known about the leader", leaderIsSilent, false},
}

func wasRemoved(s *situation) *diagnosis {
	for _, e := range s.since(s.events, s.old.at) {
		if e.at > s.at {
			break
		}
		if e.kind == removed && e.peer == s.from.id {
			return &diagnosis{[]Cause{Removed}, say("had been removed from the cluster"), []*event{e}, e.at}
		}
	}
	for _, t := range s.removals {
		if (t.peer == s.from.id || t.trouble == removedMember && t.member == s.from.id) && t.first > s.old.at && t.first <= s.at {
			return &diagnosis{[]Cause{Removed}, say("had been removed from the cluster"), []*event{t.earliest}, t.first}
		}
	}
	return nil
}

func wasStopped(s *situation) *diagnosis {
	var stop *event
	for _, e := range s.since(s.from.events, s.old.at-60*s.timeout) { // it may have been elected while it was stopping
		if e.at > s.at {
			break
		}
		switch {
		case (e.kind == started || e.kind == missing) && e.at < s.old.at:
			stop = nil
		case (e.kind == signaled || e.kind == closed) && stop == nil:
			stop = e
		}
	}
	if stop == nil {
		return nil
	}
	return &diagnosis{[]Cause{Stopped}, say("was told to stop"), []*event{stop, s.first(transferring)}, max(stop.at, s.old.at)}
}

func handedOver(s *situation) *diagnosis {
	var order *event
	heir, at := uint64(0), s.at
	if s.next != nil {
		heir = s.next.leader
	} else if e := s.first(higherTerm); e != nil && e.isVote() {
		heir, at = e.peer, e.at
	}
	for _, e := range s.since(s.events, max(s.old.at, at-10*s.timeout)) {
		if e.at > s.at {
			break
		}
		if e.kind == transferring && e.member == s.from.id && e.peer == heir || e.kind == toldToCampaign && e.member == heir {
			order = e
			break
		}
	}
	if order == nil {
		return nil
	}
	return s.handedOver(order)
}

func (s *situation) handedOver(order *event) *diagnosis {
	if s.program == tikv {
		return &diagnosis{[]Cause{Transferred}, say("had been asked to hand over its leadership"), []*event{order}, order.at}
	}
	// Without the line about the signal, the end of the process may still be in its log.
	for _, e := range s.since(s.from.events, order.at+1) {
		if e.at > s.at+5*s.timeout || e.kind == signaled {
			break
		}
		if e.kind == closed || e.kind == disconnected && e.failure == localStop {
			return &diagnosis{[]Cause{Stopped}, say("was told to stop, and handed over its leadership first"), []*event{order, e}, order.at}
		}
	}
	// Without the old leader's log, its connections tell whether it went on running.
	if s.from.first == 0 || s.from.first > order.at || s.from.last < order.at+s.timeout {
		if gone := s.disconnected(s.from.id, s.at+5*s.timeout); gone != nil && gone.at > order.at {
			return &diagnosis{[]Cause{Stopped}, say("handed over its leadership and then ended its connections, as etcd does when it is told to stop"),
				[]*event{order, gone}, order.at}
		}
	}
	// A member that is told to stop logs that before it hands over, unless its log has been filtered: then its starts are missing, too.
	isStarted := func(source *source) bool { return source.starts > 0 }
	isRestarted := slices.ContainsFunc(s.since(s.from.events, order.at), func(e *event) bool {
		return e.kind == restored && e.at < order.at+60*s.timeout
	})
	if !s.logsConnections || s.from.hasGap(s.lastContact(), s.at+s.timeout) || isRestarted && !slices.ContainsFunc(s.from.sources, isStarted) ||
		(s.from.first == 0 || s.from.first > order.at-s.timeout || s.from.last < order.at) && !s.outlasts(order) {
		return &diagnosis{[]Cause{Transferred, Stopped}, say("had handed over to another member, because it was asked to or was told to stop"), []*event{order}, order.at}
	}
	return &diagnosis{[]Cause{Transferred}, say("had been asked to hand over its leadership, and kept running"), []*event{order}, order.at}
}

// outlasts reports whether a line's log goes on for long enough to show that a member has stopped soon after it.
func (s *situation) outlasts(e *event) bool { return s.members[e.member].last > e.at+s.timeout/2 }

// votedAtOnce recognises a transfer in the log of a member that only voted.
func votedAtOnce(s *situation) *diagnosis {
	if s.next == nil || s.next.leader == s.from.id || s.logged(s.from.id) || s.logged(s.next.leader) {
		return nil
	}
	var vote *event
	for _, e := range s.since(s.events, s.old.at+1) {
		if e.at > s.at {
			break
		}
		if e.member == s.next.leader && e.kind == becamePre {
			return nil
		}
		if e.peer == s.next.leader && (e.kind == granted || e.kind == refused || e.kind == ignored) {
			if e.preVote {
				return nil
			}
			vote = e
		}
	}
	if vote == nil || !s.preVote || s.members[vote.member].first > vote.at-s.timeout/2 {
		return nil
	}
	return s.handedOver(vote)
}

func hasEnded(s *situation) *diagnosis {
	gone, sign := s.down(s.from.id, s.at)
	if gone == nil && (sign == nil || sign.kind != started && sign.kind != crashed) {
		return nil
	}
	f := &diagnosis{[]Cause{Killed}, say("had crashed or been killed: its process ended without an orderly stop"), []*event{gone, sign}, 0}
	if gone != nil {
		f.since = gone.at
	}
	// Without the end of its log, only its connections can tell: a process that is told to stop ends them in order.
	isEndLogged := s.logged(s.from.id) || sign != nil && s.from.first != 0 && s.from.first <= s.lastContact()
	if gone != nil && gone.failure == endedInOrder || !isEndLogged && (gone == nil || gone.failure != endedAbruptly) {
		f.causes, f.reason = []Cause{Stopped, Killed}, say("had ended, and no log shows how: it was told to stop, or its process was killed")
	}
	// The line about a signal may have been filtered out, or the log cut before it.
	if f.causes[0] == Killed && (sign == nil && gone.failure == otherFailure || sign != nil && sign.kind != crashed && !s.logsConnections && len(s.members) > 1) {
		f.causes, f.reason = []Cause{Killed, Stopped}, say("had ended, and no line shows how: its process was killed, or it was told to stop")
	}
	if sign == nil && gone.failure == wasReset && !s.refusedConnections(s.from.id) {
		f.causes, f.reason = []Cause{Killed, Network}, say("had lost its connections at once: its process had ended, or a device had cut them")
	}
	return f
}

func lostQuorum(s *situation) *diagnosis {
	at := s.lastContact()
	down := s.first(steppedDown)
	if down != nil {
		at = down.at
	}
	var evidence []*event
	var missing []phrase
	since, proven, reset := int64(0), true, false
	for _, m := range s.sorted() {
		if m.id == s.from.id {
			continue
		}
		gone, sign := s.down(m.id, at)
		if gone == nil && sign == nil {
			continue
		}
		missing = append(missing, m.phrase())
		if sign == nil && (len(m.events) == 0 || m.first > at || m.hasGap(gone.at, s.at)) && !s.refusedConnections(m.id) {
			proven, reset = false, reset || gone.failure == wasReset
		}
		evidence = append(evidence, gone, sign)
		if gone != nil {
			since = max(since, gone.at)
		}
	}
	if len(missing) == 0 || s.voters-len(missing) > s.voters/2 {
		return nil
	}
	f := &diagnosis{[]Cause{QuorumLost}, plural{
		"could not lead without a majority: {members} was not running", "could not lead without a majority: {members} were not running",
	}.of(len(missing), list(missing)),
		append(evidence, down), since}
	switch {
	case !s.logged(s.from.id): // it may have had other troubles as well
		f.causes = append(f.causes, Unknown)
	case !proven:
		f.causes = []Cause{QuorumLost, Network}
		if reset {
			f.causes = []Cause{Network, QuorumLost}
		}
		f.reason = say("had lost its connections to {members}: they were not running, or the network was interrupted", list(missing))
	}
	return f
}

func wroteSlowly(s *situation) *diagnosis {
	begin, lostAt := s.lastContact(), s.at
	if e := s.first(higherTerm, steppedDown); e != nil {
		lostAt = min(lostAt, e.at)
	}
	slow := map[uint64]*event{} // the longest write of each member that had begun before
	for _, e := range s.since(s.slowSyncs, begin-s.timeout) {
		if e.at > s.at+aftermath {
			break
		}
		if e.kind == slowSync && e.at-e.took.Microseconds() <= lostAt && (slow[e.member] == nil || e.took > slow[e.member].took) {
			slow[e.member] = e
		}
	}
	if e := slow[s.from.id]; e != nil && !s.silentDuring(e) {
		if s.noticed == nil || s.from.hasGap(s.lastContact(), s.at) { // no log shows whether it reacted
			return &diagnosis{[]Cause{Disk, Frozen}, say("had waited {duration} for its disk, unless the whole process was frozen", rounded(e.took)), []*event{e, s.first(higherTerm)}, 0}
		}
		return &diagnosis{[]Cause{Disk}, say("had waited {duration} for its disk", rounded(e.took)), []*event{e, s.first(lateBeat), s.first(higherTerm)}, s.steppedDownAt()}
	}
	if len(slow) > s.voters/2 {
		f := &diagnosis{[]Cause{Disk}, say("got no answers in time, because the disks of a majority were slow"), nil, s.steppedDownAt()}
		for _, m := range s.sorted() {
			f.evidence = append(f.evidence, slow[m.id])
		}
		return f
	}
	// A write that began before the change and ended long after it.
	down := s.first(higherTerm, steppedDown)
	for _, e := range s.since(s.from.events, s.at) {
		if down == nil || e.at > s.at+aftermath {
			break
		}
		if e.kind == staleWrite && e.at > down.at+s.timeout/4 {
			return &diagnosis{[]Cause{Disk}, say("could not finish a write to its disk until {duration} after it had lost its leadership", rounded(duration(e.at-down.at))),
				[]*event{s.first(ignored), down, e}, 0}
		}
	}
	return nil
}

// silentDuring reports whether the old leader did not even react to vote requests during a slow write. Then the whole process stood still,
// not only the write.
func (s *situation) silentDuring(slow *event) bool {
	if s.noticed == nil || s.noticed.at < slow.at-slow.took.Microseconds() || s.noticed.at > slow.at-s.timeout/4 {
		return false
	}
	return !slices.ContainsFunc(s.since(s.from.events, s.noticed.at), func(e *event) bool { return e.at < slow.at-s.timeout/20 })
}

// steppedDownAt returns when a leader that was still heard learned of a higher term, or 0.
func (s *situation) steppedDownAt() int64 {
	if e := s.first(higherTerm); e != nil && e.isResponse() && e.at <= s.at {
		return e.at
	}
	return 0
}

func wasDisturbed(s *situation) *diagnosis {
	e := s.first(higherTerm)
	if e == nil || !e.isResponse() || e.at > s.at {
		return nil
	}
	if beat := s.veryLateBeat(); beat != nil {
		return nil // it was not healthy
	}
	for _, vote := range s.since(s.events, max(s.old.at+1, e.at-2*s.timeout)) {
		if vote.at <= e.at && vote.kind == granted && vote.peer == e.peer && vote.member != s.from.id {
			return nil // others had lost the leader, too
		}
	}
	return &diagnosis{[]Cause{Disturbed}, say("stepped down although it was healthy: {member} had campaigned alone and had the higher term {term}", s.members[e.peer], e.term),
		[]*event{e}, e.at}
}

func wasChallenged(s *situation) *diagnosis {
	const farEntries = 1000 // A leader has a few entries that others do not have yet.
	e, vote := s.first(higherTerm), s.first(refused)
	if e == nil || vote == nil || !vote.isBehind() || !e.isVote() || vote.peer != e.peer || vote.term != e.term || e.at > s.at || s.veryLateBeat() != nil ||
		vote.lastLog[0] >= e.before && vote.lastLog[1]+farEntries > vote.ownLog[1] || s.next != nil && s.next.leader == e.peer {
		return nil
	}
	reason := say("was disturbed: {member}, whose log is far behind ({comparison}), came with a higher term, {term}, which makes even a healthy leader step down",
		s.members[e.peer], vote.behind(), e.term)
	return &diagnosis{[]Cause{Disturbed}, reason, []*event{e, vote}, e.at}
}

func heardNobody(s *situation) *diagnosis {
	e := s.first(steppedDown)
	if e == nil {
		return nil
	}
	if beat := s.veryLateBeat(); beat != nil {
		return &diagnosis{[]Cause{Frozen, Network}, say("heard no majority in time, and had itself been {duration} late with a heartbeat", rounded(beat.took)),
			[]*event{beat, e}, 0}
	}
	if !s.logged(s.from.id) || s.from.first > e.at-2*s.timeout { // Its connections would have shown whether the others had ended.
		return &diagnosis{[]Cause{Network, QuorumLost}, say("was running but could not reach a majority: the others were cut off, or not running"), []*event{e}, 0}
	}
	return &diagnosis{[]Cause{Network}, say("was running but could not reach a majority"), []*event{e}, 0}
}

func sentNothing(s *situation) *diagnosis {
	e := s.first(ignored)
	if e == nil || e.at > s.at+s.timeout/10 || s.noticed == nil || e.at < s.noticed.at-s.timeout/10 {
		return nil
	}
	// A disk that was slow for so long usually leaves a line about it.
	return &diagnosis{[]Cause{Network, Disk}, say("was running and heard the others, but its heartbeats did not arrive: the network lost what it sent, or its disk had stalled"),
		[]*event{e, s.first(higherTerm)}, 0}
}

func reactedLate(s *situation) *diagnosis {
	var late *event
	for _, e := range s.reaction {
		if s.noticed != nil && e.at >= s.noticed.at {
			late = e
			break
		}
	}
	if late == nil || late.at <= s.at+s.timeout/10 || s.from.first > s.noticed.at {
		return nil
	}
	beat := s.veryLateBeat()
	silent := duration(late.at - s.noticed.at)
	f := &diagnosis{[]Cause{Frozen}, say("had been frozen for at least {duration} without losing its connections: its process was paused or had no CPU", rounded(silent)),
		[]*event{late, beat, s.first(higherTerm)}, 0}
	if beat != nil && beat.at-beat.took.Microseconds() < s.noticed.at {
		f.since = beat.at - beat.took.Microseconds() // the heartbeat was due then
	}
	if i := slices.IndexFunc(s.since(s.from.events, late.at), func(e *event) bool {
		return e.kind == slowSync && e.at < late.at+s.timeout && e.at-e.took.Microseconds() < s.noticed.at
	}); i >= 0 {
		// A disk that has the logs as well can stop the whole process.
		f.causes = []Cause{Frozen, Disk}
		f.reason = say("had been frozen for at least {duration}: its process was paused or had no CPU, or it waited for its disk", rounded(silent))
		f.evidence = append(f.evidence, s.since(s.from.events, late.at)[i])
	} else if beat == nil && (late.at-s.lastContact() < 5*s.timeout/2 || !s.logsConnections || s.from.hasGap(s.lastContact(), late.at)) {
		// A running leader would have stepped down after two timeouts without answers, and a complete log would show that.
		f.causes = []Cause{Frozen, Network}
		f.reason = say("did not react for at least {duration}: its process was paused or had no CPU, or the network was interrupted", rounded(silent))
	}
	return f
}

// veryLateBeat returns the line about a heartbeat that was so late that followers may have campaigned, or nil.
func (s *situation) veryLateBeat() *event {
	for _, e := range s.reaction {
		if e.kind == lateBeat && e.took.Microseconds() > s.timeout/2 {
			return e
		}
	}
	return nil
}

func sentLate(s *situation) *diagnosis {
	e := s.veryLateBeat()
	if e == nil {
		return nil
	}
	return &diagnosis{[]Cause{Frozen, Disk}, say("had been {duration} late with a heartbeat: it had no CPU, or its disk was slow", rounded(e.took)), []*event{e, s.first(higherTerm)}, e.at - e.took.Microseconds()}
}

func leaderIsSilent(s *situation) *diagnosis {
	if !s.observed() || s.noticed == nil || !s.sawTimeout() {
		return nil
	}
	if gone := s.disconnected(s.from.id, s.at+10*s.timeout); gone != nil {
		if !gone.failure.isSilence() {
			return nil
		}
		return &diagnosis{[]Cause{Network, Frozen}, say("did not answer any more: the network was interrupted, or the whole machine stood still"), []*event{gone}, 0}
	}
	if e := s.first(higherTerm, lost, found); !s.logsConnections && e != nil && s.first(started, restored) == nil {
		return &diagnosis{[]Cause{Network, Disk, Frozen},
			say("was running, but was not heard any more: the network lost what it sent, or its disk or its process had stalled"), []*event{e}, 0}
	}
	if !s.logsConnections {
		return &diagnosis{[]Cause{Killed, Frozen, Network, Disk},
			say("was not heard any more: its process had ended or stood still, or the network was interrupted"), nil, 0}
	}
	f := &diagnosis{[]Cause{Disk, Frozen, Network}, say("sent no heartbeats any more, although its connections stayed open: its disk or its process had stalled, or the network lost what it sent"), nil, 0}
	if !s.preVote && (s.next == nil || !s.logged(s.next.leader)) { // an election looks like a transfer then
		f.causes, f.reason = []Cause{Unknown}, say("had lost its leadership without losing its connections")
	}
	return f
}
