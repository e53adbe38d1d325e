package dialect

import (
	"strings"
	"unicode"

	"raftplay/internal/ownraft/trace"
)

// phrase is a name in lower case with an underscore around each word, so that prevLogIndex is _prev_log_index_.
type phrase string

func newPhrase(name string) phrase {
	out := make([]rune, 1, 64)
	out[0] = '_'
	runes := []rune(name + "_")
	for i, r := range runes {
		startsWord := i > 0 && unicode.IsUpper(r) && (unicode.IsLower(runes[i-1]) || unicode.IsLower(runes[i+1]))
		if (startsWord || !unicode.IsLetter(r)) && out[len(out)-1] != '_' {
			out = append(out, '_')
		}
		if unicode.IsLetter(r) {
			out = append(out, unicode.ToLower(r))
		}
	}
	return phrase(out)
}

// fieldPhrase returns the words of a field's key, and those of its parent if they qualify it, as in prev.term.
func fieldPhrase(path string) phrase {
	key := newPhrase(keyOf(path))
	if parent := newPhrase(keyOf(parentOf(path))); key != "_" && parent.has(previousWords+" last commit conflict match hint _entry_") && !parent.has("append") {
		return parent + key[1:]
	}
	return key
}

// has reports whether the phrase contains one of the patterns, which are separated by spaces.
func (p phrase) has(patterns string) bool {
	for pattern := range strings.SplitSeq(patterns, " ") {
		if strings.Contains(string(p), pattern) {
			return true
		}
	}
	return false
}

// The vocabulary. An underscore stands for the start or end of a word.
const (
	termWords     = "term _trem_ _team_ _temr_ _trm_ epoch _view_ ballot generation _plt_ _llt_"
	indexWords    = "index idx _ind _ix_ _len length _size_ _pos slot offset _pli_ _lli_"
	previousWords = "prev perv _prv _pre_ _prelog prefix preced prior _pli_ _plt_"
	lastWords     = "last latest log _lli_ _llt_"
	commitWords   = "commit comit _cmt"
	entriesWords  = "entr _ents_ suffix"
	matchWords    = "match _ack replicated"
	hintWords     = "conflict hint _x_ _xterm first mismatch"
	nodeWords     = "_id_ _from_ _to_ _src_ _dest_ sender _node_"
	replyIDWords  = "reply_to replyto response_to"

	preVoteWords   = "prevot _pre_ straw _dry_ trial"
	voteWords      = "vot _elect_ election campaign candida _rv_ _rvr_"
	victoryWords   = "_won_ _win announce _now_"
	appendWords    = "append _app_ replicat entries _ae_ _aer_ _log_"
	heartbeatWords = "beat _hb_ keepalive keep_alive"
	snapshotWords  = "snap install checkpoint"
	clientWords    = "forward _fwd_ proxy proxied client redirect relay _prop_"

	requestWords = "request _req_ _args_ _ask_"
	replyWords   = "_res_ resp _rsp_ reply _rep_ result _ret_ answer _ok_ _ack " + grantWords + " " + noWords
	// grantWords mean yes even in a type's name. Others, such as ok, may only mean that the message is a reply.
	grantWords   = "grant accepted succe suces _yes_ agree approv"
	yesWords     = grantWords + " accept _ok_ _ack _voted_ _vote_ appended matched"
	refusalWords = "reject _deny_ denied refus declin fail _nack_ _nak_ _nok_"
	noWords      = refusalWords + " _err conflict mismatch stale outdated inconsist _no_ _not_ _unsucc _false_"

	// These are only used for labs.
	beforeWords   = previousWords + " before"
	includedWords = "includ snap"
	commandWords  = "command _cmd comand _data_ _op_ content payload"
	ownTermWords  = "_term_ _trem_ _team_ _temr_ _epoch_ _cur _my _new_ _now_ _id_ _num _peer _server _node _sender _self"
	answerWords   = "_res_ resp _rsp_ reply result answer _ack " + grantWords + " " + refusalWords
	outcomeWords  = "status result outcome _code_ _err _info_ _msg_ vote_state app_state append_state " + grantWords
)

// namesType reports whether a field is called like one that holds a message's type.
func namesType(path string) bool {
	for _, suffix := range [...]string{"type", "typ", "kind", "tag", "method", "variant", "opcode"} {
		if n := len(path) - len(suffix); n >= 0 && path[n]|0x20 == suffix[0] && strings.EqualFold(path[n:], suffix) {
			return true
		}
	}
	return false
}

// topic returns the kind of request that a type's name speaks of.
func (p phrase) topic() trace.Kind {
	switch {
	case p.has(victoryWords):
	case p.has("prevot") || p.has(voteWords) && p.has(preVoteWords):
		return trace.PreVote
	case p.has(voteWords):
		return trace.Vote
	case p.has(snapshotWords):
		return trace.Snapshot
	case p.has(appendWords) || p.has(heartbeatWords):
		return trace.Append
	}
	return trace.Unknown
}

// likeness is higher the more two names have in common, apart from saying "request" and "reply". It is 0 if that is nothing.
func (p phrase) likeness(other phrase) int {
	shared, all := 0, 1
	for _, pair := range [][2]phrase{{p, other}, {other, p}} {
		for word := range strings.SplitSeq(string(pair[0]), "_") {
			if w := phrase("_" + word + "_"); len(word) > 1 && !w.has(requestWords) && !w.has(replyWords) {
				all++
				if pair[1].has(string(w)) {
					shared++
				}
			}
		}
	}
	return 100 * shared / all
}
