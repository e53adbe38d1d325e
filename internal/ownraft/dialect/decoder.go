package dialect

import (
	"strings"

	"raftplay/internal/ownraft/trace"
)

// Decoder gives the messages of one run their meaning.
type Decoder struct {
	dialect *Dialect
	forms   map[string][]*form
	reader  reader
	body    body
	pairing pairing
	// met has the shapes that are new to the dialect.
	met       map[uint64]bool
	surprised bool
	// lab replaces all of the above for a lab.
	lab *labReader
}

// NewDecoder returns a decoder for the start of a run.
func (d *Dialect) NewDecoder() *Decoder {
	if d.lab {
		return &Decoder{lab: newLabReader(d)}
	}
	dec := &Decoder{dialect: d, forms: map[string][]*form{}, pairing: newPairing(d.forms), met: map[uint64]bool{}}
	for _, f := range d.forms {
		dec.forms[f.name] = append(dec.forms[f.name], f)
	}
	return dec
}

// Event takes each event, in order. It sets the RPC of a message that is Sent.
func (d *Decoder) Event(e trace.Event) {
	if d.lab != nil {
		if e.Kind == trace.Sent {
			e.Message.RPC = d.lab.decode(e.Message)
		}
		return
	}
	switch e.Kind {
	case trace.Sent:
		d.decode(e.Message)
	case trace.Delivered:
		d.pairing.deliver(e.Message)
	case trace.Killed:
		d.pairing.forget(e.Node)
	}
}

// Surprised reports whether, since the last call, there was a message that inferring again may help to understand.
func (d *Decoder) Surprised() bool {
	surprised := d.surprised
	d.surprised = false
	return surprised
}

func (d *Decoder) decode(m *trace.Message) {
	d.body = d.body.parse(m.Body)
	if m.Shape == 0 {
		m.Shape = d.body.shape()
	}
	forms := d.forms[d.dialect.tags.name(d.body)]
	switch {
	case len(forms) == 0:
		m.RPC = trace.NewRPC(trace.Unknown)
	case isReply(forms[0].kind):
		m.RPC = d.pairing.reply(m, forms, d.body, d.dialect.nodes[m.To])
	default:
		m.RPC = d.reader.request(forms[0], d.body)
		d.pairing.send(m, forms[0], d.body)
	}
	if d.dialect.shapes[m.Shape] == nil && !d.met[m.Shape] && len(d.met) < shapesMax {
		d.met[m.Shape] = true
		d.surprised = d.surprised || m.RPC.Kind == trace.Unknown || len(d.dialect.missing(forms[0])) > 0 ||
			isReply(m.RPC.Kind) && (len(m.RPC.Requests) != 1 || forms[0].settings[yesIf] == implied)
	}
}

// reader decodes requests. It remembers entries, as each is sent many times.
type reader struct {
	known map[entryText]trace.Entry
	body  body
}

type entryText struct{ json, termPath string }

const knownEntriesMax = 1 << 14

func (r *reader) request(f *form, b body) trace.RPC {
	return f.readRequest(b, f.withoutResent(b, r.entries(f, b)))
}

func (f *form) readRequest(b body, entries []trace.Entry) trace.RPC {
	rpc := trace.NewRPC(f.kind)
	if !isRequest(f.kind) {
		return rpc
	}
	term := b.get(f.settings[termField])
	if term.sort != number && f.kind != trace.PreVote || term.n < 0 {
		return trace.NewRPC(trace.Unknown)
	}
	rpc.Term = term.n
	rpc.Entries = entries
	if commit := b.get(f.settings[commitField]); commit.sort == number && (commit.n != f.number(emptyAlias) || !f.has(emptyAlias)) {
		rpc.Commit = max(0, commit.n-f.number(emptyCommit))
	} else if f.has(commitField) {
		rpc.Commit = 0
	}
	index, logTerm := b.get(f.settings[indexField]), b.get(f.settings[logTermField])
	if !f.has(indexField) || index.sort > number {
		return rpc
	}
	n := index.n - f.number(emptyIndex)
	// What comes before the empty log's end is a dummy.
	for n < 0 && len(rpc.Entries) > 0 && rpc.Entries[0].Term < min(rpc.Term, 2) {
		n, rpc.Entries = n+1, rpc.Entries[1:]
	}
	switch {
	case n == 0, n < 0 && len(rpc.Entries) == 0, logTerm.n <= 0 && f.has(emptyAlias) && index.n == f.number(emptyAlias):
		rpc.Log = trace.Position{}
	case n > 0 && logTerm.n >= 0 && logTerm.sort == number:
		rpc.Log = trace.Position{Index: n, Term: logTerm.n}
	case n > 0 && index.sort == number:
		rpc.Log.Index = n
	}
	return rpc
}

func (r *reader) entries(f *form, b body) (entries []trace.Entry) {
	for element := range b.get(f.settings[entriesField]).elements {
		key := entryText{element.Raw, f.settings[entryTermField]}
		entry, ok := r.known[key]
		if !ok {
			r.body = r.body.parse(element.Raw)
			entry = trace.Entry{Term: trace.None, Command: r.body.command()}
			if term := r.body.get(key.termPath); term.sort == number {
				entry.Term = max(0, term.n)
			}
			if r.known == nil || len(r.known) == knownEntriesMax {
				r.known = map[entryText]trace.Entry{}
			}
			r.known[key] = entry
		}
		entries = append(entries, entry)
	}
	return f.addTerms(entries, b)
}

// addTerms gives entries their terms, if those are in a list of their own.
func (f *form) addTerms(entries []trace.Entry, b body) []trace.Entry {
	i := 0
	for element := range b.get(f.settings[termsField]).elements {
		if i < len(entries) {
			entries[i].Term = max(0, newField("", element).n)
		}
		i++
	}
	return entries
}

// readReply returns what a reply says by itself.
func (f *form) readReply(b body, to string) trace.RPC {
	rpc := trace.NewRPC(f.kind)
	if !isReply(f.kind) {
		return rpc
	}
	// A term of 0 was not filled in: some programs do that only when they reject.
	if term := b.get(f.settings[termField]); term.sort == number && term.n > 0 {
		rpc.Term = term.n
	}
	rpc.Answer = f.answer(b, to)
	if match := b.get(f.settings[matchField]); match.sort == number && (rpc.Answer == trace.Yes || f.settings[yesIf] == implied) {
		rpc.Match = max(trace.None, match.n-f.number(emptyMatch))
		if rpc.Match == trace.None && rpc.Answer == trace.Unclear {
			rpc.Answer = trace.No
		}
	}
	return rpc
}

// receiver stands for the receiver's name in a condition.
const receiver = "$dest"

// parseCondition reads "field", "field=value", or one of them after "not ".
func parseCondition(condition string) (path, value string, negated bool) {
	condition, negated = strings.CutPrefix(condition, "not ")
	path, value, _ = strings.Cut(condition, "=")
	return strings.TrimSpace(path), strings.TrimSpace(value), negated
}

func (f *form) answer(b body, to string) trace.Answer {
	switch f.settings[yesIf] {
	case "", implied:
		return trace.Unclear
	case always:
		return trace.Yes
	case never:
		return trace.No
	}
	path, value, negated := parseCondition(f.settings[yesIf])
	found := b.get(path)
	holds := found.value() != ""
	switch value {
	case "":
	case "0", "false":
		holds = !holds
	case receiver:
		holds = found.text == to
	default:
		holds = found.value() == value
	}
	if holds != negated {
		return trace.Yes
	}
	return trace.No
}
