// Package health decides whether a cluster is healthy, and says in one sentence what is wrong and what to do.
package health

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/words"
)

// State is how well a cluster works.
type State uint8

const (
	// Healthy means that there is nothing to do.
	Healthy State = iota
	// Degraded means that all keys can be read and written, but that an operator should see to something.
	Degraded
	// Unavailable means that some keys cannot be read or written.
	Unavailable
)

var stateNames = []string{"healthy", "degraded", "unavailable"}

func (s State) String() string { return stateNames[s] }

// MarshalText implements encoding.TextMarshaler.
func (s State) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *State) UnmarshalText(text []byte) error {
	i := slices.Index(stateNames, string(text))
	if i < 0 {
		return fmt.Errorf("%q is not the state of a cluster", text)
	}
	*s = State(i)
	return nil
}

// Store is what is known about a store.
type Store struct {
	ID      uint64
	Version string
	// Answers is false if the store does not answer.
	Answers bool
	// Problems are what the store reports about itself, such as a slow disk.
	Problems []string
}

// Region is what is known about a region.
type Region struct {
	Region    *metapb.Region
	HasLeader bool
	// Down has the stores with a replica of this region that is not working.
	Down []uint64
	// Receiving has the stores whose replica works, but lacks committed data beyond a normal lag. Lags says what, if that is known.
	Receiving []uint64
	Lags      map[uint64]Lag
}

// AddLag records that the replica on a store is behind, unless it is down.
func (r *Region) AddLag(storeID uint64, lag Lag) {
	if r.isDown(storeID) {
		return
	}
	if r.Lags == nil {
		r.Lags = map[uint64]Lag{}
	}
	r.Receiving, r.Lags[storeID] = append(r.Receiving, storeID), lag
}

func (r *Region) isDown(storeID uint64) bool { return slices.Contains(r.Down, storeID) }

// Problem is something that an operator should know. With State Healthy, it is only information.
type Problem struct {
	State State  `json:"state"`
	Text  string `json:"text"`
}

// Report is the state of a cluster. The problems are sorted, the worst one first.
type Report struct {
	State State
	// Summary is the worst problem, or says that there is none.
	Summary  string
	Problems []Problem
}

func (r *Report) add(state State, format string, args ...any) {
	r.Problems = append(r.Problems, Problem{state, fmt.Sprintf(format, args...)})
}

// Add adds a problem that does not follow from the stores and regions.
func (r *Report) Add(p Problem) {
	r.Problems = append(r.Problems, p)
	r.sort()
}

// sort sorts the problems and updates what follows from the worst one.
func (r *Report) sort() {
	slices.SortStableFunc(r.Problems, func(a, b Problem) int { return cmp.Compare(b.State, a.State) })
	if len(r.Problems) > 0 && r.Problems[0].State > Healthy {
		r.State, r.Summary = r.Problems[0].State, r.Problems[0].Text
	}
}

// Check examines a cluster. The regions are in key order.
func Check(stores []Store, regions []Region) Report {
	r := Report{}
	blamed := r.checkLeaders(regions, len(regions))
	r.checkCoverage(stores, regions)
	r.checkReplicas(stores, regions, blamed)
	for _, s := range stores {
		for _, problem := range s.Problems {
			r.add(Degraded, "S%d: %s", s.ID, problem)
		}
	}
	r.checkVersions(stores)
	if r.sort(); r.State == Healthy {
		r.Summary = describeHealthy(regions)
	}
	return r
}

// CheckTroubled examines regions without a leader or with members that are down or behind, of the total that one store has.
func CheckTroubled(regions []Region, total int) Report {
	r := Report{}
	if len(regions) == 0 {
		return r
	}
	blamed := r.checkLeaders(regions, total)
	lacking, _ := shortages(regions)
	var down []uint64
	for i := range regions {
		down = append(append(down, regions[i].Down...), regions[i].Receiving...)
	}
	slices.Sort(down)
	for _, id := range slices.Compact(down) {
		if !blamed[id] {
			r.checkReplicasOn(Store{ID: id}, regions, lacking, total)
		}
	}
	r.sort()
	return r
}

// describeHealthy says how many failures the cluster survives.
func describeHealthy(regions []Region) string {
	least := len(region.Voters(regions[0].Region)[0])
	for i := range regions {
		least = min(least, len(region.Voters(regions[i].Region)[0]))
	}
	which, are := fmt.Sprintf("all %d regions", len(regions)), "are"
	if len(regions) == 1 {
		which, are = "its region", "is"
	}
	switch least {
	case 1:
		return fmt.Sprintf("the cluster is healthy, but %s %s on a single store, which must not fail", which, are)
	case 2:
		return fmt.Sprintf("the cluster is healthy, but %s %s on only 2 stores, neither of which may fail", which, are)
	}
	return fmt.Sprintf("the cluster is healthy: %s %s fully replicated", which, are)
}

// checkLeaders reports the regions without a leader, and returns the stores that it names as the cause.
func (r *Report) checkLeaders(regions []Region, total int) (blamed map[uint64]bool) {
	blamed = map[uint64]bool{}
	var reasons []string
	leaderless := map[string][]uint64{}
	for i := range regions {
		if regions[i].HasLeader {
			continue
		}
		reason := WhyNoLeader(regions[i].Region, regions[i].isDown)
		if leaderless[reason] == nil {
			reasons = append(reasons, reason)
		}
		leaderless[reason] = append(leaderless[reason], regions[i].Region.GetId())
		for _, id := range regions[i].Down {
			blamed[id] = true
		}
	}
	for _, reason := range reasons {
		ids := leaderless[reason]
		r.add(Unavailable, "%s no leader: %s", subject(ids, total, "has", "have"), reason)
	}
	return blamed
}

// namedMax is how many regions a sentence names one by one.
const namedMax = 3

// subject returns "region 1 has", "regions 1 and 2 have" or "7 of 20 regions have".
func subject(ids []uint64, total int, has, have string) string {
	if len(ids) == 1 {
		return fmt.Sprintf("region %d %s", ids[0], has)
	}
	if len(ids) <= namedMax {
		var names []string
		for _, id := range ids {
			names = append(names, fmt.Sprint(id))
		}
		return "regions " + words.List(names) + " " + have
	}
	return fmt.Sprintf("%d of %d regions %s", len(ids), total, have)
}

// LostVoters returns the voters that are down if the others are no quorum, how many of them are needed for one, and how many voters there
// are. In a joint configuration, it is about the half that lacks more. With a quorum, needed is 0.
func LostVoters(r *metapb.Region, isDown func(storeID uint64) bool) (down []uint64, needed, voters int) {
	for _, configuration := range region.Voters(r) {
		lost := slices.DeleteFunc(slices.Clone(configuration), func(id uint64) bool { return !isDown(id) })
		if lacking := len(lost) - (len(configuration)-1)/2; lacking > needed {
			down, needed, voters = lost, lacking, len(configuration)
		}
	}
	return down, needed, voters
}

// checkCoverage reports keys that are in no known region.
func (r *Report) checkCoverage(stores []Store, regions []Region) {
	var silent []uint64
	for _, s := range stores {
		if !s.Answers {
			silent = append(silent, s.ID)
		}
	}
	where := ""
	if len(silent) > 0 {
		where = fmt.Sprintf("; %s may have it, but must be started first", words.List(words.Stores(silent)))
	}
	for _, gap := range Gaps(regions) {
		keys := fmt.Sprintf("the keys from %q to %q", gap.GetStartKey(), gap.GetEndKey())
		switch {
		case len(regions) == 0:
			keys = "any key"
		case len(gap.GetEndKey()) == 0:
			keys = fmt.Sprintf("the keys from %q on", gap.GetStartKey())
		case len(gap.GetStartKey()) == 0:
			keys = fmt.Sprintf("the keys before %q", gap.GetEndKey())
		}
		r.add(Unavailable, "no store that answers has the region of %s%s", keys, where)
	}
}

// Gaps returns the key ranges between regions, which are in key order.
func Gaps(regions []Region) (gaps []*metapb.Region) {
	var end []byte
	for i := range regions {
		if start := regions[i].Region.GetStartKey(); bytes.Compare(start, end) > 0 {
			gaps = append(gaps, &metapb.Region{StartKey: end, EndKey: start})
		}
		if end = regions[i].Region.GetEndKey(); len(end) == 0 {
			return gaps
		}
	}
	return append(gaps, &metapb.Region{StartKey: end})
}

// IsRetired reports whether a store that does not answer is no longer needed: it has no replica of any region. Its id stays known for ever,
// because ids are never used again.
func IsRetired(s Store, regions []Region) bool {
	return !s.Answers && len(Gaps(regions)) == 0 && !hasReplica(s.ID, regions)
}

func hasReplica(storeID uint64, regions []Region) bool {
	return slices.ContainsFunc(regions, func(r Region) bool { return region.PeerOn(r.Region, storeID) != nil })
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
// Learners do not count, because they do not help when a store is lost. lackingReplicas in ui/src/model/describe/redundancy.ts has the same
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
func (r *Report) checkReplicas(stores []Store, regions []Region, blamed map[uint64]bool) {
	if len(regions) == 0 {
		return
	}
	lacking, usual := shortages(regions)
	for _, s := range stores {
		if !blamed[s.ID] {
			r.checkReplicasOn(s, regions, lacking, len(regions))
		}
	}
	for _, l := range lacking {
		if len(l.lost) == 0 {
			id := l.region.Region.GetId()
			r.add(Degraded, "region %d has only %d voters, and most others have %d; add one with `raftplay ctl peer add STORE --region %d`",
				id, len(region.Voters(l.region.Region)[0]), 2*usual+1, id)
		}
	}
}

// checkReplicasOn reports what is wrong with the replicas on one store.
func (r *Report) checkReplicasOn(s Store, regions []Region, lacking []shortage, total int) {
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
			if p.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER && !l.region.isDown(p.GetStoreId()) && !slices.Contains(spares, p.GetStoreId()) {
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
	switch {
	case len(without) > 0 && s.Answers:
		r.add(Degraded, "S%d runs, but the other stores do not hear from it, so %s a replica; check its log, its disk and its network",
			s.ID, subject(without, total, "lacks", "lack"))
	case len(without) > 0 && len(spares) > 0:
		r.add(Degraded, "S%d is down, so %s a replica; a new one is being added on %s",
			s.ID, subject(without, total, "lacks", "lack"), words.List(words.Stores(spares)))
	case len(without) > 0:
		r.add(Degraded, "S%d is down, so %s a replica; start it again, or replace it with `raftplay ctl replace %d --with STORE`",
			s.ID, subject(without, total, "lacks", "lack"), s.ID)
	case learns:
		r.add(Degraded, "S%d is down, but has only learners; start it again", s.ID)
	case !s.Answers && !isDown && hasReplica(s.ID, regions):
		r.add(Degraded, "S%d does not answer, although other stores reach it", s.ID)
	}
	if len(receiving) > 0 {
		r.add(Degraded, "%s a replica until S%d has received %v", subject(receiving, total, "lacks", "lack"), s.ID, lag)
	}
}

// checkVersions mentions an upgrade that is not complete.
func (r *Report) checkVersions(stores []Store) {
	var versions []string
	by := map[string][]uint64{}
	for _, s := range stores {
		if s.Version == "" {
			continue
		}
		if by[s.Version] == nil {
			versions = append(versions, s.Version)
		}
		by[s.Version] = append(by[s.Version], s.ID)
	}
	if len(versions) < 2 {
		return
	}
	var parts []string
	for _, version := range versions {
		parts = append(parts, fmt.Sprintf("%s (%s)", version, strings.Join(words.Stores(by[version]), ", ")))
	}
	r.add(Healthy, "the stores run different versions, %s: complete the upgrade", words.List(parts))
}
