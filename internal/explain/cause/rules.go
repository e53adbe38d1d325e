package cause

import (
	"cmp"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// diagnosis is what a rule says about a change.
type diagnosis struct {
	causes   []trouble.Cause
	reason   phrase.Phrase // continues a sentence about the old leader
	evidence []*fact.Fact
	// since is when the leader could no longer serve, or 0 if that must be estimated.
	since     int64
	isSilence bool
}

func because(reason phrase.Phrase, causes ...trouble.Cause) *diagnosis {
	return &diagnosis{causes: causes, reason: reason}
}

func (d *diagnosis) shownBy(lines ...*fact.Fact) *diagnosis {
	d.evidence = append(d.evidence, lines...)
	return d
}

// beganWith adds the line, or nil, from which the leader could not serve.
func (d *diagnosis) beganWith(line *fact.Fact) *diagnosis {
	d.since = cmp.Or(line, &fact.Fact{}).At
	return d.shownBy(line)
}

// certainIf leaves room for any other cause, unless the logs would have shown that.
func (d *diagnosis) certainIf(isCovered bool) *diagnosis {
	if !isCovered {
		d.causes = append(d.causes, trouble.Unknown)
	}
	return d
}

// A rule returns nil unless it explains a change.
type rule func(*situation) *diagnosis

// The first rule that applies gives the diagnosis. Those in this file need only raft's lines. Those in servers.go rest on what
// the server logs about its process, disk and connections.
var (
	etcdRules = []rule{
		wasRemoved, wasStopped, handedOver, votedAtOnce, hasEnded, lostQuorum, wroteSlowly, finishedWriteLate, wasDisturbed, steppedDown,
		reactedLate, sentLate, sentNothing, fellSilent, wasRestarted, wasNotHeard,
	}
	tikvRules = []rule{handedOver, storeEnded, storeStalled, wasDisturbed, steppedDown, storeWasLost, wasRestarted, wasNotHeard}
)

func (s *situation) diagnose() *diagnosis {
	rules := etcdRules
	if s.Program == trouble.TiKV {
		rules = tikvRules
	}
	for i := 0; i < len(rules) && s.from != nil; i++ {
		if d := rules[i](s); d != nil {
			return d
		}
	}
	if end := s.old.End; end.Is(wording.HigherTerm) && (s.next == nil || s.next.Term > end.Term) { // That says how it ended, if not why.
		return because(phrase.Say(byHigherTerm, s.Members[end.Peer], end.Term), trouble.Unknown).shownBy(end)
	}
	return because(phrase.Phrase{}, trouble.Unknown)
}

// challenge returns the campaign that has ended the old leadership, as far as it is known: that of the winner of the next term, one that
// has passed the pre-vote, or that of the member whose higher term the old leader has seen.
func (s *situation) challenge() *account.Campaign {
	following := s.old.Following()
	passed := lists.Find(following.Campaigns, func(c *account.Campaign) bool { return c.Passed != nil })
	switch {
	case s.old.AtMost:
	case following == s.next:
		return following.CampaignOf(s.next.Leader)
	case passed != nil && (!s.old.End.Is(wording.HigherTerm) || s.old.End.Term == following.Term):
		return passed
	case s.old.End.Is(wording.HigherTerm):
		return following.CampaignOf(s.old.End.Peer)
	case s.isDirect:
		return following.CampaignOf(s.next.Leader)
	}
	return &account.Campaign{}
}

// handedOver: the member that the leader asked has stood in the next term, without waiting for its timeout.
func handedOver(s *situation) *diagnosis {
	order := s.old.Handover
	if order == nil || s.old.End.Is(wording.SteppedDown) {
		return nil
	}
	heir := order.Peer
	if order.Kind == wording.ToldToCampaign {
		heir = order.Member
	}
	campaign, answer := s.old.Following().CampaignOf(heir), s.old.End
	if !answer.Is(wording.HigherTerm) || answer.Peer != heir {
		if s.next == nil || s.next.Leader != heir {
			return nil
		}
		answer = s.next.Won
	}
	if campaign.Passed != nil || answer.At > order.At+10*s.Timeout || !s.old.AtMost && answer.Term != s.old.Term+1 {
		return nil
	}
	// With CheckQuorum, a leader ignores all requests for votes but those that it has ordered. Otherwise, the order may have failed.
	isObeyed := order.Kind == wording.ToldToCampaign && order != lists.Last(s.Members[heir].Facts) || answer.IsVote() && s.CheckQuorum
	if !isObeyed && !s.LogsConnections {
		return because(phrase.Say("had begun to hand over its leadership"), trouble.Transferred, trouble.Unknown).shownBy(order)
	}
	return s.whyHandedOver(order).beganWith(order)
}

// wasDisturbed: a member that has campaigned alone comes back with a higher term, which makes even a healthy leader step down. The leader
// learns of it from the answer to a heartbeat, or from a request that it refuses.
func wasDisturbed(s *situation) *diagnosis {
	end := s.old.End
	hasNoWinner := end.Is(wording.HigherTerm) && (s.next == nil || s.next.Term > end.Term)
	if !hasNoWinner || s.veryLateBeat() != nil || s.challenge().Passed != nil {
		return nil
	}
	ballots := lists.Filter(s.between(s.Facts, max(s.old.At+1, end.At-2*s.Timeout), end.At+s.Timeout/10), func(line *fact.Fact) bool {
		return line.Peer == end.Peer && line.Term >= end.Before && line.Is(wording.Granted, wording.Refused, wording.Ignored)
	})
	behind := lists.Find(ballots, (*fact.Fact).IsBehind)
	if wasAlone := account.First(ballots, wording.Granted) == nil; !wasAlone || behind == nil && !end.IsResponse() {
		return nil
	}
	reason := phrase.Say(byHigherTerm, s.Members[end.Peer], end.Term)
	if behind != nil {
		reason = phrase.Say("had to step down when {member}, whose log was behind ({comparison}), came with the higher term {term}",
			s.Members[end.Peer], Behind(behind), end.Term)
	}
	// A leader that outlasts three campaigns of a member has a majority without it. One that was frozen gets their requests all at once.
	atOnce := lists.Count(ballots, func(line *fact.Fact) bool { return line.Member == end.Member && line.At > end.At-s.Timeout/2 })
	rounds := cmp.Or(s.Members[end.Peer].OutageAt(end.At), &account.Outage{}).Rounds
	wasHealthy := s.logged(s.from) && (s.LogsConnections || atOnce < 2 && min(uint64(rounds), end.Term-end.Before) > 2)
	return because(reason, trouble.Disturbed).beganWith(end).shownBy(behind).
		certainIf(wasHealthy && s.isDirect && s.next.Leader != end.Peer && !s.isSeenLater())
}

const byHigherTerm phrase.Template = "had to step down when {member} came with the higher term {term}"

// Behind says how far the log of a candidate is behind that of a voter.
func Behind(vote *fact.Fact) phrase.Phrase {
	if vote.LastLog[1] >= vote.OwnLog[1] {
		return phrase.Say("last term {term} against {voterTerm}", vote.LastLog[0], vote.OwnLog[0])
	}
	return phrase.Say("index {index} against {voterIndex}", vote.LastLog[1], vote.OwnLog[1])
}

// steppedDown: a leader that hears no majority for an election timeout steps down by itself. A paused one cannot.
func steppedDown(s *situation) *diagnosis {
	end, beat := s.old.End, s.veryLateBeat()
	switch {
	case !end.Is(wording.SteppedDown):
		return nil
	case beat != nil:
		return because(phrase.Say("heard no majority in time, and had itself been {duration} late with a heartbeat", logtime.Rounded(beat.Took)),
			trouble.Frozen, trouble.Network).shownBy(beat, end)
	case s.LogsConnections && s.logged(s.from) && s.from.First <= end.At-2*s.Timeout: // Its log would show it if the others had ended.
		return because(phrase.Say("was running but could not reach a majority"), trouble.Network).shownBy(end)
	}
	return because(phrase.Say("stepped down because it could not reach a majority in time"), trouble.Network, trouble.QuorumLost, trouble.Disk).
		shownBy(end).certainIf(s.from.HasServersLines() && s.from.First <= end.At-2*s.Timeout)
}

// wasRestarted: it has read its own term from the disk.
func wasRestarted(s *situation) *diagnosis {
	if !s.old.End.Is(wording.Restored) {
		return nil
	}
	return because(phrase.Say("was restarted"), trouble.Killed, trouble.Stopped, trouble.Unknown).shownBy(s.old.End)
}

// wasNotHeard: a member campaigns by itself only if it hears no leader. With CheckQuorum, the same holds for each that grants a pre-vote.
func wasNotHeard(s *situation) *diagnosis {
	campaign := s.challenge()
	// A voter's line does not show the term of a pre-vote, so the candidate may already have been in a later one.
	isOfThisTerm := campaign.Stood != nil || s.next == s.old.Following() || s.old.End != nil && s.old.End.Term == s.old.Term+1
	if campaign.TimedOut == nil || campaign.Candidate == s.from.ID || !isOfThisTerm {
		return nil
	}
	reason := phrase.Say("was not heard in time by {member}", s.Members[campaign.Candidate])
	if campaign.Passed != nil && s.CheckQuorum {
		reason = phrase.Say("was no longer heard by a majority, as the pre-vote shows")
	}
	d := because(reason, trouble.Killed, trouble.Frozen, trouble.Network, trouble.Disk)
	if s.old.End != nil { // It was still running afterwards.
		d = because(reason, trouble.Network, trouble.Disk, trouble.Frozen)
	}
	d.isSilence = true
	return d.shownBy(campaign.TimedOut, campaign.Passed, s.old.End).certainIf(false)
}
