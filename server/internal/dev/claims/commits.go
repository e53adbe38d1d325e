package main

import (
	"go.etcd.io/raft/v3"

	"raftplay/core/store"
)

// committedEntry is an entry over which a leader has raised its commit index.
type committedEntry struct {
	place
	entryID
}

// noteCommits records what a leader has committed in its latest call into raft. The record remains
// when the store crashes and forgets its commit index.
func (l *peerLogger) noteCommits(status raft.BasicStatus) {
	before := l.commit
	l.commit = status.GetCommit()
	if status.RaftState != raft.StateLeader {
		return
	}
	for index := before + 1; index <= l.commit; index++ {
		term := leadersTermAt(l.all.world.Store(l.storeID), l.regionID, index)
		l.all.Commits = append(l.all.Commits, committedEntry{l.place(), entryID{index, term}})
	}
}

func leadersTermAt(leader *store.Store, regionID, index uint64) uint64 {
	status, _ := leader.PeerStatus(regionID)
	if index > status.LastIndex {
		// A raised matchIndex can commit a new entry that raft has not handed to the store yet.
		return status.Term
	}
	return mustGet(leader.Entries(regionID, index, index+1))[0].GetTerm()
}
