package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// A search is bounded by its work and not by time, so that every machine gives the same answer.
const (
	searchWorkMax = 300_000
	// sideSearchWorkMax is for all searches that only add to an answer.
	sideSearchWorkMax = 30_000
	// Each step of a search takes longer with logs of more than shortLogEntriesMax entries, so it gets fewer.
	shortLogEntriesMax = 50
	longSearchWorkMax  = 100_000
	// electionsMax keeps the recursion within a browser's stack.
	electionsMax = 500
)

func workFor(servers []Server) int {
	if slices.ContainsFunc(servers, func(s Server) bool { return len(s.Log) > shortLogEntriesMax }) {
		return longSearchWorkMax
	}
	return searchWorkMax
}

// search undoes one term after the other, from the given logs back to empty ones.
//
// Going back, an empty log is the best that a follower can have: it votes for everybody, and accepts everything. So whoever can have
// received its log in a term is taken to have been empty before. A term with entries then leaves no choice. One without entries may
// have had a leader that only passed its log on, and the search tries each.
//
// A server takes part only up to its current term, and a given leader has won its own. So going back, more and more servers are present.
//
// Rarely, a history also needs an entry that has vanished since; see carrier.go.
type search struct {
	// servers have the latest term that they can be in; see withLatestTerms.
	servers []Server
	quorum  int
	// terms are those that may have had a leader, in rising order.
	terms []term

	withCarriers bool
	workLeft     *int
	failed       map[stateKey]bool
	// undone has the moves on the way to the current state, the latest first.
	undone []move

	history []Step
	// doubts counts the parts of the search that have ended without a result.
	doubts int
	lost   lostElection
}

type term struct {
	number uint64
	// gap is 0 if the given logs have an entry of this term. Other terms have the same gap if no such term lies between them.
	gap int
	// leader is the given one, or noLeader.
	leader int
}

const noLeader = -1

// state has the logs at the end of a term.
type state struct {
	logs [ServersMax]Log
	// nextLogs has what each server whose log is empty receives next.
	nextLogs [ServersMax]Log
}

// stateKey is the same for states that differ only in which server has which log.
type stateKey struct {
	at   int
	ends [ServersMax]uint64
}

func searchHistory(servers []Server, workLeft *int) Analysis {
	s := &search{servers: withLatestTerms(servers), quorum: majority(len(servers)), terms: usefulTerms(servers), workLeft: workLeft}
	var given state
	copy(given.logs[:], logsOf(servers))
	// The simpler history is preferred.
	for _, s.withCarriers = range []bool{false, true} {
		s.failed = map[stateKey]bool{}
		if s.undo(len(s.terms)-1, given) {
			addTexts(servers, s.history)
			return Analysis{Servers: servers, Possibility: Possible, History: s.history}
		}
	}
	if s.doubts > 0 {
		return Analysis{Servers: servers, Reason: []phrase.Phrase{phrase.Say("The search has found no history, and could not rule one out.")}}
	}
	return s.lost.explain(servers)
}

// gapTermsMax is how many terms of a gap can be useful. Undoing such a term empties a log, or removes a carrier's entry.
func gapTermsMax(servers []Server) uint64 { return uint64(2 * len(servers)) }

// usefulTerms returns the terms of the entries and of the leaders, and as many between and after them as a history can use. Those are
// the lowest of each gap, in which the most servers are present.
func usefulTerms(servers []Server) []term {
	logs := logsOf(servers)
	given := slices.Concat(logs...)
	for _, s := range servers {
		if s.Leads {
			given = append(given, s.Term)
		}
	}
	given = slices.Compact(slices.Sorted(slices.Values(given)))
	var terms []term
	for i, number := range given {
		own := term{number: number, leader: slices.IndexFunc(servers, func(s Server) bool { return s.Leads && s.Term == number })}
		if own.leader != noLeader && servers[own.leader].Unknown && !hasTerm(logs, number) {
			// Its leader may have appended a carrier's entry, so the term is a gap of its own.
			own.gap = len(given) + i + 1
		}
		terms = append(terms, own)
		last := number + gapTermsMax(servers)
		if i+1 < len(given) {
			last = min(last, given[i+1]-1)
		}
		for between := number + 1; between <= last; between++ {
			terms = append(terms, term{number: between, gap: i + 1, leader: noLeader})
		}
	}
	return terms
}

// undo reports whether a history leads to a state at the end of terms[at]. It first takes as many terms as possible
// to have had no leader. That is a loop, because there can be thousands, and a browser's stack is small.
func (s *search) undo(at int, now state) bool {
	type visit struct {
		key          stateKey
		doubtsBefore int
	}
	var visits []visit
	for ; at >= 0; at-- {
		key := now.key(at)
		if s.failed[key] || !s.try() {
			break
		}
		visits = append(visits, visit{key, s.doubts})
		if s.needsLeader(at, now) {
			break
		}
	}
	if at < 0 && s.replay() {
		return true
	}
	for _, v := range slices.Backward(visits) {
		if s.undoTerm(v.key.at, now) {
			return true
		}
		// Whether a replay succeeds also depends on the later terms.
		s.failed[v.key] = s.doubts == v.doubtsBefore
	}
	return false
}

// needsLeader reports whether terms[at] has a given leader, or entries.
func (s *search) needsLeader(at int, now state) bool {
	present := s.presentLogs(at, now)
	return s.terms[at].leader != noLeader || slices.MaxFunc(present[:], compare).LastTerm() == s.terms[at].number
}

// try counts some work, and reports whether the bounds allow it.
func (s *search) try() bool {
	if *s.workLeft <= 0 || len(s.undone) > electionsMax {
		s.doubts++
		return false
	}
	*s.workLeft--
	return true
}

// undoTerm tries each leader that terms[at] may have had.
func (s *search) undoTerm(at int, now state) bool {
	present := s.presentLogs(at, now)
	logs := present[:len(s.servers)]
	number, given := s.terms[at].number, s.terms[at].leader
	if given != noLeader && !s.servers[given].Unknown {
		return s.undoLeader(at, now, given, logs[given].before(number))
	}
	if newest := slices.MaxFunc(logs, compare); newest.LastTerm() == number {
		leader := slices.IndexFunc(logs, func(log Log) bool { return log.holds(newest) })
		return s.undoLeader(at, now, leader, newest.before(number)) || s.undoRenewedCarrier(at, now, leader)
	}
	mustHaveLeader := given != noLeader
	for leader, log := range logs {
		isUseful := mustHaveLeader || countReceivers(logs, log) > 1
		if isUseful && isBestSender(logs, leader) && s.undoLeader(at, now, leader, log) {
			return true
		}
	}
	return s.withCarriers && s.undoCarrier(at, now)
}

// presentLogs leaves out the logs of the servers that have not reached terms[at], and so neither send nor receive in it.
func (s *search) presentLogs(at int, now state) [ServersMax]Log {
	for i := range s.servers {
		if !s.isPresent(at, i) {
			now.logs[i] = nil
		}
	}
	return now.logs
}

func (s *search) isPresent(at, server int) bool {
	// This is hasReached without copying the server, because the search asks most often.
	own := &s.servers[server]
	return own.Term == 0 && !own.InTermZero || s.terms[at].number <= own.Term
}

// countVotes returns how many servers would vote for a log in terms[at].
func (s *search) countVotes(at int, logs []Log, candidate Log) int {
	votes := 0
	for i, log := range logs {
		if s.isPresent(at, i) && compare(log, candidate) <= 0 {
			votes++
		}
	}
	return votes
}

// isBestSender reports whether no other server holds all of a server's log, except for later ones with the same log.
func isBestSender(logs []Log, server int) bool {
	for other, log := range logs {
		if log.holds(logs[server]) && (other < server || len(log) > len(logs[server])) {
			return false
		}
	}
	return true
}

// countReceivers returns how many logs can have come from a leader with a log, including its own.
func countReceivers(logs []Log, leader Log) int {
	count := 0
	for _, log := range logs {
		if len(log) > 0 && leader.holds(log) {
			count++
		}
	}
	return count
}

// undoLeader goes on with a leader that was elected with a log, and has sent the followers all that they have of its current one.
func (s *search) undoLeader(at int, now state, leader int, elected Log) bool {
	if !s.try() {
		return false
	}
	own := now.logs[leader]
	if given := s.terms[at].leader; given != noLeader {
		// If its log is unknown, it takes the place of the server that has the log.
		leader = given
	}
	m := move{term: s.terms[at].number, leader: leader}
	m.appends = len(own) - len(own.before(m.term))
	for follower, log := range now.logs {
		if follower == leader || len(log) == 0 || !own.holds(log) || !s.isPresent(at, follower) {
			continue
		}
		m.sends = append(m.sends, Send{To: follower, UpTo: len(log)})
		now.logs[follower] = nil
		now.nextLogs[follower] = log
	}
	now.logs[leader] = elected
	if len(elected) == 0 {
		now.nextLogs[leader] = own
	}
	logs := now.logs[:len(s.servers)]
	if votes := s.countVotes(at, logs, elected); votes < s.quorum {
		isCertain := s.terms[at].gap == 0 || s.terms[at].leader != noLeader
		if isCertain && s.areGiven(logs) {
			s.lost.note(lostElection{term: s.terms[at], leader: leader, votes: votes, logs: slices.Clone(logs)})
		}
		return false
	}
	s.undone = append(s.undone, m)
	defer func() { s.undone = s.undone[:len(s.undone)-1] }()
	return s.undo(at-1, now)
}

// areGiven reports whether the given logs have all entries of some others, so that none of these is a carrier's.
func (s *search) areGiven(logs []Log) bool {
	return !slices.ContainsFunc(logs, func(log Log) bool {
		return !slices.ContainsFunc(s.servers, func(server Server) bool { return server.Log.holds(log) })
	})
}

// replay plays the moves forwards, and reports whether they give the logs. They always do, unless they have a carrier.
func (s *search) replay() bool {
	*s.workLeft -= len(s.undone)
	moves := slices.Clone(s.undone)
	slices.Reverse(moves)
	if _, ok := playHistory(s.servers, moves); !ok {
		s.doubts++
		return false
	}
	s.history = sendEarly(s.servers, moves)
	return true
}

func (now *state) key(at int) stateKey {
	key := stateKey{at: at}
	for i, log := range now.logs {
		key.ends[i] = log.LastTerm()<<32 | uint64(len(log))
	}
	slices.Sort(key.ends[:])
	return key
}
