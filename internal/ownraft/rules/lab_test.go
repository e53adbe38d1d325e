package rules_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

func labRun(seed uint64, options testraft.Options, ignored ...*rules.Rule) *rules.Checker {
	lab := testraft.NewLab(seed, options)
	c := rules.NewFor(&lab.Trace, 0, ignored...)
	lab.Observe = func(e trace.Event, _ testraft.Message) { c.Event(e) }
	lab.Disturb(func() bool { return c.Violation() != nil })
	return c
}

func TestNoCorrectVariantIsAccusedInALab(t *testing.T) {
	t.Parallel()
	checked := map[*rules.Rule]bool{}
	for seed := *firstSeed; seed <= *firstSeed+(*runs-1)/10; seed++ {
		options := testraft.Variant(seed)
		options.Habits = testraft.Habits{HidesNoOps: seed&1 > 0, RepeatsSnapshot: seed&2 > 0, RejectsCompacted: seed&4 > 0, RejectsOvertaken: seed&8 > 0}
		c := labRun(seed, options)
		if v := c.Violation(); v != nil {
			t.Fatalf("%s %v\n%+v\nreplay: go test ./internal/ownraft/rules -run %s -seed %d -runs 1", v.What, v.Evidence, options, t.Name(), seed)
		}
		for _, rule := range c.Coverage().Checked {
			checked[rule] = true
		}
	}
	if *runs >= 1000 && len(checked) != len(rules.Lab) {
		t.Errorf("%d of %d rules were checked", len(checked), len(rules.Lab))
	}
}

func TestALabNamesEachMistakeUnderItsOwnRule(t *testing.T) {
	for _, mistake := range append([]testraft.Mistake{
		testraft.IgnoresVote, testraft.ComparesIndexOnly, testraft.AcceptsOldTerm, testraft.AlwaysTruncates, testraft.MatchFromOwnLog, testraft.CommitsOldTerm,
		testraft.KeepsOldTerm, testraft.AcceptsHeartbeats,
	}, testraft.LabMistakes...) {
		t.Run(string(mistake), func(t *testing.T) {
			t.Parallel()
			const findings, seedsMax = 10, 3000
			options := testraft.Options{Mistake: mistake, FastBackup: true, SnapshotEvery: 10}
			if mistake == testraft.TrustsCommit {
				// It does no harm while appends reach the end of the leader's log.
				options.BatchMax, options.SnapshotEvery = 1, 0
			}
			found, named, seed := 0, 0, uint64(0)
			for ; found < findings && seed < seedsMax; seed++ {
				v := labRun(seed, options).Violation()
				if v == nil {
					continue
				}
				if found++; slices.Contains(mistake.Breaks(), v.Rule.Name) {
					named++
				} else {
					t.Logf("seed %d: %s: %s", seed, v.Rule.Name, v.What)
				}
				if found == 1 && labRun(seed, options, rules.Lab...).Violation() != nil {
					t.Errorf("seed %d: an ignored rule was reported", seed)
				}
			}
			// A consequence may show first, as when a node restarts with an unsaved term.
			if t.Logf("named in %d of %d findings, in %d runs", named, found, seed); named < findings*8/10 {
				t.Fail()
			}
		})
	}
}

// beginLab is begin in a lab. n0 has applied the first entry, and nothing was saved.
func beginLab(ignored ...*rules.Rule) *script {
	s := newScript(trace.Trace{Nodes: names(3), Lab: true}, 0, ignored...).begin()
	s.propose(0, at(1, 1), "101")
	s.apply(0, 1, "101")
	return s
}

func (s *script) tell(kind trace.EventKind, node int, item trace.Item) {
	s.record(trace.Event{Kind: kind, Node: node, Item: &item})
}

func (s *script) propose(node int, p trace.Position, command string) {
	s.tell(trace.Proposed, node, trace.Item{Index: p.Index, Term: p.Term, Command: command})
}

func (s *script) apply(node, index int, command string) {
	s.tell(trace.Applied, node, trace.Item{Index: index, Command: command})
}

func (s *script) save(node int) { s.record(trace.Event{Kind: trace.Saved, Node: node}) }

// snapshot sends a snapshot of n0 in term 1, which is answered with only a term.
func (s *script) snapshot(to, index int) {
	rpc := trace.NewRPC(trace.Snapshot)
	rpc.Term, rpc.Log = 1, at(index, 1)
	s.deliver(s.reply(trace.Unclear, 1, s.deliver(s.send(0, to, rpc))))
}

func TestHarmlessHabitsAreNotAccusedInALab(t *testing.T) {
	for name, play := range map[string]func(s *script){
		"a refusal repeats the request's term after a restart": func(s *script) {
			s.accept(s.vote(1, 2, 2, at(1, 1)))
			s.restart(2)
			s.reject(s.append(0, 2, 1, at(1, 1), 1))
		},
		"the replies to heartbeats have only a term": func(s *script) {
			s.reject(s.append(0, 1, 1, at(0, 0), 1))
			s.reject(s.append(0, 1, 1, at(1, 1), 1))
		},
		"the vote was saved, and the next term too before the grant is seen": func(s *script) {
			request := s.deliver(s.vote(1, 2, 2, at(1, 1)))
			s.tell(trace.Saved, 2, trace.Item{Numbers: []int{2, 1}})
			s.tell(trace.Saved, 2, trace.Item{Numbers: []int{3, -1}})
			s.reply(trace.Yes, 2, request)
		},
		"a node that votes only as it enters a term saves no vote": func(s *script) {
			request := s.deliver(s.vote(1, 2, 2, at(1, 1)))
			s.tell(trace.Saved, 2, trace.Item{Numbers: []int{2, 0}})
			s.reply(trace.Yes, 2, request)
		},
		"a snapshot is answered but never installed": func(s *script) {
			s.save(0)
			s.snapshot(2, 1)
			s.reject(s.append(0, 2, 1, at(1, 1), 1))
			s.vote(2, 1, 2, at(0, 0))
		},
		"an append inside the snapshot is accepted but not taken": func(s *script) {
			s.accept(s.append(0, 1, 1, at(1, 1), 1))
			s.tell(trace.Compacted, 1, trace.Item{Index: 1})
			s.save(1)
			s.accept(s.append(0, 1, 1, at(0, 0), 1, 1, 1))
		},
		"a candidate notes the winner as its vote before the winner's request arrives": func(s *script) {
			s.vote(2, 1, 1, at(0, 0))
			heartbeat := s.deliver(s.append(0, 2, 1, at(0, 0), 0))
			s.save(2)
			s.reply(trace.Yes, 1, heartbeat)
			s.accept(s.vote(0, 2, 1, at(0, 0)))
		},
		"a leader saves after it has sent the entry": func(s *script) {
			s.tell(trace.Proposed, 0, trace.Item{Index: 2, Term: 1, Unsaved: true})
			s.accept(s.append(0, 1, 1, at(1, 1), 1, 1))
			s.save(0)
			s.apply(0, 2, "")
		},
		"the commit index survives a restart, and the placeholder is applied": func(s *script) {
			s.tell(trace.Restarted, 0, trace.Item{})
			s.apply(0, 0, "null")
			s.apply(0, 1, "101")
		},
		"a crashed leader's goroutines commit an entry": func(s *script) {
			rpc := trace.NewRPC(trace.Append)
			rpc.Term = 1
			s.accept(&trace.Message{From: 0, To: 1, RPC: rpc, Zombie: true})
			s.apply(1, 1, "101")
			s.apply(1, 2, "102")
		},
	} {
		s := beginLab()
		if play(s); s.Violation() != nil {
			t.Errorf("%s: %s", name, s.Violation().What)
		}
	}
}

func TestAViolationInALabSaysWhatHappened(t *testing.T) {
	for want, play := range map[string]func(s *script){
		"leader-needs-majority: n2 acted as the leader of term 1 before it had sent any request for votes in that term. (2)": func(s *script) {
			s.tell(trace.Reported, 2, trace.Item{Term: 1, Leads: true})
		},
		"keep-acknowledged: n1 keeps rejecting appends that follow entry 1 of term 1, which it had acknowledged to the same leader. (4)": func(s *script) {
			for range 3 {
				s.reject(s.append(0, 1, 1, at(1, 1), 1, 1))
			}
		},
		"persist-before-reply: n2 voted for n1 in term 2, but the state that it had persisted does not have both that term and that vote. (3)": func(s *script) {
			request := s.deliver(s.vote(1, 2, 2, at(1, 1)))
			s.tell(trace.Saved, 2, trace.Item{Numbers: []int{2, -1, 0}})
			s.reply(trace.Yes, 2, request)
		},
		"survive-restart: n1 was in term 0 after a restart, although it had already reached term 1. (3)": func(s *script) {
			s.restart(1)
			s.tell(trace.Reported, 1, trace.Item{})
		},
		"election-restriction: n0 voted for n1, which has a log that ends with entry 1 of term 1, although it had shown that it has entry 2 of term 1. (3)": func(s *script) {
			s.propose(0, at(2, 1), "102")
			s.accept(s.vote(1, 0, 2, at(1, 1)))
		},
		"apply-only-committed: n0 applied 102 at index 2, a command that the leader of term 1 had accepted. The committed entry at that index is 103. (4)": func(s *script) {
			s.accept(s.vote(1, 2, 2, at(1, 1)))
			s.propose(0, at(2, 1), "102")
			s.propose(1, at(2, 2), "103")
			s.accept(s.append(1, 2, 2, at(0, 0), 0, 1, 2))
			s.accept(s.append(1, 0, 2, at(1, 1), 2))
			s.apply(0, 2, "102")
			s.apply(1, 1, "101")
			s.apply(1, 2, "103")
		},
		"snapshot-moves-forward: n2 asked for votes with a log that ends with entry 1 of term 1, although it had shown that it has entry 2 of term 1, and no leader has replaced that. (4)": func(s *script) {
			s.snapshot(2, 1)
			s.accept(s.append(0, 2, 1, at(1, 1), 1, 1))
			s.tell(trace.Restored, 2, trace.Item{Index: 1})
			s.vote(2, 1, 2, at(1, 1))
		},
	} {
		s := beginLab()
		play(s)
		s.expect(t, want)
	}
}

func TestAnIgnoredRuleIsUncheckedAndDoesNotReturnAsAnother(t *testing.T) {
	s := beginLab(rules.MajorityOfCopies)
	s.deliver(s.append(0, 1, 1, at(1, 1), 2, 1))
	s.apply(1, 1, "101")
	s.apply(1, 2, "102")
	if c := s.Coverage(); s.Violation() != nil || slices.Contains(c.Checked, rules.MajorityOfCopies) || len(c.Checked)+len(c.Unchecked) != len(rules.Lab) {
		t.Errorf("%v, %+v", s.Violation(), c)
	}
}

func TestTheManualHasEachRuleOfALab(t *testing.T) {
	manual, err := os.ReadFile("../../../docs/own-raft.md")
	for _, rule := range rules.Lab {
		if !strings.Contains(string(manual), "| `"+rule.Name+"` |") {
			t.Errorf("docs/own-raft.md lacks the rule %s (%v)", rule.Name, err)
		}
	}
}

// BenchmarkLab checks runs with a new term every 100 RPCs, in which each append repeats 300 entries.
func BenchmarkLab(b *testing.B) {
	for _, rpcs := range []int{10_000, 100_000} {
		s := newScript(trace.Trace{Nodes: names(5), Lab: true}, 0)
		ask := func(kind trace.Kind, term int, log trace.Position, entries []trace.Entry) {
			for to := 1; to < len(s.Nodes); to++ {
				request := s.deliver(s.send(0, to, trace.RPC{Kind: kind, Term: term, Log: log, Entries: entries, Commit: log.Index}))
				s.save(to)
				s.deliver(s.reply(trace.Yes, term, request))
			}
		}
		log := []trace.Entry{{}}
		for last := range rpcs / 4 {
			term, previous, command := 1+last/25, max(0, last-300), fmt.Sprint(last)
			if term > log[last].Term {
				ask(trace.Vote, term, at(last, log[last].Term), nil)
			}
			log = append(log, trace.Entry{Term: term, Command: command})
			s.propose(0, at(last+1, term), command)
			ask(trace.Append, term, at(previous, log[previous].Term), log[previous+1:])
			for node := range s.Nodes {
				s.apply(node, last+1, command)
			}
		}
		b.Run(fmt.Sprint(rpcs), func(b *testing.B) {
			for b.Loop() {
				c := rules.NewFor(&s.Trace, 0)
				for _, e := range s.Events {
					c.Event(e)
				}
				if v := c.Violation(); v != nil {
					b.Fatal(v.What)
				}
			}
		})
	}
}
