package account

// This file takes out the lines of raft that do not prove what they seem to, before anything is derived from them.

import (
	"slices"
	"strconv"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// dropUnprovenLeaders corrects the lines of raft before etcd 3.3, which takes whoever answers with a higher term for the leader of that
// term. All that such a line proves is that its writer has lost the leader before.
func (m *Member) dropUnprovenLeaders() {
	var answer *fact.Fact // with a higher term, while the writer has done nothing but take that over
	var supposed uint64   // the leader that the writer has, without proof
	m.Facts = slices.DeleteFunc(m.Facts, func(line *fact.Fact) bool {
		if !line.Kind.IsRafts() || line.Kind == wording.BecameFollower {
			return false
		}
		previous := answer
		answer = nil
		switch line.Kind {
		case wording.HigherTerm:
			if line.IsResponse() || line.Message == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE {
				answer = line
			} else if line.IsFromLeader() && line.Peer == supposed {
				supposed = 0
			}
		case wording.Restored:
			supposed = 0
		case wording.Lost:
			wasSupposed := line.Peer == supposed
			supposed = 0
			return wasSupposed
		case wording.Found:
			isUnproven := previous != nil && namesSender(line, previous)
			if line.Before == supposed {
				line.Before = 0
			}
			if supposed = 0; isUnproven {
				supposed = line.Peer
				line.Kind, line.Peer, line.Before = wording.Lost, line.Before, 0
				return line.Peer == 0
			}
		}
		return false
	})
}

// namesSender reports whether a line names a leader only because of the answer before it. Newer raft first logs that it has lost its
// leader. If it had none, only the time tells the two apart: old raft writes both lines in one step.
func namesSender(found, answer *fact.Fact) bool {
	const stepMicrosMax = logtime.Second / 100
	if found.Peer != answer.Peer || found.Term != answer.Term {
		return false
	}
	return found.Before != 0 || found.Source.MayHaveOldRaft() && found.At-answer.At < stepMicrosMax
}

// MayBeSeveralGroups reports whether the lines are of a program that may run several raft groups, and name none. The members of such
// groups are numbered from 1, so they have the same IDs in each.
func (c *Cluster) MayBeSeveralGroups() bool {
	isNumbered := func(m *Member) bool { return m.ID>>(4*wording.EtcdIDDigits) == 0 }
	return c.Program == trouble.OtherProgram && c.group == "" && slices.ContainsFunc(c.ByName, isNumbered)
}

// dropMixedGroups leaves out the lines of raft if they cannot be from one group, because nothing tells whose each of them is.
func (c *Cluster) dropMixedGroups() {
	if !c.MayBeSeveralGroups() {
		return
	}
	c.Contradiction = twoLeadersInOneTerm(mergeFacts(c.ByName))
	for _, m := range c.ByName {
		if c.Contradiction == nil {
			c.Contradiction = m.returnToEarlierTerm()
		}
	}
	if c.Contradiction == nil {
		return
	}
	for _, m := range c.ByName {
		m.Facts = slices.DeleteFunc(m.Facts, func(line *fact.Fact) bool { return line.Kind <= wording.Missing })
		m.Gaps = nil
	}
}

// twoLeadersInOneTerm returns two lines that name different leaders of a term, or nil.
func twoLeadersInOneTerm(lines []*fact.Fact) []*fact.Fact {
	shown := map[uint64]*fact.Fact{}
	for _, line := range lines {
		if line.Kind == wording.Restored && line.Empty { // Members that have lost their data may begin again.
			clear(shown)
		}
		if !line.Is(wording.BecameLeader, wording.Found) || line.Term == 0 {
			continue
		}
		if first := shown[line.Term]; first != nil && statedBy(first).Leader != statedBy(line).Leader {
			return []*fact.Fact{first, line}
		}
		shown[line.Term] = line
	}
	return nil
}

// returnToEarlierTerm returns two lines between which a member's term has gone back without a restart, or with which it has begun to
// stand or to lead twice in one term. It returns nil if there are none.
func (m *Member) returnToEarlierTerm() []*fact.Fact {
	var last, lastRole *fact.Fact // the last line with a term, and the last one with which it became a candidate or the leader
	for _, line := range m.Facts {
		term := statedBy(line).Term
		// Raft becomes a follower before it logs what it has read from the disk, and that may lack its last term.
		mayBeStarting := line.Kind == wording.BecameFollower && last != nil && term < statedBy(last).Term
		if mayBeStarting || line.Is(wording.Started, wording.Restored) {
			last, lastRole = nil, nil
			continue
		}
		if term == 0 {
			continue
		}
		if last != nil && isInOrder(last, line) && isLowerTerm(term, statedBy(last).Term) {
			return []*fact.Fact{last, line}
		}
		if last = line; !line.Is(wording.BecameCandidate, wording.BecameLeader) {
			continue
		}
		if lastRole.Is(line.Kind) && lastRole.Term == term && logtime.IsTime(line.At) && lastRole.At < line.At && lastRole.Source == line.Source {
			return []*fact.Fact{lastRole, line}
		}
		lastRole = line
	}
	return nil
}

// isInOrder reports whether one line is known to be older than the next: their file or their times say so.
func isInOrder(line, next *fact.Fact) bool {
	return line.Source == next.Source || logtime.IsTime(line.At) && next.At > line.At+logtime.Second
}

// isLowerTerm reports whether a term is lower than the one before, and not what a cut has left of that.
func isLowerTerm(term, before uint64) bool {
	return term < before && !strings.HasPrefix(strconv.FormatUint(before, 10), strconv.FormatUint(term, 10))
}
