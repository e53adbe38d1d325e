// Package givenlogs answers the questions that begin with "given these logs": can they arise, who can win the next election, and what
// becomes of each entry?
//
// It is about the Raft of the paper, with fixed members. There, a server's term never falls, so any run can be told one term after the
// other: a server wins with the votes of a majority, appends any number of entries, and each follower receives any prefix of its log.
// step.go has these rules. history.go searches the past, and fate.go computes the future. docs/decisions/given-logs.md says why
// they are exact. The package logtext reads logs as people write them.
package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// The limits of a question, and of the logs with which a run can start.
const (
	ServersMax           = 9
	LogEntriesMax        = 200
	TermMax              = 999_999
	FirstIndexMax        = 999_999_999
	NameCharactersMax    = 32
	CommandCharactersMax = 40
)

// Server is one line of a question.
type Server struct {
	Name string
	Log  Log
	// Down means that it cannot vote now, but may return.
	Down bool
	// Unknown means that it may have any log. Log is then empty.
	Unknown bool
	// Term is its current term; 0: not given, unless InTermZero is set.
	Term uint64
	// InTermZero means that it has not yet taken part in any term.
	InTermZero bool
	// Leads means that it is the leader of its term. Without a term, it leads the latest one if it can.
	Leads bool
	// Commands is empty, or has a text for each entry; "": not given.
	Commands []string
	// IndexOffset is what the question adds to a position in Log, such as 9 if it shows the logs from
	// index 10. It is the same for all servers. Earlier entries are equal and committed.
	IndexOffset int
}

// Command returns that of the entry at a position, or "".
func (s Server) Command(position int) string {
	if position > len(s.Commands) {
		return ""
	}
	return s.Commands[position-1]
}

// Possibility says whether logs can arise.
type Possibility int

const (
	// Undecided means that the search has found neither a history nor a proof that there is none.
	Undecided Possibility = iota
	Possible
	Impossible
)

// Cell is an entry of one server. Servers count from 0, and indexes from 1.
type Cell struct{ Server, Index int }

// Analysis has the answers about some logs. Its sentences have the question's indexes. Its fields have
// positions in the logs, which count from 1.
type Analysis struct {
	// Servers are the given ones. A leader without a term has got one, if any fits.
	Servers []Server
	// Summary says what the question is about.
	Summary []phrase.Phrase
	// OldLeader is set if a leader without a term is taken to be the latest one, but can also lead an earlier term.
	OldLeader *Leadership

	Possibility Possibility
	// History leads from empty logs to the given ones, if they are possible.
	History []Step
	// Reason says why they are impossible or undecided, and Marked has the cells that it is about.
	Reason []phrase.Phrase
	Marked []Cell
	// ServersNeeded is the size of a larger cluster in which impossible logs can arise, or 0.
	ServersNeeded int

	// The rest is empty if the logs are impossible, or if one is unknown.

	// Candidates has an item for each server.
	Candidates []Candidate
	// ElectionNotes say what a leader and current terms mean for that election.
	ElectionNotes []phrase.Phrase
	// Entries has each entry once, by index and then by term.
	Entries []Entry
	// Futures are those that the open entries refer to.
	Futures []Future
}

// Leadership is a server and the term that it leads. Servers count from 0.
type Leadership struct {
	Server int
	Term   uint64
}

// Analyze answers all questions about 1 to ServersMax servers.
func Analyze(servers []Server) Analysis {
	a := Explain(servers)
	a.OldLeader = findOldLeader(a.Servers, servers)
	a.Summary = summarize(a, servers)
	if a.Possibility == Impossible {
		a.preferReasonOfLogs(servers)
		a.ServersNeeded = findServersNeeded(servers)
		return a
	}
	if slices.ContainsFunc(servers, func(s Server) bool { return s.Unknown }) {
		return a
	}
	a.Candidates = nextElection(a.Servers)
	a.ElectionNotes = describeElectionTerm(a.Servers)
	a.Entries, a.Futures = judgeEntries(a.Servers)
	return a
}

// Explain answers only whether the logs can arise.
func Explain(servers []Server) Analysis {
	return explain(servers, new(workFor(servers)))
}

func explain(servers []Server, workLeft *int) Analysis {
	if found := FindContradiction(servers); found != nil {
		return Analysis{Servers: servers, Possibility: Impossible, Reason: found.Reason, Marked: found.Marked}
	}
	if leader := slices.IndexFunc(servers, Server.leadsWithoutTerm); leader >= 0 {
		return explainWithLeadersTerm(servers, leader, workLeft)
	}
	return searchHistory(servers, workLeft)
}

// preferReasonOfLogs blames no leader and no current term for logs that cannot arise with any.
func (a *Analysis) preferReasonOfLogs(given []Server) {
	if !slices.ContainsFunc(given, func(s Server) bool { return s.Leads || s.HasTerm() }) {
		return
	}
	simpler := [][]Server{WithoutRoles(given)}
	// A reason about such a leader would name a term that the question does not have.
	if leader := slices.IndexFunc(given, Server.leadsWithoutTerm); leader >= 0 {
		withoutLeader := slices.Clone(given)
		withoutLeader[leader].Leads = false
		simpler = append(simpler, withoutLeader)
	}
	workLeft := sideSearchWorkMax
	for _, servers := range simpler {
		if found := explain(servers, &workLeft); found.Possibility == Impossible {
			a.Reason, a.Marked = found.Reason, found.Marked
			return
		}
	}
}

// findServersNeeded returns the smallest larger cluster in which the search finds a history, or 0.
func findServersNeeded(servers []Server) int {
	workLeft := sideSearchWorkMax
	// A server that makes the number even also raises the majority, so its vote gains nothing.
	for size := (len(servers) + 1) | 1; size <= ServersMax; size += 2 {
		if explain(WithUnknownServers(servers, size), &workLeft).Possibility == Possible {
			return size
		}
	}
	return 0
}

// indexAt returns the question's index of the entry at a position.
func indexAt(servers []Server, position int) int { return position + servers[0].IndexOffset }

// hasEarlierEntries reports whether the logs begin with entries that the question does not show.
func hasEarlierEntries(servers []Server) bool { return servers[0].IndexOffset > 0 }

// findServers returns the positions of the servers that meet a condition.
func findServers(servers []Server, isChosen func(Server) bool) []int {
	var chosen []int
	for i, s := range servers {
		if isChosen(s) {
			chosen = append(chosen, i)
		}
	}
	return chosen
}

func majority(servers int) int { return servers/2 + 1 }

func logsOf(servers []Server) []Log {
	logs := make([]Log, len(servers))
	for i, s := range servers {
		logs[i] = s.Log
	}
	return logs
}

func namesOf(servers []Server, chosen []int) []string {
	names := make([]string, len(chosen))
	for i, at := range chosen {
		names[i] = servers[at].Name
	}
	return names
}
