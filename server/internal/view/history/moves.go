package history

import (
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
)

// This file tells the membership changes of an entry by their result: a replacement, or a balance.

const noRole = metapb.PeerRole_PEER_ROLE_UNSPECIFIED

// roleChange is how the role of a store in a region has changed.
type roleChange struct {
	regionID, store uint64
	before, now     metapb.PeerRole
	// isOfBalance says that a balance has marked the replica as its own.
	isOfBalance bool
	// replaces is the store whose role this one has taken, or 0.
	replaces uint64
}

// netChanges returns one change for each store and region, without those that were undone. A store
// that has taken the role of another stands for both.
func netChanges(events []Event) (net []*roleChange) {
	byRegion := map[uint64][]*roleChange{}
	for _, e := range events {
		known := byRegion[e.RegionID]
		if at := slices.IndexFunc(known, func(c *roleChange) bool { return c.store == e.StoreID }); at >= 0 {
			known[at].now = e.change.now
			known[at].isOfBalance = known[at].isOfBalance || e.change.isOfBalance
			continue
		}
		first := *e.change
		byRegion[e.RegionID] = append(known, &first)
		net = append(net, &first)
	}
	isReplaced := map[*roleChange]bool{}
	for _, left := range net {
		takesOver := func(c *roleChange) bool { return c.now == left.before && c.before != c.now && c.replaces == 0 }
		others := byRegion[left.regionID]
		if at := slices.IndexFunc(others, takesOver); at >= 0 && left.now == noRole && left.before != noRole {
			others[at].replaces = left.store
			isReplaced[left] = true
		}
	}
	return slices.DeleteFunc(net, func(c *roleChange) bool { return c.before == c.now || isReplaced[c] })
}

// isMove reports whether a change belongs to a replacement or a balance.
func (c *roleChange) isMove() bool { return c.replaces != 0 || c.isOfBalance }

// tellNetChanges gives one sentence to the changes that differ only in their regions.
func (t *entryWriter) tellNetChanges(net []*roleChange) {
	var order []roleChange
	alike := map[roleChange][]*roleChange{}
	for _, c := range net {
		key := roleChange{store: c.store, now: c.now, replaces: c.replaces}
		if c.isOfBalance && c.now == metapb.PeerRole_PEER_ROLE_VOTER {
			// A balance has one sentence for all its moves, and one for all its additions.
			key = roleChange{isOfBalance: true, replaces: min(c.replaces, 1)}
		}
		if alike[key] == nil {
			order = append(order, key)
		}
		alike[key] = append(alike[key], c)
	}
	for _, key := range order {
		if key.isOfBalance {
			t.add(t.in.from, say(describeBalance(alike[key])))
		} else {
			t.add(t.in.from, say(t.describeAlike(alike[key])))
		}
	}
}

func describeBalance(changes []*roleChange) string {
	var from, to []uint64
	for _, c := range changes {
		from, to = append(from, c.replaces), append(to, c.store)
	}
	switch first := changes[0]; {
	case first.replaces == 0 && len(changes) == 1:
		return fmt.Sprintf("A balance added a replica of region %d on S%d", first.regionID, first.store)
	case first.replaces == 0:
		return fmt.Sprintf("A balance added %d replicas on %s", len(changes), listDistinct(to))
	case len(changes) == 1:
		return fmt.Sprintf("A balance moved a replica of region %d from S%d to S%d", first.regionID, first.replaces, first.store)
	}
	return fmt.Sprintf("A balance moved %d replicas from %s to %s", len(changes), listDistinct(from), listDistinct(to))
}

func (t *entryWriter) describeAlike(changes []*roleChange) string {
	switch c, count := changes[0], len(changes); {
	case c.replaces != 0 && count == 1:
		return fmt.Sprintf("S%d has replaced S%d%s", c.store, c.replaces, t.inRegion(c.regionID))
	case c.replaces != 0:
		return fmt.Sprintf("S%d has replaced S%d in %d regions", c.store, c.replaces, count)
	case count == 1:
		return c.describe()
	case c.now == metapb.PeerRole_PEER_ROLE_VOTER:
		return fmt.Sprintf("S%d became a voter of %d regions", c.store, count)
	case c.now == metapb.PeerRole_PEER_ROLE_LEARNER:
		return fmt.Sprintf("S%d became a learner of %d regions", c.store, count)
	default:
		return fmt.Sprintf("S%d left %d regions", c.store, count)
	}
}

func (c *roleChange) describe() string {
	switch c.now {
	case metapb.PeerRole_PEER_ROLE_VOTER:
		return fmt.Sprintf("S%d became a voter of region %d", c.store, c.regionID)
	case metapb.PeerRole_PEER_ROLE_LEARNER:
		return fmt.Sprintf("S%d became a learner of region %d", c.store, c.regionID)
	default:
		return fmt.Sprintf("S%d left region %d", c.store, c.regionID)
	}
}

// findMoves notes the replacements and balances, to which transfers may belong.
func (s *History) findMoves() {
	for _, in := range s.incidents {
		if slices.ContainsFunc(netChanges(ofKind(in.changes, KindMembers)), (*roleChange).isMove) {
			s.moves = append(s.moves, in)
		}
	}
}

// moveAt returns the replacement or balance to which a transfer at a time belongs, or nil.
func (s *History) moveAt(at int64) *incident {
	for _, in := range s.moves {
		if (span{in.from - second, in.to + chainBreakMicros}).has(at) {
			in.from = min(in.from, at)
			return in
		}
	}
	return nil
}

func ofKind(events []Event, kind Kind) []Event {
	return slices.DeleteFunc(slices.Clone(events), func(e Event) bool { return e.Kind != kind })
}
