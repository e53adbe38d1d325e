package testraft

import (
	"maps"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// Habits are ways in which correct solutions of a lab differ.
type Habits struct {
	// HidesNoOps numbers the commands for the service without the no-ops.
	HidesNoOps bool
	// RepeatsSnapshot gives the service the saved snapshot after a restart.
	RepeatsSnapshot bool
	// RejectsCompacted rejects an append that begins inside the snapshot, and RejectsOvertaken one that ends before an earlier one.
	RejectsCompacted, RejectsOvertaken bool
}

// The mistakes that only a lab shows, or shows reliably.
const (
	UnsavedTerm         Mistake = "unsaved-term"
	UnsavedVote         Mistake = "unsaved-vote"
	UnsavedCampaign     Mistake = "unsaved-campaign"
	UnsavedEntries      Mistake = "unsaved-entries"
	UnsavedProposal     Mistake = "unsaved-proposal"
	ForgetsTerm         Mistake = "forgets-term" // in a restart, like the next three
	ForgetsVote         Mistake = "forgets-vote"
	ForgetsLog          Mistake = "forgets-log"
	ForgetsSnapshot     Mistake = "forgets-snapshot"
	LowersTerm          Mistake = "lowers-term" // compares a reply's term with its request's, and so also clears its vote
	RestoresOldSnapshot Mistake = "restores-old-snapshot"
	SnapshotClearsLog   Mistake = "snapshot-clears-log"
	WithholdsSnapshot   Mistake = "withholds-snapshot" // from the service
	AppliesTwice        Mistake = "applies-twice"      // takes a new leader's lower commit index
	ResumesApplying     Mistake = "resumes-applying"   // where it was before a restart
	AppliesOnReceipt    Mistake = "applies-on-receipt"
	AppliesOnProposal   Mistake = "applies-on-proposal"
	TrustsCommit        Mistake = "trusts-commit"      // beyond the entries that the append has checked
	AppliesLastEntry    Mistake = "applies-last-entry" // of the log, whatever the index
	NeverApplies        Mistake = "never-applies"      // breaks no rule
)

var breaksInLab = map[Mistake][]string{
	UnsavedTerm:         {"persist-before-reply"},
	UnsavedVote:         {"persist-before-reply"},
	UnsavedCampaign:     {"persist-before-reply"},
	UnsavedEntries:      {"persist-before-reply"},
	UnsavedProposal:     {"persist-before-reply"},
	ForgetsTerm:         {"survive-restart"},
	ForgetsVote:         {"survive-restart"},
	ForgetsLog:          {"survive-restart"},
	ForgetsSnapshot:     {"survive-restart"},
	LowersTerm:          {"term-never-decreases", "reject-old-term", "one-vote-per-term"},
	RestoresOldSnapshot: {"snapshot-moves-forward"},
	SnapshotClearsLog:   {"snapshot-moves-forward"},
	WithholdsSnapshot:   {"apply-in-order"},
	AppliesTwice:        {"apply-in-order"},
	ResumesApplying:     {"apply-in-order"},
	AppliesOnReceipt:    {"apply-only-committed"},
	AppliesOnProposal:   {"commit-needs-majority"},
	TrustsCommit:        {"apply-only-committed"},
	AppliesLastEntry:    {"state-machine-safety"},
}

// LabMistakes lists them.
var LabMistakes = slices.Sorted(maps.Keys(breaksInLab))

// hiddenKey is where the data has a byte for each hidden no-op, so that snapshots carry their number.
const hiddenKey = -1

// Observe passes on the events that a lab has beside messages. From then on, only what the node has saved survives a restart.
func (n *Node) Observe(observer func(trace.Event)) { n.observer, n.saved = observer, n.disk }

// Report tells the observer the term, and whether the node leads.
func (n *Node) Report() {
	n.tell(trace.Reported, trace.Item{Index: trace.None, Term: n.Term(), Leads: n.role == leader})
}

func (n *Node) tell(kind trace.EventKind, item trace.Item) {
	if n.observer != nil {
		n.observer(trace.Event{Kind: kind, Node: n.id, Item: new(item)})
	}
}

// tellApplied tells how far the data is.
func (n *Node) tellApplied(kind trace.EventKind, command string) {
	n.tell(kind, trace.Item{Index: n.commit - len(n.data[hiddenKey]), Term: trace.None, Command: command})
}

func (n *Node) hides(c Command) bool { return n.options.HidesNoOps && c == Command{} }

func (n *Node) tellCommand(c Command) {
	switch {
	case n.observer == nil, n.makes(NeverApplies):
	case n.hides(c):
		n.data[hiddenKey] += "."
	case n.makes(AppliesLastEntry):
		n.tellApplied(trace.Applied, n.disk.Log[len(n.disk.Log)-1].Command.String())
	default:
		n.tellApplied(trace.Applied, c.String())
	}
}

func (n *Node) tellProposed(c Command) {
	if n.observer == nil {
		return
	}
	index := n.Last().Index - len(n.disk.Snapshot[hiddenKey])
	for _, e := range n.disk.Log {
		if n.hides(e.Command) {
			index--
		}
	}
	n.tell(trace.Proposed, trace.Item{Index: index, Term: n.Term(), Command: c.String(), Unsaved: n.makes(UnsavedProposal)})
}

// save writes the disk if it has changed, unless the node makes one of these mistakes.
func (n *Node) save(unless ...Mistake) {
	d, s := n.disk, n.saved
	if n.observer == nil || slices.Contains(unless, n.options.Mistake) || d.Term == s.Term && d.Vote == s.Vote && d.Base == s.Base && slices.Equal(d.Log, s.Log) {
		return
	}
	n.tell(trace.Saved, trace.Item{Numbers: []int{d.Term, d.Vote, d.Base.Index}})
	n.saved, n.saved.Log = d, append(s.Log[:0], d.Log...)
}

// readDisk begins a restart.
func (n *Node) readDisk() {
	if n.observer != nil {
		n.disk, n.disk.Log = n.saved, slices.Clone(n.saved.Log)
	}
	switch n.options.Mistake {
	case PersistsNothing:
		n.disk = durable{Vote: trace.None}
	case ForgetsTerm:
		n.disk.Term = 0
	case ForgetsVote:
		n.disk.Vote = trace.None
	case ForgetsLog:
		n.disk.Log = nil
	}
}

func (n *Node) tellRestarted() {
	if n.makes(ForgetsSnapshot) {
		n.tell(trace.Restarted, trace.Item{})
	} else if n.tellApplied(trace.Restarted, ""); n.options.RepeatsSnapshot {
		n.tellApplied(trace.Restored, "")
	}
}
