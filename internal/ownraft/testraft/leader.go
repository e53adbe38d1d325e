package testraft

import (
	"cmp"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

// unansweredMax is the number of appends after which a silent follower gets only heartbeats.
const unansweredMax = 8

// peer is what a leader knows of a node.
type peer struct {
	next, match int
	// sent is where the latest append has ended.
	sent       int
	unanswered int
	// stamp is the latest that the node has returned.
	stamp time.Duration
}

// read waits until a majority has answered something that was sent after it.
type read struct {
	command Command
	at      time.Duration
}

// Request receives a client's command.
func (n *Node) Request(now time.Duration, c Command) {
	n.now = now
	// Until a leader has committed in its term, its data may be outdated.
	besideLog := c.Function == trace.Read && n.position(n.commit).Term == n.Term() && n.size > 1
	switch {
	case n.deadlocked:
	case n.role != leader:
		n.responses = append(n.responses, Response{Command: c, Result: trace.Failed})
	case c.Function == trace.Read && n.makes(ReadsFromMemory),
		besideLog && n.options.Reads == Lease && now < n.confirmed()+n.options.ElectionTimeout*9/10:
		n.responses = append(n.responses, c.applyTo(n.data))
	case besideLog && n.options.Reads == ReadIndex:
		n.reads = append(n.reads, read{c, now})
		if !n.options.TimerOnly {
			n.timer = min(n.timer, now+time.Millisecond)
		}
	default:
		n.propose(c)
	}
}

func (n *Node) propose(c Command) {
	if last := n.Last(); n.makes(RewritesEntry) && last.Index > n.commit && last.Term == n.Term() {
		n.truncateAfter(last.Index - 1)
	}
	if n.makes(RefusesButProposes) && n.Last().Index > n.commit {
		n.responses = append(n.responses, Response{Command: c, Result: trace.Failed})
	}
	n.proposed[c] = true
	n.disk.Log = append(n.disk.Log, Entry{n.Term(), c})
	n.proposedAt[n.Last().Index] = c
	n.save(UnsavedProposal)
	if n.tellProposed(c); n.makes(AppliesOnProposal) {
		n.commitUpTo(n.Last().Index)
	}
	for to, p := range n.peers {
		if to != n.id && !n.options.TimerOnly && p.unanswered < unansweredMax {
			n.replicate(to)
		}
	}
	n.advanceCommit()
}

func (n *Node) lead() {
	n.role, n.leader, n.heard = leader, n.id, n.now
	before := n.peers
	if n.peers = slices.Repeat([]peer{{next: n.Last().Index + 1}}, n.size); n.makes(KeepsMatch) {
		for i, p := range before {
			n.peers[i].match = p.match
		}
	}
	if n.options.NoOp {
		n.disk.Log = append(n.disk.Log, Entry{Term: n.Term()})
		n.save()
	}
	n.heartbeat()
}

func (n *Node) heartbeat() {
	if n.options.Reads == Lease && n.now > max(n.heard, n.confirmed())+2*n.options.ElectionTimeout {
		n.follow(trace.None)
		return
	}
	n.timer = n.now + n.options.Heartbeat
	for to := range n.peers {
		if to != n.id {
			n.peers[to].sent = 0
			n.replicate(to)
		}
	}
}

func (n *Node) replicate(to int) {
	p := &n.peers[to]
	previous := p.next - 1
	if n.options.Pipeline && previous == p.match {
		previous = max(previous, p.sent)
	}
	previous = min(previous, n.Last().Index)
	m := Message{Kind: trace.Snapshot, To: to, Term: n.Term(), Log: n.disk.Base, Data: n.disk.Snapshot}
	if previous >= n.disk.Base.Index {
		entries := n.disk.Log[previous-n.disk.Base.Index:]
		entries = entries[:min(len(entries), cmp.Or(n.options.BatchMax, len(entries)))]
		if n.makes(NeverReplicates) {
			entries = nil
		}
		m = Message{Kind: trace.Append, To: to, Term: n.Term(), Log: n.position(previous), Entries: slices.Clone(entries), Commit: n.commit}
		if n.makes(MisnamesPrevious) && previous > 0 {
			m.Log.Term = n.Term()
		}
	}
	if n.options.Reads != ThroughLog {
		m.Stamp = n.now
	}
	if p.sent = m.Log.Index + len(m.Entries); p.sent > previous {
		p.unanswered++
	}
	n.send(m)
}

func (n *Node) handleAppendReply(m Message) {
	if n.role != leader || !n.isCurrent(m) && !n.makes(CountsLateAcks) {
		return
	}
	p := &n.peers[m.From]
	before := p.next
	p.unanswered, p.stamp = 0, max(p.stamp, m.Stamp)
	if m.OK {
		if n.makes(MatchFromOwnLog) {
			m.Match = n.Last().Index
		}
		p.match = max(p.match, m.Match)
		p.next = max(p.next, m.Match+1)
		n.advanceCommit()
	} else {
		p.next, p.sent = max(1, min(p.next, cmp.Or(m.Hint, p.next-1))), 0
	}
	if p.next != before && max(p.sent, p.next-1) < n.Last().Index && !n.options.TimerOnly {
		n.replicate(m.From)
	}
	for len(n.reads) > 0 && n.reads[0].at < n.confirmed() {
		n.responses = append(n.responses, n.reads[0].command.applyTo(n.data))
		n.reads = n.reads[1:]
	}
}

func (n *Node) advanceCommit() {
	n.peers[n.id].match = n.Last().Index
	index := min(n.Last().Index, ofMajority(n.peers, func(p peer) int { return p.match }))
	if n.makes(NeedsAllCopies) {
		index = slices.MinFunc(n.peers, func(a, b peer) int { return a.match - b.match }).match
	}
	if (n.position(index).Term == n.Term() || n.makes(CommitsOldTerm)) && !n.makes(NeverCommits) {
		n.commitUpTo(index)
	}
}

// confirmed returns the latest time after which a majority is known to have followed.
func (n *Node) confirmed() time.Duration {
	n.peers[n.id].stamp = n.now
	return ofMajority(n.peers, func(p peer) time.Duration { return p.stamp })
}

// ofMajority returns the highest value that a majority has reached.
func ofMajority[T cmp.Ordered](peers []peer, value func(peer) T) T {
	values := make([]T, len(peers))
	for i, p := range peers {
		values[i] = value(p)
	}
	slices.Sort(values)
	return values[(len(values)-1)/2]
}
