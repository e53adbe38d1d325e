package etcdlog

import (
	"cmp"
	"slices"
	"time"
)

// listedChangesMax is how many changes of leader are findings of their own. More are one finding.
const listedChangesMax = 5

func (c *Change) from() *member { return c.cluster.members[c.old.leader] }

// time returns when the new leader took over, or else when the old one was lost.
func (c *Change) time() int64 {
	if c.next != nil {
		return c.next.at
	}
	if c.noticed != nil {
		return c.noticed.at
	}
	return c.cluster.last()
}

// opening begins a sentence about something in a cluster. at may be 0.
func (c *cluster) opening(clock clock, at int64) phrase { return clock.opening(at, c.region, false) }

// sentence says what happened to somebody who has just been woken up.
func (c *Change) sentence(clock clock) phrase {
	isBy := c.next != nil && c.old != nil && c.seenLater && c.From != c.To
	return c.sentenceAfter(clock.opening(c.time(), c.Region, isBy))
}

// headline is the first sentence, without the time.
func (c *Change) headline() phrase { return c.sentenceAfter(phrase{}).parts[0] }

const (
	beginsTooLate  template = "The logs begin too late to show why."
	doesNotShow    template = "The logs do not show why."
	noSuccessor    template = "The logs do not show another leader after that."
	endsLeaderless template = "When the logs end, there is no leader."
	becameLeaderIn template = "{opening}{member} became leader in term {term}."
)

func (c *Change) sentenceAfter(opening phrase) phrase {
	if c.next == nil {
		return c.lossSentence(opening)
	}
	to, witness := c.cluster.members[c.next.leader], c.cluster.members[c.next.won.member]
	before := sentence("Before, it {reason}.", c.reason)
	var text phrase
	switch {
	case c.old == nil && c.lostStore != "":
		text = paragraph(sentence("{opening}{member} became leader in term {term}, after {store} had become unreachable.", opening, to, c.Term, storeCalled(c.lostStore)))
	case c.old == nil && c.seenLater:
		return paragraph(sentence("{opening}{member} learned that {leader} leads in term {term}.", opening, witness, to, c.Term),
			sentence("The logs do not show who led before, nor when and why that changed."))
	case c.old == nil:
		text = paragraph(sentence(becameLeaderIn, opening, to, c.Term), sentence(beginsTooLate))
	case c.seenLater && c.From == c.To:
		return paragraph(sentence("{opening}{member} was leader again, in term {term}.", opening, to, c.Term), before)
	case c.seenLater:
		return paragraph(sentence("{opening}{member} had already taken over from {former}, which {reason}.", opening, to, c.from(), c.reason))
	case c.From == c.To:
		text = paragraph(sentence("{opening}{member} was elected again.", opening, to), before)
	case c.Reason == unknownReason:
		text = paragraph(sentence("{opening}{member} took over from {former} in term {term}.", opening, to, c.from(), c.Term), sentence(doesNotShow))
	default:
		text = paragraph(sentence("{opening}{member} took over from {former}, which {reason}.", opening, to, c.from(), c.reason))
	}
	if c.next.won.implied && c.next.won.lastLog != [2]uint64{} { // It is a vote.
		text = paragraph(text, sentence("Only the winner logs that, but {member} voted for it, and no election followed.", witness))
	}
	if c.old == nil || c.WithoutLeader < 100*time.Millisecond || !isTime(c.At) || c.Estimated && c.Causes[0] == Unknown {
		return text
	}
	length := rounded(c.WithoutLeader.Round(100 * time.Millisecond))
	if c.atMost {
		length = say("up to {duration}", length)
	} else if c.Estimated {
		length = say("about {duration}", length)
	}
	if c.Region != 0 {
		return paragraph(text, sentence("The region could not accept writes for {duration}.", length))
	}
	return paragraph(text, sentence("The cluster could not accept writes for {duration}.", length))
}

// lossSentence is about a leader without a successor in the logs. Those of a minority cannot show that there is none.
func (c *Change) lossSentence(opening phrase) phrase {
	switch {
	case c.cluster.hasNoMajority() && c.Region == 0:
		return paragraph(sentence(endsLeaderless), sentence("{member}, the last leader, {reason}.", c.from(), c.reason))
	case c.Reason == unknownReason:
		return paragraph(sentence("{opening}{member} lost its leadership, for a reason that is not in these lines.", opening, c.from()), sentence(noSuccessor))
	}
	return paragraph(sentence("{opening}{member} lost its leadership.", opening, c.from()), sentence("It {reason}.", c.reason), sentence(noSuccessor))
}

// findChanges adds the changes of a cluster that have a new leader.
func (f *finder) findChanges(c *cluster, changes []*Change, episodes []*episode) {
	for _, change := range changes {
		for _, e := range change.Evidence {
			f.told[e.event] = true
		}
	}
	if len(changes) > listedChangesMax && !f.listsAll {
		f.add(f.pattern(changes, someChanges.of(len(changes)), func(c *Change) phrase { return c.from().phrase() }))
		return
	}
	ended := map[*event]*episode{}
	for _, e := range episodes {
		ended[e.end] = e
	}
	for _, change := range changes {
		found := f.ofChange(change)
		if e := ended[change.next.won]; e != nil && e.campaigns > 1 && change.Causes[0] == Unknown {
			why, lines := f.why(c, e, nil)
			found.add(sentence("Before that, {member} had asked for votes{often}.", e.member, e.asking(f.clock)), why)
			found.Evidence, found.rank = c.evidence(append(lines, e.begin, change.next.won)...), min(found.rank, electionRank)
		}
		f.add(found)
	}
}

func (f *finder) ofChange(c *Change) Finding {
	found := Finding{
		Kind: "leader_changed", words: c.sentence(f.clock), First: c.time(), Causes: c.Causes, Evidence: c.Evidence, rank: changeRank,
		advice: c.cluster.program.adviceFor(c.Causes[0]), cluster: c.cluster, change: c, isUndecided: c.Causes[0] == Unknown,
	}
	if c.next == nil {
		found.Kind = "leader_lost"
	} else if c.old == nil && c.seenLater {
		found.rank = steadyRank // It is what any member finds that has been away.
	} else if c.old == nil {
		found.rank = electionRank
	}
	return found
}

// afterCause says what came before changes.
var afterCause = map[Cause]template{
	Killed: "after the process of {former} had ended", Stopped: "after {former} was told to stop", Transferred: "when {former} handed over its leadership",
	Removed: "after {former} was removed", Frozen: "after {former} had been frozen", Disk: "after slow syncs on {former}",
	Network: "after {former} had lost contact with a majority", QuorumLost: "after {former} had lost its majority",
	Disturbed: "after a higher term had disturbed {former}",
}

// like is a number of changes with the same cause.
type like struct {
	cause  Cause
	leader phrase
	count  int
	// unsure is how many of them have other possible causes.
	unsure int
	last   *Change
}

// likes groups changes by their most likely cause, and by their former leader if one has had most of them. The largest group comes first.
func likes(changes []*Change, leader func(*Change) phrase) []*like {
	type key struct {
		cause  Cause
		leader string
	}
	keyOf := func(c *Change) key {
		if c.old == nil || c.Causes[0] == Unknown {
			return key{cause: Unknown}
		}
		return key{c.Causes[0], leader(c).String()}
	}
	counts, ofCause := map[key]int{}, map[Cause]int{}
	for _, c := range changes {
		counts[keyOf(c)]++
		ofCause[keyOf(c).cause]++
	}
	const fewMax = 3 // So many leaders are named for one cause.
	groups, all := map[key]*like{}, []*like(nil)
	for _, c := range changes {
		k, former := keyOf(c), phrase{}
		if k.cause != Unknown {
			former = leader(c)
		}
		if counts[k]*(fewMax+1) <= ofCause[k.cause] && k.cause != Unknown && ofCause[k.cause]-counts[k] > fewMax {
			former = say("another leader")
			k.leader = former.String()
		}
		if groups[k] == nil {
			groups[k] = &like{cause: k.cause, leader: former}
			all = append(all, groups[k])
		}
		groups[k].count++
		groups[k].unsure += oneIf(len(c.Causes) > 1)
		groups[k].last = c
	}
	slices.SortStableFunc(all, func(a, b *like) int { return cmp.Compare(b.count, a.count) })
	return all
}

// pattern makes one finding of many changes. what says how many, and leader names the former leader of one.
func (f *finder) pattern(changes []*Change, what phrase, leader func(*Change) phrase) Finding {
	found := Finding{Kind: "leader_changes", Count: len(changes), First: changes[0].time(), rank: changeRank}
	without := time.Duration(0)
	for _, c := range changes {
		found.First, found.Last = min(found.First, c.time()), max(found.Last, c.time())
		if c.old != nil && c.next != nil && !c.seenLater && c.Causes[0] != Unknown {
			without, found.Worst = without+c.WithoutLeader, max(found.Worst, c.WithoutLeader)
		}
	}
	groups := likes(changes, leader)
	var parts []phrase
	rest := len(changes)
	for i, g := range groups[:min(len(groups), listedMax-1)] {
		why := say("for reasons that the logs do not show")
		if g.cause != Unknown {
			why = say(afterCause[g.cause], g.leader)
		}
		if g.cause != Unknown && g.unsure > g.count/2 {
			why = say("most likely {cause}", why)
		}
		switch {
		case g.count == len(changes):
			parts = append(parts, say("all of them {cause}", why))
		case i == 0:
			parts = append(parts, plural{"one of them {cause}", "{count} of them {cause}"}.of(g.count, why))
		default:
			parts = append(parts, plural{"one {cause}", "{count} {cause}"}.of(g.count, why))
		}
		rest -= g.count
	}
	if rest > 0 {
		parts = append(parts, plural{"one for other reasons", "{count} for other reasons"}.of(rest))
	}
	found.add(sentence("{changes}{when}: {causes}.", what, f.clock.during(found.First, found.Last), clauses(", ", " and ", parts)))
	example := groups[0]
	if example.cause == Unknown && len(groups) > 1 {
		example = groups[1]
	}
	c := example.last
	if without >= 100*time.Millisecond && c.Region == 0 && isTime(found.First) {
		found.add(sentence("Writes were not possible for about {total} in all, and for {longest} at the longest.", span(without.Microseconds()), span(found.Worst.Microseconds())))
	}
	found.add(forExample(c.sentence(f.clock).endingBefore(doesNotShow, beginsTooLate)))
	found.Causes, found.Evidence, found.advice = []Cause{example.cause}, c.Evidence, c.cluster.program.adviceFor(example.cause)
	found.cluster, found.change, found.isUndecided = c.cluster, c, groups[0].cause == Unknown
	return found
}

func forExample(example phrase) phrase { return sentence("For example: {sentences}", example) }

// findSingleMember explains the elections of a cluster with one member, and reports whether it is one.
func (f *finder) findSingleMember(c *cluster, changes []*Change) bool {
	if len(c.members) != 1 {
		return false
	}
	m := c.sorted()[0]
	var proof, won *event
	count, first := 0, int64(0)
	for _, e := range m.events {
		switch {
		case e.kind == alone || e.kind == configured && len(e.config.voters) == 1 || e.kind == answered && e.peer == m.id && proof == nil:
			proof = e
		case e.kind == becameLeader:
			won, count, first = e, count+1, cmp.Or(first, e.at)
		}
	}
	if proof == nil || won == nil || proof.at > won.at+c.timeout && proof.kind == answered {
		return false
	}
	found := Finding{Kind: "single_member", Count: count, First: first, Last: won.at, Evidence: c.evidence(proof, won), rank: steadyRank, cluster: c}
	if proof.kind == answered {
		found.add(sentence("{member} seems to be the only member of its cluster, so it elects itself each time it starts.", m))
	} else {
		found.add(sentence("{member} is the only member of its cluster, so it elects itself each time it starts.", m))
	}
	found.add(sentence("It did so{often}. That election is normal.", f.clock.often(count, first, won.at)))
	if count > 1 {
		found.rank, found.advice = restartsRank, advice{"What matters is why it started again. Look at the last lines before each start.", ""}
	}
	f.add(found)
	for _, change := range changes {
		if f.listsAll {
			f.add(f.ofChange(change))
		}
	}
	return true
}
