package main

import (
	"slices"
	"strings"

	"go.etcd.io/raft/v3/raftpb"
)

// ballot is a store's answer to a request for a vote or a pre-vote, with the values that raft has logged.
type ballot struct {
	place
	Candidate uint64 `json:"candidate"`
	// Term is the one that the candidate wants to lead.
	Term         uint64  `json:"term"`
	IsPreVote    bool    `json:"isPreVote"`
	IsGranted    bool    `json:"isGranted"`
	VoterLog     entryID `json:"voterLog"`
	CandidateLog entryID `json:"candidateLog"`
	// EarlierVotes are the stores that the voter has voted for in this term.
	EarlierVotes []uint64 `json:"earlierVotes,omitempty"`
}

// campaign identifies the requests of one candidate.
type campaign struct {
	regionID, peerID, term uint64
	kind                   raftpb.MessageType
}

// candidate is the sender of a campaign's requests. A voter's raft cannot tell where its log ends,
// because a changed rule rewrites the request.
type candidate struct {
	storeID uint64
	log     entryID
}

// noteBallot takes a line of raft. Those about votes begin with the peer, its last term and its last index.
func (l *peerLogger) noteBallot(format string, values []any) {
	switch {
	case strings.Contains(format, "] sent %s request to"):
		l.noteCampaign(loggedEnd(values), values[3].(raftpb.MessageType), values[5].(uint64))
	case strings.Contains(format, "] cast %s for"):
		l.noteAnswer(loggedEnd(values), true)
	case strings.Contains(format, "] rejected %s from"):
		l.noteAnswer(loggedEnd(values), false)
	}
}

func loggedEnd(values []any) entryID {
	end := entryID{Term: values[1].(uint64), Index: values[2].(uint64)}
	if end.Index == 0 {
		return entryID{} // A changed rule gives an empty log a term to make raft refuse.
	}
	return end
}

func (l *peerLogger) noteCampaign(log entryID, kind raftpb.MessageType, term uint64) {
	if kind == raftpb.MsgPreVote {
		term++
	} else {
		l.votes[term] = []uint64{l.storeID}
	}
	l.all.candidates[campaign{l.regionID, l.peerID, term, kind}] = candidate{l.storeID, log}
}

func (l *peerLogger) noteAnswer(log entryID, isGranted bool) {
	term := l.received.GetTerm()
	asker := l.all.candidates[campaign{l.regionID, l.received.GetFrom(), term, l.received.GetType()}]
	answer := ballot{
		place:        l.place(),
		Candidate:    asker.storeID,
		Term:         term,
		IsPreVote:    l.received.GetType() == raftpb.MsgPreVote,
		IsGranted:    isGranted,
		VoterLog:     log,
		CandidateLog: asker.log,
		EarlierVotes: slices.Clone(l.votes[term]),
	}
	l.all.Ballots = append(l.all.Ballots, answer)
	if isGranted && !answer.IsPreVote {
		l.votes[term] = append(l.votes[term], asker.storeID)
	}
}

// followVote carries a term's votes over a restart, unless the disk has lost them.
func (l *peerLogger) followVote(term uint64, hasVote bool) {
	if before := l.beforeRestart; before != nil && (hasVote || before.clearedTerm == term) {
		l.votes[term] = before.votes[term]
	}
	l.beforeRestart = nil
	if !hasVote && len(l.votes[term]) > 0 {
		l.clearedTerm = term
	}
}
