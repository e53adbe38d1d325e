// Package testraft is a small Raft with variants and planted mistakes, on which `raftplay test` is tested. It is no part of the program.
//
// A Node exchanges typed messages, and a Program wraps it in Maelstrom's protocol. Neither has a clock or does I/O, so a seed repeats a
// run. Main runs a Program as a process.
package testraft

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

// Never is the Deadline of a node without a timer.
const Never = time.Duration(math.MaxInt64)

// Node is one server. After Step, Tick or Request, call Take and look at Deadline.
type Node struct {
	options  Options
	id, size int
	random   *rand.Rand
	lastID   int
	now      time.Duration
	disk     durable
	volatile
	// observer is nil outside a lab, and saved is then unused.
	observer func(trace.Event)
	saved    durable
	// handled, if set, is called after a thread has handled a message.
	handled func()
}

type durable struct {
	Term, Vote int
	// Snapshot is the data up to Base, which Log follows.
	Base     trace.Position
	Snapshot map[int]string
	Log      []Entry
}

type volatile struct {
	role   role
	leader int
	// timer is when to campaign, or for a leader when to send heartbeats.
	timer time.Duration
	// heard is when a leader last spoke, or may have before a restart. For a leader, it is when it was elected.
	heard time.Duration
	votes map[int]bool
	peers []peer
	// data has all entries up to commit applied.
	commit     int
	data       map[int]string
	proposed   map[Command]bool
	proposedAt map[int]Command
	reads      []read
	deadlocked bool
	// waiting is what threads have yet to handle or send, earliest first.
	waiting   []waiting
	messages  []Message
	responses []Response
}

type role uint8

const (
	follower role = iota
	preCandidate
	candidate
	leader
)

type waiting struct {
	until   time.Duration
	message Message
}

// New returns node id, counted from 0, of a cluster of size nodes, at the time 0. All nodes may have the same seed.
func New(id, size int, seed uint64, options Options) *Node {
	options.ElectionTimeout = cmp.Or(options.ElectionTimeout, 150*time.Millisecond)
	options.Heartbeat = cmp.Or(options.Heartbeat, options.ElectionTimeout/3)
	n := &Node{options: options, id: id, size: size, random: rand.New(rand.NewPCG(seed, uint64(id)+1)), disk: durable{Vote: trace.None}}
	n.Restart(0)
	return n
}

// Restart forgets all but the term, the vote, the log and the snapshot.
func (n *Node) Restart(now time.Duration) {
	applied := n.commit
	n.readDisk()
	n.now = now
	n.volatile = volatile{leader: trace.None, heard: now, proposed: map[Command]bool{}, proposedAt: map[int]Command{}}
	n.loadSnapshot()
	if n.tellRestarted(); n.makes(ResumesApplying) {
		n.commit = applied
	}
	n.resetTimer()
}

// Leader returns the leader that the node knows, or trace.None.
func (n *Node) Leader() int { return n.leader }

// Term returns the current term.
func (n *Node) Term() int { return n.disk.Term }

// Commit returns the commit index.
func (n *Node) Commit() int { return n.commit }

// Last returns the end of the log.
func (n *Node) Last() trace.Position { return n.position(n.disk.Base.Index + len(n.disk.Log)) }

// State is what a node truly has, with which tests compare what reports say about it.
type State struct {
	Term, Vote, Commit int
	Leads              bool
	// Log follows the snapshot, which ends at Base.
	Base trace.Position
	Log  []Entry
}

// State returns a copy.
func (n *Node) State() State {
	d := &n.disk
	return State{Term: d.Term, Vote: d.Vote, Commit: n.commit, Leads: n.role == leader, Base: d.Base, Log: slices.Clip(d.Log)}
}

// Take returns what the node has sent since the last call.
func (n *Node) Take() ([]Message, []Response) {
	messages, responses := n.messages, n.responses
	n.messages, n.responses = nil, nil
	return messages, responses
}

// Deadline returns when Tick is due next.
func (n *Node) Deadline() time.Duration {
	switch {
	case n.deadlocked:
		return Never
	case len(n.waiting) > 0:
		return min(n.timer, n.waiting[0].until)
	}
	return n.timer
}

// Tick does what is due, if anything.
func (n *Node) Tick(now time.Duration) {
	n.now = now
	for len(n.waiting) > 0 && n.waiting[0].until <= now {
		m := n.waiting[0].message
		n.waiting = n.waiting[1:]
		if m.To == n.id {
			n.handle(m)
		} else {
			n.messages = append(n.messages, m)
		}
		if n.handled != nil {
			n.handled()
		}
	}
	switch {
	case n.deadlocked || now < n.timer:
	case n.role == leader:
		n.heartbeat()
	case n.options.PreVote:
		n.campaign(preCandidate)
	default:
		n.campaign(candidate)
	}
}

// Step receives a message.
func (n *Node) Step(now time.Duration, m Message) {
	n.now = now
	if !n.leaveToThread(m) {
		n.handle(m)
	}
}

func (n *Node) send(m Message) {
	m.From, m.ID, m.Sender = n.id, n.newID(), n.State()
	if !n.leaveToThread(m) {
		n.messages = append(n.messages, m)
	}
}

func (n *Node) newID() int {
	n.lastID++
	return n.lastID
}

func (n *Node) leaveToThread(m Message) bool {
	if n.options.Threads == 0 {
		return false
	}
	until := n.now + n.upTo(n.options.Threads)
	i, _ := slices.BinarySearchFunc(n.waiting, until, func(w waiting, t time.Duration) int { return cmp.Compare(w.until, t) })
	n.waiting = slices.Insert(n.waiting, i, waiting{until, m})
	return true
}

func (n *Node) makes(mistake Mistake) bool { return n.options.Mistake == mistake }

func (n *Node) upTo(d time.Duration) time.Duration {
	return 1 + time.Duration(n.random.Int64N(int64(d)))
}

func (n *Node) resetTimer() {
	n.timer = n.now + n.options.ElectionTimeout + n.upTo(n.options.ElectionTimeout)
}

func (n *Node) handle(m Message) {
	reply := Message{Kind: replyKinds[m.Kind], To: m.From, InReplyTo: m.ID, Term: n.Term(), Asked: m.Term}
	hasLeader := n.role == leader || n.now < n.heard+n.options.ElectionTimeout
	sticks := m.Kind == trace.Vote && n.options.Reads == Lease && hasLeader
	keepsTerm := sticks || m.Kind == trace.Append && n.makes(KeepsOldTerm)
	if n.isNewTerm(m) && !keepsTerm && m.Kind != trace.PreVote && !(m.Kind == trace.PreVoteReply && m.OK) {
		staysLeader := n.role == leader && !m.IsRequest() && n.makes(KeepsLeading)
		n.adopt(m.Term)
		if staysLeader {
			n.role, n.timer = leader, n.now
		}
	}
	if n.role == candidate && m.Term == n.Term() && n.yieldsWrongly(m) {
		n.disk.Vote = trace.None
		n.save()
		n.follow(trace.None)
	}
	if n.role != leader && n.resetsWrongly(m) {
		n.resetTimer()
	}
	if !n.options.AnswersBeforeAdopting {
		reply.Term = n.Term()
	}
	switch {
	case n.deadlocked, sticks && !n.options.OwnTermAnswers:
		return
	case m.Kind == trace.PreVoteReply, m.Kind == trace.VoteReply:
		n.handleVoteReply(m)
		return
	case !m.IsRequest():
		n.handleAppendReply(m)
		return
	case sticks, m.Term < n.Term() && !n.makes(AcceptsOldTerm) && !(m.Kind == trace.Vote && n.makes(GrantsOldTerm)):
	case m.Kind == trace.PreVote:
		reply.OK = m.Term > n.Term() && !hasLeader && n.upToDate(m.Log)
		if reply.OK && !n.options.OwnTermAnswers {
			reply.Term = m.Term
		}
	case m.Kind == trace.Vote:
		reply.OK = (n.disk.Vote == trace.None || n.disk.Vote == m.From || n.makes(IgnoresVote)) && n.upToDate(m.Log)
		if reply.OK {
			n.disk.Vote = m.From
			n.save(UnsavedVote)
			n.follow(n.leader)
			n.resetTimer()
		}
	default:
		n.handleLeader(m, &reply)
		if n.options.SilentHeartbeats && reply.OK && m.Kind == trace.Append && len(m.Entries) == 0 && m.Stamp == 0 {
			return
		}
	}
	n.send(reply)
}

func (n *Node) isNewTerm(m Message) bool {
	switch {
	case n.makes(LowersTerm) && !m.IsRequest() && m.Asked > 0:
		return m.Term > m.Asked
	case n.makes(TakesAnyTerm) && m.Kind == trace.Append:
		return m.Term != n.Term()
	}
	return m.Term > n.Term()
}

func (n *Node) adopt(term int) {
	if n.disk.Term = term; !n.makes(KeepsVote) {
		n.disk.Vote = trace.None
	}
	n.save(UnsavedTerm)
	n.follow(trace.None)
}

func (n *Node) yieldsWrongly(m Message) bool {
	switch n.options.Mistake {
	case YieldsToRival:
		return m.Kind == trace.Vote
	case YieldsOnRefusal:
		return m.Kind == trace.VoteReply && !m.OK
	}
	return false
}

func (n *Node) resetsWrongly(m Message) bool {
	switch n.options.Mistake {
	case ResetsOnAnyVote:
		return m.Kind == trace.Vote
	case ResetsOnRefusal:
		return m.Kind == trace.Vote && m.Term >= n.Term()
	case ResetsOnAnyAppend:
		return m.Kind == trace.Append
	}
	return false
}

func (n *Node) follow(id int) {
	if n.role == leader && n.makes(DeadlocksOnStepDown) {
		n.deadlocked = true
	}
	if n.role == leader || n.timer == Never {
		n.resetTimer()
	}
	n.role, n.leader, n.reads = follower, id, nil
}

func (n *Node) upToDate(last trace.Position) bool {
	switch n.options.Mistake {
	case NoLogComparison:
		return true
	case ComparesIndexOnly:
		return last.Index >= n.Last().Index
	case ComparesTermOnly:
		return last.Term >= n.Last().Term
	case NeedsLongerLog:
		return n.Last().Behind(last)
	}
	return !last.Behind(n.Last())
}

// claimedLog returns the entry that a candidate calls its last.
func (n *Node) claimedLog() trace.Position {
	switch last := n.Last(); {
	case n.makes(OverstatesLog) && last.Index > 0:
		return trace.Position{Index: last.Index, Term: n.Term()}
	case n.makes(UnderstatesLog):
		return n.position(n.commit)
	default:
		return last
	}
}

func (n *Node) campaign(as role) {
	n.role, n.leader, n.votes = as, trace.None, map[int]bool{}
	n.resetTimer()
	if n.makes(NeverRetries) {
		n.timer = Never
	}
	request := Message{Kind: trace.PreVote, Term: n.Term() + 1, Log: n.claimedLog()}
	if as == candidate {
		request.Kind, n.disk.Term, n.disk.Vote = trace.Vote, request.Term, n.id
		if n.makes(ForgetsOwnVote) {
			n.disk.Vote = trace.None
		}
		n.save(UnsavedCampaign)
	}
	for request.To = range n.size {
		if request.To != n.id {
			n.send(request)
		}
	}
	n.countVote(n.id)
}

func (n *Node) handleVoteReply(m Message) {
	current := n.isCurrent(m) || n.makes(CountsLateVotes)
	if m.OK && (m.Kind == trace.PreVoteReply && n.role == preCandidate || m.Kind == trace.VoteReply && n.role == candidate && current) {
		n.countVote(m.From)
	}
}

// isCurrent reports whether a reply answers a request of the node's term.
func (n *Node) isCurrent(reply Message) bool {
	if n.options.AnswersBeforeAdopting {
		return reply.Asked == n.Term()
	}
	return reply.Term == n.Term()
}

func (n *Node) countVote(from int) {
	n.votes[from] = true
	switch {
	case len(n.votes) <= n.size/2:
	case n.role == preCandidate:
		n.campaign(candidate)
	default:
		n.lead()
	}
}

// handleLeader handles an append or a snapshot.
func (n *Node) handleLeader(m Message, reply *Message) {
	if n.follow(m.From); !n.makes(IgnoresHeartbeats) {
		n.resetTimer()
	}
	n.heard, reply.Stamp, reply.Log = n.now, m.Stamp, m.Log
	if n.makes(ClearsVote) {
		n.disk.Vote = trace.None
	} else if n.options.NotesLeaderAsVote {
		n.disk.Vote = m.From
		n.save(UnsavedTerm)
	}
	end := m.Log.Index + len(m.Entries)
	switch {
	case m.Kind == trace.Snapshot && (!n.has(m.Log) || n.makes(RestoresOldSnapshot) || n.makes(SnapshotClearsLog) && end >= n.commit):
		n.disk.Base, n.disk.Snapshot, n.disk.Log = m.Log, m.Data, nil
		n.save()
		if n.loadSnapshot(); !n.makes(WithholdsSnapshot) {
			n.tellApplied(trace.Restored, "")
		}
	case m.Kind == trace.Snapshot:
		n.commitUpTo(end)
	case n.options.RejectsCompacted && m.Log.Index < n.disk.Base.Index, n.options.RejectsOvertaken && n.Last().Term == m.Term && end < n.Last().Index:
		return
	case len(m.Entries) == 0 && n.makes(AcceptsHeartbeats):
	case n.has(m.Log), len(m.Entries) == 0 && n.makes(UncheckedHeartbeats):
		if n.makes(AlwaysTruncates) {
			n.truncateAfter(m.Log.Index)
		}
		for i, entry := range m.Entries {
			n.store(m.Log.Index+1+i, entry)
		}
		if len(m.Entries) > 0 || n.makes(AlwaysTruncates) {
			n.save(UnsavedEntries)
		}
		n.followCommit(m.Commit, end)
	default:
		if n.options.FastBackup {
			reply.Hint = min(m.Log.Index, n.Last().Index+1)
			for reply.Hint > n.disk.Base.Index+1 && n.position(reply.Hint-1).Term == n.position(m.Log.Index).Term {
				reply.Hint--
			}
		}
		return
	}
	reply.OK, reply.Match = true, end
}

func (n *Node) store(index int, entry Entry) {
	switch held := n.has(trace.Position{Index: index, Term: entry.Term}); {
	case held && n.makes(StoresTwice):
		n.disk.Log = append(n.disk.Log, entry)
	case held, index <= n.Last().Index && n.makes(KeepsConflicts):
	default:
		n.truncateAfter(index - 1)
		n.disk.Log = append(n.disk.Log, entry)
	}
}

// followCommit takes the commit index of an append that has checked the log up to end.
func (n *Node) followCommit(commit, end int) {
	switch n.options.Mistake {
	case AppliesOnReceipt:
		commit = end
	case TrustsCommit:
		end = commit
	case AppliesTwice:
		n.commit = max(n.disk.Base.Index, min(n.commit, commit))
	}
	n.commitUpTo(min(commit, end))
}

// position returns an entry's position, whose term is trace.None outside the log.
func (n *Node) position(index int) trace.Position {
	switch i := index - n.disk.Base.Index; {
	case i == 0:
		return n.disk.Base
	case i > 0 && i <= len(n.disk.Log):
		return trace.Position{Index: index, Term: n.disk.Log[i-1].Term}
	}
	return trace.Position{Index: index, Term: trace.None}
}

// has reports whether the node has a leader's entry. Those in the snapshot are committed, and so the same as any leader's.
func (n *Node) has(p trace.Position) bool {
	return p.Index <= n.disk.Base.Index || n.position(p.Index) == p
}

// truncateAfter keeps later entries from overwriting those that a State still has.
func (n *Node) truncateAfter(index int) {
	if kept := max(0, index-n.disk.Base.Index); kept < len(n.disk.Log) {
		n.disk.Log = slices.Clip(n.disk.Log[:kept])
	}
}

func (n *Node) loadSnapshot() {
	n.commit, n.data = n.disk.Base.Index, map[int]string{}
	maps.Copy(n.data, n.disk.Snapshot)
}

func (n *Node) execute(c Command) Response {
	if n.role != leader && n.makes(AppliesAsLeader) {
		return Response{Command: c, Result: trace.Indefinite}
	}
	if n.makes(MissesZero) && n.data[c.Key] == "0" {
		delete(n.data, c.Key)
	}
	return c.applyTo(n.data)
}

func (n *Node) commitUpTo(index int) {
	for n.commit < min(index, n.Last().Index) {
		n.commit++
		applied := n.commit - n.disk.Base.Index
		command := n.disk.Log[applied-1].Command
		n.tellCommand(command)
		response := n.execute(command)
		if waiting, found := n.proposedAt[n.commit]; found && n.makes(AnswersByIndex) {
			command, response.Command = waiting, waiting
			response.Value = cmp.Or(response.Value, "0")
		}
		if n.proposed[command] {
			delete(n.proposed, command)
			if !n.makes(NeverAnswers) {
				n.responses = append(n.responses, response)
			}
			if n.makes(ExecutesTwice) {
				n.responses = append(n.responses, n.execute(command))
			}
		}
		if applied == n.options.SnapshotEvery {
			n.tellApplied(trace.Compacted, "")
			base := n.position(n.commit)
			n.disk.Base, n.disk.Snapshot, n.disk.Log = base, maps.Clone(n.data), n.disk.Log[applied:]
			n.save()
		}
	}
}
