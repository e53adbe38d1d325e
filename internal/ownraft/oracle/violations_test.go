package oracle

import (
	"slices"
	"strings"
	"time"

	"raftplay/internal/ownraft/trace"
)

// voted reports whether a node has given a candidate its vote.
func (c claim) voted(kind trace.EventKind, voter, candidate, term int) bool {
	if voter == candidate {
		return c.sent(func(m message) bool { return m.Kind == trace.Vote && m.From == voter && m.Term == term })
	}
	return c.happened(kind, 0, c.Seq, func(m message) bool {
		return m.Kind == trace.VoteReply && m.OK && m.From == voter && m.To == candidate && m.Asked == term
	})
}

func (c claim) countNodes(is func(node int) bool) (count int) {
	for node := range c.Nodes {
		if is(node) {
			count++
		}
	}
	return count
}

func (c claim) majority() int { return len(c.Nodes)/2 + 1 }

// reached reports whether a node has been in a term, or has agreed to a request of it.
func (c claim) reached(node, term int) bool {
	return c.had(node, inTerm(term)) || c.sent(func(m message) bool { return m.From == node && m.OK && m.Asked == term })
}

// showed reports whether a node has had an entry, has acknowledged it, or has named it to its service.
func (c claim) showed(node int, p trace.Position) bool {
	proposed := slices.ContainsFunc(c.Events[:c.Seq], func(e trace.Event) bool {
		return e.Kind == trace.Proposed && e.Node == node && e.Item.Index == p.Index && e.Item.Term == p.Term
	})
	return proposed || c.had(node, func(s state) bool { return has(s.State, p) }) ||
		c.sent(func(m message) bool { return m.From == node && m.OK && m.Match >= p.Index && m.Asked >= p.Term })
}

func (c claim) restarted(node int) bool {
	return slices.ContainsFunc(c.Events[:c.Seq], func(e trace.Event) bool { return e.Kind == trace.Restarted && e.Node == node })
}

// committed reports whether a node has truly had an index committed in a term.
func (c claim) committed(node, index, term int) bool {
	return c.had(node, func(s state) bool { return s.Leads && s.Term == term && s.Commit >= index })
}

// copies counts those that the leader of a term can know of.
func (c claim) copies(leader, index, term int) int {
	return c.countNodes(func(node int) bool { return node == leader || c.acknowledged(trace.Delivered, node, term) >= index })
}

func (c claim) lastSaved(node int) (item *trace.Item, seq int) {
	for _, e := range slices.Backward(c.Events[:c.Seq]) {
		if e.Kind == trace.Saved && e.Node == node {
			return e.Item, e.Seq
		}
	}
	return &trace.Item{Numbers: []int{0, trace.None}}, 0
}

// nothingSaved is true of a sentence that follows its first piece of evidence.
func nothingSaved(c claim) bool {
	_, saved := c.lastSaved(c.Violation.Node)
	return slices.ContainsFunc(c.Violation.Evidence, func(e evidence) bool { return e.Seq > saved && e.Seq < c.Seq }) || c.Kind == trace.Applied
}

func (c claim) applied(node, index int, command string) bool {
	return slices.ContainsFunc(c.Events[:c.Seq+1], func(e trace.Event) bool {
		return e.Kind == trace.Applied && e.Node == node && e.Item.Index == index && strings.HasPrefix(e.Item.Command, strings.TrimSuffix(command, "…"))
	})
}

// serviceIndex returns where a node's service was before the event.
func (c claim) serviceIndex(node int) int {
	for _, e := range slices.Backward(c.Events[:c.Seq]) {
		if e.Node == node && (e.Kind == trace.Applied || e.Kind == trace.Restored || e.Kind == trace.Restarted) {
			return e.Item.Index
		}
	}
	return 0
}

func (c claim) lacks(p trace.Position) bool { return !has(c.m.Sender, p) }

// shows reports whether a request has an entry or names it, or comes from a log that has it.
func shows(m message, p trace.Position) bool {
	return m.IsRequest() && (m.Log == p || has(m.Sender, p))
}

func rejectsAcknowledged(c claim) bool {
	return c.sends(trace.AppendReply) && !c.m.OK && c.acknowledged(trace.Sent, c.nodes[0], c.m.Asked) >= c.entries[0].Index
}

func (c claim) carries(m message) bool {
	rpc := m.RPC()
	return m.To == c.nodes[0] && rpc.Carries(c.entries[0])
}

// receivedInWindow compares a list such as "an append and 2 replies" with the deliveries.
func receivedInWindow(c claim) bool {
	told := 0
	for _, part := range strings.FieldsFunc(strings.ReplaceAll(c.texts[0], " and ", ","), func(r rune) bool { return r == ',' }) {
		counted := claim{run: c.run}
		if digits := numbers.FindString(part); digits != "" {
			counted.add("number", digits)
			told += counted.numbers[0]
		} else if part != "no message" {
			told++
		}
	}
	delivered := slices.DeleteFunc(slices.Clone(c.Events[c.Window.Right+1:c.Seq]), func(e trace.Event) bool { return e.Kind != trace.Delivered || e.Node != c.Node })
	return told == len(delivered)
}

func isAt(e trace.Event, when time.Duration) bool { return (e.At - when).Abs() <= time.Millisecond }

// The history has its own tests, against a checker of linearizability.
// The node must have decided on an answer about that key itself.
func isAnswer(c claim) bool {
	return c.Kind == trace.Returned && slices.ContainsFunc(c.responses, func(r response) bool {
		return r.node == c.nodes[0] && r.Command.Key == c.Operation.Key
	})
}

// neverWritten reports whether no client had asked to give a key this value before the answer.
func (c claim) neverWritten(key int, value string) bool {
	return !slices.ContainsFunc(c.Events[:c.Seq], func(e trace.Event) bool {
		return e.Kind == trace.Called && e.Operation.Function != trace.Read && e.Operation.Key == key && e.Operation.Value == value
	})
}

// aboutRaft is a sentence that says nothing about the run.
func aboutRaft(claim) bool { return true }

// violations are what is said about a broken rule. The event is the one that completes the proof.
var violations = map[string]func(claim) bool{
	"In the messages of {node}, the term went from {number} back to {number}": termWentBack,
	"On {node}, the term went from {number} back to {number}":                 termWentBack,
	"{node} answered a request of term {number}, but was in the older term {number} afterwards": func(c claim) bool {
		return c.had(c.Node, inTerm(c.numbers[1])) && c.sent(func(m message) bool { return m.From == c.Node && m.Asked == c.numbers[0] })
	},
	"{node} accepted a request of term {number} from {node}, although it had already reached term {number}": func(c claim) bool {
		return c.succeeds() && c.m.Asked == c.numbers[0] && c.reached(c.Node, c.numbers[1])
	},
	"{node} was in term {number} after a restart, although it had already reached term {number}": func(c claim) bool {
		return c.restarted(c.Node) && c.had(c.Node, inTerm(c.numbers[0])) && c.reached(c.Node, c.numbers[1])
	},
	"{node} campaigned in term {number} after a restart, although it had already reached term {number}": func(c claim) bool {
		return c.restarted(c.Node) && campaigns(c) && c.reached(c.Node, c.numbers[1])
	},
	"{node} voted twice in term {number}: for {node} and for {node}": func(c claim) bool {
		return c.voted(trace.Sent, c.Node, c.nodes[1], c.numbers[0]) && c.voted(trace.Sent, c.Node, c.nodes[2], c.numbers[0])
	},
	"{node} voted for {node}, which has {log}, although it had shown that it has {entry}": func(c claim) bool {
		asked := c.sent(func(m message) bool {
			return m.Kind == trace.Vote && m.From == c.nodes[1] && lastOf(m.Sender) == c.entries[0]
		})
		return c.succeeds() && asked && c.showed(c.Node, c.entries[1])
	},
	"{node} asked for votes with {log}, although it had shown that it has {entry}, and no leader has replaced that": func(c claim) bool {
		return c.m.Log == c.entries[0] && c.showed(c.Node, c.entries[1])
	},
	"{node} asked for votes in term {number} with {log}":                                  func(c claim) bool { return campaigns(c) && c.m.Log == c.entries[0] },
	"A candidate's entries are all from earlier terms, so voters cannot compare the logs": aboutRaft,
	"{node} acted as the leader of term {number} with {number} of the {number} votes that it needs, its own included": func(c claim) bool {
		votes := c.countNodes(func(voter int) bool { return c.voted(trace.Delivered, voter, c.Node, c.numbers[0]) })
		return c.had(c.Node, leading(c.numbers[0])) && votes == c.numbers[1] && c.numbers[2] == c.majority()
	},
	"{node} acted as the leader of term {number} before it had sent any request for votes in that term": func(c claim) bool {
		return c.had(c.Node, leading(c.numbers[0])) && !c.voted(trace.Sent, c.Node, c.Node, c.numbers[0])
	},
	"{node} acted as the leader of term {number}, which {node} already leads": func(c claim) bool {
		return c.had(c.nodes[0], leading(c.numbers[0])) && c.had(c.nodes[1], leading(c.numbers[0]))
	},

	"{node} told {node} that their logs agree up to index {index}, although it has never received {entry}": func(c claim) bool {
		return c.succeeds() && c.m.Match >= c.indexes[0] && !c.delivered(c.carries)
	},
	"{node} told {node} that their logs agree up to index {index}, although it has rejected every append that had {entry}": func(c claim) bool {
		taken := c.delivered(func(request message) bool {
			return c.carries(request) && c.sent(func(m message) bool { return m.To == request.From && m.InReplyTo == request.ID && m.OK })
		})
		return c.succeeds() && c.m.Match >= c.indexes[0] && c.delivered(c.carries) && !taken
	},
	"{node} rejected an append that follows {entry}, although it had acknowledged that entry to the same leader": rejectsAcknowledged,
	"{node} keeps rejecting appends that follow {entry}, which it had acknowledged to the same leader":           rejectsAcknowledged,
	"{node} sent {entry} with another command than it had before": func(c claim) bool {
		commands := map[string]bool{}
		c.count(trace.Sent, 0, c.Seq, func(m message) bool {
			if rpc := m.RPC(); rpc.Carries(c.entries[0]) {
				commands[rpc.Entries[c.entries[0].Index-rpc.Log.Index-1].Command] = true
			}
			return false
		})
		return len(commands) > 1
	},
	"{node} sent {entry}, but an earlier message shows that the entries of that term begin at another place in the log": func(c claim) bool {
		return shows(c.m, c.entries[0])
	},
	"As the leader of term {number}, {node} sent both {entry} and {entry}, which cannot be in the same log": func(c claim) bool {
		first := c.sent(func(m message) bool { return m.From == c.Node && m.Term == c.numbers[0] && shows(m, c.entries[0]) })
		return c.had(c.Node, leading(c.numbers[0])) && first && shows(c.m, c.entries[1])
	},
	"{node} leads term {number}, but its appends show a log without {entry}, which {node} had called committed": func(c claim) bool {
		misnamed := c.sent(func(m message) bool {
			return m.Kind == trace.Append && m.From == c.Node && m.Log.Index <= c.entries[0].Index && m.Log.Term > c.entries[0].Term
		})
		called := c.sent(func(m message) bool {
			return m.From == c.nodes[1] && m.Commit >= c.entries[0].Index && shows(m, c.entries[0])
		})
		return (c.lacks(c.entries[0]) || misnamed) && called
	},
	"{node} committed index {index} in term {number} when it knew of {number} of the {number} copies that it needs, its own included": func(c claim) bool {
		return c.committed(c.Node, c.indexes[0], c.numbers[0]) && c.copies(c.Node, c.indexes[0], c.numbers[0]) <= c.numbers[1] && c.numbers[1] < c.majority()
	},
	"{node}, the leader of term {number}, committed {entry} before a majority had an entry of its own term": func(c claim) bool {
		return c.committed(c.Node, c.entries[0].Index, c.numbers[0]) && c.entries[0].Term < c.numbers[0]
	},

	"{node} acted in term {number} without having persisted that term": func(c claim) bool {
		saved, _ := c.lastSaved(c.Node)
		return saved.Numbers[0] < c.numbers[0]
	},
	"{node} voted for {node} in term {number} without having persisted the vote":                                               voteUnsaved,
	"{node} voted for {node} in term {number}, but the state that it had persisted does not have both that term and that vote": voteUnsaved,
	"It has saved nothing new since it was in term {number}":                                                                   nothingSaved,
	"It has saved nothing new since the request arrived":                                                                       nothingSaved,
	"It has saved nothing new since it was given the command":                                                                  nothingSaved,
	"{node} acknowledged {entry}, but has saved nothing new since that entry first arrived": func(c claim) bool {
		_, saved := c.lastSaved(c.Node)
		return c.succeeds() && !c.happened(trace.Delivered, 0, saved, c.carries)
	},
	"It has not added the entry to its log, or not persisted the log": nothingSaved,
	"{node} counted its own copy to commit index {number}, without having persisted it": func(c claim) bool {
		return c.isItem(trace.Applied, c.numbers[0]) && c.options.Mistake == "unsaved-proposal"
	},
	"{node} gave its service a snapshot that ends at index {number}, although the service had already reached index {number}": func(c claim) bool {
		return c.isItem(trace.Restored, c.numbers[0]) && c.serviceIndex(c.Node) == c.numbers[1]
	},
	"{node} applied index {number} when its service needed index {number} next": func(c claim) bool {
		return c.isItem(trace.Applied, c.numbers[0]) && c.serviceIndex(c.Node)+1 == c.numbers[1]
	},
	"{node} continued with index {number} after a restart":                func(c claim) bool { return c.isItem(trace.Applied, c.numbers[0]) && c.restarted(c.Node) },
	"A service keeps only its snapshot, so it needed index {number} next": func(c claim) bool { return c.serviceIndex(c.Node)+1 == c.numbers[0] },
	"{node} continued with index {number} after a restart, but the snapshot of the entries before that was not on its disk": func(c claim) bool {
		return c.isItem(trace.Applied, c.numbers[0]) && c.serviceIndex(c.Node)+1 < c.numbers[0]
	},
	"{node} applied index {number} before any leader can have committed it": func(c claim) bool { return c.isItem(trace.Applied, c.numbers[0]) },
	"{node} applied {text} at index {number}, where {node} applied {text}": func(c claim) bool {
		return c.applied(c.nodes[0], c.numbers[0], c.texts[0]) && c.applied(c.nodes[1], c.numbers[0], c.texts[1])
	},
	"{node} applied {text} at index {number}, a command that the leader of term {number} had accepted": func(c claim) bool {
		return c.applied(c.nodes[0], c.numbers[0], c.texts[0]) && slices.ContainsFunc(c.Events, func(e trace.Event) bool {
			return e.Kind == trace.Proposed && e.Item.Term == c.numbers[1] && e.Item.Command == c.texts[0]
		})
	},
	"The committed entry at that index is {text}": func(c claim) bool {
		return c.countNodes(func(node int) bool { return c.applied(node, c.Item.Index, c.texts[0]) }) > 0
	},

	"{node} answered a read of key {number} with {text}":                                              isAnswer,
	"{node} answered that key {number} does not exist, although it had a value before the read began": isAnswer,
	"{node} gave an answer to {text} that no order of the clients' operations explains":               isAnswer,
	"{node} answered {text} with an error that promises that it has no effect, but it took effect":    isAnswer,
	"{node} answered a read of key {number} with {text}, which no client has written in this test": func(c claim) bool {
		return isAnswer(c) && c.Operation.Value == c.texts[0] && c.neverWritten(c.numbers[0], c.texts[0])
	},
	"{node} accepted a change of key {number} from {text} to {text}, although no client has written {text} to that key in this test": func(c claim) bool {
		return isAnswer(c) && c.Operation.Result == trace.Done && c.Operation.From == c.texts[2] && c.neverWritten(c.numbers[0], c.texts[2])
	},
	"{node} began an election {number} ms after it had accepted a heartbeat, and {number} earlier elections began like that": func(c claim) bool {
		accepted := c.at(c.At - time.Duration(c.numbers[0]+1)*time.Millisecond)
		return isCampaign(c) && c.happened(trace.Sent, accepted, c.Seq, func(m message) bool { return m.From == c.Node && m.OK })
	},

	"{node} was last seen right at {span}, and first seen wrong at {span}": func(c claim) bool {
		return c.byNode() && isAt(c.Events[c.Window.Right], c.spans[0]) && isAt(c.Event, c.spans[1])
	},
	"Nothing shows {node} right before {span}":    func(c claim) bool { return c.byNode() && isAt(c.Event, c.spans[0]) },
	"Its log may have gone wrong earlier, unseen": aboutRaft,
	"In between, it received {text}":              receivedInWindow,
	"Until then, it received {text}":              receivedInWindow,
}

func termWentBack(c claim) bool {
	highest := 0
	return slices.ContainsFunc(c.during(c.Node, 0, c.Seq), func(s state) bool {
		highest = max(highest, s.Term)
		return highest >= c.numbers[0] && s.Term <= c.numbers[1]
	})
}

func voteUnsaved(c claim) bool {
	saved, _ := c.lastSaved(c.Node)
	return c.succeeds() && (saved.Numbers[0] != c.numbers[0] || saved.Numbers[1] != c.nodes[1])
}
