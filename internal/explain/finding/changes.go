package finding

import (
	"cmp"
	"slices"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// ListedChangesMax is how many changes of leader are findings of their own. More are one finding.
const ListedChangesMax = 5

// Describe says what has happened in a change of leader, why, and what it has cost.
func Describe(c *cause.Change, clock logtime.Clock) phrase.Phrase {
	text := whatChanged(c, clock)
	switch {
	case c.Old == nil:
		return phrase.Paragraph(text, whyElected(c))
	case c.Reason.IsEmpty():
		return phrase.Paragraph(text, prose.Sentence("These lines do not show why."))
	case !hasKnownCost(c):
		return text
	}
	length := logtime.Rounded(c.WithoutLeader.Round(100 * time.Millisecond))
	if c.AtMost {
		length = phrase.Say("up to {duration}", length)
	} else if c.IsEstimated || c.Next.Won.Coarse {
		length = phrase.Say("about {duration}", length)
	}
	return phrase.Paragraph(text, prose.Sentence("Writes were not possible for {duration}.", length))
}

// hasKnownCost reports whether the logs show the beginning and the end of a time without a leader.
func hasKnownCost(c *cause.Change) bool {
	return c.IsDirect && !c.IsSeenLater && c.WithoutLeader >= 100*time.Millisecond && (c.AtMost || c.Cluster.LogsConnections && !c.Reason.IsEmpty())
}

// Headline is the first sentence about a change, without the time.
func Headline(c *cause.Change) phrase.Phrase { return whatChangedAfter(c, phrase.Phrase{}).Parts[0] }

func whatChanged(c *cause.Change, clock logtime.Clock) phrase.Phrase {
	isBy := c.Next != nil && c.Next.Won.Kind != wording.BecameLeader || c.Next == nil && !c.Old.End.Is(wording.HigherTerm, wording.SteppedDown, wording.Lost)
	return whatChangedAfter(c, clock.Opening(c.Time, c.Cluster.Region, isBy))
}

func whatChangedAfter(c *cause.Change, opening phrase.Phrase) phrase.Phrase {
	var what, before phrase.Phrase
	switch hasReason := !c.Reason.IsEmpty(); {
	case !hasReason && mayNotLead(c):
		what = prose.Sentence("{opening}{member} probably replaced {former} as leader, in term {term}.", opening, c.To(), c.From(), c.Next.Term)
		before = prose.Sentence("Raft before etcd 3.3 also logs this line for a member that only has a higher term.")
	case c.Next == nil:
		what, before = prose.Sentence("{opening}{member} lost its leadership.", opening, c.From()), prose.Sentence("It {reason}.", c.Reason).If(hasReason)
	case c.IsDirect && c.From() != c.To() && hasReason:
		what = prose.Sentence("{opening}{member} took over from {former}, which {reason}.", opening, c.To(), c.From(), c.Reason)
	case c.IsDirect && c.From() != c.To():
		what = prose.Sentence("{opening}{member} took over from {former} in term {term}.", opening, c.To(), c.From(), c.Next.Term)
	case c.Old == nil:
		what = prose.Sentence(becameLeader, opening, c.To(), c.Next.Term)
	case c.From() == c.To():
		what = prose.Sentence("{opening}{member} was elected again, in term {term}.", opening, c.To(), c.Next.Term)
		before = prose.Sentence("Before, it {reason}.", c.Reason).If(hasReason)
	default:
		what, before = prose.Sentence(becameLeader, opening, c.To(), c.Next.Term), prose.Sentence("Earlier, {former} had led.", c.From())
		before = prose.Sentence("An earlier leader, {former}, {reason}.", c.From(), c.Reason).If(hasReason).Or(before)
	}
	return phrase.Paragraph(what, before)
}

// mayNotLead reports whether the only sign of a leader is a line that old raft also writes for others. The line before it would tell.
func mayNotLead(c *cause.Change) bool {
	if c.Old == nil || c.Next == nil {
		return false
	}
	line := c.Next.Won
	return line.Kind == wording.Found && line.Before != 0 && line.Source.MayHaveOldRaft()
}

// whyElected is about an election before which no leader is known.
func whyElected(c *cause.Change) phrase.Phrase {
	switch campaign := c.Next.CampaignOf(c.Next.Leader); {
	case c.LostStore != "":
		return prose.Sentence("Just before, {store} had become unreachable.", account.StoreCalled(c.LostStore))
	case campaign.Passed != nil && c.Cluster.CheckQuorum:
		return prose.Sentence(passedPreVote, c.To())
	case campaign.TimedOut != nil:
		return prose.Sentence("Before that, {member} had heard no leader.", c.To())
	}
	return prose.Sentence("The logs begin too late to show why.")
}

func (f *finder) ofChange(c *cause.Change) Finding {
	found := Finding{
		Kind: "leader_changed", Words: Describe(c, f.Clock), First: c.Time, Causes: c.Causes, Evidence: c.Evidence, Rank: changeRank,
		Next: AdviceAfter(c), Cluster: c.Cluster, Change: c, IsUndecided: slices.Contains(c.Causes, trouble.Unknown),
	}
	if c.Next == nil {
		found.Kind, found.Brief = "leader_lost", phrase.Say("{member} lost its leadership", c.From())
		return found
	}
	wasSeen := slices.ContainsFunc(c.Next.Campaigns, func(k *account.Campaign) bool { return k.Stood != nil })
	if found.Brief = phrase.Say("{member} became leader in term {term}", c.To(), c.Next.Term); c.Old == nil && c.IsSeenLater && !wasSeen {
		found.Rank = SteadyRank // It is what any member finds that has been away.
	} else if c.Old == nil {
		found.Rank = electionRank
	} else if mayNotLead(c) {
		found.Brief = phrase.Say("{member} probably became leader in term {term}", c.To(), c.Next.Term)
	}
	return found
}

// AdviceAfter says what to look at after a change.
func AdviceAfter(c *cause.Change) trouble.Advice {
	switch {
	case c.IsSilence && c.Old.End.Is(wording.HigherTerm):
		return trouble.Advice{Next: "The former leader did not crash. Look for a stall of its disk or CPU, and for packet loss, at that time."}
	case c.IsSilence:
		return trouble.Advice{Next: "The former leader's log shows whether it had ended, had stalled or was cut off."}
	case c.Causes[0] == trouble.Disturbed:
		return adviceOnHigherTerm(c.Cluster)
	}
	return c.Cluster.Program.AdviceFor(c.Causes[0])
}

// adviceOnHigherTerm does not recommend pre-vote to those who have it.
func adviceOnHigherTerm(c *account.Cluster) trouble.Advice {
	if c.PreVote {
		return trouble.Advice{Next: "With pre-vote, a term usually rises only when a majority hears no leader. Look for a stall of the leader, and for packet loss."}
	}
	return c.Program.AdviceFor(trouble.Disturbed)
}

// findChanges adds the changes of a cluster that have a new leader.
func (f *finder) findChanges(changes []*cause.Change) {
	if len(changes) > ListedChangesMax && !f.listsAll {
		f.add(f.ofManyChanges(changes, prose.SomeChanges.Of(len(changes)), func(c *cause.Change) phrase.Phrase { return c.From().Phrase() }))
		return
	}
	for _, c := range changes {
		found, witness := f.ofChange(c), c.Cluster.Members[c.Next.Won.Member]
		if o := cmp.Or(witness.OutageAt(c.Time), &account.Outage{}); o.End != nil && o.End.Term == c.Next.Term && o.IsLong() && found.IsUndecided {
			why, lines := whatVotersDid(o.Candidacy(), false)
			found.addIfRoom(prose.Sentence("{member} had asked for votes{often}{why}.", witness, f.rounds(o), why), append(lines, o.FirstRound)...)
			found.Rank = min(found.Rank, electionRank)
		}
		f.add(found)
	}
}

var afterCause = map[trouble.Cause]phrase.Template{
	trouble.Killed: "after the process of {former} had ended", trouble.Stopped: "after {former} had been stopped",
	trouble.Transferred: "when {former} handed over its leadership", trouble.Removed: "after {former} was removed",
	trouble.Frozen: "after {former} had been frozen", trouble.Disk: "after slow syncs on {former}",
	trouble.Network: "after {former} had lost contact with a majority", trouble.QuorumLost: "after {former} had lost its majority",
	trouble.Disturbed: "after a higher term had disturbed {former}", trouble.Unknown: unexplained,
}

func themeOf(c *cause.Change) phrase.Template {
	if c.IsSilence {
		return "after {former} was no longer heard"
	}
	return afterCause[c.Causes[0]]
}

// sharedCause says why changes with the same theme have happened. leader names the former leader of one.
func sharedCause(changes []*cause.Change, leader func(*cause.Change) phrase.Phrase) phrase.Phrase {
	theme := themeOf(changes[0])
	if theme == unexplained {
		return phrase.Say(theme)
	}
	leaders := lists.Map(lists.GroupBy(changes, (*cause.Change).From), func(same []*cause.Change) phrase.Phrase { return leader(same[0]) })
	why := phrase.Say(theme, prose.Alternatives(prose.DistinctPhrases(leaders)))
	if slices.ContainsFunc(changes, func(c *cause.Change) bool { return len(c.Causes) > 1 && !c.IsSilence }) {
		return phrase.Say("most likely {cause}", why)
	}
	return why
}

// ofManyChanges makes one finding of many changes. what says how many.
func (f *finder) ofManyChanges(changes []*cause.Change, what phrase.Phrase, leader func(*cause.Change) phrase.Phrase) Finding {
	const themesMax = 2
	groups := lists.GroupBy(changes, themeOf)
	weight := func(group []*cause.Change) int { return len(group) * lists.OneIf(themeOf(group[0]) != unexplained) }
	slices.SortStableFunc(groups, func(a, b []*cause.Change) int { return weight(b) - weight(a) })
	parts := []phrase.Phrase{phrase.Say("all of them {cause}", sharedCause(groups[0], leader))}
	if len(groups) > 1 {
		parts = lists.Map(groups[:themesMax], func(group []*cause.Change) phrase.Phrase {
			return phrase.Plural{"one of them {cause}", "{count} of them {cause}"}.Of(len(group), sharedCause(group, leader))
		})
	}
	example := groups[0][len(groups[0])-1]
	found, total := f.ofChange(example), time.Duration(0)
	found.Kind, found.Count, found.Rank, found.Causes, found.Brief = "leader_changes", len(changes), changeRank, example.Causes[:1], what
	for _, c := range changes {
		if found.First, found.Last = min(found.First, c.Time), max(found.Last, c.Time); hasKnownCost(c) {
			total, found.Worst = total+c.WithoutLeader, max(found.Worst, c.WithoutLeader)
		}
	}
	found.Words = prose.Sentence("{changes}{when}: {causes}.", what, f.Clock.During(found.First, found.Last), phrase.Clauses(", ", " and ", parts))
	if total > 0 {
		found.addIfRoom(prose.Sentence("Writes were not possible for about {duration} in all.", logtime.Span(total.Microseconds())))
	}
	found.addIfRoom(prose.Sentence(forExample, whatChanged(example, f.Clock)))
	return found
}
