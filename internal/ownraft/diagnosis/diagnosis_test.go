package diagnosis

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/trace"
)

const (
	ms          = time.Millisecond
	noAgreement = "one(7) failed to reach agreement"
	noLeader    = "expected one leader, got none"
)

// script writes the trace of three servers. Unless a test says otherwise, S0 leads, and all entries are of term 1.
type script struct {
	trace.Trace
	now time.Duration
}

func newScript() *script {
	return &script{Trace: trace.Trace{Nodes: []string{"S0", "S1", "S2"}, Lab: true}}
}

func (s *script) add(e trace.Event) {
	e.At = s.now
	s.Add(e)
}

func (s *script) item(kind trace.EventKind, index int, nodes ...int) {
	for _, node := range nodes {
		s.add(trace.Event{Kind: kind, Node: node, Item: &trace.Item{Index: index, Term: 1, Command: fmt.Sprint(index)}})
	}
}

func (s *script) repeat(times int, pause time.Duration, step func(i int)) {
	for i := range times {
		step(i)
		s.now += pause
	}
}

func (s *script) deliver(m *trace.Message) *trace.Message {
	m.Seq = len(s.Events)
	s.add(trace.Event{Kind: trace.Sent, Node: m.From, Message: m})
	s.add(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
	return m
}

func (s *script) answer(m *trace.Message, answer trace.Answer) {
	rpc := trace.NewRPC(m.RPC.Kind + 1)
	rpc.Term, rpc.Answer = m.RPC.Term, answer
	rpc.Requests = []*trace.Message{m}
	s.deliver(&trace.Message{From: m.To, To: m.From, Method: m.Method, Request: m, RPC: rpc})
}

func (s *script) ask(from, to, term int) *trace.Message {
	return s.deliver(&trace.Message{From: from, To: to, Method: "RequestVote", RPC: trace.RPC{Kind: trace.Vote, Term: term}})
}

func (s *script) append(from, to, term, previous, entries, commit int) *trace.Message {
	return s.deliver(&trace.Message{From: from, To: to, Method: "AppendEntries", RPC: trace.RPC{
		Kind: trace.Append, Term: term, Log: trace.Position{Index: previous, Term: min(previous, 1)}, Commit: commit,
		Entries: slices.Repeat([]trace.Entry{{Term: 1}}, entries),
	}})
}

func (s *script) elect(node, term int) {
	s.answer(s.ask(node, (node+1)%3, term), trace.Yes)
	s.answer(s.append(node, (node+1)%3, term, 0, 0, 0), trace.Yes)
}

func (s *script) broadcast(previous, entries, commit int) {
	s.answer(s.append(0, 1, 1, previous, entries, commit), trace.Yes)
	s.answer(s.append(0, 2, 1, previous, entries, commit), trace.Yes)
}

// idle sends heartbeats for 3 s.
func (s *script) idle(last, commit int) {
	s.repeat(30, 100*ms, func(int) { s.broadcast(last, 0, commit) })
}

func (s *script) propose(index int) {
	s.item(trace.Proposed, index, 0)
	s.broadcast(index-1, 1, index-1)
}

func (s *script) agree(index int) {
	s.propose(index)
	s.now += 100 * ms
	s.broadcast(index, 0, index)
	s.item(trace.Applied, index, 0, 1, 2)
}

// reject has S2 reject an append every 100 ms, for 3 s.
func (s *script) reject(step int) {
	s.repeat(30, 100*ms, func(i int) {
		s.answer(s.append(0, 1, 1, 0, 0, 0), trace.Yes)
		s.answer(s.append(0, 2, 1, 90-i*step, 0, 0), trace.No)
	})
}

func (s *script) disconnect(nodes ...int) {
	e := trace.Event{Kind: trace.Partitioned, Node: trace.None}
	for _, node := range nodes {
		e.Cut = append(e.Cut, trace.Link{From: node, To: (node + 1) % 3}, trace.Link{From: node, To: (node + 2) % 3})
	}
	s.add(e)
}

func (s *script) giveUp(text string) []Finding {
	s.add(trace.Event{Kind: trace.GaveUp, Node: trace.None, Text: text})
	return Diagnose(Run{Trace: &s.Trace}).Findings
}

func campaigns(round func(s *script, term int)) func(*script) {
	return func(s *script) { s.repeat(10, 500*ms, func(i int) { round(s, i+1) }) }
}

// laterCampaigns follow an election that was won.
func laterCampaigns(round func(s *script, term int)) func(*script) {
	return func(s *script) { s.elect(0, 0); campaigns(round)(s) }
}

// rivals has S0 and S1 campaign at once. S2 refuses both.
func rivals(s *script, term int) {
	s.answer(s.ask(0, 1, term), trace.No)
	s.answer(s.ask(1, 0, term), trace.No)
	s.answer(s.ask(0, 2, term), trace.No)
	s.answer(s.ask(1, 2, term), trace.No)
}

// takingTurns has S0 and S1 refuse each other in turn.
func takingTurns(s *script, term int) { s.answer(s.ask(term%2, 1-term%2, term), trace.No) }

// outrun gives S0 a snapshot up to index 9, and has S2 reject what follows it for 3 s.
func (s *script) outrun() {
	s.item(trace.Compacted, 9, 0, 1)
	s.repeat(30, 100*ms, func(int) {
		s.answer(s.append(0, 1, 1, 9, 0, 9), trace.Yes)
		s.answer(s.append(0, 2, 1, 9, 0, 9), trace.No)
	})
}

var failures = []struct {
	names, complaint, says string
	run                    func(s *script)
}{
	{"no-rpcs", noLeader, "in 5.0 s", func(s *script) { s.now = 5000 * ms }},
	{"no-election", noLeader, "last 5.0 s, S1 and S2 were", func(s *script) { s.idle(0, 0); s.disconnect(0); s.now += 5000 * ms }},
	{"no-heartbeats no-election", noLeader, "S1 no append for the last 3.0 s", func(s *script) { s.elect(0, 1); s.now += 3000 * ms }},
	{"split-votes", noLeader, "campaigned 20 times", campaigns(func(s *script, term int) {
		s.answer(s.ask(0, 1, term), trace.No)
		s.answer(s.ask(1, 0, term), trace.No)
	})},
	{"no-vote-granted", noLeader, "S2 refused although", campaigns(rivals)},
	{"no-winner", noLeader, "no common cause", laterCampaigns(rivals)},
	{"same-term-again no-election", noLeader, "again and again in term 0, for 4.5 s", campaigns(func(s *script, _ int) { rivals(s, 0) })},
	{"snapshot-never-sent", noAgreement, "S2 lacked entry 9", (*script).outrun},
	{"append-always-rejected", noAgreement, "S2 rejected", func(s *script) {
		s.answer(s.deliver(&trace.Message{To: 2, RPC: trace.RPC{Kind: trace.Snapshot, Term: 1}}), trace.Unclear)
		s.outrun()
	}},
	{"log-too-large", "Log size too large", "4 times in all, up to index 19", func(s *script) { s.item(trace.Compacted, 9, 0, 1, 2); s.item(trace.Compacted, 19, 0) }},
	{"wrong-command", noAgreement, "something else", func(s *script) {
		s.propose(1)
		s.add(trace.Event{Kind: trace.Applied, Item: &trace.Item{Index: 1}})
		s.idle(1, 1)
	}},
	{"never-applied", noAgreement, "As the leader, S0 called entry 1 committed", func(s *script) { s.propose(1); s.idle(1, 1) }},
	{"majority-without-leader", noLeader, "S0 had the votes", campaigns(func(s *script, term int) { s.answer(s.ask(0, 1, term), trace.Yes) })},
	{"voter-never-campaigns", noLeader, "S1 refused", laterCampaigns(func(s *script, term int) { s.answer(s.ask(0, 1, term), trace.No) })},
	{"vote-never-changes", noLeader, "S1 refused to vote for S0, although its last vote was in term 9", laterCampaigns(takingTurns)},
	{"votes-refused", noLeader, "S1 refused to vote for S0", func(s *script) {
		s.answer(s.ask(2, 1, 0), trace.Yes)
		laterCampaigns(takingTurns)(s)
	}},
	{"no-winner", noLeader, "10 times", campaigns(func(s *script, term int) { s.answer(s.ask(0, 1, term), trace.Unclear) })},
	{"votes-too-late", noLeader, "took 40 ms", campaigns(func(s *script, term int) {
		request := s.ask(0, 1, 2*term)
		s.now += 40 * ms
		s.answer(s.ask(2, 0, 2*term+1), trace.Unclear)
		s.answer(request, trace.Yes)
	})},
	{"votes-not-requested", noLeader, "S1 asked too few", func(s *script) {
		s.disconnect(0)
		campaigns(func(s *script, term int) { s.ask(1, 0, term) })(s)
	}},
	{"leaders-deposed", noAgreement, "9 times. Term 9 ended when S1 campaigned, 500 ms after", campaigns(func(s *script, term int) { s.elect(term%3, term) })},
	{"command-interrupted", noAgreement, "deposed before all had applied it", func(s *script) { s.propose(1); s.elect(1, 2) }},
	{"command-interrupted", noAgreement, "400 ms, after one to the disconnected S2", func(s *script) {
		s.disconnect(2)
		s.item(trace.Proposed, 1, 0)
		s.append(0, 2, 1, 0, 1, 0)
		s.now += 400 * ms
		s.ask(1, 0, 2)
	}},
	{"wrong-index", noAgreement, "returned index 2", func(s *script) {
		s.add(trace.Event{Kind: trace.Proposed, Item: &trace.Item{Index: 2, Term: 1, Command: "1"}})
		s.item(trace.Applied, 1, 0)
		s.idle(1, 1)
	}},
	{"command-interrupted", noAgreement, "but the cluster moved on to term 2", func(s *script) {
		s.idle(0, 0)
		s.disconnect(1)
		s.add(trace.Event{Kind: trace.Sent, Node: 1, Message: &trace.Message{From: 1, RPC: trace.RPC{Kind: trace.Vote, Term: 2}}})
		s.now += ms
		s.disconnect()
		s.item(trace.Proposed, 1, 0)
	}},
	{"votes-lost", noLeader, "S0 could have won", campaigns(func(s *script, term int) {
		s.add(trace.Event{Kind: trace.Sent, Message: &trace.Message{To: 1, RPC: trace.RPC{Kind: trace.Vote, Term: term}}})
	})},
	{"leader-not-reported", noLeader, "GetState", func(s *script) { s.idle(0, 0); s.item(trace.Reported, trace.None, 0) }},
	{"no-command-accepted", noAgreement, "last 6.0 s", func(s *script) { s.idle(0, 0); s.idle(0, 0) }},
	{"slow-backup", noAgreement, "one entry at a time, and took 2.9 s to get from entry 90 to entry 61", func(s *script) { s.reject(1) }},
	{"slow-backup", noAgreement, "small steps", func(s *script) { s.reject(2) }},
	{"append-always-rejected", noAgreement, "S2 rejected 30 appends from S0", func(s *script) { s.reject(0) }},
	{"never-sent", noAgreement, "index 2", func(s *script) { s.agree(1); s.item(trace.Proposed, 2, 0); s.idle(1, 1) }},
	{"never-committed", noAgreement, "entry 2 of its own term. 2.9 s", func(s *script) { s.agree(1); s.propose(2); s.idle(2, 1) }},
	{"commit-never-sent", noAgreement, "S0 applied entry 1", func(s *script) { s.propose(1); s.item(trace.Applied, 1, 0); s.idle(1, 0) }},
	{"never-applied", noAgreement, "S2 accepted an append that calls entry 1 committed", func(s *script) { s.propose(1); s.item(trace.Applied, 1, 0, 1); s.idle(1, 1) }},
	{NeverReturned, noLeader, "RequestVote was called on S1, and had not returned 5.0 s", campaigns(func(s *script, term int) { s.ask(0, 1, term) })},
	{NeverReturned, "it hangs", "Snapshot was called on S2", func(s *script) {
		s.add(trace.Event{Kind: trace.Stuck, Node: 2, Text: "Snapshot"})
		s.idle(0, 0)
	}},
	{"slow-backup " + NeverReturned, noAgreement, "S2", func(s *script) { s.append(0, 1, 1, 0, 0, 0); s.reject(1) }},
	{"too-many-rpcs", "too many RPCs (200) for 1 second of idleness", "200 of them were AppendEntries without entries. On average, S0 sent one to S2 every 10 ms", func(s *script) {
		s.repeat(300, 10*ms, func(int) { s.broadcast(0, 0, 0) })
	}},
	{"sent-after-kill", noAgreement, "goroutines of S0", func(s *script) {
		s.item(trace.Killed, trace.None, 0)
		s.repeat(30, 100*ms, func(int) {
			m := s.append(0, 1, 1, 0, 0, 0)
			m.Zombie = true
			s.answer(m, trace.Yes)
		})
	}},
	{"too-many-bytes", "too many RPC bytes; got 9, expected 3", "with 20 entries in all", func(s *script) {
		s.repeat(4, 10*ms, func(i int) { s.broadcast(0, i+1, 0) })
	}},
	{"slow-agreement", "test took longer than 120 seconds", "took 100 ms", func(s *script) { s.repeat(50, 0, func(i int) { s.agree(i + 1) }) }},
}

func namesOf(found []Finding) string {
	var names []string
	for _, f := range found {
		names = append(names, f.Name)
	}
	return strings.Join(names, " ")
}

func TestEachFailureIsNamedWithItsNumbers(t *testing.T) {
	for _, failure := range failures {
		s := newScript()
		failure.run(s)
		found := s.giveUp(failure.complaint)
		if namesOf(found) != failure.names || !strings.Contains(found[0].What, failure.says) || len(found[0].Evidence) > 3 {
			t.Errorf("got %v, want %s with %q", found, failure.names, failure.says)
		}
		if _, err := os.Stat("../../../ui/public/lessons/en/" + found[0].Lesson + ".md"); err != nil && found[0].Lesson != "" {
			t.Error(err)
		}
	}
}

func TestTheFirstCandidateFitsWhatWasSeen(t *testing.T) {
	want := map[string]*Mistake{
		"wrong-index": misnumbers, "slow-backup": backsUpSlowly, "snapshot-never-sent": neverSendsSnapshot, "log-too-large": savesTooMuch,
		"leader-not-reported": deniesLeading, "no-command-accepted": deniesLeading, "sent-after-kill": ignoresKill,
		"too-many-rpcs": sendsTooOften, "too-many-bytes": resendsEntries, "slow-agreement": waitsForTimer,
	}
	// These findings show no cause, so the step at which writes stop decides.
	vague := []string{"no-winner", "command-interrupted"}
	for _, failure := range failures {
		s := newScript()
		failure.run(s)
		first := s.giveUp(failure.complaint)[0]
		d := Diagnose(Run{Trace: &s.Trace})
		if first.Mistakes == nil && !slices.Contains(vague, first.Name) {
			t.Fatalf("%s has no candidates of its own", first.Name)
		}
		if mistake := want[first.Name]; mistake != nil && d.Candidates[0].Mistake != mistake {
			t.Errorf("%s is blamed on %s", first.Name, d.Candidates[0].Name)
		}
		if first.Name == "wrong-index" && d.Progress.Reached != Applied {
			t.Errorf("a command that was applied has only been %s", d.Progress.Reached)
		}
	}
}

func TestLeadersThatAreDeposedWhileTheyBackUpMayBeTooSlow(t *testing.T) {
	for rejections, want := range map[int]bool{0: false, 3: true} {
		s := newScript()
		campaigns(func(s *script, term int) {
			s.elect(term%3, term)
			s.repeat(rejections, ms, func(i int) { s.answer(s.append(term%3, (term+2)%3, term, 90-i, 0, 0), trace.No) })
		})(s)
		if found := s.giveUp(noAgreement)[0]; slices.Contains(found.Mistakes, backsUpSlowly) != want {
			t.Errorf("with %d rejections: %v", rejections, found)
		}
	}
}

func TestALabIsNotToldAboutClients(t *testing.T) {
	s := newScript()
	s.propose(1)
	s.item(trace.Applied, 1, 0)
	s.giveUp(noAgreement)
	if got := Diagnose(Run{Trace: &s.Trace}).Candidates; !slices.Equal(got, anywhere(neverApplies, ignoresCommit)) {
		t.Errorf("the candidates are %v", got)
	}
}

func TestNothingFollowsFromMessagesThatAreNotUnderstood(t *testing.T) {
	// These rest on calls and commands alone, or on a wait without any message.
	allowed := []string{"state", NeverReturned, "no-rpcs", "no-election", "too-many-rpcs", "too-many-bytes", "slow-agreement", "wrong-index", "log-too-large"}
	for _, failure := range failures {
		s := newScript()
		failure.run(s)
		for _, e := range s.Events {
			if e.Message != nil {
				e.Message.RPC = trace.NewRPC(trace.Unknown)
			}
		}
		if got := namesOf(s.giveUp(failure.complaint)); !slices.Contains(allowed, got) || got != "state" && !strings.HasSuffix(failure.names, got) {
			t.Errorf("%s has become %s", failure.names, got)
		}
	}
}

func TestAHealthyClusterOnlyHasItsStateDescribed(t *testing.T) {
	for name, run := range map[string]func(s *script){
		"a request is being handled":   func(s *script) { s.idle(1, 1); s.append(0, 1, 1, 1, 0, 1) },
		"a command is on its way":      func(s *script) { s.idle(1, 1); s.propose(2); s.broadcast(2, 0, 2) },
		"a slow repair is over":        func(s *script) { s.reject(1); s.agree(2) },
		"the straggler has left":       func(s *script) { s.reject(0); s.disconnect(2); s.idle(1, 1) },
		"the leader has just left":     func(s *script) { s.idle(1, 1); s.disconnect(0); s.now += 1200 * ms },
		"no majority is connected":     func(s *script) { s.disconnect(0, 1); s.now += 5000 * ms },
		"all have what a snapshot has": func(s *script) { s.item(trace.Compacted, 1, 0); s.idle(1, 1) },
		"a no-op is hidden":            func(s *script) { s.broadcast(1, 1, 1); s.idle(2, 2) },
		"a deposed leader has the last command": func(s *script) {
			s.item(trace.Proposed, 5, 0)
			s.now += ms
			s.disconnect()
			s.repeat(60, 50*ms, func(i int) { s.answer(s.append(2, i%2, 2, 1, 1, 2), trace.Yes) })
		},
		"a crash has ended a handler": func(s *script) {
			s.ask(0, 1, 1)
			s.item(trace.Killed, trace.None, 1)
			s.item(trace.Restarted, 1, 1)
			s.idle(1, 1)
		},
		"an old term's entry must wait": func(s *script) {
			s.repeat(60, 50*ms, func(i int) { s.answer(s.append(0, 1+i%2, 2, 1, 1, 1), trace.Yes) })
		},
	} {
		s := newScript()
		s.agree(1)
		run(s)
		if found := s.giveUp(noAgreement); namesOf(found) != "state" {
			t.Errorf("%s: %v", name, found)
		}
	}
}

func TestTheStateNamesTheLeaderAndWhatEachHasApplied(t *testing.T) {
	s := newScript()
	s.agree(1)
	s.disconnect(1)
	s.item(trace.Applied, 2, 0)
	want := "In the end, S0 and S2 were connected, and S0 was the leader of term 1. They had applied the commands up to index 2 (S0), 1 (S2)."
	if got := s.giveUp("panic")[0].What; got != want {
		t.Error(got)
	}
	if found := new(script).giveUp("panic"); found != nil {
		t.Errorf("without servers, it finds %v", found)
	}
}

func BenchmarkDiagnose(b *testing.B) {
	for _, rpcs := range []int{10_000, 100_000} {
		s := newScript()
		s.repeat(rpcs/4, 0, func(i int) { s.agree(i + 1) })
		s.giveUp(noAgreement)
		b.Run(fmt.Sprint(rpcs), func(b *testing.B) {
			for b.Loop() {
				Diagnose(Run{Trace: &s.Trace})
			}
		})
	}
}
