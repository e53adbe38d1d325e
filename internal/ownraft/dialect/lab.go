package dialect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/trace"
)

const (
	// replySuffix makes the name of a lab's reply from that of its handler.
	replySuffix = ".reply"
	// patternMessages is how many messages a lab's sample has of each pattern of small numbers, before it takes ever fewer.
	patternMessages = 8
)

// lab is the state of one inference on a lab's trace. That may have a single election, or come from a Raft that does not work, so
// names count for more than behaviour here.
type lab struct {
	// calls are in the order of their first requests.
	calls []*call
	// proposed has what leaders have accepted, by the service's indexes. compacted has the indexes of the service's snapshots.
	proposed  map[trace.Position]string
	compacted map[int]bool
	// opening marks the sampled replies to the first request that their sender has met.
	opening map[*trace.Message]bool
	*labReader
}

// call is the requests of one name, and their replies.
type call struct {
	*group
	replies *group
}

func inferLab(t *trace.Trace, corrections *Corrections) *Dialect {
	d := &Dialect{nodes: t.Nodes, lab: true, commands: map[string]bool{}}
	l := &lab{proposed: map[trace.Position]string{}, compacted: map[int]bool{}, opening: map[*trace.Message]bool{}, labReader: newLabReader(d)}
	l.takeSample(t)
	named := map[string][]*message{}
	for _, c := range l.calls {
		named[c.name], named[c.replies.name] = c.messages, c.replies.messages
	}
	corrections, d.unused = corrections.check(named)
	for _, c := range l.calls {
		c.prepare(corrections)
		c.replies.prepare(corrections)
		l.readRequest(c)
	}
	l.separateRounds()
	l.numberAll()
	for _, c := range l.calls {
		d.forms = append(d.forms, c.form)
		if !isRequest(c.kind) {
			c.settings = [settingCount]string{termField: c.settings[termField]}
		} else if len(c.replies.messages) > 0 {
			l.readReplies(c)
			d.forms = append(d.forms, c.replies.form)
		}
	}
	d.sortForms()
	return d
}

func (l *lab) takeSample(t *trace.Trace) {
	calls, patterns := map[uint64]*call{}, map[uint64]int{}
	// requests counts those that each node has sent or got.
	requests := make([]int, len(t.Nodes))
	for i := range t.Events {
		switch e := &t.Events[i]; e.Kind {
		case trace.Proposed:
			l.proposed[trace.Position{Index: e.Item.Index, Term: e.Item.Term}] = e.Item.Command
			fallthrough
		case trace.Applied:
			l.commands[e.Item.Command] = e.Item.Command != "null"
		case trace.Compacted:
			l.compacted[e.Item.Index] = true
		case trace.Delivered:
			requests[e.Message.To] += oneIf(e.Message.Request == nil)
		case trace.Sent:
			m := e.Message
			if l.parse(m); m.Request == nil {
				requests[m.From]++
				if name := l.name(m); calls[m.Shape] == nil && len(calls) < groupsMax {
					calls[m.Shape] = &call{&group{form: &form{name: name}}, &group{form: &form{name: replyName(name)}, reply: true}}
					l.calls = append(l.calls, calls[m.Shape])
				}
			}
			shape := cmp.Or(m.Request, m).Shape
			c, pattern := calls[shape], shape+l.body.pattern()
			patterns[pattern]++
			if n := patterns[pattern]; c == nil || n > patternMessages && n&(n-1) != 0 {
				continue
			}
			g := c.group
			if m.Request != nil {
				g, l.opening[m] = c.replies, requests[m.From] == 1
			}
			if len(g.messages) < shapesMax {
				g.messages = append(g.messages, &message{Message: m, body: slices.Clone(l.body)})
			}
		}
	}
}

// pattern returns a hash of which numbers are negative, 0, 1 or larger, and which lists are empty.
func (b body) pattern() uint64 {
	h := uint64(0)
	for i := range b {
		h = 31*h + uint64(min(max(b[i].n, -1), 2)+2)
	}
	return h
}

func replyName(request string) string {
	method, _, _ := strings.Cut(request, " ")
	return method + replySuffix + request[len(method):]
}

// prepare finds the columns of a lab's group, and applies the user's corrections.
func (g *group) prepare(corrections *Corrections) {
	g.phrase = newPhrase(g.name)
	g.columns = filter(columnsOf(g.messages), func(c *column) bool {
		// A struct that serves several purposes has a part for each. Those in use are in the name.
		part, _, nested := strings.Cut(c.path, ".")
		return c.phrase != "_" && (g.reply || !nested || roleOf(g.messages[0].Method, g.messages[0].get(part)) != partRole || strings.Contains(g.name, " "+part))
	})
	if corrected := corrections.of(g.name); len(corrected) > 0 && isReply(corrected[0].kind) == g.reply {
		g.kind, g.settings, g.corrected, g.fixed = corrected[0].kind, corrected[0].settings, corrected[0].corrected, true
	}
}

func (l *lab) ofKind(kinds ...trace.Kind) []*call {
	return filter(l.calls, func(c *call) bool { return slices.Contains(kinds, c.kind) })
}

// numberCalled returns the unused number whose name has one of the wanted patterns and none of the unwanted. If there are several,
// the preferred patterns decide in their order, or without any, which of them is ever set.
func (g *group) numberCalled(wanted, unwanted string, preferred ...string) string {
	found := filter(g.numbers(), func(c *column) bool { return c.sort == number && c.phrase.has(wanted) && !c.phrase.has(unwanted) })
	if filled := filter(found, func(c *column) bool { return c.filled > 0 }); len(preferred) == 0 && len(filled) > 0 {
		found = filled
	}
	for _, patterns := range preferred {
		if better := filter(found, func(c *column) bool { return c.phrase.has(patterns) }); len(better) > 0 {
			found = better
		}
	}
	if len(found) != 1 {
		return ""
	}
	return found[0].path
}

// ownTerm returns the field that is called a term, and otherwise only has words for its sender.
func (g *group) ownTerm(senderWords string) string {
	return best(g.numbers(), func(c *column) int {
		plain := all(strings.Split(strings.Trim(string(c.phrase), "_"), "_"), func(word string) bool {
			return phrase("_" + word + "_").has(ownTermWords + " " + senderWords)
		})
		nested := newPhrase(parentOf(c.path))
		return oneIf(plain && c.phrase.has(termWords)) * (1 + oneIf(c.phrase.has("_cur")) + 2*oneIf(!nested.has("snap log")) + 4*oneIf(c.filled > 0))
	})
}

func (l *lab) readRequest(c *call) {
	l.findEntries(c)
	c.set(termField, cmp.Or(c.ownTerm("leader cand _req"), c.namedTerm()))
	if !c.fixed {
		c.kind = c.kindByName()
	}
	const noIndex = termWords + " " + commitWords + " appl match offset chunk"
	switch c.kind {
	case trace.Append:
		c.set(commitField, c.numberCalled(commitWords, termWords+" "+previousWords))
		c.set(logTermField, c.numberCalled(termWords, commitWords+" "+includedWords, beforeWords))
		c.set(indexField, c.numberCalled(indexWords+" "+beforeWords, noIndex+" "+includedWords, beforeWords, indexWords, lastWords))
		return
	case trace.Vote, trace.PreVote:
		c.set(logTermField, c.numberCalled(termWords, commitWords+" "+includedWords, "last", "log"))
		c.set(indexField, c.numberCalled(lastWords+" "+previousWords, noIndex+" "+includedWords, indexWords, "last", "log"))
	case trace.Snapshot:
		c.set(logTermField, c.numberCalled(termWords, commitWords, includedWords, "last"))
		c.set(indexField, c.numberCalled("index idx", noIndex+" "+commandWords+" machine _leader_i", includedWords, "last", "log"))
	}
	c.settings[entriesField], c.settings[entryTermField], c.settings[termsField] = "", "", ""
}

// findEntries finds the entries, their terms, and the field that has the service's commands.
func (l *lab) findEntries(c *call) {
	c.set(entriesField, best(c.columns, func(col *column) int {
		if col.sort < list || col.phrase.has(termWords+" "+indexWords+" "+beforeWords+" last") {
			return 0
		}
		if col.sort == object {
			return oneIf(col.phrase.has(entriesWords+" _log_") && slices.ContainsFunc(c.columns, func(inner *column) bool {
				return parentOf(inner.path) == col.path && inner.phrase.has(commandWords)
			}))
		}
		return 2 + oneIf(col.phrase.has(entriesWords+" log "+commandWords)) + 2*oneIf(col.filled > 0)
	}))
	var entries []*message
	for _, m := range c.messages {
		first := len(entries)
		for e := range m.get(c.settings[entriesField]).elements {
			if len(entries) == first+patternMessages {
				break
			}
			entries = append(entries, &message{Message: &trace.Message{Body: e.Raw}, body: body(nil).parse(e.Raw)})
		}
	}
	inside := &group{form: &form{}, columns: columnsOf(entries)}
	c.noEntries = len(entries) == 0
	c.set(entryTermField, cmp.Or(inside.ownTerm("log entry"), inside.numberCalled(termWords, "snap "+previousWords+" "+commitWords)))
	if !c.has(entryTermField) {
		c.set(termsField, best(c.columns, func(col *column) int { return oneIf(col.sort == list && col.phrase.has(termWords)) }))
	}
	c.command = best(append(inside.columns, &column{path: "@this"}), func(col *column) int {
		if col.phrase.has(termWords+" "+indexWords+" "+nodeWords) || namesType(col.path) {
			return 0
		}
		found := map[string]bool{}
		for _, e := range entries {
			if command := gjson.Get(e.Body, col.path).Raw; l.commands[command] {
				found[command] = true
			}
		}
		return len(found) * (1 + oneIf(col.phrase.has(commandWords)))
	})
}

// kindByName goes by the name of the call, or else by those of its fields.
func (c *call) kindByName() trace.Kind {
	method, tags, _ := strings.Cut(c.name, " ")
	kind := c.phrase.topic()
	hasPrevious, hasCandidate := c.hasField(previousWords, false), c.hasField("candidate", false)
	switch {
	case kind != trace.Unknown:
	case hasPrevious && (!hasCandidate && tags == "" || c.command != ""):
		kind = trace.Append
	case hasCandidate && !hasPrevious && c.hasField("last", false):
		kind = trace.Vote
	case c.hasField(includedWords, true) && !hasPrevious:
		kind = trace.Snapshot
	}
	switch {
	case !c.has(termField) && kind != trace.PreVote,
		// A reply that is a call of its own does not say what it answers.
		c.phrase.has(answerWords) && !c.hasField(previousWords+" "+includedWords+" last_log_term", false), newPhrase(tags).has(answerWords),
		kind != trace.Append && !c.noEntries,
		kind == trace.Append && c.hidesEntries(),
		kind == trace.Snapshot && newPhrase(method).topic() == trace.Append && c.hasField(previousWords, true) && c.hasField(commitWords, true):
		return trace.Unknown
	}
	return kind
}

// hidesEntries reports whether an append may have entries in a field that is not understood, such as a map or bytes.
func (c *call) hidesEntries() bool {
	return c.noEntries && slices.ContainsFunc(c.columns, func(col *column) bool {
		isParent := slices.ContainsFunc(c.columns, func(inner *column) bool { return parentOf(inner.path) == col.path })
		isCargo := col.phrase.has(commandWords) || col.sort >= text && col.phrase.has(entriesWords+" log")
		return isCargo && !isParent && slices.ContainsFunc(c.messages, func(m *message) bool { return m.get(col.path).isSet() })
	})
}

// separateRounds decides between calls that are all named like votes. If two have led up to the first leader, the first is a pre-vote.
func (l *lab) separateRounds() {
	rounds := l.ofKind(trace.Vote)
	if len(rounds) < 2 {
		return
	}
	bothFirst := len(rounds) == 2 && len(l.calls) > 2 && slices.Equal(rounds, l.calls[:2]) && l.calls[2].kind == trace.Append
	for i, c := range rounds {
		switch {
		case c.fixed:
		case !bothFirst:
			c.kind = trace.Unknown
		case i == 0:
			c.kind = trace.PreVote
		}
	}
}

func (l *lab) readReplies(c *call) {
	r := c.replies
	r.kind = replyKind(c.kind)
	r.set(termField, r.ownTerm("follow vote _rep _res _ret _rec"))
	flags := filter(r.columns, func(col *column) bool {
		return col.sort == boolean && roleOf("", field{path: col.path, sort: boolean}) != validRole ||
			col.sort == number && col.phrase.has(grantWords) && !col.phrase.has(termWords+" "+indexWords+" "+nodeWords+" _to_ _for_") &&
				all(r.messages, func(m *message) bool { return m.get(col.path).n == 0 || m.get(col.path).n == 1 })
	})
	named := best(flags, func(col *column) int {
		if !col.phrase.has(yesWords) || col.phrase.has(noWords+" already _has_") || col.phrase.has(preVoteWords) && c.kind != trace.PreVote {
			return 0
		}
		return 1 + oneIf(col.phrase.has(grantWords)) + 2*oneIf(col.filled > 0) + 4*oneIf(col.phrase.has("vot grant") == isVoting(c.kind))
	})
	switch {
	case slices.ContainsFunc(r.messages, func(m *message) bool { return m.get(named).isSet() }):
		r.set(yesIf, named)
	case c.kind == trace.Snapshot:
		r.set(yesIf, implied)
	case len(flags) == 1 && flags[0].phrase.has(refusalWords):
		r.set(yesIf, "not "+flags[0].path)
	default:
		r.set(yesIf, cmp.Or(l.observedAnswer(c, flags), named))
	}
	if c.kind == trace.Append && c.has(indexField) {
		if r.set(matchField, r.numberCalled("_match", termWords+" "+hintWords+" "+noWords+" next")); r.has(matchField) {
			r.setNumber(emptyMatch, c.number(emptyIndex))
		}
	}
}

// observedAnswer returns the value that a reply's only flag or code has when there is no reason to refuse: in the answer to a node's
// first request for a vote, or to an append of the current term at the start of the log.
func (l *lab) observedAnswer(c *call, flags []*column) string {
	r := c.replies
	codes := filter(r.columns, func(col *column) bool {
		if slices.Contains(flags, col) {
			return col.filled > 0 && !col.phrase.has(noWords)
		}
		return (col.sort == number || col.sort == text) && col.phrase.has(outcomeWords) && !col.phrase.has(termWords+" "+indexWords+" "+nodeWords) &&
			(col.filled > 0 || len(flags) == 0)
	})
	if bools := filter(codes, func(col *column) bool { return col.sort == boolean }); len(bools) > 0 {
		codes = bools
	}
	if len(codes) != 1 {
		return ""
	}
	path := codes[0].path
	// Beside other appends, one without a position may still ask about the log.
	onlyHeartbeats := c.noEntries && !c.has(indexField) && len(l.ofKind(trace.Append)) == 1
	var welcome, outdated []string
	for _, m := range r.messages {
		l.parse(m.Request)
		q, value := l.request(c.form, m.Request, l.body), cmp.Or(m.get(path).value(), "0")
		switch term := r.n(m, termField); {
		case term > q.Term:
			outdated = append(outdated, value)
		case codes[0].sort == boolean && codes[0].phrase.has("status result"):
			welcome = []string{"true"}
		// Some programs refuse the request that tells them of a new term, and wait for the next.
		case isVoting(c.kind) && l.opening[m.Message] && !c.isRepeated(m.Request), c.kind == trace.Append && (q.Log.Index == 0 || onlyHeartbeats):
			welcome = append(welcome, value)
		}
	}
	for _, value := range welcome {
		switch {
		case 3*count(welcome, func(v string) bool { return v == value }) <= 2*len(welcome), slices.Contains(outdated, value), newPhrase(value).has(refusalWords):
		case codes[0].sort != boolean:
			return path + "=" + value
		case value == "true":
			return path
		}
	}
	return ""
}

func (c *call) isRepeated(request *trace.Message) bool {
	return count(c.messages, func(m *message) bool { return m.From == request.From && m.To == request.To && m.Body == request.Body }) > 1
}
