package health

import (
	"fmt"
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
)

// WhyNoLeader returns why a region has no leader and what to do, such as "2 of 3 voters are down (S2, S3); start one of them again".
func WhyNoLeader(r *metapb.Region, isDown func(storeID uint64) bool) string {
	down, needed, voters := LostVoters(r, isDown)
	names := strings.Join(words.Stores(down), ", ")
	switch {
	case needed == 0:
		return "enough of its voters run, so they are electing one, or cannot reach each other"
	case voters == 1:
		return fmt.Sprintf("its only voter is down (%s); start it again", names)
	case len(down) == 1:
		return fmt.Sprintf("1 of %d voters is down (%s); start it again", voters, names)
	case needed == len(down):
		return fmt.Sprintf("%d of %d voters are down (%s); start them again", len(down), voters, names)
	case needed == 1:
		return fmt.Sprintf("%d of %d voters are down (%s); start one of them again", len(down), voters, names)
	}
	return fmt.Sprintf("%d of %d voters are down (%s); start %d of them again", len(down), voters, names, needed)
}

// WhyNoQuorum is WhyNoLeader for an observer who cannot tell of every store whether it is down.
func WhyNoQuorum(r *metapb.Region, runs, isDown func(storeID uint64) bool) string {
	silent, _, voters := LostVoters(r, func(id uint64) bool { return !runs(id) })
	names := strings.Join(words.Stores(silent), ", ")
	switch {
	case !slices.ContainsFunc(silent, func(id uint64) bool { return !isDown(id) }):
		return WhyNoLeader(r, isDown)
	case len(silent) == 1:
		return fmt.Sprintf("a voter that it needs does not answer (%s); check that store and its network", names)
	}
	return fmt.Sprintf("%d of %d voters do not answer (%s); check those stores and their network",
		len(silent), voters, names)
}

// whyNoLeader is WhyNoQuorum, unless the region needs voters that run but are refused: starting those again would not help.
func (c *cluster) whyNoLeader(r *Region) string {
	isRefused := func(storeID uint64) bool { return c.factsOf(storeID).GetRefusal() != "" }
	refused, needed, voters := LostVoters(r.Region, isRefused)
	if needed == 0 {
		return c.whyVotersAreMissing(r.Region, func(storeID uint64) bool { return r.isDown(storeID) || isRefused(storeID) })
	}
	return fmt.Sprintf("%d of %d voters are refused (%s); start them with their latest data folders, or if those are lost, "+
		"stop all stores and run `raftplay recover` on one that is not refused", len(refused), voters, strings.Join(words.Stores(refused), ", "))
}

// whyVotersAreMissing is WhyNoQuorum, unless a voter that the region needs is only paused, or refused.
func (c *cluster) whyVotersAreMissing(r *metapb.Region, isMissing func(storeID uint64) bool) string {
	missing, _, voters := LostVoters(r, isMissing)
	paused := slices.DeleteFunc(slices.Clone(missing), func(storeID uint64) bool { return !c.byID[storeID].Paused })
	isRefused := func(storeID uint64) bool { return c.factsOf(storeID).GetRefusal() != "" }
	switch left := voters - len(missing); {
	case len(paused) > 0:
		return fmt.Sprintf("only %d of %d voters can take part; resume %s", left, voters, words.List(words.Stores(paused)))
	case slices.ContainsFunc(missing, isRefused):
		return fmt.Sprintf("only %d of %d voters can take part; check %s", left, voters, words.List(words.Stores(missing)))
	}
	observed := func(storeID uint64) Store {
		if s, isKnown := c.byID[storeID]; isKnown {
			return s
		}
		// A store's own view leaves out those that it does not miss.
		return Store{Answers: !isMissing(storeID)}
	}
	runs := func(storeID uint64) bool { return observed(storeID).runs() }
	isDown := func(storeID uint64) bool { return observed(storeID).IsDown() }
	return WhyNoQuorum(r, runs, isDown)
}

// whyUnknown names the voters of a region that have not answered.
func (c *cluster) whyUnknown(r *metapb.Region) string {
	silent := slices.DeleteFunc(region.Voters(r)[0], func(storeID uint64) bool { return c.byID[storeID].Answers })
	if len(silent) == 0 {
		return "no leader answered before the timeout; the stores may be overloaded"
	}
	return fmt.Sprintf("no leader answered before the timeout; check %s", words.List(words.Stores(silent)))
}
