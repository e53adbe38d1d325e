package dialect

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
	"strings"

	"raftplay/internal/ownraft/trace"
)

const (
	// A sample has the first and last messages, the first few of each shape, and ever fewer of the later ones.
	headMessages, tailMessages, shapeMessages = 80, 24, 4

	shapesMax, shapesPerTypeMax = 1024, 256
	groupsMax                   = 64
	tagsMax, tagValuesMax       = 16, 24
	// recentMax is how many deliveries before a reply are searched for its request.
	recentMax = 12
)

// sample is the state of one inference.
type sample struct {
	trace       *trace.Trace
	corrections *Corrections
	shapes      map[uint64]*shape
	messages    []*message
	parsed      map[*trace.Message]*message
	tags        tags
	reader      reader
	// groups are in the order of their first messages.
	groups []*group
	// delivered has the numbers of the events, for the whole trace.
	delivered byLink
}

type shape struct {
	count int
	group *group
}

type message struct {
	*trace.Message
	body
	group *group
	// recent and meaning are caches.
	recent  []*message
	meaning *trace.RPC
}

// byLink has ascending numbers of events, for each pair of nodes.
type byLink [][]int

func (s *sample) link(from, to int) int { return from*len(s.trace.Nodes) + to }

func before(events []int, seq int) []int {
	n, _ := slices.BinarySearch(events, seq)
	return events[:n]
}

func (l byLink) total() (n int) {
	for _, events := range l {
		n += len(events)
	}
	return n
}

// group is the messages of one name.
type group struct {
	*form
	phrase   phrase
	messages []*message
	columns  []*column
	// sent and delivered cover the whole trace.
	sent, delivered byLink
	// fixed means that the user has given the kind.
	fixed bool
	// client means that it passes on what a client has asked, or the result.
	client bool
	// mayReply means that there are enough requests for it, although other replies may need them.
	reply, mayReply bool
	// answers has the requests that a reply is known to answer.
	answers []*group
}

// column is one field in several messages.
type column struct {
	path   string
	phrase phrase
	sort   sort
	// present counts the messages that have it, and filled those in which it is not zero or empty.
	present, filled int
	varies          bool
	first           string
}

func newSample(t *trace.Trace, c *Corrections, suspects []*trace.Message) *sample {
	s := &sample{trace: t, corrections: c, shapes: map[uint64]*shape{}, parsed: map[*trace.Message]*message{}, tags: tags{}}
	tail := len(t.Events)
	for n := 0; tail > 0 && n < tailMessages; {
		if tail--; t.Events[tail].Kind == trace.Sent {
			n++
		}
	}
	perType := map[uint64]int{}
	var scratch body
	for i := range t.Events {
		if t.Events[i].Kind != trace.Sent {
			continue
		}
		m := t.Events[i].Message
		if m.Shape == 0 {
			scratch = scratch.parse(m.Body)
			m.Shape = scratch.shape()
		}
		sh := s.shapes[m.Shape]
		if sh == nil {
			if len(s.shapes) == shapesMax || perType[m.Shape>>32] == shapesPerTypeMax {
				continue
			}
			sh = &shape{}
			s.shapes[m.Shape] = sh
			perType[m.Shape>>32]++
		}
		sh.count++
		if len(s.messages) < headMessages || i >= tail || sh.count <= shapeMessages || bits.OnesCount(uint(sh.count)) == 1 || slices.Contains(suspects, m) {
			s.messages = append(s.messages, s.at(i))
		}
	}
	return s
}

// at returns the message of an event.
func (s *sample) at(seq int) *message {
	raw := s.trace.Events[seq].Message
	m := s.parsed[raw]
	if m == nil {
		m = &message{Message: raw, body: make(body, 0, 8).parse(raw.Body)}
		s.parsed[raw] = m
	}
	return m
}

// recent returns the last messages that m's sender had got from its receiver, the latest first.
func (s *sample) recent(m *message) []*message {
	if m.recent == nil {
		events := before(s.delivered[s.link(m.To, m.From)], m.Seq)
		for _, seq := range slices.Backward(events[max(0, len(events)-recentMax):]) {
			q := s.at(seq)
			q.group = s.groupOf(q.Message)
			m.recent = append(m.recent, q)
		}
	}
	return m.recent
}

// lastSent returns the last message of a group that m's sender had sent before m, or nil.
func (s *sample) lastSent(g *group, m *message) *message {
	last := -1
	for to := range s.trace.Nodes {
		if events := before(g.sent[s.link(m.From, to)], m.Seq); len(events) > 0 {
			last = max(last, events[len(events)-1])
		}
	}
	if last < 0 {
		return nil
	}
	return s.at(last)
}

// previous returns the message of m's group that went the same way before it, or nil.
func (s *sample) previous(m *message) *message {
	if events := before(m.group.sent[s.link(m.From, m.To)], m.Seq); len(events) > 0 {
		return s.at(events[len(events)-1])
	}
	return nil
}

// columnsOf returns the fields of messages, the outermost first.
func columnsOf(messages []*message) []*column {
	byPath := map[string]*column{}
	for _, m := range messages {
		for _, f := range m.body {
			c := byPath[f.path]
			if c == nil {
				if len(byPath) == fieldsMax {
					continue
				}
				c = &column{path: f.path, phrase: fieldPhrase(f.path), first: f.value()}
				byPath[f.path] = c
			}
			if f.sort != absent {
				c.present++
			}
			if c.sort == absent || f.sort == number {
				c.sort = f.sort
			}
			if f.value() != "" {
				c.filled++
			}
			c.varies = c.varies || f.value() != c.first
		}
	}
	for _, c := range byPath {
		c.varies = c.varies || c.filled > 0 && c.filled < len(messages)
	}
	return slices.SortedFunc(maps.Values(byPath), func(a, b *column) int {
		return cmp.Or(strings.Count(a.path, ".")-strings.Count(b.path, "."), cmp.Compare(a.path, b.path))
	})
}

func (s *sample) byName() (groups [][]*message) {
	at := map[string]int{}
	for _, m := range s.messages {
		name := s.tags.name(m.body)
		if _, ok := at[name]; !ok {
			at[name] = len(groups)
			groups = append(groups, nil)
		}
		groups[at[name]] = append(groups[at[name]], m)
	}
	return groups
}

// findTags divides each type until its parts have one purpose.
func (s *sample) findTags() {
	settled := map[*message]int{}
	for again := true; again; {
		again = false
		for _, messages := range s.byName() {
			if settled[messages[0]] == len(messages) {
				continue
			}
			if s.divide(messages) {
				again = true
			} else {
				settled[messages[0]] = len(messages)
			}
		}
	}
	for _, c := range s.corrections.forms {
		parts := strings.Split(c.name, " ")
		for _, part := range parts[1:] {
			path, _, byValue := strings.Cut(part, "=")
			s.addTag(parts[0], tag{path, byValue})
		}
	}
}

func (s *sample) isTag(typeName, path string) bool {
	return path == "type" || slices.Contains(s.tags[typeName], tag{path, true})
}

func (s *sample) addTag(typeName string, t tag) bool {
	if len(s.tags[typeName]) == tagsMax || slices.Contains(s.tags[typeName], t) {
		return false
	}
	s.tags[typeName] = append(s.tags[typeName], t)
	return true
}

// divide adds a tag for messages that have one name so far, and reports whether there was one.
func (s *sample) divide(messages []*message) bool {
	typeName, name := messages[0].typeName(), s.tags.phrase(messages[0].body)
	if name.has(clientWords+" _error_") || messages[0].get("type").function() != "" {
		return false
	}
	vague := name.topic() == trace.Unknown
	columns := filter(columnsOf(messages), func(c *column) bool {
		return !s.isTag(typeName, c.path) && c.present > 0 && (vague || !newPhrase(parentOf(c.path)).has("_entry_ snap _op_ command _cmd_"))
	})
	for _, c := range columns {
		if c.sort >= list {
			// Rust writes an enum as an object whose only key names the variant.
			topic := c.phrase.topic()
			isKind := vague && (topic == trace.PreVote || topic != trace.Unknown && !c.phrase.has(previousWords+" last")) && !s.tagged(typeName, parentOf(c.path))
			isOutcome := c.phrase.has(grantWords+" _ok_ reject _err fail") && all(columns, func(other *column) bool { return other.sort != boolean })
			isLastVariant := parentOf(c.path) != "" && count(columns, func(other *column) bool { return parentOf(other.path) == parentOf(c.path) }) == 1 &&
				slices.ContainsFunc(s.tags[typeName], func(t tag) bool { return !t.byValue && parentOf(t.path) == parentOf(c.path) })
			if c.sort == object && (isKind || isOutcome || isLastVariant) && s.addTag(typeName, tag{c.path, false}) {
				return true
			}
			continue
		}
		isPreVote := c.sort == boolean && c.filled > 0 && c.phrase.has(preVoteWords) && !c.phrase.has(grantWords)
		if (isPreVote || s.isEnum(c, messages, vague)) && s.addTag(typeName, tag{c.path, true}) {
			return true
		}
	}
	if !vague || name.has("_read_ _write_ _cas_") {
		return false
	}
	// Two fields that exclude each other belong to different messages, unless the program merely leaves out zeros.
	writesZeros := slices.ContainsFunc(columns, func(c *column) bool { return c.filled < c.present })
	optional := filter(columns, func(c *column) bool { return c.present < len(messages) })
	slices.SortStableFunc(optional, func(a, b *column) int { return b.present - a.present })
	for _, a := range optional {
		for _, b := range optional {
			if parentOf(a.path) != parentOf(b.path) || !writesZeros && (a.sort != object || b.sort != object) {
				continue
			}
			together := slices.ContainsFunc(messages, func(m *message) bool {
				return m.get(a.path).sort != absent && m.get(b.path).sort != absent || m.isCommand(a.path)
			})
			if !together && s.addTag(typeName, tag{a.path, false}) {
				return true
			}
		}
	}
	return false
}

// tagged reports whether an object has a field that names the type.
func (s *sample) tagged(typeName, parent string) bool {
	return slices.ContainsFunc(s.tags[typeName], func(t tag) bool { return t.byValue && parentOf(t.path) == parent })
}

// isCommand reports whether a field is part of a client's command.
func (m *message) isCommand(path string) bool {
	return slices.ContainsFunc(m.body, func(f field) bool { return f.function() != "" && parentOf(f.path) == parentOf(path) })
}

// isEnum reports whether a column has a few words that tell messages apart.
func (s *sample) isEnum(c *column, messages []*message, vague bool) bool {
	values := map[string]bool{}
	commands := 0
	for _, m := range messages {
		f := m.get(c.path)
		if f.value() == "" {
			continue
		}
		if !f.canTag() || slices.Contains(s.trace.Nodes, f.text) {
			return false
		}
		if f.function() != "" {
			commands++
		}
		values[f.text] = true
	}
	if commands == c.filled || len(values) > tagValuesMax || c.phrase.has("reason _text_") {
		return false
	}
	return c.varies || vague && c.sort == text || newPhrase(c.first).has(preVoteWords+" "+yesWords+" "+noWords)
}

// makeGroups groups the sample by name, and lists each group's events in the whole trace.
func (s *sample) makeGroups() {
	links := len(s.trace.Nodes) * len(s.trace.Nodes)
	s.groups, s.delivered = nil, make(byLink, links)
	for _, m := range s.parsed {
		m.recent, m.group = nil, nil
	}
	for _, sh := range s.shapes {
		sh.group = nil
	}
	named := s.byName()
	for _, messages := range named[:min(len(named), groupsMax)] {
		name := s.tags.name(messages[0].body)
		g := &group{form: &form{name: name}, phrase: s.tags.phrase(messages[0].body), messages: messages, sent: make(byLink, links), delivered: make(byLink, links)}
		g.columns = filter(columnsOf(messages), func(c *column) bool { return !s.isTag(messages[0].typeName(), c.path) })
		if corrected := s.corrections.of(name); len(corrected) > 0 {
			*g.form, g.fixed = corrected[0].form, true
			g.name = name
		}
		for _, m := range messages {
			m.group, s.shapes[m.Shape].group = g, g
		}
		s.groups = append(s.groups, g)
	}
	for seq := range s.trace.Events {
		e := &s.trace.Events[seq]
		if e.Kind != trace.Sent && e.Kind != trace.Delivered {
			continue
		}
		g, link := s.groupOf(e.Message), s.link(e.Message.From, e.Message.To)
		if g != nil && e.Kind == trace.Sent {
			g.sent[link] = append(g.sent[link], seq)
		} else if g != nil {
			g.delivered[link] = append(g.delivered[link], seq)
			s.delivered[link] = append(s.delivered[link], seq)
		}
	}
}

func (s *sample) groupOf(m *trace.Message) *group {
	if sh := s.shapes[m.Shape]; sh != nil {
		return sh.group
	}
	return nil
}

func (s *sample) requests(kinds ...trace.Kind) []*group {
	return filter(s.groups, func(g *group) bool { return !g.reply && (kinds == nil || slices.Contains(kinds, g.kind)) })
}

// numbers returns the columns that may hold a term or an index, and have no meaning yet.
func (g *group) numbers() []*column {
	return filter(g.columns, func(c *column) bool {
		return (c.sort == number || c.sort == absent) && c.path != "msg_id" && !c.phrase.has(replyIDWords) && !g.uses(c.path) &&
			(parentOf(c.path) == "" || !g.uses(parentOf(c.path)))
	})
}

// quantities counts the numbers that do not name a node.
func (g *group) quantities() int {
	return count(g.numbers(), func(c *column) bool { return !c.phrase.has(nodeWords) })
}

// hasField reports whether a field with such a name is there. With filled, it must not always be zero.
func (g *group) hasField(patterns string, filled bool) bool {
	return slices.ContainsFunc(g.columns, func(c *column) bool { return (!filled || c.filled > 0) && c.phrase.has(patterns) })
}

// n returns the number that a setting of g's form points to.
func (g *group) n(m *message, s setting) int { return m.get(g.settings[s]).n }

func filter[T any](items []T, keep func(T) bool) (kept []T) {
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}

func count[T any](items []T, test func(T) bool) (n int) {
	for _, item := range items {
		if test(item) {
			n++
		}
	}
	return n
}

func all[T any](items []T, test func(T) bool) bool {
	return !slices.ContainsFunc(items, func(item T) bool { return !test(item) })
}

// best returns the path of the first column with the highest score, which must be positive.
func best(columns []*column, score func(*column) int) (path string) {
	highest := 0
	for _, c := range columns {
		if n := score(c); n > highest {
			path, highest = c.path, n
		}
	}
	return path
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
