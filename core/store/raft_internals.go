package store

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"unsafe"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/quorum"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// raftNode is raft's RawNode, with the few things that the store needs and RawNode does not offer. They are in private fields of
// raft, and this file has all access to those. Each method says why it exists.
//
// A program that imports this package can select another version of raft, in which a field is gone or means something else. So Open
// tests each of them first; see raft_assumptions.go. docs/decisions/election-timer.md has the alternatives.
type raftNode struct {
	*raft.RawNode
	storage raft.Storage
	private privateFields
	// stepping is the message of another peer that raft is handling, or nil. Raft does not tell its storage on whose behalf it calls.
	stepping *raftpb.Message
}

// privateFields points into one RawNode.
type privateFields struct {
	term, vote, lead        *uint64
	role                    *raft.StateType
	elapsed, timeout        *int
	tracker                 *tracker.ProgressTracker
	committed               *uint64
	unstable                *[]*raftpb.Entry
	unstableSnapshot        **raftpb.Snapshot
	applying, applyingBytes *uint64
	stepsOnAdvance          *[]*raftpb.Message
}

func newRaftNode(cfg *raft.Config) (raftNode, error) {
	rn, err := raft.NewRawNode(cfg)
	if err != nil {
		return raftNode{}, err
	}
	private, err := findPrivateFields(rn)
	return raftNode{RawNode: rn, storage: cfg.Storage, private: private}, err
}

func findPrivateFields(rn *raft.RawNode) (f privateFields, err error) {
	node := reflect.ValueOf(rn)
	err = errors.Join(
		point(&f.term, node, "raft", "Term"),
		point(&f.vote, node, "raft", "Vote"),
		point(&f.lead, node, "raft", "lead"),
		point(&f.role, node, "raft", "state"),
		point(&f.elapsed, node, "raft", "electionElapsed"),
		point(&f.timeout, node, "raft", "randomizedElectionTimeout"),
		point(&f.tracker, node, "raft", "trk"),
		point(&f.committed, node, "raft", "raftLog", "committed"),
		point(&f.unstable, node, "raft", "raftLog", "unstable", "entries"),
		point(&f.unstableSnapshot, node, "raft", "raftLog", "unstable", "snapshot"),
		point(&f.applying, node, "raft", "raftLog", "applying"),
		point(&f.applyingBytes, node, "raft", "raftLog", "applyingEntsSize"),
		point(&f.stepsOnAdvance, node, "stepsOnAdvance"),
	)
	return f, err
}

// point sets a pointer to the field at the end of a path.
func point[T any](pointer **T, from reflect.Value, path ...string) error {
	address, err := addressOf(reflect.TypeFor[T](), from, path)
	*pointer = (*T)(address)
	return err
}

func addressOf(want reflect.Type, field reflect.Value, path []string) (unsafe.Pointer, error) {
	for _, name := range path {
		owner := reflect.Indirect(field)
		field = reflect.Value{}
		if owner.Kind() == reflect.Struct {
			field = owner.FieldByName(name)
		}
	}
	// Some of raft's numbers have unexported types.
	if field.Kind() != want.Kind() || !field.Type().ConvertibleTo(want) {
		return nil, fmt.Errorf("raft's field %s is missing or not of type %s", path[len(path)-1], want)
	}
	return unsafe.Pointer(field.UnsafeAddr()), nil
}

// stepFromPeer is Step for a message of another peer.
func (n *raftNode) stepFromPeer(m *raftpb.Message) error {
	n.stepping = m
	err := n.Step(m)
	n.stepping = nil
	return err
}

// transferee returns the peer to which a transfer of the leadership is in progress, or 0.
func (n *raftNode) transferee() uint64 { return n.BasicStatus().LeadTransferee }

// Raft's Status has what the following methods read. But it allocates copies, and the store asks after every message.

func (n *raftNode) electionState() electionState {
	return electionState{term: *n.private.term, role: *n.private.role, vote: *n.private.vote, lead: *n.private.lead}
}

func (n *raftNode) commitIndex() uint64 { return *n.private.committed }

// progress returns a copy of what a leader knows about a member's log.
func (n *raftNode) progress(id uint64) (progress tracker.Progress, isMember bool) {
	if tracked := n.private.tracker.Progress[id]; tracked != nil {
		return *tracked, true
	}
	return tracker.Progress{}, false
}

// isSingleton reports whether raft needs no other peer for a quorum.
func (n *raftNode) isSingleton() bool { return n.private.tracker.IsSingleton() }

// reachedByQuorum returns the highest number that a quorum of the voters has reached.
func (n *raftNode) reachedByQuorum(numbers quorum.AckedIndexer) uint64 {
	return uint64(n.private.tracker.Voters.CommittedIndex(numbers))
}

// The election timer. Raft draws its timeouts from crypto/rand, and shows neither them nor the time that has passed. But a simulated
// run must repeat, viewers see the timer, and a promise must hold back the tick at which it fires.

func (n *raftNode) electionTimer() ElectionTimer {
	return ElectionTimer{Elapsed: *n.private.elapsed, Timeout: *n.private.timeout}
}

func (n *raftNode) setElectionTimeout(ticks int) { *n.private.timeout = ticks }

func (n *raftNode) setElectionElapsed(ticks int) { *n.private.elapsed = ticks }

// Raft's own log. It differs from the stored one by what has arrived since the last Ready, which may have replaced entries, or with a
// snapshot all of them. Suppose that the stored entry 7 is of term 2, and an append has just replaced it by one of term 3. A notice
// that entry 7 of term 2 is committed must not match. So whatever decides in raft's place asks these methods, and not raftLog.

// entryID identifies an entry, and by log matching all entries before it.
type entryID struct{ index, term uint64 }

// unstableSnapshot returns where the snapshot ends that raft has taken since the last Advance, or zero.
func (n *raftNode) unstableSnapshot() entryID {
	meta := (*n.private.unstableSnapshot).GetMetadata()
	return entryID{meta.GetIndex(), meta.GetTerm()}
}

func (n *raftNode) lastIndex() uint64 {
	if unstable := *n.private.unstable; len(unstable) > 0 {
		return unstable[len(unstable)-1].GetIndex()
	}
	stored, _ := n.storage.LastIndex()
	return cmp.Or(n.unstableSnapshot().index, stored)
}

func (n *raftNode) lastEntry() entryID {
	index := n.lastIndex()
	term, _ := n.termAt(index)
	return entryID{index, term}
}

func (n *raftNode) termAt(index uint64) (term uint64, has bool) {
	unstable, snapshot := *n.private.unstable, n.unstableSnapshot()
	switch {
	case index > n.lastIndex() || index < snapshot.index:
		return 0, false
	case len(unstable) > 0 && index >= unstable[0].GetIndex():
		return unstable[index-unstable[0].GetIndex()].GetTerm(), true
	case snapshot.index > 0:
		return snapshot.term, true
	}
	term, err := n.storage.Term(index)
	return term, err == nil
}

func (n *raftNode) hasEntry(e entryID) bool {
	term, has := n.termAt(e.index)
	return has && term == e.term
}

// commitTo raises the commit index. The caller must know that raft's entry at this index is committed.
//
// Raft takes a commit index only from the leader of its term. But a region can be unable to elect one until a peer applies an entry
// that another store knows to be committed; see admin_history.go. A faked heartbeat would do for a follower, except that it also
// restarts the election timer and makes raft forget the real leader. A leader would ignore it.
func (n *raftNode) commitTo(index uint64) { *n.private.committed = max(*n.private.committed, index) }

// takeBackAfter makes it as if the committed entries of the outstanding Ready had ended at an index. Raft returns the others again.
//
// RawNode.Advance counts all entries of a Ready as applied, and the store sometimes stops earlier to keep its batch small. If raft
// counted the rest, it could campaign or accept a membership change while one of them is another such change.
func (n *raftNode) takeBackAfter(index uint64) {
	if index >= *n.private.applying {
		return
	}
	for _, m := range *n.private.stepsOnAdvance {
		if m.GetType() == raftpb.MsgStorageApplyResp {
			m.Entries = m.Entries[:index+1-m.Entries[0].GetIndex()]
			if len(m.Entries) == 0 { // Raft may return no more entries until it is told that one was applied, even if it knows that.
				m.Entries = []*raftpb.Entry{{Index: new(index)}}
			}
		}
	}
	*n.private.applying = index
	*n.private.applyingBytes = 0
}

// forgetAcknowledgements makes a leader look for the end of a member's log again, from the index before next.
//
// Within a term, raft never takes back an acknowledgement. It would send nothing that a member with an empty disk could use.
func (n *raftNode) forgetAcknowledgements(id, next uint64) {
	progress := n.private.tracker.Progress[id]
	progress.Match, progress.RecentActive = 0, true
	progress.BecomeProbe()
	progress.Next = next
}

// The remaining methods break raft on purpose. Only changed_rules.go calls them.

func (n *raftNode) forgetVote() { *n.private.vote = raft.None }

func (n *raftNode) forgetLead() { *n.private.lead = raft.None }

// commitAnyTerm commits what a quorum has, without looking at its term.
func (n *raftNode) commitAnyTerm() { n.commitTo(n.private.tracker.Committed()) }

func (n *raftNode) setNextIndex(id, next uint64) { n.private.tracker.Progress[id].Next = next }

func (n *raftNode) setRecentActive(id uint64, is bool) {
	n.private.tracker.Progress[id].RecentActive = is
}

// voters returns the incoming and the outgoing voters. Read only.
func (n *raftNode) voters() quorum.JointConfig { return n.private.tracker.Voters }

func (n *raftNode) setIncomingVoters(voters quorum.MajorityConfig) {
	n.private.tracker.Voters[0] = voters
}
