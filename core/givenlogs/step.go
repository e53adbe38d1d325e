package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// Step is what happens in one term that has a leader. Servers count from 0.
type Step struct {
	Term   uint64
	Leader int
	// StillLeads means that it is a leader of the question, which goes on without an election.
	StillLeads bool
	// Voters are the others that vote for it, as few as make a majority.
	Voters []int
	// Appended is the number of entries that it appends.
	Appended int
	// Sent is what the followers whose logs change receive.
	Sent []Send
	// Logs are those of all servers at the end of the term.
	Logs []Log
	Text []phrase.Phrase
}

// Send says that a follower receives the leader's log up to an index.
type Send struct{ To, UpTo int }

// move is the plan for a step.
type move struct {
	term   uint64
	leader int
	// stillLeads is that of the step.
	stillLeads bool
	appends    int
	sends      []Send
}

// play carries out moves by the paper's rules. ok is false if one breaks them. Only the servers that are up take part, and one
// that has a Term only up to that term.
func play(servers []Server, logs []Log, moves []move) (steps []Step, ok bool) {
	for _, m := range moves {
		step, ok := m.play(servers, logs)
		if !ok {
			return nil, false
		}
		steps = append(steps, step)
		logs = step.Logs
	}
	return steps, true
}

func (m move) play(servers []Server, logs []Log) (step Step, ok bool) {
	step = Step{Term: m.term, Leader: m.leader, StillLeads: m.stillLeads, Appended: m.appends, Logs: slices.Clone(logs)}
	if !m.stillLeads {
		if step.Voters, ok = m.chooseVoters(servers, logs); !ok {
			return step, false
		}
	}
	own := logs[m.leader].extended(m.term, m.appends)
	step.Logs[m.leader] = own
	for _, send := range m.sends {
		// An old leader acts in the future, when a follower may move up to its term.
		isPresent := m.stillLeads || servers[send.To].hasReached(m.term)
		if send.UpTo > len(own) || !isPresent {
			return step, false
		}
		// A follower that has all it is sent keeps the entries after that.
		if sent := own[:send.UpTo]; !logs[send.To].holds(sent) {
			step.Logs[send.To] = sent
			step.Sent = append(step.Sent, send)
		}
	}
	return step, true
}

// chooseVoters prefers those that also receive entries, so that a step involves few servers.
func (m move) chooseVoters(servers []Server, logs []Log) (voters []int, enough bool) {
	var receivers, others []int
	for i, log := range logs {
		switch {
		case i == m.leader || servers[i].Down || !servers[i].hasReached(m.term):
		case compare(log, logs[m.leader]) > 0:
		case slices.ContainsFunc(m.sends, func(s Send) bool { return s.To == i }):
			receivers = append(receivers, i)
		default:
			others = append(others, i)
		}
	}
	voters = append(receivers, others...)
	needed := majority(len(logs)) - 1
	if len(voters) < needed {
		return nil, false
	}
	voters = voters[:needed]
	slices.Sort(voters)
	return voters, true
}

// allUp returns the servers after those that are down have returned.
func allUp(servers []Server) []Server {
	servers = slices.Clone(servers)
	for i := range servers {
		servers[i].Down = false
	}
	return servers
}

func addTexts(servers []Server, steps []Step) {
	for i := range steps {
		steps[i].Text = steps[i].describe(servers)
	}
}

func (s Step) describe(servers []Server) []phrase.Phrase {
	text := []phrase.Phrase{s.describeElection(servers)}
	if len(s.Sent) == 0 {
		return append(text, phrase.Say("It sends nothing to the others."))
	}
	for upTo := len(s.Logs[s.Leader]); upTo > 0; upTo-- {
		var receivers []int
		for _, send := range s.Sent {
			if send.UpTo == upTo {
				receivers = append(receivers, send.To)
			}
		}
		slices.Sort(receivers)
		v := phrase.Values{"followers": namesOf(servers, receivers), "index": indexAt(servers, upTo)}
		switch {
		case len(receivers) == 0:
		case upTo == len(s.Logs[s.Leader]):
			text = append(text, phrase.Fill("It sends its whole log to {followers}.", v))
		default:
			text = append(text, phrase.Fill("It sends its log up to entry {index} to {followers}.", v))
		}
	}
	return text
}

func (s Step) describeElection(servers []Server) phrase.Phrase {
	v := phrase.Values{"term": s.Term, "leader": servers[s.Leader].Name, "voters": namesOf(servers, s.Voters), "entries": s.Appended}
	switch {
	case s.StillLeads && s.Appended == 0:
		return phrase.Fill("Term {term}: {leader} has not heard of a later term, and still leads.", v)
	case s.StillLeads:
		return phrase.Fill("Term {term}: {leader} has not heard of a later term, and appends one entry.", v)
	case len(s.Voters) == 0 && s.Appended == 0:
		return phrase.Fill("Term {term}: {leader} wins alone, and appends nothing.", v)
	case len(s.Voters) == 0 && s.Appended == 1:
		return phrase.Fill("Term {term}: {leader} wins alone, and appends one entry.", v)
	case len(s.Voters) == 0:
		return phrase.Fill("Term {term}: {leader} wins alone, and appends {entries} entries.", v)
	case s.Appended == 0:
		return phrase.Fill("Term {term}: {leader} wins with {voters}, and appends nothing.", v)
	case s.Appended == 1:
		return phrase.Fill("Term {term}: {leader} wins with {voters}, and appends one entry.", v)
	default:
		return phrase.Fill("Term {term}: {leader} wins with {voters}, and appends {entries} entries.", v)
	}
}
