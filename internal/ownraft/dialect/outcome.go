package dialect

import (
	"slices"
	"strings"

	"raftplay/internal/ownraft/trace"
)

// certainYes returns replies that say yes in any working program: those to the first request for a vote that a node meets if it is no
// candidate itself, and those to the first leader's appends at the start of the log.
func (r *replies) certainYes() []*message {
	return filter(r.group.messages, func(m *message) bool {
		if r.has(termField) && r.n(m, termField) > r.asked[m][0].group.n(r.asked[m][0], termField) {
			return false
		}
		if !isVoting(r.kind) {
			return all(r.asked[m], func(q *message) bool {
				return r.meaning(q.group, q).Log.Index <= 0 && q.group.n(q, termField) == q.group.n(q.group.messages[0], termField)
			}) || r.has(termField) && r.meaning(r.asked[m][0].group, r.asked[m][0]).Log.Index == 0
		}
		q := r.asked[m][0]
		term := q.group.n(q, termField)
		campaigns := func(own *message) bool { return own.From == m.From && q.group.n(own, termField) == term }
		if slices.ContainsFunc(q.group.messages, campaigns) || r.hasHeardLeader(m) {
			return false
		}
		for rival := range r.trace.Nodes {
			events := before(q.group.delivered[r.link(rival, m.From)], m.Seq)
			if rival != m.To && len(events) > 0 && q.group.n(r.at(events[len(events)-1]), termField) >= term {
				return false
			}
		}
		return true
	})
}

func (s *sample) hasHeardLeader(m *message) bool {
	for _, a := range s.requests(trace.Append) {
		for leader := range s.trace.Nodes {
			if len(before(a.delivered[s.link(leader, m.From)], m.Seq))+len(before(a.sent[s.link(m.From, leader)], m.Seq)) > 0 {
				return true
			}
		}
	}
	return false
}

// isFlag reports whether a column is true or false, or 1 or 0.
func (r *replies) isFlag(c *column) bool {
	return c.sort == boolean || c.sort == number && c.filled > 0 && !r.uses(c.path) &&
		!c.phrase.has(indexWords+" "+termWords+" "+nodeWords+" "+hintWords+" "+matchWords+" _for_") &&
		all(r.whole.messages, func(m *message) bool { return m.get(c.path).n == 0 || m.get(c.path).n == 1 })
}

// namedAnswer returns the condition under which a reply says yes, if names show it. A flag that is never set comes last: it may
// belong to another message of the same struct.
func (r *replies) namedAnswer() string {
	flags := filter(r.columns, func(c *column) bool {
		return r.isFlag(c) && (!c.phrase.has(preVoteWords) || r.kind == trace.PreVoteReply && c.filled > 0) && !c.phrase.has("already _has_")
	})
	positive := func(filled bool) string {
		return best(flags, func(c *column) int {
			return oneIf(c.phrase.has(yesWords) && !c.phrase.has(noWords) && (c.filled > 0) == filled) *
				(1 + oneIf(c.phrase.has(grantWords)) + 2*oneIf(c.phrase.has("vot grant") == isVoting(r.kind)) + 4*oneIf(c.sort == boolean))
		})
	}
	negative := best(flags, func(c *column) int { return oneIf(c.phrase.has(refusalWords)) })
	_, tags, _ := strings.Cut(r.name, " ")
	switch {
	case positive(true) != "":
		return positive(true)
	case r.phrase.has("_no_err _noerr _err_none _err_ok_"):
		return implied
	case r.phrase.has(noWords):
		return never
	case negative != "":
		return "not " + negative
	case slices.ContainsFunc(flags, func(c *column) bool { return c.sort == boolean && c.filled > 0 }):
		return ""
	case positive(false) != "" && !r.phrase.has(grantWords):
		return positive(false)
	case r.phrase.has(grantWords), strings.HasSuffix(strings.ToLower(tags), "=ok"), strings.HasSuffix(tags, ".Ok"):
		return always
	}
	return ""
}

// observedAnswer returns the condition that holds in the replies that certainly say yes.
func (r *replies) observedAnswer() string {
	yes := r.certainYes()
	if len(yes) == 0 {
		return r.answerOfRareForm()
	}
	// A voter may name the node that has its vote.
	if path := best(r.columns, func(c *column) int {
		namesReceiver := func(m *message) bool { return m.get(c.path).text == r.trace.Nodes[m.To] }
		return oneIf(isVoting(r.kind) && all(yes, namesReceiver) && (c.phrase.has("vot") || !all(r.group.messages, namesReceiver)))
	}); path != "" {
		return path + "=" + receiver
	}
	codes := filter(r.columns, func(c *column) bool {
		value := yes[0].get(c.path).value()
		return (r.isFlag(c) && (c.sort == boolean || c.varies) || !r.uses(c.path) && c.sort < list && c.phrase.has("status result outcome code _err reason")) &&
			all(yes, func(m *message) bool { return m.get(c.path).value() == value })
	})
	if len(codes) > 1 {
		codes = filter(codes, func(c *column) bool { return c.filled > 0 && c.sort == boolean })
	}
	if len(codes) == 1 {
		switch f := yes[0].get(codes[0].path); {
		case f.value() == "":
			return "not " + codes[0].path
		case f.sort == boolean:
			return f.path
		default:
			return f.path + "=" + f.value()
		}
	}
	if slices.ContainsFunc(r.columns, func(c *column) bool { return c.sort == boolean && c.filled > 0 }) {
		return ""
	}
	siblings := r.siblings(r.whole)
	if slices.ContainsFunc(siblings, func(g *group) bool { return g.phrase.has(noWords) && g.name != "error" }) && r.phrase.has(yesWords) {
		return always
	}
	if r.phrase.has(replyWords) || r.has(idField) || len(siblings) > 0 && siblings[0] == r.whole {
		return implied
	}
	return ""
}

// usualAnswer returns a reply's only flag if it is mostly set in the first elections that were won, or for the first leader.
func (r *replies) usualAnswer() string {
	flags, appends := filter(r.columns, func(c *column) bool { return c.sort == boolean }), r.requests(trace.Append)
	if len(flags) != 1 || len(appends) == 0 {
		return ""
	}
	reigns := appends[0].reigns()
	reigns = reigns[:min(len(reigns), 1+3*oneIf(isVoting(r.kind)))]
	early := filter(r.group.messages, func(m *message) bool {
		q := r.asked[m][0]
		return slices.ContainsFunc(reigns, func(a *message) bool { return q.From == a.From && q.group.n(q, termField) == a.group.n(a, termField) })
	})
	if 2*count(early, func(m *message) bool { return m.get(flags[0].path).n == 1 }) <= len(early) || !isVoting(r.kind) && len(early) < recentMax {
		return ""
	}
	return flags[0].path
}

// answerOfRareForm returns never for the second of two types that have no outcome in them, if it mostly refuses an old term or makes
// the leader go back.
func (r *replies) answerOfRareForm() string {
	if slices.ContainsFunc(r.columns, func(c *column) bool { return c.sort == boolean && c.filled > 0 }) {
		return ""
	}
	if r.kind == trace.SnapshotReply && r.has(termField) {
		return implied
	}
	refuses := func(m *message) bool {
		q := r.asked[m][0]
		later := q.group.sent[r.link(q.From, q.To)]
		later = later[len(before(later, m.Seq)):]
		return all(r.asked[m], func(q *message) bool { return r.n(m, termField) > q.group.n(q, termField) }) ||
			r.kind == trace.AppendReply && slices.ContainsFunc(later[:min(len(later), recentMax)], func(seq int) bool {
				return q.group.n(r.at(seq), indexField) < q.group.n(q, indexField)
			})
	}
	if len(r.siblings(r.whole)) == 2 && 2*count(r.group.messages, refuses) > len(r.group.messages) {
		return never
	}
	return ""
}
