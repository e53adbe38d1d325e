package tester

import (
	"cmp"
	"slices"
	"strconv"

	"raftplay/internal/ownraft/trace"
)

// twoCandidates catches a node that ignores its vote, or clears it when it hears from the winner.
func (n *nemesis) twoCandidates(c cast) {
	n.network.drop = c.fromLeader
	first, second := n.awaitRivals()
	if second == nil {
		return
	}
	n.letAsk(first, without(n.all, second.From)...)
	n.awaitSent(1, func(m *trace.Message) bool { return isVoteReply(m) && m.From == c.leader })
	n.letAsk(second, c.leader)
	n.awaitReaction(first.From)
	n.sleep(n.moment())
	n.letAsk(first, n.all...)
	n.letAsk(second, n.all...)
	n.sleep(n.moment())
}

// restartVoters catches a node that does not save its vote.
func (n *nemesis) restartVoters(c cast) {
	n.kill(c.leader)
	n.network.hold = isCampaign
	n.restartAll()
	first, second := n.awaitRivals()
	if second == nil {
		return
	}
	voters := without(n.all, first.From, second.From)
	n.network.hold = func(m *trace.Message) bool { return isVote(m) || isVoteReply(m) }
	n.letAsk(first, voters...)
	if grant := n.awaitSent(1, isGrant); grant != nil && !n.over() {
		n.kill(grant.From)
		n.restartAll()
		n.letAsk(second, grant.From)
		n.sleep(n.moment())
	}
}

// awaitRivals holds requests for votes until two nodes campaign in one term, and returns a request of each, or nil.
func (n *nemesis) awaitRivals() (first, second *trace.Message) {
	net := n.network
	net.hold = isCampaign
	find := func() bool {
		for i, a := range slices.Backward(net.held) {
			for _, b := range net.held[i:] {
				if a.From != b.From && a.RPC.Kind == b.RPC.Kind && a.RPC.Term == b.RPC.Term && isCampaign(a.Message) {
					first, second = a.Message, b.Message
					return true
				}
			}
		}
		first, second = nil, nil
		return false
	}
	if n.await(5*n.timeout(), find) && !isVote(first) {
		// Both must pass their pre-vote before either raises its term.
		n.sleep(n.timeout() / 2)
		net.hold = func(m *trace.Message) bool { return isVote(m) || m.RPC.Kind == trace.PreVoteReply }
		net.release(anyMessage, false)
		n.sleep(n.moment())
		net.release(func(m *trace.Message) bool { return !isVote(m) && (m.To == first.From || m.To == second.From) }, false)
		n.await(2*n.timeout(), find)
	}
	return first, second
}

// letAsk releases a candidate's requests to some voters.
func (n *nemesis) letAsk(request *trace.Message, voters ...int) {
	n.network.release(func(m *trace.Message) bool {
		return m.From == request.From && m.RPC.Term == request.RPC.Term && slices.Contains(voters, m.To)
	}, false)
}

// lateVotes catches a candidate that counts votes of an earlier term or never tries again, and a voter that grants an old request.
// The old leader is that voter, because it has no timer running.
func (n *nemesis) lateVotes(c cast) {
	net := n.network
	var first *trace.Message
	net.hold = func(m *trace.Message) bool {
		if isVote(m) {
			first = cmp.Or(first, m)
		}
		return isVoteReply(m) || isVote(m) && m.To == c.leader
	}
	net.drop = func(m *trace.Message) bool {
		return c.fromLeader(m) || isCampaign(m) && first != nil && (m.From != first.From || isVote(m) && m.RPC.Term != first.RPC.Term)
	}
	again := n.awaitSent(6, func(m *trace.Message) bool {
		return isVote(m) && first != nil && m.From == first.From && m.RPC.Term > first.RPC.Term
	})
	if again == nil {
		net.release(isVote, false)
		n.sleep(3 * n.timeout())
		return
	}
	net.release(isVoteReply, false)
	n.sleep(n.moment())
	n.letAsk(again, c.leader)
	n.sleep(n.moment())
	n.letAsk(first, c.leader)
	n.awaitSent(1, func(m *trace.Message) bool { return isAppend(m) && m.From == first.From })
}

// deposeLeader catches a leader that commits or reads without a majority, followers that still obey it, and voters that prefer its longer log.
func (n *nemesis) deposeLeader(c cast) {
	net := n.network
	rest := c.followers[:n.majority()+c.round%(len(n.all)-n.majority())]
	if n.config.Faults&Delay != 0 {
		// It may step down before the partition ends.
		net.hold = func(m *trace.Message) bool {
			return c.fromLeader(m) && slices.Contains(rest, m.To) && len(net.held) < 2*len(rest)
		}
	}
	net.split(rest...)
	n.extendLog(c.leader, 8)
	if !n.mustServe(rest, c.key) {
		return
	}
	n.request(c.leader, trace.Read, c.key)
	n.sleep(max(n.moment(), n.config.FaultInterval-n.timeout()))
	net.hold = nil
	net.release(anyMessage, false)
	n.letCampaign(c.leader, n.leader(rest))
}

// leaveBehind catches voters that accept a shorter log, and a follower that does not check the next leader's heartbeat.
func (n *nemesis) leaveBehind(c cast) {
	behind := c.followers[0]
	n.network.cutLinks(func(from, to int) bool { return from == c.leader && to == behind })
	n.extendLog(c.leader, 2)
	n.letCampaign(behind, c.leader)
}

// letCampaign keeps a leader from a node whose log is behind, until that node has asked for votes and got a heartbeat of the next leader.
func (n *nemesis) letCampaign(node, leader int) {
	if leader == none {
		return
	}
	net, term := n.network, n.state(leader).Term
	net.cutLinks(func(from, to int) bool { return from == leader && to == node })
	n.awaitSent(4, func(m *trace.Message) bool {
		return isCampaign(m) && m.From == node && (!isVote(m) || m.RPC.Term > term)
	})
	// Under pre-vote or a lease, nodes consider a candidate only once they miss the leader too.
	net.drop = func(m *trace.Message) bool { return isAppend(m) || isCampaign(m) && m.From != node }
	n.awaitSent(3, func(m *trace.Message) bool {
		return isVoteReply(m) && m.To == node && (m.RPC.Term > term || m.RPC.Term == none)
	})
	n.sleep(n.moment())
	net.drop = func(m *trace.Message) bool {
		return isAppend(m) && m.RPC.Term <= term || m.To == node && len(m.RPC.Entries) > 0
	}
	if n.awaitLeader(n.all, term) != none {
		net.split()
		n.awaitSent(1, func(m *trace.Message) bool { return isAppendReply(m) && m.From == node })
	}
}

// repeatOldRequests catches followers that reset their timer on a request that they reject, and so never miss their leader. These are the
// only duplicates in a test. Their replies are lost, because a program for Maelstrom need not expect a second one.
func (n *nemesis) repeatOldRequests(c cast) {
	net := n.network
	for _, e := range slices.Backward(n.analysis.trace.Events) {
		if m := e.Message; len(net.repeated) == 2*len(c.followers) {
			break
		} else if e.Kind == trace.Delivered && (isVote(m) || m.RPC.Kind == trace.Append) && m.RPC.Term < n.state(m.To).Term && m.To != c.leader &&
			!slices.ContainsFunc(net.repeated, func(p packet) bool { return p.To == m.To && p.RPC.Kind == m.RPC.Kind }) {
			net.repeated = append(net.repeated, packet{Message: m, source: strconv.Quote(n.config.Nodes[m.From])})
		}
	}
	repeated := net.repeated
	net.drop = func(m *trace.Message) bool {
		if isCampaign(m) && m.From != c.leader {
			net.repeated = nil
		}
		return m.From == c.leader || m.To == c.leader ||
			len(m.RPC.Requests) == 1 && slices.ContainsFunc(repeated, func(p packet) bool { return p.Message == m.RPC.Requests[0] })
	}
	n.mustServe(c.followers, nil)
}
