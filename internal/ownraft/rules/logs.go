package rules

import (
	"iter"

	"raftplay/internal/ownraft/trace"
)

// logs is every log that leaders have shown. One leader creates all entries of a term, one after the other, so the logs form a tree with
// a branch for each term, and a log is known by its last entry.
type logs struct {
	branches map[int]*branch
	// commands has the entries that were sent.
	commands map[page]*[pageSize]command
}

// branch is the entries of one term.
type branch struct {
	// first is the lowest index known. If the term begins there, parent is the term of the entry before it, and otherwise none.
	first, parent int
	// seq is the event that shows both.
	seq int
}

type command struct {
	text string
	seq  int
}

func newLogs() logs { return logs{map[int]*branch{}, map[page]*[pageSize]command{}} }

// page names pageSize entries of one term. An append may repeat hundreds of entries, and a look-up for each would take most of the time.
type page struct{ number, term int }

const pageSize = 64

func pageOf(p trace.Position) (key page, offset int) {
	return page{int(uint(p.Index) / pageSize), p.Term}, int(uint(p.Index) % pageSize)
}

// spans divides an append's entries by page, without the first skip, and yields each part with the position of its first entry.
func spans(rpc *trace.RPC, skip int) iter.Seq2[trace.Position, []trace.Entry] {
	return func(yield func(trace.Position, []trace.Entry) bool) {
		for index, rest := rpc.Log.Index+1+skip, rpc.Entries[skip:]; len(rest) > 0; {
			first, count := trace.Position{Index: index, Term: rest[0].Term}, 1
			_, offset := pageOf(first)
			for most := min(len(rest), pageSize-offset); count < most && rest[count].Term == first.Term; {
				count++
			}
			if !yield(first, rest[:count]) {
				return
			}
			index, rest = index+count, rest[count:]
		}
	}
}

// overlap returns the entries of an earlier append, which may be nil, at the indexes with which m begins.
func overlap(earlier, m *trace.Message) []trace.Entry {
	if earlier == nil || earlier.RPC.Log.Index == none {
		return nil
	}
	entries, from := earlier.RPC.Entries, m.RPC.Log.Index-earlier.RPC.Log.Index
	if from < 0 || from > len(entries) || from > 0 && entries[from-1].Term != m.RPC.Log.Term || from == 0 && earlier.RPC.Log != m.RPC.Log {
		return nil
	}
	return entries[from:min(len(entries), from+len(m.RPC.Entries))]
}

// command returns the zero value for an entry that was never sent.
func (l logs) command(p trace.Position) command {
	if key, offset := pageOf(p); l.commands[key] != nil {
		return l.commands[key][offset]
	}
	return command{}
}

// exists reports whether p is an entry or the end of an empty log. Unless it has had an election, term 0 stands for an unknown one.
func (c *Checker) exists(p trace.Position) bool {
	return p == trace.Position{} || p.Index > 0 && (p.Term > 0 || p.Term == 0 && c.firstCampaign == 0)
}

// learn records an entry, and the term of the one before it, which may be none. It returns the branch if that contradicts it.
func (l logs) learn(p trace.Position, before, seq int) (contradicted *branch) {
	if before >= p.Term {
		before = none
	}
	b := l.branches[p.Term]
	switch {
	case b == nil, b.parent == none && p.Index <= b.first:
		l.branches[p.Term] = &branch{p.Index, before, seq}
	case p.Index < b.first, before != none && (p.Index != b.first || before != b.parent):
		return b
	}
	return nil
}

// fork returns the last entry before those of a term.
func (l logs) fork(term int) (p trace.Position, known bool) {
	if b := l.branches[term]; b != nil && b.parent != none {
		return trace.Position{Index: b.first - 1, Term: b.parent}, true
	}
	return p, false
}

// at returns an entry of the log that ends at last. Its term may be none.
func (l logs) at(last trace.Position, index int) trace.Position {
	if index == 0 {
		return trace.Position{}
	}
	for known := true; known && index > 0 && index <= last.Index; last, known = l.fork(last.Term) {
		if b := l.branches[last.Term]; index == last.Index || b != nil && index >= b.first {
			return trace.Position{Index: index, Term: last.Term}
		}
	}
	return trace.Position{Index: index, Term: none}
}

// common returns the last entry that two logs are known to share.
func (l logs) common(a, b trace.Position) trace.Position {
	for a.Term != b.Term {
		if a.Index == 0 || b.Index == 0 {
			return trace.Position{}
		}
		if a.Term < b.Term {
			a, b = b, a
		}
		a, _ = l.fork(a.Term)
	}
	return trace.Position{Index: min(a.Index, b.Index), Term: a.Term}
}

// diverge reports whether no log can have both entries.
func (l logs) diverge(a, b trace.Position) bool {
	if a.Index > b.Index {
		a, b = b, a
	}
	other := l.at(b, a.Index)
	return a.Term > b.Term || other.Term != none && other != a
}
