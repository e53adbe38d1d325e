package oracle

import (
	"fmt"
	"strings"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

type (
	message  = testraft.Message
	evidence = rules.Evidence
	finding  = diagnosis.Finding
)

func (c claim) arrives(kind trace.Kind) bool { return c.Kind == trace.Delivered && c.m.Kind == kind }
func (c claim) sends(kind trace.Kind) bool   { return c.Kind == trace.Sent && c.m.Kind == kind }
func (c claim) byNode() bool                 { return c.Node == c.nodes[0] }
func (c claim) succeeds() bool               { return c.Kind == trace.Sent && !c.m.IsRequest() && c.m.OK }

// had reports whether a node has been in some state by the time of the event.
func (c claim) had(node int, is func(state) bool) bool {
	return c.was(node, c.Seq, is) || c.Kind == trace.Sent && c.Node == node && is(state{State: c.m.Sender})
}

func inTerm(term int) func(state) bool { return func(s state) bool { return s.Term == term } }

func leading(term int) func(state) bool {
	return func(s state) bool { return s.Term == term && s.Leads }
}

func (c claim) sent(is func(message) bool) bool { return c.happened(trace.Sent, 0, c.Seq, is) }

func (c claim) delivered(is func(message) bool) bool {
	return c.happened(trace.Delivered, 0, c.Seq, is)
}

// acknowledged returns the highest index that a follower has told the leader of a term.
func (c claim) acknowledged(kind trace.EventKind, follower, term int) (most int) {
	c.count(kind, 0, c.Seq, func(m message) bool {
		if m.From == follower && m.OK && m.Asked == term && m.Kind != trace.VoteReply && m.Kind != trace.PreVoteReply {
			most = max(most, m.Match)
		}
		return false
	})
	return most
}

func (c claim) isItem(kind trace.EventKind, index int) bool {
	return c.Kind == kind && c.byNode() && c.Item.Index == index
}

func (c claim) isCommand(text string) bool {
	return strings.HasPrefix(c.Item.Command, strings.TrimSuffix(text, "…"))
}

func (c claim) isOperation() bool {
	if c.Operation == nil {
		return false
	}
	return strings.Contains(c.texts[0]+" ", fmt.Sprintf("key %d ", c.Operation.Key))
}

func isAppend(c claim) bool   { return c.sends(trace.Append) || c.sends(trace.Snapshot) }
func isCampaign(c claim) bool { return c.sends(trace.Vote) || c.sends(trace.PreVote) }

// notes are what evidence says about its event.
var notes = map[string]func(claim) bool{
	"{node} is in term {number}": func(c claim) bool { return c.byNode() && c.had(c.Node, inTerm(c.numbers[0])) },
	"{node} acts in term {number}": func(c claim) bool {
		return c.byNode() && (c.succeeds() && c.m.Asked == c.numbers[0] || c.had(c.Node, inTerm(c.numbers[0])))
	},
	"{node} answers a request of term {number}": func(c claim) bool { return c.byNode() && c.Kind == trace.Sent && c.m.Asked >= c.numbers[0] },
	"{node} answers with term {number}":         func(c claim) bool { return c.byNode() && c.m.Term == c.numbers[0] },
	"{node} answers with a success":             claim.succeeds,
	"{node} accepts it":                         claim.succeeds,
	"{node} accepts the append":                 claim.succeeds,
	"{node} accepts a heartbeat":                claim.succeeds,
	"{node} rejects it":                         func(c claim) bool { return c.sends(trace.AppendReply) && !c.m.OK },
	"a request of term {number} arrives":        func(c claim) bool { return c.Kind == trace.Delivered && c.m.IsRequest() && c.m.Term == c.numbers[0] },
	"a reply of term {number} arrives":          func(c claim) bool { return c.Kind == trace.Delivered && !c.m.IsRequest() && c.m.Term == c.numbers[0] },
	"a reply of term {number} arrives, to a request of term {number}": func(c claim) bool {
		return c.Kind == trace.Delivered && c.m.Term == c.numbers[0] && c.m.Asked == c.numbers[1]
	},
	"{node} restarts, and must read its term, vote and log from disk": func(c claim) bool { return c.byNode() && c.Kind == trace.Restarted },

	"{node} campaigns in term {number}":                          campaigns,
	"{node} campaigns in term {number}, and so votes for itself": campaigns,
	"{node} begins an election":                                  isCampaign,
	"{node} votes for {node} in term {number}": func(c claim) bool {
		return c.m.Kind == trace.VoteReply && c.m.OK && c.m.From == c.nodes[0] && c.m.To == c.nodes[1] && c.m.Asked == c.numbers[0]
	},
	"{node} refuses its vote":     func(c claim) bool { return c.byNode() && c.sends(trace.VoteReply) && !c.m.OK },
	"{node} has refused its vote": func(c claim) bool { return c.m.From == c.nodes[0] && c.arrives(trace.VoteReply) && !c.m.OK },
	"{node} asks for votes with {log}": func(c claim) bool {
		return c.m.Kind == trace.Vote && c.m.From == c.nodes[0] && c.m.Log == c.entries[0]
	},
	"a vote for term {number} arrives late, and must not count": func(c claim) bool {
		return c.arrives(trace.VoteReply) && c.m.OK && c.m.Asked == c.numbers[0] && c.had(c.Node, func(s state) bool { return s.Term > c.m.Asked })
	},
	"{node} acts as the leader of term {number}": func(c claim) bool { return c.byNode() && c.had(c.Node, leading(c.numbers[0])) },
	"{node} begins to lead term {number}":        func(c claim) bool { return c.byNode() && c.had(c.Node, leading(c.numbers[0])) },
	"this vote completes a majority":             func(c claim) bool { return c.arrives(trace.VoteReply) && c.m.OK },
	"the first of these campaigns begins":        isCampaign,
	"the last request for a vote":                isCampaign,
	"the last request for a pre-vote":            isCampaign,
	"the last request that is refused":           func(c claim) bool { return c.Kind == trace.Sent && !c.m.IsRequest() && !c.m.OK },
	"the last reason to reset the timer": func(c claim) bool {
		return isCampaign(c) || c.succeeds() || c.Kind == trace.Delivered && c.m.IsRequest()
	},

	"an append of term {number} arrives":            func(c claim) bool { return c.arrives(trace.Append) && c.m.Term == c.numbers[0] },
	"an append arrives that follows {entry}":        func(c claim) bool { return c.arrives(trace.Append) && c.m.Log == c.entries[0] },
	"an append that follows entry {index}":          func(c claim) bool { return c.sends(trace.Append) && c.m.Log.Index == c.indexes[0] },
	"an append arrives that reaches index {index}":  func(c claim) bool { return c.arrives(trace.Append) && endOf(c.m).Index == c.indexes[0] },
	"a snapshot arrives that ends at index {index}": func(c claim) bool { return c.arrives(trace.Snapshot) && c.m.Log.Index == c.indexes[0] },
	"an append that ends earlier arrives, and conflicts with nothing": func(c claim) bool {
		return (c.arrives(trace.Append) || c.arrives(trace.Snapshot)) && c.sent(func(m message) bool { return m.From == c.m.From && m.IsRequest() })
	},
	"{node} rejects this append, which follows that entry": func(c claim) bool {
		return c.byNode() && c.m.Log == c.Violation.Entries[0] && c.happened(trace.Sent, c.Seq, c.Violation.Seq, func(m message) bool {
			return m.From == c.Node && m.InReplyTo == c.m.ID && !m.OK
		})
	},
	"an append arrives with an entry that had arrived before": func(c claim) bool {
		for i, entry := range c.m.Entries {
			at := trace.Position{Index: c.m.Log.Index + 1 + i, Term: entry.Term}
			carried := c.happened(trace.Delivered, 0, c.Seq-1, func(m message) bool { rpc := m.RPC(); return m.To == c.Node && rpc.Carries(at) })
			if carried || c.had(c.Node, func(s state) bool { return has(s.State, at) }) {
				return true
			}
		}
		return false
	},
	"an append arrives with the commit index {index}, and says nothing about entries beyond index {index}": func(c claim) bool {
		return c.arrives(trace.Append) && c.m.Commit == c.indexes[0] && endOf(c.m).Index == c.indexes[1]
	},
	"{node} acknowledges the log up to {entry}": func(c claim) bool { return c.byNode() && c.succeeds() && c.m.Match >= c.entries[0].Index },
	"{node} claims a log that reaches {entry}": func(c claim) bool {
		if c.succeeds() {
			return c.byNode() && c.m.Match >= c.entries[0].Index
		}
		return c.byNode() && (c.Kind == trace.Proposed || shows(c.m, c.entries[0]))
	},
	"according to this append, the sender's log has {entry}": func(c claim) bool { return shows(c.m, c.entries[0]) },
	`the entry is "{text}"`:                                  func(c claim) bool { return c.sends(trace.Append) && len(c.m.Entries) > 0 },
	"this reply counts at most up to index {index}: {node} has accepted no append that goes further": func(c claim) bool {
		return c.Kind == trace.Delivered && c.acknowledged(trace.Delivered, c.nodes[0], c.Violation.Term) <= c.indexes[0]
	},
	"this success counts for no entry: {node} has acknowledged none in this term": func(c claim) bool {
		return c.m.OK && c.m.Match == 0 && c.acknowledged(trace.Delivered, c.nodes[0], c.Violation.Term) == 0
	},
	"an acknowledgement for term {number} arrives late, and must not count": func(c claim) bool {
		return c.Kind == trace.Delivered && c.m.OK && c.m.Asked == c.numbers[0] && c.m.Asked < c.Violation.Term
	},
	"{node}, the leader of term {number}, has committed up to index {index}": func(c claim) bool {
		return c.byNode() && c.m.Sender.Leads && c.m.Sender.Term == c.numbers[0] && c.m.Sender.Commit >= c.indexes[0]
	},
	"{node} does not call the entry committed yet": func(c claim) bool {
		return isCampaign(c) || c.sends(trace.Append) && (c.Violation.Entries == nil || c.m.Commit < c.Violation.Entries[0].Index)
	},
	"this acknowledgement completes a majority":   func(c claim) bool { return c.Kind == trace.Delivered && c.m.OK },
	"this append calls the entry committed":       func(c claim) bool { return c.m.Kind == trace.Append && c.m.Commit > 0 },
	"an entry is sent":                            func(c claim) bool { return c.sends(trace.Append) && len(c.m.Entries) > 0 },
	"the rejection arrives":                       func(c claim) bool { return c.arrives(trace.AppendReply) && !c.m.OK },
	"the last append":                             isAppend,
	"the last append to {node}":                   func(c claim) bool { return isAppend(c) && c.m.To == c.nodes[0] },
	"the last append before the election arrives": func(c claim) bool { return c.arrives(trace.Append) || c.arrives(trace.Snapshot) },
	"the last message before that":                func(c claim) bool { return c.Kind == trace.Sent },
	"the last reply before that":                  func(c claim) bool { return c.sends(trace.AppendReply) },
	"its last message":                            func(c claim) bool { return c.Kind == trace.Sent },
	"the first of these requests arrives":         func(c claim) bool { return c.Kind == trace.Delivered && c.m.IsRequest() },
	"this call of {text} never returns": func(c claim) bool {
		return !c.happened(trace.Sent, 0, len(c.Events)-1, func(m message) bool { return m.To == c.m.From && m.InReplyTo == c.m.ID })
	},

	"{node} accepts {text} for index {number}, as the leader of term {number}": func(c claim) bool {
		return c.isItem(trace.Proposed, c.numbers[0]) && c.isCommand(c.texts[0]) && c.had(c.Node, leading(c.numbers[1]))
	},
	"{node} accepts the last command, for index {number}":                 func(c claim) bool { return c.isItem(trace.Proposed, c.numbers[0]) },
	"{node} applies {text} at index {number}":                             func(c claim) bool { return c.isItem(trace.Applied, c.numbers[0]) && c.isCommand(c.texts[0]) },
	"{node} gives its service a snapshot that ends at index {number}":     func(c claim) bool { return c.isItem(trace.Restored, c.numbers[0]) },
	"{node} gets a snapshot from its service that ends at index {number}": func(c claim) bool { return c.isItem(trace.Compacted, c.numbers[0]) },
	"{node} restarts, with its service at index {number}":                 func(c claim) bool { return c.isItem(trace.Restarted, c.numbers[0]) },
	"the service of {node} reaches index {number}":                        func(c claim) bool { return c.isItem(c.Kind, c.numbers[0]) },
	"{node} persists its state":                                           func(c claim) bool { return c.byNode() && c.Kind == trace.Saved },
	"{node} persists its state for the last time before it answers":       func(c claim) bool { return c.byNode() && c.Kind == trace.Saved },
	"the last thing that {node} applies":                                  func(c claim) bool { return c.byNode() && c.Item != nil },
	"the command is accepted":                                             func(c claim) bool { return c.Kind == trace.Proposed },
	"Snapshot is called":                                                  func(c claim) bool { return c.Kind == trace.Compacted },

	"a client asks for {text}":             func(c claim) bool { return c.Kind == trace.Called && c.isOperation() },
	"a {text} has no result":               claim.isOperation,
	"a {text} succeeds":                    func(c claim) bool { return c.isOperation() && c.Operation.Result == trace.Done },
	"a {text} is refused":                  func(c claim) bool { return c.isOperation() && c.Operation.Result != trace.Done },
	"a {text} is answered without a value": func(c claim) bool { return c.isOperation() && !strings.Contains(c.Operation.Reply, `"value"`) },
	"a {text} finds no such key":           func(c claim) bool { return c.isOperation() && c.Operation.Result == trace.NoSuchKey },
	"a {text} returns {text}":              func(c claim) bool { return c.isOperation() && c.Operation.Value == c.texts[1] },
	"a write does not succeed":             func(c claim) bool { return c.Kind == trace.Returned && c.Operation.Result != trace.Done },
	"a write gets no answer in time": func(c claim) bool {
		waited := c.Events[len(c.Events)-1].At - c.At
		return c.Kind == trace.Called && c.Operation.Reply == "" && waited >= time.Second
	},
}

func campaigns(c claim) bool {
	return c.m.Kind == trace.Vote && c.m.From == c.nodes[0] && c.m.Sender.Term == c.numbers[0]
}
