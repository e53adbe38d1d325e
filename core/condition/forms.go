package condition

import (
	errorpb "raftplay/core/pb/errorpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// form is a kind of phrase. In its words, these stand for something else:
//
//	two stores    stores, as in "S3", "S4 and S5", "a store", "exactly two stores", "all stores"; also disks and logs
//	two           any count
//	S1            any store
//	3             any number
//	1s            any duration
//	up/down       one of these words
//	city, Kyoto   any text
//
// The table is small data rather than much code, because the page loads it.
type form struct {
	words string
	// of is the value of a store or the total that the phrase is about. See phrase.isTrueFor for what it is compared with.
	of int
	// holds is for phrases that are about something else.
	holds func(*phrase) bool
}

// forms are all phrases. phrases.txt explains them, in the same order. The first one that fits applies.
var forms = []form{
	{words: "two stores lead", of: leading},
	{words: "another store leads", holds: anotherLeads},
	{words: "two stores lead in the same term", holds: leadInSameTerm},
	{words: "two stores step down", of: steppedDown},
	{words: "all stores follow one leader", holds: followOneLeader},
	{words: "two stores follow S1", of: leader},
	{words: "two stores are a follower/pre-candidate/candidate/leader", of: role},
	{words: "two stores ask for votes", of: campaigning},
	{words: "two stores vote for S1", of: vote},
	{words: "two stores have voted", of: voteTerm},

	{words: "two stores' term is two", of: term},
	{words: "two terms have begun", of: terms},
	{words: "two leaders have been elected", of: termsWithLeader},
	{words: "a term ended without a leader", holds: termWithoutLeader},

	{words: "two stores are up", of: up},
	{words: "two stores are down", of: down},
	{words: "two stores are paused", of: paused},
	{words: "two stores have crashed before the sync", of: crashedBeforeSync},
	{words: "two stores have crashed", of: crashed},
	{words: "two leaders have crashed", of: leaderCrashes},
	{words: "two links are cut", of: linksCut},
	{words: "two stores are connected", holds: areConnected},

	{words: "entry 3 is on two disks", of: synced},
	{words: "entry 3 is committed on two stores", of: committed},
	{words: "entry 3 is committed", of: committed},
	{words: "two stores have entry 3", of: lastEntry},
	{words: "two stores have applied entry 3", of: applied},
	{words: "all logs are equal", holds: logsAreEqual},
	{words: "S1's log is S1's", holds: logsAreEqual},
	{words: "an uncommitted entry is on two disks", holds: isUncommitted},
	{words: "an uncommitted entry is on the leader's disk", of: leading, holds: isUncommitted},
	{words: "an entry was on two disks and is now on none", holds: entryVanished},
	{words: "two stores have replaced an entry", of: replacedEntry},
	{words: "the store with the longest log is refused", of: refusals},
	{words: "a leader has committed no entry of its term", holds: leaderWithoutCommit},
	{words: "a leader has committed an entry before its own sync", holds: leaderCommitsBeforeSync},
	{words: "S1's next is two ahead of its match", holds: nextIsAhead},
	{words: "a next is two ahead of its match", holds: nextIsAhead},

	{words: "city = Kyoto on two stores", holds: haveValue},
	{words: "city = Kyoto", holds: haveValue},

	{words: "the client is answered", holds: isAnswered},
	{words: "the client waits", holds: clientWaits},
	{words: "the client gives up", of: timeouts},
	{words: "two command/put/get/delete succeed", of: successes},
	{words: "the answer is nothing/error/unknown/outdated", holds: answerIs},
	{words: "the answer is Kyoto", holds: answerIs},
	{words: "the answer is a stale epoch", holds: answerIsStaleEpoch},
	{words: "Two reads within 1s disagree", holds: readsDisagree},
	{words: "a put without an ok is on no disk", holds: failedPutIsGone},

	{words: "two snapshots begin", of: snapshotsBegun},
	{words: "two stores take a snapshot", of: restoredSnapshot},
	{words: "two logs are compacted", of: compacted},

	{words: "two stores are a voter/learner/member", of: membership},
	{words: "the configuration is joint", holds: func(p *phrase) bool { return p.region().GetJoint() }},

	{words: "two stores lead two regions", holds: leadRegions},
	{words: "two stores have two replicas", holds: haveReplicas},
	{words: "region 3 has a leader", holds: func(p *phrase) bool { return p.regions()[p.index] }},
	{words: "two regions have a leader", holds: regionsHaveLeaders},
	{words: "the balance is done", holds: balanceIsDone},

	{words: "S1 sends S1 an append/append-response/vote/vote-response/pre-vote/pre-vote-response/snapshot/heartbeat/heartbeat-response", holds: isSent},
	{words: "two messages are lost", of: messagesLost},

	{words: "0.3s pass", holds: timeHasPassed},
	{words: "two checks fail", of: violations},
	{words: "event 3 happens", holds: func(p *phrase) bool { return p.seq >= p.index }},
}

var followOne = form{of: leader}

func anotherLeads(p *phrase) bool { return p.storesWith(leading)&^p.since.leaders != 0 }

func leadInSameTerm(p *phrase) bool {
	return p.are(p.largest(func(s *sessionpb.StoreState) (found storeSet) {
		v := &p.of[s.Id]
		for id := 0; id < len(p.of) && v[leading] != 0; id++ {
			if p.of[id][leading] != 0 && v[term] == p.of[id][term] {
				found |= 1 << id
			}
		}
		return found
	}))
}

func followOneLeader(p *phrase) bool {
	for id := range p.of {
		follow := phrase{State: p.State, form: &followOne, howMany: count{compare: all}, named: uint64(id)}
		if p.of[id][leading] != 0 && follow.isTrue() {
			return true
		}
	}
	return false
}

// areConnected considers the links between the stores that are named, or all links.
func areConnected(p *phrase) bool {
	found := p.storesWith(up) | p.storesWith(down)
	for _, l := range p.Links {
		if ends := storeSet(1<<l.FromStore | 1<<l.ToStore); l.Cut && (p.stores == 0 || ends&^p.stores == 0) {
			found &^= ends
		}
	}
	return p.are(found)
}

func termWithoutLeader(p *phrase) bool {
	for _, c := range p.candidacies {
		if c.seq > p.since.seq && !c.won && int(c.term) < p.totals[terms] {
			return true
		}
	}
	return false
}

// logsAreEqual compares the last entries: if they are the same, so are those before them.
func logsAreEqual(p *phrase) bool {
	var first *sessionpb.PeerState
	for _, s := range p.Stores {
		log := peer(s)
		if log == &noPeer || p.named == 0 && !s.Up || p.named != 0 && s.Id != p.named && s.Id != p.other {
			continue
		}
		if first == nil {
			first = log
		}
		last := log.LastIndex
		if a, b := termAt(log, last), termAt(first, last); last != first.LastIndex || a != b && a*b != 0 {
			return false
		}
	}
	return first != nil
}

func isUncommitted(p *phrase) bool {
	for _, s := range p.Stores {
		if p.form.of != 0 && p.of[s.Id][p.form.of] == 0 {
			continue
		}
		log := peer(s)
		for i := log.Commit + 1; i <= log.SyncedIndex; i++ {
			e := logEntry{i, termAt(log, i)}
			isCommitted := false
			for _, other := range p.Stores {
				isCommitted = isCommitted || peer(other).Commit >= i && termAt(peer(other), i) == e.term
			}
			if !isCommitted && p.are(p.disksWith(e)) {
				return true
			}
		}
	}
	return false
}

func entryVanished(p *phrase) bool {
	for _, e := range p.replaced {
		if e.seq > p.since.seq && p.are(e.disks) && p.isGone(e.logEntry) {
			return true
		}
	}
	return false
}

func leaderWithoutCommit(p *phrase) bool {
	for id := range p.of {
		if v := &p.of[id]; v[leading] != 0 && v[committed] < p.leaderSince[id] {
			return true
		}
	}
	return false
}

func leaderCommitsBeforeSync(p *phrase) bool {
	for id := range p.of {
		if v := &p.of[id]; v[leading] != 0 && v[committed] > v[synced] {
			return true
		}
	}
	return false
}

func nextIsAhead(p *phrase) bool {
	for _, s := range p.Stores {
		for _, of := range peer(s).Progress {
			for _, member := range peer(s).Region.Peers {
				if member.Id == of.PeerId && (p.named == 0 || p.named == member.StoreId) && p.reaches(p.count, int(of.Next-of.Match)) {
					return true
				}
			}
		}
	}
	return false
}

func haveValue(p *phrase) bool {
	var found storeSet
	for _, s := range p.Stores {
		for _, k := range peer(s).Keys {
			if string(k.Key) == p.key && string(k.Value) == p.text {
				found |= 1 << s.Id
			}
		}
	}
	return p.are(found)
}

func isAnswered(p *phrase) bool {
	n := len(p.operations)
	return n > 0 && p.operations[n-1].ended > 0
}

func clientWaits(p *phrase) bool {
	for _, op := range p.operations {
		if op.ended == 0 {
			return true
		}
	}
	return false
}

func answerIs(p *phrase) bool {
	op := p.answered
	if op == nil || op.ended <= p.since.seq {
		return false
	}
	switch {
	case p.text != "":
		return op.isRead && op.value == p.text
	case p.choice == 0: // nothing
		return op.isRead && op.value == ""
	case p.choice == 1: // an error
		return op.err != nil
	case p.choice == 2: // unknown
		return op.err.GetTimeout() != nil || op.err.GetOutcome() == errorpb.Outcome_OUTCOME_MAY_APPLY
	}
	return op.outdated
}

func answerIsStaleEpoch(p *phrase) bool {
	op := p.answered
	return op != nil && op.ended > p.since.seq && op.err.GetStaleEpoch() != nil
}

func readsDisagree(p *phrase) bool {
	for _, d := range p.disagreements {
		if d.seq > p.since.seq && d.micros <= p.micros {
			return true
		}
	}
	return false
}

func failedPutIsGone(p *phrase) bool {
	for _, op := range p.operations {
		isGone := op.err != nil && op.ended > p.since.seq && len(op.Request.Requests) > 0 && op.Request.Requests[0].GetPut() != nil
		for _, e := range op.entries {
			isGone = isGone && p.isGone(e)
		}
		if isGone {
			return true
		}
	}
	return false
}

func leadRegions(p *phrase) bool { return p.havePeers(leads) }

func haveReplicas(p *phrase) bool {
	return p.havePeers(func(_ *sessionpb.StoreState, of *sessionpb.PeerState) bool { return !of.Uninitialized })
}

func regionsHaveLeaders(p *phrase) bool {
	n := 0
	for _, hasLeader := range p.regions() {
		if hasLeader {
			n++
		}
	}
	return p.reaches(p.regionCount(), n)
}

func balanceIsDone(p *phrase) bool {
	return p.balance == sessionpb.BalanceStage_BALANCE_STAGE_DONE || p.balance == sessionpb.BalanceStage_BALANCE_STAGE_WATCHING
}

// isSent relies on the order of the words, which is that of sessionpb.MessageType.
func isSent(p *phrase) bool { return p.sent[p.other][p.named][p.choice+1] > p.since.seq }

func timeHasPassed(p *phrase) bool {
	p.due = p.since.micros + p.micros
	return p.State.micros >= p.due
}
