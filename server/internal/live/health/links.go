package health

import (
	"fmt"
	"slices"

	"raftplay/server/internal/live/evidence"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// LinkPatience is how long a store may be unable to send to another one before the link counts as cut. A reconnect takes less.
const LinkPatience = evidence.LinkPatience

// link is the way from one store to another.
type link struct{ from, to uint64 }

func (l link) String() string { return fmt.Sprintf("S%d cannot reach S%d", l.from, l.to) }

// Reaches reports whether a store can send to another one at present. One that does not report its links is believed to.
func Reaches(facts *rpcpb.StoreFacts, storeID uint64) bool {
	return facts.GetUptimeMicros() == 0 || slices.Contains(facts.GetReachedStores(), storeID)
}

// findCuts returns the links between working stores that have been down for some time. If a store is down, refused or has only just
// started, that is the cause, and not the network.
func (c *cluster) findCuts() (cuts []link) {
	isSettled := func(s Store) bool {
		uptime := s.Facts.GetUptimeMicros()
		isNew := uptime > 0 && uptime < LinkPatience.Microseconds()
		return s.Answers && !isNew && s.Facts.GetRefusal() == "" && !s.Facts.GetStopping()
	}
	for _, from := range c.stores {
		for _, to := range from.Facts.GetUnreachedStores() {
			if isSettled(from) && isSettled(c.byID[to]) {
				cuts = append(cuts, link{from.ID, to})
			}
		}
	}
	return cuts
}

// checkLinks reports the cut links that no problem has named yet.
func (r *Report) checkLinks(c *cluster) {
	for _, l := range c.cuts {
		if !c.namedCuts[l] {
			r.add(Degraded, "%s; check the network between them, and their logs", c.nameCut(l))
		}
	}
}

// nameCut describes a cut link, together with the way back if that is cut too, and records that a problem names them.
func (c *cluster) nameCut(l link) string {
	back := link{l.to, l.from}
	c.namedCuts[l] = true
	if !slices.Contains(c.cuts, back) {
		return l.String()
	}
	c.namedCuts[back] = true
	return fmt.Sprintf("S%d and S%d cannot reach each other", min(l.from, l.to), max(l.from, l.to))
}

// brokenLink returns a link between two of some stores that does not work at present.
func (c *cluster) brokenLink(storeIDs []uint64) (_ link, found bool) {
	for _, from := range storeIDs {
		for _, to := range storeIDs {
			if from != to && !Reaches(c.factsOf(from), to) {
				return link{from, to}, true
			}
		}
	}
	return link{}, false
}

// partialCut returns a cut link of a store that still exchanges messages with another one.
func (c *cluster) partialCut(storeID uint64) (_ link, found bool) {
	at := slices.IndexFunc(c.cuts, func(l link) bool { return l.from == storeID || l.to == storeID })
	isConnected := func(other uint64) bool { return slices.Contains(c.factsOf(other).GetReachedStores(), storeID) }
	if at < 0 || !slices.ContainsFunc(c.factsOf(storeID).GetReachedStores(), isConnected) {
		return link{}, false
	}
	return c.cuts[at], true
}
