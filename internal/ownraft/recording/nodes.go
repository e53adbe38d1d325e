package recording

import (
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

type node struct {
	name         string
	down, paused bool
	applied      uint64
	shown        shown
	// lacks is an entry that the violation shows it not to have, whatever it has acknowledged, until that arrives again. It may be nil.
	lacks *trace.Position
}

// shown is what the recording has said of a node so far.
type shown struct {
	rules.State
	down, paused bool
	// listedFrom is the index from which it has listed all entries.
	listedFrom int
	match      map[int]int
}

func nothingShown() shown {
	return shown{State: rules.State{Term: trace.None, Vote: trace.None, Leader: trace.None}}
}

var roles = map[rules.Role]sessionpb.Role{
	rules.Follower: sessionpb.Role_ROLE_FOLLOWER, rules.PreCandidate: sessionpb.Role_ROLE_PRE_CANDIDATE,
	rules.Candidate: sessionpb.Role_ROLE_CANDIDATE, rules.Leader: sessionpb.Role_ROLE_LEADER,
}

// unknownStore returns the state of a node that has sent nothing.
func (r *recorder) unknownStore(node int) *sessionpb.StoreState {
	region := &metapb.Region{Id: regionID}
	for member := range r.Trace.Nodes {
		region.Peers = append(region.Peers, &metapb.Peer{Id: storeID(member), StoreId: storeID(member), Role: metapb.PeerRole_PEER_ROLE_VOTER})
	}
	return &sessionpb.StoreState{
		Id: storeID(node), Name: r.nodes[node].name, Up: !r.nodes[node].shown.down, Inferred: true, IndexOffset: int64(r.EmptyIndex),
		Peers: []*sessionpb.PeerState{{Region: region, PeerId: storeID(node)}},
	}
}

// forget keeps a node's state from being shown for a time of which the recording has no events.
func (r *recorder) forget(node int) {
	n := &r.nodes[node]
	if n.shown.Role == rules.Unseen || n.shown.down {
		return
	}
	n.shown = nothingShown()
	r.add(node, fmt.Sprintf("The recording leaves out what %v does next", n.name), &sessionpb.StoreStateReported{Store: r.unknownStore(node)})
}

// showState adds what messages have shown of a node, and the recording has not.
func (r *recorder) showState(node int) {
	state := r.checker.State(node)
	r.showRole(node, state)
	r.showLog(node, r.withoutLacking(node, state.Last))
	if state.Role == rules.Leader {
		r.showMatch(node)
		r.showCommit(node, state.Commit)
	}
}

// noteLacking follows whether the node of the violation is without the entry that it is about.
func (r *recorder) noteLacking(e trace.Event) {
	v := r.Violation
	if v == nil || e.Node != v.Node || e.Seq < v.Seq {
		return
	}
	n := &r.nodes[v.Node]
	switch {
	case e.Seq == v.Seq && (v.Symptom == rules.RejectedHeldEntry || v.Symptom == rules.AcknowledgedMissingEntry):
		n.lacks = &v.Entries[0]
	case n.lacks == nil || e.Message == nil:
	case e.Kind == trace.Sent && e.Message.RPC.Kind == trace.Vote,
		e.Kind == trace.Delivered && e.Message.RPC.Kind == trace.Snapshot,
		e.Kind == trace.Delivered && e.Message.RPC.Log.Index < n.lacks.Index && e.Message.RPC.End().Index >= n.lacks.Index:
		n.lacks = nil
	}
}

// withoutLacking shortens a log to what the node can have.
func (r *recorder) withoutLacking(node int, last trace.Position) trace.Position {
	n := &r.nodes[node]
	if n.lacks == nil || last.Index < n.lacks.Index {
		return last
	}
	// A false acknowledgement adds nothing to what was shown before.
	if n.shown.Last.Index < n.lacks.Index {
		return n.shown.Last
	}
	index := n.lacks.Index - 1
	for _, e := range r.Violation.Evidence {
		if cut := r.Trace.Events[e.Seq]; cut.Kind == trace.Delivered && cut.Message.RPC.End().Index >= 0 {
			index = min(index, cut.Message.RPC.End().Index)
		}
	}
	return trace.Position{Index: index, Term: r.hindsight.TermAt(last, index)}
}

func (r *recorder) showRole(node int, now rules.State) {
	n := &r.nodes[node]
	before := n.shown
	if now.Role == before.Role && now.Term == before.Term && now.Vote == before.Vote && now.Leader == before.Leader {
		return
	}
	n.shown.Role, n.shown.Term, n.shown.Vote, n.shown.Leader = now.Role, now.Term, now.Vote, now.Leader
	// As on the page, a leader's indexes end with its role.
	n.shown.Commit, n.shown.match = 0, map[int]int{}
	r.add(node, r.describeRole(n.name, now), &sessionpb.RoleChanged{
		RegionId: regionID, Role: roles[now.Role], RoleBefore: roles[max(before.Role, rules.Follower)],
		Term: orZero(now.Term), TermBefore: orZero(before.Term), Vote: storeID(now.Vote), Leader: storeID(now.Leader),
	})
}

func (r *recorder) describeRole(name string, s rules.State) string {
	switch {
	case s.Role == rules.PreCandidate:
		return fmt.Sprintf("%v asks for pre-votes (inferred)", name)
	case s.Term == trace.None:
		return fmt.Sprintf("No message shows the term of %v", name)
	case s.Role == rules.Leader:
		return fmt.Sprintf("%v leads term %d (inferred)", name, s.Term)
	case s.Role == rules.Candidate:
		return fmt.Sprintf("%v is a candidate in term %d (inferred)", name, s.Term)
	case s.Leader != trace.None:
		return fmt.Sprintf("%v follows %v in term %d (inferred)", name, r.nodes[s.Leader].name, s.Term)
	case s.Vote != trace.None:
		return fmt.Sprintf("%v votes for %v in term %d (inferred)", name, r.nodes[s.Vote].name, s.Term)
	}
	return fmt.Sprintf("%v is in term %d (inferred)", name, s.Term)
}

// showLog lists the entries of a log from its end back to one that the recording has, or to one that no message shows.
func (r *recorder) showLog(node int, last trace.Position) {
	n := &r.nodes[node]
	before := n.shown.Last
	if last == before || last.Index < 0 {
		return
	}
	most := entriesMax
	if r.entries > entriesTotalMax {
		most = entriesMin
	}
	log := &sessionpb.PeerWrite{RegionId: regionID, FirstIndex: 1, LastIndex: uint64(last.Index)}
	for index := last.Index; index > 0; index-- {
		term := r.hindsight.TermAt(last, index)
		if term != trace.None && index >= n.shown.listedFrom && index <= before.Index && term == r.hindsight.TermAt(before, index) {
			log.FirstIndex = uint64(index + 1)
			break
		}
		if term == trace.None || len(log.Entries) == most {
			break
		}
		log.Entries = append(log.Entries, r.encodeEntry(trace.Position{Index: index, Term: term}))
	}
	slices.Reverse(log.Entries)
	r.entries += len(log.Entries)
	n.shown.Last = last
	if log.FirstIndex == 1 {
		n.shown.listedFrom = last.Index + 1 - len(log.Entries)
	}
	description := fmt.Sprintf("The log of %v reaches %s (inferred)", n.name, r.describeEntry(last))
	if last.Index == 0 {
		description = fmt.Sprintf("%v shows no entries (inferred)", n.name)
	}
	r.add(node, description, log)
}

// showRewritten shows that a node has sent an entry with another command than before. Otherwise, an index and a term stand for one entry.
func (r *recorder) showRewritten(node int, sent *trace.RPC) {
	n := &r.nodes[node]
	for i, entry := range sent.Entries {
		at, last := trace.Position{Index: sent.Log.Index + 1 + i, Term: entry.Term}, n.shown.Last
		isShown := sent.Log.Known() && at.Index >= max(n.shown.listedFrom, last.Index-entriesMax) && at.Index <= last.Index
		if first := r.hindsight.Command(at); !isShown || first == "" || entry.Command == "" || entry.Command == first {
			continue
		}
		log := &sessionpb.PeerWrite{RegionId: regionID, FirstIndex: uint64(at.Index), LastIndex: uint64(last.Index)}
		for index := at.Index; index <= last.Index; index++ {
			log.Entries = append(log.Entries, r.encodeEntry(trace.Position{Index: index, Term: r.hindsight.TermAt(last, index)}))
		}
		log.Entries[0].Text = printable(entry.Command, commandBytesMax)
		r.add(node, fmt.Sprintf("%v has changed %s (inferred)", n.name, r.describeEntry(at)), log)
		return
	}
}

func (r *recorder) encodeEntry(at trace.Position) *sessionpb.LogEntry {
	entry := &sessionpb.LogEntry{Index: uint64(at.Index), Term: orZero(at.Term), Text: printable(r.hindsight.Command(at), commandBytesMax)}
	if entry.Text != "" {
		entry.Type = sessionpb.EntryType_ENTRY_TYPE_COMMAND
	}
	return entry
}

func (r *recorder) showMatch(leader int) {
	n := &r.nodes[leader]
	for follower := range r.nodes {
		match := r.checker.Match(leader, follower)
		if follower == leader || match <= n.shown.match[follower] {
			continue
		}
		n.shown.match[follower] = match
		description := fmt.Sprintf("%v has heard %v acknowledge entry %d (inferred)", n.name, r.nodes[follower].name, match+r.EmptyIndex)
		r.add(leader, description, &sessionpb.ProgressChanged{
			RegionId: regionID, Progress: []*raftcmdpb.PeerProgress{{PeerId: storeID(follower), Match: uint64(match)}},
		})
	}
}

func (r *recorder) showCommit(leader, index int) {
	n := &r.nodes[leader]
	if index <= n.shown.Commit {
		return
	}
	r.add(leader, fmt.Sprintf("%v takes entries up to %d as committed (inferred)", n.name, index+r.EmptyIndex), &sessionpb.Committed{
		RegionId: regionID, Index: uint64(index), IndexBefore: uint64(n.shown.Commit),
	})
	n.shown.Commit = index
}
