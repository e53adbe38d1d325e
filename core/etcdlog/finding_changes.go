package etcdlog

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// listedChangesMax is how many changes of leader are findings of their own. More are one finding.
const listedChangesMax = 5

func (c *Change) calledFrom() string { return c.cluster.members[c.old.leader].called }

func (c *Change) calledTo() string { return c.cluster.members[c.next.leader].called }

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

// opening begins a sentence about something in a cluster: "At 16:52:11, " or "At 16:52:11 in region 10, ".
func (c *cluster) opening(clock clock, at int64) string {
	text := clock.opening(at)
	switch {
	case c.region == 0:
		return text
	case text == "":
		return fmt.Sprintf("In region %d, ", c.region)
	}
	return fmt.Sprintf("%s in region %d, ", text[:len(text)-len(", ")], c.region)
}

// sentence says what happened to somebody who has just been woken up.
func (c *Change) sentence(clock clock) string {
	opening := c.cluster.opening(clock, c.time())
	if c.next == nil {
		return c.lossSentence(opening)
	}
	to, witness := c.calledTo(), c.cluster.members[c.next.won.member].called
	var text string
	switch {
	case c.old == nil && c.lostStore != "":
		text = sentencef("%s%s became leader in term %d, after %s had become unreachable.", opening, to, c.Term, c.lostStore)
	case c.old == nil && c.seenLater:
		return sentencef("%s%s learned that %s leads in term %d. The logs do not show who led before, nor when and why that changed.", opening, witness, to, c.Term)
	case c.old == nil:
		text = sentencef("%s%s became leader in term %d. The logs begin too late to show why.", opening, to, c.Term)
	case c.seenLater && c.From == c.To:
		return sentencef("%s%s was leader again, in term %d. Before, it %s.", opening, to, c.Term, c.Reason)
	case c.seenLater:
		return sentencef("%s%s had already taken over from %s, which %s.", strings.Replace(opening, "At ", "By ", 1), to, c.calledFrom(), c.Reason)
	case c.From == c.To:
		text = sentencef("%s%s was elected again. Before, it %s.", opening, to, c.Reason)
	case c.Reason == unknownReason:
		text = sentencef("%s%s took over from %s in term %d. The logs do not show why.", opening, to, c.calledFrom(), c.Term)
	default:
		text = sentencef("%s%s took over from %s, which %s.", opening, to, c.calledFrom(), c.Reason)
	}
	if c.next.won.implied && c.next.won.lastLog != [2]uint64{} { // It is a vote.
		text = paragraph(text, sentencef("Only the winner logs that, but %s voted for it, and no election followed.", witness))
	}
	if c.old == nil || c.WithoutLeader < 100*time.Millisecond || !isTime(c.At) || c.Estimated && c.Causes[0] == Unknown {
		return text
	}
	about, what := "", "cluster"
	if c.atMost {
		about = "up to "
	} else if c.Estimated {
		about = "about "
	}
	if c.Region != 0 {
		what = "region"
	}
	return fmt.Sprintf("%s The %s could not accept writes for %s%s.", text, what, about, rounded(c.WithoutLeader.Round(100*time.Millisecond)))
}

const noSuccessor = "The logs do not show another leader after that."

// lossSentence is about a leader without a successor in the logs. Those of a minority cannot show that there is none.
func (c *Change) lossSentence(opening string) string {
	switch {
	case c.cluster.hasNoMajority() && c.Region == 0:
		return "When the logs end, there is no leader. " + sentencef("%s, the last leader, %s.", c.calledFrom(), c.Reason)
	case c.Reason == unknownReason:
		return paragraph(sentencef("%s%s lost its leadership, for a reason that is not in these lines.", opening, c.calledFrom()), noSuccessor)
	}
	return paragraph(sentencef("%s%s lost its leadership. It %s.", opening, c.calledFrom(), c.Reason), noSuccessor)
}

// findChanges adds the changes of a cluster that have a new leader.
func (f *finder) findChanges(c *cluster, changes []*Change, episodes []*episode) {
	for _, change := range changes {
		for _, e := range change.Evidence {
			f.told[e.event] = true
		}
	}
	if len(changes) > listedChangesMax && !f.listsAll {
		f.add(f.pattern(changes, counted(len(changes), "change of leader", "changes of leader"), func(c *Change) string { return c.calledFrom() }))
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
			found.Text = paragraph(found.Text, sentencef("Before that, %s had %s.", e.member.called, e.asking(f.clock)), why)
			found.Evidence, found.rank = c.evidence(append(lines, e.begin, change.next.won)...), min(found.rank, electionRank)
		}
		f.add(found)
	}
}

func (f *finder) ofChange(c *Change) Finding {
	found := Finding{
		Kind: "leader_changed", Text: c.sentence(f.clock), First: c.time(), Causes: c.Causes, Evidence: c.Evidence, rank: changeRank,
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

// afterCause says what came before changes. %s is the former leader.
var afterCause = map[Cause]string{
	Killed: "after the process of %s had ended", Stopped: "after %s was told to stop", Transferred: "when %s handed over its leadership",
	Removed: "after %s was removed", Frozen: "after %s had been frozen", Disk: "after slow syncs on %s",
	Network: "after %s had lost contact with a majority", QuorumLost: "after %s had lost its majority",
	Disturbed: "after a higher term had disturbed %s",
}

// like is a number of changes with the same cause.
type like struct {
	cause  Cause
	leader string
	count  int
	// unsure is how many of them have other possible causes.
	unsure int
	last   *Change
}

// likes groups changes by their most likely cause, and by their former leader if one has had most of them. The largest group comes first.
func likes(changes []*Change, leader func(*Change) string) []*like {
	type key struct {
		cause  Cause
		leader string
	}
	keyOf := func(c *Change) key {
		if c.old == nil || c.Causes[0] == Unknown {
			return key{cause: Unknown}
		}
		return key{c.Causes[0], leader(c)}
	}
	counts, ofCause := map[key]int{}, map[Cause]int{}
	for _, c := range changes {
		counts[keyOf(c)]++
		ofCause[keyOf(c).cause]++
	}
	const fewMax = 3 // So many leaders are named for one cause.
	groups, all := map[key]*like{}, []*like(nil)
	for _, c := range changes {
		k := keyOf(c)
		if counts[k]*(fewMax+1) <= ofCause[k.cause] && k.cause != Unknown && ofCause[k.cause]-counts[k] > fewMax {
			k.leader = "another leader"
		}
		if groups[k] == nil {
			groups[k] = &like{cause: k.cause, leader: k.leader}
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
func (f *finder) pattern(changes []*Change, what string, leader func(*Change) string) Finding {
	found := Finding{Kind: "leader_changes", Count: len(changes), First: changes[0].time(), rank: changeRank}
	without := time.Duration(0)
	for _, c := range changes {
		found.First, found.Last = min(found.First, c.time()), max(found.Last, c.time())
		if c.old != nil && c.next != nil && !c.seenLater && c.Causes[0] != Unknown {
			without, found.Worst = without+c.WithoutLeader, max(found.Worst, c.WithoutLeader)
		}
	}
	groups := likes(changes, leader)
	var parts []string
	rest := len(changes)
	for i, g := range groups[:min(len(groups), listedMax-1)] {
		share, why := numeral(g.count), "for reasons that the logs do not show"
		if g.count == len(changes) {
			share = "all"
		}
		if i == 0 {
			share += " of them"
		}
		if g.cause != Unknown {
			why = fmt.Sprintf(afterCause[g.cause], g.leader)
		}
		if g.cause != Unknown && g.unsure > g.count/2 {
			why = "most likely " + why
		}
		parts, rest = append(parts, share+" "+why), rest-g.count
	}
	if rest > 0 {
		parts = append(parts, numeral(rest)+" for other reasons")
	}
	found.Text = sentencef("%s%s: %s.", what, f.clock.during(found.First, found.Last), list(parts))
	example := groups[0]
	if example.cause == Unknown && len(groups) > 1 {
		example = groups[1]
	}
	c := example.last
	if without >= 100*time.Millisecond && c.Region == 0 && isTime(found.First) {
		found.Text += fmt.Sprintf(" Writes were not possible for about %s in all, and for %s at the longest.", span(without.Microseconds()), span(found.Worst.Microseconds()))
	}
	found.Text += " For example: " + strings.TrimSuffix(strings.TrimSuffix(c.sentence(f.clock), " The logs do not show why."), " The logs begin too late to show why.")
	found.Causes, found.Evidence, found.advice = []Cause{example.cause}, c.Evidence, c.cluster.program.adviceFor(example.cause)
	found.cluster, found.change, found.isUndecided = c.cluster, c, groups[0].cause == Unknown
	return found
}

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
	found.Text = sentencef("%s %s the only member of its cluster, so it elects itself each time it starts. It did so%s. That election is normal.",
		m.called, choose(oneIf(proof.kind == answered), "seems to be", "is"), f.often(count, first, won.at))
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

// often continues a sentence: " at 16:52:11", or " three times in 8 s (16:52:11 to 16:52:19)".
func (f *finder) often(count int, first, last int64) string {
	if count == 1 {
		return f.clock.during(first, first)
	}
	return " " + times(count) + f.clock.during(first, last)
}
