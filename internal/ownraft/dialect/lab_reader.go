package dialect

import (
	"hash/maphash"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"raftplay/internal/ownraft/gobjson"
	"raftplay/internal/ownraft/trace"
)

// labReader decodes the messages of a lab. The Shape of a request is the hash of its name.
type labReader struct {
	// requests and replies have the forms, by the Shape of the request.
	requests, replies map[uint64]*form
	commands          map[string]bool
	roles             map[[2]string]role
	// body is parsed from text.
	text    string
	body    body
	windows map[route]*window
	known   map[entryText]trace.Entry
}

type route struct {
	form     *form
	from, to int
}

// window is the part of a log that has lately gone one way. A leader repeats it until it arrives, with more entries at either end,
// so appends share it. An entry that has been filled in never changes.
type window struct {
	// previous is the index before the first entry.
	previous int
	entries  []trace.Entry
	// texts has the JSON of the entries that have been filled in.
	texts []string
	// last is the JSON of the last list without its closing bracket. It had entries[start:end].
	last       string
	start, end int
}

var (
	nameSeed = maphash.MakeSeed()
	// dummy is the entry that fills the index 0, or a field that has no entry.
	dummy trace.Entry
)

func newLabReader(d *Dialect) *labReader {
	r := &labReader{
		requests: map[uint64]*form{}, replies: map[uint64]*form{}, commands: d.commands, roles: map[[2]string]role{},
		windows: map[route]*window{}, known: map[entryText]trace.Entry{},
	}
	for _, f := range d.forms {
		if isReply(f.kind) {
			r.replies[maphash.String(nameSeed, strings.Replace(f.name, replySuffix, "", 1))] = f
		} else {
			r.requests[maphash.String(nameSeed, f.name)] = f
		}
	}
	return r
}

func (r *labReader) parse(m *trace.Message) {
	if m.Body != r.text {
		r.text, r.body = m.Body, r.body.parseFlat(m.Body)
	}
}

// role is how a field changes the meaning of the rest of its message.
type role uint8

const (
	noRole      role = iota
	tagRole          // Its value is part of a request's name.
	partRole         // Its path is part of a request's name, if it is set.
	validRole        // A reply means nothing without it.
	abortedRole      // A reply means nothing with it.
	matchesRole      // A reply is no clear yes without it.
	refusesRole      // A reply is no clear yes with it.
)

// roleOf returns the role of a field in the requests of a method, or in replies if the method is empty.
func roleOf(method string, f field) role {
	name, topic := newPhrase(f.path), newPhrase(method).topic()
	switch {
	case method == "" && name.has("_valid_ _responded_ _responsed_ _handled_"):
		return validRole
	case method == "" && name.has("abort _invalid_ killed _dead_ ignore busy retry"):
		return abortedRole
	case method == "" && name.has(noWords+" unmatch need"):
		return refusesRole
	case method == "" && name.has("_match _consisten"):
		return matchesRole
	case method == "", topic == trace.Snapshot, newPhrase(parentOf(f.path)).has("_entry_ _log_ snap " + commandWords):
	case f.sort == boolean && !name.has("_done_"), f.sort < list && (namesType(f.path) || name.has("_phase_ _stage_ _mode_ prevote pre_vote")):
		return tagRole
	case f.sort >= text && name.has("snap"),
		f.sort == object && topic == trace.Unknown && name.topic() != trace.Unknown && !name.has(previousWords+" last"):
		return partRole
	}
	return noRole
}

func (r *labReader) role(method string, f field) role {
	key := [2]string{method, f.path}
	found, ok := r.roles[key]
	if !ok {
		found = roleOf(method, f)
		r.roles[key] = found
	}
	return found
}

// isSet reports whether a field of a lab's message is not Go's zero value.
func (f field) isSet() bool {
	if f.sort == object {
		return slices.ContainsFunc(body(nil).parse(f.text), func(inner field) bool { return inner.sort != object && inner.isSet() }) ||
			strings.IndexAny(f.text, "0123456789") == len(`{"`)
	}
	return f.n != 0 || f.sort == text && f.text != "" && f.text != gobjson.NoBytes
}

// name returns the name of the request that was parsed last, such as "RequestVote PreVote=true", and sets its Shape.
func (r *labReader) name(m *trace.Message) string {
	name := m.Method
	for _, f := range r.body {
		if f.sort == absent {
			continue
		}
		switch role := r.role(m.Method, f); {
		case role == tagRole && (f.sort == number || f.isSet()):
			name += " " + f.path + "=" + f.text
		case role == partRole && f.isSet():
			name += " " + f.path
		}
	}
	m.Shape = maphash.String(nameSeed, name)
	return name
}

func (r *labReader) decode(m *trace.Message) trace.RPC {
	if r.parse(m); m.Request != nil {
		return r.reply(m)
	}
	if m.Shape == 0 {
		r.name(m)
	}
	if f := r.requests[m.Shape]; f != nil {
		return r.request(f, m, r.body)
	}
	return trace.NewRPC(trace.Unknown)
}

func (r *labReader) request(f *form, m *trace.Message, b body) trace.RPC {
	entries, index := r.entries(f, m, b), b.get(f.settings[indexField]).n
	if len(entries) > 0 && (f.repeatsPrevious || entries[0] == dummy && index == f.number(emptyIndex)) {
		entries = entries[1:]
	}
	rpc := f.readRequest(b, entries)
	// A command cannot come before the start of the log, so such an index means that there is no previous entry.
	if index < f.number(emptyIndex) && len(entries) > 0 && entries[0].Command != "" && rpc.Kind == trace.Append {
		rpc.Log, rpc.Entries = trace.Position{}, entries
	}
	// Some heartbeats leave the previous entry blank.
	if rpc.Kind == trace.Append && len(entries) == 0 && rpc.Log.Index > 0 && rpc.Log.Term <= 0 && f.has(logTermField) {
		rpc.Log = trace.Position{Index: trace.None, Term: trace.None}
	}
	return rpc
}

// entries returns those of an append. They share their memory with those of other appends.
func (r *labReader) entries(f *form, m *trace.Message, b body) []trace.Entry {
	found := b.get(f.settings[entriesField])
	if found.sort == object {
		return slices.DeleteFunc([]trace.Entry{r.entry(f, found.text)}, func(e trace.Entry) bool { return e == dummy })
	}
	if found.sort != list || found.n == 0 {
		return nil
	}
	way, previous := route{f, m.From, m.To}, b.get(f.settings[indexField]).n
	entries, ok := r.fill(r.windows[way], f, previous, found.text)
	if !ok {
		room := strings.Count(found.text, "},{") / 2
		r.windows[way] = &window{previous: previous - room, entries: make([]trace.Entry, room, 4*room), texts: make([]string, room, 4*room)}
		entries, _ = r.fill(r.windows[way], f, previous, found.text)
	}
	if f.has(termsField) {
		return f.addTerms(slices.Clone(entries), b)
	}
	return entries
}

// fill adds a list of entries to a window, and reports whether they fit in with those that it has.
func (r *labReader) fill(w *window, f *form, previous int, json string) ([]trace.Entry, bool) {
	if w == nil || previous < w.previous || previous > w.previous+len(w.entries) {
		return nil, false
	}
	start := previous - w.previous
	end, open := start, json[:len(json)-1]
	if rest, ok := strings.CutPrefix(json, w.last); ok && start == w.start && strings.HasSuffix(w.last, "}") {
		json, end = rest, w.end
	}
	for ; len(json) > len("]"); end++ {
		if json = json[1:]; end == len(w.entries) {
			w.entries, w.texts = append(w.entries, dummy), append(w.texts, "")
		}
		if w.texts[end] == "" {
			w.texts[end] = gjson.Get(json, "..0").Raw // the first of several values
			w.entries[end] = r.entry(f, w.texts[end])
		}
		rest, same := strings.CutPrefix(json, w.texts[end])
		if json = rest; !same || json == "" || json[0] != ',' && json[0] != ']' {
			return nil, false
		}
	}
	w.last, w.start, w.end = open, start, end
	return w.entries[start:end:end], true
}

func (r *labReader) entry(f *form, json string) trace.Entry {
	key := entryText{json, f.settings[entryTermField]}
	e, ok := r.known[key]
	if ok {
		return e
	}
	if e.Term = trace.None; f.has(entryTermField) {
		e.Term = max(0, newField("", gjson.Get(json, f.settings[entryTermField])).n)
	}
	if command := gjson.Get(json, f.command).Raw; r.commands[command] {
		e.Command = command
	}
	if len(r.known) == knownEntriesMax {
		clear(r.known)
	}
	r.known[key] = e
	return e
}

func (r *labReader) reply(m *trace.Message) trace.RPC {
	q := &m.Request.RPC
	rpc := trace.NewRPC(replyKind(q.Kind))
	if f := r.replies[m.Request.Shape]; f != nil && isRequest(q.Kind) && len(r.body) > 0 {
		rpc = f.readReply(r.body, "")
		rpc.Answer = r.answer(f, q, &rpc)
	}
	// A match index can only say that less was accepted than was sent. More is the length of the follower's log.
	if rpc.Answer != trace.Yes || rpc.Match <= 0 || rpc.Match > q.End().Index {
		rpc.Match = trace.None
	}
	rpc.Requests = []*trace.Message{m.Request}
	return rpc
}

// answer weighs what a reply's outcome says against its term and its other flags.
func (r *labReader) answer(f *form, q, reply *trace.RPC) trace.Answer {
	path, code, _ := parseCondition(f.settings[yesIf])
	yes := reply.Answer == trace.Yes
	for _, flag := range r.body {
		if flag.sort != boolean || flag.path == path {
			continue
		}
		role := r.role("", flag)
		if flag.n == 0 && (role == validRole || yes && role == matchesRole) || flag.n == 1 && (role == abortedRole || yes && role == refusesRole) {
			return trace.Unclear
		}
	}
	switch {
	case yes, path == implied && reply.Term == q.Term:
		return trace.Yes
	case reply.Term > q.Term && path != "":
		return trace.No
	case q.Kind == trace.Snapshot, q.Kind == trace.Append && code != "" && !newPhrase(r.body.get(path).text).has(noWords):
		// It may mean that the follower has all this already.
		return trace.Unclear
	}
	return reply.Answer
}
