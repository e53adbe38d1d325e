package etcd

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// logEntriesMax is how many entries of the log are remembered.
const logEntriesMax = 500

// knownLog is what follows about the log from the leader's progress: the terms of its newest entries. Their contents are not known.
type knownLog struct {
	term, commit uint64 // of the leader, when it was last asked
	entries      []*sessionpb.LogEntry
}

func (l *knownLog) last() uint64 {
	if len(l.entries) == 0 {
		return 0
	}
	return l.entries[len(l.entries)-1].GetIndex()
}

// extend records that the leader of a term has a log up to last. What it appends has its own term.
func (l *knownLog) extend(term, last, commit uint64) {
	if term < l.term || last == 0 {
		return
	}
	if term > l.term {
		if first := l.commit + 1; last == first && l.commit <= l.last() {
			// Committed entries stay, and what a leader appends first is an empty entry.
			l.entries = append(l.between(0, l.commit), &sessionpb.LogEntry{Index: first, Term: term, Type: sessionpb.EntryType_ENTRY_TYPE_EMPTY})
		} else {
			// The entries before the last one may be of any term.
			l.entries = []*sessionpb.LogEntry{{Index: last, Term: term}}
		}
	}
	if last > l.last()+logEntriesMax {
		l.entries = nil
	}
	for i := max(l.last()+1, last-min(last, logEntriesMax)+1); i <= last; i++ {
		l.entries = append(l.entries, &sessionpb.LogEntry{Index: i, Term: term})
	}
	if n := len(l.entries); n > 2*logEntriesMax {
		l.entries = append([]*sessionpb.LogEntry{}, l.entries[n-logEntriesMax:]...)
	}
	l.term, l.commit = term, max(l.commit, commit)
}

// between returns the known entries after one index and up to another. The result is not changed any more.
func (l *knownLog) between(after, last uint64) []*sessionpb.LogEntry {
	if len(l.entries) == 0 {
		return nil
	}
	first := l.entries[0].GetIndex()
	from := min(max(after+1, first)-first, uint64(len(l.entries)))
	to := min(max(last+1, first)-first, uint64(len(l.entries)))
	if from >= to {
		return nil
	}
	return l.entries[from:to:to]
}
