package tester

import (
	"slices"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// slowAcknowledgements catches a leader that takes the match index from its own log.
func (n *nemesis) slowAcknowledgements(c cast) {
	net := n.network
	net.hold = isAppendReply
	n.extendLog(c.leader, 1)
	sent := n.state(c.leader).Last.Index
	net.drop = func(m *trace.Message) bool { return isCampaign(m) || isAppend(m) && m.RPC.End().Index > sent }
	n.sleep(n.moment())
	n.request(c.leader, trace.Write, c.key)
	n.sleep(n.moment())
	net.hold = nil
	net.release(anyMessage, false)
	n.awaitReaction(c.leader)
}

// overtake catches a follower that always truncates. The leader does not hear of it, so the loss shows in the next reply or campaign.
func (n *nemesis) overtake(c cast) {
	net := n.network
	net.hold = func(m *trace.Message) bool {
		return len(m.RPC.Entries) > 0 && !slices.ContainsFunc(net.held, func(p packet) bool { return p.To == m.To })
	}
	n.extendLog(c.leader, 1)
	n.sleep(n.moment())
	n.extendLog(c.leader, 1)
	n.awaitCopies(c.leader, c.followers...)
	n.sleep(n.moment())
	net.hold, net.drop = nil, func(m *trace.Message) bool { return isAppendReply(m) || len(m.RPC.Entries) > 0 }
	net.release(anyMessage, false)
	n.awaitReaction(c.leader)
	net.drop = func(m *trace.Message) bool { return isAppendReply(m) || isAppend(m) }
	n.awaitSent(4, isVote)
}

// figure8 catches a leader that commits an old entry by counting. The heir has entries that its voters lack, so no other node can win.
func (n *nemesis) figure8(c cast) {
	net, heir, voters := n.network, c.followers[0], c.followers[1:n.majority()]
	// After a no-op, old entries arrive alone only if they fill an append.
	entries := 2
	if !n.analysis.checker.Arose(rules.Figure8) {
		entries = [...]int{4, 20, 70}[c.round%3]
	}
	if n.majority() > 2 {
		net.connectOnly(c.leader, heir)
		n.extendLog(c.leader, entries)
		n.awaitCopies(c.leader, heir)
	} else {
		// Two nodes are a majority, so the leader is its own heir, after another has won a term and reached nobody.
		net.split(c.leader)
		n.extendLog(c.leader, entries)
		heir, voters = c.leader, without(c.followers, n.awaitLeader(c.followers, c.term))
	}
	net.connectOnly(with(voters, heir)...)
	net.drop = func(m *trace.Message) bool {
		return len(m.RPC.Entries) > 0 && m.RPC.Term > c.term && m.RPC.End().Term == m.RPC.Term && m.RPC.Log.Index <= n.state(m.To).Last.Index
	}
	if n.awaitLeader([]int{heir}, c.term) == none {
		return
	}
	// The heir may go back by one entry for each heartbeat.
	for lowest := n.state(heir).Last.Index + 1; ; {
		m := n.awaitSent(1, func(m *trace.Message) bool {
			return isAppend(m) && m.From == heir && m.RPC.Log.Known() && m.RPC.Log.Index < lowest
		})
		if m == nil {
			break
		}
		lowest = m.RPC.Log.Index
	}
	n.awaitReaction(heir)
	n.growBeforeReplies(heir)
}

// freshLeader catches a new leader that reads before it knows what is committed, or takes a follower's stale entries for copies of its own.
func (n *nemesis) freshLeader(c cast) {
	net, rest, committed := n.network, c.followers[:n.majority()], n.state(c.leader).Last.Index
	net.drop = func(m *trace.Message) bool {
		return c.fromLeader(m) && m.RPC.Commit > committed && slices.Contains(rest, m.To)
	}
	write := n.request(c.leader, trace.Write, c.key)
	n.await(n.timeout(), func() bool { return write == nil || write.ended })
	net.split(rest...)
	n.extendLog(c.leader, 3)
	net.drop = func(m *trace.Message) bool { return len(m.RPC.Entries) > 0 && m.RPC.Term > c.term }
	leader := n.awaitLeader(rest, c.term)
	if leader == none {
		return
	}
	net.split()
	n.request(leader, trace.Read, c.key)
	n.growBeforeReplies(leader)
}

// growBeforeReplies lets the replies to a leader's next append arrive after a write, so that it counts copies with a new entry in its log.
func (n *nemesis) growBeforeReplies(leader int) {
	if n.config.Faults&Delay == 0 {
		return
	}
	n.network.hold = isAppendReply
	n.awaitSent(1, func(m *trace.Message) bool { return isAppendReply(m) && m.To == leader })
	n.request(leader, trace.Write, n.clients.key())
	n.sleep(n.moment())
	n.network.hold = nil
	n.network.release(anyMessage, false)
	n.awaitReaction(leader)
}

// lateAcknowledgements catches a leader that counts replies or match indexes of its earlier term, for entries that were replaced in between.
func (n *nemesis) lateAcknowledgements(c cast) {
	net, late, rest := n.network, c.followers[0], c.followers[1:]
	net.split(rest...)
	n.extendLog(c.leader, 4)
	n.sleep(n.moment())
	net.hold = func(m *trace.Message) bool { return isAppendReply(m) && m.From == late && m.To == c.leader }
	n.request(c.leader, trace.Write, c.key)
	second := n.awaitLeader(rest, c.term)
	if second == none {
		return
	}
	acknowledged := n.state(c.leader).Last.Index
	// Only the first leader gets the second one's entry, so it wins again.
	net.connectOnly(second, c.leader)
	n.extendLog(second, 1)
	n.awaitCopies(second, c.leader)
	voters := without(rest, second)[:n.majority()-1]
	net.connectOnly(with(voters, c.leader)...)
	if n.awaitLeader([]int{c.leader}, c.term) == none {
		return
	}
	// It is one copy short of a majority.
	few := with(voters[1:], c.leader)
	net.cutLinks(func(from, to int) bool {
		return !slices.Contains(few, to) || !slices.Contains(few, from) && from != late
	})
	net.hold, net.drop = nil, isCampaign
	n.extendLog(c.leader, max(1, acknowledged-n.state(c.leader).Last.Index))
	n.awaitCopies(c.leader, voters[1:]...)
	n.awaitReaction(c.leader)
	net.release(anyMessage, false)
	n.awaitReaction(c.leader)
}
