// Package condition evaluates conditions in plain English, such as "two stores lead" or "entry 3 is on S2's disk", on the events of
// a cluster. Playback stops when one is met, and tasks check what a learner has achieved.
//
//	sequence  := or ("then" or)*
//	or        := and ("or" and)*
//	and       := unary ("and" unary)* ["for" DURATION]
//	unary     := "not" unary | "(" sequence ")" | phrase
//
// forms.go has the phrases, and phrases.txt explains them. Many are about what has happened since a moment: since the condition
// was started, or, after "then", since what comes before it was true.
package condition

import (
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Never is the time of something that will not happen.
const Never = 1<<63 - 1

// Condition is a parsed condition and what it remembers while it waits.
type Condition struct {
	root *node
	// Next is the next time at which the condition can become true although nothing happens, or Never.
	Next int64
}

type operator byte

const (
	opPhrase operator = iota
	opNot
	opAnd
	opOr
	opThen
)

type node struct {
	op    operator
	parts []*node
	// micros is how long all parts of an opAnd must have been true.
	micros int64
	phrase *phrase

	// trueSince is when the parts of an opAnd became true, or -1.
	trueSince int64
	// done is how many parts of an opThen have been true.
	done int
	// nearness is that of the last evaluation.
	nearness int
}

// Start makes the condition consider only what happens from now on.
func (c *Condition) Start(s *State) { c.root.start(s.mark()) }

// Holds reports whether the condition is true now. It must be called after every event, and at the time Next.
func (c *Condition) Holds(s *State) bool {
	c.Next = Never
	return c.root.holds(s, &c.Next)
}

func (n *node) start(m *mark) {
	n.trueSince, n.done = -1, 0
	if n.phrase != nil {
		n.phrase.since = m
	}
	for _, part := range n.parts {
		part.start(m)
	}
}

func (n *node) holds(s *State, next *int64) bool {
	holds := n.evaluate(s, next)
	n.nearness = NearnessMax
	if !holds {
		n.nearness = min(n.estimateNearness(s), NearnessMax-1)
	}
	return holds
}

func (n *node) evaluate(s *State, next *int64) bool {
	switch n.op {
	case opPhrase:
		n.phrase.State = s
		n.phrase.near = phraseNearness{}
		holds := n.phrase.isTrue()
		if n.phrase.due > s.micros {
			*next = min(*next, n.phrase.due)
		}
		return holds
	case opNot:
		return !n.parts[0].holds(s, next)
	case opThen:
		for n.parts[n.done].holds(s, next) {
			if n.done == len(n.parts)-1 {
				return true
			}
			n.done++
			n.parts[n.done].start(s.mark())
		}
		return false
	}
	// Every part is evaluated, because it may have to remember something.
	count := 0
	for _, part := range n.parts {
		if part.holds(s, next) {
			count++
		}
	}
	if n.op == opOr {
		return count > 0
	}
	if count < len(n.parts) {
		n.trueSince = -1
		return false
	}
	if n.trueSince < 0 {
		n.trueSince = s.micros
	}
	due := n.trueSince + n.micros
	if due > s.micros {
		*next = min(*next, due)
	}
	return due <= s.micros
}

// charactersMax also limits how deeply a condition is nested.
const charactersMax = 1_000

// Parse parses a condition. An error is one sentence.
func Parse(text string) (*Condition, error) {
	if utf8.RuneCountInString(text) > charactersMax {
		return nil, fmt.Errorf("the condition is longer than %d characters", charactersMax)
	}
	p := parser{words: split(text)}
	c := &Condition{Next: Never}
	var err error
	if c.root, err = p.parse(opThen); err != nil {
		return nil, err
	}
	if len(p.words) > 0 {
		return nil, fmt.Errorf("the condition has %q too many", p.words[0].text)
	}
	if c.root.waitsTooLong() {
		return nil, fmt.Errorf("the condition waits too long: %w", sessionpb.ErrRunTooLong)
	}
	return c, nil
}

func (n *node) waitsTooLong() bool {
	return n.micros > sessionpb.RunMicrosMax || n.phrase != nil && n.phrase.micros > sessionpb.RunMicrosMax ||
		slices.ContainsFunc(n.parts, (*node).waitsTooLong)
}

type parser struct{ words []word }

// accept skips the next word if it is the given one.
func (p *parser) accept(text string) bool {
	if len(p.words) == 0 || p.words[0].word != text {
		return false
	}
	p.words = p.words[1:]
	return true
}

var connectives = [...]string{opThen: "then", opOr: "or", opAnd: "and"}

// parse parses what an operator connects, and everything that binds more tightly.
func (p *parser) parse(op operator) (*node, error) {
	if op == opNot {
		return p.parseUnary()
	}
	n := &node{op: op}
	for {
		part, err := p.parse(op - 1)
		if err != nil {
			return nil, err
		}
		n.parts = append(n.parts, part)
		if !p.accept(connectives[op]) {
			break
		}
	}
	if op == opAnd && startWith(p.words, "for") {
		if micros, length := parseDuration(p.words[1:]); length > 0 {
			n.micros, p.words = micros, p.words[1+length:]
			return n, nil
		}
	}
	if len(n.parts) == 1 {
		return n.parts[0], nil
	}
	return n, nil
}

func (p *parser) parseUnary() (*node, error) {
	if p.accept("not") {
		part, err := p.parseUnary()
		return &node{op: opNot, parts: []*node{part}}, err
	}
	if p.accept("(") {
		n, err := p.parse(opThen)
		if err == nil && !p.accept(")") {
			err = errors.New(`the condition needs a ")"`)
		}
		return n, err
	}
	found, rest, err := parsePhrase(p.words)
	p.words = rest
	return &node{phrase: found}, err
}
