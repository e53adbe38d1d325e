package oracle

import (
	"maps"
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"raftplay/internal/explain"
	"raftplay/internal/explain/cause"
	"raftplay/internal/explain/trouble"
)

// A predicate reports whether a claim is true, as an operator would understand it.
type predicate func(claim) bool

// predicates has every template that the reader may use for raft's lines. A plural is listed by its singular.
var predicates = merged(leaderSentences, reasons, campaignSentences, obstacles, voteClauses, summaries, notes)

var leaderSentences = map[string]predicate{
	"{opening}{member} became leader in term {term}.":                         won,
	"{member} became leader in term {term}":                                   won,
	"{opening}{member} took over from {former}, which {reason}.":              all(won, ledBefore, tookOver),
	"{opening}{member} took over from {former} in term {term}.":               all(won, ledBefore, tookOver),
	"{opening}{member} was elected again, in term {term}.":                    all(won, ledBefore),
	"{opening}{member} probably replaced {former} as leader, in term {term}.": all(won, ledBefore),
	"{member} probably became leader in term {term}":                          won,
	"An earlier leader, {former}, {reason}.":                                  ledBefore,
	"Earlier, {former} had led.":                                              ledBefore,
	"{opening}{member} lost its leadership.":                                  all(ledBefore, lost),
	"{member} lost its leadership": func(c claim) bool {
		return c.member().did(c.by(), func(s *step) bool { return s.before.leads() && !s.after.leads() })
	},
	"Meanwhile, {leader} was the leader of term {term}.": func(c claim) bool {
		l := c.peer("leader").leadershipOf(c.number("term"))
		return l != nil && c.candidate.was(period{max(l.won.at, c.since), min(l.end.at, c.whole.last)}, state.hasNoLeader) && l.end.at >= c.since
	},
	"{opening}{member} learned that {leader} leads in term {term}. These lines do not show whether that is a new leader.": did(foundLeader),
	"These logs show no change of leader between {first} and {last}. {member} leads in term {term}.": func(c claim) bool {
		l := c.member().leadershipOf(c.number("term"))
		return l != nil && l.lostAt() >= c.time("last").first
	},
	"The logs show no change of leader until {time}.": func(c claim) bool {
		return !some(c.lines[0].peer.region.leaderships[1:], func(l *leadership) bool { return period{c.whole.first, c.time("time").first}.has(l.won.at) })
	},
	"{opening}{member} began to hand over its leadership to {successor}.": did(func(c claim, s *step) bool {
		return s.did == transferring && s.transferee == c.peer("successor").id
	}),
	"{opening}{member} was asked by {leader} to take over its leadership.": did(wasAsked),
	"{member} knows no other voter, so it elects itself each time it starts. It did so{often}, which is normal in a cluster of one.": func(c claim) bool {
		return c.happened(filter(c.member().during(c.whole), func(s *step) bool { return s.wins() && len(s.voters) == 1 }))
	},
	"{member} ignored {leader}, the leader of the older term {term}": did(func(c claim, s *step) bool {
		return s.got.from == c.peer("leader").id && c.hasTerm(s.got.term) && s.got.term < s.before.term && s.got.isFromLeader()
	}),
	"{opening}{member} ignored a message of {sender} from an earlier term. A few such lines are normal after an election.": did(func(c claim, s *step) bool {
		return s.got.from == c.peer("sender").id && s.got.term < s.before.term
	}),
	"{opening}{clause}, because it was already in term {ownTerm}.": func(c claim) bool {
		return c.part("clause").member().did(c.when(), func(s *step) bool { return s.got.isFromLeader() && s.before.term == c.number("ownTerm") })
	},
}

// reasons say why there was an election.
var reasons = map[string]predicate{
	"had been asked to hand over its leadership":                                  ended(handedOver),
	"had handed over its leadership, because it was asked to or was told to stop": ended(handedOver),
	"had begun to hand over its leadership": ended(func(c claim, l *leadership) bool {
		return l.leader.did(c.by(), func(s *step) bool { return s.did == transferring && s.before.term == l.term })
	}),
	"had been asked to hand over its leadership, and kept running": ended(func(_ claim, l *leadership) bool {
		return l.wasHandedOver() && !some(l.leader.machine.down, period{l.lostAt(), l.lostAt()}.overlaps)
	}),
	"had to step down when {member} came with the higher term {term}": ended(byHigherTerm),
	"had to step down when {member}, whose log was behind ({comparison}), came with the higher term {term}": all(ended(byHigherTerm), func(c claim) bool {
		return some(c.member().region.peers, c.wasAhead)
	}),
	"stepped down because it could not reach a majority in time": ended(func(_ claim, l *leadership) bool { return l.end.did == steppedDown }),
	"was restarted": ended(func(_ claim, l *leadership) bool { return l.hasCrashed() }),
	"was not heard in time by {member}": ended(func(c claim, l *leadership) bool {
		return c.member().did(c.by(), func(s *step) bool { return s.timesOut() && s.before.term >= l.term })
	}),
	"was no longer heard by a majority, as the pre-vote shows": ended(func(c claim, l *leadership) bool {
		return c.checkQuorum && some(l.leader.region.peers, func(p *peer) bool {
			return p.did(c.by(), func(s *step) bool { return s.passes() && s.before.term >= l.term })
		})
	}),
	"Before that, {member} had heard no leader.": func(c claim) bool {
		return c.won.leader == c.member() && c.member().did(period{0, c.won.won.at}, func(s *step) bool { return s.timesOut() && s.before.term+1 == c.won.term })
	},
	"{member} passed the pre-vote, so a majority heard no leader.": func(c claim) bool {
		return c.checkQuorum && c.member().did(c.by(), func(s *step) bool { return s.passes() && c.isMeant(s) })
	},
	"{opening}{member} campaigned because {leader} had asked it to take over{why}.": all(wasCampaigning, did(func(c claim, s *step) bool {
		return wasAsked(c, s) && s.stands()
	})),
	"{opening}{sender} raised the term of {member} from {before} to {term}.": did(func(c claim, s *step) bool {
		return s.isRaised() && s.got.from == c.peer("sender").id && s.before.term == c.number("before") && c.hasTerm(s.after.term)
	}),
}

var campaignSentences = map[string]predicate{
	"{member} asked for votes":                                                         askedAtAll,
	"{opening}{member} asked for votes{why}.":                                          askedAtAll,
	"{member} had asked for votes{often}{why}.":                                        asked,
	"{member} asked for votes{often} without winning{why}.":                            all(asked, hasNotWon),
	"{opening}{member} had no leader. It asked for votes{often} without winning{why}.": all(asked, hasNotWon),
	"{opening}{member} has no leader. It asked for votes{often} without winning{why}.": all(asked, hasNotWon, hasNoLeader),
	"{member} has no leader":                                                           hasNoLeader,
	"{member} had no leader":                                                           hadNoLeader,
	"{opening}{member} had no leader, and was campaigning{why}.":                       wasCampaigning,
	"{opening}{member} had lost its leader, {former}, and was campaigning{why}.": all(wasCampaigning, did(func(c claim, s *step) bool {
		led := s.latest(func(s *step) bool { return s.before.leader != 0 })
		return s.campaigns() && led != nil && led.before.leader == c.peer("former").id
	})),
	"{opening}{member} lost its leader, {former}.": did(func(c claim, s *step) bool { return s.before.leader == c.peer("former").id && s.after.leader == 0 }),
	"{opening}{member} lost the election of term {term}{why}.": all(askedAtAll, func(c claim) bool {
		return c.stood(c.member()) && c.member().leadershipOf(c.number("term")) == nil
	}),
	"{opening}{member} was a follower again, as when it hears a leader. It had asked for votes{often}.": all(asked, did(func(_ claim, s *step) bool { return !s.after.campaigns() && !s.after.leads() })),
	"{opening}{member} heard no leader{length}, and then found {leader}, the leader of the same term.": did(func(c claim, s *step) bool {
		i := slices.IndexFunc(s.peer.steps[s.index:], func(s *step) bool { return s.after.leader != 0 })
		if i <= 0 {
			return false
		}
		end, length := s.peer.steps[s.index+i], c.part("length")
		return foundLeader(c, end) && end.after.term == s.after.term && (length.template == nil || length.duration().has(end.at-s.at))
	}),
	"{member} lost and found its leader{often}": func(c claim) bool {
		count, first, _ := c.often()
		if !c.member().did(first, func(s *step) bool { return s.after.leader == 0 }) {
			return false
		}
		return count <= len(filter(c.member().during(period{first.first, c.whole.last}), func(s *step) bool { return s.before.leader == 0 && s.after.leader != 0 }))
	},
	"Then {member} voted for {candidate} in term {term}.": did(func(c claim, s *step) bool {
		return s.did == granted && s.at >= c.since && s.after.vote == c.peer("candidate").id && c.hasTerm(s.after.term)
	}),
	"{voter} got a request from {member}{often}.": func(c claim) bool {
		return c.happened(filter(c.peer("voter").during(c.whole), func(s *step) bool { return s.got.isRequest() && s.got.from == c.member().id }))
	},
	"{members} campaigned too.": func(c claim) bool { return every(c.members(), c.isSeenCampaigning) },
	"Unless a leader handed over to it, {member} passed the pre-vote, so a majority heard no leader.": func(c claim) bool {
		return c.checkQuorum && c.member().did(c.by(), func(s *step) bool { return s.stands() && !s.timesOut() && c.isMeant(s) })
	},
	"This is not new: {terms} have passed since the last entry of {member}.": func(c claim) bool {
		return c.member().did(c.by(), func(s *step) bool { // It is about a request.
			isSeen := func(l *line) bool { return l.step == s || l.got.from == s.peer.id && l.got.last == s.last }
			return s.asks() && s.last[0]+c.part("terms").template.GetCount() <= s.after.term && some(c.lines, isSeen)
		})
	},
}

// obstacles say why a campaign has failed.
var obstacles = map[string]predicate{
	"{members} has not answered by the last line": func(c claim) bool { return every(c.members(), c.hasNotAnswered) },
	"the answer of {members} came too late": func(c claim) bool {
		return every(c.members(), func(voter *peer) bool {
			return c.candidate.did(c.whole, func(s *step) bool { return s.got.isAnswer() && s.got.from == voter.id && s.got.term < s.before.term })
		})
	},
	"{members} was already in a later term": voters(func(s *step) bool {
		return s.did != granted && (s.before.term > s.got.term || s.got.isPreVote() && s.before.term == s.got.term)
	}),
	"{members} already had a leader in that term":                              voters(func(s *step) bool { return s.did == refused && s.after.leader != 0 }),
	"{members} had already voted for another":                                  voters(func(s *step) bool { return s.did == refused && s.after.vote != 0 && s.after.vote != s.got.from }),
	"{members} had voted for itself":                                           voters(func(s *step) bool { return s.did == refused && s.after.vote == s.peer.id }),
	"{members} refused because it had a newer log":                             voters(func(s *step) bool { return s.did == refused && s.hasNewerLog() }),
	"{members} ignored the request, as it still had a leader":                  voters(func(s *step) bool { return s.did == ignored && s.before.leader != 0 }),
	"{members} ignored the request, as it still followed a leader":             voters(func(s *step) bool { return s.did == ignored && !s.before.leads() }),
	"{members} ignored the request, as it was the leader":                      voters(func(s *step) bool { return s.did == ignored && s.before.leads() }),
	"{members} ignored the request, although it was campaigning itself":        voters(func(s *step) bool { return s.did == ignored && s.campaigns() }),
	"The log of {member} was behind that of {voter} ({comparison}).":           func(c claim) bool { return c.wasAhead(c.peer("voter")) },
	"{members} campaigned in the same term, {term}, which can split the vote.": func(c claim) bool { return every(c.members(), c.stood) },
}

var voteClauses = map[string]predicate{
	"{members} gave its vote":     voters(func(s *step) bool { return s.did == granted && !s.got.isPreVote() }),
	"{members} gave its pre-vote": voters(func(s *step) bool { return s.did == granted && s.got.isPreVote() }),
	"{members} refused its vote":  voters(func(s *step) bool { return s.did == refused }),
	"{clause}, {duration} after the request": func(c claim) bool { // It is the least delay of the voters.
		return every(c.part("clause").members(), func(voter *peer) bool {
			return c.candidate.did(c.whole, func(answer *step) bool {
				return answer.got.isAnswer() && answer.got.from == voter.id && c.candidate.did(period{0, answer.at - c.duration().first}, func(s *step) bool {
					return s.asks() && s.stands() != answer.got.isPreVote() && (s.after.term == answer.got.term || !s.stands() && s.at >= c.since)
				})
			})
		})
	},
}

// summaries are about many changes, each of which is also checked by itself.
var summaries = map[string]predicate{
	"{store} took part in elections in {regions}":         inRegions(func(_ claim, l *line) bool { return l.campaigns() || l.got.isRequest() || l.got.isAnswer() }),
	"{store} turned down requests for votes in {regions}": inRegions(func(_ claim, l *line) bool { return l.got.isRequest() && l.did != granted }),
	"{store} has no leader in {regions}":                  inRegions(func(c claim, l *line) bool { return l == c.lastLineOf(l.peer) && l.after.hasNoLeader() }),
	"one change of leader":                                func(c claim) bool { return int(c.template.GetCount()) <= len(c.changes) },
	"one region":                                          func(c claim) bool { return int(c.template.GetCount()) <= len(c.regions) },
	"when {former} handed over its leadership":            someEnded(explain.Transferred),
	"after the process of {former} had ended":             someEnded(explain.Killed),
	"after a higher term had disturbed {former}":          someEnded(explain.Disturbed),
	"after {former} had lost contact with a majority":     someEnded(explain.Network, explain.QuorumLost),
	"after {former} was no longer heard":                  func(c claim) bool { return some(c.changes, func(one *cause.Change) bool { return one.IsSilence }) },
}

// notes are about the lines. Those on missing lines, wrong clocks and several clusters have no predicate, because they are never true here.
var notes = map[string]predicate{
	"This line{when} shows no election that raftplay can explain, and no trouble that it knows.": func(c claim) bool { // A count of votes has no term.
		return int(c.template.GetCount()) <= len(c.lines) && !some(c.lines, func(l *line) bool { return l.showsElection() && !l.says("has received") })
	},
	"{some} of {all} lines was not understood.": func(c claim) bool { // Those about raft's log have no ID, and may be anybody's.
		return int(c.number("all")) <= len(c.lines) && int(c.number("some")) <= len(filter(c.lines, func(l *line) bool { return !l.says("%x") }))
	},
	"These lines do not show who leads. Complete logs would{where}.": func(c claim) bool {
		return !some(c.lines, func(l *line) bool { return l.says("leader %x", "became leader") })
	},
	"Add the log of {members}{where}.": func(c claim) bool {
		return c.part("members").template.GetEnglish() == "the others" || every(c.members(), func(p *peer) bool {
			return p.id != 0 && !some(c.lines, func(l *line) bool { return l.peer == p && l.says("became") })
		})
	},
	" in {duration} ({first} to {last})":         spans,
	" {times} in {duration} ({first} to {last})": spans,
	"In region {region}, ":                       isInRegion,
	"At {time} in region {region}, ":             isInRegion,
	"At {time} or earlier in region {region}, ":  isInRegion,
}

// neutral are the templates that state nothing by themselves: values that their sentence checks, connectives, and what is not known.
var neutral = []string{
	"At {time}, ", "At {time} or earlier, ", " at {time}", " {times}", " {times} at {time}", "once", "twice", " for {duration}", "one term", "one other",
	"{milliseconds} ms", "{seconds} s", "{minutes} min", "{minutes} min {seconds} s", "{minutes} minute", "the others", "the store in {file}",
	"index {index} against {voterIndex}", "last term {term} against {voterTerm}", "node {id}", "peer {id}", "region {id}", "the store", "this store", "another store",
	": {clauses}", "{clause}.", "It {reason}.", "Before, it {reason}.", "Also, {clauses}.", "Earlier, {clauses}.", "Around that time, {clauses}.", "For example: {sentences}",
	"{changes}{when}: {causes}.", "{store} had {changes} in {regions}", "all of them {cause}", "one of them {cause}", "most likely {cause}",
	"These lines do not show why.", "The logs begin too late to show why.", "for reasons that the logs do not show",
	"Raft before etcd 3.3 also logs this line for a member that only has a higher term.",
	"Complete logs would say more{where}.", "`raftplay explain --all` lists all changes one by one.",
}

// premises are what advice takes for granted, by some of its words.
var premises = map[string]predicate{
	"The former leader did not crash": ended(func(_ claim, l *leadership) bool { return !l.hasCrashed() }),
}

func merged(tables ...map[string]predicate) map[string]predicate {
	one := map[string]predicate{}
	for _, template := range neutral {
		one[template] = all()
	}
	for p := range trouble.K3s + 1 {
		one[string(p.Collecting())] = all()
	}
	for _, table := range tables {
		maps.Copy(one, table)
	}
	return one
}

func all(parts ...predicate) predicate {
	return func(c claim) bool { return every(parts, func(holds predicate) bool { return holds(c) }) }
}

// did holds if a step of the member fits, at the time that the sentence states.
func did(fits func(claim, *step) bool) predicate {
	return func(c claim) bool { return c.member().did(c.when(), func(s *step) bool { return fits(c, s) }) }
}

func foundLeader(c claim, s *step) bool {
	return s.before != s.after && s.after.leader == c.peer("leader").id && c.hasTerm(s.after.term)
}

func wasAsked(c claim, s *step) bool {
	return s.got.kind == raftpb.MsgTimeoutNow && s.got.from == c.peer("leader").id
}

func won(c claim) bool {
	term := c.number("term")
	if c.value("term") == nil {
		term = c.change.Next.Term
	}
	c.won = c.member().leadershipOf(term)
	return c.won != nil && c.by().has(c.won.won.at)
}

func ledBefore(c claim) bool {
	c.former = c.leadershipsBefore(c.change, c.peer("former", "member"))
	return len(c.former) > 0
}

// leadershipsBefore returns those of a peer that a change may have ended. If its term is not known, a member must still have been in it.
func (e *excerpt) leadershipsBefore(change *cause.Change, p *peer) []*leadership {
	return filter(p.region.leaderships, func(l *leadership) bool {
		if l.leader != p || change.Next != nil && l.term >= change.Next.Term {
			return false
		}
		return l.term == change.Old.Term || change.Old.AtMost && some(e.lines, func(seen *line) bool { return seen.before.term == l.term })
	})
}

// ended holds if the old leadership fits.
func ended(fits func(claim, *leadership) bool) predicate {
	return func(c claim) bool {
		c.former = filter(c.former, func(l *leadership) bool { return fits(c, l) })
		return len(c.former) > 0
	}
}

var (
	tookOver = ended(func(c claim, l *leadership) bool { return l.precedes(c.won) })
	lost     = ended(func(c claim, l *leadership) bool { return c.by().has(l.end.at) || c.by().has(l.lostAt()) })
)

func handedOver(_ claim, l *leadership) bool { return l.wasHandedOver() }

func byHigherTerm(c claim, l *leadership) bool {
	return l.end.isRaised() && l.end.got.from == c.member().id && c.hasTerm(l.end.got.term)
}

// someEnded holds if each former leader has lost a leadership to one of some causes, or if the claim is only called likely.
func someEnded(causes ...explain.Cause) predicate {
	return func(c claim) bool {
		return c.said[len(c.said)-2] == "most likely {cause}" || every(c.peersIn(c.value("former")), func(p *peer) bool {
			return some(p.region.leaderships, func(l *leadership) bool { return l.leader == p && l.lostAt() <= c.whole.last && l.endedBy(causes) })
		})
	}
}

func (l *leadership) endedBy(causes []explain.Cause) bool {
	return some(l.causes(), func(one explain.Cause) bool { return slices.Contains(causes, one) })
}

// isSeenCampaigning reports whether a peer has campaigned during the excerpt, or a request of it has arrived then.
func (c claim) isSeenCampaigning(p *peer) bool {
	return p.was(c.whole, state.campaigns) || some(c.lines, func(l *line) bool {
		return l.got.isRequest() && l.got.from == p.id || l.got.isAnswer() && l.peer == p
	})
}

// isMeant reports whether the step in which a peer has stood is that of the election in question, or else of one that a line is about.
func (c claim) isMeant(stood *step) bool {
	if c.won != nil {
		return stood.after.term == c.won.term
	}
	return some(c.lines, func(l *line) bool { return l.after.term == stood.after.term || l.got.term == stood.after.term })
}

func askedAtAll(c claim) bool {
	c.candidate = c.member()
	return c.isSeenCampaigning(c.candidate)
}

// beginAt makes the clauses that follow about the time without a leader that has a step.
func (c claim) beginAt(s *step) {
	c.candidate, c.since = s.peer, 0
	if led := s.latest(func(s *step) bool { return s.before.leader != 0 }); led != nil {
		c.since = led.at
	}
}

var wasCampaigning = did(func(c claim, s *step) bool {
	c.beginAt(s)
	return s.campaigns()
})

// asked counts a pre-vote and the vote that follows it as one campaign. Any line of a campaign may date it.
func asked(c claim) bool {
	count, first, last := c.often()
	steps := filter(c.member().during(c.whole), (*step).campaigns)
	return some(steps, func(from *step) bool {
		c.beginAt(from)
		return first.has(from.at) && some(steps, func(to *step) bool {
			return last.has(to.at) && to.index >= from.index && to.round-from.round+1 == count && !some(from.peer.steps[from.index:to.index], (*step).wins)
		})
	})
}

// hasNotWon holds if the member's last campaigns, as many as are stated, had not succeeded at its last line.
func hasNotWon(c claim) bool {
	count, _, _ := c.often()
	last := c.lastLineOf(c.member())
	return last != nil && !last.state.leads() && !some(last.peer.steps[:last.index], func(s *step) bool { return s.wins() && s.round > last.round-count })
}

// hasNoLeader is about the member's last line.
func hasNoLeader(c claim) bool {
	last := c.lastLineOf(c.member())
	return last != nil && (last.state.hasNoLeader() || last.after.hasNoLeader())
}

func hadNoLeader(c claim) bool { return c.member().was(c.when(), state.hasNoLeader) }

func (c claim) stood(p *peer) bool {
	return p.did(period{0, c.whole.last}, func(s *step) bool { return s.stands() && c.hasTerm(s.after.term) })
}

// wasAhead reports whether a voter has compared its log with the member's as stated.
func (c claim) wasAhead(voter *peer) bool {
	stated := c.part("comparison")
	i, own, voters := 0, stated.number("term"), stated.number("voterTerm")
	if stated.value("index") != nil {
		i, own, voters = 1, stated.number("index"), stated.number("voterIndex")
	}
	return voter.did(c.whole, func(s *step) bool {
		return s.got.from == c.member().id && s.hasNewerLog() && s.got.last[i] == own && s.last[i] == voters
	})
}

// voters holds if each has dealt with a request of the candidate in a way that fits, and that or its answer was during the excerpt.
func voters(fits func(*step) bool) predicate {
	return func(c claim) bool {
		stated := period{max(c.since, c.whole.first), c.whole.last}
		return every(c.members(), func(voter *peer) bool {
			return voter.did(period{0, stated.last}, func(s *step) bool {
				return s.got.isRequest() && s.got.from == c.candidate.id && fits(s) && (stated.has(s.at) || c.candidate.did(stated, s.isAnsweredIn))
			})
		})
	}
}

// isAnsweredIn reports whether a candidate's step has received what a voter's step has sent.
func (s *step) isAnsweredIn(answer *step) bool {
	sent := message{kind: raftpb.MsgVoteResp, from: s.peer.id, term: s.got.term, rejects: s.did == refused}
	if s.got.isPreVote() {
		sent.kind = raftpb.MsgPreVoteResp
	}
	if sent.rejects {
		sent.term = s.after.term
	}
	return answer.at >= s.at && answer.got == sent && (s.did == granted || s.did == refused)
}

// hasNotAnswered reports whether a voter was asked, and the candidate had no answer to its last request at its last line.
func (c claim) hasNotAnswered(voter *peer) bool {
	last := c.lastLineOf(c.candidate)
	if last == nil {
		return false
	}
	request := last.latest((*step).asks)
	return slices.Contains(request.voters, voter.id) && !some(last.peer.steps[request.index+1:last.index+1], func(s *step) bool {
		return s.got.isAnswer() && s.got.from == voter.id && s.got.isPreVote() != request.stands() && s.got.term >= request.after.term
	})
}

// inRegions holds if the lines of one store fit in as many regions as are stated.
func inRegions(fits func(claim, *line) bool) predicate {
	return func(c claim) bool {
		seen, counts := map[*peer]bool{}, map[*machine]uint64{}
		return some(c.lines, func(l *line) bool {
			if !seen[l.peer] && fits(c, l) {
				seen[l.peer] = true
				counts[l.peer.machine]++
			}
			return counts[l.peer.machine] >= c.part("regions").template.GetCount()
		})
	}
}

func spans(c claim) bool {
	first, last := c.time("first"), c.time("last")
	return c.duration().overlaps(period{last.first - first.last, last.last - first.first})
}

func isInRegion(c claim) bool {
	return some(c.lines, func(l *line) bool { return l.peer.region.id == c.number("region") }) && (c.won == nil || c.won.leader.region.id == c.number("region"))
}
