package etcdlog

import (
	"cmp"
	"slices"
	"strings"
)

// findLeaderless says who has no leader when the logs end, and why. loss is the end of the last leader, or nil.
func (f *finder) findLeaderless(c *cluster, loss *Change, episodes []*episode) {
	var open, stuck []*episode
	for _, e := range episodes {
		if e.isOpen() {
			if open = append(open, e); e.isStuck() {
				stuck = append(stuck, e)
			}
		}
	}
	if len(stuck) == 0 {
		if loss != nil {
			f.addLoss(loss, f.ofChange(loss))
		} else if len(open) > 0 {
			f.addElection(c, open[len(open)-1])
		}
		return
	}
	e := slices.MaxFunc(stuck, func(a, b *episode) int { return cmp.Compare(a.campaigns, b.campaigns) })
	why, lines := f.why(c, e, open)
	found := Finding{
		Kind: "no_leader", Count: e.campaigns, First: stuck[0].begin.at, Last: e.last.at, rank: noLeaderRank, advice: leaderlessAdvice[c.program],
		cluster: c, isUndecided: true,
	}
	for _, other := range stuck {
		found.Members = append(found.Members, other.member.name)
	}
	asked := sentence("{member} has asked for votes{often} without winning.", e.member, e.asking(f.clock))
	leader, line := c.leaderBeside(e, open)
	switch {
	case loss != nil:
		found.words, found.Causes, found.change = paragraph(loss.sentence(f.clock), asked), loss.Causes, loss
		if !c.hasNoMajority() {
			found.words = paragraph(sentence("{member} has no leader.", e.member), loss.sentence(f.clock).endingBefore(noSuccessor), asked)
		}
		for _, old := range loss.Evidence {
			lines = append(lines, old.event)
		}
	case leader != nil:
		found.Kind, found.isUndecided, lines = "member_without_leader", false, append(lines, line)
		found.add(sentence("{member} has no leader, although {leader} leads the others.", e.member, leader), e.askedInVain(f.clock))
	case len(open) > 1 && c.hasNoMajority():
		found.add(sentence(endsLeaderless), asked)
	case e.leader != 0 && e.leader != e.member.id:
		found.add(sentence("{member} has no leader.", e.member),
			sentence("It lost {former}, and has asked for votes{often} without winning.", c.members[e.leader], e.asking(f.clock)))
	default:
		found.add(sentence("{member} has no leader.", e.member), e.askedInVain(f.clock))
	}
	if n := e.emptyTerms(); n > e.campaigns {
		why = paragraph(why, sentence("That began before these lines: {terms} have passed without a new entry in its log.", plural{"one term", "{count} terms"}.of(n)))
	}
	found.words, found.Evidence = paragraph(found.words, why), c.evidence(append(lines, e.begin, e.campaign)...)
	switch cause := f.blocker(c, e); {
	case cause == 0:
		found.add(f.slowDiskDuring(c, e.begin.at, e.last.at))
	case leader != nil || e.stop != nil && e.stop.kind == crashed || cause == wrongCluster && !c.hasNoMajority():
		found.rank = restartsRank // The cause is the news.
	case causeWords[cause] != "":
		found.add(sentence("The likely cause is {cause}.", say(causeWords[cause])))
		found.advice, found.isUndecided = descriptions[cause].advice, false
	}
	f.addLoss(loss, found)
}

func (e *episode) askedInVain(clock clock) phrase {
	return sentence("It has asked for votes{often} without winning.", e.asking(clock))
}

var causeWords = map[trouble]template{
	diskFull: "a full disk", wrongCluster: "a cluster ID mismatch", certificateExpired: "a certificate that has expired",
	certificateUntrusted: "a certificate that is not trusted", certificateName: "a certificate without the right names",
	certificateUsage: "a certificate for another use", certificateRefused: "its certificate", notTLS: "that only one end speaks TLS",
}

func (f *finder) addLoss(loss *Change, found Finding) {
	if loss != nil {
		for _, e := range loss.Evidence {
			f.told[e.event] = true
		}
		if loss.cluster.hasNoMajority() {
			found.Kind, found.rank = "no_leader", noLeaderRank
		}
	}
	f.add(found)
}

// addElection says that the logs end during an election. If that comes soon after a change, it continues the finding about it.
func (f *finder) addElection(c *cluster, e *episode) {
	end := sentence("The logs end before they show a winner.")
	if e.vote != nil {
		end = sentence("It voted for {candidate} in term {term}, and the logs do not show who won.", c.members[e.vote.peer], e.vote.term)
	}
	why, lines := phrase{}, []*event{e.begin, e.campaign, e.vote}
	if len(e.asked) > 0 && e.vote == nil {
		var more []*event
		if why, more = f.why(c, e, nil); len(more) == 0 {
			why = phrase{} // Answers may still come.
		}
		lines = append(lines, more...)
	}
	if n := len(f.findings); n > 0 && e.campaign != nil {
		if last := &f.findings[n-1]; last.cluster == c && last.Kind == "leader_changed" && isTime(last.First) && e.begin.at > last.First && e.begin.at-last.First < 60*c.timeout {
			last.add(sentence("{duration} later, {member} campaigns again.", span(e.begin.at-last.First), e.member), why, end)
			for _, old := range last.Evidence {
				lines = append(lines, old.event)
			}
			last.Evidence = c.evidence(lines...)
			return
		}
	}
	f.add(Finding{
		Kind: "election", words: paragraph(c.electionBegins(f.clock, e), why, end), First: e.begin.at, Last: e.last.at, Evidence: c.evidence(lines...), rank: electionRank,
		advice: advice{"The lines after these show whether the election succeeds, and those of the other members why it began.", ""}, cluster: c, isUndecided: true,
	})
}

func (c *cluster) electionBegins(clock clock, e *episode) phrase {
	opening, isCampaigning := c.opening(clock, e.begin.at), e.campaign != nil
	switch hasLostOther := e.leader != 0 && e.leader != e.member.id; {
	case e.leader == 0 && isCampaigning:
		return sentence("{opening}{member} is campaigning in term {term}.", opening, e.member, e.last.term)
	case hasLostOther && isCampaigning:
		return sentence("{opening}{member} lost its leader, {former}, and is campaigning.", opening, e.member, c.members[e.leader])
	case hasLostOther:
		return sentence("{opening}{member} lost its leader, {former}.", opening, e.member, c.members[e.leader])
	case isCampaigning:
		return sentence("{opening}{member} stepped down, and is campaigning.", opening, e.member)
	case e.leader != 0 || e.begin.kind == steppedDown:
		return sentence("{opening}{member} stepped down.", opening, e.member)
	}
	return sentence("{opening}{member} lost its leader.", opening, e.member)
}

// termBefore returns the term from which a campaign begins.
func (e *event) termBefore() uint64 {
	if e.kind == becameCandidate || e.kind == requested && !e.preVote {
		return max(e.term, 1) - 1
	}
	return e.term
}

// leaderBeside returns who leads the other members while one has no leader, and a line that shows it.
func (c *cluster) leaderBeside(e *episode, open []*episode) (*member, *event) {
	if c.hasNoMajority() {
		return nil, nil
	}
	for _, m := range c.sorted() {
		leader, line := m.leaderAt(e.last.at)
		if leader == 0 || leader == e.member.id || m.last < e.begin.at+3*c.timeout && m.last < e.last.at {
			continue
		}
		if !slices.ContainsFunc(open, func(other *episode) bool { return other.member == m || other.member.id == leader }) {
			return c.members[leader], line
		}
	}
	return nil, nil
}

// why says for each other member why it has not helped a candidate win, and returns the lines that show it.
func (f *finder) why(c *cluster, e *episode, open []*episode) (phrase, []*event) {
	peers := slices.Clone(e.asked)
	for _, m := range c.sorted() {
		if len(e.asked) == 0 && m != e.member && len(peers) < membersMax {
			peers = append(peers, m.id)
		}
	}
	slices.SortFunc(peers, func(a, b uint64) int { return cmp.Compare(c.members[a].name, c.members[b].name) })
	var order []peerWords
	var lines []*event
	names := map[peerWords][]phrase{}
	for _, id := range peers {
		words, line := f.whyNot(c, e, c.members[id], open)
		if line == nil && len(e.asked) == 0 {
			continue
		}
		if names[words] == nil {
			order = append(order, words)
		}
		if names[words] = append(names[words], c.members[id].phrase()); line != nil {
			lines = append(lines, line)
		}
	}
	var all []phrase
	for _, words := range order {
		forms := words.present
		if e.end != nil {
			forms = words.past
		}
		all = append(all, forms.of(len(names[words]), list(names[words])))
	}
	if len(all) == 0 {
		return phrase{}, nil
	}
	return sentence("{clauses}.", clauses(", ", ", and ", all)), lines
}

func (f *finder) whyNot(c *cluster, e *episode, peer *member, open []*episode) (peerWords, *event) {
	from, to := e.last.at-10*c.timeout, e.last.at+c.timeout
	before := peer.events[:len(peer.events)-len(since(peer.events, to+1))]
	for _, line := range slices.Backward(since(before, from)) {
		if line.kind == refused && line.peer == e.member.id && line.isBehind() {
			return hasNewerLog, line
		}
	}
	if answer := e.answers[peer.id]; answer != nil && answer.at >= e.last.at-4*c.timeout {
		if !answer.rejected {
			return givesVote, answer
		}
		return refusesVote, answer
	}
	for _, line := range slices.Backward(since(before, e.begin.at-60*c.timeout)) {
		switch {
		case line.kind == ignored && line.peer == e.member.id && line.at >= from:
			return hearsLeader, line
		case line.kind == crashed:
			return hasCrashed, line
		case line.kind == signaled:
			return wasToldToStop, line
		}
		if line.kind < missing || line.kind == started {
			break
		}
	}
	if t := f.failureWith(e, peer.id); t != nil {
		if t.trouble == wrongCluster {
			return isInOtherCluster, t.latest
		} else if t.trouble != unreachablePeer {
			return failsTLS, t.latest
		}
		return cmp.Or(failureWords[t.failure], failureWords[otherFailure]), t.latest
	}
	if slices.ContainsFunc(open, func(other *episode) bool { return other.member == peer }) {
		return isLeaderlessToo, nil
	}
	return hasNotAnswered, nil
}

// failureWith returns the tally that says most about why a member could not reach a peer during an episode, or nil.
func (f *finder) failureWith(e *episode, peer uint64) *tally {
	timeout := e.member.cluster.timeout
	end := e.member.last
	if e.end != nil {
		end = e.end.at
	}
	var best *tally
	for _, t := range e.member.tallies {
		isTLS := t.trouble == certificateExpired || t.trouble >= certificateUntrusted && t.trouble <= notTLS
		if t.peer != peer || t.trouble != unreachablePeer && t.trouble != wrongCluster && !isTLS || t.sampleIn(e.begin.at-10*timeout, end) == nil {
			continue
		}
		if best == nil || t.isClearerThan(best) {
			best = t
		}
	}
	return best
}

// isClearerThan reports whether a tally says more about a failed connection than another one: by its cause, or by being the later one.
func (t *tally) isClearerThan(other *tally) bool {
	clarity := func(t *tally) int {
		switch {
		case t.trouble != unreachablePeer:
			return 3
		case t.failure >= connectRefused:
			return 2
		case t.failure != otherFailure:
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(clarity(t), clarity(other)), cmp.Compare(t.last, other.last)) > 0
}

// blocker returns a trouble that keeps members from hearing each other or from running, and that went on during an episode.
func (f *finder) blocker(c *cluster, e *episode) trouble {
	for t := logLost; t <= notTLS; t++ {
		total := f.totals[troubleKey{t, c.program == tikv}]
		if total == nil || t == noSpace || t == corruption || t == noLeader || t == leaderMissing || t == killed {
			continue
		}
		for i, tally := range total.tallies {
			sample := tally.sampleIn(e.begin.at-60*c.timeout, e.last.at+10*c.timeout)
			// Certificates may be those of clients.
			if sample != nil && total.writers[i].mayBeIn(c) && (t < certificateExpired || tally.peer != 0 || strings.Contains(sample.text, "on peer endpoint")) {
				return t
			}
		}
	}
	return 0
}

// findLostContact says which members were without a leader for a while, although it had not changed.
func (f *finder) findLostContact(c *cluster, episodes []*episode) {
	var order []*member
	byMember := map[*member][]*episode{}
	for _, e := range episodes {
		if e.end == nil || e.end.kind != found || e.campaigns == 0 || e.leader == 0 && e.campaigns < 3 || e.leader != 0 && e.leader != e.end.peer ||
			e.end.term != e.begin.termBefore() || e.begin.kind == lost && e.begin.term != e.campaign.termBefore() {
			continue
		}
		if byMember[e.member] == nil {
			order = append(order, e.member)
		}
		byMember[e.member] = append(byMember[e.member], e)
	}
	for _, m := range order {
		all := byMember[m]
		e := slices.MaxFunc(all, func(a, b *episode) int { return cmp.Compare(a.end.at-a.begin.at, b.end.at-b.begin.at) })
		last, length := all[len(all)-1], phrase{}
		often := f.clock.often(len(all), all[0].begin.at, last.begin.at)
		if isTime(e.begin.at) {
			length = say(" for {duration}", span(e.end.at-e.begin.at))
		}
		if len(all) > 1 {
			if often = say(",{often}", often); isTime(e.begin.at) {
				length = say(" for up to {duration}", span(e.end.at-e.begin.at))
			}
		}
		text := sentence("{member} heard no leader{length}{often}, and then found {leader} again in the same term. "+
			"It had been cut off from the leader, or one of the two had stalled.", m, length, often, c.members[e.end.peer])
		f.add(Finding{
			Kind: "lost_contact", words: text, Count: len(all), First: all[0].begin.at, Last: last.end.at, Worst: duration(e.end.at - e.begin.at),
			Evidence: c.evidence(e.begin, e.end), rank: troubleRank, advice: c.program.adviceFor(Network), cluster: c,
		})
	}
}
