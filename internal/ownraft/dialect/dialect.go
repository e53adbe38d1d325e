// Package dialect works out what the messages of somebody else's Raft mean.
//
// Infer takes a sample of a trace and groups it by type (sample.go). It finds which groups answer which (answering.go), their kinds
// (kinds.go), the fields of requests (requests.go), how entries are numbered (numbering.go, placeholder.go), and the fields of
// replies (replies.go, outcome.go). It goes by names where they are unmistakable (names.go), and otherwise by how values behave.
// A Decoder applies the result, and finds the requests of each reply (pairing.go).
//
// A lab's messages name their handlers and their requests, so they take a shorter way to the same forms (lab.go, lab_numbering.go,
// lab_reader.go).
//
// A wrong guess would accuse a correct program, so whatever is in doubt stays trace.None, Unknown or Unclear.
package dialect

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/usertext"
	"raftplay/internal/text/words"
)

// Dialect is how one program writes Raft's messages. It never changes.
type Dialect struct {
	nodes []string
	tags  tags
	// forms are in the order of sections, and then of names.
	forms []*form
	// shapes are those that the trace had.
	shapes map[uint64]*shape
	// unused has a sentence for each correction that matches no message.
	unused []string
	// commands has those that the service of a lab has proposed or applied.
	commands map[string]bool
	lab      bool
}

// form says how to read the messages of one name. A reply that serves several kinds of request has a form for each.
type form struct {
	name     string
	kind     trace.Kind
	settings [settingCount]string
	// to has the names of the requests that a reply may answer.
	to []string
	// corrected marks the settings that the user has made.
	corrected [settingCount]bool

	// repeatsPrevious means that the entries of an append begin with the previous entry.
	repeatsPrevious bool

	// The rest is for the appends of a lab. command is a path within an entry, and noEntries means that none were sent.
	command   string
	noEntries bool
}

// setting is one fact about a form. It is the path of a field unless noted, and empty if unknown.
type setting int

const (
	termField    setting = iota
	indexField           // in a reply, it repeats the request's
	logTermField         // the term of the entry at the index
	entriesField
	entryTermField // within an entry
	termsField     // a list of terms beside the entries
	commitField
	yesIf // a condition, or one of the answers below
	matchField
	countField  // repeats the number of the request's entries
	idField     // the same in a request and its reply
	emptyIndex  // a number: the index of an empty log
	emptyAlias  // a number: an index that also means an empty log if it comes without a term
	emptyCommit // a number: the commit index while nothing is committed
	emptyMatch  // a number: the match index of an empty log
	repeats     // "true" if a request can get several replies
	settingCount
)

// The values of yesIf that are no condition.
const (
	always = "always"
	never  = "never"
	// implied is a yes if the reply has its request's term and, where it has a match index, that of the request's end.
	implied = "implied"
)

// set records what was inferred, unless the user knows better.
func (f *form) set(s setting, value string) {
	if !f.corrected[s] {
		f.settings[s] = value
	}
}

func (f *form) setNumber(s setting, n int) { f.set(s, strconv.Itoa(n)) }

func (f *form) has(s setting) bool { return f.settings[s] != "" }

func (f *form) number(s setting) int {
	if !f.has(s) {
		return 0
	}
	n, _ := strconv.Atoi(f.settings[s])
	return n
}

// uses reports whether a field has a meaning already.
func (f *form) uses(path string) bool {
	flag, _, _ := parseCondition(f.settings[yesIf])
	for s, used := range f.settings[:idField+1] {
		if used == path && setting(s) != entryTermField {
			return true
		}
	}
	return path == flag
}

func isRequest(k trace.Kind) bool {
	return k == trace.PreVote || k == trace.Vote || k == trace.Append || k == trace.Snapshot
}

func isReply(k trace.Kind) bool { return isRequest(k - 1) }

func isVoting(k trace.Kind) bool { return k >= trace.PreVote && k <= trace.VoteReply }

// replyKind returns the kind of the replies to a message.
func replyKind(k trace.Kind) trace.Kind {
	if isRequest(k) {
		return k + 1
	}
	return k
}

// Infer works out the dialect of a trace. The corrections may be nil. Suspects are messages that seem to break a rule. They join the
// sample, because they are the likeliest to refute a wrong guess. A lab's dialect does not depend on them.
func Infer(t *trace.Trace, corrections *Corrections, suspects ...*trace.Message) *Dialect {
	if corrections = cmp.Or(corrections, &Corrections{}); t.Lab {
		return inferLab(t, corrections)
	}
	s := newSample(t, corrections, suspects)
	s.findTags()
	unused := s.checkCorrections()
	s.findKinds()
	if s.tagRoundsOfVoting() {
		s.findKinds()
	}
	s.readRequests()
	d := &Dialect{nodes: t.Nodes, tags: s.tags, shapes: s.shapes, unused: unused}
	for _, g := range s.groups {
		if g.reply {
			d.forms = append(d.forms, s.replyForms(g)...)
		} else {
			d.forms = append(d.forms, g.form)
		}
	}
	for _, sh := range d.shapes {
		*sh = shape{} // frees the sample
	}
	d.sortForms()
	return d
}

func (d *Dialect) sortForms() {
	slices.SortFunc(d.forms, func(a, b *form) int {
		return cmp.Or(sectionOf(a.kind)-sectionOf(b.kind), cmp.Compare(a.name, b.name))
	})
}

// Equal reports whether both dialects read every message alike.
func (d *Dialect) Equal(other *Dialect) bool {
	if d == nil || other == nil {
		return d == other
	}
	return slices.Equal(d.unused, other.unused) && slices.EqualFunc(d.forms, other.forms, func(a, b *form) bool {
		return a.name == b.name && a.kind == b.kind && a.settings == b.settings &&
			a.repeatsPrevious == b.repeatsPrevious && slices.Equal(a.to, b.to)
	})
}

// Obvious reports whether names alone identify the votes and appends, and their indexes. Otherwise, a few elections may still change them.
func (d *Dialect) Obvious() bool {
	return all(d.forms, func(f *form) bool {
		return f.kind != trace.Unknown && (!isRequest(f.kind) || newPhrase(f.name).topic() == f.kind &&
			(!f.has(indexField) || fieldPhrase(f.settings[indexField]).has(previousWords+" last")))
	})
}

// EmptyIndex returns the index that the program's appends give an empty log.
func (d *Dialect) EmptyIndex() int {
	for _, f := range d.forms {
		if f.kind == trace.Append && f.has(emptyIndex) {
			return f.number(emptyIndex)
		}
	}
	return 0
}

// Describe returns a few lines on what was understood and what was not. They are safe to print.
func (d *Dialect) Describe() []string {
	var lines, gaps []string
	names := map[trace.Kind][]string{}
	for _, f := range d.forms {
		names[f.kind] = append(names[f.kind], f.name)
		if missing := d.missing(f); len(missing) > 0 {
			gaps = append(gaps, fmt.Sprintf("Not found in %s: %s", f.name, words.List(missing)))
		}
	}
	for _, section := range sections {
		if section.title == "" || len(names[section.kind]) == 0 {
			continue
		}
		if d.lab && isRequest(section.kind) {
			for _, f := range filter(d.forms, func(f *form) bool { return f.kind == section.kind }) {
				lines = append(lines, section.title+": "+d.describeCall(f))
			}
			continue
		}
		line := section.title + ": " + someOf(names[section.kind])
		if isRequest(section.kind) {
			if replies := names[section.kind+1]; len(replies) > 0 {
				line += " → " + someOf(replies) + ", " + d.describePairing(section.kind+1)
			}
		}
		lines = append(lines, line)
		if at := slices.IndexFunc(d.forms, func(f *form) bool { return f.kind == section.kind && f.has(indexField) }); at >= 0 && section.kind != trace.PreVote {
			f := d.forms[at]
			lines = append(lines, fmt.Sprintf("  with %s; an empty log ends at %d", f.describeFields(), f.number(emptyIndex)))
		}
	}
	if len(lines) == 0 {
		lines = []string{"The nodes sent each other no messages."}
	}
	lines = slices.Concat(lines, gaps[:min(len(gaps), listedMax)], d.unused)
	for i, line := range lines {
		lines[i] = usertext.Terminal(shorten(line, 200))
	}
	return lines
}

func (f *form) describeFields() string {
	var fields []string
	for _, s := range []setting{termField, indexField, logTermField, entriesField, commitField, yesIf, matchField} {
		if f.has(s) && f.settings[s] != implied {
			fields = append(fields, f.settings[s])
		}
	}
	return strings.Join(fields, ", ")
}

// describeCall writes a lab's request and its reply like a function.
func (d *Dialect) describeCall(request *form) string {
	line := request.name + " (" + request.describeFields() + ")"
	for _, f := range d.forms {
		if f.name == replyName(request.name) {
			line += " → (" + f.describeFields() + ")"
		}
	}
	if empty := request.number(emptyIndex); empty != 0 {
		line += fmt.Sprintf("; an empty log ends at %d", empty)
	}
	return line
}

func (d *Dialect) describePairing(kind trace.Kind) string {
	for _, s := range []setting{idField, indexField, matchField} {
		for _, f := range d.forms {
			if f.kind == kind && f.has(s) {
				return "paired by " + f.settings[s]
			}
		}
	}
	return "without ids"
}

// missing names what the rules need of a form, and it lacks.
func (d *Dialect) missing(f *form) (missing []string) {
	need := func(what string, anyOf ...setting) {
		if !slices.ContainsFunc(anyOf, f.has) {
			missing = append(missing, what)
		}
	}
	switch f.kind {
	case trace.Vote, trace.Snapshot:
		need("the last entry's index", indexField)
		need("the last entry's term", logTermField)
	case trace.Append:
		if f.noEntries || !f.has(entriesField) && slices.ContainsFunc(d.forms, func(other *form) bool { return other.has(entriesField) }) {
			break // a heartbeat
		}
		need("the previous index", indexField)
		need("the previous term", logTermField)
		need("entries with terms", entryTermField, termsField)
		need("the commit index", commitField)
	case trace.VoteReply, trace.AppendReply:
		need("whether it says yes or no", yesIf)
	case trace.Unknown:
		if d.lab {
			need("the term, in a field whose name begins with a capital letter", termField)
		}
	}
	return missing
}

const listedMax = 6

func someOf(names []string) string {
	if len(names) > listedMax {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:listedMax], ", "), len(names)-listedMax)
	}
	return strings.Join(names, ", ")
}

func shorten(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:bytesMax], "") + "…"
}
