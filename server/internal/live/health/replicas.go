package health

import (
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/internal/text/words"
)

// fewestVoters returns the smallest number of voters that a region has, and how many regions have it.
func fewestVoters(regions []Region) (voters, count int) {
	for i := range regions {
		switch n := len(region.Voters(regions[i].Region)[0]); {
		case i == 0 || n < voters:
			voters, count = n, 1
		case n == voters:
			count++
		}
	}
	return voters, count
}

// survives returns how many voters a region can lose.
func survives(r *metapb.Region) int { return (len(region.Voters(r)[0]) - 1) / 2 }

// shortage is what a region lacks to be fully replicated.
type shortage struct {
	region *Region
	// lost has the stores of the voters that do not work, or still wait for their data. If there are none, the region has too few voters.
	lost []uint64
}

// shortages returns the regions that lack a replica: all voters should work, and a region should survive as many failures as most others.
// Learners do not count, because they do not help when a store is lost. lackingReplicas in ui/src/model/words/describe/redundancy.ts has the same
// rule; testdata/redundancy.json tests both.
func shortages(regions []Region) (all []shortage, usual int) {
	var counts []int
	for i := range regions {
		counts = append(counts, survives(regions[i].Region))
	}
	slices.Sort(counts)
	usual = counts[len(counts)/2]
	for i := range regions {
		r := &regions[i]
		lost := slices.DeleteFunc(region.Voters(r.Region)[0], func(id uint64) bool { return !r.isDown(id) && !slices.Contains(r.Receiving, id) })
		if len(lost) > 0 || survives(r.Region) < usual {
			all = append(all, shortage{r, lost})
		}
	}
	return all, usual
}

// checkReplicas reports regions with a leader that lack replicas. Stores that have been blamed for a missing leader are not named again.
func (r *Report) checkReplicas(c *cluster, blamed map[uint64]bool) {
	if len(c.regions) == 0 {
		return
	}
	lacking, _ := shortages(c.regions)
	for _, s := range c.stores {
		if !blamed[s.ID] {
			r.checkReplicasOn(c, s, lacking)
		}
	}
}

// checkVoterCounts reports regions with fewer voters than most others, and a cluster that has the stores to survive a failure but would not.
func (r *Report) checkVoterCounts(c *cluster) {
	if len(c.regions) == 0 {
		return
	}
	lacking, usual := shortages(c.regions)
	others := describeUsualVoters(c.regions, usual)
	for _, l := range lacking {
		if len(l.lost) == 0 {
			id := l.region.Region.GetId()
			r.add(Degraded, "region %d has only %s, and %s; add one with `raftplay ctl peer add STORE --region %d`",
				id, countVoters(len(region.Voters(l.region.Region)[0])), others, id)
		}
	}
	answering := slices.DeleteFunc(slices.Clone(c.stores), func(s Store) bool { return !s.Answers })
	if usual == 0 && len(answering) >= region.VotersForFailover {
		r.add(Healthy, "there are enough stores for three voters in each region, which survive a failure: run `raftplay ctl balance --voters 3`")
	}
}

func countVoters(voters int) string {
	if voters == 1 {
		return "1 voter"
	}
	return fmt.Sprintf("%d voters", voters)
}

// describeUsualVoters says how many voters the regions have that survive the usual number of failures.
func describeUsualVoters(regions []Region, usual int) string {
	var counts []int
	for i := range regions {
		if r := regions[i].Region; survives(r) >= usual {
			counts = append(counts, len(region.Voters(r)[0]))
		}
	}
	if fewest := slices.Min(counts); fewest < slices.Max(counts) {
		return fmt.Sprintf("most others have at least %d", fewest)
	}
	return fmt.Sprintf("most others have %d", counts[0])
}

// checkReplicasOn reports what is wrong with the replicas on one store.
func (r *Report) checkReplicasOn(c *cluster, s Store, lacking []shortage) {
	regions := c.regions
	var without, receiving, spares []uint64
	var lag Lag
	for _, l := range lacking {
		switch id := l.region.Region.GetId(); {
		case !slices.Contains(l.lost, s.ID):
			continue
		case !l.region.isDown(s.ID):
			receiving = append(receiving, id)
			lag.add(l.region.Lags[s.ID])
			continue
		default:
			without = append(without, id)
		}
		for _, p := range l.region.Region.GetPeers() {
			if l.region.isRepair(p) && !slices.Contains(spares, p.GetStoreId()) {
				spares = append(spares, p.GetStoreId())
			}
		}
	}
	isDown, learns := false, false
	for i := range regions {
		if regions[i].isDown(s.ID) {
			isDown, learns = true, learns || region.PeerOn(regions[i].Region, s.ID).GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER
		}
	}
	lack := func(ids []uint64) string { return subject(ids, c.total, "lacks a replica", "lack a replica") }
	cut, isPartlyCut := c.partialCut(s.ID)
	switch {
	case s.Facts.GetCertificateExpired() && !s.Answers && hasReplica(s.ID, regions):
		r.add(Degraded, "the certificate of S%d has expired, so nobody can connect to it; renew it", s.ID)
	case s.Paused && len(without) > 0:
		r.add(Degraded, "S%d is paused, so %s; resume it", s.ID, lack(without))
	case s.Paused && learns:
		r.add(Degraded, "S%d is paused, but has only learners; resume it", s.ID)
	case len(without) > 0 && s.Lost:
		r.add(Degraded, "S%d was declared lost, so %s; run `raftplay ctl balance --without %d`", s.ID, lack(without), s.ID)
	case len(without) > 0 && s.Facts.GetRefusal() != "":
		r.add(Degraded, "S%d is refused, so %s; start it with its latest data folder, or replace it with `raftplay ctl replace %d --with STORE`",
			s.ID, lack(without), s.ID)
	case len(without) > 0 && isPartlyCut:
		r.add(Degraded, "%s, so %s; check the network between them, and their logs", c.nameCut(cut), lack(without))
	case len(without) > 0 && s.runs():
		r.add(Degraded, "S%d runs, but not all other stores hear from it, so %s; check its log, its disk and its network",
			s.ID, lack(without))
	case len(without) > 0 && s.isOnlySilent():
		r.add(Degraded, "S%d does not answer, so %s; check its process, its machine and its network", s.ID, lack(without))
	case len(without) > 0 && len(spares) > 0:
		r.add(Degraded, "S%d is down, so %s; a new one is being added on %s",
			s.ID, lack(without), words.List(words.Stores(spares)))
	case len(without) > 0:
		r.add(Degraded, "S%d is down, so %s; start it again, or replace it with `raftplay ctl replace %d --with STORE`",
			s.ID, lack(without), s.ID)
	case learns && !s.IsDown():
		r.add(Degraded, "the leaders do not hear from S%d, which has only learners; check that store and its network", s.ID)
	case learns:
		r.add(Degraded, "S%d is down, but has only learners; start it again", s.ID)
	case s.TimedOut && s.isOnlySilent() && !isDown && hasReplica(s.ID, regions):
		r.add(Degraded, "S%d did not answer before the timeout, so its state is unknown", s.ID)
	case s.Unreachable && s.isOnlySilent() && !isDown && hasReplica(s.ID, regions):
		r.add(Degraded, "S%d cannot be reached from here, so its state is unknown", s.ID)
	case !s.Answers && !isDown && hasReplica(s.ID, regions):
		r.add(Degraded, "S%d does not answer, although other stores reach it", s.ID)
	}
	if len(receiving) > 0 {
		r.add(Degraded, "%s until S%d has received %v", lack(receiving), s.ID, lag)
	}
}
