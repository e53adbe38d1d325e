package finding

import (
	"cmp"
	"slices"
	"strconv"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Templates that several findings use.
const (
	becameLeader   phrase.Template = "{opening}{member} became leader in term {term}."
	wasCampaigning phrase.Template = "{opening}{member} had no leader, and was campaigning{why}."
	wasAsked       phrase.Template = "{voter} got a request from {member}{often}."
	forExample     phrase.Template = "For example: {sentences}"
	unexplained    phrase.Template = "for reasons that the logs do not show"
	askedForVotes  phrase.Template = "{opening}{member} asked for votes{why}."
	passedPreVote  phrase.Template = "{member} passed the pre-vote, so a majority heard no leader."
)

// openElection is what is going on in a cluster when its logs end, if no leader has settled it.
type openElection struct {
	*account.Cluster
	kind          string
	hasNoMajority bool
	// main is the candidacy with the most rounds, and others are the rest.
	main   *account.Candidacy
	others []*account.Candidacy
}

// openElectionOf returns nil if nobody is campaigning.
func openElectionOf(c *account.Cluster) *openElection {
	all := c.OpenCandidacies()
	if len(all) == 0 {
		return nil
	}
	weight := func(k *account.Candidacy) []int {
		return []int{lists.OneIf(isStuck(k)), lists.OneIf(k.Outage != nil), lists.OneIf(k.Count(account.NoAnswer) < len(k.Ballots)), k.Rounds}
	}
	slices.SortStableFunc(all, func(a, b *account.Candidacy) int { return slices.Compare(weight(b), weight(a)) })
	e := &openElection{Cluster: c, kind: "election", main: all[0], others: all[1:]}
	if isStuck(e.main) {
		e.kind = "no_leader"
	} else if e.main.Outage == nil && e.main.Refusals() == len(e.main.Ballots) {
		e.kind = "votes_in_vain"
	}
	return e
}

// isStuck reports whether a member's own lines show that it has been without a leader for longer than an election takes.
func isStuck(k *account.Candidacy) bool {
	o := k.Outage
	if o == nil || o.Vote != nil || k.MayBeWinning() { // The election under way may end that.
		return o != nil && o.Rounds > 2
	}
	saysSo := slices.ContainsFunc(k.Member.Tallies, func(t *fact.Tally) bool {
		return (t.Trouble == trouble.NoLeader || t.Trouble == trouble.NotJoined) && t.Last > o.Begin.At-10*k.Member.Cluster.Timeout
	})
	return o.Rounds > 1 || k.Refusals() > 1 || k.EmptyTerms > 2 || k.Count(account.Late) > 0 || saysSo
}

// findOpenElection says who is without a leader when the logs end, and why. loss is the end of the last leader, or nil.
func (f *finder) findOpenElection(c *account.Cluster, loss *cause.Change) {
	var found Finding
	if loss != nil {
		found = f.ofChange(loss)
		found.Words = whatChanged(loss, f.Clock)
	}
	e := openElectionOf(c)
	isLeaderless := (loss != nil || e != nil && e.kind == "no_leader" && len(e.others) > 0) && cause.HasNoMajority(c)
	if isLeaderless {
		found.Words = phrase.Paragraph(prose.Sentence("When the logs end, there is no leader."), found.Words)
	}
	var next trouble.Advice
	if loss != nil || e != nil {
		next = f.addNewVoter(&found, c)
	}
	switch {
	case e != nil && (loss == nil || e.kind == "no_leader"):
		e.hasNoMajority = isLeaderless
		f.describeElection(&found, e)
	case loss == nil:
		if m := lists.Find(c.ByName, func(m *account.Member) bool { return m.OpenOutage() != nil }); m != nil {
			f.addFragment(c, m.OpenOutage().Begin)
		}
		return
	case e != nil && e.main.Outage != nil:
		f.addCandidacy(&found, e)
	case loss.Reason.IsEmpty():
		found.add(prose.Sentence("These lines do not show why."))
	}
	if isLeaderless {
		found.Kind, found.Rank, found.Brief = "no_leader", noLeaderRank, phrase.Say("there is no leader")
	}
	found.Next = cmp.Or(next, found.Next)
	f.add(found)
}

// addNewVoter says that a member has had no leader since just after a voter was added that has not answered. It returns advice if
// a majority has been missing since.
func (f *finder) addNewVoter(found *Finding, c *account.Cluster) (next trouble.Advice) {
	for _, m := range foremost(c.ByName) {
		o := m.OpenOutage()
		if o == nil {
			continue
		}
		added := o.UnheardAddition()
		if added == nil {
			continue
		}
		voter := phrase.Verbatim(cmp.Or(f.Names[added.Peer], strconv.FormatUint(added.Peer, 16)))
		sentence := prose.Sentence("{voter} had just been added, and no line shows an answer from it.", voter)
		// One round of requests may be cut off, so it does not show all voters.
		listsVoters := o.Rounds > 1 || account.First(m.Facts, wording.Configured) != nil
		if listsVoters && c.Voters == 2 && c.Members[added.Peer] != nil {
			sentence = prose.Sentence("{voter} had just been added as the second voter, so a majority needs it, but no line shows an answer from it.", voter)
			next = trouble.Addition.Advice(c.Program)
		} else if o.Begin.Kind == wording.SteppedDown {
			next.Next = "Check that the new member runs at the peer URL with which it was added, and that the others run."
		}
		found.Cluster, found.Next = c, cmp.Or(next, found.Next)
		found.addWithEvidence(sentence, added)
		break
	}
	return next
}

// describeElection makes a finding one about an open election. It may already say how the last leader was lost.
func (f *finder) describeElection(found *Finding, e *openElection) {
	k, o := e.main, e.main.Outage
	found.Kind, found.Cluster, found.Rank, found.Count = e.kind, e.Cluster, electionRank, k.Rounds
	found.First, found.Last = k.First.At, k.Last.At
	found.Next, found.IsUndecided = e.advice()
	found.Brief = phrase.Say("{member} asked for votes", k.Member)
	switch e.kind {
	case "votes_in_vain":
		found.Rank = troubleRank
	case "no_leader":
		found.Rank, found.Brief = noLeaderRank, phrase.Say("{member} had no leader", k.Member)
		if k.IsCampaigning() {
			found.Brief = phrase.Say("{member} has no leader", k.Member)
		}
		found.Members = lists.Map(lists.Filter(append(e.others, k), isStuck), func(k *account.Candidacy) string { return k.Member.Name })
	}
	f.addCandidacy(found, e)
	if leader := e.History().LastLeader(); e.kind == "no_leader" && leader.End == nil && found.Change == nil && e.hasLeaderBeside() {
		found.Kind, found.IsUndecided = "member_without_leader", false
		found.addIfRoom(prose.Sentence("Meanwhile, {leader} was the leader of term {term}.", e.Members[leader.Leader], leader.Term), leader.Shown)
	} else if o != nil && o.Vote != nil {
		found.addIfRoom(prose.Sentence("Then {member} voted for {candidate} in term {term}.", k.Member, e.Members[o.Vote.Peer], o.Vote.Term), o.Vote)
	}
}

// addCandidacy adds what the votes say, the most telling thing first.
func (f *finder) addCandidacy(found *Finding, e *openElection) {
	k, o := e.main, e.main.Outage
	raised := lists.Last(lists.Filter(e.Facts, func(line *fact.Fact) bool { return line.Kind == wording.HigherTerm && line.IsResponse() }))
	if raised != nil && raised.Term > e.History().LastLeader().Term && found.Change == nil {
		found.addIfRoom(f.raisedTerm(e.Cluster, raised), raised)
	}
	why, lines := whatVotersDid(k, e.kind == "no_leader" && k.IsCampaigning())
	lines = append(lines, k.First, k.Last)
	if !found.addIfRoom(f.status(e, why, found.Kind == "leader_lost" || e.hasNoMajority), lines...) {
		found.addIfRoom(f.status(e, phrase.Phrase{}, true), lines...)
	}
	if o == nil && k.Rounds > 1+lists.OneIf(k.Term != 0 && e.PreVote) {
		found.addIfRoom(prose.Sentence(wasAsked, e.Members[k.Last.Member], k.Member, f.Clock.Often(k.Rounds, k.First.At, k.Last.At)))
	}
	addLogs(found, k)
	e.addRivals(found)
	switch passed := cmp.Or(k.Passed, e.History().Election(k.Term).CampaignOf(k.Member.ID).Passed); {
	case !e.CheckQuorum:
	case passed != nil:
		found.addIfRoom(prose.Sentence(passedPreVote, k.Member), passed)
	case e.PreVote && k.Term != 0 && e.History().Election(k.Term-1).Handover == nil:
		found.addIfRoom(prose.Sentence("Unless a leader handed over to it, {member} passed the pre-vote, so a majority heard no leader.", k.Member))
	}
}

// status says how far the main candidate has come. why continues it with what the voters did.
func (f *finder) status(e *openElection, why phrase.Phrase, followsLoss bool) phrase.Phrase {
	k, o := e.main, e.main.Outage
	where := f.Clock.Opening(0, e.Region, false)
	if o == nil || followsLoss && e.kind != "no_leader" {
		return prose.Sentence(askedForVotes, where, k.Member, why)
	}
	when := f.Clock.Opening(o.FirstRound.At, e.Region, false)
	final := k.Member.FinalState()
	switch hasGivenUp := k.Term != 0 && final.Term == k.Term && final.Roles == account.Follower; {
	case followsLoss:
		return prose.Sentence("{member} asked for votes{often} without winning{why}.", k.Member, f.rounds(o), why)
	case o.Rounds == 1 && k.Refusals() > 0 && hasGivenUp:
		return prose.Sentence("{opening}{member} lost the election of term {term}{why}.", where, k.Member, k.Term, why)
	case e.kind == "no_leader" && k.IsCampaigning():
		return prose.Sentence("{opening}{member} has no leader. It asked for votes{often} without winning{why}.", where, k.Member, f.rounds(o), why)
	case e.kind == "no_leader":
		return prose.Sentence("{opening}{member} had no leader. It asked for votes{often} without winning{why}.", where, k.Member, f.rounds(o), why)
	case o.WasAsked:
		return prose.Sentence("{opening}{member} campaigned because {leader} had asked it to take over{why}.", when, k.Member, e.Members[o.Lost], why)
	case o.Lost != 0 && o.Lost != k.Member.ID && (o.IsContinuous || o.Begin == o.FirstRound):
		return prose.Sentence("{opening}{member} had lost its leader, {former}, and was campaigning{why}.", when, k.Member, e.Members[o.Lost], why)
	}
	return prose.Sentence(wasCampaigning, when, k.Member, why)
}

func (f *finder) rounds(o *account.Outage) phrase.Phrase {
	return f.Clock.Often(o.Rounds, o.FirstRound.At, o.LastRound.At)
}

func (f *finder) raisedTerm(c *account.Cluster, line *fact.Fact) phrase.Phrase {
	return prose.Sentence("{opening}{sender} raised the term of {member} from {before} to {term}.",
		f.Clock.Opening(line.At, c.Region, false), c.Members[line.Peer], c.Members[line.Member], line.Before, line.Term)
}

// addLogs adds what the last entries say about a candidate.
func addLogs(found *Finding, k *account.Candidacy) {
	if b := lists.Find(k.Ballots, func(b *account.Ballot) bool { return b.Answer >= account.NewerLog && b.Line.IsBehind() }); b != nil {
		found.addIfRoom(prose.Sentence("The log of {member} was behind that of {voter} ({comparison}).", k.Member, b.Voter, cause.Behind(b.Line)))
	}
	if k.EmptyTerms > max(k.Rounds, 2) {
		found.addIfRoom(prose.Sentence("This is not new: {terms} have passed since the last entry of {member}.",
			phrase.Plural{"one term", "{count} terms"}.Of(k.EmptyTerms), k.Member))
	}
}

// rivals returns the last term in which the main candidate was not the only one, and all that stood in it.
func (e *openElection) rivals() (term uint64, members []*account.Member, lines []*fact.Fact) {
	for term = e.main.Term; term > e.History().LastLeader().Term && term+2 > e.main.Term; term-- {
		stood := lists.Filter(e.History().Election(term).Campaigns, func(c *account.Campaign) bool { return c.Stood != nil })
		members = lists.Map(stood, func(c *account.Campaign) *account.Member { return e.Members[c.Candidate] })
		if len(members) > 1 && slices.Contains(members, e.main.Member) {
			return term, members, lists.Map(stood, func(c *account.Campaign) *fact.Fact { return c.Stood })
		}
	}
	return 0, nil, nil
}

func (e *openElection) addRivals(found *Finding) {
	term, rivals, lines := e.rivals()
	found.addIfRoom(prose.Sentence("{members} campaigned in the same term, {term}, which can split the vote.", listOf(rivals), term).If(term != 0), lines...)
	var others []*account.Member
	lines = nil
	for _, k := range e.others {
		if k.Count(account.StaleLease) > 0 && e.main.Count(account.StaleLease) == 0 {
			why, proof := whatVotersDid(k, false)
			found.addIfRoom(prose.Sentence(askedForVotes, "", k.Member, why), proof...)
		} else if !slices.Contains(rivals, k.Member) {
			others, lines = append(others, k.Member), append(lines, k.Last)
		}
	}
	found.addIfRoom(prose.Sentence("{members} campaigned too.", listOf(others)).If(len(others) > 0), lines[:min(len(lines), prose.ListedMax)]...)
}

func listOf(members []*account.Member) phrase.Phrase {
	return prose.List(prose.DistinctPhrases(lists.Map(members, (*account.Member).Phrase)))
}

// hasLeaderBeside reports whether the last leader has gone on leading while the main candidate had none. A follower shows that only
// after its own timeout.
func (e *openElection) hasLeaderBeside() bool {
	k, leader := e.main, e.History().LastLeader()
	return leader.Leader != 0 && logtime.IsTime(k.First.At) && leader.Shown.At < k.Last.At && slices.ContainsFunc(e.ByName, func(m *account.Member) bool {
		isAsked := slices.ContainsFunc(fact.Since(m.Facts, max(k.First.At, leader.Shown.At)+1), func(line *fact.Fact) bool {
			return line.Is(wording.Ignored, wording.Refused) && line.Peer == k.Member.ID && line.Term == leader.Term
		})
		goesOn := m.ID == leader.Leader && isAsked || e.LogsConnections && m.Last > k.First.At+3*e.Timeout
		return goesOn && m.FinalState().Leader == leader.Leader && m.FinalState().Term == leader.Term
	})
}

// answerWords say what voters did with a request.
var answerWords = map[account.Answer]phrase.Plural{
	account.NoAnswer:       {"{members} has not answered by the last line", "{members} have not answered by the last line"},
	account.Granted:        {"{members} gave its vote", "{members} gave their votes"},
	account.GrantedPreVote: {"{members} gave its pre-vote", "{members} gave their pre-votes"},
	account.Late:           {"the answer of {members} came too late", "the answers of {members} came too late"},
	account.Rejected:       {"{members} refused its vote", "{members} refused their votes"},
	account.InLaterTerm:    {"{members} was already in a later term", "{members} were already in a later term"},
	account.KnowsWinner:    {"{members} already had a leader in that term", "{members} already had a leader in that term"},
	account.VotedForOther:  {"{members} had already voted for another", "{members} had already voted for another"},
	account.VotedForItself: {"{members} had voted for itself", "{members} had voted for themselves"},
	account.NewerLog:       {"{members} refused because it had a newer log", "{members} refused because they had newer logs"},
	account.HasLeader:      {"{members} ignored the request, as it still had a leader", "{members} ignored the request, as they still had a leader"},
	account.Follows:        {"{members} ignored the request, as it still followed a leader", "{members} ignored the request, as they still followed a leader"},
	account.Leads:          {"{members} ignored the request, as it was the leader", "{members} ignored the request, as they were leaders"},
	account.StaleLease: {
		"{members} ignored the request, although it was campaigning itself", "{members} ignored the request, although they were campaigning themselves",
	},
}

// clause is what is said about a voter, and the line that shows it, or nil.
type clause struct {
	*account.Ballot
	words phrase.Plural
	line  *fact.Fact
}

// clauseOf says what a voter did. If it did not answer, its process or the connection to it may say why.
func clauseOf(k *account.Candidacy, b *account.Ballot) clause {
	if b.Answer != account.NoAnswer {
		return clause{b, answerWords[b.Answer], b.Line}
	}
	switch stop, t := b.Voter.StoppedBy(k.Last.At), failureWith(k, b.Voter); {
	case stop.Is(wording.Crashed):
		return clause{b, phrase.Plural{"{members} had crashed", "{members} had crashed"}, stop}
	case stop != nil:
		return clause{b, phrase.Plural{"{members} had been told to stop", "{members} had been told to stop"}, stop}
	case t != nil:
		return clause{b, t.Failure.Words(), t.Latest}
	}
	return clause{b, answerWords[account.NoAnswer], nil}
}

// failureWith returns the latest of the clearest tallies about why a candidate could not reach a voter, or nil.
func failureWith(k *account.Candidacy, voter *account.Member) *fact.Tally {
	margin := 10 * voter.Cluster.Timeout
	all := lists.Filter(k.Member.Tallies, func(t *fact.Tally) bool {
		return t.Peer == voter.ID && t.Trouble == trouble.UnreachablePeer && t.SampleIn(k.First.At-margin, k.Last.At+margin) != nil
	})
	slices.SortStableFunc(all, func(a, b *fact.Tally) int {
		return cmp.Or(cmp.Compare(min(a.Failure, trouble.ConnectRefused), min(b.Failure, trouble.ConnectRefused)), cmp.Compare(a.Last, b.Last))
	})
	return lists.Last(all)
}

// whatVotersDid continues a sentence about a candidate, or is empty. Silence only counts if an answer is overdue.
func whatVotersDid(k *account.Candidacy, isOverdue bool) (why phrase.Phrase, lines []*fact.Fact) {
	const clausesMax = 3
	all := lists.Map(k.Ballots, func(b *account.Ballot) clause { return clauseOf(k, b) })
	all = lists.Filter(all, func(c clause) bool { return c.line != nil || isOverdue && c.WasAsked })
	slices.SortStableFunc(all, func(a, b clause) int {
		return cmp.Or(cmp.Compare(b.Answer, a.Answer), cmp.Compare(a.Voter.Name, b.Voter.Name))
	})
	var parts []phrase.Phrase
	groups := lists.GroupBy(all, func(c clause) phrase.Plural { return c.words })
	for _, same := range groups[:min(len(groups), clausesMax)] {
		lines = append(lines, lists.Map(same, func(c clause) *fact.Fact { return c.line })...)
		part := same[0].words.Of(len(same), listOf(lists.Map(same, func(c clause) *account.Member { return c.Voter })))
		if delay := slices.Min(lists.Map(same, func(c clause) int64 { return c.Delay })); delay > k.Member.Cluster.Timeout/2 {
			part = phrase.Say("{clause}, {duration} after the request", part, logtime.Span(delay))
		}
		parts = append(parts, part)
	}
	return phrase.Say(": {clauses}", phrase.Clauses(", ", ", and ", parts)).If(len(parts) > 0), lines
}

// advice fits what the votes have excluded: a member that answers or campaigns is running. isUndecided: other logs would say more.
func (e *openElection) advice() (next trouble.Advice, isUndecided bool) {
	k := e.main
	silent := lists.Filter(k.Ballots, func(b *account.Ballot) bool {
		return b.Answer == account.NoAnswer && !slices.ContainsFunc(e.others, func(other *account.Candidacy) bool { return other.Member == b.Voter })
	})
	splitTerm, _, _ := e.rivals()
	isStuck := (e.kind == "no_leader" || k.Rounds > 2 || k.EmptyTerms > 2) && !k.MayBeWinning()
	ignores := k.Count(account.HasLeader, account.Follows, account.Leads) > 0
	for _, row := range []struct {
		applies     bool
		next        string
		isUndecided bool
	}{
		{slices.ContainsFunc(append(e.others, k), func(k *account.Candidacy) bool { return k.Count(account.StaleLease) > 0 }),
			"With pre-vote, old versions of raft can ignore each other for ever. Restart the member that ignores requests, and upgrade.", false},
		{slices.ContainsFunc(k.Ballots, func(b *account.Ballot) bool { return b.Answer == account.Late || b.Delay > e.Timeout/2 }),
			"Look for slow disks, since each vote is synced, and for network latency. Or raise the election timeout.", false},
		{ignores && k.Passed != nil, "The leader's log shows whether it had stalled or was cut off.", true},
		{ignores, "Find out why the leader's messages do not reach the candidate. If it has been removed from the cluster, stop it.", false},
		{k.Count(account.NewerLog) > 0, "The others can elect a leader with a newer log. If this goes on, check that the candidate is still a member.", false},
		{splitTerm != 0 && (!isStuck || k.Refusals() > 0),
			"A split vote usually resolves itself. If it repeats, disks or the network may be too slow for the election timeout.", false},
		{!isStuck, "See who wins in later lines. If elections repeat, find out why the leader is not heard: disk, CPU or network.", true},
		{len(silent) == 0 && k.Refusals() > 0, "Those that refuse are running and reachable. Their logs say why: look for \"rejected\".", true},
		{len(silent) == 0 && (k.Count(account.NoAnswer) > 0 || k.Rounds > 2 && len(k.Ballots) > 0),
			"Those that campaign or vote are running, so look for lost or late messages: check addresses and firewalls in both directions.", k.Outage == nil},
	} {
		if row.applies {
			return trouble.Advice{Next: row.next}, row.isUndecided
		}
	}
	for _, b := range silent {
		if t := failureWith(k, b.Voter); t != nil && t.Failure.IsClear() {
			return cmp.Or(t.Failure.Advice(), trouble.NoLeader.Advice(e.Program)), !b.Voter.HasLog()
		}
	}
	return trouble.NoLeader.Advice(e.Program), true
}
