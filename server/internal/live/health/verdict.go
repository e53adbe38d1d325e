package health

import (
	"cmp"
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
)

// judgeStores sets the verdicts and the risk, once the problems are known.
func (r *Report) judgeStores(c *cluster) {
	r.Stores = map[uint64]Verdict{}
	needed := c.neededStores()
	var neededIDs []uint64
	for _, s := range c.stores {
		v := Verdict{
			Needed: needed[s.ID], Retired: IsRetired(s, c.regions),
			NoLeaders: WhyNoLeaders(s.ID, s.Facts), NoReplicas: WhyNoReplicas(s.ID, s.Facts, 0),
		}
		if !s.Answers {
			silent := fmt.Sprintf("S%d does not answer", s.ID)
			v.NoLeaders, v.NoReplicas = cmp.Or(v.NoLeaders, silent), cmp.Or(v.NoReplicas, silent)
		}
		// A leader at either end of a cut link would lose the follower at the other.
		if at := slices.IndexFunc(c.cuts, func(l link) bool { return l.from == s.ID || l.to == s.ID }); at >= 0 {
			v.NoLeaders = cmp.Or(v.NoLeaders, c.cuts[at].String())
		}
		if r.State == Unavailable {
			v.Needed = r.Summary
		}
		if v.Needed != "" && s.Answers {
			neededIDs = append(neededIDs, s.ID)
		}
		r.Stores[s.ID] = v
	}
	if r.State == Degraded && len(neededIDs) > 0 {
		r.Risk = fmt.Sprintf("one more failure could stop some keys: keep %s running", words.List(words.Stores(neededIDs)))
	}
}

// neededStores returns why stores must not stop, by id.
func (c *cluster) neededStores() map[uint64]string {
	needed := map[uint64]string{}
	for i := range c.regions {
		r := &c.regions[i]
		voters := allVoters(r.Region)
		for _, id := range voters {
			if needed[id] != "" {
				continue
			}
			others := slices.DeleteFunc(slices.Clone(voters), func(other uint64) bool { return other == id })
			if reason := c.whyNoMajority(r, others); reason != "" {
				needed[id] = fmt.Sprintf("region %d needs it for a majority, because %s", r.Region.GetId(), reason)
			}
		}
	}
	return needed
}

// allVoters returns the stores that vote in a region, in either half of a joint configuration.
func allVoters(r *metapb.Region) []uint64 {
	voters := slices.Concat(region.Voters(r)...)
	slices.Sort(voters)
	return slices.Compact(voters)
}

// whyNoMajority returns why some of a region's voters could not keep it going by themselves, or "".
func (c *cluster) whyNoMajority(r *Region, voters []uint64) string {
	var working []uint64
	var reasons []string
	for _, id := range voters {
		if reason := c.whyNotCounted(r, id); reason != "" {
			reasons = append(reasons, reason)
		} else {
			working = append(working, id)
		}
	}
	if c.hasConnectedMajority(r.Region, working) {
		return ""
	}
	if l, found := c.brokenLink(working); found {
		reasons = append(reasons, l.String())
	}
	if len(reasons) == 0 {
		return "it has fewer than 3 voters"
	}
	return words.List(reasons)
}

// whyNotCounted returns why a voter is not known to work and to have caught up, or "".
func (c *cluster) whyNotCounted(r *Region, storeID uint64) string {
	s := c.byID[storeID]
	lag, behind := r.Lags[storeID]
	switch undependable := whyUndependable(storeID, s.Facts); {
	case undependable != "":
		return undependable
	case r.isDown(storeID) || slices.Contains(r.Silent, storeID):
		return fmt.Sprintf("S%d is down or cut off", storeID)
	case s.TimedOut:
		return fmt.Sprintf("S%d did not answer before the timeout", storeID)
	case !s.Answers:
		return fmt.Sprintf("S%d is down or cut off", storeID)
	case behind || slices.Contains(r.Receiving, storeID):
		return fmt.Sprintf("S%d lacks %v", storeID, lag)
	case s.Starting:
		return fmt.Sprintf("S%d has not caught up since it started", storeID)
	}
	return ""
}

// hasConnectedMajority reports whether some voters include a majority in which all reach each other. One voter that reaches a majority
// is not enough: if another has a longer log, neither may ever be elected.
func (c *cluster) hasConnectedMajority(r *metapb.Region, voters []uint64) bool {
	if !region.HasQuorum(r, func(id uint64) bool { return slices.Contains(voters, id) }) {
		return false
	}
	l, found := c.brokenLink(voters)
	without := func(end uint64) []uint64 {
		return slices.DeleteFunc(slices.Clone(voters), func(id uint64) bool { return id == end })
	}
	return !found || c.hasConnectedMajority(r, without(l.from)) || c.hasConnectedMajority(r, without(l.to))
}
