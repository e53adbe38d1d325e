package dialect

import (
	"cmp"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// replies is the part of a group that answers one kind of request.
type replies struct {
	group
	*sample
	whole *group
	// asked has the requests that each message may answer, the latest first.
	asked map[*message][]*message
}

// replyForms returns a form for each kind of request that g answers.
func (s *sample) replyForms(g *group) (forms []*form) {
	requests := s.mayAnswer(g)
	asked := map[*message][]*message{}
	for _, m := range g.messages {
		asked[m] = filter(s.recent(m), func(q *message) bool { return slices.Contains(requests, q.group) })
	}
	id := s.findID(g, requests, asked)
	corrected := s.corrections.of(g.name)
	// A reply that serves appends and snapshots means the same for both.
	kindFor := func(q *group) trace.Kind {
		if q.kind == trace.Snapshot && slices.ContainsFunc(requests, func(q *group) bool { return q.kind == trace.Append }) {
			return trace.AppendReply
		}
		return replyKind(q.kind)
	}
	for _, section := range sections {
		f := &form{kind: section.kind}
		at := slices.IndexFunc(corrected, func(c *correction) bool { return c.kind == f.kind })
		to := filter(requests, func(q *group) bool { return kindFor(q) == f.kind })
		if at >= 0 {
			*f = corrected[at].form
			if f.to != nil || len(to) == 0 {
				to = filter(s.requests(), func(q *group) bool { return kindFor(q) == f.kind && f.names(q) })
			}
		} else if len(to) == 0 || g.fixed && all(requests, func(q *group) bool { return kindFor(q) != g.kind }) {
			continue
		}
		f.name, f.to = g.name, nil
		for _, q := range to {
			f.to = append(f.to, q.name)
		}
		slices.Sort(f.to)
		f.set(idField, id)
		forms = append(forms, f)
		if !isReply(f.kind) {
			continue
		}
		r := &replies{sample: s, whole: g, asked: map[*message][]*message{}, group: *g}
		r.form = f
		r.group.messages = filter(g.messages, func(m *message) bool {
			r.asked[m] = filter(asked[m], func(q *message) bool { return slices.Contains(to, q.group) })
			return len(asked[m]) > 0 && slices.Contains(to, asked[m][0].group)
		})
		if len(to) < len(requests) && len(r.group.messages) > 0 {
			r.columns = filter(columnsOf(r.group.messages), func(c *column) bool { return !s.isTag(g.messages[0].typeName(), c.path) })
		}
		r.read()
		if s.surplus(g, requests) > 0 {
			f.set(repeats, "true")
		}
	}
	if !slices.ContainsFunc(forms, func(f *form) bool { return isReply(f.kind) }) {
		f := &form{name: g.name}
		if len(forms) == 1 {
			f.kind = forms[0].kind
		}
		return []*form{f}
	}
	return forms
}

// names reports whether a corrected reply's list of requests allows q.
func (f *form) names(q *group) bool {
	return f.to == nil || slices.ContainsFunc(f.to, func(name string) bool { return sameName(name, q.name) })
}

// findID returns the field in which replies repeat an id of their request. It notes the id in the requests' forms, and narrows asked.
func (s *sample) findID(g *group, requests []*group, asked map[*message][]*message) string {
	if !slices.ContainsFunc(requests, func(q *group) bool { return isRequest(q.kind) }) {
		return ""
	}
	var ids []string
	for _, q := range requests {
		for _, c := range q.columns {
			isFree := !q.has(idField) && !q.uses(c.path) && c.sort < list && c.sort != boolean && c.varies && !c.phrase.has(termWords+" "+indexWords)
			if (isFree || c.path == q.settings[idField]) && isRequest(q.kind) && !slices.Contains(ids, c.path) {
				ids = append(ids, c.path)
			}
		}
	}
	var replyID, requestID string
	highest := 0
	for _, c := range g.columns {
		named := c.phrase.has(replyIDWords) || g.corrected[idField]
		if g.corrected[idField] && c.path != g.settings[idField] || c.sort != number && c.sort != text ||
			!named && (c.phrase.has(termWords+" "+indexWords+" "+matchWords) || slices.Contains(s.trace.Nodes, c.first) || g.namesNode(c) || s.isCounter(g, c)) {
			continue
		}
		for _, id := range ids {
			values := map[string]bool{}
			misses := count(g.messages, func(m *message) bool {
				value := m.get(c.path).value()
				if !slices.ContainsFunc(asked[m], func(q *message) bool { return q.get(id).value() == value }) {
					return true
				}
				values[value] = true
				return false
			})
			holds := named && 2*misses < len(g.messages) || 10*misses < len(g.messages) && (len(values) >= 4 || keyOf(id) == keyOf(c.path) && id != "msg_id")
			if score := 2*len(values) + oneIf(named && id == "msg_id"); holds && score > highest {
				replyID, requestID, highest = c.path, id, score
			}
		}
	}
	if replyID == "" || slices.ContainsFunc(requests, func(q *group) bool { return q.has(idField) && q.settings[idField] != requestID }) {
		return ""
	}
	for _, q := range requests {
		q.set(idField, requestID)
	}
	for m := range asked {
		asked[m] = filter(asked[m], func(q *message) bool { return q.get(requestID).value() == m.get(replyID).value() })
	}
	return replyID
}

// isCounter reports whether a column may just count the replies on a link. That equals the requests' count until one is lost.
func (s *sample) isCounter(g *group, c *column) bool {
	return c.sort == number && all(g.messages, func(m *message) bool {
		last := s.previous(m)
		return last == nil || m.get(c.path).n == last.get(c.path).n+1
	})
}

// agreeing counts the replies that may answer a request for which the test holds.
func (r *replies) agreeing(messages []*message, test func(m, q *message) bool) int {
	return count(messages, func(m *message) bool {
		return slices.ContainsFunc(r.asked[m], func(q *message) bool { return test(m, q) })
	})
}

func (r *replies) read() {
	messages := r.group.messages
	r.set(termField, cmp.Or(r.namedTerm(), best(r.numbers(), func(c *column) int {
		sameKey := r.agreeing(messages, func(_, q *message) bool { return keyOf(q.group.settings[termField]) == keyOf(c.path) }) > 0
		equal := r.agreeing(messages, func(m, q *message) bool { return m.get(c.path).n == q.group.n(q, termField) })
		behind := r.agreeing(messages, func(m, q *message) bool { return m.get(c.path).n == q.group.n(q, termField)-1 })
		if sameKey && (c.phrase != "_" || 2*(equal+behind) > len(messages)) {
			return 2 * len(messages)
		}
		return oneIf(2*equal > len(messages) && !c.phrase.has(termWords+" "+indexWords+" "+nodeWords+" "+yesWords+" code") &&
			equal+r.agreeing(messages, func(m, q *message) bool { return m.get(c.path).n > q.group.n(q, termField) }) >= len(messages)) * equal
	})))
	for _, find := range []func() string{r.namedAnswer, r.observedAnswer, r.usualAnswer} {
		if !r.has(yesIf) {
			r.set(yesIf, find())
		}
	}
	if r.kind == trace.AppendReply || r.kind == trace.SnapshotReply {
		r.findEchoes()
		r.findMatch()
	}
	// Any field that is left may be the outcome.
	if r.settings[yesIf] == implied && !r.has(matchField) && r.kind != trace.SnapshotReply && slices.ContainsFunc(r.columns, func(c *column) bool {
		return c.sort < text && c.filled > 0 && !r.uses(c.path) && !c.phrase.has(nodeWords+" "+termWords+" seq round") && !r.whole.namesNode(c)
	}) {
		r.set(yesIf, "")
	}
}

// findEchoes finds the fields that repeat an append's previous index and the number of its entries.
func (r *replies) findEchoes() {
	accepted := r.accepted()
	withEntries := filter(accepted, func(m *message) bool { return len(r.meaning(r.asked[m][0].group, r.asked[m][0]).Entries) > 0 })
	holds := func(c *column, messages []*message, of func(q *message) int) bool {
		return 10*r.agreeing(messages, func(m, q *message) bool { return m.get(c.path).n == of(q) }) > 9*len(messages)
	}
	index := func(q *message) int { return q.group.n(q, indexField) }
	r.set(indexField, best(r.numbers(), func(c *column) int {
		sameKey := r.agreeing(accepted, func(_, q *message) bool { return c.path == q.group.settings[indexField] }) > 0
		filled := filter(r.group.messages, func(m *message) bool { return m.get(c.path).n > 1 })
		return oneIf((c.phrase.has(previousWords) || sameKey) && !c.phrase.has(termWords) && holds(c, withEntries, index) && holds(c, filled, index))
	}))
	length := func(q *message) int { return q.get(q.group.settings[entriesField]).length() }
	r.set(countField, best(r.numbers(), func(c *column) int {
		return oneIf(c.phrase.has("count _num _n_ _len appended "+entriesWords) && r.has(indexField) && holds(c, withEntries, length) && holds(c, accepted, length))
	}))
}

// accepted returns the replies that accept a request whose place in the log is known.
func (r *replies) accepted() []*message {
	return filter(r.group.messages, func(m *message) bool {
		q := r.asked[m][0]
		term := q.group.n(q, termField)
		if r.meaning(q.group, q).Log.Index == trace.None || r.n(m, termField) > term {
			return false
		}
		return r.answer(m.body, "") == trace.Yes || r.settings[yesIf] == implied && term == q.group.n(q.group.messages[0], termField)
	})
}

// findMatch finds the field that tells the leader how far the logs agree. The length of the follower's log looks the same for most
// of a run. So a field that is not called a match counts only if the leader has nothing else to go by.
func (r *replies) findMatch() {
	end := func(q *message) int { return r.meaning(q.group, q).End().Index }
	accepted := r.accepted()
	if len(accepted) == 0 {
		return
	}
	empty := r.asked[accepted[0]][0].group.number(emptyIndex)
	needed := !r.has(idField) && !r.has(indexField) || r.settings[yesIf] == implied
	columns := r.numbers()
	if r.corrected[matchField] {
		columns = filter(r.columns, func(c *column) bool { return c.path == r.settings[matchField] })
	}
	var highest []int
	for _, c := range columns {
		named := c.phrase.has(matchWords) || r.corrected[matchField]
		if c.filled == 0 || !named && (!needed || !c.varies || c.phrase.has(termWords+" "+commitWords+" "+previousWords+" appl _id_")) {
			continue
		}
		// A match must explain at least as many replies as repeating a field of the request does.
		echoes := 0
		for _, other := range r.asked[accepted[0]][0].group.columns {
			echoes = max(echoes, count(accepted, func(m *message) bool { return m.get(c.path).n == r.asked[m][0].get(other.path).n }))
		}
		for _, base := range []int{empty, empty + 1, empty - 1, empty + 2} {
			hits := r.agreeing(accepted, func(m, q *message) bool { return m.get(c.path).n-base == end(q) })
			latest := count(accepted, func(m *message) bool { return m.get(c.path).n-base == end(r.asked[m][0]) })
			score := []int{oneIf(named), hits, latest}
			if (named && 2*hits > len(accepted) || 5*hits > 4*len(accepted) && base >= empty && latest >= echoes) && slices.Compare(score, highest) > 0 {
				highest = score
				r.set(matchField, c.path)
				r.setNumber(emptyMatch, base)
			}
		}
	}
}
