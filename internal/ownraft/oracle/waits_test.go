package oracle

import (
	"slices"
	"strconv"
	"time"

	"raftplay/internal/ownraft/trace"
)

// rounding is by how much a span may be off, as it has only tenths of seconds.
const rounding = 60 * time.Millisecond

// lastSpan returns the first event that is certainly within a span that ends with the wait.
func (c claim) lastSpan(span time.Duration) int { return c.at(c.At - span + rounding) }

func (c claim) sentInWait(is func(message) bool) bool {
	return c.happened(trace.Sent, c.waitFrom, c.Seq, is)
}

// inWait reports whether a node that the test has waited for was in some state.
func (c claim) inWait(is func(state) bool) bool {
	return c.countNodes(func(node int) bool {
		return c.isAwaited(node) && slices.ContainsFunc(c.during(node, c.waitFrom, c.Seq), is)
	}) > 0
}

func (c claim) isAwaited(node int) bool { return c.Lab || slices.Contains(c.connected, node) }

func areConnected(c claim) bool {
	var cut []trace.Link
	for _, e := range c.Events[:c.Seq] {
		if e.Kind == trace.Partitioned {
			cut = e.Cut
		}
	}
	group := c.groups[0]
	return !slices.ContainsFunc(cut, func(l trace.Link) bool { return slices.Contains(group, l.From) && slices.Contains(group, l.To) })
}

func isLeaderMessage(m message) bool { return m.Kind == trace.Append || m.Kind == trace.Snapshot }

// leaders returns the first append of each term.
func (c claim) leaders() (first []message) {
	c.count(trace.Sent, 0, c.Seq, func(m message) bool {
		if m.Kind == trace.Append && !slices.ContainsFunc(first, func(other message) bool { return other.Term == m.Term }) {
			first = append(first, m)
		}
		return false
	})
	return first
}

func (c claim) lastLeaderIs(count, node, term int) bool {
	leaders := c.leaders()
	return len(leaders) == count && leaders[count-1].From == node && c.had(node, leading(term))
}

// writeGets returns how far a command of the wait has truly got: 1 into a leader's log, 2 to a majority, and 3 committed.
func (c claim) writeGets() (step int) {
	type write struct {
		key   int
		value string
	}
	isNew := map[write]bool{}
	lastTerm := 0
	for _, e := range c.Events[c.waitFrom:c.Seq] {
		if e.Kind == trace.Proposed {
			lastTerm = e.Item.Term
		}
		if e.Kind == trace.Called && e.Operation.Function == trace.Write {
			isNew[write{e.Operation.Key, e.Operation.Value}] = true
		}
	}
	for node := range c.Nodes {
		for _, s := range c.during(node, c.waitFrom, c.Seq) {
			for i, e := range s.Log {
				at := trace.Position{Index: s.Base.Index + 1 + i, Term: e.Term}
				if !s.Leads || e.Command.Function != trace.Write || !isNew[write{e.Command.Key, e.Command.Value}] && (e.Command.Value != "last" || e.Term != lastTerm) {
					continue
				}
				step = max(step, 1)
				if s.Commit >= at.Index {
					return 3
				}
				if step < 2 && c.countNodes(func(n int) bool { return c.was(n, c.Seq, func(s state) bool { return has(s.State, at) }) }) >= c.majority() {
					step = 2
				}
			}
		}
	}
	return step
}

// compacts is true if commands may have left every log before they were looked at.
func (c claim) compacts() bool { return c.options.SnapshotEvery > 0 }

func wasLed(c claim) bool { return c.inWait(func(s state) bool { return s.Leads }) }

func (c claim) writeSucceeded(from int) bool {
	return slices.ContainsFunc(c.Events[from:c.Seq], func(e trace.Event) bool {
		return e.Kind == trace.Returned && e.Operation.Function == trace.Write && e.Operation.Result == trace.Done
	})
}

func (c claim) refused(voter, candidate, term int) bool {
	return c.sent(func(m message) bool {
		return m.Kind == trace.VoteReply && !m.OK && m.From == voter && m.Asked == term && (candidate == trace.None || m.To == candidate)
	})
}

func (c claim) campaigned(node, term int) bool { return c.voted(trace.Sent, node, node, term) }

func (c claim) votes(node, term int) int {
	return c.countNodes(func(voter int) bool { return c.voted(trace.Delivered, voter, node, term) })
}

func campaignedWithoutWinner(c claim) bool {
	return areConnected(c) && c.sentInWait(func(m message) bool { return m.Kind == trace.Vote })
}

func endedByCampaign(c claim) bool {
	return c.sent(func(m message) bool { return m.Kind == trace.Vote && m.From == c.nodes[0] && m.Term > c.numbers[0] })
}

func neverApplied(c claim) bool {
	node := c.Findings[slices.IndexFunc(c.Findings, func(f finding) bool { return f.Name == "never-applied" })].Node
	return !c.applied(node, c.serviceIndex(node)+1, "write 1 last")
}

// waits are what is said about a wait in vain. The event is its last.
var waits = map[string]func(claim) bool{
	"No write succeeded for {number} s, although {nodes} were connected": func(c claim) bool {
		return areConnected(c) && !c.writeSucceeded(c.at(c.At-time.Duration(c.numbers[0]-1)*time.Second))
	},
	"No write succeeded for {number} s, although {node} alone is a majority": func(c claim) bool {
		return len(c.Nodes) == 1 && !c.writeSucceeded(c.at(c.At-time.Duration(c.numbers[0]-1)*time.Second))
	},
	"{node} is the only node, so no message shows whether it leads": func(c claim) bool {
		return len(c.Nodes) == 1 && !slices.ContainsFunc(c.Events, func(e trace.Event) bool { return e.Kind == trace.Sent })
	},
	"No leader was ever seen: no node has sent an append": func(c claim) bool { return len(c.leaders()) == 0 },
	"In the end, no connected node led": func(c claim) bool {
		return !c.happened(trace.Sent, c.lastSpan(time.Second), c.Seq, func(m message) bool {
			return isLeaderMessage(m) && c.isAwaited(m.From) && m.Term >= c.highestTerm(c.Seq)
		})
	},
	"The only leader of the whole test was {node}, in term {number}": func(c claim) bool { return c.lastLeaderIs(1, c.nodes[0], c.numbers[0]) },
	"The last of {number} leaders was {node}, in term {number}":      func(c claim) bool { return c.lastLeaderIs(c.numbers[0], c.nodes[0], c.numbers[1]) },
	"Elections work: {node} was elected, in term {number}":           func(c claim) bool { return c.lastLeaderIs(1, c.nodes[0], c.numbers[0]) },
	"Elections work: {number} leaders were elected, the last {node} in term {number}": func(c claim) bool {
		return c.lastLeaderIs(c.numbers[0], c.nodes[0], c.numbers[1])
	},
	"No write was asked for": func(c claim) bool {
		return !slices.ContainsFunc(c.Events, func(e trace.Event) bool { return e.Kind == trace.Called || e.Kind == trace.Proposed })
	},
	"Messages cannot show whether they were applied":                                         aboutRaft,
	"A leader was elected, but no write was seen to be replicated to a majority":             func(c claim) bool { return wasLed(c) && c.writeGets() < 3 },
	"A leader was elected, but the last command was not seen to be replicated to a majority": func(c claim) bool { return wasLed(c) && c.writeGets() < 3 },
	"A leader was elected, and the last command was replicated, but it was not seen to be committed": func(c claim) bool {
		return wasLed(c) && c.writeGets() >= 2
	},
	"In the end, {nodes} were connected, and not all of their messages were understood": func(c claim) bool {
		return areConnected(c) && slices.ContainsFunc(c.Events, func(e trace.Event) bool { return e.Kind == trace.Sent && e.Message.RPC.Kind == trace.Unknown })
	},
	"A leader was elected, and a write was replicated, but no append called it committed": func(c claim) bool {
		return wasLed(c) && c.writeGets() >= 2
	},
	"A leader was elected, and a write was replicated":              func(c claim) bool { return wasLed(c) && c.writeGets() >= 2 },
	"Its appends show no commit index, so the next step is unknown": func(c claim) bool { return !c.sentInWait(func(m message) bool { return m.Commit > 0 }) },
	"A leader was elected, and writes were replicated and committed, but none was answered": func(c claim) bool {
		return (c.writeGets() == 3 || c.compacts()) && !c.writeSucceeded(c.waitFrom)
	},
	"A leader was elected, and the last command was replicated and committed": func(c claim) bool { return c.writeGets() == 3 || c.compacts() },
	"Not every connected server applied it":                                   func(c claim) bool { return c.Kind == trace.GaveUp },

	"In the end, {nodes} were connected, and {node} was the leader of term {number}": func(c claim) bool {
		return areConnected(c) && c.had(c.nodes[0], leading(c.numbers[0])) && c.highestTerm(c.Seq) <= c.numbers[0]+1
	},
	"In the end, {nodes} were connected, and none of them had sent an append in the latest term": func(c claim) bool {
		return areConnected(c) && !c.sent(func(m message) bool {
			return isLeaderMessage(m) && c.isAwaited(m.From) && m.Term >= c.highestTerm(c.Seq)
		})
	},
	"They had applied {text}": func(c claim) bool {
		return c.countNodes(func(node int) bool {
			told := numbers.FindAllString(c.texts[0], -1)
			return c.serviceIndex(node) > 0 && !slices.Contains(told, strconv.Itoa(c.serviceIndex(node)))
		}) == 0
	},
	"No node sent a single message to another in {span}": func(c claim) bool { return !c.sent(func(message) bool { return true }) },
	"{text} was called on {node}, and had not returned {span} later": func(c claim) bool {
		return c.options.Mistake == "deadlocks-on-step-down"
	},
	"At least {number} later calls on that server were waiting, too": func(c claim) bool {
		return c.count(trace.Delivered, 0, c.Seq, message.IsRequest)-c.count(trace.Sent, 0, c.Seq, func(m message) bool { return !m.IsRequest() }) > c.numbers[0]
	},
	"{node} sent the other nodes nothing for the last {span}, although {number} appends with entries or requests for votes reached it": func(c claim) bool {
		return !c.happened(trace.Sent, c.lastSpan(c.spans[0]), c.Seq, func(m message) bool { return m.From == c.nodes[0] })
	},
	"{node} had become the leader of term {number}, but sent {node} no append for the last {span}, although they were connected": func(c claim) bool {
		isToFollower := func(m message) bool {
			return isLeaderMessage(m) && m.From == c.nodes[0] && m.To == c.nodes[1] && m.Term == c.numbers[0]
		}
		return c.had(c.nodes[0], leading(c.numbers[0])) && !c.happened(trace.Sent, c.lastSpan(c.spans[0]), c.Seq, isToFollower)
	},

	"For the last {span}, {nodes} were connected and heard from no current leader, but none of them campaigned in a new term": func(c claim) bool {
		from := c.lastSpan(c.spans[0])
		return areConnected(c) && !c.happened(trace.Sent, from, c.Seq, func(m message) bool {
			return m.Kind == trace.Vote && slices.Contains(c.groups[0], m.From) && m.Term > c.highestTerm(from)
		})
	},
	"For {span}, {nodes} were connected and campaigned {number} times, but none sent an append as the new leader": campaignedWithoutWinner,
	"For {span}, {nodes} were connected and campaigned once, but none sent an append as the new leader":           campaignedWithoutWinner,
	"The messages show no common cause": aboutRaft,
	"In term {number}, {node} refused to vote for {node}, although its last vote was in term {number}": func(c claim) bool {
		votedIn := func(term int) bool {
			return c.countNodes(func(candidate int) bool { return c.voted(trace.Sent, c.nodes[0], candidate, term) }) > 0
		}
		return c.refused(c.nodes[0], c.nodes[1], c.numbers[0]) && votedIn(c.numbers[1]) && !votedIn(c.numbers[0])
	},
	"None of them has ever granted a vote after voting for somebody else, as if a vote were never cleared": func(c claim) bool {
		before := map[int]int{}
		return !c.sent(func(m message) bool {
			earlier, voted := before[m.From]
			if m.Kind == trace.Vote {
				before[m.From] = m.From
			} else if m.Kind == trace.VoteReply && m.OK && c.isAwaited(m.From) && !c.restarted(m.From) && c.options.Threads == 0 {
				before[m.From] = m.To
				return voted && earlier != m.To && !c.options.NotesLeaderAsVote
			}
			return false
		})
	},
	"No reply ever granted a vote": func(c claim) bool { return !c.sent(func(m message) bool { return m.Kind == trace.VoteReply && m.OK }) },
	"In term {number}, {node} refused although it had not campaigned in that term itself": func(c claim) bool {
		return c.refused(c.nodes[0], trace.None, c.numbers[0])
	},
	"In term {number}, {node} refused to vote for {node}, although the messages show neither another candidate nor a newer log": func(c claim) bool {
		return c.refused(c.nodes[0], c.nodes[1], c.numbers[0])
	},
	"In term {number}, {node} refused its vote, but did not campaign itself afterwards": func(c claim) bool {
		return c.refused(c.nodes[0], trace.None, c.numbers[0]) &&
			!c.sent(func(m message) bool { return m.Kind == trace.Vote && m.From == c.nodes[0] && m.Term > c.numbers[0] })
	},
	"In term {number}, {node} and {node} began {span} apart, and split the votes": func(c claim) bool {
		return c.campaigned(c.nodes[0], c.numbers[0]) && c.campaigned(c.nodes[1], c.numbers[0]) && c.votes(c.nodes[0], c.numbers[0]) < c.majority()
	},
	"In term {number}, {node} could have won, but too few replies arrived": func(c claim) bool {
		return c.campaigned(c.nodes[0], c.numbers[0]) && c.votes(c.nodes[0], c.numbers[0]) < c.majority()
	},
	"In term {number}, {node} had the votes of a majority, counting its own": func(c claim) bool { return c.votes(c.nodes[0], c.numbers[0]) >= c.majority() },
	"In term {number}, the votes took {span} to reach {node}, and a later term had begun by then": func(c claim) bool {
		return c.votes(c.nodes[0], c.numbers[0]) >= c.majority() && !c.had(c.nodes[0], leading(c.numbers[0]))
	},
	"In the last {span}, a connected leader was deposed {number} times":                                                      func(c claim) bool { return len(c.leaders()) >= c.numbers[0] },
	"Term {number} ended when {node} campaigned, {span} after the latest append had reached it":                              endedByCampaign,
	"Term {number} ended when {node} campaigned before any append had reached it":                                            endedByCampaign,
	"Term {number} ended when {node} campaigned, after {span} in which the leader's appends were lost or still on their way": endedByCampaign,
	"Term {number} ended when its leader {node} campaigned again, after {span}":                                              endedByCampaign,
	"{node} accepted the last command, but was deposed before all had applied it": func(c claim) bool {
		return c.writeGets() > 0 || c.compacts()
	},
	"{node} accepted the last command in term {number}, but the cluster moved on to term {number} before all had applied it": func(c claim) bool {
		return c.had(c.nodes[0], leading(c.numbers[0])) && c.highestTerm(c.Seq) >= c.numbers[1]
	},

	"{node} accepted a command for index {number}, but in the {span} that followed, nothing that it sent to {node} reached that index": func(c claim) bool {
		return !c.happened(trace.Sent, c.lastSpan(c.spans[0]), c.Seq, func(m message) bool {
			return m.From == c.nodes[0] && m.To == c.nodes[1] && m.IsRequest() && endOf(m).Index >= c.numbers[0]
		})
	},
	"A write reached {node}, the leader of term {number}, but in the {span} that followed, none of its appends had a new entry": func(c claim) bool {
		return c.had(c.nodes[0], leading(c.numbers[0])) && c.writeGets() < 2
	},
	"{node}, the leader of term {number}, sent entry {index}": func(c claim) bool {
		return c.sent(func(m message) bool {
			return m.From == c.nodes[0] && m.Term == c.numbers[0] && endOf(m).Index >= c.indexes[0]
		})
	},
	"In the {span} that followed, no majority was seen to acknowledge it": func(c claim) bool { return c.writeGets() < 3 },
	"{node} had heard that a majority, counting itself, has entry {index} of its own term": func(c claim) bool {
		return c.copies(c.nodes[0], c.indexes[0], c.during(c.nodes[0], c.Seq, c.Seq)[0].Term) >= c.majority()
	},
	"{span} later, its appends still did not call that entry committed": func(c claim) bool { return c.writeGets() < 3 },
	"After a write had reached {node}, it committed a new entry, with the index {index}": func(c claim) bool {
		return c.had(c.nodes[0], func(s state) bool { return s.Leads && s.Commit >= c.indexes[0] })
	},
	"In the {span} that followed, no write succeeded": func(c claim) bool { return !c.writeSucceeded(c.lastSpan(c.spans[0])) },
	"As the leader, {node} called entry {index} committed": func(c claim) bool {
		return c.had(c.nodes[0], func(s state) bool { return s.Leads && s.Commit >= c.indexes[0] })
	},
	"{node} accepted an append that calls entry {index} committed": func(c claim) bool {
		return c.delivered(func(request message) bool {
			return request.To == c.nodes[0] && request.Commit >= c.indexes[0] &&
				c.sent(func(m message) bool { return m.To == request.From && m.InReplyTo == request.ID && m.OK })
		})
	},
	"{span} later, it had still not applied it":         neverApplied,
	"{span} later, it had still not applied that entry": neverApplied,
	"{node} rejected {number} appends from {node} in {span}, and none of them went further back than the first, which follows entry {index}": func(c claim) bool {
		return c.count(trace.Sent, 0, c.Seq, func(m message) bool { return m.Kind == trace.AppendReply && m.From == c.nodes[0] && !m.OK }) >= c.numbers[0]
	},

	"Refusing a vote seems to reset the election timer": aboutRaft,
	"Undisturbed, the nodes campaigned after at most {span}": func(c claim) bool {
		return c.spans[0] <= 2*c.electionTimeout+2*c.options.Threads+rounding
	},
	"After a refusal, they waited longer {number} times, and {node} once waited {span}": func(c claim) bool { return c.spans[0] > c.electionTimeout },
}

// highestTerm returns the highest in which an awaited node truly is at an event.
func (c claim) highestTerm(seq int) (term int) {
	for node := range c.Nodes {
		for _, s := range c.during(node, seq, seq) {
			if c.isAwaited(node) {
				term = max(term, s.Term)
			}
		}
	}
	return term
}
