package rules_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// script writes the messages of a cluster by hand.
type script struct {
	*rules.Checker
	trace.Trace
}

func newScript(t trace.Trace, emptyIndex int, ignored ...*rules.Rule) *script {
	return &script{rules.NewFor(&t, emptyIndex, ignored...), t}
}

func (s *script) record(events ...trace.Event) {
	for _, e := range events {
		s.Event(s.Add(e))
	}
}

func at(index, term int) trace.Position { return trace.Position{Index: index, Term: term} }

func (s *script) send(from, to int, rpc trace.RPC) *trace.Message {
	m := &trace.Message{Seq: len(s.Events), From: from, To: to, RPC: rpc}
	if s.Lab && len(rpc.Requests) == 1 {
		m.Request = rpc.Requests[0]
	}
	s.record(trace.Event{Kind: trace.Sent, Node: from, Message: m})
	return m
}

func (s *script) deliver(m *trace.Message) *trace.Message {
	s.record(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
	return m
}

func (s *script) restart(node int) { s.record(trace.Event{Kind: trace.Restarted, Node: node}) }

func (s *script) vote(from, to, term int, last trace.Position) *trace.Message {
	rpc := trace.NewRPC(trace.Vote)
	rpc.Term, rpc.Log = term, last
	return s.send(from, to, rpc)
}

func (s *script) append(from, to, term int, previous trace.Position, commit int, entryTerms ...int) *trace.Message {
	rpc := trace.NewRPC(trace.Append)
	rpc.Term, rpc.Log, rpc.Commit = term, previous, commit
	for _, term := range entryTerms {
		rpc.Entries = append(rpc.Entries, trace.Entry{Term: term})
	}
	return s.send(from, to, rpc)
}

// reply answers one of some requests that were delivered.
func (s *script) reply(answer trace.Answer, term int, requests ...*trace.Message) *trace.Message {
	rpc := trace.NewRPC(requests[0].RPC.Kind + 1)
	rpc.Term, rpc.Answer, rpc.Requests = term, answer, requests
	return s.send(requests[0].To, requests[0].From, rpc)
}

func (s *script) accept(m *trace.Message) { s.deliver(s.reply(trace.Yes, m.RPC.Term, s.deliver(m))) }

func (s *script) reject(m *trace.Message) { s.deliver(s.reply(trace.No, m.RPC.Term, s.deliver(m))) }

// begin returns three nodes. n0 leads term 1, and n1 has acknowledged its first entry.
func begin(emptyIndex int) *script {
	return newScript(trace.Trace{Nodes: names(3)}, emptyIndex).begin()
}

func (s *script) begin() *script {
	s.accept(s.vote(0, 1, 1, at(0, 0)))
	s.accept(s.append(0, 1, 1, at(0, 0), 0, 1))
	return s
}

func TestWhatLooksWrongButIsCorrectIsNotAccused(t *testing.T) {
	for name, play := range map[string]func(s *script){
		"a leader has committed without living to say so": func(s *script) {
			s.accept(s.vote(1, 2, 2, at(1, 1)))
			s.append(1, 2, 2, at(1, 1), 1)
		},
		"a thread reads the term for its grant after another has raised it": func(s *script) {
			early := s.deliver(s.vote(1, 2, 2, at(1, 1)))
			s.accept(s.vote(0, 2, 3, at(1, 1)))
			s.reply(trace.Yes, 3, early)
		},
		"a thread reads the log for its request after a later election": func(s *script) {
			s.accept(s.vote(1, 2, 3, at(1, 1)))
			s.accept(s.append(1, 0, 3, at(1, 1), 0, 3))
			s.vote(0, 2, 2, at(2, 3))
		},
		"a heartbeat stays unanswered, and replies have no ids": func(s *script) {
			heartbeat := s.deliver(s.append(0, 2, 1, at(1, 1), 1))
			s.deliver(s.reply(trace.Yes, 1, heartbeat, s.deliver(s.append(0, 2, 1, at(0, 0), 1, 1, 1))))
			s.append(0, 2, 1, at(2, 1), 2)
		},
		"threads handle two appends in reverse": func(s *script) {
			second := s.deliver(s.append(0, 2, 1, at(1, 1), 1, 1))
			s.deliver(s.append(0, 2, 1, at(0, 0), 1, 1))
			s.reply(trace.Yes, 1, second)
		},
		"a lease refuses a vote and keeps its term": func(s *script) {
			s.reply(trace.No, 1, s.deliver(s.vote(2, 1, 5, at(0, 0))))
			s.accept(s.append(0, 1, 1, at(1, 1), 1))
		},
		"a candidate crashes before its own vote is on disk": func(s *script) {
			s.vote(2, 1, 2, at(0, 0))
			s.restart(2)
			s.accept(s.vote(1, 2, 2, at(1, 1)))
		},
		"a follower rejects what is inside its snapshot": func(s *script) {
			old := s.append(0, 1, 1, at(0, 0), 0)
			s.accept(s.append(0, 2, 1, at(0, 0), 0, 1, 1))
			s.reply(trace.Yes, 1, s.deliver(s.append(0, 1, 1, at(1, 1), 2, 1)))
			s.reject(old)
			s.reject(s.append(0, 1, 1, at(1, 1), 2, 1))
		},
		"an old entry is committed because every node has it": func(s *script) {
			s.accept(s.vote(0, 1, 2, at(2, 1)))
			s.accept(s.append(0, 1, 2, at(1, 1), 1, 1))
			s.accept(s.append(0, 2, 2, at(0, 0), 1, 1, 1))
			s.append(0, 1, 2, at(2, 1), 2)
		},
		"a reply has the term from before its request": func(s *script) {
			s.deliver(s.reply(trace.Yes, 1, s.deliver(s.vote(1, 0, 2, at(1, 1)))))
			s.accept(s.append(1, 0, 2, at(1, 1), 1))
		},
		"a loser grants the established leader's late request": func(s *script) {
			s.vote(2, 1, 1, at(0, 0))
			s.accept(s.append(0, 2, 1, at(0, 0), 0))
			s.accept(s.vote(0, 2, 1, at(0, 0)))
		},
		"a thread sends a request for votes after the node has left that term": func(s *script) {
			s.accept(s.vote(1, 2, 5, at(1, 1)))
			s.vote(2, 0, 2, at(0, 0))
		},
		"a message that is not understood brings the entries": func(s *script) {
			s.deliver(s.send(0, 2, trace.NewRPC(trace.Unknown)))
			s.accept(s.append(0, 2, 1, at(1, 1), 1))
		},
	} {
		s := begin(0)
		if play(s); s.Violation() != nil {
			t.Errorf("%s: %s", name, s.Violation().What)
		}
	}
}

func TestAViolationSaysWhatHappenedAndEndsWithItsProof(t *testing.T) {
	unknown := at(trace.None, trace.None)
	for want, play := range map[string]func(s *script){
		"survive-restart: n1 voted twice in term 1: for n0 and for n2. (3)": func(s *script) {
			s.restart(1)
			s.accept(s.vote(2, 1, 1, at(0, 0)))
		},
		"leader-needs-majority: n1 acted as the leader of term 3 with 1 of the 2 votes that it needs, its own included. (3)": func(s *script) {
			late := s.vote(1, 2, 2, at(1, 1))
			s.vote(1, 2, 3, at(1, 1))
			s.accept(late)
			s.append(1, 2, 3, at(1, 1), 0)
		},
		"leader-needs-majority: n0 acted as the leader of term 2 before it had sent any request for votes in that term. (1)": func(s *script) {
			s.append(0, 1, 2, at(1, 1), 0)
		},
		"survive-restart: n0 campaigned in term 1 after a restart, although it had already reached term 1. (3)": func(s *script) {
			s.restart(0)
			s.vote(0, 1, 1, at(0, 0))
		},
		"one-leader-per-term: n2 acted as the leader of term 1, which n0 already leads. (2)": func(s *script) {
			s.deliver(s.send(1, 2, trace.NewRPC(trace.Unknown)))
			s.append(2, 1, 1, at(0, 0), 0)
		},
		"election-restriction: n1 voted for n2, which has an empty log, although it had shown that it has entry 1 of term 1. (4)": func(s *script) {
			s.accept(s.vote(2, 1, 2, at(0, 0)))
		},
		"reject-old-term: n1 accepted a request of term 1 from n0, although it had already reached term 2. (3)": func(s *script) {
			s.vote(1, 2, 2, at(1, 1))
			s.accept(s.append(0, 1, 1, at(1, 1), 1))
		},
		"one-vote-per-term: n1 voted twice in term 1: for n0 and for n2. (2)": func(s *script) {
			s.accept(s.vote(2, 1, 1, at(1, 1)))
		},
		"adopt-new-term: n0 answered a request of term 2, but was in the older term 1 afterwards. (3)": func(s *script) {
			s.deliver(s.reply(trace.Yes, 1, s.deliver(s.vote(1, 0, 2, at(1, 1)))))
			s.reply(trace.Yes, 1, s.deliver(s.append(1, 0, 2, at(1, 1), 0)))
		},
		"term-never-decreases: In the messages of n1, the term went from 56 back to 49. (3)": func(s *script) {
			s.vote(1, 2, 56, at(1, 1))
			s.reply(trace.Yes, 49, s.deliver(s.vote(2, 1, 57, at(1, 1))))
		},
		"consistency-check: n2 told n0 that their logs agree up to index 2, although it has rejected every append that had entry 2 of term 1. (2)": func(s *script) {
			s.reject(s.append(0, 2, 1, at(1, 1), 1, 1))
			s.accept(s.append(0, 2, 1, at(2, 1), 1))
		},
		"commit-needs-majority: n0 committed index 3 in term 1 when it knew of 1 of the 2 copies that it needs, its own included. (2)": func(s *script) {
			heartbeat := s.append(0, 2, 1, at(0, 0), 0)
			s.append(0, 1, 1, at(1, 1), 1, 1, 1)
			s.accept(heartbeat)
			s.append(0, 1, 1, at(3, 1), 3)
		},
		"consistency-check: n2 told n0 that their logs agree up to index 1, although it has never received entry 1 of term 1. (2)": func(s *script) {
			s.accept(s.append(0, 2, 1, at(1, 1), 1))
		},
		"keep-acknowledged: n1 rejected an append that follows entry 2 of term 1, although it had acknowledged that entry to the same leader. (5)": func(s *script) {
			overtaken := s.append(0, 1, 1, at(1, 1), 1)
			s.accept(s.append(0, 1, 1, at(1, 1), 1, 1))
			s.accept(overtaken)
			s.reject(s.append(0, 1, 1, at(2, 1), 2))
		},
		"survive-restart: n1 asked for votes with an empty log, although it had shown that it has entry 1 of term 1, and no leader has replaced that. (4)": func(s *script) {
			s.restart(1)
			s.vote(1, 2, 2, at(0, 0))
		},
		"commit-needs-majority: n0 committed index 2 in term 1 when it knew of 1 of the 2 copies that it needs, its own included. (2)": func(s *script) {
			s.append(0, 1, 1, at(2, 1), 2)
		},
		"commit-own-term: n0, the leader of term 2, committed entry 2 of term 1 before a majority had an entry of its own term. (3)": func(s *script) {
			s.accept(s.vote(0, 1, 2, at(2, 1)))
			s.accept(s.append(0, 1, 2, at(1, 1), 1, 1))
			s.append(0, 1, 2, at(2, 1), 2)
		},
		"log-matching: As the leader of term 2, n1 sent both entry 2 of term 2 and entry 2 of term 1, which cannot be in the same log. (2)": func(s *script) {
			s.accept(s.vote(1, 2, 2, at(1, 1)))
			s.append(1, 2, 2, at(1, 1), 0, 2)
			s.append(1, 2, 2, at(2, 1), 0)
		},
		"leader-completeness: n2 leads term 2, but its appends show a log without entry 1 of term 1, which n0 had called committed. (2)": func(s *script) {
			s.append(0, 1, 1, at(1, 1), 1)
			s.accept(s.vote(2, 1, 2, unknown))
			s.append(2, 1, 2, at(0, 0), 0, 2)
		},
	} {
		s := begin(0)
		play(s)
		s.expect(t, want)
	}
}

// expect compares the rule, the sentence and the amount of evidence.
func (s *script) expect(t *testing.T, want string) {
	t.Helper()
	if v := s.Violation(); v == nil {
		t.Errorf("nothing was found, want %s", want)
	} else if got := fmt.Sprintf("%s: %s (%d)", v.Rule.Name, v.What, len(v.Evidence)); got != want || v.Evidence[len(v.Evidence)-1].Seq != v.Seq {
		t.Errorf("got  %s %v\nwant %s", got, v.Evidence, want)
	}
}

func TestTheFirstTermMayBeZero(t *testing.T) {
	s := newScript(trace.Trace{Nodes: names(3)}, 0)
	s.accept(s.vote(0, 1, 0, at(0, 0)))
	s.accept(s.append(0, 1, 0, at(0, 0), 0, 0))
	if s.append(0, 1, 0, at(1, 0), 2, 0); s.Violation() == nil || s.Violation().Rule != rules.MajorityOfCopies {
		t.Error(s.Violation())
	}
}

func TestSentencesCountEntriesAsTheProgramDoes(t *testing.T) {
	s := begin(-1)
	if s.accept(s.vote(2, 1, 2, at(0, 0))); !strings.Contains(s.Violation().What, "entry 0 of term 1") {
		t.Error(s.Violation().What)
	}
}

func TestARuleThatWasSwitchedOffMidwayIsNotCalledChecked(t *testing.T) {
	s := begin(0)
	s.append(0, 1, 1, at(1, 1), 1)
	before := slices.Contains(s.Coverage().Checked, rules.MajorityOfCopies)
	s.deliver(s.send(1, 0, trace.NewRPC(trace.Unknown)))
	s.append(0, 1, 1, at(2, 1), 2)
	if !before || slices.Contains(s.Coverage().Checked, rules.MajorityOfCopies) || s.Violation() != nil {
		t.Errorf("%v, then %+v", before, s.Coverage())
	}
}
