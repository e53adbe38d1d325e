package givenlogs

import (
	"slices"

	"raftplay/core/phrase"
)

// Candidate is how a server would do in the next election, if it asked first and no message were lost.
type Candidate struct {
	CanWin bool
	// Voters are the servers that would vote for it, including itself. One that is down has none.
	Voters   []int
	Text     phrase.Phrase
	Refusals []Refusal
}

// Refusal is a vote that a candidate does not get from a server that is up.
type Refusal struct {
	Voter int
	Text  phrase.Phrase
}

func nextElection(servers []Server) []Candidate {
	candidates := make([]Candidate, len(servers))
	for i := range servers {
		candidates[i] = campaign(servers, i)
	}
	return candidates
}

func campaign(servers []Server, at int) Candidate {
	candidate := servers[at]
	if candidate.Down {
		return Candidate{Text: phrase.Fill("{candidate} is down.", phrase.Values{"candidate": candidate.Name})}
	}
	var c Candidate
	for i, voter := range servers {
		switch {
		case voter.Down:
		case compare(voter.Log, candidate.Log) <= 0:
			c.Voters = append(c.Voters, i)
		default:
			c.Refusals = append(c.Refusals, Refusal{Voter: i, Text: describeRefusal(voter, candidate)})
		}
	}
	quorum := majority(len(servers))
	c.CanWin = len(c.Voters) >= quorum
	v := phrase.Values{"candidate": candidate.Name, "voters": namesOf(servers, c.Voters), "quorum": quorum}
	switch {
	case c.CanWin && len(c.Voters) == 1:
		c.Text = phrase.Fill("{candidate} can win with its own vote.", v)
	case c.CanWin:
		c.Text = phrase.Fill("{candidate} can win, with the votes of {voters}.", v)
	case len(c.Voters) == 1:
		c.Text = phrase.Fill("{candidate} cannot win: it needs {quorum} votes, and gets only its own.", v)
	default:
		c.Text = phrase.Fill("{candidate} cannot win: it needs {quorum} votes, and gets only those of {voters}.", v)
	}
	return c
}

func describeRefusal(voter, candidate Server) phrase.Phrase {
	v := phrase.Values{
		"voter": voter.Name, "term": voter.Log.LastTerm(), "index": len(voter.Log) + voter.IndexOffset,
		"candidate": candidate.Name, "candidateTerm": candidate.Log.LastTerm(), "candidateIndex": len(candidate.Log) + voter.IndexOffset,
	}
	switch {
	case len(candidate.Log) == 0 && voter.IndexOffset > 0:
		return phrase.Fill("{voter} refuses: it has all entries of {candidate}, and more.", v)
	case len(candidate.Log) == 0:
		return phrase.Fill("{voter} refuses: its log ends in term {term}, and that of {candidate} is empty.", v)
	case voter.Log.LastTerm() > candidate.Log.LastTerm():
		return phrase.Fill("{voter} refuses: its log ends in a later term, {term} against {candidateTerm}.", v)
	case voter.IndexOffset != 0:
		return phrase.Fill("{voter} refuses: both logs end in term {term}, and that of {voter} goes further, to entry {index} against {candidateIndex}.", v)
	default:
		return phrase.Fill("{voter} refuses: both logs end in term {term}, and that of {voter} is longer, {index} entries against {candidateIndex}.", v)
	}
}

// describeElectionTerm returns nothing if the question names neither a leader nor a current term.
func describeElectionTerm(servers []Server) []phrase.Phrase {
	var notes []phrase.Phrase
	latest := highestTerm(servers)
	if slices.ContainsFunc(servers, func(s Server) bool { return s.Term > 0 }) {
		notes = append(notes, phrase.Fill("That election is for a term after {term}.", phrase.Values{"term": latest}))
	}
	// Its next term is one in which others may have voted, or which they have left behind.
	isBehind := func(s Server) bool { return !s.Down && s.HasTerm() && s.Term < latest }
	if behind := findServers(servers, isBehind); len(behind) > 0 {
		v := phrase.Values{"servers": namesOf(servers, behind), "term": latest}
		notes = append(notes, phrase.Fill("To stand in it, {servers} must first reach term {term}.", v))
	}
	if slices.ContainsFunc(servers, Server.leadsNow) {
		notes = append(notes, phrase.Say("A leader votes, too. If it crashes in the question, write (down) after its name."))
	}
	return notes
}
