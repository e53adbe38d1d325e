// Package wording knows the sentences that programs log. It finds one wherever it stands in a line, and reads its values.
package wording

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"raftplay/internal/explain/trouble"
)

// wording is one thing that a program logs, and what it means.
type wording struct {
	// Text is how the sentence begins, as in the program's source. {NAME} stands for a value; see slotNames. {} stands for anything.
	Text string
	// Fields lists the values that are in fields, as NAME=FIELD, with commas between them.
	Fields  string
	Kind    Kind
	Trouble *trouble.Trouble

	by            author
	parts, fields []part
}

// author is whose source has a wording.
type author uint8

const (
	anybody author = iota // Unrelated programs write it as well, so it does not show whose log this is.
	raft                  // etcd's raft writes it after the ID of the member. raft-rs has kept many of these.
	raftRs
	raftLog // the log of either library, which names no member
	etcd
	pd
	k3s
	tikv
)

// part is a value and the text before it, or a value and the name of its field.
type part struct {
	text string
	slot Slot
}

// Slot is a value of a line.
type Slot uint8

// The slots: first IDs, then other numbers, then texts.
const (
	noSlot Slot = iota
	Member      // who writes
	Peer
	Before // the leader before
	Voted  // for whom the member has voted
	Term
	OwnTerm // the member's, when a message has another one
	LogTerm // the last entry of a candidate
	LogIndex
	OwnLogTerm // the last entry of the member
	OwnLogIndex
	Region
	Type // of a message of raft
	Took
	Error
	Subject // what a trouble is about, such as an address
	Vote
	anything
	List // Evidence leaves out the fields from here on.
	Name // of the member
	Timeout
	Heartbeat
	slotCount
)

var slotNames = map[string]Slot{
	"member": Member, "peer": Peer, "before": Before, "voted": Voted, "term": Term, "ownterm": OwnTerm, "logterm": LogTerm, "index": LogIndex,
	"ownlogterm": OwnLogTerm, "ownindex": OwnLogIndex, "region": Region, "type": Type, "took": Took, "error": Error, "subject": Subject,
	"vote": Vote, "": anything, "list": List, "name": Name, "timeout": Timeout, "heartbeat": Heartbeat,
}

// table has the wordings by the hash of their first bytes, the one with the longest beginning first.
var table [1 << 12][]*wording

const hashedBytes = 3

func hash(text []byte) int { return (int(text[0])*961 + int(text[1])*31 + int(text[2])) % len(table) }

func init() {
	for by, rows := range wordings {
		for _, w := range rows {
			w.register(author(by))
		}
	}
	registerPatterns(nil, routine)
	for _, t := range trouble.All {
		registerPatterns(t, [][]trouble.Pattern{
			anybody: t.WeakLines, raft: t.RaftLines, etcd: t.EtcdLines, pd: t.PDLines, k3s: t.K3sLines, tikv: t.TiKVLines,
		})
	}
}

func registerPatterns(t *trouble.Trouble, byAuthor [][]trouble.Pattern) {
	for by, patterns := range byAuthor {
		for _, pattern := range patterns {
			text, fields, _ := strings.Cut(string(pattern), "|")
			wording{Text: text, Fields: fields, Trouble: t}.register(author(by))
		}
	}
}

func (w wording) register(by author) {
	like := &table[hash([]byte(w.Text))]
	*like = append(*like, w.compile(by))
	slices.SortStableFunc(*like, func(a, b *wording) int { return len(b.parts[0].text) - len(a.parts[0].text) })
}

// compile splits a wording into its parts, and adds the fields that all lines of its author may have.
func (w wording) compile(by author) *wording {
	for piece := range strings.SplitSeq(w.Text, "}") {
		if text, name, hasValue := strings.Cut(piece, "{"); hasValue {
			w.parts = append(w.parts, part{text, slotNames[name]})
		} else if text != "" {
			w.parts = append(w.parts, part{text, noSlot})
		}
	}
	fields := w.Fields + ",member=local-member-id"
	if w.by = by; w.isRafts() || by == tikv {
		fields = w.Fields + ",member=raft_id,member=peer_id,region=region_id"
	}
	if w.Trouble != nil {
		fields += ",error=error,error=err"
	}
	for pair := range strings.SplitSeq(fields, ",") {
		if name, field, found := strings.Cut(pair, "="); found {
			w.fields = append(w.fields, part{field, slotNames[name]})
		}
	}
	return &w
}

func (w *wording) isRafts() bool { return w.by >= raft && w.by <= raftLog }

// match reads the values of a sentence with which text begins, and returns what follows it.
func (w *wording) match(text []byte, values *[slotCount][]byte) (rest []byte, fits bool) {
	for i, p := range w.parts {
		if !bytes.HasPrefix(text, []byte(p.text)) {
			return nil, false
		}
		text = text[len(p.text):]
		length := len(text)
		switch {
		case p.slot == noSlot:
			length = 0
		case p.slot < Type:
			text = bytes.TrimPrefix(text, []byte("0x"))
			length = cmp.Or(digits(text, p.slot < Term), -1)
		case p.slot == Type:
			length = bytes.IndexByte(text, ' ')
		case i+1 < len(w.parts):
			length = bytes.Index(text, []byte(w.parts[i+1].text))
		}
		if length < 0 {
			return nil, false
		}
		values[p.slot], text = text[:length], text[length:]
	}
	return text, true
}

// digits returns the length of the number at the beginning of text. It is 0 if a word begins there.
func digits(text []byte, isID bool) int {
	end := 0
	for end < len(text) && (isDigit(text[end]) || isID && isHex(text[end])) {
		end++
	}
	if isID && end < len(text) && isLower(text[end]) {
		return 0
	}
	return end
}

func isDigit(c byte) bool { return c-'0' < 10 }
func isHex(c byte) bool   { return isDigit(c) || c-'a' < 6 }
func isLower(c byte) bool { return c-'a' < 26 }

// between returns what follows the first occurrence of a word, up to any of some bytes or to the end.
func between(text []byte, word, ends string) []byte {
	_, text, _ = bytes.Cut(text, []byte(word))
	if end := bytes.IndexAny(text, ends); end >= 0 {
		return text[:end]
	}
	return text
}
