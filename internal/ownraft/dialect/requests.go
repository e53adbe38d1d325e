package dialect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
)

// readRequests finds the fields of all requests. Appends with entries come first, as the others are compared with them.
func (s *sample) readRequests() {
	appends := s.requests(trace.Append)
	for _, g := range appends {
		g.findEntries()
	}
	slices.SortStableFunc(appends, func(a, b *group) int { return oneIf(b.has(entriesField)) - oneIf(a.has(entriesField)) })
	for _, g := range appends {
		s.readAppend(g, appends[0])
	}
	votes := s.requests(trace.Vote, trace.PreVote)
	for _, g := range votes {
		g.readNamedPosition()
	}
	s.numberAppends(appends)
	for _, g := range votes {
		s.readUnnamedPosition(g)
		s.numberVotes(g)
	}
	for _, g := range s.requests(trace.Snapshot) {
		s.readSnapshot(g)
	}
}

// entriesColumn returns the field that holds entries.
func (g *group) entriesColumn() string {
	return best(g.columns, func(c *column) int {
		named := c.phrase.has(entriesWords) && !c.phrase.has(previousWords+" last "+termWords)
		if c.filled == 0 || c.sort < list {
			return 0
		}
		if c.sort == object {
			return 2 * oneIf(named && c.phrase.has("_entry_") && !c.phrase.has("append"))
		}
		nested, commands := false, false
		for _, m := range g.messages {
			for e := range m.get(c.path).elements {
				entry := body(nil).parse(e.Raw)
				nested, commands = nested || len(entry) > 0, entry.command() != ""
				break
			}
			if commands {
				break
			}
		}
		return 2*oneIf(named) + 2*oneIf(commands) + oneIf(nested && (c.filled < len(g.messages) || g.phrase.topic() == trace.Append))
	})
}

// findEntries finds the entries and their terms. No entry has a later term than its append, and the first leader's have the same.
func (g *group) findEntries() {
	g.set(entriesField, g.entriesColumn())
	var entries []*message
	terms := map[*message]int{}
	for _, m := range g.messages {
		if batch := slices.Collect(m.get(g.settings[entriesField]).elements); len(batch) > 0 {
			e := &message{body: body(nil).parse(batch[len(batch)-1].Raw)}
			entries, terms[e] = append(entries, e), g.n(m, termField)
		}
	}
	g.set(entryTermField, best(columnsOf(entries), func(c *column) int {
		if c.sort != number {
			return 0
		}
		same := count(entries, func(e *message) bool { return e.get(c.path).n == terms[e] })
		if c.phrase.has(termWords) {
			return 2*len(entries) + 2 + same
		}
		if c.phrase.has(indexWords+" "+nodeWords+" _key_ value") || 2*same < len(entries) || !all(entries, func(e *message) bool { return e.get(c.path).n <= terms[e] }) {
			return 0
		}
		return 2*same + oneIf(keyOf(c.path) == keyOf(g.settings[termField]))
	}))
	if len(entries) == 0 {
		return
	}
	g.set(termsField, best(g.columns, func(c *column) int {
		return oneIf(c.sort == list && !g.uses(c.path) && all(g.messages, func(m *message) bool {
			terms := slices.Collect(m.get(c.path).elements)
			return len(terms) == m.get(g.settings[entriesField]).length() &&
				all(terms, func(t gjson.Result) bool { return t.Type == gjson.Number && int(t.Int()) <= g.n(m, termField) })
		}))
	}))
	if g.has(termsField) {
		g.set(entryTermField, "")
	}
}

func (f field) length() (n int) {
	for range f.elements {
		n++
	}
	return n
}

// step is two appends of one term that went the same way, one after the other, and their entries.
type step struct {
	a, b               *message
	aEntries, bEntries []trace.Entry
}

func (s *sample) steps(g *group) (steps []step) {
	for _, b := range g.messages {
		if a := s.previous(b); a != nil && g.n(a, termField) == g.n(b, termField) {
			steps = append(steps, step{a, b, s.reader.entries(g.form, a.body), s.reader.entries(g.form, b.body)})
		}
	}
	return steps
}

func (st step) growth(path string) int { return st.b.get(path).n - st.a.get(path).n }

// continues reports whether a field grows by the number of entries, as the previous index does.
func (st step) continues(path string) bool {
	return len(st.aEntries) > 0 && st.growth(path) == len(st.aEntries)
}

func (s *sample) readAppend(g, main *group) {
	terms := g.termWords()
	named := func(first, second string) string {
		return best(g.numbers(), func(c *column) int {
			return oneIf(c.phrase.has(first) && c.phrase.has(second) && c.phrase.has(terms) == (second == terms)) * (1 + oneIf(c.varies))
		})
	}
	g.set(commitField, named(commitWords, commitWords))
	g.set(logTermField, named(previousWords, terms))
	g.set(indexField, cmp.Or(named(previousWords, indexWords), named(previousWords, "_prev_ _previous_")))
	if g.has(indexField) && !g.corrected[indexField] && !g.has(logTermField) && !fieldPhrase(g.settings[indexField]).has(indexWords) {
		g.set(indexField, "") // It may as well be the term.
	}
	varies := func(path string) bool {
		return slices.ContainsFunc(g.columns, func(c *column) bool { return c.path == path && c.varies })
	}
	switch {
	case g.has(entriesField):
		s.readUnnamedAppend(g)
	case g == main:
		if varies(g.settings[indexField]) && !g.fixed { // The log grows in a way that was not understood.
			g.set(indexField, "")
		}
	default:
		// A heartbeat may have the fields of an append, and leave them blank.
		for _, field := range []setting{logTermField, indexField, commitField} {
			path := cmp.Or(g.settings[field], main.settings[field])
			if !varies(path) && g.messages[0].get(path).n <= 0 || field == indexField && !g.has(logTermField) {
				path = ""
			}
			g.set(field, path)
		}
	}
}

// readUnnamedAppend finds by their behaviour the fields that names have not given.
func (s *sample) readUnnamedAppend(g *group) {
	if g.has(indexField) && g.has(logTermField) && g.has(commitField) {
		return
	}
	steps := s.steps(g)
	if !g.has(indexField) {
		g.set(indexField, s.unnamedIndex(g, steps))
	}
	if !g.has(indexField) {
		return
	}
	continued := filter(steps, func(st step) bool { return st.continues(g.settings[indexField]) })
	if !g.has(logTermField) {
		g.set(logTermField, best(g.numbers(), func(c *column) int {
			hits := count(continued, func(st step) bool { return st.b.get(c.path).n == st.aEntries[len(st.aEntries)-1].Term })
			return oneIf(hits > 0 && 4*hits >= 3*len(continued) && !c.phrase.has(nodeWords)) * (2*hits + oneIf(c.varies))
		}))
	}
	if !g.has(commitField) {
		// It starts at an empty log, never falls, and at times is the previous index. The leader's last index never lags.
		candidates := filter(g.numbers(), func(c *column) bool {
			first := g.messages[0].get(c.path).n
			lead := func(m *message) int { return m.get(c.path).n - g.n(m, indexField) }
			return c.varies && first >= -1 && first <= 1 && !c.phrase.has("last appl match next seq round "+nodeWords+" "+termWords) && !g.namesNode(c) &&
				10*count(steps, func(st step) bool { return st.growth(c.path) < 0 }) <= len(steps) &&
				slices.ContainsFunc(steps, func(st step) bool { return st.growth(c.path) == 0 }) &&
				3*count(steps, func(st step) bool { return lead(st.b) >= -1 && lead(st.b) <= 1 }) >= len(steps) &&
				all(g.firstWithEntries(), func(m *message) bool { return m.get(c.path).n == first })
		})
		if len(candidates) == 1 {
			g.set(commitField, candidates[0].path)
		}
	}
}

// unnamedIndex returns the field that grows with the entries. In a calm run, so does the commit index. But that never falls, and is
// the lower of the two in a leader's first append.
func (s *sample) unnamedIndex(g *group, steps []step) (path string) {
	var highest []int
	for _, c := range g.numbers() {
		balance := 0
		for _, st := range steps {
			switch growth := st.growth(c.path); {
			case st.continues(c.path):
				balance++
			case growth > len(st.aEntries), growth == 0 && len(st.aEntries) > 0 && (len(st.bEntries) == 0 || st.aEntries[0] != st.bEntries[0]):
				balance--
			}
		}
		if c.phrase.has(termWords+" "+nodeWords) || !c.varies || g.isSerial(c) {
			continue
		}
		starts, falls := 0, 0
		lowest := slices.MinFunc(g.messages, func(a, b *message) int { return a.get(c.path).n - b.get(c.path).n })
		for _, m := range g.reigns() {
			starts += m.get(c.path).n - lowest.get(c.path).n
		}
		for i, m := range g.messages[1:] {
			falls += oneIf(m.From == g.messages[i].From && m.get(c.path).n < g.messages[i].get(c.path).n)
		}
		if score := []int{s.consistentAppends(g, steps, c.path), oneIf(balance > 0), starts, oneIf(c.phrase.has(indexWords)), balance + falls}; slices.Compare(score, highest) > 0 {
			path, highest = c.path, score
			if balance <= 0 && score[0] < len(g.messages)+len(steps) || count(steps, func(st step) bool { return st.continues(c.path) }) < 4 {
				path = ""
			}
		}
	}
	return path
}

// consistentAppends counts the appends that agree with the earlier ones on where entries are, if a field is the previous index.
func (s *sample) consistentAppends(g *group, steps []step, path string) int {
	appends := slices.Clone(g.messages)
	for _, st := range steps {
		appends = append(appends, st.a)
	}
	commands, unique := map[trace.Position]string{}, map[trace.Entry]int{}
	return count(appends, func(m *message) bool {
		consistent := true
		for i, e := range s.reader.entries(g.form, m.body) {
			p := trace.Position{Index: m.get(path).n + i, Term: e.Term}
			command, isTaken := commands[p]
			index, isPlaced := unique[e]
			consistent = consistent && (!isTaken || command == e.Command) && (!isPlaced || index == p.Index)
			// A value is written once, and a term has one no-op.
			if commands[p] = e.Command; strings.Count(e.Command, " ") > 1 || e.Command == "no-op" || e.Command == "" && len(unique) > 0 {
				unique[e] = p.Index
			}
		}
		return consistent
	})
}

// firstWithEntries returns at most one message.
func (g *group) firstWithEntries() []*message {
	found := filter(g.messages, func(m *message) bool { return m.get(g.settings[entriesField]).value() != "" })
	return found[:min(1, len(found))]
}

// termWords adds the program's own word for a term to the usual ones.
func (g *group) termWords() string {
	if own := newPhrase(keyOf(g.settings[termField])); len(own) > len("_t_") {
		return termWords + " " + string(own)
	}
	return termWords
}

// readNamedPosition finds the last entry of a candidate or a snapshot.
func (g *group) readNamedPosition() {
	terms := g.termWords()
	for _, field := range []setting{indexField, logTermField} {
		patterns := map[setting]string{indexField: indexWords, logTermField: terms}[field]
		g.set(field, best(g.numbers(), func(c *column) int {
			if !c.phrase.has(patterns) || c.phrase.has(commitWords+" "+hintWords+" appl match next offset") || field == indexField && c.phrase.has(terms) ||
				c.phrase.has("candidate _node_ server") && !c.phrase.has(lastWords) {
				return 0
			}
			return 1 + oneIf(c.phrase.has(lastWords)) + oneIf(c.phrase.has("last")) + 4*oneIf(c.filled > 0) + 4*oneIf(c.varies)
		}))
	}
}

// lastEntry returns the furthest entry in the last appends that m's sender had sent or got. That is probably its last one.
func (s *sample) lastEntry(m *message) (last trace.Position) {
	for _, a := range s.requests(trace.Append) {
		for node := range s.trace.Nodes {
			for _, events := range [][]int{a.sent[s.link(m.From, node)], a.delivered[s.link(node, m.From)]} {
				if events = before(events, m.Seq); len(events) > 0 {
					if end := s.meaning(a, s.at(events[len(events)-1])).End(); end.Known() && last.Behind(end) {
						last = end
					}
				}
			}
		}
	}
	return last
}

// meaning decodes a request whose form is complete.
func (s *sample) meaning(g *group, m *message) *trace.RPC {
	if m.meaning == nil {
		m.meaning = new(s.reader.request(g.form, m.body))
	}
	return m.meaning
}

// readUnnamedPosition finds the fields of a vote request that agree with the appends before it.
func (s *sample) readUnnamedPosition(g *group) {
	if g.has(indexField) && g.has(logTermField) {
		return
	}
	logs := map[*message]trace.Position{}
	campaigns := filter(g.reigns(), func(m *message) bool {
		logs[m] = s.lastEntry(m)
		return logs[m].Index > 0
	})
	if !g.has(logTermField) {
		g.set(logTermField, best(g.numbers(), func(c *column) int {
			return oneIf(c.varies && !g.namesNode(c) && all(campaigns, func(m *message) bool { return m.get(c.path).n <= g.n(m, termField) })) *
				count(campaigns, func(m *message) bool { return m.get(c.path).n == logs[m].Term })
		}))
	}
	if !g.has(indexField) {
		g.set(indexField, best(g.numbers(), func(c *column) int {
			return oneIf(!c.phrase.has(commitWords+" "+nodeWords)) *
				count(campaigns, func(m *message) bool { return m.get(c.path).n-g.messages[0].get(c.path).n == logs[m].Index })
		}))
	}
}

// readUnnamedSnapshot finds the only number that stays within the leader's term, and the only one that stays within its log.
func (s *sample) readUnnamedSnapshot(g *group, empty int) {
	only := func(field setting, limit func(*message) int) {
		found := filter(g.numbers(), func(c *column) bool {
			return c.filled == len(g.messages) && !c.phrase.has(nodeWords+" "+commitWords) && !g.namesNode(c) &&
				all(g.messages, func(m *message) bool { return m.get(c.path).n <= limit(m) })
		})
		if len(found) == 1 && !g.has(field) {
			g.set(field, found[0].path)
		}
	}
	only(logTermField, func(m *message) int { return g.n(m, termField) })
	if g.has(logTermField) {
		// The last appends need not reach the end of the log.
		only(indexField, func(m *message) int { return s.lastEntry(m).Index + empty + recentMax })
	}
}

// readSnapshot finds a snapshot's last entry, which is numbered like those of appends.
func (s *sample) readSnapshot(g *group) {
	for _, a := range s.requests(trace.Append) {
		// The position of a chunk looks like an index, so only a name can tell them apart.
		isChunked := slices.ContainsFunc(g.columns, func(c *column) bool {
			return c.phrase.has("_done_ offset chunk") && (c.varies || c.sort == boolean && c.filled == 0)
		})
		if a.has(emptyIndex) {
			if g.readNamedPosition(); !isChunked {
				s.readUnnamedSnapshot(g, a.number(emptyIndex))
			} else if name := fieldPhrase(g.settings[indexField]); !name.has("index idx") || name.has("chunk") {
				g.set(indexField, "")
			}
			g.set(emptyIndex, a.settings[emptyIndex])
			return
		}
	}
}
