package cause

import (
	"cmp"
	"maps"
	"slices"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

func wasRemoved(s *situation) *diagnosis {
	line := lists.Find(s.during, func(line *fact.Fact) bool { return line.Kind == wording.Removed && line.Peer == s.from.ID })
	for _, t := range s.removals {
		isAboutLeader := t.Peer == s.from.ID || t.Trouble == trouble.RemovedMember && t.Member == s.from.ID
		if isAboutLeader && t.First > s.old.At && t.First <= s.at {
			line = cmp.Or(line, t.Earliest)
		}
	}
	if line == nil {
		return nil
	}
	return because(phrase.Say("had been removed from the cluster"), trouble.Removed).beganWith(line)
}

func wasStopped(s *situation) *diagnosis {
	var stop *fact.Fact
	for _, line := range s.between(s.from.Facts, s.old.At-60*s.Timeout, s.at) { // It may have been elected while it was stopping.
		if line.Is(wording.Started, wording.Missing) && line.At < s.old.At {
			stop = nil
		} else if line.Is(wording.Signaled, wording.Closed) {
			stop = cmp.Or(stop, line)
		}
	}
	if stop == nil || s.old.End != nil && s.old.End.At < stop.At-s.Timeout {
		return nil
	}
	// etcd also closes after an error of its own.
	reason := phrase.Say("was told to stop").If(stop.Kind == wording.Signaled).Or(phrase.Say("had shut down"))
	return because(reason, trouble.Stopped).beganWith(stop).shownBy(s.old.Handover)
}

// votedAtOnce: with pre-vote, only the member that a leader has asked skips it. A lost pre-vote would show as a lost connection.
func votedAtOnce(s *situation) *diagnosis {
	vote := s.challenge().Stood
	if !s.LogsConnections || !s.PreVote || vote == nil || s.logged(s.from) {
		return nil
	}
	wasAsked := slices.ContainsFunc(s.during, func(line *fact.Fact) bool { return line.PreVote && line.At > s.old.At })
	if wasAsked || !s.isDirect || vote.Peer != s.next.Leader || !s.Members[vote.Member].Covers(vote.At-s.Timeout/2, vote.At) {
		return nil
	}
	return s.whyHandedOver(vote).beganWith(vote)
}

// whyHandedOver: etcd also hands over its leadership when it is told to stop.
func (s *situation) whyHandedOver(order *fact.Fact) *diagnosis {
	if s.Program == trouble.TiKV {
		return because(phrase.Say("had been asked to hand over its leadership"), trouble.Transferred)
	}
	if line := lists.Find(s.between(s.from.Facts, order.At+1, s.at+5*s.Timeout), isShutdown); line != nil && line.Kind != wording.Signaled {
		return because(phrase.Say("was shutting down, and handed over its leadership first"), trouble.Stopped).shownBy(line)
	}
	if gone := s.disconnected(s.from, s.at+5*s.Timeout); gone != nil && gone.At > order.At && !s.from.Covers(order.At, order.At+s.Timeout) {
		return because(phrase.Say("handed over its leadership and closed its connections, as when it is told to stop"), trouble.Stopped).shownBy(gone)
	}
	if !s.wouldShowStop(order) {
		return because(phrase.Say("had handed over its leadership, because it was asked to or was told to stop"), trouble.Transferred, trouble.Stopped)
	}
	return because(phrase.Say("had been asked to hand over its leadership, and kept running"), trouble.Transferred)
}

// wouldShowStop reports whether the logs would have the signal before a handover, or the end of the connections after it.
func (s *situation) wouldShowStop(order *fact.Fact) bool {
	isFiltered := account.First(s.between(s.from.Facts, order.At, order.At+60*s.Timeout), wording.Started, wording.Restored).Is(wording.Restored)
	if !s.LogsConnections || isFiltered || s.from.HasGap(s.lastContact(), s.at+s.Timeout) {
		return false
	}
	return s.from.Covers(order.At-s.Timeout, order.At) || s.Members[order.Member].Covers(order.At, order.At+s.Timeout/2)
}

// hasEnded: when a process ends, the system closes its connections, and the others notice at once. An orderly stop ends them with EOF.
func hasEnded(s *situation) *diagnosis {
	gone, sign := s.down(s.from, s.at)
	if gone == nil && sign == nil {
		return nil
	}
	failure := cmp.Or(gone, &fact.Fact{}).Failure
	isEndLogged := s.logged(s.from) || sign.Is(wording.Crashed)
	mayBeFiltered := sign.Is(wording.Started) && !s.LogsConnections && len(s.Members) > 1
	unclear := phrase.Say("had ended, and no line shows how: it was killed, or told to stop")
	d := because(phrase.Say("had crashed or been killed: its process ended without an orderly stop"), trouble.Killed)
	switch {
	case sign == nil && failure == trouble.WasReset && !s.refusesConnections(s.from, s.lastContact()):
		d = because(phrase.Say("had lost its connections at once: its process had ended, or a device had cut them"), trouble.Killed, trouble.Network)
	case failure == trouble.EndedInOrder || !isEndLogged && failure != trouble.EndedAbruptly:
		d = because(unclear, trouble.Stopped, trouble.Killed)
	case sign == nil && failure == trouble.OtherFailure || mayBeFiltered:
		d = because(unclear, trouble.Killed, trouble.Stopped)
	}
	return d.beganWith(gone).shownBy(sign)
}

func lostQuorum(s *situation) *diagnosis {
	at, d := s.lastContact(), &diagnosis{causes: []trouble.Cause{trouble.QuorumLost}}
	if s.old.End.Is(wording.SteppedDown) {
		at, d = s.old.End.At, d.shownBy(s.old.End)
	}
	var down []phrase.Phrase
	var doubt *fact.Fact // A connection also ends when the network fails.
	for _, m := range s.members {
		gone, sign := s.down(m, at)
		if m == s.from || gone == nil && sign == nil {
			continue
		}
		if down, d = append(down, m.Phrase()), d.shownBy(gone, sign); gone != nil {
			d.since = max(d.since, gone.At)
		}
		if sign == nil && !s.refusesConnections(m, s.lastContact()) {
			doubt = gone
		}
	}
	if len(down) == 0 || s.Voters-len(down) > s.Voters/2 {
		return nil
	}
	d.reason = phrase.Plural{"had lost its majority: {members} was not running", "had lost its majority: {members} were not running"}.Of(len(down), prose.List(down))
	if doubt != nil {
		d.reason = phrase.Say("had lost its connections to {members}: they were not running, or the network was interrupted", prose.List(down))
		if d.causes = append(d.causes, trouble.Network); doubt.Failure == trouble.WasReset {
			slices.Reverse(d.causes)
		}
	}
	return d.certainIf(s.logged(s.from))
}

// sawBeginning reports whether the old leader's log begins before its trouble, so that it would show any other cause.
func (s *situation) sawBeginning() bool {
	isOnlyWitness := s.noticed != nil && s.noticed.Member == s.from.ID && s.next != nil && s.isSeenLater()
	return s.logged(s.from) && !isOnlyWitness
}

// endedAt returns when the old leadership was over at the latest.
func (s *situation) endedAt() int64 { return min(s.at, cmp.Or(s.old.End, &fact.Fact{At: s.at}).At) }

// wroteSlowly: a process that is paused during a write also reports a slow one. So that proves a slow disk only if the process ran.
func wroteSlowly(s *situation) *diagnosis {
	var slow map[uint64]*fact.Fact // the longest write of each member that had begun before
	for _, line := range s.between(s.slowSyncs, s.lastContact()-s.Timeout, s.at+reactionMicrosMax) {
		if line.Began() <= s.endedAt() && (slow[line.Member] == nil || line.Took > slow[line.Member].Took) {
			slow = fact.Put(slow, line.Member, line)
		}
	}
	var d *diagnosis
	switch own := slow[s.from.ID]; {
	case own != nil && (s.noticed == nil || s.from.HasGap(s.lastContact(), s.at)):
		d = because(phrase.Say("had waited {duration} for its disk, unless the whole process was frozen", logtime.Rounded(own.Took)),
			trouble.Disk, trouble.Frozen).shownBy(own)
	case own != nil && !s.stoodStill(own):
		d = because(phrase.Say("had waited {duration} for its disk", logtime.Rounded(own.Took)), trouble.Disk).shownBy(own)
	case len(slow) > s.Voters/2:
		d = because(phrase.Say("got no answers in time, because the disks of a majority were slow"), trouble.Disk)
		d.evidence = slices.Collect(maps.Values(slow))
	default:
		return nil
	}
	if end := s.old.End; end != nil && end.IsResponse() && end.At <= s.at { // It was heard until then.
		d.since = end.At
	}
	return d.shownBy(s.old.End).certainIf(s.sawBeginning())
}

// stoodStill reports whether the old leader did not even react to requests for votes during a slow write.
func (s *situation) stoodStill(write *fact.Fact) bool {
	at := s.noticed.At
	return at >= write.Began() && at <= write.At-s.Timeout/4 && len(s.between(s.from.Facts, at, write.At-s.Timeout/20)) == 0
}

// finishedWriteLate: raft reports a write that ends after its term.
func finishedWriteLate(s *situation) *diagnosis {
	end := s.old.End
	if !end.Is(wording.HigherTerm, wording.SteppedDown) {
		return nil
	}
	write := account.First(s.between(s.from.Facts, end.At, end.At+reactionMicrosMax), wording.StaleWrite, wording.BecameLeader, wording.Campaigned)
	if !write.Is(wording.StaleWrite) || write.At <= end.At+s.Timeout/4 || !s.LogsConnections {
		return nil
	}
	reason := phrase.Say("was waiting for its disk: a write from its time as leader ended only {duration} after it had stepped down", logtime.Span(write.At-end.At))
	return because(reason, trouble.Disk).shownBy(account.First(s.reaction, wording.Ignored), end, write).certainIf(s.sawBeginning())
}

// reactedLate: a paused process keeps its connections, and gets the requests for votes when it wakes up.
func reactedLate(s *situation) *diagnosis {
	late, beat := lists.Find(s.reaction, func(line *fact.Fact) bool { return line.At >= s.noticedAt() }), s.veryLateBeat()
	if s.noticed == nil || late == nil || late.At <= min(s.at, s.noticed.At+2*s.Timeout)+s.Timeout/10 || s.from.First > s.noticed.At {
		return nil
	}
	silence := logtime.Span(late.At - s.noticed.At)
	write := lists.Find(s.between(s.from.Facts, late.At, late.At+s.Timeout), func(line *fact.Fact) bool {
		return line.Kind == wording.SlowSync && line.Began() < s.noticed.At
	})
	d := because(phrase.Say("had been frozen for at least {duration}: its process was paused or had no CPU", silence), trouble.Frozen)
	switch {
	case write != nil: // A disk that has the logs as well can stop the whole process.
		d = because(phrase.Say("had been frozen for at least {duration}: it was paused, had no CPU, or waited for its disk", silence), trouble.Frozen, trouble.Disk)
	case beat != nil:
	case !s.LogsConnections || s.from.HasGap(s.lastContact(), late.At):
		return nil
	case late.At-s.lastContact() < 5*s.Timeout/2: // A running leader steps down after two timeouts.
		d = because(phrase.Say("did not react for at least {duration}: it was paused, had no CPU, or was cut off", silence), trouble.Frozen, trouble.Network)
	}
	if beat != nil && beat.Began() < s.noticed.At {
		d.since = beat.Began()
	}
	return d.shownBy(late, beat, write, s.old.End).certainIf(s.sawBeginning())
}

// veryLateBeat returns the line about a heartbeat that was so late that followers may have campaigned, or nil.
func (s *situation) veryLateBeat() *fact.Fact {
	return lists.Find(s.reaction, func(e *fact.Fact) bool { return e.Is(wording.LateBeat) && e.Took.Microseconds() > s.Timeout/2 })
}

func sentLate(s *situation) *diagnosis {
	beat := s.veryLateBeat()
	if beat == nil {
		return nil
	}
	d := because(phrase.Say("had been {duration} late with a heartbeat: it had no CPU, or its disk was slow", logtime.Rounded(beat.Took)), trouble.Frozen, trouble.Disk)
	d.since = beat.Began()
	return d.shownBy(beat, s.old.End).certainIf(s.sawBeginning())
}

// sentNothing: raft runs in one goroutine, writes and sending in another. While a write hangs, the leader still gets requests for votes,
// but sends no heartbeats. A disk that was slow for so long usually leaves a line about it.
func sentNothing(s *situation) *diagnosis {
	request := account.First(account.Between(s.reaction, s.noticedAt()-s.Timeout/10, s.at+s.Timeout/10), wording.Ignored)
	if request == nil || s.noticed == nil || s.noticed.Member == s.from.ID || !s.LogsConnections {
		return nil
	}
	reason := phrase.Say("heard the others, but was not heard: the network lost what it sent, or its disk had stalled")
	return because(reason, trouble.Network, trouble.Disk).shownBy(request, s.old.End).certainIf(s.sawBeginning())
}

// fellSilent: the followers' connections to the leader did not end, so neither did its process.
func fellSilent(s *situation) *diagnosis {
	if !s.LogsConnections || !s.observed() || s.challenge().TimedOut == nil {
		return nil
	}
	switch gone := s.disconnected(s.from, s.at+10*s.Timeout); {
	case gone == nil:
		return because(phrase.Say("fell silent, although its connections stayed open: its disk or process had stalled, or the network failed"),
			trouble.Disk, trouble.Frozen, trouble.Network)
	case gone.Failure.IsSilence():
		return because(phrase.Say("did not answer any more: the network was interrupted, or the whole machine stood still"), trouble.Network, trouble.Frozen).shownBy(gone)
	}
	return nil
}

// TiKV logs less than etcd: nothing about heartbeats, and processes and connections only by store.

func storeEnded(s *situation) *diagnosis {
	line := account.First(s.between(cmp.Or(s.from.Store, s.from).Facts, s.old.At, s.from.Last), wording.Signaled, wording.Crashed, wording.Started)
	switch {
	case line == nil || line.Began() > s.at || s.old.End != nil && s.old.End.At < line.At:
		return nil
	case line.Kind == wording.Signaled:
		return because(phrase.Say("was on a store that was told to stop"), trouble.Stopped).beganWith(line)
	case line.Kind == wording.Crashed:
		return because(phrase.Say("was on a store that had crashed"), trouble.Killed).beganWith(line)
	}
	return because(phrase.Say("was on a store whose process had ended, and no line shows an orderly stop"), trouble.Killed, trouble.Stopped).shownBy(line)
}

func storeStalled(s *situation) *diagnosis {
	stall := lists.Find(s.between(cmp.Or(s.from.Store, s.from).Facts, s.endedAt()-s.Timeout, s.from.Last), func(line *fact.Fact) bool {
		return line.Kind == wording.SlowSync && line.Took.Microseconds() > s.Timeout/2 && line.Began() <= s.endedAt()
	})
	if stall == nil {
		return nil
	}
	reason := phrase.Say("was on a store that had stalled for {duration}: its disk was slow, or it had no CPU", logtime.Rounded(stall.Took))
	return because(reason, trouble.Disk, trouble.Frozen).shownBy(stall)
}

func storeWasLost(s *situation) *diagnosis {
	if s.lostStore() == nil || s.challenge().TimedOut == nil || s.old.End.Is(wording.HigherTerm) {
		return nil
	}
	return because(phrase.Say("was probably on a store that had gone down or was cut off"), trouble.Killed, trouble.Network, trouble.Frozen)
}

// lostStore returns the lines about the one store that the others could not reach before a change, or nil.
func (s *situation) lostStore() *fact.Tally {
	var lost []*fact.Tally
	for _, m := range s.members {
		if m.Store != nil && m != s.from && s.next != nil {
			lost = append(lost, lists.Filter(m.Store.LostStores, func(t *fact.Tally) bool { return t.First <= s.at && t.Last >= s.at-3*s.Timeout })...)
		}
	}
	keptRunning := s.from != nil && s.from.Store != nil && s.from.Last > s.at
	if slices.ContainsFunc(lost, func(t *fact.Tally) bool {
		return t.Subject != lost[0].Subject || keptRunning && s.from.Store.Name != "store "+t.Subject
	}) {
		return nil
	}
	return lists.Last(lost)
}
