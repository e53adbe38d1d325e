package finding

import (
	"cmp"
	"slices"
	"strings"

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

// addIfRoom adds a sentence with its evidence, unless it is not the first and makes the finding too long. It reports whether it has.
func (f *Finding) addIfRoom(sentence phrase.Phrase, lines ...*fact.Fact) bool {
	if !f.Words.IsEmpty() && len(strings.Fields(f.Words.String()+" "+sentence.String()+" "+strings.Join(f.Next.Sentences(), " "))) > wordsMax {
		return false
	}
	f.addWithEvidence(sentence, lines...)
	return true
}

func (f *Finding) addWithEvidence(sentence phrase.Phrase, lines ...*fact.Fact) {
	lines = append(lines, lists.Map(f.Evidence, func(old account.Evidence) *fact.Fact { return old.Fact })...)
	f.Words, f.Evidence = phrase.Paragraph(f.Words, sentence), f.Cluster.Evidence(lines...)
}

// findInCluster says who leads a cluster, and why that has changed.
func (f *finder) findInCluster(c *account.Cluster, changes []*cause.Change) {
	if lines := c.Contradiction; lines != nil {
		f.add(Finding{
			Kind: "mixed_groups", First: lines[0].At, Last: lines[1].At, Evidence: c.Evidence(lines...), Rank: electionRank, Cluster: c,
			Words: prose.Sentence("These lines cannot be the history of one raft group: they contradict each other about terms or leaders. " +
				"They may be from several groups that no line names, so raftplay does not explain their elections."),
			Next: trouble.Advice{Next: "Explain the lines of one group at a time, with the oldest line first."},
		})
		return
	}
	if f.findSingleMember(c) && (!f.listsAll || len(changes) == 0) {
		return
	}
	for _, change := range changes {
		for _, e := range change.Evidence {
			if e.Fact.Kind > wording.Missing {
				f.told[e.Fact] = true
			}
		}
	}
	var loss *cause.Change
	if n := len(changes); n > 0 && changes[n-1].Next == nil {
		changes, loss = changes[:n-1], changes[n-1]
	}
	f.findChanges(changes)
	f.findOpenElection(c, loss)
	for _, m := range c.ByName {
		f.findLostContact(m)
	}
	f.findIgnoredLeader(c)
	if len(changes) == 0 && loss == nil {
		f.findSteady(c)
	}
}

// findSingleMember explains the elections of a cluster with one member, and reports whether it is one.
func (f *finder) findSingleMember(c *account.Cluster) bool {
	if len(c.Members) != 1 {
		return false
	}
	var proof *fact.Fact
	var wins []*fact.Fact
	for i, line := range c.Facts {
		if line.Kind == wording.Alone || line.Kind == wording.Configured && len(line.Config.Voters) == 1 {
			proof = line
		} else if line.Kind == wording.BecameLeader {
			// It has asked nobody between standing and counting its own vote.
			if i > 1 && c.Facts[i-1].Kind == wording.Answered && c.Facts[i-2].Kind == wording.BecameCandidate {
				proof = cmp.Or(proof, c.Facts[i-1])
			}
			if proof != nil { // Before that, it may have had others.
				wins = append(wins, line)
			}
		}
	}
	if len(wins) == 0 {
		return false
	}
	first, last := wins[0], wins[len(wins)-1]
	found := Finding{Kind: "single_member", Count: len(wins), First: first.At, Last: last.At, Evidence: c.Evidence(proof, last), Rank: SteadyRank, Cluster: c}
	found.add(prose.Sentence("{member} knows no other voter, so it elects itself each time it starts. It did so{often}, which is normal in a cluster of one.",
		c.ByName[0], f.Clock.Often(len(wins), first.At, last.At)))
	if len(wins) > 1 {
		found.Rank, found.Next = restartsRank, trouble.Advice{Next: "What matters is why it started again. Look at the last lines before each start."}
	}
	f.add(found)
	return true
}

// findLostContact says that a member was without a leader for a while, although that had not changed.
func (f *finder) findLostContact(m *account.Member) {
	all := slices.DeleteFunc(slices.Clone(m.Outages), func(o *account.Outage) bool {
		isBack := o.End.Is(wording.Found) && o.Rounds > 0 && o.End.Term == o.Begin.Term && m.StateAfter(o.LastRound).Roles == account.PreCandidate
		keptItsTerm := isBack && !o.HasStood && o.Begin.Kind != wording.HigherTerm
		return !keptItsTerm || o.Lost != o.End.Peer && (o.Lost != 0 || o.Rounds < 3)
	})
	if len(all) == 0 {
		return
	}
	c, first, last := m.Cluster, all[0], all[len(all)-1]
	o := slices.MaxFunc(all, func(a, b *account.Outage) int { return cmp.Compare(a.End.At-a.Begin.At, b.End.At-b.Begin.At) })
	found := Finding{
		Kind: "lost_contact", Count: len(all), First: first.Begin.At, Last: last.End.At, Evidence: c.Evidence(o.Begin, o.End), Rank: troubleRank, Cluster: c,
		Next:  trouble.Advice{Next: "Look for packet loss between the two, and for a stall of either, at that time."},
		Brief: phrase.Say("{member} lost and found its leader{often}", m, f.Clock.Often(len(all), first.Begin.At, last.Begin.At)),
	}
	var length phrase.Phrase
	if logtime.IsTime(o.Begin.At) {
		found.Worst = logtime.Duration(o.End.At - o.Begin.At)
		length = phrase.Say(" for {duration}", logtime.Rounded(found.Worst))
	}
	found.add(prose.Sentence("{opening}{member} heard no leader{length}, and then found {leader}, the leader of the same term.",
		f.Clock.Opening(o.Begin.At, 0, false), m, length, c.Members[o.End.Peer]))
	found.add(prose.Sentence("{clause}.", found.Brief).If(len(all) > 1))
	f.add(found)
}

// findIgnoredLeader says that a member is in a higher term than the last leader, whose messages it therefore ignores.
func (f *finder) findIgnoredLeader(c *account.Cluster) {
	term := c.History().LastLeader().Term
	lines := lists.Filter(c.Facts, func(line *fact.Fact) bool {
		return line.Kind == wording.LowerTerm && line.IsFromLeader() && line.Term == term
	})
	if last := lists.Last(lines); last != nil {
		brief := phrase.Say("{member} ignored {leader}, the leader of the older term {term}", c.Members[last.Member], c.Members[last.Peer], term)
		f.add(Finding{
			Kind: "leader_ignored", Count: len(lines), First: lines[0].At, Last: last.At, Evidence: c.Evidence(lines[0], last), Rank: troubleRank,
			Words: prose.Sentence("{opening}{clause}, because it was already in term {ownTerm}.", f.Clock.Opening(last.At, c.Region, false), brief, last.Before),
			Brief: brief, Cluster: c, Next: adviceOnHigherTerm(c),
		})
	}
}

// followedUntil returns until when a member's lines show it with the leader of a term, or 0.
func followedUntil(m *account.Member, leader *account.Election) (until int64) {
	isWith := false
	for i, line := range m.Facts {
		if isWith {
			until = line.At - line.Took.Microseconds()*int64(lists.OneIf(line.Is(wording.Started, wording.Missing)))
		}
		follows := m.States[i].Term == leader.Term && m.States[i].Leader == leader.Leader
		isWith = follows && (isWith || line.Kind < wording.Missing) && !line.Is(wording.Signaled, wording.Closed)
	}
	if isWith {
		return m.Last
	}
	return until
}

// steadyUntil returns until when the logs exclude another leader. That takes a majority. A minority notices one only after two
// timeouts, and not at all while it is frozen.
func steadyUntil(c *account.Cluster, leader *account.Election) (end int64) {
	var ends []int64
	for _, m := range c.ByName {
		until := followedUntil(m, leader)
		ends = append(ends, until)
		for _, s := range m.Sources {
			if s.LastSilence.To+m.Shift > m.Last-c.Timeout {
				until = min(until, s.LastSilence.From+m.Shift)
			}
		}
		if m.HasServersLines() {
			end = max(end, until-2*c.Timeout)
		}
	}
	if majority := max(c.Voters, 2)/2 + 1; len(ends) >= majority && c.LogsConnections {
		slices.Sort(ends)
		end = max(end, ends[len(ends)-majority])
	}
	return end
}

// findSteady says who leads a cluster whose logs show no change, and for what time they show that.
func (f *finder) findSteady(c *account.Cluster) {
	l := c.History().LastLeader()
	i := slices.IndexFunc(c.Facts, func(line *fact.Fact) bool { return line.Is(wording.Found, wording.BecameLeader) && line.Term == l.Term })
	if len(c.History().Leaders) != 1 || i < 0 {
		return
	}
	line, leader, isNew := c.Facts[i], c.Members[l.Leader], l.IsFirst && l.Won != nil
	found := Finding{Kind: "leader", First: line.At, Evidence: c.Evidence(line), Rank: SteadyRank, Cluster: c}
	switch end := steadyUntil(c, l); {
	case logtime.IsTime(line.At) && (end > line.At+c.Timeout || isNew && end > 0):
		if found.Kind, found.Last = "no_change", max(end, line.At); isNew {
			found.First = c.Facts[0].At // The first election of a new cluster is no change.
		}
		found.add(prose.Sentence("These logs show no change of leader between {first} and {last}. {member} leads in term {term}.",
			f.Clock.Stamp(found.First), f.Clock.Stamp(found.Last), leader, l.Term))
	case line != l.Shown:
		return
	case line.Member == l.Leader:
		found.IsUndecided = !isNew
		found.add(prose.Sentence(becameLeader, f.Clock.Opening(line.At, 0, false), leader, l.Term))
	default:
		found.IsUndecided = true
		found.add(prose.Sentence("{opening}{member} learned that {leader} leads in term {term}. These lines do not show whether that is a new leader.",
			f.Clock.Opening(line.At, 0, false), c.Members[line.Member], leader, l.Term))
	}
	f.add(found)
}

// findNothing is the answer about logs that show neither a change nor a trouble.
func (f *finder) findNothing() {
	for _, c := range f.Clusters {
		for _, line := range slices.Backward(c.Facts) {
			if line.Kind.IsRafts() && f.addFragment(c, line) {
				return
			}
		}
	}
	all, notUnderstood := f.Lines()
	lines := all - notUnderstood
	f.add(Finding{
		Kind: "nothing", Count: lines, First: f.Clock.First, Last: f.Clock.Last, Rank: SteadyRank, IsUndecided: true,
		Words: phrase.Plural{
			"This line{when} shows no election that raftplay can explain, and no trouble that it knows.",
			"These {count} lines{when} show no election that raftplay can explain, and no trouble that it knows.",
		}.Of(lines, f.Clock.During(f.Clock.First, f.Clock.Last)),
	})
}

// addFragment says what one line shows of an election that the logs have too little of, and reports whether it shows any.
func (f *finder) addFragment(c *account.Cluster, line *fact.Fact) bool {
	found := Finding{Kind: "election", First: line.At, Evidence: c.Evidence(line), Rank: electionRank, Cluster: c, IsUndecided: true}
	opening, m, peer := f.Clock.Opening(line.At, c.Region, false), c.Members[line.Member], c.Members[line.Peer]
	switch o := cmp.Or(m.OutageAt(line.At), &account.Outage{}); {
	case line.Kind == wording.BecameLeader:
		found.add(prose.Sentence(becameLeader, opening, m, line.Term))
	case o.Rounds > 0 && o.End == line && line.Kind != wording.ToldToCampaign && m.StateAfter(line).Roles == account.Follower:
		found.add(prose.Sentence("{opening}{member} was a follower again, as when it hears a leader. It had asked for votes{often}.", opening, m, f.rounds(o)))
	case o.LastRound == line:
		found.add(prose.Sentence(wasCampaigning, opening, m, ""))
	case peer == nil || peer == m:
		return false
	case line.Kind == wording.HigherTerm:
		if found.Words, found.Brief = f.raisedTerm(c, line), phrase.Say("{member} had no leader", m).If(!line.IsFromLeader()); line.IsResponse() {
			found.Next = adviceOnHigherTerm(c)
		}
	case line.Is(wording.Granted, wording.Refused, wording.Ignored):
		found.add(prose.Sentence(wasAsked, m, peer, f.Clock.Often(1, line.At, line.At)))
	case fragmentWords[line.Kind] != "":
		found.Words, found.Brief = prose.Sentence(fragmentWords[line.Kind], opening, m, peer), phrase.Say("{member} had no leader", m).If(o.Begin == line)
	default:
		return false
	}
	f.add(found)
	return true
}

var fragmentWords = map[wording.Kind]phrase.Template{
	wording.Lost:           "{opening}{member} lost its leader, {former}.",
	wording.Transferring:   "{opening}{member} began to hand over its leadership to {successor}.",
	wording.ToldToCampaign: "{opening}{member} was asked by {leader} to take over its leadership.",
	wording.LowerTerm:      "{opening}{member} ignored a message of {sender} from an earlier term. A few such lines are normal after an election.",
}
